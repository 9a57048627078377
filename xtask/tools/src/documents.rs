//! The documents that ship with the binaries: the manual, licenses, changelog, man pages and shell
//! completions.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result};
use clap::Args;
use xtask::steps::{output_of, root};

use crate::libraries::{self, Edition};
use crate::{manual, notices};

/// Files of the repository, with their names in a package.
const COPIED: [(&str, &str); 3] = [
    ("LICENSE-MIT", "LICENSE-MIT.txt"),
    ("LICENSE-APACHE", "LICENSE-APACHE.txt"),
    ("CHANGELOG.md", "CHANGELOG.md"),
];
const COMPLETIONS: [(&str, &str); 3] =
    [("bash", "hearth.bash"), ("fish", "hearth.fish"), ("zsh", "_hearth")];

/// Options of `cargo xtask documents`.
#[derive(Args)]
pub(crate) struct Arguments {
    /// Folder to write to.
    folder: PathBuf,
    /// Leave out the app's libraries. Without this, run `npm ci` in ui/ first.
    #[arg(long)]
    headless: bool,
    /// Also generate man pages and shell completions, by running this hearth binary.
    #[arg(long, value_name = "FILE")]
    hearth: Option<PathBuf>,
}

pub(crate) fn run(arguments: &Arguments) -> Result<()> {
    let edition = if arguments.headless { Edition::Headless } else { Edition::Desktop };
    write(&arguments.folder, edition, arguments.hearth.as_deref())
}

/// Writes `manual/`, the licenses and the changelog. Given a `hearth` binary that runs here, also
/// `man/` and `completions/`.
pub(crate) fn write(folder: &Path, edition: Edition, hearth: Option<&Path>) -> Result<()> {
    fs::create_dir_all(folder).with_context(|| format!("cannot create {}", folder.display()))?;
    for (from, to) in COPIED {
        fs::copy(root().join(from), folder.join(to))
            .with_context(|| format!("cannot copy {from}"))?;
    }
    manual::write(&root(), &folder.join("manual"))?;
    fs::write(
        folder.join("THIRD-PARTY-NOTICES.txt"),
        notices::render(&libraries::list(edition)?)?,
    )?;

    let Some(hearth) = hearth else { return Ok(()) };
    // A bare name would run the installed version from the PATH.
    let hearth = std::path::absolute(hearth)?;
    output_of(Command::new(&hearth).arg("man-pages").arg(folder.join("man")))?;

    let completions = folder.join("completions");
    fs::create_dir_all(&completions)?;
    for (shell, name) in COMPLETIONS {
        fs::write(
            completions.join(name),
            output_of(Command::new(&hearth).args(["completions", shell]))?,
        )?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn copied_documents_exist() {
        for (file, _) in COPIED {
            assert!(root().join(file).is_file(), "{file}");
        }
    }

    #[test]
    fn changelog_describes_this_version() {
        // A preview may share the section of its release.
        let release = env!("CARGO_PKG_VERSION").split('-').next().unwrap();
        let changelog = fs::read_to_string(root().join("CHANGELOG.md")).unwrap();
        assert!(
            changelog.contains(&format!("\n## {release}")),
            "CHANGELOG.md has no section for {release}"
        );
    }
}
