//! Tells the other operators about requests for the withdrawal address, and reads theirs.

use hearth_api::error::UiError;
use hearth_api::stake::{StakeAnnouncement, StakeKind};
use hearth_home::clock;
use hearth_obol::wire::stake_note::{NotedRequest, StakeNote};
use hearth_types::{OperatorIndex, ValidatorIndex};
use tokio::sync::watch;

use crate::peer_protocols::{OperatorNotes, PeerProtocolsHandle};

/// Numbers of the kinds in a note. Deposits have a note of their own, and anyone may top up.
const KINDS: [(u32, StakeKind); 4] =
    [(1, StakeKind::Compound), (2, StakeKind::Withdraw), (3, StakeKind::ForceExit), (4, StakeKind::Move)];

/// Notes about requests, in one cluster.
pub struct StakeNotes {
    pub(crate) peer_protocols: PeerProtocolsHandle,
    pub(crate) notes: watch::Receiver<OperatorNotes>,
}

impl StakeNotes {
    /// Replaces the requests of this operator. Sends nothing if they are the same.
    pub async fn announce(&self, requests: &[StakeAnnouncement]) -> Result<(), UiError> {
        let noted = |request: &StakeAnnouncement| {
            let (kind, _) = KINDS.into_iter().find(|(_, kind)| *kind == request.kind)?;
            Some(NotedRequest { validator: request.validator.get(), kind, detail: request.detail })
        };
        let note = StakeNote { requests: requests.iter().filter_map(noted).collect() };
        self.peer_protocols.disclose(note.note(clock::now())).await
    }

    /// Requests of all operators, with their numbers.
    pub fn announced(&self) -> Vec<(u8, StakeAnnouncement)> {
        let read = |(author, request): &(OperatorIndex, NotedRequest)| {
            let (_, kind) = KINDS.into_iter().find(|(number, _)| *number == request.kind)?;
            let validator = ValidatorIndex::new(request.validator);
            Some((author.share().get(), StakeAnnouncement { validator, kind, detail: request.detail }))
        };
        self.notes.borrow().stake.iter().filter_map(read).collect()
    }
}
