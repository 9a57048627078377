//! The value check: whether this operator supports a proposal, and signs a decided value.
//!
//! The specification also asks here whether an attestation is slashable (`IsAttestationSlashable`). Hearth's signer asks
//! that for each validator, so that the history of one stops no other.

use hearth_duties::DutyEvent;
use hearth_qbft::Round;
use hearth_types::ChainSpec;

use super::{Context, DutyRunner};
use crate::address::RunnerRole;
use crate::consensus::Step;
use crate::output::Output;
use crate::timing::round_end;
use crate::value::{Agreed, TargetCheck};

impl DutyRunner {
    /// Reads a value, and compares it with that of our own beacon node. Errors: the objection.
    pub(super) fn check_value(
        &self,
        spec: &ChainSpec,
        value: &[u8],
        target: TargetCheck,
    ) -> Result<Agreed, String> {
        let agreed = Agreed::read(spec, self.id.slot, &self.task, value)?;
        self.own.as_ref().and_then(|own| agreed.contradicts(own, target)).map_or(Ok(agreed), Err)
    }

    pub(super) fn answer_proposal(&mut self, context: &mut Context<'_>) -> Option<Step> {
        // A later source than that of the chain would forbid the following attestations.
        let can_judge = self.id.role != RunnerRole::Committee || self.own.is_some();
        let (leader, value) = self.consensus.as_ref()?.proposal().filter(|_| can_judge)?;
        // A false target would cost the attestations. Later rounds accept it, because beacon nodes differ after a late block.
        let is_first = self.consensus.as_ref()?.round() == Round::FIRST;
        let target = if is_first { TargetCheck::EpochAndRoot } else { TargetCheck::EpochOnly };
        let objection = self.check_value(context.spec, &value, target).err();
        if self.id.role == RunnerRole::Committee && !is_first && objection.is_none() {
            // A round that began early has the check of the first, for as long as that would have lasted.
            let first_ends =
                round_end(context.spec, self.id.role, self.id.slot, Round::FIRST.get(), context.now);
            if context.now < first_ends
                && self.check_value(context.spec, &value, TargetCheck::EpochAndRoot).is_err()
            {
                self.proposal_check_at = Some(first_ends);
                return None;
            }
        }
        if let Some(((duty, _), reason)) =
            self.task.duties(self.id.slot).into_iter().next().zip(objection.clone())
        {
            context.out.push(Output::Report(DutyEvent::PrepareWithheld { duty, leader, reason }));
        }
        self.consensus.as_mut()?.support(objection.is_none())
    }
}
