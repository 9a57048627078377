//! How long each step of an operator takes, in milliseconds.

use std::ops::Range;

/// The mean time of the search for a randomizer. Source: docs/internals/performance.md.
const SEARCH_MS: f64 = 17.0;
/// The rest of a signer's second round.
const OPENING_MS: u64 = 2;

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Timing {
    /// Each half of a message's way through a good network.
    pub(super) network: Range<u64>,
    /// The response of a beacon node on the same machine.
    pub(super) beacon_node: Range<u64>,
    /// Storing a message, and signing it with BLS or making the parts of round 1.
    pub(super) signing: Range<u64>,
    /// Checking a proposal against the signing history.
    pub(super) checking: Range<u64>,
    /// Checking and combining partial signatures or parts.
    pub(super) combining: Range<u64>,
}

impl Timing {
    /// Wide ranges, so that steps happen in many orders.
    pub(super) const VARIED: Self = Self {
        network: 1..30,
        beacon_node: 2..40,
        signing: 1..15,
        checking: 0..3,
        combining: 2..20,
    };

    /// The medians of real nodes, on a network without any delay. `checking` stands for all the CPU
    /// time of consensus. Source: docs/internals/performance.md.
    pub(super) const MEASURED: Self =
        Self { network: 0..1, beacon_node: 6..7, signing: 6..7, checking: 10..11, combining: 1..2 };
}

/// The time of a signer's second round. Each try of its search has the same chance, and all
/// operators need equally many. So the time is exponential, and drawn from their randomizer.
pub(super) fn second_round_ms([.., high, low]: [u8; 20]) -> u64 {
    let uniform = (f64::from(u16::from_be_bytes([high, low])) + 1.0) / 65_536.0;
    OPENING_MS + (-SEARCH_MS * uniform.ln()).round() as u64
}
