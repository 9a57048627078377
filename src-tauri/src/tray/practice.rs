//! Adds a practice run (a cluster on a simulated chain) to the tray and the notifications.
//! Everything from it is labeled as practice, and the real node always comes first. No I/O.

use hearth_api::health::HealthState;
use hearth_api::view::{NodeView, seen_at};
use hearth_text::text;

use super::model::{Icon, MenuAction, MenuLine, TrayModel};
use crate::notify::NotificationUpdate;

/// Adds a practice run's status to the real node's tray. The icon and the existing menu items still
/// belong to the real node.
pub(super) fn with_practice(
    mut real_tray: TrayModel,
    practice: Option<&NodeView>,
    now_ms: u64,
) -> TrayModel {
    let state = label_as_practice(&seen_at(practice, now_ms).sentence);
    // Tooltips are short, so only add the practice run if the real node has no status to show.
    if real_tray.icon == Icon::Health(HealthState::Unknown) {
        real_tray.tooltip = format!("{}\n{state}", real_tray.tooltip);
    }

    let status_line_count =
        real_tray.menu.iter().take_while(|line| **line != MenuLine::Separator).count();
    real_tray.menu.insert(status_line_count, MenuLine::Item(state, MenuAction::Practice));
    real_tray
}

/// Labels a notification as coming from a practice run. The result never replaces or closes a real
/// notification, and disappears automatically.
pub(super) fn label_practice_notification(note: NotificationUpdate) -> NotificationUpdate {
    let (key, title, text) = match note {
        NotificationUpdate::Show { key, title, body, .. } => (key, title, body),
        NotificationUpdate::Resolved { key, title } => (key, title, String::new()),
    };
    NotificationUpdate::Show {
        key: format!("practice {key}"),
        title: label_as_practice(&title),
        body: text!("demo.note", text).trim_end().to_owned(),
        stays: false,
    }
}

fn label_as_practice(text: &str) -> String {
    text!("demo.marked", text)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tray::model::model;

    #[test]
    fn outage_of_a_practice_adds_one_marked_line_and_changes_nothing_else() {
        let real_tray =
            TrayModel { icon: Icon::Health(HealthState::Healthy), ..model(None, 0, false) };
        let mut outage = NodeView::default();
        outage.health.state = HealthState::NotSigning;
        outage.health.sentence = "Not signing.".into();

        let mut both = with_practice(real_tray.clone(), Some(&outage), 0);
        assert_eq!(
            both.menu.remove(1),
            MenuLine::Item("Practice run: Not signing.".into(), MenuAction::Practice)
        );
        assert_eq!(both, real_tray);
    }

    #[test]
    fn each_notification_of_a_practice_is_marked_and_has_its_own_key() {
        for note in [
            NotificationUpdate::Show {
                key: "a".into(),
                title: "Not signing".into(),
                body: "Act now.".into(),
                stays: true,
            },
            NotificationUpdate::Resolved { key: "a".into(), title: "Not signing".into() },
        ] {
            let NotificationUpdate::Show { key, title, body, stays } =
                label_practice_notification(note)
            else {
                panic!("it closes nothing")
            };
            assert!(
                title.starts_with("Practice run: ") && body.starts_with("No real ETH"),
                "{title} {body}"
            );
            assert!(key != "a" && !stays);
        }
    }
}
