//! The rest of the network's validators. They only attest, so that a cluster's attestations can be
//! compared with theirs.

use hearth_types::{AttestationData, Slot, ValidatorIndex};

use super::Chain;

/// The first index of the network's validators.
const FIRST_INDEX: u64 = 1_000_000;

/// The network's validators, which form a separate committee in each slot.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Network {
    /// Number of validators in each slot's committee.
    members: u64,
    /// How many of the members are late: their attestations miss the first block, and are included
    /// in the next one.
    late: u64,
}

impl Chain {
    /// Adds a committee of `members` other validators to each slot. The attestations of `late` of
    /// them are included one block late.
    #[must_use]
    pub fn with_network(self, members: u64, late: u64) -> Self {
        Self { network: Network { members, late }, ..self }
    }

    /// The network's committee in `slot`.
    pub(crate) fn others_in(&self, slot: Slot) -> Vec<ValidatorIndex> {
        let Network { members, .. } = self.network;
        let first = FIRST_INDEX + (slot.get() % self.spec.slots_per_epoch()) * members;
        (first..first + members).map(ValidatorIndex::new).collect()
    }

    /// The network's aggregate attestations in the block of `slot`, each with one bit per committee
    /// member.
    pub(crate) fn votes_of_others(&self, slot: Slot) -> Vec<(AttestationData, Vec<bool>)> {
        let Network { members, late } = self.network;
        if members == 0 || !self.has_block(slot) {
            return Vec::new();
        }

        // This block has the punctual attestations for the slots since the previous block, and the
        // late ones that the previous block left out.
        let block_before = |slot: Slot| {
            let mut earlier = (0..slot.get()).rev().map(Slot::new);
            earlier.find(|slot| self.has_block(*slot)).unwrap_or_default()
        };
        let last = block_before(slot);
        let in_time = (last.get()..slot.get()).map(|voted| (voted, false));
        let too_late = (block_before(last).get()..last.get()).map(|voted| (voted, true));

        let oldest = self.oldest_vote_for(slot).get();
        let votes = in_time.chain(too_late).filter(|(voted, _)| *voted >= oldest).filter_map(
            |(voted, are_late)| {
                let bits = (0..members).map(|member| (member < late) == are_late).collect();
                Some((self.attestation_data(Slot::new(voted))?, bits))
            },
        );
        votes.collect()
    }

    /// The number of active validators, including the network's. It's at least the preset's number
    /// of genesis validators.
    pub(crate) fn active(&self) -> u64 {
        let ours = u64::try_from(self.validators.len()).unwrap_or(u64::MAX);
        let in_committees =
            ours.saturating_add(self.network.members.saturating_mul(self.spec.slots_per_epoch()));
        in_committees.max(self.spec.preset.genesis_validators)
    }
}

#[cfg(test)]
mod tests {
    use hearth_testkit::chain_spec;
    use hearth_types::ForkName;

    use super::*;

    #[test]
    fn each_member_attests_once_and_some_are_a_block_late() {
        let mut chain = Chain::new(chain_spec(ForkName::Fulu, 4), Vec::new()).with_network(5, 2);
        chain.leave_empty([3]);
        chain.advance(Slot::new(7));
        let votes = |slot: u64| -> Vec<(u64, String)> {
            let text =
                |bits: Vec<bool>| bits.into_iter().map(|bit| if bit { '1' } else { '0' }).collect();
            let votes = chain.votes_of_others(Slot::new(slot)).into_iter();
            votes.map(|(data, bits)| (data.slot.get(), text(bits))).collect()
        };
        let in_time = "00111".to_owned();
        let late = "11000".to_owned();
        assert_eq!(votes(2), [(1, in_time.clone()), (0, late.clone())]);
        assert_eq!(votes(3), [], "the slot is empty");
        assert_eq!(votes(4), [(2, in_time.clone()), (3, in_time.clone()), (1, late.clone())]);
        assert_eq!(votes(5), [(4, in_time), (2, late.clone()), (3, late)]);
        assert_eq!((chain.active(), chain.others_in(Slot::new(5)).len()), (20, 5));
        assert_ne!(chain.others_in(Slot::new(5)), chain.others_in(Slot::new(6)));
    }
}
