//! Finds the attestations of an operator's validators in blocks. It asks only for blocks that may have a new one.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use hearth_beacon::{BeaconNodes, BlockId, Places};
use hearth_duties::BeaconFailure;
use hearth_runtime::quiet_time::until_quiet;
use hearth_types::{ChainSpec, Epoch, Slot, ValidatorIndex, ValidatorPubkey};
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
    /// Epochs whose duties are known.
    epochs: BTreeSet<Epoch>,
    duties: BTreeMap<Slot, SlotDuties>,
}

#[derive(Default)]
struct SlotDuties {
    attesters: BTreeMap<ValidatorIndex, ValidatorPubkey>,
    /// First block with the attestation of each.
    included: BTreeMap<ValidatorIndex, Slot>,
    /// `None`: no block has needed them.
    places: Option<Places>,
}

impl SlotDuties {
    /// Whether the blocks before this one lack an attestation.
    fn is_open_in(&self, block: Slot) -> bool {
        self.attesters.keys().any(|index| self.included.get(index).is_none_or(|first| *first >= block))
    }
}

impl VoteSearch {
    async fn read(
        &mut self,
        spec: &ChainSpec,
        beacon: &BeaconNodes,
        query: &BlockQuery,
    ) -> Result<BlockVotes, BeaconFailure> {
        self.read_duties(spec, beacon, query).await?;
        let mut votes = Vec::new();
        if !self.duties.range(..query.slot).any(|(_, duties)| duties.is_open_in(query.slot)) {
            return Ok(votes);
        }
        let block = beacon.block(BlockId::Slot(query.slot)).await?;
        for attestation in block.iter().flat_map(|block| &block.attestations) {
            let slot = attestation.data.slot;
            let Some(duties) = self.duties.get_mut(&slot) else { continue };
            let places = match duties.places.take() {
                Some(places) => places,
                None => {
                    Places::of(&beacon.committees(slot).await?, |index| duties.attesters.contains_key(&index))
                }
            };
            // After this error, the next attempt asks for the committees again.
            let attesters =
                attestation.attesters(&places).map_err(|error| BeaconFailure::Unusable(error.to_string()))?;
            duties.places = Some(places);
            for index in attesters {
                duties.included.entry(index).or_insert(query.slot);
                votes.extend(duties.attesters.get(&index).map(|validator| (*validator, attestation.data)));
            }
        }
        Ok(votes)
    }

    async fn read_duties(
        &mut self,
        spec: &ChainSpec,
        beacon: &BeaconNodes,
        query: &BlockQuery,
    ) -> Result<(), BeaconFailure> {
        if self.validators != query.validators {
            self.validators = Arc::clone(&query.validators);
            self.epochs.clear();
        }
        let previous = query.epoch.saturating_sub(1);
        self.epochs = self.epochs.split_off(&previous);
        self.duties = self.duties.split_off(&spec.first_slot(previous));

        // The current epoch first. A beacon node that refuses past ones then serves from the next epoch on.
        for epoch in [query.epoch, previous] {
            if self.epochs.contains(&epoch) {
                continue;
            }
            let records =
                validator_records(spec, beacon, &Vec::from_iter(self.validators.iter().copied())).await?;
            let indexes: Vec<_> = records.iter().map(|record| record.index).collect();
            let duties =
                if indexes.is_empty() { Vec::new() } else { beacon.attester_duties(epoch, &indexes).await? };
            for duty in duties.into_iter().filter(|duty| self.validators.contains(&duty.pubkey)) {
                let of_slot = self.duties.entry(duty.slot).or_default();
                if of_slot.attesters.insert(duty.validator_index, duty.pubkey).is_none() {
                    of_slot.places = None;
                }
            }
            self.epochs.insert(epoch);
        }
        Ok(())
    }
}
