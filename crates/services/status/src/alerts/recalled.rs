//! Restores the alerts that were open before the node restarted, which the code calls *recalled*
//! alerts. Each one continues if its problem still exists, and is otherwise resolved exactly once.
//!
//! A node that has just started hasn't seen any problems yet. So a recalled alert stays open until
//! the node knows about its subject (such as its cluster), and has had time to see the problem
//! again.

use hearth_api::alerts::Alert;
use hearth_api::view::{ClusterView, NodeState, NodeView};
use hearth_types::{ClusterId, MINUTE_MS};

use super::AlertEngine;
use super::definition::Recall;
use super::engine::{Cause, Finding};
use super::ssv::SsvReports;
use super::table::definition;
use super::track::Track;

/// How long a running node needs to connect and take its measurements.
const SETTLING_MS: u64 = 2 * MINUTE_MS;
/// Long enough for a single validator to have eight duties, and for requests to a beacon node to be
/// repeated.
const WITH_DUTIES_MS: u64 = 60 * MINUTE_MS;
/// Long enough for a forecast of the free disk space, which needs six hours of samples.
const WITH_FORECAST_MS: u64 = 7 * 60 * MINUTE_MS;

impl AlertEngine {
    /// Adds the alerts that had not ended before this start. Must be called before
    /// [`Self::update`].
    pub fn recall(&mut self, now_ms: u64, alerts: Vec<Alert>) {
        for alert in alerts {
            let cause = Cause::Recalled(alert.kind.subject(alert.cluster));
            self.tracks.insert(cause, Track::recalled(now_ms, alert));
        }
    }

    /// Call this when a cluster stops. Its alerts are treated as recalled, so they stay open until
    /// it starts again.
    pub fn suspend_cluster(&mut self, now_ms: u64, cluster: ClusterId) {
        let is_affected =
            |track: &&mut Track| track.alert().is_some_and(|alert| alert.cluster == Some(cluster));
        self.tracks.values_mut().filter(is_affected).for_each(|track| track.recall(now_ms));
    }

    /// Lets the alerts of a cluster end when a cluster change has replaced it. That cluster will
    /// never start again, so its alerts no longer count as recalled.
    pub fn end_replaced(&mut self, cluster: ClusterId) {
        let is_affected =
            |track: &&mut Track| track.alert().is_some_and(|alert| alert.cluster == Some(cluster));
        self.tracks.values_mut().filter(is_affected).for_each(Track::confirm);
    }

    /// If a recalled alert has the same subject as `finding`, moves it to the finding's cause, so
    /// that the alert continues.
    pub(super) fn adopt_recalled(&mut self, finding: &Finding) {
        // Return early if there are no recalled alerts. This runs for every finding, and an
        // operator with many committees has thousands of them.
        let first_recalled = self.tracks.range(Cause::Recalled(String::new())..).next();
        if !matches!(first_recalled, Some((Cause::Recalled(_), _))) {
            return;
        }
        let subject = finding.kind.subject(finding.cluster);
        if let Some(track) = self.tracks.remove(&Cause::Recalled(subject)) {
            self.tracks.insert(finding.cause.clone(), track);
        }
    }

    /// Call this when successful duties prove that a cluster is signing. If this node has signed as
    /// well, a recalled "not signing" alert can end without waiting any longer.
    pub(super) fn confirm_signing(&mut self, cluster: &ClusterView) {
        let signatures = self.signatures.get(&cluster.id);
        let me = cluster.seats.iter().find(|seat| seat.me);
        let signs =
            signatures.zip(me).is_some_and(|(signatures, me)| signatures.has_signed(me.number));
        if signs && let Some(track) = self.tracks.get_mut(&Cause::NotSigning(cluster.id)) {
            track.confirm();
        }
    }
}

/// Whether the view can't show yet that the problem behind a recalled alert is over.
pub(super) fn is_too_early_to_tell(alert: &Alert, view: &NodeView, ssv: &SsvReports) -> bool {
    // A cluster that fails to start is not in the view.
    let is_left_out = |cluster: ClusterId| {
        !view.left_out.is_empty() && !view.clusters.iter().any(|known| known.id == cluster)
    };
    let is_unread = match definition(&alert.kind).recall {
        Recall::SsvAccounts => !ssv.is_known(),
        Recall::SsvCopies => !ssv.knows_copies(),
        Recall::Settled | Recall::Measured | Recall::Duties | Recall::Forecast => false,
    };
    view.node.state != NodeState::Running || alert.cluster.is_some_and(is_left_out) || is_unread
}

/// How long a running node may need to see the problem behind a recalled alert again, if it still
/// exists. `has_subject` is whether the thing that the alert is about still exists.
pub(super) fn time_to_rediscover_ms(alert: &Alert, has_subject: bool) -> u64 {
    match definition(&alert.kind).recall {
        Recall::Measured if has_subject => 0,
        // The cluster is gone or has exited.
        _ if !has_subject && alert.cluster.is_some() => SETTLING_MS,
        Recall::Forecast => WITH_FORECAST_MS,
        Recall::Duties | Recall::SsvAccounts => WITH_DUTIES_MS,
        Recall::Settled | Recall::Measured | Recall::SsvCopies => SETTLING_MS,
    }
}
