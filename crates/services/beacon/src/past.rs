//! Fetches an attestation duty of a past epoch, with the committees of its slot. This takes a
//! historical state, which a beacon node may have stored, may have to compute, or may not have.

use std::sync::Arc;

use hearth_duties::BeaconFailure;
use hearth_types::{AttesterDuty, ChainSpec, Epoch, Slot, ValidatorIndex};

use crate::check;
use crate::error::BeaconError;
use crate::node::{BeaconNode, COMMITTEES, DUTIES, json, per_validator};
use crate::nodes::BeaconNodes;
use crate::old_states::SLOW_STATE_THRESHOLD;
use crate::wire::{self, Committee};

impl BeaconNode {
    /// `POST validator/duties/attester/{epoch}` for one validator, and then
    /// `GET beacon/states/{slot}/committees`.
    async fn past_duty(
        &self,
        spec: &ChainSpec,
        epoch: Epoch,
        validator: ValidatorIndex,
    ) -> Result<Option<(Slot, Vec<Committee>)>, BeaconError> {
        let route = per_validator(DUTIES, 1);
        let path = format!("/eth/v1/validator/duties/attester/{epoch}");
        let body =
            self.http().post(route, &path, json(&[validator]), None, SLOW_STATE_THRESHOLD).await?;
        let duties: Vec<AttesterDuty> =
            wire::duties(&body).map_err(|problem| self.http().error(route, problem))?;
        let duties = check::attester_duties(spec, epoch, &[validator], duties);
        let duties = duties.map_err(|wrong| self.wrong_answer_error(DUTIES, wrong))?;
        let Some(slot) = duties.first().map(|duty| duty.slot) else { return Ok(None) };

        let path = format!("/eth/v1/beacon/states/{slot}/committees");
        let query = format!("slot={slot}");
        let body = self.http().get(COMMITTEES, &path, Some(&query), SLOW_STATE_THRESHOLD).await?;
        let committees: Vec<Committee> =
            wire::verified_data(&body).map_err(|problem| self.http().error(COMMITTEES, problem))?;
        let committees = check::committees(slot, committees);
        Ok(Some((
            slot,
            committees.map_err(|wrong| self.wrong_answer_error(COMMITTEES.name, wrong))?,
        )))
    }
}

impl BeaconNodes {
    /// Returns the slot in which a validator had to attest in a past epoch, and all committees of
    /// that slot. `None` if the validator had no duty then.
    ///
    /// Errors: also if no node has the states of that time.
    pub async fn past_duty(
        &self,
        epoch: Epoch,
        validator: ValidatorIndex,
    ) -> Result<Option<(Slot, Vec<Committee>)>, BeaconFailure> {
        let spec = &self.spec;
        let ask =
            |node: Arc<BeaconNode>| async move { node.past_duty(spec, epoch, validator).await };
        self.query_state(DUTIES, epoch, ask).await
    }
}
