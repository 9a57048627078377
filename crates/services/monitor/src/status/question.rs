//! Requests to the status task for data that isn't in the published view, and for changes to
//! alerts.

use std::collections::BTreeMap;

use hearth_api::alerts::{SetCauseRequest, SnoozeRequest};
use hearth_api::cluster::ClusterReply;
use hearth_api::commands::{AlertsReply, AlertsRequest, DutiesReply, DutiesRequest};
use hearth_api::duty::DutyRecord;
use hearth_api::error::UiError;
use hearth_types::ClusterId;
use tokio::sync::oneshot;

use super::alert_tracker::AlertTracker;
use super::cluster_state::ClusterState;
use super::duty_log::DutyLog;

/// How many ended alerts are included in the reply to [`StatusRequest::SetCause`].
const PAST_ALERTS: u32 = 50;

/// A request to the status task, with the sender for its reply.
pub enum StatusQuery {
    /// Latest duties.
    Duties(DutiesRequest, oneshot::Sender<DutiesReply>),
    /// Duties without a result.
    Pending(DutiesRequest, oneshot::Sender<Vec<DutyRecord>>),
    /// Details of a cluster.
    Cluster(ClusterId, oneshot::Sender<Option<ClusterReply>>),
    /// Current and past alerts.
    Alerts(AlertsRequest, oneshot::Sender<AlertsReply>),
    /// Snoozes an alert.
    Snooze(SnoozeRequest, oneshot::Sender<Result<AlertsReply, UiError>>),
    /// Stores the cause of a past alert.
    SetCause(SetCauseRequest, oneshot::Sender<Result<AlertsReply, UiError>>),
}

impl StatusQuery {
    /// Sends the reply. It's fine if the requester has gone away.
    pub(super) fn answer(
        self,
        states: &BTreeMap<ClusterId, ClusterState>,
        alerts: &mut AlertTracker,
    ) {
        let duty_logs = || states.values().map(ClusterState::duty_log);
        match self {
            Self::Duties(request, reply) => {
                let all = newest_first(duty_logs().flat_map(DutyLog::newest_first));
                let _ = reply.send(request.answer(all.into_iter().cloned()));
            }
            Self::Pending(request, reply) => {
                let pending = newest_first(duty_logs().flat_map(DutyLog::pending));
                let wanted = pending.into_iter().filter(|duty| request.wants(duty));
                let _ = reply.send(wanted.cloned().collect());
            }
            Self::Cluster(cluster, reply) => {
                let _ = reply.send(states.get(&cluster).map(ClusterState::facts).cloned());
            }
            Self::Alerts(request, reply) => {
                let _ = reply.send(alerts.reply(request.past));
            }
            Self::Snooze(request, reply) => {
                let _ = reply.send(alerts.snooze(&request).map(|()| alerts.reply(0)));
            }
            Self::SetCause(request, reply) => {
                let _ = reply.send(alerts.set_cause(&request).map(|()| alerts.reply(PAST_ALERTS)));
            }
        }
    }
}

/// Sorts duties of several clusters, newest first.
fn newest_first<'a>(duties: impl Iterator<Item = &'a DutyRecord>) -> Vec<&'a DutyRecord> {
    let mut duties: Vec<_> = duties.collect();
    duties.sort_by_key(|duty| std::cmp::Reverse((duty.slot, duty.kind)));
    duties
}
