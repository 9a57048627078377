//! Attestations of some validators in a recent block.
//!
//! Branches can have committees of the same size with other members. So one node supplies both the block and its
//! committees, and no committee is kept for a later block.

use std::collections::BTreeSet;
use std::sync::Arc;

use hearth_duties::BeaconFailure;
use hearth_types::{AttestationData, ChainSpec, Slot, ValidatorIndex};

use crate::block_id::BlockId;
use crate::error::{BeaconError, Problem};
use crate::inclusion::Places;
use crate::node::{BLOCK, BeaconNode};
use crate::nodes::BeaconNodes;

/// Validators, and the slots of the current and the previous epoch in which they attest.
#[derive(Clone, Debug, Default)]
pub struct Attesters {
    /// The validators.
    pub validators: BTreeSet<ValidatorIndex>,
    /// The slots. Attestations of other slots are skipped, because each slot needs a request.
    pub slots: BTreeSet<Slot>,
}

impl BeaconNode {
    async fn votes_in_block(
        &self,
        spec: &ChainSpec,
        slot: Slot,
        attesters: &Attesters,
    ) -> Result<Vec<(ValidatorIndex, AttestationData)>, BeaconError> {
        // A node that is behind reports the slot as empty.
        let head = self.following().await?.head_slot;
        if head < slot {
            return Err(self.http().error(BLOCK, Problem::NotYet(format!("its head is in slot {head}"))));
        }
        let block = self.shared_block(spec, BlockId::Slot(slot)).await?;
        let attestations = block.map(|block| block.attestations).unwrap_or_default();
        let attested: BTreeSet<_> = attestations.iter().map(|attestation| attestation.data.slot).collect();

        let mut votes = Vec::new();
        for duty_slot in attested.intersection(&attesters.slots) {
            let committees = self.recent_committees(spec, *duty_slot).await?;
            let places = Places::of(&committees, |validator| attesters.validators.contains(&validator));
            for attestation in attestations.iter().filter(|attestation| attestation.data.slot == *duty_slot) {
                let validators = attestation
                    .attesters(&places)
                    .map_err(|misfit| self.http().error(BLOCK, Problem::Malformed(misfit.to_string())))?;
                votes.extend(validators.into_iter().map(|validator| (validator, attestation.data)));
            }
        }
        Ok(votes)
    }
}

impl BeaconNodes {
    /// Returns the attestations in the block of a slot, from the first healthy node that has reached it.
    pub async fn votes_in_block(
        &self,
        slot: Slot,
        attesters: &Attesters,
    ) -> Result<Vec<(ValidatorIndex, AttestationData)>, BeaconFailure> {
        let spec = &self.spec;
        let ask = |node: Arc<BeaconNode>| async move { node.votes_in_block(spec, slot, attesters).await };
        self.query(Some(spec.epoch_of(slot)), ask).await
    }
}
