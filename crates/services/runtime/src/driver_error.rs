//! Failures that end the event loop of a cluster.

use hearth_text::text;
use thiserror::Error;

/// Failure of a part that signing depends on.
#[derive(Clone, Copy, Debug, Error, Eq, PartialEq)]
pub enum DriverError {
    /// The signer ended.
    #[error("{}", text!("nodeFailure.signer"))]
    Signer,
    /// The network host ended.
    #[error("{}", text!("nodeFailure.network"))]
    Network,
    /// The signer still waits for the disk after everything else has stopped.
    #[error("{}", text!("nodeFailure.disk"))]
    Disk,
    /// An essential task ended.
    #[error("{}", text!("nodeFailure.part", part = .0))]
    Part(&'static str),
    /// The program panicked.
    #[error("{}", text!("nodeFailure.bug"))]
    Fault,
}
