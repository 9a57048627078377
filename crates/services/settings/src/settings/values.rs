//! Parses individual values of `settings.toml`, in each form that's accepted.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::net::SocketAddr;
use std::ops::RangeInclusive;

use hearth_model::secret::Secret;
use hearth_types::typed::{AddressError, Prefixed, bare, items};
use hearth_types::{OwnerAddress, ValidatorPubkey};
use serde::de::{Deserialize as _, Deserializer, Error, SeqAccess, Visitor};

/// Maximum number of SSV accounts to watch. Each adds requests to the execution client.
const MAX_OWNERS: usize = 16;
/// Allowed length of a token, in characters. A shorter one could be guessed.
const TOKEN_LETTERS: RangeInclusive<usize> = 16..=128;

/// A TOML array of strings, or one string with the items separated by spaces or commas.
struct List(Vec<String>);

impl<'de> serde::Deserialize<'de> for List {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        struct Texts;
        impl<'de> Visitor<'de> for Texts {
            type Value = List;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a list of strings, such as [\"one\", \"two\"]")
            }

            fn visit_str<E: Error>(self, text: &str) -> Result<List, E> {
                Ok(List(items([text])))
            }

            fn visit_seq<A: SeqAccess<'de>>(self, mut texts: A) -> Result<List, A::Error> {
                let mut all = Vec::new();
                while let Some(text) = texts.next_element::<String>()? {
                    all.push(text);
                }
                Ok(List(items(all)))
            }
        }
        from.deserialize_any(Texts)
    }
}

pub(super) fn list<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<String>, D::Error> {
    List::deserialize(from).map(|List(texts)| texts)
}

/// Reads addresses by operator number. TOML keys are text, so the numbers are parsed here.
pub(super) fn numbered<'de, D: Deserializer<'de>>(
    from: D,
) -> Result<BTreeMap<u8, Vec<String>>, D::Error> {
    let by_text = BTreeMap::<String, List>::deserialize(from)?;
    let number = |(text, List(of)): (String, List)| match text.trim().parse::<u8>() {
        Ok(number) if number > 0 => Ok((number, of)),
        _ => Err(Error::custom(format!("`{text}` is not an operator number (1 to 254)"))),
    };
    by_text.into_iter().map(number).collect()
}

/// Reads names of validators by public key.
pub(super) fn labels<'de, D: Deserializer<'de>>(
    from: D,
) -> Result<BTreeMap<ValidatorPubkey, String>, D::Error> {
    let by_text = BTreeMap::<String, String>::deserialize(from)?;
    let label = |(text, label): (String, String)| match bare(&text).parse::<ValidatorPubkey>() {
        Ok(pubkey) => Ok((pubkey, label)),
        Err(_) => Err(Error::custom(format!("`{text}` is not a public key: 0x and 96 digits"))),
    };
    by_text.into_iter().map(label).collect()
}

/// Reads the addresses of SSV accounts.
pub(super) fn owners<'de, D: Deserializer<'de>>(
    from: D,
) -> Result<BTreeSet<OwnerAddress>, D::Error> {
    let List(texts) = List::deserialize(from)?;
    let wrong = |error| match error {
        AddressError::OtherChain(_) | AddressError::UnknownPrefix(_) => Error::custom(error),
        _ => Error::custom(
            "an account must be 0x followed by 40 hex digits. Copy it from the wallet",
        ),
    };
    let read = texts.iter().map(|text| {
        text.parse::<Prefixed<OwnerAddress>>().map(Prefixed::for_lookup).map_err(wrong)
    });
    let owners: BTreeSet<OwnerAddress> = read.collect::<Result<_, D::Error>>()?;
    if owners.len() > MAX_OWNERS {
        return Err(Error::custom(format!("the node can watch at most {MAX_OWNERS} accounts")));
    }
    Ok(owners)
}

/// Reads an address of this computer with a port.
pub(super) fn socket<'de, D: Deserializer<'de>>(from: D) -> Result<Option<SocketAddr>, D::Error> {
    let text = String::deserialize(from)?;
    let wrong = || {
        Error::custom(format!(
            "{text:?} is not an address of this computer with a port, such as 127.0.0.1:3620"
        ))
    };
    hearth_types::typed::parse_socket(&text).map(Some).ok_or_else(wrong)
}

/// Reads the validator API's token. Its characters need no escaping in a URL, and errors don't
/// repeat it.
pub(super) fn token<'de, D: Deserializer<'de>>(from: D) -> Result<Option<Secret>, D::Error> {
    let token = Secret::deserialize(from).ok().filter(|token| {
        let letters = token.reveal();
        let is_plain = letters.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
        is_plain && TOKEN_LETTERS.contains(&letters.len())
    });
    let wrong = || {
        Error::custom(
            "a token must be 16 to 128 letters, digits and dashes. You can generate one with openssl rand \
             -hex 32",
        )
    };
    token.map(Some).ok_or_else(wrong)
}

#[cfg(test)]
mod tests {
    use crate::settings::Settings;

    fn read(text: &str) -> Settings {
        toml::from_str(text).unwrap_or_else(|error| panic!("{text}: {error}"))
    }

    #[test]
    fn settings_accept_several_forms() {
        let expected = read(
            "beacon-nodes = ['http://a:1', 'http://b:2']\nmetrics = '127.0.0.1:3620'\n[peers]\n2 = ['h:1', 'h:2']",
        );
        for text in [
            "beacon-nodes = [' http://a:1', 'http://b:2 ']\nmetrics = ' 127.0.0.1:3620'\n[peers]\n2 = ['h:1 ', 'h:2']",
            "beacon-nodes = 'http://a:1, http://b:2'\nmetrics = '127.0.0.1:3620\t'\n[peers]\n2 = 'h:1 h:2'",
            "beacon-nodes = ['http://a:1,http://b:2']\nmetrics = '\"127.0.0.1:3620\"'\n[peers]\n\"2\" = 'h:1,h:2'",
            "beacon-nodes = ['http://a:1,', '<http://b:2>']\r\nmetrics = '127.0.0.1:3620'\r\n[peers]\r\n2 = ['h:1;h:2']",
        ] {
            assert_eq!(read(text), expected, "{text}");
        }
    }
}
