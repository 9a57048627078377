//! The one cluster of real processes among the everyday tests.
//!
//! It passes on a slow machine too: slots are as long as on mainnet, and any one attestation is enough.

use std::time::Instant;

use hearth_crypto::PublicKey;
use hearth_sim::chain::Chain;
use hearth_sim::http::{Server, SharedChain};
use hearth_tests::{
    GENESIS_FORK_VERSION, PAUSE, Running, SlashingWatch, TIMEOUT, form_cluster, new_chain, node_commands,
    pubkeys,
};
use hearth_types::{Epoch, ValidatorIndex};

const OPERATORS: usize = 4;
const SLOT_MS: u64 = 12_000;

#[tokio::test(flavor = "multi_thread")]
async fn four_operators_make_a_key_and_their_validator_attests() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    form_cluster(folder.path(), OPERATORS, GENESIS_FORK_VERSION, 1);

    let keys = pubkeys(folder.path());
    let keys = keys.iter().map(|key| PublicKey::from_bytes(key.as_bytes()).expect("a key")).collect();
    // With one slot in an epoch, the validator has a duty in each.
    let chain = SharedChain::new(Chain::new(new_chain(SLOT_MS, 1), keys));
    let _watch = SlashingWatch::of(&chain);
    let beacon_node = Server::start(chain.clone()).await.expect("a port is free");
    let url = beacon_node.url();
    let commands = node_commands(folder.path(), OPERATORS, |_| &url).into_iter().enumerate();
    let start = |(number, command)| Running::start(command, &folder.path().join(format!("node{number}.log")));
    let mut nodes: Vec<Running> = commands.map(start).collect();

    // The chain takes only attestations that the validator's key has signed.
    let has_attested = |epoch| chain.lock().has_attested(ValidatorIndex::new(0), Epoch::new(epoch));
    let epochs = 0..=TIMEOUT.as_secs() * 1_000 / SLOT_MS;
    let deadline = Instant::now() + TIMEOUT;
    while !epochs.clone().any(has_attested) {
        for node in &mut nodes {
            node.assert_in_time(deadline, "an attestation on the chain");
        }
        tokio::time::sleep(PAUSE).await;
    }
    assert_eq!(chain.lock().slashable_pairs(), []);
}
