//! Decides whether a validator's operators can keep running it through the scheduled forks.
//!
//! The result is a list of risks, each of which either blocks the first deposit or only warns. An
//! *unknown* fork is one that beacon nodes have scheduled, but that this version of Hearth doesn't
//! support. Izar has a check of its own. A *seat* is one operator's place in the cluster.
//!
//! Invariant: a single other operator never blocks a deposit, by what it claims or by staying
//! silent.

use hearth_api::forks::includes_honest;
use hearth_api::view::OperatorStatus;
use hearth_types::ForkName;

use super::Operators;
use crate::state::ChainState;

/// The most unknown forks that are checked. Each can add a warning, and a beacon node could list
/// any number of them.
const MAX_UNKNOWN_FORKS: u8 = 4;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Fork {
    Gloas,
    Heze,
    /// A fork that this version of Hearth doesn't know. 0 is the first such fork, 1 the next.
    Unknown(u8),
}

/// The dates that the fork check compares, in Unix milliseconds.
#[derive(Clone, Debug)]
pub(crate) struct ForkTimes {
    pub(crate) now_ms: u64,
    /// Estimated first duty of a validator that is funded now, if there is an estimate.
    pub(crate) activation_ms: Option<u64>,
    /// The start of Gloas, if it is scheduled.
    pub(crate) gloas_ms: Option<u64>,
    /// The start of Heze, if it is scheduled.
    pub(crate) heze_ms: Option<u64>,
    /// The start of Izar, if it is scheduled.
    pub(crate) izar_ms: Option<u64>,
    /// The start of each unknown fork according to this node's beacon nodes, earliest first.
    pub(crate) unknown_ms: Vec<u64>,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) struct ForkRisk {
    pub(crate) fork: Fork,
    /// Zero once the fork is active.
    pub(crate) starts_in_ms: u64,
    /// Whether the fork starts no later than the validator's activation. `None` if the activation
    /// can't be estimated.
    pub(crate) precedes_activation: Option<bool>,
    pub(crate) problem: ForkProblem,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) enum ForkProblem {
    /// An unknown fork is already active, so this node can't check the chain's rules.
    UnknownRules,
    /// The named operators don't support the fork, and the rest are below the threshold.
    TooFewOperators(Vec<String>),
    /// Too few operators are known to support the fork, and these several haven't said that they do.
    SupportUnknown(Vec<String>),
    /// Too few operators are known to support the fork, but that rests on a single one, or on SSV
    /// operators, who have no way to say.
    SupportUnconfirmed,
    /// The named operators report the fork, but this node's beacon nodes don't.
    DateUnconfirmed {
        names: Vec<String>,
        /// Whether so many expect a fork by this date that one of them must be honest.
        is_credible: bool,
    },
}

impl ForkRisk {
    pub(crate) fn blocks_first_deposit(&self) -> bool {
        let may_precede_activation = self.precedes_activation != Some(false);
        let is_serious = match self.problem {
            ForkProblem::UnknownRules
            | ForkProblem::TooFewOperators(_)
            | ForkProblem::SupportUnknown(_) => true,
            ForkProblem::DateUnconfirmed { is_credible, .. } => is_credible,
            ForkProblem::SupportUnconfirmed => false,
        };
        may_precede_activation && is_serious
    }
}

/// Lists the forks that could stop the validator. `operators` is `None` if this node isn't one of
/// the operators, and so knows none of their versions.
pub(crate) fn fork_risks(times: &ForkTimes, operators: Option<&Operators>) -> Vec<ForkRisk> {
    let mut risks = Vec::new();
    for (fork, fork_ms) in [(Fork::Gloas, times.gloas_ms), (Fork::Heze, times.heze_ms)] {
        let Some(fork_ms) = fork_ms else { continue };
        risks.extend(times.check(fork, fork_ms, operators));
    }

    for (position, &fork_ms) in (0..MAX_UNKNOWN_FORKS).zip(&times.unknown_ms) {
        let fork = Fork::Unknown(position);
        if fork_ms <= times.now_ms {
            risks.push(times.risk(fork, fork_ms, ForkProblem::UnknownRules));
            return risks;
        }

        // Izar exits the validator, whichever versions its operators run.
        if times.izar_ms.is_some_and(|izar_ms| izar_ms <= fork_ms) {
            break;
        }
        risks.extend(times.check(fork, fork_ms, operators));
    }

    if let Some(operators) = operators {
        risks.extend(check_reported_forks(times, operators));
    }
    risks
}

/// Returns the start of each unknown fork. Where the beacon nodes differ, the earlier date counts.
///
/// `first_ms` is the first unknown fork according to the node's status. Right after the node has
/// started, the status may not have it yet.
pub(crate) fn unknown_fork_starts<'a>(
    states: impl Iterator<Item = &'a ChainState>,
    first_ms: Option<u64>,
) -> Vec<u64> {
    // Each schedule is one source's list of dates.
    let mut schedules = vec![Vec::from_iter(first_ms)];
    for state in states {
        schedules.push(Vec::from_iter(state.start_ms(state.spec.forks.horizon())));
        schedules.push(
            state.limits.unknown_forks.iter().filter_map(|epoch| state.start_ms(*epoch)).collect(),
        );
    }

    let earliest =
        |position| schedules.iter().filter_map(|starts| starts.get(position)).copied().min();
    (0..usize::from(MAX_UNKNOWN_FORKS)).map_while(earliest).collect()
}

impl ForkTimes {
    /// Returns the risk of a fork that starts at `fork_ms`, unless enough operators support it.
    fn check(&self, fork: Fork, fork_ms: u64, operators: Option<&Operators>) -> Option<ForkRisk> {
        Some(self.risk(fork, fork_ms, check_support(fork, operators)?))
    }

    fn risk(&self, fork: Fork, fork_ms: u64, problem: ForkProblem) -> ForkRisk {
        ForkRisk {
            fork,
            starts_in_ms: fork_ms.saturating_sub(self.now_ms),
            precedes_activation: self.activation_ms.map(|activation_ms| fork_ms <= activation_ms),
            problem,
        }
    }
}

/// Returns `None` if enough operators are known to support the fork.
fn check_support(fork: Fork, operators: Option<&Operators>) -> Option<ForkProblem> {
    let Some(operators) = operators else { return Some(ForkProblem::SupportUnconfirmed) };
    let Operators { seats, threshold: needed, .. } = operators;

    let lacking =
        Vec::from_iter(seats.iter().filter(|seat| supports(seat, fork, operators) == Some(false)));
    // A single other operator could lie about their version, so their claim alone blocks nothing.
    let lacking_peers = lacking.iter().filter(|seat| !seat.me).count();
    let is_too_few_without = |count: usize| seats.len().saturating_sub(count) < *needed;
    let rests_on_one_claim = lacking_peers == 1 && !is_too_few_without(lacking.len() - 1);
    if is_too_few_without(lacking.len()) && !rests_on_one_claim {
        return Some(ForkProblem::TooFewOperators(names(&lacking)));
    }

    let (supporting, mut unconfirmed): (Vec<_>, Vec<_>) =
        seats.iter().partition(|seat| supports(seat, fork, operators) == Some(true));
    if supporting.len() < *needed {
        unconfirmed.retain(|seat| !seat.me);
        if unconfirmed.len() > 1 {
            return Some(ForkProblem::SupportUnknown(names(&unconfirmed)));
        }
        return Some(ForkProblem::SupportUnconfirmed);
    }
    None
}

/// Whether an operator's version supports the fork. Returns `None` if that version is unknown.
fn supports(seat: &OperatorStatus, fork: Fork, operators: &Operators) -> Option<bool> {
    let latest = if seat.me { Some(ForkName::LATEST.number()) } else { seat.latest_fork };
    match fork {
        Fork::Gloas if operators.with_charon_2.contains(&seat.number) => Some(true),
        Fork::Gloas => Some(latest? >= ForkName::Gloas.number()),
        Fork::Heze => Some(latest? >= ForkName::Heze.number()),
        Fork::Unknown(position) => {
            Some(latest? > ForkName::LATEST.number().saturating_add(position.into()))
        }
    }
}

/// Checks the forks that the beacon nodes of other operators have scheduled, and this node's
/// haven't. Without their dates from its own beacon nodes, this node can't check them.
fn check_reported_forks(times: &ForkTimes, operators: &Operators) -> Option<ForkRisk> {
    let newest_known_ms = times.heze_ms.or(times.gloas_ms).unwrap_or(times.now_ms);
    let mut reporters = Vec::new();
    let mut dates = Vec::new();
    for seat in operators.seats.iter().filter(|seat| !seat.me) {
        let Some(fork_ms) = seat.scheduled_fork_ms() else { continue };
        let is_new_to_this_node = fork_ms > newest_known_ms
            && times.izar_ms != Some(fork_ms)
            && !times.unknown_ms.contains(&fork_ms);
        if is_new_to_this_node {
            reporters.push(seat);
            dates.push(fork_ms);
        }
    }
    dates.sort_unstable();

    // The reported dates needn't match. Find the earliest date by which so many operators expect a
    // fork that at least one of them must be honest.
    let credible_ms = (1..)
        .zip(&dates)
        .find(|(count, _)| includes_honest(*count, operators.seats.len()))
        .map(|(_, fork_ms)| fork_ms);
    let fork_ms = *credible_ms.or(dates.first())?;
    let problem = ForkProblem::DateUnconfirmed {
        names: names(&reporters),
        is_credible: credible_ms.is_some(),
    };
    Some(times.risk(Fork::Unknown(0), fork_ms, problem))
}

fn names(seats: &[&OperatorStatus]) -> Vec<String> {
    seats.iter().map(|seat| seat.called()).collect()
}
