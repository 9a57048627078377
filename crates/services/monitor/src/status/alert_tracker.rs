//! Tracks the current alerts for the status task.
//!
//! [`AlertEngine`] decides when an alert begins and ends, and most methods here just pass facts on
//! to it. This module adds snoozing and muting, and each alert's runbook (its troubleshooting
//! steps).

use std::collections::{BTreeMap, BTreeSet};

use hearth_api::alerts::{Alert, SetCauseRequest, SnoozeRequest, Suppression};
use hearth_api::commands::AlertsReply;
use hearth_api::duty::DutyRecord;
use hearth_api::error::UiError;
use hearth_api::runbook::RunbookStep;
use hearth_api::view::{NodeView, StartStep};
use hearth_beacon::DRAFT_MISMATCH;
use hearth_duties::DutyEvent;
use hearth_status::{
    Absence, AlertEngine, FeeEvent, IzarPlans, Situation, SsvCopy, SsvStatus, Transition,
    describe_cost_of_waiting, runbook,
};
use hearth_text::text;
use hearth_types::system::System;
use hearth_types::{ClusterId, DAY_MS, DutyKind, ShareIndex, ValidatorIndex};

/// Longest snooze: a week.
const MAX_SNOOZE_MS: u64 = 7 * DAY_MS;

/// Current alerts and their suppression.
#[derive(Debug, Default)]
pub(super) struct AlertTracker {
    engine: AlertEngine,
    /// End of each snooze, by the alert's key.
    snoozed: BTreeMap<String, u64>,
    /// Codes of muted kinds.
    muted: Vec<String>,
    /// By alert key: the troubleshooting steps, and a sentence about the cost of putting them off.
    runbooks: BTreeMap<String, (Vec<RunbookStep>, String)>,
    /// Ended alerts that are not in the history yet.
    unsaved: Vec<Alert>,
    /// The time of the last update.
    now_ms: u64,
}

impl AlertTracker {
    /// Creates a tracker with the alerts that were still active at the end of the previous run.
    pub(super) fn recall(now_ms: u64, alerts: Vec<Alert>) -> Self {
        let mut tracker = Self::default();
        tracker.engine.recall(now_ms, alerts);
        tracker
    }

    /// Records that a cluster has stopped. Its alerts are kept until it starts again.
    pub(super) fn close(&mut self, now_ms: u64, cluster: ClusterId) {
        self.engine.suspend_cluster(now_ms, cluster);
    }

    /// Ends the alerts of a cluster that has been replaced, for example to change its operators.
    pub(super) fn end_replaced(&mut self, cluster: ClusterId) {
        self.engine.end_replaced(cluster);
    }

    /// Records a duty's result.
    pub(super) fn record_duty(&mut self, duty: &DutyRecord) {
        self.engine.record_duty(duty);
    }

    /// Records the operators that signed a duty.
    pub(super) fn record_signers(&mut self, duty: &DutyRecord) {
        self.engine.record_signers(duty);
    }

    /// Records the peers that took no part in the failed consensus on an attestation.
    pub(super) fn record_unheard_peers(&mut self, cluster: ClusterId, unheard: &[ShareIndex]) {
        self.engine.record_unheard(cluster, unheard);
    }

    /// Records an event if it is about proposer preferences or the fees of a block.
    pub(super) fn record_fee_event(&mut self, now_ms: u64, cluster: ClusterId, report: &DutyEvent) {
        let (duty, event) = match report {
            DutyEvent::OtherPreferences {
                duty,
                operator,
                reason,
                is_conflict: true,
                has_quorum,
            } => {
                let seat = operator.share().get();
                (duty, FeeEvent::Conflict { seat, detail: reason.clone(), has_quorum: *has_quorum })
            }
            DutyEvent::PreferencesMissing { duty } => (duty, FeeEvent::PreferencesMissing),
            DutyEvent::Finished { duty, failure, .. }
                if duty.kind == DutyKind::ProposerPreferences =>
            {
                (duty, FeeEvent::PreferencesFinished { is_published: failure.is_none() })
            }
            DutyEvent::Finished { duty, failure, fetched_ms, .. }
                if duty.kind == DutyKind::Proposer =>
            {
                let is_unfit =
                    failure.as_ref().is_some_and(|it| it.detail.contains(DRAFT_MISMATCH));
                if !is_unfit && fetched_ms.is_none() {
                    return;
                }
                (duty, FeeEvent::BlockBuilt { fits: !is_unfit })
            }
            DutyEvent::WrongFeeRecipient { duty, paid, expected } => {
                (duty, FeeEvent::WrongRecipient { paid: *paid, expected: *expected })
            }
            _ => return,
        };
        self.engine.record_fee_event(now_ms, cluster, duty.slot, event);
    }

    /// Records why the signer refused an attestation.
    pub(super) fn record_refusal(&mut self, cluster: ClusterId, reason: &str) {
        self.engine.record_refusal(cluster, reason);
    }

    /// Records whether this node signs nothing for a cluster because of a planned wait.
    pub(super) fn set_planned_pause(&mut self, cluster: ClusterId, is_planned: bool) {
        self.engine.set_planned_pause(cluster, is_planned);
    }

    /// Records the validators that the cluster has stopped signing for, because a doppelganger is
    /// signing for them.
    pub(super) fn set_stopped(&mut self, cluster: ClusterId, validators: BTreeSet<ValidatorIndex>) {
        self.engine.set_stopped(cluster, validators);
    }

    /// Records how far the node has got with starting up.
    pub(super) fn set_start_step(&mut self, step: StartStep) {
        self.engine.set_start_step(step);
    }

    /// Records this node's latest downtime.
    pub(super) fn record_absence(&mut self, absence: Absence) {
        self.engine.record_absence(absence);
    }

    /// Forgets the latest downtime, because it has turned out that the node was running.
    pub(super) fn drop_absence(&mut self) {
        self.engine.drop_absence();
    }

    /// Stores what will become of the user's validators at Izar.
    pub(super) fn set_izar_plans(&mut self, plans: IzarPlans) {
        self.engine.set_izar_plans(plans);
    }

    /// Stores the state of the SSV accounts that the user follows.
    pub(super) fn set_ssv_status(&mut self, status: SsvStatus) {
        self.engine.set_ssv_status(status);
    }

    /// Stores the user's validators whose key shares have also been registered with SSV for another
    /// validator.
    pub(super) fn set_ssv_copies(&mut self, copies: Vec<SsvCopy>) {
        self.engine.set_ssv_copies(copies);
    }

    /// Stores why a search for copied key shares has failed.
    pub(super) fn fail_ssv_copies(&mut self, reason: String) {
        self.engine.record_ssv_copies_error(reason);
    }

    /// Stores the names that SSV operators have given themselves.
    pub(super) fn set_ssv_names(&mut self, names: BTreeMap<u64, String>) {
        self.engine.set_ssv_names(names);
    }

    /// Stores whether the node knows which of a cluster's validators are registered with SSV.
    pub(super) fn set_ssv_known(&mut self, cluster: ClusterId, is_read: bool) {
        self.engine.set_ssv_registry_read(cluster, is_read);
    }

    /// Stores the connections to a cluster that this node rejected in the last minute.
    pub(super) fn store_rejections(
        &mut self,
        cluster: ClusterId,
        count: u32,
        source: Option<String>,
    ) {
        self.engine.store_rejections(cluster, count, source);
    }

    /// Updates the alerts from the view, which also lists the muted kinds. This sets the operators'
    /// states in the view as well.
    pub(super) fn update(&mut self, now_ms: u64, view: &mut NodeView) {
        self.engine.set_operator_states(now_ms, view);
        for transition in self.engine.update(now_ms, view) {
            if let Transition::Resolved(alert) = transition {
                self.unsaved.push(alert);
            }
        }
        self.write_runbooks(view);
        self.now_ms = now_ms;
        self.muted = view.telling.muted.clone();

        // Drop the snoozes that have expired or whose alert has ended. The keys of `runbooks` are
        // exactly the current alerts.
        self.snoozed.retain(|key, until_ms| *until_ms > now_ms && self.runbooks.contains_key(key));
    }

    /// Rebuilds each current alert's runbook, because the steps depend on the state of the node.
    fn write_runbooks(&mut self, view: &NodeView) {
        let steps = |alert: Alert| {
            let cluster = view.clusters.iter().find(|cluster| Some(cluster.id) == alert.cluster);
            let situation = Situation {
                view,
                cluster,
                over: alert.recovering_since_ms.is_some(),
                stopped_at: alert.cluster.and_then(|cluster| self.engine.stopped_at(cluster)),
                system: System::THIS,
            };
            (
                alert.key(),
                (
                    runbook(&alert.kind, &situation),
                    describe_cost_of_waiting(&alert.kind, &situation),
                ),
            )
        };
        self.runbooks = self.engine.current().into_iter().map(steps).collect();
    }

    /// Adds alerts that ended before this start, newest first.
    pub(super) fn add_past(&mut self, past: Vec<Alert>) {
        self.engine.add_past(past);
    }

    /// Takes the ended alerts that still have to be written to the history.
    pub(super) fn take_unsaved(&mut self) -> Vec<Alert> {
        std::mem::take(&mut self.unsaved)
    }

    /// Current alerts, worst first and suppressed ones last.
    pub(super) fn current(&self) -> Vec<Alert> {
        let mut alerts = self.engine.current();
        for alert in &mut alerts {
            if let Some((steps, waiting)) = self.runbooks.get(&alert.key()) {
                alert.steps = steps.clone();
                alert.waiting = waiting.clone();
            }
            alert.rests = match self.snoozed.get(&alert.key()) {
                Some(until_ms) => Some(Suppression::Snoozed { until_ms: *until_ms }),
                None if self.muted.contains(&alert.kind.code()) => Some(Suppression::Muted),
                None => None,
            };
        }
        alerts.sort_by_key(Alert::is_resting);
        alerts
    }

    /// Lists the current alerts, and up to `past` ended ones.
    pub(super) fn reply(&self, past: u32) -> AlertsReply {
        let most = usize::try_from(past).unwrap_or(usize::MAX);
        AlertsReply {
            current: self.current(),
            past: self.engine.past().take(most).cloned().collect(),
        }
    }

    /// Stores the cause of an ended alert.
    pub(super) fn set_cause(&mut self, request: &SetCauseRequest) -> Result<(), UiError> {
        let unknown = || UiError::value_refused(text!("alerts.unknown"));
        let alert = self.engine.set_cause(request).ok_or_else(unknown)?;
        self.unsaved.push(alert.clone());
        Ok(())
    }

    /// Snoozes an alert, or ends its snooze.
    pub(super) fn snooze(&mut self, request: &SnoozeRequest) -> Result<(), UiError> {
        let SnoozeRequest { kind, cluster, until_ms } = request;
        let subject = kind.subject(*cluster);
        let is_requested = |alert: &&Alert| alert.kind.subject(alert.cluster) == subject;
        let alerts = self.engine.current();
        let already_ended = || UiError::value_refused(text!("alerts.ended"));
        let key = alerts.iter().find(is_requested).ok_or_else(already_ended)?.key();

        match until_ms {
            None => self.snoozed.remove(&key),
            Some(until_ms) => {
                let latest = self.now_ms.saturating_add(MAX_SNOOZE_MS);
                self.snoozed.insert(key, *until_ms.min(&latest))
            }
        };
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use hearth_api::alerts::{AlertKind, Severity};
    use hearth_api::channels::NotificationSettings;
    use hearth_api::view::FailedCluster;
    use hearth_status::{Machine, checks};

    use super::*;

    fn low_disk(now_ms: u64) -> NodeView {
        let machine = Machine { free_mib: Some(900), ..Machine::default() };
        let mut view = NodeView { at_ms: now_ms, ..NodeView::default() };
        view.checks = checks(&view, &machine);
        view
    }

    fn rests(tracker: &AlertTracker) -> Option<Suppression> {
        tracker.current().first().unwrap().rests
    }

    #[test]
    fn alert_can_be_snoozed_woken_and_muted() {
        let mut tracker = AlertTracker::default();
        tracker.update(1_000, &mut low_disk(1_000));
        // Other values do not make it another alert.
        let kind = AlertKind::DiskLow { free_mib: 912, full_in_days: Some(1) };
        let until = |until_ms| SnoozeRequest { kind: kind.clone(), cluster: None, until_ms };
        assert_eq!(rests(&tracker), None);
        tracker.snooze(&until(Some(5_000))).unwrap();
        assert_eq!(rests(&tracker), Some(Suppression::Snoozed { until_ms: 5_000 }));
        tracker.update(5_000, &mut low_disk(5_000));
        assert_eq!(rests(&tracker), None, "the snooze has ended");
        tracker.snooze(&until(Some(u64::MAX))).unwrap();
        assert_eq!(rests(&tracker), Some(Suppression::Snoozed { until_ms: 5_000 + MAX_SNOOZE_MS }));
        tracker.snooze(&until(None)).unwrap();
        assert_eq!(rests(&tracker), None, "woken");
        let telling = NotificationSettings {
            muted: vec!["disk_low".into()],
            ..NotificationSettings::default()
        };
        tracker.update(6_000, &mut NodeView { telling, ..low_disk(6_000) });
        assert_eq!(rests(&tracker), Some(Suppression::Muted));
        tracker.update(7_000, &mut NodeView::default());
        assert!(tracker.snooze(&until(Some(9_000))).is_err(), "there is none");
    }

    #[test]
    fn alert_has_steps_and_once_ended_a_cause() {
        let mut tracker = AlertTracker::default();
        tracker.update(1_000, &mut low_disk(1_000));
        let alert = tracker.current().remove(0);
        assert_eq!(
            alert.steps.last().and_then(|step| step.done),
            Some(false),
            "the disk is still full"
        );
        let request = |since_ms| SetCauseRequest {
            kind: alert.kind.clone(),
            cluster: None,
            since_ms,
            cause: " Logs\nfilled it. ".into(),
        };
        assert!(tracker.set_cause(&request(1_000)).is_err(), "it lasts");
        tracker.update(2_000, &mut NodeView::default());
        assert_eq!(tracker.take_unsaved().remove(0).cause, None);
        assert!(tracker.set_cause(&request(999)).is_err(), "another alert");
        tracker.set_cause(&request(1_000)).unwrap();
        let stored = tracker.take_unsaved();
        assert_eq!(stored, tracker.reply(1).past);
        assert_eq!(stored[0].cause.as_deref(), Some("Logs filled it."));
        assert!(tracker.take_unsaved().is_empty());
    }

    #[test]
    fn critical_alert_comes_first_and_cannot_be_muted() {
        let mut tracker = AlertTracker::default();
        let mut view = low_disk(1_000);
        view.left_out =
            vec![FailedCluster { folder: "f".into(), reason: "r".into(), cluster: None }];
        view.telling.muted = vec!["disk_low".into(), "left_out".into()];
        tracker.update(1_000, &mut view);
        let alerts = tracker.current();
        let seen: Vec<_> =
            alerts.iter().map(|alert| (alert.severity, alert.is_resting())).collect();
        assert_eq!(seen, [(Severity::Critical, false), (Severity::Warning, true)]);
    }
}
