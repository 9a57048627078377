//! Endpoints for the duties that Gloas adds or changes.

use axum::body::Bytes;
use axum::extract::{Path, Query, State};
use axum::http::{HeaderMap, StatusCode, Uri};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use axum::{Json, Router};
use hearth_types::{Epoch, RandaoReveal, Slot, ValidatorIndex};
use serde::Deserialize;
use serde_json::json;

use super::izar::duties_json;
use super::submissions::{refuse_other_fork, submit_each};
use super::{SharedChain, SlotQuery, data, refuse};
use crate::chain::Chain;

pub(super) fn router() -> Router<SharedChain> {
    Router::new()
        .route("/eth/v2/validator/duties/proposer/{epoch}", get(proposers))
        .route("/eth/v1/validator/proposer_preferences", post(submit_preferences))
        .route("/eth/v4/validator/blocks/{slot}", post(produce))
        .route("/eth/v1/beacon/execution_payload_envelopes", post(publish_envelope))
        .route("/eth/v1/validator/duties/ptc/{epoch}", post(payload_duties))
        .route("/eth/v1/validator/payload_attestation_data", get(payload_status))
        .route("/eth/v1/beacon/pool/payload_attestations", post(submit_payload_attestations))
}

async fn proposers(State(chain): State<SharedChain>, Path(epoch): Path<Epoch>) -> Response {
    let chain = chain.lock();
    let body = json!({
        "data": duties_json(&chain.proposers(epoch)),
        "dependent_root": chain.dependent_root(epoch),
        "execution_optimistic": false,
    });
    Json(body).into_response()
}

async fn submit_preferences(
    State(shared): State<SharedChain>,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    submit_each(&mut shared.lock(), &headers, &body, |chain, signed| {
        chain.receive_preferences(shared.node, &signed)
    })
}

#[derive(Deserialize)]
struct BlockQuery {
    randao_reveal: RandaoReveal,
}

/// Returns a block with its payload. No builder bids on this chain, so the list of builders in the
/// request body is ignored.
async fn produce(
    State(shared): State<SharedChain>,
    Path(slot): Path<Slot>,
    Query(query): Query<BlockQuery>,
    headers: HeaderMap,
    _builders: Bytes,
) -> Response {
    if !shared.lock().spec().is_gloas(slot) {
        return refuse(StatusCode::BAD_REQUEST, "this endpoint has no blocks before Gloas");
    }
    if let Some(refusal) = refuse_other_fork(&shared.lock(), &headers, [slot]) {
        return refusal;
    }

    let fork = shared.lock().spec().payload_fork_at(slot);
    let headers = [
        ("content-type", "application/octet-stream"),
        ("eth-consensus-version", fork.as_str()),
        ("eth-execution-payload-included", "true"),
    ];
    match shared.produce(slot, &query.randao_reveal, false) {
        Ok(proposal) => (headers, proposal.bytes.to_vec()).into_response(),
        Err(rejection) => refuse(StatusCode::BAD_REQUEST, &rejection.to_string()),
    }
}

async fn publish_envelope(
    State(shared): State<SharedChain>,
    uri: Uri,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    let has_blobs = headers.get("eth-blob-data-included").is_some_and(|value| value == "true");
    let now = shared.now();
    let is_stalled = shared.stalled_at().is_some();
    if is_stalled {
        return shared.conduct.early_envelope(&uri);
    }

    let outcome = shared.lock().submit_envelope(shared.node, &body, has_blobs, now);
    match outcome {
        Ok(()) => StatusCode::OK.into_response(),
        Err(rejection) if rejection == Chain::UNKNOWN_BLOCK => shared.conduct.early_envelope(&uri),
        Err(rejection) => refuse(StatusCode::BAD_REQUEST, &rejection.to_string()),
    }
}

async fn payload_duties(
    State(chain): State<SharedChain>,
    Path(epoch): Path<Epoch>,
    Json(asked): Json<Vec<ValidatorIndex>>,
) -> Response {
    let chain = chain.lock();
    match chain.check_payload_committees_exist() {
        Ok(()) => data(duties_json(&chain.payload_duties(epoch, &asked))),
        Err(rejection) => refuse(StatusCode::BAD_REQUEST, &rejection.to_string()),
    }
}

async fn payload_status(
    State(chain): State<SharedChain>,
    Query(SlotQuery { slot }): Query<SlotQuery>,
) -> Response {
    let head = chain.own_head();
    match chain.lock().payload_status(slot) {
        Some(status) if slot <= head => data(json!(status)),
        _ => StatusCode::NO_CONTENT.into_response(),
    }
}

async fn submit_payload_attestations(
    State(chain): State<SharedChain>,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    submit_each(&mut chain.lock(), &headers, &body, |chain, message| {
        chain.submit_payload_attestation(&message)
    })
}
