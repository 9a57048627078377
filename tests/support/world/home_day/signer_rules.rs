//! Which losses after Izar the signer's rules require. This follows from the day's schedule alone,
//! so a signer that refuses more than it must still fails the day.
//!
//! Source: docs/internals/threshold-xmss.md, "How a signer remembers".

use std::collections::BTreeSet;

use hearth_sim::chain::Chain;
use hearth_types::{ChainSpec, Duty, DutyKind, Epoch, Slot};

use super::duties::window;
use super::rates::{SLOT_MS, USUAL_PERIOD};
use super::schedule::{OutageKind, Schedule};

/// The rule that keeps a cluster from performing a duty, if there is one.
pub(super) fn rule_against(chain: &Chain, schedule: &Schedule, duty: Duty) -> Option<&'static str> {
    let spec = chain.spec();
    if !spec.is_izar(duty.slot) || duty.kind == DutyKind::Attester {
        return None;
    }

    let period = period_start(spec.first_slot(spec.izar()?.epoch), duty.slot);
    let needed: &[DutyKind] = match duty.kind {
        DutyKind::PayloadAttestation if is_second_payload_vote(chain, period, duty.slot) => {
            return Some("second in its period");
        }
        DutyKind::PayloadAttestation => &[DutyKind::PayloadAttestation],
        // Without preferences, a beacon node builds a block that pays the zero address.
        DutyKind::Proposer => &[DutyKind::ProposerPreferences, DutyKind::Proposer],
        _ => &[DutyKind::ProposerPreferences, DutyKind::Proposer, DutyKind::Payload],
    };

    let lacks_signers = |kind| has_two_out(spec, schedule, period, Duty { kind, ..duty });
    if needed.iter().copied().any(lacks_signers) { Some("skipped period") } else { None }
}

/// The first slot of the period with `slot`, in a split that begins in slot `first`.
fn period_start(first: Slot, slot: Slot) -> Slot {
    slot.saturating_sub((slot.get() - first.get()) % u64::from(USUAL_PERIOD))
}

/// Whether the validator that has the duty in `slot` already had it in this period.
fn is_second_payload_vote(chain: &Chain, period: Slot, slot: Slot) -> bool {
    let validators = Vec::from_iter(chain.validators());
    let epochs = chain.spec().epoch_of(period).get()..=chain.spec().epoch_of(slot).get();
    let mut duties = Vec::from_iter(
        epochs.flat_map(|epoch| chain.payload_duties(Epoch::new(epoch), &validators)),
    );
    let own = duties.pop().map(|duty| duty.validator_index);
    duties.iter().any(|duty| Some(duty.validator_index) == own)
}

/// Whether one operator skips the period after its power cut, while another does too or is out.
fn has_two_out(spec: &ChainSpec, schedule: &Schedule, period: Slot, duty: Duty) -> bool {
    let time = window(spec, duty);
    let skipping = schedule.outages.iter().filter(|outage| {
        // The signer sees the first synced head when the next slot begins.
        let synced = spec.epoch_of(Slot::new(outage.during.end.div_ceil(SLOT_MS)));
        outage.kind == OutageKind::PowerCut
            && outage.during.start < time.end
            && period < spec.first_slot(synced.saturating_add(2))
    });
    let out = skipping.chain(schedule.unhealthy(&time)).map(|outage| outage.operator);
    BTreeSet::from_iter(out).len() >= 2
}

#[cfg(test)]
mod tests {
    use hearth_testkit::chain_spec;
    use hearth_types::ForkName;
    use rand::SeedableRng as _;
    use rand_chacha::ChaCha8Rng;

    use super::*;
    use crate::home_day::rates::{DAY, SLOTS_PER_EPOCH, SLOTS_PER_PROPOSAL};

    /// One day says little about this, because it depends on when its power cuts end.
    #[test]
    fn skipped_periods_cost_up_to_seven_blocks_on_an_average_day() {
        let spec = chain_spec(ForkName::Izar, SLOTS_PER_EPOCH);
        assert_eq!(spec.slot_ms(), SLOT_MS);

        let lost = |seed| {
            let schedule = Schedule::draw(&mut ChaCha8Rng::seed_from_u64(seed));
            let blocks = DAY.filter(|slot| slot.is_multiple_of(SLOTS_PER_PROPOSAL)).map(Slot::new);
            let is_lost = |slot: &Slot| {
                // The splits begin an epoch before the day.
                let period = period_start(Slot::new(DAY.start - SLOTS_PER_EPOCH), *slot);
                let duty = Duty { slot: *slot, kind: DutyKind::Proposer };
                has_two_out(&spec, &schedule, period, duty)
            };
            blocks.filter(is_lost).count()
        };
        let mean = (0..200).map(lost).sum::<usize>() as f64 / 200.0;
        assert_eq!(mean.round(), 7.0, "{mean}");
    }
}
