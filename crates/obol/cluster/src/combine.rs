//! Turns a distributed validator back into an ordinary one: combines the key shares of a threshold
//! of operators into the full validator keys, and merges their signing histories (slashing
//! protection data) into one file.

mod coverage;
mod destination;
mod history;
mod sources;

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use hearth_crypto::threshold::recombine_secret;
use hearth_crypto::{PublicKey, SecretKey};
use hearth_files::names;
use hearth_home::draft::{Draft, Unwritable};
use hearth_obol::cluster::UsableLock;
use hearth_signer::folder::{self, FOLDER_NAME, LoadError, LoadedShare, is_sealed, load};
use hearth_signer::keystore::Cost;
use hearth_types::{ShareIndex, Threshold, ValidatorPubkey};
use thiserror::Error;

use crate::cluster_member::locked_validators;
use crate::verify::{ClusterFileError, VerifyOptions};
use destination::{Destination, warn_if_apart};
use history::Histories;
pub use history::{CombinedHistory, HistoryFile, MergeError, ValidatorHistory};
pub use sources::UnusableHistory;

/// Input of [`combine`].
#[derive(Clone, Debug)]
pub struct Combination {
    /// A folder with one subfolder per operator, as `create cluster` writes it.
    pub cluster: PathBuf,
    /// Folder for the new keystores.
    pub output: PathBuf,
    /// The file for the combined signing history. By default it goes next to `output`, or in the
    /// current directory if that fails.
    pub output_history: Option<PathBuf>,
    /// Slashing protection files (EIP-3076) besides those in the operators' folders.
    pub histories: Vec<PathBuf>,
    /// Whether to replace existing keystores. An existing signing history is only ever extended.
    pub force: bool,
    /// Options for verifying the locks.
    pub verify: VerifyOptions,
}

/// Result of [`combine`].
#[derive(Debug)]
pub struct Combined {
    /// The validators' public keys, in the order of the lock. The keystores are numbered in the
    /// same order.
    pub validators: Vec<PublicKey>,
    /// Operator folders that were used.
    pub folders: Vec<PathBuf>,
    pub history: CombinedHistory,
    /// Warnings to show the user.
    pub warnings: Vec<String>,
}

/// Reason why keys were not combined. No keystore was written.
#[derive(Debug, Error)]
pub enum CombineError {
    /// The folder is not readable.
    #[error("cannot read {}: {source}", path.display())]
    Unreadable { path: PathBuf, source: std::io::Error },
    /// There is no operator folder.
    #[error("{} contains no operator folder (one with cluster-lock.json and validator_keys)", .0.display())]
    NoOperators(PathBuf),
    /// The folders belong to different clusters.
    #[error("{} and {} belong to different clusters. Keep only the folders of one cluster", first.display(), second.display())]
    OtherCluster { first: PathBuf, second: PathBuf },
    /// A cluster lock is not usable.
    #[error(transparent)]
    Lock(#[from] ClusterFileError),
    /// Key shares are not usable.
    #[error(transparent)]
    Keys(#[from] LoadError),
    /// The keystore passwords are sealed: encrypted with a key that stays on the operator's
    /// computer.
    #[error(
        "the passwords in {} are encrypted for that operator's computer. Export the folder there first with \
         `hearth charon export`", .0.display()
    )]
    Sealed(PathBuf),
    /// There are fewer key shares than the threshold.
    #[error(
        "found only {have} of the {need} key shares needed for validator {}. Add more operators' folders", .number + 1
    )]
    TooFew {
        /// Number of the validator in the lock, from zero.
        number: usize,
        /// Distinct key shares that were found.
        have: usize,
        /// Threshold of the cluster.
        need: Threshold,
    },
    /// The combined key differs from the one in the lock.
    #[error("the key shares of validator {} do not match its public key", .number + 1)]
    WrongKey {
        /// Number of the validator in the lock, from zero.
        number: usize,
    },
    /// The output folder is not empty.
    #[error("{0}, or replace its keystores with --force")]
    Occupied(hearth_home::draft::Occupied),
    /// The output folder contains the key shares of a node.
    #[error("{} contains a node's key shares (next to cluster-lock.json). Choose another folder", .0.display())]
    Shares(PathBuf),
    /// The signing histories cannot be merged.
    #[error(transparent)]
    History(#[from] MergeError),
    /// The caller stopped the command.
    #[error("stopped; nothing was written")]
    Interrupted,
    /// The keystores cannot be written.
    #[error(transparent)]
    Write(#[from] folder::WriteError),
    /// A folder cannot be created or moved.
    #[error(transparent)]
    Unwritable(#[from] Unwritable),
}

/// Combines the keys. Writes a keystore for each validator, and one signing history for all of
/// them.
///
/// `progress` receives the number of keystores processed and the total, and returns `false` to
/// cancel. Blocks for about 0.06 s of one core per keystore. Must not be called from a task of an
/// async runtime.
pub fn combine(
    combination: &Combination,
    progress: &mut dyn FnMut(u64, u64) -> bool,
) -> Result<Combined, CombineError> {
    let Combination { cluster, output, output_history, histories: named, force, verify: options } =
        combination;

    // A folder next to a cluster lock may hold a node's key shares, which must not be replaced.
    if output.parent().is_some_and(|above| above.join("cluster-lock.json").exists()) {
        return Err(CombineError::Shares(output.clone()));
    }
    if !force {
        hearth_home::draft::refuse_occupied(output).map_err(CombineError::Occupied)?;
    }
    let working_folder = std::env::current_dir().ok();
    let destination =
        Destination::new(output, output_history.as_deref(), working_folder.as_deref())?;

    let folders = operators(cluster)?;
    let (lock, mut warnings) = common_lock(&folders, options)?;
    let validators = lock.validators().len() as u64;
    // Per validator, one keystore is decrypted for each operator, and one more is written.
    let total = validators * (folders.len() as u64 + 1);

    // Decrypt every operator's key shares.
    let locked = locked_validators(&lock);
    let mut shares: BTreeMap<ValidatorPubkey, BTreeMap<ShareIndex, SecretKey>> = BTreeMap::new();
    let mut holders = Vec::new();
    for (before, folder) in (0_u64..).zip(&folders) {
        let keys = folder.join(FOLDER_NAME);
        if is_sealed(&keys) {
            return Err(CombineError::Sealed(keys));
        }

        let mut proceed = true;
        let loaded = load(&keys, &locked, |opened| {
            proceed &= progress(before * validators + opened.done as u64, total);
        })?;
        if !proceed {
            return Err(CombineError::Interrupted);
        }

        // The folder's signing history is credited to an operator only if all its shares are
        // theirs.
        let operator = loaded.first().map(|first| first.share);
        let operator = operator.filter(|share| loaded.iter().all(|other| other.share == *share));
        holders.push((folder.as_path(), operator));
        for LoadedShare { validator, share, secret, .. } in loaded {
            shares.entry(validator).or_default().insert(share, secret);
        }
    }

    let secrets = recombine(&lock, &shares)?;
    drop(shares);

    let networks = options.networks();
    let network = networks.by_fork_version(lock.fork_version());
    let histories = Histories::read(&lock, network, &holders, named, &mut warnings)?;

    let written = |done| progress(validators * folders.len() as u64 + done, total);
    let draft = encrypt(output, &secrets, written)?;
    // Write the history before publishing the keystores, so that a crash can't leave keys without
    // it.
    let stored = destination.write(|path| histories.write(path, network), &mut warnings)?;
    publish(draft, output, *force)?;

    let history = histories.summary(stored, &lock, network, &mut warnings);
    if let HistoryFile::At(path) = &history.file {
        warnings.extend(warn_if_apart(path, output));
    }
    let validators = lock.validators().iter().map(|keys| keys.group).collect();
    Ok(Combined { validators, folders, history, warnings })
}

/// Finds the operator folders in `cluster`, sorted.
fn operators(cluster: &Path) -> Result<Vec<PathBuf>, CombineError> {
    let unreadable = |source| CombineError::Unreadable { path: cluster.to_owned(), source };
    let mut folders = Vec::new();
    for entry in fs::read_dir(cluster).map_err(unreadable)? {
        let entry = entry.map_err(unreadable)?;
        let folder = entry.path();
        // Skip trash folders, but not those named like copies: `charon (1)` may belong to another
        // operator.
        let is_there = !names::is_trash(&entry.file_name().to_string_lossy());
        if is_there
            && folder.join("cluster-lock.json").is_file()
            && folder.join(FOLDER_NAME).is_dir()
        {
            folders.push(folder);
        }
    }

    folders.sort();
    if folders.is_empty() {
        Err(CombineError::NoOperators(cluster.to_owned()))
    } else {
        Ok(folders)
    }
}

/// Verifies the folders' locks and returns the first one, with any warnings. Locks of different
/// clusters are an error, or only a warning with `no_verify`.
fn common_lock(
    folders: &[PathBuf],
    options: &VerifyOptions,
) -> Result<(UsableLock, Vec<String>), CombineError> {
    // The first folder, its lock, and the warnings so far.
    let mut common: Option<(&PathBuf, UsableLock, Vec<String>)> = None;
    for folder in folders {
        // Usually all folders have an identical file, which only needs to be verified once.
        if common.as_ref().is_some_and(|(first, ..)| same_lock(first, folder)) {
            continue;
        }

        let (lock, mut warnings) = options.usable_lock(&folder.join("cluster-lock.json"))?;
        common = Some(match common {
            None => (folder, lock, warnings),
            Some((first, known, heard)) if known.lock_hash() == lock.lock_hash() => {
                (first, known, heard)
            }
            Some((first, known, heard)) if options.no_verify => {
                let other =
                    format!("{} has another lock than {}", folder.display(), first.display());
                warnings.splice(0..0, heard.into_iter().chain([other]));
                (first, known, warnings)
            }
            Some((first, ..)) => {
                let first = first.clone();
                let second = folder.clone();
                return Err(CombineError::OtherCluster { first, second });
            }
        });
    }

    let (_, lock, warnings) = common.ok_or_else(|| CombineError::NoOperators(PathBuf::new()))?;
    Ok((lock, warnings))
}

/// Whether the two folders have byte-identical lock files.
fn same_lock(first: &Path, second: &Path) -> bool {
    let [first, second] = [first, second].map(|folder| folder.join("cluster-lock.json"));
    let size = |path: &Path| fs::metadata(path).map(|metadata| metadata.len()).ok();
    size(&first) == size(&second)
        && matches!((fs::read(first), fs::read(second)), (Ok(a), Ok(b)) if a == b)
}

/// Combines the key of every validator, in the order of the lock.
fn recombine(
    lock: &UsableLock,
    shares: &BTreeMap<ValidatorPubkey, BTreeMap<ShareIndex, SecretKey>>,
) -> Result<Vec<SecretKey>, CombineError> {
    let need = lock.threshold();
    let none = BTreeMap::new();
    let combined = |(number, keys): (usize, &hearth_obol_duties::ClusterValidator)| {
        let shares = shares.get(&ValidatorPubkey::new(keys.group.to_bytes())).unwrap_or(&none);
        if shares.len() < need.count() {
            return Err(CombineError::TooFew { number, have: shares.len(), need });
        }

        // Use all shares, and not just a threshold of them, so that a wrong one is detected.
        let points: Vec<_> = shares.iter().map(|(index, secret)| (*index, secret)).collect();
        recombine_secret(&points)
            .ok()
            .filter(|secret| secret.public_key() == keys.group)
            .ok_or(CombineError::WrongKey { number })
    };
    lock.validators().iter().enumerate().map(combined).collect()
}

/// Encrypts the keys into keystores in a draft: a temporary folder that [`publish`] moves to
/// `output`.
fn encrypt(
    output: &Path,
    secrets: &[SecretKey],
    mut progress: impl FnMut(u64) -> bool,
) -> Result<Draft, CombineError> {
    let draft = Draft::for_folder(output)?;
    let made = draft.path().join(FOLDER_NAME);
    let mut proceed = true;
    folder::write(&made, secrets, Cost::Standard, &mut rand::rng(), |written| {
        proceed &= progress(written.done as u64);
    })?;
    if proceed { Ok(draft) } else { Err(CombineError::Interrupted) }
}

/// Moves the finished keystores to `output`. With `force`, they replace any that are already there.
fn publish(draft: Draft, output: &Path, force: bool) -> Result<(), CombineError> {
    let made = draft.path().join(FOLDER_NAME);
    if !force || !output.is_dir() {
        // The empty name means that no particular file has to be moved last.
        return Ok(draft.publish_folder(&made, output, "")?);
    }

    // The old keystores are removed after the new ones are complete and on disk. Other files stay.
    let is_keystore = |name: &str| {
        name.starts_with("keystore-") && (name.ends_with(".json") || name.ends_with(".txt"))
    };
    Ok(draft.replace(&made, output, is_keystore)?)
}

#[cfg(test)]
mod tests {
    use hearth_settings::Settings;
    use hearth_signer::keystore::{Keystore, Password};
    use hearth_types::ForkVersion;

    use super::*;
    use crate::{Creation, Keys, create_cluster};

    const FORK: ForkVersion = ForkVersion::new([0, 0xde, 0x30, 1]);

    fn keys(seeds: [u8; 2]) -> Vec<SecretKey> {
        seeds.map(|seed| SecretKey::from_bytes(&[seed; 32]).unwrap()).into()
    }

    /// Creates a cluster of four operators with two known validator keys.
    fn cluster(folder: &Path) -> Vec<PathBuf> {
        let creation = Creation::for_tests(folder, 4, FORK);
        create_cluster(&creation, Keys::Split(keys([1, 2])), &mut |_, _| true).unwrap().folders
    }

    fn combination(home: &Path) -> Combination {
        let testnet = Settings::load(&home.join("c/node3")).unwrap().testnet;
        Combination {
            cluster: home.join("c"),
            output: home.join("keys"),
            output_history: None,
            histories: Vec::new(),
            force: false,
            verify: VerifyOptions { testnet, ..VerifyOptions::default() },
        }
    }

    fn stored(folder: &Path, number: usize) -> [u8; 32] {
        let read =
            |ending: &str| fs::read(folder.join(format!("keystore-{number}.{ending}"))).unwrap();
        let password = Password::new(&String::from_utf8(read("txt")).unwrap());
        *Keystore::parse(&read("json")).unwrap().decrypt(&password).unwrap().to_bytes()
    }

    #[test]
    fn three_of_four_operators_can_restore_the_split_keys() {
        let home = tempfile::tempdir().unwrap();
        let folders = cluster(&home.path().join("c"));
        fs::remove_dir_all(&folders[1]).unwrap();
        // Folder names and other folders do not matter.
        fs::rename(&folders[0], home.path().join("c/zoe")).unwrap();
        fs::create_dir(home.path().join("c/notes")).unwrap();
        let mut heard = Vec::new();
        let combined = combine(&combination(home.path()), &mut |done, total| {
            heard.push((done, total));
            true
        });
        let combined = combined.unwrap();
        assert_eq!(heard, (1..=8).map(|done| (done, 8)).collect::<Vec<_>>());
        assert_eq!((combined.validators.len(), combined.folders.len()), (2, 3));
        for (number, key) in keys([1, 2]).iter().enumerate() {
            assert_eq!(stored(&home.path().join("keys"), number), *key.to_bytes(), "{number}");
        }

        fs::remove_dir_all(home.path().join("c/zoe")).unwrap();
        let force = Combination { force: true, ..combination(home.path()) };
        let few = combine(&force, &mut |_, _| true).unwrap_err();
        assert!(matches!(few, CombineError::TooFew { number: 0, have: 2, .. }), "{few}");
        assert_eq!(stored(&home.path().join("keys"), 0), [1; 32], "nothing was replaced");
    }

    #[test]
    fn existing_keystores_are_replaced_only_with_force() {
        let home = tempfile::tempdir().unwrap();
        cluster(&home.path().join("c"));
        let output = home.path().join("keys");
        fs::create_dir(&output).unwrap();
        fs::write(output.join("keystore-7.json"), "old").unwrap();
        fs::write(output.join("notes.txt"), "mine").unwrap();
        let refused = combine(&combination(home.path()), &mut |_, _| true).unwrap_err();
        assert!(matches!(refused, CombineError::Occupied(_)), "{refused}");

        let force = Combination { force: true, ..combination(home.path()) };
        combine(&force, &mut |_, _| true).unwrap();
        assert!(!output.join("keystore-7.json").exists());
        assert_eq!(fs::read(output.join("notes.txt")).unwrap(), b"mine");
        assert_eq!(stored(&output, 1), [2; 32]);
        let left: Vec<_> =
            fs::read_dir(home.path()).unwrap().map(|e| e.unwrap().file_name()).collect();
        assert_eq!(left.len(), 2, "no draft is left: {left:?}");
    }

    #[test]
    fn mixed_and_damaged_folders_are_named_in_the_error() {
        let home = tempfile::tempdir().unwrap();
        let folders = cluster(&home.path().join("c"));
        let others = cluster(&home.path().join("d"));
        fs::rename(&others[0], home.path().join("c/other")).unwrap();
        let mixed = combine(&combination(home.path()), &mut |_, _| true).unwrap_err();
        assert!(
            matches!(&mixed, CombineError::OtherCluster { second, .. } if second.ends_with("other"))
        );
        fs::remove_dir_all(home.path().join("c/other")).unwrap();

        let password = Path::new("node2").join("validator_keys").join("keystore-insecure-1.txt");
        fs::remove_file(home.path().join("c").join(&password)).unwrap();
        let damaged = combine(&combination(home.path()), &mut |_, _| true).unwrap_err();
        assert!(
            damaged.to_string().contains(&format!("{} is missing", password.display())),
            "{damaged}"
        );

        let empty =
            Combination { cluster: home.path().join("d/node1"), ..combination(home.path()) };
        assert!(matches!(combine(&empty, &mut |_, _| true), Err(CombineError::NoOperators(_))));
        assert!(!home.path().join("keys").exists());

        let shares = Combination {
            output: folders[0].join("validator_keys"),
            force: true,
            ..combination(home.path())
        };
        assert!(matches!(combine(&shares, &mut |_, _| true), Err(CombineError::Shares(_))));
        assert!(folders[0].join("validator_keys/keystore-insecure-0.json").exists());
    }

    #[test]
    fn stopped_command_leaves_no_files() {
        let home = tempfile::tempdir().unwrap();
        cluster(&home.path().join("c"));
        for stop_at in [1, 5, 9] {
            let stopped = combine(&combination(home.path()), &mut |done, _| done < stop_at);
            assert!(matches!(stopped, Err(CombineError::Interrupted)), "{stop_at}: {stopped:?}");
        }
        assert_eq!(fs::read_dir(home.path()).unwrap().count(), 1);
    }
}
