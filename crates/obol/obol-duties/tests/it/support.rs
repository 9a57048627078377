//! A small test protocol, and one operator whose three peers are simulated.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use hearth_crypto::threshold::split;
use hearth_crypto::{SecretKey, SlotJob, Unverified, Verified, Verify, complete_slot, k1};
use hearth_duties::{
    BeaconRequest, BeaconResponse, DutyEvent, DutyMessage, Failure, Proof, Round, Signable,
    SignedDuty, ValidatorRecord,
};
use hearth_obol_duties::{
    AgreedAttestation, AgreedValue, Alarm, Arming, CheckReply, CheckRequest, Cluster,
    ClusterValidator, Combination, ConsensusDraft, ConsensusMessage, Digest, DutyProtocol, Input,
    MalformedValue, Objection, Output, Partial, PartialSet, PayloadVote, PeerClients, SignReply,
    SignRequest, Timer, Value, Workflow,
};
use hearth_qbft::{Message, MessageKind, Vote, VoteWithProof};
use hearth_types::{
    AttestationData, AttesterDuty, BlockForm, ChainSpec, Checkpoint, CommitteeIndex,
    ContentDigests, DetachedContents, Duty, DutyKind, Epoch, ExecutionAddress, ForkName,
    ForkSchedule, ForkVersion, OperatorIndex, Proposal, Root, ScheduledFork, ShareIndex,
    SignatureBytes, SigningRoot, SingleAttestation, Slot, Threshold, UnixMillis, ValidatorIndex,
    ValidatorPubkey, unsigned_attestation,
};
use rand_chacha::ChaCha20Rng;
use rand_chacha::rand_core::SeedableRng as _;

pub(crate) const OPERATORS: u8 = 4;
pub(crate) const SLOT_MS: u64 = 12_000;
pub(crate) const SLOTS_PER_EPOCH: u64 = 4;
/// First epoch beyond the known forks.
pub(crate) const HORIZON: u64 = 100;

pub(crate) fn spec() -> ChainSpec {
    // Exits are always signed with Capella's fork version, and validator registrations with the
    // genesis version.
    let fork = |name, number| ScheduledFork {
        name,
        epoch: Epoch::new(0),
        version: ForkVersion::new([number; 4]),
    };
    let forks =
        vec![fork(ForkName::Phase0, 0), fork(ForkName::Capella, 3), fork(ForkName::Fulu, 6)];
    let forks = ForkSchedule::new(forks, Epoch::new(HORIZON)).unwrap();
    ChainSpec::new(UnixMillis::new(1_000_000), Root::new([7; 32]), SLOT_MS, SLOTS_PER_EPOCH, forks)
        .unwrap()
}

/// Agreement of the operators of Hearth nodes, soon after genesis.
pub(crate) fn agreed(fee_recipient: ExecutionAddress) -> Input {
    Input::FeeRecipientAgreed { fee_recipient, agreed_s: 1_050 }
}

pub(crate) fn slot(number: u64) -> Slot {
    Slot::new(number)
}

pub(crate) fn duty(number: u64) -> Duty {
    Duty::attester(slot(number))
}

/// The operator with this number. Numbers start at 1, as for shares.
pub(crate) fn operator(number: u8) -> OperatorIndex {
    share(number).operator()
}

pub(crate) fn share(number: u8) -> ShareIndex {
    ShareIndex::new(number).unwrap()
}

/// Values are JSON; the leader of slot `s` is the operator at position `s mod n`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Plain;

type Entry = (ValidatorPubkey, AttestationData, AttesterDuty);

impl DutyProtocol for Plain {
    fn first_leader(&self, duty: Duty, operators: u8) -> OperatorIndex {
        let position = duty.slot.get() % u64::from(operators);
        OperatorIndex::new(u8::try_from(position).unwrap()).unwrap()
    }

    fn round_deadline(&self, spec: &ChainSpec, duty: Duty, timer: Timer, _: bool) -> UnixMillis {
        let length = timer.round.get().saturating_mul(1_000);
        let doubled = if timer.arming == Arming::Again { length.saturating_mul(2) } else { length };
        spec.attestation_due(duty.slot).saturating_add(doubled)
    }

    fn duty_deadline(&self, spec: &ChainSpec, duty: Duty) -> Option<UnixMillis> {
        let last =
            spec.slot_start(duty.slot.saturating_add(SLOTS_PER_EPOCH)).saturating_add(SLOT_MS / 12);
        (duty.kind != DutyKind::BuilderRegistration).then_some(last)
    }

    fn encode_value(&self, _: &ChainSpec, value: &AgreedValue) -> Value {
        let attestations = match value {
            AgreedValue::Attestations(attestations) => attestations,
            AgreedValue::Block(key, proposal) if proposal.detached.is_some() => {
                let digests =
                    proposal.content_digests().map_or([[0; 32]; 2], |it| [it.envelope, it.blobs]);
                let parts = [
                    &key.as_bytes()[..],
                    &[DETACHED_BLOCK],
                    digests.as_flattened(),
                    &proposal.bytes,
                ];
                return raw_value(&parts.concat());
            }
            AgreedValue::Block(key, proposal) => {
                let blinded = match proposal.form() {
                    BlockForm::Short => [SHORT_BLOCK],
                    BlockForm::Full if proposal.payload.is_some() => [BLOCK_WITH_ENVELOPE],
                    _ => [u8::from(proposal.blinded) + u8::from(proposal.lacks_payload)],
                };
                return raw_value(&[&key.as_bytes()[..], &blinded, &proposal.bytes].concat());
            }
            AgreedValue::PayloadAttestations(votes) => {
                let plain = votes.iter().map(|(key, vote)| match vote {
                    PayloadVote::Status(status) => (key, Some(status)),
                    PayloadVote::NoBlock(_) => (key, None),
                });
                return raw_value(&serde_json::to_vec(&BTreeMap::from_iter(plain)).unwrap());
            }
            _ => return raw_value(b"another value"),
        };
        let entries: Vec<Entry> =
            attestations.iter().map(|(key, agreed)| (*key, agreed.data, agreed.duty)).collect();
        raw_value(&serde_json::to_vec(&entries).unwrap())
    }

    fn decode_value(
        &self,
        spec: &ChainSpec,
        duty: Duty,
        value: &Value,
    ) -> Result<AgreedValue, MalformedValue> {
        if duty.kind == DutyKind::Proposer {
            let (key, block) = value.bytes.split_first_chunk().unwrap();
            let (blinded, block) = block.split_first().unwrap();
            let fork = if spec.is_gloas(duty.slot) { ForkName::Gloas } else { ForkName::Fulu };
            if block.is_empty() {
                return Err(MalformedValue { duty, reason: "another form".into() });
            }
            let read = |fork, form| Proposal::read_form(spec, fork, form, block.into()).unwrap();
            let proposal = match *blinded {
                DETACHED_BLOCK => read_detached(spec, block),
                SHORT_BLOCK => read(fork, BlockForm::Short),
                BLOCK_WITH_ENVELOPE => read(fork, BlockForm::Full),
                _ => Proposal {
                    fork,
                    blinded: *blinded > 0,
                    lacks_payload: *blinded == 2,
                    ..read(ForkName::Fulu, BlockForm::Full)
                },
            };
            return Ok(AgreedValue::Block(ValidatorPubkey::new(*key), proposal.into()));
        }
        if duty.kind == DutyKind::PayloadAttestation {
            let plain: BTreeMap<ValidatorPubkey, Option<_>> = serde_json::from_slice(&value.bytes)
                .map_err(|error| MalformedValue { duty, reason: error.to_string() })?;
            let votes = plain.into_iter().map(|(key, status)| {
                (key, status.map_or(PayloadVote::NoBlock(duty.slot), PayloadVote::Status))
            });
            return Ok(AgreedValue::PayloadAttestations(votes.collect()));
        }
        let entries: Vec<Entry> = serde_json::from_slice(&value.bytes)
            .map_err(|error| MalformedValue { duty, reason: error.to_string() })?;
        let agreed = |(key, data, duty)| (key, AgreedAttestation { data, duty });
        Ok(AgreedValue::Attestations(entries.into_iter().map(agreed).collect()))
    }
}

// How `Plain` marks real Gloas blocks. All others are Fulu blocks with changed flags.
const BLOCK_WITH_ENVELOPE: u8 = 3;
const SHORT_BLOCK: u8 = 4;
const DETACHED_BLOCK: u8 = 5;

/// Reads two digests, which may be zeros, and the block after them.
fn read_detached(spec: &ChainSpec, bytes: &[u8]) -> Proposal {
    let (&envelope, rest) = bytes.split_first_chunk::<32>().unwrap();
    let (&blobs, block) = rest.split_first_chunk::<32>().unwrap();
    let block = Proposal::read(spec, ForkName::Gloas, true, block.into()).unwrap();
    if envelope == [0; 32] {
        return block.detach();
    }

    let detached = Some(DetachedContents::Digests(ContentDigests { envelope, blobs }));
    Proposal { detached, lacks_payload: false, ..block }
}

/// Operators 2 and 3 run Hearth, and so does operator 4 unless the cluster has Charon.
pub(crate) fn clients(has_charon: bool) -> PeerClients {
    let mut clients = PeerClients { hearth: [2, 3].map(operator).into(), ..PeerClients::default() };
    let last = if has_charon { &mut clients.other } else { &mut clients.hearth };
    last.insert(operator(4));
    clients
}

/// A value of any bytes.
pub(crate) fn raw_value(bytes: &[u8]) -> Value {
    Value { digest: Digest(k1::keccak256(bytes)), bytes: bytes.into() }
}

/// A validator whose key is split among four operators.
struct Dealt {
    pubkey: ValidatorPubkey,
    keys: ClusterValidator,
    secret: SecretKey,
    shares: Vec<SecretKey>,
}

/// Five validators with a threshold of three shares. The first three are sorted by public key.
static DEALT: LazyLock<Vec<Dealt>> = LazyLock::new(|| {
    let mut rng = ChaCha20Rng::seed_from_u64(1);
    let mut dealt: Vec<Dealt> = (0..5)
        .map(|_| {
            let secret = SecretKey::generate(&mut rng);
            let shares = split(&secret, threshold(), OPERATORS, &mut rng);
            let group = secret.public_key();
            let keys = shares.iter().map(SecretKey::public_key).collect();
            let keys = ClusterValidator::new(group, keys);
            Dealt { pubkey: ValidatorPubkey::new(group.to_bytes()), keys, secret, shares }
        })
        .collect();
    dealt[..3].sort_by_key(|validator| validator.pubkey);
    dealt
});

pub(crate) fn threshold() -> Threshold {
    Threshold::new(3, OPERATORS).unwrap()
}

/// The validator at `position`.
pub(crate) fn validator(position: usize) -> ValidatorPubkey {
    DEALT[position].pubkey
}

pub(crate) fn index(position: usize) -> ValidatorIndex {
    ValidatorIndex::new(40 + position as u64)
}

fn position(validator: &ValidatorPubkey) -> usize {
    DEALT.iter().position(|dealt| dealt.pubkey == *validator).unwrap()
}

/// Operator 1's view of the cluster with the first `validators` validators.
pub(crate) fn cluster(validators: usize) -> Cluster {
    Cluster {
        me: operator(1),
        operators: OPERATORS,
        threshold: threshold(),
        validators: DEALT
            .iter()
            .take(validators)
            .map(|dealt| (dealt.pubkey, dealt.keys.clone()))
            .collect(),
    }
}

pub(crate) fn record(position: usize) -> ValidatorRecord {
    ValidatorRecord {
        pubkey: validator(position),
        index: index(position),
        active: true,
        slashed: false,
        pending_activation: None,
        exit_epoch: None,
        paid_out: false,
    }
}

pub(crate) fn attester(position: usize, number: u64) -> AttesterDuty {
    AttesterDuty {
        pubkey: validator(position),
        slot: slot(number),
        validator_index: index(position),
        committee_index: CommitteeIndex::new(position as u64),
        committee_length: 8,
        committees_at_slot: 4,
        position_in_committee: 2,
    }
}

/// Valid attestation data of a slot. `head` makes it distinct.
pub(crate) fn data(number: u64, head: u8) -> AttestationData {
    let target = number / SLOTS_PER_EPOCH;
    AttestationData {
        slot: slot(number),
        index: CommitteeIndex::new(0),
        beacon_block_root: Root::new([head; 32]),
        source: Checkpoint {
            epoch: Epoch::new(target.saturating_sub(1)),
            root: Root::new([2; 32]),
        },
        target: Checkpoint { epoch: Epoch::new(target), root: Root::new([3; 32]) },
    }
}

/// A value with these attestations.
pub(crate) fn value_of(votes: &[(usize, AttestationData)]) -> Value {
    let agreed = |(position, data): &(usize, AttestationData)| {
        let duty = attester(*position, data.slot.get());
        (validator(*position), AgreedAttestation { data: *data, duty })
    };
    Plain.encode_value(&spec(), &AgreedValue::Attestations(votes.iter().map(agreed).collect()))
}

/// The value of a leader that knows a duty for each of the first `validators` validators.
pub(crate) fn value(number: u64, head: u8, validators: usize) -> Value {
    value_of(&(0..validators).map(|position| (position, data(number, head))).collect::<Vec<_>>())
}

pub(crate) fn signing_root(data: &AttestationData) -> SigningRoot {
    unsigned_attestation(&spec(), data).unwrap().root
}

/// The signature of one share.
pub(crate) fn signature(number: u8, position: usize, data: &AttestationData) -> SignatureBytes {
    signature_of(number, position, &signing_root(data))
}

/// The same for any signing root.
pub(crate) fn signature_of(number: u8, position: usize, root: &SigningRoot) -> SignatureBytes {
    DEALT[position].shares[usize::from(number) - 1].sign(root).to_bytes()
}

/// The group signature.
pub(crate) fn group_signature(position: usize, data: &AttestationData) -> SignatureBytes {
    group_signature_of(position, &signing_root(data))
}

/// The same for any signing root.
pub(crate) fn group_signature_of(position: usize, root: &SigningRoot) -> SignatureBytes {
    DEALT[position].secret.sign(root).to_bytes()
}

/// A partial signature of an attestation, whose fields a test may change.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PartialAttestation {
    pub(crate) validator: ValidatorPubkey,
    pub(crate) share: ShareIndex,
    pub(crate) data: AttestationData,
    pub(crate) validator_index: ValidatorIndex,
    pub(crate) committee_index: CommitteeIndex,
    pub(crate) signature: SignatureBytes,
}

impl From<PartialAttestation> for Partial {
    fn from(partial: PartialAttestation) -> Self {
        let PartialAttestation {
            validator,
            share,
            data,
            validator_index,
            committee_index,
            signature,
        } = partial;
        let message = DutyMessage::Attestation { data, committee_index, validator_index };
        Self { validator, share, message, signature }
    }
}

pub(crate) fn partial(number: u8, position: usize, data: AttestationData) -> PartialAttestation {
    PartialAttestation {
        validator: validator(position),
        share: share(number),
        data,
        validator_index: index(position),
        committee_index: attester(position, data.slot.get()).committee_index,
        signature: signature(number, position, &data),
    }
}

/// Partial signatures of operator `number` for these validators.
pub(crate) fn partials(number: u8, positions: &[usize], data: AttestationData) -> Input {
    set(number, data.slot.get(), positions.iter().map(|at| partial(number, *at, data)).collect())
}

pub(crate) fn set(number: u8, of_slot: u64, partials: Vec<PartialAttestation>) -> Input {
    let partials = partials.into_iter().map(Partial::from).collect();
    Input::Partials { from: operator(number), set: PartialSet { duty: duty(of_slot), partials } }
}

pub(crate) fn vote(kind: MessageKind, from: u8, round: u64, value: Option<&Value>) -> Vote<Digest> {
    Vote {
        kind,
        from: operator(from),
        round: Round::new(round).unwrap(),
        value: value.map(|value| value.digest),
        prepared_round: None,
        prepared_value: None,
    }
}

pub(crate) fn signed(vote: Vote<Digest>) -> VoteWithProof<Digest, Proof> {
    VoteWithProof { vote, proof: Proof(Vec::new().into()) }
}

/// A message that `from` sends itself, without a justification.
pub(crate) fn vote_from(
    number: u64,
    kind: MessageKind,
    from: u8,
    round: u64,
    value: &Value,
) -> Input {
    let named = (kind != MessageKind::RoundChange).then_some(value);
    let message =
        Message { signed: signed(vote(kind, from, round, named)), justification: Vec::new() };
    let values = named.cloned().into_iter().collect();
    consensus(from, ConsensusMessage { duty: duty(number), message, values })
}

pub(crate) fn consensus(via: u8, message: ConsensusMessage) -> Input {
    Input::Consensus { via: operator(via), message: verified(message) }
}

struct Believed(ConsensusMessage);

impl Verify for Believed {
    type Context = ();
    type Error = ();
    fn check(&self, (): &()) -> Result<(), ()> {
        Ok(())
    }
}

fn verified(message: ConsensusMessage) -> Verified<ConsensusMessage> {
    Unverified::new(Believed(message)).verify(&()).unwrap().map(|believed| believed.0)
}

/// Our own message, signed and returned as an input.
pub(crate) fn own_vote(draft: &ConsensusDraft) -> Input {
    let ConsensusDraft { duty, draft, values } = draft.clone();
    let message = Message { signed: signed(draft.vote), justification: draft.justification };
    consensus(1, ConsensusMessage { duty, message, values })
}

/// Response of our signer when it refuses nothing.
pub(crate) fn sign(request: &SignRequest) -> SignReply {
    let signed = |(validator, message): &(ValidatorPubkey, Signable)| {
        let root = match message {
            Signable::Attestation(vote, _) => vote.root,
            Signable::Block(header) => header.signing_root(&spec()).unwrap(),
            Signable::NonSlashable(message) => message.signing_root(&spec()).unwrap(),
        };
        (*validator, Ok(DEALT[position(validator)].shares[0].sign(&root).to_bytes()))
    };
    SignReply { duty: request.duty, signatures: request.messages.iter().map(signed).collect() }
}

pub(crate) fn combine(Combination { duty, job }: &Combination) -> Input {
    let outcome = complete_slot(job, &mut ChaCha20Rng::seed_from_u64(3));
    Input::Combined { duty: *duty, outcome }
}

/// Operator 1. Its clock moves only when a test moves it.
///
/// By default it returns only outputs about attestations. Every attester also has a selection
/// proof, which most tests ignore.
pub(crate) struct Operator {
    pub(crate) workflow: Workflow<Plain>,
    pub(crate) now: UnixMillis,
    pub(crate) all_outputs: bool,
}

impl Operator {
    pub(crate) fn new(cluster: Cluster) -> Self {
        Self {
            workflow: Workflow::new(cluster, spec(), Plain),
            now: spec().genesis_time,
            all_outputs: false,
        }
    }

    /// An operator whose first `validators` validators attest in slot `number`. The duty has begun,
    /// and no message about it has arrived.
    pub(crate) fn on_duty(number: u64, validators: usize) -> Self {
        let mut operator = Self::new(cluster(validators));
        operator.load_duties(number, validators);
        operator.begin(number);
        operator
    }

    /// The same after its beacon node has responded.
    pub(crate) fn on_duty_with_own_data(number: u64, validators: usize) -> Self {
        let mut operator = Self::on_duty(number, validators);
        operator.receive_own_data(number);
        operator
    }

    pub(crate) fn receive_own_data(&mut self, number: u64) {
        let _ = self.receive(BeaconResponse::AttestationData {
            slot: slot(number),
            data: Ok(data(number, 1)),
        });
    }

    pub(crate) fn load_duties(&mut self, number: u64, validators: usize) {
        let _asked = self.start_slot(number);
        let _asked =
            self.receive(BeaconResponse::Validators(Ok((0..validators).map(record).collect())));
        let epoch = spec().epoch_of(slot(number));
        let duties = Ok((0..validators).map(|position| attester(position, number)).collect());
        let _planned = self.receive(BeaconResponse::AttesterDuties { epoch, duties });
    }

    /// One step, and the outputs that follow when our signer objects to nothing.
    pub(crate) fn step(&mut self, input: Input) -> Vec<Output> {
        let outputs = self.one_step(input);
        let checks: Vec<Input> = checks(&outputs).iter().map(|check| objects(check, &[])).collect();
        outputs
            .into_iter()
            .chain(checks.into_iter().flat_map(|check| self.one_step(check)))
            .collect()
    }

    pub(crate) fn one_step(&mut self, input: Input) -> Vec<Output> {
        let mut outputs = self.workflow.step(self.now, input);
        outputs.retain(|output| self.all_outputs || is_about_votes(output));
        outputs
    }

    pub(crate) fn receive(&mut self, reply: BeaconResponse) -> Vec<Output> {
        self.step(Input::BeaconResponse(reply))
    }

    pub(crate) fn fire(&mut self, alarm: Alarm) -> Vec<Output> {
        self.step(Input::Alarm(alarm))
    }

    pub(crate) fn start_slot(&mut self, number: u64) -> Vec<Output> {
        self.now = spec().slot_start(slot(number));
        self.fire(Alarm::SlotStart(slot(number)))
    }

    pub(crate) fn begin(&mut self, number: u64) -> Vec<Output> {
        self.now = spec().attestation_due(slot(number));
        self.fire(Alarm::Due(duty(number)))
    }

    /// The other three operators send a COMMIT for `value`.
    pub(crate) fn decide(&mut self, number: u64, value: &Value) -> Vec<Output> {
        (2..=OPERATORS)
            .flat_map(|from| self.step(vote_from(number, MessageKind::Commit, from, 1, value)))
            .collect()
    }

    /// The cluster decides, and our signer signs.
    pub(crate) fn decide_and_sign(&mut self, number: u64, value: &Value) -> Vec<Output> {
        let mut outputs = self.decide(number, value);
        for request in requests(&outputs) {
            outputs.extend(self.step(Input::Signed(sign(&request))));
        }
        outputs
    }

    /// Runs every combination that the outputs request, and those that follow.
    pub(crate) fn combine_all(&mut self, outputs: Vec<Output>) -> Vec<Output> {
        let mut all = Vec::new();
        let mut fresh = outputs;
        for _ in 0..100 {
            let answers: Vec<Input> = fresh.iter().filter_map(combination).map(combine).collect();
            all.append(&mut fresh);
            if answers.is_empty() {
                return all;
            }
            fresh = answers.into_iter().flat_map(|answer| self.step(answer)).collect();
        }
        panic!("combinations without end")
    }

    /// The beacon node accepts `validators` attestations.
    pub(crate) fn taken(&mut self, number: u64, validators: usize) -> Vec<Output> {
        self.receive(BeaconResponse::Submitted { duty: duty(number), validators, outcome: Ok(()) })
    }

    /// The reported result, one slot after the duty was due.
    pub(crate) fn verdict(&mut self, number: u64) -> (Option<Failure>, Vec<ShareIndex>) {
        self.now = spec().attestation_due(slot(number + 1));
        let outputs = self.fire(Alarm::ReportResult(duty(number)));
        match &outputs[..] {
            [Output::Report(DutyEvent::Finished { failure, signers, .. })] => {
                (failure.clone(), signers.clone())
            }
            other => panic!("{other:?}"),
        }
    }
}

/// Whether an output is about attestations or about no specific duty.
fn is_about_votes(output: &Output) -> bool {
    let votes = |duty: &Duty| duty.kind == DutyKind::Attester;
    match output {
        Output::SetAlarm { alarm, .. } => match alarm {
            Alarm::SlotStart(_) => true,
            Alarm::HandOverBlock(_) | Alarm::HandOverPayload(_) | Alarm::RequestContents(_) => {
                false
            }
            Alarm::Due(duty)
            | Alarm::Recheck(duty)
            | Alarm::RoundEnd(duty, _)
            | Alarm::ReportResult(duty)
            | Alarm::Expired(duty) => votes(duty),
        },
        Output::SendBeaconRequest(question) => !matches!(
            question.query,
            BeaconRequest::SyncDuties { .. }
                | BeaconRequest::ProposerDuties { .. }
                | BeaconRequest::Announce(_)
        ),
        Output::Sign(request) => votes(&request.duty),
        Output::Check(request) => votes(&request.duty),
        Output::SendPartials(set) | Output::RepeatPartials(_, set) => votes(&set.duty),
        Output::Combine(combination) => votes(&combination.duty),
        _ => true,
    }
}

pub(crate) fn queries(outputs: &[Output]) -> Vec<BeaconRequest> {
    let query = |output: &Output| match output {
        Output::SendBeaconRequest(question) => Some(question.query.clone()),
        _ => None,
    };
    outputs.iter().filter_map(query).collect()
}

pub(crate) fn alarms(outputs: &[Output]) -> BTreeMap<Alarm, UnixMillis> {
    let alarm = |output: &Output| match output {
        Output::SetAlarm { at, alarm } => Some((*alarm, *at)),
        _ => None,
    };
    outputs.iter().filter_map(alarm).collect()
}

pub(crate) fn drafts(outputs: &[Output]) -> Vec<ConsensusDraft> {
    let draft = |output: &Output| match output {
        Output::SendConsensus(draft) => Some(draft.clone()),
        _ => None,
    };
    outputs.iter().filter_map(draft).collect()
}

/// Types of the consensus messages that are sent.
pub(crate) fn sent_kinds(outputs: &[Output]) -> Vec<MessageKind> {
    drafts(outputs).iter().map(|draft| draft.draft.vote.kind).collect()
}

pub(crate) fn requests(outputs: &[Output]) -> Vec<SignRequest> {
    let request = |output: &Output| match output {
        Output::Sign(request) => Some(request.clone()),
        _ => None,
    };
    outputs.iter().filter_map(request).collect()
}

pub(crate) fn checks(outputs: &[Output]) -> Vec<CheckRequest> {
    let check = |output: &Output| match output {
        Output::Check(request) => Some(request.clone()),
        _ => None,
    };
    outputs.iter().filter_map(check).collect()
}

/// Response of our signer that refuses the attestations of these validators. `true` marks a
/// slashable one.
pub(crate) fn objects(request: &CheckRequest, against: &[(usize, bool)]) -> Input {
    let objections = against.iter().map(|(position, slashable)| Objection {
        validator: validator(*position),
        slashable: *slashable,
        reason: "signed before".into(),
    });
    let duty = request.duty;
    let round = request.round;
    let asked = request.messages.len();
    Input::Checked(CheckReply {
        duty,
        round,
        checked_count: asked,
        objections: objections.collect(),
    })
}

/// Leaders whose proposals were not supported, with reasons.
pub(crate) fn withheld(outputs: &[Output]) -> Vec<(u8, &str)> {
    let withheld = |output| match output {
        &Output::Report(DutyEvent::PrepareWithheld { leader, ref reason, .. }) => {
            Some((leader.share().get(), reason.as_str()))
        }
        _ => None,
    };
    outputs.iter().filter_map(withheld).collect()
}

pub(crate) fn combination(output: &Output) -> Option<&Combination> {
    match output {
        Output::Combine(combination) => Some(combination),
        _ => None,
    }
}

pub(crate) fn jobs(outputs: &[Output]) -> Vec<&SlotJob> {
    outputs.iter().filter_map(combination).map(|combination| &combination.job).collect()
}

/// Shares in a combination's first validator.
pub(crate) fn shares_of(job: &SlotJob) -> Vec<u8> {
    job.validators[0].partials.iter().map(|partial| partial.share.get()).collect()
}

pub(crate) fn submissions(outputs: &[Output]) -> Vec<SingleAttestation> {
    let submitted = |query| match query {
        BeaconRequest::Submit { finished: SignedDuty::Attestations(attestations), .. } => {
            attestations.iter().map(|one| one.bls().unwrap()).collect()
        }
        _ => Vec::new(),
    };
    queries(outputs).into_iter().flat_map(submitted).collect()
}

/// Operators that were reported for misbehavior, with reasons.
pub(crate) fn misbehaved(outputs: &[Output]) -> Vec<(u8, &str)> {
    let blame = |output| match output {
        &Output::Report(DutyEvent::Misbehaved { operator, ref reason }) => {
            Some((operator.share().get(), reason.as_str()))
        }
        _ => None,
    };
    outputs.iter().filter_map(blame).collect()
}

/// Refused validators, with reasons.
pub(crate) fn refused(outputs: &[Output]) -> Vec<(ValidatorPubkey, &str)> {
    let refusal = |output| match output {
        &Output::Report(DutyEvent::Refused { validator, ref reason, .. }) => {
            Some((validator, reason.as_str()))
        }
        _ => None,
    };
    outputs.iter().filter_map(refusal).collect()
}
