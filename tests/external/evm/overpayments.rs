//! An overpayment stays the payer's, and blocks nothing.

use hearth_shared_stake::{Confirmations, RefundScope, Refusal, Request, RequiredCheck, Shortfall};
use hearth_types::{MemberIndex, Wei};
use serde_json::json;

use super::anvil::Anvil;
use super::chain::Chain;
use super::members::{
    BALANCE_AFTER_PAYMENT, ETH, Members, NEW_WALLET, OUTSIDER, PAYOUT, SAVINGS, deposited, refund,
    wallet,
};

const EXCHANGE: usize = OUTSIDER;
const EXCHANGE_FEE: u128 = 2 * ETH / 1_000;
const FROM_EXCHANGE: u128 = 8 * ETH - EXCHANGE_FEE;
/// The member who uses the exchange.
const PAYER: MemberIndex = MemberIndex::new(3);

#[test]
fn short_payment_from_an_exchange_is_claimed_topped_up_and_confirmed_by_the_signers() {
    let Some(anvil) = Anvil::start() else { return };
    let mut members = after_payment_from_exchange(&anvil);
    assert_eq!(members.refusal(&Request::Deposit), Refusal::NotFunded { wei: Wei::from_eth(8) });
    assert_eq!(
        [0, 3].map(|member| members.rules(member).claimable()),
        [None, Some(Wei::new(FROM_EXCHANGE))]
    );
    assert_eq!(due_payment(&members), (EXCHANGE_FEE, Some(RequiredCheck::OwnPayment)));

    assert!(members.claim(3, 8 * ETH).is_err());
    assert_eq!(members.claim(3, FROM_EXCHANGE), Ok(()));
    assert_eq!(
        members.refusal(&Request::Deposit),
        Refusal::NotFunded { wei: Wei::new(EXCHANGE_FEE) }
    );
    assert_eq!(due_payment(&members), (EXCHANGE_FEE, None));
    assert_eq!(members.pay(3), Ok(()));
    members.settle();

    let review = members.review(&Request::Deposit);
    assert_eq!(review.assignment, [(PAYER, Wei::new(FROM_EXCHANGE))].into());
    let unconfirmed = members.rules(0).sign(&review.proposal, &Confirmations::default());
    assert_eq!(unconfirmed, Err(Refusal::AssignmentUnconfirmed));

    members.deposit();
    assert_eq!(
        members.balances(),
        [
            BALANCE_AFTER_PAYMENT,
            BALANCE_AFTER_PAYMENT,
            BALANCE_AFTER_PAYMENT,
            SAVINGS - EXCHANGE_FEE
        ]
    );
    for account in members.rules(1).accounts().members {
        assert_eq!((account.paid, account.earned), (Some(Wei::from_eth(8)), Some(0)));
    }
    assert_eq!(members.shortfalls(), [Shortfall::default(); 4]);
}

#[test]
fn exchange_payment_is_refunded_after_the_deposit_if_the_member_pays_again() {
    let Some(anvil) = Anvil::start() else { return };
    let mut members = after_payment_from_exchange(&anvil);
    members.transfer(3, 8 * ETH);
    members.settle();
    assert!(members.review(&Request::Deposit).assignment.is_empty());

    members.deposit();
    assert_eq!(members.rules(0).accounts().members[0].earned, Some(0));
    members.receive(4 * ETH);
    members.decide(&PAYOUT);
    assert_eq!(members.balances(), [BALANCE_AFTER_PAYMENT + ETH; 4]);

    members.receive(8 * ETH);
    assert_eq!(members.refusal(&assigned_refund(FROM_EXCHANGE + 1)), Refusal::AboveDue);
    members.decide(&assigned_refund(FROM_EXCHANGE));
    assert_eq!(members.balances()[3], BALANCE_AFTER_PAYMENT + ETH + FROM_EXCHANGE);
    assert_eq!(members.refusal(&assigned_refund(1)), Refusal::AboveDue);

    // Only the member who didn't sign has yet to verify whose money that was.
    let unverified = members.shortfalls().map(|it| (it.missing.get(), it.unverified.get()));
    assert_eq!(unverified, [(0, 0), (0, FROM_EXCHANGE), (0, 0), (0, 0)]);
}

#[test]
fn one_members_second_payment_does_not_become_anothers_contribution() {
    let Some(anvil) = Anvil::start() else { return };
    let mut members = Members::on(&anvil);
    members.collect(3);
    // The first member has paid from an exchange too, and the last one hasn't paid.
    members.transfer(EXCHANGE, 8 * ETH);
    members.settle();
    assert_eq!(members.claim(3, 0), Ok(()));

    for member in 0..4 {
        let deposit = members.rules(member).propose(&Request::Deposit);
        assert_eq!(deposit, Err(Refusal::NotFunded { wei: Wei::from_eth(8) }));
    }

    assert_eq!(members.pay(3), Ok(()));
    members.settle();
    assert!(members.review(&Request::Deposit).assignment.is_empty());
    members.deposit();
    members.decide(&Request::Refund {
        scope: RefundScope::Excess,
        assignment: [(MemberIndex::new(0), Wei::from_eth(8))].into(),
        reserved: Vec::new(),
    });
    assert_eq!(members.balances()[0], BALANCE_AFTER_PAYMENT + 8 * ETH);
}

#[test]
fn refunding_everyone_includes_a_member_who_paid_from_an_exchange() {
    let Some(anvil) = Anvil::start() else { return };
    let mut members = Members::on(&anvil);
    members.collect(2);
    members.transfer(EXCHANGE, FROM_EXCHANGE);
    members.settle();
    assert_eq!(members.claim(3, FROM_EXCHANGE), Ok(()));

    // Another member's node doesn't know whose money that is, so it asks.
    let everyone = refund(RefundScope::All);
    assert_eq!(members.review(&everyone).required_checks, [RequiredCheck::LeftOut]);

    members.decide(&everyone);
    assert_eq!(members.balances(), [SAVINGS, SAVINGS, SAVINGS, SAVINGS + FROM_EXCHANGE]);
    assert_eq!(members.reading().safe.balance, Wei::ZERO);
}

#[test]
fn late_payment_from_an_exchange_is_not_shown_as_earnings() {
    let Some(anvil) = Anvil::start() else { return };
    let mut members = Members::on(&anvil);
    members.earn(0);
    members.transfer(EXCHANGE, 8 * ETH);
    members.settle();

    assert_eq!(members.rules(0).accounts().members[0].earned, None);
    assert_eq!(members.refusal(&PAYOUT), Refusal::SettlementNeeded);

    members.decide(&assigned_refund(8 * ETH));
    assert_eq!(members.rules(0).accounts().members[0].earned, Some(0));
    assert_eq!(members.balances()[3], BALANCE_AFTER_PAYMENT + 8 * ETH);
}

#[test]
fn second_payment_after_the_first_payout_is_refunded_exactly_once() {
    let Some(anvil) = Anvil::start() else { return };
    let mut members = Members::on(&anvil);
    members.earn(4 * ETH);
    members.decide(&PAYOUT);

    members.transfer(2, 8 * ETH);
    members.receive(4 * ETH);
    members.decide(&PAYOUT);
    assert_eq!(members.reading().safe.balance, Wei::from_eth(8));
    assert_eq!(members.refusal(&PAYOUT), Refusal::NothingToPayOut);

    let mut repeated = members.review(&refund(RefundScope::Excess)).proposal;
    members.decide(&refund(RefundScope::Excess));
    assert_eq!(members.balances(), [BALANCE_AFTER_PAYMENT + 2 * ETH; 4]);

    members.receive(8 * ETH);
    repeated.nonce += 1;
    assert_eq!(members.rules(0).review(&repeated), Err(Refusal::AboveDue));
    assert_eq!(members.refusal(&refund(RefundScope::Excess)), Refusal::NothingToRefund);
    assert_eq!(members.shortfalls(), [Shortfall::default(); 4]);
}

#[test]
fn withdrawals_and_a_builders_payment_are_never_assignable() {
    let Some(anvil) = Anvil::start() else { return };
    let mut members = Members::on(&anvil);
    members.earn(2 * ETH);
    anvil.ask("anvil_setCoinbase", json!([wallet(OUTSIDER)]));
    members.transfer(OUTSIDER, 2 * ETH);
    members.settle();

    assert_eq!(members.refusal(&assigned_refund(1)), Refusal::AboveDue);
    assert_eq!(members.review(&PAYOUT).warnings, []);

    // The same transfer in someone else's block may be a member's.
    anvil.ask("anvil_setCoinbase", json!([wallet(NEW_WALLET)]));
    members.transfer(OUTSIDER, ETH);
    members.settle();
    assert_eq!(members.refusal(&PAYOUT), Refusal::SettlementNeeded);
    assert_eq!(members.review(&assigned_refund(ETH)).assignment, [(PAYER, Wei::ETH)].into());
    assert_eq!(members.refusal(&assigned_refund(ETH + 1)), Refusal::AboveDue);
}

#[test]
fn one_wei_vetoes_no_deposit_even_from_a_replaced_wallet() {
    let Some(anvil) = Anvil::start() else { return };
    let mut members = Members::on(&anvil);
    members.collect(4);
    members.replace_wallet(2);

    for (sender, stake) in [(1, deposited(0)), (2, deposited(1))] {
        members.stake = stake;
        members.transfer(sender, 1);
        members.settle();
        let hash = members.review(&Request::Deposit).hash;
        members.agree(&Request::Deposit);

        // Payments after the signatures change nothing, even before they are finalized.
        members.transfer(sender, 1);
        members.transfer(OUTSIDER, 1);
        members.read();
        let execution = members.rules(1).execute(hash).expect("the signatures are still valid");
        assert_eq!(members.send(&execution.call), Ok(()));
    }

    members.settle();
    assert_eq!(members.reading().safe.balance, Wei::new(6));
    members.decide(&refund(RefundScope::Excess));
    assert_eq!(
        members.balances(),
        [
            BALANCE_AFTER_PAYMENT,
            BALANCE_AFTER_PAYMENT,
            BALANCE_AFTER_PAYMENT - 2,
            BALANCE_AFTER_PAYMENT
        ]
    );
    assert_eq!(anvil.balance(wallet(NEW_WALLET)), SAVINGS + 2);
}

fn after_payment_from_exchange(anvil: &Anvil) -> Members<'_> {
    let mut members = Members::on(anvil);
    members.collect(3);
    members.transfer(EXCHANGE, FROM_EXCHANGE);
    members.settle();
    members
}

fn due_payment(members: &Members) -> (u128, Option<RequiredCheck>) {
    let payment = members
        .rules(PAYER.as_usize())
        .verify()
        .and_then(|safe| safe.payment())
        .expect("it is due");
    (payment.wei().get(), payment.required_check())
}

fn assigned_refund(wei: u128) -> Request {
    Request::Refund {
        scope: RefundScope::Excess,
        assignment: [(PAYER, Wei::new(wei))].into(),
        reserved: Vec::new(),
    }
}
