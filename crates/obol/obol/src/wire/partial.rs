//! The messages in which operators exchange partial signatures, which are signatures made with one
//! key share. Each message holds one operator's set for one duty.
//!
//! The set has the same format for every duty. The module `signed` encodes the signed objects.
//!
//! Source: obol-duties.md 3.5, 6.1, 6.2.

use std::collections::BTreeMap;

use hearth_duties::DutyMessage;
use hearth_obol_duties::{Cluster, Partial, PartialSet};
use hearth_types::{
    Builder, BuilderRequestAuth, ChainSpec, CommitteeIndex, Duty, DutyKind, ForkName, Proposal,
    ShareIndex, SignedBuilderRequestAuth, Slot, UnknownFork, ValidatorPubkey,
};
use prost::Message as _;
use ssz::Encode as _;
use thiserror::Error;

use super::envelope::describe_bytes;
use super::field::{Field, fields};
use super::payload::Malformed;
use super::proto::{self, ParSigExMsg, ParSignedData, ParSignedDataSet};
use super::signed;
use super::timing::{DutyGater, OutsideDutyWindow};
use super::value::{read_key, write_key};
use super::{NEW_PARTIALS_PROTOCOL, PARTIALS_FRAME_BYTES, PARTIALS_PROTOCOL, may_be_later};

/// Length limit of one validator's entry, for duties that only have small fields. An
/// attestation has about 480 bytes in SSZ and 1,100 in JSON.
const MAX_VOTE_BYTES: usize = 4_096;
/// Length limit of an entry with an aggregate, which has up to 16 KiB of bits, and twice that in
/// JSON. It also covers a request to a builder, which has up to 4 KiB of data.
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
    /// A block or envelope from Gloas onward has an encoding that this version doesn't know.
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
    /// This node doesn't have the block's whole execution payload envelope.
    #[error("the envelope of the block is missing")]
    NoEnvelope,
    /// A validator has two entries.
    #[error("two entries for validator {0}")]
    Repeated(ValidatorPubkey),
}

/// Encodes our own partial signatures for the other operators, and chooses their protocol.
/// `builders` are the ones that this operator lists.
///
/// Hearth's own protocol carries what Charon shouldn't get: the short forms, which it can't read,
/// and builder registrations, which it never uses but keeps forever.
///
/// Source: obol-duties.md 6.4; obol-gloas.md 2.7; hearth.md 1.
pub fn address(
    spec: &ChainSpec,
    set: &PartialSet,
    builders: &[Builder],
) -> Result<(&'static str, Vec<u8>), SetRejection> {
    if let [partial] = &set.partials[..]
        && let Some(message) = request_for_host(&partial.message, builders)
    {
        let signed = SignedBuilderRequestAuth { message, signature: partial.signature };
        return Ok((PARTIALS_PROTOCOL, encode_with(set, |_| Ok(signed.as_ssz_bytes()))?));
    }

    let protocol = match set.duty.kind {
        DutyKind::BuilderRegistration | DutyKind::Payload | DutyKind::BuilderAuth => {
            NEW_PARTIALS_PROTOCOL
        }
        _ => PARTIALS_PROTOCOL,
    };
    Ok((protocol, encode(spec, set)?))
}

/// The whole request, if `message` is a request to a builder and its data is a listed host. Any
/// other data may be a token, and never leaves this node.
fn request_for_host(message: &DutyMessage, builders: &[Builder]) -> Option<BuilderRequestAuth> {
    let DutyMessage::BuilderAuth(auth) = message else { return None };
    builders
        .iter()
        .map(|builder| BuilderRequestAuth { data: builder.host.clone().into(), slot: auth.slot })
        .find(|request| request.reduced() == Some(*auth))
}

/// Encodes partial signatures. Envelopes and requests to builders get their short forms.
pub fn encode(spec: &ChainSpec, set: &PartialSet) -> Result<Vec<u8>, SetRejection> {
    encode_with(set, |partial| signed::encode(spec, set.duty, partial))
}

/// Encodes our partial signature of a block's execution payload envelope in the full form that
/// Charon expects, with the payload, proofs and blobs.
///
/// Source: obol-gloas.md 2.5.
pub fn encode_whole_envelope(set: &PartialSet, block: &Proposal) -> Result<Vec<u8>, SetRejection> {
    encode_with(set, |partial| {
        block.signed_contents(&partial.signature.into()).ok_or(SetRejection::NoEnvelope)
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
        DutyKind::Aggregator | DutyKind::BuilderAuth => (cluster.validators.len(), MAX_ENTRY_BYTES),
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
            Err(EntryRejection::Malformed(reason))
                if may_be_other_form(gate.spec(), duty, reason) =>
            {
                return Err(PartialRejection::OtherForm(describe_bytes(&entry.data)));
            }
            Err(reason) => return Err(PartialRejection::Entry { validator, reason }),
        }
    }
    Ok(PartialSet { duty, partials })
}

/// Whether an entry that we can't read may be valid for its sender. Gloas blocks have had several
/// encodings, and Charon allows JSON for envelopes.
fn may_be_other_form(spec: &ChainSpec, duty: Duty, reason: Malformed) -> bool {
    let has_other_forms = match duty.kind {
        DutyKind::Proposer => true,
        DutyKind::Payload => matches!(reason, Malformed::Json { .. }),
        _ => false,
    };
    has_other_forms && spec.is_gloas(duty.slot)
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
