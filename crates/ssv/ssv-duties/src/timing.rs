//! Deadlines of rounds. They are parts of a slot, so they follow the fork and the chain.
//!
//! Source: ssv-network.md 6, 8, 11.1.

use hearth_types::{ChainSpec, Duty, DutyKind, Slot, UnixMillis};

use crate::address::Role;

/// Slots after its duty's slot for which an owner's request is performed.
pub(crate) const EVENT_LIFE: u64 = 32;
/// Rounds that take a sixth of a slot. Later ones take ten slots.
const SHORT_ROUNDS: u64 = 8;

/// End of a round that began at `now`.
pub(crate) fn round_end(spec: &ChainSpec, role: Role, slot: Slot, round: u64, now: UnixMillis) -> UnixMillis {
    let kind = match role {
        Role::Proposer => return now.saturating_add(spec.slot_ms() / 8),
        Role::Aggregator => DutyKind::Aggregator,
        Role::Contribution => DutyKind::SyncContribution,
        _ => DutyKind::Attester,
    };
    let long = round.saturating_sub(SHORT_ROUNDS).saturating_mul(10 * spec.slot_ms());
    spec.due(Duty { slot, kind })
        .saturating_add(round.min(SHORT_ROUNDS) * spec.slot_ms() / 6)
        .saturating_add(long)
}

/// Round in which a committee that never decides is at `now`. `None`: the rounds of the role follow no clock.
pub(crate) fn estimated_round(spec: &ChainSpec, role: Role, slot: Slot, now: UnixMillis) -> Option<u64> {
    let last = role.last_round().filter(|_| role != Role::Proposer)?;
    Some((1..last).find(|round| now < round_end(spec, role, slot, *round, now)).unwrap_or(last))
}

/// Time from which on messages of a duty are late.
pub(crate) fn late_from(spec: &ChainSpec, role: Role, slot: Slot) -> UnixMillis {
    let slots = match role {
        Role::Committee | Role::Aggregator => spec.slots_per_epoch() + 2,
        Role::Proposer | Role::Contribution | Role::PayloadVote => 3,
        Role::Preferences => 2,
        Role::Registration | Role::Exit => EVENT_LIFE + 2,
    };
    spec.slot_start(slot.saturating_add(slots)).saturating_add(spec.slot_ms() / 4)
}

/// Time from which on messages of a duty are not early, by a clock that may be a second behind.
pub(crate) fn timely_from(spec: &ChainSpec, role: Role, slot: Slot) -> UnixMillis {
    let ahead = if role == Role::Preferences { 2 * spec.slots_per_epoch() } else { 0 };
    spec.slot_start(slot.saturating_sub(ahead)).saturating_sub(1_050)
}
