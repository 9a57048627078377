//! Adjusts the tray when the node runs on a server and the connection to it is down. No I/O.

use hearth_api::health::HealthState;
use hearth_remote::{Phase, ProblemKind};
use hearth_text::text;

use super::model::{Icon, MenuAction, MenuLine, TrayModel};

/// If the node's health is unknown because of the connection to its server, shows the state of that
/// connection instead.
pub(super) fn with_server(mut model: TrayModel, phase: &Phase) -> TrayModel {
    if model.icon != Icon::Health(HealthState::Unknown) {
        return model;
    }

    let reason = match phase {
        Phase::Connected => return model,
        Phase::Connecting => text!("tray.server.connecting"),
        Phase::Silent => text!("tray.server.unreachable"),
        Phase::Failed { problem } if problem.kind == ProblemKind::Unreachable => {
            text!("tray.server.unreachable")
        }
        Phase::Failed { .. } | Phase::Asking { .. } => text!("tray.server.signIn"),
    };
    model.tooltip = text!("tray.tooltip", state = reason);
    if let Some(first) = model.menu.first_mut() {
        *first = MenuLine::Item(reason, MenuAction::Open("/server".into()));
    }

    // Every start of the app passes through this phase, so it's no reason for a warning.
    if *phase == Phase::Connecting {
        return model;
    }

    let consequence = text!("tray.server.unknown");
    model.icon = Icon::NoConnection;
    model.tooltip = format!("{}\n{consequence}", model.tooltip);
    model.menu.insert(1, MenuLine::Item(consequence, MenuAction::Open("/".into())));
    model
}

#[cfg(test)]
mod tests {
    use hearth_remote::Problem;

    use super::*;
    use crate::tray::model::model;

    fn failed(kind: ProblemKind) -> Phase {
        Phase::Failed { problem: Problem { kind, details: String::new() } }
    }

    #[test]
    fn lost_server_has_its_own_icon_and_says_that_signing_is_unknown() {
        let unknown = "Hearth can't tell whether your node is signing.";
        for (phase, reason) in [
            (failed(ProblemKind::Unreachable), "Can't reach your server."),
            (Phase::Silent, "Can't reach your server."),
            (failed(ProblemKind::SignedOut), "Sign in to your server…"),
        ] {
            let tray = with_server(model(None, 0, false), &phase);

            assert_eq!(tray.icon, Icon::NoConnection, "{phase:?}");
            assert_eq!(tray.tooltip, format!("Hearth: {reason}\n{unknown}"));
            assert_eq!(
                tray.menu.get(1),
                Some(&MenuLine::Item(unknown.into(), MenuAction::Open("/".into())))
            );
        }
    }

    #[test]
    fn node_that_is_down_is_not_blamed_on_the_connection() {
        let without_node = model(None, 0, false);
        assert_eq!(with_server(without_node.clone(), &Phase::Connected), without_node);
    }

    #[test]
    fn connecting_is_not_a_warning() {
        let tray = with_server(model(None, 0, false), &Phase::Connecting);

        assert_eq!(tray.icon, Icon::Health(HealthState::Unknown));
        assert_eq!(tray.tooltip, "Hearth: Connecting to your server…");
    }

    #[test]
    fn last_view_outlives_a_late_ping() {
        let healthy =
            TrayModel { icon: Icon::Health(HealthState::Healthy), ..model(None, 0, false) };
        assert_eq!(with_server(healthy.clone(), &Phase::Silent), healthy);
    }
}
