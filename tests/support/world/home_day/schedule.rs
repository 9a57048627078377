//! Draws the day's outages and connection resets from a seed. Times are in milliseconds since
//! genesis.
//!
//! An operator is *healthy* if its node is running, its beacon node is working, and it has had time
//! to recover from its last outage. At most one operator is unhealthy at a time. Resets, lost
//! packets and hiccups hit healthy operators too, even while another one is out.

use std::ops::Range;

use rand::RngExt as _;
use rand::seq::SliceRandom as _;
use rand_chacha::ChaCha8Rng;

use super::Change;
use super::rates::{
    DAY, POWER_CUT_MS, POWER_CUT_NOTICED_MS, RECONNECT_MS, RESETS_PER_DAY, RESTART_MS, SLOT_MS,
    STALL_MS, STALL_RECOVERY_MS, STALLS_PER_DAY, START_RECOVERY_MS, SYNC_AFTER_POWER_CUT_MS,
    SYNC_AFTER_RESTART_MS,
};
use crate::bad_day::OPERATORS;

const DAY_MS: Range<u64> = DAY.start * SLOT_MS..DAY.end * SLOT_MS;

#[derive(Debug)]
pub(super) struct Schedule {
    pub(super) outages: Vec<Outage>,
    pub(super) resets: Vec<Reset>,
}

/// A time in which an operator has no working beacon node.
#[derive(Clone, Debug)]
pub(super) struct Outage {
    pub(super) operator: usize,
    pub(super) kind: OutageKind,
    pub(super) during: Range<u64>,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum OutageKind {
    Stall,
    Restart,
    PowerCut,
}

impl OutageKind {
    const fn recovery_ms(self) -> u64 {
        match self {
            Self::Stall => STALL_RECOVERY_MS,
            Self::Restart | Self::PowerCut => START_RECOVERY_MS,
        }
    }
}

/// A time in which two operators have no connection.
#[derive(Debug)]
pub(super) struct Reset {
    /// The lower position comes first.
    pub(super) pair: [usize; 2],
    pub(super) during: Range<u64>,
}

impl Schedule {
    pub(super) fn draw(rng: &mut ChaCha8Rng) -> Self {
        Self { outages: draw_outages(rng), resets: draw_resets(rng) }
    }

    /// Everything that a runner has to apply, in order.
    pub(super) fn changes(&self) -> Vec<(u64, Change)> {
        let mut changes = Vec::new();
        for Outage { operator, kind, during } in self.outages.iter().cloned() {
            changes.push((during.start, Change::ClientsFail(operator)));
            changes.push((during.end, Change::ClientsRecover(operator)));

            let (off_ms, noticed_after_ms) = match kind {
                OutageKind::Stall => continue,
                OutageKind::Restart => (RESTART_MS, 0),
                OutageKind::PowerCut => (POWER_CUT_MS, POWER_CUT_NOTICED_MS),
            };
            changes.push((during.start, Change::Stop { operator, noticed_after_ms }));
            changes.push((during.start + off_ms, Change::Start(operator)));
        }
        for Reset { pair, during } in &self.resets {
            changes.push((during.start, Change::Disconnect(*pair)));
            changes.push((during.end, Change::Reconnect(*pair)));
        }
        changes.sort();
        changes
    }

    /// The outages that leave an operator unhealthy at some point in this time.
    pub(super) fn unhealthy(&self, time: &Range<u64>) -> impl Iterator<Item = &Outage> {
        self.outages.iter().filter(|outage| {
            overlaps(&(outage.during.start..outage.during.end + outage.kind.recovery_ms()), time)
        })
    }

    /// The resets that overlap with this time.
    pub(super) fn resets(&self, time: &Range<u64>) -> impl Iterator<Item = &Reset> {
        self.resets.iter().filter(|reset| overlaps(&reset.during, time))
    }
}

const fn overlaps(one: &Range<u64>, other: &Range<u64>) -> bool {
    one.start < other.end && other.start < one.end
}

/// Puts all outages in a random order, and spreads the rest of the day between them.
fn draw_outages(rng: &mut ChaCha8Rng) -> Vec<Outage> {
    let mut lengths = Vec::new();
    for operator in 0..OPERATORS {
        lengths.push((operator, OutageKind::Restart, RESTART_MS + SYNC_AFTER_RESTART_MS));
        lengths.push((operator, OutageKind::PowerCut, POWER_CUT_MS + SYNC_AFTER_POWER_CUT_MS));
        for _ in 0..STALLS_PER_DAY {
            lengths.push((operator, OutageKind::Stall, rng.random_range(STALL_MS)));
        }
    }
    lengths.shuffle(rng);

    let unhealthy_ms: u64 =
        lengths.iter().map(|(_, kind, length_ms)| length_ms + kind.recovery_ms()).sum();
    let calm_ms = DAY_MS.end - DAY_MS.start - unhealthy_ms;
    let mut calm_before = Vec::from_iter(lengths.iter().map(|_| rng.random_range(0..calm_ms)));
    calm_before.sort_unstable();

    let mut outages = Vec::new();
    let mut unhealthy_before_ms = 0;
    for ((operator, kind, length_ms), calm_before_ms) in lengths.into_iter().zip(calm_before) {
        let start = DAY_MS.start + calm_before_ms + unhealthy_before_ms;
        outages.push(Outage { operator, kind, during: start..start + length_ms });
        unhealthy_before_ms += length_ms + kind.recovery_ms();
    }
    outages
}

/// Gives each pair one reset in each equal part of the day.
fn draw_resets(rng: &mut ChaCha8Rng) -> Vec<Reset> {
    let part_ms = (DAY_MS.end - DAY_MS.start) / RESETS_PER_DAY as u64;
    let pairs = (0..OPERATORS).flat_map(|higher| (0..higher).map(move |lower| [lower, higher]));

    let mut resets = Vec::new();
    for pair in pairs {
        for part in 0..RESETS_PER_DAY as u64 {
            let length_ms = rng.random_range(RECONNECT_MS);
            let start = DAY_MS.start + part * part_ms + rng.random_range(0..part_ms - length_ms);
            resets.push(Reset { pair, during: start..start + length_ms });
        }
    }
    resets
}

#[cfg(test)]
mod tests {
    use rand::SeedableRng as _;

    use super::*;

    #[test]
    fn every_operator_has_its_outages_and_never_at_the_same_time_as_another() {
        for seed in 0..20 {
            let schedule = Schedule::draw(&mut ChaCha8Rng::seed_from_u64(seed));
            for Outage { kind, during, .. } in &schedule.outages {
                assert!(DAY_MS.contains(&during.start) && DAY_MS.contains(&during.end));
                let until_recovered = during.start..during.end + kind.recovery_ms();
                assert_eq!(schedule.unhealthy(&until_recovered).count(), 1, "seed {seed}");
            }

            for operator in 0..OPERATORS {
                let count = |kind| {
                    let outages = schedule.outages.iter();
                    outages.filter(|it| it.operator == operator && it.kind == kind).count()
                };
                let kinds = [OutageKind::Stall, OutageKind::Restart, OutageKind::PowerCut];
                assert_eq!(kinds.map(count), [12, 1, 1], "seed {seed}");
            }
        }
    }
}
