//! Judges the status of each node in a seeded world, for both runners.
//!
//! The states of the operators and the health come from `hearth-status`, from the duties that each
//! node reports. A world cannot be copied, so a promise has two checks in each slot: it relies only
//! on operators without a fault, and the chain has each attestation of three such operators. At
//! seeded moments, a node also acts on it and stops.

use std::collections::BTreeMap;

use hearth_api::duty::{DutyOutcome, DutyRecord, Trace};
use hearth_api::health::HealthState;
use hearth_api::self_report::{IdleReason, SelfReport};
use hearth_api::view::{ClusterView, NetworkView, NodeState, NodeView, OperatorStatus};
use hearth_duties::DutyEvent;
use hearth_sim::chain::Chain;
use hearth_status::{AlertEngine, can_spare_this_node, judge, proof_slots};
use hearth_testkit::cluster_view;
use hearth_types::{ChainSpec, DutyKind, Slot};
use rand::seq::SliceRandom;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

const OPERATORS: [u8; 4] = [1, 2, 3, 4];
/// Slots from an attestation until each node has its result.
const NEWS_SLOTS: u64 = 2;
/// Number of seeds, from 0, that cover each pair of faults.
pub const FAULT_PAIRS: u64 = (FAULTS.len() * (FAULTS.len() + 1) / 2) as u64;

/// World with four operators, numbered from 1.
pub trait JudgedWorld {
    /// Whether its protocol carries the reports of operators about themselves.
    const HAS_SELF_REPORTS: bool;

    /// Runs until the start of a slot. Returns the new events, each with its operator.
    fn advance(&mut self, slot: u64) -> Vec<(u8, DutyEvent)>;
    /// Whether the messages of `peer` reach `observer`, as its runner reports it.
    fn connected(&self, observer: u8, peer: u8) -> Option<bool>;
    /// Stops a node at the start of the current slot.
    fn stop_node(&mut self, number: u8, slot: u64);
    /// Lets a beacon node refuse all requests from the current slot on.
    fn stop_beacon_node(&mut self, number: u8, slot: u64);
    /// Starts a stopped node at the start of the current slot.
    fn start_node(&mut self, number: u8, slot: u64);
    /// Lets a node send nothing more. It keeps its connections.
    fn mute(&mut self, number: u8);
    /// Lets a node send invalid partial signatures.
    fn forge(&mut self, number: u8);
    /// The chain.
    fn chain(&self) -> &Chain;
}

/// Lasting fault of an operator.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum Fault {
    /// Its node stops.
    Stops,
    /// Its clients sync, and it reports that.
    Syncs,
    /// Its clients sync, and it reports nothing: it lies, or runs another program.
    HidesSync,
    /// It signs, and reports that its clients sync.
    FeignsSync,
    /// It is connected, and sends nothing.
    Mute,
    /// Its partial signatures are invalid.
    Forges,
}

const FAULTS: [Option<Fault>; 7] = [
    None,
    Some(Fault::Stops),
    Some(Fault::Syncs),
    Some(Fault::HidesSync),
    Some(Fault::FeignsSync),
    Some(Fault::Mute),
    Some(Fault::Forges),
];

/// Runs the story of a seed. Panics with the seed if a status is false. `first`: slot from which
/// the operators may sign.
pub fn judge_status<W: JudgedWorld>(world: W, first: u64, seed: u64) {
    let index = seed as usize;
    let faults = [index, index + index / FAULTS.len()]
        .map(|index| FAULTS.get(index % FAULTS.len()).copied().flatten());
    let mut rng = ChaCha8Rng::seed_from_u64(seed);
    let mut numbers = OPERATORS;
    numbers.shuffle(&mut rng);
    let epoch = world.chain().spec().slots_per_epoch();
    let mut run = Run::new(world, format!("seed {seed}, {faults:?} of {numbers:?}"));

    (0..first + epoch + NEWS_SLOTS).for_each(|_| run.advance());
    for _ in 0..=rng.random_range(0..epoch) {
        assert!(run.is_healthy(), "{}: healthy", run.name);
        run.pass(1);
    }
    while rng.random_ratio(1, 3) {
        run.leave_and_return(rng.random_range(1..=4), rng.random_range(1..2 * epoch));
    }

    for (number, fault) in numbers.into_iter().zip(faults.into_iter().flatten()) {
        run.begin(number, fault);
        run.pass(rng.random_range(0..2 * epoch));
    }
    while !run.faults.keys().all(|number| run.must_be_known(*number)) {
        run.pass(1);
    }
    run.pass(rng.random_range(0..epoch));

    numbers.shuffle(&mut rng);
    if let Some(number) = numbers.into_iter().find(|number| run.may_leave(*number)) {
        run.begin(number, Fault::Stops);
        assert_eq!(run.failing().count(), 1, "{}: {number} was needed", run.name);
        run.pass(2 * epoch + NEWS_SLOTS);
    }
}

fn is_ok(view: &NodeView) -> bool {
    view.clusters.iter().all(|cluster| cluster.health.state == HealthState::Healthy)
}

struct Run<W> {
    world: W,
    name: String,
    slot: u64,
    nodes: BTreeMap<u8, Node>,
    faults: BTreeMap<u8, Fault>,
    /// Slot in which the latest fault of each operator began.
    began: BTreeMap<u8, u64>,
    /// Slot of the latest attestation that each operator has signed.
    signed: BTreeMap<u8, u64>,
}

impl<W: JudgedWorld> Run<W> {
    fn new(world: W, name: String) -> Self {
        let nodes = OPERATORS.map(|me| (me, Node::new(me, world.chain().spec()))).into();
        Self {
            world,
            name,
            slot: 0,
            nodes,
            faults: BTreeMap::new(),
            began: BTreeMap::new(),
            signed: BTreeMap::new(),
        }
    }

    fn begin(&mut self, number: u8, fault: Fault) {
        self.faults.insert(number, fault);
        self.began.insert(number, self.slot);
        match fault {
            Fault::Stops => self.world.stop_node(number, self.slot),
            Fault::Syncs | Fault::HidesSync => self.world.stop_beacon_node(number, self.slot),
            Fault::Mute => self.world.mute(number),
            Fault::Forges => self.world.forge(number),
            Fault::FeignsSync => {}
        }
    }

    /// Whether a node runs and does not lie.
    fn is_honest(&self, number: u8) -> bool {
        matches!(self.faults.get(&number), None | Some(Fault::Syncs))
    }

    fn honest(&self) -> impl Iterator<Item = &NodeView> {
        self.nodes.iter().filter(|(number, _)| self.is_honest(**number)).map(|(_, node)| &node.view)
    }

    fn epoch_slots(&self) -> u64 {
        self.world.chain().spec().slots_per_epoch()
    }

    /// Operators on which no duty can rely.
    fn failing(&self) -> impl Iterator<Item = u8> {
        self.faults
            .iter()
            .filter(|(_, fault)| **fault != Fault::FeignsSync)
            .map(|(number, _)| *number)
    }

    fn may_leave(&self, number: u8) -> bool {
        self.is_honest(number)
            && self.nodes.get(&number).is_some_and(|node| can_spare_this_node(&node.view))
    }

    fn is_healthy(&self) -> bool {
        self.honest().all(|view| is_ok(view) && can_spare_this_node(view))
    }

    /// Whether an operator has a fault, and the time for its news is over.
    fn must_be_known(&self, number: u8) -> bool {
        let Some((fault, began)) = self.faults.get(&number).zip(self.began.get(&number)) else {
            return false;
        };
        if W::HAS_SELF_REPORTS && matches!(fault, Fault::Stops | Fault::Syncs | Fault::FeignsSync) {
            return self.slot > *began;
        }
        // Without a beacon node it still signs the duties that it knows, and the sample of a forger
        // lasts an epoch. In the last slot of an epoch it knows those of the next one, as if its
        // fault began with that epoch.
        let knows_next = matches!(fault, Fault::Syncs | Fault::HidesSync)
            && (began + 1) % self.epoch_slots() == 0;
        let signed = self.signed.get(&number).copied().unwrap_or_default();
        let stopped = signed.clamp(began + u64::from(knows_next), began + self.epoch_slots());
        self.slot >= stopped + 2 * self.epoch_slots() + NEWS_SLOTS
    }

    /// Stops a node of a healthy cluster for some slots, and runs until the cluster is healthy
    /// again.
    fn leave_and_return(&mut self, number: u8, slots: u64) {
        assert!(self.may_leave(number), "{}: {number} may not leave", self.name);
        self.begin(number, Fault::Stops);
        self.pass(slots);

        self.faults.remove(&number);
        self.world.start_node(number, self.slot);
        self.nodes.insert(number, Node::new(number, self.world.chain().spec()));
        let started = self.slot;
        while self.signed.get(&number) < Some(&started) || !self.is_healthy() {
            // It may wait for the rest of this epoch and two more, and attests in the next one.
            assert!(
                self.slot <= started + 4 * self.epoch_slots() + NEWS_SLOTS,
                "{}: {number} is not back",
                self.name
            );
            self.advance();
            self.assert_promises_hold();
        }
    }

    fn pass(&mut self, slots: u64) {
        for _ in 0..slots {
            self.advance();
            self.assert_promises_hold();
            self.assert_causes_are_named();
        }
    }

    fn advance(&mut self) {
        self.slot += 1;
        for (number, event) in self.world.advance(self.slot) {
            if let DutyEvent::Signed { duty, .. } = &event
                && duty.kind == DutyKind::Attester
                && self.may_count(number, duty.slot.get())
            {
                self.signed.insert(number, duty.slot.get());
            }
            if let Some(node) = self.nodes.get_mut(&number) {
                node.record(&event, self.world.chain().spec());
            }
        }
        self.update_views();
        self.assert_no_spare_without_signatures();
    }

    /// Whether the peers of an operator may count its signature of this slot.
    fn may_count(&self, number: u8, slot: u64) -> bool {
        match self.faults.get(&number).zip(self.began.get(&number)) {
            Some((Fault::Mute, _)) => false,
            Some((Fault::Forges, began)) => slot / self.epoch_slots() == began / self.epoch_slots(),
            _ => true,
        }
    }

    fn assert_promises_hold(&self) {
        for failing in self.failing().filter(|number| self.must_be_known(*number)) {
            let is_relied_on =
                OPERATORS.into_iter().any(|number| number != failing && self.may_leave(number));
            assert!(
                !is_relied_on && !self.honest().any(is_ok),
                "{}: slot {} relies on {failing}",
                self.name,
                self.slot
            );
        }
        let chain = self.world.chain();
        let slot = Slot::new(self.slot - NEWS_SLOTS);
        let is_done =
            chain.committee(slot).iter().all(|validator| chain.has_vote(slot, *validator));
        assert!(is_done || self.failing().count() > 1, "{}: slot {slot} fails", self.name);
    }

    fn update_views(&mut self) {
        let now = self.world.chain().spec().slot_start(Slot::new(self.slot));
        for (me, Node { engine, view }) in &mut self.nodes {
            for seat in view.clusters.iter_mut().flat_map(|cluster| &mut cluster.seats) {
                let reports =
                    matches!(self.faults.get(&seat.number), Some(Fault::Syncs | Fault::FeignsSync));
                let is_received = reports && (seat.me || W::HAS_SELF_REPORTS);
                seat.self_report = is_received.then(|| SelfReport::from(IdleReason::Syncing));
                seat.connected = self.world.connected(*me, seat.number);
            }
            engine.set_operator_states(now.get(), view);
            *view = judge(view.clone()).into_view();
        }
    }

    /// Holds in every slot, also while news is on its way.
    fn assert_no_spare_without_signatures(&self) {
        let oldest =
            self.slot.saturating_sub(proof_slots(self.world.chain().spec().slots_per_epoch()));
        for view in self.honest().filter(|view| is_ok(view) || can_spare_this_node(view)) {
            for seat in
                view.clusters.iter().flat_map(|cluster| &cluster.seats).filter(|seat| !seat.me)
            {
                let signed = self.signed.get(&seat.number);
                assert!(
                    signed >= Some(&oldest),
                    "{}: slot {} relies on {seat:?}",
                    self.name,
                    self.slot
                );
            }
        }
    }

    /// Nodes without a fault blame no such node, and name each operator that has stopped signing.
    fn assert_causes_are_named(&self) {
        let healthy = self.nodes.iter().filter(|(number, _)| !self.faults.contains_key(number));
        for seat in
            healthy.flat_map(|(_, node)| &node.view.clusters).flat_map(|cluster| &cluster.seats)
        {
            let is_right = match self.faults.get(&seat.number) {
                None => !seat.is_absent(),
                Some(_) if !self.must_be_known(seat.number) => true,
                Some(Fault::Syncs | Fault::FeignsSync) if W::HAS_SELF_REPORTS => {
                    seat.is_absent() && seat.waits()
                }
                Some(Fault::FeignsSync) => seat.signs(),
                Some(_) => seat.is_absent(),
            };
            assert!(is_right, "{}: slot {} shows {seat:?}", self.name, self.slot);
        }
    }
}

/// Status of one node.
struct Node {
    engine: AlertEngine,
    view: NodeView,
}

impl Node {
    fn new(me: u8, spec: &ChainSpec) -> Self {
        let seats = OPERATORS.map(|number| OperatorStatus {
            number,
            me: number == me,
            ..OperatorStatus::default()
        });
        let network = NetworkView {
            name: "seeded".into(),
            test: true,
            genesis_ms: spec.genesis_time.get(),
            slot_ms: spec.slot_ms(),
            slots_per_epoch: spec.slots_per_epoch(),
            coin: Default::default(),
            unknown_from_ms: None,
            gloas_from_ms: None,
            izar_from_ms: None,
        };
        let clusters = vec![ClusterView { seats: seats.into(), ..cluster_view() }];
        let mut view = NodeView { network: Some(network), clusters, ..NodeView::default() };
        view.node.state = NodeState::Running;
        Self { engine: AlertEngine::default(), view }
    }

    fn record(&mut self, event: &DutyEvent, spec: &ChainSpec) {
        let DutyEvent::Finished { duty, validators, signers, unheard, .. } = event else { return };
        if duty.kind == DutyKind::Attester {
            self.engine.record_unheard(cluster_view().id, unheard);
        }
        self.engine.record_signers(&DutyRecord {
            cluster: cluster_view().id,
            slot: duty.slot,
            kind: duty.kind,
            due_ms: spec.due(*duty).get(),
            validator_count: u32::try_from(validators.len()).unwrap_or(u32::MAX),
            validators: validators.clone(),
            trace: Trace::default(),
            leader: None,
            round: None,
            signers: signers.iter().map(|share| share.get()).collect(),
            outcome: DutyOutcome::Waiting,
            on_chain: None,
        });
    }
}
