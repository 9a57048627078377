//! The Beacon API's JSON responses, and their conversion into Hearth's types. No I/O.
//!
//! Fields that Hearth does not need are skipped. All others have exactly the type of the API.
//! Source: ethereum/beacon-APIs; the test vectors in `tests/vectors/beacon-api` show the shapes of
//! Lodestar.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::ops::Range;

use hearth_duties::{ActivationStatus, ValidatorRecord};
use hearth_types::{
    ACTIVATION_BALANCE_GWEI, AttestationData, CommitteeIndex, Epoch, ExecutionAddress, ForkVersion,
    Gwei, Root, Slot, ValidatorIndex, ValidatorPubkey, ValidatorSignature, XmssPubkey,
};
use serde::de::{DeserializeOwned, Error as _, IgnoredAny};
use serde::{Deserialize, Deserializer};

use crate::error::{Problem, short};

/// Content of `config/spec`: mostly strings, some lists. Fork keys are read by name.
pub type Config = BTreeMap<String, serde_json::Value>;

/// Validator on the chain, with the epochs in which it attests.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ValidatorDuties {
    pub pubkey: ValidatorPubkey,
    /// The validator's index in committees and rewards.
    pub index: ValidatorIndex,
    /// Epochs from its activation to its exit.
    pub active: Range<Epoch>,
}

/// Start and identity of a chain.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq)]
pub struct Genesis {
    /// Start of slot 0 in seconds since 1970.
    #[serde(rename = "genesis_time", deserialize_with = "quoted")]
    pub genesis_time_s: u64,
    /// Identifies the chain.
    pub genesis_validators_root: Root,
    /// Fork version of phase0.
    pub genesis_fork_version: ForkVersion,
}

/// An entry of `config/fork_schedule`, which gives a fork's version but not its name.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq)]
pub struct ScheduleEntry {
    /// Version from this epoch on.
    pub current_version: ForkVersion,
    /// First epoch.
    pub epoch: Epoch,
}

/// Sync status of a node.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq)]
pub struct Syncing {
    /// Slot of its head.
    pub head_slot: Slot,
    /// Slots behind the head of the chain.
    #[serde(deserialize_with = "quoted")]
    pub sync_distance: u64,
    /// Whether it is syncing.
    pub is_syncing: bool,
    /// Whether the payloads of its head are unverified.
    pub is_optimistic: bool,
    /// Whether its execution client is offline. Older nodes do not report this.
    #[serde(default)]
    pub el_offline: bool,
}

/// Position of a block in the chain.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct BlockHeader {
    /// Root of the block.
    pub root: Root,
    pub slot: Slot,
    /// Root of the block before it.
    pub parent_root: Root,
    /// Whether it is on the node's chain.
    pub canonical: bool,
}

/// The parts of a block that Hearth uses: its proposer, attestations, sync committee participation
/// and withdrawals.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Block {
    pub slot: Slot,
    /// Validator that proposed it.
    pub proposer_index: ValidatorIndex,
    /// Root of the block before it.
    pub parent_root: Root,
    /// Included attestations, from Electra on.
    pub attestations: Vec<BlockAttestation>,
    /// One bit for each position in the sync committee, which is set if the block includes that
    /// member's message for the previous slot.
    pub sync_bits: Option<Vec<u8>>,
    /// Execution payload. `None`: the response has neither withdrawals nor a bid.
    pub payload: Option<BlockPayload>,
    /// From Izar on, the leaf that the proposer's signature opens.
    pub leaf: Option<u32>,
}

/// What a block contains of its execution payload.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum BlockPayload {
    /// Before Gloas, the payload is part of the block. Only its withdrawals are kept.
    Included(Vec<Withdrawal>),
    /// From Gloas on, the block only has a bid. The payload follows in an envelope, unless its
    /// builder withholds it.
    Bid(PayloadBid),
}

/// A block's bid, which promises a payload and places it in the execution chain.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq)]
pub struct PayloadBid {
    /// Hash of the last payload that the chain has accepted.
    pub parent_block_hash: Root,
    /// Hash of the promised payload.
    pub block_hash: Root,
    /// The builder that makes the bid, or [`Self::SELF_BUILT`].
    #[serde(deserialize_with = "quoted")]
    pub builder_index: u64,
    /// The address that the builder pays. If the proposer built the payload itself, this field has
    /// no effect, and only the payload shows who gets the fees.
    pub fee_recipient: ExecutionAddress,
}

impl PayloadBid {
    /// The `builder_index` of a payload that the proposer built itself.
    ///
    /// Source: consensus-specs, gloas/beacon-chain.md, `BUILDER_INDEX_SELF_BUILD`.
    pub const SELF_BUILT: u64 = u64::MAX;

    /// Whether a builder, rather than the proposer, has to deliver the payload.
    pub const fn is_from_builder(&self) -> bool {
        self.builder_index != Self::SELF_BUILT
    }

    /// Whether the `next` block's bid builds on this bid's payload. If it skips the payload, both
    /// bids have the same parent. Anything else returns `None`, because the two blocks don't form a
    /// chain.
    pub fn is_built_on_by(&self, next: &Self) -> Option<bool> {
        if next.parent_block_hash == self.block_hash {
            Some(true)
        } else if next.parent_block_hash == self.parent_block_hash {
            Some(false)
        } else {
            None
        }
    }
}

/// Payment from a validator's balance to its withdrawal address.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq)]
pub struct Withdrawal {
    pub validator_index: ValidatorIndex,
    pub amount: Gwei,
}

/// The parts of a published execution payload that Hearth uses.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq)]
pub struct PublishedPayload {
    /// The hash by which bids refer to the payload.
    pub block_hash: Root,
    /// The address that receives the transaction fees.
    pub fee_recipient: ExecutionAddress,
    /// The withdrawals that the payload pays out.
    pub withdrawals: Vec<Withdrawal>,
}

/// Longest aggregation bitlist: 64 committees of 2,048 validators and the length bit.
///
/// Source: consensus-specs, electra/beacon-chain.md,
/// `MAX_VALIDATORS_PER_COMMITTEE * MAX_COMMITTEES_PER_SLOT`.
pub(crate) const MAX_BIT_BYTES: usize = 64 * 2_048 / 8 + 1;

/// Aggregate in a block, from Electra on.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq)]
pub struct BlockAttestation {
    pub data: AttestationData,
    /// SSZ bitlist over the members of the chosen committees, one committee after the other.
    #[serde(deserialize_with = "hex_bytes")]
    pub aggregation_bits: Vec<u8>,
    /// SSZ bitvector of the chosen committees.
    #[serde(deserialize_with = "hex_bytes")]
    pub committee_bits: Vec<u8>,
    /// From Izar on, the leaf of each attester's signature, in the order of their validator indices.
    #[serde(rename = "signature", default, deserialize_with = "leaves")]
    pub leaves: Vec<u32>,
}

/// One committee of one slot.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq)]
pub struct Committee {
    /// The committee's number in the slot.
    pub index: CommitteeIndex,
    pub slot: Slot,
    /// Members, in the order of the aggregation bits.
    pub validators: Vec<ValidatorIndex>,
}

/// Outer object of a response.
#[derive(Deserialize)]
struct Envelope<T> {
    data: T,
    #[serde(default)]
    execution_optimistic: bool,
}

/// Body of a rejection.
#[derive(Deserialize)]
pub(crate) struct Refusal {
    pub(crate) message: String,
    #[serde(default)]
    pub(crate) failures: Vec<RefusedEntry>,
}

/// Entry of a rejected batch.
#[derive(Deserialize)]
pub(crate) struct RefusedEntry {
    /// Position in the batch. Teku sends it as a string, although it should be a number.
    #[serde(deserialize_with = "quoted_or_not")]
    pub(crate) index: u64,
    pub(crate) message: String,
}

/// Decodes a response's `data`, and ignores `execution_optimistic`. This is for data that doesn't
/// depend on execution payloads.
pub(crate) fn data<T: DeserializeOwned>(body: &[u8]) -> Result<T, Problem> {
    Ok(envelope::<T>(body)?.data)
}

/// Decodes a response's `data`, and fails if the node marks it as `execution_optimistic`.
pub(crate) fn verified_data<T: DeserializeOwned>(body: &[u8]) -> Result<T, Problem> {
    match envelope(body)? {
        Envelope { execution_optimistic: true, .. } => Err(Problem::Optimistic),
        Envelope { data, .. } => Ok(data),
    }
}

/// Like [`verified_data`] for a list of duties. From Izar on, a key has 40 bytes or eight leading
/// zeros, and both become [`XmssPubkey::request_key`].
pub(crate) fn duties<T: DeserializeOwned>(body: &[u8]) -> Result<Vec<T>, Problem> {
    let decode = |mut duty: serde_json::Value| {
        if let Some(key) = duty.get_mut("pubkey")
            && let Ok(unpadded) = XmssPubkey::deserialize(&*key)
        {
            *key = unpadded.request_key().to_string().into();
        }
        T::deserialize(duty).map_err(|e| Problem::Malformed(short(&e.to_string())))
    };
    verified_data::<Vec<_>>(body)?.into_iter().map(decode).collect()
}

/// Reads the root of the last block that affects the duties of a response.
pub(crate) fn dependent_root(body: &[u8]) -> Result<Root, Problem> {
    #[derive(Deserialize)]
    struct Dependent {
        dependent_root: Root,
        #[serde(default)]
        execution_optimistic: bool,
    }
    match serde_json::from_slice(body).map_err(|e| Problem::Malformed(short(&e.to_string())))? {
        Dependent { execution_optimistic: true, .. } => Err(Problem::Optimistic),
        Dependent { dependent_root, .. } => Ok(dependent_root),
    }
}

fn envelope<T: DeserializeOwned>(body: &[u8]) -> Result<Envelope<T>, Problem> {
    serde_json::from_slice(body).map_err(|e| Problem::Malformed(short(&e.to_string())))
}

pub(crate) fn refusal(body: &[u8]) -> Option<Refusal> {
    serde_json::from_slice(body).ok()
}

/// `node/version`.
#[derive(Deserialize)]
pub(crate) struct Version {
    pub(crate) version: String,
}

/// `node/identity`.
#[derive(Deserialize)]
pub(crate) struct NetworkIdentity {
    pub(crate) peer_id: String,
}

/// `/eth/v2/node/version`. Only the execution client is read, because version 1 has everything
/// else.
#[derive(Deserialize)]
pub(crate) struct Clients {
    pub(crate) execution_client: Option<Client>,
}

/// Client of a node, as the engine API identifies it.
#[derive(Deserialize)]
pub(crate) struct Client {
    pub(crate) name: String,
}

/// Entry of `states/{id}/validators`.
#[derive(Deserialize)]
pub(crate) struct ValidatorEntry {
    index: ValidatorIndex,
    status: String,
    validator: ValidatorFields,
}

#[derive(Deserialize)]
struct ValidatorFields {
    pubkey: ValidatorPubkey,
    slashed: bool,
    effective_balance: Option<Gwei>,
    activation_epoch: Option<Epoch>,
    exit_epoch: Option<Epoch>,
}

impl ValidatorEntry {
    /// Returns the validator with the epochs in which it's active. A missing activation or exit
    /// epoch is treated as unbounded, so that no duty is overlooked.
    pub(crate) fn duties(&self) -> ValidatorDuties {
        let ValidatorFields { pubkey, activation_epoch, exit_epoch, .. } = self.validator;
        let active = activation_epoch.unwrap_or_default()..exit_epoch.unwrap_or(Epoch::FAR_FUTURE);
        ValidatorDuties { pubkey, index: self.index, active }
    }
}

impl From<ValidatorEntry> for ValidatorRecord {
    fn from(entry: ValidatorEntry) -> Self {
        let ValidatorFields { pubkey, slashed, effective_balance, activation_epoch, exit_epoch } =
            entry.validator;
        let active = entry.status.starts_with("active_");
        let pending = entry.status.starts_with("pending_");
        // A validator also has this status for one epoch after its stake is complete.
        let lacks_stake = entry.status == "pending_initialized"
            && effective_balance.is_none_or(|balance| balance.get() < ACTIVATION_BALANCE_GWEI);
        let waiting = pending.then(|| match activation_epoch {
            _ if lacks_stake => ActivationStatus::Unfunded,
            Some(epoch) if epoch != Epoch::FAR_FUTURE => ActivationStatus::ScheduledFor(epoch),
            _ => ActivationStatus::Queued,
        });
        let leaves = exit_epoch.filter(|epoch| *epoch != Epoch::FAR_FUTURE);
        let paid_out = entry.status == "withdrawal_done";
        Self {
            pubkey,
            index: entry.index,
            active,
            slashed,
            pending_activation: waiting,
            exit_epoch: leaves,
            paid_out,
        }
    }
}

/// `headers/{id}`.
#[derive(Deserialize)]
pub(crate) struct HeaderData {
    root: Root,
    canonical: bool,
    header: Signed<HeaderFields>,
}

#[derive(Deserialize)]
pub(crate) struct RootData {
    pub(crate) root: Root,
}

#[derive(Deserialize)]
pub(crate) struct Signed<T> {
    pub(crate) message: T,
}

#[derive(Deserialize)]
pub(crate) struct HeaderFields {
    pub(crate) slot: Slot,
    pub(crate) parent_root: Root,
}

impl From<HeaderData> for BlockHeader {
    fn from(data: HeaderData) -> Self {
        let HeaderFields { slot, parent_root } = data.header.message;
        Self { root: data.root, slot, parent_root, canonical: data.canonical }
    }
}

/// `blocks/{id}`.
#[derive(Deserialize)]
pub(crate) struct BlockData {
    message: BlockFields,
    #[serde(rename = "signature", default, deserialize_with = "leaves")]
    leaves: Vec<u32>,
}

#[derive(Deserialize)]
struct BlockFields {
    slot: Slot,
    proposer_index: ValidatorIndex,
    parent_root: Root,
    body: BodyFields,
}

#[derive(Deserialize)]
struct BodyFields {
    attestations: Vec<BlockAttestation>,
    sync_aggregate: Option<SyncFields>,
    execution_payload: Option<PayloadFields>,
    signed_execution_payload_bid: Option<SignedBid>,
}

#[derive(Deserialize)]
struct SignedBid {
    message: PayloadBid,
}

#[derive(Deserialize)]
struct SyncFields {
    #[serde(deserialize_with = "hex_bytes")]
    sync_committee_bits: Vec<u8>,
}

#[derive(Deserialize)]
struct PayloadFields {
    withdrawals: Option<Vec<Withdrawal>>,
}

impl From<BlockData> for Block {
    fn from(data: BlockData) -> Self {
        let BlockFields { slot, proposer_index, parent_root, body } = data.message;
        let withdrawals = body.execution_payload.and_then(|payload| payload.withdrawals);
        let bid = body.signed_execution_payload_bid.map(|bid| BlockPayload::Bid(bid.message));
        let payload = bid.or_else(|| withdrawals.map(BlockPayload::Included));
        let sync_bits = body.sync_aggregate.map(|aggregate| aggregate.sync_committee_bits);
        Self {
            slot,
            proposer_index,
            parent_root,
            attestations: body.attestations,
            sync_bits,
            payload,
            leaf: data.leaves.first().copied(),
        }
    }
}

/// Reads a number as the beacon API writes it: decimal digits in a string.
pub(crate) fn quoted<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u64, D::Error> {
    Cow::<'de, str>::deserialize(deserializer)?.parse().map_err(D::Error::custom)
}

/// Keeps only the leaves of a leanXMSS signature or a list of them. Anything else has none.
fn leaves<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<u32>, D::Error> {
    #[derive(Deserialize)]
    #[serde(untagged)]
    enum Signatures {
        One(ValidatorSignature),
        List(Vec<ValidatorSignature>),
        Other(IgnoredAny),
    }

    Ok(match Signatures::deserialize(deserializer)? {
        Signatures::One(signature) => Vec::from_iter(signature.leaf()),
        Signatures::List(all) => all.iter().filter_map(ValidatorSignature::leaf).collect(),
        Signatures::Other(IgnoredAny) => Vec::new(),
    })
}

fn hex_bytes<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<u8>, D::Error> {
    let text = Cow::<'de, str>::deserialize(deserializer)?;
    let digits = text.strip_prefix("0x").ok_or_else(|| D::Error::custom("expected 0x and hex"))?;
    if digits.len() > 2 * MAX_BIT_BYTES {
        return Err(D::Error::custom("more bits than a slot has validators"));
    }
    hex::decode(text.as_bytes()).map_err(D::Error::custom)
}

/// Parses a number that may be a JSON number or a quoted string.
pub(crate) fn quoted_or_not<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u64, D::Error> {
    match serde_json::Value::deserialize(deserializer)? {
        serde_json::Value::String(digits) => digits.parse().map_err(D::Error::custom),
        other => u64::deserialize(other).map_err(D::Error::custom),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::Value;

    use super::*;
    use crate::fuzz::read_as_every_answer;

    const ANSWERS: [&str; 12] = [
        include_str!("../tests/vectors/genesis.json"),
        include_str!("../tests/vectors/spec.json"),
        include_str!("../tests/vectors/fork_schedule.json"),
        include_str!("../tests/vectors/version.json"),
        include_str!("../tests/vectors/syncing.json"),
        include_str!("../tests/vectors/validators.json"),
        include_str!("../tests/vectors/duties.json"),
        include_str!("../tests/vectors/attestation_data.json"),
        include_str!("../tests/vectors/header.json"),
        include_str!("../tests/vectors/block.json"),
        include_str!("../tests/vectors/committees.json"),
        include_str!("../tests/vectors/pending_deposits.json"),
    ];

    #[test]
    fn validator_states_are_read_by_their_prefix() {
        let far = Epoch::FAR_FUTURE.get();
        for (status, activation, active, waiting) in [
            ("pending_initialized", far, false, Some(ActivationStatus::Queued)),
            ("pending_queued", far, false, Some(ActivationStatus::Queued)),
            ("pending_queued", 77, false, Some(ActivationStatus::ScheduledFor(Epoch::new(77)))),
            ("active_ongoing", 5, true, None),
            ("active_exiting", 5, true, None),
            ("active_slashed", 5, true, None),
            ("exited_unslashed", 5, false, None),
            ("exited_slashed", 5, false, None),
            ("withdrawal_possible", 5, false, None),
            ("withdrawal_done", 5, false, None),
            ("something_new", 5, false, None),
        ] {
            let entry: ValidatorEntry = serde_json::from_value(serde_json::json!({
                "index": "3", "status": status,
                "validator": { "pubkey": format!("0x{}", "ab".repeat(48)), "slashed": false, "activation_epoch": activation.to_string(),
                    "effective_balance": "32000000000" },
            }))
            .unwrap();
            let record = ValidatorRecord::from(entry);
            assert_eq!((record.active, record.pending_activation), (active, waiting), "{status}");
        }
    }

    #[test]
    fn validator_with_only_its_first_deposit_is_not_queued() {
        let entry: ValidatorEntry = serde_json::from_value(serde_json::json!({
            "index": "3", "status": "pending_initialized",
            "validator": { "pubkey": format!("0x{}", "ab".repeat(48)), "slashed": false, "effective_balance": "1000000000" },
        }))
        .unwrap();
        let record = ValidatorRecord::from(entry);
        assert_eq!(record.pending_activation, Some(ActivationStatus::Unfunded));
    }

    #[test]
    fn optimistic_response_is_not_verified() {
        let body = br#"{"data":[],"execution_optimistic":true}"#;
        assert_eq!(verified_data::<Vec<Committee>>(body), Err(Problem::Optimistic));
        assert_eq!(data::<Vec<Committee>>(body), Ok(vec![]));
        assert_eq!(
            verified_data::<Vec<Committee>>(br#"{"data":[]}"#),
            Ok(vec![]),
            "older nodes omit it"
        );
    }

    #[test]
    fn rejected_entry_index_is_a_number_or_text() {
        for (name, index, expected) in [
            ("as the beacon API has it", "1", Some(1)),
            ("Teku", r#""1""#, Some(1)),
            ("no number", r#""one""#, None),
            ("negative", "-1", None),
        ] {
            let body = format!(
                r#"{{"code":400,"message":"some failed","failures":[{{"index":{index},"message":"bad"}}]}}"#
            );
            let entries = refusal(body.as_bytes()).map(|refusal| refusal.failures);
            assert_eq!(entries.map(|entries| entries[0].index), expected, "{name}");
        }
    }

    proptest! {
        #[test]
        fn arbitrary_bytes_never_panic(body in prop::collection::vec(any::<u8>(), 0..400)) {
            read_as_every_answer(&body);
        }

        #[test]
        fn arbitrary_json_never_panics(body in json()) {
            read_as_every_answer(body.to_string().as_bytes());
            read_as_every_answer(serde_json::json!({ "data": body }).to_string().as_bytes());
        }

        #[test]
        fn changed_response_never_panics(
            answer in prop::sample::select(&ANSWERS[..]),
            changes in prop::collection::vec((any::<prop::sample::Index>(), json()), 1..4),
        ) {
            let mut body: Value = serde_json::from_str(answer).unwrap();
            for (place, value) in changes {
                let mut places = Vec::new();
                pointers(&body, String::new(), &mut places);
                let place: &String = place.get(&places);
                *body.pointer_mut(place).unwrap() = value;
            }
            read_as_every_answer(body.to_string().as_bytes());
        }
    }

    fn pointers(value: &Value, at: String, found: &mut Vec<String>) {
        match value {
            Value::Array(items) => {
                items
                    .iter()
                    .enumerate()
                    .for_each(|(i, item)| pointers(item, format!("{at}/{i}"), found));
            }
            Value::Object(fields) => {
                for (key, item) in fields {
                    let key = key.replace('~', "~0").replace('/', "~1");
                    pointers(item, format!("{at}/{key}"), found);
                }
            }
            _ => {}
        }
        found.push(at);
    }

    fn json() -> impl Strategy<Value = Value> {
        let word = prop_oneof![
            any::<u64>().prop_map(|n| n.to_string()),
            Just("18446744073709551616".to_owned()),
            Just("0x".to_owned()),
            prop::collection::vec(any::<u8>(), 0..100)
                .prop_map(|bytes| format!("0x{}", hex::encode(bytes))),
            any::<String>(),
        ];
        let leaf = prop_oneof![
            Just(Value::Null),
            any::<bool>().prop_map(Value::from),
            any::<i64>().prop_map(Value::from),
            any::<f64>().prop_map(Value::from),
            word.prop_map(Value::from),
        ];
        leaf.prop_recursive(3, 24, 4, |inner| {
            let key = prop_oneof![
                prop::sample::select(vec![
                    "data",
                    "index",
                    "validators",
                    "message",
                    "failures",
                    "GLOAS_FORK_EPOCH"
                ])
                .prop_map(str::to_owned),
                "[a-z_~/]{0,8}",
            ];
            prop_oneof![
                prop::collection::vec(inner.clone(), 0..4).prop_map(Value::from),
                prop::collection::btree_map(key, inner, 0..4)
                    .prop_map(|fields| Value::Object(fields.into_iter().collect())),
            ]
        })
    }
}
