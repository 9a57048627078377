//! Runs a whole distributed validator cluster on one computer, against a simulated beacon chain.
//!
//! This crate is behind `hearth demo`. Each operator is an ordinary `hearth run` process that talks
//! over real sockets and has no special code for the demo. [`Demo`] creates the operators' data
//! directories, acts as their beacon node, reads their events, and stops and starts them.
//!
//! ```text
//! origin      creates the keys of an Obol cluster
//! committee   registers an SSV committee instead
//! crossing    hands the new keys to the cluster before Izar
//! new_keys    creates those keys, also for a practice run
//! operator    one operator's process and its events
//! plan        when operators are stopped and restarted
//! junk        an attacker who has an operator's key
//! process     memory and CPU time of the processes
//! view        the current state, for display
//! excuse      the slots in which no duty is expected
//! verdict     whether the run passed
//! rehearsal   the practice run, in which the user sets up a cluster with simulated operators
//! ```

pub mod committee;
mod crossing;
mod excuse;
mod junk;
mod new_keys;
mod operator;
mod origin;
mod plan;
pub mod process;
pub mod rehearsal;
mod verdict;
mod view;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use crossing::{Crossing, IzarKeys};
pub use crossing::{HandoverProgress, HandoverStage};
use excuse::Excuses;
use hearth_cluster::CreateError;
use hearth_obol_node::{describe_clients, tell_everything};
use hearth_p2p::free_ports;
use hearth_sim::chain::Chain;
use hearth_sim::http::{Port, Server, SharedChain, now};
use hearth_types::{
    BeaconClients, BlockSizes, ChainSpec, Epoch, ForkName, ForkSchedule, ForkVersion, InvalidSpec,
    Root, ScheduledFork, Slot, UnixMillis, ValidatorIndex,
};
pub use junk::Attack;
use junk::Junk;
use operator::{Operator, OperatorEvent, node_folder};
pub use plan::{Absence, Chaos, InvalidAbsence};
use rand::SeedableRng;
use rand_chacha::ChaCha20Rng;
use thiserror::Error;
use tokio::sync::mpsc;
use verdict::Processes;
pub use verdict::{Crash, DemoVerdict, IzarVerdict, Missed, Times};
pub use view::{IzarView, OperatorView, SlotView, State, View};

/// Fork version of the demo's chain. No real network uses it.
pub const FORK_VERSION: [u8; 4] = [0x00, 0xde, 0x30, 0x01];
const GENESIS_VALIDATORS_ROOT: Root = Root::new([0xde; 32]);
/// Gas limit in the chain's schedule from Gloas on, as on Hoodi.
const GAS_LIMIT: u64 = 200_000_000;
/// The least time between opening the keys and genesis, in which the nodes connect to each other.
const CONNECT_MS: u64 = 2_000;
/// The longest pause that a node makes before it asks an unresponsive beacon node again.
const LONGEST_RETRY_MS: u64 = 12_000;
/// How much longer than the first start a restart may take, before its missed duties count.
const RESTART_MARGIN_MS: u64 = 30_000;
/// Slots after the last one in which its attestations can still be included.
const LAST_CALL_SLOTS: u64 = 2;

/// Options of the demo.
#[derive(Clone, Debug)]
pub struct Options {
    /// Path of the `hearth` binary that the operators run.
    pub program: PathBuf,
    /// Binaries to run instead of `program`, such as older versions, by operator number.
    pub other_programs: BTreeMap<u8, PathBuf>,
    /// Empty or absent folder for everything that the demo writes.
    pub folder: PathBuf,
    /// Whether the folder is deleted when the demo ends. If so, the operators run as practice
    /// nodes, which are isolated from the user's real node.
    pub is_temporary: bool,
    /// Number of operators, 3 to 16.
    pub operators: u8,
    /// The client names that each operator's beacon node reports, in operator order. The list
    /// repeats if it has fewer entries than there are operators.
    pub clients: Vec<BeaconClients>,
    /// Number of validators.
    pub validators: u16,
    /// Whether the operators create the keys in a key ceremony. Otherwise, the demo creates them.
    pub ceremony: bool,
    /// Whether the operators form an SSV committee.
    pub ssv: bool,
    /// Fork that the chain runs from genesis. Izar instead follows Heze as early as it can, and the
    /// slots in the other options then count from that fork.
    pub fork: ForkName,
    /// Length of a slot in milliseconds.
    pub slot_ms: u64,
    /// Slots per epoch. Each validator attests once per epoch.
    pub slots_per_epoch: u64,
    /// Number of slots to run. `None` runs without end.
    pub slots: Option<u64>,
    /// Operators to kill, and when.
    pub absences: Vec<Absence>,
    /// Seed for killing and restarting operators at random.
    pub chaos: Option<u64>,
    /// Whether validators also propose, aggregate, sit in the sync committee and attest to
    /// payloads.
    pub all_duties: bool,
    /// Whether validators propose a block of mainnet's size in every slot.
    pub full_blocks: bool,
    /// Whether each node discloses all its details to the other operators, and explains its missed
    /// duties to them.
    pub tells: bool,
    /// Operator to replace with an attacker who has its key and tries to overload the others.
    pub attacker: Option<(u8, Attack)>,
    /// Slot from which a doppelganger attests with the full key of the first validator.
    pub stolen_from: Option<Slot>,
}

/// The demo cannot start.
#[derive(Debug, Error)]
pub enum DemoError {
    /// The options contradict each other.
    #[error("{0}")]
    Senseless(String),
    /// The cluster files could not be created.
    #[error(transparent)]
    Create(#[from] CreateError),
    /// The key ceremony failed.
    #[error("the key ceremony failed: {0}")]
    Ceremony(String),
    /// An operator's node didn't start.
    #[error("operator {operator} didn't start: {problem}. Its log ends with: {last_line}")]
    Start { operator: u8, problem: &'static str, last_line: String },
    /// The parameters of the chain are invalid.
    #[error(transparent)]
    Spec(#[from] InvalidSpec),
    /// A socket or a process could not be created.
    #[error("{what}: {source}")]
    System {
        /// The attempted step.
        what: &'static str,
        source: std::io::Error,
    },
}

fn system_error(what: &'static str) -> impl Fn(std::io::Error) -> DemoError {
    move |source| DemoError::System { what, source }
}

/// What [`Demo::next`] was waiting for. The display should be redrawn afterwards.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Change {
    /// An operator has printed an event.
    Operator,
    /// This slot has ended, and the view has been updated from the chain. A late attestation can
    /// still change the slot's result.
    Settled(Slot),
    /// The handover of the keys for Izar has reached another stage.
    Handover,
    /// All requested slots are over.
    Over,
}

/// A scheduled stop or start of an operator.
struct PlannedToggle {
    at: UnixMillis,
    operator: u8,
    should_run: bool,
}

/// A running demo. Dropping it ends the operators' processes.
pub struct Demo {
    options: Options,
    chain: SharedChain,
    operators: Vec<Operator>,
    /// The simulated beacon nodes. They're dropped after the operators, which would otherwise log a
    /// lost beacon node.
    _servers: Vec<Server>,
    events: mpsc::Receiver<OperatorEvent>,
    view: View,
    excuses: Excuses,
    /// The processes that have exited with an error.
    crashes: Vec<Crash>,
    /// Time from launching the nodes until all of them had opened their keys.
    startup_ms: u64,
    /// Picks the random stops and starts, if the options ask for them.
    chaos: Option<Chaos>,
    /// Stops and starts that haven't been carried out yet.
    planned: Vec<PlannedToggle>,
    /// When the user ran the command. The time to the first inclusion is measured from here.
    began: UnixMillis,
    /// The latest slot whose start [`Self::settle`] has handled.
    settled: Option<Slot>,
    /// Only if the chain crosses Izar.
    crossing: Option<Crossing>,
    /// The attacker, if there is one. It runs until it's dropped.
    _junk: Option<Junk>,
    /// The first slot in which all operators were ready, and each operator's CPU time at that point
    /// in milliseconds.
    processor_before: Option<(Slot, Vec<u64>)>,
}

impl Demo {
    /// Creates the cluster, and starts the chain and the operators. `progress` is called with a
    /// description of each step.
    pub async fn start(
        options: Options,
        began: UnixMillis,
        progress: impl Fn(&str),
    ) -> Result<Self, DemoError> {
        if !(3..=16).contains(&options.operators) {
            return Err(DemoError::Senseless("a simulated cluster needs 3 to 16 operators".into()));
        }
        if options.ssv && ![4, 7, 10, 13].contains(&options.operators) {
            return Err(DemoError::Senseless(
                "an SSV cluster needs 4, 7, 10 or 13 operators".into(),
            ));
        }

        let crosses_izar = options.fork == ForkName::Izar;
        if crosses_izar {
            crossing::check_options(&options)?;
        }

        let (group_keys, logs) = if options.ssv {
            progress("Registering operators and validators in a simulated SSV Network");
            let folder = options.folder.clone();
            let operators = options.operators;
            let validators = options.validators;
            origin::run_blocking("registering operators", move || {
                committee::register(&folder, operators, validators)
            })
            .await??
        } else {
            (origin::create_operator_folders(&options, &progress).await?, Vec::new())
        };

        let izar_keys = if crosses_izar {
            progress("Creating the validators' new keys for Izar");
            Some(IzarKeys::create(&options, &group_keys).await?)
        } else {
            None
        };

        progress("Starting the operators and the chain");
        let clients = assign_clients(&options)?;
        let mut beacon_ports = open_beacon_ports(options.operators).await?;
        let ports = free_ports(usize::from(options.operators))
            .map_err(system_error("finding free ports"))?;
        if options.ssv {
            let execution_urls = beacon_ports.iter().map(Port::execution_url);
            committee::connect(&options.folder, execution_urls, &ports)?;
        }

        let (sender, events) = mpsc::channel(1_024);
        let mut operators = Operator::prepare(&options, &beacon_ports, &sender, &ports);
        let startup_ms = launch(&options, &mut operators, &mut beacon_ports).await?;

        let genesis = choose_genesis(now(), startup_ms);
        let spec = chain_spec(
            options.fork.min(ForkName::Heze),
            FORK_VERSION,
            genesis,
            options.slot_ms,
            options.slots_per_epoch,
        )?;
        let izar = crossing::fork_epoch(&options, startup_ms);
        let first_slot = if crosses_izar { spec.first_slot(izar) } else { Slot::new(0) };
        let mut chain = Chain::new(spec, group_keys);
        chain.logs = logs;
        let chain = SharedChain::new(configure_chain(chain, &options, first_slot));
        let crossing = izar_keys.map(|keys| keys.start(&options, &chain, izar));
        let servers: Vec<Server> = beacon_ports
            .into_iter()
            .zip(&clients)
            .map(|(port, clients)| Server::start_on(chain.clone(), port, clients))
            .collect();

        // The block of Izar's first slot has no preferences, so it pays its beacon node's default.
        if crosses_izar && let Some(recipient) = origin::fee_recipient(&options) {
            for server in &servers {
                chain.lock().set_default_fee_recipient(server.id(), recipient);
            }
        }

        let mut view = View::new(&options, genesis);
        view.izar = crossing
            .as_ref()
            .map(|_| IzarView { first_slot, handover: HandoverProgress::default() });
        for operator in operators.iter().filter(|operator| operator.is_running()) {
            view.starting(operator.number, operator.instance(), operator.pid());
        }
        let mut excuses = initial_excuses(&options, view.threshold, startup_ms);
        if crosses_izar {
            excuses = excuses.with_izar(first_slot);
        }

        let junk = options
            .attacker
            .map(|attacker| Junk::start(&options.folder, attacker, &ports))
            .transpose();
        let junk = junk.map_err(system_error("sending junk"))?;

        let chaos = options.chaos.map(|seed| Chaos::new(seed, options.operators));
        Ok(Self {
            options,
            chain,
            operators,
            _servers: servers,
            events,
            view,
            excuses,
            crashes: Vec::new(),
            startup_ms,
            chaos,
            planned: Vec::new(),
            began,
            settled: None,
            crossing,
            _junk: junk,
            processor_before: None,
        })
    }

    /// Waits for the next change. Dropping the future loses nothing.
    pub async fn next(&mut self) -> Change {
        loop {
            self.notice_exits();
            self.apply_due_toggles();
            if self.follow_handover() {
                return Change::Handover;
            }
            if let Some(change) = self.settle() {
                return change;
            }

            let next = self.chain.lock().spec().slot_at(now()).map_or(Slot::new(0), Slot::next);
            // Wake up shortly after the next slot starts, when its block exists, or earlier if a
            // stop or start is due.
            let slot = self.view.slot_start(next).saturating_add(self.options.slot_ms / 20);
            let at = self.planned.iter().map(|toggle| toggle.at).fold(slot, Ord::min);
            let nap = Duration::from_millis(at.millis_since(now()).max(1));

            tokio::select! {
                Some(event) = self.events.recv() => {
                    self.view.apply(&event);
                    if self.view.is_ready(event.operator) {
                        self.excuses.ready(event.operator, self.view.slot_at(now()));
                    }
                    return Change::Operator;
                }
                () = tokio::time::sleep(nap) => {}
            }
        }
    }

    /// Current state for the display.
    pub fn view(&self) -> &View {
        &self.view
    }

    /// Kills a running operator, or starts a stopped one. Operators count from 1.
    pub fn toggle(&mut self, number: u8) -> Result<(), DemoError> {
        // Otherwise, killing a process that has just crashed would hide the crash.
        self.notice_exits();
        let Some(operator) = self.operators.iter_mut().find(|operator| operator.number == number)
        else {
            return Ok(());
        };

        let slot = self.view.slot_at(now());
        if operator.is_running() {
            operator.kill();
            self.view.stopped(number);
            self.excuses.stopped(number, slot);
        } else {
            self.excuses.restarted(number, slot);
            operator.start().map_err(system_error("starting an operator"))?;
            self.view.starting(number, operator.instance(), operator.pid());
        }
        Ok(())
    }

    /// Result of all duties so far.
    pub fn verdict(&self) -> DemoVerdict {
        let newest = self.settled.unwrap_or_default();
        let planned = self.options.slots.and(self.last_slot());
        let last = last_to_judge(planned, newest);
        let largest = |kib: fn(&Operator) -> Option<u64>| {
            self.operators.iter().filter_map(kib).max().map(|kib| kib / 1_024)
        };
        let logged_crashes = self.operators.iter().filter_map(|operator| {
            Some(Crash { operator: operator.number, reason: operator.logged_crash()? })
        });
        let processes = Processes {
            crashes: self.crashes.iter().cloned().chain(logged_crashes).collect(),
            startup_ms: self.startup_ms,
            memory_mib: largest(Operator::resident_kib),
            signer_mib: largest(Operator::signer_kib),
            processor_ms_per_slot: self.processor_ms_per_slot(newest),
        };
        DemoVerdict::evaluate(
            &self.chain.lock(),
            &self.view,
            &self.excuses,
            self.began,
            last,
            processes,
        )
    }

    /// CPU time of each operator. `None` if any of them has been stopped or restarted.
    fn processor_ms(&self) -> Option<Vec<u64>> {
        self.operators
            .iter()
            .map(|operator| {
                let is_first_run = operator.is_running() && operator.instance() <= 1;
                if is_first_run { operator.processor_ms() } else { None }
            })
            .collect()
    }

    /// Average CPU time per slot of the busiest operator, from when all were ready up to `newest`.
    fn processor_ms_per_slot(&self, newest: Slot) -> Option<f64> {
        let (from, before) = self.processor_before.as_ref()?;
        let slots = newest.get().checked_sub(from.get()).filter(|slots| *slots > 0)?;
        let worked = self
            .processor_ms()?
            .into_iter()
            .zip(before)
            .map(|(now, before)| now.saturating_sub(*before));
        Some(worked.max()? as f64 / slots as f64)
    }

    /// The last slot that the options or the keys allow. `None` if the demo runs without end.
    fn last_slot(&self) -> Option<Slot> {
        match &self.crossing {
            Some(crossing) => Some(crossing.last_slot),
            None => self.options.slots.map(|slots| Slot::new(slots.saturating_sub(1))),
        }
    }

    /// Copies the handover's progress into the view, and returns whether its stage is new.
    fn follow_handover(&mut self) -> bool {
        let (Some(crossing), Some(izar)) = (&self.crossing, &mut self.view.izar) else {
            return false;
        };
        let before = izar.handover.stage;
        izar.handover.clone_from(&crossing.progress.borrow());
        izar.handover.stage != before
    }

    /// Records the operators whose processes have exited without the demo killing them.
    fn notice_exits(&mut self) {
        let slot = self.view.slot_at(now());
        for operator in &mut self.operators {
            let Some(status) = operator.take_exit_status() else { continue };
            let operator = operator.number;
            self.view.stopped(operator);

            // A node only exits without an error if it's asked to, such as with `hearth stop`.
            if status.success() {
                self.excuses.stopped(operator, slot);
            } else {
                self.crashes.push(Crash { operator, reason: status.to_string() });
            }
        }
    }

    /// If a new slot has begun, records it and schedules its stops and starts.
    fn settle(&mut self) -> Option<Change> {
        let slot = self.settled.map_or(Slot::new(0), Slot::next);
        let head = self.chain.lock().head();
        if head < slot || now() < self.view.slot_start(slot) {
            return None;
        }

        let passed = self.settled.replace(slot);
        self.plan(slot);
        self.apply_due_toggles();
        self.view.settle(&self.chain.lock(), slot);

        // Start measuring once all operators run, because opening the keys isn't part of a slot.
        if self.processor_before.is_none() && self.view.running() == self.operators.len() {
            self.processor_before = self.processor_ms().map(|times| (slot, times));
        }

        // When slot 0 begins, no slot has ended yet.
        let passed = passed?;
        match self.last_slot() {
            Some(last) if passed >= last.saturating_add(LAST_CALL_SLOTS) => Some(Change::Over),
            _ => Some(Change::Settled(passed)),
        }
    }

    /// Schedules the stops and starts in `slot`. Requested ones happen at its start, and random
    /// ones at any moment in it.
    fn plan(&mut self, slot: Slot) {
        // The handover needs every operator, so outages only begin with Izar.
        let first = self.crossing.as_ref().map_or(0, |crossing| crossing.first_slot.get());
        let Some(counted) = slot.get().checked_sub(first) else { return };

        let start = self.view.slot_start(slot);
        for absence in &self.options.absences {
            if let Some((operator, should_run)) = absence.at(Slot::new(counted)) {
                self.planned.push(PlannedToggle { at: start, operator, should_run });
            }
        }

        if let Some(chaos) = &mut self.chaos {
            let running: Vec<u8> =
                self.operators.iter().filter(|o| o.is_running()).map(|o| o.number).collect();
            for (offset_ms, operator, should_run) in chaos.at(&running, self.options.slot_ms) {
                let at = start.saturating_add(offset_ms);
                self.planned.push(PlannedToggle { at, operator, should_run });
            }
        }
    }

    /// Carries out the stops and starts that are due.
    fn apply_due_toggles(&mut self) {
        let now = now();
        let (due, later): (Vec<_>, Vec<_>) =
            self.planned.drain(..).partition(|toggle| toggle.at <= now);
        self.planned = later;

        for PlannedToggle { operator: number, should_run, .. } in due {
            let is_running = self
                .operators
                .iter()
                .any(|operator| operator.number == number && operator.is_running());
            if is_running != should_run {
                // The view shows an operator that cannot be started as stopped.
                let _shown_in_view = self.toggle(number);
            }
        }
    }
}

/// Applies the demo's options to a new chain. Their slots count from `first_slot`.
fn configure_chain(mut chain: Chain, options: &Options, first_slot: Slot) -> Chain {
    if options.all_duties && options.fork == ForkName::Izar {
        // These are all the duties that Izar has.
        chain = chain.with_blocks_every(1).with_payload_committee();
    } else if options.all_duties {
        chain = chain.with_all_duties();
    }
    if options.full_blocks {
        chain = chain.with_blocks_every(1).with_block_sizes(BlockSizes::FULL_IZAR);
    }
    if options.fork >= ForkName::Gloas {
        chain = chain.with_gas_limit(GAS_LIMIT);
    }
    // The tables of the splits don't move while a node proposes.
    chain = chain.with_blocks_from(first_slot).with_mainnet_amounts();
    if let Some(slot) = options.stolen_from {
        chain =
            chain.with_stolen_key(ValidatorIndex::new(0), first_slot.saturating_add(slot.get()));
    }
    chain
}

/// The last slot that the verdict covers. If no last slot was `planned`, this leaves out the slots
/// whose attestations can still be included.
fn last_to_judge(planned: Option<Slot>, newest: Slot) -> Slot {
    planned.unwrap_or_else(|| newest.saturating_sub(LAST_CALL_SLOTS)).min(newest)
}

/// Picks each operator's Ethereum clients, and tells each operator about the clients of all.
fn assign_clients(options: &Options) -> Result<Vec<BeaconClients>, DemoError> {
    let repeated = |operator: u8| {
        let position = usize::from(operator) % options.clients.len().max(1);
        options.clients.get(position).cloned().unwrap_or_default()
    };
    let clients: Vec<BeaconClients> = (0..options.operators).map(repeated).collect();

    for number in 1..=options.operators {
        let folder = node_folder(&options.folder, number);
        describe_clients(&folder, &clients)
            .map_err(system_error("writing an operator's folder"))?;
        if options.tells {
            tell_everything(&folder).map_err(system_error("writing an operator's folder"))?;
        }
    }
    Ok(clients)
}

/// Opens a port for each operator's beacon node.
async fn open_beacon_ports(operators: u8) -> Result<Vec<Port>, DemoError> {
    let mut ports = Vec::new();
    for _ in 0..operators {
        ports.push(Port::open(0).await.map_err(system_error("serving a simulated beacon node"))?);
    }
    Ok(ports)
}

/// Starts the operators' nodes, and waits until all of them have opened their keys. Returns how
/// many milliseconds that took.
async fn launch(
    options: &Options,
    operators: &mut [Operator],
    beacon_ports: &mut [Port],
) -> Result<u64, DemoError> {
    let launched = now();
    // The attacker takes this operator's place, so its node isn't started.
    let replaced = options.attacker.map(|(number, _)| number);
    for operator in operators.iter_mut().filter(|operator| Some(operator.number) != replaced) {
        operator.start().map_err(system_error("starting an operator"))?;
    }

    for (operator, port) in operators.iter_mut().zip(beacon_ports) {
        operator.wait_for_keys(port).await?;
    }
    Ok(now().millis_since(launched))
}

/// Chooses a genesis time by which all nodes are ready, given that they have just opened their keys
/// after `startup_ms`.
///
/// A slow start earns more time, because the remaining steps will be slow too, and because the first
/// nodes may have paused their requests while they were waiting for the last.
fn choose_genesis(now: UnixMillis, startup_ms: u64) -> UnixMillis {
    let ready = now.saturating_add(CONNECT_MS + startup_ms.min(LONGEST_RETRY_MS));
    // The beacon API gives the genesis time in whole seconds.
    UnixMillis::new(ready.get().next_multiple_of(1_000))
}

/// The excuses that follow from the options, before any operator is stopped.
fn initial_excuses(options: &Options, threshold: usize, startup_ms: u64) -> Excuses {
    let restart_slots = (startup_ms + RESTART_MARGIN_MS).div_ceil(options.slot_ms);
    let mut excuses = Excuses::new(options.operators.into(), threshold, restart_slots);
    if options.ssv {
        excuses = excuses.with_committee_wait(options.slots_per_epoch);
    }
    if let Some((replaced, _)) = options.attacker {
        excuses.stopped(replaced, Slot::new(0));
    }
    excuses
}

/// Builds the spec of a chain that runs the `latest` fork from genesis.
fn chain_spec(
    latest: ForkName,
    fork_version: [u8; 4],
    genesis: UnixMillis,
    slot_ms: u64,
    slots_per_epoch: u64,
) -> Result<ChainSpec, InvalidSpec> {
    // All forks up to `latest` start at epoch 0, so duties are signed with the version of `latest`.
    let fork = |name: ForkName| ScheduledFork {
        name,
        epoch: Epoch::new(0),
        version: version_of(name, fork_version),
    };

    let forks = ForkName::ALL.into_iter().filter(|name| *name <= latest).map(fork).collect();
    let schedule = ForkSchedule::new(forks, Epoch::FAR_FUTURE)?;
    ChainSpec::new(genesis, GENESIS_VALIDATORS_ROOT, slot_ms, slots_per_epoch, schedule)
}

/// A fork's version, which is that of genesis with the fork's number as its first byte.
const fn version_of(name: ForkName, [_, b, c, d]: [u8; 4]) -> ForkVersion {
    ForkVersion::new([name.number() as u8, b, c, d])
}

/// Seeded random source for everything in the demo except keys.
fn seeded_rng(seed: u64) -> ChaCha20Rng {
    ChaCha20Rng::seed_from_u64(seed)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slower_start_gets_more_time_before_genesis() {
        for (startup_ms, genesis) in [(200, 103_000), (4_000, 107_000), (90_000, 115_000)] {
            assert_eq!(choose_genesis(UnixMillis::new(100_300), startup_ms).get(), genesis);
        }
    }

    #[test]
    fn verdict_has_no_slot_whose_attestations_can_still_be_included() {
        for (planned, newest, last) in
            [(None, 51, 49), (None, 1, 0), (Some(40), 42, 40), (Some(40), 12, 12)]
        {
            let judged = last_to_judge(planned.map(Slot::new), Slot::new(newest));
            assert_eq!(judged, Slot::new(last), "{planned:?}, newest slot {newest}");
        }
    }
}
