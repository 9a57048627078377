//! Demo of SSV Network: the operators and validators are in the events of a contract, and there is no cluster lock.

use std::path::{Path, PathBuf};

use hearth_crypto::k1::NodeKey;
use hearth_crypto::{PublicKey, SecretKey};
use hearth_home::Installation;
use hearth_p2p::peer_id_of;
use hearth_ssv::contract::first_events;
use hearth_ssv::keyshares::{Registration, split_keys};
use hearth_ssv::{Operator, OperatorId, OperatorPrivateKey, Operators, OwnerAddress, OwnerNonce};
use hearth_ssv_node::folder::{add_operator, network_key, operator_folder};
use hearth_types::{BlockHash, BlockRef, ContractLog, ExecutionAddress};

use super::operator::node_folder;
use super::{DemoError, system};
use crate::http::Server;
use crate::http::execution::CHAIN_ID;

const CONTRACT: ExecutionAddress = ExecutionAddress::new([0x55; 20]);
/// Account that owns the operators and validators.
pub const OWNER: ExecutionAddress = ExecutionAddress::new([0xde; 20]);

/// State folder of all nodes. The keys of the demo must not depend on the keychain of the user.
pub fn state_folder(folder: &Path) -> PathBuf {
    folder.join("state")
}

fn failed(error: impl ToString) -> DemoError {
    DemoError::Senseless(error.to_string())
}

/// Makes the keys of the operators and validators. Returns those of the validators, and their registration. Blocks.
pub fn register(
    folder: &Path,
    count: u8,
    validators: u16,
) -> Result<(Vec<PublicKey>, Vec<ContractLog>), DemoError> {
    let (installation, rng) = (Installation::at(state_folder(folder)), &mut rand::rng());
    let mut operators = Vec::new();
    for number in 1..=count {
        let (id, key) = OperatorId::new(number.into())
            .zip(OperatorPrivateKey::generate(rng))
            .ok_or_else(|| failed("no key was made"))?;
        let home = node_folder(folder, number);
        Installation::make(Some(&home)).map_err(system("writing an operator's folder"))?;
        add_operator(&home, &installation, &key).map_err(failed)?;
        operators.push(Operator { id, key: key.public_key().clone() });
    }
    let (operators, owner) = (
        Operators::new(operators).map_err(failed)?,
        OwnerAddress::new(OWNER).ok_or_else(|| failed("no owner"))?,
    );
    let registration = Registration { operators, owner, first_nonce: OwnerNonce::after(0) };
    let keys: Vec<_> = (0..validators).map(|_| SecretKey::generate(rng)).collect();
    let file = split_keys(&keys, &registration, rng, &mut |_done, _total| true).map_err(failed)?;
    let genesis = BlockRef { number: 0, hash: BlockHash::new([0; 32]) };
    let events = first_events((CONTRACT, genesis), (&OWNER, &registration.operators), file.validators());
    Ok((keys.iter().map(SecretKey::public_key).collect(), events))
}

/// Writes the settings of each operator: its execution client, its port, and the addresses of the earlier ones.
pub fn connect(folder: &Path, clients: &[Server], ports: &[u16]) -> Result<(), DemoError> {
    let mut peers = Vec::new();
    for (number, (client, port)) in (1..).zip(clients.iter().zip(ports)) {
        let home = node_folder(folder, number);
        let settings = format!(
            "execution-client = {:?}\n\n[ssv]\nlisten = \"127.0.0.1:{port}\"\ndiscovery-port = 0\npeers = {peers:?}\n\n\
             [ssv.network]\nchain-id = {CHAIN_ID}\ndomain = \"0x0000de30\"\ncontract = \"{CONTRACT}\"\nfirst-block = 0\n",
            client.execution_url()
        );
        std::fs::write(home.join("settings.toml"), settings)
            .map_err(system("writing an operator's settings"))?;
        let key = network_key(&operator_folder(&home).unwrap_or(home)).map_err(failed)?;
        let id = peer_id_of(&NodeKey::from_bytes(&key).map_err(failed)?.public().to_bytes());
        peers.push(format!("/ip4/127.0.0.1/tcp/{port}/p2p/{id}"));
    }
    Ok(())
}
