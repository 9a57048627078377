//! Measures four operators in four homes, with a delay between them. `cargo xtask bench --homes` runs it.

mod committee;
mod line_up;
mod network;
mod nodes;
mod period;
mod recorder;
mod requests;
mod stages;
mod table;
mod usage;
mod verdicts;

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;

use hearth_tests::{keep_logs, pubkeys};
use serde::Deserialize;

use crate::realchain::chain::{Chain, SLOTS};
use crate::realchain::genesis::Fillers;
use crate::realchain::life::create;
use committee::Committee;
use line_up::{LineUp, Program, Protocol};
use network::Homes;
use nodes::Nodes;
use period::Period;
use recorder::Recorder;
use table::Column;
use verdicts::DebugLogs;

/// Slots that are not measured after the first duty, and after an operator has stopped.
const SETTLING: u64 = 2;
/// Slot by which the nodes must have done a duty.
const LATEST_READY: u64 = 3 * SLOTS;
/// Length of a slot with which the rounds of Hearth are as long as those of the SSV node.
const SSV_SLOT_SECONDS: u64 = 12;

const LEGEND: &str = "\
Times count from due until the first beacon node receives the signed duty.
If a committee asks for the data before it is due, its time counts from there. With two programs, the later one counts.
The beacon node's time is its response to the leader's request for the data.
Stages are medians. With fewer than 100 measured slots, p99 is the slowest one.
Processor time and memory are sums over the processes of a node. Private memory leaves out the pages of files.";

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
    line_ups: Vec<LineUp>,
}

#[test]
#[ignore = "needs Geth and Prysm: `cargo xtask bench --homes` runs it"]
fn measurement() {
    let condition = std::env::var("HEARTH_HOMES").expect("`cargo xtask bench --homes` sets it");
    let mut condition: Condition = serde_json::from_str(&condition).expect("HEARTH_HOMES has a condition");
    condition.sync_committee = condition.sync_committee.min(condition.validators);
    let homes = Homes::connect(condition.delay_ms, condition.loss_percent);
    let recorder = Recorder::start();

    let mut measured = Vec::new();
    let mut failed = Vec::new();
    for &line_up in &condition.line_ups {
        let folder = match line_up.protocol() {
            Protocol::Obol => create(condition.validators),
            Protocol::Ssv => tempfile::tempdir().expect("a temporary folder"),
        };
        // The figures of one line-up are still printed if another one fails.
        let columns =
            catch_unwind(AssertUnwindSafe(|| measure(line_up, &condition, folder.path(), &homes, &recorder)));
        let name = line_up.name().to_lowercase().replace(' ', "-");
        let logs = keep_logs(folder.path(), &format!("realchain/homes-{name}"));
        match columns {
            Ok(columns) => measured.push((line_up, columns)),
            Err(_) => failed.push(format!("{} failed, logs: {}", line_up.name(), logs.display())),
        }
    }
    print_tables(&condition, &measured);
    assert!(failed.is_empty(), "{}", failed.join("\n"));
}

/// Prints a table for each protocol and number of running operators, so that only equals are compared.
fn print_tables(condition: &Condition, measured: &[(LineUp, [Column; 2])]) {
    let Condition { delay_ms, loss_percent, validators, sync_committee, slots, slot_seconds, .. } = condition;
    println!(
        "\n{delay_ms} ms one way, {loss_percent} % packet loss. Validators: {validators}, in the sync committee: \
         {sync_committee}. Each column has {slots} slots of {slot_seconds} s. The limit is {} ms.",
        4 * delay_ms
    );
    for (protocol, name) in [(Protocol::Obol, "Obol"), (Protocol::Ssv, "SSV Network")] {
        for (period, running) in ["all operators", "one operator offline"].into_iter().enumerate() {
            let equals = measured.iter().filter(|(line_up, _)| line_up.protocol() == protocol);
            let columns: Vec<_> = equals.map(|(_, columns)| &columns[period]).collect();
            if !columns.is_empty() {
                println!("\n{name}, {running}\n\n{}", table::table(&columns));
            }
            for column in columns {
                column.warnings.iter().for_each(|warning| println!("Warning for {}: {warning}", column.name));
            }
        }
    }
    println!("\n{LEGEND}");
}

/// Starts a chain with the validators of a line-up, and registers those of a committee.
fn start_chain(line_up: LineUp, condition: &Condition, folder: &Path) -> Chain {
    let committee =
        (line_up.protocol() == Protocol::Ssv).then(|| Committee::create(line_up, folder, condition.validators));
    let keys = committee.as_ref().map_or_else(|| pubkeys(folder), Committee::validators);
    let fillers = Fillers::Half(condition.sync_committee);
    let chain =
        Chain::start_at(line_up.beginning(condition), folder, &keys, condition.slot_seconds, 1, fillers);
    if let Some(committee) = committee {
        committee.register(&chain);
    }
    chain
}

/// Runs a line-up on a new chain: first with all operators, then without the last one.
fn measure(
    line_up: LineUp,
    condition: &Condition,
    folder: &Path,
    homes: &Homes,
    recorder: &Recorder,
) -> [Column; 2] {
    let report = |progress: &str| println!("{}: {progress}", line_up.name());
    report("starting the chain");
    let chain = start_chain(line_up, condition, folder);
    let _relay = (line_up == LineUp::Charon).then(|| nodes::start_relay(homes, folder));
    chain.sleep_until(line_up.start_slot(condition));
    report(&format!("starting the nodes in slot {}", chain.slot()));
    recorder.clear();
    let mut nodes = Nodes::start(line_up, homes, folder, &chain, condition.validators);
    while requests::first_duty_ms(&recorder.exchanges()).is_none() {
        assert!(chain.slot() < LATEST_READY, "no duty until slot {LATEST_READY}");
        nodes.assert_running();
        chain.sleep_until(chain.slot() + 1);
    }

    let slots_from = |first: u64| first..first + condition.slots;
    let slots = slots_from((chain.slot() + SETTLING).max(line_up.first_slot()));
    let seconds = (slots.end - chain.slot() + SETTLING + condition.slots + 3) * condition.slot_seconds;
    report(&format!("measuring from slot {}, done in {seconds} s", slots.start));
    let all = Period::watch(slots, &chain, &mut nodes, homes);
    // The duties of the last slot may still need all operators.
    chain.sleep_until(chain.slot() + 1);
    report("stopping one operator");
    nodes.kill_last();
    let slots = slots_from(chain.slot() + SETTLING);
    let mut debug_logs = DebugLogs::open(line_up, folder);
    let verdicts_with_all = debug_logs.take();
    let three = Period::watch(slots, &chain, &mut nodes, homes);
    // A node reports the result of a duty one slot after it was due.
    chain.sleep_until(chain.slot() + 2);

    let exchanges = recorder.exchanges();
    let events = stages::Events::read(&nodes.logs());
    let column = |period: &Period| period.column(&chain, &exchanges, &events, condition.delay_ms);
    let mut all = column(&all);
    let mut three = column(&three);
    three.compare_with(&all);
    if line_up.programs().contains(&Program::SsvNode) {
        verdicts_with_all.add_to(&mut all);
        debug_logs.take().add_to(&mut three);
    }
    if line_up.has_hearth_in_committee() && condition.slot_seconds != SSV_SLOT_SECONDS {
        three.warnings.push(format!(
            "Hearth's rounds shrink with the slot, and those of the SSV node do not. Compare the two with \
             --slot-seconds {SSV_SLOT_SECONDS}."
        ));
    }
    // A committee waits for the next epoch, so these times would only show the slot of its start.
    if line_up.protocol() == Protocol::Obol {
        let seconds = |time_ms: Option<f64>| Some((time_ms? - nodes.started_ms as f64) / 1e3);
        all.add(
            "start until all nodes have fetched their duties, s",
            seconds(requests::duties_known_ms(&exchanges)),
        );
        all.add("start until the first signed duty, s", seconds(requests::first_duty_ms(&exchanges)));
    }
    [all, three]
}
