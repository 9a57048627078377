use hearth_crypto::SecretKey;
use hearth_testkit::{chain_spec, vectors};
use hearth_types::{ContractCall, GWEI_PER_ETH, Gwei, Root, ScheduledFork, ValidatorIndex, Wei};
use hearth_xmss::testing::TestKey;

use super::*;
use crate::chain::izar_tests::{chain_at, vote};
use crate::http::deposits::{DEFAULT_CREDENTIALS, Refund};
use crate::http::execution::CHAIN_ID;
use crate::http::practice::WALLET;
use crate::requests::{Constants, WITHDRAWAL_CONTRACT};

/// An epoch has one slot, so the last write that counts is in slot 10.
const HEZE: Epoch = Epoch::new(4);
const IZAR: Epoch = Epoch::new(12);
const OWNER: ExecutionAddress =
    ExecutionAddress::new(*b"\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\xde\xad");

fn spec() -> ChainSpec {
    let mut spec = chain_spec(ForkName::Gloas, 1);
    let heze =
        ScheduledFork { name: ForkName::Heze, epoch: HEZE, version: ForkVersion::new([8; 4]) };
    let forks = [spec.forks.forks(), &[heze]].concat();
    spec.forks = ForkSchedule::new(forks, Epoch::FAR_FUTURE).unwrap();
    spec
}

fn chain(validators: u8) -> (SharedChain, Vec<ValidatorPubkey>) {
    let keys = (1..=validators).map(|n| SecretKey::from_bytes(&[n; 32]).unwrap().public_key());
    let names = keys.clone().map(|key| ValidatorPubkey::new(key.to_bytes())).collect();
    let shared = SharedChain::new(Chain::new(spec(), keys.collect()));
    shared.balances.set_constants(Constants {
        shard_committee_period: 0,
        unregistered_withdrawability_delay: 3,
        ..Constants::default()
    });
    shared.schedule_izar(IZAR);
    (shared, names)
}

fn bytes(text: &Value) -> Vec<u8> {
    hex::decode(&text.as_str().unwrap()[2..]).unwrap()
}

/// The status and the `data` of a response.
async fn read(response: Response) -> (u16, Value) {
    let status = response.status().as_u16();
    let body = axum::body::to_bytes(response.into_body(), usize::MAX).await.unwrap();
    (status, serde_json::from_slice::<Value>(&body).unwrap_or_default()["data"].take())
}

#[test]
fn contract_has_the_verdicts_and_logs_of_the_real_one() {
    let Some(path) = vectors("izar/split/contract-calls.json") else { return };
    let recorded: Value = serde_json::from_slice(&std::fs::read(path).unwrap()).unwrap();
    let sender = recorded["sender"].as_str().unwrap().parse().unwrap();
    assert_eq!(bytes(&recorded["contract"]), REGISTRATION_CONTRACT.as_bytes());

    let calls = recorded["calls"].as_array().unwrap();
    assert_eq!(calls.len(), 12);
    for call in calls {
        let mut registry = Registry::new(call["chain_id"].as_u64().unwrap());
        let wei = call["value"].as_u64().unwrap().into();
        if let Ok(request) = registry.check(sender, wei, &bytes(&call["calldata"])) {
            registry.add(request.unwrap(), Slot::new(1));
        }
        let log = registry.events(REGISTRATION_CONTRACT).next().map(|(_, data)| data);
        assert_eq!(log, call.get("log").map(bytes), "{}", call["name"]);
    }
}

#[test]
fn only_the_last_write_counts_and_only_if_it_is_finalized_at_the_fork() {
    let (shared, keys) = chain(7);
    let register = |slot, sender, validator: usize, key| {
        shared.advance_to(Slot::new(slot));
        shared.register_key(sender, keys[validator], [key; 80]);
    };
    register(0, OWNER, 0, 1);
    register(0, OWNER, 1, 2);
    register(0, WALLET, 2, 3);
    register(0, OWNER, 3, 1);
    shared.lock().exit_by_request(ValidatorIndex::new(4));
    register(0, OWNER, 4, 4);
    shared.advance_to(Slot::new(5));
    assert_eq!(shared.registrations(), [], "requests wait for Heze's first payload");

    register(8, OWNER, 5, 5);
    register(9, OWNER, 6, 6);
    register(9, OWNER, 1, 7);
    shared.advance_to(Slot::new(12));
    let writes = shared.registrations().into_iter();
    let writes = writes.map(|it| (it.validator_index.get(), it.pq_data[0], it.slot.get()));
    assert_eq!(Vec::from_iter(writes), [(0, 1, 5), (1, 7, 11), (5, 5, 10), (6, 6, 11)]);

    let has_duty = |index| shared.lock().duty(ValidatorIndex::new(index), IZAR).is_some();
    assert_eq!(Vec::from_iter((0..7).filter(|index| has_duty(*index))), [0, 5]);

    let version =
        |index| shared.validator(ValidatorIndex::new(index)).unwrap().izar.unwrap().version;
    assert_eq!(Vec::from_iter((0..7).map(version)), [3, 1, 1, 1, 1, 3, 1]);
}

#[test]
fn fork_pays_out_unregistered_validators_and_refunds_deposits() {
    let (shared, keys) = chain(3);
    shared.deposits.set_credentials(keys[2], Root::new([0; 32]));
    shared.register_key(OWNER, keys[0], [1; 80]);
    let amount = Gwei::new(GWEI_PER_ETH);
    for slot in [11, 13] {
        shared.advance_to(Slot::new(slot - 1));
        shared.deposits.top_up(keys[0], amount, Slot::new(slot));
    }
    shared.advance_to(Slot::new(20));

    let seen = [0, 1, 2].map(|index| {
        let it = shared.validator(ValidatorIndex::new(index)).unwrap();
        (it.exit_epoch.get(), it.withdrawable_epoch.get(), it.balance.div_ceil(GWEI_PER_ETH))
    });
    assert_eq!(seen, [(u64::MAX, u64::MAX, 32), (12, 15, 0), (12, 15, 32)]);
    assert!(DEFAULT_CREDENTIALS.as_bytes().ends_with(OWNER.as_bytes()));
    let refund = Refund { address: OWNER, amount, slot: Slot::new(12) };
    assert_eq!(shared.deposits.refunds(), [refund], "the later one had no address");
}

#[test]
fn exit_request_needs_the_new_key_with_leading_zeros() {
    let (shared, keys) = chain(1);
    shared.register_key(OWNER, keys[0], [1; 80]);
    shared.advance_to(Slot::new(13));

    let names = [
        keys[0].as_bytes().to_vec(),
        [&[1; 40][..], &[0; 8]].concat(),
        [&[0; 8][..], &[1; 40]].concat(),
    ];
    let exits = names.map(|name| {
        let slot = shared.send(OWNER, WITHDRAWAL_CONTRACT, 1, &[&name[..], &[0; 8]].concat());
        shared.advance_to(slot.unwrap().next());
        shared.validator(ValidatorIndex::new(0)).unwrap().exit_epoch != Epoch::FAR_FUTURE
    });
    assert_eq!(exits, [false, false, true]);
}

#[tokio::test]
async fn beacon_api_responds_as_the_recorded_prysm() {
    let Some(path) = vectors("izar/prysm/exchanges.jsonl") else { return };
    let lines = std::fs::read_to_string(path).unwrap();
    let exchanges =
        Vec::from_iter(lines.lines().map(|it| serde_json::from_str::<Value>(it).unwrap()));
    let recorded = |label: &str| exchanges.iter().find(|it| it["label"] == label).unwrap();
    let (shared, keys) = chain(2);
    shared.register_key(OWNER, keys[0], [1; 80]);

    shared.advance_to(Slot::new(11));
    let state = read(whole_state(State(shared.clone()), Path("finalized".into())).await).await.1;
    let entry = json!({
        "validator_index": "0",
        "pq_data": format!("0x{}", "01".repeat(80)),
        "target_index": "0",
        "sweep_threshold": "0",
        "slot": "5",
    });
    assert_eq!(state["validator_pq_registrations"], json!([entry]));
    assert_eq!(read(registrations(State(shared.clone()), Path("head".into())).await).await.0, 404);

    shared.advance_to(Slot::new(12));
    for label in [
        "get-headers",
        "get-block-attestations",
        "block-rewards",
        "sync-rewards",
        "aggregate",
        "voluntary-exit",
        "duties-sync",
        "pending-deposits",
    ] {
        let path = recorded(label)["path"].as_str().unwrap().split('?').next().unwrap();
        let (status, data) = read(changed_response(&shared, path).unwrap()).await;
        assert_eq!(status, recorded(label)["status"], "{label}");
        assert_eq!(data, recorded(label)["reply"]["data"], "{label}");
    }

    let ids = [
        keys[0].to_string(),
        format!("0x{}", "01".repeat(40)),
        keys[1].to_string()[..82].to_owned(),
    ];
    let found = read(crate::http::validators(&shared, &ids, None)).await.1;
    assert_eq!(found.as_array().unwrap().len(), 2, "the BLS key is no longer a name");
    for (ours, label) in
        [(&found[0], "validator-by-xmss-after"), (&found[1], "validator-by-unregistered-40-after")]
    {
        let real = &recorded(label)["reply"]["data"];
        let fields = |entry: &Value| {
            Vec::from_iter(
                entry["validator"]
                    .as_object()
                    .unwrap()
                    .keys()
                    .cloned()
                    .collect::<std::collections::BTreeSet<_>>(),
            )
        };
        assert_eq!(fields(ours), fields(real));
        for field in ["/status", "/validator/version", "/validator/max_effective_balance"] {
            assert_eq!(ours.pointer(field), real.pointer(field), "{label}");
        }
    }
}

#[tokio::test]
async fn attestation_is_taken_in_both_encodings_and_shown_with_its_signature() {
    use crate::http::{attester_duties, block, submit};

    let (chain, key) = chain_at(Slot::new(4));
    let attestation = vote(&chain, &key, 9);
    let shared = SharedChain::new(chain);

    let asked = Json(vec![ValidatorIndex::new(0)]);
    let duties =
        read(attester_duties(State(shared.clone()), Path(Epoch::new(2)), asked).await).await;
    assert_eq!(duties.1[0]["pubkey"], json!(key.record().key));

    let in_json = serde_json::to_vec(&[&attestation]).unwrap();
    for (kind, version, body, status) in [
        ("application/octet-stream", "heze", attestation.to_ssz(), 400),
        ("application/octet-stream", "izar", attestation.to_ssz()[1..].to_vec(), 400),
        ("application/octet-stream", "izar", attestation.to_ssz(), 200),
        ("application/json", "izar", in_json, 200),
    ] {
        let mut headers = axum::http::HeaderMap::new();
        headers.insert("content-type", kind.parse().unwrap());
        headers.insert("eth-consensus-version", version.parse().unwrap());
        let response = submit(State(shared.clone()), headers, body.into()).await;
        assert_eq!(response.status(), status, "{kind}, {version}");
    }

    shared.advance_to(Slot::new(5));
    let shown = read(block(State(shared), Path("5".into())).await).await.1;
    assert_eq!(
        shown["message"]["body"]["attestations"][0]["signature"],
        json!([attestation.signature])
    );
}

#[test]
fn practice_wallet_sends_a_registration() {
    let shared = SharedChain::practice(spec());
    shared.schedule_izar(Epoch::FAR_FUTURE);
    let registration = TestKey::new(1, CHAIN_ID).registration(ValidatorPubkey::new([1; 48]));
    let call =
        |data| ContractCall { from: None, to: REGISTRATION_CONTRACT, value_wei: Wei::ZERO, data };
    shared.pay(&call(registration.with_broken_signature().encode())).unwrap_err();
    let hash = shared.pay(&call(registration.encode())).unwrap();

    let nonce = |tag| {
        shared
            .answer_nonce(&json!({ "method": "eth_getTransactionCount", "params": [WALLET, tag] }))
            .unwrap()
    };
    assert_eq!(["latest", "pending"].map(nonce), ["0x0", "0x1"]);
    shared.advance_to(Slot::new(2));
    assert_eq!(nonce("latest"), "0x1");
    let receipt = shared
        .answer_wallet(&json!({ "method": "eth_getTransactionReceipt", "params": [hash] }))
        .unwrap()
        .unwrap();
    assert_eq!(bytes(&receipt["logs"][0]["data"]), registration.log(WALLET).encode());
}
