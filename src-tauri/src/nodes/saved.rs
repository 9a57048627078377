//! Reads and writes the list of nodes in the app's data folder.

use std::io::{self, ErrorKind};
use std::path::Path;

use hearth_files::write::replace_private;
use hearth_remote::Destination;
use serde::{Deserialize, Serialize};

const LIST_FILE: &str = "nodes.json";
/// Named the shown server up to version 0.3.0. Before that version, it was the only file.
const EARLIER_FILE: &str = "server.txt";

#[derive(Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub(super) struct Saved {
    pub(super) servers: Vec<SavedServer>,
    /// Whether the app must not start the local node automatically.
    pub(super) holds_local: bool,
    /// The server that the app shows, which is empty for the local node. `None` in a list that an
    /// earlier version wrote.
    pub(super) shown: Option<String>,
}

#[derive(Debug, Deserialize, Eq, PartialEq, Serialize)]
pub(super) struct SavedServer {
    pub(super) destination: String,
}

impl Saved {
    /// Returns the list, and the server that was shown last.
    pub(super) fn read(folder: &Path) -> (Self, Option<Destination>) {
        // A damaged file may have said that the local node's keys have moved.
        let damaged = || Self { holds_local: true, ..Self::default() };
        let mut saved = match std::fs::read(folder.join(LIST_FILE)) {
            Ok(json) => serde_json::from_slice(&json).unwrap_or_else(|_| damaged()),
            Err(error) if error.kind() == ErrorKind::NotFound => Self::default(),
            Err(_) => damaged(),
        };

        if saved.shown.is_none() {
            saved.migrate_shown_server(folder);
        }
        let shown = saved.shown.as_deref().and_then(|name| name.parse().ok());
        (saved, shown)
    }

    pub(super) fn write(&self, folder: &Path) -> io::Result<()> {
        std::fs::create_dir_all(folder)?;
        replace_private(&folder.join(LIST_FILE), &serde_json::to_vec(self)?)
    }

    /// Whether this or an earlier version has ever saved a server.
    pub(super) fn exists(folder: &Path) -> bool {
        [LIST_FILE, EARLIER_FILE].iter().any(|name| folder.join(name).exists())
    }

    /// Takes the shown server from an earlier version's file.
    fn migrate_shown_server(&mut self, folder: &Path) {
        let name = std::fs::read_to_string(folder.join(EARLIER_FILE)).unwrap_or_default();
        let Ok(destination) = name.parse::<Destination>() else { return };
        let destination = destination.to_string();

        if !self.servers.iter().any(|server| server.destination == destination) {
            // An earlier version saved this server, and never started the local node beside it.
            self.servers.push(SavedServer { destination: destination.clone() });
            self.holds_local = true;
        }
        self.shown = Some(destination);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn server(destination: &str) -> SavedServer {
        SavedServer { destination: destination.into() }
    }

    // Shows: moved-keys
    #[test]
    fn server_of_an_earlier_version_is_shown_and_the_local_node_stays_stopped() {
        let folder = tempfile::tempdir().unwrap();
        let recorded = "sam@node.example:2222";
        std::fs::write(folder.path().join("server.txt"), recorded).unwrap();

        let shown = Some(recorded.to_owned());
        let expected = Saved { servers: vec![server(recorded)], holds_local: true, shown };
        assert_eq!(Saved::read(folder.path()), (expected, recorded.parse().ok()));
    }

    #[test]
    fn local_node_starts_without_a_server_but_not_with_a_damaged_list() {
        let folder = tempfile::tempdir().unwrap();
        assert_eq!(Saved::read(folder.path()), (Saved::default(), None));

        std::fs::write(folder.path().join("server.txt"), "").unwrap();
        assert_eq!(Saved::read(folder.path()), (Saved::default(), None));

        std::fs::write(folder.path().join("nodes.json"), "{").unwrap();
        assert!(Saved::read(folder.path()).0.holds_local);
    }

    #[test]
    fn server_is_no_longer_new_after_a_restart() {
        let folder = tempfile::tempdir().unwrap();
        let recorded = r#"{"servers":[{"destination":"attic","is_new":true}],"holds_local":false}"#;
        std::fs::write(folder.path().join("nodes.json"), recorded).unwrap();
        assert_eq!(Saved::read(folder.path()).0.servers, [server("attic")]);
    }

    #[test]
    fn saved_list_replaces_the_file_of_an_earlier_version() {
        for shown in ["office", ""] {
            let folder = tempfile::tempdir().unwrap();
            let servers = vec![server("attic"), server("office")];
            let saved = Saved { servers, holds_local: false, shown: Some(shown.into()) };
            saved.write(folder.path()).unwrap();
            assert!(Saved::exists(folder.path()));

            std::fs::write(folder.path().join("server.txt"), "removed").unwrap();
            assert_eq!(Saved::read(folder.path()), (saved, shown.parse().ok()));
        }
    }
}
