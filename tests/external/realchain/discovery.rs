//! Gives each Prysm that Hearth runs its peer once it has started, as discovery does in a public network.
//!
//! `--peer` cannot do that: Prysm dials such a peer seconds before it is able to greet it. Soon after a restart, the
//! other side keeps that silent connection, so Prysm has no peer and never dials again.

use std::sync::mpsc::{RecvTimeoutError, Sender, channel};
use std::time::Duration;

use serde_json::json;

use crate::realchain::chain::Chain;
use crate::realchain::http::request;
use crate::realchain::life::OPERATORS;

/// Ports of the operators' beacon nodes, once their checkpoints are confirmed.
const BEACONS: [u16; OPERATORS] = [5_062, 5_072, 5_082, 5_092];

/// Works until it is dropped.
pub(crate) struct Discovery {
    _running: Sender<()>,
}

impl Discovery {
    pub(crate) fn start(chain: &Chain) -> Self {
        let peer = json!({ "addr": chain.first_beacon().expect("it runs") });
        let (running, dropped) = channel();
        std::thread::spawn(move || {
            while dropped.recv_timeout(Duration::from_secs(1)) == Err(RecvTimeoutError::Timeout) {
                for port in BEACONS.into_iter().filter(|port| is_alone(*port)) {
                    request(port, "/prysm/v1/node/trusted_peers", Some(&peer));
                }
            }
        });
        Self { _running: running }
    }
}

fn is_alone(port: u16) -> bool {
    request(port, "/eth/v1/node/peer_count", None).is_some_and(|count| count["data"]["connected"] == "0")
}
