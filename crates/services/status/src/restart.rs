//! Finds a time at which a restart of this node disturbs no duty.

use std::collections::BTreeSet;

use hearth_api::feature::Feature;
use hearth_api::restart::RestartTime;
use hearth_api::view::{ClusterStage, ClusterView, NetworkView, NodeState, NodeView};
use hearth_text::text;
use hearth_types::{HOUR_MS, MINUTE_MS};

use crate::operator_state::absence_sentence;

/// How long a restart normally takes at most: the node finishes its current duty, starts again, and
/// reconnects to the other operators.
pub const RESTART_MS: u64 = 120_000;

/// At most this many block proposals by SSV committees may delay a restart per hour. There is a
/// limit because any account can add validators to a committee.
const MAX_AWAITED_BLOCKS: usize = 3;

/// The times of the SSV committees' proposals that were a reason to delay a restart in the last
/// hour.
#[derive(Debug, Default)]
pub struct AwaitedBlocks(BTreeSet<u64>);

impl AwaitedBlocks {
    /// Records the committees' proposals that a restart right now would overlap. Returns whether a
    /// restart should still avoid such proposals, which stops once the hourly limit is used up.
    fn update(&mut self, view: &NodeView) -> bool {
        let slot_ms = view.network.as_ref().map_or(0, |network| network.slot_ms);
        let is_near = |block_ms: &u64| {
            view.at_ms < block_ms.saturating_add(slot_ms)
                && *block_ms < view.at_ms.saturating_add(RESTART_MS)
        };
        self.0.retain(|block_ms| block_ms.abs_diff(view.at_ms) < HOUR_MS);
        for block_ms in
            view.committees().filter_map(|committee| committee.upcoming.block_ms).filter(is_near)
        {
            if self.0.len() < MAX_AWAITED_BLOCKS {
                self.0.insert(block_ms);
            }
        }
        self.0.len() < MAX_AWAITED_BLOCKS || self.0.iter().any(is_near)
    }
}

/// A period with duties that a restart should avoid.
#[derive(Clone, Copy, Debug)]
struct BusyPeriod {
    from_ms: u64,
    until_ms: u64,
}

/// Returns whether now is a good time to restart, and until when that holds. Returns `None` while
/// the node has no duties. `local` formats a timestamp for the user.
pub fn restart_time(
    view: &NodeView,
    awaited: &mut AwaitedBlocks,
    local: impl Fn(u64) -> String,
) -> Option<RestartTime> {
    let awaits_committees = awaited.update(view);
    let (good, at_ms) = restart_window(view, awaits_committees)?;

    // The sentence has no seconds, and rounding down would name a moment before the duty is over.
    let sentence = if good {
        text!("restart.now", at = local(at_ms))
    } else {
        text!("restart.wait", at = local(at_ms.div_ceil(MINUTE_MS).saturating_mul(MINUTE_MS)))
    };
    Some(RestartTime { good, at_ms, sentence })
}

/// Returns whether now is a good time to restart, and the time at which that answer changes.
fn restart_window(view: &NodeView, awaits_committees: bool) -> Option<(bool, u64)> {
    let network = view.network.as_ref()?;
    let now_ms = view.at_ms;
    let active = || view.clusters.iter().filter(|cluster| cluster.stage == ClusterStage::Active);
    if view.node.state != NodeState::Running || active().next().is_none() {
        return None;
    }

    if let Some(until_ms) =
        active().filter_map(|cluster| others_absent_until(cluster, now_ms)).max()
    {
        return Some((false, until_ms));
    }

    let awaited =
        active().filter(|cluster| awaits_committees || !cluster.has(Feature::OperatorKey));
    let duties = awaited.filter_map(|cluster| busy_period(cluster, network, now_ms));
    let first = duties.filter(|duty| duty.until_ms > now_ms).min_by_key(|duty| duty.from_ms);
    let restart_end_ms = now_ms.saturating_add(RESTART_MS);
    if let Some(first) = first
        && first.from_ms < restart_end_ms
    {
        return Some((false, first.until_ms));
    }

    // Proposals in the next epoch may not be assigned yet, so the answer only holds until this
    // epoch ends. If that's very soon, it holds for the length of one more restart.
    let epoch_ms = network.slot_ms.saturating_mul(network.slots_per_epoch);
    let epochs = now_ms.saturating_sub(network.genesis_ms).checked_div(epoch_ms)?.saturating_add(1);
    let epoch_end = network.genesis_ms.saturating_add(epochs.saturating_mul(epoch_ms));
    let known_until =
        if epoch_end < restart_end_ms { epoch_end.saturating_add(RESTART_MS) } else { epoch_end };

    let good_until = match first {
        Some(first) => first.from_ms.min(known_until),
        None => known_until,
    };
    Some((true, good_until))
}

/// Latest end of the agreed absences of other operators. Two operators should not be absent at the
/// same time.
fn others_absent_until(cluster: &ClusterView, now_ms: u64) -> Option<u64> {
    let is_other = |number| cluster.seats.iter().any(|seat| seat.number == number && !seat.me);
    let current = cluster.absences.current.iter();
    let of_others = current.filter(|absence| absence.covers(now_ms) && is_other(absence.operator));
    of_others.map(|absence| absence.until_ms).max()
}

/// The next period in which a cluster needs this node, or `None` if there is no such period.
fn busy_period(cluster: &ClusterView, network: &NetworkView, now_ms: u64) -> Option<BusyPeriod> {
    let slot =
        |from_ms: u64| BusyPeriod { from_ms, until_ms: from_ms.saturating_add(network.slot_ms) };
    if cluster.refuses.is_some() {
        return None;
    }
    if !cluster.has(Feature::OwnValidators) || others_suffice(cluster) {
        // The others can handle every duty, or the validators aren't the user's own. Only a block
        // proposal is still worth waiting for.
        return cluster.upcoming.block_ms.map(slot);
    }
    match cluster.upcoming.sync_committee {
        // A sync committee member has a duty in every slot.
        Some(term) if term.from_ms < now_ms.saturating_add(RESTART_MS) => {
            Some(BusyPeriod { from_ms: now_ms, until_ms: term.until_ms })
        }
        _ => cluster.next_duty.as_ref().map(|next| slot(next.due_ms)),
    }
}

/// Whether enough of the other operators sign to continue without this node.
fn others_suffice(cluster: &ClusterView) -> bool {
    let others = cluster.seats.iter().filter(|seat| !seat.me && seat.signs()).count();
    others >= usize::from(cluster.needed)
}

/// Whether every active cluster with the user's own validators can sign without this node, or has
/// no spare operator even when everyone is online. This matters for updates: if the new version
/// fails, the others have to carry on alone.
pub fn can_spare_this_node(view: &NodeView) -> bool {
    let mut active = view.own_clusters().filter(|cluster| cluster.stage == ClusterStage::Active);
    active.all(|cluster| {
        others_suffice(cluster) || cluster.seats.len() <= usize::from(cluster.needed)
    })
}

/// Returns a reason to refuse planned downtime for this node: a cluster is still signing, but other
/// operators are absent and it can't lose another one.
pub fn absence_obstacle(view: &NodeView) -> Option<String> {
    view.own_clusters().filter(|cluster| cluster.stage == ClusterStage::Active).find_map(
        |cluster| {
            let (absent, remaining): (Vec<_>, Vec<_>) =
                cluster.seats.iter().partition(|seat| seat.is_absent());
            let is_needed = remaining.len() == usize::from(cluster.needed)
                && remaining.iter().any(|seat| seat.me);
            let causes: Vec<_> = absent.into_iter().map(absence_sentence).collect();
            if !is_needed || causes.is_empty() {
                return None;
            }
            Some(text!("absence.needed", name = cluster.name, causes = causes.join(" ")))
        },
    )
}

#[cfg(test)]
mod tests {
    use hearth_api::absence::{AbsenceReason, AbsencesView, OperatorAbsence};
    use hearth_api::earnings::{SyncCommitteeTerm, UpcomingDuties};
    use hearth_api::view::OperatorState;
    use hearth_api::view::{NextDuty, OperatorStatus};
    use hearth_testkit::cluster_view;
    use hearth_types::{DutyKind, Slot};

    use super::*;

    const SLOT_MS: u64 = 12_000;
    const EPOCH_MS: u64 = 32 * SLOT_MS;
    /// Start of an epoch.
    const NOW: u64 = 1_000 * EPOCH_MS;

    /// Cluster of four that needs three, with the times of its next duties in minutes from [`NOW`].
    fn cluster(others: usize, duty: Option<u64>, block: Option<u64>) -> ClusterView {
        let at = |minutes: u64| NOW + minutes * MINUTE_MS;
        let seat = |position: usize| OperatorStatus {
            number: u8::try_from(position).unwrap(),
            me: position == 0,
            state: if position <= others { OperatorState::Here } else { OperatorState::Offline },
            ..OperatorStatus::default()
        };
        ClusterView {
            seats: (0..4).map(seat).collect(),
            next_duty: duty.map(|minutes| NextDuty {
                slot: Slot::new(1),
                kind: DutyKind::Attester,
                due_ms: at(minutes),
            }),
            upcoming: UpcomingDuties { block_ms: block.map(at), ..UpcomingDuties::default() },
            ..cluster_view()
        }
    }

    /// Cluster in which an operator is absent for nine minutes.
    fn with_absence(operator: u8) -> ClusterView {
        let until_ms = NOW + 9 * MINUTE_MS;
        let reason = AbsenceReason::Restart;
        let absence = OperatorAbsence { operator, reason, from_ms: NOW, until_ms, agreed: true };
        let absences = AbsencesView { current: vec![absence], ..AbsencesView::default() };
        ClusterView { absences, ..cluster(3, None, None) }
    }

    fn in_committee(cluster: ClusterView, from_ms: u64, until_ms: u64) -> ClusterView {
        let sync_committee = Some(SyncCommitteeTerm { from_ms, until_ms, validators: 1 });
        ClusterView { upcoming: UpcomingDuties { sync_committee, ..cluster.upcoming }, ..cluster }
    }

    fn view(clusters: Vec<ClusterView>, at_ms: u64) -> NodeView {
        let network = NetworkView {
            name: "hoodi".into(),
            test: true,
            genesis_ms: 0,
            slot_ms: SLOT_MS,
            slots_per_epoch: 32,
            coin: Default::default(),
            unknown_from_ms: None,
            gloas_from_ms: None,
            izar_from_ms: None,
        };
        let mut view = NodeView { at_ms, network: Some(network), clusters, ..NodeView::default() };
        view.node.state = NodeState::Running;
        view
    }

    #[test]
    fn restart_avoids_duties_that_need_this_node() {
        let at = |minutes: u64| NOW + minutes * MINUTE_MS;
        let end = NOW + EPOCH_MS;
        let refusing = ClusterView { refuses: Some("r".into()), ..cluster(2, Some(1), Some(1)) };
        for (name, clusters, now_ms, expected) in [
            ("the others make the attestation", vec![cluster(3, Some(1), None)], NOW, (true, end)),
            ("it ends before a block", vec![cluster(3, Some(1), Some(4))], NOW, (true, at(4))),
            (
                "it waits for a block",
                vec![cluster(3, None, Some(1))],
                NOW,
                (false, at(1) + SLOT_MS),
            ),
            ("it fits between two duties", vec![cluster(2, Some(5), None)], NOW, (true, at(5))),
            ("it waits for a duty", vec![cluster(2, Some(1), None)], NOW, (false, at(1) + SLOT_MS)),
            (
                "it waits for the end of a sync committee",
                vec![in_committee(cluster(2, Some(5), None), 0, at(90))],
                NOW,
                (false, at(90)),
            ),
            (
                "a later sync committee does not matter",
                vec![in_committee(cluster(2, Some(5), None), at(60), at(90))],
                NOW,
                (true, at(5)),
            ),
            (
                "all clusters count",
                vec![cluster(3, Some(1), None), cluster(2, Some(3), None)],
                NOW,
                (true, at(3)),
            ),
            ("a paused node has no duties", vec![refusing], NOW, (true, end)),
            (
                "it may take longer than the epoch",
                vec![cluster(3, None, None)],
                end - 1,
                (true, end + RESTART_MS),
            ),
            ("a past block does not matter", vec![cluster(3, None, Some(0))], at(1), (true, end)),
            ("it waits for an absent operator", vec![with_absence(2)], NOW, (false, at(9))),
            ("its own absence does not matter", vec![with_absence(0)], NOW, (true, end)),
        ] {
            assert_eq!(restart_window(&view(clusters, now_ms), true), Some(expected), "{name}");
        }
    }

    #[test]
    fn node_without_duties_has_no_special_time() {
        let queued = ClusterView { stage: ClusterStage::Queued, ..cluster(3, None, None) };
        let mut starting = view(vec![cluster(3, None, None)], NOW);
        starting.node.state = NodeState::default();
        for view in [view(vec![queued], NOW), view(vec![], NOW), starting] {
            assert_eq!(restart_window(&view, true), None);
        }
    }

    #[test]
    fn untested_version_needs_enough_other_operators() {
        let always_all = ClusterView { needed: 4, ..cluster(3, None, None) };
        for (name, clusters, expected) in [
            ("all are online", vec![cluster(3, None, None)], true),
            ("one is offline", vec![cluster(2, None, None)], false),
            (
                "one of several clusters",
                vec![cluster(3, None, None), cluster(2, None, None)],
                false,
            ),
            ("all are always needed", vec![always_all], true),
            ("no cluster", vec![], true),
        ] {
            assert_eq!(can_spare_this_node(&view(clusters, NOW)), expected, "{name}");
        }
    }

    #[test]
    fn absence_is_refused_only_if_it_takes_the_last_needed_operator() {
        let obstacle = |cluster| absence_obstacle(&view(vec![cluster], NOW));
        assert!(obstacle(cluster(2, None, None)).unwrap().contains("Operator 3 is offline."));
        for (name, cluster) in [
            ("one to spare", cluster(3, None, None)),
            ("stopped already", cluster(1, None, None)),
            ("no duties", ClusterView { stage: ClusterStage::Queued, ..cluster(2, None, None) }),
            ("all are always needed", ClusterView { needed: 4, ..cluster(3, None, None) }),
        ] {
            assert_eq!(obstacle(cluster), None, "{name}");
        }
    }

    #[test]
    fn sentence_has_the_local_time() {
        let sentence = |others| {
            let view = view(vec![cluster(others, Some(1), None)], NOW);
            restart_time(&view, &mut AwaitedBlocks::default(), |at_ms| {
                format!("+{} s", (at_ms - NOW) / 1_000)
            })
            .unwrap()
            .sentence
        };
        assert_eq!(sentence(3), "It's a good time to restart, from now until +384 s.");
        // The duty is over after 72 s, and the sentence only has minutes.
        assert_eq!(sentence(2), "To avoid missing a duty, restart after +120 s.");
    }

    #[test]
    fn committee_without_an_operator_to_spare_holds_back_a_restart_only_for_a_block() {
        let of = |block| {
            view(vec![ClusterView { features: Vec::new(), ..cluster(2, Some(1), block) }], NOW)
        };
        assert!(can_spare_this_node(&of(None)));
        assert_eq!(
            [None, Some(1)].map(|block| restart_window(&of(block), true).map(|(good, _)| good)),
            [Some(true), Some(false)]
        );
    }

    #[test]
    fn blocks_of_a_committee_leave_two_epochs_for_a_restart_however_often_they_come() {
        for slots_apart in 1..150 {
            let mut awaited = AwaitedBlocks::default();
            let is_good = Vec::from_iter((1..=900_u64).map(|slot| {
                let mut committee =
                    ClusterView { features: vec![Feature::OperatorKey], ..cluster(3, None, None) };
                committee.upcoming.block_ms =
                    Some(NOW + slot.next_multiple_of(slots_apart) * SLOT_MS);
                let view = view(vec![committee], NOW + slot * SLOT_MS);
                restart_time(&view, &mut awaited, |_| String::new()).unwrap().good
            }));
            for hour in is_good.chunks(300) {
                assert!(hour.contains(&false), "{slots_apart}");
                assert!(hour.split(|good| !good).any(|good| good.len() >= 64), "{slots_apart}");
            }
            assert!(is_good.split(|good| *good).all(|wait| wait.len() <= 35), "{slots_apart}");
        }
    }
}
