//! Default data folder of all commands: `hearth` in the current folder.
//!
//! Earlier versions used Charon's `.charon` in most commands. If such a folder is in use, the command keeps it
//! and prints a message. Commands that need an existing folder find that of the app from any other one.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::sync::Once;

use anyhow::bail;
use hearth_cluster::{VerifyOptions, show};
use hearth_home::folder::{LOCK, cluster_folders};
use hearth_types::system::System;

use crate::output;

const FOLDER: &str = "hearth";
const EARLIER: &str = ".charon";

/// Files and folders that identify the data folder of a node.
const OF_A_NODE: [&str; 6] = [
    "charon-enr-private-key",
    "cluster-lock.json",
    "cluster-definition.json",
    "settings.toml",
    "hearth.lock",
    "clusters",
];
/// Files that Charon does not create.
const OF_HEARTH: [&str; 2] = ["slashing.sqlite", "settings.toml"];

/// Variables of Charon for its folder: two files in it, and the folder itself.
const VARIABLES: [&str; 3] = ["CHARON_LOCK_FILE", "CHARON_PRIVATE_KEY_FILE", "CHARON_DATA_DIR"];

/// Data folder, with a message if the choice needs one.
type Choice = (PathBuf, Option<String>);

/// Returns the given folder, or the default one, for commands that may create it. Prints a message once if the choice needs one.
pub(crate) fn new_folder(given: Option<&Path>) -> PathBuf {
    given.map_or_else(|| announced(default_folder()), Path::to_owned)
}

/// Same as [`new_folder`], for commands that need an existing one. If there is no data folder here, they use that
/// of the app. With `--yes` they do not, because a script in the wrong folder could stop that node.
pub(crate) fn data_folder(given: Option<&Path>) -> PathBuf {
    let choose = || {
        let variable = |name: &str| std::env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
        let app = System::THIS.folder_of_app(variable, std::env::home_dir());
        or_that_of_the_app(
            or_here(default_folder(), Path::new(".")),
            app,
            std::env::args_os().any(|word| word == "--yes"),
        )
    };
    given.map_or_else(|| announced(choose()), Path::to_owned)
}

fn announced((folder, notice): Choice) -> PathBuf {
    static SHOWN: Once = Once::new();
    SHOWN.call_once(|| notice.into_iter().for_each(output::stderr_line));
    folder
}

fn default_folder() -> Choice {
    let here = Path::new("");
    match named(here, |name| std::env::var(name).ok()) {
        Some((folder, notice)) => (folder, Some(notice)),
        None => {
            let (folder, notice) = usual(here);
            (folder.into(), notice)
        }
    }
}

/// Replaces a folder without a node by the current one, if a node has run in that.
fn or_here((folder, notice): Choice, here: &Path) -> Choice {
    let is_inside = notice.is_none() && !has(&folder, &OF_A_NODE) && has(here, &["hearth.lock"]);
    if is_inside {
        (here.to_owned(), Some("Using this folder as the data folder.".into()))
    } else {
        (folder, notice)
    }
}

/// Replaces a folder without a node by that of the app's node, unless a variable names it. A node without a cluster
/// counts as well. `is_confirmed`: the command asks no question, so the owner has to name the other folder.
fn or_that_of_the_app((folder, notice): Choice, app: Option<PathBuf>, is_confirmed: bool) -> Choice {
    let is_free = notice.is_none() && !has(&folder, &OF_A_NODE);
    match app.filter(|app| is_free && has(app, &OF_A_NODE)) {
        Some(app) if is_confirmed => {
            let app = output::argument(&app);
            let notice = format!("There is no data folder here. For the node of the app, add --data-dir {app}");
            (folder, Some(notice))
        }
        Some(app) => {
            let notice = format!(
                "Using the data folder of the app, {}, because there is none here. To use another one, add \
                 --data-dir DIR",
                output::argument(&app)
            );
            (app, Some(notice))
        }
        None => (folder, notice),
    }
}

/// Data folder of a lock, a node key or a folder of key shares. Returns `None` for another name, because nodes
/// read only these.
pub(crate) fn folder_of(file: &str) -> Option<PathBuf> {
    let file = Path::new(file);
    let names = ["cluster-lock.json", "charon-enr-private-key", "validator_keys"];
    let is_in_folder = |name: &std::ffi::OsStr| names.iter().any(|known| name == *known);
    if !is_in_folder(file.file_name()?) {
        return None;
    }
    let folder = file.parent()?;
    Some(if folder.as_os_str().is_empty() { ".".into() } else { folder.to_owned() })
}

/// Folder that Charon's variables name, with a message. They do not count next to the folder of a Hearth node,
/// because it has a signing history.
fn named(here: &Path, variable: impl Fn(&str) -> Option<String>) -> Option<(PathBuf, String)> {
    if has(&here.join(FOLDER), &OF_A_NODE) || has(&here.join(EARLIER), &OF_HEARTH) {
        return None;
    }
    VARIABLES.iter().find_map(|name| {
        let value = variable(name).filter(|value| !value.is_empty())?;
        let folder = if name.ends_with("_FILE") { folder_of(&value)? } else { value.into() };
        let notice = format!("Using the data folder {}, because of {name}", output::argument(&folder));
        Some((folder, notice))
    })
}

/// Same as [`data_folder`], for commands that have always used `hearth`.
pub(crate) fn imported_folder(given: Option<&Path>) -> PathBuf {
    match given {
        None if has(Path::new(FOLDER), &OF_A_NODE) => FOLDER.into(),
        given => data_folder(given),
    }
}

/// Folder of the cluster in a data folder, for commands that use the files of one cluster. The app has all its
/// clusters in `clusters/`, also the first one.
///
/// Errors: there are several. The message has the same command for each of them.
pub(crate) fn cluster_folder(data_folder: PathBuf) -> anyhow::Result<PathBuf> {
    only_cluster(data_folder, |cluster| command_for(cluster, std::env::args_os()))
}

/// Same as [`cluster_folder`]. `command`: this command with another folder.
pub(crate) fn only_cluster(data_folder: PathBuf, command: impl Fn(&Path) -> String) -> anyhow::Result<PathBuf> {
    if data_folder.join(LOCK).exists() {
        return Ok(data_folder);
    }
    let clusters = cluster_folders(&data_folder).unwrap_or_default();
    match clusters.as_slice() {
        // The command reports the missing file.
        [] => Ok(data_folder),
        [only] => Ok(only.clone()),
        several => {
            let line = |cluster: &PathBuf| {
                let facts = show(&cluster.join(LOCK), &VerifyOptions::default());
                let name = facts.map(|facts| output::plain(&facts.name)).unwrap_or_default();
                let title = if name.is_empty() { name } else { format!("\n\"{name}\":") };
                format!("\n{title}\n  {}", command(cluster))
            };
            bail!(
                "{} has {} clusters, and this command works with one. Choose its folder:{}",
                data_folder.display(),
                several.len(),
                several.iter().map(line).collect::<String>()
            )
        }
    }
}

/// Message with the next steps, for a command that needs a cluster in this folder.
pub(crate) fn no_cluster(folder: &Path) -> String {
    format!(
        "{} has no cluster. If your node has another folder, add --data-dir with it. Otherwise create a cluster with the other \
         operators: start `hearth run --wait-for-cluster`, then use `hearth cluster create` or `hearth cluster join`. Or import one \
         (hearth charon import)",
        folder.display()
    )
}

/// Command line of this process with the folder of a cluster as its data folder.
fn command_for(cluster: &Path, given: impl IntoIterator<Item = OsString>) -> String {
    let mut words = vec!["hearth".to_owned()];
    let mut given = given.into_iter().skip(1);
    while let Some(word) = given.next() {
        if word == "--data-dir" {
            let _replaced = given.next();
        } else if !word.to_string_lossy().starts_with("--data-dir=") {
            words.push(output::argument(Path::new(&word)));
        }
    }
    format!("{} --data-dir {}", words.join(" "), output::argument(cluster))
}

fn has(folder: &Path, marks: &[&str]) -> bool {
    marks.iter().any(|mark| folder.join(mark).exists())
}

/// Default data folder in `here`, with a message if the choice needs one.
fn usual(here: &Path) -> (&'static str, Option<String>) {
    let has = |folder: &str, marks: &[&str]| has(&here.join(folder), marks);
    let using = |folder: &'static str, reason: &str| {
        (
            folder,
            Some(format!(
                "Using the data folder {folder}, because {reason}. To use another one, add --data-dir DIR"
            )),
        )
    };
    match (has(FOLDER, &OF_A_NODE), has(EARLIER, &OF_A_NODE)) {
        // A file named `hearth` is the program itself.
        (false, false) if here.join(FOLDER).is_file() => (EARLIER, None),
        (_, false) => (FOLDER, None),
        (false, true) => using(EARLIER, "there is no folder hearth here"),
        // The node must not change to a folder without its signing history.
        (true, true) if has(EARLIER, &OF_HEARTH) => {
            using(EARLIER, "a Hearth node has run on it. There is also a folder hearth")
        }
        (true, true) => using(FOLDER, ".charon belongs to Charon"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn command_uses_the_only_cluster_or_names_all() {
        let [family, office] = ["clusters/family/cluster-lock.json", "clusters/office/cluster-lock.json"];
        let key = "charon-enr-private-key";
        let replaced = "replaced-cluster-lock.json";
        for (name, files, expected) in [
            ("no cluster", &[][..], Some("")),
            ("a node key without a cluster", &[key], Some("")),
            ("folder of a cluster", &["cluster-lock.json"], Some("")),
            ("folder of a cluster with another one in it", &["cluster-lock.json", family], Some("")),
            ("first cluster of the app", &[family], Some("clusters/family")),
            (
                "cluster that is not formed yet",
                &[family, "clusters/new/settings.toml"],
                Some("clusters/family"),
            ),
            ("cluster with new key shares", &[key, replaced, family], Some("clusters/family")),
            ("several clusters of the app", &[family, office], None),
        ] {
            let home = tempfile::tempdir().unwrap();
            for file in files {
                let file = home.path().join(file);
                std::fs::create_dir_all(file.parent().unwrap()).unwrap();
                std::fs::write(file, "").unwrap();
            }
            let found = only_cluster(home.path().to_owned(), |cluster| format!("with {}", cluster.display()));
            assert_eq!(found.as_ref().ok(), expected.map(|folder| home.path().join(folder)).as_ref(), "{name}");
            let message = found.err().map(|error| error.to_string()).unwrap_or_default();
            for cluster in ["family", "office"] {
                let command = format!("\n  with {}", home.path().join("clusters").join(cluster).display());
                assert_eq!(message.contains(&command), expected.is_none(), "{name}: {message}");
            }
        }
    }

    #[test]
    fn command_for_a_cluster_keeps_all_other_options() {
        for (given, expected) in [
            (&["enr"][..], "hearth cluster enr --data-dir home/clusters/a"),
            (&["enr", "--data-dir", "home", "--verbose"], "hearth cluster enr --verbose --data-dir home/clusters/a"),
            (
                &["backup", "create", "--data-dir=home", "my backup"],
                "hearth backup create \"my backup\" --data-dir home/clusters/a",
            ),
        ] {
            let given = ["/usr/bin/hearth"].iter().chain(given).map(OsString::from);
            assert_eq!(command_for(Path::new("home/clusters/a"), given), expected);
        }
    }

    #[test]
    fn variables_of_charon_name_a_folder_unless_a_hearth_node_is_here() {
        let lock = "/opt/charon/.charon/cluster-lock.json";
        for (files, variables, expected) in [
            (&[][..], &[("CHARON_LOCK_FILE", lock)][..], Some("/opt/charon/.charon")),
            (&[], &[("CHARON_PRIVATE_KEY_FILE", "charon-enr-private-key")], Some(".")),
            (&[], &[("CHARON_DATA_DIR", "node0")], Some("node0")),
            (&[], &[("CHARON_LOCK_FILE", "other.json"), ("CHARON_DATA_DIR", "node0")], Some("node0")),
            (&[], &[("CHARON_DATA_DIR", "")], None),
            (&["hearth"], &[("CHARON_LOCK_FILE", lock)], None),
            (&[".charon"], &[("CHARON_LOCK_FILE", lock)], None),
        ] {
            let here = tempfile::tempdir().unwrap();
            for folder in files {
                std::fs::create_dir(here.path().join(folder)).unwrap();
                std::fs::write(here.path().join(folder).join("slashing.sqlite"), "").unwrap();
                std::fs::write(here.path().join(folder).join("cluster-lock.json"), "").unwrap();
            }
            let variable = |name: &str| {
                let found = variables.iter().find(|(known, _)| *known == name);
                found.map(|(_, value)| (*value).to_owned())
            };
            let folder = named(here.path(), variable).map(|(folder, _)| folder);
            assert_eq!(folder, expected.map(PathBuf::from), "{files:?} {variables:?}");
        }
    }

    #[test]
    fn commands_find_the_node_of_the_app_if_there_is_none_here() {
        for (name, files, of_app) in [
            ("the app has never run", &[][..], false),
            ("node of the app without a cluster", &["app/hearth.lock"], true),
            ("another folder of that name", &["here/README.md", "app/hearth.lock"], true),
            ("a stopped node here", &["here/hearth.lock", "app/hearth.lock"], false),
            ("an imported cluster here", &["here/cluster-lock.json", "app/hearth.lock"], false),
        ] {
            let home = tempfile::tempdir().unwrap();
            for file in files {
                let file = home.path().join(file);
                std::fs::create_dir_all(file.parent().unwrap()).unwrap();
                std::fs::write(file, "").unwrap();
            }
            let [here, app] = ["here", "app"].map(|folder| home.path().join(folder));
            let choose = |notice, is_confirmed| {
                let (folder, notice) =
                    or_that_of_the_app((here.clone(), notice), Some(app.clone()), is_confirmed);
                (folder == app, notice.is_some())
            };
            assert_eq!(choose(None, false), (of_app, of_app), "{name}");
            assert_eq!(choose(None, true), (false, of_app), "{name}, with --yes");
            assert_eq!(choose(Some("named by a variable".into()), false), (false, true), "{name}");
        }
    }

    #[test]
    fn folder_of_an_earlier_version_is_used_with_a_message() {
        for (name, files, expected, has_message) in [
            ("nothing there", &[][..], "hearth", false),
            ("only the new one", &["hearth/settings.toml"], "hearth", false),
            ("another folder of that name", &["hearth/README.md"], "hearth", false),
            ("the program in the same folder", &["hearth"], ".charon", false),
            ("of an earlier version", &[".charon/charon-enr-private-key"], ".charon", true),
            (
                "imported from Charon",
                &["hearth/cluster-lock.json", ".charon/cluster-lock.json"],
                "hearth",
                true,
            ),
            (
                "a node has run on Charon's",
                &["hearth/cluster-lock.json", ".charon/cluster-lock.json", ".charon/slashing.sqlite"],
                ".charon",
                true,
            ),
        ] {
            let here = tempfile::tempdir().unwrap();
            for file in files {
                let file = here.path().join(file);
                std::fs::create_dir_all(file.parent().unwrap()).unwrap();
                std::fs::write(file, "").unwrap();
            }
            let (folder, notice) = usual(here.path());
            assert_eq!((folder, notice.is_some()), (expected, has_message), "{name}");
        }
    }
}
