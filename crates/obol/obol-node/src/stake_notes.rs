//! Tells the other operators about requests for the withdrawal address, and reads theirs.

use hearth_api::error::UiError;
use hearth_api::stake::StakeAnnouncement;
use hearth_home::clock;
use hearth_obol::wire::stake_note::{NotedRequest, StakeNote};
use tokio::sync::watch;

use crate::facts::{STAKE_KINDS, stake_announcement};
use crate::peer_protocols::{OperatorNotes, PeerProtocolsHandle};

/// Notes about requests, in one cluster.
pub struct StakeNotes {
    pub(crate) peer_protocols: PeerProtocolsHandle,
    pub(crate) notes: watch::Receiver<OperatorNotes>,
}

impl StakeNotes {
    /// Replaces the requests of this operator. Sends nothing if they are the same.
    pub async fn announce(&self, requests: &[StakeAnnouncement]) -> Result<(), UiError> {
        let noted = |request: &StakeAnnouncement| {
            let (kind, _) = STAKE_KINDS.into_iter().find(|(_, kind)| *kind == request.kind)?;
            Some(NotedRequest { validator: request.validator.get(), kind, detail: request.detail })
        };
        let note = StakeNote { requests: requests.iter().filter_map(noted).collect() };
        self.peer_protocols.disclose(note.note(clock::now())).await
    }

    /// Requests of all operators, with their numbers.
    pub fn announced(&self) -> Vec<(u8, StakeAnnouncement)> {
        self.notes.borrow().stake.iter().filter_map(stake_announcement).collect()
    }
}
