//! A timer queue for the duty workflow and infosync. These state machines have no clock, so they
//! ask the event loop to set an *alarm*, and receive it as an input when it's due.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::time::Duration;

use hearth_obol_duties::Alarm;
use hearth_types::UnixMillis;

/// Longest sleep between two checks of the clock. A clock that was set forward, or a computer that
/// slept, is noticed after this time.
const MAX_SLEEP: Duration = Duration::from_secs(1);

/// Alarms ordered by time, then by the order in which they were set.
#[derive(Debug)]
pub(crate) struct Alarms<A> {
    /// A min-heap of the due time, a sequence number, and the alarm.
    pending: BinaryHeap<Reverse<(UnixMillis, u64, A)>>,
    /// The next sequence number.
    next_sequence: u64,
}

impl<A: Ord> Default for Alarms<A> {
    fn default() -> Self {
        Self { pending: BinaryHeap::new(), next_sequence: 0 }
    }
}

impl Alarms<Alarm> {
    /// Removes the alarms for slot starts. Call this when the clock has been set back. The other
    /// alarms can stay, because they fire late and then have no effect.
    pub(crate) fn forget_slot_starts(&mut self) {
        self.pending.retain(|Reverse((_, _, alarm))| !matches!(alarm, Alarm::SlotStart(_)));
    }
}

impl<A: Ord> Alarms<A> {
    pub(crate) fn set(&mut self, at: UnixMillis, alarm: A) {
        self.pending.push(Reverse((at, self.next_sequence, alarm)));
        self.next_sequence += 1;
    }

    /// Removes and returns the next due alarm.
    pub(crate) fn take_due(&mut self, now: UnixMillis) -> Option<A> {
        let Reverse((due_at, _, _)) = self.pending.peek()?;
        if *due_at > now {
            return None;
        }
        self.pending.pop().map(|Reverse((_, _, alarm))| alarm)
    }

    /// Time until the next alarm, at most [`MAX_SLEEP`].
    pub(crate) fn time_to_next(&self, now: UnixMillis) -> Duration {
        match self.pending.peek() {
            Some(Reverse((at, _, _))) => Duration::from_millis(at.millis_since(now)).min(MAX_SLEEP),
            None => MAX_SLEEP,
        }
    }
}

#[cfg(test)]
mod tests {
    use hearth_types::Slot;

    use super::*;

    #[test]
    fn alarms_fire_in_order_and_never_early() {
        let mut alarms = Alarms::default();
        for (at, slot) in [(30, 3), (10, 1), (10, 2)] {
            alarms.set(UnixMillis::new(at), Alarm::SlotStart(Slot::new(slot)));
        }
        let take = |alarms: &mut Alarms<Alarm>, now| {
            alarms.take_due(UnixMillis::new(now)).map(|alarm| match alarm {
                Alarm::SlotStart(slot) => slot.get(),
                other => panic!("{other:?}"),
            })
        };
        assert_eq!(take(&mut alarms, 9), None);
        assert_eq!(alarms.time_to_next(UnixMillis::new(9)), Duration::from_millis(1));
        assert_eq!(take(&mut alarms, 10), Some(1));
        assert_eq!(take(&mut alarms, 10), Some(2));
        assert_eq!(take(&mut alarms, 10), None);
        assert_eq!(take(&mut alarms, 99), Some(3));
        assert_eq!(alarms.time_to_next(UnixMillis::new(99)), MAX_SLEEP);
    }
}
