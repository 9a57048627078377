use hearth_api::stake::{CONSOLIDATION_CONTRACT, WITHDRAWAL_CONTRACT};
use proptest::prelude::*;

use super::*;
use crate::rules::tests::cases;
use crate::testing::*;

const THIEF: ExecutionAddress = ExecutionAddress::new([0xbb; 20]);

fn own() -> [OwnValidator; 1] {
    [OwnValidator { pubkey: key(TARGET), index: None, address: Some(OWNER), is_served: true }]
}

fn order(kind: StakeKind, validator: u8, gwei: u64) -> Order {
    let index = |number: u8| ValidatorName::Index(ValidatorIndex::new(number.into()));
    Order { kind, validator: index(validator), amount: Some(Gwei::new(gwei)), target: Some(index(TARGET)) }
}

fn refusal(order: &Order, change: impl FnOnce(&mut ChainState)) -> Refusal {
    let mut state = chain();
    change(&mut state);
    check(order, &state, &own(), None).unwrap_err()
}

#[test]
fn refusal_names_the_rule_of_the_chain() {
    for (number, action, change, rule) in cases() {
        let order = order(action.kind(), number, ETH);
        let mut state = chain();
        assert_eq!(
            check(&order, &state, &own(), None).map(|it| (it.action, it.sender)),
            Ok((action, Some(OWNER)))
        );
        change(&mut state);
        assert_eq!(check(&order, &state, &own(), None), Err(rule.words(&state)));
    }
}

#[test]
fn consolidation_needs_a_proven_validator_of_the_cluster() {
    let moving = order(StakeKind::Move, PLAIN, 0);
    let with = |own: &[OwnValidator]| check(&moving, &chain(), own, None).unwrap_err();
    assert!(with(&[]).contains("not a validator of your cluster"));
    assert!(with(&own().map(|it| OwnValidator { is_served: false, ..it })).contains("duties"));
    assert!(
        with(&own().map(|it| OwnValidator { address: Some(THIEF), ..it })).contains(&checksum_address(&THIEF))
    );
    let is_new = |it: &mut ChainState| {
        (it.limits.is_real, it.validators[2].activation_epoch) = (true, NOW.saturating_sub(10))
    };
    assert!(refusal(&moving, is_new).contains("about 23 hours"));
    assert!(refusal(&moving, |it| it.settled.truncate(2)).contains("not final"));
    assert!(refusal(&order(StakeKind::Move, TARGET, 0), |_| {}).contains("same validator"));
}

#[test]
fn top_up_is_refused_if_it_would_be_lost_or_paid_out() {
    let add = |number, gwei| order(StakeKind::Add, number, gwei);
    assert!(refusal(&add(PLAIN, ETH), |_| {}).contains("pay it out"));
    assert!(refusal(&add(TARGET, ETH - 1), |_| {}).contains("between 1 ETH and 2008 ETH"));
    assert!(refusal(&add(TARGET, 2_008 * ETH + 1), |_| {}).contains("between 1 ETH and 2008 ETH"));
    assert!(refusal(&add(TARGET, ETH), |it| it.settled.clear()).contains("not final"));
    assert!(refusal(&add(TARGET, ETH), |it| it.validators[2].exit_epoch = NOW).contains("exits"));
    let hijack = |it: &mut ChainState| {
        it.validators[2].withdrawal_credentials = credentials(2, THIEF);
        it.settled.clone_from(&it.validators);
    };
    assert!(refusal(&add(TARGET, ETH), hijack).contains("Do not deposit"));
    let lacks_the_rest = |it: &mut ChainState| {
        it.validators[2].balance = Gwei::new(ETH);
        it.validators[2].activation_epoch = hearth_types::Epoch::FAR_FUTURE;
    };
    assert!(refusal(&add(TARGET, 31 * ETH), lacks_the_rest).contains("hearth stake deposit"));
    let is_of_lido = |it: &mut ChainState| {
        it.validators[1].withdrawal_credentials =
            credentials(2, hearth_api::lido::LIDO[0].vault.parse().unwrap());
        it.settled.clone_from(&it.validators);
    };
    assert!(refusal(&add(SOURCE, ETH), is_of_lido).contains("Lido would keep"));

    let mut state = chain();
    let sender = |state: &ChainState, number| check(&add(number, ETH), state, &own(), None).map(|it| it.sender);
    assert_eq!([sender(&state, TARGET), sender(&state, SOURCE)], [Ok(None), Ok(Some(OWNER))]);
    state.validators[0].balance = Gwei::new(31_700_000_000);
    state.validators[0].effective_balance = Gwei::new(31 * ETH);
    assert_eq!(sender(&state, PLAIN), Ok(Some(OWNER)), "it restores the effective balance");
}

#[test]
fn only_a_forced_exit_needs_no_answer_of_every_beacon_node() {
    let mut denying = chain();
    denying.validators.clear();
    for other in [Err("offline".to_owned()), Ok(denying)] {
        let states = [other, Ok(chain())];
        for kind in [StakeKind::Add, StakeKind::Withdraw, StakeKind::Move, StakeKind::ForceExit] {
            let checked = by_all(&states, kind, |state| check(&order(kind, SOURCE, ETH), state, &own(), None));
            assert_eq!(checked.is_ok(), kind == StakeKind::ForceExit, "{kind:?}");
        }
    }
}

#[test]
fn one_of_two_beacon_nodes_cannot_prevent_a_forced_exit() {
    let exit = |state: &ChainState| check(&order(StakeKind::ForceExit, SOURCE, 0), state, &own(), None);
    let mut denying = chain();
    let mut other_address = chain();
    denying.validators[1].exit_epoch = NOW;
    other_address.validators[1].withdrawal_credentials = credentials(2, THIEF);
    other_address.settled.clone_from(&other_address.validators);
    for states in [[Ok(denying.clone()), Err("offline".to_owned())], [Ok(other_address), Ok(chain())]] {
        assert!(by_all(&states, StakeKind::ForceExit, exit).is_err() && !all_refuse(&states, exit));
    }
    assert!(all_refuse(&[Ok(denying.clone()), Ok(denying)], exit) && !all_refuse(&[], exit));
}

/// Any three validators, with few enough values that requests often pass.
fn any_chain() -> impl Strategy<Value = ChainState> {
    let kinds = prop::sample::select(vec![0, 1, 2, 2, 2]);
    let one = (kinds, prop::bool::weighted(0.3), prop::bool::weighted(0.1), 30..45_u64);
    (prop::array::uniform3(one), Just([0, 1, 2]).prop_shuffle(), prop::bool::weighted(0.2)).prop_map(
        |(all, keys, is_mixed)| {
            let mut state = chain();
            for ((validator, (kind, is_stolen, leaves, ether)), other) in
                state.validators.iter_mut().zip(all).zip(keys)
            {
                validator.withdrawal_credentials = credentials(kind, if is_stolen { THIEF } else { OWNER });
                validator.exit_epoch = if leaves { NOW } else { validator.exit_epoch };
                validator.balance = Gwei::new(ether * ETH);
                validator.pubkey = if is_mixed { key(other) } else { validator.pubkey };
            }
            ChainState { settled: state.validators.clone(), ..state }
        },
    )
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(4_000))]

    // Shows: stake-stays-home
    #[test]
    fn liar_causes_no_consolidation_to_another_address_and_no_exit_by_a_withdrawal(
        truth in any_chain(),
        lie in any_chain(),
        (lies, lie_is_first) in any::<(bool, bool)>(),
        kind in prop::sample::select(vec![StakeKind::Compound, StakeKind::Withdraw, StakeKind::Move, StakeKind::Add]),
        validator in 0..3_u8,
        gwei in prop::sample::select(vec![0, 1, ETH, u64::MAX]),
    ) {
        let mut states = [Ok(truth.clone()), Ok(if lies { lie } else { truth.clone() })];
        states.rotate_left(lie_is_first.into());
        let order = order(kind, validator, gwei);
        let Ok((checked, _)) = by_all(&states, kind, |state| check(&order, state, &own(), None)) else { return Ok(()) };
        let data = checked.call.data();
        let real = |bytes: &[u8]| *truth.validator(ValidatorPubkey::new(bytes.try_into().unwrap())).unwrap();
        if checked.call.to == CONSOLIDATION_CONTRACT {
            let source = real(&data[..48]);
            let target = real(&data[48..]);
            prop_assert!(source.address().is_some() && source.address() == target.address());
            prop_assert_eq!(source == target, kind == StakeKind::Compound);
        }
        prop_assert!(checked.call.to != WITHDRAWAL_CONTRACT || data[48..] != [0; 8]);
        prop_assert_eq!(truth.named(order.validator).map(|it| it.pubkey), Some(checked.validator));
    }
}
