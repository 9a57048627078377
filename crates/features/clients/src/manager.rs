//! The node's task that installs, monitors and updates the clients. No duty waits for it.
//!
//! The *setup* is the stored record of the installed clients. From it, the manager derives *orders*
//! for the *supervisor*, a separate process that runs the clients and writes a *report* about them.
//!
//! Each step compares the setup with the disk, the supervisor's report and the clients' responses,
//! and does whatever is missing. So after a restart, the manager picks up any interrupted change.

mod catalogue_cache;
mod commands;
mod confirm;
mod files;
mod first_start;
mod follow;
mod news;
mod record;
mod replacements;
mod show;
mod show_versions;
mod updates;

use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;
use std::process::{Child, Stdio};
use std::time::Duration;

use hearth_api::clients::{ClientLayer, ClientsView};
use hearth_status::NodePresence;
use hearth_text::text;
use hearth_types::{Root, Slot};
use hearth_update::Publisher;
use tokio::sync::mpsc;

use crate::keeper::apart;
use crate::now_ms;
use crate::orders::Report;
use crate::probe::Prober;
use crate::release_cache::ReleaseCache;
use crate::setup::{Setup, Wanted};
use catalogue_cache::CatalogueCache;
use commands::Command;
pub use commands::{ClientsHandle, offer_without_node};
use files::Files;
use follow::SyncMonitor;
use record::Record;
pub use record::stop_without_node;
use updates::UpdateState;

/// Time between steps while something is in progress, and the owner may be watching.
const BUSY_INTERVAL: Duration = Duration::from_secs(1);
/// Time between steps while the clients are simply running, or stopped.
const CALM_INTERVAL: Duration = Duration::from_secs(5);
/// Capacity of the queue of the owner's commands.
const COMMANDS_WAITING: usize = 4;

/// What the manager needs from the node.
pub trait Host: Send + Sync + 'static {
    /// The current state of the node's clusters, operators and beacon nodes.
    fn presence(&self) -> NodePresence;
    /// A sentence about how the node's clusters would be affected if it stopped.
    fn effect_of_stop(&self) -> Option<String>;
    /// Publishes the clients' status. `None` means that no clients are installed.
    fn show(&self, clients: Option<ClientsView>);
    /// Whether the owner has left updates turned on.
    fn allows_updates(&self) -> bool;
    /// Whether the node uses SSV Network, as an operator or by following a validator owner.
    fn uses_ssv(&self) -> bool;
    /// Caches the genesis and forks from the beacon node at `url`, unless the node already has
    /// them. They let it reach the other operators while it has no usable beacon node. Returns
    /// whether the node now has both a cluster and this chain data.
    fn learn_chain(&self, url: &str) -> impl Future<Output = bool> + Send;
    /// Asks the router to map these ports, replacing the previous set.
    fn open_ports(&self, ports: &[u16]);
    /// Describes the node's first cluster, or else the one that's forming in its lobby.
    fn place(&self) -> impl Future<Output = ClusterPlace> + Send;
    /// Asks each other operator in the first cluster for its block root at `slot`. An entry is
    /// `None` if that operator didn't send one.
    fn roots_of_operators(&self, slot: Slot) -> impl Future<Output = Vec<Option<Root>>> + Send;
    /// Adds a client's URL to the node's settings if `is_used`, and removes it otherwise. Returns
    /// `false` if the settings couldn't be changed.
    fn set_address(
        &self,
        layer: ClientLayer,
        url: &str,
        is_used: bool,
    ) -> impl Future<Output = bool> + Send;
    /// Asks the cluster for planned downtime. Returns whether the clients may restart now.
    fn may_restart(&self) -> impl Future<Output = bool> + Send;
    /// Ends the planned downtime, or withdraws the request for it.
    fn is_back(&self) -> impl Future<Output = ()> + Send;
}

/// What the manager needs to know about the node's cluster. Each field is `None` if it's unknown.
#[derive(Clone, Debug, Default)]
pub struct ClusterPlace {
    /// Name of the network.
    pub network: Option<String>,
    /// This operator's number in the cluster.
    pub seat: Option<u8>,
    /// Fee recipient of the first validator.
    pub fee_recipient: Option<String>,
}

/// The node's folders and binary, and its source of catalogues.
#[derive(Clone, Debug)]
pub struct Places {
    /// The node's data folder.
    pub data_folder: PathBuf,
    /// The installation's state directory, which holds the key to the node's sealed files.
    pub state_folder: PathBuf,
    /// The binary that the node starts a supervisor with. `None` if that's left to a system
    /// service.
    pub hearth: Option<PathBuf>,
    /// The publisher of a signed catalogue of clients, if one is configured.
    pub publisher: Option<Publisher>,
}

/// Task that manages the clients.
pub struct Manager<H> {
    host: H,
    places: Places,
    commands: mpsc::Receiver<Command>,
    catalogue_cache: CatalogueCache,
    /// Recent results of upstream release lookups.
    answers: ReleaseCache,
    /// The stored setup and orders, or `None` if no clients are installed. The error is a sentence
    /// that says why the file can't be read.
    record: Result<Option<Record>, String>,
    run: ManagerState,
    /// The status that was last passed to [`Host::show`].
    shown: Option<ClientsView>,
}

/// Facts about the installed clients that are not stored.
#[derive(Default)]
struct ManagerState {
    /// The supervisor's latest report. `None` if no supervisor is running.
    report: Option<Report>,
    /// The last log lines of each client that keeps exiting.
    exiting: BTreeMap<ClientLayer, Vec<String>>,
    /// The supervisor process, if this node started it.
    supervisor: Option<Child>,
    /// Since when a supervisor has been needed but not running.
    unsupervised_ms: Option<u64>,
    files: Files,
    following: SyncMonitor,
    /// For each client that has just replaced another, how long it has been responding.
    answering: BTreeMap<ClientLayer, first_start::Answering>,
    updating: UpdateState,
    /// Upstream release lookups in progress.
    asking: news::ReleaseLookups,
    /// Error of the last step, as a sentence.
    error: Option<String>,
}

/// Runs blocking work, such as disk access, on another thread.
async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> io::Result<T> {
    tokio::task::spawn_blocking(work).await.map_err(io::Error::other)
}

impl ClientsHandle {
    /// Returns a handle, and a function that creates the manager behind it. That function blocks.
    pub fn open<H: Host>() -> (Self, impl FnOnce(H, Places) -> Manager<H>) {
        let (sender, commands) = mpsc::channel(COMMANDS_WAITING);
        let create = |host, places: Places| {
            let record = Record::load(&places.data_folder);
            let catalogue_cache = CatalogueCache::new(&places);
            Manager {
                host,
                places,
                commands,
                catalogue_cache,
                answers: ReleaseCache::default(),
                record,
                run: ManagerState::default(),
                shown: None,
            }
        };
        (Self(sender), create)
    }
}

impl<H: Host> Manager<H> {
    /// Runs until the future or the last handle is dropped. If no clients are installed, it only
    /// waits for commands.
    pub async fn run(&mut self) {
        loop {
            self.step().await;

            let is_testing =
                matches!(&self.record, Ok(Some(record)) if record.orders.test.is_some());
            let is_calm = !is_testing
                && self.run.following.is_ready
                && self.run.files.is_idle()
                && self.run.updating.is_idle();
            let is_stopped = self.setup().is_some_and(|it| it.wanted == Wanted::Stopped)
                && self.run.report.is_none();
            let pause = tokio::time::sleep(if is_calm || is_stopped {
                CALM_INTERVAL
            } else {
                BUSY_INTERVAL
            });

            let is_installed = self.setup().is_some();
            tokio::select! {
                command = self.commands.recv() => match command {
                    Some(command) => self.answer(command).await,
                    None => return,
                },
                () = pause, if is_installed => {}
            }
        }
    }

    fn setup(&self) -> Option<&Setup> {
        self.record.as_ref().ok()?.as_ref().map(|record| &record.setup)
    }

    /// Advances the installation once, and then updates the port mappings and the published status.
    async fn step(&mut self) {
        if let Ok(Some(record)) = self.record.clone() {
            let error = self.advance(record).await.err();
            self.run.error = error.map(|error| text!("clients.stepFailed", error));
        }

        let running = self.setup().filter(|setup| setup.wanted == Wanted::Running);
        self.host.open_ports(&running.map(|setup| setup.ports.public()).unwrap_or_default());

        let view = match &self.record {
            Ok(record) => record.as_ref().map(|record| self.build_view(record, now_ms())),
            Err(reason) => Some(show::unknown(reason)),
        };
        if view != self.shown {
            self.host.show(view.clone());
            self.shown = view;
        }
    }

    /// Does one round of work: observes the current state, updates the setup, stores it with new
    /// orders, and then tends to the supervisor and the files.
    async fn advance(&mut self, Record { orders, mut setup }: Record) -> io::Result<()> {
        // Read the supervisor's report, and the log lines of the clients that keep exiting.
        let folder = self.places.data_folder.clone();
        let of_clients = orders.clone();
        (self.run.report, self.run.exiting) = blocking(move || {
            let report = Report::read(&folder);
            let processes = report.iter().flat_map(|report| &report.clients);
            let exiting = processes
                .filter(|(_, process)| process.keeps_exiting(now_ms()) && process.exits > 0);
            let lines = exiting
                .map(|(layer, process)| (*layer, process.lines_of_exit(&of_clients.log(*layer))))
                .collect();
            (report, lines)
        })
        .await?;

        let web = self.catalogue_cache.web().await.map_err(io::Error::other)?;
        let now_ms = now_ms();
        setup.expire(now_ms);
        setup.checkpoint.expire(now_ms);

        // Earlier Hearth versions kept the binaries next to the databases. Give such an
        // installation a separate folder for them.
        if setup.own.is_none() && setup.wanted != Wanted::Removed && self.is_supervisor_current() {
            self.run.files.find_own_folder(&mut setup, &self.places.data_folder).await?;
        }

        // `is_there` is false if the databases' folder is missing, as when its disk is unplugged.
        let is_there = self.run.files.scan_disks(&setup).await?;
        if setup.wanted == Wanted::Running && is_there {
            self.follow(&mut setup, &orders, &web, now_ms).await;
            if let Some((order, verdict)) =
                self.run.report.as_ref().and_then(|report| report.verdict(&orders))
            {
                setup.record_test(order, verdict);
            }
            self.find_substitutes(&mut setup).await;
            self.follow_releases(&mut setup, now_ms).await;
            self.update(&mut setup, &orders, now_ms).await;
        } else {
            self.run.following = SyncMonitor::default();
            self.run.answering.clear();
            self.end_absence().await;
        }

        let orders = self.store(setup.clone()).await?;
        if is_there {
            files::complete_own_folder(&setup).await?;
        }

        self.keep_supervisor(orders.need_supervisor(), now_ms);
        let is_settled = self.run.report.as_ref().is_none_or(|report| report.has_only(&orders));
        self.tidy(is_settled, &web, now_ms).await
    }

    /// Whether the supervisor will understand every field of the next orders. If none is running,
    /// the one that starts later will be this version.
    fn is_supervisor_current(&self) -> bool {
        self.run.report.as_ref().is_none_or(|report| report.knows_own_folder)
    }

    /// Starts a supervisor if one is needed and none runs.
    fn keep_supervisor(&mut self, is_needed: bool, now_ms: u64) {
        let run = &mut self.run;
        // Forget a supervisor that has exited.
        run.supervisor.take_if(|supervisor| !matches!(supervisor.try_wait(), Ok(None)));
        if !is_needed || run.report.is_some() {
            run.unsupervised_ms = None;
            return;
        }

        run.unsupervised_ms.get_or_insert(now_ms);
        if let Some(hearth) = &self.places.hearth
            && run.supervisor.is_none()
        {
            let mut command = apart(hearth, "run");
            command.args(["--while-needed", "--data-dir"]).arg(&self.places.data_folder);
            run.supervisor = command
                .stdin(Stdio::null())
                .stdout(Stdio::null())
                .stderr(Stdio::null())
                .spawn()
                .ok();
        }
    }

    /// Downloads missing files and deletes unused ones. Deleting waits for `is_settled`, which
    /// means that no client is still running from earlier orders.
    async fn tidy(&mut self, is_settled: bool, web: &Prober, now_ms: u64) -> io::Result<()> {
        let Some(mut setup) = self.setup().cloned() else { return Ok(()) };
        if let Some((piece, sentence)) = self.run.files.download(&setup, web, now_ms).await {
            // The download has failed permanently.
            setup.refuse(&piece, &sentence);
            return self.store(setup).await.map(drop);
        }

        if !is_settled || !self.run.files.is_idle() {
            return Ok(());
        }
        self.run.files.delete_unused(&mut setup).await?;
        if setup.wanted == Wanted::Removed {
            return self.finish_removal(&setup).await;
        }
        self.store(setup).await.map(drop)
    }
}
