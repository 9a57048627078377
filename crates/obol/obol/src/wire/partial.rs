//! The messages in which operators exchange partial signatures, which are signatures made with one
//! key share. Each message holds one operator's set for one duty.
//!
//! The set has the same format for every duty. The module `signed` encodes the signed objects.
//!
//! Source: obol-duties.md 3.5, 6.1, 6.2.

use std::collections::BTreeMap;

use hearth_obol_duties::{Cluster, Partial, PartialSet};
use hearth_types::{
    ChainSpec, CommitteeIndex, Duty, DutyKind, ForkName, Proposal, ShareIndex, Slot, UnknownFork,
    ValidatorPubkey,
};
use prost::Message as _;
use thiserror::Error;

use super::envelope::describe_bytes;
use super::field::{Field, fields};
use super::payload::Malformed;
use super::proto::{self, ParSigExMsg, ParSignedData, ParSignedDataSet};
use super::signed;
use super::timing::{DutyGater, OutsideDutyWindow};
use super::value::{read_key, write_key};
use super::{PARTIALS_FRAME_BYTES, may_be_later};

/// Length limit of one validator's entry, for all duties except aggregates and blocks. An
/// attestation has about 480 bytes in SSZ and 1,100 in JSON.
const MAX_VOTE_BYTES: usize = 4_096;
/// Length limit of an entry with an aggregate, which has up to 16 KiB of bits, and twice that in
/// JSON.
pub(crate) const MAX_ENTRY_BYTES: usize = 40_960;

/// Reason to reject a message with partial signatures. One invalid entry is enough. The caller adds
/// the peer that delivered it.
#[derive(Clone, Debug, Error, Eq, PartialEq)]
pub enum PartialRejection {
    /// The message is longer than a frame, or than a set with every validator of the cluster.
    #[error("{bytes} bytes, over the limit of {most}")]
    TooLong {
        /// Length of the message.
        bytes: usize,
        /// Limit.
        most: usize,
    },
    /// The bytes cannot be decoded.
    #[error("not a message with partial signatures")]
    Undecodable,
    /// A required part is missing.
    #[error("the {0} is missing")]
    Missing(&'static str),
    /// The duty type does not exist.
    #[error("duty type {0} does not exist")]
    DutyKind(i32),
    /// The duty is outside its time window.
    #[error(transparent)]
    Untimely(#[from] OutsideDutyWindow),
    /// The message may be valid, but this version does not perform such duties.
    #[error("this version does not perform duty {0}")]
    NotPerformed(Duty),
    /// A block from Gloas onward has an encoding that this version doesn't know.
    #[error("a block in a different format: {0}")]
    OtherForm(String),
    /// The message has no signature.
    #[error("the set is empty")]
    Empty,
    /// There are more entries than validators.
    #[error("{entries} entries for {most} validators")]
    TooMany {
        /// Entries in the message.
        entries: usize,
        /// Validators of the cluster.
        most: usize,
    },
    /// The validator of an entry is not in the cluster.
    #[error("an entry is not about a validator of this cluster")]
    ForeignValidator,
    /// An entry breaks a rule.
    #[error("the entry of validator {validator} {reason}")]
    Entry {
        /// Validator of the entry.
        validator: ValidatorPubkey,
        /// Broken rule.
        reason: EntryRejection,
    },
}

impl PartialRejection {
    /// Whether an honest peer could have sent this message: it arrived at the wrong time, or it has
    /// a duty or an encoding that only other versions support.
    pub fn is_innocent(&self) -> bool {
        match self {
            Self::Untimely(_) | Self::NotPerformed(_) | Self::OtherForm(_) => true,
            Self::DutyKind(kind) => may_be_later(*kind),
            _ => false,
        }
    }
}

/// Reason to reject an entry.
#[derive(Clone, Copy, Debug, Error, Eq, PartialEq)]
pub enum EntryRejection {
    /// No operator has this share index.
    #[error("has the unknown share index {0}")]
    Share(i32),
    /// The signed object does not match the duty.
    #[error("does not match the duty: {0}")]
    Malformed(Malformed),
    /// The signed object is for another slot.
    #[error("is for slot {0}")]
    OffSlot(Slot),
}

/// Reason why our own partial signatures cannot be sent.
#[derive(Clone, Copy, Debug, Error, Eq, PartialEq)]
pub enum SetRejection {
    /// The slot is after the known forks.
    #[error(transparent)]
    UnknownFork(#[from] UnknownFork),
    /// The slot is before Electra, whose format this version uses.
    #[error("attestations of {} are not supported", .0.as_str())]
    OldFork(ForkName),
    /// The committee is beyond the 64 bits of an attestation.
    #[error("committee {0} has no bit")]
    Committee(CommitteeIndex),
    /// The set is empty, which peers reject.
    #[error("the set is empty")]
    Empty,
    /// The block came without its blobs, which the full execution payload envelope needs.
    #[error("the blobs of the block are missing")]
    NoBlobs,
    /// A validator has two entries.
    #[error("two entries for validator {0}")]
    Repeated(ValidatorPubkey),
}

/// Encodes our own partial signatures for the other operators.
pub fn encode(spec: &ChainSpec, set: &PartialSet) -> Result<Vec<u8>, SetRejection> {
    encode_with(set, |partial| signed::encode(spec, set.duty, partial))
}

/// Encodes our partial signature of a block's execution payload envelope in the full form that
/// Charon expects, with the payload, proofs and blobs.
///
/// Source: obol-gloas.md 2.1.
pub fn encode_whole_envelope(set: &PartialSet, block: &Proposal) -> Result<Vec<u8>, SetRejection> {
    encode_with(set, |partial| {
        let whole = block.signed_payload(&partial.signature).filter(|signed| signed.with_blobs);
        whole.map(|signed| signed.bytes).ok_or(SetRejection::NoBlobs)
    })
}

fn encode_with(
    set: &PartialSet,
    data: impl Fn(&Partial) -> Result<Vec<u8>, SetRejection>,
) -> Result<Vec<u8>, SetRejection> {
    let PartialSet { duty, partials } = set;
    let mut entries = BTreeMap::new();
    for partial in partials {
        let entry = ParSignedData {
            data: data(partial)?,
            signature: partial.signature.as_bytes().to_vec(),
            share_idx: partial.share.get().into(),
        };
        if entries.insert(write_key(&partial.validator), entry).is_some() {
            return Err(SetRejection::Repeated(partial.validator));
        }
    }
    if entries.is_empty() {
        return Err(SetRejection::Empty);
    }

    let duty = proto::Duty { slot: duty.slot.get(), kind: duty.kind.number().into() };
    Ok(ParSigExMsg { duty: Some(duty), data_set: Some(ParSignedDataSet { set: entries }) }
        .encode_to_vec())
}

/// Checks a received message except for its signatures, which are verified later in one batch.
///
/// Everything in the message must belong to the duty's slot, as it always does with honest peers.
/// `gate` decides whether that duty is accepted at this time.
pub fn decode(
    frame: &[u8],
    cluster: &Cluster,
    gate: &DutyGater<'_>,
) -> Result<PartialSet, PartialRejection> {
    let Parts { duty, set } = Parts::read(frame)?;
    gate.admit(duty)?;
    if !signed::is_exchanged(duty.kind) {
        return Err(PartialRejection::NotPerformed(duty));
    }

    // A slot has only one block, which may be as long as a frame.
    let (max_entries, max_entry_bytes) = match duty.kind {
        DutyKind::Proposer | DutyKind::Payload => (1, PARTIALS_FRAME_BYTES),
        DutyKind::Aggregator => (cluster.validators.len(), MAX_ENTRY_BYTES),
        _ => (cluster.validators.len(), MAX_VOTE_BYTES),
    };
    check_length(set, max_entries.saturating_mul(max_entry_bytes))?;

    // The length limit for a block leaves room for millions of tiny entries, so they're counted
    // before any memory is allocated for them. Each occurrence of field 1 is one entry.
    let mut entries = 0;
    for field in fields(set) {
        let field = field.map_err(|_| PartialRejection::Undecodable)?;
        if field.number == 1 {
            entries += 1;
        }
    }
    if entries > max_entries {
        return Err(PartialRejection::TooMany { entries, most: max_entries });
    }

    let ParSignedDataSet { set } =
        ParSignedDataSet::decode(set).map_err(|_| PartialRejection::Undecodable)?;
    if set.is_empty() {
        return Err(PartialRejection::Empty);
    }

    let mut partials = Vec::new();
    for (key, entry) in set {
        let validator = read_key(&key).ok_or(PartialRejection::ForeignValidator)?;
        if !cluster.validators.contains_key(&validator) {
            return Err(PartialRejection::ForeignValidator);
        }

        match read_entry(gate.spec(), duty, cluster.operators, validator, &entry) {
            Ok(partial) => partials.push(partial),
            // Charon's encoding of Gloas blocks isn't confirmed yet, so the sender isn't blamed.
            Err(EntryRejection::Malformed(_))
                if duty.kind == DutyKind::Proposer && gate.spec().is_gloas(duty.slot) =>
            {
                return Err(PartialRejection::OtherForm(describe_bytes(&entry.data)));
            }
            Err(reason) => return Err(PartialRejection::Entry { validator, reason }),
        }
    }
    Ok(PartialSet { duty, partials })
}

/// Parts of a received message. The duty is decoded before the set.
struct Parts<'a> {
    duty: Duty,
    set: &'a [u8],
}

impl<'a> Parts<'a> {
    fn read(frame: &'a [u8]) -> Result<Self, PartialRejection> {
        check_length(frame, PARTIALS_FRAME_BYTES)?;
        let mut duty = None;
        let mut set = None;
        for field in fields(frame) {
            let Field { number, payload, .. } = field.map_err(|_| PartialRejection::Undecodable)?;
            // These are the field numbers of `ParSigExMsg`.
            match (number, payload) {
                (1, Some(bytes)) if duty.is_none() => duty = Some(bytes),
                (2, Some(bytes)) if set.is_none() => set = Some(bytes),
                (1 | 2, _) => return Err(PartialRejection::Undecodable),
                // Fields of later versions.
                _ => {}
            }
        }

        let duty = duty.ok_or(PartialRejection::Missing("duty"))?;
        let set = set.ok_or(PartialRejection::Missing("data set"))?;
        let proto::Duty { slot, kind } =
            proto::Duty::decode(duty).map_err(|_| PartialRejection::Undecodable)?;
        let kind =
            DutyKind::from_number(kind.into()).map_err(|_| PartialRejection::DutyKind(kind))?;
        Ok(Self { duty: Duty { slot: Slot::new(slot), kind }, set })
    }
}

fn check_length(bytes: &[u8], most: usize) -> Result<(), PartialRejection> {
    let bytes = bytes.len();
    if bytes > most { Err(PartialRejection::TooLong { bytes, most }) } else { Ok(()) }
}

fn read_entry(
    spec: &ChainSpec,
    duty: Duty,
    operators: u8,
    validator: ValidatorPubkey,
    entry: &ParSignedData,
) -> Result<Partial, EntryRejection> {
    let share = u8::try_from(entry.share_idx).ok().and_then(ShareIndex::new);
    let share = share
        .filter(|share| share.get() <= operators)
        .ok_or(EntryRejection::Share(entry.share_idx))?;
    signed::decode(spec, duty, validator, share, &entry.data)
}
