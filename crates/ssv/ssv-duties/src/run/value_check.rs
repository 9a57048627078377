//! The value check: whether this operator supports the value that a consensus round's leader
//! proposes for a duty, and whether it signs the value that the committee decides on.
//!
//! SSV's specification also checks here whether an attestation is slashable
//! (`IsAttestationSlashable`). Hearth leaves that to the signer, which checks each validator
//! separately, so that one validator's history can't stop the others.

use hearth_duties::DutyEvent;
use hearth_types::{ChainSpec, Duty};

use super::{Context, DutyRunner};
use crate::address::RunnerRole;
use crate::consensus::Step;
use crate::output::Output;
use crate::timing::next_recheck;
use crate::value::{ConsensusValue, ValueRejection};

impl DutyRunner {
    /// Decodes a value, and compares it with our own beacon node's value, if we have one yet. An
    /// error says why this operator objects to the value.
    pub(super) fn check_value(
        &self,
        spec: &ChainSpec,
        value: &[u8],
    ) -> Result<ConsensusValue, ValueRejection> {
        let agreed = ConsensusValue::read(spec, self.id.slot, &self.task, value)?;
        if let Some(own) = &self.own_value
            && let Some(objection) = agreed.mismatch_with(own)
        {
            return Err(objection);
        }
        Ok(agreed)
    }

    /// Asks the beacon nodes for the beacon vote again soon, unless the committee has decided.
    pub(super) fn schedule_recheck(&mut self, context: &Context<'_>) {
        if self.round_ends.is_none() {
            return;
        }

        let Context { spec, now, .. } = *context;
        let slot = self.id.slot;
        let since = self.objection.map_or(spec.due(Duty::attester(slot)), |(_, since)| since);
        self.fetch_at = self.fetch_at.into_iter().chain(next_recheck(spec, slot, since, now)).min();
    }

    /// Checks the leader's proposal, if one is waiting. Returns our PREPARE if we support it.
    pub(super) fn answer_proposal(&mut self, context: &mut Context<'_>) -> Option<Step> {
        let (leader, value) = self.consensus.as_ref()?.unchecked_proposal()?;

        // Never support attestation data before we have our own to compare it with. A source that
        // is later than the chain's would make the following attestations slashable.
        if self.id.role == RunnerRole::Committee && self.own_value.is_none() {
            return None;
        }

        let Err(objection) = self.check_value(context.spec, &value) else {
            return self.consensus.as_mut()?.prepare_if_valid(true);
        };

        let round = self.consensus.as_ref()?.round();
        if self.objection.is_none_or(|(objected_in, _)| objected_in != round) {
            self.objection = Some((round, context.now));
            if let Some(&(duty, _)) = self.task.duties(self.id.slot).first() {
                let reason = objection.to_string();
                let withheld = DutyEvent::PrepareWithheld { duty, leader, reason };
                context.out.push(Output::Report(withheld));
            }
        }

        // Our beacon nodes may only be a block late, so the proposal stays open.
        if objection == ValueRejection::OtherCheckpoints {
            self.schedule_recheck(context);
            return None;
        }
        self.consensus.as_mut()?.prepare_if_valid(false)
    }
}
