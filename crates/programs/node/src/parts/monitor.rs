//! Starts the status view (the snapshot that the app and the CLI display), along with the tasks
//! that feed it (checks of this computer) and the tasks that report from it (alerts and metrics).

use std::sync::Arc;

use hearth_monitor::channels::{AlertDispatcher, ChannelsHandle};
use hearth_monitor::checks::{MachineMonitor, MeasureRequest};
use hearth_monitor::lifetime::RebootCheck;
use hearth_monitor::metrics::StatusMetrics;
use hearth_monitor::status::StatusView;
use hearth_monitor::watch_list::WatchList;
use hearth_runtime::{Mailbox, Tasks};
use tokio::task::JoinHandle;

use super::Base;
use crate::battery::BatteryWatch;
use crate::execution_forks;

pub(crate) struct Monitor {
    pub(crate) view: StatusView,
    /// The notification channels that deliver alerts.
    pub(crate) channels: ChannelsHandle,
    /// Requests to the task that measures this computer for the health checks.
    pub(crate) checks: Mailbox<MeasureRequest>,
    pub(crate) battery: BatteryWatch,
    pub(crate) metrics: StatusMetrics,
    /// Other people's validators that the node tracks for comparison.
    pub(crate) watch_list: WatchList,
    /// The tasks that check this computer and send alerts. If either dies, the node stops.
    essential: [JoinHandle<()>; 2],
}

impl Monitor {
    pub(crate) fn start(base: &Base, tasks: &mut Tasks) -> Self {
        let Base { installation, lifetime, task_monitor, .. } = base;
        let settings = base.settings.in_effect();
        let (dispatcher, channels) =
            AlertDispatcher::new(base.path(), Arc::clone(installation), lifetime.clone());
        let view = StatusView::open(
            base.path(),
            settings.mode,
            settings.is_practice(),
            base.test_network(),
            dispatcher.channel_state(),
            dispatcher.alert_store(),
            task_monitor,
        );

        let reboot = RebootCheck { mode: settings.mode, installation: Arc::clone(installation) };
        let (machine, checks) =
            MachineMonitor::new(base.path().to_owned(), base.settings.time_servers(), reboot);
        let battery = BatteryWatch::start(machine.power(), base.settings.clone(), task_monitor);

        let essential = [
            task_monitor.spawn("the checks of this computer", machine.run(view.events.clone())),
            task_monitor.spawn("the alerts", dispatcher.run(view.publisher.watch())),
        ];

        tasks.start(
            "the check of the execution client's forks",
            (base.settings.clone(), view.publisher.clone(), view.events.clone()),
            |(settings, status, events)| {
                Box::pin(execution_forks::watch(settings.clone(), status.clone(), events.clone()))
            },
        );

        let metrics = StatusMetrics::default();
        tasks.start(
            "the metrics of the status",
            (metrics.clone(), view.publisher.watch()),
            |(metrics, view)| Box::pin(metrics.clone().follow(view.clone())),
        );
        tasks.start("the record of the node's runs", lifetime.clone(), |lifetime| {
            Box::pin(lifetime.clone().record_alive_periodically())
        });

        Self {
            watch_list: WatchList::load(view.history()),
            view,
            channels,
            checks,
            battery,
            metrics,
            essential,
        }
    }

    pub(super) async fn close(self) {
        self.essential.iter().for_each(JoinHandle::abort);
        drop(self.watch_list);
        self.view.close().await;
    }
}
