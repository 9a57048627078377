//! Messages that each operator has sent lately.

use std::collections::BTreeMap;

use hearth_qbft::MessageKind;
use hearth_types::{ChainSpec, Epoch, Root, Slot, UnixMillis};

use crate::address::{BUILDER_REQUEST, MAX_BUILDER_REQUESTS, MessageId, RunnerRole};
use crate::message::{Body, Judged, ValidationResult, VerifiedMessage, hash, ignore_if};
use crate::timing::EVENT_LIFE;
use crate::wire::{Encode, SignedSsvMessage};

/// Stands for the quorum of a decision, in place of an operator.
const QUORUM: u64 = 0;
/// Most sets of signers for the decision of one duty. With 13 operators there are over a thousand.
const MAX_DECISIONS: usize = 64;

/// Accepted messages, by their address, signer and slot.
#[derive(Debug, Default)]
pub(super) struct Sent {
    slots: BTreeMap<(MessageId, u64), BTreeMap<Slot, InSlot>>,
    swept: Epoch,
}

#[derive(Debug, Default)]
struct InSlot {
    round: u64,
    /// Messages of that round, and partial signatures.
    messages: Vec<Seen>,
}

#[derive(Clone, Copy, Debug)]
struct Seen {
    kind: Kind,
    /// Tells messages apart of whose kind there may be several.
    mark: u64,
    peer: u64,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum Kind {
    QbftMessage(MessageKind),
    Partials(u64),
}

/// Signer, kind and mark of a message.
fn describe(envelope: &SignedSsvMessage, body: &Body) -> (u64, Kind, u64) {
    let signer = envelope.signers.first().copied().unwrap_or(QUORUM);
    let short = |root: Root| root.as_bytes().first_chunk().copied().map_or(0, u64::from_le_bytes);
    match body {
        Body::Consensus(MessageKind::Decided, _) => {
            (QUORUM, Kind::QbftMessage(MessageKind::Decided), short(hash(&envelope.signers.as_ssz_bytes())))
        }
        Body::Consensus(kind, _) => (signer, Kind::QbftMessage(*kind), 0),
        Body::Partials(partials) => {
            let root = partials.items.first().map_or(0, |item| short(Root::new(*item.root.as_bytes())));
            (signer, Kind::Partials(partials.kind), root)
        }
    }
}

impl Sent {
    /// Refuses a second message of a kind, and one that goes back.
    pub(super) fn check(
        &self,
        peer: u64,
        envelope: &SignedSsvMessage,
        address: &MessageId,
        body: &Body,
    ) -> Judged {
        let (signer, kind, mark) = describe(envelope, body);
        let slot = body.slot();
        let Some(slots) = self.slots.get(&(*address, signer)) else { return Ok(()) };
        if let Some(known) = slots.get(&slot) {
            let round = match body {
                Body::Consensus(_, qbft_message) if signer != QUORUM => qbft_message.round,
                _ => known.round,
            };
            ignore_if(round < known.round, "earlier round")?;
            let mut same = known.messages.iter().filter(|seen| seen.kind == kind && round == known.round);
            let most = match (kind, address.role) {
                (Kind::QbftMessage(MessageKind::Decided), _) => MAX_DECISIONS,
                (Kind::Partials(BUILDER_REQUEST), _) => MAX_BUILDER_REQUESTS,
                (_, RunnerRole::Preferences) => 4,
                _ => 1,
            };
            if most > 1 {
                ignore_if(same.clone().count() >= most || same.any(|seen| seen.mark == mark), "repeated")?;
            } else if let Some(first) = same.next() {
                // Another peer cannot know of the first one, and must not suffer for a faulty signer.
                return Err(if first.peer == peer {
                    ValidationResult::Reject("second message")
                } else {
                    ValidationResult::Ignore("second message")
                });
            }
        }
        let overlaps = matches!(address.role, RunnerRole::Committee | RunnerRole::Preferences);
        ignore_if(!overlaps && slots.last_key_value().is_some_and(|(last, _)| *last > slot), "earlier slot")
    }

    /// Refuses a message for more slots of an epoch than its executor can have.
    pub(super) fn check_duties(
        &self,
        spec: &ChainSpec,
        envelope: &SignedSsvMessage,
        address: &MessageId,
        slot: Slot,
        most: impl FnOnce() -> usize,
    ) -> Judged {
        let slots = envelope.signers.first().and_then(|signer| self.slots.get(&(*address, *signer)));
        let Some(slots) = slots.filter(|slots| !slots.contains_key(&slot)) else { return Ok(()) };
        let duties = slots.keys().filter(|known| spec.epoch_of(**known) == spec.epoch_of(slot)).count();
        ignore_if(duties >= most(), "too many duties")
    }

    /// Stores an accepted message.
    pub(super) fn record(&mut self, spec: &ChainSpec, now: UnixMillis, peer: u64, message: &VerifiedMessage) {
        let epoch = spec.epoch_of(spec.slot_at(now).unwrap_or_default());
        let oldest = spec.first_slot(epoch).saturating_sub(spec.slots_per_epoch().max(EVENT_LIFE) + 3);
        if std::mem::replace(&mut self.swept, epoch) != epoch {
            self.slots.retain(|_, slots| {
                slots.retain(|slot, _| *slot >= oldest);
                !slots.is_empty()
            });
        }
        let (signer, kind, mark) = describe(&message.envelope, &message.body);
        let slot = message.body.slot();
        let slots = self.slots.entry((message.address, signer)).or_default();

        let known = slots.entry(slot).or_default();
        if let Body::Consensus(_, qbft_message) = &message.body
            && signer != QUORUM
            && qbft_message.round > known.round
        {
            known.round = qbft_message.round;
            known.messages.retain(|seen| matches!(seen.kind, Kind::Partials(_)));
        }
        known.messages.push(Seen { kind, mark, peer });
    }
}
