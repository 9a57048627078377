//! Blocks and aggregates: duties that need group signatures first.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use hearth_duties::{
    Announcement, BeaconFailure, BeaconRequest, BeaconResponse, DutyEvent, DutyMessage, Round,
    SignedDuty, Stage,
};
use hearth_obol_duties::{
    AgreedValue, Alarm, Arming, ClientSigned, Cluster, ConsensusMessage, DutyProtocol as _, Input,
    Output, Partial, PartialSet, SignRequest, Timer, Value, Workflow,
};
use hearth_qbft::{Message, MessageKind};
use hearth_types::{
    AggregatedAttestation, AttestationData, BlockHeader, ChainSpec, CommitteeIndex, Duty, DutyKind,
    Epoch, ExecutionAddress, ForkName, ForkSchedule, ForkVersion, NonSlashableMessage, Proposal,
    ProposerDuty, ProposerPreferences, Root, ScheduledFork, SignatureBytes, SignedObject,
    SigningRoot, UnixMillis, ValidatorRegistration, Voters,
};

use crate::gloas::basis;
use crate::own_block::begin_as_leader;
use crate::support::{
    self, Operator, Plain, attester, cluster, data, group_signature_of, index, operator, queries,
    record, share, signature_of, slot, spec, validator, value,
};

/// In the middle of an epoch.
pub(crate) const SLOT: u64 = 9;
pub(crate) const PAID: ExecutionAddress = ExecutionAddress::new([7; 20]);

pub(crate) fn duty_of_kind(kind: DutyKind) -> Duty {
    Duty { slot: slot(SLOT), kind }
}

pub(crate) fn requests(outputs: &[Output], kind: DutyKind) -> Vec<SignRequest> {
    support::requests(outputs).into_iter().filter(|request| request.duty.kind == kind).collect()
}

/// Partial signatures of operators 2 and 3 for the first validator.
pub(crate) fn from_others(kind: DutyKind, message: &DutyMessage, root: &SigningRoot) -> Vec<Input> {
    let sent = |from| {
        let signature = signature_of(from, 0, root);
        let partial = Partial {
            validator: validator(0),
            share: share(from),
            message: message.clone(),
            signature,
        };
        Input::Partials {
            from: operator(from),
            set: PartialSet { duty: duty_of_kind(kind), partials: vec![partial] },
        }
    };
    vec![sent(2), sent(3)]
}

/// Our signer signs the only request of this type, and two peers complete the group signature.
pub(crate) fn complete_with_peers(
    operator: &mut Operator,
    outputs: &[Output],
    kind: DutyKind,
    message: &DutyMessage,
    root: &SigningRoot,
) -> Vec<Output> {
    let [request] = &requests(outputs, kind)[..] else { panic!("{outputs:?}") };
    let mut outputs = operator.step(Input::Signed(support::sign(request)));
    for input in from_others(kind, message, root) {
        outputs.extend(operator.step(input));
    }
    operator.combine_all(outputs)
}

fn root_of(message: NonSlashableMessage) -> SigningRoot {
    message.signing_root(&spec()).unwrap()
}

// Blocks.

pub(crate) fn randao() -> (DutyMessage, SigningRoot) {
    let epoch = spec().epoch_of(slot(SLOT));
    (DutyMessage::Randao { epoch }, root_of(NonSlashableMessage::Randao { epoch }))
}

pub(crate) fn proposer() -> ProposerDuty {
    ProposerDuty { pubkey: validator(0), validator_index: index(0), slot: slot(SLOT) }
}

/// An operator in the slot before its first validator's proposal, and its outputs when the proposer
/// becomes known.
fn before_proposal() -> (Operator, Vec<Output>) {
    before_proposal_of(cluster(1))
}

pub(crate) fn before_proposal_of(cluster: Cluster) -> (Operator, Vec<Output>) {
    let mut operator = Operator { all_outputs: true, ..Operator::new(cluster) };
    let _asked = operator.start_slot(SLOT - 1);
    let _asked = operator.receive(BeaconResponse::Validators(Ok(vec![record(0)])));
    let epoch = spec().epoch_of(slot(SLOT));
    let planned =
        operator.receive(BeaconResponse::ProposerDuties { epoch, duties: Ok(vec![proposer()]) });
    (operator, planned)
}

pub(crate) fn block(number: u64, state: u8) -> Arc<Proposal> {
    let header = BlockHeader {
        slot: slot(number),
        proposer_index: index(0),
        parent_root: Root::new([1; 32]),
        state_root: Root::new([state; 32]),
        body_root: Root::new([0; 32]),
    };
    let bytes = Proposal::minimal_bytes(&spec(), &header, PAID, false);
    Arc::new(Proposal::read(&spec(), ForkName::Fulu, false, bytes).unwrap())
}

pub(crate) fn blocks_asked(outputs: &[Output]) -> Vec<BeaconRequest> {
    queries(outputs)
        .into_iter()
        .filter(|query| matches!(query, BeaconRequest::Block { .. }))
        .collect()
}

#[test]
fn block_is_requested_at_slot_start_with_the_randao_reveal() {
    let (mut operator, planned) = before_proposal();
    let (message, root) = randao();
    let completed = complete_with_peers(&mut operator, &planned, DutyKind::Randao, &message, &root);
    assert_eq!(blocks_asked(&completed), [], "its slot has not begun");
    let started = operator.start_slot(SLOT);
    assert!(support::alarms(&started).contains_key(&Alarm::Due(duty_of_kind(DutyKind::Proposer))));
    let begun = operator.fire(Alarm::Due(duty_of_kind(DutyKind::Proposer)));
    let randao_reveal = group_signature_of(0, &root).into();
    assert_eq!(
        blocks_asked(&begun),
        [BeaconRequest::Block {
            slot: slot(SLOT),
            randao_reveal,
            builders_until: None,
            builders: Vec::new()
        }]
    );
}

#[test]
fn late_randao_reveal_requests_the_block_at_once() {
    let (mut operator, planned) = before_proposal();
    let _started = operator.start_slot(SLOT);
    let begun = operator.fire(Alarm::Due(duty_of_kind(DutyKind::Proposer)));
    assert_eq!(blocks_asked(&begun), []);
    let (message, root) = randao();
    let completed = complete_with_peers(&mut operator, &planned, DutyKind::Randao, &message, &root);
    assert_eq!(blocks_asked(&completed).len(), 1);
    let epoch = spec().epoch_of(slot(SLOT));
    let again = vec![proposer()];
    let again = operator.receive(BeaconResponse::ProposerDuties { epoch, duties: Ok(again) });
    assert!(blocks_asked(&again).is_empty() && requests(&again, DutyKind::Randao).is_empty());
}

#[test]
fn missing_randao_reveal_is_reported_and_gives_no_block() {
    for (others, code) in
        [(0, "proposer_no_external_randaos"), (1, "proposer_insufficient_randaos")]
    {
        let (mut operator, planned) = before_proposal();
        let [request] = &requests(&planned, DutyKind::Randao)[..] else { panic!("{planned:?}") };
        let _sent = operator.step(Input::Signed(support::sign(request)));
        let (message, root) = randao();
        for input in from_others(DutyKind::Randao, &message, &root).into_iter().take(others) {
            let _few = operator.step(input);
        }
        let _started = operator.start_slot(SLOT);
        assert_eq!(blocks_asked(&operator.fire(Alarm::Due(duty_of_kind(DutyKind::Proposer)))), []);
        let outputs = operator.fire(Alarm::Expired(duty_of_kind(DutyKind::Proposer)));
        let [Output::Report(DutyEvent::Finished { failure: Some(failure), .. })] = &outputs[..]
        else {
            panic!("{outputs:?}")
        };
        assert_eq!(
            (failure.stage, failure.code.name()),
            (Stage::Collect, code),
            "{}",
            failure.detail
        );
    }
}

#[test]
fn block_with_wrong_slot_or_proposer_is_not_proposed() {
    let other_proposer = {
        let mut other = Proposal::clone(&block(SLOT, 1));
        other.header.proposer_index = index(1);
        Arc::new(other)
    };
    for (name, answer, proposed) in [
        ("valid", Ok(block(SLOT, 1)), true),
        ("another slot", Ok(block(SLOT + 1, 1)), false),
        ("another proposer", Ok(other_proposer), false),
        ("none", Err(BeaconFailure::Refused("no".into())), false),
    ] {
        let (mut operator, planned) = before_proposal();
        let (message, root) = randao();
        let _completed =
            complete_with_peers(&mut operator, &planned, DutyKind::Randao, &message, &root);
        let _started = operator.start_slot(SLOT);
        let _begun = operator.fire(Alarm::Due(duty_of_kind(DutyKind::Proposer)));
        let heard = operator.receive(BeaconResponse::Block { slot: slot(SLOT), proposal: answer });
        let events =
            |output: &Output| matches!(output, Output::Report(DutyEvent::ChainTrouble { .. }));
        assert_eq!(heard.iter().any(events), !proposed, "{name}: {heard:?}");
    }
}

#[test]
fn gloas_preferences_are_published_before_a_proposal() {
    // The version matches the fork in the other tests, because the test signer uses it.
    let gloas = ScheduledFork {
        name: ForkName::Gloas,
        epoch: Epoch::new(0),
        version: ForkVersion::new([6; 4]),
    };
    let gloas = ForkSchedule::new(vec![gloas], Epoch::FAR_FUTURE).unwrap();
    let mut spec: ChainSpec = spec();
    spec.forks = gloas;
    let preferences = ProposerPreferences {
        dependent_root: Root::new([4; 32]),
        proposal_slot: slot(SLOT),
        validator_index: index(0),
        fee_recipient: PAID,
        target_gas_limit: 200_000_000,
    };
    let registration = ValidatorRegistration {
        fee_recipient: PAID,
        gas_limit: 36_000_000,
        timestamp_s: 1,
        pubkey: validator(0),
    };
    for (name, builders, registered, announced) in [
        ("this operator accepts their blocks", true, true, true),
        // Beacon nodes also use it for their own blocks.
        ("this operator accepts none", false, true, true),
        ("the cluster has signed nothing for them", true, false, false),
    ] {
        let mut cluster = cluster(1);
        let signed =
            SignedObject { message: registration, signature: SignatureBytes::new([0; 96]) };
        if registered {
            for validator in cluster.validators.values_mut() {
                validator.fee_recipient = Some(PAID);
                validator.gas_limit = Some(registration.gas_limit);
                validator.registration = Some(signed.clone());
            }
        }
        let workflow =
            Workflow::new(cluster.clone(), spec.clone(), Plain).with_builder_blocks(builders);
        let mut operator = Operator { all_outputs: true, workflow, ..Operator::new(cluster) };
        let _asked = operator.start_slot(SLOT - 1);
        let _asked = operator.receive(BeaconResponse::Validators(Ok(vec![record(0)])));
        let epoch = spec.epoch_of(slot(SLOT));
        let planned = operator
            .receive(BeaconResponse::ProposerDuties { epoch, duties: Ok(vec![proposer()]) });
        let asked = queries(&planned).contains(&BeaconRequest::ProposalBasis { slot: slot(SLOT) });
        assert_eq!(asked, announced, "{name}");
        if !announced {
            continue;
        }
        let known = operator.receive(basis(4, None));
        let kind = DutyKind::ProposerPreferences;
        let message = DutyMessage::Preferences(preferences);
        let root =
            NonSlashableMessage::ProposerPreferences(preferences).signing_root(&spec).unwrap();
        let completed = complete_with_peers(&mut operator, &known, kind, &message, &root);
        let signature = group_signature_of(0, &root);
        let finished =
            SignedDuty::Preferences(SignedObject { message: preferences, signature }.into());
        assert_eq!(
            queries(&completed),
            [BeaconRequest::Submit { duty: duty_of_kind(kind), finished }],
            "{name}"
        );
    }
}

/// An operator of two validators with a fee recipient, on a chain with Gloas from this epoch on.
fn in_gloas_from(epoch: u64) -> (Operator, ChainSpec) {
    let fork = |name, epoch| ScheduledFork {
        name,
        epoch: Epoch::new(epoch),
        version: ForkVersion::new([6; 4]),
    };
    let mut spec: ChainSpec = spec();
    let forks = vec![fork(ForkName::Fulu, 0), fork(ForkName::Gloas, epoch)];
    spec.forks = ForkSchedule::new(forks, Epoch::FAR_FUTURE).unwrap();
    let mut cluster = cluster(2);
    for validator in cluster.validators.values_mut() {
        validator.fee_recipient = Some(PAID);
        validator.gas_limit = Some(36_000_000);
    }
    let workflow = Workflow::new(cluster.clone(), spec.clone(), Plain).with_builder_blocks(true);
    (Operator { all_outputs: true, workflow, ..Operator::new(cluster) }, spec)
}

/// Slots for which an operator starts to publish preferences.
fn preferred(outputs: &[Output]) -> Vec<u64> {
    let slot = |query| match query {
        BeaconRequest::ProposalBasis { slot } => Some(slot.get()),
        _ => None,
    };
    queries(outputs).into_iter().filter_map(slot).collect()
}

#[test]
fn preferences_are_published_for_all_known_gloas_proposals() {
    // An epoch has four slots.
    let (mut operator, _) = in_gloas_from(3);
    let proposers = |operator: &mut Operator, epoch, proposals: &[(u64, usize)]| {
        let duty = |&(at, of): &(u64, usize)| ProposerDuty {
            pubkey: validator(of),
            validator_index: index(of),
            slot: slot(at),
        };
        let duties = Ok(proposals.iter().map(duty).collect());
        preferred(
            &operator.receive(BeaconResponse::ProposerDuties { epoch: Epoch::new(epoch), duties }),
        )
    };
    let _asked = operator.start_slot(8);
    let _asked = operator.receive(BeaconResponse::Validators(Ok(vec![record(0), record(1)])));
    assert!(proposers(&mut operator, 2, &[(10, 0)]).is_empty(), "the last epoch before");
    let asked = queries(&operator.start_slot(9));
    assert!(asked.contains(&BeaconRequest::ProposerDuties { epoch: Epoch::new(3) }), "{asked:?}");
    assert_eq!(
        proposers(&mut operator, 3, &[(12, 0), (14, 1)]),
        [12, 14],
        "the first slot of the fork is one"
    );
    assert_eq!(preferred(&operator.start_slot(11)), [12, 14], "their root may change in each slot");
    let _asked = operator.start_slot(12);
    let duty = Duty { slot: slot(12), kind: DutyKind::Proposer };
    let _begun = operator.fire(Alarm::Due(duty));
    let _done =
        operator.receive(BeaconResponse::Submitted { duty, validators: 1, outcome: Ok(()) });
    assert_eq!(
        proposers(&mut operator, 3, &[(12, 0), (14, 0), (15, 1)]),
        [14, 15],
        "another proposes in slot 14"
    );
}

#[test]
fn builders_are_skipped_after_a_fee_recipient_change() {
    for (name, new, asked) in
        [("the same address", PAID, true), ("another", ExecutionAddress::new([9; 20]), false)]
    {
        let (mut operator, spec) = in_gloas_from(0);
        let preferences = ProposerPreferences {
            dependent_root: Root::new([4; 32]),
            proposal_slot: slot(SLOT),
            validator_index: index(0),
            fee_recipient: PAID,
            target_gas_limit: 200_000_000,
        };
        let kind = DutyKind::ProposerPreferences;
        let message = DutyMessage::Preferences(preferences);
        let root =
            NonSlashableMessage::ProposerPreferences(preferences).signing_root(&spec).unwrap();
        // In the epoch before.
        let _asked = operator.start_slot(SLOT - 4);
        for input in from_others(kind, &message, &root) {
            let _kept = operator.step(input);
        }
        let _asked = operator.receive(BeaconResponse::Validators(Ok(vec![record(0)])));
        let epoch = spec.epoch_of(slot(SLOT));
        let _asked = operator
            .receive(BeaconResponse::ProposerDuties { epoch, duties: Ok(vec![proposer()]) });
        let known = operator.receive(basis(4, None));
        let [request] = &requests(&known, kind)[..] else { panic!("{known:?}") };
        let signed = operator.step(Input::Signed(support::sign(request)));
        let completed = operator.combine_all(signed);
        let is_submission = |query: &BeaconRequest| matches!(query, BeaconRequest::Submit { duty, .. } if duty.kind == kind);
        assert!(queries(&completed).iter().any(is_submission), "{name}: {completed:?}");

        let _told = operator.step(support::agreed(new));
        let planned = operator.start_slot(SLOT - 1);
        let (randao, root) = randao();
        let _completed =
            complete_with_peers(&mut operator, &planned, DutyKind::Randao, &randao, &root);
        let _started = operator.start_slot(SLOT);
        let begun = begin_as_leader(&mut operator);
        let [BeaconRequest::Block { builders_until, .. }] = blocks_asked(&begun)[..] else {
            panic!("{begun:?}")
        };
        assert_eq!(builders_until.is_some(), asked, "{name}");
    }
}

#[test]
fn builders_are_asked_one_epoch_after_their_registration() {
    let new = ExecutionAddress::new([9; 20]);
    let message = ValidatorRegistration {
        fee_recipient: PAID,
        gas_limit: 36_000_000,
        timestamp_s: 1,
        pubkey: validator(0),
    };
    let mut cluster = cluster(1);
    for validator in cluster.validators.values_mut() {
        validator.fee_recipient = Some(PAID);
        validator.gas_limit = Some(message.gas_limit);
        validator.registration =
            Some(SignedObject { message, signature: SignatureBytes::new([0; 96]) });
    }
    let of_builder = Arc::new(Proposal {
        blinded: true,
        fee_recipient: new,
        ..Proposal::clone(&block(SLOT, 1))
    });
    for (name, signed_in, others, known) in [
        ("notified in the epoch before", SLOT - 5, vec![2, 3], true),
        ("notified in the same epoch", SLOT - 1, vec![2, 3], false),
        ("too few have signed", SLOT - 5, vec![2], false),
    ] {
        let duty = Duty { slot: slot(signed_in), kind: DutyKind::BuilderRegistration };
        let workflow = Workflow::new(cluster.clone(), spec(), Plain).with_builder_blocks(true);
        let mut operator =
            Operator { all_outputs: true, workflow, ..Operator::new(cluster.clone()) };
        let _asked = operator.start_slot(signed_in);
        let _asked = operator.receive(BeaconResponse::Validators(Ok(vec![record(0)])));
        let announced = |outputs: &[Output]| {
            let registrations = |query| match query {
                BeaconRequest::Announce(Announcement::Registrations(all)) => Some(all),
                _ => None,
            };
            queries(outputs).into_iter().find_map(registrations)
        };
        assert_eq!(
            announced(&operator.step(support::agreed(new))),
            None,
            "{name}: the old address is not sent again"
        );

        operator.now = spec().due(duty);
        let begun = operator.fire(Alarm::Due(duty));
        let expires = support::alarms(&begun).get(&Alarm::Expired(duty)).copied();
        assert_eq!(expires, Some(spec().slot_start(slot(signed_in + 3))), "{name}");
        let [request] = &requests(&begun, duty.kind)[..] else { panic!("{name}: {begun:?}") };
        let timestamp_s = spec().due(duty).get() / 1_000;
        let renewed = ValidatorRegistration { fee_recipient: new, timestamp_s, ..message };
        let root = root_of(NonSlashableMessage::ValidatorRegistration(renewed));
        let mut outputs = operator.step(Input::Signed(support::sign(request)));
        let enough = others.len() == 2;
        for from in others {
            let message = DutyMessage::Registration(renewed);
            let signature = signature_of(from, 0, &root);
            let partial =
                Partial { validator: validator(0), share: share(from), message, signature };
            let set = PartialSet { duty, partials: vec![partial] };
            outputs.extend(operator.step(Input::Partials { from: support::operator(from), set }));
        }
        let completed = operator.combine_all(outputs);
        let reported = |output: &Output| matches!(output, Output::Report(_));
        assert!(
            !completed.iter().any(reported),
            "{name}: it is no duty of a validator: {completed:?}"
        );
        let over = operator.fire(Alarm::Expired(duty));
        let signed = SignedObject { message: renewed, signature: group_signature_of(0, &root) };
        assert_eq!(announced(&over), enough.then(|| vec![signed]), "{name}");
        let not_notified = |output: &Output| {
            matches!(output, Output::Report(DutyEvent::BuildersNotNotified { validators: 1 }))
        };
        assert_eq!(over.iter().any(not_notified), !enough, "{name}");

        let _started = operator.start_slot(SLOT - 1);
        let epoch = spec().epoch_of(slot(SLOT));
        let planned = operator
            .receive(BeaconResponse::ProposerDuties { epoch, duties: Ok(vec![proposer()]) });
        let (randao, root) = randao();
        let _completed =
            complete_with_peers(&mut operator, &planned, DutyKind::Randao, &randao, &root);
        let _started = operator.start_slot(SLOT);
        let begun = operator.fire(Alarm::Due(duty_of_kind(DutyKind::Proposer)));
        let [BeaconRequest::Block { builders_until, .. }] = blocks_asked(&begun)[..] else {
            panic!("{begun:?}")
        };
        assert_eq!(builders_until.is_some(), known, "{name}: whether builders are asked");
        let heard = operator.step(about_block(MessageKind::PrePrepare, 2, &value_of(&of_builder)));
        assert_eq!(
            support::sent_kinds(&heard) == [MessageKind::Prepare],
            known,
            "{name}: whether a builder's block is supported"
        );
    }
}

// Aggregates.

fn selection() -> (DutyMessage, SigningRoot) {
    let slot = slot(SLOT);
    let message = DutyMessage::Selection { slot, validator_index: index(0) };
    (message, root_of(NonSlashableMessage::SelectionProof { slot }))
}

/// An operator whose validator attests and aggregates in `SLOT`, and its outputs when that is
/// known.
pub(crate) fn aggregates() -> (Operator, Vec<Output>) {
    let mut operator = Operator { all_outputs: true, ..Operator::new(cluster(1)) };
    let _asked = operator.start_slot(SLOT);
    let _asked = operator.receive(BeaconResponse::Validators(Ok(vec![record(0)])));
    let epoch = spec().epoch_of(slot(SLOT));
    let planned = operator
        .receive(BeaconResponse::AttesterDuties { epoch, duties: Ok(vec![attester(0, SLOT)]) });
    let (message, root) = selection();
    let completed =
        complete_with_peers(&mut operator, &planned, DutyKind::PrepareAggregator, &message, &root);
    (operator, completed)
}

fn aggregate(data: AttestationData) -> AggregatedAttestation {
    AggregatedAttestation {
        aggregation_bits: Voters::new(vec![0b11]),
        data,
        signature: SignatureBytes::new([5; 96]),
        committee_bits: Voters::new(vec![1, 0, 0, 0, 0, 0, 0, 0]),
    }
}

#[test]
fn aggregators_are_announced_to_the_beacon_nodes() {
    let (_, completed) = aggregates();
    let announced = queries(&completed);
    assert_eq!(
        announced,
        [BeaconRequest::Announce(Announcement::Attesters(vec![(attester(0, SLOT), true)]))]
    );
}

#[test]
fn agreed_attestation_data_is_aggregated() {
    let (mut operator, _) = aggregates();
    let _begun = operator.begin(SLOT);
    let _decided = operator.decide(SLOT, &value(SLOT, 1, 1));
    operator.now = spec().due(duty_of_kind(DutyKind::Aggregator));
    let begun = operator.fire(Alarm::Due(duty_of_kind(DutyKind::Aggregator)));
    let committees = BTreeSet::from([CommitteeIndex::new(0)]);
    assert_eq!(queries(&begun), [BeaconRequest::Aggregates { data: data(SLOT, 1), committees }]);
    let aggregates = Ok(BTreeMap::from([(CommitteeIndex::new(0), aggregate(data(SLOT, 1)))]));
    let _heard = operator.receive(BeaconResponse::Aggregates { slot: slot(SLOT), aggregates });
}

#[test]
fn missing_attestation_data_fails_the_aggregation() {
    let (mut operator, _) = aggregates();
    let _begun = operator.begin(SLOT);
    operator.now = spec().due(duty_of_kind(DutyKind::Aggregator));
    assert_eq!(queries(&operator.fire(Alarm::Due(duty_of_kind(DutyKind::Aggregator)))), []);
    let outputs = operator.fire(Alarm::ReportResult(duty_of_kind(DutyKind::Aggregator)));
    let [Output::Report(DutyEvent::Finished { failure: Some(failure), .. })] = &outputs[..] else {
        panic!("{outputs:?}")
    };
    assert_eq!(failure.code.name(), "missing_aggregator_attestation");
    assert!(failure.detail.contains("did not agree"), "{}", failure.detail);
}

#[test]
fn aggregate_has_round_changes_only_with_an_own_value_or_a_message_of_a_peer() {
    let duty = duty_of_kind(DutyKind::Aggregator);
    let own_value = || {
        let aggregates = Ok(BTreeMap::from([(CommitteeIndex::new(0), aggregate(data(SLOT, 1)))]));
        Input::BeaconResponse(BeaconResponse::Aggregates { slot: slot(SLOT), aggregates })
    };
    let of_peer = || {
        let signed = support::signed(support::vote(MessageKind::RoundChange, 2, 2, None));
        let message = Message { signed, justification: Vec::new() };
        support::consensus(2, ConsensusMessage { duty, message, values: Vec::new() })
    };
    for (name, input, expected) in [
        ("nothing", None, vec![]),
        ("own value", Some(own_value()), vec![MessageKind::RoundChange]),
        ("message of a peer", Some(of_peer()), vec![MessageKind::RoundChange]),
    ] {
        let (mut operator, _) = aggregates();
        let _begun = operator.begin(SLOT);
        operator.now = spec().due(duty);
        let _begun = operator.fire(Alarm::Due(duty));
        let end_of = |round| {
            Alarm::RoundEnd(
                duty,
                Timer { round: Round::new(round).unwrap(), arming: Arming::First },
            )
        };
        assert_eq!(support::sent_kinds(&operator.fire(end_of(1))), [], "{name}");

        let outputs = input.map(|input| operator.step(input)).unwrap_or_default();
        assert_eq!(support::sent_kinds(&outputs), expected, "{name}: the one that was held back");
        assert_eq!(support::sent_kinds(&operator.fire(end_of(2))), expected, "{name}");
    }
}

#[test]
fn missing_selection_proofs_are_reported() {
    for (name, others, epochs_later, code) in [
        ("one other has signed", 1, 2, Some("insufficient_aggregator_selections")),
        ("no other has", 0, 2, Some("no_aggregator_selections")),
        ("peers may have signed before this one started", 0, 1, None),
    ] {
        let (mut operator, _) = aggregates();
        let number = SLOT + epochs_later * spec().slots_per_epoch();
        let _asked = operator.start_slot(number);
        let _asked = operator.receive(BeaconResponse::Validators(Ok(vec![record(0)])));
        let epoch = spec().epoch_of(slot(number));
        let planned = operator.receive(BeaconResponse::AttesterDuties {
            epoch,
            duties: Ok(vec![attester(0, number)]),
        });
        let [request] = &requests(&planned, DutyKind::PrepareAggregator)[..] else {
            panic!("{planned:?}")
        };
        let selection = request.duty;
        let _sent = operator.step(Input::Signed(support::sign(request)));
        let message = DutyMessage::Selection { slot: slot(number), validator_index: index(0) };
        let root = root_of(NonSlashableMessage::SelectionProof { slot: slot(number) });
        for from in (2..4).take(others) {
            let signature = signature_of(from, 0, &root);
            let partial = Partial {
                validator: validator(0),
                share: share(from),
                message: message.clone(),
                signature,
            };
            let set = PartialSet { duty: selection, partials: vec![partial] };
            let _few = operator.step(Input::Partials { from: support::operator(from), set });
        }
        let due = spec().due(Duty { kind: DutyKind::Aggregator, ..selection });
        let verdict = support::alarms(&planned)[&Alarm::ReportResult(selection)];
        assert_eq!(verdict, due.saturating_add(spec().slot_ms()), "{name}");
        let outputs = operator.fire(Alarm::ReportResult(selection));
        let failure = outputs.iter().find_map(|output| match output {
            Output::Report(DutyEvent::Finished { duty, failure, .. }) => {
                assert_eq!(duty.kind, DutyKind::Aggregator, "{name}");
                failure.as_ref().map(|failure| failure.code.name())
            }
            _ => None,
        });
        assert_eq!(failure, code, "{name}");
        assert_eq!(operator.fire(Alarm::Expired(selection)).len(), 0, "{name}: reported once");
    }
}

/// Runs the first slot of an epoch. All but operator 4 sign its attestation, and `selecting` its
/// selection proof. Returns the stage at which the aggregate is missed.
fn attest_and_select(operator: &mut Operator, epoch: u64, selecting: &[u8]) -> Option<Stage> {
    let number = epoch * spec().slots_per_epoch();
    operator.load_duties(number, 1);
    let _begun = operator.begin(number);
    operator.receive_own_data(number);
    let _sent = operator.decide_and_sign(number, &support::value(number, 1, 1));
    for from in [2, 3] {
        let _stored = operator.step(support::partials(from, &[0], data(number, 1)));
    }

    let duty = Duty { slot: slot(number), kind: DutyKind::PrepareAggregator };
    let root = root_of(NonSlashableMessage::SelectionProof { slot: slot(number) });
    for from in selecting.iter().copied() {
        let message = DutyMessage::Selection { slot: slot(number), validator_index: index(0) };
        let signature = signature_of(from, 0, &root);
        let outputs = operator.step(if from == 1 {
            let signed =
                ClientSigned { validator: validator(0), message, signature: Ok(signature) };
            Input::SignedByClient(duty, vec![signed])
        } else {
            let partials =
                vec![Partial { validator: validator(0), share: share(from), message, signature }];
            Input::Partials { from: support::operator(from), set: PartialSet { duty, partials } }
        });
        let _combined = operator.combine_all(outputs);
    }
    operator.fire(Alarm::ReportResult(duty)).into_iter().find_map(|output| match output {
        Output::Report(DutyEvent::Finished { failure, .. }) => Some(failure?.stage),
        _ => None,
    })
}

#[test]
fn operator_that_attests_without_selection_proofs_is_named_in_the_second_epoch() {
    let mut operator = Operator { all_outputs: true, ..Operator::new(cluster(1)) };
    for (name, epoch, selecting, stage, named) in [
        ("this node has just started", 2, &[][..], None, &[][..]),
        ("clients may have signed before that", 3, &[], None, &[]),
        ("all sign", 4, &[1, 2, 3], None, &[]),
        ("one epoch proves nothing", 5, &[3], Some(Stage::Sign), &[]),
        ("the second one does", 6, &[3], Some(Stage::Sign), &[1, 2]),
        ("our client signs again", 7, &[1, 3], Some(Stage::Collect), &[2]),
        ("all sign again", 8, &[1, 2, 3], None, &[]),
    ] {
        assert_eq!(attest_and_select(&mut operator, epoch, selecting), stage, "{name}");
        let named = BTreeSet::from_iter(named.iter().copied().map(share));
        assert_eq!(operator.workflow.shares_without_selection_proofs(), named, "{name}");
    }
}

#[test]
fn peer_is_not_judged_by_its_selection_proofs_for_two_epochs_after_it_connects() {
    let mut operator = Operator { all_outputs: true, ..Operator::new(cluster(1)) };
    for epoch in 2..=5 {
        let _missed = attest_and_select(&mut operator, epoch, &[1]);
    }
    assert_eq!(
        operator.workflow.shares_without_selection_proofs(),
        BTreeSet::from([share(2), share(3)])
    );

    // This node wakes up, and the peer connects before the alarm of the slot fires.
    operator.now = spec().slot_start(slot(8 * spec().slots_per_epoch()));
    let _repeated = operator.step(Input::Connected(support::operator(2)));
    for (epoch, named) in [(8, &[3][..]), (9, &[3]), (10, &[3]), (11, &[2, 3])] {
        let _missed = attest_and_select(&mut operator, epoch, &[1]);
        let named = BTreeSet::from_iter(named.iter().copied().map(share));
        assert_eq!(operator.workflow.shares_without_selection_proofs(), named, "epoch {epoch}");
    }
}

#[test]
fn validator_that_is_not_selected_does_not_aggregate() {
    let mut operator = Operator { all_outputs: true, ..Operator::new(cluster(1)) };
    let _asked = operator.start_slot(SLOT);
    let _asked = operator.receive(BeaconResponse::Validators(Ok(vec![record(0)])));
    let epoch = spec().epoch_of(slot(SLOT));
    let mut duty = attester(0, SLOT);
    duty.committee_length = u64::MAX;
    let planned =
        operator.receive(BeaconResponse::AttesterDuties { epoch, duties: Ok(vec![duty]) });
    let (message, root) = selection();
    let completed =
        complete_with_peers(&mut operator, &planned, DutyKind::PrepareAggregator, &message, &root);
    assert_eq!(
        queries(&completed),
        [BeaconRequest::Announce(Announcement::Attesters(vec![(duty, false)]))]
    );
    assert!(operator.fire(Alarm::Due(duty_of_kind(DutyKind::Aggregator))).is_empty());
}

#[test]
fn early_selection_proofs_are_stored_until_duty_is_known() {
    let mut operator = Operator { all_outputs: true, ..Operator::new(cluster(1)) };
    let _asked = operator.start_slot(SLOT - 1);
    let (message, root) = selection();
    for input in from_others(DutyKind::PrepareAggregator, &message, &root) {
        assert!(operator.step(input).is_empty());
    }
    let _asked = operator.receive(BeaconResponse::Validators(Ok(vec![record(0)])));
    let epoch = spec().epoch_of(slot(SLOT));
    let planned = operator
        .receive(BeaconResponse::AttesterDuties { epoch, duties: Ok(vec![attester(0, SLOT)]) });
    let [request] = &requests(&planned, DutyKind::PrepareAggregator)[..] else {
        panic!("{planned:?}")
    };
    let signed = operator.step(Input::Signed(support::sign(request)));
    assert_eq!(support::jobs(&signed).len(), 1, "ours is the third");
}

#[test]
fn signer_gets_one_selection_at_a_time() {
    let mut operator = Operator { all_outputs: true, ..Operator::new(cluster(3)) };
    let _asked = operator.start_slot(SLOT - 1);
    let _asked = operator.receive(BeaconResponse::Validators(Ok((0..3).map(record).collect())));
    let epoch = spec().epoch_of(slot(SLOT));
    let duties = (0..3).map(|position| attester(position, SLOT - 1 + position as u64)).collect();
    let mut outputs =
        operator.receive(BeaconResponse::AttesterDuties { epoch, duties: Ok(duties) });
    for number in SLOT - 1..SLOT + 2 {
        let [request] = &requests(&outputs, DutyKind::PrepareAggregator)[..] else {
            panic!("{outputs:?}")
        };
        assert_eq!(request.duty.slot, slot(number));
        outputs = operator.step(Input::Signed(support::sign(request)));
    }
    assert!(requests(&outputs, DutyKind::PrepareAggregator).is_empty());
}

/// A consensus message of operator `from` about a block.
pub(crate) fn about_block(kind: MessageKind, from: u8, value: &Value) -> Input {
    let signed = support::signed(support::vote(kind, from, 1, Some(value)));
    let message = Message { signed, justification: Vec::new() };
    let duty = duty_of_kind(DutyKind::Proposer);
    let values = vec![value.clone()];
    support::consensus(from, ConsensusMessage { duty, message, values })
}

pub(crate) fn value_of(block: &Arc<Proposal>) -> Value {
    Plain.encode_value(&spec(), &AgreedValue::Block(validator(0), Arc::clone(block)))
}

// Shows: other-fee-recipient
#[test]
fn block_with_wrong_fee_recipient_is_not_supported() {
    let other_address = ExecutionAddress::new([8; 20]);
    for (name, cluster_address, blinded, builders, supported) in [
        ("the same address", Some(PAID), false, false, true),
        ("another address", Some(other_address), false, true, false),
        ("no fee recipient is set", None, false, false, true),
        ("from a builder, and this operator accepts them", Some(other_address), true, true, true),
        ("from a builder, but this operator accepts none", Some(PAID), true, false, false),
    ] {
        let mut cluster = cluster(1);
        cluster
            .validators
            .values_mut()
            .for_each(|validator| validator.fee_recipient = cluster_address);
        let (mut operator, _) = before_proposal_of(cluster);
        operator.workflow = operator.workflow.with_builder_blocks(builders);
        let _started = operator.start_slot(SLOT);
        let _begun = operator.fire(Alarm::Due(duty_of_kind(DutyKind::Proposer)));
        let proposed = Arc::new(Proposal { blinded, ..Proposal::clone(&block(SLOT, 1)) });
        // Operator 2 leads.
        let outputs = operator.step(about_block(MessageKind::PrePrepare, 2, &value_of(&proposed)));
        assert_eq!(support::sent_kinds(&outputs) == [MessageKind::Prepare], supported, "{name}");
        assert_eq!(support::withheld(&outputs).is_empty(), supported, "{name}");
    }
}

/// The operators that decided it can sign it without us.
#[test]
fn decided_block_with_wrong_fee_recipient_is_not_signed() {
    for (name, cluster_address, signed) in [
        ("the same address", PAID, true),
        ("another address", ExecutionAddress::new([8; 20]), false),
    ] {
        let mut cluster = cluster(1);
        cluster
            .validators
            .values_mut()
            .for_each(|validator| validator.fee_recipient = Some(cluster_address));
        let (mut operator, _) = before_proposal_of(cluster);
        let _started = operator.start_slot(SLOT);
        let _begun = operator.fire(Alarm::Due(duty_of_kind(DutyKind::Proposer)));
        let decided: Vec<Output> = [2, 3, 4]
            .into_iter()
            .flat_map(|from| {
                operator.step(about_block(MessageKind::Commit, from, &value_of(&block(SLOT, 1))))
            })
            .collect();
        assert_eq!(requests(&decided, DutyKind::Proposer).len(), usize::from(signed), "{name}");
        let refused = |output: &Output| matches!(output, Output::Report(DutyEvent::Refused { .. }));
        assert_eq!(decided.iter().any(refused), !signed, "{name}");
    }
}

/// The other operators decide a block that pays [`PAID`], and this many sign it. Returns the
/// outputs at its deadline.
pub(crate) fn finish_block_signed_by_others(
    operator: &mut Operator,
    signers: usize,
) -> Vec<Output> {
    let duty = duty_of_kind(DutyKind::Proposer);
    let _started = operator.start_slot(SLOT);
    let mut outputs = operator.fire(Alarm::Due(duty));

    let agreed = block(SLOT, 1);
    for from in [2, 3, 4] {
        outputs.extend(operator.step(about_block(MessageKind::Commit, from, &value_of(&agreed))));
    }
    for from in (2..=4).take(signers) {
        let signature = signature_of(from, 0, &agreed.header.signing_root(&spec()).unwrap());
        let message = DutyMessage::Block(Arc::clone(&agreed));
        let partials =
            vec![Partial { validator: validator(0), share: share(from), message, signature }];
        let set = PartialSet { duty, partials };
        outputs.extend(operator.step(Input::Partials { from: support::operator(from), set }));
    }
    let _submitted = operator.combine_all(outputs);
    operator.fire(Alarm::Expired(duty))
}

#[test]
fn wrong_fee_recipient_is_reported_once_enough_others_have_signed_the_block() {
    let other_address = ExecutionAddress::new([8; 20]);
    for (expected, signers, is_reported) in
        [(other_address, 3, true), (other_address, 2, false), (PAID, 3, false)]
    {
        let mut cluster = cluster(1);
        cluster
            .validators
            .values_mut()
            .for_each(|validator| validator.fee_recipient = Some(expected));
        let (mut operator, _) = before_proposal_of(cluster);

        let wrong = DutyEvent::WrongFeeRecipient {
            duty: duty_of_kind(DutyKind::Proposer),
            paid: PAID,
            expected,
        };
        let outputs = finish_block_signed_by_others(&mut operator, signers);
        let is_wrong =
            |output: &Output| matches!(output, Output::Report(report) if *report == wrong);
        assert_eq!(outputs.iter().any(is_wrong), is_reported, "{expected}, {signers} signers");
    }
}

/// Deadline for builders in the request for our block. `have_support`: the result of infosync,
/// whether enough operators accept builders' blocks.
fn builders_until(have_support: Option<bool>) -> Option<UnixMillis> {
    let cluster = cluster(1);
    let mut workflow = Workflow::new(cluster.clone(), spec(), Plain).with_builder_blocks(true);
    have_support.into_iter().for_each(|support| workflow.set_builder_support(support));
    let mut operator = Operator { all_outputs: true, workflow, ..Operator::new(cluster) };
    let _asked = operator.start_slot(SLOT);
    let _asked = operator.receive(BeaconResponse::Validators(Ok(vec![record(0)])));
    let epoch = spec().epoch_of(slot(SLOT));
    let planned =
        operator.receive(BeaconResponse::ProposerDuties { epoch, duties: Ok(vec![proposer()]) });
    let (message, root) = randao();
    let mut outputs =
        complete_with_peers(&mut operator, &planned, DutyKind::Randao, &message, &root);
    outputs.extend(operator.fire(Alarm::Due(duty_of_kind(DutyKind::Proposer))));
    let [BeaconRequest::Block { builders_until, .. }] = blocks_asked(&outputs)[..] else {
        panic!("{outputs:?}")
    };
    builders_until
}

#[test]
fn builders_are_skipped_if_too_few_operators_accept_blocks() {
    for (compared, asked) in [(None, true), (Some(true), true), (Some(false), false)] {
        assert_eq!(builders_until(compared).is_some(), asked, "{compared:?}");
    }
}

#[test]
fn builders_get_the_time_that_consensus_leaves() {
    let first = Timer { round: Round::FIRST, arming: Arming::First };
    let round_end = Plain.round_deadline(&spec(), duty_of_kind(DutyKind::Proposer), first, false);
    // Before the first decision, a slow cluster is assumed.
    assert_eq!(builders_until(None).map(|until| round_end.millis_since(until)), Some(600));
}

/// The signature covers only the header. The first signer may have changed the rest.
#[test]
fn agreed_block_is_submitted_even_if_a_peer_changed_it() {
    let agreed = block(SLOT, 1);
    let changed = Arc::new(Proposal { fork: ForkName::Electra, ..Proposal::clone(&agreed) });
    let root = agreed.header.signing_root(&spec()).unwrap();
    for (name, decided_first, expected) in [
        ("decided first", true, vec![&agreed]),
        ("complete before it was decided here", false, vec![&changed, &agreed]),
    ] {
        let (mut operator, _) = before_proposal();
        let _started = operator.start_slot(SLOT);
        let _begun = operator.fire(Alarm::Due(duty_of_kind(DutyKind::Proposer)));
        let decide: Vec<Input> =
            [2, 3, 4].map(|from| about_block(MessageKind::Commit, from, &value_of(&agreed))).into();
        let share_of = |from| {
            let signature = signature_of(from, 0, &root);
            let message = DutyMessage::Block(Arc::clone(&changed));
            let partial =
                Partial { validator: validator(0), share: share(from), message, signature };
            let set =
                PartialSet { duty: duty_of_kind(DutyKind::Proposer), partials: vec![partial] };
            Input::Partials { from: crate::support::operator(from), set }
        };
        let shares: Vec<Input> = [2, 3, 4].map(share_of).into();
        let (first, second) = if decided_first { (decide, shares) } else { (shares, decide) };
        let mut outputs = Vec::new();
        for input in first.into_iter().chain(second) {
            let step = operator.step(input);
            outputs.extend(operator.combine_all(step));
        }
        let submitted_block: Vec<Arc<Proposal>> = queries(&outputs)
            .into_iter()
            .filter_map(|query| match query {
                BeaconRequest::Submit { finished: SignedDuty::Block(proposal, _), .. } => {
                    Some(proposal)
                }
                _ => None,
            })
            .collect();
        assert_eq!(submitted_block.iter().collect::<Vec<_>>(), expected, "{name}");
    }
}

#[test]
fn randao_reveals_of_peers_with_fast_clocks_are_stored() {
    let mut operator = Operator { all_outputs: true, ..Operator::new(cluster(1)) };
    let _asked = operator.start_slot(SLOT - 2);
    let (message, root) = randao();
    for input in from_others(DutyKind::Randao, &message, &root) {
        assert!(operator.step(input).is_empty());
    }
    let _asked = operator.start_slot(SLOT - 1);
    let _asked = operator.receive(BeaconResponse::Validators(Ok(vec![record(0)])));
    let epoch = spec().epoch_of(slot(SLOT));
    let planned =
        operator.receive(BeaconResponse::ProposerDuties { epoch, duties: Ok(vec![proposer()]) });
    let [request] = &requests(&planned, DutyKind::Randao)[..] else { panic!("{planned:?}") };
    let signed = operator.step(Input::Signed(support::sign(request)));
    assert_eq!(support::jobs(&signed).len(), 1, "ours is the third");
}

#[test]
fn block_is_submitted_without_our_own_signature() {
    let (mut operator, _) = before_proposal();
    let _started = operator.start_slot(SLOT);
    let _begun = operator.fire(Alarm::Due(duty_of_kind(DutyKind::Proposer)));
    let proposal = block(SLOT, 1);
    let root = proposal.header.signing_root(&spec()).unwrap();
    let message = DutyMessage::Block(Arc::clone(&proposal));
    // Three peers have decided and signed. We have not, and submit it anyway.
    let mut outputs: Vec<Output> = Vec::new();
    for from in [2, 3, 4] {
        let signature = signature_of(from, 0, &root);
        let partial = Partial {
            validator: validator(0),
            share: share(from),
            message: message.clone(),
            signature,
        };
        let set = PartialSet { duty: duty_of_kind(DutyKind::Proposer), partials: vec![partial] };
        outputs.extend(operator.step(Input::Partials { from: share(from).operator(), set }));
    }
    let outputs = operator.combine_all(outputs);
    let submitted_block = queries(&outputs).into_iter().find_map(|query| match query {
        BeaconRequest::Submit { finished: SignedDuty::Block(proposal, signature), .. } => {
            Some((proposal, signature.bls()?))
        }
        _ => None,
    });
    assert_eq!(submitted_block, Some((proposal, group_signature_of(0, &root))));
}
