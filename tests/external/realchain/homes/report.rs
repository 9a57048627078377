//! Prints the tables of one run, or of several together.

use super::Condition;
use super::line_up::{LineUp, Protocol};
use super::table::{Column, table};

pub(super) const LEGEND: &str = "\
A duty is missed if the chain lacks it.
Times count from due until the first beacon node receives the signed duty.
If a committee asks for the data before it is due, its time counts from there. With two programs, the later one counts.
The beacon node's time is its response to the leader's request for the data.
Stages are medians. With fewer than 100 measured slots, p99 is the slowest one.
CPU time and memory are sums over the processes of a node. Private memory leaves out the pages of files.";

/// Each line-up that was measured, with a column for each period.
pub(super) type Run = Vec<(LineUp, Vec<Column>)>;

/// Prints a table for each protocol and number of running operators, so that only equals are
/// compared. All runs must have the same line-ups.
pub(super) fn print_tables(condition: &Condition, runs: &[Run]) {
    let Condition {
        delay_ms,
        loss_percent,
        block_kb,
        validators,
        sync_committee,
        slots,
        slot_seconds,
        ..
    } = condition;
    println!(
        "\n{delay_ms} ms one way, {loss_percent} % packet loss, {}, {block_kb} kB of transactions in a \
         block. Validators: {validators}, in the sync committee: {sync_committee}{}. Each column has \
         {slots} slots of {slot_seconds} s. The limit is {} ms.",
        condition.upload(),
        if condition.proposals { "" } else { ", without proposals" },
        4 * delay_ms
    );
    for (protocol, name) in [(Protocol::Obol, "Obol"), (Protocol::Ssv, "SSV Network")] {
        for (period, running) in ["all operators", "one operator offline"].into_iter().enumerate() {
            let columns: Vec<_> = runs.iter().map(|run| equals(run, protocol, period)).collect();
            if !columns[0].is_empty() {
                println!("\n{name}, {running}\n\n{}", table(&columns));
            }
            for column in columns.concat() {
                column
                    .warnings
                    .iter()
                    .for_each(|warning| println!("Warning for {}: {warning}", column.name));
            }
        }
    }
}

fn equals(run: &Run, protocol: Protocol, period: usize) -> Vec<&Column> {
    let line_ups = run.iter().filter(|(line_up, _)| line_up.protocol() == protocol);
    line_ups.filter_map(|(_, columns)| columns.get(period)).collect()
}
