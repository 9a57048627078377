//! Tells a planned wait from a problem, while this node isn't signing.
//!
//! The *signing gate* is the part of slashing protection that holds back signing, for example after
//! a start. In a *planned wait*, it does so for a harmless reason, until an end time that is
//! announced once. The wait is *calm*, and raises no alert, while that time hasn't passed and
//! nothing else is wrong. This module only describes the gate's state, and has no effect on
//! signing.
//!
//! Duties during a wait count like any others, unless another client was running the validators.
//! That is expected during a *handover*, when a new cluster takes over from the validators'
//! previous client.

use hearth_api::feature::Feature;
use hearth_api::self_report::IdleReason;
use hearth_api::view::{ClusterStage, ClusterView, OperatorState, OperatorStatus};
use hearth_home::clock::format_time_of_day;
use hearth_slashing::{HistoryGap, SigningReadiness};
use hearth_text::text;
use hearth_types::{ChainSpec, Epoch, UnixMillis};

use super::ClusterState;

/// The number of epochs from a cluster's first start to its first signature: one with the previous
/// client's last attestation, two silent ones, and one for beacon nodes that report an epoch late.
const FIRST_WAIT_EPOCHS: u64 = 4;
/// A wait may overrun by this many slots, because the beacon node may still have to report on its
/// last epoch.
const REPORT_SLOTS: u64 = 4;

/// A period in which the signing gate stays closed without any sign of a problem.
#[derive(Clone, Copy, Debug)]
pub(super) struct Wait {
    cause: Cause,
    since: UnixMillis,
    /// Announced end.
    pub(super) until: UnixMillis,
    /// Whether the wait has lasted long enough to be shown. Every start has a short wait that
    /// isn't.
    is_shown: bool,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum Cause {
    /// All operators switch to new key shares.
    Switch,
    /// The cluster is new, and the validators' previous client may still have the keys.
    EarlierProgram,
    /// The signing history of this node may lack signatures. The other operators need not wait.
    OwnHistory(HistoryGap),
    /// The same for its record of used leaves, after Izar.
    OwnLeaves,
    /// All of an SSV committee's validators are new or reactivated, and start with the next epoch.
    FirstEpoch,
}

/// When a standstill ends. That is a period in which too few operators sign for the cluster to
/// work.
#[derive(Clone, Copy, Debug)]
enum Standstill {
    /// Enough operators will have finished their waits by this time.
    Until(UnixMillis),
    /// It may take longer, because the cluster also needs operators that haven't named an end time.
    AtLeastUntil(UnixMillis),
}

impl Standstill {
    const fn until(self) -> UnixMillis {
        let (Self::Until(until) | Self::AtLeastUntil(until)) = self;
        until
    }
}

impl ClusterState {
    /// Adds to the view why this node isn't signing, and whether that is planned. It also tells the
    /// duty log which periods were waits or belonged to another client. Call it for every update of
    /// the view.
    pub(in crate::status) fn show_wait(
        &mut self,
        cluster: &mut ClusterView,
        spec: Option<&ChainSpec>,
        now: UnixMillis,
    ) {
        if let Some(spec) = spec {
            self.follow_splits(cluster, spec, now);
        }

        cluster.refuses = self.refusal_reason(cluster.stage, spec, now);
        cluster.pause = None;
        cluster.resumes_ms = None;
        cluster.another_signs = false;
        let Some(spec) = spec else { return };
        self.wait = self.current_wait(cluster, spec, now);

        // Attestations only count from the epoch after the start. One in the same epoch could be
        // the last one of a client that was stopped in time.
        let old_client_still_signs = self.wait.is_some_and(|wait| {
            let next_epoch = start_of(spec, epoch_at(spec, wait.since).next());
            let is_new = wait.cause == Cause::EarlierProgram && !self.duty_log.has_attestations();
            is_new && self.duty_log.has_foreign_vote(next_epoch)
        });

        let calm_wait = self
            .wait
            .filter(|wait| !old_client_still_signs && self.is_calm(*wait, cluster, spec, now));
        if let Some(wait) = calm_wait.filter(|wait| wait.is_shown) {
            let standstill = standstill(wait, cluster);
            cluster.resumes_ms = standstill.map(|standstill| standstill.until().get());
            cluster.pause = Some(self.announcement(wait, standstill, now));
        }

        // Without its peers, this node can't tell their attestations from another client's.
        let sees_cluster = count_offline_peers(cluster) <= self.spare_operators
            && self.is_only_held_by_signing_gate();
        // In an SSV committee, doppelganger protection only holds back individual validators.
        let suspects_other_client =
            !self.is_committee() && (old_client_still_signs || self.sees_attestations());
        if calm_wait.is_none() && sees_cluster && suspects_other_client {
            cluster.another_signs = true;
            cluster.refuses =
                Some(text!("refuses.anotherSigns", reason = text!("refuses.attested")));
        }

        // Tell the duty log since when this node has been waiting on purpose.
        let since = match self.wait {
            // A switch includes a restart, so the wait began before this run noticed it.
            Some(Wait { cause: Cause::Switch, since, .. }) => start_of(spec, epoch_at(spec, since)),
            Some(wait) => wait.since,
            None => self.readiness.map_or(now, |(_, since)| since),
        };
        if calm_wait.is_some() || cluster.another_signs {
            self.duty_log.wait_period = Some(since..=now);
        }

        // During a handover, all duties so far are attributed to the previous client. But once the
        // wait overruns without any sign of that client, the missed duties are the cluster's own.
        if let Some(wait) = self.wait
            && wait.cause == Cause::EarlierProgram
        {
            let saw_old_client = old_client_still_signs || self.sees_attestations();
            let until = if saw_old_client { now } else { now.min(self.overdue_at(wait, spec)) };
            // The previous client may have been seen earlier in the overrun.
            let known_until = self.duty_log.foreign_period.as_ref().map(|period| *period.end());
            let until = known_until.map_or(until, |known| known.max(until).min(now));
            self.duty_log.foreign_period = Some(UnixMillis::new(0)..=until);
        } else if cluster.another_signs && self.duty_log.has_foreign_vote(since) {
            // A suspicion isn't enough here, because the gate may have seen the cluster's own
            // attestations from before the wait.
            self.duty_log.foreign_period = Some(since..=now);
        }
    }

    /// Cancels a handover if the history, once it's loaded, shows that the cluster has attested
    /// before.
    pub(super) fn forget_false_handover(&mut self) {
        if self.duty_log.has_attestations() {
            self.wait.take_if(|wait| wait.cause == Cause::EarlierProgram);
            self.duty_log.foreign_period = None;
        }
    }

    /// Returns the planned wait that continues or begins now, if there is one.
    fn current_wait(
        &self,
        cluster: &ClusterView,
        spec: &ChainSpec,
        now: UnixMillis,
    ) -> Option<Wait> {
        // Discard a wait that began in the future, which means that the clock was ahead.
        let known = self.wait.filter(|wait| wait.since <= now);
        let begin = |cause, until| Wait { cause, since: now, until, is_shown: false };
        if self.pauses_as_planned(now) {
            let until = self.planned_start?.at;
            let wait = known.unwrap_or_else(|| begin(Cause::Switch, until));
            return Some(Wait { cause: Cause::Switch, until, is_shown: true, ..wait });
        }

        let epoch = epoch_at(spec, now);
        if cluster.stage != ClusterStage::Active || !self.has_duties(spec, now) {
            return None;
        }
        let (readiness, _) = self.readiness?;
        if let (SigningReadiness::Ready, Some(until)) = (readiness, self.splits.sits_out_until) {
            let since = known.map_or(now, |wait| wait.since);
            return Some(Wait { cause: Cause::OwnLeaves, since, until, is_shown: true });
        }
        if readiness.is_wait_over() || matches!(readiness, SigningReadiness::Watching { .. }) {
            // The first epoch can only be the next one. A later epoch comes from a clock that was
            // ahead.
            let first = self.tenures.first_epoch().filter(|first| *first == epoch.next());
            if let Some(first) = first {
                return Some(Wait {
                    is_shown: true,
                    ..begin(Cause::FirstEpoch, start_of(spec, first))
                });
            }
        }

        // Otherwise the cause is a gap in the signing history, or a check that is still running.
        // `last` is the last epoch that the gate will wait for.
        let known =
            known.filter(|wait| !matches!(wait.cause, Cause::FirstEpoch | Cause::OwnLeaves));
        let (gap, last) = match readiness {
            SigningReadiness::Waiting { gap, last } if is_harmless(gap) => (Some(gap), Some(last)),
            SigningReadiness::Asking { last, .. } => (None, Some(last)),
            SigningReadiness::Watching { .. } => (None, None),
            _ => return None,
        };

        // After Izar, silence proves nothing, so there's no wait for a previous client.
        let may_be_new = spec.has_bls_duties_in(epoch)
            && matches!(gap, None | Some(HistoryGap::New | HistoryGap::Foreign));
        let wait = match known {
            Some(wait) => wait,
            None if may_be_new && !self.is_committee() && !self.duty_log.has_attestations() => {
                let first = epoch.saturating_add(FIRST_WAIT_EPOCHS);
                begin(Cause::EarlierProgram, start_of(spec, first))
            }
            None => {
                let first = last?.next();
                // A later end comes from a clock that was ahead.
                if first > epoch.next().saturating_add(FIRST_WAIT_EPOCHS) {
                    return None;
                }
                begin(
                    Cause::OwnHistory(gap.unwrap_or(HistoryGap::Restarted)),
                    start_of(spec, first),
                )
            }
        };

        // The operators of a new cluster start a few seconds apart. Those that announce the wait
        // first would look like an outage to a node that doesn't show its own wait yet.
        let is_shared =
            wait.cause == Cause::EarlierProgram && cluster.seats.iter().any(is_waiting_peer);
        Some(Wait { is_shown: wait.is_shown || cluster.refuses.is_some() || is_shared, ..wait })
    }

    /// Whether a wait needs no alert: it's on schedule, enough operators are there, and nothing
    /// else keeps this node from signing.
    fn is_calm(
        &self,
        wait: Wait,
        cluster: &ClusterView,
        spec: &ChainSpec,
        now: UnixMillis,
    ) -> bool {
        // During a switch, the nodes restart and reject each other for a while, so the checks below
        // don't apply.
        if self.pauses_as_planned(now) {
            return true;
        }

        let has_enough_peers = match wait.cause {
            // The user isn't responsible for the other operators of an SSV committee.
            _ if self.is_committee() => true,
            Cause::Switch | Cause::EarlierProgram | Cause::FirstEpoch => {
                count_offline_peers(cluster) <= self.spare_operators
            }
            // The others have to sign without this node, so it uses up one of the spare operators.
            Cause::OwnHistory(_) | Cause::OwnLeaves => {
                count_failing_peers(cluster) <= self.spare_operators.saturating_sub(1)
            }
        };
        let has_operators = has_enough_peers && self.rejecting.len() <= self.spare_operators;
        now < self.overdue_at(wait, spec) && has_operators && self.is_only_held_by_signing_gate()
    }

    fn overdue_at(&self, wait: Wait, spec: &ChainSpec) -> UnixMillis {
        let report_ms =
            if self.sees_attestations() { 0 } else { REPORT_SLOTS.saturating_mul(spec.slot_ms()) };
        wait.until.saturating_add(report_ms)
    }

    /// The text that tells the user why the node is waiting, and until when.
    fn announcement(&self, wait: Wait, standstill: Option<Standstill>, now: UnixMillis) -> String {
        let time = match standstill {
            Some(Standstill::AtLeastUntil(until)) => {
                text!("health.orLater", time = format_time_of_day(until, now))
            }
            Some(Standstill::Until(until)) => format_time_of_day(until, now),
            None => format_time_of_day(wait.until, now),
        };
        let gap = match wait.cause {
            Cause::Switch => return text!("health.plannedPause", time),
            Cause::EarlierProgram => return text!("health.firstWait", time),
            Cause::FirstEpoch => return text!("health.firstEpoch", time),
            Cause::OwnHistory(gap) => self.describe_gap(gap),
            Cause::OwnLeaves => text!("historyGap.leaves"),
        };
        match standstill {
            None => text!("health.ownWait", time, gap),
            Some(_) if self.is_committee() => text!("health.committeeWait", time, gap),
            Some(_) => text!("health.clusterWait", time, gap),
        }
    }

    /// Whether nothing but the signing gate keeps this node from signing.
    pub(super) fn is_only_held_by_signing_gate(&self) -> bool {
        self.duplicate.is_none() && self.obstacles.is_empty()
    }

    /// Describes why the signing history may lack signatures. An SSV committee gets a different
    /// text, because its operators can't confirm each other's signing histories.
    pub(super) fn describe_gap(&self, gap: HistoryGap) -> String {
        match gap {
            HistoryGap::Paused | HistoryGap::Restarted if self.is_committee() => {
                text!("historyGap.paused")
            }
            _ => gap.to_string(),
        }
    }

    /// Whether this is an SSV committee.
    pub(in crate::status) fn is_committee(&self) -> bool {
        self.features.contains(&Feature::OperatorKey)
    }

    /// Whether doppelganger protection has seen attestations on chain in epochs that should be
    /// silent.
    const fn sees_attestations(&self) -> bool {
        matches!(self.readiness, Some((SigningReadiness::Watching { attested: true }, _)))
    }
}

/// Whether a gap in the signing history is the result of something ordinary that the user did. New
/// key shares (`Renewed`) are only harmless in a planned switch, which is handled separately.
const fn is_harmless(gap: HistoryGap) -> bool {
    use HistoryGap::{
        Foreign, Forgotten, Gone, Moved, New, Older, Paused, Renewed, Restarted, Restored, Shared,
    };
    match gap {
        New | Foreign | Moved | Restored | Paused | Restarted => true,
        Gone | Older | Forgotten | Shared | Renewed => false,
    }
}

/// Returns the standstill that this node's wait causes. `None` if, as far as this node knows, the
/// other operators can sign without it.
fn standstill(wait: Wait, cluster: &ClusterView) -> Option<Standstill> {
    if !matches!(wait.cause, Cause::OwnHistory(_) | Cause::OwnLeaves) {
        return Some(Standstill::Until(wait.until));
    }
    // Anyone can form a committee whose other operators never run, so this is not reported for
    // customers' committees.
    if cluster.for_customers {
        return None;
    }

    // The subtraction fails, and there is no standstill, if the others are enough on their own.
    let others = || cluster.seats.iter().filter(|seat| !seat.me);
    let signing = others().filter(|seat| !seat.is_absent()).count();
    let lacking_besides_this_node =
        usize::from(cluster.needed).checked_sub(signing.saturating_add(1))?;

    // The cluster resumes with the missing operators that will be back first.
    let mut ends: Vec<u64> =
        others().filter_map(|seat| seat.self_report.as_ref()?.until_ms).collect();
    ends.sort_unstable();
    ends.truncate(lacking_besides_this_node);
    // A peer's report can only delay the end. It's never earlier than the end of this node's own
    // wait.
    let until = ends.iter().copied().map(UnixMillis::new).fold(wait.until, UnixMillis::max);
    let is_known = ends.len() == lacking_besides_this_node;
    Some(if is_known { Standstill::Until(until) } else { Standstill::AtLeastUntil(until) })
}

fn count_offline_peers(cluster: &ClusterView) -> usize {
    cluster.seats.iter().filter(|seat| !seat.me && seat.state == OperatorState::Offline).count()
}

/// Counts the other operators that aren't signing, except those in a planned wait of their own.
fn count_failing_peers(cluster: &ClusterView) -> usize {
    let seats = cluster.seats.iter();
    seats.filter(|seat| !seat.me && seat.is_absent() && !is_waiting_peer(seat)).count()
}

/// Whether this is another operator that reports a planned wait.
fn is_waiting_peer(seat: &OperatorStatus) -> bool {
    let reason = seat.self_report.as_ref().map(|report| report.reason);
    !seat.me && matches!(reason, Some(IdleReason::SlashingProtection | IdleReason::OtherProgram))
}

pub(super) fn epoch_at(spec: &ChainSpec, time: UnixMillis) -> Epoch {
    spec.epoch_of(spec.slot_at(time).unwrap_or_default())
}

fn start_of(spec: &ChainSpec, epoch: Epoch) -> UnixMillis {
    spec.slot_start(spec.first_slot(epoch))
}

#[cfg(test)]
mod tests;
