//! Commands of the owner about the signing history. An operator has one for all of its committees.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use hearth_api::commands::{ResumeReply, ResumeRequest};
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::slashing::{
    SlashingExportReply, SlashingExportRequest, SlashingImportReply, SlashingImportRequest, SlashingReply,
};
use hearth_home::clock;
use hearth_home::folder::{SIGNING_HISTORY, cluster_folders};
use hearth_runtime::quiet_time::until_quiet;
use hearth_runtime::{absolute, run_blocking};
use hearth_signer_process::{Export, Import, OPERATOR_KEY, Request, Summarize};
use hearth_slashing_data::{
    ClusterKeys, SlashingDataError, StoppedNode, first_in_the_future, read_for_chain, rename, summarize, write,
};
use hearth_text::text;
use hearth_types::{ChainSpec, ValidatorPubkey};
use tokio::sync::oneshot;

use crate::event::{Event, Events};
use crate::folder::{REGISTRY, operator_folder};
use crate::operator::{Operator, ResumeError};
use crate::registry::running_shares;

/// Sends commands to a running operator. Cheap to clone.
#[derive(Clone)]
pub struct OperatorHistory {
    events: Events,
    spec: Arc<ChainSpec>,
    database: PathBuf,
}

impl OperatorHistory {
    pub(crate) fn new(events: Events, spec: Arc<ChainSpec>, folder: &Path) -> Self {
        Self { events, spec, database: folder.join(SIGNING_HISTORY) }
    }

    /// Summarizes the history of each validator.
    pub async fn slashing(&self) -> Result<SlashingReply, UiError> {
        let validators = self.ask_signer(Summarize {}).await?;
        let database = self.database.clone();
        run_blocking(move || Ok::<_, UiError>(summarize(validators, &database))).await
    }

    /// Writes an interchange file.
    pub async fn export(&self, request: SlashingExportRequest) -> Result<SlashingExportReply, UiError> {
        let path = absolute(&request.path)?;
        let keys = self.keys().await?;
        let interchange = self.ask_signer(Export { complete: request.complete }).await?;
        run_blocking(move || write(&path, &rename(interchange, &keys, request.keys))).await
    }

    /// Imports an interchange file, or returns its effect.
    pub async fn import(&self, request: SlashingImportRequest) -> Result<SlashingImportReply, UiError> {
        let path = absolute(&request.path)?;
        let keys = self.keys().await?;
        let chain = self.spec.genesis_validators_root;
        let foreign = run_blocking(move || read_for_chain(&path, &keys, chain)).await?;
        let file = foreign.within(Some(first_in_the_future(&self.spec, clock::now())))?.clone();
        let summary = self.ask_signer(Import { file, confirmed: request.confirmed }).await?;
        Ok(foreign.effect(summary, request.confirmed))
    }

    /// Resumes the validators of one owner.
    pub async fn resume(
        &self,
        ResumeRequest { cluster, owner }: ResumeRequest,
    ) -> Result<ResumeReply, UiError> {
        let resume = move |operator: &mut Operator| {
            let mut committees =
                operator.standing().roster.committees.iter().map(|committee| committee.seats.id());
            let named = cluster
                .map(|cluster| committees.find(|id| id.cluster() == cluster).ok_or(ResumeError::Nothing));
            operator.resume(named.transpose()?, owner, operator.epoch_at(clock::now()))
        };
        match self.ask(resume).await? {
            Ok(()) => Ok(ResumeReply {}),
            Err(error @ (ResumeError::Nothing | ResumeError::SeveralOwners(_))) => {
                Err(UiError { message: text!("resume.refused"), ..UiError::value_refused(error.to_string()) })
            }
            Err(error) => Err(UiError::because(ErrorCode::Internal, error)),
        }
    }

    /// Errors: the registry is not read, so a file would lack validators.
    async fn keys(&self) -> Result<ClusterKeys, UiError> {
        let read = |operator: &mut Operator| {
            let roster = &operator.standing().roster;
            let shares = roster.shares.iter().map(|(validator, share)| (*validator, share.public));
            (roster.me.is_some() || operator.standing().is_read).then(|| keys_of(shares))
        };
        self.ask(read)
            .await?
            .ok_or_else(|| UiError::because(ErrorCode::NotReady, text!("ssvOperator.noRoster")))
    }

    /// Sends a request to the signer when no duty is due.
    async fn ask_signer<A: Send + 'static, E: Into<SlashingDataError> + Send + 'static>(
        &self,
        request: impl Request<Reply = Result<A, E>> + Send + 'static,
    ) -> Result<A, UiError> {
        until_quiet(&self.spec).await;
        let reply = self.ask(|operator| operator.call(request)).await?.map_err(|_| not_running())?;
        Ok(reply.map_err(Into::<SlashingDataError>::into)?)
    }

    async fn ask<A: Send + 'static>(
        &self,
        command: impl FnOnce(&mut Operator) -> A + Send + 'static,
    ) -> Result<A, UiError> {
        let (reply, answer) = oneshot::channel();
        self.events.send(Event::Command(Box::new(move |operator| {
            let _unheard = reply.send(command(operator));
        })));
        answer.await.map_err(|_| not_running())
    }
}

/// Signing history of an operator that does not run. `folder`: its own folder, or a data folder without clusters.
/// `None`: it is neither. Blocks.
pub fn stopped_operator(folder: &Path) -> Option<StoppedNode> {
    let folder = if folder.join(OPERATOR_KEY).exists() {
        folder.to_owned()
    } else {
        operator_folder(folder).filter(|_| cluster_folders(folder).is_ok_and(|clusters| clusters.is_empty()))?
    };
    // Without the registry, the history still has its validators.
    let running = running_shares(&folder.join(REGISTRY)).unwrap_or_default();
    let firsts = running.iter().map(|((validator, _), first)| (*validator, *first)).collect();
    Some(StoppedNode::of_operator(&folder, keys_of(running.into_keys()), firsts))
}

/// `shares`: validators, each with the public key of the own key share.
fn keys_of(shares: impl Iterator<Item = (ValidatorPubkey, ValidatorPubkey)>) -> ClusterKeys {
    let by_share: BTreeMap<_, _> = shares.map(|(validator, share)| (*share.as_bytes(), validator)).collect();
    ClusterKeys::new(by_share.values().copied().collect(), by_share)
}

fn not_running() -> UiError {
    UiError::because(ErrorCode::NotReady, text!("ssvOperator.notRunning"))
}
