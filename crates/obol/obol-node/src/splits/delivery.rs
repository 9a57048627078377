//! The service that gets splits onto this node. It's the only writer of their files while the node
//! runs.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use futures::future::{BoxFuture, join_all};
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::xmss_splits::SplitsView;
use hearth_beacon::BeaconNodes;
use hearth_home::clock;
use hearth_monitor::status::{ClusterStatusSender, ViewPart};
use hearth_obol::wire::splits::SplitStatus;
use hearth_runtime::{WeakMailbox, run_blocking};
use hearth_signer::splits::SplitFolder;
use hearth_signer_process::Request;
use hearth_status::SplitFactsWatch;
use hearth_types::{ChainSpec, Network, OperatorIndex, UnixMillis};
use tokio::sync::{Mutex as AsyncMutex, Notify, OnceCell, watch};

use super::checks::Members;
use super::held::{HeldSplit, HeldSplits, SigningReport};
use super::own_offer::OwnOffer;
use super::show;
use super::state::{State, Stored};
use super::tables::{FreeSpace, Tables};
use crate::signing::SignerJob;

pub(crate) type SplitsHandle = Arc<Delivery>;

/// Sends a request to a peer, and returns its response if there is one.
pub(crate) type AskPeer =
    Box<dyn Fn(OperatorIndex, Vec<u8>) -> BoxFuture<'static, Option<Vec<u8>>> + Send + Sync>;

/// The parts of the node that the delivery uses.
pub(crate) struct DeliveryContext {
    /// The cluster's folder.
    pub(crate) folder: PathBuf,
    pub(crate) members: Members,
    pub(crate) public_network: Option<Network>,
    /// Whether the cluster is on the simulated chain of a practice run.
    pub(crate) is_practice: bool,
    pub(crate) spec: Arc<ChainSpec>,
    pub(crate) beacon: Arc<BeaconNodes>,
    pub(crate) facts: SplitFactsWatch,
    pub(crate) events: ClusterStatusSender,
    pub(crate) signer: WeakMailbox<SignerJob>,
    pub(crate) ask_peer: AskPeer,
    pub(crate) free_space: FreeSpace,
}

pub struct Delivery {
    pub(super) node: DeliveryContext,
    pub(super) tables: Tables,
    pub(super) chain_id: OnceCell<u64>,
    state: Mutex<State>,
    /// What the view and the peers were last given.
    published: Mutex<(Option<SplitsView>, SplitStatus)>,
    held: watch::Sender<HeldSplits>,
    /// Locked while shares, the share key or the offer change.
    pub(super) shares_lock: AsyncMutex<()>,
    /// Locked while tables change. Take it second.
    pub(super) tables_lock: AsyncMutex<()>,
    /// Each peer's signal that it should get our status.
    pub(super) must_inform: BTreeMap<OperatorIndex, Notify>,
    pub(super) peer_changed: Notify,
    pub(super) has_table_work: Notify,
}

impl Delivery {
    /// Reads the small files, so that the descriptions are available at once.
    pub(crate) fn open(node: DeliveryContext) -> SplitsHandle {
        let folder = SplitFolder(&node.folder).tables();
        let delivery = Self {
            tables: Tables { folder, free_space: node.free_space },
            chain_id: OnceCell::new_with(node.public_network.as_ref().map(|it| it.chain_id)),
            state: Mutex::new(read_state(&node.folder, clock::now())),
            published: Mutex::default(),
            held: watch::Sender::default(),
            shares_lock: AsyncMutex::default(),
            tables_lock: AsyncMutex::default(),
            must_inform: node.members.peers().map(|peer| (peer, Notify::new())).collect(),
            peer_changed: Notify::new(),
            has_table_work: Notify::new(),
            node,
        };
        delivery.update(|_| {});
        Arc::new(delivery)
    }

    /// Runs until it's dropped.
    pub(crate) async fn run(&self) {
        let informing = self.must_inform.iter().map(|(peer, wake)| self.keep_informed(*peer, wake));
        tokio::join!(
            join_all(informing),
            self.follow_peers(),
            self.follow_facts(),
            Box::pin(self.keep_tables())
        );
    }

    pub(crate) fn held(&self) -> watch::Receiver<HeldSplits> {
        self.held.subscribe()
    }

    pub(crate) fn report(&self, report: SigningReport) {
        self.update(|state| state.signing = report);
    }

    async fn follow_facts(&self) {
        let spec = &self.node.spec;
        let mut facts = self.node.facts.clone();
        while facts.changed().await {
            let current = spec.slot_at(clock::now()).unwrap_or_default();
            let slots = facts.next_blocks().into_iter().filter_map(|due| spec.slot_at(due));

            // This also compares the splits with the latest registrations.
            self.update(|state| slots.for_each(|slot| state.pace.add_proposal(slot, current)));
        }
    }

    /// Only for changes that nobody else has to learn about. See [`Self::update`].
    pub(super) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Changes the state, and passes the result on to the view, the peers and [`Self::held`].
    pub(super) fn update<T>(&self, change: impl FnOnce(&mut State) -> T) -> T {
        let DeliveryContext { members, spec, facts, events, .. } = &self.node;
        let mut state = self.state();
        let result = change(&mut state);

        let view = show::view(&state, members, spec, &facts.registrations());
        let (shown, told) = &mut *self.published.lock().unwrap_or_else(PoisonError::into_inner);
        if *shown != view {
            shown.clone_from(&view);
            events.show(ViewPart::Splits(view.map(Box::new)));
        }

        let status = state.status();
        if *told != status {
            *told = status;
            self.must_inform.values().for_each(Notify::notify_one);
        }

        let held = state.held(members.me);
        if !outline(&self.held.borrow()).eq(outline(&held)) {
            self.held.send_replace(held);
        }
        result
    }

    pub(super) fn view(&self) -> SplitsView {
        let published = self.published.lock().unwrap_or_else(PoisonError::into_inner);
        published.0.clone().unwrap_or_default()
    }

    pub(super) async fn ask_signer<R: Request + Send + 'static>(
        &self,
        request: R,
    ) -> Result<R::Reply, UiError>
    where
        R::Reply: Send + 'static,
    {
        let signer = &self.node.signer;
        signer.request(|reply| SignerJob::new(request, |answer| drop(reply.send(answer)))).await
    }

    /// Works on the cluster's folder, away from the threads that perform duties.
    pub(super) async fn in_folder<T: Send + 'static>(
        &self,
        work: impl FnOnce(SplitFolder<'_>) -> io::Result<T> + Send + 'static,
    ) -> Result<T, UiError> {
        let folder = self.node.folder.clone();
        let failed = |error| UiError::because(ErrorCode::Unwritable, error);
        run_blocking(move || work(SplitFolder(&folder)).map_err(failed)).await
    }

    /// The same, for the tables.
    pub(super) async fn on_tables<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Tables) -> io::Result<T> + Send + 'static,
    ) -> io::Result<T> {
        let tables = self.tables.clone();
        tokio::task::spawn_blocking(move || work(&tables)).await?
    }
}

/// The parts of the splits that can change.
fn outline(held: &HeldSplits) -> impl Iterator<Item = impl PartialEq> {
    held.iter().map(|(split, HeldSplit { table, accepted_by, .. })| {
        (*split, table.as_ref().map(Arc::as_ptr), accepted_by.clone())
    })
}

/// The signer reads the same splits, and reports those that can't be opened.
fn read_state(folder: &Path, now: UnixMillis) -> State {
    let mut state = State::default();
    for stored in SplitFolder(folder).splits().unwrap_or_else(|error| vec![Err(error)]) {
        match stored.ok().and_then(|stored| stored.description().ok()) {
            Some(found) => drop(state.splits.insert(found.sha256(), Stored::new(found, now))),
            None => state.has_unreadable_split = true,
        }
    }

    match SplitFolder(folder).share_key() {
        Ok(key) => state.recipient = key.map(|key| key.recipient),
        Err(error) => tracing::warn!(%error, "cannot read the encryption key for splits"),
    }
    match OwnOffer::read(folder) {
        Ok(offer) => state.offer = offer,
        Err(error) => tracing::warn!(%error, "cannot read the offered splits"),
    }
    state
}
