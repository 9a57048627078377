//! Runs the test: moves the clock, causes events, and counts duties.

use std::collections::BTreeMap;
use std::io::Write;
use std::path::Path;
use std::time::Instant;

use anyhow::Result;
use hearth_types::{Slot, UnixMillis};

use crate::causes::{Alerts, Facts, Fault, SIGNING_THRESHOLD};
use crate::events::{DAY_MS, Event, HOUR_MS, MINUTE_MS, Turn, plan};
use crate::node::NodeOrder;
use crate::protocol::Protocol;
use crate::sample::Sample;
use crate::webhook::Message;
use crate::world::{NAMES, SLOT_MS, World};
use crate::{clock, report};

/// Files that a node writes without syncing. After a power cut they can be empty.
pub(crate) const UNSYNCED: &[&str] = &["charon-enr-private-key.lock"];

/// Time after a start until a node signs, if all others are there.
const SOON_MS: u64 = 10 * MINUTE_MS;
/// The same if not all are, or all were away together: two epochs and the rest of the current one.
const LATE_MS: u64 = 3 * HOUR_MS;
/// Time after each event with short steps of the clock, because nodes connect in several steps.
const SETTLING_MS: u64 = MINUTE_MS;
const SETTLING_HOP_MS: u64 = 1_000;
/// Longest step of the clock while that of an operator is wrong. Their node has its duties at other
/// times, and must not skip a slot.
const WRONG_CLOCK_HOP_MS: u64 = SLOT_MS;
/// Time within which an alert or the daily digest must report a lost duty.
const REPORTED_WITHIN_MS: u64 = 26 * HOUR_MS;

#[derive(Clone, Debug)]
pub(crate) struct Options {
    pub(crate) protocol: Protocol,
    pub(crate) hours: u64,
    pub(crate) seed: u64,
    pub(crate) validators: u32,
    pub(crate) empty_unsynced: bool,
}

impl Options {
    /// Time between two samples: a day, or half of a shorter run.
    pub(crate) fn day_ms(&self) -> u64 {
        DAY_MS.min(self.hours * HOUR_MS / 2)
    }
}

/// Duties of validators.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Duties {
    pub(crate) due: usize,
    pub(crate) done: usize,
    /// Lost because too few operators were online.
    pub(crate) too_few: usize,
    /// Lost because an operator waited after a start for slashing protection.
    pub(crate) waits: usize,
    pub(crate) unexplained: usize,
}

/// Result of a run.
#[derive(Debug, Default)]
pub(crate) struct Outcome {
    pub(crate) duties: Duties,
    pub(crate) events: BTreeMap<Event, u32>,
    /// Samples by operator.
    pub(crate) samples: Vec<Vec<Sample>>,
    pub(crate) slashable: usize,
    pub(crate) faults: Vec<Fault>,
    pub(crate) counts: BTreeMap<&'static str, crate::causes::Count>,
}

pub(crate) struct Soak {
    options: Options,
    world: World,
    genesis_ms: u64,
    turns: std::iter::Peekable<std::vec::IntoIter<Turn>>,
    facts: Vec<Facts>,
    /// Operators whose disk does not respond.
    frozen: Vec<bool>,
    alerts: Alerts,
    /// Fewest operators that were online, and that could sign, while the votes of a slot were due.
    able: BTreeMap<Slot, (usize, usize)>,
    counted: Slot,
    /// Times of lost duties that no message has reported yet.
    unreported: Vec<u64>,
    /// Faults that are not printed yet.
    faults: Vec<Fault>,
    outcome: Outcome,
}

impl Soak {
    pub(crate) fn new(folder: &Path, options: Options) -> Result<Self> {
        let world = World::new(folder, options.protocol, options.validators)?;
        let genesis_ms = world.spec.slot_start(Slot::new(0)).get();
        let operators = world.operators.len();
        // A committee reads its validators from blocks, and then waits as after a start.
        let changed_ms = if options.protocol == Protocol::Ssv { genesis_ms } else { 0 };
        let facts = Facts {
            changed_ms,
            interrupted_ms: changed_ms,
            awake: true,
            sees_chain: true,
            clock_right: true,
            started_ms: genesis_ms,
            ..Facts::default()
        };
        Ok(Self {
            turns: plan(options.seed, operators, options.hours * HOUR_MS).into_iter().peekable(),
            world,
            genesis_ms,
            facts: vec![facts; operators],
            frozen: vec![false; operators],
            alerts: Alerts::new(options.protocol),
            able: BTreeMap::new(),
            counted: Slot::new(0),
            unreported: Vec::new(),
            faults: Vec::new(),
            outcome: Outcome { samples: vec![Vec::new(); operators], ..Outcome::default() },
            options,
        })
    }

    /// Runs the test to its end. Writes a line for each day.
    pub(crate) fn run(mut self, out: &mut impl Write) -> Result<Outcome> {
        let started = Instant::now();
        let end = self.genesis_ms + self.options.hours * HOUR_MS;
        let day = self.options.day_ms();
        let mut next_day = self.genesis_ms + day;
        while clock::now().get() < end {
            let now = clock::now().get();
            let next_turn = self.turns.peek().map_or(end, |turn| self.genesis_ms + turn.at_ms);
            let can_sign = self.online().count() >= SIGNING_THRESHOLD;
            let settling =
                self.facts.iter().any(|operator| now < operator.interrupted_ms + SETTLING_MS);
            let is_clock_wrong = self.facts.iter().any(|operator| !operator.clock_right);
            let hop = self
                .world
                .next_hop(can_sign)
                .min(if is_clock_wrong { WRONG_CLOCK_HOP_MS } else { u64::MAX })
                .min(if settling { SETTLING_HOP_MS } else { u64::MAX })
                .min(next_turn.saturating_sub(now).max(1));
            self.advance(hop)?;
            self.report_faults(out)?;
            while let Some(turn) =
                self.turns.next_if(|turn| self.genesis_ms + turn.at_ms <= clock::now().get())
            {
                self.take(turn, out)?;
            }
            if clock::now().get() >= next_day {
                next_day += day;
                self.sample()?;
                self.report_faults(out)?;
                report::day(
                    out,
                    &self.outcome,
                    started.elapsed(),
                    clock::now().get() - self.genesis_ms,
                )?;
            }
        }
        if self.outcome.duties.done == 0 {
            self.outcome.faults.push(Fault { at_ms: end, text: "no duty was done".into() });
        }
        for operator in &self.world.operators {
            let panics = operator.logged_panics()?.into_iter();
            self.outcome.faults.extend(panics.map(|text| Fault { at_ms: end, text }));
        }
        self.outcome.slashable = self.world.chain.lock().slashable_pairs().len();
        self.outcome.counts = std::mem::take(&mut self.alerts.counts);
        Ok(self.outcome)
    }

    /// Writes each fault as soon as it is found.
    fn report_faults(&mut self, out: &mut impl Write) -> Result<()> {
        for fault in self.alerts.faults.drain(..).chain(self.faults.drain(..)) {
            report::fault(out, &fault, "! ")?;
            self.outcome.faults.push(fault);
        }
        Ok(())
    }

    fn advance(&mut self, hop: u64) -> Result<()> {
        self.world.advance(hop)?;
        let now_ms = clock::now().get();
        let messages = self.world.phones.take();
        self.alerts.check(&self.facts, now_ms, &messages);
        self.count_duties(now_ms, &messages);
        Ok(())
    }

    fn take(&mut self, turn: Turn, out: &mut impl Write) -> Result<()> {
        report::turn(out, &turn)?;
        let Turn { operator: position, event, begins, .. } = turn;
        if begins {
            *self.outcome.events.entry(event).or_default() += 1;
        }
        if event == Event::Away && begins {
            self.world.turn_off(position)?;
        }
        let now_ms = clock::now().get();
        let (Some(operator), Some(facts), Some(frozen), Some(beacon_node)) = (
            self.world.operators.get_mut(position),
            self.facts.get_mut(position),
            self.frozen.get_mut(position),
            self.world.beacon_nodes.get_mut(position),
        ) else {
            return Ok(());
        };
        match (event, begins) {
            (Event::PowerCut, true) => {
                operator.cut_power(if self.options.empty_unsynced { UNSYNCED } else { &[] })?;
                facts.checks_lock = self.options.empty_unsynced;
            }
            (Event::Away, true) => facts.checks_lock = false,
            (Event::PowerCut | Event::Away, false) => {
                operator.start()?;
                facts.started_ms = now_ms;
            }
            (Event::Sleep, true) => operator.sleep()?,
            (Event::Sleep, false) => operator.wake()?,
            (Event::SlowDisk, _) => {
                operator.freeze(begins)?;
                *frozen = begins;
            }
            (Event::RouterRestart, true) => operator.cut_connections()?,
            (Event::RouterRestart, false) => {}
            (Event::BeaconNodeRestart, true) => beacon_node.stop()?,
            (Event::BeaconNodeRestart, false) => beacon_node.restart()?,
            (Event::ClockStep, _) => {
                let ms = if begins { 2 * MINUTE_MS as i64 } else { 0 };
                operator.order(NodeOrder::PutAhead { ms })?;
            }
        }
        match event {
            Event::PowerCut | Event::Away | Event::Sleep => {
                facts.awake = !begins;
                facts.returned_ms = now_ms;
                if begins {
                    facts.left_ms = now_ms;
                }
            }
            Event::BeaconNodeRestart => facts.sees_chain = !begins,
            Event::ClockStep => {
                facts.clock_right = !begins;
                facts.corrected_ms = (!begins).then_some(now_ms);
            }
            Event::SlowDisk | Event::RouterRestart => {}
        }
        let may_cause_wait = match event {
            Event::SlowDisk | Event::RouterRestart => false,
            // An operator of SSV Network still hears its committee.
            Event::BeaconNodeRestart => self.options.protocol == Protocol::Obol,
            Event::PowerCut | Event::Away | Event::Sleep | Event::ClockStep => true,
        };
        if may_cause_wait {
            facts.changed_ms = now_ms;
        }
        facts.interrupted_ms = now_ms;
        self.world.settle()
    }

    /// Operators that can sign, apart from waits after a start.
    fn online(&self) -> impl Iterator<Item = &Facts> {
        let online = |(operator, frozen): &(&Facts, &bool)| {
            operator.awake && operator.sees_chain && operator.clock_right && !**frozen
        };
        self.facts.iter().zip(&self.frozen).filter(online).map(|(operator, _)| operator)
    }

    /// Whether each operator has returned after a complete epoch without a duty, and may still
    /// wait. Then none has watched the others.
    fn were_away_together(&self, now_ms: u64) -> bool {
        let spec = &self.world.spec;
        let epoch_at = |ms| spec.epoch_of(spec.slot_at(UnixMillis::new(ms)).unwrap_or_default());
        self.facts.iter().all(|operator| {
            epoch_at(operator.returned_ms) > epoch_at(operator.signed_ms).next()
                && now_ms < operator.returned_ms + LATE_MS
        })
    }

    /// Counts the votes of slots whose blocks exist.
    fn count_duties(&mut self, now_ms: u64, messages: &[Message]) {
        let Some(slot) = self.world.spec.slot_at(clock::now()) else { return };
        let count = self.online().count();
        // Only the operators of a cluster exchange their signing histories.
        let are_sure = self.options.protocol == Protocol::Obol
            && count == self.facts.len()
            && !self.were_away_together(now_ms);
        let wait = if are_sure { SOON_MS } else { LATE_MS };
        // After a restart of the router or a slow disk, slashing protection needs no wait.
        let is_able = |operator: &&Facts| {
            now_ms >= operator.interrupted_ms + SOON_MS && now_ms >= operator.changed_ms + wait
        };
        let able = self.online().filter(is_able).count();
        let fewest = self.able.entry(slot).or_insert((count, able));
        *fewest = (fewest.0.min(count), fewest.1.min(able));

        while self.counted.get() + 2 < slot.get() {
            let (due, done) = self.world.votes(self.counted);
            let (online, able) = self.able.remove(&self.counted).unwrap_or_default();
            if done > 0 {
                let at_ms = self.world.spec.slot_start(self.counted).get();
                let signs = |operator: &&mut Facts| {
                    operator.awake
                        && operator.sees_chain
                        && now_ms >= operator.interrupted_ms + wait
                };
                self.facts.iter_mut().filter(signs).for_each(|operator| operator.signed_ms = at_ms);
            }
            let duties = &mut self.outcome.duties;
            let lost = due - done;
            duties.due += due;
            duties.done += done;
            if lost > 0 {
                self.facts.iter_mut().for_each(|operator| operator.lost_ms = now_ms);
                // While all operators are online, a planned wait needs no message.
                let is_planned = online == self.facts.len() && able < SIGNING_THRESHOLD;
                self.unreported.extend((!is_planned).then_some(now_ms));
                let reason = match (online < SIGNING_THRESHOLD, able < SIGNING_THRESHOLD) {
                    (true, _) => &mut duties.too_few,
                    (_, true) => &mut duties.waits,
                    _ => {
                        let text = format!(
                            "{lost} duties of slot {} were lost without a reason",
                            self.counted
                        );
                        self.faults.push(Fault { at_ms: now_ms, text });
                        &mut duties.unexplained
                    }
                };
                *reason += lost;
            }
            self.counted = self.counted.next();
        }
        if self.alerts.report_losses(&self.facts) || messages.iter().any(is_digest_with_losses) {
            self.unreported.clear();
        }
        let late =
            self.unreported.iter().filter(|lost| now_ms - **lost > REPORTED_WITHIN_MS).count();
        if late > 0 {
            self.unreported.clear();
            let text = format!("no message reported the lost duties of {late} slots");
            self.faults.push(Fault { at_ms: now_ms, text });
        }
    }

    fn sample(&mut self) -> Result<()> {
        let now_ms = clock::now().get();
        let day = (now_ms - self.genesis_ms) / self.options.day_ms();
        // Right after an event, a node can still have connections whose loss it has not noticed.
        let is_settled =
            self.facts.iter().all(|operator| now_ms >= operator.interrupted_ms + SETTLING_MS);
        let operators = self.world.operators.iter_mut().zip(&self.facts);
        for ((operator, facts), samples) in operators.zip(&mut self.outcome.samples) {
            if let Some(process) = operator.awake() {
                let tasks = operator.tasks()?;
                let connections = operator.connections()?;
                let process = (process, now_ms.saturating_sub(facts.started_ms));
                let first = samples.first().map_or(connections, |first| first.connections);
                if is_settled && connections.exceed_need(first, self.options.protocol) {
                    let text = format!(
                        "{} has too many connections: {connections}",
                        operator.start.nickname
                    );
                    self.faults.push(Fault { at_ms: now_ms, text });
                }
                samples.push(Sample::measure(
                    process,
                    day,
                    &operator.start.folder,
                    (tasks, connections),
                )?);
            }
        }
        Ok(())
    }
}

/// Whether a message is a daily digest that shows missed duties, such as `99.7 % of the duties`.
fn is_digest_with_losses(message: &Message) -> bool {
    message.state == "digest"
        && message.message.contains(" % ")
        && !message.message.contains("100.0 % ")
}

/// Name of an operator.
pub(crate) fn name(position: usize) -> &'static str {
    NAMES.get(position).copied().unwrap_or_default()
}
