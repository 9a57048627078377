//! Checks that a block pays the fee recipient that the validator's owner chose. A mismatch is only
//! reported: the operator signs the agreed block anyway, because refusing would lose the block.
//!
//! From Gloas on, only the operator that built a payload sees whom it pays. The others find out
//! from the chain search in `hearth-history`.

use hearth_duties::{DutyEvent, visible_fee_recipient};
use hearth_types::{Duty, DutyKind, ExecutionAddress, Proposal};

use super::{Context, DutyRunner};
use crate::output::Output;
use crate::value::ConsensusValue;

impl DutyRunner {
    /// Warns if the block that the committee has agreed on names a different fee recipient. Before
    /// Gloas, a blinded block may rightly name its builder, so that case is skipped if builders are
    /// enabled.
    pub(super) fn report_recipient(&self, agreed: &ConsensusValue, context: &mut Context<'_>) {
        let ConsensusValue::Block(proposal, _) = agreed else { return };
        let may_be_from_builder =
            proposal.blinded && context.config.builders && !context.spec.is_gloas(self.id.slot);
        let wanted = self.fee_recipient(context);
        if !may_be_from_builder && !proposal.lacks_payload && wanted != Some(proposal.fee_recipient)
        {
            context.out.push(Output::UnexpectedFeeRecipient(self.id.slot, proposal.fee_recipient));
        }
    }

    /// Checks the fee recipient of a block that a quorum has signed, if this operator can see it.
    pub(super) fn check_signed_block(&self, block: &Proposal, context: &mut Context<'_>) {
        let Some(paid) = visible_fee_recipient(block) else { return };
        let Some(expected) = self.fee_recipient(context) else { return };
        if paid != expected {
            let duty = Duty { slot: self.id.slot, kind: DutyKind::Proposer };
            context.out.push(Output::Report(DutyEvent::WrongFeeRecipient { duty, paid, expected }));
        }
    }

    /// The fee recipient that the proposer's owner chose, if the validator is still in the
    /// committee.
    pub(super) fn fee_recipient(&self, context: &Context<'_>) -> Option<ExecutionAddress> {
        let (validator, _) = self.task.validator()?;
        Some(context.committee.validators.get(&validator)?.fee_recipient)
    }
}
