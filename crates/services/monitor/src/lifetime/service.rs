//! Queries and starts the system service behind the *Always on* setting, which starts the node at
//! boot. It's a systemd unit on Linux, a launchd daemon on macOS and a scheduled task on Windows.
//! Its files are in `installers/`.

use std::fmt;
use std::path::{Path, PathBuf};

use hearth_types::shell::quote;
use hearth_types::system::System;

use super::tool::{Reply, run};

const MACOS_SERVICE: &str = "/Library/LaunchDaemons/org.hearth.node.plist";
const WINDOWS_TASK: &str = "Hearth node";

/// State of the service.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Service {
    /// The service starts the node with the computer.
    On,
    /// The service does not start the node with the computer.
    Off,
    /// There is no such service.
    Missing,
    /// The service is installed, but runs another data directory than the one in question.
    OtherDirectory,
    /// The system didn't report the service's state.
    Unknown,
}

/// Why the system didn't start the service.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum ServiceStartError {
    /// This user isn't allowed to start it.
    NeedsAdministrator {
        /// Name of the systemd unit.
        unit: String,
    },
    /// Any other failure, with the message of the system's tool.
    Failed(String),
}

impl fmt::Display for ServiceStartError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NeedsAdministrator { unit } => write!(
                f,
                "only an administrator can start the service on this system. Run: \
                 sudo systemctl start {}",
                quote(System::Linux, unit)
            ),
            Self::Failed(message) => f.write_str(message),
        }
    }
}

impl std::error::Error for ServiceStartError {}

impl Service {
    /// Returns the state of the current user's service.
    pub async fn for_current_user() -> Self {
        let reply = match System::THIS {
            System::Linux if !Path::new("/run/systemd/system").exists() => return Self::Missing,
            System::Linux => {
                run("systemctl", &["show", "--property=LoadState,UnitFileState", &unit_name()])
                    .await
            }
            System::MacOs => {
                run("plutil", &["-extract", "UserName", "raw", "-o", "-", MACOS_SERVICE]).await
            }
            System::Windows => run("schtasks.exe", &["/Query", "/TN", WINDOWS_TASK]).await,
        };
        Self::read(System::THIS, &user(), &reply)
    }

    /// Returns the state of the service for this data directory. A user's service only runs one
    /// directory, so it's `OtherDirectory` for any other.
    pub async fn for_data_folder(folder: &Path) -> Self {
        let service = Self::for_current_user().await;
        if service == Self::Missing {
            return service;
        }

        let canonical = |path: &Path| path.canonicalize().unwrap_or_else(|_| path.to_owned());
        match service_folder().await {
            Some(served_folder) if canonical(&served_folder) != canonical(folder) => {
                Self::OtherDirectory
            }
            None if service == Self::On => Self::Unknown,
            _ => service,
        }
    }

    /// Whether the node may have to start before its user signs in.
    pub const fn may_be_on(self) -> bool {
        matches!(self, Self::On | Self::Unknown)
    }

    /// The command that shows the service's log, if it's in systemd's journal.
    pub fn journal_command(self) -> Option<String> {
        (self == Self::On && System::THIS == System::Linux)
            .then(|| format!("sudo journalctl -e -u {}", quote(System::Linux, &unit_name())))
    }

    /// The command that starts the service under systemd, if it's on. Unlike `hearth run`, it also
    /// works where only an administrator may start a service.
    pub fn start_command(self) -> Option<String> {
        (self == Self::On && System::THIS == System::Linux)
            .then(|| format!("sudo systemctl start {}", quote(System::Linux, &unit_name())))
    }

    /// The commands that enable the service under systemd, if it's off. The service's node then
    /// replaces the one that is running.
    pub fn enable_command(self) -> Option<String> {
        (self == Self::Off && System::THIS == System::Linux).then(|| {
            let unit = quote(System::Linux, &unit_name());
            format!("hearth prepare-service && sudo systemctl enable --now {unit}")
        })
    }

    /// The command that stops the systemd units of both the node and its Ethereum clients.
    pub fn stop_command() -> Option<String> {
        if System::THIS != System::Linux {
            return None;
        }

        let [node, clients] = [unit_name(), format!("hearth-clients@{}.service", user())]
            .map(|unit| quote(System::Linux, &unit));
        Some(format!("sudo systemctl stop {node} {clients}"))
    }

    /// Asks the system to start the service, which normally needs no administrator. Does nothing if
    /// the service is already running.
    ///
    /// Errors: the system refuses, or the service fails.
    pub async fn request_start() -> Result<(), ServiceStartError> {
        let reply = match System::THIS {
            System::Linux => run("systemctl", &["start", "--no-ask-password", &unit_name()]).await,
            System::Windows => run("schtasks.exe", &["/Run", "/TN", WINDOWS_TASK]).await,
            // Only root can start a launchd daemon. Instead, the daemon's script keeps waiting
            // until [`super::lift_stop`] allows the node to start.
            System::MacOs => return Ok(()),
        };
        match reply {
            Reply::Failure(message) => Err(describe_failed_start(message, &unit_name())),
            Reply::Output(_) | Reply::Unknown => Ok(()),
        }
    }

    /// Interprets the reply to the query in [`Self::for_current_user`].
    fn read(system: System, user: &str, reply: &Reply) -> Self {
        let is_on = match (system, reply) {
            (_, Reply::Unknown) | (System::Linux, Reply::Failure(_)) => return Self::Unknown,
            (System::Linux, _) if reply.property("LoadState") != Some("loaded") => {
                return Self::Missing;
            }
            (System::Linux, _) => reply.property("UnitFileState") == Some("enabled"),
            (System::MacOs, Reply::Output(name)) => name == user,
            (System::Windows, Reply::Output(tasks)) => tasks.contains(WINDOWS_TASK),
            (System::MacOs | System::Windows, Reply::Failure(_)) => false,
        };
        if is_on { Self::On } else { Self::Off }
    }
}

/// Classifies the error from starting the service, to recognize a refusal by polkit. On Ubuntu
/// 22.04, polkit always refuses, because it ignores the rule that Hearth's package installs.
fn describe_failed_start(message: String, unit: &str) -> ServiceStartError {
    // systemctl doesn't translate these.
    let is_refused =
        ["authentication required", "Access denied"].iter().any(|text| message.contains(text));
    if !is_refused {
        return ServiceStartError::Failed(message);
    }

    ServiceStartError::NeedsAdministrator { unit: unit.to_owned() }
}

/// Name of the user on Linux and macOS.
pub(super) fn user() -> String {
    ["USER", "LOGNAME"].into_iter().find_map(|name| std::env::var(name).ok()).unwrap_or_default()
}

fn unit_name() -> String {
    format!("hearth@{}.service", user())
}

/// Returns the data directory that the service uses. The service doesn't inherit this process's
/// environment, so most variables that would move the directory are ignored.
async fn service_folder() -> Option<PathBuf> {
    let home = match System::THIS {
        System::Linux => match run("getent", &["passwd", &user()]).await {
            // The sixth field is the home directory.
            Reply::Output(account) => account.split(':').nth(5).map(PathBuf::from),
            Reply::Failure(_) | Reply::Unknown => None,
        },
        System::MacOs | System::Windows => std::env::home_dir(),
    };
    let variable = |name: &str| match name {
        "LOCALAPPDATA" => std::env::var_os(name).map(PathBuf::from),
        _ => None,
    };
    System::THIS.folder_of_app(variable, home)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn state_is_read_from_the_answer_of_each_system() {
        use Service::{Missing, Off, On, Unknown};
        let output = |text: &str| Reply::Output(text.into());
        let failure = || Reply::Failure(String::new());
        for (system, reply, expected) in [
            (System::Linux, output("LoadState=loaded\nUnitFileState=enabled"), On),
            (System::Linux, output("LoadState=loaded\nUnitFileState=enabled-runtime"), Off),
            (System::Linux, output("LoadState=loaded\nUnitFileState=disabled"), Off),
            (System::Linux, output("LoadState=not-found\nUnitFileState="), Missing),
            (System::Linux, failure(), Unknown),
            (System::MacOs, output("maya"), On),
            (System::MacOs, output("sam"), Off),
            (System::MacOs, failure(), Off),
            (System::Windows, output("Hearth node  N/A  Running"), On),
            (System::Windows, output(""), Off),
            (System::Windows, failure(), Off),
        ] {
            assert_eq!(Service::read(system, "maya", &reply), expected, "{system:?}: {reply:?}");
        }
    }

    #[test]
    fn only_a_refused_start_suggests_sudo() {
        let unit = "hearth@maya.service";
        for reason in ["Interactive authentication required.", "Access denied"] {
            let message = describe_failed_start(format!("Failed to start {unit}: {reason}"), unit)
                .to_string();
            assert!(message.ends_with("sudo systemctl start hearth@maya.service"), "{message}");
        }

        for other in ["Job for hearth@maya.service failed.", "ERROR: Access is denied."] {
            assert_eq!(describe_failed_start(other.to_owned(), unit).to_string(), other);
        }
    }

    #[test]
    fn service_of_a_silent_system_may_be_on() {
        for system in System::ALL {
            assert!(Service::read(system, "maya", &Reply::Unknown).may_be_on(), "{system:?}");
        }
    }
}
