//! Works out which validators an aggregate attestation in a block includes, by matching its
//! aggregation bits with the slot's committees. This is the proof that an attestation made it on
//! chain. No I/O.
//!
//! It can also count how many of all the slot's validators attested.

use std::collections::BTreeMap;

use hearth_types::{ChainSpec, CommitteeIndex, Slot, ValidatorIndex};
use thiserror::Error;

use crate::wire::{Block, BlockAttestation, Committee};

/// Why an attestation's bits can't be matched with the committees.
#[derive(Clone, Copy, Debug, Error, Eq, PartialEq)]
pub enum NotCounted {
    /// A committee of the attestation was not given.
    #[error("committee {committee} of slot {slot} is not known")]
    UnknownCommittee {
        /// Slot of the attestation.
        slot: Slot,
        committee: CommitteeIndex,
    },
    /// The bitlist has no length bit.
    #[error("the aggregation bits have no end")]
    NoEnd,
    /// The bitlist's length is not the number of members.
    #[error("{bits} aggregation bits for {members} committee members")]
    Length {
        /// Bits in the attestation.
        bits: usize,
        /// Members of its committees.
        members: usize,
    },
}

/// Where some chosen validators sit in a slot's committees, and how large each committee is. The
/// other members aren't stored, so this stays small however large the committees are.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct CommitteePositions {
    committees: BTreeMap<(Slot, CommitteeIndex), Positions>,
}

#[derive(Clone, Debug, Default, Eq, PartialEq)]
struct Positions {
    /// Size of the committee.
    members: usize,
    /// Positions of the wanted validators, lowest first.
    wanted: Vec<(usize, ValidatorIndex)>,
}

impl CommitteePositions {
    /// Finds the positions of the validators that are `wanted`.
    pub fn find_in_committees(
        committees: &[Committee],
        wanted: impl Fn(ValidatorIndex) -> bool,
    ) -> Self {
        let positions = |committee: &Committee| {
            let members = committee.validators.iter().copied().enumerate();
            Positions {
                members: committee.validators.len(),
                wanted: members.filter(|(_, validator)| wanted(*validator)).collect(),
            }
        };
        let committees = committees
            .iter()
            .map(|committee| ((committee.slot, committee.index), positions(committee)));
        Self { committees: committees.collect() }
    }

    /// Returns a copy that only has the positions of `validators`.
    #[must_use]
    pub fn only(&self, validators: &[ValidatorIndex]) -> Self {
        let reduced = |Positions { members, wanted }: &Positions| Positions {
            members: *members,
            wanted: wanted
                .iter()
                .filter(|(_, validator)| validators.contains(validator))
                .copied()
                .collect(),
        };
        Self {
            committees: self
                .committees
                .iter()
                .map(|(key, positions)| (*key, reduced(positions)))
                .collect(),
        }
    }

    /// The chosen validators that were found in a committee.
    pub(crate) fn validators(&self) -> impl Iterator<Item = ValidatorIndex> {
        self.committees
            .values()
            .flat_map(|positions| &positions.wanted)
            .map(|(_, validator)| *validator)
    }

    /// The total size of the committees. No validator is in more than one.
    pub fn members(&self) -> usize {
        self.committees.values().map(|positions| positions.members).sum()
    }

    /// Counts all committee members, chosen or not, whose attestation for `slot` is in `block`. A
    /// validator in several aggregates counts once.
    ///
    /// Errors: an attestation does not fit the committees, so the block or the committees are
    /// wrong.
    pub fn attested_in(&self, block: &Block, slot: Slot) -> Result<usize, NotCounted> {
        let mut committees = BTreeMap::<CommitteeIndex, Vec<bool>>::new();
        for attestation in
            block.attestations.iter().filter(|attestation| attestation.data.slot == slot)
        {
            for AttestingCommittee { committee, first_bit, positions } in
                attestation.committees(self)?
            {
                let members =
                    committees.entry(committee).or_insert_with(|| vec![false; positions.members]);
                for (position, attested) in members.iter_mut().enumerate() {
                    *attested |= attestation.has_bit(first_bit + position);
                }
            }
        }
        Ok(committees.values().flatten().filter(|attested| **attested).count())
    }
}

/// One of the committees that an aggregate attestation covers.
struct AttestingCommittee<'a> {
    committee: CommitteeIndex,
    /// Position of its first member in the aggregation bits.
    first_bit: usize,
    positions: &'a Positions,
}

impl BlockAttestation {
    /// Returns the validators of `places` that attested, given all committees of the slot.
    ///
    /// Source: consensus-specs, electra/beacon-chain.md, `get_attesting_indices`.
    pub fn attesters(
        &self,
        places: &CommitteePositions,
    ) -> Result<Vec<ValidatorIndex>, NotCounted> {
        let mut attesters = Vec::new();
        for AttestingCommittee { first_bit, positions, .. } in self.committees(places)? {
            for (position, validator) in &positions.wanted {
                if self.has_bit(first_bit + position) {
                    attesters.push(*validator);
                }
            }
        }
        Ok(attesters)
    }

    /// Pairs each attester with the leaf of its signature, from Izar on. `everyone` must have all
    /// members of the committees. Returns nothing unless each attester has one signature.
    pub fn leaves_by_attester(
        &self,
        everyone: &CommitteePositions,
    ) -> Result<Vec<(ValidatorIndex, u32)>, NotCounted> {
        let mut attesters = self.attesters(everyone)?;
        if attesters.len() != self.leaves.len() {
            return Ok(Vec::new());
        }
        attesters.sort_unstable();
        Ok(attesters.into_iter().zip(self.leaves.iter().copied()).collect())
    }

    /// Returns the committees that `committee_bits` selects, after checking that there is exactly
    /// one aggregation bit for each of their members.
    fn committees<'a>(
        &self,
        places: &'a CommitteePositions,
    ) -> Result<Vec<AttestingCommittee<'a>>, NotCounted> {
        let mut members = 0;
        let mut chosen = Vec::new();
        for committee in set_bits(&self.committee_bits).map(|bit| CommitteeIndex::new(bit as u64)) {
            let slot = self.data.slot;
            let positions = places.committees.get(&(slot, committee));
            let positions = positions.ok_or(NotCounted::UnknownCommittee { slot, committee })?;
            chosen.push(AttestingCommittee { committee, first_bit: members, positions });
            members += positions.members;
        }

        // In an SSZ bitlist, the highest set bit marks the length.
        let end = set_bits(&self.aggregation_bits).next_back().ok_or(NotCounted::NoEnd)?;
        if end != members {
            return Err(NotCounted::Length { bits: end, members });
        }
        Ok(chosen)
    }

    fn has_bit(&self, bit: usize) -> bool {
        self.aggregation_bits.get(bit / 8).is_some_and(|byte| byte >> (bit % 8) & 1 == 1)
    }
}

/// Last slot whose block may include an attestation of `slot`: the last one of the next epoch.
///
/// Source: consensus-specs, deneb/beacon-chain.md, `process_attestation` (EIP-7045).
pub fn last_block_for(spec: &ChainSpec, slot: Slot) -> Slot {
    spec.first_slot(spec.epoch_of(slot).saturating_add(2)).saturating_sub(1)
}

/// Positions of the set bits, least significant bit of the first byte first.
fn set_bits(bytes: &[u8]) -> impl DoubleEndedIterator<Item = usize> {
    bytes.iter().enumerate().flat_map(|(position, byte)| {
        (0..8).filter(move |bit| byte >> bit & 1 == 1).map(move |bit| position * 8 + bit)
    })
}

#[cfg(test)]
mod tests {
    use hearth_types::Root;

    use super::*;

    fn attestation(aggregation_bits: &[u8], committee_bits: &[u8]) -> BlockAttestation {
        let root = format!("0x{}", "00".repeat(32));
        serde_json::from_value(serde_json::json!({
            "aggregation_bits": format!("0x{}", hex::encode(aggregation_bits)),
            "committee_bits": format!("0x{}", hex::encode(committee_bits)),
            "signature": "ignored",
            "data": {
                "slot": "9", "index": "0", "beacon_block_root": root,
                "source": { "epoch": "0", "root": root }, "target": { "epoch": "1", "root": root },
            },
        }))
        .unwrap()
    }

    fn committee(index: u64, slot: u64, validators: impl IntoIterator<Item = u64>) -> Committee {
        let validators = validators.into_iter().map(ValidatorIndex::new).collect();
        Committee { index: CommitteeIndex::new(index), slot: Slot::new(slot), validators }
    }

    #[test]
    fn bits_of_several_committees_follow_one_another() {
        let committees =
            [committee(0, 9, 10..13), committee(1, 9, 20..29), committee(3, 9, 30..32)];
        for (name, bits, chosen, expected) in [
            ("one committee", vec![0b1101], vec![0b0001], Ok(vec![10, 12])),
            ("no validator", vec![0b1000], vec![0b0001], Ok(vec![])),
            ("first and last", vec![0b11_0010], vec![0b1001], Ok(vec![11, 31])),
            ("across bytes", vec![0b0000_0001, 0b11], vec![0b0010], Ok(vec![20, 28])),
            (
                "too short",
                vec![0b0000_0001, 0b01],
                vec![0b0010],
                Err(NotCounted::Length { bits: 8, members: 9 }),
            ),
            ("no end", vec![], vec![0b0001], Err(NotCounted::NoEnd)),
            ("zeros only", vec![0, 0], vec![0b0001], Err(NotCounted::NoEnd)),
            (
                "committee not given",
                vec![0b1],
                vec![0b0100],
                Err(NotCounted::UnknownCommittee {
                    slot: Slot::new(9),
                    committee: CommitteeIndex::new(2),
                }),
            ),
        ] {
            let found = attestation(&bits, &chosen)
                .attesters(&CommitteePositions::find_in_committees(&committees, |_| true));
            let expected =
                expected.map(|v: Vec<u64>| v.into_iter().map(ValidatorIndex::new).collect());
            assert_eq!(found, expected, "{name}");
        }
    }

    #[test]
    fn only_wanted_validators_are_returned() {
        let committees = [committee(0, 9, 10..13), committee(1, 9, 20..29)];
        let places = CommitteePositions::find_in_committees(&committees, |validator| {
            [12, 20, 21].contains(&validator.get())
        });
        let found = attestation(&[0b0000_1111, 0b1_0000], &[0b11]).attesters(&places);
        assert_eq!(found, Ok([12, 20].map(ValidatorIndex::new).to_vec()));
    }

    #[test]
    fn each_member_is_counted_once_in_a_block() {
        let places = CommitteePositions::find_in_committees(
            &[committee(0, 9, 10..13), committee(1, 9, 20..29)],
            |_| false,
        );
        assert_eq!(places.members(), 12);
        let first = attestation(&[0b1101], &[1]);
        let other = attestation(&[0b1, 0b11], &[2]);
        // Both have member 2 of the first committee.
        let overlapping = attestation(&[0b1110], &[1]);
        let mut other_slot = attestation(&[0b1], &[0b100]);
        other_slot.data.slot = Slot::new(8);
        let too_long = attestation(&[0b1_0000], &[1]);
        for (name, attestations, expected) in [
            ("an empty block", vec![], Ok(0)),
            ("overlapping aggregates", vec![first.clone(), overlapping, other], Ok(5)),
            ("attestations for another slot", vec![first.clone(), other_slot], Ok(2)),
            (
                "more bits than members",
                vec![first, too_long],
                Err(NotCounted::Length { bits: 4, members: 3 }),
            ),
        ] {
            let block = Block {
                slot: Slot::new(10),
                proposer_index: ValidatorIndex::new(1),
                parent_root: Root::new([0; 32]),
                attestations,
                payload: None,
                sync_bits: None,
                leaf: None,
            };
            assert_eq!(places.attested_in(&block, Slot::new(9)), expected, "{name}");
        }
    }

    #[test]
    fn committees_of_another_slot_do_not_count() {
        let places = CommitteePositions::find_in_committees(&[committee(0, 8, 10..13)], |_| true);
        let refused = attestation(&[0b1101], &[1]).attesters(&places);
        assert_eq!(
            refused,
            Err(NotCounted::UnknownCommittee {
                slot: Slot::new(9),
                committee: CommitteeIndex::new(0)
            })
        );
    }
}
