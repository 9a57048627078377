//! Beacon node of the simulated chain for the real reader of blocks.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use hearth_beacon::{
    Block, BlockAttestation, BlockHeader, BlockReadRequest, BlockReadResponse, ChainSource,
    Committee, ValidatorDuties, reader_timeout,
};
use hearth_duties::BeaconFailure;
use hearth_sim::chain::Chain;
use hearth_types::{
    AttestationData, AttesterDuty, CommitteeIndex, Epoch, Root, Slot, ValidatorIndex,
    ValidatorPubkey,
};

use crate::clients::{Clients, Route};

/// Beacon node that follows the canonical branch of a chain, and responds at once.
pub struct BlockSource<'a> {
    chain: &'a Chain,
    clients: &'a Clients,
    /// Longest delay of the routes that were used.
    delay_ms: Cell<u64>,
}

/// Performs a read. Returns its response, and the milliseconds that it takes. `None`: the beacon
/// node is syncing.
pub fn read_votes(
    request: BlockReadRequest,
    chain: &Chain,
    clients: Option<&Clients>,
) -> (BlockReadResponse, u64) {
    let sources = Vec::from_iter(clients.map(|clients| BlockSource::new(chain, clients)));
    let response = at_once(request.read(chain.spec(), &sources));
    (response, sources.first().map_or(0, |source| source.delay_ms.get()))
}

/// Returns the result of a future that never waits.
pub fn at_once<T>(future: impl Future<Output = T>) -> T {
    let result = pin!(future).poll(&mut Context::from_waker(Waker::noop()));
    let Poll::Ready(result) = result else {
        unreachable!("a simulated beacon node responds at once")
    };
    result
}

impl<'a> BlockSource<'a> {
    /// Beacon node with the faults of these clients.
    pub const fn new(chain: &'a Chain, clients: &'a Clients) -> Self {
        Self { chain, clients, delay_ms: Cell::new(0) }
    }

    fn ask(&self, route: Route) -> Result<(), BeaconFailure> {
        let delay_ms = self
            .clients
            .delay_ms(route)
            .ok_or_else(|| BeaconFailure::Refused(format!("{route:?}: status 500")))?;
        let limit_ms =
            u64::try_from(reader_timeout(self.chain.spec()).as_millis()).unwrap_or(u64::MAX);
        self.delay_ms.set(self.delay_ms.get().max(delay_ms.min(limit_ms)));
        if delay_ms > limit_ms {
            return Err(BeaconFailure::Unreachable(format!(
                "{route:?}: no response within {limit_ms} ms"
            )));
        }
        Ok(())
    }

    fn ask_about(&self, route: Route, epoch: Epoch) -> Result<(), BeaconFailure> {
        if epoch < self.chain.spec().epoch_of(self.head_slot()) {
            self.ask(Route::PastDuties)?;
        }
        self.ask(route)
    }

    fn head_slot(&self) -> Slot {
        self.chain.slot_of(self.chain.root_at(self.chain.head())).unwrap_or_default()
    }

    fn header_of(&self, slot: Slot) -> BlockHeader {
        let parent_root = self.chain.parent_root(slot);
        BlockHeader { root: self.chain.root_at(slot), slot, parent_root, canonical: true }
    }

    fn stored_slot(&self, root: Root) -> Option<Slot> {
        self.chain.slot_of(root).filter(|slot| *slot >= self.clients.first_block)
    }
}

impl ChainSource for BlockSource<'_> {
    async fn synced_head(&self) -> Result<Slot, BeaconFailure> {
        Ok(self.head_slot())
    }

    async fn validators(
        &self,
        pubkeys: &[ValidatorPubkey],
    ) -> Result<Vec<ValidatorDuties>, BeaconFailure> {
        self.ask(Route::Duties)?;
        let duties = |pubkey: &ValidatorPubkey| {
            let index = self.chain.index_of(pubkey)?;
            Some(ValidatorDuties {
                pubkey: *pubkey,
                index,
                active: self.chain.active_epochs(index),
            })
        };
        Ok(pubkeys.iter().filter_map(duties).collect())
    }

    async fn duties(
        &self,
        epoch: Epoch,
        validators: &[ValidatorIndex],
    ) -> Result<Vec<AttesterDuty>, BeaconFailure> {
        self.ask_about(Route::Duties, epoch)?;
        Ok(validators.iter().filter_map(|validator| self.chain.duty(*validator, epoch)).collect())
    }

    async fn head(&self) -> Result<BlockHeader, BeaconFailure> {
        self.ask(Route::Blocks)?;
        Ok(self.header_of(self.head_slot()))
    }

    async fn header(&self, root: Root) -> Result<Option<BlockHeader>, BeaconFailure> {
        self.ask(Route::Blocks)?;
        Ok(self.stored_slot(root).map(|slot| self.header_of(slot)))
    }

    async fn block(&self, header: BlockHeader) -> Result<Block, BeaconFailure> {
        self.ask(Route::Blocks)?;
        let slot = self
            .stored_slot(header.root)
            .ok_or_else(|| BeaconFailure::Refused("status 404".into()))?;
        let aggregate = |(data, attesters): (AttestationData, Vec<ValidatorIndex>)| {
            let members = self.chain.committee(data.slot);
            let mut aggregation_bits = vec![0; members.len() / 8 + 1];
            // The bit after the last member marks the end of the list.
            let bits = members.iter().map(|member| attesters.contains(member)).chain([true]);
            for (position, is_set) in bits.enumerate() {
                if let Some(byte) = aggregation_bits.get_mut(position / 8) {
                    *byte |= u8::from(is_set) << (position % 8);
                }
            }
            BlockAttestation { data, aggregation_bits, committee_bits: vec![1], leaves: Vec::new() }
        };
        Ok(Block {
            slot,
            proposer_index: ValidatorIndex::new(0),
            parent_root: header.parent_root,
            attestations: self.chain.votes_in(slot).into_iter().map(aggregate).collect(),
            sync_bits: None,
            leaf: None,
            payload: None,
        })
    }

    async fn committees(&self, slot: Slot, _head: Root) -> Result<Arc<[Committee]>, BeaconFailure> {
        self.ask_about(Route::Blocks, self.chain.spec().epoch_of(slot))?;
        Ok([Committee {
            index: CommitteeIndex::new(0),
            slot,
            validators: self.chain.committee(slot),
        }]
        .into())
    }

    async fn rewards(
        &self,
        epoch: Epoch,
        validators: &[ValidatorIndex],
    ) -> Result<BTreeMap<ValidatorIndex, bool>, BeaconFailure> {
        self.ask(Route::Rewards)?;
        Ok(validators
            .iter()
            .map(|validator| (*validator, self.chain.has_attested(*validator, epoch)))
            .collect())
    }
}
