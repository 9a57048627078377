//! Checks the dependencies of the crates against the rules in ARCHITECTURE.md.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;

use cargo_metadata::{DependencyKind, Metadata, MetadataCommand, Package};

/// Folders of `crates/`, from the lowest layer to the highest. Folders of one layer never use each
/// other.
const LAYERS: &[&[&str]] =
    &[&["core"], &["signing"], &["services"], &["obol", "ssv"], &["features"], &["programs"]];
/// Programs outside of `crates/programs`.
const OTHER_PROGRAMS: [&str; 2] = ["hearth-cli", "hearth-app"];
/// The one use of a higher layer: the signer has the key of an operator of SSV Network.
const EXCEPTION: (&str, &str) = ("hearth-signer-process", "hearth-ssv");

/// External libraries, and the only crates that may depend on them directly in shipped code.
const HOMES: &[(&str, &[&str])] = &[
    ("blst", &["hearth-crypto"]),
    ("k256", &["hearth-crypto"]),
    ("keccak", &["hearth-xmss"]),
    // The wallet page only recovers a signer, and must not link the crate with the keys.
    ("secp256k1", &["hearth-crypto", "hearth-wallet"]),
    ("snap", &["hearth-p2p"]),
    ("libp2p", &["hearth-p2p", "hearth-ssv-gossip"]),
    ("discv5", &["hearth-ssv-gossip"]),
    ("prost", &["hearth-obol"]),
    ("rsa", &["hearth-ssv"]),
    ("pgp", &["hearth-clients"]),
    ("ring", &["hearth-ssv"]),
    ("ed25519-dalek", &["hearth-update"]),
    // Operators of SSV Network have certificates that no one vouches for. No other client may
    // accept those.
    (
        "reqwest",
        &[
            "hearth-beacon",
            "hearth-channels",
            "hearth-clients",
            "hearth-ssv-dkg-client",
            "hearth-update",
            "hearth-web",
        ],
    ),
    ("self_update", &["hearth-update"]),
    ("tough", &["hearth-update"]),
    ("lettre", &["hearth-channels"]),
    (
        "rusqlite",
        &[
            "hearth-slashing",
            "hearth-history",
            "hearth-ssv-registry",
            "hearth-ssv-node",
            "hearth-slashing-data",
        ],
    ),
    ("landlock", &["hearth-clients", "hearth-signer-process"]),
    ("seccompiler", &["hearth-clients", "hearth-signer-process"]),
    ("clap", &["hearth-cli", "xtask", "xtask-tools"]),
    ("keyring", &["hearth-cli"]),
    ("ratatui", &["hearth-cli"]),
    ("prometheus-client", &["hearth-monitor"]),
    ("libfuzzer-sys", &["hearth-fuzz"]),
    ("tauri", &["hearth-app"]),
    // Only with a feature for development.
    ("ts-rs", &["hearth-model"]),
];

/// Crates without IO, clock and async runtime.
const PURE: &[&str] = &[
    "hearth-types",
    "hearth-text",
    "hearth-abi",
    "hearth-model",
    "hearth-crypto",
    "hearth-xmss",
    "hearth-qbft",
    "hearth-dkg",
    "hearth-shared-stake",
    "hearth-duties",
    "hearth-obol",
    "hearth-obol-duties",
    "hearth-lobby",
    "hearth-ssv",
    "hearth-ssv-duties",
    "hearth-keystore",
    "hearth-status",
];
/// Crates whose functions block. An async runtime would call them from its tasks.
const BLOCKING: &[&str] =
    &["hearth-files", "hearth-slashing", "hearth-signer", "hearth-home", "hearth-signer-process"];
/// Crates that choose messages to sign, and sign them.
const SIGNING: &[&str] = &[
    "hearth-qbft",
    "hearth-duties",
    "hearth-obol-duties",
    "hearth-ssv-duties",
    "hearth-slashing",
    "hearth-signer",
];
/// Paths by which code reaches notes of operators: their exchange, their kinds, and what is made
/// from them.
const NOTES: &[&str] =
    &["wire::notes", "_note::", "OperatorNotes", "hearth_obol::absence", "hearth_obol::charter"];
/// Ways to the workflow and to the signer.
const TO_SIGN: &[&str] =
    &["TaskResult::Input", "Effect::Input", "Effect::Prove", "Effect::Restart", "SignRequest"];
/// Crates that can hold a secret key.
const KEYS: &[&str] = &["hearth-crypto", "hearth-keystore"];
/// Async runtimes, and clients and servers for a network.
const NETWORK: &[&str] = &["tokio", "futures", "libp2p", "reqwest", "axum", "hyper"];
const IMPURE: &[&str] =
    &["tokio", "futures", "rusqlite", "libp2p", "reqwest", "axum", "hyper", "getrandom"];

pub(crate) fn workspace() -> &'static Metadata {
    static WORKSPACE: LazyLock<Metadata> = LazyLock::new(|| {
        MetadataCommand::new()
            .current_dir(hearth_tests::workspace())
            .no_deps()
            .other_options(["--offline".to_owned()])
            .exec()
            .expect("cargo metadata succeeds")
    });
    &WORKSPACE
}

/// Folder of each package below `crates/`.
pub(crate) fn folders_of_crates() -> BTreeSet<PathBuf> {
    let workspace = workspace();
    let crates = workspace.workspace_root.join("crates");
    let folders = workspace.packages.iter().filter_map(|package| package.manifest_path.parent());
    folders.filter(|folder| folder.starts_with(&crates)).map(PathBuf::from).collect()
}

fn shipped(package: &Package) -> BTreeSet<String> {
    let normal =
        package.dependencies.iter().filter(|dependency| dependency.kind == DependencyKind::Normal);
    normal.map(|dependency| dependency.name.clone()).collect()
}

/// Folder of each shipped package, by its name.
fn folders() -> BTreeMap<String, String> {
    let workspace = workspace();
    let crates = workspace.workspace_root.join("crates");
    let folder_of = |package: &Package| {
        if OTHER_PROGRAMS.contains(&package.name.as_str()) {
            return Some("programs".to_owned());
        }
        Some(package.manifest_path.strip_prefix(&crates).ok()?.iter().next()?.to_owned())
    };
    workspace
        .packages
        .iter()
        .filter_map(|package| Some((package.name.to_string(), folder_of(package)?)))
        .collect()
}

fn may_use(folder: &str, used: &str) -> bool {
    let layer = |folder| {
        LAYERS.iter().position(|layer| layer.contains(&folder)).expect("a folder of LAYERS")
    };
    folder == used || layer(used) < layer(folder)
}

#[test]
fn rule_forbids_higher_folders_and_the_other_protocol() {
    for (folder, used, is_allowed) in [
        ("ssv", "ssv", true),
        ("ssv", "core", true),
        ("features", "obol", true),
        ("services", "obol", false),
        ("ssv", "obol", false),
        ("obol", "ssv", false),
    ] {
        assert_eq!(may_use(folder, used), is_allowed, "{folder} uses {used}");
    }
}

#[test]
fn crates_use_only_their_own_folder_and_lower_ones() {
    let folders = folders();
    let mut forbidden = Vec::new();
    for package in workspace().workspace_packages() {
        let name = package.name.as_str();
        let Some(folder) = folders.get(name) else { continue };
        for used in shipped(package).iter().filter(|used| used.starts_with("hearth-")) {
            // Packages for tests have no folder.
            let is_allowed = folders.get(used).is_some_and(|of_used| may_use(folder, of_used));
            if !is_allowed && (name, used.as_str()) != EXCEPTION {
                forbidden.push(format!("{name} uses {used}"));
            }
        }
    }
    assert!(forbidden.is_empty(), "{forbidden:#?}");
}

#[test]
fn runners_reach_no_crate_of_the_other_protocol_except_for_the_operator_key() {
    let folders = folders();
    let reached = |runner: &str, folder: &str| {
        Vec::from_iter(
            closure(runner)
                .into_iter()
                .filter(|name| folders.get(name).is_some_and(|of| of == folder)),
        )
    };
    assert_eq!(reached("hearth-ssv-node", "obol"), [""; 0]);
    assert_eq!(reached("hearth-obol-node", "ssv"), ["hearth-ssv"]);
}

#[test]
fn drawing_has_each_crate_in_its_folder() {
    let page = include_str!("../../ARCHITECTURE.md");
    let drawing = page
        .split("```")
        .find(|block| block.contains(" programs/ "))
        .expect("a drawing of the crates");
    let mut drawn = BTreeMap::new();
    for (folder, names) in
        drawing.split(['\n', '│']).filter_map(|cell| cell.trim().split_once("/ "))
    {
        drawn.extend(
            names.split_whitespace().map(|name| (format!("hearth-{name}"), folder.to_owned())),
        );
    }

    assert_eq!(drawn, folders());
    for name in drawn.keys() {
        assert!(page.contains(&format!("| `{name}`")), "{name} has no row in the table");
    }
}

#[test]
fn libraries_are_used_only_by_their_crates() {
    for package in workspace().workspace_packages() {
        let depends = shipped(package);
        for (library, homes) in HOMES {
            let is_forbidden =
                depends.contains(*library) && !homes.contains(&package.name.as_str());
            assert!(!is_forbidden, "{} must not depend on {library}, only {homes:?}", package.name);
        }
    }
}

#[test]
fn pure_crates_have_no_io_no_clock_and_no_async_runtime() {
    for package in workspace().workspace_packages() {
        if PURE.contains(&package.name.as_str()) {
            let depends = shipped(package);
            for impure in IMPURE {
                assert!(
                    !depends.contains(*impure),
                    "{} is pure and must not depend on {impure}",
                    package.name
                );
            }
        }
    }
}

pub(crate) fn sources(folder: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(folder).expect("a folder of the workspace");
    let paths = entries.map(|entry| entry.expect("an entry").path());
    paths.flat_map(|path| if path.is_dir() { sources(&path) } else { vec![path] }).collect()
}

#[test]
fn only_hearth_status_sends_views() {
    for package in workspace().workspace_packages() {
        let folder = package.manifest_path.with_file_name("src");
        if ["hearth-api", "hearth-status"].contains(&package.name.as_str()) || !folder.exists() {
            continue;
        }
        for file in sources(folder.as_std_path()) {
            let source = std::fs::read(&file).expect("a source file");
            let sends = String::from_utf8_lossy(&source).contains("ViewSender");
            assert!(!sends, "{}: use `Publisher`, which takes only judged views", file.display());
        }
    }
}

#[test]
fn steps_of_a_runbook_run_nothing_by_themselves() {
    let crates = hearth_tests::workspace().join("crates");
    let mut files = sources(&crates.join("services/status/src"));
    files.push(crates.join("hearth-cli/src/commands/alerts/fix.rs"));
    for file in files {
        let source = std::fs::read_to_string(&file).expect("a source file");
        assert!(!source.contains("Command::new"), "{} starts a program", file.display());
    }
}

/// A live drill is the only effect of notes on the workflow. `tests/simulation/drills.rs` shows
/// that it changes no signed message.
#[test]
fn notes_of_operators_have_no_way_to_signed_messages() {
    let crates = hearth_tests::workspace().join("crates");
    let has = |source: &str, names: &[&str]| names.iter().any(|name| source.contains(name));
    for file in sources(&crates.join("signing/signer-process/src")) {
        let source = std::fs::read_to_string(&file).expect("a source file");
        assert!(!has(&source, NOTES), "{} reads notes", file.display());
    }
    for file in sources(&crates.join("obol/obol-node/src")) {
        let source = std::fs::read_to_string(&file).expect("a source file");
        // The event loop stores proofs of notes that contradict each other.
        let is_event_loop = file.ends_with("obol/obol-node/src/driver.rs");
        let leads_to_signing = has(&source, NOTES) && has(&source, TO_SIGN);
        assert!(
            is_event_loop || !leads_to_signing,
            "{} has notes and a way to the workflow",
            file.display()
        );
    }
}

/// All packages in a build of this one.
fn closure(name: &str) -> BTreeSet<String> {
    let mut tree = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    tree.args(["tree", "--offline", "--edges", "normal", "--prefix", "none", "--package", name]);
    let output = tree.current_dir(hearth_tests::workspace()).output().expect("cargo starts");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let lines = String::from_utf8_lossy(&output.stdout);
    lines.lines().filter_map(|line| line.split(' ').next()).map(str::to_owned).collect()
}

#[test]
fn forbidden_packages_are_not_reached_through_others() {
    // The types of the status view come from the crate that also has the socket.
    let pure = PURE
        .iter()
        .filter(|name| **name != "hearth-status")
        .map(|name| (*name, [NETWORK, &["rusqlite"]].concat()));
    let of_obol: &[&str] = &["hearth-obol", "hearth-cluster"];
    let blocking =
        BLOCKING.iter().map(|name| (*name, [NETWORK, of_obol, &["hearth-api"]].concat()));
    let signing = SIGNING.iter().map(|name| (*name, of_obol.to_vec()));
    let neutral = ["hearth-monitor", "hearth-runtime"]
        .map(|name| (name, [of_obol, &["hearth-obol-duties", "hearth-ssv", "libp2p"]].concat()));
    let others = [
        // No process has both keys and a web engine.
        ("hearth-app", KEYS.to_vec()),
        // These replace or start programs, serve a browser, or meet unknown peers.
        ("hearth-update", KEYS.to_vec()),
        ("hearth-clients", KEYS.to_vec()),
        ("hearth-wallet", KEYS.to_vec()),
        ("hearth-remote", KEYS.to_vec()),
        ("hearth-channels", KEYS.to_vec()),
        ("hearth-p2p", KEYS.to_vec()),
        ("hearth-ssv-gossip", KEYS.to_vec()),
        ("hearth-qbft", KEYS.to_vec()),
        ("hearth-node", vec!["hearth-wallet", "hearth-remote", "hearth-sim"]),
        // These know no status view, no command and no socket.
        ("hearth-runtime", vec!["hearth-api"]),
        ("hearth-settings", vec!["hearth-api"]),
        ("hearth-cluster", vec!["hearth-api"]),
        // Tests of pure crates use it.
        ("hearth-sim", vec!["hearth-obol", "hearth-obol-duties", "hearth-ssv"]),
    ];
    let mut closures = BTreeMap::new();
    for (name, forbidden) in pure.chain(blocking).chain(signing).chain(neutral).chain(others) {
        let closure = closures.entry(name).or_insert_with(|| closure(name));
        let reached: Vec<&str> =
            forbidden.into_iter().filter(|package| closure.contains(*package)).collect();
        assert!(closure.contains(name) && reached.is_empty(), "{name} reaches {reached:?}");
    }
}

#[test]
fn crates_take_version_license_and_lints_from_the_workspace() {
    for package in workspace().workspace_packages() {
        let manifest = std::fs::read_to_string(&package.manifest_path)
            .expect("a manifest that cargo just read");
        for line in
            ["version.workspace = true", "license.workspace = true", "[lints]\nworkspace = true"]
        {
            assert!(manifest.contains(line), "{}: its manifest lacks `{line}`", package.name);
        }
    }
}

#[test]
fn all_code_is_built_with_its_tests_where_it_is_linted() {
    for package in workspace().workspace_packages() {
        for target in &package.targets {
            // Pull requests lint the benchmarks. Programs for fuzzing need their own compiler.
            let is_apart = target.is_bench() || !target.required_features.is_empty();
            let is_linted = target.test || target.is_custom_build() || is_apart;
            assert!(is_linted, "{}: {} needs `test = true`", package.name, target.name);
        }
    }
}

/// Whether a documentation comment has an example: a block of code that is not marked as text.
fn has_example(source: &str) -> bool {
    let lines = source.lines().map(str::trim_start);
    let fences =
        lines.filter_map(|line| line.strip_prefix("/// ```").or(line.strip_prefix("//! ```")));
    // Every second one ends a block.
    fences.step_by(2).any(|kind| kind != "text")
}

#[test]
fn only_crates_with_examples_are_searched_for_them() {
    let crates = folders_of_crates();
    for package in workspace().workspace_packages() {
        let folder = PathBuf::from(package.manifest_path.with_file_name("src"));
        let Some(library) = package.targets.iter().find(|target| target.is_lib()) else { continue };
        if crates.iter().any(|of_crate| folder.starts_with(of_crate)) {
            let has_examples = sources(&folder).iter().any(|file| {
                let source = std::fs::read(file).expect("a source file");
                has_example(&String::from_utf8_lossy(&source))
            });
            assert_eq!(
                library.doctest, has_examples,
                "{}: `doctest` in its manifest",
                package.name
            );
        }
    }
}

#[test]
fn crates_with_assertions_for_development_are_tested_with_them() {
    let manifest = std::fs::read_to_string(hearth_tests::workspace().join("Cargo.toml"));
    let manifest = manifest.expect("the workspace has a manifest");
    for package in workspace().workspace_packages() {
        let folder = package.manifest_path.with_file_name("src");
        let has_them =
            manifest.contains(&format!("\n{} = {{ debug-assertions = true", package.name));
        if has_them || !folder.exists() {
            continue;
        }
        for file in sources(folder.as_std_path()) {
            let source = std::fs::read(&file).expect("a source file");
            let source = String::from_utf8_lossy(&source);
            let uses = source.contains("debug_assert!") || source.contains("debug_assert_");
            assert!(
                !uses,
                "{}: {} needs `debug-assertions` in Cargo.toml",
                file.display(),
                package.name
            );
        }
    }
}

/// Each package of a build with its features. Macros and build scripts can have a second line.
fn features(arguments: &[&str]) -> BTreeSet<String> {
    let mut tree = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    tree.args(["tree", "--prefix", "none", "--format", "{p} {f}"]).args(arguments);
    let output = tree.current_dir(hearth_tests::workspace()).output().expect("cargo starts");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout)
        .lines()
        .map(|line| line.trim_end_matches(" (*)").to_owned())
        .collect()
}

#[test]
fn libraries_have_the_same_features_in_each_development_build() {
    let of_all = features(&["--workspace", "--features", "xtask-features/all,xtask-features/app"]);
    let hearth = [
        "--edges",
        "no-dev",
        "-p",
        "hearth-cli",
        "-p",
        "xtask-features",
        "-F",
        "xtask-features/all",
    ];
    let app = [&hearth[..], &["-p", "hearth-app", "-F", "xtask-features/app"]].concat();
    let plain_cargo_test = [];
    for build in [&hearth[..], &app, &plain_cargo_test] {
        let of_build = features(build);
        let other =
            of_build.difference(&of_all).filter(|line| !line.starts_with("xtask-features "));
        let names = BTreeSet::from_iter(other.filter_map(|line| line.split(' ').next()));
        let has_name =
            |line: &&String| line.split(' ').next().is_some_and(|name| names.contains(name));
        let wanted = Vec::from_iter(of_all.difference(&of_build).filter(has_name));
        assert!(names.is_empty(), "xtask/features/Cargo.toml needs these features: {wanted:#?}");
    }
}

#[test]
fn features_for_development_reach_no_release() {
    let of_release = features(&["--edges", "no-dev", "--workspace"]);
    let tokio =
        of_release.iter().find(|line| line.starts_with("tokio ")).expect("the node uses it");
    assert!(!tokio.contains("test-util"), "{tokio}");

    // This feature creates leanXMSS keys for public networks, and signs duties with their seeds.
    let shipped = features(&["--edges", "no-dev", "-p", "hearth-cli", "-p", "hearth-app"]);
    let xmss = shipped.iter().find(|line| line.starts_with("hearth-xmss ")).expect("both use it");
    assert!(!xmss.contains("testing"), "{xmss}");
}

#[test]
fn plain_cargo_selects_every_crate_and_runs_hearth() {
    let selected = workspace().workspace_default_packages();
    let names = BTreeSet::from_iter(selected.iter().map(|package| package.name.as_str()));
    for name in folders().keys() {
        assert_eq!(
            names.contains(name.as_str()),
            name != "hearth-app",
            "{name} in `default-members`"
        );
    }

    let binaries =
        selected.iter().flat_map(|package| &package.targets).filter(|target| target.is_bin());
    assert_eq!(Vec::from_iter(binaries.map(|target| target.name.as_str())), ["hearth"]);
}
