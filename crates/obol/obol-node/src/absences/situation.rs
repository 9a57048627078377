//! Condenses a cluster's status into the input for the rules about planned downtime (*absences*):
//! which operators are online and signing, and which duties are coming up.

use std::collections::BTreeSet;

use hearth_api::view::ClusterStage;
use hearth_obol::absence::AbsenceContext;
use hearth_status::{ClusterPresence, OperatorPresence};
use hearth_types::{ChainSpec, Epoch, OperatorIndex, UnixMillis};

/// A snapshot of a cluster's operators and duties.
#[derive(Debug)]
pub(super) struct ClusterSituation {
    pub(super) now: UnixMillis,
    pub(super) epoch: Epoch,
    /// Operators that are online and may sign.
    present: BTreeSet<OperatorIndex>,
    /// The operators in `present` whose nodes can permit absences, including this one.
    pub(super) partners: BTreeSet<OperatorIndex>,
    /// Operators that are known to be signing. While there are no duties, this is every operator.
    reliable: BTreeSet<OperatorIndex>,
    has_duties: bool,
    /// The epoch of the cluster's next block proposal, if one is known.
    next_block: Option<Epoch>,
    /// Latest epoch in which this node has signed since its start, or has passed a trial signature.
    signed: Option<Epoch>,
}

impl ClusterSituation {
    /// Takes the snapshot. `connected` are the other operators whose nodes can permit absences.
    /// Returns `None` before genesis.
    pub(super) fn new(
        cluster: &ClusterPresence,
        connected: &BTreeSet<OperatorIndex>,
        spec: &ChainSpec,
        now: UnixMillis,
    ) -> Option<Self> {
        let has_duties = !matches!(cluster.stage, ClusterStage::Queued | ClusterStage::Exited);
        let reliable = cluster.operators.iter().filter(|operator| operator.signs() || !has_duties);

        // While the cluster is missing attestations, only operators that are known to be signing
        // count as present. Otherwise this node would wait for permission before the restart that
        // repairs the cluster.
        let is_failing = cluster.misses_attestations;
        let is_present = |operator: &&OperatorPresence| {
            if is_failing { operator.signs() } else { operator.may_sign() }
        };
        let me = cluster
            .operators
            .iter()
            .find(|operator| operator.is_me)
            .and_then(OperatorPresence::index);
        let mut present: BTreeSet<_> = cluster
            .operators
            .iter()
            .filter(is_present)
            .filter_map(OperatorPresence::index)
            .collect();

        let is_partner =
            |operator: &&OperatorIndex| Some(**operator) == me || connected.contains(*operator);
        let partners = present.iter().filter(is_partner).copied().collect();

        // With too few operators present, this node would go offline without waiting for its turn.
        // A peer's own report that it's idle isn't enough for that, so such peers count as present.
        let may_be_needed =
            has_duties && me.is_some_and(|me| present.contains(&me)) && !cluster.has_stopped;
        if may_be_needed && present.len() < cluster.needed {
            let idle = cluster.operators.iter().filter(|operator| operator.reports_idle);
            present.extend(idle.filter_map(OperatorPresence::index));
        }

        let block = cluster.next_block_ms.and_then(|due_ms| spec.slot_at(UnixMillis::new(due_ms)));
        let passed_trial = cluster.passed_trial_at().and_then(|at| spec.slot_at(at));
        Some(Self {
            now,
            epoch: spec.epoch_of(spec.slot_at(now)?),
            partners,
            present,
            reliable: reliable.filter_map(OperatorPresence::index).collect(),
            has_duties,
            next_block: block.map(|slot| spec.epoch_of(slot)),
            signed: cluster.last_signed.max(passed_trial).map(|slot| spec.epoch_of(slot)),
        })
    }

    /// Borrows the snapshot in the form that the rules take. They use `random` to choose the times
    /// of restarts and of repeated requests.
    pub(super) const fn to_rules_input(&self, random: u64) -> AbsenceContext<'_> {
        let Self { now, epoch, present, reliable, partners, has_duties, next_block, signed } = self;
        AbsenceContext {
            now: *now,
            epoch: *epoch,
            present,
            reliable,
            partners,
            has_duties: *has_duties,
            next_block: *next_block,
            signed: *signed,
            random,
        }
    }
}

#[cfg(test)]
mod tests {
    use hearth_api::duty::{DutyMark, Mark};
    use hearth_api::self_report::IdleReason;
    use hearth_api::view::{ClusterView, OperatorState, OperatorStatus};
    use hearth_api::xmss_splits::{SplitsView, TrialOperator, TrialView};
    use hearth_testkit::{chain_spec, cluster_view, operator};
    use hearth_types::{DutyKind, ForkName, Slot};

    use super::*;

    #[test]
    fn only_operators_that_sign_count() {
        let spec = chain_spec(ForkName::Fulu, 32);
        let epoch_ms = 12_000 * 32;
        let states = [
            OperatorState::Here,
            OperatorState::Slow,
            OperatorState::NotSigning,
            OperatorState::Here,
        ];
        let seat = |(position, state): (usize, OperatorState)| OperatorStatus {
            number: u8::try_from(position + 1).unwrap(),
            me: position == 0,
            state,
            ..OperatorStatus::default()
        };
        let mut cluster = cluster_view();
        cluster.seats = states.into_iter().enumerate().map(seat).collect();
        cluster.upcoming.block_ms = Some(9 * epoch_ms);
        cluster.absences.signed = Some(Slot::new(5 * 32 + 1));
        let connected = [2, 3].map(operator).into();
        let at = |cluster: &ClusterView, now| {
            ClusterSituation::new(&ClusterPresence::from_view(cluster), &connected, &spec, now)
        };
        let situation = at(&cluster, UnixMillis::new(7 * epoch_ms)).unwrap();
        let AbsenceContext { epoch, present, partners, next_block, signed, .. } =
            situation.to_rules_input(0);
        assert_eq!(*present, [0, 1, 3].map(operator).into());
        assert_eq!(*partners, [0, 3].map(operator).into());
        assert_eq!((epoch, next_block), (Epoch::new(7), Some(Epoch::new(9))));
        assert_eq!(signed, Some(Epoch::new(5)));

        cluster.seats[3].state = OperatorState::Unknown;
        cluster.seats[3].connected = Some(true);
        let unconfirmed = at(&cluster, UnixMillis::new(0)).unwrap();
        assert_eq!(
            unconfirmed.present,
            [0, 1, 3].map(operator).into(),
            "a restart still needs its turn"
        );
        assert_eq!(unconfirmed.reliable, [0, 1].map(operator).into());
        cluster.stage = ClusterStage::Queued;
        assert_eq!(at(&cluster, UnixMillis::new(0)).unwrap().reliable.len(), 4, "no duty can fail");
    }

    // Shows: idle-downtime
    #[test]
    fn trial_ends_a_restart_and_an_operator_that_sits_out_covers_for_nobody() {
        let spec = chain_spec(ForkName::Izar, 32);
        let now = spec.slot_start(spec.first_slot(Epoch::new(7)));
        let ready = |number| TrialOperator { number, proven: true, ..TrialOperator::default() };
        let seat = |number| OperatorStatus {
            number,
            me: number == 1,
            state: OperatorState::Here,
            ..OperatorStatus::default()
        };
        for (name, is_signing, own, signed, reliable) in [
            ("ready", true, ready(1), Some(7), 4),
            ("only attests", true, TrialOperator { only_attests: true, ..ready(1) }, Some(7), 3),
            ("sits out", true, TrialOperator { sits_out: true, ..ready(1) }, None, 3),
            ("before Izar", false, TrialOperator { only_attests: true, ..ready(1) }, None, 4),
        ] {
            let operators = vec![own, ready(2), ready(3), ready(4)];
            let last_trial = Some(TrialView { at_ms: now.get(), can_sign: true, operators });
            let splits = SplitsView { is_signing, last_trial, ..SplitsView::default() };
            let mut cluster = ClusterView { seats: (1..=4).map(seat).collect(), ..cluster_view() };
            cluster.splits = Some(Box::new(splits));

            let presence = ClusterPresence::from_view(&cluster);
            let found = ClusterSituation::new(&presence, &BTreeSet::new(), &spec, now).unwrap();
            assert_eq!(found.signed, signed.map(Epoch::new), "{name}");
            assert_eq!((found.present.len(), found.reliable.len()), (4, reliable), "{name}");
        }
    }

    #[test]
    fn report_of_a_peer_frees_a_restart_only_with_missed_attestations() {
        let spec = chain_spec(ForkName::Fulu, 32);
        let seat = |number| OperatorStatus {
            number,
            me: number == 1,
            state: OperatorState::Here,
            ..OperatorStatus::default()
        };
        let mut cluster = ClusterView { seats: (1..=4).map(seat).collect(), ..cluster_view() };
        cluster.seats[2].state = OperatorState::Offline;
        cluster.seats[3].state = OperatorState::NotSigning;
        cluster.seats[3].self_report = Some(IdleReason::Syncing.into());
        for (mark, present) in [(Mark::Done, 3), (Mark::Missed, 2)] {
            cluster.strip =
                vec![
                    DutyMark { slot: Slot::new(0), kind: DutyKind::Attester, mark, delay: None };
                    2
                ];
            let situation = ClusterSituation::new(
                &ClusterPresence::from_view(&cluster),
                &BTreeSet::new(),
                &spec,
                UnixMillis::new(0),
            )
            .unwrap();
            assert_eq!(
                (situation.present.len(), situation.reliable.len()),
                (present, 2),
                "{mark:?}"
            );
        }
    }
}
