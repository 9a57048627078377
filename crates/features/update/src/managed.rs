//! Detects installations that must not update themselves, because they belong to a package manager,
//! a disk image or another user.

use std::path::Path;

use hearth_types::shell::quote;
use hearth_types::system::System;

use crate::manifest::{Download, Manifest};

/// This file exists if Hearth was installed as a Debian package.
const DEBIAN_LIST: &str = "/var/lib/dpkg/info/hearth.list";
/// This binary exists on systems that use RPM packages.
const RPM: &str = "/usr/bin/rpm";

/// Who manages the binaries, if the node must not replace them itself.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Manager {
    /// A package manager, identified by the extension of its packages: `deb` or `rpm`.
    Package(&'static str),
    /// A macOS app bundle, whose signature covers all of its files.
    DiskImage,
    /// Another user, such as root.
    OtherUser,
}

impl Manager {
    /// Detects who manages the binary at `node`. Returns `None` if the node can replace it.
    /// `exists` checks for a file, and `is_writable` is whether the node can create files next to
    /// its binary.
    pub fn detect_with(
        node: &Path,
        exists: impl Fn(&Path) -> bool,
        is_writable: bool,
    ) -> Option<Self> {
        let of_system = node.starts_with("/usr") && !node.starts_with("/usr/local");
        if of_system && exists(Path::new(DEBIAN_LIST)) {
            return Some(Self::Package("deb"));
        }
        if of_system && exists(Path::new(RPM)) {
            return Some(Self::Package("rpm"));
        }

        if node.parent().is_some_and(|folder| folder.ends_with("Contents/MacOS")) {
            return Some(Self::DiskImage);
        }
        (!is_writable).then_some(Self::OtherUser)
    }

    /// Like [`Self::detect_with`], using this computer's file system.
    pub fn detect(node: &Path) -> Option<Self> {
        let is_writable = tempfile::tempfile_in(hearth_files::write::parent(node)).is_ok();
        Self::detect_with(node, Path::exists, is_writable)
    }

    /// The shell command with which the owner can install a release. `None` if there's no such
    /// command, and the file has to be installed by hand.
    ///
    /// `node` holds the paths of the node's binary and of its data folder.
    pub fn command(
        self,
        manifest: &Manifest,
        system: &str,
        node: (&Path, &Path),
    ) -> Option<String> {
        let packages = manifest.for_system(system).packages;
        let package =
            |end: &str| packages.iter().find(|package| package.name.ends_with(&format!(".{end}")));

        match self {
            Self::Package(end) => {
                let tool = if end == "deb" { "apt" } else { "dnf" };
                Some(match package(end) {
                    Some(package) => {
                        let file = quote(System::THIS, &format!("./{}", package.name));
                        format!("{} && sudo {tool} install {file}", fetch(package, "sha256sum"))
                    }
                    None if end == "deb" => {
                        "sudo apt update && sudo apt install --only-upgrade hearth".into()
                    }
                    None => "sudo dnf upgrade hearth".into(),
                })
            }
            Self::DiskImage => package("dmg").map(|image| {
                let file = quote(System::THIS, &image.name);
                format!("{} && open {file}", fetch(image, "shasum -a 256"))
            }),
            Self::OtherUser if cfg!(windows) => None,
            Self::OtherUser => {
                let [binary, data_dir] =
                    [node.0, node.1].map(|path| quote(System::THIS, &path.to_string_lossy()));
                Some(format!("sudo {binary} update --data-dir {data_dir}"))
            }
        }
    }
}

/// A shell command that downloads a package, and checks its hash with `tool`. All values come from
/// the signed manifest.
fn fetch(Download { name, url, sha256, .. }: &Download, tool: &str) -> String {
    let [name, url, checksum] =
        [name, url, &format!("{sha256}  {name}")].map(|text| quote(System::THIS, text));
    format!("curl -fLo {name} {url} && echo {checksum} | {tool} -c")
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use semver::Version;

    use super::*;
    use crate::manifest::SystemRelease;

    #[test]
    fn program_is_replaced_only_if_no_one_else_manages_it() {
        use Manager::{DiskImage, OtherUser, Package};
        for (program, files, is_writable, expected) in [
            ("/usr/bin/hearth", &[DEBIAN_LIST, RPM][..], false, Some(Package("deb"))),
            ("/usr/bin/hearth", &[DEBIAN_LIST], true, Some(Package("deb"))),
            ("/usr/bin/hearth", &[RPM], false, Some(Package("rpm"))),
            ("/usr/bin/hearth", &[], false, Some(OtherUser)),
            ("/usr/local/bin/hearth", &[DEBIAN_LIST], false, Some(OtherUser)),
            ("/home/maya/bin/hearth", &[DEBIAN_LIST], true, None),
            ("/Applications/Hearth.app/Contents/MacOS/hearth", &[], true, Some(DiskImage)),
        ] {
            let exists = |path: &Path| files.iter().any(|file| Path::new(file) == path);
            assert_eq!(
                Manager::detect_with(Path::new(program), exists, is_writable),
                expected,
                "{program}, {files:?}"
            );
        }
    }

    #[test]
    fn command_fetches_the_package_and_checks_it() {
        let package = |name: &str| Download {
            name: name.into(),
            url: format!("https://example.org/{name}"),
            bytes: 1,
            sha256: "ab".repeat(32),
        };
        let packages = vec![package("hearth_0.2.0_amd64.deb"), package("Hearth.dmg")];
        let systems =
            BTreeMap::from([("s".to_owned(), SystemRelease { packages, ..Default::default() })]);
        let manifest = Manifest {
            counter: 1,
            expires_ms: 1,
            version: Version::new(0, 2, 0),
            notes: Vec::new(),
            security: false,
            works_with: BTreeMap::new(),
            latest_fork: 0,
            writes: 1,
            systems,
        };
        let node = (Path::new("/usr/local/bin/hearth"), Path::new("/home/maya/my node's data"));
        let command = |manager: Manager, system| manager.command(&manifest, system, node);
        let hash = "ab".repeat(32);
        assert_eq!(
            command(Manager::Package("deb"), "s").unwrap(),
            format!(
                "curl -fLo hearth_0.2.0_amd64.deb https://example.org/hearth_0.2.0_amd64.deb && \
                 echo \"{hash}  hearth_0.2.0_amd64.deb\" | sha256sum -c && sudo apt install ./hearth_0.2.0_amd64.deb"
            )
        );
        assert!(command(Manager::DiskImage, "s").unwrap().ends_with("&& open Hearth.dmg"));
        for (manager, expected) in [
            (
                Manager::Package("deb"),
                Some("sudo apt update && sudo apt install --only-upgrade hearth"),
            ),
            (Manager::Package("rpm"), Some("sudo dnf upgrade hearth")),
            (Manager::DiskImage, None),
            #[cfg(unix)]
            (
                Manager::OtherUser,
                Some("sudo /usr/local/bin/hearth update --data-dir \"/home/maya/my node's data\""),
            ),
        ] {
            assert_eq!(command(manager, "another system").as_deref(), expected, "{manager:?}");
        }
    }
}
