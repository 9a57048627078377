//! Service that starts the node with the computer, before anyone signs in.
//!
//! The system asks for an administrator. With these rights, only programs of the system run, and on Linux the
//! helper of the package. They can turn the service on or off, and nothing else.

use std::ffi::OsString;
use std::fmt::Display;
use std::io::ErrorKind;
use std::path::Path;
use std::process::{Output, Stdio};
use std::time::Duration;

use hearth_api::client::Client;
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::message::Role;
use hearth_text::text;
use hearth_types::system::System;
use serde::Serialize;
use tokio::process::Command;
use tokio::time::{sleep, timeout};

use crate::launch::Launcher;
use crate::program::helper;

/// Helper of the Linux package, which pkexec runs.
const LINUX_HELPER: &str = "/usr/lib/hearth/always-on";
/// Text that macOS runs.
const MACOS_SCRIPT: &str = include_str!("../../installers/macos/always-on.sh");
const MACOS_SERVICE: &str = "/Library/LaunchDaemons/org.hearth.node.plist";
/// Exit codes of pkexec and of the Windows script if the owner does not give the permission.
const DENIED: [i32; 2] = [126, 127];
/// Time limit for the state of the service.
const TIMEOUT: Duration = Duration::from_secs(5);
/// Longest wait for the end of the service's node, in seconds.
const ENDING_S: u32 = 60;

/// State of the service.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Service {
    /// It starts the node with the computer.
    On,
    /// It does not.
    Off,
    /// The system has no such service, because the app does not come from a package.
    Missing,
}

/// Command that reports the service of a user.
fn query(system: System, user: &str) -> Vec<OsString> {
    let unit = format!("hearth@{user}.service");
    let words = match system {
        System::Linux => {
            vec!["systemctl", "show", "--property=LoadState,UnitFileState,ActiveState", unit.as_str()]
        }
        System::MacOs => vec!["plutil", "-extract", "UserName", "raw", "-o", "-", MACOS_SERVICE],
        System::Windows => vec!["schtasks.exe", "/Query", "/TN", "Hearth node"],
    };
    words.into_iter().map(OsString::from).collect()
}

/// State of the service by the result of [`query`], and whether the service alone starts the node.
fn read(system: System, user: &str, succeeded: bool, text: &str) -> (Service, bool) {
    let value = |name: &str| text.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix('='));
    let is_on = match system {
        System::Linux if value("LoadState") != Some("loaded") => return (Service::Missing, false),
        System::Linux => value("UnitFileState") == Some("enabled"),
        System::MacOs => succeeded && text.trim() == user,
        System::Windows => succeeded,
    };
    // Its owner stopped an inactive unit. The other systems cannot stop a service alone.
    let alone = is_on && system == System::Linux && value("ActiveState") != Some("failed");
    (if is_on { Service::On } else { Service::Off }, alone)
}

/// Command that turns the service on or off. `program`: the node's program.
fn switch(system: System, on: bool, program: &Path) -> Vec<OsString> {
    let act = if on { "install" } else { "remove" };
    match system {
        System::Linux => ["pkexec", LINUX_HELPER, act].map(OsString::from).to_vec(),
        System::MacOs => vec!["osascript".into(), "-e".into(), for_macos(act).into()],
        System::Windows => {
            let mut words = ["powershell.exe", "-NoProfile", "-ExecutionPolicy", "Bypass", "-File"]
                .map(OsString::from)
                .to_vec();
            words.push(program.with_file_name("always-on.ps1").into_os_string());
            words.push(act.into());
            words
        }
    }
}

/// Whether the owner did not give the permission.
fn is_denied(system: System, code: Option<i32>, errors: &str) -> bool {
    match system {
        System::MacOs => errors.contains("(-128)"),
        System::Linux | System::Windows => code.is_some_and(|code| DENIED.contains(&code)),
    }
}

/// AppleScript that runs the script as root.
fn for_macos(act: &str) -> String {
    let quoted = |text: &str| text.replace('\\', "\\\\").replace('"', "\\\"");
    let script = quoted(&format!("set -- {act}\n{MACOS_SCRIPT}"));
    let prompt = quoted(&text!("alwaysOn.prompt"));
    format!("do shell script \"{script}\" with prompt \"{prompt}\" with administrator privileges")
}

/// Turns the service on or off if `wanted` is given. Returns its state.
pub(crate) async fn always_on(wanted: Option<bool>, launcher: &Launcher) -> Result<Service, UiError> {
    if let Some(on) = wanted {
        change(System::THIS, on, launcher).await?;
    }
    Ok(report(System::THIS).await.0)
}

/// Whether the service alone starts the node. If it is stopped, its owner stopped it.
pub(crate) async fn starts_node() -> bool {
    report(System::THIS).await.1
}

async fn report(system: System) -> (Service, bool) {
    let user = ["USER", "LOGNAME"].into_iter().find_map(|name| std::env::var(name).ok()).unwrap_or_default();
    match timeout(TIMEOUT, run(&query(system, &user))).await {
        Ok(Ok(output)) => {
            read(system, &user, output.status.success(), &String::from_utf8_lossy(&output.stdout))
        }
        _ => (Service::Missing, false),
    }
}

async fn change(system: System, on: bool, launcher: &Launcher) -> Result<(), UiError> {
    if on {
        prepare(launcher).await?;
    }
    let output = run(&switch(system, on, launcher.program())).await.map_err(|error| failed(&error))?;
    let errors = String::from_utf8_lossy(&output.stderr);
    if is_denied(system, output.status.code(), &errors) {
        return Err(UiError {
            message: text!("alwaysOn.denied.message"),
            remedy: text!("alwaysOn.denied.remedy"),
            ..UiError::new(ErrorCode::NotAllowed, None)
        });
    }
    match (output.status.success(), on) {
        (true, true) => Ok(()),
        (true, false) => start_after(launcher, ENDING_S).await,
        (false, _) => {
            // The service may have replaced the node of the app before it failed.
            start_after(launcher, 0).await?;
            Err(failed(&errors.trim()))
        }
    }
}

/// Moves the node's secrets out of the system's keychain, which is closed until the user signs in.
async fn prepare(launcher: &Launcher) -> Result<(), UiError> {
    let output = run(&[launcher.program().into(), "prepare-service".into()]).await;
    let output = output.map_err(|error| failed(&error))?;
    if output.status.success() { Ok(()) } else { Err(failed(&String::from_utf8_lossy(&output.stderr).trim())) }
}

/// Starts the node of the app as soon as no other one runs. Does nothing if one still runs after this time, or
/// if the owner stopped it.
async fn start_after(launcher: &Launcher, seconds: u32) -> Result<(), UiError> {
    for waited in 0..=seconds {
        let node = Client::connect(launcher.folder(), Role::Window).await;
        if node.is_err_and(|error| error.code == ErrorCode::NotRunning) {
            return if launcher.stop_reason().await.is_none() { launcher.start() } else { Ok(()) };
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
    Command::from(helper(program)).args(arguments).stdin(Stdio::null()).output().await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn state_is_read_from_the_answer_of_each_system() {
        use Service::{Missing, Off, On};
        let unit = |load: &str, file: &str, active: &str| {
            format!("LoadState={load}\nActiveState={active}\nUnitFileState={file}\n")
        };
        for (system, succeeded, text, expected) in [
            (System::Linux, true, unit("loaded", "enabled", "active"), (On, true)),
            (System::Linux, true, unit("loaded", "enabled", "inactive"), (On, true)),
            (System::Linux, true, unit("loaded", "enabled", "failed"), (On, false)),
            (System::Linux, true, unit("loaded", "disabled", "inactive"), (Off, false)),
            (System::Linux, true, unit("not-found", "", "inactive"), (Missing, false)),
            (System::Linux, false, String::new(), (Missing, false)),
            (System::MacOs, true, "maya\n".into(), (On, false)),
            (System::MacOs, true, "sam\n".into(), (Off, false)),
            (System::MacOs, false, String::new(), (Off, false)),
            (System::Windows, true, "Hearth node  N/A  Running".into(), (On, false)),
            (System::Windows, false, String::new(), (Off, false)),
        ] {
            assert_eq!(read(system, "maya", succeeded, &text), expected, "{system:?}: {text}");
        }
    }

    // Shows: always-on-files
    #[test]
    fn system_is_asked_for_one_of_two_acts_and_nothing_else() {
        for system in System::ALL {
            let [on, off] = [true, false].map(|on| switch(system, on, Path::new("/app/hearth")));
            let differs = on.iter().zip(&off).filter(|(on, off)| on != off);
            let words: Vec<_> = differs.map(|(on, _)| on.to_string_lossy().into_owned()).collect();
            assert!(
                on.len() == off.len() && words.len() == 1 && words[0].contains("install"),
                "{system:?}: {on:?}"
            );
        }
        let helper = switch(System::Linux, true, Path::new("/home/maya/hearth"));
        assert_eq!(
            helper,
            ["pkexec", "/usr/lib/hearth/always-on", "install"],
            "a file that only root can change"
        );
    }

    #[test]
    fn script_for_macos_stays_one_text() {
        let script = for_macos("remove");
        let (text, rest) =
            script.strip_prefix("do shell script \"").unwrap().split_once("\" with prompt \"").unwrap();
        let plain = text.replace("\\\\", "").replace("\\\"", "");
        assert!(!plain.contains(['"', '\\']), "a quote ends the text");
        assert!(
            text.starts_with("set -- remove\n#!/bin/sh\n") && rest.ends_with("with administrator privileges")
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
