//! The results of a day, as Markdown tables.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use hearth_sim::chain::SlashablePair;
use hearth_types::{Duty, DutyKind, ForkName, Slot};

use super::duties::KINDS;
use super::rates;
use super::single_client::ClientLoss;

/// What was due on a day, and what was lost.
#[derive(Debug)]
pub struct Report {
    pub(super) seed: u64,
    pub(super) fork: ForkName,
    pub(super) due: Vec<Duty>,
    /// The duties for which only three operators were healthy.
    pub(super) due_in_outages: Vec<Duty>,
    pub(super) losses: Vec<Loss>,
    /// The losses of a single validator client in each home.
    pub(super) single_clients: Vec<Vec<ClientLoss>>,
    pub(super) slashable_pairs: Vec<SlashablePair>,
    /// The slots in which an operator didn't sign although it counted as healthy.
    pub(super) slow_recoveries: Vec<Slot>,
}

/// A duty that wasn't on chain at its deadline.
#[derive(Debug)]
pub(super) struct Loss {
    pub(super) duty: Duty,
    /// Whether the simulated chain accepted it later. A real one may have done so too.
    pub(super) is_late: bool,
    pub(super) cause: Cause,
}

#[derive(Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(super) struct Cause {
    /// The signer's rule that requires the loss. There are none before Izar.
    pub(super) rule: Option<&'static str>,
    /// The faults between the duty's start and its deadline. They needn't all have mattered.
    pub(super) faults: BTreeSet<&'static str>,
    /// What the nodes reported.
    pub(super) reasons: BTreeSet<String>,
}

impl Report {
    /// The number of duties of this kind.
    pub fn due(&self, kind: DutyKind) -> usize {
        self.due.iter().filter(|duty| duty.kind == kind).count()
    }

    /// How many of them weren't on chain in time.
    pub fn lost(&self, kind: DutyKind) -> usize {
        self.losses_of(kind).count()
    }

    /// How many of those were lost although the signer's rules allowed them.
    pub fn lost_beyond_rules(&self, kind: DutyKind) -> usize {
        self.losses_of(kind).filter(|loss| loss.cause.rule.is_none()).count()
    }

    /// Panics if anything slashable was signed, or if an operator needed longer to recover than the
    /// schedule allows for.
    pub fn assert_safe_and_recovered(&self) {
        assert_eq!(self.slashable_pairs, [], "seed {}", self.seed);
        assert_eq!(self.slow_recoveries, [], "seed {}: a healthy operator didn't sign", self.seed);
    }

    fn losses_of(&self, kind: DutyKind) -> impl Iterator<Item = &Loss> {
        self.losses.iter().filter(move |loss| loss.duty.kind == kind)
    }

    fn write_totals(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(
            f,
            "| Duty | Due | With an operator out | Lost | Of those, only late | On time \
             | Lost by a single client | The same without its power cut |"
        )?;
        writeln!(f, "| --- |{}", " ---: |".repeat(7))?;

        for (kind, name) in KINDS.into_iter().filter(|(kind, _)| self.due(*kind) > 0) {
            let due = self.due(kind);
            let in_outages = self.due_in_outages.iter().filter(|duty| duty.kind == kind).count();
            let lost = self.lost(kind);
            let late = self.losses_of(kind).filter(|loss| loss.is_late).count();
            let on_time = 100.0 * (due - lost) as f64 / due as f64;
            let single = self.summarize_clients(|loss| loss.kind == kind);
            let powered = self.summarize_clients(|loss| loss.kind == kind && !loss.is_in_power_cut);
            writeln!(
                f,
                "| {name} | {due} | {in_outages} | {lost} | {late} | {on_time:.2}% | {single} \
                 | {powered} |"
            )?;
        }
        Ok(())
    }

    /// The mean and the range of the single clients' losses.
    fn summarize_clients(&self, counts: impl Fn(&&ClientLoss) -> bool) -> String {
        let lost = self.single_clients.iter().map(|losses| losses.iter().filter(&counts).count());
        let mean = lost.clone().sum::<usize>() as f64 / self.single_clients.len() as f64;
        let fewest = lost.clone().min().unwrap_or_default();
        format!("{mean:.1} ({fewest} to {})", lost.max().unwrap_or_default())
    }

    fn write_causes(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(
            f,
            "| Duty | Lost | Signer's rule | Faults at the time | The nodes reported | Slots |"
        )?;
        writeln!(f, "| --- | ---: | --- | --- | --- | --- |")?;

        for (kind, name) in KINDS {
            let mut slots_by_cause: BTreeMap<&Cause, Vec<Slot>> = BTreeMap::new();
            for loss in self.losses_of(kind) {
                slots_by_cause.entry(&loss.cause).or_default().push(loss.duty.slot);
            }
            for (Cause { rule, faults, reasons }, slots) in slots_by_cause {
                let lost = slots.len();
                let [rule, faults, reasons, slots] =
                    [list(rule), list(faults), list(reasons), list(slots)];
                writeln!(f, "| {name} | {lost} | {rule} | {faults} | {reasons} | {slots} |")?;
            }
        }
        Ok(())
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "Seed {}. This is a model, with these assumptions:\n", self.seed)?;
        for assumption in rates::describe(self.fork) {
            writeln!(f, "- {assumption}")?;
        }

        writeln!(f, "\nSlashable pairs: {}\n", self.slashable_pairs.len())?;
        self.write_totals(f)?;
        writeln!(f)?;
        self.write_causes(f)
    }
}

fn list(items: impl IntoIterator<Item = impl ToString>) -> String {
    let items = Vec::from_iter(items.into_iter().map(|item| item.to_string()));
    if items.is_empty() { "none".to_owned() } else { items.join(", ") }
}
