//! Search for a slashable pair. One operator runs two programs that see different chains, and signs
//! changed copies of any message. The others restart, sleep, lose their data, and read the registry
//! at different times or not at all.

use hearth_ssv_duties::wire::{
    CONSENSUS, Decode, Encode, PartialSignatureMessages, QbftMessage, SignedSsvMessage,
    bounded_list,
};
use hearth_ssv_node::operator::RegistryStatus;
use hearth_testkit::{chain_spec, seeds};
use hearth_types::{Epoch, ForkName, Root, Slot};
use rand::RngExt;
use rand::seq::{IndexedMutRandom, IndexedRandom};
use sha2::{Digest, Sha256};

use crate::keys::key;
use crate::world::{FIRST, IN_SYNC, World};

const CALM: u64 = FIRST + 16;

/// Signs a changed copy of a recent message.
fn forge(world: &mut World, liar: usize) -> Option<SignedSsvMessage> {
    let recent = &world.log[world.log.len().saturating_sub(40)..];
    let rng = &mut world.rng;
    let mut message = recent.choose(rng)?.clone();
    let me = world.seats.operators().ids()[liar].get();
    if message.content.kind == CONSENSUS {
        let mut qbft_message = QbftMessage::from_ssz_bytes(&message.content.data).unwrap();
        let bare = |one: &SignedSsvMessage| {
            SignedSsvMessage { value: Vec::new(), ..one.clone() }.as_ssz_bytes()
        };
        for _ in 0..rng.random_range(1..4) {
            match rng.random_range(0..8) {
                0 => qbft_message.kind = rng.random_range(0..4),
                1 => qbft_message.round = rng.random_range(1..4),
                2 => qbft_message.prepared_round = rng.random_range(0..3),
                3 => {
                    qbft_message.round_change_justification =
                        bounded_list(recent.sample(rng, 3).map(bare))
                }
                4 => {
                    qbft_message.prepare_justification =
                        bounded_list(recent.sample(rng, 3).map(bare))
                }
                5 => message.value.clone_from(&recent.choose(rng)?.value),
                6 => {
                    let junk = SignedSsvMessage { value: vec![0; 40_000], ..message.clone() }
                        .as_ssz_bytes();
                    qbft_message.round_change_justification = bounded_list([junk.clone(), junk]);
                }
                _ => message.value.choose_mut(rng).into_iter().for_each(|byte| *byte ^= 1),
            }
        }
        if !message.value.is_empty() {
            qbft_message.root = Root::new(Sha256::digest(&message.value).into());
        }
        message.value.retain(|_| !matches!(qbft_message.kind, 1 | 2));
        message.content.data = qbft_message.as_ssz_bytes();
    } else {
        let mut partials = PartialSignatureMessages::from_ssz_bytes(&message.content.data).unwrap();
        partials.items.iter_mut().for_each(|item| item.signer = me);
        message.content.data = partials.as_ssz_bytes();
    }
    let signature = key(liar).sign_gossip(&message.content.as_ssz_bytes(), rng)?;
    Some(SignedSsvMessage {
        signatures: bounded_list([signature.to_vec()]),
        signers: bounded_list([me]),
        ..message
    })
}

/// Replaces the partial signatures in a message of a program with the first one that was ever sent.
pub(crate) fn spoil_partials(world: &mut World, program: usize, message: &mut SignedSsvMessage) {
    let read = |message: &SignedSsvMessage| {
        let content = &message.content;
        (content.kind != CONSENSUS)
            .then(|| PartialSignatureMessages::from_ssz_bytes(&content.data).unwrap())
    };
    let Some(mut partials) = read(message) else { return };
    let other = world.log.iter().find_map(read).unwrap().items[0].signature;
    partials.items.iter_mut().for_each(|item| item.signature = other);
    message.content.data = partials.as_ssz_bytes();

    let signature = key(world.programs[program].position)
        .sign_gossip(&message.content.as_ssz_bytes(), &mut world.rng);
    message.signatures = bounded_list([signature.unwrap().to_vec()]);
}

fn disturb(world: &mut World) {
    let program = world.rng.random_range(0..world.programs.len());
    let validator = world.rng.random_range(0..2);
    match world.rng.random_range(0..40) {
        0..=1 => world.start(program),
        2 => {
            world.lose_data(program);
            world.start(program);
        }
        3 => world.remove(validator),
        4..=5 => world.register(validator),
        6..=17 => world.read_registry(program),
        18 => world.chain.reorg(world.rng.random_range(1..6), world.rng.random()),
        19..=22 => world.programs[program].view.old_history = world.rng.random(),
        23..=26 => world.programs[program].view.other_head = world.rng.random(),
        27..=30 => world.delay_ms = *[100, 100, 1_500, 5_000].choose(&mut world.rng).unwrap(),
        31..=32 => world.programs[program].is_asleep ^= true,
        33..=34 => {
            let answers = [None, Some(IN_SYNC), Some(RegistryStatus::MissingEvents(String::new()))];
            world.programs[program].reading.clone_from(answers.choose(&mut world.rng).unwrap());
        }
        _ => {}
    }
}

// Shows: committee-liar
#[test]
fn seeded_dishonest_operator_gets_no_slashable_pair_and_does_not_stop_the_others() {
    for seed in seeds(3) {
        let mut world = World::new(seed, chain_spec(ForkName::Gloas, 4), 4, 2, |chain| {
            chain.with_blocks_every(3)
        });
        let liar = world.rng.random_range(0..4);
        world.add_program(liar);
        world.programs[liar].is_honest = false;
        world.programs[4].is_honest = false;
        world.programs[4].view.other_head = true;
        for slot in FIRST..CALM + 12 {
            if slot == CALM {
                world
                    .programs
                    .iter_mut()
                    .for_each(|it| (it.is_asleep, it.reading) = (false, Some(IN_SYNC)));
                (0..2).for_each(|validator| world.register(validator));
                (0..5).for_each(|program| world.read_registry(program));
                let honest = world.programs.iter_mut().filter(|program| program.is_honest);
                honest.for_each(|program| {
                    (program.view.old_history, program.view.other_head) = (false, false)
                });
                world.delay_ms = 100;
                world.relays_decisions = true;
                // An operator that misses the quorum for an attestation suspects a doppelganger.
                world.relays_partials = true;
            }
            for after_ms in [50, 150, 1_600, 4_050, 4_150, 6_100, 8_100] {
                world.run_until(world.spec.slot_start(Slot::new(slot)).saturating_add(after_ms));
                if slot < CALM && world.rng.random_bool(0.5) {
                    disturb(&mut world);
                }
                forge(&mut world, liar).into_iter().for_each(|message| world.send(liar, message));
            }
        }
        world.run_to(CALM + 14);
        let last = Epoch::new(CALM / 4 + 2);
        assert!(
            world.chain.validators().all(|validator| world.chain.has_attested(validator, last)),
            "seed {seed}"
        );
        assert!(
            world.copies.iter().all(|program| !world.programs[*program].is_honest),
            "seed {seed}"
        );
    }
}
