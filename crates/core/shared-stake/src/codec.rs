//! A compact binary encoding, and a hex form of it that can be pasted into a chat. Numbers are
//! big-endian, and a list starts with its length in one byte.

use hearth_types::{ExecutionAddress, Gwei, Wei};

/// A value with a self-delimiting encoding.
pub(crate) trait Codec: Sized {
    fn write(&self, bytes: &mut Vec<u8>);

    /// Decodes a value from the front of `bytes`, and advances `bytes` past it.
    fn read(bytes: &mut &[u8]) -> Option<Self>;
}

pub(crate) fn encode(value: &impl Codec) -> Vec<u8> {
    let mut bytes = Vec::new();
    value.write(&mut bytes);
    bytes
}

/// Decodes a value that takes up all of `bytes`.
pub(crate) fn decode<T: Codec>(mut bytes: &[u8]) -> Option<T> {
    let value = T::read(&mut bytes)?;
    if bytes.is_empty() { Some(value) } else { None }
}

/// Encodes a value as hex after `mark`, a prefix that says what kind of value it is.
pub(crate) fn to_text(mark: &str, value: &impl Codec) -> String {
    format!("{mark}{}", hex::encode(encode(value)))
}

/// Decodes the value after each `mark` in a pasted message. Line breaks and the `>` of quoted lines
/// are ignored, since a chat or mail client may have added them.
pub(crate) fn find_all<T: Codec>(mark: &str, message: &str) -> Vec<T> {
    let joined: String = message.chars().filter(|c| c.is_ascii_graphic() && *c != '>').collect();
    joined.to_ascii_lowercase().split(mark).skip(1).filter_map(read_leading_hex).collect()
}

/// Decodes a value from the hex digits at the start of `text`. The words after it may start with
/// hex digits too, so surplus digits are ignored.
fn read_leading_hex<T: Codec>(text: &str) -> Option<T> {
    let digit_count = text.bytes().take_while(u8::is_ascii_hexdigit).count();
    let digits = text.get(..digit_count - digit_count % 2)?;
    let bytes = hex::decode(digits).ok()?;
    T::read(&mut bytes.as_slice())
}

/// Implements `Serialize` and `Deserialize` using the text form from [`to_text`].
macro_rules! serde_as_text {
    ($name:ty, $mark:expr) => {
        impl serde::Serialize for $name {
            fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.serialize_str(&$crate::codec::to_text($mark, self))
            }
        }

        impl<'de> serde::Deserialize<'de> for $name {
            fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                let text = <String as serde::Deserialize>::deserialize(deserializer)?;
                let bytes = text.strip_prefix($mark).and_then(|digits| hex::decode(digits).ok());
                let value = bytes.and_then(|bytes| $crate::codec::decode(&bytes));
                value
                    .ok_or_else(|| serde::de::Error::custom(concat!("invalid ", stringify!($name))))
            }
        }
    };
}
pub(crate) use serde_as_text;

/// Implements [`Codec`] for a struct by encoding the listed fields in order.
macro_rules! codec_of_fields {
    ($name:ty: $($field:tt),+) => {
        impl $crate::codec::Codec for $name {
            fn write(&self, bytes: &mut Vec<u8>) {
                $($crate::codec::Codec::write(&self.$field, bytes);)+
            }

            fn read(bytes: &mut &[u8]) -> Option<Self> {
                Some(Self { $($field: $crate::codec::Codec::read(bytes)?),+ })
            }
        }
    };
}
pub(crate) use codec_of_fields;

/// Implements [`Codec`] for a type by converting it with the methods `$to` and `$from`.
macro_rules! codec_by {
    ($name:ty, $to:ident, $from:ident) => {
        impl Codec for $name {
            fn write(&self, bytes: &mut Vec<u8>) {
                self.$to().write(bytes);
            }

            fn read(bytes: &mut &[u8]) -> Option<Self> {
                Codec::read(bytes).map(Self::$from)
            }
        }
    };
}
codec_by!(u8, to_be_bytes, from_be_bytes);
codec_by!(u64, to_be_bytes, from_be_bytes);
codec_by!(u128, to_be_bytes, from_be_bytes);
codec_by!(Gwei, get, new);
codec_by!(Wei, get, new);
codec_by!(ExecutionAddress, as_bytes, new);

impl<const N: usize> Codec for [u8; N] {
    fn write(&self, bytes: &mut Vec<u8>) {
        bytes.extend_from_slice(self);
    }

    fn read(bytes: &mut &[u8]) -> Option<Self> {
        let (value, rest) = bytes.split_first_chunk()?;
        *bytes = rest;
        Some(*value)
    }
}

impl<T: Codec> Codec for Vec<T> {
    fn write(&self, bytes: &mut Vec<u8>) {
        // The length has to fit in one byte, so a longer list is cut off after 255 items.
        let count = u8::try_from(self.len()).unwrap_or(u8::MAX);
        bytes.push(count);
        self.iter().take(count.into()).for_each(|item| item.write(bytes));
    }

    fn read(bytes: &mut &[u8]) -> Option<Self> {
        (0..u8::read(bytes)?).map(|_| T::read(bytes)).collect()
    }
}

impl<T: Codec> Codec for Option<T> {
    fn write(&self, bytes: &mut Vec<u8>) {
        bytes.push(self.is_some().into());
        if let Some(value) = self {
            value.write(bytes);
        }
    }

    fn read(bytes: &mut &[u8]) -> Option<Self> {
        match u8::read(bytes)? {
            0 => Some(None),
            1 => T::read(bytes).map(Some),
            _ => None,
        }
    }
}
