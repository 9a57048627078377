//! Members who pay twice, too little, or from another account.

use hearth_shared_stake::*;
use hearth_types::Wei;

use crate::chain::{ETH, account, index};
use crate::world::{PAYOUT, World, refund};

const FROM_EXCHANGE: u128 = Wei::from_milli_eth(7_998).get();

fn paid_by(count: usize) -> World {
    World::with_four_members().opened().paid_by(count)
}

fn send(world: &mut World, member: usize, account_number: u8, wei: u128) {
    world.chain.pay(account(member, account_number), wei);
    world.chain.finalize();
}

fn deposit_all(world: &mut World) {
    world.run(&Request::Deposit);
    world.run(&Request::Deposit);
}

#[test]
fn double_payment_is_refunded_once_before_or_after_the_deposits_and_a_payout() {
    let steps = [Request::Deposit, Request::Deposit, PAYOUT];
    for refund_after in 0..=steps.len() {
        let mut world = paid_by(4);
        world.chain.pay(account(1, 0), 8 * ETH);
        assert_eq!(world.propose(&refund(RefundScope::Excess)), Err(Refusal::NothingToRefund));
        world.chain.finalize();

        let mut requests = steps.to_vec();
        requests.insert(refund_after, refund(RefundScope::Excess));
        for request in requests {
            if request == PAYOUT {
                world.chain.reward(4 * ETH);
                assert_eq!(world.review(&[ETH + 1; 4]), Err(Refusal::AboveDue));
            }
            world.run(&request);
        }
        assert_eq!(world.received(), [ETH, 9 * ETH, ETH, ETH]);

        world.chain.reward(8 * ETH);
        world.chain.finalize();
        assert_eq!(world.review(&[0, 8 * ETH]), Err(Refusal::AboveDue));
    }
}

#[test]
fn overpayment_does_not_stand_in_for_another_contribution() {
    let mut world = paid_by(3);
    send(&mut world, 1, 0, 8 * ETH);
    assert_eq!(world.propose(&Request::Deposit), Err(Refusal::NotFunded { wei: Wei::from_eth(8) }));
    assert_eq!(world.node(3).payment().unwrap().wei(), Wei::from_eth(8));
}

#[test]
fn short_payment_from_an_exchange_counts_once_the_signers_confirm_it() {
    let mut world = paid_by(2);
    send(&mut world, 3, 200, FROM_EXCHANGE);
    for (member, claim, owed) in [(3, FROM_EXCHANGE, ETH / 500), (2, 0, 8 * ETH)] {
        let node = world.node(member);
        assert_eq!(node.rules().claimable(), Some(Wei::new(FROM_EXCHANGE)));
        assert_eq!(
            node.claim(8 * ETH),
            Err(Refusal::AssignmentNeeded { wei: Wei::new(FROM_EXCHANGE) })
        );
        node.claim(claim).unwrap();

        let payment = node.payment().unwrap();
        assert_eq!((payment.wei().get(), payment.required_check()), (owed, None));
        world.pay(member).unwrap();
    }
    world.chain.finalize();
    world.gossip();

    let review = world.propose(&Request::Deposit).unwrap();
    assert_eq!(review.assignment, [(index(3), Wei::new(FROM_EXCHANGE))].into());
    let unconfirmed = world.node(0).rules().sign(&review.proposal, &Confirmations::default());
    assert_eq!(unconfirmed, Err(Refusal::AssignmentUnconfirmed));

    world.run(&Request::Deposit);
    assert_eq!(world.paid(0), [Some(8 * ETH); 4]);
    assert!(world.propose(&Request::Deposit).unwrap().assignment.is_empty());
}

#[test]
fn first_deposit_waits_until_a_member_has_claimed_or_paid_their_contribution() {
    let mut world = paid_by(3);
    send(&mut world, 0, 200, 8 * ETH);
    let unfunded = Err(Refusal::NotFunded { wei: Wei::from_eth(8) });
    for claim in [None, Some(0)] {
        if let Some(wei) = claim {
            world.node(3).claim(wei).unwrap();
        }
        world.gossip();
        world.nodes[0].restart();
        assert_eq!(world.propose(&Request::Deposit), unfunded);
        assert_eq!(world.node(0).rules().awaited_members(), [index(3)]);
    }

    // Only the member's own node can speak for them.
    let forged = Note { still_owed: Some(Wei::ZERO), ..world.note(3) };
    world.node(0).receive(2, &forged);
    assert_eq!(world.propose(&Request::Deposit), unfunded);

    world.pay(3).unwrap();
    world.gossip();
    assert_eq!(world.propose(&Request::Deposit), Err(Refusal::PaymentNotFinal));
    world.chain.finalize();
    assert!(world.propose(&Request::Deposit).unwrap().assignment.is_empty());
}

#[test]
fn member_on_an_older_version_is_credited_once_the_signers_confirm_it() {
    let mut world = paid_by(3);
    send(&mut world, 3, 200, 8 * ETH);
    let new = world.note(3);
    let old = Note { still_owed: None, ..new.clone() };
    assert_eq!(new.to_bytes(), [old.to_bytes(), (8 * ETH).to_be_bytes().to_vec()].concat());

    world.node(0).receive(3, &Note::from_bytes(&old.to_bytes()).unwrap());
    let assignment = world.propose(&Request::Deposit).unwrap().assignment;
    assert_eq!(assignment, [(index(3), Wei::from_eth(8))].into());
}

#[test]
fn member_cannot_hold_up_the_second_deposit_by_saying_that_they_still_owe() {
    let mut world = paid_by(4);
    world.run(&Request::Deposit);
    world.nodes[0].restore();
    world.nodes[0].pruned = world.chain.blocks.len();

    let lie = Note { still_owed: Some(Wei::from_eth(8)), ..world.note(3) };
    world.node(0).receive(3, &lie);
    assert!(world.propose(&Request::Deposit).is_ok());
}

#[test]
fn restored_node_has_nothing_to_say_until_it_has_its_trial_back() {
    let mut world = paid_by(0);
    world.nodes[0].restore();
    world.node(0);
    assert_eq!(world.note(0), Note::default());
}

#[test]
fn unassigned_money_outlasts_a_payout_and_a_restore_but_includes_no_rewards() {
    let mut world = paid_by(4);
    send(&mut world, 3, 200, FROM_EXCHANGE);
    deposit_all(&mut world);
    world.chain.reward(4 * ETH);
    world.run(&PAYOUT);
    assert_eq!(world.received(), [ETH; 4]);

    world.chain.reward(ETH);
    world.chain.finalize();
    world.nodes[0].restore();
    assert_eq!(world.node(0).rules().accounts().unknown_origin, Wei::new(FROM_EXCHANGE));
    world.gossip();
    assert_eq!(world.review(&[0, 0, 0, FROM_EXCHANGE + 1]), Err(Refusal::AboveDue));

    let assignment = [(index(3), Wei::new(FROM_EXCHANGE))].into();
    world.run(&Request::Refund { scope: RefundScope::Excess, assignment, reserved: Vec::new() });
    assert_eq!(world.review(&[0, 0, 0, ETH]), Err(Refusal::AboveDue));
}

#[test]
fn incoming_payment_invalidates_no_deposit_and_no_payout() {
    let mut world = paid_by(4);
    for request in [Request::Deposit, Request::Deposit, PAYOUT] {
        if request == PAYOUT {
            world.chain.reward(ETH);
        }
        let hash = world.agree(&request);
        for (account_number, wei) in [(0, 1), (200, 1), (0, 9 * ETH), (200, 9 * ETH)] {
            send(&mut world, 0, account_number, wei);
        }
        assert_eq!(world.execute(0, hash), Ok(true));
        world.chain.finalize();
    }
}

#[test]
fn direct_completion_leaves_each_payment_with_its_payer() {
    let mut world = paid_by(3);
    world.chain.mine().deposits.push(32 * ETH);
    send(&mut world, 1, 0, 8 * ETH);
    assert_eq!(world.propose(&PAYOUT), Err(Refusal::NothingToPayOut));
    assert_eq!(world.review(&[0, 16 * ETH + 1]), Err(Refusal::AboveDue));
    world.run(&refund(RefundScope::Excess));
    assert_eq!(world.received(), [8 * ETH, 16 * ETH, 8 * ETH, 0]);
}

#[test]
fn refund_that_would_look_like_a_payout_takes_two_steps() {
    let mut world = World::with_four_members().staking();
    (0..3).for_each(|member| send(&mut world, member, 0, 8 * ETH));
    send(&mut world, 3, 0, 4 * ETH);
    send(&mut world, 3, 200, 40 * ETH);

    let assignment = [(index(3), Wei::from_eth(4))].into();
    let request = Request::Refund { scope: RefundScope::Excess, assignment, reserved: Vec::new() };
    world.run(&request);
    assert_eq!(world.received(), [8 * ETH, 8 * ETH, 8 * ETH, 4 * ETH]);
    world.run(&request);
    assert_eq!(world.received(), [8 * ETH; 4]);
}

#[test]
fn refund_that_a_direct_completion_overtakes_is_not_offered_again() {
    let mut world = paid_by(3);
    send(&mut world, 3, 200, 40 * ETH);
    let assignment = [(index(3), Wei::from_eth(8))].into();
    let hash =
        world.agree(&Request::Refund { scope: RefundScope::All, assignment, reserved: Vec::new() });

    world.chain.mine().deposits.push(32 * ETH);
    world.chain.finalize();
    assert_eq!(world.execute(0, hash), Ok(true));
    world.chain.finalize();

    assert_eq!(
        world.propose(&refund(RefundScope::Excess)),
        Err(Refusal::AssignmentNeeded { wei: Wei::from_eth(32) })
    );
    let again = world.distribution(&[0, 0, 0, 8 * ETH]);
    assert!(
        world.node(0).rules().review(&again).unwrap().warnings.contains(&Warning::UnknownRefunds)
    );
}

#[test]
fn contributions_that_another_tool_returned_after_a_direct_completion_are_not_offered_again() {
    let mut world = paid_by(3);
    world.nodes[0].has_blocks = true;
    world.chain.mine().deposits.push(32 * ETH);
    world.chain.finalize();
    world.gossip();

    send(&mut world, 3, 200, 8 * ETH);
    world.act_outside(world.distribution(&[8 * ETH; 4]).action);
    world.gossip();

    world.chain.reward(32 * ETH);
    world.chain.finalize();
    assert_eq!(world.propose(&refund(RefundScope::Excess)), Err(Refusal::NothingToRefund));
}

#[test]
fn beacon_node_that_briefly_denies_a_direct_completion_makes_no_rewards_assignable() {
    let mut world = paid_by(4);
    let denial = world.node(0).reading.stake;
    world.chain.mine().deposits.push(32 * ETH);
    world.chain.finalize();
    world.run(&refund(RefundScope::Excess));

    for false_stake in [None, Some(denial), None] {
        world.nodes[0].false_stake = false_stake;
        world.chain.reward(4 * ETH);
        world.chain.finalize();
        world.gossip();
    }
    assert_eq!(world.review(&[ETH]), Err(Refusal::AboveDue));

    world.run(&PAYOUT);
    assert_eq!(world.received(), [11 * ETH; 4]);
}

#[test]
fn overpayment_that_another_tool_has_deposited_is_not_refunded_from_the_rewards() {
    let mut world = paid_by(3);
    send(&mut world, 1, 0, 8 * ETH);
    for amount in [FIRST_DEPOSIT, STAKE.saturating_sub(FIRST_DEPOSIT.get())] {
        world.act_outside(Action::Deposit { amount });
    }
    world.gossip();
    assert_eq!(world.node(1).shortfall().unverified, Wei::from_eth(8));

    world.chain.reward(ETH);
    world.chain.finalize();
    assert_eq!(world.propose(&refund(RefundScope::Excess)), Err(Refusal::NothingToRefund));
    assert_eq!(world.propose(&PAYOUT), Err(Refusal::SettlementNeeded));
}

#[test]
fn node_that_cannot_rule_out_an_overpayment_proposes_no_payout() {
    for (account_number, is_pruned) in [(0, true), (200, false)] {
        let mut world = World::with_four_members().staking();
        world.chain.reward(ETH);
        world.chain.finalize();
        world.gossip();
        send(&mut world, 1, account_number, DUST.get());
        world.nodes[0].pruned = if is_pruned { world.chain.blocks.len() } else { 0 };

        assert_eq!(world.propose(&PAYOUT), Err(Refusal::SettlementNeeded));
        let by_shares = world.distribution(&[(ETH + DUST.get()) / 4; 4]);
        let review = world.node(0).rules().review(&by_shares).unwrap();
        assert_eq!(review.required_checks, [RequiredCheck::Amounts]);
    }
}

#[test]
fn direct_deposit_does_not_shorten_the_safes_own() {
    let mut world = paid_by(4);
    world.run(&Request::Deposit);
    world.chain.mine().deposits.push(ETH);
    world.chain.finalize();

    let top_up = Proposal {
        nonce: 1,
        action: Action::Deposit { amount: Wei::from_eth(30).to_gwei_floor() },
    };
    assert_eq!(world.node(0).rules().review(&top_up), Err(Refusal::WrongDepositAmount));

    world.run(&Request::Deposit);
    assert!(world.node(0).state.is_fully_deposited());
}

#[test]
fn claim_outlasts_a_later_payment_and_covers_nobody_else() {
    let mut world = paid_by(2);
    send(&mut world, 3, 200, FROM_EXCHANGE);
    world.node(3).claim(FROM_EXCHANGE).unwrap();
    send(&mut world, 0, 200, ETH);
    assert_eq!(world.node(3).payment().unwrap().wei(), Wei::from_milli_eth(2));

    let mut world = paid_by(3);
    send(&mut world, 0, 200, 8 * ETH);
    world.node(0).claim(8 * ETH).unwrap();
    assert_eq!(world.propose(&Request::Deposit), Err(Refusal::NotFunded { wei: Wei::from_eth(8) }));
}

#[test]
fn refund_of_everything_asks_about_unknown_money_that_is_not_finalized_yet() {
    let mut world = paid_by(3);
    world.chain.pay(account(3, 200), FROM_EXCHANGE);

    let review = world.propose(&refund(RefundScope::All)).unwrap();
    assert_eq!(review.required_checks, [RequiredCheck::LeftOut]);
    assert_eq!(review.warnings, [Warning::UnknownStays { wei: Wei::new(FROM_EXCHANGE) }]);

    // A different question would make the signer start again.
    world.chain.pay(account(0, 200), 1);
    let again = world.propose(&refund(RefundScope::All)).unwrap();
    assert_eq!(again.required_checks, review.required_checks);
}
