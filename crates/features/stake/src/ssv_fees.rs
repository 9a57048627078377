//! Warns that a top-up raises a validator's SSV Network fees, which are proportional to its
//! effective balance.
//!
//! Any account can register a validator on SSV Network, and only a search of the whole network
//! would show that. So the warning applies to any validator outside this node's clusters.

use hearth_text::text;
use hearth_types::ValidatorPubkey;

use crate::check::OwnValidator;
use crate::state::ChainState;
use crate::transaction::Action;

/// Returns the warning, with the increase in percent, if this action is a top-up that could raise
/// the fees. `own` are the validators in this node's clusters.
pub(crate) fn warning(
    key: ValidatorPubkey,
    action: Action,
    state: &ChainState,
    own: &[OwnValidator],
) -> Option<String> {
    let Action::Add(amount) = action else { return None };
    if !state.limits.is_ether || own.iter().any(|own| own.pubkey == key) {
        return None;
    }

    let validator = state.validator(key)?;
    if !validator.compounds() {
        return None;
    }

    let before = validator.effective_balance.get().max(state.limits.min_balance);
    // Pending deposits raise the fees too.
    let after = state.stake_of(key).saturating_add(amount.get()).min(state.limits.max_balance);
    let percent = after.saturating_sub(before).saturating_mul(100).div_ceil(before.max(1));
    if percent == 0 {
        return None;
    }
    Some(text!("stake.warning.ssvFees", validator = validator.index, percent))
}

#[cfg(test)]
mod tests {
    use hearth_types::{GWEI_PER_ETH, Gwei};

    use super::*;
    use crate::testing::{OWNER, PLAIN, SOURCE, TARGET, chain, key, withdraw};

    #[test]
    fn top_up_says_what_it_does_to_the_fees_in_ssv_network() {
        let own = [OwnValidator {
            pubkey: key(TARGET),
            index: None,
            withdrawal_address: Some(OWNER),
            performs_duties: true,
        }];
        let add = |ether: u64| Action::Add(Gwei::new(ether * GWEI_PER_ETH));
        for (name, validator, action, percent) in [
            ("from 40 to 41 ETH", SOURCE, add(1), Some(3)),
            ("from 40 to 400 ETH", SOURCE, add(360), Some(900)),
            ("above the largest stake", SOURCE, add(3_000), Some(5_020)),
            ("rewards are paid out", PLAIN, add(1), None),
            ("validator of a cluster", TARGET, add(360), None),
            ("withdrawal", SOURCE, withdraw(GWEI_PER_ETH), None),
        ] {
            let expected =
                percent.map(|percent| text!("stake.warning.ssvFees", validator, percent));
            assert_eq!(warning(key(validator), action, &chain(), &own), expected, "{name}");
        }
    }
}
