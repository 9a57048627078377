//! Turns *Always on* on and off. Always on is the system service that starts the node at boot,
//! before anyone signs in. Without it, the app starts the node.
//!
//! Changing the service needs administrator rights, so the system prompts the node's owner for
//! them. Only the system's own programs run with those rights, plus the package's helper on Linux.
//! They can turn the service on or off, and nothing else.

use std::ffi::OsString;
use std::fmt::Display;
use std::io::ErrorKind;
use std::path::Path;
use std::process::{Output, Stdio};
use std::time::Duration;

use hearth_api::client::Client;
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::message::Role;
use hearth_remote::Service;
use hearth_text::text;
use hearth_types::system::System;
use tokio::process::Command;
use tokio::time::sleep;

use crate::launch::{Launcher, StartCause};
use crate::nodes::local_node::is_down_with_keys;
use crate::program::windowless_command;

/// The helper that the Linux package installs. pkexec runs it as root.
const LINUX_HELPER: &str = "/usr/lib/hearth/always-on";
/// The shell script that installs or removes the service on macOS.
const MACOS_SCRIPT: &str = include_str!("../../installers/macos/always-on.sh");
/// The exit codes of pkexec and of the Windows script when the owner doesn't grant the rights.
const DENIED_EXIT_CODES: [i32; 2] = [126, 127];
/// How many seconds to wait for the service's node to exit after the service is turned off.
const SERVICE_STOP_TIMEOUT_S: u32 = 60;

/// Builds the command line that turns the service on or off. `program` is the `hearth` binary.
fn service_command(system: System, on: bool, program: &Path) -> Vec<OsString> {
    let action = if on { "install" } else { "remove" };
    match system {
        System::Linux => ["pkexec", LINUX_HELPER, action].map(OsString::from).to_vec(),
        System::MacOs => vec!["osascript".into(), "-e".into(), elevated_applescript(action).into()],
        System::Windows => {
            let mut words = ["powershell.exe", "-NoProfile", "-ExecutionPolicy", "Bypass", "-File"]
                .map(OsString::from)
                .to_vec();
            words.push(program.with_file_name("always-on.ps1").into_os_string());
            words.push(action.into());
            words
        }
    }
}

/// Whether the command failed because the owner didn't grant administrator rights.
fn is_denied(system: System, code: Option<i32>, errors: &str) -> bool {
    match system {
        // AppleScript's error number for "User canceled".
        System::MacOs => errors.contains("(-128)"),
        System::Linux | System::Windows => {
            code.is_some_and(|code| DENIED_EXIT_CODES.contains(&code))
        }
    }
}

/// Builds the AppleScript that runs [`MACOS_SCRIPT`] as root, with `action` as its argument.
fn elevated_applescript(action: &str) -> String {
    let quoted = |text: &str| text.replace('\\', "\\\\").replace('"', "\\\"");
    let script = quoted(&format!("set -- {action}\n{MACOS_SCRIPT}"));
    let prompt = quoted(&text!("alwaysOn.prompt"));
    format!("do shell script \"{script}\" with prompt \"{prompt}\" with administrator privileges")
}

/// Turns the service on or off if `wanted` is given, and returns the service's current state.
/// `is_held` says whether the app [holds](crate::nodes::local_node) the node.
pub(crate) async fn always_on(
    wanted: Option<bool>,
    launcher: &Launcher,
    is_held: bool,
) -> Result<Service, UiError> {
    if let Some(on) = wanted {
        set_service(System::THIS, on, launcher, is_held).await?;
    }

    Ok(launcher.service().await.unwrap_or(Service::Missing))
}

impl Launcher {
    /// The state of the service, or `None` if the `hearth` binary doesn't tell.
    pub(crate) async fn service(&self) -> Option<Service> {
        let output = run(&[self.program().into(), "service-state".into()]).await.ok()?;
        match output.stdout.trim_ascii() {
            b"on" => Some(Service::On),
            b"off" => Some(Service::Off),
            b"missing" => Some(Service::Missing),
            _ => None,
        }
    }
}

/// Whether the node is down with keys that may be in use on a server or in another client.
async fn must_stay_off(launcher: &Launcher, is_held: bool) -> bool {
    let may_have_moved = is_held || launcher.stop_reason().await == Some("export");
    may_have_moved && is_down_with_keys(launcher).await
}

async fn set_service(
    system: System,
    on: bool,
    launcher: &Launcher,
    is_held: bool,
) -> Result<(), UiError> {
    if on {
        // Turning the service on counts as the owner's start, which overrides any stop reason.
        if must_stay_off(launcher, is_held).await {
            return Err(UiError {
                message: text!("alwaysOn.movedKeys.message"),
                remedy: text!("alwaysOn.movedKeys.remedy"),
                ..UiError::new(ErrorCode::NotAllowed, None)
            });
        }
        prepare_secrets_for_boot(launcher).await?;
    }

    let output = run(&service_command(system, on, launcher.program()))
        .await
        .map_err(|error| failed(&error))?;
    let errors = String::from_utf8_lossy(&output.stderr);
    if is_denied(system, output.status.code(), &errors) {
        return Err(UiError {
            message: text!("alwaysOn.denied.message"),
            remedy: text!("alwaysOn.denied.remedy"),
            ..UiError::new(ErrorCode::NotAllowed, None)
        });
    }

    if !output.status.success() {
        // The command may have stopped the app's node before it failed. If no node is running right
        // now, start one again.
        start_node_once_free(launcher, 0, is_held).await?;
        return Err(failed(&errors.trim()));
    }

    if on {
        return Ok(());
    }
    // Without the service, it's the app's job again to run the node.
    start_node_once_free(launcher, SERVICE_STOP_TIMEOUT_S, is_held).await
}

/// Moves the node's secrets out of the system's keychain, which is closed until the user signs in.
async fn prepare_secrets_for_boot(launcher: &Launcher) -> Result<(), UiError> {
    let output = run(&[launcher.program().into(), "prepare-service".into()]).await;
    let output = output.map_err(|error| failed(&error))?;
    if output.status.success() {
        Ok(())
    } else {
        Err(failed(&String::from_utf8_lossy(&output.stderr).trim()))
    }
}

/// Waits up to `seconds` for the running node to exit, and then starts the node from the app. Does
/// nothing if a node is still running after that time, if the owner has stopped the node, or if the
/// app holds it.
async fn start_node_once_free(
    launcher: &Launcher,
    seconds: u32,
    is_held: bool,
) -> Result<(), UiError> {
    if is_held {
        return Ok(());
    }
    for waited in 0..=seconds {
        let node = Client::connect(launcher.folder(), Role::Window).await;
        if node.is_err_and(|error| error.code == ErrorCode::NotRunning) {
            return launcher.start(StartCause::Automatic);
        }
        if waited < seconds {
            sleep(Duration::from_secs(1)).await;
        }
    }
    Ok(())
}

fn failed(details: &dyn Display) -> UiError {
    UiError {
        message: text!("alwaysOn.failed.message"),
        remedy: text!("alwaysOn.failed.remedy"),
        ..UiError::because(ErrorCode::Unwritable, details)
    }
}

async fn run(command: &[OsString]) -> std::io::Result<Output> {
    let (program, arguments) = command.split_first().ok_or(ErrorKind::InvalidInput)?;
    Command::from(windowless_command(program)).args(arguments).stdin(Stdio::null()).output().await
}

#[cfg(test)]
mod tests {
    use super::*;

    // Shows: always-on-files
    #[test]
    fn system_is_asked_for_one_of_two_acts_and_nothing_else() {
        for system in System::ALL {
            let [on, off] =
                [true, false].map(|on| service_command(system, on, Path::new("/app/hearth")));
            let differs = on.iter().zip(&off).filter(|(on, off)| on != off);
            let words: Vec<_> = differs.map(|(on, _)| on.to_string_lossy().into_owned()).collect();
            assert!(
                on.len() == off.len() && words.len() == 1 && words[0].contains("install"),
                "{system:?}: {on:?}"
            );
        }
        let helper = service_command(System::Linux, true, Path::new("/home/maya/hearth"));
        assert_eq!(
            helper,
            ["pkexec", "/usr/lib/hearth/always-on", "install"],
            "a file that only root can change"
        );
    }

    // Shows: moved-keys
    #[tokio::test]
    async fn changing_the_service_does_not_start_a_held_node() {
        let home = tempfile::tempdir().unwrap();
        let launcher = Launcher::new(home.path().join("absent"), home.path().into());

        // The program is missing, so any attempt to start it fails.
        start_node_once_free(&launcher, 0, false).await.unwrap_err();
        start_node_once_free(&launcher, 0, true).await.unwrap();

        let refusal = set_service(System::THIS, true, &launcher, true).await.unwrap_err();
        assert_eq!(refusal.code, ErrorCode::NotAllowed);
    }

    // Shows: moved-keys
    #[cfg(unix)]
    #[tokio::test]
    async fn node_whose_keys_may_have_moved_stays_off_however_it_stopped() {
        for (has_keys, reason, is_held, expected) in [
            ("yes", "owner", true, true),
            ("yes", "", true, true),
            ("yes", "export", false, true),
            ("yes", "owner", false, false),
            ("no", "owner", true, false),
        ] {
            let home = tempfile::tempdir().unwrap();
            let launcher = Launcher::of_silent_node(home.path(), has_keys, reason, "off");
            assert_eq!(must_stay_off(&launcher, is_held).await, expected, "{has_keys} {reason}");
        }
    }

    #[test]
    fn script_for_macos_stays_one_text() {
        let script = elevated_applescript("remove");
        let (text, rest) = script
            .strip_prefix("do shell script \"")
            .unwrap()
            .split_once("\" with prompt \"")
            .unwrap();
        let plain = text.replace("\\\\", "").replace("\\\"", "");
        assert!(!plain.contains(['"', '\\']), "a quote ends the text");
        assert!(
            text.starts_with("set -- remove\n#!/bin/sh\n")
                && rest.ends_with("with administrator privileges")
        );
    }

    #[test]
    fn owner_can_say_no() {
        for (system, code, errors, denied) in [
            (System::Linux, Some(126), "", true),
            (System::Linux, Some(1), "Failed to enable unit", false),
            (System::MacOs, Some(1), "0:9: execution error: User canceled. (-128)", true),
            (System::MacOs, Some(1), "Move Hearth to the Applications folder first.", false),
            (System::Windows, Some(126), "", true),
            (System::Windows, None, "", false),
        ] {
            assert_eq!(is_denied(system, code, errors), denied, "{system:?}: {code:?} {errors}");
        }
    }
}
