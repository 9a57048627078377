//! Judges the status of each node in a seeded world, for both runners.
//!
//! The states of the operators and the health come from `hearth-status`, from the duties that each node reports.
//! The chain then shows whether they were true.

use std::collections::BTreeMap;

use hearth_api::duty::{DutyOutcome, DutyRecord, Trace};
use hearth_api::health::HealthState;
use hearth_api::self_report::{IdleReason, SelfReport};
use hearth_api::view::{ClusterView, NetworkView, NodeState, NodeView, OperatorStatus};
use hearth_duties::DutyEvent;
use hearth_sim::chain::Chain;
use hearth_status::{AlertEngine, can_spare_this_node, judge, proof_slots};
use hearth_testkit::cluster_view;
use hearth_types::{ChainSpec, Slot};
use rand::seq::SliceRandom;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

const OPERATORS: [u8; 4] = [1, 2, 3, 4];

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
}

/// Faults of one story, each for another operator.
const STORIES: [&[Fault]; 8] = [
    &[],
    &[Fault::Stops],
    &[Fault::Syncs],
    &[Fault::HidesSync],
    &[Fault::FeignsSync],
    &[Fault::Stops, Fault::Syncs],
    &[Fault::HidesSync, Fault::HidesSync],
    &[Fault::FeignsSync, Fault::Stops],
];

/// Runs the story of a seed. Panics with the seed if a status is false. `first`: slot from which the operators may sign.
pub fn judge_status<W: JudgedWorld>(world: W, first: u64, seed: u64) {
    let faults = STORIES.get(seed as usize % STORIES.len()).copied().unwrap_or_default();
    let mut rng = ChaCha8Rng::seed_from_u64(seed);
    let mut numbers = OPERATORS;
    numbers.shuffle(&mut rng);
    let epoch = world.chain().spec().slots_per_epoch();
    let mut run = Run::new(world, format!("seed {seed}, {faults:?} of {numbers:?}"));

    // The last attestation of the first epoch has its result two slots later.
    run.pass(first + epoch + 2);
    for _ in 0..=rng.random_range(0..epoch) {
        assert!(run.honest().all(|view| is_ok(view) && can_spare_this_node(view)), "{}: healthy", run.name);
        run.pass(1);
    }

    for (number, fault) in numbers.into_iter().zip(faults) {
        run.begin(number, *fault);
    }
    // A node without a beacon node still signs the duties that it knows, at most those of the next epoch.
    let is_told = W::HAS_SELF_REPORTS && !faults.contains(&Fault::HidesSync);
    run.pass(if is_told { 1 } else { 2 * epoch + proof_slots(epoch) + 1 });
    run.assert_causes_are_named();

    let from = run.slot;
    let mut has_promised = false;
    for _ in 0..epoch {
        has_promised |= run.honest().any(is_ok);
        run.pass(1);
    }
    let leaving = numbers.into_iter().find(|number| {
        run.is_honest(*number) && run.nodes.get(number).is_some_and(|node| can_spare_this_node(&node.view))
    });
    if let Some(number) = leaving {
        run.begin(number, Fault::Stops);
    }
    if has_promised || leaving.is_some() {
        run.pass(2 * epoch + 1);
        let chain = run.world.chain();
        for slot in (from..run.slot - 1).map(Slot::new) {
            let is_done = chain.committee(slot).iter().all(|validator| chain.has_vote(slot, *validator));
            assert!(is_done, "{}: slot {slot} fails, and {leaving:?} has left", run.name);
        }
    }
}

fn is_ok(view: &NodeView) -> bool {
    view.clusters.iter().all(|cluster| cluster.health.flame == HealthState::Lit)
}

struct Run<W> {
    world: W,
    name: String,
    slot: u64,
    nodes: BTreeMap<u8, Node>,
    faults: BTreeMap<u8, Fault>,
    /// Slot of the latest attestation that each operator has signed.
    signed: BTreeMap<u8, u64>,
}

impl<W: JudgedWorld> Run<W> {
    fn new(world: W, name: String) -> Self {
        let nodes = OPERATORS.map(|me| (me, Node::new(me, world.chain().spec()))).into();
        Self { world, name, slot: 0, nodes, faults: BTreeMap::new(), signed: BTreeMap::new() }
    }

    fn begin(&mut self, number: u8, fault: Fault) {
        self.faults.insert(number, fault);
        match fault {
            Fault::Stops => self.world.stop_node(number, self.slot),
            Fault::Syncs | Fault::HidesSync => self.world.stop_beacon_node(number, self.slot),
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

    fn pass(&mut self, slots: u64) {
        for _ in 0..slots {
            self.slot += 1;
            for (number, event) in self.world.advance(self.slot) {
                if let DutyEvent::Signed { duty, .. } = &event {
                    self.signed.insert(number, duty.slot.get());
                }
                if let Some(node) = self.nodes.get_mut(&number) {
                    node.record(&event, self.world.chain().spec());
                }
            }
            self.update_views();
            self.assert_no_spare_without_signatures();
        }
    }

    fn update_views(&mut self) {
        let now = self.world.chain().spec().slot_start(Slot::new(self.slot));
        for (me, Node { engine, view }) in &mut self.nodes {
            for seat in view.clusters.iter_mut().flat_map(|cluster| &mut cluster.seats) {
                let reports = matches!(self.faults.get(&seat.number), Some(Fault::Syncs | Fault::FeignsSync));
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
        let oldest = self.slot.saturating_sub(proof_slots(self.world.chain().spec().slots_per_epoch()));
        for view in self.honest().filter(|view| is_ok(view) || can_spare_this_node(view)) {
            for seat in view.clusters.iter().flat_map(|cluster| &cluster.seats).filter(|seat| !seat.me) {
                let signed = self.signed.get(&seat.number);
                assert!(signed >= Some(&oldest), "{}: slot {} relies on {seat:?}", self.name, self.slot);
            }
        }
    }

    /// Nodes without a fault blame no such node, and name each operator that has stopped signing.
    fn assert_causes_are_named(&self) {
        // Without consensus no operator signs, so signatures cannot tell two silent operators from the others.
        let is_ambiguous = self.faults.values().filter(|fault| **fault == Fault::HidesSync).count() > 1;
        let healthy = self.nodes.iter().filter(|(number, _)| !self.faults.contains_key(number));
        for seat in healthy.flat_map(|(_, node)| &node.view.clusters).flat_map(|cluster| &cluster.seats) {
            let is_right = match self.faults.get(&seat.number) {
                None => !seat.is_absent(),
                Some(Fault::Syncs | Fault::FeignsSync) if W::HAS_SELF_REPORTS => {
                    seat.is_absent() && seat.waits()
                }
                Some(Fault::FeignsSync) => seat.signs(),
                Some(Fault::HidesSync) if is_ambiguous => !seat.signs(),
                Some(Fault::Stops | Fault::Syncs | Fault::HidesSync) => seat.is_absent(),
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
        let seats =
            OPERATORS.map(|number| OperatorStatus { number, me: number == me, ..OperatorStatus::default() });
        let network = NetworkView {
            name: "seeded".into(),
            test: true,
            genesis_ms: spec.genesis_time.get(),
            slot_ms: spec.slot_ms(),
            slots_per_epoch: spec.slots_per_epoch(),
            coin: Default::default(),
            unknown_from_ms: None,
        };
        let clusters = vec![ClusterView { seats: seats.into(), ..cluster_view() }];
        let mut view = NodeView { network: Some(network), clusters, ..NodeView::default() };
        view.node.state = NodeState::Running;
        Self { engine: AlertEngine::default(), view }
    }

    fn record(&mut self, event: &DutyEvent, spec: &ChainSpec) {
        let DutyEvent::Finished { duty, validators, signers, .. } = event else { return };
        self.engine.signers(&DutyRecord {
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
