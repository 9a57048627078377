//! Helpers for the tests of this crate.

use crate::{
    ChainSpec, Epoch, ForkName, ForkSchedule, ForkVersion, Preset, Proposal, Root, ScheduledFork,
    UnixMillis, ValidatorSignature,
};

/// Chain that has this fork from genesis on.
pub(crate) fn spec(name: ForkName, preset: Preset) -> ChainSpec {
    let fork = ScheduledFork { name, epoch: Epoch::new(0), version: ForkVersion::new([5; 4]) };
    let forks = ForkSchedule::new(vec![fork], Epoch::FAR_FUTURE).unwrap();
    let spec = ChainSpec::new(UnixMillis::new(0), Root::new([7; 32]), 12_000, 32, forks).unwrap();
    spec.with_preset(preset)
}

/// Gloas object or root, as encoded by Lodestar's types. Made by
/// `tests/external/devnet/gloas-vectors.mjs`.
pub(crate) fn gloas_vector(name: &str) -> Vec<u8> {
    fork_vector(ForkName::Gloas, name)
}

/// The same in JSON.
pub(crate) fn gloas_json(name: &str) -> serde_json::Value {
    fork_json(ForkName::Gloas, name)
}

/// Like [`gloas_vector`], also for Heze. Those are made by `heze-vectors.mjs`.
pub(crate) fn fork_vector(fork: ForkName, name: &str) -> Vec<u8> {
    hex::decode(fork_json(fork, name).as_str().unwrap().trim_start_matches("0x")).unwrap()
}

fn fork_json(fork: ForkName, name: &str) -> serde_json::Value {
    let text = match fork {
        ForkName::Heze => include_str!("../tests/vectors/heze.json"),
        _ => include_str!("../tests/vectors/gloas.json"),
    };
    let all: serde_json::Value = serde_json::from_str(text).unwrap();
    all.get(name).unwrap().clone()
}

/// The first block of Izar that Prysm accepted, with its envelope. `None` without the vectors.
pub(crate) fn first_izar_block() -> Option<(ChainSpec, Proposal)> {
    let unsigned = |file: &str| {
        let signed = hearth_testkit::vector(&format!("izar/prysm/{file}"))?;
        Some(signed[4 + ValidatorSignature::XMSS_BYTES..].to_vec())
    };
    let contents =
        Proposal::with_payload(&unsigned("block-first.ssz")?, &unsigned("envelope-first.ssz")?);
    let spec = spec(ForkName::Izar, Preset::MAINNET);
    let proposal = Proposal::read(&spec, ForkName::Izar, false, contents.into()).unwrap();
    Some((spec, proposal))
}
