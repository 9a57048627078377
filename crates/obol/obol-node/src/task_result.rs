//! The messages that other tasks send to a cluster's event loop (`crate::driver`).
//!
//! Many of them concern the *signing gate*, which keeps the node from signing after a start until
//! its peers have confirmed its signing history, or until it has waited for the *fence*: the first
//! epoch that is safe to sign for. The *owner* is the person who runs this node.

use std::collections::BTreeSet;

use hearth_beacon::BlockReadResponse;
use hearth_obol_duties::{DrillEnd, Input};
use hearth_p2p::Reply;
use hearth_signer_process::StillStopped;
use hearth_slashing::{ImportError, PeerStatement};
use hearth_status::TrialPresence;
use hearth_types::{Epoch, OperatorIndex, UnixMillis, ValidatorPubkey};
use tokio::sync::{oneshot, watch};

use crate::peer_history::VerifiedReply;

/// A result or a command from a task that runs outside the event loop.
pub(crate) enum TaskResult {
    /// An input for the duty workflow.
    Input(Input),
    /// A peer's reply in infosync, with the versions and features that it supports.
    Preferences(OperatorIndex, Vec<u8>),
    /// A peer's response to our request for a block's contents.
    Contents(OperatorIndex, Vec<u8>),
    /// Progress of comparing the signing history with the peers.
    HistoryEvent(HistoryEvent),
    /// News for the signing gate.
    Gate(GateEvent),
    /// A command about this operator's live drill.
    Drill(DrillOrder),
}

/// Begins or ends a live drill, in which this node fails on purpose to test the cluster.
pub(crate) enum DrillOrder {
    /// Stop taking part in duties. If `unplugs` is set and there are several beacon nodes, only
    /// stop using the first beacon node instead.
    Begin { unplugs: bool, progress: watch::Sender<DrillProgress> },
    /// Count this trial signature as a duty. It has failed without `needed` other operators.
    Count { trial: TrialPresence, needed: u8 },
    /// End the drill.
    End,
}

/// Progress of a live drill.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub(crate) struct DrillProgress {
    /// Number of attestation duties so far.
    pub(crate) duties: u32,
    /// When and why the drill ended. `None` while it's running.
    pub(crate) ended: Option<(UnixMillis, DrillEnd)>,
}

/// A step in exchanging signing history with a peer.
pub(crate) enum HistoryEvent {
    /// A peer's verified reply to our query, or `None` if it sent no usable reply.
    Replied(OperatorIndex, Option<VerifiedReply>),
    /// A peer's client doesn't support our query.
    Unsupported(OperatorIndex),
    /// A peer's query for its own signatures, which was delayed and can now be answered.
    Asked(OperatorIndex, Vec<u8>, Reply),
    /// The signer has stored a peer's reply, or failed to.
    Stored(OperatorIndex, Result<PeerStatement, ImportError>),
}

/// An event that affects whether this node may sign.
pub(crate) enum GateEvent {
    /// The signer has stored the fence, or failed to.
    Stored(Result<(), ImportError>),
    /// The owner asks to resume signing after a slashing or a doppelganger. The reply lists the
    /// validators that stay stopped.
    Resumed(oneshot::Sender<StillStopped>),
    /// The owner's request to resume can only have meant the source bound: the lowest source epoch
    /// that the node signs after a wait. The gate should lift it.
    BoundLifted,
    /// The beacon nodes' current attestation data has these source and target epochs.
    Proposed { source: Epoch, target: Epoch },
    /// The signing history has refused this source as too old.
    SourceRefused(Epoch),
    /// All validators that we have stopped signing for, because they have a doppelganger or are
    /// registered with SSV operators.
    Stopped(BTreeSet<ValidatorPubkey>),
    /// What recent blocks show: our validators' attestations, and the epochs without any.
    Watched(Box<BlockReadResponse>),
}
