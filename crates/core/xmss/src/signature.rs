//! A leanXMSS signature, and its verification.

use std::fmt;

use hearth_types::{SigningRoot, ValidatorSignature, XmssPubkey};

use crate::format::{
    CHAIN_END, CHAINS, DIGIT_SUM, Message, NODE_BYTES, Node, Parameter, SIGNATURE_BYTES,
    digits_input, duty_message, parameter_and_root,
};
use crate::hash::{Function, join};
use crate::tree::{Path, TreeHasher as _};

/// For each chain, the position that a signature opens.
pub(crate) type Digits = [u8; CHAINS];

/// Whether the first 20 bytes of these little-endian words are digits with the valid sum.
#[inline]
pub(crate) fn has_valid_sum([a, b, c]: &[u64; 3]) -> bool {
    // Adds neighboring digits, and then neighboring sums, within each byte. No byte exceeds 36.
    const DIGITS: u64 = 0x3333_3333_3333_3333;
    const PAIRS: u64 = 0x0f0f_0f0f_0f0f_0f0f;
    let by_byte = |word: u64| {
        let pairs = (word & DIGITS) + (word >> 2 & DIGITS);
        (pairs & PAIRS) + (pairs >> 4 & PAIRS)
    };
    let bytes = by_byte(*a) + by_byte(*b) + by_byte(c & 0xffff_ffff);
    // The product's top byte is the sum of all eight, which is at most 240.
    bytes.wrapping_mul(0x0101_0101_0101_0101) >> 56 == u64::from(DIGIT_SUM)
}

/// A node as little-endian words.
#[inline]
pub(crate) fn words(node: &Node) -> [u64; 3] {
    let padded: [u8; 24] = join([node, &[0; 4]]);
    std::array::from_fn(|at| u64::from_le_bytes(join([padded.split_at(8 * at).1.split_at(8).0])))
}

/// Reads a hash as digits of two bits, highest bits first. `None` unless their sum is valid.
pub(crate) fn digits(hash: &Node) -> Option<Digits> {
    if !has_valid_sum(&words(hash)) {
        return None;
    }

    let by_byte = hash.map(|byte| [6, 4, 2, 0].map(|shift| (byte >> shift) & 3));
    Some(join([by_byte.as_flattened()]))
}

/// The 2,264 bytes of a signature: its leaf, its randomizer, a value of each chain, and the leaf's
/// path. They may not be valid.
#[derive(Clone, Eq, PartialEq)]
pub struct XmssSignature(Box<[u8; SIGNATURE_BYTES]>);

impl XmssSignature {
    /// `None` if the length is wrong.
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        Some(Self(Box::new(bytes.try_into().ok()?)))
    }

    pub(crate) fn assemble(
        leaf: u32,
        randomizer: &Node,
        values: &[Node; CHAINS],
        path: &Path<NODE_BYTES>,
    ) -> Self {
        let leaf = leaf.to_be_bytes();
        Self(Box::new(join([&leaf, randomizer, values.as_flattened(), path.as_flattened()])))
    }

    pub fn as_bytes(&self) -> &[u8; SIGNATURE_BYTES] {
        &self.0
    }

    /// The one-time key that the signature opens.
    pub fn leaf(&self) -> u32 {
        let [a, b, c, d, ..] = *self.0;
        u32::from_be_bytes([a, b, c, d])
    }

    /// Whether `key` signed `message`. Any leaf is valid for any message.
    pub fn verify(&self, key: &XmssPubkey, message: &Message) -> bool {
        let (parameter, root) = parameter_and_root(key);
        self.implied_root(&parameter, key, message) == Some(root)
    }

    fn implied_root(
        &self,
        parameter: &Parameter,
        key: &XmssPubkey,
        message: &Message,
    ) -> Option<Node> {
        let leaf = self.leaf();
        let (nodes, _) = self.0.split_at(size_of_val(&leaf)).1.as_chunks();
        let (randomizer, nodes) = nodes.split_first()?;
        let (values, path) = nodes.split_first_chunk()?;
        let path: &Path<NODE_BYTES> = path.try_into().ok()?;

        let digits = digits(&Function::Keccak.hash(&digits_input(randomizer, key, message, leaf)))?;
        let ends = advance_to_ends(parameter, leaf, &digits, *values);
        let node = Function::Keccak.hash(&parameter.leaf_input(leaf, &ends));
        Some(parameter.climb(leaf, node, path))
    }

    /// The same signature with one bit of its path changed, which only a full verification notices.
    pub(crate) fn broken(&self) -> Self {
        let mut broken = self.clone();
        let [.., last] = &mut *broken.0;
        *last ^= 1;
        broken
    }
}

impl From<XmssSignature> for ValidatorSignature {
    fn from(signature: XmssSignature) -> Self {
        Self::Xmss(signature.0.into())
    }
}

/// Whether `key` signed the duty with this signing root. A BLS signature never counts.
pub fn verify_duty(key: &XmssPubkey, root: SigningRoot, signature: &ValidatorSignature) -> bool {
    let signature = XmssSignature::from_bytes(signature.as_bytes());
    signature.is_some_and(|signature| signature.verify(key, &duty_message(root)))
}

/// Advances each chain from the position in `digits` to its end.
fn advance_to_ends(
    parameter: &Parameter,
    leaf: u32,
    digits: &Digits,
    mut values: [Node; CHAINS],
) -> [Node; CHAINS] {
    let mut advanced = [[0; NODE_BYTES]; CHAINS];
    for position in 0..CHAIN_END {
        let is_behind = |digit: &u8| *digit <= position;
        let count = digits.iter().filter(|digit| is_behind(digit)).count();
        let (advanced, _) = advanced.split_at_mut(count);

        let mut behind = (0..).zip(&values).zip(digits).filter(|(_, digit)| is_behind(digit));
        Function::Keccak.hash_each(advanced, |_, _| {
            let ((chain, value), _) = behind.next().expect("they were counted");
            parameter.step_input(leaf, chain, position, value)
        });

        let behind = values.iter_mut().zip(digits).filter(|(_, digit)| is_behind(digit));
        for ((value, _), next) in behind.zip(advanced) {
            *value = *next;
        }
    }
    values
}

impl fmt::Debug for XmssSignature {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&hex::encode_prefixed(self.as_bytes()))
    }
}
