//! Encodes the values that a cluster decides by consensus. A value is a set of unsigned duty data,
//! such as attestations or a block, keyed by the validator's public key.
//!
//! A value is identified by the hash of its deterministic encoding. Each entry keeps the bytes that
//! the leader sent; only the order of the entries may change.
//!
//! The hash is a Merkle root, so the concatenated hashes of any inner level of the tree have the
//! same root as the value itself. A malicious operator could send such a level to one peer in place
//! of the value, and that peer would decide on bytes that it can't sign. So a received value must
//! contain a text that is too long to forge from hashes: a validator's public key or, for infosync
//! (the nodes' agreement on versions), the type URL of a topic.
//!
//! Source: obol-duties.md 1.1, 3.4, 5.1; obol-p2p.md 3.6; obol-gloas.md 2.3, 2.6.

use std::collections::BTreeMap;
use std::sync::Arc;

use hearth_obol_duties::{AgreedValue, Digest, MalformedValue, PayloadVote, Value};
use hearth_types::{
    AggregatedAttestation, BlockForm, ChainSpec, Duty, DutyKind, ForkName, PayloadStatus, Proposal,
    ProposerPreferences, Root, SYNC_SUBCOMMITTEES, SyncContribution, ValidatorPubkey,
};
use prost::Message as _;
use ssz::{Decode as _, Encode as _};
use thiserror::Error;

use super::attester;
use super::envelope::{
    ProposalEnvelope, describe_bytes, flagged, fork_of, gloas_fork_of, has_charon_form,
    split_flagged, split_versioned, versioned,
};
use super::field::{fields, payloads};
use super::gloas_envelope::GloasEnvelope;
use super::hash::proto_hash;
use super::payload::{Malformed, ssz_or_json};
use super::proto::{Any, UnsignedDataEntry, UnsignedDataSet};

/// Maximum number of validators in a value. A frame cannot contain so many real entries.
const MAX_ENTRIES: usize = 65_536;

const TYPE_URL_PREFIX: &str = "type.googleapis.com/";
const UNSIGNED_DATA_SET: &str = "core.corepb.v1.UnsignedDataSet";
const PRIORITY_RESULT: &str = "core.corepb.v1.PriorityResult";

/// Reason to reject a value in a consensus message.
#[derive(Clone, Copy, Debug, Error, Eq, PartialEq)]
pub enum ValueRejection {
    /// The value is not an `Any`, or its content is not the expected set.
    #[error("not a set of unsigned data")]
    Undecodable,
    /// The type does not match the duty.
    #[error("of the wrong type for this duty")]
    UnknownType,
    /// There are more entries than a cluster can have validators.
    #[error("more than {MAX_ENTRIES} entries")]
    TooManyEntries,
    /// The value names no validator or no topic, so it may only imitate the hash of another one.
    #[error("without a validator or a topic")]
    NoSubject,
}

/// Encodes a value for consensus and calculates its hash.
pub fn encode(spec: &ChainSpec, value: &AgreedValue) -> Value {
    let entries = match value {
        AgreedValue::Attestations(attestations) => attestations
            .iter()
            .map(|(key, agreed)| (write_key(key), attester::encode_agreed(agreed)))
            .collect(),
        AgreedValue::Block(key, block) => BTreeMap::from([(write_key(key), encode_block(block))]),
        AgreedValue::Preferences(key, preferences) => {
            BTreeMap::from([(write_key(key), preferences.as_ssz_bytes())])
        }
        AgreedValue::Aggregates(aggregates) => aggregates
            .iter()
            .map(|(key, aggregate)| (write_key(key), encode_aggregate(spec, aggregate)))
            .collect(),
        AgreedValue::Contributions(contributions) => contributions
            .iter()
            .map(|(key, list)| (write_key(key), encode_contributions(list)))
            .collect(),
        AgreedValue::PayloadAttestations(votes) => votes
            .iter()
            .map(|(key, vote)| (write_key(key), encode_payload_vote(spec, *vote)))
            .collect(),
    };

    let bytes = encode_set(entries, &[]);
    Value { digest: digest(&bytes), bytes: bytes.into() }
}

fn encode_block(block: &Proposal) -> Vec<u8> {
    let fork = block.fork;
    if !has_charon_form(block) {
        return ProposalEnvelope { fork, form: block.form(), value: &block.bytes }.encode();
    }

    let detached = block.detach();
    let digests = detached.content_digests();
    GloasEnvelope { fork, is_block_alone: true, digests, body: &detached.bytes }.encode()
}

/// Decodes a block in either envelope, whichever one this node would use itself.
fn decode_block(spec: &ChainSpec, duty: Duty, bytes: &[u8]) -> Result<Proposal, Malformed> {
    if spec.is_izar(duty.slot) {
        let envelope = ProposalEnvelope::decode(bytes)?;
        if envelope.form != BlockForm::Short {
            return Err(Malformed::Rule("from Izar on, a block must be in the short form"));
        }
        envelope.read(spec)
    } else if spec.is_gloas(duty.slot) && split_flagged(bytes).is_none() {
        GloasEnvelope::decode(bytes)?.read_detached(spec)
    } else {
        ProposalEnvelope::decode(bytes)?.read(spec)
    }
}

fn encode_payload_vote(spec: &ChainSpec, vote: PayloadVote) -> Vec<u8> {
    let fork = spec.payload_fork_at(vote.slot());
    match vote {
        PayloadVote::Status(status) => flagged(fork, 0, &status.as_ssz_bytes()),
        PayloadVote::NoBlock(slot) => {
            let empty = PayloadStatus {
                beacon_block_root: Root::new([0; 32]),
                slot,
                payload_present: false,
                blob_data_available: false,
            };
            flagged(fork, 1, &empty.as_ssz_bytes())
        }
    }
}

fn decode_payload_vote(bytes: &[u8]) -> Result<PayloadVote, Malformed> {
    let malformed = Malformed::Ssz("payload attestation data");
    let (version, flag, value) = split_flagged(bytes).ok_or(malformed)?;
    gloas_fork_of(version)?;

    let status = PayloadStatus::from_ssz_bytes(value).map_err(|_| malformed)?;
    match flag {
        0 => Ok(PayloadVote::Status(status)),
        1 => Ok(PayloadVote::NoBlock(status.slot)),
        _ => Err(malformed),
    }
}

fn encode_aggregate(spec: &ChainSpec, aggregate: &AggregatedAttestation) -> Vec<u8> {
    // Beyond the known forks no operator signs the value, so any fork will do.
    let fork = spec.fork_at(aggregate.data.slot).unwrap_or(ForkName::Fulu);
    versioned(fork, &aggregate.to_ssz())
}

/// Encodes contributions as a JSON list.
///
/// Source: obol-duties.md 3.4, 4.2.
fn encode_contributions(contributions: &[SyncContribution]) -> Vec<u8> {
    serde_json::to_vec(contributions).expect("numbers and hex have a JSON form")
}

/// Decodes a single contribution, or a JSON list of them. SSZ is tried first, because it starts
/// with the slot, whose lowest byte may look like an opening bracket.
fn decode_contributions(bytes: &[u8]) -> Result<Vec<SyncContribution>, Malformed> {
    let ssz = |bytes: &[u8]| {
        SyncContribution::from_ssz(bytes).map_err(|wrong| Malformed::Ssz(wrong.what))
    };
    let malformed = match ssz_or_json(bytes, ssz, Ok) {
        Ok(one) => return Ok(vec![one]),
        Err(malformed) => malformed,
    };

    if bytes.trim_ascii_start().first() != Some(&b'[') {
        return Err(malformed);
    }
    let several: Vec<SyncContribution> = serde_json::from_slice(bytes)?;
    if several.is_empty() || several.len() as u64 > SYNC_SUBCOMMITTEES {
        return Err(Malformed::Rule(
            "a validator needs at least one contribution, and at most one per subcommittee",
        ));
    }
    Ok(several)
}

/// Decodes an agreed value.
pub fn decode(spec: &ChainSpec, duty: Duty, value: &Value) -> Result<AgreedValue, MalformedValue> {
    let malformed = |reason: String| MalformedValue { duty, reason };
    let set = UnsignedDataSet::decode(&*value.bytes)
        .map_err(|_| malformed("not a set of unsigned data".into()))?;
    if set.set.is_empty() {
        return Err(malformed("the set is empty".into()));
    }
    let mut entries = BTreeMap::new();
    for UnsignedDataEntry { key, value } in set.set {
        let key = read_key(&key.unwrap_or_default())
            .ok_or_else(|| malformed("a key is not a public key".into()))?;
        entries.insert(key, value.unwrap_or_default());
    }

    match duty.kind {
        DutyKind::Attester => {
            decode_each(duty, entries, attester::decode_agreed).map(AgreedValue::Attestations)
        }
        DutyKind::Proposer => {
            let mut entries = entries.into_iter();
            let (Some((key, entry)), None) = (entries.next(), entries.next()) else {
                return Err(malformed("a slot has one proposer".into()));
            };
            let proposal = decode_block(spec, duty, &entry).map_err(|reason| {
                malformed(format!(
                    "validator {}: {reason}, in {}",
                    key.abbreviated(),
                    describe_bytes(&entry)
                ))
            })?;
            Ok(AgreedValue::Block(key, Arc::new(proposal)))
        }
        DutyKind::Aggregator => {
            decode_each(duty, entries, decode_aggregate).map(AgreedValue::Aggregates)
        }
        DutyKind::SyncContribution => {
            decode_each(duty, entries, decode_contributions).map(AgreedValue::Contributions)
        }
        DutyKind::PayloadAttestation => {
            let votes = decode_each(duty, entries, decode_payload_vote)?;
            if votes.values().min() != votes.values().max() {
                return Err(malformed("the validators have different statuses".into()));
            }
            Ok(AgreedValue::PayloadAttestations(votes))
        }
        DutyKind::ProposerPreferences if spec.is_izar(duty.slot) => {
            let read = |bytes: &[u8]| {
                ProposerPreferences::from_ssz_bytes(bytes)
                    .map_err(|_| Malformed::Ssz("proposer preferences"))
            };
            let mut entries = decode_each(duty, entries, read)?.into_iter();
            let (Some((key, preferences)), None) = (entries.next(), entries.next()) else {
                return Err(malformed("a slot has one proposer".into()));
            };
            Ok(AgreedValue::Preferences(key, preferences))
        }
        _ => Err(malformed("such duties have no consensus".into())),
    }
}

/// Decodes each validator's entry. The error names the first validator whose entry is malformed.
fn decode_each<T>(
    duty: Duty,
    entries: BTreeMap<ValidatorPubkey, Vec<u8>>,
    decode_entry: impl Fn(&[u8]) -> Result<T, Malformed>,
) -> Result<BTreeMap<ValidatorPubkey, T>, MalformedValue> {
    let mut decoded = BTreeMap::new();
    for (key, entry) in entries {
        let value = decode_entry(&entry).map_err(|reason| MalformedValue {
            duty,
            reason: format!("validator {}: {reason}", key.abbreviated()),
        })?;
        decoded.insert(key, value);
    }
    Ok(decoded)
}

/// Decodes SSZ. Also accepts JSON, although no known client sends it.
fn decode_aggregate(bytes: &[u8]) -> Result<AggregatedAttestation, Malformed> {
    #[derive(serde::Deserialize)]
    struct Json {
        version: u64,
        attestation: AggregatedAttestation,
    }
    let ssz = |bytes: &[u8]| {
        let (_, value) = split_versioned(bytes)?;
        AggregatedAttestation::from_ssz(value).map_err(|wrong| Malformed::Ssz(wrong.what))
    };
    ssz_or_json(bytes, ssz, |json: Json| fork_of(json.version).map(|_| json.attestation))
}

/// Encodes a group public key for a set: `0x` and 96 lower-case hex digits.
pub(crate) fn write_key(key: &ValidatorPubkey) -> String {
    key.to_string()
}

/// Decodes the result of [`write_key`]. Other spellings are rejected, because they would be
/// different map keys.
pub(crate) fn read_key(text: &str) -> Option<ValidatorPubkey> {
    if text.bytes().any(|byte| byte.is_ascii_uppercase()) {
        return None;
    }
    text.parse().ok()
}

/// The protobuf type of the value for this kind of duty.
const fn type_of(kind: DutyKind) -> &'static str {
    match kind {
        DutyKind::InfoSync => PRIORITY_RESULT,
        _ => UNSIGNED_DATA_SET,
    }
}

/// Wraps an encoded infosync result as a consensus value.
pub fn from_priority_result(result: Vec<u8>) -> Value {
    Value { digest: digest(&result), bytes: result.into() }
}

/// Encodes a value as an `Any`.
pub(crate) fn wrap(kind: DutyKind, value: &Value) -> Any {
    Any { type_url: format!("{TYPE_URL_PREFIX}{}", type_of(kind)), value: value.bytes.to_vec() }
}

/// Unwraps a received value from its `Any`, sorts its entries and calculates its hash. If it has
/// the same bytes as `known`, that value is returned without hashing.
///
/// An infosync result has no entries to sort, because encoders always write it in deterministic
/// form.
pub(crate) fn unwrap(
    kind: DutyKind,
    any: &[u8],
    known: Option<&Value>,
) -> Result<Value, ValueRejection> {
    let any = Any::decode(any).map_err(|_| ValueRejection::Undecodable)?;
    // Only the part after the last slash names the type.
    if any.type_url.rsplit('/').next() != Some(type_of(kind)) {
        return Err(ValueRejection::UnknownType);
    }
    if let Some(known) = known.filter(|known| *known.bytes == *any.value) {
        return Ok(known.clone());
    }
    let bytes = if kind == DutyKind::InfoSync {
        require_topic(any.value)?
    } else {
        normalize_set(&any.value)?
    };
    Ok(Value { digest: digest(&bytes), bytes: bytes.into() })
}

pub(crate) fn digest(deterministic: &[u8]) -> Digest {
    Digest(proto_hash(deterministic))
}

/// Returns an encoded infosync result unchanged, if it contains at least one topic's type URL.
///
/// The result isn't fully decoded, because a frame full of empty topics would take over a gigabyte
/// of memory.
fn require_topic(preferences: Vec<u8>) -> Result<Vec<u8>, ValueRejection> {
    // Field numbers in `PriorityResult`, `PriorityTopicResult` and `Any`.
    const RESULTS: u64 = 2;
    const TOPIC: u64 = 1;
    const TYPE_URL: u64 = 1;

    // Trailing zeros don't change the hash. They aren't a valid field, so this rejects them.
    if fields(&preferences).any(|field| field.is_err()) {
        return Err(ValueRejection::Undecodable);
    }

    let has_topic = payloads(&preferences, RESULTS)
        .flat_map(|result| payloads(result, TOPIC))
        .flat_map(|topic| payloads(topic, TYPE_URL))
        .any(|url| url.starts_with(TYPE_URL_PREFIX.as_bytes()));
    has_topic.then_some(preferences).ok_or(ValueRejection::NoSubject)
}

/// Re-encodes a set deterministically: the entries sorted by key, followed by any unknown fields.
/// If a key is repeated, its last entry counts.
fn normalize_set(set: &[u8]) -> Result<Vec<u8>, ValueRejection> {
    let mut entries = BTreeMap::new();
    let mut unknown = Vec::new();
    for field in fields(set) {
        let field = field.map_err(|_| ValueRejection::Undecodable)?;
        // Field 1 of `UnsignedDataSet` holds the entries.
        if field.number != 1 {
            unknown.extend_from_slice(field.raw);
            continue;
        }
        let entry = field.payload.ok_or(ValueRejection::Undecodable)?;
        let entry = UnsignedDataEntry::decode(entry).map_err(|_| ValueRejection::Undecodable)?;
        entries.insert(entry.key.unwrap_or_default(), entry.value.unwrap_or_default());
        if entries.len() > MAX_ENTRIES {
            return Err(ValueRejection::TooManyEntries);
        }
    }

    // An empty set needs no validator key. Its hash means "no value", so no vote can refer to it.
    if !set.is_empty() && !entries.keys().any(|key| read_key(key).is_some()) {
        return Err(ValueRejection::NoSubject);
    }
    Ok(encode_set(entries, &unknown))
}

fn encode_set(entries: BTreeMap<String, Vec<u8>>, unknown: &[u8]) -> Vec<u8> {
    let entry = |(key, value)| UnsignedDataEntry { key: Some(key), value: Some(value) };
    let mut bytes =
        UnsignedDataSet { set: entries.into_iter().map(entry).collect() }.encode_to_vec();
    bytes.extend_from_slice(unknown);
    bytes
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::priority::{TopicResult, encode_result};

    /// Other bytes with the same hash: one more zero, and each inner level of the tree.
    fn imitations(value: &[u8]) -> Vec<Vec<u8>> {
        let mut level = value.to_vec();
        level.resize(value.len().next_power_of_two(), 0);
        let mut all = vec![[value, &[0]].concat()];
        while level.len() > 32 {
            level = level.chunks(64).flat_map(proto_hash).collect();
            all.push(level.clone());
        }
        all
    }

    #[test]
    fn payload_vote_matches_the_test_data_of_charon() {
        let name = "obol-v2/obol/VersionedPayloadAttestationData";
        let Some(ssz) = hearth_testkit::vector(&format!("{name}.ssz")) else { return };
        let json = hearth_testkit::vector_json(&format!("{name}.json")).unwrap();
        let vote = PayloadVote::Status(serde_json::from_value(json["data"].clone()).unwrap());
        assert_eq!(decode_payload_vote(&ssz), Ok(vote));
        let spec = hearth_testkit::chain_spec(ForkName::Gloas, 32);
        assert_eq!(encode_payload_vote(&spec, vote), ssz);
    }

    #[test]
    fn results_in_received_preferences_are_not_decoded() {
        let topic = TopicResult { name: "version".into(), priorities: Vec::new() };
        let undecodable_result = vec![0x12, 1, 0xff];
        let bytes = [undecodable_result.clone(), encode_result(&[], &[topic])].concat();
        assert_eq!(require_topic(bytes.clone()), Ok(bytes));
        assert_eq!(require_topic(undecodable_result), Err(ValueRejection::NoSubject));
    }

    #[test]
    fn no_other_bytes_pass_with_the_hash_of_a_value() {
        let mut well_formed = 0;
        for nonce in 0..5_000_u16 {
            let entry = (write_key(&ValidatorPubkey::new([7; 48])), nonce.to_le_bytes().to_vec());
            let set = encode_set([entry].into(), &[]);
            let topic = TopicResult { name: format!("{nonce:04}"), priorities: Vec::new() };
            for (kind, bytes) in
                [(DutyKind::Attester, set), (DutyKind::InfoSync, encode_result(&[], &[topic]))]
            {
                let value = Value { digest: digest(&bytes), bytes: bytes.into() };
                let receive =
                    |value: &Value| unwrap(kind, &wrap(kind, value).encode_to_vec(), None);
                assert_eq!(receive(&value).as_ref(), Ok(&value));
                for bytes in imitations(&value.bytes) {
                    assert_eq!(digest(&bytes), value.digest);
                    let rejection =
                        receive(&Value { digest: value.digest, bytes: bytes.into() }).unwrap_err();
                    well_formed += usize::from(
                        kind == DutyKind::Attester && rejection == ValueRejection::NoSubject,
                    );
                }
            }
        }
        assert!(well_formed > 0, "no imitation of a set was valid protobuf");
    }
}
