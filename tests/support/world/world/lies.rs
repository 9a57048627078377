//! False proposals of a dishonest leader.

use std::sync::Arc;

use hearth_obol_duties::{AgreedAttestation, AgreedValue, Cluster};
use hearth_types::{
    BlockHeader, ChainSpec, ExecutionAddress, Proposal, RandaoReveal, Root, ValidatorPubkey,
};
use rand::RngExt;
use rand_chacha::ChaCha20Rng;

/// Type of a false proposal.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Lie {
    /// Attestations whose source is this many epochs too old.
    OldSource(u64),
    /// Attestations whose source is their target.
    SourceIsTarget,
    /// The right attestation, also for the validators that attest in other slots.
    EveryValidator,
    /// Attestation, block, aggregate or contribution of the next slot.
    NextSlot,
    /// The same for a validator of another cluster.
    ForeignValidator,
    /// A block in its short form that pays the leader. Only from Gloas on.
    FeeRecipient,
    /// The right attestation, but not for the first of several validators.
    OmittedValidator,
    /// Attestations with the right checkpoints, and a head that doesn't exist.
    Head,
    /// A valid block that isn't in its short form. Only from Izar on.
    WholeBlock,
    /// A block with another RANDAO reveal. Only from Izar on.
    Reveal,
    /// Preferences that pay the leader. Only from Izar on.
    Preferences,
    /// A random one of the first five each time, and sometimes none.
    Any,
}

impl Lie {
    /// Returns the false value for an honest one. `None` if there is no such value.
    pub(super) fn apply(
        self,
        (spec, cluster): (&ChainSpec, &Cluster),
        honest: AgreedValue,
        reveal: Option<&RandaoReveal>,
        rng: &mut ChaCha20Rng,
    ) -> Option<AgreedValue> {
        let lie = match self {
            Self::Any => match rng.random_range(0..7) {
                0 | 1 => Self::OldSource(rng.random_range(1..4)),
                2 => Self::SourceIsTarget,
                3 => Self::EveryValidator,
                4 => Self::NextSlot,
                5 => Self::ForeignValidator,
                _ => return None,
            },
            other => other,
        };
        match honest {
            AgreedValue::Attestations(mut votes) => {
                let example: AgreedAttestation = *votes.values().next()?;
                match lie {
                    Self::OldSource(epochs) => votes.values_mut().for_each(|vote| {
                        let source = &mut vote.data.source;
                        source.epoch = source.epoch.saturating_sub(epochs);
                        source.root = Root::new([0; 32]);
                    }),
                    Self::SourceIsTarget => {
                        votes.values_mut().for_each(|vote| vote.data.source = vote.data.target);
                    }
                    Self::EveryValidator => {
                        cluster.validators.keys().for_each(|key| {
                            votes.entry(*key).or_insert(example);
                        });
                    }
                    Self::NextSlot => {
                        votes.values_mut().for_each(|vote| vote.data.slot = vote.data.slot.next());
                    }
                    Self::ForeignValidator => {
                        votes.insert(UNKNOWN_VALIDATOR, example);
                    }
                    Self::Head => votes
                        .values_mut()
                        .for_each(|vote| vote.data.beacon_block_root = Root::new([0xee; 32])),
                    Self::OmittedValidator if votes.len() > 1 => _ = votes.pop_first(),
                    _ => return None,
                }
                Some(AgreedValue::Attestations(votes))
            }
            AgreedValue::Block(_, proposal) if lie == Self::ForeignValidator => {
                Some(AgreedValue::Block(UNKNOWN_VALIDATOR, proposal))
            }
            AgreedValue::Block(validator, proposal) if lie == Self::FeeRecipient => {
                // The block stays the same, because only its envelope names the recipient.
                let stolen = whole_block(spec, &proposal.header, LEADERS_ADDRESS, reveal)?;
                Some(AgreedValue::Block(validator, Arc::new(stolen.shortened(&spec.preset)?)))
            }
            AgreedValue::Block(validator, proposal) if lie == Self::WholeBlock => {
                let whole =
                    whole_block(spec, &proposal.header, proposal.fee_recipient, Some(reveal?))?;
                Some(AgreedValue::Block(validator, Arc::new(whole)))
            }
            AgreedValue::Block(validator, proposal) if lie == Self::Reveal && reveal.is_some() => {
                let other = whole_block(spec, &proposal.header, proposal.fee_recipient, None)?;
                Some(AgreedValue::Block(validator, Arc::new(other.shortened(&spec.preset)?)))
            }
            AgreedValue::Preferences(validator, mut preferences) if lie == Self::Preferences => {
                preferences.fee_recipient = LEADERS_ADDRESS;
                Some(AgreedValue::Preferences(validator, preferences))
            }
            AgreedValue::Block(validator, proposal) if lie == Self::NextSlot => {
                let Proposal { header, fork, fee_recipient, .. } = *proposal;
                let header = BlockHeader { slot: header.slot.next(), ..header };
                let later = if spec.is_gloas(header.slot) {
                    let whole = Proposal::minimal_gloas(spec, &header, fee_recipient).ok()?;
                    whole.shortened(&spec.preset)?
                } else {
                    let bytes = Proposal::minimal_bytes(spec, &header, fee_recipient, false);
                    Proposal::read(spec, fork, false, bytes).ok()?
                };
                Some(AgreedValue::Block(validator, Arc::new(later)))
            }
            AgreedValue::Aggregates(mut aggregates) if lie == Self::NextSlot => {
                aggregates.values_mut().for_each(|one| one.data.slot = one.data.slot.next());
                Some(AgreedValue::Aggregates(aggregates))
            }
            AgreedValue::Aggregates(mut aggregates) if lie == Self::ForeignValidator => {
                let (_, one) = aggregates.pop_first()?;
                aggregates.insert(UNKNOWN_VALIDATOR, one);
                Some(AgreedValue::Aggregates(aggregates))
            }
            AgreedValue::Contributions(mut contributions) if lie == Self::NextSlot => {
                contributions.values_mut().flatten().for_each(|one| one.slot = one.slot.next());
                Some(AgreedValue::Contributions(contributions))
            }
            AgreedValue::Contributions(mut contributions) if lie == Self::ForeignValidator => {
                let (_, one) = contributions.pop_first()?;
                contributions.insert(UNKNOWN_VALIDATOR, one);
                Some(AgreedValue::Contributions(contributions))
            }
            _ => None,
        }
    }
}

/// A minimal block with its envelope. Its reveal is all zeros unless one is given.
fn whole_block(
    spec: &ChainSpec,
    header: &BlockHeader,
    fee_recipient: ExecutionAddress,
    reveal: Option<&RandaoReveal>,
) -> Option<Proposal> {
    let minimal = Proposal::minimal_gloas(spec, header, fee_recipient).ok()?;
    let Some(reveal) = reveal else { return Some(minimal) };
    minimal.with_randao_reveal(spec, reveal).ok()
}

const LEADERS_ADDRESS: ExecutionAddress = ExecutionAddress::new([0xba; 20]);

/// Validator that belongs to no cluster here.
const UNKNOWN_VALIDATOR: ValidatorPubkey = ValidatorPubkey::new([0x99; 48]);
