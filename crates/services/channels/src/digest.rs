//! The daily digest: one message that sums up the day's alerts and duties. On Mondays, it also
//! includes the week's earnings.

use std::collections::BTreeMap;

use hearth_api::alerts::Alert;
use hearth_api::earnings::EarningsView;
use hearth_api::view::{ClusterView, NodeView};
use hearth_text::text;

use crate::message::{AlertMessage, AlertMessageKind, format_duration};

/// When the digest is sent: 9:00 local time, in minutes since midnight.
const DIGEST_MINUTE: u16 = 9 * 60;
/// Maximum number of alerts that a digest lists.
const MAX_ALERT_LINES: usize = 20;
/// An effectiveness of 100%, which is measured in tenths of a percent.
const FULL_EFFECTIVENESS: u16 = 1_000;
/// Maximum stored alerts. The oldest are dropped.
const MAX_ALERTS: usize = 500;

/// A day and time in the user's time zone.
#[derive(Clone, Copy, Debug, Default, Eq, Ord, PartialEq, PartialOrd)]
pub struct LocalTime {
    /// Days since 1970-01-01.
    pub day: i32,
    /// Minutes since midnight.
    pub minute: u16,
}

impl LocalTime {
    /// The time as text, such as `14:03`.
    pub fn format_time(self) -> String {
        format!("{:02}:{:02}", self.minute / 60, self.minute % 60)
    }

    /// Whether it is a Monday. Day 0 was a Thursday.
    const fn is_monday(self) -> bool {
        self.day.rem_euclid(7) == 4
    }
}

#[derive(Debug)]
struct AlertEntry {
    title: String,
    since_ms: u64,
    /// When the alert ended. `None` while it's still active.
    ended_ms: Option<u64>,
}

/// Collects alerts and reports them once a day, if there were any. Muted and snoozed alerts are
/// included. It does no I/O, and callers pass in the time.
#[derive(Debug, Default)]
pub struct Digest {
    /// The alerts that have been active since the last digest, by key.
    alerts: BTreeMap<String, AlertEntry>,
    /// Day on which the next digest is due.
    due: Option<i32>,
}

impl Digest {
    /// Records the view's current alerts, and marks the alerts that have disappeared as ended.
    pub fn update(&mut self, now_ms: u64, view: &NodeView) {
        let keys: Vec<String> = view.alerts.iter().map(Alert::key).collect();
        for (key, entry) in &mut self.alerts {
            if !keys.contains(key) {
                entry.ended_ms.get_or_insert(now_ms);
            }
        }

        for (key, alert) in keys.into_iter().zip(&view.alerts) {
            let entry = AlertEntry {
                title: view.title_of(alert),
                since_ms: alert.since_ms,
                ended_ms: None,
            };
            self.alerts.insert(key, entry);
        }

        while self.alerts.len() > MAX_ALERTS {
            let oldest = self
                .alerts
                .iter()
                .min_by_key(|(_, entry)| entry.since_ms)
                .map(|(key, _)| key.clone());
            self.alerts.remove(&oldest.unwrap_or_default());
        }
    }

    /// Returns `true` once a day, when the digest is due, and then schedules the next one. The
    /// first digest is due at the next 9:00.
    pub fn take_due(&mut self, now: LocalTime) -> bool {
        let next_digest_day =
            if now.minute < DIGEST_MINUTE { now.day } else { now.day.saturating_add(1) };
        // A due day that is too far ahead means that the clock was set back. Ignore it, or the
        // digest would be delayed by the same amount.
        let due = self
            .due
            .filter(|due| *due <= next_digest_day.saturating_add(1))
            .unwrap_or(next_digest_day);
        self.due = Some(due);

        let is_due = now >= LocalTime { day: due, minute: DIGEST_MINUTE };
        if is_due {
            self.due = Some(now.day.saturating_add(1));
        }
        is_due
    }

    /// Builds the digest, or returns `None` if there is nothing to report. Alerts that have ended
    /// are forgotten afterwards.
    pub fn take_message(
        &mut self,
        now_ms: u64,
        now: LocalTime,
        view: &NodeView,
    ) -> Option<AlertMessage> {
        let mut alerts: Vec<&AlertEntry> = self.alerts.values().collect();
        alerts.sort_by_key(|entry| entry.since_ms);

        let mut lines = if now.is_monday() { weekly_lines(view) } else { Vec::new() };
        let title =
            if lines.is_empty() { text!("digest.title") } else { text!("digest.weekTitle") };

        // Duty statistics are only included after a day on which something went wrong.
        let cluster_missed_duties = view
            .without_customers()
            .any(|cluster| cluster.effectiveness.day.is_some_and(|day| day < FULL_EFFECTIVENESS));
        let operator_day =
            view.node.ssv_operator.as_ref().map(|operator| operator.record.day).unwrap_or_default();
        if !alerts.is_empty() || cluster_missed_duties || operator_day.missed > 0 {
            if let Some(percent) = operator_day.signed_percent() {
                lines.push(text!("digest.operator", percent));
            }
            lines.extend(view.without_customers().map(describe_duties));
        }

        for entry in alerts.iter().take(MAX_ALERT_LINES) {
            let end_ms = entry.ended_ms.unwrap_or(now_ms);
            let title = &entry.title;
            let time = format_duration(end_ms.saturating_sub(entry.since_ms));
            lines.push(match entry.ended_ms {
                Some(_) => text!("digest.ended", title, time),
                None => text!("digest.ongoing", title, time),
            });
        }
        if alerts.len() > MAX_ALERT_LINES {
            lines.push(text!("digest.more", n = alerts.len().saturating_sub(MAX_ALERT_LINES)));
        }
        self.alerts.retain(|_, entry| entry.ended_ms.is_none());

        if lines.is_empty() {
            return None;
        }
        Some(AlertMessage { kind: AlertMessageKind::Digest, title, text: lines.join("\n") })
    }
}

/// One line with the week's earnings for each of the user's clusters whose earnings are known.
fn weekly_lines(view: &NodeView) -> Vec<String> {
    let is_known = |earnings: &EarningsView| {
        earnings.at_ms > earnings.since_ms && !earnings.sentence.is_empty()
    };
    let known = view.without_customers().filter(|cluster| is_known(&cluster.earnings));
    let line = |cluster: &ClusterView| match view.without_customers().count() {
        1 => cluster.earnings.sentence.clone(),
        _ => text!("cluster.sentence", name = cluster.name, sentence = cluster.earnings.sentence),
    };
    known.map(line).collect()
}

/// Describes a cluster's health, and the percentage of its duties that it performed in the last
/// day.
fn describe_duties(cluster: &ClusterView) -> String {
    let name = &cluster.name;
    let health = &cluster.health.sentence;
    match cluster.effectiveness.day {
        Some(day) => {
            text!("digest.duties", name, percent = format!("{}.{}", day / 10, day % 10), health)
        }
        None => text!("digest.noDuty", name, health),
    }
}

#[cfg(test)]
mod tests {
    use hearth_types::HOUR_MS;
    use serde_json::{Value, json};

    use super::*;
    use crate::message::tests::alert;

    const THURSDAY: LocalTime = LocalTime { day: 0, minute: DIGEST_MINUTE };

    #[test]
    fn digest_is_due_once_a_day_from_nine_on() {
        let mut digest = Digest::default();
        for (day, minute, due) in [
            (1, 600, false),
            (2, 0, false),
            (2, 539, false),
            (2, 540, true),
            (2, 541, false),
            (3, 600, true),
            (3, 900, false),
            (7, 60, true),
            (7, 540, false),
            (8, 540, true),
            (6, 540, false),
            (5_000, 540, true),
            (7, 600, false),
            (8, 540, true),
        ] {
            assert_eq!(
                digest.take_due(LocalTime { day, minute }),
                due,
                "day {day}, minute {minute}"
            );
        }
    }

    #[test]
    fn digest_repeats_ongoing_alerts_but_not_ended_ones() {
        let mut digest = Digest::default();
        let view = NodeView::default();
        let with = |alert: Alert| NodeView { alerts: vec![alert], ..NodeView::default() };
        assert_eq!(digest.take_message(0, THURSDAY, &view), None);
        digest.update(0, &with(alert(0)));
        digest.update(2 * HOUR_MS, &with(alert(HOUR_MS)));
        let message = digest.take_message(3 * HOUR_MS, THURSDAY, &view).unwrap();
        assert_eq!(message.text, "- Disk: resolved after 2 h 0 min\n- Disk: ongoing for 2 h 0 min");
        digest.update(4 * HOUR_MS, &with(alert(HOUR_MS)));
        let message = digest.take_message(24 * HOUR_MS, THURSDAY, &view).unwrap();
        assert_eq!(message.text, "- Disk: ongoing for 23 h 0 min");
        digest.update(25 * HOUR_MS, &view);
        assert_eq!(
            digest.take_message(48 * HOUR_MS, THURSDAY, &view).unwrap().text,
            "- Disk: resolved after 24 h 0 min"
        );
        assert_eq!(digest.take_message(72 * HOUR_MS, THURSDAY, &view), None);
    }

    #[test]
    fn earnings_of_the_week_come_on_monday() {
        let cluster = |name: &str, earnings: Value| -> ClusterView {
            let cluster = json!({"id": format!("0x{}", "1".repeat(64)), "name": name, "stage": "active", "refuses": null,
                "needed": 3, "seats": [], "validators": 1, "next_duty": null, "strip": [], "earnings": earnings,
                "effectiveness": {"day": null, "week": null, "month": null},
                "health": {"flame": "lit", "sentence": "4 of 4 operators online.", "here": 4, "spare": 1}});
            hearth_testkit::cluster_with(&cluster)
        };
        let week = "This week the four of you earned 0.016 ETH. No block was missed.";
        let known = json!({"since_ms": 1, "at_ms": 2, "sentence": week});
        let first = json!({"since_ms": 1, "at_ms": 1, "sentence": "Earnings are known after the next epoch."});
        let one = cluster("Family", known.clone());
        let new = cluster("Family", first);
        let two = vec![one.clone(), cluster("Office", known)];
        for (name, day, clusters, expected) in [
            ("Monday", 4, vec![one.clone()], Some(week.to_owned())),
            ("another Monday", 20_451, two, Some(format!("Family: {week}\nOffice: {week}"))),
            ("Tuesday", 5, vec![one], None),
            ("nothing is known", 4, vec![new], None),
        ] {
            let view = NodeView { clusters, ..NodeView::default() };
            let message =
                Digest::default().take_message(0, LocalTime { day, minute: DIGEST_MINUTE }, &view);
            assert_eq!(message.map(|message| message.text), expected, "{name}");
        }
    }
}
