//! Parts that the host lends to each runner.

use std::sync::Arc;

use hearth_api::publish::Watcher;
use hearth_beacon::BeaconNodes;
use hearth_history::DutyHistory;
use hearth_runtime::TaskMonitor;
use hearth_types::ChainSpec;

use crate::metrics::Metrics;
use crate::status::{ClusterStatusSender, DutyFinder};

/// Parts of the node for the runner of one cluster. The history stays open until the runner drops them.
pub struct Services {
    /// The chain.
    pub spec: Arc<ChainSpec>,
    /// Beacon nodes, shared by all runners.
    pub beacon: Arc<BeaconNodes>,
    /// Receives the runner's facts.
    pub events: ClusterStatusSender,
    /// Metrics of its cluster.
    pub metrics: Metrics,
    /// Status view of the node.
    pub view: Watcher,
    /// Results of past duties. `None`: the history cannot be opened.
    pub history: Option<DutyHistory>,
    /// Finds a past duty, also without the history.
    pub duties: DutyFinder,
    /// Ends the node if a task of the runner ends or hangs.
    pub task_monitor: TaskMonitor,
}
