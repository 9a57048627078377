//! Cache of results that never change.
//!
//! Signature checks are most of the work of a simulation, and every operator repeats them. Here,
//! only the first one does.

use std::collections::{BTreeMap, BTreeSet};

use hearth_crypto::{
    PartialOrigin, SlotJob, SlotOutcome, ValidatorPartials, Verified, complete_slot,
};
use hearth_duties::Signable;
use hearth_obol::wire::signing_history::SigningHistoryReply;
use hearth_obol::wire::{ConsensusCodec, ConsensusRejection, DutyGater};
use hearth_obol_duties::{ConsensusMessage, SignReply, SignRequest};
use hearth_obol_node::peer_history::{HistoryVerifier, VerifiedReply, verify_history_reply};
use hearth_types::{
    ChainSpec, OperatorIndex, ShareIndex, SignatureBytes, SigningRoot, ValidatorPubkey,
};
use rand_chacha::ChaCha20Rng;

/// Signing root, and a validator whose key shares sign it.
type Subject = (SigningRoot, ValidatorPubkey);

#[derive(Debug, Default)]
pub(super) struct Memo {
    /// Valid partial signatures.
    valid: BTreeSet<(Subject, ShareIndex, SignatureBytes)>,
    combined: BTreeMap<Subject, SignatureBytes>,
    read: BTreeMap<Vec<u8>, Verified<ConsensusMessage>>,
    /// Content of proofs about an operator's signing history and about the cluster.
    content: BTreeMap<(OperatorIndex, Vec<u8>), VerifiedReply>,
}

impl Memo {
    /// Adds signatures of the signer, which need no check.
    pub(super) fn sign(
        &mut self,
        spec: &ChainSpec,
        by: ShareIndex,
        (request, reply): (&SignRequest, &SignReply),
    ) {
        for ((validator, message), (_, signature)) in request.messages.iter().zip(&reply.signatures)
        {
            let root = match message {
                Signable::Attestation(vote, _) => Some(vote.root),
                Signable::Block(header) => header.signing_root(spec).ok(),
                Signable::NonSlashable(message) => message.signing_root(spec).ok(),
            };
            if let (Some(root), Ok(signature)) = (root, signature) {
                self.valid.insert(((root, *validator), by, *signature));
            }
        }
    }

    /// Same as [`complete_slot`].
    pub(super) fn complete(&mut self, job: &SlotJob, rng: &mut ChaCha20Rng) -> SlotOutcome {
        let mut job = job.clone();
        let mut signatures = Vec::new();
        for ValidatorPartials { group, partials } in &mut job.validators {
            let subject = (job.root, ValidatorPubkey::new(group.to_bytes()));
            let mut shares = BTreeSet::new();
            for partial in partials {
                if self.valid.contains(&(subject, partial.share, partial.signature)) {
                    partial.origin = PartialOrigin::Own;
                    shares.insert(partial.share);
                } else {
                    // An unknown signature needs a check.
                    shares.clear();
                    break;
                }
            }
            if shares.len() >= job.threshold.count() {
                signatures.extend(self.combined.get(&subject).map(|combined| Some(*combined)));
            }
        }
        if signatures.len() == job.validators.len() {
            return SlotOutcome { signatures, invalid: Vec::new() };
        }
        let outcome = complete_slot(&job, rng);
        for (validator, combined) in job.validators.iter().zip(&outcome.signatures) {
            let subject = (job.root, ValidatorPubkey::new(validator.group.to_bytes()));
            self.combined.extend(combined.map(|combined| (subject, combined)));
        }
        outcome
    }

    /// Same as [`ConsensusCodec::decode`].
    pub(super) fn decode(
        &mut self,
        codec: &ConsensusCodec,
        bytes: &[u8],
        gate: &DutyGater<'_>,
    ) -> Result<Verified<ConsensusMessage>, ConsensusRejection> {
        let known = self.read.get(bytes);
        if let Some(message) = known.filter(|message| gate.admit_consensus(message.duty).is_ok()) {
            return Ok(message.clone());
        }
        let message = codec.decode(bytes, gate)?;
        self.read.insert(bytes.to_vec(), message.clone());
        Ok(message)
    }

    /// Same as [`verify_history_reply`], but reads each proof only once.
    pub(super) fn read_answer(
        &mut self,
        bytes: &[u8],
        verifier: HistoryVerifier<'_>,
    ) -> Option<VerifiedReply> {
        let SigningHistoryReply { watching, seen, agreed, certain } =
            SigningHistoryReply::read(bytes)?;
        let empty =
            || SigningHistoryReply { watching, certain, seen: Vec::new(), agreed: Vec::new() };
        let seen =
            seen.into_iter().map(|proof| SigningHistoryReply { seen: vec![proof], ..empty() });
        let agreed =
            agreed.into_iter().map(|proof| SigningHistoryReply { agreed: vec![proof], ..empty() });
        let mut content = verify_history_reply(&empty().write(), verifier)?;
        for proof in seen.chain(agreed) {
            let key = (
                verifier.cluster.me,
                SigningHistoryReply { watching: 0, certain: false, ..proof.clone() }.write(),
            );
            let one = match self.content.get(&key) {
                Some(one) => one.clone(),
                None => {
                    let one = verify_history_reply(&proof.write(), verifier)?;
                    self.content.insert(key, one.clone());
                    one
                }
            };
            content.own_signatures.extend(one.own_signatures);
            content.decisions.votes.extend(one.decisions.votes);
            content.decisions.blocks.extend(one.decisions.blocks);
            content.invalid_proofs += one.invalid_proofs;
        }
        Some(content)
    }
}
