//! Setup of a simulation: its programs, keys and chain.

use std::collections::{BTreeMap, BTreeSet};

use hearth_crypto::k1::NodeKey;
use hearth_crypto::{SecretKey, threshold};
use hearth_duties::{LeaderMismatchPolicy, ProposalTerms};
use hearth_obol::wire::{ConsensusCodec, ObolProtocol};
use hearth_obol_duties::{Cluster, ClusterValidator};
use hearth_sim::chain::{BidSource, Chain};
use hearth_testkit::Uplink;
use hearth_types::{
    BlockSizes, ChainSpec, Epoch, ForkName, ForkSchedule, ForkVersion, OperatorIndex, Root,
    ScheduledFork, Slot, Threshold, UnixMillis, ValidatorPubkey,
};
use hearth_xmss::split::SplitContext;
use hearth_xmss::testing::context;
use rand::SeedableRng;
use rand_chacha::ChaCha20Rng;

use super::clock::Clock;
use super::drills::Drills;
use super::faults::{Behaviour, Faults};
use super::member::{Member, MemberConfig};
use super::memo::Memo;
use super::splits::{IZAR_EPOCH, SplitPlan, Splits};
use super::tally::Tally;
use super::timing::Timing;
use super::{FEE_RECIPIENT, ProgramEvent, SLOT_MS, SLOTS_PER_EPOCH, Traffic, World};
use crate::exchange::Hiccups;
use crate::home_day::USUAL_PERIOD;

/// Setup of a simulation. See [`World::seeded`].
#[derive(Debug)]
pub struct Builder {
    seed: u64,
    operators: u8,
    validators: u16,
    behaviours: BTreeMap<u8, Behaviour>,
    duplicates: Vec<u8>,
    successors: Vec<(u8, u64)>,
    fork: ForkName,
    heze: Option<Epoch>,
    has_izar: bool,
    /// The epoch in which each split stops signing.
    split_ends: Vec<u64>,
    izar_signatures: Option<usize>,
    timing: Timing,
    outdates_draft: bool,
    slots_per_epoch: u64,
    remembering: bool,
    all_duties: bool,
    blocks: Option<u64>,
    block_sizes: BlockSizes,
    upload_bits_per_second: Option<u64>,
    has_payload_committee: bool,
    terms: ProposalTerms,
    bids: Option<BidSource>,
    reports_heads: bool,
    protocol: ObolProtocol,
    pub(super) mismatch_policy: LeaderMismatchPolicy,
    /// Gives the chain duties that the other options don't cover.
    pub(super) assign_duties: fn(Chain) -> Chain,
}

impl Builder {
    /// Sets the number of operators. Default: 4
    #[must_use]
    pub fn operators(mut self, operators: u8) -> Self {
        self.operators = operators;
        self
    }

    /// Sets the number of validators. Default: 1
    #[must_use]
    pub fn validators(mut self, validators: u16) -> Self {
        self.validators = validators;
        self
    }

    /// Sets the number of slots per epoch. Default: 4
    #[must_use]
    pub const fn slots_per_epoch(mut self, slots: u64) -> Self {
        self.slots_per_epoch = slots;
        self
    }

    /// Sets the fork that the chain runs from genesis. Default: Gloas
    #[must_use]
    pub const fn fork(mut self, fork: ForkName) -> Self {
        self.fork = fork;
        self
    }

    /// Schedules Heze for this epoch.
    #[must_use]
    pub const fn heze_from(mut self, epoch: u64) -> Self {
        self.heze = Some(Epoch::new(epoch));
        self
    }

    /// Schedules Izar for [`IZAR_EPOCH`].
    #[must_use]
    pub const fn with_izar(mut self) -> Self {
        self.has_izar = true;
        self
    }

    /// Schedules Izar, and gives each validator a split that signs until this epoch begins. It
    /// takes over from the previous call's split, or else at the fork.
    #[must_use]
    pub fn split_until(mut self, epoch: u64) -> Self {
        self.split_ends.push(epoch);
        self.with_izar()
    }

    /// Fills Izar's blocks with this many signatures.
    #[must_use]
    pub const fn izar_signatures(mut self, count: usize) -> Self {
        self.izar_signatures = Some(count);
        self
    }

    /// Gives each step the median time of a real node. Beacon nodes have no hiccups, and the
    /// network only has the delay of its disturbances.
    #[must_use]
    pub const fn with_measured_timing(mut self) -> Self {
        self.timing = Timing::MEASURED;
        self
    }

    /// Gives the blocks of Heze and Izar a layout that differs from Hearth's drafts.
    #[must_use]
    pub const fn with_outdated_draft(mut self) -> Self {
        self.outdates_draft = true;
        self
    }

    /// Lets an operator (from 1) run Charon 1 instead of Hearth. The chain then runs Fulu.
    #[must_use]
    pub fn charon(self, number: u8) -> Self {
        self.fork(ForkName::Fulu).byzantine(number, Behaviour::Charon)
    }

    /// Lets an operator (from 1) also run Hearth with the same keys from this slot on, while its
    /// Charon keeps running. Successors are numbered after the operators and the duplicate
    /// instances.
    #[must_use]
    pub fn successor(mut self, of: u8, slot: u64) -> Self {
        self.successors.push((of, slot));
        self.charon(of)
    }

    /// Sets the behavior of an operator (from 1).
    #[must_use]
    pub fn byzantine(mut self, number: u8, behaviour: Behaviour) -> Self {
        self.behaviours.insert(number, behaviour);
        self
    }

    /// Runs a second program with the keys of an operator (from 1) and its own signing history. A
    /// dishonest operator can do nothing worse, because each program follows the protocol.
    /// Duplicate instances are numbered after the operators.
    #[must_use]
    pub fn duplicate(mut self, of: u8) -> Self {
        self.duplicates.push(of);
        self
    }

    /// Lets the operators query each other after every start for what they signed before.
    #[must_use]
    pub const fn with_history_queries(mut self) -> Self {
        self.remembering = true;
        self
    }

    /// Assigns all duties: blocks, aggregation and the sync committee as well.
    #[must_use]
    pub const fn with_all_duties(mut self) -> Self {
        self.all_duties = true;
        self
    }

    /// Assigns the block of every slot that is a multiple of `slots`, and nothing else except
    /// attestations.
    #[must_use]
    pub const fn with_blocks_every(mut self, slots: u64) -> Self {
        self.blocks = Some(slots);
        self
    }

    /// Sets the sizes of blocks, payloads and blobs. Default: minimal
    #[must_use]
    pub const fn block_sizes(mut self, sizes: BlockSizes) -> Self {
        self.block_sizes = sizes;
        self
    }

    /// Limits each operator's upload, so that its messages queue behind each other.
    #[must_use]
    pub const fn upload_mbit(mut self, mbit_per_second: u64) -> Self {
        self.upload_bits_per_second = Some(mbit_per_second * 1_000_000);
        self
    }

    /// Assigns payload attestations, in addition to the duties of the other options.
    #[must_use]
    pub const fn with_payload_committee(mut self) -> Self {
        self.has_payload_committee = true;
        self
    }

    /// Lets all operators accept bids, and ask the builders at these hosts for them.
    #[must_use]
    pub fn builders(mut self, hosts: &[&str]) -> Self {
        for host in hosts {
            let url = format!("https://{host}");
            self.terms.builders.push(hearth_types::Builder {
                url,
                host: (*host).into(),
                data: None,
            });
        }
        self
    }

    /// Lets a builder outbid every local payload.
    #[must_use]
    pub const fn bids(mut self, source: BidSource) -> Self {
        self.bids = Some(source);
        self
    }

    /// Sets the timer for the rounds of a block, as if infosync had agreed on it at genesis.
    #[must_use]
    pub fn proposer_timer(mut self, entry: &str) -> Self {
        self.protocol.proposer_timers.agree(Slot::new(0), Some(entry));
        self
    }

    /// Lets the beacon nodes report each new block, at another time to each operator. The operators
    /// can then attest early.
    #[must_use]
    pub const fn with_head_events(mut self) -> Self {
        self.reports_heads = true;
        self
    }

    /// Creates the keys, and starts all programs at genesis.
    pub fn start(self) -> World {
        World::new(&self)
    }

    fn splits(&self, threshold: Threshold, spec: &ChainSpec) -> SplitPlan<'_> {
        // These options assign duties far more often than a public chain does.
        let is_busy = self.all_duties || self.blocks.is_some() || self.has_payload_committee;
        SplitPlan {
            seed: self.seed,
            context: SplitContext {
                genesis_validators_root: spec.genesis_validators_root,
                ..context(self.operators, threshold.count() as u8)
            },
            ends: &self.split_ends,
            period: if is_busy { 1 } else { USUAL_PERIOD },
        }
    }

    /// Operator, behavior and first slot of each program: operators in their order, duplicate
    /// instances, successors.
    fn programs(&self) -> Vec<(OperatorIndex, Behaviour, u64)> {
        let of = |number: &u8| number.checked_sub(1).and_then(OperatorIndex::new);
        let operators = OperatorIndex::all(self.operators).map(|me| {
            let usual = if self.duplicates.contains(&me.share().get()) {
                Behaviour::Duplicate
            } else {
                Behaviour::Honest
            };
            (me, self.behaviours.get(&me.share().get()).copied().unwrap_or(usual), 0)
        });
        let duplicates = self
            .duplicates
            .iter()
            .filter_map(|number| Some((of(number)?, Behaviour::Duplicate, 0)));
        let successors = self.successors.iter();
        let successors =
            successors.filter_map(|(number, slot)| Some((of(number)?, Behaviour::Honest, *slot)));
        operators.chain(duplicates).chain(successors).collect()
    }
}

impl World {
    /// Sets up a simulation that depends only on `seed`.
    pub fn seeded(seed: u64) -> Builder {
        Builder {
            seed,
            operators: 4,
            validators: 1,
            behaviours: BTreeMap::new(),
            duplicates: Vec::new(),
            successors: Vec::new(),
            fork: ForkName::Gloas,
            heze: None,
            has_izar: false,
            split_ends: Vec::new(),
            izar_signatures: None,
            timing: Timing::VARIED,
            outdates_draft: false,
            slots_per_epoch: SLOTS_PER_EPOCH,
            remembering: false,
            all_duties: false,
            blocks: None,
            block_sizes: BlockSizes::default(),
            upload_bits_per_second: None,
            has_payload_committee: false,
            terms: ProposalTerms::default(),
            bids: None,
            reports_heads: false,
            protocol: ObolProtocol::default(),
            mismatch_policy: LeaderMismatchPolicy::default(),
            assign_duties: |chain| chain,
        }
    }

    fn new(plan: &Builder) -> Self {
        let mut rng = ChaCha20Rng::seed_from_u64(plan.seed);
        let threshold = Threshold::default_for(plan.operators);
        let spec = spec(plan);
        let mut validators = BTreeMap::new();
        let mut shares: Vec<Vec<(ValidatorPubkey, SecretKey)>> =
            (0..plan.operators).map(|_| Vec::new()).collect();
        let mut secrets = Vec::new();
        for _ in 0..plan.validators {
            let secret = SecretKey::generate(&mut rng);
            let dealt = threshold::split(&secret, threshold, plan.operators, &mut rng);
            let group = secret.public_key();
            let pubkey = ValidatorPubkey::new(group.to_bytes());
            let keys = dealt.iter().map(SecretKey::public_key).collect();
            let mut validator = ClusterValidator::new(group, keys);
            validator.fee_recipient = Some(FEE_RECIPIENT);
            validators.insert(pubkey, validator);
            secrets.push(secret);
            for (of, share) in shares.iter_mut().zip(dealt) {
                of.push((pubkey, share));
            }
        }
        let groups = secrets.iter().map(SecretKey::public_key).collect();
        let chain = Chain::new(spec, groups).with_block_sizes(plan.block_sizes);
        let chain = match plan.blocks {
            _ if plan.all_duties => chain.with_all_duties(),
            Some(slots) => chain.with_blocks_every(slots),
            None => (plan.assign_duties)(chain),
        };
        let chain = if plan.outdates_draft { chain.with_outdated_draft() } else { chain };
        let chain = if plan.has_payload_committee { chain.with_payload_committee() } else { chain };
        let chain = if let Some(source) = plan.bids { chain.with_bids(source) } else { chain };
        let mut chain = match plan.izar_signatures {
            Some(count) => chain.with_izar_signatures(count),
            None => chain,
        };
        let splits = Splits::deal(&plan.splits(threshold, chain.spec()), &mut chain);
        let spec = chain.spec().clone();
        let keys: Vec<NodeKey> = (0..plan.operators).map(|_| NodeKey::generate(&mut rng)).collect();
        let codec = ConsensusCodec::new(keys.iter().map(NodeKey::public).collect());
        let mut members = Vec::new();
        let mut starts = Vec::new();
        let programs = plan.programs();
        let runs_hearth = |(me, behaviour, _): &(OperatorIndex, _, _)| {
            (*behaviour == Behaviour::Honest).then_some(*me)
        };
        let gullible: Vec<OperatorIndex> = programs.iter().filter_map(runs_hearth).collect();
        for (me, behaviour, slot) in &programs {
            let Some((key, shares)) = keys.get(me.position()).zip(shares.get(me.position())) else {
                continue;
            };
            let me = *me;
            let operators = plan.operators;
            let behaviour = *behaviour;
            members.push(Member::new(MemberConfig {
                cluster: Cluster { me, operators, threshold, validators: validators.clone() },
                spec: &spec,
                protocol: plan.protocol,
                consensus: codec.clone(),
                key,
                shares,
                behaviour,
                mismatch_policy: plan.mismatch_policy,
                remembering: plan.remembering,
                alone: programs.iter().filter(|(of, ..)| *of == me).count() == 1,
                gullible: gullible.clone(),
                terms: plan.terms.clone(),
            }));
            starts.push(spec.slot_start(Slot::new(*slot)));
        }
        let bad =
            programs.iter().filter(|(_, behaviour, _)| !behaviour.is_honest()).map(|(me, ..)| *me);
        let bad: BTreeSet<OperatorIndex> = bad.collect();
        let mut hiccups = Hiccups::seeded(plan.seed);
        if plan.timing == Timing::MEASURED {
            hiccups.disable();
        }
        let mut world = Self {
            seed: plan.seed,
            rng,
            reports_heads: plan.reports_heads,
            reads_blocks: plan.remembering,
            tally: Tally::new(threshold.count(), bad, validators, &chain),
            memo: Memo::default(),
            chain,
            faults: Faults::default(),
            hiccups,
            clients: BTreeMap::new(),
            queue: BTreeMap::new(),
            queued: 0,
            chain_events: BTreeMap::new(),
            clocks: vec![Clock::default(); members.len()],
            now: spec.genesis_time,
            reports: Vec::new(),
            drills: Drills::default(),
            traffic: Traffic::default(),
            uplinks: match plan.upload_bits_per_second {
                Some(rate) => vec![Uplink::new(rate); members.len()],
                None => Vec::new(),
            },
            homes: None,
            secrets,
            timing: plan.timing.clone(),
            splits,
            busy_signers: BTreeMap::new(),
            izar_requests: BTreeSet::new(),
            members,
            guests: BTreeMap::new(),
        };
        for (program, at) in starts.into_iter().enumerate() {
            world.schedule(at, program, ProgramEvent::Start);
        }
        world
    }
}

fn spec(&Builder { fork, heze, has_izar, slots_per_epoch, .. }: &Builder) -> ChainSpec {
    let version = ForkVersion::new([6, 0, 0, 1]);
    // Requests to builders always use the first fork version, and exits that of Capella.
    let forks = [
        (ForkName::Phase0, ForkVersion::new([0, 0, 0, 1])),
        (ForkName::Capella, ForkVersion::new([3, 0, 0, 1])),
        (fork, version),
    ];
    let forks = forks.map(|(name, version)| ScheduledFork { name, epoch: Epoch::new(0), version });
    let izar = if has_izar { Some(Epoch::new(IZAR_EPOCH)) } else { None };
    let later = [(ForkName::Heze, heze, 8), (ForkName::Izar, izar, 9)].into_iter();
    let later = later.filter_map(|(name, epoch, number)| {
        Some(ScheduledFork { name, epoch: epoch?, version: ForkVersion::new([number, 0, 0, 1]) })
    });
    let forks = ForkSchedule::new(forks.into_iter().chain(later).collect(), Epoch::FAR_FUTURE)
        .expect("the forks are in order");
    let genesis = UnixMillis::new(1_800_000_000_000);
    ChainSpec::new(genesis, Root::new([7; 32]), SLOT_MS, slots_per_epoch, forks)
        .expect("both lengths are in range")
}
