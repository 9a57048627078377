//! Events that other tasks send to the event loop of a cluster.

use std::collections::BTreeSet;

use hearth_beacon::VoteResponse;
use hearth_duties::{DrillEnd, Input};
use hearth_p2p::Reply;
use hearth_signer_process::StillStopped;
use hearth_slashing::{ImportError, PeerStatement};
use hearth_types::{Epoch, OperatorIndex, UnixMillis, ValidatorPubkey};
use tokio::sync::{oneshot, watch};

use crate::peer_history::VerifiedReply;

/// Result of a task outside of the event loop.
pub(crate) enum TaskResult {
    /// Input for the workflow.
    Input(Input),
    /// A peer's infosync preferences.
    Preferences(OperatorIndex, Vec<u8>),
    /// Progress of comparing the signing history with the peers.
    HistoryEvent(HistoryEvent),
    /// Progress of the permission to sign.
    Gate(GateEvent),
    /// Begins or ends a live drill of this operator.
    Drill(DrillOrder),
}

/// Begins or ends a live drill of this operator.
pub(crate) enum DrillOrder {
    /// Be silent, or treat the first beacon node as silent (`unplugs`) if there is another one.
    Begin { unplugs: bool, progress: watch::Sender<DrillProgress> },
    /// End the drill.
    End,
}

/// Progress of a live drill.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub(crate) struct DrillProgress {
    /// Number of attestation duties so far.
    pub(crate) duties: u32,
    /// The drill's end, with the reason.
    pub(crate) ended: Option<(UnixMillis, DrillEnd)>,
}

/// Event of comparing the signing history with the peers.
pub(crate) enum HistoryEvent {
    /// Verified reply of an operator; `None` if it did not reply.
    Replied(OperatorIndex, Option<VerifiedReply>),
    /// The program of an operator does not support the query.
    Unsupported(OperatorIndex),
    /// An operator asked for its own signatures, and they can be read.
    Asked(OperatorIndex, Vec<u8>, Reply),
    /// The reply is stored.
    Stored(OperatorIndex, Result<PeerStatement, ImportError>),
}

/// Event of the permission to sign.
pub(crate) enum GateEvent {
    /// The fence is stored.
    Stored(Result<(), ImportError>),
    /// The owner resumes signing after a slashing or after foreign signatures.
    Resumed(oneshot::Sender<StillStopped>),
    /// The owner has resumed signing while only the bound on sources could be meant.
    BoundLifted,
    /// The beacon nodes propose an attestation with these epochs.
    Proposed { source: Epoch, target: Epoch },
    /// The signing history has refused this source as too old.
    SourceRefused(Epoch),
    /// All validators for which signing stopped, because another program signs for them.
    Stopped(BTreeSet<ValidatorPubkey>),
    /// Attestations of the validators in blocks, and their silent epochs.
    Watched(Box<VoteResponse>),
}
