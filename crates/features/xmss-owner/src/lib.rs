//! The owner's side of handing validators' leanXMSS keys to a cluster, for Izar (a draft). It runs
//! on the computer that has the keystores, for the CLI, the app and the demo.
//!
//! ```text
//! keystores      finds each validator's keystore
//! other_clients  checks that no validator client loads it
//! handover       has the dealer split the keys, and offers the splits to the cluster
//! dealt          keeps the dealer's output until the node has it, and uploads it
//! ```
//!
//! Invariant: the node only gets the dealer's output, which is public or encrypted for one
//! operator. It may run on a compromised server, so the words that people compare are computed here.

mod dealt;
mod handover;
mod keystores;
mod other_clients;

use std::sync::Arc;

use hearth_api::client::Client;
use hearth_api::commands::StatusRequest;
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::xmss_splits::SplitsView;
use hearth_types::{ClusterId, ValidatorIndex};
use serde::Serialize;

pub use self::handover::{ChosenKeystore, Handover, Inspection};
pub use self::other_clients::ClientSurvey;

#[cfg(test)]
hearth_testkit::temporary_home!();

/// How far the work on one validator's split has come.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct Progress {
    pub stage: Stage,
    pub validator: ValidatorIndex,
    pub percent: u64,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Stage {
    Splitting,
    Uploading,
    /// The node checks the table.
    Checking,
}

/// To cancel the work, end the process. The dealer then removes its unfinished files.
pub type OnProgress = Arc<dyn Fn(Progress) + Send + Sync>;

impl Progress {
    fn new(stage: Stage, validator: ValidatorIndex, done: u64, total: u64) -> Self {
        Self { stage, validator, percent: (done.saturating_mul(100) / total.max(1)).min(100) }
    }
}

/// Reads a cluster's splits from the node's status.
pub async fn read_splits(node: &mut Client, cluster: ClusterId) -> Result<SplitsView, UiError> {
    let view = node.status(StatusRequest {}).await?;
    let splits = view.cluster(Some(cluster))?.and_then(|cluster| cluster.splits.as_deref());
    Ok(splits.cloned().unwrap_or_default())
}

/// Makes an error of a sentence with the cause, and any others with the next step.
fn refused(sentences: impl AsRef<str>) -> UiError {
    let sentences = sentences.as_ref();
    let (message, remedy) =
        sentences.split_at(sentences.find(". ").map_or(sentences.len(), |at| at + 1));
    UiError {
        message: message.to_owned(),
        remedy: remedy.trim_start().to_owned(),
        stake: String::new(),
        ..UiError::new(ErrorCode::ValueRefused, None)
    }
}
