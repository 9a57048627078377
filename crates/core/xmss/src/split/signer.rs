//! Both signing rounds, for the process that holds a share.
//!
//! Invariant: the digits that round 2 opens depend only on the message, and on values that the
//! share's own hash fixes: the public key, the leaf's schedule, and the leaf's commitment. Any
//! other source would let a caller open one leaf at two sets of digits with the same message.

use hearth_types::Slot;
use serde::{Deserialize, Serialize};

use super::description::{Description, Signable, sha256};
use super::share::{XmssShare, combine, message_in};
use super::table::{TableStream, commitment};
use super::{Parts, SplitError};
use crate::cache::{CacheError, VrfTree};
use crate::format::{Address, CHAIN_END, Message, Node, Purpose, address, parameter_and_root};
use crate::hash::Function;
use crate::randomizer::search;
use crate::secrets::VrfSeed;
use crate::signature::Digits;

/// Hashes a split's table as it streams past, and keeps only its commitments.
pub struct CommitmentReader {
    stream: TableStream,
    commitments: Vec<u8>,
}

impl CommitmentReader {
    pub fn new(description: &Description) -> Self {
        Self { stream: TableStream::new(description.leaves()), commitments: Vec::new() }
    }

    /// Takes the next piece of the table, of any size.
    pub fn update(&mut self, piece: &[u8]) -> Result<(), SplitError> {
        self.stream
            .update(piece, |_, rows| self.commitments.extend(rows.iter().flat_map(commitment)))
    }

    /// Checks the table's hash against the description.
    pub fn finish(self, description: &Description) -> Result<Vec<u8>, SplitError> {
        self.stream.finish_as(description)?;
        Ok(self.commitments)
    }
}

/// An operator's share of a split.
///
/// It repeats its parts for the same request. **It doesn't know which messages it has signed:**
/// before either round, the caller must store the result of [`Description::assign`], and refuse any
/// other message at that leaf.
pub struct SplitSigner {
    pub(super) share: XmssShare,
    description: Description,
    /// One for each leaf, once the table has been read.
    commitments: Option<Vec<Node>>,
}

/// An operator's result of round 2.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct SecondRound {
    /// For this operator's own [`Combiner`](super::Combiner).
    pub randomizer: [u8; 20],
    /// For all operators. Send them even if the signature is already complete elsewhere.
    pub parts: Vec<u8>,
}

impl SecondRound {
    /// The message for the other operators. With the randomizer in front, even an operator whose
    /// signer sits out can complete the signature.
    pub fn into_message(self) -> Vec<u8> {
        [&self.randomizer[..], &self.parts].concat()
    }
}

impl SplitSigner {
    /// Checks that the share and the description name each other.
    pub fn new(share: XmssShare, description: Description) -> Result<Self, SplitError> {
        if share.description_sha256 != description.sha256
            || share.committee != description.committee
            || description.fields.seeds_sha256.get(share.operator.position())
                != Some(&share.seeds_sha256())
        {
            return Err(SplitError::OtherSplit);
        }
        Ok(Self { share, description, commitments: None })
    }

    /// Takes the result of a [`CommitmentReader`], if the description names it.
    pub fn set_commitments(&mut self, commitments: &[u8]) -> Result<(), SplitError> {
        if sha256(commitments) != self.description.fields.commitments_sha256 {
            return Err(SplitError::Table);
        }
        self.commitments = Some(commitments.as_chunks().0.to_vec());
        Ok(())
    }

    /// Round 2 needs them.
    pub const fn has_commitments(&self) -> bool {
        self.commitments.is_some()
    }

    pub const fn share(&self) -> &XmssShare {
        &self.share
    }

    pub const fn description(&self) -> &Description {
        &self.description
    }

    /// Loads the validator's VRF tree from the cache that the description names, and checks that
    /// the share's seed leads to its root.
    pub fn vrf_tree(&self, cache: Option<&[u8]>) -> Result<VrfTree, SplitError> {
        let fields = &self.description.fields;
        if cache.map(sha256) != fields.vrf_cache_sha256 {
            return Err(CacheError::Mismatch.into());
        }

        let seed = VrfSeed::new(&self.share.vrf_seed, fields.vrf_log_lifetime);
        let tree =
            VrfTree::load(seed.ok_or(SplitError::Description)?, fields.record.vrf_root, cache)?;
        tree.prove(Slot::new(0))?;
        Ok(tree)
    }

    /// Returns this operator's parts of the leaf's randomness, for all operators.
    pub fn round_1(&self, signable: Signable) -> Result<Vec<u8>, SplitError> {
        let (leaf, message) = self.description.assign(signable)?;
        Ok(self.randomness_parts(leaf, &message))
    }

    /// Combines the `others`' messages of round 1, searches for the randomizer, and opens the
    /// chains. With [`SplitError::NoQuorum`], send nothing, and call it again when more arrive.
    pub fn round_2(&self, signable: Signable, others: &Parts) -> Result<SecondRound, SplitError> {
        let (leaf, message) = self.description.assign(signable)?;
        self.open(leaf, &message, others)
    }

    pub(super) fn randomness_parts(&self, leaf: u32, message: &Message) -> Vec<u8> {
        self.share.parts(&[address(Purpose::LeafRandomness, leaf, 0, 0)], message)
    }

    pub(super) fn open(
        &self,
        leaf: u32,
        message: &Message,
        others: &Parts,
    ) -> Result<SecondRound, SplitError> {
        let key = self.description.record().key;
        let (parameter, _) = parameter_and_root(&key);
        let randomness = self.randomness(leaf, message, others).ok_or(SplitError::NoQuorum)?;

        let start = Function::Keccak.hash(&parameter.start_input(leaf, &randomness, message));
        let (randomizer, digits) =
            search(&start, &key, message, leaf).ok_or(SplitError::NoRandomizer)?;
        let parts = self.share.parts(&masked_addresses(leaf, &digits), message);
        Ok(SecondRound { randomizer, parts })
    }

    /// Finds the leaf's randomness in a quorum that this operator is in, with its own part for its
    /// own message. Otherwise an operator that had recorded another message could take it from the
    /// others' quorum, and send parts of a second signature.
    pub(super) fn randomness(&self, leaf: u32, message: &Message, others: &Parts) -> Option<Node> {
        let XmssShare { committee, operator, .. } = self.share;
        let (parameter, _) = parameter_and_root(&self.description.record().key);
        let position = leaf.checked_sub(self.description.leaves().first())?;
        let commitment = self.commitments.as_ref()?.get(position as usize)?;

        let own = self.randomness_parts(leaf, message);
        let message_of = |member| {
            if member == operator { Some(own.as_slice()) } else { message_in(others, member) }
        };
        committee
            .quorums_of(operator)
            .filter_map(|quorum| combine(committee, quorum, 1, message_of)?.first().copied())
            .find(|value| {
                Function::Keccak.hash(&parameter.commitment_input(leaf, value)) == *commitment
            })
    }
}

/// The address of the mask over each value that these digits open. A chain's end has none.
pub(super) fn masked_addresses(leaf: u32, digits: &Digits) -> Vec<Address> {
    let masked = (0..).zip(digits).filter(|(_, digit)| **digit < CHAIN_END);
    masked
        .map(|(chain, digit)| address(Purpose::ColumnMask, leaf, chain, (*digit).into()))
        .collect()
}
