//! Everything that the delivery knows about this node and its peers. It has no I/O and no clock.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use hearth_api::xmss_splits::offer_hash;
use hearth_obol::wire::splits::{HeldStatus, MAX_HELD, OfferedSplit, SplitStatus};
use hearth_signer::splits::ShareRecipient;
use hearth_types::{OperatorIndex, Root, UnixMillis};
use hearth_xmss::split::Description;

use super::active::OpenTable;
use super::checks::Members;
use super::held::{HeldSplit, HeldSplits, SigningReport};
use super::own_offer::OwnOffer;
use super::pace::Pace;
use super::tables::table_bytes;
use super::transfer::{Phase, Problem, Transfer};

/// An accepted split.
pub(super) struct Stored {
    pub(super) description: Arc<Description>,
    pub(super) transfer: Transfer,
    /// Only in [`Phase::Checked`].
    pub(super) table: Option<Arc<OpenTable>>,
    pub(super) in_signer: InSigner,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) enum InSigner {
    /// The signer can't open the share.
    Missing,
    LacksTable,
    /// Why the signer didn't take the table.
    Refused(String),
    Ready,
}

impl Stored {
    pub(super) fn new(description: Description, now: UnixMillis) -> Self {
        Self {
            transfer: Transfer::new(table_bytes(&description), now),
            description: Arc::new(description),
            table: None,
            in_signer: InSigner::LacksTable,
        }
    }

    pub(super) fn doubt(&mut self) {
        self.transfer.doubt();
        self.table = None;
    }
}

#[derive(Default)]
pub(super) struct State {
    pub(super) splits: BTreeMap<Root, Stored>,
    /// The splits of our offer for which a peer has fetched its share, and which it may be accepting.
    pub(super) fetched: BTreeSet<Root>,
    /// Whether the folder had a split at startup that isn't among [`Self::splits`].
    pub(super) has_unreadable_split: bool,
    /// The public part of the stored share key.
    pub(super) recipient: Option<ShareRecipient>,
    pub(super) asks_for_keys: bool,
    pub(super) offer: OwnOffer,
    /// The last offer of each peer that the user has declined.
    pub(super) declined: BTreeMap<OperatorIndex, Root>,
    /// Each peer's latest status. It stays while that peer is offline.
    pub(super) peers: BTreeMap<OperatorIndex, SplitStatus>,
    /// What the signer has reported.
    pub(super) problems: Vec<String>,
    pub(super) signing: SigningReport,
    pub(super) pace: Pace,
}

pub(super) fn hash_of(offer: &[OfferedSplit]) -> Root {
    offer_hash(offer.iter().map(|offered| offered.split))
}

impl State {
    pub(super) fn status(&self) -> SplitStatus {
        let usable = self.splits.iter().filter(|(_, it)| it.in_signer != InSigner::Missing);
        let held = usable.take(MAX_HELD).map(|(split, stored)| HeldStatus {
            split: *split,
            table_percent: stored.transfer.percent(),
            cannot_store: matches!(stored.transfer.problem, Some(Problem::NotStored(_))),
        });
        SplitStatus {
            asks_for_keys: self.asks_for_keys,
            recipient: self.recipient.as_ref().map(|key| hex::encode(key.as_bytes())),
            offer: self.offer.announced(),
            declined: self.declined.values().copied().collect(),
            held: held.collect(),
        }
    }

    /// Whether any node has said something about splits. Other clusters exchange no messages.
    pub(super) fn is_in_use(&self) -> bool {
        !self.peers.is_empty() || self.status() != SplitStatus::default()
    }

    /// Stores a peer's status, without a key or an offer that could never be used.
    pub(super) fn receive(&mut self, peer: OperatorIndex, mut status: SplitStatus, of: &Members) {
        status.recipient.take_if(|key| {
            !hex::decode(key).is_ok_and(|bytes| ShareRecipient::from(bytes).is_valid())
        });

        let is_usable = |offered: &OfferedSplit| {
            of.validators.contains(&offered.validator) && offered.lifetime.leaves().is_ok()
        };
        if !status.offer.iter().all(is_usable) {
            status.offer.clear();
        }
        self.peers.insert(peer, status);
    }

    /// The splits in this node's offer that no other operator is known to have accepted.
    pub(super) fn unshared_splits(&self, of: &Members) -> Vec<Root> {
        let is_unshared = |split: &Root| {
            // The offer and the trials still show a peer that hasn't been heard since a restart.
            let lacks_it = |peer| {
                let held = self.peers.get(&peer).and_then(|status| status.holding(*split));
                held.is_none() && self.offer.parcel(*split, peer).is_some()
            };
            of.peers().all(lacks_it)
                && !self.fetched.contains(split)
                && !self.signing.signed.contains(split)
        };
        self.offer.summary().iter().map(|offered| offered.split).filter(is_unshared).collect()
    }

    pub(super) fn needs_key(&self) -> bool {
        self.recipient.is_none() && self.peers.values().any(|status| status.asks_for_keys)
    }

    pub(super) fn recipient_of(&self, operator: OperatorIndex, of: &Members) -> Option<Vec<u8>> {
        if operator == of.me {
            return Some(self.recipient.as_ref()?.as_bytes().to_vec());
        }
        hex::decode(self.peers.get(&operator)?.recipient.as_ref()?).ok()
    }

    /// Every operator's encryption key, unless one is missing.
    pub(super) fn recipients(&self, of: &Members) -> Option<Vec<Vec<u8>>> {
        of.all().map(|operator| self.recipient_of(operator, of)).collect()
    }

    /// The peers that make this offer. Anyone can copy one, so there may be several.
    pub(super) fn offered_by(&self, offer: Root) -> Vec<(OperatorIndex, Vec<OfferedSplit>)> {
        let mut found = Vec::new();
        for (peer, status) in &self.peers {
            if !status.offer.is_empty() && hash_of(&status.offer) == offer {
                found.push((*peer, status.offer.clone()));
            }
        }
        found
    }

    /// The peers that say that they have a split's checked files.
    pub(super) fn holders(&self, split: Root, of: &Members) -> Vec<OperatorIndex> {
        let has_table = |peer: &OperatorIndex| {
            let held = self.peers.get(peer).and_then(|status| status.holding(split));
            held.is_some_and(|held| held.table_percent >= 100)
        };
        of.peers().filter(has_table).collect()
    }

    pub(super) fn first_in(&self, phase: Phase) -> Option<Arc<Description>> {
        let found = self.splits.values().find(|stored| stored.transfer.phase() == phase)?;
        Some(Arc::clone(&found.description))
    }

    pub(super) fn held(&self, me: OperatorIndex) -> HeldSplits {
        let mut held = HeldSplits::new();
        for (split, stored) in &self.splits {
            let peers = self.peers.iter().filter(|(_, status)| status.holding(*split).is_some());
            let accepted_by = BTreeSet::from_iter(peers.map(|(peer, _)| *peer).chain([me]));
            let description = Arc::clone(&stored.description);
            let table =
                if stored.in_signer == InSigner::Ready { stored.table.clone() } else { None };
            held.insert(*split, HeldSplit { description, table, accepted_by });
        }
        held
    }
}
