//! Lists the reasons why a live drill may not begin right now.
//!
//! In a *drill*, one node deliberately stops signing or stops using its first beacon node, to test
//! how the cluster copes. That must not put any duty at risk, so the cluster and the chain have to
//! be healthy.

use std::ops::Range;

use hearth_api::alerts::Severity;
use hearth_api::drill::DrillKind;
use hearth_api::duty::{DutyRecord, Mark};
use hearth_api::view::{ClusterStage, ClusterView, NodeView};
use hearth_obol_duties::DRILL_MS;
use hearth_status::ClusterPresence;
use hearth_text::text;

/// How many drills an operator may run in 30 days, except on testnets.
const MAX_DRILLS: usize = 2;

/// What [`obstacles`] needs to know beyond the node's status.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) struct DrillFacts {
    /// Whether the notes of the other operators have had time to arrive since the start.
    pub(super) is_settled: bool,
    /// Whether the chain is finalizing.
    pub(super) is_final: bool,
    /// How many drills this operator has run in the last 30 days.
    pub(super) drills: usize,
    /// How many of the last day's duties would have been missed without this operator. See
    /// [`count_duties_lost_without`].
    pub(super) lost: usize,
}

/// Returns each reason not to begin a drill now, as a sentence for the user. The drill may begin if
/// there are none.
pub(super) fn obstacles(
    view: &NodeView,
    cluster: &ClusterView,
    kind: DrillKind,
    facts: DrillFacts,
) -> Vec<String> {
    let now_ms = view.at_ms;
    let mut obstacles = Vec::new();

    if cluster.stage != ClusterStage::Active {
        obstacles.push(text!("drill.obstacle.noDuties"));
    }
    // This node is already refusing to sign.
    if cluster.refuses.is_some() {
        obstacles.push(text!("drill.obstacle.refuses"));
    }

    // The cluster must still reach its threshold without this operator.
    let operators = ClusterPresence::from_view(cluster).operators;
    let online = operators.iter().filter(|operator| operator.signs()).count();
    let wanted = usize::from(cluster.needed).saturating_add(1);
    if online < wanted {
        obstacles.push(text!("drill.obstacle.offline", wanted));
    }

    // No drill while a block proposal is coming up, or if it would overlap a sync committee term.
    if cluster.upcoming.block_ms.is_some() {
        obstacles.push(text!("drill.obstacle.block"));
    }
    if let Some(term) = cluster.upcoming.sync_committee
        && term.from_ms < now_ms.saturating_add(DRILL_MS)
        && now_ms < term.until_ms
    {
        obstacles.push(text!("drill.obstacle.committee"));
    }
    if !facts.is_settled {
        obstacles.push(text!("drill.obstacle.started"));
    }
    if !facts.is_final {
        obstacles.push(text!("drill.obstacle.notFinal"));
    }

    let alert = view.alerts.iter().find(|alert| {
        alert.severity > Severity::Info
            && alert.cluster.is_none_or(|affected| affected == cluster.id)
    });
    if let Some(alert) = alert {
        obstacles.push(text!("drill.obstacle.alert", alert = alert.title));
    }

    let is_other = |number| cluster.seats.iter().any(|seat| seat.number == number && !seat.me);
    let mut absences = cluster.absences.current.iter();
    if absences.any(|absence| absence.covers(now_ms) && is_other(absence.operator)) {
        obstacles.push(text!("drill.obstacle.absence"));
    }
    // The month's allowance of late or missed attestations is already used up.
    if cluster.budget.is_some_and(|budget| budget.month.is_used_up()) {
        obstacles.push(text!("drill.obstacle.budget"));
    }

    // Unplugging would also affect anything else that uses the beacon node. An SSV operator always
    // counts, because it can get a committee at any time.
    let shares_beacon_node = view.clusters.len() > 1 || view.node.ssv_operator.is_some();
    if kind == DrillKind::Unplug && shares_beacon_node {
        obstacles.push(text!("drill.obstacle.severalClusters"));
    }

    let has_real_stake = view.network.as_ref().is_none_or(|network| !network.test);
    if has_real_stake && facts.drills >= MAX_DRILLS {
        obstacles.push(text!("drill.obstacle.often", n = MAX_DRILLS));
    }
    if has_real_stake && facts.lost > 0 {
        obstacles.push(text!("drill.obstacle.lost", n = facts.lost));
    }

    obstacles
}

/// Counts the successful duties that would have had fewer than `needed` signers without `operator`.
/// Duties during the periods in `drills` are ignored, because another operator deliberately didn't
/// sign then.
pub(super) fn count_duties_lost_without(
    duties: &[DutyRecord],
    operator: u8,
    needed: u8,
    drills: &[Range<u64>],
) -> usize {
    let lost = duties.iter().filter(|duty| {
        let others = duty.signers.iter().filter(|signer| **signer != operator).count();
        let is_lost =
            matches!(duty.mark(), Mark::Done | Mark::Late) && others < usize::from(needed);
        is_lost && !duty.is_due_in(drills)
    });
    lost.count()
}

#[cfg(test)]
mod tests {
    use hearth_api::absence::{AbsenceReason, OperatorAbsence};
    use hearth_api::charter::{BudgetStatus, VoteBudget};
    use hearth_api::duty::{DutyOutcome, OnChain, Trace};
    use hearth_api::earnings::SyncCommitteeTerm;
    use hearth_api::view::NetworkView;
    use hearth_api::view::OperatorState;
    use hearth_api::view::OperatorStatus;
    use hearth_api::xmss_splits::{SplitsView, TrialOperator, TrialView};
    use hearth_testkit::cluster_view;
    use hearth_types::{DutyKind, LockHash, Slot, ValidatorIndex};

    use super::*;

    const NOW: u64 = 100 * DRILL_MS;
    const FINE: DrillFacts = DrillFacts { is_settled: true, is_final: true, drills: 0, lost: 0 };

    /// Node of operator 1 in a cluster of four.
    fn node(is_test_network: bool) -> NodeView {
        let seat = |number| OperatorStatus {
            number,
            me: number == 1,
            state: OperatorState::Here,
            ..OperatorStatus::default()
        };
        let cluster = ClusterView { seats: (1..=4).map(seat).collect(), ..cluster_view() };
        let network = NetworkView {
            name: "hoodi".into(),
            test: is_test_network,
            genesis_ms: 0,
            slot_ms: 12_000,
            slots_per_epoch: 32,
            coin: Default::default(),
            unknown_from_ms: None,
            gloas_from_ms: None,
            izar_from_ms: None,
        };
        NodeView {
            at_ms: NOW,
            network: Some(network),
            clusters: vec![cluster],
            ..NodeView::default()
        }
    }

    /// Splits whose latest trial shows that operator 3 only attests.
    fn skipping_blocks(is_signing: bool) -> Option<Box<SplitsView>> {
        let third = TrialOperator { number: 3, only_attests: true, ..TrialOperator::default() };
        let last_trial = Some(TrialView { at_ms: NOW, can_sign: true, operators: vec![third] });
        Some(Box::new(SplitsView { is_signing, last_trial, ..SplitsView::default() }))
    }

    fn found(view: &NodeView, kind: DrillKind, facts: DrillFacts) -> Vec<String> {
        obstacles(view, &view.clusters[0], kind, facts)
    }

    // Shows: live-drill
    #[test]
    fn drill_begins_only_if_nothing_speaks_against_it() {
        assert_eq!(found(&node(false), DrillKind::Leave, FINE), Vec::<String>::new());
        type Case = (&'static str, fn(&mut ClusterView));
        let cases: [Case; 10] = [
            ("noDuties", |cluster| cluster.stage = ClusterStage::Queued),
            ("refuses", |cluster| cluster.refuses = Some("r".into())),
            ("offline", |cluster| cluster.seats[2].state = OperatorState::Offline),
            ("offline", |cluster| cluster.splits = skipping_blocks(true)),
            ("", |cluster| cluster.splits = skipping_blocks(false)),
            ("block", |cluster| cluster.upcoming.block_ms = Some(NOW + 1)),
            ("committee", |cluster| {
                let term = SyncCommitteeTerm {
                    from_ms: NOW + DRILL_MS - 1,
                    until_ms: u64::MAX,
                    validators: 1,
                };
                cluster.upcoming.sync_committee = Some(term);
            }),
            ("absence", |cluster| cluster.absences.current.push(absence(2))),
            ("budget", |cluster| {
                let month = VoteBudget { allowed: 67, used: 67 };
                cluster.budget = Some(BudgetStatus { month, ..BudgetStatus::default() });
            }),
            ("", |cluster| cluster.absences.current.push(absence(1))),
        ];
        for (name, change) in cases {
            let mut view = node(false);
            change(&mut view.clusters[0]);
            let expected = (!name.is_empty()).then(|| sentence(name));
            assert_eq!(found(&view, DrillKind::Leave, FINE), Vec::from_iter(expected), "{name}");
        }
        let mut two = node(false);
        two.clusters.push(cluster_view());
        assert_eq!(found(&two, DrillKind::Leave, FINE), Vec::<String>::new());
        assert_eq!(found(&two, DrillKind::Unplug, FINE), [sentence("severalClusters")]);
    }

    #[test]
    fn drills_are_limited_where_validators_hold_real_money() {
        for (facts, name, on_test_networks) in [
            (DrillFacts { is_settled: false, ..FINE }, "started", true),
            (DrillFacts { is_final: false, ..FINE }, "notFinal", true),
            (DrillFacts { drills: MAX_DRILLS, ..FINE }, "often", false),
            (DrillFacts { lost: 1, ..FINE }, "lost", false),
        ] {
            assert_eq!(found(&node(false), DrillKind::Leave, facts), [sentence(name)]);
            assert_eq!(
                !found(&node(true), DrillKind::Leave, facts).is_empty(),
                on_test_networks,
                "{name}"
            );
        }
    }

    #[test]
    fn duties_in_a_drill_of_another_operator_do_not_count_as_lost() {
        let duty = |due_ms, signers: &[u8]| DutyRecord {
            cluster: LockHash::new([1; 32]),
            slot: Slot::new(due_ms),
            kind: DutyKind::Attester,
            due_ms,
            validator_count: 1,
            validators: vec![ValidatorIndex::new(7)],
            trace: Trace::default(),
            leader: None,
            round: Some(1),
            signers: signers.to_vec(),
            outcome: DutyOutcome::Sent,
            on_chain: Some(OnChain {
                delays: vec![Some(1)],
                best: Some(1),
                settled: true,
                network: None,
                payload: None,
            }),
        };
        let duties =
            [duty(1, &[1, 2, 3, 4]), duty(2, &[1, 2, 3]), duty(3, &[1, 2, 3]), duty(4, &[1, 2, 3])];
        for (drills, lost) in [(&[(2, 4)][..], 1), (&[(2, 4), (4, 5)], 0), (&[], 3)] {
            let times: Vec<_> = drills.iter().map(|(began, ended)| *began..*ended).collect();
            assert_eq!(count_duties_lost_without(&duties, 1, 3, &times), lost, "{times:?}");
        }
    }

    fn absence(operator: u8) -> OperatorAbsence {
        let reason = AbsenceReason::Restart;
        OperatorAbsence { operator, reason, from_ms: NOW, until_ms: NOW + 1, agreed: true }
    }

    /// Sentence of an obstacle.
    fn sentence(name: &str) -> String {
        match name {
            "noDuties" => text!("drill.obstacle.noDuties"),
            "refuses" => text!("drill.obstacle.refuses"),
            "offline" => text!("drill.obstacle.offline", wanted = 4),
            "block" => text!("drill.obstacle.block"),
            "committee" => text!("drill.obstacle.committee"),
            "absence" => text!("drill.obstacle.absence"),
            "budget" => text!("drill.obstacle.budget"),
            "severalClusters" => text!("drill.obstacle.severalClusters"),
            "started" => text!("drill.obstacle.started"),
            "notFinal" => text!("drill.obstacle.notFinal"),
            "often" => text!("drill.obstacle.often", n = MAX_DRILLS),
            _ => text!("drill.obstacle.lost", n = 1),
        }
    }
}
