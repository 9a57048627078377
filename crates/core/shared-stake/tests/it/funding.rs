//! From the trials to the complete stake, or to a refund.

use hearth_shared_stake::*;
use hearth_types::{Gwei, MemberIndex, Root, Wei};

use crate::chain::{ETH, account};
use crate::world::{EXIT, PAYOUT, World, refund};

fn paid_by(count: usize) -> World {
    World::with_four_members().opened().paid_by(count)
}

#[test]
fn payment_needs_a_trial_from_each_node_with_its_own_wallet() {
    let mut world = World::with_four_members();
    (0..3).for_each(|member| world.node(member).prove(account(member, 0)));
    assert_eq!(world.pay(0), Err(Refusal::NotCreated));
    world.create(0, None);
    world.gossip();

    let right = world.forge_trial(account(3, 0), 3);
    world.node(0).import(&right.to_string()).unwrap();
    for (author, trial) in [
        (2, right),
        (3, world.forge_trial(account(2, 0), 3)),
        (3, world.forge_trial(account(3, 1), 3)),
    ] {
        world.node(0).receive(author, &Note { trials: vec![trial], ..Note::default() });
        assert_eq!(world.pay(0), Err(Refusal::TrialsMissing { count: 1 }));
    }
    world.node(0).receive(3, &Note { trials: vec![right], ..Note::default() });
    assert_eq!(world.pay(0), Ok(()));
}

#[test]
fn trial_outlasts_the_removal_of_its_operator() {
    let mut world = paid_by(0);
    world.nodes[0].cluster.nodes.pop();
    assert_eq!(world.pay(0), Ok(()));
}

#[test]
fn payment_needs_the_published_contracts_and_an_unchanged_safe() {
    let mut world = paid_by(0);
    let singleton = Contract::Singleton(world.chain.plan.singleton());
    let empty = Root::new(keccak(&[]));
    let mut refuses = |change: &dyn Fn(&mut Reading), refusal| {
        let node = world.node(0);
        assert!(node.payment().is_ok());
        change(&mut node.reading);
        assert_eq!(node.payment(), Err(refusal));
    };
    refuses(&|it| it.chain_id = 1, Refusal::WrongChain);
    refuses(&|it| it.finalized = None, Refusal::NoFinalState);
    refuses(&|it| it.head = 0, Refusal::ClientBehind);
    refuses(&|it| it.stake = Stake::Unknown, Refusal::StakeUnknown);
    refuses(
        &|it| std::mem::swap(&mut it.code.safe, &mut it.code.safe_l2),
        Refusal::Contract(singleton),
    );
    refuses(&|it| it.code.factory = empty, Refusal::Contract(Contract::Factory));
    refuses(&|it| it.code.multi_send = empty, Refusal::Contract(Contract::MultiSend));
    let mut finds = |change: &dyn Fn(&mut SafeState), found: SafeChange| {
        refuses(&|it| change(it.safe.contract.as_mut().unwrap()), Refusal::Changed(found.into()));
    };
    finds(&|it| it.code_hash = empty, SafeChange::Code);
    finds(&|it| it.singleton[31] ^= 1, SafeChange::Code);
    finds(&|it| it.has_modules = true, SafeChange::Module);
    finds(&|it| it.guard[31] = 1, SafeChange::Guard);
    finds(&|it| it.fallback_handler[31] = 1, SafeChange::FallbackHandler);
    finds(&|it| it.threshold = 2, SafeChange::Threshold);
    finds(&|it| it.owners[0] = account(0, 1), SafeChange::Owners);
    finds(&|it| it.owners.push(account(3, 1)), SafeChange::Owners);
}

#[test]
fn payment_blocks_another_after_a_reorganization_and_a_restart() {
    let mut world = paid_by(3);
    world.pay(3).unwrap();
    assert_eq!(world.pay(3), Err(Refusal::AlreadyPaid));
    assert_eq!(world.propose(&Request::Deposit), Err(Refusal::PaymentNotFinal));
    world.chain.reorganize(1);
    world.node(3).restart();
    assert_eq!(world.pay(3), Err(Refusal::PaymentPending));
    world.node(3).state.abandon_payment();
    assert_eq!(world.pay(3), Ok(()));
}

#[test]
fn direct_first_deposit_opens_only_a_refund_for_the_payers() {
    let mut world = paid_by(3);
    world.chain.mine().deposits.push(ETH);
    world.chain.finalize();
    assert_eq!(world.propose(&Request::Deposit), Err(Refusal::NotFunded { wei: Wei::from_eth(8) }));
    assert_eq!(world.propose(&PAYOUT), Err(Refusal::StakeIncomplete));
    assert_eq!(world.propose(&EXIT), Err(Refusal::NotActive));
    assert_eq!(world.review(&[6 * ETH; 4]), Err(Refusal::AboveDue));
    let partial = world.distribution(&[0, 8 * ETH]);
    let left = [0, 2]
        .map(|member| Warning::LeftInSafe { wallet: account(member, 0), wei: Wei::from_eth(8) });
    assert_eq!(world.node(0).rules().review(&partial).unwrap().warnings, left);
    world.run(&refund(RefundScope::All));
    assert_eq!(world.received(), [8 * ETH, 8 * ETH, 8 * ETH, 0]);
}

#[test]
fn pruned_events_give_unknown_origin_that_a_signer_confirms() {
    let mut world = paid_by(3);
    world.nodes[1].pruned = world.chain.blocks.len();
    assert_eq!(world.paid(0), [8 * ETH, 8 * ETH, 8 * ETH, 0].map(Some));
    assert_eq!(world.paid(1), [None; 4]);

    let proposal = world.propose(&refund(RefundScope::All)).unwrap().proposal;
    let rules = world.node(1).rules();
    assert_eq!(rules.funding_warning(), Some(Warning::UnknownOrigin { wei: Wei::from_eth(24) }));
    assert_eq!(
        rules.propose(&refund(RefundScope::All)),
        Err(Refusal::AssignmentNeeded { wei: Wei::from_eth(24) })
    );
    assert_eq!(
        rules.review(&proposal).unwrap().assignment,
        [0, 1, 2].map(|member| (MemberIndex::new(member), Wei::from_eth(8))).into()
    );
    assert_eq!(
        rules.sign(&proposal, &Confirmations::default()),
        Err(Refusal::AssignmentUnconfirmed)
    );
    world.run(&refund(RefundScope::All));
}

#[test]
fn unknown_execution_puts_payments_in_doubt_until_a_note_names_it() {
    let mut world = paid_by(4);
    world.chain.pay(account(1, 0), ETH);
    world.chain.finalize();
    world.run(&refund(RefundScope::Excess));
    world.node(3).restore();
    assert_eq!(world.paid(3), [None; 4]);
    assert_eq!(world.node(3).rules().accounts().unknown_executions.len(), 1);
    world.gossip();
    assert_eq!(world.paid(3), [Some(8 * ETH); 4]);
}

#[test]
fn first_deposit_to_another_address_blocks_the_second_and_allows_a_refund() {
    let mut world = paid_by(4);
    let first = world.agree(&Request::Deposit);
    let call = world.node(0).rules().execute(first).unwrap().call;
    let block = world.chain.mine();
    block.deposits.push(ETH);
    block.is_elsewhere = true;
    assert_eq!(world.execute(0, first), Err(Refusal::WrongWithdrawalAddress));
    assert!(world.chain.send(&call));
    world.chain.finalize();

    assert_eq!(world.propose(&Request::Deposit), Err(Refusal::WrongWithdrawalAddress));
    world.run(&refund(RefundScope::All));
    assert_eq!(world.received(), [ETH * 31 / 4; 4]);
}

#[test]
fn dust_and_late_payments_invalidate_no_refund() {
    let mut world = paid_by(3);
    let hash = world.agree(&refund(RefundScope::All));
    world.chain.pay(account(3, 1), 1);
    world.chain.pay(account(3, 0), 9 * ETH);
    world.chain.finalize();
    assert_eq!(world.execute(0, hash), Ok(true));
}

#[test]
fn beacon_node_that_is_behind_repeats_no_deposit() {
    let mut world = paid_by(4);
    let before = world.node(0).reading.stake;
    world.chain.pay(account(3, 1), ETH);
    world.run(&Request::Deposit);
    let node = world.node(0);
    node.reading.stake = before;
    assert_eq!(node.rules().propose(&Request::Deposit), Err(Refusal::DepositNotFinal));
}

#[test]
fn stake_is_complete_only_if_all_beacon_nodes_show_that_it_activates() {
    let World { mut chain, .. } = World::with_four_members();
    let safe = chain.plan.safe();
    chain.mine().deposits = vec![ETH, 31 * ETH];
    let unsettled = Some(chain.beacon());
    chain.finalize();
    let whole = Some(chain.beacon());
    assert!(Stake::agreed(safe, &[whole.clone(), whole.clone()]).is_complete());
    for readings in [vec![], vec![whole.clone(), None], vec![whole, unsettled]] {
        assert_eq!(Stake::agreed(safe, &readings), Stake::Unknown);
    }

    let incomplete =
        |deposited, missing| Stake::Incomplete { deposited, missing, is_settling: false };
    let mut unsigned = chain.beacon();
    unsigned.queue[0].is_signed = false;
    assert_eq!(Stake::agreed(safe, &[Some(unsigned)]), incomplete(Gwei::new(0), STAKE));
    // The effective balance stays at 31 ETH.
    chain.mine().deposits = vec![31 * ETH, ETH];
    assert_eq!(chain.read(0).stake, incomplete(STAKE, FIRST_DEPOSIT));
}
