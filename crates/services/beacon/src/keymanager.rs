//! A client for the Keymanager API, through which a validator client lists, deletes and imports
//! keys.
//!
//! Invariant: the token only goes to the given address. It's never sent through a proxy or a
//! redirect, or over plain HTTP to a public IP address, and it never appears in an error. Keys
//! are only sent over loopback or HTTPS.
//!
//! Source: ethereum/keymanager-APIs.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::time::Duration;

use hearth_model::secret::Secret;
use hearth_types::typed::bare;
use hearth_types::{ExecutionAddress, ValidatorPubkey, is_public_address};
use hearth_web::{Access, Secrets, innermost};
use reqwest::{Client, Method, Url};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use thiserror::Error;
use tokio::net::lookup_host;
use tokio::time::timeout;

use crate::error::{Problem, short};
use crate::http::{read_counting, tls};

const KEYSTORES: &str = "/eth/v1/keystores";
const REMOTE_KEYS: &str = "/eth/v1/remotekeys";

/// Time limit for resolving the host name, and for connecting.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
const QUERY_TIMEOUT: Duration = Duration::from_secs(5);
/// Time limit of a request that makes the client decrypt keystores, or export its history.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(120);
/// Size limit of a response. A year of one validator's history takes about 12 MB.
const MAX_RESPONSE_BYTES: usize = 512 << 20;

/// Reason why a request to a validator client failed.
#[derive(Clone, Debug, Error, Eq, PartialEq)]
pub enum KeymanagerError {
    /// The text is left out, since it may contain a password.
    #[error("a Keymanager API's address is only a host and a port, such as http://127.0.0.1:7500")]
    Address,
    #[error("the address is on the internet, where plain HTTP would expose the token")]
    Unencrypted,
    #[error("plain HTTP to another computer would expose the full keys")]
    KeysExposed,
    /// Nothing accepts connections, or the connection broke.
    #[error("{0}")]
    Down(String),
    #[error("the token was rejected")]
    Unauthorized,
    #[error("status {status}: {message}")]
    Status { status: u16, message: String },
    /// The response is late, too long or malformed.
    #[error("{0}")]
    Unusable(String),
}

/// What a client did with one key of a request.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq)]
pub struct KeyOutcome {
    pub status: KeyStatus,
    /// The client's explanation, on one line.
    #[serde(default)]
    pub message: Option<String>,
}

/// The statuses of deleting and importing a key.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq)]
#[serde(rename_all = "snake_case")]
pub enum KeyStatus {
    Deleted,
    /// The client doesn't have the key, but has a history for it.
    NotActive,
    NotFound,
    Imported,
    /// The client already has the key.
    Duplicate,
    #[serde(other)]
    Error,
}

/// The response to a deletion.
#[derive(Clone, Debug)]
pub struct Deletion {
    /// In the order of the request. A client with a bug may leave some out.
    pub outcomes: Vec<KeyOutcome>,
    /// The keys' signing history (EIP-3076), exactly as the client wrote it.
    pub history: String,
}

#[derive(Deserialize)]
struct Data<T> {
    data: T,
}

#[derive(Deserialize)]
struct ListedKey {
    #[serde(alias = "validating_pubkey")]
    pubkey: ValidatorPubkey,
}

/// The Keymanager API of one validator client.
pub struct Keymanager {
    client: Client,
    base: Url,
    token: Option<Secret>,
    is_confidential: bool,
}

impl Keymanager {
    /// Resolves `address`, and sends nothing yet. Without a token, requests can only show whether
    /// the client is running.
    pub async fn new(address: &str, token: Option<Secret>) -> Result<Self, KeymanagerError> {
        let base = parse_address(address)?;
        let host = base.host_str().ok_or(KeymanagerError::Address)?;
        let port = base.port_or_known_default().ok_or(KeymanagerError::Address)?;
        let is_https = base.scheme() == "https";

        let lookup = timeout(CONNECT_TIMEOUT, lookup_host((host.trim_matches(['[', ']']), port)));
        let Ok(Ok(resolved)) = lookup.await else {
            return Err(KeymanagerError::Down(format!("{host} can't be resolved")));
        };
        let resolved = Vec::from_iter(resolved);
        check_privacy(is_https, &resolved)?;

        // Connections use the addresses that were checked, because a second lookup could differ.
        let tls = tls(is_https).map_err(|error| KeymanagerError::Unusable(error.to_string()))?;
        let builder = Access::Direct.client(tls).resolve_to_addrs(host, &resolved);
        let client = builder.connect_timeout(CONNECT_TIMEOUT).build();
        let client = client.map_err(|error| KeymanagerError::Unusable(innermost(&error)))?;
        Ok(Self { client, base, token, is_confidential: is_confidential(is_https, &resolved) })
    }

    /// The address in its normal form, such as `http://127.0.0.1:7500`.
    pub fn address(&self) -> String {
        self.base.origin().ascii_serialization()
    }

    /// Lists the keys that the client signs with, both its own and those of remote signers.
    pub async fn keys(&self) -> Result<BTreeSet<ValidatorPubkey>, KeymanagerError> {
        let list = async |path| -> Result<_, KeymanagerError> {
            // Go encodes an empty list as `null`.
            Ok(self.get::<Option<Vec<ListedKey>>>(path).await?.unwrap_or_default())
        };
        let (local, remote) = (list(KEYSTORES).await?, list(REMOTE_KEYS).await?);
        Ok(local.iter().chain(&remote).map(|key| key.pubkey).collect())
    }

    /// Returns `None` if the client has no fee recipient for the validator, or the zero address.
    pub async fn fee_recipient(
        &self,
        validator: ValidatorPubkey,
    ) -> Result<Option<ExecutionAddress>, KeymanagerError> {
        let text = self.setting(validator, "feerecipient", "ethaddress").await?;
        let address = text.and_then(|text| text.parse().ok());
        Ok(address.filter(|address| *address != ExecutionAddress::new([0; 20])))
    }

    /// Returns `None` if the client has no graffiti for the validator that fits into a block.
    pub async fn graffiti(
        &self,
        validator: ValidatorPubkey,
    ) -> Result<Option<String>, KeymanagerError> {
        let text = self.setting(validator, "graffiti", "graffiti").await?.unwrap_or_default();
        // Prysm pads it to 32 bytes.
        let text = text.trim_end_matches('\0');
        Ok((1..=32).contains(&text.len()).then(|| text.to_owned()))
    }

    pub async fn set_fee_recipient(
        &self,
        validator: ValidatorPubkey,
        address: ExecutionAddress,
    ) -> Result<(), KeymanagerError> {
        let path = format!("/eth/v1/validator/{validator}/feerecipient");
        self.send(Method::POST, &path, Some(json!({ "ethaddress": address }))).await.map(drop)
    }

    pub async fn set_graffiti(
        &self,
        validator: ValidatorPubkey,
        graffiti: &str,
    ) -> Result<(), KeymanagerError> {
        let path = format!("/eth/v1/validator/{validator}/graffiti");
        self.send(Method::POST, &path, Some(json!({ "graffiti": graffiti }))).await.map(drop)
    }

    /// Asks the client to delete these keys. It may have done so even if this fails.
    pub async fn delete(
        &self,
        validators: &[ValidatorPubkey],
    ) -> Result<Deletion, KeymanagerError> {
        let body = json!({ "pubkeys": validators });
        let mut response: Value = decode(&self.send(Method::DELETE, KEYSTORES, Some(body)).await?)?;

        // The specification has the history as a string, but some clients send the object.
        let history = match response.get_mut("slashing_protection").map(Value::take) {
            Some(Value::String(text)) => text,
            other => other.unwrap_or_default().to_string(),
        };
        Ok(Deletion { outcomes: self.outcomes(response), history })
    }

    /// Fails if [`Self::import`] would, because others could read the keys on their way.
    pub const fn check_import(&self) -> Result<(), KeymanagerError> {
        if self.is_confidential { Ok(()) } else { Err(KeymanagerError::KeysExposed) }
    }

    /// Asks the client to import keystores that all have this password, along with their history.
    /// The outcomes are in the order of the keystores.
    pub async fn import(
        &self,
        keystores: &[String],
        password: &Secret,
        history: Option<&str>,
    ) -> Result<Vec<KeyOutcome>, KeymanagerError> {
        self.check_import()?;
        let passwords = vec![password; keystores.len()];
        let body = match history {
            Some(history) => json!({
                "keystores": keystores, "passwords": passwords, "slashing_protection": history,
            }),
            None => json!({ "keystores": keystores, "passwords": passwords }),
        };
        Ok(self.outcomes(decode(&self.send(Method::POST, KEYSTORES, Some(body)).await?)?))
    }

    /// Returns no outcomes if they're malformed, so that the rest of the response isn't lost.
    fn outcomes(&self, response: Value) -> Vec<KeyOutcome> {
        let Ok(Data { data: mut outcomes }) = Data::<Vec<KeyOutcome>>::deserialize(response) else {
            return Vec::new();
        };
        for outcome in &mut outcomes {
            outcome.message = outcome.message.take().map(|message| self.quote(&message));
        }
        outcomes
    }

    /// Reads one of a validator's settings. Clients disagree on the status for a missing one, so
    /// any error status stands for that.
    async fn setting(
        &self,
        validator: ValidatorPubkey,
        name: &str,
        field: &str,
    ) -> Result<Option<String>, KeymanagerError> {
        match self.get::<Value>(&format!("/eth/v1/validator/{validator}/{name}")).await {
            Ok(data) => Ok(data.get(field).and_then(Value::as_str).map(str::to_owned)),
            Err(KeymanagerError::Status { .. }) => Ok(None),
            Err(error) => Err(error),
        }
    }

    async fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, KeymanagerError> {
        // The field is looked up by hand, because serde would take a missing one for `null`.
        let mut response: Value = decode(&self.send(Method::GET, path, None).await?)?;
        let data = response.get_mut("data").map(Value::take);
        data.and_then(|data| T::deserialize(data).ok()).ok_or_else(malformed)
    }

    /// Returns the body of a successful response.
    async fn send(
        &self,
        method: Method,
        path: &str,
        body: Option<Value>,
    ) -> Result<Vec<u8>, KeymanagerError> {
        let url = self.base.join(path).map_err(|_| KeymanagerError::Address)?;
        let mut request = self.client.request(method, url);
        if let Some(token) = &self.token {
            request = request.bearer_auth(token.reveal());
        }
        if let Some(body) = &body {
            request = request.json(body);
        }

        let exchange = async {
            let response = request.send().await.map_err(|error| match error.is_builder() {
                // The token has characters that a header can't contain.
                true => KeymanagerError::Unauthorized,
                false => KeymanagerError::Down(self.quote(&innermost(&error))),
            })?;
            let status = response.status().as_u16();
            match (status, read_counting(response, MAX_RESPONSE_BYTES, |_| {}).await) {
                (401 | 403, _) => Err(KeymanagerError::Unauthorized),
                // A reverse proxy reports that the client is down.
                (502, _) => Err(KeymanagerError::Down("status 502".to_owned())),
                (_, Err(Problem::Connection(reason))) => Err(KeymanagerError::Down(reason)),
                (_, Err(problem)) => Err(KeymanagerError::Unusable(problem.to_string())),
                (200..=299, Ok(body)) => Ok(body),
                (_, Ok(body)) => {
                    let message = self.quote(&String::from_utf8_lossy(&body));
                    Err(KeymanagerError::Status { status, message })
                }
            }
        };

        let limit = if body.is_some() { CHANGE_TIMEOUT } else { QUERY_TIMEOUT };
        let late = |_| format!("no response within {} seconds", limit.as_secs());
        timeout(limit, exchange).await.map_err(late).map_err(KeymanagerError::Unusable)?
    }

    /// Shortens a message from the client, which may repeat the token.
    fn quote(&self, message: &str) -> String {
        let mut secrets = Secrets::default();
        secrets.add(self.token.as_ref().map_or("", Secret::reveal));
        short(&secrets.remove_from(&String::from_iter(message.chars().take(2_000))))
    }
}

/// Accepts only a scheme, a host and a port, so that the address can be saved and shown.
fn parse_address(text: &str) -> Result<Url, KeymanagerError> {
    let url = Url::parse(bare(text)).map_err(|_| KeymanagerError::Address)?;
    let is_origin = url.as_str() == format!("{}/", url.origin().ascii_serialization());
    let is_web = matches!(url.scheme(), "http" | "https");
    if is_origin && is_web { Ok(url) } else { Err(KeymanagerError::Address) }
}

fn check_privacy(is_https: bool, resolved: &[SocketAddr]) -> Result<(), KeymanagerError> {
    let is_public = resolved.iter().any(|address| is_public_address(address.ip()));
    if is_public && !is_https { Err(KeymanagerError::Unencrypted) } else { Ok(()) }
}

fn is_confidential(is_https: bool, resolved: &[SocketAddr]) -> bool {
    is_https || resolved.iter().all(|address| address.ip().to_canonical().is_loopback())
}

fn decode(body: &[u8]) -> Result<Value, KeymanagerError> {
    serde_json::from_slice(body).map_err(|_| malformed())
}

fn malformed() -> KeymanagerError {
    KeymanagerError::Unusable("the response isn't from a Keymanager API".to_owned())
}

#[cfg(test)]
mod tests {
    use axum::Router;
    use axum::http::StatusCode;
    use axum::response::Redirect;
    use axum::routing::get;

    use super::*;

    const TOKEN: &str = "api-token-0x5ec2e75ec2e7";

    // Shows: keymanager-secrets
    #[test]
    fn keys_are_only_sent_over_loopback_or_https() {
        for (is_https, resolved, is_allowed) in [
            (false, "127.0.0.1:1 [::1]:1", true),
            (false, "127.0.0.1:1 192.168.1.5:1", false),
            (true, "192.168.1.5:1", true),
        ] {
            let addresses = Vec::from_iter(resolved.split(' ').map(|it| it.parse().unwrap()));
            assert_eq!(is_confidential(is_https, &addresses), is_allowed, "{resolved}");
        }
    }

    // Shows: keymanager-secrets
    #[test]
    fn plain_http_is_refused_if_any_resolved_address_is_public() {
        for (is_https, resolved, is_allowed) in [
            (false, "127.0.0.1:1 [::1]:1", true),
            (false, "192.168.1.5:1", true),
            (false, "203.0.113.7:1", false),
            (false, "192.168.1.5:1 [2001:db8::1]:1", false),
            (false, "[::ffff:203.0.113.7]:1", false),
            (true, "203.0.113.7:1", true),
        ] {
            let addresses = Vec::from_iter(resolved.split(' ').map(|it| it.parse().unwrap()));
            assert_eq!(check_privacy(is_https, &addresses).is_ok(), is_allowed, "{resolved}");
        }
    }

    #[test]
    fn address_is_only_a_host_and_a_port() {
        assert!(parse_address(" http://localhost:7500/ ").is_ok());
        for text in ["localhost:7500", "ftp://nas", "http://sam:pw@nas", "http://nas/key", ""] {
            assert_eq!(parse_address(text), Err(KeymanagerError::Address), "{text}");
        }
    }

    // Shows: keymanager-secrets
    #[tokio::test]
    async fn unclear_response_is_never_an_empty_list_and_never_shows_the_token() {
        let empty = || get(async || r#"{"data":[]}"#);
        let refusal = get(async || (StatusCode::BAD_REQUEST, format!("bad header {TOKEN}")));
        for (name, local, remote, expected) in [
            ("redirect", get(async || Redirect::temporary(REMOTE_KEYS)), empty(), "status 307"),
            ("no data", get(async || "{}"), empty(), "isn't from a Keymanager API"),
            ("remote keys refused", empty(), refusal, "status 400: bad header"),
        ] {
            let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
            let address = format!("http://{}", listener.local_addr().unwrap());
            let routes = Router::new().route(KEYSTORES, local).route(REMOTE_KEYS, remote);
            let server = tokio::spawn(axum::serve(listener, routes).into_future());

            let client = Keymanager::new(&address, Some(TOKEN.into())).await.unwrap();
            let error = client.keys().await.unwrap_err().to_string();
            assert!(error.contains(expected) && !error.contains("5ec2e7"), "{name}: {error}");
            server.abort();
        }
    }
}
