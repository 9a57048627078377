//! The timing rules of Obol's protocol: who leads a consensus round, when rounds and duties end,
//! and when messages about a duty are accepted.
//!
//! Times are whole milliseconds. Fractions of a slot are rounded down.

use hearth_obol_duties::{Arming, Timer};
use hearth_types::{ChainSpec, Duty, DutyKind, Epoch, OperatorIndex, Slot, UnixMillis};
use thiserror::Error;

pub use super::proposer_timer::{DEFAULT_PROPOSER_TIMER, ProposerTimers};

/// Leader of round 1: `(slot + duty type + 1) mod n`. Each later round is led by the operator at
/// the next position.
///
/// Source: obol-duties.md 5.4.
pub fn first_leader(duty: Duty, operators: u8) -> OperatorIndex {
    let sum = u128::from(duty.slot.get()) + u128::from(duty.kind.number()) + 1;
    let position = sum % u128::from(operators.max(1));
    OperatorIndex::all(operators)
        .find(|operator| operator.position() as u128 == position)
        .unwrap_or(OperatorIndex::MAX)
}

/// Milliseconds that each round adds to the deadline, independent of the slot time.
const ROUND_MS: u64 = 1_000;
/// Additional time for proposals, because builders create the blocks.
const PROPOSER_EXTRA_MS: u64 = 500;

/// The time that a Gloas block's proposal adds to its round among Hearth nodes. If the first leader
/// stalls after proposing, the next one still has a second before attestations are due.
const HEARTH_BLOCK_EXTENSION_MS: u64 = 500;

/// Deadline of a consensus round, following Obol's "eager double linear" timer.
///
/// Round `r` ends `r` seconds after the duty is due, and half a second later for block proposals.
/// If the leader's proposal arrives during the round, the timer is set again ([`Arming::Again`])
/// and this time is doubled. From Gloas on, both kinds of attestation follow another schedule,
/// as do Izar's preferences from the start of their consensus, and
/// blocks have `block_round_deadline`. Deadlines are computed from genesis rather than from
/// received messages, so the nodes' clocks keep them in step.
///
/// Source: obol-duties.md 5.9; obol-gloas.md 2.2.
pub fn round_deadline(spec: &ChainSpec, duty: Duty, timer: Timer) -> UnixMillis {
    let round = timer.round.get();
    let linear = round.saturating_mul(ROUND_MS);
    let doubled = |length| (length, length);

    // The time from the duty being due to the end of the round, and the extra time that the round
    // gets once the leader's proposal has arrived.
    let (length, extension) = match (duty.kind, spec.is_gloas(duty.slot)) {
        (
            DutyKind::Attester | DutyKind::PayloadAttestation | DutyKind::ProposerPreferences,
            true,
        ) => {
            // Three rounds of a second, then each is a second longer than the one before.
            let this_round_s = round.saturating_sub(2).max(1);
            let total_s = round
                .min(2)
                .saturating_add(round.saturating_sub(2).saturating_mul(this_round_s + 1) / 2);
            (total_s.saturating_mul(ROUND_MS), this_round_s.saturating_mul(ROUND_MS))
        }
        (DutyKind::Proposer, _) => doubled(linear.saturating_add(PROPOSER_EXTRA_MS)),
        _ => doubled(linear),
    };

    let extra = if timer.arming == Arming::Again { extension } else { 0 };
    let is_ahead = duty.kind == DutyKind::ProposerPreferences;
    let from = if is_ahead { spec.start(duty) } else { spec.due(duty) };
    from.saturating_add(length).saturating_add(extra)
}

/// Deadline of a block's consensus round from Gloas on. In a mixed cluster, a proposal extends its
/// round by as much as Charon does, because Charon's nodes wouldn't follow into the next one sooner.
///
/// Source: obol-gloas.md 2.2.
pub(super) fn block_round_deadline(
    spec: &ChainSpec,
    slot: Slot,
    timer: Timer,
    agreed: &ProposerTimers,
    is_mixed: bool,
) -> UnixMillis {
    let rounds = agreed.for_slot(slot);
    let round = timer.round.get();
    let end_ms = rounds.end_ms(round);
    let length_ms = end_ms.saturating_sub(rounds.end_ms(round.saturating_sub(1)));

    let extension_ms = match timer.arming {
        Arming::First => 0,
        Arming::Again if is_mixed => length_ms.max(ROUND_MS),
        Arming::Again => HEARTH_BLOCK_EXTENSION_MS,
    };
    spec.slot_start(slot).saturating_add(end_ms).saturating_add(extension_ms)
}

/// Time after which the duty is over; `None` for duties that never expire.
///
/// Source: obol-duties.md 2.2; obol-gloas.md 2.1.
pub fn duty_deadline(spec: &ChainSpec, duty: Duty) -> Option<UnixMillis> {
    let slot_ms = spec.slot_ms();
    let lifetime_ms = match duty.kind {
        DutyKind::Exit | DutyKind::BuilderRegistration => return None,
        DutyKind::Proposer | DutyKind::Randao if spec.is_gloas(duty.slot) => {
            // The attestation deadline is given in basis points of a slot.
            slot_ms * spec.gloas_deadlines.attestation / 10_000
        }
        DutyKind::Proposer | DutyKind::Randao => slot_ms / 3,
        DutyKind::Attester | DutyKind::Aggregator => spec.slots_per_epoch() * slot_ms,
        DutyKind::PrepareAggregator | DutyKind::PrepareSyncContribution => {
            2 * spec.slots_per_epoch() * slot_ms
        }
        DutyKind::Signature
        | DutyKind::SyncMessage
        | DutyKind::SyncContribution
        | DutyKind::InfoSync
        | DutyKind::PayloadAttestation
        | DutyKind::ProposerPreferences
        | DutyKind::Payload
        | DutyKind::BuilderAuth => slot_ms,
    };

    // Every duty gets a margin of a twelfth of a slot, which is one second on mainnet.
    Some(spec.slot_start(duty.slot).saturating_add(lifetime_ms).saturating_add(slot_ms / 12))
}

/// Maximum number of epochs that a peer's duty may be ahead.
const EPOCHS_AHEAD: u64 = 2;

/// Decides by the clock whether to accept a peer's message about a duty.
///
/// Source: obol-duties.md 2.2, 2.3.
#[derive(Clone, Copy, Debug)]
pub struct DutyGater<'a> {
    spec: &'a ChainSpec,
    now: UnixMillis,
}

/// The duty is outside its time window.
#[derive(Clone, Copy, Debug, Error, Eq, PartialEq)]
pub enum OutsideDutyWindow {
    /// The duty is more than two epochs ahead.
    #[error("duty {duty} is more than {EPOCHS_AHEAD} epochs after epoch {now}")]
    TooFarAhead {
        duty: Duty,
        /// Current epoch.
        now: Epoch,
    },
    /// The deadline of the duty has passed.
    #[error("duty {duty} expired at {deadline} ms")]
    Expired {
        duty: Duty,
        /// Deadline of the duty.
        deadline: UnixMillis,
    },
    /// The duty never expires, and the cluster does not use consensus for it.
    #[error("there is no consensus for {duty}")]
    NoConsensus { duty: Duty },
}

impl<'a> DutyGater<'a> {
    /// Creates a gater for the time `now`. Before genesis the epoch is 0.
    pub const fn new(spec: &'a ChainSpec, now: UnixMillis) -> Self {
        Self { spec, now }
    }

    /// Chain of the duties.
    pub const fn spec(&self) -> &'a ChainSpec {
        self.spec
    }

    /// Accepts a duty that is at most two epochs ahead and not expired.
    pub fn admit(&self, duty: Duty) -> Result<(), OutsideDutyWindow> {
        let now =
            self.spec.slot_at(self.now).map_or(Epoch::new(0), |slot| self.spec.epoch_of(slot));
        if self.spec.epoch_of(duty.slot) > now.saturating_add(EPOCHS_AHEAD) {
            return Err(OutsideDutyWindow::TooFarAhead { duty, now });
        }
        match duty_deadline(self.spec, duty) {
            Some(deadline) if deadline < self.now => {
                Err(OutsideDutyWindow::Expired { duty, deadline })
            }
            _ => Ok(()),
        }
    }

    /// Like [`Self::admit`], but only for duties that can have a consensus.
    pub fn admit_consensus(&self, duty: Duty) -> Result<(), OutsideDutyWindow> {
        match duty_deadline(self.spec, duty) {
            Some(_) => self.admit(duty),
            None => Err(OutsideDutyWindow::NoConsensus { duty }),
        }
    }
}

#[cfg(test)]
mod tests {
    use hearth_duties::Round;
    use hearth_obol_duties::DutyProtocol as _;

    use super::*;
    use crate::wire::ObolProtocol;
    use crate::wire::testing::{at, spec};

    fn duty(slot: u64, kind: DutyKind) -> Duty {
        Duty { slot: Slot::new(slot), kind }
    }

    /// The end of a round in a cluster in which everyone runs Hearth.
    fn round_deadline(spec: &ChainSpec, duty: Duty, timer: Timer) -> UnixMillis {
        ObolProtocol::default().round_deadline(spec, duty, timer, false)
    }

    #[test]
    fn block_in_a_mixed_cluster_follows_the_agreed_timer_only_from_gloas_on() {
        let mut protocol = ObolProtocol::default();
        protocol.proposer_timers.agree(Slot::new(9), Some("linear/1.5s/300ms"));
        let gloas = hearth_testkit::chain_spec(hearth_types::ForkName::Gloas, 32);
        for (name, spec, slot, expected_ms) in [
            ("default", &gloas, 9, [3_000, 4_500, 6_000]),
            ("linear", &gloas, 10, [3_000, 3_100, 4_000]),
            ("Fulu", &spec(), 640, [3_000, 5_000, 7_000]),
        ] {
            let end_ms = |round| {
                let timer = Timer { round: Round::new(round).unwrap(), arming: Arming::Again };
                let end =
                    protocol.round_deadline(spec, duty(slot, DutyKind::Proposer), timer, true);
                end.millis_since(spec.slot_start(Slot::new(slot)))
            };
            assert_eq!([1, 2, 3].map(end_ms), expected_ms, "{name}");
            assert!(end_ms(u64::MAX) > end_ms(1 << 20), "{name}");
        }
    }

    #[test]
    fn first_leader_matches_the_protocol_without_overflow() {
        let attester = duty(123, DutyKind::Attester);
        assert_eq!(first_leader(attester, 4).position(), 2);
        assert_eq!(first_leader(duty(123, DutyKind::Proposer), 4).position(), 1);
        assert_eq!(first_leader(duty(u64::MAX, DutyKind::InfoSync), 7).position(), 1);
        for operators in 1..=254 {
            assert!(first_leader(attester, operators).position() < usize::from(operators));
        }
        let _some_operator_and_no_panic = (first_leader(attester, 0), first_leader(attester, 255));
    }

    #[test]
    fn round_deadlines_match_the_protocol() {
        for (kind, offset_ms, first_ms, again_ms) in [
            (DutyKind::Attester, 4_000, [1_000, 2_000, 3_000], [2_000, 4_000, 6_000]),
            (DutyKind::Proposer, 0, [1_500, 2_500, 3_500], [3_000, 5_000, 7_000]),
            (DutyKind::Aggregator, 8_000, [1_000, 2_000, 3_000], [2_000, 4_000, 6_000]),
            (DutyKind::SyncContribution, 8_000, [1_000, 2_000, 3_000], [2_000, 4_000, 6_000]),
            (DutyKind::InfoSync, 0, [1_000, 2_000, 3_000], [2_000, 4_000, 6_000]),
        ] {
            for (arming, expected) in [(Arming::First, first_ms), (Arming::Again, again_ms)] {
                for (round, expected_ms) in (1..).zip(expected) {
                    let timer = Timer { round: Round::new(round).unwrap(), arming };
                    let expected = at(10 * 12_000 + offset_ms + expected_ms);
                    assert_eq!(
                        round_deadline(&spec(), duty(10, kind), timer),
                        expected,
                        "{kind:?} {timer:?}"
                    );
                }
            }
        }
    }

    #[test]
    fn gloas_has_its_own_rounds_and_deadlines() {
        let spec = hearth_testkit::chain_spec(hearth_types::ForkName::Gloas, 32);
        let into_slot = |at: UnixMillis| at.millis_since(spec.slot_start(Slot::new(10)));
        for (kind, first_ms, again_ms, deadline_ms) in [
            (
                DutyKind::Attester,
                &[4_000, 5_000, 6_000, 8_000, 11_000, 15_000][..],
                &[5_000, 6_000, 7_000, 10_000, 14_000, 19_000][..],
                385_000,
            ),
            (DutyKind::Proposer, &[1_500, 3_000, 4_500], &[2_000, 3_500, 5_000], 4_000),
            (DutyKind::Aggregator, &[7_000, 8_000, 9_000], &[8_000, 10_000, 12_000], 385_000),
            (
                DutyKind::PayloadAttestation,
                &[10_000, 11_000, 12_000, 14_000],
                &[11_000, 12_000, 13_000, 16_000],
                13_000,
            ),
            (DutyKind::Randao, &[], &[], 4_000),
            (DutyKind::ProposerPreferences, &[], &[], 13_000),
            (DutyKind::Payload, &[], &[], 13_000),
        ] {
            for (arming, expected) in [(Arming::First, first_ms), (Arming::Again, again_ms)] {
                for (round, expected_ms) in (1..).zip(expected) {
                    let timer = Timer { round: Round::new(round).unwrap(), arming };
                    assert_eq!(
                        into_slot(round_deadline(&spec, duty(10, kind), timer)),
                        *expected_ms,
                        "{kind:?} {timer:?}"
                    );
                }
            }
            assert_eq!(
                duty_deadline(&spec, duty(10, kind)).map(into_slot),
                Some(deadline_ms),
                "{kind:?}"
            );
            let huge = Timer { round: Round::new(u64::MAX).unwrap(), arming: Arming::Again };
            assert_eq!(
                round_deadline(&spec, duty(10, kind), huge),
                UnixMillis::new(u64::MAX),
                "{kind:?}"
            );
        }
    }

    #[test]
    fn duty_deadlines_match_mainnet() {
        for (kind, expected_s) in [
            (DutyKind::Proposer, Some(5)),
            (DutyKind::Randao, Some(5)),
            (DutyKind::SyncMessage, Some(13)),
            (DutyKind::SyncContribution, Some(13)),
            (DutyKind::InfoSync, Some(13)),
            (DutyKind::Signature, Some(13)),
            (DutyKind::Attester, Some(385)),
            (DutyKind::Aggregator, Some(385)),
            (DutyKind::PrepareAggregator, Some(769)),
            (DutyKind::PrepareSyncContribution, Some(769)),
            (DutyKind::Exit, None),
            (DutyKind::BuilderRegistration, None),
        ] {
            let expected = expected_s.map(|s: u64| at((7 * 12 + s) * 1_000));
            assert_eq!(duty_deadline(&spec(), duty(7, kind)), expected, "{kind:?}");
        }
    }

    // Shows: huge-rounds
    #[test]
    fn times_of_huge_slots_and_rounds_do_not_overflow() {
        let late = UnixMillis::new(u64::MAX);
        let timer = Timer { round: Round::new(u64::MAX).unwrap(), arming: Arming::Again };
        assert_eq!(round_deadline(&spec(), duty(0, DutyKind::Attester), timer), late);
        assert_eq!(duty_deadline(&spec(), duty(u64::MAX, DutyKind::Attester)), Some(late));
    }

    // Shows: far-slot
    #[test]
    fn duties_are_accepted_only_in_their_time_window() {
        let spec = spec();
        let exit = DutyKind::Exit;
        let attester = DutyKind::Attester;
        for (name, now, asked, any, consensus) in [
            ("before genesis, epoch 2", UnixMillis::new(0), duty(95, attester), true, true),
            ("before genesis, epoch 3", UnixMillis::new(0), duty(96, attester), false, false),
            ("two epochs ahead", at(32 * 12_000), duty(127, attester), true, true),
            ("three epochs ahead", at(32 * 12_000), duty(128, attester), false, false),
            ("the end of time", at(0), duty(u64::MAX, attester), false, false),
            ("at the deadline", at(385_000), duty(0, attester), true, true),
            ("after the deadline", at(385_001), duty(0, attester), false, false),
            ("an exit long ago", at(385_000_000), duty(0, exit), true, false),
            ("an exit far ahead", at(0), duty(96, exit), false, false),
        ] {
            let gate = DutyGater::new(&spec, now);
            assert_eq!(gate.admit(asked).is_ok(), any, "{name}");
            assert_eq!(gate.admit_consensus(asked).is_ok(), consensus, "{name}, consensus");
        }
    }
}
