//! The trial of a new version: its duties in the first epochs decide whether it stays.
//!
//! [`Trial`] divides time into [`TrialWindow`]s of two epochs. In each, the attestations that this
//! node signed are compared with those that it missed. A cluster that couldn't have signed with any
//! version, for example because too few operators were online, isn't held against the new one.
//!
//! From Izar on, a window may have no attestation. A trial signature that shows that this node could
//! attest then counts as one that it signed.
//!
//! For example, a node that starts during epoch 100 has a first window of epochs 101 and 102. It's
//! judged 30 seconds into epoch 103. The next window would be epochs 103 and 104.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::ops::Range;

use hearth_api::commands::{DutiesRequest, MAX_DUTIES};
use hearth_api::duty::{DutyOutcome, DutyRecord, Mark};
use hearth_api::view::ClusterStage;
use hearth_home::clock::SLEEP_THRESHOLD_MS;
use hearth_status::{ChainTiming, ClusterPresence, NodePresence, OwnSigning};
use hearth_types::{ClusterId, DutyKind};
use hearth_update::{Before, Updater};

/// The epoch length to assume if the chain isn't known.
const DEFAULT_EPOCH_MS: u64 = 384_000;
/// How long after a duty its result is known.
const RESULT_DELAY_MS: u64 = 30_000;
/// How many epochs are judged together. A validator attests once per epoch, so with two epochs, a
/// single missed attestation doesn't decide the trial.
const JUDGED_EPOCHS: u64 = 2;
/// How many epochs a node may have to wait after starting before it's allowed to sign.
const STARTUP_EPOCHS: u64 = 2;

/// True during the trial, and after a failed one while the earlier version is being restored.
pub(super) fn is_rollback_possible(updater: &Updater) -> bool {
    updater.memory().replacement.is_some()
}

/// Records whether the node performs its duties before an update, as the baseline for the trial.
pub(super) fn duty_baseline(node: &NodePresence) -> Before {
    let epoch_ms = match node.chain {
        Some(chain) if chain.epoch_ms > 0 => chain.epoch_ms,
        _ => DEFAULT_EPOCH_MS,
    };
    let performs_duties = node.clusters.iter().any(|cluster| {
        let has_succeeded = cluster.has_done_duty || cluster.passed_trial_at().is_some();
        cluster.own_signing == OwnSigning::Signs && has_succeeded
    });
    Before { duties: performs_duties, epoch_ms }
}

/// Builds the request for as many of the latest duties as the node will return.
pub(super) fn latest_duties_request() -> DutiesRequest {
    DutiesRequest { limit: u32::try_from(MAX_DUTIES).ok(), ..DutiesRequest::default() }
}

/// The state of the node at one moment.
#[derive(Clone, Copy)]
pub(super) struct Observation<'a> {
    /// The state of the node's beacon nodes, clusters and fellow operators.
    pub(super) node: &'a NodePresence,
    /// Whether the battery is nearly empty. The clusters are then stopped.
    pub(super) battery_is_low: bool,
    pub(super) now_ms: u64,
}

/// Tracks a trial since the node started, or since its computer last woke up.
#[derive(Debug)]
pub(super) struct Trial {
    /// When the node started or woke up.
    awake_since_ms: u64,
    /// When the last observation was made.
    last_observed_ms: u64,
    /// Duties from this time on haven't been judged yet.
    unjudged_from_ms: u64,
    /// For each cluster, the last time that it couldn't have signed with any version.
    last_unable_ms: BTreeMap<ClusterId, u64>,
    /// For each cluster, the time of the last trial signature that this node has passed.
    last_passed_ms: BTreeMap<ClusterId, u64>,
}

/// Finished epochs that are ready to be judged.
#[derive(Debug)]
pub(super) struct TrialWindow {
    /// The period that the window covers, in Unix milliseconds.
    period_ms: Range<u64>,
    /// How the node was doing before the update.
    baseline: Before,
    /// For each cluster, the last time that it couldn't have signed with any version.
    last_unable_ms: BTreeMap<ClusterId, u64>,
    /// For each cluster, the time of the last trial signature that this node has passed.
    last_passed_ms: BTreeMap<ClusterId, u64>,
}

impl Trial {
    pub(super) const fn new(now_ms: u64) -> Self {
        Self {
            awake_since_ms: now_ms,
            last_observed_ms: now_ms,
            unjudged_from_ms: now_ms,
            last_unable_ms: BTreeMap::new(),
            last_passed_ms: BTreeMap::new(),
        }
    }

    /// Records an observation, and must be called at least once a minute. Returns the next window
    /// to judge, once the results of its duties are known.
    pub(super) fn update(&mut self, before: Before, seen: Observation<'_>) -> Option<TrialWindow> {
        let Observation { node, now_ms, .. } = seen;
        if now_ms.abs_diff(self.last_observed_ms) > SLEEP_THRESHOLD_MS {
            // The computer slept, and nothing is known about its duties.
            *self = Self::new(now_ms);
        }
        self.last_observed_ms = now_ms;

        let epoch_ms = before.epoch_ms.max(1);
        let is_starting_up =
            now_ms < self.awake_since_ms.saturating_add(epoch_ms.saturating_mul(STARTUP_EPOCHS));
        for cluster in &node.clusters {
            if is_unable_to_sign(seen, cluster, is_starting_up) {
                self.last_unable_ms.insert(cluster.id, now_ms);
            }
            if let Some(at) = cluster.passed_trial_at() {
                self.last_passed_ms.insert(cluster.id, at.get());
            }
        }

        let from_ms = self.next_epoch_ms(node.chain, epoch_ms);
        let until_ms = from_ms.saturating_add(epoch_ms.saturating_mul(JUDGED_EPOCHS));
        if now_ms < until_ms.saturating_add(RESULT_DELAY_MS) {
            return None;
        }

        self.unjudged_from_ms = until_ms;
        Some(TrialWindow {
            period_ms: from_ms..until_ms,
            baseline: before,
            last_unable_ms: self.last_unable_ms.clone(),
            last_passed_ms: self.last_passed_ms.clone(),
        })
    }

    /// Returns when the first complete epoch that hasn't been judged yet starts.
    fn next_epoch_ms(&self, chain: Option<ChainTiming>, epoch_ms: u64) -> u64 {
        let genesis_ms = chain.map_or(self.unjudged_from_ms, |chain| chain.genesis_ms);
        let epochs = self.unjudged_from_ms.saturating_sub(genesis_ms).div_ceil(epoch_ms);
        genesis_ms.saturating_add(epochs.saturating_mul(epoch_ms))
    }
}

/// Whether a cluster has no duties right now, or couldn't sign with any version. `is_starting_up`
/// says that the node is still within its [`STARTUP_EPOCHS`].
fn is_unable_to_sign(
    seen: Observation<'_>,
    cluster: &ClusterPresence,
    is_starting_up: bool,
) -> bool {
    let beacons = &seen.node.beacons;
    let has_no_chain =
        !beacons.is_empty() && !beacons.iter().any(|beacon| beacon.is_usable == Some(true));
    if seen.battery_is_low || has_no_chain {
        return true;
    }

    let waits_after_start = cluster.own_signing == OwnSigning::Prevented && is_starting_up;
    if cluster.is_in_drill || cluster.has_slashed_validator || waits_after_start {
        return true;
    }

    // No version can lower a signer's floor.
    if cluster.trial.as_ref().is_some_and(|trial| trial.is_below_own_floor) {
        return true;
    }

    match cluster.stage {
        ClusterStage::Active => {
            // An operator who isn't confirmed to be signing still counts as available, because the
            // new version itself may be why there's no confirmation.
            let available = cluster.operators.iter().filter(|operator| operator.may_sign()).count();
            available < cluster.needed
        }
        ClusterStage::Queued | ClusterStage::Exited => true,
        ClusterStage::Unknown => false,
    }
}

impl TrialWindow {
    /// Whether this node signed most of its attestations in this window. Returns `None` if that's
    /// inconclusive: it signed exactly half, or the misses aren't the new version's fault.
    pub(super) fn succeeded(&self, node: &NodePresence, duties: &[DutyRecord]) -> Option<bool> {
        // If the old version performed no duties, there's nothing to compare with.
        if !self.baseline.duties {
            return Some(true);
        }
        if self.compare_signed_to_missed(duties, |_| true) == Ordering::Greater {
            return Some(true);
        }

        // Before blaming the new version, leave out the clusters that were unable to sign.
        let is_able = |id: &ClusterId| {
            self.last_unable_ms.get(id).is_none_or(|last_ms| *last_ms < self.period_ms.start)
        };
        let all_were_unable =
            !node.clusters.is_empty() && !node.clusters.iter().any(|cluster| is_able(&cluster.id));
        if all_were_unable {
            return None;
        }

        match self.compare_signed_to_missed(duties, is_able) {
            Ordering::Greater => Some(true),
            Ordering::Equal => None,
            Ordering::Less => Some(false),
        }
    }

    /// Compares the number of attestations that this node signed with the number that it missed.
    /// Signing none is always `Less`, even if none were recorded, because a broken version may not
    /// see its duties.
    fn compare_signed_to_missed(
        &self,
        duties: &[DutyRecord],
        is_judged: impl Fn(&ClusterId) -> bool,
    ) -> Ordering {
        let attestations = duties.iter().filter(|duty| {
            duty.kind == DutyKind::Attester
                && duty.outcome != DutyOutcome::Waiting
                && self.period_ms.contains(&duty.due_ms)
                && is_judged(&duty.cluster)
        });

        // Success alone isn't enough, because the other operators may have attested without this
        // node.
        let is_done =
            |duty: &&DutyRecord| duty.trace.signed_ms.is_some() && duty.mark() != Mark::Missed;
        let (done, missed): (Vec<_>, Vec<_>) = attestations.partition(is_done);
        let passed_trials = self
            .last_passed_ms
            .iter()
            .filter(|(cluster, at_ms)| is_judged(cluster) && **at_ms >= self.period_ms.start);
        let signed = done.len() + passed_trials.count();
        if signed == 0 { Ordering::Less } else { signed.cmp(&missed.len()) }
    }
}

#[cfg(test)]
mod tests {
    use hearth_api::absence::{AbsenceReason, OwnAbsenceRequest};
    use hearth_api::beacons::{BeaconState, BeaconView};
    use hearth_api::duty::Trace;
    use hearth_api::view::{ClusterView, NetworkView, NodeView, OperatorState, OperatorStatus};
    use hearth_api::xmss_splits::{SplitsView, TrialOperator, TrialView};
    use hearth_testkit::cluster_view;
    use hearth_types::Slot;
    use hearth_update::{Input, Memory, NodeConditions, Phase, Replacement, this_version};

    use super::*;

    const EPOCH: u64 = 100_000;
    const BEFORE: Before = Before { duties: true, epoch_ms: EPOCH };
    /// Time between two updates.
    const INTERVAL_MS: u64 = 10_000;

    /// Duty at that time, which this node has signed or not.
    fn duty(due_ms: u64, signed: bool) -> DutyRecord {
        DutyRecord {
            cluster: ClusterId::new([1; 32]),
            slot: Slot::new(due_ms),
            kind: DutyKind::Attester,
            due_ms,
            validator_count: 1,
            validators: Vec::new(),
            trace: Trace { signed_ms: signed.then_some(1), ..Trace::default() },
            leader: None,
            round: None,
            signers: Vec::new(),
            outcome: DutyOutcome::Sent,
            on_chain: None,
        }
    }

    /// Cluster with so many operators online.
    fn cluster(here: u8) -> ClusterView {
        let seat = OperatorStatus { state: OperatorState::Here, ..OperatorStatus::default() };
        ClusterView { seats: vec![seat; here.into()], ..cluster_view() }
    }

    fn running(clusters: Vec<ClusterView>) -> NodePresence {
        let beacons = vec![BeaconView { state: BeaconState::Ready, ..BeaconView::default() }];
        NodePresence::from_view(&NodeView { clusters, beacons, ..NodeView::default() })
    }

    /// Updates the trial until the next epochs can be judged.
    fn next_window(trial: &mut Trial, node: &NodePresence, battery_is_low: bool) -> TrialWindow {
        let times = (1..1_000)
            .map(|number| number * INTERVAL_MS + trial.last_observed_ms)
            .collect::<Vec<_>>();
        let mut updates =
            times.into_iter().map(|now_ms| Observation { node, battery_is_low, now_ms });
        updates.find_map(|seen| trial.update(BEFORE, seen)).expect("the epochs end")
    }

    #[test]
    fn two_complete_epochs_are_judged_once_when_their_results_are_known() {
        let network = NetworkView {
            name: "hoodi".into(),
            test: true,
            genesis_ms: 50_000,
            slot_ms: EPOCH / 10,
            slots_per_epoch: 10,
            coin: Default::default(),
            unknown_from_ms: None,
            gloas_from_ms: None,
            izar_from_ms: None,
        };
        for (name, network, first) in
            [("started within an epoch", Some(network), 250_000), ("unknown chain", None, 160_000)]
        {
            let node = NodePresence::from_view(&NodeView { network, ..NodeView::default() });
            let mut trial = Trial::new(160_000);
            for from in [first, first + 2 * EPOCH] {
                let time = next_window(&mut trial, &node, false).period_ms;
                assert_eq!(time, from..from + 2 * EPOCH, "{name}");
                let waited = trial.last_observed_ms - time.end;
                assert!(
                    (RESULT_DELAY_MS..RESULT_DELAY_MS + INTERVAL_MS).contains(&waited),
                    "{name}: {waited}"
                );
            }
        }
    }

    #[test]
    fn trial_starts_over_after_a_sleep() {
        let node = running(vec![cluster(4)]);
        for (name, woke_up) in
            [("asleep for an hour", 3_600_000), ("the clock was set back", 1_000)]
        {
            let mut trial = Trial::new(500_000);
            let seen = |now_ms| Observation { node: &node, battery_is_low: false, now_ms };
            assert!(trial.update(BEFORE, seen(510_000)).is_none());
            assert!(trial.update(BEFORE, seen(woke_up)).is_none(), "{name}");
            assert_eq!(next_window(&mut trial, &node, false).period_ms.start, woke_up, "{name}");
        }
    }

    #[test]
    fn new_version_is_judged_by_its_own_part_of_the_duties() {
        let node = running(vec![cluster(4)]);
        let good = |due_ms| duty(due_ms, true);
        let bad = |due_ms| duty(due_ms, false);
        for (name, duties, expected) in [
            ("signs most", vec![good(10), good(20), bad(EPOCH)], Some(true)),
            ("only the others sign most", vec![bad(10), bad(20), good(EPOCH)], Some(false)),
            ("signs in both epochs", vec![good(10), good(EPOCH)], Some(true)),
            ("fails in both epochs", vec![bad(10), bad(EPOCH)], Some(false)),
            ("misses one duty", vec![bad(10), good(EPOCH)], None),
            ("knows no duties", vec![], Some(false)),
            (
                "signs only at another time",
                vec![bad(10), good(2 * EPOCH), good(2 * EPOCH + 1)],
                Some(false),
            ),
        ] {
            let window = next_window(&mut Trial::new(0), &node, false);
            assert_eq!(window.succeeded(&node, &duties), expected, "{name}");
        }
    }

    #[test]
    fn version_is_not_blamed_for_its_surroundings() {
        let can_sign = || running(vec![cluster(4)]);
        let with = |edit: fn(&mut ClusterView)| {
            let mut cluster = cluster(4);
            edit(&mut cluster);
            running(vec![cluster])
        };
        let mut no_beacon_node = can_sign();
        no_beacon_node.beacons[0].is_usable = Some(false);
        let waits = with(|cluster| cluster.refuses = Some("it waits".into()));
        let silent = with(|cluster| {
            cluster.refuses = Some("its signature is missing".into());
            cluster.silent = true;
        });
        let in_drill = with(|cluster| {
            let reason = AbsenceReason::Drill;
            let sentence = String::new();
            cluster.absences.request = Some(OwnAbsenceRequest { reason, granted: true, sentence });
        });
        let failed = Some(false);
        for (name, node, battery_is_low, expected) in [
            ("nothing disturbs it", can_sign(), false, [failed, failed]),
            ("runs no cluster", running(vec![]), false, [failed, failed]),
            ("too few operators", running(vec![cluster(2)]), false, [None, None]),
            ("no usable beacon node", no_beacon_node, false, [None, None]),
            ("empty battery", can_sign(), true, [None, None]),
            ("slashed", with(|cluster| cluster.slashed = 1), false, [None, None]),
            ("signs nothing for a live drill", in_drill, false, [None, None]),
            (
                "has exited",
                with(|cluster| cluster.stage = ClusterStage::Exited),
                false,
                [None, None],
            ),
            ("waits after its start, and then still does not sign", waits, false, [None, failed]),
            ("does not sign, and nothing keeps it from that", silent, false, [failed, failed]),
        ] {
            let mut trial = Trial::new(0);
            let found = [(); 2]
                .map(|()| next_window(&mut trial, &node, battery_is_low).succeeded(&node, &[]));
            assert_eq!(found, expected, "{name}");
        }
        // A short problem in these epochs excuses missed duties, but not a lack of success.
        let mut trial = Trial::new(0);
        let offline = running(vec![cluster(2)]);
        assert!(
            trial
                .update(
                    BEFORE,
                    Observation { node: &offline, battery_is_low: false, now_ms: INTERVAL_MS }
                )
                .is_none()
        );
        let window = next_window(&mut trial, &can_sign(), false);
        assert_eq!(window.succeeded(&can_sign(), &[duty(10, false)]), None);
        assert_eq!(window.succeeded(&can_sign(), &[duty(10, true)]), Some(true));
        let had_none = TrialWindow { baseline: Before { duties: false, ..BEFORE }, ..window };
        assert_eq!(had_none.succeeded(&can_sign(), &[]), Some(true), "no duties before");
    }

    // Shows: idle-update
    #[test]
    fn trial_signature_stands_in_for_attestations_after_izar() {
        let idle = |is_signing, at_ms, own| {
            let mut cluster = cluster(4);
            cluster.seats[0].me = true;
            cluster.seats[0].number = 1;
            let last_trial = Some(TrialView { at_ms, can_sign: true, operators: vec![own] });
            let splits = SplitsView { is_signing, last_trial, ..SplitsView::default() };
            cluster.splits = Some(Box::new(splits));
            running(vec![cluster])
        };
        let unproven = TrialOperator { number: 1, ..TrialOperator::default() };
        let ready = TrialOperator { proven: true, ..unproven };
        let stuck = TrialOperator { sits_out: true, ..ready };
        let waits = TrialOperator { until_ms: Some(4 * EPOCH), ..stuck };
        let passes = || idle(true, EPOCH, ready.clone());
        assert!(duty_baseline(&passes()).duties);

        for (name, node, missed, expected) in [
            ("no duties", passes(), 0, Some(true)),
            ("misses one duty", passes(), 1, None),
            ("misses two duties", passes(), 2, Some(false)),
            ("can't sign", idle(true, EPOCH, unproven), 0, Some(false)),
            ("sits out until its floor", idle(true, EPOCH, waits), 0, None),
            ("sits out without an end", idle(true, EPOCH, stuck), 0, Some(false)),
            (
                "only signed before these epochs",
                idle(true, EPOCH - 1, ready.clone()),
                0,
                Some(false),
            ),
            ("before Izar", idle(false, EPOCH, ready.clone()), 0, Some(false)),
        ] {
            let window = next_window(&mut Trial::new(EPOCH), &node, false);
            let duties = vec![duty(EPOCH, false); missed];
            assert_eq!(window.succeeded(&node, &duties), expected, "{name}");
        }
    }

    #[test]
    fn guards_of_a_trial_stay_while_a_failed_version_is_put_back() {
        let stored = serde_json::json!({ "program": "hearth", "from": "0.0.1", "to": this_version(), "programs": [], "stage": "trial" });
        let replacement: Replacement = serde_json::from_value(stored).unwrap();
        for (succeeded, phase) in [(true, Phase::Idle), (false, Phase::Replacing)] {
            let memory = Memory { replacement: Some(replacement.clone()), ..Memory::default() };
            let mut updater = Updater::new(this_version(), None, true, memory, 0);
            let moment = NodeConditions {
                now_ms: 1,
                checks: false,
                previews: false,
                is_good: false,
                before: BEFORE,
            };
            updater.step(&moment, Input::Judged(Some(succeeded)));
            assert_eq!((updater.phase(), is_rollback_possible(&updater)), (phase, !succeeded));
        }
    }
}
