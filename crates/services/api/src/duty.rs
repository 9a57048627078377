//! The results of duties, with the reason for each miss. `hearth-status` writes the reasons.
//!
//! A duty has two results: what happened on this node ([`DutyOutcome`]), and what ended up on chain
//! ([`OnChain`]). They can differ, for example if the other operators did the duty without this
//! node. [`DutyRecord::was_done`] combines them.

use hearth_types::{ClusterId, DutyKind, ExecutionAddress, Slot, ValidatorIndex};
use serde::{Deserialize, Serialize};

/// The reason code for a duty that this node only found on chain afterwards, because it was off or
/// had no beacon node at the time.
pub const DUTY_UNKNOWN: &str = "duty_unknown";
/// The reason code for a duty that fell in one of this node's planned waits.
pub const PLANNED_PAUSE: &str = "planned_pause";

/// Whether the chain is searched for this kind of duty. An execution payload has no search of its
/// own, and gets the result of its block proposal.
pub const fn is_judged_by_chain(kind: DutyKind) -> bool {
    matches!(kind, DutyKind::Attester | DutyKind::Proposer | DutyKind::SyncMessage)
}

/// Duty of a cluster with its result.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct DutyRecord {
    /// Cluster that had the duty.
    #[cfg_attr(test, ts(type = "string"))]
    pub cluster: ClusterId,
    #[cfg_attr(test, ts(type = "string"))]
    pub slot: Slot,
    /// Kind of the duty.
    #[cfg_attr(test, ts(type = "DutyKind"))]
    pub kind: DutyKind,
    /// Latest time at which it was due.
    pub due_ms: u64,
    /// Number of validators with this duty.
    pub validator_count: u32,
    /// The validators with this duty. Empty if they are unknown.
    #[cfg_attr(test, ts(type = "Array<string>"))]
    pub validators: Vec<ValidatorIndex>,
    /// When the duty reached each stage.
    pub trace: Trace,
    /// Number of the operator that led the deciding round.
    pub leader: Option<u8>,
    /// The deciding round.
    pub round: Option<u64>,
    /// Numbers of the operators whose partial signature arrived, including this one.
    pub signers: Vec<u8>,
    /// Result on this node.
    pub outcome: DutyOutcome,
    /// Result on the chain; `None` if it was not checked. See [`is_judged_by_chain`].
    pub on_chain: Option<OnChain>,
}

/// A summary of a duty for the *strip*, the row of recent duties in a cluster's status. The details
/// are in [`DutyRecord`].
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct DutyMark {
    #[cfg_attr(test, ts(type = "string"))]
    pub slot: Slot,
    /// Kind of the duty.
    #[cfg_attr(test, ts(type = "DutyKind"))]
    pub kind: DutyKind,
    pub mark: Mark,
    /// The duty's largest inclusion delay in slots, if known: see [`OnChain`].
    pub delay: Option<u8>,
}

/// A duty's overall result, as shown to the user.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum Mark {
    /// In progress, or not known yet.
    Waiting,
    /// The beacon node accepted it, and no later problem is known.
    Done,
    /// The duty is on chain, but not in the earliest possible block.
    Late,
    /// The duty was not done, or the chain does not have it.
    Missed,
}

/// A duty's result on chain: which attestations were included, or whether a proposal's block is
/// there. The result is checked again once those blocks are finalized.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct OnChain {
    /// The inclusion delay for each of [`DutyRecord::validators`], in the same order. This is the
    /// number of slots from the duty to the block that includes the attestation, so it's at least
    /// 1. It's `None` if no block includes the attestation.
    ///
    /// The delay is 0 for a proposal whose block is on chain, and for an attestation that is on
    /// chain in an unknown block. A proposal that lost its self-built payload has no delay, even
    /// though its block is on chain.
    ///
    /// Source: consensus-specs, phase0/beacon-chain.md, `PendingAttestation.inclusion_delay`.
    pub delays: Vec<Option<u8>>,
    /// Best possible inclusion delay: slots to the first block after the duty's slot. It is more
    /// than 1 if a slot stayed empty, which is not the cluster's fault.
    pub best: Option<u8>,
    /// Whether the search is complete: everything was found, or it's too late to be included.
    pub settled: bool,
    /// Attestations of the whole network in the same slot, if they are known.
    #[serde(default)]
    pub network: Option<NetworkVotes>,
    /// What became of the block's execution payload. Only present for a proposal whose block is on
    /// chain, from the Gloas fork on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub payload: Option<PayloadOnChain>,
}

/// What the chain shows of a block's execution payload, which is published after the block.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct PayloadOnChain {
    /// Whether a builder had to deliver the payload. If it didn't, the duty still counts as done.
    pub from_builder: bool,
    /// Whether the next block built on the payload. `None` until that block has been read.
    pub included: Option<bool>,
    /// The fee recipient of a builder's bid, or of a self-built payload. `None` if no beacon node
    /// has provided that payload.
    #[cfg_attr(test, ts(type = "string | null"))]
    pub fee_recipient: Option<ExecutionAddress>,
}

/// Attestations of all validators that have a duty in one slot.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct NetworkVotes {
    /// Validators whose attestation is in the first block after the slot.
    pub on_time: u32,
    /// The total number of validators with a duty in the slot.
    pub of: u32,
}

/// When a duty passed each stage, in milliseconds after it was due (or after it started, if that
/// was earlier). `None` for the stages that it didn't reach.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Trace {
    /// The beacon node answered with the data of the duty. Known once the duty has a result.
    #[serde(default)]
    pub fetched_ms: Option<u64>,
    /// The operators reached consensus.
    pub agreed_ms: Option<u64>,
    /// The local key share signed.
    pub signed_ms: Option<u64>,
    /// Enough partial signatures were available.
    pub complete_ms: Option<u64>,
    /// The beacon node accepted it.
    pub sent_ms: Option<u64>,
}

/// Result of a duty on this node.
///
/// "Sent" means that the beacon node accepted it. The result on the chain is separate
/// ([`OnChain`]).
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum DutyOutcome {
    /// In progress, or not known yet.
    Waiting,
    /// The beacon node accepted it.
    Sent,
    /// Not done.
    Missed {
        /// Stage that failed.
        stage: DutyStage,
        /// Code of the reason, as in Charon's tracker.
        code: String,
        /// The reason as a sentence.
        sentence: String,
        /// Suggested action, if any.
        suggestion: Option<String>,
        /// Technical details.
        detail: String,
    },
}

/// The five stages of a duty, in their order.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum DutyStage {
    /// Request the data from the beacon node.
    Fetch,
    /// Decide on it in consensus.
    Agree,
    /// Sign it with the local key share.
    Sign,
    /// Collect the partial signatures of the others.
    Collect,
    /// Submit the group signature to the beacon node.
    Submit,
}

impl OnChain {
    /// Largest known inclusion delay.
    pub fn worst(&self) -> Option<u8> {
        self.delays.iter().flatten().copied().max()
    }

    /// Whether an attestation was included later than possible.
    pub fn is_late(&self) -> bool {
        self.worst() > self.best
    }

    /// Whether the block is on chain, but the payload that the operators built for it isn't.
    pub fn has_lost_payload(&self) -> bool {
        self.payload.is_some_and(|payload| !payload.from_builder && payload.included == Some(false))
    }

    /// Whether the block is on chain, but the result still depends on its self-built payload.
    pub fn awaits_payload(&self) -> bool {
        self.payload.is_some_and(|payload| !payload.from_builder && payload.included.is_none())
    }
}

impl DutyRecord {
    /// Whether the duty was due within one of these time ranges.
    pub fn is_due_in(&self, times_ms: &[std::ops::Range<u64>]) -> bool {
        times_ms.iter().any(|time| time.contains(&self.due_ms))
    }

    /// Whether the duty was done for the validator at this position in [`Self::validators`].
    /// Returns `None` while that's unknown.
    ///
    /// The result on chain takes priority. Until it's known, the result on this node is used.
    pub fn was_done(&self, position: usize) -> Option<bool> {
        let here = match self.outcome {
            DutyOutcome::Waiting => return None,
            DutyOutcome::Sent => Some(true),
            // If only this node's submission failed, the duty may have reached the chain anyway.
            DutyOutcome::Missed { stage: DutyStage::Submit, .. } => None,
            DutyOutcome::Missed { .. } => Some(false),
        };

        // A block without its payload is too little for a success, but it does show that a failure
        // on this node wasn't the end of the duty.
        if self.on_chain.as_ref().is_some_and(OnChain::awaits_payload) {
            return if here == Some(true) { here } else { None };
        }

        // Not finding the duty on chain only counts as a miss once the search has settled.
        let on_chain = self.on_chain.as_ref().and_then(|on_chain| {
            let delay = on_chain.delays.get(position)?;
            (delay.is_some() || on_chain.settled).then_some(delay.is_some())
        });

        on_chain.or(here)
    }

    /// Whether this node didn't know about the duty at the time. If so, it doesn't know the signers
    /// either.
    pub fn was_unknown(&self) -> bool {
        matches!(&self.outcome, DutyOutcome::Missed { code, .. } if code == DUTY_UNKNOWN)
    }

    /// Returns the worst result among the duty's validators, or [`Mark::Waiting`] while any of them
    /// is unknown.
    pub fn mark(&self) -> Mark {
        // A duty whose validators are unknown is judged as if it had one.
        let each: Option<Vec<bool>> =
            (0..self.validators.len().max(1)).map(|position| self.was_done(position)).collect();
        match each {
            None => Mark::Waiting,
            Some(done) if done.contains(&false) => Mark::Missed,
            Some(_) if self.on_chain.as_ref().is_some_and(OnChain::is_late) => Mark::Late,
            Some(_) => Mark::Done,
        }
    }

    /// Mark of the duty for [`crate::view::ClusterView::strip`].
    pub fn in_strip(&self) -> DutyMark {
        let delay = self.on_chain.as_ref().and_then(OnChain::worst);
        DutyMark { slot: self.slot, kind: self.kind, mark: self.mark(), delay }
    }
}
