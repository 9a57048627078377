//! Checks existing validators against the chain before their keys are split into key shares for a
//! new cluster. This file reads the beacon nodes, and the rules are in [`crate::split`].

use hearth_api::check::{Checked, Objection};
use hearth_api::split::OpenKeystoresReply;
use hearth_beacon::ValidatorName;
use hearth_types::{Root, ValidatorPubkey};

use super::{Host, StakeService};
use crate::contracts::Contracts;
use crate::deposit::agreed_deposit;
use crate::read::{StateQuery, read_all_beacon_nodes, read_first_beacon_node};
use crate::refusal::Refusal;
use crate::split::{SplitPlan, partition_splittable, pool_warning};

impl<H: Host> StakeService<H> {
    /// Reads these validators from one beacon node. The reply lists those that can be split, and
    /// its `left_out` has the reason for each of the others. It warns if they may belong to a
    /// staking pool.
    ///
    /// A cluster has one withdrawal address: that of the first validator that can be split. The
    /// `preferred` validator is tried first.
    pub async fn find_splittable_validators(
        &self,
        mut keys: Vec<ValidatorPubkey>,
        preferred: Option<ValidatorPubkey>,
    ) -> Checked<OpenKeystoresReply> {
        // `false` sorts before `true`, so `preferred` moves to the front.
        keys.sort_by_key(|key| (Some(*key) != preferred, *key));
        keys.dedup();

        let no_beacon_node = || unknown(Refusal::SplitWithoutBeaconNode);
        let beacons = self.host.wait_for_beacons().await.ok_or_else(no_beacon_node)?;
        let state = match read_first_beacon_node(&beacons, &query(&keys)).await {
            Err(Refusal::NoBeaconNode) => return Err(no_beacon_node()),
            state => state.map_err(unknown)?,
        };

        let mut reply = partition_splittable(&keys, &state, &self.clusters().await.validators);
        if let Some(Ok(address)) = reply.withdrawal_address.as_deref().map(str::parse) {
            let controller = self.identify_controller(address, state.limits.chain_id).await;
            reply.warning = pool_warning(&controller).map_err(unknown)?;
        }
        Ok(reply)
    }

    /// Checks a new cluster's plan against all beacon nodes, and returns the chain's genesis
    /// validators root.
    ///
    /// Every operator's node runs this check. The cluster's organizer knows the whole keys, so the
    /// other operators must never be asked to pay a deposit for them. An active validator needs
    /// none. Each node also needs an execution client, to stop a validator that runs on SSV Network.
    pub async fn check_split_plan(
        &self,
        keys: &[ValidatorPubkey],
        network: &str,
        address: &str,
    ) -> Checked<Root> {
        let beacons = self.host.wait_for_beacons().await;
        let beacons = beacons.ok_or_else(|| unknown(Refusal::SplitWithoutBeaconNode))?;
        let network = self.network_by_name(network);
        let network = &network.ok_or_else(|| unknown(Refusal::UnknownNetwork))?;

        let states = read_all_beacon_nodes(&beacons, &query(keys)).await;
        let own = self.clusters().await.validators;
        let plan = SplitPlan { keys, network, address };
        let (root, chain_id) =
            agreed_deposit(&states, |state| Ok((plan.check(state, &own)?, state.limits.chain_id)))
                .map_err(|objection| objection.map(|refusal| refusal.to_string()))?;

        let client = Contracts::connect_if_synced(self.host.execution_client(), chain_id).await;
        client.ok_or_else(|| unknown(Refusal::SplitWithoutExecutionClient))?;
        Ok(root)
    }
}

fn query(keys: &[ValidatorPubkey]) -> StateQuery {
    let names = keys.iter().copied().map(ValidatorName::Key).collect();
    StateQuery { names, ..StateQuery::default() }
}

fn unknown(reason: Refusal) -> Objection {
    Objection::Unknown(reason.to_string())
}
