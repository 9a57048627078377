//! Endpoints that report the clients' names and versions, and the beacon node's peer ID.

use std::hash::{BuildHasher as _, RandomState};

use axum::Router;
use axum::routing::get;
use hearth_types::BeaconClients;
use serde_json::json;

use super::{SharedChain, data};

/// The version to report for any client that the caller has named.
const VERSION: &str = "simulated";

/// Serves `node/identity` and `node/version`. The v2 endpoint only exists if `clients` names an
/// execution client.
pub(super) fn router(clients: &BeaconClients) -> Router<SharedChain> {
    let version = match &clients.consensus {
        Some(name) => format!("{name}/{VERSION}"),
        None => concat!("HearthSim/v", env!("CARGO_PKG_VERSION")).to_owned(),
    };
    let first = json!({ "version": version });
    // Each server is a beacon node of its own.
    let identity = json!({ "peer_id": format!("{VERSION}{:x}", RandomState::new().hash_one(())) });
    let router = Router::new()
        .route("/eth/v1/node/version", get(move || async move { data(first) }))
        .route("/eth/v1/node/identity", get(move || async move { data(identity) }));

    let Some(execution) = &clients.execution else { return router };
    let client = |name: &str| json!({ "code": "XX", "name": name, "version": VERSION, "commit": "0x00000000" });
    let consensus = client(clients.consensus.as_deref().unwrap_or("HearthSim"));
    let second = json!({ "beacon_node": consensus, "execution_client": client(execution) });
    router.route("/eth/v2/node/version", get(move || async move { data(second) }))
}
