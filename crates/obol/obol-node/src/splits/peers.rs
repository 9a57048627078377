//! Exchanges statuses with the peers, and answers their requests.

use std::time::Duration;

use hearth_api::error::UiError;
use hearth_api::xmss_splits::{FilePosition, SplitFile};
use hearth_home::clock;
use hearth_obol::wire::splits::{PIECE_BYTES, SplitRequest, SplitStatus, encode, encode_piece};
use hearth_types::{OperatorIndex, Root, XmssPubkey};
use hearth_xmss::UsedLeaves;
use tokio::sync::Notify;
use tokio::time::{sleep, timeout};

use super::Delivery;
use super::transfer::Phase;

const MIN_STATUS_INTERVAL: Duration = Duration::from_millis(250);
const STATUS_INTERVAL: Duration = Duration::from_mins(1);
const RETRY_INTERVAL: Duration = Duration::from_secs(10);

impl Delivery {
    pub(crate) fn on_connected(&self, peer: OperatorIndex) {
        if let Some(wake) = self.must_inform.get(&peer) {
            wake.notify_one();
        }
    }

    /// Returns the response to a peer's request, or `None` if there is none for now.
    pub(crate) async fn answer(&self, from: OperatorIndex, request: &[u8]) -> Option<Vec<u8>> {
        let members = &self.node.members;
        if !members.peers().any(|peer| peer == from) {
            return None;
        }

        match SplitRequest::decode(request, members.id)? {
            SplitRequest::Status(status) => Some(encode(&self.receive(from, status))),
            SplitRequest::UsedLeaves(keys) => Some(encode(&self.used_leaves(keys).await.ok()?)),
            SplitRequest::Parcel(split) => {
                let mut state = self.state();
                let parcel = encode(&state.offer.parcel(split, from)?);
                state.fetched.insert(split);
                Some(parcel)
            }
            SplitRequest::VrfCache { split, offset } => {
                self.serve(from, split, FilePosition { file: SplitFile::VrfCache, offset }).await
            }
            SplitRequest::Table { split, offset } => {
                self.serve(from, split, FilePosition { file: SplitFile::Table, offset }).await
            }
        }
    }

    async fn serve(&self, peer: OperatorIndex, split: Root, at: FilePosition) -> Option<Vec<u8>> {
        let phase = self.state().splits.get(&split)?.transfer.phase();
        if phase != Phase::Checked || !self.state().pace.admit(peer, &self.node.spec, clock::now())
        {
            return None;
        }
        let piece = self.on_tables(move |tables| tables.read(split, at, PIECE_BYTES)).await;
        Some(encode_piece(&piece.ok()?))
    }

    pub(super) fn may_transfer(&self) -> bool {
        self.state().pace.allows(&self.node.spec, clock::now())
    }

    /// The leaves of each key that this node knows to be used.
    pub(super) async fn used_leaves(
        &self,
        keys: Vec<XmssPubkey>,
    ) -> Result<Vec<UsedLeaves>, UiError> {
        let used = self.in_folder(|folder| folder.used()).await?;
        let of = |key| used.keys().get(key).map(|it| it.used_leaf_ranges.clone());
        Ok(keys.iter().map(|key| of(key).unwrap_or_default()).collect())
    }

    pub(super) async fn ask(&self, peer: OperatorIndex, request: &SplitRequest) -> Option<Vec<u8>> {
        (self.node.ask_peer)(peer, request.encode(self.node.members.id)).await
    }

    /// Stores a peer's status, and returns ours.
    fn receive(&self, peer: OperatorIndex, status: SplitStatus) -> SplitStatus {
        let own = self.update(|state| {
            state.receive(peer, status, &self.node.members);
            state.status()
        });
        self.peer_changed.notify_one();
        self.has_table_work.notify_one();
        own
    }

    /// Returns `None` if the peer hasn't answered.
    pub(super) async fn exchange_status(&self, peer: OperatorIndex) -> Option<()> {
        let request = SplitRequest::Status(self.state().status());
        self.receive(peer, SplitStatus::decode(&self.ask(peer, &request).await?)?);
        Some(())
    }

    pub(super) async fn keep_informed(&self, peer: OperatorIndex, wake: &Notify) {
        loop {
            if !self.state().is_in_use() {
                wake.notified().await;
                continue;
            }

            let answer = self.exchange_status(peer).await;
            sleep(MIN_STATUS_INTERVAL).await;
            let interval = if answer.is_some() { STATUS_INTERVAL } else { RETRY_INTERVAL };
            let _timed_out = timeout(interval, wake.notified()).await;
        }
    }

    pub(super) async fn follow_peers(&self) {
        // A crash may have interrupted a handover.
        self.peer_changed.notify_one();
        loop {
            self.peer_changed.notified().await;
            if let Err(error) = self.act_on_statuses().await {
                let reason = error.details.unwrap_or(error.remedy);
                tracing::warn!(reason, "cannot take part in a handover of splits");
                sleep(STATUS_INTERVAL).await;
            }
        }
    }

    /// Creates a share key if a peer asks for one, and removes the shares that have arrived. Also
    /// finishes an interrupted handover.
    pub(super) async fn act_on_statuses(&self) -> Result<(), UiError> {
        let _shares = self.shares_lock.lock().await;
        self.destroy_spent_key().await?;
        if self.state().needs_key() {
            self.create_share_key().await?;
        }

        Box::pin(self.finish_offer()).await?;
        let offer = {
            let state = self.state();
            let mut offer = state.offer.clone();
            state.peers.iter().for_each(|(peer, status)| offer.drop_shares_of(*peer, status));
            if offer == state.offer {
                return Ok(());
            }
            offer
        };
        self.store_offer(offer).await
    }
}
