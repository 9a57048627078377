//! Knowledge of a node about its clusters, whatever protocol they use.
//!
//! ```text
//! services      what the host lends to each runner
//! observer      events of runners for programs that follow the node
//! absences      absences of the node, in all clusters whose operators agree on them
//! registrations validators of a cluster that other operators run, as the host finds them
//! status        the task that owns the status view, and the facts that runners report to it
//! inclusion     search for results and balances on the chain, also for watch_list
//! checks        measurements of the computer
//! channels      delivery of alerts
//! lifetime      earlier runs of the node
//! diversity     parts that operators share, and replays of past duties
//! metrics       Prometheus metrics; monitoring has their rules and dashboard
//! recent_log    latest lines of the log
//! ```
//!
//! This crate knows neither messages of a protocol nor connections between operators.
//!
//! Invariant: no duty waits for it.

pub mod absences;
mod alert_store;
pub mod channels;
pub mod checks;
pub mod diversity;
#[doc(hidden)]
pub mod fuzz;
pub mod inclusion;
pub mod lifetime;
mod local_time;
pub mod metrics;
pub mod monitoring;
mod observer;
pub mod recent_log;
pub mod registrations;
mod services;
pub mod status;
pub mod watch_list;

pub use observer::{NodeEvent, Observer};
pub use services::{ClusterHost, Services};

#[cfg(test)]
hearth_testkit::temporary_home!();
