//! Penalties for peers that send invalid messages. Each such message counts as one *fault*.
//!
//! Reading these messages takes time from the duties and fills the log. A peer that sends many of
//! them is ignored for a moment, and for longer if it continues. Faults decay over time, so
//! occasional ones have no effect.

use std::collections::BTreeMap;

use hearth_types::{MINUTE_MS, OperatorIndex, UnixMillis};

/// A peer is ignored for a while once it has this many faults.
const MAX_FAULTS: u64 = 20;
/// A peer's count drops by one fault per this interval.
const FAULT_DECAY_MS: u64 = 1_000;
/// How long a peer is ignored the first time. This doubles each time that it happens again soon.
const FIRST_PENALTY_MS: u64 = 2_000;
/// The longest penalty. It's less than three slots, so that a repaired node is soon back.
const MAX_PENALTY_MS: u64 = 32_000;
/// This long after a penalty has ended, the next one starts at [`FIRST_PENALTY_MS`] again.
const PENALTY_RESET_MS: u64 = MINUTE_MS;

/// Consequence of a fault.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Penalty {
    /// The fault is logged.
    Logged,
    /// The fault is logged, and the peer is ignored for a while.
    IgnorePeer {
        /// Duration in milliseconds.
        for_ms: u64,
    },
    /// The peer is already being ignored. This message was read before that took effect.
    AlreadyIgnored,
}

/// Faults of all peers.
#[derive(Debug, Default)]
pub(crate) struct PeerPenalties(BTreeMap<OperatorIndex, PeerFaults>);

#[derive(Clone, Copy, Debug, Default)]
struct PeerFaults {
    faults: u64,
    /// When `faults` last decayed.
    last_decay: UnixMillis,
    /// The latest penalty, which may have ended.
    ignored: Option<IgnorePeriod>,
}

#[derive(Clone, Copy, Debug)]
struct IgnorePeriod {
    since: UnixMillis,
    for_ms: u64,
}

impl IgnorePeriod {
    const fn until(&self) -> UnixMillis {
        self.since.saturating_add(self.for_ms)
    }

    /// Whether the penalty applies at `now`. Setting the clock back doesn't extend it.
    fn is_active(&self, now: UnixMillis) -> bool {
        self.since <= now && now < self.until()
    }
}

impl PeerPenalties {
    /// Whether messages of `peer` are ignored.
    pub(crate) fn is_ignored(&self, peer: OperatorIndex, now: UnixMillis) -> bool {
        self.0
            .get(&peer)
            .and_then(|peer_faults| peer_faults.ignored)
            .is_some_and(|ignored| ignored.is_active(now))
    }

    /// Records a fault of `peer`, and returns its consequence.
    pub(crate) fn record_fault(&mut self, peer: OperatorIndex, now: UnixMillis) -> Penalty {
        let peer_faults = self.0.entry(peer).or_default();
        if peer_faults.ignored.is_some_and(|ignored| ignored.is_active(now)) {
            return Penalty::AlreadyIgnored;
        }

        let decayed = now.millis_since(peer_faults.last_decay) / FAULT_DECAY_MS;
        let clock_was_set_back = now < peer_faults.last_decay;
        if decayed > 0 || clock_was_set_back {
            peer_faults.faults = peer_faults.faults.saturating_sub(decayed);
            peer_faults.last_decay = now;
        }

        peer_faults.faults += 1;
        if peer_faults.faults < MAX_FAULTS {
            return Penalty::Logged;
        }

        let recent_penalty = peer_faults
            .ignored
            .filter(|ignored| now.millis_since(ignored.until()) < PENALTY_RESET_MS);
        let for_ms = match recent_penalty {
            Some(previous) => previous.for_ms.saturating_mul(2).min(MAX_PENALTY_MS),
            None => FIRST_PENALTY_MS,
        };
        peer_faults.ignored = Some(IgnorePeriod { since: now, for_ms });
        Penalty::IgnorePeer { for_ms }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn peer(index: u8) -> OperatorIndex {
        OperatorIndex::new(index).expect("small")
    }

    fn at(ms: u64) -> UnixMillis {
        UnixMillis::new(1_700_000_000_000 + ms)
    }

    #[test]
    fn peer_with_one_fault_a_second_is_never_ignored() {
        let mut penalties = PeerPenalties::default();
        for second in 0..1_000 {
            assert_eq!(penalties.record_fault(peer(1), at(second * 1_000)), Penalty::Logged);
            assert!(!penalties.is_ignored(peer(1), at(second * 1_000)));
        }
    }

    #[test]
    fn flooding_peer_is_ignored_and_others_are_not() {
        let mut penalties = PeerPenalties::default();
        let logged = (0..200)
            .filter(|ms| penalties.record_fault(peer(1), at(*ms)) == Penalty::Logged)
            .count();
        assert_eq!(logged, 19);
        assert!(penalties.is_ignored(peer(1), at(200)));
        assert!(!penalties.is_ignored(peer(2), at(200)));
        assert_eq!(penalties.record_fault(peer(2), at(200)), Penalty::Logged);
        assert!(!penalties.is_ignored(peer(1), at(19 + FIRST_PENALTY_MS)), "the penalty has ended");
    }

    /// Sends 200 invalid messages a second for an hour.
    // Shows: message-flood
    #[test]
    fn endless_flood_costs_less_than_one_message_a_second() {
        let mut penalties = PeerPenalties::default();
        let mut read = 0;
        let mut longest = 0;
        for ms in (0..3_600_000).step_by(5) {
            if penalties.is_ignored(peer(1), at(ms)) {
                continue;
            }
            read += 1;
            if let Penalty::IgnorePeer { for_ms } = penalties.record_fault(peer(1), at(ms)) {
                longest = longest.max(for_ms);
            }
        }
        assert!(read < 3_600, "{read} were read");
        assert_eq!(longest, MAX_PENALTY_MS);
    }

    #[test]
    fn penalty_resets_after_a_minute_without_faults() {
        let mut penalties = PeerPenalties::default();
        let flood = |penalties: &mut PeerPenalties, from: u64| {
            (from..from + 40).find_map(|ms| match penalties.record_fault(peer(1), at(ms)) {
                Penalty::IgnorePeer { for_ms } => Some(for_ms),
                _ => None,
            })
        };
        assert_eq!(flood(&mut penalties, 0), Some(FIRST_PENALTY_MS));
        assert_eq!(flood(&mut penalties, 10_000), Some(2 * FIRST_PENALTY_MS));
        assert_eq!(flood(&mut penalties, 200_000), Some(FIRST_PENALTY_MS));
    }

    // Shows: clock-step
    #[test]
    fn clock_step_does_not_extend_a_penalty() {
        let mut penalties = PeerPenalties::default();
        for ms in 0..20 {
            penalties.record_fault(peer(1), at(3_600_000 + ms));
        }
        assert!(penalties.is_ignored(peer(1), at(3_600_100)));
        assert!(!penalties.is_ignored(peer(1), at(0)));
        assert_eq!(
            penalties.record_fault(peer(1), at(0)),
            Penalty::IgnorePeer { for_ms: 2 * FIRST_PENALTY_MS }
        );
    }
}
