//! Writes the cluster's files at the end of a key ceremony.

use std::path::PathBuf;
use std::sync::Arc;

use hearth_cluster::{ChangedFolder, Keystores, SaveError, holds, save};
use hearth_home::Installation;
use hearth_obol::ceremony::CeremonyOutput;
use hearth_signer::SealingKey;
use hearth_signer::keystore::Cost;
use hearth_types::Network;

use super::{CeremonyError, CeremonyOptions};

/// Where and how to write a cluster's files.
#[derive(Clone)]
pub(super) struct ClusterFiles {
    place: Place,
    network: Network,
    /// The strength of the keystores' key derivation.
    cost: Cost,
    /// The key that encrypts the keystore passwords.
    sealing_key: Arc<SealingKey>,
}

/// Folder for the files of a cluster.
#[derive(Clone)]
pub(super) enum Place {
    /// Data folder of this node, which has no cluster yet.
    Own(PathBuf),
    /// New folder for a changed cluster.
    Changed(ChangedFolder),
}

impl ClusterFiles {
    pub(super) fn new(
        place: Place,
        network: Network,
        options: &CeremonyOptions,
        installation: &Installation,
    ) -> Result<Self, CeremonyError> {
        let cost = if options.insecure_keys { Cost::Insecure } else { Cost::Standard };
        let sealing_key = Arc::new(installation.load_or_create_sealing_key()?);
        Ok(Self { place, network, cost, sealing_key })
    }

    /// Whether the folder has all files of this cluster.
    pub(super) fn are_written(&self, formed: &CeremonyOutput) -> bool {
        match &self.place {
            Place::Own(folder) => holds(folder, formed),
            Place::Changed(folder) => holds(folder.path(), formed),
        }
    }

    /// For a change, records that all operators have their files, so that this node can complete
    /// the change after a crash. Blocks.
    pub(super) fn confirm(&self) {
        if let Place::Changed(folder) = &self.place
            && let Err(error) = folder.confirm()
        {
            tracing::warn!(%error, "cannot store that all operators have the changed cluster");
        }
    }

    /// Writes all files or none. Blocks.
    pub(super) fn save(
        &self,
        formed: &CeremonyOutput,
        progress: &mut dyn FnMut(usize, usize),
    ) -> Result<(), SaveError> {
        let keystores = Keystores { cost: self.cost, sealing_key: &self.sealing_key };
        match &self.place {
            Place::Own(folder) => save(folder, formed, &self.network, keystores, progress),
            Place::Changed(folder) => folder.save(formed, &self.network, keystores, progress),
        }
    }
}
