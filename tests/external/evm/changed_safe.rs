//! A Safe that was changed with another tool takes no more money, but still pays out.

use hearth_shared_stake::abi::{address_word, number_word};
use hearth_shared_stake::{
    RefundScope, Refusal, Request, SENTINEL, SINGLETON_SLOT, SafeChange, Shortfall, Singleton,
    Warning,
};
use hearth_types::{ExecutionAddress, MemberIndex, Root};
use serde_json::json;

use super::anvil::{Anvil, encode};
use super::chain::Chain;
use super::members::{
    BALANCE_AFTER_PAYMENT, ETH, EXIT, Members, NEW_WALLET, OUTSIDER, PAYOUT, SAVINGS, refund,
    wallet,
};

#[test]
fn fallback_handler_blocks_the_deposit_but_not_the_refund() {
    let Some(anvil) = Anvil::start() else { return };
    let mut members = Members::on(&anvil);
    members.collect(4);
    set_fallback_handler(&mut members);

    assert_eq!(
        members.refusal(&Request::Deposit),
        Refusal::Changed(SafeChange::FallbackHandler.into())
    );
    assert!(members.review(&refund(RefundScope::All)).assignment.is_empty());
    members.decide(&refund(RefundScope::All));
    assert_eq!(members.balances(), [SAVINGS; 4]);
}

#[test]
fn fallback_handler_leaves_the_payout_open_and_the_exit_warns() {
    let Some(anvil) = Anvil::start() else { return };
    let mut members = Members::on(&anvil);
    members.earn(4 * ETH);
    assert_eq!(members.review(&EXIT).warnings, []);
    set_fallback_handler(&mut members);

    members.decide(&PAYOUT);
    assert_eq!(members.balances(), [BALANCE_AFTER_PAYMENT + ETH; 4]);
    assert_eq!(
        members.review(&EXIT).warnings,
        [Warning::ExitIntoChangedSafe(SafeChange::FallbackHandler.into())]
    );
    members.decide(&EXIT);
    assert_eq!(members.shortfalls(), [Shortfall::default(); 4]);
}

#[test]
fn removed_owner_is_paid_into_the_reserve_until_it_is_added_again_in_another_order() {
    let Some(anvil) = Anvil::start() else { return };
    let mut members = Members::on(&anvil);
    let position = MemberIndex::new(1);
    members.earn(4 * ETH);
    let mut to_wallets = members.review(&PAYOUT).proposal;
    remove_owner(&mut members, 1);

    to_wallets.nonce += 1;
    assert_eq!(
        members.rules(0).review(&to_wallets),
        Err(Refusal::WrongRecipient { to: wallet(1) })
    );
    assert_eq!(members.review(&PAYOUT).warnings, [Warning::Removed { wallet: wallet(1) }]);
    members.decide(&PAYOUT);
    assert_eq!(
        members.balances(),
        [
            BALANCE_AFTER_PAYMENT + ETH,
            BALANCE_AFTER_PAYMENT,
            BALANCE_AFTER_PAYMENT + ETH,
            BALANCE_AFTER_PAYMENT + ETH
        ]
    );
    members.create(Some(position));
    assert_eq!(
        members.refusal(&Request::Release { position }),
        Refusal::WrongRecipient { to: wallet(1) }
    );

    add_owner(&mut members, 1);
    assert_eq!(owners(&members), [1, 0, 2, 3].map(wallet));
    assert_eq!(members.rules(0).safe_change(), None);
    members.decide(&Request::Release { position });
    members.receive(4 * ETH);
    members.decide(&PAYOUT);
    assert_eq!(members.balances(), [BALANCE_AFTER_PAYMENT + 2 * ETH; 4]);
    assert_eq!(members.shortfalls(), [Shortfall::default(); 4]);
}

#[test]
fn new_wallet_takes_the_place_that_the_members_confirm() {
    let Some(anvil) = Anvil::start() else { return };
    let mut members = Members::on(&anvil);
    members.earn(4 * ETH);
    remove_owner(&mut members, 1);
    add_owner(&mut members, NEW_WALLET);
    assert_eq!(members.rules(0).safe_change(), Some(SafeChange::Owners.into()));
    assert_eq!(members.review(&PAYOUT).recipients[1].to, members.plan.reserves()[1]);

    // It is now the Safe's first owner, which doesn't make it the first member's.
    assert_eq!(
        members.confirm_new_wallet(Some(MemberIndex::new(0))),
        Err(Refusal::OtherMemberReplaced)
    );
    assert_eq!(members.confirm_new_wallet(Some(MemberIndex::new(1))), Ok(()));
    assert_eq!(members.rules(0).safe_change(), None);

    members.decide(&PAYOUT);
    assert_eq!(
        members.balances(),
        [
            BALANCE_AFTER_PAYMENT + ETH,
            BALANCE_AFTER_PAYMENT,
            BALANCE_AFTER_PAYMENT + ETH,
            BALANCE_AFTER_PAYMENT + ETH
        ]
    );
    assert_eq!(anvil.balance(wallet(NEW_WALLET)), SAVINGS + ETH);
}

#[test]
fn wallet_can_be_replaced_after_the_owners_were_reordered() {
    let Some(anvil) = Anvil::start() else { return };
    let mut members = Members::on(&anvil);
    members.collect(4);
    remove_owner(&mut members, 1);
    add_owner(&mut members, 1);

    members.replace_wallet(0);
    assert_eq!(owners(&members), [1, NEW_WALLET, 2, 3].map(wallet));
    members.decide(&refund(RefundScope::All));
    assert_eq!(anvil.balance(wallet(NEW_WALLET)), SAVINGS + 8 * ETH);
}

#[test]
fn unknown_code_blocks_the_payout_and_the_exit_warns() {
    let Some(anvil) = Anvil::start() else { return };
    let mut members = Members::on(&anvil);
    members.earn(4 * ETH);

    let lookalike = ExecutionAddress::new([9; 20]);
    let code = format!("0x{}00", hex::encode(anvil.code(Singleton::SafeL2.address())));
    let [slot, value] = [SINGLETON_SLOT, address_word(&lookalike)].map(Root::new);
    anvil.ask("anvil_setCode", json!([lookalike, code]));
    anvil.ask("anvil_setStorageAt", json!([members.plan.safe(), slot, value]));
    members.settle();

    for request in [PAYOUT, refund(RefundScope::Excess)] {
        assert_eq!(members.refusal(&request), Refusal::Changed(SafeChange::Code.into()));
    }
    assert_eq!(
        members.review(&EXIT).warnings,
        [Warning::ExitIntoChangedSafe(SafeChange::Code.into())]
    );
}

fn owners(members: &Members) -> Vec<ExecutionAddress> {
    members.reading().safe.contract.clone().expect("the Safe exists").owners
}

fn set_fallback_handler(members: &mut Members) {
    administer(members, "setFallbackHandler(address)", &[address_word(&wallet(OUTSIDER))]);
}

fn remove_owner(members: &mut Members, holder: usize) {
    let previous = owners(members).into_iter().take_while(|owner| *owner != wallet(holder)).last();
    let words = [
        address_word(&previous.unwrap_or(SENTINEL)),
        address_word(&wallet(holder)),
        number_word(3),
    ];
    administer(members, "removeOwner(address,address,uint256)", &words);
}

fn add_owner(members: &mut Members, holder: usize) {
    administer(
        members,
        "addOwnerWithThreshold(address,uint256)",
        &[address_word(&wallet(holder)), number_word(3)],
    );
}

fn administer(members: &mut Members, function: &str, words: &[[u8; 32]]) {
    members.execute_elsewhere(
        &members.next_call(members.plan.safe(), 0, encode(function, words)),
        &[],
    );
}
