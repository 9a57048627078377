//! Looks for validator keys in the folders that validator clients load them from.
//!
//! Nothing is decrypted. Other folders aren't searched, because a deposit tool's output or a backup
//! may keep the keys.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use hearth_text::text;
use hearth_types::ValidatorPubkey;

use super::found::Found;
use super::places::{client_key_folders, is_client_folder};
use super::{KeyOrder, KeysError};

/// The most entries that each list of the result has.
const MAX_LISTED: usize = 20;

/// The signs that a validator client may still have some keys. The folders only prove that the keys
/// are gone if both lists are empty.
#[derive(Default)]
pub(crate) struct RemainingKeys {
    /// The keystores and client settings that still have one of the validators.
    pub(crate) files: Vec<String>,
    /// The reasons why Hearth can't tell.
    pub(crate) unchecked: Vec<String>,
}

/// The folders of validator clients that Hearth knows of.
pub(crate) struct ClientFolders {
    /// Those that were seen with the keys.
    own: BTreeSet<PathBuf>,
    others: Vec<PathBuf>,
}

impl ClientFolders {
    /// Adds the default folders in `home` to the old client's `own` ones, and the folder that the
    /// keystores were `opened` from if it's a client's. Blocks.
    pub(crate) fn new(own: &BTreeSet<PathBuf>, opened: &Path, home: Option<&Path>) -> Self {
        let mut others = home.map(client_key_folders).unwrap_or_default();
        others.extend(is_client_folder(opened).then(|| opened.to_owned()));
        others.retain(|folder| !own.contains(folder));
        Self { own: own.clone(), others }
    }

    /// Returns the folder that `path` is in, after following links.
    pub(crate) fn containing(&self, path: &Path) -> Option<&Path> {
        let path = path.canonicalize().ok()?;
        self.all().find(|folder| folder.canonicalize().is_ok_and(|it| path.starts_with(it)))
    }

    /// Searches all of the folders. Blocks.
    pub(crate) fn search(&self, validators: &[ValidatorPubkey]) -> RemainingKeys {
        let mut remaining = RemainingKeys::default();
        for folder in self.all() {
            if let Err(error) = search(folder, validators, &mut remaining) {
                remaining.unchecked.push(error.to_string());
            }
        }

        // A client's database stays when its keys are deleted. Without it, the folder may have been
        // moved or unmounted along with the keys.
        if self.own.is_empty() || !self.own.iter().all(|folder| is_client_folder(folder)) {
            remaining.unchecked.push(text!("split.remaining.noClient"));
        }

        for list in [&mut remaining.files, &mut remaining.unchecked] {
            list.sort();
            list.dedup();
            list.truncate(MAX_LISTED);
        }
        remaining
    }

    fn all(&self) -> impl Iterator<Item = &Path> {
        self.own.iter().chain(&self.others).map(PathBuf::as_path)
    }
}

fn search(
    folder: &Path,
    validators: &[ValidatorPubkey],
    remaining: &mut RemainingKeys,
) -> Result<(), KeysError> {
    let mut found = Found::in_folder(folder, KeyOrder::Any)?;
    let is_wanted = |validator| validators.contains(&validator);

    // Lighthouse's settings can name a keystore in any folder, or a remote signer.
    for (validator, settings) in &found.settings.validators {
        if is_wanted(*validator) {
            remaining.files.push(settings.display().to_string());
        }
    }

    // A damaged keystore must not hide the others.
    let keystores = found.any().inspect_err(|_| {
        let stating = found.files.iter().filter(|file| file.stated_key().is_some_and(is_wanted));
        remaining.files.extend(stating.map(|file| file.path.display().to_string()));
    })?;

    // A disabled keystore counts too, because it takes only one setting to make it sign again.
    for keystore in keystores {
        let path = keystore.file.path.display();
        match keystore.stated {
            Some(validator) if is_wanted(validator) => {
                remaining.files.push(path.to_string());
            }
            Some(_) => {}
            // Prysm keeps its wallet file even after the last key has been deleted.
            None => remaining.unchecked.push(text!("split.remaining.sealed", path)),
        }
    }

    remaining.unchecked.extend(found.left_out);
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::fs;

    use hearth_crypto::SecretKey;
    use hearth_signer::keystore::{Cost, Password, encrypt};

    use super::super::validator_of;
    use super::*;

    const LIGHTHOUSE: &str = ".lighthouse/hoodi/validators";

    /// A user's home directory. Key 1 is being split, and key 2 stays with the old client.
    struct Home(tempfile::TempDir);

    fn key(number: u8) -> SecretKey {
        SecretKey::from_bytes(&[number; 32]).unwrap()
    }

    fn keystore(number: u8) -> Vec<u8> {
        encrypt(&key(number), &Password::new("p"), Cost::Insecure, &mut rand::rng()).unwrap().into()
    }

    impl Home {
        /// Has a Lighthouse that only runs key 2.
        fn new() -> Self {
            let home = Self(tempfile::tempdir().unwrap());
            home.write(&format!("{LIGHTHOUSE}/slashing_protection.sqlite"), "");
            home.write(&format!("{LIGHTHOUSE}/validator_key_cache.json"), r#"{"crypto":{}}"#);
            home.write(&format!("{LIGHTHOUSE}/0x02/voting-keystore.json"), keystore(2));
            home
        }

        fn write(&self, path: &str, content: impl AsRef<[u8]>) {
            let path = self.0.path().join(path);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, content).unwrap();
        }

        /// Returns the files and the reasons, with paths that are relative to this directory. The
        /// keys were once seen in `opened`.
        fn look(&self, opened: &str) -> [Vec<String>; 2] {
            let home = self.0.path();
            let folders =
                ClientFolders::new(&[home.join(opened)].into(), Path::new(""), Some(home));
            let found = folders.search(&[validator_of(&key(1))]);
            let prefix = format!("{}{}", home.display(), std::path::MAIN_SEPARATOR);
            let relative = |text: &String| text.replace(&prefix, "").replace('\\', "/");
            [found.files, found.unchecked].map(|list| list.iter().map(relative).collect())
        }
    }

    #[test]
    fn other_validators_and_the_history_may_stay() {
        assert_eq!(Home::new().look(".lighthouse/hoodi"), [[""; 0], []]);
    }

    #[test]
    fn key_is_found_in_the_opened_folder_and_in_each_clients_default_folder() {
        for path in [
            ".lighthouse/hoodi/validators/0x01/voting-keystore.json",
            ".local/share/teku/validator/key-manager/local/01.json",
            ".local/state/nimbus/hoodi/validators/0x01/keystore.json",
            "nimbus-eth2/build/data/shared_hoodi_0/validators/0x01/keystore.json",
            ".local/share/lodestar/hoodi/keystores/0x01/voting-keystore.json",
            "opened/keystore-m_0.json",
        ] {
            let home = Home::new();
            home.write("opened/slashing_protection.sqlite", "");
            home.write(path, keystore(1));
            assert_eq!(home.look("opened"), [vec![path], vec![]]);
        }
    }

    #[test]
    fn damaged_keystore_does_not_hide_the_key() {
        let home = Home::new();
        let path = format!("{LIGHTHOUSE}/0x01/voting-keystore.json");
        home.write(&format!("{LIGHTHOUSE}/0x00/voting-keystore.json"), "{");
        home.write(&path, keystore(1));
        assert_eq!(home.look(LIGHTHOUSE)[0], [path]);
    }

    #[test]
    fn backup_in_a_deposit_tools_folder_may_stay() {
        let home = Home::new();
        home.write("validator_keys/keystore-m_0.json", keystore(1));
        assert_eq!(home.look(LIGHTHOUSE), [[""; 0], []]);
    }

    #[test]
    fn validator_that_lighthouse_still_lists_is_found_even_if_disabled() {
        let home = Home::new();
        let path = format!("{LIGHTHOUSE}/validator_definitions.yml");
        let pubkey = validator_of(&key(1));
        home.write(&path, format!("---\n- enabled: false\n  voting_public_key: \"{pubkey}\"\n"));
        assert_eq!(home.look(LIGHTHOUSE), [vec![path], vec![]]);
    }

    #[test]
    fn only_a_clients_own_database_in_its_usual_place_vouches_for_the_opened_folder() {
        for (opened, history, is_of_client) in [
            ("a", "a/validators/slashing_protection.sqlite", true),
            ("a/validators", "a/validators/slashing_protection.sqlite3", true),
            ("a/copy", "a/copy/slashing_protection.sqlite", true),
            ("a/key-manager/local", "a/slashprotection/01.yml", true),
            ("a/keystores", "a/validator-db/LOCK", true),
            (".eth/validator_keys", ".eth/validator_keys/slashing_protection-0xa1--b2.json", false),
            ("a/validator_keys", "a/combined-slashing-protection.json", false),
            ("validator_keys", ".eth2/validator.db", false),
            ("a/backup", "a/validator-db/LOCK", false),
            ("a/backup", "a/validators/slashing_protection.sqlite", false),
        ] {
            let home = Home::new();
            fs::create_dir_all(home.0.path().join(opened)).unwrap();
            home.write(history, "");
            let [_, unchecked] = home.look(opened);
            let warns = unchecked.contains(&text!("split.remaining.noClient"));
            assert_eq!(warns, !is_of_client, "{opened} with {history}: {unchecked:?}");
        }
    }

    #[cfg(unix)]
    #[test]
    fn default_folder_that_cannot_be_listed_is_unchecked() {
        let home = Home(tempfile::tempdir().unwrap());
        home.write("opened/slashing_protection.sqlite", "");
        // Unlike missing permissions, a link to itself also stops root.
        std::os::unix::fs::symlink(".lighthouse", home.0.path().join(".lighthouse")).unwrap();
        let [_, unchecked] = home.look("opened");
        assert_eq!(unchecked.len(), 1, "{unchecked:?}");
        assert!(unchecked[0].starts_with("cannot read .lighthouse"), "{unchecked:?}");
    }

    #[test]
    fn what_cannot_be_seen_never_counts_as_removed() {
        let sealed = keystore(1);
        let mut sealed: serde_json::Value = serde_json::from_slice(&sealed).unwrap();
        sealed.as_object_mut().unwrap().remove("pubkey");

        for (file, content, opened, reason) in [
            (
                "copy/notes.txt",
                String::new(),
                "copy",
                "it can't see a validator client's own folder",
            ),
            ("copy/notes.txt", String::new(), "moved", "cannot read moved"),
            ("a/keystore-0.json", "{".to_owned(), "a", "a/keystore-0.json: "),
            ("a/keystore-0.json", sealed.to_string(), "a", "a/keystore-0.json doesn't show which"),
        ] {
            let home = Home::new();
            home.write("a/slashing_protection.sqlite", "");
            home.write(file, content);
            let [files, unchecked] = home.look(opened);
            assert!(files.is_empty(), "{reason}: {files:?}");
            assert!(unchecked.iter().any(|it| it.starts_with(reason)), "{reason}: {unchecked:?}");
        }
    }
}
