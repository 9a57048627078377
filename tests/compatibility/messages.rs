//! Messages between nodes. Each is written, and read back as what was written.
//!
//! `tests/recorded/messages.txt` has the same bytes. The vectors of `hearth-obol` have the kinds
//! that are missing here.
//!
//! For messages that Charon also sends, this proves the format as well: Python code written from
//! `docs/protocol` alone gives the same bytes. Where they contain random keys, it accepts the
//! proofs and opens the shares.

use std::collections::BTreeMap;
use std::sync::Arc;

use hearth_crypto::k1::NodeKey;
use hearth_crypto::{PublicKey, SecretKey};
use hearth_dkg::frost::{FrostParams, RoundOne};
use hearth_dkg::pedersen::{Bundle, JustificationBundle, Run, Session, Step};
use hearth_duties::{DutyMessage, Proof, Round};
use hearth_lobby::{
    Check, CheckKind, ClusterTerms, Invite, Kind, OrganizerReply, Outcome, ParticipantStatus,
    Refusal, Report, SeatSecret, SeatState,
};
use hearth_obol::ceremony::broadcast::{self, Content, Topic as Broadcast};
use hearth_obol::ceremony::{frost, pedersen, signatures, sync};
use hearth_obol::enr::Enr;
use hearth_obol::wire::duplicate_instance::{InstanceId, Presence};
use hearth_obol::wire::fee_recipient::FeeRecipientVotes;
use hearth_obol::wire::priority::{PriorityCodec, calculate, decode_result, encode_result};
use hearth_obol::wire::signing_history::{
    SigningHistoryQuery, SigningHistoryReply, encode_decision, encode_peer_signatures,
    read_decision, read_peer_signatures,
};
use hearth_obol::wire::value::from_priority_result;
use hearth_obol::wire::{ConsensusCodec, DutyGater, ObolProtocol, PeerInfo, partial};
use hearth_obol_duties::{
    AgreedAttestation, AgreedValue, CheckedDraft, Cluster, ClusterValidator, ConsensusDraft,
    ConsensusGuard, DecisionProof, Digest, DutyProtocol as _, Partial, PartialSet, PeerSignature,
    Value,
};
use hearth_qbft::{MessageKind, UnsignedMessage, Vote, VoteWithProof};
use hearth_testkit::operator;
use hearth_types::{
    AggregateAndProof, AggregatedAttestation, AttestationData, AttesterDuty, BlockHeader,
    ChainSpec, Checkpoint, CommitteeIndex, ContributionAndProof, Duty, DutyKind, Epoch,
    ExecutionAddress, ForkName, ForkSchedule, ForkVersion, LockHash, PayloadStatus, Proposal,
    ProposerPreferences, Root, ScheduledFork, SignatureBytes, SigningRoot, Slot, SyncContribution,
    Threshold, UnixMillis, ValidatorIndex, ValidatorPubkey, ValidatorRegistration, VoluntaryExit,
    Voters, unsigned_attestation,
};
use prost::Message as _;
use rand_chacha::ChaCha20Rng;
use rand_chacha::rand_core::SeedableRng as _;

pub(crate) const GENESIS_MS: u64 = 1_700_000_000_000;
pub(crate) const SLOT: Slot = Slot::new(100);
pub(crate) const LOCK: LockHash = LockHash::new([0x10; 32]);

/// Messages by name, as they are sent.
pub(crate) type All = BTreeMap<String, Vec<u8>>;

/// Writes all messages. Panics if one is read back as something else.
///
/// Messages that say more since then are written from what is read of the recorded ones.
pub(crate) fn messages(recorded: &All) -> All {
    let mut all = BTreeMap::new();
    consensus(&mut all);
    partials(&mut all);
    between_nodes(recorded, &mut all);
    histories(&mut all);
    ceremony(&mut all);
    pedersen_ceremony(&mut all);
    lobby(recorded, &mut all);
    all
}

/// Fulu from genesis on, with the slots of mainnet.
fn spec() -> ChainSpec {
    let fork = ScheduledFork {
        name: ForkName::Fulu,
        epoch: Epoch::new(0),
        version: ForkVersion::new([6; 4]),
    };
    let forks = ForkSchedule::new(vec![fork], Epoch::FAR_FUTURE).unwrap();
    ChainSpec::new(UnixMillis::new(GENESIS_MS), Root::new([0x20; 32]), 12_000, 32, forks).unwrap()
}

pub(crate) fn node_key(operator: u8) -> NodeKey {
    NodeKey::from_bytes(&[operator + 1; 32]).unwrap()
}

fn secret(number: u8) -> SecretKey {
    SecretKey::from_bytes(&[number; 32]).unwrap()
}

fn signature(number: u8) -> SignatureBytes {
    secret(number).sign(&SigningRoot::new([0x30; 32])).to_bytes()
}

fn validator(number: u8) -> ValidatorPubkey {
    ValidatorPubkey::new(secret(0x40 + number).public_key().to_bytes())
}

/// Two validators, whose shares have the keys 1 to 4 and 5 to 8.
fn cluster() -> Cluster {
    let with_shares = |number: u8| {
        let shares = (1..=4).map(|share| secret(4 * number + share).public_key()).collect();
        (validator(number), ClusterValidator::new(secret(0x40 + number).public_key(), shares))
    };
    Cluster {
        me: operator(0),
        operators: 4,
        threshold: Threshold::new(3, 4).unwrap(),
        validators: [0, 1].map(with_shares).into_iter().collect(),
    }
}

fn attestation_data() -> AttestationData {
    let checkpoint =
        |epoch, byte| Checkpoint { epoch: Epoch::new(epoch), root: Root::new([byte; 32]) };
    AttestationData {
        slot: SLOT,
        index: CommitteeIndex::new(0),
        beacon_block_root: Root::new([0x51; 32]),
        source: checkpoint(2, 0x52),
        target: checkpoint(3, 0x53),
    }
}

fn proposal(blinded: bool) -> Arc<Proposal> {
    let spec = spec();
    let header = BlockHeader {
        slot: SLOT,
        proposer_index: ValidatorIndex::new(7),
        parent_root: Root::new([0x61; 32]),
        state_root: Root::new([0x62; 32]),
        body_root: Root::new([0; 32]),
    };
    let bytes = Proposal::minimal_bytes(&spec, &header, ExecutionAddress::new([0x63; 20]), blinded);
    Arc::new(Proposal::read(&spec, ForkName::Fulu, blinded, bytes).unwrap())
}

fn aggregate() -> AggregatedAttestation {
    AggregatedAttestation {
        aggregation_bits: Voters::new(vec![0xff, 0x01]),
        data: attestation_data(),
        signature: signature(9),
        committee_bits: Voters::new(vec![8, 0, 0, 0, 0, 0, 0, 0]),
    }
}

fn contribution() -> SyncContribution {
    SyncContribution {
        slot: SLOT,
        beacon_block_root: Root::new([0x51; 32]),
        subcommittee_index: 2,
        aggregation_bits: Voters::new(vec![0x0f; 16]),
        signature: signature(9),
    }
}

fn attestations() -> AgreedValue {
    let of = |number: u8| {
        let duty = AttesterDuty {
            pubkey: validator(number),
            slot: SLOT,
            validator_index: ValidatorIndex::new(7 + u64::from(number)),
            committee_index: CommitteeIndex::new(3),
            committee_length: 128,
            committees_at_slot: 64,
            position_in_committee: 5,
        };
        (validator(number), AgreedAttestation { data: attestation_data(), duty })
    };
    AgreedValue::Attestations([0, 1].map(of).into())
}

/// A draft that may be sent.
pub(crate) fn checked(draft: ConsensusDraft) -> CheckedDraft {
    let mut guard = ConsensusGuard::default();
    guard.check(&hearth_testkit::chain_spec(hearth_types::ForkName::Fulu, 32), draft).unwrap()
}

/// The votes of operators 1 to 3, each as a message of its own.
fn votes(
    duty: Duty,
    kind: MessageKind,
    value: &Value,
) -> Vec<(Vec<u8>, VoteWithProof<Digest, Proof>)> {
    (0..3)
        .map(|author| {
            let vote = Vote {
                kind,
                from: operator(author),
                round: Round::FIRST,
                value: Some(value.digest),
                prepared_round: None,
                prepared_value: None,
            };
            send(duty, vote, Vec::new(), value, author)
        })
        .collect()
}

/// A message as its author sends it. The others read the same.
fn send(
    duty: Duty,
    vote: Vote<Digest>,
    justification: Vec<VoteWithProof<Digest, Proof>>,
    value: &Value,
    author: u8,
) -> (Vec<u8>, VoteWithProof<Digest, Proof>) {
    let codec = ConsensusCodec::new((0..4).map(|operator| node_key(operator).public()).collect());
    let draft = UnsignedMessage { vote, justification: justification.clone() };
    let draft = ConsensusDraft { duty, draft, values: vec![value.clone()] };
    let (bytes, own) = codec.encode(&checked(draft), &node_key(author)).unwrap();
    let spec = spec();
    let gater = DutyGater::new(&spec, spec.slot_start(duty.slot));
    let read = codec.decode(&bytes, &gater).unwrap().into_inner();
    assert_eq!(
        (read.duty, read.message.signed.vote, &read.values),
        (duty, vote, &vec![value.clone()])
    );
    assert_eq!(read.message.justification, justification);
    (bytes, own.into_inner().message.signed)
}

fn consensus(all: &mut All) {
    let spec = spec();
    let protocol = ObolProtocol::default();
    for (name, kind, agreed) in [
        ("attester", DutyKind::Attester, attestations()),
        ("proposer", DutyKind::Proposer, AgreedValue::Block(validator(0), proposal(true))),
        (
            "aggregator",
            DutyKind::Aggregator,
            AgreedValue::Aggregates([(validator(0), aggregate())].into()),
        ),
        (
            "sync_contribution",
            DutyKind::SyncContribution,
            AgreedValue::Contributions([(validator(0), vec![contribution()])].into()),
        ),
    ] {
        let duty = Duty { slot: SLOT, kind };
        let value = protocol.encode_value(&spec, &agreed);
        assert_eq!(protocol.decode_value(&spec, duty, &value), Ok(agreed), "{name}");
        let [(proposed, _), ..] = &votes(duty, MessageKind::PrePrepare, &value)[..] else {
            unreachable!()
        };
        all.insert(format!("consensus/pre_prepare/{name}"), proposed.clone());
    }
    let duty = Duty { slot: SLOT, kind: DutyKind::Attester };
    let value = protocol.encode_value(&spec, &attestations());
    for (name, kind) in [("prepare", MessageKind::Prepare), ("commit", MessageKind::Commit)] {
        all.insert(format!("consensus/{name}"), votes(duty, kind, &value)[1].0.clone());
    }
    let commits: Vec<_> =
        votes(duty, MessageKind::Commit, &value).into_iter().map(|(_, vote)| vote).collect();
    let decided = Vote { kind: MessageKind::Decided, from: operator(3), ..commits[0].vote };
    all.insert("consensus/decided".into(), send(duty, decided, commits, &value, 3).0);
}

fn partials(all: &mut All) {
    let validator_index = ValidatorIndex::new(7);
    let aggregated = AggregateAndProof {
        aggregator_index: validator_index,
        aggregate: aggregate(),
        selection_proof: signature(8),
    };
    let contributed = ContributionAndProof {
        aggregator_index: validator_index,
        contribution: contribution(),
        selection_proof: signature(8),
    };
    let registration = ValidatorRegistration {
        fee_recipient: ExecutionAddress::new([0x63; 20]),
        gas_limit: 60_000_000,
        timestamp_s: 1_700_000_000,
        pubkey: validator(0),
    };
    let preferences = ProposerPreferences {
        dependent_root: Root::new([0x64; 32]),
        proposal_slot: SLOT,
        validator_index,
        fee_recipient: ExecutionAddress::new([0x63; 20]),
        target_gas_limit: 60_000_000,
    };
    let status = PayloadStatus {
        beacon_block_root: Root::new([0x51; 32]),
        slot: SLOT,
        payload_present: true,
        blob_data_available: false,
    };
    let beacon_block_root = Root::new([0x51; 32]);
    for (kind, message) in [
        (DutyKind::Proposer, DutyMessage::Block(proposal(true))),
        (DutyKind::Randao, DutyMessage::Randao { epoch: Epoch::new(3) }),
        (
            DutyKind::Exit,
            DutyMessage::Exit(VoluntaryExit { epoch: Epoch::new(3), validator_index }),
        ),
        (DutyKind::BuilderRegistration, DutyMessage::Registration(registration)),
        (DutyKind::PrepareAggregator, DutyMessage::Selection { slot: SLOT, validator_index }),
        (DutyKind::Aggregator, DutyMessage::Aggregate(Arc::new(aggregated))),
        (
            DutyKind::SyncMessage,
            DutyMessage::SyncMessage { slot: SLOT, beacon_block_root, validator_index },
        ),
        (
            DutyKind::PrepareSyncContribution,
            DutyMessage::SyncSelection { slot: SLOT, subcommittee_index: 2, validator_index },
        ),
        (DutyKind::SyncContribution, DutyMessage::Contribution(Arc::new(contributed))),
        (DutyKind::Payload, DutyMessage::Payload { slot: SLOT, root: Root::new([0x65; 32]) }),
        (DutyKind::PayloadAttestation, DutyMessage::PayloadAttestation { status, validator_index }),
        (DutyKind::ProposerPreferences, DutyMessage::Preferences(preferences)),
    ] {
        let duty = Duty { slot: SLOT, kind };
        let partial = Partial {
            validator: validator(0),
            share: operator(1).share(),
            message,
            signature: signature(2),
        };
        let set = PartialSet { duty, partials: vec![partial] };
        let spec = spec();
        let bytes = partial::encode(&spec, &set).unwrap();
        let gater = DutyGater::new(&spec, spec.slot_start(SLOT));
        assert_eq!(partial::decode(&bytes, &cluster(), &gater), Ok(set), "{}", kind.name());
        all.insert(format!("partial/{}", kind.name()), bytes);
    }
}

/// Whether a node drops these partial signatures as those of another version.
pub(crate) fn is_dropped_without_blame(bytes: &[u8]) -> bool {
    let spec = spec();
    let gater = DutyGater::new(&spec, spec.slot_start(SLOT));
    partial::decode(bytes, &cluster(), &gater).is_err_and(|rejection| rejection.is_innocent())
}

fn between_nodes(recorded: &All, all: &mut All) {
    let instance = InstanceId { started: UnixMillis::new(GENESIS_MS), number: [0x70; 16] };
    let presence = Presence { instance, said: UnixMillis::new(GENESIS_MS + 5_000) };
    let statement = presence.sign(LOCK, &node_key(0));
    assert_eq!(Presence::read(&statement, LOCK, &node_key(0).public()), Some(presence));
    let info = PeerInfo {
        version: "v1.11.0-hearth.0.1.0".into(),
        client: "hearth".into(),
        git_hash: "unknown".into(),
        lock_hash: Some(LOCK),
        sent_at: UnixMillis::new(GENESIS_MS + 5_250),
        started_at: UnixMillis::new(GENESIS_MS),
        builder_api: true,
        nickname: "Maya".into(),
        presence: statement.clone(),
        duplicate_instance: statement,
        chain: None,
        peer_addresses: BTreeMap::new(),
        latest_fork: 0,
        has_current_forms: false,
        proposer_config_hash: None,
        idle: None,
    };
    assert_eq!(PeerInfo::decode(&info.encode()), Ok(info.clone()));
    all.insert("peerinfo".into(), info.encode());

    let ids = (0..4).map(|at| (node_key(at).public(), format!("peer {at}"))).collect();
    let codec = PriorityCodec::new(ids);
    let duty = Duty { slot: SLOT, kind: DutyKind::InfoSync };
    let topics =
        codec.decode(operator(0), &recorded["infosync/preferences"]).unwrap().preferences.topics;
    let lists: Vec<_> =
        (0..3).map(|at| codec.sign(operator(at), (duty, topics.clone()), &node_key(at))).collect();
    assert_eq!(codec.decode(operator(0), &lists[0].bytes).as_ref(), Ok(&lists[0]));
    all.insert("infosync/preferences".into(), lists[0].bytes.clone());
    let preferences: Vec<_> = lists.iter().map(|list| &list.preferences).collect();
    let common = calculate(&preferences, Threshold::new(3, 4).unwrap()).unwrap();
    let result = encode_result(&[&lists[0]], &common);
    assert_eq!(decode_result(&result), Ok(common));
    let [(proposed, _), ..] =
        &votes(duty, MessageKind::PrePrepare, &from_priority_result(result))[..]
    else {
        unreachable!()
    };
    all.insert("consensus/pre_prepare/info_sync".into(), proposed.clone());

    // Two operators want another address, then three, which is enough.
    let address = ExecutionAddress::new([0x71; 20]);
    for (name, agreed) in
        [("fee_recipient/proposed", None), ("fee_recipient/agreed", Some(address))]
    {
        let operators = (0..4).map(|at| node_key(at).public()).collect();
        let mut votes = FeeRecipientVotes::new(LOCK, operators, Threshold::new(3, 4).unwrap());
        assert_eq!(votes.receive(&recorded[name]), Ok(true));
        assert_eq!(votes.agreed(), agreed, "{name}");
        assert_eq!(
            votes.proposal().map(|proposal| proposal.fee_recipient),
            agreed.xor(Some(address)),
            "{name}"
        );
        all.insert(name.into(), votes.write());
    }
}

fn histories(all: &mut All) {
    let spec = spec();
    let cluster = cluster();
    let query = SigningHistoryQuery { after: 99 };
    assert_eq!(SigningHistoryQuery::decode(&*query.encode_to_vec()), Ok(query));
    all.insert("signing_history/query".into(), query.encode_to_vec());

    // Operator 2 signed with its shares of both validators.
    let root = unsigned_attestation(&spec, &attestation_data()).unwrap().root;
    let of_share = |number: u8| (validator(number), secret(4 * number + 2).sign(&root).to_bytes());
    let message = DutyMessage::Attestation {
        data: attestation_data(),
        committee_index: CommitteeIndex::new(3),
        validator_index: ValidatorIndex::new(7),
    };
    let duty = Duty { slot: SLOT, kind: DutyKind::Attester };
    let signed = PeerSignature {
        duty,
        share: operator(1).share(),
        message,
        signatures: [0, 1].map(of_share).to_vec(),
    };
    let seen = encode_peer_signatures(&cluster, &[&signed]).unwrap();
    let recalled = read_peer_signatures(&seen, (&spec, &cluster, operator(1).share())).unwrap();
    assert_eq!(recalled.len(), 2);

    let value = ObolProtocol::default().encode_value(&spec, &attestations());
    let commits =
        votes(duty, MessageKind::Commit, &value).into_iter().map(|(_, vote)| vote.proof).collect();
    let agreed = encode_decision(&DecisionProof { duty, commits, value });
    let codec = ConsensusCodec::new((0..4).map(|at| node_key(at).public()).collect());
    assert_eq!(read_decision(&agreed, (&spec, &cluster, &codec)).unwrap(), recalled);

    let reply =
        SigningHistoryReply { watching: 3, seen: vec![seen], agreed: vec![agreed], certain: true };
    assert_eq!(SigningHistoryReply::decode(&*reply.encode_to_vec()).as_ref(), Ok(&reply));
    all.insert("signing_history/reply".into(), reply.encode_to_vec());
}

fn ceremony(all: &mut All) {
    let params = |me: u8| {
        let threshold = Threshold::new(3, 4).unwrap();
        FrostParams { me: operator(me), operators: 4, threshold, validators: 2 }
    };
    let mut rounds: Vec<RoundOne> = (0..4)
        .map(|me| RoundOne::begin(params(me), &mut ChaCha20Rng::seed_from_u64(me.into())))
        .collect();
    let broadcasts: Vec<_> = (0..4)
        .map(|me| frost::encode_round1(&params(me), rounds[usize::from(me)].broadcasts()))
        .collect();
    for from in 1..4_u8 {
        let read = frost::decode_round1(
            &broadcasts[usize::from(from)],
            operator(from).share(),
            &params(0),
        )
        .unwrap();
        let shares = rounds[usize::from(from)].shares_for(operator(0));
        let shares = frost::encode_shares(&params(from), operator(0).share(), shares);
        let shares = frost::decode_shares(&shares, operator(from).share(), &params(0)).unwrap();
        rounds[0].receive_broadcasts(operator(from), read).unwrap();
        rounds[0].receive_shares(operator(from), shares).unwrap();
    }
    let broadcasts = rounds.swap_remove(0).finish().unwrap().broadcasts();
    let bytes = frost::encode_round2(&params(0), &broadcasts);
    assert_eq!(frost::decode_round2(&bytes, operator(0).share(), &params(1)), Ok(broadcasts));
    all.insert("dkg/frost/round2".into(), bytes);

    let topic = Broadcast::NodeSignature;
    let digest = [0x80; 32];
    let signed = node_key(1).sign(&digest);
    let key = node_key(1).public();
    let response = broadcast::encode_response(topic, &signed);
    assert_eq!(
        broadcast::decode_response(&response, topic, &digest, (operator(1), &key)),
        Ok(signed)
    );
    all.insert("dkg/broadcast/response".into(), response);
    let content = Content::new(topic, signatures::encode_node_signature(operator(1), &signed));
    let request = broadcast::encode_request(&content);
    assert_eq!(broadcast::decode_request(&request, 1_024), Ok(content));
    all.insert("dkg/broadcast/request".into(), request);

    let moment = sync::Moment { seconds: 1_700_000_000, nanos: 5 };
    for (name, error) in [("answer", None), ("error", Some("another definition"))] {
        let answer = sync::encode_answer(moment, error);
        assert_eq!(sync::decode_answer(&answer), Ok(error.map(str::to_owned)));
        all.insert(format!("dkg/sync/{name}"), answer);
    }

    let validators = [validator(0), validator(1)];
    let partials: BTreeMap<_, _> = validators
        .into_iter()
        .zip([3, 4].map(|number| secret(number).sign(&SigningRoot::new([0x30; 32]))))
        .collect();
    for (name, purpose) in [
        ("lock", signatures::Purpose::Lock),
        ("registration", signatures::Purpose::Registration),
        ("deposit", signatures::Purpose::Deposit(1)),
    ] {
        let bytes = signatures::encode_partials(purpose, operator(1).share(), &partials);
        let read = signatures::decode_partials(&bytes, operator(1).share(), 2, |_| &validators);
        assert_eq!(read, Ok((purpose, partials.clone())));
        all.insert(format!("dkg/partials/{name}"), bytes);
    }
}

fn pedersen_ceremony(all: &mut All) {
    let id = Root::new([0x90; 32]);
    let most = pedersen::max_message_bytes(4);
    let keys: Vec<PublicKey> = (1..=4).map(|number| secret(number).public_key()).collect();
    let node_key = pedersen::encode_node_key(&id, &keys[0]);
    assert_eq!(pedersen::decode_node_key(&node_key, &id, most), Ok(keys[0]));
    all.insert("dkg/pedersen/node_key".into(), node_key);
    let share = pedersen::encode_public_share(&id, &keys[1]);
    assert_eq!(pedersen::decode_public_share(&share, &id, most), Ok(keys[1]));
    all.insert("dkg/pedersen/public_share".into(), share);

    let params = |me: u8| {
        let threshold = Threshold::new(3, 4).unwrap();
        FrostParams { me: operator(me), operators: 4, threshold, validators: 1 }
    };
    let begin = |me: u8| {
        let mut rng = ChaCha20Rng::seed_from_u64(me.into());
        Run::begin(params(me), secret(me + 1), keys.clone(), 0, &mut rng).unwrap()
    };
    let (mut runs, deals): (Vec<Run>, Vec<_>) = (0..4).map(begin).unzip();
    let bytes = pedersen::encode_deals(&deals[0]);
    match pedersen::decode_bundle(pedersen::DEALS_PROTOCOL, &bytes, operator(0), most) {
        Ok(Bundle::Deals(read)) => assert_eq!(read, deals[0]),
        other => panic!("{other:?}"),
    }
    all.insert("dkg/pedersen/deals".into(), bytes);

    deals[1..].iter().for_each(|bundle| runs[0].receive(Bundle::Deals(bundle.clone())));
    let Ok(Step::SendResponses(response)) = runs[0].step(true) else { panic!("no response") };
    let bytes = pedersen::encode_responses(&response);
    match pedersen::decode_bundle(pedersen::RESPONSES_PROTOCOL, &bytes, operator(0), most) {
        Ok(Bundle::Responses(read)) => assert_eq!(read, response),
        other => panic!("{other:?}"),
    }
    all.insert("dkg/pedersen/responses".into(), bytes);

    let session = Session::from_keys(&keys, 0);
    let unsigned = JustificationBundle {
        dealer: operator(0),
        shares: vec![(2, secret(5))],
        session,
        signature: deals[0].signature,
    };
    let justification =
        JustificationBundle { signature: secret(1).sign_message(&unsigned.hash()), ..unsigned };
    let bytes = pedersen::encode_justification(&justification);
    match pedersen::decode_bundle(pedersen::JUSTIFICATIONS_PROTOCOL, &bytes, operator(0), most) {
        Ok(Bundle::Justification(read)) => assert_eq!(pedersen::encode_justification(&read), bytes),
        other => panic!("{other:?}"),
    }
    all.insert("dkg/pedersen/justification".into(), bytes);
}

fn lobby(recorded: &All, all: &mut All) {
    let status = ParticipantStatus {
        nickname: "Maya".into(),
        version: "hearth 0.1.0".into(),
        addresses: vec!["192.0.2.1:3610".into()],
        agreed: Some([0xa0; 32]),
        ready: true,
        checks: vec![Check { kind: CheckKind::Clock, good: true, detail: "12 ms".into() }],
        last_ceremony: 1,
        outcome: Some(Outcome::Failed("operator 3 stopped".into())),
        connection: None,
    };
    let report = Report::decode(&recorded["lobby/report"]).unwrap();
    assert_eq!(report.record, Enr::create(&node_key(1)).text());
    assert_eq!((report.proof, &report.status, report.has), ([0xa1; 64], &status, Some([0xa0; 32])));
    assert_eq!((report.sent_ms, report.leaving), (GENESIS_MS, false));
    all.insert("lobby/report".into(), report.encode());

    let formed = ParticipantStatus { outcome: Some(Outcome::Formed([0xa2; 32])), ..status };
    let seats = [Kind::Organizer, Kind::Invited, Kind::Named].map(|kind| SeatState {
        kind,
        taken: true,
        here: false,
        status: formed.clone(),
    });
    let seated = OrganizerReply::Seated {
        seats: seats.to_vec(),
        hash: Some([0xa0; 32]),
        definition: Some("{}".into()),
        ceremony: 1,
        now_ms: GENESIS_MS,
        version: None,
        contributions: None,
        change: None,
        history: None,
    };
    for (name, reply) in
        [("seated", seated), ("refused", OrganizerReply::Refused(Refusal::Expired))]
    {
        assert_eq!(OrganizerReply::decode(&reply.encode()).as_ref(), Some(&reply));
        all.insert(format!("lobby/{name}"), reply.encode());
    }

    let terms = ClusterTerms {
        name: "family".into(),
        fork_version: [0x10, 0, 0x09, 0x10],
        operators: 4,
        threshold: 3,
        validators: 2,
        withdrawal: [0xa3; 20],
        fee_recipient: [0xa4; 20],
        compounding: true,
        split: None,
        shared: None,
    };
    let secret = SeatSecret::generate(&mut ChaCha20Rng::seed_from_u64(1));
    let organizer = node_key(0);
    let addresses = vec!["192.0.2.1:3610".to_owned()];
    let expires = UnixMillis::new(GENESIS_MS + 86_400_000);
    let invite =
        Invite::new(terms, (&organizer.public(), "Sam".into()), addresses, (2, secret), expires);
    let link = invite.link(&organizer);
    assert_eq!(Invite::read(&link), Ok(invite));
    all.insert("lobby/invitation".into(), link.into_bytes());
}
