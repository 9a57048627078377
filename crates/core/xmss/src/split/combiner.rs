//! Turns the parts of round 2 into a signature. This needs the table, but no secret.
//!
//! Invariant: a signature is only returned after it has been verified.

use std::collections::BTreeMap;
use std::ops::Range;

use super::committee::OperatorSet;
use super::description::{Description, Signable};
use super::share::{combine, message_in, xor_nodes};
use super::signer::masked_addresses;
use super::table::{ROW_BYTES, Row, TableStream, chains, leaf_nodes};
use super::table_tree::{TableTree, TreeBuilder};
use super::{Parts, SplitError};
use crate::format::{CHAIN_END, CHAINS, Message, NODE_BYTES, Node, digits_input};
use crate::hash::Function;
use crate::signature::{XmssSignature, digits};
use crate::tree::Path;

/// Reads a split's table for a [`Combiner`], and keeps only the top of the tree above it.
pub struct CombinerLoader {
    description: Description,
    stream: TableStream,
    tree: TreeBuilder,
}

impl CombinerLoader {
    pub fn new(description: Description) -> Self {
        let tree = TreeBuilder::new(description.frame.clone());
        Self { stream: TableStream::new(description.leaves()), description, tree }
    }

    /// Takes the next piece of the table, of any size.
    pub fn update(&mut self, piece: &[u8]) -> Result<(), SplitError> {
        let parameter = self.description.frame.parameter();
        self.stream.update(piece, |first, rows| {
            self.tree.extend(&leaf_nodes(&parameter, first, rows));
        })
    }

    /// Checks the table's hash against the description, and its root against the public key.
    pub fn finish(self) -> Result<Combiner, SplitError> {
        self.stream.finish_as(&self.description)?;
        Ok(Combiner { tree: self.tree.finish()?, description: self.description })
    }
}

/// The public side of an accepted split.
pub struct Combiner {
    pub(super) description: Description,
    tree: TableTree,
}

/// Everything that a signature needs from the table.
pub struct TableLeaf {
    leaf: u32,
    message: Message,
    row: Box<Row>,
    path: Path<NODE_BYTES>,
}

impl Combiner {
    /// The bytes of the table that [`Self::read_leaf`] needs.
    pub fn rows_for(&self, signable: Signable) -> Result<Range<u64>, SplitError> {
        Ok(self.rows_around(self.description.assign(signable)?.0))
    }

    pub(super) fn rows_around(&self, leaf: u32) -> Range<u64> {
        let offset = |leaf| u64::from(leaf - self.description.leaves().first()) * ROW_BYTES as u64;
        let (first, last) = self.tree.frame.group_of(leaf);
        offset(first)..offset(last) + ROW_BYTES as u64
    }

    pub fn read_leaf(&self, signable: Signable, rows: &[u8]) -> Result<TableLeaf, SplitError> {
        let (leaf, message) = self.description.assign(signable)?;
        self.leaf_in(leaf, message, rows).ok_or(SplitError::Table)
    }

    pub(super) fn leaf_in(&self, leaf: u32, message: Message, rows: &[u8]) -> Option<TableLeaf> {
        let (first, last) = self.tree.frame.group_of(leaf);
        let rows = rows.as_chunks().0.get(..=(last - first) as usize)?;
        let row = Box::new(*rows.get((leaf - first) as usize)?);
        let path = self.tree.path(leaf, leaf_nodes(&self.tree.frame.parameter(), first, rows))?;
        Some(TableLeaf { leaf, message, row, path })
    }

    /// Returns the signature of the first quorum whose parts are valid. Every quorum gives the same
    /// one. `randomizer` is from this operator's own round 2.
    pub fn combine(
        &self,
        leaf: &TableLeaf,
        randomizer: &[u8; 20],
        parts: &Parts,
    ) -> Result<XmssSignature, SplitError> {
        let mut quorums = self.description.committee.quorums();
        quorums
            .find_map(|quorum| self.signature(quorum, leaf, randomizer, parts))
            .ok_or(SplitError::NoQuorum)
    }

    /// Like [`Self::combine`], for results of [`into_message`](super::SecondRound::into_message).
    pub fn combine_messages(
        &self,
        leaf: &TableLeaf,
        messages: &Parts,
    ) -> Result<XmssSignature, SplitError> {
        let mut by_randomizer = BTreeMap::<&Node, Parts>::new();
        for (operator, message) in messages {
            if let Some((randomizer, parts)) = message.split_first_chunk() {
                by_randomizer.entry(randomizer).or_default().insert(*operator, parts.to_vec());
            }
        }

        by_randomizer
            .iter()
            .find_map(|(randomizer, parts)| self.combine(leaf, randomizer, parts).ok())
            .ok_or(SplitError::NoQuorum)
    }

    /// Whether **every** quorum's parts give the signature. A split is ready once the trial's do.
    pub fn every_quorum_signs(
        &self,
        leaf: &TableLeaf,
        randomizer: &[u8; 20],
        parts: &Parts,
    ) -> bool {
        let mut quorums = self.description.committee.quorums();
        quorums.all(|quorum| self.signature(quorum, leaf, randomizer, parts).is_some())
    }

    pub(super) fn signature(
        &self,
        quorum: OperatorSet,
        TableLeaf { leaf, message, row, path }: &TableLeaf,
        randomizer: &Node,
        parts: &Parts,
    ) -> Option<XmssSignature> {
        let key = self.description.record().key;
        let digits =
            digits(&Function::Keccak.hash(&digits_input(randomizer, &key, message, *leaf)))?;
        let count = masked_addresses(*leaf, &digits).len();
        let masks =
            combine(self.description.committee, quorum, count, |member| message_in(parts, member))?;

        let mut masks = masks.chunks(1);
        let mut values = [[0; NODE_BYTES]; CHAINS];
        for ((value, columns), digit) in values.iter_mut().zip(chains(row)).zip(digits) {
            *value = *columns.get(usize::from(digit))?;
            if digit < CHAIN_END {
                xor_nodes(std::slice::from_mut(value), masks.next()?);
            }
        }

        let signature = XmssSignature::assemble(*leaf, randomizer, &values, path);
        if signature.verify(&key, message) { Some(signature) } else { None }
    }
}
