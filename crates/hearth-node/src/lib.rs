//! Runs one operator's node and connects the other crates.
//!
//! [`run`] is a loop around [`hearth_duties::Workflow`]: receive an event, step, perform the outputs.
//! Everything that waits runs in its own task. Each cluster has a signer with the key shares and the signing
//! history, usually in its own process. One thread sends requests to it.
//!
//! Invariants: one process at a time uses a data directory. A signature leaves the process only after it is in
//! the signing history on disk.

mod absences;
mod alarms;
mod alert_store;
mod api_handler;
mod awake;
mod battery;
mod channels;
mod charter;
mod checks;
mod cluster_runtime;
mod contacts;
mod control;
mod deposit;
mod descriptions;
mod disclosure;
mod diversity;
mod driver;
mod driver_error;
mod event;
mod evidence;
mod exits;
mod facts;
mod fork_restart;
#[doc(hidden)]
pub mod fuzz;
mod heap;
mod inclusion;
mod infosync;
mod known_chain;
mod left_out;
mod lifetime;
mod local_time;
mod metrics;
pub mod monitoring;
mod node;
mod obol_api;
mod obol_error;
pub mod peer_history;
mod peer_penalty;
mod peer_protocols;
mod recent_log;
mod registration_watch;
mod relay;
mod reported;
mod restart;
mod rollback_marker;
mod run_error;
mod runner;
mod service_manager;
mod services;
mod signing;
mod signing_history;
mod ssv_follow;
mod ssv_operator;
mod ssv_reader;
mod ssv_tasks;
mod ssv_watch;
#[cfg(test)]
#[allow(dead_code, reason = "other tests use the rest")]
#[path = "../../hearth-cluster/tests/ssv_world/mod.rs"]
mod ssv_world;
pub mod startup_check;
mod status;
mod status_service;
mod task_result;
mod updates;
mod validator_api;
mod watch_list;

pub use channels::{ExitReport, report_exit};
pub use control::{Control, Updates};
pub use descriptions::describe_clients;
pub use disclosure::tell_everything;
pub use driver_error::DriverError;
pub use event::{NodeEvent, Observer};
pub use hearth_duties::LeaderMismatchPolicy;
pub use lifetime::{StopReason, allow_start, record_export, stop_reason};
pub use node::{RunError, run};
pub use obol_error::ObolError;
pub use recent_log::RecentLog;
pub use relay::{Relay, RelayError, RelayEvent, run_relay};
pub use rollback_marker::CopyRuns;
pub use runner::{Duties, Opening, Runner, RunnerKind};
pub use signing::{check_request, sign_request};
pub use ssv_operator::run_ssv_operator;
pub use updates::updates_without_node;
