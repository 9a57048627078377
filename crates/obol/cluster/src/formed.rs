//! Writes the files of a new cluster after a key ceremony (DKG): the cluster lock, this operator's
//! key shares and the deposit files.
//!
//! The files are written to a draft, which is a temporary folder, and then moved into place. The
//! lock is moved last, so a folder that has it is complete.

use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};

use hearth_files::state::{BACKUP_NOTES, CONFIRMED_OPERATORS};
use hearth_home::draft::{CopyError, Draft, Unwritable, create_synced};
use hearth_home::folder::{LOCK, SIGNING_HISTORY};
use hearth_obol::ceremony::CeremonyOutput;
use hearth_settings::Testnet;
use hearth_signer::SealingKey;
use hearth_signer::folder::{
    self, FOLDER_NAME, KeystoreFolder, Passwords, WriteError, is_sealed, load,
};
use hearth_signer::identity::IdentityError;
use hearth_signer::keystore::Cost;
use hearth_text::text;
use hearth_types::Network;
use thiserror::Error;

use crate::copied_history::HistoryError;

/// State files that record the steps before a cluster's deposit: that its backup was made and
/// tested, and which operators have compared their locks.
const DEPOSIT_NOTE_FILES: [&str; 2] = [BACKUP_NOTES.name(), CONFIRMED_OPERATORS.name()];

/// An upper bound on the disk space for one keystore and its password, in bytes.
const KEYSTORE_BYTES: u64 = 8 << 10;
/// Additional free space for folders and for other programs that write to the disk.
const MARGIN_BYTES: u64 = 1 << 20;

/// Reason why the files are missing or incomplete.
#[derive(Debug, Error)]
pub enum SaveError {
    /// A file or folder cannot be written.
    #[error(transparent)]
    Unwritable(#[from] Unwritable),
    /// The key shares cannot be written.
    #[error(transparent)]
    Keystores(#[from] WriteError),
    /// The folder already has a cluster's files.
    #[error("{}", text!("formedError.taken", path = .0.display()))]
    Taken(PathBuf),
    /// The folder for a changed cluster is not empty.
    #[error(transparent)]
    Occupied(#[from] hearth_home::draft::Occupied),
    /// A file of the old cluster cannot be copied.
    #[error("{}", text!("file.unreadable", path = path.display(), source))]
    Unreadable { path: PathBuf, source: io::Error },
    /// The node key cannot be copied to the folder of a changed cluster.
    #[error(transparent)]
    Identity(#[from] IdentityError),
    /// The signing history cannot be copied to the folder of a changed cluster.
    #[error(transparent)]
    History(#[from] HistoryError),
    /// The disk is full.
    #[error("{}", text!(
        "formedError.full", path = path.display(), needed = needed.div_ceil(1 << 10), free = free >> 10
    ))]
    Full {
        path: PathBuf,
        /// Bytes that the files need.
        needed: u64,
        /// Free bytes.
        free: u64,
    },
}

impl From<CopyError> for SaveError {
    fn from(error: CopyError) -> Self {
        match error {
            CopyError::Unreadable { path, source } => Self::Unreadable { path, source },
            CopyError::Unwritable(error) => Self::Unwritable(error),
        }
    }
}

/// Options for writing keystores.
#[derive(Clone, Copy, Debug)]
pub struct Keystores<'a> {
    /// The cost of the keystores' key derivation function.
    pub cost: Cost,
    /// The key that seals (encrypts) the passwords.
    pub sealing_key: &'a SealingKey,
}

/// Checks that a folder is writable and doesn't already have a cluster's files.
pub fn check_room(folder: &Path) -> Result<(), SaveError> {
    let entries = std::fs::read_dir(folder).map_err(Unwritable::at(folder))?;
    let found =
        entries.flatten().find(|entry| is_of_a_cluster(&entry.file_name().to_string_lossy()));
    if let Some(entry) = found {
        return Err(SaveError::Taken(entry.path()));
    }

    // A test write. The draft is dropped without being published.
    let draft = Draft::for_folder(folder)?;
    create_synced(&draft.path().join("trial"), b"trial", 0o600)?;
    Ok(())
}

fn is_of_a_cluster(name: &str) -> bool {
    matches!(name, FOLDER_NAME | LOCK)
        || name.starts_with("deposit-data")
        || name == SIGNING_HISTORY
}

/// Whether `place` already has this cluster. Comparing the lock is enough, because it's written
/// last.
pub fn holds(place: &Path, formed: &CeremonyOutput) -> bool {
    has(&place.join(LOCK), formed.lock_json.as_bytes())
}

fn has(path: &Path, content: &[u8]) -> bool {
    std::fs::read(path).is_ok_and(|found| found == content)
}

/// Writes all files, or none if anything fails. Completes an interrupted attempt to save this
/// cluster, and fails if `place` has files of a different one.
///
/// Blocks for about 0.06 s of one core per key share, unless the keystores are insecure.
pub fn save(
    place: &Path,
    formed: &CeremonyOutput,
    network: &Network,
    keystores: Keystores<'_>,
    progress: &mut dyn FnMut(usize, usize),
) -> Result<(), SaveError> {
    save_on(place, formed, network, keystores, &|place| fs4::available_space(place), progress)
}

/// Returns the free bytes on the disk of a folder.
pub(crate) type FreeSpace<'a> = &'a dyn Fn(&Path) -> io::Result<u64>;

/// Implements [`save`]. Tests pass their own `free` to simulate a full disk.
fn save_on(
    place: &Path,
    formed: &CeremonyOutput,
    network: &Network,
    keystores: Keystores<'_>,
    free: FreeSpace<'_>,
    progress: &mut dyn FnMut(usize, usize),
) -> Result<(), SaveError> {
    // Finish a move that was interrupted, but only if the abandoned draft is this cluster's. If the
    // lock is already in place, it's no longer in the draft to be compared.
    let is_moved = holds(place, formed);
    let is_own = |node: &Path| is_moved || has(&node.join(LOCK), formed.lock_json.as_bytes());
    Draft::resume_publish(place, "node", is_own, LOCK)?;
    if holds(place, formed) {
        return Ok(());
    }

    let there = own_files(place, formed, keystores)?;
    refuse_full(place, bytes_of(formed), free)?;
    remove_notes(place)?;

    let draft = Draft::for_folder(place)?;
    let node = draft.create_subfolder("node")?;
    write_files(&node, formed, &there, keystores, progress)?;

    // Describe a custom testnet in a new settings file, but leave existing settings unchanged.
    let described = place.join(hearth_settings::FILE_NAME).exists();
    if let (Some(testnet), false) = (Testnet::from_network(network), described) {
        create_synced(&node.join(hearth_settings::FILE_NAME), testnet.to_toml().as_bytes(), 0o600)?;
    }

    // The lock is moved last, so its presence marks a complete folder.
    Ok(draft.publish_folder(&node, place, LOCK)?)
}

/// Removes the [`DEPOSIT_NOTE_FILES`] of an earlier cluster in this folder. They would vouch for a
/// backup that doesn't have the new key shares.
fn remove_notes(place: &Path) -> Result<(), Unwritable> {
    for path in DEPOSIT_NOTE_FILES.map(|name| place.join(name)) {
        match std::fs::remove_file(&path) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => {
                return Err(Unwritable::at(&path)(error));
            }
            _ => {}
        }
    }
    Ok(())
}

/// Fails if the folder's disk has less than `needed` bytes free. Passes if the free space is
/// unknown.
pub(crate) fn refuse_full(place: &Path, needed: u64, free: FreeSpace<'_>) -> Result<(), SaveError> {
    match free(place) {
        Ok(free) if free < needed => Err(SaveError::Full { path: place.to_owned(), needed, free }),
        _ => Ok(()),
    }
}

/// Writes the cluster lock, the key shares and the deposit files to the folder `node`. Skips the
/// key shares and deposit files whose names are in `there`, because the destination already has
/// them.
pub(crate) fn write_files(
    node: &Path,
    formed: &CeremonyOutput,
    there: &BTreeSet<String>,
    keystores: Keystores<'_>,
    progress: &mut dyn FnMut(usize, usize),
) -> Result<(), SaveError> {
    if !there.contains(FOLDER_NAME) {
        let passwords = Passwords::Sealed(keystores.sealing_key);
        let target = KeystoreFolder { folder: &node.join(FOLDER_NAME), passwords };
        folder::write(target, &formed.shares, keystores.cost, &mut rand::rng(), |keystores| {
            progress(keystores.done, keystores.total);
        })?;
    }

    for deposit in formed.deposits.iter().filter(|deposit| !there.contains(&deposit.name)) {
        create_synced(&node.join(&deposit.name), deposit.json.as_bytes(), 0o444)?;
    }
    Ok(create_synced(&node.join(LOCK), formed.lock_json.as_bytes(), 0o400)?)
}

/// Lists this cluster's files that an earlier attempt left in `place`. Fails if there are files of
/// a different cluster.
fn own_files(
    place: &Path,
    formed: &CeremonyOutput,
    keystores: Keystores<'_>,
) -> Result<BTreeSet<String>, SaveError> {
    let mut there = BTreeSet::new();
    for entry in std::fs::read_dir(place).map_err(Unwritable::at(place))?.flatten() {
        let name = entry.file_name().to_string_lossy().into_owned();
        if !is_of_a_cluster(&name) {
            continue;
        }

        let ours = if name == FOLDER_NAME {
            holds_shares(&entry.path(), formed, keystores)
        } else {
            formed
                .deposits
                .iter()
                .any(|deposit| deposit.name == name && has(&entry.path(), deposit.json.as_bytes()))
        };
        if !ours {
            return Err(SaveError::Taken(entry.path()));
        }
        there.insert(name);
    }
    Ok(there)
}

/// Whether the keystores in a folder open and contain exactly the key shares of this operator.
fn holds_shares(folder: &Path, formed: &CeremonyOutput, keystores: Keystores<'_>) -> bool {
    // An earlier version may have begun this ceremony, and written the passwords as text files.
    let passwords = if is_sealed(folder) {
        Passwords::Sealed(keystores.sealing_key)
    } else {
        Passwords::TextFiles
    };
    let own: BTreeSet<_> =
        formed.shares.iter().map(|share| share.public_key().to_bytes()).collect();
    let loaded = load(
        KeystoreFolder { folder, passwords },
        &crate::cluster_member::locked_validators(&formed.lock),
        |_| {},
    );
    loaded.is_ok_and(|loaded| {
        loaded.iter().all(|share| own.contains(&share.secret.public_key().to_bytes()))
    })
}

/// An upper bound on the disk space that all the files need, in bytes.
pub(crate) fn bytes_of(formed: &CeremonyOutput) -> u64 {
    let texts = formed.deposits.iter().map(|deposit| deposit.json.len()).sum::<usize>()
        + formed.lock_json.len();
    bytes_for(formed.shares.len()).saturating_add(u64::try_from(texts).unwrap_or(u64::MAX))
}

/// An upper bound on the disk space for this many key shares plus a margin, in bytes. The cluster
/// lock and the deposit files aren't included.
pub(crate) fn bytes_for(key_shares: usize) -> u64 {
    let keystores = KEYSTORE_BYTES.saturating_mul(u64::try_from(key_shares).unwrap_or(u64::MAX));
    keystores.saturating_add(MARGIN_BYTES)
}

#[cfg(test)]
pub(crate) mod tests {
    use hearth_home::BackupNotes;
    use std::fs;

    use hearth_crypto::k1::NodeKey;
    use hearth_types::ForkVersion;

    use super::*;
    use crate::{Creation, Keys};

    pub(crate) fn key() -> SealingKey {
        let place = tempfile::tempdir().unwrap();
        SealingKey::load_or_create(&place.path().join("key"), b"here", &mut rand::rng()).unwrap()
    }

    /// Creates a cluster of two validators, from the view of its second operator.
    pub(crate) fn formed() -> (CeremonyOutput, Network) {
        let creation = Creation::for_tests(Path::new(""), 4, ForkVersion::new([0, 0xde, 0x30, 1]));
        let nodes: Vec<NodeKey> = (0..4).map(|_| NodeKey::generate(&mut rand::rng())).collect();
        let dealt = creation.deal(&nodes, Keys::Fresh(2)).unwrap();
        let network = creation.network().unwrap();
        let shares = dealt.shares.into_iter().nth(1).unwrap();
        (
            CeremonyOutput {
                lock: dealt.lock,
                lock_json: dealt.lock_json,
                shares,
                deposits: dealt.deposits,
            },
            network,
        )
    }

    #[test]
    fn interrupted_write_is_completed_only_for_the_same_cluster() {
        let (other, _) = formed();
        let (formed, network) = formed();
        let key = key();
        let keystores = Keystores { cost: Cost::Insecure, sealing_key: &key };
        let whole = tempfile::tempdir().unwrap();
        let save_to = |place: &Path, formed: &CeremonyOutput| {
            save(place, formed, &network, keystores, &mut |_, _| {})
        };
        save_to(whole.path(), &formed).unwrap();
        let names = |place: &Path| {
            let entries = fs::read_dir(place).unwrap().flatten();
            entries.map(|entry| entry.file_name().into_string().unwrap()).collect::<BTreeSet<_>>()
        };
        let all = names(whole.path());
        assert!(
            all.contains(LOCK)
                && all.contains(FOLDER_NAME)
                && is_sealed(&whole.path().join(FOLDER_NAME))
        );
        // Simulates a power cut after each rename, with and without the draft. The lock is renamed
        // last.
        let mut order: Vec<&String> = all.iter().filter(|name| *name != LOCK).collect();
        order.push(all.get(LOCK).unwrap());
        for (moved, with_draft) in
            (0..=order.len()).flat_map(|moved| [(moved, true), (moved, false)])
        {
            let place = tempfile::tempdir().unwrap();
            let draft = place.path().join(".hearth-draft-00000001");
            fs::create_dir_all(draft.join("node")).unwrap();
            for mark in ["busy", "moving"] {
                fs::write(draft.join(mark), "").unwrap();
            }
            for (number, name) in order.iter().enumerate() {
                let to = if number < moved { place.path().to_owned() } else { draft.join("node") };
                copy(&whole.path().join(name), &to.join(name));
            }
            if !with_draft {
                fs::remove_dir_all(&draft).unwrap();
            }
            let what = format!("{moved} moved, draft: {with_draft}");
            if moved > 0 {
                assert!(
                    matches!(
                        save_to(place.path(), &other),
                        Err(SaveError::Taken(_) | SaveError::Unwritable(_))
                    ),
                    "{what}"
                );
            }
            save_to(place.path(), &formed).unwrap_or_else(|error| panic!("{what}: {error}"));
            assert_eq!(names(place.path()), all, "{what}");
            assert!(
                holds(place.path(), &formed)
                    && holds_shares(&place.path().join(FOLDER_NAME), &formed, keystores)
            );
        }
    }

    #[test]
    fn notes_about_an_earlier_cluster_are_removed() {
        let (formed, network) = formed();
        let place = tempfile::tempdir().unwrap();
        let tested = BackupNotes { made_ms: Some(1), tested_ms: Some(2) };
        tested.save(place.path());
        fs::write(place.path().join(CONFIRMED_OPERATORS), r#"{"operators":[2]}"#).unwrap();
        assert_eq!(BackupNotes::load(place.path()), tested);
        let keystores = Keystores { cost: Cost::Insecure, sealing_key: &key() };
        save(place.path(), &formed, &network, keystores, &mut |_, _| {}).unwrap();
        assert_eq!(BackupNotes::load(place.path()), BackupNotes::default());
        assert!(!place.path().join(CONFIRMED_OPERATORS).exists());
    }

    // Shows: unsaved-key-shares
    #[test]
    fn full_disk_is_reported_before_anything_is_written() {
        let (formed, network) = formed();
        let place = tempfile::tempdir().unwrap();
        let keystores = Keystores { cost: Cost::Insecure, sealing_key: &key() };
        let save_with = |free: u64| {
            save_on(place.path(), &formed, &network, keystores, &move |_| Ok(free), &mut |_, _| {})
        };
        let full = save_with(5 << 10).unwrap_err();
        let needed = bytes_of(&formed);
        assert!(
            matches!(full, SaveError::Full { needed: told, free: 5_120, .. } if told == needed),
            "{full}"
        );
        assert!(
            full.to_string()
                .contains(&format!("{} KiB needed, 5 KiB free", needed.div_ceil(1_024)))
        );
        assert_eq!(fs::read_dir(place.path()).unwrap().count(), 0);
        save_with(needed).unwrap();
        let written: u64 = fs::read_dir(place.path().join(FOLDER_NAME))
            .unwrap()
            .flatten()
            .map(|entry| entry.metadata().unwrap().len())
            .sum();
        assert!(holds(place.path(), &formed) && written < needed);
    }

    fn copy(from: &Path, to: &Path) {
        if !from.is_dir() {
            fs::copy(from, to).unwrap();
            return;
        }
        fs::create_dir(to).unwrap();
        for entry in fs::read_dir(from).unwrap().flatten() {
            copy(&entry.path(), &to.join(entry.file_name()));
        }
    }
}
