//! Assertions for every simulation.

use std::collections::{BTreeMap, BTreeSet};

use hearth_duties::DutyEvent;
use hearth_sim::chain::DutyCounts;
use hearth_types::{Duty, DutyKind, Slot};

use super::{FEE_RECIPIENT, SignedRoots, World, program_index};

impl World {
    /// Panics with the seed if the chain received a slashable pair.
    pub fn assert_no_slashable_pair(&self) {
        assert!(
            self.chain.slashable_pairs().is_empty(),
            "seed {}: {:?}",
            self.seed,
            self.chain.slashable_pairs()
        );
    }

    /// Panics with the seed if two operators decided one duty differently.
    pub fn assert_agreement(&self) {
        let mut decided: BTreeMap<Duty, hearth_obol_duties::Digest> = BTreeMap::new();
        for member in self.members.iter().filter(|member| member.is_honest()) {
            for (duty, value) in member.decisions() {
                let first = decided.entry(duty).or_insert(value);
                assert_eq!(*first, value, "seed {}: {duty} was decided twice", self.seed);
            }
        }
    }

    /// Panics with the seed if an honest operator sent conflicting votes in one round of a duty.
    /// This includes votes before and after a crash.
    pub fn assert_no_conflicting_votes(&self) {
        for member in self.members.iter().filter(|member| member.is_honest()) {
            let conflicts: Vec<String> = member.conflicts().collect();
            assert!(conflicts.is_empty(), "seed {}: {conflicts:?}", self.seed);
        }
    }

    /// Panics with the seed if an attestation of these slots was not included. The chain never
    /// includes that of the last slot before Izar, and only has to receive it.
    pub fn assert_every_attestation_included(&self, slots: std::ops::RangeInclusive<u64>) {
        let slots = Slot::new(*slots.start())..=Slot::new(*slots.end());
        for validator in self.chain.validators() {
            for inclusion in self.chain.inclusions(validator, slots.clone()) {
                let slot = inclusion.slot;
                let spec = self.chain.spec();
                let is_last_before_izar = spec.is_izar(slot.next()) && !spec.is_izar(slot);
                assert!(
                    inclusion.included_in.is_some()
                        || (is_last_before_izar && self.chain.has_vote(slot, validator)),
                    "seed {}: validator {validator} is missing in slot {slot}: {:?}",
                    self.seed,
                    self.why(slot)
                );
            }
        }
    }

    /// Panics with the seed if another duty of these slots was not performed, or if a block pays
    /// another address.
    pub fn assert_everything_served(&self, slots: std::ops::RangeInclusive<u64>) {
        for slot in slots.map(Slot::new) {
            for (what, DutyCounts { due, done }) in self.chain.served(slot, false) {
                assert_eq!(
                    done,
                    due,
                    "seed {}: {what} in slot {slot}: {:?}",
                    self.seed,
                    self.why(slot)
                );
            }
            assert_eq!(
                self.chain.paid_in(slot),
                Some(FEE_RECIPIENT),
                "seed {}: slot {slot}",
                self.seed
            );
        }
    }

    /// Panics with the seed if an operator stopped a validator because of another program, or still
    /// waits before it signs.
    pub fn assert_all_operators_sign(&mut self) {
        let seed = self.seed;
        for member in self.members.iter_mut().filter(|member| member.is_remembering()) {
            let me = member.me();
            let stopped = member.stopped();
            assert!(stopped.is_empty(), "seed {seed}: {me} has stopped {stopped:?}");
            assert!(member.may_sign(), "seed {seed}: {me} signs nothing");
        }
    }

    /// Signing roots of all attestations and blocks, with the operators that sent partial
    /// signatures for them.
    pub fn signed(&self) -> SignedRoots {
        self.tally.signed()
    }

    /// Slots in which a program (from 1) sent attestations.
    pub fn voted(&self, number: u8) -> BTreeSet<u64> {
        program_index(number)
            .map(|program| self.tally.slots(DutyKind::Attester, program))
            .unwrap_or_default()
    }

    /// Slots in which a program (from 1) signed a block.
    pub fn proposed(&self, number: u8) -> BTreeSet<u64> {
        program_index(number)
            .map(|program| self.tally.slots(DutyKind::Proposer, program))
            .unwrap_or_default()
    }

    /// Whether a program (from 1) has signed a payload envelope in `slot` since its last start.
    pub fn has_signed_envelope(&self, number: u8, slot: u64) -> bool {
        self.member(number).signed().has_envelope(Slot::new(slot))
    }

    /// The same for a payload attestation.
    pub fn has_signed_payload_vote(&self, number: u8, slot: u64) -> bool {
        self.member(number).signed().has_payload_vote(Slot::new(slot))
    }

    /// Number of included attestations of these slots.
    pub fn included(&self, slots: std::ops::RangeInclusive<u64>) -> usize {
        let slots = Slot::new(*slots.start())..=Slot::new(*slots.end());
        let all = self.chain.validators().flat_map(|v| self.chain.inclusions(v, slots.clone()));
        all.filter(|inclusion| inclusion.included_in.is_some()).count()
    }

    fn why(&self, slot: Slot) -> Vec<String> {
        let of_slot = |report: &DutyEvent| matches!(report, DutyEvent::Finished { duty, .. } if duty.slot == slot);
        self.reports
            .iter()
            .filter(|(_, report)| of_slot(report))
            .map(|(operator, report)| format!("{operator}: {report:?}"))
            .collect()
    }
}
