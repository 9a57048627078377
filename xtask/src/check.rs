//! Quick checks of what a change touches: format, words, lints and tests of a crate and those that depend on it.

use std::collections::BTreeSet;
use std::process::Command;

use anyhow::{Context, Result, bail};
use serde::Deserialize;

use crate::steps::{Runner, cargo, print_line, root};
use crate::{TESTED, window, words};

/// The workspace, as cargo describes it.
#[derive(Deserialize)]
pub(crate) struct Workspace {
    packages: Vec<Package>,
}

#[derive(Deserialize)]
struct Package {
    name: String,
    manifest_path: String,
    dependencies: Vec<Dependency>,
}

#[derive(Deserialize)]
struct Dependency {
    name: String,
    /// Development dependencies have the kind `dev`.
    kind: Option<String>,
}

impl Workspace {
    pub(crate) fn read() -> Result<Self> {
        let output = cargo(["metadata", "--no-deps", "--format-version", "1"]).output()?;
        if !output.status.success() {
            bail!("cargo metadata failed: {}", String::from_utf8_lossy(&output.stderr));
        }
        Ok(serde_json::from_slice(&output.stdout)?)
    }

    /// Name of the package with this `Cargo.toml`.
    pub(crate) fn package_at(&self, manifest: &str) -> Option<&str> {
        self.packages.iter().find(|it| it.manifest_path == manifest).map(|it| it.name.as_str())
    }

    /// Packages that contain one of these files, given relative to the workspace.
    fn owners(&self, files: &[String], workspace: &str) -> BTreeSet<&str> {
        let folder = |package: &Package| {
            let folder = package.manifest_path.trim_end_matches("Cargo.toml").replace('\\', "/");
            folder.strip_prefix(workspace).unwrap_or(&folder).trim_start_matches('/').to_owned()
        };
        let folders: Vec<(String, &str)> =
            self.packages.iter().map(|it| (folder(it), it.name.as_str())).collect();
        let owner = |file: &String| {
            // A package can lie in the folder of another one. The innermost one owns the file.
            let inside = folders.iter().filter(|(folder, _)| file.starts_with(folder.as_str()));
            inside.max_by_key(|(folder, _)| folder.len()).map(|(_, name)| *name)
        };
        files.iter().filter_map(owner).collect()
    }

    /// These packages and all that are built with them. Tests that depend on a package count only for that package.
    fn with_dependents<'a>(&'a self, names: &BTreeSet<&'a str>) -> BTreeSet<&'a str> {
        let mut found = names.clone();
        loop {
            let uses_found = |package: &&Package| {
                let shipped = package.dependencies.iter().filter(|it| it.kind.as_deref() != Some("dev"));
                !found.contains(package.name.as_str())
                    && shipped.into_iter().any(|it| found.contains(it.name.as_str()))
            };
            let more: Vec<&str> = self.packages.iter().filter(uses_found).map(|it| it.name.as_str()).collect();
            if more.is_empty() {
                return found;
            }
            found.extend(more);
        }
    }
}

/// Files that differ from the last commit, or those of the last commit if none do.
fn changed_files() -> Result<Vec<String>> {
    let git = |arguments: &[&str]| {
        let output =
            Command::new("git").args(arguments).current_dir(root()).output().context("cannot start git")?;
        anyhow::Ok(String::from_utf8(output.stdout)?.lines().map(str::to_owned).collect::<Vec<_>>())
    };
    let mut files = git(&["diff", "--name-only", "HEAD"])?;
    files.extend(git(&["ls-files", "--others", "--exclude-standard"])?);
    if files.is_empty() { git(&["diff", "--name-only", "HEAD~1", "HEAD"]) } else { Ok(files) }
}

pub(crate) fn run(name: Option<&str>) -> Result<()> {
    let workspace = Workspace::read()?;
    let files = if name.is_none() { changed_files()? } else { Vec::new() };
    let touched = match name {
        Some(name) => {
            let known = |it: &&Package| it.name == name || it.name == format!("hearth-{name}");
            let package = workspace.packages.iter().find(known);
            BTreeSet::from([package.with_context(|| format!("there is no crate {name}"))?.name.as_str()])
        }
        None => workspace.owners(&files, &root().canonicalize()?.to_string_lossy().replace('\\', "/")),
    };
    let screens = files.iter().any(|file| file.starts_with("ui/"));
    let linted = workspace.with_dependents(&touched);
    let mut runner = Runner::new(1 + 2 * usize::from(!touched.is_empty()) + usize::from(screens));
    runner.step("Format", cargo(["fmt", "--all", "--check"]))?;
    words::check()?;
    if !touched.is_empty() {
        print_line(&format!("\nChanged: {}. Built with it: {}.", list(&touched), list(&linted)));
        let select = |names: &BTreeSet<&str>| {
            names.iter().flat_map(|name| ["--package".to_owned(), (*name).to_owned()]).collect::<Vec<_>>()
        };
        let mut lints = vec!["clippy".to_owned()];
        lints.extend(select(&linted));
        lints.extend(["--all-targets", "--", "--deny", "warnings"].map(str::to_owned));
        runner.step("Lints", cargo(lints))?;
        let mut tests = vec!["test".to_owned()];
        tests.extend(select(&touched));
        tests.extend(TESTED.iter().map(|target| (*target).to_owned()));
        runner.step("Tests", cargo(tests))?;
    }
    if screens {
        runner.step("Types, lints and unit tests of the screens", window::check())?;
    }
    runner.finish("Checked. cargo xtask test runs everything.");
    Ok(())
}

fn list(names: &BTreeSet<&str>) -> String {
    names.iter().copied().collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn workspace() -> Workspace {
        let package = |name: &str, folder: &str, dependencies: &[(&str, Option<&str>)]| Package {
            name: name.to_owned(),
            manifest_path: format!("/home/maya/hearth/{folder}Cargo.toml"),
            dependencies: dependencies
                .iter()
                .map(|(name, kind)| Dependency { name: (*name).to_owned(), kind: kind.map(str::to_owned) })
                .collect(),
        };
        Workspace {
            packages: vec![
                package("types", "crates/types/", &[]),
                package("node", "crates/node/", &[("types", None)]),
                package("app", "src-tauri/", &[("node", None)]),
                package("tests", "tests/", &[("node", Some("dev"))]),
                package("fuzz", "tests/fuzz/", &[]),
            ],
        }
    }

    #[test]
    fn a_file_belongs_to_the_innermost_package() {
        let workspace = workspace();
        for (file, owner) in [
            ("crates/types/src/lib.rs", Some("types")),
            ("tests/desktop/shell.rs", Some("tests")),
            ("tests/fuzz/src/lib.rs", Some("fuzz")),
            ("README.md", None),
        ] {
            let owners = workspace.owners(&[file.to_owned()], "/home/maya/hearth");
            assert_eq!(owners.into_iter().next(), owner, "{file}");
        }
    }

    #[test]
    fn lints_cover_what_is_built_with_a_change() {
        let workspace = workspace();
        let found = workspace.with_dependents(&BTreeSet::from(["types"]));
        assert_eq!(found, BTreeSet::from(["types", "node", "app"]));
    }
}
