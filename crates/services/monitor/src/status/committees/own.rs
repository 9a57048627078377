//! Adds details of the user's own SSV committees to the view: the names that the user chose, and
//! how long the operators' fees are paid for.

use std::collections::{BTreeMap, BTreeSet};

use hearth_api::ssv::PaidFees;
use hearth_api::view::{ClusterView, NodeView};
use hearth_status::{SsvBalance, SsvCluster};
use hearth_text::{listed, text};
use hearth_types::DAY_MS;
use serde::{Deserialize, Serialize};

/// The names that were chosen when a committee was planned.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
pub struct CommitteeNames {
    /// The SSV IDs of all its operators, which identify the committee.
    pub operators: BTreeSet<u64>,
    /// The committee's name.
    pub name: Option<String>,
    /// The names of the user and their friends, by the ID of the operator that each of them runs.
    pub homes: BTreeMap<u64, String>,
}

#[derive(Default)]
pub(in crate::status) struct OwnCommittees {
    pub(in crate::status) names: Vec<CommitteeNames>,
    /// The prepaid balance of each followed account with each set of operators.
    pub(in crate::status) balances: Vec<SsvCluster>,
    /// Why the balances may be outdated.
    pub(in crate::status) unknown: Option<String>,
}

impl OwnCommittees {
    pub(super) fn show(&self, view: &mut NodeView) {
        for committee in &mut view.clusters {
            let Some(names) = self.names_of(&operators_of(committee)) else { continue };
            if let Some(name) = &names.name {
                committee.name.clone_from(name);
            }
            for seat in &mut committee.seats {
                if let Some(name) = seat.registry_number.and_then(|number| names.homes.get(&number))
                {
                    seat.nickname = Some(name.clone());
                }
            }
        }

        let used = self.balances.iter().filter(|cluster| cluster.validators > 0);
        view.node.paid_fees = used.map(|cluster| self.paid_fees(cluster, view)).collect();
    }

    fn names_of(&self, operators: &BTreeSet<u64>) -> Option<&CommitteeNames> {
        self.names.iter().find(|names| names.operators == *operators)
    }

    fn paid_fees(&self, cluster: &SsvCluster, view: &NodeView) -> PaidFees {
        let (days, sentence) = match cluster.balance {
            SsvBalance::LastsUntil(until_ms) => {
                match until_ms.saturating_sub(view.at_ms) / DAY_MS {
                    0 => (Some(0), text!("paidFees.lastDay")),
                    n => (Some(n), text!("paidFees.days", n)),
                }
            }
            SsvBalance::Unlimited => (None, text!("paidFees.free")),
            SsvBalance::Liquidated => (None, text!("paidFees.liquidated")),
        };

        let operators = BTreeSet::from_iter(cluster.operators.iter().copied());
        let numbers = listed(&Vec::from_iter(operators.iter().map(u64::to_string)));
        let name = self.names_of(&operators).and_then(|names| names.name.clone());
        PaidFees {
            account: cluster.owner.clone(),
            operators: cluster.operators.clone(),
            validators: cluster.validators,
            cluster: view
                .committees()
                .find(|committee| operators_of(committee) == operators)
                .map(|committee| committee.id),
            name: name.unwrap_or_else(|| text!("ssvOperator.committee", operators = numbers)),
            days,
            liquidated: cluster.balance == SsvBalance::Liquidated,
            sentence: if self.unknown.is_some() {
                text!("paidFees.unconfirmed", sentence)
            } else {
                sentence
            },
            stake_eth: cluster.stake_eth,
            unknown: self.unknown.clone(),
        }
    }
}

fn operators_of(committee: &ClusterView) -> BTreeSet<u64> {
    committee.seats.iter().filter_map(|seat| seat.registry_number).collect()
}
