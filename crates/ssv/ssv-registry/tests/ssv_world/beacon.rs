//! Beacon node on Hoodi that knows the stake of compounding validators.

use axum::Router;
use axum::http::{StatusCode, Uri};
use hearth_home::clock;
use hearth_types::ValidatorPubkey;
use serde_json::{Value, json};

const GENESIS: &str = "0x10000910";

/// Starts a beacon node with active validators and pending deposits, both in ETH. Returns its URL.
pub(crate) fn serve(active: &[(ValidatorPubkey, u64)], pending: &[(ValidatorPubkey, u64)]) -> String {
    serve_observed(active, pending, || {})
}

/// The same. It calls `on_queue` before it sends the deposit queue.
pub(crate) fn serve_observed(
    active: &[(ValidatorPubkey, u64)],
    pending: &[(ValidatorPubkey, u64)],
    on_queue: impl Fn() + Clone + Send + Sync + 'static,
) -> String {
    let credentials = format!("0x02{}", "00".repeat(31));
    let gwei = |eth: &u64| format!("{eth}000000000");
    let validator = |(pubkey, eth): &(ValidatorPubkey, u64)| {
        let validator = json!({ "pubkey": pubkey, "withdrawal_credentials": credentials });
        (
            pubkey.to_string(),
            json!({ "balance": gwei(eth), "status": "active_ongoing", "validator": validator }),
        )
    };
    let deposit = |(pubkey, eth): &(ValidatorPubkey, u64)| {
        json!({
            "pubkey": pubkey, "withdrawal_credentials": credentials, "amount": gwei(eth),
            "signature": format!("0x{}", "00".repeat(96)), "slot": "1",
        })
    };
    let active: Vec<_> = active.iter().map(validator).collect();
    let pending: Value = pending.iter().map(deposit).collect();
    let spec =
        include_str!("../../../../services/beacon/tests/vectors/spec.json").replace("0x00000042", GENESIS);
    let spec: Value = serde_json::from_str(&spec).unwrap();
    let genesis = json!({
        "genesis_time": (clock::now().get() / 1_000).to_string(),
        "genesis_validators_root": format!("0x{}", "11".repeat(32)),
        "genesis_fork_version": GENESIS,
    });
    let answer = move |uri: Uri, body: String| {
        let asked = active.iter().filter(|(pubkey, _)| body.contains(pubkey));
        let data = match uri.path().rsplit('/').next().unwrap() {
            "genesis" => Some(genesis.clone()),
            "spec" => Some(spec["data"].clone()),
            "syncing" => Some(json!({
                "head_slot": "0", "sync_distance": "0", "is_syncing": false, "is_optimistic": false,
                "el_offline": false,
            })),
            "validators" => Some(asked.map(|(_, entry)| entry.clone()).collect()),
            "pending_deposits" => {
                on_queue();
                Some(pending.clone())
            }
            _ => None,
        };
        let response = data.map(|data| json!({ "execution_optimistic": false, "data": data }).to_string());
        async move { response.ok_or(StatusCode::NOT_FOUND) }
    };
    super::listen(Router::new().fallback(answer))
}
