//! Commands to update, restart and stop the node.

use hearth_api::absence::RestartChoice;
use hearth_api::commands::{
    DutyUnderWay, NodeView, ProgramCommands, RestartReply, RestartRequest, StopReply, StopRequest,
    UpdateRequest, UpdatesView,
};
use hearth_api::duty::Mark;
use hearth_api::error::{ErrorCode, UiError};
use hearth_obol_node::LAST_DUTY_TIMEOUT;
use hearth_settings::SettingsHandle;
use hearth_status::{Publisher, describe_stop_effect};
use hearth_text::text;
use tokio_util::sync::CancellationToken;

use crate::restart::RestartHandle;
use crate::updates::UpdatesHandle;

pub(super) struct ProgramHandler {
    pub(super) publisher: Publisher,
    /// `None` if the binary doesn't update itself.
    pub(super) updates: Option<UpdatesHandle>,
    /// `None` if the binary can't restart the node.
    pub(super) restart: Option<RestartHandle>,
    pub(super) settings: SettingsHandle,
    /// Cancelling this stops the node.
    pub(super) stop_node: CancellationToken,
}

impl ProgramCommands for ProgramHandler {
    async fn update(&self, request: UpdateRequest) -> Result<UpdatesView, UiError> {
        match &self.updates {
            Some(updates) => updates.choose(request.choice).await,
            None => Ok(UpdatesView::default()),
        }
    }

    async fn restart(&self, request: RestartRequest) -> Result<RestartReply, UiError> {
        if matches!(request.choice, RestartChoice::Now | RestartChoice::WhenSafe) {
            ensure_settings_load(&self.settings).await?;
        }

        match &self.restart {
            Some(restart) => restart.choose(request.choice).await,
            None => Err(UiError {
                remedy: text!("restart.byHand"),
                ..UiError::new(ErrorCode::NotReady, None)
            }),
        }
    }

    /// Describes what stopping the node would do. It only stops the node if the request is
    /// confirmed.
    async fn stop(&self, request: StopRequest) -> Result<StopReply, UiError> {
        let view = self.publisher.current();
        if request.confirmed {
            tracing::info!("stop requested over the local socket");
            self.stop_node.cancel();
        }
        Ok(StopReply {
            stopping: request.confirmed,
            finishing: duty_under_way(&view),
            within_ms: u64::try_from(LAST_DUTY_TIMEOUT.as_millis()).unwrap_or(u64::MAX),
            consequence: describe_stop_effect(&view),
        })
    }
}

/// Refuses a restart that the node wouldn't come back from, because its settings file is invalid.
async fn ensure_settings_load(settings: &SettingsHandle) -> Result<(), UiError> {
    settings.show().await.map(drop).map_err(|error| UiError {
        message: text!("restart.invalidSettings.message"),
        remedy: text!("restart.invalidSettings.remedy"),
        ..error
    })
}

/// Returns a duty of the current slot that hasn't finished yet. A cluster's `strip` lists its
/// latest duties.
fn duty_under_way(view: &NodeView) -> Option<DutyUnderWay> {
    let duty = view
        .clusters
        .iter()
        .flat_map(|cluster| &cluster.strip)
        .find(|duty| duty.mark == Mark::Waiting && Some(duty.slot) == view.slot)?;
    Some(DutyUnderWay { slot: duty.slot, kind: duty.kind })
}

#[cfg(test)]
mod tests {
    use hearth_settings::Settings;

    use super::*;

    #[tokio::test]
    async fn restart_is_refused_while_the_settings_file_is_invalid() {
        let folder = tempfile::tempdir().unwrap();
        let settings = SettingsHandle::new(folder.path(), Settings::default());
        assert_eq!(ensure_settings_load(&settings).await, Ok(()));

        std::fs::write(settings.file(), "nickname = \"Maya\"\nbeacon-nodes = [\n").unwrap();
        let error = ensure_settings_load(&settings).await.unwrap_err();
        assert!(error.message.starts_with("The node wasn't restarted"), "{error:?}");
        assert!(error.details.is_some_and(|details| details.contains("settings.toml")));
    }
}
