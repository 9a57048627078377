mod safe;

use hearth_crypto::SecretKey;
use hearth_testkit::chain_spec;
use hearth_types::{
    CommitteeIndex, DepositMessage, Epoch, ExecutionAddress, ForkName, GWEI_PER_ETH, Gwei, Network,
    Root, SingleAttestation, UnixMillis, ValidatorPubkey, unsigned_attestation,
};
use serde_json::Value;
use sha2::{Digest, Sha256};

use super::accounts::FUNDS_WEI;
use super::wallet::MAX_TRANSACTIONS;
use super::*;
use crate::http::execution::{DEPOSIT_CONTRACT, GWEI};
use crate::requests::{CONSOLIDATION_CONTRACT, WITHDRAWAL_CONTRACT};

const FIRST: ValidatorIndex = ValidatorIndex::new(0);

fn spec() -> ChainSpec {
    let forks = chain_spec(ForkName::Gloas, SLOTS_PER_EPOCH).forks;
    ChainSpec::new(UnixMillis::new(0), Root::new([7; 32]), SLOT_MS, SLOTS_PER_EPOCH, forks).unwrap()
}

fn secret(validator: u64) -> SecretKey {
    SecretKey::from_bytes(&[validator as u8 + 1; 32]).unwrap()
}

fn key(validator: u64) -> [u8; 48] {
    secret(validator).public_key().to_bytes()
}

fn transaction(to: ExecutionAddress, gwei: u64, data: &[&[u8]]) -> Value {
    let value = format!("{:#x}", u128::from(gwei) * GWEI);
    json!({ "from": WALLET, "to": to, "value": value, "data": format!("0x{}", hex::encode(data.concat())) })
}

fn deposit(validator: u64, signer: u64, ether: u64) -> Value {
    let key = key(validator);
    let gwei = ether * GWEI_PER_ETH;
    let credentials = [&[1][..], &[0; 11], WALLET.as_bytes()].concat();
    let message = DepositMessage {
        pubkey: ValidatorPubkey::new(key),
        withdrawal_credentials: credentials.clone().try_into().unwrap(),
        amount: Gwei::new(gwei),
    };
    let signature = *secret(signer)
        .sign(&message.signing_root(spec().forks.forks()[0].version))
        .to_bytes()
        .as_bytes();
    let hash = |parts: &[&[u8]]| Sha256::digest(parts.concat()).to_vec();
    let signature_root = hash(&[&hash(&[&signature[..64]]), &hash(&[&signature[64..], &[0; 32]])]);
    let left = hash(&[&hash(&[&key, &[0; 16]]), &credentials]);
    let root = hash(&[&left, &hash(&[&gwei.to_le_bytes(), &[0; 24], &signature_root])]);
    let word = |number: u16| [&[0; 30][..], &number.to_be_bytes()].concat();
    let head = [word(128), word(224), word(288), root].concat();
    let values =
        [&word(48)[..], &key, &[0; 16], &word(32), &credentials, &word(96), &signature].concat();
    transaction(DEPOSIT_CONTRACT, gwei, &[&[0x22, 0x89, 0x51, 0x18], &head, &values])
}

fn withdrawal(ether: u64) -> Value {
    transaction(WITHDRAWAL_CONTRACT, 1, &[&key(0), &(ether * GWEI_PER_ETH).to_be_bytes()])
}

fn ask(chain: &SharedChain, method: &str, argument: &Value) -> Result<Value, PaymentError> {
    chain.answer_wallet(&json!({ "method": method, "params": [argument] })).unwrap()
}

fn send(chain: &SharedChain, transaction: &Value) -> Value {
    ask(chain, "eth_sendTransaction", transaction).unwrap()
}

/// Whole ether that the wallet lacks.
fn spent(chain: &SharedChain) -> u128 {
    let balance = chain
        .answer_state(&json!({ "method": "eth_getBalance", "params": [WALLET] }))
        .unwrap()
        .unwrap();
    let balance = u128::from_str_radix(&balance.as_str().unwrap()[2..], 16).unwrap();
    (FUNDS_WEI + GWEI * GWEI / 2 - balance) / GWEI / GWEI
}

/// Lets time pass. Returns the number of duties, which are all performed.
fn pass(shared: &SharedChain, seconds: u64) -> usize {
    let mut duties = 0;
    for _ in 0..seconds * 1_000 / SLOT_MS {
        let slot = shared.lock().head().next();
        shared.advance_to(slot);
        let mut chain = shared.lock();
        let data = chain.attestation_data(slot).unwrap();
        let root = unsigned_attestation(chain.spec(), &data).unwrap().root;
        for attester_index in chain.committee(slot) {
            let signature = secret(attester_index.get()).sign(&root).to_bytes();
            let committee_index = CommitteeIndex::new(0);
            chain
                .submit(SingleAttestation { committee_index, attester_index, data, signature })
                .unwrap();
            duties += 1;
        }
    }
    duties
}

/// Status and whole ether of the first validator.
fn state(chain: &SharedChain) -> Option<(&'static str, u64)> {
    let (validator, status) =
        chain.balances.validator(FIRST, None, &chain.lock(), &chain.deposits)?;
    Some((status, validator.balance / GWEI_PER_ETH))
}

#[test]
fn validator_has_duties_only_from_its_activation_to_its_exit() {
    let chain = SharedChain::practice(spec());
    send(&chain, &deposit(0, 0, 1));
    assert_eq!((pass(&chain, 6), state(&chain)), (0, None));
    assert_eq!((pass(&chain, 6), state(&chain)), (0, Some(("pending_initialized", 1))));
    send(&chain, &deposit(0, 0, 31));
    assert_eq!((pass(&chain, 21), state(&chain)), (0, Some(("pending_queued", 32))));
    assert!(
        chain.lock().duty(FIRST, Epoch::new(12)).is_some(),
        "the first duty is known in advance"
    );
    assert_eq!((pass(&chain, 12), state(&chain)), (4, Some(("active_ongoing", 32))));
    assert!(chain.is_too_young(FIRST));
    pass(&chain, 3);
    assert!(!chain.is_too_young(FIRST));

    chain.lock().exit_by_request(FIRST);
    assert_eq!(
        (pass(&chain, 9), state(&chain), spent(&chain)),
        (2, Some(("exited_unslashed", 32)), 32)
    );
    // A withheld payload delays the withdrawal by one slot.
    assert_eq!(
        (pass(&chain, 24), state(&chain), spent(&chain)),
        (0, Some(("withdrawal_done", 0)), 0)
    );
    assert_eq!(
        chain.balances.paid_until(WALLET, chain.lock().head()),
        32 * GWEI_PER_ETH + 7 * 81,
        "seven rewards and no penalty"
    );
}

#[test]
fn each_request_of_the_wallet_takes_effect_in_seconds() {
    let chain = SharedChain::practice(spec());
    let consolidation = |source| transaction(CONSOLIDATION_CONTRACT, 1, &[&key(source), &key(0)]);
    for (name, transaction, stake, lacking, attesters) in [
        ("deposit", deposit(0, 0, 32), 32, 32, 1),
        ("second validator", deposit(1, 1, 32), 32, 64, 2),
        ("switch", consolidation(0), 32, 64, 2),
        ("top-up without a signature", deposit(0, 9, 8), 40, 72, 2),
        ("withdrawal", withdrawal(3), 37, 69, 2),
        ("consolidation", consolidation(1), 69, 69, 1),
        ("exit", withdrawal(0), 0, 0, 0),
        ("first deposit without a signature", deposit(2, 9, 32), 0, 32, 0),
    ] {
        send(&chain, &transaction);
        pass(&chain, 36);
        assert_eq!(
            (state(&chain).unwrap().1, spent(&chain), pass(&chain, 3)),
            (stake, lacking, attesters),
            "{name}"
        );
    }
}

#[test]
fn deposit_has_a_receipt_an_event_and_a_place_in_past_queues() {
    let chain = SharedChain::practice(spec());
    let hash = send(&chain, &deposit(0, 0, 1));
    let receipt = || ask(&chain, "eth_getTransactionReceipt", &hash).unwrap();
    assert_eq!(receipt(), Value::Null);
    pass(&chain, 15);
    let log = &receipt()["logs"][0];
    assert_eq!(
        log["topics"][0],
        "0x649bbc62d0e31342afea4e5cd82d4049e7e1ee912fc0889aa790803be39038c5"
    );
    // Source: EIP-6110, `is_valid_deposit_event_data`.
    let data = hex::decode(&log["data"].as_str().unwrap()[2..]).unwrap();
    assert_eq!(
        (data.len(), &data[192..240], &data[352..360]),
        (576, &key(0)[..], &GWEI_PER_ETH.to_le_bytes()[..])
    );
    let waiting =
        |slot| chain.deposits.queue_at(Slot::new(slot), &spec()).as_array().unwrap().len();
    assert_eq!([0, 1, 2, 3].map(waiting), [0, 1, 1, 0]);
}

#[test]
fn gas_is_estimated_only_for_a_transaction_that_would_succeed() {
    let chain = SharedChain::practice(spec());
    let estimate =
        |call: Value| chain.answer_state(&json!({ "method": "eth_estimateGas", "params": [call] }));

    assert_eq!(estimate(deposit(0, 0, 1)), Some(Ok(json!("0x1fbd0"))));
    let reverted =
        estimate(transaction(DEPOSIT_CONTRACT, GWEI_PER_ETH, &[&[1]])).unwrap().unwrap_err();
    assert_eq!(reverted["code"], 3);
}

#[test]
fn any_other_transaction_is_refused_and_costs_nothing() {
    let chain = SharedChain::practice(spec());
    let other = ExecutionAddress::new([9; 20]);
    let malformed = PaymentError::Invalid("a field is malformed");
    for (field, value, expected) in [
        ("from", json!(other), PaymentError::OtherSender(other)),
        ("from", json!(7), malformed),
        ("chainId", json!("0x1"), PaymentError::OtherChain),
        ("to", json!(other), PaymentError::OtherRecipient),
        ("to", Value::Null, PaymentError::OtherRecipient),
        ("to", json!(WITHDRAWAL_CONTRACT), PaymentError::Invalid("it is no request")),
        ("value", json!(format!("{:#x}", u128::MAX)), PaymentError::Funds),
        ("value", json!("0x1"), PaymentError::Invalid("the deposit is not valid")),
        ("data", json!("0x123"), malformed),
    ] {
        let mut transaction = deposit(0, 0, 32);
        transaction[field] = value;
        assert_eq!(ask(&chain, "eth_sendTransaction", &transaction), Err(expected), "{field}");
    }
    assert_eq!((pass(&chain, 36), state(&chain), spent(&chain)), (0, None, 0));

    let request = withdrawal(1);
    let sent =
        (0..=MAX_TRANSACTIONS).filter(|_| ask(&chain, "eth_sendTransaction", &request).is_ok());
    assert_eq!(sent.count(), MAX_TRANSACTIONS);
}

#[test]
fn only_a_practice_chain_has_a_wallet() {
    let chain = SharedChain::new(Chain::new(spec(), Vec::new()));
    assert_eq!(chain.answer_wallet(&json!({ "method": "eth_accounts" })), None);
}

#[test]
fn node_knows_the_pace_without_a_beacon_node() {
    let network = Network::custom("practice", spec().forks.forks()[0].version, 1, 1, None).unwrap();
    assert_eq!(network.pace(), (SLOT_MS, SLOTS_PER_EPOCH));
}
