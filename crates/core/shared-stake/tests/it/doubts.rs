//! Facts that a node cannot prove, and clients that lie.

use hearth_shared_stake::*;
use hearth_types::{Gwei, MemberIndex, Wei};

use crate::chain::{ETH, account};
use crate::world::{PAYOUT, World, refund};

#[test]
fn new_wallet_gets_only_the_part_of_the_member_who_asked() {
    let (mut world, new) = (World::with_four_members().opened(), account(3, 1));
    world.node(3).prove(new);
    world.gossip();
    let review =
        world.propose(&Request::ReplaceWallet { position: MemberIndex::new(0), new }).unwrap();
    assert_eq!(review.warnings, [Warning::OwnWalletReplaced]);
    assert_eq!(world.node(1).sign(&review), Err(Refusal::OtherMemberReplaced));
}

#[test]
fn second_assignment_shows_the_first() {
    let mut world = World::with_four_members().opened();
    let (wallet, wei) = (account(3, 0), Wei::from_eth(8));
    (0..4).for_each(|member| world.chain.pay(account(member, 1), wei.get()));
    world.chain.finalize();
    let request = Request::Refund {
        scope: RefundScope::All,
        assignment: [(MemberIndex::new(3), wei)].into(),
        reserved: Vec::new(),
    };
    world.run(&request);
    let with = |earlier| {
        [
            Warning::Assigned { wallet, wei },
            earlier,
            Warning::UnknownStays { wei: Wei::from_eth(16) },
            Warning::NothingForSigner,
        ]
    };
    assert_eq!(
        world.propose(&request).unwrap().warnings,
        with(Warning::RefundedBefore { wallet, wei })
    );
    world.node(0).restore();
    assert_eq!(world.propose(&request).unwrap().warnings, with(Warning::UnknownRefunds));
}

#[test]
fn stake_that_the_safe_has_not_deposited_needs_a_confirmation() {
    assert_eq!(
        World::with_four_members()
            .opened()
            .paid_by(4)
            .propose(&Request::Deposit)
            .unwrap()
            .required_checks,
        []
    );
    let mut world = World::with_four_members().staking();
    world.chain.reward(ETH);
    assert_eq!(world.propose(&PAYOUT).unwrap().required_checks, []);

    let mut world = World::with_four_members().opened().paid_by(3);
    let eth = |eth: u64| Gwei::new(eth * 1_000_000_000);
    world.nodes[0].false_stake =
        Some(Stake::Complete { balance: STAKE, life: ValidatorLifecycle::Active });
    assert_eq!(world.propose(&PAYOUT), Err(Refusal::NothingToPayOut));
    assert_eq!(world.review(&[6 * ETH; 4]), Err(Refusal::AboveDue));
    world.chain.reward(4);
    let review = world.propose(&PAYOUT).unwrap();
    assert_eq!(review.required_checks, [RequiredCheck::Stake { wei: Wei::from_eth(32) }]);
    assert_eq!(
        world.node(0).rules().sign(&review.proposal, &Confirmations::default()),
        Err(Refusal::RequiredCheckUnconfirmed)
    );

    world.chain.reorganize(1);
    world.nodes[0].false_stake =
        Some(Stake::Incomplete { deposited: eth(8), missing: eth(24), is_settling: false });
    assert_eq!(world.propose(&Request::Deposit), Err(Refusal::NotFunded { wei: Wei::from_eth(8) }));
    world.pay(3).unwrap();
    world.chain.finalize();
    let review = world.propose(&Request::Deposit).unwrap();
    assert_eq!(review.required_checks, [RequiredCheck::Stake { wei: Wei::from_eth(8) }]);
    assert_eq!(review.proposal.action, Action::Deposit { amount: FIRST_DEPOSIT });
}

#[test]
fn payment_that_may_be_the_second_needs_a_confirmation() {
    let mut world = World::with_four_members().opened();
    world.chain.pay(account(3, 1), 1);
    let node = world.node(0);
    assert_eq!(
        (node.payment().unwrap().required_check(), node.rules().funding_warning()),
        (None, None)
    );
    world.chain.pay(account(0, 1), 8 * ETH);
    let node = world.node(0);
    assert_eq!(
        node.state.begin_payment(node.payment().unwrap(), false),
        Err(Refusal::RequiredCheckUnconfirmed)
    );
    assert!(!node.state.has_pending_payment());
}

#[test]
fn node_recovers_from_a_false_final_block_without_peers() {
    let mut world = World::with_four_members().opened().paid_by(4);
    world.chain.pay(account(1, 0), ETH);
    world.chain.finalize();
    world.run(&refund(RefundScope::Excess));
    let truth = world.chain.read(0);
    let node = world.node(0);
    node.mislead();
    assert_eq!(node.state.observe(&node.cluster, &truth), Err(Refusal::ClientBehind));
    node.state.reread_chain();
    assert_eq!(world.paid(0), [Some(8 * ETH); 4]);
}

#[test]
fn earlier_payment_that_is_read_again_does_not_end_the_wait_for_a_new_one() {
    let mut world = World::with_four_members().opened().paid_by(1);
    world.run(&refund(RefundScope::All));
    world.pay(0).unwrap();
    world.chain.reorganize(1);
    world.node(0).state.reread_chain();
    assert_eq!(world.pay(0), Err(Refusal::PaymentPending));
}

#[test]
fn refund_shows_a_first_deposit_whose_event_is_pruned() {
    let mut world = World::with_four_members().opened().paid_by(4);
    world.run(&Request::Deposit);
    world.nodes[0].restore();
    world.nodes[0].pruned = world.chain.blocks.len();
    let proposal = world.distribution(&[0, 8 * ETH]);
    let warnings = world.node(0).rules().review(&proposal).unwrap().warnings;
    assert!(warnings.contains(&Warning::DepositStays { wei: Wei::ETH }), "{warnings:?}");
}
