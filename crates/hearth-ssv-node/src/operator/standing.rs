//! Standing of the operator: which validators it has, and whether it may send.

use std::collections::{BTreeMap, BTreeSet};

use hearth_runtime::DriverError;
use hearth_signer_process::{EndEpoch, Held, HeldShare, Hold, StoreGap};
use hearth_slashing::{Gap, HistoryGap};
use hearth_ssv::OperatorId;
use hearth_ssv_duties::{Committee, Input};
use hearth_text::text;
use hearth_types::{Epoch, ExecutionAddress, Slot, ValidatorPubkey};

use super::{Operator, Surroundings};

/// Epochs for which duties continue after the newest block of the registry. An owner waits that long after a removal.
const BLIND_EPOCHS: u64 = 2;
/// The same at least, in slots. On a test chain, two epochs can pass before a block is read.
const MIN_BLIND_SLOTS: u64 = 8;

/// Part of the registry that concerns this operator.
#[derive(Clone, Debug, Default)]
pub struct Roster {
    /// Its number and account. `None`: it is not registered.
    pub me: Option<(OperatorId, ExecutionAddress)>,
    /// Its committees.
    pub committees: Vec<Committee>,
    /// Its key shares.
    pub shares: BTreeMap<ValidatorPubkey, HeldShare>,
}

/// Result of a read of the registry.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Reading {
    /// Many blocks are missing. This percentage is read.
    Behind(u64),
    /// All blocks are read. The newest one of the execution client has this slot.
    Current(Slot),
    /// The execution client has failed.
    Failed(String),
    /// Events are missing, so nothing of the registry counts.
    Gap(String),
}

/// All that decides whether duties begin.
pub(crate) struct Standing {
    pub(crate) roster: Roster,
    pub(crate) reading: Reading,
    /// Whether the registry is complete and recent.
    pub(crate) is_read: bool,
    /// Validators that the signer cannot sign for, or that another runner has.
    pub(crate) left_out: BTreeSet<ValidatorPubkey>,
    pub(crate) gap: Option<Gap>,
    /// Reason why the signing history cannot be written.
    pub(crate) unwritten: Option<String>,
    /// Whether the signing history had validators at the start.
    has_past: bool,
    /// Slot of the newest block when the registry was last complete.
    read_in: Option<Slot>,
    /// Latest epoch in which this node would have heard another program with its key.
    in_use: Epoch,
    /// Epoch up to which the signer has the roster. `None`: it lacks the latest one.
    held_in: Option<Epoch>,
    /// Slot of the last review. `None`: something else has changed.
    reviewed: Option<Slot>,
    /// Number of reviews. The rest changes only with one.
    pub(crate) reviews: u64,
}

impl Standing {
    pub(super) fn new((gap, in_use): (Option<Gap>, Epoch)) -> Self {
        Self {
            roster: Roster::default(),
            reading: Reading::Behind(0),
            is_read: false,
            left_out: BTreeSet::new(),
            gap,
            unwritten: None,
            has_past: in_use > Epoch::default(),
            read_in: None,
            in_use,
            held_in: None,
            reviewed: None,
            reviews: 0,
        }
    }

    /// Whether validators may be without their duties until the registry is read.
    pub(crate) fn is_missed(&self) -> bool {
        !self.is_read && (self.has_past || !self.roster.shares.is_empty())
    }

    /// Reason why the registry cannot be read, or is incomplete.
    pub(crate) fn problem(&self) -> Option<String> {
        if let Reading::Failed(error) | Reading::Gap(error) = &self.reading {
            Some(error.clone())
        } else {
            None
        }
    }
}

impl Operator {
    pub(crate) const fn standing(&self) -> &Standing {
        &self.standing
    }

    /// Takes other validators.
    pub fn set_roster(&mut self, roster: Roster, around: &mut impl Surroundings) -> Result<(), DriverError> {
        (self.standing.roster, self.standing.held_in, self.standing.reviewed) = (roster, None, None);
        self.review(around)
    }

    /// Takes the result of a read of the registry.
    pub fn set_reading(&mut self, reading: Reading, around: &mut impl Surroundings) -> Result<(), DriverError> {
        let slot = self.slot(around);
        let reading = match reading {
            Reading::Current(newest) if !self.is_recent(newest, slot) => {
                Reading::Failed(text!("ssvOperator.frozen", slot = newest))
            }
            other => other,
        };
        let standing = &mut self.standing;
        match &reading {
            Reading::Current(newest) => standing.read_in = Some(slot.min(*newest)),
            Reading::Gap(_) => standing.read_in = None,
            Reading::Behind(_) | Reading::Failed(_) => {}
        }
        if let (None, Reading::Failed(error) | Reading::Gap(error)) = (standing.problem(), &reading) {
            tracing::warn!(error, "cannot read registry of SSV Network");
        }
        let stays_current = matches!((&standing.reading, &reading), (Reading::Current(_), Reading::Current(_)));
        if !standing.is_read || (standing.reading != reading && !stays_current) {
            standing.reviewed = None;
        }
        standing.reading = reading;
        self.review(around)
    }

    /// Whether duties in `slot` may rely on a registry whose newest block has the slot `newest`.
    fn is_recent(&self, newest: Slot, slot: Slot) -> bool {
        slot < newest.saturating_add(MIN_BLIND_SLOTS.max(BLIND_EPOCHS * self.spec.slots_per_epoch()))
    }

    /// Waits as after a lost history, also if that cannot be stored.
    pub(super) fn wait(&mut self, gap: Gap) -> Result<(), DriverError> {
        let gap = self.call(StoreGap(gap))?.unwrap_or_else(|_| gap.or_wider(self.standing.gap));
        (self.standing.gap, self.standing.reviewed) = (Some(gap), None);
        Ok(())
    }

    /// Acts on changes of the standing, at least once in each slot.
    pub(super) fn review(&mut self, around: &mut impl Surroundings) -> Result<(), DriverError> {
        let (slot, epoch_slots) = (self.slot(around), self.spec.slots_per_epoch());
        // A clock that is ahead must not raise the fence. The beacon nodes may be an epoch behind.
        let reached = self.spec.epoch_of(slot.min(around.head().saturating_add(epoch_slots)));
        let is_read = self.standing.read_in.is_some_and(|newest| self.is_recent(newest, slot));
        let is_idle = is_read && self.standing.roster.committees.is_empty();
        self.count_time(reached, is_idle || around.hears())?;
        if self.standing.reviewed == Some(slot) {
            return Ok(());
        }
        // The fence must cover all validators, so a gap stays open until they are known.
        let holds = self.standing.held_in != Some(reached) && (is_read || self.standing.gap.is_none());
        let ends_epoch = holds && self.standing.held_in.is_some();
        let committees = if holds { Some(self.hold(reached, around)?) } else { None };
        let may_send = is_read && self.standing.gap.is_none() && self.standing.held_in.is_some();
        // Before any other input, which would begin the duties of this slot.
        self.run(Input::SendsFrom(if may_send { slot } else { Slot::new(u64::MAX) }), around)?;
        if let Some(committees) = committees {
            around.set_committees(&committees);
            self.run(Input::Committees(committees), around)?;
        }
        if ends_epoch {
            around.has_signed(self.call(EndEpoch(reached))?.newest_target);
        }
        let standing = &mut self.standing;
        (standing.is_read, standing.reviewed, standing.reviews) = (is_read, Some(slot), standing.reviews + 1);
        Ok(())
    }

    /// Another program may have signed while this one was stopped, asleep, at a wrong time, or could not hear it.
    fn count_time(&mut self, now: Epoch, would_hear: bool) -> Result<(), DriverError> {
        let Standing { in_use, gap, reviews, .. } = self.standing;
        // A start has no peers for some seconds, which must not lengthen its pause.
        if would_hear || reviews == 0 {
            self.standing.in_use = in_use.max(now);
            if now > in_use.next() {
                self.wait(Gap::new(HistoryGap::Paused, now))?;
            }
        } else if let Some(gap) = gap.filter(|gap| gap.since < now) {
            self.wait(gap.until(now))?;
        }
        Ok(())
    }

    /// Gives the roster to the signer. Returns the committees with the validators that it can sign for.
    fn hold(&mut self, now: Epoch, around: &mut impl Surroundings) -> Result<Vec<Committee>, DriverError> {
        let Roster { mut committees, mut shares, .. } = self.standing.roster.clone();
        let mut left_out = around.claim(shares.keys().copied().collect());
        // The fence stays ahead of the other runner, also for the time after that one has gone.
        let contested = shares.iter_mut().filter(|(validator, _)| left_out.contains(*validator));
        contested.for_each(|(_, share)| share.first = now.saturating_add(2));
        match self.call(Hold { shares, now })? {
            Ok(Held { unusable, gap }) => {
                left_out.extend(unusable);
                let unstored = self.standing.gap.filter(|known| now < known.first_epoch());
                self.standing.gap = gap.or(unstored);
                (self.standing.held_in, self.standing.unwritten) = (Some(now), None);
            }
            Err(error) => {
                tracing::error!(%error, "cannot write signing history");
                (self.standing.held_in, self.standing.unwritten) = (None, Some(error.to_string()));
            }
        }
        for validator in left_out.difference(&self.standing.left_out) {
            tracing::warn!(%validator, "validator left out");
        }
        committees
            .iter_mut()
            .for_each(|committee| committee.validators.retain(|validator, _| !left_out.contains(validator)));
        committees.retain(|committee| !committee.validators.is_empty());
        self.standing.left_out = left_out;
        Ok(committees)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_read_of_the_registry_is_a_problem_only_for_an_operator_that_has_signed() {
        let mut standings = [0, 7].map(|signed| Standing::new((None, Epoch::new(signed))));
        assert_eq!(standings.each_ref().map(Standing::is_missed), [false, true]);
        standings[1].is_read = true;
        assert!(!standings[1].is_missed());
    }
}
