//! Compares the validators of opened keystores with the chain.

use hearth_api::error::UiError;
use hearth_api::forming::PlanClusterRequest;
use hearth_api::split::OpenKeystoresReply;
use hearth_beacon::ValidatorName;
use hearth_text::text;
use hearth_types::ValidatorPubkey;

use super::{Host, StakeService};
use crate::read::{Wanted, of_first};
use crate::split::splittable;

impl<H: Host> StakeService<H> {
    /// Asks one beacon node. `first`: validator whose withdrawal address counts.
    pub async fn splittable(
        &self,
        mut keys: Vec<ValidatorPubkey>,
        first: Option<ValidatorPubkey>,
    ) -> OpenKeystoresReply {
        keys.sort_by_key(|key| (Some(*key) != first, *key));
        keys.dedup();
        let wanted =
            Wanted { names: keys.iter().copied().map(ValidatorName::Key).collect(), ..Wanted::default() };
        let state = match self.host.beacons() {
            Some(beacons) => of_first(&beacons, &wanted).await,
            None => Err(text!("stake.refusal.noBeaconNode")),
        };
        splittable(&keys, state.as_ref(), &self.clusters().await.validators)
    }

    /// Checks that the chain has the validators that a plan splits, with its withdrawal address. The organizer knows
    /// these keys, so no friend may ever be asked for their deposit.
    pub async fn check_split(&self, plan: &PlanClusterRequest) -> Result<(), UiError> {
        let Some(keys) = &plan.split else { return Ok(()) };
        let OpenKeystoresReply { withdrawal_address, left_out, .. } = self.splittable(keys.clone(), None).await;
        if !left_out.is_empty() {
            return Err(UiError::value_refused(left_out.join(" ")));
        }
        let is_followed = self.chain_id(None).is_none_or(|own| Some(own) == self.id_of(&plan.network));
        match withdrawal_address {
            Some(address) if is_followed && address.eq_ignore_ascii_case(plan.withdrawal_address.trim()) => {
                Ok(())
            }
            _ => Err(UiError::value_refused(text!("split.otherPlan"))),
        }
    }
}
