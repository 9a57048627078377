//! Measures four operators in four homes, with a delay between them. `cargo xtask bench --homes` runs it.

mod network;
mod nodes;
mod period;
mod recorder;
mod requests;
mod ssv_node;
mod stages;
mod table;
mod usage;

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;

use hearth_tests::{hearth, keep_logs};
use hearth_types::ValidatorPubkey;
use serde::Deserialize;

use crate::realchain::chain::{Chain, SLOTS};
use crate::realchain::genesis::Fillers;
use network::Homes;
use nodes::{Nodes, Program};
use period::Period;
use recorder::Recorder;
use table::Column;

/// Slot in which the nodes start. In the first epoch, no node waits for another program with its keys.
const START: u64 = 1;
/// Slots that are not measured after the first duty, and after an operator has stopped.
const SETTLING: u64 = 2;
/// Slot by which the cluster must have done a duty.
const LATEST_READY: u64 = 3 * SLOTS;

/// Condition of a measurement. `cargo xtask bench --help` explains the fields.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Condition {
    delay_ms: u64,
    loss_percent: f64,
    validators: usize,
    sync_committee: usize,
    slots: u64,
    slot_seconds: u64,
}

#[test]
#[ignore = "needs Geth and Prysm: `cargo xtask bench --homes` runs it"]
fn measurement() {
    let condition = std::env::var("HEARTH_HOMES").expect("`cargo xtask bench --homes` sets it");
    let mut condition: Condition = serde_json::from_str(&condition).expect("HEARTH_HOMES has a condition");
    condition.sync_committee = condition.sync_committee.min(condition.validators);
    let homes = Homes::connect(condition.delay_ms, condition.loss_percent);
    let recorder = Recorder::start();
    let charon = std::env::var_os("HEARTH_CHARON").map(|path| Program::Charon(path.into()));
    let ssv_node = std::env::var_os("HEARTH_SSV_NODE").map(|path| Program::SsvNode(path.into()));

    let mut columns = Vec::new();
    let mut failed = Vec::new();
    for program in [Program::Hearth(hearth())].into_iter().chain(charon).chain(ssv_node) {
        let (folder, keys) = program.create(condition.validators);
        // The figures of one program are still printed if another one fails.
        let measured = catch_unwind(AssertUnwindSafe(|| {
            measure(&program, &condition, folder.path(), &keys, &homes, &recorder)
        }));
        let logs = keep_logs(folder.path(), &format!("realchain/homes-{}", program.name().to_lowercase()));
        match measured {
            Ok(both) => columns.extend(both),
            Err(_) => failed.push(format!("{} failed, logs: {}", program.name(), logs.display())),
        }
    }
    let Condition { delay_ms, loss_percent, validators, sync_committee, slots, slot_seconds } = condition;
    println!(
        "\n{delay_ms} ms one way, {loss_percent} % packet loss. Validators: {validators}, in the sync committee: \
         {sync_committee}. Each column has {slots} slots of {slot_seconds} s.\n\n{}",
        table::table(&columns)
    );
    println!(
        "Times count from due until the first beacon node receives the signed duty. The limit is {} ms.",
        4 * delay_ms
    );
    println!("If the SSV node asks for the data of a duty before it is due, its time counts from there.");
    println!("The beacon node's time is its response to the leader's request for the data.");
    println!("Stages are medians. With fewer than 100 measured slots, p99 is the slowest one.");
    for column in &columns {
        column.warnings.iter().for_each(|warning| println!("Warning for {}: {warning}", column.name));
    }
    assert!(failed.is_empty(), "{}", failed.join("\n"));
}

/// Runs a program on a new chain: first with all operators, then without the last one.
fn measure(
    program: &Program,
    condition: &Condition,
    folder: &Path,
    keys: &[ValidatorPubkey],
    homes: &Homes,
    recorder: &Recorder,
) -> [Column; 2] {
    let report = |progress: &str| println!("{}: {progress}", program.name());
    report("starting the chain");
    let fillers = Fillers::Half(condition.sync_committee);
    let chain = Chain::start_with(folder, keys, condition.slot_seconds, 1, fillers);
    let _relay = program.start_relay(homes, folder);
    chain.sleep_until(START);
    recorder.clear();
    let mut nodes = Nodes::start(program, homes, folder, &chain, keys.len());
    while requests::first_duty_ms(&recorder.exchanges()).is_none() {
        assert!(chain.slot() < LATEST_READY, "no duty until slot {LATEST_READY}");
        nodes.assert_running();
        chain.sleep_until(chain.slot() + 1);
    }

    let slots_from = |first: u64| first..first + condition.slots;
    let slots = slots_from((chain.slot() + SETTLING).max(program.first_slot()));
    let seconds = (slots.end - chain.slot() + SETTLING + condition.slots + 3) * condition.slot_seconds;
    report(&format!("measuring from slot {}, done in {seconds} s", slots.start));
    let all = Period::watch(slots, &chain, &mut nodes, homes);
    // The duties of the last slot may still need all operators.
    chain.sleep_until(chain.slot() + 1);
    report("stopping one operator");
    nodes.kill_last();
    let three = Period::watch(slots_from(chain.slot() + SETTLING), &chain, &mut nodes, homes);
    // A node reports the result of a duty one slot after it was due.
    chain.sleep_until(chain.slot() + 2);

    let exchanges = recorder.exchanges();
    let events = stages::Events::read(&nodes.logs());
    let column = |period: &Period<'_>| period.column(&chain, &exchanges, &events, condition.delay_ms);
    let mut all = column(&all);
    let mut three = column(&three);
    three.compare_with(&all);
    let seconds = |time_ms: Option<f64>| Some((time_ms? - nodes.started_ms as f64) / 1e3);
    all.add(
        "start until all nodes have fetched their duties, s",
        seconds(requests::duties_known_ms(&exchanges)),
    );
    all.add("start until the first signed duty, s", seconds(requests::first_duty_ms(&exchanges)));
    [all, three]
}
