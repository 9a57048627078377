//! Benchmark of one operator's computations in a ceremony of four, without sending messages.

#![allow(clippy::unwrap_used)]

use divan::Bencher;
use hearth_crypto::SecretKey;
use hearth_dkg::frost::{FrostParams, Round1Broadcast, RoundOne};
use hearth_types::{OperatorIndex, Threshold};
use rand_chacha::ChaCha20Rng;
use rand_chacha::rand_core::SeedableRng as _;

const OPERATORS: u8 = 4;

fn main() {
    divan::main();
}

fn begin(me: OperatorIndex, validators: usize) -> RoundOne {
    let threshold = Threshold::default_for(OPERATORS);
    let params = FrostParams { me, operators: OPERATORS, threshold, validators };
    RoundOne::begin(params, &mut ChaCha20Rng::seed_from_u64(me.share().get().into()))
}

fn me() -> OperatorIndex {
    OperatorIndex::all(OPERATORS).next().unwrap()
}

type ReceivedMessages = Vec<(OperatorIndex, Vec<Round1Broadcast>, Vec<SecretKey>)>;

/// Messages of the other operators for the first one.
fn received(validators: usize) -> ReceivedMessages {
    let copy = |share: &SecretKey| SecretKey::from_bytes(&share.to_bytes()).unwrap();
    let messages = |other| {
        let round = begin(other, validators);
        (other, round.broadcasts().to_vec(), round.shares_for(me()).iter().map(copy).collect())
    };
    OperatorIndex::all(OPERATORS).skip(1).map(messages).collect()
}

/// Draws polynomials, commits to them and makes the proofs.
#[divan::bench(args = [1, 100, 1_000], sample_count = 5, sample_size = 1)]
fn draw(validators: usize) -> RoundOne {
    begin(me(), validators)
}

/// Checks the commitments, proofs and shares of three operators and combines the keys.
#[divan::bench(args = [1, 100, 1_000], sample_count = 5, sample_size = 1)]
fn judge(bencher: Bencher<'_, '_>, validators: usize) {
    bencher.with_inputs(|| (begin(me(), validators), received(validators))).bench_values(
        |(mut round, received)| {
            for (from, broadcasts, shares) in received {
                round.receive_broadcasts(from, broadcasts).unwrap();
                round.receive_shares(from, shares).unwrap();
            }
            round.finish().unwrap().broadcasts()
        },
    );
}
