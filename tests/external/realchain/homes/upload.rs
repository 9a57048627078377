//! Measures full blocks on slow uploads: four homes 25 ms apart, each with a `tc` limit on what it
//! sends to the others. `cargo xtask bench --upload` runs it.
//!
//! The beacon nodes are simulated, and their traffic isn't limited.

use std::path::Path;
use std::time::Duration;

use hearth_crypto::PublicKey;
use hearth_demo::committee;
use hearth_sim::chain::Chain;
use hearth_sim::http::{Server, SharedChain, now};
use hearth_tests::proxy::Proxy;
use hearth_tests::{
    GENESIS_FORK_VERSION, Running, create_cluster, events, hearth, new_chain, pubkeys,
};
use hearth_types::{BlockSizes, Slot, ValidatorIndex};

use super::line_up::Protocol;
use super::network::{Homes, PEERS, address, beacon_address};
use super::usage::Usage;
use crate::realchain::life::OPERATORS;

const DELAY_MS: u64 = 25;
const SLOT_MS: u64 = 12_000;
const UPLOADS_MBIT: [u64; 3] = [10, 5, 2];
/// The slot by which the operators must have proposed their first block.
const LATEST_START: u64 = 20;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "a benchmark: `cargo xtask bench --upload` runs it"]
async fn cluster() {
    measure(Protocol::Obol).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "a benchmark: `cargo xtask bench --upload` runs it"]
async fn committee() {
    measure(Protocol::Ssv).await;
}

/// What became of one slot's proposal.
struct Proposal {
    slot: Slot,
    /// When the chain got the block, in milliseconds since the start of the slot.
    published_ms: Option<u64>,
    has_payload: bool,
    /// The most bytes that one home sent during the slot, with the headers of IP and TCP.
    most_bytes: usize,
}

async fn measure(protocol: Protocol) {
    let homes = Homes::connect(DELAY_MS, 0.0);
    let folder = tempfile::tempdir().expect("a temporary folder");
    let chain = create(protocol, folder.path());

    let mut beacon_nodes = Vec::new();
    for home in 0..OPERATORS {
        let server = Server::start(chain.clone()).await.expect("a port is free");
        beacon_nodes.push((Proxy::start_at(&beacon_address(home), &server.url()).await, server));
    }
    let mut nodes = start(protocol, &homes, folder.path(), &beacon_nodes);

    // A committee first waits for two silent epochs.
    while !watch_next_slot(&chain, &homes).await.has_payload {
        assert!(chain.lock().head().get() < LATEST_START, "no block: {}", nodes[0].log());
    }

    println!(
        "\n| Online | Upload, Mbit/s | Blocks | Payloads | Most sent, kB | Built to published, ms | \
         Attestations | Most CPU time per slot, ms | Most memory, MiB |"
    );
    println!("| ---: | ---: | ---: | ---: | ---: | --- | ---: | ---: | ---: |");
    for online in [OPERATORS, OPERATORS - 1] {
        nodes.iter_mut().skip(online).for_each(Running::kill);
        for mbit in UPLOADS_MBIT {
            homes.limit_upload(mbit);
            // Each operator is the first leader of one of these slots.
            let mut proposals = Vec::new();
            let usage = || nodes[..online].iter().map(|node| Usage::measure(node.process()));
            let before = Vec::from_iter(usage());
            for _ in 0..OPERATORS {
                proposals.push(watch_next_slot(&chain, &homes).await);
            }
            let used = Vec::from_iter(usage().zip(before).map(|(now, before)| now.since(before)));
            // The last attestation needs another block.
            watch_next_slot(&chain, &homes).await;
            println!(
                "| {online} | {mbit} | {} | {} | {} |",
                summarize(&proposals, &nodes),
                count_attestations(&proposals, &chain),
                summarize_usage(&used, proposals.len())
            );
        }
    }
}

/// Writes the operators' folders, and returns a chain on which their validator proposes every block.
fn create(protocol: Protocol, folder: &Path) -> SharedChain {
    let (keys, logs) = match protocol {
        Protocol::Ssv => committee::register(folder, 4, 1).expect("the folder is ours"),
        Protocol::Obol => {
            let validators = ["--num-validators", "1"];
            create_cluster(folder, "homes", OPERATORS, GENESIS_FORK_VERSION, &validators);
            let key = PublicKey::from_bytes(pubkeys(folder)[0].as_bytes()).expect("a key");
            (vec![key], Vec::new())
        }
    };
    let mut chain = Chain::new(new_chain(SLOT_MS, 2), keys);
    chain.logs = logs;
    SharedChain::new(chain.with_blocks_every(1).with_block_sizes(BlockSizes::FULL))
}

fn start(
    protocol: Protocol,
    homes: &Homes,
    folder: &Path,
    beacon_nodes: &[(Proxy, Server)],
) -> Vec<Running> {
    let port = |home: usize| PEERS + u16::try_from(home).expect("few homes");
    let node_folder = |home: usize| folder.join(format!("node{home}"));

    if protocol == Protocol::Ssv {
        let execution_urls = beacon_nodes
            .iter()
            .map(|(proxy, server)| server.execution_url().replace(&server.url(), &proxy.url));
        committee::connect(folder, execution_urls, &Vec::from_iter((0..OPERATORS).map(port)))
            .expect("the folder is ours");

        // The demo's operators meet on loopback, so move each one to its home's address.
        for home in 0..OPERATORS {
            let path = node_folder(home).join("settings.toml");
            let mut settings = std::fs::read_to_string(&path).expect("it was just written");
            for peer in 0..OPERATORS {
                for separator in [":", "/tcp/"] {
                    let at = |host: &str| format!("{host}{separator}{}", port(peer));
                    settings = settings.replace(&at("127.0.0.1"), &at(&address(peer)));
                }
            }
            std::fs::write(path, settings).expect("the folder is ours");
        }
    }

    let start_node = |home: usize| {
        let mut command = homes.command(home, &hearth());
        command.args(["run", "--events", "--time-servers", "off", "--no-updates"]);
        command
            .args(["--beacon-node", &beacon_nodes[home].0.url, "--data-dir"])
            .arg(node_folder(home));
        command.env("HEARTH_STATE_DIR", committee::state_folder(folder));
        if protocol == Protocol::Obol {
            let at = |home: usize| format!("{}:{}", address(home), port(home));
            command.args(["--p2p-tcp-address", &at(home)]);
            for peer in (0..OPERATORS).filter(|peer| *peer != home) {
                command.args(["--peer", &format!("{}={}", peer + 1, at(peer))]);
            }
        }
        Running::start(command, &folder.join(format!("node{home}.log")))
    };
    (0..OPERATORS).map(start_node).collect()
}

/// Follows the next slot until shortly before its end.
async fn watch_next_slot(chain: &SharedChain, homes: &Homes) -> Proposal {
    let spec = chain.lock().spec().clone();
    let slot = spec.slot_at(now()).expect("the chain has started").next();
    let start = spec.slot_start(slot);
    tokio::time::sleep(Duration::from_millis(start.millis_since(now()))).await;

    let _earlier = homes.take_traffic();
    let mut published_ms = None;
    while now().millis_since(start) < SLOT_MS * 11 / 12 {
        if published_ms.is_none() && chain.lock().has_proposal(slot) {
            published_ms = Some(now().millis_since(start));
        }
        tokio::time::sleep(Duration::from_millis(5)).await;
    }

    let has_payload = chain.lock().paid_in(slot).is_some();
    let most_bytes = homes.take_traffic().bytes.into_iter().max().unwrap_or_default();
    Proposal { slot, published_ms, has_payload, most_bytes }
}

/// How many of the attestations that were due in these slots reached a block.
fn count_attestations(proposals: &[Proposal], chain: &SharedChain) -> String {
    let chain = chain.lock();
    let validator = ValidatorIndex::new(0);
    let results = Vec::from_iter(proposals.iter().filter_map(|&Proposal { slot, .. }| {
        let epoch = chain.spec().epoch_of(slot);
        let is_due = chain.duty(validator, epoch)?.slot == slot;
        is_due.then(|| chain.has_attested(validator, epoch))
    }));
    format!("{} of {}", results.iter().filter(|is_included| **is_included).count(), results.len())
}

/// The cells with the CPU time and the memory of the nodes that use the most.
fn summarize_usage(nodes: &[Usage], slots: usize) -> String {
    let most = |figure: fn(&Usage) -> u64| nodes.iter().map(figure).max().unwrap_or_default();
    let cpu_ms = most(|usage| usage.processor_ms) / slots as u64;
    format!("{cpu_ms} | {}", most(|usage| usage.resident_kib) / 1_024)
}

/// The cells about the proposals.
fn summarize(proposals: &[Proposal], nodes: &[Running]) -> String {
    // Attestations are due a quarter of the way into the slot.
    let is_on_time =
        |proposal: &&Proposal| proposal.published_ms.is_some_and(|ms| ms < SLOT_MS / 4);
    let blocks = proposals.iter().filter(is_on_time).count();
    let payloads = proposals.iter().filter(|proposal| proposal.has_payload).count();
    let most_kb = proposals.iter().map(|it| it.most_bytes / 1_000).max().unwrap_or_default();

    let logs = Vec::from_iter(nodes.iter().map(Running::log));
    let duration = |proposal: &Proposal| {
        Some(proposal.published_ms?.saturating_sub(built_ms(&logs, proposal.slot)?))
    };
    let durations = Vec::from_iter(proposals.iter().filter_map(duration));
    let count = proposals.len();
    format!("{blocks} of {count} | {payloads} of {count} | {most_kb} | {durations:?}")
}

/// When the leader of the deciding round had its block from its beacon node, in milliseconds since
/// the start of the slot.
fn built_ms(logs: &[String], slot: Slot) -> Option<u64> {
    let duty = serde_json::json!({ "slot": slot, "kind": "proposer" });
    let find = |log: &str, name| events(log, name).into_iter().find(|event| event["duty"] == duty);

    let leader = logs.iter().find_map(|log| find(log, "decided"))?["leader"].as_u64()?;
    find(logs.get(usize::try_from(leader).ok()?)?, "finished")?["fetched_ms"].as_u64()
}
