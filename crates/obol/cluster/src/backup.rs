//! Creates, tests and restores backups. A backup is one encrypted file with an operator's node key,
//! key shares and their passwords, cluster files, settings and notification channels.
//!
//! After a cluster change, it also holds the operators' signed steps of the switch from the old key
//! shares to the new ones, so that a restored node waits until the old shares have stopped signing.
//!
//! It also holds the operator's shares of leanXMSS keys, and the leaves that those keys have used.
//!
//! A backup never contains the signing history, because an old copy would lack recent signatures.
//!
//! The file is in the age format (age-encryption.org) and encrypted with a passphrase, so other
//! tools can open it. Inside is one JSON document. Everything is processed in memory, so testing a
//! backup writes nothing.

mod document;
mod owner;
mod splits;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use age::secrecy::SecretString;
pub(crate) use document::BackupShares;
use document::{CheckedDocument, Document, collect_document, settings_in};
use hearth_crypto::k1::NodePublicKey;
use hearth_files::passphrase::{
    UnclearPassphrase, Weakness, candidate_passphrases, check_strength, normalize_for_backup,
};
use hearth_files::state::{
    KEPT_PROPOSER_CONFIG, PREVIOUS, SHARED_PLAN, SHARED_STATE, SWITCH_STEPS, VALIDATOR_INDICES,
};
use hearth_home::draft::{Draft, Unwritable, create_atomically, create_synced, refuse_occupied};
use hearth_home::folder::{BACKUP_MARK, LOCK, RESTORED, cluster_folders, home_of};
use hearth_home::{BackupNotes, Installation, LeftBehind, NodePart, channels_file, clock};
use hearth_model::error::{ErrorCode, UiError};
use hearth_model::secret::Secret;
use hearth_settings::{add_missing, portable};
use hearth_signer::folder::{FOLDER_NAME, KeystoreFolder, LoadError, Passwords, WriteError};
use hearth_signer::splits::Seat;
use hearth_slashing_data::SlashingDataError;
use hearth_text::text;
use hearth_types::{LockHash, OperatorIndex, Root, ValidatorPubkey};
pub use owner::NotOwnBackup;
use splits::BackupSplits;
use thiserror::Error;
use zeroize::Zeroizing;

use crate::cluster_folder::{OpenClusterError, store_identity};
use crate::old_shares;
use crate::proposer_config::write_charon_file;
use crate::used_leaves::{inherit_used_leaves, node_folders};
use crate::verify::VerifyOptions;

/// Size limit of a backup. 3,000 validators need 6 MiB.
const MAX_BYTES: u64 = 256 << 20;
/// The cost of trying one passphrase: 2^17 rounds of scrypt, or about half a second and 128 MiB.
const SCRYPT_LOG_N: u8 = if cfg!(test) { 4 } else { 17 };
/// Files with up to 2^18 rounds are accepted, because the `age` tool uses that many.
const MAX_SCRYPT_LOG_N: u8 = 18;
/// The maximum length of the reason in [`BackupError::Malformed`], in characters.
const MAX_REASON_CHARS: usize = 300;

/// Why a backup couldn't be created or opened. Nothing was written.
#[derive(Debug, Error)]
pub enum BackupError {
    /// The passphrase for a new backup is too weak.
    #[error(transparent)]
    WeakPassphrase(#[from] Weakness),
    /// The passphrase is ambiguous.
    #[error(transparent)]
    UnclearPassphrase(#[from] UnclearPassphrase),
    /// The passphrase does not open the file.
    #[error("{}", text!("backupError.wrongPassphrase"))]
    WrongPassphrase,
    /// A real node was given a backup from a practice run.
    #[error("{}", text!("backupError.ofRehearsal"))]
    OfRehearsal,
    /// A practice run's node was given a real backup.
    #[error("{}", text!("backupError.realInRehearsal"))]
    RealInRehearsal,
    /// The file is not a backup, or it is damaged.
    #[error("{}", text!("backupError.malformed", path = path.display(), reason))]
    Malformed { path: PathBuf, reason: String },
    /// A file is not readable.
    #[error("{}", text!("file.unreadable", path = path.display(), source))]
    Unreadable { path: PathBuf, source: std::io::Error },
    /// Node key, cluster lock or keystore passwords are not usable.
    #[error(transparent)]
    Open(#[from] OpenClusterError),
    /// The key shares are not usable.
    #[error(transparent)]
    Keys(#[from] LoadError),
    /// A share of a leanXMSS key can't be read, so the backup would lack it.
    #[error("{}", text!("backupError.unusableSplit", folder = folder.display(), reason))]
    UnusableSplit { folder: PathBuf, reason: String },
    /// The used leaves can't be read, so the backup would lack them.
    #[error(transparent)]
    UnknownLeaves(#[from] Box<SlashingDataError>),
    /// The key shares cannot be written.
    #[error(transparent)]
    PutDown(#[from] WriteError),
    /// A file cannot be written.
    #[error(transparent)]
    Unwritable(#[from] Unwritable),
    /// The target folder is not empty.
    #[error("{}", text!("backupError.occupied", path = .0.path.display(), found = .0.found))]
    Occupied(hearth_home::draft::Occupied),
    /// The caller stopped the command.
    #[error("{}", text!("command.stopped"))]
    Interrupted,
}

/// Details of a backup that aren't secret.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct BackupFacts {
    /// The cluster's name.
    pub name: String,
    /// Lock hash of the cluster.
    pub lock_hash: LockHash,
    /// Operator that the backup belongs to.
    pub operator: OperatorIndex,
    /// That operator's public node key.
    pub node_key: NodePublicKey,
    /// The cluster's first validator, which stays the same through every change of the cluster.
    pub first_validator: Option<ValidatorPubkey>,
    /// Number of operators.
    pub operators: usize,
    /// Number of validators. The backup has a key share of each.
    pub validators: usize,
    /// The splits of leanXMSS keys that it can restore, by the hashes of their descriptions.
    pub splits: BTreeSet<Root>,
    /// Time of creation, in milliseconds since 1970.
    pub made_ms: u64,
    /// Size of the file.
    pub bytes: u64,
    /// Whether the backup only opened with a fallback reading of the passphrase, such as that of an
    /// earlier version, which used a file's first line unchanged even if it was a heading.
    pub read_as_before: bool,
    /// The path of the emergency sheet (instructions for exiting without Hearth) next to a new
    /// backup. `None` if it wasn't written.
    pub sheet: Option<PathBuf>,
    /// The parts of the node that the backup doesn't include, such as its other clusters. Backups
    /// from earlier versions list none.
    pub left_behind: LeftBehind,
}

impl BackupFacts {
    const fn seat(&self) -> Seat {
        Seat { cluster: self.lock_hash, operator: self.operator }
    }

    /// Finds the folder of the backup's cluster in the data directory `home`.
    pub fn folder_in(&self, home: &Path) -> Option<PathBuf> {
        let clusters = cluster_folders(home).unwrap_or_default();
        clusters.into_iter().find(|folder| crate::stated_lock_hash(folder) == Some(self.lock_hash))
    }

    /// Lists what the backup doesn't include, taking into account what's in the data directory
    /// `home` now.
    pub fn lacks_of(&self, home: &Path) -> LeftBehind {
        let own = self.folder_in(home);
        self.left_behind
            .clone()
            .merge_with_present(LeftBehind::in_node(home, own.as_deref()), own.is_some())
    }
}

/// A restored cluster.
pub struct Restored {
    /// Facts about its backup.
    pub facts: BackupFacts,
    /// The old node's settings, for the caller to add to the new node. They may contain secrets.
    pub node_settings: toml::Table,
    /// Warnings about splits and used leaves that couldn't be restored.
    pub warnings: Vec<String>,
}

/// A progress callback. It receives the number of key shares opened so far and the total, and
/// returns `false` to cancel.
type Opened<'a> = &'a mut dyn FnMut(u64, u64) -> bool;

/// Backs up a cluster's `folder` to the new file `to`. The node can keep running. Every key share
/// is opened first, as in [`test_backup`]. `passphrase` is typed text or the content of a file, and
/// is cleaned up by [`normalize_for_backup`].
///
/// Blocks for about 0.06 s of one core per key share.
pub fn back_up(
    folder: &Path,
    to: &Path,
    passphrase: &Secret,
    options: &VerifyOptions,
    installation: &Installation,
    now_ms: u64,
    opened: Opened<'_>,
) -> Result<BackupFacts, BackupError> {
    let passphrase = normalize_for_backup(passphrase.reveal())?;
    check_strength(&passphrase)?;

    let mut document = collect_document(folder, options, installation, now_ms)?;
    // A cluster in a subfolder of the data directory also needs the node's own settings.
    if home_of(folder) != folder {
        document.node_settings = Some(settings_in(home_of(folder))?.unwrap_or_default());
    }

    let channels = channels_file::for_backup(home_of(folder), installation);
    let lacks_channels = channels.is_none() && channels_file::exists(home_of(folder));
    document.left_behind = LeftBehind::in_node(home_of(folder), Some(folder))
        .with(lacks_channels.then_some(NodePart::Channels));
    document.channels = channels.map(|json| String::from_utf8_lossy(&json).into_owned());

    // The file size isn't known yet, so 0 stands in for it until the end.
    let mut whole = document.check(folder, options, 0, opened)?;
    whole.document.splits = BackupSplits::collect(folder, whole.facts.seat(), installation)?;
    (whole.facts.splits, _) = whole.document.splits.check(whole.facts.operator);

    let sealed = seal(&whole.document, &passphrase).map_err(|reason| malformed(to, reason))?;
    create_atomically(to, &sealed, 0o600)?;
    let bytes = sealed.len() as u64;
    old_shares::remember_backup(folder, to, bytes, whole.facts.splits.clone());

    // The emergency sheet isn't encrypted, because the wallet's owner needs it when everything else
    // is lost. The backup succeeds even if the sheet can't be written.
    let sheet = to.with_added_extension("emergency.txt");
    let is_there = std::fs::read(&sheet).is_ok_and(|content| content == whole.sheet.as_bytes());
    let sheet = (is_there || create_atomically(&sheet, whole.sheet.as_bytes(), 0o600).is_ok())
        .then_some(sheet);

    Ok(BackupFacts { bytes, sheet, ..whole.facts })
}

/// Tests a backup: opens it in memory and checks each key share against the lock, and each split
/// against its description. Writes nothing.
///
/// Blocks for about 0.06 s of one core per key share, and half a second for the passphrase.
pub fn test_backup(
    file: &Path,
    passphrase: &Secret,
    options: &VerifyOptions,
    opened: Opened<'_>,
) -> Result<BackupFacts, BackupError> {
    let CheckedDocument { facts, damage, .. } = unseal(file, passphrase, options, opened)?;
    damage.first().map_or(Ok(facts), |reason| Err(malformed(file, reason)))
}

/// Like [`test_backup`], but accepts every backup that [`restore`] does.
pub fn inspect_backup(
    file: &Path,
    passphrase: &Secret,
    options: &VerifyOptions,
    opened: Opened<'_>,
) -> Result<BackupFacts, BackupError> {
    Ok(unseal(file, passphrase, options, opened)?.facts)
}

/// Decrypts the key shares in a backup, in memory.
pub(crate) fn open_shares(
    file: &Path,
    passphrase: &Secret,
    options: &VerifyOptions,
    opened: Opened<'_>,
) -> Result<BackupShares, BackupError> {
    let (text, _) = open(file, &read_sealed(file)?, passphrase, MAX_SCRYPT_LOG_N)?;
    read_document(file, &text)?.open_shares(file, options, opened)
}

/// Restores a backup to the folder `to`, which must be missing or empty.
///
/// The keystore passwords are sealed, that is, encrypted with a key that stays on this computer.
/// The restored node waits a few epochs before it signs, because the lost node's latest signatures
/// are unknown. Restoring a backup counts as testing it.
pub fn restore(
    file: &Path,
    to: &Path,
    passphrase: &Secret,
    options: &VerifyOptions,
    installation: &Installation,
    opened: Opened<'_>,
) -> Result<Restored, BackupError> {
    refuse_occupied(to).map_err(BackupError::Occupied)?;
    let whole = unseal(file, passphrase, options, opened)?;

    // Build the folder in a temporary draft, and move it into place once it's complete.
    let draft = Draft::for_folder(to)?;
    let folder = draft.create_subfolder("folder")?;
    store_identity(&folder, &whole.identity)?;
    for (name, content) in &whole.document.files {
        create_synced(
            &folder.join(name),
            content.as_bytes(),
            if name == LOCK { 0o400 } else { 0o444 },
        )?;
    }
    let node_settings = restore_settings(&whole.document, &folder, home_of(to) != to)?;

    let key = installation.load_or_create_sealing_key().map_err(OpenClusterError::from)?;
    let keystores =
        KeystoreFolder { folder: &folder.join(FOLDER_NAME), passwords: Passwords::Sealed(&key) };
    whole.keys.write_to(keystores, &mut rand::rng())?;

    let document = &whole.document;
    let mut warnings = whole.damage;
    warnings.extend(document.splits.restore(&folder, whole.facts.seat(), installation)?);
    // The folder that this one replaces may know of later splits.
    warnings.extend(inherit_used_leaves(&node_folders(home_of(to)), &folder)?);

    for (name, text) in [
        (PREVIOUS, &document.previous_cluster),
        (SHARED_PLAN, &document.shared_plan),
        (SHARED_STATE, &document.shared_state),
        (KEPT_PROPOSER_CONFIG, &document.kept_proposer_config),
        (VALIDATOR_INDICES, &document.validator_indices),
    ] {
        if let Some(text) = text {
            create_synced(&folder.join(name), text.as_bytes(), 0o600)?;
        }
    }
    if let Some(text) = &document.proposer_config {
        write_charon_file(&folder, text.as_bytes())?;
    }
    if let Some(steps) = &document.switch_steps {
        create_synced(&folder.join(SWITCH_STEPS), steps, 0o600)?;
    }

    // This marker tells the node that its signing history is incomplete.
    create_synced(&folder.join(RESTORED), BACKUP_MARK, 0o600)?;
    BackupNotes { made_ms: Some(whole.facts.made_ms), tested_ms: Some(clock::now().get()) }
        .save(&folder);
    // Its splits need no new backup, and it has to be deleted once one of them is retired.
    if !whole.facts.splits.is_empty() {
        old_shares::remember_backup(&folder, file, whole.facts.bytes, whole.facts.splits.clone());
    }

    draft.publish_folder(&folder, to, LOCK)?;
    if let Some(channels) = &whole.document.channels {
        channels_file::restore(home_of(to), installation, channels.as_bytes());
    }
    Ok(Restored { facts: whole.facts, node_settings, warnings })
}

/// Writes the cluster's settings to `folder`, and returns the settings that belong to the node.
/// `is_nested` says that the cluster is being restored to a subfolder of a data directory, where
/// the node has a settings file of its own.
fn restore_settings(
    document: &Document,
    folder: &Path,
    is_nested: bool,
) -> Result<toml::Table, BackupError> {
    if let Some(settings) = &document.settings {
        create_synced(&folder.join(hearth_settings::FILE_NAME), settings.as_bytes(), 0o600)?;
    }

    // Errors are ignored, because invalid settings must not prevent restoring the key shares. The
    // file then stays as it is, and the node reports the problem.
    let _adapted = match &document.node_settings {
        Some(of_node) => add_missing(folder, &portable::cluster_settings(of_node)).map(drop),
        None if is_nested => portable::remove_clients(folder),
        None => Ok(()),
    };

    let of_node = document.node_settings.as_deref().or(document.settings.as_deref());
    Ok(portable::node_settings(of_node.unwrap_or_default()))
}

/// Checks that the node key and the keystores in a cluster's folder can be read, and that their
/// passwords can be unsealed. Doesn't decrypt any keystore.
///
/// Errors: those that [`back_up`] would return for these files.
pub fn check_key_files(
    folder: &Path,
    options: &VerifyOptions,
    installation: &Installation,
) -> Result<(), BackupError> {
    collect_document(folder, options, installation, 0).map(drop)
}

/// Whether a node can sign with the key shares in the folder of a cluster.
///
/// Blocks for about 0.06 s of one core per key share.
pub fn has_usable_keys(
    folder: &Path,
    options: &VerifyOptions,
    installation: &Installation,
) -> bool {
    let document = collect_document(folder, options, installation, 0);
    document.and_then(|document| document.check(folder, options, 0, &mut |_, _| true)).is_ok()
}

/// Builds a [`BackupError::Malformed`]. The reason is cleaned up and shortened, because it may span
/// several lines or quote the file.
fn malformed(path: &Path, reason: impl ToString) -> BackupError {
    let reason = hearth_model::text::plain(&reason.to_string(), MAX_REASON_CHARS);
    BackupError::Malformed { path: path.to_owned(), reason }
}

/// Why a backup can't be encrypted.
#[derive(Debug, thiserror::Error)]
enum SealError {
    #[error(transparent)]
    Encode(#[from] serde_json::Error),
    #[error(transparent)]
    Encrypt(#[from] age::EncryptError),
}

/// Serializes the document and encrypts it with the passphrase.
fn seal(document: &Document, passphrase: &str) -> Result<Vec<u8>, SealError> {
    let text = Zeroizing::new(serde_json::to_vec(document)?);
    let mut lock = age::scrypt::Recipient::new(SecretString::from(passphrase.to_owned()));
    lock.set_work_factor(SCRYPT_LOG_N);
    Ok(age::encrypt(&lock, &text)?)
}

/// Reads and decrypts a backup file, and checks its content, including every key share.
fn unseal(
    file: &Path,
    passphrase: &Secret,
    options: &VerifyOptions,
    opened: Opened<'_>,
) -> Result<CheckedDocument, BackupError> {
    let sealed = read_sealed(file)?;
    let (text, read_as_before) = open(file, &sealed, passphrase, MAX_SCRYPT_LOG_N)?;
    let mut whole =
        read_document(file, &text)?.check(file, options, sealed.len() as u64, opened)?;
    whole.facts.read_as_before = read_as_before;
    Ok(whole)
}

fn read_sealed(file: &Path) -> Result<Vec<u8>, BackupError> {
    let unreadable = |source| BackupError::Unreadable { path: file.to_owned(), source };
    if std::fs::metadata(file).map_err(unreadable)?.len() > MAX_BYTES {
        return Err(malformed(file, "it's too large to be a backup"));
    }
    std::fs::read(file).map_err(unreadable)
}

/// Decrypts a backup, trying each possible reading of the passphrase. Also returns whether a
/// fallback reading was needed. `max_work` is the largest scrypt exponent to accept.
fn open(
    file: &Path,
    sealed: &[u8],
    passphrase: &Secret,
    max_work: u8,
) -> Result<(Zeroizing<Vec<u8>>, bool), BackupError> {
    for (attempt, words) in candidate_passphrases(passphrase.reveal()).into_iter().enumerate() {
        let mut key = age::scrypt::Identity::new(SecretString::from(words.to_string()));
        key.set_max_work_factor(max_work);
        match age::decrypt(&key, sealed) {
            Ok(text) => return Ok((Zeroizing::new(text), attempt > 0)),
            // This reading of the passphrase is wrong, so try the next one.
            Err(
                age::DecryptError::DecryptionFailed
                | age::DecryptError::NoMatchingKeys
                | age::DecryptError::KeyDecryptionFailed,
            ) => {}
            // Don't use the library's message, which formats a number that can overflow.
            Err(age::DecryptError::ExcessiveWork { .. }) => {
                return Err(malformed(
                    file,
                    "decrypting it would take more memory than any real backup needs",
                ));
            }
            Err(other) => return Err(malformed(file, other)),
        }
    }
    Err(BackupError::WrongPassphrase)
}

fn read_document(file: &Path, text: &[u8]) -> Result<Document, BackupError> {
    serde_json::from_slice(text).map_err(|error| malformed(file, error))
}

/// For `hearth-fuzz`: parses the bytes both as a backup file and as a decrypted document. To stay
/// fast, it decrypts no key shares and accepts only a tiny scrypt work factor.
pub fn read_any(bytes: &[u8], passphrase: &Secret) -> [Result<(), BackupError>; 2] {
    let file = Path::new("backup");
    let inside = |text: &[u8]| {
        read_document(file, text)?.check_parts(file, &VerifyOptions::default()).map(drop)
    };
    [open(file, bytes, passphrase, 4).and_then(|(text, _)| inside(&text)), inside(bytes)]
}

impl From<BackupError> for UiError {
    fn from(error: BackupError) -> Self {
        let code = match &error {
            BackupError::WeakPassphrase(_) => {
                return Self::value_refused(text!("passphrase.weak"));
            }
            BackupError::UnclearPassphrase(_) => {
                return Self::value_refused(text!("passphrase.unclear"));
            }
            BackupError::WrongPassphrase => {
                let message = text!("passphrase.wrong");
                return Self { message, ..Self::value_refused(text!("passphrase.wrongRemedy")) };
            }
            BackupError::OfRehearsal | BackupError::RealInRehearsal => {
                let remedy = hearth_text::capitalized(&format!("{error}."));
                return Self { remedy, ..Self::new(ErrorCode::FileRefused, None) };
            }
            BackupError::Open(error) => error.code(),
            BackupError::Unreadable { .. }
            | BackupError::UnusableSplit { .. }
            | BackupError::UnknownLeaves(_) => ErrorCode::Unreadable,
            BackupError::Unwritable(_) | BackupError::PutDown(_) | BackupError::Occupied(_) => {
                ErrorCode::Unwritable
            }
            BackupError::Malformed { .. } | BackupError::Keys(_) | BackupError::Interrupted => {
                ErrorCode::FileRefused
            }
        };
        Self::because(code, error)
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use hearth_files::state::BACKUP_NOTES;
    use hearth_home::folder::DataFolder;
    use hearth_obol::change::{Change, SwitchStep};
    use hearth_settings::Settings;
    use hearth_signer::identity;
    use hearth_types::{Epoch, ForkVersion, Network};

    use super::*;
    use crate::cluster_member::ClusterMember;
    use crate::{
        Creation, Keys, OldGeneration, PreviousCluster, Replacement, create_cluster, plan_change,
    };

    const PASSPHRASE: &str = "amber bridge candle meadow";

    struct World {
        home: tempfile::TempDir,
        node: PathBuf,
        options: VerifyOptions,
    }

    fn world() -> World {
        world_on(ForkVersion::new([0, 0xde, 0x30, 2]))
    }

    fn world_on(network: ForkVersion) -> World {
        let home = tempfile::tempdir().unwrap();
        let creation = Creation::for_tests(&home.path().join("c"), 4, network);
        let created = create_cluster(&creation, Keys::Fresh(2), &mut |_, _| true).unwrap();
        let testnet = Settings::load(&created.folders[2]).unwrap().testnet;
        World {
            node: created.folders[2].clone(),
            options: VerifyOptions { testnet, ..VerifyOptions::default() },
            home,
        }
    }

    impl World {
        fn path(&self, name: &str) -> PathBuf {
            self.home.path().join(name)
        }

        fn installation(&self, name: &str) -> Installation {
            Installation::at(self.path(name))
        }

        fn back_up(&self, passphrase: &str) -> Result<BackupFacts, BackupError> {
            let to = self.path("b.hearthbackup");
            let state = self.installation("state");
            back_up(&self.node, &to, &passphrase.into(), &self.options, &state, 7, &mut |_, _| true)
        }

        fn test(&self, passphrase: &str) -> Result<BackupFacts, BackupError> {
            test_backup(
                &self.path("b.hearthbackup"),
                &passphrase.into(),
                &self.options,
                &mut |_, _| true,
            )
        }

        /// Restores the backup to a new folder, and deletes the backup.
        fn restore(&self, name: &str) -> PathBuf {
            let file = self.path("b.hearthbackup");
            let to = self.path(name);
            let elsewhere = self.installation("new");
            restore(&file, &to, &PASSPHRASE.into(), &self.options, &elsewhere, &mut |_, _| true)
                .unwrap();
            fs::remove_file(file).unwrap();
            to
        }

        /// Makes the node's cluster one that was changed. The old key share of this operator has
        /// stopped.
        fn change(&self) -> PreviousCluster {
            let (plan, _warnings) =
                plan_change(&self.node, &Change::RenewShares, &self.options).unwrap();
            let me = plan.lock().operators()[2].key;
            let previous = PreviousCluster::from_plan(&plan, LockHash::new([9; 32]), &me, 5);
            let previous = PreviousCluster { stopped: Some(Epoch::new(9)), ..previous };
            previous.write(&self.node).unwrap();
            previous
        }
    }

    #[test]
    fn real_node_and_rehearsal_refuse_the_backups_of_each_other() {
        let real = world();
        let rehearsal = world_on(Network::practice().fork_version);
        let refusal = |of: &World, node: &VerifyOptions| {
            of.back_up(PASSPHRASE).unwrap();
            let file = of.path("b.hearthbackup");
            let to = of.path("restored");
            let restored = restore(
                &file,
                &to,
                &PASSPHRASE.into(),
                node,
                &of.installation("new"),
                &mut |_, _| true,
            );
            assert!(!to.exists());
            restored.err()
        };
        assert!(matches!(
            refusal(&rehearsal, &VerifyOptions::default()),
            Some(BackupError::OfRehearsal)
        ));
        assert!(matches!(refusal(&real, &rehearsal.options), Some(BackupError::RealInRehearsal)));
    }

    #[test]
    fn both_copies_of_the_proposer_config_are_restored() {
        let world = world();
        write_charon_file(&world.node, b"of Charon").unwrap();
        fs::write(world.node.join(KEPT_PROPOSER_CONFIG), "of the node").unwrap();
        world.back_up(PASSPHRASE).unwrap();

        let restored = world.restore("restored");
        let charons = restored.join(hearth_obol::cluster::PROPOSER_CONFIG_FILE);
        assert_eq!(fs::read(charons).unwrap(), b"of Charon");
        assert_eq!(fs::read(restored.join(KEPT_PROPOSER_CONFIG)).unwrap(), b"of the node");
    }

    #[test]
    fn channels_are_sealed_for_the_new_computer_and_a_backup_without_them_restores() {
        let world = world();
        let restored =
            |name| channels_file::read(&world.restore(name), &world.installation("new")).unwrap();
        channels_file::write(&world.node, &world.installation("state"), b"token").unwrap();
        world.back_up(PASSPHRASE).unwrap();
        assert_eq!(*restored("with").unwrap(), b"token");

        channels_file::write(&world.node, &world.installation("lost"), b"token").unwrap();
        world.back_up(PASSPHRASE).unwrap();
        assert!(restored("unreadable").is_none());

        let document =
            collect_document(&world.node, &world.options, &world.installation("state"), 7).unwrap();
        let mut older = serde_json::to_value(&document).unwrap();
        for later in ["channels", "shared_plan", "shared_state", "validator_indices"] {
            older.as_object_mut().unwrap().remove(later).unwrap();
        }
        let older = read_document(&world.node, older.to_string().as_bytes()).unwrap();
        assert!(older.channels.is_none() && older.check_parts(&world.node, &world.options).is_ok());
    }

    #[test]
    fn backup_carries_its_own_indices_and_its_sheet_has_both_forms_of_a_key() {
        use crate::known_validators::KnownValidators;
        use crate::known_validators::tests::known;

        let world = world();
        let lock = crate::read_lock(&world.node.join(LOCK)).unwrap();
        let key = ValidatorPubkey::new(lock.validators[0].public_key.clone().try_into().unwrap());
        let new_key = hearth_types::XmssPubkey::new([0xcd; 40]);
        let own = KnownValidators {
            validators: [(key, known(7, Some(new_key)))].into(),
            ..Default::default()
        };
        let mut all = own.clone();
        all.validators.insert(ValidatorPubkey::new([9; 48]), known(8, None));
        all.save(&world.node).unwrap();

        let sheet = fs::read_to_string(world.back_up(PASSPHRASE).unwrap().sheet.unwrap()).unwrap();
        let zeros = "0".repeat(16);
        for line in [
            "Index: 7\n".to_owned(),
            format!("Data before Izar: {key}{zeros}\n"),
            format!("Data after Izar: 0x{zeros}{}{zeros}\n", "cd".repeat(40)),
        ] {
            assert_eq!(sheet.matches(&line).count(), 1, "{line} in {sheet}");
        }
        assert_eq!(KnownValidators::load(&world.restore("indices")), own);
    }

    // Shows: restored-backup
    #[test]
    fn backup_is_restored_on_another_computer() {
        let world = world();
        fs::write(world.node.join("slashing.sqlite"), "never in a backup").unwrap();
        let made = world.back_up(PASSPHRASE).unwrap();
        assert_eq!((made.validators, made.operator.share().get(), made.made_ms), (2, 3, 7));
        assert!(made.sheet.as_ref().is_some_and(|sheet| sheet.is_file()), "{made:?}");
        let made = BackupFacts { sheet: None, ..made };
        let before: Vec<_> =
            fs::read_dir(world.home.path()).unwrap().map(|entry| entry.unwrap().path()).collect();
        assert_eq!(world.test(PASSPHRASE).unwrap(), made);
        let after: Vec<_> =
            fs::read_dir(world.home.path()).unwrap().map(|entry| entry.unwrap().path()).collect();
        assert_eq!(before, after, "a test writes nothing");

        let to = world.path("new");
        let elsewhere = world.installation("another computer");
        let file = world.path("b.hearthbackup");
        let restored =
            restore(&file, &to, &PASSPHRASE.into(), &world.options, &elsewhere, &mut |_, _| true)
                .unwrap();
        assert_eq!(restored.facts, made);
        let notes = BackupNotes::load(&to);
        assert!(
            notes.made_ms == Some(7) && notes.tested_ms.is_some(),
            "a restore is a test: {notes:?}"
        );
        let folder = DataFolder::open(&to).unwrap();
        let member = ClusterMember::open(&folder, &world.options, &elsewhere, |_| {}).unwrap();
        assert_eq!((member.lock_hash, member.keyring.validators().len()), (made.lock_hash, 2));
        assert!(!to.join("slashing.sqlite").exists() && to.join(RESTORED).exists());
        assert!(
            !to.join(FOLDER_NAME).join("keystore-insecure-0.txt").exists(),
            "passwords are sealed"
        );
        let again =
            restore(&file, &to, &PASSPHRASE.into(), &world.options, &elsewhere, &mut |_, _| true);
        let again = again.map(drop).unwrap_err();
        assert!(
            matches!(again, BackupError::Occupied(_))
                && again.to_string().contains("move the folder elsewhere")
        );
    }

    // Shows: own-backup
    #[test]
    fn test_only_counts_for_the_seat_and_the_key_shares_in_the_backup() {
        let world = world();
        world.back_up(PASSPHRASE).unwrap();
        let facts = world.test(PASSPHRASE).unwrap();
        let before_a_change = BackupFacts { lock_hash: LockHash::new([9; 32]), ..facts.clone() };
        let other_cluster = self::world();

        for (facts, folder, expected) in [
            (
                &facts,
                &world.node.with_file_name("node3"),
                NotOwnBackup::OtherOperator(facts.operator),
            ),
            (&before_a_change, &world.node, NotOwnBackup::OtherShares),
            (&facts, &other_cluster.node, NotOwnBackup::Unrelated),
            (&facts, &world.path("c"), NotOwnBackup::Unrelated),
        ] {
            assert_eq!(facts.record_test(folder), Err(expected));
            assert!(!folder.join(BACKUP_NOTES).exists(), "{expected}");
        }
        let refusal = UiError::from(NotOwnBackup::OtherOperator(facts.operator));
        assert!(refusal.remedy.contains("operator 3's backup"), "{refusal:?}");

        facts.record_test(&world.node).unwrap();
        let notes = BackupNotes::load(&world.node);
        assert!(notes.made_ms == Some(7) && notes.tested_ms.is_some(), "{notes:?}");

        let replacement = Replacement {
            cluster: facts.lock_hash,
            share: facts.operator.share(),
            by: LockHash::new([9; 32]),
            from: Epoch::new(9),
            destroyed: false,
        };
        replacement.store(&world.node, &world.installation("state")).unwrap();
        assert_eq!(facts.record_test(&world.node), Err(NotOwnBackup::OtherShares));
    }

    // Shows: newer-backup
    #[test]
    fn restored_key_shares_wait_until_those_before_the_change_have_stopped() {
        let world = world();
        let previous = world.change();
        let mut switch = previous.switch().unwrap();
        for (name, stopped, starts_at) in [
            ("during the switch", &[2_u8][..], None),
            ("after the switch", &[0, 1, 3], Some(Epoch::new(11))),
        ] {
            for position in stopped {
                let folder = world.node.with_file_name(format!("node{position}"));
                let key = identity::load(&folder.join(identity::FILE_NAME)).unwrap();
                let operator = OperatorIndex::new(*position).unwrap();
                switch.report(operator, &key, SwitchStep::Stopped(Epoch::new(9)));
            }
            fs::write(world.node.join(SWITCH_STEPS), switch.write()).unwrap();
            world.back_up(PASSPHRASE).unwrap();
            // The folder with the old key share was only on the lost computer.
            let old = OldGeneration::all(&world.restore(name)).remove(0);
            assert!(old.cluster == previous && old.own.is_none(), "{name}");
            assert_eq!(old.switch().unwrap().switch().starts_at(), starts_at, "{name}");
        }
    }

    #[test]
    fn earlier_versions_and_this_one_open_backups_of_each_other() {
        let world = world();
        let gathered = || {
            collect_document(&world.node, &world.options, &world.installation("state"), 7).unwrap()
        };
        let before = gathered();
        world.change();
        fs::write(world.node.join(SWITCH_STEPS), [0xff, 0]).unwrap();
        let document = gathered();
        assert_eq!(document.files, before.files, "earlier versions refuse other files");

        let mut earlier = serde_json::to_value(&document).unwrap();
        for field in ["previous_cluster", "switch_steps"] {
            let removed = earlier.as_object_mut().unwrap().remove(field);
            assert!(removed.is_some_and(|content| !content.is_null()), "{field}");
        }
        let earlier = read_document(Path::new("b"), earlier.to_string().as_bytes()).unwrap();
        for (name, document, has_switch) in [("earlier", earlier, false), ("this", document, true)]
        {
            fs::write(world.path("b.hearthbackup"), seal(&document, PASSPHRASE).unwrap()).unwrap();
            let restored = world.restore(name);
            for file in [PREVIOUS, SWITCH_STEPS] {
                let expected = if has_switch { fs::read(world.node.join(file)).ok() } else { None };
                assert_eq!(fs::read(restored.join(file)).ok(), expected, "{name}: {file}");
            }
            assert_eq!(fs::read(restored.join(RESTORED)).unwrap(), BACKUP_MARK, "{name}");
        }
    }

    // Shows: encrypted-backup
    #[test]
    fn backup_needs_its_passphrase_and_must_be_undamaged() {
        let world = world();
        for weak in ["too short", "aaaaaaaaaaaa", "\"123456789012\"\n"] {
            assert!(matches!(world.back_up(weak), Err(BackupError::WeakPassphrase(_))), "{weak}");
        }
        world.back_up(PASSPHRASE).unwrap();
        assert!(
            matches!(world.back_up(PASSPHRASE), Err(BackupError::Unwritable(_))),
            "never overwritten"
        );
        assert!(matches!(
            world.test("amber bridge candle meadows"),
            Err(BackupError::WrongPassphrase)
        ));

        let file = world.path("b.hearthbackup");
        let whole = fs::read(&file).unwrap();
        let text = String::from_utf8_lossy(&whole);
        assert!(!text.contains("keystore") && !text.contains("identity"));
        for at in [0, 40, whole.len() / 2, whole.len() - 1] {
            let mut changed = whole.clone();
            changed[at] ^= 1;
            fs::write(&file, &changed).unwrap();
            assert!(world.test(PASSPHRASE).is_err(), "byte {at}");
        }
        // The second line ends with the number of rounds.
        let rounds = whole.windows(3).position(|end| end == b" 4\n").unwrap();
        let most = format!(" {}\n", MAX_SCRYPT_LOG_N + 1);
        fs::write(&file, [&whole[..rounds], most.as_bytes(), &whole[rounds + 3..]].concat())
            .unwrap();
        let refusal = world.test(PASSPHRASE).unwrap_err().to_string();
        assert!(refusal.contains("more memory"), "{refusal}");
        fs::write(&file, &whole[..whole.len() - 20]).unwrap();
        assert!(world.test(PASSPHRASE).is_err(), "cut off");
        fs::write(&file, "{}").unwrap();
        assert!(matches!(world.test(PASSPHRASE), Err(BackupError::Malformed { .. })));
    }

    #[test]
    fn typed_saved_and_older_passphrases_open_a_backup() {
        let saved = [
            "\u{feff}amber bridge candle meadow\r\n",
            "amber bridge\n candle meadow\n\n",
            "\"amber bridge candle meadow\"",
        ];
        let world = world();
        for text in saved {
            world.back_up(text).unwrap();
            for other in saved.into_iter().chain([PASSPHRASE]) {
                let facts = world.test(other).unwrap();
                assert!(!facts.read_as_before, "{other:?} opens what {text:?} has locked");
            }
            fs::remove_file(world.path("b.hearthbackup")).unwrap();
        }
        let heading = format!("Passphrase of the backup:\n{PASSPHRASE}\n");
        assert!(matches!(world.back_up(&heading), Err(BackupError::UnclearPassphrase(_))));

        let document =
            collect_document(&world.node, &world.options, &world.installation("state"), 7).unwrap();
        for (file, first_line) in [
            (saved[0], "\u{feff}amber bridge candle meadow"),
            (saved[1], "amber bridge"),
            (saved[2], saved[2]),
            (&heading, "Passphrase of the backup:"),
        ] {
            fs::write(world.path("b.hearthbackup"), seal(&document, first_line).unwrap()).unwrap();
            assert!(world.test(file).unwrap().read_as_before, "{file:?}");
        }

        fs::write(world.path("b.hearthbackup"), seal(&document, "aaaaaaaaaaaa").unwrap()).unwrap();
        assert!(world.test("aaaaaaaaaaaa").is_ok(), "an existing weak passphrase still works");
    }

    #[test]
    fn backup_with_mismatched_parts_is_rejected() {
        let world = world();
        let state = world.installation("state");
        type Change = fn(&mut Document);
        let changes: [(&str, Change); 9] = [
            ("another format", |document| document.hearth_backup = 2),
            ("another key", |document| document.identity = "11".repeat(32)),
            ("no lock", |document| drop(document.files.remove(LOCK))),
            ("an unexpected file", |document| {
                document.files.insert("../../.bashrc".into(), String::new());
            }),
            ("a name that leads elsewhere", |document| {
                document.files.insert("deposit-data/../../outside.json".into(), String::new());
            }),
            ("settings that would fill the memory", |document| {
                document.settings = Some("a.".repeat(9_000))
            }),
            ("such settings of the node", |document| {
                document.node_settings = Some("a.".repeat(9_000))
            }),
            ("a missing key share", |document| drop(document.keystores.pop())),
            ("the same key share twice", |document| {
                let first = document.keystores[0].keystore.clone();
                document.keystores[1].keystore = first;
            }),
        ];
        for (name, change) in changes {
            let mut document = collect_document(&world.node, &world.options, &state, 1).unwrap();
            change(&mut document);
            let checked = document.check(Path::new("b"), &world.options, 0, &mut |_, _| true);
            assert!(checked.is_err(), "{name}");
        }
    }
}
