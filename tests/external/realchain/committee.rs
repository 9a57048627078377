//! Makes the four nodes of a cluster also the operators of a committee of SSV Network.

use std::path::Path;

use hearth_crypto::SecretKey;
use hearth_crypto::k1::NodeKey;
use hearth_demo::committee::Registry;
use hearth_home::Installation;
use hearth_p2p::peer_id_of;
use hearth_ssv::OperatorPrivateKey;
use hearth_ssv_node::folder::{add_operator, network_key, operator_folder};
use hearth_tests::free_ports;
use hearth_types::{ContractLog, ValidatorPubkey};

use crate::realchain::chain::{CHAIN_ID, EXECUTION};
use crate::realchain::life::OPERATORS;
use crate::realchain::wallet;

// Instructions of the EVM.
const MSTORE: u8 = 0x52;
const PUSH0: u8 = 0x5f;
const LOG0: u8 = 0xa0;

pub(crate) struct Committee {
    pub(crate) validators: Vec<ValidatorPubkey>,
    events: Vec<ContractLog>,
}

impl Committee {
    /// Gives each node in `folder` an operator key, and splits new validator keys among them.
    pub(crate) fn create(folder: &Path, validators: usize) -> Self {
        let mut registry = Registry::with_nodes(folder, 0).expect("it writes nothing");
        for operator in 0..OPERATORS {
            let key = OperatorPrivateKey::generate(&mut rand::rng()).expect("a key");
            let installation = Installation::at(folder.join(format!("state{operator}")));
            add_operator(&folder.join(format!("node{operator}")), &installation, &key)
                .expect("the folder is ours");
            registry.add_operator(key.public_key().clone());
        }
        let keys: Vec<_> = (0..validators).map(|_| SecretKey::generate(&mut rand::rng())).collect();
        registry.add_validators(&[1, 2, 3, 4], &keys).expect("a committee");
        let validators = keys.iter().map(|key| ValidatorPubkey::new(key.public_key().to_bytes())).collect();
        Self { validators, events: registry.events.logs }
    }

    /// Creates a contract that only emits the events of the registration, and names it in the settings of the nodes.
    pub(crate) fn register(&self, folder: &Path) {
        let receipt = wallet::transact(None, 0, &Vec::from_iter(self.events.iter().flat_map(emit)));
        assert_eq!(receipt["status"], "0x1", "{receipt}");

        let mut peers = Vec::new();
        for (operator, port) in free_ports(OPERATORS).into_iter().enumerate() {
            let home = folder.join(format!("node{operator}"));
            let before = std::fs::read_to_string(home.join("settings.toml")).unwrap_or_default();
            let settings = format!(
                "execution-client = \"http://127.0.0.1:{EXECUTION}\"\n{before}\n\
                 [ssv]\nlisten = \"127.0.0.1:{port}\"\ndiscovery-port = 0\npeers = {peers:?}\n\
                 [ssv.network]\nchain-id = {CHAIN_ID}\ndomain = \"0x00000077\"\ncontract = {}\nfirst-block = 0\n",
                receipt["contractAddress"]
            );
            std::fs::write(home.join("settings.toml"), settings).expect("the folder is ours");
            let key = network_key(&operator_folder(&home).expect("it was added")).expect("the folder is ours");
            let id = peer_id_of(&NodeKey::from_bytes(&key).expect("a key").public().to_bytes());
            peers.push(format!("/ip4/127.0.0.1/tcp/{port}/p2p/{id}"));
        }
    }
}

/// Code that emits an event.
fn emit(event: &ContractLog) -> Vec<u8> {
    let count = |length: usize| u8::try_from(length).expect("32 at most");
    let push = |value: &[u8]| [&[PUSH0 + count(value.len())], value].concat();
    let mut code = Vec::new();
    for (position, word) in event.data.chunks(32).enumerate() {
        code.extend([push(word), push(&(32 * position).to_be_bytes()), vec![MSTORE]]);
    }
    code.extend(event.topics.iter().rev().map(|topic| push(topic.as_bytes())));
    code.extend([push(&event.data.len().to_be_bytes()), vec![PUSH0, LOG0 + count(event.topics.len())]]);
    code.concat()
}
