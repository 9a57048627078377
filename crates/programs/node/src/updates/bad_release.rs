//! Tests that a release that can't sign does no harm, even if all four operators of a cluster want
//! to install it. Only one node may try it, that node must roll back, and the others must then give
//! up on it.

use std::sync::Arc;

use hearth_api::beacons::{BeaconState, BeaconView};
use hearth_api::duty::{DutyOutcome, DutyRecord, Trace};
use hearth_api::view::{
    ClusterView, NetworkView, NodeState, NodeView, OperatorState, OperatorStatus,
};
use hearth_home::{Installation, clock};
use hearth_monitor::absences::NodeAbsences;
use hearth_monitor::status::StatusSender;
use hearth_runtime::{Mailbox, TaskMonitor};
use hearth_settings::{Settings, SettingsHandle};
use hearth_setup::ClusterImporter;
use hearth_setup::forming::{FormingHandle, LobbyResources};
use hearth_status::{NodePresence, Publisher, judge};
use hearth_testkit::cluster_view;
use hearth_types::{ClusterId, DAY_MS, DutyKind, Slot};
use hearth_update::{Before, Input, KnownVersions, Timing, UpdateTurn, Version};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use super::trial::{Observation, Trial};
use super::turn::peer_versions;
use super::{NodeHandles, UpdateTask, UpdatesHandle};
use crate::battery::BatteryWatch;
use crate::control::Updates;

const GOOD: Version = Version::new(0, 1, 0);
/// Newer than every version of this program.
const BAD: Version = Version::new(999, 0, 0);
const SLOT_MS: u64 = 12_000;
const EPOCH_SLOTS: u64 = 32;
const EPOCH_MS: u64 = EPOCH_SLOTS * SLOT_MS;
/// How many slots pass between the nodes' observations.
const UPDATE_SLOTS: u64 = 4;
/// How many epochs to simulate. By then, even a security release would be running everywhere.
const EPOCHS: u64 = 14;
const BEFORE: Before = Before { duties: true, epoch_ms: EPOCH_MS };

/// One operator's simulated node.
struct Node {
    number: u8,
    version: Version,
    started_ms: u64,
    known: KnownVersions,
    trial: Trial,
    duties: Vec<DutyRecord>,
    /// Whether the release has failed here.
    has_failed: bool,
}

impl Node {
    fn new(number: u8) -> Self {
        Self {
            number,
            version: GOOD,
            started_ms: 0,
            known: KnownVersions::default(),
            trial: Trial::new(0),
            duties: Vec::new(),
            has_failed: false,
        }
    }

    /// Restarts with another version, which takes one slot. What the node knows about the others'
    /// versions survives, because it's stored on disk.
    fn restart(&mut self, version: Version, now_ms: u64) {
        let started_ms = now_ms + SLOT_MS;
        let known = std::mem::take(&mut self.known);
        let trial = Trial::new(started_ms);
        // A node only restarts into the good version when it rolls back.
        let has_failed = version == GOOD;
        *self = Self { version, started_ms, known, trial, has_failed, ..Self::new(self.number) };
    }

    fn signs(&self, now_ms: u64) -> bool {
        self.version == GOOD && self.started_ms <= now_ms
    }

    /// Records this epoch's attestation, which the operators in `signers` have signed.
    fn record(&mut self, now_ms: u64, signers: &[u8]) {
        let signed_ms = signers.contains(&self.number).then_some(300);
        let duty = DutyRecord {
            cluster: ClusterId::new([1; 32]),
            slot: Slot::new(now_ms / SLOT_MS),
            kind: DutyKind::Attester,
            due_ms: now_ms,
            validator_count: 1,
            validators: Vec::new(),
            trace: Trace { signed_ms, ..Trace::default() },
            leader: None,
            round: None,
            signers: signers.to_vec(),
            outcome: DutyOutcome::Sent,
            on_chain: None,
        };
        self.duties.push(duty);
    }

    /// Builds this node's status view, in which all operators are online.
    fn view(&mut self, mut seats: Vec<OperatorStatus>, now_ms: u64) -> NodeView {
        seats.iter_mut().for_each(|seat| seat.me = seat.number == self.number);
        let network = NetworkView {
            name: "hoodi".into(),
            test: true,
            genesis_ms: 0,
            slot_ms: SLOT_MS,
            slots_per_epoch: EPOCH_SLOTS,
            coin: Default::default(),
            unknown_from_ms: None,
            gloas_from_ms: None,
            izar_from_ms: None,
        };
        let mut view = NodeView {
            at_ms: now_ms,
            network: Some(network),
            beacons: vec![BeaconView { state: BeaconState::Ready, ..BeaconView::default() }],
            clusters: vec![ClusterView { seats, ..cluster_view() }],
            ..NodeView::default()
        };
        view.node.state = NodeState::Running;
        judge(view).into_view()
    }
}

/// Builds the status that each node reports to the other operators.
fn seats(nodes: &[Node]) -> Vec<OperatorStatus> {
    let seat = |node: &Node| OperatorStatus {
        number: node.number,
        state: OperatorState::Here,
        client: Some("hearth".into()),
        version: Some(node.version.to_string()),
        started_ms: Some(node.started_ms),
        ..OperatorStatus::default()
    };
    nodes.iter().map(seat).collect()
}

/// Simulates four operators who want to install the bad release from `first_slot` on. The cluster
/// attests in slot `duty_slot` of each epoch. For each node that tried the release, returns when it
/// started and when it rolled back.
fn install(first_slot: u64, duty_slot: u64, security: bool) -> Vec<(u64, u64)> {
    let mut nodes: Vec<Node> = (1..=4).map(Node::new).collect();
    let mut tries = Vec::new();
    let mut absent_until_ms = 0;
    for slot in 0..EPOCHS * EPOCH_SLOTS {
        let now_ms = slot * SLOT_MS;
        if slot % EPOCH_SLOTS == duty_slot {
            let signers: Vec<u8> =
                nodes.iter().filter(|node| node.signs(now_ms)).map(|node| node.number).collect();
            assert!(signers.len() >= 3, "only {signers:?} sign in slot {slot}");
            nodes.iter_mut().for_each(|node| node.record(now_ms, &signers));
        }
        if slot % UPDATE_SLOTS != 0 {
            continue;
        }
        let seats = seats(&nodes);
        for node in nodes.iter_mut().filter(|node| node.started_ms <= now_ms) {
            let presence = NodePresence::from_view(&node.view(seats.clone(), now_ms));
            let programs = peer_versions(&presence);
            node.known.see(&programs, now_ms);
            if node.version == BAD {
                let seen = Observation { node: &presence, battery_is_low: false, now_ms };
                let window = node.trial.update(BEFORE, seen);
                if window
                    .is_some_and(|window| window.succeeded(&presence, &node.duties) == Some(false))
                {
                    tries.push((node.started_ms, now_ms));
                    node.restart(GOOD, now_ms);
                }
            } else if slot >= first_slot && now_ms >= absent_until_ms && !node.has_failed {
                let turn = node.known.turn(&programs, (&BAD, security), (now_ms, EPOCH_MS));
                if turn == UpdateTurn::Own {
                    // The operators only agree to downtime for one node at a time.
                    absent_until_ms = now_ms + 2 * EPOCH_MS;
                    node.restart(BAD, now_ms);
                }
            }
        }
        assert!(nodes.iter().filter(|node| node.version == BAD).count() <= 1, "slot {slot}");
    }

    // Two days later, the nodes that didn't try the release must have given up on it.
    let later = (2 * DAY_MS, EPOCH_MS);
    let others = nodes.iter().filter(|node| !node.has_failed);
    let turns: Vec<UpdateTurn> =
        others.map(|node| node.known.turn(&[], (&BAD, security), later)).collect();
    assert_eq!(turns, [UpdateTurn::GivenUp, UpdateTurn::GivenUp, UpdateTurn::GivenUp]);
    tries
}

// Shows: bad-release
#[test]
fn release_that_cannot_sign_runs_on_one_node_for_two_epochs_and_costs_no_duty() {
    for (first_slot, duty_slot, security) in
        [(64, 5, false), (64, 5, true), (70, 31, true), (95, 0, true)]
    {
        let tries = install(first_slot, duty_slot, security);
        let [(began_ms, back_ms)] = tries[..] else { panic!("from slot {first_slot}: {tries:?}") };
        let first_epoch = began_ms.div_ceil(EPOCH_MS);
        assert_eq!(
            back_ms / EPOCH_MS,
            first_epoch + 2,
            "from slot {first_slot}: two complete epochs"
        );
    }
}

/// Runs the real [`UpdateTask`] with a new version that is waiting for a good time. Returns whether
/// the node restarts into it.
async fn restarts(seats: Vec<OperatorStatus>) -> bool {
    let folder = tempfile::tempdir().unwrap();
    let home = folder.path().to_owned();
    let settings = SettingsHandle::new(&home, Settings::default());
    let installation = Arc::new(Installation::at(home.join("state")));
    let importer = ClusterImporter::new(&home, Default::default(), Arc::clone(&installation));
    let updates = Updates::new(home.join("hearth"), &home).turned_off();
    let lobby = LobbyResources::new(home, settings.clone(), installation, importer);
    let mut view =
        NodeView { clusters: vec![ClusterView { seats, ..cluster_view() }], ..NodeView::default() };
    view.node.state = NodeState::Running;
    let task_monitor = TaskMonitor::default();
    let node = NodeHandles {
        view: Publisher::new(judge(view)).watch(),
        events: StatusSender::new().0,
        status_queries: Mailbox::new(1).0,
        battery: BatteryWatch::start(
            watch::channel(Default::default()).1,
            settings.clone(),
            &task_monitor,
        ),
        settings,
        forming: FormingHandle::open(lobby, &task_monitor, CancellationToken::new()).0,
        absences: NodeAbsences::default(),
        update_trial: Default::default(),
    };
    let mut task = UpdateTask::new(updates.clone(), node, UpdatesHandle::new().1);
    for input in [Input::Installed(BAD), Input::Update(Timing::GoodTime), Input::Tick] {
        task.step(input).await;
    }
    updates.restart.is_cancelled()
}

// Shows: bad-release
#[tokio::test]
async fn node_waits_while_another_operator_tries_the_release_or_is_offline() {
    let now_ms = clock::now().get();
    for (name, version, started_ms, state, expected) in [
        ("no operator has it", GOOD, now_ms, OperatorState::Here, true),
        ("one tries it", BAD, now_ms, OperatorState::Here, false),
        ("one claims to have tried it for a day", BAD, now_ms - DAY_MS, OperatorState::Here, false),
        ("one is offline", GOOD, now_ms, OperatorState::Offline, false),
    ] {
        let mut seats = seats(&[
            Node::new(1),
            Node::new(2),
            Node::new(3),
            Node { version, started_ms, ..Node::new(4) },
        ]);
        seats[0].me = true;
        seats[3].state = state;
        assert_eq!(restarts(seats).await, expected, "{name}");
    }
}
