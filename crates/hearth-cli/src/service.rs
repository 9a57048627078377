//! Decides whether `hearth run` runs the node in this process or leaves it to the "Always on"
//! system service, and whether starting it overrides an earlier stop.
//!
//! A node that the user has stopped stays stopped until they start it again. An *automatic* start,
//! such as at boot or when the app opens, doesn't count. `docs/adr/0006-always-on-service.md` has
//! the rules.

use std::ffi::OsString;
use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;

use anyhow::Context;
use hearth_api::client::Client;
use hearth_api::error::ErrorCode;
use hearth_api::message::Role;
use hearth_api::view::Mode;
use hearth_monitor::lifetime::{Service, Unit, lift_stop, stop_reason};
use tokio::runtime::Builder;

use crate::installation::installation;
use crate::keychain::place_secret;
use crate::output;

/// How long to wait for the service's node to respond. On Windows, the scheduled task pauses for a
/// minute after a failure.
pub(crate) const MAX_WAIT: Duration = Duration::from_secs(75);
/// The time between two requests to start the service. The system ignores one while the service is
/// still shutting down.
const START_RETRY_INTERVAL: Duration = Duration::from_secs(2);

/// How a node is started in this process.
#[derive(Clone, Copy)]
pub(crate) struct Start {
    /// Whether the start wasn't requested by the user, so that a stopped node stays stopped.
    pub(crate) is_automatic: bool,
    /// Whether the node only ever starts after its user has signed in.
    pub(crate) is_signed_in: bool,
}

/// Decides how to start the node. Returns `None` if this process shouldn't run it, because it stays
/// stopped or is left to the service.
///
/// If the service is on, this may also move the installation's secret, and start the service.
pub(crate) fn prepare_start(
    folder: &Path,
    mode: Mode,
    is_automatic: bool,
) -> anyhow::Result<Option<Start>> {
    // This process is the service. Only a command such as `systemctl start` overrides a stop.
    if mode == Mode::AlwaysOn {
        let is_by_owner = match Unit::for_this_node(mode) {
            Some(unit) if stop_reason(folder).is_some() => block_on(unit.is_started_by_command())?,
            _ => false,
        };
        return Ok(Some(Start { is_automatic: !is_by_owner, is_signed_in: false }));
    }

    // Check this now, before the keychain can ask for a password. The node checks it again once it
    // has locked the data directory.
    if is_automatic && stop_reason(folder).is_some() {
        tracing::info!("owner stopped the node, not starting");
        return Ok(None);
    }

    let service = block_on(Service::for_data_folder(folder))?;
    let is_of_app = mode == Mode::WhileSignedIn;
    let here = Start { is_automatic, is_signed_in: is_of_app && !service.may_be_on() };
    // If a node is already running, carry on, so that the start fails with the usual message.
    if service != Service::On || block_on(responds(folder))? {
        return Ok(Some(here));
    }

    // From here on, the service should run the node. It can't open the keychain, which may have the
    // only copy of the secret.
    place_secret(&installation(), folder, false);

    // Any request to systemd counts as the user's, so an automatic one would undo their
    // `systemctl stop`.
    if is_automatic && cfg!(target_os = "linux") {
        return Ok(None);
    }

    let started = if is_of_app || !has_options(std::env::args_os().skip(2)) {
        if !is_automatic {
            lift_stop(folder).with_context(|| {
                format!("couldn't start the stopped node in {}", folder.display())
            })?;
        }
        block_on(start_service(folder))?
    } else {
        Err("the service doesn't accept command-line options. Put them in settings.toml".to_owned())
    };

    if let Err(reason) = started {
        tracing::warn!(%reason, "running without the always-on service");
        return Ok(Some(here));
    }

    output::line(
        "\"Always on\" is enabled, so the service is running your node. To check on it: hearth status",
    );
    Ok(None)
}

/// `hearth service-state`: prints the state of the user's service.
pub(crate) fn print_state() -> anyhow::Result<ExitCode> {
    output::line(match block_on(Service::for_current_user())? {
        Service::On => "on",
        Service::Off => "off",
        Service::Missing | Service::OtherDirectory => "missing",
        Service::Unknown => "unknown",
    });
    Ok(ExitCode::SUCCESS)
}

/// Starts the service, and waits until its node responds or the user has stopped it again. Fails
/// after [`MAX_WAIT`].
pub(crate) async fn start_service(folder: &Path) -> Result<(), String> {
    let started = async {
        while !responds(folder).await && stop_reason(folder).is_none() {
            Service::request_start().await.map_err(|error| error.to_string())?;
            tokio::time::sleep(START_RETRY_INTERVAL).await;
        }
        Ok(())
    };
    let late = |_| Err("the service did not start in time".to_owned());
    tokio::time::timeout(MAX_WAIT, started).await.unwrap_or_else(late)
}

/// Whether a node is running in this directory. Any error other than `NotRunning` counts as yes.
pub(crate) async fn responds(folder: &Path) -> bool {
    !Client::connect(folder, Role::Cli)
        .await
        .is_err_and(|error| error.code == ErrorCode::NotRunning)
}

/// Whether the arguments of `hearth run` include an option that would be lost if the service ran
/// the node.
pub(crate) fn has_options(mut arguments: impl Iterator<Item = OsString>) -> bool {
    arguments.any(|argument| {
        let argument = argument.to_string_lossy();
        let name = argument.split('=').next().unwrap_or_default();
        name.starts_with('-') && !["--data-dir", "--wait-for-cluster"].contains(&name)
    })
}

/// Runs a future on a temporary runtime, without waiting for the threads that it leaves behind. On
/// Windows, such a thread keeps reading a tool's output for as long as any process has the pipe
/// open, even after a timeout.
pub(crate) fn block_on<T>(request: impl Future<Output = T>) -> std::io::Result<T> {
    let runtime = Builder::new_current_thread().enable_all().build()?;
    let reply = runtime.block_on(request);
    runtime.shutdown_background();
    Ok(reply)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn request_ends_while_a_thread_still_reads() {
        let (pipe, reader) = std::sync::mpsc::sync_channel::<()>(0);
        let request = async {
            tokio::task::spawn_blocking(move || reader.iter().count());
            pipe.send(()).unwrap();
        };
        block_on(request).unwrap();
        assert_eq!(pipe.send(()), Ok(()));
    }

    #[test]
    fn option_that_the_service_would_lose_is_noticed() {
        for (arguments, expected) in [
            ("", false),
            ("--wait-for-cluster --data-dir hearth", false),
            ("--data-dir=hearth", false),
            ("--data-dir hearth --builders", true),
            ("--beacon-node=http://127.0.0.1:5052", true),
        ] {
            assert_eq!(
                has_options(arguments.split(' ').map(OsString::from)),
                expected,
                "{arguments}"
            );
        }
    }
}
