//! The commands of the local socket that this crate answers.

use hearth_api::commands::{
    PrepareStakeReply, PrepareStakeRequest, ReportStakeRequest, StakeAddressReply, StakeAddressRequest,
    StakeCommands, StakeReply, StakeRequest, StakeView,
};
use hearth_api::error::UiError;

use super::{Host, StakeService};

impl<H: Host> StakeCommands for StakeService<H> {
    async fn stake(&self, request: StakeRequest) -> Result<StakeReply, UiError> {
        Box::pin(self.show(request)).await
    }

    async fn prepare_stake(&self, request: PrepareStakeRequest) -> Result<PrepareStakeReply, UiError> {
        Box::pin(self.prepare(request)).await
    }

    async fn report_stake(&self, request: ReportStakeRequest) -> Result<StakeView, UiError> {
        self.report(request).await
    }

    async fn stake_address(&self, request: StakeAddressRequest) -> Result<StakeAddressReply, UiError> {
        Box::pin(self.address(request)).await
    }
}
