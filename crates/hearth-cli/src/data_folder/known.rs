//! Finds the user's nodes on this computer, so that a command can point to one that it wasn't
//! given.
//!
//! The process list is no help here, because a node hides its working directory and environment
//! even from its own user. So this looks in the usual places, and in two lists in the state
//! directory (Hearth's per-user directory outside the data directory).

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use hearth_api::client::open_socket;
use hearth_files::write::replace_private;
use hearth_home::folder::home_of;
use hearth_home::{DEMO_PREFIX, Installation};
use hearth_settings::Settings;
use hearth_types::system::System;

use super::contents::has_node;
use super::{DEFAULT, absolute};
use crate::accounts;
use crate::installation::state_folder;
use crate::service::block_on;

/// The state directory's list of the nodes that have started outside the app.
const STARTED: &str = "unattended";
/// The state directory's list of the nodes that were imported or restored, and may not have started
/// yet.
const CREATED: &str = "created-nodes";
const PROBE_TIMEOUT: Duration = Duration::from_secs(1);

#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) struct KnownNode {
    /// An absolute path.
    pub(crate) directory: PathBuf,
    pub(crate) is_running: bool,
}

/// The user's nodes other than the one in `directory`, the running ones first. Demos and practice
/// runs don't count.
pub(crate) fn other_nodes(directory: &Path) -> Vec<KnownNode> {
    let mut candidates = own_candidates();
    candidates.extend(accounts::users().iter().flat_map(|user| candidates_of_home(&user.home)));
    nodes_among(candidates, Some(directory))
}

/// Like [`other_nodes`], but doesn't look in other users' home directories.
pub(super) fn own_nodes(directory: &Path) -> Vec<KnownNode> {
    nodes_among(own_candidates(), Some(directory))
}

fn own_candidates() -> Vec<PathBuf> {
    let mut candidates = Vec::from_iter(user_default());
    candidates.extend(std::env::home_dir().iter().flat_map(|home| usual_places(home)));
    candidates.extend(listed_in(&state_folder()));
    candidates
}

/// The nodes of the user with this home directory, the running ones first.
pub(crate) fn nodes_of_home(home: &Path) -> Vec<KnownNode> {
    nodes_among(candidates_of_home(home), None)
}

/// The data directory of the service and the app. If root has no node there, this can be the
/// directory of the user who ran sudo.
pub(super) fn user_default() -> Option<PathBuf> {
    let variable =
        |name: &str| std::env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
    let own = System::THIS.folder_of_app(variable, std::env::home_dir());
    if own.as_deref().is_some_and(has_node) {
        return own;
    }

    let of_caller = accounts::caller().and_then(|caller| service_directory(&caller.home));
    of_caller.filter(|directory| has_node(directory)).or(own)
}

/// The service's data directory for the user with this home. It ignores the shell's environment
/// variables, as the service does.
pub(crate) fn service_directory(home: &Path) -> Option<PathBuf> {
    System::THIS.folder_of_app(|_| None, Some(home.to_owned()))
}

/// Records a node that hasn't started yet. Only hints depend on that, so a failure is ignored.
pub(crate) fn remember(directory: &Path) {
    if let Err(error) = add_to_list(&state_folder(), home_of(&absolute(directory))) {
        tracing::debug!(%error, "cannot record the new data directory");
    }
}

fn add_to_list(state: &Path, directory: &Path) -> std::io::Result<()> {
    let list = state.join(CREATED);
    let mut directories = BTreeSet::from_iter(read_list(&list));
    directories.insert(directory.to_owned());

    let text: String =
        directories.iter().map(|directory| format!("{}\n", directory.display())).collect();
    Installation::create_private_folder(Some(state))?;
    replace_private(&list, text.as_bytes())
}

fn candidates_of_home(home: &Path) -> Vec<PathBuf> {
    let mut candidates = usual_places(home);
    candidates.extend(listed_in(&home.join(System::THIS.state_folder().usual)));
    candidates
}

fn usual_places(home: &Path) -> Vec<PathBuf> {
    service_directory(home).into_iter().chain([home.join(DEFAULT)]).collect()
}

fn listed_in(state: &Path) -> Vec<PathBuf> {
    [STARTED, CREATED].iter().flat_map(|name| read_list(&state.join(name))).collect()
}

fn read_list(file: &Path) -> Vec<PathBuf> {
    // Root also reads other users' lists, and must not block if one of them is a named pipe.
    if !file.is_file() {
        return Vec::new();
    }
    std::fs::read_to_string(file).unwrap_or_default().lines().map(PathBuf::from).collect()
}

/// Keeps the candidates that hold a real node, without duplicates and without `except`. Running
/// nodes come first.
fn nodes_among(candidates: Vec<PathBuf>, except: Option<&Path>) -> Vec<KnownNode> {
    let mut seen = BTreeSet::from_iter(except.and_then(|directory| directory.canonicalize().ok()));
    let mut nodes = Vec::new();
    for directory in candidates {
        let Ok(real) = directory.canonicalize() else { continue };
        if seen.insert(real) && has_node(&directory) && !is_simulated(&directory) {
            nodes.push(KnownNode {
                is_running: is_running(&directory),
                directory: absolute(&directory),
            });
        }
    }

    nodes.sort_by_key(|node| !node.is_running);
    nodes
}

/// Whether the node belongs to a demo or a practice run.
pub(super) fn is_simulated(directory: &Path) -> bool {
    if directory.iter().any(|name| name.to_string_lossy().starts_with(DEMO_PREFIX)) {
        return true;
    }

    let Some(testnet) = Settings::load(directory).ok().and_then(|settings| settings.testnet) else {
        return false;
    };
    testnet.is_practice() || *testnet.fork_version.as_bytes() == hearth_demo::FORK_VERSION
}

/// Checks whether a node is running by connecting to its socket. Testing its lock instead could
/// keep a node from starting.
pub(super) fn is_running(directory: &Path) -> bool {
    let probe = async {
        matches!(tokio::time::timeout(PROBE_TIMEOUT, open_socket(directory)).await, Ok(Ok(_)))
    };
    // Use a separate thread, because the caller may already be inside an async runtime.
    std::thread::scope(|scope| matches!(scope.spawn(|| block_on(probe)).join(), Ok(Ok(true))))
}

#[cfg(test)]
mod tests {
    use hearth_api::local::Listener;
    use hearth_home::NodeStart;

    use super::*;
    use crate::data_folder::tests::directory_with;
    use crate::keychain::NoKeychain;

    #[tokio::test]
    async fn started_and_restored_nodes_are_found_and_running_ones_come_first() {
        let place = directory_with(&[
            "own/hearth.lock",
            "restored/cluster-lock.json",
            "running/hearth.lock",
            "hearth-demo-1/node0/hearth.lock",
        ]);
        let path = |name: &str| place.path().join(name);
        let state = path("state");
        for name in ["own", "running", "deleted", "hearth-demo-1/node0"] {
            let start = NodeStart {
                data_folder: &path(name),
                starts_after_sign_in: false,
                now_ms: 0,
                boot: "1".into(),
            };
            Installation::at(state.clone()).migrate_secret(&NoKeychain, &start).unwrap();
        }
        add_to_list(&state, &path("restored")).unwrap();
        let _node = Listener::bind(&path("running")).unwrap();

        let candidates = [vec![path("restored")], listed_in(&state)].concat();
        let expected = [
            KnownNode { directory: path("running"), is_running: true },
            KnownNode { directory: path("restored"), is_running: false },
        ];
        assert_eq!(nodes_among(candidates, Some(&path("own"))), expected);
        assert!(listed_in(&state).contains(&path("restored")));
    }
}
