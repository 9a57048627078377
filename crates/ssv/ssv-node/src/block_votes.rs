//! Finds the attestations of an operator's validators in blocks.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use hearth_beacon::{Attesters, BeaconNodes};
use hearth_duties::BeaconFailure;
use hearth_runtime::quiet_time::until_quiet;
use hearth_types::{AttesterDuty, ChainSpec, Epoch, ValidatorPubkey};
use tokio::sync::mpsc;

use crate::chain_facts::validator_records;
use crate::event::{Event, Events};
use crate::operator::{BlockQuery, BlockVotes};

/// Answers each request of the event loop, until that has ended.
pub(crate) async fn serve(
    spec: Arc<ChainSpec>,
    beacon: Arc<BeaconNodes>,
    mut queries: mpsc::Receiver<BlockQuery>,
    events: Events,
) {
    let mut search = VoteSearch::default();
    let mut warned_in = None;
    while let Some(query) = queries.recv().await {
        if query.is_newest {
            until_quiet(&spec).await;
        }
        let votes = search.read(&spec, &beacon, &query).await;
        if let Err(error) = &votes
            && warned_in.replace(query.epoch) != Some(query.epoch)
        {
            tracing::warn!(%error, slot = %query.slot, "cannot read attestations in a block");
        }
        events.send(Event::Block(votes.ok()));
    }
}

/// Attester duties of the current and the previous epoch.
#[derive(Default)]
struct VoteSearch {
    validators: Arc<BTreeSet<ValidatorPubkey>>,
    duties: BTreeMap<Epoch, Vec<AttesterDuty>>,
}

impl VoteSearch {
    async fn read(
        &mut self,
        spec: &ChainSpec,
        beacon: &BeaconNodes,
        query: &BlockQuery,
    ) -> Result<BlockVotes, BeaconFailure> {
        self.read_duties(spec, beacon, query).await?;
        let due = || self.duties.values().flatten().filter(|duty| duty.slot < query.slot);
        let keys: BTreeMap<_, _> = due().map(|duty| (duty.validator_index, duty.pubkey)).collect();
        if keys.is_empty() {
            return Ok(Vec::new());
        }
        let attesters = Attesters {
            validators: keys.keys().copied().collect(),
            slots: due().map(|duty| duty.slot).collect(),
        };
        let votes = beacon.votes_in_block(query.slot, &attesters).await?;
        Ok(votes.into_iter().filter_map(|(index, data)| Some((*keys.get(&index)?, data))).collect())
    }

    async fn read_duties(
        &mut self,
        spec: &ChainSpec,
        beacon: &BeaconNodes,
        query: &BlockQuery,
    ) -> Result<(), BeaconFailure> {
        if self.validators != query.validators {
            self.validators = Arc::clone(&query.validators);
            self.duties.clear();
        }
        let previous = query.epoch.saturating_sub(1);
        self.duties = self.duties.split_off(&previous);

        // The current epoch first. A beacon node that refuses past ones then serves from the next epoch on.
        for epoch in [query.epoch, previous] {
            if self.duties.contains_key(&epoch) {
                continue;
            }
            let records =
                validator_records(spec, beacon, &Vec::from_iter(self.validators.iter().copied())).await?;
            let indexes: Vec<_> = records.iter().map(|record| record.index).collect();
            let duties =
                if indexes.is_empty() { Vec::new() } else { beacon.attester_duties(epoch, &indexes).await? };
            let ours = duties.into_iter().filter(|duty| self.validators.contains(&duty.pubkey));
            self.duties.insert(epoch, ours.collect());
        }
        Ok(())
    }
}
