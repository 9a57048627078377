//! Picks up after a restart: reopens the lobby that was saved on disk, and finishes setting up
//! clusters whose key ceremony had already written their files.

use std::path::{Path, PathBuf};

use hearth_api::error::UiError;
use hearth_api::forming::FormedCluster;
use hearth_cluster::read_bounded;
use hearth_crypto::k1::NodeKey;
use hearth_home::folder::LOCK;
use hearth_obol::cluster::{Lock, cluster_words};
use hearth_signer::identity;
use hearth_text::text;

use super::super::dkg_task::write_cluster_settings;
use super::super::input::LocalNode;
use super::super::kept::{Side, StoredLobby};
use super::super::{LobbyResources, show};
use super::Lobby;
use crate::ceremony::{JOURNAL, remove_journal};

impl Lobby {
    /// Resumes the saved lobby, if there is one.
    pub(in super::super) async fn resume(resources: &LobbyResources) -> Option<Self> {
        let (folder, kept) = StoredLobby::find(&resources.home)?;
        if kept.side.changed_cluster().is_some() {
            return Box::pin(Self::resume_change(resources, folder, kept)).await;
        }

        let in_ceremony = kept.in_ceremony;
        let formed = kept.formed.clone();
        let mut lobby = Self::from_stored(resources, folder, kept)?;

        // The cluster is complete, and the lobby only remains to show the result.
        if let Some(warning) = formed {
            lobby.formed = Some(read_formed_cluster(&lobby.folder)?);
            lobby.problem = if warning.is_empty() { None } else { Some(warning) };
            return Some(lobby);
        }

        match &mut lobby.side {
            Side::Organizer(organizer) => organizer.migrate(),
            Side::Participant(participant) => participant.migrate(),
            Side::External(_) => {}
        }

        if in_ceremony {
            lobby.start_ceremony(lobby.last_ceremony, resources).await;
        }
        lobby.poll(resources).await;
        Some(lobby)
    }

    /// Finishes setting up clusters whose files were already written when the node stopped during
    /// the ceremony. Their settings need the listen and peer addresses before they can start.
    pub(in super::super) async fn finish_interrupted_setups(resources: &LobbyResources) {
        Box::pin(Self::complete_interrupted_change(resources)).await;

        for (folder, kept) in StoredLobby::find_unfinished(&resources.home) {
            let interrupted = folder.join(JOURNAL).exists();
            let mut warning =
                if interrupted { text!("ceremony.interrupted") } else { String::new() };

            if let Some(lobby) = Self::from_stored(resources, folder.clone(), kept.clone()) {
                let settled = write_cluster_settings(
                    resources,
                    &folder,
                    &lobby.local,
                    lobby.peer_addresses(),
                )
                .await;
                if let Err(error) = settled {
                    warning = unsaved_settings_warning(error);
                }
                lobby.store_announcement();
            }

            if let Err(error) = (StoredLobby { formed: Some(warning), ..kept }).write(&folder) {
                tracing::warn!(%error, "cannot save lobby state");
            }
            if let Err(error) = remove_journal(&folder) {
                tracing::warn!(%error, "cannot remove the ceremony journal");
            }
        }
    }

    /// Rebuilds a saved lobby with the node key in its folder.
    pub(super) fn from_stored(
        resources: &LobbyResources,
        folder: PathBuf,
        kept: StoredLobby,
    ) -> Option<Self> {
        let key = identity::load(&folder.join(identity::FILE_NAME));
        let key =
            key.map_err(|error| tracing::warn!(%error, "cannot load node key of lobby")).ok()?;
        Self::with_key(resources, folder, kept, key)
    }

    /// Rebuilds a saved lobby with the given node key.
    pub(super) fn with_key(
        resources: &LobbyResources,
        folder: PathBuf,
        kept: StoredLobby,
        key: NodeKey,
    ) -> Option<Self> {
        let StoredLobby { side, listen, addresses, nickname, relays, automatic, one_home, .. } =
            kept;
        // Earlier versions didn't save this flag. Their invitations already contain the saved
        // addresses, so those must stay as they are.
        let automatic = automatic.unwrap_or_default();
        let one_home = one_home.unwrap_or_default();
        let local = LocalNode {
            nickname,
            listen,
            chooses_port: false,
            addresses,
            relays,
            automatic,
            one_home,
        };

        let side = match side {
            Side::External(named) => Side::External(Box::new(named.with_parsed_definition())),
            side => side,
        };
        Self::new(resources, folder, (key, side, local))
    }
}

/// Builds the warning for a cluster that was formed, but whose peer addresses couldn't be saved.
pub(super) fn unsaved_settings_warning(error: UiError) -> String {
    let why = error.details.unwrap_or(error.message);
    text!("ceremony.unsettled", why)
}

/// Reads the cluster from the lock in a folder. The lock is verified when the cluster starts.
fn read_formed_cluster(folder: &Path) -> Option<FormedCluster> {
    let lock = Lock::from_json(&read_bounded(&folder.join(LOCK)).ok()?).ok()?;
    let cluster = lock.compute_lock_hash().ok()?;
    let validators =
        lock.validators.iter().map(|validator| show::hex(&validator.public_key)).collect();
    let words = cluster_words(&cluster).map(str::to_owned).to_vec();
    Some(FormedCluster { cluster, words, validators, restart_needed: false })
}
