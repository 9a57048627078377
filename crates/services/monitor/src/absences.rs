//! Coordinates this node's planned downtime (an "absence") across all its clusters, each of which
//! has to agree to it.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use futures::future::BoxFuture;
use hearth_api::absence::{AbsenceReason, AwayReply};
use hearth_api::error::{ErrorCode, UiError};
use hearth_home::clock;
use hearth_text::text;
use hearth_types::{ClusterId, HOUR_MS, UnixMillis};

/// The longest absence that the user can announce.
const MAX_ABSENCE_MS: u64 = 72 * HOUR_MS;

/// Agrees on absences with the other operators of one cluster.
pub trait ClusterAbsences: Send + Sync {
    /// Requests an absence for a restart, unless a request is already in progress. Returns whether
    /// the node may restart now.
    fn may_restart(&self, reason: AbsenceReason, now: UnixMillis) -> BoxFuture<'_, bool>;

    /// Withdraws the current request, if it was made for this `reason`.
    fn cancel(&self, reason: AbsenceReason) -> BoxFuture<'_, ()>;

    /// Whether the user has turned off these agreements for this cluster.
    fn abstains(&self) -> bool;

    /// Announces that this operator is away until this time. `None` announces that they're back.
    fn announce(&self, until: Option<UnixMillis>) -> BoxFuture<'_, Result<(), UiError>>;
}

/// Requests absences in all running clusters. Cheap to clone.
#[derive(Clone, Default)]
pub struct NodeAbsences(Arc<Mutex<BTreeMap<ClusterId, Arc<dyn ClusterAbsences>>>>);

impl NodeAbsences {
    /// Adds a cluster that has started running.
    pub fn add(&self, cluster: ClusterId, handle: Arc<dyn ClusterAbsences>) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).insert(cluster, handle);
    }

    /// Removes a cluster that has stopped.
    pub fn remove(&self, cluster: ClusterId) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).remove(&cluster);
    }

    fn handles(&self) -> Vec<Arc<dyn ClusterAbsences>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).values().cloned().collect()
    }

    /// Requests an absence for a restart. Returns whether the node may restart now.
    ///
    /// All nodes ask their clusters in the same order (by ID). This keeps two nodes that share
    /// several clusters from waiting for each other forever.
    pub async fn may_restart(&self, reason: AbsenceReason) -> bool {
        for handle in self.handles() {
            if !handle.may_restart(reason, clock::now()).await {
                return false;
            }
        }
        true
    }

    /// Withdraws the request for a restart.
    pub async fn cancel(&self, reason: AbsenceReason) {
        for handle in self.handles() {
            handle.cancel(reason).await;
        }
    }

    /// Announces an absence until `until_ms` in all clusters. `None` ends the absence.
    pub async fn announce(&self, until_ms: Option<u64>) -> Result<AwayReply, UiError> {
        let handles = self.handles();
        let now = clock::now();
        if handles.is_empty() {
            return Err(UiError::because(ErrorCode::NotReady, text!("node.clusterStarts")));
        }

        let until = until_ms.map(UnixMillis::new);
        if until.is_some_and(|until| until <= now || until > now.saturating_add(MAX_ABSENCE_MS)) {
            return Err(UiError::value_refused(text!("away.tooLong")));
        }
        if until.is_some() && handles.iter().all(|handle| handle.abstains()) {
            return Err(turned_off());
        }

        // The end of an absence is announced everywhere, even where the agreements are turned off.
        for handle in handles.iter().filter(|handle| until.is_none() || !handle.abstains()) {
            handle.announce(until).await?;
        }

        let sentence = match until {
            Some(until) => text!("away.asked", at = clock::format_time_of_day(until, now)),
            None => text!("away.back"),
        };
        Ok(AwayReply { sentence })
    }
}

/// The error for a command that needs agreements on absences, when the user has turned them off.
pub fn turned_off() -> UiError {
    UiError { message: text!("absence.off"), ..UiError::value_refused(text!("absence.turnOn")) }
}
