//! Looks up the addresses of relays that are configured by URL, such as Obol's. Such a URL returns
//! the relay's libp2p addresses. It's fetched at startup and then every two minutes, because a
//! relay can change its address and key.
//!
//! Source: obol-p2p.md 2.4.

use std::time::Duration;

use hearth_beacon::{NodeUrl, download_directly};
use hearth_obol::enr::Enr;
use hearth_p2p::{Host, is_relay_url, peer_id_of};
use hearth_settings::redacted;
use hearth_types::{Backoff, Jitter};
use tokio::task::JoinSet;
use tokio::time::sleep;

/// Time between two successful requests.
const REFRESH_INTERVAL: Duration = Duration::from_secs(120);
/// Delay after the first failed request. It grows with each further failure.
const MIN_RETRY_DELAY: Duration = Duration::from_millis(100);
/// Longest delay after a failed request.
const MAX_RETRY_DELAY: Duration = Duration::from_secs(5);
/// Maximum number of bytes to read from a response.
const ANSWER_BYTES: usize = 64 << 10;
/// Maximum number of addresses to use for one relay. Obol's relays have up to eight.
const MAX_RELAY_ADDRESSES: usize = 16;

/// Cluster data that is sent to a relay.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct RelayQuery {
    /// First digits of the lock hash, or of the definition hash if there is no lock yet.
    pub cluster: String,
    /// UUID of the cluster definition.
    pub uuid: String,
}

impl RelayQuery {
    /// Creates the query from a cluster's lock hash, or from its definition hash if there's no lock
    /// yet.
    pub fn new(hash: &[u8], uuid: &str) -> Self {
        Self { cluster: hex::encode(hash).chars().take(7).collect(), uuid: uuid.to_owned() }
    }

    fn headers(&self) -> [(&'static str, String); 2] {
        // A definition may contain control characters. A header must not.
        let plain =
            |text: &str| text.chars().filter(char::is_ascii_graphic).take(64).collect::<String>();
        [("Charon-Cluster", plain(&self.cluster)), ("Cluster-Uuid", plain(&self.uuid))]
    }
}

/// Keeps looking up all relays that are configured by URL, until the returned set is dropped.
pub fn find_relays(host: &Host, relays: &[String], query: &RelayQuery) -> JoinSet<()> {
    let mut finding = JoinSet::new();
    for relay in relays.iter().filter(|relay| is_relay_url(relay)) {
        finding.spawn(keep_relay_updated(host.clone(), relay.clone(), query.clone()));
    }
    finding
}

/// Keeps the host's addresses for one relay up to date. Never returns.
async fn keep_relay_updated(host: Host, relay: String, query: RelayQuery) {
    if relay.starts_with("http://") {
        tracing::warn!(
            relay = redacted(&relay),
            "relay URL is unencrypted, addresses can be forged"
        );
    }
    loop {
        let addresses = find_with_retries(&relay, &query).await;
        if let Err(error) = host.set_relay_addresses(&relay, &addresses) {
            tracing::warn!(relay = redacted(&relay), %error, "relay returned unusable addresses");
        }
        sleep(REFRESH_INTERVAL).await;
    }
}

async fn find_with_retries(relay: &str, query: &RelayQuery) -> Vec<String> {
    let mut backoff = Backoff::new(MIN_RETRY_DELAY, 1.6, MAX_RETRY_DELAY, Jitter::All(0.2));
    loop {
        match find(relay, query).await {
            Ok(addresses) => return addresses,
            Err(reason) => {
                tracing::debug!(relay = redacted(relay), reason, "cannot look up relay addresses");
            }
        }
        sleep(backoff.failed(rand::random())).await;
    }
}

/// Fetches a relay's addresses once. They're multiaddrs that include the relay's peer ID.
pub(crate) async fn find(relay: &str, query: &RelayQuery) -> Result<Vec<String>, String> {
    let url: NodeUrl = relay.trim().parse().map_err(|error| format!("{error}"))?;
    let body = download_directly(&url, &query.headers(), ANSWER_BYTES)
        .await
        .map_err(|error| error.to_string())?;
    read(&body)
}

/// Parses a relay's response, which is an ENR or a JSON list of multiaddrs. A long list is
/// truncated, because every address gets dialed.
pub(crate) fn read(body: &[u8]) -> Result<Vec<String>, String> {
    let text = std::str::from_utf8(body).map_err(|_| "not a text")?.trim();
    if !text.starts_with("enr:") {
        let listed: Vec<String> = serde_json::from_str(text)
            .map_err(|_| "neither a node's record nor a list of addresses")?;
        return Ok(listed.into_iter().take(MAX_RELAY_ADDRESSES).collect());
    }

    let record = Enr::parse(text).map_err(|error| error.to_string())?;
    let socket = record.tcp().ok_or("the relay's ENR has no address")?;
    let id = peer_id_of(&record.public_key().to_bytes());
    Ok(vec![format!("/ip4/{}/tcp/{}/p2p/{id}", socket.ip(), socket.port())])
}

#[cfg(test)]
mod tests {
    use super::*;

    /// From EIP-778: 127.0.0.1, with a UDP port only.
    const RECORD: &str = "enr:-IS4QHCYrYZbAKWCBRlAy5zzaDZXJBGkcnh4MHcBFZntXNFrdvJjX04jRzjzCBOonrkTfj499SZuOh8R33Ls8RRcy5wBgmlkgnY0gmlwhH8AAAGJc2VjcDI1NmsxoQPKY0yuDUmstAHYpMa2_oxVtw0RW_QAdpzBQA8yWM0xOIN1ZHCCdl8";

    #[test]
    fn relay_addresses_are_a_list_or_an_enr() {
        let list = r#" ["/ip4/192.0.2.1/tcp/3610/p2p/16Uiu2HAm", "/dns/relay.example/udp/3610/quic-v1/p2p/16Uiu2HAm"] "#;
        assert_eq!(read(list.as_bytes()).unwrap().len(), 2);
        let endless = serde_json::to_string(&vec!["/ip4/192.0.2.1/tcp/3610"; 2_000]).unwrap();
        assert_eq!(
            read(endless.as_bytes()).unwrap().len(),
            MAX_RELAY_ADDRESSES,
            "only the first addresses are dialed"
        );
        for (body, expected) in [
            (RECORD.as_bytes(), "no address"),
            (b"enr:-nonsense".as_slice(), "base64"),
            (b"<html>", "neither"),
            (b"{\"addrs\": []}", "neither"),
            (b"\xff\xfe", "not a text"),
        ] {
            let error = read(body).unwrap_err();
            assert!(error.contains(expected), "{error}");
        }
    }

    #[test]
    fn headers_contain_no_control_characters() {
        let query = RelayQuery::new(&[0xab, 0xcd, 0xef, 0x01], "A-1\r\nEvil: yes");
        let [cluster, uuid] = query.headers();
        assert_eq!((cluster.1.as_str(), uuid.1.as_str()), ("abcdef0", "A-1Evil:yes"));
    }
}
