//! Errors that stop an operator.

use std::io;
use std::path::PathBuf;

use hearth_home::CopyRuns;
use hearth_runtime::DriverError;
use hearth_signer_process::SignerError;
use hearth_ssv_gossip::StartError;
use hearth_text::text;
use thiserror::Error;

/// Reason why an operator is not added, or does not start.
#[derive(Debug, Error)]
pub enum OperatorError {
    /// The folder has another operator.
    #[error("{}", text!("ssvOperator.exists", path = .0.display()))]
    Exists(PathBuf),
    /// The folder has no operator.
    #[error("{}", text!("ssvOperator.missing", path = .0.display()))]
    Missing(PathBuf),
    /// A file cannot be used.
    #[error("{}", text!("ssvOperator.file", path = .0.display(), error = .1))]
    File(PathBuf, String),
    /// The settings have no execution client.
    #[error("{}", text!("ssvOperator.noExecutionClient"))]
    NoExecutionClient,
    /// No SSV network is known on the chain of the beacon nodes.
    #[error("{}", text!("ssvOperator.noNetwork"))]
    NoNetwork,
    /// Another program of this installation runs the operator.
    #[error(transparent)]
    CopyRuns(#[from] CopyRuns),
    /// The ports or the peers cannot be used.
    #[error(transparent)]
    Gossip(#[from] StartError),
    /// A part has refused, with a sentence for the owner.
    #[error("{0}")]
    Refused(String),
    /// A part has failed.
    #[error(transparent)]
    Broken(#[from] DriverError),
}

impl From<SignerError> for OperatorError {
    fn from(_: SignerError) -> Self {
        DriverError::Signer.into()
    }
}

pub(crate) fn refused(error: impl std::fmt::Display) -> OperatorError {
    OperatorError::Refused(error.to_string())
}

pub(crate) fn of_file(path: impl Into<PathBuf>) -> impl FnOnce(io::Error) -> OperatorError {
    move |error| OperatorError::File(path.into(), error.to_string())
}
