//! The duty history: a month of duty results, along with earnings and ended alerts, stored in
//! `history.sqlite`.
//!
//! One thread owns the database, and [`DutyHistory`] sends it jobs through a bounded queue. If the
//! queue is full, writes are dropped and reads fail, so the history never delays a duty.
//!
//! Nothing else depends on the file. If it's damaged, the node renames it and starts a new one. If
//! another program has locked it, the node tries again with the next job.

mod absence;
mod alerts;
mod cluster_replacement;
mod compared;
mod duties;
mod earnings;
mod hour_totals;
mod hours;
mod migrations;
mod nicknames;
mod own_votes;
mod records;
mod store;
mod totals;
mod trends;
mod watched;

use std::cell::Cell;
use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;
use std::sync::mpsc::{Receiver, SyncSender, TrySendError, sync_channel};
use std::thread::JoinHandle;

use hearth_api::alerts::Alert;
use hearth_api::commands::{DutiesReply, DutiesRequest};
use hearth_api::duty::DutyRecord;
use hearth_api::earnings::EarningsView;
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::history::{Effectiveness, HistoryReply, HistoryRequest};
use hearth_api::performance::{PerformanceReply, VoteSums, WatchRequest, WatchedValidator};
use hearth_text::text;
use hearth_types::{ClusterId, HOUR_MS, ValidatorIndex};
use tokio::sync::oneshot;

pub use absence::{AbsenceHour, CheckedEpochs};
pub use cluster_replacement::ClusterReplacement;
pub use compared::DutyOwner;
pub(crate) use earnings::Proposals;
pub use earnings::{BalanceUpdate, Balances, Milestones};
pub use hours::HourCounts;
pub use nicknames::Nicknames;
use store::{Store, is_damaged};

/// Name of the file in the data directory.
const FILE_NAME: &str = "history.sqlite";
/// Capacity of the job queue. Each duty adds one job, and opening the app adds a few.
const JOB_QUEUE_CAPACITY: usize = 256;

type Write = Box<dyn FnOnce(&mut Store) -> rusqlite::Result<()> + Send>;
type Read = Box<dyn FnOnce(&Store) + Send>;

/// Work for the thread.
enum Job {
    /// Store a finished duty.
    Keep(Box<DutyRecord>),
    /// Any other write.
    Note(Write),
    /// Any request without a variant of its own. The closure sends the reply to its caller.
    Read(Read),
    Duties(DutiesRequest, oneshot::Sender<rusqlite::Result<DutiesReply>>),
    DutyHistory(HistoryRequest, u64, oneshot::Sender<rusqlite::Result<HistoryReply>>),
    Effectiveness(ClusterId, u64, oneshot::Sender<rusqlite::Result<Effectiveness>>),
    Checked(ClusterId, oneshot::Sender<rusqlite::Result<Option<CheckedEpochs>>>),
    Nicknames(ClusterId, oneshot::Sender<rusqlite::Result<Nicknames>>),
    Balances(ClusterId, oneshot::Sender<rusqlite::Result<Option<Balances>>>),
    Earnings(ClusterId, u64, oneshot::Sender<rusqlite::Result<EarningsView>>),
    Alerts(oneshot::Sender<rusqlite::Result<Vec<Alert>>>),
}

/// A handle to the history. Cheap to clone. The thread ends when the last clone is dropped.
///
/// Methods that return a result fail if the queue is full, or the file can't be read.
#[derive(Clone)]
pub struct DutyHistory {
    jobs: SyncSender<Job>,
}

impl DutyHistory {
    /// Opens the history of a data directory, or creates it. Returns its thread as well.
    ///
    /// Errors: the system cannot start the thread. If the file cannot be used, requests fail until
    /// it can.
    pub fn open(folder: &Path) -> std::io::Result<(Self, JoinHandle<()>)> {
        Self::open_supervised(folder, || {})
    }

    /// Like [`Self::open`], but calls `restarted` whenever the thread recovers from a panic. The
    /// thread then reopens the file.
    pub fn open_supervised(
        folder: &Path,
        restarted: impl Fn() + Send + 'static,
    ) -> std::io::Result<(Self, JoinHandle<()>)> {
        let path = folder.join(FILE_NAME);
        let (jobs, waiting) = sync_channel(JOB_QUEUE_CAPACITY);
        let thread = std::thread::Builder::new().name("history".into()).spawn(move || {
            while catch_unwind(AssertUnwindSafe(|| work(&path, &waiting))).is_err() {
                restarted();
            }
        })?;
        Ok((Self { jobs }, thread))
    }

    /// Stores or corrects a finished duty. Never waits.
    pub fn keep(&self, record: DutyRecord) {
        if let Err(TrySendError::Full(_)) = self.jobs.try_send(Job::Keep(Box::new(record))) {
            tracing::warn!("disk too slow for duty history, dropping duty");
        }
    }

    /// Stores how far the check for missing duty results has got. Never waits.
    pub fn set_checked(&self, cluster: ClusterId, checked: CheckedEpochs) {
        self.note(move |store| store.set_checked(cluster, &checked));
    }

    /// Records the duties that this node has no results for, such as while it was offline, by hour
    /// since 1970. `of` is the cluster and this operator's number. Never waits.
    pub fn add_absence(&self, of: (ClusterId, u8), hours: BTreeMap<u64, AbsenceHour>) {
        self.note(move |store| store.add_absence(of, &hours));
    }

    /// Records on-chain results for `asked` of the attestations from [`Self::add_absence`]. `of` is
    /// the cluster and the hour since 1970. Never waits.
    pub fn settle_absence(
        &self,
        of: (ClusterId, u64),
        asked: u32,
        results: BTreeMap<ValidatorIndex, bool>,
    ) {
        self.note(move |store| store.settle_absence(of, asked, &results));
    }

    /// Stores the nickname of an operator. Never waits.
    pub fn set_nickname(&self, cluster: ClusterId, number: u8, nickname: String) {
        self.note(move |store| store.set_nickname(cluster, number, &nickname));
    }

    /// Stores new balances with the earnings since the last ones. Never waits.
    pub fn store_balances(&self, cluster: ClusterId, update: BalanceUpdate) {
        self.note(move |store| store.store_balances(cluster, &update));
    }

    /// Stores or replaces an ended alert. Never waits.
    pub fn keep_alert(&self, alert: Alert) {
        self.note(move |store| store.keep_alert(&alert));
    }

    /// Adds attestations or their rewards to the hour that contains `at_ms`. Never waits.
    pub fn add_votes(&self, owner: DutyOwner, at_ms: u64, sums: VoteSums) {
        self.note(move |store| store.add_votes(owner, at_ms, &sums));
    }

    /// Marks a watched validator as slashed. Never waits.
    pub fn mark_slashed(&self, validator: ValidatorIndex) {
        self.note(move |store| store.mark_slashed(validator));
    }

    /// Notes that no beacon node has a watched validator's attestations from before it joined its
    /// cluster. This is only kept in memory. Never waits.
    pub fn lacks_past(&self, validator: ValidatorIndex) {
        self.note(move |store| {
            store.without_past.insert(validator);
            Ok(())
        });
    }

    /// Moves the history of a changed cluster to the new one. Never waits.
    pub fn follow(&self, replacement: ClusterReplacement) {
        self.note(move |store| store.follow(&replacement));
    }

    /// Queues a write, or drops it if the queue is full.
    fn note(&self, write: impl FnOnce(&mut Store) -> rusqlite::Result<()> + Send + 'static) {
        if let Err(TrySendError::Full(_)) = self.jobs.try_send(Job::Note(Box::new(write))) {
            tracing::warn!("disk too slow for duty history, dropping entry");
        }
    }

    /// Returns the stored progress of the check for missing duty results.
    pub async fn checked(&self, cluster: ClusterId) -> Result<Option<CheckedEpochs>, UiError> {
        self.ask(|reply| Job::Checked(cluster, reply)).await
    }

    /// Returns the operators' stored nicknames.
    pub async fn nicknames(&self, cluster: ClusterId) -> Result<Nicknames, UiError> {
        self.ask(|reply| Job::Nicknames(cluster, reply)).await
    }

    /// Returns the validators' last stored balances.
    pub async fn balances(&self, cluster: ClusterId) -> Result<Option<Balances>, UiError> {
        self.ask(|reply| Job::Balances(cluster, reply)).await
    }

    /// Balance and earnings of a cluster, without their texts.
    pub async fn earnings(&self, cluster: ClusterId, now_ms: u64) -> Result<EarningsView, UiError> {
        self.ask(|reply| Job::Earnings(cluster, now_ms, reply)).await
    }

    /// Returns the stored alerts that have ended, newest first.
    pub async fn alerts(&self) -> Result<Vec<Alert>, UiError> {
        self.ask(Job::Alerts).await
    }

    /// Latest duties that match, newest first.
    pub async fn duties(&self, request: DutiesRequest) -> Result<DutiesReply, UiError> {
        self.ask(|reply| Job::Duties(request, reply)).await
    }

    /// Runs `read` on the history's thread, over a cluster's duties since the hour of `since_ms`,
    /// oldest first.
    pub async fn read_duties<A: Send + 'static>(
        &self,
        cluster: ClusterId,
        since_ms: u64,
        read: impl FnOnce(&mut dyn Iterator<Item = DutyRecord>) -> A + Send + 'static,
    ) -> Result<A, UiError> {
        self.read(move |store| store.read_duties(cluster, since_ms, read)).await
    }

    /// Totals of a period.
    pub async fn history(
        &self,
        request: HistoryRequest,
        now_ms: u64,
    ) -> Result<HistoryReply, UiError> {
        self.ask(|reply| Job::DutyHistory(request, now_ms, reply)).await
    }

    /// Effectiveness of a cluster in the last day, week and month.
    pub async fn effectiveness(
        &self,
        cluster: ClusterId,
        now_ms: u64,
    ) -> Result<Effectiveness, UiError> {
        self.ask(|reply| Job::Effectiveness(cluster, now_ms, reply)).await
    }

    /// Returns a cluster's attestation sums from a start time on, and those from before it, without
    /// any text. `times` is the start time and the current time. The start defaults to the
    /// cluster's first attestation.
    pub async fn performance(
        &self,
        cluster: ClusterId,
        times: (Option<u64>, u64),
    ) -> Result<PerformanceReply, UiError> {
        compared::check_start(times)?;
        self.read(move |store| store.performance(cluster, times)).await
    }

    /// Start of the hour with the first attestation of an owner. `None`: there is none.
    pub async fn first_vote(&self, of: DutyOwner) -> Result<Option<u64>, UiError> {
        self.read(move |store| Ok(store.first_hour(of)?.map(|hour| hour.saturating_mul(HOUR_MS))))
            .await
    }

    /// Changes the list of watched validators, and returns it. Returns `None` and changes nothing
    /// if the list would be too long.
    pub async fn watch(
        &self,
        request: WatchRequest,
        now_ms: u64,
    ) -> Result<Option<Vec<WatchedValidator>>, UiError> {
        self.read(move |store| store.watch(&request, now_ms)?.then(|| store.watched()).transpose())
            .await
    }

    /// Runs `read` on the history's thread, and waits for its result.
    async fn read<A: Send + 'static>(
        &self,
        read: impl FnOnce(&Store) -> rusqlite::Result<A> + Send + 'static,
    ) -> Result<A, UiError> {
        self.ask(|reply| Job::Read(Box::new(move |store| drop(reply.send(read(store)))))).await
    }

    /// Queues the job that `job` builds around a reply channel, and waits for the reply.
    async fn ask<A>(
        &self,
        job: impl FnOnce(oneshot::Sender<rusqlite::Result<A>>) -> Job,
    ) -> Result<A, UiError> {
        let (reply, answer) = oneshot::channel();
        let busy = || UiError::because(ErrorCode::Busy, text!("node.busyHistory"));
        self.jobs.try_send(job(reply)).map_err(|_| busy())?;
        let answer = answer.await.map_err(|_| busy())?;
        answer.map_err(|error| {
            UiError::because(ErrorCode::Internal, format!("history.sqlite: {error}"))
        })
    }
}

/// The history's thread: runs jobs until all handles have been dropped.
fn work(path: &Path, waiting: &Receiver<Job>) {
    // Only warn about the first error, until a write succeeds again.
    let warned = Cell::new(false);
    let warn = |error: &rusqlite::Error| {
        if !warned.replace(true) {
            tracing::warn!(%error, "cannot use the duty history, duties continue");
        }
    };

    let mut store = Store::open(path).inspect_err(warn).ok();
    for job in waiting {
        if store.is_none() {
            // Another program may have released its lock.
            store = Store::open(path).inspect_err(warn).ok();
        }

        // Dropping a request returns an error to its caller.
        let Some(open) = &mut store else { continue };

        // Ignore errors from sending a reply, because the caller may have stopped waiting.
        // `written` is the result of a write, or `None` for any other job.
        let written = match job {
            Job::Keep(record) => Some(open.keep(&record)),
            Job::Note(write) => Some(write(open)),
            Job::Read(read) => {
                read(open);
                None
            }
            Job::Duties(request, reply) => {
                drop(reply.send(open.duties(&request)));
                None
            }
            Job::DutyHistory(request, now_ms, reply) => {
                drop(reply.send(open.history(&request, now_ms)));
                None
            }
            Job::Effectiveness(cluster, now_ms, reply) => {
                drop(reply.send(open.effectiveness(cluster, now_ms)));
                None
            }
            Job::Checked(cluster, reply) => {
                drop(reply.send(open.checked(cluster)));
                None
            }
            Job::Nicknames(cluster, reply) => {
                drop(reply.send(open.nicknames(cluster)));
                None
            }
            Job::Balances(cluster, reply) => {
                drop(reply.send(open.balances(cluster)));
                None
            }
            Job::Earnings(cluster, now_ms, reply) => {
                drop(reply.send(open.earnings(cluster, now_ms)));
                None
            }
            Job::Alerts(reply) => {
                drop(reply.send(open.alerts()));
                None
            }
        };

        match written {
            None => {}
            Some(Ok(())) => warned.set(false),
            Some(Err(error)) => {
                warn(&error);
                if is_damaged(&error) {
                    // Close the damaged file before it's renamed.
                    drop(store.take());
                    store = Store::replace(path, &error).inspect_err(warn).ok();
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn thread_reports_a_panic_and_performs_the_next_request() {
        let folder = tempfile::tempdir().unwrap();
        let (events, received) = sync_channel(2);
        let restarts = events.clone();
        let (history, _thread) = DutyHistory::open_supervised(folder.path(), move || {
            restarts.send("restarted").unwrap()
        })
        .unwrap();
        history.note(|_| panic!("a fault in a query"));
        history.note(move |_| {
            events.send("performed").unwrap();
            Ok(())
        });
        assert_eq!(Vec::from_iter(received.iter().take(2)), ["restarted", "performed"]);
    }
}
