//! Runs this operator's live drill, which tests how the cluster copes with a failure: the node
//! deliberately stops taking part in duties, or stops using its first beacon node.
//!
//! `crate::absences` gets the other operators' agreement, and then sends the [`DrillOrder`].
//! [`Drill`] has the rules for when a drill ends.

use hearth_duties::DutyEvent;
use hearth_home::clock;
use hearth_obol_duties::{Drill, DrillEnd, Input};
use hearth_types::{OperatorIndex, UnixMillis};
use tokio::sync::watch;

use super::Driver;
use crate::task_result::{DrillOrder, DrillProgress};

/// A drill that is running.
pub(crate) struct CurrentDrill {
    drill: Drill,
    /// The first operator that has disconnected since the drill began.
    first_offline_operator: Option<OperatorIndex>,
    is_requested_to_end: bool,
    /// Otherwise, only its first beacon node is unplugged.
    is_silent: bool,
    /// Reports to the task that ordered the drill.
    progress: watch::Sender<DrillProgress>,
}

impl CurrentDrill {
    fn show_progress(&self) {
        self.progress.send_modify(|progress| progress.duties = self.drill.duties());
    }
}

impl Driver {
    /// Begins a drill, or marks it to end in the event loop's next turn. Returns the input that
    /// silences the workflow, if the drill needs that.
    pub(super) fn handle_drill(&mut self, order: DrillOrder) -> Option<Input> {
        match order {
            DrillOrder::Begin { unplugs, progress } => {
                // Unplugging the only beacon node would stop all duties, so the node goes silent
                // instead.
                let is_silent = !unplugs || self.beacon.status().borrow().len() <= 1;

                // The duties of the current slot aren't part of the drill.
                let first_slot = self.spec.slot_at(clock::now()).unwrap_or_default().next();
                self.drill = Some(CurrentDrill {
                    drill: Drill::new(self.local.me(), self.spec.slot_start(first_slot)),
                    first_offline_operator: None,
                    is_requested_to_end: false,
                    is_silent,
                    progress,
                });

                if !is_silent {
                    self.beacon.unplug_first(true);
                    return None;
                }
                Some(Input::SetSilent(true))
            }
            DrillOrder::Count { trial, needed } => {
                let current = self.drill.as_mut()?;
                current.drill.record_trial(&trial.attesting, needed.into(), trial.at);
                current.show_progress();
                None
            }
            DrillOrder::End => {
                if let Some(current) = &mut self.drill {
                    current.is_requested_to_end = true;
                }
                None
            }
        }
    }

    pub(super) fn is_silent_for_drill(&self) -> bool {
        self.drill.as_ref().is_some_and(|current| current.is_silent)
    }

    /// Counts the result of a duty for the drill.
    pub(super) fn record_for_drill(&mut self, report: &DutyEvent) {
        if let (Some(current), DutyEvent::Finished { duty, .. }) = (&mut self.drill, report) {
            current.drill.record(report, self.spec.due(*duty));
            current.show_progress();
        }
    }

    /// Remembers that an operator has disconnected during the drill.
    pub(super) fn record_offline_in_drill(&mut self, operator: OperatorIndex) {
        if let Some(current) = &mut self.drill {
            current.first_offline_operator.get_or_insert(operator);
        }
    }

    /// Ends the drill if that was requested, or if one of its rules applies. Returns the input that
    /// makes the workflow take part again from the next duty on, or `None` if no drill has ended.
    pub(super) fn end_drill_if_due(&mut self, now: UnixMillis) -> Option<Input> {
        let CurrentDrill {
            drill,
            first_offline_operator: offline,
            is_requested_to_end,
            progress,
            ..
        } = self.drill.as_ref()?;
        let has_upcoming_block = self.workflow.next_block(now).is_some();
        let end = if *is_requested_to_end {
            DrillEnd::Requested
        } else {
            drill.reason_to_end(now, has_upcoming_block, *offline)?
        };

        let (reason, operator) = describe_end(end);
        tracing::info!(reason, operator, duties = drill.duties(), "live drill is over");
        progress.send_modify(|progress| progress.ended = Some((now, end)));

        self.drill = None;
        self.beacon.unplug_first(false);
        Some(Input::SetSilent(false))
    }
}

/// Reason for the end of a drill in words, with the number of the operator that caused it.
const fn describe_end(end: DrillEnd) -> (&'static str, Option<u8>) {
    match end {
        DrillEnd::Complete => ("complete", None),
        DrillEnd::TimeOver => ("too few duties", None),
        DrillEnd::BlockAhead => ("block ahead", None),
        DrillEnd::DutiesMissed => ("duties missed", None),
        DrillEnd::OperatorOffline(operator) => ("operator offline", Some(operator.share().get())),
        DrillEnd::Requested => ("requested", None),
    }
}
