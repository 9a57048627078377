//! Computes the tray's icon, tooltip and menu from the node's status snapshot (its *view*). No I/O.

use hearth_api::health::{HealthState, headline};
use hearth_api::updates::UpdateState;
use hearth_api::view::{NodeView, seen_at};
use hearth_text::text;

/// Action of a menu item.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) enum MenuAction {
    /// Opens the window at a route of the UI. An empty route keeps the current screen, and `stop`
    /// opens the dialog that stops the node.
    Open(String),
    /// Brings up the window, which is showing a practice run.
    Practice,
    /// Copies the state as a message for the other operators.
    Copy,
    /// Pauses notifications for an hour, or resumes them.
    Pause,
    /// Opens the dialog that stops the node. It belongs to the line that suggests a good time to
    /// restart.
    Restart,
    /// Ends the app. The node keeps running.
    Quit,
}

impl MenuAction {
    /// ID of the menu item, in the menu of the node with this ID.
    pub(crate) fn id(&self, node: u64) -> String {
        format!("{node} {}", self.name())
    }

    /// Node and action of the menu item with this ID.
    pub(crate) fn from_id(id: &str) -> Option<(u64, Self)> {
        let (node, name) = id.split_once(' ')?;
        Some((node.parse().ok()?, Self::from_name(name)?))
    }

    fn name(&self) -> String {
        match self {
            Self::Open(to) => format!("open {to}"),
            Self::Practice => "practice".into(),
            Self::Copy => "copy".into(),
            Self::Pause => "pause".into(),
            Self::Restart => "restart".into(),
            Self::Quit => "quit".into(),
        }
    }

    fn from_name(name: &str) -> Option<Self> {
        match name {
            "practice" => Some(Self::Practice),
            "copy" => Some(Self::Copy),
            "pause" => Some(Self::Pause),
            "restart" => Some(Self::Restart),
            "quit" => Some(Self::Quit),
            _ => name.strip_prefix("open ").map(|to| Self::Open(to.to_owned())),
        }
    }
}

/// Line of the menu.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) enum MenuLine {
    /// Menu item.
    Item(String, MenuAction),
    /// Submenu with the lines of one of several nodes.
    Node { id: u64, title: String, lines: Vec<Self> },
    /// Separator between two groups.
    Separator,
}

/// Shape of the tray icon.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Icon {
    /// The node's health.
    Health(HealthState),
    /// The app has no connection to the server, so it can't tell whether the node is signing.
    NoConnection,
}

/// What the tray shows at one moment. If two values are equal, there's no need to redraw.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) struct TrayModel {
    /// The ID of the node that the icon and the items outside any submenu belong to.
    pub(crate) node: u64,
    /// Shape of the icon.
    pub(crate) icon: Icon,
    /// The frame of the "working" animation, in quarter turns.
    pub(crate) spinner_frame: u8,
    /// Tooltip.
    pub(crate) tooltip: String,
    /// Lines of the menu.
    pub(crate) menu: Vec<MenuLine>,
}

/// Computes what the tray shows at `now_ms`. `paused` says whether notifications are paused.
pub(crate) fn model(view: Option<&NodeView>, now_ms: u64, paused: bool) -> TrayModel {
    let health = seen_at(view, now_ms);
    // Leave out the SSV committees in which this node only runs other people's validators.
    let clusters = Vec::from_iter(view.into_iter().flat_map(NodeView::without_customers));
    let is_known = health.state != HealthState::Unknown;
    // `health` only differs from the view's own if the view is out of date. Such a view's tasks and
    // updates aren't shown.
    let current_view = match view {
        Some(view) if health == view.health => Some(view),
        _ => None,
    };

    let has_headline = current_view.is_some() && (is_known || !clusters.is_empty());
    let state =
        if has_headline { headline(&health, clusters.is_empty()) } else { health.sentence.clone() };

    // The menu starts with the node's status.
    let mut menu = vec![MenuLine::Item(state.clone(), MenuAction::Open("/".into()))];
    menu.extend(current_view.and_then(first_task_line));
    if clusters.len() > 1 && is_known {
        menu.extend(clusters.iter().map(|cluster| {
            MenuLine::Item(
                text!("cluster.sentence", name = cluster.name, sentence = cluster.health.sentence),
                MenuAction::Open(format!("/clusters/{}", cluster.id)),
            )
        }));
    }
    menu.extend(current_view.and_then(update_line));

    // The actions follow.
    let pause = if paused { text!("tray.resume") } else { text!("tray.pause") };
    menu.extend([
        MenuLine::Separator,
        MenuLine::Item(pause, MenuAction::Pause),
        MenuLine::Item(text!("tray.copy"), MenuAction::Copy),
        MenuLine::Separator,
        MenuLine::Item(text!("tray.open"), MenuAction::Open(String::new())),
        MenuLine::Item(text!("tray.alerts"), MenuAction::Open("/alerts".into())),
        MenuLine::Item(text!("tray.settings"), MenuAction::Open("/settings/general".into())),
        MenuLine::Separator,
    ]);
    if is_known && let Some(advice) = view.and_then(|view| view.restart_advice(now_ms)) {
        menu.push(MenuLine::Item(advice.to_owned(), MenuAction::Restart));
    }
    menu.extend([
        MenuLine::Item(text!("tray.stop"), MenuAction::Open("stop".into())),
        MenuLine::Item(text!("tray.quit"), MenuAction::Quit),
    ]);

    // The "working" animation advances by a quarter turn every second.
    let turn = if health.state == HealthState::Working { (now_ms / 1_000 % 4) as u8 } else { 0 };
    let mut tooltip = text!("tray.tooltip", state);
    // Tooltips are short, so earnings only fit if there's a single cluster.
    if let [only] = clusters.as_slice()
        && is_known
        && !only.earnings.headline.is_empty()
    {
        tooltip = format!("{tooltip}\n{}", only.earnings.headline);
    }

    TrayModel { node: 0, icon: Icon::Health(health.state), spinner_frame: turn, tooltip, menu }
}

/// The menu line for the owner's first to-do item, which the Home screen shows in its banner. It's
/// left out if the status line already says the same.
fn first_task_line(view: &NodeView) -> Option<MenuLine> {
    let text = view.text_of(view.first_task()?);
    if text == view.health.sentence {
        return None;
    }
    Some(MenuLine::Item(text, MenuAction::Open("/".into())))
}

/// The menu line for a newer version that is waiting for the owner's decision.
fn update_line(view: &NodeView) -> Option<MenuLine> {
    let updates = &view.node.updates;
    let version = match &updates.state {
        UpdateState::Available => &updates.release.as_ref()?.version,
        UpdateState::Installed { version } => version,
        _ => return None,
    };
    Some(MenuLine::Item(text!("tray.update", version), MenuAction::Open("/about".into())))
}

/// Formats the node's status as a chat message for the other operators. It only contains what they
/// could see for themselves.
pub(crate) fn status_for_chat(view: Option<&NodeView>, now_ms: u64) -> String {
    let health = seen_at(view, now_ms);
    let view = match view {
        Some(view) if health.state != HealthState::Unknown => view,
        _ => return text!("chat.node", sentence = health.sentence),
    };

    let mut lines = Vec::new();
    for cluster in view.without_customers() {
        let offline: Vec<_> = cluster
            .seats
            .iter()
            .filter(|seat| seat.state == hearth_api::view::OperatorState::Offline)
            .map(hearth_api::view::OperatorStatus::called)
            .collect();
        let name = &cluster.name;
        let sentence = &cluster.health.sentence;
        if offline.is_empty() {
            lines.push(text!("cluster.sentence", name, sentence));
        } else {
            lines.push(text!("chat.offline", name, sentence, names = offline.join(", ")));
        }
    }

    if let Some(operator) = &view.node.ssv_operator {
        lines.push(operator.sentence.clone());
    }
    for alert in &view.alerts {
        if alert.recovering_since_ms.is_none() {
            lines.push(format!("- {}", view.title_of(alert)));
        }
    }
    lines.join("\n")
}

#[cfg(test)]
mod tests {
    use hearth_api::alerts::Alert;
    use hearth_api::restart::RestartTime;
    use hearth_api::updates::ReleaseView;
    use hearth_api::view::{NodeState, STALE_MS};
    use hearth_status::judge;
    use hearth_testkit::cluster_with;
    use serde_json::json;

    use super::*;

    /// View as a node publishes it. These of four operators are offline.
    fn view(offline: &[u64], clusters: usize) -> NodeView {
        let seat = |number: u64| {
            json!({"number": number, "nickname": (number == 2).then_some("Maya"), "me": number == 1,
                   "state": if offline.contains(&number) { "dark" } else { "here" }, "path": "direct", "dialled_in": false,
                   "rtt_ms": null, "last_seen_ms": null, "client": null, "version": null, "clock_offset_ms": null})
        };
        let health = json!({"flame": "ash", "sentence": "", "here": 0, "spare": 0});
        let cluster = |number: usize| {
            json!({"id": format!("0x{number:064x}"), "name": format!("Cluster {number}"), "stage": "active", "needed": 3,
                   "seats": (1..=4).map(seat).collect::<Vec<_>>(), "validators": 1, "next_duty": null, "strip": [],
                   "effectiveness": {"day": null, "week": null, "month": null}, "health": health})
        };
        let mut view = NodeView { at_ms: 1_000, ..NodeView::default() };
        view.node.state = NodeState::Running;
        view.clusters = (1..=clusters).map(|number| cluster_with(&cluster(number))).collect();
        judge(view).into_view()
    }

    fn first(model: &TrayModel) -> &str {
        match model.menu.first() {
            Some(MenuLine::Item(text, _)) => text,
            _ => panic!("the menu begins with the state"),
        }
    }

    #[test]
    fn first_line_and_icon_show_the_health() {
        for (name, view, now_ms, state, line) in [
            (
                "all online",
                Some(view(&[], 1)),
                1_000,
                HealthState::Healthy,
                "OK. 4 of 4 operators online.",
            ),
            (
                "one offline",
                Some(view(&[2], 1)),
                1_000,
                HealthState::Degraded,
                "Warning. 3 of 4 operators online, none to spare.",
            ),
            (
                "two offline",
                Some(view(&[2, 3], 1)),
                1_000,
                HealthState::NotSigning,
                "Not signing: 2 of 4 operators online, 3 needed.",
            ),
            ("no cluster", Some(view(&[], 0)), 1_000, HealthState::Unknown, "No cluster yet."),
            (
                "old",
                Some(view(&[], 1)),
                1_001 + STALE_MS,
                HealthState::Unknown,
                "Not connected to the Hearth node.",
            ),
            ("no node", None, 1_000, HealthState::Unknown, "Not connected to the Hearth node."),
        ] {
            let model = model(view.as_ref(), now_ms, false);
            assert_eq!((model.icon, first(&model)), (Icon::Health(state), line), "{name}");
            assert_eq!(model.tooltip, format!("Hearth: {line}"), "{name}");
        }
    }

    #[test]
    fn first_task_of_the_node_follows_the_state() {
        let task = MenuLine::Item("Back up.".into(), MenuAction::Open("/".into()));
        for (rank, now_ms, is_shown) in [
            ("warning", 1_000, true),
            ("question", 1_000, false),
            ("warning", 1_001 + STALE_MS, false),
        ] {
            let mut view = view(&[], 1);
            let tasks = json!([{"rank": rank, "text": "Back up.", "subject": {"kind": "backup"}}]);
            view.node.tasks = serde_json::from_value(tasks).unwrap();
            assert_eq!(
                model(Some(&view), now_ms, false).menu.get(1) == Some(&task),
                is_shown,
                "{rank} at {now_ms}"
            );
        }
    }

    #[test]
    fn tooltip_has_the_earnings_of_a_single_cluster() {
        let earns = |clusters| {
            let mut view = view(&[], clusters);
            for cluster in &mut view.clusters {
                cluster.earnings.headline = "32.0214 ETH, +0.016 this week".into();
            }
            view
        };
        for (clusters, now_ms, expected) in [
            (1, 1_000, "Hearth: OK. 4 of 4 operators online.\n32.0214 ETH, +0.016 this week"),
            (1, 1_001 + STALE_MS, "Hearth: Not connected to the Hearth node."),
            (2, 1_000, "Hearth: OK. Cluster 1: 4 of 4 operators online."),
        ] {
            assert_eq!(model(Some(&earns(clusters)), now_ms, false).tooltip, expected);
        }
    }

    #[test]
    fn good_time_for_a_restart_is_next_to_the_item_that_stops_the_node() {
        let sentence = "Good time to restart: now until 14:22.";
        let mut view = view(&[], 1);
        view.node.restart =
            Some(RestartTime { good: true, at_ms: 9_000, sentence: sentence.into() });
        for (now_ms, expected) in [(8_999, true), (9_000, false)] {
            let menu = model(Some(&view), now_ms, false).menu;
            let at = menu
                .iter()
                .position(|line| *line == MenuLine::Item(sentence.into(), MenuAction::Restart));
            let next = at.and_then(|at| menu.get(at + 1));
            let stops =
                matches!(next, Some(MenuLine::Item(_, MenuAction::Open(to))) if to == "stop");
            assert_eq!(stops, expected, "at {now_ms}");
        }
        assert_eq!(MenuAction::from_id(&MenuAction::Restart.id(7)), Some((7, MenuAction::Restart)));
    }

    #[test]
    fn outage_has_no_advice_on_restarts() {
        let mut view = view(&[2, 3], 1);
        view.node.restart =
            Some(RestartTime { good: false, at_ms: 9_000, sentence: "Restart later.".into() });
        let menu = model(Some(&view), 1_000, false).menu;
        assert!(
            !menu.iter().any(|line| matches!(line, MenuLine::Item(_, MenuAction::Restart))),
            "{menu:?}"
        );
    }

    #[test]
    fn each_of_several_clusters_has_its_own_line() {
        let model = model(Some(&view(&[2], 2)), 1_000, false);
        for line in &model.menu {
            if let MenuLine::Item(_, act) = line {
                assert_eq!(MenuAction::from_id(&act.id(7)), Some((7, act.clone())));
            }
        }
        let lines: Vec<_> = model
            .menu
            .iter()
            .filter_map(|line| match line {
                MenuLine::Item(text, MenuAction::Open(to)) if to.starts_with("/clusters/") => {
                    Some((text.as_str(), to.len()))
                }
                _ => None,
            })
            .collect();
        let expected =
            |number| format!("Cluster {number}: 3 of 4 operators online, none to spare.");
        assert_eq!(lines, [(expected(1).as_str(), 76), (expected(2).as_str(), 76)]);
    }

    #[test]
    fn newer_version_has_a_line_until_the_owner_decides() {
        let lines = |state| {
            let mut view = view(&[], 1);
            view.node.updates.state = state;
            view.node.updates.release =
                Some(ReleaseView { version: "0.2.0".into(), ..ReleaseView::default() });
            let about = |line: &&MenuLine| matches!(line, MenuLine::Item(_, MenuAction::Open(to)) if to == "/about");
            model(Some(&view), 1_000, false).menu.iter().filter(about).count()
        };
        for (state, expected) in [
            (UpdateState::Available, 1),
            (UpdateState::Installed { version: "0.2.0".into() }, 1),
            (UpdateState::Waiting { until_ms: None }, 0),
            (UpdateState::Skipped, 0),
        ] {
            assert_eq!(lines(state.clone()), expected, "{state:?}");
        }
    }

    #[test]
    fn only_the_rotation_changes_with_time() {
        let at = |now_ms| model(Some(&view(&[], 1)), now_ms, false);
        assert_eq!(at(1_000), at(1_000 + STALE_MS));
        let mut starting = view(&[], 1);
        starting.node.state = NodeState::Starting { waiting_for: "waiting".into() };
        let starting = judge(starting).into_view();
        let turns = [0, 1, 2, 3, 4]
            .map(|second| model(Some(&starting), 1_000 * second, false).spinner_frame);
        assert_eq!(turns, [0, 1, 2, 3, 0]);
    }

    #[test]
    fn message_for_others_lists_offline_operators_and_alerts() {
        let mut seen = view(&[2], 1);
        let alert = json!({"kind": {"code": "disk_low", "free_mib": 9, "full_in_days": null}, "cluster": null,
            "severity": "warning", "since_ms": 1, "recovering_since_ms": null, "resolved_ms": null,
            "title": "Only 9 MiB are free on the disk", "text": "", "action": null, "why": "", "rests": null});
        seen.alerts = vec![serde_json::from_value::<Alert>(alert).unwrap()];
        assert_eq!(
            status_for_chat(Some(&seen), 1_000),
            "Cluster 1: 3 of 4 operators online, none to spare. Offline: Maya.\n- Only 9 MiB are free on the disk"
        );
        assert_eq!(
            status_for_chat(None, 1_000),
            "My Hearth node: Not connected to the Hearth node."
        );
    }
}
