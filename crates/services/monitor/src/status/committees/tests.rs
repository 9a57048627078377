//! An operator's view on its way to the owner: alerts, headline, heartbeat and `/readyz`.

use hearth_api::alerts::{AlertChange, AlertDiff, QuietPolicy, Severity};
use hearth_api::beacons::{BeaconState, BeaconView};
use hearth_api::duty::{DutyMark, DutyOutcome, Mark, Trace};
use hearth_api::frame::MAX_FRAME_BYTES;
use hearth_api::health::HealthState;
use hearth_api::ssv_operator::{LiquidatedValidators, SsvOperatorView};
use hearth_api::view::{
    ClusterStage, ClusterView, NodeState, OperatorState, OperatorStatus, STRIP_DUTIES,
};
use hearth_channels::heartbeat_skip_reason;
use hearth_status::{
    AlertEngine, SsvBalance, SsvCluster, SsvOperator, SsvStatus, can_spare_this_node, judge,
};
use hearth_testkit::cluster_view;
use hearth_types::typed::checksum_address;
use hearth_types::{HOUR_MS, Slot};

use super::*;
use crate::metrics::page::readiness;
use crate::status::alert_tracker::AlertTracker;

const OWNER: ExecutionAddress = ExecutionAddress::new([0xab; 20]);
const FOLLOWED: ExecutionAddress = ExecutionAddress::new([2; 20]);
const CUSTOMER: ExecutionAddress = ExecutionAddress::new([3; 20]);

#[test]
fn seats_and_alerts_have_a_claimed_name_only_after_the_number() {
    let names = BTreeMap::from([(12, "Alder".to_owned())]);
    let seat =
        |number| OperatorStatus { registry_number: Some(number), ..OperatorStatus::default() };
    let mut node = Node::new();
    node.register(2, OWNER).seats = vec![seat(12), seat(13)];
    Committees { names: names.clone(), ..Committees::default() }.show(&mut node.facts);
    let called: Vec<String> =
        node.facts.clusters[0].seats.iter().map(OperatorStatus::called).collect();
    assert_eq!(called, ["12 “Alder”", "SSV operator 13"]);

    let mut engine = AlertEngine::default();
    let operators = vec![SsvOperator { number: 12, has_left: true, new_fee: None }];
    engine.set_ssv_names(names);
    engine.set_ssv_status(SsvStatus { operators, ..SsvStatus::default() });
    engine.update(0, &NodeView::default());
    assert_eq!(engine.current()[0].title, "Operator 12 “Alder” has left SSV Network");
}

#[test]
fn owner_sees_the_names_of_the_plan_and_the_paid_days_with_and_without_a_seat() {
    let seat =
        |number| OperatorStatus { registry_number: Some(number), ..OperatorStatus::default() };
    let mut node = Node::new();
    node.register(2, OWNER).seats = vec![seat(12), seat(13)];
    let homes = [(13, "Maya".to_owned())].into();
    let names =
        vec![CommitteeNames { operators: [12, 13].into(), name: Some("Family".into()), homes }];
    let paid = |operators, hours: u64| {
        let balance = SsvBalance::LastsUntil(node.facts.at_ms + hours * HOUR_MS);
        SsvCluster {
            owner: String::new(),
            operators,
            validators: 1,
            balance,
            removed: 0,
            stake_eth: Some(64),
        }
    };
    let own = OwnCommittees {
        names,
        balances: vec![paid(vec![12, 13], 180 * 24 - 1), paid(vec![12, 14], 47)],
        unknown: None,
    };
    let mut committees = Committees { own, ..Committees::default() };
    committees.show(&mut node.facts);

    let committee = &node.facts.clusters[0];
    assert_eq!((committee.name.as_str(), committee.seats[1].called().as_str()), ("Family", "Maya"));
    let fees = node
        .facts
        .node
        .paid_fees
        .iter()
        .map(|it| (it.cluster, it.name.as_str(), it.sentence.as_str()));
    let expected = [
        (Some(committee.id), "Family", "Fees paid for 179 days"),
        (None, "SSV 12 and 14", "Fees paid for one day"),
    ];
    assert_eq!(Vec::from_iter(fees), expected);

    committees.own.unknown = Some("no answer".into());
    committees.show(&mut node.facts);
    let fees = &node.facts.node.paid_fees[0];
    assert!(fees.sentence.contains("can't verify") && fees.stake_eth == Some(64), "{fees:?}");
}

// Shows: own-part
#[test]
fn no_registration_of_another_account_changes_readiness_heartbeat_or_the_default_cluster() {
    for seed in 0..96_u64 {
        let [mut alone, mut chosen] = [(); 2].map(|()| {
            let mut node = Node::new();
            if seed & 1 > 0 {
                let state = if seed & 2 > 0 { OperatorState::Offline } else { OperatorState::Here };
                node.facts.clusters.push(ClusterView { seats: seats(state), ..cluster_view() });
            }
            if seed & 4 > 0 {
                node.register(2, OWNER);
            }
            if seed & 8 > 0 {
                node.operator().part = OwnPart::Fails { reason: "it has no peers".into() };
            }
            node
        });
        let mut state = seed;
        let mut below = |limit: u8| {
            state = state
                .wrapping_mul(6_364_136_223_846_793_005)
                .wrapping_add(1_442_695_040_888_963_407);
            state.to_be_bytes()[0] % limit
        };

        for step in 0..12 {
            chosen.operator().unusable = below(3).into();
            chosen.operator().liquidated = below(3).into();
            // Also into the committee of the owner.
            let committee = chosen.register(2 + below(4), CUSTOMER);
            match below(7) {
                0 => stop(committee),
                1 => committee.seats = seats(OperatorState::Unknown),
                2 => committee.slashed = 1,
                3 => committee.signed_elsewhere = 1,
                4 => committee.refuses = Some("its source is unconfirmed".into()),
                5 => committee.stage = ClusterStage::Exited,
                _ => committee.other_chain = 5,
            }

            let [expected, found] = [&mut alone, &mut chosen].map(|node| {
                let view = node.run(3);
                let default = (seed & 1 > 0).then(|| view.cluster(None).unwrap().unwrap().id);
                (
                    readiness(&view).0,
                    heartbeat_skip_reason(&view).is_some(),
                    default,
                    can_spare_this_node(&view),
                )
            });
            assert_eq!(found, expected, "seed {seed}, step {step}");
            let is_broken = seed & 3 == 3 || seed & 8 > 0;
            assert_eq!((found.0.is_success(), found.1), (!is_broken, is_broken), "seed {seed}");
        }
    }
}

// Shows: own-part
#[test]
fn outage_of_200_committees_sends_one_critical_notification_and_stops_the_heartbeat() {
    for account in [CUSTOMER, OWNER] {
        for (name, has_registry, beacon, code) in [
            ("peers or signer", true, BeaconState::Ready, "not_signing"),
            ("registry", false, BeaconState::Ready, "ssv_registry"),
            ("execution client", false, BeaconState::NoExecution, "no_beacon_node"),
        ] {
            let mut node = Node::new();
            for number in 0..200 {
                node.register(number, account);
            }
            let healthy = node.facts.clone();
            let view = node.run(1);
            assert_eq!(
                (view.health.state, heartbeat_skip_reason(&view)),
                (HealthState::Healthy, None)
            );
            assert!(serde_json::to_vec(&view).unwrap().len() < MAX_FRAME_BYTES / 2);

            node.facts.clusters.iter_mut().for_each(stop);
            node.facts.beacons[0].state = beacon;
            node.operator().part = OwnPart::Fails { reason: name.into() };
            node.operator().problem = (!has_registry).then(|| name.into());
            let view = node.run(25);
            assert_eq!(view.health.state, HealthState::NotSigning, "{name}");
            assert!(
                heartbeat_skip_reason(&view).is_some() && !readiness(&view).0.is_success(),
                "{name}"
            );

            node.facts = healthy.clone();
            node.operator().part = OwnPart::Waits { reason: "it listens".into() };
            node.run(13);
            node.facts = healthy;
            let view = node.run(4);
            assert_eq!(node.notified, [(code.to_owned(), Severity::Critical)], "{name}");
            assert_eq!((heartbeat_skip_reason(&view), view.alerts), (None, Vec::new()), "{name}");
        }
    }
}

// Shows: own-part
#[test]
fn first_customer_of_an_operator_without_peers_raises_an_alert_and_keeps_the_heartbeat() {
    for (account, continues) in [(CUSTOMER, true), (OWNER, false), (FOLLOWED, false)] {
        let mut node = Node::new();
        node.facts
            .clusters
            .push(ClusterView { seats: seats(OperatorState::Here), ..cluster_view() });
        stop(node.register(2, account));
        node.operator().part = OwnPart::Fails { reason: "it has no peers".into() };
        node.operator().is_joining = true;
        let view = node.run(30);
        assert_eq!(
            (readiness(&view).0.is_success(), heartbeat_skip_reason(&view).is_none()),
            (continues, continues)
        );
        assert_eq!(node.notified, [("not_signing".to_owned(), Severity::Critical)]);
    }
}

#[test]
fn failing_committee_is_critical_only_with_a_validator_of_the_owner() {
    let critical = Some(("not_signing".to_owned(), Severity::Critical));
    for (account, expected, state) in [
        (OWNER, critical.clone(), HealthState::NotSigning),
        (FOLLOWED, critical, HealthState::NotSigning),
        (CUSTOMER, None, HealthState::Healthy),
    ] {
        let mut node = Node::new();
        node.register(1, CUSTOMER);
        node.register(2, CUSTOMER);
        stop(node.register(2, account));
        let view = node.run(30);
        assert_eq!(
            (node.notified, view.health.state),
            (Vec::from_iter(expected), state),
            "{account}"
        );
        assert_eq!(
            (view.clusters[1].health.state, heartbeat_skip_reason(&view)),
            (HealthState::NotSigning, None)
        );
    }
}

#[test]
fn faults_without_an_error_reach_the_owner() {
    type Fault = fn(&mut Node);
    let faults: [(Fault, &str, Severity); 4] = [
        (
            |node| node.register(1, CUSTOMER).absences.signed = None,
            "ssv_committees_fail",
            Severity::Warning,
        ),
        (|node| stop(node.register(1, CUSTOMER)), "ssv_committees_fail", Severity::Warning),
        (
            |node| node.operator().part = OwnPart::Waits { reason: "a copy runs".into() },
            "not_signing",
            Severity::Critical,
        ),
        (
            |node| node.operator().own_liquidated.push(LiquidatedValidators::default()),
            "ssv_liquidated",
            Severity::Critical,
        ),
    ];
    for (fault, code, severity) in faults {
        let mut node = Node::new();
        fault(&mut node);
        node.run(30);
        assert_eq!(node.notified, [(code.to_owned(), severity)]);
    }
}

#[test]
fn vote_that_no_operator_signed_counts_against_this_one_only_in_its_outage() {
    let fails = OwnPart::Fails { reason: "it has no peers".into() };
    for (signers, part, [signed, missed, undecided]) in [
        (vec![1], OwnPart::Works, [3, 0, 0]),
        (vec![2, 3, 4], OwnPart::Works, [0, 3, 0]),
        (vec![], OwnPart::Works, [0, 0, 3]),
        (vec![], fails, [0, 3, 0]),
    ] {
        let mut node = Node::new();
        node.operator().part = part;
        let duty = attestation(node.register(1, CUSTOMER).id, HOUR_MS, signers);
        node.committees.count_finished_duty(&node.facts, &duty);
        assert_eq!(
            node.committees.unsaved,
            [(1, OwnVotes { signed, missed, undecided })].into(),
            "{duty:?}"
        );
    }
}

#[test]
fn dead_committee_causes_no_missed_vote() {
    let mut node = Node::new();
    let committee = node.register(1, CUSTOMER);
    committee.refuses = Some("its source is unconfirmed".into());
    let mut duty = attestation(committee.id, HOUR_MS, Vec::new());
    node.committees.count_finished_duty(&node.facts, &duty);
    duty.trace.signed_ms = Some(900);
    node.committees.count_finished_duty(&node.facts, &duty);
    assert_eq!(
        node.committees.unsaved,
        [(1, OwnVotes { signed: 3, missed: 0, undecided: 3 })].into()
    );
}

/// Node of a registered operator.
#[derive(Default)]
struct Node {
    facts: NodeView,
    committees: Committees,
    alerts: AlertTracker,
    diff: AlertDiff<String>,
    now_ms: u64,
    /// Code and severity of each notification about a new or worse alert.
    notified: Vec<(String, Severity)>,
}

impl Node {
    fn new() -> Self {
        let mut node = Self::default();
        node.committees.followed.insert(FOLLOWED);
        node.facts.node.state = NodeState::Running;
        node.facts.beacons.push(BeaconView { state: BeaconState::Ready, ..BeaconView::default() });
        node.operator().owner = Some(checksum_address(&OWNER));
        node.operator().part = OwnPart::Works;
        node
    }

    fn operator(&mut self) -> &mut SsvOperatorView {
        self.facts.node.ssv_operator.get_or_insert_default()
    }

    /// Adds 15 validators of an account to a committee.
    fn register(&mut self, number: u8, account: ExecutionAddress) -> &mut ClusterView {
        let id = ClusterId::new([number; 32]);
        if !self.committees.accounts.contains_key(&id) {
            let done = DutyMark {
                slot: Slot::new(1),
                kind: DutyKind::Attester,
                mark: Mark::Done,
                delay: Some(1),
            };
            self.facts.clusters.push(ClusterView {
                id,
                features: vec![Feature::OperatorKey],
                seats: seats(OperatorState::Here),
                strip: vec![done; STRIP_DUTIES],
                validators: 0,
                ..cluster_view()
            });
        }
        self.committees.accounts.entry(id).or_default().insert(account);
        let committee = self.facts.clusters.iter_mut().find(|cluster| cluster.id == id).unwrap();
        committee.validators += 15;
        committee.absences.signed = Some(Slot::new(1));
        committee
    }

    /// Returns the view after these minutes.
    fn run(&mut self, minutes: u64) -> NodeView {
        let mut view = self.facts.clone();
        self.committees.show(&mut view);
        for _ in 0..minutes {
            self.now_ms += 60_000;
            for cluster in &view.clusters {
                let signers = cluster
                    .seats
                    .iter()
                    .filter(|seat| seat.connected == Some(true))
                    .map(|seat| seat.number);
                self.alerts.record_signers(&attestation(
                    cluster.id,
                    self.now_ms,
                    signers.collect(),
                ));
            }
            self.alerts.update(self.now_ms, &mut view);
            view.alerts = self.alerts.current();
            let open = view
                .alerts
                .iter()
                .filter_map(|alert| self.diff.entry_for(alert, || alert.kind.code()))
                .collect();
            for change in self.diff.update(open, QuietPolicy::HoldNothing) {
                if let AlertChange::Began { what, severity, .. } = change {
                    self.notified.push((what, severity));
                }
            }
        }
        judge(view).into_view()
    }
}

/// This node, and three other operators in this state.
fn seats(others: OperatorState) -> Vec<OperatorStatus> {
    let seat = |number| {
        let me = number == 1;
        OperatorStatus {
            number,
            me,
            state: if me { OperatorState::Here } else { others },
            connected: (others != OperatorState::Unknown)
                .then_some(others != OperatorState::Offline),
            ..OperatorStatus::default()
        }
    };
    (1..=4).map(seat).collect()
}

fn stop(committee: &mut ClusterView) {
    committee.seats = seats(OperatorState::Offline);
    committee.strip.iter_mut().for_each(|duty| duty.mark = Mark::Missed);
}

/// Attestation of three validators.
fn attestation(cluster: ClusterId, due_ms: u64, signers: Vec<u8>) -> DutyRecord {
    DutyRecord {
        cluster,
        slot: Slot::new(1),
        kind: DutyKind::Attester,
        due_ms,
        validator_count: 3,
        validators: Vec::new(),
        trace: Trace::default(),
        leader: None,
        round: None,
        signers,
        outcome: DutyOutcome::Sent,
        on_chain: None,
    }
}
