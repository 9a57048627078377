//! The *setup*: the record of which clients are installed, and every change to it. Does no I/O.
//!
//! Nothing is deleted here. A change makes a path unused, and the manager deletes it once no client
//! runs with it.
//!
//! A *package* is the set of binaries that one client needs, and a *piece* is one download. A
//! replacement goes through these stages:
//!
//! 1. It waits in [`Installed::next`] for its download and its *test start*, a run with `--help`.
//! 2. It's installed. After a switch, resync or change of options, the old client is kept as the
//!    [`Installed::fallback`] until the new one has started.
//! 3. After an update, the old version is kept as [`Installed::former`] for a day.

mod fallback;
mod folders;
mod launch;
mod news;
mod test_start;
#[cfg(test)]
pub(crate) mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use hearth_api::clients::ClientLayer;
use hearth_types::DAY_MS;
use hearth_update::{Download, Version};
use serde::{Deserialize, Serialize};

use crate::catalogue::Network;
use crate::checkpoint::{Checkpoint, CheckpointStage};
use crate::keeper::TRIAL;
pub(crate) use crate::log::LOGS;
use crate::options::OwnOptions;
use crate::package::Package;
use crate::piece::KEYS;
pub(crate) use crate::piece::{DOWNLOADS, Piece};
use crate::ports::Ports;
use crate::turn::FirstSeen;
pub(crate) use crate::volume::DATA;
use fallback::Fallback;
pub(crate) use folders::OwnFolder;
pub(crate) use news::{ASKING_MS, News};
pub(crate) use test_start::TestStart;

/// The clients' home directories, inside Hearth's own folder for the clients.
pub(crate) const HOMES: &str = "homes";
/// The files that describe a private network, in the same folder.
pub(crate) const NETWORK: &str = "network";
/// The Engine API secret, in the same folder.
pub(crate) const JWT: &str = "jwt.hex";
/// How long a replaced binary, and the data of a replaced consensus client, stay on disk.
const KEPT_MS: u64 = DAY_MS;

/// The clients of a node.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub(crate) struct Setup {
    /// Folder for the databases.
    pub(crate) folder: PathBuf,
    /// Hearth's own folder, for everything but the databases. `None` in an installation from an
    /// earlier Hearth version, which kept everything next to the databases.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) own: Option<OwnFolder>,
    pub(crate) network: Network,
    /// Whether the clients prune old history to save disk space.
    pub(crate) short_history: bool,
    pub(crate) ports: Ports,
    pub(crate) wanted: Wanted,
    execution: Box<Installed>,
    consensus: Box<Installed>,
    kept: Option<KeptData>,
    /// The progress of the consensus client's checkpoint sync.
    pub(crate) checkpoint: Checkpoint,
    pub(crate) fee_recipient: Option<String>,
    /// The clients whose URLs have been added to the node's settings.
    pub(crate) announced: BTreeSet<ClientLayer>,
    /// The relative paths that Hearth has created, or is about to. [`Self::path_of`] resolves them.
    pub(crate) created: BTreeSet<PathBuf>,
    /// The clients that have failed their first start on this computer, each with the best
    /// alternative if there is one.
    #[serde(default)]
    pub(crate) unfit: BTreeMap<String, Option<String>>,
    /// Whether the owner has asked for the event logs that SSV Network needs.
    #[serde(default)]
    pub(crate) for_ssv: Option<bool>,
    /// How many data folders have been named so far. It numbers them, so that no name is used
    /// twice.
    folders: u32,
}

/// The state that the owner wants the clients to be in.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Wanted {
    Running,
    Stopped,
    Removed,
}

/// One installed client, with its pending and previous versions.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub(crate) struct Installed {
    pub(crate) package: Package,
    /// The client's data folder, relative to [`Setup::folder`].
    pub(crate) data: PathBuf,
    /// The replacement that's waiting for its download, its test start or its turn.
    pub(crate) next: Option<Next>,
    /// The previous version. It's kept for a day, or for as long as the current one is marked as
    /// failed.
    pub(crate) former: Option<Former>,
    /// The client that this one replaced. It's kept until this one has started successfully.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) fallback: Option<Box<Fallback>>,
    /// Version that kept exiting.
    pub(crate) failed: Option<Version>,
    /// When another operator was first seen trying out the next version.
    pub(crate) tried: Option<FirstSeen>,
    /// The result of this package's test start.
    #[serde(default = "TestStart::passed")]
    pub(crate) test: TestStart,
    #[serde(default)]
    pub(crate) options: OwnOptions,
    /// What's known about newer versions.
    #[serde(default)]
    pub(crate) news: News,
}

impl Installed {
    /// Builds a replacement that the owner wants right away, outside a rolling update. The owner's
    /// options carry over if it's the same client.
    pub(crate) fn successor(&self, package: Package) -> Next {
        let options = if package.name() == self.package.name() {
            self.options.clone()
        } else {
            OwnOptions::default()
        };
        Next {
            package,
            in_turn: false,
            is_approved: true,
            test: TestStart::Due,
            options,
            resyncs: false,
            short_history: None,
        }
    }

    /// The client and its fallback.
    pub(crate) fn with_fallback(&self) -> impl Iterator<Item = &Self> {
        std::iter::once(self).chain(self.fallback.as_ref().map(|fallback| &fallback.client))
    }

    /// The previous version to roll back to, if the installed one is marked as failed.
    pub(crate) fn way_back(&self) -> Option<&Package> {
        let has_failed = self.failed.is_some() && self.failed.as_ref() == self.package.version();
        let former = self.former.as_ref()?;
        has_failed.then_some(&former.package)
    }
}

/// A planned replacement of a client: another client, another version, or other options.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub(crate) struct Next {
    pub(crate) package: Package,
    /// Whether it waits for this operator's turn in the cluster's rolling update. Otherwise the
    /// owner wants it right away.
    pub(crate) in_turn: bool,
    /// Whether the owner has approved it. Otherwise it's an automatic update from a catalogue.
    #[serde(default)]
    pub(crate) is_approved: bool,
    #[serde(default)]
    pub(crate) test: TestStart,
    #[serde(default)]
    pub(crate) options: OwnOptions,
    /// Whether to start with an empty database, although the client stays the same.
    #[serde(default)]
    pub(crate) resyncs: bool,
    /// The new [`Setup::short_history`], when switching to another execution client.
    pub(crate) short_history: Option<bool>,
}

impl Next {
    /// Whether the owner asked for this replacement, as opposed to an automatic update.
    pub(crate) const fn is_of_owner(&self) -> bool {
        self.is_approved || !self.in_turn
    }
}

/// The previous version of a client, which is kept for a rollback.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub(crate) struct Former {
    pub(crate) package: Package,
    #[serde(default)]
    pub(crate) options: OwnOptions,
    until_ms: u64,
}

/// The data of a replaced consensus client, which is reused if the owner switches back in time.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
struct KeptData {
    client: String,
    data: PathBuf,
    until_ms: u64,
}

/// The downloads that a package needs.
pub(crate) fn pieces_of(package: &Package) -> impl Iterator<Item = Piece> {
    package.programs().filter_map(Piece::from_program)
}

impl Setup {
    /// Creates the setup of a new installation. `provider` is a random number that selects the
    /// first checkpoint provider.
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
            Installed {
                package,
                data,
                next: None,
                former: None,
                fallback: None,
                failed: None,
                tried: None,
                test: TestStart::Due,
                options: OwnOptions::default(),
                news: News::default(),
            }
        });

        let mut setup = Self {
            folder,
            own: None,
            network,
            short_history,
            ports,
            wanted: Wanted::Running,
            execution: execution.into(),
            consensus: consensus.into(),
            kept: None,
            checkpoint: Checkpoint::new(provider),
            fee_recipient: None,
            announced: BTreeSet::new(),
            created: BTreeSet::new(),
            unfit: BTreeMap::new(),
            for_ssv: None,
            folders: 0,
        };

        // This gives each client its first data folder.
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
        let client = self.client_mut(layer);
        // A fallback that shares the old data goes with it.
        client.fallback.take_if(|fallback| fallback.client.data == client.data);
        client.data = Path::new(DATA).join(name);
        if layer == ClientLayer::Consensus {
            self.checkpoint.begin_again();
        }
    }

    /// Makes `next` the installed client. A new version keeps the data unless `next` asks for a
    /// resync, and a different client gets a different data folder.
    fn install(&mut self, layer: ClientLayer, next: Next, now_ms: u64) {
        let client = self.client_mut(layer);
        let has_failed = client.way_back().is_some();
        let old = std::mem::replace(&mut client.package, next.package);
        let options = std::mem::replace(&mut client.options, next.options);
        let has_run = std::mem::replace(&mut client.test, TestStart::Passed) == TestStart::Passed;

        // Drop the known newer version if it's no longer ahead of the installed one.
        let newest = client.news.newer.take();
        client.set_newest(newest, now_ms);
        client.tried = None;

        let until_ms = now_ms.saturating_add(KEPT_MS);
        let name = client.package.name().to_owned();

        if old.name() == name {
            let goes_back =
                client.package.version().zip(old.version()).is_some_and(|(new, old)| new < old);
            if goes_back {
                // `failed` stays set, because the other operators still need to hear about a failed
                // version.
                client.former = None;
                client.news.due_ms = 0;
                client.news.declined = client.news.declined.take().max(old.version().cloned());
            } else if old != client.package {
                client.failed = None;
                // A failed version is no use for a rollback, so keep the one before it instead.
                client.former = match client.former.take() {
                    Some(working) if has_failed => Some(Former { until_ms, ..working })
                        .filter(|it| it.package != client.package),
                    _ => has_run.then_some(Former { package: old, options, until_ms }),
                };
            }

            if next.resyncs {
                self.resync(layer);
            }
            return;
        }

        // From here on, this is a switch to a different client.
        client.failed = None;
        client.former = None;
        client.news = News::default();
        let kept = KeptData { client: old.name().to_owned(), data: client.data.clone(), until_ms };

        // The data of two execution clients doesn't fit on one disk, so the old data isn't kept.
        if layer == ClientLayer::Execution {
            self.short_history = next.short_history.unwrap_or(self.short_history);
            return self.resync(layer);
        }

        // Keep the old consensus client's data if its chain was confirmed. If the new client's own
        // data was kept earlier, reuse it, but confirm it again.
        let earlier = self.kept.take_if(|earlier| earlier.client == name);
        if self.checkpoint.stage == CheckpointStage::Confirmed {
            self.kept = Some(kept);
        }
        match earlier {
            Some(earlier) => {
                self.consensus.data = earlier.data;
                self.checkpoint.stage = CheckpointStage::Checking;
            }
            None => self.resync(layer),
        }
    }

    /// Marks the installed version as failed, if its predecessor is still being kept. Also rolls
    /// back to the predecessor, if that is known to be able to read the database.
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
            client.options = former.options;
        }
    }

    /// Forgets previous versions and kept data once [`KEPT_MS`] has passed. The predecessor of a
    /// failed version stays.
    pub(crate) fn expire(&mut self, now_ms: u64) {
        self.kept.take_if(|kept| now_ms >= kept.until_ms);
        for layer in ClientLayer::ALL {
            let client = self.client_mut(layer);
            let is_needed = client.way_back().is_some();
            client.former.take_if(|former| !is_needed && now_ms >= former.until_ms);
        }
    }

    /// The downloads without which the clients can't start.
    pub(crate) fn needed(&self) -> Vec<Piece> {
        let file = |download: &Download| {
            let target = Path::new(NETWORK).join(&download.name);
            Piece { download: download.clone().into(), target, recipe: None }
        };
        let programs =
            ClientLayer::ALL.into_iter().flat_map(|layer| pieces_of(&self.client(layer).package));
        self.network.files.iter().map(file).chain(programs).collect()
    }

    /// The [`Self::needed`] downloads, and those of the pending replacements.
    pub(crate) fn pieces(&self) -> Vec<Piece> {
        let next =
            ClientLayer::ALL.into_iter().filter_map(|layer| self.client(layer).next.as_ref());
        self.needed().into_iter().chain(next.flat_map(|next| pieces_of(&next.package))).collect()
    }

    /// The relative paths that are in use, and so must not be deleted.
    pub(crate) fn used(&self) -> BTreeSet<PathBuf> {
        if self.wanted == Wanted::Removed {
            return BTreeSet::new();
        }

        let mut used = BTreeSet::from([LOGS, JWT, KEYS, TRIAL].map(PathBuf::from));
        used.extend(self.pieces().into_iter().flat_map(|piece| [piece.workplace(), piece.target]));

        let clients = self.execution.with_fallback().chain(self.consensus.with_fallback());
        for Installed { package, data, former, .. } in clients {
            used.extend(pieces_of(package).map(|piece| piece.target));
            used.insert(data.clone());
            used.extend(
                former
                    .iter()
                    .flat_map(|former| pieces_of(&former.package))
                    .map(|piece| piece.target),
            );
        }
        used.extend(self.kept.iter().map(|kept| kept.data.clone()));

        if self.own.is_some() {
            used.extend(Vec::from_iter(used.iter().filter_map(|path| folders::home_for(path))));
        }
        used
    }

    /// Paths that Hearth has created and no longer needs.
    pub(crate) fn unused(&self) -> Vec<PathBuf> {
        self.created.difference(&self.used()).cloned().collect()
    }
}
