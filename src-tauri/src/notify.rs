//! Desktop notifications: one when an alert begins or gets worse, and one when it's over.
//!
//! The alerts come from the node's status snapshot (its *view*). The app adds its own alert when
//! the node, or the server that it runs on, stops responding, and when the node runs another
//! version.
//!
//! [`Notifier::update`] decides what to show, without any I/O, and [`Desktop`] shows it. Nothing
//! else waits for either of them.

use std::collections::{BTreeMap, BTreeSet};

use hearth_api::alerts::{AlertChange, AlertDiff, AlertKind, QuietPolicy, Severity};
use hearth_api::duty::Mark;
use hearth_api::health::HealthState;
use hearth_api::view::{ClusterStage, NodeView, STALE_MS};
use hearth_remote::{LinkState, Outage, Phase, Silent};
use hearth_text::text;
use hearth_types::ClusterId;
use hearth_types::system::System;

/// The ID under which the system lists the app's notifications, and lets the user mute them.
const APP_ID: &str = "org.hearth.app";

/// Identifies the same alert in two views.
type AlertKey = String;

/// How long the local node can be unresponsive before the user is notified. A restart takes less.
const UNRESPONSIVE_AFTER_MS: u64 = 60_000;
/// The key of the alert that says that the node isn't responding.
const UNRESPONSIVE_KEY: &str = "silence";
/// The key of the alert that says that the node's server can't be reached.
const UNREACHABLE_KEY: &str = "unreachable";
/// The key of the alert that says that the node has another API version.
const OTHER_VERSION_KEY: &str = "version";
/// Without this limit, a compromised server could fill the desktop with notifications.
const MAX_NOTIFICATIONS_PER_MINUTE: usize = 20;

/// Notification to show or to close.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) enum NotificationUpdate {
    /// An alert.
    Show {
        /// Identifies the alert, so that its notification can be closed when the alert is over.
        key: AlertKey,
        /// Short summary.
        title: String,
        /// What the alert means, and what to do about it.
        body: String,
        /// Whether the notification stays on screen until it's clicked.
        stays: bool,
    },
    /// An alert is over.
    Resolved {
        /// Key of the shown notification.
        key: AlertKey,
        /// Says what has recovered.
        title: String,
    },
}

/// What a notification says about an alert.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
struct AlertText {
    title: String,
    body: String,
    /// Whether it's a one-off event, whose end isn't announced.
    is_event: bool,
    /// The cluster that has stopped signing, if the alert is about that.
    stopped_cluster: Option<ClusterId>,
}

/// Decides which notifications are shown.
#[derive(Debug, Default)]
pub(crate) struct Notifier {
    /// The alerts that have been announced and aren't over yet.
    alerts: AlertDiff<AlertText>,
    paused_until_ms: u64,
    /// Whether the node responds, but has another API version and so sends no view.
    has_other_version: bool,
    /// When the node last had an up-to-date view, or when this notifier was first updated.
    last_response_ms: Option<u64>,
    /// How long a node on a server, or the server itself, has been unresponsive.
    outage: Outage,
    /// For the rate limit on a server's notifications: the minute that is being counted.
    rate_limit_minute: u64,
    /// How many notifications were shown in that minute.
    shown_in_minute: usize,
    /// The IDs of clusters that were seen in the activation queue, and haven't performed a duty
    /// yet.
    awaiting_first_duty: BTreeSet<String>,
}

impl Notifier {
    /// Holds back new alerts until this time.
    pub(crate) fn pause_until(&mut self, ms: u64) {
        self.paused_until_ms = ms;
    }

    pub(crate) const fn set_other_version(&mut self, has_other_version: bool) {
        self.has_other_version = has_other_version;
    }

    fn is_paused(&self, now_ms: u64) -> bool {
        now_ms < self.paused_until_ms
    }

    /// Returns the notifications for the local node's latest `view`. Informational alerts aren't
    /// shown.
    pub(crate) fn update(
        &mut self,
        now_ms: u64,
        view: Option<&NodeView>,
    ) -> Vec<NotificationUpdate> {
        let fresh = view.filter(|view| now_ms.saturating_sub(view.at_ms) <= STALE_MS);
        let answered_ms = *self.last_response_ms.get_or_insert(now_ms);
        let is_overdue = now_ms.saturating_sub(answered_ms) >= UNRESPONSIVE_AFTER_MS;
        let silent = if is_overdue { Some(Silent::Node) } else { None };
        self.diff_alerts(now_ms, fresh, silent)
    }

    /// Like [`Self::update`], for a node on a server. The view's age is measured by the server's
    /// clock.
    pub(crate) fn update_remote(
        &mut self,
        now_ms: u64,
        view: Option<&NodeView>,
        link: &LinkState,
    ) -> Vec<NotificationUpdate> {
        let server_ms = now_ms.saturating_add_signed(link.clock_offset_ms);
        let fresh = view.filter(|view| server_ms.saturating_sub(view.at_ms) <= STALE_MS);

        // If the SSH link is up but no recent view has arrived, the node is at fault. The outage is
        // only reported once it has lasted a while.
        let suspect = if link.phase == Phase::Connected { Silent::Node } else { Silent::Server };
        let responds = fresh.is_some() || self.has_other_version;
        let missing = if responds { None } else { Some(suspect) };
        let silent = self.outage.observe(now_ms, missing);
        let mut updates = self.diff_alerts(now_ms, fresh, silent);

        // Apply the rate limit. Critical notifications go first, so they're the last to be dropped.
        let minute = now_ms / 60_000;
        let shown = if self.rate_limit_minute == minute { self.shown_in_minute } else { 0 };
        updates
            .sort_by_key(|update| !matches!(update, NotificationUpdate::Show { stays: true, .. }));
        updates.truncate(MAX_NOTIFICATIONS_PER_MINUTE - shown);
        self.rate_limit_minute = minute;
        self.shown_in_minute = shown + updates.len();
        updates
    }

    /// Compares the current alerts with the earlier ones. `fresh` is the node's view unless it's
    /// out of date, and `silent` says what has stopped responding for long enough to report it.
    fn diff_alerts(
        &mut self,
        now_ms: u64,
        fresh: Option<&NodeView>,
        silent: Option<Silent>,
    ) -> Vec<NotificationUpdate> {
        let current = match fresh {
            Some(view) => {
                self.last_response_ms = Some(now_ms);
                self.alerts_in(view)
            }
            None if self.has_other_version => {
                self.last_response_ms = Some(now_ms);
                self.alerts_of_other_version()
            }
            None => self.alerts_without_view(silent),
        };
        // Decide which notifications to hold back. A pause from the tray's menu holds back new and
        // worsened alerts. The node's quiet hours (`quiet`) hold back all but the critical ones.
        let policy = match fresh {
            _ if self.is_paused(now_ms) => QuietPolicy::HoldNewAlerts,
            Some(view) if view.node.quiet => QuietPolicy::HoldNonCritical,
            _ => QuietPolicy::HoldNothing,
        };

        let mut updates = Vec::new();
        for change in self.alerts.update(current, policy) {
            match change {
                AlertChange::Began { key, severity, what: AlertText { title, body, .. } } => {
                    updates.push(NotificationUpdate::Show {
                        key,
                        title,
                        body,
                        stays: severity == Severity::Critical,
                    });
                }
                AlertChange::Over { what, .. } if what.is_event => {}
                AlertChange::Over { key, what } => {
                    let title = recovery_title(&key, &what, fresh);
                    updates.push(NotificationUpdate::Resolved { key, title });
                }
            }
        }

        if let Some(view) = fresh {
            updates.extend(self.track_first_duties(view));
        }
        updates
    }

    /// The alerts in a view that are more than informational.
    fn alerts_in(&self, view: &NodeView) -> BTreeMap<AlertKey, (Severity, AlertText)> {
        let mut alerts = BTreeMap::new();
        for alert in view.alerts.iter().filter(|alert| alert.severity > Severity::Info) {
            let describe = || {
                let body = match &alert.action {
                    Some(action) => format!("{} {action}", alert.text),
                    None => alert.text.clone(),
                };
                let is_outage = matches!(alert.kind, AlertKind::NotSigning { .. });
                AlertText {
                    title: view.title_of(alert),
                    body,
                    is_event: alert.kind.is_event(),
                    stopped_cluster: if is_outage { alert.cluster } else { None },
                }
            };
            alerts.extend(self.alerts.entry_for(alert, describe));
        }
        alerts
    }

    /// The alerts while the node has another version. Its own alerts stay as they were.
    fn alerts_of_other_version(&self) -> BTreeMap<AlertKey, (Severity, AlertText)> {
        let mut alerts = self.alerts.reported_alerts().clone();
        alerts.remove(UNRESPONSIVE_KEY);
        alerts.remove(UNREACHABLE_KEY);

        let what = AlertText {
            title: text!("notification.otherVersion.title"),
            body: text!("notification.otherVersion.text"),
            ..AlertText::default()
        };
        alerts.insert(OTHER_VERSION_KEY.into(), (Severity::Warning, what));
        alerts
    }

    /// The alerts while there's no recent view. Nothing is known about the node's own alerts, so
    /// they stay as they were. Only an alert about the outage itself can begin.
    fn alerts_without_view(
        &self,
        silent: Option<Silent>,
    ) -> BTreeMap<AlertKey, (Severity, AlertText)> {
        // Start from the alerts that have been announced, so that none is reported as resolved.
        let mut alerts = self.alerts.reported_alerts().clone();
        match silent {
            Some(Silent::Node) => {
                let what = AlertText {
                    title: text!("notification.silent.title"),
                    body: text!("notification.silent.text"),
                    ..AlertText::default()
                };
                alerts.insert(UNRESPONSIVE_KEY.into(), (Severity::Critical, what));
                alerts.remove(UNREACHABLE_KEY);
            }
            Some(Silent::Server) => {
                let what = AlertText {
                    title: text!("remote.silent.title"),
                    body: text!("remote.silent.text"),
                    ..AlertText::default()
                };
                alerts.insert(UNREACHABLE_KEY.into(), (Severity::Warning, what));
            }
            None => {}
        }
        alerts
    }

    /// Tracks the clusters that are in the activation queue, and returns a notification for each
    /// one whose latest duties (its `strip`) now include a successful one.
    fn track_first_duties(&mut self, view: &NodeView) -> Vec<NotificationUpdate> {
        let mut updates = Vec::new();
        // Skip the SSV committees in which this node only runs other people's validators.
        for cluster in view.without_customers() {
            let id = cluster.id.to_string();
            if cluster.stage == ClusterStage::Queued {
                self.awaiting_first_duty.insert(id);
            } else if cluster.strip.iter().any(|duty| duty.mark == Mark::Done)
                && self.awaiting_first_duty.remove(&id)
            {
                updates.push(NotificationUpdate::Show {
                    key: format!("first duty {id}"),
                    title: text!("notification.firstDuty.title", name = cluster.name),
                    body: text!("notification.firstDuty.text"),
                    stays: false,
                });
            }
        }
        updates
    }
}

/// The title of the notification that says that an alert is over. It must not read like a new
/// problem.
fn recovery_title(key: &str, alert: &AlertText, view: Option<&NodeView>) -> String {
    match key {
        UNRESPONSIVE_KEY => return text!("notification.resolved.silent"),
        UNREACHABLE_KEY => return text!("notification.resolved.unreachable"),
        _ => {}
    }

    // An outage also ends when its validators exit, or its cluster is removed.
    let clusters = Vec::from_iter(view.into_iter().flat_map(NodeView::without_customers));
    let signing = clusters.iter().find(|cluster| {
        Some(cluster.id) == alert.stopped_cluster
            && cluster.stage == ClusterStage::Active
            && cluster.health.state <= HealthState::NeedsYou
    });
    let sentence = text!("notification.resolved.signing");
    match signing {
        Some(cluster) if clusters.len() > 1 => {
            text!("cluster.sentence", name = cluster.name, sentence)
        }
        Some(_) => sentence,
        None => text!("notification.resolved", title = alert.title),
    }
}

/// Escapes the body of a notification. Linux desktops interpret markup in it, and the text can
/// contain names that other operators have chosen.
fn escape_body(system: System, text: &str) -> String {
    if system == System::Linux {
        text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
    } else {
        text.to_owned()
    }
}

/// Builds a notification from the app. If it `stays`, it remains on screen until it's clicked.
pub(crate) fn notification(title: &str, body: &str, stays: bool) -> notify_rust::Notification {
    let mut notification = notify_rust::Notification::new();
    notification.appname("Hearth").summary(title).body(&escape_body(System::THIS, body));
    #[cfg(target_os = "linux")]
    notification.icon(APP_ID);
    #[cfg(windows)]
    notification.app_id(APP_ID);
    if stays {
        notification.timeout(notify_rust::Timeout::Never);
        // Windows only keeps critical notifications on screen.
        #[cfg(windows)]
        notification.urgency(notify_rust::Urgency::Critical);
    }
    notification
}

/// Shows notifications on the desktop. It's not an error if the desktop doesn't support them,
/// because the window and the tray show the same information.
#[derive(Debug)]
pub(crate) struct Desktop {
    #[cfg(target_os = "linux")]
    shown: BTreeMap<AlertKey, notify_rust::NotificationHandle>,
}

impl Desktop {
    pub(crate) fn new() -> Self {
        // Otherwise, macOS would attribute the notifications to the Finder.
        #[cfg(target_os = "macos")]
        if let Err(error) = notify_rust::set_application(APP_ID) {
            tracing::debug!(%error, "system does not know the app");
        }
        Self {
            #[cfg(target_os = "linux")]
            shown: BTreeMap::new(),
        }
    }

    /// Shows or closes a notification. This can be slow.
    pub(crate) fn apply(&mut self, update: NotificationUpdate) {
        match update {
            NotificationUpdate::Show { key, title, body, stays } => {
                self.show(Some(key), &notification(&title, &body, stays));
            }
            NotificationUpdate::Resolved { key, title } => {
                self.close(&key);
                self.show(None, &notification(&title, "", false));
            }
        }
    }

    /// Shows a notification. If it has a `key`, [`Self::close`] can close it later.
    fn show(&mut self, key: Option<AlertKey>, notification: &notify_rust::Notification) {
        match notification.show() {
            #[cfg(target_os = "linux")]
            Ok(handle) => self.shown.extend(key.map(|key| (key, handle))),
            #[cfg(not(target_os = "linux"))]
            Ok(_) => drop(key),
            Err(error) => tracing::debug!(%error, "this desktop shows no notifications"),
        }
    }

    #[cfg(target_os = "linux")]
    fn close(&mut self, key: &str) {
        if let Some(handle) = self.shown.remove(key) {
            handle.close();
        }
    }

    /// Notifications are only closed on Linux.
    #[cfg(not(target_os = "linux"))]
    fn close(&mut self, _key: &str) {}
}

#[cfg(test)]
mod tests {
    use hearth_api::alerts::Alert;
    use hearth_api::view::ClusterView;
    use serde_json::json;

    use super::*;

    fn alert(free_mib: u64, severity: &str) -> Alert {
        serde_json::from_value(json!({"kind": {"code": "disk_low", "free_mib": free_mib, "full_in_days": null},
            "cluster": null, "severity": severity, "since_ms": 1, "recovering_since_ms": null, "resolved_ms": null,
            "title": format!("{free_mib} MiB"), "text": "It is so.", "action": "Make room.", "why": "", "rests": null}))
        .unwrap()
    }

    fn view(at_ms: u64, alerts: Vec<Alert>) -> NodeView {
        NodeView { at_ms, alerts, ..NodeView::default() }
    }

    fn words(updates: &[NotificationUpdate]) -> Vec<String> {
        let word = |update: &NotificationUpdate| match update {
            NotificationUpdate::Show { title, body, stays, .. } => {
                format!("show {title}: {body}{}", if *stays { " stays" } else { "" })
            }
            NotificationUpdate::Resolved { title, .. } => title.clone(),
        };
        updates.iter().map(word).collect()
    }

    #[test]
    fn alert_is_shown_when_it_begins_or_worsens_and_closed_once() {
        let mut notifier = Notifier::default();
        for (name, alerts, expected) in [
            ("quiet", vec![], vec![]),
            ("information", vec![alert(9, "info")], vec![]),
            ("begins", vec![alert(9, "warning")], vec!["show 9 MiB: It is so. Make room."]),
            ("continues with other numbers", vec![alert(8, "warning")], vec![]),
            ("worse", vec![alert(7, "critical")], vec!["show 7 MiB: It is so. Make room. stays"]),
            ("better", vec![alert(7, "warning")], vec![]),
            ("over", vec![], vec!["Resolved: 7 MiB"]),
            ("still over", vec![], vec![]),
        ] {
            let updates = notifier.update(1_000, Some(&view(1_000, alerts)));
            assert_eq!(words(&updates), expected, "{name}");
        }
    }

    #[test]
    fn end_of_an_outage_says_that_the_validator_signs_only_if_it_does() {
        let id = format!("0x{}", "1".repeat(64));
        let kind =
            json!({"code": "not_signing", "here": 2, "needed": 3, "missing": [], "reason": null});
        let outage = Alert {
            kind: serde_json::from_value(kind).unwrap(),
            cluster: serde_json::from_value(json!(id)).unwrap(),
            title: "Not enough operators to sign".into(),
            ..alert(9, "critical")
        };
        for (stage, flame, expected) in [
            ("active", "low", "Your validator is signing again"),
            ("active", "ash", "Resolved: Not enough operators to sign"),
            ("exited", "lit", "Resolved: Not enough operators to sign"),
        ] {
            let cluster = json!({"id": id, "name": "Home", "stage": stage, "needed": 3, "seats": [],
                "validators": 1, "strip": [], "effectiveness": {},
                "health": {"flame": flame, "sentence": "", "here": 3, "spare": 0}});
            let clusters = vec![hearth_testkit::cluster_with(&cluster)];

            let mut notifier = Notifier::default();
            notifier.update(1_000, Some(&view(1_000, vec![outage.clone()])));
            let after = NodeView { clusters, ..view(2_000, vec![]) };
            assert_eq!(words(&notifier.update(2_000, Some(&after))), [expected]);
        }
    }

    #[test]
    fn alerts_are_shown_after_a_pause_if_they_still_apply() {
        let mut notifier = Notifier::default();
        notifier.pause_until(2_000);
        assert!(notifier.update(1_000, Some(&view(1_000, vec![alert(9, "critical")]))).is_empty());
        let later = notifier.update(2_000, Some(&view(2_000, vec![alert(9, "critical")])));
        assert_eq!(later.len(), 1);
    }

    #[test]
    fn restart_of_the_node_ends_no_alert() {
        let mut notifier = Notifier::default();
        let lasts = |at_ms| view(at_ms, vec![alert(9, "warning")]);
        // A node that has just started does not see the problem yet.
        let starts = |at_ms| {
            view(at_ms, vec![Alert { recovering_since_ms: Some(at_ms), ..alert(9, "warning") }])
        };
        assert_eq!(notifier.update(1_000, Some(&lasts(1_000))).len(), 1);
        for (name, now_ms, view) in [
            ("off", 20_000, lasts(1_000)),
            ("starting", 30_000, starts(30_000)),
            ("running", 40_000, lasts(40_000)),
        ] {
            assert_eq!(notifier.update(now_ms, Some(&view)), [], "{name}");
        }
        assert_eq!(
            words(&notifier.update(50_000, Some(&view(50_000, vec![])))),
            ["Resolved: 9 MiB"]
        );
        assert_eq!(
            Notifier::default().update(30_000, Some(&starts(30_000))),
            [],
            "the app has started as well"
        );
    }

    #[test]
    fn laptop_that_is_ahead_or_has_slept_raises_no_alert_until_a_real_silence() {
        for (phase, key, is_critical) in
            [(Phase::Connected, UNRESPONSIVE_KEY, true), (Phase::Silent, UNREACHABLE_KEY, false)]
        {
            let mut notifier = Notifier::default();
            let mut link = LinkState::default();
            (link.phase, link.clock_offset_ms) = (phase, -600_000);
            let mut at = |now_s: u64, view_s: u64| {
                notifier.update_remote(
                    (now_s + 600) * 1_000,
                    Some(&view(view_s * 1_000, vec![])),
                    &link,
                )
            };
            assert!((0..700).all(|second| at(second, second).is_empty()));
            assert!(
                (4_300..4_330).all(|second| at(second, 699).is_empty()),
                "after an hour of sleep"
            );
            let told = Vec::from_iter((4_330..5_000).flat_map(|second| at(second, 699)));
            let [NotificationUpdate::Show { key: shown, stays, .. }] = &told[..] else {
                panic!("{told:?}")
            };
            assert_eq!((shown.as_str(), *stays), (key, is_critical));
        }
    }

    #[test]
    fn server_causes_twenty_notifications_a_minute() {
        let mut notifier = Notifier::default();
        let updates = (0..120).flat_map(|second| {
            let alerts = Vec::from_iter((second % 2 == 0).then(|| alert(9, "critical")));
            notifier.update_remote(
                second * 1_000,
                Some(&view(second * 1_000, alerts)),
                &LinkState::default(),
            )
        });
        assert_eq!(updates.count(), 40);
    }

    #[test]
    fn quiet_hours_show_only_critical_alerts() {
        let mut notifier = Notifier::default();
        let mut night = view(1_000, vec![alert(9, "warning")]);
        night.node.quiet = true;
        assert!(notifier.update(1_000, Some(&night)).is_empty());
        night.alerts = vec![alert(9, "critical")];
        assert_eq!(
            words(&notifier.update(1_000, Some(&night))),
            ["show 9 MiB: It is so. Make room. stays"]
        );
    }

    #[test]
    fn muted_alert_is_not_shown_and_a_shown_one_is_not_closed() {
        let mut notifier = Notifier::default();
        let resting = |free| hearth_api::alerts::Alert {
            rests: Some(hearth_api::alerts::Suppression::Muted),
            ..alert(free, "warning")
        };
        assert!(notifier.update(1_000, Some(&view(1_000, vec![resting(9)]))).is_empty());
        assert_eq!(notifier.update(2_000, Some(&view(2_000, vec![alert(9, "warning")]))).len(), 1);
        assert!(notifier.update(3_000, Some(&view(3_000, vec![resting(9)]))).is_empty());
        let worse = hearth_api::alerts::Alert { severity: Severity::Critical, ..resting(9) };
        assert_eq!(
            notifier.update(4_000, Some(&view(4_000, vec![worse]))).len(),
            1,
            "critical alerts are shown even if muted"
        );
        assert_eq!(words(&notifier.update(5_000, Some(&view(5_000, vec![])))), ["Resolved: 9 MiB"]);
    }

    #[test]
    fn first_duty_of_a_waiting_cluster_is_shown_once() {
        let cluster = |stage: &str, strip: serde_json::Value| -> ClusterView {
            let cluster = json!({"id": format!("0x{}", "1".repeat(64)), "name": "Sunday hearth", "stage": stage,
                "needed": 3, "seats": [], "validators": 1, "next_duty": null, "strip": strip,
                "effectiveness": {"day": null, "week": null, "month": null},
                "health": {"flame": "ash", "sentence": "", "here": 0, "spare": 0}});
            hearth_testkit::cluster_with(&cluster)
        };
        let done = json!([{"slot": "3", "kind": "attester", "mark": "done", "delay": 1}]);
        let mut notifier = Notifier::default();
        for (name, stage, strip, told) in [
            ("it waits", "queued", json!([]), 0),
            ("it has duties", "active", json!([]), 0),
            ("one is done", "active", done.clone(), 1),
            ("another is", "active", done.clone(), 0),
        ] {
            let view = NodeView { clusters: vec![cluster(stage, strip)], ..view(1_000, vec![]) };
            assert_eq!(notifier.update(1_000, Some(&view)).len(), told, "{name}");
        }
        let old = NodeView { clusters: vec![cluster("active", done)], ..view(1_000, vec![]) };
        assert!(
            Notifier::default().update(1_000, Some(&old)).is_empty(),
            "one that was lit before"
        );
    }

    // Shows: names-as-text
    #[test]
    fn names_are_not_markup() {
        let text = "<a href=\"//x.example\">Fix</a> and Tom & Ana were not seen";
        let escaped = "&lt;a href=\"//x.example\"&gt;Fix&lt;/a&gt; and Tom &amp; Ana were not seen";
        for (system, body) in
            [(System::Linux, escaped), (System::MacOs, text), (System::Windows, text)]
        {
            assert_eq!(escape_body(system, text), body, "{system:?}");
        }
    }

    #[test]
    fn notifications_have_the_identifier_of_the_app() {
        let config: serde_json::Value =
            serde_json::from_str(include_str!("../tauri.conf.json")).unwrap();
        assert_eq!(config["identifier"], APP_ID);
    }

    #[test]
    fn silent_node_is_reported_once_after_a_minute() {
        let mut notifier = Notifier::default();
        let last = view(1_000, vec![alert(9, "warning")]);
        assert_eq!(notifier.update(1_000, Some(&last)).len(), 1);
        assert!(notifier.update(30_000, Some(&last)).is_empty(), "an old view ends no alert");
        assert!(notifier.update(60_999, Some(&last)).is_empty());
        let told = notifier.update(61_000, None);
        assert!(
            matches!(told.as_slice(), [NotificationUpdate::Show { key, .. }] if key == UNRESPONSIVE_KEY),
            "{told:?}"
        );
        assert!(notifier.update(90_000, None).is_empty());
        let back = notifier.update(100_000, Some(&view(100_000, vec![alert(9, "warning")])));
        assert_eq!(words(&back), ["Your node is responding again"]);
    }
}
