//! Turns a duty's message into what the signer accepts.
//!
//! The *signer* holds this operator's key shares and the signing history (slashing protection
//! database). [`signable`] makes sure that a message belongs to its duty.

use std::sync::Arc;

use hearth_types::{
    AttestationData, BlockHeader, ChainSpec, CommitteeIndex, DomainError, Duty, DutyKind, Epoch,
    NonSlashableMessage, SYNC_SUBCOMMITTEES, ShapeError, SigningRoot, Slot, UnknownFork,
    UnsignedAttestation, VoluntaryExit, unsigned_attestation,
};
use thiserror::Error;

use crate::DutyMessage;

/// A message that the signer accepts.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Signable {
    /// An attestation: the summary that slashing protection needs, and the full data. It is saved
    /// in the signing history before it is signed.
    Attestation(UnsignedAttestation, AttestationData),
    /// A block. Saved in the signing history before it is signed.
    Block(BlockHeader),
    /// A message that cannot be slashed.
    NonSlashable(NonSlashableMessage),
}

/// Why a message can't be given to the signer.
#[derive(Clone, Debug, Eq, Error, PartialEq)]
pub enum UnsignableMessage {
    /// The message has another kind, slot or epoch than this duty.
    #[error("the message doesn't belong to {0}")]
    OtherDuty(Duty),
    /// An attestation is for another slot than its duty.
    #[error("the attestation is for slot {found}, the duty for slot {expected}")]
    OtherSlot {
        /// Slot of the attestation.
        found: Slot,
        /// Slot of the duty.
        expected: Slot,
    },
    /// An attestation has an index that its fork doesn't allow.
    #[error("the attestation names committee {0} where all name 0")]
    InvalidIndex(CommitteeIndex),
    /// An attestation's target isn't the epoch of its slot, or its source is after its target.
    #[error("source epoch {source_epoch} and target epoch {target_epoch} do not fit slot {slot}")]
    InvalidCheckpoints {
        /// Epoch of the source.
        source_epoch: Epoch,
        /// Epoch of the target.
        target_epoch: Epoch,
        /// Slot of the duty.
        slot: Slot,
    },
    /// The message is from a fork that this version of Hearth doesn't support.
    #[error(transparent)]
    UnknownFork(#[from] UnknownFork),
    /// The message has no signing domain on this chain.
    #[error(transparent)]
    Domain(#[from] DomainError),
    /// The message can't be hashed, because it doesn't fit its SSZ type.
    #[error(transparent)]
    Shape(#[from] ShapeError),
}

/// Why a message that we asked to have signed got no signature.
///
/// The causes are errors of the node and the signer, which this crate doesn't depend on.
#[derive(Clone, Debug, Error)]
pub enum NoSignature {
    /// The node didn't ask the signer, for example because it isn't yet safe to sign after a
    /// restart.
    #[error("{0}")]
    HeldBack(Arc<dyn std::error::Error + Send + Sync>),
    /// The signer refused.
    #[error("{0}")]
    Refused(Arc<dyn std::error::Error + Send + Sync>),
}

impl NoSignature {
    /// [`Self::HeldBack`] with this cause.
    pub fn held_back(cause: impl Into<Box<dyn std::error::Error + Send + Sync>>) -> Self {
        Self::HeldBack(Arc::from(cause.into()))
    }

    /// [`Self::Refused`] with this cause.
    pub fn refused(cause: impl Into<Box<dyn std::error::Error + Send + Sync>>) -> Self {
        Self::Refused(Arc::from(cause.into()))
    }
}

impl Signable {
    /// The message's signing root. Fails if this version of Hearth can't sign for the message's
    /// epoch.
    pub fn root(&self, spec: &ChainSpec) -> Result<SigningRoot, UnsignableMessage> {
        match self {
            Self::Attestation(attestation, _) => Ok(attestation.root),
            Self::Block(header) => Ok(header.signing_root(spec)?),
            Self::NonSlashable(message) => Ok(message.signing_root(spec)?),
        }
    }
}

/// Converts `message` for the signer. Errors: the message does not fit the duty.
pub fn signable(
    spec: &ChainSpec,
    duty: Duty,
    message: &DutyMessage,
) -> Result<Signable, UnsignableMessage> {
    let is_duty_slot = |slot: Slot| slot == duty.slot;
    let non_slashable = |message| Ok(Signable::NonSlashable(message));

    match (duty.kind, message) {
        (DutyKind::Attester, DutyMessage::Attestation { data, .. }) => {
            validate_attestation(spec, duty.slot, data)
                .map(|unsigned| Signable::Attestation(unsigned, *data))
        }
        (DutyKind::Proposer, DutyMessage::Block(proposal))
            if is_duty_slot(proposal.header.slot) =>
        {
            Ok(Signable::Block(proposal.header))
        }
        (DutyKind::Randao, DutyMessage::Randao { epoch }) if *epoch == spec.epoch_of(duty.slot) => {
            non_slashable(NonSlashableMessage::Randao { epoch: *epoch })
        }
        // An exit has no slot, so its duty uses the first slot of the epoch that the exit names.
        (DutyKind::Exit, DutyMessage::Exit(VoluntaryExit { epoch, validator_index }))
            if spec.first_slot(*epoch) == duty.slot =>
        {
            non_slashable(NonSlashableMessage::VoluntaryExit {
                epoch: *epoch,
                validator_index: *validator_index,
            })
        }
        (DutyKind::Payload, DutyMessage::Payload { slot, root }) if is_duty_slot(*slot) => {
            non_slashable(NonSlashableMessage::Payload { slot: *slot, root: *root })
        }
        (DutyKind::PayloadAttestation, DutyMessage::PayloadAttestation { status, .. })
            if is_duty_slot(status.slot) =>
        {
            non_slashable(NonSlashableMessage::PayloadAttestation(*status))
        }
        (DutyKind::ProposerPreferences, DutyMessage::Preferences(preferences))
            if is_duty_slot(preferences.proposal_slot) =>
        {
            non_slashable(NonSlashableMessage::ProposerPreferences(*preferences))
        }
        (DutyKind::BuilderAuth, DutyMessage::BuilderAuth(auth)) if is_duty_slot(auth.slot) => {
            non_slashable(NonSlashableMessage::BuilderAuth(*auth))
        }
        // A registration must be dated at the time its duty is due, so that all operators sign the
        // same one.
        (DutyKind::BuilderRegistration, DutyMessage::Registration(registration))
            if registration.timestamp_s == spec.due(duty).get() / 1_000 =>
        {
            non_slashable(NonSlashableMessage::ValidatorRegistration(*registration))
        }
        (DutyKind::PrepareAggregator, DutyMessage::Selection { slot, .. })
            if is_duty_slot(*slot) =>
        {
            non_slashable(NonSlashableMessage::SelectionProof { slot: *slot })
        }
        (DutyKind::Aggregator, DutyMessage::Aggregate(with_proof))
            if is_duty_slot(with_proof.aggregate.data.slot) =>
        {
            let root = with_proof.root(spec)?;
            non_slashable(NonSlashableMessage::AggregateAndProof { slot: duty.slot, root })
        }
        (DutyKind::SyncMessage, DutyMessage::SyncMessage { slot, beacon_block_root, .. })
            if is_duty_slot(*slot) =>
        {
            non_slashable(NonSlashableMessage::SyncCommitteeMessage {
                slot: *slot,
                beacon_block_root: *beacon_block_root,
            })
        }
        (
            DutyKind::PrepareSyncContribution,
            DutyMessage::SyncSelection { slot, subcommittee_index: subcommittee, .. },
        ) if is_duty_slot(*slot) && *subcommittee < SYNC_SUBCOMMITTEES => {
            non_slashable(NonSlashableMessage::SyncCommitteeSelection {
                slot: *slot,
                subcommittee_index: *subcommittee,
            })
        }
        (DutyKind::SyncContribution, DutyMessage::Contribution(with_proof))
            if is_duty_slot(with_proof.contribution.slot) =>
        {
            let root = with_proof.root(&spec.preset)?;
            non_slashable(NonSlashableMessage::ContributionAndProof { slot: duty.slot, root })
        }
        _ => Err(UnsignableMessage::OtherDuty(duty)),
    }
}

/// Validates attestation data of `slot` and prepares it for the signer.
pub fn validate_attestation(
    spec: &ChainSpec,
    slot: Slot,
    data: &AttestationData,
) -> Result<UnsignedAttestation, UnsignableMessage> {
    if data.slot != slot {
        return Err(UnsignableMessage::OtherSlot { found: data.slot, expected: slot });
    }
    if !spec.has_index(slot, data.index) {
        return Err(UnsignableMessage::InvalidIndex(data.index));
    }
    if data.target.epoch != spec.epoch_of(slot) || data.source.epoch > data.target.epoch {
        return Err(UnsignableMessage::InvalidCheckpoints {
            source_epoch: data.source.epoch,
            target_epoch: data.target.epoch,
            slot,
        });
    }
    Ok(unsigned_attestation(spec, data)?)
}

#[cfg(test)]
mod tests {
    use hearth_testkit::chain_spec;
    use hearth_types::{
        AggregateAndProof, AggregatedAttestation, Checkpoint, ContributionAndProof,
        ExecutionAddress, ForkName, PayloadStatus, Proposal, ProposerPreferences, Root,
        SignatureBytes, SyncContribution, ValidatorIndex, Voters,
    };

    use super::*;

    const ROOT: Root = Root::new([3; 32]);
    const VALIDATOR: ValidatorIndex = ValidatorIndex::new(7);
    const SIGNATURE: SignatureBytes = SignatureBytes::new([4; 96]);

    fn spec() -> ChainSpec {
        chain_spec(ForkName::Fulu, 4)
    }

    /// Messages for every type of duty whose message contains the slot.
    fn messages(slot: Slot) -> Vec<(DutyKind, DutyMessage)> {
        let epoch = spec().epoch_of(slot);
        let data = AttestationData {
            slot,
            index: CommitteeIndex::new(0),
            beacon_block_root: ROOT,
            source: Checkpoint { epoch: epoch.saturating_sub(1), root: ROOT },
            target: Checkpoint { epoch, root: ROOT },
        };
        let header = BlockHeader {
            slot,
            proposer_index: VALIDATOR,
            parent_root: ROOT,
            state_root: ROOT,
            body_root: ROOT,
        };
        let block = Proposal {
            fork: ForkName::Fulu,
            blinded: false,
            lacks_payload: false,
            header,
            fee_recipient: ExecutionAddress::new([0; 20]),
            payload: None,
            detached: None,
            has_short_body: false,
            bytes: [].into(),
        };
        let status = PayloadStatus {
            beacon_block_root: ROOT,
            slot,
            payload_present: true,
            blob_data_available: true,
        };
        let preferences = ProposerPreferences {
            dependent_root: ROOT,
            proposal_slot: slot,
            validator_index: VALIDATOR,
            fee_recipient: ExecutionAddress::new([0; 20]),
            target_gas_limit: 1,
        };
        let aggregate = AggregatedAttestation {
            aggregation_bits: Voters::new(vec![3]),
            data,
            signature: SIGNATURE,
            committee_bits: Voters::new(vec![1, 0, 0, 0, 0, 0, 0, 0]),
        };
        let contribution = SyncContribution {
            slot,
            beacon_block_root: ROOT,
            subcommittee_index: 0,
            aggregation_bits: Voters::new(vec![1; 16]),
            signature: SIGNATURE,
        };
        let aggregate = AggregateAndProof {
            aggregator_index: VALIDATOR,
            aggregate,
            selection_proof: SIGNATURE,
        };
        let contribution = ContributionAndProof {
            aggregator_index: VALIDATOR,
            contribution,
            selection_proof: SIGNATURE,
        };
        let committee_index = CommitteeIndex::new(0);
        let validator_index = VALIDATOR;
        vec![
            (
                DutyKind::Attester,
                DutyMessage::Attestation { data, committee_index, validator_index },
            ),
            (DutyKind::Proposer, DutyMessage::Block(block.into())),
            (DutyKind::Payload, DutyMessage::Payload { slot, root: ROOT }),
            (
                DutyKind::PayloadAttestation,
                DutyMessage::PayloadAttestation { status, validator_index },
            ),
            (DutyKind::ProposerPreferences, DutyMessage::Preferences(preferences)),
            (
                DutyKind::BuilderAuth,
                DutyMessage::BuilderAuth(hearth_types::BuilderAuth { data_root: ROOT, slot }),
            ),
            (DutyKind::PrepareAggregator, DutyMessage::Selection { slot, validator_index }),
            (DutyKind::Aggregator, DutyMessage::Aggregate(aggregate.into())),
            (
                DutyKind::SyncMessage,
                DutyMessage::SyncMessage { slot, beacon_block_root: ROOT, validator_index },
            ),
            (
                DutyKind::PrepareSyncContribution,
                DutyMessage::SyncSelection { slot, subcommittee_index: 0, validator_index },
            ),
            (DutyKind::SyncContribution, DutyMessage::Contribution(contribution.into())),
        ]
    }

    /// An operator that signed a block of a later slot could not propose in that slot.
    #[test]
    fn signed_message_belongs_to_slot_of_its_duty() {
        let due = Slot::new(41);
        // The neighboring slots are in the same epoch.
        for of in [40, 41, 42].map(Slot::new) {
            for (kind, message) in messages(of) {
                let signed = signable(&spec(), Duty { slot: due, kind }, &message);
                assert_eq!(
                    signed.is_ok(),
                    of == due,
                    "{kind:?} of slot {of} for {due}: {signed:?}"
                );
            }
        }
    }
}
