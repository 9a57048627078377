//! Passes the peers' requests for trial signatures to the task that looks after the splits, and
//! tells it when duties leave time for them.
//!
//! Source: hearth.md 17.

use hearth_obol::wire::trial::{TRIAL_FRAME_BYTES, TRIAL_PROTOCOL, TrialRequest};
use hearth_p2p::Reply;
use hearth_types::OperatorIndex;

use super::{Effect, NodeContext, PeerProtocol};
use crate::splits::{DutyLoad, TrialEvent, TrialLink};

/// Requests get no response until it has its link.
#[derive(Default)]
pub(crate) struct Trials(pub(crate) Option<TrialLink>);

impl Trials {
    pub(crate) fn set_load(&self, load: DutyLoad) {
        if let Some(link) = &self.0 {
            link.load.send_replace(load);
        }
    }

    /// Drops the event if the task is behind. Trials and votes are repeated anyway.
    fn pass_on(&self, event: TrialEvent) {
        if let Some(link) = &self.0 {
            drop(link.events.try_send(event));
        }
    }
}

impl PeerProtocol for Trials {
    fn protocol(&self) -> (&'static str, usize) {
        (TRIAL_PROTOCOL, TRIAL_FRAME_BYTES)
    }

    fn on_connected(&mut self, _: OperatorIndex, _: &NodeContext<'_>) {
        self.pass_on(TrialEvent::PeersChanged);
    }

    fn on_disconnected(&mut self, _: OperatorIndex) {
        self.pass_on(TrialEvent::PeersChanged);
    }

    fn on_request(
        &mut self,
        from: OperatorIndex,
        question: &[u8],
        reply: Reply,
        _: &NodeContext<'_>,
    ) -> Option<Effect> {
        let Some(request) = TrialRequest::decode(question) else {
            return Some(Effect::Misbehaved(
                from,
                format!("{TRIAL_PROTOCOL}: undecodable request"),
            ));
        };
        self.pass_on(TrialEvent::Request(from, request, reply));
        None
    }
}
