//! Keeps [`ChainFacts`] up to date: the state and duties of every validator on this node's gossip
//! topics, including those of other committees. Gossip validation needs them to decide which
//! messages to relay. The [`Directory`] says which validators those are.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use hearth_beacon::BeaconNodes;
use hearth_duties::{
    BeaconFailure, BeaconRequest, BeaconResponse, RequestWithDeadline, ValidatorRecord,
};
use hearth_home::clock;
use hearth_ssv_duties::{ChainFacts, Directory, MessageValidator};
use hearth_types::{ChainSpec, Epoch, ProposerDuty, Slot, ValidatorPubkey};
use tokio::sync::watch;

/// How many validators are looked up in one request.
const VALIDATORS_PER_REQUEST: usize = 1_000;

/// Fetches the facts for the message validator once per epoch, and whenever the directory changes.
/// Never returns.
pub(crate) async fn keep_up_to_date(
    spec: Arc<ChainSpec>,
    beacon: Arc<BeaconNodes>,
    mut directory: watch::Receiver<Arc<Directory>>,
    message_validator: Arc<Mutex<MessageValidator>>,
) {
    loop {
        let validators: Vec<_> = directory.borrow_and_update().validators().copied().collect();
        let slot = spec.slot_at(clock::now()).unwrap_or_default();
        let next_fetch_slot =
            match fetch_facts(&spec, &beacon, spec.epoch_of(slot), &validators).await {
                Some(facts) => {
                    message_validator.lock().unwrap_or_else(PoisonError::into_inner).facts =
                        Arc::new(facts);
                    // Fetch again in the next epoch's second slot, because a beacon node is busiest
                    // in the first.
                    spec.first_slot(spec.epoch_of(slot).next()).next()
                }
                // The fetch failed, so try again soon.
                None => slot.saturating_add(2),
            };

        let until_next_fetch_ms = spec.slot_start(next_fetch_slot).millis_since(clock::now());
        let max_pause_ms = 2 * spec.slots_per_epoch() * spec.slot_ms();
        let pause = Duration::from_millis(until_next_fetch_ms.min(max_pause_ms));
        tokio::select! {
            () = tokio::time::sleep(pause) => {}
            Ok(()) = directory.changed() => {}
        }
    }
}

/// Fetches the validators' state and duties. Returns `None` if the request for their state fails.
/// If a request for duties fails, those duties stay unknown.
async fn fetch_facts(
    spec: &ChainSpec,
    beacon: &BeaconNodes,
    epoch: Epoch,
    validators: &[ValidatorPubkey],
) -> Option<ChainFacts> {
    let mut facts = ChainFacts::default();
    let mut records = validator_records(spec, beacon, validators).await.ok()?;
    // Drop only the validators that can no longer have any duty. A pending validator may become
    // active before the next fetch, and one that has exited may still be in the sync committee.
    records.retain(|record| {
        record.exit_epoch.is_none_or(|exit_epoch| epoch < spec.serves_until(exit_epoch))
    });
    facts.active.extend(records.iter().map(|record| (record.pubkey, record.index)));
    let indexes: Vec<_> = facts.active.values().copied().collect();
    if indexes.is_empty() || !spec.has_bls_duties_in(epoch) {
        return Some(facts);
    }

    let mut queries = vec![
        BeaconRequest::ProposerDuties { epoch },
        BeaconRequest::SyncDuties { epoch, validators: indexes.clone() },
    ];
    if spec.has_bls_duties_in(epoch.next()) {
        queries
            .push(BeaconRequest::SyncDuties { epoch: epoch.next(), validators: indexes.clone() });
    }
    if spec.is_gloas(spec.first_slot(epoch)) {
        queries.push(BeaconRequest::PayloadDuties { epoch, validators: indexes });
    }

    // A request that keeps failing is retried for a slot, which must not hold up the others.
    let requests = queries.into_iter().map(|query| query_beacon_nodes(spec, beacon, query));
    for response in futures::future::join_all(requests).await {
        match response {
            BeaconResponse::ProposerDuties { epoch, duties: Ok(duties) } => {
                facts.proposers.insert(epoch, duty_slots(duties));
            }
            BeaconResponse::PayloadDuties { epoch, duties: Ok(duties) } => {
                facts.payload_attesters.insert(epoch, duty_slots(duties));
            }
            BeaconResponse::SyncDuties { epoch, duties: Ok(duties) } => {
                let members = duties.into_iter().map(|duty| duty.pubkey).collect();
                facts.sync_members.insert(epoch, members);
            }
            _ => {}
        }
    }
    Some(facts)
}

fn duty_slots(duties: Vec<ProposerDuty>) -> BTreeSet<(Slot, ValidatorPubkey)> {
    duties.into_iter().map(|duty| (duty.slot, duty.pubkey)).collect()
}

/// Fetches the state of these validators. Any that aren't on the beacon chain are left out.
async fn validator_records(
    spec: &ChainSpec,
    beacon: &BeaconNodes,
    validators: &[ValidatorPubkey],
) -> Result<Vec<ValidatorRecord>, BeaconFailure> {
    let mut all = Vec::new();
    for pubkeys in validators.chunks(VALIDATORS_PER_REQUEST) {
        match query_beacon_nodes(
            spec,
            beacon,
            BeaconRequest::Validators { pubkeys: pubkeys.to_vec() },
        )
        .await
        {
            BeaconResponse::Validators(records) => all.extend(records?),
            _ => return Err(BeaconFailure::Unusable("it is the answer to another request".into())),
        }
    }
    Ok(all)
}

async fn query_beacon_nodes(
    spec: &ChainSpec,
    beacon: &BeaconNodes,
    query: BeaconRequest,
) -> BeaconResponse {
    let now = clock::now();
    beacon
        .answer(RequestWithDeadline { query, until: now.saturating_add(spec.slot_ms()) }, now)
        .await
}
