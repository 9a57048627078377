//! Commands for an SSV operator's signing history (its slashing protection database): summarize,
//! export, import and resume. An operator has one history for all of its committees.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use hearth_api::commands::ResumeRequest;
use hearth_api::error::{ErrorCode, UiError};
use hearth_home::clock;
use hearth_home::folder::{SIGNING_HISTORY, cluster_folders};
use hearth_signer_process::{Export, Import, OPERATOR_KEY, Request, Summarize};
use hearth_slashing::{ImportSummary, Interchange, Overview};
use hearth_slashing_data::{
    ClusterKeys, HistoryAccess, RunnerReply, RunningHistory, SlashingDataError, StoppedNode,
};
use hearth_text::text;
use hearth_types::{ChainSpec, ClusterId, ExecutionAddress, ValidatorPubkey};
use tokio::sync::oneshot;

use crate::event::{Event, Events};
use crate::folder::{FIRST_EPOCHS_DATABASE, operator_folder};
use crate::operator::{DutyConditions, Operator, ResumeError};
use crate::registry::running_shares_on_disk;

/// Gives access to the signing history of the running operator whose files are in `folder`.
pub(crate) fn running_operator_history(
    events: Events,
    spec: Arc<ChainSpec>,
    folder: &Path,
) -> RunningHistory {
    RunningHistory::new(OperatorHistory { events }, spec, folder.join(SIGNING_HISTORY))
}

/// Sends commands to a running operator.
struct OperatorHistory {
    events: Events,
}

impl HistoryAccess for OperatorHistory {
    fn keys(&self) -> RunnerReply<'_, Arc<ClusterKeys>> {
        Box::pin(async { self.keys_in_roster().await.map(Arc::new) })
    }

    fn summarize(&self) -> RunnerReply<'_, BTreeMap<ValidatorPubkey, Overview>> {
        Box::pin(self.ask_signer(Summarize {}))
    }

    fn export(&self, complete: bool) -> RunnerReply<'_, Interchange> {
        Box::pin(self.ask_signer(Export { complete }))
    }

    fn import(&self, file: Interchange, confirmed: bool) -> RunnerReply<'_, ImportSummary> {
        Box::pin(self.ask_signer(Import { file, confirmed }))
    }

    fn resume(&self, request: ResumeRequest) -> RunnerReply<'_, ()> {
        Box::pin(self.resume_validators(request))
    }
}

impl OperatorHistory {
    /// Resumes the validators of one owner.
    async fn resume_validators(&self, request: ResumeRequest) -> Result<(), UiError> {
        let ResumeRequest { cluster, owner } = request;
        let outcome =
            self.run_on_event_loop(move |operator| resume(operator, cluster, owner)).await?;
        match outcome {
            Ok(()) => Ok(()),
            Err(error @ (ResumeError::Nothing | ResumeError::SeveralOwners(_))) => Err(UiError {
                message: text!("resume.refused"),
                ..UiError::value_refused(error.to_string())
            }),
            Err(error) => Err(UiError::because(ErrorCode::Internal, error)),
        }
    }

    /// The keys of the validators that the operator runs. Fails until the registry has been read,
    /// because an exported file would be missing validators.
    async fn keys_in_roster(&self) -> Result<ClusterKeys, UiError> {
        let keys = self.run_on_event_loop(|operator| roster_keys(operator.conditions())).await?;
        keys.ok_or_else(|| UiError::because(ErrorCode::NotReady, text!("ssvOperator.noRoster")))
    }

    /// Sends a request to the operator's signer, by way of the event loop.
    async fn ask_signer<A: Send + 'static, E: Into<SlashingDataError> + Send + 'static>(
        &self,
        request: impl Request<Reply = Result<A, E>> + Send + 'static,
    ) -> Result<A, UiError> {
        let reply = self
            .run_on_event_loop(|operator| operator.call_signer(request))
            .await?
            .map_err(|_| not_running())?;
        Ok(reply.map_err(Into::<SlashingDataError>::into)?)
    }

    /// Runs a command on the event loop's thread, and waits for its result.
    async fn run_on_event_loop<A: Send + 'static>(
        &self,
        command: impl FnOnce(&mut Operator) -> A + Send + 'static,
    ) -> Result<A, UiError> {
        let (reply, answer) = oneshot::channel();
        self.events.send(Event::Command(Box::new(move |operator| {
            let _ = reply.send(command(operator));
        })));
        answer.await.map_err(|_| not_running())
    }
}

/// Resumes validators in the committee with this cluster id, or in any committee.
fn resume(
    operator: &mut Operator,
    cluster: Option<ClusterId>,
    owner: Option<ExecutionAddress>,
) -> Result<(), ResumeError> {
    let committee = match cluster {
        Some(cluster) => {
            let committees = &operator.conditions().roster.committees;
            let mut ids = committees.iter().map(|committee| committee.seats.id());
            Some(ids.find(|id| id.cluster() == cluster).ok_or(ResumeError::Nothing)?)
        }
        None => None,
    };
    operator.resume(committee, owner, operator.epoch_at(clock::now()))
}

/// The keys of the operator's validators, or `None` if they aren't known yet because SSV's contract
/// state hasn't been read.
fn roster_keys(conditions: &DutyConditions) -> Option<ClusterKeys> {
    let roster = &conditions.roster;
    if roster.me.is_none() && !conditions.registry_is_current {
        return None;
    }
    Some(cluster_keys(roster.shares.iter().map(|(validator, share)| (*validator, share.public))))
}

/// The signing history of an operator that isn't running. `folder` is the operator's own folder, or
/// a data directory without clusters; anything else gives `None`. This call blocks.
pub fn stopped_operator_history(folder: &Path) -> Option<StoppedNode> {
    let folder = if folder.join(OPERATOR_KEY).exists() {
        folder.to_owned()
    } else {
        let operator = operator_folder(folder)?;
        if !cluster_folders(folder).ok()?.is_empty() {
            return None;
        }
        operator
    };

    // If the list of key shares can't be read, the history itself still names its validators.
    let running = running_shares_on_disk(&folder.join(FIRST_EPOCHS_DATABASE)).unwrap_or_default();
    let first_epochs = running.iter().map(|((validator, _), first)| (*validator, *first)).collect();
    Some(StoppedNode::for_ssv_operator(&folder, cluster_keys(running.into_keys()), first_epochs))
}

/// Builds the keys from pairs of a validator's public key and the public key of our share of it.
fn cluster_keys(shares: impl Iterator<Item = (ValidatorPubkey, ValidatorPubkey)>) -> ClusterKeys {
    let by_share: BTreeMap<_, _> =
        shares.map(|(validator, share)| (*share.as_bytes(), validator)).collect();
    ClusterKeys::new(by_share.values().copied().collect(), by_share)
}

fn not_running() -> UiError {
    UiError::because(ErrorCode::NotReady, text!("ssvOperator.notRunning"))
}
