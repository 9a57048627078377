//! What a program decides about its shares of leanXMSS keys.

use std::sync::Arc;

use hearth_duties::NoSignature;
use hearth_obol_duties::{DecisionProof, SignRequest};
use hearth_types::{Duty, IzarDuty, OperatorIndex, RandaoReveal, Slot, UnixMillis};

use super::Member;
use crate::world::splits::Split;
use crate::world::{BadParts, Behaviour};

impl Member {
    pub(in crate::world) fn tick(&mut self, now: UnixMillis, head: Option<Slot>) {
        self.record.tick(now, head);
    }

    /// Decides whether it may send parts for a duty, and stores the proof of the decision.
    pub(in crate::world) fn permit(
        &mut self,
        now: UnixMillis,
        duty: Duty,
        split: &Arc<Split>,
        object: &IzarDuty,
        decision_proof: Option<DecisionProof>,
    ) -> Result<(), NoSignature> {
        if matches!(self.behaviour, Behaviour::LyingLeader(_)) {
            return Ok(());
        }
        if self.holds_back(now, duty) {
            return Err(NoSignature::held_back(super::HELD_BACK));
        }

        if decision_proof.is_some() {
            self.record.sign(now, &SignRequest { duty, messages: Vec::new(), decision_proof });
        }
        let permit = self.record.permit(now, split, object);
        self.memory.has_signed(&mut self.record);
        permit.map_err(NoSignature::refused)
    }

    /// Lets a lying leader put the right reveal into its false blocks.
    pub(in crate::world) fn note_reveal(&mut self, slot: Slot, reveal: &RandaoReveal) {
        self.tricks.reveals.insert(slot, reveal.clone());
    }

    /// What's wrong with the parts that it sends to a peer.
    pub(in crate::world) fn bad_parts_for(&self, to: OperatorIndex) -> Option<BadParts> {
        match self.behaviour {
            Behaviour::BadParts(fault) => Some(fault),
            Behaviour::Forger => Some(BadParts::Wrong),
            Behaviour::DoubleSigner => Some(BadParts::TwoFaced),
            Behaviour::Mute => Some(BadParts::Missing),
            _ if self.withholds_from(to) => Some(BadParts::Missing),
            _ => None,
        }
    }
}
