//! Beacon node on loopback that follows the script of a test, and records its requests.

use std::collections::{BTreeMap, VecDeque};
use std::convert::Infallible;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::Router;
use axum::body::{Body, Bytes};
use axum::extract::DefaultBodyLimit;
use axum::http::{HeaderMap, Method, Response, Uri};
use futures::{StreamExt as _, stream};
use hearth_beacon::{BeaconNodes, ChainEvent, NodeUrl, Timeouts, connect};
use hearth_duties::{BeaconRequest, BeaconResponse, RequestWithDeadline, SignedDuty};
use hearth_types::{ChainSpec, Duty, SingleAttestation, Slot, UnixMillis};
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio::sync::{Notify, watch};
use tokio::task::JoinHandle;

/// Path of the block of slot 35.
const BLOCK_BY_ROOT: &str =
    "/eth/v2/beacon/blocks/0x6666666666666666666666666666666666666666666666666666666666666666";

/// Reaction of a node to a request.
#[derive(Clone)]
pub(crate) enum Act {
    /// Responds with a status and a body.
    Say(u16, String),
    /// Responds in SSZ, with this fork.
    Ssz(&'static str, Vec<u8>),
    /// Responds in SSZ of Fulu, in chunks and without a length.
    Chunked { body: Vec<u8>, breaks_off: bool },
    /// Responds in SSZ after this time, with this fork.
    Late(Duration, &'static str, Vec<u8>),
    /// Responds in SSZ, with a block of Gloas and its payload.
    WithPayload(Vec<u8>),
    /// Responds in SSZ, with a block of Gloas that uses the bid of the builder at this URL.
    WithBid(&'static str, Vec<u8>),
    /// Responds with this status once the next request has arrived, if its client still waits.
    OnceAskedAgain(u16),
    /// Refuses a whole list that has one of these validators, and does not name the entry, as Prysm
    /// does.
    RefuseListsWith(&'static [&'static str]),
    /// Reacts like this after a delay.
    Delayed(Duration, Box<Act>),
    /// Accepts the request and never responds.
    Hang,
    /// Sends one byte and never the next.
    Stall,
    /// Responds with 200 and sends data forever.
    Endless,
    /// Breaks off in the middle of the response.
    BreakOff,
    /// Redirects the client.
    Redirect(String),
}

pub(crate) fn respond(status: u16, body: &Value) -> Act {
    Act::Say(status, body.to_string())
}

/// Request as it arrived.
#[derive(Clone, Debug)]
pub(crate) struct Seen {
    pub(crate) method: Method,
    pub(crate) path: String,
    pub(crate) query: String,
    pub(crate) headers: HeaderMap,
    /// Body, if it is JSON.
    pub(crate) body: Value,
    pub(crate) bytes: Vec<u8>,
}

/// Reactions of a node, by path, or by method and path ("POST /eth/…").
type Script = Arc<Mutex<BTreeMap<String, VecDeque<Act>>>>;

pub(crate) struct FakeNode {
    address: String,
    script: Script,
    seen: Arc<Mutex<Vec<Seen>>>,
    /// How many requests have arrived.
    count: Arc<watch::Sender<usize>>,
    server: JoinHandle<()>,
}

impl FakeNode {
    /// Creates a healthy node of the chain in `tests/vectors`.
    pub(crate) async fn healthy() -> Self {
        let mut routes = BTreeMap::new();
        for (path, body) in [
            ("/eth/v1/beacon/genesis", include_str!("../vectors/genesis.json")),
            ("/eth/v1/config/spec", include_str!("../vectors/spec.json")),
            ("/eth/v1/config/fork_schedule", include_str!("../vectors/fork_schedule.json")),
            ("/eth/v1/node/version", include_str!("../vectors/version.json")),
            ("/eth/v1/node/syncing", include_str!("../vectors/syncing.json")),
            ("/eth/v1/node/health", ""),
            ("/eth/v1/beacon/states/head/validators", include_str!("../vectors/validators.json")),
            (
                "/eth/v1/beacon/states/head/pending_deposits",
                include_str!("../vectors/pending_deposits.json"),
            ),
            ("/eth/v1/validator/duties/attester/4", include_str!("../vectors/duties.json")),
            (
                "/eth/v1/validator/attestation_data",
                include_str!("../vectors/attestation_data.json"),
            ),
            ("/eth/v2/beacon/pool/attestations", ""),
            ("/eth/v1/beacon/headers/35", include_str!("../vectors/header.json")),
            ("/eth/v2/beacon/blocks/35", include_str!("../vectors/block.json")),
            (BLOCK_BY_ROOT, include_str!("../vectors/block.json")),
            ("/eth/v1/beacon/states/34/committees", include_str!("../vectors/committees.json")),
        ] {
            routes.insert(path.to_owned(), Act::Say(200, body.to_owned()));
        }
        Self::with_routes(routes).await
    }

    /// Creates a node with these routes.
    pub(crate) async fn with_routes(routes: BTreeMap<String, Act>) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let script: Script = Arc::new(Mutex::new(
            routes.into_iter().map(|(path, act)| (path, [act].into())).collect(),
        ));
        let seen = Arc::new(Mutex::new(Vec::new()));
        let lines = Arc::clone(&script);
        let log = Arc::clone(&seen);
        let count = Arc::new(watch::Sender::new(0));
        let arrived = Arc::clone(&count);
        let app = Router::new().fallback(
            move |method: Method, uri: Uri, headers: HeaderMap, body: Bytes| {
                let path = uri.path().to_owned();
                let bytes = body.to_vec();
                let body = serde_json::from_slice(&body).unwrap_or(Value::Null);
                let query = uri.query().unwrap_or_default().to_owned();
                let act = next(&lines, &method, &path);
                let act = match act {
                    Act::RefuseListsWith(refused) => {
                        let is_refused = |entry: &Value| {
                            refused.iter().any(|index| entry["validator_index"] == *index)
                        };
                        let has_one = Value::as_array(&body).unwrap().iter().any(is_refused);
                        respond(
                            if has_one { 400 } else { 200 },
                            &json!({ "message": "not active or exiting" }),
                        )
                    }
                    other => other,
                };
                log.lock().unwrap().push(Seen { method, path, query, headers, body, bytes });
                count.send_modify(|count| *count += 1);
                let mut others = count.subscribe();
                let until = *count.borrow() + 1;
                async move {
                    if matches!(act, Act::OnceAskedAgain(_)) {
                        others.wait_for(|count| *count >= until).await.unwrap();
                    }
                    perform(act).await
                }
            },
        );
        // Blocks are long.
        let app = app.layer(DefaultBodyLimit::disable());
        let server = tokio::spawn(async move { axum::serve(listener, app).await.unwrap() });
        Self { address, script, seen, count: arrived, server }
    }

    pub(crate) fn url(&self) -> NodeUrl {
        format!("http://{}", self.address).parse().unwrap()
    }

    pub(crate) fn url_with(&self, login: &str, path: &str) -> NodeUrl {
        format!("http://{login}@{}{path}", self.address).parse().unwrap()
    }

    /// Sets the reactions of a path: `acts` one after the other, and the last one repeatedly. A
    /// path with its method ("POST /eth/…") rejects other methods.
    pub(crate) fn script(&self, path: &str, acts: impl IntoIterator<Item = Act>) {
        self.script.lock().unwrap().insert(path.to_owned(), acts.into_iter().collect());
    }

    /// Uses `act` for the next request only.
    pub(crate) fn script_first(&self, path: &str, act: Act) {
        self.script.lock().unwrap().get_mut(path).unwrap().push_front(act);
    }

    /// Delays the responses of `path` from now on.
    pub(crate) fn delay(&self, path: &str, delay: Duration) {
        let mut script = self.script.lock().unwrap();
        let (_, acts) = script.iter_mut().find(|(known, _)| known.ends_with(path)).unwrap();
        for act in acts {
            *act = Act::Delayed(delay, Box::new(act.clone()));
        }
    }

    /// Uses `act` for all routes from now on.
    pub(crate) fn script_all(&self, act: &Act) {
        self.script.lock().unwrap().values_mut().for_each(|acts| *acts = [act.clone()].into());
    }

    /// Changes the response of `path` from now on.
    pub(crate) fn change(&self, path: &str, change: impl FnOnce(&mut Value)) {
        let mut script = self.script.lock().unwrap();
        let acts = script.get_mut(path).unwrap();
        let Some(Act::Say(status, body)) = acts.back().cloned() else {
            panic!("{path} has no response")
        };
        let mut body: Value = serde_json::from_str(&body).unwrap();
        change(&mut body);
        *acts = [respond(status, &body)].into();
    }

    pub(crate) fn seen(&self, path: &str) -> Vec<Seen> {
        self.seen.lock().unwrap().iter().filter(|seen| seen.path == path).cloned().collect()
    }

    /// Runs `request` until it has made this many attempts on `path`. Returns its result if it ends
    /// earlier.
    pub(crate) async fn until_attempt<T>(
        &self,
        path: &str,
        attempts: usize,
        request: impl Future<Output = T>,
    ) -> Option<T> {
        let wanted = self.seen(path).len() + attempts;
        let mut count = self.count.subscribe();
        tokio::select! {
            result = request => Some(result),
            _ = count.wait_for(|_| self.seen(path).len() >= wanted) => None,
        }
    }

    /// Runs `request`, and skips to its deadline once two attempts on `path` have failed.
    pub(crate) async fn outcome_of<T>(&self, path: &str, request: impl Future<Output = T>) -> T {
        let mut request = Box::pin(request);
        if let Some(result) = self.until_attempt(path, 3, &mut request).await {
            return result;
        }
        tokio::time::pause();
        tokio::time::advance(Duration::from_secs(60)).await;
        tokio::time::resume();
        request.await
    }
}

impl Drop for FakeNode {
    fn drop(&mut self) {
        self.server.abort();
    }
}

fn next(script: &Script, method: &Method, path: &str) -> Act {
    let mut script = script.lock().unwrap();
    let named = format!("{method} {path}");
    let key = if script.contains_key(&named) { &named } else { path };
    let has_another =
        script.keys().any(|key| key.split_once(' ').is_some_and(|(_, named)| named == path));
    match script.get_mut(key) {
        Some(acts) if acts.len() > 1 => acts.pop_front().unwrap(),
        Some(acts) => acts[0].clone(),
        None if has_another => {
            respond(405, &json!({ "code": 405, "message": "Method Not Allowed" }))
        }
        None => respond(404, &json!({ "code": 404, "message": format!("Route {path} not found") })),
    }
}

async fn perform(act: Act) -> Response<Body> {
    let response = Response::builder();
    match act {
        Act::Say(status, body) => response.status(status).body(Body::from(body)).unwrap(),
        Act::Ssz(fork, body) => response
            .header("Content-Type", "application/octet-stream")
            .header("Eth-Consensus-Version", fork)
            .body(Body::from(body))
            .unwrap(),
        Act::Chunked { body, breaks_off } => {
            let mut chunks = Vec::from_iter(body.chunks(100).map(|chunk| Ok(chunk.to_vec())));
            if breaks_off {
                chunks.push(Err(std::io::Error::other("pulled the plug")));
            }
            // Yielding lets the server send each chunk before it sees the error.
            let chunks = stream::iter(chunks).then(async |chunk| {
                tokio::task::yield_now().await;
                chunk
            });
            let response = response.header("Content-Type", "application/octet-stream");
            response
                .header("Eth-Consensus-Version", "fulu")
                .body(Body::from_stream(chunks))
                .unwrap()
        }
        Act::Late(time, fork, body) => {
            tokio::time::sleep(time).await;
            response.header("Eth-Consensus-Version", fork).body(Body::from(body)).unwrap()
        }
        Act::Delayed(delay, act) => {
            tokio::time::sleep(delay).await;
            Box::pin(perform(*act)).await
        }
        Act::WithPayload(body) => response
            .header("Eth-Execution-Payload-Included", "true")
            .body(Body::from(body))
            .unwrap(),
        Act::WithBid(builder, body) => {
            response.header("Eth-Builder-Url", builder).body(Body::from(body)).unwrap()
        }
        Act::OnceAskedAgain(status) => response.status(status).body(Body::empty()).unwrap(),
        Act::Hang | Act::RefuseListsWith(_) => std::future::pending().await,
        Act::Stall => {
            let forever = stream::unfold(true, async |first| {
                if !first {
                    std::future::pending::<()>().await;
                }
                Some((Ok::<_, Infallible>("{"), false))
            });
            response.body(Body::from_stream(Box::pin(forever))).unwrap()
        }
        Act::Endless => response
            .body(Body::from_stream(stream::repeat(Ok::<_, Infallible>(" ".repeat(4_096)))))
            .unwrap(),
        Act::BreakOff => {
            let broken =
                stream::iter([Ok("{\"data\":"), Err(std::io::Error::other("pulled the plug"))]);
            response.body(Body::from_stream(broken)).unwrap()
        }
        Act::Redirect(to) => {
            response.status(302).header("Location", to).body(Body::empty()).unwrap()
        }
    }
}

/// Returns a URL without a listener.
pub(crate) fn unused_url() -> NodeUrl {
    "http://127.0.0.1:1".parse().unwrap()
}

/// Short enough for tests that provoke a time-out, long enough for a busy machine.
pub(crate) const SHORT_TIMEOUTS: Timeouts =
    Timeouts { query: Duration::from_secs(1), submit: Duration::from_secs(1) };

pub(crate) async fn connected(urls: &[NodeUrl], timeouts: Timeouts) -> (BeaconNodes, ChainSpec) {
    connect(urls, timeouts, |_| {}).await.unwrap()
}

/// Sends a request with a time limit in milliseconds.
pub(crate) async fn ask(
    nodes: &BeaconNodes,
    budget_ms: u64,
    query: BeaconRequest,
) -> BeaconResponse {
    let now = UnixMillis::new(1_700_000_204_000);
    nodes.answer(RequestWithDeadline { query, until: now.saturating_add(budget_ms) }, now).await
}

/// Returns the first `count` events of the nodes.
pub(crate) async fn first_events(nodes: &BeaconNodes, count: usize) -> Vec<ChainEvent> {
    let events = Mutex::new(Vec::new());
    let enough = Notify::new();
    let on_event = |news| {
        let mut events = events.lock().unwrap();
        if events.len() < count {
            events.push(news);
        }
        if events.len() == count {
            enough.notify_one();
        }
    };
    tokio::select! {
        () = nodes.keep_listening(|| UnixMillis::new(0), on_event) => unreachable!("it never ends"),
        () = enough.notified() => {}
    }
    events.into_inner().unwrap()
}

/// Returns a folder of recorded responses, if this machine has it.
pub(crate) fn recorded(folder: &str) -> Option<PathBuf> {
    hearth_testkit::vectors(&format!("beacon-api/{folder}"))
}

/// Returns a request that submits these attestations.
pub(crate) fn submission(slot: Slot, attestations: Vec<SingleAttestation>) -> BeaconRequest {
    BeaconRequest::Submit {
        duty: Duty::attester(slot),
        finished: SignedDuty::Attestations(attestations.into_iter().map(Into::into).collect()),
    }
}
