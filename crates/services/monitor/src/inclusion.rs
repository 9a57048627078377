//! Looks up on chain whether the validators' attestations, blocks and sync committee messages were
//! included, and what the validators earned.
//!
//! The search runs late in each slot, after the slot's duties. It stays one slot behind the clock,
//! because the newest block is the most likely to be reorged. If the beacon nodes don't have the
//! data, the result stays unknown. No duty depends on the search.
//!
//! A *watched* validator is one that the user tracks for comparison, without a cluster. An *unseen*
//! duty is one that this node has no record of, for example because it was offline. A *runner* is
//! the code that performs one cluster's duties.
//!
//! This module only sends the requests. The types in [`hearth_history::chain_search`] decide what
//! to request, and interpret the responses.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use hearth_api::performance::VoteSums;
use hearth_beacon::{AttestationRewards, BeaconNodes, ChainEvent, NodeStatus, is_finalizing};
use hearth_duties::BeaconFailure;
use hearth_history::chain_search::{
    BalanceRequest, BalanceSearch, ChainRequest, DETAILED_EPOCHS, DueRewards, DutyQuery,
    EpochSearch, FoundDuty, PastSearch, RewardSearch, Search, SearchRequest, WatchSearch,
    in_first_block,
};
use hearth_history::{DutyHistory, DutyOwner};
use hearth_home::clock;
use hearth_types::{
    AttesterDuty, ChainSpec, ClusterId, Duty, DutyKind, Epoch, Slot, UnixMillis, ValidatorIndex,
};
use tokio::sync::{mpsc, watch};

use crate::metrics::Metrics;
use crate::status::{Finding, StatusEvent, StatusSender, Tally};

/// Maximum number of blocks, and of payloads, to request in one slot. After an outage, the search
/// catches up gradually.
const MAX_BLOCKS_PER_SLOT: usize = 8;
/// After this many failed requests, the search stops until the next slot.
const MAX_ERRORS: usize = 3;
/// The search starts five sixths of the way into a slot, after the aggregates have been sent at
/// four sixths.
const SEARCH_START_SIXTHS: u64 = 5;

/// Passes beacon node events to a runner. It must return immediately, and may drop an event if the
/// runner is busy.
pub type ChainListener = Arc<dyn Fn(ChainEvent) + Send + Sync>;

/// A running cluster's event listener and metrics.
#[derive(Clone)]
struct Receiver {
    listener: ChainListener,
    metrics: Metrics,
}

/// The event listeners and metrics of all running clusters. Cheap to clone.
#[derive(Clone, Default)]
pub struct ClusterReceivers(Arc<Mutex<BTreeMap<ClusterId, Receiver>>>);

impl ClusterReceivers {
    /// Adds a cluster that has started running.
    pub fn add(&self, cluster: ClusterId, listener: ChainListener, metrics: Metrics) {
        self.all().insert(cluster, Receiver { listener, metrics });
    }

    /// Removes a cluster that has ended.
    pub fn remove(&self, cluster: ClusterId) {
        self.all().remove(&cluster);
    }

    /// Running clusters.
    pub fn ids(&self) -> Vec<ClusterId> {
        self.all().keys().copied().collect()
    }

    /// Passes an event to all runners.
    pub fn send(&self, event: ChainEvent) {
        self.all().values().for_each(|receiver| (receiver.listener)(event));
    }

    fn find(&self, cluster: ClusterId) -> Option<Receiver> {
        self.all().get(&cluster).cloned()
    }

    fn all(&self) -> MutexGuard<'_, BTreeMap<ClusterId, Receiver>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Everything that receives the search's results.
pub struct ResultReceivers {
    /// The status view.
    pub events: StatusSender,
    /// The clusters, for their metrics.
    pub clusters: ClusterReceivers,
    /// The database of past duties. `None` if it can't be opened.
    pub history: Option<DutyHistory>,
}

impl ResultReceivers {
    /// Reports a duty's on-chain result. `at_ms` is the start of the duty's slot.
    fn report_duty(&self, found: FoundDuty, at_ms: u64) {
        let FoundDuty { owner, duty, on_chain, replaces, unseen } = found;
        match (owner, &self.history) {
            (DutyOwner::Cluster(cluster), _) => {
                self.events.for_cluster(cluster).send_finding(match unseen.clone() {
                    Some(validators) => Finding::Unseen(duty, validators, on_chain.clone()),
                    None => Finding::OnChain(duty, on_chain.clone()),
                });
                self.tally(
                    cluster,
                    Tally::Duty(FoundDuty { owner, duty, on_chain, replaces, unseen }),
                );
            }
            (DutyOwner::Watched(_), Some(history)) if on_chain.settled => {
                // After a reorg, the replaced result has already been counted, so only add the
                // difference.
                let before = replaces.as_ref().map(VoteSums::from_on_chain).unwrap_or_default();
                history.add_votes(owner, at_ms, VoteSums::from_on_chain(&on_chain) - before);
            }
            (DutyOwner::Watched(_), _) => {}
        }
    }

    /// Sends a result to the status task to be counted. Only that task knows whether another client
    /// was running the validators at the time, in which case the result is skipped.
    fn tally(&self, cluster: ClusterId, tally: Tally) {
        let metrics = self.clusters.find(cluster).map(|receiver| Box::new(receiver.metrics));
        self.events.for_cluster(cluster).send_finding(Finding::Tally(Box::new(tally), metrics));
    }

    /// Marks a validator as slashed in the watch list, if it's on it.
    fn mark_slashed(&self, validator: ValidatorIndex) {
        if let Some(history) = &self.history {
            history.mark_slashed(validator);
        }
    }

    /// Counts and stores rewards for attestations.
    fn report_rewards(
        &self,
        due: &DueRewards,
        found: &AttestationRewards,
        balances: &BalanceSearch,
    ) {
        let spec = balances.spec();
        let at_ms = spec.slot_start(spec.first_slot(due.epoch)).get();
        for (owner, sums) in due.settle(found, |validator| balances.stake_of(validator)) {
            if let DutyOwner::Cluster(cluster) = owner {
                self.tally(cluster, Tally::Rewards(due.epoch, sums));
            } else if let Some(history) = &self.history {
                history.add_votes(owner, at_ms, sums);
            }
        }
    }
}

/// Performs the searches that arrive on `queries`, and those for the `watched` validators, and
/// reports the results. Never returns; drop it to stop.
pub async fn run_searches(
    beacon: &BeaconNodes,
    spec: Arc<ChainSpec>,
    mut queries: mpsc::Receiver<SearchRequest>,
    watched: watch::Receiver<Vec<ValidatorIndex>>,
    receivers: &ResultReceivers,
) {
    let mut search = Search::new(Arc::clone(&spec));
    let mut epochs = EpochSearch::default();
    let mut balances = BalanceSearch::new(Arc::clone(&spec));
    let mut rewards =
        RewardSearch::new(Arc::clone(&spec), spec.slot_at(clock::now()).unwrap_or_default());
    let mut watches = WatchSearch::default();
    let mut past = PastSearch::default();

    // The first search is in the next slot, so that the clusters have time to find their
    // validators.
    let mut last_searched_slot = spec.slot_at(clock::now());
    let mut finality_checked_in = None;
    let mut proposals_read_in = None;

    loop {
        let now = clock::now();
        let (slot, pause) = next_search(&spec, now, last_searched_slot);
        tokio::select! {
            Some(query) = queries.recv() => match query {
                SearchRequest::Duty(query) => {
                    rewards.add(&query);
                    search.add(query);
                }
                SearchRequest::Epochs(query) => epochs.add(query),
                SearchRequest::Balances(query) => {
                    epochs.know_validators(query.cluster);
                    balances.add(query);
                }
            },
            () = tokio::time::sleep(pause) => {
                // The clock may have been set back during the sleep.
                if spec.slot_at(clock::now()) >= Some(slot) {
                    let epoch = spec.epoch_of(slot);
                    last_searched_slot = Some(slot);

                    // During an outage, the searches wait instead of failing.
                    if !beacon.status().borrow().iter().any(is_following_chain) {
                        continue;
                    }

                    // Once per epoch, look for proposals that this node didn't know about. Known
                    // proposals from that epoch are still being searched, as they wait for
                    // finality, so they aren't added twice.
                    if !balances.ours().is_empty() && proposals_read_in != Some(epoch) {
                        proposals_read_in = Some(epoch);
                        let past_epoch = epoch.saturating_sub(2);
                        add_proposals(&mut search, &balances, beacon, past_epoch).await;
                    }
                    if finality_checked_in != Some(epoch) {
                        finality_checked_in = Some(epoch);
                        follow_finality(&mut search, &mut balances, beacon, receivers).await;
                    }

                    // Add the watched validators' duties, and then look for all duties in blocks.
                    balances.set_watched(&watched.borrow());
                    let watched_to_query =
                        watches.next_request(epoch, &watched.borrow(), &balances.ours());
                    for query in watched_duty_queries(watched_to_query, beacon, epoch).await {
                        rewards.add(&query);
                        search.add(query);
                    }
                    search_chain(&mut search, &mut balances, beacon, slot, receivers).await;
                    Box::pin(read_fee_recipients(&mut search, beacon, &spec, receivers)).await;

                    // Catch up on epochs that this node missed. If the beacon nodes are slow to
                    // serve old states, the older epochs are given up as unknown.
                    if beacon.skips_old_states() {
                        for (cluster, unknown) in epochs.end_counting(epoch) {
                            receivers.events.for_cluster(cluster).send_finding(Finding::Attested(unknown));
                        }
                    }
                    search_epoch(&mut epochs, &mut search, beacon, epoch, receivers, &balances)
                        .await;

                    if let Some(due) = rewards.next_request(epoch)
                        && beacon.are_rewards_due(epoch)
                    {
                        read_rewards(&due, beacon, receivers, &balances).await;
                    }
                    read_balances(&mut balances, beacon, slot, receivers).await;

                    // Few nodes need this search, so its future is boxed to keep this one small.
                    let watched = watched.borrow().clone();
                    Box::pin(read_past(&mut past, beacon, slot, &watched, receivers, &balances))
                        .await;
                }
            }
        }
    }
}

/// Whether a beacon node is usable and is receiving new blocks.
fn is_following_chain(status: &NodeStatus) -> bool {
    status.usable() && !status.stalled
}

/// Returns the slot of the next search, and how long to wait for it.
fn next_search(spec: &ChainSpec, now: UnixMillis, searched: Option<Slot>) -> (Slot, Duration) {
    let current = spec.slot_at(now).unwrap_or(Slot::new(0));
    let slot = if searched == Some(current) { current.next() } else { current };
    let at = spec.slot_start(slot).saturating_add(spec.slot_ms() * SEARCH_START_SIXTHS / 6);
    (slot, Duration::from_millis(at.millis_since(now)))
}

/// Returns the newest slot to search: one behind the clock, but not past the beacon nodes' best
/// head. If the clock is ahead or the beacon nodes are behind, later slots would wrongly look
/// empty.
fn newest_block(now: Slot, heads: impl Iterator<Item = Slot>) -> Slot {
    let newest = now.saturating_sub(1);
    heads.max().map_or(newest, |head| newest.min(head))
}

/// Fetches the blocks and committees that the duty and balance searches need, up to the limits for
/// one slot.
async fn search_chain(
    search: &mut Search,
    balances: &mut BalanceSearch,
    beacon: &BeaconNodes,
    now: Slot,
    receivers: &ResultReceivers,
) {
    search.begin_round(now);
    let newest =
        newest_block(now, beacon.status().borrow().iter().filter_map(|status| status.head_slot));

    let mut blocks = 0;
    let mut errors = 0;
    while let Some(request) = search
        .next_request(newest)
        .or_else(|| balances.missing_block(newest).map(ChainRequest::Block))
    {
        if blocks == MAX_BLOCKS_PER_SLOT || errors == MAX_ERRORS {
            return;
        }

        let answered = match request {
            ChainRequest::Committees(slot) => {
                beacon.committee_positions(slot, &search.attesters(slot)).await.map(|places| {
                    // After Izar, a committee no longer shows how many validators are active.
                    if balances.spec().is_izar(slot) {
                        balances.assigned(slot);
                    } else {
                        balances.attesters(places.members());
                    }
                    search.committees(slot, &places);
                })
            }
            ChainRequest::SyncCommittee(epoch) => match search.known_members(epoch) {
                Some(members) => Ok(members),
                None => {
                    // After a restart, stored duties can be queried before their cluster's
                    // validators are known. So ask about the duties' validators as well.
                    let validators =
                        Vec::from_iter(&balances.ours() | &search.needed_members(epoch));
                    let members = beacon.sync_committee(epoch, &validators).await;
                    members.inspect(|members| balances.sync_committee(epoch, members))
                }
            }
            .map(|members| search.sync_committee(epoch, members)),
            ChainRequest::Block(slot) => {
                blocks += 1;
                beacon.block(slot).await.map(|block| {
                    balances.block(slot, block.as_ref());
                    for found in search.block(slot, block.as_ref()) {
                        let at_ms = balances.spec().slot_start(found.duty.slot).get();
                        receivers.report_duty(found, at_ms);
                    }
                })
            }
        };
        if let Err(error) = answered {
            tracing::debug!(%error, ?request, "chain search failed");
            errors += 1;
            search.unanswered(request);
        }
    }
}

/// Fetches our validators' self-built payloads, to see whom they pay. After a failure, it continues
/// in the next slot.
async fn read_fee_recipients(
    search: &mut Search,
    beacon: &BeaconNodes,
    spec: &ChainSpec,
    receivers: &ResultReceivers,
) {
    for _ in 0..MAX_BLOCKS_PER_SLOT {
        let Some((slot, hash)) = search.missing_payload() else { return };
        match beacon.published_payload(slot, hash).await {
            Ok(payload) => {
                for found in search.payload(slot, payload.fee_recipient) {
                    receivers.report_duty(found, spec.slot_start(slot).get());
                }
            }
            Err(error) => {
                tracing::debug!(%error, %slot, "no payload");
                if search.payload_unanswered(slot) {
                    tracing::warn!(%error, %slot, "cannot check the fee recipient of a block");
                }
                return;
            }
        }
    }
}

/// Fetches the attester duties of these watched validators, and returns the queries for them.
async fn watched_duty_queries(
    validators: Option<Vec<ValidatorIndex>>,
    beacon: &BeaconNodes,
    epoch: Epoch,
) -> Vec<DutyQuery> {
    let Some(validators) = validators else { return Vec::new() };
    let duties = beacon.attester_duties(epoch, &validators).await.unwrap_or_else(|error| {
        tracing::debug!(%error, %epoch, "no duties of watched validators");
        Vec::new()
    });
    WatchSearch::queries(&duties).collect()
}

/// Passes the finalized slot to the searches, and tells the status view whether the chain is
/// finalizing. Runs once per epoch.
async fn follow_finality(
    search: &mut Search,
    balances: &mut BalanceSearch,
    beacon: &BeaconNodes,
    receivers: &ResultReceivers,
) {
    if !search.awaits_finality() && receivers.clusters.ids().is_empty() {
        return;
    }

    let head_of = |status: &NodeStatus| {
        if is_following_chain(status) { status.head_slot } else { None }
    };
    let head = beacon.status().borrow().iter().filter_map(head_of).min();
    let Some(finalized) = beacon.finalized_slot().await else { return };

    balances.finalize(finalized);
    if search.awaits_finality() {
        search.finalize(finalized);
    }
    if let Some(finalizes) = head.and_then(|head| finalizes(balances.spec(), finalized, head)) {
        receivers.events.send(StatusEvent::Finalizes(finalizes));
    }
}

/// Whether the chain is finalizing, judging by its `finalized` and `head` slots. The clock isn't
/// used, because it may be ahead. `None` if the chain is so new that only genesis is finalized.
fn finalizes(spec: &ChainSpec, finalized: Slot, head: Slot) -> Option<bool> {
    // Round up to an epoch boundary. If an epoch's first slot is empty, its checkpoint block is in
    // the previous epoch.
    let checkpoint = spec.epoch_of(Slot::new(finalized.get().checked_sub(1)?)).next();
    Some(is_finalizing(checkpoint, spec.epoch_of(head)))
}

/// Adds a search for each block that our validators had to propose in a past epoch.
async fn add_proposals(
    search: &mut Search,
    balances: &BalanceSearch,
    beacon: &BeaconNodes,
    epoch: Epoch,
) {
    for proposer in beacon.proposer_duties(epoch).await.unwrap_or_default() {
        let duty = Duty { slot: proposer.slot, kind: DutyKind::Proposer };
        let validator = proposer.validator_index;
        // The genesis has no block.
        if let Some(cluster) = balances.cluster_of(validator)
            && duty.slot.get() > 0
        {
            search.add_unseen(unseen_query(cluster, duty, vec![validator]));
        }
    }
}

/// Adds searches for a cluster's attestations in a past epoch.
fn add_attestations(search: &mut Search, cluster: ClusterId, duties: &[AttesterDuty]) {
    let mut by_slot = BTreeMap::<Slot, Vec<ValidatorIndex>>::new();
    for duty in duties {
        by_slot.entry(duty.slot).or_default().push(duty.validator_index);
    }

    for (slot, mut validators) in by_slot {
        validators.sort_unstable();
        search.add_unseen(unseen_query(cluster, Duty::attester(slot), validators));
    }
}

/// Adds searches for a cluster's sync committee messages in a past epoch.
async fn add_sync_messages(
    search: &mut Search,
    balances: &BalanceSearch,
    beacon: &BeaconNodes,
    cluster: ClusterId,
    epoch: Epoch,
) {
    let validators = balances.validators_of(cluster);
    if validators.is_empty() {
        return;
    }

    let members = beacon.sync_committee(epoch, &validators).await.unwrap_or_default();
    let members = BTreeSet::from_iter(members.iter().map(|member| member.validator_index));
    let spec = balances.spec();
    let members = Vec::from_iter(members);

    // A message is included in the next slot's block, and belongs to that block's committee. So an
    // epoch's messages begin and end one slot early.
    for slot in spec.first_slot(epoch).get()..spec.first_slot(epoch.next()).get() {
        let duty = Duty { slot: Slot::new(slot).saturating_sub(1), kind: DutyKind::SyncMessage };
        search.add_unseen(unseen_query(cluster, duty, members.clone()));
    }
}

/// The query for a duty that this node took no part in.
const fn unseen_query(
    cluster: ClusterId,
    duty: Duty,
    validators: Vec<ValidatorIndex>,
) -> DutyQuery {
    DutyQuery { owner: DutyOwner::Cluster(cluster), duty, validators, is_ours: false }
}

/// Looks up the duties of an epoch that this node took no part in. It only handles one epoch per
/// call, because the beacon node may have to compute an old state for it.
async fn search_epoch(
    epochs: &mut EpochSearch,
    search: &mut Search,
    beacon: &BeaconNodes,
    now: Epoch,
    receivers: &ResultReceivers,
    balances: &BalanceSearch,
) {
    let Some((cluster, epoch, validators)) = epochs.next_request(now) else { return };
    // Finish the previous epoch's duties first.
    if search.has_unseen() {
        return;
    }

    // A query without validators means that no attestation is missing, but blocks and sync
    // committee messages may be.
    if validators.is_empty() {
        add_proposals(search, balances, beacon, epoch).await;
        add_sync_messages(search, balances, beacon, cluster, epoch).await;
        epochs.take_epoch();
        return;
    }

    // From Izar on, only an assignment shows that a validator had to attest.
    if !balances.spec().has_bls_duties_in(epoch) {
        let duties = beacon.attester_duties(epoch, validators).await.inspect_err(|error| {
            tracing::debug!(%error, %epoch, "no past attester duties");
        });
        add_proposals(search, balances, beacon, epoch).await;
        if let Ok(duties) = &duties {
            add_attestations(search, cluster, duties);
        }

        // Each of these attestations gets a result of its own.
        for (cluster, result) in epochs.answer(duties.ok().map(|_| BTreeMap::new())) {
            receivers.events.for_cluster(cluster).send_finding(Finding::Attested(result));
        }
        return;
    }

    let rewards = beacon.attestation_rewards(epoch, validators).await.map_err(|error| {
        tracing::debug!(%error, %epoch, "no attestation rewards");
    });
    let rewards = rewards.ok();
    if let Some(rewards) = &rewards {
        receivers.report_rewards(
            &DueRewards::without_us(epoch, cluster, rewards.validators.keys().copied()),
            rewards,
            balances,
        );
    }
    add_proposals(search, balances, beacon, epoch).await;

    // In a recent epoch, each attestation is looked up in the blocks.
    if now.saturating_sub(DETAILED_EPOCHS) <= epoch
        && let Ok(duties) = beacon.attester_duties(epoch, validators).await
        && duties.len() == validators.len()
    {
        add_attestations(search, cluster, &duties);
        add_sync_messages(search, balances, beacon, cluster, epoch).await;
        epochs.take_epoch();
        return;
    }

    // Otherwise, the rewards show which validators attested.
    for (cluster, result) in epochs.answer(rewards.as_ref().map(AttestationRewards::attested)) {
        if let (Some(Receiver { metrics, .. }), Some(results)) =
            (receivers.clusters.find(cluster), &result.results)
        {
            metrics.count_unseen_duty(DutyKind::Attester, results.values().any(|is_done| !is_done));
        }
        receivers.events.for_cluster(cluster).send_finding(Finding::Attested(result));
    }
}

/// Fetches an epoch's attestation rewards. If the request fails, they stay unknown.
async fn read_rewards(
    due: &DueRewards,
    beacon: &BeaconNodes,
    receivers: &ResultReceivers,
    balances: &BalanceSearch,
) {
    match beacon.attestation_rewards(due.epoch, &due.validators()).await {
        Ok(rewards) => receivers.report_rewards(due, &rewards, balances),
        Err(error) => tracing::debug!(%error, epoch = %due.epoch, "no attestation rewards"),
    }
}

/// Fetches one attestation that a watched validator made before it joined its cluster, at most once
/// a minute.
async fn read_past(
    past: &mut PastSearch,
    beacon: &BeaconNodes,
    now: Slot,
    watched: &[ValidatorIndex],
    receivers: &ResultReceivers,
    balances: &BalanceSearch,
) {
    // Skip this while the beacon nodes are offline, because their errors would be mistaken for
    // missing old states.
    let is_due = past.is_due(now) && beacon.status().borrow().iter().any(NodeStatus::usable);
    if !is_due {
        return;
    }
    let Some(history) = &receivers.history else { return };

    // Start a search for each newly watched validator whose cluster has attested.
    let spec = balances.spec();
    let epoch_at =
        |at_ms: u64| spec.epoch_of(spec.slot_at(UnixMillis::new(at_ms)).unwrap_or_default());
    for validator in past.new_among(watched) {
        let Some(cluster) = balances.cluster_of(validator) else { continue };
        let joined = history.first_vote(DutyOwner::Cluster(cluster)).await;
        if let (Ok(Some(joined)), Ok(known)) =
            (joined, history.first_vote(DutyOwner::Watched(validator)).await)
        {
            past.add(validator, epoch_at(joined), known.map(epoch_at));
        }
    }

    let Some((validator, epoch)) = past.next_request(now, watched) else { return };
    let vote = past_vote(beacon, epoch, validator).await;
    if vote.is_err() && beacon.skips_old_states() {
        // The beacon nodes are too slow with old states, so give up for all validators.
        for validator in past.end() {
            history.lacks_past(validator);
        }
        return;
    }
    let has_given_up = past.answer((validator, epoch), vote.is_ok());
    if has_given_up {
        history.lacks_past(validator);
    }

    match vote {
        Ok(Some((slot, sums))) => {
            history.add_votes(DutyOwner::Watched(validator), spec.slot_start(slot).get(), sums);
        }
        Ok(None) => {}
        Err(error) => tracing::debug!(%error, %epoch, "no vote of a past epoch"),
    }
}

/// Returns the slot and result of a validator's attestation in a past epoch, along with the
/// network's results in that slot. `None` if the validator had no duty, or no block followed soon.
async fn past_vote(
    beacon: &BeaconNodes,
    epoch: Epoch,
    validator: ValidatorIndex,
) -> Result<Option<(Slot, VoteSums)>, BeaconFailure> {
    let Some((slot, committees)) = beacon.past_duty(epoch, validator).await? else {
        return Ok(None);
    };

    // The first block after the duty's slot decides whether the attestation was on time.
    let mut next = slot;
    for _ in 0..MAX_BLOCKS_PER_SLOT {
        next = next.next();
        if let Some(block) = beacon.block(next).await? {
            let on_chain = in_first_block(validator, &committees, slot, &block);
            return Ok(Some((slot, VoteSums::from_on_chain(&on_chain))));
        }
    }
    Ok(None)
}

/// Fetches the balances or the sync committee, at most once per epoch, and reports the earnings.
async fn read_balances(
    balances: &mut BalanceSearch,
    beacon: &BeaconNodes,
    now: Slot,
    receivers: &ResultReceivers,
) {
    // It's fine to skip an epoch's balances, because the next ones include its earnings.
    if let Some((request, validators)) = balances.next_request(now)
        && (matches!(request, BalanceRequest::SyncCommittee(_))
            || beacon.are_balances_due(balances.spec().epoch_of(now)))
    {
        let answered = match request {
            BalanceRequest::Balances(slot) => {
                beacon.balances(slot, &validators).await.map(|found| {
                    balances.balances(slot, &found);
                    let slashed = found.iter().filter(|(_, balance)| balance.slashed);
                    slashed.for_each(|(validator, _)| receivers.mark_slashed(*validator));
                })
            }
            BalanceRequest::SyncCommittee(epoch) => {
                let duties = beacon.sync_committee(epoch, &validators).await;
                duties.map(|duties| balances.sync_committee(epoch, &duties))
            }
        };
        if let Err(error) = answered {
            tracing::debug!(%error, ?request, "no balances");
        } else if let BalanceRequest::Balances(slot) = request
            && balances.needs_withdrawal_queue(slot)
        {
            match beacon.pending_withdrawals_at(slot).await {
                Ok(queue) => balances.withdrawal_queue(slot, &queue),
                Err(error) => tracing::debug!(%error, %slot, "no withdrawal queue"),
            }
        }
        for (cluster, outlook) in balances.outlook(now) {
            receivers.events.for_cluster(cluster).send_finding(Finding::Outlook(outlook));
        }
    }

    // Most balance changes can be explained without payloads, so report those first.
    report_earnings(balances, receivers);
    read_payloads(balances, beacon).await;
    Box::pin(read_deposits(balances, beacon)).await;
    report_earnings(balances, receivers);
}

/// Fetches the execution payloads whose withdrawals explain a balance change. After a failure, it
/// continues in the next slot.
async fn read_payloads(balances: &mut BalanceSearch, beacon: &BeaconNodes) {
    for _ in 0..MAX_BLOCKS_PER_SLOT {
        let Some((slot, hash)) = balances.missing_payload() else { return };
        match beacon.published_payload(slot, hash).await {
            Ok(payload) => balances.payload(slot, &payload.withdrawals),
            Err(error) => return tracing::debug!(%error, %slot, "no payload"),
        }
    }
}

/// Fetches the deposits that explain a balance change. The responses are large, so a failed request
/// isn't repeated.
async fn read_deposits(balances: &mut BalanceSearch, beacon: &BeaconNodes) {
    let Some((from, to)) = balances.missing_deposits() else { return };
    let credited = beacon.credited_deposits(from, to, &Vec::from_iter(balances.ours())).await;
    let credited =
        credited.inspect_err(|error| tracing::debug!(%error, %from, %to, "no deposit queue"));
    balances.deposits(from, to, &credited.unwrap_or_default());
}

fn report_earnings(balances: &mut BalanceSearch, receivers: &ResultReceivers) {
    for (cluster, update) in balances.take_updates() {
        receivers
            .events
            .for_cluster(cluster)
            .send_finding(Finding::BalancesUpdated(Box::new(update)));
    }
}

#[cfg(test)]
mod tests;
