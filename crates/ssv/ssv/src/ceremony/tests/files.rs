//! Files that ssv-dkg published.

use hearth_testkit::{bytes, vector, vector_json};
use hearth_types::{DepositMessage, SignatureBytes, ValidatorPubkey};

use super::*;
use crate::KeysharesFile;

/// Results of ceremonies with 13 operators.
const RESULTS: [&str; 4] = [
    "results--valid-1/002731-0x864f476741fe922a195b97a200a8232a5396fd035597e8ba77ab18c2e5dfc4d66652e4e2975f0c605aa4ba4ecb2b1ecd",
    "results--valid-3/002731-0x8c80b0d2ccb54a780996a14892f9f98b2dd09c233c488be381a7719e709433c8ff756ca37134a51df71d58cabe1fd53b",
    "results--valid-3/002732-0xac5a7fd98f8102588feacb97abf1ecfffef398216ef169e2cff9a710093f81a11734f3b83d1e0c937645bcf3b3dee40c",
    "results--valid-3/002733-0x865d74c82589eb0f3d954af56cc9b5820b1fb371f27d49ed931d7f707f02f3ffb943064a355bc289aa251ff0f7cee28f",
];

fn file(name: &str) -> String {
    format!("ssv/dkg/validator/{name}")
}

/// Deposit in an entry of a deposit file, if its signature is valid.
fn deposit(entry: &Value) -> Option<Deposit> {
    let message = DepositMessage {
        pubkey: ValidatorPubkey::new(bytes(&entry["pubkey"])),
        withdrawal_credentials: bytes(&entry["withdrawal_credentials"]),
        amount: Gwei::new(entry["amount"].as_u64().unwrap()),
    };
    let signature = SignatureBytes::new(bytes(&entry["signature"]));
    Deposit::new(message, signature, ForkVersion::new(bytes(&entry["fork_version"])))
}

#[test]
fn published_proofs_belong_to_the_published_key_shares() {
    for folder in RESULTS {
        let Some(key_shares) = vector(&file(&format!("{folder}/keyshares.json"))) else { return };
        let Some(proofs) = vector(&file(&format!("{folder}/proofs.json"))) else { return };
        let key_shares = KeysharesFile::parse(&key_shares).unwrap();
        let [key_shares] = key_shares.validators() else { panic!("{folder}") };
        let parsed = Proofs::parse(&proofs).unwrap();
        let [one] = &parsed[..] else { panic!("{folder}") };
        let key = one.check(key_shares.operators(), &key_shares.owner()).unwrap();
        assert_eq!(key.validator.to_bytes(), *key_shares.validator().as_bytes());
        let written: Value = serde_json::from_str(&Proofs::to_file(&parsed)).unwrap();
        assert_eq!(written, serde_json::from_slice::<Value>(&proofs).unwrap());
    }
}

#[test]
fn published_deposits_are_written_alike_and_broken_ones_are_refused() {
    let valid = RESULTS.iter().map(|folder| format!("{folder}/deposit_data.json"));
    for name in valid.chain(["depositdata--valid.json".to_owned()]) {
        let Some(json) = vector_json(&file(&name)) else { return };
        let deposit = deposit(&json[0]).unwrap_or_else(|| panic!("{name}"));
        assert_eq!(
            serde_json::from_str::<Value>(&Deposit::to_file(&[deposit])).unwrap(),
            json,
            "{name}"
        );
    }
    for name in [
        "depositdata--invalid-fork.json",
        "depositdata--invalid-pubkey.json",
        "depositdata--invalid-signature.json",
        "results--invalid-deposit-data-signature/002731-0x864f476741fe922a195b97a200a8232a5396fd035597e8ba77ab18c2e5dfc4d66652e4e2975f0c605aa4ba4ecb2b1ecd/deposit_data.json",
    ] {
        let Some(json) = vector_json(&file(name)) else { return };
        assert_eq!(deposit(&json[0]), None, "{name}");
    }
}

#[test]
fn trailing_comma_in_proofs_is_reported_with_its_position() {
    assert_eq!(Proofs::parse(b"[\n[],\n]"), Err(ProofsError::Syntax { line: 3, column: 1 }));
}

#[test]
fn published_lists_of_proofs_are_read() {
    let Some(valid) = vector("ssv/dkg/wire/proofs-valid.json") else { return };
    let Some(invalid) = vector("ssv/dkg/wire/proofs-invalid.json") else { return };
    let proofs = Proofs::parse(&valid).unwrap();
    assert!(proofs.iter().all(|proofs| proofs.signed().len() == 4) && proofs.len() == 10);
    assert_eq!(Proofs::parse(&invalid), Err(ProofsError::Json));
}

#[test]
fn published_key_shares_of_ceremonies_need_valid_operators() {
    for (name, validators) in [
        ("keyshares--valid.json", Some(1)),
        ("results--valid-3/keyshares.json", Some(3)),
        ("keyshares--duplicate-data-operator.json", None),
        ("keyshares--duplicate-payload-operator.json", None),
    ] {
        let Some(content) = vector(&file(name)) else { return };
        let parsed = KeysharesFile::parse(&content).ok();
        assert_eq!(parsed.map(|file| file.validators().len()), validators, "{name}");
    }
}
