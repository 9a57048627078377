//! Tracks each validator's tenure: the slots in which a committee is responsible for it. Duties
//! outside the tenure count as neither done nor missed. From Izar on, a tenure also needs a split of
//! the validator's key.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use hearth_api::cluster::ValidatorDetail;
use hearth_api::duty::OnChain;
use hearth_types::{ChainSpec, Epoch, Slot, ValidatorIndex, ValidatorPubkey};

/// For how many epochs a validator is remembered after it has left. No search for a single duty
/// takes longer.
const KEPT_EPOCHS: u64 = 64;

/// Tenures of the validators of a cluster or committee.
#[derive(Debug, Default)]
pub(super) struct Tenures {
    /// First epoch with duties for each validator of a committee.
    pub(super) first_epochs: BTreeMap<ValidatorPubkey, Epoch>,
    /// Validators for which another client seems to attest.
    pub(super) with_doppelganger: BTreeSet<ValidatorPubkey>,
    /// Each validator's tenure. If this is `None`, all duties count: either the validators never
    /// change, or their indexes aren't known yet.
    by_index: Option<BTreeMap<ValidatorIndex, Tenure>>,
    /// The first slot of Izar, if it's scheduled.
    pub(super) izar: Option<Slot>,
    /// The slots from each validator's first split to its last.
    splits: BTreeMap<ValidatorIndex, Range<Slot>>,
}

#[derive(Clone, Copy, Debug)]
struct Tenure {
    from: Slot,
    /// The first slot after the tenure. `None` while it's still going on.
    until: Option<Slot>,
}

impl Tenures {
    /// Starts and ends tenures so that they match `members`, the current validators, in slot `now`.
    pub(super) fn update(&mut self, spec: &ChainSpec, now: Slot, members: &[ValidatorDetail]) {
        let has_index = members.iter().any(|member| member.index.is_some());
        if self.by_index.is_none() && (self.first_epochs.is_empty() || !has_index) {
            return;
        }

        let mut before = self.by_index.take().unwrap_or_default();
        let mut tenures = BTreeMap::new();
        for member in members {
            let Some((index, first)) = member.index.zip(self.first_epochs.get(&member.pubkey))
            else {
                continue;
            };
            // An ongoing tenure keeps its start. If the validator has come back, its new tenure
            // can't start before the previous one ended.
            let earliest = before.remove(&index).map(|known| known.until.unwrap_or(known.from));
            let from = if self.with_doppelganger.contains(&member.pubkey) {
                now.next()
            } else {
                earliest.unwrap_or_default()
            };
            tenures.insert(index, Tenure { from: from.max(spec.first_slot(*first)), until: None });
        }

        // The validators that remain in `before` are no longer members, so their tenures end.
        let oldest = spec.first_slot(spec.epoch_of(now).saturating_sub(KEPT_EPOCHS));
        for (index, Tenure { from, until }) in before {
            let until = until.unwrap_or(now);
            if until >= oldest {
                tenures.insert(index, Tenure { from, until: Some(until) });
            }
        }
        self.by_index = Some(tenures);
    }

    /// Notes that a split signs for a validator in these slots. That's remembered when the split is
    /// destroyed, because the results of its last duties arrive later.
    pub(super) fn add_split(&mut self, validator: ValidatorIndex, slots: Range<Slot>) {
        let known = self.splits.entry(validator).or_insert_with(|| slots.clone());
        *known = known.start.min(slots.start)..known.end.max(slots.end);
    }

    /// Whether a duty of a validator in this slot counts.
    pub(super) fn covers(&self, validator: ValidatorIndex, slot: Slot) -> bool {
        let needs_split = self.izar.is_some_and(|izar| izar <= slot);
        if needs_split && !self.splits.get(&validator).is_some_and(|slots| slots.contains(&slot)) {
            return false;
        }

        let Some(tenures) = &self.by_index else { return true };
        let tenure = tenures.get(&validator);
        tenure.is_some_and(|tenure| {
            tenure.from <= slot && tenure.until.is_none_or(|until| slot < until)
        })
    }

    /// Whether the attestation of a validator in this epoch counts, whatever its slot is.
    pub(super) fn covers_epoch(
        &self,
        spec: &ChainSpec,
        validator: ValidatorIndex,
        epoch: Epoch,
    ) -> bool {
        let last = spec.first_slot(epoch.next()).saturating_sub(1);
        self.covers(validator, spec.first_slot(epoch)) && self.covers(validator, last)
    }

    /// Removes the validators that don't count in this slot from a duty's `validators`, along with
    /// their entries in its `on_chain` result.
    pub(super) fn retain_covered(
        &self,
        slot: Slot,
        validators: &mut Vec<ValidatorIndex>,
        on_chain: &mut OnChain,
    ) {
        let results = validators.iter().copied().zip(on_chain.delays.iter().copied());
        (*validators, on_chain.delays) =
            results.filter(|(validator, _)| self.covers(*validator, slot)).unzip();
    }

    /// First epoch in which any validator of a committee has duties.
    pub(super) fn first_epoch(&self) -> Option<Epoch> {
        self.first_epochs.values().copied().min()
    }
}
