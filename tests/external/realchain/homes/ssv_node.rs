//! Keys and settings of a committee of four SSV nodes. They read their registry from a file.

use std::path::Path;

use hearth_crypto::SecretKey;
use hearth_crypto::k1::NodeKey;
use hearth_p2p::peer_id_of;
use hearth_ssv::keyshares::{KeyShares, Registration, split_keys};
use hearth_ssv::{Operator, OperatorId, OperatorPrivateKey, Operators};
use hearth_ssv_duties::CommitteeId;
use hearth_ssv_gossip::Subnets;
use hearth_types::{OwnerAddress, OwnerNonce, ValidatorPubkey};
use serde_json::json;

use super::network::{PEERS, address, beacon_address};
use crate::realchain::chain::{BEACON, EXECUTION};
use crate::realchain::life::OPERATORS;
use crate::realchain::wallet::ACCOUNT;

/// File with the settings of a home.
pub(super) fn settings(home: usize) -> String {
    format!("ssv{home}.yaml")
}

/// Writes the files of all nodes. Returns the keys of the validators.
pub(super) fn create(folder: &Path, validators: usize) -> Vec<ValidatorPubkey> {
    let rng = &mut rand::rng();
    let keys = [(); OPERATORS].map(|()| OperatorPrivateKey::generate(rng).expect("a key"));
    let ids = (1..).filter_map(OperatorId::new);
    let operators: Vec<_> =
        ids.zip(&keys).map(|(id, key)| Operator { id, key: key.public_key().clone() }).collect();
    let registration = Registration {
        operators: Operators::new(operators.clone()).expect("a committee"),
        owner: OwnerAddress::new(ACCOUNT.parse().expect("an address")).expect("an owner"),
        first_nonce: OwnerNonce::after(0),
    };
    let secrets: Vec<_> = (0..validators).map(|_| SecretKey::generate(rng)).collect();
    let shares = split_keys(&secrets, &registration, rng, &mut |_done, _total| true).expect("few enough keys");

    let operator_added = |Operator { id, key }: &Operator| json!({ "Name": "OperatorAdded", "Data": { "Owner": ACCOUNT, "ID": id.get(), "PublicKey": key.as_str() } });
    let validator_added = |shares: &KeyShares| {
        let data = json!({
            "Owner": ACCOUNT,
            "PublicKey": shares.validator(),
            "OperatorIds": Vec::from_iter(1..=OPERATORS),
            "Shares": format!("0x{}", hex::encode(shares.data().to_bytes())),
        });
        json!({ "Name": "ValidatorAdded", "Data": data })
    };
    // JSON is a form of YAML.
    let write = |name: &str, content: serde_json::Value| {
        std::fs::write(folder.join(name), content.to_string()).expect("the folder is ours");
    };
    let events = operators.iter().map(operator_added).chain(shares.validators().iter().map(validator_added));
    write("events.yaml", events.collect());

    let subnets = Subnets::from_iter([CommitteeId::of(registration.operators.set()).subnet()]);
    let network_keys = [(); OPERATORS].map(|()| NodeKey::generate(rng));
    let peer = |home: usize| {
        let id = peer_id_of(&network_keys[home].public().to_bytes());
        format!("/ip4/{}/tcp/{PEERS}/p2p/{id}", address(home))
    };
    for (home, key) in keys.iter().enumerate() {
        let clients = beacon_address(home);
        let network = json!({
            "Name": "homes",
            "DomainType": "0x00000077",
            "RegistrySyncOffset": 1,
            "RegistryContractAddr": ACCOUNT,
            "DiscoveryProtocolID": "0x737376647635",
            "TotalEthereumValidators": 128,
        });
        let content = json!({
            "global": { "LogLevel": "info", "LogFilePath": format!("ssv{home}/node.log") },
            "db": { "Path": format!("ssv{home}/db") },
            "eth1": { "ETH1Addr": format!("ws://{clients}:{EXECUTION}") },
            "eth2": { "BeaconNodeAddr": format!("http://{clients}:{BEACON}") },
            "ssv": { "CustomNetwork": network },
            // The node has no mode without discovery, and discv5 keeps a core busy in so small a network.
            "p2p": {
                "Discovery": "mdns",
                "TcpPort": PEERS,
                "TrustedPeers": Vec::from_iter((0..OPERATORS).filter(|other| *other != home).map(peer)),
                "Subnets": hex::encode(subnets.to_bytes()),
                "DisableIPRateLimit": true,
            },
            "OperatorPrivateKey": *key.to_base64(),
            "NetworkPrivateKey": *network_keys[home].to_hex(),
            "LocalEventsPath": "events.yaml",
        });
        write(&settings(home), content);
    }
    shares.validators().iter().map(KeyShares::validator).collect()
}
