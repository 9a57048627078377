//! Runs a peer-to-peer relay, which connects nodes that can't reach each other directly. Any
//! operator with a public address can run one for their cluster. It doesn't depend on the rest of
//! the node.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use axum::extract::State;
use axum::{Json, Router};
use hearth_obol::enr::Enr;
pub use hearth_p2p::RelayEvent;
use hearth_p2p::{RelayBounds, RelayServer, StartError, public_key_of, serve_relay};
use hearth_runtime::http_server::{self, Bounds};
use hearth_signer::identity::{self, IdentityError};
use thiserror::Error;
use tokio::net::TcpListener;
use tokio::sync::{mpsc, watch};
use tokio_util::sync::CancellationToken;

/// Name of the relay's key file.
const KEY_FILE: &str = "relay-private-key";
/// Limits for the HTTP page that lists the relay's addresses. Each node requests it every two
/// minutes.
const HTTP_LIMITS: Bounds =
    Bounds { connections: 64, idle: Duration::from_secs(5), answer: Duration::from_secs(10) };

/// Configuration of a relay.
#[derive(Clone, Debug)]
pub struct Relay {
    /// The folder that holds the relay's key. Both are created if they're missing. The relay's
    /// address contains the public key.
    pub folder: PathBuf,
    /// Listening addresses, `ip:port`.
    pub listen: Vec<String>,
    /// Public addresses, `host:port`. If empty, the listening addresses.
    pub announce: Vec<String>,
    /// The maximum number of reservations. A node needs one to accept connections through the
    /// relay.
    pub max_reservations: usize,
    /// Nodes that always get a reservation, on top of `max_reservations`. Each is given by its ENR,
    /// or by the peer ID that the relay shows.
    pub reserved_nodes: Vec<String>,
    /// Where to serve the HTTP page that lists the relay's addresses, for nodes that only know its
    /// URL.
    pub http_address: SocketAddr,
}

/// Why a relay couldn't run.
#[derive(Debug, Error)]
pub enum RelayError {
    /// The relay's key cannot be read or written.
    #[error(transparent)]
    Identity(#[from] IdentityError),
    /// The folder cannot be created.
    #[error("cannot create the folder {}: {source}", path.display())]
    Folder {
        /// The folder.
        path: PathBuf,
        /// Cause.
        source: std::io::Error,
    },
    /// An entry of [`Relay::reserved_nodes`] is neither an ENR nor a peer ID.
    #[error(
        "{0:?} doesn't identify a node. Use its ENR (enr:…) or the peer ID \
         that the relay shows (16Uiu2…)"
    )]
    Node(String),
    /// The network cannot be used.
    #[error(transparent)]
    Network(#[from] StartError),
}

/// Runs a relay until `stop`.
pub async fn run_relay(
    relay: Relay,
    events: mpsc::UnboundedSender<RelayEvent>,
    stop: CancellationToken,
) -> Result<(), RelayError> {
    let Relay {
        folder,
        listen,
        announce,
        max_reservations: places,
        reserved_nodes: named,
        http_address: page,
    } = relay;
    let named = named.iter().map(|node| parse_node_key(node)).collect::<Result<_, _>>()?;

    std::fs::create_dir_all(&folder)
        .map_err(|source| RelayError::Folder { path: folder.clone(), source })?;
    let path = folder.join(KEY_FILE);
    let key = if path.exists() {
        identity::load(&path)?
    } else {
        identity::create(&path, &mut rand::rng())?
    };

    let bounds = RelayBounds {
        reservations: places,
        circuits: places.saturating_mul(2),
        ..RelayBounds::default()
    };
    let server = RelayServer {
        secret_key: key.to_bytes(),
        listen,
        quic: true,
        announce,
        agent: concat!("hearth/", env!("CARGO_PKG_VERSION")).into(),
        named,
        bounds,
    };

    let (addresses, shown) = watch::channel(Vec::new());
    match TcpListener::bind(page).await {
        Ok(listener) => {
            tokio::spawn(http_server::serve(
                listener,
                address_page(shown),
                HTTP_LIMITS,
                stop.clone(),
            ));
        }
        // This isn't fatal, because nodes that already know the addresses don't need the page.
        Err(error) => {
            tracing::warn!(%page, %error, "cannot serve the page with the relay's addresses")
        }
    }

    // Pass the relay's events on to the caller, and update the page when its addresses change.
    let (sender, mut own_events) = mpsc::unbounded_channel();
    let forward_events = async {
        while let Some(event) = own_events.recv().await {
            if let RelayEvent::Listening(known) = &event {
                addresses.send_replace(reachable_addresses(known));
            }
            let _ = events.send(event);
        }
    };
    let (outcome, ()) = tokio::join!(serve_relay(server, sender, stop), forward_events);
    Ok(outcome?)
}

/// Builds the page that lists the relay's addresses as JSON. It's served at every path, because
/// Charon configurations may use `/enr` as well.
///
/// Source: obol-p2p.md 2.4.
fn address_page(addresses: watch::Receiver<Vec<String>>) -> Router {
    async fn list(State(addresses): State<watch::Receiver<Vec<String>>>) -> Json<Vec<String>> {
        Json(addresses.borrow().clone())
    }
    Router::new().fallback(list).with_state(addresses)
}

/// Drops the loopback addresses, unless they're the only ones.
fn reachable_addresses(addresses: &[String]) -> Vec<String> {
    let is_loopback =
        |address: &&String| address.starts_with("/ip4/127.") || address.starts_with("/ip6/::1/");
    let others: Vec<String> =
        addresses.iter().filter(|address| !is_loopback(address)).cloned().collect();
    if others.is_empty() { addresses.to_vec() } else { others }
}

/// Extracts a node's public key from its ENR or peer ID.
fn parse_node_key(node: &str) -> Result<[u8; 33], RelayError> {
    let node = node.trim();
    if let Ok(record) = Enr::parse(node) {
        return Ok(record.public_key().to_bytes());
    }
    public_key_of(node).map_err(|_| RelayError::Node(node.to_owned()))
}

#[cfg(test)]
mod tests {
    use hearth_beacon::{NodeUrl, download};
    use hearth_p2p::peer_id_of;

    use super::*;

    #[tokio::test]
    async fn page_lists_the_addresses_that_other_computers_reach() {
        let [own, tcp, quic] = [
            "/ip4/127.0.0.1/tcp/3640",
            "/ip4/192.0.2.9/tcp/3640",
            "/ip4/192.0.2.9/udp/3640/quic-v1",
        ];
        let known = [own, tcp, quic].map(|address| format!("{address}/p2p/16Uiu2"));
        let (_addresses, shown) = watch::channel(reachable_addresses(&known));
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let stop = CancellationToken::new();
        tokio::spawn(http_server::serve(listener, address_page(shown), HTTP_LIMITS, stop.clone()));
        for path in ["", "/enr"] {
            let url: NodeUrl = format!("http://{address}{path}").parse().unwrap();
            let page = download(&url, 10_000).await.unwrap();
            assert_eq!(serde_json::from_slice::<Vec<String>>(&page).unwrap(), known[1..], "{path}");
        }
        assert_eq!(reachable_addresses(&known[..1]), known[..1], "a relay for this computer only");
        stop.cancel();
    }

    #[test]
    fn node_is_named_by_its_enr_or_its_id() {
        // From EIP-778.
        let record = "enr:-IS4QHCYrYZbAKWCBRlAy5zzaDZXJBGkcnh4MHcBFZntXNFrdvJjX04jRzjzCBOonrkTfj499SZuOh8R33Ls8RRcy5wBgmlkgnY0gmlwhH8AAAGJc2VjcDI1NmsxoQPKY0yuDUmstAHYpMa2_oxVtw0RW_QAdpzBQA8yWM0xOIN1ZHCCdl8";
        let key = parse_node_key(record).unwrap();
        assert_eq!(parse_node_key(&format!(" {}\n", peer_id_of(&key))).unwrap(), key);
        for wrong in ["", "maya", "enr:-xx", "/ip4/192.0.2.9/tcp/3640/p2p/16Uiu2"] {
            assert!(parse_node_key(wrong).is_err(), "{wrong}");
        }
    }
}
