//! Encoding of the contract's calls, results and events.
//!
//! Values are words of 32 bytes. A value of variable length has its offset in its place, and its content after
//! all words.
//!
//! Source: Solidity contract ABI specification.

use hearth_crypto::k1::keccak256;
use hearth_types::ExecutionAddress;

const WORD_BYTES: usize = 32;

/// Value of fixed length.
pub(crate) type Word = [u8; WORD_BYTES];

/// Fields of a cluster in signatures.
const CLUSTER: &str = "(uint32,uint64,uint64,bool,uint256)";

/// Hash of a function, an event or an error, which identifies it. The type `cluster` stands for its fields.
pub(crate) fn hash(signature: &str) -> Word {
    keccak256(signature.replace("cluster", CLUSTER).as_bytes())
}

/// First bytes of the hash, which identify a function or an error.
pub(crate) fn selector(signature: &str) -> [u8; 4] {
    let [a, b, c, d, ..] = hash(signature);
    [a, b, c, d]
}

/// Encoded values. Positions outside of them and numbers that do not fit are `None`.
#[derive(Clone, Copy)]
pub(crate) struct Encoded<'a>(pub(crate) &'a [u8]);

impl<'a> Encoded<'a> {
    /// Word at this position.
    pub(crate) fn word(self, at: usize) -> Option<&'a Word> {
        self.0.as_chunks::<WORD_BYTES>().0.get(at)
    }

    /// Number at this position.
    pub(crate) fn number(self, at: usize) -> Option<u64> {
        number(self.word(at)?)
    }

    /// Amount at this position. No real one needs more than 128 bits.
    pub(crate) fn amount(self, at: usize) -> Option<u128> {
        let (zeros, last) = self.word(at)?.split_last_chunk::<16>()?;
        zeros.iter().all(|byte| *byte == 0).then(|| u128::from_be_bytes(*last))
    }

    /// Truth value at this position.
    pub(crate) fn flag(self, at: usize) -> Option<bool> {
        match self.number(at)? {
            0 => Some(false),
            1 => Some(true),
            _ => None,
        }
    }

    /// Bytes of variable length whose offset is at this position.
    pub(crate) fn bytes(self, at: usize) -> Option<&'a [u8]> {
        let (length, content) = self.variable(at)?;
        content.get(..length)
    }

    /// List of numbers whose offset is at this position.
    pub(crate) fn numbers(self, at: usize) -> Option<Vec<u64>> {
        let (count, content) = self.variable(at)?;
        content.as_chunks::<WORD_BYTES>().0.get(..count)?.iter().map(number).collect()
    }

    /// Text whose offset is at this position.
    pub(crate) fn text(self, at: usize) -> Option<&'a str> {
        std::str::from_utf8(self.bytes(at)?).ok()
    }

    /// Stated length of a value, and all bytes from its content on.
    fn variable(self, at: usize) -> Option<(usize, &'a [u8])> {
        let offset = usize::try_from(self.number(at)?).ok()?;
        let (length, content) = self.0.get(offset..)?.split_first_chunk::<WORD_BYTES>()?;
        Some((usize::try_from(number(length)?).ok()?, content))
    }
}

/// Number in a word.
pub(crate) fn number(word: &Word) -> Option<u64> {
    let (zeros, last) = word.split_last_chunk::<8>()?;
    zeros.iter().all(|byte| *byte == 0).then(|| u64::from_be_bytes(*last))
}

/// Address in a word.
pub(crate) fn address(word: &Word) -> Option<ExecutionAddress> {
    let (zeros, last) = word.split_last_chunk::<20>()?;
    zeros.iter().all(|byte| *byte == 0).then(|| ExecutionAddress::new(*last))
}

/// Value to encode.
pub(crate) enum Value {
    /// Word in its place.
    Fixed(Word),
    /// Length and content.
    Variable(Vec<u8>),
}

impl Value {
    /// Number or amount.
    pub(crate) fn amount(amount: u128) -> Self {
        Self::Fixed(word(&amount.to_be_bytes()))
    }

    /// Truth value.
    pub(crate) fn flag(flag: bool) -> Self {
        Self::amount(flag.into())
    }

    /// Account or contract.
    pub(crate) fn address(address: &ExecutionAddress) -> Self {
        Self::Fixed(word(address.as_bytes()))
    }

    /// Bytes of variable length.
    pub(crate) fn bytes(bytes: &[u8]) -> Self {
        let padding = bytes.len().next_multiple_of(WORD_BYTES) - bytes.len();
        Self::Variable([&length(bytes.len())[..], bytes, &vec![0; padding]].concat())
    }

    /// List of numbers.
    pub(crate) fn numbers(numbers: impl ExactSizeIterator<Item = u64>) -> Self {
        let mut list = length(numbers.len()).to_vec();
        numbers.for_each(|number| list.extend_from_slice(&word(&number.to_be_bytes())));
        Self::Variable(list)
    }

    /// List of accounts.
    pub(crate) fn addresses(addresses: &[ExecutionAddress]) -> Self {
        let words = addresses.iter().flat_map(|address| word(address.as_bytes()));
        Self::Variable(length(addresses.len()).into_iter().chain(words).collect())
    }

    /// List of bytes of variable length.
    pub(crate) fn list<'a>(items: impl Iterator<Item = &'a [u8]>) -> Self {
        let items: Vec<_> = items.map(Self::bytes).collect();
        Self::Variable([&length(items.len())[..], &encode(&items)].concat())
    }
}

/// Encodes values in their order.
pub(crate) fn encode(values: &[Value]) -> Vec<u8> {
    let mut words = Vec::new();
    let mut contents = Vec::new();
    for value in values {
        match value {
            Value::Fixed(word) => words.extend_from_slice(word),
            Value::Variable(content) => {
                words.extend_from_slice(&length(values.len() * WORD_BYTES + contents.len()));
                contents.extend_from_slice(content);
            }
        }
    }
    words.append(&mut contents);
    words
}

fn length(length: usize) -> Word {
    word(&length.to_be_bytes())
}

/// Word that ends with these bytes.
pub(crate) fn word(bytes: &[u8]) -> Word {
    let mut word = [0; WORD_BYTES];
    word.iter_mut().rev().zip(bytes.iter().rev()).for_each(|(to, from)| *to = *from);
    word
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Source: examples of the specification, without the types that this module lacks.
    #[test]
    fn values_have_the_encoding_of_the_specification() {
        let word = |last: &str| format!("{last:0>64}");
        let numbers = Value::numbers([0x456, 0x789].into_iter());
        let encoded = encode(&[Value::amount(0x123), numbers, Value::bytes(b"Hello, world!")]);
        let hello = format!("{:0<64}", hex::encode(b"Hello, world!"));
        let expected =
            [word("123"), word("60"), word("c0"), word("2"), word("456"), word("789"), word("d"), hello];
        assert_eq!(hex::encode(&encoded), expected.concat());
        let read = Encoded(&encoded);
        assert_eq!((read.amount(0), read.numbers(1)), (Some(0x123), Some(vec![0x456, 0x789])));
        assert_eq!((read.bytes(2), read.text(2)), (Some(&b"Hello, world!"[..]), Some("Hello, world!")));

        let list = encode(&[Value::list([&b"one"[..], b"two"].into_iter())]);
        let text = |text: &str| format!("{:0<64}", hex::encode(text));
        let expected =
            [word("20"), word("2"), word("40"), word("80"), word("3"), text("one"), word("3"), text("two")];
        assert_eq!(hex::encode(list), expected.concat());
    }

    #[test]
    fn damaged_values_are_not_read() {
        let far =
            encode(&[Value::amount(u128::MAX), Value::amount(1 << 64), Value::amount(2), Value::amount(96)]);
        let read = Encoded(&far);
        assert_eq!((read.amount(0), read.number(0), read.number(1)), (Some(u128::MAX), None, None));
        assert_eq!((read.flag(2), read.word(4), read.bytes(0), read.bytes(2)), (None, None, None, None));
        // The offset names the word that contains it, so the length is 96.
        assert_eq!((read.bytes(3), read.numbers(3)), (None, None));
        assert_eq!((address(&[0xff; 32]), Encoded(&[0xff; 64]).amount(0)), (None, None));
        assert_eq!((Encoded(&[]).bytes(0), Encoded(&far[..31]).number(0)), (None, None));
    }
}
