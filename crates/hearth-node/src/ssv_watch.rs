//! Watches whether operators of SSV Network sign for validators of the cluster.
//!
//! Any account can register any validator there. Only a registration that the validator key signed counts,
//! because the operators ignore all others.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use hearth_cluster::ssv::{ChainError, Progress, RegisteredValidators, registered_validators};
use hearth_signer_process::{NewlyStopped, Registrations, SetRegistered};
use hearth_ssv::contract::SsvNetwork;
use hearth_types::{ChainSpec, ValidatorPubkey};
use tokio::sync::mpsc;
use tokio::time::sleep;

use crate::metrics::Metrics;
use crate::signing::Work;
use crate::signing_history::until_quiet;
use crate::ssv_reader::read_chain;
use crate::status::{ClusterEvent, ClusterStatusSender};
use crate::task_result::{GateEvent, TaskResult};

/// File in the cluster's folder with the events so far.
const EVENTS: &str = "ssv-registrations.json";
/// Time between two checks. Operators of SSV Network follow the chain eight blocks behind its head, and a check
/// has to find a registration before they sign.
///
/// Source: docs/protocol/ssv-network.md 2.2.
const PAUSE: Duration = Duration::from_secs(8 * 12 / 2);
/// Time after its removal in which a validator counts as registered. The operators there stop later than this
/// node finds the removal, and their last signatures must be outdated: two epochs.
pub(crate) const REMOVAL: Duration = Duration::from_secs(768);

/// Registrations of validators in SSV Network.
pub(crate) struct SsvWatch {
    /// Network on the cluster's chain, and the URL of the execution client.
    pub(crate) source: (SsvNetwork, String),
    /// Folder of the cluster.
    pub(crate) folder: PathBuf,
    pub(crate) validators: BTreeSet<ValidatorPubkey>,
    pub(crate) spec: Arc<ChainSpec>,
    pub(crate) signing: mpsc::WeakSender<Work>,
    pub(crate) driver: mpsc::Sender<TaskResult>,
    pub(crate) events: ClusterStatusSender,
    pub(crate) metrics: Metrics,
    /// See [`REMOVAL`].
    pub(crate) removal: Duration,
    /// Time of the last check that found each validator registered.
    pub(crate) found: Mutex<BTreeMap<ValidatorPubkey, Instant>>,
}

/// Validators that SSV Network ran at the last check.
pub(crate) fn recall_registered(folder: &Path) -> Registrations {
    match RegisteredValidators::load(folder) {
        Some(registered) => Registrations::Known(registered.keys().collect()),
        None => {
            tracing::warn!("registrations in SSV Network not known yet");
            Registrations::Unread
        }
    }
}

impl SsvWatch {
    /// Runs until it is dropped.
    pub(crate) async fn run(self) {
        let mut has_failed = false;
        loop {
            let checked = self.check().await;
            if let Err(error) = &checked
                && !has_failed
            {
                tracing::warn!(%error, "cannot check registrations in SSV Network");
            }
            has_failed = checked.is_err();
            sleep(PAUSE).await;
        }
    }

    /// Reads the registrations, and stops signing for registered validators.
    async fn check(&self) -> Result<(), ChainError> {
        let (validators, folder) = (self.validators.clone(), self.folder.clone());
        let (network, execution_client) = self.source.clone();
        let read = move |progress: Progress<'_>| {
            let (events, source) = (folder.join(EVENTS), (network, execution_client.as_str()));
            let registered = registered_validators(&validators, &events, source, progress)?;
            keep(&registered, &folder);
            Ok(registered)
        };
        let registered: BTreeSet<_> = read_chain(read).await?.keys().collect();
        self.metrics.run_by_ssv(registered.len());
        self.report(self.with_removed(registered)).await;
        Ok(())
    }

    /// Adds validators that were removed a short time ago.
    fn with_removed(&self, mut registered: BTreeSet<ValidatorPubkey>) -> BTreeSet<ValidatorPubkey> {
        let mut found = self.found.lock().unwrap_or_else(PoisonError::into_inner);
        found.retain(|_, found| found.elapsed() < self.removal);
        found.extend(registered.iter().map(|validator| (*validator, Instant::now())));
        registered.extend(found.keys());
        registered
    }

    async fn report(&self, registered: BTreeSet<ValidatorPubkey>) {
        let (driver, events) = (self.driver.clone(), self.events.clone());
        let stop = Work::new(SetRegistered(registered), move |stopped| match stopped {
            Ok(NewlyStopped { validators, all }) => {
                for validator in &validators {
                    tracing::error!(
                        validator = %validator.abbreviated(),
                        remedy = "remove it in SSV Network, wait two epochs, then run: hearth resume",
                        "SSV Network runs validator, signing stopped"
                    );
                }
                if !validators.is_empty() {
                    let all = GateEvent::Stopped(all);
                    let _unheard = driver.blocking_send(TaskResult::Gate(all));
                }
                events.send(ClusterEvent::SsvRead(true));
            }
            Err(error) => tracing::error!(%error, "cannot write signing history"),
        });
        until_quiet(&self.spec).await;
        // The signing thread has ended if the node is stopping.
        if let Some(signing) = self.signing.upgrade() {
            drop(signing.send(stop).await);
        }
    }
}

/// Saves the registered validators for the next start, if they have changed. This happens before they are
/// stopped, so that a crash in between loses nothing.
fn keep(registered: &RegisteredValidators, folder: &Path) {
    if RegisteredValidators::load(folder).as_ref() == Some(registered) {
        return;
    }
    if let Err(error) = registered.save(folder) {
        tracing::warn!(%error, "cannot save registrations in SSV Network");
    }
}

#[cfg(test)]
mod tests;
