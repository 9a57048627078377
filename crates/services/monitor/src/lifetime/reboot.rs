//! Finds out whether the node starts again after a restart of the computer.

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

/// Facts about a running node that its next start depends on.
#[derive(Debug)]
pub struct RebootCheck {
    /// Program that started the node.
    pub mode: Mode,
    /// Installation with the key of its sealed files.
    pub installation: Arc<Installation>,
}

impl RebootCheck {
    /// Asks the system. `None`: the folder belongs to a demo, which is temporary.
    pub(crate) async fn measure(&self, folder: &Path) -> Option<AfterReboot> {
        if folder.iter().any(|name| name.to_string_lossy().starts_with(DEMO_PREFIX)) {
            return None;
        }
        let start = match (Service::of_folder(folder).await, Unit::of_this_node(self.mode)) {
            (Service::On, _) => AfterReboot::AtBoot,
            (_, Some(unit)) => unit.after_reboot().await,
            (Service::Unknown, None) => AfterReboot::Unknown,
            (Service::Off | Service::Missing, None) => self.without_service().await,
        };
        let lacks_key = start == AfterReboot::AtBoot && self.installation.is_in_keychain();
        Some(match start {
            _ if lacks_key => AfterReboot::WithoutKey,
            AfterReboot::AtBoot if System::THIS == System::MacOs => {
                with_file_vault(output_of(&["fdesetup", "isactive"]).await.as_deref())
            }
            start => start,
        })
    }

    async fn without_service(&self) -> AfterReboot {
        let is_container = std::process::id() == 1;
        match self.mode {
            Mode::WhileSignedIn if app_starts_at_sign_in().await => AfterReboot::AtSignIn,
            Mode::WhileSignedIn => AfterReboot::Never,
            Mode::Foreground if !is_container => AfterReboot::Never,
            Mode::Unknown if is_in_login_session() => AfterReboot::Never,
            Mode::Foreground | Mode::Unknown | Mode::AlwaysOn => AfterReboot::Unknown,
        }
    }
}

/// Start of the daemon of macOS, by the output of `fdesetup isactive`.
fn with_file_vault(output: Option<&str>) -> AfterReboot {
    match output.map(str::trim) {
        Some("true") => AfterReboot::AfterUnlock,
        Some("false") => AfterReboot::AtBoot,
        _ => AfterReboot::Unknown,
    }
}

/// Looks for the entry that `login.rs` of the app writes.
async fn app_starts_at_sign_in() -> bool {
    let in_home = |file: &str| std::env::home_dir().is_some_and(|home| home.join(file).exists());
    let in_registry = |root: &str| {
        let key = format!(r"{root}\Software\Microsoft\Windows\CurrentVersion\Run");
        async move { matches!(run("reg.exe", &["query", &key, "/v", "Hearth"]).await, Reply::Output(_)) }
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
