//! From the complete stake to the last payout.

use hearth_shared_stake::*;
use hearth_types::{MemberIndex, Wei};

use crate::chain::{ETH, account, index};
use crate::world::{EXIT, PAYOUT, World, settlement};

fn rewarded() -> World {
    let mut world = World::new(&[16, 8, 6, 2].map(|eth| eth * 1_000_000_000), 3).staking();
    world.chain.reward(1_600);
    world
}

fn replace(world: &mut World, position: usize) {
    let new = account(position, 1);
    let request = Request::ReplaceWallet { position: index(position), new };
    assert_eq!(world.propose(&request), Err(Refusal::NewWalletUnverified));
    world.node(position).prove(new);
    world.gossip();
    let proposal = world.propose(&request).unwrap().proposal;
    assert_eq!(
        world.node(0).rules().sign(&proposal, &Confirmations::default()),
        Err(Refusal::NewWalletUnconfirmed)
    );
    world.run(&request);

    assert_eq!(world.pay(0), Err(Refusal::WalletUnconfirmed { old: account(position, 0) }));
    assert_eq!(world.node(0).rules().safe_change(), None);
    assert_eq!(world.node(0).confirm(account(position, 2)), Err(Refusal::NoNewOwner));
    (0..4).for_each(|member| assert_eq!(world.node(member).confirm(new), Ok(index(position))));
}

#[test]
fn account_has_the_same_earnings_before_and_after_a_payout() {
    let mut world = rewarded();
    let own = |world: &mut World| {
        let it = &world.node(1).rules().accounts().members[1];
        assert_eq!(
            (it.is_own, it.paid, it.in_validator),
            (true, Some(Wei::from_eth(8)), Some(Wei::from_eth(8)))
        );
        (it.in_safe.unwrap().get(), it.paid_out.map(Wei::get), it.earned)
    };
    assert_eq!(own(&mut world), (400, Some(0), Some(400)));
    let hash = world.agree(&PAYOUT);
    world.execute(0, hash).unwrap();
    assert_eq!(own(&mut world), (0, Some(400), Some(400)));
}

#[test]
fn all_nodes_drop_the_loser_of_a_nonce_also_after_a_restart() {
    let mut world = rewarded();
    let (loser, winner) = (world.agree(&PAYOUT), world.agree(&Request::Cancel));
    let old_note = world.note(0);
    world.execute(0, loser).unwrap();
    assert_eq!(world.propose(&Request::Cancel), Err(Refusal::ExecutionNotFinal));
    world.chain.reorganize(1);
    assert_eq!(world.execute(0, winner), Ok(true));
    world.chain.finalize();
    for member in 0..4 {
        world.nodes[member].restart();
        world.node(member).receive(0, &old_note);
        assert_eq!(world.node(member).rules().proposals(), []);
        assert_eq!(world.execute(member, loser), Err(Refusal::UnknownProposal));
    }
}

#[test]
fn flood_of_proposals_displaces_none_of_the_others() {
    let mut world = rewarded();
    let hash = world.agree(&PAYOUT);
    for wei in 1..20 {
        let entries = [0, 1].map(|number| {
            world.forge(account(3, number), world.distribution(&[wei, number.into()]))
        });
        world.node(0).receive(3, &Note { entries: entries.into(), ..Note::default() });
    }
    assert_eq!(world.node(0).rules().proposals().len(), 1 + MAX_PROPOSALS_PER_SIGNER);
    world.agree(&EXIT);
    world.chain.pay(account(3, 0), 1);
    assert_eq!(world.execute(0, hash), Ok(true));
}

#[test]
fn replaced_wallet_gets_the_part_of_the_old_one() {
    let mut world = rewarded();
    replace(&mut world, 2);
    let recipient = world.propose(&PAYOUT).unwrap().recipients[2];
    assert_eq!((recipient.to, recipient.wei.get()), (account(2, 1), 300));
    assert_eq!(
        world.review(&[800, 400, 300, 100]),
        Err(Refusal::WrongRecipient { to: account(2, 0) })
    );
    world.run(&PAYOUT);
}

#[test]
fn changed_safe_pays_out_unless_its_code_is_unknown_and_warns_before_the_exit() {
    let mut world = rewarded();
    let hash = world.agree(&PAYOUT);
    world.chain.mine().contract().has_modules = true;
    assert_eq!(world.node(0).rules().safe_change(), Some(SafeChange::Module.into()));
    assert_eq!(world.execute(0, hash), Ok(true));
    world.chain.reorganize(1);

    world.chain.mine().contract().singleton = [1; 32];
    assert_eq!(world.propose(&PAYOUT), Err(Refusal::Changed(SafeChange::Code.into())));
    assert_eq!(world.execute(0, hash), Err(Refusal::Changed(SafeChange::Code.into())));
    assert_eq!(
        world.propose(&EXIT).unwrap().warnings,
        [Warning::ExitIntoChangedSafe(SafeChange::Code.into())]
    );
    world.run(&EXIT);
}

#[test]
fn removed_wallet_gets_nothing_until_it_is_an_owner_again_in_any_place() {
    let mut world = rewarded();
    let hash = world.agree(&PAYOUT);
    let removed = world.chain.mine().contract().owners.remove(3);
    assert_eq!(world.execute(0, hash), Err(Refusal::WrongRecipient { to: removed }));
    assert_eq!(world.propose(&PAYOUT).unwrap().warnings, [Warning::Removed { wallet: removed }]);
    world.run(&PAYOUT);
    assert_eq!(world.chain.head().reserves[3].balance, Wei::new(100));

    let release = Request::Release { position: index(3) };
    world.create(0, Some(index(3)));
    assert_eq!(world.propose(&release), Err(Refusal::WrongRecipient { to: removed }));
    world.chain.mine().contract().owners.insert(0, removed);
    assert_eq!(world.node(0).rules().safe_change(), None);
    world.run(&release);
    replace(&mut world, 3);
}

#[test]
fn member_says_whose_place_each_of_two_new_owners_takes() {
    let mut world = rewarded();
    world.chain.mine().contract().owners =
        vec![account(3, 1), account(2, 1), account(0, 0), account(1, 0)];
    let node = world.node(0);
    let mut confirm = |member: Option<usize>| {
        node.state.confirm_wallet(&node.cluster, &node.reading, account(3, 1), member.map(index))
    };
    assert_eq!(confirm(None), Err(Refusal::OtherMemberReplaced));
    assert_eq!(confirm(Some(0)), Err(Refusal::OtherMemberReplaced));
    assert_eq!(confirm(Some(3)), Ok(index(3)));
}

#[test]
fn own_deposits_open_payouts_whatever_the_beacon_nodes_say() {
    let vanished = World::with_four_members().node(0).reading.stake;
    for stake in [Stake::Unknown, vanished, Stake::Elsewhere] {
        let mut world = rewarded();
        world.nodes.iter_mut().for_each(|node| node.false_stake = Some(stake));
        assert_eq!(world.propose(&PAYOUT).unwrap().required_checks, []);
        assert_eq!(world.pay(0), Err(Refusal::StakeComplete));
        assert_eq!(world.review(&[0, 1_600]), Err(Refusal::AboveDue));
        world.run(&PAYOUT);
        assert_eq!(world.received(), [800, 400, 300, 100]);
    }
}

#[test]
fn node_without_history_and_validator_pays_out_once_its_member_has_checked() {
    let vanished = World::with_four_members().node(0).reading.stake;
    for stake in [Stake::Unknown, vanished] {
        let mut world = rewarded();
        world.nodes[0].restore();
        world.nodes[0].pruned = world.chain.finalized + 1;
        world.nodes[0].false_stake = Some(stake);
        assert_eq!(world.propose(&PAYOUT), Err(Refusal::SettlementNeeded));
        assert!(world.propose(&EXIT).is_ok());

        let payout = world.node(1).rules().propose(&PAYOUT).unwrap().proposal;
        let review = world.node(0).rules().review(&payout).unwrap();
        assert_eq!(review.required_checks, [RequiredCheck::Amounts]);
        world.run(&settlement(&[800, 400, 300, 100]));
        assert_eq!(world.received(), [800, 400, 300, 100]);
    }
}

#[test]
fn restored_node_signs_only_the_exit_without_a_final_block() {
    let mut world = rewarded();
    let node = world.node(0);
    node.restore();
    node.reading.finalized = None;
    node.state.observe(&node.cluster, &node.reading).unwrap();
    assert_eq!(node.rules().propose(&PAYOUT), Err(Refusal::ExecutionNotFinal));
    node.sign(&node.rules().propose(&EXIT).unwrap()).unwrap();
    assert_eq!(node.rules().proposals()[0].signed_by, [index(0)]);
}

#[test]
fn wallet_that_rejects_eth_blocks_no_one_and_keeps_its_part() {
    let mut world = rewarded();
    world.chain.rejecting.insert(account(3, 0));
    let hash = world.agree(&PAYOUT);
    assert_eq!(world.execute(0, hash), Ok(false));
    world.run(&Request::Payout { reserved: vec![MemberIndex::new(3)] });
    assert_eq!(world.received(), [800, 400, 300, 100]);
    assert_eq!(world.node(0).rules().accounts().members[3].in_reserve.get(), 100);

    replace(&mut world, 3);
    let release = Request::Release { position: MemberIndex::new(3) };
    assert_eq!(world.propose(&release), Err(Refusal::ReserveNotCreated));
    world.create(0, Some(MemberIndex::new(3)));
    world.chain.mine().reserves[3].contract.as_mut().unwrap().singleton = [1; 32];
    assert_eq!(world.propose(&release), Err(Refusal::ReserveChanged));
    world.chain.reorganize(1);
    assert_eq!(world.propose(&release).unwrap().recipients[0].to, account(3, 1));
    world.run(&release);
    assert_eq!(world.chain.head().reserves[3].balance, Wei::ZERO);
}

#[test]
fn restored_nodes_without_peers_exit_and_pay_out_by_text() {
    let mut world = rewarded();
    replace(&mut world, 1);
    let by_text = |world: &mut World, request| {
        for member in 0..3 {
            world.nodes[member].restore();
            world.nodes[member].pruned = world.chain.blocks.len();
            assert_eq!(world.node(member).rules().safe_change(), Some(SafeChange::Owners.into()));
            world.node(member).confirm(account(1, 1)).unwrap();
        }
        let review = world.propose(&request).unwrap();
        world.node(0).sign(&review).unwrap();
        for member in 1..3 {
            assert_eq!(
                world.execute(member - 1, review.hash),
                Err(Refusal::SignaturesMissing { count: 3 - member })
            );
            let entry = world.nodes[member - 1].state.entry(review.hash).unwrap();
            let node = world.node(member);
            node.import(&format!("Please sign: {entry}\nBea")).unwrap();
            node.sign(&node.rules().proposals().remove(0).review.unwrap()).unwrap();
        }
        assert_eq!(world.execute(2, review.hash), Ok(true));
        world.chain.finalize();
    };
    by_text(&mut world, EXIT);
    world.chain.withdraw();
    let shares = [16 * ETH + 800, 8 * ETH + 400, 6 * ETH + 300, 2 * ETH + 100];
    by_text(&mut world, settlement(&shares));
    assert_eq!(world.received(), shares);
    assert_eq!(world.node(0).rules().step(), Step::Exited);
}

#[test]
fn stale_beacon_node_does_not_hide_an_active_validator() {
    let world = World::with_four_members().staking();
    let current = world.chain.beacon();
    let mut stale = current.clone();
    stale.validator.as_mut().unwrap().lifecycle = ValidatorLifecycle::Waiting;

    let stake = Stake::agreed(world.chain.plan.safe(), &[Some(stale), Some(current)]);
    assert_eq!(stake, Stake::Complete { balance: STAKE, life: ValidatorLifecycle::Active });
}
