//! Tracks the node's crashes and long downtimes across runs, and which of them the user has been
//! notified about.
//!
//! An *exit* is a run that ended unexpectedly, and several in an hour are a *crash loop*. A *gap*
//! is a long time in which the node didn't run.

use std::collections::VecDeque;

use hearth_types::{HOUR_MS, MINUTE_MS};
use serde::{Deserialize, Serialize};

use super::StopReason;

/// Downtime is only reported if it's longer than this.
const LONG_ABSENCE_MS: u64 = 30 * MINUTE_MS;
/// Unexpected exits within an hour that count as a crash loop.
const CRASH_LOOP_EXITS: usize = 3;
/// Maximum number of stored exits. The oldest are dropped first.
const MAX_EXITS: usize = 20;
/// A crash loop is reported again after this time.
const REMIND_MS: u64 = 24 * HOUR_MS;
/// Maximum length of the stored reason for an exit.
const MAX_REASON_BYTES: usize = 500;

/// Unexpected exit.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub(crate) struct Exit {
    pub(crate) at_ms: u64,
    pub(crate) reason: Option<String>,
    /// Whether the service manager has reported this exit too, or a new run has begun since. Until
    /// then, a report from the service manager is taken to be about this exit.
    #[serde(default)]
    confirmed: bool,
}

/// A long period in which the node wasn't running.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub(crate) struct Gap {
    pub(crate) from_ms: u64,
    pub(crate) to_ms: u64,
    /// Whether the user has been notified.
    pub(crate) told: bool,
}

/// The latest notification about an exit.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
struct ExitMessage {
    at_ms: u64,
    /// Whether it reported a crash loop.
    looping: bool,
    /// Whether the user still has to be told that the node is running again.
    open: bool,
}

/// The history of the node's runs. It does no I/O, and callers pass in the time.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(default)]
pub struct Record {
    /// Last time at which the node was running.
    alive_ms: u64,
    /// Whether a run has started and not ended.
    running: bool,
    /// Whether the user told the node to stop. The app and the system service then leave it
    /// stopped.
    stopped_by_owner: bool,
    /// Whether the node's key shares were exported after its last run.
    exported: bool,
    exits: VecDeque<Exit>,
    /// The latest notification about an exit.
    told: Option<ExitMessage>,
    /// The latest gap.
    gap: Option<Gap>,
}

impl Record {
    /// Records the start of a run. If the previous run is still marked as running, it was killed or
    /// lost power, which counts as an exit.
    pub fn begin(&mut self, now_ms: u64) {
        if self.running {
            self.exit(self.alive_ms, None);
        }
        self.mark_last_exit_confirmed();

        // Downtime that the user asked for isn't a gap.
        let was_stopped_by_owner = std::mem::take(&mut self.stopped_by_owner);
        if !was_stopped_by_owner {
            self.detect_gap(now_ms);
        }

        self.running = true;
        self.alive_ms = now_ms;
        self.exported = false;
    }

    /// Records that the node is still running. A long time since the last call means that the
    /// computer was asleep.
    pub(crate) fn alive(&mut self, now_ms: u64) {
        self.detect_gap(now_ms);
        self.alive_ms = now_ms;
    }

    /// Records a clean shutdown. `by_owner` says whether the user asked for it.
    pub fn stop(&mut self, now_ms: u64, by_owner: bool) {
        self.running = false;
        self.alive_ms = now_ms;
        self.stopped_by_owner = by_owner;
    }

    /// Records that the key shares were exported to another client.
    pub(crate) fn export(&mut self) {
        self.exported = true;
    }

    /// Lets the app and the service start the node again.
    pub(crate) fn allow_start(&mut self) {
        self.stopped_by_owner = false;
        self.exported = false;
    }

    /// Like [`Self::allow_start`], but the time since the user stopped the node doesn't count as a
    /// gap.
    pub(crate) fn lift_stop(&mut self, now_ms: u64) {
        if self.stopped_by_owner {
            self.alive_ms = now_ms;
        }
        self.allow_start();
    }

    /// Why the node must stay stopped until the user starts it. `None` if the app or the system
    /// service may start it automatically.
    pub const fn stop_reason(&self) -> Option<StopReason> {
        match (self.exported, self.stopped_by_owner) {
            (true, _) => Some(StopReason::Export),
            (false, true) => Some(StopReason::Owner),
            (false, false) => None,
        }
    }

    /// Ends the run with an unexpected exit.
    pub fn exit(&mut self, at_ms: u64, reason: Option<&str>) {
        // Forget the last notification if this exit deserves a new one: either it starts a new
        // series of exits, or it's time for a reminder.
        let is_new_series =
            self.exits.back().is_none_or(|last| at_ms.saturating_sub(last.at_ms) > HOUR_MS);
        self.told.take_if(|told| is_new_series || at_ms.saturating_sub(told.at_ms) > REMIND_MS);

        let reason = reason.map(|reason| hearth_api::text::plain(reason, MAX_REASON_BYTES));
        self.exits.push_back(Exit { at_ms, reason, confirmed: false });
        while self.exits.len() > MAX_EXITS {
            self.exits.pop_front();
        }

        self.running = false;
        self.alive_ms = at_ms;
    }

    /// Records that the service manager saw the process end. The node may have recorded the exit
    /// and its cause already.
    ///
    /// Returns whether the exit was unexpected. It always is if a `reason` is given. Otherwise it
    /// is unless the node recorded a clean shutdown.
    pub(crate) fn confirm_exit(&mut self, now_ms: u64, reason: Option<&str>) -> bool {
        let is_already_recorded =
            !self.running && self.exits.back().is_some_and(|last| !last.confirmed);
        let unexpected = is_already_recorded || self.running || reason.is_some();
        if unexpected && !is_already_recorded {
            self.exit(now_ms, reason);
        }
        self.mark_last_exit_confirmed();
        unexpected
    }

    fn mark_last_exit_confirmed(&mut self) {
        if let Some(last) = self.exits.back_mut() {
            last.confirmed = true;
        }
    }

    fn detect_gap(&mut self, now_ms: u64) {
        if self.alive_ms > 0 && now_ms.saturating_sub(self.alive_ms) > LONG_ABSENCE_MS {
            self.gap = Some(Gap { from_ms: self.alive_ms, to_ms: now_ms, told: false });
        }
    }

    /// Latest unexpected exit, with the number of exits within the hour before it.
    pub(crate) fn latest_exit(&self) -> Option<(&Exit, u32)> {
        let last = self.exits.back()?;
        let within = |exit: &&Exit| last.at_ms.saturating_sub(exit.at_ms) <= HOUR_MS;
        Some((last, u32::try_from(self.exits.iter().filter(within).count()).unwrap_or(u32::MAX)))
    }

    fn is_looping(&self) -> bool {
        self.latest_exit().is_some_and(|(_, times)| {
            usize::try_from(times).is_ok_and(|times| times >= CRASH_LOOP_EXITS)
        })
    }

    /// Whether the user needs no further notification about the latest exit. Only the first exit is
    /// reported, and then the one that makes it a crash loop.
    pub(crate) fn exit_is_reported(&self) -> bool {
        self.told.is_some_and(|told| told.looping || !self.is_looping())
    }

    /// Records that a notification about the latest exit was delivered. If it was sent while the
    /// node was down, or reported a crash loop, another one follows when the node has recovered.
    pub(crate) fn set_exit_reported(&mut self, now_ms: u64, node_was_down: bool) {
        let looping = self.is_looping();
        self.told = Some(ExitMessage { at_ms: now_ms, looping, open: node_was_down || looping });
    }

    /// Returns `true` once, when it's time to tell the user that the node is running again. That is
    /// right after the restart or, for a crash loop, an hour after the last exit.
    pub(crate) fn take_recovery(&mut self, now_ms: u64) -> bool {
        let last_ms = self.exits.back().map_or(0, |last| last.at_ms);
        let stable = now_ms.saturating_sub(last_ms) > HOUR_MS;
        let Some(told) = &mut self.told else { return false };
        let due = self.running && told.open && (!told.looping || stable);
        if due {
            told.open = false;
        }
        due
    }

    pub(crate) const fn gap(&self) -> Option<Gap> {
        self.gap
    }

    /// Records that a notification about the latest gap was delivered.
    pub(crate) fn set_gap_reported(&mut self) {
        if let Some(gap) = &mut self.gap {
            gap.told = true;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const START: u64 = 1_000 * HOUR_MS;

    /// Runs for a minute, is killed and starts again.
    fn crash(record: &mut Record, now_ms: &mut u64) {
        *now_ms += MINUTE_MS;
        record.alive(*now_ms);
        record.begin(*now_ms);
    }

    #[test]
    fn crash_loop_reports_two_exits_and_its_end() {
        let mut record = Record::default();
        let mut now_ms = START;
        record.begin(now_ms);
        assert!(record.latest_exit().is_none() && record.gap().is_none(), "the first start");
        for (exit, reported) in [(1, false), (2, true), (3, false), (4, true), (5, true)] {
            crash(&mut record, &mut now_ms);
            assert_eq!(record.latest_exit().map(|(_, times)| times), Some(exit));
            assert_eq!(record.exit_is_reported(), reported, "exit {exit}");
            if !reported {
                record.set_exit_reported(now_ms, false);
            }
            assert!(!record.take_recovery(now_ms));
        }
        assert!(record.take_recovery(now_ms + HOUR_MS + 1));
        assert!(!record.take_recovery(now_ms + HOUR_MS + 1), "once");
        now_ms += 2 * HOUR_MS;
        record.alive(now_ms);
        crash(&mut record, &mut now_ms);
        assert!(!record.exit_is_reported(), "another exit after a quiet time");
    }

    #[test]
    fn recovery_is_reported_at_the_next_start() {
        let mut record = Record::default();
        record.begin(START);
        record.exit(START + MINUTE_MS, Some("the signing thread ended"));
        record.set_exit_reported(START + MINUTE_MS, true);
        assert!(!record.take_recovery(START + MINUTE_MS), "it is still down");
        record.begin(START + 2 * MINUTE_MS);
        assert!(record.exit_is_reported() && record.take_recovery(START + 2 * MINUTE_MS));
    }

    #[test]
    fn exit_reported_by_node_and_service_manager_counts_once() {
        let mut record = Record::default();
        record.begin(START);
        record.exit(START, Some("a fault"));
        assert!(record.confirm_exit(START, Some("it ended with code 1")));
        let latest = |record: &Record| {
            record.latest_exit().map(|(exit, times)| (exit.reason.clone().unwrap(), times))
        };
        assert_eq!(latest(&record), Some(("a fault".into(), 1)));
        record.confirm_exit(START + MINUTE_MS, Some("it ended with code 1"));
        assert_eq!(
            latest(&record),
            Some(("it ended with code 1".into(), 2)),
            "it failed at the start"
        );
        record.begin(START + MINUTE_MS);
        record.confirm_exit(START + 2 * MINUTE_MS, Some("memory ran out"));
        assert_eq!(latest(&record), Some(("memory ran out".into(), 3)));
        record.begin(START + 3 * MINUTE_MS);
        assert_eq!(latest(&record).unwrap().1, 3, "the exit is already recorded");
    }

    #[test]
    fn record_tells_a_stop_from_a_crash_without_a_reason() {
        type End = fn(&mut Record);
        let ends: [(&str, End, bool); 4] = [
            ("stopped", |record| record.stop(START, false), false),
            ("killed", |_| {}, true),
            ("a fault", |record| record.exit(START, Some("a fault")), true),
            (
                "stopped after a fault",
                |record| {
                    record.exit(START, Some("a fault"));
                    record.begin(START);
                    record.stop(START, false);
                },
                false,
            ),
        ];
        for (name, end, unexpected) in ends {
            let mut record = Record::default();
            record.begin(START);
            end(&mut record);
            assert_eq!(record.confirm_exit(START, None), unexpected, "{name}");
        }
    }

    #[test]
    fn long_absence_is_recorded_unless_the_owner_stopped_the_node() {
        let sleep = |from: u64, to: u64| {
            let mut record = Record::default();
            record.begin(START + from);
            record.alive(START + to);
            record
        };
        assert_eq!(sleep(0, 30 * MINUTE_MS).gap(), None);
        let night = Gap { from_ms: START, to_ms: START + 9 * HOUR_MS, told: false };
        assert_eq!(sleep(0, 9 * HOUR_MS).gap(), Some(night));
        for (by_owner, gap) in [(false, Some(night)), (true, None)] {
            let mut record = Record::default();
            record.begin(START);
            record.stop(START, by_owner);
            record.begin(START + 9 * HOUR_MS);
            assert_eq!(record.gap(), gap, "stopped by the owner: {by_owner}");
            assert!(record.latest_exit().is_none());
        }
    }

    #[test]
    fn stopped_node_stays_stopped_until_its_owner_starts_it() {
        type End = fn(&mut Record);
        let ends: [(&str, End, Option<StopReason>); 6] = [
            ("stopped by the owner", |record| record.stop(START, true), Some(StopReason::Owner)),
            ("the computer was shut down", |record| record.stop(START, false), None),
            ("killed", |_| {}, None),
            ("a fault", |record| record.exit(START, Some("a fault")), None),
            (
                "exported after a stop",
                |record| {
                    record.stop(START, false);
                    record.export();
                },
                Some(StopReason::Export),
            ),
            (
                "stopped for an update",
                |record| {
                    record.stop(START, true);
                    record.allow_start();
                },
                None,
            ),
        ];
        for (name, end, reason) in ends {
            let mut record = Record::default();
            record.begin(START);
            end(&mut record);
            assert_eq!(record.stop_reason(), reason, "{name}");
            record.begin(START);
            assert_eq!(record.stop_reason(), None, "{name}: started again");
        }
    }

    #[test]
    fn record_has_a_size_limit() {
        let mut record = Record::default();
        for minute in 0..1_000 {
            record.exit(START + minute * MINUTE_MS, Some(&"x".repeat(9_000)));
        }
        assert!(serde_json::to_vec(&record).unwrap().len() < 2 * MAX_EXITS * MAX_REASON_BYTES);
    }
}
