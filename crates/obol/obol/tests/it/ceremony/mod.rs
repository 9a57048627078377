//! Tests of the key ceremony: messages of the specification, our own messages and invalid ones.

#![allow(clippy::unwrap_used, clippy::panic, clippy::indexing_slicing, clippy::print_stdout)]

mod broadcasts;
mod bundles;
mod independent;
mod own;
mod rounds;
mod signatures;
mod steps;
mod whole;

use hearth_crypto::k1::{NodeKey, NodePublicKey};
use hearth_dkg::frost::{FrostParams, RoundOne};
use hearth_testkit::{bytes, operator, vector_json};
use hearth_types::Threshold;
use rand_chacha::ChaCha20Rng;
use rand_chacha::rand_core::SeedableRng as _;
use serde_json::Value;

/// Test vector of the specification; `None` if the vectors are not present.
fn vector(name: &str) -> Option<Value> {
    vector_json(&format!("obol-dkg/{name}"))
}

fn hex_of(value: &Value) -> Vec<u8> {
    hex::decode(value.as_str().unwrap()).unwrap()
}

/// Node keys of the operators in the vectors.
fn peers(file: &Value) -> Vec<NodePublicKey> {
    let key = |peer: &Value| NodePublicKey::from_bytes(&bytes(&peer["k1_pubkey"])).unwrap();
    file["peers"].as_array().unwrap().iter().map(key).collect()
}

/// Parameters of the vectors' ceremony: four operators, a threshold of three and two validators.
fn params(me: u8) -> FrostParams {
    let threshold = Threshold::new(3, 4).unwrap();
    FrostParams { me: operator(me), operators: 4, threshold, validators: 2 }
}

fn round(me: u8) -> RoundOne {
    RoundOne::begin(params(me), &mut ChaCha20Rng::seed_from_u64(me.into()))
}

fn node_key(seed: u8) -> NodeKey {
    NodeKey::from_bytes(&[seed; 32]).unwrap()
}
