//! Stops signing for any of the cluster's validators that is also registered with SSV operators.
//! Both groups would sign for it, which could get it slashed.
//!
//! The program that hosts the cluster provides a [`RegistrationSource`], which reads SSV's event
//! logs from an execution client. This module passes its *findings* to the signer, which stops
//! those validators. [`ClusterEvent::SsvRead`] tells the status whether the registrations are fully
//! known.

use std::collections::BTreeSet;
use std::path::Path;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use hearth_monitor::metrics::Metrics;
use hearth_monitor::registrations::{Finding, GuardedCluster, RegistrationSource};
use hearth_monitor::status::{ClusterEvent, ClusterStatusSender};
use hearth_runtime::quiet_time::until_quiet;
use hearth_signer_process::{NewlyStopped, Registrations, SetRegistered};
use hearth_types::{ChainSpec, ValidatorPubkey};
use tokio::sync::mpsc;
use tokio::time::sleep;

use crate::signing::SignerJob;
use crate::task_result::{GateEvent, TaskResult};

/// How long to wait before restarting a source that has ended, and between two checks of the
/// settings.
const RETRY_INTERVAL: Duration = Duration::from_mins(1);

/// The task that applies SSV's registrations to one cluster.
pub(crate) struct SsvWatch {
    pub(crate) spec: Arc<ChainSpec>,
    /// Queues jobs for the signer.
    pub(crate) signing: mpsc::WeakSender<SignerJob>,
    /// The cluster's event loop.
    pub(crate) driver: mpsc::Sender<TaskResult>,
    pub(crate) events: ClusterStatusSender,
    pub(crate) metrics: Metrics,
}

/// Returns the validators that were registered with SSV at the last check before this start.
pub(crate) fn recall_registered(source: &dyn RegistrationSource, folder: &Path) -> Registrations {
    match source.recall(folder) {
        Some(registered) => Registrations::Known(registered),
        None => {
            tracing::warn!("registrations in SSV Network not known yet");
            Registrations::Unread
        }
    }
}

impl SsvWatch {
    /// Waits until `configured_url` returns an execution client, such as one that Hearth has just
    /// synced. Dropping the future is safe.
    pub(crate) async fn wait_for_client(
        &self,
        configured_url: impl Fn() -> Option<String>,
    ) -> String {
        let url = wait_for_other_client(None, configured_url).await;
        self.events.send(ClusterEvent::SsvRead(false));
        url
    }

    /// Runs until it's dropped. It switches whenever the settings name a different execution
    /// client, because that's how the node's owner fixes a client that lacks the event logs.
    pub(crate) async fn run(
        &self,
        source: Arc<dyn RegistrationSource>,
        mut cluster: GuardedCluster,
        configured_url: impl Fn() -> Option<String>,
    ) {
        loop {
            let new_client =
                wait_for_other_client(Some(&cluster.execution_client), &configured_url);
            let next_client = self.receive(source.watch(cluster.clone()), new_client).await;
            match next_client {
                Some(url) => cluster.execution_client = url,
                None => sleep(RETRY_INTERVAL).await,
            }
        }
    }

    /// Applies findings until `new_client` resolves, and returns that client's URL. Returns `None`
    /// if the findings end first, which leaves the registrations unknown.
    async fn receive(
        &self,
        mut findings: mpsc::Receiver<Finding>,
        new_client: impl Future<Output = String>,
    ) -> Option<String> {
        let mut new_client = pin!(new_client);
        loop {
            let finding = tokio::select! {
                biased;
                finding = findings.recv() => finding,
                url = &mut new_client => return Some(url),
            };
            let Some(finding) = finding else {
                self.events.send(ClusterEvent::SsvRead(false));
                return None;
            };
            self.apply(finding).await;
        }
    }

    async fn apply(&self, finding: Finding) {
        let is_complete = matches!(finding, Finding::Exactly(_));
        match finding {
            Finding::Exactly(registered) | Finding::AtLeast(registered) => {
                self.metrics.run_by_ssv(registered.len());
                self.report(registered, is_complete).await;
            }
            Finding::EventsMissing => self.events.send(ClusterEvent::SsvRead(false)),
        }
    }

    /// Tells the signer which validators are registered, and the event loop if any were newly
    /// stopped. `is_complete` says whether no others can be registered.
    async fn report(&self, registered: BTreeSet<ValidatorPubkey>, is_complete: bool) {
        let driver = self.driver.clone();
        let events = self.events.clone();
        let stop = SignerJob::new(SetRegistered(registered), move |stopped| match stopped {
            Ok(NewlyStopped { validators, all }) => {
                for validator in &validators {
                    tracing::error!(
                        validator = %validator.abbreviated(),
                        remedy = "remove it from SSV Network, wait three epochs, \
                                  then run: hearth validator resume",
                        "SSV Network runs validator, signing stopped"
                    );
                }
                if !validators.is_empty() {
                    let all = GateEvent::Stopped(all);
                    let _ = driver.blocking_send(TaskResult::Gate(all));
                }
                events.send(ClusterEvent::SsvRead(is_complete));
            }
            Err(error) => tracing::error!(%error, "cannot write signing history"),
        });

        // Don't keep the signer busy while a duty is due.
        until_quiet(&self.spec).await;
        // The signing thread has ended if the node is stopping.
        if let Some(signing) = self.signing.upgrade() {
            drop(signing.send(stop).await);
        }
    }
}

/// Waits until the settings name an execution client other than `current`. Dropping the future is
/// safe.
async fn wait_for_other_client(
    current: Option<&str>,
    configured_url: impl Fn() -> Option<String>,
) -> String {
    loop {
        if let Some(url) = configured_url()
            && Some(url.as_str()) != current
        {
            return url;
        }
        sleep(RETRY_INTERVAL).await;
    }
}

#[cfg(test)]
mod tests;
