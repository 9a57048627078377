//! Loads the two files of a shared stake from its cluster's folder. The *plan* lists each member's
//! wallet and contribution. The *state* holds what the node has learned since, and a copy of the
//! plan.
//!
//! All functions block.

use std::path::PathBuf;

use hearth_cluster::{ChainStake, SharedCluster, SharedStakeError, StoredPlan, VerifyOptions};
use hearth_crypto::k1;
use hearth_files::state::{SHARED_STATE, StateError, StateFile};
use hearth_shared_stake::{
    Cluster, FIRST_DEPOSIT, NodeId, Plan, Refusal as Rule, SharedStake, Validator,
};
use hearth_text::text;
use hearth_types::{ExecutionAddress, SignatureBytes};

use super::session::{Session, Stored};
use crate::record::explain_load_error;
use crate::refusal::Refusal;

/// The folder of a cluster, which may or may not have a shared stake.
#[derive(Clone)]
pub struct StakeFolder {
    pub path: PathBuf,
    /// How the cluster's lock is verified.
    pub options: VerifyOptions,
}

/// Recovers the account that has signed `digest`.
fn recover(digest: &[u8; 32], signature: &[u8; 65]) -> Option<ExecutionAddress> {
    k1::recover(digest, signature).ok().as_ref().map(k1::ethereum_address)
}

impl StakeFolder {
    /// Whether the folder has a plan file or a state file, even a damaged one.
    pub(crate) fn is_shared(&self) -> bool {
        StoredPlan::is_in(&self.path) || self.has_state()
    }

    pub(crate) fn has_state(&self) -> bool {
        self.state_file().path().symlink_metadata().is_ok()
    }

    pub(crate) fn state_file(&self) -> StateFile<Stored> {
        StateFile::new(&self.path, SHARED_STATE)
    }

    /// Opens the cluster with its plan. If the plan file is lost or damaged, this rewrites it from
    /// the copy in the state file.
    pub(crate) fn cluster(&self) -> Result<SharedCluster, Refusal> {
        let reason = match SharedCluster::open(&self.path, &self.options) {
            Ok(Some(cluster)) => return Ok(cluster),
            Ok(None) => text!("shared.node.planLost"),
            // The file may be intact, so it must not be replaced.
            Err(SharedStakeError::Unreadable { path, source })
                if matches!(source, StateError::Unreadable(_)) || source.may_be_newer() =>
            {
                let reason = explain_load_error(&path, &source, &text!("shared.node.planLost"));
                return Err(Refusal::NoSharedPlan { reason });
            }
            Err(error) => error.to_string(),
        };

        if let Ok(Some(stored)) = self.state_file().read()
            && let Ok(cluster) = self.adopt(stored.state.plan().clone())
        {
            return Ok(cluster);
        }
        Err(Refusal::NoSharedPlan { reason })
    }

    fn state_refusal(&self, error: &StateError) -> Refusal {
        let loss = text!("record.withoutSharedState");
        let reason = explain_load_error(self.state_file().path(), error, &loss);
        Refusal::SharedStateUnreadable { reason }
    }

    /// Checks a plan against the cluster, and stores it in place of a missing or damaged one.
    pub(crate) fn adopt(&self, plan: Plan) -> Result<SharedCluster, SharedStakeError> {
        SharedCluster::adopt(&self.path, &self.options, plan)
    }

    /// Loads the stored state, or starts a new one.
    ///
    /// Errors: the state can't be loaded. It is never treated as new, which would allow a second
    /// payment.
    pub(crate) fn open(
        &self,
        cluster: SharedCluster,
        deposit_contract: ExecutionAddress,
    ) -> Result<Session, Refusal> {
        let SharedCluster {
            chain_id, plan, wallet, me, node_keys, validator: pubkey, stake, ..
        } = cluster;

        let fresh = SharedStake::new(plan, chain_id).map_err(Rule::Plan)?;

        let file = self.state_file();
        let mut stored = match file.read() {
            Ok(None) => Stored::new(fresh),
            Ok(Some(stored)) if stored.state.roster().safe() == fresh.roster().safe() => stored,
            Ok(Some(_)) => {
                let reason = text!("shared.node.stateOfOtherSafe", path = file.path().display());
                return Err(Refusal::SharedStateUnreadable { reason });
            }
            Err(error) => return Err(self.state_refusal(&error)),
        };
        stored.deposit_contract = Some(deposit_contract);

        // Against an empty chain, the next deposit is the first one, which the cluster has signed.
        let signature = match stake.next_deposit(pubkey, &ChainStake::default()) {
            Ok(first) if first.amount == FIRST_DEPOSIT => first.signature.try_into().ok(),
            _ => None,
        };
        let signature = signature.ok_or(Refusal::DepositUnsigned)?;
        let validator =
            Validator { pubkey, first_signature: SignatureBytes::new(signature), deposit_contract };

        let nodes = Vec::from_iter(node_keys.into_iter().map(NodeId));
        // Share indexes start at 1.
        let own_node =
            *nodes.get(usize::from(me.share().get()) - 1).ok_or(Refusal::NotInCluster)?;
        Ok(Session::new(
            Cluster { validator, nodes, own_node, entered_wallet: wallet, recover },
            stake,
            stored,
        ))
    }
}
