//! The way back to a solo validator: the full keys and their signing history go to Lighthouse.

use hearth_tests::{output_text, run};
use serde_json::Value;

use crate::realchain::chain::{FILLERS, SLOTS};
use crate::realchain::compare::Blocks;
use crate::realchain::consensus::Client;
use crate::realchain::http::{items, number};
use crate::realchain::life::{Life, OPERATORS, network_options};

const PROTECTION: &str = "lighthouse account validator slashing-protection";

/// Stops the cluster, combines the exports of three operators, and adds a row for Lighthouse's
/// entries.
pub(super) fn restore_the_full_keys(life: &mut Life) {
    if !Client::present(&life.chain.programs).contains(&Client::Lighthouse) {
        return println!("| | the way back | skipped | the folder has no program lighthouse |");
    }
    life.nodes.iter().for_each(hearth_tests::Running::terminate);
    life.nodes.iter_mut().for_each(|node| assert!(node.wait(), "the node stops cleanly"));
    let [exports, keys] =
        ["exports", "solo/keys"].map(|name| life.folder.path().join(name).display().to_string());
    let network = network_options();
    for operator in 1..OPERATORS {
        let told =
            life.ask(operator, &format!("charon export {exports}/{operator} --yes {network}"));
        assert!(told.starts_with("exit status: 0"), "{told}");
    }
    let password = life.folder.path().join("solo-password");
    std::fs::write(&password, "violet tundra lantern quilt\n").expect("the folder is ours");
    let line = format!(
        "combine --cluster-dir {exports} --output-dir {keys} {network} --yes --password-file {}",
        password.display()
    );
    let combined = run(&Vec::from_iter(line.split(' ')));
    life.row("hearth combine", combined.status.success(), &output_text(&combined));

    let place = "--testnet-dir . --datadir solo/lighthouse";
    for number in 0..life.keys.len() {
        let keystore = format!("solo/keys/keystore-{number}");
        let import =
            format!("--keystore {keystore}.json --reuse-password --password-file solo-password");
        life.chain.output(&format!("lighthouse account validator import {import} {place}"));
    }
    life.chain
        .output(&format!("{PROTECTION} import solo/combined-slashing-protection.json {place}"));
    life.chain.output(&format!("{PROTECTION} export solo/exported.json {place}"));
    let exported =
        std::fs::read(life.folder.path().join("solo/exported.json")).expect("Lighthouse wrote it");
    expect_entries(life, &serde_json::from_slice(&exported).expect("it is JSON"));
}

/// Adds a row: each full key has marks that are at least those of its last attestation and block on
/// the chain.
fn expect_entries(life: &mut Life, exported: &Value) {
    let blocks = Blocks::read(life);
    let mut marks = Vec::new();
    for (index, key) in (FILLERS as u64..).zip(&life.keys) {
        let entry =
            items(&exported["data"]).iter().find(|entry| entry["pubkey"] == key.to_string());
        let highest = |list: &str, field: &str| {
            items(&entry?[list]).iter().map(|it| number(&it[field])).max()
        };
        let votes = life.attesters.iter().filter(|((_, attester), _)| *attester == index);
        let included =
            votes.filter(|((slot, _), position)| blocks.vote(*slot, **position).is_some());
        let target = included.map(|((slot, _), _)| slot / SLOTS).max();
        let proposed =
            blocks.0.iter().filter(|(_, block)| number(&block["proposer_index"]) == index);
        let slot = proposed.map(|(slot, _)| *slot).max();
        marks.push([
            (highest("signed_attestations", "target_epoch"), target),
            (highest("signed_blocks", "slot"), slot),
        ]);
    }
    let are_high = marks
        .iter()
        .all(|[vote, block]| vote.1.is_some() && vote.0 >= vote.1 && block.0 >= block.1);
    life.row("Lighthouse protects each full key: its marks, and the chain's", are_high, &marks);
}
