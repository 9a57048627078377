//! Measures how long recent consensus decisions took. That tells a proposer how long it can wait
//! for a builder's block and still finish the round.

use std::collections::VecDeque;

/// Number of recent decisions that count.
const MAX_DECISIONS: usize = 20;
/// The duration to assume until `MIN_DECISIONS` decisions have been measured. It fits operators on
/// several continents.
const ASSUMED_DECISION_MS: u64 = 150;
/// The number of decisions needed before the measurements are used.
const MIN_DECISIONS: usize = 3;
/// The time allowed for sending a block to all operators: a megabyte over a home connection.
const BLOCK_TRANSFER_MS: u64 = 300;

/// How long the latest decisions took, newest first. Each is measured in milliseconds from when
/// this operator received the leader's proposal.
#[derive(Debug, Default)]
pub(crate) struct DecisionPace(VecDeque<u64>);

impl DecisionPace {
    /// Records how long a decision took.
    pub(crate) fn record_decision(&mut self, took_ms: u64) {
        self.0.truncate(MAX_DECISIONS - 1);
        self.0.push_front(took_ms);
    }

    /// How much of a round must be left when its leader gets the block. We take the second slowest
    /// recent decision, and double it to allow for sending the proposal.
    ///
    /// With the block's transfer, that is `2 * 150 + 300 = 600` ms until we have measurements.
    pub(crate) fn time_needed_ms(&self) -> u64 {
        let mut sorted: Vec<u64> = self.0.iter().copied().collect();
        sorted.sort_unstable_by(|one, other| other.cmp(one));

        let decision_ms = match sorted.get(1) {
            Some(second_slowest) if sorted.len() >= MIN_DECISIONS => *second_slowest,
            _ => ASSUMED_DECISION_MS,
        };
        decision_ms.saturating_mul(2).saturating_add(BLOCK_TRANSFER_MS)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn time_needed_follows_recent_decisions_except_the_slowest() {
        for (name, took, needs) in [
            ("no decision yet", vec![], 600),
            ("too few decisions", vec![10, 10], 600),
            ("at home", vec![10, 12, 900, 11], 324),
            ("far apart", vec![400; 30], 1_100),
            ("it was slow long ago", [vec![800; 9], vec![20; 19]].concat(), 340),
            ("never", vec![u64::MAX; 3], u64::MAX),
        ] {
            let mut pace = DecisionPace::default();
            took.into_iter().for_each(|took| pace.record_decision(took));
            assert_eq!(pace.time_needed_ms(), needs, "{name}");
        }
    }
}
