//! Evaluates live drills, by comparing the duties during a drill with those of the day before.
//!
//! In a *drill*, one node (the *tested* operator's) deliberately stops signing or stops using its
//! first beacon node. Afterwards, each node sends a *report* with the figures that it saw.

use std::collections::BTreeMap;
use std::ops::Range;

use hearth_api::drill::{DrillEnd, DrillFigures, DrillKind, DrillReport, DrillResult};
use hearth_api::duty::{DutyRecord, Mark};
use hearth_history::DutyHistory;
use hearth_obol::absence::AbsenceId;
use hearth_obol::wire::drill_note::DutyFigures;
use hearth_obol_duties::DrillEnd as End;
use hearth_status::{ClusterPresence, TrialPresence};
use hearth_text::text;
use hearth_types::{DutyKind, LockHash, OperatorIndex};

use crate::peer_protocols::ReportedDrill;

/// Returns a cluster's attestation duties since `from_ms`, oldest first. The list is empty if the
/// history can't be read.
pub(super) async fn attestations(
    history: &DutyHistory,
    cluster: LockHash,
    from_ms: u64,
) -> Vec<DutyRecord> {
    let is_wanted =
        move |duty: &DutyRecord| duty.kind == DutyKind::Attester && duty.due_ms >= from_ms;
    let duties =
        history.read_duties(cluster, from_ms, move |duties| duties.filter(is_wanted).collect());
    duties.await.unwrap_or_default()
}

/// Counts the outcomes of the duties that were due in `time`, apart from those without a result
/// yet.
pub(super) fn figures(duties: &[DutyRecord], time: &Range<u64>) -> DutyFigures {
    let settled: Vec<_> = duties
        .iter()
        .filter(|duty| time.contains(&duty.due_ms) && duty.mark() != Mark::Waiting)
        .collect();
    let count = |wanted: &dyn Fn(&DutyRecord) -> bool| {
        u32::try_from(settled.iter().filter(|duty| wanted(duty)).count()).unwrap_or(u32::MAX)
    };

    let mut completion_ms: Vec<u64> =
        settled.iter().filter_map(|duty| duty.trace.complete_ms).collect();
    completion_ms.sort_unstable();
    let median_ms = completion_ms.get(completion_ms.len() / 2);

    DutyFigures {
        duties: count(&|_| true),
        done: count(&|duty| duty.mark() != Mark::Missed),
        on_time: count(&|duty| duty.mark() == Mark::Done),
        more_rounds: count(&|duty| duty.round > Some(1)),
        complete_ms: median_ms.and_then(|ms| u32::try_from(*ms).ok()),
        trials: 0,
    }
}

/// Adds trial signatures as duties. One is done if `needed` operators could have attested without
/// the `tested` one.
pub(super) fn with_trials<'a>(
    mut figures: DutyFigures,
    trials: impl Iterator<Item = &'a TrialPresence>,
    tested: OperatorIndex,
    needed: u8,
) -> DutyFigures {
    for trial in trials {
        let others = trial.attesting.iter().filter(|share| share.operator() != tested).count();
        figures.trials = figures.trials.saturating_add(1);
        figures.duties = figures.duties.saturating_add(1);
        figures.done = figures.done.saturating_add(u32::from(others >= needed.into()));
    }
    figures
}

/// Groups the reports by drill, and summarizes each drill, newest first.
pub(super) fn results(reported: &[ReportedDrill], cluster: &ClusterPresence) -> Vec<DrillResult> {
    let mut drills = BTreeMap::<AbsenceId, Vec<&ReportedDrill>>::new();
    for report in reported {
        drills.entry(report.drill).or_default().push(report);
    }
    let mut results: Vec<DrillResult> =
        drills.into_values().filter_map(|reports| summarize_drill(&reports, cluster)).collect();
    results.sort_by_key(|result| std::cmp::Reverse(result.at_ms));
    results
}

/// Summarizes the reports on one drill. Returns `None` if the tested operator hasn't reported yet.
fn summarize_drill(reports: &[&ReportedDrill], cluster: &ClusterPresence) -> Option<DrillResult> {
    // Only the tested operator knows why its drill ended.
    let tested = reports.iter().find(|report| report.result.end.is_some())?;
    let number = |operator: OperatorIndex| operator.share().get();
    let name = |operator| {
        let status = cluster.operator(number(operator));
        status.map_or_else(
            || text!("operator.number", number = number(operator)),
            |status| status.name.clone(),
        )
    };

    // Prefer the figures that this node has seen itself.
    let own = reports
        .iter()
        .find(|report| cluster.operator(number(report.by)).is_some_and(|status| status.is_me));
    let seen = own.unwrap_or(tested);
    let during = seen.result.during;
    let before = seen.result.before;
    let done = during.done;
    let all = during.duties;

    let name_of_tested = name(tested.by);
    let duties = if tested.result.unplugged {
        text!("drill.result.unplugged", done, all, name = name_of_tested)
    } else {
        text!("drill.result.left", done, all, name = name_of_tested)
    };
    let timing = describe_timing_change(during.complete_ms, before.complete_ms);
    let end = tested.result.end.and_then(|end| match end {
        End::Complete => None,
        End::TimeOver => Some(text!("drill.end.timeOver")),
        End::BlockAhead => Some(text!("drill.end.blockAhead")),
        End::DutiesMissed => Some(text!("drill.end.dutiesMissed")),
        End::OperatorOffline(operator) => {
            Some(text!("drill.end.operatorOffline", name = name(operator)))
        }
        End::Requested => Some(text!("drill.end.requested")),
    });
    let trials = match during.trials {
        0 => None,
        n => Some(text!("drill.result.trials", n)),
    };
    let sentences = [Some(duties), trials, timing, end];

    Some(DrillResult {
        operator: number(tested.by),
        kind: if tested.result.unplugged { DrillKind::Unplug } else { DrillKind::Leave },
        at_ms: tested.result.ended.get(),
        reports: reports.iter().map(|report| report_view(report)).collect(),
        sentence: sentences.into_iter().flatten().collect::<Vec<_>>().join(" "),
    })
}

/// Says how much slower or faster the duties were during the drill, if the difference is visible.
fn describe_timing_change(during_ms: Option<u32>, before_ms: Option<u32>) -> Option<String> {
    let during_ms = during_ms?;
    let before_ms = before_ms?;

    // The sentence shows tenths of a second.
    let difference_ms = during_ms.abs_diff(before_ms);
    if difference_ms < 100 {
        return None;
    }

    let seconds = format!("{}.{}", difference_ms / 1_000, difference_ms % 1_000 / 100);
    if during_ms >= before_ms {
        Some(text!("drill.result.slower", seconds))
    } else {
        Some(text!("drill.result.faster", seconds))
    }
}

/// Converts a report to the type that the node's API returns.
fn report_view(report: &ReportedDrill) -> DrillReport {
    let figures = |counts: DutyFigures| DrillFigures {
        duties: counts.duties,
        done: counts.done,
        on_time: counts.on_time,
        more_rounds: counts.more_rounds,
        complete_ms: counts.complete_ms,
    };
    DrillReport {
        by: report.by.share().get(),
        end: report.result.end.map(|end| match end {
            End::Complete => DrillEnd::Complete,
            End::TimeOver => DrillEnd::TimeOver,
            End::BlockAhead => DrillEnd::BlockAhead,
            End::DutiesMissed => DrillEnd::DutiesMissed,
            End::OperatorOffline(_) => DrillEnd::OperatorOffline,
            End::Requested => DrillEnd::Requested,
        }),
        during: figures(report.result.during),
        before: figures(report.result.before),
    }
}

#[cfg(test)]
mod tests {
    use hearth_api::duty::{DutyOutcome, OnChain, Trace};
    use hearth_api::view::OperatorStatus;
    use hearth_obol::absence::{AbsenceNote, AbsenceReason, AbsenceStage};
    use hearth_obol::wire::drill_note::DrillNote;
    use hearth_testkit::{cluster_view, operator};
    use hearth_types::{Epoch, Slot, UnixMillis, ValidatorIndex};

    use super::*;
    use crate::trial_log::TrialLog;

    /// Attestation that was due at this time. `delay`: slots until a block had it. `None`: it was
    /// missed.
    fn duty(due_ms: u64, delay: Option<u8>, round: u64) -> DutyRecord {
        DutyRecord {
            cluster: LockHash::new([1; 32]),
            slot: Slot::new(due_ms),
            kind: DutyKind::Attester,
            due_ms,
            validator_count: 1,
            validators: vec![ValidatorIndex::new(7)],
            trace: Trace { complete_ms: Some(100 * due_ms), ..Trace::default() },
            leader: None,
            round: Some(round),
            signers: Vec::new(),
            outcome: DutyOutcome::Sent,
            on_chain: Some(OnChain {
                delays: vec![delay],
                best: Some(1),
                settled: true,
                network: None,
                payload: None,
            }),
        }
    }

    #[tokio::test]
    async fn only_attestations_of_the_cluster_from_the_given_time_on_are_read() {
        let folder = tempfile::tempdir().unwrap();
        let (history, _thread) = DutyHistory::open(folder.path()).unwrap();
        let other = LockHash::new([2; 32]);
        for record in [
            duty(4, Some(1), 1),
            duty(5, Some(1), 1),
            duty(9, None, 2),
            DutyRecord { kind: DutyKind::Aggregator, ..duty(6, Some(1), 1) },
            DutyRecord { cluster: other, ..duty(7, Some(1), 1) },
        ] {
            history.keep(record);
        }
        let found = attestations(&history, LockHash::new([1; 32]), 5).await;
        assert_eq!(found.iter().map(|duty| duty.due_ms).collect::<Vec<_>>(), [5, 9]);
    }

    #[test]
    fn figures_have_the_duties_of_their_time() {
        let duties = [duty(9, None, 1), duty(3, Some(1), 1), duty(2, Some(2), 2), duty(1, None, 1)];
        let expected = DutyFigures {
            duties: 3,
            done: 2,
            on_time: 1,
            more_rounds: 1,
            complete_ms: Some(200),
            trials: 0,
        };
        assert_eq!(figures(&duties, &(1..9)), expected);
        assert_eq!(figures(&duties, &(4..9)), DutyFigures::default());
    }

    #[test]
    fn result_is_told_as_this_node_saw_it() {
        let absence = AbsenceNote {
            number: 1,
            reason: AbsenceReason::Drill,
            first: Epoch::new(1),
            last: Epoch::new(9),
            asked: UnixMillis::new(0),
            stage: AbsenceStage::Open,
        };
        let figures = |done, complete_ms| DutyFigures {
            trials: 0,
            duties: 8,
            done,
            on_time: done,
            more_rounds: 0,
            complete_ms: Some(complete_ms),
        };
        let report = |by, end: Option<End>, done| ReportedDrill {
            drill: absence.id(operator(1)),
            by: operator(by),
            at: UnixMillis::new(9),
            result: DrillNote {
                tested: end.is_none().then(|| operator(1)),
                unplugged: false,
                end,
                began: UnixMillis::new(1),
                ended: UnixMillis::new(8),
                during: figures(done, 1_050),
                before: figures(8, 700),
            },
        };
        let mut cluster = cluster_view();
        let seat = |number, name: &str| OperatorStatus {
            number,
            me: number == 1,
            nickname: Some(name.into()),
            ..OperatorStatus::default()
        };
        cluster.seats = vec![seat(1, "Sam"), seat(2, "Maya"), seat(3, "Priya")];
        let tested = report(1, Some(End::OperatorOffline(operator(2))), 6);
        let cluster = ClusterPresence::from_view(&cluster);
        let found = results(&[report(0, None, 7), tested], &cluster);
        let [DrillResult { operator: 2, kind: DrillKind::Leave, at_ms: 8, reports, sentence }] =
            &found[..]
        else {
            panic!("{found:?}");
        };
        assert_eq!(
            reports.iter().map(|report| (report.by, report.end)).collect::<Vec<_>>(),
            [(1, None), (2, Some(DrillEnd::OperatorOffline))]
        );
        for expected in
            ["7 of 8 duties were completed without Maya.", "0.3 s longer", "Priya was offline"]
        {
            assert!(sentence.contains(expected), "{sentence}");
        }
        assert_eq!(results(&[report(0, None, 7)], &cluster), [], "its operator reports nothing");
        let mut as_fast = report(1, Some(End::Complete), 8);
        as_fast.result.during.complete_ms = Some(799);
        assert_eq!(
            results(&[as_fast], &cluster)[0].sentence,
            "8 of 8 duties were completed without Maya."
        );

        // After Izar, Priya sits out in the second of three epochs without a duty.
        let log = TrialLog::of(&[(0, &[1, 2, 3, 4]), (1_000, &[1, 2, 4]), (2_000, &[1, 3, 4])]);
        let mut idle = report(1, Some(End::Complete), 0);
        idle.result.during = with_trials(DutyFigures::default(), log.iter(), operator(1), 3);
        assert_eq!(
            results(&[idle], &cluster)[0].sentence,
            "2 of 3 duties were completed without Maya. The count includes 3 trial signatures."
        );
    }
}
