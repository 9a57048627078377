//! Looks for validator clients that could load a leanXMSS key. A client that signs with a split key
//! could get the validator slashed, or use one of its leaves twice.
//!
//! The Keymanager API doesn't list these keys, so this reads the options of running programs, of
//! service files, and of the configuration files that those name. It never reads a mnemonic.
//!
//! Source: Prysm's branch for Izar, which is the only client with such options.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use hearth_files::yaml;
use hearth_text::text;
use hearth_types::XmssPubkey;
use serde::{Deserialize, Serialize};
use sysinfo::{ProcessRefreshKind, ProcessesToUpdate, System, UpdateKind};

use crate::keystores::{Keystores, files_in};

const KEYS_OPTION: &str = "xmss-keys-dir";
const MNEMONIC_OPTION: &str = "xmss-mnemonic-file";
const CONFIG_OPTION: &str = "config-file";

/// Where services are defined. Relative paths start in the home directory.
const SERVICE_PLACES: [&str; 7] = [
    "/etc/systemd/system",
    "/etc/default",
    "/Library/LaunchDaemons",
    "Library/LaunchAgents",
    ".config/systemd/user",
    "eth-docker/.env",
    "eth-docker/custom.yml",
];
const MAX_SETTINGS_BYTES: u64 = 1 << 20;

/// The leanXMSS keys that one computer's clients load. All of it is public, so a server can send it.
#[derive(Debug, Default, Deserialize, Serialize)]
pub struct ClientSurvey {
    /// Each key, with a sentence about the client that loads it.
    loaded: Vec<(XmssPubkey, String)>,
    /// A sentence about each client whose keys Hearth can't see.
    unclear: BTreeSet<String>,
}

/// A running program or a service.
struct Program {
    name: String,
    arguments: Vec<String>,
    /// Where relative paths start, if that's known.
    folder: Option<PathBuf>,
    /// The root of its own file system, which differs in a container.
    root: Option<PathBuf>,
}

impl ClientSurvey {
    /// Blocks.
    pub fn of_this_computer() -> Self {
        let mut survey = Self::default();
        match running_programs() {
            Ok(programs) => programs.iter().for_each(|program| survey.add(program)),
            Err(error) => _ = survey.unclear.insert(text!("xmss.owner.noPrograms", error)),
        }
        let home = std::env::home_dir().unwrap_or_default();
        for place in SERVICE_PLACES {
            survey.add_services(&home.join(place));
        }
        survey
    }

    /// Adds what was found on the node's computer.
    pub fn add_server(&mut self, server: Self) {
        let on_server = |finding: String| text!("xmss.owner.onServer", finding);
        self.loaded.extend(server.loaded.into_iter().map(|(key, found)| (key, on_server(found))));
        self.unclear.extend(server.unclear.into_iter().map(on_server));
    }

    /// Says which client loads this key, if any does.
    pub(crate) fn client_with(&self, key: XmssPubkey) -> Option<&str> {
        self.loaded.iter().find(|(loaded, _)| *loaded == key).map(|(_, found)| found.as_str())
    }

    pub(crate) fn unclear(&self) -> Vec<String> {
        self.unclear.iter().cloned().collect()
    }

    fn add_services(&mut self, place: &Path) {
        for path in files_in(place).0 {
            let name = path.display().to_string();
            match hearth_files::read_text(&path, MAX_SETTINGS_BYTES) {
                Ok(text) => {
                    self.add(&Program { name, arguments: words(&text), folder: None, root: None });
                }
                Err(error) if is_client(&name) => self.cannot_see(&name, &error.to_string()),
                Err(_) => {}
            }
        }
    }

    fn add(&mut self, program: &Program) {
        let client = &program.name;
        let mut options = options_in(&program.arguments);

        for file in options.remove(CONFIG_OPTION).unwrap_or_default() {
            let views = program.views_of(&file);
            let read = |path: &PathBuf| {
                yaml::entries(&hearth_files::read_text(path, MAX_SETTINGS_BYTES).ok()?).ok()
            };
            match views.iter().find_map(read) {
                Some(entries) => {
                    for (option, values) in entries.into_iter().flatten() {
                        options.entry(option).or_default().extend(values);
                    }
                }
                None if is_client(client) => self.cannot_see(client, &file),
                None => {}
            }
        }

        for file in options.remove(MNEMONIC_OPTION).unwrap_or_default() {
            self.unclear.insert(text!("xmss.owner.mnemonic", client, file));
        }

        for folder in options.remove(KEYS_OPTION).unwrap_or_default() {
            let searches = program.views_of(&folder).into_iter().map(|it| Keystores::search(&[it]));
            let searches = Vec::from_iter(searches);
            if searches.first().is_none_or(|own_view| !own_view.problems.is_empty()) {
                self.cannot_see(client, &folder);
            }
            for (_, info) in searches.into_iter().flat_map(|search| search.found) {
                self.loaded.push((info.record.key, text!("xmss.owner.loads", client, folder)));
            }
        }
    }

    fn cannot_see(&mut self, client: &str, what: &str) {
        self.unclear.insert(text!("xmss.owner.cannotSee", client, what));
    }
}

impl Program {
    /// Where a path in its options may be, starting with the program's own view. Another user's
    /// view is closed, although the plain path may still show a key.
    fn views_of(&self, path: &str) -> Vec<PathBuf> {
        let path = self.folder.clone().unwrap_or_default().join(path);
        if !path.is_absolute() {
            return Vec::new();
        }
        let inside = self.root.as_ref().zip(path.strip_prefix("/").ok());
        let own_view = inside.map(|(root, rest)| root.join(rest));
        own_view.into_iter().chain([path]).collect()
    }
}

fn running_programs() -> Result<Vec<Program>, sysinfo::Error> {
    let wanted = ProcessRefreshKind::nothing().without_tasks();
    let wanted = wanted.with_cmd(UpdateKind::Always).with_cwd(UpdateKind::Always);
    let mut system = System::new()?;
    system.refresh_processes_specifics(ProcessesToUpdate::All, true, wanted);

    let programs = system.processes().iter().map(|(pid, process)| Program {
        name: process.name().to_string_lossy().into_owned(),
        arguments: process.cmd().iter().map(|it| it.to_string_lossy().into_owned()).collect(),
        folder: process.cwd().map(Path::to_owned),
        root: if cfg!(target_os = "linux") {
            Some(format!("/proc/{pid}/root").into())
        } else {
            None
        },
    });
    Ok(programs.collect())
}

/// Many programs have configuration files, so an unreadable one only matters for these.
fn is_client(name: &str) -> bool {
    ["validator", "prysm"].iter().any(|word| name.to_lowercase().contains(word))
}

/// The words of a unit, a property list or a file of variables, without its comments.
fn words(text: &str) -> Vec<String> {
    let text = text.replace("<string>", " ").replace("</string>", " ");
    let lines = text.lines().filter(|line| !line.trim_start().starts_with(['#', ';']));
    let words =
        lines.flat_map(|line| line.split(|c: char| c.is_whitespace() || "=\"'\\,".contains(c)));
    words.filter(|word| !["", "-"].contains(word)).map(str::to_owned).collect()
}

/// The values of each option, given as `--name value` or `--name=value`. Prysm also takes one dash.
fn options_in(arguments: &[String]) -> BTreeMap<String, Vec<String>> {
    let mut options = BTreeMap::<_, Vec<_>>::new();
    for (position, argument) in arguments.iter().enumerate() {
        let Some(option) = argument.strip_prefix('-') else { continue };
        let next = arguments.get(position + 1).map_or("", String::as_str);
        let (name, value) = option.split_once('=').unwrap_or((option, next));
        options.entry(name.trim_start_matches('-').to_owned()).or_default().push(value.to_owned());
    }
    options
}

#[cfg(test)]
mod tests {
    use std::fs;

    use hearth_xmss::testing::TestKey;

    use super::*;

    #[test]
    #[cfg(unix)]
    fn key_is_found_however_a_service_names_its_folder() {
        let (home, key) = (tempfile::tempdir().unwrap(), TestKey::with_size([1; 32], 12345, 2, 2));
        let at = |name: &str| home.path().join(name).display().to_string();
        let (keys, config, service) = (at("keys"), at("prysm.yaml"), at("validator.service"));
        fs::create_dir_all(at("keys/0")).unwrap();
        fs::write(at("keys/0/any.json"), key.keystore_json()).unwrap();
        fs::write(&config, format!("accept-terms-of-use: true\nxmss-keys-dir: \"{keys}\"\n"))
            .unwrap();

        for (content, is_loaded, unclear) in [
            (format!("ExecStart=validator \\\n  --xmss-keys-dir {keys}"), true, 0),
            (format!("VC_EXTRAS=\"--xmss-keys-dir={keys}\""), true, 0),
            (format!("<string>-xmss-keys-dir</string>\n<string>{keys}</string>"), true, 0),
            (format!("ExecStart=validator --config-file={config}"), true, 0),
            (format!("# --xmss-keys-dir {keys}"), false, 0),
            (format!("--xmss-keys-dir {keys}/missing"), false, 1),
            ("--xmss-keys-dir keys --config-file $CONFIG".to_owned(), false, 2),
            ("--xmss-mnemonic-file /secret.txt".to_owned(), false, 1),
        ] {
            fs::write(&service, &content).unwrap();
            let mut survey = ClientSurvey::default();
            survey.add_services(Path::new(&service));

            let found = survey.client_with(key.record().key).is_some();
            assert_eq!((found, survey.unclear.len()), (is_loaded, unclear), "{content}");
        }
    }
}
