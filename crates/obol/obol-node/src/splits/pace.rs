//! When a table may use the connection and the signer, which duties need too.

use std::collections::{BTreeMap, BTreeSet};

use hearth_runtime::quiet_time::is_quiet;
use hearth_types::{ChainSpec, Duty, DutyKind, OperatorIndex, Slot, UnixMillis};

/// After this many proposals in a row, transfers no longer wait for them. Otherwise a cluster with
/// all of a test chain's validators would never get its tables.
const MAX_PAUSED_SLOTS: u64 = 3;

/// How many pieces a home connection is taken to send in a whole slot. That's 5 Mbit/s on mainnet.
const PIECES_PER_SLOT: u64 = 120;

#[derive(Debug, Default)]
pub(super) struct Pace {
    /// The recent and coming slots in which any cluster of this node proposes.
    proposals: BTreeSet<Slot>,
    uploads: BTreeMap<OperatorIndex, Upload>,
}

/// The pieces that a peer has been given since the last duty.
#[derive(Debug)]
struct Upload {
    next_duty: UnixMillis,
    /// When a home connection will have sent them.
    sent: UnixMillis,
}

impl Pace {
    pub(super) fn add_proposal(&mut self, slot: Slot, current: Slot) {
        self.proposals.insert(slot);
        self.proposals.retain(|slot| slot.saturating_add(MAX_PAUSED_SLOTS) >= current);
    }

    /// Whether a peer may get another piece. Replies wait in a queue that the node can't see, so a
    /// peer only gets as many as a home connection can send before the next duty.
    pub(super) fn admit(&mut self, peer: OperatorIndex, spec: &ChainSpec, now: UnixMillis) -> bool {
        let Some(slot) = spec.slot_at(now) else { return true };
        let due = spec.due(Duty { slot, kind: DutyKind::PayloadAttestation });
        let is_due_next = spec.is_gloas(slot) && now < due;
        let next_duty = if is_due_next { due } else { spec.slot_start(slot.saturating_add(1)) };

        let queued = self.uploads.get(&peer).filter(|upload| upload.next_duty == next_duty);
        let start = queued.map_or(now, |upload| upload.sent.max(now));
        let sent = start.saturating_add(spec.slot_ms().div_ceil(PIECES_PER_SLOT));
        if sent > next_duty || !self.allows(spec, now) {
            return false;
        }

        self.uploads.insert(peer, Upload { next_duty, sent });
        true
    }

    pub(super) fn allows(&self, spec: &ChainSpec, now: UnixMillis) -> bool {
        let Some(slot) = spec.slot_at(now) else { return true };
        let proposed = |back| self.proposals.contains(&slot.saturating_sub(back));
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

    #[test]
    fn peer_only_gets_the_pieces_that_can_be_sent_before_the_next_duty() {
        let spec = chain_spec(ForkName::Gloas, 32);
        let mut pace = Pace::default();
        for (peer, ms, pieces) in [
            (1, 126_000, 30),
            (1, 127_900, 0),
            (2, 127_900, 11),
            (1, 130_900, 11),
            (1, 131_000, 0),
            (1, 138_000, 30),
        ] {
            let (peer, now) = (OperatorIndex::new(peer).unwrap(), UnixMillis::new(ms));
            assert_eq!((0..256).filter(|_| pace.admit(peer, &spec, now)).count(), pieces, "{ms}");
        }
    }
}
