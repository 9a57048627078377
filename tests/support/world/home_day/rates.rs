//! The day's assumptions. None of the fault rates was measured in real homes. They're meant to be
//! worse than an ordinary day.

use std::ops::Range;

use hearth_types::{BlockSizes, ForkName};

const MINUTE_MS: u64 = 60_000;

// The chain.

pub(super) const SLOT_MS: u64 = 12_000;
/// Mainnet's epoch length.
pub const SLOTS_PER_EPOCH: u64 = 32;
/// The slots whose duties count. New nodes wait for two epochs before they sign, so the day begins
/// in the fifth.
pub(super) const DAY: Range<u64> = 4 * SLOTS_PER_EPOCH..4 * SLOTS_PER_EPOCH + 7_200;
/// The first epoch for which no node prepares anything before the day is over.
pub(crate) const END_EPOCH: u64 = DAY.end / SLOTS_PER_EPOCH + 2;
/// The period of a 32 ETH validator's split, in slots.
pub(crate) const USUAL_PERIOD: u32 = 1_024;
/// The number of validators. Each attests in a slot of its own.
pub const VALIDATORS: u16 = 16;
/// This is odd, so that proposals have every leader and every position in the epoch.
pub(super) const SLOTS_PER_PROPOSAL: u64 = 73;

// The network, all day and for everybody.

pub(super) const UPLOAD_BITS_PER_SECOND: u64 = 10_000_000;
/// The one-way latency between two homes.
pub(super) const LATENCY_MS: u64 = 25;
/// The fraction of packets that are lost. TCP sends them again.
pub(super) const PACKET_LOSS: f64 = 0.01;
/// How often the connection of each pair of operators is reset.
pub(super) const RESETS_PER_DAY: usize = 24;
/// How long the pair's messages are then lost. A node dials again after a second.
pub(super) const RECONNECT_MS: Range<u64> = 1_200..3_000;

// Each operator's only beacon node, all day.

pub(super) const RESPONSE_MS: Range<u64> = 5..50;
pub(super) const BLOCK_BUILDING_MS: Range<u64> = 200..800;
/// The fraction of attempts that end with an error or a closed connection.
pub(super) const FAILED_ATTEMPTS: f64 = 0.02;
/// The fraction of requests that wait for [`SLOW_REQUEST_MS`] before the beacon node acts.
pub(super) const SLOW_REQUESTS: f64 = 0.01;
pub(super) const SLOW_REQUEST_MS: Range<u64> = 500..2_000;

// Each operator's outages. Those of different operators never overlap.

/// How often a beacon node falls behind, and refuses every request for [`STALL_MS`].
pub(super) const STALLS_PER_DAY: usize = 12;
pub(super) const STALL_MS: Range<u64> = 5_000..MINUTE_MS;
/// How long a computer is off when it restarts, which it does once.
pub(super) const RESTART_MS: u64 = MINUTE_MS;
/// How long its beacon node then needs to catch up.
pub(super) const SYNC_AFTER_RESTART_MS: u64 = 2 * MINUTE_MS;
/// How long a home's one power cut lasts.
pub(super) const POWER_CUT_MS: u64 = 120 * MINUTE_MS;
/// How long its beacon node then needs to catch up.
pub(super) const SYNC_AFTER_POWER_CUT_MS: u64 = 10 * MINUTE_MS;
/// A power cut closes no connections, so the peers only notice when a ping times out.
pub(super) const POWER_CUT_NOTICED_MS: u64 = 16_000;

// How long an operator still counts as unhealthy once its beacon node is back. The day fails if it
// doesn't sign by then.

/// After a stall, its node only has to fetch its duties.
pub(super) const STALL_RECOVERY_MS: u64 = 2 * SLOT_MS;
/// After a start, an SSV operator may also have to wait until the current epoch and the next one
/// have ended, to rule out a duplicate node or a doppelganger (ADR 45).
pub(super) const START_RECOVERY_MS: u64 = STALL_RECOVERY_MS + 2 * SLOTS_PER_EPOCH * SLOT_MS;

/// The assumptions, one per line.
pub(super) fn describe(fork: ForkName) -> [String; 7] {
    let sizes = if fork < ForkName::Izar { BlockSizes::FULL } else { BlockSizes::FULL_IZAR };
    let BlockSizes { block_bytes, payload_bytes, blobs } = sizes;
    let percent = |fraction: f64| fraction * 100.0;
    [
        format!(
            "Chain: {fork:?}, {VALIDATORS} validators, blocks of {block_bytes} bytes with payloads of \
             {payload_bytes} bytes and {blobs} blobs"
        ),
        format!(
            "Network: {} Mbit/s of upload, {LATENCY_MS} ms one way, {}% of packets lost, and \
             {RESETS_PER_DAY} resets of each connection that lose all messages for \
             {RECONNECT_MS:?} ms",
            UPLOAD_BITS_PER_SECOND / 1_000_000,
            percent(PACKET_LOSS),
        ),
        format!(
            "Beacon node: responds in {RESPONSE_MS:?} ms, builds a block in \
             {BLOCK_BUILDING_MS:?} ms, fails {}% of attempts, and delays {}% of requests by \
             {SLOW_REQUEST_MS:?} ms",
            percent(FAILED_ATTEMPTS),
            percent(SLOW_REQUESTS),
        ),
        format!(
            "Stalls: each beacon node refuses everything {STALLS_PER_DAY} times, for \
             {STALL_MS:?} ms"
        ),
        format!(
            "Restart: each computer is off for {} min, and its beacon node syncs for {} min",
            RESTART_MS / MINUTE_MS,
            SYNC_AFTER_RESTART_MS / MINUTE_MS,
        ),
        format!(
            "Power cut: each computer is off for {} min, and its beacon node syncs for {} min",
            POWER_CUT_MS / MINUTE_MS,
            SYNC_AFTER_POWER_CUT_MS / MINUTE_MS,
        ),
        format!(
            "Recovery: no other operator has an outage for {} slots after a stall, or for {} slots \
             after a restart or power cut",
            STALL_RECOVERY_MS / SLOT_MS,
            START_RECOVERY_MS / SLOT_MS,
        ),
    ]
}
