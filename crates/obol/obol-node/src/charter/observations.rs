//! Sends this node's observations to the other operators, and tracks the cluster's monthly budget.
//!
//! An *observation* counts, for one hour, how many duties each operator signed and how many
//! attestations (*votes*) were on time. A node sends one *note* (a signed statement) per day, and
//! updates it as the hours complete. The *budget* is how many attestations may be late or missed in
//! a month under the cluster's charter, beyond the network's own miss rate.
//!
//! From Izar on, most hours have no duty, so each epoch's trial signature counts as one.
//!
//! Hours and days are numbered from the start of 1970.

use std::collections::BTreeMap;
use std::ops::Range;

use hearth_api::charter::{BudgetStatus, VoteBudget};
use hearth_api::error::UiError;
use hearth_api::performance::VoteSums;
use hearth_history::{DutyHistory, HourCounts};
use hearth_monitor::metrics::Metrics;
use hearth_obol::charter::{Budget, Charters, VoteTotals, monthly_report};
use hearth_obol::month::{DAY_HOURS, Month};
use hearth_obol::wire::notes::ExportedNote;
use hearth_obol::wire::seen_note::{MILLION, SEEN_NOTE, SeenHour, SeenNote, seen_day};
use hearth_runtime::run_blocking;
use hearth_types::{HOUR_MS, OperatorIndex, UnixMillis};

use super::{CharterHandle, by_author};
use crate::facts;
use crate::trial_log::TrialLog;

/// How long after an hour starts its results are complete: the hour itself, and one more for the
/// chain to show them.
const SETTLING_HOURS: u64 = 2;

impl CharterHandle {
    /// Sends a note for each day that the other operators don't have our latest observations for.
    /// `since` is when we signed our first charter.
    pub(super) async fn report_observations(
        &self,
        history: &DutyHistory,
        trials: &TrialLog,
        notes: &[ExportedNote],
        since: UnixMillis,
        now: UnixMillis,
    ) {
        let own_notes = notes
            .iter()
            .filter(|exported| exported.author == self.me && exported.note.kind == SEEN_NOTE);
        let sent = own_notes
            .clone()
            .filter_map(|exported| Some((seen_day(&exported.note.subject)?, exported.note.at)));

        for day in due_days(since, now, &sent.collect()) {
            let first_unsettled_hour = (now.get() / HOUR_MS + 1).saturating_sub(SETTLING_HOURS);
            let hours = day * DAY_HOURS..((day + 1) * DAY_HOURS).min(first_unsettled_hour);
            let Ok(mut counts) = history.hours(self.cluster.id, hours.clone()).await else {
                return;
            };
            if !trials.is_empty() {
                let read = |own: &ExportedNote| SeenNote::read(&own.note, self.cluster.operators);
                let earlier = own_notes.clone().filter_map(read).find(|seen| seen.day == day);
                add_trials(&mut counts, &hours, trials, earlier.as_ref());
            }

            let note = observations(day, &counts, self.cluster.operators).note(now);
            if !counts.is_empty() && self.peers.write_note(note).await.is_err() {
                return;
            }
        }
    }

    /// Computes the current month's report, updates the metrics from it, and returns how much of
    /// the budget is used. Returns `None` if no charter applies, or the history can't be read.
    pub(super) async fn update_budget(
        &self,
        notes: Vec<ExportedNote>,
        metrics: &Metrics,
        now: UnixMillis,
    ) -> Option<BudgetStatus> {
        let cluster = self.cluster;
        let month = Month::containing(now);
        let work = move || {
            let notes = by_author(&notes);
            let report = monthly_report(&cluster, month, notes.clone());
            let charters = Charters::read(&cluster, notes);
            let charter = report.charter.and_then(|hash| charters.get(&hash));
            let target = charter.map(|signed| signed.charter.late_votes);
            Ok::<_, UiError>((report, target))
        };

        let (report, target) = run_blocking(work).await.ok()?;
        facts::show_month(&report, metrics);

        let budget = report.budget?;
        let target = target?;

        // The last 24 hours, including the current one.
        let next_hour = now.get() / HOUR_MS + 1;
        let last_day = next_hour.saturating_sub(DAY_HOURS)..next_hour;
        let counts = self.history.as_ref()?.hours(self.cluster.id, last_day).await.ok()?;
        let day: VoteTotals = counts.values().map(|counts| vote_totals(&counts.votes)).sum();
        Some(BudgetStatus { month: budget_view(budget), day: day_budget(day, month, target) })
    }
}

/// Compares one day with the month's budget. `allowed` is the budget of a whole month of such days,
/// and `used` is what this day alone has used. `target` is the charter's share of late
/// attestations.
fn day_budget(day: VoteTotals, month: Month, target: u32) -> VoteBudget {
    let hours = month.hours();
    let days = (hours.end - hours.start) / DAY_HOURS;
    let whole = VoteTotals { votes: day.votes.saturating_mul(days), ..VoteTotals::default() };
    VoteBudget { allowed: whole.budget(target).allowed, used: day.budget(target).used }
}

fn budget_view(Budget { allowed, used }: Budget) -> VoteBudget {
    VoteBudget { allowed, used }
}

/// Returns the days whose note is missing or out of date. `sent` has the time of our latest note
/// for each day.
fn due_days(since: UnixMillis, now: UnixMillis, sent: &BTreeMap<u64, UnixMillis>) -> Vec<u64> {
    let hour = now.get() / HOUR_MS;
    let month = Month::containing(now);
    // The previous month's report stays open for a few days, and still takes observations.
    let first_month = if now < month.previous().closes() { month.previous() } else { month };
    let first = first_month.start().max(since).get() / HOUR_MS / DAY_HOURS;
    let last = hour.saturating_sub(SETTLING_HOURS) / DAY_HOURS;

    let needs_note = |day: &u64| {
        // From this hour on, a note has the day's final figures. Until then, it's updated hourly.
        let final_hour = (day + 1) * DAY_HOURS + SETTLING_HOURS - 1;
        sent.get(day).is_none_or(|at| at.get() / HOUR_MS < hour.min(final_hour))
    };
    (first..=last).filter(needs_note).collect()
}

/// Counts the trial signatures in `hours` as duties. A restart forgets them, so an hour keeps the
/// counts of our `earlier` note if that has more duties.
fn add_trials(
    counts: &mut BTreeMap<u64, HourCounts>,
    hours: &Range<u64>,
    trials: &TrialLog,
    earlier: Option<&SeenNote>,
) {
    for trial in trials.iter().filter(|trial| hours.contains(&(trial.at.get() / HOUR_MS))) {
        let hour = counts.entry(trial.at.get() / HOUR_MS).or_default();
        hour.duties = hour.duties.saturating_add(1);
        for share in &trial.attesting {
            let signed = hour.signed.entry(share.get()).or_default();
            *signed = signed.saturating_add(1);
        }
    }

    for (hour, seen) in earlier.into_iter().flat_map(SeenNote::numbered_hours) {
        if seen.duties > counts.get(&hour).map_or(0, |counted| counted.duties) {
            let counted = counts.entry(hour).or_default();
            counted.duties = seen.duties;
            counted.signed = (1..=u8::MAX).zip(seen.signed.iter().copied()).collect();
        }
    }
}

/// Builds the note for one day. Hours that `counts` lacks are all zero.
fn observations(day: u64, counts: &BTreeMap<u64, HourCounts>, operators: u8) -> SeenNote {
    let hour = |hour| {
        let HourCounts { duties, signed, votes } = counts.get(&hour).cloned().unwrap_or_default();
        let signed_by = |operator: OperatorIndex| {
            signed.get(&operator.share().get()).copied().unwrap_or_default()
        };
        SeenHour {
            duties,
            votes: clamp_to_u32(votes.votes),
            on_time: clamp_to_u32(votes.on_time),
            network_on_time: network_on_time(&votes),
            signed: OperatorIndex::all(operators).map(signed_by).collect(),
        }
    };
    SeenNote { day, hours: (day * DAY_HOURS..(day + 1) * DAY_HOURS).map(hour).collect() }
}

/// Converts the history's sums for the budget. `network_missed` is how many of these attestations
/// would have been late at the network's average rate, in millionths.
fn vote_totals(sums: &VoteSums) -> VoteTotals {
    let votes = u64::from(clamp_to_u32(sums.votes));
    let network_missed = votes * u64::from(MILLION.saturating_sub(network_on_time(sums)));
    VoteTotals { votes, on_time: clamp_to_u32(sums.on_time).into(), network_missed }
}

/// Share of the network's attestations that were on time, in millionths.
fn network_on_time(votes: &VoteSums) -> u32 {
    let part = i128::from(votes.network_on_time).saturating_mul(MILLION.into());
    let share = part.checked_div(votes.network_votes.into()).unwrap_or_default();
    u32::try_from(share.clamp(0, MILLION.into())).unwrap_or_default()
}

fn clamp_to_u32(number: i64) -> u32 {
    u32::try_from(number.max(0)).unwrap_or(u32::MAX)
}

#[cfg(test)]
mod tests {
    use hearth_api::charter::ReportReply;
    use hearth_api::duty::{DutyOutcome, DutyRecord, NetworkVotes, OnChain, Trace};
    use hearth_cluster::make_report;
    use hearth_obol::charter::ClusterSize;
    use hearth_obol::wire::charter_note::{Charter, CharterNote, CharterSignature};
    use hearth_obol::wire::notes::Note;
    use hearth_status::describe_report;
    use hearth_types::{DutyKind, LockHash, Slot, ValidatorIndex};

    use super::*;

    /// Hour of November 2026, counted from its start.
    fn hour(hour: u64) -> UnixMillis {
        let month: Month = "2026-11".parse().unwrap();
        month.start().saturating_add(hour * HOUR_MS + 5)
    }

    fn day(day: u64) -> u64 {
        hour(0).get() / HOUR_MS / DAY_HOURS + day
    }

    #[test]
    fn each_hour_has_one_note_and_each_day_is_completed() {
        let since = hour(0);
        let mut sent = BTreeMap::new();
        let mut notes = Vec::new();
        for now in 0..100 {
            // The node checks several times an hour.
            for _ in 0..3 {
                for day in due_days(since, hour(now), &sent) {
                    sent.insert(day, hour(now));
                    notes.push((now, day));
                }
            }
        }
        assert_eq!(notes.len(), 98, "one an hour, after two hours");
        let last_of_first_day = notes.iter().rfind(|(_, of)| *of == day(0)).map(|(now, _)| *now);
        assert_eq!(last_of_first_day, Some(25), "an hour after its last hour");
    }

    #[test]
    fn missing_days_are_sent_while_their_report_is_open() {
        let sent = BTreeMap::from([(day(1), hour(60))]);
        let due = |since, now| {
            due_days(since, now, &sent).into_iter().map(|of| of - day(0)).collect::<Vec<_>>()
        };
        assert_eq!(due(hour(0), hour(75)), [0, 2, 3]);
        assert_eq!(due(hour(60), hour(75)), [2, 3], "not before the first signature");
        // 3 and 4 December.
        assert_eq!(due(hour(0), hour(32 * 24 + 5)).len(), 32);
        assert_eq!(due(hour(0), hour(33 * 24 + 5)), [30, 31, 32, 33]);
    }

    #[test]
    fn observations_have_the_counts_of_the_history() {
        let votes = VoteSums {
            votes: 9,
            on_time: 8,
            network_votes: 270_000,
            network_on_time: 266_220,
            ..VoteSums::default()
        };
        let counts = HourCounts { duties: 9, signed: BTreeMap::from([(1, 9), (3, 7)]), votes };
        let seen = observations(5, &BTreeMap::from([(5 * 24 + 2, counts)]), 4);
        let expected = SeenHour {
            duties: 9,
            votes: 9,
            on_time: 8,
            network_on_time: 986_000,
            signed: vec![9, 0, 7, 0],
        };
        assert_eq!(seen.hours[2], expected);
        assert_eq!(seen.hours[3], SeenHour { signed: vec![0; 4], ..SeenHour::default() });
        assert_eq!(
            vote_totals(&votes),
            VoteTotals { votes: 9, on_time: 8, network_missed: 126_000 }
        );
        assert_eq!(vote_totals(&VoteSums::default()).budget(100), Budget { allowed: 0, used: 0 });
    }

    #[test]
    fn trials_count_as_duties_and_outlast_a_restart() {
        let observe = |trials: &TrialLog, earlier| {
            let duty = HourCounts { duties: 1, signed: [(1, 1)].into(), ..HourCounts::default() };
            let mut counts = BTreeMap::from([(0, duty)]);
            add_trials(&mut counts, &(0..3), trials, earlier);
            observations(0, &counts, 4)
        };
        let first = TrialLog::of(&[(0, &[1, 2, 3]), (HOUR_MS, &[1, 2, 4])]);
        let before = observe(&first, None);
        let second = TrialLog::of(&[(2 * HOUR_MS, &[2, 3, 4]), (3 * HOUR_MS, &[1, 2, 3])]);
        let after = observe(&second, Some(&before));

        let hours = after.hours.iter().take(4).map(|hour| (hour.duties, hour.signed.as_slice()));
        let expected: [(u32, &[u32]); 4] =
            [(2, &[2, 1, 1, 0]), (1, &[1, 1, 0, 1]), (1, &[0, 1, 1, 1]), (0, &[0; 4])];
        assert_eq!(Vec::from_iter(hours), expected);
    }

    #[test]
    fn day_is_compared_with_the_budget_of_a_month() {
        let day = VoteTotals { votes: 225, on_time: 205, network_missed: 3_000_000 };
        let budget = day_budget(day, Month::containing(hour(0)), 100);
        assert_eq!(budget, VoteBudget { allowed: 67_500, used: 17_000 });
    }

    /// Attestation of the only validator. Operator 3 misses one in 33, and one in 48 is late.
    fn attestation(cluster: LockHash, epoch: u64, due: UnixMillis) -> DutyRecord {
        let delay = if epoch % 48 == 47 { 2 } else { 1 };
        let network = Some(NetworkVotes { on_time: 29_580, of: 30_000 });
        DutyRecord {
            cluster,
            slot: Slot::new(epoch * 32),
            kind: DutyKind::Attester,
            due_ms: due.get(),
            validator_count: 1,
            validators: vec![ValidatorIndex::new(7)],
            trace: Trace { sent_ms: Some(40), ..Trace::default() },
            leader: None,
            round: None,
            signers: if epoch % 33 == 32 { vec![1, 2, 4] } else { vec![1, 2, 3, 4] },
            outcome: DutyOutcome::Sent,
            on_chain: Some(OnChain {
                delays: vec![Some(delay)],
                best: Some(1),
                settled: true,
                network,
                payload: None,
            }),
        }
    }

    /// Charter that all operators signed in October.
    fn charter(cluster: &ClusterSize) -> Note {
        let signature = CharterSignature { signed: hour(0).saturating_sub(HOUR_MS), left: None };
        let signatures = OperatorIndex::all(4).map(|operator| (operator, signature)).collect();
        let hearths = OperatorIndex::all(4).collect();
        CharterNote { charter: Charter::default(), signatures, hearths }.note(&cluster.id, hour(0))
    }

    #[tokio::test]
    async fn recorded_month_gives_its_report() {
        const EPOCH_MS: u64 = 384_000;
        let folder = tempfile::tempdir().unwrap();
        let (history, _thread) = DutyHistory::open(folder.path()).unwrap();
        let id = LockHash::new([7; 32]);
        let month = Month::containing(hour(0));
        let cluster = ClusterSize {
            id,
            operators: 4,
            needed: 3,
            genesis: UnixMillis::new(0),
            epoch_ms: EPOCH_MS,
        };
        for epoch in 0..6_750 {
            history.keep(attestation(id, epoch, month.start().saturating_add(epoch * EPOCH_MS)));
            if epoch % 100 == 0 {
                // Waits for the thread, whose queue is short.
                history.hours(id, 0..1).await.unwrap();
            }
        }
        let counts = history.hours(id, month.hours()).await.unwrap();
        let notes = (day(0)..day(30)).map(|day| observations(day, &counts, 4).note(hour(30 * 24)));
        let notes: Vec<Note> = notes.chain([charter(&cluster)]).collect();
        let of_operator = |author| {
            notes.iter().map(move |note| ExportedNote {
                author,
                note: note.clone(),
                signature: Vec::new(),
            })
        };
        let all: Vec<ExportedNote> = OperatorIndex::all(4).flat_map(of_operator).collect();
        let report = make_report(&cluster, month, &all).report;
        let mut reply = ReportReply { report, ..ReportReply::default() };
        describe_report(&mut reply, &month.name());
        let ReportReply { report, sentence, .. } = reply;
        assert_eq!((report.votes, report.on_time), (6_750, 6_610));
        assert_eq!(report.budget, Some(VoteBudget { allowed: 67_500, used: 45_500 }));
        let signed: Vec<u64> = report.operators.iter().map(|of| of.signed).collect();
        assert_eq!(signed, [6_750, 6_750, 6_546, 6_750]);
        let expected = "97.9% of your attestations were on time, vs. 98.6% for the network. You used 46 out of a budget of 67.";
        assert!(sentence.ends_with(expected), "{sentence}");
    }
}
