//! The user's steps in a handover: the share key, the offer, and accepting it. Also destroys splits.

use std::collections::BTreeMap;

use hearth_api::error::UiError;
use hearth_api::xmss_splits::{DealtSplit, MAX_OFFERED_SPLITS, SplitAction, SplitsView};
use hearth_home::clock;
use hearth_obol::wire::splits::{MAX_OFFERED, OfferedSplit, Parcel, SplitRequest};
use hearth_signer::splits::SplitRefusal;
use hearth_signer_process::{AcceptSplit, ForgetSplit, HexBytes, NewShareKey};
use hearth_text::text;
use hearth_types::{OperatorIndex, Root};
use hearth_xmss::split::Description;

use super::checks::add_used_leaves;
use super::own_offer::{OwnOffer, OwnSplit};
use super::state::Stored;
use super::tables::table_bytes;
use super::{Delivery, last_share};

const _: () = assert!(MAX_OFFERED_SPLITS == MAX_OFFERED, "an offer has to reach the peers");

/// About the size of the official deposit tool's VRF cache.
pub(super) const VRF_CACHE_BYTES: u64 = 3 << 20;

impl Delivery {
    pub async fn change(&self, action: SplitAction) -> Result<SplitsView, UiError> {
        match action {
            SplitAction::Start => self.start().await?,
            SplitAction::Cancel => self.cancel().await?,
            SplitAction::Offer { splits } => Box::pin(self.offer(splits)).await?,
            SplitAction::Accept { offer } => Box::pin(self.accept_offer(offer)).await?,
            SplitAction::Decline { offer } => self.update(|state| {
                let peers = state.offered_by(offer);
                state.declined.extend(peers.into_iter().map(|(peer, _)| (peer, offer)));
            }),
        }
        Ok(self.view())
    }

    async fn start(&self) -> Result<(), UiError> {
        self.check_operators()?;
        let _shares = self.shares_lock.lock().await;
        if self.state().recipient.is_none() {
            self.create_share_key().await?;
        }
        self.update(|state| state.asks_for_keys = true);
        Ok(())
    }

    async fn cancel(&self) -> Result<(), UiError> {
        let _shares = self.shares_lock.lock().await;
        let mut unshared = self.state().unshared_splits(&self.node.members);
        self.store_offer(OwnOffer::default()).await?;
        // A peer could still fetch its share until now.
        let fetched = std::mem::take(&mut self.state().fetched);
        unshared.retain(|split| !fetched.contains(split));

        self.destroy_share_key().await?;
        for split in unshared {
            self.destroy_share(split).await?;
        }
        Ok(())
    }

    /// The caller has locked the shares, as for the next four.
    pub(super) async fn create_share_key(&self) -> Result<(), UiError> {
        self.in_folder(|folder| last_share::remove(folder.0)).await?;
        let key = self.ask_signer(NewShareKey).await?.map_err(signer_refused)?;
        let recipient = key.recipient.clone();
        self.in_folder(move |folder| folder.store_share_key(&key)).await?;
        self.update(|state| state.recipient = Some(recipient));
        Ok(())
    }

    async fn destroy_share_key(&self) -> Result<(), UiError> {
        self.in_folder(|folder| folder.destroy_share_key()).await?;
        self.update(|state| {
            state.recipient = None;
            state.asks_for_keys = false;
        });
        self.in_folder(|folder| last_share::remove(folder.0)).await
    }

    /// Destroys the share key once it has opened all shares. A recording of them is then worthless.
    pub(super) async fn destroy_spent_key(&self) -> Result<(), UiError> {
        let last = self.in_folder(|folder| Ok(last_share::read(folder.0))).await?;
        let is_spent = last.is_some_and(|split| self.state().splits.contains_key(&split));
        if is_spent { self.destroy_share_key().await } else { Ok(()) }
    }

    /// Accepts this node's own shares of the stored offer, if that's still to do.
    pub(super) async fn finish_offer(&self) -> Result<(), UiError> {
        let mut offer = self.state().offer.clone();
        let mut parcels = Vec::new();
        for parcel in offer.take_own_parcels() {
            parcels.push((parse(&parcel.description)?, parcel));
        }
        if parcels.is_empty() {
            return Ok(());
        }

        self.accept(parcels).await?;
        self.update(|state| state.asks_for_keys = false);
        self.store_offer(offer).await
    }

    pub(super) async fn store_offer(&self, offer: OwnOffer) -> Result<(), UiError> {
        let offer = self.in_folder(move |folder| offer.write(folder.0).map(|()| offer)).await?;
        self.update(|state| state.offer = offer);
        Ok(())
    }

    async fn offer(&self, splits: Vec<DealtSplit>) -> Result<(), UiError> {
        if splits.is_empty() || splits.len() > MAX_OFFERED {
            return Err(UiError::value_refused(text!("splits.count", limit = MAX_OFFERED)));
        }

        let members = &self.node.members;
        let mut offer = OwnOffer::default();
        for DealtSplit { description, shares } in splits {
            let parsed = parse(&description)?;
            if shares.len() != members.operators.len() {
                return Err(damaged());
            }

            let mut shares = Vec::from_iter(shares.into_iter().map(Some));
            let own_share = shares.get_mut(members.me.position()).and_then(Option::take);
            offer.0.push(((&parsed).into(), OwnSplit { description, shares, own_share }));
        }

        let _shares = self.shares_lock.lock().await;
        let offered = offer.summary();
        let holds_any = || offered.iter().any(|it| self.state().splits.contains_key(&it.split));
        let has_key = self.state().recipient.is_some();
        if !has_key && !holds_any() {
            return Err(no_share_key());
        }

        // The offer is stored first, because the owner deletes the shares of an accepted split.
        let previous = self.state().offer.clone();
        self.store_offer(offer).await?;
        let result = self.finish_offer().await;
        if result.is_err() && !holds_any() {
            self.store_offer(previous).await?;
        }
        self.peer_changed.notify_one();
        result
    }

    async fn accept_offer(&self, offer: Root) -> Result<(), UiError> {
        let mut result = Err(UiError::value_refused(text!("splits.unknownOffer")));
        let peers = self.state().offered_by(offer);
        for (peer, splits) in peers {
            result = self.accept_from(peer, &splits).await;
            if result.is_ok() {
                self.update(|state| state.declined.retain(|_, declined| *declined != offer));
                break;
            }
        }
        result
    }

    async fn accept_from(
        &self,
        peer: OperatorIndex,
        offer: &[OfferedSplit],
    ) -> Result<(), UiError> {
        let mut parcels = Vec::new();
        for offered in offer {
            if self.state().splits.contains_key(&offered.split) {
                continue;
            }

            let response = self.ask(peer, &SplitRequest::Parcel(offered.split)).await;
            let parcel = response.and_then(|bytes| serde_json::from_slice::<Parcel>(&bytes).ok());
            let parcel = parcel.ok_or_else(|| no_answer(peer))?;

            // This includes the hash that the user has confirmed.
            let description = parse(&parcel.description)?;
            if OfferedSplit::from(&description) != *offered {
                return Err(UiError::value_refused(text!("splits.notAsOffered")));
            }
            parcels.push((description, parcel));
        }

        let _shares = self.shares_lock.lock().await;
        self.accept(parcels).await
    }

    /// Checks all new splits, and only then hands them to the signer.
    async fn accept(&self, mut parcels: Vec<(Description, Parcel)>) -> Result<(), UiError> {
        parcels.retain(|(description, _)| !self.state().splits.contains_key(&description.sha256()));
        let Some(last) = parcels.last().map(|(description, _)| description.sha256()) else {
            return self.destroy_spent_key().await;
        };

        let used = self.in_folder(|folder| folder.used()).await?;
        let mut known = BTreeMap::new();
        let chain = self.chain().await?;
        let registrations = self.node.facts.registrations();
        let mut needed: u64 =
            self.state().splits.values().map(|stored| stored.transfer.missing_bytes()).sum();
        for (description, _) in &parcels {
            let context = description.context();
            let registered = registrations.of(context.validator).and_then(|it| it.registered);
            let known = known.entry(context.validator).or_insert_with(|| {
                let of_key = used.keys().get(&description.record().key);
                of_key.map(|it| it.used_leaf_ranges.clone()).unwrap_or_default()
            });
            let checked = self.node.members.check(description, chain, registered);
            checked.and_then(|()| add_used_leaves(known, description)).map_err(|reason| {
                let index = context.validator_index;
                UiError::value_refused(text!("splits.mismatch", index, reason))
            })?;
            needed += table_bytes(description) + VRF_CACHE_BYTES;
        }
        let room = self.on_tables(move |tables| tables.check_room(needed)).await;
        room.map_err(|error| UiError::value_refused(error.to_string()))?;

        let key = self.in_folder(|folder| folder.share_key()).await?;
        let key = key.ok_or_else(no_share_key)?;
        for (parsed, Parcel { description, share }) in parcels {
            let encrypted_share = HexBytes(hex::decode(share).map_err(|_| damaged())?);
            let request = AcceptSplit { key: key.clone(), description, encrypted_share };
            let stored = self.ask_signer(request).await?.map_err(signer_refused)?;
            self.in_folder(move |folder| last_share::write(folder.0, last)).await?;
            self.in_folder(move |folder| folder.store(&stored)).await?;

            let split = parsed.sha256();
            tracing::info!(%split, validator = %parsed.context().validator_index, "accepted a split");
            self.update(|state| state.splits.insert(split, Stored::new(parsed, clock::now())));
            self.has_table_work.notify_one();
        }

        self.destroy_spent_key().await
    }

    /// Destroys this node's share of a split, and deletes its table. Its leaves stay used.
    pub(crate) async fn destroy(&self, split: Root) -> Result<(), UiError> {
        let _shares = self.shares_lock.lock().await;
        self.destroy_share(split).await
    }

    /// The caller has locked the shares.
    async fn destroy_share(&self, split: Root) -> Result<(), UiError> {
        if self.state().offer.summary().iter().any(|offered| offered.split == split) {
            self.store_offer(OwnOffer::default()).await?;
        }

        self.in_folder(move |folder| folder.destroy(split)).await?;
        self.update(|state| state.splits.remove(&split));
        self.delete_other_tables().await;

        match self.ask_signer(ForgetSplit(split)).await? {
            Ok(()) | Err(SplitRefusal::UnknownSplit) => Ok(()),
            Err(refusal) => Err(signer_refused(refusal)),
        }
    }
}

fn parse(description: &str) -> Result<Description, UiError> {
    Description::parse(description.as_bytes()).map_err(|_| damaged())
}

fn damaged() -> UiError {
    UiError::value_refused(text!("splits.damaged"))
}

fn no_share_key() -> UiError {
    UiError::value_refused(text!("splits.noShareKey"))
}

fn signer_refused(reason: SplitRefusal) -> UiError {
    UiError::value_refused(text!("splits.signerRefused", reason))
}

pub(super) fn no_answer(peer: OperatorIndex) -> UiError {
    UiError::value_refused(text!("splits.noAnswer", operator = peer.share()))
}
