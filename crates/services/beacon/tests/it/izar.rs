//! Validators and headers after Izar, with the responses that Prysm gave.

use std::collections::BTreeMap;

use hearth_beacon::{
    BeaconNode, BeaconNodes, BlockHeader, BlockId, ChainValidator, StoredIndex, Timeouts,
    ValidatorName, izar_schedule,
};
use hearth_types::{
    Epoch, ExecutionAddress, IzarSchedule, Root, Slot, ValidatorIndex, ValidatorPubkey, XmssPubkey,
};
use serde_json::{Value, json};

use crate::support::{Act, FakeNode, connected, respond};

pub(crate) const VALIDATORS: &str = "/eth/v1/beacon/states/head/validators";
const REGISTERED: u64 = 32;
const UNREGISTERED: u64 = 35;
pub(crate) const OWNER: &str = "0x7e5f4552091a69125d5dfcb7b8c2659029395bdf";

/// The recorded exchanges, by label.
pub(crate) struct Recording {
    folder: std::path::PathBuf,
    exchanges: BTreeMap<String, Value>,
}

impl Recording {
    pub(crate) fn find() -> Option<Self> {
        let folder = hearth_testkit::vectors("izar/prysm")?;
        let lines = std::fs::read_to_string(folder.join("exchanges.jsonl")).unwrap();
        let exchanges = lines.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
        let exchanges =
            exchanges.map(|it| (it["label"].as_str().unwrap().to_owned(), it)).collect();
        Some(Self { folder, exchanges })
    }

    pub(crate) fn file(&self, name: &str) -> Value {
        serde_json::from_slice(&std::fs::read(self.folder.join(name)).unwrap()).unwrap()
    }

    pub(crate) fn exchange(&self, label: &str) -> &Value {
        &self.exchanges[label]
    }

    pub(crate) fn bytes(&self, file: &str) -> Vec<u8> {
        std::fs::read(self.folder.join(file)).unwrap()
    }

    pub(crate) fn act(&self, label: &str) -> Act {
        let exchange = &self.exchanges[label];
        respond(exchange["status"].as_u64().unwrap().try_into().unwrap(), &exchange["reply"])
    }

    /// A node of the recorded chain, with its head in this slot.
    pub(crate) async fn node_at(&self, slot: u64) -> (FakeNode, BeaconNodes) {
        let routes = ["genesis", "spec", "fork-schedule", "syncing"].map(|label| {
            (self.exchanges[label]["path"].as_str().unwrap().to_owned(), self.act(label))
        });
        let node = FakeNode::with_routes(routes.into()).await;
        node.change("/eth/v1/node/syncing", |it| it["data"]["head_slot"] = json!(slot.to_string()));
        let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
        (node, nodes)
    }

    fn entry(&self, label: &str, index: u64) -> Value {
        self.exchanges[label]["reply"]["data"][usize::try_from(index - REGISTERED).unwrap()].clone()
    }

    pub(crate) fn after(&self, index: u64) -> Value {
        self.entry("validators-after", index)
    }

    pub(crate) fn bls_key(&self, index: u64) -> ValidatorPubkey {
        let entry = self.entry("validators-before", index);
        entry["validator"]["pubkey"].as_str().unwrap().parse().unwrap()
    }

    pub(crate) fn object(&self, file: &str) -> Value {
        let objects = self.file("objects.json");
        objects.as_array().unwrap().iter().find(|object| object["file"] == file).unwrap().clone()
    }
}

pub(crate) fn listing(entries: &[Value]) -> Act {
    respond(200, &json!({ "execution_optimistic": false, "data": entries }))
}

pub(crate) fn stored(index: u64, address: &str) -> StoredIndex {
    StoredIndex { index: ValidatorIndex::new(index), address: Some(address.parse().unwrap()) }
}

pub(crate) fn first(nodes: &BeaconNodes) -> BeaconNode {
    BeaconNode::clone(&nodes.nodes_with_status()[0].0)
}

async fn look_up(nodes: &BeaconNodes, names: &[ValidatorName]) -> Vec<ChainValidator> {
    first(nodes).chain_validators(names, false).await.unwrap()
}

#[tokio::test]
async fn deadline_depends_on_whether_the_network_is_public() {
    let Some(recording) = Recording::find() else { return };
    let (_node, nodes) = recording.node_at(100).await;
    let dates = |epoch, deadline| {
        Some(IzarSchedule { epoch: Epoch::new(epoch), deadline: Epoch::new(deadline) })
    };
    assert_eq!(nodes.izar(), dates(6, 4));

    let mut config = first(&nodes).config().await.unwrap();
    config.insert("GENESIS_FORK_VERSION".into(), json!("0x10000910"));
    config.insert("IZAR_FORK_EPOCH".into(), json!("150000"));
    assert_eq!(izar_schedule(&config), Ok(dates(150_000, 149_000)));
    config.insert("IZAR_FORK_EPOCH".into(), json!(u64::MAX.to_string()));
    assert_eq!(izar_schedule(&config), Ok(None));
}

#[tokio::test]
async fn validators_keep_their_bls_names_after_izar() {
    let Some(recording) = Recording::find() else { return };
    let (node, nodes) = recording.node_at(196).await;
    let keys = [UNREGISTERED, REGISTERED].map(|index| recording.bls_key(index));
    nodes.remember_indices([(keys[1], stored(REGISTERED, OWNER))]);
    let script = || {
        let found = [UNREGISTERED, REGISTERED].map(|index| listing(&[recording.after(index)]));
        node.script(VALIDATORS, [listing(&[])].into_iter().chain(found));
    };

    script();
    let [exited, kept] = look_up(&nodes, &keys.map(ValidatorName::Key)).await.try_into().unwrap();
    let shortened = |key: ValidatorPubkey| format!("0x{:016}{}", 0, &key.to_string()[2..82]);
    let ids: Vec<_> = node.seen(VALIDATORS).iter().map(|seen| seen.body["ids"].clone()).collect();
    assert_eq!(ids, [json!(keys), json!([shortened(keys[1]), shortened(keys[0])]), json!(["32"])]);

    let chain = recording.file("chain.json");
    let expected = |field: &str| chain["validators"][0][field].as_str().unwrap().to_owned();
    assert_eq!([exited.pubkey, kept.pubkey], keys);
    assert_eq!([exited.address(), kept.address()], [OWNER.parse().ok(); 2]);
    assert_eq!((exited.registered_key(), exited.exit_epoch), (None, Epoch::new(6)));
    assert_eq!(exited.request_key().to_string(), shortened(keys[0]));
    assert_eq!(kept.registered_key().unwrap().to_string(), expected("pubkey"));
    assert_eq!(kept.izar.unwrap().vrf_root.unwrap().to_string(), expected("vrf_root"));
    assert_eq!(kept.request_key().to_string(), format!("0x{:016}{}", 0, &expected("pubkey")[2..]));
    assert!(!kept.compounds() && !kept.is_leaving());

    script();
    let states = nodes.states(&keys).await.unwrap();
    let states = Vec::from_iter(states.iter().map(|record| (record.pubkey, record.active)));
    assert_eq!(states, [(keys[0], false), (keys[1], true)]);
    script();
    let stakes = nodes.stakes(&keys).await.unwrap();
    assert_eq!(Vec::from_iter(stakes.iter().map(|stake| stake.leaving)), [true, false]);

    node.script("/eth/v1/beacon/states/196/validators", [recording.act("validators-after")]);
    let balances = nodes.balances(Slot::new(196), &[kept.index]).await.unwrap();
    assert_eq!(balances[&kept.index].balance.get(), 31_994_497_073);
    assert_eq!(balances[&kept.index].withdrawal_address, OWNER.parse().ok());
}

#[tokio::test]
async fn record_at_a_stored_index_only_counts_if_it_fits() {
    let Some(recording) = Recording::find() else { return };
    let [key, other] = [REGISTERED, 33].map(|index| recording.bls_key(index));
    let stranger = ExecutionAddress::new([9; 20]).to_string();
    let (own, before) = (recording.after(REGISTERED), recording.entry("validators-before", 33));
    for (name, indices, entry) in [
        ("no index", vec![], own.clone()),
        ("another address", vec![(key, stored(32, &stranger))], own.clone()),
        ("two keys", vec![(key, stored(32, OWNER)), (other, stored(32, OWNER))], own.clone()),
        ("another index", vec![(key, stored(34, OWNER))], own),
        ("another BLS key's start", vec![(key, stored(35, OWNER))], recording.after(35)),
        ("another BLS key", vec![(key, stored(33, OWNER))], before),
    ] {
        let (node, nodes) = recording.node_at(196).await;
        nodes.remember_indices(indices);
        node.script(VALIDATORS, [listing(&[]), listing(&[]), listing(&[entry])]);
        assert_eq!(look_up(&nodes, &[ValidatorName::Key(key)]).await, [], "{name}");
    }
}

#[tokio::test]
async fn index_gives_the_bls_key_if_it_is_stored_and_otherwise_the_request_key() {
    let Some(recording) = Recording::find() else { return };
    let (node, nodes) = recording.node_at(196).await;
    node.script(VALIDATORS, [listing(&[recording.after(REGISTERED)])]);
    let by_index = [ValidatorName::Index(ValidatorIndex::new(REGISTERED))];
    let found = look_up(&nodes, &by_index).await;
    assert_eq!(found[0].pubkey, found[0].request_key());

    nodes.remember_indices([(recording.bls_key(REGISTERED), stored(REGISTERED, OWNER))]);
    assert_eq!(look_up(&nodes, &by_index).await[0].pubkey, recording.bls_key(REGISTERED));
    assert_eq!(look_up(&nodes, &[ValidatorName::Key(found[0].pubkey)]).await, found);
}

#[tokio::test]
async fn corrected_index_finds_a_validator_under_both_keys_even_if_shortened_keys_fail() {
    let Some(recording) = Recording::find() else { return };
    let (node, nodes) = recording.node_at(196).await;
    let [key, mistaken] = [REGISTERED, 33].map(|index| recording.bls_key(index));
    let entry = recording.after(REGISTERED);
    let new_key: XmssPubkey = entry["validator"]["pubkey"].as_str().unwrap().parse().unwrap();
    let keys = [new_key.request_key(), key];
    let script = || {
        let found = || listing(std::slice::from_ref(&entry));
        node.script(VALIDATORS, [found(), respond(500, &json!({})), found()]);
    };

    nodes.remember_indices([(mistaken, stored(REGISTERED, OWNER))]);
    script();
    let found = first(&nodes).chain_validators(&keys.map(ValidatorName::Key), false).await;
    assert!(found.is_err(), "a failed request isn't a missing validator");

    nodes.remember_indices([(key, stored(REGISTERED, OWNER))]);
    script();
    let found = look_up(&nodes, &keys.map(ValidatorName::Key)).await;
    let found = Vec::from_iter(found.iter().map(|it| (it.pubkey, it.index.get())));
    assert_eq!(found, keys.map(|key| (key, REGISTERED)));
}

#[tokio::test]
async fn state_with_bls_keys_is_asked_once_even_just_before_izar() {
    let Some(recording) = Recording::find() else { return };
    let (node, nodes) = recording.node_at(191).await;
    let keys = [REGISTERED, UNREGISTERED].map(|index| recording.bls_key(index));
    node.script(VALIDATORS, [listing(&[recording.entry("validators-before", REGISTERED)])]);
    assert_eq!(nodes.states(&keys).await.unwrap().len(), 1);
    assert_eq!(node.seen(VALIDATORS).len(), 1);
}

#[tokio::test]
async fn other_clients_forms_give_the_same_validator() {
    let Some(recording) = Recording::find() else { return };
    let (node, nodes) = recording.node_at(196).await;
    let by_index = [ValidatorName::Index(ValidatorIndex::new(REGISTERED))];
    let mut entry = recording.after(REGISTERED);
    let key: XmssPubkey = entry["validator"]["pubkey"].as_str().unwrap().parse().unwrap();
    let record = entry["validator"].as_object_mut().unwrap();
    record.retain(|field, _| !["version", "vrf_root", "execution_address"].contains(&&**field));
    record.insert("pubkey".into(), json!(key.request_key()));
    record.insert("max_effective_balance".into(), json!("64000000000"));

    node.script(VALIDATORS, [listing(&[entry.clone()])]);
    assert!(first(&nodes).chain_validators(&by_index, false).await.is_err(), "no version");

    entry["validator"]["withdrawal_credentials"] = json!(format!("0x03{:022}{}", 0, &OWNER[2..]));
    node.script(VALIDATORS, [listing(&[entry])]);
    let found = look_up(&nodes, &by_index).await[0];
    assert_eq!((found.registered_key(), found.address()), (Some(key), OWNER.parse().ok()));
    assert!(found.compounds() && found.izar.unwrap().vrf_root.is_none());
}

#[tokio::test]
async fn well_before_izar_a_missing_validator_or_header_costs_no_further_request() {
    let Some(recording) = Recording::find() else { return };
    let (node, nodes) = recording.node_at(100).await;
    node.script(VALIDATORS, [listing(&[])]);
    assert_eq!(nodes.states(&[recording.bls_key(REGISTERED)]).await, Ok(vec![]));
    assert_eq!(node.seen(VALIDATORS).len(), 1);

    node.script("/eth/v1/beacon/headers/finalized", [recording.act("get-header")]);
    assert_eq!(nodes.finalized_slot().await, None);
    assert!(node.seen("/eth/v1/beacon/blocks/finalized/root").is_empty());
}

#[tokio::test]
async fn header_comes_from_the_block_when_its_endpoint_fails() {
    let Some(recording) = Recording::find() else { return };
    let (node, nodes) = recording.node_at(252).await;
    let block = recording.object("block-two-attesters.ssz");
    let parse = |value: &Value| value.as_str().unwrap().parse::<Root>().unwrap();
    let (root, message) = (parse(&block["signed_root"]), &block["json"]["message"]);
    let slot: Slot = message["slot"].as_str().unwrap().parse().unwrap();
    for id in ["finalized".to_owned(), root.to_string(), slot.to_string()] {
        node.script(&format!("/eth/v1/beacon/headers/{id}"), [recording.act("get-header")]);
        let reply = respond(200, &json!({ "data": { "root": root } }));
        node.script(&format!("/eth/v1/beacon/blocks/{id}/root"), [reply]);
    }
    let reply = respond(200, &json!({ "version": "izar", "data": block["json"] }));
    node.script(&format!("/eth/v2/beacon/blocks/{root}"), [reply]);

    assert_eq!(nodes.finalized_slot().await, Some(slot));
    let header =
        BlockHeader { root, slot, parent_root: parse(&message["parent_root"]), canonical: true };
    assert_eq!(nodes.header(BlockId::Root(root)).await, Ok(Some(header)));
    assert_eq!(nodes.block(slot).await.unwrap().unwrap().parent_root, header.parent_root);

    node.script(&format!("/eth/v1/beacon/blocks/{slot}/root"), [respond(404, &json!({}))]);
    let orphaned = BlockHeader { canonical: false, ..header };
    assert_eq!(nodes.header(BlockId::Root(root)).await, Ok(Some(orphaned)));
    assert_eq!(nodes.header(BlockId::Slot(slot)).await, Ok(None));
    nodes.check().await;
    assert!(nodes.status().borrow().iter().all(|status| status.usable() && !status.refusing));
}
