//! Simulation of infosync among four operators with a manual clock and encoded messages.

use std::collections::{BTreeMap, BTreeSet};

use hearth_crypto::k1::NodeKey;
use hearth_obol::infosync::{
    Alarm, BuilderVotes, Infosync, InfosyncResult, Input, Output, duty, own_topics,
};
use hearth_obol::wire::priority::{
    InvalidResult, PriorityCodec, PriorityRejection, SignedPreferences, UnusablePreferences,
    calculate, encode_result,
};
use hearth_obol::wire::{ConsensusCodec, DutyGater, proto_hash};
use hearth_obol_duties::ConsensusGuard;
use hearth_types::{OperatorIndex, Slot, Threshold, UnixMillis};
use rand_chacha::ChaCha20Rng;
use rand_chacha::rand_core::SeedableRng as _;

use crate::wire::support::{at, spec};

/// Last slot of an epoch.
const SLOT: u64 = 63;

struct World {
    now: UnixMillis,
    keys: Vec<NodeKey>,
    consensus: ConsensusCodec,
    priority: PriorityCodec,
    machines: Vec<Infosync>,
    guard: ConsensusGuard,
    /// Operators that are offline.
    offline: Vec<usize>,
    /// Operators that accept blocks of builders.
    on_builders: Vec<usize>,
    /// Operators that run Charon 2, with the timer that each lists.
    on_charon_2: BTreeMap<usize, &'static str>,
    alarms: BTreeMap<(UnixMillis, usize, Alarm), ()>,
    agreed: Vec<Vec<InfosyncResult>>,
}

fn operator(position: usize) -> OperatorIndex {
    OperatorIndex::new(u8::try_from(position).unwrap()).unwrap()
}

fn threshold() -> Threshold {
    Threshold::new(3, 4).unwrap()
}

/// The value that a leader with these lists proposes.
fn result_of(lists: &[&SignedPreferences]) -> Vec<u8> {
    let preferences = Vec::from_iter(lists.iter().map(|list| &list.preferences));
    encode_result(lists, &calculate(&preferences, threshold()).unwrap())
}

impl World {
    fn new() -> Self {
        let mut rng = ChaCha20Rng::seed_from_u64(6);
        let keys: Vec<NodeKey> = (0..4).map(|_| NodeKey::generate(&mut rng)).collect();
        let ids =
            keys.iter().enumerate().map(|(at, key)| (key.public(), format!("peer-{at}"))).collect();
        let priority = PriorityCodec::new(ids);
        let machine = |at| Infosync::new(operator(at), priority.clone(), threshold(), spec());
        let machines = (0..4).map(machine).collect();
        let guard = ConsensusGuard::default();
        Self {
            now: at(SLOT * 12_000),
            consensus: ConsensusCodec::new(keys.iter().map(NodeKey::public).collect()),
            priority,
            keys,
            machines,
            guard,
            offline: Vec::new(),
            on_builders: vec![3],
            on_charon_2: BTreeMap::new(),
            alarms: BTreeMap::new(),
            agreed: vec![Vec::new(); 4],
        }
    }

    fn list(&self, position: usize) -> SignedPreferences {
        let mut topics = own_topics(self.on_builders.contains(&position));
        if position == 3 {
            // Another program with an additional version.
            topics[0].priorities.insert(0, "v1.12".into());
        }
        if let Some(timer) = self.on_charon_2.get(&position) {
            topics.retain(|topic| topic.name != "proposal");
            topics.last_mut().unwrap().priorities = vec![(*timer).to_owned()];
        }
        self.priority.sign(
            operator(position),
            (duty(Slot::new(SLOT)), topics),
            &self.keys[position],
        )
    }

    fn begin(&mut self, position: usize) {
        let own = self.list(position);
        self.step(position, Input::Begin(own.clone()));
        // Sends a request to all peers. They store the list, and those that have started respond.
        for other in (0..4).filter(|other| *other != position) {
            if self.offline.contains(&other) || self.offline.contains(&position) {
                continue;
            }
            let heard = self.priority.decode(operator(position), &own.bytes).unwrap();
            self.step(other, Input::PreferencesReceived(heard));
            if let Some(answer) = self.machines[other].own_preferences(Slot::new(SLOT)).cloned() {
                let answer = self.priority.decode(operator(other), &answer.bytes).unwrap();
                self.step(position, Input::PreferencesReceived(answer));
            }
        }
    }

    fn step(&mut self, position: usize, input: Input) {
        for output in self.machines[position].step(self.now, input) {
            match output {
                Output::SetAlarm { at, alarm } => {
                    self.alarms.insert((at, position, alarm), ());
                }
                Output::Agreed(agreed) => self.agreed[position].push(agreed),
                Output::Ignored(reason) => panic!("{reason}"),
                Output::Broadcast(draft) => {
                    let checked_draft = self
                        .guard
                        .check(&hearth_testkit::chain_spec(hearth_types::ForkName::Fulu, 32), draft)
                        .unwrap();
                    let (bytes, own) =
                        self.consensus.encode(&checked_draft, &self.keys[position]).unwrap();
                    let via = operator(position);
                    self.step(position, Input::Consensus { via, message: own.into_inner() });
                    for other in (0..4).filter(|other| *other != position) {
                        if self.offline.contains(&other) || self.offline.contains(&position) {
                            continue;
                        }
                        let spec = spec();
                        let gate = DutyGater::new(&spec, self.now);
                        let message = self.consensus.decode(&bytes, &gate).unwrap().into_inner();
                        self.step(other, Input::Consensus { via, message });
                    }
                }
            }
        }
    }

    /// Advances the clock to this time in the slot, in milliseconds.
    fn run_to(&mut self, after_ms: u64) {
        let until = at(SLOT * 12_000 + after_ms);
        while let Some(entry) = self.alarms.first_entry().filter(|entry| entry.key().0 <= until) {
            let ((at, position, alarm), ()) = entry.remove_entry();
            self.now = self.now.max(at);
            self.step(position, Input::Alarm(alarm));
        }
        self.now = until;
    }

    fn names(agreed: &InfosyncResult, topic: &str) -> Vec<String> {
        let found = agreed.topics.iter().find(|result| result.name == topic).unwrap();
        found.priorities.iter().map(|(name, _)| name.clone()).collect()
    }
}

#[test]
fn cluster_agrees_once_all_preferences_have_arrived() {
    let mut world = World::new();
    (0..4).for_each(|position| world.begin(position));
    let first = world.agreed[0][0].topics.clone();
    for agreed in &world.agreed {
        assert_eq!(agreed.len(), 1);
        assert_eq!(agreed[0].topics, first);
        assert_eq!(agreed[0].heard.len(), 4);
    }
    let agreed = &world.agreed[0][0];
    assert_eq!(World::names(agreed, "version").first().map(String::as_str), Some("v1.11"));
    assert_eq!(World::names(agreed, "proposal"), ["full"]);
    assert_eq!(World::names(agreed, "protocol")[0], "/charon/consensus/qbft/2.0.0");
    assert_eq!(
        World::names(agreed, "protocol")[1..4],
        ["/charon/parsigex/2.0.0", "/charon/payloadex/1.0.0", "/charon/payloadex/request/1.0.0"]
    );
    assert_eq!(agreed.proposer_timer(), Some("eager_dlinear/1.5s"));
}

#[test]
fn builder_blocks_need_enough_operators() {
    for (on_builders, taken) in
        [(vec![], false), (vec![1, 3], false), (vec![0, 1, 2], true), (vec![0, 1, 2, 3], true)]
    {
        let mut world = World::new();
        world.on_builders.clone_from(&on_builders);
        (0..4).for_each(|position| world.begin(position));
        let agreed = &world.agreed[0][0];
        assert_eq!(World::names(agreed, "proposal").contains(&"builder".into()), taken);

        // An operator that sends the topic counts by that alone.
        let everyone = (0..4).map(operator).collect();
        for is_gloas in [false, true] {
            let has_support = agreed.builders.reach(threshold(), is_gloas, &everyone);
            assert_eq!(has_support, taken, "{on_builders:?}");
        }
    }
}

#[test]
fn charon_2_accepts_builders_by_its_peerinfo_before_gloas_and_always_after() {
    for (on_builders, on_charon_2, with_builder_api, before, after) in [
        (vec![0], vec![1, 2, 3], vec![1, 2, 3], true, true),
        (vec![0], vec![1, 2, 3], vec![1, 2], true, true),
        (vec![0], vec![1, 2, 3], vec![1], false, true),
        (vec![0, 1], vec![2, 3], vec![1], false, true),
        (vec![0], vec![3], vec![3], false, false),
    ] {
        let mut world = World::new();
        world.on_builders = on_builders;
        world.on_charon_2 = on_charon_2.iter().map(|at| (*at, "eager_dlinear/1.5s")).collect();
        (0..4).for_each(|position| world.begin(position));

        let agreed = &world.agreed[0][0];
        assert!(!World::names(agreed, "proposal").contains(&"builder".into()));
        let with_builder_api = BTreeSet::from_iter(with_builder_api.into_iter().map(operator));
        let reach = |is_gloas| agreed.builders.reach(threshold(), is_gloas, &with_builder_api);
        assert_eq!([reach(false), reach(true)], [before, after], "{on_charon_2:?}");
    }
}

#[test]
fn timer_needs_a_threshold_of_operators() {
    const LINEAR: &str = "linear/1.5s/300ms";
    for (linear, expected) in [(1, Some("eager_dlinear/1.5s")), (2, None), (3, Some(LINEAR))] {
        let mut world = World::new();
        world.on_charon_2 = (1..=linear).map(|at| (at, LINEAR)).collect();
        (0..4).for_each(|position| world.begin(position));
        assert_eq!(world.agreed[0][0].proposer_timer(), expected, "{linear} list it");
    }
}

#[test]
fn result_must_follow_from_signed_lists_of_this_infosync() {
    let world = World::new();
    let this = duty(Slot::new(SLOT));
    let earlier = duty(Slot::new(SLOT - 32));
    let [one, two, three] = [0, 1, 2].map(|position| world.list(position));
    let replayed = world.priority.sign(operator(0), (earlier, own_topics(true)), &world.keys[0]);
    let forged = world.priority.sign(operator(2), (this, own_topics(true)), &world.keys[0]);
    let stranger = world.priority.sign(operator(9), (this, own_topics(true)), &world.keys[0]);

    let verify = |value: &[u8]| world.priority.verify_result(this, value, threshold());
    let topics = verify(&result_of(&[&one, &two, &three])).unwrap().topics;
    let reordered = Vec::from_iter(topics.iter().rev().cloned());
    let twice = UnusablePreferences::Peer("peer-0".into());
    for (value, expected) in [
        (vec![0xff], PriorityRejection::Undecodable.into()),
        (encode_result(&[], &topics), UnusablePreferences::Nothing.into()),
        (encode_result(&[&one, &one, &two], &topics), twice.into()),
        (encode_result(&[&one; 5], &topics), InvalidResult::Stranger),
        (encode_result(&[&one, &two], &topics), InvalidResult::Miscalculated),
        (encode_result(&[&one, &two, &three], &reordered), InvalidResult::Miscalculated),
        (encode_result(&[&one, &two, &three], &topics[1..]), InvalidResult::Miscalculated),
        (result_of(&[&one, &two, &forged]), PriorityRejection::Signature.into()),
        (result_of(&[&one, &two, &stranger]), InvalidResult::Stranger),
        (result_of(&[&replayed]), InvalidResult::OtherDuty(earlier)),
    ] {
        assert_eq!(verify(&value), Err(expected));
    }
}

#[test]
fn results_of_mixed_clusters_match_the_vectors() {
    let vectors = |name| hearth_testkit::vector_json(&format!("obol-v2/derived/{name}.json"));
    let Some((cluster, infosync)) = vectors("cluster").zip(vectors("infosync")) else { return };
    let from_hex = |text: &serde_json::Value| hex::decode(text.as_str().unwrap()).unwrap();
    let with_peer_id = |operator: &serde_json::Value| {
        let key = NodeKey::from_bytes(&hearth_testkit::bytes(&operator["node_key"])).unwrap();
        (key.public(), operator["peer_id"].as_str().unwrap().to_owned())
    };
    let operators = cluster["operators"].as_array().unwrap();
    let codec = PriorityCodec::new(operators.iter().map(with_peer_id).collect());

    for case in infosync["cases"].as_array().unwrap() {
        let name = &case["name"];
        let slot = Slot::new(case["slot"].as_u64().unwrap());
        let messages = case["messages"].as_array().unwrap().iter().enumerate();
        let lists = Vec::from_iter(
            messages.map(|(at, message)| codec.decode(operator(at), &from_hex(message)).unwrap()),
        );

        let value = result_of(&Vec::from_iter(&lists));
        assert_eq!(value, from_hex(&case["value"]), "{name}");
        assert_eq!(proto_hash(&value), hearth_testkit::bytes(&case["value_hash"]), "{name}");

        let verified = codec.verify_result(duty(slot), &value, threshold()).unwrap();
        let topics = verified.topics.iter().map(|topic| (&topic.name, &topic.priorities));
        assert_eq!(serde_json::json!(BTreeMap::from_iter(topics)), case["topics"], "{name}");

        let builders = BuilderVotes::count(&verified.lists);
        assert!(builders.reach(threshold(), true, &BTreeSet::new()), "{name}");
        assert!(!builders.reach(threshold(), false, &BTreeSet::new()), "{name}");
    }
}

#[test]
fn missing_peer_is_skipped_after_six_seconds() {
    for offline in 0..4 {
        let mut world = World::new();
        world.offline = vec![offline];
        let others: Vec<usize> = (0..4).filter(|position| *position != offline).collect();
        others.iter().for_each(|position| world.begin(*position));
        world.run_to(5_999);
        assert!(world.agreed.iter().all(Vec::is_empty));
        // Rounds count from the start of the slot, so the first six are over immediately.
        world.run_to(12_900);
        for position in &others {
            let agreed = &world.agreed[*position];
            assert_eq!(agreed.len(), 1, "{offline} is offline, {position} waits");
            assert_eq!(agreed[0].heard.len(), 3);
            assert_eq!(World::names(&agreed[0], "proposal"), ["full"]);
        }
    }
}

#[test]
fn two_of_four_operators_cannot_agree() {
    let mut world = World::new();
    world.offline = vec![2, 3];
    world.begin(0);
    world.begin(1);
    world.run_to(13_100);
    assert!(world.agreed.iter().all(Vec::is_empty));
    assert!(world.machines[0].own_preferences(Slot::new(SLOT)).is_none(), "the slot is over");
}

#[test]
fn late_operator_joins_the_decision() {
    let mut world = World::new();
    (0..3).for_each(|position| world.begin(position));
    // The late operator would lead the seventh round.
    world.run_to(9_500);
    assert_eq!(world.agreed[0].len(), 1, "three were enough");
    assert!(world.agreed[3].is_empty());
    world.begin(3);
    assert_eq!(world.agreed[3].len(), 1, "the messages of the others were stored");
    assert_eq!(world.agreed[3][0].topics, world.agreed[0][0].topics);
}

#[test]
fn lists_of_other_slots_duties_or_ourselves_are_ignored() {
    let mut world = World::new();
    let key = &world.keys[1];
    for (slot, kind) in [
        (SLOT + 2, hearth_types::DutyKind::InfoSync),
        (SLOT - 2, hearth_types::DutyKind::InfoSync),
        (SLOT, hearth_types::DutyKind::Attester),
    ] {
        let duty = hearth_types::Duty { slot: Slot::new(slot), kind };
        let list = world.priority.sign(operator(1), (duty, own_topics(false)), key);
        assert!(world.machines[0].step(world.now, Input::PreferencesReceived(list)).is_empty());
    }
    let own = world.list(0);
    assert!(world.machines[0].step(world.now, Input::PreferencesReceived(own)).is_empty());
    assert!(world.machines[0].own_preferences(Slot::new(SLOT)).is_none());
    // A repeated list counts once.
    let other = world.list(1);
    for _ in 0..4 {
        let _ = world.machines[0].step(world.now, Input::PreferencesReceived(other.clone()));
    }
    world.begin(0);
    assert!(world.agreed[0].is_empty());
}

#[test]
fn invalid_list_is_ignored_like_an_offline_peer() {
    let mut world = World::new();
    let mut topics = own_topics(false);
    topics.push(topics[0].clone());
    let twice = world.priority.sign(operator(3), (duty(Slot::new(SLOT)), topics), &world.keys[3]);
    world.offline = vec![3];
    (0..3).for_each(|position| world.begin(position));
    world.step(0, Input::PreferencesReceived(twice));
    world.run_to(12_900);
    assert_eq!(world.agreed[0].len(), 1);
    assert_eq!(world.agreed[0][0].heard.len(), 3);
}
