//! Two operators run Hearth and two run Charon. Both Hearth nodes restart, and wait until the epoch
//! ends.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::path::Path;
use std::process::Command;

use hearth_api::alerts::AlertKind;
use hearth_api::commands::DutiesRequest;
use hearth_api::history::HistoryRequest;
use hearth_api::performance::PerformanceRequest;
use hearth_tests::charon::relay;
use hearth_tests::{GENESIS_FORK_VERSION, node_commands, pubkeys};
use hearth_types::DutyKind;

use crate::realchain::chain::{BEACON_PORT, CHAIN_ID, Chain, Forks, Plan, SLOTS, slot_seconds};
use crate::realchain::compare::Blocks;
use crate::realchain::life::{Life, OPERATORS, create};

const HEARTHS: Range<usize> = 0..2;
/// Slots whose duties are compared: the epoch of the restart. It is the first that a new chain
/// justifies at its end.
const COMPARED: Range<u64> = 2 * SLOTS..3 * SLOTS;
/// Slots in which the Hearth nodes do not run.
const DOWN: Range<u64> = COMPARED.start + 4..COMPARED.start + 10;
/// Slot by which a node has looked up the duties that it did not know.
const LOOKED_UP: u64 = COMPARED.end + SLOTS + 24;

#[tokio::test]
#[ignore = "needs Geth, Prysm and Charon: `cargo xtask realchain` runs it"]
async fn misses_of_a_restart_next_to_charon() {
    let folder = create(8);
    let (_relay, relay_address) = relay(folder.path());
    // Charon 1 doesn't support Gloas.
    let plan = Plan { forks: Forks::Fulu, slot_seconds: slot_seconds(4), ..Plan::default() };
    let chain = Chain::start(folder.path(), &pubkeys(folder.path()), plan);
    let beacon = format!("http://127.0.0.1:{BEACON_PORT}");
    let mut commands = node_commands(folder.path(), OPERATORS, |_| &beacon);
    for (operator, command) in commands.iter_mut().enumerate().skip(HEARTHS.end) {
        *command = charon(command, operator, folder.path(), &chain, &relay_address);
    }
    let mut life = Life::with(folder, chain, commands);

    life.until_slot(DOWN.start).await;
    let own_blocks =
        Blocks::read(&life).0.into_keys().filter(|slot| life.proposers.contains_key(slot)).count();
    life.row(
        "the cluster signs before the restart",
        own_blocks > 0,
        &format_args!("{own_blocks} blocks"),
    );
    HEARTHS.for_each(|operator| life.nodes[operator].terminate());
    life.until_slot(DOWN.end).await;
    for operator in HEARTHS {
        assert!(life.nodes[operator].wait(), "the node stops cleanly");
        life.restart(operator);
    }

    life.expect("the status says that the cluster does not sign", COMPARED.end, async |life| {
        let status = life.ask(0, "status");
        (
            status.contains("The cluster can't sign until") && !status.contains("is still running"),
            status,
        )
    })
    .await;
    let mut reasons = BTreeSet::new();
    while life.chain.slot() < COMPARED.end + SLOTS {
        life.next_slot().await;
        for alert in life.view(0).await.alerts {
            if let AlertKind::NotSigning { reason, .. } = alert.kind {
                reasons.insert(reason);
            }
        }
    }
    life.row("no alert says that the node does not sign", reasons.is_empty(), &reasons);

    for operator in HEARTHS {
        compare(&mut life, operator).await;
    }
    for operator in HEARTHS.end..OPERATORS {
        let errors = life.nodes[operator].log().matches("timeout enqueuing receive buffer").count();
        life.row(
            &format!("Charon {} has no errors about consensus messages", operator + 1),
            errors == 0,
            &errors,
        );
    }
    life.end("restart");
}

/// Command of Charon with its own validator client, at the address of the Hearth node that it
/// replaces.
fn charon(
    replaced: &Command,
    operator: usize,
    folder: &Path,
    chain: &Chain,
    relay: &str,
) -> Command {
    let mut options = replaced.get_args().skip_while(|option| *option != "--p2p-tcp-address");
    let address = options.nth(1).expect("each node has an address").display();
    let line = format!(
        "run --testnet-name devnet --testnet-fork-version {GENESIS_FORK_VERSION} --testnet-chain-id {CHAIN_ID} \
         --testnet-genesis-timestamp {} --lock-file node{operator}/cluster-lock.json \
         --private-key-file node{operator}/charon-enr-private-key --simnet-validator-mock \
         --simnet-validator-keys-dir node{operator}/validator_keys --beacon-node-endpoints http://127.0.0.1:{BEACON_PORT} \
         --validator-api-address 127.0.0.1:360{operator} --monitoring-address 127.0.0.1:362{operator} \
         --p2p-tcp-address {address} --p2p-relays {relay} --log-color disable",
        chain.genesis_ms / 1_000
    );
    let mut command = Command::new(chain.programs.join("charon"));
    command.args(line.split(' ')).current_dir(folder).env("HOME", folder);
    command
}

/// Adds the rows for the misses and the totals of an operator. Prints its list and that of the
/// chain.
async fn compare(life: &mut Life, operator: usize) {
    let name = format!("operator {}", operator + 1);
    let blocks = Blocks::read(life);
    let on_chain = blocks.misses(life, &COMPARED);
    life.expect(&format!("misses at {name} equal the chain's"), LOOKED_UP, async |life| {
        let listed = listed_misses(life, operator, &blocks).await;
        let differing = Vec::from_iter(listed.symmetric_difference(&on_chain).copied());
        (differing.is_empty() && !on_chain.is_empty(), differing)
    })
    .await;
    let listed = listed_misses(life, operator, &blocks).await;
    println!("\nchain: {:?}\n{name}: {:?}\n", by_slot(&on_chain), by_slot(&listed));

    let lost = on_chain.iter().filter(|(kind, ..)| *kind == DutyKind::Attester).count();
    let history = life.window(operator).await.history(HistoryRequest::default()).await;
    let missed = history.expect("the node responds").total.missed as usize;
    life.row(
        &format!("totals at {name} have them"),
        missed >= lost,
        &format_args!("{missed} of {lost}"),
    );
    life.expect(&format!("rewards at {name} show the loss"), LOOKED_UP, async |life| {
        let reply = life.window(operator).await.performance(PerformanceRequest::default()).await;
        let sums = reply.expect("the node responds").after;
        let has_all =
            usize::try_from(sums.rewarded).is_ok_and(|rewarded| rewarded >= life.keys.len());
        (has_all && sums.earned < sums.ideal, (sums.rewarded, sums.earned, sums.ideal))
    })
    .await;
}

/// Kind, slot and validator of each miss that `hearth validator duties --misses` lists, and that blocks can
/// show.
async fn listed_misses(
    life: &mut Life,
    operator: usize,
    blocks: &Blocks,
) -> BTreeSet<(DutyKind, u64, u64)> {
    let request = DutiesRequest { only_misses: true, limit: Some(500), ..DutiesRequest::default() };
    let mut misses = BTreeSet::new();
    for record in
        life.window(operator).await.duties(request).await.expect("the node responds").duties
    {
        let slot = record.slot.get();
        let is_shown_by_blocks = match record.kind {
            DutyKind::SyncMessage => blocks.0.contains_key(&(slot + 1)),
            kind => matches!(kind, DutyKind::Attester | DutyKind::Proposer),
        };
        for (position, index) in record.validators.iter().enumerate() {
            if is_shown_by_blocks
                && COMPARED.contains(&slot)
                && record.was_done(position) == Some(false)
            {
                misses.insert((record.kind, slot, index.get()));
            }
        }
    }
    misses
}

/// Number of validators for each kind and slot.
fn by_slot(misses: &BTreeSet<(DutyKind, u64, u64)>) -> BTreeMap<(DutyKind, u64), usize> {
    let mut counts = BTreeMap::new();
    for (kind, slot, _) in misses {
        *counts.entry((*kind, *slot)).or_default() += 1;
    }
    counts
}
