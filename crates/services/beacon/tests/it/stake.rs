//! Stake and balances of validators as a node reports them.

use hearth_beacon::{BlockPayload, PendingDeposit, PendingDeposits, Timeouts, Withdrawal};
use hearth_duties::BeaconFailure;
use hearth_types::{Gwei, Root, SignatureBytes, Slot, ValidatorIndex, ValidatorPubkey};
use serde_json::{Value, json};

use crate::support::{Act, FakeNode, connected, respond};

const VALIDATORS: &str = "/eth/v1/beacon/states/head/validators";
const CONFIG: &str = "/eth/v1/config/spec";
const PENDING: &str = "/eth/v1/beacon/states/head/pending_deposits";

fn key(byte: u8) -> ValidatorPubkey {
    ValidatorPubkey::new([byte; 48])
}

#[tokio::test]
async fn stakes_and_pending_deposits_are_read() {
    let node = FakeNode::healthy().await;
    let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
    let keys = [0xa1, 0xa2, 0xa3, 0xa4].map(key);
    let stakes = nodes.stakes(&keys).await.unwrap();
    let stake = 32_000_000_000;
    assert!(stakes.iter().all(|one| one.balance.get() == stake));
    let found: Vec<_> =
        stakes.iter().map(|stake| (stake.pubkey, stake.waiting, stake.leaving)).collect();
    assert_eq!(
        found,
        [(key(0xa1), false, false), (key(0xa2), true, false), (key(0xa3), false, true)]
    );

    let PendingDeposits { requested: pending, amounts } =
        nodes.pending_deposits(&keys).await.unwrap().expect("the node supports the request");
    assert_eq!(
        amounts.into_iter().map(|amount| amount.get() / 1_000_000_000).collect::<Vec<_>>(),
        [2_048, 1, 32, 32]
    );
    assert_eq!(
        pending.iter().map(|deposit| deposit.place).collect::<Vec<_>>(),
        [2, 4],
        "others wait as well"
    );
    assert!(pending.iter().all(|deposit| deposit.pubkey == key(0xa4)));
    assert!(
        pending.iter().all(|deposit| deposit.withdrawal_credentials.as_bytes()[12..] == [0xcd; 20])
    );
    let amounts: Vec<_> = pending.iter().map(|deposit| (deposit.amount, deposit.slot)).collect();
    assert_eq!(
        amounts,
        [(Gwei::new(1_000_000_000), Slot::new(30)), (Gwei::new(stake), Slot::new(33))]
    );
    assert_eq!(nodes.finalized_slot().await, None, "this node has no such header");
}

fn deposit(place: u32, slot: u64) -> PendingDeposit {
    PendingDeposit {
        pubkey: key(1),
        withdrawal_credentials: Root::new([2; 32]),
        amount: Gwei::new(3),
        signature: SignatureBytes::new([4; 96]),
        slot: Slot::new(slot),
        place,
    }
}

#[tokio::test]
async fn queue_in_ssz_counts_only_if_it_is_whole_and_verified() {
    let node = FakeNode::healthy().await;
    let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
    let keys = [key(1)];
    let queue =
        [&[0; 192][..], &[1; 48], &[2; 32], &3_u64.to_le_bytes(), &[4; 96], &5_u64.to_le_bytes()]
            .concat();
    let expected =
        PendingDeposits { requested: vec![deposit(2, 5)], amounts: [0, 3].map(Gwei::new).to_vec() };

    for (name, act, expected) in [
        ("two deposits", Act::Ssz("fulu", queue.clone()), Some(expected.clone())),
        ("after Heze", Act::Ssz("heze", queue.clone()), Some(expected.clone())),
        ("in chunks", Act::Chunked { body: queue.clone(), breaks_off: false }, Some(expected)),
        (
            "broken off after an entry",
            Act::Chunked { body: queue[..192].to_vec(), breaks_off: true },
            None,
        ),
        ("no chunks", Act::Chunked { body: Vec::new(), breaks_off: false }, None),
        ("empty, and not confirmed in JSON", Act::Ssz("fulu", Vec::new()), None),
        ("a byte is missing", Act::Ssz("fulu", queue[..383].to_vec()), None),
        ("an unknown fork", Act::Ssz("next", queue.clone()), None),
        ("empty, and not named as SSZ", Act::Say(200, String::new()), None),
    ] {
        node.script(PENDING, [act]);
        assert_eq!(nodes.pending_deposits(&keys).await.ok(), expected.map(Some), "{name}");
    }

    node.script(PENDING, [Act::Ssz("fulu", queue)]);
    node.change("/eth/v1/node/syncing", |body| body["data"]["is_optimistic"] = json!(true));
    assert!(nodes.pending_deposits(&keys).await.is_err());
}

#[tokio::test]
async fn recorded_queue_of_prysm_is_the_same_in_both_formats() {
    let node = FakeNode::healthy().await;
    let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
    let ssz = hex::decode(include_str!("../vectors/prysm_deposits.hex").trim()).unwrap();
    let json = include_str!("../vectors/prysm_deposits.json");
    let keys = [ValidatorPubkey::new(ssz[..48].try_into().unwrap())];
    node.script(PENDING, [Act::Ssz("fulu", ssz), Act::Say(200, json.into())]);

    let from_ssz = nodes.pending_deposits(&keys).await.unwrap().unwrap();
    assert_eq!(from_ssz.requested.len(), 1);
    assert_eq!(nodes.pending_deposits(&keys).await, Ok(Some(from_ssz)));
}

#[tokio::test]
async fn node_that_refuses_ssz_is_asked_for_json() {
    let node = FakeNode::healthy().await;
    let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
    node.script_first(PENDING, respond(406, &json!({ "message": "only JSON" })));
    assert_eq!(nodes.pending_deposits(&[]).await.unwrap().unwrap().amounts.len(), 4);

    let seen = node.seen(PENDING);
    assert!(seen[0].headers["accept"].as_bytes().starts_with(b"application/octet-stream"));
    assert_eq!(seen[1].headers["accept"], "application/json");
}

#[test]
fn only_final_deposits_far_from_the_front_stay_unchanged() {
    for (name, requested, epochs) in [
        ("no deposit", vec![], 0),
        ("it can leave in this epoch", vec![deposit(16, 64)], 0),
        ("the first one counts", vec![deposit(33, 60), deposit(200_000, 64)], 2),
        ("one is not final", vec![deposit(100_000, 64), deposit(200_000, 65)], 0),
        ("any place", vec![deposit(u32::MAX, 64)], 113),
    ] {
        let pending = PendingDeposits { requested, amounts: Vec::new() };
        assert_eq!(pending.unchanged_epochs(Slot::new(64)), epochs, "{name}");
    }
}

#[test]
fn only_a_long_queue_without_a_fresh_deposit_is_read_rarely() {
    for (name, length, requested, epochs) in [
        ("a short queue", 400, vec![], 0),
        ("a longer one", 5_000, vec![], 10),
        ("Mainnet", 200_000, vec![], 113),
        ("the first deposit waits", 200_000, vec![deposit(200_000, 64)], 113),
        ("it is near the front", 200_000, vec![deposit(33, 64)], 2),
        ("it is not final", 200_000, vec![deposit(200_000, 65)], 0),
    ] {
        let pending = PendingDeposits { requested, amounts: vec![Gwei::new(1); length] };
        assert_eq!(pending.pause_epochs(Slot::new(64)), epochs, "{name}");
    }
}

#[tokio::test]
async fn speed_of_the_deposit_queue_follows_from_two_routes() {
    let node = FakeNode::healthy().await;
    let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
    let pace = nodes.queue_pace(Slot::new(34)).await.unwrap();
    let waits = |eth: u64| pace.epochs_for([Gwei::new(eth * 1_000_000_000)]);
    assert_eq!(
        [waits(128), waits(129)],
        [1, 2],
        "the minimum of mainnet on a chain with few validators"
    );
    node.script(CONFIG, [respond(503, &json!({ "code": 503, "message": "busy" }))]);
    assert!(matches!(nodes.queue_pace(Slot::new(34)).await, Err(BeaconFailure::Unreachable(_))));
}

#[tokio::test]
async fn balances_and_withdrawals_of_a_slot_are_read() {
    const BALANCES: &str = "/eth/v1/beacon/states/32/validators";
    let node = FakeNode::healthy().await;
    let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
    let entry = |index: &str, status: &str, credentials: &str| {
        json!({ "index": index, "balance": "32000000007", "status": status, "validator": {
            "pubkey": format!("0xa{index:0>95}"),
            "effective_balance": "32000000000", "slashed": false,
            "withdrawal_credentials": format!("0x{credentials}{}", "00".repeat(31)),
        }})
    };
    let entries = [
        entry("7", "active_ongoing", "01"),
        entry("8", "pending_queued", "02"),
        entry("9", "exited_unslashed", "00"),
    ];
    node.script(BALANCES, [respond(200, &json!({ "data": entries }))]);
    let asked = [7, 8].map(ValidatorIndex::new);
    let balances = nodes.balances(Slot::new(32), &asked).await.unwrap();
    let found: Vec<_> =
        balances.iter().map(|(index, it)| (index.get(), it.credentials, it.earns)).collect();
    assert_eq!(found, [(7, 1, true), (8, 2, false)], "validator 9 was not requested");
    assert!(balances.values().all(|it| it.balance == Gwei::new(32_000_000_007) && !it.slashed));
    assert_eq!(node.seen(BALANCES)[0].body, json!({ "ids": ["7", "8"] }));

    let slot = Slot::new(35);
    assert_eq!(nodes.block(slot).await.unwrap().unwrap().payload, None);
    // Another block takes its place.
    let other = format!("/eth/v2/beacon/blocks/{}", Root::new([9; 32]));
    node.change("/eth/v1/beacon/headers/35", |body| {
        body["data"]["root"] = json!(Root::new([9; 32]))
    });
    node.script(&other, [Act::Say(200, include_str!("../vectors/block.json").into())]);
    node.change(&other, |body| {
        let withdrawal =
            json!({ "index": "3", "validator_index": "7", "address": "0x", "amount": "5" });
        body["data"]["message"]["body"]["execution_payload"]["withdrawals"] = json!([withdrawal]);
    });
    let withdrawal = Withdrawal { validator_index: ValidatorIndex::new(7), amount: Gwei::new(5) };
    assert_eq!(
        nodes.block(slot).await.unwrap().unwrap().payload,
        Some(BlockPayload::Included(vec![withdrawal]))
    );
}

#[tokio::test]
async fn missing_or_other_payload_does_not_count_as_one_without_withdrawals() {
    let node = FakeNode::healthy().await;
    let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
    let [hash, other] = [1, 2].map(|byte| Root::new([byte; 32]));
    let envelope = |hash: Root| {
        let payload = json!({
            "block_hash": hash,
            "fee_recipient": format!("0x{}", "09".repeat(20)),
            "withdrawals": [{ "validator_index": "7", "amount": "5" }],
        });
        respond(200, &json!({ "data": { "message": { "payload": payload } } }))
    };
    let withdrawal = Withdrawal { validator_index: ValidatorIndex::new(7), amount: Gwei::new(5) };

    for (slot, response, expected) in [
        (35, envelope(hash), Some(vec![withdrawal])),
        (36, envelope(other), None),
        (37, respond(404, &json!({ "message": "not found" })), None),
    ] {
        node.script(&format!("/eth/v1/beacon/execution_payload_envelopes/{slot}"), [response]);
        let payload = nodes.published_payload(Slot::new(slot), hash).await;
        assert_eq!(payload.ok().map(|payload| payload.withdrawals), expected, "slot {slot}");
    }
}

#[tokio::test]
async fn missing_route_for_deposits_differs_from_a_failure() {
    let node = FakeNode::healthy().await;
    let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
    let keys = [key(0xa4)];
    for status in [400, 404, 405] {
        node.script(PENDING, [respond(status, &json!({ "code": status, "message": "not there" }))]);
        assert_eq!(nodes.pending_deposits(&keys).await, Ok(None), "{status}");
    }
    for act in [respond(503, &json!({ "code": 503, "message": "busy" })), Act::BreakOff] {
        node.script(PENDING, [act]);
        assert!(matches!(nodes.pending_deposits(&keys).await, Err(BeaconFailure::Unreachable(_))));
    }
    node.script(PENDING, [respond(200, &json!({ "data": [{ "pubkey": "0x12" }] }))]);
    assert!(matches!(nodes.pending_deposits(&keys).await, Err(BeaconFailure::Unusable(_))));
    assert!(
        nodes.status().borrow().iter().all(hearth_beacon::NodeStatus::usable),
        "duties still use it"
    );
}

#[tokio::test]
async fn unrequested_stake_is_rejected() {
    let node = FakeNode::healthy().await;
    let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
    let keys = [0xa1, 0xa2, 0xa3].map(key);
    assert!(nodes.stakes(&keys).await.is_ok());
    assert!(
        matches!(nodes.stakes(&keys[..2]).await, Err(BeaconFailure::Unusable(_))),
        "unknown validator"
    );
    node.change(VALIDATORS, |body| {
        let first = body["data"][0].clone();
        body["data"].as_array_mut().unwrap().push(first);
    });
    assert!(matches!(nodes.stakes(&keys).await, Err(BeaconFailure::Unusable(_))), "one twice");
    node.change(VALIDATORS, |body| {
        body["data"][0]["validator"]["withdrawal_credentials"] = Value::Null
    });
    assert!(matches!(nodes.stakes(&keys).await, Err(BeaconFailure::Unusable(_))), "no credentials");
}
