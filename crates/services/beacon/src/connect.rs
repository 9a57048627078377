//! Connects to the configured beacon nodes: waits until at least one responds, and reads the
//! chain's parameters from it.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use hearth_types::{ChainSpec, Epoch};
use thiserror::Error;
use tokio::time::{sleep, timeout};

use crate::error::BeaconError;
use crate::http::{NoTrustRoots, Timeouts};
use crate::network::{Difference, merge};
use crate::node::BeaconNode;
use crate::nodes::BeaconNodes;
use crate::retry::retry_delays;
use crate::url::{NodeUrl, RedactedUrl};

/// The most time that a busy node gets to describe its chain: a slot on mainnet.
const LONGEST_TIMEOUT: Duration = Duration::from_secs(12);

/// A failure to connect that the owner has to fix.
#[derive(Clone, Debug, Error, Eq, PartialEq)]
pub enum ConnectError {
    /// No address was given.
    #[error("no beacon node was given")]
    NoNodes,
    /// A node has an `https` URL, but this system has no root certificates to verify it.
    #[error(transparent)]
    NoTrustRoots(#[from] NoTrustRoots),
    /// No node was usable within the time limit, and one address responded with something other
    /// than the Beacon API.
    #[error("{}", .0.describe())]
    Unexpected(Box<BeaconError>),
    /// Two nodes are on different chains. The owner must choose one.
    #[error("beacon nodes {first} and {second} are on different networks: {difference}")]
    DifferentNetworks {
        /// One node.
        first: RedactedUrl,
        /// Another node.
        second: RedactedUrl,
        /// Difference between their chains.
        difference: Difference,
    },
}

/// Progress of [`connect`].
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Progress {
    /// A request to a node failed. It will be repeated.
    Waiting {
        node: RedactedUrl,
        /// The failed request.
        error: BeaconError,
    },
    /// A node answered.
    Found {
        node: RedactedUrl,
        /// Name and version that the node reports.
        version: Option<String>,
    },
}

/// Waits until at least one of the nodes describes its chain, however long that takes. Drop the
/// future to stop.
///
/// A node that doesn't respond now is used later, once a health check finds it on the same chain.
/// The node that responded may still be syncing, in which case requests to it fail until it's
/// synced.
pub async fn connect(
    urls: &[NodeUrl],
    timeouts: Timeouts,
    mut progress: impl FnMut(Progress),
) -> Result<(BeaconNodes, ChainSpec), ConnectError> {
    let nodes = create_clients(urls, timeouts)?;
    let mut next_delay = retry_delays();
    let mut timeout = timeouts.query;
    loop {
        if let Some(spec) = common_chain(&nodes, timeout, &mut progress).await? {
            let nodes = BeaconNodes::new(nodes, spec.clone());
            nodes.check().await;
            return Ok((nodes, spec));
        }
        sleep(next_delay()).await;
        // The first rounds are short, so that a node that hangs doesn't hold up the others.
        timeout = (timeout + timeouts.query).min(LONGEST_TIMEOUT);
    }
}

/// Like [`connect`], but for a chain that is known from an earlier connection, so no node has to
/// respond yet. Each node is used once a health check finds it on that chain.
pub async fn resume(
    urls: &[NodeUrl],
    timeouts: Timeouts,
    spec: ChainSpec,
) -> Result<BeaconNodes, ConnectError> {
    let nodes = BeaconNodes::new(create_clients(urls, timeouts)?, spec);
    nodes.check().await;
    Ok(nodes)
}

fn create_clients(
    urls: &[NodeUrl],
    timeouts: Timeouts,
) -> Result<Vec<Arc<BeaconNode>>, ConnectError> {
    let client = |url: &NodeUrl| Ok(Arc::new(BeaconNode::new(url.clone(), timeouts)?));
    let nodes = urls.iter().map(client).collect::<Result<Vec<_>, NoTrustRoots>>()?;
    if nodes.is_empty() { Err(ConnectError::NoNodes) } else { Ok(nodes) }
}

/// Like [`connect`], but with a time limit, for a short task. Returns `None` if no node responded
/// within `limit`.
pub async fn connect_within(
    urls: &[NodeUrl],
    limit: Duration,
) -> Result<Option<(BeaconNodes, ChainSpec)>, ConnectError> {
    let mut unexpected = None;
    let remember_unexpected = |progress| {
        if let Progress::Waiting { error, .. } = progress
            && error.unexpected().is_some()
        {
            unexpected = Some(Box::new(error));
        }
    };
    let connected = timeout(limit, connect(urls, Timeouts::default(), remember_unexpected)).await;

    match (connected, unexpected) {
        (Ok(connected), _) => connected.map(Some),
        (Err(_), Some(error)) => Err(ConnectError::Unexpected(error)),
        (Err(_), None) => Ok(None),
    }
}

/// Returns the chain that all answering nodes are on, or `None` if none answers.
async fn common_chain(
    nodes: &[Arc<BeaconNode>],
    timeout: Duration,
    progress: &mut impl FnMut(Progress),
) -> Result<Option<ChainSpec>, ConnectError> {
    // The first node that responded, and the chain that all nodes so far have in common.
    let mut common: Option<(RedactedUrl, ChainSpec)> = None;
    let clients: Vec<_> = nodes.iter().map(|node| node.with_min_timeout(timeout)).collect();
    let identities = join_all(clients.iter().map(|node| node.identity(Duration::ZERO))).await;
    for (node, identity) in nodes.iter().zip(identities) {
        let url = node.name().clone();
        let identity = match identity {
            Ok(identity) => identity,
            Err(error) => {
                progress(Progress::Waiting { node: url, error });
                continue;
            }
        };
        progress(Progress::Found { node: url.clone(), version: identity.version });

        common = Some(match common {
            None => (url, identity.spec),
            Some((first, spec)) => match merge_at_head(&spec, &identity.spec, nodes).await {
                Ok(both) => (first, both),
                Err(difference) => {
                    return Err(ConnectError::DifferentNetworks { first, second: url, difference });
                }
            },
        });
    }
    Ok(common.map(|(_, spec)| spec))
}

/// Merges two nodes' descriptions of the chain. If they disagree about a fork, that's only an error
/// if the fork has begun, which is judged by the newest head among `nodes`.
async fn merge_at_head(
    ours: &ChainSpec,
    theirs: &ChainSpec,
    nodes: &[Arc<BeaconNode>],
) -> Result<ChainSpec, Difference> {
    // Try the strictest comparison first, as if every fork had begun. It needs no requests.
    let merged = merge(ours, theirs, Epoch::FAR_FUTURE);
    if !matches!(merged, Err(Difference::Fork { .. })) {
        return merged;
    }

    let answers = join_all(nodes.iter().map(|node| node.syncing())).await;
    let head = answers.into_iter().flatten().map(|syncing| syncing.head_slot).max();
    merge(ours, theirs, ours.epoch_of(head.unwrap_or_default()))
}
