//! Checks that the deposit file next to the key shares was made for the connected chain.

use std::collections::BTreeSet;
use std::io::ErrorKind;

use hearth_files::{ReadError, read};
use hearth_ssv::keyshares::MAX_BYTES;
use hearth_types::Network;
use serde::Deserialize;

use super::chain::ChainError;
use super::stake::{DEPOSIT_FILE, StakeSources};

/// Fails if the deposit file next to the key shares is unreadable, or for another network. There
/// needn't be one, and two private networks can't be told apart.
pub(super) fn check_deposit_network(
    sources: StakeSources<'_>,
    chain_id: u64,
) -> Result<(), ChainError> {
    #[derive(Deserialize)]
    struct Entry {
        fork_version: Option<String>,
    }

    let Some(path) = sources.keyshares.map(|path| path.with_file_name(DEPOSIT_FILE)) else {
        return Ok(());
    };
    let entries: Result<Vec<Entry>, String> = match read(&path, MAX_BYTES) {
        Ok(json) => serde_json::from_slice(&json).map_err(|error| error.to_string()),
        Err(ReadError::Io(error)) if error.kind() == ErrorKind::NotFound => return Ok(()),
        Err(error) => Err(error.to_string()),
    };
    let entries = entries.map_err(|reason| ChainError::DepositFile { path, reason })?;
    let versions = BTreeSet::from_iter(entries.into_iter().filter_map(|entry| entry.fork_version));

    // Both lookups return `None` for a private network.
    let followed = Network::public().find(|network| network.chain_id == chain_id);
    let named = |version: &str| {
        let version = version.trim_start_matches("0x").to_ascii_lowercase();
        Network::public().find(|network| hex::encode(network.fork_version.as_bytes()) == version)
    };
    if versions.iter().all(|version| named(version) == followed) {
        Ok(())
    } else {
        Err(ChainError::DepositNetwork(chain_id))
    }
}
