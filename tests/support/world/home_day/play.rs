//! Runs the day, checks each duty at its deadline, and finds the cause of each loss.

use std::collections::{BTreeSet, VecDeque};
use std::ops::Range;

use hearth_duties::DutyEvent;
use hearth_types::{Duty, Slot, UnixMillis};

use super::duties::{deadline, due_in, is_on_chain, window};
use super::homes::Hiccup;
use super::rates::DAY;
use super::report::{Cause, Loss, Report};
use super::schedule::OutageKind;
use super::signer_rules::rule_against;
use super::{Change, HomeRunner, Homes, single_client};
use crate::bad_day::OPERATORS;

/// The nodes have reported the results of a slot's duties this many slots later.
const REPORT_SLOTS: u64 = 4;

/// Runs the day of the runner's [`Homes`].
pub fn play(runner: &mut impl HomeRunner) -> Report {
    let spec = runner.chain().spec().clone();
    let mut changes = VecDeque::from(runner.homes().schedule.changes());

    let mut due = Vec::new();
    let mut lost = Vec::new();
    let mut slow_recoveries = Vec::new();
    for slot in DAY.map(Slot::new) {
        run_until(runner, &mut changes, spec.slot_start(slot));
        if !healthy_operators_sign(runner, spec.slot_start(slot)) {
            slow_recoveries.push(slot);
        }

        for duty in due_in(runner.chain(), runner.secrets(), slot) {
            run_until(runner, &mut changes, deadline(&spec, duty));
            due.push(duty);
            if !is_on_chain(runner.chain(), duty) {
                lost.push(duty);
            }
        }
    }
    run_until(runner, &mut changes, spec.slot_start(Slot::new(DAY.end + REPORT_SLOTS)));

    let homes = runner.homes();
    let meets_outage = |duty: &&Duty| homes.schedule.unhealthy(&window(&spec, **duty)).count() > 0;
    Report {
        seed: homes.seed,
        fork: spec.fork_at(Slot::new(DAY.start)).expect("the chain has no unknown fork"),
        due_in_outages: due.iter().filter(meets_outage).copied().collect(),
        losses: lost.into_iter().map(|duty| explain(runner, duty)).collect(),
        single_clients: single_client::find_losses(&spec, homes, &due),
        slashable_pairs: runner.chain().slashable_pairs().to_vec(),
        slow_recoveries,
        due,
    }
}

fn run_until(runner: &mut impl HomeRunner, changes: &mut VecDeque<(u64, Change)>, end: UnixMillis) {
    let genesis = runner.chain().spec().genesis_time;
    while let Some((at_ms, change)) = changes.front().copied()
        && genesis.saturating_add(at_ms) <= end
    {
        changes.pop_front();
        runner.run(genesis.saturating_add(at_ms));
        runner.apply(change);
    }
    runner.run(end);
}

/// Whether every operator signs that the schedule counts as healthy.
fn healthy_operators_sign(runner: &impl HomeRunner, now: UnixMillis) -> bool {
    let now_ms = now.millis_since(runner.chain().spec().genesis_time);
    let moment = now_ms..now_ms + 1;
    let unhealthy = runner.homes().schedule.unhealthy(&moment).next().map(|it| it.operator);
    (0..OPERATORS).all(|operator| Some(operator) == unhealthy || runner.is_signing(operator))
}

fn explain(runner: &impl HomeRunner, duty: Duty) -> Loss {
    let mut reasons = BTreeSet::new();
    for event in runner.events() {
        match event {
            DutyEvent::Finished { duty: of, failure: Some(failure), .. } if *of == duty => {
                reasons.insert(failure.code.name().to_owned());
            }
            DutyEvent::Decided { duty: of, round, .. } if *of == duty && round.get() > 1 => {
                reasons.insert(format!("decided in round {}", round.get()));
            }
            _ => {}
        }
    }

    let faults = list_faults(runner.homes(), &window(runner.chain().spec(), duty));
    let rule = rule_against(runner.chain(), &runner.homes().schedule, duty);
    Loss {
        duty,
        is_late: is_on_chain(runner.chain(), duty),
        cause: Cause { rule, faults, reasons },
    }
}

/// The faults at any operator in this time. Lost packets are left out, because most duties have
/// some.
fn list_faults(homes: &Homes, time: &Range<u64>) -> BTreeSet<&'static str> {
    let outages = homes.schedule.unhealthy(time).map(|outage| match outage.kind {
        OutageKind::Stall => "stall",
        OutageKind::Restart => "restart",
        OutageKind::PowerCut => "power cut",
    });
    let resets = homes.schedule.resets(time).map(|_| "reset");
    let hiccups = homes.hiccups(time).map(|hiccup| match hiccup {
        Hiccup::Failed => "failed request",
        Hiccup::Slow => "slow request",
    });
    outages.chain(resets).chain(hiccups).collect()
}
