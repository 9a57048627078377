//! One beacon node's endpoints for everything but attestations: proposing blocks, aggregates, the
//! sync committee, exits, and the subscriptions and registrations that come before a duty.
//!
//! Every operator in a cluster submits the same signed messages. So when a node rejects a message
//! because it already has it, that counts as a success.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt as _;
use hearth_types::{
    AggregateAndProof, AggregatedAttestation, AttestationData, AttesterDuty, BuilderPreferences,
    ChainSpec, CommitteeIndex, ContributionAndProof, Epoch, ExecutionAddress, ForkName, Proposal,
    ProposerDuty, RandaoReveal, Root, SignedObject, Slot, SyncCommitteeMessage, SyncContribution,
    SyncDuty, ValidatorIndex, ValidatorRegistration, ValidatorSignature, VoluntaryExit,
};
use serde::Serialize;

use super::{BeaconNode, KIB, json, per_validator};
use crate::absent_routes::OptionalRoute;
use crate::batch::{self, Rejection};
use crate::block_id::BlockId;
use crate::error::{BeaconError, Problem, WrongAnswer};
use crate::http::{BUILDER_URL, CONSENSUS_VERSION, Route};
use crate::{check, wire};

const SYNC_POOL: Route =
    Route { name: "/eth/v1/beacon/pool/sync_committees", limit_bytes: 64 * KIB };
const HEAD_ROOT: Route = Route { name: "/eth/v1/beacon/blocks/head/root", limit_bytes: 16 * KIB };
// On mainnet, the response has 32 entries of about 200 bytes each.
pub(crate) const PROPOSERS: Route =
    Route { name: "/eth/v1/validator/duties/proposer/{epoch}", limit_bytes: 256 * KIB };
// The response is SSZ, with up to 10 MiB of transactions, plus blobs of 128 KiB each.
const PRODUCE: Route =
    Route { name: "/eth/v3/validator/blocks/{slot}", limit_bytes: 32 * KIB * KIB };
const PUBLISH: Route = Route { name: "/eth/v2/beacon/blocks", limit_bytes: 64 * KIB };
const PUBLISH_BLINDED: Route =
    Route { name: "/eth/v2/beacon/blinded_blocks", limit_bytes: 64 * KIB };
// An aggregate has at most 131,072 bits, in hex.
const AGGREGATE: Route =
    Route { name: "/eth/v2/validator/aggregate_attestation", limit_bytes: 64 * KIB };
const AGGREGATES: Route =
    Route { name: "/eth/v2/validator/aggregate_and_proofs", limit_bytes: 64 * KIB };
const CONTRIBUTION: Route =
    Route { name: "/eth/v1/validator/sync_committee_contribution", limit_bytes: 16 * KIB };
const CONTRIBUTIONS: Route =
    Route { name: "/eth/v1/validator/contribution_and_proofs", limit_bytes: 64 * KIB };
const PREPARE: Route =
    Route { name: "/eth/v1/validator/prepare_beacon_proposer", limit_bytes: 64 * KIB };
const REGISTER: Route =
    Route { name: "/eth/v1/validator/register_validator", limit_bytes: 64 * KIB };
const EXITS: Route = Route { name: "/eth/v1/beacon/pool/voluntary_exits", limit_bytes: 64 * KIB };
const COMMITTEES: Route =
    Route { name: "/eth/v1/validator/beacon_committee_subscriptions", limit_bytes: 64 * KIB };
const MEMBERS: Route =
    Route { name: "/eth/v1/validator/sync_committee_subscriptions", limit_bytes: 64 * KIB };

/// How long a builder gets to reveal the payload of a signed block. MEV-Boost gives its relays the
/// same time.
const PAYLOAD_REVEAL_TIMEOUT: Duration = Duration::from_secs(4);
/// How long a request to produce or publish a block or a payload stays open: half a slot on
/// mainnet. A node may wait for MEV relays before it builds a block. And some nodes only keep
/// broadcasting a block's blobs while the request is open, which takes seconds on a home
/// connection.
const OPEN_REQUEST_TIMEOUT: Duration = Duration::from_secs(6);

/// Explains status 202 in an error message. The node's own reason follows it.
const NOT_IMPORTED: &str = "forwarded to other nodes, but not imported. ";

/// Limit on the requests for one batch, when it's split up to find the rejected entries.
const MAX_PARTS: usize = 64;
const SYNC_DUTIES: &str = "/eth/v1/validator/duties/sync/{epoch}";

/// Encodes an entry of a batch. It has a fixed length, so a list is its entries in a row.
type ToSsz<T> = fn(&T) -> Vec<u8>;

/// The parameters of a request to produce a block.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) struct BlockOrder {
    pub(crate) slot: Slot,
    pub(crate) randao_reveal: RandaoReveal,
    pub(crate) graffiti: Option<Root>,
    /// The `builder_boost_factor`: a percentage that a builder's bid is multiplied by before it's
    /// compared with the local payload. 0 excludes builders.
    pub(crate) builder_boost: u64,
    /// Builders that the node asks directly, from Gloas on.
    pub(crate) builders: Vec<BuilderPreferences>,
}

impl BlockOrder {
    /// The query parameters that every version of the endpoint takes.
    pub(super) fn query(&self) -> String {
        let randao_reveal = &self.randao_reveal;
        match &self.graffiti {
            Some(graffiti) => format!("randao_reveal={randao_reveal}&graffiti={graffiti}"),
            None => format!("randao_reveal={randao_reveal}"),
        }
    }
}

impl BeaconNode {
    /// `POST validator/duties/sync/{epoch}`: duties of these validators in the sync committee of
    /// that epoch.
    ///
    /// Errors: also [`Problem::Optimistic`] when the node has not verified the block that decides
    /// the committee.
    pub async fn sync_duties(
        &self,
        epoch: Epoch,
        validators: &[ValidatorIndex],
    ) -> Result<Vec<SyncDuty>, BeaconError> {
        let route = per_validator(SYNC_DUTIES, validators.len());
        let path = format!("/eth/v1/validator/duties/sync/{epoch}");
        let duties = self.post(route, &path, &validators, wire::verified_data).await?;
        check::sync_duties(validators, duties)
            .map_err(|wrong| self.wrong_answer_error(SYNC_DUTIES, wrong))
    }

    /// `GET validator/duties/proposer/{epoch}`, in version 1 if the node refuses version 2.
    ///
    /// Errors: also [`Problem::Optimistic`] when the node has not verified the block that decides
    /// the proposers.
    pub async fn proposer_duties(
        &self,
        spec: &ChainSpec,
        epoch: Epoch,
    ) -> Result<Vec<ProposerDuty>, BeaconError> {
        let [v2, v1] =
            [2, 1].map(|version| format!("/eth/v{version}/validator/duties/proposer/{epoch}"));
        let v2 = self.get(super::payload::PROPOSERS, &v2, None, wire::duties);
        let v1 = self.get(PROPOSERS, &v1, None, wire::duties);
        let duties = self
            .absent_routes
            .or_replacement(OptionalRoute::ProposersV2, v2.boxed(), v1.boxed())
            .await?;
        check::proposer_duties(spec, epoch, duties)
            .map_err(|wrong| self.wrong_answer_error(PROPOSERS.name, wrong))
    }

    /// `GET beacon/blocks/head/root`. `GET node/syncing` is sent as well.
    ///
    /// Errors: also [`Problem::Syncing`] and [`Problem::Optimistic`].
    pub async fn head_root(&self) -> Result<Root, BeaconError> {
        let root = self.get::<wire::RootData>(HEAD_ROOT, HEAD_ROOT.name, None, wire::verified_data);
        let (wire::RootData { root }, _) = tokio::try_join!(root, self.check_synced())?;
        Ok(root)
    }

    /// `POST beacon/pool/sync_committees`. Returns the rejected entries.
    ///
    /// Errors: no entry is known to be accepted.
    pub async fn submit_sync_votes(
        &self,
        votes: &[SyncCommitteeMessage],
    ) -> Result<Vec<Rejection>, BeaconError> {
        self.submit_batch(SYNC_POOL, votes, None).await
    }

    /// `GET validator/blocks/{slot}` in SSZ: a block to propose.
    ///
    /// Errors: also [`Problem::Wrong`] if the block has another slot, and [`Problem::Malformed`] if
    /// it is unreadable or of another fork.
    pub(crate) async fn produce_block(
        &self,
        spec: &ChainSpec,
        order: BlockOrder,
    ) -> Result<Arc<Proposal>, BeaconError> {
        let BlockOrder { slot, builder_boost, .. } = order;
        if spec.is_gloas(slot) {
            let proposal = self.produce_with_payload(spec, &order).await?;
            return self.check_proposal_slot(slot, proposal);
        }

        let path = format!("/eth/v3/validator/blocks/{slot}");
        let query = format!("{}&builder_boost_factor={builder_boost}", order.query());
        let answer =
            self.http.get_ssz(PRODUCE, &path, &query, self.block_request_timeout()).await?;

        let fork = answer.fork.as_deref().and_then(ForkName::from_name);
        let malformed = |what: String| self.http.error(PRODUCE, Problem::Malformed(what));
        let fork = fork
            .ok_or_else(|| malformed("the response does not name the fork of the block".into()))?;
        if fork < ForkName::Electra {
            return Err(malformed(format!(
                "a {} block, which this version does not sign",
                fork.as_str()
            )));
        }
        if !spec.is_of(fork, slot) {
            return Err(malformed(format!(
                "a {} block, which is the wrong fork for slot {slot}",
                fork.as_str()
            )));
        }

        let proposal = Proposal::read(spec, fork, answer.blinded, answer.body.into());
        self.check_proposal_slot(
            slot,
            proposal.map_err(|misshapen| malformed(misshapen.to_string()))?,
        )
    }

    fn check_proposal_slot(
        &self,
        asked: Slot,
        proposal: Proposal,
    ) -> Result<Arc<Proposal>, BeaconError> {
        match proposal.header.slot {
            answered if answered != asked => {
                Err(self.wrong_answer_error(PRODUCE.name, WrongAnswer::Slot { asked, answered }))
            }
            _ => Ok(Arc::new(proposal)),
        }
    }

    /// `POST beacon/blocks` or `beacon/blinded_blocks` in SSZ. A block that the node already has
    /// counts as accepted, since the other operators submit it as well.
    pub(crate) async fn publish_block(
        &self,
        proposal: &Proposal,
        signature: &ValidatorSignature,
    ) -> Result<(), BeaconError> {
        let route = if is_blinded(proposal) { PUBLISH_BLINDED } else { PUBLISH };
        let builder = self.builder_of(proposal.header.root());
        let mut headers = vec![(CONSENSUS_VERSION, proposal.fork.as_str())];
        headers.extend(builder.as_deref().map(|url| (BUILDER_URL, url)));

        // Status 202 means that the node broadcast the block without importing it. That counts as a
        // success in two cases. From Fulu on, the builder publishes a blinded block itself, and
        // this node imports it later. From Gloas on, the node may be importing another
        // operator's copy of the block.
        let accepts_202_from = if proposal.blinded { ForkName::Fulu } else { ForkName::Gloas };
        match self.broadcast(route, proposal.published(signature), &headers).await {
            Err(BeaconError { problem: Problem::Status { status: 202, .. }, .. })
                if proposal.fork >= accepts_202_from =>
            {
                Ok(())
            }
            // Otherwise, a 202 is only a success if the node turns out to have the block. Grandine
            // also responds like this while it's importing another operator's copy.
            Err(error @ BeaconError { problem: Problem::Status { status: 202, .. }, .. }) => {
                match self.header(BlockId::Root(proposal.header.root())).await {
                    Ok(Some(_)) => Ok(()),
                    _ => Err(error),
                }
            }
            answer => answer,
        }
    }

    /// The timeout for a request that produces or publishes a block or a payload.
    pub(super) fn block_request_timeout(&self) -> Duration {
        self.timeouts.submit.max(OPEN_REQUEST_TIMEOUT)
    }

    /// How long a node may take to respond to this published block before it gets another request.
    /// A blinded block gets longer, because the builder has to reveal its payload first.
    pub(crate) fn publish_response_time(&self, proposal: &Proposal) -> Duration {
        if is_blinded(proposal) {
            self.timeouts.submit.max(PAYLOAD_REVEAL_TIMEOUT)
        } else {
            self.timeouts.submit
        }
    }

    /// Submits a block for the node to broadcast. If the node already has it, that counts as a
    /// success. A 202 is returned as an error, with [`NOT_IMPORTED`] before its message.
    async fn broadcast(
        &self,
        route: Route,
        body: Vec<u8>,
        headers: &[(&'static str, &str)],
    ) -> Result<(), BeaconError> {
        match self.http.post_ssz(route, body, headers, self.block_request_timeout()).await {
            Err(BeaconError { problem: Problem::Status { message, .. }, .. })
                if is_already_known(&message) =>
            {
                Ok(())
            }
            Err(BeaconError {
                problem: Problem::Status { status: 202, message, failures },
                ..
            }) => {
                let message = format!("{NOT_IMPORTED}{message}");
                Err(self.http.error(route, Problem::Status { status: 202, message, failures }))
            }
            answer => answer,
        }
    }

    /// `GET validator/aggregate_attestation`: the aggregate of the attestations for `data` that the
    /// node has seen from `committee`.
    pub async fn aggregate(
        &self,
        data: &AttestationData,
        committee: CommitteeIndex,
    ) -> Result<AggregatedAttestation, BeaconError> {
        let root = data.root();
        let slot = data.slot;
        let query = format!("attestation_data_root={root}&slot={slot}&committee_index={committee}");
        let aggregate: AggregatedAttestation =
            self.get(AGGREGATE, AGGREGATE.name, Some(&query), wire::data).await?;
        check::aggregate(data, committee, aggregate)
            .map_err(|wrong| self.wrong_answer_error(AGGREGATE.name, wrong))
    }

    /// `POST validator/aggregate_and_proofs` with the rules of `fork`. Returns the rejected
    /// entries.
    ///
    /// Errors: no entry is known to be accepted.
    pub async fn submit_aggregates(
        &self,
        fork: ForkName,
        aggregates: &[SignedObject<AggregateAndProof>],
    ) -> Result<Vec<Rejection>, BeaconError> {
        self.submit_batch(AGGREGATES, aggregates, Some(fork)).await
    }

    /// `GET validator/sync_committee_contribution`: the aggregate of the sync committee messages
    /// for the block `head` that the node has seen from `subcommittee`.
    ///
    /// Errors: also [`Problem::NotYet`] if the contribution is empty.
    pub async fn contribution(
        &self,
        slot: Slot,
        subcommittee: u64,
        head: Root,
    ) -> Result<SyncContribution, BeaconError> {
        let query =
            format!("slot={slot}&subcommittee_index={subcommittee}&beacon_block_root={head}");
        let contribution =
            self.get(CONTRIBUTION, CONTRIBUTION.name, Some(&query), wire::data).await?;
        let contribution = check::contribution((slot, subcommittee, head), contribution)
            .map_err(|wrong| self.wrong_answer_error(CONTRIBUTION.name, wrong))?;

        // Grandine returns an empty contribution if it has no messages yet. No node would accept
        // one.
        if contribution.aggregation_bits.as_bytes().iter().all(|byte| *byte == 0) {
            return Err(self
                .http
                .error(CONTRIBUTION, Problem::NotYet("the contribution is empty".into())));
        }
        Ok(contribution)
    }

    /// `POST validator/contribution_and_proofs`. Returns the rejected entries.
    ///
    /// Errors: no entry is known to be accepted.
    pub async fn submit_contributions(
        &self,
        contributions: &[SignedObject<ContributionAndProof>],
    ) -> Result<Vec<Rejection>, BeaconError> {
        self.submit_batch(CONTRIBUTIONS, contributions, None).await
    }

    /// `POST validator/prepare_beacon_proposer`: the fee recipients of these validators.
    pub async fn prepare_proposers(
        &self,
        paid: &[(ValidatorIndex, ExecutionAddress)],
    ) -> Result<(), BeaconError> {
        #[derive(Serialize)]
        struct Preparation {
            validator_index: ValidatorIndex,
            fee_recipient: ExecutionAddress,
        }
        let preparation =
            |(validator_index, fee_recipient): &(ValidatorIndex, ExecutionAddress)| Preparation {
                validator_index: *validator_index,
                fee_recipient: *fee_recipient,
            };
        self.announce(PREPARE, &paid.iter().map(preparation).collect::<Vec<_>>()).await
    }

    /// `POST validator/register_validator`: tells block builders these validators' fee recipients
    /// and gas limits.
    pub async fn register_proposers(
        &self,
        registrations: &[SignedObject<ValidatorRegistration>],
    ) -> Result<(), BeaconError> {
        self.announce(REGISTER, registrations).await
    }

    /// `POST beacon/pool/voluntary_exits`, one after the other. Returns the rejected ones.
    ///
    /// Errors: a request failed, other than with the status for an invalid exit.
    pub async fn submit_exits(
        &self,
        exits: &[SignedObject<VoluntaryExit>],
    ) -> Result<Vec<Rejection>, BeaconError> {
        let mut rejections = Vec::new();
        for (index, exit) in exits.iter().enumerate() {
            match self.post_json(EXITS, exit).await {
                Ok(()) => {}
                // Another operator has already submitted this exit.
                Err(BeaconError { problem: Problem::Status { message, .. }, .. })
                    if is_already_known(&message) => {}
                Err(BeaconError {
                    problem: Problem::Status { status: 400, message, .. }, ..
                }) => {
                    rejections.push(Rejection { index, message });
                }
                Err(error) => return Err(error),
            }
        }
        Ok(rejections)
    }

    /// `POST validator/beacon_committee_subscriptions`: tells the node about upcoming attestation
    /// duties. Each duty comes with whether its validator is an aggregator.
    pub async fn subscribe_committees(
        &self,
        attesters: &[(AttesterDuty, bool)],
    ) -> Result<(), BeaconError> {
        #[derive(Serialize)]
        struct Subscription {
            validator_index: ValidatorIndex,
            committee_index: CommitteeIndex,
            committees_at_slot: String,
            slot: Slot,
            is_aggregator: bool,
        }
        let subscription = |(duty, is_aggregator): &(AttesterDuty, bool)| Subscription {
            validator_index: duty.validator_index,
            committee_index: duty.committee_index,
            committees_at_slot: duty.committees_at_slot.to_string(),
            slot: duty.slot,
            is_aggregator: *is_aggregator,
        };
        self.announce(COMMITTEES, &attesters.iter().map(subscription).collect::<Vec<_>>()).await
    }

    /// `POST validator/sync_committee_subscriptions`: subscribes these sync committee members until
    /// the epoch `until` begins.
    pub async fn subscribe_members(
        &self,
        until: Epoch,
        members: &[SyncDuty],
    ) -> Result<(), BeaconError> {
        #[derive(Serialize)]
        struct Subscription {
            validator_index: ValidatorIndex,
            sync_committee_indices: Vec<String>,
            until_epoch: Epoch,
        }
        let subscription = |duty: &SyncDuty| Subscription {
            validator_index: duty.validator_index,
            sync_committee_indices: duty.places.iter().map(ToString::to_string).collect(),
            until_epoch: until,
        };
        self.announce(MEMBERS, &members.iter().map(subscription).collect::<Vec<_>>()).await
    }

    async fn post_json(&self, route: Route, body: &impl Serialize) -> Result<(), BeaconError> {
        self.http
            .post(route, route.name, json(body), None, self.request_timeout(self.timeouts.submit))
            .await
            .map(|_| ())
    }

    /// Sends subscriptions or registrations that the node needs before a duty. If it rejects only
    /// some entries, that is logged.
    ///
    /// Errors: the node accepted no entry.
    async fn announce<T: Serialize>(&self, route: Route, entries: &[T]) -> Result<(), BeaconError> {
        let mut rejections = self.submit_batch(route, entries, None).await?;
        let all_rejected = rejections.len() >= entries.len();
        match rejections.pop() {
            Some(rejection) if all_rejected => Err(self.http.error(route, rejection)),
            Some(Rejection { message, .. }) => {
                let node = self.name();
                // One rejection was popped above, for its message.
                let refused = rejections.len() + 1;
                tracing::info!(%node, route = route.name, refused, reason = message, "beacon node refused entries");
                Ok(())
            }
            None => Ok(()),
        }
    }

    /// Submits a batch in JSON; see [`Self::submit_parts`].
    async fn submit_batch<T: Serialize>(
        &self,
        route: Route,
        entries: &[T],
        fork: Option<ForkName>,
    ) -> Result<Vec<Rejection>, BeaconError> {
        self.submit_parts(route, entries, fork, None).await
    }

    /// Submits a batch of messages that also exist from Izar on. They're then sent in SSZ, which is
    /// half the size, and the only form that every client is known to take.
    pub(super) async fn submit_signed<T: Serialize>(
        &self,
        route: Route,
        entries: &[T],
        fork: ForkName,
        to_ssz: ToSsz<T>,
    ) -> Result<Vec<Rejection>, BeaconError> {
        let to_ssz = if fork >= ForkName::Izar { Some(to_ssz) } else { None };
        self.submit_parts(route, entries, Some(fork), to_ssz).await
    }

    async fn post_list<T: Serialize>(
        &self,
        route: Route,
        entries: &[T],
        fork: Option<ForkName>,
        to_ssz: Option<ToSsz<T>>,
    ) -> Result<(), BeaconError> {
        let limit = self.request_timeout(self.timeouts.submit);
        let (Some(fork), Some(to_ssz)) = (fork, to_ssz) else {
            return self.http.post(route, route.name, json(&entries), fork, limit).await.map(drop);
        };
        let body = Vec::from_iter(entries.iter().flat_map(to_ssz));
        self.http.post_ssz(route, body, &[(CONSENSUS_VERSION, fork.as_str())], limit).await
    }

    /// Submits a batch, and returns the entries that the node rejected.
    ///
    /// Some nodes reject a whole batch because of one bad entry, without saying which. The batch is
    /// then split in half repeatedly, so that the good entries get through. That takes many
    /// requests, so a duty only does it once, when a retry of the whole batch hasn't helped.
    async fn submit_parts<T: Serialize>(
        &self,
        route: Route,
        entries: &[T],
        fork: Option<ForkName>,
        to_ssz: Option<ToSsz<T>>,
    ) -> Result<Vec<Rejection>, BeaconError> {
        // Each part comes with the position of its first entry in `entries`.
        let mut parts = VecDeque::from([(0, entries)]);
        let mut rejections = Vec::new();
        let mut requests = 1;
        let mut first_refusal = None;
        let may_split = self.refusals().is_none_or(|earlier| earlier == 1);
        while let Some((offset, part)) = parts.pop_front() {
            let Err(error) = self.post_list(route, part, fork, to_ssz).await else {
                continue;
            };

            let part_rejections = match batch::parse_rejections(error.problem.clone(), part.len()) {
                Ok(named) => named,
                // The node rejected this part as a whole.
                Err(Problem::Status { status: 400, message, .. }) => {
                    first_refusal.get_or_insert(error);
                    if part.len() > 1 && requests + 2 <= MAX_PARTS && may_split {
                        let (left, right) = part.split_at(part.len() / 2);
                        parts.extend([(offset, left), (offset + left.len(), right)]);
                        requests += 2;
                        continue;
                    }

                    // The part can't be split any further, so all its entries count as rejected.
                    (0..part.len())
                        .map(|index| Rejection { index, message: message.clone() })
                        .collect()
                }
                Err(_) => return Err(error),
            };
            rejections.extend(
                part_rejections
                    .into_iter()
                    .map(|rejection| Rejection { index: offset + rejection.index, ..rejection }),
            );
        }

        if first_refusal.is_some() {
            self.remember_refusal();
        }
        match first_refusal {
            Some(error) if rejections.len() >= entries.len() => Err(error),
            _ => Ok(rejections),
        }
    }
}

/// Whether a builder must add the payload before the block can be published. That never applies
/// from Gloas on, when blocks no longer contain their payload.
fn is_blinded(proposal: &Proposal) -> bool {
    proposal.blinded && proposal.fork < ForkName::Gloas
}

/// Whether a node rejects a block, an envelope, preferences or an exit because it already has it.
/// Each client uses its own text.
pub(crate) fn is_already_known(message: &str) -> bool {
    const KNOWN: [&str; 12] = [
        "alreadyexists",
        "alreadyimported",
        "alreadyknown",
        "alreadyreceived",
        "alreadyseen",
        "duplicate",
        "repeatproposal",
        // Exits, in the pool or on the chain.
        "alreadyexited",
        "alreadyinitiatedexit",
        "alreadysubmittedanexit",
        "alreadyvoluntarilyexited",
        "exitisnotthefirst",
    ];
    let message = message.to_ascii_lowercase().replace(['_', ' '], "");
    KNOWN.iter().any(|words| message.contains(words)) && !message.contains("anotherblock")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn known_message_is_distinguished_from_a_rejected_one() {
        for (message, known) in [
            ("BLOCK_ERROR_ALREADY_KNOWN", true),
            ("block is already known", true),
            ("DuplicateFullyImported", true),
            ("BLOCK_ERROR_INVALID_SIGNATURE", false),
            // Teku
            ("Already received execution payload envelope with block root 0x01", true),
            ("Exit is not the first one for validator 7.", true),
            // Nimbus
            ("BeaconBlock: already seen", true),
            ("ExecutionPayload: already seen envelope for this block root", true),
            ("VoluntaryExit: validator index already voluntarily exited", true),
            ("ExecutionPayload: envelope's block has not been seen", false),
            // Lodestar
            ("EXECUTION_PAYLOAD_ENVELOPE_ERROR_ALREADY_KNOWN", true),
            ("EXECUTION_PAYLOAD_ENVELOPE_ERROR_BLOCK_ROOT_UNKNOWN", false),
            // Lighthouse
            ("AlreadyExited(7)", true),
            ("AlreadyInitiatedExit(7)", true),
            ("proposal for this slot and proposer has already been seen", false),
            // Prysm
            ("has already submitted an exit, which will take place at epoch 9", true),
            ("another block for slot 9 already exists in fork choice", false),
            ("", false),
        ] {
            assert_eq!(is_already_known(message), known, "{message}");
        }
    }
}
