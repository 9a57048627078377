//! Installed clients, and each change of them. Pure.
//!
//! Nothing is deleted here. A change makes a path unused, and the manager deletes it once no client runs with it.

mod launch;
#[cfg(test)]
pub(crate) mod tests;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use hearth_api::clients::ClientLayer;
use hearth_update::{Download, Version};
use serde::{Deserialize, Serialize};

use crate::DAY_MS;
use crate::catalogue::Network;
use crate::checkpoint::{Checkpoint, CheckpointStage};
use crate::keeper::TRIAL;
use crate::package::Package;
use crate::piece::KEYS;
pub(crate) use crate::piece::{DOWNLOADS, Piece};
use crate::ports::Ports;
use crate::turn::FirstSeen;

/// Folders and files in the folder of the clients.
pub(crate) const DATA: &str = "data";
pub(crate) const NETWORK: &str = "network";
pub(crate) const LOGS: &str = "logs";
pub(crate) const JWT: &str = "jwt.hex";
/// Time for which a replaced program, and the data of a replaced consensus client, stay on the disk.
const KEPT_MS: u64 = DAY_MS;

/// The clients of a node.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub(crate) struct Setup {
    pub(crate) folder: PathBuf,
    pub(crate) network: Network,
    pub(crate) short_history: bool,
    pub(crate) ports: Ports,
    pub(crate) wanted: Wanted,
    execution: Installed,
    consensus: Installed,
    kept: Option<KeptData>,
    pub(crate) checkpoint: Checkpoint,
    pub(crate) fee_recipient: Option<String>,
    /// Clients whose addresses the settings of the node have received.
    pub(crate) announced: BTreeSet<ClientLayer>,
    /// Paths in the folder that Hearth has created, or is about to.
    pub(crate) created: BTreeSet<PathBuf>,
    /// Data folders so far. No name is used twice.
    folders: u32,
}

/// State that the owner wants.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Wanted {
    Running,
    Stopped,
    Removed,
}

/// One client.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub(crate) struct Installed {
    pub(crate) package: Package,
    /// Its data folder, relative to the folder of the clients.
    pub(crate) data: PathBuf,
    /// Package that replaces it after its download.
    pub(crate) next: Option<Next>,
    /// Version that it has replaced within a day.
    pub(crate) former: Option<Former>,
    /// Version that kept exiting.
    pub(crate) failed: Option<Version>,
    /// Start of another operator's trial.
    pub(crate) tried: Option<FirstSeen>,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub(crate) struct Next {
    pub(crate) package: Package,
    /// Whether it waits for the other operators. Otherwise the owner has asked for it.
    pub(crate) in_turn: bool,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub(crate) struct Former {
    package: Package,
    until_ms: u64,
}

/// Data of a replaced consensus client.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
struct KeptData {
    client: String,
    data: PathBuf,
    until_ms: u64,
}

pub(crate) fn pieces_of(package: &Package) -> impl Iterator<Item = Piece> {
    package.programs().filter_map(Piece::of)
}

impl Setup {
    /// `provider`: a random number, which selects the first checkpoint provider.
    pub(crate) fn new(
        folder: PathBuf,
        network: Network,
        packages: [Package; 2],
        short_history: bool,
        ports: Ports,
        provider: u16,
    ) -> Self {
        let [execution, consensus] = packages.map(|package| {
            let data = PathBuf::new();
            Installed { package, data, next: None, former: None, failed: None, tried: None }
        });
        let mut setup = Self {
            folder,
            network,
            short_history,
            ports,
            wanted: Wanted::Running,
            execution,
            consensus,
            kept: None,
            checkpoint: Checkpoint::new(provider),
            fee_recipient: None,
            announced: BTreeSet::new(),
            created: BTreeSet::new(),
            folders: 0,
        };
        ClientLayer::ALL.into_iter().for_each(|layer| setup.resync(layer));
        setup
    }

    pub(crate) const fn client(&self, layer: ClientLayer) -> &Installed {
        match layer {
            ClientLayer::Execution => &self.execution,
            ClientLayer::Consensus => &self.consensus,
        }
    }

    pub(crate) const fn client_mut(&mut self, layer: ClientLayer) -> &mut Installed {
        match layer {
            ClientLayer::Execution => &mut self.execution,
            ClientLayer::Consensus => &mut self.consensus,
        }
    }

    /// Gives a client a new, empty data folder.
    pub(crate) fn resync(&mut self, layer: ClientLayer) {
        self.folders += 1;
        let name = format!("{}-{}", self.client(layer).package.name().to_lowercase(), self.folders);
        self.client_mut(layer).data = Path::new(DATA).join(name);
        if layer == ClientLayer::Consensus {
            self.checkpoint.begin_again();
        }
    }

    /// Replaces a client by its next package. Another client gets other data.
    pub(crate) fn replace(&mut self, layer: ClientLayer, now_ms: u64) {
        let client = self.client_mut(layer);
        let Some(Next { package, .. }) = client.next.take() else { return };
        let old = std::mem::replace(&mut client.package, package);
        let until_ms = now_ms.saturating_add(KEPT_MS);
        let name = client.package.name().to_owned();
        client.failed = None;
        client.tried = None;
        client.former = None;
        if old.name() == name {
            client.former = Some(Former { package: old, until_ms });
            return;
        }
        let kept = KeptData { client: old.name().to_owned(), data: client.data.clone(), until_ms };
        // Two execution clients do not fit on one disk.
        if layer == ClientLayer::Execution {
            return self.resync(layer);
        }
        let earlier = self.kept.take_if(|earlier| earlier.client == name);
        if self.checkpoint.stage == CheckpointStage::Confirmed {
            self.kept = Some(kept);
        }
        match earlier {
            Some(earlier) => {
                (self.consensus.data, self.checkpoint.stage) = (earlier.data, CheckpointStage::Checking)
            }
            None => self.resync(layer),
        }
    }

    /// Marks a version as failed while it is on trial. The one before returns if it can read the data.
    pub(crate) fn give_up(&mut self, layer: ClientLayer) {
        let client = self.client_mut(layer);
        let Some(version) = client.package.version().cloned() else { return };
        let recipe = &client.package.client.recipe;
        let Some(former) = &client.former else { return };
        let reads = former
            .package
            .version()
            .zip(recipe.oldest_reader.as_ref())
            .is_some_and(|(it, oldest)| it >= oldest);
        client.failed = Some(version);
        if let Some(former) = client.former.take_if(|_| reads) {
            client.package = former.package;
        }
    }

    /// Forgets replaced packages after their day.
    pub(crate) fn expire(&mut self, now_ms: u64) {
        self.kept.take_if(|kept| now_ms >= kept.until_ms);
        for layer in ClientLayer::ALL {
            self.client_mut(layer).former.take_if(|former| now_ms >= former.until_ms);
        }
    }

    /// Files without which the clients cannot start.
    pub(crate) fn needed(&self) -> Vec<Piece> {
        let file = |download: &Download| {
            let target = Path::new(NETWORK).join(&download.name);
            Piece { download: download.clone().into(), target, recipe: None }
        };
        let programs = ClientLayer::ALL.into_iter().flat_map(|layer| pieces_of(&self.client(layer).package));
        self.network.files.iter().map(file).chain(programs).collect()
    }

    /// These and the files of the next packages.
    pub(crate) fn pieces(&self) -> Vec<Piece> {
        let next = ClientLayer::ALL.into_iter().filter_map(|layer| self.client(layer).next.as_ref());
        self.needed().into_iter().chain(next.flat_map(|next| pieces_of(&next.package))).collect()
    }

    /// Paths that are in use.
    pub(crate) fn used(&self) -> BTreeSet<PathBuf> {
        if self.wanted == Wanted::Removed {
            return BTreeSet::new();
        }
        let mut used = BTreeSet::from([LOGS, JWT, KEYS, TRIAL].map(PathBuf::from));
        used.extend(self.pieces().into_iter().flat_map(|piece| [piece.workplace(), piece.target]));
        for Installed { data, former, .. } in [&self.execution, &self.consensus] {
            used.insert(data.clone());
            used.extend(former.iter().flat_map(|former| pieces_of(&former.package)).map(|piece| piece.target));
        }
        used.extend(self.kept.iter().map(|kept| kept.data.clone()));
        used
    }

    /// Paths that Hearth has created and no longer needs.
    pub(crate) fn unused(&self) -> Vec<PathBuf> {
        self.created.difference(&self.used()).cloned().collect()
    }
}
