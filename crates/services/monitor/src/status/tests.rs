//! Status view of a node over hours of simulated time.

use std::sync::Arc;

use hearth_api::alerts::Alert;
use hearth_api::beacons::BeaconState;
use hearth_api::history::HistoryRequest;
use hearth_api::performance::VoteSums;
use hearth_api::view::{ClusterStage, OperatorState, StartStep};
use hearth_duties::{DutyEvent, ValidatorRecord};
use hearth_history::Balances;
use hearth_history::chain_search::{ChainSearch, EpochsResult, FoundDuty, SearchRequest};
use hearth_slashing::SigningReadiness;
use hearth_status::Settlement;
use hearth_testkit::chain_spec;
use hearth_types::{Duty, ForkName, Gwei, ShareIndex, Slot, ValidatorIndex, ValidatorPubkey};

use hearth_api::duty::{Mark, OnChain};

use super::membership::tests::FEATURES;
use super::pace::SHOW_DELAY;
use super::*;

const SLOT_MS: u64 = 12_000;
const SLOTS: u64 = 32;
const HOUR: u64 = 3_600_000 / SLOT_MS;
const ID: ClusterId = ClusterId::new([1; 32]);

fn spec() -> ChainSpec {
    chain_spec(ForkName::Fulu, SLOTS)
}

fn beacon(url: &str) -> NodeStatus {
    NodeStatus {
        url: url.parse::<hearth_beacon::NodeUrl>().unwrap().redacted(),
        version: Some("Old/v1".into()),
        execution_client: None,
        peer_id: None,
        reachable: true,
        synced: true,
        network_ok: true,
        agrees_until: Epoch::FAR_FUTURE,
        forks: None,
        unknown_from: Epoch::FAR_FUTURE,
        unknown_fork: None,
        izar: None,
        execution_online: true,
        stalled: false,
        refusing: false,
        blocks_failure: None,
        slow: false,
        dissents: false,
        head_slot: None,
        latency_ms: Some(5),
        head_delay_ms: None,
        last_error: None,
        unexpected: None,
    }
}

/// Node in a cluster of four with one validator, which attests in the first slot of each epoch.
struct TestNode {
    task: StatusTask,
    statuses: watch::Sender<Vec<NodeStatus>>,
    wanted: mpsc::Receiver<SearchRequest>,
    notices: mpsc::Receiver<StatusEvent>,
    _posted: watch::Sender<ChannelState>,
    folder: tempfile::TempDir,
    raised: Vec<String>,
}

impl TestNode {
    fn new(history: Option<DutyHistory>, beacons: Vec<NodeStatus>) -> Self {
        Self::start(tempfile::tempdir().unwrap(), history, beacons)
    }

    fn start(
        folder: tempfile::TempDir,
        history: Option<DutyHistory>,
        beacons: Vec<NodeStatus>,
    ) -> Self {
        let (events, received) = StatusSender::new();
        let alert_store = AlertStore::load(folder.path());
        let (channel_state, watched) = watch::channel(ChannelState::default());
        let (statuses, watched_statuses) = watch::channel(beacons);
        let (chain_search, wanted) = ChainSearch::new();
        let mut task = StatusTask {
            committees: Committees::default(),
            events,
            history,
            statistics_due_at: Instant::now() + STATISTICS_INTERVAL,
            view: NodeView::default(),
            states: BTreeMap::new(),
            publisher: Publisher::new(judge(NodeView::default())),
            alerts: AlertTracker::recall(0, alert_store.open_alerts()),
            alert_store,
            followed: None,
            followed_ms: 0,
            test_network: None,
            machine: Machine::default(),
            owner: None,
            channel_state: watched,
            socket_failed: None,
            unavailable: BTreeMap::new(),
        };
        let facts = membership::tests::facts();
        let me = hearth_types::OperatorIndex::new(0).unwrap();
        let membership = Membership {
            me,
            operators: 4,
            nickname: "Maya".into(),
            facts,
            features: FEATURES,
            signer_in_node: None,
        };
        task.view.clusters.push(membership.view());
        task.states.insert(ID, ClusterState::new(membership));
        let followed = FollowedChain {
            spec: Arc::new(spec()),
            statuses: watched_statuses,
            chain_search: Some(chain_search),
        };
        let start = UnixMillis::new(0);
        task.handle(StatusEvent::Chain(followed), start);
        task.handle(StatusEvent::Running, start);
        task.handle_finding(ID, Finding::Checked(None), start);
        Self {
            task,
            statuses,
            wanted,
            notices: received,
            _posted: channel_state,
            folder,
            raised: Vec::new(),
        }
    }

    /// Restarts the node with other beacon nodes.
    async fn restart(self, beacons: Vec<NodeStatus>) -> Self {
        self.task.alert_store.flush().await;
        Self::start(self.folder, None, beacons)
    }

    /// Simulates these slots with all operators online. The node performs its duty if it `knows`
    /// it.
    fn simulate(&mut self, slots: std::ops::Range<u64>, knows: bool) {
        for slot in slots {
            let now = UnixMillis::new(slot * SLOT_MS);
            for seat in &mut self.task.view.clusters[0].seats {
                seat.connected = Some(true);
                seat.last_seen_ms = Some(slot * SLOT_MS);
            }
            if slot % SLOTS == 0 {
                let record = ValidatorRecord {
                    pubkey: ValidatorPubkey::new([1; 48]),
                    index: ValidatorIndex::new(7),
                    active: true,
                    slashed: false,
                    pending_activation: None,
                    exit_epoch: None,
                    paid_out: false,
                };
                self.task.handle_cluster(ID, ClusterEvent::Validators(vec![record]), now);
            }
            if slot % SLOTS == 1 && knows {
                let signers =
                    (0..4).filter_map(hearth_types::OperatorIndex::new).map(|one| one.share());
                self.task.handle_cluster(
                    ID,
                    ClusterEvent::Duty(DutyEvent::Finished {
                        duty: Duty::attester(Slot::new(slot - 1)),
                        validators: vec![ValidatorIndex::new(7)],
                        failure: None,
                        signers: signers.collect::<Vec<ShareIndex>>(),
                        unheard: Vec::new(),
                        fetched_ms: Some(4),
                        after_ms: Some(9),
                        other_chain: false,
                    }),
                    now,
                );
            }
            // Duties end at the start of an epoch. After that, a check in every fourth slot saves
            // time.
            if slot % SLOTS >= 4 && slot % 4 != 0 {
                continue;
            }
            self.task.publish_view(now);
            let alerts = self.task.view.alerts.iter().map(Alert::key);
            let new: Vec<_> = alerts.filter(|key| !self.raised.contains(key)).collect();
            self.raised.extend(new);
        }
    }

    fn raised_kinds(&self) -> Vec<String> {
        let code =
            |key: &String| key.split('/').next().unwrap_or_default().trim_matches('"').to_owned();
        self.raised.iter().map(code).collect()
    }
}

#[tokio::test]
async fn votes_of_an_old_client_reach_no_metric() {
    let mut node = TestNode::new(None, vec![beacon("http://127.0.0.1:5052")]);
    let mut registered = crate::metrics::MetricsRegistry::default();
    let metrics = registered.register_cluster(ID, "Family");
    for (epoch, readiness, is_counted) in [
        (1, SigningReadiness::Watching { attested: true }, false),
        (2, SigningReadiness::Ready, true),
    ] {
        let duty = Duty::attester(Slot::new(epoch * SLOTS + 1));
        let now = spec().slot_start(duty.slot);
        node.task.handle_cluster(ID, ClusterEvent::SigningReadiness(readiness, now), now);
        node.simulate(epoch * SLOTS..(epoch + 1) * SLOTS + 1, false);

        let on_chain = OnChain {
            delays: vec![Some(1)],
            best: Some(1),
            settled: true,
            network: None,
            payload: None,
        };
        let unseen = Some(vec![ValidatorIndex::new(7)]);
        let found =
            FoundDuty { owner: DutyOwner::Cluster(ID), duty, on_chain, replaces: None, unseen };
        let sums = VoteSums { earned: 9_000, ..VoteSums::default() };
        for tally in [Tally::Duty(found), Tally::Rewards(Epoch::new(epoch), sums)] {
            let before = registered.text();
            node.task.tally(ID, tally, Some(metrics.clone()));
            assert_eq!(registered.text() != before, is_counted, "epoch {epoch}");
        }
    }
}

#[tokio::test]
async fn chain_corrects_the_last_duty_of_a_committee_that_has_ended() {
    let folder = tempfile::tempdir().unwrap();
    let (history, thread) = DutyHistory::open(folder.path()).unwrap();
    let mut node = TestNode::new(Some(history.clone()), vec![beacon("http://127.0.0.1:1")]);
    let committee = Membership {
        me: membership::tests::operator(0),
        operators: 4,
        nickname: String::new(),
        facts: membership::tests::facts(),
        features: &[Feature::OperatorKey],
        signer_in_node: None,
    };
    node.task.states.insert(ID, ClusterState::new(committee));
    node.simulate(10 * SLOTS..10 * SLOTS + 2, true);

    let now = UnixMillis::new((10 * SLOTS + 2) * SLOT_MS);
    node.task.handle(StatusEvent::ClusterClosed(ID), now);
    let on_chain = OnChain {
        delays: vec![Some(1)],
        best: Some(1),
        settled: true,
        network: None,
        payload: None,
    };
    node.task.handle_finding(
        ID,
        Finding::OnChain(Duty::attester(Slot::new(10 * SLOTS)), on_chain.clone()),
        now,
    );
    let stored = history.duties(DutiesRequest::default()).await.unwrap().duties;
    assert_eq!(Vec::from_iter(stored.into_iter().map(|duty| duty.on_chain)), [Some(on_chain)]);
    drop((node, history));
    thread.join().unwrap();
}

#[tokio::test]
async fn night_of_sleep_is_one_alert_and_lowers_effectiveness() {
    let folder = tempfile::tempdir().unwrap();
    let (history, thread) = DutyHistory::open(folder.path()).unwrap();
    let mut node = TestNode::new(Some(history.clone()), vec![beacon("http://127.0.0.1:1")]);
    node.simulate(10 * SLOTS..16 * HOUR, true);
    assert_eq!(node.raised, [""; 0]);
    node.simulate(24 * HOUR..25 * HOUR, true);
    assert_eq!(node.raised, [""; 0], "the chain is queried first");
    let mut asked = 0;
    while let Ok(wanted) = node.wanted.try_recv() {
        let SearchRequest::Epochs(query) = wanted else { continue };
        if query.validators.is_empty() {
            continue;
        }
        asked += 1 + query.epochs.end().get() - query.epochs.start().get();
        let attested = EpochsResult { epochs: query.epochs, asked: 1, results: None };
        node.task.handle_finding(
            ID,
            Finding::Attested(attested),
            UnixMillis::new(25 * HOUR * SLOT_MS),
        );
    }
    assert_eq!(asked, 8 * HOUR / SLOTS, "one duty in each epoch of the night");
    node.simulate(25 * HOUR..32 * HOUR, true);
    assert_eq!(node.raised_kinds(), ["node_away"]);
    let Alert { title, text, .. } = &node.task.view.alerts[0];
    assert!(
        title.starts_with("Your computer was asleep for 8 h")
            && text.contains("can't report the results of 75"),
        "{text}"
    );

    let total =
        history.history(HistoryRequest::default(), 32 * HOUR * SLOT_MS).await.unwrap().total;
    assert_eq!((total.missed, total.unknown), (0, 75));
    assert!(total.effectiveness().unwrap() < 700, "{total:?}");
    drop((node, history));
    thread.join().unwrap();
}

#[tokio::test]
async fn new_earnings_are_shown_at_once() {
    let folder = tempfile::tempdir().unwrap();
    let (history, thread) = DutyHistory::open(folder.path()).unwrap();
    let mut node = TestNode::new(Some(history.clone()), vec![beacon("http://127.0.0.1:1")]);
    let at = |epoch: u64| epoch * SLOTS * SLOT_MS;
    for (from, to, earned) in [(10, 10, None), (10, 11, Some(16_000_000))] {
        let validators = BTreeMap::from([(ValidatorIndex::new(7), Gwei::new(32_021_400_000))]);
        let balances = Balances {
            at_ms: at(to),
            validators,
            stakes: BTreeMap::new(),
            miss: None,
            earliest_withdrawal: None,
            milestones: Default::default(),
        };
        let result = earned.map(|earned| Settlement { earned, ..Settlement::default() });
        let update =
            Box::new(BalanceUpdate { balances, from_ms: at(from), result, each: BTreeMap::new() });
        node.task.handle_finding(ID, Finding::BalancesUpdated(update), UnixMillis::new(at(to)));
    }
    let now = UnixMillis::new(at(11));
    node.task.publish_view(now);
    while node.task.view.clusters[0].earnings.balance.is_none() {
        node.task.handle(node.notices.recv().await.unwrap(), now);
    }
    node.task.publish_view(now);
    let shown = node.task.publisher.current();
    assert_eq!(shown.clusters[0].earnings.headline, "32.0214 ETH, +0.016 this week");
    drop((node, history));
    thread.join().unwrap();
}

#[tokio::test]
async fn chain_decides_about_duties_that_this_node_did_not_know() {
    for (delay, mark, alerts) in
        [(Some(1), Mark::Done, &[][..]), (None, Mark::Missed, &["duties_missed"])]
    {
        let mut node = TestNode::new(None, vec![beacon("http://127.0.0.1:1")]);
        node.simulate(10 * SLOTS..20 * SLOTS, true);
        node.simulate(20 * SLOTS..24 * SLOTS, false);
        assert_eq!(node.raised, [""; 0], "the chain is queried first");
        let asked =
            std::iter::from_fn(|| node.wanted.try_recv().ok()).filter_map(|wanted| match wanted {
                SearchRequest::Epochs(query) => Some(query.epochs.start().get()),
                _ => None,
            });
        let asked: Vec<u64> = asked.collect();
        assert_eq!(asked, [20, 21, 22]);
        for epoch in asked {
            let on_chain = OnChain {
                delays: vec![delay],
                best: Some(1),
                settled: true,
                network: None,
                payload: None,
            };
            let duty = Duty::attester(Slot::new(epoch * SLOTS));
            let unseen = Finding::Unseen(duty, vec![ValidatorIndex::new(7)], on_chain);
            node.task.handle_finding(ID, unseen, UnixMillis::new(24 * SLOTS * SLOT_MS));
        }
        let strip = &node.task.view.clusters[0].strip;
        assert_eq!(strip.iter().rev().take(3).map(|duty| duty.mark).collect::<Vec<_>>(), [mark; 3]);
        node.simulate(24 * SLOTS..24 * SLOTS + 1, true);
        assert_eq!(node.raised_kinds(), alerts);
        node.simulate(24 * SLOTS + 1..30 * SLOTS, true);
        assert!(node.task.view.alerts.is_empty(), "{:?}", node.task.view.alerts);
    }
}

#[tokio::test]
async fn alert_continues_after_a_restart_until_its_problem_is_over() {
    let first = || beacon("http://127.0.0.1:1");
    let second = |reachable: bool| {
        let last_error = (!reachable).then(|| "connection refused".into());
        NodeStatus { reachable, last_error, ..beacon("http://127.0.0.1:2") }
    };
    let mut node = TestNode::new(None, vec![first(), second(false)]);
    node.simulate(10 * SLOTS..11 * SLOTS, true);
    assert_eq!(node.raised_kinds(), ["beacon_node_down"]);
    let alerts = node.raised.clone();
    for reachable in [false, true] {
        node = node.restart(vec![first(), second(reachable)]).await;
        node.simulate(11 * SLOTS..11 * SLOTS + 1, true);
        assert_eq!(node.task.view.alerts.len(), 1, "it has just started");
        node.simulate(11 * SLOTS + 1..13 * SLOTS, true);
        assert_eq!(node.raised, alerts, "it is the same alert");
        assert_eq!(node.task.view.alerts.is_empty(), reachable);
    }
    node = node.restart(vec![first(), second(true)]).await;
    node.simulate(13 * SLOTS..14 * SLOTS, true);
    assert_eq!(node.raised, [""; 0]);
}

#[tokio::test]
async fn alert_about_a_network_upgrade_outlives_an_outage_of_the_beacon_node() {
    let (plain, fork) = (beacon("http://127.0.0.1:1"), Epoch::new(1_000));
    let izar = Some(hearth_types::IzarSchedule::new(fork, false));
    for announces in
        [NodeStatus { unknown_from: fork, ..plain.clone() }, NodeStatus { izar, ..plain }]
    {
        let mut node = TestNode::new(None, vec![announces]);
        for epoch in [10, 12, 14] {
            let reachable = epoch != 12;
            node.statuses.send_modify(|all| {
                all[0].reachable = reachable;
                all[0].last_error = (!reachable).then(|| "connection refused".into());
            });
            node.simulate(epoch * SLOTS..(epoch + 2) * SLOTS, true);
        }
        assert_eq!(node.raised_kinds(), ["new_rules", "no_beacon_node"]);
    }
}

#[tokio::test]
async fn each_state_of_the_only_beacon_node_has_its_own_advice() {
    type Change = fn(&mut NodeStatus);
    let cases: [(Change, BeaconState, &str); 6] = [
        (
            |status| {
                status.synced = false;
                status.unexpected = Some(hearth_api::beacons::UnexpectedResponse::HostRejected);
            },
            BeaconState::UnexpectedResponse,
            "allowlist",
        ),
        (|status| status.stalled = true, BeaconState::Stalled, "that the beacon node has peers"),
        (|status| status.refusing = true, BeaconState::Refusing, "validator API endpoints"),
        (|status| status.synced = false, BeaconState::Syncing, "finish syncing"),
        (
            |status| status.execution_online = false,
            BeaconState::NoExecution,
            "Start its execution client",
        ),
        (
            |status| (status.synced, status.execution_online) = (false, false),
            BeaconState::NoExecution,
            "Start its execution client",
        ),
    ];
    for (change, state, advice) in cases {
        let mut status =
            NodeStatus { head_slot: Some(Slot::new(1)), ..beacon("http://127.0.0.1:1") };
        change(&mut status);
        let mut node = TestNode::new(None, vec![status]);
        node.simulate(10 * SLOTS..11 * SLOTS, true);
        assert_eq!(node.task.view.beacons[0].state, state);
        let [alert] = &node.task.view.alerts[..] else {
            panic!("{state:?}: {:?}", node.task.view.alerts)
        };
        assert!(alert.action.as_ref().unwrap().contains(advice), "{alert:?}");
    }
}

#[tokio::test]
async fn beacon_node_without_the_fork_of_another_has_an_alert_until_its_update() {
    let new =
        hearth_types::ForkSchedule::new(spec().forks.forks().to_vec(), Epoch::new(9_000)).unwrap();
    let with = |url, forks| NodeStatus { forks: Some(forks), ..beacon(url) };
    let beacons =
        vec![with("http://127.0.0.1:1", new.clone()), with("http://127.0.0.1:2", spec().forks)];
    let mut node = TestNode::new(None, beacons);
    node.simulate(10 * SLOTS..11 * SLOTS, true);
    assert_eq!(node.raised_kinds(), ["fork_missing"]);
    let alert = node.task.view.alerts[0].clone();
    assert!(alert.text.contains("but not on http://127.0.0.1:2"), "{alert:?}");

    node.statuses.send_modify(|all| all[1].forks = Some(new));
    node.simulate(11 * SLOTS..11 * SLOTS + 5, true);
    assert_eq!(node.task.view.alerts[0].title, alert.title, "it keeps its date while it ends");
    node.simulate(11 * SLOTS + 5..13 * SLOTS, true);
    assert_eq!(node.task.view.alerts, []);
}

#[tokio::test]
async fn outdated_and_silent_beacon_nodes_are_both_unusable() {
    let old = NodeStatus { agrees_until: Epoch::new(20), ..beacon("http://127.0.0.1:2") };
    let mut node = TestNode::new(None, vec![beacon("http://127.0.0.1:1"), old]);
    node.simulate(10 * SLOTS..20 * SLOTS, true);
    assert_eq!(node.raised, [""; 0], "both are usable until the fork");
    node.simulate(20 * SLOTS..21 * SLOTS, true);
    assert_eq!(node.task.view.beacons[1].state, BeaconState::Outdated);
    assert_eq!(node.raised_kinds(), ["beacon_node_down"]);
    node.statuses.send_modify(|all| {
        all[0].reachable = false;
        all[0].last_error = Some("connection refused".into());
    });
    node.simulate(21 * SLOTS..22 * SLOTS, true);
    let worst = &node.task.view.alerts[0];
    assert!(
        worst.title == "No working beacon node"
            && worst.severity == hearth_api::alerts::Severity::Critical
    );
}

#[tokio::test]
async fn slow_start_has_an_alert_unless_the_owner_has_set_no_beacon_node() {
    for (step, has_alert) in [(StartStep::NoBeaconNode, false), (StartStep::KeyShares, true)] {
        let mut node = TestNode::new(None, vec![beacon("http://127.0.0.1:1")]);
        node.task.handle(StatusEvent::Starting(step), UnixMillis::new(0));
        (0..20).for_each(|minute| node.task.publish_view(UnixMillis::new(minute * 60_000)));
        let mut codes = node.task.view.alerts.iter().map(|alert| alert.kind.code());
        assert_eq!(codes.any(|code| code == "slow_start"), has_alert, "{step:?}");
    }
}

#[tokio::test]
async fn last_event_of_a_cluster_that_closes_raises_its_alert() {
    let mut node = TestNode::new(None, vec![beacon("http://one")]);
    let now = UnixMillis::new(SLOT_MS);
    let contradicted = ClusterEvent::Contradicted(hearth_types::OperatorIndex::new(2).unwrap());
    node.task.handle(StatusEvent::Cluster(ID, contradicted), now);
    node.task.handle(StatusEvent::ClusterClosed(ID), now);
    node.task.publish_view(now);
    let alerts = &node.task.view.alerts;
    assert!(alerts.iter().any(|alert| alert.title.contains("perator 3")), "{alerts:?}");
}

// Shows: names-as-text
#[tokio::test]
async fn alerts_contain_no_control_characters_from_names() {
    let mut node = TestNode::new(None, vec![beacon("http://127.0.0.1:1")]);
    let seat = &mut node.task.view.clusters[0].seats[2];
    seat.nickname = Some("\u{202e}anA".into());
    seat.contradicted_ms = Some(10 * SLOTS * SLOT_MS);
    node.simulate(10 * SLOTS..10 * SLOTS + 3, true);
    let Alert { title, text, .. } = &node.task.view.alerts[0];
    assert!(
        title.contains("anA") && !format!("{title}{text}").contains('\u{202e}'),
        "{title:?} {text:?}"
    );
}

#[test]
fn hindrance_is_shown_until_it_ends() {
    let spec = spec();
    for (obstacle, expected) in [
        (SigningObstacle::Battery, "Signing will resume when power is restored"),
        (SigningObstacle::Record, "it can't write to its signing history (I/O error)"),
        (SigningObstacle::Clock, "Check the date, time and internet connection"),
        (SigningObstacle::Client, "I/O error. Start the validator client"),
    ] {
        let facts = membership::tests::facts();
        let me = hearth_types::OperatorIndex::new(0).unwrap();
        let membership = Membership {
            me,
            operators: 4,
            nickname: String::new(),
            facts,
            features: FEATURES,
            signer_in_node: None,
        };
        let mut cluster = membership.view();
        let mut state = ClusterState::new(membership);
        let refuses = |state: &ClusterState| {
            state.refusal_reason(ClusterStage::Active, Some(&spec), UnixMillis::new(1))
        };
        let mut set = |state: &mut ClusterState, error: Option<&str>| {
            let event = ClusterEvent::Obstacle(obstacle, error.map(Into::into));
            let _result = state.apply_event(&mut cluster, event, Some(&spec), UnixMillis::new(1));
        };
        set(&mut state, Some("I/O error"));
        assert!(refuses(&state).unwrap().contains(expected), "{:?}", refuses(&state));
        set(&mut state, None);
        assert_eq!(refuses(&state), None);
    }
}

#[test]
fn nicknames_are_known_after_a_restart() {
    let mut node = TestNode::new(None, Vec::new());
    node.task.view.clusters[0].seats[2].nickname = Some("Priya".into());
    let names = [(2, "Sam".into()), (3, "someone else".into())];
    node.task.handle_finding(ID, Finding::Nicknames(names.into()), UnixMillis::new(0));
    let called: Vec<String> = node.task.view.clusters[0]
        .seats
        .iter()
        .map(hearth_api::view::OperatorStatus::called)
        .collect();
    assert_eq!(called, ["Maya", "Sam", "Priya", "operator 4"]);
}

#[tokio::test]
async fn cluster_that_opens_in_a_running_node_gets_time_to_find_its_operators() {
    let mut node = TestNode::new(None, Vec::new());
    let membership = Membership {
        me: membership::tests::operator(0),
        operators: 4,
        nickname: String::new(),
        facts: membership::tests::facts(),
        features: FEATURES,
        signer_in_node: None,
    };
    let at = |slot| UnixMillis::new(slot * SLOT_MS);
    node.task.handle(StatusEvent::ClusterClosed(ID), at(0));
    node.task.handle(StatusEvent::ClusterOpened(Box::new(membership)), at(HOUR));

    for (slot, expected) in [(HOUR + 1, OperatorState::Unknown), (HOUR + 3, OperatorState::Offline)]
    {
        node.task.publish_view(at(slot));
        assert_eq!(node.task.view.clusters[0].seats[1].state, expected, "slot {slot}");
    }
}

#[tokio::test]
async fn silent_operators_are_offline_even_if_the_clock_was_ahead() {
    let mut node = TestNode::new(None, Vec::new());
    let ahead_ms = 2 * HOUR * SLOT_MS;
    node.task.view.node.started_ms = ahead_ms;
    let seat = &mut node.task.view.clusters[0].seats[1];
    seat.connected = Some(true);
    seat.last_seen_ms = Some(ahead_ms);
    for (slot, expected) in [(0, [OperatorState::Unknown; 2]), (6, [OperatorState::Offline; 2])] {
        node.task.publish_view(UnixMillis::new(slot * SLOT_MS));
        let states = node.task.view.clusters[0].seats[1..3].iter().map(|seat| seat.state);
        assert_eq!(states.collect::<Vec<_>>(), expected, "slot {slot}");
    }
}

#[tokio::test(start_paused = true)]
async fn frequent_events_share_an_update_and_others_get_one_at_once() {
    let node = TestNode::new(None, vec![beacon("http://one")]);
    let events = node.task.events.clone();
    let mut views = node.task.publisher.watch();
    let (_questions, asked) = Mailbox::new(1);
    tokio::spawn(node.task.run(node.notices, asked));
    assert!(views.changed().await);
    let start = Instant::now();

    let next = |slot| Some((Duty::attester(Slot::new(slot)), UnixMillis::new(slot * SLOT_MS)));
    for slot in 1..=3 {
        events.for_cluster(ID).send(ClusterEvent::Next { duty: next(slot), block: None });
        tokio::task::yield_now().await;
    }
    assert!(views.changed().await);
    assert_eq!((views.current().seq, start.elapsed()), (2, SHOW_DELAY));

    events.send(StatusEvent::Stopping);
    assert!(views.changed().await);
    assert_eq!(
        (views.current().node.state.clone(), start.elapsed()),
        (NodeState::Stopping, SHOW_DELAY)
    );
}

mod izar;
mod payloads;
