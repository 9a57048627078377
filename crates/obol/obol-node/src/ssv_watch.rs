//! Watches whether operators of SSV Network sign for validators of the cluster.
//!
//! Any account can register any validator there. Only a registration that the validator key signed counts,
//! because the operators ignore all others.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use hearth_monitor::metrics::Metrics;
use hearth_monitor::status::{ClusterEvent, ClusterStatusSender};
use hearth_runtime::quiet_time::until_quiet;
use hearth_signer_process::{NewlyStopped, Registrations, SetRegistered};
use hearth_ssv_owner::commands::{
    ChainError, Progress, RegisteredValidators, WATCHED_EVENTS, registered_validators,
};
use hearth_ssv_owner::{BACKOFF_FACTOR, read_chain};
use hearth_types::{ChainSpec, SsvNetwork, ValidatorPubkey};
use tokio::sync::mpsc;
use tokio::time::sleep;

use crate::signing::Work;
use crate::task_result::{GateEvent, TaskResult};

/// File with the events of a new read from the start, until it is known to have no gap.
const EVENTS_AGAIN: &str = "ssv-registrations.new.json";
/// Time between two checks. Operators of SSV Network follow the chain eight blocks behind its head, and a check
/// has to find a registration before they sign.
///
/// Source: docs/protocol/ssv-network.md 2.2.
const PAUSE: Duration = Duration::from_secs(8 * 12 / 2);
/// Time after its removal in which a validator counts as registered. An operator whose execution client stalls can
/// sign for two epochs and eight blocks, so this is three epochs.
pub(crate) const REMOVAL: Duration = Duration::from_secs(3 * 384);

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
        let mut not_before = Instant::now();
        loop {
            let began = Instant::now();
            let mut checked = self.check().await;
            // The gap may come from an earlier client or version, or the client may have filled it.
            let has_gap =
                matches!(&checked, Err(error @ ChainError::Incomplete { .. }) if error.is_of_history());
            if has_gap && began >= not_before {
                checked = self.read_again().await;
                not_before = Instant::now() + began.elapsed() * BACKOFF_FACTOR + PAUSE * BACKOFF_FACTOR;
            }
            if let Err(error) = &checked
                && !has_failed
            {
                tracing::warn!(%error, "cannot check registrations in SSV Network");
            }
            has_failed = checked.is_err();
            let is_blind = matches!(checked, Err(ChainError::NoHistory)) && !has_gap;
            sleep(if is_blind { PAUSE.max(began.elapsed() * BACKOFF_FACTOR) } else { PAUSE }).await;
        }
    }

    async fn read(&self, file: &str) -> Result<RegisteredValidators, ChainError> {
        let validators = self.validators.clone();
        let file = self.folder.join(file);
        let (network, url) = self.source.clone();
        read_chain(move |progress: Progress<'_>| {
            registered_validators(&validators, &file, network, &url, progress)
        })
        .await
    }

    /// Replaces the events by a read from the start, if that has no gap. The checks continue meanwhile.
    async fn read_again(&self) -> Result<(), ChainError> {
        let checks = async {
            loop {
                sleep(PAUSE).await;
                let _has_gap = self.check().await;
            }
        };
        let read = tokio::select! { read = self.read(EVENTS_AGAIN) => read, never = checks => never };
        let again = self.folder.join(EVENTS_AGAIN);
        match &read {
            Ok(_) => std::fs::rename(again, self.folder.join(WATCHED_EVENTS)).map_err(ChainError::System)?,
            Err(error) if error.is_of_history() => drop(std::fs::remove_file(again)),
            Err(_) => {}
        }
        self.apply(read).await
    }

    /// Reads the registrations, and stops signing for registered validators.
    async fn check(&self) -> Result<(), ChainError> {
        self.apply(self.read(WATCHED_EVENTS).await).await
    }

    async fn apply(&self, read: Result<RegisteredValidators, ChainError>) -> Result<(), ChainError> {
        if read.as_ref().is_err_and(ChainError::is_of_history) {
            self.events.send(ClusterEvent::SsvRead(false));
        }
        let (found, is_complete) = match &read {
            Ok(registered) => (registered.clone(), true),
            // Incomplete events can show that a validator is registered, but not that one is not.
            Err(ChainError::Incomplete { found, .. }) if found.keys().next().is_some() => {
                (found.clone(), false)
            }
            Err(_) => return read.map(drop),
        };
        let folder = self.folder.clone();
        let kept = tokio::task::spawn_blocking(move || keep(found, is_complete, &folder)).await;
        let registered = kept.map_err(|error| ChainError::System(error.into()))?;
        self.metrics.run_by_ssv(registered.len());
        self.report(self.with_removed(registered), is_complete).await;
        read.map(drop)
    }

    /// Adds validators that were removed a short time ago.
    fn with_removed(&self, mut registered: BTreeSet<ValidatorPubkey>) -> BTreeSet<ValidatorPubkey> {
        let mut found = self.found.lock().unwrap_or_else(PoisonError::into_inner);
        found.retain(|_, found| found.elapsed() < self.removal);
        found.extend(registered.iter().map(|validator| (*validator, Instant::now())));
        registered.extend(found.keys());
        registered
    }

    async fn report(&self, registered: BTreeSet<ValidatorPubkey>, is_complete: bool) {
        let driver = self.driver.clone();
        let events = self.events.clone();
        let stop = Work::new(SetRegistered(registered), move |stopped| match stopped {
            Ok(NewlyStopped { validators, all }) => {
                for validator in &validators {
                    tracing::error!(
                        validator = %validator.abbreviated(),
                        remedy = "remove it in SSV Network, wait three epochs, then run: hearth resume",
                        "SSV Network runs validator, signing stopped"
                    );
                }
                if !validators.is_empty() {
                    let all = GateEvent::Stopped(all);
                    let _unheard = driver.blocking_send(TaskResult::Gate(all));
                }
                events.send(ClusterEvent::SsvRead(is_complete));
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

/// Saves the registered validators for the next start, and returns them. This happens before they are stopped, so
/// that a crash in between loses nothing.
fn keep(found: RegisteredValidators, is_complete: bool, folder: &Path) -> BTreeSet<ValidatorPubkey> {
    let known = RegisteredValidators::load(folder);
    let registered = if is_complete { found } else { found.with_earlier(known.clone().unwrap_or_default()) };
    if known.as_ref() != Some(&registered)
        && let Err(error) = registered.save(folder)
    {
        tracing::warn!(%error, "cannot save registrations in SSV Network");
    }
    registered.keys().collect()
}

#[cfg(test)]
mod tests;
