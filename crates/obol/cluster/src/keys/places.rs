//! Finds keystores, signing histories and API tokens in the places where validator clients and
//! deposit tools keep them by default.
//!
//! Source: the manuals and the path functions of Lighthouse, Teku, Nimbus, Lodestar, Prysm, Eth
//! Docker and ethstaker-deposit-cli. Wagyu Key Gen has no default.

use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use hearth_model::split::{FoundHistory, KeystorePlace};
use hearth_slashing_data::{LODESTAR_EXPORT, PRYSM_EXPORT, export_needed_for, exports_in};
use hearth_types::shell::quote;
use hearth_types::system::System;

/// The default paths of one client or tool, for all operating systems. They're relative to the
/// user's home directory. `{network}` stands for the network's name, and `*` is a wildcard.
struct Program {
    name: &'static str,
    api: Option<ClientApi>,
    /// Folders with its keystores and their passwords.
    folders: &'static [&'static str],
    /// A subfolder of such a folder, which isn't empty if there are keys.
    keys: &'static str,
    /// The subfolder from which a client loads its keystores. `None` if they're only imported from
    /// this folder.
    loads: Option<&'static str>,
    /// Where the signing history may be, relative to such a folder or to the home directory. The
    /// first path is the client's database inside such a folder.
    histories: &'static [&'static str],
    /// The command that exports the signing history. `FOLDER` stands for the folder that was found.
    export: Option<&'static str>,
}

/// The defaults of a validator client's Keymanager API.
#[derive(Clone, Copy)]
pub(crate) struct ClientApi {
    pub(crate) port: u16,
    /// Relative to the client's folder. `None` if the user chooses the file.
    token_file: Option<&'static str>,
    /// The command-line options that turn the API on.
    pub(crate) options: &'static str,
}

const PROGRAMS: [Program; 7] = [
    Program {
        name: "Lighthouse",
        api: Some(ClientApi {
            port: 5062,
            token_file: Some("validators/api-token.txt"),
            options: "--http",
        }),
        folders: &[".lighthouse/{network}"],
        keys: "validators",
        loads: Some("validators"),
        histories: &["validators/slashing_protection.sqlite"],
        export: Some(
            "lighthouse --network {network} account validator slashing-protection export history.json",
        ),
    },
    Program {
        name: "Teku",
        api: Some(ClientApi {
            port: 5052,
            token_file: Some("key-manager/validator-api-bearer"),
            options: "--validator-api-enabled --validator-api-ssl-enabled=false",
        }),
        folders: &[
            ".local/share/teku/validator",
            "Library/teku/validator",
            "AppData/Local/teku/validator",
        ],
        keys: "key-manager/local",
        loads: Some("key-manager/local"),
        histories: &["slashprotection", "validator/slashprotection"],
        export: Some("teku slashing-protection export --to=history.json"),
    },
    Program {
        name: "Nimbus",
        api: Some(ClientApi {
            port: 5052,
            token_file: None,
            options: "--keymanager --keymanager-token-file=FILE",
        }),
        folders: &[
            "nimbus-eth2/build/data/shared_{network}_0",
            ".cache/nimbus/BeaconNode",
            ".local/state/nimbus/{network}",
            ".local/state/nimbus/*/{network}",
            "Library/Application Support/Nimbus/*",
            "AppData/Roaming/Nimbus/BeaconNode",
            "AppData/Local/Nimbus/{network}",
        ],
        keys: "secrets",
        loads: Some("validators"),
        histories: &["validators/slashing_protection.sqlite3"],
        export: Some("nimbus_beacon_node slashingdb export history.json --data-dir=FOLDER"),
    },
    Program {
        name: "Lodestar",
        api: Some(ClientApi {
            port: 5062,
            token_file: Some("validator-db/api-token.txt"),
            options: "--keymanager",
        }),
        folders: &[".local/share/lodestar/{network}"],
        keys: "keystores",
        loads: Some("keystores"),
        histories: &["validator-db"],
        export: Some(LODESTAR_EXPORT),
    },
    Program {
        name: "Prysm",
        api: Some(ClientApi { port: 7500, token_file: Some("auth-token"), options: "--rpc" }),
        folders: &[
            ".eth2validators/prysm-wallet-v2",
            "Library/Eth2Validators/prysm-wallet-v2",
            "AppData/Local/Eth2Validators/prysm-wallet-v2",
        ],
        keys: "direct/accounts",
        loads: Some("direct/accounts"),
        histories: &[
            "direct/validator.db",
            ".eth2/validator.db",
            "Library/Eth2/validator.db",
            "AppData/Local/Eth2/validator.db",
        ],
        export: Some(PRYSM_EXPORT),
    },
    // Its history is in a Docker volume. Deleting the keys there exports it to `validator_keys`.
    Program {
        name: "Eth Docker",
        api: None,
        folders: &["eth-docker/.eth"],
        keys: "validator_keys",
        loads: None,
        histories: &[],
        export: Some("./ethd keys delete all"),
    },
    // Deposit tools write to the folder in which they were started.
    Program {
        name: "staking-deposit-cli",
        api: None,
        folders: &[
            "validator_keys",
            "*deposit*/validator_keys",
            "Downloads/*deposit*/validator_keys",
        ],
        keys: "",
        loads: None,
        histories: &[],
        export: None,
    },
];

/// The most entries of one folder that are looked at.
const MAX_ENTRIES: usize = 5_000;

/// Finds the folders with keystores in a user's home directory, without opening any keystore.
/// Blocks.
pub fn keystore_places(home: &Path, network: &str) -> Vec<KeystorePlace> {
    let mut places = Vec::new();
    for Program { name, folders, keys, histories, export, .. } in PROGRAMS {
        let found = folders
            .iter()
            .flat_map(|pattern| matching(home, &pattern.replace("{network}", network)).paths);
        for folder in found.filter(|folder| entries(&folder.join(keys)).next().is_some()) {
            let mut history =
                histories.iter().flat_map(|path| [folder.join(path), home.join(path)]);
            let history = history.find(|path| path.exists());

            let quoted = quote(System::THIS, &folder.to_string_lossy());
            let of_folder = export
                .map(|command| command.replace("{network}", network).replace("FOLDER", &quoted));
            places.push(KeystorePlace {
                program: name.to_owned(),
                export: history
                    .as_ref()
                    .and_then(|database| export_needed_for(database, network))
                    .or(of_folder),
                history: history.map(|path| path.display().to_string()),
                folder: folder.display().to_string(),
            });
        }
    }
    places
}

/// Lists the default folders from which validator clients load keystores, for all networks. A
/// folder is only left out if it's known not to exist. If a folder on the way to them can't be read,
/// it's listed in their place, so that searching it reports the error.
pub(super) fn client_key_folders(home: &Path) -> Vec<PathBuf> {
    let mut folders = Vec::new();
    for program in PROGRAMS {
        let Some(loads) = program.loads else { continue };
        for pattern in program.folders {
            let found = matching_any_network(home, pattern);
            let data_folders = found.paths.iter().filter(|path| !path.is_file());
            folders.extend(data_folders.map(|it| it.join(loads)));
            folders.extend(found.unreadable);
        }
    }

    folders.retain(|folder| !matches!(folder.try_exists(), Ok(false)));
    folders
}

/// Lists the clients' Keymanager APIs, each with the client's name. With a `folder`, it only lists
/// the clients whose folder that could be.
pub(crate) fn client_apis(folder: Option<&Path>) -> Vec<(&'static str, ClientApi)> {
    let fits = |program: &&Program| {
        let (Some(folder), Some(loads)) = (folder, program.loads) else { return true };
        folder.ends_with(loads) || (folder != Path::new("") && folder.join(loads).is_dir())
    };
    PROGRAMS.iter().filter(fits).filter_map(|program| Some((program.name, program.api?))).collect()
}

/// Finds the clients' token files, without reading them. Those next to the `opened` keystores come
/// first, and then those in the default folders.
pub(crate) fn token_files(
    home: Option<&Path>,
    opened: &Path,
) -> Vec<(&'static str, ClientApi, PathBuf)> {
    let mut folders = Vec::new();
    for program in &PROGRAMS {
        let nearby = opened.ancestors().take(MAX_LEVELS).filter(|it| *it != Path::new(""));
        folders.extend(nearby.map(|folder| (program, folder.to_owned())));
    }
    for (program, home) in PROGRAMS.iter().filter_map(|program| Some((program, home?))) {
        let defaults = program.folders.iter().flat_map(|it| matching_any_network(home, it).paths);
        folders.extend(defaults.map(|folder| (program, folder)));
    }

    let mut seen = BTreeSet::new();
    let token_in = |(program, folder): (&Program, PathBuf)| {
        let file = folder.join(program.api?.token_file?);
        (file.is_file() && seen.insert(file.clone())).then_some((program.name, program.api?, file))
    };
    folders.into_iter().filter_map(token_in).collect()
}

/// Whether `folder` is a validator client's data folder or the subfolder with its keystores, judging
/// by whether the client's own database is exactly where that client keeps it.
pub(crate) fn is_client_folder(folder: &Path) -> bool {
    let Ok(folder) = std::path::absolute(folder) else { return false };
    PROGRAMS.iter().any(|program| {
        let (Some(loads), Some(database)) = (program.loads, program.histories.first()) else {
            return false;
        };
        let (loads, database) = (Path::new(loads), Path::new(database));

        let as_data_folder = Some(folder.join(database));
        // A folder that holds both the keystores and the database can have any name.
        let among_keystores = database.strip_prefix(loads).ok().map(|name| folder.join(name));
        let above = folder.ancestors().nth(loads.components().count());
        let as_key_folder = above.filter(|_| folder.ends_with(loads)).map(|it| it.join(database));
        [as_data_folder, among_keystores, as_key_folder].iter().flatten().any(|path| path.exists())
    })
}

/// How many folders are searched for a history: the keystore folder and those above it. On Windows,
/// Prysm's wallet is four levels below the home directory.
const MAX_LEVELS: usize = 5;
/// The default name of the history that `hearth keys combine` writes. It differs from the name of
/// the history in an operator's folder, which lists key shares instead of full keys.
pub(crate) const COMBINED_HISTORY: &str = "combined-slashing-protection.json";

/// Finds the signing history that is closest to a folder with keystores.
pub fn history_near(keystores: &Path, network: &str) -> Option<FoundHistory> {
    let keystores = std::path::absolute(keystores).ok()?;
    let closest = keystores.ancestors().take(MAX_LEVELS).enumerate().find_map(|(level, folder)| {
        // `combine` writes its history next to its keystores. A client's database is preferred,
        // because the client may have signed since.
        match client_history_in(folder, network) {
            None if level <= 1 => combined_history_in(folder),
            found => found,
        }
    });

    // Exported files are the last resort, because they may be older than a client's database.
    closest.or_else(|| {
        [keystores.join("validator_keys"), keystores].iter().find_map(|it| exports_among(it))
    })
}

/// Looks for exported histories in the keystore folder itself. Eth Docker writes one file per key.
fn exports_among(keystores: &Path) -> Option<FoundHistory> {
    let program = hearth_text::text!("oldHistory.exports");
    let has_exports = exports_in(keystores).is_ok_and(|exports| !exports.is_empty());
    has_exports.then(|| FoundHistory {
        program,
        path: keystores.display().to_string(),
        export: None,
    })
}

fn combined_history_in(folder: &Path) -> Option<FoundHistory> {
    let path = folder.join(COMBINED_HISTORY);
    let program = "hearth keys combine".to_owned();
    path.exists().then(|| FoundHistory { program, path: path.display().to_string(), export: None })
}

/// Looks in `folder` for any client's history, under its usual path or just its file name.
fn client_history_in(folder: &Path, network: &str) -> Option<FoundHistory> {
    PROGRAMS.iter().find_map(|program| {
        let usual = program.histories.iter().map(Path::new);
        let names = usual.clone().filter_map(Path::file_name).map(Path::new);
        let path = usual.chain(names).map(|path| folder.join(path)).find(|path| path.exists())?;
        let export = export_needed_for(&path, network);
        Some(FoundHistory {
            program: program.name.to_owned(),
            path: path.display().to_string(),
            export,
        })
    })
}

/// Lists up to [`MAX_ENTRIES`] paths in a folder. An unreadable folder counts as empty.
fn entries(folder: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    std::fs::read_dir(folder)
        .into_iter()
        .flatten()
        .flatten()
        .take(MAX_ENTRIES)
        .map(|entry| entry.path())
}

/// The result of expanding a path pattern.
struct Matches {
    /// These may not exist.
    paths: Vec<PathBuf>,
    /// Folders that couldn't be listed, and may contain more matches.
    unreadable: Vec<PathBuf>,
}

fn is_unreadable(folder: &Path) -> bool {
    std::fs::read_dir(folder)
        .is_err_and(|error| !matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory))
}

/// Like [`matching`], where `{network}` stands for any network.
fn matching_any_network(home: &Path, pattern: &str) -> Matches {
    let parts = pattern.split('/').map(|part| if part.contains("{network}") { "*" } else { part });
    matching(home, &Vec::from_iter(parts).join("/"))
}

/// Expands a path pattern under `home`. A component with `*` matches every name that contains the
/// rest of that component.
fn matching(home: &Path, pattern: &str) -> Matches {
    let mut unreadable = Vec::new();
    let mut paths = pattern.split('/').fold(vec![home.to_owned()], |paths, part| {
        if !part.contains('*') {
            return paths.iter().map(|path| path.join(part)).collect();
        }
        unreadable.extend(paths.iter().filter(|path| is_unreadable(path)).cloned());
        let fits = |path: &PathBuf| super::found::name_of(path).contains(part.trim_matches('*'));
        paths.iter().flat_map(|path| entries(path)).filter(fits).collect()
    });
    paths.sort();
    Matches { paths, unreadable }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn history_is_found_from_the_folder_of_the_keystores() {
        for (keystores, history, needs_export) in [
            ("lighthouse", "lighthouse/validators/slashing_protection.sqlite", false),
            ("own-name/0xa1", "own-name/slashing_protection.sqlite", false),
            ("nimbus/validators", "nimbus/validators/slashing_protection.sqlite3", false),
            ("teku/keys", "teku/validator/slashprotection", false),
            ("lodestar/keystores", "lodestar/validator-db", true),
            (
                "AppData/Local/Eth2Validators/prysm-wallet-v2",
                "AppData/Local/Eth2/validator.db",
                true,
            ),
        ] {
            let home = tempfile::tempdir().unwrap();
            let history = home.path().join(history);
            std::fs::create_dir_all(&history).unwrap();
            let found = history_near(&home.path().join(keystores), "hoodi").unwrap();
            assert_eq!(
                (PathBuf::from(found.path), found.export.is_some()),
                (history, needs_export)
            );
        }
    }

    #[test]
    fn combined_history_counts_for_the_keystores_next_to_it_unless_a_client_has_one() {
        let home = tempfile::tempdir().unwrap();
        std::fs::write(home.path().join(COMBINED_HISTORY), "").unwrap();
        let found = history_near(&home.path().join("validator_keys"), "hoodi").unwrap();
        assert!(found.path.ends_with(COMBINED_HISTORY), "{found:?}");
        assert!(history_near(&home.path().join("other/keys"), "hoodi").is_none());

        std::fs::create_dir_all(home.path().join(".eth2/validator.db")).unwrap();
        for keystores in ["validator_keys", ".eth2validators/prysm-wallet-v2"] {
            let found = history_near(&home.path().join(keystores), "hoodi").unwrap();
            assert!(found.path.ends_with("validator.db"), "{keystores}: {found:?}");
        }
    }

    #[test]
    fn each_program_is_found_with_its_history_and_only_for_this_network() {
        let home = tempfile::tempdir().unwrap();
        for file in [
            ".lighthouse/hoodi/validators/0xa1/voting-keystore.json",
            ".lighthouse/hoodi/validators/slashing_protection.sqlite",
            ".lighthouse/mainnet/validators/0xa1/voting-keystore.json",
            "Library/teku/validator/key-manager/local/a1.json",
            "Library/teku/validator/slashprotection/a1.yml",
            "nimbus-eth2/build/data/shared_hoodi_0/secrets/0xa1",
            ".local/share/lodestar/hoodi/chain-db/LOCK",
            "AppData/Local/Eth2Validators/prysm-wallet-v2/direct/accounts/all-accounts.keystore.json",
            "AppData/Local/Eth2/validator.db",
            "eth-docker/.eth/validator_keys/keystore-m_0.json",
            "Downloads/ethstaker_deposit-cli-d8016bc-linux-amd64/validator_keys/keystore-m_0.json",
        ] {
            let path = home.path().join(file);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, "").unwrap();
        }
        let name = |path: &str| Path::new(path).file_name().unwrap().to_string_lossy().into_owned();
        let shown = |it: &KeystorePlace| {
            format!(
                "{}: {} {}",
                it.program,
                name(&it.folder),
                it.history.as_deref().map(name).unwrap_or_default()
            )
        };
        assert_eq!(
            Vec::from_iter(keystore_places(home.path(), "hoodi").iter().map(shown)),
            [
                "Lighthouse: hoodi slashing_protection.sqlite",
                "Teku: validator slashprotection",
                "Nimbus: shared_hoodi_0 ",
                "Prysm: prysm-wallet-v2 validator.db",
                "Eth Docker: .eth ",
                "staking-deposit-cli: validator_keys ",
            ]
        );
    }

    #[test]
    fn exports_among_the_keystores_count_only_without_a_database() {
        let top = tempfile::tempdir().unwrap();
        let keys = top.path().join("validator_keys");
        std::fs::create_dir(&keys).unwrap();
        std::fs::write(keys.join("slashing_protection-0xa1--b2.json"), "").unwrap();
        let found = |folder: &Path| PathBuf::from(history_near(folder, "hoodi").unwrap().path);
        assert_eq!([found(&keys), found(top.path())], [keys.clone(), keys.clone()]);

        std::fs::write(top.path().join("validator.db"), "").unwrap();
        assert_eq!(found(&keys), top.path().join("validator.db"));
    }
}
