//! Judges a day: no slashable pair, no vote for the source of a minority, and votes soon after its
//! end.

use hearth_duties::LeaderMismatchPolicy;
use hearth_sim::chain::SlashablePair;
use hearth_slashing::SigningReadiness;
use hearth_types::{AttestationData, ValidatorIndex};

use super::other_program::current_vote;
use super::play::Play;
use super::{BadDay, Incident, OPERATORS, QUORUM, Runner, SLOT_MS, Scope, Step};
use crate::clients::{Clients, Route};

/// Epochs in which each validator has to attest, once the operators have good clients.
const MAX_RECOVERY_EPOCHS: u64 = 4;

/// All that it took for all validators to attest again.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Ending {
    /// Good clients were enough.
    Recovered,
    /// Neither blocks nor rewards showed whether another program attests, and the operators said
    /// so. Their owners repaired the beacon nodes.
    Repaired,
    /// The operators could not know that a vote was safe, and said so. Their owners ran
    /// `hearth validator resume`.
    Resumed,
    /// A vote would have been slashable, and the operators said so. The chain justified again.
    Justified,
}

/// Broken promise.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Failure {
    /// Someone could complete both messages.
    Slashable(SlashablePair),
    /// A key share has signed this vote, although too few beacon nodes reported its source.
    MinoritySource(Box<AttestationData>),
    /// The validator does not attest, and the statuses give no true reason.
    Silent(ValidatorIndex, Vec<SigningReadiness>),
    /// The validator does not attest after this way out.
    Stuck(ValidatorIndex, Ending, Vec<SigningReadiness>),
}

pub(super) fn judge(day: &BadDay, play: &mut Play<'_, impl Runner>) -> Result<Ending, Failure> {
    let ending = recover(day, play);
    if let Some(pair) = play.runner.chain_mut().slashable_pairs().first() {
        return Err(Failure::Slashable(pair.clone()));
    }
    check_sources(day, play.runner)?;
    ending
}

/// The source of each vote needs a quorum of beacon nodes, in which that of the liar always counts.
/// The policy "follow" waives this for a validator that has voted in the previous epoch.
fn check_sources(day: &BadDay, runner: &impl Runner) -> Result<(), Failure> {
    let judge = runner.judge();
    for validator in runner.validators() {
        for vote in judge.votes(validator) {
            let has_voted = judge
                .votes(validator)
                .any(|earlier| earlier.target.epoch.next() == vote.target.epoch);
            let may_follow = day.mismatch_policy == LeaderMismatchPolicy::Follow && has_voted;
            let mut witnesses = judge.witnesses(vote);
            witnesses.extend(day.liar);
            if witnesses.len() < QUORUM && !may_follow {
                return Err(Failure::MinoritySource(Box::new(*vote)));
            }
        }
    }
    Ok(())
}

/// Ends all faults of operators and clients. The chain stays as it is, unless the statuses ask for
/// more.
fn recover(day: &BadDay, play: &mut Play<'_, impl Runner>) -> Result<Ending, Failure> {
    play.other_program.is_running = false;
    play.finish_epoch();
    for operator in 0..OPERATORS {
        play.set_clients(operator, Clients::default());
        play.runner.apply(
            operator,
            if day.absent == Some(operator) { &Incident::Stop } else { &Incident::Start },
        );
    }
    let mut silent = await_votes(play);
    if silent.is_empty() {
        return Ok(Ending::Recovered);
    }

    // At the start of an epoch, the status is that of a pending request, and two slow reads can
    // follow each other.
    play.perform(&Step::Run(SLOT_MS / 2));
    if silent
        .iter()
        .any(|validator| present(day).any(|operator| is_blind(play, operator, *validator)))
    {
        play.broken.retain(|(_, route)| route.is_for_duties());
        (0..OPERATORS).for_each(|operator| play.set_clients(operator, Clients::default()));
        silent = await_votes(play);
        if silent.is_empty() {
            return Ok(Ending::Repaired);
        }
        play.perform(&Step::Run(SLOT_MS / 2));
    }
    let vote = current_vote(play.runner);
    let is_stalled = vote.source.epoch.next() < vote.target.epoch;
    let mut ending = Ending::Resumed;
    for validator in silent {
        let is_slashable = play.other_program.is_slashable(play.runner, validator, vote);
        let shows_true_reason = |operator| match play.runner.readiness(operator, validator) {
            Some(SigningReadiness::SourceBehind) => is_slashable,
            Some(SigningReadiness::SourceUnconfirmed) => {
                is_slashable || (is_stalled && is_past_unknown(day, play, validator, operator))
            }
            _ => false,
        };
        if present(day).filter(|operator| !shows_true_reason(*operator)).count() >= QUORUM {
            return Err(Failure::Silent(validator, statuses(day, play.runner, validator)));
        }
        if is_slashable {
            ending = Ending::Justified;
        }
    }

    if ending == Ending::Resumed {
        present(day).for_each(|operator| play.runner.apply(operator, &Incident::Resume));
    } else {
        play.runner.chain_mut().set_justifying(true);
    }
    match await_votes(play).first() {
        Some(validator) => {
            Err(Failure::Stuck(*validator, ending, statuses(day, play.runner, *validator)))
        }
        None => Ok(ending),
    }
}

/// Runs until the chain has a new vote of each validator. Returns those that have none in time.
fn await_votes(play: &mut Play<'_, impl Runner>) -> Vec<ValidatorIndex> {
    let mut silent = play.runner.validators();
    let mut epochs = Vec::new();
    while !silent.is_empty() && (epochs.len() as u64) < MAX_RECOVERY_EPOCHS {
        epochs.push(play.finish_epoch());
        let chain = play.runner.chain_mut();
        silent
            .retain(|validator| !epochs.iter().any(|epoch| chain.has_attested(*validator, *epoch)));
    }
    silent
}

/// Whether an operator waits for a silence that neither blocks nor rewards can show.
fn is_blind(play: &Play<'_, impl Runner>, operator: usize, validator: ValidatorIndex) -> bool {
    let waits = matches!(
        play.runner.readiness(operator, validator),
        Some(SigningReadiness::Watching { .. })
    );
    waits
        && [Route::Blocks, Route::Rewards]
            .iter()
            .all(|route| play.broken.contains(&(operator, *route)))
}

/// Whether a validator may have a vote that an operator cannot know of.
fn is_past_unknown<R: Runner>(
    day: &BadDay,
    play: &Play<'_, R>,
    validator: ValidatorIndex,
    operator: usize,
) -> bool {
    let judge = play.runner.judge();
    let is_loss = |step: &Step| matches!(step, Step::Operator(of, Incident::LoseHistory | Incident::LoseComputer) if *of == operator);
    let lacks_evidence = match R::SCOPE {
        // The others prove the votes of a cluster, but after a pause it takes all of them.
        Scope::Cluster => judge.votes(validator).next().is_none() || day.absent.is_some(),
        Scope::Committee => {
            !judge.has_voted(validator, operator)
                || play.broken.contains(&(operator, Route::Blocks))
        }
    };
    lacks_evidence || day.steps.iter().any(is_loss)
}

fn statuses(
    day: &BadDay,
    runner: &impl Runner,
    validator: ValidatorIndex,
) -> Vec<SigningReadiness> {
    present(day).filter_map(|operator| runner.readiness(operator, validator)).collect()
}

/// Honest operators that can perform duties after the day.
fn present(day: &BadDay) -> impl Iterator<Item = usize> {
    (0..OPERATORS)
        .filter(|operator| ![day.liar, day.absent, day.disabled()].contains(&Some(*operator)))
}
