//! Validators with operators of SSV Network.

use std::sync::Arc;

use hearth_api::commands::{
    CommitteeCommands, CommitteeReply, CommitteeRequest, PlanSeatsRequest, SeatPlan, SsvDirectoryReply,
    SsvDirectoryRequest, SsvReply, SsvRequest, SsvStartRequest, SsvStopRequest,
};
use hearth_api::error::UiError;
use hearth_ssv_owner::SsvTasks;
use hearth_ssv_owner::committee::{CommitteeService, plan_seats};

pub(super) struct CommitteeHandler {
    pub(super) ssv: SsvTasks,
    pub(super) committee: Arc<CommitteeService>,
}

impl CommitteeCommands for CommitteeHandler {
    async fn plan_seats(&self, request: PlanSeatsRequest) -> Result<SeatPlan, UiError> {
        plan_seats(&request.seats)
    }

    async fn committee(&self, request: CommitteeRequest) -> Result<CommitteeReply, UiError> {
        Box::pin(self.committee.respond(request)).await
    }

    async fn ssv(&self, _: SsvRequest) -> Result<SsvReply, UiError> {
        Ok(self.ssv.show())
    }

    async fn ssv_start(&self, mut request: SsvStartRequest) -> Result<SsvReply, UiError> {
        self.committee.share_parts(&mut request).await?;
        self.ssv.start(request)
    }

    async fn ssv_directory(&self, request: SsvDirectoryRequest) -> Result<SsvDirectoryReply, UiError> {
        self.ssv.search(request).await
    }

    async fn ssv_stop(&self, _: SsvStopRequest) -> Result<SsvReply, UiError> {
        Ok(self.ssv.stop())
    }
}
