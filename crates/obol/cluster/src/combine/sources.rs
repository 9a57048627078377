//! Reads the operators' signing histories for `combine`. Entries that are listed under the public
//! key of a key share are relabeled with the validator's full public key.
//!
//! Every usable history raises the watermarks, which are each validator's highest signed epochs and
//! slot. A history also counts as [`Evidence`] if it can be attributed to one operator and has no
//! known *gap*, meaning signatures that may be missing from it.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use hearth_files::names::find_other_spelling;
use hearth_files::write::parent;
use hearth_home::folder::{LOCK, SIGNING_HISTORY};
use hearth_obol::cluster::UsableLock;
use hearth_slashing::{
    Form, ImportError, Interchange, OpenError, SignedAttestation, SigningHistory, SlashingDb,
    StorageError,
};
use hearth_slashing_data::{ClusterKeys, SlashingDataError, check_chain, read_file, read_sources};
use hearth_types::{Epoch, OperatorIndex, Root, ShareIndex, SigningRoot, ValidatorPubkey};
use thiserror::Error;

use super::coverage::Evidence;
use crate::charon::EXPORTED_HISTORY_FILE;
use crate::history_marker::{self, HistoryMarker};
use crate::signing_history::all_share_keys;

/// One history, reduced to the watermarks of the cluster's validators under their full keys.
pub(super) struct Source {
    pub(super) path: PathBuf,
    pub(super) history: Interchange,
    /// `None` if the history may lack some of its operator's signatures, or can't be attributed to
    /// an operator. It still raises the watermarks.
    pub(super) evidence: Option<Evidence>,
}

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
        "it doesn't list any validator or key share from this cluster lock. If it predates a change of \
         operators, compare its last entries with the combined history"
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
    /// Operator and validator of each key share, by its public key.
    shares: BTreeMap<ValidatorPubkey, (ShareIndex, ValidatorPubkey)>,
    /// Genesis validators root, if the network is a public one.
    chain: Option<Root>,
}

impl Reader {
    pub(super) fn new(lock: &UsableLock, chain: Option<Root>) -> Self {
        let groups =
            lock.validators().iter().map(|keys| ValidatorPubkey::new(keys.group.to_bytes()));
        let keys = ClusterKeys::new(groups.collect(), all_share_keys(lock).collect());

        let mut shares = BTreeMap::new();
        for operator in OperatorIndex::all(u8::try_from(lock.operators().len()).unwrap_or(u8::MAX))
        {
            for (share, validator) in lock.share_keys(operator) {
                shares.insert(ValidatorPubkey::new(share), (operator.share(), validator));
            }
        }
        Self { keys, shares, chain }
    }

    /// Reads a file or folder that the user specified. It counts as evidence for an operator if it
    /// lists key shares of that operator and of no other, and its marker shows no possible gap.
    pub(super) fn named(
        &self,
        path: &Path,
        warnings: &mut Vec<String>,
    ) -> Result<Source, UnusableHistory> {
        let file = read_sources(&[path.to_owned()], &self.keys.all(), self.chain)?;
        let operators =
            file.data.iter().filter_map(|entry| Some(self.shares.get(&entry.pubkey)?.0));
        let operators = BTreeSet::from_iter(operators);
        let only = if operators.len() == 1 { operators.first() } else { None };

        // If this is an export, or a folder that may hold one, check the marker file that goes with
        // it.
        let folder = if path.is_dir() {
            Some(path)
        } else {
            path.ends_with(EXPORTED_HISTORY_FILE).then(|| parent(path))
        };
        let has_gap = folder.is_some_and(|folder| export_has_gap(folder, warnings));

        // Splitting a key leaves the history from before the cluster in each operator's folder. So
        // in such a folder, only entries with a signing root show that the operator signed.
        let is_of_operator = folder.is_some_and(|folder| {
            folder.join(EXPORTED_HISTORY_FILE).exists() && folder.join(LOCK).exists()
        });
        let counts: fn(&SignedAttestation) -> bool =
            if is_of_operator { has_root } else { |_| true };
        let evidence = if has_gap {
            None
        } else {
            only.map(|operator| self.evidence(&file, *operator, counts))
        };

        self.source(path, file, evidence)?
            .ok_or_else(|| SlashingDataError::NoClusterValidator(path.to_owned()).into())
    }

    /// Reads the exported file and the node's database in the folder of `operator`. If either is
    /// unusable, that's only a warning, because the key shares can be combined without it.
    pub(super) fn in_folder(
        &self,
        folder: &Path,
        operator: Option<ShareIndex>,
        warnings: &mut Vec<String>,
    ) -> Vec<Source> {
        let file = self.exported(folder, operator, warnings);
        let database = self.database(&folder.join(SIGNING_HISTORY), operator, warnings);

        let mut sources = Vec::new();
        for read in [file, database] {
            match read {
                Ok(source) => sources.extend(source),
                Err(UnusableHistory::Database(OpenError::InUse { .. })) => warnings.push(format!(
                    "a node is still signing with {}, so its signing history was left out. Stop that node \
                     permanently before you use the keys, and run the command again with --force",
                    folder.display()
                )),
                Err(reason) => {
                    warnings.push(format!("a signing history in {} was left out: {reason}", folder.display()))
                }
            }
        }
        sources
    }

    /// Reads the exported history file in an operator's folder, if there is one.
    fn exported(
        &self,
        folder: &Path,
        operator: Option<ShareIndex>,
        warnings: &mut Vec<String>,
    ) -> Result<Option<Source>, UnusableHistory> {
        let has_gap = export_has_gap(folder, warnings);
        let mut path = folder.join(EXPORTED_HISTORY_FILE);
        if path.try_exists().is_ok_and(|exists| !exists) {
            let Some(name) = find_other_spelling(&path) else { return Ok(None) };
            path = folder.join(name);
        }
        let file = read_checked(&path, self.chain)?;

        // Splitting a key leaves the history from before the cluster under the same file name. Its
        // entries have no signing roots, so `has_root` keeps them from counting as evidence.
        let evidence = match operator {
            Some(operator) if !has_gap => Some(self.evidence(&file, operator, has_root)),
            _ => None,
        };
        self.source(&path, file, evidence)
    }

    /// Reads a Hearth node's slashing protection database, if there is one.
    fn database(
        &self,
        path: &Path,
        operator: Option<ShareIndex>,
        warnings: &mut Vec<String>,
    ) -> Result<Option<Source>, UnusableHistory> {
        let Some(db) = SlashingDb::open_existing(path)? else { return Ok(None) };
        let history = db.export(Form::Complete)?;
        check_chain(path, history.metadata.genesis_validators_root, self.chain)?;
        let marker = HistoryMarker::from_db(&db);
        warn_of(marker, parent(path), warnings);

        // The database already lists the validators under their full keys.
        let signed = history
            .data
            .iter()
            .filter_map(|entry| Some((entry.pubkey, last_target(entry, has_root)?)));
        let evidence = match operator {
            Some(operator) if marker.gap.is_none() => {
                Some(Evidence { operator, targets: signed.collect() })
            }
            _ => None,
        };
        self.source(path, history, evidence)
    }

    /// Finds the operator's last target for each validator, among the attestations that pass
    /// `counts`. Only entries under the operator's own key shares are used, because any others may
    /// have been copied from another operator's history.
    fn evidence(
        &self,
        file: &Interchange,
        operator: ShareIndex,
        counts: fn(&SignedAttestation) -> bool,
    ) -> Evidence {
        let mut targets = BTreeMap::<ValidatorPubkey, Epoch>::new();
        for entry in &file.data {
            let own = self.shares.get(&entry.pubkey).filter(|(holder, _)| *holder == operator);
            if let Some(((_, validator), target)) = own.zip(last_target(entry, counts)) {
                let last = targets.entry(*validator).or_default();
                *last = target.max(*last);
            }
        }
        Evidence { operator, targets }
    }

    /// Reduces a history to the watermarks of this cluster's validators. Returns `None` if the file
    /// has no entries at all.
    fn source(
        &self,
        path: &Path,
        file: Interchange,
        evidence: Option<Evidence>,
    ) -> Result<Option<Source>, UnusableHistory> {
        let (ours, unknown) = self.keys.ours(file.data);
        if ours.is_empty() {
            return if unknown == 0 { Ok(None) } else { Err(UnusableHistory::OtherKeys) };
        }
        check_order(&ours)?;
        let history = Interchange::new(file.metadata.genesis_validators_root, ours).to_minimal();
        Ok(Some(Source { path: path.to_owned(), history, evidence }))
    }
}

/// Passes on the warnings that were recorded with the export in `folder`. Returns whether its
/// history may have a gap.
fn export_has_gap(folder: &Path, warnings: &mut Vec<String>) -> bool {
    let Some(marker) = HistoryMarker::read(folder) else {
        warnings.push(format!(
            "{} is unreadable, so the signing history next to it may lack signatures and does not count. Ask that \
             operator for a new export",
            folder.join(history_marker::FILE_NAME).display()
        ));
        return true;
    };
    warn_of(marker, folder, warnings);
    marker.gap.is_some()
}

fn warn_of(marker: HistoryMarker, folder: &Path, warnings: &mut Vec<String>) {
    let folder = folder.display();
    if let Some(gap) = marker.gap {
        warnings.push(format!(
            "the node that used {folder} may have signed more than its history shows, because {gap}. That \
             history does not count"
        ));
    }
    if marker.stopped > 0 {
        warnings.push(format!(
            "the node that used {folder} detected a doppelganger: another client is signing for one of the \
             validators. Stop that client permanently, and import its signing history too"
        ));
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

fn last_target(history: &SigningHistory, counts: fn(&SignedAttestation) -> bool) -> Option<Epoch> {
    history
        .signed_attestations
        .iter()
        .filter(|vote| counts(vote))
        .map(|vote| vote.target_epoch)
        .max()
}

/// Whether the entry records a real signature, as opposed to a watermark left by an import or a
/// wait. Some clients write zeros to mean that there's no root.
fn has_root(vote: &SignedAttestation) -> bool {
    vote.signing_root.is_some_and(|root| root != SigningRoot::new([0; 32]))
}
