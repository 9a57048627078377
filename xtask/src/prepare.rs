//! Tools that a machine needs to build Hearth, and their installation.

use std::process::{Command, Stdio};

use anyhow::{Context, Result, bail, ensure};

use crate::steps::{print_line, root};

/// Scope of the required tools.
#[derive(Clone, Copy, Eq, PartialEq)]
pub(crate) enum Need {
    /// Tools to build and run Hearth.
    Rust,
    /// Also the tools for tests with a real consensus client and with a browser.
    Everything,
}

/// Required tool, with its Debian package and its name on other systems.
struct Tool {
    /// Command that succeeds if the tool is installed.
    command: &'static [&'static str],
    debian: &'static str,
    elsewhere: &'static str,
    need: Need,
}

const TOOLS: &[Tool] = &[
    Tool {
        command: &["cc", "--version"],
        debian: "build-essential",
        elsewhere: "a C compiler (Xcode command line tools, Visual Studio Build Tools)",
        need: Need::Rust,
    },
    Tool { command: &["git", "--version"], debian: "git", elsewhere: "git", need: Need::Rust },
    Tool {
        command: &["npm", "--version"],
        debian: "nodejs npm",
        elsewhere: "Node.js 20.19 or newer, with npm",
        need: Need::Everything,
    },
    Tool {
        command: &["chromium", "--version"],
        debian: "chromium",
        elsewhere: "Chromium, on the PATH as chromium",
        need: Need::Everything,
    },
    // For tests of the app: a screen, a bus and a web driver.
    #[cfg(target_os = "linux")]
    Tool { command: &["which", "Xvfb"], debian: "xvfb", elsewhere: "Xvfb", need: Need::Everything },
    #[cfg(target_os = "linux")]
    Tool {
        command: &["which", "dbus-daemon"],
        debian: "dbus",
        elsewhere: "dbus-daemon",
        need: Need::Everything,
    },
    #[cfg(target_os = "linux")]
    Tool {
        command: &["which", "pgrep"],
        debian: "procps",
        elsewhere: "pgrep and pkill",
        need: Need::Everything,
    },
    #[cfg(target_os = "linux")]
    Tool {
        command: &["which", "WebKitWebDriver"],
        debian: "webkit2gtk-driver",
        elsewhere: "WebKitWebDriver",
        need: Need::Everything,
    },
    // For tests of the keychain.
    #[cfg(target_os = "linux")]
    Tool {
        command: &["which", "gnome-keyring-daemon"],
        debian: "gnome-keyring",
        elsewhere: "gnome-keyring-daemon",
        need: Need::Everything,
    },
    // For tests with home routers in network namespaces.
    #[cfg(target_os = "linux")]
    Tool {
        command: &["sh", "-c", "PATH=$PATH:/usr/sbin:/sbin; command -v nft && command -v ip"],
        debian: "nftables iproute2",
        elsewhere: "nft and ip",
        need: Need::Everything,
    },
    // For the tool that makes a catalogue of clients.
    Tool { command: &["curl", "--version"], debian: "curl", elsewhere: "curl", need: Need::Everything },
    Tool { command: &["gpg", "--version"], debian: "gnupg", elsewhere: "GnuPG", need: Need::Everything },
    // Other systems have their own web engine.
    #[cfg(target_os = "linux")]
    Tool {
        command: &["pkg-config", "--exists", "webkit2gtk-4.1"],
        debian: "pkg-config libwebkit2gtk-4.1-dev",
        elsewhere: "WebKitGTK 4.1 with its headers",
        need: Need::Everything,
    },
];

/// Oldest version of Node.js that builds the screens, as in `ui/package.json`.
const OLDEST_NODE: (u32, u32) = (20, 19);

/// Checks all tools, and installs missing ones if no question is necessary.
pub(crate) fn check(need: Need) -> Result<()> {
    install_missing(need)?;
    if need == Need::Everything {
        let version = Command::new("node").arg("--version").output().context("cannot start node")?;
        let version = String::from_utf8_lossy(&version.stdout).trim().to_owned();
        let (major, minor) = OLDEST_NODE;
        ensure!(
            builds_screens(&version),
            "Node.js {version} is too old for the screens. Debian 12 has no newer package. Install \
             {major}.{minor} or newer from https://nodejs.org, then run the command again."
        );
    }
    fetch_dependencies()
}

/// Whether this version of Node.js, such as `v20.19.0`, builds the screens.
fn builds_screens(version: &str) -> bool {
    let mut numbers = version.trim_start_matches('v').split('.').map_while(|number| number.parse::<u32>().ok());
    numbers.next().zip(numbers.next()).is_some_and(|version| version >= OLDEST_NODE)
}

fn install_missing(need: Need) -> Result<()> {
    let missing: Vec<&Tool> = TOOLS
        .iter()
        .filter(|tool| need == Need::Everything || tool.need == Need::Rust)
        .filter(|tool| {
            tool.command.split_first().is_some_and(|(command, arguments)| !answers(command, arguments))
        })
        .collect();
    if missing.is_empty() {
        return Ok(());
    }
    let packages: Vec<&str> = missing.iter().flat_map(|tool| tool.debian.split(' ')).collect();
    if !answers("apt-get", &["--version"]) {
        let wanted: Vec<&str> = missing.iter().map(|tool| tool.elsewhere).collect();
        bail!("This machine lacks {}. Install that, then run the command again.", wanted.join("; "));
    }
    let install = format!("apt-get install -y --no-install-recommends {}", packages.join(" "));
    if !answers("id", &["-u"]) || user_id() != Some(0) {
        bail!(
            "This machine lacks some Debian packages. Install them, then run the command again:\n    sudo apt-get update && sudo {install}"
        );
    }
    print_line(&format!("Installing {} ...", packages.join(" ")));
    apt(&["update"])?;
    let mut arguments = vec!["install", "-y", "--no-install-recommends"];
    arguments.extend(&packages);
    apt(&arguments)
}

/// Downloads all crates at once, so that no build has to.
fn fetch_dependencies() -> Result<()> {
    let mut fetch = crate::steps::cargo(["fetch", "--locked", "--quiet"]);
    if !fetch.status().context("cannot start cargo")?.success() {
        bail!("Cannot download the crates in Cargo.lock. Check the connection to crates.io and try again.");
    }
    Ok(())
}

fn apt(arguments: &[&str]) -> Result<()> {
    let mut command = Command::new("apt-get");
    command.arg("-qq").args(arguments).env("DEBIAN_FRONTEND", "noninteractive").current_dir(root());
    if !command.status().context("cannot start apt-get")?.success() {
        bail!("apt-get {} failed", arguments.join(" "));
    }
    Ok(())
}

fn answers(command: &str, arguments: &[&str]) -> bool {
    let quiet = Command::new(command).args(arguments).stdout(Stdio::null()).stderr(Stdio::null()).status();
    quiet.is_ok_and(|status| status.success())
}

fn user_id() -> Option<u32> {
    let output = Command::new("id").arg("-u").output().ok()?;
    String::from_utf8(output.stdout).ok()?.trim().parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn node_of_debian_12_is_too_old_for_the_screens() {
        for (version, expected) in [
            ("v18.20.4", false),
            ("v20.18.3", false),
            ("v20.19.0", true),
            ("v22.1.0", true),
            ("v100.0.0", true),
            ("", false),
        ] {
            assert_eq!(builds_screens(version), expected, "{version}");
        }
        let (major, minor) = OLDEST_NODE;
        let screens = include_str!("../../ui/package.json");
        assert!(screens.contains(&format!("\"node\": \">={major}.{minor}\"")), "the screens need another one");
    }
}
