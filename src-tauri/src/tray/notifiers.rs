//! Collects the desktop notifications of all of the owner's nodes. No I/O.

use std::collections::BTreeMap;

use super::nodes::with_name;
use crate::nodes::standing::{Absence, Observation, State};
use crate::notify::{NotificationUpdate, Notifier};

/// A [`Notifier`] for each node, so that no node can end, replace or crowd out another's alerts.
#[derive(Debug, Default)]
pub(super) struct Notifiers(BTreeMap<u64, Notifier>);

impl Notifiers {
    /// Returns the notifications for the current state of `nodes`. New alerts are held back until
    /// `paused_until_ms`.
    pub(super) fn update(
        &mut self,
        nodes: &[Observation],
        now_ms: u64,
        paused_until_ms: u64,
    ) -> Vec<NotificationUpdate> {
        let is_watched = |node: &&Observation| match node.absence {
            // A new server's node is silent until the owner has enabled its service.
            Some(Absence::NewServer) => false,
            Some(_) => node.standing(now_ms).state > State::Stopped,
            None => true,
        };
        let watched = Vec::from_iter(nodes.iter().filter(is_watched));
        self.0.retain(|id, _| watched.iter().any(|node| node.id == *id));

        let mut all = Vec::new();
        for node in watched {
            let notifier = self.0.entry(node.id).or_default();
            notifier.pause_until(paused_until_ms);
            notifier.set_other_version(node.has_other_version);
            let updates = match &node.link {
                Some(link) => notifier.update_remote(now_ms, node.view.as_deref(), link),
                None => notifier.update(now_ms, node.view.as_deref()),
            };

            for mut update in updates {
                let (NotificationUpdate::Show { key, title, .. }
                | NotificationUpdate::Resolved { key, title }) = &mut update;
                *key = format!("{} {key}", node.id);
                if nodes.iter().any(|node| node.server.is_some()) {
                    *title = with_name(node, title);
                }
                all.push(update);
            }
        }
        all
    }
}

#[cfg(test)]
mod tests {
    use hearth_remote::Phase;

    use super::*;
    use crate::nodes::standing::tests::link;

    /// The keys and titles of the notifications in two minutes without any view.
    fn during_silence(nodes: &[Observation]) -> Vec<String> {
        let mut notifiers = Notifiers::default();
        let updates = (0..120).flat_map(|second| notifiers.update(nodes, second * 1_000, 0));
        updates
            .map(|update| match update {
                NotificationUpdate::Show { key, title, .. }
                | NotificationUpdate::Resolved { key, title } => format!("{key} | {title}"),
            })
            .collect()
    }

    fn server(id: u64, name: &str, absence: Option<Absence>) -> Observation {
        let link = Some(link(Phase::Connected));
        Observation { id, server: Some(name.into()), link, absence, ..Observation::default() }
    }

    // Shows: separate-nodes
    #[test]
    fn each_node_has_its_own_notification_with_its_name() {
        assert_eq!(
            during_silence(&[Observation::default(), server(7, "attic", None)]),
            [
                "0 silence | This computer: Your Hearth node isn't responding",
                "7 silence | attic: Your Hearth node isn't responding",
            ]
        );
        assert_eq!(
            during_silence(&[Observation::default()]),
            ["0 silence | Your Hearth node isn't responding"]
        );
    }

    #[test]
    fn node_of_another_version_is_not_reported_as_silent() {
        let nodes = [Observation::default(), server(7, "attic", None)];
        assert_eq!(
            during_silence(&nodes.map(|node| Observation { has_other_version: true, ..node })),
            [
                "0 version | This computer: The app and your node are on different versions",
                "7 version | attic: The app and your node are on different versions",
            ]
        );
    }

    #[test]
    fn unused_local_node_and_new_server_may_be_silent() {
        let local = Observation { absence: Some(Absence::Unused), ..Observation::default() };
        assert!(during_silence(&[local, server(7, "attic", Some(Absence::NewServer))]).is_empty());
    }
}
