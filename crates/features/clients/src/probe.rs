//! HTTP requests to the clients, checkpoint providers and the publisher. No response is trusted.

use std::time::Duration;

use futures::future::join_all;
use hearth_api::clients::ClientLayer;
use hearth_types::Root;
use reqwest::{Client, RequestBuilder};
use serde_json::{Value, json};

use crate::checkpoint::{FinalizedBlock, ProviderRoot};
use crate::http::{HttpClientError, body, client};
use crate::makers::UpstreamReleases;
use crate::setup::Setup;

/// Time limit for a whole response from a client on this computer.
const LOCAL_TIMEOUT: Duration = Duration::from_secs(3);
/// Time limit for a whole response from a remote server.
const REMOTE_TIMEOUT: Duration = Duration::from_secs(15);
/// Size limit for a response from a client or a checkpoint provider.
const MAX_BYTES: usize = 64 << 10;
/// How many slots a beacon node's head may lag before it no longer counts as following the chain.
/// With Prysm, this is the only sign that its execution client is gone.
const MAX_DISTANCE: u64 = 8;

/// HTTP clients. Cheap to clone.
#[derive(Clone, Debug)]
pub(crate) struct Prober {
    /// For checkpoint providers, catalogues and the files that they list.
    pub(crate) remote: Client,
    /// For the client teams' servers.
    pub(crate) makers: UpstreamReleases,
    /// For the clients on this computer. It uses no proxy.
    local: Client,
}

/// What the two clients reported in one poll.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub(crate) struct ClientReadings {
    /// Whether the execution client responds.
    pub(crate) execution_answers: bool,
    pub(crate) execution_peers: Option<u32>,
    pub(crate) consensus_peers: Option<u32>,
    /// The current slot, according to the beacon node. `None` if it doesn't respond.
    pub(crate) slot: Option<u64>,
    /// The slot of the beacon node's head.
    pub(crate) head: Option<u64>,
    /// Whether both clients are following the head of the chain.
    pub(crate) follow: bool,
}

/// Sends a request, and returns one top-level field of its JSON response.
async fn field(request: RequestBuilder, name: &str) -> Option<Value> {
    let mut answer: Value = serde_json::from_slice(&body(request, MAX_BYTES).await.ok()?).ok()?;
    answer.get_mut(name).map(Value::take)
}

/// Reads the integer at a JSON pointer, whether it's a number or a decimal string.
fn number(data: &Value, pointer: &str) -> Option<u64> {
    let value = data.pointer(pointer)?;
    value.as_u64().or_else(|| value.as_str()?.parse().ok())
}

fn root(data: &Value, name: &str) -> Option<Root> {
    // Providers that run checkpointz leave out the `0x` prefix.
    hex::decode(data.get(name)?.as_str()?).ok()?.try_into().ok().map(Root::new)
}

impl Prober {
    /// Blocks. Errors: the certificates of the system cannot be read.
    pub(crate) fn new() -> Result<Self, HttpClientError> {
        let remote = client(|client| client)?;
        let local = client(|client| client.no_proxy().timeout(LOCAL_TIMEOUT))?;
        Ok(Self { remote, makers: UpstreamReleases::new()?, local })
    }

    /// Downloads a file of at most `most` bytes. Errors: the cause, as a sentence without its full
    /// stop.
    pub(crate) async fn file(&self, url: &str, most: usize) -> Result<Vec<u8>, String> {
        body(self.remote.get(url).timeout(REMOTE_TIMEOUT), most).await
    }

    async fn beacon(&self, setup: &Setup, path: &str) -> Option<Value> {
        field(self.local.get(setup.url(ClientLayer::Consensus) + path), "data").await
    }

    async fn execution(&self, setup: &Setup, method: &str) -> Option<Value> {
        let call = json!({"jsonrpc": "2.0", "id": 1, "method": method, "params": []});
        field(self.local.post(setup.url(ClientLayer::Execution)).json(&call), "result").await
    }

    /// Polls both clients for their sync status and peer counts.
    pub(crate) async fn look(&self, setup: &Setup) -> ClientReadings {
        let (syncing, connected, importing, peers) = tokio::join!(
            self.beacon(setup, "/eth/v1/node/syncing"),
            self.beacon(setup, "/eth/v1/node/peer_count"),
            self.execution(setup, "eth_blockNumber"),
            self.execution(setup, "net_peerCount"),
        );

        let syncing = syncing.unwrap_or_default();
        let head = number(&syncing, "/head_slot");
        let distance = number(&syncing, "/sync_distance");
        let is_set = |flag: &&str| syncing.get(*flag).and_then(Value::as_bool) == Some(true);
        let hex_number =
            |value: Value| u32::from_str_radix(value.as_str()?.strip_prefix("0x")?, 16).ok();

        ClientReadings {
            execution_answers: importing.is_some(),
            execution_peers: peers.and_then(hex_number),
            consensus_peers: connected
                .and_then(|data| number(&data, "/connected")?.try_into().ok()),
            slot: head.zip(distance).map(|(head, distance)| head.saturating_add(distance)),
            head,
            follow: importing.is_some()
                && distance.is_some_and(|distance| distance <= MAX_DISTANCE)
                && !["is_syncing", "is_optimistic", "el_offline"].iter().any(is_set),
        }
    }

    /// The beacon node's genesis time, in seconds, and its genesis validators root.
    pub(crate) async fn genesis(&self, setup: &Setup) -> Option<(u64, Root)> {
        let data = self.beacon(setup, "/eth/v1/beacon/genesis").await?;
        number(&data, "/genesis_time").zip(root(&data, "genesis_validators_root"))
    }

    pub(crate) async fn final_block(&self, setup: &Setup) -> Option<FinalizedBlock> {
        let data = self.beacon(setup, "/eth/v1/beacon/headers/finalized").await?;
        Some(FinalizedBlock {
            slot: number(&data, "/header/message/slot")?,
            root: root(&data, "root")?,
        })
    }

    /// Asks all these providers concurrently for their block root at `slot`.
    pub(crate) async fn roots(&self, providers: &[&str], slot: u64) -> Vec<ProviderRoot> {
        let ask = |provider: &&str| {
            let request = self.remote.get(format!("{provider}/eth/v1/beacon/blocks/{slot}/root"));
            let provider = (*provider).to_owned();
            async move {
                (
                    provider,
                    field(request.timeout(REMOTE_TIMEOUT), "data")
                        .await
                        .and_then(|data| root(&data, "root")),
                )
            }
        };
        join_all(Vec::from_iter(providers.iter().map(ask))).await
    }
}
