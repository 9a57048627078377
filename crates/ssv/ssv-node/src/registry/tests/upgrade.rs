//! Databases of an earlier version, with an execution client over HTTP.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::routing::post;
use hearth_beacon::ExecutionClient;
use hearth_home::clock;
use hearth_ssv::contract::LeftOutBecause::{BoundTo, Mismatched, Unread};
use hearth_ssv_duties::MessageValidator;
use hearth_testkit::chain_spec;
use hearth_types::{ContractLog, Epoch, ForkName, ValidatorPubkey};
use serde_json::{Value, json};
use tokio::sync::watch;

use super::network::{Folder, HONEST, Network, OWNER, Split, THIEF, block, key, ssv_network};
use crate::event::queue;
use crate::folder::REGISTRY;
use crate::registry::{Followed, Registry};

/// Newest block of the execution client. The events before it need three requests.
const HEAD: u64 = 25_000;
/// First epoch of the key shares that the earlier version has run.
const FIRST: Epoch = Epoch::new(3);

/// Leaves the database as an earlier version does after these events, with these validators running.
fn earlier_folder(logs: &[ContractLog], running: &[&Split]) -> Folder {
    let folder = Folder::new(1);
    folder.read(logs, 0);
    let connection = rusqlite::Connection::open(folder.place.path().join(REGISTRY)).unwrap();
    let new_parts = r#"DROP TABLE bindings; DROP TABLE bound; DELETE FROM entries WHERE key LIKE '{"Shares"%'"#;
    connection.execute_batch(&format!("{new_parts}; DELETE FROM running")).unwrap();
    for split in running {
        let name = [*split.validator().as_bytes(), split.shares[&1].public_key].concat();
        connection.execute("INSERT INTO running VALUES (?1, ?2)", (name, FIRST.get().cast_signed())).unwrap();
    }
    folder
}

/// Reader for a folder, whose execution client has these events.
async fn registry(folder: &Folder, logs: Vec<ContractLog>) -> Registry {
    let answer = move |body: String| {
        let request: Value = serde_json::from_str(&body).unwrap();
        let number = |text: &Value| u64::from_str_radix(text.as_str()?.strip_prefix("0x")?, 16).ok();
        let first = &request["params"][0];
        let result = match request["method"].as_str().unwrap() {
            "eth_chainId" => json!("0x1"),
            "eth_getBlockByNumber" => {
                let block = block(number(first).unwrap_or(HEAD));
                let time = clock::now().get() / 1_000;
                json!({ "number": format!("{:#x}", block.number), "hash": block.hash, "timestamp": format!("{time:#x}") })
            }
            "eth_getLogs" => {
                let range = number(&first["fromBlock"]).unwrap()..=number(&first["toBlock"]).unwrap();
                logs.iter().filter(|log| range.contains(&log.block.number)).map(to_json).collect()
            }
            _ => json!("0x"),
        };
        std::future::ready(json!({ "jsonrpc": "2.0", "id": request["id"], "result": result }).to_string())
    };
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(axum::serve(listener, axum::Router::new().route("/", post(answer))).into_future());
    let network = ssv_network();
    let spec = Arc::new(chain_spec(ForkName::Fulu, 32));
    Registry {
        path: folder.place.path().join(REGISTRY),
        network,
        key: key(1).public_key().clone(),
        client: ExecutionClient::new(url.parse().unwrap()).unwrap(),
        message_validator: Arc::new(Mutex::new(MessageValidator::new(Arc::clone(&spec), network.domain))),
        spec,
        directory: watch::channel(Arc::default()).0,
        events: queue().0,
    }
}

fn to_json(log: &ContractLog) -> Value {
    json!({
        "address": log.contract,
        "topics": log.topics,
        "data": format!("0x{}", hex::encode(&log.data)),
        "blockNumber": format!("{:#x}", log.block.number),
        "blockHash": log.block.hash,
        "logIndex": format!("{:#x}", log.index),
    })
}

/// Starts, reads, and sends this number of requests for the upgrade, each followed by a read.
async fn run(registry: &Registry, folder: &Folder, requests: usize) -> Followed {
    let (store, state) = folder.open();
    let mut followed = Followed::new(store, state);
    assert!(registry.read(&mut followed).await.is_ok());
    for _ in 0..requests {
        registry.upgrade(&mut followed, Duration::ZERO).await;
        assert!(registry.read(&mut followed).await.is_ok());
    }
    followed
}

/// Validators that sign, and whether each has kept its first epoch.
fn signing(followed: &Followed) -> BTreeMap<ValidatorPubkey, bool> {
    let running = followed.store.running().unwrap();
    running.into_iter().map(|((validator, _), first)| (validator, first == FIRST)).collect()
}

#[tokio::test]
async fn earlier_database_keeps_signing_and_ends_with_the_bindings_of_a_new_one() {
    let mut network = Network::new(1);
    let [alone, copied, fitted_to, removed, new] = [(); 5].map(|()| network.split());
    let copy = network.copy(&copied);
    let [fitted, successor] = [&fitted_to, &removed].map(|victim| network.fit(victim, &HONEST));
    [&alone, &copied, &fitted_to, &removed].into_iter().for_each(|split| network.register(OWNER, split));
    network.remove(OWNER, &removed);
    [&copy, &fitted].into_iter().for_each(|split| network.register(THIEF, split));
    let folder = earlier_folder(network.logs(), &[&alone, &copied, &copy, &fitted_to, &fitted]);
    network.register(THIEF, &successor);
    network.register(OWNER, &new);
    let registry = registry(&folder, network.logs().to_vec()).await;

    // Each start is too short for all events, so the last one must continue the others.
    for _ in 0..2 {
        let followed = run(&registry, &folder, 5).await;
        assert_eq!(signing(&followed), [(alone.validator(), true), (copied.validator(), false)].into());
        let mut left_out =
            BTreeMap::from([&fitted_to, &fitted, &successor, &new].map(|it| (it.validator(), Unread)));
        left_out.insert(copy.validator(), Mismatched);
        assert_eq!(followed.left_out, left_out);
    }
    for requests in [7, 0] {
        let followed = run(&registry, &folder, requests).await;
        let expected = [(&alone, true), (&copied, false), (&fitted_to, false), (&new, false)];
        assert_eq!(signing(&followed), expected.map(|(split, has_kept)| (split.validator(), has_kept)).into());
        assert_eq!(followed.left_out[&successor.validator()], BoundTo(removed.validator()));
        assert_eq!(followed.left_out, Folder::new(1).read(network.logs(), 0).1);
        assert!(!registry.path.with_extension("new.sqlite").exists());
    }
}

#[tokio::test]
async fn client_that_hides_a_removed_validator_ends_neither_the_upgrade_nor_a_duty() {
    let mut network = Network::new(2);
    let [running, removed] = [(); 2].map(|()| network.split());
    let successor = network.fit(&removed, &HONEST);
    network.register(OWNER, &running);
    let hidden = network.logs().len();
    network.register(OWNER, &removed);
    network.remove(OWNER, &removed);
    let folder = earlier_folder(network.logs(), &[&running]);
    network.register(THIEF, &successor);
    let mut logs = network.logs().to_vec();
    logs.drain(hidden..hidden + 2);

    let followed = run(&registry(&folder, logs).await, &folder, 20).await;
    assert_eq!(signing(&followed), [(running.validator(), true)].into());
    assert_eq!(followed.left_out, [(successor.validator(), Unread)].into());
}

#[test]
fn bindings_do_not_count_after_an_earlier_version_has_read_further_blocks() {
    let network = Network::new(3);
    let folder = Folder::new(1);
    folder.read(network.logs(), 0);
    assert!(folder.open().1.knows_bindings());
    let connection = rusqlite::Connection::open(folder.place.path().join(REGISTRY)).unwrap();
    connection.execute("UPDATE position SET number = 2, hash = ?1", [block(2).hash.as_bytes()]).unwrap();
    assert!(!folder.open().1.knows_bindings());
}
