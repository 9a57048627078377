//! Endpoints for blocks, aggregates and sync committee contributions.

use std::time::Duration;

use axum::body::Bytes;
use axum::extract::{Path, Query, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use axum::{Json, Router};
use hearth_types::{
    AggregateAndProof, ContributionAndProof, Epoch, ExecutionAddress, ForkName, Proposal, Root,
    SignatureBytes, SignedObject, Slot, SyncContribution, ValidatorIndex, ValidatorRegistration,
    VoluntaryExit, Voters,
};
use serde::Deserialize;
use serde_json::json;

use super::izar::duties_json;
use super::{Behavior, SharedChain, data, outcome, refuse};
use crate::chain::Rejection;

pub(super) fn router() -> Router<SharedChain> {
    Router::new()
        .route("/eth/v1/validator/duties/proposer/{epoch}", get(proposers))
        .route("/eth/v3/validator/blocks/{slot}", get(produce))
        .route("/eth/v2/beacon/blocks", post(publish_full))
        .route("/eth/v2/beacon/blinded_blocks", post(publish_blinded))
        .route("/eth/v2/validator/aggregate_attestation", get(aggregate))
        .route("/eth/v2/validator/aggregate_and_proofs", post(submit_aggregates))
        .route("/eth/v1/validator/sync_committee_contribution", get(contribution))
        .route("/eth/v1/validator/contribution_and_proofs", post(submit_contributions))
        .route("/eth/v1/validator/prepare_beacon_proposer", post(prepare))
        .route("/eth/v1/beacon/pool/voluntary_exits", post(submit_exit))
        .route("/eth/v1/validator/register_validator", post(register))
        .route("/eth/v1/validator/beacon_committee_subscriptions", post(subscribe_attesters))
        .route("/eth/v1/validator/sync_committee_subscriptions", post(subscribe_members))
}

#[derive(Deserialize)]
struct Attester {
    slot: Slot,
    is_aggregator: bool,
}

async fn subscribe_attesters(
    State(shared): State<SharedChain>,
    Json(attesters): Json<Vec<Attester>>,
) -> StatusCode {
    let mut chain = shared.lock();
    for aggregator in attesters.iter().filter(|attester| attester.is_aggregator) {
        chain.subscribe_aggregator(shared.node, aggregator.slot);
    }
    StatusCode::OK
}

#[derive(Deserialize)]
struct Member {
    validator_index: ValidatorIndex,
    sync_committee_indices: Vec<String>,
    until_epoch: Epoch,
}

/// Refuses the whole list if any member in it has exited, as Prysm does.
async fn subscribe_members(
    State(shared): State<SharedChain>,
    Json(members): Json<Vec<Member>>,
) -> Response {
    let mut chain = shared.lock();
    let now = chain.spec().epoch_of(chain.head());
    if members
        .iter()
        .filter_map(|member| chain.leaves(member.validator_index))
        .any(|epoch| epoch <= now)
    {
        return refuse(StatusCode::BAD_REQUEST, "a validator is not active or exiting");
    }

    for member in members {
        let places = member.sync_committee_indices.iter().filter_map(|place| place.parse().ok());
        chain.subscribe_sync_member(shared.node, &Vec::from_iter(places), member.until_epoch);
    }
    StatusCode::OK.into_response()
}

async fn proposers(State(chain): State<SharedChain>, Path(epoch): Path<Epoch>) -> Response {
    let duties = chain.lock().proposers(epoch);
    data(duties_json(&duties))
}

#[derive(Deserialize)]
struct BlockQuery {
    randao_reveal: SignatureBytes,
    #[serde(default)]
    builder_boost_factor: u64,
}

async fn produce(
    State(chain): State<SharedChain>,
    Path(slot): Path<Slot>,
    Query(BlockQuery { randao_reveal, builder_boost_factor }): Query<BlockQuery>,
) -> Response {
    if chain.lock().spec().is_gloas(slot) {
        return refuse(StatusCode::BAD_REQUEST, "this endpoint has no blocks from Gloas on");
    }

    match chain.produce(slot, &randao_reveal.into(), builder_boost_factor > 0) {
        Ok(Proposal { fork, blinded, bytes, .. }) => (
            [
                ("content-type", "application/octet-stream"),
                ("eth-consensus-version", fork.as_str()),
                ("eth-execution-payload-blinded", if blinded { "true" } else { "false" }),
            ],
            bytes.to_vec(),
        )
            .into_response(),
        Err(rejection) => refuse(StatusCode::BAD_REQUEST, &rejection.to_string()),
    }
}

async fn publish_full(
    State(chain): State<SharedChain>,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    publish(&chain, false, &headers, &body).await
}

async fn publish_blinded(
    State(chain): State<SharedChain>,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    publish(&chain, true, &headers, &body).await
}

/// Submits a signed block in SSZ to the chain. From Gloas on, the first copy gets its response once
/// the block is imported. Later copies get theirs at once, even during the import.
async fn publish(
    shared: &SharedChain,
    blinded: bool,
    headers: &HeaderMap,
    body: &[u8],
) -> Response {
    let version = headers.get("eth-consensus-version").and_then(|version| version.to_str().ok());
    let Some(fork) = version.and_then(ForkName::from_name) else {
        return refuse(StatusCode::BAD_REQUEST, "header Eth-Consensus-Version is missing");
    };

    let spec = shared.lock().spec().clone();
    // From Gloas on, every block is published without its payload.
    let signed = if fork >= ForkName::Gloas {
        Proposal::read_published(&spec, fork, body)
    } else {
        let signed = Proposal::read_signed(&spec, fork, blinded, body);
        signed.map(|(proposal, signature)| (proposal, signature.into()))
    };
    let (proposal, signature) = match signed {
        Ok(signed) => signed,
        Err(misshapen) => {
            return refuse(StatusCode::BAD_REQUEST, &Rejection::from(misshapen).to_string());
        }
    };

    let slot = proposal.header.slot;
    let import_ms = {
        let mut chain = shared.lock();
        let is_duplicate = chain.has_proposal(slot);
        if let Err(rejection) = chain.publish_block(&proposal, &signature, shared.now()) {
            return refuse(StatusCode::BAD_REQUEST, &rejection.to_string());
        }
        if is_duplicate {
            return shared.conduct.repeated_block(proposal.header.root(), slot);
        }
        chain.import_ms()
    };

    if spec.is_gloas(slot) {
        tokio::time::sleep(Duration::from_millis(import_ms)).await;
    }
    StatusCode::OK.into_response()
}

#[derive(Deserialize)]
struct AggregateQuery {
    attestation_data_root: Root,
    slot: Slot,
}

async fn aggregate(
    State(chain): State<SharedChain>,
    Query(asked): Query<AggregateQuery>,
) -> Response {
    let aggregate = chain.lock().aggregate(chain.node, asked.attestation_data_root, asked.slot);
    let none = || refuse(StatusCode::NOT_FOUND, "no such votes");
    aggregate.map_or_else(none, |aggregate| data(json!(aggregate)))
}

async fn submit_aggregates(
    State(chain): State<SharedChain>,
    Json(aggregates): Json<Vec<SignedObject<AggregateAndProof>>>,
) -> Response {
    let mut chain = chain.lock();
    outcome(aggregates.iter().map(|aggregate| chain.submit_aggregate(aggregate)))
}

async fn submit_exit(
    State(chain): State<SharedChain>,
    Json(exit): Json<SignedObject<VoluntaryExit>>,
) -> Response {
    let validator = exit.message.validator_index;
    if chain
        .balances()
        .with_state(|state| state.withdrawals.iter().any(|it| it.validator_index == validator))
    {
        return refuse(
            StatusCode::BAD_REQUEST,
            &Rejection::PendingWithdrawal(validator).to_string(),
        );
    }

    if chain.is_too_young(validator) {
        return refuse(StatusCode::BAD_REQUEST, "the validator has not been active long enough");
    }

    match chain.lock().submit_exit(&exit) {
        Ok(()) => StatusCode::OK.into_response(),
        Err(rejection) => refuse(StatusCode::BAD_REQUEST, &rejection.to_string()),
    }
}

#[derive(Deserialize)]
struct ContributionQuery {
    slot: Slot,
    subcommittee_index: u64,
    beacon_block_root: Root,
}

async fn contribution(
    State(chain): State<SharedChain>,
    Query(asked): Query<ContributionQuery>,
) -> Response {
    let ContributionQuery { slot, subcommittee_index, beacon_block_root } = asked;
    let contribution =
        chain.lock().contribution(chain.node, slot, subcommittee_index, beacon_block_root);

    // Some real clients return an empty contribution when they have no messages.
    let contribution = contribution.or_else(|| {
        let bytes =
            usize::try_from(chain.lock().spec().preset.sync_subcommittee_size().div_ceil(8))
                .ok()?;
        let aggregation_bits = Voters::new(vec![0; bytes]);
        let signature = SignatureBytes::new([0; 96]);
        let empty = SyncContribution {
            slot,
            beacon_block_root,
            subcommittee_index,
            aggregation_bits,
            signature,
        };
        chain.conduct.has(Behavior::EmptyContribution).then_some(empty)
    });

    let none = || refuse(StatusCode::NOT_FOUND, "no such votes");
    contribution.map_or_else(none, |contribution| data(json!(contribution)))
}

async fn submit_contributions(
    State(chain): State<SharedChain>,
    Json(contributions): Json<Vec<SignedObject<ContributionAndProof>>>,
) -> Response {
    let mut chain = chain.lock();
    outcome(contributions.iter().map(|contribution| chain.submit_contribution(contribution)))
}

async fn register(
    State(chain): State<SharedChain>,
    Json(registrations): Json<Vec<SignedObject<ValidatorRegistration>>>,
) -> Response {
    let mut chain = chain.lock();
    if chain.spec().is_gloas(chain.head()) {
        return replaced_by_preferences();
    }

    outcome(registrations.iter().map(|registration| chain.register(registration)))
}

#[derive(Deserialize)]
struct Preparation {
    validator_index: ValidatorIndex,
    fee_recipient: ExecutionAddress,
}

async fn prepare(
    State(shared): State<SharedChain>,
    Json(prepared): Json<Vec<Preparation>>,
) -> Response {
    let mut chain = shared.lock();
    if chain.spec().is_gloas(chain.head()) {
        return replaced_by_preferences();
    }

    for Preparation { validator_index, fee_recipient } in prepared {
        chain.prepare(shared.node, validator_index, fee_recipient);
    }
    StatusCode::OK.into_response()
}

/// The response of endpoints that Gloas retires. Lodestar 1.50 responds to
/// `prepare_beacon_proposer` with this status, and the beacon API retires `register_validator` too.
fn replaced_by_preferences() -> Response {
    refuse(StatusCode::GONE, "proposer preferences replace this endpoint from Gloas on")
}
