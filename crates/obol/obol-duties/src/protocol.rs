//! What the duty workflow needs from a distributed validator protocol: who leads a consensus round,
//! when rounds and duties end, and how the values to agree on are encoded.

use std::collections::BTreeMap;
use std::sync::Arc;

use hearth_qbft::Timer;
use hearth_types::{
    AggregatedAttestation, AttestationData, AttesterDuty, ChainSpec, Duty, OperatorIndex,
    PayloadStatus, Proposal, ProposerPreferences, Slot, SyncContribution, UnixMillis,
    ValidatorPubkey,
};
use thiserror::Error;

use crate::Value;

/// What a beacon node knows about a slot's payload, and what the cluster agrees on.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum PayloadVote {
    /// The slot has a block, so the committee attests to this status.
    Status(PayloadStatus),
    /// The slot has no block, so there is nothing to sign.
    NoBlock(Slot),
}

impl PayloadVote {
    /// The slot that the vote is about.
    pub const fn slot(self) -> Slot {
        match self {
            Self::Status(status) => status.slot,
            Self::NoBlock(slot) => slot,
        }
    }

    /// The status to sign, if the slot has a block.
    pub(crate) const fn status(self) -> Option<PayloadStatus> {
        match self {
            Self::Status(status) => Some(status),
            Self::NoBlock(_) => None,
        }
    }

    /// Whether the payload and its blobs have arrived, so that waiting can't change the vote.
    pub(crate) fn is_complete(self) -> bool {
        self.status().is_some_and(|status| status.payload_present && status.blob_data_available)
    }
}

/// Attestation data and committee position that the cluster agrees on for one validator.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct AgreedAttestation {
    /// The attestation data.
    pub data: AttestationData,
    /// The validator's duty as the leader sees it.
    pub duty: AttesterDuty,
}

/// Value that a cluster agrees on, by type of duty.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum AgreedValue {
    /// Attestations of one slot, by group public key.
    Attestations(BTreeMap<ValidatorPubkey, AgreedAttestation>),
    /// The block of a slot and its proposer's group public key.
    Block(ValidatorPubkey, Arc<Proposal>),
    /// The aggregate of each aggregator.
    Aggregates(BTreeMap<ValidatorPubkey, AggregatedAttestation>),
    /// The contributions of each sync committee aggregator, one for each of its subcommittees.
    Contributions(BTreeMap<ValidatorPubkey, Vec<SyncContribution>>),
    /// The status of a slot's payload, for each member of the payload timeliness committee.
    PayloadAttestations(BTreeMap<ValidatorPubkey, PayloadVote>),
    /// From Izar on, the preferences of a slot's proposer.
    Preferences(ValidatorPubkey, ProposerPreferences),
}

/// A decided value that is not valid for its duty.
#[derive(Clone, Debug, Error, Eq, PartialEq)]
#[error("the value of {duty} is malformed: {reason}")]
pub struct MalformedValue {
    /// The duty it was decided for.
    pub duty: Duty,
    /// The error.
    pub reason: String,
}

/// Rules of a distributed validator protocol that duties depend on.
///
/// All methods are pure.
pub trait DutyProtocol {
    /// Leader of round 1 in a cluster of `operators` operators.
    fn first_leader(&self, duty: Duty, operators: u8) -> OperatorIndex;

    /// The time at which a consensus round's timer fires. `is_mixed` says whether the rounds of a
    /// block must stay in step with those of other clients.
    fn round_deadline(
        &self,
        spec: &ChainSpec,
        duty: Duty,
        timer: Timer,
        is_mixed: bool,
    ) -> UnixMillis;

    /// The time at which a duty expires, or `None` if it never does.
    fn duty_deadline(&self, spec: &ChainSpec, duty: Duty) -> Option<UnixMillis>;

    /// Encodes a value for consensus, and computes its digest.
    fn encode_value(&self, spec: &ChainSpec, value: &AgreedValue) -> Value;

    /// Decodes an agreed value.
    fn decode_value(
        &self,
        spec: &ChainSpec,
        duty: Duty,
        value: &Value,
    ) -> Result<AgreedValue, MalformedValue>;
}
