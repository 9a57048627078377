//! Attacks of dishonest operators.

use std::collections::{BTreeMap, BTreeSet};

use hearth_crypto::SecretKey;
use hearth_duties::{DutyMessage, Round};
use hearth_obol::wire::ObolProtocol;
use hearth_obol::wire::signing_history::{SigningHistoryReply, encode_decision};
use hearth_obol_duties::{
    AgreedValue, Cluster, ConsensusDraft, DecisionProof, DutyProtocol, PartialSet,
};
use hearth_qbft::MessageKind;
use hearth_types::{
    ChainSpec, Duty, OperatorIndex, RandaoReveal, Root, SignatureBytes, SigningRoot, Slot,
    ValidatorPubkey, unsigned_attestation,
};
use rand::RngExt;
use rand_chacha::ChaCha20Rng;

use super::record::Record;
use super::{Frame, Lie};

/// Number of messages that a replayer stores.
const REPLAYER_MEMORY: usize = 200;
/// Delay in milliseconds after which a lying leader sends withheld votes. A history query and its
/// reply fit into it.
const HELD_BACK_MS: u64 = 250;
/// Number of proofs that a lying leader stores.
const PROOFS: usize = 8;

/// State of one operator's attacks.
#[derive(Debug)]
pub(super) struct Tricks {
    remembered: Vec<Frame>,
    /// Operators that accept proofs.
    gullible: Vec<OperatorIndex>,
    /// Duties with a false proposal.
    false_proposals: BTreeSet<Duty>,
    held_back: Vec<(Duty, OperatorIndex, Vec<u8>)>,
    proofs: Vec<Vec<u8>>,
    /// Duty for which the cluster has decided a false value.
    decided: Option<Duty>,
    answers: u32,
    /// The RANDAO reveal of each block after Izar.
    pub(super) reveals: BTreeMap<Slot, RandaoReveal>,
}

impl Tricks {
    pub(super) fn new(gullible: Vec<OperatorIndex>) -> Self {
        let remembered = Vec::new();
        let held_back = Vec::new();
        let proofs = Vec::new();
        Self {
            remembered,
            gullible,
            false_proposals: BTreeSet::new(),
            held_back,
            proofs,
            decided: None,
            answers: 0,
            reveals: BTreeMap::new(),
        }
    }

    pub(super) fn remember(&mut self, frame: &Frame) {
        if self.remembered.len() < REPLAYER_MEMORY {
            self.remembered.push(frame.clone());
        }
    }

    /// Replaces the value that the first leader of a duty is about to propose.
    pub(super) fn lie(
        &mut self,
        (spec, cluster, protocol): (&ChainSpec, &Cluster, ObolProtocol),
        lie: Lie,
        draft: &mut ConsensusDraft,
        rng: &mut ChaCha20Rng,
    ) {
        let vote = draft.draft.vote;
        if vote.kind != MessageKind::PrePrepare
            || vote.round != Round::FIRST
            || self.false_proposals.contains(&draft.duty)
        {
            return;
        }
        let honest = draft
            .values
            .first()
            .and_then(|value| protocol.decode_value(spec, draft.duty, value).ok());
        let reveal = self.reveals.get(&draft.duty.slot);
        let Some(false_value) =
            honest.and_then(|honest| lie.apply((spec, cluster), honest, reveal, rng))
        else {
            return;
        };
        let value = protocol.encode_value(spec, &false_value);
        draft.draft.vote.value = Some(value.digest);
        draft.values = vec![value];
        self.false_proposals.insert(draft.duty);
    }

    /// Operator that learns of a decision before it decides itself. `None` if the duty has no false
    /// proposal.
    pub(super) fn victim(&self, duty: Duty) -> Option<OperatorIndex> {
        let turn = usize::try_from(duty.slot.get()).ok()?.checked_rem(self.gullible.len())?;
        let has_victim = self.false_proposals.contains(&duty) && duty.kind.can_be_slashed();
        if has_victim { self.gullible.get(turn).copied() } else { None }
    }

    pub(super) fn hold_back(&mut self, duty: Duty, from: OperatorIndex, message: Vec<u8>) {
        self.held_back.push((duty, from, message));
    }

    /// Stores the proof of a decision, if its value is false.
    pub(super) fn has_agreed(&mut self, certificate: &DecisionProof) {
        if self.false_proposals.contains(&certificate.duty) {
            self.proofs.push(encode_decision(certificate));
            let surplus = self.proofs.len().saturating_sub(PROOFS);
            self.proofs.drain(..surplus);
            self.decided = Some(certificate.duty);
        }
    }

    /// Returns a harmful reply to a history query. Mostly it causes another query. Sometimes it
    /// claims to be complete.
    pub(super) fn answer_query(&mut self, lie: Lie) -> Vec<u8> {
        self.answers += 1;
        let certain = lie == Lie::Any && self.answers.is_multiple_of(2);
        SigningHistoryReply { watching: 0, seen: Vec::new(), agreed: self.proofs.clone(), certain }
            .write()
    }

    /// Returns messages that the operator sends on its own, with their delay in milliseconds.
    pub(super) fn play(
        &mut self,
        cluster: &Cluster,
        rng: &mut ChaCha20Rng,
    ) -> Vec<(u64, OperatorIndex, Frame)> {
        if let Some(duty) = self.decided.take() {
            // Each of them sends a history query as soon as it is connected. The withheld votes
            // follow, so that it decides itself.
            let connected = self.gullible.iter().map(|to| (0, *to, Frame::Connected));
            let held_back = self.held_back.extract_if(.., |(of, _, _)| *of == duty);
            let votes = held_back.map(|(_, to, vote)| (HELD_BACK_MS, to, Frame::Consensus(vote)));
            return connected.chain(votes).collect();
        }
        if self.remembered.is_empty() || !rng.random_bool(0.2) {
            return Vec::new();
        }
        let Some(frame) = self.remembered.get(rng.random_range(0..self.remembered.len())) else {
            return Vec::new();
        };
        cluster.peers().map(|to| (0, to, frame.clone())).collect()
    }

    /// The same proposal with another head. It is well-formed and signed, but conflicts with the
    /// first.
    pub(super) fn conflicting_proposal(
        (spec, protocol): (&ChainSpec, ObolProtocol),
        draft: &ConsensusDraft,
    ) -> Option<ConsensusDraft> {
        if draft.draft.vote.kind != MessageKind::PrePrepare {
            return None;
        }
        let value = draft.values.first()?;
        let decoded = protocol.decode_value(spec, draft.duty, value).ok()?;
        let AgreedValue::Attestations(mut attestations) = decoded else { return None };
        for attestation in attestations.values_mut() {
            attestation.data.beacon_block_root = Root::new([0xee; 32]);
        }
        let other = protocol.encode_value(spec, &AgreedValue::Attestations(attestations));
        let mut lie = draft.clone();
        lie.draft.vote.value = Some(other.digest);
        lie.values.push(other);
        Some(lie)
    }

    /// The same partial signatures for another head.
    pub(super) fn sign_another_head(
        spec: &ChainSpec,
        record: &Record,
        set: &PartialSet,
    ) -> PartialSet {
        let mut other = set.clone();
        for partial in &mut other.partials {
            let DutyMessage::Attestation { data, .. } = &mut partial.message else { continue };
            data.beacon_block_root = Root::new([0xee; 32]);
            let root = unsigned_attestation(spec, data).expect("its fork is known").root;
            partial.signature =
                record.sign_bare(&partial.validator, &root).unwrap_or(partial.signature);
        }
        other
    }

    pub(super) fn unknown_signature(validator: &ValidatorPubkey) -> SignatureBytes {
        let secret = SecretKey::from_bytes(&[1; 32]).expect("one repeated is below the order");
        let mut root = [0; 32];
        root.iter_mut().zip(validator.as_bytes()).for_each(|(to, from)| *to = *from);
        secret.sign(&SigningRoot::new(root)).to_bytes()
    }
}
