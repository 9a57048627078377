//! Once the Safe has deposited the whole stake, a payout needs no beacon node, and a settlement
//! doesn't need the logs either.

use hearth_shared_stake::{
    RefundScope, Refusal, Request, RequiredCheck, STAKE, Shortfall, Stake, ValidatorLifecycle,
};

use super::anvil::Anvil;
use super::members::{
    BALANCE_AFTER_PAYMENT, ETH, Members, PAYOUT, SAVINGS, deposited, refund, settlement,
};

#[test]
fn payout_needs_no_beacon_node_that_shows_the_validator() {
    let Some(anvil) = Anvil::start() else { return };
    let mut members = Members::on(&anvil);
    members.earn(0);

    // First no beacon node responds, and then none finds the validator by its key.
    for stake in [Stake::Unknown, deposited(0)] {
        members.stake = stake;
        members.receive(16 * ETH);
        assert_eq!(members.refusal(&Request::Deposit), Refusal::StakeComplete);
        assert_eq!(members.pay(0), Err(Refusal::StakeComplete));

        let review = members.review(&PAYOUT);
        assert_eq!((review.required_checks, review.warnings), (Vec::new(), Vec::new()));
        members.decide(&PAYOUT);
    }
    assert_eq!(members.balances(), [SAVINGS; 4]);
}

#[test]
fn beacon_nodes_word_alone_does_not_open_payouts_for_good() {
    let Some(anvil) = Anvil::start() else { return };
    let mut members = Members::on(&anvil);
    members.collect(3);
    for stake in
        [Stake::Complete { balance: STAKE, life: ValidatorLifecycle::Active }, Stake::Unknown]
    {
        members.stake = stake;
        members.settle();
    }
    assert_eq!(members.refusal(&PAYOUT), Refusal::StakeUnknown);

    members.stake = Stake::Elsewhere;
    members.settle();
    members.decide(&refund(RefundScope::All));
    assert_eq!(members.balances(), [SAVINGS; 4]);
}

#[test]
fn members_without_a_finished_log_scan_settle_and_keep_a_known_overpayment() {
    let Some(anvil) = Anvil::start() else { return };
    let mut members = Members::on(&anvil);
    members.earn(0);
    members.transfer(2, 8 * ETH);
    members.settle();

    members.reads_logs = false;
    members.receive(4 * ETH);
    assert_eq!(members.refusal(&PAYOUT), Refusal::SettlementNeeded);
    assert_eq!(members.refusal(&settlement([ETH; 4])), Refusal::AboveDue);

    let request = settlement([ETH, ETH, 9 * ETH, ETH]);
    assert_eq!(members.review(&request).required_checks, [RequiredCheck::Amounts]);
    let call = members.agree(&request);
    assert_eq!(members.send(&call), Ok(()));
    members.settle();

    members.reads_logs = true;
    members.settle();
    assert_eq!(members.refusal(&refund(RefundScope::Excess)), Refusal::NothingToRefund);
    assert_eq!(members.balances(), [BALANCE_AFTER_PAYMENT + ETH; 4]);
    assert_eq!(members.shortfalls(), [Shortfall::default(); 4]);
}
