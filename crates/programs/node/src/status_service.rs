//! Status view, local socket, measurements and notification channels of a running node.

mod socket;

use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, Weak};

use hearth_api::lido::LidoValidator;
use hearth_api::publish::Watcher;
use hearth_beacon::BeaconNodes;
use hearth_clients::ClientsHandle;
use hearth_cluster::VerifyOptions;
use hearth_history::{ClusterReplacement, DutyHistory};
use hearth_monitor::channels::{AlertDispatcher, ChannelsHandle};
use hearth_monitor::checks::MachineMonitor;
use hearth_monitor::lifetime::RebootCheck;
use hearth_monitor::metrics::{Metrics, SsvRunway, StatusMetrics};
use hearth_monitor::status::{StatusEvent, StatusSender, StatusView};
use hearth_monitor::watch_list::WatchList;
use hearth_monitor::{ClusterHost, Services};
use hearth_obol_node::Contacts;
use hearth_runtime::{TaskMonitor, Tasks, UpdateTrial};
use hearth_settings::{DisplayHandle, SettingsHandle};
use hearth_setup::forming::FormingHandle;
use hearth_setup::{ClusterImporter, KeysHandle};
use hearth_ssv_node::HomeSeat;
use hearth_ssv_owner::committee::{CommitteeHost, CommitteeService};
use hearth_ssv_owner::link::LinkResources;
use hearth_ssv_owner::{CopyWatch, RegistrationCheck, SsvNames, SsvTasks};
use hearth_ssv_registry::Registry;
use hearth_stake::StakeService;
use hearth_status::Publisher;
use hearth_types::{ChainSpec, ClusterId};
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

use crate::api_handler::ApiHandler;
use crate::awake;
use crate::battery::BatteryWatch;
use crate::clients::ClientsHost;
use crate::cluster_handles::ClusterHandles;
use crate::features::Features;
use crate::guide::{FactCollector, GuidedHandler};
use crate::practice::PracticeGuard;
use crate::restart::RestartHandle;
use crate::runner::{Clusters, Runner};
use crate::setup_choices::SetupChoices;
use crate::ssv_owner::SsvOwnerHost;
use crate::stake::StakeHost;
use crate::updates::{NodeHandles, UpdatesHandle};

/// Handles for requests that need no running cluster.
pub(crate) struct SetupHandles {
    pub(crate) settings: SettingsHandle,
    pub(crate) keys: KeysHandle,
    pub(crate) importer: ClusterImporter,
    pub(crate) forming: FormingHandle,
    /// `None`: the program is not updated.
    pub(crate) updates: Option<UpdatesHandle>,
    /// `None`: the program that runs the node cannot start it again.
    pub(crate) restart: Option<RestartHandle>,
    /// Program that splits whole keys. `None`: this process does.
    pub(crate) program: Option<PathBuf>,
    pub(crate) clients: ClientsHandle,
    pub(crate) home_seat: HomeSeat,
}

/// Status view, alerts and local socket of a running node.
pub(crate) struct StatusService {
    pub(crate) events: StatusSender,
    view: StatusView,
    /// Task that measures the computer.
    surveying: JoinHandle<()>,
    pub(crate) battery: BatteryWatch,
    pub(crate) settings: SettingsHandle,
    pub(crate) home_seat: HomeSeat,
    pub(crate) ssv_registry: Registry,
    importer: ClusterImporter,
    pub(crate) ssv_names: SsvNames,
    pub(crate) ssv_runway: SsvRunway,
    /// Validators of Lido among the followed accounts in SSV Network.
    pub(crate) lido_in_ssv_network: watch::Sender<Vec<LidoValidator>>,
    pub(crate) copies: Arc<CopyWatch>,
    pub(crate) metrics: StatusMetrics,
    pub(crate) watch_list: WatchList,
    pub(crate) clusters: ClusterHandles,
    pub(crate) contacts: Contacts,
    pub(crate) stake: Arc<StakeService<StakeHost>>,
    /// Beacon nodes in use.
    pub(crate) beacons: watch::Sender<Weak<BeaconNodes>>,
    /// Task that sends alerts through the notification channels.
    delivering: JoinHandle<()>,
    /// Tasks that the node can run without for a moment.
    tasks: Tasks,
    /// Task that serves the local socket.
    serving: JoinHandle<()>,
    close: CancellationToken,
    pub(crate) update_trial: UpdateTrial,
    pub(crate) task_monitor: TaskMonitor,
}

impl StatusService {
    /// Starts the status view and its tasks. A stop request over the socket cancels `stop_node`.
    ///
    /// If the socket cannot be opened, this raises an alert. Duties do not depend on it.
    pub(crate) fn open(
        folder: &Path,
        handles: SetupHandles,
        dispatcher: AlertDispatcher,
        channels: ChannelsHandle,
        stop_node: CancellationToken,
        task_monitor: TaskMonitor,
        reboot: RebootCheck,
    ) -> Self {
        let SetupHandles { settings, keys, importer, forming, updates, restart, program, clients, home_seat } =
            handles;
        let options = VerifyOptions::of(&settings.in_effect());
        let test_network =
            options.testnet.as_ref().and_then(|own| options.networks().by_name(&own.name).cloned());
        let view = StatusView::open(
            folder,
            settings.in_effect().mode,
            settings.in_effect().is_practice(),
            test_network.clone(),
            dispatcher.channel_state(),
            dispatcher.alert_store(),
            &task_monitor,
        );
        let events = view.events.clone();
        let (monitor, checks) = MachineMonitor::new(folder.to_owned(), settings.time_servers(), reboot);
        let battery = BatteryWatch::start(monitor.power(), settings.clone(), &task_monitor);
        let surveying = task_monitor.spawn("the checks of this computer", monitor.run(events.clone()));
        let need = awake::Need {
            presence: view.publisher.watch().into(),
            settings: settings.clone(),
            battery: battery.clone(),
        };
        let mut tasks = Tasks::new(&task_monitor);
        tasks.start("the prevention of sleep", (need, events.clone()), |(need, events)| {
            Box::pin(awake::keep(need.clone(), events.clone(), awake::lock))
        });
        let delivering = task_monitor.spawn("the alerts", dispatcher.run(view.publisher.watch()));
        let installation = keys.installation();
        let ssv = SsvTasks::new(folder, settings.clone(), Arc::clone(&installation), program);
        let clusters = ClusterHandles::new(keys);
        let watch_list = WatchList::load(view.history());
        let contacts = Contacts::open(folder, channels.clone());
        let beacons = watch::Sender::new(Weak::new());
        let copies = Arc::new(CopyWatch::new(
            folder,
            settings.clone(),
            Arc::clone(&installation),
            Arc::new(SsvOwnerHost(view.publisher.clone())),
        ));
        let lido_in_ssv_network = watch::Sender::new(Vec::new());
        let host = StakeHost {
            lido_in_ssv_network: lido_in_ssv_network.clone(),
            copies: Arc::clone(&copies),
            registration: RegistrationCheck::new(settings.clone(), Arc::clone(&installation)),
            publisher: view.publisher.clone(),
            events: events.clone(),
            questions: view.questions.clone(),
            settings: settings.clone(),
            clusters: clusters.clone(),
            test_network,
            beacons: beacons.subscribe(),
        };
        let stake = Arc::new(StakeService::new(folder, host));
        let close = CancellationToken::new();
        let owner_host = SsvOwnerHost(view.publisher.clone());
        let update_trial = UpdateTrial::default();
        // Other programs get the paths of the committee's files.
        let home = std::path::absolute(folder).unwrap_or_else(|_| folder.to_owned());
        let committee = Arc::new(CommitteeService::new(CommitteeHost {
            node: LinkResources {
                home,
                settings: settings.clone(),
                task_monitor: task_monitor.clone(),
                stop: close.clone(),
            },
            installation: Arc::clone(&installation),
            seat: home_seat.clone(),
            home: Box::new(move || owner_host.home()),
        }));
        let ssv_names = SsvNames::new(
            settings.clone(),
            Arc::clone(&installation),
            Arc::new(SsvOwnerHost(view.publisher.clone())),
            Arc::clone(&committee),
        );
        tasks.start("the plan of a committee", Arc::clone(&committee), |committee| {
            Box::pin(Arc::clone(committee).run())
        });
        let features = Features {
            stake: Arc::clone(&stake),
            publisher: view.publisher.clone(),
            questions: view.questions.clone(),
            history: view.history(),
            past_duties: view.duty_finder(),
            watch_list: watch_list.clone(),
            clusters: clusters.clone(),
            checks,
            settings: settings.clone(),
            choices: Arc::new(SetupChoices::open(folder)),
            display: DisplayHandle::new(folder),
            progress: hearth_runtime::ProgressBoard::default(),
            channels,
            importer: importer.clone(),
            forming,
            home_seat: home_seat.clone(),
            ssv,
            committee,
            copies: Arc::clone(&copies),
            updates,
            contacts: contacts.clone(),
            restart,
            clients,
            folder: folder.to_owned(),
            installation,
            stop_node,
            update_trial: update_trial.clone(),
        };
        let changed = Arc::default();
        tasks.start(
            "the list of next steps",
            (FactCollector::new(&features, &changed), events.clone()),
            |(facts, events)| Box::pin(facts.run(events.clone())),
        );
        let handler = GuidedHandler { handler: Arc::new(ApiHandler::new(features)), changed };
        let handler = PracticeGuard::new(handler, settings.in_effect());
        let serving =
            socket::open(folder, view.publisher.watch(), handler, events.clone(), &task_monitor, close.clone());
        Self {
            events,
            view,
            surveying,
            battery,
            settings,
            home_seat,
            ssv_registry: Registry::in_folder(folder),
            importer,
            ssv_names,
            ssv_runway: SsvRunway::default(),
            lido_in_ssv_network,
            copies,
            metrics: StatusMetrics::default(),
            watch_list,
            clusters,
            contacts,
            stake,
            beacons,
            delivering,
            tasks,
            serving,
            update_trial,
            close,
            task_monitor,
        }
    }

    /// Adds an opened cluster.
    pub(crate) fn add_cluster(&self, runner: &dyn Runner) {
        let Clusters::One(membership, _) = runner.clusters() else { return };
        self.clusters.add(membership.facts.cluster, &membership.facts.name, membership.features);
        runner.admitted();
        // First, because the view loads the names when the cluster opens.
        if let Some(history) = self.history() {
            for (number, name) in self.importer.take_names(membership.facts.cluster) {
                history.set_nickname(membership.facts.cluster, number, name);
            }
        }
        self.events.send(StatusEvent::ClusterOpened(membership));
    }

    /// Parts of the node for the runner of a cluster. Drop them before [`Self::close`].
    pub(crate) fn services(
        &self,
        cluster: ClusterId,
        metrics: Metrics,
        beacon: &Arc<BeaconNodes>,
        spec: &Arc<ChainSpec>,
        host: Arc<dyn ClusterHost>,
    ) -> Services {
        Services {
            host,
            spec: Arc::clone(spec),
            beacon: Arc::clone(beacon),
            events: self.events.of(cluster),
            metrics,
            view: self.watch(),
            history: self.history(),
            duties: self.view.duty_finder(),
            registrations: Arc::new(self.ssv_registry.clone()),
            task_monitor: self.task_monitor.clone(),
        }
    }

    /// Removes a cluster.
    pub(crate) fn remove_cluster(&self, cluster: ClusterId) {
        self.clusters.remove(cluster);
        self.events.send(StatusEvent::ClusterClosed(cluster));
    }

    /// Keeps a stopped cluster in the view, with the last known state. Requests about it get an error.
    pub(crate) fn keep_in_view(&self, cluster: ClusterId) {
        self.clusters.remove(cluster);
    }

    /// Sender of the view, which also has the latest one.
    pub(crate) fn publisher(&self) -> Publisher {
        self.view.publisher.clone()
    }

    /// Results of past duties. `None`: the history cannot be opened.
    pub(crate) fn history(&self) -> Option<DutyHistory> {
        self.view.history()
    }

    /// Shows the history of a changed cluster as that of the new one, and ends its alerts.
    pub(crate) fn follow(&self, replacement: ClusterReplacement) {
        self.events.send(StatusEvent::Replaced(replacement.old));
        if let Some(history) = self.view.history() {
            history.follow(replacement);
        }
    }

    /// Creates another observer of the view.
    pub(crate) fn watch(&self) -> Watcher {
        self.view.publisher.watch()
    }

    /// Parts that updates of the program observe.
    pub(crate) fn update_handles(&self, forming: FormingHandle) -> NodeHandles {
        NodeHandles {
            view: self.watch(),
            events: self.events.clone(),
            questions: self.view.questions.clone(),
            settings: self.settings.clone(),
            battery: self.battery.clone(),
            forming,
            absences: self.clusters.absences.clone(),
            update_trial: self.update_trial.clone(),
        }
    }

    /// The node as the host of its Ethereum clients.
    pub(crate) fn clients_host(
        &self,
        folder: &Path,
        forming: FormingHandle,
        restart: Option<RestartHandle>,
        has_updates: bool,
    ) -> ClientsHost {
        let node = self.update_handles(forming);
        let publisher = self.publisher();
        let folder = folder.to_owned();
        ClientsHost {
            node,
            clusters: self.clusters.clone(),
            publisher,
            folder,
            restart,
            has_updates,
            task_monitor: self.task_monitor.clone(),
            mapped: Mutex::default(),
        }
    }

    /// Stops all tasks. Observers learn that the view has ended.
    pub(crate) async fn close(self) {
        self.close.cancel();
        let _ended = self.serving.await;
        self.surveying.abort();
        self.delivering.abort();
        self.tasks.shutdown().await;
        // The history ends with its last handle.
        drop((self.watch_list, self.clusters, self.stake));
        self.view.close().await;
    }
}
