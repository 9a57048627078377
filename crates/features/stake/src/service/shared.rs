//! The commands and the regular poll of a shared stake: one validator that a cluster's operators
//! (the members) fund together through a Safe multisig. Its *plan* lists each member's wallet and
//! contribution.
//!
//! ```text
//! memory    loads the state, and stores and publishes each change to it
//! watch     reads the chain
//! prepare   checks and explains an action, and hands it to the member
//! change    applies a member's signatures, imported proposals and confirmations
//! exit      checks the Safe before an exit that isn't a proposal
//! ```

mod change;
mod exit;
mod memory;
mod prepare;
mod watch;

use std::collections::BTreeMap;
use std::sync::{Arc, MutexGuard, PoisonError};

use hearth_api::error::UiError;
use hearth_cluster::shared_sheet;
use hearth_runtime::run_blocking;
use hearth_types::{ClusterId, ValidatorPubkey};
use tokio::sync::{Mutex, Notify};

use super::{Clusters, Host, StakeService};
use crate::refusal::{Refusal, require};
use crate::shared::folder::StakeFolder;
use crate::shared::safe::SafeHistory;
use crate::shared::validator::ValidatorReader;

/// A cluster that may have a shared stake. That can change at any time: the owner can supply a lost
/// plan, and a peer can replace a damaged one.
struct SharedStakeHandle {
    id: ClusterId,
    folder: StakeFolder,
    /// The loaded state, or `None` until its files are opened. This lock is never held during a
    /// read of the Safe.
    memory: Arc<Mutex<Option<memory::LoadedSession>>>,
    /// Reads the validator. It has its own lock, because reading the deposit queue can take
    /// minutes.
    validator: Mutex<ValidatorReader>,
    /// Held during each read of the Safe, so that the results reach the state in order.
    reads: Mutex<watch::SafeReadCache>,
    /// The separate log scan that runs when a member asks to rescan the Safe. Lock it before
    /// `reads`.
    rescan: Mutex<SafeHistory>,
    /// Makes the regular poll run early.
    wake: Notify,
}

impl SharedStakeHandle {
    fn new(id: ClusterId, folder: StakeFolder) -> Arc<Self> {
        Arc::new(Self {
            id,
            folder,
            memory: Arc::default(),
            validator: Mutex::default(),
            reads: Mutex::default(),
            rescan: Mutex::default(),
            wake: Notify::new(),
        })
    }

    /// Whether the cluster has a shared stake. A loaded state counts too, in case the plan file and
    /// the state file have both been deleted.
    fn is_shared(&self) -> bool {
        if self.folder.is_shared() {
            return true;
        }
        match self.memory.try_lock() {
            Ok(memory) => memory.is_some(),
            // Someone is opening or using the state.
            Err(_) => true,
        }
    }
}

/// Every cluster folder that the node has registered, whether or not it has a shared stake.
#[derive(Default)]
pub(super) struct SharedStakes(std::sync::Mutex<BTreeMap<ClusterId, Arc<SharedStakeHandle>>>);

impl SharedStakes {
    fn all(&self) -> MutexGuard<'_, BTreeMap<ClusterId, Arc<SharedStakeHandle>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn get(&self, id: ClusterId) -> Option<Arc<SharedStakeHandle>> {
        self.all().get(&id).cloned()
    }

    /// Whether this cluster has a shared stake.
    pub(super) fn has(&self, id: ClusterId) -> bool {
        self.get(id).is_some_and(|shared| shared.is_shared())
    }
}

impl<H: Host> StakeService<H> {
    /// Registers a cluster's folder, without reading it. Call this before any command about the
    /// cluster.
    pub fn add_folder(&self, id: ClusterId, folder: StakeFolder) {
        let mut all = self.shared.all();
        if all.get(&id).is_none_or(|known| known.folder.path != folder.path) {
            all.insert(id, SharedStakeHandle::new(id, folder));
        }
    }

    /// If the cluster has a shared stake, returns the reason why its deposit files must not be
    /// handed out.
    pub fn withholds_files(&self, id: ClusterId) -> Option<String> {
        if !self.shared.has(id) {
            return None;
        }
        Some(Refusal::OnlyTheSafePays.to_string())
    }

    /// Refuses if this is the validator of a shared stake, which allows no top-up, compounding,
    /// partial withdrawal or consolidation.
    pub(super) fn require_unshared(
        &self,
        clusters: &Clusters,
        key: ValidatorPubkey,
    ) -> Result<(), Refusal> {
        let is_shared =
            clusters.for_validator(key).is_some_and(|details| self.shared.has(details.cluster));
        require(!is_shared, Refusal::NotForSharedStake)
    }

    /// The section about the Safe in a validator's emergency sheet, or `None` if it has no shared
    /// stake. Doesn't read the chain.
    pub(super) async fn safe_sheet(
        &self,
        clusters: &Clusters,
        key: ValidatorPubkey,
    ) -> Option<String> {
        let shared = self.shared.get(clusters.for_validator(key)?.cluster)?;
        if !shared.is_shared() {
            return None;
        }

        let folder = shared.folder.clone();
        Some(match run_blocking(move || folder.cluster()).await {
            Ok(cluster) => shared_sheet(&cluster.plan),
            Err(error) => format!("\n{}\n", error.remedy),
        })
    }

    /// Finds the cluster that a command is about: the `wanted` one, or else the only one that
    /// `fits`.
    ///
    /// If there is none, the clusters that this operator has left are tried, because a member who
    /// leaves keeps their share of the stake.
    async fn select_shared_stake(
        &self,
        wanted: Option<ClusterId>,
        fits: fn(&SharedStakeHandle) -> bool,
    ) -> Result<Arc<SharedStakeHandle>, UiError> {
        let is_meant = |shared: &Arc<SharedStakeHandle>| {
            wanted.is_none_or(|id| id == shared.id) && fits(shared)
        };
        let ids = match wanted {
            Some(id) => vec![id],
            None => self.host.facts().clusters.into_keys().collect(),
        };
        let mut found =
            Vec::from_iter(ids.into_iter().filter_map(|id| self.shared.get(id)).filter(is_meant));

        if found.is_empty() {
            for folder in self.host.left_folders() {
                let opened = folder.clone();
                let id = run_blocking(move || opened.cluster()).await?.id;
                self.add_folder(id, folder);
                found.extend(self.shared.get(id).filter(is_meant));
            }
        }

        require(found.len() < 2, Refusal::SeveralShared).map_err(change::refused)?;
        found.pop().ok_or_else(|| change::refused(Refusal::NotShared))
    }
}
