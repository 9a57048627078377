//! Alerts as the owner sees them: none while everything works, and one for each cause.

#![allow(
    clippy::indexing_slicing,
    clippy::panic,
    clippy::unwrap_used,
    reason = "helpers of a test fail as tests do"
)]

mod beacon_nodes;
mod computer;
mod course;
mod doppelganger;
mod duties;
#[path = "../fake_node/mod.rs"]
mod fake_node;
mod fees;
mod health;
mod izar;
mod operators;
mod pauses;
mod readiness;
mod restarts;
mod runbooks;
mod safe;
mod splits;
mod stake;
mod upgrades;

use hearth_api::absence::{AbsenceReason, OperatorAbsence};
use hearth_api::alerts::{AlertKind, Severity};
use hearth_api::beacons::{BeaconState, BeaconView};
use hearth_api::channels::{ChannelKind, ChannelView, Delivery};
use hearth_api::checks::{Check, ClockSource, Grade, Measured, PowerSource};
use hearth_api::deposit::DepositStep;
use hearth_api::drill::{DrillKind, DrillView};
use hearth_api::duty::{DutyMark, DutyOutcome, DutyRecord, DutyStage, Mark, Trace};
use hearth_api::feature::Feature;
use hearth_api::health::{Health, HealthState};
use hearth_api::self_report::IdleReason;
use hearth_api::stake::UnannouncedRequest;
use hearth_api::view::{
    ClusterStage, ClusterView, ConnectionPath, ExitingValidators, FailedCluster, NetworkView,
    NodeState, NodeView, OperatorState, OperatorStatus,
};
use hearth_status::{Absence, AlertEngine, Machine, Miss, Transition, check, checks, judge};
use hearth_testkit::cluster_view;
use hearth_types::{ClusterId, DutyKind, MINUTE_MS, ShareIndex, Slot, ValidatorIndex};

const CLUSTER: ClusterId = ClusterId::new([7; 32]);
const SLOT_MS: u64 = 12_000;
const SLOTS_PER_EPOCH: u64 = 32;
/// Slots of a day.
const DAY: u64 = 24 * 60 * MINUTE_MS / SLOT_MS;

fn set_offline(view: &mut NodeView, seats: &[usize], out: bool) {
    for seat in seats {
        view.clusters[0].seats[*seat].state =
            if out { OperatorState::Offline } else { OperatorState::Here };
    }
}

/// Check of a clock with this error.
fn clock(offset_ms: i64) -> Check {
    check(Measured::Clock { offset_ms: Some(offset_ms), source: ClockSource::Operators })
}

/// Whether the duty with this number is missed.
type Misses = fn(u64) -> bool;
/// Starts or ends an outage of the node.
type Disturbance = fn(&mut NodeView, bool);

/// Owner of a node, with the alerts that they see.
struct Owner {
    engine: AlertEngine,
    view: NodeView,
    validators: u64,
    told: Vec<(&'static str, String, u64)>,
}

impl Owner {
    fn with_validators(validators: u64) -> Self {
        Self::with_cluster(4, 3, validators)
    }

    fn with_cluster(operators: u8, needed: u8, validators: u64) -> Self {
        let seat = |number| OperatorStatus {
            number,
            me: number == 1,
            state: OperatorState::Here,
            connected: Some(true),
            path: ConnectionPath::Direct,
            rtt_ms: Some(20),
            ..OperatorStatus::default()
        };
        let cluster = ClusterView {
            id: CLUSTER,
            name: "Four friends".into(),
            needed,
            threshold: needed,
            seats: (1..=operators).map(seat).collect(),
            validators: validators as u32,
            ..cluster_view()
        };
        let beacon = BeaconView {
            url: "http://127.0.0.1:5052".into(),
            version: None,
            execution_client: None,
            peer_id: None,
            state: BeaconState::Ready,
            head_slot: None,
            latency_ms: Some(5),
            head_delay_ms: None,
            last_error: None,
            unexpected: None,
            address_problem: None,
            blocks_error: None,
            forks_ms: Vec::new(),
            fork_names: Default::default(),
            unknown_fork_ms: None,
            dissents: false,
        };
        let network = NetworkView {
            name: "hoodi".into(),
            test: true,
            genesis_ms: 0,
            slot_ms: SLOT_MS,
            slots_per_epoch: SLOTS_PER_EPOCH,
            coin: Default::default(),
            unknown_from_ms: None,
            gloas_from_ms: None,
            izar_from_ms: None,
        };
        let mut view = NodeView {
            network: Some(network),
            beacons: vec![beacon],
            clusters: vec![cluster],
            ..NodeView::default()
        };
        view.node.state = NodeState::Running;
        Self { engine: AlertEngine::default(), view, validators, told: Vec::new() }
    }

    /// Passes a slot in which these operators sign.
    fn pass_slot_signed_by(&mut self, slot: u64, signers: &[u8]) {
        let signers = signers.to_vec();
        let duty = DutyRecord { signers, ..record(slot, vec![ValidatorIndex::new(0)], false) };
        self.engine.record_signers(&duty);
        self.engine.record_duty(&duty);
        self.engine.set_operator_states(slot * SLOT_MS, &mut self.view);
        self.pass(slot);
    }

    /// Passes a slot. The result of its duty, if there is one, is known at its end, one slot after
    /// it was due.
    fn pass_slot(&mut self, slot: u64, missed: bool) {
        let mine = (0..self.validators)
            .filter(|validator| validator % SLOTS_PER_EPOCH == slot % SLOTS_PER_EPOCH);
        let validators: Vec<_> = mine.map(ValidatorIndex::new).collect();
        if !validators.is_empty() {
            self.engine.record_duty(&record(slot, validators, missed));
        }
        self.pass(slot);
    }

    fn pass(&mut self, slot: u64) {
        let now_ms = slot * SLOT_MS;
        self.view.at_ms = now_ms;
        for transition in self.engine.update(now_ms, &self.view) {
            let (what, alert) = match transition {
                Transition::Raised(alert) => ("raised", alert),
                Transition::Changed(alert) => ("changed", alert),
                Transition::Resolved(alert) => ("resolved", alert),
            };
            self.told.push((what, alert.kind.code(), slot));
        }
    }

    fn published(&self) -> NodeView {
        let view = NodeView { alerts: self.engine.current(), ..self.view.clone() };
        judge(view).into_view()
    }
}

fn record(slot: u64, validators: Vec<ValidatorIndex>, missed: bool) -> DutyRecord {
    let miss = Miss {
        stage: DutyStage::Agree,
        code: "no_consensus",
        detail: "",
        needed: 3,
        arrived: 0,
        missing: &[],
    };
    DutyRecord {
        cluster: CLUSTER,
        slot: Slot::new(slot),
        kind: DutyKind::Attester,
        due_ms: slot * SLOT_MS,
        validator_count: validators.len() as u32,
        validators,
        trace: Trace::default(),
        leader: None,
        round: None,
        signers: Vec::new(),
        outcome: if missed { miss.outcome() } else { DutyOutcome::Sent },
        on_chain: None,
    }
}

fn one_of_a_hundred(nth: u64) -> bool {
    nth % 100 == 50
}

/// One percent on average, at irregular intervals.
fn at_random(nth: u64) -> bool {
    let mut x = nth.wrapping_add(1).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    x = (x ^ (x >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    x = (x ^ (x >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    (x ^ (x >> 31)).is_multiple_of(100)
}
