//! Decides whether a validator's operators can run it through the scheduled forks.
//!
//! Invariant: neither an unknown version nor the word of a single other operator blocks a deposit.

use hearth_api::forks::includes_honest;
use hearth_api::view::OperatorStatus;
use hearth_types::ForkName;

use super::Operators;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Fork {
    Gloas,
    /// The first fork that this version of Hearth doesn't know.
    Unknown,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct ForkTimes {
    pub(crate) now_ms: u64,
    /// Estimated first duty of a validator that is funded now.
    pub(crate) activation_ms: u64,
    pub(crate) gloas_ms: Option<u64>,
    /// By this node's beacon nodes.
    pub(crate) unknown_ms: Option<u64>,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) struct ForkRisk {
    pub(crate) fork: Fork,
    /// Zero once the fork is active.
    pub(crate) starts_in_ms: u64,
    pub(crate) precedes_activation: bool,
    pub(crate) problem: ForkProblem,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) enum ForkProblem {
    /// The chain runs by rules that this node can't check, whoever the operators are.
    UnknownRules,
    /// Too few operators remain without these.
    TooFewOperators(Vec<String>),
    /// Too few operators are known to support the fork.
    SupportUnconfirmed,
    /// Enough operators can attest, but no implementation has enough for a block.
    NoBlocks,
    /// Only these operators report the fork.
    DateUnconfirmed(Vec<String>),
}

impl ForkRisk {
    pub(crate) const fn blocks_first_deposit(&self) -> bool {
        self.precedes_activation
            && matches!(self.problem, ForkProblem::UnknownRules | ForkProblem::TooFewOperators(_))
    }
}

/// `operators`: `None` if this node isn't among them, and so knows none of their versions.
pub(crate) fn fork_risks(times: ForkTimes, operators: Option<&Operators>) -> Vec<ForkRisk> {
    let gloas = times.gloas_ms.zip(check_support(Fork::Gloas, operators));
    let unknown = match times.unknown_ms {
        Some(from_ms) if from_ms <= times.now_ms => Some((from_ms, ForkProblem::UnknownRules)),
        Some(from_ms) => check_support(Fork::Unknown, operators).map(|problem| (from_ms, problem)),
        None => operators.and_then(|operators| check_reported_fork(times, operators)),
    };

    let mut risks = Vec::new();
    for (fork, found) in [(Fork::Gloas, gloas), (Fork::Unknown, unknown)] {
        let Some((from_ms, problem)) = found else { continue };
        risks.push(ForkRisk {
            fork,
            starts_in_ms: from_ms.saturating_sub(times.now_ms),
            precedes_activation: from_ms <= times.activation_ms,
            problem,
        });
    }
    risks
}

fn check_support(fork: Fork, operators: Option<&Operators>) -> Option<ForkProblem> {
    let Some(operators) = operators else { return Some(ForkProblem::SupportUnconfirmed) };
    let Operators { seats, needed, other_blocks } = operators;

    let lacking = Vec::from_iter(seats.iter().filter(|seat| supports(seat, fork, operators) == Some(false)));
    let lacking_peers = lacking.iter().filter(|seat| !seat.me).count();
    let is_too_few_without = |count: usize| seats.len().saturating_sub(count) < *needed;
    let rests_on_one_claim = lacking_peers == 1 && !is_too_few_without(lacking.len() - 1);
    if is_too_few_without(lacking.len()) && !rests_on_one_claim {
        return Some(ForkProblem::TooFewOperators(names(&lacking)));
    }

    let supporting = seats.iter().filter(|seat| supports(seat, fork, operators) == Some(true)).count();
    if supporting < *needed {
        return Some(ForkProblem::SupportUnconfirmed);
    }

    let largest_group = supporting.saturating_sub(other_blocks.len()).max(other_blocks.len());
    if fork == Fork::Gloas && largest_group < *needed {
        return Some(ForkProblem::NoBlocks);
    }
    None
}

/// `None`: the operator's version is unknown.
fn supports(seat: &OperatorStatus, fork: Fork, operators: &Operators) -> Option<bool> {
    let latest = if seat.me { Some(ForkName::LATEST.number()) } else { seat.latest_fork };
    match fork {
        Fork::Gloas if operators.other_blocks.contains(&seat.number) => Some(true),
        Fork::Gloas => Some(latest? >= ForkName::Gloas.number()),
        Fork::Unknown => Some(latest? > ForkName::LATEST.number()),
    }
}

/// Checks a fork that the beacon nodes of other operators have scheduled, and this node's haven't.
fn check_reported_fork(times: ForkTimes, operators: &Operators) -> Option<(u64, ForkProblem)> {
    let peers = || operators.seats.iter().filter(|seat| !seat.me);
    let date_of = |seat: &OperatorStatus| seat.condition.as_ref()?.newest_fork_ms;
    let reporters = |from_ms| Vec::from_iter(peers().filter(|seat| date_of(seat) == Some(from_ms)));

    let later = peers().filter_map(date_of).filter(|from_ms| *from_ms > times.gloas_ms.unwrap_or(times.now_ms));
    let from_ms = later.max_by_key(|from_ms| reporters(*from_ms).len())?;
    let reporters = reporters(from_ms);

    // Until Gloas is active, the report may be about a new date for it.
    let follows_gloas = times.gloas_ms.is_some_and(|gloas_ms| gloas_ms <= times.now_ms);
    if !follows_gloas || !includes_honest(reporters.len(), operators.seats.len()) {
        return Some((from_ms, ForkProblem::DateUnconfirmed(names(&reporters))));
    }
    Some((from_ms, check_support(Fork::Unknown, Some(operators))?))
}

fn names(seats: &[&OperatorStatus]) -> Vec<String> {
    seats.iter().map(|seat| seat.called()).collect()
}
