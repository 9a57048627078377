//! Merges the operators' signing histories into one file under the validators' full keys.
//!
//! The file is in the minimal form of EIP-3076: it holds only each validator's *watermarks*, which
//! are its highest source epoch, target epoch and block slot.
//!
//! Invariant: no watermark in that file is ever lowered, and no validator is removed from it.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use hearth_files::write::replace_private;
use hearth_home::clock;
use hearth_home::draft::Unwritable;
use hearth_model::slashing::RecordReach;
use hearth_obol::cluster::UsableLock;
use hearth_slashing::{Interchange, SigningHistory};
use hearth_slashing_data::{
    SlashingDataError, check_not_in_future, network_import_horizon, stale_since,
};
use hearth_types::{Network, Root, ShareIndex, ValidatorPubkey};
use thiserror::Error;

use super::coverage;
use super::sources::{Reader, Source, UnusableHistory, check_order, read_checked};

/// Signing history of the full keys.
#[derive(Debug)]
pub struct CombinedHistory {
    /// The slashing protection file (EIP-3076).
    pub file: HistoryFile,
    /// Validators in the order of the lock.
    pub validators: Vec<ValidatorHistory>,
    /// How many operators' current histories it takes to cover everything that the cluster signed.
    pub needed: usize,
}

/// State of the slashing protection file of the full keys.
#[derive(Debug, Eq, PartialEq)]
pub enum HistoryFile {
    /// The file is at this path.
    At(PathBuf),
    /// No operator had a history.
    NoHistory,
    /// No default location was usable. A warning tells the user what to do.
    Unwritten,
}

/// Result of the merge for one validator.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct ValidatorHistory {
    /// The watermarks across the operators' histories and the output file.
    pub reach: RecordReach,
    /// The number of operators whose history is current, rather than an old copy.
    pub current: usize,
}

/// Reason why the histories were not merged.
#[derive(Debug, Error)]
pub enum MergeError {
    /// A file that the user specified is unusable.
    #[error("--slashing-protection {}: {source}", path.display())]
    Named { path: PathBuf, source: Box<UnusableHistory> },
    /// A history has entries in the future. Only the user can decide whether the cluster really
    /// signed them.
    #[error("{}: {source}. If that history is wrong, move it elsewhere and run the command again", path.display())]
    Future {
        /// Path of the history.
        path: PathBuf,
        source: Box<SlashingDataError>,
    },
    /// On a private network, two of the histories are for different chains.
    #[error(
        "{} and {} are signing histories for different chains. Move the wrong one elsewhere", first.display(), second.display()
    )]
    Chains { first: PathBuf, second: PathBuf },
    /// The file at the output cannot be extended, and replacing it could lower a watermark.
    #[error("cannot add to {}: {source}. Move that file elsewhere, or choose another one with --output-history", path.display())]
    Existing { path: PathBuf, source: Box<UnusableHistory> },
    /// The file would be in the keystore folder, where validator clients would mistake it for a
    /// keystore.
    #[error("{} is inside the keystore folder. Use --output-history to choose a file outside it", .0.display())]
    AmongKeystores(PathBuf),
    /// The file cannot be written.
    #[error("{0}. Choose another file with --output-history")]
    Unwritable(Unwritable),
}

/// Checked histories of the operators.
pub(super) struct Histories(Vec<Source>);

impl Histories {
    /// Reads and checks the histories in the operators' `folders`, and the files that the user
    /// `named`. Each folder comes with its operator's share index, if that is known.
    pub(super) fn read(
        lock: &UsableLock,
        network: Option<&Network>,
        folders: &[(&Path, Option<ShareIndex>)],
        named: &[PathBuf],
        warnings: &mut Vec<String>,
    ) -> Result<Self, MergeError> {
        let reader = Reader::new(lock, network.and_then(Network::genesis_validators_root));
        let mut sources = Vec::new();
        for (folder, operator) in folders {
            sources.extend(reader.in_folder(folder, *operator, warnings));
        }
        for path in named {
            let refused =
                |source| MergeError::Named { path: path.clone(), source: Box::new(source) };
            sources.push(reader.named(path, warnings).map_err(refused)?);
        }

        for Source { path, history, .. } in &sources {
            let chain = history.metadata.genesis_validators_root;
            if let Some(other) =
                sources.iter().find(|it| it.history.metadata.genesis_validators_root != chain)
            {
                return Err(MergeError::Chains { first: path.clone(), second: other.path.clone() });
            }
            check_past(history, network).map_err(|source| MergeError::Future {
                path: path.clone(),
                source: Box::new(source),
            })?;
        }
        Ok(Self(sources))
    }

    /// Merges all histories into their watermarks. Returns `None` if there are no histories.
    fn merged(&self) -> Option<Interchange> {
        let chain = self.0.first()?.history.metadata.genesis_validators_root;
        let entries = self.0.iter().flat_map(|source| source.history.data.iter().cloned());
        Some(Interchange::new(chain, entries.collect()).to_minimal())
    }

    /// Merges the histories into the file at `path`, and returns all entries of that file. The
    /// write is durable, so it survives a power cut.
    ///
    /// If there are no histories, nothing is written, because a validator client would report
    /// importing an empty file as a success.
    pub(super) fn write(
        &self,
        path: &Path,
        network: Option<&Network>,
    ) -> Result<Vec<SigningHistory>, MergeError> {
        let merged = self.merged();
        let chain = merged.as_ref().map(|merged| merged.metadata.genesis_validators_root);
        let existing = read_existing(
            path,
            chain.or(network.and_then(Network::genesis_validators_root)),
            network,
        )
        .map_err(|source| MergeError::Existing {
            path: path.to_owned(),
            source: Box::new(source),
        })?;

        let Some(mut merged) = merged else { return Ok(existing) };
        merged.data.extend(existing);

        let merged = merged.to_minimal();
        let mut json = Vec::new();
        let written = merged.write(&mut json).and_then(|()| replace_private(path, &json));
        written.map_err(Unwritable::at(path)).map_err(MergeError::Unwritable)?;
        Ok(merged.data)
    }

    /// Summarizes the result, and warns about signatures that it may be missing. `stored` has the
    /// output file's path and entries, or is `None` if no location was usable.
    pub(super) fn summary(
        &self,
        stored: Option<(PathBuf, Vec<SigningHistory>)>,
        lock: &UsableLock,
        network: Option<&Network>,
        warnings: &mut Vec<String>,
    ) -> CombinedHistory {
        let of_operators = reaches(&self.merged().map(|merged| merged.data).unwrap_or_default());
        let shown =
            stored.as_ref().map_or_else(|| of_operators.clone(), |(_, entries)| reaches(entries));
        let evidence = Vec::from_iter(self.0.iter().filter_map(|source| source.evidence.clone()));

        let mut validators = Vec::new();
        // `higher` counts the validators for which the output file already had later entries than
        // any operator.
        let mut higher = 0;
        for keys in lock.validators() {
            let validator = ValidatorPubkey::new(keys.group.to_bytes());
            let reach = shown.get(&validator).copied().unwrap_or_default();
            if reach != of_operators.get(&validator).copied().unwrap_or_default() {
                higher += 1;
            }
            let current =
                reach.target.map_or(0, |newest| coverage::current(&evidence, &validator, newest));
            validators.push(ValidatorHistory { reach, current });
        }

        if let Some((path, _)) = &stored
            && higher > 0
        {
            warnings.push(format!(
                "{} has later entries than the operators' histories for {higher} of {} validators. If they \
                 came from an incorrect history, move that file elsewhere and run the command again with \
                 --force",
                path.display(),
                validators.len()
            ));
        }

        let operators = lock.operators().len();
        let needed = coverage::needed(operators, lock.threshold());
        let uncovered = validators.iter().filter(|validator| validator.current < needed).count();
        if uncovered > 0 {
            warnings.push(format!(
                "too few signing histories cover {uncovered} of {} validators. Any {} of the {operators} \
                 operators can sign, so you need current histories from {needed} of them. A missing signature \
                 can get the validator slashed. Ask the operators for a new export for their key shares, and \
                 run the command again with --force and --slashing-protection FILE. Validators that were \
                 never active don't need a history",
                validators.len(),
                lock.threshold()
            ));
        }

        // Even histories that agree with each other may all be old copies.
        let oldest = validators.iter().filter_map(|validator| validator.reach.target).min();
        let stale = network
            .zip(oldest)
            .and_then(|(network, epoch)| stale_since(network, epoch, clock::now()));
        warnings.extend(stale.map(|at| {
            format!(
                "according to the signing histories, a validator last attested on {}. If the cluster has \
                 signed for it since, they are old copies, and you need a new export from the operators",
                clock::format_date(at)
            )
        }));

        let file = match stored {
            _ if self.0.is_empty() && higher == 0 => HistoryFile::NoHistory,
            Some((path, _)) => HistoryFile::At(path),
            None => HistoryFile::Unwritten,
        };
        CombinedHistory { file, validators, needed }
    }
}

/// Reads the watermarks from an existing output file, checking it like an operator's history. A
/// missing file has none.
fn read_existing(
    path: &Path,
    chain: Option<Root>,
    network: Option<&Network>,
) -> Result<Vec<SigningHistory>, UnusableHistory> {
    if path.try_exists().is_ok_and(|exists| !exists) {
        return Ok(Vec::new());
    }
    let file = read_checked(path, chain)?;
    check_order(&file.data)?;
    check_past(&file, network)?;
    Ok(file.to_minimal().data)
}

/// Rejects entries in the future. The current epoch is only known on a public network.
fn check_past(history: &Interchange, network: Option<&Network>) -> Result<(), SlashingDataError> {
    let chain = history.metadata.genesis_validators_root;
    check_not_in_future(history, network.and_then(|network| network_import_horizon(network, chain)))
}

/// Maps each validator to its watermarks. `minimal` must have one entry per validator.
fn reaches(minimal: &[SigningHistory]) -> BTreeMap<ValidatorPubkey, RecordReach> {
    minimal.iter().map(|entry| (entry.pubkey, reach(entry))).collect()
}

fn reach(history: &SigningHistory) -> RecordReach {
    let votes = || history.signed_attestations.iter();
    RecordReach {
        source: votes().map(|vote| vote.source_epoch).max(),
        target: votes().map(|vote| vote.target_epoch).max(),
        block: history.signed_blocks.iter().map(|block| block.slot).max(),
    }
}

#[cfg(test)]
mod tests;
