//! Beacon node on Hoodi that knows the stake and the rewards of compounding validators. Its
//! blocks have no attestations, and none of its validators proposes one.

use axum::Router;
use axum::http::{StatusCode, Uri};
use hearth_crypto::SecretKey;
use hearth_home::clock;
use hearth_types::{DepositMessage, ForkVersion, Gwei, ValidatorPubkey};
use serde_json::{Value, json};

const GENESIS: ForkVersion = ForkVersion::new([0x10, 0x00, 0x09, 0x10]);
const CREDENTIALS: &str = "0x0200000000000000000000000000000000000000000000000000000000000000";
/// As in the file with the specification.
const SLOT_SECONDS: u64 = 6;
const SLOTS_PER_EPOCH: u64 = 8;
/// Epochs of the chain when the beacon node starts.
const AGE_EPOCHS: u64 = 100;

/// Attestation rewards of all active validators, in each epoch.
#[derive(Clone, Copy)]
pub(crate) enum Rewards {
    Attested,
    Missed,
    /// The beacon node lacks the route, and has no blocks either.
    Unavailable,
}

/// Starts a beacon node with active validators that are silent, and pending deposits, both in ETH.
/// Returns its URL.
pub(crate) fn serve(
    active: &[(ValidatorPubkey, u64)],
    pending: &[(ValidatorPubkey, u64)],
) -> String {
    serve_observed(active, pending, || {})
}

/// The same. It calls `on_queue` before it sends the deposit queue.
pub(crate) fn serve_observed(
    active: &[(ValidatorPubkey, u64)],
    pending: &[(ValidatorPubkey, u64)],
    on_queue: impl Fn() + Clone + Send + Sync + 'static,
) -> String {
    let deposit = |(pubkey, eth): &(ValidatorPubkey, u64)| {
        json!({
            "pubkey": pubkey, "withdrawal_credentials": CREDENTIALS, "amount": gwei(*eth),
            "signature": format!("0x{}", "00".repeat(96)), "slot": "1",
        })
    };
    start(active, &Vec::from_iter(pending.iter().map(deposit)), Rewards::Missed, u64::MAX, on_queue)
}

/// Starts a beacon node with no validators, and a valid deposit for `key` in its queue.
pub(crate) fn serve_first_deposit(key: &SecretKey, withdrawal_credentials: [u8; 32]) -> String {
    let pubkey = ValidatorPubkey::new(key.public_key().to_bytes());
    let amount = Gwei::new(32_000_000_000);
    let message = DepositMessage { pubkey, withdrawal_credentials, amount };
    let signature = key.sign(&message.signing_root(GENESIS)).to_bytes();
    let deposit = json!({
        "pubkey": pubkey,
        "withdrawal_credentials": format!("0x{}", hex::encode(withdrawal_credentials)),
        "amount": amount.get().to_string(),
        "signature": signature,
        "slot": "1",
    });
    start(&[], &[deposit], Rewards::Missed, u64::MAX, || {})
}

/// Starts a beacon node with active validators of 32 ETH that have these rewards.
pub(crate) fn serve_active(validators: &[ValidatorPubkey], rewards: Rewards) -> String {
    start(&Vec::from_iter(validators.iter().map(|key| (*key, 32))), &[], rewards, u64::MAX, || {})
}

/// Starts a beacon node with these active validators, after a fork that Hearth doesn't know.
pub(crate) fn serve_after_unknown_fork(active: &[(ValidatorPubkey, u64)]) -> String {
    start(active, &[], Rewards::Missed, AGE_EPOCHS - 10, || {})
}

fn start(
    active: &[(ValidatorPubkey, u64)],
    pending: &[Value],
    rewards: Rewards,
    unknown_fork_epoch: u64,
    on_queue: impl Fn() + Clone + Send + Sync + 'static,
) -> String {
    let validator = |(index, (pubkey, eth)): (usize, &(ValidatorPubkey, u64))| {
        let never = u64::MAX.to_string();
        let validator = json!({
            "pubkey": pubkey, "withdrawal_credentials": CREDENTIALS, "effective_balance": gwei(*eth),
            "slashed": false, "activation_epoch": "0", "exit_epoch": never, "withdrawable_epoch": never,
        });
        let entry = json!({
            "index": index.to_string(), "balance": gwei(*eth), "status": "active_ongoing", "validator": validator,
        });
        (pubkey.to_string(), entry)
    };
    let active: Vec<_> = active.iter().enumerate().map(validator).collect();
    let pending = Value::from(pending);
    let spec = include_str!("../../../../services/beacon/tests/vectors/spec.json")
        .replace("0x00000042", &GENESIS.to_string());
    let mut spec: Value = serde_json::from_str(&spec).unwrap();
    // Its validators are old enough to exit.
    spec["data"]["SHARD_COMMITTEE_PERIOD"] = json!("64");
    spec["data"]["UNKNOWN_FORK_EPOCH"] = json!(unknown_fork_epoch.to_string());
    let genesis_time = clock::now().get() / 1_000 - AGE_EPOCHS * SLOTS_PER_EPOCH * SLOT_SECONDS;
    let genesis = json!({
        "genesis_time": genesis_time.to_string(),
        "genesis_validators_root": format!("0x{}", "11".repeat(32)),
        "genesis_fork_version": GENESIS,
    });
    let answer = move |uri: Uri, body: String| {
        let asked = active.iter().filter(|(pubkey, _)| body.contains(pubkey));
        let head = (clock::now().get() / 1_000 - genesis_time) / SLOT_SECONDS;
        let data = match uri.path().rsplit('/').next().unwrap() {
            _ if uri.path().contains("/rewards/attestations/") => rewards.to_response(active.len()),
            "finalized" if uri.path().contains("/headers/") => {
                Some(header(head - 2 * SLOTS_PER_EPOCH))
            }
            "genesis" => Some(genesis.clone()),
            "spec" => Some(spec["data"].clone()),
            "syncing" => Some(json!({
                "head_slot": head.to_string(), "sync_distance": "0", "is_syncing": false, "is_optimistic": false,
                "el_offline": false,
            })),
            "validators" => Some(asked.map(|(_, entry)| entry.clone()).collect()),
            "pending_deposits" => {
                on_queue();
                Some(pending.clone())
            }
            _ if matches!(rewards, Rewards::Unavailable) => None,
            _ => blocks_and_duties(&uri, &body, head, &active),
        };
        let response = data.map(|data| {
            json!({ "execution_optimistic": false, "dependent_root": root(0), "data": data })
                .to_string()
        });
        async move { response.ok_or(StatusCode::NOT_FOUND) }
    };
    super::listen(Router::new().fallback(answer))
}

impl Rewards {
    fn to_response(self, validators: usize) -> Option<Value> {
        let gwei = match self {
            Self::Attested => "4000",
            Self::Missed => "-4000",
            Self::Unavailable => return None,
        };
        let entry = |index: usize| json!({ "validator_index": index.to_string(), "head": "0", "source": gwei, "target": gwei });
        Some(json!({ "total_rewards": Value::from_iter((0..validators).map(entry)) }))
    }
}

fn gwei(eth: u64) -> String {
    format!("{eth}000000000")
}

/// Every slot has a block, and all validators attest in one committee in an epoch's first slot.
fn blocks_and_duties(
    uri: &Uri,
    body: &str,
    head: u64,
    active: &[(String, Value)],
) -> Option<Value> {
    let (route, id) = uri.path().rsplit_once('/')?;
    let slot_of_block = || match id {
        "head" => Some(head),
        root => u64::from_str_radix(root.strip_prefix("0x")?, 16).ok(),
    };

    match route {
        "/eth/v1/beacon/headers" => slot_of_block().map(header),
        "/eth/v2/beacon/blocks" => {
            let slot = slot_of_block()?;
            Some(json!({ "message": {
                "slot": slot.to_string(), "proposer_index": "999", "parent_root": root(slot - 1),
                "body": { "attestations": [] },
            } }))
        }
        "/eth/v1/validator/duties/attester" => {
            let slot = id.parse::<u64>().ok()? * SLOTS_PER_EPOCH;
            let duty = |index: String| {
                json!({
                    "pubkey": active[index.parse::<usize>().unwrap()].0, "slot": slot.to_string(),
                    "validator_index": index, "committee_index": "0", "committees_at_slot": "1",
                    "committee_length": active.len().to_string(), "validator_committee_index": index,
                })
            };
            Some(serde_json::from_str::<Vec<String>>(body).ok()?.into_iter().map(duty).collect())
        }
        "/eth/v1/validator/duties/proposer" | "/eth/v2/validator/duties/proposer" => {
            let first = id.parse::<u64>().ok()? * SLOTS_PER_EPOCH;
            let pubkey = ValidatorPubkey::new([9; 48]);
            let duty = |slot: u64| json!({ "pubkey": pubkey, "validator_index": "999", "slot": slot.to_string() });
            Some((first..first + SLOTS_PER_EPOCH).map(duty).collect())
        }
        "/eth/v1/beacon/states/head" if id == "committees" => {
            let slot = uri.query()?.rsplit_once("slot=")?.1;
            let validators = Vec::from_iter((0..active.len()).map(|index| index.to_string()));
            Some(json!([{ "index": "0", "slot": slot, "validators": validators }]))
        }
        _ => None,
    }
}

fn header(slot: u64) -> Value {
    let message = json!({ "slot": slot.to_string(), "parent_root": root(slot - 1) });
    json!({ "root": root(slot), "canonical": true, "header": { "message": message } })
}

fn root(slot: u64) -> String {
    format!("0x{slot:064x}")
}
