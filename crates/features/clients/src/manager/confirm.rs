//! Verifies a checkpoint sync: asks the other checkpoint providers and the cluster's other
//! operators for the root of the beacon node's finalized block.
//!
//! This file decides when to ask and how long to wait. [`judge_checkpoint`] weighs the responses.

use hearth_status::NodePresence;
use hearth_types::{MINUTE_MS, Network, Root, Slot};

use super::{Host, Manager};
use crate::checkpoint::{
    CheckpointStage, CheckpointVerdict, judge_checkpoint, majority_size, root_of_majority,
};
use crate::probe::Prober;
use crate::setup::Setup;

/// Time between two rounds of requests.
const REQUEST_INTERVAL_MS: u64 = 10_000;
/// How many slots the node gets to connect to the other operators, before the providers decide
/// alone.
const CONNECT_GRACE_SLOTS: u64 = 5;
/// How long to wait for the node's cluster to start, before the providers decide alone.
const CLUSTER_START_GRACE_MS: u64 = 2 * MINUTE_MS;
/// How long the node keeps asking operators who were online, before the providers decide alone.
const OPERATOR_REPLY_GRACE_MS: u64 = 2 * MINUTE_MS;

/// Whether a genesis differs from that of the public network with this name. A forged state can
/// claim any genesis. Always `false` for a private network.
fn is_forged(network: &str, genesis_time_s: u64, validators_root: Root) -> bool {
    let Some(public) = Network::public().find(|public| public.name == network) else {
        return false;
    };

    public.genesis_time_s != genesis_time_s
        || public.genesis_validators_root() != Some(validators_root)
}

/// Whether to give the other operators more time to connect.
///
/// `checking_ms` is how long the check has lasted, and `connecting_ms` is how long the cluster has
/// been running during it.
fn awaits_operators(node: &NodePresence, checking_ms: u64, connecting_ms: u64) -> bool {
    let Some(cluster) = node.clusters.first() else {
        return false;
    };

    match node.chain {
        Some(chain) => {
            connecting_ms < chain.slot_ms.saturating_mul(CONNECT_GRACE_SLOTS)
                && cluster.others().any(|operator| !operator.has_connection)
        }
        // Until the node has the chain's genesis and forks, the cluster can connect but can't ask
        // for a root.
        None => checking_ms < CLUSTER_START_GRACE_MS && cluster.others().next().is_some(),
    }
}

/// Whether enough of the other operators are connected to make a majority.
fn is_majority_connected(node: &NodePresence) -> bool {
    let Some(cluster) = node.clusters.first() else {
        return false;
    };

    let connected = cluster.others().filter(|operator| operator.has_connection).count();
    connected >= majority_size(cluster.others().count())
}

/// Whether a confirmation by the providers alone has to wait for another round of requests.
///
/// The operators can overrule the providers, so one late reply or one reconnect must not take them
/// out of the decision. The wait is bounded, because they may have no beacon node yet themselves.
fn awaits_replies(roots: &[Option<Root>], has_seen_majority: bool, waited_ms: u64) -> bool {
    has_seen_majority && root_of_majority(roots).is_none() && waited_ms < OPERATOR_REPLY_GRACE_MS
}

/// Moves from loading to checking, once the beacon node reports its genesis. A wrong genesis counts
/// against the provider that served the state.
pub(super) async fn begin_check(setup: &mut Setup, web: &Prober) {
    let Some((genesis_time_s, validators_root)) = web.genesis(setup).await else { return };

    if let Some(source) = setup.checkpoint.source(&setup.network)
        && is_forged(&setup.network.name, genesis_time_s, validators_root)
    {
        setup.checkpoint.contradicted.push(source.to_owned());
    }
    setup.checkpoint.stage = CheckpointStage::Checking;
}

impl<H: Host> Manager<H> {
    /// Asks for confirmations of the beacon node's finalized block, if a round is due.
    pub(super) async fn confirm(&mut self, setup: &mut Setup, web: &Prober, now_ms: u64) {
        let following = &mut self.run.following;
        let node = self.host.presence();
        if !setup.checkpoint.is_open() {
            following.checking_ms = None;
            following.connecting_ms = None;
            following.confirmable_ms = None;
            following.has_seen_majority = false;
            return;
        }

        following.has_seen_majority |= is_majority_connected(&node);
        let checking_ms = now_ms.abs_diff(*following.checking_ms.get_or_insert(now_ms));
        let connecting_ms = if node.chain.is_some() {
            now_ms.abs_diff(*following.connecting_ms.get_or_insert(now_ms))
        } else {
            following.connecting_ms = None;
            0
        };

        let asked_recently = now_ms.abs_diff(following.asked_ms) < REQUEST_INTERVAL_MS;
        if asked_recently || awaits_operators(&node, checking_ms, connecting_ms) {
            return;
        }

        let (Some(current_slot), Some(block)) = (following.seen.slot, web.final_block(setup).await)
        else {
            return;
        };

        let network = &setup.network;
        let checkpoint = &mut setup.checkpoint;
        following.asked_ms = now_ms;
        let witnesses = checkpoint.witnesses(network);
        let (answers, operator_roots) = tokio::join!(
            web.roots(&witnesses, block.slot),
            self.host.roots_of_operators(Slot::new(block.slot))
        );

        let source = checkpoint.source(network).unwrap_or_default();
        match judge_checkpoint(&block, current_slot, source, &answers, &operator_roots) {
            CheckpointVerdict::Confirmed => {
                let waited_ms = now_ms.abs_diff(*following.confirmable_ms.get_or_insert(now_ms));
                if awaits_replies(&operator_roots, following.has_seen_majority, waited_ms) {
                    return;
                }

                let operators =
                    operator_roots.iter().filter(|root| **root == Some(block.root)).count();
                tracing::info!(operators, "checkpoint is confirmed");
                checkpoint.stage = CheckpointStage::Confirmed;
                checkpoint.trusted_ms = now_ms;
            }
            CheckpointVerdict::Contradicted(named) => checkpoint.contradicted = named,
            CheckpointVerdict::Open => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use hearth_api::view::{ClusterView, ConnectionPath, NodeView, OperatorStatus};
    use hearth_testkit::cluster_view;

    use super::*;

    #[test]
    fn check_waits_for_the_start_of_a_cluster_that_is_connected_already() {
        let seat =
            |me| OperatorStatus { me, path: ConnectionPath::Direct, ..OperatorStatus::default() };
        let cluster = ClusterView { seats: vec![seat(true), seat(false)], ..cluster_view() };
        let view = NodeView { clusters: vec![cluster], ..NodeView::default() };
        assert!(awaits_operators(&NodePresence::from_view(&view), 0, 0));
        assert!(!awaits_operators(&NodePresence::from_view(&view), CLUSTER_START_GRACE_MS, 0));
        assert!(!awaits_operators(&NodePresence::from_view(&NodeView::default()), 0, 0));
    }

    #[test]
    fn providers_confirm_alone_only_after_operators_who_were_online_had_time_to_reply() {
        let root = Some(Root::new([1; 32]));
        let almost_over = OPERATOR_REPLY_GRACE_MS - 1;
        for (name, roots, has_seen_majority, waited_ms, waits) in [
            ("one reply is late", &[root, None][..], true, 0, true),
            ("the cluster can't ask yet", &[], true, almost_over, true),
            ("they stay silent", &[root, None], true, OPERATOR_REPLY_GRACE_MS, false),
            ("a majority has replied", &[root, root], true, 0, false),
            ("too few are online", &[root, None], false, 0, false),
        ] {
            assert_eq!(awaits_replies(roots, has_seen_majority, waited_ms), waits, "{name}");
        }
    }

    #[test]
    fn majority_needs_two_connected_operators_and_more_than_half_of_the_others() {
        for (others, connected, expected) in
            [(2, 1, false), (2, 2, true), (3, 2, true), (6, 3, false), (6, 4, true)]
        {
            let mut seats = vec![OperatorStatus { me: true, ..OperatorStatus::default() }];
            for position in 0..others {
                let path = if position < connected {
                    ConnectionPath::Direct
                } else {
                    ConnectionPath::None
                };
                seats.push(OperatorStatus { path, ..OperatorStatus::default() });
            }
            let clusters = vec![ClusterView { seats, ..cluster_view() }];
            let node = NodePresence::from_view(&NodeView { clusters, ..NodeView::default() });

            assert_eq!(is_majority_connected(&node), expected, "{connected} of {others}");
        }
    }

    #[test]
    fn genesis_of_a_public_network_needs_its_time_and_its_root() {
        let mainnet = Network::public().next().unwrap();
        let time_s = mainnet.genesis_time_s;
        let root = mainnet.genesis_validators_root().unwrap();
        let other = Root::new([1; 32]);
        let all = [
            ("mainnet", time_s, root),
            ("mainnet", 1, root),
            ("mainnet", time_s, other),
            ("own", 1, other),
        ];
        assert_eq!(
            all.map(|(name, time_s, root)| is_forged(name, time_s, root)),
            [false, true, true, false]
        );
    }
}
