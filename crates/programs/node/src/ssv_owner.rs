//! Gives `hearth-ssv-owner`, the features for people who own SSV validators, the facts that it
//! needs from the node's status view.

use hearth_api::alerts::AlertKind;
use hearth_ssv_node::folder::FOLDER;
use hearth_ssv_owner::{ChainHost, HomeFacts, KnownOperator};
use hearth_status::{Publisher, clients_step, is_connecting};

/// Answers from the latest status view, which the [`Publisher`] holds.
#[derive(Clone)]
pub(crate) struct SsvOwnerHost(pub(crate) Publisher);

impl ChainHost for SsvOwnerHost {
    fn network(&self) -> Option<String> {
        self.0.current().network_name()
    }

    /// Whether the node doesn't know yet if any of its clusters' validators are registered with
    /// SSV.
    fn lacks_new_registrations(&self) -> bool {
        self.0.current().alerts.iter().any(|alert| alert.kind == AlertKind::SsvUnread)
    }
}

impl SsvOwnerHost {
    /// Describes this node's clients, fellow operators and pending transactions.
    pub(crate) fn home(&self) -> HomeFacts {
        let view = self.0.current();
        let operators =
            view.clusters.iter().flat_map(|cluster| &cluster.seats).map(|seat| KnownOperator {
                is_me: seat.me,
                registry_number: seat.registry_number,
                dependencies: seat.dependencies.clone(),
            });
        HomeFacts {
            clients_step: clients_step(&view),
            is_connecting: is_connecting(&view),
            consensus_clients: view
                .beacons
                .iter()
                .filter_map(|beacon| beacon.version.clone())
                .collect(),
            execution_clients: view
                .beacons
                .iter()
                .filter_map(|beacon| beacon.execution_client.clone())
                .collect(),
            operators: operators.collect(),
            transactions: view.node.stake.requests.clone(),
            operator_failure: view
                .left_out
                .iter()
                .find(|failure| failure.folder == FOLDER)
                .map(|failure| failure.reason.clone()),
        }
    }
}

#[cfg(test)]
mod tests {
    use hearth_api::view::{FailedCluster, NodeView};

    use super::*;

    #[test]
    fn failure_of_a_cluster_is_not_that_of_the_operator() {
        for (folder, expected) in [("ssv-operator", Some("port taken")), ("family", None)] {
            let failed =
                FailedCluster { folder: folder.into(), reason: "port taken".into(), cluster: None };
            let view = NodeView { left_out: vec![failed], ..NodeView::default() };
            let home = SsvOwnerHost(Publisher::new(hearth_status::judge(view))).home();
            assert_eq!(home.operator_failure.as_deref(), expected);
        }
    }
}
