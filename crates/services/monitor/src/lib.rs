//! Monitors a running node and its clusters: status, alerts, metrics and on-chain results.
//!
//! Each cluster's duties are performed by a *runner*, which implements Obol's or SSV's protocol.
//! Runners report events to this crate. It builds the status view from them, has `hearth-status`
//! interpret it, and passes the result on to the user. It knows nothing about either protocol's
//! messages, or about the connections between operators.
//!
//! ```text
//! services       the shared services that the node gives to each runner
//! observer       runners' events, for the log, the metrics and the demo
//! duty_log       the log lines about duties
//! status         the task that owns the status view, and the events that it receives
//! absences       coordinates planned downtime across all clusters
//! registrations  finds out whether other operators are running a cluster's validators
//! inclusion      looks up duty results and balances on chain
//! watch_list     validators that the user tracks without holding their keys
//! checks         measures the computer's clock, disk, memory, power and sleep settings
//! channels       sends alerts to notification channels
//! alert_store    keeps open alerts across restarts
//! lifetime       how earlier runs of the node ended, and how it gets started
//! diversity      dependencies that operators share, and replays of past duties
//! metrics        Prometheus metrics
//! optional_port  opens a port that duties don't need, and raises an alert if it can't
//! monitoring     Prometheus alerting rules and the Grafana dashboard
//! recent_log     the most recent log lines
//! ```
//!
//! Invariant: a duty never waits for this crate.

pub mod absences;
mod alert_store;
pub mod channels;
pub mod checks;
pub mod diversity;
mod duty_log;
#[doc(hidden)]
pub mod fuzz;
pub mod inclusion;
pub mod lifetime;
mod local_time;
pub mod metrics;
pub mod monitoring;
mod observer;
pub mod optional_port;
pub mod recent_log;
pub mod registrations;
mod services;
pub mod status;
pub mod watch_list;

pub use duty_log::log_duty_event;
pub use observer::{NodeEvent, Observer};
pub use services::{ClusterHost, Services};

#[cfg(test)]
hearth_testkit::temporary_home!();
