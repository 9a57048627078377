//! When a table may use the connection and the signer, which duties need too.

use std::collections::BTreeSet;

use hearth_runtime::quiet_time::is_quiet;
use hearth_types::{ChainSpec, Duty, DutyKind, Slot, UnixMillis};

/// After this many proposals in a row, transfers no longer wait for them. Otherwise a cluster with
/// all of a test chain's validators would never get its tables.
const MAX_PAUSED_SLOTS: u64 = 3;

/// The recent and coming slots in which any cluster of this node proposes.
#[derive(Debug, Default)]
pub(super) struct Pace(BTreeSet<Slot>);

impl Pace {
    pub(super) fn add_proposal(&mut self, slot: Slot, current: Slot) {
        self.0.insert(slot);
        self.0.retain(|slot| slot.saturating_add(MAX_PAUSED_SLOTS) >= current);
    }

    pub(super) fn allows(&self, spec: &ChainSpec, now: UnixMillis) -> bool {
        let Some(slot) = spec.slot_at(now) else { return true };
        let proposed = |back| self.0.contains(&slot.saturating_sub(back));
        if proposed(0) && !(1..=MAX_PAUSED_SLOTS).all(proposed) {
            return false;
        }

        // Payload attestations are due within the quiet part of a slot.
        let due = spec.due(Duty { slot, kind: DutyKind::PayloadAttestation });
        let is_near_duty =
            spec.is_gloas(slot) && now.get().abs_diff(due.get()) < spec.slot_ms() / 12;
        is_quiet(spec, now) && !is_near_duty
    }
}

#[cfg(test)]
mod tests {
    use hearth_testkit::chain_spec;
    use hearth_types::ForkName;

    use super::*;

    #[test]
    fn transfers_avoid_attestations_payload_attestations_and_proposals() {
        let spec = chain_spec(ForkName::Gloas, 32);
        let mut pace = Pace::default();
        let allowed_seconds = |pace: &Pace, slot: u64| {
            let at = |second: u64| UnixMillis::new(slot * 12_000 + second * 1_000 + 500);
            Vec::from_iter((0..12).filter(|second| pace.allows(&spec, at(*second))))
        };
        assert_eq!(allowed_seconds(&pace, 10), [6, 7, 10]);

        (10..14).for_each(|slot| pace.add_proposal(Slot::new(slot), Slot::new(slot)));
        assert!(allowed_seconds(&pace, 10).is_empty() && allowed_seconds(&pace, 12).is_empty());
        assert_eq!(allowed_seconds(&pace, 13), [6, 7, 10]);
    }
}
