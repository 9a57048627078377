//! Compares the validators of opened keystores with the chain.

use hearth_api::error::UiError;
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

    /// Checks that the validators that a plan splits are active, with its network and withdrawal address. Each
    /// operator's node does that. The organizer knows these keys, so no friend may ever be asked for their deposit.
    pub async fn check_split(
        &self,
        keys: &[ValidatorPubkey],
        network: &str,
        address: &str,
    ) -> Result<(), UiError> {
        if keys.is_empty() {
            return Ok(());
        }
        let OpenKeystoresReply { withdrawal_address, left_out, .. } =
            self.splittable(keys.to_vec(), None).await;
        if let Some(reason) = left_out.first() {
            return Err(UiError::value_refused(text!("split.unchecked", reason)));
        }
        let is_followed = self.chain_id(None).is_none_or(|own| Some(own) == self.id_of(network));
        match withdrawal_address {
            Some(found) if is_followed && found.eq_ignore_ascii_case(address.trim()) => Ok(()),
            _ => Err(UiError::value_refused(text!("split.otherPlan"))),
        }
    }
}
