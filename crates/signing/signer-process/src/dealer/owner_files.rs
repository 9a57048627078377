//! The files that the official deposit tool writes for a key, all in one folder.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use hearth_files::ReadError;
use hearth_files::write::{parent, replace_private};
use hearth_signer::keystore::{Password, XmssKeystore, XmssKeystoreError};
use hearth_text::text;
use hearth_types::{Root, XmssPubkey};
use hearth_xmss::split::{Lifetime, Reservation};
use hearth_xmss::{
    FileError, KeyRecord, KeyTree, KeystoreInfo, MAX_CACHE_BYTES, MAX_KEYSTORE_BYTES,
    MAX_USED_LEAVES_BYTES, UsedLeaves, VrfTree,
};
use rand::CryptoRng;

use super::DealError;

const USED_LEAVES_PREFIX: &str = "signing_protection";
/// The operators can add this many leaves to the owner's files, and bring them up to this many ranges.
/// Both are far more than a lifetime of splits. One operator could otherwise use up the key, or leave
/// only a range that was forgotten.
const MAX_REMEMBERED_LEAVES: u64 = 1 << 25;
const MAX_REMEMBERED_RANGES: usize = 256;
/// The same for all attempts together, including a full key's lower half. Nodes refuse a split whose
/// used leaves are far ahead of their own.
const MAX_USED_LEAVES: u64 = (1 << 31) + (1 << 27);

pub(super) struct OpenedKey {
    pub(super) info: KeystoreInfo,
    pub(super) tree: KeyTree,
    pub(super) vrf: VrfTree,
    pub(super) vrf_cache: Option<Vec<u8>>,
}

impl OpenedKey {
    pub(super) fn open(
        path: &Path,
        password: Password,
        record: KeyRecord,
        chain_id: u64,
    ) -> Result<Self, DealError> {
        let path = &real_path(path)?;
        let keystore = XmssKeystore::parse(&read(path, MAX_KEYSTORE_BYTES)?);
        let keystore = keystore.map_err(DealError::at(path))?;
        let info = *keystore.info();
        if info.record != record {
            return Err(DealError::OtherKey);
        }
        if !info.suits_chain(chain_id) {
            return Err(DealError::OtherChain);
        }

        let [tree_path, vrf_path] = ["xmsscache", "vrfcache"].map(|end| path.with_extension(end));
        let (tree_cache, vrf_cache) = (read_cache(&tree_path)?, read_cache(&vrf_path)?);
        let secrets = keystore.decrypt(&password).map_err(|error| match error {
            XmssKeystoreError::WrongPassword => DealError::WrongPassword,
            other => DealError::at(path)(other),
        })?;

        let tree = KeyTree::load(secrets.xmss, record.key, tree_cache.as_deref());
        let vrf = VrfTree::load(secrets.vrf, record.vrf_root, vrf_cache.as_deref());
        let tree = tree.map_err(DealError::at(&tree_path))?;
        Ok(Self { info, tree, vrf: vrf.map_err(DealError::at(&vrf_path))?, vrf_cache })
    }
}

/// Every file of used leaves beside a keystore that lists its key. They stay locked as the deposit
/// tool locks them, so that no other run can take the same leaves.
pub(super) struct UsedLeavesFiles {
    key: XmssPubkey,
    used: UsedLeaves,
    files: Vec<(PathBuf, Vec<u8>, File)>,
}

impl UsedLeavesFiles {
    pub(super) fn lock(keystore: &Path, chain: Root, key: XmssPubkey) -> Result<Self, DealError> {
        let keystore = real_path(keystore)?;
        let folder = parent(&keystore);
        let mut found = Self { key, used: UsedLeaves::default(), files: Vec::new() };

        for path in used_leaves_paths(folder)? {
            // A damaged file may be this key's, so only a readable one can be ruled out.
            let parse = || {
                let json = read(&path, MAX_USED_LEAVES_BYTES)?;
                match UsedLeaves::parse(&json, chain, key) {
                    Err(FileError::OtherUsedLeaves) => Ok(None),
                    used => Ok::<_, DealError>(Some((used.map_err(DealError::at(&path))?, json))),
                }
            };
            if parse()?.is_none() {
                continue;
            }

            let lock = lock(&path.with_added_extension("lock"))?;
            if let Some((used, json)) = parse()? {
                found.used.merge(&used);
                found.files.push((path, json, lock));
            }
        }

        if found.files.is_empty() {
            return Err(DealError::NoUsedLeaves(folder.to_owned()));
        }
        Ok(found)
    }

    /// Chooses the split's leaves, and returns them only once every file has them on disk.
    pub(super) fn reserve(
        self,
        lifetime: Lifetime,
        log_lifetime: u8,
        remembered: &UsedLeaves,
        rng: &mut impl CryptoRng,
    ) -> Result<Reservation, DealError> {
        let mut known = self.used;
        known.add_lower_half(log_lifetime);
        let mut used = known.clone();
        used.merge(remembered);
        let most_leaves = (known.count() + MAX_REMEMBERED_LEAVES).min(MAX_USED_LEAVES);
        if used.count() > most_leaves.max(known.count())
            || used.ranges().len() > known.ranges().len().max(MAX_REMEMBERED_RANGES)
        {
            return Err(DealError::Remembered);
        }

        let reservation = Reservation::choose(lifetime, log_lifetime, &mut used, rng)?;
        for (path, json, _) in &self.files {
            let json = used.added_to_file(json, self.key).map_err(DealError::at(path))?;
            replace_private(path, json.as_bytes()).map_err(DealError::at(path))?;
        }
        Ok(reservation)
    }
}

fn used_leaves_paths(folder: &Path) -> Result<BTreeSet<PathBuf>, DealError> {
    let mut paths = BTreeSet::new();
    for entry in fs::read_dir(folder).map_err(DealError::at(folder))? {
        let entry = entry.map_err(DealError::at(folder))?;
        let name = entry.file_name().to_string_lossy().to_lowercase();
        if name.starts_with(USED_LEAVES_PREFIX) && name.ends_with(".json") {
            paths.insert(real_path(&entry.path())?);
        }
    }
    Ok(paths)
}

fn lock(path: &Path) -> Result<File, DealError> {
    let file = File::options().create(true).truncate(false).write(true).open(path);
    let file = file.map_err(DealError::at(path))?;
    file.try_lock().map_err(|error| DealError::at(path)(text!("xmss.deal.locked", error)))?;
    Ok(file)
}

/// Follows links, because replacing one would leave the real file without the new range.
fn real_path(path: &Path) -> Result<PathBuf, DealError> {
    path.canonicalize().map_err(DealError::at(path))
}

fn read(path: &Path, limit_bytes: usize) -> Result<Vec<u8>, DealError> {
    Ok(hearth_files::read(path, limit_bytes as u64).map_err(DealError::at(path))?.to_vec())
}

fn read_cache(path: &Path) -> Result<Option<Vec<u8>>, DealError> {
    match hearth_files::read(path, MAX_CACHE_BYTES as u64) {
        Err(ReadError::Io(error)) if error.kind() == ErrorKind::NotFound => Ok(None),
        cache => Ok(Some(cache.map_err(DealError::at(path))?.to_vec())),
    }
}
