//! The queue of messages that a notification channel hasn't delivered yet, with its retry schedule.
//!
//! There are two kinds of errors. After a *failure*, the channel isn't working, so the whole queue
//! waits. After a *rejection*, the server has only refused one message, so the others go ahead.
//!
//! During the user's *quiet hours*, only urgent messages are delivered.

use std::collections::VecDeque;

use hearth_api::alerts::{Alert, AlertChange, Severity};
use hearth_types::{DAY_MS, HOUR_MS, MINUTE_MS};

use crate::message::{AlertMessage, AlertMessageKind};
use crate::sender::DeliveryError;

/// Delays between attempts. The last delay is used for all further attempts.
const RETRY_DELAYS_MS: [u64; 4] = [5_000, 30_000, 120_000, 600_000];
/// Messages that cannot be delivered within this time are dropped.
const MAX_MESSAGE_AGE_MS: u64 = DAY_MS;
/// Maximum undelivered messages. The oldest are dropped.
const MAX_MESSAGES: usize = 64;

/// The longest delay that a server can request.
const MAX_RETRY_AFTER_MS: u64 = HOUR_MS;
/// If the clock is set back by more than this, all messages are retried at once. A smaller
/// correction just makes the current delay longer.
const MAX_CLOCK_CORRECTION_MS: u64 = MINUTE_MS;

/// Result of one attempt to deliver a message.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum DeliveryAttempt {
    /// The server accepted the message.
    Arrived,
    /// The server rejected this message, but may accept others.
    Refused,
    /// The channel can't deliver any message at the moment.
    Failed {
        /// The delay that the server requested, or 0.
        wait_ms: u64,
    },
}

impl DeliveryAttempt {
    /// Decides whether an error concerns only this message or the whole channel.
    pub fn from_delivery(delivery: &Result<(), DeliveryError>) -> Self {
        match delivery {
            Ok(()) => Self::Arrived,
            // Bad Request, Content Too Large and Unprocessable Content.
            Err(DeliveryError::Refused { status: 400 | 413 | 422, .. }) => Self::Refused,
            Err(DeliveryError::Refused { wait, .. }) => {
                let wait_ms =
                    u64::try_from(wait.unwrap_or_default().as_millis()).unwrap_or(u64::MAX);
                Self::Failed { wait_ms: wait_ms.min(MAX_RETRY_AFTER_MS) }
            }
            Err(_) => Self::Failed { wait_ms: 0 },
        }
    }
}

#[derive(Debug)]
struct QueuedMessage {
    /// Identifies what the message is about. A newer message with the same key replaces this one.
    key: String,
    message: AlertMessage,
    /// Whether it may be delivered in quiet hours.
    is_urgent: bool,
    /// When a message with this key was queued.
    since_ms: u64,
    refused: Option<Rejections>,
}

/// Tracks a message that the server has rejected.
#[derive(Clone, Copy, Debug)]
struct Rejections {
    /// Number of rejections so far.
    times: usize,
    /// When to try the message again.
    due_ms: u64,
    /// The outbox's count of delivered messages at the time of the first rejection.
    arrived: u64,
}

/// Queues one channel's messages, which are delivered one at a time. It does no I/O, and callers
/// pass in the time.
///
/// A new message replaces a queued message with the same key. So if an alert ends before its start
/// was delivered, the user only hears about its end and its duration.
///
/// A rejected message is dropped if it's rejected again after another message has been delivered.
/// That shows that the channel works, and that the message itself is the problem.
#[derive(Debug, Default)]
pub struct Outbox {
    waiting: VecDeque<QueuedMessage>,
    /// Number of consecutive failures.
    failed: usize,
    /// No delivery starts before this time.
    due_ms: u64,
    /// When the caller last asked for a message. Used to detect that the clock was set back.
    polled_ms: u64,
    /// Whether the first message is being delivered.
    in_progress: bool,
    /// Total number of delivered messages.
    arrived: u64,
}

impl Outbox {
    /// Queues the message that says that an alert has begun or ended. Only critical alerts are
    /// urgent.
    pub fn push_alert_change(&mut self, now_ms: u64, change: &AlertChange<Alert>) {
        let (key, severity) = match change {
            AlertChange::Began { key, severity, .. } => (key, *severity),
            AlertChange::Over { key, what } => (key, what.severity),
        };
        self.add(
            now_ms,
            key,
            AlertMessage::from_change(change, now_ms),
            severity == Severity::Critical,
        );
    }

    /// Queues a message that isn't about an alert change. Everything except the digest is urgent.
    pub fn push_message(&mut self, now_ms: u64, key: &str, message: AlertMessage) {
        let is_urgent = message.kind != AlertMessageKind::Digest;
        self.add(now_ms, key, message, is_urgent);
    }

    fn add(&mut self, now_ms: u64, key: &str, message: AlertMessage, is_urgent: bool) {
        // The message that is being delivered must not be replaced or dropped, so it's skipped.
        let in_flight = usize::from(self.in_progress);
        match self.waiting.iter_mut().skip(in_flight).find(|waiting| waiting.key == key) {
            Some(waiting) => {
                waiting.message = message;
                waiting.is_urgent = is_urgent;
                waiting.refused = None;
            }
            None => {
                if self.waiting.len() == MAX_MESSAGES {
                    let _oldest = self.waiting.remove(in_flight);
                }
                self.waiting.push_back(QueuedMessage {
                    key: key.to_owned(),
                    message,
                    is_urgent,
                    since_ms: now_ms,
                    refused: None,
                });
            }
        }
    }

    /// Returns the next message to deliver, if one is due. After that, it returns `None` until the
    /// result is passed to [`Outbox::finish_delivery`].
    pub fn start_delivery(&mut self, now_ms: u64) -> Option<AlertMessage> {
        self.start_delivery_if(now_ms, |_| true)
    }

    /// Like [`Outbox::start_delivery`], but for quiet hours. Messages that aren't urgent stay
    /// queued, even if they were queued before the quiet hours began.
    pub fn start_urgent_delivery(&mut self, now_ms: u64) -> Option<AlertMessage> {
        self.start_delivery_if(now_ms, |waiting| waiting.is_urgent)
    }

    fn start_delivery_if(
        &mut self,
        now_ms: u64,
        is_eligible: fn(&QueuedMessage) -> bool,
    ) -> Option<AlertMessage> {
        let polled_ms = std::mem::replace(&mut self.polled_ms, now_ms);
        if polled_ms.saturating_sub(now_ms) > MAX_CLOCK_CORRECTION_MS {
            // The clock was set back, which would lengthen every delay by the same amount.
            self.retry_now();
        }
        if self.in_progress || now_ms < self.due_ms {
            return None;
        }

        let stale =
            |waiting: &QueuedMessage| now_ms.saturating_sub(waiting.since_ms) > MAX_MESSAGE_AGE_MS;
        self.waiting.retain(|waiting| !stale(waiting));

        // Messages that the server has never rejected go first.
        let is_new = |waiting: &QueuedMessage| is_eligible(waiting) && waiting.refused.is_none();
        let is_retry_due = |waiting: &QueuedMessage| {
            is_eligible(waiting) && waiting.refused.is_some_and(|refused| now_ms >= refused.due_ms)
        };
        let position = match self.waiting.iter().position(is_new) {
            Some(position) => position,
            None => self.waiting.iter().position(is_retry_due)?,
        };

        // The message stays at the front of the queue while it is being delivered.
        let next = self.waiting.remove(position)?;
        let message = next.message.clone();
        self.waiting.push_front(next);
        self.in_progress = true;
        Some(message)
    }

    /// Records the result of the current delivery. Returns the message's key if it was delivered.
    pub fn finish_delivery(&mut self, now_ms: u64, outcome: DeliveryAttempt) -> Option<String> {
        self.in_progress = false;
        if let DeliveryAttempt::Failed { wait_ms } = outcome {
            self.due_ms = now_ms.saturating_add(retry_delay_ms(self.failed).max(wait_ms));
            self.failed = self.failed.saturating_add(1);
            return None;
        }

        // The server has answered, so the next message doesn't have to wait.
        self.failed = 0;
        self.due_ms = now_ms;
        let mut current = self.waiting.pop_front()?;
        if outcome == DeliveryAttempt::Arrived {
            self.arrived = self.arrived.saturating_add(1);
            return Some(current.key);
        }

        // The message was rejected. Retry it later, unless it's outdated or the channel has
        // delivered another message since the first rejection.
        let (times, arrived) = match current.refused {
            Some(earlier) => (earlier.times, earlier.arrived),
            None => (0, self.arrived),
        };
        let channel_works = arrived != self.arrived;
        let is_outdated = self.waiting.iter().any(|later| later.key == current.key);
        if !channel_works && !is_outdated {
            let due_ms = now_ms.saturating_add(retry_delay_ms(times));
            current.refused = Some(Rejections { times: times.saturating_add(1), due_ms, arrived });
            self.waiting.push_back(current);
        }
        None
    }

    /// Whether a message with this key is still waiting to be delivered.
    pub fn contains(&self, key: &str) -> bool {
        self.waiting.iter().any(|waiting| waiting.key == key)
    }

    /// Cancels all retry delays. Call it when the channel has been changed or is known to work.
    pub fn retry_now(&mut self) {
        self.failed = 0;
        self.due_ms = 0;
        for waiting in &mut self.waiting {
            waiting.refused = None;
        }
    }
}

/// The delay after an unsuccessful attempt, given the number of unsuccessful attempts before it.
fn retry_delay_ms(earlier_attempts: usize) -> u64 {
    RETRY_DELAYS_MS.get(earlier_attempts).or(RETRY_DELAYS_MS.last()).copied().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::message::tests::alert;

    const FAILED: DeliveryAttempt = DeliveryAttempt::Failed { wait_ms: 0 };

    fn began(key: &str) -> AlertChange<Alert> {
        AlertChange::Began { key: key.into(), severity: Severity::Critical, what: alert(0) }
    }

    fn over(key: &str) -> AlertChange<Alert> {
        AlertChange::Over { key: key.into(), what: alert(0) }
    }

    #[test]
    fn messages_are_retried_after_growing_pauses() {
        let mut outbox = Outbox::default();
        outbox.push_alert_change(0, &began("a"));
        outbox.push_alert_change(0, &began("b"));
        assert!(outbox.start_delivery(0).is_some());
        assert!(outbox.start_delivery(0).is_none(), "one at a time");
        let mut now = 0;
        for pause in [5_000, 30_000, 120_000, 600_000, 600_000] {
            outbox.finish_delivery(now, FAILED);
            assert!(outbox.start_delivery(now + pause - 1).is_none());
            now += pause;
            assert!(outbox.start_delivery(now).is_some(), "after {pause}");
        }
        assert_eq!(outbox.finish_delivery(now, DeliveryAttempt::Arrived).as_deref(), Some("a"));
        assert!(outbox.start_delivery(now).is_some(), "the next one at once");
        outbox.finish_delivery(now, DeliveryAttempt::Arrived);
        assert!(outbox.start_delivery(now).is_none());
    }

    #[test]
    fn alert_that_ended_before_delivery_is_reported_once() {
        let mut outbox = Outbox::default();
        outbox.push_alert_change(0, &began("a"));
        assert!(outbox.start_delivery(0).is_some());
        outbox.finish_delivery(0, FAILED);
        outbox.push_alert_change(60_000, &over("a"));
        assert_eq!(
            outbox.start_delivery(60_000).map(|message| message.kind),
            Some(AlertMessageKind::Ended)
        );
        outbox.finish_delivery(60_000, DeliveryAttempt::Arrived);
        assert!(outbox.start_delivery(60_000).is_none());
    }

    #[test]
    fn end_of_an_alert_follows_its_start() {
        let mut outbox = Outbox::default();
        outbox.push_alert_change(0, &began("a"));
        assert!(outbox.start_delivery(0).is_some());
        outbox.push_alert_change(0, &over("a"));
        outbox.finish_delivery(0, DeliveryAttempt::Arrived);
        assert_eq!(
            outbox.start_delivery(0).map(|message| message.kind),
            Some(AlertMessageKind::Ended)
        );
    }

    #[test]
    fn undelivered_message_does_not_break_quiet_hours() {
        let warning = Alert { severity: Severity::Warning, ..alert(0) };
        let mut outbox = Outbox::default();
        outbox.push_alert_change(
            0,
            &AlertChange::Began { key: "a".into(), severity: Severity::Warning, what: warning },
        );
        outbox.push_message(
            0,
            "digest",
            AlertMessage { kind: AlertMessageKind::Digest, ..AlertMessage::test() },
        );
        assert!(outbox.start_delivery(0).is_some());
        outbox.finish_delivery(0, FAILED);
        // The connection is back at night.
        assert_eq!(outbox.start_urgent_delivery(5_000), None);
        outbox.push_alert_change(5_000, &began("b"));
        outbox.push_message(5_000, "runs again", AlertMessage::runs_again());
        for (quiet, key) in [(true, "b"), (true, "runs again"), (false, "a"), (false, "digest")] {
            let message = if quiet {
                outbox.start_urgent_delivery(5_000)
            } else {
                outbox.start_delivery(5_000)
            };
            assert!(message.is_some(), "{key}");
            assert_eq!(
                outbox.finish_delivery(5_000, DeliveryAttempt::Arrived).as_deref(),
                Some(key)
            );
        }
    }

    #[test]
    fn old_and_excess_messages_are_dropped() {
        let mut outbox = Outbox::default();
        for n in 0..=MAX_MESSAGES {
            outbox.push_alert_change(0, &began(&n.to_string()));
        }
        assert_eq!(outbox.waiting.len(), MAX_MESSAGES);
        assert_eq!(outbox.waiting.front().map(|first| first.key.as_str()), Some("1"));
        assert!(outbox.start_delivery(MAX_MESSAGE_AGE_MS + 1).is_none());
        outbox.push_alert_change(MAX_MESSAGE_AGE_MS + 2, &began("new"));
        assert!(outbox.start_delivery(MAX_MESSAGE_AGE_MS + 2).is_some());
    }

    #[test]
    fn rejected_message_is_dropped_once_another_has_arrived() {
        let title = |message: Option<AlertMessage>| message.map(|message| message.title);
        let message = |title: &str| AlertMessage { title: title.into(), ..AlertMessage::test() };
        let mut outbox = Outbox::default();
        outbox.push_message(0, "a", message("too long"));
        outbox.push_message(0, "b", message("critical"));
        assert_eq!(title(outbox.start_delivery(0)).as_deref(), Some("too long"));
        outbox.finish_delivery(0, DeliveryAttempt::Refused);
        assert_eq!(title(outbox.start_delivery(0)).as_deref(), Some("critical"), "at once");
        assert_eq!(outbox.finish_delivery(0, DeliveryAttempt::Arrived).as_deref(), Some("b"));
        assert_eq!(title(outbox.start_delivery(4_999)), None);
        assert_eq!(
            title(outbox.start_delivery(5_000)).as_deref(),
            Some("too long"),
            "second attempt"
        );
        outbox.finish_delivery(5_000, DeliveryAttempt::Refused);
        assert!(outbox.waiting.is_empty());
    }

    #[test]
    fn channel_that_rejects_everything_keeps_its_messages() {
        let mut outbox = Outbox::default();
        outbox.push_alert_change(0, &began("a"));
        outbox.push_alert_change(0, &began("b"));
        let mut now = 0;
        for pause in [5_000, 30_000, 120_000, 600_000] {
            for _ in 0..2 {
                assert!(outbox.start_delivery(now).is_some());
                outbox.finish_delivery(now, DeliveryAttempt::Refused);
            }
            assert!(outbox.start_delivery(now + pause - 1).is_none());
            now += pause;
        }
        outbox.retry_now();
        let both: Vec<_> = (0..2)
            .filter_map(|_| {
                outbox
                    .start_delivery(now)
                    .and_then(|_| outbox.finish_delivery(now, DeliveryAttempt::Arrived))
            })
            .collect();
        assert_eq!(both.len(), 2, "{both:?}");
    }

    #[test]
    fn messages_are_not_delayed_by_a_clock_that_is_set_back() {
        for outcome in [FAILED, DeliveryAttempt::Refused, DeliveryAttempt::Arrived] {
            let mut outbox = Outbox::default();
            outbox.push_alert_change(2 * HOUR_MS, &began("a"));
            assert!(outbox.start_delivery(2 * HOUR_MS).is_some());
            outbox.finish_delivery(2 * HOUR_MS, outcome);
            outbox.push_alert_change(HOUR_MS, &began("b"));
            assert!(outbox.start_delivery(HOUR_MS).is_some(), "{outcome:?}");
        }
    }

    #[test]
    fn pause_that_a_server_requests_is_respected() {
        let mut outbox = Outbox::default();
        outbox.push_alert_change(0, &began("a"));
        assert!(outbox.start_delivery(0).is_some());
        outbox.finish_delivery(0, DeliveryAttempt::Failed { wait_ms: 40_000 });
        assert!(outbox.start_delivery(39_999).is_none());
        assert!(outbox.start_delivery(39_000).is_none(), "the clock was corrected");
        assert!(outbox.start_delivery(40_000).is_some());
    }
}
