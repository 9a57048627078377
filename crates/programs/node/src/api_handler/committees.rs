//! Commands for running validators with SSV operators: planning a committee, searching the operator
//! directory, and creating and registering key shares.
//!
//! A *committee* is the group of SSV operators that runs a validator, and a *seat* is one
//! operator's place in it.

use std::sync::Arc;

use hearth_api::commands::{
    CommitteeCommands, CommitteeReply, CommitteeRequest, PlanSeatsRequest, SeatPlan,
    SsvDirectoryReply, SsvDirectoryRequest, SsvFollowRequest, SsvKeystoresRequest, SsvReply,
    SsvRequest, SsvStartRequest, SsvStopRequest,
};
use hearth_api::error::UiError;
use hearth_api::ssv::SsvTask;
use hearth_ssv_owner::SsvTasks;
use hearth_ssv_owner::committee::{CommitteeService, plan_seats};
use tokio::sync::Notify;

pub(super) struct CommitteeHandler {
    /// Runs the background tasks of a validator's owner, such as checking or preparing a
    /// registration.
    pub(super) ssv: Arc<SsvTasks>,
    /// Plans a new committee, and leads the owner through its checklist.
    pub(super) committee: Arc<CommitteeService>,
    /// Wakes the task that follows the owner's SSV accounts, when a change on the chain is likely.
    pub(super) wake_account_watch: Arc<Notify>,
}

impl CommitteeCommands for CommitteeHandler {
    async fn plan_seats(&self, request: PlanSeatsRequest) -> Result<SeatPlan, UiError> {
        plan_seats(&request.seats)
    }

    async fn committee(&self, request: CommitteeRequest) -> Result<CommitteeReply, UiError> {
        let reply = Box::pin(self.committee.respond(request)).await?;
        // A transaction was prepared, which the owner will probably send soon.
        if reply.prepared.is_some() {
            self.wake_account_watch.notify_one();
        }
        Ok(reply)
    }

    async fn ssv(&self, _: SsvRequest) -> Result<SsvReply, UiError> {
        Ok(self.ssv.show())
    }

    async fn ssv_start(&self, mut request: SsvStartRequest) -> Result<SsvReply, UiError> {
        // If this task chooses operators, sync what's known about their setups with the committee's
        // plan, so that both use the same facts. This updates the request too.
        self.committee.share_parts(&mut request).await?;

        let chain_may_change =
            matches!(request.task, SsvTask::Check { .. } | SsvTask::Prepare { preview: false, .. });
        if chain_may_change {
            self.wake_account_watch.notify_one();
        }
        self.ssv.start(request)
    }

    async fn ssv_open_keystores(&self, request: SsvKeystoresRequest) -> Result<SsvReply, UiError> {
        self.ssv.open_keystores(request).await
    }

    async fn ssv_directory(
        &self,
        request: SsvDirectoryRequest,
    ) -> Result<SsvDirectoryReply, UiError> {
        self.ssv.search(request).await
    }

    async fn ssv_follow(&self, request: SsvFollowRequest) -> Result<SsvReply, UiError> {
        self.ssv.follow(&request.account).await?;
        self.wake_account_watch.notify_one();
        Ok(self.ssv.show())
    }

    async fn ssv_stop(&self, _: SsvStopRequest) -> Result<SsvReply, UiError> {
        Ok(self.ssv.stop())
    }
}
