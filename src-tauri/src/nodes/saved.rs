//! Reads and writes the list of nodes in the app's data folder.

use std::io::{self, ErrorKind};
use std::path::Path;

use hearth_files::write::replace_private;
use hearth_remote::Destination;
use serde::{Deserialize, Serialize};

const LIST_FILE: &str = "nodes.json";
/// Names the server that the window shows, and is empty for the local node. Earlier versions only
/// have this file.
const SHOWN_FILE: &str = "server.txt";

#[derive(Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub(super) struct Saved {
    pub(super) servers: Vec<SavedServer>,
    /// Whether the app must not start the local node automatically.
    pub(super) holds_local: bool,
}

#[derive(Debug, Deserialize, Eq, PartialEq, Serialize)]
pub(super) struct SavedServer {
    pub(super) destination: String,
}

impl Saved {
    /// Returns the list, and the server that was shown last.
    pub(super) fn read(folder: &Path) -> (Self, Option<Destination>) {
        // A damaged file may have said that the local node's keys have moved.
        let damaged = || Self { servers: Vec::new(), holds_local: true };
        let mut saved = match std::fs::read(folder.join(LIST_FILE)) {
            Ok(json) => serde_json::from_slice(&json).unwrap_or_else(|_| damaged()),
            Err(error) if error.kind() == ErrorKind::NotFound => Self::default(),
            Err(_) => damaged(),
        };

        let name = std::fs::read_to_string(folder.join(SHOWN_FILE)).unwrap_or_default();
        let shown = name.parse::<Destination>().ok();
        if let Some(destination) = shown.as_ref().map(Destination::to_string)
            && !saved.servers.iter().any(|server| server.destination == destination)
        {
            // An earlier version saved this server, and never started the local node beside it.
            saved.servers.push(SavedServer { destination });
            saved.holds_local = true;
        }
        (saved, shown)
    }

    pub(super) fn write(&self, folder: &Path, shown: Option<&str>) -> io::Result<()> {
        std::fs::create_dir_all(folder)?;
        replace_private(&folder.join(LIST_FILE), &serde_json::to_vec(self)?)?;
        replace_private(&folder.join(SHOWN_FILE), shown.unwrap_or_default().as_bytes())
    }

    /// Whether this or an earlier version has ever saved a server.
    pub(super) fn exists(folder: &Path) -> bool {
        folder.join(SHOWN_FILE).exists()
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

        let expected = Saved { servers: vec![server(recorded)], holds_local: true };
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
    fn earlier_version_finds_the_shown_server() {
        let folder = tempfile::tempdir().unwrap();
        let servers = vec![server("attic"), server("office")];
        let saved = Saved { servers, holds_local: false };
        saved.write(folder.path(), Some("office")).unwrap();

        let read = |name| std::fs::read_to_string(folder.path().join(name)).unwrap();
        assert_eq!(read("server.txt"), "office");
        assert_eq!(
            read("nodes.json"),
            r#"{"servers":[{"destination":"attic"},{"destination":"office"}],"holds_local":false}"#
        );
        assert_eq!(Saved::read(folder.path()), (saved, "office".parse().ok()));
    }
}
