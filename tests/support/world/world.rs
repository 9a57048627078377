//! Whole cluster on a seeded clock. It has the workflows, signer and codec of real nodes, and a
//! network with faults.
//!
//! Time is virtual, so a minute of the cluster takes milliseconds. The same seed gives the same
//! run. The chain judges.

mod bad_days;
mod beacon_node;
mod clock;
mod drills;
mod faults;
mod guest;
mod home_day;
mod izar_requests;
mod leaf_disk;
mod lies;
mod making;
mod member;
mod memo;
mod memory;
mod record;
mod rounds;
mod splits;
mod story;
mod tally;
mod timing;
mod tricks;
mod verdict;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::Range;

use beacon_node::OpenRequest;
use clock::Clock;
use drills::Drills;
use faults::Faults;
pub use faults::{BadParts, Behaviour, Disturbance};
use guest::SeatedGuest;
pub use guest::{Guest, Packet, Seat};
use hearth_crypto::{SecretKey, SlotOutcome};
use hearth_duties::DutyEvent;
use hearth_obol::wire::payload_exchange::PayloadMessage;
use hearth_obol::wire::{ConsensusCodec, DutyGater, PARTIALS_PROTOCOL, contents, partial};
use hearth_obol_duties::{Alarm, Combination, Input, Output, SignReply};
use hearth_obol_node::signing_gate::GATE_POLL_INTERVAL_MS;
use hearth_sim::chain::Chain;
use hearth_testkit::Uplink;
use hearth_types::{
    ExecutionAddress, OperatorIndex, Slot, UnixMillis, ValidatorIndex, ValidatorPubkey,
};
pub use lies::Lie;
pub use making::Builder;
use member::Member;
use memo::Memo;
use memory::Outside;
use rand::RngExt;
use rand_chacha::ChaCha20Rng;
pub use splits::IZAR_EPOCH;
use splits::Splits;
pub use tally::SignedRoots;
use tally::Tally;
use timing::Timing;

use crate::clients::{Clients, Route};
use crate::exchange::Hiccups;
use crate::home_day::Homes;

/// Slot length of mainnet.
const SLOT_MS: u64 = 12_000;
/// Default number of slots per epoch. It is small, so that every validator attests often.
const SLOTS_PER_EPOCH: u64 = 4;
/// Time from the start of a slot until a beacon node reports its block, in milliseconds.
const BLOCK_MS: Range<u64> = 50..6_000;

/// Fee recipient of the cluster's validators.
pub const FEE_RECIPIENT: ExecutionAddress = ExecutionAddress::new([0xfe; 20]);

/// Index of a program: the operators in their order, then duplicate instances, then successors.
type ProgramIndex = usize;

/// Event for one program.
#[derive(Debug)]
enum ProgramEvent {
    /// Input for the instance with this number. Later instances ignore it.
    Input { instance: u32, input: Input },
    /// The next step of a request to the beacon nodes.
    Request(Box<OpenRequest>),
    /// Alarm at the time for which the program has set it.
    Alarm { instance: u32, at: UnixMillis, alarm: Alarm },
    /// Message from another operator.
    Frame { from: OperatorIndex, frame: Frame },
    /// Power cut.
    Crash,
    /// Power cut with a loss of data.
    Forget(Loss),
    /// The owner switches to Charon.
    LeaveForCharon,
    /// The owner starts the old Hearth folder again.
    ReturnToHearth,
    /// The instance with this number checks whether it may sign.
    Poll { instance: u32 },
    /// The program reads the block of a slot.
    ReadBlock(Slot),
    /// The clock is set to this many milliseconds ahead of the true time.
    SetClock(i64),
    /// The computer sleeps for this many milliseconds.
    Sleep(u64),
    /// There is a new connection to this operator.
    Connect(OperatorIndex),
    /// The connection to this operator has ended.
    Disconnect(OperatorIndex),
    /// The owner exits all validators.
    Exit,
    /// The owner resumes stopped validators.
    Resume,
    /// The operator begins a drill.
    Drill,
    /// The computer starts.
    Start,
    /// A guest needs its next step.
    Wake,
}

/// Event on the chain.
#[derive(Clone, Copy, Debug)]
enum ChainEvent {
    /// Another branch replaces the newest slots.
    Reorg { depth: u64, justifies: bool },
    /// A validator is slashed.
    Slash(ValidatorIndex),
}

/// Message between operators.
#[derive(Clone, Debug)]
enum Frame {
    Consensus(Vec<u8>),
    /// Partial signatures, or the parts that replace them after Izar.
    Partials {
        protocol: &'static str,
        bytes: Vec<u8>,
    },
    /// A payload or a block that its holder hands over.
    Payload(Vec<u8>),
    /// The contents of a block in Charon's form, which their holder pushes.
    Contents(Vec<u8>),
    /// A request for such contents. Its response has the same stream number.
    ContentsRequest {
        stream: u64,
        bytes: Vec<u8>,
    },
    ContentsResponse {
        stream: u64,
        bytes: Vec<u8>,
    },
    /// The operators are connected.
    Connected,
    /// Query for the signing history of the sender.
    HistoryQuery(Vec<u8>),
    /// Reply to the query. `None` from a program that does not know it.
    HistoryReply(Option<Vec<u8>>),
}

impl Frame {
    const fn size(&self) -> usize {
        match self {
            Self::Consensus(bytes)
            | Self::Partials { bytes, .. }
            | Self::Payload(bytes)
            | Self::Contents(bytes)
            | Self::ContentsRequest { bytes, .. }
            | Self::ContentsResponse { bytes, .. }
            | Self::HistoryQuery(bytes)
            | Self::HistoryReply(Some(bytes)) => bytes.len(),
            Self::Connected | Self::HistoryReply(None) => 0,
        }
    }
}

/// Data that an operator loses.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Loss {
    /// Signing history. The computer still knows that there was one.
    Record,
    /// Everything except the keys.
    Computer,
    /// Everything in the folder since the start of this slot, because an old copy replaces it. The
    /// computer knows that there was more.
    Folder(u64),
    /// The same for the whole computer, as after the reset of a virtual machine. The computer does
    /// not know it.
    Machine(u64),
}

/// Running simulation.
#[derive(Debug)]
pub struct World {
    seed: u64,
    rng: ChaCha20Rng,
    /// Whether beacon nodes report new blocks.
    reports_heads: bool,
    chain: Chain,
    members: Vec<Member>,
    /// The programs that run in place of their member, which then never starts.
    guests: BTreeMap<ProgramIndex, SeatedGuest>,
    faults: Faults,
    hiccups: Hiccups,
    clients: BTreeMap<ProgramIndex, Clients>,
    queue: BTreeMap<(UnixMillis, u64), (ProgramIndex, ProgramEvent)>,
    queued: u64,
    chain_events: BTreeMap<(UnixMillis, u64), ChainEvent>,
    clocks: Vec<Clock>,
    tally: Tally,
    memo: Memo,
    /// Whether operators read blocks.
    reads_blocks: bool,
    now: UnixMillis,
    reports: Vec<(OperatorIndex, DutyEvent)>,
    drills: Drills,
    traffic: Traffic,
    /// Each program's connection. Empty if the upload isn't limited.
    uplinks: Vec<Uplink>,
    /// If set, these replace the network with its faults and uplinks, and the hiccups.
    homes: Option<Homes>,
    /// The validators' full keys, by index.
    secrets: Vec<SecretKey>,
    timing: Timing,
    splits: Splits,
    /// When each program's signer has finished its work on splits.
    busy_signers: BTreeMap<ProgramIndex, UnixMillis>,
    /// What any operator has asked a beacon node or its BLS keys for, for a duty after Izar.
    izar_requests: BTreeSet<&'static str>,
}

/// Messages between all operators, without the overhead of the network. That is some 60 bytes per
/// message: its length, its protocol name and the frames of the stream.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Traffic {
    /// Number of messages.
    pub messages: u64,
    /// Bytes of consensus messages.
    pub consensus: u64,
    /// Bytes of messages with partial signatures or parts.
    pub partials: u64,
    /// Bytes of payloads and blocks that were handed over, pushed or requested.
    pub payloads: u64,
}

impl World {
    /// Runs the simulation until the start of `slot`.
    pub fn run_until(&mut self, slot: u64) {
        self.run_to(self.slot_start(slot));
    }

    /// Runs the simulation until this many milliseconds after the start of `slot`.
    pub fn run_into(&mut self, slot: u64, after_ms: u64) {
        self.run_to(self.slot_start(slot).saturating_add(after_ms));
    }

    fn run_to(&mut self, end: UnixMillis) {
        while let Some(at) =
            self.queue.first_key_value().map(|((at, _), _)| *at).filter(|at| *at < end)
        {
            self.advance_to(at);
            if let Some((_, (program, event))) = self.queue.pop_first() {
                self.handle(program, event);
            }
        }
        self.advance_to(end);
    }

    /// Advances the chain and the time to this moment.
    fn advance_to(&mut self, at: UnixMillis) {
        while let Some(entry) = self.chain_events.first_entry().filter(|entry| entry.key().0 <= at)
        {
            let ((at, _), event) = entry.remove_entry();
            self.advance(at);
            match event {
                ChainEvent::Reorg { depth, justifies } => self.chain.reorg(depth, justifies),
                ChainEvent::Slash(validator) => self.chain.slash(validator),
            }
        }
        self.advance(at);
    }

    fn advance(&mut self, at: UnixMillis) {
        self.now = self.now.max(at);
        let Some(slot) = self.chain.spec().slot_at(self.now) else { return };
        let new = self.chain.head().get() + 1..=slot.get();
        self.chain.advance(slot);
        if !self.reads_blocks {
            return;
        }
        for block in new {
            // One slot behind the head, when the duties of the slot are done.
            let at = self.slot_start(block + 1).saturating_add(SLOT_MS * 5 / 6);
            for program in 0..self.members.len() {
                if let Some(delay_ms) = self.clients_of(program).delay_ms(Route::Blocks) {
                    self.schedule(
                        at.saturating_add(delay_ms),
                        program,
                        ProgramEvent::ReadBlock(Slot::new(block)),
                    );
                }
            }
        }
    }

    /// Chain that judges the simulation.
    pub fn chain(&self) -> &Chain {
        &self.chain
    }

    /// All events that the operators reported, in order.
    pub fn reports(&self) -> &[(OperatorIndex, DutyEvent)] {
        &self.reports
    }

    /// What the operators have asked their beacon nodes and BLS keys for, for duties after Izar.
    pub const fn izar_requests(&self) -> &BTreeSet<&'static str> {
        &self.izar_requests
    }

    /// Messages so far.
    pub const fn traffic(&self) -> Traffic {
        self.traffic
    }

    /// The bytes that each operator has sent so far. Empty if the upload isn't limited.
    pub fn uploaded(&self) -> Vec<u64> {
        self.uplinks.iter().map(Uplink::sent_bytes).collect()
    }

    /// The program with this number, from 1.
    fn member(&self, number: u8) -> &Member {
        let member = program_index(number).and_then(|program| self.members.get(program));
        member.expect("the simulation has this program")
    }

    fn is_running(&self, program: ProgramIndex) -> bool {
        match self.guests.get(&program) {
            Some(guest) => guest.is_running,
            None => self.members.get(program).is_some_and(Member::is_running),
        }
    }

    fn slot_start(&self, slot: u64) -> UnixMillis {
        self.chain.spec().slot_start(Slot::new(slot))
    }

    fn schedule(&mut self, at: UnixMillis, program: ProgramIndex, event: ProgramEvent) {
        self.queue.insert((at.max(self.now), self.queued), (program, event));
        self.queued += 1;
    }

    fn later(&mut self, range: Range<u64>) -> UnixMillis {
        self.now.saturating_add(self.rng.random_range(range))
    }

    fn handle(&mut self, program: ProgramIndex, event: ProgramEvent) {
        if self.guests.contains_key(&program) {
            return self.handle_guest(program, event);
        }

        let Some(clock) = self.clocks.get(program) else { return };
        if let Some(until) = clock.sleeps(self.now) {
            // A sleeping computer loses messages. Everything else happens when it wakes up.
            if !matches!(event, ProgramEvent::Frame { .. }) {
                self.schedule(until, program, event);
            }
            return;
        }
        let moment = clock.moment(self.now);
        let now = moment.now;
        if matches!(event, ProgramEvent::Alarm { alarm: Alarm::SlotStart(_), .. }) {
            self.tick(program);
        }

        let Some(member) = self.members.get_mut(program) else { return };
        let outputs = match event {
            ProgramEvent::Crash => {
                member.crash();
                return self.tell_peers(program, ProgramEvent::Disconnect);
            }
            ProgramEvent::Disconnect(peer) => {
                member.step(now, member.instance(), Input::Disconnected(peer))
            }
            ProgramEvent::Forget(loss) => {
                let earlier = match loss {
                    Loss::Folder(slot) | Loss::Machine(slot) => {
                        self.chain.spec().slot_start(Slot::new(slot))
                    }
                    Loss::Record | Loss::Computer => UnixMillis::default(),
                };
                return member.forget(loss, earlier);
            }
            ProgramEvent::LeaveForCharon => return member.leave_for_charon(),
            ProgramEvent::ReturnToHearth => return member.return_to_hearth(),
            ProgramEvent::Poll { instance } => return self.poll(program, instance),
            ProgramEvent::ReadBlock(slot) => return self.read_block(program, slot),
            ProgramEvent::SetClock(ahead_ms) => return self.change_clock(program, ahead_ms),
            ProgramEvent::Sleep(for_ms) => return self.fall_asleep(program, for_ms),
            ProgramEvent::Connect(peer) => {
                member.step(now, member.instance(), Input::Connected(peer))
            }
            ProgramEvent::Resume => return member.resume(),
            ProgramEvent::Drill => self.drills.begin(program, member, now),
            ProgramEvent::Start => return self.start(program),
            ProgramEvent::Wake => return,
            ProgramEvent::Input { instance, input } => member.step(now, instance, input),
            ProgramEvent::Request(request) => {
                if member.instance() == request.instance {
                    self.step_request(program, request);
                }
                return;
            }
            ProgramEvent::Alarm { instance, alarm, .. } => {
                member.step(now, instance, Input::Alarm(alarm))
            }
            ProgramEvent::Exit => {
                let all = self
                    .chain
                    .validators()
                    .filter_map(|index| self.chain.pubkey_of(index))
                    .collect();
                member.step(now, member.instance(), Input::ExitRequested(all))
            }
            ProgramEvent::Frame { .. } if !member.is_running() => return,
            ProgramEvent::Frame { from, frame: Frame::Connected } => {
                let questions = member.connect(from, moment);
                return self.ask(program, questions);
            }
            ProgramEvent::Frame { from, frame: Frame::HistoryQuery(question) } => {
                if let Some(answer) = member.answer_query(from, &question, moment) {
                    self.send(program, from, &Frame::HistoryReply(answer), 0);
                }
                return;
            }
            ProgramEvent::Frame { from, frame: Frame::HistoryReply(answer) } => {
                return member.handle_history_reply(
                    from,
                    answer.as_deref(),
                    (&mut self.memo, moment),
                );
            }
            ProgramEvent::Frame { from, frame } => {
                let gate = DutyGater::new(self.chain.spec(), now);
                member.receive(now, (from, &frame), &gate, &mut self.memo)
            }
        };
        self.perform(program, outputs);
        self.misbehave(program);
        self.watch_drill(program);
    }

    fn start(&mut self, program: ProgramIndex) {
        let Some((clock, member)) = self.clocks.get(program).zip(self.members.get_mut(program))
        else {
            return;
        };
        let moment = clock.moment(self.now);
        let mut outputs = member.start(moment);
        let instance = member.instance();
        if !self.splits.is_empty() {
            outputs.extend(member.step(moment.now, instance, Input::IzarKeys(self.splits.keys())));
        }

        let remembers = member.is_remembering();
        if self.reads_blocks {
            let peers: Vec<OperatorIndex> = member.peers().collect();
            peers.into_iter().for_each(|peer| self.send(program, peer, &Frame::Connected, 0));
        }
        self.tick(program);
        if remembers {
            self.poll(program, instance);
        }
        self.perform(program, outputs);
        if instance > 0 {
            self.tell_peers(program, ProgramEvent::Connect);
        }
    }

    fn fall_asleep(&mut self, program: ProgramIndex, for_ms: u64) {
        if let Some(clock) = self.clocks.get_mut(program) {
            clock.sleep(self.now, for_ms);
        }
    }

    /// Lets all others notice that the connection to a program has ended or begun.
    fn tell_peers(&mut self, program: ProgramIndex, event: fn(OperatorIndex) -> ProgramEvent) {
        let Some(me) = self.members.get(program).map(Member::me) else { return };
        for other in (0..self.members.len()).filter(|other| *other != program) {
            self.schedule(self.now, other, event(me));
        }
    }

    /// Moves the alarms to the changed clock. If it was set back by more than a slot, the program
    /// continues from the slot that it shows.
    fn change_clock(&mut self, program: ProgramIndex, ahead_ms: i64) {
        let Some(clock) = self.clocks.get_mut(program) else { return };
        let before = clock.shows(self.now);
        clock.set(ahead_ms);
        let clock = *clock;
        let shown = clock.shows(self.now);
        let set_back = shown.saturating_add(SLOT_MS) < before;
        let alarms: Vec<_> = self
            .queue
            .extract_if(.., |_, (of, event)| {
                *of == program && matches!(event, ProgramEvent::Alarm { .. })
            })
            .collect();
        for (_, (_, event)) in alarms {
            match event {
                ProgramEvent::Alarm { alarm: Alarm::SlotStart(_), .. } if set_back => {}
                ProgramEvent::Alarm { at, .. } => self.schedule(clock.reaches(at), program, event),
                _ => {}
            }
        }
        if set_back && let Some(member) = self.members.get_mut(program) {
            let outputs = member.start_slots(shown);
            self.perform(program, outputs);
        }
    }

    /// Checks whether anything may be signed, queries the others if that is unknown, and schedules
    /// the next check.
    fn poll(&mut self, program: ProgramIndex, instance: u32) {
        let clients = self.clients_of(program);
        let Some((clock, member)) = self.clocks.get(program).zip(self.members.get_mut(program))
        else {
            return;
        };
        if member.instance() != instance {
            return;
        }
        let responds = !self.faults.beacon_node(self.now, number_of(program)).refuses;
        let questions = self.chain.on(clients.beacon_branch, |chain| {
            let clients = responds.then_some(&clients);
            member.poll(clock.moment(self.now), Outside { true_time: self.now, chain, clients })
        });
        self.ask(program, questions);
        self.schedule(
            self.now.saturating_add(GATE_POLL_INTERVAL_MS),
            program,
            ProgramEvent::Poll { instance },
        );
    }

    fn ask(&mut self, program: ProgramIndex, questions: Vec<(OperatorIndex, Vec<u8>)>) {
        for (to, question) in questions {
            self.send(program, to, &Frame::HistoryQuery(question), 0);
        }
    }

    fn perform(&mut self, program: ProgramIndex, outputs: Vec<Output>) {
        let Some((clock, member)) = self.clocks.get(program).zip(self.members.get(program)) else {
            return;
        };
        let instance = member.instance();
        let operator = member.me();
        let clock = *clock;
        let now = clock.shows(self.now);
        let mut outputs = VecDeque::from(outputs);
        while let Some(output) = outputs.pop_front() {
            match output {
                Output::SetAlarm { at, alarm } => {
                    let rings = clock.reaches(at);
                    if let Alarm::SlotStart(slot) = alarm
                        && self.reports_heads
                    {
                        // The latest ones arrive after the attestation is due.
                        let comes = rings.saturating_add(self.rng.random_range(BLOCK_MS));
                        let input = Input::HeadReceived(slot);
                        self.schedule(comes, program, ProgramEvent::Input { instance, input });
                    }
                    self.schedule(rings, program, ProgramEvent::Alarm { instance, at, alarm });
                }
                Output::SendBeaconRequest(mut request) => {
                    request.until = clock.reaches(request.until);
                    self.send_beacon_request(program, instance, request);
                }
                Output::Sign(request) => {
                    if self.chain.spec().is_izar(request.duty.slot) {
                        self.izar_requests.insert("BLS signature");
                    }
                    let at = self.later(self.timing.signing.clone());
                    let Some(member) = self.members.get_mut(program) else { continue };
                    let reply: SignReply = member.sign(now, &request);
                    self.memo.sign(self.chain.spec(), operator.share(), (&request, &reply));
                    self.schedule(
                        at,
                        program,
                        ProgramEvent::Input { instance, input: Input::Signed(reply) },
                    );
                }
                Output::Check(request) => {
                    let at = self.later(self.timing.checking.clone());
                    let Some(member) = self.members.get_mut(program) else { continue };
                    let Some(reply) = member.check(&request) else { continue };
                    let input = Input::Checked(reply);
                    self.schedule(at, program, ProgramEvent::Input { instance, input });
                }
                Output::Split(request) => self.request_split(program, instance, request),
                Output::SendParts(parts) => self.send_parts(program, None, &parts),
                Output::RepeatParts(to, parts) => self.send_parts(program, Some(to), &parts),
                Output::StartInfosync(_) => {}
                Output::Combine(Combination { duty, job }) => {
                    let at = self.later(self.timing.combining.clone());
                    let outcome: SlotOutcome = self.memo.complete(&job, &mut self.rng);
                    for (validator, signature) in job.validators.iter().zip(&outcome.signatures) {
                        let index =
                            self.chain.index_of(&ValidatorPubkey::new(validator.group.to_bytes()));
                        if let Some((index, signature)) = index.zip(*signature) {
                            self.chain.remember_signature(index, job.root, signature);
                        }
                    }
                    self.schedule(
                        at,
                        program,
                        ProgramEvent::Input { instance, input: Input::Combined { duty, outcome } },
                    );
                }
                Output::SendConsensus(draft) => {
                    let Some(member) = self.members.get_mut(program) else { continue };
                    let Some((frames, own)) = member.write_consensus(now, draft, &mut self.rng)
                    else {
                        continue;
                    };
                    outputs.extend(member.support(&own));
                    for (to, bytes) in frames {
                        self.send(program, to, &Frame::Consensus(bytes), 0);
                    }
                    let input = Input::Consensus { via: operator, message: own };
                    self.schedule(self.now, program, ProgramEvent::Input { instance, input });
                }
                Output::SendPartials(set) => {
                    let Some(member) = self.members.get_mut(program) else { continue };
                    let frames = member.write_partials(&set);
                    self.tally.count(program, operator, &set, &mut self.chain);
                    for (to, frame) in frames {
                        self.send(program, to, &frame, 0);
                    }
                }
                Output::RepeatPartials(to, set) => {
                    let Some(member) = self.members.get_mut(program) else { continue };
                    let frames =
                        member.write_partials(&set).into_iter().filter(|(peer, _)| *peer == to);
                    self.tally.count(program, operator, &set, &mut self.chain);
                    for (to, frame) in frames.collect::<Vec<_>>() {
                        self.send(program, to, &frame, 0);
                    }
                }
                Output::RepeatConsensus(to, message) => {
                    if self.members.get(program).is_some_and(|member| member.repeats_votes(now)) {
                        let frame = Frame::Consensus(ConsensusCodec::encode_signed(&message));
                        self.send(program, to, &frame, 0);
                    }
                }
                Output::HandOverPayload(to, handover) => {
                    let frame = Frame::Payload(PayloadMessage::Handover(handover).encode());
                    self.send(program, to, &frame, 0);
                }
                Output::HandOverBlock(to, handover) => {
                    let frame = Frame::Payload(PayloadMessage::Block(handover).encode());
                    self.send(program, to, &frame, 0);
                }
                Output::PushContents { to, block } => {
                    let bytes = contents::encode(&block).expect("the holder has the contents");
                    self.send_to_each(program, &to, &Frame::Contents(bytes));
                }
                Output::RequestContents { to, slot, block_root } => {
                    let Some(member) = self.members.get_mut(program) else { continue };
                    let stream = member.begin_contents_request();
                    let bytes = contents::encode_request(slot, block_root);
                    self.send_to_each(program, &to, &Frame::ContentsRequest { stream, bytes });
                }
                Output::CancelContentsRequests => {
                    let Some(member) = self.members.get_mut(program) else { continue };
                    member.cancel_contents_requests();
                }
                Output::RespondWithContents { to, block } => {
                    let Some(member) = self.members.get_mut(program) else { continue };
                    let Some(stream) = member.take_request_of(to) else { continue };
                    let bytes = contents::encode(&block).expect("the responder has the contents");
                    self.send(program, to, &Frame::ContentsResponse { stream, bytes }, 0);
                }
                Output::SendWholePartial { to, set, block } => {
                    let bytes = partial::encode_whole_envelope(&set, &block)
                        .expect("the signer has the contents");
                    let frame = Frame::Partials { protocol: PARTIALS_PROTOCOL, bytes };
                    self.send_to_each(program, &to, &frame);
                }
                Output::StorePeerSignatures(seen) => {
                    let Some(member) = self.members.get_mut(program) else { continue };
                    member.keep(now, &seen);
                }
                // Nothing else is stored or shown here, and nobody signs with a validator client.
                Output::StoreExits(..)
                | Output::SendEnvelope(..)
                | Output::RepeatEnvelopeRequest(..)
                | Output::StoreRegistrations(_)
                | Output::ShowFeeRecipients(_) => {}
                Output::Report(report) => {
                    self.drills.record(program, &report, self.chain.spec());
                    self.reports.push((operator, report));
                }
            }
        }
    }

    /// Lets a dishonest operator send its own messages after every step.
    fn misbehave(&mut self, program: ProgramIndex) {
        let Some(member) = self.members.get_mut(program) else { return };
        for (after_ms, to, frame) in member.play(&mut self.rng) {
            self.send(program, to, &frame, after_ms);
        }
    }

    fn send_to_each(&mut self, from: ProgramIndex, to: &[OperatorIndex], frame: &Frame) {
        for peer in to {
            self.send(from, *peer, frame, 0);
        }
    }

    fn send(&mut self, from: ProgramIndex, to: OperatorIndex, frame: &Frame, after_ms: u64) {
        let is_unserved = self.guests.contains_key(&to.position()) && frame.is_only_for_hearth();
        let is_lost = matches!(frame, Frame::Contents(_)) && self.faults.loses_pushes(self.now);
        if is_unserved || is_lost {
            return;
        }

        match frame {
            Frame::Consensus(bytes) => self.traffic.consensus += bytes.len() as u64,
            Frame::Partials { bytes, .. } => self.traffic.partials += bytes.len() as u64,
            Frame::Payload(bytes)
            | Frame::Contents(bytes)
            | Frame::ContentsRequest { bytes, .. }
            | Frame::ContentsResponse { bytes, .. } => self.traffic.payloads += bytes.len() as u64,
            Frame::Connected | Frame::HistoryQuery(_) | Frame::HistoryReply(_) => {}
        }
        self.traffic.messages += 1;
        let Some(sender) = self.members.get(from).map(Member::me) else { return };
        let programs: Vec<ProgramIndex> = (0..self.members.len())
            .filter(|program| self.members.get(*program).is_some_and(|member| member.me() == to))
            .collect();
        for program in programs {
            for delay in self.travel(from, program, frame) {
                let at = self.now.saturating_add(delay + after_ms);
                self.schedule(
                    at,
                    program,
                    ProgramEvent::Frame { from: sender, frame: frame.clone() },
                );
            }
        }
    }

    /// Sends a frame, and returns the delay of each copy that arrives.
    fn travel(&mut self, from: ProgramIndex, to: ProgramIndex, frame: &Frame) -> Vec<u64> {
        if let Some(homes) = &mut self.homes {
            if !self.members.get(to).is_some_and(Member::is_running) {
                return Vec::new();
            }
            let arrival = homes.send(self.now, from, to, frame.size());
            return Vec::from_iter(arrival.map(|at| at.millis_since(self.now)));
        }

        let upload_ms = self.upload_ms(from, to, frame);
        let route = (number_of(from), number_of(to));
        let delays =
            self.faults.travel(self.now, route, self.timing.network.clone(), &mut self.rng);
        delays.into_iter().map(|delay| delay + upload_ms).collect()
    }

    /// Queues a frame on the sender's connection, and returns how long it takes until it has left.
    /// Nothing is uploaded to a program that isn't running.
    fn upload_ms(&mut self, from: ProgramIndex, to: ProgramIndex, frame: &Frame) -> u64 {
        let is_duty =
            !matches!(frame, Frame::Connected | Frame::HistoryQuery(_) | Frame::HistoryReply(_));
        if !is_duty || !self.is_running(to) {
            return 0;
        }
        let Some(uplink) = self.uplinks.get_mut(from) else { return 0 };
        uplink.send(self.now.get(), frame.size()) - self.now.get()
    }
}

/// Index of the program with this number, from 1.
fn program_index(number: u8) -> Option<ProgramIndex> {
    number.checked_sub(1).map(ProgramIndex::from)
}

fn number_of(program: ProgramIndex) -> u8 {
    u8::try_from(program + 1).unwrap_or(u8::MAX)
}
