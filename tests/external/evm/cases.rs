//! Cases that hold on a real EVM and on the model. Each begins after the key ceremony.

use hearth_shared_stake::{
    Contract, FACTORY, MULTI_SEND, NodeId, RefundScope, Refusal, Request, SafeChange, SafeId,
    SafeTransaction, Stake,
};
use hearth_sim::requests::WITHDRAWAL_CONTRACT;
use hearth_types::{ContractCall, MemberIndex, Wei};

use super::members::{
    BALANCE_AFTER_PAYMENT, ETH, EXIT, EXITED, Members, NEW_WALLET, OUTSIDER, PAYOUT, SAVINGS,
    deposited, refund, settlement, signature, wallet,
};

pub(super) const ALL: [fn(&mut Members); 12] = [
    whole_life_leaves_three_wei,
    payment_needs_the_safe_and_all_trials,
    absent_factory_is_refused_although_its_call_succeeds,
    absent_batch_is_refused_because_it_would_only_use_the_nonce,
    direct_first_deposit_opens_only_a_refund,
    excess_returns_before_the_deposit_and_all_bear_a_lost_one,
    payment_before_the_creation_is_of_unknown_origin,
    reserve_keeps_the_part_of_a_wallet_that_rejects_ether,
    new_wallet_gets_the_part_and_the_reserve_of_the_old_one,
    module_blocks_neither_a_payout_nor_the_exit,
    one_of_competing_proposals_runs_once,
    safe_needs_sorted_signatures_of_three_owners_for_its_chain,
];

// Source: safe-smart-account 1.4.1, its list of error codes.
const CALL_FAILED: &str = "GS013";
const TOO_FEW_SIGNATURES: &str = "GS020";
const INVALID_OWNER: &str = "GS026";

fn whole_life_leaves_three_wei(members: &mut Members) {
    members.earn(4 * ETH);
    assert_eq!(
        (members.balances(), members.reading().safe.balance.get()),
        ([BALANCE_AFTER_PAYMENT; 4], 4 * ETH)
    );
    members.decide(&PAYOUT);
    assert_eq!(members.balances(), [BALANCE_AFTER_PAYMENT + ETH; 4]);

    // The Safe is empty, so the executor brings the fee.
    members.decide(&EXIT);
    assert_eq!(
        [wallet(OUTSIDER), WITHDRAWAL_CONTRACT].map(|it| members.chain.balance(it)),
        [SAVINGS - 1, 1]
    );
    members.stake = EXITED;
    members.receive(32 * ETH + 7);
    members.decide(&PAYOUT);
    assert_eq!(
        (members.balances(), members.reading().safe.balance.get()),
        ([SAVINGS + ETH + 1; 4], 3)
    );
    for account in members.rules(1).accounts().members {
        assert_eq!(
            (account.paid_out.map(Wei::get), account.earned),
            (Some(9 * ETH + 1), Some(ETH as i128 + 1))
        );
    }
}

fn payment_needs_the_safe_and_all_trials(members: &mut Members) {
    (0..3).for_each(|member| members.prove(member, member));
    assert_eq!(members.pay(0), Err(Refusal::NotCreated));
    members.create(None);
    assert!(members.send(&members.plan.setup().creation()).is_err());
    assert_eq!(members.pay(0), Err(Refusal::TrialsMissing { count: 1 }));
    members.prove(3, 3);
    (0..4).for_each(|member| assert_eq!(members.pay(member), Ok(())));
    members.read();
    assert_eq!(members.refusal(&Request::Deposit), Refusal::PaymentNotFinal);
}

fn absent_factory_is_refused_although_its_call_succeeds(members: &mut Members) {
    members.chain.remove_contract(FACTORY);
    assert_eq!(members.send(&members.plan.setup().creation()), Ok(()));
    members.read();
    assert_eq!(members.reading().safe.contract, None);
    assert_eq!(members.rules(0).create(None), Err(Refusal::Contract(Contract::Factory)));
}

fn absent_batch_is_refused_because_it_would_only_use_the_nonce(members: &mut Members) {
    members.collect(3);
    let call = members.agree(&refund(RefundScope::All));
    members.chain.remove_contract(MULTI_SEND);
    members.read();
    assert_eq!(members.pay(3), Err(Refusal::Contract(Contract::MultiSend)));
    assert_eq!(members.refusal(&refund(RefundScope::All)), Refusal::Contract(Contract::MultiSend));

    assert_eq!(members.send(&call), Ok(()));
    members.read();
    assert_eq!((members.reading().nonce(), members.reading().safe.balance.get()), (1, 24 * ETH));
}

fn direct_first_deposit_opens_only_a_refund(members: &mut Members) {
    members.collect(3);
    members.stake = deposited(1);
    members.read();
    assert_eq!(members.refusal(&PAYOUT), Refusal::StakeIncomplete);
    assert_eq!(members.refusal(&Request::Deposit), Refusal::NotFunded { wei: Wei::from_eth(8) });
    members.decide(&refund(RefundScope::All));
    assert_eq!(members.balances(), [SAVINGS; 4]);
}

fn excess_returns_before_the_deposit_and_all_bear_a_lost_one(members: &mut Members) {
    members.collect(4);
    members.transfer(2, 8 * ETH);
    members.settle();
    assert_eq!(members.rules(0).accounts().members[2].overpaid, Wei::from_eth(8));
    members.decide(&refund(RefundScope::Excess));
    assert_eq!(members.balances(), [BALANCE_AFTER_PAYMENT; 4]);

    members.decide(&Request::Deposit);
    members.stake = Stake::Elsewhere;
    members.read();
    assert_eq!(members.refusal(&Request::Deposit), Refusal::WrongWithdrawalAddress);
    members.decide(&refund(RefundScope::All));
    assert_eq!(members.balances(), [SAVINGS - ETH / 4; 4]);
}

fn payment_before_the_creation_is_of_unknown_origin(members: &mut Members) {
    members.transfer(3, 8 * ETH);
    members.collect(3);
    let accounts = members.rules(0).accounts();
    assert_eq!((accounts.unknown_origin.get(), accounts.members[3].paid), (8 * ETH, None));
    members.decide(&Request::Refund {
        scope: RefundScope::All,
        assignment: [(MemberIndex::new(3), Wei::from_eth(8))].into(),
        reserved: Vec::new(),
    });
    assert_eq!(members.balances(), [SAVINGS; 4]);
}

fn reserve_keeps_the_part_of_a_wallet_that_rejects_ether(members: &mut Members) {
    let (past_it, release) = (
        Request::Payout { reserved: vec![MemberIndex::new(2)] },
        Request::Release { position: MemberIndex::new(2) },
    );
    members.earn(4 * ETH);
    members.chain.reject_ether(wallet(2), true);
    let call = members.agree(&PAYOUT);
    members.assert_reverts(&call, CALL_FAILED);

    // The reserve receives before and after its creation. The delegated wallet is among the
    // signers.
    members.decide(&past_it);
    assert_eq!(members.refusal(&release), Refusal::ReserveNotCreated);
    members.create(Some(MemberIndex::new(2)));
    members.receive(4 * ETH);
    members.decide(&past_it);
    assert_eq!(
        members.balances(),
        [
            BALANCE_AFTER_PAYMENT + 2 * ETH,
            BALANCE_AFTER_PAYMENT + 2 * ETH,
            BALANCE_AFTER_PAYMENT,
            BALANCE_AFTER_PAYMENT + 2 * ETH
        ]
    );
    assert_eq!(members.rules(0).accounts().members[2].in_reserve.get(), 2 * ETH);

    let call = members.agree(&release);
    members.assert_reverts(&call, CALL_FAILED);
    members.chain.reject_ether(wallet(2), false);
    let SafeTransaction { to, data, .. } = transaction_in(members, &call);
    let without_the_safe = ContractCall { from: Some(wallet(2)), to, value_wei: Wei::ZERO, data };
    assert!(members.send(&without_the_safe).is_err());
    assert_eq!(members.send(&call), Ok(()));
    assert_eq!(members.balances(), [BALANCE_AFTER_PAYMENT + 2 * ETH; 4]);
}

/// The new wallet sorts last, so positions and signatures have different orders.
fn new_wallet_gets_the_part_and_the_reserve_of_the_old_one(members: &mut Members) {
    members.earn(4 * ETH);
    members.decide(&Request::Payout { reserved: vec![MemberIndex::new(2)] });
    members.prove(2, NEW_WALLET);
    members
        .decide(&Request::ReplaceWallet { position: MemberIndex::new(2), new: wallet(NEW_WALLET) });
    members.receive(8 * ETH);
    assert_eq!(
        members.rules(0).verify().err(),
        Some(Refusal::WalletUnconfirmed { old: wallet(2) })
    );
    assert_eq!(members.review(&PAYOUT).recipients[2].to, members.plan.reserves()[2]);
    assert_eq!(members.rules(0).safe_change(), None);

    assert_eq!(members.confirm_new_wallet(None), Ok(()));
    members.decide(&PAYOUT);
    members.create(Some(MemberIndex::new(2)));
    members.decide(&Request::Release { position: MemberIndex::new(2) });
    assert_eq!(
        members.balances(),
        [
            BALANCE_AFTER_PAYMENT + 3 * ETH,
            BALANCE_AFTER_PAYMENT + 3 * ETH,
            BALANCE_AFTER_PAYMENT,
            BALANCE_AFTER_PAYMENT + 3 * ETH
        ]
    );
    assert_eq!(members.chain.balance(wallet(NEW_WALLET)), SAVINGS + 3 * ETH);
}

fn module_blocks_neither_a_payout_nor_the_exit(members: &mut Members) {
    members.earn(ETH);
    members.chain.enable_module(members.plan.safe(), wallet(OUTSIDER));
    members.read();
    assert_eq!(members.rules(0).verify().err(), Some(Refusal::Changed(SafeChange::Module.into())));
    assert_eq!(members.refusal(&PAYOUT), Refusal::SettlementNeeded);
    members.decide(&settlement([ETH / 4; 4]));
    assert_eq!(members.balances(), [BALANCE_AFTER_PAYMENT + ETH / 4; 4]);
    members.decide(&EXIT);
}

fn one_of_competing_proposals_runs_once(members: &mut Members) {
    members.collect(4);
    let [deposit, cancel] =
        [Request::Deposit, Request::Cancel].map(|request| members.agree(&request));
    assert_eq!(members.rules(1).proposals().len(), 2);
    assert_eq!(members.send(&cancel), Ok(()));
    members.read();
    assert_eq!(members.refusal(&Request::Deposit), Refusal::ExecutionNotFinal);

    members.assert_reverts(&deposit, INVALID_OWNER);
    members.assert_reverts(&cancel, INVALID_OWNER);
    members.settle();
    (0..4).for_each(|member| assert_eq!(members.rules(member).proposals(), []));
    assert_eq!((members.reading().nonce(), members.reading().safe.balance.get()), (1, 32 * ETH));
}

fn safe_needs_sorted_signatures_of_three_owners_for_its_chain(members: &mut Members) {
    members.collect(4);
    let call = members.agree(&refund(RefundScope::All));
    let own = transaction_in(members, &call);
    let of_mainnet = SafeTransaction { safe: SafeId { chain_id: 1, ..own.safe }, ..own.clone() };
    let trial = SafeTransaction::trial(own.safe, NodeId([1; 33]));
    let signed = |transaction: &SafeTransaction, holders: &[usize]| {
        let signatures = Vec::from_iter(
            holders.iter().flat_map(|it| *signature(*it, transaction.hash()).as_bytes()),
        );
        ContractCall { data: transaction.execution_data(&signatures), ..call.clone() }
    };
    members.assert_reverts(&signed(&own, &[0, 1]), TOO_FEW_SIGNATURES);
    for holders in [[1, 0, 2], [0, 1, 1], [0, 1, OUTSIDER]] {
        members.assert_reverts(&signed(&own, &holders), INVALID_OWNER);
    }
    for other in [of_mainnet, trial] {
        members.assert_reverts(&signed(&other, &[0, 1, 2]), INVALID_OWNER);
    }
    assert_eq!(members.send(&signed(&own, &[0, 1, 2])), Ok(()));
}

fn transaction_in(members: &Members, call: &ContractCall) -> SafeTransaction {
    let safe = SafeId { chain_id: members.chain.id(), address: members.plan.safe() };
    SafeTransaction::from_execution(safe, members.reading().nonce(), &call.data)
        .expect("an execution")
        .0
}
