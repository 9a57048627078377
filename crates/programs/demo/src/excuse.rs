//! Decides in which slots the operators can't be expected to sign. A missed duty in any other slot
//! fails the demo.
//!
//! Only the protocol's own waits and *requested outages* are excuses. An outage is requested if the
//! user or the demo's options stopped the operator. A node that starts slowly or crashes has none.

use std::collections::BTreeSet;
use std::fmt;

use hearth_types::Slot;

/// Epochs that an SSV operator waits after its first start, in case its key is running elsewhere.
const COMMITTEE_WAIT_EPOCHS: u64 = 2;
/// Slots in which a node sends no consensus votes: the one of its start, and the next (ADR 12).
const SLOTS_WITHOUT_VOTES: u64 = 2;

/// The reason why no duty is expected in a slot.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Excuse {
    /// The operators of an SSV committee are still in the wait after their first start.
    CommitteeWait,
    /// It's the first slot in which they may sign, so they couldn't prepare for it.
    FirstSlot,
    /// It's the last slot before Izar, whose attestations no block can include.
    BeforeIzar,
    /// It's Izar's first slot, whose duties were only drawn as it began.
    AtIzar,
    /// Requested outages left too few operators.
    Outages { available: usize, threshold: usize },
}

impl fmt::Display for Excuse {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::CommitteeWait => {
                write!(f, "new SSV operators wait {COMMITTEE_WAIT_EPOCHS} epochs before they sign")
            }
            Self::FirstSlot => f.write_str("the operators couldn't prepare for their first slot"),
            Self::BeforeIzar => f.write_str("Izar's blocks can't include BLS attestations"),
            Self::AtIzar => f.write_str("nobody knows the duties of Izar's first slot in advance"),
            Self::Outages { available, threshold } => write!(
                f,
                "{available} operators were online, but {threshold} are needed. The others were \
                 stopped on request, or had just restarted"
            ),
        }
    }
}

/// The slots in which a request kept one operator from voting.
#[derive(Clone, Copy, Debug)]
struct Outage {
    operator: u8,
    from: Slot,
    /// The first slot after the outage. `None` until the operator is restarted.
    until: Option<Slot>,
}

impl Outage {
    fn covers(&self, slot: Slot) -> bool {
        self.from <= slot && self.until.is_none_or(|until| slot < until)
    }
}

/// The excuses of one demo run.
#[derive(Clone, Debug)]
pub(crate) struct Excuses {
    operators: usize,
    threshold: usize,
    /// The first slot in which the operators may sign.
    first_slot: Slot,
    /// The most slots that a restart may take. A slower node has no excuse for the rest.
    restart_slots: u64,
    /// The first slot of Izar.
    izar: Option<Slot>,
    outages: Vec<Outage>,
}

impl Excuses {
    /// Creates the excuses of an Obol cluster, whose nodes may take `restart_slots` to restart.
    pub(crate) const fn new(operators: usize, threshold: usize, restart_slots: u64) -> Self {
        Self {
            operators,
            threshold,
            first_slot: Slot::new(0),
            restart_slots,
            izar: None,
            outages: Vec::new(),
        }
    }

    /// Adds the wait of an SSV committee. A restart may repeat it, from the end of that epoch.
    pub(crate) const fn with_committee_wait(mut self, slots_per_epoch: u64) -> Self {
        self.first_slot = Slot::new(COMMITTEE_WAIT_EPOCHS * slots_per_epoch);
        self.restart_slots += (COMMITTEE_WAIT_EPOCHS + 1) * slots_per_epoch;
        self
    }

    pub(crate) const fn with_izar(mut self, first_slot: Slot) -> Self {
        self.izar = Some(first_slot);
        self
    }

    /// Records that an operator was stopped on request in `slot`.
    pub(crate) fn stopped(&mut self, operator: u8, slot: Slot) {
        self.outages.push(Outage { operator, from: slot, until: None });
    }

    /// Records that a new process was started for an operator in `slot`.
    pub(crate) fn restarted(&mut self, operator: u8, slot: Slot) {
        self.end_outages(operator, slot.saturating_add(self.restart_slots));
    }

    /// Records that an operator reported in `slot` that it's ready.
    pub(crate) fn ready(&mut self, operator: u8, slot: Slot) {
        self.end_outages(operator, slot);
    }

    /// Ends an operator's outages once it can vote again, assuming that it's ready in `ready_in`.
    /// This never extends an outage.
    fn end_outages(&mut self, operator: u8, ready_in: Slot) {
        let votes_from = ready_in.saturating_add(SLOTS_WITHOUT_VOTES);
        for outage in self.outages.iter_mut().filter(|outage| outage.operator == operator) {
            outage.until = Some(outage.until.map_or(votes_from, |until| until.min(votes_from)));
        }
    }

    /// The excuse for missing the duties of `slot`, if there is one.
    pub(crate) fn of(&self, slot: Slot) -> Option<Excuse> {
        if slot < self.first_slot {
            return Some(Excuse::CommitteeWait);
        }
        if slot == self.first_slot {
            return Some(Excuse::FirstSlot);
        }
        if self.izar == Some(slot.next()) {
            return Some(Excuse::BeforeIzar);
        }
        if self.izar == Some(slot) {
            return Some(Excuse::AtIzar);
        }

        let outages = self.outages.iter().filter(|outage| outage.covers(slot));
        let absent: BTreeSet<u8> = outages.map(|outage| outage.operator).collect();
        let available = self.operators.saturating_sub(absent.len());
        if available < self.threshold {
            return Some(Excuse::Outages { available, threshold: self.threshold });
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use rand::RngExt;

    use super::*;

    const RESTART_SLOTS: u64 = 5;

    fn cluster() -> Excuses {
        Excuses::new(4, 3, RESTART_SLOTS)
    }

    fn excused_slots(excuses: &Excuses) -> Vec<u64> {
        (0..30).filter(|slot| excuses.of(Slot::new(*slot)).is_some()).collect()
    }

    #[test]
    fn slow_first_start_is_no_excuse() {
        let mut excuses = cluster();
        for operator in 1..=4 {
            excuses.ready(operator, Slot::new(5));
        }
        assert_eq!(excused_slots(&excuses), [0]);
    }

    #[test]
    fn committee_is_excused_for_its_wait_and_its_first_slot() {
        let excuses = cluster().with_committee_wait(2);
        assert_eq!(excused_slots(&excuses), [0, 1, 2, 3, 4]);
        assert_eq!(excuses.of(Slot::new(3)), Some(Excuse::CommitteeWait));
        assert_eq!(excuses.of(Slot::new(4)), Some(Excuse::FirstSlot));
    }

    #[test]
    fn outage_lasts_until_the_restarted_operator_can_vote() {
        let mut excuses = cluster();
        excuses.stopped(1, Slot::new(2));
        excuses.stopped(2, Slot::new(4));
        excuses.restarted(2, Slot::new(6));
        excuses.ready(2, Slot::new(7));
        assert_eq!(excused_slots(&excuses), [0, 4, 5, 6, 7, 8]);
    }

    #[test]
    fn restart_that_never_finishes_is_only_excused_for_a_while() {
        let mut excuses = cluster();
        excuses.stopped(1, Slot::new(2));
        excuses.stopped(2, Slot::new(4));
        excuses.restarted(2, Slot::new(6));
        assert_eq!(excused_slots(&excuses).last(), Some(&12));
    }

    /// Compares the excuses with a model that follows each operator from slot to slot.
    #[test]
    fn slot_is_excused_exactly_if_requests_leave_too_few_voters() {
        for seed in 0..200 {
            let mut rng = crate::seeded_rng(seed);
            let mut excuses = cluster();
            // For each operator: whether it's stopped, and the slot from which it votes.
            let mut model = [(false, 0); 4];
            let mut expected = vec![0];

            for slot in 1..30 {
                for (operator, (is_stopped, votes_from)) in (1..).zip(&mut model) {
                    if *is_stopped && rng.random_bool(0.4) {
                        excuses.restarted(operator, Slot::new(slot));
                        *is_stopped = false;
                        *votes_from = slot + RESTART_SLOTS + 2;
                    } else if !*is_stopped && rng.random_bool(0.15) {
                        excuses.stopped(operator, Slot::new(slot));
                        *is_stopped = true;
                    } else if !*is_stopped && rng.random_bool(0.3) {
                        excuses.ready(operator, Slot::new(slot));
                        *votes_from = (slot + 2).min(*votes_from);
                    }
                }
                let voters = model.iter().filter(|(is_stopped, from)| !is_stopped && slot >= *from);
                if voters.count() < 3 {
                    expected.push(slot);
                }
            }
            assert_eq!(excused_slots(&excuses), expected, "seed {seed}");
        }
    }
}
