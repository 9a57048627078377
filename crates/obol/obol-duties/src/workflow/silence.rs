//! Keeps this operator silent during a drill, which tests whether the cluster copes without it.
//!
//! The operator follows all duties, but doesn't propose, vote or sign. Its consensus instances
//! treat the withheld messages as lost, so it can rejoin in the middle of a duty.

use hearth_types::{Duty, DutyKind};

use super::{Input, Output, Workflow};
use crate::{SplitRequest, SplitStep};

impl<D> Workflow<D> {
    /// Begins a drill with the next slot, or ends it at once.
    pub(super) fn set_silent(&mut self, is_silent: bool) {
        self.silent_from = if is_silent { Some(self.current_slot.next()) } else { None };
    }

    /// Whether an input should be dropped, because it is our own signature for a duty that we are
    /// now silent about.
    pub(super) fn is_ignored_in_drill(&self, input: &Input) -> bool {
        match input {
            Input::Signed(reply) => self.is_silent_about(reply.duty),
            Input::SignedByClient(duty, _) => self.is_silent_about(*duty),
            _ => false,
        }
    }

    /// During a drill, removes the outputs that would sign something or send it to the other
    /// operators.
    pub(super) fn drop_outputs_in_drill(&self, out: &mut Vec<Output>) {
        if self.silent_from.is_none() {
            return;
        }
        out.retain(|output| match output {
            Output::SendConsensus(draft) => !self.is_silent_about(draft.duty),
            Output::RepeatConsensus(_, message) => !self.is_silent_about(message.duty),
            Output::Sign(request) => !self.is_silent_about(request.duty),
            Output::Split(SplitRequest { duty, step: SplitStep::FirstRound(..), .. }) => {
                !self.is_silent_about(*duty)
            }
            Output::SendParts(parts) | Output::RepeatParts(_, parts) => {
                !self.is_silent_about(parts.duty)
            }
            Output::SendPartials(set) | Output::RepeatPartials(_, set) => {
                !self.is_silent_about(set.duty)
            }
            Output::StartInfosync(slot) => {
                !self.is_silent_about(Duty { slot: *slot, kind: DutyKind::InfoSync })
            }
            _ => true,
        });
    }

    /// Whether a drill is keeping this operator out of a duty.
    fn is_silent_about(&self, duty: Duty) -> bool {
        // Exits are exempt because this node's operator has asked for them. Blocks are exempt too.
        // An upcoming block ends the drill, but its RANDAO reveal is only requested once, as soon
        // as the block is known, so that request must not be dropped.
        use DutyKind::{Exit, Payload, Proposer, Randao};
        if matches!(duty.kind, Exit | Randao | Proposer | Payload) {
            return false;
        }
        self.silent_from.is_some_and(|from| duty.slot >= from)
    }
}
