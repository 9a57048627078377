//! Carries out the duty logic's requests against the owner's beacon nodes, each until its deadline.
//! [`BeaconNodes::answer`] is the entry point. Failover between the nodes is in `fallback`.

use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures::future::{Either, select};
use futures::stream::{FuturesUnordered, StreamExt as _};
use hearth_duties::{BeaconFailure, BeaconRequest, BeaconResponse, RequestWithDeadline};
use hearth_types::{BuilderPreferences, Duty, Epoch, Proposal, RandaoReveal, Slot, UnixMillis};
use tokio::time::{Instant, timeout, timeout_at};
use tokio_util::sync::CancellationToken;

use crate::attempts::Limits;
use crate::block_id::BlockId;
use crate::fallback::FALLBACK_DELAY;
use crate::node::{BeaconNode, BlockOrder, DUTIES};
use crate::nodes::{BeaconNodes, Proposals};
use crate::submit::removed_by_izar;
use crate::wire::BlockHeader;

/// The `builder_boost_factor` that picks whichever payload pays more, the builder's or the node's.
const BEST_PAYLOAD_BOOST: u64 = 100;
/// The `builder_boost_factor` that asks for the node's own payload.
const LOCAL_PAYLOAD_BOOST: u64 = 0;

/// No request gets more time than this, whatever its deadline.
const MAX_REQUEST_TIME: Duration = Duration::from_secs(3_600);

impl BeaconNodes {
    /// Carries out one request from the duty logic, and responds by its deadline at the latest.
    /// `now` is the current time.
    ///
    /// Dropping the future cancels the request. Submissions that were already sent still arrive.
    pub async fn answer(&self, asked: RequestWithDeadline, now: UnixMillis) -> BeaconResponse {
        self.answer_and_report(asked, now, &|_| ()).await
    }

    /// Like [`Self::answer`], but calls `on_refused` when another operator should publish what this
    /// one holds, and again after each further failure. The retries continue.
    ///
    /// That's a payload that the beacon nodes keep refusing, or a block of Izar that each of them
    /// has failed to take once.
    pub async fn answer_and_report(
        &self,
        asked: RequestWithDeadline,
        now: UnixMillis,
        on_refused: &(dyn Fn(Duty) + Sync),
    ) -> BeaconResponse {
        let budget = Duration::from_millis(asked.until.millis_since(now)).min(MAX_REQUEST_TIME);
        let deadline = Instant::now() + budget;
        let spec = &self.spec;

        match asked.query {
            BeaconRequest::Validators { pubkeys } => {
                if pubkeys.is_empty() {
                    return BeaconResponse::Validators(Ok(Vec::new()));
                }

                let pubkeys = &pubkeys;
                let ask = |node: Arc<BeaconNode>| async move { node.validators(pubkeys).await };
                BeaconResponse::Validators(self.ask_until(deadline, None, ask).await)
            }
            BeaconRequest::AttesterDuties { epoch, validators } => {
                if validators.is_empty() {
                    return BeaconResponse::AttesterDuties { epoch, duties: Ok(Vec::new()) };
                }
                let validators = &validators;
                let ask = |node: Arc<BeaconNode>| async move {
                    let duties = node.attester_duties(spec, epoch, validators).await;
                    if self.may_be_too_early(epoch, now) {
                        duties
                    } else {
                        node.record_duty_outcome(DUTIES, duties)
                    }
                };
                BeaconResponse::AttesterDuties {
                    epoch,
                    duties: self.ask_until(deadline, Some(epoch), ask).await,
                }
            }
            BeaconRequest::AttestationData { slot } => BeaconResponse::AttestationData {
                slot,
                data: self.data_to_attest(deadline, slot).await,
            },
            BeaconRequest::Submit { duty, finished } => {
                let validators = finished.count();
                let outcome = self.submit_finished(deadline, now, duty, finished, on_refused).await;
                BeaconResponse::Submitted { duty, validators, outcome }
            }
            BeaconRequest::ProposerDuties { epoch } => {
                let ask = |node: Arc<BeaconNode>| async move {
                    let duties = node.proposer_duties(spec, epoch).await;
                    // Some nodes only know the current epoch's proposers, so a failure for any
                    // other epoch isn't held against the node.
                    let is_current =
                        spec.slot_at(now).is_some_and(|slot| spec.epoch_of(slot) == epoch);
                    if is_current && !self.may_be_too_early(epoch, now) {
                        node.record_duty_outcome("proposers", duties)
                    } else {
                        duties
                    }
                };
                BeaconResponse::ProposerDuties {
                    epoch,
                    duties: self.ask_until(deadline, Some(epoch), ask).await,
                }
            }
            BeaconRequest::Block { slot, randao_reveal, builders_until, builders } => {
                // No builder API takes Izar's signatures, so its bids only come by gossip.
                let builders = if spec.is_izar(slot) { Vec::new() } else { builders };
                let builder_round = builders_until
                    .map(|until| (Duration::from_millis(until.millis_since(now)), builders));
                let proposal =
                    self.block_to_propose(deadline, slot, randao_reveal, builder_round).await;
                BeaconResponse::Block { slot, proposal }
            }
            BeaconRequest::Aggregates { data, .. } if spec.is_izar(data.slot) => {
                BeaconResponse::Aggregates { slot: data.slot, aggregates: Err(removed_by_izar()) }
            }
            BeaconRequest::Contributions { slot, .. } if spec.is_izar(slot) => {
                BeaconResponse::Contributions { slot, contributions: Err(removed_by_izar()) }
            }
            BeaconRequest::Aggregates { data, committees } => {
                let data = &data;
                let epoch = Some(spec.epoch_of(data.slot));
                let fetch = |committee| async move {
                    let ask = |node: Arc<BeaconNode>| async move {
                        node.aggregate(data, committee).await
                    };
                    Ok((committee, self.ask_until(deadline, epoch, ask).await?))
                };
                let aggregates =
                    collect_successes(committees.into_iter().map(fetch).collect()).await;
                BeaconResponse::Aggregates { slot: data.slot, aggregates }
            }
            BeaconRequest::Contributions { slot, beacon_block_root: head, subcommittees } => {
                let epoch = Some(spec.epoch_of(slot));
                let fetch = |number| async move {
                    let ask = |node: Arc<BeaconNode>| async move {
                        node.contribution(slot, number, head).await
                    };
                    Ok((number, self.ask_until(deadline, epoch, ask).await?))
                };
                let contributions =
                    collect_successes(subcommittees.into_iter().map(fetch).collect()).await;
                BeaconResponse::Contributions { slot, contributions }
            }
            BeaconRequest::Announce(announcement) => {
                let slot = spec.slot_at(now).unwrap_or_default();
                BeaconResponse::Announced(self.announce(deadline, &announcement, slot).await)
            }
            BeaconRequest::SyncDuties { epoch, validators } => {
                if validators.is_empty() || spec.is_izar(spec.first_slot(epoch)) {
                    return BeaconResponse::SyncDuties { epoch, duties: Ok(Vec::new()) };
                }
                let validators = &validators;
                let ask = |node: Arc<BeaconNode>| async move {
                    node.sync_duties(epoch, validators).await
                };
                BeaconResponse::SyncDuties {
                    epoch,
                    duties: self.ask_until(deadline, Some(epoch), ask).await,
                }
            }
            BeaconRequest::PayloadDuties { epoch, validators } => {
                let validators = &validators;
                let ask = |node: Arc<BeaconNode>| async move {
                    node.payload_duties(spec, epoch, validators).await
                };
                BeaconResponse::PayloadDuties {
                    epoch,
                    duties: self.ask_until(deadline, Some(epoch), ask).await,
                }
            }
            BeaconRequest::PayloadStatus { slot } => {
                let ask = |node: Arc<BeaconNode>| async move { node.payload_status(slot).await };
                let epoch = Some(spec.epoch_of(slot));
                BeaconResponse::PayloadStatus {
                    slot,
                    status: self.ask_until(deadline, epoch, ask).await,
                }
            }
            BeaconRequest::ProposalBasis { slot } => {
                let epoch = spec.epoch_of(slot);
                let ask = |node: Arc<BeaconNode>| async move { node.proposal_basis(epoch).await };
                BeaconResponse::ProposalBasis {
                    slot,
                    basis: self.ask_until(deadline, Some(epoch), ask).await,
                }
            }
            BeaconRequest::HeadRoot { slot } => {
                let ask = |node: Arc<BeaconNode>| async move { node.head_root().await };
                let root =
                    self.ask_about_head(Limits::until(deadline), FALLBACK_DELAY, slot, ask).await;
                BeaconResponse::HeadRoot { slot, root }
            }
        }
    }

    /// Whether a healthy node may still refuse the duties of `epoch` at `now`. It doesn't serve any
    /// of Izar before the fork, and may reach the fork a moment after we do.
    fn may_be_too_early(&self, epoch: Epoch, now: UnixMillis) -> bool {
        let spec = &self.spec;
        spec.izar().is_some_and(|izar| {
            izar.epoch <= epoch && now < spec.slot_start(spec.first_slot(izar.epoch).next())
        })
    }

    /// Requests a block to propose. If builders may be used for this block, `builders` has how long
    /// to wait for their block, and which builders the node should ask directly.
    async fn block_to_propose(
        &self,
        deadline: Instant,
        slot: Slot,
        randao_reveal: RandaoReveal,
        builders: Option<(Duration, Vec<BuilderPreferences>)>,
    ) -> Result<Arc<Proposal>, BeaconFailure> {
        let Proposals { graffiti, builder } = self.proposals;
        let patience = self.nodes.first().map(|node| node.timeouts().submit);
        let request_block = async |builder_boost, builders, fallback_delay, last_retry| {
            let randao_reveal = randao_reveal.clone();
            let order = BlockOrder { slot, randao_reveal, graffiti, builder_boost, builders };
            let ask = |node: Arc<BeaconNode>| {
                let order = order.clone();
                async move { node.produce_block(&self.spec, order).await }
            };
            let limits = Limits { deadline, last_retry, patience };
            self.ask_about_head(limits, fallback_delay, slot, ask).await
        };

        match builders {
            // For the builder's block, give each node the whole `time` before asking the next.
            // Otherwise a node without MEV relays would overtake one that is waiting for its
            // relays, and its local block would be used. For the local block, ask all nodes at
            // once, because most nodes wait for their relays even then.
            Some((time, builders)) if builder => {
                let last_retry = Some(Instant::now() + time / 2);
                let builder_block = request_block(BEST_PAYLOAD_BOOST, builders, time, last_retry);
                let local_block =
                    request_block(LOCAL_PAYLOAD_BOOST, Vec::new(), Duration::ZERO, None);
                builder_block_or_local(builder_block, local_block, time).await
            }
            _ => request_block(LOCAL_PAYLOAD_BOOST, Vec::new(), FALLBACK_DELAY, None).await,
        }
    }

    /// Returns a block's header from the first healthy node that answers. `None` if there is no
    /// such block.
    pub async fn header(&self, id: BlockId) -> Result<Option<BlockHeader>, BeaconFailure> {
        self.query(None, |node: Arc<BeaconNode>| async move { node.header(id).await }).await
    }
}

/// Runs the requests and returns the results of those that succeed. Fails only if none does. Once
/// one has succeeded, each further response is only waited for briefly, so that a missing one
/// doesn't hold up the rest.
async fn collect_successes<K: Ord, V>(
    mut requests: FuturesUnordered<impl Future<Output = Result<(K, V), BeaconFailure>>>,
) -> Result<BTreeMap<K, V>, BeaconFailure> {
    let mut found = BTreeMap::new();
    let mut failure = None;
    let time_limit = |found: &BTreeMap<K, V>| {
        if found.is_empty() { MAX_REQUEST_TIME } else { 2 * FALLBACK_DELAY }
    };
    while let Ok(Some(response)) = timeout(time_limit(&found), requests.next()).await {
        match response {
            Ok((key, value)) => {
                found.insert(key, value);
            }
            Err(error) => failure = Some(error),
        }
    }
    if !requests.is_empty() {
        tracing::info!(
            received = found.len(),
            late = requests.len(),
            "stopped waiting for aggregates or sync committee contributions"
        );
    }

    match failure {
        Some(error) if found.is_empty() => Err(error),
        _ => Ok(found),
    }
}

/// Returns the builder's block if it arrives within `time`, and otherwise the local block.
///
/// The local block is requested after half of `time`, so that it's ready when needed, or as soon as
/// the builder's request has failed for good. If neither block has arrived within `time`, the first to arrive
/// wins.
async fn builder_block_or_local<T, E>(
    builder_block: impl Future<Output = Result<T, E>>,
    local_block: impl Future<Output = Result<T, E>>,
    time: Duration,
) -> Result<T, E> {
    let end = Instant::now() + time;
    let builders_failed = CancellationToken::new();
    let local_block = async {
        let _given_up = timeout(time / 2, builders_failed.cancelled()).await;
        let block = local_block.await;
        // Hold the local block back until the builders have failed or run out of time.
        let _given_up = timeout_at(end, builders_failed.cancelled()).await;
        block
    };

    match select(pin!(builder_block), pin!(local_block)).await {
        Either::Left((Ok(block), _)) | Either::Right((Ok(block), _)) => Ok(block),
        Either::Left((Err(_), local_block)) => {
            builders_failed.cancel();
            local_block.await
        }
        Either::Right((Err(_), builder_block)) => builder_block.await,
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::sleep;

    use super::*;

    // Shows: builder-failure
    #[tokio::test(start_paused = true)]
    async fn there_is_a_block_in_time_whatever_builders_do() {
        // For each: after how many milliseconds, and whether it is a block.
        for (name, builders, own, expected, after_ms) in [
            ("in time", (500, true), (100, true), Ok("theirs"), 500),
            ("no relay", (5, false), (100, true), Ok("own"), 105),
            ("too late", (5_000, true), (100, true), Ok("own"), 900),
            ("late, and our own later", (1_200, true), (900, true), Ok("theirs"), 1_200),
            ("at the last moment, and our own before", (899, true), (100, true), Ok("theirs"), 899),
            ("no relay, and our own in progress", (500, false), (100, true), Ok("own"), 550),
            ("late, and none of our own", (1_200, true), (100, false), Ok("theirs"), 1_200),
            ("late without a block", (950, false), (100, true), Ok("own"), 900),
            ("none at all", (5, false), (100, false), Err(()), 105),
        ] {
            let answer = |(after_ms, there), whose| async move {
                sleep(Duration::from_millis(after_ms)).await;
                if there { Ok(whose) } else { Err(()) }
            };
            let started = Instant::now();
            let time = Duration::from_millis(900);
            let block =
                builder_block_or_local(answer(builders, "theirs"), answer(own, "own"), time).await;
            assert_eq!((block, started.elapsed().as_millis()), (expected, after_ms), "{name}");
        }
    }
}
