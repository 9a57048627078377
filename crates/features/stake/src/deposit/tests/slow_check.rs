//! Deposits that come between a read of the chain and a payment.

use hearth_types::GWEI_PER_ETH;

use super::*;
use crate::refusal::Refusal;

#[test]
fn status_stops_all_ways_to_pay_if_it_has_learned_more_than_the_check() {
    use Answer::{FirstIsFinal, Nothing};
    let shown = |step, gwei| DepositView { step, stake: Gwei::new(gwei), ..DepositView::default() };
    let amount = Gwei::new(GWEI_PER_ETH);
    let first = |validators| {
        shown(DepositStep::First { validators, amount, whole: false, blind: false }, 0)
    };
    let rest =
        |validators, gwei| shown(DepositStep::Rest { validators, amount, missing: amount }, gwei);
    let settling = || shown(DepositStep::Settling { validators: 2 }, GWEI_PER_ETH);
    let complete = shown(DepositStep::Complete, 32 * GWEI_PER_ETH);
    let elsewhere = shown(
        DepositStep::Elsewhere { validators: 1, found: "0xbb".into(), planned: String::new() },
        0,
    );

    for (name, answer, before, after, refusal) in [
        ("first deposits", Nothing, first(2), settling(), Some("pay twice")),
        ("one of them", Nothing, first(2), first(1), Some("pay twice")),
        ("the rest", FirstIsFinal, rest(2, GWEI_PER_ETH), complete, Some("pay twice")),
        (
            "the rest of one",
            FirstIsFinal,
            rest(2, GWEI_PER_ETH),
            rest(1, GWEI_PER_ETH),
            Some("pay twice"),
        ),
        (
            "a part of the rest",
            FirstIsFinal,
            rest(2, GWEI_PER_ETH),
            rest(2, 2 * GWEI_PER_ETH),
            Some("pay twice"),
        ),
        ("another address", Nothing, elsewhere.clone(), elsewhere, Some("0xbb")),
        ("the status catches up", FirstIsFinal, first(2), rest(2, GWEI_PER_ETH), None),
        ("rewards", FirstIsFinal, rest(2, GWEI_PER_ETH), rest(2, GWEI_PER_ETH + 9_000), None),
        ("a reorg before the check", Nothing, settling(), settling(), None),
    ] {
        let finding = compare_status(&PLAN, &[state(answer)], [&before, &after]);
        assert_eq!(finding.is_ok(), refusal.is_none(), "{name}");
        if let Some(reason) = refusal {
            assert_refused(
                &verdict(due(&[answer], &Book::default()), Controller::Account, finding),
                reason,
            );
        }
    }
}

#[test]
fn payment_from_another_window_voids_a_verdict_but_the_progress_of_a_known_one_does_not() {
    for receiver in [None, LAUNCHPAD] {
        let mut prepared = Book::default();
        hand_out(&mut prepared, receiver).unwrap();
        for stage in [RequestStage::Prepared, RequestStage::Sent, RequestStage::Queued] {
            let mut book = prepared.clone();
            book.requests[0].stage = stage;
            assert!(
                book.check_no_payment_since(&Book::default())
                    .unwrap_err()
                    .to_string()
                    .contains("pay twice")
            );
            assert_eq!(book.check_no_payment_since(&prepared), Ok(()));
        }
    }
}

#[test]
fn validator_is_unpaid_only_if_no_beacon_node_has_its_deposit() {
    let by = |states: &[Result<ChainState, Refusal>]| {
        agreed_deposit(states, |state| unpaid_validators(&PLAN, &Book::default(), state))
    };
    let mut paid_from_outside = state(Answer::RestIsQueued).unwrap();
    paid_from_outside.deposits.requested.truncate(1);

    assert_eq!(by(&[Ok(paid_from_outside.clone())]), Ok(vec![PLAN.validators()[1]]));
    for other in [Answer::FirstIsFinal, Answer::RestIsQueued, Answer::OtherAddress, Answer::Late] {
        assert!(by(&[Ok(paid_from_outside.clone()), state(other)]).is_err(), "{other:?}");
    }
}

#[test]
fn listed_file_has_the_validators_of_the_verdict_and_no_other() {
    let mut unequal = state(Answer::RestIsQueued).unwrap();
    unequal.deposits.requested.truncate(1);
    unequal.deposits.requested[0].amount = Gwei::new(GWEI_PER_ETH);
    let mut one_on_its_way = Book::default();
    hand_out(&mut one_on_its_way, None).unwrap();

    for (book, listed) in [(Book::default(), 0), (one_on_its_way, 1)] {
        let judged =
            next_planned_deposit(&PLAN, None, &book, &unequal).unwrap().batch.unwrap().validators;
        assert_eq!(judged, [PLAN.validators()[listed]]);
        assert_eq!(unpaid_validators(&PLAN, &book, &unequal), Ok(judged));
    }
}

#[test]
fn announcement_names_a_deposit_that_all_answers_have_and_the_status_lacks() {
    use Answer::{FirstIsFinal, Nothing};
    let cluster = hearth_types::ClusterId::new([1; 32]);
    let checked = CheckedStakes::default();
    for (answers, shown, expected) in [
        ([FirstIsFinal, FirstIsFinal], 0, GWEI_PER_ETH),
        ([FirstIsFinal, FirstIsFinal], 2 * GWEI_PER_ETH, 2 * GWEI_PER_ETH),
        ([FirstIsFinal, Nothing], 0, 0),
    ] {
        checked.record(cluster, &PLAN, &answers.map(state));
        assert_eq!(checked.before_deposit(cluster, Gwei::new(shown)), Gwei::new(expected));
    }
}

#[test]
fn stake_of_an_announcement_is_stored_with_its_payment() {
    let mut book = Book::default();
    let id = hand_out(&mut book, None).unwrap();
    for (result, stake) in
        [(WalletResult::Sent { hash: None }, Some(GWEI_PER_ETH)), (WalletResult::NotSent, None)]
    {
        book.report(id, result, 0).unwrap();
        assert_eq!(
            book.open_deposits(&PLAN.validators()).map(|open| open.stake_before),
            stake.map(Gwei::new)
        );
    }
}

#[test]
fn listed_files_lack_a_validator_whose_transaction_is_handed_out() {
    let mut book = Book::default();
    hand_out(&mut book, None).unwrap();
    let others = Vec::from_iter(
        PLAN.validators().into_iter().filter(|key| *key != book.requests[0].validator),
    );
    assert_eq!((others.len(), book.exclude_pending_payments(PLAN.validators())), (1, others));
}
