//! Moves the secret behind the sealing key between a file and the system's keychain.
//!
//! The sealing key encrypts the keystore passwords. In the keychain, its secret is out of reach of
//! other users' programs, backups and disk images. But only a node that starts after its user has
//! signed in can open the keychain. So if any node of this installation is *unattended* (it starts
//! before that, as a service does), the secret stays in the file.
//!
//! A small file in the installation's folder, the *note*, names the keychain entry. The secret
//! moves in steps, and every step leaves a complete copy:
//!
//! ```text
//! to the keychain   1. write the note, then store the entry
//!                   2. a day and a reboot later, delete the file if the entry is still there
//! to the file       create the file, then delete the entry, then delete the note
//! ```

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::{fs, io};

use hearth_files::state::{KEYCHAIN, StateFile};
use hearth_files::write::{replace_private, sync_folder};
use hearth_signer::SealingSecret;
use serde::{Deserialize, Serialize};
use thiserror::Error;
use zeroize::Zeroizing;

use super::migrations::MOVED_FROM_FILE;
use super::{Installation, InstallationError, SEALING_SECRET_FILE};

/// File that lists the data directories of unattended nodes, one on each line.
const UNATTENDED_FILE: &str = "unattended";
/// The prefix of a demo's temporary folder.
pub const DEMO_PREFIX: &str = "hearth-demo-";
/// How long a keychain entry must have survived before we rely on it.
const PROBATION_MS: u64 = 24 * 60 * 60 * 1_000;
/// Two readings of the boot time that differ by at most this many seconds are from the same boot.
const BOOT_TIME_TOLERANCE_S: u64 = 60;

/// The operating system's password store, for the user who is signed in.
pub trait Keychain {
    /// Whether the keychain is unlocked, so that it answers without prompting the user.
    fn is_open(&self) -> bool;
    /// Returns the text of an entry, or `None` if there is no such entry. The system may prompt the
    /// user.
    fn load(&self, entry: &str) -> Result<Option<Zeroizing<String>>, KeychainError>;
    /// Creates or replaces an entry.
    fn save(&self, entry: &str, text: &str) -> Result<(), KeychainError>;
    /// Deletes an entry, if there is one.
    fn delete(&self, entry: &str) -> Result<(), KeychainError>;
}

/// Error of the system's password store.
#[derive(Clone, Debug, Error)]
#[error("{0}")]
pub struct KeychainError(pub String);

/// How and when a node started.
#[derive(Clone, Debug)]
pub struct NodeStart<'a> {
    /// Data folder of the node.
    pub data_folder: &'a Path,
    /// Whether the node always starts after its user has signed in.
    pub starts_after_sign_in: bool,
    /// Time of the start.
    pub now_ms: u64,
    /// Identifies the current boot of the computer: either a boot ID, or the boot time in seconds.
    pub boot: String,
}

/// Whether this process has the sealing key's secret in memory.
#[derive(Clone, Debug)]
pub(super) enum SecretState {
    /// The secret hasn't been loaded, or doesn't exist yet.
    Unknown,
    /// The secret is in memory, so it stays usable if another process moves it.
    Loaded(Arc<SealingSecret>),
    /// The keychain didn't return the secret, because of this error. If a later attempt succeeds,
    /// the secret goes into the cell, which all clones of the installation share.
    Locked(KeychainError, Arc<OnceLock<Arc<SealingSecret>>>),
}

/// The name of the keychain entry, and when and during which boot it was stored.
#[derive(Debug, Deserialize, Serialize)]
struct Note {
    entry: String,
    since_ms: u64,
    boot: String,
}

impl Note {
    fn read(folder: &Path) -> Option<Self> {
        StateFile::new(folder, KEYCHAIN).read().ok()?
    }

    fn write(&self, folder: &Path) -> io::Result<()> {
        StateFile::new(folder, KEYCHAIN).write(self)
    }

    /// Whether the entry has survived both a day and a reboot. Some keychains forget their entries
    /// when the computer restarts.
    fn is_permanent(&self, start: &NodeStart<'_>) -> bool {
        start.now_ms.saturating_sub(self.since_ms) >= PROBATION_MS
            && has_restarted(&self.boot, &start.boot)
    }
}

/// Compares two values of [`NodeStart::boot`], which are either boot times or boot IDs.
fn has_restarted(before: &str, now: &str) -> bool {
    match (before.parse::<u64>(), now.parse::<u64>()) {
        (Ok(before), Ok(now)) => before.abs_diff(now) > BOOT_TIME_TOLERANCE_S,
        _ => before != now,
    }
}

impl Installation {
    /// Loads the secret into memory, so that it stays usable if another process moves it. The
    /// system may ask the user to unlock the keychain.
    #[must_use]
    pub fn unlock(self, keychain: &dyn Keychain) -> Self {
        let secret = match SealingSecret::load(&self.secret_file()) {
            Ok(Some(secret)) => SecretState::Loaded(Arc::new(secret)),
            // The file is damaged. Commands that need the key will report that.
            Err(_) => SecretState::Unknown,
            Ok(None) => match Note::read(&self.folder) {
                Some(note) => load_secret(keychain, &note),
                None => SecretState::Unknown,
            },
        };
        Self { secret, ..self }
    }

    /// Whether the key is missing because the keychain has not returned it.
    pub fn awaits_keychain(&self) -> bool {
        matches!(&self.secret, SecretState::Locked(_, retried) if retried.get().is_none())
            && self.is_in_keychain()
    }

    /// Tries the keychain again if it didn't return the secret before. On success, every clone of
    /// this installation gets the secret. The system may prompt the user.
    pub fn retry_unlock(&self, keychain: &dyn Keychain) {
        if let SecretState::Locked(_, retried) = &self.secret
            && let SecretState::Loaded(secret) = self.clone().unlock(keychain).secret
        {
            retried.get_or_init(|| secret);
        }
    }

    /// Moves the secret one step toward the place where all nodes of this installation can load it
    /// at their next start. Every node calls this when it starts.
    pub fn migrate_secret(
        &self,
        keychain: &dyn Keychain,
        start: &NodeStart<'_>,
    ) -> Result<(), InstallationError> {
        // The installation is still in an earlier version's folder.
        if self.migration_target.is_some() {
            return Ok(());
        }

        let is_unattended = self.record_start(start).map_err(|source| self.unwritable(source))?;
        if is_unattended {
            self.move_secret_to_file(keychain)
        } else {
            self.move_secret_to_keychain(keychain, start)
        }
    }

    /// Whether only the keychain of the system has the secret.
    pub fn is_in_keychain(&self) -> bool {
        Note::read(&self.folder).is_some() && !self.secret_file().exists()
    }

    /// Moves the secret to its file, for nodes that start before their user signs in.
    pub fn move_secret_to_file(&self, keychain: &dyn Keychain) -> Result<(), InstallationError> {
        let Some(note) = Note::read(&self.folder) else { return Ok(()) };
        let file = self.secret_file();
        let secret = match SealingSecret::load(&file)? {
            Some(secret) => secret,
            None => {
                self.secret_from_keychain()?.save(&file, &mut rand::rng())?;
                let missing = || self.unwritable(io::ErrorKind::NotFound.into());
                SealingSecret::load(&file)?.ok_or_else(missing)?
            }
        };

        // The file now has the secret, so the keychain entry is only a spare copy. We try to delete
        // it, and keep the note for as long as the entry exists.
        if !keychain.is_open() {
            return Ok(());
        }
        let is_entry_gone = match compare_entry(keychain, &note, &secret) {
            Ok(EntryComparison::Same) => keychain.delete(&note.entry).is_ok(),
            Ok(EntryComparison::Missing) => true,
            Ok(EntryComparison::Different) | Err(_) => false,
        };
        if !is_entry_gone {
            return Ok(());
        }

        fs::remove_file(self.folder.join(KEYCHAIN)).map_err(|source| self.unwritable(source))
    }

    /// The secret that was loaded into memory, for when there is no file.
    pub(super) fn secret_from_keychain(&self) -> Result<&SealingSecret, InstallationError> {
        let note = self.folder.join(KEYCHAIN);
        match &self.secret {
            SecretState::Loaded(secret) => Ok(secret),
            // There is no note, so either there never was an entry, or the user has deleted the
            // note after the entry was lost.
            SecretState::Locked(..) | SecretState::Unknown
                if !note.try_exists().unwrap_or(true) =>
            {
                Err(InstallationError::NoKey(self.secret_file()))
            }
            SecretState::Locked(source, retried) => match retried.get() {
                Some(secret) => Ok(secret),
                None => Err(InstallationError::Keychain { note, source: source.clone() }),
            },
            // Another process has moved the secret to the keychain. We don't return `NoKey`,
            // because the caller would then create a second secret.
            SecretState::Unknown => Err(InstallationError::Keychain {
                note,
                source: KeychainError("it was not asked".into()),
            }),
        }
    }

    /// Takes the next step in moving the secret from its file to the keychain.
    fn move_secret_to_keychain(
        &self,
        keychain: &dyn Keychain,
        start: &NodeStart<'_>,
    ) -> Result<(), InstallationError> {
        let file = self.secret_file();
        let Some(secret) = SealingSecret::load(&file)? else { return Ok(()) };

        // After a move from an earlier version's folder, the file is still needed. The old key is
        // compared with it before the old folder is cleaned up.
        let is_relocating = self.folder.join(MOVED_FROM_FILE).try_exists().unwrap_or(true);
        if is_relocating || !keychain.is_open() {
            return Ok(());
        }

        let failed =
            |source| InstallationError::Keychain { note: self.folder.join(KEYCHAIN), source };
        let entry = match Note::read(&self.folder) {
            None => hex::encode(rand::random::<[u8; 8]>()),
            Some(note) => match compare_entry(keychain, &note, &secret).map_err(failed)? {
                // The entry was never stored or has been lost, so store it under the same name.
                EntryComparison::Missing => note.entry,
                EntryComparison::Same if note.is_permanent(start) => {
                    let deleted = fs::remove_file(&file).and_then(|()| sync_folder(&self.folder));
                    return deleted.map_err(|source| self.unwritable(source));
                }
                EntryComparison::Same => return Ok(()),
                // An earlier version has created a new file. The entry may be the only key to other
                // files, so it must not be replaced.
                EntryComparison::Different => {
                    return Err(failed(KeychainError("it has another key".into())));
                }
            },
        };

        // The note is written first, so that an interrupted start leaves no unknown entry.
        let note = Note { entry, since_ms: start.now_ms, boot: start.boot.clone() };
        note.write(&self.folder).map_err(|source| self.unwritable(source))?;
        keychain.save(&note.entry, &secret.to_text()).map_err(failed)
    }

    /// Records how this node starts. Returns whether any node of this installation starts before
    /// its user signs in.
    fn record_start(&self, start: &NodeStart<'_>) -> io::Result<bool> {
        let path = self.folder.join(UNATTENDED_FILE);
        let stored_list = match fs::read(&path) {
            Ok(stored_list) => String::from_utf8_lossy(&stored_list).into_owned(),
            Err(error) if error.kind() == io::ErrorKind::NotFound => String::new(),
            // The unreadable list may name an unattended node, so assume that it does.
            Err(_) => return Ok(true),
        };
        let this_folder = std::path::absolute(start.data_folder)?.to_string_lossy().into_owned();

        // Drop the folders of demos that have ended. Other missing folders stay in the list,
        // because their disk may just be unmounted.
        let mut folders: BTreeSet<&str> =
            stored_list.lines().filter(|folder| !belongs_to_ended_demo(folder)).collect();
        if start.starts_after_sign_in {
            folders.remove(this_folder.as_str());
        } else {
            folders.insert(&this_folder);
        }

        let text = folders.iter().flat_map(|folder| [*folder, "\n"]).collect::<String>();
        if text != stored_list {
            Self::create_private_folder(Some(&self.folder))?;
            replace_private(&path, text.as_bytes())?;
        }
        Ok(!folders.is_empty())
    }

    fn secret_file(&self) -> PathBuf {
        self.folder.join(SEALING_SECRET_FILE)
    }

    fn unwritable(&self, source: io::Error) -> InstallationError {
        InstallationError::Folder { path: self.folder.clone(), source }
    }
}

fn belongs_to_ended_demo(folder: &str) -> bool {
    let folder = Path::new(folder);
    let mut names = folder.iter().map(|name| name.to_string_lossy());
    names.any(|name| name.starts_with(DEMO_PREFIX)) && !folder.exists()
}

/// How the keychain entry compares with the secret in the file.
enum EntryComparison {
    Same,
    Missing,
    Different,
}

fn compare_entry(
    keychain: &dyn Keychain,
    note: &Note,
    secret: &SealingSecret,
) -> Result<EntryComparison, KeychainError> {
    let Some(text) = keychain.load(&note.entry)? else { return Ok(EntryComparison::Missing) };
    let stored = SealingSecret::from_text(text.as_bytes());
    Ok(if stored.is_some_and(|stored| stored.equals(secret)) {
        EntryComparison::Same
    } else {
        EntryComparison::Different
    })
}

fn load_secret(keychain: &dyn Keychain, note: &Note) -> SecretState {
    let text = match keychain.load(&note.entry) {
        Ok(text) => text,
        Err(error) => return SecretState::Locked(error, Arc::default()),
    };

    let Some(secret) = text.and_then(|text| SealingSecret::from_text(text.as_bytes())) else {
        let error = KeychainError(format!("it has no entry {}", note.entry));
        return SecretState::Locked(error, Arc::default());
    };
    SecretState::Loaded(Arc::new(secret))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::sync::Mutex;

    use super::*;

    const DAY_MS: u64 = PROBATION_MS;

    /// Keychain in memory.
    #[derive(Default)]
    struct Fake {
        entries: Mutex<BTreeMap<String, String>>,
        is_locked: bool,
    }

    impl Keychain for Fake {
        fn is_open(&self) -> bool {
            !self.is_locked
        }

        fn load(&self, entry: &str) -> Result<Option<Zeroizing<String>>, KeychainError> {
            if self.is_locked {
                return Err(KeychainError("it is locked".into()));
            }
            Ok(self.entries.lock().unwrap().get(entry).cloned().map(Zeroizing::new))
        }

        fn save(&self, entry: &str, text: &str) -> Result<(), KeychainError> {
            self.entries.lock().unwrap().insert(entry.to_owned(), text.to_owned());
            Ok(())
        }

        fn delete(&self, entry: &str) -> Result<(), KeychainError> {
            self.entries.lock().unwrap().remove(entry);
            Ok(())
        }
    }

    /// Installation with something that it has sealed.
    struct Setup {
        place: tempfile::TempDir,
        keychain: Fake,
        sealed: Vec<u8>,
    }

    impl Setup {
        fn new() -> Self {
            let place = tempfile::tempdir().unwrap();
            let key =
                Installation::at(place.path().join("state")).load_or_create_sealing_key().unwrap();
            let sealed = key.seal(b"x", b"secret", &mut rand::rng());
            Self { place, keychain: Fake::default(), sealed }
        }

        /// Installation as a new process sees it.
        fn installation(&self) -> Installation {
            Installation::at(self.place.path().join("state")).unlock(&self.keychain)
        }

        fn opens(&self) -> bool {
            self.installation()
                .existing_sealing_key()
                .is_ok_and(|key| key.open(b"x", &self.sealed).is_ok())
        }

        /// Starts a node on a day after a restart of the computer.
        fn start(&self, folder: &str, is_signed_in: bool, day: u64) {
            let data_folder = self.place.path().join(folder);
            fs::create_dir_all(&data_folder).unwrap();
            let now_ms = day * DAY_MS;
            let boot = format!("boot {day}");
            let start = NodeStart {
                data_folder: &data_folder,
                starts_after_sign_in: is_signed_in,
                now_ms,
                boot,
            };
            self.installation().migrate_secret(&self.keychain, &start).unwrap();
        }

        /// Places of the secret: file and keychain.
        fn places(&self) -> (bool, bool) {
            (
                self.installation().secret_file().exists(),
                !self.keychain.entries.lock().unwrap().is_empty(),
            )
        }
    }

    #[test]
    fn each_interrupted_step_leaves_a_copy_and_later_starts_continue() {
        // All states that a step can leave: with the file, with the note, with the entry.
        for state in
            [(true, false, false), (true, true, false), (true, true, true), (false, true, true)]
        {
            for is_signed_in in [true, false] {
                let setup = Setup::new();
                let (has_file, has_note, has_entry) = state;
                let folder = setup.installation().folder;
                if has_entry {
                    let text = fs::read_to_string(folder.join(SEALING_SECRET_FILE)).unwrap();
                    setup.keychain.save("entry", &text).unwrap();
                }
                if has_note {
                    let note = Note { entry: "entry".into(), since_ms: 0, boot: "boot 0".into() };
                    note.write(&folder).unwrap();
                }
                if !has_file {
                    fs::remove_file(folder.join(SEALING_SECRET_FILE)).unwrap();
                }
                assert!(setup.opens(), "{state:?}");
                for day in 1..=3 {
                    setup.start("data", is_signed_in, day);
                    assert!(setup.opens(), "{state:?}, signed in: {is_signed_in}, day {day}");
                }
                assert_eq!(setup.places(), (!is_signed_in, is_signed_in), "{state:?}");
            }
        }
    }

    #[test]
    fn file_stays_until_the_entry_has_outlived_a_day_and_a_restart() {
        let start = |now_ms, boot: &str| NodeStart {
            data_folder: Path::new("/"),
            starts_after_sign_in: true,
            now_ms,
            boot: boot.into(),
        };
        let note = |boot: &str| Note { entry: String::new(), since_ms: 5, boot: boot.into() };
        for (name, before, at, expected) in [
            ("a restart on the same day", "a", start(DAY_MS, "b"), false),
            ("no restart", "a", start(5 + DAY_MS, "a"), false),
            ("both", "a", start(5 + DAY_MS, "b"), true),
            ("no restart, measured again", "1000", start(5 + DAY_MS, "1001"), false),
            ("both, by time", "1000", start(5 + DAY_MS, "90000"), true),
        ] {
            assert_eq!(note(before).is_permanent(&at), expected, "{name}");
        }
    }

    #[test]
    fn secret_stays_in_its_file_while_a_node_starts_without_its_user() {
        let setup = Setup::new();
        for day in 1..=4 {
            setup.start("server", false, day);
            setup.start("hearth-demo-1/node0", false, day);
            setup.start("app", true, day);
        }
        assert_eq!(setup.places(), (true, false));
        // The disk with the server's folder is absent.
        fs::remove_dir(setup.place.path().join("server")).unwrap();
        (5..=7).for_each(|day| setup.start("app", true, day));
        assert_eq!(setup.places(), (true, false));
        // The server's node starts with the app from now on, and the demo ends.
        setup.start("server", true, 8);
        fs::remove_dir_all(setup.place.path().join("hearth-demo-1")).unwrap();
        (9..=11).for_each(|day| setup.start("app", true, day));
        assert_eq!(setup.places(), (false, true));
        // The service is back.
        setup.start("server", false, 12);
        assert!(setup.places() == (true, false) && setup.opens());
    }

    #[test]
    fn unreadable_list_of_unattended_nodes_keeps_the_secret_in_its_file() {
        let setup = Setup::new();
        fs::create_dir(setup.installation().folder.join(UNATTENDED_FILE)).unwrap();
        (1..=3).for_each(|day| setup.start("app", true, day));
        assert_eq!(setup.places(), (true, false));
    }

    #[test]
    fn locked_keychain_gets_nothing_and_its_secret_is_never_replaced() {
        let mut setup = Setup::new();
        setup.keychain.is_locked = true;
        (1..=3).for_each(|day| setup.start("data", true, day));
        assert_eq!(setup.places(), (true, false));

        setup.keychain.is_locked = false;
        (4..=6).for_each(|day| setup.start("data", true, day));
        let running = setup.installation();
        setup.keychain.is_locked = true;
        let locked = setup.installation();
        let error = locked.load_or_create_sealing_key().unwrap_err().to_string();
        assert!(error.contains("unlock the keychain"), "{error}");
        assert!(
            error.ends_with("it is locked"),
            "an alert can be too short for all of it: {error}"
        );
        assert!(locked.move_secret_to_file(&setup.keychain).is_err());
        assert!(!locked.secret_file().exists(), "a new secret would open nothing");
        assert!(running.existing_sealing_key().is_ok(), "a running node keeps its secret");
        let folder = setup.place.path().join("state");
        assert!(
            Installation::at(folder).load_or_create_sealing_key().is_err(),
            "the keychain was not asked"
        );
    }

    #[test]
    fn all_parts_of_a_running_node_get_the_key_once_the_keychain_opens() {
        let mut setup = Setup::new();
        (1..=2).for_each(|day| setup.start("data", true, day));
        setup.keychain.is_locked = true;
        let running = setup.installation();
        let of_channels = running.clone();
        for is_locked in [true, false] {
            setup.keychain.is_locked = is_locked;
            running.retry_unlock(&setup.keychain);
            assert_eq!(running.awaits_keychain(), is_locked);
            let opens = of_channels
                .existing_sealing_key()
                .is_ok_and(|key| key.open(b"x", &setup.sealed).is_ok());
            assert_eq!(opens, !is_locked);
        }
    }

    #[test]
    fn running_node_makes_a_new_key_once_its_owner_has_deleted_the_note_of_a_lost_entry() {
        let setup = Setup::new();
        (1..=2).for_each(|day| setup.start("data", true, day));
        setup.keychain.entries.lock().unwrap().clear();
        let running = setup.installation();
        assert!(matches!(
            running.load_or_create_sealing_key(),
            Err(InstallationError::Keychain { .. })
        ));
        fs::remove_file(running.folder.join(KEYCHAIN)).unwrap();
        assert!(running.load_or_create_sealing_key().is_ok() && running.secret_file().exists());
    }

    #[test]
    fn loaded_secret_opens_without_access_to_its_file() {
        let setup = Setup::new();
        let running = setup.installation();
        fs::remove_file(running.secret_file()).unwrap();
        // No program can read it as a file.
        fs::create_dir(running.secret_file()).unwrap();
        assert!(
            running.existing_sealing_key().is_ok_and(|key| key.open(b"x", &setup.sealed).is_ok())
        );
        assert!(Installation::at(setup.place.path().join("state")).existing_sealing_key().is_err());
    }

    #[test]
    fn other_key_in_the_keychain_is_never_replaced_or_deleted() {
        let setup = Setup::new();
        (1..=2).for_each(|day| setup.start("data", true, day));
        assert_eq!(setup.places(), (false, true));
        let entries = setup.keychain.entries.lock().unwrap().clone();
        // An earlier version does not know the keychain, and makes a new key.
        let other = Installation::at(setup.place.path().join("other"));
        other.load_or_create_sealing_key().unwrap();
        fs::copy(other.secret_file(), setup.installation().secret_file()).unwrap();
        for is_signed_in in [true, false] {
            let data_folder = setup.place.path();
            let boot = "boot 9".to_owned();
            let start = NodeStart {
                data_folder,
                starts_after_sign_in: is_signed_in,
                now_ms: 9 * DAY_MS,
                boot,
            };
            let placed = setup.installation().migrate_secret(&setup.keychain, &start);
            assert_eq!(placed.is_err(), is_signed_in);
            assert_eq!(*setup.keychain.entries.lock().unwrap(), entries);
        }
    }
}
