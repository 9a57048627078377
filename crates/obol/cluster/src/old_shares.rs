//! Destroys key shares that a cluster change has replaced or left unused, and the backups of
//! replaced shares that Hearth knows about.
//!
//! Old key shares stay valid forever. They become worthless once fewer than the threshold still
//! exist.

use std::collections::BTreeSet;
use std::fs::{self, DirEntry, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use hearth_files::state::{BACKUP_PLACES, PREVIOUS, StateFile};
use hearth_files::write::{sync_folder, wipe};
use hearth_home::Installation;
use hearth_home::draft::Unwritable;
use hearth_home::folder::{CHANGES, LOCK, cluster_folders, home_of, sorted_entries};
use hearth_model::keys::DestroyOldSharesReply;
use hearth_signer::folder::{FOLDER_NAME, is_key_share_file};
use hearth_signer::splits::SplitFolder;
use hearth_text::text;
use hearth_types::{LockHash, Root};
use serde::{Deserialize, Serialize};
use thiserror::Error;

use crate::generation::{
    CONFIRMED_MARKER, PreviousCluster, Replacement, hide_lock, previous_clusters, replaced_clusters,
};
use crate::split_progress::SplitsProgress;
use crate::used_leaves::inherit_and_log;

/// The text that every backup file starts with.
const BACKUP_FORMAT: &str = "age-encryption.org/";
/// How many leading bytes are used to recognize a particular backup. They include the random salt
/// of its passphrase.
const BACKUP_PREFIX_BYTES: u64 = 64;
/// Most backups that are remembered. The oldest are forgotten.
const MAX_PLACES: usize = 32;
/// Larger files are never copies of a keystore or of passwords.
const MAX_COPY_BYTES: u64 = 1 << 20;
/// Prefix of folders with the files of a failed ceremony.
const FAILED_CEREMONY: &str = "failed-ceremony-";

/// Where a backup was written, with enough detail to recognize the file again.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
struct KnownBackup {
    path: PathBuf,
    bytes: u64,
    /// The file's first [`BACKUP_PREFIX_BYTES`]. Empty if an earlier version recorded this backup.
    #[serde(default)]
    start: String,
    /// The splits of leanXMSS keys whose shares it has.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    splits: BTreeSet<Root>,
}

impl KnownBackup {
    /// Whether this same backup is still at its path. Another file could have taken its name, even
    /// a backup of the new key shares.
    fn exists(&self) -> bool {
        let has_size =
            fs::metadata(&self.path).is_ok_and(|file| file.is_file() && file.len() == self.bytes);
        let is_same =
            |start: String| start.starts_with(BACKUP_FORMAT) && start.starts_with(&self.start);
        has_size && start_of(&self.path).is_ok_and(is_same)
    }
}

fn start_of(path: &Path) -> io::Result<String> {
    let mut start = Vec::new();
    File::open(path)?.take(BACKUP_PREFIX_BYTES).read_to_end(&mut start)?;
    Ok(String::from_utf8_lossy(&start).into_owned())
}

/// Reason why key shares were not destroyed completely.
#[derive(Debug, Error)]
pub enum DestroyError {
    /// The key shares are in use.
    #[error("{}", text!("destroyError.inUse", path = .0.display()))]
    InUse(PathBuf),
    /// A file cannot be deleted.
    #[error("{}", text!("destroyError.file", path = .0.path.display(), source = .0.source))]
    File(#[from] Unwritable),
}

/// Records where a backup of `folder` was written, so that it can be destroyed later. If this
/// fails, the user will have to delete that backup by hand.
pub(crate) fn remember_backup(folder: &Path, path: &Path, bytes: u64, splits: BTreeSet<Root>) {
    let path = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
    let file = StateFile::<Vec<KnownBackup>>::new(folder, BACKUP_PLACES);
    let mut places = file.load().unwrap_or_default();
    places.retain(|known| known.path != path);
    places.push(KnownBackup { start: start_of(&path).unwrap_or_default(), path, bytes, splits });
    if let Err(error) = file.write(&places.split_off(places.len().saturating_sub(MAX_PLACES))) {
        tracing::warn!(%error, "cannot store the place of the backup");
    }
}

/// Lists the backups of `folder` that still exist where they were written.
pub fn known_backups(folder: &Path) -> Vec<PathBuf> {
    remembered_backups(folder).filter(KnownBackup::exists).map(|known| known.path).collect()
}

/// Lists those of [`known_backups`] that have the share of a split that will never sign again.
pub fn backups_of_retired_splits(folder: &Path) -> Vec<PathBuf> {
    let progress = SplitsProgress::load(folder);
    let has_retired =
        |known: &KnownBackup| known.splits.iter().any(|split| progress.of(*split).is_retired);
    let old = remembered_backups(folder).filter(|known| has_retired(known) && known.exists());
    old.map(|known| known.path).collect()
}

/// Whether the latest backup lacks a split that's ready, or has one that's retired.
pub fn backup_lacks_split(folder: &Path) -> bool {
    let latest =
        remembered_backups(folder).next_back().map(|known| known.splits).unwrap_or_default();
    SplitsProgress::load(folder).0.iter().any(|(split, progress)| {
        if latest.contains(split) { progress.is_retired } else { progress.is_ready }
    })
}

/// From the oldest to the latest.
fn remembered_backups(folder: &Path) -> std::vec::IntoIter<KnownBackup> {
    StateFile::<Vec<KnownBackup>>::new(folder, BACKUP_PLACES).load().unwrap_or_default().into_iter()
}

/// Deletes the replaced key shares in `folder`, their passwords, their splits and their known
/// backups. The used leaves stay. Each backup is listed in `reply` as deleted or as left over. It's
/// safe to call again after an error.
pub fn destroy_key_shares(
    folder: &Path,
    installation: &Installation,
    reply: &mut DestroyOldSharesReply,
) -> Result<(), DestroyError> {
    let Some(replacement) = Replacement::in_folder(folder) else {
        return Err(DestroyError::InUse(folder.to_owned()));
    };

    for entry in fs::read_dir(folder).map_err(Unwritable::at(folder))?.flatten() {
        let path = entry.path();
        if entry.file_name() == FOLDER_NAME {
            wipe_key_shares(&path).map_err(Unwritable::at(&path))?;
        } else if entry.file_name().to_string_lossy().starts_with(FAILED_CEREMONY) {
            wipe(&path).map_err(Unwritable::at(&path))?;
        }
    }

    let file = StateFile::<Vec<KnownBackup>>::new(folder, BACKUP_PLACES);
    let places = file.read_or_default().map_err(Unwritable::at(file.path()))?;
    for KnownBackup { path: backup, .. } in places.into_iter().filter(KnownBackup::exists) {
        let list = if wipe(&backup).is_ok() { &mut reply.backups } else { &mut reply.left };
        list.push(backup.display().to_string());
    }

    // The splits go last, because a damaged list of used leaves keeps them from being destroyed.
    SplitFolder(folder).destroy_all().map_err(Unwritable::at(folder))?;

    sync_folder(folder).map_err(Unwritable::at(folder))?;
    // Record the destruction last, so that an interrupted call can be repeated.
    let replacement = Replacement { destroyed: true, ..replacement };
    Ok(replacement.store(folder, installation).map_err(Unwritable::at(folder))?)
}

/// Clears the way for another change to `cluster`. This node must not be running a key ceremony.
///
/// Incomplete changes have their new key shares destroyed. Complete ones are only set aside, by
/// renaming their lock. Other operators may know of an agreement to switch to one of them that
/// hasn't reached this node yet.
pub fn discard_changes(home: &Path, cluster: LockHash) -> io::Result<()> {
    let replaced = replaced_clusters(home);
    for folder in sorted_entries(&home.join(CHANGES)) {
        // Abort on a read error. It doesn't show that the change is incomplete, and the folder may
        // belong to another cluster.
        let description = StateFile::raw(&folder, PREVIOUS).read_bytes()?;
        let Some(description) = description.filter(|description| description != CONFIRMED_MARKER)
        else {
            destroy_change(home, &folder)?;
            continue;
        };

        let previous: PreviousCluster = serde_json::from_slice(&description).map_err(|error| {
            io::Error::other(format!("{} is damaged: {error}", folder.join(PREVIOUS).display()))
        })?;

        // Leave a change alone if this node's old key shares have already stopped for it.
        if previous.lock == cluster
            && !replaced.iter().any(|(_, replacement)| replacement.by == previous.next)
        {
            hide_lock(&folder)?;
        }
    }
    Ok(())
}

/// Destroys the key shares of changes that lost to a competing change, which this node has switched
/// to. Call this only once the cluster in the folder `cluster` is signing.
pub fn destroy_unused_changes(cluster: &Path) -> io::Result<()> {
    let home = home_of(cluster);
    let replaced = replaced_clusters(home);
    let started = previous_clusters(home);

    // Having a change's folder doesn't prove that it won, since the folder could come from a
    // backup. So old key shares must have stopped for it, unless this operator joined `cluster`
    // through it.
    let is_followed = |other: &PreviousCluster| {
        let is_own = PreviousCluster::read(cluster).as_ref() == Some(other);
        (is_own && !other.was_member)
            || replaced.iter().any(|(_, replacement)| replacement.by == other.next)
    };
    let is_unused = |unused: PreviousCluster| {
        started.iter().any(|other| {
            other.lock == unused.lock && other.next != unused.next && is_followed(other)
        })
    };

    for folder in sorted_entries(&home.join(CHANGES)) {
        if PreviousCluster::read(&folder).is_some_and(is_unused) {
            destroy_change(home, &folder)?;
        }
    }
    Ok(())
}

fn destroy_change(home: &Path, folder: &Path) -> io::Result<()> {
    // A joining operator may have run this change, and accepted a split in it.
    for cluster in cluster_folders(home)? {
        inherit_and_log(&[folder.to_owned()], &cluster).map_err(io::Error::other)?;
    }

    // Remove the lock first, so that the old key shares are never stopped for a half-deleted
    // folder.
    match fs::remove_file(folder.join(LOCK)) {
        Err(error) if folder.join(LOCK).exists() => return Err(error),
        _ => {}
    }
    wipe(folder)
}

/// Wipes the key shares in a keystore folder, their passwords, and exact copies of either. Other
/// files may be other keys, so they stay, and so does the folder then.
fn wipe_key_shares(folder: &Path) -> io::Result<()> {
    if folder.is_symlink() {
        return wipe(folder);
    }

    let entries = fs::read_dir(folder)?.collect::<io::Result<Vec<_>>>()?;
    let (own, others): (Vec<_>, Vec<_>) =
        entries.iter().partition(|entry| is_key_share_file(&entry.file_name().to_string_lossy()));
    let content = |entry: &DirEntry| hearth_files::read(&entry.path(), MAX_COPY_BYTES).ok();
    let originals = Vec::from_iter(own.iter().filter_map(|entry| content(entry)));

    // Copies go first, because they can't be recognized once the originals are gone.
    let (copies, kept): (Vec<_>, Vec<_>) = others
        .into_iter()
        .partition(|entry| content(entry).is_some_and(|content| originals.contains(&content)));
    for entry in copies.into_iter().chain(own) {
        wipe(&entry.path())?;
    }
    if kept.is_empty() { fs::remove_dir(folder) } else { sync_folder(folder) }
}

#[cfg(test)]
mod tests {
    use hearth_home::folder::CLUSTERS;
    use hearth_types::{Epoch, ShareIndex};

    use super::*;

    // Shows: foreign-keys
    #[test]
    fn only_replaced_key_shares_are_destroyed_and_their_backups_too() {
        let home = tempfile::tempdir().unwrap();
        let folder = home.path().join("cluster");
        let installation = Installation::at(home.path().join("state"));
        let put = |path: PathBuf, content: &[u8]| {
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(&path, content).unwrap();
            path
        };
        let keys = put(folder.join(FOLDER_NAME).join("keystore-0.json"), b"{}");
        let failed =
            put(folder.join("failed-ceremony-1").join(FOLDER_NAME).join("keystore-0.json"), b"{}");
        let copy = put(folder.join(FOLDER_NAME).join("keystore-0 (1).json"), b"{}");
        let solo =
            put(folder.join(FOLDER_NAME).join("keystore-m_12381_3600_0_0_0-1.json"), b"solo");
        let history = put(folder.join("slashing.sqlite"), b"history");
        let backup = put(home.path().join("a.hearthbackup"), b"age-encryption.org/v1 secret");
        let other = put(home.path().join("b.hearthbackup"), b"another file of one size....");
        remember_backup(&folder, &backup, 28, BTreeSet::new());
        remember_backup(&folder, &other, 28, BTreeSet::new());
        assert_eq!(known_backups(&folder), std::slice::from_ref(&backup));

        let mut destroyed = DestroyOldSharesReply::default();
        let refused = destroy_key_shares(&folder, &installation, &mut destroyed).unwrap_err();
        assert!(matches!(refused, DestroyError::InUse(_)) && keys.exists());
        let replacement = Replacement {
            cluster: LockHash::new([1; 32]),
            share: ShareIndex::new(1).unwrap(),
            by: LockHash::new([2; 32]),
            from: Epoch::new(9),
            destroyed: false,
        };
        replacement.store(&folder, &installation).unwrap();
        let places = folder.join(BACKUP_PLACES);
        let aside = folder.join("aside");
        fs::rename(&places, &aside).and_then(|()| fs::create_dir(&places)).unwrap();
        assert!(
            destroy_key_shares(&folder, &installation, &mut destroyed).is_err(),
            "the list is unreadable"
        );
        fs::remove_dir(&places).and_then(|()| fs::rename(&aside, &places)).unwrap();
        destroy_key_shares(&folder, &installation, &mut destroyed).unwrap();
        assert_eq!(
            destroyed,
            DestroyOldSharesReply { backups: vec![backup.display().to_string()], left: Vec::new() }
        );
        assert!(!keys.exists() && !copy.exists() && !failed.exists() && !backup.exists());
        assert_eq!(fs::read(solo).unwrap(), b"solo", "Hearth didn't write this key");
        assert!(history.exists() && other.exists(), "they contain no key share");
        assert!(Replacement::in_folder(&folder).unwrap().destroyed);
        assert!(destroy_key_shares(&folder, &installation, &mut destroyed).is_ok(), "again");
    }

    #[test]
    fn backup_of_the_new_key_shares_is_kept_in_the_place_of_an_old_one() {
        let home = tempfile::tempdir().unwrap();
        let backup = home.path().join("a.hearthbackup");
        let text = |salt: &str| format!("age-encryption.org/v1\n-> scrypt {salt} 18\n");
        fs::write(&backup, text("Jx1mPq")).unwrap();
        remember_backup(home.path(), &backup, 42, BTreeSet::new());
        assert_eq!(known_backups(home.path()), std::slice::from_ref(&backup));
        fs::write(&backup, text("w8RtZa")).unwrap();
        assert!(known_backups(home.path()).is_empty());
    }

    #[test]
    fn change_with_an_unreadable_description_is_kept() {
        let damage: [fn(&Path) -> io::Result<()>; 2] =
            [|path| fs::create_dir(path), |path| fs::write(path, "{\"lock")];
        for damage in damage {
            let home = tempfile::tempdir().unwrap();
            let folder = home.path().join(CHANGES).join("of another cluster");
            fs::create_dir_all(folder.join(FOLDER_NAME)).unwrap();
            damage(&folder.join(PREVIOUS)).unwrap();
            assert!(discard_changes(home.path(), LockHash::new([1; 32])).is_err());
            assert!(folder.join(FOLDER_NAME).exists());
        }
    }

    #[test]
    fn change_is_kept_until_this_node_has_followed_another_one() {
        let home = tempfile::tempdir().unwrap();
        let cluster = LockHash::new([1; 32]);
        let other = LockHash::new([2; 32]);
        let change = |name: &str, of: Option<LockHash>| {
            let folder = home.path().join(CHANGES).join(name);
            fs::create_dir_all(folder.join(FOLDER_NAME)).unwrap();
            fs::write(folder.join(LOCK), "{}").unwrap();
            let description = |lock| PreviousCluster {
                lock,
                next: LockHash::new([9; 32]),
                threshold: 3,
                operators: Vec::new(),
                was_member: true,
                stopped: None,
                client_cleared: false,
                lost: Vec::new(),
                changed_ms: 0,
                started_ms: None,
            };
            of.into_iter().for_each(|lock| description(lock).write(&folder).unwrap());
            folder
        };
        discard_changes(home.path(), cluster).unwrap();
        let folders = [
            change("a", Some(cluster)),
            change("b", Some(other)),
            change("interrupted ceremony", None),
        ];
        discard_changes(home.path(), cluster).unwrap();
        assert_eq!(folders.each_ref().map(|folder| folder.exists()), [true, true, false]);
        assert_eq!(
            folders.each_ref().map(|folder| folder.join(LOCK).exists()),
            [false, true, false]
        );

        destroy_unused_changes(home.path()).unwrap();
        assert!(folders[0].exists(), "the old cluster continues");
        let [old, followed] = ["old", "later"].map(|name| home.path().join(CLUSTERS).join(name));
        fs::create_dir_all(&old).unwrap();
        fs::create_dir_all(&followed).unwrap();
        let by = LockHash::new([8; 32]);
        let later = PreviousCluster { next: by, ..PreviousCluster::read(&folders[0]).unwrap() };
        later.write(&followed).unwrap();
        destroy_unused_changes(home.path()).unwrap();
        assert!(folders[0].exists(), "the other cluster was restored from a backup");
        let share = ShareIndex::new(1).unwrap();
        let from = Epoch::new(9);
        let replacement = Replacement { cluster, share, by, from, destroyed: false };
        replacement.store(&old, &Installation::at(home.path().join("state"))).unwrap();
        destroy_unused_changes(home.path()).unwrap();
        assert_eq!(folders.map(|folder| folder.exists()), [false, true, false]);
    }
}
