//! Cases that only the published bytecode, or a wallet of another maker, can show.

use hearth_crypto::k1::keccak256;
use hearth_shared_stake::abi::{address_word, number_word};
use hearth_shared_stake::{
    Contract, FACTORY, MULTI_SEND, NodeId, Operation, Refusal, Request, SINGLETON_SLOT, SafeChange,
    SafeId, SafeTransaction, Singleton,
};
use hearth_types::{MemberIndex, Root, Wei};
use serde_json::json;

use super::anvil::{Anvil, encode};
use super::chain::Chain;
use super::members::{ETH, Members, OUTSIDER, PAYOUT, signer_of, wallet};
use crate::realchain::http::bytes;

/// Code that returns 1 for each call, so a Safe accepts it as its guard.
const ALWAYS_TRUE: &str = "0x60015f5260205ff3";

pub(super) fn hashes_and_addresses_are_those_of_the_contracts(anvil: &Anvil) {
    let mut members = Members::with_singleton(anvil, Singleton::Safe);
    let (safe, salt) = (members.plan.safe(), members.plan.setup().salt_nonce);
    assert_eq!(
        hex::encode(salt),
        "70edd51546e07b0efe91892370c7fe2d7ffd03cfefd63cf352da8f46a99ddbb4"
    );
    assert_eq!("0x43d7Bf282F449aAf1fA25dcBc54453BeAf8d2d49".parse(), Ok(safe));
    members.earn(ETH);
    for (contract, address) in [
        (Contract::Singleton(Singleton::Safe), Singleton::Safe.address()),
        (Contract::Singleton(Singleton::SafeL2), Singleton::SafeL2.address()),
        (Contract::Factory, FACTORY),
        (Contract::MultiSend, MULTI_SEND),
        (Contract::Proxy, safe),
    ] {
        assert_eq!(
            &keccak256(&anvil.code(address)),
            contract.code_hash().as_bytes(),
            "{contract:?}"
        );
    }

    let call = members.agree(&PAYOUT);
    assert_eq!(members.send(&call), Ok(()));
    let events = anvil.ask("eth_getLogs", json!([{ "address": safe, "fromBlock": "latest" }]));
    assert_eq!(
        events[0]["topics"][1],
        "0x74c1b01090ff38166f4dd512b4a08a3bb9de59fccf53a9fc097058a6b7ba9765"
    );
}

/// Safe's migration replaces the singleton in the proxy's first storage slot.
pub(super) fn earlier_safe_keeps_working_after_a_migration_to_safe_l2(anvil: &Anvil) {
    let mut members = Members::with_singleton(anvil, Singleton::Safe);
    members.earn(4 * ETH);
    let before = members.balances();

    let safe_l2 = Singleton::SafeL2.address();
    let [slot, value] = [SINGLETON_SLOT, address_word(&safe_l2)].map(Root::new);
    anvil.ask("anvil_setStorageAt", json!([members.plan.safe(), slot, value]));
    members.settle();
    assert_eq!(members.rules(0).safe_change(), None);

    // The reserve still gets the plan's singleton.
    let position = MemberIndex::new(2);
    members.decide(&Request::Payout { reserved: vec![position] });
    members.create(Some(position));
    members.decide(&Request::Release { position });
    assert_eq!(members.balances(), before.map(|wei| wei + ETH));

    // The address of a singleton counts only with its published code.
    let other_code = format!("0x{}00", hex::encode(anvil.code(safe_l2)));
    anvil.ask("anvil_setCode", json!([safe_l2, other_code]));
    members.settle();
    assert_eq!(members.rules(0).safe_change(), Some(SafeChange::Code.into()));
}

pub(super) fn wallet_signs_the_same_hash_from_typed_data(anvil: &Anvil) {
    let account = anvil.ask("eth_accounts", json!([]))[0].take();
    let trial = SafeTransaction::trial(
        SafeId { chain_id: anvil.id(), address: wallet(0) },
        NodeId([2; 33]),
    );
    let operation = Operation::DelegateCall;
    let other = SafeTransaction {
        to: MULTI_SEND,
        value_wei: Wei::new(31 * ETH + 1),
        operation,
        nonce: 2,
        ..trial.clone()
    };
    for transaction in [trial, other] {
        let signature =
            bytes(&anvil.ask("eth_signTypedData_v4", json!([account, transaction.typed_data()])));
        let signer =
            signer_of(transaction.hash().as_bytes(), &signature.try_into().expect("65 bytes"));
        assert_eq!(json!(signer), account);
    }
}

pub(super) fn each_change_of_the_safe_is_found(anvil: &Anvil) {
    let [first, second, other] = [0, 1, OUTSIDER].map(|holder| address_word(&wallet(holder)));
    let three = number_word(3);
    for (data, change) in [
        (encode("setGuard(address)", &[other]), SafeChange::Guard),
        (encode("setFallbackHandler(address)", &[other]), SafeChange::FallbackHandler),
        (encode("changeThreshold(uint256)", &[number_word(2)]), SafeChange::Threshold),
        (encode("addOwnerWithThreshold(address,uint256)", &[other, three]), SafeChange::Owners),
        (
            encode("removeOwner(address,address,uint256)", &[first, second, three]),
            SafeChange::Owners,
        ),
    ] {
        anvil.undoing(|| {
            let mut members = Members::on(anvil);
            members.collect(0);
            anvil.ask("anvil_setCode", json!([wallet(OUTSIDER), ALWAYS_TRUE]));
            anvil.administer(members.plan.safe(), data);
            members.read();
            assert_eq!(members.rules(0).safe_change(), Some(change.into()));
            assert_eq!(members.pay(0), Err(Refusal::Changed(change.into())));
        });
    }
}
