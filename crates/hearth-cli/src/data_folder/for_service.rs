//! Helps the user keep their node where the system service finds it.
//!
//! The service only runs one data directory, which isn't the default for a new node. So hints name
//! that directory, and a node that ended up elsewhere comes with the steps to move it.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

use hearth_files::state::CLIENTS;
use hearth_home::folder::{OPERATOR, cluster_folders};
use hearth_monitor::lifetime::{Service, StopReason, stop_reason};
use hearth_types::system::System;

use super::known::{is_running, is_simulated, own_nodes};
use super::{
    KnownNode, absolute, display_path, has_node, service_directory, start_command, status_command,
};
use crate::{container, output};

/// Whether this command has already printed the steps to move a node.
static MOVE_EXPLAINED: AtomicBool = AtomicBool::new(false);

/// The directory that the service runs. `None` in a container, which has no service, and whose
/// volume holds the default directory.
pub(super) fn service_folder() -> Option<PathBuf> {
    if container::is_detected() {
        return None;
    }
    service_directory(&std::env::home_dir()?)
}

/// A node that has keys, while the service's own node has none.
pub(crate) struct MisplacedNode {
    node: KnownNode,
    service_folder: PathBuf,
}

impl MisplacedNode {
    /// Looks for such a node, if `folder` is either its directory or the service's.
    pub(crate) fn find(folder: &Path) -> Option<Self> {
        let service_folder = service_folder()?;
        if has_keys(&service_folder) {
            return None;
        }

        let node = if is_same(folder, &service_folder) {
            // One that its owner has stopped may be a copy that has been replaced since.
            let nodes = own_nodes(folder).into_iter().filter(|node| should_run(&node.directory));
            nodes.min_by_key(|node| (!node.is_running, stop_reason(&node.directory).is_some()))?
        } else if should_run(folder) && has_node(&service_folder) && is_running(&service_folder) {
            KnownNode { directory: absolute(folder), is_running: is_running(folder) }
        } else {
            return None;
        };
        Some(Self { node, service_folder })
    }

    /// Says what's wrong, and how to move the node.
    pub(crate) async fn explain(&self) -> String {
        let problem = format!(
            "The service and the app use {}, which has no cluster. They won't start your node in \
             {}, even after a reboot.",
            display_path(&self.service_folder),
            display_path(&self.node.directory)
        );
        if MOVE_EXPLAINED.load(Ordering::Relaxed) {
            return problem;
        }

        let has_service = Service::for_current_user().await != Service::Missing;
        format!("{problem} {}", explain_move(&self.node, &self.service_folder, has_service))
    }
}

/// Warns if the service's node is empty while the user's keys are elsewhere.
pub(crate) async fn mention_misplaced_node(folder: &Path) {
    if let Some(misplaced) = MisplacedNode::find(folder) {
        output::warnings(&[misplaced.explain().await]);
    }
}

/// Like [`mention_misplaced_node`], for the log of a node that's starting.
pub(crate) fn log_misplaced_node(folder: &Path) {
    let Some(MisplacedNode { node, service_folder }) = MisplacedNode::find(folder) else { return };
    tracing::warn!(
        node = %node.directory.display(),
        service = %service_folder.display(),
        remedy = %format!("for the steps to move it, run: {}", status_command(folder)),
        "your cluster is not in the service's data directory"
    );
}

/// How to have the service run the node in `folder`, when the service is installed but runs another
/// directory.
pub(crate) fn hand_over_to_service(folder: &Path) -> String {
    let Some(service_folder) = service_folder() else {
        return "Start this node from your own service manager.".to_owned();
    };

    let installed = format!(
        "The service is installed, but it only runs the node in {}.",
        display_path(&service_folder)
    );
    if has_keys(&service_folder) {
        return format!(
            "{installed} That directory is in use, so start this node from your own service manager."
        );
    }

    MOVE_EXPLAINED.store(true, Ordering::Relaxed);
    let node = KnownNode { directory: absolute(folder), is_running: is_running(folder) };
    format!("{installed} {}", explain_move(&node, &service_folder, true))
}

/// The steps that move `node` to the service's directory. They never copy it, because two copies
/// could both sign, and they never delete anything.
fn explain_move(node: &KnownNode, target: &Path, has_service: bool) -> String {
    let from = output::argument(&node.directory);
    let to = output::argument(target);
    if target.join(CLIENTS).exists() {
        return "Don't replace that directory, because it runs your Ethereum clients. Start this \
                node from your own service manager instead."
            .to_owned();
    }

    let is_retired = !node.is_running && stop_reason(&node.directory).is_some();
    let caution = if node.is_running {
        "The service takes no command-line options, so first save yours as settings."
    } else if is_retired {
        "You stopped this node yourself. If its key shares are now in use elsewhere, leave it \
         stopped, or you could be slashed."
    } else {
        "First make sure that nothing else is running with its key shares, or you could be slashed."
    };
    // Elsewhere, the service would recreate its directory in the middle of the move.
    if System::THIS != System::Linux {
        return format!(
            "To move it there, turn off “Always on”, quit the app, and stop both nodes and any clients that they run. Then rename \
             {to}, and move {from} into its place. Don't copy it. {caution}"
        );
    }

    let has_clients = node.directory.join(CLIENTS).exists();
    let mut steps = Vec::new();

    // First stop everything that uses either directory.
    if has_clients {
        steps.push(format!("hearth clients stop --data-dir {from}"));
    }
    if node.is_running {
        steps.push(format!("hearth stop --data-dir {from}"));
    }
    if is_running(target) {
        steps.push(format!("hearth stop --data-dir {to}"));
    }
    if has_service && target.exists() {
        steps.extend(Service::stop_command());
    }

    if target.exists() {
        let mut unused = target.as_os_str().to_owned();
        unused.push(".unused");
        steps.push(format!("mv -T {to} {}", output::argument(&unused)));
    } else if let Some(parent) = target.parent().filter(|parent| !parent.exists()) {
        steps.push(format!("mkdir -p {}", output::argument(parent)));
    }
    // With -T, mv never puts one directory inside the other.
    steps.push(format!("mv -T {from} {to}"));

    let enable = if has_service { Service::Off.enable_command() } else { None };
    let start = enable.unwrap_or_else(|| start_command(target));
    steps.extend(has_clients.then(|| format!("hearth clients start --data-dir {to}")));
    if is_retired {
        steps.push("# Only if no other node has its key shares:".to_owned());
        steps.push(format!("# {start}"));
    } else {
        steps.push(start);
    }

    format!(
        "To move it there, run these commands one at a time. {caution}\n    {}",
        steps.join("\n    ")
    )
}

/// Whether a directory has a cluster or an SSV operator. An unreadable one may have.
fn has_keys(directory: &Path) -> bool {
    let has_cluster = match cluster_folders(directory) {
        Ok(clusters) => !clusters.is_empty(),
        Err(_) => directory.exists(),
    };
    has_cluster || directory.join(OPERATOR).exists()
}

/// Whether a directory holds a real node that's meant to sign. One whose key shares were exported
/// must never be recommended for a start.
fn should_run(directory: &Path) -> bool {
    has_keys(directory)
        && !is_simulated(directory)
        && stop_reason(directory) != Some(StopReason::Export)
}

fn is_same(one: &Path, other: &Path) -> bool {
    let real = |path: &Path| path.canonicalize().unwrap_or_else(|_| absolute(path));
    real(one) == real(other)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::data_folder::tests::directory_with;

    #[test]
    fn exported_or_empty_node_is_never_recommended() {
        let home = directory_with(&[
            "empty/hearth.lock",
            "cluster/cluster-lock.json",
            "exported/cluster-lock.json",
        ]);
        hearth_monitor::lifetime::record_export(&home.path().join("exported"));
        for (name, expected) in
            [("missing", false), ("empty", false), ("cluster", true), ("exported", false)]
        {
            assert_eq!(should_run(&home.path().join(name)), expected, "{name}");
        }
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn move_stops_both_nodes_first_and_ends_with_the_service() {
        let home = directory_with(&["old/cluster-lock.json", "service/hearth.lock"]);
        let node = KnownNode { directory: home.path().join("old"), is_running: true };
        let text = explain_move(&node, &home.path().join("service"), true);
        let text = text.replace(&home.path().display().to_string(), "~");

        let expected = [
            "hearth stop --data-dir ~/old",
            "sudo systemctl stop hearth@",
            "mv -T ~/service ~/service.unused",
            "mv -T ~/old ~/service",
            "hearth prepare-service && sudo systemctl enable --now hearth@",
        ];
        let steps = Vec::from_iter(text.lines().skip(1).map(str::trim));
        assert_eq!(steps.len(), expected.len(), "{text}");
        assert!(steps.iter().zip(expected).all(|(step, start)| step.starts_with(start)), "{text}");
    }

    #[test]
    fn move_neither_starts_a_node_that_was_stopped_nor_sets_clients_aside() {
        let home = directory_with(&["old/cluster-lock.json", "with-clients/clients.json"]);
        let node = KnownNode { directory: home.path().join("old"), is_running: false };
        let text = explain_move(&node, &home.path().join("with-clients"), true);
        assert!(text.starts_with("Don't replace that directory"), "{text}");

        hearth_monitor::lifetime::record_export(&node.directory);
        let text = explain_move(&node, &home.path().join("service"), true);
        let starts = |line: &str| line.contains("enable --now") && !line.trim().starts_with('#');
        assert!(text.contains("leave it stopped") && !text.lines().any(starts), "{text}");
    }
}
