//! The new keys for Izar (a draft) in the demo and in a practice run: small keys in the official
//! deposit tool's files, and what the owner's fellow operators do about them.
//!
//! ```text
//! validator_keys/     each validator's keystore and its file of used leaves
//! pq_registrations/   each validator's registration file
//! ```

use std::path::{Path, PathBuf};
use std::{fs, io};

use hearth_api::client::Client;
use hearth_api::error::UiError;
use hearth_api::view::ClusterView;
use hearth_api::xmss_splits::{ChangeSplitsRequest, SplitAction};
use hearth_sim::http::execution::CHAIN_ID;
use hearth_types::{ValidatorIndex, ValidatorPubkey};
use hearth_xmss::{KeyRecord, LeafRange, SmallKey, UsedLeaves};

use crate::GENESIS_VALIDATORS_ROOT;

/// The password of the keystores, which protect nothing of value.
pub(crate) const PASSWORD: &str = "test password";

/// Creates keys of one size, for the simulated chain.
pub(crate) struct NewKeys {
    pub(crate) folder: PathBuf,

    /// A key has `2^log_lifetime` leaves, of which splits may use half. It has RANDAO proofs for
    /// as many slots.
    pub(crate) log_lifetime: u8,
}

impl NewKeys {
    /// Creates a validator's key, and writes its files. This blocks for about a second per 16,000
    /// leaves.
    pub(crate) fn create(
        &self,
        index: ValidatorIndex,
        validator: ValidatorPubkey,
    ) -> io::Result<KeyRecord> {
        let size = self.log_lifetime;
        let key = SmallKey::for_private_chain(rand::random(), CHAIN_ID, size, size);
        let key = key.ok_or(io::ErrorKind::InvalidInput)?;

        // The registration has opened the first leaf.
        let used = UsedLeaves::from(Vec::from_iter(LeafRange::new(0, 0)));
        let keystores = keystores_in(&self.folder);
        for (path, text) in [
            (keystores.join(format!("keystore-{index}.json")), key.keystore_with(PASSWORD)),
            (
                keystores.join(format!("signing_protection-{index}.json")),
                key.used_leaves_json(GENESIS_VALIDATORS_ROOT, &used),
            ),
            (registration_in(&self.folder, index), key.registration_json(validator)),
        ] {
            path.parent().map_or(Ok(()), fs::create_dir_all)?;
            fs::write(path, text)?;
        }
        Ok(key.record())
    }
}

pub(crate) fn keystores_in(folder: &Path) -> PathBuf {
    folder.join("validator_keys")
}

pub(crate) fn registration_in(folder: &Path, index: ValidatorIndex) -> PathBuf {
    folder.join("pq_registrations").join(format!("pq_registration_data-{index}.json"))
}

/// Accepts each offer of splits that waits for this node's operator.
pub(crate) async fn accept_offers(node: &mut Client, cluster: &ClusterView) -> Result<(), UiError> {
    let offers = cluster.splits.iter().flat_map(|splits| &splits.offers);
    for offer in Vec::from_iter(offers.filter(|offer| !offer.is_own)) {
        let action = SplitAction::Accept { offer: offer.code.hash };
        node.change_splits(ChangeSplitsRequest { cluster: Some(cluster.id), action }).await?;
    }
    Ok(())
}

/// Whether every quorum has made its trial signature with a split of this validator's key.
pub(crate) fn has_ready_split(cluster: &ClusterView, validator: ValidatorIndex) -> bool {
    let mut splits = cluster.splits.iter().flat_map(|splits| &splits.splits);
    splits.any(|split| split.summary.index == validator && split.signing.is_ready)
}
