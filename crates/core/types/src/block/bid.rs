//! Compares a block with the execution payload bid inside it, from Gloas on.
//!
//! Source: consensus-specs, gloas/beacon-chain.md, `process_execution_payload_bid` and
//! `process_operations`.

use super::gloas;
use crate::{ChainSpec, ExecutionAddress, ForkName, Preset, Proposal, ShapeError};

impl Proposal {
    /// Checks the rules of the chain that need nothing but the block: its bid names its slot and
    /// its parent, and it has no deposits. Blocks from before Gloas always pass.
    ///
    /// Errors: [`ShapeError`] names the field that the chain would refuse.
    pub fn check_body(&self, preset: &Preset) -> Result<(), ShapeError> {
        if self.fork < ForkName::Gloas {
            return Ok(());
        }

        let body = self.body(preset)?;
        let bid = gloas::bid_in(preset, body)?;

        if bid.part(preset, "slot")?.number()? != self.header.slot.get() {
            return Err(ShapeError { what: "slot of the bid" });
        }
        if bid.part(preset, "parent_block_root")?.bytes() != self.header.parent_root.as_bytes() {
            return Err(ShapeError { what: "parent of the bid" });
        }
        if !body.part(preset, "deposits")?.bytes().is_empty() {
            return Err(ShapeError { what: "deposits" });
        }
        Ok(())
    }

    /// The same block with a builder's bid that pays `recipient`, for simulated chains and tests.
    ///
    /// Errors: [`ShapeError`] for a block from before Gloas.
    pub fn with_builder_bid(
        &self,
        spec: &ChainSpec,
        recipient: ExecutionAddress,
    ) -> Result<Self, ShapeError> {
        let shape = &gloas::shapes(self.fork).block;
        let path = |name| ["body", "signed_execution_payload_bid", "message", name];
        let first_builder = 0_u64.to_le_bytes();

        let (block, _) = self.block_and_envelope();
        let block =
            shape.with_field(&spec.preset, block, &path("builder_index"), &first_builder)?;
        let block =
            shape.with_field(&spec.preset, &block, &path("fee_recipient"), recipient.as_bytes())?;

        let blinded = true;
        Self::read(spec, self.fork, blinded, block.into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::block::electra::DEPOSIT;
    use crate::testing::spec;
    use crate::{BlockHeader, Root, Slot, ValidatorIndex};

    fn minimal(spec: &ChainSpec) -> Proposal {
        let header = BlockHeader {
            slot: Slot::new(77),
            proposer_index: ValidatorIndex::new(5),
            parent_root: Root::new([1; 32]),
            state_root: Root::new([2; 32]),
            body_root: Root::new([0; 32]),
        };
        Proposal::minimal_gloas(spec, &header, ExecutionAddress::new([9; 20])).unwrap()
    }

    #[test]
    fn simulated_blocks_pass_with_either_kind_of_bid() {
        let recipient = ExecutionAddress::new([7; 20]);
        for fork in [ForkName::Gloas, ForkName::Heze] {
            let spec = spec(fork, Preset::MINIMAL);
            let own = minimal(&spec);
            assert_eq!(own.check_body(&spec.preset), Ok(()));

            let bid = own.with_builder_bid(&spec, recipient).unwrap();
            assert_eq!(bid.check_body(&spec.preset), Ok(()));
            assert!(bid.is_from_builder());
            assert_eq!(bid.fee_recipient, recipient);
        }
    }

    #[test]
    fn block_with_a_deposit_or_with_the_bid_of_another_slot_or_parent_is_refused() {
        let spec = spec(ForkName::Gloas, Preset::MINIMAL);
        let preset = &spec.preset;
        let own = minimal(&spec);
        let bid = |name| vec!["body", "signed_execution_payload_bid", "message", name];

        for (path, value, what) in [
            (bid("slot"), 78_u64.to_le_bytes().to_vec(), "slot of the bid"),
            (bid("parent_block_root"), vec![3; 32], "parent of the bid"),
            (vec!["body", "deposits"], DEPOSIT.minimal_bytes(preset), "deposits"),
        ] {
            let shape = &gloas::shapes(own.fork).block;
            let bytes = shape.with_field(preset, own.block_and_envelope().0, &path, &value);
            let changed = Proposal::read(&spec, own.fork, true, bytes.unwrap().into()).unwrap();
            assert_eq!(changed.check_body(preset), Err(ShapeError { what }));
        }
    }
}
