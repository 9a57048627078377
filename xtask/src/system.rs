//! `cargo xtask system`: the package for Debian on a booted system with a real systemd.

mod debian;
mod scenario;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};
use clap::Args;
use xtask::steps::{Runner, output_of, root, target_folder};

use crate::compatibility::{PREVIOUS_RELEASE, build_previous_release};
use debian::Debian;

/// The files in `installers/linux` that take part in an upgrade from the previous release, with
/// their places in a package.
const OLD_FILES: [(&str, &str); 7] = [
    ("hearth@.service", "usr/lib/systemd/system/hearth@.service"),
    ("hearth-clients@.service", "usr/lib/systemd/system/hearth-clients@.service"),
    ("always-on", "usr/lib/hearth/always-on"),
    ("org.hearth.app.rules", "usr/share/polkit-1/rules.d/org.hearth.app.rules"),
    ("after-install.sh", "DEBIAN/postinst"),
    ("before-remove.sh", "DEBIAN/prerm"),
    ("after-remove.sh", "DEBIAN/postrm"),
];

/// Options of the task.
#[derive(Args)]
pub(crate) struct Arguments {
    /// Folder with the script start.sh, which boots Debian on this machine. See tests/README.md.
    #[arg(long, value_name = "DIR", env = "HEARTH_SYSTEM_TOOLS")]
    tools: PathBuf,
    /// Built package. Default: build one of development builds
    #[arg(long, value_name = "FILE")]
    package: Option<PathBuf>,
    /// Built program of the previous release. Default: build it in target/compatibility
    #[arg(long, value_name = "FILE")]
    old_program: Option<PathBuf>,
    /// Folder of the system, which stays for the next run. Default: target/system
    #[arg(long, value_name = "DIR")]
    dir: Option<PathBuf>,
}

pub(crate) fn run(Arguments { tools, package, old_program, dir }: Arguments) -> Result<()> {
    ensure!(cfg!(target_os = "linux"), "only Linux can boot the system of this task");
    let script = tools.join("start.sh");
    ensure!(script.is_file(), "{} is missing. Name its folder with --tools", script.display());

    let builds = usize::from(package.is_none()) + 2 * usize::from(old_program.is_none());
    let mut runner = Runner::new(builds + 1 + scenario::STEPS.len());
    let package = package.map_or_else(|| build_package(&mut runner), Ok)?;
    let old_program = old_program.map_or_else(|| build_previous_release(&mut runner), Ok)?;

    let folder = std::path::absolute(dir.unwrap_or_else(|| target_folder().join("system")))?;
    let packages = folder.join("packages");
    fs::create_dir_all(&packages)?;
    copy(&package, &packages.join(scenario::PACKAGE))?;
    pack_old(&package, &old_program, &packages.join(scenario::OLD_PACKAGE))?;

    let mut debian = Debian::start(&script, &folder, &packages)?;
    runner.own("Booting Debian (takes minutes the first time)", || debian.wait_for_boot())?;
    for (name, step) in scenario::STEPS {
        runner.own(name, || step(&debian).inspect_err(|_| debian.print_logs()))?;
    }
    drop(debian);
    runner.finish("The package works on a booted Debian, from its installation to its removal.");
    Ok(())
}

fn build_package(runner: &mut Runner) -> Result<PathBuf> {
    runner.step("Building the package", xtask::steps::cargo(["xtask", "bundle", "--debug"]))?;
    let architecture = output_of(Command::new("dpkg").arg("--print-architecture"))?;
    let name = format!("hearth_{}_{}.deb", env!("CARGO_PKG_VERSION"), architecture.trim());
    Ok(target_folder().join("packages").join(name))
}

/// Writes a copy of the package with the program, units and scripts of the previous release. That
/// saves a build of its app.
fn pack_old(package: &Path, program: &Path, to: &Path) -> Result<()> {
    let place = tempfile::tempdir()?;
    let stage = place.path().join("package");
    output_of(Command::new("dpkg-deb").arg("--raw-extract").arg(package).arg(&stage))?;

    copy(program, &stage.join("usr/bin/hearth"))?;
    for (name, path) in OLD_FILES {
        let file = format!("{PREVIOUS_RELEASE}:installers/linux/{name}");
        fs::write(
            stage.join(path),
            output_of(Command::new("git").current_dir(root()).args(["show", &file]))?,
        )?;
    }
    // apt upgrades only from a lower version.
    let control = stage.join("DEBIAN/control");
    fs::write(&control, fs::read_to_string(&control)?.replace("\nVersion: ", "\nVersion: 0~"))?;

    output_of(
        Command::new("dpkg-deb")
            .args(["--build", "--root-owner-group", "-Znone"])
            .arg(&stage)
            .arg(to),
    )?;
    Ok(())
}

fn copy(from: &Path, to: &Path) -> Result<()> {
    fs::copy(from, to).map(drop).with_context(|| format!("cannot copy {}", from.display()))
}
