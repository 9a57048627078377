//! Checks that the workflows of GitHub match the workspace.

#![allow(clippy::unwrap_used, clippy::panic, reason = "a test may fail")]

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use cargo_metadata::{MetadataCommand, Target};
use hearth_tests::workspace;
use regex::Regex;

#[test]
fn commands_of_workflows_are_texts_in_yaml() {
    for entry in fs::read_dir(workspace().join(".github/workflows")).unwrap() {
        let workflow = fs::read_to_string(entry.unwrap().path()).unwrap();
        let commands =
            workflow.lines().filter_map(|line| line.trim_start().strip_prefix("- run: "));
        // Source: YAML 1.2, "Plain Style". Quoted texts and blocks may have these characters.
        for command in commands.filter(|command| !command.starts_with(['"', '\'', '|', '>'])) {
            let is_plain =
                !command.contains(": ") && !command.contains(" #") && !command.ends_with(':');
            assert!(is_plain, "needs quotes: {command}");
        }
    }
}

#[test]
fn workflows_and_signers_use_the_oldest_supported_compiler() {
    let pin = Regex::new(r"(?:RUSTUP_TOOLCHAIN(?:: |=)|\brust:)([\w.]+)").unwrap();
    let recipe =
        fs::read_to_string(workspace().join("docs/internals/release-manifest.md")).unwrap();
    assert!(
        recipe.contains("export RUSTUP_TOOLCHAIN="),
        "the recipe for signers names no compiler"
    );
    let mut texts = vec![recipe];
    for (name, text) in workflows() {
        let compiles = name != "image.yml" || text.contains("cargo ");
        assert!(
            !compiles || text.contains("\n  RUSTUP_TOOLCHAIN: "),
            "{name} would use the newest compiler"
        );
        texts.push(text);
    }

    let pins = texts.iter().flat_map(|text| pin.captures_iter(text));
    let versions: BTreeSet<&str> = pins.map(|found| found.get(1).unwrap().as_str()).collect();
    assert_eq!(versions.len(), 1, "{versions:?}");
    // Without its third number, a version would change with each patch of Rust.
    let (release, _patch) = versions.first().unwrap().rsplit_once('.').unwrap();
    assert_eq!(release, env!("CARGO_PKG_RUST_VERSION"), "{versions:?}");
}

#[test]
fn no_workflow_excuses_missing_tools() {
    for (name, text) in workflows() {
        assert!(!text.contains("HEARTH_COMPLETE"), "{name}: only .ci/run sets HEARTH_COMPLETE");
    }
}

#[test]
fn actions_are_pinned_by_commit() {
    let pinned = Regex::new(r"^\./|@[0-9a-f]{40} # v[\d.]+$").unwrap();
    let prepare =
        fs::read_to_string(workspace().join(".github/actions/prepare/action.yml")).unwrap();
    for text in workflows().into_iter().map(|(_, text)| text).chain([prepare]) {
        for (_, action) in text.lines().filter_map(|line| line.split_once("uses: ")) {
            assert!(pinned.is_match(action), "a tag can be moved: {action}");
        }
    }
}

#[test]
fn runners_are_pinned_by_version() {
    let moving_label = Regex::new(r"\b(ubuntu|windows|macos)-latest\b").unwrap();
    for (name, text) in workflows() {
        let label = moving_label.find(&text).map(|label| label.as_str());
        assert_eq!(label, None, "{name}: GitHub moves this label to newer systems");
    }
}

#[test]
fn release_restores_no_cache() {
    let release = workflow("release.yml");
    for action in
        release.lines().filter_map(|line| line.split_once("uses: ")).map(|(_, action)| action)
    {
        assert!(action.starts_with("actions/") && !action.contains("cache"), "{action}");
    }
    let without_cache = release.matches("package-manager-cache: false").count();
    assert_eq!(release.matches("uses: actions/setup-node").count(), without_cache);
}

#[test]
fn every_simulation_gets_new_seeds_each_night() {
    let nightly = workflow("nightly.yml");
    let row = Regex::new(r"(?m)^ *- \{ tests: (.+), seeds: [1-9]\d* \}$").unwrap();
    let rows: Vec<&str> =
        row.captures_iter(&nightly).map(|found| found.get(1).unwrap().as_str()).collect();
    let simulations = simulations();
    assert!(!simulations.is_empty(), "no simulation was found");
    for simulation in &simulations {
        assert!(
            rows.iter().any(|row| simulation.is_run_by(row)),
            "nightly.yml has no row for {simulation:?}"
        );
    }
    for row in rows {
        assert!(
            simulations.iter().any(|simulation| simulation.is_run_by(row)),
            "{row} runs no simulation"
        );
    }
}

#[test]
fn row_runs_only_its_program_and_the_modules_of_its_filter() {
    let simulation =
        Simulation { program: "-p a --test it".to_owned(), module: "change::world".to_owned() };
    for (row, expected) in [
        ("-p a --test it", true),
        ("-p a --test it change", true),
        ("-p a --test it change::switch", false),
        ("-p a --test items", false),
        ("-p b --test it", false),
    ] {
        assert_eq!(simulation.is_run_by(row), expected, "{row}");
    }
}

fn workflow(name: &str) -> String {
    fs::read_to_string(workspace().join(".github/workflows").join(name)).unwrap()
}

/// File name and text of each workflow.
fn workflows() -> Vec<(String, String)> {
    let mut found = Vec::new();
    for entry in fs::read_dir(workspace().join(".github/workflows")).unwrap() {
        let name = entry.unwrap().file_name().into_string().unwrap();
        let text = workflow(&name);
        found.push((name, text));
    }
    found
}

/// Module that calls `hearth_testkit::seeds`.
#[derive(Debug)]
struct Simulation {
    /// Arguments of `cargo test` that select its program.
    program: String,
    /// Path in that program. Empty for the root.
    module: String,
}

impl Simulation {
    /// Whether `cargo test` runs the module with these arguments: a program, and at most one
    /// filter.
    fn is_run_by(&self, arguments: &str) -> bool {
        let filter =
            arguments.strip_prefix(self.program.as_str()).and_then(|rest| rest.strip_prefix(' '));
        arguments == self.program || filter.is_some_and(|filter| self.module.contains(filter))
    }
}

fn simulations() -> Vec<Simulation> {
    let mention = Regex::new(r"(fn )?\bseeds\(").unwrap();
    let metadata =
        MetadataCommand::new().no_deps().other_options(["--offline".to_owned()]).exec().unwrap();
    let mut found = Vec::new();
    for package in metadata.workspace_packages() {
        for target in &package.targets {
            let Some(selection) = selection(target) else { continue };
            for (module, file) in modules(target.src_path.as_std_path()) {
                let source = fs::read_to_string(file).unwrap();
                let has_call =
                    mention.find_iter(&source).any(|text| !text.as_str().starts_with("fn "));
                if has_call {
                    found.push(Simulation {
                        program: format!("-p {} {selection}", package.name),
                        module,
                    });
                }
            }
        }
    }
    found
}

/// Option of `cargo test` for a target. `None` for benchmarks, examples and build scripts.
fn selection(target: &Target) -> Option<String> {
    if target.is_test() {
        Some(format!("--test {}", target.name))
    } else if target.is_bin() {
        Some(format!("--bin {}", target.name))
    } else {
        target.is_lib().then(|| "--lib".to_owned())
    }
}

/// Path and file of each module of the program that starts in the file `root`.
fn modules(root: &Path) -> Vec<(String, PathBuf)> {
    let has_own_folder = root.ends_with("main.rs") || root.ends_with("lib.rs");
    let folder =
        if has_own_folder { root.parent().unwrap().to_path_buf() } else { root.with_extension("") };
    let mut found = vec![(String::new(), root.to_path_buf())];
    for file in sources(&folder).into_iter().filter(|file| file.as_path() != root) {
        let relative = file.strip_prefix(&folder).unwrap().with_extension("");
        let module = relative.to_str().unwrap().replace(['/', '\\'], "::");
        found.push((module, file));
    }
    found
}

/// Rust files below a folder, without those of builds and installed packages. Empty if the folder
/// does not exist.
fn sources(folder: &Path) -> Vec<PathBuf> {
    if !folder.is_dir()
        || ["target", "node_modules", ".work"].iter().any(|name| folder.ends_with(name))
    {
        return Vec::new();
    }
    let mut found = Vec::new();
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.extension().is_some_and(|extension| extension == "rs") {
            found.push(path);
        } else {
            found.extend(sources(&path));
        }
    }
    found
}
