//! Tries the address of a beacon node or an execution client that the owner has just set, so that
//! they notice a mistake before the node depends on it.
//!
//! It connects in the same way as the node, so never through a proxy. Its warnings only contain
//! redacted URLs.

use std::time::Duration;

use futures::future::join_all;
use hearth_api::text::plain;
use hearth_beacon::{ExecutionClient, FoundNode, NodeUrl, Timeouts, check_nodes};
use hearth_types::{Network, Networks};
use tokio::time::timeout;

/// How long a probe waits for a response. The node gives its own requests no longer.
const PROBE_TIMEOUT: Duration = Duration::from_secs(2);
/// Longer warnings are truncated, because they can quote a response.
const MAX_WARNING_BYTES: usize = 600;

/// Probes clients, and returns a warning for each one that the node couldn't use right now.
pub struct ClientProbe {
    /// The networks of the node's clusters. If it's empty, a client may be on any network.
    pub expected: Vec<Network>,
}

impl ClientProbe {
    /// Probes all addresses at once. It skips any that aren't URLs.
    pub async fn beacon_nodes(&self, urls: &[String]) -> Vec<String> {
        let timeouts = Timeouts { query: PROBE_TIMEOUT, ..Timeouts::default() };
        let nodes = check_nodes(parse_urls(urls), timeouts).await;
        nodes.iter().filter_map(|node| self.beacon_node_warning(node)).map(sentence).collect()
    }

    /// The same as [`Self::beacon_nodes`], for execution clients.
    pub async fn execution_clients(&self, urls: &[String]) -> Vec<String> {
        let probes = parse_urls(urls).into_iter().map(|url| self.execution_client_warning(url));
        join_all(probes).await.into_iter().flatten().map(sentence).collect()
    }

    fn beacon_node_warning(&self, node: &FoundNode) -> Option<String> {
        let FoundNode { url, error, .. } = node;
        if let Some(error) = error {
            return Some(format!("This beacon node can't be used right now: {error}"));
        }

        let version = node.network?;
        if let Some(mismatch) = self.network_mismatch(|network| network.fork_version == version) {
            return Some(format!("The beacon node at {url} {mismatch}"));
        }

        let syncing = node.syncing?;
        if syncing.el_offline {
            Some(format!("The beacon node at {url} can't reach its execution client"))
        } else if syncing.is_syncing || syncing.is_optimistic {
            Some(format!("The beacon node at {url} is still syncing, so it can't serve duties yet"))
        } else {
            None
        }
    }

    async fn execution_client_warning(&self, url: NodeUrl) -> Option<String> {
        let name = url.redacted();
        let unusable = |reason| format!("This execution client can't be used right now: {reason}");
        let client = match ExecutionClient::new(url) {
            Ok(client) => client,
            Err(error) => return Some(unusable(error.to_string())),
        };

        match timeout(PROBE_TIMEOUT, Box::pin(client.chain_id())).await {
            Ok(Ok(id)) => {
                let mismatch = self.network_mismatch(|network| network.chain_id == id)?;
                Some(format!("The execution client at {name} {mismatch}"))
            }
            Ok(Err(error)) => Some(unusable(error.describe())),
            Err(_) => Some(unusable(format!(
                "{name} didn't respond within {} seconds",
                PROBE_TIMEOUT.as_secs()
            ))),
        }
    }

    /// Completes a sentence about a client that's on none of the expected networks.
    fn network_mismatch(&self, is_of_client: impl Fn(&Network) -> bool) -> Option<String> {
        let expected = &self.expected.first()?.name;
        if self.expected.iter().any(&is_of_client) {
            return None;
        }

        let known = Networks::known();
        let actual = known.iter().find(|network| is_of_client(network));
        let actual = actual.map_or("another network", |network| network.name.as_str());
        Some(format!("is on {actual}, but your cluster is on {expected}"))
    }
}

fn parse_urls(urls: &[String]) -> Vec<NodeUrl> {
    urls.iter().filter_map(|url| url.parse().ok()).collect()
}

fn sentence(warning: String) -> String {
    format!("{}.", plain(&warning, MAX_WARNING_BYTES).trim_end_matches('.'))
}

#[cfg(test)]
mod tests {
    use axum::Router;
    use axum::routing::{get, post};
    use serde_json::{Value, json};

    use super::*;

    fn network(name: &str) -> Network {
        Networks::known().by_name(name).unwrap().clone()
    }

    /// Starts a mock of both clients on Hoodi.
    async fn hoodi_clients(is_syncing: bool) -> Vec<String> {
        let hoodi = network("hoodi");
        let reply = |data: Value| get(move || async move { axum::Json(json!({ "data": data })) });
        let genesis = json!({
            "genesis_time": "1",
            "genesis_validators_root": format!("0x{}", "11".repeat(32)),
            "genesis_fork_version": hoodi.fork_version.to_string(),
        });
        let syncing = json!({
            "head_slot": "1",
            "sync_distance": if is_syncing { "900" } else { "0" },
            "is_syncing": is_syncing,
            "is_optimistic": false,
            "el_offline": false,
        });
        let chain_id = format!("{:#x}", hoodi.chain_id);
        let rpc = move |axum::Json(call): axum::Json<Value>| async move {
            axum::Json(json!({ "jsonrpc": "2.0", "id": call["id"], "result": chain_id }))
        };
        let router = Router::new()
            .route("/eth/v1/beacon/genesis", reply(genesis))
            .route("/eth/v1/node/syncing", reply(syncing))
            .route("/", post(rpc));

        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        tokio::spawn(async { axum::serve(listener, router).await.unwrap() });
        vec![url]
    }

    async fn warnings(expected: &[&str], urls: &[String]) -> Vec<String> {
        let probe = ClientProbe { expected: expected.iter().copied().map(network).collect() };
        [probe.beacon_nodes(urls).await, probe.execution_clients(urls).await].concat()
    }

    #[tokio::test]
    async fn only_a_client_that_the_node_could_not_use_gets_a_warning() {
        let synced = hoodi_clients(false).await;
        assert_eq!(warnings(&["hoodi"], &synced).await, [""; 0]);
        assert_eq!(warnings(&[], &synced).await, [""; 0]);

        let other = warnings(&["mainnet"], &synced).await;
        assert_eq!(other.len(), 2);
        let mismatch = "is on hoodi, but your cluster is on mainnet.";
        assert!(other.iter().all(|warning| warning.ends_with(mismatch)), "{other:?}");

        let syncing = warnings(&["hoodi"], &hoodi_clients(true).await).await;
        assert!(matches!(&syncing[..], [only] if only.contains("still syncing")), "{syncing:?}");
    }

    #[tokio::test]
    async fn closed_port_gets_a_warning_without_its_secrets() {
        let port = hearth_p2p::free_ports(1).unwrap()[0];
        let urls = [format!("http://maya:hunter2@127.0.0.1:{port}/v2/hunter2hunter2")];
        let warnings = warnings(&[], &urls).await;
        assert_eq!(warnings.len(), 2);
        for warning in warnings {
            assert!(warning.contains(&format!(":{port}")), "{warning}");
            assert!(!warning.contains("hunter2"), "{warning}");
        }
    }
}
