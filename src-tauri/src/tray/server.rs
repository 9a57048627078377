//! Tray of an app whose node runs on a server. Pure.

use hearth_api::health::HealthState;
use hearth_remote::{Phase, ProblemKind};
use hearth_text::text;

use super::model::{MenuAction, MenuLine, Model};

/// Names the connection as the reason for an unknown state, if it is that.
pub(super) fn with_server(mut model: Model, phase: &Phase) -> Model {
    let state = match phase {
        _ if model.state != HealthState::Unknown => return model,
        Phase::Connected => return model,
        Phase::Connecting => text!("tray.server.connecting"),
        Phase::Silent => text!("tray.server.unreachable"),
        Phase::Failed { problem } if problem.kind == ProblemKind::Unreachable => {
            text!("tray.server.unreachable")
        }
        Phase::Failed { .. } | Phase::Asking { .. } => text!("tray.server.signIn"),
    };
    model.tooltip = text!("tray.tooltip", state);
    if let Some(first) = model.menu.first_mut() {
        *first = MenuLine::Item(state, MenuAction::Open("/server".into()));
    }
    model
}

#[cfg(test)]
mod tests {
    use hearth_remote::Problem;

    use super::*;
    use crate::tray::model::model;

    #[test]
    fn unreachable_server_differs_from_a_node_that_is_down() {
        let failed = |kind| Phase::Failed { problem: Problem { kind, details: String::new() } };
        for (phase, tooltip) in [
            (Phase::Connected, "Hearth: Not connected to the Hearth node."),
            (failed(ProblemKind::Unreachable), "Hearth: Server unreachable."),
            (failed(ProblemKind::SignedOut), "Hearth: Sign in to your server…"),
        ] {
            assert_eq!(with_server(model(None, 0, false), &phase).tooltip, tooltip);
        }
    }
}
