//! Payouts after the members have paid some of themselves with another tool.

use hearth_shared_stake::*;
use hearth_types::Wei;

use crate::chain::{ETH, account, index};
use crate::world::{PAYOUT, World};

/// The members have 16, 8, 6 and 2 ETH at stake. Of 32 ETH in rewards, all but the last member
/// have taken their share.
fn last_member_left_behind() -> World {
    let mut world = World::new(&[16, 8, 6, 2].map(|eth| eth * 1_000_000_000), 3).staking();
    world.nodes.iter_mut().for_each(|node| node.has_blocks = true);
    world.chain.reward(32 * ETH);
    world.act_outside(world.distribution(&[16 * ETH, 8 * ETH, 6 * ETH]).action);
    world
}

#[test]
fn payout_leaves_the_money_of_the_member_who_is_behind_and_the_next_one_pays_them() {
    let mut world = last_member_left_behind();
    world.chain.reward(16 * ETH);
    let accounts = world.node(0).rules().accounts();
    let in_safe = Vec::from_iter(accounts.members.iter().map(|account| account.in_safe.get()));
    assert_eq!(in_safe, [8 * ETH, 4 * ETH, 3 * ETH, 3 * ETH]);
    assert_eq!(accounts.unknown_origin, Wei::ZERO);

    assert_eq!(world.propose(&PAYOUT).unwrap().required_checks, []);
    world.run(&PAYOUT);
    assert_eq!(world.received(), [24 * ETH, 12 * ETH, 9 * ETH, ETH]);

    let review = world.propose(&PAYOUT).unwrap();
    assert_eq!(
        (review.required_checks, review.warnings),
        (vec![RequiredCheck::CatchUp], Vec::new())
    );
    world.run(&PAYOUT);
    assert_eq!(world.received(), [24 * ETH, 12 * ETH, 9 * ETH, 3 * ETH]);
}

#[test]
fn member_who_stays_behind_on_purpose_holds_up_no_payout() {
    let mut world = last_member_left_behind();
    let catch_up = world.agree(&PAYOUT);
    world.chain.pay(account(3, 0), 2 * ETH);
    assert_eq!(world.execute(0, catch_up), Ok(true));

    // This is less than the member is behind by.
    world.chain.reward(ETH);
    world.chain.finalize();
    assert_eq!(world.propose(&PAYOUT).unwrap().required_checks, []);
    world.run(&PAYOUT);
    assert_eq!(world.received()[0], 16 * ETH + ETH / 2);
}

#[test]
fn member_who_only_seems_to_be_behind_holds_up_no_payout() {
    let mut world = World::with_four_members().staking();
    world.nodes.iter_mut().for_each(|node| node.has_blocks = true);
    world.chain.reward(4 * ETH);
    world.chain.pay(account(3, 200), ETH / 20);
    for member in 0..4 {
        let mut amounts = [0; 4];
        amounts[member] = ETH;
        world.act_outside(world.distribution(&amounts).action);
        world.node(0);
    }

    world.chain.reward(4 * ETH);
    let review = world.propose(&PAYOUT).unwrap();
    let amounts = Vec::from_iter(review.recipients.iter().map(|recipient| recipient.wei));
    assert_eq!((amounts, review.required_checks), (vec![Wei::ETH; 4], Vec::new()));
}

#[test]
fn incoming_money_invalidates_no_catch_up() {
    let mut world = last_member_left_behind();
    let hash = world.agree(&PAYOUT);
    world.chain.reward(1);
    for from in [account(3, 0), account(3, 200), account(0, 0)] {
        world.chain.pay(from, ETH);
        world.chain.finalize();
    }
    assert_eq!(world.execute(0, hash), Ok(true));
}

#[test]
fn restored_node_does_not_take_a_catch_up_for_the_refund_of_a_later_payment() {
    let mut world = last_member_left_behind();
    world.chain.pay(account(0, 200), 8 * ETH);
    world.run(&PAYOUT);
    world.nodes[0].restore();

    assert_eq!(world.node(0).rules().accounts().unknown_origin, Wei::from_eth(8));
    assert_eq!(world.review(&[0, 0, 0, 8 * ETH + 1]), Err(Refusal::AboveDue));
}

#[test]
fn difference_below_dust_keeps_the_payout_proportional() {
    let mut world = World::with_four_members().staking();
    world.nodes[0].has_blocks = true;
    world.chain.reward(4 * ETH);
    world.act_outside(world.distribution(&[DUST.get() - 1]).action);

    let review = world.propose(&PAYOUT).unwrap();
    let amounts = Vec::from_iter(review.recipients.iter().map(|recipient| recipient.wei));
    assert_eq!(amounts, world.chain.plan.divide(world.chain.head().safe.balance));
    assert_eq!(review.required_checks, []);
}

/// A node that lacks the history proposes such a payout.
#[test]
fn proportional_payout_asks_about_the_member_who_is_behind_and_about_everything_else() {
    let mut world = last_member_left_behind();
    let behind = RequiredCheck::Behind { wallet: account(3, 0), wei: Wei::from_eth(2) };
    let proposal = world.distribution(&[ETH, ETH / 2, 3 * ETH / 8, ETH / 8]);
    let rules = world.node(0).rules();
    assert_eq!(rules.review(&proposal).unwrap().required_checks, [behind]);
    let unconfirmed = rules.sign(&proposal, &Confirmations::default());
    assert_eq!(unconfirmed, Err(Refusal::RequiredCheckUnconfirmed));

    world.chain.pay(account(1, 200), 30 * ETH);
    let proposal = world.distribution(&[16 * ETH, 8 * ETH, 6 * ETH, 2 * ETH]);
    let checks = world.node(0).rules().review(&proposal).unwrap().required_checks;
    assert_eq!(checks, [RequiredCheck::Overpayment, behind]);
}

#[test]
fn node_without_the_history_divides_by_shares_and_says_so() {
    let mut world = last_member_left_behind();
    world.nodes[0].has_blocks = false;
    let review = world.propose(&PAYOUT).unwrap();
    assert_eq!((review.recipients.len(), review.warnings), (4, vec![Warning::ByShares]));
}

#[test]
fn node_with_part_of_the_history_proposes_a_catch_up_only_on_request() {
    let mut world = World::with_four_members().staking();
    world.nodes[0].restore();
    world.nodes[0].pruned = world.chain.blocks.len();
    world.nodes[0].has_blocks = true;
    world.node(0);
    world.chain.reward(4 * ETH);
    world.act_outside(world.distribution(&[ETH, ETH, ETH]).action);

    let behind = RequiredCheck::Behind { wallet: account(3, 0), wei: Wei::ETH };
    assert!(world.propose(&PAYOUT).unwrap().required_checks.contains(&behind));

    let assignment = [(index(3), Wei::ETH)].into();
    let request = Request::Refund { scope: RefundScope::Excess, assignment, reserved: Vec::new() };
    assert!(world.propose(&request).unwrap().required_checks.contains(&RequiredCheck::CatchUp));
}
