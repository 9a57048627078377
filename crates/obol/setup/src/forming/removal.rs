//! The owner's steps for taking keys out of the old validator client, before those keys are split.
//!
//! `hearth_cluster::removal` has the rules. This file gives them what only the node has: the open
//! keystores, the beacon nodes and the plan of the split.

use std::time::Duration;

use hearth_api::error::UiError;
use hearth_api::old_client::{OldClientView, RemovalStep};
use hearth_api::secret::Secret;
use hearth_api::settings::{ChangeConfigRequest, ConfigEdit, ConfigTarget};
use hearth_api::split::{OldClientAction, OldClientReply, OldClientRequest};
use hearth_beacon::{NodeUrl, connect_within};
use hearth_cluster::removal::{
    KeyCopy, NoBlockAhead, Removal, find_clients, how_to_enable, no_block_ahead,
};
use hearth_home::clock;
use hearth_runtime::{absolute, run_blocking, sentence};
use hearth_types::ValidatorPubkey;

use super::split_guard::{CheckedSplit, SplitChecks};
use super::{FormingHandle, LobbyOrder};
use crate::refusal::Refusal;

/// How long to wait for a beacon node that can tell when the validators propose.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// Whether keys can be deleted now without losing a block.
enum Moment {
    Free(NoBlockAhead),
    /// Holds the explanation for the owner.
    BlockAhead(String),
}

impl FormingHandle {
    /// Carries out one step of the removal.
    pub async fn old_client(
        &self,
        OldClientRequest { validators, action }: OldClientRequest,
        checks: &impl SplitChecks,
    ) -> Result<OldClientReply, UiError> {
        let validators = validators.as_slice();
        let old_clients = &self.old_clients;

        let beacon_nodes = self.settings.in_effect().beacon_nodes;
        let review = move |removal: &mut Removal| {
            removal.review(&beacon_nodes);
            Ok(())
        };
        old_clients.run(validators, review).await?;

        match action {
            OldClientAction::Find => {
                let home = std::env::home_dir();
                let (found, advice) = old_clients
                    .read_folder(move |folder| {
                        (find_clients(home.as_deref(), folder), how_to_enable(folder))
                    })
                    .await?;
                let reply = self.reply(validators).await?;
                return Ok(OldClientReply { found, how_to_enable: Some(advice), ..reply });
            }
            OldClientAction::Connect { access } => {
                old_clients.run(validators, move |removal| removal.connect(&access)).await?;
            }
            OldClientAction::WriteCopy { folder, password } => {
                let path = self.write_copy(validators, &folder, password).await?;
                return Ok(OldClientReply { path: Some(path), ..self.reply(validators).await? });
            }
            OldClientAction::ReopenCopy { folder, password, .. } => {
                // Without the Keymanager API, the owner removes the keys right after this step.
                self.check_planned_split(validators, checks).await?;

                let folder = absolute(&folder)?;
                let expected = validators.to_vec();
                let keep = move |removal: &mut Removal| {
                    removal.keep_copy(KeyCopy::reopen(&folder, &password, &expected)?)
                };
                old_clients.run(validators, keep).await?;
            }
            OldClientAction::CheckBlocks => {
                if let Moment::BlockAhead(reason) = self.moment(validators).await? {
                    return self.postponed(validators, reason).await;
                }
            }
            OldClientAction::Delete => {
                self.check_planned_split(validators, checks).await?;

                match self.moment(validators).await? {
                    Moment::Free(free) => {
                        let delete = |removal: &mut Removal| {
                            removal.delete(free)?;
                            removal.check()
                        };
                        old_clients.run(validators, delete).await?;
                    }
                    Moment::BlockAhead(reason) => return self.postponed(validators, reason).await,
                }
            }
            OldClientAction::ClientStopped => {
                let confirm = |removal: &mut Removal| {
                    removal.confirm_stopped()?;
                    removal.check()
                };
                old_clients.run(validators, confirm).await?;
            }
            OldClientAction::StateGone => {
                let state = |removal: &mut Removal| {
                    removal.state_client_is_gone();
                    removal.check()
                };
                old_clients.run(validators, state).await?;
            }
            OldClientAction::Check => {
                old_clients.run(validators, Removal::check).await?;
            }
            OldClientAction::PutBack { folder, password, .. } => {
                let copy = absolute(&folder)?;
                let beacon_nodes = self.settings.in_effect().beacon_nodes;
                let put_back = move |removal: &mut Removal| {
                    removal.put_back(&copy, &password, &beacon_nodes)?;
                    removal.check()
                };
                old_clients.run(validators, put_back).await?;
            }
        }
        self.reply(validators).await
    }

    /// Looks for the keys in the old client, and fails unless they're gone.
    pub(super) async fn require_removed(
        &self,
        validators: &[ValidatorPubkey],
    ) -> Result<OldClientView, UiError> {
        let client = self.old_clients.run(validators, Removal::check).await?;
        if client.step != RemovalStep::Removed {
            let obstacle = client.obstacle.unwrap_or_default();
            return Err(Refusal::KeysNotRemoved { obstacle }.into());
        }

        // The ceremony checks again, but a refusal there would be a failed attempt for everyone.
        let beacon_nodes = self.settings.in_effect().beacon_nodes;
        self.old_clients.run(validators, move |it| it.check_release(&beacon_nodes)).await?;
        Ok(client)
    }

    /// Makes the old client's graffiti this node's, unless the node has its own. A failure isn't
    /// worth stopping a split for, because the validators are already offline.
    pub(super) async fn adopt_graffiti(&self, graffiti: &str) {
        if !self.settings.in_effect().graffiti.is_empty() {
            return;
        }

        let edits = vec![ConfigEdit { key: "graffiti".into(), value: Some(graffiti.into()) }];
        let request = ChangeConfigRequest { target: ConfigTarget::Node, edits, confirmed: false };
        if let Err(error) = self.settings.change_config(request, Vec::new()).await {
            let error = error.details.unwrap_or(error.remedy);
            tracing::warn!(%error, "cannot save the old client's graffiti");
        }
    }

    /// Runs the checks of the open lobby, if it splits any of these validators. A validator
    /// shouldn't go offline for a split that will be refused.
    async fn check_planned_split(
        &self,
        validators: &[ValidatorPubkey],
        checks: &impl SplitChecks,
    ) -> Result<(), UiError> {
        let lobby = self.state_after(LobbyOrder::Show).await?;
        if let Some(forming) = lobby.shown.forming
            && lobby.is_in_use
            && forming.plan.split.iter().any(|planned| validators.contains(planned))
        {
            CheckedSplit::for_plan(checks, &forming.plan).await?;
        }
        Ok(())
    }

    /// Writes an encrypted copy of the open keys, and returns its path.
    async fn write_copy(
        &self,
        validators: &[ValidatorPubkey],
        folder: &str,
        password: Secret,
    ) -> Result<String, UiError> {
        let keys = self.opened_keys(validators).await?;
        let folder = absolute(folder)?;
        let path = folder.display().to_string();
        run_blocking(move || KeyCopy::write(&keys, &password, &folder).map_err(Refusal::from))
            .await?;
        Ok(path)
    }

    async fn moment(&self, validators: &[ValidatorPubkey]) -> Result<Moment, UiError> {
        let urls = self.settings.in_effect().beacon_nodes;
        let urls = Vec::from_iter(urls.iter().filter_map(|url| url.parse::<NodeUrl>().ok()));
        let connected = Box::pin(connect_within(&urls, CONNECT_TIMEOUT)).await;
        let (beacons, _) = connected
            .map_err(|error| Refusal::NoBeaconNode.because(error))?
            .ok_or(Refusal::NoBeaconNode)?;

        match Box::pin(no_block_ahead(&beacons, validators, clock::now())).await {
            Ok(free) => Ok(Moment::Free(free)),
            Err(error) if error.is_block_ahead() => {
                Ok(Moment::BlockAhead(sentence(&error.to_string())))
            }
            Err(error) => Err(Refusal::from(error).into()),
        }
    }

    async fn postponed(
        &self,
        validators: &[ValidatorPubkey],
        reason: String,
    ) -> Result<OldClientReply, UiError> {
        Ok(OldClientReply { block_ahead: Some(reason), ..self.reply(validators).await? })
    }

    async fn reply(&self, validators: &[ValidatorPubkey]) -> Result<OldClientReply, UiError> {
        Ok(OldClientReply {
            client: self.old_clients.run(validators, |removal| Ok(removal.view())).await?,
            found: Vec::new(),
            how_to_enable: None,
            block_ahead: None,
            path: None,
        })
    }
}
