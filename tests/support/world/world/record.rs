//! Disk of one operator, with the signing history of its key shares and its leaf record. It can
//! return to an earlier state.

use std::sync::Arc;

use hearth_crypto::SecretKey;
use hearth_duties::Signable;
use hearth_obol_duties::{CheckReply, CheckRequest, SignReply, SignRequest};
use hearth_obol_node::{check_request, sign_request};
use hearth_signer::{Keyring, Signer};
use hearth_slashing::leaves::{LeafRefusal, SplitTask};
use hearth_slashing::{
    Agreements, EpochStart, FenceUpdate, Gap, HistoryGap, OpenedHistory, RollbackMarker,
    SigningHistory, SlashingDb, StoredGap,
};
use hearth_types::{
    BlockHeader, ChainSpec, Duty, Epoch, IzarDuty, ShareIndex, SignatureBytes, SigningRoot, Slot,
    UnixMillis, ValidatorPubkey,
};

use super::leaf_disk::LeafDisk;
use super::splits::Split;

const WRITABLE: &str = "memory is always writable";

/// Signer with its signing history.
#[derive(Debug)]
pub(super) struct Record {
    signer: Signer,
    pub(super) leaves: LeafDisk,
    shares: Vec<(ValidatorPubkey, SecretKey)>,
    spec: ChainSpec,
    /// All entries with their time. Earlier copies of the disk are created from them.
    written: Vec<(UnixMillis, Entry)>,
}

#[derive(Clone, Debug)]
enum Entry {
    Opened(Epoch),
    Signed(SignRequest),
    Seen(Duty, Vec<(ShareIndex, Vec<u8>)>),
    Recovered(Vec<SigningHistory>, Epoch),
    Closed(Agreements),
    Fenced(FenceUpdate),
    Ticked(Option<Slot>),
    Permitted(Arc<Split>, Box<IzarDuty>),
}

impl Record {
    /// Creates an empty disk with these key shares.
    pub(super) fn new(spec: &ChainSpec, shares: &[(ValidatorPubkey, SecretKey)]) -> Self {
        let copy = |(validator, secret): &(ValidatorPubkey, SecretKey)| {
            (*validator, SecretKey::from_bytes(&secret.to_bytes()).expect("it is one"))
        };
        let record = SlashingDb::in_memory(spec.genesis_validators_root)
            .expect("memory is always available");
        Self {
            signer: Signer::new(Keyring::new(shares.iter().map(copy)), record),
            leaves: LeafDisk::default(),
            shares: shares.iter().map(copy).collect(),
            spec: spec.clone(),
            written: Vec::new(),
        }
    }

    /// Returns the disk as of a moment, with the rollback marker that the computer had outside of
    /// the folder.
    pub(super) fn as_of(&self, moment: UnixMillis) -> (Self, Option<RollbackMarker>) {
        let mut copy = Self::new(&self.spec, &self.shares);
        let mut mark = None;
        for (at, entry) in self.written.iter().filter(|(at, _)| *at < moment).cloned() {
            match entry {
                Entry::Opened(epoch) => {
                    mark = Some(copy.open_history(at, mark.as_ref(), epoch).mark)
                }
                Entry::Signed(request) => _ = copy.sign(at, &request),
                Entry::Seen(duty, proofs) => copy.store_peer_signatures(at, duty, proofs),
                Entry::Recovered(signed, epoch) => _ = copy.recover_signatures(at, signed, epoch),
                Entry::Closed(agreed) => copy.close(at, agreed),
                Entry::Fenced(update) => copy.raise_fence(at, update),
                Entry::Ticked(head) => copy.tick(at, head),
                Entry::Permitted(split, duty) => _ = copy.permit(at, &split, &duty),
            }
        }
        if let Some(mark) = &mut mark {
            mark.signed = copy.signer.history().newest_target();
        }
        (copy, mark)
    }

    pub(super) fn shares(&self) -> &[(ValidatorPubkey, SecretKey)] {
        &self.shares
    }

    /// Database, for queries and for entries that earlier copies do not need.
    pub(super) fn db(&mut self) -> &mut SlashingDb {
        self.signer.history()
    }

    pub(super) fn open_history(
        &mut self,
        now: UnixMillis,
        mark: Option<&RollbackMarker>,
        epoch: Epoch,
    ) -> OpenedHistory {
        self.written.push((now, Entry::Opened(epoch)));
        let history = self.db().open_history(mark, epoch).expect(WRITABLE);
        self.leaves.close();
        if let Some(StoredGap::Open(Gap { reason: HistoryGap::Forgotten, .. })) = history.gap {
            self.leaves.mark_stale();
        }
        history
    }

    pub(super) fn tick(&mut self, now: UnixMillis, head: Option<Slot>) {
        self.written.push((now, Entry::Ticked(head)));
        self.leaves.record().tick(&self.spec, now, head).expect(WRITABLE);
    }

    /// Records a duty's leaf and message, for either round.
    pub(super) fn permit(
        &mut self,
        now: UnixMillis,
        split: &Arc<Split>,
        duty: &IzarDuty,
    ) -> Result<(), LeafRefusal> {
        let duty = Box::new(duty.clone());
        self.written.push((now, Entry::Permitted(split.clone(), duty.clone())));
        let task = SplitTask::Duty(self.spec.izar().expect("it has a split"), duty);
        let history = self.signer.history();
        self.leaves.record().permit(history, &self.spec, &split.description, &task, now).map(drop)
    }

    pub(super) fn sign(&mut self, now: UnixMillis, request: &SignRequest) -> SignReply {
        if request.duty.kind.can_be_slashed() {
            self.written.push((now, Entry::Signed(request.clone())));
        }
        sign_request(&mut self.signer, &self.spec, request)
    }

    pub(super) fn check(&self, request: &CheckRequest) -> CheckReply {
        check_request(&self.signer, &self.spec, request)
    }

    /// Source of a proposal that the history refuses as too old.
    pub(super) fn refused_source(&self, request: &CheckRequest) -> Option<Epoch> {
        request.messages.iter().find_map(|(validator, message)| {
            let Signable::Attestation(vote, _) = message else { return None };
            let refusals = self
                .signer
                .check_attestations(&[(*validator, *vote)])
                .expect("memory is always readable");
            refusals.iter().any(|(_, refusal)| refusal.is_source_behind()).then_some(vote.source)
        })
    }

    pub(super) fn store_peer_signatures(
        &mut self,
        now: UnixMillis,
        duty: Duty,
        proofs: Vec<(ShareIndex, Vec<u8>)>,
    ) {
        self.db().store_peer_signatures(duty, &proofs).expect(WRITABLE);
        self.written.push((now, Entry::Seen(duty, proofs)));
    }

    /// Returns the latest epoch of forgotten messages, if there are any.
    pub(super) fn recover_signatures(
        &mut self,
        now: UnixMillis,
        signed: Vec<SigningHistory>,
        epoch: Epoch,
    ) -> Option<Epoch> {
        let forgotten = self.db().recover_signatures(&signed, epoch).expect(WRITABLE);
        self.written.push((now, Entry::Recovered(signed, epoch)));
        if forgotten.is_some() {
            self.leaves.mark_stale();
        }
        forgotten
    }

    pub(super) fn close(&mut self, now: UnixMillis, agreed: Agreements) {
        self.db().import_agreements(&agreed).expect(WRITABLE);
        self.written.push((now, Entry::Closed(agreed)));
    }

    pub(super) fn raise_fence(&mut self, now: UnixMillis, update: FenceUpdate) {
        self.written.push((now, Entry::Fenced(update)));
        let validators: Vec<ValidatorPubkey> =
            self.shares.iter().map(|(validator, _)| *validator).collect();
        let start = EpochStart::new(&self.spec, update.fence.epoch);
        self.db().raise_fence(&validators, update, start).expect(WRITABLE);
    }

    /// Signs anything, without a check and without an entry.
    pub(super) fn sign_bare(
        &self,
        validator: &ValidatorPubkey,
        root: &SigningRoot,
    ) -> Option<SignatureBytes> {
        let (_, share) = self.shares.iter().find(|(of, _)| of == validator)?;
        Some(share.sign(root).to_bytes())
    }

    /// Same for a block.
    pub(super) fn sign_bare_block(
        &self,
        validator: &ValidatorPubkey,
        header: &BlockHeader,
    ) -> Option<SignatureBytes> {
        self.sign_bare(validator, &header.signing_root(&self.spec).ok()?)
    }
}
