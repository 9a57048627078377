//! Committee on the simulated chain, with a seeded network. It fails at the first slashable pair, and at the first
//! message of an honest operator that another one rejects.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock};

use hearth_crypto::SecretKey;
use hearth_crypto::threshold::split_at;
use hearth_duties::{Announcement, BeaconRequest, BeaconResponse, DutyEvent, Signable, SignedDuty};
use hearth_signer_process::{HeldShare, HexBytes};
use hearth_sim::chain::{Chain, ChainView, SlashableMessage};
use hearth_ssv::{OperatorId, OperatorPrivateKey, OperatorSet};
use hearth_ssv_duties::wire::{Encode, Envelope};
use hearth_ssv_duties::{ChainFacts, Committee, Directory, Input, Member, OwnerEvent, Seats, Verdict};
use hearth_ssv_node::operator::{BlockQuery, BlockVotes, Reading, Roster};
use hearth_types::{
    ChainSpec, Epoch, ExecutionAddress, PayloadStatus, PtcDuty, Slot, UnixMillis, ValidatorIndex,
    ValidatorPubkey,
};
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;
use tempfile::TempDir;

use crate::operator::{Effects, News, Operator};

pub(crate) const RECIPIENT: ExecutionAddress = ExecutionAddress::new([0xfe; 20]);
/// First slot with signatures. Each signing history is new, so the signers wait for two epochs.
pub(crate) const FIRST: u64 = 8;
/// Answer of an execution client that always has the block of the current slot.
pub(crate) const IN_SYNC: Reading = Reading::Current(Slot::new(u64::MAX));

/// Key of the operator at a position.
pub(crate) fn key(position: usize) -> &'static OperatorPrivateKey {
    static KEYS: [OnceLock<OperatorPrivateKey>; 13] = [const { OnceLock::new() }; 13];
    KEYS[position]
        .get_or_init(|| OperatorPrivateKey::generate(&mut ChaCha8Rng::seed_from_u64(position as u64)).unwrap())
}

/// Each validator has an owner of its own.
pub(crate) fn owner(validator: u64) -> ExecutionAddress {
    ExecutionAddress::new([1 + u8::try_from(validator).unwrap(); 20])
}

/// Program with the key of an operator.
pub(crate) struct Program {
    pub(crate) position: usize,
    /// `None`: it is stopped.
    pub(crate) operator: Option<Operator>,
    folder: TempDir,
    marker: Option<hearth_slashing::RollbackMarker>,
    pub(crate) view: ChainView,
    /// Key shares that it has read, each with its first epoch.
    read: BTreeMap<ValidatorPubkey, (Arc<Vec<SecretKey>>, Epoch)>,
    /// Answer of its execution client in each slot. `None`: it is silent.
    pub(crate) reading: Option<Reading>,
    /// Whether its beacon node fails each request for a block.
    pub(crate) lacks_blocks: bool,
    /// Whether its computer sleeps.
    pub(crate) is_asleep: bool,
    pub(crate) is_honest: bool,
    /// Everything that it has ever signed.
    signed: Chain,
}

pub(crate) struct World {
    pub(crate) spec: Arc<ChainSpec>,
    pub(crate) chain: Chain,
    pub(crate) rng: ChaCha8Rng,
    pub(crate) seats: Seats,
    pub(crate) programs: Vec<Program>,
    /// Longest way of a message, in milliseconds.
    pub(crate) delay_ms: u64,
    pub(crate) reports: Vec<DutyEvent>,
    /// Submissions of Gloas that the chain cannot judge.
    pub(crate) of_gloas: Vec<SignedDuty>,
    /// Programs that have noticed another one with their key.
    pub(crate) copies: BTreeSet<usize>,
    /// All messages that were sent.
    pub(crate) log: Vec<Envelope>,
    seed: u64,
    secrets: Vec<SecretKey>,
    registered: BTreeMap<ValidatorPubkey, Arc<Vec<SecretKey>>>,
    now: UnixMillis,
    /// Messages by their arrival: author, receiver, and bytes.
    travelling: BTreeMap<(UnixMillis, u64), (usize, usize, Vec<u8>)>,
    /// Honest signers of each root, by the public key of the first share of its split.
    signers: BTreeMap<([u8; 48], [u8; 32]), BTreeSet<usize>>,
}

impl World {
    /// Committee at genesis, with registered validators. `duties` selects those that the chain assigns.
    pub(crate) fn new(
        seed: u64,
        spec: ChainSpec,
        operators: usize,
        validators: usize,
        duties: fn(Chain) -> Chain,
    ) -> Self {
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        let secrets: Vec<_> = (0..validators).map(|_| SecretKey::generate(&mut rng)).collect();
        let chain = duties(Chain::new(spec, secrets.iter().map(SecretKey::public_key).collect()));
        let ids: Vec<_> =
            (1..=operators as u64).map(|number| OperatorId::new(number * number * 7).unwrap()).collect();
        let key_of = |id| Some(key(ids.iter().position(|known| *known == id)?).public_key().clone());
        let mut world = Self {
            spec: Arc::new(chain.spec().clone()),
            seats: Seats::new(OperatorSet::new(ids.clone()).unwrap(), key_of),
            now: chain.spec().genesis_time,
            chain,
            rng,
            seed,
            secrets,
            delay_ms: 100,
            programs: Vec::new(),
            reports: Vec::new(),
            of_gloas: Vec::new(),
            copies: BTreeSet::new(),
            log: Vec::new(),
            registered: BTreeMap::new(),
            travelling: BTreeMap::new(),
            signers: BTreeMap::new(),
        };
        (0..validators).for_each(|validator| world.register(validator));
        (0..operators).for_each(|position| world.add_program(position));
        world
    }

    pub(crate) fn pubkey(&self, validator: usize) -> ValidatorPubkey {
        ValidatorPubkey::new(self.secrets[validator].public_key().to_bytes())
    }

    /// Registers a validator with new key shares. Each program learns of it in [`Self::read_registry`].
    pub(crate) fn register(&mut self, validator: usize) {
        let operators = self.seats.operators();
        let shares = split_at(&self.secrets[validator], operators.threshold(), operators.ids(), &mut self.rng);
        self.registered.insert(self.pubkey(validator), Arc::new(shares));
    }

    pub(crate) fn remove(&mut self, validator: usize) {
        self.registered.remove(&self.pubkey(validator));
    }

    pub(crate) fn add_program(&mut self, position: usize) {
        let view = ChainView { number: u8::try_from(self.programs.len()).unwrap(), ..ChainView::default() };
        let (folder, signed) = (tempfile::tempdir().unwrap(), Chain::new((*self.spec).clone(), Vec::new()));
        let (operator, marker, read) = (None, None, BTreeMap::new());
        let (reading, is_asleep) = (Some(IN_SYNC), false);
        self.programs.push(Program {
            position,
            operator,
            folder,
            marker,
            view,
            read,
            reading,
            is_asleep,
            lacks_blocks: false,
            is_honest: true,
            signed,
        });
        self.start(self.programs.len() - 1);
    }

    pub(crate) fn stop(&mut self, program: usize) {
        let program = &mut self.programs[program];
        program.marker = program.operator.take().map(|operator| operator.marker).or(program.marker.take());
    }

    /// Gives a validator to another runner in each node, or to none.
    pub(crate) fn contest(&mut self, validator: Option<usize>) {
        let contested: BTreeSet<_> = validator.into_iter().map(|validator| self.pubkey(validator)).collect();
        self.programs
            .iter_mut()
            .flat_map(|program| &mut program.operator)
            .for_each(|it| it.contested.clone_from(&contested));
    }

    /// Stops a program, and deletes its whole data folder.
    pub(crate) fn lose_data(&mut self, program: usize) {
        self.stop(program);
        let program = &mut self.programs[program];
        (program.folder, program.marker, program.read) = (tempfile::tempdir().unwrap(), None, BTreeMap::new());
    }

    pub(crate) fn start(&mut self, number: usize) {
        self.stop(number);
        let program = &mut self.programs[number];
        let operator = Operator::start(
            &self.spec,
            key(program.position),
            (program.folder.path(), program.marker.take()),
            self.now,
        );
        (program.operator, program.is_asleep) = (Some(operator), false);
        self.read_registry(number);
    }

    pub(crate) fn read_registry(&mut self, number: usize) {
        let (next, program) = (self.epoch().next(), &mut self.programs[number]);
        let Some(operator) = program.operator.as_mut().filter(|_| !program.is_asleep) else { return };
        program.read.retain(|validator, (known, _)| {
            self.registered.get(validator).is_some_and(|shares| Arc::ptr_eq(shares, known))
        });
        for (validator, shares) in &self.registered {
            program.read.entry(*validator).or_insert_with(|| (Arc::clone(shares), next));
        }
        let member = |(validator, (shares, first)): (&ValidatorPubkey, &(Arc<Vec<SecretKey>>, Epoch))| {
            let shares = shares.iter().map(|share| share.public_key().to_bytes()).collect();
            (*validator, Member { shares, fee_recipient: RECIPIENT, first: *first })
        };
        let me = self.seats.operators().ids()[program.position];
        let committee =
            Committee { seats: self.seats.clone(), me, validators: program.read.iter().map(member).collect() };
        // The rules about the number of signatures count each validator that a peer may still have.
        let all: BTreeMap<_, _> =
            self.chain.validators().map(|index| (self.chain.pubkey_of(index).unwrap(), index)).collect();
        operator.gate.directory =
            Arc::new(Directory::with(Some(me), [(self.seats.clone(), all.keys().copied().collect())]));
        operator.gate.facts = Arc::new(ChainFacts { active: all, ..ChainFacts::default() });
        let held = program.read.iter().map(|(validator, (shares, first))| {
            // The same bytes each time, as in the contract.
            let (share, rng) = (&shares[program.position], &mut ChaCha8Rng::seed_from_u64(0));
            let encrypted = key(program.position).public_key().encrypt_share(share, rng).unwrap();
            let public = ValidatorPubkey::new(share.public_key().to_bytes());
            (
                *validator,
                HeldShare { public, encrypted: HexBytes(encrypted.as_bytes().to_vec()), first: *first },
            )
        });
        let owners =
            self.chain.validators().map(|index| (self.chain.pubkey_of(index).unwrap(), owner(index.get())));
        let roster = Roster {
            owners: owners.collect(),
            me: Some((me, RECIPIENT)),
            committees: vec![committee],
            shares: held.collect(),
        };
        self.tell(number, News::Roster(roster));
        self.ask_execution_client(number);
    }

    fn ask_execution_client(&mut self, number: usize) {
        if let Some(reading) = self.programs[number].reading.clone() {
            self.tell(number, News::Reading(reading));
        }
    }

    /// Passes a request of the owner in the current slot to all programs.
    pub(crate) fn request(&mut self, validator: usize, event: OwnerEvent) {
        let (slot, validator) = (self.slot(), self.pubkey(validator));
        for number in 0..self.programs.len() {
            self.programs[number]
                .operator
                .iter_mut()
                .for_each(|operator| operator.gate.expect_exit(validator, slot));
            self.step(number, Input::Owner(slot, validator, event));
        }
    }

    pub(crate) fn slot(&self) -> Slot {
        self.spec.slot_at(self.now).unwrap()
    }

    pub(crate) fn epoch(&self) -> Epoch {
        self.spec.epoch_of(self.slot())
    }

    /// Runs until the start of a slot.
    pub(crate) fn run_to(&mut self, slot: u64) {
        self.run_until(self.spec.slot_start(Slot::new(slot)).saturating_sub(1));
    }

    pub(crate) fn run_until(&mut self, end: UnixMillis) {
        loop {
            let ticks = self.programs.iter().enumerate().filter_map(|(number, one)| {
                Some((one.operator.as_ref().filter(|_| !one.is_asleep)?.next_tick(), Some(number)))
            });
            let arrival = self.travelling.keys().next().map(|(at, _)| (*at, None));
            let Some((at, program)) = ticks.chain(arrival).min().filter(|(at, _)| *at <= end) else { break };
            self.pass(at);
            match program {
                Some(number) => self.step(number, Input::Tick),
                None => self.deliver(),
            }
        }
        self.pass(end);
    }

    fn pass(&mut self, until: UnixMillis) {
        let slot = self.slot();
        self.now = self.now.max(until);
        self.chain.advance(self.slot());
        if self.slot() > slot {
            (0..self.programs.len()).for_each(|number| self.ask_execution_client(number));
        }
    }

    fn deliver(&mut self) {
        let (_, (from, to, bytes)) = self.travelling.pop_first().unwrap();
        let (is_honest, subnet) = (self.programs[from].is_honest, self.seats.id().subnet());
        let Some(operator) = self.programs[to].operator.as_mut().filter(|it| !it.is_alone) else { return };
        // A liar uses another peer for each message.
        let peer = if is_honest { from as u64 } else { self.rng.random() };
        let (verdict, message) = operator.gate.judge(self.now, peer, subnet, &bytes);
        assert!(
            !is_honest || !matches!(verdict, Verdict::Reject(_)),
            "{verdict:?} in slot {} of seed {}",
            self.slot(),
            self.seed
        );
        message.into_iter().for_each(|message| self.step(to, Input::Received(message)));
    }

    /// Sends a message. One of a liar reaches only some, and never another program of the liar.
    pub(crate) fn send(&mut self, from: usize, message: Envelope) {
        for to in (0..self.programs.len()).filter(|to| *to != from) {
            if self.programs[from].is_honest || (self.programs[to].is_honest && self.rng.random_bool(0.7)) {
                let at = self.now.saturating_add(self.rng.random_range(1..=self.delay_ms));
                self.travelling.insert((at, self.rng.random()), (from, to, message.as_ssz_bytes()));
            }
        }
        self.log.push(message);
    }

    fn step(&mut self, number: usize, input: Input) {
        self.tell(number, News::Input(input));
    }

    pub(crate) fn tell(&mut self, number: usize, news: News) {
        let Program { operator: Some(operator), view, is_asleep: false, .. } = &mut self.programs[number]
        else {
            return;
        };
        let Effects { sent, signed, reports, has_seen_copy, wanted_block } =
            operator.step(self.now, news, |query| answer(&mut self.chain, *view, query, &mut self.of_gloas));
        self.copies.extend(has_seen_copy.then_some(number));
        if self.programs[number].is_honest {
            self.reports.extend(reports);
            signed.into_iter().for_each(|(validator, signable)| self.judge(number, validator, signable));
        }
        sent.into_iter().for_each(|message| self.send(number, message));
        if let Some(query) = wanted_block {
            let votes = (!self.programs[number].lacks_blocks).then(|| self.votes_in_block(&query));
            self.tell(number, News::Block(votes));
        }
    }

    fn votes_in_block(&self, query: &BlockQuery) -> BlockVotes {
        let mut votes = Vec::new();
        for (data, indexes) in self.chain.votes_in(query.slot) {
            let validators = indexes.into_iter().filter_map(|index| self.chain.pubkey_of(index));
            votes.extend(validators.filter(|key| query.validators.contains(key)).map(|key| (key, data)));
        }
        votes
    }

    /// Counts a signature. The liars sign everything in secret.
    fn judge(&mut self, number: usize, index: ValidatorIndex, signable: Signable) {
        let message = match signable {
            Signable::Vote(_, data) => SlashableMessage::vote(&self.spec, &data),
            Signable::Block(header) => SlashableMessage::block(&self.spec, &header),
            Signable::Free(_) => None,
        };
        let (Some(message), Some(validator)) = (message, self.chain.pubkey_of(index)) else { return };
        let program = &mut self.programs[number];
        program.signed.add_unpublished(index, message);
        assert_eq!(program.signed.slashable_pairs(), [], "program {number} of seed {}", self.seed);
        let signers = self
            .signers
            .entry((program.read[&validator].0[0].public_key().to_bytes(), message.root))
            .or_default();
        signers.insert(program.position);
        if signers.len() + self.seats.operators().ids().len() / 3 >= self.seats.quorum() {
            self.chain.add_unpublished(index, message);
        }
        assert_eq!(self.chain.slashable_pairs(), [], "seed {}", self.seed);
    }
}

/// Answer of the chain. From Gloas on, the first validator votes on each payload.
fn answer(
    chain: &mut Chain,
    view: ChainView,
    query: BeaconRequest,
    of_gloas: &mut Vec<SignedDuty>,
) -> BeaconResponse {
    match query {
        BeaconRequest::PayloadDuties { epoch, .. } => {
            let (validator_index, first) = (ValidatorIndex::new(0), chain.spec().first_slot(epoch));
            let duty =
                PtcDuty { pubkey: chain.pubkey_of(validator_index).unwrap(), validator_index, slot: first };
            BeaconResponse::PayloadDuties { epoch, duties: Ok(vec![duty]) }
        }
        BeaconRequest::PayloadStatus { slot } => {
            let status = PayloadStatus {
                beacon_block_root: chain.root_at(slot),
                slot,
                payload_present: true,
                blob_data_available: true,
            };
            BeaconResponse::PayloadStatus { slot, status: Ok(Some(status)) }
        }
        BeaconRequest::Submit {
            duty,
            finished:
                finished @ (SignedDuty::Payload(..)
                | SignedDuty::PayloadAttestations(_)
                | SignedDuty::Preferences(_)),
        } => {
            of_gloas.push(finished);
            BeaconResponse::Submitted { duty, validators: 1, outcome: Ok(()) }
        }
        BeaconRequest::Announce(Announcement::Registrations(all)) => {
            all.iter().for_each(|one| chain.register(one).unwrap());
            BeaconResponse::Announced(Ok(()))
        }
        other => chain.answer(other, view),
    }
}
