//! The endpoints that the Gloas fork adds: block production, execution payload envelopes, payload
//! attestations and proposer preferences.
//!
//! From Gloas on, a block only commits to its execution payload, which is published separately in
//! an *envelope*. If the block uses a builder's bid, the builder publishes the envelope. Otherwise
//! the proposer does.
//!
//! Source: beacon API, `produceBlockV4`, `getExecutionPayloadEnvelope`,
//! `publishExecutionPayloadEnvelope`, `getPtcDuties`, `producePayloadAttestationData`,
//! `submitPayloadAttestationMessages`, `getProposerDutiesV2`, `submitProposerPreferences`,
//! `submitBuilderPreferences`.

use std::time::Duration;

use futures::FutureExt as _;
use hearth_duties::ProposalBasis;
use hearth_types::{
    BuilderPreferences, ChainSpec, Epoch, ForkName, Gwei, PayloadAttestationMessage, PayloadStatus,
    Proposal, ProposerPreferences, PtcDuty, Root, ShapeError, SignedBuilderRequestAuth,
    SignedObject, Slot, ValidatorIndex, ValidatorSignature,
};
use hearth_web::Secrets;
use serde::Serialize;
use tokio::time::sleep;

use super::service::{BlockOrder, is_already_known};
use super::{BeaconNode, CONFIG, KIB, json, per_validator};
use crate::absent_routes::OptionalRoute;
use crate::batch::Rejection;
use crate::error::{BeaconError, Problem, WrongAnswer};
use crate::http::{CONSENSUS_VERSION, Route, Ssz};
use crate::wire;
use crate::{check, network};

const PRODUCE: Route =
    Route { name: "/eth/v4/validator/blocks/{slot}", limit_bytes: 32 * KIB * KIB };
const ENVELOPE: Route = Route {
    name: "/eth/v1/validator/execution_payload_envelopes/{slot}/{root}",
    limit_bytes: 32 * KIB * KIB,
};
const PUBLISH: Route =
    Route { name: "/eth/v1/beacon/execution_payload_envelopes", limit_bytes: 64 * KIB };
const STATUS: Route =
    Route { name: "/eth/v1/validator/payload_attestation_data", limit_bytes: 16 * KIB };
const VOTES: Route =
    Route { name: "/eth/v1/beacon/pool/payload_attestations", limit_bytes: 64 * KIB };
pub(super) const PROPOSERS: Route =
    Route { name: "/eth/v2/validator/duties/proposer/{epoch}", limit_bytes: 256 * KIB };
const PREFERENCES: Route =
    Route { name: "/eth/v1/validator/proposer_preferences", limit_bytes: 64 * KIB };
const BUILDERS: Route =
    Route { name: "/eth/v1/validator/builder_preferences", limit_bytes: 64 * KIB };
const DUTIES: &str = "/eth/v1/validator/duties/ptc/{epoch}";

/// One entry for each attempt to fetch an envelope: the pause after a refusal. A proposal
/// can't wait much longer than this.
const ENVELOPE_PAUSES: [Duration; 3] =
    [Duration::from_millis(100), Duration::from_millis(200), Duration::ZERO];

/// The body of a block request, which tells the node how to choose between builders' bids. Numbers
/// are strings, as everywhere in this API.
#[derive(Serialize)]
struct BuilderConfig<'a> {
    min_bid: Gwei,
    builder_boost_factor: String,
    /// Builders that the node must ask directly.
    builders: Vec<BuilderEntry<'a>>,
}

#[derive(Serialize)]
struct BuilderEntry<'a> {
    url: String,
    auth: &'a SignedBuilderRequestAuth,
    /// Always empty, which accepts any of the builder's keys.
    builder_pubkeys: [(); 0],
    max_execution_payment: Gwei,
    min_bid: Gwei,
    builder_boost_factor: String,
}

impl<'a> BuilderConfig<'a> {
    fn from_order(order: &'a BlockOrder) -> Self {
        let min_bid = Gwei::new(0);
        let boost = order.builder_boost.to_string();
        let entry = |builder: &'a BuilderPreferences| BuilderEntry {
            url: String::from_utf8_lossy(&builder.url).into_owned(),
            auth: &builder.auth,
            builder_pubkeys: [],
            max_execution_payment: builder.max_execution_payment,
            min_bid,
            builder_boost_factor: boost.clone(),
        };
        Self {
            min_bid,
            builders: order.builders.iter().map(entry).collect(),
            builder_boost_factor: boost,
        }
    }
}

/// Marks the failure of a block request whose response doesn't fit a table that follows a draft.
pub const DRAFT_MISMATCH: &str = "the block doesn't match this version's draft";

/// The error for a block that doesn't fit the fork's table. From Heze on, the specification isn't
/// final, so the table is the likely cause, and not the beacon node.
fn unreadable_block(fork: ForkName, misshapen: ShapeError) -> Problem {
    if fork < ForkName::Heze {
        return Problem::Malformed(misshapen.to_string());
    }
    Problem::Malformed(format!(
        "{DRAFT_MISMATCH} of the {} upgrade ({misshapen}). Update Hearth",
        fork.as_str()
    ))
}

/// Removes the builders' data from an error, because it may be a token, and a node may quote the
/// entry that it refuses.
fn without_builder_data(mut error: BeaconError, builders: &[BuilderPreferences]) -> BeaconError {
    let mut secrets = Secrets::default();
    for builder in builders {
        let data = &builder.auth.message.data;
        // Without data of its own, a builder signs its host, which is no secret.
        let text = String::from_utf8_lossy(data);
        if !String::from_utf8_lossy(&builder.url).contains(&format!("://{text}")) {
            secrets.add(&text);
            secrets.add(&hex::encode(data));
        }
    }

    for message in error.problem.server_messages_mut() {
        *message = secrets.remove_from(message);
    }
    error
}

impl BeaconNode {
    /// Requests a block to propose. If the node built the payload itself, the proposal includes it
    /// if possible. If the block uses a builder's bid, the builder keeps the payload.
    pub(super) async fn produce_with_payload(
        &self,
        spec: &ChainSpec,
        order: &BlockOrder,
    ) -> Result<Proposal, BeaconError> {
        let slot = order.slot;
        let fork = spec.payload_fork_at(slot);
        let answer = self.ask_for_block(fork, order).await?;
        let read = |blinded, bytes: Vec<u8>| {
            Proposal::read(spec, fork, blinded, bytes.into())
                .map_err(|misshapen| self.http.error(PRODUCE, unreadable_block(fork, misshapen)))
        };
        let with_payload = |bytes| read(false, bytes);
        let without_payload = |bytes| read(true, bytes);

        if answer.has_payload {
            return with_payload(answer.body);
        }

        let block = without_payload(answer.body)?;
        if block.is_from_builder() {
            if let Some(url) = answer.builder_url {
                self.remember_builder(block.header.root(), url);
            }
            return Ok(block);
        }

        // The node built the payload but didn't include it, so ask for it separately.
        match self.fetch_envelope(slot, block.header.root()).await? {
            Some(envelope) => with_payload(Proposal::with_payload(&block.bytes, &envelope)),
            None => Ok(block),
        }
    }

    /// `POST validator/blocks/{slot}`. Uses `GET` if the node does not support `POST`.
    async fn ask_for_block(&self, fork: ForkName, order: &BlockOrder) -> Result<Ssz, BeaconError> {
        let BlockOrder { slot, builder_boost, .. } = order;
        let path = format!("/eth/v4/validator/blocks/{slot}");
        let query = format!("{}&include_payload=true", order.query());

        let body = (json(&BuilderConfig::from_order(order)), fork);
        let by_post =
            self.http.post_for_ssz(PRODUCE, &path, &query, body, self.block_request_timeout());

        let with_boost = format!("{query}&builder_boost_factor={builder_boost}");
        let by_get = self.http.get_ssz(PRODUCE, &path, &with_boost, self.block_request_timeout());
        self.absent_routes
            .or_replacement(OptionalRoute::BlockByPost, by_post.boxed(), by_get.boxed())
            .await
            .map_err(|error| without_builder_data(error, &order.builders))
    }

    /// Fetches the envelope for a block that the node built. Retries after a refusal, and returns
    /// `None` if the node still doesn't provide it.
    async fn fetch_envelope(&self, slot: Slot, root: Root) -> Result<Option<Vec<u8>>, BeaconError> {
        let path = format!("/eth/v1/validator/execution_payload_envelopes/{slot}/{root}");
        for pause in ENVELOPE_PAUSES {
            match self.http.get_ssz(ENVELOPE, &path, "", self.timeouts.submit).await {
                Ok(envelope) => return Ok(Some(envelope.body)),
                Err(BeaconError { problem: Problem::Status { .. }, .. }) => sleep(pause).await,
                Err(error) => return Err(error),
            }
        }
        // A block without its payload is better than no block.
        Ok(None)
    }

    /// `POST beacon/execution_payload_envelopes` in SSZ. A 202 is returned as an error.
    pub(crate) async fn post_envelope(
        &self,
        proposal: &Proposal,
        signature: &ValidatorSignature,
    ) -> Result<(), BeaconError> {
        let Some(payload) = proposal.signed_payload(signature) else { return Ok(()) };
        let with_blobs = if payload.with_blobs { "true" } else { "false" };
        let headers =
            [(CONSENSUS_VERSION, proposal.fork.as_str()), ("eth-blob-data-included", with_blobs)];
        self.http.post_ssz(PUBLISH, payload.bytes, &headers, self.block_request_timeout()).await
    }

    /// `POST validator/duties/ptc/{epoch}`: duties of these validators in the payload timeliness
    /// committee.
    ///
    /// Errors: also [`Problem::Optimistic`] when the node has not verified the block that decides
    /// the committees.
    pub async fn payload_duties(
        &self,
        spec: &ChainSpec,
        epoch: Epoch,
        validators: &[ValidatorIndex],
    ) -> Result<Vec<PtcDuty>, BeaconError> {
        let route = per_validator(DUTIES, validators.len());
        let path = format!("/eth/v1/validator/duties/ptc/{epoch}");
        let duties = self.post(route, &path, &validators, wire::duties).await?;
        check::payload_duties(spec, epoch, validators, duties)
            .map_err(|wrong| self.wrong_answer_error(DUTIES, wrong))
    }

    /// `GET validator/duties/proposer/{epoch}`. Returns the dependent root: the root of the last
    /// block that affects who proposes in `epoch`.
    ///
    /// Errors: also [`Problem::Optimistic`] when the node has not verified it.
    pub async fn dependent_root(&self, epoch: Epoch) -> Result<Root, BeaconError> {
        let path = format!("/eth/v2/validator/duties/proposer/{epoch}");
        self.get(PROPOSERS, &path, None, wire::dependent_root).await
    }

    /// Returns the dependent root of an epoch's proposers, and its scheduled gas limit from
    /// `config/spec`. Both are fetched each time, because they can change while Hearth is running.
    pub(crate) async fn proposal_basis(&self, epoch: Epoch) -> Result<ProposalBasis, BeaconError> {
        let (dependent_root, config) = tokio::try_join!(self.dependent_root(epoch), self.config())?;
        let scheduled_gas_limit = network::gas_limit(&config, epoch)
            .map_err(|problem| self.http.error(CONFIG, problem))?;
        Ok(ProposalBasis { dependent_root, scheduled_gas_limit })
    }

    /// `POST validator/builder_preferences`. They are optional, so a node may lack the route.
    pub(crate) async fn submit_builder_preferences(
        &self,
        fork: ForkName,
        builders: &[BuilderPreferences],
    ) -> Result<(), BeaconError> {
        let body = json(&builders);
        let request =
            self.http.post(BUILDERS, BUILDERS.name, body, Some(fork), self.timeouts.submit);
        let sent = self.if_present(OptionalRoute::BuilderPreferences, request.boxed()).await;
        sent.map(|_| ()).map_err(|error| without_builder_data(error, builders))
    }

    /// `POST validator/proposer_preferences`. Returns the rejected entries, except those that the
    /// node has already.
    ///
    /// Errors: no entry is known to be accepted.
    pub async fn submit_preferences(
        &self,
        fork: ForkName,
        preferences: &[SignedObject<ProposerPreferences, ValidatorSignature>],
    ) -> Result<Vec<Rejection>, BeaconError> {
        let sent = self.submit_signed(PREFERENCES, preferences, fork, SignedObject::to_ssz);
        let mut rejections = match sent.await {
            Err(BeaconError { problem: Problem::Status { message, .. }, .. })
                if is_already_known(&message) =>
            {
                Vec::new()
            }
            outcome => outcome?,
        };
        rejections.retain(|rejection| !is_already_known(&rejection.message));
        Ok(rejections)
    }

    /// Like [`Self::submit_preferences`] for a single entry, whose rejection is an error.
    pub(crate) async fn announce_preferences(
        &self,
        fork: ForkName,
        signed: &SignedObject<ProposerPreferences, ValidatorSignature>,
    ) -> Result<(), BeaconError> {
        match self.submit_preferences(fork, std::slice::from_ref(signed)).await?.pop() {
            Some(rejection) => Err(self.http.error(PREFERENCES, rejection)),
            None => Ok(()),
        }
    }

    /// `GET validator/payload_attestation_data`: the node's view of the payload in `slot`, or
    /// `None` if the slot has no block. `GET node/syncing` is sent as well. Nodes that follow an
    /// earlier draft of the API expect the slot in the path instead of the query.
    ///
    /// Errors: also [`Problem::Syncing`] and [`Problem::Optimistic`].
    pub async fn payload_status(&self, slot: Slot) -> Result<Option<PayloadStatus>, BeaconError> {
        let get = |path: String, query: Option<String>| async move {
            let timeout = self.request_timeout(self.timeouts.query);
            match self.http.get(STATUS, &path, query.as_deref(), timeout).await {
                // Lodestar returns 404 if the slot has no block, which is treated like an empty
                // response. A 404 for a missing endpoint has a different message.
                Err(BeaconError {
                    problem: Problem::Status { status: 404, message, .. }, ..
                }) if message.contains("block") => Ok(Vec::new()),
                answer => answer,
            }
        };

        let by_query = get(STATUS.name.to_owned(), Some(format!("slot={slot}")));
        let by_path = get(format!("{}/{slot}", STATUS.name), None);
        let status = self.absent_routes.or_replacement(
            OptionalRoute::PayloadStatusByQuery,
            by_query.boxed(),
            by_path.boxed(),
        );
        let (status, _) = tokio::try_join!(status, self.check_synced())?;
        if status.is_empty() {
            return Ok(None);
        }

        let status: PayloadStatus =
            wire::data(&status).map_err(|problem| self.http.error(STATUS, problem))?;
        if status.slot == slot {
            Ok(Some(status))
        } else {
            Err(self.wrong_answer_error(
                STATUS.name,
                WrongAnswer::Slot { asked: slot, answered: status.slot },
            ))
        }
    }

    /// `POST beacon/pool/payload_attestations`. Returns the rejected entries.
    ///
    /// Errors: no entry is known to be accepted.
    pub async fn submit_payload_votes(
        &self,
        fork: ForkName,
        votes: &[PayloadAttestationMessage<ValidatorSignature>],
    ) -> Result<Vec<Rejection>, BeaconError> {
        self.submit_signed(VOTES, votes, fork, PayloadAttestationMessage::to_ssz).await
    }
}

#[cfg(test)]
mod tests {
    use hearth_types::ValidatorPubkey;

    use super::*;
    use crate::{NodeUrl, parse_builder_url};

    #[test]
    fn refusal_keeps_the_host_of_a_builder_but_not_its_data() {
        let builders = ["https://one.example", "https://two.example#hunter2-token"].map(|url| {
            let builder = parse_builder_url(url).unwrap();
            let message = builder.request(Slot::new(1));
            BuilderPreferences {
                proposer_pubkey: ValidatorPubkey::new([1; 48]),
                url: builder.url.into_bytes(),
                auth: SignedBuilderRequestAuth {
                    message,
                    signature: hearth_types::SignatureBytes::new([2; 96]),
                },
                max_execution_payment: Gwei::new(0),
            }
        });
        let quote = |message: String| BeaconError {
            node: "http://127.0.0.1:5052".parse::<NodeUrl>().unwrap().redacted(),
            route: BUILDERS.name,
            problem: Problem::Status { status: 400, message, failures: Vec::new() },
        };

        let refusal = format!("one.example hunter2-token 0x{}", hex::encode("hunter2-token"));
        let shown = without_builder_data(quote(refusal), &builders);
        assert_eq!(shown, quote("one.example … 0x…".to_owned()));
    }
}
