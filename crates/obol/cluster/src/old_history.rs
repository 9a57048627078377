//! The signing history of the validator client that ran a key before it was split into shares.
//!
//! It's read on the computer that splits the keys, and each operator's folder gets it as a file
//! before that folder has any key shares. The node imports the file when the cluster starts.
//!
//! Invariant: this history only raises watermarks, which are the epochs and slot below which a key
//! won't sign. It may be stale or made up, so it never shortens a wait before signing or lifts any
//! other limit.

#[cfg(test)]
mod tests;

use std::path::{Path, PathBuf};

use hearth_files::write::replace_private;
use hearth_home::draft::Unwritable;
use hearth_slashing::{ImportError, Interchange};
use hearth_slashing_data::{
    ClusterKeys, Coverage, SlashingDataError, check_chain, check_not_in_future, import_horizon,
    network_import_horizon, read_sources,
};
use hearth_types::{ChainSpec, Network, Root, UnixMillis, ValidatorPubkey};

use crate::charon::EXPORTED_HISTORY_FILE;

/// The highest source epoch, target epoch and block slot of each validator that is being split.
///
/// On a public network, it has been checked to be for that chain and to have no entries in the
/// future. On a private network, those checks need a beacon node, so [`OldHistory::stored`] makes
/// them.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct OldHistory(Interchange);

impl OldHistory {
    /// Reads the history from a client's files, as [`read_sources`] does. `reported` is the genesis
    /// validators root according to a beacon node, which is only used on a private network.
    pub fn read(
        paths: &[PathBuf],
        validators: &[ValidatorPubkey],
        network: &Network,
        reported: Option<Root>,
    ) -> Result<Self, SlashingDataError> {
        let file = read_sources(paths, validators, network.genesis_validators_root().or(reported))?;
        Self::checked(
            paths.first().map_or(Path::new(EXPORTED_HISTORY_FILE), PathBuf::as_path),
            file,
            validators,
            network,
        )
    }

    /// Parses and checks a history that the cluster's organizer has sent.
    pub fn from_json(
        json: &str,
        validators: &[ValidatorPubkey],
        network: &Network,
    ) -> Result<Self, SlashingDataError> {
        let path = Path::new(EXPORTED_HISTORY_FILE);
        let malformed = |source| SlashingDataError::Malformed { path: path.to_owned(), source };
        Self::checked(
            path,
            Interchange::read(json.as_bytes()).map_err(malformed)?,
            validators,
            network,
        )
    }

    /// Checks the history, and reduces it to the watermarks of `validators`. `path` is for errors.
    fn checked(
        path: &Path,
        mut file: Interchange,
        validators: &[ValidatorPubkey],
        network: &Network,
    ) -> Result<Self, SlashingDataError> {
        if file.metadata.interchange_format_version != Interchange::VERSION {
            return Err(ImportError::UnknownVersion {
                found: file.metadata.interchange_format_version,
            }
            .into());
        }

        file.data.retain(|history| validators.contains(&history.pubkey));
        if file.data.is_empty() {
            return Err(SlashingDataError::NoClusterValidator(path.to_owned()));
        }

        let chain = file.metadata.genesis_validators_root;
        check_chain(path, chain, network.genesis_validators_root())?;
        check_not_in_future(&file, network_import_horizon(network, chain))?;
        Ok(Self(file.to_minimal()))
    }

    /// Whether the history has an entry for this validator.
    pub fn contains(&self, validator: &ValidatorPubkey) -> bool {
        self.0.data.iter().any(|history| history.pubkey == *validator)
    }

    /// Assesses how well the history protects these validators.
    pub fn coverage(&self, validators: &[ValidatorPubkey]) -> Coverage {
        Coverage::assess(&self.0, validators.iter().copied())
    }

    /// Encodes the history as an EIP-3076 interchange file, with at most 300 bytes per validator.
    pub fn to_json(&self) -> String {
        // Encoding lists and strings can't fail.
        serde_json::to_string(&self.0).unwrap_or_default()
    }

    /// Relabels the history with the public keys of one operator's key shares, which is how
    /// Charon's validator client needs it.
    pub(crate) fn under_shares(&self, keys: &ClusterKeys) -> Self {
        Self(Interchange::new(
            self.0.metadata.genesis_validators_root,
            keys.under_shares(self.0.data.clone()),
        ))
    }

    /// Path of the file in a cluster's folder.
    pub fn path_in(folder: &Path) -> PathBuf {
        folder.join(EXPORTED_HISTORY_FILE)
    }

    /// Writes the history to the folder of a future cluster, replacing the file from any earlier
    /// attempt. The write is durable, so it survives a power cut.
    pub fn store(&self, folder: &Path) -> Result<(), Unwritable> {
        let path = Self::path_in(folder);
        replace_private(&path, self.to_json().as_bytes()).map_err(Unwritable::at(&path))
    }

    /// Reads the history that a starting cluster must import from its folder, and checks it against
    /// the chain. Returns `None` if there's nothing to import.
    pub fn stored(
        folder: &Path,
        keys: &ClusterKeys,
        spec: &ChainSpec,
        now: UnixMillis,
    ) -> Result<Option<Interchange>, SlashingDataError> {
        let path = Self::path_in(folder);
        if path.try_exists().is_ok_and(|exists| !exists) {
            return Ok(None);
        }

        let file = match hearth_slashing_data::read(std::slice::from_ref(&path), keys, None) {
            // The export of a node that has signed nothing is empty.
            Err(SlashingDataError::NoClusterValidator(_)) => return Ok(None),
            file => file?,
        };

        check_chain(&path, file.chain(), Some(spec.genesis_validators_root))?;
        Ok(Some(file.checked_interchange(Some(import_horizon(spec, now)))?.to_minimal()))
    }
}
