//! Combines all of the owner's nodes into one tray, which shows the worst state among them. No I/O.

use hearth_api::health::HealthState;
use hearth_text::text;

use super::model::{Icon, MenuAction, MenuLine, TrayModel, model};
use super::server::with_server;
use crate::nodes::standing::{Observation, State};

/// Computes the tray for `nodes`, which include the local one. `paused` says whether notifications
/// are paused.
pub(super) fn combined(nodes: &[Observation], now_ms: u64, paused: bool) -> TrayModel {
    let state = |node: &Observation| node.standing(now_ms).state;
    let tray_of = |node: &Observation| {
        let mut tray = node_tray(node, now_ms, paused);
        if nodes.len() > 1 && state(node) == State::Setup {
            tray = calm(tray);
        }
        tray
    };

    // A local node that the owner has left for a server would only be noise.
    let is_left = |node: &Observation| {
        nodes.len() > 1 && node.server.is_none() && state(node) <= State::Stopped
    };
    let listed = Vec::from_iter(nodes.iter().filter(|node| !is_left(node)));
    // Of several equal states, `max_by_key` takes the last, so this takes the first.
    let Some(worst) = listed.iter().copied().rev().max_by_key(|node| state(node)) else {
        return node_tray(&Observation::default(), now_ms, paused);
    };

    let mut tray = tray_of(worst);
    if nodes.len() == 1 {
        return tray;
    }
    tray.tooltip = text!("tray.tooltip", state = with_name(worst, status_line(&tray)));
    if tray.icon == Icon::NoConnection {
        tray.tooltip = format!("{}\n{}", tray.tooltip, text!("tray.server.unknown"));
    }

    if listed.len() == 1 {
        if let Some(MenuLine::Item(status, _)) = tray.menu.first_mut() {
            *status = with_name(worst, status);
        }
        return tray;
    }

    // Each node gets a submenu, and the items that concern the app follow.
    let app_items = Vec::from_iter(tray.menu.iter().filter(|line| is_about_app(line)).cloned());
    tray.menu = listed.into_iter().map(|node| submenu(node, tray_of(node))).collect();
    tray.menu.push(MenuLine::Separator);
    tray.menu.extend(app_items);
    tray
}

/// Puts the node's name before a text.
pub(super) fn with_name(node: &Observation, text: &str) -> String {
    let name = node.server.clone().unwrap_or_else(|| text!("tray.node.local"));
    text!("tray.node.named", name, text)
}

/// The tray as it would be if this were the only node.
fn node_tray(node: &Observation, now_ms: u64, paused: bool) -> TrayModel {
    let mut tray = model(node.linked_view(), node.node_ms(now_ms), paused);
    tray.node = node.id;
    if let Some(name) = &node.server {
        for line in &mut tray.menu {
            if let MenuLine::Item(label, MenuAction::Open(to)) = line
                && to == "stop"
            {
                *label = text!("tray.server.stop", name);
            }
        }
    }

    if node.has_other_version {
        return with_other_version(tray);
    }
    match &node.link {
        Some(link) => with_server(tray, &link.phase),
        None => tray,
    }
}

/// Asks for attention, because the app can't read the status of a node of another version.
fn with_other_version(mut tray: TrayModel) -> TrayModel {
    let state = text!("tray.otherVersion");
    tray.icon = Icon::Health(HealthState::NeedsYou);
    tray.tooltip = text!("tray.tooltip", state);
    if let Some(MenuLine::Item(status, _)) = tray.menu.first_mut() {
        *status = state;
    }
    tray
}

/// Removes the alarm from a node that has no duties to miss yet.
fn calm(mut tray: TrayModel) -> TrayModel {
    if matches!(tray.icon, Icon::Health(HealthState::NotSigning | HealthState::Unknown)) {
        tray.icon = Icon::Health(HealthState::Unknown);
        if let Some(MenuLine::Item(status, _)) = tray.menu.first_mut() {
            *status = text!("tray.node.setup");
        }
    }
    tray
}

fn status_line(tray: &TrayModel) -> &str {
    match tray.menu.first() {
        Some(MenuLine::Item(status, _)) => status,
        _ => "",
    }
}

fn submenu(node: &Observation, tray: TrayModel) -> MenuLine {
    let title = with_name(node, status_line(&tray));
    let lines = tray.menu.into_iter().filter(|line| !is_about_app(line)).collect();
    MenuLine::Node { id: node.id, title, lines }
}

fn is_about_app(line: &MenuLine) -> bool {
    match line {
        MenuLine::Item(_, MenuAction::Open(to)) => to.is_empty(),
        MenuLine::Item(_, action) => matches!(action, MenuAction::Pause | MenuAction::Quit),
        MenuLine::Node { .. } | MenuLine::Separator => false,
    }
}

#[cfg(test)]
mod tests {
    use hearth_api::health::HealthState::{Degraded, Healthy, NotSigning, Unknown};
    use hearth_api::setup::{SetupStepKind, SetupStepState};
    use hearth_remote::ProblemKind;

    use super::*;
    use crate::nodes::standing::Absence;
    use crate::nodes::standing::tests::{at_step, failed, link, running};

    fn unused_local() -> Observation {
        Observation { absence: Some(Absence::Unused), ..Observation::default() }
    }

    fn healthy(id: u64, name: &str) -> Observation {
        Observation { id, ..running(Some(name), Healthy, "All online.") }
    }

    fn labels(menu: &[MenuLine]) -> Vec<&str> {
        menu.iter()
            .filter_map(|line| match line {
                MenuLine::Item(label, _) | MenuLine::Node { title: label, .. } => Some(&**label),
                MenuLine::Separator => None,
            })
            .collect()
    }

    #[test]
    fn icon_and_tooltip_belong_to_the_worst_node() {
        let lost = |kind| Observation { link: Some(link(failed(kind))), ..healthy(2, "attic") };
        for (attic, icon, tooltip) in [
            (healthy(2, "attic"), Icon::Health(Healthy), "office: OK. All online."),
            (
                at_step(SetupStepKind::Deposit, SetupStepState::Open),
                Icon::Health(Healthy),
                "office: OK. All online.",
            ),
            (
                running(Some("attic"), Degraded, "Low."),
                Icon::Health(Degraded),
                "attic: Warning. Low.",
            ),
            (running(Some("attic"), NotSigning, "Out."), Icon::Health(NotSigning), "attic: Out."),
            (lost(ProblemKind::Unreachable), Icon::NoConnection, "attic: Can't reach your server."),
            (lost(ProblemKind::SignedOut), Icon::NoConnection, "attic: Sign in to your server…"),
        ] {
            let tray = combined(&[unused_local(), healthy(1, "office"), attic], 0, false);
            let first_line = tray.tooltip.lines().next().unwrap();
            assert_eq!((tray.icon, first_line), (icon, format!("Hearth: {tooltip}").as_str()));
        }
    }

    #[test]
    fn node_of_another_version_asks_for_attention() {
        let local = Observation { has_other_version: true, ..Observation::default() };
        let server = Observation { view: None, has_other_version: true, ..healthy(2, "attic") };
        for nodes in [vec![local], vec![unused_local(), healthy(1, "office"), server]] {
            let tray = combined(&nodes, 0, false);
            assert_eq!(tray.icon, Icon::Health(HealthState::NeedsYou));
            assert!(tray.tooltip.contains("different versions"), "{}", tray.tooltip);
        }
    }

    #[test]
    fn only_server_is_not_red_during_its_setup() {
        let attic = at_step(SetupStepKind::Deposit, SetupStepState::Open);
        let tray = combined(&[unused_local(), attic], 0, false);
        assert_eq!(tray.icon, Icon::Health(Unknown));
        assert_eq!(tray.tooltip, "Hearth: attic: Setup isn't finished.");
    }

    #[test]
    fn only_server_keeps_the_flat_menu_and_is_named() {
        let tray = combined(&[unused_local(), healthy(7, "attic")], 0, false);
        assert_eq!(tray.node, 7);
        assert_eq!(labels(&tray.menu).first(), Some(&"attic: OK. All online."));
        assert!(labels(&tray.menu).contains(&"Stop node on attic…"));
    }

    #[test]
    fn each_of_several_nodes_has_its_own_actions() {
        let tray = combined(&[Observation::default(), healthy(7, "attic")], 0, false);
        assert_eq!(
            labels(&tray.menu),
            [
                "This computer: Not connected to the Hearth node.",
                "attic: OK. All online.",
                "Pause alerts for 1 hour",
                "Open Hearth",
                "Quit app (the node keeps running)",
            ]
        );

        let stops = tray.menu.iter().filter_map(|line| match line {
            MenuLine::Node { id, lines, .. } => Some((*id, *labels(lines).last()?)),
            _ => None,
        });
        assert_eq!(
            Vec::from_iter(stops),
            [(0, "Stop node on this computer…"), (7, "Stop node on attic…")]
        );
    }
}
