//! Commands for past duties, and for the statistics and what-if analyses that are based on them.

use std::ops::Range;

use hearth_api::commands::{
    DiversityReply, DiversityRequest, DutiesReply, DutiesRequest, DutyCommands, ExplainDutyReply,
    ExplainDutyRequest, HistoryReply, HistoryRequest, PerformanceReply, PerformanceRequest,
    TrendsReply, TrendsRequest, WatchReply, WatchRequest, WhatIfReply, WhatIfRequest,
};
use hearth_api::duty::DutyRecord;
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::feature::Feature;
use hearth_history::DutyHistory;
use hearth_home::clock;
use hearth_monitor::diversity;
use hearth_monitor::status::{DutyFinder, StatusQuery};
use hearth_monitor::watch_list::WatchList;
use hearth_obol_node::explain;
use hearth_runtime::Mailbox;
use hearth_status::{Publisher, compare};
use hearth_text::text;
use hearth_types::ClusterId;

use crate::cluster_handles::ClusterHandles;

#[derive(Clone)]
pub(super) struct DutyHandler {
    pub(super) publisher: Publisher,
    /// Requests to the task that maintains the node's status, which has the latest duties in
    /// memory.
    pub(super) status_queries: Mailbox<StatusQuery>,
    /// The database of past duties, or `None` if it couldn't be opened.
    pub(super) history: Option<DutyHistory>,
    pub(super) past_duties: DutyFinder,
    /// Other people's validators that the node tracks for comparison.
    pub(super) watch_list: WatchList,
    pub(super) clusters: ClusterHandles,
}

impl DutyCommands for DutyHandler {
    /// Lists the duties that are still pending, followed by a page of stored ones. Without the
    /// database, only the latest duties are available.
    async fn duties(&self, request: DutiesRequest) -> Result<DutiesReply, UiError> {
        let Some(history) = &self.history else {
            return self.status_queries.request(|reply| StatusQuery::Duties(request, reply)).await;
        };

        let pending = self
            .status_queries
            .request(|reply| StatusQuery::Pending(request.clone(), reply))
            .await?;
        let stored = history.duties(request.clone()).await?;
        Ok(page(pending, stored, request.limit))
    }

    async fn explain_duty(&self, request: ExplainDutyRequest) -> Result<ExplainDutyReply, UiError> {
        let cluster = self.clusters.running(Some(request.cluster), Feature::DutyExplanations)?;
        explain(request, &cluster.peer_protocols, &self.past_duties, &self.publisher).await
    }

    async fn history(&self, request: HistoryRequest) -> Result<HistoryReply, UiError> {
        self.require_history()?.history(request, clock::now().get()).await
    }

    async fn trends(&self, request: TrendsRequest) -> Result<TrendsReply, UiError> {
        let Some(cluster) = self.clusters.id(request.cluster)? else {
            return Ok(TrendsReply::default());
        };
        self.require_history()?.trends(cluster, request.validators, clock::now().get()).await
    }

    async fn performance(&self, request: PerformanceRequest) -> Result<PerformanceReply, UiError> {
        let history = self.require_history()?;
        let period_ms = (request.since_ms, clock::now().get());
        let mut reply = match self.clusters.id(request.cluster)? {
            Some(cluster) => history.performance(cluster, period_ms).await?,
            None => PerformanceReply::default(),
        };

        // Derive the comparison's results and summary from the totals.
        let view = self.publisher.current();
        let network = view.network.as_ref();
        let epoch_ms =
            network.map(|network| network.slot_ms.saturating_mul(network.slots_per_epoch));
        compare(&mut reply, network.map(|network| &network.coin), epoch_ms);
        Ok(reply)
    }

    async fn watch(&self, request: WatchRequest) -> Result<WatchReply, UiError> {
        self.watch_list.change(request).await
    }

    async fn diversity(&self, request: DiversityRequest) -> Result<DiversityReply, UiError> {
        let drills = self.drill_times(request.cluster).await?;
        diversity::diversity(
            diversity::DiversitySources {
                view: &self.publisher.current(),
                history: self.history.as_ref(),
                drills: &drills,
            },
            request,
        )
        .await
    }

    async fn what_if(&self, request: WhatIfRequest) -> Result<WhatIfReply, UiError> {
        let drills = self.drill_times(request.cluster).await?;
        diversity::replay_without_operators(
            diversity::DiversitySources {
                view: &self.publisher.current(),
                history: self.history.as_ref(),
                drills: &drills,
            },
            request,
        )
        .await
    }
}

impl DutyHandler {
    /// Returns the duty history, or an error if it couldn't be opened.
    fn require_history(&self) -> Result<&DutyHistory, UiError> {
        let absent = || UiError::because(ErrorCode::NotReady, text!("node.noHistory"));
        self.history.as_ref().ok_or_else(absent)
    }

    /// Returns the periods in which the cluster ran a drill (a deliberate test of a failure), in
    /// Unix milliseconds. The list is empty if the cluster isn't running yet.
    async fn drill_times(&self, cluster: Option<ClusterId>) -> Result<Vec<Range<u64>>, UiError> {
        match self.clusters.running(cluster, Feature::LiveDrills) {
            Ok(handles) => handles.absence.drill_times().await,
            Err(_) => Ok(Vec::new()),
        }
    }
}

/// Puts the pending duties before the stored ones, and cuts the list down to `limit`. A pending
/// duty is never cut.
fn page(mut pending: Vec<DutyRecord>, stored: DutiesReply, limit: Option<u32>) -> DutiesReply {
    // A duty that finished between the two reads is in both lists.
    let key = |duty: &DutyRecord| (duty.cluster, duty.slot, duty.kind);
    pending.retain(|duty| stored.duties.iter().all(|other| key(other) != key(duty)));

    let limit = limit.and_then(|limit| usize::try_from(limit).ok()).unwrap_or(usize::MAX);
    let length = limit.max(pending.len());
    let mut duties = pending;
    duties.extend(stored.duties);

    let more = stored.more || duties.len() > length;
    duties.truncate(length);
    DutiesReply { duties, more }
}

#[cfg(test)]
mod tests {
    use hearth_api::duty::{DutyOutcome, Trace};
    use hearth_types::{DutyKind, Slot};

    use super::*;

    fn attestations(slots: &[u64]) -> Vec<DutyRecord> {
        let attestation = |slot: &u64| DutyRecord {
            cluster: ClusterId::new([1; 32]),
            slot: Slot::new(*slot),
            kind: DutyKind::Attester,
            due_ms: 0,
            validator_count: 1,
            validators: Vec::new(),
            trace: Trace::default(),
            leader: None,
            round: None,
            signers: Vec::new(),
            outcome: DutyOutcome::Sent,
            on_chain: None,
        };
        slots.iter().map(attestation).collect()
    }

    #[test]
    fn page_lists_each_duty_once_and_says_when_it_was_cut() {
        for (pending, stored, limit, listed, more) in [
            (&[3][..], &[2, 1][..], None, &[3, 2, 1][..], false),
            (&[3], &[2, 1], Some(3), &[3, 2, 1], false),
            (&[3], &[2, 1], Some(2), &[3, 2], true),
            (&[3, 2], &[1], Some(1), &[3, 2], true),
            (&[3, 2], &[2, 1], Some(3), &[3, 2, 1], false),
        ] {
            let stored = DutiesReply { duties: attestations(stored), more: false };
            let page = page(attestations(pending), stored, limit);
            assert_eq!((page.duties, page.more), (attestations(listed), more));
        }
    }
}
