//! Published cases of the protocol, in `ssv/spec` of the shared vectors.

use std::collections::{BTreeMap, BTreeSet};

use hearth_qbft::Round;
use hearth_ssv::{OperatorId, OperatorSet};
use hearth_ssv_duties::wire::{Ballot, Content, Decode, DutyValue, Encode, Envelope, Partials, few};
use hearth_ssv_duties::{Address, Authentic, Body, Consensus, Seats, Step};
use hearth_testkit::{bytes, vectors};
use hearth_types::Slot;
use serde_json::Value;

use crate::record::base64;

/// Value that the cases call invalid.
const INVALID: [u8; 4] = [1, 1, 1, 1];

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

/// Runs all cases of a kind. `differing` has those that do not apply, with the reason. Exactly they must fail.
fn check(folder: &str, kind: &str, differing: &[(&str, &[&str])], passes: impl Fn(&Value) -> bool) {
    let Some(folder) = vectors(&format!("ssv/spec/{folder}")) else { return };
    let files = std::fs::read_dir(folder).unwrap().map(Result::unwrap);
    let files = files.filter(|file| file.file_name().to_string_lossy().contains(kind));
    let cases: Vec<Value> =
        files.map(|file| serde_json::from_slice(&std::fs::read(file.path()).unwrap()).unwrap()).collect();
    assert!(!cases.is_empty());
    let failed: BTreeSet<_> =
        cases.iter().filter(|case| !passes(case)).map(|case| case["Name"].as_str().unwrap()).collect();
    assert_eq!(failed, differing.iter().flat_map(|(_, names)| names.iter().copied()).collect());
}

fn seats(member: &Value) -> Seats {
    let id = |one: &Value| OperatorId::new(one["OperatorID"].as_u64().unwrap()).unwrap();
    let key_of = |wanted| {
        items(&member["Committee"]).find(|one| id(one) == wanted)?["SSVOperatorPubKey"].as_str()?.parse().ok()
    };
    Seats::new(OperatorSet::new(items(&member["Committee"]).map(id).collect()).unwrap(), key_of)
}

fn envelope(message: &Value) -> Option<Envelope> {
    let content = message.get("SSVMessage").filter(|content| !content.is_null())?;
    Some(Envelope {
        signatures: few(items(&message["Signatures"]).map(base64)),
        signers: few(items(&message["OperatorIDs"]).map(|id| id.as_u64().unwrap())),
        content: Content {
            kind: content["MsgType"].as_u64()?,
            address: bytes(&content["MsgID"]),
            data: base64(&content["Data"]),
        },
        value: base64(&message["FullData"]),
    })
}

fn ballot(message: &Value) -> Option<Ballot> {
    Ballot::from_ssz_bytes(&envelope(message)?.content.data).ok()
}

fn decode(message: &Value, quorum: usize) -> Option<(Envelope, Address, Body)> {
    let envelope = Envelope::read(&envelope(message)?.as_ssz_bytes()).ok()?;
    let address = Address::read(&envelope.content.address)?;
    Body::read(&envelope, &address, quorum).ok().map(|body| (envelope, address, body))
}

/// Consensus of the first operator, with all that it has sent and decided.
struct Instance {
    seats: Seats,
    consensus: Consensus,
    sent: Vec<(Content, Vec<u8>)>,
    decided: Vec<Vec<u8>>,
}

impl Instance {
    /// In the cases, the first operator leads every round, except at the height 10. Here it leads `round`.
    fn start(member: &Value, address: &Value, (height, round): (u64, u64), value: &Value) -> Self {
        let (seats, address) = (seats(member), Address::read(&base64(address).try_into().unwrap()).unwrap());
        let me = OperatorId::new(member["OperatorID"].as_u64().unwrap()).unwrap();
        let (count, leader) = (u64::from(seats.count()), u64::from(height == 10));
        let first = Slot::new(leader + count - (round.max(1) - 1) % count);
        let config = seats.config(seats.position(me).unwrap(), first);
        let mut consensus = Consensus::with_leaders(address, Slot::new(height), me, config);
        consensus.start(Some(base64(value)));
        Self { seats, consensus, sent: Vec::new(), decided: Vec::new() }
    }

    /// Reaches the state before a case.
    fn before(case: &Value) -> Self {
        let (state, value) = (&case["Pre"]["State"], &case["Pre"]["StartValue"]);
        let accepted = &state["ProposalAcceptedForCurrentRound"]["SignedMessage"];
        let led = items(&case["InputMessages"])
            .filter_map(ballot)
            .filter(|ballot| matches!(ballot.kind, 0 | 3))
            .last();
        let round = led.or_else(|| ballot(accepted)).map_or(1, |ballot| ballot.round);
        let mut instance = Self::start(
            &state["CommitteeMember"],
            &state["ID"],
            (state["Height"].as_u64().unwrap(), round),
            value,
        );
        (1..state["Round"].as_u64().unwrap()).for_each(|_| drop(instance.consensus.time_out()));
        instance.receive(accepted);
        instance.sent.clear();
        instance
    }

    fn receive(&mut self, message: &Value) {
        let message = decode(message, self.seats.quorum())
            .and_then(|read| Authentic::verify(read, |id| self.seats.key(id)));
        let mut steps =
            message.map(|message| self.consensus.receive(&self.seats, &message)).unwrap_or_default();
        steps
            .extend(self.consensus.proposal().and_then(|(_, value)| self.consensus.support(*value != INVALID)));
        self.take(steps);
    }

    fn take(&mut self, steps: Vec<Step>) {
        for step in steps {
            match step {
                Step::Send(draft) => {
                    let Envelope { content, value, .. } = draft.signed(Vec::new()).envelope().clone();
                    self.sent.push((content, value));
                }
                Step::Decided(_, value) => self.decided.push(value.to_vec()),
                Step::Publish(_) | Step::Began(_) => {}
            }
        }
    }

    fn has_sent_as_in(&self, case: &Value) -> bool {
        let expected: Vec<_> =
            items(&case["OutputMessages"]).filter_map(envelope).map(|one| (one.content, one.value)).collect();
        self.sent == expected
    }
}

#[test]
fn consensus_sends_the_published_answers() {
    let differing: [(_, &[_]); 2] = [
        ("one operator leads two rounds in a row", &["round change happy flow"]),
        ("Hearth drops an instance that it stops", &["force stop proposal message"]),
    ];
    check("qbft", "MsgProcessingSpecTest", &differing, |case| {
        let mut instance = Instance::before(case);
        items(&case["InputMessages"]).for_each(|message| instance.receive(message));
        instance.has_sent_as_in(case)
    });
}

#[test]
fn consensus_changes_its_round_as_published() {
    check("qbft", "timeout.SpecTest", &[], |case| {
        let mut instance = Instance::before(case);
        let steps = instance.consensus.time_out();
        instance.take(steps);
        instance.has_sent_as_in(case)
    });
}

#[test]
fn consensus_decides_as_published() {
    check("qbft", "ControllerSpecTest", &[], |case| {
        let (controller, mut instances) = (&case["Controller"], BTreeMap::new());
        items(&case["RunInstanceData"]).all(|run| {
            // Each duty has its own instance, which gets the messages that came before it.
            for (message, ballot) in
                items(&run["InputMessages"]).filter_map(|message| Some((message, ballot(message)?)))
            {
                let start = || {
                    Instance::start(
                        &controller["CommitteeMember"],
                        &controller["Identifier"],
                        (ballot.slot.get(), 1),
                        &run["InputValue"],
                    )
                };
                instances.entry(ballot.slot).or_insert_with(start).receive(message);
            }
            let decided: Vec<_> =
                instances.values_mut().flat_map(|instance| std::mem::take(&mut instance.decided)).collect();
            let expected = &run["ExpectedDecidedState"];
            expected["DecidedCnt"] == decided.len()
                && decided.iter().all(|value| *value == base64(&expected["DecidedVal"]))
        })
    });
}

#[test]
fn leaders_take_turns_as_published() {
    check("qbft", "RoundRobinSpecTest", &[], |case| {
        let (seats, numbers) =
            (seats(&case["Share"]), |name: &str| items(&case[name]).map(|number| number.as_u64().unwrap()));
        numbers("Heights").zip(numbers("Rounds")).zip(numbers("Proposers")).all(|((height, round), leader)| {
            let leader = seats.position(OperatorId::new(leader).unwrap()).unwrap();
            seats.config(leader, Slot::new(height)).leader(Round::new(round).unwrap()) == leader
        })
    });
}

#[test]
fn messages_are_valid_as_published() {
    let passes = |case: &Value| {
        let is_valid = items(&case["Messages"]).all(|message| decode(message, 2).is_some());
        let encoded = items(&case["Messages"]).zip(items(&case["EncodedMessages"]));
        is_valid == (case["ExpectedErrorCode"] == 0)
            && encoded
                .into_iter()
                .all(|(message, bytes)| envelope(message).unwrap().as_ssz_bytes() == base64(bytes))
    };
    let bare = ["rc prev prepared justifications", "round change data encoding", "round change prepared"];
    check(
        "qbft",
        "tests.MsgSpecTest",
        &[("they lack their value, so the rules for gossip refuse them", &bare)],
        passes,
    );
    check("types", "SignedSSVMessageTest", &[], |case| {
        let is_valid = |message| {
            envelope(message).is_some_and(|envelope| Envelope::read(&envelope.as_ssz_bytes()).is_ok())
        };
        items(&case["Messages"]).all(is_valid) == (case["ExpectedErrorCode"] == 0)
    });
}

#[test]
fn published_encodings_are_read_and_written_unchanged() {
    fn is_kept<T: Decode + Encode>(case: &Value) -> bool {
        T::from_ssz_bytes(&base64(&case["Data"])).is_ok_and(|read| read.as_ssz_bytes() == base64(&case["Data"]))
    }
    check("types", "ssvmsg.EncodingTest", &[], is_kept::<Content>);
    check("types", "partialsigmessage.EncodingTest", &[], is_kept::<Partials>);
    check("types", "validatorconsensusdata.EncodingTest", &[], is_kept::<DutyValue>);
}
