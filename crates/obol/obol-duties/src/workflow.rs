//! The state machine that runs a cluster's duties on one operator's node. [`Workflow::step`] takes
//! an [`Input`] and returns the [`Output`]s that the caller must carry out, in order.
//!
//! A *duty* is one task in one slot, such as attesting, for all of the cluster's validators that
//! have it. The *signer* holds our key shares and makes our *partial signatures*. A threshold of
//! the operators' partial signatures combine into the validator's *group signature*. An *alarm* is
//! a timer that the caller runs for us.
//!
//! A duty begins in `active_duty`, and passes through as many of these modules as it needs: `ask`
//! fetches data from the beacon node, `agree` and `proposal_check` reach consensus, `gather` signs
//! and collects partial signatures, and `submit` publishes the result and reports it. Voluntary
//! exits belong to no slot, and take their own path in `exits`.
//!
//! From Izar on, `split_signing` takes the place of `gather`, preferences go through
//! `agreed_preferences`, and a block through `publish_block`.
//!
//! A proposal also uses `own_block` and `block_form`. Its payload takes `payload` in the short form
//! or `contents` in Charon's, and then `publish_payload`. `work_ahead` keeps other work out of a
//! proposal's way. `catch_up` repeats our messages for a peer that has missed them.

mod active_duty;
mod agree;
mod agreed_preferences;
mod ask;
mod block_form;
mod catch_up;
mod contents;
mod exits;
mod freshness;
mod gather;
mod other_preferences;
mod own_block;
mod payload;
mod payload_vote;
mod preferences;
mod proposal_check;
mod proposer_config;
mod publish_block;
mod publish_payload;
mod silence;
mod split_signing;
mod submit;
mod sync_vote;
mod work_ahead;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use active_duty::ActiveDuty;
pub use block_form::PeerClients;
use catch_up::CatchUps;
use contents::WaitingMessages;
use exits::Exits;
use hearth_crypto::{SlotJob, SlotOutcome, Verified};
use hearth_duties::{
    BeaconRequest, BeaconResponse, DutyEvent, DutyMessage, IzarKeys, LeaderMismatchPolicy,
    NoSignature, ProposalTerms, RequestWithDeadline, Schedule, Signable, SignerSamples,
};
use hearth_qbft::Round;
use hearth_types::{
    Builder, ChainSpec, Duty, DutyKind, Epoch, ExecutionAddress, OperatorIndex, Proposal,
    RandaoReveal, Root, ShareIndex, SignatureBytes, SignedObject, Slot, UnixMillis,
    ValidatorPubkey, ValidatorRegistration,
};
use payload::EnvelopeRequests;
use preferences::ProposalPreferences;
pub use proposer_config::ConfiguredProposals;
pub use publish_payload::PayloadHandover;
use publish_payload::Publication;

use crate::heads::Heads;
use crate::inbox::Inbox;
use crate::message::DutyMember;
use crate::pace::DecisionPace;
use crate::selection_gaps::SelectionGaps;
use crate::value_checks::PaymentRules;
use crate::{
    ClientSigned, Cluster, ConsensusDraft, ConsensusMessage, DecisionProof, DutyProtocol,
    PartialSet, PeerSignature, SignatureParts, SplitReply, SplitRequest, Timer,
};

/// How many begun duties are remembered. An hour has fewer than this, even with nine in each slot,
/// so setting the clock back by an hour doesn't repeat any duty.
const MAX_BEGUN_DUTIES: usize = 4_096;

/// An event that the workflow must handle.
#[derive(Debug)]
pub enum Input {
    /// An alarm fired.
    Alarm(Alarm),
    /// A beacon node responded.
    BeaconResponse(BeaconResponse),
    /// A consensus message arrived from `via`, which may not be its author. Our own messages also
    /// come back this way once they are signed.
    Consensus {
        /// The peer that delivered it.
        via: OperatorIndex,
        /// The message.
        message: Verified<ConsensusMessage>,
    },
    /// Partial signatures of a peer arrived, unchecked.
    Partials {
        /// The peer.
        from: OperatorIndex,
        /// The partial signatures.
        set: PartialSet,
    },
    /// A peer's parts of a signature arrived, from Izar on.
    Parts { from: OperatorIndex, parts: SignatureParts },
    /// The work of an [`Output::Split`] is done.
    Split(SplitReply),
    /// The keys that this operator can sign with after Izar have changed.
    IzarKeys(IzarKeys),
    /// A peer's beacon nodes don't accept a block, so it has passed it to us. **Not checked.**
    BlockHandedOver { from: OperatorIndex, handover: PayloadHandover },
    /// Our beacon nodes have refused this slot's block. The submission is still being retried.
    BlockRefused(Slot),
    /// A peer needs the whole envelope of a slot's decided block for its validator client.
    EnvelopeRequested {
        /// The peer.
        from: OperatorIndex,
        /// The slot.
        slot: Slot,
    },
    /// A peer's beacon nodes don't accept a payload, so it has passed it to us. **Not checked.**
    PayloadHandedOver {
        /// The peer.
        from: OperatorIndex,
        /// The payload.
        handover: PayloadHandover,
    },
    /// A peer has pushed a block's contents, or responded with them. **Not checked.**
    Contents {
        /// The peer.
        from: OperatorIndex,
        /// The slot of the block.
        slot: Slot,
        /// The block with its envelope, proofs and blobs, as in [`Proposal::bytes`].
        contents: Arc<[u8]>,
    },
    /// A peer asks for a block's contents. This replaces its previous request.
    ContentsRequested {
        /// The peer.
        from: OperatorIndex,
        /// The slot of the block.
        slot: Slot,
        /// The root of the block.
        block_root: Root,
    },
    /// Our beacon nodes keep refusing this slot's payload. The submission is still being retried.
    PayloadRefused(Slot),
    /// The signer responded.
    Signed(SignReply),
    /// An external validator client signed some of the requested messages.
    SignedByClient(Duty, Vec<ClientSigned>),
    /// The signer responded to [`Output::Check`] with the messages that it would refuse.
    Checked(CheckReply),
    /// This node's operator wants to exit these validators permanently. They exit once enough
    /// operators agree.
    ExitRequested(Vec<ValidatorPubkey>),
    /// The operators who run Hearth have agreed on a fee recipient.
    FeeRecipientAgreed {
        /// The address.
        fee_recipient: ExecutionAddress,
        /// The Unix time of the agreement in seconds, which is the same on all nodes.
        agreed_s: u64,
    },
    /// Builder registrations that the cluster signed outside this node. They may change the fee
    /// recipient.
    ExternalRegistrations(Vec<SignedObject<ValidatorRegistration>>),
    /// The values that the cluster's proposer config sets have changed.
    ProposerConfig(ConfiguredProposals),
    /// Messages to a peer now use a new connection. Earlier ones may have been lost.
    Connected(OperatorIndex),
    /// This node has no connection to a peer.
    Disconnected(OperatorIndex),
    /// The beacon nodes received the block of this slot. If it's the current slot, attestations and
    /// sync committee messages begin without waiting until they are due.
    HeadReceived(Slot),
    /// A beacon node has a new head, with this slot and root. It's only recorded, to recognize
    /// proposals that build on an old head.
    Head(Slot, Root),
    /// The peers' exit signatures that were stored before a restart.
    StoredExits(Vec<(OperatorIndex, PartialSet)>),
    /// A reorg happened, which may change the proposers.
    Reorganised,
    /// Begins (`true`) or ends (`false`) a drill, which tests whether the cluster copes without
    /// this operator. During a drill, this operator doesn't propose, vote or sign.
    SetSilent(bool),
    /// A combination of partial signatures finished.
    Combined {
        /// The duty it belongs to.
        duty: Duty,
        /// Its result.
        outcome: SlotOutcome,
    },
}

/// A task for the caller. The order matters.
#[derive(Debug)]
pub enum Output {
    /// Send [`Input::Alarm`] at this time, or at once if it has passed.
    SetAlarm {
        /// When the alarm should fire.
        at: UnixMillis,
        /// The alarm to send.
        alarm: Alarm,
    },
    /// Send a request to the beacon nodes.
    SendBeaconRequest(RequestWithDeadline),
    /// Start infosync, in which the nodes agree on the versions and features they have in common.
    /// This is sent in the last slot of each epoch whose duties are known.
    StartInfosync(Slot),
    /// If this operator may vote, sign this consensus message, send it to every other operator, and
    /// feed it back as [`Input::Consensus`].
    SendConsensus(ConsensusDraft),
    /// Send our partial signatures to every other operator.
    SendPartials(PartialSet),
    /// Send our partial signatures again, to one operator that may lack them.
    RepeatPartials(OperatorIndex, PartialSet),
    /// From Izar on, do this work with a validator's split.
    Split(SplitRequest),
    /// Send our parts of a signature to every other operator.
    SendParts(SignatureParts),
    /// Send them again, to one operator that may lack them.
    RepeatParts(OperatorIndex, SignatureParts),
    /// Pass a signed block to an operator that should publish it.
    HandOverBlock(OperatorIndex, PayloadHandover),
    /// Send one of our signed consensus messages again, to one operator that may lack it.
    RepeatConsensus(OperatorIndex, ConsensusMessage),
    /// Ask one operator for this slot's envelope again, if our validator client needs it.
    RepeatEnvelopeRequest(OperatorIndex, Slot),
    /// Pass a signed payload to an operator that should publish it.
    HandOverPayload(OperatorIndex, PayloadHandover),
    /// Send the whole envelope of this block to an operator that has asked for it.
    SendEnvelope(OperatorIndex, Arc<Proposal>),
    /// Push the contents of a block that was decided in Charon's form.
    PushContents {
        /// The peers.
        to: Vec<OperatorIndex>,
        /// The block with its contents.
        block: Arc<Proposal>,
    },
    /// Ask for a block's contents, and feed each response back as [`Input::Contents`].
    RequestContents {
        /// The peers.
        to: Vec<OperatorIndex>,
        /// The slot of the block.
        slot: Slot,
        /// The root of the block.
        block_root: Root,
    },
    /// End our open requests for contents, because they have arrived.
    CancelContentsRequests,
    /// Respond to a peer's latest request for contents.
    RespondWithContents {
        /// The peer.
        to: OperatorIndex,
        /// The block with its contents.
        block: Arc<Proposal>,
    },
    /// Send our partial signature of an envelope in the form that Charon needs, with the contents.
    SendWholePartial {
        /// The peers.
        to: Vec<OperatorIndex>,
        /// The partial signature.
        set: PartialSet,
        /// The block with its contents.
        block: Arc<Proposal>,
    },
    /// Request signatures from the signer.
    Sign(SignRequest),
    /// Ask the signer what it would refuse, without signing.
    Check(CheckRequest),
    /// Verify and combine partial signatures.
    Combine(Combination),
    /// Store the signatures of peers, in case one of them loses its signing history.
    StorePeerSignatures(Vec<PeerSignature>),
    /// Store a peer's exit signatures, and feed them back in after a restart. Some peers send them
    /// only once.
    StoreExits(OperatorIndex, PartialSet),
    /// Store the first builder registrations signed after a fee recipient change. Operators who run
    /// other clients learn of the change from them.
    StoreRegistrations(Vec<SignedObject<ValidatorRegistration>>),
    /// Show the fee recipients of the validators, because they changed.
    ShowFeeRecipients(Vec<(ValidatorPubkey, ExecutionAddress)>),
    /// Report an event to this node's operator.
    Report(DutyEvent),
}

/// What an alarm is for.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum Alarm {
    /// A slot starts.
    SlotStart(Slot),
    /// A duty is due.
    Due(Duty),
    /// Time to ask the beacon node again, because it failed, disagreed with the leader or lacked a
    /// payload. For sync committee messages, it means that they should stop waiting for the slot's
    /// attestation. For a payload, it's time to serve the requests for its envelope. For a block,
    /// the round's leader is late if it hasn't proposed.
    Recheck(Duty),
    /// Time to pass this slot's payload to a peer, unless a beacon node has accepted it.
    HandOverPayload(Slot),
    /// The same for its block, from Izar on.
    HandOverBlock(Slot),
    /// Time to ask the peers for the contents of this slot's block, unless they have arrived.
    RequestContents(Slot),
    /// A round of consensus ends.
    RoundEnd(Duty, Timer),
    /// Time to report the result of a duty.
    ReportResult(Duty),
    /// The duty expired.
    Expired(Duty),
}

/// Messages to sign, all of one duty.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct SignRequest {
    /// The duty.
    pub duty: Duty,
    /// Validators and their messages.
    pub messages: Vec<(ValidatorPubkey, Signable)>,
    /// Proof of the decision, to store with attestations and blocks.
    pub decision_proof: Option<DecisionProof>,
}

/// Response of the signer, in the order of the request.
#[derive(Clone, Debug)]
pub struct SignReply {
    /// The duty.
    pub duty: Duty,
    /// A partial signature for each validator, or the reason why there is none.
    pub signatures: Vec<(ValidatorPubkey, Result<SignatureBytes, NoSignature>)>,
}

/// Messages for the signer to check without signing.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct CheckRequest {
    /// The duty.
    pub duty: Duty,
    /// The round in which they were proposed.
    pub round: Round,
    /// Validators and their messages.
    pub messages: Vec<(ValidatorPubkey, Signable)>,
}

/// Messages that the signer would refuse, with reasons.
#[derive(Clone, Debug)]
pub struct CheckReply {
    /// The duty.
    pub duty: Duty,
    /// The round of the request.
    pub round: Round,
    /// Number of checked messages.
    pub checked_count: usize,
    /// The refused messages.
    pub objections: Vec<Objection>,
}

/// Reason why the signer would refuse one message.
#[derive(Clone, Debug)]
pub struct Objection {
    /// The validator.
    pub validator: ValidatorPubkey,
    /// Whether the message conflicts with an earlier signature, so that signing it would be
    /// slashable. If not, the validator only has to wait before it can sign again.
    pub slashable: bool,
    /// The signer's reason.
    pub reason: String,
}

/// Partial signatures to check and combine.
#[derive(Debug)]
pub struct Combination {
    /// The duty they belong to.
    pub duty: Duty,
    /// The signatures to verify and combine.
    pub job: SlotJob,
}

/// The state of one operator's duties in one cluster.
#[derive(Debug)]
pub struct Workflow<D> {
    cluster: Cluster,
    spec: ChainSpec,
    protocol: D,
    schedule: Schedule,
    izar_keys: IzarKeys,
    /// Peers' messages for duties that haven't begun here yet.
    inbox: Inbox,
    /// Peers' messages about the contents of a block.
    waiting_messages: WaitingMessages,
    active_duties: BTreeMap<Duty, ActiveDuty>,
    /// The duties that must not begin again: those that have begun or finished, and those that were
    /// missed before they could begin.
    begun_duties: BTreeSet<Duty>,
    /// Selection proof duties, which begin one at a time. An epoch has many of them, and
    /// attestations must not wait behind them at the signer.
    selection_queue: VecDeque<Duty>,
    /// Whether work for later slots is waiting for the current slot's proposal.
    has_postponed_work: bool,
    catch_ups: CatchUps,
    /// What earlier duties have produced for later ones.
    prerequisites: Prerequisites,
    exits: Exits,
    /// The recent heads of our beacon nodes.
    heads: Heads,
    /// How long recent consensus decisions took.
    pace: DecisionPace,
    /// The spot checks of each operator's partial signatures.
    signer_samples: SignerSamples,
    mismatch_policy: LeaderMismatchPolicy,
    /// For each validator, the latest epoch in which this operator has signed its attestation since
    /// the node started.
    last_attested: BTreeMap<ValidatorPubkey, Epoch>,
    /// Whether this operator accepts blocks from builders.
    accepts_builder_blocks: bool,
    proposal_terms: ProposalTerms,
    configured: ConfiguredProposals,
    /// The peers that this node has no connection to, and since when. This is only based on our own
    /// connections, never on what a peer claims.
    disconnected_since: BTreeMap<OperatorIndex, UnixMillis>,
    /// Whether enough operators accept builders' blocks to agree on one. We assume so until the
    /// first infosync.
    builders_have_support: bool,
    clients: PeerClients,
    /// Epoch in which this operator started.
    started_in: Option<Epoch>,
    /// The epoch in which this node started, or in which the computer last woke from sleep.
    awake_since: Epoch,
    /// Whether the cluster has ever completed a selection proof. Until it has, missing ones aren't
    /// reported, because other operators' validator clients may not sign them at all.
    has_seen_selection: bool,
    selection_gaps: SelectionGaps,
    /// During a drill, the first slot in which this operator is silent.
    silent_from: Option<Slot>,
    /// The current slot, as of the latest [`Alarm::SlotStart`].
    current_slot: Slot,
}

/// The results of earlier duties that later duties need, by slot.
#[derive(Debug, Default)]
struct Prerequisites {
    /// RANDAO reveals of proposals.
    randao_reveals: BTreeMap<Slot, RandaoReveal>,
    /// Aggregators with their selection proofs.
    aggregators: BTreeMap<Slot, BTreeMap<DutyMember, SignatureBytes>>,
    /// Sync committee aggregators with their selection proofs.
    sync_aggregators: BTreeMap<Slot, BTreeMap<DutyMember, SignatureBytes>>,
    /// Head that the sync committee members signed.
    sync_message_heads: BTreeMap<Slot, Root>,
    /// Proposer preferences and requests to builders, from the Gloas fork on.
    preferences: BTreeMap<Slot, ProposalPreferences>,
    /// The peers that have asked for a decided block's envelope.
    envelope_requests: BTreeMap<Slot, EnvelopeRequests>,
    /// The progress of publishing a decided block's payload.
    publications: BTreeMap<Slot, Publication>,
}

impl Prerequisites {
    fn forget_before(&mut self, slot: Slot) {
        self.randao_reveals = self.randao_reveals.split_off(&slot);
        self.aggregators = self.aggregators.split_off(&slot);
        self.sync_aggregators = self.sync_aggregators.split_off(&slot);
        self.sync_message_heads = self.sync_message_heads.split_off(&slot);
        self.preferences = self.preferences.split_off(&slot);
        self.envelope_requests = self.envelope_requests.split_off(&slot);
        self.publications = self.publications.split_off(&slot);
    }
}

impl<D: DutyProtocol> Workflow<D> {
    /// Creates a workflow without any duties.
    pub fn new(cluster: Cluster, spec: ChainSpec, protocol: D) -> Self {
        Self {
            cluster,
            spec,
            protocol,
            schedule: Schedule::default(),
            izar_keys: IzarKeys::new(),
            inbox: Inbox::default(),
            waiting_messages: WaitingMessages::default(),
            active_duties: BTreeMap::new(),
            begun_duties: BTreeSet::new(),
            selection_queue: VecDeque::new(),
            has_postponed_work: false,
            catch_ups: CatchUps::default(),
            prerequisites: Prerequisites::default(),
            exits: Exits::default(),
            heads: Heads::default(),
            pace: DecisionPace::default(),
            signer_samples: SignerSamples::default(),
            mismatch_policy: LeaderMismatchPolicy::default(),
            last_attested: BTreeMap::new(),
            accepts_builder_blocks: false,
            proposal_terms: ProposalTerms::default(),
            configured: ConfiguredProposals::default(),
            disconnected_since: BTreeMap::new(),
            builders_have_support: true,
            clients: PeerClients::default(),
            started_in: None,
            awake_since: Epoch::default(),
            has_seen_selection: false,
            selection_gaps: SelectionGaps::default(),
            silent_from: None,
            current_slot: Slot::default(),
        }
    }

    /// Sets the policy for proposals that differ from our own beacon node's data.
    #[must_use]
    pub const fn with_mismatch_policy(mut self, mismatch_policy: LeaderMismatchPolicy) -> Self {
        self.mismatch_policy = mismatch_policy;
        self
    }

    /// Sets whether this operator accepts blocks from builders, whose fee recipient it can't check.
    #[must_use]
    pub const fn with_builder_blocks(mut self, supported: bool) -> Self {
        self.accepts_builder_blocks = supported;
        self
    }

    /// Sets the gas limit and the builders of proposals from Gloas on.
    #[must_use]
    pub fn with_terms(mut self, terms: ProposalTerms) -> Self {
        self.proposal_terms = terms;
        self
    }

    /// Changes the protocol version, after the operators agreed on one that all support.
    pub fn set_protocol(&mut self, protocol: D) {
        self.protocol = protocol;
    }

    /// Sets whether enough operators accept builders' blocks. If too few do, we don't propose one,
    /// because it would cost a consensus round and maybe the block.
    pub const fn set_builder_support(&mut self, have_support: bool) {
        self.builders_have_support = have_support;
    }

    /// The builders that this operator asks for bids.
    pub fn builders(&self) -> &[Builder] {
        &self.proposal_terms.builders
    }

    fn payment_rules(&self, slot: Slot) -> PaymentRules {
        let preferred =
            self.prerequisites.preferences.get(&slot).and_then(ProposalPreferences::fee_recipient);
        PaymentRules {
            allows_builder_blocks: self.accepts_builder_blocks,
            allows_charon_bids: self.uses_charon_form(),
            allows_previous_recipient: self.clients.has_others(),
            recipient_in_preferences: preferred,
        }
    }

    /// Whether a validator attests in this slot. `false` if its duty is not known.
    pub fn attests_in(&self, validator: &ValidatorPubkey, slot: Slot) -> bool {
        self.schedule.attesters(slot).is_some_and(|attesters| attesters.contains_key(validator))
    }

    /// Whether a validator attests in another slot of the same epoch. `false` if its duty is not
    /// known.
    pub fn attests_elsewhere(&self, validator: &ValidatorPubkey, slot: Slot) -> bool {
        self.schedule
            .attestation_slot(&self.spec, validator, self.spec.epoch_of(slot))
            .is_some_and(|known| known != slot)
    }

    /// Starts the workflow: waits for the current slot, or for genesis.
    #[must_use]
    pub fn start(&mut self, now: UnixMillis) -> Vec<Output> {
        let slot = self.spec.slot_at(now).unwrap_or_default();
        vec![Output::SetAlarm { at: self.spec.slot_start(slot), alarm: Alarm::SlotStart(slot) }]
    }

    /// The messages of a duty that we have asked the signer to sign and are still waiting for, in
    /// the order of the request.
    pub fn messages_being_signed(&self, duty: Duty) -> &[(ValidatorPubkey, DutyMessage)] {
        self.active_duties.get(&duty).map_or(&[], |active| &active.being_signed)
    }

    /// Whether this is a bad moment to stop the node. That's the case if a duty became due less
    /// than a slot ago, and no beacon node has accepted all of its signatures yet.
    pub fn is_busy(&self, now: UnixMillis) -> bool {
        self.active_duties.iter().any(|(duty, active)| {
            let is_unfinished = active_duty::needs_submission(duty.kind)
                && active.progress.accepted_count < active.members.len();
            is_unfinished && now.millis_since(active.due) < self.spec.slot_ms()
        })
    }

    /// The next known attestation or block and when it is due.
    pub fn next_duty(&self, now: UnixMillis) -> Option<(Duty, UnixMillis)> {
        let from = self.spec.slot_at(now).unwrap_or_default();
        let mut attestations = self.schedule.attester_slots_from(from).map(Duty::attester);
        let next_attestation =
            attestations.find_map(|duty| self.with_due_time_if_upcoming(now, duty));
        next_attestation.into_iter().chain(self.next_block(now)).min_by_key(|(_, due)| *due)
    }

    /// The next known block of a validator of the cluster and when it is due.
    pub fn next_block(&self, now: UnixMillis) -> Option<(Duty, UnixMillis)> {
        let from = self.spec.slot_at(now).unwrap_or_default();
        let mut blocks =
            self.schedule.proposals_from(from).map(|slot| Duty { slot, kind: DutyKind::Proposer });
        blocks.find_map(|duty| self.with_due_time_if_upcoming(now, duty))
    }

    /// Pairs a duty with the time at which it is due. Returns `None` if that time has passed, or
    /// the duty has begun.
    fn with_due_time_if_upcoming(&self, now: UnixMillis, duty: Duty) -> Option<(Duty, UnixMillis)> {
        let due = self.spec.due(duty);
        if due <= now || self.begun_duties.contains(&duty) {
            return None;
        }
        Some((duty, due))
    }

    /// The operators that keep signing attestations but not selection proofs, and so take no part
    /// in aggregation.
    pub fn shares_without_selection_proofs(&self) -> BTreeSet<ShareIndex> {
        self.selection_gaps.shares_with_lasting_gap()
    }

    /// The current epoch.
    pub fn epoch(&self) -> Epoch {
        self.spec.epoch_of(self.current_slot)
    }

    /// Applies one input and returns what to do next. Pure: no clock, randomness or IO.
    #[must_use]
    pub fn step(&mut self, now: UnixMillis, input: Input) -> Vec<Output> {
        let mut out = Vec::new();

        // Anything that a peer delivers shows that it's connected.
        if let Input::Connected(peer)
        | Input::Consensus { via: peer, .. }
        | Input::Partials { from: peer, .. }
        | Input::Parts { from: peer, .. } = &input
        {
            self.disconnected_since.remove(peer);
        }

        match input {
            // During a drill, signatures that were requested before it began are dropped.
            ignored if self.is_ignored_in_drill(&ignored) => {}
            Input::Alarm(Alarm::SlotStart(_)) => self.start_slot(now, &mut out),
            Input::Alarm(Alarm::Due(duty)) => self.begin_duty(now, duty, &mut out),
            Input::Alarm(Alarm::Recheck(Duty { slot, kind: DutyKind::SyncMessage })) => {
                self.sign_sync_messages(now, slot, &mut out)
            }
            Input::Alarm(Alarm::Recheck(Duty { slot, kind: DutyKind::Payload })) => {
                self.serve_envelope(now, slot, &mut out)
            }
            Input::Alarm(Alarm::Recheck(Duty { slot, kind: DutyKind::Proposer })) => {
                self.ask_for_block(now, slot, &mut out)
            }
            Input::Alarm(Alarm::HandOverPayload(slot)) | Input::PayloadRefused(slot) => {
                self.hand_over_payload(now, slot, &mut out)
            }
            Input::Alarm(Alarm::HandOverBlock(slot)) | Input::BlockRefused(slot) => {
                self.hand_over_block(slot, &mut out)
            }
            Input::BlockHandedOver { from, handover } => {
                self.receive_block(now, from, handover, &mut out)
            }
            Input::Parts { from, parts } => self.receive_parts(now, from, parts, &mut out),
            Input::Split(reply) => self.handle_split_reply(now, reply, &mut out),
            Input::IzarKeys(keys) => {
                self.izar_keys = keys;
                for query in self.use_izar_keys() {
                    self.request_within_slot(self.current_slot, query, &mut out);
                }
            }
            Input::PayloadHandedOver { from, handover } => {
                self.receive_handover(now, from, handover, &mut out)
            }
            Input::Contents { from, slot, contents } => {
                self.receive_contents(now, from, slot, contents, &mut out)
            }
            Input::ContentsRequested { from, slot, block_root } => {
                self.waiting_messages.store_request(from, slot, block_root)
            }
            Input::Alarm(Alarm::RequestContents(slot)) => self.request_contents(slot, &mut out),
            Input::Alarm(Alarm::Recheck(duty)) => self.recheck(now, duty, &mut out),
            Input::Alarm(Alarm::RoundEnd(duty, timer)) => {
                self.end_round(now, duty, timer, &mut out)
            }
            Input::Alarm(Alarm::ReportResult(duty)) => {
                self.report_unless_submitting(duty, &mut out)
            }
            Input::Alarm(Alarm::Expired(duty)) => self.expire_duty(duty, &mut out),
            Input::BeaconResponse(reply) => self.receive_response(now, reply, &mut out),
            Input::Consensus { via, message } => {
                self.receive_consensus(now, via, message.into_inner(), &mut out)
            }
            // Source: consensus-specs, phase0/validator.md, "Attesting"; altair/validator.md, "Sync
            // committee messages".
            Input::HeadReceived(slot) if slot == self.current_slot => {
                for kind in [DutyKind::Attester, DutyKind::SyncMessage] {
                    self.begin_duty(now, Duty { slot, kind }, &mut out);
                }
            }
            Input::HeadReceived(_) => {}
            Input::Head(slot, root) => {
                self.heads.add(&self.spec, now, slot, root);
                self.publish_payload(now, slot, &mut out);
            }
            Input::Connected(peer) => {
                // After a sleep, the alarm of the current slot may not have fired yet.
                let epoch = self.spec.epoch_of(self.spec.slot_at(now).unwrap_or_default());
                self.selection_gaps.note_connection(peer.share(), epoch);
                self.catch_up(now, peer, &mut out);
            }
            Input::Disconnected(peer) => self.handle_disconnect(now, peer, &mut out),
            Input::EnvelopeRequested { from, slot } => {
                self.receive_envelope_request(now, from, slot, &mut out)
            }
            Input::ExitRequested(validators) => self.request_exits(validators, &mut out),
            Input::FeeRecipientAgreed { fee_recipient, agreed_s } => {
                if self.cluster.apply_fee_recipient_agreement(fee_recipient, agreed_s) {
                    self.change_fee_recipients(&mut out);
                }
            }
            Input::ProposerConfig(configured) => {
                self.configured = configured;
                self.follow_proposer_config(self.spec.slot_at(now).unwrap_or_default(), &mut out);
            }
            Input::ExternalRegistrations(registrations) => {
                self.follow_registrations(&registrations, &mut out)
            }
            // The proposers are requested again in the next slot. That is soon enough, because this
            // slot's proposal has already begun.
            Input::Reorganised => self.schedule.refetch_proposers(),
            Input::SetSilent(is_silent) => self.set_silent(is_silent),
            // Nobody signs with BLS after Izar.
            Input::Partials { set, .. } if self.spec.is_izar(set.duty.slot) => {}
            // Exits belong to no slot, so the next four arms send their signatures down a separate
            // path.
            Input::Partials { from, set } if set.duty.kind == DutyKind::Exit => {
                if let Some(new) = self.receive_exits(from, set, &mut out) {
                    out.push(Output::StoreExits(from, new));
                }
            }
            Input::StoredExits(stored) => {
                for (from, set) in stored {
                    let _already_stored = self.receive_exits(from, set, &mut out);
                }
            }
            Input::Signed(reply) if reply.duty.kind == DutyKind::Exit => {
                self.handle_exit_sign_reply(reply, &mut out);
            }
            Input::Combined { duty, outcome } if duty.kind == DutyKind::Exit => {
                self.handle_exit_combination(duty, &outcome, &mut out);
            }
            Input::Partials { from, set } => self.receive_partials(now, from, set, &mut out),
            Input::Checked(reply) => self.handle_check_reply(now, &reply, &mut out),
            Input::Signed(reply) => self.handle_sign_reply(now, reply, &mut out),
            Input::SignedByClient(duty, signed) => {
                self.store_own_partials(now, duty, signed, &mut out)
            }
            Input::Combined { duty, outcome } => {
                self.handle_combination(now, duty, &outcome, &mut out)
            }
        }

        self.resume_work_ahead(now, &mut out);
        self.upload_contents(&mut out);
        self.omit_repeated_blocks(&mut out);
        self.drop_outputs_in_drill(&mut out);
        out
    }

    /// Moves on to the current slot: drops old data, refreshes the schedule and plans the duties.
    fn start_slot(&mut self, now: UnixMillis, out: &mut Vec<Output>) {
        // After a stall the alarm is late, so take the slot from the clock.
        let slot = self.spec.slot_at(now).unwrap_or_default();
        let has_skipped_slots = slot > self.current_slot.next();
        if has_skipped_slots {
            self.awake_since = self.spec.epoch_of(slot);
        }
        self.current_slot = slot;
        self.started_in.get_or_insert(self.spec.epoch_of(slot));

        let next = slot.next();
        out.push(Output::SetAlarm {
            at: self.spec.slot_start(next),
            alarm: Alarm::SlotStart(next),
        });
        self.inbox.advance(slot);
        self.ignore_client_claims();
        self.retry_signatures(out);
        // The schedule makes these requests again below.
        let _requests = self.use_izar_keys();
        self.catch_ups.start_slot();
        self.follow_proposer_config(slot, out);
        self.has_postponed_work = false;
        self.prerequisites.forget_before(slot.saturating_sub(1));
        self.waiting_messages.forget_before(slot.saturating_sub(1));

        // This is a quiet moment to store the peers' signatures of the previous attestation: they
        // have arrived, and the next one isn't due for a third of a slot. Late ones are stored when
        // the duty expires.
        let previous = Duty::attester(slot.saturating_sub(1));
        self.store_peer_signatures(previous, out);
        // Spot-check that attestation's signers now, too. We only need the side effect, which is
        // that the checks are cached. The duty's result is reported shortly before the next
        // attestation, which must not be delayed by them.
        self.confirm_signers(previous);

        for query in self.schedule.start_slot(&self.spec, &self.cluster.validators, slot) {
            self.request_within_slot(slot, query, out);
        }
        self.work_ahead(now, out);
        self.plan_duties(now, out);
    }

    /// Sets alarms for the current slot's duties, and begins the ones that are signed ahead of
    /// time. It is safe to call this repeatedly.
    fn plan_duties(&mut self, now: UnixMillis, out: &mut Vec<Output>) {
        let slot = self.current_slot;
        let next = self.current_slot.next();
        if self.spec.ends_epoch(slot) && self.schedule.has_attester_duties(self.spec.epoch_of(slot))
        {
            out.push(Output::StartInfosync(slot));
        }

        let attests = self.schedule.attesters(slot).is_some();
        let has_sync_members = self.schedule.sync_members(&self.spec, slot).is_some();
        let proposes = self.schedule.proposer(slot).is_some();
        let attests_payload = self.schedule.payload_attesters(slot).is_some();
        let begins_epoch = self.spec.first_slot(self.spec.epoch_of(slot)) == slot;
        let has_bls = !self.spec.is_izar(slot);
        let planned = [
            (DutyKind::Proposer, proposes),
            (DutyKind::Attester, attests),
            (DutyKind::SyncMessage, has_sync_members),
            (DutyKind::Aggregator, attests && has_bls),
            (DutyKind::SyncContribution, has_sync_members),
            (DutyKind::PayloadAttestation, attests_payload),
            (DutyKind::BuilderRegistration, begins_epoch && has_bls),
        ];
        for (kind, is_expected) in planned {
            let duty = Duty { slot, kind };
            if is_expected && !self.begun_duties.contains(&duty) {
                out.push(Output::SetAlarm { at: self.spec.start(duty), alarm: Alarm::Due(duty) });
            }
        }

        // The RANDAO reveal is signed a slot ahead, so that the proposal doesn't have to wait for
        // it.
        if self.schedule.proposer(next).is_some() {
            self.begin_duty(now, Duty { slot: next, kind: DutyKind::Randao }, out);
        }
        if !self.postpone_for_proposal(now) {
            self.begin_preferences(now, out);
        }

        // This does nothing if the reveal was already signed in the previous slot.
        if proposes {
            self.begin_duty(now, Duty { slot, kind: DutyKind::Randao }, out);
        }
    }

    /// Sends a request whose deadline is the end of `slot`.
    fn request_within_slot(&self, slot: Slot, query: BeaconRequest, out: &mut Vec<Output>) {
        out.push(Output::SendBeaconRequest(RequestWithDeadline {
            query,
            until: self.spec.slot_start(slot.next()),
        }));
    }

    /// Passes a beacon node's response on to the duty or the schedule that is waiting for it.
    fn receive_response(&mut self, now: UnixMillis, reply: BeaconResponse, out: &mut Vec<Output>) {
        let error_event =
            |about, failure| Output::Report(DutyEvent::ChainTrouble { about, failure });
        self.schedule.store_duties(&self.spec, &reply);

        match reply {
            BeaconResponse::Validators(Ok(records)) => {
                let epoch = self.spec.epoch_of(self.current_slot);
                let queries = self.schedule.update_validators(
                    &self.spec,
                    &self.cluster.validators,
                    epoch,
                    &records,
                );
                for query in queries {
                    self.request_within_slot(self.current_slot, query, out);
                }
                self.announce_fee_recipients(out);
                self.review_exits(&records, out);
            }
            BeaconResponse::AttesterDuties { epoch, duties: Ok(duties) }
                if !self.spec.has_bls_duties_in(epoch) =>
            {
                self.announce_attesters(&duties, out);
                self.plan_duties(now, out);
            }
            BeaconResponse::AttesterDuties { epoch, duties: Ok(_) } => {
                self.plan_duties(now, out);
                self.queue_selections(now, epoch, DutyKind::PrepareAggregator, out);
            }
            BeaconResponse::SyncDuties { epoch, duties: Ok(duties) } => {
                self.announce_sync_members(epoch, &duties, out);
                self.plan_duties(now, out);
                self.queue_selections(now, epoch, DutyKind::PrepareSyncContribution, out);
            }
            BeaconResponse::ProposerDuties { duties: Ok(_), .. }
            | BeaconResponse::PayloadDuties { duties: Ok(_), .. } => {
                self.plan_duties(now, out);
            }
            BeaconResponse::PayloadStatus { slot, status } => {
                self.handle_payload_status(now, slot, status, out)
            }
            BeaconResponse::ProposalBasis { slot, basis } => {
                self.sign_preferences(now, slot, basis, out);
                self.report_conflicts(slot, out);
            }
            BeaconResponse::AttestationData { slot, data } => {
                self.handle_attestation_data(now, slot, data, out)
            }
            BeaconResponse::HeadRoot { slot, root } => self.handle_head_root(now, slot, root, out),
            BeaconResponse::Block { slot, proposal } => {
                self.propose_block(now, slot, proposal, out)
            }
            BeaconResponse::Aggregates { slot, aggregates } => {
                self.propose_aggregates(now, slot, aggregates, out)
            }
            BeaconResponse::Contributions { slot, contributions } => {
                self.propose_contributions(now, slot, contributions, out);
            }
            BeaconResponse::Submitted { duty, validators, outcome }
                if duty.kind == DutyKind::Exit =>
            {
                self.record_exit_submission(duty, validators, outcome, out);
            }
            BeaconResponse::Submitted { duty, validators, outcome } => {
                self.record_submission(now, duty, validators, outcome, out);
            }
            BeaconResponse::Announced(Ok(())) => {}
            BeaconResponse::Validators(Err(failure)) => {
                out.push(error_event("validators", failure))
            }
            BeaconResponse::AttesterDuties { duties: Err(failure), .. } => {
                out.push(error_event("attester duties", failure));
            }
            BeaconResponse::SyncDuties { duties: Err(failure), .. } => {
                out.push(error_event("sync committee", failure))
            }
            BeaconResponse::ProposerDuties { duties: Err(failure), .. } => {
                out.push(error_event("proposer duties", failure));
            }
            BeaconResponse::PayloadDuties { duties: Err(failure), .. } => {
                out.push(error_event("payload committees", failure));
            }
            BeaconResponse::Announced(Err(failure)) => {
                out.push(error_event("subscriptions", failure))
            }
        }
    }
}
