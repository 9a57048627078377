//! Follows one problem over time, and decides when its alert starts, changes severity and ends.
//!
//! A problem is *flapping* if it keeps coming back. Its alert then stays open for longer, instead
//! of starting and ending each time. An alert is *recalled* if it was open before the node
//! restarted, and the node hasn't seen the problem since.

use std::collections::VecDeque;

use hearth_api::alerts::{Alert, Severity};
use hearth_api::view::NodeView;
use hearth_text::text;
use hearth_types::MINUTE_MS;

use super::definition::CostOfWaiting;
use super::engine::{AlertVerdict, Cause, Finding};
use super::finality::MissCost;
use super::recalled::{is_too_early_to_tell, time_to_rediscover_ms};
use super::ssv::SsvReports;
use super::stake::has_further_request;
use super::table::definition_with;
use super::why::describe_rule;
use super::{Definition, definition};

/// A problem is flapping if it has [`FLAPPING_TIMES`] alerts within this time.
const FLAPPING_MS: u64 = 60 * MINUTE_MS;
const FLAPPING_TIMES: usize = 3;
/// How long a flapping problem must be gone before its alert ends.
const FLAPPING_CLEAR_MS: u64 = 30 * MINUTE_MS;

/// Change of an alert.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Transition {
    /// The alert started.
    Raised(Alert),
    /// The alert's severity changed.
    Changed(Alert),
    /// The alert ended.
    Resolved(Alert),
}

/// The state of one problem. All times are in Unix milliseconds.
#[derive(Debug, Default)]
pub(super) struct Track {
    /// Since when the problem has been present without interruption.
    bad_since: Option<u64>,
    /// Since when the problem has been gone, while its alert is still open.
    good_since: Option<u64>,
    /// Since when the problem has been more severe than its alert says.
    worse_since: Option<u64>,
    /// Since when the problem has been less severe than its alert says.
    better_since: Option<u64>,
    /// When the alert became more severe, within the last [`FLAPPING_MS`].
    rises: VecDeque<u64>,
    /// Whether the alert's severity keeps going up and down.
    is_unsteady: bool,
    alert: Option<Alert>,
    /// When the problem's alerts started, within the last [`FLAPPING_MS`].
    alert_starts: VecDeque<u64>,
    /// The start and end of each occurrence that raised no alert, within the last [`FLAPPING_MS`].
    short_episodes: VecDeque<(u64, u64)>,
    /// Whether the problem keeps coming back.
    flapping: bool,
    /// Whether the alert is from before a restart, and the node hasn't seen the problem since.
    is_recalled: bool,
}

impl Track {
    pub(super) const fn alert(&self) -> Option<&Alert> {
        self.alert.as_ref()
    }

    /// Returns the alert, reworded for a chain that isn't finalizing. Missed duties cost more then,
    /// because of the inactivity leak.
    pub(super) fn alert_during_leak(&self) -> Option<Alert> {
        let mut alert = self.alert.clone()?;
        let Definition { text, waiting, .. } = definition_with(&alert.kind, MissCost::Leak);
        if matches!(waiting, CostOfWaiting::Misses) {
            alert.text = self.with_recurrence(text);
        }
        Some(alert)
    }

    /// Whether this problem has an alert that can explain other problems. A flapping problem only
    /// explains them while it's present.
    pub(super) fn explains(&self) -> bool {
        self.alert
            .as_ref()
            .is_some_and(|alert| !self.flapping || alert.recovering_since_ms.is_none())
    }

    /// Creates the track for an alert that was open before the node restarted.
    pub(super) fn recalled(now_ms: u64, alert: Alert) -> Self {
        let mut track = Self { alert: Some(alert), ..Self::default() };
        track.recall(now_ms);
        track
    }

    /// Marks the alert as recalled. It's shown as recovering until the node sees the problem again.
    pub(super) fn recall(&mut self, now_ms: u64) {
        self.restart_timers();
        if let Some(alert) = &mut self.alert {
            alert.recovering_since_ms = Some(now_ms);
            self.is_recalled = true;
        }
    }

    /// Stops treating the alert as recalled, so that it can end after its normal delay.
    pub(super) const fn confirm(&mut self) {
        self.is_recalled = false;
    }

    /// Whether the alert is recalled, and the view can't show yet that the problem is over.
    pub(super) fn awaits_evidence(&self, view: &NodeView, ssv: &SsvReports) -> bool {
        self.is_recalled
            && self.alert.as_ref().is_some_and(|alert| is_too_early_to_tell(alert, view, ssv))
    }

    /// Forgets how long the problem has been present, gone, worse or better.
    pub(super) const fn restart_timers(&mut self) {
        self.bad_since = None;
        self.good_since = None;
        self.worse_since = None;
        self.better_since = None;
    }

    /// Applies the latest finding about this problem. Returns how the alert has changed, if it has.
    pub(super) fn step(&mut self, now_ms: u64, mut finding: Finding) -> Option<Transition> {
        self.prune_history(now_ms);
        if self.flapping {
            finding.delays.clear_ms = finding.delays.clear_ms.max(FLAPPING_CLEAR_MS);
        }

        match finding.verdict {
            AlertVerdict::Unknown => None,
            AlertVerdict::Between => {
                self.bad_since = None;
                self.good_since = None;
                self.is_recalled = false;
                self.alert.as_mut()?.recovering_since_ms = None;
                None
            }
            AlertVerdict::Bad => self.handle_present(now_ms, finding),
            AlertVerdict::Good => {
                if let Some(since) = self.bad_since.take()
                    && self.alert.is_none()
                {
                    self.short_episodes.push_back((since, now_ms));
                }
                let has_subject = true;
                self.resolve_after(now_ms, finding.delays.clear_ms, has_subject)
            }
        }
    }

    /// Handles a finding in which the problem is present: updates the open alert, or starts one.
    fn handle_present(&mut self, now_ms: u64, mut finding: Finding) -> Option<Transition> {
        self.good_since = None;
        let since = *self.bad_since.get_or_insert(now_ms);
        let has_lasted = now_ms.saturating_sub(since) >= finding.delays.raise_ms;
        if self.is_recalled && !has_lasted {
            // This may only be a side effect of starting up, such as an operator that isn't
            // connected yet.
            return None;
        }
        self.is_recalled = false;

        if let Some(alert) = &self.alert {
            let before = alert.severity;
            // The user is notified when an alert starts or becomes more severe. If a new request
            // about the stake doesn't raise the severity, a new start time triggers a notification.
            let starts_again =
                finding.severity <= before && has_further_request(&alert.kind, &finding);
            let since_ms = if starts_again { now_ms } else { alert.since_ms };
            finding.severity = self.debounce_severity(now_ms, before, &finding);
            let alert = self.build_alert(finding, since_ms);
            self.alert = Some(alert.clone());
            return (alert.severity != before).then_some(Transition::Changed(alert));
        }

        let adds_up = self.adds_up(now_ms, since, &finding);
        if finding.explained || !(has_lasted || adds_up) {
            return None;
        }

        self.alert_starts.push_back(now_ms);
        self.flapping = adds_up || self.alert_starts.len() >= FLAPPING_TIMES;
        let alert = self.build_alert(finding, since);
        self.alert = Some(alert.clone());
        Some(Transition::Raised(alert))
    }

    /// Returns the severity to show for an alert whose severity was `before`.
    ///
    /// The user is notified of every rise, so a rise must last as long as a new problem would. A
    /// drop applies at once, unless the severity keeps going up and down.
    fn debounce_severity(&mut self, now_ms: u64, before: Severity, finding: &Finding) -> Severity {
        let is_worse = finding.severity > before;
        let is_better = finding.severity < before;
        if !is_worse {
            self.worse_since = None;
        }
        if !is_better {
            self.better_since = None;
        }

        if is_worse {
            let since = *self.worse_since.get_or_insert(now_ms);
            if now_ms.saturating_sub(since) < finding.delays.raise_ms {
                return before;
            }
            self.rises.push_back(now_ms);
            self.is_unsteady |= self.rises.len() >= FLAPPING_TIMES;
        } else if is_better && self.is_unsteady {
            let since = *self.better_since.get_or_insert(now_ms);
            if now_ms.saturating_sub(since) < FLAPPING_CLEAR_MS {
                return before;
            }
            self.rises.clear();
            self.is_unsteady = false;
        }
        finding.severity
    }

    /// Call this when the thing that the problem is about no longer exists. The alert ends without
    /// the finding's delay, but a flapping problem still waits, because it may be back soon.
    pub(super) fn handle_subject_gone(&mut self, now_ms: u64) -> Option<Transition> {
        self.prune_history(now_ms);
        self.bad_since = None;
        let clear_ms = if self.flapping { FLAPPING_CLEAR_MS } else { 0 };
        let has_subject = false;
        self.resolve_after(now_ms, clear_ms, has_subject)
    }

    /// Whether there is nothing left to store.
    pub(super) fn is_empty(&self) -> bool {
        self.alert.is_none() && self.alert_starts.is_empty()
    }

    /// Marks the alert as recovering, and ends it once the problem has been gone for `clear_ms`. A
    /// recalled alert may have to wait longer. `has_subject` is whether the thing that the problem
    /// is about still exists.
    fn resolve_after(
        &mut self,
        now_ms: u64,
        clear_ms: u64,
        has_subject: bool,
    ) -> Option<Transition> {
        self.worse_since = None;
        self.better_since = None;
        let alert = self.alert.as_mut()?;
        let since = *self.good_since.get_or_insert(now_ms);
        alert.recovering_since_ms = Some(since);
        let rediscovery_ms =
            if self.is_recalled { time_to_rediscover_ms(alert, has_subject) } else { 0 };
        if now_ms.saturating_sub(since) < clear_ms.max(rediscovery_ms) {
            return None;
        }

        self.good_since = None;
        self.rises.clear();
        self.is_unsteady = false;
        self.is_recalled = false;
        if std::mem::take(&mut self.flapping) {
            self.alert_starts.clear();
            self.short_episodes.clear();
        }
        let alert = self.alert.take()?;
        Some(Transition::Resolved(Alert { resolved_ms: Some(now_ms), ..alert }))
    }

    /// Whether several occurrences, each too short for an alert, add up to one. This only applies
    /// to beacon nodes, because every restart of a beacon node costs duties.
    fn adds_up(&self, now_ms: u64, since: u64, finding: &Finding) -> bool {
        let is_about_beacon_node =
            matches!(finding.cause, Cause::NoBeaconNode | Cause::BeaconNodeDown(_));
        let before = self
            .short_episodes
            .iter()
            .map(|(from, until)| until.saturating_sub(*from))
            .sum::<u64>();
        is_about_beacon_node
            && self.short_episodes.len() + 1 >= FLAPPING_TIMES
            && before.saturating_add(now_ms.saturating_sub(since)) >= finding.delays.raise_ms
    }

    fn build_alert(&self, finding: Finding, since_ms: u64) -> Alert {
        let Finding { kind, cluster, severity, delays, .. } = finding;
        let Definition { title, text, action, .. } = definition(&kind);
        Alert {
            why: describe_rule(&kind, delays),
            rests: None,
            kind,
            cluster,
            severity,
            since_ms,
            recovering_since_ms: None,
            resolved_ms: None,
            title,
            text: self.with_recurrence(text),
            action,
            steps: Vec::new(),
            waiting: String::new(),
            cause: None,
        }
    }

    /// Adds a remark to `text` if the problem is flapping.
    fn with_recurrence(&self, text: String) -> String {
        if self.flapping { text!("alert.recurring", text) } else { text }
    }

    /// Drops the history that is older than [`FLAPPING_MS`].
    fn prune_history(&mut self, now_ms: u64) {
        let is_old = |at: u64| at.saturating_add(FLAPPING_MS) < now_ms;
        for times in [&mut self.alert_starts, &mut self.rises] {
            while times.front().is_some_and(|at| is_old(*at)) {
                times.pop_front();
            }
        }
        while self.short_episodes.front().is_some_and(|(_, until)| is_old(*until)) {
            self.short_episodes.pop_front();
        }
    }
}
