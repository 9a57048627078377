//! The Hearth node: the long-running process that performs an operator's validator duties.
//!
//! In a distributed validator, several operators each hold a share of the validator's key. The
//! group is called a *cluster*. One node can be in several clusters, using Obol's protocol or
//! SSV's. The protocols live in other crates, behind the [`Runner`] trait. This crate is their
//! *host*: it connects to the beacon nodes, starts and stops the runners, serves the local socket
//! that the app and the CLI use, and updates the Hearth binary.
//!
//! Two terms come up everywhere. The *owner* is the person who runs this node. The *view* is the
//! status snapshot that the node publishes, and that the app and `hearth status` display.
//!
//! Start reading at [`run`] in `node.rs`, and then `node/build.rs`.
//!
//! ```text
//! node             startup and shutdown, and the loop that runs the clusters
//! parts            the services that outlive the runners
//! control          how the calling binary stops and updates the node
//! run_error        errors that stop a node or a cluster
//!
//! runner           the interface to a protocol, with adapters for Obol and SSV
//! left_out         clusters that failed to start
//! known_chain      the cached chain spec, for starting without a beacon node
//! fork_restart     restarts the clusters when the fork schedule changes
//!
//! api_handler      answers requests from the local socket
//! cluster_handles  routes a request to the right cluster
//! practice         keeps a practice run away from real keys and networks
//! guide            collects the facts behind the setup checklist
//! setup_choices    stores skipped setup steps and a planned consolidation
//! beacon_search    finds beacon nodes on this computer
//! client_probe     tries the address of a client that the owner has just set
//! home_search      finds beacon nodes on the local network
//!
//! stake            gives `hearth-stake` access to the node
//! clients          the same for `hearth-clients`
//! ssv_owner        the same for `hearth-ssv-owner`
//!
//! updates          installs new versions, and rolls back those that fail
//! restart          restarts that the owner has requested
//! battery          stops the clusters before the battery runs out
//! awake            keeps the computer from sleeping
//! service_manager  systemd's readiness and watchdog notifications
//! heap             limits glibc's memory use
//! relay            a standalone peer-to-peer relay
//! ```
//!
//! Invariants: only one process uses a data directory at a time. A validator has at most one
//! runner.

mod api_handler;
mod awake;
mod battery;
mod beacon_search;
mod client_probe;
mod clients;
mod cluster_handles;
mod control;
mod execution_forks;
mod fork_restart;
mod guide;
mod heap;
mod home_search;
mod known_chain;
mod left_out;
mod node;
mod parts;
mod practice;
mod relay;
mod restart;
mod run_error;
mod runner;
mod service_manager;
mod setup_choices;
mod ssv_owner;
mod stake;
mod updates;

pub use hearth_duties::LeaderMismatchPolicy;
pub use hearth_ssv_node::folder::operator_folder;
pub use hearth_ssv_node::stopped_operator_history;

pub use client_probe::ClientProbe;
pub use control::{Control, Updates};
pub use heap::trim_heap;
pub use node::{RunError, run};
pub use relay::{Relay, RelayError, RelayEvent, run_relay};
pub use runner::{Clusters, Duties, Opening, Runner, RunnerKind};
pub use updates::updates_without_node;

#[cfg(test)]
hearth_testkit::temporary_home!();
