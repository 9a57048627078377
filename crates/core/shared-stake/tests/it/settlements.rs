//! Payouts that a node can't prove fair, and the settlements that replace them.

use hearth_shared_stake::*;
use hearth_types::Wei;

use crate::chain::{ETH, OTHER_BATCH_CONTRACT, account};
use crate::world::{EXIT, PAYOUT, VALIDATOR, World, marker, settlement};

#[test]
fn payout_does_not_divide_the_share_that_an_unknown_batch_has_left() {
    let mut world = after_unknown_batch();
    assert_eq!(world.propose(&PAYOUT), Err(Refusal::SettlementNeeded));
    assert_eq!(world.node(3).rules().accounts().members[3].in_safe, None);

    // An older node still proposes it.
    let by_shares = world.distribution(&[2 * ETH; 4]);
    let unconfirmed = world.node(0).rules().sign(&by_shares, &Confirmations::default());
    assert_eq!(unconfirmed, Err(Refusal::RequiredCheckUnconfirmed));

    let request = settlement(&[0, 0, 0, 8 * ETH]);
    assert_eq!(world.propose(&request).unwrap().required_checks, [RequiredCheck::Amounts]);
    world.run(&request);
    assert_eq!(world.received(), [8 * ETH; 4]);
}

#[test]
fn share_that_went_to_an_address_outside_the_plan_is_not_paid_again() {
    let mut world = rewarded(4 * ETH);
    let transfers = vec![Transfer { to: account(0, 200), wei: Wei::ETH }];
    world.act_outside(Action::Distribute { transfers });
    assert_eq!(world.propose(&PAYOUT), Err(Refusal::SettlementNeeded));
}

#[test]
fn transfer_that_may_have_been_a_refund_or_a_share_explains_nothing() {
    let mut world = rewarded(4 * ETH);
    world.chain.pay(account(3, 200), 3 * ETH);
    world.act_outside(world.distribution(&[ETH; 3]).action);
    assert_eq!(world.propose(&PAYOUT), Err(Refusal::SettlementNeeded));
}

#[test]
fn member_who_is_behind_stops_a_payout_until_a_settlement() {
    let mut world = last_member_left_behind();
    world.chain.reward(4 * ETH);
    assert_eq!(world.propose(&PAYOUT), Err(Refusal::SettlementNeeded));
    assert_eq!(world.review(&[ETH; 4]), Err(Refusal::SettlementNeeded));
    let accounts = world.node(0).rules().accounts().members;
    let in_safe = Vec::from_iter(accounts.iter().map(|account| account.in_safe));
    assert_eq!(in_safe, [1, 1, 1, 2].map(|eth| Some(Wei::from_eth(eth))));

    let underpaid = Warning::Underpaid { wallet: account(3, 0), wei: Wei::from_milli_eth(750) };
    assert_eq!(world.propose(&settlement(&[ETH; 4])).unwrap().warnings, [underpaid]);

    world.run(&settlement(&[0, 0, 0, ETH]));
    world.run(&PAYOUT);
    assert_eq!(world.received(), [2 * ETH; 4]);
    let account = &world.node(3).rules().accounts().members[3];
    assert_eq!((account.paid_out, account.earned), (Some(Wei::from_eth(2)), Some(2 * ETH as i128)));
}

#[test]
fn difference_below_dust_keeps_the_payout_proportional() {
    let mut world = rewarded(4 * ETH);
    world.act_outside(world.distribution(&[DUST.get() - 1]).action);
    assert_eq!(world.propose(&PAYOUT).unwrap().required_checks, []);
}

#[test]
fn catch_up_that_an_older_version_has_stored_is_confirmed_and_evens_the_members_out() {
    let mut world = last_member_left_behind();
    let catch_up = world.distribution(&[0, 0, 0, ETH]);
    for signer in 1..3 {
        let entry = world.forge(account(signer, 0), catch_up.clone());
        world.node(0).import(&entry.to_string()).unwrap();
    }
    world.nodes[0].restart();

    let review = world.node(0).rules().proposals().remove(0).review.unwrap();
    assert_eq!(review.required_checks, [RequiredCheck::Amounts]);
    world.node(0).sign(&review).unwrap();
    assert_eq!(world.execute(0, review.hash), Ok(true));
    assert_pays_by_shares(&mut world, 0);
}

#[test]
fn every_node_starts_afresh_at_a_settlement() {
    let mut world = after_unknown_batch();
    let pruned = world.chain.blocks.len();
    let review = world.propose(&settlement(&[0, 0, 0, 8 * ETH])).unwrap();

    // The last node is offline, and so has never heard of the proposal.
    for member in 0..3 {
        world.node(member).sign(&review).unwrap();
        let note = world.note(member);
        world.nodes[0].receive(member, &note);
    }
    assert_eq!(world.execute(0, review.hash), Ok(true));
    world.chain.finalize();
    assert_pays_by_shares(&mut world, 3);

    // Both are restored. One reads the block, and the other hears of the proposal from a peer.
    for member in [1, 2] {
        world.nodes[member].restore();
        world.nodes[member].pruned = pruned;
    }
    world.nodes[2].has_blocks = false;
    assert_eq!(world.node(2).rules().propose(&PAYOUT), Err(Refusal::SettlementNeeded));
    world.gossip();
    for member in 0..4 {
        assert_pays_by_shares(&mut world, member);
        assert_eq!(world.node(member).shortfall().missing, Wei::ZERO);
    }
}

#[test]
fn peer_cannot_pass_off_a_transaction_as_a_settlement() {
    let mut world = after_unknown_batch();
    let nonce = world.chain.head().nonce() - 1;
    let forged = Proposal { nonce, action: settle(&world, &[8 * ETH; 3]) };
    let entries = vec![world.forge(account(3, 0), forged.clone())];
    world.node(0).receive(3, &Note { entries, executed: vec![forged], ..Note::default() });
    assert_eq!(world.propose(&PAYOUT), Err(Refusal::SettlementNeeded));
}

#[test]
fn node_that_knows_the_history_refuses_an_unfair_settlement() {
    let mut world = rewarded(4 * ETH);
    world.chain.pay(account(3, 0), 8 * ETH);
    world.chain.finalize();
    for unfair in [[ETH, 0, 0, 8 * ETH], [ETH; 4], [3 * ETH; 4]] {
        assert_eq!(world.propose(&settlement(&unfair)), Err(Refusal::AboveDue));
    }
    world.run(&settlement(&[ETH, ETH, ETH, 9 * ETH]));
    assert_eq!(world.node(3).shortfall(), Shortfall::default());
}

#[test]
fn doubtful_money_does_not_excuse_giving_away_a_proven_overpayment() {
    let mut world = rewarded(4 * ETH);
    world.chain.pay(account(0, 200), 8 * ETH);
    world.chain.pay(account(1, 0), 5 * ETH);
    world.chain.finalize();
    assert_eq!(world.propose(&settlement(&[9 * ETH, ETH, ETH, ETH])), Err(Refusal::AboveDue));
    world.run(&settlement(&[9 * ETH, 6 * ETH, ETH, ETH]));
}

#[test]
fn settlement_gives_away_no_payment_that_arrives_after_it_was_proposed() {
    let mut world = after_unknown_batch();
    let future = marker(world.chain.blocks.len() as u64);
    let transfers = vec![Transfer { to: account(3, 0), wei: Wei::ETH }, future];
    let early = Proposal { action: Action::Distribute { transfers }, ..world.distribution(&[]) };
    assert_eq!(world.node(0).rules().review(&early), Err(Refusal::ClientBehind));

    let hash = world.agree(&settlement(&[0, 0, 0, 8 * ETH]));
    world.chain.pay(account(1, 200), 4 * ETH);
    assert_eq!(world.execute(0, hash), Ok(true));
    world.chain.finalize();
    assert_eq!(world.propose(&PAYOUT), Err(Refusal::SettlementNeeded));
}

#[test]
fn theft_that_is_marked_as_a_settlement_is_still_reported() {
    let mut world = rewarded(32 * ETH);
    world.act_outside(settle(&world, &[8 * ETH; 3]));
    assert_eq!(world.node(3).shortfall().missing, Wei::from_eth(6));
}

/// Every node can read the transactions in a block.
fn rewarded(wei: u128) -> World {
    let mut world = World::with_four_members().staking();
    world.nodes.iter_mut().for_each(|node| node.has_blocks = true);
    world.chain.reward(wei);
    world.chain.finalize();
    world.gossip();
    world
}

fn last_member_left_behind() -> World {
    let mut world = rewarded(4 * ETH);
    world.act_outside(world.distribution(&[ETH; 3]).action);
    world
}

/// After the exit, three members have taken their own 8 ETH in one batch of another Safe tool.
fn after_unknown_batch() -> World {
    let mut world = rewarded(0);
    world.run(&EXIT);
    world.chain.withdraw();
    world.chain.finalize();
    world.gossip();

    let batch = world.distribution(&[8 * ETH; 3]).transaction(world.chain.id(), &VALIDATOR);
    world.run_outside(&SafeTransaction { to: OTHER_BATCH_CONTRACT, ..batch });
    world
}

/// A settlement that no node has reviewed.
fn settle(world: &World, amounts: &[u128]) -> Action {
    let Action::Distribute { mut transfers } = world.distribution(amounts).action else { panic!() };
    transfers.push(marker(world.chain.blocks.len() as u64 - 1));
    Action::Distribute { transfers }
}

/// After a new reward, this node divides the whole balance without asking about any amount.
#[track_caller]
fn assert_pays_by_shares(world: &mut World, member: usize) {
    world.chain.reward(4 * ETH);
    world.chain.finalize();
    let share = world.chain.head().safe.balance.get() / 4;
    let review = world.node(member).rules().propose(&PAYOUT).unwrap();
    assert_eq!(review.proposal, world.distribution(&[share; 4]));
    assert!(!review.required_checks.contains(&RequiredCheck::Amounts));
}
