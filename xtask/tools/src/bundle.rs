//! Packages for Linux: a .deb and an .rpm with the same files, and a headless archive.

mod archive;
mod glibc;

use std::fs;
use std::io::Write;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, bail, ensure};
use clap::Args;
use flate2::Compression;
use flate2::write::GzEncoder;
use walkdir::WalkDir;
use xtask::assets::update_file_name;
use xtask::compile;
use xtask::prepare;
use xtask::steps::{Runner, in_ui, output_of, print_line, root, target_folder};

use self::glibc::Glibc;
use crate::documents;
use crate::libraries::Edition;
use crate::reproduce::release_build;

const SUMMARY: &str = "run Ethereum validators together with other operators";
const DESCRIPTION: &str = "\
With Hearth, several operators run one Ethereum validator together, and no
operator has its full key. The validator keeps working while some of them are
offline.";
const MAINTAINER: &str = "The Hearth developers <hearth@example.org>";
const LICENSE: &str = "MIT OR Apache-2.0";
/// Packages that the node needs besides glibc, with their names in Debian 12 and Fedora. With
/// polkit, its owner starts the service without an administrator.
const DEBIAN_NEEDS: [&str; 3] = ["libgcc-s1", "ca-certificates", "polkitd"];
const FEDORA_NEEDS: [&str; 2] = ["ca-certificates", "polkit"];
/// Packages that only the app needs. A server leaves them out.
const DEBIAN_RECOMMENDS: &str = "libgtk-3-0, libwebkit2gtk-4.1-0, openssh-client, pkexec";
const FEDORA_RECOMMENDS: [&str; 2] = ["gtk3", "webkit2gtk4.1"];

/// How to pack the binaries.
#[derive(Args, Clone, Copy)]
pub(crate) struct Options {
    /// Pack development builds, without compression. Implies --allow-newer-glibc.
    #[arg(long)]
    pub(crate) debug: bool,
    /// Accept binaries that need a newer glibc than Ubuntu 22.04 has.
    #[arg(long)]
    pub(crate) allow_newer_glibc: bool,
}

/// What the .deb and the .rpm have in common.
struct Package {
    files: Vec<PackageFile>,
    /// As in `Cargo.toml`.
    version: &'static str,
    glibc: Glibc,
    /// See [`source_date`].
    date: u32,
    is_compressed: bool,
}

/// File of a package.
struct PackageFile {
    from: PathBuf,
    /// Absolute path.
    to: String,
    mode: u32,
}

/// All files of a package except the manual and the man pages, given the folders with the binaries
/// and the generated documents.
fn contents(programs: &Path, documents: &Path) -> Vec<PackageFile> {
    let linux = root().join("installers/linux");
    let icons = root().join("src-tauri/icons");
    let file = |from: PathBuf, to: &str, mode| PackageFile { from, to: to.to_owned(), mode };
    vec![
        file(programs.join("hearth"), "/usr/bin/hearth", 0o755),
        file(programs.join("hearth-app"), "/usr/bin/hearth-app", 0o755),
        file(
            documents.join("completions/hearth.bash"),
            "/usr/share/bash-completion/completions/hearth",
            0o644,
        ),
        file(
            documents.join("completions/hearth.fish"),
            "/usr/share/fish/vendor_completions.d/hearth.fish",
            0o644,
        ),
        file(
            documents.join("completions/_hearth"),
            "/usr/share/zsh/vendor-completions/_hearth",
            0o644,
        ),
        file(linux.join("hearth@.service"), "/usr/lib/systemd/system/hearth@.service", 0o644),
        file(
            linux.join("hearth-clients@.service"),
            "/usr/lib/systemd/system/hearth-clients@.service",
            0o644,
        ),
        file(linux.join("always-on"), "/usr/lib/hearth/always-on", 0o755),
        file(
            linux.join("org.hearth.app.policy"),
            "/usr/share/polkit-1/actions/org.hearth.app.policy",
            0o644,
        ),
        file(
            linux.join("org.hearth.app.rules"),
            "/usr/share/polkit-1/rules.d/org.hearth.app.rules",
            0o644,
        ),
        file(
            linux.join("org.hearth.app.desktop"),
            "/usr/share/applications/org.hearth.app.desktop",
            0o644,
        ),
        file(
            linux.join("org.hearth.app.metainfo.xml"),
            "/usr/share/metainfo/org.hearth.app.metainfo.xml",
            0o644,
        ),
        file(
            icons.join("icon.png"),
            "/usr/share/icons/hicolor/256x256/apps/org.hearth.app.png",
            0o644,
        ),
        file(
            icons.join("icon.svg"),
            "/usr/share/icons/hicolor/scalable/apps/org.hearth.app.svg",
            0o644,
        ),
        file(documents.join("LICENSE-MIT.txt"), "/usr/share/doc/hearth/copyright", 0o644),
        file(documents.join("LICENSE-APACHE.txt"), "/usr/share/doc/hearth/LICENSE-APACHE", 0o644),
        file(
            documents.join("THIRD-PARTY-NOTICES.txt"),
            "/usr/share/doc/hearth/THIRD-PARTY-NOTICES.txt",
            0o644,
        ),
        file(documents.join("CHANGELOG.md"), "/usr/share/doc/hearth/CHANGELOG.md", 0o644),
        file(root().join("installers/linux/README.md"), "/usr/share/doc/hearth/README.md", 0o644),
    ]
}

/// Builds the packages, and first the binaries unless they are prebuilt.
pub(crate) fn run(prebuilt: Option<PathBuf>, options: Options) -> Result<()> {
    let programs = match prebuilt {
        Some(folder) => folder,
        None => build_programs(options.debug)?,
    };

    let out = target_folder().join("packages");
    let [deb, rpm] = pack(&programs, &out, options)?;
    let archive = archive::pack(&programs.join("hearth"), &out)?;
    for binary in ["hearth", "hearth-app"] {
        fs::copy(programs.join(binary), out.join(update_file_name(&system(), binary)))?;
    }

    for package in [deb, rpm, archive] {
        let bytes = fs::metadata(&package)?.len();
        let name = package.file_name().unwrap_or_default().to_string_lossy();
        print_line(&format!(
            "target/packages/{name}  ({}.{} MB)",
            bytes / 1_000_000,
            bytes / 100_000 % 10
        ));
    }
    print_line(
        "\nTo try it: sudo apt install ./target/packages/hearth_*.deb, then Hearth from the menu, or hearth-app.",
    );
    Ok(())
}

/// Returns the folder with the binaries.
fn build_programs(debug: bool) -> Result<PathBuf> {
    prepare::check(prepare::Need::APP)?;
    let mut runner = Runner::new(2);
    runner.step("Building the screens", in_ui("npm ci && npm run build"))?;
    let build = if debug {
        compile::hearth_and_app()
    } else {
        release_build(&["--bin", "hearth", "--bin", "hearth-app"])?
    };
    runner.step("Building hearth and the app", build)?;
    Ok(target_folder().join(if debug { "debug" } else { "release" }))
}

/// Packs the binaries in `programs`, which must run on this computer. Returns the paths of the .deb
/// and the .rpm.
pub(crate) fn pack(programs: &Path, out: &Path, options: Options) -> Result<[PathBuf; 2]> {
    let hearth = programs.join("hearth");
    let glibc = Glibc::required_by(&hearth)?.max(Glibc::required_by(&programs.join("hearth-app"))?);
    ensure!(
        glibc <= Glibc::OLDEST_SUPPORTED || options.allow_newer_glibc || options.debug,
        "The binaries need glibc {glibc}, but Ubuntu 22.04 has {}. Build a release with `cargo xtask bundle` on \
         Debian 12. For your own use, add --allow-newer-glibc.",
        Glibc::OLDEST_SUPPORTED
    );

    let documents = target_folder().join("linux-documents");
    let _old = fs::remove_dir_all(&documents);
    documents::write(&documents, Edition::Desktop, Some(&hearth))?;
    fs::copy(script("hearth-app.1"), documents.join("man/hearth-app.1"))?;

    let mut files = contents(programs, &documents);
    files.extend(manual_files(&documents)?);
    files.extend(compress_man_pages(&documents.join("man"))?);
    let package = Package {
        files,
        version: version(),
        glibc,
        date: source_date()?,
        is_compressed: !options.debug,
    };

    fs::create_dir_all(out)?;
    Ok([deb(&package, out)?, rpm(&package, out)?])
}

/// The timestamp of everything in a package, in Unix seconds. It depends only on the source, so
/// builds are reproducible.
pub(crate) fn source_date() -> Result<u32> {
    /// 1 January 2026. Debian's tools complain about files from 1970.
    const WITHOUT_GIT: u32 = 1_767_225_600;

    if let Ok(seconds) = std::env::var("SOURCE_DATE_EPOCH") {
        return seconds.parse().context("SOURCE_DATE_EPOCH must be a number of seconds");
    }

    let mut git = Command::new("git");
    git.current_dir(root()).args([
        "--git-dir=.git",
        "log",
        "-1",
        "--no-show-signature",
        "--format=%ct",
    ]);
    match output_of(&mut git) {
        Ok(seconds) => seconds.trim().parse().context("cannot read the date of the last commit"),
        Err(_) => Ok(WITHOUT_GIT),
    }
}

fn manual_files(documents: &Path) -> Result<Vec<PackageFile>> {
    let mut files = Vec::new();
    for entry in WalkDir::new(documents.join("manual")).sort_by_file_name() {
        let from = entry?.into_path();
        if from.is_file() {
            let to = format!("/usr/share/doc/hearth/{}", from.strip_prefix(documents)?.display());
            files.push(PackageFile { from, to, mode: 0o644 });
        }
    }
    Ok(files)
}

fn compress_man_pages(folder: &Path) -> Result<Vec<PackageFile>> {
    let mut pages = fs::read_dir(folder)?.collect::<Result<Vec<_>, _>>()?;
    pages.sort_by_key(fs::DirEntry::file_name);

    let mut files = Vec::new();
    for page in pages {
        let name = format!("{}.gz", page.file_name().display());
        let from = folder.join(&name);
        fs::write(&from, gzip(&fs::read(page.path())?)?)?;
        files.push(PackageFile { from, to: format!("/usr/share/man/man1/{name}"), mode: 0o644 });
    }
    Ok(files)
}

fn gzip(bytes: &[u8]) -> Result<Vec<u8>> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::best());
    encoder.write_all(bytes)?;
    Ok(encoder.finish()?)
}

/// dpkg and rpm sort `0.3.0~beta.1` before `0.3.0`. File names keep the hyphen, because GitHub
/// replaces a tilde.
fn package_manager_version(version: &str) -> String {
    version.replace('-', "~")
}

fn version() -> &'static str {
    env!("CARGO_PKG_VERSION")
}

fn system() -> String {
    format!("linux-{}", std::env::consts::ARCH)
}

fn script(name: &str) -> PathBuf {
    root().join("installers/linux").join(name)
}

fn deb(package: &Package, out: &Path) -> Result<PathBuf> {
    let architecture = match std::env::consts::ARCH {
        "x86_64" => "amd64",
        "aarch64" => "arm64",
        other => bail!("there is no package for {other} yet"),
    };

    let stage = out.join("deb");
    let _old = fs::remove_dir_all(&stage);
    let mut kib = 0;
    for PackageFile { from, to, mode } in &package.files {
        let bytes = fs::read(from).with_context(|| format!("cannot read {}", from.display()))?;
        place(&stage, to, &bytes, *mode)?;
        kib += bytes.len().div_ceil(1_024);
    }
    place(
        &stage,
        "/usr/share/doc/hearth/changelog.gz",
        &gzip(debian_changelog(package)?.as_bytes())?,
        0o644,
    )?;

    let control = format!(
        "Package: hearth\n\
         Version: {version}\n\
         Architecture: {architecture}\n\
         Maintainer: {MAINTAINER}\n\
         Installed-Size: {kib}\n\
         Depends: libc6 (>= {glibc}), {needs}\n\
         Recommends: {DEBIAN_RECOMMENDS}\n\
         Section: net\n\
         Priority: optional\n\
         Description: {SUMMARY}\n {description}\n",
        version = package_manager_version(package.version),
        glibc = package.glibc,
        needs = DEBIAN_NEEDS.join(", "),
        description = DESCRIPTION.replace('\n', "\n "),
    );
    place(&stage, "DEBIAN/control", control.as_bytes(), 0o644)?;
    for (from, to) in [
        ("after-install.sh", "postinst"),
        ("before-remove.sh", "prerm"),
        ("after-remove.sh", "postrm"),
    ] {
        place(&stage, &format!("DEBIAN/{to}"), &fs::read(script(from))?, 0o755)?;
    }

    let path = out.join(format!("hearth_{}_{architecture}.deb", package.version));
    let built = Command::new("dpkg-deb")
        .args([
            "--build",
            "--root-owner-group",
            if package.is_compressed { "-Zxz" } else { "-Znone" },
        ])
        .args([&stage, &path])
        .env("SOURCE_DATE_EPOCH", package.date.to_string())
        .status()
        .context("cannot start dpkg-deb; on other systems than Debian install the package dpkg")?;
    ensure!(built.success(), "dpkg-deb failed");

    fs::remove_dir_all(&stage)?;
    Ok(path)
}

/// Debian requires a changelog in its own format.
fn debian_changelog(package: &Package) -> Result<String> {
    let version = package_manager_version(package.version);
    let date = jiff::Timestamp::from_second(package.date.into())?.strftime("%a, %d %b %Y %T +0000");
    Ok(format!(
        "hearth ({version}) stable; urgency=medium\n\n  \
         * See /usr/share/doc/hearth/CHANGELOG.md.\n\n \
         -- {MAINTAINER}  {date}\n"
    ))
}

/// Writes a file below `stage`. Neither its mode nor those of its folders depend on the umask.
fn place(stage: &Path, to: &str, bytes: &[u8], mode: u32) -> Result<()> {
    let path = stage.join(to.trim_start_matches('/'));
    for folder in path.ancestors().skip(1).take_while(|folder| folder.starts_with(stage)) {
        fs::create_dir_all(folder)?;
        fs::set_permissions(folder, fs::Permissions::from_mode(0o755))?;
    }

    fs::write(&path, bytes).with_context(|| format!("cannot write {}", path.display()))?;
    fs::set_permissions(&path, fs::Permissions::from_mode(mode))?;
    Ok(())
}

fn rpm(package: &Package, out: &Path) -> Result<PathBuf> {
    let architecture = std::env::consts::ARCH;
    let version = package_manager_version(package.version);
    let compression =
        if package.is_compressed { rpm::CompressionType::Gzip } else { rpm::CompressionType::None };
    let config = rpm::BuildConfig::default().compression(compression).source_date(package.date);
    let mut builder = rpm::PackageBuilder::new("hearth", &version, LICENSE, architecture, SUMMARY);
    builder.using_config(config).description(DESCRIPTION).vendor("The Hearth developers");

    for PackageFile { from, to, mode } in &package.files {
        let options = rpm::FileOptions::new(to)
            .permissions(u16::try_from(*mode)?)
            .modified_at(package.date.into());
        builder.with_file(from, options)?;
    }

    builder.requires(rpm::Dependency::greater_eq("glibc", package.glibc.to_string()));
    for needed in FEDORA_NEEDS {
        builder.requires(rpm::Dependency::any(needed));
    }
    for recommended in FEDORA_RECOMMENDS {
        builder.recommends(rpm::Dependency::any(recommended));
    }

    builder.post_install_script(fs::read_to_string(script("after-install.sh"))?);
    builder.pre_uninstall_script(fs::read_to_string(script("before-remove.sh"))?);
    builder.post_uninstall_script(fs::read_to_string(script("after-remove.sh"))?);

    let path = out.join(format!("hearth-{}-1.{architecture}.rpm", package.version));
    builder.build()?.write_file(&path)?;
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
        assert!(
            entry.contains("Exec=hearth-app %u\n")
                && entry.contains("MimeType=x-scheme-handler/hearth;")
        );
        let config: serde_json::Value =
            serde_json::from_str(include_str!("../../../src-tauri/tauri.conf.json")).unwrap();
        assert_eq!(config["identifier"], "org.hearth.app");
        assert!(
            entry.contains("Icon=org.hearth.app\n") && info.contains("<id>org.hearth.app</id>")
        );
        assert!(
            !info.contains("<release ") && config["version"].is_null(),
            "only Cargo.toml states the version"
        );
    }

    #[test]
    fn all_package_files_except_programs_exist() {
        for PackageFile { from, to, .. } in
            contents(Path::new("/programs"), Path::new("/programs/documents"))
        {
            assert!(from.starts_with("/programs") || from.is_file(), "{}", from.display());
            assert!(to.starts_with("/usr/"), "{to}");
        }
        for name in ["after-install.sh", "before-remove.sh", "after-remove.sh"] {
            assert!(read(name).starts_with("#!/bin/sh\n"), "{name}");
        }
    }

    #[test]
    fn preview_rpm_has_a_tilde_and_ignores_file_times() {
        let folder = tempfile::tempdir().unwrap();
        let from = folder.path().join("hearth");
        let binary = fs::File::create(&from).unwrap();
        let package = Package {
            files: vec![PackageFile { from, to: "/usr/bin/hearth".to_owned(), mode: 0o755 }],
            version: "0.3.0-beta.1",
            glibc: Glibc::OLDEST_SUPPORTED,
            date: 1_700_000_000,
            is_compressed: true,
        };

        let path = rpm(&package, folder.path()).unwrap();
        let metadata = rpm::PackageMetadata::open(&path).unwrap();
        assert_eq!(metadata.get_version().unwrap(), "0.3.0~beta.1");
        assert_eq!(metadata.get_build_time().unwrap(), 1_700_000_000);

        let first = fs::read(&path).unwrap();
        binary.set_modified(std::time::UNIX_EPOCH).unwrap();
        assert!(first == fs::read(rpm(&package, folder.path()).unwrap()).unwrap());
    }

    #[test]
    fn permission_is_for_the_helper_of_the_package() {
        let policy = read("org.hearth.app.policy");
        let contents = contents(Path::new("/programs"), Path::new("/programs/documents"));
        let helper = contents.iter().find(|file| file.to.ends_with("always-on")).unwrap();
        assert!(
            policy.contains(&format!("exec.path\">{}</annotate>", helper.to))
                && helper.mode == 0o755
        );
        assert_eq!(
            policy.matches(">auth_admin<").count(),
            3,
            "an administrator confirms each change"
        );
    }

    #[test]
    fn service_uses_the_data_folder_of_the_app() {
        let service = read("hearth@.service");
        assert!(
            service.contains("User=%i\n") && service.contains("HEARTH_KEPT_RUNNING_BY=system\n")
        );
        assert!(service.contains(
            "/usr/bin/hearth run --wait-for-cluster --data-dir ${HOME}/.local/share/hearth\n"
        ));
    }
}
