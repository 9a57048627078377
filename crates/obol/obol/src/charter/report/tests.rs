use hearth_testkit::operator;
use hearth_types::{Epoch, HOUR_MS, LockHash};
use proptest::prelude::*;

use super::*;
use crate::cluster::matching_words;
use crate::month::DAY_HOURS;
use crate::wire::absence_note::{AbsenceNote, AbsenceReason, AbsenceStage, permission_note};
use crate::wire::charter_note::{Charter, CharterNote, CharterSignature};

const CLUSTER: ClusterSize = ClusterSize {
    id: LockHash::new([7; 32]),
    operators: 4,
    needed: 3,
    genesis: UnixMillis::new(0),
    epoch_ms: HOUR_MS,
};
const SAM: usize = 2;

type Notes = Vec<(OperatorIndex, Note)>;

fn november() -> Month {
    "2026-11".parse().unwrap()
}

/// Hour of November, from 0.
fn hour(hour: u64) -> UnixMillis {
    UnixMillis::new((november().hours().start + hour) * HOUR_MS)
}

/// Observations of an operator in November. A validator has 6,750 votes in that month.
fn seen_by(position: u8, change: impl Fn(u64, &mut SeenHour)) -> Notes {
    let first = november().hours().start / DAY_HOURS;
    let note = |day: u64| {
        let hours = (0..DAY_HOURS).map(|of_day| {
            // Nine votes in five of eight hours, and ten in the others.
            let duties = if of_day % 8 < 5 { 9 } else { 10 };
            let mut seen = SeenHour {
                duties,
                votes: duties,
                on_time: duties,
                network_on_time: 986_000,
                signed: vec![duties; 4],
            };
            change(day * DAY_HOURS + of_day, &mut seen);
            seen
        });
        let note = SeenNote { day: first + day, hours: hours.collect() };
        (operator(position), note.note(hour((day + 1) * DAY_HOURS)))
    };
    (0..30).map(note).collect()
}

fn all_saw(change: impl Fn(u64, &mut SeenHour)) -> Notes {
    (0..4).flat_map(|position| seen_by(position, &change)).collect()
}

/// Signatures of some operators, in October.
fn signed(charter: &Charter, signers: &[u8]) -> Notes {
    let signature = CharterSignature { signed: hour(0).saturating_sub(HOUR_MS), left: None };
    let signatures: BTreeMap<_, _> = signers.iter().map(|by| (operator(*by), signature)).collect();
    let note = CharterNote {
        charter: charter.clone(),
        signatures,
        hearths: (0..4).map(operator).collect(),
    };
    signers.iter().map(|by| (operator(*by), note.note(&CLUSTER.id, hour(0)))).collect()
}

fn report(notes: &Notes) -> MonthlyReport {
    monthly_report(&CLUSTER, november(), notes.iter().map(|(author, note)| (*author, note)))
}

/// Absence of Sam in some hours of November, with the permissions of two operators. An epoch lasts
/// an hour.
fn absence(from: u64, until: u64) -> Notes {
    let sam = operator(2);
    let epoch = |of: u64| Epoch::new(november().hours().start + of);
    let absence = AbsenceNote {
        number: 1,
        reason: AbsenceReason::Announced,
        first: epoch(from),
        last: epoch(until - 1),
        asked: hour(0),
        stage: AbsenceStage::Open,
    };
    let permission = permission_note(absence.id(sam), hour(0));
    vec![(sam, absence.note(hour(0))), (operator(0), permission.clone()), (operator(1), permission)]
}

#[test]
fn month_has_the_numbers_of_its_hours() {
    // The first 140 hours have one late vote each.
    let mut notes = all_saw(|hour, seen| seen.on_time -= u32::from(hour < 140));
    notes.extend(signed(&Charter::default(), &[0, 1, 2]));
    let report = report(&notes);
    assert_eq!((report.votes.votes, report.votes.on_time), (6_750, 6_610));
    assert_eq!(report.budget, Some(Budget { allowed: 67_500, used: 45_500 }));
    let targets: Vec<_> = report.operators.iter().map(|of| of.target).collect();
    assert_eq!(targets, [Some(9_700), Some(9_700), Some(9_700), None]);
    assert!(report.operators.iter().all(|of| (of.duties, of.signed) == (6_750, 6_750)));
    assert!(report.operators.iter().all(|of| of.few_observers.is_empty()));
}

#[test]
fn sam_is_measured_by_the_old_charter_until_enough_operators_sign_the_new_one() {
    let first = Charter::default();
    let second =
        Charter { before: Some(first.hash(&CLUSTER.id)), signed_duties: 9_000, ..first.clone() };
    for (signers, target) in [(vec![2], 9_700), (vec![1, 2], 9_700), (vec![0, 1, 2], 9_000)] {
        let mut notes = signed(&first, &[0, 1, 2, 3]);
        notes.extend(signed(&second, &signers));
        assert_eq!(report(&notes).operators[SAM].target, Some(target), "signed by {signers:?}");
    }
}

#[test]
fn agreed_absences_do_not_count_up_to_the_hours_of_the_charter() {
    // Sam is offline for 12 hours.
    let mut notes =
        all_saw(|hour, seen| seen.signed[SAM] *= u32::from(!(100..112).contains(&hour)));
    notes.extend(signed(&Charter::default(), &[0, 1, 2]));
    // These 12 hours have 114 duties. The first 4 have 39 of them, and the first 8 have 75.
    for (name, absences, missed, absence_hours, outage) in [
        ("not announced", vec![], 114, 0, 12),
        ("announced for 4 hours", absence(100, 104), 75, 4, 8),
        ("announced for 12 hours, of which 8 do not count", absence(100, 112), 39, 12, 0),
    ] {
        let sam = report(&[notes.clone(), absences].concat()).operators[SAM].clone();
        let found = (sam.duties - sam.signed, sam.absence_hours, sam.outages.longest_hours);
        assert_eq!(found, (missed, absence_hours, outage), "{name}");
    }
}

#[test]
fn few_observers_are_named() {
    let notes: Notes = seen_by(0, |_, _| {});
    let report = report(&notes);
    assert_eq!(report.operators[SAM].few_observers, [operator(0)], "as Maya alone saw it");
    assert_eq!((report.operators[0].duties, report.operators[SAM].duties), (0, 6_750));
}

#[test]
fn observations_after_the_report_is_final_are_ignored() {
    let notes = all_saw(|_, _| {});
    let late = |(author, note): &(OperatorIndex, Note)| {
        (*author, Note { at: november().closes(), ..note.clone() })
    };
    let late: Notes = notes.iter().map(late).collect();
    assert_eq!(report(&late), report(&Notes::new()));
    assert_ne!(report(&late), report(&notes));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(8))]

    #[test]
    fn operators_with_the_same_notes_have_the_same_words(
        notes in Just({
            let mut notes = all_saw(|hour, seen| seen.signed[SAM] -= u32::from(hour.is_multiple_of(50)));
            notes.extend(signed(&Charter::default(), &[0, 1, 2]));
            notes
        }).prop_shuffle(),
    ) {
        let found = report(&notes);
        let mut sorted = notes;
        sorted.sort_by_key(|(author, note)| (*author, note.subject.clone()));
        let expected = report(&sorted);
        prop_assert_eq!(matching_words(&found.hash(&CLUSTER)), matching_words(&expected.hash(&CLUSTER)));
        prop_assert_eq!(&found, &expected);
        let other = report(&sorted[1..].to_vec());
        prop_assert_eq!(other.hash(&CLUSTER) == expected.hash(&CLUSTER), other == expected);
    }

    // Shows: false-counts
    #[test]
    fn one_false_operator_changes_nothing_that_the_others_saw_alike(
        lies in prop::collection::vec(any::<(u32, [u32; 3], [u32; 4])>(), 8),
        liar in 0..4_u8,
    ) {
        let change = |hour: u64, seen: &mut SeenHour| seen.signed[SAM] -= u32::from(hour.is_multiple_of(50));
        let charter = signed(&Charter::default(), &[0, 1, 2, 3]);
        let honest = [all_saw(change), charter.clone()].concat();
        let lie = |hour: u64, seen: &mut SeenHour| {
            let (duties, [votes, on_time, network_on_time], signed) = lies[usize::try_from(hour % 8).unwrap()];
            let duties = duties.max(1);
            let signed = signed.to_vec();
            *seen = SeenHour { duties, votes, on_time, network_on_time, signed };
        };
        let others = (0..4).filter(|position| *position != liar).flat_map(|position| seen_by(position, change));
        let notes: Notes = others.chain(seen_by(liar, lie)).chain(charter).collect();
        prop_assert_eq!(report(&notes).hash(&CLUSTER), report(&honest).hash(&CLUSTER));
    }
}
