//! Proxy that gives a simulated beacon node full blocks and a long deposit queue, and counts its
//! responses.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use axum::Router;
use axum::body::{Body, Bytes};
use axum::extract::State;
use axum::http::request::Parts;
use axum::response::Response;
use futures::{StreamExt, stream};
use hearth_api::wallet::Transaction;
use hearth_types::{GWEI_PER_ETH, Slot};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep_until};

use super::committees::Committees;
use super::formats::{blinded_block_in_ssz, block_in_ssz, queue_in_json};

const DEPOSITS: usize = 200_000;
/// Transactions of a full block. JSON doubles them.
const BLOCK_BYTES: usize = 200_000;
const CHUNK_BYTES: usize = 125_000;
/// Time for which the buffers of a link make up for a late sender.
const BUFFER_DURATION: Duration = Duration::from_millis(100);
const BLOCKS: &str = "/eth/v2/beacon/blocks/";
const BLINDED_BLOCKS: &str = "/eth/v1/beacon/blinded_blocks/";
const JSON: &str = "application/json";
const SSZ: &str = "application/octet-stream";

#[derive(Clone, Copy, Default)]
pub(super) struct Traffic {
    pub(super) requests: u64,
    /// Sum of the bodies of the responses.
    pub(super) bytes: u64,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Conditions {
    /// Multiple of Mainnet's deposit queue and blocks.
    pub(super) scale: usize,
    pub(super) bits_per_second: u64,
    /// Otherwise all responses are JSON, without an announced length.
    pub(super) has_ssz: bool,
    pub(super) beacon_nodes: usize,
    /// `None`: those of the simulated chain.
    pub(super) committees: Option<Committees>,
}

pub(super) struct Link {
    /// One for each beacon node behind the link.
    pub(super) urls: Vec<String>,
    upstream: String,
    conditions: Conditions,
    state: Mutex<LinkState>,
}

struct LinkState {
    /// Deposits in SSZ. They never leave.
    queue: Bytes,
    traffic: BTreeMap<String, Traffic>,
    busy_until: Instant,
}

impl Link {
    pub(super) async fn start(upstream: &str, conditions: Conditions) -> Arc<Self> {
        let mut listeners = Vec::new();
        for _ in 0..conditions.beacon_nodes {
            listeners.push(TcpListener::bind("127.0.0.1:0").await.expect("a port is free"));
        }
        let deposit =
            [&[7; 80][..], &(32 * GWEI_PER_ETH).to_le_bytes(), &[7; 96], &[0; 8]].concat();
        let queue = deposit.repeat(conditions.scale * DEPOSITS).into();
        let link = Arc::new(Self {
            urls: listeners
                .iter()
                .map(|it| format!("http://{}", it.local_addr().expect("it listens")))
                .collect(),
            upstream: upstream.trim_start_matches("http://").into(),
            conditions,
            state: Mutex::new(LinkState {
                queue,
                traffic: BTreeMap::new(),
                busy_until: Instant::now(),
            }),
        });
        for listener in listeners {
            let router = Router::new().fallback(respond).with_state(Arc::clone(&link));
            tokio::spawn(async move { axum::serve(listener, router).await });
        }
        link
    }

    /// Puts a call of the deposit contract at the end of the queue, and into the block of this
    /// slot.
    pub(super) fn deposit(&self, transaction: &Transaction, slot: Slot) {
        let data = hex::decode(transaction.data().trim_start_matches("0x")).expect("hex digits");
        let [key, credentials, signature] =
            [164..212, 260..292, 324..420].map(|field| &data[field]);
        let wei = transaction.value_wei.get();
        let gwei = u64::try_from(wei / 1_000_000_000).expect("an amount");

        let mut state = self.state();
        let parts = [
            &state.queue[..],
            key,
            credentials,
            &gwei.to_le_bytes(),
            signature,
            &slot.get().to_le_bytes(),
        ]
        .concat();
        state.queue = parts.into();
    }

    /// Traffic of each route since the last call.
    pub(super) fn take_traffic(&self) -> BTreeMap<String, Traffic> {
        std::mem::take(&mut self.state().traffic)
    }

    fn state(&self) -> MutexGuard<'_, LinkState> {
        self.state.lock().expect("no holder panics")
    }

    fn count(&self, path: &str, bytes: usize) {
        let is_id = |part: &str| part.parse::<u64>().is_ok() || part.starts_with("0x");
        let parts = path.split('/').map(|part| if is_id(part) { "N" } else { part });
        let mut state = self.state();
        let traffic = state.traffic.entry(Vec::from_iter(parts).join("/")).or_default();
        traffic.requests += 1;
        traffic.bytes += bytes as u64;
    }

    /// Time at which these bytes have arrived. All responses share the link.
    fn reserve(&self, bytes: usize) -> Instant {
        let time =
            Duration::from_micros(bytes as u64 * 8_000_000 / self.conditions.bits_per_second);
        let mut state = self.state();
        state.busy_until = state.busy_until.max(Instant::now() - BUFFER_DURATION) + time;
        state.busy_until
    }

    async fn forward(&self, request: &Parts, body: &[u8]) -> Option<(u16, String)> {
        let uri = request.uri.to_string().replace(BLINDED_BLOCKS, BLOCKS);
        let mut head = format!("{} {uri} HTTP/1.0\r\n", request.method);
        for (name, value) in &request.headers {
            head += &format!("{name}: {}\r\n", value.to_str().ok()?);
        }
        let mut connection = TcpStream::connect(&self.upstream).await.ok()?;
        connection.write_all(&[head.as_bytes(), b"\r\n", body].concat()).await.ok()?;
        let mut response = String::new();
        connection.read_to_string(&mut response).await.ok()?;

        let (head, body) = response.split_once("\r\n\r\n")?;
        let status = head.split(' ').nth(1)?.parse().ok()?;
        match self.conditions.committees {
            Some(committees) if status == 200 => {
                Some((status, committees.convert(&request.uri, body)))
            }
            _ => Some((status, body.to_owned())),
        }
    }
}

async fn respond(State(link): State<Arc<Link>>, request: Parts, body: Bytes) -> Response {
    let path = request.uri.path();
    let Conditions { scale, has_ssz, .. } = link.conditions;
    let is_ssz = has_ssz && request.headers["accept"].as_bytes().starts_with(SSZ.as_bytes());
    let (status, format, body) = if path.ends_with("/pending_deposits") {
        let queue = link.state().queue.clone();
        if is_ssz {
            (200, SSZ, queue)
        } else {
            (
                200,
                JSON,
                spawn_blocking(move || queue_in_json(&queue)).await.expect("it ends").into(),
            )
        }
    } else if path == "/eth/v1/events" {
        (404, JSON, Bytes::new())
    } else {
        let is_block = path.starts_with(BLOCKS);
        let response = link.forward(&request, &body).await.unwrap_or((502, String::new()));
        let queue = link.state().queue.clone();
        match response {
            (200, block) if path.starts_with(BLINDED_BLOCKS) && is_ssz => {
                (200, SSZ, blinded_block_in_ssz(&block, &queue).into())
            }
            (200, block) if is_block && is_ssz => {
                (200, SSZ, block_in_ssz(&block, scale * BLOCK_BYTES, &queue).into())
            }
            (200, block) if is_block => {
                (200, JSON, (block + &"  ".repeat(scale * BLOCK_BYTES)).into())
            }
            (status, body) => (status, JSON, body.into()),
        }
    };
    let length = body.len();
    link.count(path, length);

    let chunks = stream::iter((0..length).step_by(CHUNK_BYTES)).then(move |start| {
        let chunk = body.slice(start..length.min(start + CHUNK_BYTES));
        let arrival = link.reserve(chunk.len());
        async move {
            sleep_until(arrival).await;
            Ok::<_, Infallible>(chunk)
        }
    });
    let mut response = Response::builder().status(status).header("content-type", format);
    if has_ssz {
        response =
            response.header("content-length", length).header("eth-consensus-version", "fulu");
    }
    response.body(Body::from_stream(chunks)).expect("valid headers")
}
