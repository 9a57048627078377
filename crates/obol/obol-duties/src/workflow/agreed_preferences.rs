//! Proposer preferences from Izar on. They have one leaf, so they need consensus, and are never
//! signed again (ADR 68).

use hearth_duties::are_gas_variants;
use hearth_qbft::Round;
use hearth_types::{Duty, ProposerPreferences, UnixMillis, ValidatorPubkey};

use super::{Output, Workflow};
use crate::{AgreedValue, DutyProtocol};

/// Explains why we don't vote for a leader's preferences. Wrong ones would waste the leaf, and the
/// block's payload would then pay another address.
///
/// Operators may have different gas limits, so any limit will do once each has had its turn.
pub(super) fn preferences_objection(
    own: ProposerPreferences,
    proposed: ProposerPreferences,
    round: Round,
    operators: u8,
) -> Option<String> {
    if proposed.fee_recipient != own.fee_recipient {
        Some(format!(
            "it names the fee recipient {}, not {}",
            proposed.fee_recipient, own.fee_recipient
        ))
    } else if !are_gas_variants(own, proposed) {
        Some("our beacon node has another proposer or dependent root".to_owned())
    } else if proposed != own && round.get() < u64::from(operators) {
        Some(format!(
            "it names the gas limit {}, not {}",
            proposed.target_gas_limit, own.target_gas_limit
        ))
    } else {
        None
    }
}

impl<D: DutyProtocol> Workflow<D> {
    /// Proposes the preferences that this operator wants, and compares the leader's with them.
    pub(super) fn propose_preferences(
        &mut self,
        now: UnixMillis,
        duty: Duty,
        validator: ValidatorPubkey,
        wanted: ProposerPreferences,
        out: &mut Vec<Output>,
    ) {
        let Some(active) = self.active_duties.get_mut(&duty) else { return };
        if active.own_preferences.replace(wanted).is_none() {
            active.progress.fetch_error = None;
            self.propose(now, duty, &AgreedValue::Preferences(validator, wanted), out);
        }

        self.send_prepare_if_confirmed(now, duty, out);
    }

    /// Records that we sign these decided preferences, or explains why we don't.
    pub(super) fn accept_preferences(&mut self, agreed: &AgreedValue) -> Result<(), String> {
        let AgreedValue::Preferences(validator, decided) = agreed else { return Ok(()) };
        if self.preferred_recipient(validator) != Some(decided.fee_recipient) {
            return Err(format!("the decided preferences pay {}", decided.fee_recipient));
        }

        let preferences = self.prerequisites.preferences.entry(decided.proposal_slot).or_default();
        preferences.signed_by_us = vec![*decided];
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use hearth_types::{ExecutionAddress, Root, Slot, ValidatorIndex};

    use super::*;

    #[test]
    fn only_the_gas_limit_may_differ_and_only_once_each_operator_has_led() {
        let own = ProposerPreferences {
            dependent_root: Root::new([1; 32]),
            proposal_slot: Slot::new(70),
            validator_index: ValidatorIndex::new(5),
            fee_recipient: ExecutionAddress::new([2; 20]),
            target_gas_limit: 200_000_000,
        };

        for (proposed, first_supported_round) in [
            (own, Some(1)),
            (ProposerPreferences { target_gas_limit: 60_000_000, ..own }, Some(4)),
            (ProposerPreferences { dependent_root: Root::new([9; 32]), ..own }, None),
            (ProposerPreferences { validator_index: ValidatorIndex::new(6), ..own }, None),
            (ProposerPreferences { fee_recipient: ExecutionAddress::new([9; 20]), ..own }, None),
        ] {
            let supports = |round: &u64| {
                preferences_objection(own, proposed, Round::new(*round).unwrap(), 4).is_none()
            };
            assert_eq!((1..10).find(supports), first_supported_round, "{proposed:?}");
        }
    }
}
