//! A client for Obol's public API, where operators who run Charon leave partial signatures for each
//! other.
//!
//! Hearth uses it for exits, deposits and fee recipient changes in clusters with such operators.
//! It's off unless the node's owner has set its URL.

mod deposits;
mod exits;
mod fee_recipients;
mod new_deposits;
#[cfg(test)]
mod tests;

use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use hearth_api::error::{ErrorCode, UiError};
use hearth_beacon::{BeaconError, InvalidNodeUrl, NoTrustRoots, WebService};
use hearth_cluster::{RegistrationFile, StakePlan, VerifyOptions, read_bounded};
use hearth_crypto::Signature;
use hearth_crypto::k1::NodeKey;
use hearth_home::folder::LOCK;
use hearth_obol::cluster::{ObolRequest, ObolUser, Oversize, ParseError};
use hearth_obol_duties::Cluster;
use hearth_runtime::WeakMailbox;
use hearth_runtime::quiet_time::until_quiet;
use hearth_settings::SettingsHandle;
use hearth_text::text;
use hearth_types::{ChainSpec, DomainError, LockHash, NonSlashableMessage, ValidatorPubkey};
use thiserror::Error;
use tokio::sync::oneshot;

use crate::signing::{NonDutySignError, NonDutySigningRequest, SignerJob};

/// One cluster's access to Obol's API.
pub struct ObolApi {
    /// Settings of the node. The owner can change the URL at any time.
    pub(crate) settings: SettingsHandle,
    /// How to verify the cluster lock.
    pub(crate) options: VerifyOptions,
    pub(crate) folder: PathBuf,
    pub(crate) id: LockHash,
    /// This operator's node key, which authenticates its requests.
    pub(crate) identity: Arc<NodeKey>,
    /// The cluster as it was at the start.
    pub(crate) cluster: Cluster,
    /// The deposits and withdrawal addresses that the cluster lock plans for.
    pub(crate) plan: StakePlan,
    /// The file with the validator registrations that were signed after the cluster lock.
    pub(crate) registrations: RegistrationFile,
    pub(crate) spec: Arc<ChainSpec>,
    /// Queues jobs for the signer, which holds the key shares.
    pub(crate) signing: WeakMailbox<SignerJob>,
}

/// Why an exchange with Obol's API failed.
#[derive(Debug, Error)]
pub(crate) enum ObolApiError {
    #[error(transparent)]
    Url(#[from] InvalidNodeUrl),
    #[error(transparent)]
    NoTrustRoots(#[from] NoTrustRoots),
    #[error(transparent)]
    Service(#[from] BeaconError),
    /// The API still doesn't know the cluster, although we have published its lock.
    #[error("{}", text!("obolApi.unknownCluster"))]
    UnknownCluster,
    #[error(transparent)]
    Reply(#[from] ParseError),
    #[error(transparent)]
    File(#[from] io::Error),
    #[error(transparent)]
    Message(#[from] DomainError),
    #[error(transparent)]
    Oversize(#[from] Oversize),
}

impl ObolApiError {
    /// Whether other requests would fail too, because the service cannot be reached.
    fn is_outage(&self) -> bool {
        matches!(self, Self::Service(error) if error.problem.is_outage())
    }
}

impl From<ObolApiError> for UiError {
    fn from(error: ObolApiError) -> Self {
        Self {
            message: text!("obolApi.failed"),
            remedy: text!("obolApi.remedy"),
            ..Self::because(ErrorCode::NotReady, error)
        }
    }
}

impl ObolApi {
    /// Returns an HTTP client for the API, or `None` if the owner hasn't turned it on.
    fn service(&self) -> Result<Option<WebService>, ObolApiError> {
        match self.settings.in_effect().obol_api {
            Some(url) => Ok(Some(WebService::new(url.parse()?)?)),
            None => Ok(None),
        }
    }

    /// Like [`Self::service`], but fails if the API is turned off.
    fn require_service(&self) -> Result<WebService, UiError> {
        let off =
            || UiError { remedy: text!("obolApi.off"), ..UiError::new(ErrorCode::NotReady, None) };
        self.service()?.ok_or_else(off)
    }

    /// Returns the builder for this operator's requests.
    fn user(&self) -> ObolUser<'_> {
        ObolUser { cluster: self.id, share: self.cluster.me.share(), key: &self.identity }
    }

    /// Submits partial signatures. If the API doesn't know the cluster, publishes the cluster lock
    /// and tries again. `what` names the request in errors.
    async fn submit(
        &self,
        service: &WebService,
        what: &'static str,
        request: ObolRequest,
    ) -> Result<(), ObolApiError> {
        if call(service, what, request.clone()).await?.is_some() {
            return Ok(());
        }

        tracing::info!(service = %service.name(), "publishing the cluster lock");
        let lock = self.folder.join(LOCK);
        let read = tokio::task::spawn_blocking(move || read_bounded(&lock));
        let lock = read.await.map_err(io::Error::other)?.map_err(io::Error::other)?;
        call(service, "cluster lock", ObolUser::publish(lock)).await?;

        call(service, what, request).await?.map(drop).ok_or(ObolApiError::UnknownCluster)
    }

    /// Signs messages with this operator's key shares. It first waits for the part of the slot in
    /// which no duty is due.
    async fn sign(
        &self,
        messages: Vec<(ValidatorPubkey, NonSlashableMessage)>,
    ) -> Result<Vec<Signature>, UiError> {
        until_quiet(&self.spec).await;
        let request = |reply: oneshot::Sender<Result<Vec<Signature>, NonDutySignError>>| {
            let on_signed = move |signatures| drop(reply.send(signatures));
            SignerJob::from(NonDutySigningRequest { messages, on_signed: Box::new(on_signed) })
        };
        let signed = self.signing.request(request).await?;
        signed.map_err(|reason| UiError::because(ErrorCode::NotReady, reason))
    }
}

/// Sends a request: a POST if it has a body, and otherwise a GET. Returns `None` if the API doesn't
/// have what the request refers to.
async fn call(
    service: &WebService,
    what: &'static str,
    ObolRequest { path, body, token }: ObolRequest,
) -> Result<Option<Vec<u8>>, BeaconError> {
    match body {
        Some(body) => service.post(what, &path, body).await,
        None => service.get(what, &path, token.as_deref()).await,
    }
}
