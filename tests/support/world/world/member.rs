//! Program of one operator: its workflow, the data that survives a power cut, and its behavior.

mod splits;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use hearth_crypto::k1::{NodeKey, NodePublicKey};
use hearth_crypto::{SecretKey, Verified};
use hearth_duties::{
    BeaconResponse, DutyEvent, LeaderMismatchPolicy, NoSignature, ProposalTerms, Round, Signable,
};
use hearth_obol::wire::duplicate_instance::{DuplicateDetector, InstanceId};
use hearth_obol::wire::parts::{self, PARTS_PROTOCOL, PartsRejection};
use hearth_obol::wire::payload_exchange::PayloadMessage;
use hearth_obol::wire::{ConsensusCodec, DutyGater, ObolProtocol, contents, partial};
use hearth_obol_duties::{
    CheckReply, CheckRequest, Cluster, ConsensusDraft, ConsensusGuard, ConsensusMessage, Digest,
    Input, Output, PartialSet, PeerClients, PeerSignature, SignReply, SignRequest, SplitRequest,
    SplitStep, Workflow,
};
use hearth_obol_node::peer_history::{HistoryVerifier, answer_history_query, proofs_to_store};
use hearth_obol_node::signing_gate::{ClockReading, SigningGateScheduler};
use hearth_qbft::MessageKind;
use hearth_slashing::SigningReadiness;
use hearth_types::{
    AttestationData, ChainSpec, Duty, DutyKind, OperatorIndex, Slot, UnixMillis, ValidatorPubkey,
    unsigned_attestation,
};
use rand::RngExt;
use rand_chacha::ChaCha20Rng;

use super::memo::Memo;
use super::memory::{Memory, Outside};
use super::record::Record;
use super::tricks::Tricks;
use super::{Behaviour, Frame, Loss, Seat};
use crate::signed_once::SignedOnce;

/// Epochs, and minimum milliseconds, in which a program is silent after it has detected another one
/// with its key.
const QUIET_EPOCHS: u64 = 2;
const QUIET_MS: u64 = 900_000;

const HELD_BACK: &str = "incomplete signing history or duplicate instance";

/// Subject and content of a vote.
type Subject = (Duty, MessageKind, Round);
type Content = (Option<Digest>, Option<Round>, Option<Digest>);

/// Recipient and content of a message.
type Addressed = (OperatorIndex, Vec<u8>);

/// Configuration of a member.
pub(super) struct MemberConfig<'a> {
    pub(super) cluster: Cluster,
    pub(super) spec: &'a ChainSpec,
    pub(super) protocol: ObolProtocol,
    pub(super) consensus: ConsensusCodec,
    pub(super) key: &'a NodeKey,
    pub(super) shares: &'a [(ValidatorPubkey, SecretKey)],
    pub(super) behaviour: Behaviour,
    pub(super) mismatch_policy: LeaderMismatchPolicy,
    pub(super) remembering: bool,
    /// Whether no other program here has the same keys.
    pub(super) alone: bool,
    /// Operators that accept proofs of a lying leader.
    pub(super) gullible: Vec<OperatorIndex>,
    pub(super) terms: ProposalTerms,
}

/// Program of one operator.
#[derive(Debug)]
pub(super) struct Member {
    cluster: Cluster,
    spec: ChainSpec,
    consensus: ConsensusCodec,
    key: NodeKey,
    record: Record,
    behaviour: Behaviour,
    mismatch_policy: LeaderMismatchPolicy,
    protocol: ObolProtocol,
    workflow: Option<Workflow<ObolProtocol>>,
    guard: ConsensusGuard,
    memory: Memory,
    forgotten: bool,
    /// State of a stopped Hearth node, while another program runs.
    hearth_state: Option<(Record, Memory)>,
    alone: bool,
    detector: Option<DuplicateDetector>,
    /// All sent votes, over all instances.
    sent_votes: BTreeMap<Subject, BTreeSet<Content>>,
    instance: u32,
    /// What this instance has signed.
    signed: SignedOnce<ValidatorPubkey>,
    decisions: Vec<(Duty, Digest)>,
    tricks: Tricks,
    terms: ProposalTerms,
    clients: PeerClients,
    /// The stream of each peer's latest request for contents.
    peer_requests: BTreeMap<OperatorIndex, u64>,
    /// The streams of its own requests that are still open.
    own_requests: Range<u64>,
}

impl Member {
    pub(super) fn new(config: MemberConfig<'_>) -> Self {
        let MemberConfig {
            cluster,
            spec,
            protocol,
            consensus,
            key,
            shares,
            behaviour,
            mismatch_policy,
            remembering,
            alone,
            gullible,
            terms,
        } = config;
        let clients = PeerClients { hearth: cluster.peers().collect(), other: BTreeSet::new() };
        Self {
            record: Record::new(spec, shares),
            spec: spec.clone(),
            protocol,
            cluster,
            consensus,
            key: NodeKey::from_bytes(&key.to_bytes()).expect("it is one"),
            behaviour,
            mismatch_policy,
            workflow: None,
            guard: ConsensusGuard::default(),
            memory: Memory::new(remembering && behaviour == Behaviour::Honest),
            forgotten: false,
            hearth_state: None,
            alone,
            detector: None,
            sent_votes: BTreeMap::new(),
            instance: 0,
            signed: SignedOnce::default(),
            decisions: Vec::new(),
            tricks: Tricks::new(gullible),
            terms,
            clients,
            peer_requests: BTreeMap::new(),
            own_requests: 0..0,
        }
    }

    /// Operator that runs this program.
    pub(super) const fn me(&self) -> OperatorIndex {
        self.cluster.me
    }

    pub(super) fn public_node_key(&self) -> NodePublicKey {
        self.key.public()
    }

    /// Its keys and settings, for another program that takes its place.
    pub(super) fn seat(&self, operators: Vec<NodePublicKey>) -> Seat<'_> {
        Seat {
            cluster: &self.cluster,
            node_key: &self.key,
            operators,
            shares: self.record.shares(),
            builders: &self.terms.builders,
        }
    }

    /// From its next start on, it knows that this operator doesn't run Hearth.
    pub(super) fn learn_of_other_client(&mut self, operator: OperatorIndex) {
        self.clients.hearth.remove(&operator);
        self.clients.other.insert(operator);
    }

    pub(super) const fn signed(&self) -> &SignedOnce<ValidatorPubkey> {
        &self.signed
    }

    pub(super) const fn instance(&self) -> u32 {
        self.instance
    }

    pub(super) const fn is_honest(&self) -> bool {
        self.behaviour.is_honest()
    }

    pub(super) const fn set_behaviour(&mut self, behaviour: Behaviour) {
        self.behaviour = behaviour;
    }

    /// Whether its program runs.
    pub(super) const fn is_running(&self) -> bool {
        self.workflow.is_some()
    }

    /// Whether it knows of a block that a validator of the cluster proposes.
    pub(super) fn has_block_ahead(&self, now: UnixMillis) -> bool {
        self.workflow.as_ref().is_some_and(|workflow| workflow.next_block(now).is_some())
    }

    /// All other operators.
    pub(super) fn peers(&self) -> impl Iterator<Item = OperatorIndex> {
        self.cluster.peers()
    }

    /// Whether it queries the others for what it signed.
    pub(super) const fn is_remembering(&self) -> bool {
        self.memory.is_remembering()
    }

    /// Decisions of this operator, over all instances.
    pub(super) fn decisions(&self) -> impl Iterator<Item = (Duty, Digest)> {
        self.decisions.iter().copied()
    }

    /// Loses everything except the signing history.
    pub(super) fn crash(&mut self) {
        self.workflow = None;
        self.instance += 1;
        self.signed = SignedOnce::default();
        self.peer_requests.clear();
        self.cancel_contents_requests();
    }

    /// Crashes, and replaces the disk by an empty one or by an earlier copy.
    pub(super) fn forget(&mut self, loss: Loss, earlier: UnixMillis) {
        self.crash();
        self.forgotten = true;
        let (mut record, mark) = match loss {
            Loss::Record | Loss::Computer => self.record.as_of(UnixMillis::default()),
            Loss::Folder(_) | Loss::Machine(_) => self.record.as_of(earlier),
        };
        if matches!(loss, Loss::Computer | Loss::Machine(_)) {
            self.memory.mark = mark;
        } else {
            record.leaves.take_counter_of(&mut self.record.leaves);
        }
        self.record = record;
    }

    /// Stops Hearth, and continues with Charon and a copy of the signing history. Hearth's folder
    /// does not change.
    pub(super) fn leave_for_charon(&mut self) {
        self.crash();
        let (copy, _) = self.record.as_of(UnixMillis::new(u64::MAX));
        let record = std::mem::replace(&mut self.record, copy);
        self.hearth_state = Some((record, std::mem::replace(&mut self.memory, Memory::new(false))));
        self.behaviour = Behaviour::Charon;
    }

    /// Starts the old Hearth folder again, without changes.
    pub(super) fn return_to_hearth(&mut self) {
        self.crash();
        if let Some((record, memory)) = self.hearth_state.take() {
            self.record = record;
            self.memory = memory;
            self.behaviour = Behaviour::Honest;
        }
    }

    pub(super) fn start(&mut self, moment: ClockReading) -> Vec<Output> {
        if self.workflow.is_some() {
            return Vec::new();
        }
        self.memory.start(&mut self.record, (&self.cluster, &self.spec), moment);
        // Without queries, an operator that has lost its history has no protection at all.
        let is_guarded =
            moment.now > self.spec.genesis_time && (self.is_remembering() || !self.forgotten);
        self.guard =
            ConsensusGuard::new(if is_guarded { self.spec.slot_at(moment.now) } else { None });
        let epochs = self.spec.slot_ms() * self.spec.slots_per_epoch() * QUIET_EPOCHS;
        let instance = InstanceId { started: moment.now, number: [0; 16] };
        self.detector = (!self.alone && self.is_remembering())
            .then(|| DuplicateDetector::new(instance, epochs.max(QUIET_MS)));
        let mut workflow = Workflow::new(self.cluster.clone(), self.spec.clone(), self.protocol)
            .with_terms(self.terms.clone())
            .with_builder_blocks(!self.terms.builders.is_empty());
        workflow.set_peer_clients(self.clients.clone());
        let follows = self.behaviour.supports_everything();
        let workflow = if follows {
            workflow.with_mismatch_policy(LeaderMismatchPolicy::Follow).with_builder_blocks(true)
        } else {
            workflow.with_mismatch_policy(self.mismatch_policy)
        };
        self.workflow.insert(workflow).start(moment.now)
    }

    /// Continues from the slot that the clock shows, after it was set back.
    pub(super) fn start_slots(&mut self, now: UnixMillis) -> Vec<Output> {
        self.guard.reset_start_slot(self.spec.slot_at(now));
        self.workflow.as_mut().map_or_else(Vec::new, |workflow| workflow.start(now))
    }

    pub(super) fn step(&mut self, now: UnixMillis, instance: u32, input: Input) -> Vec<Output> {
        if let Input::BeaconResponse(response) = &input
            && instance == self.instance
            && let Some(SigningGateScheduler { rules: check, .. }) = &mut self.memory.task
        {
            match response {
                BeaconResponse::Validators(Ok(records)) => {
                    check
                        .see_slashed(records.iter().filter(|record| record.slashed).count() as u64);
                }
                BeaconResponse::AttestationData { data: Ok(data), .. } => {
                    check.see_source(data.source.epoch, data.target.epoch)
                }
                _ => {}
            }
        }
        match &mut self.workflow {
            Some(workflow) if instance == self.instance => {
                let outputs = workflow.step(now, input);
                self.note(&outputs);
                outputs
            }
            _ => Vec::new(),
        }
    }

    pub(super) fn receive(
        &mut self,
        now: UnixMillis,
        (from, frame): (OperatorIndex, &Frame),
        gate: &DutyGater<'_>,
        memo: &mut Memo,
    ) -> Vec<Output> {
        if self.behaviour == Behaviour::Replayer {
            self.tricks.remember(frame);
        }
        let rejected =
            |reason: String| vec![Output::Report(DutyEvent::Misbehaved { operator: from, reason })];
        match frame {
            Frame::Consensus(bytes) => match memo.decode(&self.consensus, bytes, gate) {
                Ok(message) => {
                    self.detect_duplicate(now, &message);
                    let support = self.support(&message);
                    let mut outputs =
                        self.step(now, self.instance, Input::Consensus { via: from, message });
                    outputs.extend(support);
                    outputs
                }
                Err(rejection) => rejected(rejection.to_string()),
            },
            Frame::Partials { protocol: PARTS_PROTOCOL, bytes } => match parts::decode(bytes, gate)
            {
                Ok(parts) => self.step(now, self.instance, Input::Parts { from, parts }),
                Err(PartsRejection::OutsideWindow(_)) => Vec::new(),
                Err(rejection) => rejected(rejection.to_string()),
            },
            Frame::Partials { bytes, .. } => match partial::decode(bytes, &self.cluster, gate) {
                Ok(set) => self.step(now, self.instance, Input::Partials { from, set }),
                Err(rejection) => rejected(rejection.to_string()),
            },
            Frame::Payload(bytes) => match PayloadMessage::decode(bytes) {
                Ok(PayloadMessage::Handover(handover)) => {
                    self.step(now, self.instance, Input::PayloadHandedOver { from, handover })
                }
                Ok(PayloadMessage::Block(handover)) => {
                    self.step(now, self.instance, Input::BlockHandedOver { from, handover })
                }
                _ => rejected("not a payload".to_owned()),
            },
            Frame::ContentsResponse { stream, .. } if !self.own_requests.contains(stream) => {
                Vec::new()
            }
            Frame::Contents(bytes) | Frame::ContentsResponse { bytes, .. } => {
                match contents::decode(bytes, gate) {
                    Ok((slot, contents)) => {
                        self.step(now, self.instance, Input::Contents { from, slot, contents })
                    }
                    Err(rejection) if rejection.is_innocent() => Vec::new(),
                    Err(rejection) => rejected(rejection.to_string()),
                }
            }
            Frame::ContentsRequest { stream, bytes } => match contents::decode_request(bytes, gate)
            {
                Ok((slot, block_root)) => {
                    self.peer_requests.insert(from, *stream);
                    let input = Input::ContentsRequested { from, slot, block_root };
                    self.step(now, self.instance, input)
                }
                Err(rejection) if rejection.is_innocent() => Vec::new(),
                Err(rejection) => rejected(rejection.to_string()),
            },
            Frame::HistoryQuery(_) | Frame::HistoryReply(_) | Frame::Connected => Vec::new(),
        }
    }

    /// Sends its requests for a block's contents on a new stream number.
    pub(super) const fn begin_contents_request(&mut self) -> u64 {
        self.own_requests.end += 1;
        self.own_requests.end - 1
    }

    /// Closes the streams of its requests, so that their responses are lost.
    pub(super) const fn cancel_contents_requests(&mut self) {
        self.own_requests.start = self.own_requests.end;
    }

    /// Takes the stream of a peer's latest request for contents.
    pub(super) fn take_request_of(&mut self, peer: OperatorIndex) -> Option<u64> {
        self.peer_requests.remove(&peer)
    }

    fn detect_duplicate(&mut self, now: UnixMillis, message: &ConsensusMessage) {
        let me = self.cluster.me;
        // Without its old data, a program cannot recognize its own messages.
        let duplicate = self.is_honest()
            && !self.forgotten
            && self.guard.shows_duplicate_key(&self.spec, me, message);
        assert!(
            !duplicate || !self.alone,
            "{me} takes its own message for one of a duplicate instance: {message:?}"
        );
        if duplicate && let Some(detector) = &mut self.detector {
            detector.report_unknown_signature(now);
        }
    }

    /// Prepares the proposal of a duty's first leader, and attestations of later ones, against all
    /// objections of the workflow, if this program checks nothing.
    pub(super) fn support(&self, message: &ConsensusMessage) -> Option<Output> {
        let vote = message.message.signed.vote;
        let leads = vote.from
            == hearth_obol::wire::timing::first_leader(message.duty, self.cluster.operators);
        let is_supported = if vote.round == Round::FIRST {
            leads
        } else {
            message.duty.kind == DutyKind::Attester
        };
        let proposed = vote.kind == MessageKind::PrePrepare && is_supported;
        (proposed && self.workflow.is_some() && self.behaviour.supports_everything()).then(|| {
            let vote =
                hearth_qbft::Vote { kind: MessageKind::Prepare, from: self.cluster.me, ..vote };
            let draft = hearth_qbft::UnsignedMessage { vote, justification: Vec::new() };
            Output::SendConsensus(ConsensusDraft {
                duty: message.duty,
                draft,
                values: message.values.clone(),
            })
        })
    }

    /// Whether it sends its votes again to a peer that connects. Charon doesn't.
    pub(super) fn repeats_votes(&self, now: UnixMillis) -> bool {
        !matches!(self.behaviour, Behaviour::Mute | Behaviour::Charon)
            && !self.waits_for_duplicate(now)
    }

    /// Whether it waits because another program has its key.
    fn waits_for_duplicate(&self, now: UnixMillis) -> bool {
        self.detector.is_some_and(|detector| detector.signs_nothing_until(now).is_some())
    }

    /// Whether it doesn't ask its signer for a duty.
    fn holds_back(&self, now: UnixMillis, duty: Duty) -> bool {
        let is_gated =
            duty.kind.can_be_slashed() && !self.memory.may_sign(self.spec.epoch_of(duty.slot));
        is_gated || self.waits_for_duplicate(now)
    }

    pub(super) fn sign(&mut self, now: UnixMillis, request: &SignRequest) -> SignReply {
        if matches!(self.behaviour, Behaviour::LyingLeader(_)) {
            return self.sign_everything(now, request);
        }
        if self.holds_back(now, request.duty) {
            let refused = |(validator, _): &(ValidatorPubkey, Signable)| {
                (*validator, Err(NoSignature::held_back(HELD_BACK)))
            };
            return SignReply {
                duty: request.duty,
                signatures: request.messages.iter().map(refused).collect(),
            };
        }
        let reply = self.record.sign(now, request);
        self.memory.has_signed(&mut self.record);
        for ((validator, message), (_, signature)) in request.messages.iter().zip(&reply.signatures)
        {
            if signature.is_ok() {
                self.signed.record(request.duty.slot, *validator, *message);
            }
        }
        reply
    }

    fn sign_everything(&mut self, now: UnixMillis, request: &SignRequest) -> SignReply {
        let mut reply = self.record.sign(now, request);
        for ((validator, signature), (_, message)) in
            reply.signatures.iter_mut().zip(&request.messages)
        {
            let signed = match message {
                Signable::Attestation(vote, _) => self.record.sign_bare(validator, &vote.root),
                Signable::Block(header) => self.record.sign_bare_block(validator, header),
                Signable::NonSlashable(_) => None,
            };
            if let Some(signed) = signed {
                *signature = Ok(signed);
            }
        }
        reply
    }

    /// Stores signatures of the others.
    pub(super) fn keep(&mut self, now: UnixMillis, seen: &[PeerSignature]) {
        if !self.is_remembering() {
            return;
        }
        for (duty, proofs) in proofs_to_store(&self.cluster, seen) {
            self.record.store_peer_signatures(now, duty, proofs);
        }
    }

    /// Returns queries for what this operator signed.
    pub(super) fn poll(&mut self, moment: ClockReading, outside: Outside<'_>) -> Vec<Addressed> {
        let may_vote = may_vote(self.workflow.as_ref());
        let (queries, has_jumped) = self.memory.poll(&mut self.record, &may_vote, moment, outside);
        if has_jumped {
            self.guard.reset_start_slot(self.spec.slot_at(moment.now));
        }
        queries
    }

    /// Returns the query for an operator that has connected.
    pub(super) fn connect(&mut self, from: OperatorIndex, moment: ClockReading) -> Vec<Addressed> {
        self.memory.connect(from, moment).into_iter().collect()
    }

    /// Replies to a history query, as far as this program knows. `None` sends nothing. `Some(None)`
    /// reports that the program does not know the query.
    pub(super) fn answer_query(
        &mut self,
        to: OperatorIndex,
        question: &[u8],
        moment: ClockReading,
    ) -> Option<Option<Vec<u8>>> {
        self.workflow.as_ref()?;
        match self.behaviour {
            Behaviour::LyingLeader(lie) => Some(Some(self.tricks.answer_query(lie))),
            _ if !self.is_remembering() => Some(None),
            _ => {
                self.memory.task.as_mut()?.try_claim_reply(to, moment.monotonic_ms).then_some(())?;
                let certain = self.memory.is_certain();
                let reply = answer_history_query(self.record.db(), to.share(), question, certain);
                Some(Some(reply.expect("memory is always readable")))
            }
        }
    }

    /// Handles a reply about this operator's signing history.
    pub(super) fn handle_history_reply(
        &mut self,
        from: OperatorIndex,
        reply: Option<&[u8]>,
        (memo, moment): (&mut Memo, ClockReading),
    ) {
        let verifier =
            HistoryVerifier { spec: &self.spec, cluster: &self.cluster, codec: &self.consensus };
        // Late replies, and those without a query, are ignored.
        if self.memory.is_asking(from) {
            let reply = reply.map(|reply| memo.read_answer(reply, verifier));
            let may_vote = may_vote(self.workflow.as_ref());
            self.memory.receive(&mut self.record, (from, reply), &may_vote, moment.now);
        }
    }

    /// Checks attestations on the chain against the signing history.
    pub(super) fn see_on_chain(&mut self, data: &AttestationData, validators: &[ValidatorPubkey]) {
        if !self.memory.is_remembering() {
            return;
        }
        let Some(workflow) = &self.workflow else { return };
        let Ok(vote) = unsigned_attestation(&self.spec, data) else { return };
        let ours = validators
            .iter()
            .copied()
            .filter(|validator| workflow.attests_in(validator, data.slot));
        let votes: Vec<_> = ours.map(|validator| (validator, vote)).collect();
        if !votes.is_empty() {
            self.record
                .db()
                .stop_on_conflicting_attestations(&votes)
                .expect("memory is always writable");
        }
    }

    /// Validators for which it signs nothing, because another program does.
    pub(super) fn stopped(&mut self) -> BTreeSet<ValidatorPubkey> {
        self.record.db().stopped().clone()
    }

    /// Whether it may sign attestations and blocks.
    pub(super) fn may_sign(&self) -> bool {
        self.memory.task.as_ref().is_none_or(|task| task.rules.may_sign(task.epoch()))
    }

    /// Result of its signing gate, as the status shows it.
    pub(super) fn readiness(&self) -> Option<SigningReadiness> {
        self.memory.task.as_ref().map(|task| task.rules.readiness(task.epoch()))
    }

    /// Resumes stopped validators, as the owner requested.
    pub(super) fn resume(&mut self) {
        self.memory.resume(&mut self.record);
    }

    /// Objections of the signing history to a proposal. `None` if this operator may not sign.
    pub(super) fn check(&mut self, request: &CheckRequest) -> Option<CheckReply> {
        if self.behaviour.supports_everything() {
            let duty = request.duty;
            let round = request.round;
            return Some(CheckReply {
                duty,
                round,
                checked_count: request.messages.len(),
                objections: Vec::new(),
            });
        }
        let reply = self
            .memory
            .may_sign(self.spec.epoch_of(request.duty.slot))
            .then(|| self.record.check(request))?;
        if !reply.objections.is_empty()
            && let Some(source) = self.record.refused_source(request)
            && let Some(task) = &mut self.memory.task
        {
            task.rules.see_refused_source(source);
        }
        Some(reply)
    }

    /// Conflicting votes of this operator.
    pub(super) fn conflicts(&self) -> impl Iterator<Item = String> {
        let twice =
            self.sent_votes.iter().filter(|(_, contents)| contents.len() > 1 && !self.forgotten);
        twice.map(|(subject, contents)| format!("{subject:?}: {contents:?}"))
    }

    /// Returns the messages to the others, and the one for this program itself.
    pub(super) fn write_consensus(
        &mut self,
        now: UnixMillis,
        mut draft: ConsensusDraft,
        rng: &mut ChaCha20Rng,
    ) -> Option<(Vec<Addressed>, Verified<ConsensusMessage>)> {
        if self.waits_for_duplicate(now) {
            return None;
        }
        if let Behaviour::LyingLeader(lie) = self.behaviour {
            self.tricks.lie((&self.spec, &self.cluster, self.protocol), lie, &mut draft, rng);
        }
        let vote = draft.draft.vote;
        let content = (vote.value, vote.prepared_round, vote.prepared_value);
        let subject = (draft.duty, vote.kind, vote.round);
        let prepared = vote.kind == MessageKind::Prepare && self.sent_votes.contains_key(&subject);
        if prepared && self.behaviour.supports_everything() {
            return None; // The first one counts.
        }
        let checked = self.guard.check(&self.spec, draft.clone()).ok()?;
        if vote.kind != MessageKind::Decided {
            self.sent_votes.entry(subject).or_default().insert(content);
        }
        let (bytes, own) = self.consensus.encode(&checked, &self.key).ok()?;
        let peers = self.cluster.peers();
        let frames = match self.behaviour {
            Behaviour::Mute => Vec::new(),
            Behaviour::Equivocator => {
                let other = Tricks::conflicting_proposal((&self.spec, self.protocol), &draft);
                let other = other.and_then(|other| self.guard.check(&self.spec, other).ok());
                let other = other.and_then(|other| self.consensus.encode(&other, &self.key).ok());
                let other = other.map_or_else(|| bytes.clone(), |(other, _)| other);
                peers
                    .map(|to| {
                        (to, if rng.random_bool(0.5) { bytes.clone() } else { other.clone() })
                    })
                    .collect()
            }
            Behaviour::LyingLeader(_) => {
                let victim = if vote.kind == MessageKind::PrePrepare {
                    None
                } else {
                    self.tricks.victim(draft.duty)
                };
                if let Some(victim) = victim {
                    self.tricks.hold_back(draft.duty, victim, bytes.clone());
                }
                peers.filter(|to| Some(*to) != victim).map(|to| (to, bytes.clone())).collect()
            }
            _ => peers.map(|to| (to, bytes.clone())).collect(),
        };
        Some((frames, own))
    }

    pub(super) fn write_partials(&mut self, set: &PartialSet) -> Vec<(OperatorIndex, Frame)> {
        let mut set = set.clone();
        match self.behaviour {
            Behaviour::Mute => return Vec::new(),
            Behaviour::DoubleSigner => {
                let other = Tricks::sign_another_head(&self.spec, &self.record, &set);
                let Some(other) = self.partials_frame(&other) else { return Vec::new() };
                let Some(frame) = self.partials_frame(&set) else { return Vec::new() };
                let both = |to| [(to, frame.clone()), (to, other.clone())];
                return self.cluster.peers().flat_map(both).collect();
            }
            Behaviour::Forger => set.partials.iter_mut().for_each(|partial| {
                // Valid signature of another message.
                partial.signature = Tricks::unknown_signature(&partial.validator);
            }),
            _ => {}
        }
        let Some(frame) = self.partials_frame(&set) else { return Vec::new() };
        let peers = self.cluster.peers().filter(|to| !self.withholds_from(*to));
        peers.map(|to| (to, frame.clone())).collect()
    }

    /// A withholder leaves out the operator after it.
    fn withholds_from(&self, peer: OperatorIndex) -> bool {
        let next = (self.cluster.me.position() + 1) % usize::from(self.cluster.operators);
        self.behaviour == Behaviour::Withholder && peer.position() == next
    }

    fn partials_frame(&self, set: &PartialSet) -> Option<Frame> {
        let builders = self.workflow.as_ref()?.builders();
        let (protocol, bytes) = partial::address(&self.spec, set, builders).ok()?;
        Some(Frame::Partials { protocol, bytes })
    }

    /// Returns messages that a dishonest operator sends on its own, with their delay in
    /// milliseconds.
    pub(super) fn play(&mut self, rng: &mut ChaCha20Rng) -> Vec<(u64, OperatorIndex, Frame)> {
        self.tricks.play(&self.cluster, rng)
    }

    fn note(&mut self, outputs: &[Output]) {
        for output in outputs {
            if let Output::Report(DutyEvent::Decided { duty, .. }) = output
                && duty.kind.can_be_slashed()
                && let Some(task) = &mut self.memory.task
            {
                task.rules.see_decision(self.spec.epoch_of(duty.slot));
            }
            if let Output::Sign(SignRequest { duty, decision_proof: Some(certificate), .. })
            | Output::Split(SplitRequest {
                duty,
                step: SplitStep::FirstRound(_, Some(certificate)),
                ..
            }) = output
            {
                if duty.kind == DutyKind::Attester {
                    self.decisions.push((*duty, certificate.value.digest));
                }
                if matches!(self.behaviour, Behaviour::LyingLeader(_)) {
                    self.tricks.has_agreed(certificate);
                }
            }
        }
    }
}

/// Whether the cluster may have made a validator's vote. It did not if the chain assigns the
/// attestation to another slot of that epoch.
fn may_vote(
    workflow: Option<&Workflow<ObolProtocol>>,
) -> impl Fn(&ValidatorPubkey, Slot) -> bool + '_ {
    move |validator, slot| {
        !workflow.is_some_and(|workflow| workflow.attests_elsewhere(validator, slot))
    }
}
