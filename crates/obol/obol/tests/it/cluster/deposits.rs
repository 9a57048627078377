//! Tests of deposits and registrations: roots, signatures, amounts and files.

use hearth_crypto::{PublicKey, SecretKey, Signature};
use hearth_obol::cluster::{
    Deposit, DepositFileError, Lock, Registration, amounts_to_sign, check_amounts, deposit_files,
    file_name, read_deposit_file, withdrawal_credentials,
};
use hearth_types::{ForkVersion, GWEI_PER_ETH, Gwei, Network, Networks};
use serde_json::Value;

use crate::cluster::support::{latest_lock, rows, vectors_in};
use crate::cluster::vectors::{bytes, vector, vector_json};

fn network(fork_version: &Value) -> Network {
    let fork_version = ForkVersion::new(bytes(fork_version).try_into().unwrap());
    Networks::known().by_fork_version(fork_version).unwrap().clone()
}

fn secret(field: &Value) -> SecretKey {
    SecretKey::from_bytes(&bytes(field).try_into().unwrap()).unwrap()
}

#[test]
fn deposits_match_the_specification() {
    for row in rows("deposit/signing.json") {
        let network = network(&row["fork_version"]);
        let address = row["withdrawal_address"].as_str().unwrap().parse().unwrap();
        let credentials = withdrawal_credentials(&address, row["compounding"].as_bool().unwrap());
        assert_eq!(credentials[..], bytes(&row["withdrawal_credentials"]));
        let mut deposit = Deposit {
            public_key: bytes(&row["pubkey"]),
            withdrawal_credentials: credentials.to_vec(),
            amount: Gwei::new(row["amount_gwei"].as_u64().unwrap()),
            signature: Vec::new(),
        };
        assert_eq!(
            deposit.message_root().unwrap().as_bytes()[..],
            bytes(&row["deposit_message_root"])
        );
        let root = deposit.signing_root(network.fork_version).unwrap();
        assert_eq!(root.as_bytes()[..], bytes(&row["signing_root"]));
        deposit.signature = secret(&row["secret"]).sign(&root).to_bytes().as_bytes().to_vec();
        assert_eq!(deposit.signature, bytes(&row["signature"]));
        assert_eq!(deposit.data_root().unwrap().as_bytes()[..], bytes(&row["deposit_data_root"]));
        assert!(deposit.is_signed(network.fork_version));
        assert!(!deposit.is_signed(ForkVersion::new([0xee; 4])));
    }
}

#[test]
fn registrations_match_the_specification() {
    for row in rows("registration/vectors.json") {
        let network = network(&row["fork_version"]);
        let message = &row["message"];
        let number = |field: &str| message[field].as_str().unwrap().parse().unwrap();
        let registration = Registration {
            fee_recipient: bytes(&message["fee_recipient"]),
            gas_limit: number("gas_limit"),
            timestamp: number("timestamp"),
            public_key: bytes(&message["pubkey"]),
            signature: bytes(&row["signature"]),
        };
        let root = registration.signing_root(network.fork_version).unwrap();
        if let Some(expected) = row.get("message_root") {
            assert_eq!(registration.message_root().unwrap().as_bytes()[..], bytes(expected));
            assert_eq!(root.as_bytes()[..], bytes(&row["signing_root"]));
        }
        let signature = secret(&row["signer_secret"]).sign(&root);
        assert_eq!(signature.to_bytes().as_bytes()[..], registration.signature);
    }
}

#[test]
fn amounts_follow_the_rules() {
    let gwei = |amounts: &[u64]| amounts.iter().copied().map(Gwei::new).collect::<Vec<_>>();
    for (amounts, compounding, allowed) in [
        (&[][..], false, true),
        (&[16 * GWEI_PER_ETH, 16 * GWEI_PER_ETH], false, true),
        (&[GWEI_PER_ETH - 1, 32 * GWEI_PER_ETH], false, false),
        (&[32 * GWEI_PER_ETH + 1], false, false),
        (&[32 * GWEI_PER_ETH + 1], true, true),
        (&[2_048 * GWEI_PER_ETH], true, true),
        (&[2_048 * GWEI_PER_ETH + 1], true, false),
        (&[31 * GWEI_PER_ETH], false, false),
        (&[u64::MAX, u64::MAX], true, false),
    ] {
        assert_eq!(
            check_amounts(&gwei(amounts), compounding).is_ok(),
            allowed,
            "{amounts:?} {compounding}"
        );
    }
    assert_eq!(amounts_to_sign(&gwei(&[32, 1, 32, 8, 1]), false), gwei(&[1, 8, 32]));
    assert_eq!(amounts_to_sign(&[], false), gwei(&[1, 32].map(|eth| eth * GWEI_PER_ETH)));
    assert_eq!(amounts_to_sign(&[], true), gwei(&[1, 8, 32, 256].map(|eth| eth * GWEI_PER_ETH)));
    for (amount, name) in [
        (32 * GWEI_PER_ETH, "deposit-data.json"),
        (2_048 * GWEI_PER_ETH, "deposit-data-2048eth.json"),
        (8 * GWEI_PER_ETH + 50, "deposit-data-8.00000005eth.json"),
    ] {
        assert_eq!(file_name(Gwei::new(amount)), name);
    }
    let Some(rules) = vector_json("deposit/amount-rules.json") else { return };
    let list = |field: &Value| -> Vec<Gwei> {
        field.as_array().unwrap().iter().map(|amount| Gwei::new(amount.as_u64().unwrap())).collect()
    };
    for row in rules["verify"].as_array().unwrap() {
        let checked = check_amounts(&list(&row["amounts"]), row["compounding"].as_bool().unwrap());
        assert_eq!(checked.is_ok(), row["ok"].as_bool().unwrap(), "{row}");
    }
    for row in rules["file_names"].as_array().unwrap() {
        assert_eq!(
            file_name(Gwei::new(row["amount_gwei"].as_u64().unwrap())),
            row["file"].as_str().unwrap()
        );
    }
    assert_eq!(amounts_to_sign(&[], false), list(&rules["defaults"]["standard"]));
    assert_eq!(amounts_to_sign(&[], true), list(&rules["defaults"]["compounding"]));
    for row in rules["dedup"].as_array().unwrap() {
        assert_eq!(amounts_to_sign(&list(&row["in"]), false), list(&row["out"]));
    }
}

fn deposits_of(lock: &Lock) -> Vec<Deposit> {
    lock.validators.iter().flat_map(|validator| validator.deposits.clone()).collect()
}

/// The format is that of obol-cluster.md 6.2. The roots are computed in Python, with SHA-256 alone.
#[test]
fn deposit_file_has_the_format_of_the_launchpad() {
    let lock = Lock::from_json(latest_lock().to_string().as_bytes()).unwrap();
    let network = Networks::known().by_name("sepolia").unwrap().clone();
    let entry = |validator: usize, message_root: &str, data_root: &str| {
        let Deposit { public_key, withdrawal_credentials, signature, .. } =
            &lock.validators[validator].deposits[0];
        let [key, credentials, signature] =
            [public_key, withdrawal_credentials, signature].map(hex::encode);
        format!(
            r#" {{
  "pubkey": "{key}",
  "withdrawal_credentials": "{credentials}",
  "amount": 1500000000,
  "signature": "{signature}",
  "deposit_message_root": "{message_root}",
  "deposit_data_root": "{data_root}",
  "fork_version": "90000069",
  "network_name": "sepolia",
  "deposit_cli_version": "2.7.0"
 }}"#
        )
    };
    // The second validator has the smaller public key.
    let entries = [
        entry(
            1,
            "dfc63feee2ca07d0dc44f6a33b38318731715b4fac69726d725558d45fdcba46",
            "12c952594d35a3f19393b072a813d1a85d343a936f92d3d3cb30f82c02fc8491",
        ),
        entry(
            0,
            "078cb36ae960d1fa2a90d5b42eeabfbd97af85a0f4703e063a2571b4d089410b",
            "caca14dc12b2998aa832666e4ae8e3997acdf33cfa5a575fea013cd7ee38ab75",
        ),
    ];
    let file = deposit_files(&deposits_of(&lock), &network).unwrap().remove(0);
    assert_eq!(file.name, "deposit-data-1.5eth.json");
    assert_eq!(file.json, format!("[\n{}\n]", entries.join(",\n")));
}

#[test]
fn deposit_files_match_other_tools_byte_by_byte() {
    for (lock, folder) in [
        ("lock-signed/self_v1_10_mainnet_4of3_signed.json", "deposit/v1_10_mainnet_4of3_signed"),
        ("lock-signed/self_v1_11_hoodi_4of3_signed.json", "deposit/v1_11_hoodi_4of3_signed"),
        ("lock-signed/self_v1_11_sepolia_3of2_solo.json", "node-folders/solo/node0"),
    ] {
        let Some(json) = vector(lock) else { return };
        let lock = Lock::from_json(&json).unwrap();
        let network = network(&serde_json::json!(hex::encode(&lock.definition.fork_version)));
        let mut files = deposit_files(&deposits_of(&lock), &network).unwrap();
        files.sort_by(|a, b| a.name.cmp(&b.name));
        let expected = vectors_in(folder, "deposit-data");
        assert_eq!(files.len(), expected.len(), "{folder}");
        for (file, (name, json)) in files.iter().zip(expected) {
            assert_eq!((&file.name, &file.json), (&name, &String::from_utf8(json).unwrap()));
            assert!(read_deposit_file(file.json.as_bytes(), &network).is_ok());
        }
    }
}

#[test]
fn deposit_file_of_another_tool_survives_a_round_trip() {
    let Some(json) = vector("deposit/deposit-data-goerli-32eth-0x02.json") else { return };
    let network = Networks::known().by_name("prater").unwrap().clone();
    let deposits = read_deposit_file(&json, &network).unwrap();
    let files = deposit_files(&deposits, &network).unwrap();
    assert_eq!(files.len(), 1);
    assert_eq!(files[0].json, String::from_utf8(json).unwrap());
}

#[test]
fn deposits_in_the_format_of_ethdo_are_read() {
    let lock = Lock::from_json(latest_lock().to_string().as_bytes()).unwrap();
    let network = Networks::known().by_name("sepolia").unwrap().clone();
    let file = deposit_files(&deposits_of(&lock), &network).unwrap().remove(0);
    let mut json: Value = serde_json::from_str(&file.json).unwrap();
    for deposit in json.as_array_mut().unwrap() {
        let fields = deposit.as_object_mut().unwrap();
        fields.remove("network_name");
        fields.remove("deposit_cli_version");
        for value in fields.values_mut().filter(|value| value.is_string()) {
            *value = format!("0x{}", value.as_str().unwrap()).into();
        }
        fields
            .extend([("account".to_owned(), "family/0".into()), ("version".to_owned(), 3.into())]);
    }
    let ours = read_deposit_file(file.json.as_bytes(), &network);
    assert_eq!(read_deposit_file(json.to_string().as_bytes(), &network), ours);
    assert_eq!(ours.unwrap().len(), 2);
}

#[test]
fn deposits_that_would_be_lost_are_rejected() {
    let lock = Lock::from_json(latest_lock().to_string().as_bytes()).unwrap();
    let network = Networks::known().by_name("sepolia").unwrap().clone();
    let deposits = deposits_of(&lock);
    let mut forged = deposits.clone();
    forged[1].amount = forged[1].amount.saturating_add(1);
    assert!(matches!(deposit_files(&forged, &network), Err(DepositFileError::Signature(_))));
    let mainnet = Networks::known().by_name("mainnet").unwrap().clone();
    assert!(matches!(deposit_files(&deposits, &mainnet), Err(DepositFileError::Signature(_))));

    let file = deposit_files(&deposits, &network).unwrap().remove(0);
    let read = |change: &dyn Fn(&mut Value)| {
        let mut json = serde_json::from_str(&file.json).unwrap();
        change(&mut json);
        read_deposit_file(json.to_string().as_bytes(), &network)
    };
    assert_eq!(read(&|_| ()).unwrap().len(), 2);
    assert!(matches!(
        read_deposit_file(file.json.as_bytes(), &mainnet),
        Err(DepositFileError::OtherNetwork { .. })
    ));
    assert!(matches!(read(&|json| json[0]["amount"] = 7.into()), Err(DepositFileError::Roots(_))));
    assert!(matches!(
        read(&|json| json[0]["deposit_data_root"] = "".into()),
        Err(DepositFileError::Roots(_))
    ));
    assert!(matches!(
        read(&|json| json[0]["amount"] = "7".into()),
        Err(DepositFileError::Parse(_))
    ));
    assert!(matches!(
        read(&|json| json[0]["pubkey"] = "xx".into()),
        Err(DepositFileError::Parse(_))
    ));
    let two = read(&|json| {
        let other: Value =
            serde_json::from_str(&deposit_files(&deposits, &network).unwrap()[1].json).unwrap();
        json[1] = other[0].clone();
    });
    assert_eq!(two, Err(DepositFileError::Amounts));
    // A signature by another key, with matching roots.
    let signature =
        Signature::from_bytes(&deposits[0].signature.clone().try_into().unwrap()).unwrap();
    let other = PublicKey::from_bytes(&deposits[3].public_key.clone().try_into().unwrap()).unwrap();
    assert!(!signature.verify(&other, &deposits[0].signing_root(network.fork_version).unwrap()));
    let stolen = Deposit { public_key: other.to_bytes().to_vec(), ..deposits[0].clone() };
    let stolen_root = hex::encode(stolen.data_root().unwrap().as_bytes());
    let message_root = hex::encode(stolen.message_root().unwrap().as_bytes());
    let outcome = read(&|json| {
        let at = json
            .as_array()
            .unwrap()
            .iter()
            .position(|entry| bytes(&entry["pubkey"]) == deposits[0].public_key);
        let entry = &mut json[at.unwrap()];
        entry["pubkey"] = hex::encode(&stolen.public_key).into();
        entry["deposit_data_root"] = stolen_root.clone().into();
        entry["deposit_message_root"] = message_root.clone().into();
    });
    assert!(matches!(outcome, Err(DepositFileError::Signature(_))), "{outcome:?}");
}
