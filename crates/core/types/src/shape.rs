//! Reads and hashes SSZ values whose structure is described by a [`Shape`] table. Supporting
//! another fork takes new tables, but no new code.
//!
//! The bytes come from beacon nodes and peers. They are read in place, and each list, offset and
//! length is checked before use. Only hashes are copied.
//!
//! Source: consensus-specs, ssz/simple-serialize.md, "Serialization" and "Merkleization".

use std::ops::Range;

use thiserror::Error;
use tree_hash::{Hash256, merkle_root, mix_in_length};

use crate::{Preset, Root};

const OFFSET_BYTES: usize = 4;
const CHUNK_BYTES: u64 = 32;

/// SSZ structure of a value.
#[derive(Debug)]
pub enum Shape {
    /// Unsigned integer of this many bytes.
    Number(usize),
    /// Exactly this many bytes.
    Bytes(usize),
    /// At most this many bytes.
    ByteList(u64),
    /// Exactly this many bits.
    Bits(Size),
    /// At most this many bits.
    BitList(Size),
    /// Exactly this many values of one shape, each of a fixed length.
    Vector(&'static Shape, usize),
    /// At most this many values of one shape.
    List(&'static Shape, Size),
    /// Fields of different shapes, each with its name.
    Container(&'static [(&'static str, &'static Shape)]),
    /// Wraps a bitlist, byte list, list or container that uses progressive merkleization (EIP-7916
    /// and EIP-7495), in which each value keeps its place in the tree as more are added. The inner
    /// shape's limit is still enforced, but doesn't affect the hash.
    Progressive(&'static Shape),
    /// A field that a fork has removed from a progressive container. It has no bytes, but keeps its
    /// place in the tree.
    Gap,
}

/// Length that is the same on all chains, or that depends on the chain's preset.
#[derive(Clone, Copy, Debug)]
pub enum Size {
    /// Same on all chains.
    Is(u64),
    /// Depends on the preset.
    Of(fn(&Preset) -> u64),
}

/// The error for bytes that don't have the expected shape. It never includes the bytes themselves.
#[derive(Clone, Copy, Debug, Error, Eq, PartialEq)]
#[error("{what} isn't encoded correctly")]
pub struct ShapeError {
    /// The name of the innermost field that is malformed.
    pub what: &'static str,
}

/// A field or list item of an encoded value: a slice of its bytes, together with their shape.
#[derive(Clone, Copy, Debug)]
pub struct Part<'a> {
    shape: &'static Shape,
    bytes: &'a [u8],
}

impl Size {
    fn get(self, preset: &Preset) -> u64 {
        match self {
            Self::Is(size) => size,
            Self::Of(size) => size(preset),
        }
    }
}

impl Shape {
    /// Hash-tree-root of a value of this shape.
    ///
    /// Errors: [`ShapeError`] if the bytes are not of this shape.
    pub fn root(&'static self, preset: &Preset, bytes: &[u8]) -> Result<Root, ShapeError> {
        Ok(Root::new(self.hash(preset, bytes, "the value")?.0))
    }

    /// Finds the field called `name` in an encoded container.
    ///
    /// Errors: [`ShapeError`] if there is no such field or the bytes are not of this shape.
    pub fn part<'a>(
        &'static self,
        preset: &Preset,
        bytes: &'a [u8],
        name: &'static str,
    ) -> Result<Part<'a>, ShapeError> {
        let refused = ShapeError { what: name };
        let (Self::Container(fields) | Self::Progressive(Self::Container(fields))) = self else {
            return Err(refused);
        };

        let position = fields.iter().position(|(field, _)| *field == name).ok_or(refused)?;
        let parts = split(fields, preset, bytes, name)?;
        parts.into_iter().nth(position).ok_or(refused)
    }

    /// Encodes a container again, with `value` in place of the field at the end of `path`.
    ///
    /// Errors: as [`Self::part`]. `value` isn't checked.
    pub(crate) fn with_field(
        &'static self,
        preset: &Preset,
        bytes: &[u8],
        path: &[&'static str],
        value: &[u8],
    ) -> Result<Vec<u8>, ShapeError> {
        let Some((wanted, inner_path)) = path.split_first() else { return Ok(value.to_vec()) };
        let replaced = self.part(preset, bytes, wanted)?;
        let mut replacement =
            replaced.shape.with_field(preset, replaced.bytes, inner_path, value)?;

        let mut parts = Vec::new();
        for (name, shape) in self.fields() {
            let field = if name == wanted {
                std::mem::take(&mut replacement)
            } else {
                self.part(preset, bytes, name)?.bytes.to_vec()
            };
            parts.push((*shape, field));
        }
        Ok(join(preset, &parts))
    }

    /// The names and shapes of a container's fields. Empty for all other shapes.
    pub(crate) const fn fields(&self) -> &'static [(&'static str, &'static Self)] {
        match self {
            Self::Container(fields) | Self::Progressive(Self::Container(fields)) => fields,
            _ => &[],
        }
    }

    /// Encodes the smallest value of this shape, in which all numbers are zero and all lists are
    /// empty.
    pub fn minimal_bytes(&'static self, preset: &Preset) -> Vec<u8> {
        match self {
            Self::Number(length) | Self::Bytes(length) => vec![0; *length],
            Self::ByteList(_) | Self::List(..) | Self::Gap => Vec::new(),
            Self::Bits(size) => vec![0; bytes_for_bits(size.get(preset))],
            // An empty bitlist still has the bit that marks its end.
            Self::BitList(_) => vec![1],
            Self::Vector(inner, count) => inner.minimal_bytes(preset).repeat(*count),
            Self::Progressive(inner) => inner.minimal_bytes(preset),
            Self::Container(fields) => {
                let parts: Vec<_> =
                    fields.iter().map(|(_, shape)| (*shape, shape.minimal_bytes(preset))).collect();
                join(preset, &parts)
            }
        }
    }

    /// The encoded length in bytes, or `None` for a variable-length shape.
    fn fixed_length(&self, preset: &Preset) -> Option<usize> {
        match self {
            Self::Number(length) | Self::Bytes(length) => Some(*length),
            Self::Gap => Some(0),
            Self::Bits(size) => Some(bytes_for_bits(size.get(preset))),
            Self::Vector(inner, count) => Some(inner.fixed_length(preset)? * count),
            Self::ByteList(_) | Self::BitList(_) | Self::List(..) => None,
            Self::Progressive(inner) => inner.fixed_length(preset),
            Self::Container(fields) => {
                fields.iter().map(|(_, shape)| shape.fixed_length(preset)).sum()
            }
        }
    }

    /// Validates `bytes` and computes their hash-tree-root. `what` names the value in errors.
    fn hash(
        &'static self,
        preset: &Preset,
        bytes: &[u8],
        what: &'static str,
    ) -> Result<Hash256, ShapeError> {
        let Self::Progressive(inner) = self else {
            return self.merkleize(preset, bytes, what, merkle_root);
        };

        // A progressive tree grows with its content, so it ignores the maximum number of leaves.
        let root =
            inner.merkleize(preset, bytes, what, |leaves, _| merkleize_progressive(leaves))?;
        Ok(match inner {
            Self::Container(fields) => hash_pair(&root, &active_fields(fields)),
            _ => root,
        })
    }

    /// Does the work of [`Self::hash`] for a shape that isn't wrapped in `Progressive`. `tree`
    /// computes the Merkle root of a list or container, from its leaves and their maximum number.
    fn merkleize(
        &'static self,
        preset: &Preset,
        bytes: &[u8],
        what: &'static str,
        tree: fn(&[u8], usize) -> Hash256,
    ) -> Result<Hash256, ShapeError> {
        let refused = ShapeError { what };
        if self.fixed_length(preset).is_some_and(|length| length != bytes.len()) {
            return Err(refused);
        }

        Ok(match self {
            Self::Number(_) | Self::Bytes(_) => merkle_root(bytes, 0),
            Self::Gap => Hash256::ZERO,
            Self::ByteList(most) => {
                let length = bytes.len();
                if length as u64 > *most {
                    return Err(refused);
                }
                mix_in_length(&tree(bytes, chunks(*most)), length)
            }
            Self::Bits(size) => {
                let size = size.get(preset);
                // Bits after the last one have no meaning and must be zero.
                let has_spare_bits =
                    bytes.last().is_some_and(|last| size % 8 != 0 && last >> (size % 8) != 0);
                if has_spare_bits {
                    return Err(refused);
                }
                merkle_root(bytes, chunks(size.div_ceil(8)))
            }
            Self::BitList(most) => {
                let most = most.get(preset);
                let (length, bits) = without_end_mark(bytes).ok_or(refused)?;
                if length as u64 > most {
                    return Err(refused);
                }
                mix_in_length(&tree(&bits, chunks(most.div_ceil(8))), length)
            }
            Self::Vector(inner, count) => {
                let length = inner.fixed_length(preset).ok_or(refused)?;
                let parts = bytes
                    .chunks_exact(length.max(1))
                    .map(|part| Part { shape: inner, bytes: part });
                let leaves = leaves(inner, preset, bytes, parts, what)?;
                merkle_root(&leaves, max_leaves(inner, *count as u64))
            }
            Self::List(inner, most) => {
                let most = most.get(preset);
                let parts = items(inner, most, preset, bytes).ok_or(refused)?;
                let count = parts.len();
                let leaves = leaves(inner, preset, bytes, parts.into_iter(), what)?;
                mix_in_length(&tree(&leaves, max_leaves(inner, most)), count)
            }
            Self::Container(fields) => {
                let parts = split(fields, preset, bytes, what)?;
                let mut roots = Vec::with_capacity(fields.len() * 32);
                for ((name, _), part) in fields.iter().zip(parts) {
                    roots.extend_from_slice(part.shape.hash(preset, part.bytes, name)?.as_slice());
                }
                tree(&roots, fields.len())
            }
            // `hash` has already removed one `Progressive`, and nesting them directly isn't valid.
            Self::Progressive(_) => return Err(refused),
        })
    }
}

impl<'a> Part<'a> {
    /// A whole value. Its bytes are checked when they're used.
    pub(crate) const fn new(shape: &'static Shape, bytes: &'a [u8]) -> Self {
        Self { shape, bytes }
    }

    /// The bytes of the part.
    pub const fn bytes(self) -> &'a [u8] {
        self.bytes
    }

    /// Field of this part.
    ///
    /// Errors: as [`Shape::part`].
    pub fn part(self, preset: &Preset, name: &'static str) -> Result<Self, ShapeError> {
        self.shape.part(preset, self.bytes, name)
    }

    /// Splits this list into its items.
    ///
    /// Errors: the part isn't a list, or its bytes don't fit the list's shape or limit.
    pub fn items(self, preset: &Preset) -> Result<Vec<Self>, ShapeError> {
        let refused = ShapeError { what: "a list" };
        let (Shape::List(inner, most) | Shape::Progressive(Shape::List(inner, most))) = self.shape
        else {
            return Err(refused);
        };
        items(inner, most.get(preset), preset, self.bytes).ok_or(refused)
    }

    /// Its hash-tree-root.
    ///
    /// Errors: as [`Shape::root`].
    pub fn root(self, preset: &Preset) -> Result<Root, ShapeError> {
        self.shape.root(preset, self.bytes)
    }

    /// Its bytes as an array.
    ///
    /// Errors: the length differs.
    pub fn array<const N: usize>(self) -> Result<[u8; N], ShapeError> {
        self.bytes.try_into().map_err(|_| ShapeError { what: "a field of a fixed length" })
    }

    /// Reads the part as a `u64`.
    ///
    /// Errors: the part isn't 8 bytes long.
    pub fn number(self) -> Result<u64, ShapeError> {
        self.array().map(u64::from_le_bytes)
    }
}

/// Encodes a container from its encoded fields. Fixed-length fields go in the head. Variable-length
/// ones go in the tail, with their offsets in the head.
pub(crate) fn join(preset: &Preset, parts: &[(&'static Shape, Vec<u8>)]) -> Vec<u8> {
    let fixed = |(shape, bytes): &(&'static Shape, Vec<u8>)| {
        shape.fixed_length(preset).map(|_| bytes.len())
    };

    let mut end: usize = parts.iter().map(|part| fixed(part).unwrap_or(OFFSET_BYTES)).sum();
    let mut head = Vec::new();
    let mut tail = Vec::new();
    for part in parts {
        if fixed(part).is_some() {
            head.extend_from_slice(&part.1);
        } else {
            head.extend_from_slice(&u32::try_from(end).unwrap_or(u32::MAX).to_le_bytes());
            end += part.1.len();
            tail.extend_from_slice(&part.1);
        }
    }
    head.extend(tail);
    head
}

/// Splits a container into its fields. Only the canonical encoding is accepted: the first offset
/// must point to the end of the fixed part, and offsets must not decrease.
fn split<'a>(
    fields: &'static [(&'static str, &'static Shape)],
    preset: &Preset,
    bytes: &'a [u8],
    what: &'static str,
) -> Result<Vec<Part<'a>>, ShapeError> {
    let refused = ShapeError { what };

    // Walk the fixed part, which holds each fixed-length field and an offset for each other field.
    let mut at = 0;
    let mut places = Vec::with_capacity(fields.len());
    let mut offsets = Vec::new();
    for (_, shape) in fields {
        let length = shape.fixed_length(preset);
        let place = at..at + length.unwrap_or(OFFSET_BYTES);
        at = place.end;
        if length.is_none() {
            offsets.push(offset(bytes, place.start).ok_or(refused)?);
            places.push(None);
        } else {
            places.push(Some(place));
        }
    }

    let fixed_part_fits =
        if offsets.is_empty() { bytes.len() == at } else { offsets.first() == Some(&at) };
    if !fixed_part_fits {
        return Err(refused);
    }

    // A fixed-length field has its place already. Each other field takes the next range.
    let mut ranges = ranges_between(&offsets, bytes.len()).ok_or(refused)?.into_iter();
    let mut parts = Vec::with_capacity(fields.len());
    for ((_, shape), place) in fields.iter().zip(places) {
        let place = place.or_else(|| ranges.next()).ok_or(refused)?;
        parts.push(Part { shape, bytes: bytes.get(place).ok_or(refused)? });
    }
    Ok(parts)
}

/// Splits a list into its items. Returns `None` if it's malformed or has more than `most` items.
/// The count is checked before anything is allocated.
fn items<'a>(
    shape: &'static Shape,
    most: u64,
    preset: &Preset,
    bytes: &'a [u8],
) -> Option<Vec<Part<'a>>> {
    let count = match shape.fixed_length(preset) {
        Some(length) => bytes.len() / length.max(1),
        None => offset(bytes, 0).unwrap_or(0) / OFFSET_BYTES,
    };
    if count as u64 > most {
        return None;
    }

    let part = |bytes| Part { shape, bytes };
    if let Some(length) = shape.fixed_length(preset) {
        let parts = bytes.chunks_exact(length.max(1));
        if !parts.remainder().is_empty() {
            return None;
        }
        return Some(parts.map(part).collect());
    }

    // Values of variable length start with their offsets, so the first offset ends that table.
    if bytes.is_empty() {
        return Some(Vec::new());
    }
    let first = offset(bytes, 0)?;
    if first == 0 || first % OFFSET_BYTES != 0 || first > bytes.len() {
        return None;
    }
    let offsets: Vec<usize> =
        (0..first).step_by(OFFSET_BYTES).map(|at| offset(bytes, at)).collect::<Option<_>>()?;
    ranges_between(&offsets, bytes.len())?
        .into_iter()
        .map(|range| bytes.get(range).map(part))
        .collect()
}

/// The ranges from each offset to the next, and from the last one to `end`. Returns `None` if any
/// would run backwards.
fn ranges_between(offsets: &[usize], end: usize) -> Option<Vec<Range<usize>>> {
    let ends = offsets.iter().skip(1).copied().chain([end]);
    let mut ranges = Vec::new();
    for (&start, end) in offsets.iter().zip(ends) {
        if start > end {
            return None;
        }
        ranges.push(start..end);
    }
    Some(ranges)
}

/// Reads the 4-byte SSZ offset at position `at`.
fn offset(bytes: &[u8], at: usize) -> Option<usize> {
    let (offset, _) = bytes.get(at..)?.split_first_chunk()?;
    usize::try_from(u32::from_le_bytes(*offset)).ok()
}

/// Computes the Merkle leaves of a list or vector. Numbers are packed together as they are, and any
/// other item contributes its root.
fn leaves<'a>(
    shape: &'static Shape,
    preset: &Preset,
    bytes: &[u8],
    parts: impl Iterator<Item = Part<'a>>,
    what: &'static str,
) -> Result<Vec<u8>, ShapeError> {
    if matches!(shape, Shape::Number(_)) {
        return Ok(bytes.to_vec());
    }
    let mut roots = Vec::new();
    for part in parts {
        roots.extend_from_slice(part.shape.hash(preset, part.bytes, what)?.as_slice());
    }
    Ok(roots)
}

/// Splits the leaves into subtrees of 1, 4, 16, … leaves, and hashes each subtree together with the
/// hash of all later ones.
///
/// Source: consensus-specs, ssz/simple-serialize.md, `merkleize_progressive`.
fn merkleize_progressive(mut leaves: &[u8]) -> Hash256 {
    let mut trees = Vec::new();
    let mut max_leaves = 1_usize;
    while !leaves.is_empty() {
        let (subtree_leaves, rest) =
            leaves.split_at(leaves.len().min(max_leaves.saturating_mul(CHUNK_BYTES as usize)));
        trees.push(merkle_root(subtree_leaves, max_leaves));
        leaves = rest;
        max_leaves = max_leaves.saturating_mul(4);
    }
    trees.iter().rev().fold(Hash256::ZERO, |rest, tree| hash_pair(tree, &rest))
}

fn hash_pair(left: &Hash256, right: &Hash256) -> Hash256 {
    merkle_root(&[left.as_slice(), right.as_slice()].concat(), 2)
}

/// The `active_fields` bitvector of EIP-7495, with a bit for each field that isn't a gap.
fn active_fields(fields: &[(&str, &Shape)]) -> Hash256 {
    let mut bits = [0; CHUNK_BYTES as usize];
    for (position, (_, shape)) in fields.iter().enumerate() {
        if !matches!(shape, Shape::Gap)
            && let Some(byte) = bits.get_mut(position / 8)
        {
            *byte |= 1 << (position % 8);
        }
    }
    Hash256::from(bits)
}

/// The number of leaves that `count` items of this shape take up.
fn max_leaves(shape: &Shape, count: u64) -> usize {
    match shape {
        Shape::Number(length) => chunks(count.saturating_mul(*length as u64)),
        _ => usize::try_from(count).unwrap_or(usize::MAX),
    }
}

/// The number of 32-byte chunks that this many bytes take up.
fn chunks(bytes: u64) -> usize {
    usize::try_from(bytes.div_ceil(CHUNK_BYTES)).unwrap_or(usize::MAX)
}

fn bytes_for_bits(bits: u64) -> usize {
    usize::try_from(bits.div_ceil(8)).unwrap_or(usize::MAX)
}

/// Removes the set bit that marks the end of an SSZ bitlist. Returns the list's length in bits and
/// its bytes without the mark, or `None` if the mark is missing.
fn without_end_mark(bytes: &[u8]) -> Option<(usize, Vec<u8>)> {
    let (last, before) = bytes.split_last()?;
    let mark = last.checked_ilog2()?;
    let mut bits = before.to_vec();
    if mark > 0 {
        bits.push(last & !(1 << mark));
    }
    Some((before.len() * 8 + mark as usize, bits))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn list_is_split_and_hashed_only_up_to_its_limit() {
        static FIXED: Shape = Shape::List(&Shape::Bytes(OFFSET_BYTES), Size::Is(3));
        static VARIABLE: Shape = Shape::List(&Shape::ByteList(1), Size::Is(3));
        for shape in [&FIXED, &VARIABLE] {
            for count in 0..6 {
                let bytes =
                    u32::try_from(count * OFFSET_BYTES).unwrap().to_le_bytes().repeat(count);
                let list = Part { shape, bytes: &bytes };
                let split = list.items(&Preset::MAINNET).ok().map(|items| items.len());
                assert_eq!(split, (count <= 3).then_some(count), "{shape:?}");
                assert_eq!(list.root(&Preset::MAINNET).is_ok(), count <= 3, "{count} in {shape:?}");
            }
        }
    }
}
