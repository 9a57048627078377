use hearth_testkit::chain_spec;
use hearth_types::{ACTIVATION_BALANCE_GWEI, ForkName, GWEI_PER_ETH, Preset};
use proptest::prelude::*;

use super::*;

const OTHER: u64 = 32_005_000_000;

fn rates(validators: u64) -> RewardRates {
    RewardRates::new(&chain_spec(ForkName::Fulu, 32), validators)
}

/// Validator whose rewards do not compound.
fn account(balance: u64) -> Account {
    Account {
        balance: Gwei::new(balance),
        effective: Gwei::new(ACTIVATION_BALANCE_GWEI),
        credentials: 1,
        earns: true,
        slashed: false,
    }
}

const fn epoch(sync_places: Option<u64>) -> Interval {
    Interval { epochs: 1, sync_places }
}

#[test]
fn miss_costs_the_reward_and_the_penalty() {
    let spec = chain_spec(ForkName::Fulu, 32);
    let gnosis = Preset { base_reward_factor: 25, ..Preset::MAINNET };
    let began_with =
        |genesis_validators| spec.clone().with_preset(Preset { genesis_validators, ..spec.preset });
    for (name, spec, validators, ether, attestation, block) in [
        ("mainnet with 36 million ether", spec.clone(), 1_125_000, 32, 15_839, 47_390_625),
        ("as much with compounding rewards", spec.clone(), 1_125_000, 2_048, 1_013_696, 47_390_625),
        ("grown since genesis", began_with(16_384), 1_125_000, 32, 15_839, 47_390_625),
        ("committees show a part", began_with(1_125_000), 32, 32, 15_839, 47_390_625),
        ("Gnosis", spec.with_preset(gnosis), 1_125_000, 32, 6_157, 18_421_875),
    ] {
        let MissCost { attestation: found, block: found_block, .. } =
            RewardRates::new(&spec, validators).miss_cost(Gwei::new(ether * GWEI_PER_ETH));
        assert_eq!((found.get(), found_block.get()), (attestation, block), "{name}");
    }
}

#[test]
fn small_changes_are_earnings_and_others_need_the_blocks() {
    let rates = rates(1_125_000);
    let compounding = |balance| Account { credentials: 2, ..account(balance) };
    for (name, before, after, places, expected) in [
        ("attestation", OTHER, account(OTHER + 9_099), 0, Some(9_099)),
        ("missed attestation", OTHER, account(OTHER - 6_740), 0, Some(-6_740)),
        ("sync committee", OTHER, account(OTHER + 700_000), 1, Some(700_000)),
        ("as much without a place in it", OTHER, account(OTHER + 700_000), 0, None),
        ("block", OTHER, account(OTHER + 47_000_000), 0, None),
        (
            "withdrawal",
            ACTIVATION_BALANCE_GWEI + 16_000_000,
            account(ACTIVATION_BALANCE_GWEI + 9_099),
            0,
            None,
        ),
        (
            "possible withdrawal of the last reward",
            ACTIVATION_BALANCE_GWEI + 9_099,
            account(ACTIVATION_BALANCE_GWEI + 9_099),
            0,
            None,
        ),
        (
            "the same with compounding rewards",
            ACTIVATION_BALANCE_GWEI + 9_099,
            compounding(ACTIVATION_BALANCE_GWEI + 18_198),
            0,
            Some(9_099),
        ),
        (
            "below the stake",
            ACTIVATION_BALANCE_GWEI - 90_000,
            account(ACTIVATION_BALANCE_GWEI - 80_901),
            0,
            Some(9_099),
        ),
        (
            "before the activation",
            ACTIVATION_BALANCE_GWEI,
            Account { earns: false, ..account(ACTIVATION_BALANCE_GWEI) },
            0,
            Some(0),
        ),
        (
            "deposit",
            ACTIVATION_BALANCE_GWEI,
            Account { earns: false, ..account(2 * ACTIVATION_BALANCE_GWEI) },
            0,
            None,
        ),
    ] {
        let settled = rates.settle(Gwei::new(before), &after, epoch(Some(places)), None);
        assert_eq!(settled.map(|it| it.earned), expected, "{name}");
        assert!(
            settled.is_none_or(|it| (it.withdrawn.get(), it.deposited.get()) == (0, 0)),
            "{name}"
        );
    }
}

#[test]
fn withdrawals_and_deposits_are_neither_loss_nor_gain() {
    let rates = rates(1_125_000);
    let compounding = |balance| Account { credentials: 2, ..account(balance) };
    let exited = |balance| Account { earns: false, ..account(balance) };
    let slashed = |balance| Account { slashed: true, ..account(balance) };
    // The last three columns are earnings, stake that left, and deposits.
    for (name, before, after, (withdrawn, proposed), expected) in [
        (
            "withdrawal",
            ACTIVATION_BALANCE_GWEI + 16_000_000,
            account(ACTIVATION_BALANCE_GWEI + 9_099),
            (16_000_000, false),
            (9_099, 16_000_000, 0),
        ),
        ("block", OTHER, account(OTHER + 47_000_000), (0, true), (47_000_000, 0, 0)),
        (
            "block and withdrawal",
            ACTIVATION_BALANCE_GWEI + 16_000_000,
            account(ACTIVATION_BALANCE_GWEI + 9_099),
            (63_000_000, true),
            (47_009_099, 63_000_000, 0),
        ),
        ("exit", OTHER, exited(0), (OTHER, false), (0, OTHER, 0)),
        ("last reward", OTHER, exited(OTHER + 3_600_000), (0, false), (3_600_000, 0, 0)),
        (
            "deposit before the activation",
            GWEI_PER_ETH,
            exited(ACTIVATION_BALANCE_GWEI),
            (0, false),
            (0, 0, 31 * GWEI_PER_ETH),
        ),
        (
            "deposit later",
            OTHER,
            compounding(OTHER + GWEI_PER_ETH + 9_000),
            (0, false),
            (9_099, 0, GWEI_PER_ETH - 99),
        ),
        (
            "deposit and block",
            OTHER,
            compounding(OTHER + GWEI_PER_ETH),
            (0, true),
            (47_399_724, 0, 952_600_276),
        ),
        (
            "rewards begin to compound",
            ACTIVATION_BALANCE_GWEI + 16_000_000,
            compounding(ACTIVATION_BALANCE_GWEI + 9_099),
            (0, false),
            (9_099, 16_000_000, 0),
        ),
        (
            "withdrawal in a block that the node lacks",
            ACTIVATION_BALANCE_GWEI + 16_000_000,
            account(ACTIVATION_BALANCE_GWEI + 9_099),
            (0, false),
            (9_099, 16_000_000, 0),
        ),
        ("slashing", OTHER, slashed(OTHER - 7_812_500), (0, false), (-7_812_500, 0, 0)),
        (
            "no finality for weeks",
            OTHER,
            account(OTHER - 9_000_000),
            (0, false),
            (-9_000_000, 0, 0),
        ),
        ("consolidation", OTHER, exited(5_000_000), (0, false), (0, ACTIVATION_BALANCE_GWEI, 0)),
    ] {
        let blocks = InBlocks { withdrawn: Gwei::new(withdrawn), proposed };
        let settled =
            rates.settle(Gwei::new(before), &after, epoch(Some(0)), Some(&blocks)).unwrap();
        let Settlement { earned, withdrawn, moved, deposited, .. } = settled;
        assert_eq!((earned, withdrawn.get() + moved.get(), deposited.get()), expected, "{name}");
        assert_eq!(withdrawn, blocks.withdrawn, "{name}: only blocks pay");
    }
}

#[test]
fn rewards_of_a_long_outage_cannot_hide_a_withdrawal() {
    let before = 1_000 * GWEI_PER_ETH;
    let ten_days = Interval { epochs: 2_250, sync_places: Some(0) };
    let rewards = 640_000_000;
    for balance in [before + rewards - GWEI_PER_ETH, before + rewards - GWEI_PER_ETH / 10] {
        let after = Account { credentials: 2, effective: Gwei::new(before), ..account(balance) };
        assert_eq!(rates(1_125_000).settle(Gwei::new(before), &after, ten_days, None), None);
    }
}

#[test]
fn large_gain_is_not_known_without_the_sync_committee() {
    let rates = rates(1_125_000);
    let after = account(OTHER + 700_000);
    let settle =
        |places| rates.settle(Gwei::new(OTHER), &after, epoch(places), Some(&InBlocks::default()));
    assert_eq!(settle(None), None);
    assert_eq!(settle(Some(1)).map(|it| it.earned), Some(700_000));
}

/// Events of a validator in an epoch.
#[derive(Clone, Copy, Debug)]
struct ValidatorEvents {
    attests: bool,
    proposes: bool,
    swept: bool,
    /// Whether rewards of blocks come before the withdrawal.
    rewards_first: bool,
}

fn lived() -> impl Strategy<Value = ValidatorEvents> {
    (prop::bool::weighted(0.8), prop::bool::weighted(0.2), any::<bool>(), any::<bool>()).prop_map(
        |(attests, proposes, swept, rewards_first)| ValidatorEvents {
            attests,
            proposes,
            swept,
            rewards_first,
        },
    )
}

proptest! {
    #[test]
    fn earnings_are_those_of_the_chain(
        validators in 4_u64..2_000_000,
        start in 0_u64..40_000_000,
        in_committee: bool,
        deposit_in in 0_usize..60,
        epochs in prop::collection::vec(lived(), 1..40),
    ) {
        let rates = rates(validators);
        let interval = epoch(Some(u64::from(in_committee)));
        let base = rates.base_reward(Gwei::new(ACTIVATION_BALANCE_GWEI));
        let mut balance = ACTIVATION_BALANCE_GWEI - 20_000_000 + start;
        for (number, ValidatorEvents { attests, proposes, swept, rewards_first }) in epochs.into_iter().enumerate() {
            let before = balance;
            let in_blocks = if in_committee { rates.sync_message * 32 } else { 0 }
                + if proposes { rates.block } else { 0 };
            balance += if rewards_first { in_blocks } else { 0 };
            let withdrawn = if swept { balance.saturating_sub(ACTIVATION_BALANCE_GWEI) } else { 0 };
            balance = balance - withdrawn + if rewards_first { 0 } else { in_blocks };
            let deposited = if number == deposit_in { GWEI_PER_ETH } else { 0 };
            let penalty = if attests { 0 } else { weighted(base, PENALTY_WEIGHT) };
            let reward = if attests { weighted(base, ATTESTATION_WEIGHT) } else { 0 };
            balance = balance + reward - penalty + deposited;
            let earned = signed(in_blocks + reward) - signed(penalty);

            let after = account(balance);
            let before = Gwei::new(before);
            if !proposes && let Some(settled) = rates.settle(before, &after, interval, None) {
                prop_assert_eq!((settled.earned, withdrawn, deposited), (earned, 0, 0));
            }
            let blocks = InBlocks { withdrawn: Gwei::new(withdrawn), proposed: proposes };
            let settled = rates.settle(before, &after, interval, Some(&blocks)).unwrap();
            let moved = signed(settled.deposited.get()) - signed(settled.withdrawn.get());
            prop_assert_eq!(signed(before.get()) + settled.earned + moved, signed(balance));
            if deposited == 0 {
                prop_assert_eq!((settled.earned, settled.withdrawn.get()), (earned, withdrawn));
            } else {
                let deposited = Gwei::new(deposited);
                let exact = Settlement { earned, withdrawn: blocks.withdrawn, deposited, ..Settlement::default() };
                prop_assert_eq!(rates.settle_with_deposit(before, deposited, &after, interval, &blocks), Some(exact));

                prop_assert!(settled.is_estimate, "without the amount");
                let (gain, loss) = rates.max_gain_and_loss(&after, interval);
                prop_assert!((settled.earned - earned).abs() <= gain + loss, "{settled:?}, not {earned}");
            }
        }
    }
}
