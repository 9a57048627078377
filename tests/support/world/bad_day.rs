//! Bad days of Ethereum, for a cluster or a committee of four operators.
//!
//! ```text
//! generator      draws a day from a seed
//! named          days that a test names
//! play           performs the steps of a day
//! other_program  validator client with the full keys
//! verdict        judges safety, and liveness after the day
//! ```

mod generator;
mod named;
mod other_program;
mod play;
mod verdict;

use hearth_duties::LeaderMismatchPolicy;
use hearth_sim::chain::{BranchId, Chain};
use hearth_slashing::SigningReadiness;
use hearth_types::{UnixMillis, ValidatorIndex};

use crate::clients::{Clients, Route};
use crate::judge::Judge;
pub use verdict::{Ending, Failure};

/// Number of operators. They are known by their positions, from 0.
pub const OPERATORS: usize = 4;
/// Operators that decide a value.
const QUORUM: usize = 3;
/// Slots per epoch of the chain of a day.
pub const SLOTS_PER_EPOCH: u64 = 4;
const SLOT_MS: u64 = 12_000;
const EPOCH_MS: u64 = SLOTS_PER_EPOCH * SLOT_MS;

/// Sequence of faults. It begins at genesis, before any node has run.
#[derive(Clone, Debug, Default)]
pub struct BadDay {
    /// Seed of the keys and the timing.
    pub seed: u64,
    /// Operator that proposes false values, and supports and signs everything.
    pub liar: Option<usize>,
    /// Operator that stays offline after the last step.
    pub absent: Option<usize>,
    /// Setting `if-leader-differs` of the honest operators.
    pub mismatch_policy: LeaderMismatchPolicy,
    /// Whether the validators also propose blocks.
    pub has_blocks: bool,
    /// Routes that fail permanently, each with its operator. They fail from the start, and after
    /// the last step.
    pub broken: Vec<(usize, Route)>,
    /// Routes that always take 2.5 s, each with its operator, unless they have another fault.
    pub slow: Vec<(usize, Route)>,
    /// The faults.
    pub steps: Vec<Step>,
}

/// Kind of runner. It decides which faults are covered.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Scope {
    /// Cluster of Obol's protocol.
    Cluster,
    /// Committee of SSV Network.
    Committee,
}

/// Part of a day. Only the first two take time.
#[derive(Clone, Debug)]
pub enum Step {
    /// This many milliseconds pass.
    Run(u64),
    /// This many epochs pass at once. No node may be running.
    Skip(u64),
    /// A branch with the next number leaves the canonical one.
    Split {
        /// Slots in which it has other blocks already.
        depth: u64,
        /// Whether it justifies. Otherwise its source is from before those slots.
        justifies: bool,
    },
    /// A branch gets attester duties of its own.
    Reshuffle(BranchId),
    /// A branch begins or ceases to justify.
    Justify(BranchId, bool),
    /// A branch becomes the canonical one.
    Reorg(BranchId),
    /// A program with the full keys begins or ceases to attest on the canonical branch.
    OtherProgram(bool),
    /// Each message takes up to this many milliseconds longer, until the next `Run` ends.
    Congestion(u64),
    /// Something happens to the operator at this position.
    Operator(usize, Incident),
    /// A thief acts in the contract of SSV Network.
    Theft(Theft),
}

/// Event at one operator.
#[derive(Clone, Debug)]
pub enum Incident {
    /// Its node starts, unless it is running.
    Start,
    /// Power cut.
    Stop,
    /// The signing history of its stopped node is deleted.
    LoseHistory,
    /// Its stopped node loses everything except the keys.
    LoseComputer,
    /// Its clients change.
    Clients(Clients),
    /// Its owner runs `hearth validator resume`.
    Resume,
}

/// Registration of another owner's key shares for a validator of the thief. It replaces the thief's
/// previous one.
#[derive(Clone, Copy, Debug)]
pub struct Theft {
    /// Whether the thief adds three operators, whose public key shares make the others give its
    /// key.
    pub is_fitted: bool,
    /// Validator whose key shares it copies.
    pub victim: Victim,
}

/// Validator whose key shares a thief copies.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Victim {
    /// One that the operators have from the start.
    Running,
    /// A new one, whose owner registers it just before the thief.
    Newcomer,
    /// The same one, but the thief sees the pending transaction and is first.
    Overtaken,
}

/// Cluster or committee on the simulated chain.
pub trait Runner {
    /// Its kind.
    const SCOPE: Scope;

    /// The chain.
    fn chain_mut(&mut self) -> &mut Chain;

    /// Judge that has seen all signatures of the honest operators.
    fn judge(&self) -> &Judge;

    /// Validators that the operators have to run.
    fn validators(&self) -> Vec<ValidatorIndex>;

    /// Runs until a time. Each message takes up to `congestion_ms` longer.
    fn run(&mut self, until: UnixMillis, congestion_ms: u64);

    /// Applies an event to the operator at a position.
    fn apply(&mut self, operator: usize, incident: &Incident);

    /// Lets the thief act. A cluster has no contract.
    fn steal(&mut self, _theft: Theft) {}

    /// Status of a validator at a running operator.
    fn readiness(&self, operator: usize, validator: ValidatorIndex) -> Option<SigningReadiness>;
}

impl BadDay {
    /// Performs the day, gives the operators good clients, and judges.
    pub fn play(&self, runner: &mut impl Runner) -> Result<Ending, Failure> {
        let mut play = play::Play::new(runner, self);
        self.steps.iter().for_each(|step| play.perform(step));
        verdict::judge(self, &mut play)
    }

    /// Operator that lacks a route for duties permanently.
    fn disabled(&self) -> Option<usize> {
        self.broken.iter().find(|(_, route)| route.is_for_duties()).map(|(operator, _)| *operator)
    }

    fn add(&mut self, step: Step) {
        self.steps.push(step);
    }

    fn run_epochs(&mut self, epochs: u64) {
        self.add(Step::Run(epochs * EPOCH_MS));
    }

    fn add_for(&mut self, operators: impl IntoIterator<Item = usize>, incident: &Incident) {
        self.steps.extend(
            operators.into_iter().map(|operator| Step::Operator(operator, incident.clone())),
        );
    }

    fn add_for_all(&mut self, incident: &Incident) {
        self.add_for(0..OPERATORS, incident);
    }
}
