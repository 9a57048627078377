//! Host of a node: starts and stops its runners, serves the local socket, and updates the program.
//!
//! [`run`] runs a node. Each cluster has a [`Runner`] of its protocol.
//!
//! Invariants: one process at a time uses a data directory. A validator has at most one runner.

mod api_handler;
mod awake;
mod battery;
mod beacon_search;
mod clients;
mod cluster_handles;
mod control;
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
pub use hearth_ssv_node::stopped_operator;

pub use control::{Control, Updates};
pub use heap::trim_heap;
pub use node::{RunError, run};
pub use relay::{Relay, RelayError, RelayEvent, run_relay};
pub use runner::{Clusters, Duties, Opening, Runner, RunnerKind};
pub use updates::updates_without_node;

#[cfg(test)]
hearth_testkit::temporary_home!();
