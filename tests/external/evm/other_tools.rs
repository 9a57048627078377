//! Money that leaves the Safe through another tool: a theft, a fair payout, or one that a node
//! can't verify.

use hearth_shared_stake::{
    Action, MULTI_SEND, Refusal, RequiredCheck, SafeTransaction, Shortfall, Singleton, Transfer,
};
use hearth_types::{ExecutionAddress, Wei};
use serde_json::json;

use super::anvil::Anvil;
use super::members::{ETH, EXIT, EXITED, Members, PAYOUT, SAVINGS, settlement, wallet};

/// Safe's app appends an identifier of itself to the call.
const APP_IDENTIFIER: &[u8] = b"\x5a\xfe\x00an identifier of 32 bytes ...";

#[test]
fn member_is_missing_8_eth_after_three_wallets_take_the_whole_stake() {
    let Some(anvil) = Anvil::start() else { return };
    for singleton in [Singleton::Safe, Singleton::SafeL2] {
        anvil.undoing(|| {
            // No node reads the Safe while it holds the stake.
            let mut members = after_exit(Members::with_singleton(&anvil, singleton));
            members.execute_elsewhere(
                &members.next_call(wallet(0), 32 * ETH, Vec::new()),
                APP_IDENTIFIER,
            );

            // The exit's fee of one wei doesn't count as stolen.
            let robbed = Shortfall { missing: Wei::new(8 * ETH - 1), unverified: Wei::ZERO };
            assert_eq!(members.shortfalls(), [Shortfall::default(), robbed, robbed, robbed]);

            members.receive(ETH);
            assert_eq!(members.shortfalls()[1], robbed, "later income doesn't lower the alert");
        });
    }
}

#[test]
fn fair_batch_from_another_tool_is_no_theft() {
    let Some(anvil) = Anvil::start() else { return };
    let mut members = after_exit(Members::on(&anvil));
    for suffix in [&[], APP_IDENTIFIER] {
        members.execute_elsewhere(&fair_batch(&members, 4), suffix);
        assert_eq!(members.shortfalls(), [Shortfall::default(); 4]);
    }
    assert_everyone_is_paid(&members);
}

#[test]
fn fair_single_transfers_from_another_tool_are_no_theft() {
    let Some(anvil) = Anvil::start() else { return };
    let mut members = after_exit(Members::on(&anvil));
    for (holder, suffix) in [(2, APP_IDENTIFIER), (0, &[]), (3, APP_IDENTIFIER), (1, &[])] {
        members.execute_elsewhere(&members.next_call(wallet(holder), 8 * ETH, Vec::new()), suffix);
        assert_eq!(members.shortfalls(), [Shortfall::default(); 4]);
    }
    assert_everyone_is_paid(&members);
}

#[test]
fn absent_members_share_is_not_divided_among_everyone() {
    let Some(anvil) = Anvil::start() else { return };
    let mut members = after_exit(Members::on(&anvil));
    for holder in [0, 2, 3] {
        members.execute_elsewhere(&members.next_call(wallet(holder), 8 * ETH, Vec::new()), &[]);
    }

    let accounts = members.rules(1).accounts();
    let absent = &accounts.members[1];
    assert_eq!((absent.in_safe, absent.earned), (Some(Wei::from_eth(8)), Some(0)));
    assert_eq!(accounts.unknown_origin, Wei::ZERO);

    assert_eq!(members.refusal(&PAYOUT), Refusal::SettlementNeeded);
    members.decide(&settlement([0, 8 * ETH, 0, 0]));
    assert_everyone_is_paid(&members);
    assert_eq!(members.shortfalls(), [Shortfall::default(); 4]);
}

#[test]
fn batch_through_an_unknown_contract_is_unverified_and_stops_payouts_until_a_settlement() {
    let Some(anvil) = Anvil::start() else { return };
    let mut members = after_exit(Members::on(&anvil));
    members.settle();
    let unknown = ExecutionAddress::new([9; 20]);
    anvil.ask(
        "anvil_setCode",
        json!([unknown, format!("0x{}", hex::encode(anvil.code(MULTI_SEND)))]),
    );
    let transfers = [0, 2, 3].map(|holder| Transfer { to: wallet(holder), wei: Wei::from_eth(8) });
    let batch = members.next_action(Action::Distribute { transfers: transfers.into() });
    members.execute_elsewhere(&SafeTransaction { to: unknown, ..batch }, &[]);

    for Shortfall { missing, unverified } in members.shortfalls() {
        assert_eq!((missing, unverified), (Wei::ZERO, Wei::from_eth(24)));
    }
    assert_eq!(members.rules(1).accounts().members[1].paid_out, None);
    assert_eq!(members.refusal(&PAYOUT), Refusal::SettlementNeeded);

    let request = settlement([0, 8 * ETH, 0, 0]);
    assert_eq!(members.review(&request).required_checks, [RequiredCheck::Amounts]);
    members.decide(&request);
    assert_eq!(members.balances(), [SAVINGS; 4]);

    members.receive(4 * ETH);
    assert_eq!(members.review(&PAYOUT).required_checks, []);
    members.decide(&PAYOUT);
    assert_eq!(members.balances(), [SAVINGS + ETH; 4]);
}

fn after_exit(mut members: Members<'_>) -> Members<'_> {
    members.collect(4);
    members.deposit();
    members.decide(&EXIT);
    members.stake = EXITED;
    members.chain.fund(members.plan.safe(), 32 * ETH);
    members
}

/// The order differs from that of a node's own payout.
fn fair_batch(members: &Members, eth_each: u128) -> SafeTransaction {
    let transfers =
        [2, 0, 3, 1].map(|holder| Transfer { to: wallet(holder), wei: Wei::new(eth_each * ETH) });
    members.next_action(Action::Distribute { transfers: transfers.into() })
}

fn assert_everyone_is_paid(members: &Members) {
    assert_eq!(members.balances(), [SAVINGS; 4]);
    for account in members.rules(1).accounts().members {
        assert_eq!((account.paid_out, account.earned), (Some(Wei::from_eth(8)), Some(0)));
    }
}
