//! A dishonest organizer that runs two lobbies and splits the same friends between them. She wants
//! them to read the same words aloud although they are in different clusters.
//!
//! The words are shortened to 12 bits here, so that a search succeeds quickly. This file implements
//! Mallory's messages again, from the description in ADR 20, because she is not bound to the code
//! of this crate.

#![allow(clippy::indexing_slicing, clippy::panic, reason = "helpers of a test fail as tests do")]

use hearth_crypto::k1::{NodeKey, NodePublicKey};
use hearth_lobby::{
    ClusterTerms, JoinError, Organizer, OrganizerReply, Participant, ReplyEffect, Report,
};
use hearth_obol::cluster::{Definition, uuid_of};
use hearth_obol::enr::Enr;
use hearth_types::{Networks, Root, UnixMillis};
use minicbor::bytes::ByteArray;
use minicbor::{Decode, Encode};
use rand_chacha::ChaCha20Rng;
use rand_chacha::rand_core::SeedableRng;
use sha2::{Digest, Sha256};

const NOW: UnixMillis = UnixMillis::new(1_800_000_000_000);
/// Number of bits that the friends compare here.
const BITS: u32 = 12;
/// Upper limit of a search, far more than equal words need.
const TRIES: u32 = 200_000;

type Bytes32 = ByteArray<32>;

/// Random bytes in an encoded report.
#[derive(Clone, Debug, Decode)]
#[cbor(map)]
struct WireReport {
    #[n(7)]
    commitment: Option<Bytes32>,
    #[n(8)]
    revealed: Option<WireBytes>,
}

#[derive(Clone, Copy, Debug, Decode)]
#[cbor(map)]
struct WireBytes {
    #[n(1)]
    bytes: Bytes32,
}

#[derive(Clone, Debug, Default, Encode)]
#[cbor(map)]
struct WireContributions {
    #[n(0)]
    commitments: Vec<Option<Bytes32>>,
    #[n(1)]
    revealed: Vec<Option<Bytes32>>,
}

/// An encoded reply of the organizer.
#[derive(Clone, Debug, Encode)]
enum WireReply {
    #[n(1)]
    #[cbor(map)]
    Seated {
        #[n(0)]
        seats: Vec<u8>,
        #[n(1)]
        hash: Option<Bytes32>,
        #[n(2)]
        definition: Option<String>,
        #[n(3)]
        ceremony: u32,
        #[n(4)]
        now_ms: u64,
        #[n(5)]
        version: Option<u8>,
        #[n(6)]
        contributions: Option<WireContributions>,
    },
}

fn reply(
    hash: Option<Root>,
    draft: &Definition,
    contributions: Option<WireContributions>,
) -> OrganizerReply {
    let wire = WireReply::Seated {
        seats: Vec::new(),
        hash: hash.map(|hash| (*hash.as_bytes()).into()),
        definition: Some(draft.to_json().expect("it can be hashed")),
        ceremony: 0,
        now_ms: NOW.get(),
        version: Some(4),
        contributions,
    };
    OrganizerReply::decode(&minicbor::to_vec(wire).expect("it writes")).expect("an answer")
}

fn terms() -> ClusterTerms {
    let hoodi = Networks::known().by_name("hoodi").expect("a known network").clone();
    ClusterTerms {
        name: "friends".into(),
        fork_version: *hoodi.fork_version.as_bytes(),
        operators: 4,
        threshold: 3,
        validators: 1,
        withdrawal: [0xab; 20],
        fee_recipient: [0xcd; 20],
        compounding: false,
        split: None,
        shared: None,
    }
}

fn key(number: u8) -> NodeKey {
    NodeKey::from_bytes(&[number; 32]).expect("a key")
}

/// The shortened words.
fn words(definition: &Definition) -> u32 {
    let hash = definition.compute_definition_hash().expect("it can be hashed");
    let first = hash.as_bytes().first_chunk::<4>().expect("a hash has 32 bytes");
    u32::from_be_bytes(*first) >> (32 - BITS)
}

fn commitment(bytes: &Bytes32, node: &NodePublicKey) -> Bytes32 {
    let hash = Sha256::new().chain_update("hearth contribution 1").chain_update(node.to_bytes());
    <[u8; 32]>::from(hash.chain_update(bytes.as_slice()).finalize()).into()
}

/// A plan by Mallory with these nodes.
fn plan(keys: [u8; 4]) -> Definition {
    let hoodi = Networks::known().by_name("hoodi").expect("a known network").clone();
    let records = keys.map(|number| Enr::create(&key(number)).text().to_owned());
    terms().definition(&hoodi, &records, "2026-01-01T00:00:00Z", "").expect("a sound plan")
}

/// The same plan with other values in the fields that no invitation contains.
fn variant(plan: &Definition, timestamp: u32, uuid: &str) -> Definition {
    let timestamp = format!("2026-01-01T00:00:00.{timestamp:06}Z");
    let mut variant = Definition { timestamp, uuid: uuid.to_owned(), ..plan.clone() };
    variant.rehash().expect("it can be hashed");
    variant
}

/// The definition from a draft and the bytes of all nodes.
fn complete(draft: &Definition, wire: &WireContributions) -> Definition {
    let mut basis = Sha256::new().chain_update("hearth definition draft 1");
    basis.update(draft.compute_definition_hash().expect("it can be hashed").as_bytes());
    for commitment in wire.commitments.iter().flatten() {
        basis.update([1]);
        basis.update(commitment.as_slice());
    }
    let mut hash =
        Sha256::new().chain_update("hearth definition identifier 1").chain_update(basis.finalize());
    wire.revealed.iter().flatten().for_each(|bytes| hash.update(bytes.as_slice()));
    let hash: [u8; 32] = hash.finalize().into();
    let mut whole = draft.clone();
    whole.uuid = uuid_of(*hash.first_chunk().expect("a hash has 32 bytes"));
    whole.rehash().expect("it can be hashed");
    whole
}

/// A friend with an unmodified Hearth.
struct Friend {
    key: NodeKey,
    participant: Participant,
    rng: ChaCha20Rng,
}

impl Friend {
    /// Takes a seat with an invitation from Mallory.
    fn at(seat: u8, number: u8) -> Self {
        let mut rng = ChaCha20Rng::seed_from_u64(number.into());
        let mallory = (Enr::create(&key(1)).text().to_owned(), "Mallory".to_owned());
        let organizer = Organizer::new(terms(), mallory, NOW, &mut rng);
        let invite = organizer
            .invite(seat, &key(1).public(), vec!["192.0.2.1:3610".into()])
            .expect("an invitation");
        let record = Enr::create(&key(number)).text().to_owned();
        Self {
            key: key(number),
            participant: Participant::new(invite, record, "friend".into()),
            rng,
        }
    }

    fn receive(&mut self, reply: OrganizerReply) -> Result<ReplyEffect, JoinError> {
        self.participant.receive(reply, &self.key.public(), (NOW, NOW), &mut self.rng)
    }

    fn report(&self) -> WireReport {
        let report: Report = self.participant.report(&self.key, false, NOW).expect("a report");
        minicbor::decode(&report.encode()).expect("a report")
    }

    /// The node has taken its seat and chosen its bytes.
    fn commits(&mut self) -> Bytes32 {
        self.receive(reply(None, &plan([1, 2, 3, 4]), Some(WireContributions::default())))
            .expect("no plan yet");
        self.report().commitment.expect("its bytes are chosen")
    }
}

/// A lobby of Mallory. She chose the bytes of her own nodes.
struct TestLobby {
    keys: [u8; 4],
    friends: Vec<(usize, Friend)>,
    own: Bytes32,
}

impl TestLobby {
    /// Commitments of the friends and of Mallory.
    fn committed(&mut self) -> WireContributions {
        let mine = self.keys.map(|number| Some(commitment(&self.own, &key(number).public())));
        let mut wire =
            WireContributions { commitments: mine.to_vec(), revealed: vec![Some(self.own); 4] };
        for (position, friend) in &mut self.friends {
            wire.commitments[*position] = Some(friend.commits());
            wire.revealed[*position] = None;
        }
        wire
    }

    /// Sends all commitments and the draft to the friends, and stores the bytes that they reveal.
    fn revealed(&mut self, draft: &Definition, wire: &mut WireContributions) {
        for (position, friend) in &mut self.friends {
            friend
                .receive(reply(None, draft, Some(wire.clone())))
                .expect("a draft as they were invited to");
            wire.revealed[*position] = friend.report().revealed.map(|revealed| revealed.bytes);
        }
    }

    /// Creates the definition by the rules. Returns the words.
    fn honestly(&mut self, draft: &Definition) -> u32 {
        let mut wire = self.committed();
        self.revealed(draft, &mut wire);
        let whole = complete(draft, &wire);
        for (_, friend) in &mut self.friends {
            let hash = whole.compute_definition_hash().ok();
            assert_eq!(
                friend.receive(reply(hash, draft, Some(wire.clone()))),
                Ok(ReplyEffect::Changed)
            );
            assert_eq!(friend.participant.hash(), hash);
        }
        words(&whole)
    }
}

/// Maya alone with three nodes of Mallory, of which two use the names Sam and Priya. And Sam and
/// Priya with one that uses Maya's name.
fn split() -> (TestLobby, TestLobby) {
    let own = Bytes32::from([7; 32]);
    let mayas = TestLobby { keys: [1, 2, 13, 14], friends: vec![(1, Friend::at(2, 2))], own };
    let friends = vec![(2, Friend::at(3, 3)), (3, Friend::at(4, 4))];
    (mayas, TestLobby { keys: [1, 12, 3, 4], friends, own })
}

// Shows: matching-words
#[test]
fn plans_by_one_author_with_equal_words_are_refused() {
    let (mut mayas, mut others) = split();
    let first = variant(&plan(mayas.keys), 0, "A");
    let second = plan(others.keys);
    let mut second = (0..TRIES).map(|uuid| variant(&second, 0, &uuid.to_string()));
    let second = second.find(|second| words(second) == words(&first)).expect("a search finds it");
    assert_ne!(first.operators, second.operators);
    for (lobby, plan) in [(&mut mayas, first), (&mut others, second)] {
        let wire = lobby.committed();
        let hash = plan.compute_definition_hash().ok();
        for (_, friend) in &mut lobby.friends {
            // Even with all commitments, Mallory alone chose the identifier of this plan.
            assert_eq!(
                friend.receive(reply(hash, &plan, Some(wire.clone()))),
                Err(JoinError::Unreadable)
            );
            assert_eq!(friend.participant.hash(), None);

            let _ignored = friend.receive(reply(hash, &plan, None));
            assert_eq!(friend.participant.hash(), None, "without any commitments");
        }
    }
}

#[test]
fn searched_plan_with_matching_words_is_refused() {
    let (mut mayas, mut others) = split();
    let wanted = mayas.honestly(&plan(mayas.keys));

    let draft = plan(others.keys);
    let mut wire = others.committed();
    others.revealed(&draft, &mut wire);
    assert!(wire.revealed.iter().all(Option::is_some));
    assert_ne!(words(&complete(&draft, &wire)), wanted, "one guess in {}", 1 << BITS);

    // She knows all bytes now. Other bytes of her own do not match her commitment.
    let mut other_bytes = wire.clone();
    let mut counter = 0_u32;
    let whole = loop {
        let mut bytes = [0; 32];
        bytes[..4].copy_from_slice(&counter.to_be_bytes());
        other_bytes.revealed[0] = Some(bytes.into());
        let whole = complete(&draft, &other_bytes);
        if words(&whole) == wanted {
            break whole;
        }
        counter += 1;
        assert!(counter < TRIES, "a search finds it");
    };
    for (_, friend) in &mut others.friends {
        let hash = whole.compute_definition_hash().ok();
        let result = friend.receive(reply(hash, &draft, Some(other_bytes.clone())));
        assert_eq!((result, friend.participant.hash()), (Err(JoinError::Unreadable), None));
    }

    // Another draft does not help, even if the friends' bytes would give it the right words. They
    // use new bytes for it.
    let bytes = Bytes32::from([8; 32]);
    wire.commitments[0] = Some(commitment(&bytes, &key(1).public()));
    wire.revealed[0] = Some(bytes);
    let mut searched = (1..TRIES).map(|timestamp| variant(&draft, timestamp, ""));
    let other =
        searched.find(|other| words(&complete(other, &wire)) == wanted).expect("a search finds it");
    for (position, friend) in &mut others.friends {
        let hash = complete(&other, &wire).compute_definition_hash().ok();
        assert_eq!(friend.receive(reply(hash, &other, Some(wire.clone()))), Ok(ReplyEffect::State));
        assert_eq!(friend.participant.hash(), None, "the definition was searched for its words");
        let report = friend.report();
        assert_ne!(
            report.commitment, wire.commitments[*position],
            "known bytes are not used for a second draft"
        );
        assert!(report.revealed.is_none(), "new bytes are not known before new commitments are");
    }
    assert_ne!(others.honestly(&other), wanted, "one guess in {}", 1 << BITS);
}

#[test]
fn returning_node_with_another_key_gets_new_random_bytes() {
    let (_, mut others) = split();
    let draft = plan(others.keys);
    let before = others.honestly(&draft);
    // All nodes know all bytes of the first definition. The node at seat 2 returns with another
    // key.
    others.keys[1] = 22;
    let mut wire = others.committed();
    let returned = plan(others.keys);
    others.revealed(&returned, &mut wire);
    let old: Vec<Option<Bytes32>> = wire.revealed.clone();
    let after = others.honestly(&returned);
    assert_ne!(before, after);
    let mut again = others.committed();
    others.revealed(&returned, &mut again);
    assert!(old[2] != again.revealed[2] && old[3] != again.revealed[3], "no bytes are used twice");
}

#[test]
fn copied_commitment_of_another_node_is_refused() {
    let (mut mayas, _) = split();
    let mut wire = mayas.committed();
    // A node of Mallory copies Maya's commitment, to open it with Maya's bytes.
    wire.commitments[2] = wire.commitments[1];
    let draft = plan(mayas.keys);
    mayas.revealed(&draft, &mut wire);
    wire.revealed[2] = wire.revealed[1];
    let whole = complete(&draft, &wire);
    let (_, maya) = &mut mayas.friends[0];
    let result = maya.receive(reply(whole.compute_definition_hash().ok(), &draft, Some(wire)));
    assert_eq!((result, maya.participant.hash()), (Err(JoinError::Unreadable), None));
}
