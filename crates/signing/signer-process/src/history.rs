//! Requests that read or maintain the signing history (the slashing protection database).
//!
//! The requests come first, followed by what each one does. They use these terms:
//! - A *gap* means that signatures may be missing from the history. The node's *signing gate*
//!   decides when it is safe to sign again.
//! - The *fence* is the first epoch that a validator may sign for after that.
//! - A *watermark* is the slot or epoch below which a key signs nothing.
//! - A *decision* is the data that the cluster agreed on for a duty. It is recorded in the
//!   history, so that nothing that conflicts with it is signed later.
//! - A *stopped* validator isn't signed for, for example because it has a doppelganger.

use std::collections::{BTreeMap, BTreeSet};

use hearth_slashing::{
    Agreements, EpochStart, FenceUpdate, Form, ImportError, ImportSummary, Interchange, Overview,
    RETENTION_EPOCHS, SigningHistory, SlashingDb, StorageError,
};
use hearth_types::{Duty, Epoch, ShareIndex, Slot, UnsignedAttestation, ValidatorPubkey};
use serde::{Deserialize, Serialize};

use crate::{HexBytes, Perform, SignerError, SignerState};

/// Prunes old messages from the history, which is safe because the watermarks still cover them.
/// Sent once per epoch, after the epoch's first attestations.
#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
pub struct EndEpoch(pub Epoch);

/// Reply to [`EndEpoch`].
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct EpochEnd {
    /// Latest target epoch in the signing history.
    pub newest_target: Epoch,
    /// Reason why old messages could not be removed.
    pub error: Option<String>,
}

/// Ends an open gap, once the signing gate allows it. This records the decisions that peers have
/// proved, and then raises the fence.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub struct CloseGap {
    /// The decisions.
    pub agreed: Vec<Agreements>,
    /// All validators of the cluster.
    pub validators: Vec<ValidatorPubkey>,
    /// The new fence, as the signing gate has decided it.
    #[serde(default)]
    pub update: FenceUpdate,
}

/// Restores lost history with a peer's help. This imports our own signatures that the peer had
/// stored, and records the decisions that it proved. If the history lacked any of the signatures,
/// the reply has their latest target epoch.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct RecoverSignatures {
    /// The signatures.
    pub signed: Vec<SigningHistory>,
    /// The decisions.
    pub agreed: Option<Agreements>,
    /// Current epoch.
    pub now: Epoch,
}

/// Resumes stopped validators, because this node's operator has asked for it.
#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
pub struct Resume {
    /// The number of slashed validators that the operator knows about and accepts.
    pub slashed: u64,
}

/// Reply to [`Resume`]: the validators that stay stopped, because SSV operators may be signing for
/// them.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct StillStopped {
    /// The validators.
    pub validators: BTreeSet<ValidatorPubkey>,
    /// True if they are registered with SSV, and false if the node hasn't found out yet.
    pub are_registered: bool,
}

/// Compares on-chain attestations with the history, and stops validators that have a doppelganger.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct SeeOnChain(pub Vec<(ValidatorPubkey, UnsignedAttestation)>);

/// Stops the validators that are registered with SSV, because SSV operators sign for those.
/// Replaces the earlier list.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct SetRegistered(pub BTreeSet<ValidatorPubkey>);

/// Stops validators for which the chain has a signature that none of the cluster's splits made.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct StopValidators(pub BTreeSet<ValidatorPubkey>);

/// Reply to [`SeeOnChain`], [`SetRegistered`] and [`StopValidators`].
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct NewlyStopped {
    /// The validators that this request has stopped.
    pub validators: Vec<ValidatorPubkey>,
    /// All stopped validators.
    pub all: BTreeSet<ValidatorPubkey>,
}

/// Reads what we have stored that could help a peer rebuild its own signing history.
#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
pub struct ReadPeerHistory {
    /// The peer's share index.
    pub share: ShareIndex,
    /// Only entries after this slot are read.
    pub after: Slot,
}

/// Reply to [`ReadPeerHistory`].
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct PeerHistory {
    /// The epoch since which our record of peers' signatures is complete, or `None` if it hasn't
    /// begun.
    pub watching: Option<Epoch>,
    /// Proofs of the peer's signatures.
    pub seen: Vec<HexBytes>,
    /// Proofs of the cluster's decisions.
    pub agreed: Vec<HexBytes>,
}

/// Stores proofs of the peers' signatures, by duty and key share, for a later [`ReadPeerHistory`].
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct StorePeerSignatures(pub Vec<(Duty, Vec<(ShareIndex, HexBytes)>)>);

/// Summarizes the signing history.
#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
pub struct Summarize {}

/// Exports the signing history as an EIP-3076 interchange file, under the validators' own public
/// keys rather than those of our shares.
#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
pub struct Export {
    /// Whether to export every message, rather than the minimal form.
    pub complete: bool,
}

/// Imports an EIP-3076 interchange file. Unless `confirmed`, it only reports what would change.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Import {
    /// The content.
    pub file: Interchange,
    /// Whether the operator has confirmed the changes.
    pub confirmed: bool,
}

impl Perform for EndEpoch {
    type Reply = EpochEnd;

    fn perform(self, signer: &mut SignerState) -> Result<Self::Reply, SignerError> {
        let (signer, spec) = signer.signer_and_spec()?;
        let cutoff = EpochStart::new(spec, self.0.saturating_sub(RETENTION_EPOCHS));
        let error = signer.history().prune(cutoff).err().map(|error| error.to_string());
        Ok(EpochEnd { newest_target: signer.history().newest_target(), error })
    }
}

impl Perform for CloseGap {
    type Reply = Result<(), ImportError>;

    fn perform(self, signer: &mut SignerState) -> Result<Self::Reply, SignerError> {
        let (signer, spec) = signer.signer_and_spec()?;
        let history = signer.history();
        let start = EpochStart::new(spec, self.update.fence.epoch);

        for agreed in &self.agreed {
            if let Err(error) = history.import_agreements(agreed) {
                return Ok(Err(error));
            }
        }
        Ok(history.raise_fence(&self.validators, self.update, start))
    }
}

impl Perform for RecoverSignatures {
    type Reply = Result<Option<Epoch>, ImportError>;

    fn perform(self, signer: &mut SignerState) -> Result<Self::Reply, SignerError> {
        let history = signer.history()?;

        // Both steps run even if the first one fails. The first error is reported.
        let recovered = history.recover_signatures(&self.signed, self.now);
        let recorded = match self.agreed {
            Some(agreed) => history.import_agreements(&agreed),
            None => Ok(()),
        };
        if !matches!(recovered, Ok(None)) {
            signer.splits.mark_stale();
        }

        Ok(match (recovered, recorded) {
            (Err(error), _) | (_, Err(error)) => Err(error),
            (Ok(latest_missing), Ok(())) => Ok(latest_missing),
        })
    }
}

impl Perform for Resume {
    type Reply = Result<StillStopped, StorageError>;

    fn perform(self, signer: &mut SignerState) -> Result<Self::Reply, SignerError> {
        let history = signer.history()?;
        let resumed = history.resume(self.slashed);
        Ok(resumed.map(|()| StillStopped {
            validators: history.stopped().clone(),
            are_registered: history.knows_ssv_registrations(),
        }))
    }
}

impl Perform for SeeOnChain {
    type Reply = Result<NewlyStopped, StorageError>;

    fn perform(self, signer: &mut SignerState) -> Result<Self::Reply, SignerError> {
        let history = signer.history()?;
        let stopped = history.stop_on_conflicting_attestations(&self.0);
        Ok(stopped.map(|validators| NewlyStopped { validators, all: history.stopped().clone() }))
    }
}

impl Perform for SetRegistered {
    type Reply = Result<NewlyStopped, StorageError>;

    fn perform(self, signer: &mut SignerState) -> Result<Self::Reply, SignerError> {
        let history = signer.history()?;
        let stopped = history.set_ssv_registrations(self.0);
        Ok(stopped.map(|validators| NewlyStopped { validators, all: history.stopped().clone() }))
    }
}

impl Perform for StopValidators {
    type Reply = Result<NewlyStopped, StorageError>;

    fn perform(self, signer: &mut SignerState) -> Result<Self::Reply, SignerError> {
        let history = signer.history()?;
        let validators: Vec<_> = self.0.difference(history.stopped()).copied().collect();
        let stored = history.stop(&validators);
        Ok(stored.map(|()| NewlyStopped { validators, all: history.stopped().clone() }))
    }
}

impl Perform for ReadPeerHistory {
    type Reply = Result<PeerHistory, StorageError>;

    fn perform(self, signer: &mut SignerState) -> Result<Self::Reply, SignerError> {
        Ok(read_peer_history(signer.history()?, self))
    }
}

/// Reads what is stored for a peer.
///
/// Errors: [`StorageError`].
pub fn read_peer_history(
    history: &SlashingDb,
    ReadPeerHistory { share, after }: ReadPeerHistory,
) -> Result<PeerHistory, StorageError> {
    let seen = history.peer_signatures_of(share, after)?.into_iter().map(HexBytes).collect();
    let watching = history.complete_since()?;
    let agreed = history.decision_proofs(after)?.into_iter().map(HexBytes).collect();
    Ok(PeerHistory { watching, seen, agreed })
}

impl Perform for StorePeerSignatures {
    type Reply = Result<(), StorageError>;

    fn perform(self, signer: &mut SignerState) -> Result<Self::Reply, SignerError> {
        let history = signer.history()?;

        // A failure for one duty doesn't stop the others. The first error is reported.
        let mut stored = Ok(());
        for (duty, proofs) in self.0 {
            let proofs: Vec<_> =
                proofs.into_iter().map(|(share, proof)| (share, proof.0)).collect();
            let result = history.store_peer_signatures(duty, &proofs);
            stored = stored.and(result);
        }
        Ok(stored)
    }
}

impl Perform for Summarize {
    type Reply = Result<BTreeMap<ValidatorPubkey, Overview>, StorageError>;

    fn perform(self, signer: &mut SignerState) -> Result<Self::Reply, SignerError> {
        Ok(signer.history()?.overview())
    }
}

impl Perform for Export {
    type Reply = Result<Interchange, StorageError>;

    fn perform(self, signer: &mut SignerState) -> Result<Self::Reply, SignerError> {
        let form = if self.complete { Form::Complete } else { Form::Minimal };
        Ok(signer.history()?.export(form))
    }
}

impl Perform for Import {
    type Reply = Result<ImportSummary, ImportError>;

    fn perform(self, signer: &mut SignerState) -> Result<Self::Reply, SignerError> {
        Ok(signer.history()?.import_watermarks(&self.file, self.confirmed))
    }
}
