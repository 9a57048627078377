//! Order in which an operator reads blocks: one at a time, from the start of the previous epoch. Pure.
//!
//! These blocks have the latest attestation of each validator that attests, and it forbids all that earlier ones do.

use std::collections::BTreeSet;
use std::sync::Arc;

use hearth_types::{AttestationData, ChainSpec, Epoch, Slot, ValidatorPubkey};

/// Request for the attestations of some validators in one block.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct BlockQuery {
    /// Slot of the block.
    pub slot: Slot,
    /// Current epoch. Attestations from before the previous one may be left out.
    pub epoch: Epoch,
    /// The validators.
    pub validators: Arc<BTreeSet<ValidatorPubkey>>,
    /// Whether no later block waits to be read.
    pub is_newest: bool,
}

/// Attestations in a block, with their validators.
pub type BlockVotes = Vec<(ValidatorPubkey, AttestationData)>;

#[derive(Clone, Copy, Default)]
enum State {
    /// All blocks were read at the last answer.
    #[default]
    Current,
    Behind,
    Asking {
        is_newest: bool,
    },
    /// The request has failed in this slot.
    Failed(Slot),
}

#[derive(Default)]
pub(super) struct BlockReader {
    state: State,
    next: Slot,
    validators: Arc<BTreeSet<ValidatorPubkey>>,
    /// Validators from the next head on. Otherwise an owner who keeps adding some would keep the reader behind.
    coming: Option<BTreeSet<ValidatorPubkey>>,
}

impl BlockReader {
    pub(super) fn set_validators(&mut self, validators: BTreeSet<ValidatorPubkey>) {
        self.coming = Some(validators);
    }

    /// Returns the next request, if one is due in the slot `now`. `head`: the newest slot of the beacon nodes.
    pub(super) fn next_query(&mut self, spec: &ChainSpec, now: Slot, head: Slot) -> Option<BlockQuery> {
        match self.state {
            State::Asking { .. } => return None,
            State::Failed(slot) if slot == now => return None,
            State::Current => self.take_coming(),
            State::Behind | State::Failed(_) => {}
        }
        let epoch = spec.epoch_of(now);
        self.next = self.next.max(spec.first_slot(epoch.saturating_sub(1))).min(now);
        // A reorg removes the block of this slot first. Slots after the head would look empty.
        let newest = head.min(now.saturating_sub(1));
        if self.validators.is_empty() || self.next > newest || self.next == now {
            return None;
        }
        let is_newest = self.next == newest;
        self.state = State::Asking { is_newest };
        Some(BlockQuery { slot: self.next, epoch, validators: Arc::clone(&self.validators), is_newest })
    }

    /// Ends a request whose answer is recorded. Returns its slot if that was the newest block.
    pub(super) fn advance(&mut self) -> Option<Slot> {
        let State::Asking { is_newest } = self.state else { return None };
        let read = self.next;
        self.next = read.next();
        self.state = if is_newest { State::Current } else { State::Behind };
        is_newest.then_some(read)
    }

    /// Ends a request that has failed in the slot `now`. The next slot repeats it.
    pub(super) const fn fail(&mut self, now: Slot) {
        self.state = State::Failed(now);
    }

    fn take_coming(&mut self) {
        let Some(coming) = self.coming.take() else { return };
        if !coming.is_subset(&self.validators) {
            self.next = Slot::default();
        }
        self.validators = Arc::new(coming);
    }
}

#[cfg(test)]
mod tests {
    use hearth_testkit::chain_spec;
    use hearth_types::ForkName;

    use super::*;

    fn reader(validators: u8) -> BlockReader {
        let mut reader = BlockReader::default();
        reader.set_validators(keys(validators));
        reader
    }

    fn keys(count: u8) -> BTreeSet<ValidatorPubkey> {
        (0..count).map(|byte| ValidatorPubkey::new([byte; 48])).collect()
    }

    fn ask(reader: &mut BlockReader, now: u64, head: u64) -> Option<u64> {
        let query = reader.next_query(&chain_spec(ForkName::Fulu, 4), Slot::new(now), Slot::new(head));
        query.map(|query| query.slot.get())
    }

    fn read_all(reader: &mut BlockReader, now: u64, head: u64) -> Vec<u64> {
        std::iter::from_fn(|| ask(reader, now, head).inspect(|_| _ = reader.advance())).collect()
    }

    #[test]
    fn return_after_any_time_reads_less_than_two_epochs_and_nothing_after_the_head() {
        let mut reader = reader(1);
        assert_eq!(read_all(&mut reader, 10, 6), [4, 5, 6]);
        assert_eq!(read_all(&mut reader, 10, 10), [7, 8, 9]);
        assert_eq!(read_all(&mut reader, 4_001, 4_001), [3_996, 3_997, 3_998, 3_999, 4_000]);
    }

    #[test]
    fn failed_block_is_read_again_in_the_next_slot() {
        let mut reader = reader(1);
        assert_eq!([ask(&mut reader, 9, 9), ask(&mut reader, 9, 9)], [Some(4), None]);
        reader.fail(Slot::new(9));
        assert_eq!([ask(&mut reader, 9, 9), ask(&mut reader, 10, 10)], [None, Some(4)]);
    }

    #[test]
    fn blocks_of_a_new_validator_are_read_after_those_of_the_others() {
        let mut reader = reader(1);
        assert_eq!((ask(&mut reader, 8, 8), reader.advance()), (Some(4), None));
        reader.set_validators(keys(2));
        assert_eq!(read_all(&mut reader, 8, 8), [5, 6, 7, 4, 5, 6, 7]);
    }
}
