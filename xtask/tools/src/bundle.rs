//! Packages for Linux: .deb and .rpm with the same files. `.github/workflows/release.yml` builds those for
//! other systems.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, bail};
use xtask::compile;
use xtask::prepare;
use xtask::steps::{Runner, in_ui, print_line, root, target_folder};

use crate::reproduce::release_build;

const SUMMARY: &str = "run Ethereum validators together with other operators";
const DESCRIPTION: &str = "With Hearth, several operators run one Ethereum validator together, and no operator has its full key. \
                           The validator keeps working while some of them are offline.";
const MAINTAINER: &str = "The Hearth developers <hearth@example.org>";
const LICENSE: &str = "MIT OR Apache-2.0";
/// Packages that the node needs, with their names in Debian 12 and Fedora. With polkit, its owner starts the
/// service without an administrator.
const DEBIAN_NEEDS: [&str; 4] = ["libc6 (>= 2.36)", "libgcc-s1", "ca-certificates", "polkitd"];
const FEDORA_NEEDS: [&str; 3] = ["glibc", "ca-certificates", "polkit"];
/// Packages that only the app needs. A server leaves them out.
const DEBIAN_RECOMMENDS: &str = "libgtk-3-0, libwebkit2gtk-4.1-0, openssh-client, pkexec";
const FEDORA_RECOMMENDS: [&str; 2] = ["gtk3", "webkit2gtk4.1"];

/// File of a package.
struct PackageFile {
    from: PathBuf,
    /// Absolute path.
    to: &'static str,
    mode: u32,
}

/// All files of a package. `programs` is the folder of the built programs.
fn contents(programs: &Path) -> Vec<PackageFile> {
    let linux = root().join("installers/linux");
    let icons = root().join("src-tauri/icons");
    let file = |from: PathBuf, to, mode| PackageFile { from, to, mode };
    vec![
        file(programs.join("hearth"), "/usr/bin/hearth", 0o755),
        file(programs.join("hearth-app"), "/usr/bin/hearth-app", 0o755),
        file(programs.join("completions.bash"), "/usr/share/bash-completion/completions/hearth", 0o644),
        file(programs.join("completions.fish"), "/usr/share/fish/vendor_completions.d/hearth.fish", 0o644),
        file(programs.join("completions.zsh"), "/usr/share/zsh/vendor-completions/_hearth", 0o644),
        file(linux.join("hearth@.service"), "/usr/lib/systemd/system/hearth@.service", 0o644),
        file(linux.join("hearth-clients@.service"), "/usr/lib/systemd/system/hearth-clients@.service", 0o644),
        file(linux.join("always-on"), "/usr/lib/hearth/always-on", 0o755),
        file(linux.join("org.hearth.app.policy"), "/usr/share/polkit-1/actions/org.hearth.app.policy", 0o644),
        file(linux.join("org.hearth.app.rules"), "/usr/share/polkit-1/rules.d/org.hearth.app.rules", 0o644),
        file(linux.join("org.hearth.app.desktop"), "/usr/share/applications/org.hearth.app.desktop", 0o644),
        file(
            linux.join("org.hearth.app.metainfo.xml"),
            "/usr/share/metainfo/org.hearth.app.metainfo.xml",
            0o644,
        ),
        file(icons.join("icon.png"), "/usr/share/icons/hicolor/256x256/apps/org.hearth.app.png", 0o644),
        file(icons.join("icon.svg"), "/usr/share/icons/hicolor/scalable/apps/org.hearth.app.svg", 0o644),
        file(root().join("LICENSE-MIT"), "/usr/share/doc/hearth/copyright", 0o644),
        file(root().join("LICENSE-APACHE"), "/usr/share/doc/hearth/LICENSE-APACHE", 0o644),
        file(root().join("installers/linux/README.md"), "/usr/share/doc/hearth/README.md", 0o644),
    ]
}

/// Builds the programs and the packages. `debug` packs development builds without compression, to test the packages.
pub(crate) fn run(debug: bool) -> Result<()> {
    prepare::check(prepare::Need::APP)?;
    let mut runner = Runner::new(2);
    runner.step("Building the screens", in_ui("npm ci && npm run build"))?;
    let build = if debug {
        compile::hearth_and_app()
    } else {
        release_build(&["--bin", "hearth", "--bin", "hearth-app"])?
    };
    runner.step("Building hearth and the app", build)?;
    let target = target_folder();
    let programs = target.join(if debug { "debug" } else { "release" });
    let out = target.join("packages");
    fs::create_dir_all(&out)?;
    for shell in ["bash", "fish", "zsh"] {
        let script = Command::new(programs.join("hearth")).args(["completions", shell]).output()?;
        if !script.status.success() {
            bail!("hearth prints no completions for {shell}");
        }
        fs::write(programs.join(format!("completions.{shell}")), script.stdout)?;
    }
    let contents = contents(&programs);
    for package in [deb(&contents, &out, debug)?, rpm(&contents, &out, debug)?] {
        let bytes = fs::metadata(&package)?.len();
        let name = package.file_name().unwrap_or_default().to_string_lossy();
        print_line(&format!("target/packages/{name}  ({}.{} MB)", bytes / 1_000_000, bytes / 100_000 % 10));
    }
    print_line(
        "\nTo try it: sudo apt install ./target/packages/hearth_*.deb, then Hearth from the menu, or hearth-app.",
    );
    Ok(())
}

fn version() -> &'static str {
    env!("CARGO_PKG_VERSION")
}

fn script(name: &str) -> PathBuf {
    root().join("installers/linux").join(name)
}

fn deb(contents: &[PackageFile], out: &Path, debug: bool) -> Result<PathBuf> {
    let architecture = match std::env::consts::ARCH {
        "x86_64" => "amd64",
        "aarch64" => "arm64",
        other => bail!("there is no package for {other} yet"),
    };
    let stage = out.join("deb");
    let _old = fs::remove_dir_all(&stage);
    let mut kib = 0;
    for PackageFile { from, to, mode } in contents {
        let to = stage.join(to.trim_start_matches('/'));
        place(from, &to, *mode)?;
        kib += fs::metadata(&to)?.len().div_ceil(1_024);
    }
    let control = stage.join("DEBIAN");
    fs::create_dir_all(&control)?;
    fs::write(
        control.join("control"),
        format!(
            "Package: hearth\nVersion: {}\nArchitecture: {architecture}\nMaintainer: {MAINTAINER}\nInstalled-Size: {kib}\n\
             Depends: {}\nRecommends: {DEBIAN_RECOMMENDS}\nSection: net\nPriority: optional\nDescription: {SUMMARY}\n {DESCRIPTION}\n",
            version(),
            DEBIAN_NEEDS.join(", ")
        ),
    )?;
    for (from, to) in
        [("after-install.sh", "postinst"), ("before-remove.sh", "prerm"), ("after-remove.sh", "postrm")]
    {
        place(&script(from), &control.join(to), 0o755)?;
    }
    let package = out.join(format!("hearth_{}_{architecture}.deb", version()));
    let built = Command::new("dpkg-deb")
        .args(["--build", "--root-owner-group", if debug { "-Znone" } else { "-Zxz" }])
        .args([&stage, &package])
        .status()
        .context("cannot start dpkg-deb; on other systems than Debian install the package dpkg")?;
    if !built.success() {
        bail!("dpkg-deb failed");
    }
    fs::remove_dir_all(&stage)?;
    Ok(package)
}

fn place(from: &Path, to: &Path, mode: u32) -> Result<()> {
    if let Some(folder) = to.parent() {
        fs::create_dir_all(folder)?;
    }
    fs::copy(from, to).with_context(|| format!("cannot copy {} to {}", from.display(), to.display()))?;
    fs::set_permissions(to, fs::Permissions::from_mode(mode))?;
    Ok(())
}

fn rpm(contents: &[PackageFile], out: &Path, debug: bool) -> Result<PathBuf> {
    let architecture = std::env::consts::ARCH;
    let mut package = rpm::PackageBuilder::new("hearth", version(), LICENSE, architecture, SUMMARY);
    let compression = if debug { rpm::CompressionType::None } else { rpm::CompressionType::Gzip };
    let config = rpm::BuildConfig::default().compression(compression);
    package.using_config(config).description(DESCRIPTION).vendor("The Hearth developers");
    for PackageFile { from, to, mode } in contents {
        let options = rpm::FileOptions::new(*to).permissions(u16::try_from(*mode)?);
        package.with_file(from, options)?;
    }
    for needed in FEDORA_NEEDS {
        package.requires(rpm::Dependency::any(needed));
    }
    for recommended in FEDORA_RECOMMENDS {
        package.recommends(rpm::Dependency::any(recommended));
    }
    package.post_install_script(fs::read_to_string(script("after-install.sh"))?);
    package.pre_uninstall_script(fs::read_to_string(script("before-remove.sh"))?);
    package.post_uninstall_script(fs::read_to_string(script("after-remove.sh"))?);
    let path = out.join(format!("hearth-{}-1.{architecture}.rpm", version()));
    package.build()?.write_file(&path)?;
    Ok(path)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(name: &str) -> String {
        fs::read_to_string(script(name)).unwrap()
    }

    #[test]
    fn menu_entry_opens_links_and_all_names_match() {
        let entry = read("org.hearth.app.desktop");
        let info = read("org.hearth.app.metainfo.xml");
        assert!(entry.contains("Exec=hearth-app %u\n") && entry.contains("MimeType=x-scheme-handler/hearth;"));
        let config: serde_json::Value =
            serde_json::from_str(include_str!("../../../src-tauri/tauri.conf.json")).unwrap();
        assert_eq!(config["identifier"], "org.hearth.app");
        assert!(entry.contains("Icon=org.hearth.app\n") && info.contains("<id>org.hearth.app</id>"));
        assert!(info.contains(&format!("<release version=\"{}\"", version())), "the release is described");
        assert_eq!(config["version"], version());
    }

    #[test]
    fn all_package_files_except_programs_exist() {
        for PackageFile { from, to, .. } in contents(Path::new("/programs")) {
            assert!(from.starts_with("/programs") || from.is_file(), "{}", from.display());
            assert!(to.starts_with("/usr/"), "{to}");
        }
        for name in ["after-install.sh", "before-remove.sh", "after-remove.sh"] {
            assert!(read(name).starts_with("#!/bin/sh\n"), "{name}");
        }
    }

    #[test]
    fn permission_is_for_the_helper_of_the_package() {
        let policy = read("org.hearth.app.policy");
        let contents = contents(Path::new("/programs"));
        let helper = contents.iter().find(|file| file.to.ends_with("always-on")).unwrap();
        assert!(policy.contains(&format!("exec.path\">{}</annotate>", helper.to)) && helper.mode == 0o755);
        assert_eq!(policy.matches(">auth_admin<").count(), 3, "an administrator confirms each change");
    }

    #[test]
    fn service_uses_the_data_folder_of_the_app() {
        let service = read("hearth@.service");
        assert!(service.contains("User=%i\n") && service.contains("HEARTH_KEPT_RUNNING_BY=system\n"));
        assert!(
            service.contains("/usr/bin/hearth run --wait-for-cluster --data-dir ${HOME}/.local/share/hearth\n")
        );
    }
}
