//! Decides when to notify an operator that its node is offline, or back online. This is pure logic.
//!
//! Each node reports which operators it can't reach, or *misses*. With up to `f` faulty operators,
//! `f + 1` must miss a node, so a lying operator can't cause a message. Only one of them sends it:
//! they take turns in operator order, until one reports that it has.

use std::collections::BTreeMap;

use hearth_obol::wire::state_note::StateNote;
use hearth_types::{HOUR_MS, MINUTE_MS, OperatorIndex, UnixMillis};

/// How long each operator gets to send the message before it's the next one's turn.
const NEXT_SENDER_DELAY_MS: u64 = 5 * MINUTE_MS;
/// The shortest time between two messages to one operator.
const MIN_MESSAGE_INTERVAL_MS: u64 = HOUR_MS;
/// The shortest time between two attempts to send a message.
const RETRY_MS: u64 = MINUTE_MS;
/// The minutes of the day in which we assume that an operator is awake: 08:00 to 22:00.
const WAKING_MINUTES: std::ops::Range<u16> = 8 * 60..22 * 60;

/// The state of the cluster, as this node sees it.
#[derive(Clone, Copy, Debug)]
pub(super) struct Operators<'a> {
    pub(super) now: UnixMillis,
    pub(super) me: OperatorIndex,
    /// How many faulty operators the cluster tolerates.
    pub(super) faulty: usize,
    /// Whether the cluster could still sign if one more operator went offline.
    pub(super) has_spare: bool,
    /// What each node reports about itself, including this one.
    pub(super) states: &'a BTreeMap<OperatorIndex, StateNote>,
}

/// The operator that may need a message.
#[derive(Clone, Copy, Debug)]
pub(super) struct ContactedOperator {
    pub(super) operator: OperatorIndex,
    pub(super) is_online: bool,
    /// Whether it has planned downtime right now.
    pub(super) is_excused: bool,
    /// Its local time, in minutes since midnight.
    pub(super) minute: u16,
    /// When we last sent it a message.
    pub(super) last_message: Option<UnixMillis>,
}

/// Message that is due.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum DueMessage {
    /// The node is offline.
    Offline,
    /// The operator is online again since this time.
    Back(UnixMillis),
}

/// A period in which an operator's node is offline.
#[derive(Clone, Copy, Debug)]
struct Outage {
    /// When enough operators began to miss the node.
    since: UnixMillis,
    /// Whether this node has sent a message.
    was_notified: bool,
    /// When the node came back, if it has.
    back: Option<UnixMillis>,
    /// The earliest time for another attempt to send a message.
    next_try: UnixMillis,
}

/// Outages of the other operators.
#[derive(Clone, Debug, Default)]
pub(super) struct Outages(BTreeMap<OperatorIndex, Outage>);

/// Returns the operators whose nodes report that they can't reach `operator`, in operator order.
pub(super) fn missed_by(
    states: &BTreeMap<OperatorIndex, StateNote>,
    operator: OperatorIndex,
) -> Vec<OperatorIndex> {
    let misses =
        |state: &StateNote| state.unseen.as_ref().is_some_and(|unseen| unseen.contains(&operator));
    let missing = states.iter().filter(|(by, state)| **by != operator && misses(state));
    missing.map(|(by, _)| *by).collect()
}

impl Outages {
    /// Updates our record of an operator's outage, and returns the message to send now, if any.
    pub(super) fn update(
        &mut self,
        subject: &ContactedOperator,
        operators: &Operators<'_>,
    ) -> Option<DueMessage> {
        let ContactedOperator { operator, is_online, is_excused, minute, last_message } = *subject;
        let Operators { now, me, faulty, has_spare, states } = *operators;
        let is_rate_limit_over =
            last_message.is_none_or(|last| now.millis_since(last) >= MIN_MESSAGE_INTERVAL_MS);

        // We only say that a node is back if it was us who said that it was offline.
        if is_online {
            let outage = self.0.get_mut(&operator)?;
            let back = *outage.back.get_or_insert(now);
            if !outage.was_notified {
                self.0.remove(&operator);
                return None;
            }
            return (is_rate_limit_over && now >= outage.next_try)
                .then_some(DueMessage::Back(back));
        }

        let missed_by = missed_by(states, operator);
        if is_excused || missed_by.len() <= faulty {
            // This doesn't count as an outage. Forget it, unless we still owe the message that the
            // node is back.
            self.0.retain(|known, outage| *known != operator || outage.was_notified);
            return None;
        }

        let new = Outage { since: now, was_notified: false, back: None, next_try: now };
        let outage = self.0.entry(operator).or_insert(new);
        outage.back = None;

        let anyone_has_notified =
            outage.was_notified || states.values().any(|state| state.informed.contains(&operator));
        // If we don't miss the node ourselves, we have no place in the order, and send nothing.
        let place = u64::try_from(missed_by.iter().position(|by| *by == me)?).ok()?;
        let is_due = now >= outage.next_try
            && now.millis_since(outage.since) >= place.saturating_mul(NEXT_SENDER_DELAY_MS);
        // At night, only wake the operator if the cluster has no operator to spare.
        let may_wake = WAKING_MINUTES.contains(&minute) || !has_spare;

        let should_send = !anyone_has_notified && is_due && may_wake && is_rate_limit_over;
        should_send.then_some(DueMessage::Offline)
    }

    /// Records an attempt to send a message, and whether it succeeded.
    pub(super) fn record_attempt(
        &mut self,
        operator: OperatorIndex,
        due: DueMessage,
        is_sent: bool,
        now: UnixMillis,
    ) {
        if is_sent && matches!(due, DueMessage::Back(_)) {
            self.0.remove(&operator);
        } else if let Some(outage) = self.0.get_mut(&operator) {
            outage.was_notified |= is_sent;
            outage.next_try = now.saturating_add(RETRY_MS);
        }
    }

    /// Returns the operators that this node has notified about an outage that is still going on.
    pub(super) fn informed(&self) -> impl Iterator<Item = OperatorIndex> + '_ {
        let told = self.0.iter().filter(|(_, outage)| outage.was_notified && outage.back.is_none());
        told.map(|(operator, _)| *operator)
    }
}

#[cfg(test)]
mod tests {
    use hearth_testkit::operator;

    use super::*;

    const START: UnixMillis = UnixMillis::new(1_800_000_000_000);

    /// Four operators of which the last one, Sam, may be offline.
    struct Cluster {
        outages: [Outages; 3],
        states: BTreeMap<OperatorIndex, StateNote>,
        subject: ContactedOperator,
        has_spare: bool,
    }

    impl Cluster {
        /// `misses`: whether each of the others reports that it does not see Sam.
        fn new(misses: [bool; 3]) -> Self {
            let state = |misses: bool| StateNote {
                unseen: Some(Vec::from_iter(misses.then(|| operator(3)))),
                ..StateNote::default()
            };
            let states = (0..3).map(operator).zip(misses.map(state)).collect();
            let subject = ContactedOperator {
                operator: operator(3),
                is_online: false,
                is_excused: false,
                minute: 12 * 60,
                last_message: None,
            };
            Self { outages: Default::default(), states, subject, has_spare: true }
        }

        /// Messages until `minutes`, with their senders. `can_send`: operators that may send them.
        fn messages(
            &mut self,
            minutes: std::ops::Range<u64>,
            can_send: &[u8],
        ) -> Vec<(u64, u8, DueMessage)> {
            let mut sent = Vec::new();
            for minute in minutes {
                let now = START.saturating_add(minute * MINUTE_MS);
                for position in 0..3 {
                    let me = operator(position);
                    let outages = &mut self.outages[usize::from(position)];
                    let states = &self.states;
                    let operators =
                        Operators { now, me, faulty: 1, has_spare: self.has_spare, states };
                    let Some(due) = outages.update(&self.subject, &operators) else { continue };
                    let is_sent = can_send.contains(&position);
                    outages.record_attempt(operator(3), due, is_sent, now);
                    if is_sent {
                        self.subject.last_message = Some(now);
                        let state = self.states.get_mut(&me).unwrap();
                        state.informed = outages.informed().collect();
                        sent.push((minute, position, due));
                    }
                }
            }
            sent
        }
    }

    #[test]
    fn offline_operator_gets_one_message_from_the_first_who_can_send_it() {
        for (name, misses, can_send, expected) in [
            ("all miss the node", [true; 3], vec![0, 1, 2], Some((0, 0))),
            ("the first one sees the node", [false, true, true], vec![0, 1, 2], Some((0, 1))),
            ("one operator lies", [false, false, true], vec![0, 1, 2], None),
            ("the first one has no way", [true; 3], vec![1, 2], Some((5, 1))),
            ("no operator has a way", [true; 3], vec![], None),
        ] {
            let messages = Cluster::new(misses).messages(0..600, &can_send);
            let expected = expected.map(|(minute, by)| (minute, by, DueMessage::Offline));
            assert_eq!(messages, Vec::from_iter(expected), "{name}");
        }
    }

    #[test]
    fn pulled_cable_causes_one_message_after_three_minutes() {
        // Minutes after which the reports of the other nodes list an operator.
        const UNSEEN: u64 = 3;
        for (name, misses, expected) in [
            ("all others miss Sam", [true; 3], Some((UNSEEN, 0, DueMessage::Offline))),
            ("only Tomás reports it", [false, false, true], None),
        ] {
            let mut cluster = Cluster::new([false; 3]);
            let mut messages = cluster.messages(0..UNSEEN, &[0, 1, 2]);
            cluster.states = Cluster::new(misses).states;
            messages.extend(cluster.messages(UNSEEN..60, &[0, 1, 2]));
            assert_eq!(messages, Vec::from_iter(expected), "{name}");
        }
    }

    #[test]
    fn agreed_absence_and_a_quiet_night_cause_no_message() {
        let night = 23 * 60;
        for (is_excused, minute, has_spare, is_sent) in [
            (false, 12 * 60, true, true),
            (true, 12 * 60, true, false),
            (true, 12 * 60, false, false),
            (false, night, true, false),
            (false, night, false, true),
            (false, 8 * 60 - 1, true, false),
        ] {
            let mut cluster = Cluster::new([true; 3]);
            cluster.subject = ContactedOperator { is_excused, minute, ..cluster.subject };
            cluster.has_spare = has_spare;
            let messages = cluster.messages(0..60, &[0, 1, 2]);
            assert_eq!(!messages.is_empty(), is_sent, "{is_excused} {minute} {has_spare}");
        }
    }

    #[test]
    fn returned_operator_gets_a_second_message_after_an_hour() {
        let mut cluster = Cluster::new([true; 3]);
        assert_eq!(cluster.messages(0..20, &[0, 1, 2]).len(), 1);
        cluster.subject.is_online = true;
        let back = START.saturating_add(20 * MINUTE_MS);
        assert_eq!(cluster.messages(20..600, &[0, 1, 2]), [(60, 0, DueMessage::Back(back))]);
        // The next outage has its own message.
        cluster.subject.is_online = false;
        cluster.states.values_mut().for_each(|state| state.informed.clear());
        assert_eq!(cluster.messages(600..700, &[0, 1, 2]), [(600, 0, DueMessage::Offline)]);
    }
}
