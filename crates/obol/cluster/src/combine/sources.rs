//! Reads the operators' signing histories for `combine`. Entries that are listed under the public
//! key of a key share are relabeled with the validator's full public key.

use std::path::{Path, PathBuf};

use hearth_files::names::find_other_spelling;
use hearth_files::write::parent;
use hearth_home::folder::SIGNING_HISTORY;
use hearth_obol::cluster::UsableLock;
use hearth_slashing::{
    Form, ImportError, Interchange, OpenError, SigningHistory, SlashingDb, StorageError,
};
use hearth_slashing_data::{ClusterKeys, SlashingDataError, check_chain, read_file, read_sources};
use hearth_types::{Root, ValidatorPubkey};
use thiserror::Error;

use crate::charon::EXPORTED_HISTORY_FILE;
use crate::history_marker::{self, HistoryMarker};
use crate::signing_history::all_share_keys;

/// One history, reduced to the watermarks of the cluster's validators under their full keys.
pub(super) struct Source {
    pub(super) path: PathBuf,
    pub(super) history: Interchange,
}

/// A node is running in an operator's folder.
#[derive(Debug, Error)]
#[error(
    "a node is still signing with {}. Every operator must stop their node permanently before you combine \
     the keys", .0.display()
)]
pub struct StillSigning(PathBuf);

/// Reason why one signing history cannot be used.
#[derive(Debug, Error)]
pub enum UnusableHistory {
    /// The history is damaged, is from another chain, or reaches into the future.
    #[error(transparent)]
    File(Box<SlashingDataError>),
    /// The database cannot be opened.
    #[error(transparent)]
    Database(#[from] OpenError),
    /// The database cannot be read.
    #[error(transparent)]
    Storage(#[from] StorageError),
    /// The history has entries, but none for this cluster.
    #[error(
        "it doesn't list any validator or key share from this cluster lock. It may predate a change of \
         operators"
    )]
    OtherKeys,
    /// No chain accepts such an attestation, and its source epoch would block the validator from
    /// attesting.
    #[error("it has an attestation whose source is after its target")]
    SourceAfterTarget,
}

impl From<SlashingDataError> for UnusableHistory {
    fn from(error: SlashingDataError) -> Self {
        Self::File(Box::new(error))
    }
}

/// Reader of the histories of one cluster.
pub(super) struct Reader {
    keys: ClusterKeys,
    /// Genesis validators root, if the network is a public one.
    chain: Option<Root>,
}

impl Reader {
    pub(super) fn new(lock: &UsableLock, chain: Option<Root>) -> Self {
        let groups =
            lock.validators().iter().map(|keys| ValidatorPubkey::new(keys.group.to_bytes()));
        Self { keys: ClusterKeys::new(groups.collect(), all_share_keys(lock).collect()), chain }
    }

    /// Reads a file or folder that the user specified.
    pub(super) fn named(
        &self,
        path: &Path,
        warnings: &mut Vec<String>,
    ) -> Result<Source, UnusableHistory> {
        let file = read_sources(&[path.to_owned()], &self.keys.all(), self.chain)?;

        // If this is an export, or a folder that may hold one, read the marker that goes with it.
        if path.is_dir() {
            self.read_marker(path, warnings);
        } else if path.ends_with(EXPORTED_HISTORY_FILE) {
            self.read_marker(parent(path), warnings);
        }

        self.source(path, file)?
            .ok_or_else(|| SlashingDataError::NoClusterValidator(path.to_owned()).into())
    }

    /// Reads the exported file and the node's database in an operator's folder. If either is
    /// unusable, that's only a warning, because the key shares can be combined without it.
    pub(super) fn in_folder(
        &self,
        folder: &Path,
        warnings: &mut Vec<String>,
    ) -> Result<Vec<Source>, StillSigning> {
        self.read_marker(folder, warnings);
        let file = self.exported(folder);
        let database = self.database(&folder.join(SIGNING_HISTORY), warnings);

        let mut sources = Vec::new();
        for read in [file, database] {
            match read {
                Ok(source) => sources.extend(source),
                Err(UnusableHistory::Database(OpenError::InUse { .. })) => {
                    return Err(StillSigning(folder.to_owned()));
                }
                Err(reason) => warnings.push(format!(
                    "a signing history in {} was left out: {reason}",
                    folder.display()
                )),
            }
        }
        Ok(sources)
    }

    /// Reads the exported history file in an operator's folder, if there is one.
    fn exported(&self, folder: &Path) -> Result<Option<Source>, UnusableHistory> {
        let mut path = folder.join(EXPORTED_HISTORY_FILE);
        if path.try_exists().is_ok_and(|exists| !exists) {
            let Some(name) = find_other_spelling(&path) else { return Ok(None) };
            path = folder.join(name);
        }
        self.source(&path, read_checked(&path, self.chain)?)
    }

    /// Reads a Hearth node's slashing protection database, if there is one.
    fn database(
        &self,
        path: &Path,
        warnings: &mut Vec<String>,
    ) -> Result<Option<Source>, UnusableHistory> {
        let Some(db) = SlashingDb::open_existing(path)? else { return Ok(None) };
        let history = db.export(Form::Complete)?;
        check_chain(path, history.metadata.genesis_validators_root, self.chain)?;
        self.warn_of(HistoryMarker::from_db(&db), parent(path), warnings);
        self.source(path, history)
    }

    /// Reduces a history to the watermarks of this cluster's validators. Returns `None` if the file
    /// has no entries at all.
    fn source(&self, path: &Path, file: Interchange) -> Result<Option<Source>, UnusableHistory> {
        let (ours, unknown) = self.keys.ours(file.data);
        if ours.is_empty() {
            return if unknown == 0 { Ok(None) } else { Err(UnusableHistory::OtherKeys) };
        }
        check_order(&ours)?;
        let history = Interchange::new(file.metadata.genesis_validators_root, ours).to_minimal();
        Ok(Some(Source { path: path.to_owned(), history }))
    }

    /// Passes on the warnings that were recorded with the export in `folder`.
    fn read_marker(&self, folder: &Path, warnings: &mut Vec<String>) {
        match HistoryMarker::read(folder) {
            Some(marker) => self.warn_of(marker, folder, warnings),
            None => warnings.push(format!(
                "{} is unreadable. Ask that operator whether their node detected a doppelganger",
                folder.join(history_marker::FILE_NAME).display()
            )),
        }
    }

    fn warn_of(&self, marker: HistoryMarker, folder: &Path, warnings: &mut Vec<String>) {
        let folder = folder.display();
        // On a public network, the fence covers any gap.
        if let Some(gap) = marker.gap
            && self.chain.is_none()
        {
            warnings.push(format!(
                "the node that used {folder} may have signed more than its history shows, because {gap}"
            ));
        }
        if marker.stopped > 0 {
            warnings.push(format!(
                "the node that used {folder} detected a doppelganger: another client is signing for one of the \
                 validators. Stop that client permanently, and import its signing history too"
            ));
        }
    }
}

/// Reads an interchange file, and rejects it if it has the wrong format version or chain.
pub(super) fn read_checked(
    path: &Path,
    chain: Option<Root>,
) -> Result<Interchange, SlashingDataError> {
    let file = read_file(path)?;
    if file.metadata.interchange_format_version != Interchange::VERSION {
        return Err(ImportError::UnknownVersion {
            found: file.metadata.interchange_format_version,
        }
        .into());
    }
    check_chain(path, file.metadata.genesis_validators_root, chain)?;
    Ok(file)
}

/// Rejects an attestation whose source is after its target.
pub(super) fn check_order(histories: &[SigningHistory]) -> Result<(), UnusableHistory> {
    let mut votes = histories.iter().flat_map(|history| &history.signed_attestations);
    if votes.any(|vote| vote.source_epoch > vote.target_epoch) {
        return Err(UnusableHistory::SourceAfterTarget);
    }
    Ok(())
}
