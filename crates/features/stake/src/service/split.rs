//! Checks existing validators against the chain before their keys are split into key shares for a
//! new cluster. This file reads the beacon nodes, and the rules are in [`crate::split`].

use hearth_api::error::UiError;
use hearth_api::split::OpenKeystoresReply;
use hearth_beacon::ValidatorName;
use hearth_text::{joined, text};
use hearth_types::typed::without_prefix;
use hearth_types::{Root, ValidatorPubkey};

use super::{Host, StakeService};
use crate::controller::{Controller, UnknownReason};
use crate::read::{StateQuery, read_all_beacon_nodes, read_first_beacon_node};
use crate::refusal::Refusal;
use crate::split::{partition_splittable, pool_warning, require_finalizing_chain};

impl<H: Host> StakeService<H> {
    /// Reads these validators from one beacon node. The reply lists those that can be split, and
    /// its `left_out` has the reason for each of the others. If the read fails, all are left out.
    /// Without a usable beacon node, they share one reason.
    ///
    /// A cluster has one withdrawal address: that of the first validator that can be split. The
    /// `preferred` validator is tried first.
    pub async fn find_splittable_validators(
        &self,
        mut keys: Vec<ValidatorPubkey>,
        preferred: Option<ValidatorPubkey>,
    ) -> OpenKeystoresReply {
        // `false` sorts before `true`, so `preferred` moves to the front.
        keys.sort_by_key(|key| (Some(*key) != preferred, *key));
        keys.dedup();

        let query = StateQuery {
            names: keys.iter().copied().map(ValidatorName::Key).collect(),
            ..StateQuery::default()
        };
        let state = match self.host.wait_for_beacons().await {
            Some(beacons) => read_first_beacon_node(&beacons, &query).await,
            None => Err(Refusal::NoBeaconNode),
        };
        let mut reply =
            partition_splittable(&keys, state.as_ref(), &self.clusters().await.validators);
        if matches!(state, Err(Refusal::NoBeaconNode)) && !keys.is_empty() {
            reply.left_out = vec![text!("split.noBeaconNode")];
        }
        reply
    }

    /// If the validators in `reply` may belong to a staking pool, adds a warning. If they withdraw to
    /// an unrecognized contract, the user must also enter a fee recipient.
    pub async fn check_for_pool(&self, reply: &mut OpenKeystoresReply) {
        let Some(Ok(address)) = reply.withdrawal_address.as_deref().map(str::parse) else { return };
        let controller = match self.chain_id(None) {
            Some(chain_id) => self.identify_controller(address, chain_id).await,
            None => Controller::Unknown(UnknownReason::NetworkUnknown),
        };

        let warning = pool_warning(&controller);
        // A split has never needed an execution client, so an unchecked address only gets the warning.
        reply.needs_fee_recipient =
            warning.is_some() && !matches!(controller, Controller::Unknown(_));
        reply.warning = joined([warning, reply.warning.take()]);
    }

    /// Refuses to split `keys` if any beacon node shows that the chain isn't finalizing.
    ///
    /// Otherwise returns the chain's genesis validators root, which the caller uses when it reads
    /// the old client's signing history. `Ok(None)` means "no objection, but no root either":
    ///
    /// - `keys` is empty, so this cluster splits nothing;
    /// - no beacon node has ever responded, or none could be read now, so finality is unchecked;
    /// - or the responses have different roots.
    pub async fn check_finality(&self, keys: &[ValidatorPubkey]) -> Result<Option<Root>, UiError> {
        if keys.is_empty() {
            return Ok(None);
        }
        let Some(beacons) = self.host.wait_for_beacons().await else { return Ok(None) };

        let states = read_all_beacon_nodes(&beacons, &StateQuery::default()).await;
        require_finalizing_chain(&states)
            .map_err(|refusal| UiError::value_refused(refusal.to_string()))?;

        let mut roots = states.iter().flatten().map(|state| state.spec.genesis_validators_root);
        let Some(first_root) = roots.next() else { return Ok(None) };
        if roots.any(|root| root != first_root) {
            return Ok(None);
        }
        Ok(Some(first_root))
    }

    /// Checks that the validators in a new cluster's plan are active, and have the plan's network
    /// and withdrawal address.
    ///
    /// Every operator's node runs this check. The cluster's organizer knows the whole keys, so the
    /// other operators must never be asked to pay a deposit for them. An active validator needs
    /// none.
    pub async fn check_split_plan(
        &self,
        keys: &[ValidatorPubkey],
        network: &str,
        planned_address: &str,
    ) -> Result<(), UiError> {
        if keys.is_empty() {
            return Ok(());
        }

        let (reply, finality) = futures::join!(
            self.find_splittable_validators(keys.to_vec(), None),
            self.check_finality(keys)
        );
        finality?;

        let OpenKeystoresReply { withdrawal_address, left_out: exclusion_reasons, .. } = reply;
        if exclusion_reasons == [text!("split.noBeaconNode")] {
            return Err(UiError::value_refused(text!("split.noBeaconNode")));
        }
        if !exclusion_reasons.is_empty() {
            return Err(UiError::value_refused(text!(
                "split.unchecked",
                reason = exclusion_reasons.join(" ")
            )));
        }

        // A node that doesn't know its own network accepts any.
        let is_own_network =
            self.chain_id(None).is_none_or(|own| Some(own) == self.chain_id_by_name(network));

        // Strip a network prefix, as in `eth:0x…`. Another network's prefix stays, so that the
        // comparison fails.
        let bare_address = self
            .chain_id_by_name(network)
            .and_then(|id| without_prefix(planned_address, id).ok())
            .unwrap_or(planned_address);
        match withdrawal_address {
            Some(on_chain)
                if is_own_network && on_chain.eq_ignore_ascii_case(bare_address.trim()) =>
            {
                Ok(())
            }
            _ => Err(UiError::value_refused(text!("split.otherPlan"))),
        }
    }
}
