//! The headless archive: `hearth` and its documents, for servers and for the container image.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result};
use xtask::steps::output_of;

use super::{script, source_date, system, version};
use crate::documents;
use crate::libraries::Edition;

const UNITS: [&str; 2] = ["hearth@.service", "hearth-clients@.service"];

/// Packs a binary that runs on this computer, and returns the archive's path.
pub(super) fn pack(hearth: &Path, out: &Path) -> Result<PathBuf> {
    let name = format!("hearth-{}-{}", version(), system());
    let stage = out.join(&name);
    let _old = fs::remove_dir_all(&stage);

    documents::write(&stage, Edition::Headless, Some(hearth))?;
    fs::copy(hearth, stage.join("hearth"))?;
    for unit in UNITS {
        fs::copy(script(unit), stage.join(unit))?;
    }

    // The order, owners, modes and times of the files must not depend on this computer.
    let archive = format!("{name}.tar.gz");
    let mut tar = Command::new("tar");
    tar.current_dir(out)
        .args(["--create", "--gzip", "--format=gnu", "--sort=name"])
        .args(["--owner=0", "--group=0", "--numeric-owner", "--mode=u=rwX,go=rX"])
        .arg(format!("--mtime=@{}", source_date()?))
        .args(["--file", &archive, &name]);
    output_of(&mut tar).context("cannot pack the archive with GNU tar")?;

    fs::remove_dir_all(&stage)?;
    Ok(out.join(archive))
}
