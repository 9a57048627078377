//! Saved state of the network, which spares reading all events again.

use std::collections::{BTreeMap, BTreeSet};

use hearth_types::{BlockRef, ExecutionAddress, OwnerAddress, OwnerNonce, SsvNetwork, ValidatorPubkey};
use serde::{Deserialize, Serialize};

use super::cluster::{ClusterSnapshot, SsvClusterId};
use super::scope::Scope;
use super::state::NetworkState;
use super::tables::{
    Count, IgnoredBecause, Owner, Published, RegisteredOperator, RegisteredShares, Registration, Removal,
    Tables,
};
use crate::operators::{OperatorId, OperatorSet};

/// Maximum size of a saved state. Each registration takes about 500 bytes.
pub const MAX_STATE_BYTES: u64 = 256 << 20;
/// Version of the format. A state of another version is not read.
const VERSION: u32 = 1;

#[derive(Serialize, Deserialize)]
struct Saved {
    version: u32,
    chain_id: u64,
    position: BlockRef,
    /// Validators of a state that has only some.
    watched: Option<BTreeSet<ValidatorPubkey>>,
    /// Owners of a state that has only some.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    followed: Option<Vec<ExecutionAddress>>,
    /// Number, account and public key of each operator.
    operators: Vec<(OperatorId, ExecutionAddress, String)>,
    /// Account, number of registrations and fee recipient of each owner.
    owners: Vec<(ExecutionAddress, u64, Option<ExecutionAddress>)>,
    clusters: Vec<SavedCluster>,
    ignored: Vec<(ValidatorPubkey, ExecutionAddress, IgnoredBecause)>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    removed: Vec<SavedRemoval>,
    /// Validator, account, and the fields of [`Published`]. Only a state of the whole network has them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    published: Option<Vec<SavedShares>>,
    /// Blocks of their effective key shares, in the same order. Earlier versions have none, which counts as block 0.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    published_blocks: Vec<u64>,
    /// Earlier versions have no counts. That is found as a gap, so the events are read again.
    #[serde(default)]
    operator_count: Count,
    #[serde(default)]
    cluster_counts: Vec<(ExecutionAddress, Vec<OperatorId>, Count)>,
    compared: Option<u64>,
}

type SavedShares = (ValidatorPubkey, ExecutionAddress, bool, Vec<u64>, Vec<u64>);

#[derive(Serialize, Deserialize)]
struct SavedCluster {
    owner: ExecutionAddress,
    operators: Vec<OperatorId>,
    snapshot: ClusterSnapshot,
    validators: Vec<(ValidatorPubkey, OwnerNonce)>,
    /// Key shares of these validators, in the same order. Only a state of the whole network has them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    shares: Vec<RegisteredShares>,
}

#[derive(Serialize, Deserialize)]
struct SavedRemoval {
    validator: ValidatorPubkey,
    owner: ExecutionAddress,
    operators: Vec<OperatorId>,
    block: u64,
}

impl SavedRemoval {
    fn new((validator, Removal { cluster, block }): (ValidatorPubkey, Removal)) -> Self {
        let owner = *cluster.owner.account();
        let operators = cluster.operators.ids().to_vec();
        Self { validator, owner, operators, block }
    }

    fn read(self) -> Option<(ValidatorPubkey, Removal)> {
        let owner = OwnerAddress::new(self.owner)?;
        let operators = OperatorSet::new(self.operators).ok()?;
        Some((self.validator, Removal { cluster: SsvClusterId { owner, operators }, block: self.block }))
    }
}

impl NetworkState {
    /// State to save, up to the newest block that the chain will not replace. `None`: there is none yet.
    pub fn to_json(&self, network: &SsvNetwork) -> Option<String> {
        let Self { position, tables, scope, compared, .. } = self.settled();
        let Tables {
            operators,
            owners,
            clusters,
            validators,
            shares,
            published,
            ignored,
            removed,
            operator_count,
            cluster_counts,
            ..
        } = tables;
        let published_blocks =
            published.values().flat_map(|it| &it.effective).map(|(_, block)| *block).collect();
        let published =
            published.into_iter().map(|((validator, owner), Published { is_signed, effective, void })| {
                let effective = effective.into_iter().map(|(share, _)| share).collect();
                (validator, *owner.account(), is_signed, effective, void)
            });
        let published = self.knows_copies().then(|| published.collect());
        let (watched, followed) = match scope {
            Scope::Operator(_) => return None,
            Scope::All => (None, None),
            Scope::Validators(validators) => (Some(validators), None),
            Scope::Owners(owners) => (None, Some(owners.iter().map(|owner| *owner.account()).collect())),
        };
        let mut members: BTreeMap<SsvClusterId, Vec<_>> = BTreeMap::new();
        for (validator, Registration { cluster, nonce }) in validators {
            members.entry(cluster).or_default().push((validator, nonce));
        }
        let cluster = |(id, snapshot): (SsvClusterId, ClusterSnapshot)| {
            let validators = members.remove(&id).unwrap_or_default();
            SavedCluster {
                shares: validators.iter().filter_map(|(validator, _)| shares.get(validator).copied()).collect(),
                validators,
                owner: *id.owner.account(),
                operators: id.operators.ids().to_vec(),
                snapshot,
            }
        };
        let saved = Saved {
            version: VERSION,
            chain_id: network.chain_id,
            position: position?,
            watched,
            followed,
            operators: operators.into_iter().map(|(id, operator)| (id, operator.owner, operator.key)).collect(),
            owners: owners
                .into_iter()
                .map(|(owner, entry)| (*owner.account(), entry.registrations, entry.fee_recipient))
                .collect(),
            clusters: clusters.into_iter().map(cluster).collect(),
            ignored: ignored
                .into_iter()
                .map(|((validator, owner), because)| (validator, *owner.account(), because))
                .collect(),
            removed: removed.into_iter().map(SavedRemoval::new).collect(),
            published,
            published_blocks,
            operator_count,
            compared,
            cluster_counts: (cluster_counts.into_iter())
                .map(|(id, count)| (*id.owner.account(), id.operators.ids().to_vec(), count))
                .collect(),
        };
        serde_json::to_string(&saved).ok()
    }

    /// Validators of a saved state that watches some, if one of them ever had a registration with its signature, or
    /// with key shares that give its key.
    pub fn possibly_registered(json: &[u8]) -> BTreeSet<ValidatorPubkey> {
        // Such a state has only the clusters of these registrations, and keeps them after a removal.
        let saved = serde_json::from_slice::<Saved>(json).ok().filter(|saved| !saved.clusters.is_empty());
        saved.and_then(|saved| saved.watched).unwrap_or_default()
    }

    /// Reads a saved state of this network. `None`: it is damaged, or of another network or version.
    pub fn from_json(json: &[u8], network: &SsvNetwork) -> Option<Self> {
        let saved: Saved = serde_json::from_slice(json).ok()?;
        if (saved.version, saved.chain_id) != (VERSION, network.chain_id) {
            return None;
        }
        let mut tables = Tables { operator_count: saved.operator_count, ..Tables::default() };
        for (owner, operators, count) in saved.cluster_counts {
            let owner = OwnerAddress::new(owner)?;
            let operators = OperatorSet::new(operators).ok()?;
            tables.cluster_counts.insert(SsvClusterId { owner, operators }, count);
        }
        for (id, owner, key) in saved.operators {
            tables.operators.insert(id, RegisteredOperator { owner, key });
        }
        for (owner, registrations, fee_recipient) in saved.owners {
            tables.owners.insert(OwnerAddress::new(owner)?, Owner { registrations, fee_recipient });
        }
        for SavedCluster { owner, operators, snapshot, validators, shares } in saved.clusters {
            let owner = OwnerAddress::new(owner)?;
            let operators = OperatorSet::new(operators).ok()?;
            let id = SsvClusterId { owner, operators };
            tables.shares.extend(validators.iter().map(|(validator, _)| *validator).zip(shares));
            for (validator, nonce) in validators {
                tables.validators.insert(validator, Registration { cluster: id.clone(), nonce });
            }
            tables.clusters.insert(id, snapshot);
        }
        for (validator, owner, because) in saved.ignored {
            tables.ignored.insert((validator, OwnerAddress::new(owner)?), because);
        }
        for removal in saved.removed {
            let (validator, removal) = removal.read()?;
            tables.removed.insert(validator, removal);
        }
        let scope = match (saved.watched, saved.followed) {
            (Some(validators), _) => Scope::Validators(validators),
            (None, Some(owners)) => {
                Scope::Owners(owners.into_iter().map(OwnerAddress::new).collect::<Option<_>>()?)
            }
            // Earlier versions saved no key shares, so the events are read again.
            (None, None) if tables.shares.len() != tables.validators.len() => return None,
            (None, None) => {
                tables.lacks_published = saved.published.is_none();
                let mut blocks = saved.published_blocks.into_iter();
                for (validator, owner, is_signed, effective, void) in saved.published.unwrap_or_default() {
                    let effective =
                        effective.into_iter().map(|share| (share, blocks.next().unwrap_or(0))).collect();
                    tables.published.insert(
                        (validator, OwnerAddress::new(owner)?),
                        Published { is_signed, effective, void },
                    );
                }
                Scope::All
            }
        };
        let mut state = Self::restored(saved.position, tables, scope);
        state.compared = saved.compared;
        Some(state)
    }
}
