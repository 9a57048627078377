use hearth_api::stake::{CONSOLIDATION_CONTRACT, WITHDRAWAL_CONTRACT};
use hearth_types::GWEI_PER_ETH;
use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;

use hearth_types::typed::checksum_address;

use super::*;
use crate::deposit::{self, check_top_up};
use crate::refusal::Refusal;
use crate::rules::tests::cases;
use crate::testing::*;

const THIEF: ExecutionAddress = ExecutionAddress::new([0xbb; 20]);

fn own() -> [OwnValidator; 1] {
    [OwnValidator {
        pubkey: key(TARGET),
        index: None,
        withdrawal_address: Some(OWNER),
        performs_duties: true,
    }]
}

fn order(kind: StakeKind, validator: u8, gwei: u64) -> StakeOrder {
    let index = |number: u8| ValidatorName::Index(ValidatorIndex::new(number.into()));
    StakeOrder {
        kind,
        validator: index(validator),
        amount: Some(Gwei::new(gwei)),
        target: Some(index(TARGET)),
    }
}

fn refusal(order: &StakeOrder, change: impl FnOnce(&mut ChainState)) -> String {
    let mut state = chain();
    change(&mut state);
    check_request(order, &state, &own()).unwrap_err().to_string()
}

#[test]
fn refusal_names_the_rule_of_the_chain() {
    for (number, action, change, rule) in cases() {
        let order = order(action.kind(), number, GWEI_PER_ETH);
        let mut state = chain();
        assert_eq!(
            check_request(&order, &state, &own()).map(|it| (it.action, it.sender)),
            Ok((action, Some(OWNER)))
        );
        change(&mut state);
        assert_eq!(check_request(&order, &state, &own()), Err(Refusal::by_rule(rule, &state)));
    }
}

#[test]
fn consolidation_needs_a_proven_validator_of_the_cluster() {
    let moving = order(StakeKind::Move, PLAIN, 0);
    let with =
        |own: &[OwnValidator]| check_request(&moving, &chain(), own).unwrap_err().to_string();
    assert!(with(&[]).contains("isn't in your cluster"));
    assert!(
        with(&own().map(|it| OwnValidator { performs_duties: false, ..it })).contains("duties")
    );
    assert!(
        with(&own().map(|it| OwnValidator { withdrawal_address: Some(THIEF), ..it }))
            .contains(&checksum_address(&THIEF))
    );
    let is_new = |it: &mut ChainState| {
        (it.limits.is_real_money, it.validators[2].activation_epoch) =
            (true, NOW.saturating_sub(10))
    };
    assert!(refusal(&moving, is_new).contains("about 23 hours"));
    assert!(refusal(&moving, |it| it.finalized_validators.truncate(2)).contains("isn't finalized"));
    assert!(refusal(&order(StakeKind::Move, TARGET, 0), |_| {}).contains("same validator"));
}

#[test]
fn only_a_forced_exit_needs_no_answer_of_every_beacon_node() {
    let mut denying = chain();
    denying.validators.clear();
    for other in [Err(Refusal::NoBeaconNode), Ok(denying)] {
        let states = [other, Ok(chain())];
        for kind in [StakeKind::Withdraw, StakeKind::Move, StakeKind::ForceExit] {
            let checked = check_with_all_beacon_nodes(&states, kind, |state| {
                check_request(&order(kind, SOURCE, GWEI_PER_ETH), state, &own())
            });
            assert_eq!(checked.is_ok(), kind == StakeKind::ForceExit, "{kind:?}");
        }
    }
}

#[test]
fn one_of_two_beacon_nodes_cannot_prevent_a_forced_exit() {
    let exit =
        |state: &ChainState| check_request(&order(StakeKind::ForceExit, SOURCE, 0), state, &own());
    let mut denying = chain();
    let mut other_address = chain();
    denying.validators[1].exit_epoch = NOW;
    other_address.validators[1].withdrawal_credentials = credentials(2, THIEF);
    other_address.finalized_validators.clone_from(&other_address.validators);
    for states in
        [[Ok(denying.clone()), Err(Refusal::NoBeaconNode)], [Ok(other_address), Ok(chain())]]
    {
        assert!(
            check_with_all_beacon_nodes(&states, StakeKind::ForceExit, exit).is_err()
                && !all_beacon_nodes_refuse(&states, exit)
        );
    }
    assert!(
        all_beacon_nodes_refuse(&[Ok(denying.clone()), Ok(denying)], exit)
            && !all_beacon_nodes_refuse(&[], exit)
    );
}

/// Any three validators, with few enough values that requests often pass.
fn any_chain() -> impl Strategy<Value = ChainState> {
    let kinds = prop::sample::select(vec![0, 1, 2, 2, 2]);
    let one = (kinds, prop::bool::weighted(0.3), prop::bool::weighted(0.1), 30..45_u64);
    (prop::array::uniform3(one), Just([0, 1, 2]).prop_shuffle(), prop::bool::weighted(0.2))
        .prop_map(|(all, keys, is_mixed)| {
            let mut state = chain();
            for ((validator, (kind, is_stolen, leaves, ether)), other) in
                state.validators.iter_mut().zip(all).zip(keys)
            {
                validator.withdrawal_credentials =
                    credentials(kind, if is_stolen { THIEF } else { OWNER });
                validator.exit_epoch = if leaves { NOW } else { validator.exit_epoch };
                validator.balance = Gwei::new(ether * GWEI_PER_ETH);
                validator.pubkey = if is_mixed { key(other) } else { validator.pubkey };
            }
            ChainState { finalized_validators: state.validators.clone(), ..state }
        })
}

// Shows: stake-stays-home
#[test]
fn liar_causes_no_consolidation_to_another_address_and_no_exit_by_a_withdrawal() {
    let amounts = prop::sample::select(vec![0, 1, GWEI_PER_ETH, u64::MAX]);
    let cases = (any_chain(), any_chain(), any::<(bool, bool)>(), 0..3_u8, amounts);
    let mut runner = TestRunner::deterministic();
    for kind in [StakeKind::Compound, StakeKind::Withdraw, StakeKind::Move, StakeKind::Add] {
        let mut accepted = 0;
        for case in 0..2_000 {
            let (truth, lie, (lies, lie_is_first), validator, gwei) =
                cases.new_tree(&mut runner).unwrap().current();
            let mut states = [Ok(truth.clone()), Ok(if lies { lie } else { truth.clone() })];
            states.rotate_left(lie_is_first.into());
            let order = order(kind, validator, gwei);

            let key = accepted_for(&order, &states, &truth);
            assert!(
                key.is_none()
                    || key == truth.validator_by_name(order.validator).map(|it| it.pubkey),
                "{kind:?} {case}"
            );
            accepted += usize::from(key.is_some());
        }
        assert!(accepted >= 50, "{kind:?} was accepted only {accepted} times");
    }
}

/// Validator of the transaction for an order, if there is one. Asserts that it does no harm on the
/// true chain.
fn accepted_for(
    order: &StakeOrder,
    states: &[Result<ChainState, Refusal>],
    truth: &ChainState,
) -> Option<ValidatorPubkey> {
    let real =
        |bytes: &[u8]| *truth.validator(ValidatorPubkey::new(bytes.try_into().unwrap())).unwrap();
    if order.kind == StakeKind::Add {
        let add = |it: &ChainState| {
            check_top_up(
                it.validator_by_name(order.validator).unwrap(),
                order.amount.unwrap(),
                it,
                &own(),
            )
        };
        let due = deposit::agreed_deposit(states, add).ok()?;
        assert_eq!(real(due.subject.validator.as_bytes()).address(), Some(due.withdrawal_address));
        return Some(due.subject.validator);
    }

    let (checked, _) = check_with_all_beacon_nodes(states, order.kind, |state| {
        check_request(order, state, &own())
    })
    .ok()?;
    let data = checked.call.data();
    if checked.call.to == CONSOLIDATION_CONTRACT {
        let source = real(&data[..48]);
        let target = real(&data[48..]);
        assert!(source.address().is_some() && source.address() == target.address());
        assert_eq!(source == target, order.kind == StakeKind::Compound);
    }
    assert!(checked.call.to != WITHDRAWAL_CONTRACT || data[48..] != [0; 8]);
    Some(checked.validator)
}
