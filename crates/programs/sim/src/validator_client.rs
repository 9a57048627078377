//! A mock of the validator client that a key is migrated from. It only has a Keymanager API, and
//! signs nothing.
//!
//! Source: the responses of Prysm 7.5.0 and Lodestar 1.49.0.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{Ipv4Addr, TcpListener};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use axum::body::{Body, Bytes};
use axum::extract::State;
use axum::http::header::AUTHORIZATION;
use axum::http::{HeaderMap, Method, StatusCode, Uri};
use axum::response::{IntoResponse, Response};
use axum::{Json, Router};
use hearth_types::{Epoch, ExecutionAddress, Root, ValidatorPubkey};
use serde::Deserialize;
use serde_json::{Value, json};
use tokio_util::sync::{CancellationToken, DropGuard};

const TOKEN: &str = "api-token-0x6d6f636b2076616c696461746f72";

/// The client that the mock imitates.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Behavior {
    Prysm,
    Lodestar,
    /// Lodestar with `--importKeystores`, which loads its original keys at every startup.
    LodestarImportingKeystores,
}

/// A validator client on a loopback port, which serves until it's dropped.
pub struct MockValidatorClient {
    address: String,
    client: SharedClient,
    _server: DropGuard,
}

type SharedClient = Arc<Mutex<Client>>;

struct Client {
    behavior: Behavior,
    chain: Root,
    is_running: bool,
    loses_next_answer: bool,
    original_keys: BTreeSet<ValidatorPubkey>,
    keys: BTreeSet<ValidatorPubkey>,
    /// Keys that can't be deleted through the API.
    read_only: BTreeSet<ValidatorPubkey>,
    remote_keys: BTreeSet<ValidatorPubkey>,
    /// Settings by validator, and by the name of their endpoint.
    settings: BTreeMap<(ValidatorPubkey, String), String>,
    /// The source and target of each validator's last attestation.
    signed: BTreeMap<ValidatorPubkey, (Epoch, Epoch)>,
    files: Vec<(ValidatorPubkey, PathBuf)>,
    imported_history: Option<String>,
}

impl MockValidatorClient {
    /// Starts a client with these keys. `chain` is the genesis validators root of its history.
    ///
    /// Panics if there's no free port.
    pub fn start(behavior: Behavior, validators: &[ValidatorPubkey], chain: Root) -> Self {
        let keys = BTreeSet::from_iter(validators.iter().copied());
        let client = Arc::new(Mutex::new(Client {
            behavior,
            chain,
            is_running: true,
            loses_next_answer: false,
            original_keys: keys.clone(),
            keys,
            read_only: BTreeSet::new(),
            remote_keys: BTreeSet::new(),
            settings: BTreeMap::new(),
            signed: BTreeMap::new(),
            files: Vec::new(),
            imported_history: None,
        }));

        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).expect("a free port");
        let address = format!("http://{}", listener.local_addr().expect("a bound socket"));
        let routes = Router::new().fallback(respond).with_state(Arc::clone(&client));
        let stop = CancellationToken::new();
        let server = stop.clone().drop_guard();
        std::thread::spawn(move || {
            listener.set_nonblocking(true)?;
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
            runtime.block_on(async {
                let server = axum::serve(tokio::net::TcpListener::from_std(listener)?, routes);
                stop.run_until_cancelled(server.into_future()).await.unwrap_or(Ok(()))
            })
        });
        Self { address, client, _server: server }
    }

    /// The URL of the Keymanager API.
    pub fn address(&self) -> String {
        self.address.clone()
    }

    pub fn token(&self) -> &'static str {
        TOKEN
    }

    /// The local keys that the client has now.
    pub fn keys(&self) -> Vec<ValidatorPubkey> {
        self.lock().keys.iter().copied().collect()
    }

    pub fn fee_recipient(&self, validator: ValidatorPubkey) -> Option<ExecutionAddress> {
        self.lock().settings.get(&(validator, "feerecipient".to_owned()))?.parse().ok()
    }

    /// The history that came with the last import.
    pub fn imported_history(&self) -> Option<String> {
        self.lock().imported_history.clone()
    }

    /// `None` sets the zero address, which is what clients use if they have none.
    pub fn set_fee_recipient(&self, validator: ValidatorPubkey, address: Option<ExecutionAddress>) {
        let address = address.unwrap_or(ExecutionAddress::new([0; 20]));
        self.lock().settings.insert((validator, "feerecipient".to_owned()), address.to_string());
    }

    pub fn set_graffiti(&self, validator: ValidatorPubkey, graffiti: &str) {
        self.lock().settings.insert((validator, "graffiti".to_owned()), graffiti.to_owned());
    }

    /// Sets the last attestation in the validator's history.
    pub fn set_signed(&self, validator: ValidatorPubkey, source: Epoch, target: Epoch) {
        self.lock().signed.insert(validator, (source, target));
    }

    /// Makes the client refuse to delete this key.
    pub fn set_read_only(&self, validator: ValidatorPubkey) {
        self.lock().read_only.insert(validator);
    }

    /// Has the client sign for this validator through a remote signer.
    pub fn add_remote_key(&self, validator: ValidatorPubkey) {
        self.lock().remote_keys.insert(validator);
    }

    /// Makes the client delete this file along with the key.
    pub fn owns_file(&self, validator: ValidatorPubkey, path: &Path) {
        self.lock().files.push((validator, path.to_owned()));
    }

    /// Breaks the connection after the next deletion has been carried out.
    pub fn lose_next_answer(&self) {
        self.lock().loses_next_answer = true;
    }

    /// Breaks every connection from now on. The port stays bound, so that no other test takes it.
    pub fn stop(&self) {
        self.lock().is_running = false;
    }

    pub fn start_again(&self) {
        let client = &mut *self.lock();
        client.is_running = true;
        if client.behavior == Behavior::LodestarImportingKeystores {
            client.keys.extend(&client.original_keys);
        }
    }

    fn lock(&self) -> MutexGuard<'_, Client> {
        self.client.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The fields of all request bodies.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Request {
    pubkeys: Vec<ValidatorPubkey>,
    keystores: Vec<String>,
    slashing_protection: Option<String>,
    #[serde(rename = "ethaddress", alias = "graffiti")]
    setting: String,
}

async fn respond(
    State(client): State<SharedClient>,
    method: Method,
    uri: Uri,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    let mut client = client.lock().unwrap_or_else(PoisonError::into_inner);
    if !client.is_running {
        return broken_connection();
    }
    let is_prysm = client.behavior == Behavior::Prysm;
    match headers.get(AUTHORIZATION) {
        Some(given) if *given == format!("Bearer {TOKEN}") => {}
        Some(_) if is_prysm => return StatusCode::FORBIDDEN.into_response(),
        _ => return StatusCode::UNAUTHORIZED.into_response(),
    }

    let request: Request = serde_json::from_slice(&body).unwrap_or_default();
    let path = Vec::from_iter(uri.path().trim_start_matches("/eth/v1/").split('/'));
    match (method, path.as_slice()) {
        (Method::GET, ["keystores"]) => {
            data(client.keys.iter().map(|key| json!({ "validating_pubkey": key })).collect())
        }
        (Method::GET, ["remotekeys"]) => {
            data(client.remote_keys.iter().map(|key| json!({ "pubkey": key })).collect())
        }
        (Method::DELETE, ["keystores"]) => client.delete(&request.pubkeys),
        (Method::POST, ["keystores"]) => client.import(request),
        (method, ["validator", key, name]) => match key.parse() {
            Ok(key) if method == Method::GET => client.setting(key, name),
            Ok(key) => {
                client.settings.insert((key, (*name).to_owned()), request.setting);
                StatusCode::ACCEPTED.into_response()
            }
            Err(_) => StatusCode::BAD_REQUEST.into_response(),
        },
        _ => StatusCode::NOT_FOUND.into_response(),
    }
}

impl Client {
    fn setting(&self, validator: ValidatorPubkey, name: &str) -> Response {
        let Some(value) = self.settings.get(&(validator, name.to_owned())) else {
            return StatusCode::NOT_FOUND.into_response();
        };
        data(match (name, self.behavior) {
            ("graffiti", Behavior::Prysm) => json!({ "graffiti": format!("{value:\0<32}") }),
            ("graffiti", _) => json!({ "graffiti": value }),
            _ => json!({ "ethaddress": value }),
        })
    }

    fn delete(&mut self, validators: &[ValidatorPubkey]) -> Response {
        let statuses = Vec::from_iter(validators.iter().map(|key| self.delete_key(key)));
        if std::mem::take(&mut self.loses_next_answer) {
            return broken_connection();
        }

        let histories = validators.iter().map(|key| {
            let attestation =
                |(source, target)| json!({ "source_epoch": source, "target_epoch": target });
            let attestations = Vec::from_iter(self.signed.get(key).copied().map(attestation));
            json!({ "pubkey": key, "signed_blocks": [], "signed_attestations": attestations })
        });
        let history = json!({
            "metadata": { "interchange_format_version": "5", "genesis_validators_root": self.chain },
            "data": Vec::from_iter(histories),
        });
        Json(json!({ "data": statuses, "slashing_protection": history.to_string() }))
            .into_response()
    }

    fn delete_key(&mut self, key: &ValidatorPubkey) -> Value {
        if self.read_only.contains(key) {
            return json!({ "status": "error", "message": "the key is read-only" });
        }
        for (_, path) in self.files.iter().filter(|(owner, _)| owner == key) {
            let _already_gone = std::fs::remove_file(path);
        }

        let had_key = self.keys.remove(key);
        if self.behavior != Behavior::Prysm {
            self.settings.retain(|(owner, _), _| owner != key);
            return json!({ "status": "deleted" });
        }
        let without_key = if self.signed.contains_key(key) { "not_active" } else { "not_found" };
        json!({ "status": if had_key { "deleted" } else { without_key } })
    }

    /// Trusts the public keys that the keystores state, and doesn't try the passwords.
    fn import(&mut self, request: Request) -> Response {
        self.imported_history = request.slashing_protection;
        let stated = |keystore: &str| {
            let keystore: Value = serde_json::from_str(keystore).ok()?;
            format!("0x{}", keystore.get("pubkey")?.as_str()?).parse().ok()
        };
        let statuses = request.keystores.iter().map(|keystore| {
            let status = match stated(keystore).map(|key| self.keys.insert(key)) {
                Some(true) => "imported",
                Some(false) => "duplicate",
                None => "error",
            };
            json!({ "status": status })
        });
        data(statuses.collect())
    }
}

fn data(value: Value) -> Response {
    Json(json!({ "data": value })).into_response()
}

fn broken_connection() -> Response {
    let failure = Err::<Bytes, _>(std::io::Error::other("the mock breaks this connection"));
    Body::from_stream(futures::stream::iter([failure])).into_response()
}
