use std::collections::BTreeSet;

use hearth_beacon::PendingConsolidation;
use hearth_types::{GWEI_PER_ETH, Gwei, ValidatorIndex};

use super::*;
use crate::refusal::Refusal;
use crate::testing::*;

/// A possible request, a change of the chain, and the rule that then applies.
pub(crate) type Case = (u8, Action, Change, Rule);

pub(crate) fn cases() -> Vec<Case> {
    let take = withdraw(GWEI_PER_ETH);
    let exit = Action::ForceExit;
    let moving = Action::Move(key(TARGET));
    let mut cases: Vec<Case> = vec![
        (SOURCE, exit, |it| it.withdrawals.push(pending(SOURCE, 1)), Rule::WithdrawalPending),
        (
            SOURCE,
            take,
            |it| it.validators[1].withdrawal_credentials = credentials(1, OWNER),
            Rule::NotCompounding,
        ),
        (
            SOURCE,
            take,
            |it| it.validators[1].effective_balance = Gwei::new(31 * GWEI_PER_ETH),
            Rule::LowBalance,
        ),
        (
            SOURCE,
            take,
            |it| it.validators[1].balance = Gwei::new(32 * GWEI_PER_ETH),
            Rule::NothingSpare,
        ),
        (
            SOURCE,
            take,
            |it| it.withdrawals.push(pending(SOURCE, 8 * GWEI_PER_ETH)),
            Rule::NothingSpare,
        ),
        (
            SOURCE,
            take,
            |it| (it.limits.max_withdrawals, it.withdrawals) = (1, vec![pending(9, 1)]),
            Rule::WithdrawalQueueFull,
        ),
        (SOURCE, moving, |it| it.withdrawals.push(pending(SOURCE, 1)), Rule::WithdrawalPending),
        (SOURCE, moving, |it| it.validators.truncate(2), Rule::TargetUnknown),
        (
            SOURCE,
            moving,
            |it| it.validators[2].withdrawal_credentials = credentials(1, OWNER),
            Rule::TargetNotCompounding,
        ),
        (
            SOURCE,
            moving,
            |it| it.validators[2].activation_epoch = NOW.saturating_add(99),
            Rule::TargetNotActive,
        ),
        (SOURCE, moving, |it| it.validators[2].exit_epoch = NOW.next(), Rule::TargetExiting),
        (SOURCE, moving, fill_consolidations, Rule::ConsolidationQueueFull),
        (
            SOURCE,
            moving,
            |it| it.active_count_and_pace = it.active_count_and_pace.map(|(_, pace)| (9_000, pace)),
            Rule::NoChurn,
        ),
    ];
    for (number, action) in
        [(PLAIN, Action::Compound), (SOURCE, take), (SOURCE, exit), (SOURCE, moving)]
    {
        let common: [(Change, Rule); 3] = [
            (|it| it.validators.clear(), Rule::UnknownKey),
            (
                |it| both(it, |one| one.withdrawal_credentials = credentials(0, OWNER)),
                Rule::NoAddress,
            ),
            (|it| both(it, |one| one.activation_epoch = NOW.saturating_add(99)), Rule::NotActive),
        ];
        cases.extend(common.map(|(change, rule)| (number, action, change, rule)));
        if action != exit {
            cases.push((
                number,
                action,
                |it| both(it, |one| one.exit_epoch = NOW.next()),
                Rule::Exiting,
            ));
        }
        if action != Action::Compound {
            cases.push((
                number,
                action,
                |it| both(it, |one| one.activation_epoch = NOW),
                Rule::TooYoung(256),
            ));
        }
    }
    cases
}

fn both(state: &mut ChainState, change: fn(&mut ChainValidator)) {
    state.validators[..2].iter_mut().for_each(change);
}

fn fill_consolidations(state: &mut ChainState) {
    let other = PendingConsolidation {
        source_index: ValidatorIndex::new(8),
        target_index: ValidatorIndex::new(9),
    };
    state.consolidations = vec![other; 262_144];
}

#[test]
fn each_rule_refuses_a_request_that_is_possible_without_it_and_has_its_own_words() {
    let mut words =
        BTreeSet::from([Refusal::by_rule(Rule::AlreadyCompounding, &chain()).to_string()]);
    for (number, action, change, rule) in cases() {
        let mut state = chain();
        assert_eq!(check_chain_accepts(&state, key(number), action), Ok(()), "{action:?}");
        change(&mut state);
        assert_eq!(check_chain_accepts(&state, key(number), action), Err(rule), "{action:?}");
        words.insert(Refusal::by_rule(rule, &state).to_string());
    }
    assert_eq!(
        check_chain_accepts(&chain(), key(SOURCE), Action::Compound),
        Err(Rule::AlreadyCompounding)
    );
    assert_eq!(words.len(), 17, "{words:#?}");
}

#[test]
fn validator_may_switch_at_once_and_exit_after_256_epochs() {
    let mut state = chain();
    state.validators[0].activation_epoch = NOW;
    assert_eq!(check_chain_accepts(&state, key(PLAIN), Action::Compound), Ok(()));
    let exit = |epochs| check_chain_accepts(&later(&state, epochs), key(PLAIN), Action::ForceExit);
    assert_eq!([exit(255), exit(256)], [Err(Rule::TooYoung(1)), Ok(())]);
}
