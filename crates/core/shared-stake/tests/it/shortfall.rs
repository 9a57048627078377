//! What the last member's node reports after the other three have moved money with another tool.

use hearth_shared_stake::*;
use hearth_types::{ExecutionAddress, Wei};

use crate::chain::{ETH, account, index};
use crate::world::{EXIT, World, settlement};

const OUTSIDER: ExecutionAddress = ExecutionAddress::new([0x77; 20]);

fn exited() -> World {
    let mut world = World::with_four_members().staking();
    world.run(&EXIT);
    world.gossip();
    world.chain.withdraw();
    world
}

fn distribute(world: &mut World, amounts: &[u128]) {
    world.act_outside(world.distribution(amounts).action);
}

fn call(world: &mut World, to: ExecutionAddress, eth: u64, data: &[u8]) {
    world.run_outside(&SafeTransaction {
        safe: world.chain.id(),
        to,
        value_wei: Wei::from_eth(eth),
        data: data.to_vec(),
        operation: Operation::Call,
        nonce: world.chain.head().nonce(),
    });
}

/// The missing and the unverified amount, in thousandths of an ETH.
fn report(world: &mut World) -> [u128; 2] {
    world.nodes[3].has_blocks = true;
    let Shortfall { missing, unverified } = world.node(3).shortfall();
    [missing, unverified].map(|wei| (wei.get() + DUST.get() / 2) / DUST.get())
}

#[test]
fn theft_is_reported_with_the_amount_until_it_is_acknowledged() {
    for thief in [account(0, 0), OUTSIDER] {
        let mut world = exited();
        call(&mut world, thief, 32, &[]);
        assert_eq!(report(&mut world), [8_000, 0]);

        world.nodes[3].restart();
        world.chain.reward(100 * ETH);
        world.chain.finalize();
        assert_eq!(report(&mut world), [8_000, 0]);
        world.nodes[3].state.acknowledge_shortfall();
        assert_eq!(report(&mut world), [0, 0]);
    }
}

#[test]
fn small_thefts_add_up_and_are_reported_again_after_an_acknowledgement() {
    let mut world = World::with_four_members().staking();
    let mut steal_eight_times = || {
        for _ in 0..8 {
            world.chain.reward(DUST.get() / 2);
            distribute(&mut world, &[DUST.get() / 2]);
        }
        let reported = report(&mut world);
        world.nodes[3].state.acknowledge_shortfall();
        reported
    };
    assert_eq!([steal_eight_times(), steal_eight_times()], [[1, 0], [2, 0]]);
}

#[test]
fn theft_of_a_contribution_an_overpayment_or_a_reserve_is_reported() {
    let mut world = World::with_four_members().opened().paid_by(4);
    distribute(&mut world, &[32 * ETH]);
    assert_eq!(report(&mut world), [8_000, 0]);

    let mut world = World::with_four_members().staking();
    world.chain.pay(account(3, 0), 8 * ETH);
    distribute(&mut world, &[2 * ETH; 4]);
    assert_eq!(report(&mut world), [6_000, 0]);

    let mut world = exited();
    world.run(&Request::Payout { reserved: vec![index(3)] });
    assert_eq!(report(&mut world), [0, 0]);
    world.create(0, Some(index(3)));
    let transfer = Transfer { to: account(0, 0), wei: Wei::from_eth(8) };
    world.act_outside(Action::Release { reserve: world.chain.plan.reserves()[3], transfer });
    assert_eq!(report(&mut world), [8_000, 0]);
}

#[test]
fn fair_payout_in_single_transfers_is_no_theft() {
    let mut world = exited();
    for member in 0..4 {
        call(&mut world, account(member, 0), 8, &[]);
        assert_eq!(report(&mut world), [0, 0]);
    }
}

#[test]
fn overpayment_and_a_gift_survive_a_payout_in_single_transfers() {
    let mut world = exited();
    world.chain.pay(account(3, 0), 8 * ETH);
    (0..4).for_each(|member| call(&mut world, account(member, 0), 8, &[]));
    assert_eq!(report(&mut world), [0, 0]);
    world.nodes.iter_mut().for_each(|node| node.has_blocks = true);
    world.run(&settlement(&[0, 0, 0, 8 * ETH]));
    assert_eq!(world.chain.head().safe.balance, Wei::ZERO);
    assert_eq!(world.received()[3], 8 * ETH);

    let mut world = exited();
    world.chain.pay(account(0, 200), 4 * ETH);
    (0..4).rev().for_each(|member| call(&mut world, account(member, 0), 9, &[]));
    // If those 4 ETH were this member's own, the others have also taken 3 ETH too much.
    assert_eq!(report(&mut world), [0, 4_000 + 3_000]);
}

#[test]
fn earlier_unverified_amount_hides_no_theft() {
    let mut world = exited();
    world.chain.pay(account(0, 200), 8 * ETH);
    distribute(&mut world, &[8 * ETH]);
    call(&mut world, OUTSIDER, 0, &keccak(b"enableModule(address)")[..4]);
    assert_eq!(report(&mut world), [0, 8_000]);
    world.nodes[3].state.acknowledge_shortfall();

    distribute(&mut world, &[32 * ETH]);
    assert_eq!(report(&mut world), [8_000, 0]);
}

#[test]
fn earlier_refund_that_the_member_did_not_sign_hides_no_theft() {
    // Once the stake is complete, the 8 ETH may have been a gift to all, and so part of this
    // member's 10.
    for (is_staking, expected) in [(false, [8_000, 0]), (true, [2_000, 8_000 + 6_000])] {
        let mut world =
            if is_staking { exited() } else { World::with_four_members().opened().paid_by(3) };
        world.chain.pay(account(3, 200), 8 * ETH);
        distribute(&mut world, &[0, 0, 0, 8 * ETH]);
        assert_eq!(report(&mut world), [0, 8_000]);
        world.nodes[3].state.acknowledge_shortfall();

        if !is_staking {
            world.pay(3).unwrap();
        }
        distribute(&mut world, &[32 * ETH]);
        assert_eq!(report(&mut world), expected);
    }
}

#[test]
fn earlier_unreadable_outflow_hides_no_theft() {
    let mut world = World::with_four_members().staking();
    world.run(&EXIT);
    world.chain.reward(8 * ETH);
    world.chain.finalize();
    world.gossip();
    call(&mut world, OUTSIDER, 8, b"call");
    assert_eq!(report(&mut world), [0, 8_000]);
    world.nodes[3].state.acknowledge_shortfall();

    world.chain.withdraw();
    distribute(&mut world, &[32 * ETH]);
    assert_eq!(report(&mut world), [2_000, 8_000 + 6_000]);
}

#[test]
fn payout_to_a_wallet_that_was_an_owner_for_a_while_is_no_theft() {
    let mut world = exited();
    let swap = |old, new| Action::ReplaceWallet { previous: account(2, 0), old, new };
    let wallets = [account(0, 0), account(1, 0), account(2, 0), account(3, 1)];
    let transfers = wallets.map(|to| Transfer { to, wei: Wei::from_eth(8) }).to_vec();

    world.act_outside(swap(account(3, 0), account(3, 1)));
    world.act_outside(Action::Distribute { transfers });
    world.act_outside(swap(account(3, 1), account(3, 2)));
    assert_eq!(report(&mut world), [0, 32_000]);
}

#[test]
fn share_that_goes_to_a_replaced_wallet_or_leaves_the_reserve_unseen_is_reported() {
    let mut world = exited();
    let new = account(3, 1);
    world.node(3).prove(new);
    world.gossip();
    world.run(&Request::ReplaceWallet { position: index(3), new });
    world.node(3).confirm(new).unwrap();
    distribute(&mut world, &[8 * ETH; 4]);
    assert_eq!(report(&mut world), [8_000, 0]);

    let mut world = exited();
    world.run(&Request::Payout { reserved: vec![index(3)] });
    world.chain.mine().reserves[3].balance = Wei::ZERO;
    assert_eq!(report(&mut world), [0, 8_000]);
}

#[test]
fn money_that_an_unknown_contract_or_a_module_moves_is_unverified() {
    let mut world = exited();
    call(&mut world, OUTSIDER, 32, b"call");
    assert_eq!(report(&mut world), [0, 32_000]);

    let mut world = World::with_four_members().opened().paid_by(4);
    world.chain.mine().safe.balance = Wei::ETH;
    world.chain.finalize();
    assert_eq!(report(&mut world), [0, 31_000]);
}
