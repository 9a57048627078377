//! A committee on the bad days of Ethereum. `hearth_world::bad_day` draws and judges them.

mod home_day;
mod runner;

use hearth_duties::DutyEvent;
use hearth_testkit::seeds;
use hearth_types::{Epoch, ValidatorIndex};
use hearth_world::bad_day::{
    BadDay, Ending, Failure, Incident, Runner, SLOTS_PER_EPOCH, Scope, Step, Theft, Victim,
};
use hearth_world::clients::Route;

use runner::{Committee, NEWCOMER, THIEF};

#[test]
fn seeded_bad_days_cause_no_slashable_pair_and_signing_recovers() {
    let mut failed = Vec::new();
    for seed in seeds(3) {
        let day = BadDay::draw(seed, Scope::Committee);
        let verdict = play(&day);
        println!("seed {seed}: {verdict:?}");
        failed.extend(verdict.is_err().then_some(day));
    }
    assert!(failed.is_empty(), "{failed:?}");
}

#[test]
fn seeded_two_beacon_nodes_on_a_wrong_chain_get_no_vote_in_any_round() {
    for seed in seeds(2) {
        assert_eq!(play(&BadDay::two_on_a_wrong_chain(seed)), Ok(Ending::Recovered), "seed {seed}");
    }
}

#[test]
fn first_vote_after_another_program_has_no_old_source() {
    // The first operator leads the first vote after the wait.
    let day = BadDay::old_source_after_another_program(0);
    let mut committee = Committee::before(&day);
    assert_eq!(day.play(&mut committee), Ok(Ending::Recovered));
    let slot_of_refusal = |event: &DutyEvent| match event {
        DutyEvent::PrepareWithheld { duty, .. } => Some(duty.slot.get()),
        _ => None,
    };
    let refused: Vec<_> = committee.world.reports.iter().filter_map(slot_of_refusal).collect();
    assert!(refused.contains(&44), "{refused:?}");
}

// Shows: committee-earlier-program
#[test]
fn committee_waits_for_an_old_client_that_still_runs_whatever_a_liar_signs() {
    for liar in [None, Some(0)] {
        assert_eq!(
            play(&BadDay { liar, ..BadDay::old_client_still_runs() }),
            Ok(Ending::Recovered),
            "{liar:?}"
        );
    }
}

// Shows: slow-endpoint
#[test]
fn committee_with_a_slow_endpoint_attests_after_a_missed_epoch() {
    for route in [Route::Duties, Route::Blocks] {
        assert_eq!(
            play(&BadDay::missed_epoch_with_slow(route)),
            Ok(Ending::Recovered),
            "{route:?}"
        );
    }
}

#[test]
fn split_key_surrounds_no_vote_of_an_abandoned_branch_after_a_restart() {
    assert_eq!(
        play(&BadDay::restart_after_a_split_on_an_abandoned_branch()),
        Ok(Ending::Justified)
    );
}

#[test]
fn three_operators_attest_after_weeks_without_finality() {
    assert_eq!(
        play(&BadDay { absent: Some(0), ..BadDay::pause_without_finality(5_000) }),
        Ok(Ending::Recovered)
    );
}

/// Two operators return first, and prune their old votes before there is a quorum for new ones.
#[test]
fn restart_after_weeks_without_a_vote_brings_no_bound_back() {
    let mut day = BadDay::pause_without_finality(5_000);
    day.steps.extend([0, 1].map(|operator| Step::Operator(operator, Incident::Start)));
    day.steps.push(Step::Run(3 * SLOTS_PER_EPOCH * 12_000));
    day.steps.extend([0, 1].map(|operator| Step::Operator(operator, Incident::Stop)));
    assert_eq!(play(&day), Ok(Ending::Recovered));
}

#[test]
fn status_says_that_the_chain_has_an_older_source_than_the_history() {
    assert_eq!(play(&BadDay::source_goes_back()), Ok(Ending::Justified));
}

// Shows: first-registration
#[test]
fn copied_key_shares_sign_only_for_the_first_validator_whose_key_they_give() {
    for (victim, is_fitted, attesting) in [
        (Victim::Running, false, None),
        (Victim::Running, true, None),
        (Victim::Overtaken, false, Some(NEWCOMER)),
        (Victim::Overtaken, true, Some(THIEF)),
    ] {
        let theft = Theft { victim, is_fitted };
        let day = BadDay::theft(theft);
        let mut committee = Committee::before(&day);
        assert_eq!(day.play(&mut committee), Ok(Ending::Recovered), "{theft:?}");
        for validator in [NEWCOMER, THIEF] {
            let has_attested = committee
                .chain_mut()
                .has_attested(ValidatorIndex::new(validator as u64), Epoch::new(6));
            assert_eq!(
                has_attested,
                attesting == Some(validator),
                "{theft:?}, validator {validator}"
            );
        }
    }
}

fn play(day: &BadDay) -> Result<Ending, Failure> {
    day.play(&mut Committee::before(day))
}
