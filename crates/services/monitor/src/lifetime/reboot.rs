//! Finds out whether the node will start again automatically after the computer reboots.

use std::path::Path;
use std::sync::Arc;

use hearth_api::checks::AfterReboot;
use hearth_api::view::Mode;
use hearth_home::{DEMO_PREFIX, Installation};
use hearth_runtime::output_of;
use hearth_types::system::System;

use super::tool::{Reply, run};
use super::unit::is_in_login_session;
use super::{Service, Unit};

/// What the check needs to know about the running node.
#[derive(Debug)]
pub struct RebootCheck {
    /// How the node was started.
    pub mode: Mode,
    /// Holds the secret that unlocks the node's encrypted files.
    pub installation: Arc<Installation>,
}

impl RebootCheck {
    /// Asks the operating system. Returns `None` for a demo's folder, which is temporary.
    pub(crate) async fn measure(&self, folder: &Path) -> Option<AfterReboot> {
        if folder.iter().any(|name| name.to_string_lossy().starts_with(DEMO_PREFIX)) {
            return None;
        }

        let start = match (Service::for_data_folder(folder).await, Unit::for_this_node(self.mode)) {
            (Service::On, _) => AfterReboot::AtBoot,
            (_, Some(unit)) => unit.after_reboot().await,
            (Service::Unknown, None) => AfterReboot::Unknown,
            (Service::Off | Service::Missing | Service::OtherDirectory, None) => {
                self.without_service().await
            }
        };

        // A node that starts before the user signs in can't read a secret from their keychain.
        let lacks_key = start == AfterReboot::AtBoot && self.installation.is_in_keychain();
        Some(match start {
            _ if lacks_key => AfterReboot::WithoutKey,
            AfterReboot::AtBoot if System::THIS == System::MacOs => {
                with_file_vault(output_of(&["fdesetup", "isactive"]).await.as_deref())
            }
            start => start,
        })
    }

    /// The result for a node that no system service starts.
    async fn without_service(&self) -> AfterReboot {
        match self.mode {
            Mode::WhileSignedIn if app_starts_at_sign_in().await => AfterReboot::AtSignIn,
            Mode::WhileSignedIn => AfterReboot::Never,
            Mode::Foreground => AfterReboot::Never,
            Mode::Unknown if is_in_login_session() => AfterReboot::Never,
            Mode::Unknown | Mode::AlwaysOn => AfterReboot::Unknown,
        }
    }
}

/// When the macOS daemon starts, given the output of `fdesetup isactive`. With FileVault, it has to
/// wait until the user has unlocked the disk.
fn with_file_vault(output: Option<&str>) -> AfterReboot {
    match output.map(str::trim) {
        Some("true") => AfterReboot::AfterUnlock,
        Some("false") => AfterReboot::AtBoot,
        _ => AfterReboot::Unknown,
    }
}

/// Whether the app starts when the user signs in. This looks for the autostart entry that the app's
/// `login.rs` writes.
async fn app_starts_at_sign_in() -> bool {
    let in_home = |file: &str| std::env::home_dir().is_some_and(|home| home.join(file).exists());
    let in_registry = |root: &str| {
        let key = format!(r"{root}\Software\Microsoft\Windows\CurrentVersion\Run");
        async move {
            let reply = run("reg.exe", &["query", &key, "/v", "Hearth"]).await;
            matches!(reply, Reply::Output(_))
        }
    };
    match System::THIS {
        System::Linux => in_home(".config/autostart/Hearth.desktop"),
        System::MacOs => in_home("Library/LaunchAgents/Hearth.plist"),
        System::Windows => in_registry("HKCU").await || in_registry("HKLM").await,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mac_starts_the_node_at_boot_only_if_file_vault_is_known_to_be_off() {
        assert_eq!(with_file_vault(Some("false\n")), AfterReboot::AtBoot);
        assert_eq!(with_file_vault(Some("true\n")), AfterReboot::AfterUnlock);
        assert_eq!(with_file_vault(None), AfterReboot::Unknown);
    }
}
