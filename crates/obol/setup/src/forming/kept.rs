//! Stores the state of a lobby in a file, so that it survives a restart.

use std::path::{Path, PathBuf};

use hearth_files::state::{LOBBY, StateFile};
use hearth_home::folder::{CLUSTERS, LOCK};
use hearth_lobby::{ClusterChange, ClusterTerms, Organizer, Participant};
use hearth_types::LockHash;
use minicbor::{Decode, Encode};

use super::named::Named;

/// Role of this node.
#[derive(Clone, Debug, Encode, Decode)]
pub(super) enum Side {
    /// The node sent the invitations.
    #[n(0)]
    Organizer(#[n(0)] Box<Organizer>),
    /// The node accepted an invitation.
    #[n(1)]
    Participant(#[n(0)] Box<Participant>),
    /// A definition from another source names the node, or will name it.
    #[n(2)]
    Named(#[n(0)] Box<Named>),
}

impl Side {
    /// Terms of the invitations, if there are any.
    pub(super) fn terms(&self) -> Option<&ClusterTerms> {
        match self {
            Self::Organizer(organizer) => Some(organizer.terms()),
            Self::Participant(participant) => Some(&participant.invite().terms),
            Self::Named(_) => None,
        }
    }

    /// Lock hash of the cluster that the lobby changes. `None`: a new cluster.
    pub(super) fn changed(&self) -> Option<LockHash> {
        match self {
            Self::Organizer(organizer) => organizer.changed(),
            Self::Participant(participant) => participant.invite().change(),
            Self::Named(_) => None,
        }
    }
}

/// Saved state of a lobby.
#[derive(Clone, Debug, Encode, Decode)]
#[cbor(map)]
pub(super) struct Kept {
    #[n(0)]
    pub(super) side: Side,
    #[n(1)]
    pub(super) listen: Vec<String>,
    /// Addresses at which other operators reach this node.
    #[n(2)]
    pub(super) addresses: Vec<String>,
    #[n(3)]
    pub(super) nickname: String,
    /// Whether a key ceremony was running. The node then tries to resume it.
    #[n(4)]
    pub(super) in_ceremony: bool,
    /// Relays for connections in both directions.
    #[n(5)]
    pub(super) relays: Vec<String>,
    /// Set after a restart if the cluster was formed. Contains a remaining problem, or is empty.
    #[n(6)]
    pub(super) formed: Option<String>,
    /// Whether the node finds out its addresses by itself. Missing in files of earlier versions.
    #[n(7)]
    pub(super) automatic: Option<bool>,
    /// Whether all operators are in one home network, according to the owner.
    #[n(8)]
    pub(super) one_home: Option<bool>,
    /// Change of a cluster, while its ceremony runs.
    #[n(9)]
    pub(super) change: Option<ClusterChange>,
}

impl Kept {
    pub(super) fn write(&self, folder: &Path) -> std::io::Result<()> {
        let bytes = minicbor::to_vec(self).map_err(std::io::Error::other)?;
        StateFile::raw(folder, LOBBY).write_bytes(&bytes)
    }

    /// Finds the lobby of an earlier run and its folder. Prefers one without a formed cluster.
    pub(super) fn find(home: &Path) -> Option<(PathBuf, Self)> {
        let mut all = Self::all(home);
        all.sort_by_key(|(folder, _)| folder.join(LOCK).exists());
        all.into_iter().next()
    }

    /// Finds lobbies whose cluster was written but whose settings were not completed.
    pub(super) fn unsettled(home: &Path) -> Vec<(PathBuf, Self)> {
        let mut all = Self::all(home);
        all.retain(|(folder, kept)| folder.join(LOCK).exists() && kept.formed.is_none());
        all
    }

    fn all(home: &Path) -> Vec<(PathBuf, Self)> {
        let Ok(entries) = std::fs::read_dir(home.join(CLUSTERS)) else { return Vec::new() };
        let mut folders: Vec<PathBuf> = entries.flatten().map(|entry| entry.path()).collect();
        folders.sort();
        let read = |folder: PathBuf| {
            let bytes = StateFile::raw(&folder, LOBBY).read_bytes().transpose()?;
            match bytes.and_then(|bytes| minicbor::decode(&bytes).map_err(std::io::Error::other)) {
                Ok(kept) => Some((folder, kept)),
                Err(error) => {
                    tracing::warn!(folder = %folder.display(), %error, "cannot resume lobby");
                    None
                }
            }
        };
        folders.into_iter().filter_map(read).collect()
    }
}
