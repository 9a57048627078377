//! Computes the health of each cluster and of the whole node, as a state and one sentence.
//!
//! The input is the *view*, a snapshot of the node's state. [`judge`] fills in the parts of the
//! view that are conclusions. A *seat* is one operator of a cluster, and a cluster's `strip` is the
//! list of its latest duties.

mod attendance;
mod evidence;

use std::cmp::Reverse;

use hearth_api::alerts::{Alert, AlertKind};
use hearth_api::duty::Mark;
use hearth_api::health::{Health, HealthState};
use hearth_api::view::{
    ClusterStage, ClusterView, NodeState, NodeView, OperatorState, OperatorStatus,
};
use hearth_text::text;

use crate::affected::{affects, undisturbed_pause};
use crate::diversity::assess_diversity;
use crate::earnings::describe_earnings;
use crate::guide::{GuideInputs, guide};
use crate::own_part::operator_health;

/// A view whose health has been computed from the rest of it. Only [`judge`] creates one.
///
/// Constructing one in any other way doesn't compile:
/// ```compile_fail,E0451
/// let unjudged = hearth_status::JudgedView { view: hearth_api::view::NodeView::default() };
/// ```
#[derive(Clone, Debug)]
pub struct JudgedView {
    view: NodeView,
}

impl JudgedView {
    /// Adds the steps of the setup and the tasks of the owner.
    pub fn guide(&mut self, inputs: &GuideInputs) {
        guide(&mut self.view, inputs);
    }

    /// The view itself.
    pub fn into_view(self) -> NodeView {
        self.view
    }
}

/// Sanitizes the view's untrusted text, and then overwrites its health, the text about earnings,
/// and the diversity assessment.
pub fn judge(mut view: NodeView) -> JudgedView {
    view.make_plain();
    set_health(&mut view);
    if view.node.lacks_finality {
        // Hide the estimated cost of a miss, because it doesn't include the inactivity leak.
        for cluster in &mut view.clusters {
            cluster.earnings.miss = None;
        }
    }
    describe_earnings(&mut view);
    assess_diversity(&mut view);
    JudgedView { view }
}

/// Facts that decide the health.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct HealthInputs {
    /// State of the node.
    pub state: NodeState,
    /// Why this node must not sign for the cluster, or `None` if it may.
    pub refuses: Option<String>,
    /// Whether the validators are active, and there is no sign of a cause that stops all operators.
    pub others_sign: bool,
    /// The number of operators in the cluster.
    pub operators: u8,
    /// How many operators are needed to sign. Zero if all validators have exited.
    pub needed: u8,
    /// How many operators are known to be signing, including this one if it may sign.
    pub here: u8,
    /// How many operators have a state that isn't known yet.
    pub unknown: u8,
    /// The title of the most severe open alert, not counting informational ones.
    pub worst: Option<String>,
    /// Title of the most severe alert that the owner can act on.
    pub to_do: Option<String>,
}

/// Decides the health state. The conditions are checked in order, and the first match wins.
pub fn health_state(facts: &HealthInputs) -> HealthState {
    match facts.state {
        NodeState::Starting { .. } | NodeState::Stopping => return HealthState::Working,
        NodeState::Running => {}
    }

    let has_too_few = facts.here.saturating_add(facts.unknown) < facts.needed;
    let must_not_sign = facts.refuses.is_some();
    let has_no_spare = facts.here == facts.needed;
    if has_too_few || (must_not_sign && !facts.runs_without_this_node()) {
        HealthState::NotSigning
    } else if facts.here < facts.needed {
        // The operators whose state is unknown could still make up the difference.
        HealthState::Unknown
    } else if must_not_sign || facts.to_do.is_some() {
        HealthState::NeedsYou
    } else if has_no_spare || facts.worst.is_some() {
        HealthState::Degraded
    } else {
        HealthState::Healthy
    }
}

/// The sentence that explains the result of [`health_state`] to the user.
pub fn sentence(facts: &HealthInputs) -> String {
    let HealthInputs { operators, needed, here, .. } = facts;
    match (health_state(facts), &facts.state) {
        (HealthState::NotSigning, _) => match &facts.refuses {
            Some(reason) => text!("health.refuses", reason),
            None => text!("health.tooFew", here, operators, needed),
        },
        (HealthState::Working, NodeState::Starting { waiting_for }) => {
            text!("health.starting", waiting_for)
        }
        (HealthState::Working, _) => text!("health.stopping"),
        (HealthState::Unknown, _) => text!("health.connecting", here, operators, needed),
        (HealthState::NeedsYou, _) => {
            if let Some(reason) = &facts.refuses {
                return text!("health.paused", here, operators, reason);
            }
            let action = facts.to_do.as_deref().unwrap_or_default();
            match facts.worst.as_deref() {
                Some(warning) if warning != action => {
                    text!("health.warningAndAction", warning, action)
                }
                _ => text!("health.actionNeeded", action),
            }
        }
        (HealthState::Degraded, _) if here == needed => text!("health.allNeeded", here, operators),
        (HealthState::Degraded, _) => {
            text!(
                "health.warning",
                here,
                operators,
                warning = facts.worst.as_deref().unwrap_or_default()
            )
        }
        (HealthState::Healthy, _) if *needed == 0 => text!("health.exited"),
        (HealthState::Healthy, _) => text!("health.ok", here, operators),
    }
}

/// If this many of the latest duties were all missed, no operator seems to be signing.
const MISSES_IN_A_ROW: usize = 2;

/// Whether the validators run and the latest results show no common cause that stops all operators,
/// such as a slashing.
fn others_sign(cluster: &ClusterView) -> bool {
    let results =
        cluster.strip.iter().rev().filter(|duty| duty.mark != Mark::Waiting).take(MISSES_IN_A_ROW);
    let is_running =
        cluster.stage == ClusterStage::Active && cluster.slashed == 0 && !cluster.another_signs;
    is_running && results.filter(|duty| duty.mark == Mark::Missed).count() < MISSES_IN_A_ROW
}

impl HealthInputs {
    /// Whether the other operators keep the validators running while this node must not sign.
    const fn runs_without_this_node(&self) -> bool {
        self.others_sign && self.here >= self.needed
    }

    /// Facts about a cluster of a node, with the alerts that affect it.
    pub fn for_cluster(state: &NodeState, cluster: &ClusterView, alerts: &[Alert]) -> Self {
        let count = |wanted: &[OperatorState]| {
            let may_sign = |seat: &&OperatorStatus| !seat.me || cluster.refuses.is_none();
            let seats =
                cluster.seats.iter().filter(may_sign).filter(|seat| wanted.contains(&seat.state));
            u8::try_from(seats.count()).unwrap_or(u8::MAX)
        };

        let open: Vec<&Alert> = alerts.iter().filter(|alert| affects(alert, cluster)).collect();
        // Among equally severe alerts, prefer the first one that the user can act on.
        let worst =
            open.iter().min_by_key(|alert| (Reverse(alert.severity), alert.action.is_none()));
        let with_action = open.iter().filter(|alert| alert.action.is_some());
        let to_do = with_action.min_by_key(|alert| Reverse(alert.severity));

        Self {
            state: state.clone(),
            refuses: cluster.refuses.clone(),
            others_sign: others_sign(cluster),
            operators: u8::try_from(cluster.seats.len()).unwrap_or(u8::MAX),
            needed: if cluster.stage == ClusterStage::Exited { 0 } else { cluster.needed },
            here: count(&[OperatorState::Here, OperatorState::Slow]),
            unknown: count(&[OperatorState::Unknown]),
            worst: worst.map(|alert| alert.title.clone()),
            to_do: to_do.map(|alert| alert.title.clone()),
        }
    }

    fn health(&self) -> Health {
        let spare = self.here.saturating_sub(self.needed);
        Health {
            state: health_state(self),
            sentence: sentence(self),
            here: self.here,
            spare,
            operators: None,
        }
    }
}

/// Sets the health of every cluster in the view, and then of the node. The node's health is that of
/// its SSV operator if that takes priority, and otherwise that of the worst cluster with the user's
/// own validators.
fn set_health(view: &mut NodeView) {
    for cluster in &mut view.clusters {
        cluster.health = evidence::health_of(
            cluster,
            &HealthInputs::for_cluster(&view.node.state, cluster, &view.alerts),
        );
        let fails_trials =
            |alert: &Alert| alert.kind == AlertKind::SplitTrialFails && affects(alert, cluster);
        if cluster.signs_with_splits() && view.alerts.iter().any(fails_trials) {
            cluster.health.state = HealthState::NotSigning;
            cluster.health.sentence = text!("health.trialsFail");
        }

        if let Some(pause) = undisturbed_pause(&view.node.state, cluster, &view.alerts) {
            cluster.health.state = HealthState::Working;
            cluster.health.sentence = pause;
        }
    }

    if let Some(mut health) = operator_health(view) {
        // If the SSV operator is waiting, show a committee's pause text, which says when the wait
        // ends.
        let is_waiting =
            health.state == HealthState::Working && view.node.state == NodeState::Running;
        if is_waiting
            && let Some(pause) = view.committees().find_map(|committee| committee.pause.clone())
        {
            health.sentence = pause;
        }
        view.health = health;
        return;
    }

    let clusters = Vec::from_iter(view.without_customers());
    let several = clusters.len() > 1;
    // `max_by_key` returns the last of several equal elements, so `rev` makes the first one win.
    let worst = clusters.into_iter().rev().max_by_key(|cluster| cluster.health.state);
    view.health = match (worst, &view.node.state) {
        (Some(worst), NodeState::Running) if several => {
            let sentence =
                text!("cluster.sentence", name = worst.name, sentence = worst.health.sentence);
            Health { sentence, ..worst.health.clone() }
        }
        (Some(worst), _) => worst.health.clone(),
        (None, NodeState::Running) if !view.left_out.is_empty() => {
            let folders: Vec<_> =
                view.left_out.iter().map(|left_out| left_out.folder.as_str()).collect();
            let sentence = text!("health.clusterFailed", folders = folders.join(", "));
            Health { state: HealthState::NotSigning, sentence, ..Health::default() }
        }
        (None, NodeState::Running) => {
            Health { sentence: text!("health.noCluster"), ..Health::default() }
        }
        (None, state) => {
            let unknown = HealthInputs {
                state: state.clone(),
                refuses: None,
                others_sign: true,
                operators: 0,
                needed: 0,
                here: 0,
                unknown: 0,
                worst: None,
                to_do: None,
            };
            unknown.health()
        }
    };
}

/// Describes what happens to each cluster if this node stops, for a user who is about to stop it.
pub fn describe_stop_effect(view: &NodeView) -> String {
    let with_duties =
        view.without_customers().filter(|cluster| cluster.stage != ClusterStage::Exited);

    let mut sentences = Vec::new();
    for cluster in with_duties {
        let name = &cluster.name;
        let needed = usize::from(cluster.needed);
        let others = |wanted: fn(OperatorState) -> bool| {
            cluster.seats.iter().filter(|seat| !seat.me && wanted(seat.state)).count()
        };
        let here = others(|state| matches!(state, OperatorState::Here | OperatorState::Slow));
        let unknown = others(|state| state == OperatorState::Unknown);

        sentences.push(if here >= needed {
            text!("stopping.continues", name, here, needed)
        } else if here + unknown >= needed {
            text!("stopping.mayStop", name, n = here, needed, unknown)
        } else {
            text!("stopping.stops", name, n = here, needed)
        });
    }

    let customers = view.committees().filter(|committee| committee.for_customers).count();
    if customers > 0 {
        sentences.push(text!("stopping.customers", n = customers));
    }
    sentences.join(" ")
}

#[cfg(test)]
mod tests {
    use hearth_api::alerts::{AlertKind, Severity};
    use hearth_api::duty::DutyMark;
    use hearth_testkit::cluster_view;
    use hearth_types::{DutyKind, Slot};
    use proptest::prelude::*;

    use super::*;

    fn facts(here: u8, unknown: u8) -> HealthInputs {
        HealthInputs {
            state: NodeState::Running,
            refuses: None,
            others_sign: true,
            operators: 4,
            needed: 3,
            here,
            unknown,
            worst: None,
            to_do: None,
        }
    }

    /// These facts with the titles of two alerts.
    fn with(facts: HealthInputs, worst: &str, to_do: Option<&str>) -> HealthInputs {
        HealthInputs { worst: Some(worst.into()), to_do: to_do.map(Into::into), ..facts }
    }

    #[test]
    fn every_health_state_has_its_sentence() {
        let starting = NodeState::Starting { waiting_for: "waiting for the beacon node".into() };
        let refuses = Some("the signing history is damaged".to_owned());
        let clock = "Clock is off by 240 ms";
        let slow = "A beacon node is slow";
        for (facts, state, sentence) in [
            (facts(4, 0), HealthState::Healthy, "4 of 4 operators online."),
            (facts(3, 0), HealthState::Degraded, "3 of 4 operators online, none to spare."),
            (
                HealthInputs { needed: 0, ..facts(1, 0) },
                HealthState::Healthy,
                "All validators have exited. There's nothing left to sign.",
            ),
            (facts(3, 1), HealthState::Degraded, "3 of 4 operators online, none to spare."),
            (
                facts(2, 0),
                HealthState::NotSigning,
                "Not signing: 2 of 4 operators online, 3 needed.",
            ),
            (
                facts(2, 1),
                HealthState::Unknown,
                "Connecting to the other operators: 2 of 4 online so far, 3 needed.",
            ),
            (
                with(facts(4, 0), clock, Some(clock)),
                HealthState::NeedsYou,
                "Action needed: Clock is off by 240 ms.",
            ),
            (
                with(facts(3, 0), "Maya is offline", Some(clock)),
                HealthState::NeedsYou,
                "Maya is offline. Action needed: Clock is off by 240 ms.",
            ),
            (
                with(facts(4, 0), slow, None),
                HealthState::Degraded,
                "4 of 4 operators online. A beacon node is slow.",
            ),
            (
                with(facts(3, 0), slow, None),
                HealthState::Degraded,
                "3 of 4 operators online, none to spare.",
            ),
            (
                with(facts(2, 0), clock, Some(clock)),
                HealthState::NotSigning,
                "Not signing: 2 of 4 operators online, 3 needed.",
            ),
            (
                HealthInputs { state: starting, ..facts(1, 3) },
                HealthState::Working,
                "Starting: waiting for the beacon node.",
            ),
            (
                HealthInputs { state: NodeState::Stopping, ..facts(4, 0) },
                HealthState::Working,
                "Stopping: finishing the current duty first.",
            ),
            (
                HealthInputs { refuses: refuses.clone(), ..facts(3, 0) },
                HealthState::NeedsYou,
                "3 of 4 operators are keeping the validator running. This node isn't signing: the signing history is damaged.",
            ),
            (
                HealthInputs { refuses: refuses.clone(), ..facts(2, 1) },
                HealthState::NotSigning,
                "Not signing: the signing history is damaged.",
            ),
            (
                HealthInputs { refuses, others_sign: false, ..facts(3, 0) },
                HealthState::NotSigning,
                "Not signing: the signing history is damaged.",
            ),
        ] {
            assert_eq!(super::health_state(&facts), state, "{facts:?}");
            assert_eq!(super::sentence(&facts), sentence, "{facts:?}");
        }
    }

    #[test]
    fn validator_runs_without_this_node_unless_all_operators_stopped() {
        let marks = |marks: &[Mark]| -> Vec<DutyMark> {
            let duty = |mark: &Mark| DutyMark {
                slot: Slot::new(1),
                kind: DutyKind::Attester,
                mark: *mark,
                delay: None,
            };
            marks.iter().map(duty).collect()
        };
        for (name, slashed, strip, state) in [
            ("no result yet", 0, marks(&[]), HealthState::NeedsYou),
            (
                "one miss",
                0,
                marks(&[Mark::Done, Mark::Missed, Mark::Waiting]),
                HealthState::NeedsYou,
            ),
            (
                "only misses",
                0,
                marks(&[Mark::Done, Mark::Missed, Mark::Missed, Mark::Waiting]),
                HealthState::NotSigning,
            ),
            ("a slashing", 1, marks(&[Mark::Done]), HealthState::NotSigning),
        ] {
            let seat = |number| OperatorStatus {
                number,
                me: number == 1,
                state: OperatorState::Here,
                ..OperatorStatus::default()
            };
            let seats = (1..=4).map(seat).collect();
            let cluster =
                ClusterView { refuses: Some("r".into()), seats, slashed, strip, ..cluster_view() };
            let health = HealthInputs::for_cluster(&NodeState::Running, &cluster, &[]).health();
            assert_eq!(
                (health.state, health.here, health.spare),
                (state, 3, 0),
                "{name}: {}",
                health.sentence
            );
            let waiting = ClusterView { another_signs: true, ..cluster };
            assert_eq!(
                HealthInputs::for_cluster(&NodeState::Running, &waiting, &[]).health().state,
                HealthState::NotSigning
            );
        }
    }

    #[test]
    fn most_severe_alert_comes_first_and_then_one_with_an_action() {
        let alert = |title: &str, severity, action: Option<&str>| Alert {
            kind: AlertKind::OtherChain,
            cluster: None,
            severity,
            since_ms: 0,
            recovering_since_ms: None,
            resolved_ms: None,
            title: title.into(),
            text: String::new(),
            action: action.map(Into::into),
            why: String::new(),
            rests: None,
            steps: Vec::new(),
            waiting: String::new(),
            cause: None,
        };
        let warning = Severity::Warning;
        let critical = Severity::Critical;
        let act = Some("Do it.");
        for (name, alerts, expected) in [
            ("none", vec![], (None, None)),
            ("information", vec![alert("a", Severity::Info, act)], (None, None)),
            (
                "first",
                vec![alert("a", warning, act), alert("b", warning, act)],
                (Some("a"), Some("a")),
            ),
            (
                "action",
                vec![alert("a", warning, None), alert("b", warning, act)],
                (Some("b"), Some("b")),
            ),
            (
                "severity",
                vec![alert("a", warning, act), alert("b", critical, None)],
                (Some("b"), Some("a")),
            ),
            ("no action", vec![alert("a", critical, None)], (Some("a"), None)),
        ] {
            let facts = HealthInputs::for_cluster(&NodeState::Running, &cluster_view(), &alerts);
            assert_eq!((facts.worst.as_deref(), facts.to_do.as_deref()), expected, "{name}");
        }
    }

    fn any_facts() -> impl Strategy<Value = HealthInputs> {
        let state = prop_oneof![
            6 => Just(NodeState::Running),
            1 => Just(NodeState::Stopping),
            1 => Just(NodeState::Starting { waiting_for: "w".into() }),
        ];
        let refuses = prop_oneof![6 => Just(None), 1 => Just(Some("r".to_owned()))];
        let title = prop::option::of(Just("title".to_owned()));
        let others_sign = any::<bool>();
        (
            state,
            (refuses, others_sign),
            2_u8..10,
            0_u8..10,
            0_u8..10,
            0_u8..10,
            title.clone(),
            title,
        )
            .prop_map(
                |(
                    state,
                    (refuses, others_sign),
                    operators,
                    needed,
                    here,
                    unknown,
                    to_do,
                    worst,
                )| {
                    let here = here.min(operators);
                    let needed = 2.max(needed.min(operators));
                    let unknown = unknown.min(operators - here);
                    let worst = worst.or_else(|| to_do.clone());
                    HealthInputs {
                        state,
                        refuses,
                        others_sign,
                        operators,
                        needed,
                        here,
                        unknown,
                        worst,
                        to_do,
                    }
                },
            )
    }

    proptest! {
        #[test]
        fn flame_sentence_and_counts_never_contradict_each_other(facts in any_facts()) {
            let Health { state, sentence, here, spare, .. } = facts.health();
            prop_assert_eq!(here, facts.here);
            prop_assert_eq!(sentence.starts_with("Not signing"), state == HealthState::NotSigning);
            let has_action = sentence.contains("Action needed") || sentence.contains("This node isn't signing");
            prop_assert_eq!(has_action, state == HealthState::NeedsYou);
            if state == HealthState::Healthy {
                prop_assert!(spare > 0 && facts.worst.is_none());
            }
            if state <= HealthState::NeedsYou {
                prop_assert!(here >= facts.needed, "signing below the threshold");
            }
        }

        #[test]
        fn returning_operator_never_makes_health_worse(facts in any_facts()) {
            // An offline operator returns, or else an unknown one. If all are online, nothing
            // changes.
            let offline = facts.operators - facts.here - facts.unknown;
            let (here, unknown) = match (offline, facts.unknown) {
                (1.., unknown) => (facts.here + 1, unknown),
                (0, unknown @ 1..) => (facts.here + 1, unknown - 1),
                (0, 0) => (facts.here, 0),
            };
            let better = HealthInputs { here, unknown, ..facts.clone() };
            prop_assert!(health_state(&better) <= health_state(&facts));
        }
    }
}
