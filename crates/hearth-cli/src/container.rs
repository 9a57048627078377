//! Keeps a stopped node stopped in a container, whatever the container's restart policy is.
//!
//! A container that exits may be restarted, and the new process can't tell that from a start by its
//! owner. So in a container, every start counts as automatic, and the process of a stopped node
//! waits instead of exiting. That process is the node's *keeper*. The owner starts the node with a
//! second `hearth run` in the same container, which passes the request on to the keeper.
//!
//! The two meet at a file that the keeper holds locked. It's in the state directory, because the
//! data directory may be moved or replaced while the node is stopped.

use std::fs::{File, TryLockError};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context, ensure};
use hearth_home::Installation;
use hearth_home::folder::{CLUSTERS, OPERATOR, parent_data_directory};
use hearth_monitor::lifetime::{StopReason, stop_reason};
use hearth_text::text;

use crate::installation::{absolute, state_folder};
use crate::output;
use crate::service::{MAX_WAIT, block_on, has_options, responds};
use crate::signals::stop_requested;

/// How often the keeper looks for a request, and how often the owner's command repeats it.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// Whether this process runs in Hearth's image, or is the main process of another container.
pub(crate) fn is_detected() -> bool {
    std::env::var("HEARTH_KEPT_RUNNING_BY").is_ok_and(|by| by == "container")
        || std::process::id() == 1
}

/// Refuses if the state directory is an anonymous volume. `docker run --rm` deletes that, and with
/// it the key that opens any new key shares.
pub(crate) fn require_lasting_state() -> anyhow::Result<()> {
    let state = state_folder();
    let mounts = std::fs::read_to_string("/proc/self/mountinfo").unwrap_or_default();
    ensure!(
        !is_anonymous_volume(&mounts, &state),
        "{state} is an anonymous volume, so the key that opens the new key shares would be lost with \
         this container. Use a named volume, as in `-v hearth-state:{state}`, for the node too. If a \
         node has already used this one, its key shares need the key in it: stop the node, and copy \
         all of {state} into the named volume before you remove its container",
        state = state.display()
    );
    Ok(())
}

/// Docker and Podman name an anonymous volume with 64 hex digits.
fn is_anonymous_volume(mountinfo: &str, folder: &Path) -> bool {
    mountinfo.lines().any(|line| {
        let mut fields = line.split(' ').skip(3);
        let (Some(source), Some(target)) = (fields.next(), fields.next()) else { return false };
        let name = source.strip_suffix("/_data").and_then(|volume| volume.rsplit('/').next());
        Path::new(target) == folder
            && name.is_some_and(|it| it.len() == 64 && it.bytes().all(|c| c.is_ascii_hexdigit()))
    })
}

/// Whether a process in this container keeps the node in `folder`, running or stopped.
pub(crate) fn has_keeper(folder: &Path) -> bool {
    File::open(request_path(folder))
        .is_ok_and(|file| matches!(file.try_lock_shared(), Err(TryLockError::WouldBlock)))
}

/// Puts a changed cluster in place of the data directory, because a container always starts the same
/// directory.
pub(crate) struct Swap {
    folder: PathBuf,
    /// Where the old key shares are afterwards.
    pub(crate) archive: PathBuf,
}

impl Swap {
    /// Returns `None` if `folder` is one of a node's clusters, and not its data directory.
    pub(crate) fn new(folder: &Path, new_lock_hash: &str) -> Option<Self> {
        if parent_data_directory(folder).is_some() {
            return None;
        }
        let folder = absolute(folder);
        let mut archive = folder.clone().into_os_string();
        archive.push(format!("-replaced-by-{new_lock_hash:.10}"));
        Some(Self { folder, archive: archive.into() })
    }

    /// The command for the swap. It brings along the node's other clusters and its SSV operator.
    pub(crate) fn steps(&self, new: &Path) -> String {
        let [folder, archive, new] = [&*self.folder, &*self.archive, new].map(output::argument);
        let mut commands =
            vec![format!("mv -T {folder} {archive}"), format!("mv -T {new} {folder}")];
        let others = [(CLUSTERS, ""), (OPERATOR, ""), ("ssv-registry.sqlite", "*")];
        for (name, rest) in others.iter().filter(|(name, _)| self.folder.join(name).exists()) {
            commands.push(format!("mv {archive}/{name}{rest} {folder}"));
        }
        commands.push(format!("hearth run --data-dir {folder}"));
        format!(
            "Put the new cluster in place of the old one, and start the node. Run this in a shell in \
             the container, and then set up your notification channels again:\n  {}",
            commands.join(" && ")
        )
    }
}

/// This process's role as the keeper of a node.
pub(crate) struct Keeper {
    path: PathBuf,
    /// Locked for as long as this process lives. Any content is a request to start. Duties don't
    /// need this file, so an error only matters once the node has stopped.
    requests: io::Result<File>,
}

impl Keeper {
    pub(crate) fn new(folder: &Path) -> Self {
        let path = request_path(folder);
        let requests = Installation::create_private_folder(path.parent()).and_then(|()| {
            let file = File::create(&path)?;
            file.lock()?;
            Ok(file)
        });
        Self { path, requests }
    }

    /// Waits until the owner starts the node with `command`. Returns `false` if the container is
    /// stopped first.
    pub(crate) fn wait_for_start(&self, folder: &Path, command: &str) -> anyhow::Result<bool> {
        let failure =
            || format!("the node stays stopped, because {} is unusable", self.path.display());
        let requests = match &self.requests {
            Ok(file) => file,
            Err(error) => anyhow::bail!("{}: {error}", failure()),
        };
        // A request from before the stop must not undo it.
        requests.set_len(0).with_context(failure)?;

        let requested = async {
            let remedy = match stop_reason(folder) {
                Some(StopReason::Export) => text!("error.stopped.exported"),
                _ => format!("to start it, run this in the container: {command}"),
            };
            tracing::info!(%remedy, "node is stopped, container keeps running");
            while !requests.metadata().is_ok_and(|file| file.len() > 0) {
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        };
        Ok(block_on(async {
            tokio::select! {
                biased;
                () = stop_requested() => false,
                () = requested => true,
            }
        })?)
    }
}

impl Drop for Keeper {
    fn drop(&mut self) {
        let _harmless_if_left = std::fs::remove_file(&self.path);
    }
}

/// `hearth run` for a node that has a keeper: asks the keeper to start it, and waits until it
/// responds.
pub(crate) fn request_start(folder: &Path) -> anyhow::Result<ExitCode> {
    ensure!(
        !block_on(responds(folder))?,
        "the node is already running in this container. To check on it: hearth status"
    );
    // The keeper was found through the state directory, so it has the same one.
    let arguments = std::env::args_os().skip(2);
    ensure!(
        !has_options(arguments.filter(|word| !word.to_string_lossy().starts_with("--state-dir"))),
        "the container starts the node with its own options, so yours would be lost. Put them in \
         settings.toml or the Compose file, then run: hearth run"
    );
    if let Some(reason) = stop_reason(folder) {
        reason.warn_of_start();
    }

    // Repeat the request, because the keeper drops those that arrive while the node shuts down.
    let started = async {
        while !responds(folder).await {
            File::options().write(true).open(request_path(folder))?.write_all(b"start\n")?;
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        io::Result::Ok(())
    };
    block_on(async { tokio::time::timeout(MAX_WAIT, started).await })?
        .unwrap_or_else(|late| Err(late.into()))
        .context("the node didn't start. To see why, run this on the host: docker compose logs")?;

    output::line("The container is running your node again. To check on it: hearth status");
    Ok(ExitCode::SUCCESS)
}

/// The file for requests to the keeper of `folder`. Its name depends on the PID namespace, so that
/// a second container with the same volumes, as in a rolling update, never counts as the owner.
fn request_path(folder: &Path) -> PathBuf {
    let mut hasher = DefaultHasher::new();
    (std::fs::read_link("/proc/self/ns/pid").ok(), absolute(folder)).hash(&mut hasher);
    state_folder().join(format!("container-{:016x}.lock", hasher.finish()))
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[test]
    fn only_an_anonymous_volume_is_lost_with_its_container() {
        let is_anonymous = |name: &str, target: &str| {
            let line = format!("9 1 8:1 /var/lib/docker/volumes/{name}/_data {target} rw - ext4");
            is_anonymous_volume(&line, Path::new("/state"))
        };
        assert!(is_anonymous(&"3f".repeat(32), "/state"));
        assert!(!is_anonymous("hearth_state", "/state"));
        assert!(!is_anonymous(&"3f".repeat(32), "/data"));
    }

    #[test]
    fn swap_keeps_the_old_key_shares_apart_and_brings_the_other_clusters_along() {
        let volume = tempfile::tempdir().unwrap();
        let folder = volume.path().join("hearth");
        std::fs::create_dir_all(folder.join(CLUSTERS)).unwrap();

        let swap = Swap::new(&folder, "0x0123456789abcdef").unwrap();
        assert_eq!(swap.archive, volume.path().join("hearth-replaced-by-0x01234567"));
        let steps = swap.steps(&volume.path().join("new"));
        let steps = steps.replace(&format!("{}/", volume.path().display()), "");
        let expected = "mv -T hearth hearth-replaced-by-0x01234567 && mv -T new hearth && \
            mv hearth-replaced-by-0x01234567/clusters hearth && hearth run --data-dir hearth";
        assert!(steps.ends_with(expected), "{steps}");
    }
}
