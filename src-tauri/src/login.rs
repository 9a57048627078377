//! Controls whether the app starts when the user signs in.

use std::path::Path;

use auto_launch::{AutoLaunchBuilder, WindowsEnableMode};
use hearth_api::error::{ErrorCode, UiError};
use hearth_types::system::System;

/// Argument that starts the app without a window, only with the tray.
pub(crate) const HIDDEN_FLAG: &str = "--hidden";

/// Changes the setting if `wanted` is given. Returns the current setting.
///
/// On Windows, an earlier version may have written an entry for all users. That entry still counts
/// as enabled, and disabling removes it too if the app has administrator rights.
pub(crate) fn starts_at_login(app_id: &str, wanted: Option<bool>) -> Result<bool, UiError> {
    let failed = |error: &dyn std::fmt::Display| UiError::because(ErrorCode::Unwritable, error);
    let program = std::env::current_exe().map_err(|error| failed(&error))?;
    let entry = autostart_entry(app_id, &program).build().map_err(|error| failed(&error))?;

    let changed = match wanted {
        Some(true) => entry.enable(),
        Some(false) if entry.is_enabled().unwrap_or(false) => entry.disable(),
        _ => Ok(()),
    };
    changed.map_err(|error| failed(&error))?;

    entry.is_enabled().map_err(|error| failed(&error))
}

/// Describes the app's autostart entry, without installing it.
fn autostart_entry(app_id: &str, program: &Path) -> AutoLaunchBuilder {
    let mut entry = AutoLaunchBuilder::new();
    let path = path_in_entry(System::THIS, &program.to_string_lossy());
    entry.set_app_name("Hearth").set_app_path(&path).set_args(&[HIDDEN_FLAG]);
    // Otherwise launchd throttles the app, and the node and the clients that it starts.
    entry.set_agent_extra_config("<key>ProcessType</key><string>Interactive</string>");
    // Tells macOS that the app's Local Network permission applies. Source: Apple, TN3179.
    entry.set_bundle_identifiers(&[app_id]);
    // By default, an app with administrator rights would start for every user of the computer.
    entry.set_windows_enable_mode(WindowsEnableMode::CurrentUser);
    entry
}

/// Quotes the app's path for the autostart entry. On macOS the entry is a list of arguments, which
/// needs no quoting. On the other systems it's a command line.
fn path_in_entry(system: System, path: &str) -> String {
    match system {
        System::MacOs => path.to_owned(),
        System::Windows => format!("\"{path}\""),
        // Source: Desktop Entry Specification, "The Exec key". Special characters are escaped with
        // a backslash, and the file format then doubles every backslash.
        System::Linux => {
            let mut quoted = String::from('"');
            for character in path.chars() {
                // Write the escape prefix, if this character needs one.
                match character {
                    '"' | '`' | '$' => quoted.push_str("\\\\"),
                    '\\' => quoted.push_str("\\\\\\"),
                    '%' => quoted.push('%'),
                    _ => {}
                }
                quoted.push(character);
            }
            quoted.push('"');
            quoted
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entry_belongs_to_this_user_and_this_app() {
        let entry = autostart_entry("org.hearth.app", Path::new("hearth-app"));
        assert_eq!(entry.windows_enable_mode, WindowsEnableMode::CurrentUser);
        assert_eq!(entry.bundle_identifiers.unwrap(), ["org.hearth.app"]);
    }

    #[test]
    fn app_starts_at_login_from_a_path_with_blanks() {
        for (system, path, expected) in [
            (
                System::Windows,
                r"C:\Users\Anna Maria\Hearth\hearth-app.exe",
                r#""C:\Users\Anna Maria\Hearth\hearth-app.exe""#,
            ),
            (System::MacOs, "/Applications/My Apps/Hearth.app", "/Applications/My Apps/Hearth.app"),
            (System::Linux, "/home/anna maria/hearth-app", r#""/home/anna maria/hearth-app""#),
            (System::Linux, r"/a$b/c\d/100%", r#""/a\\$b/c\\\\d/100%%""#),
        ] {
            assert_eq!(path_in_entry(system, path), expected, "{system:?}");
        }
    }
}
