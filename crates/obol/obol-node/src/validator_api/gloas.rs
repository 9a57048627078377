//! The validator API's endpoints from the Gloas fork on: blocks and their execution payload
//! envelopes, payload attestations, and preferences for builders.
//!
//! The caller is an external validator client with this operator's key shares. As in
//! [`super::duties`], a request for data waits until the operators have agreed on it, and a
//! submitted message carries a partial signature.
//!
//! Source: obol-gloas.md 1.1.

use axum::body::Bytes;
use axum::extract::{Path, Query, State};
use axum::http::header::CONTENT_TYPE;
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use axum::{Json, Router};
use hearth_duties::DutyMessage;
use hearth_obol_duties::{ClientSignature, DutyPart};
use hearth_types::{
    BuilderPreferences, Duty, DutyKind, PayloadAttestationMessage, ProposerPreferences, Root,
    SignatureBytes, SignedExecutionPayloadEnvelope, SignedProposerPreferences, Slot,
};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::json;

use super::duties::{
    BlockQuery, SSZ, SlotField, agreed_block, pair_with_duty, require_ssz_accepted, submit,
    submit_randao, wait_for_agreed,
};
use super::{ClientHandle, error_response};

/// The response header that names the fork.
const VERSION: &str = "eth-consensus-version";

pub(super) fn router() -> Router<ClientHandle> {
    Router::new()
        // The request body lists the client's builders. It's ignored in favor of the node's
        // settings.
        .route("/eth/v4/validator/blocks/{slot}", post(block))
        .route("/eth/v1/validator/execution_payload_envelopes/{slot}/{root}", get(envelope))
        .route("/eth/v1/beacon/execution_payload_envelopes", post(signed_envelope))
        .route("/eth/v1/validator/payload_attestation_data", get(payload_attestation_data))
        .route("/eth/v1/beacon/pool/payload_attestations", post(post_payload_attestations))
        .route("/eth/v1/validator/proposer_preferences", post(preferences))
        .route("/eth/v1/validator/builder_preferences", post(builder_preferences))
}

fn is_ssz(headers: &HeaderMap) -> bool {
    headers.get(CONTENT_TYPE).is_some_and(|kind| kind.as_bytes().starts_with(SSZ.as_bytes()))
}

fn bad_request(reason: impl AsRef<str>) -> Response {
    error_response(StatusCode::BAD_REQUEST, reason.as_ref())
}

/// Decodes a request body that is a list, in SSZ or JSON.
fn decode_list<T: ssz::Decode + DeserializeOwned>(
    headers: &HeaderMap,
    body: &[u8],
) -> Result<Vec<T>, String> {
    if is_ssz(headers) {
        ssz::Decode::from_ssz_bytes(body)
            .map_err(|_| "the body is not the expected list in SSZ".to_owned())
    } else {
        serde_json::from_slice(body).map_err(|error| error.to_string())
    }
}

/// Pairs a signature with its message, for duties in which the client builds the message itself.
fn pair_with_message(
    duty: Duty,
    message: DutyMessage,
    signature: SignatureBytes,
) -> (DutyPart, ClientSignature) {
    (
        DutyPart::for_message(duty, &message),
        ClientSignature { signature, client_message: Some(message) },
    )
}

async fn block(
    State(handle): State<ClientHandle>,
    Path(slot): Path<Slot>,
    Query(query): Query<BlockQuery>,
    headers: HeaderMap,
) -> Result<Response, Response> {
    if !handle.0.spec.is_gloas(slot) {
        return Err(bad_request("before Gloas, blocks are at /eth/v3/validator/blocks"));
    }
    require_ssz_accepted(&headers)?;
    submit_randao(&handle, slot, &query).await?;
    let proposal = agreed_block(&handle, slot).await?;

    // Without its blobs, only the beacon node that built the payload can publish it.
    let includes_payload =
        query.include_payload && proposal.payload.is_some_and(|payload| payload.has_blobs());
    let headers = [
        (CONTENT_TYPE.as_str(), SSZ),
        (VERSION, proposal.fork.as_str()),
        ("eth-execution-payload-included", if includes_payload { "true" } else { "false" }),
        // The operators already compared the blocks' values, so the client doesn't need them.
        ("eth-execution-payload-value", "0"),
        ("eth-consensus-block-value", "0"),
    ];
    let body = if includes_payload {
        &proposal.bytes
    } else {
        let (block, _envelope) = proposal.block_and_envelope();
        block
    };
    Ok((headers, body.to_vec()).into_response())
}

async fn envelope(
    State(handle): State<ClientHandle>,
    Path((slot, root)): Path<(Slot, Root)>,
    headers: HeaderMap,
) -> Result<Response, Response> {
    require_ssz_accepted(&headers)?;
    let proposal = agreed_block(&handle, slot).await?;
    let has_envelope = proposal.payload.is_some() || proposal.content_digests().is_some();
    if !has_envelope || proposal.header.root() != root {
        return Err(error_response(StatusCode::NOT_FOUND, "the agreed block has no such envelope"));
    }

    let Some(envelope) = handle.wait_for(slot, |work| work.envelope(slot)).await else {
        let reason = "another operator holds the envelope, and only sends it if the cluster needs \
                      this operator's signature";
        return Err(error_response(StatusCode::NOT_FOUND, reason));
    };
    let headers = [(CONTENT_TYPE.as_str(), SSZ), (VERSION, proposal.fork.as_str())];
    Ok((headers, envelope.to_vec()).into_response())
}

/// The fields that we read from a signed envelope in JSON. The rest isn't needed, because the
/// signature only verifies if this is the agreed envelope.
#[derive(Deserialize)]
struct SignedEnvelope {
    message: Envelope,
    signature: SignatureBytes,
}

#[derive(Deserialize)]
struct Envelope {
    payload: Payload,
}

#[derive(Deserialize)]
struct Payload {
    slot_number: Slot,
}

#[derive(Deserialize)]
struct SignedContents {
    signed_execution_payload_envelope: SignedEnvelope,
}

async fn signed_envelope(
    State(handle): State<ClientHandle>,
    headers: HeaderMap,
    body: Bytes,
) -> Result<Response, Response> {
    let with_blobs = headers.get("eth-blob-data-included").is_some_and(|value| value == "true");
    let (slot, signature) = if is_ssz(&headers) {
        let read = SignedExecutionPayloadEnvelope::read(&handle.0.spec, &body, with_blobs);
        let (slot, _, signature) = read.map_err(|error| bad_request(error.to_string()))?;
        (slot, signature.bls().ok_or_else(|| bad_request("the signature isn't BLS"))?)
    } else {
        let read = if with_blobs {
            serde_json::from_slice(&body)
                .map(|all: SignedContents| all.signed_execution_payload_envelope)
        } else {
            serde_json::from_slice(&body)
        };
        let SignedEnvelope { message, signature } =
            read.map_err(|error| bad_request(error.to_string()))?;
        (message.payload.slot_number, signature)
    };

    // Wait for the node to ask for this signature, which it does right after the block's.
    let duty = Duty { slot, kind: DutyKind::Payload };
    wait_for_agreed(&handle, duty, |_, _| Some(())).await?;
    let offered = (DutyPart::first(duty), ClientSignature { signature, client_message: None });
    Ok(submit(&handle, vec![offered]).await)
}

async fn payload_attestation_data(
    State(handle): State<ClientHandle>,
    Query(SlotField { slot }): Query<SlotField>,
) -> Response {
    let status = |_: &DutyPart, message: &DutyMessage| match message {
        DutyMessage::PayloadAttestation { status, .. } => Some(*status),
        _ => None,
    };
    let fork = handle.0.spec.payload_fork_at(slot).as_str();
    match wait_for_agreed(&handle, Duty { slot, kind: DutyKind::PayloadAttestation }, status).await
    {
        Ok(data) => {
            ([(VERSION, fork)], Json(json!({ "version": fork, "data": data }))).into_response()
        }
        // Respond as a beacon node does for a slot without a block.
        Err(_) => StatusCode::NO_CONTENT.into_response(),
    }
}

async fn post_payload_attestations(
    State(handle): State<ClientHandle>,
    headers: HeaderMap,
    body: Bytes,
) -> Result<Response, Response> {
    let part = |attestation: PayloadAttestationMessage| {
        pair_with_duty(
            DutyKind::PayloadAttestation,
            attestation.data.slot,
            attestation.validator_index,
            attestation.signature,
        )
    };
    let attestations = decode_list(&headers, &body).map_err(bad_request)?;
    Ok(submit(&handle, attestations.into_iter().map(part).collect()).await)
}

/// Returns advice for the node's owner if the client chose a different fee recipient or gas limit
/// than this node did.
fn advice_on_mismatch(
    handle: &ClientHandle,
    duty: Duty,
    from_client: &ProposerPreferences,
) -> Option<String> {
    let work = handle.0.work.borrow();
    let (_, request) = work.requests_for(duty).next()?;
    let DutyMessage::Preferences(wanted) = request.message else { return None };

    let ProposerPreferences { fee_recipient, target_gas_limit, .. } = wanted;
    if fee_recipient == from_client.fee_recipient
        && target_gas_limit == from_client.target_gas_limit
    {
        return None;
    }
    Some(format!(
        "set the fee recipient {fee_recipient} and the gas limit {target_gas_limit} \
         in the validator client"
    ))
}

async fn preferences(
    State(handle): State<ClientHandle>,
    headers: HeaderMap,
    body: Bytes,
) -> Result<Response, Response> {
    let mut offered = Vec::new();
    let mut advice = None;
    for SignedProposerPreferences { message, signature } in
        decode_list(&headers, &body).map_err(bad_request)?
    {
        let duty = Duty { slot: message.proposal_slot, kind: DutyKind::ProposerPreferences };
        if advice.is_none() {
            advice = advice_on_mismatch(&handle, duty, &message);
        }
        offered.push(pair_with_message(duty, DutyMessage::Preferences(message), signature));
    }

    let response = submit(&handle, offered).await;
    let Some(advice) = advice else { return Ok(response) };
    tracing::warn!(hint = advice, "validator client signed other proposer preferences");
    Err(bad_request(advice))
}

async fn builder_preferences(
    State(handle): State<ClientHandle>,
    headers: HeaderMap,
    body: Bytes,
) -> Result<Response, Response> {
    let mut offered = Vec::new();
    for BuilderPreferences { auth, .. } in decode_list(&headers, &body).map_err(bad_request)? {
        let duty = Duty { slot: auth.message.slot, kind: DutyKind::BuilderAuth };
        // Replace the request's data with its hash-tree-root.
        let Some(message) = auth.message.reduced() else {
            return Err(bad_request("the data of a request is too long"));
        };
        offered.push(pair_with_message(duty, DutyMessage::BuilderAuth(message), auth.signature));
    }
    Ok(submit(&handle, offered).await)
}

#[cfg(test)]
mod tests;
