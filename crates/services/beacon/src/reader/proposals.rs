//! Reads the blocks that some validators propose from Izar on, to see which leaves they've used.

use std::collections::BTreeMap;

use hearth_types::{ChainSpec, Duty, DutyKind, Epoch, Slot, ValidatorIndex, ValidatorPubkey};

use super::query::{ReadFailure, UsedLeaf};
use super::source::ChainSource;

/// The validators' proposals whose blocks are still to be read.
#[derive(Debug, Default)]
pub(super) struct ProposalSearch {
    /// The latest epoch whose proposers have been fetched.
    listed: Option<Epoch>,
    open: BTreeMap<Slot, (ValidatorIndex, ValidatorPubkey)>,
}

impl ProposalSearch {
    /// Whether there is nothing to request in the slot `now`.
    pub(super) fn is_idle(&self, spec: &ChainSpec, now: Slot) -> bool {
        let is_listed = self.listed == Some(spec.epoch_of(now));
        !spec.is_izar(now) || (is_listed && self.open.range(..=now).next().is_none())
    }

    /// Adds the slots in which `validators` propose in `epoch`, unless that has been done.
    pub(super) async fn list(
        &mut self,
        spec: &ChainSpec,
        source: &impl ChainSource,
        epoch: Epoch,
        validators: &BTreeMap<ValidatorIndex, ValidatorPubkey>,
    ) -> Result<(), ReadFailure> {
        if self.listed == Some(epoch) {
            return Ok(());
        }

        // Give up on blocks that the node has been failing to serve for an epoch.
        self.open = self.open.split_off(&spec.first_slot(epoch.saturating_sub(1)));
        for duty in source.proposers(epoch).await? {
            if let Some(validator) = validators.get(&duty.validator_index) {
                self.open.insert(duty.slot, (duty.validator_index, *validator));
            }
        }
        self.listed = Some(epoch);
        Ok(())
    }

    /// Reads the open slots up to `head`, and adds the leaves of their blocks to `leaves`.
    pub(super) async fn read(
        &mut self,
        source: &impl ChainSource,
        head: Slot,
        leaves: &mut Vec<UsedLeaf>,
    ) -> Result<(), ReadFailure> {
        while let Some((&slot, &(index, validator))) = self.open.first_key_value()
            && slot <= head
        {
            if let Some(header) = source.header_in(slot).await? {
                let block = source.block(header).await?;
                // A reorg may have given the slot to another proposer.
                if let Some(leaf) = block.leaf
                    && block.proposer_index == index
                {
                    let duty = Duty { slot, kind: DutyKind::Proposer };
                    leaves.push(UsedLeaf { validator, duty, leaf });
                }
            }
            self.open.remove(&slot);
        }
        Ok(())
    }
}
