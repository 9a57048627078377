//! Finds the secret parts of an address, and removes them from a text that may repeat them, such as
//! a server's error message or a log.
//!
//! An address's secrets are its login, its query, and each path segment that could be an API key.
//! The address doesn't have to be a valid URL, because a mistyped one has the same secrets.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::ops::Range;

use base64::Engine;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use hearth_types::typed::bare;
use percent_encoding::percent_decode;

/// Replaces a secret.
pub const HIDDEN: &str = "…";

/// Path segments that can't be an API key. Versions such as `v1` can't be one either.
#[rustfmt::skip]
const PUBLIC_SEGMENTS: &[&str] = &[
    "", "api", "beacon", "consensus", "enr", "eth", "ethereum", "execution", "node",
    "mainnet", "hoodi", "sepolia",
];
/// A multiaddr starts with one of these. It looks like a path, but has no secrets.
const MULTIADDR_PREFIXES: [&str; 3] = ["/ip", "/dns", "/p2p/"];
/// The characters that separate the segments of a path. URL parsers accept both.
const SLASHES: [char; 2] = ['/', '\\'];

/// A shorter secret is ignored, because it would match by chance.
const MIN_SECRET_BYTES: usize = 4;
/// A shorter secret only matches as a whole word.
const MIN_SUBSTRING_BYTES: usize = 8;
/// Any run of this many bytes from a longer secret is removed, even if the rest has been cut off.
const FRAGMENT_BYTES: usize = 12;
/// These two limit the memory that an oversized settings file can take up.
const MAX_SECRET_BYTES: usize = 8 << 10;
const MAX_FRAGMENTS: usize = 1 << 16;

/// Whether an address has a login, a query, or a path that could hold an API key.
pub fn address_has_secret(address: &str) -> bool {
    SecretParts::split(address).is_some_and(|SecretParts { login, path, query }| {
        login.is_some() || query.is_some() || !path.split(SLASHES).all(is_public_segment)
    })
}

/// A set of secrets to remove from texts.
///
/// A secret is recognized as it is, percent-encoded, escaped with backslashes, or in Base64.
#[derive(Clone, Default)]
pub struct Secrets {
    /// The unescaped byte strings to search for, grouped by their length.
    fragments: BTreeMap<usize, BTreeSet<Vec<u8>>>,
}

impl Secrets {
    /// Returns the secrets of one address.
    pub fn in_address(address: &str) -> Self {
        let mut secrets = Self::default();
        secrets.add_address(address);
        secrets
    }

    /// Adds the secret parts of an address.
    pub fn add_address(&mut self, address: &str) {
        let Some(SecretParts { login, path, query }) = SecretParts::split(address) else { return };

        // The username is usually an ordinary word, so it only counts if there's no password.
        if let Some(login) = login {
            let (user, password) = login.split_once(':').unwrap_or((login, ""));
            self.add(&format!("{user}:{password}"));
            self.add(if password.is_empty() { user } else { password });
        }

        // A URL that was copied from a manual may end in a Beacon API endpoint.
        let base = path.split_once("/eth/v1/").map_or(path, |(base, _)| base);
        let parameters = query.unwrap_or_default().split(['&', '#']);
        let values = parameters
            .map(|parameter| parameter.split_once('=').map_or(parameter, |(_, value)| value));
        for part in base.split(SLASHES).chain(values).filter(|part| !is_public_segment(part)) {
            self.add(part);
        }
    }

    /// Adds a secret, such as a token or a password.
    pub fn add(&mut self, secret: &str) {
        let secret = secret.as_bytes();
        let secret = secret.get(..MAX_SECRET_BYTES).unwrap_or(secret);
        if secret.len() < MIN_SECRET_BYTES {
            return;
        }

        self.add_fragments(secret);
        // HTTP and SMTP send a login in Base64.
        let decoded: Vec<u8> = percent_decode(secret).collect();
        self.add_fragments(STANDARD_NO_PAD.encode(decoded).as_bytes());
    }

    fn add_fragments(&mut self, secret: &[u8]) {
        let bytes = Unescaped::new(secret).bytes;
        let length = bytes.len().min(FRAGMENT_BYTES);
        if length < MIN_SECRET_BYTES {
            return;
        }

        let fragments = self.fragments.entry(length).or_default();
        if fragments.len() < MAX_FRAGMENTS {
            fragments.extend(bytes.windows(length).map(<[u8]>::to_vec));
        }
    }

    /// Returns `text` with [`HIDDEN`] in place of each secret.
    pub fn remove_from(&self, text: &str) -> String {
        if self.fragments.is_empty() {
            return text.to_owned();
        }

        let mut is_secret = vec![false; text.len()];
        for found in self.find_in(text) {
            is_secret.get_mut(found).unwrap_or_default().fill(true);
        }

        let mut shown = String::with_capacity(text.len());
        let mut was_hidden = false;
        for (at, character) in text.char_indices() {
            let bytes = is_secret.get(at..at + character.len_utf8()).unwrap_or_default();
            let is_hidden = bytes.contains(&true);
            if !is_hidden {
                shown.push(character);
            } else if !was_hidden {
                shown.push_str(HIDDEN);
            }
            was_hidden = is_hidden;
        }
        shown
    }

    /// Returns the byte ranges of all matches. They may overlap.
    fn find_in(&self, text: &str) -> Vec<Range<usize>> {
        let text = Unescaped::new(text.as_bytes());
        let mut found = Vec::new();
        for (&length, fragments) in &self.fragments {
            for (start, window) in text.bytes.windows(length).enumerate() {
                let range = start..start + length;
                if fragments.contains(window)
                    && (length >= MIN_SUBSTRING_BYTES || text.is_whole_word(&range))
                {
                    found.extend(text.source_of(range));
                }
            }
        }
        found
    }
}

impl fmt::Debug for Secrets {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Secrets").finish_non_exhaustive()
    }
}

/// The parts of an address other than its scheme, host and port.
struct SecretParts<'a> {
    login: Option<&'a str>,
    path: &'a str,
    /// Includes the fragment.
    query: Option<&'a str>,
}

impl<'a> SecretParts<'a> {
    /// Returns `None` for a multiaddr.
    fn split(address: &'a str) -> Option<Self> {
        let address = bare(address);
        let is_multiaddr = MULTIADDR_PREFIXES.iter().any(|prefix| address.starts_with(prefix));
        if is_multiaddr && !address.contains(['@', '?', '#']) {
            return None;
        }

        let rest = match address.split_once(":/") {
            Some((scheme, rest)) if scheme.chars().all(char::is_alphanumeric) => {
                rest.trim_start_matches('/')
            }
            _ => address,
        };

        // A password may contain any character, so the login extends to the last `@`.
        let (login, rest) =
            rest.rsplit_once('@').map_or((None, rest), |(login, rest)| (Some(login), rest));
        let (rest, query) =
            rest.split_once(['?', '#']).map_or((rest, None), |(rest, query)| (rest, Some(query)));
        let path = rest.find(SLASHES).and_then(|start| rest.get(start..)).unwrap_or_default();
        Some(Self { login, path, query })
    }
}

fn is_public_segment(segment: &str) -> bool {
    let is_version = segment.strip_prefix('v').is_some_and(|number| number.parse::<u8>().is_ok());
    is_version || PUBLIC_SEGMENTS.contains(&segment)
}

/// A text without percent-encoding and backslashes. Servers and logs each escape different
/// characters, so secrets and texts are compared in this form.
struct Unescaped {
    bytes: Vec<u8>,
    /// For each byte, the range in the original text that it stands for.
    sources: Vec<Range<usize>>,
}

impl Unescaped {
    fn new(text: &[u8]) -> Self {
        let mut unescaped = Self { bytes: Vec::new(), sources: Vec::new() };
        for (at, &byte) in text.iter().enumerate() {
            unescaped.push(byte, at..at + 1);
        }
        unescaped
    }

    fn push(&mut self, mut byte: u8, mut source: Range<usize>) {
        // A decoded byte can complete another escape, if the text was encoded twice.
        while let Some((start, decoded)) = self.escape_ending_in(byte) {
            byte = decoded;
            source.start = self.sources.get(start).map_or(source.start, |first| first.start);
            self.bytes.truncate(start);
            self.sources.truncate(start);
        }

        if byte != b'\\' {
            self.bytes.push(byte);
            self.sources.push(source);
        }
    }

    /// If `low` completes an escape such as `%26`, or JSON's `\u0026`, returns where the escape
    /// starts and the byte that it stands for.
    fn escape_ending_in(&self, low: u8) -> Option<(usize, u8)> {
        match self.bytes.as_slice() {
            [before @ .., b'%', high] | [before @ .., b'u', b'0', b'0', high] => {
                Some((before.len(), parse_hex_byte(*high, low)?))
            }
            _ => None,
        }
    }

    /// Whether neither end of `range` is in the middle of a word.
    fn is_whole_word(&self, range: &Range<usize>) -> bool {
        let splits_word = |at: usize| {
            let pair = at.checked_sub(1).and_then(|before| self.bytes.get(before..=at));
            pair.is_some_and(|pair| pair.iter().all(u8::is_ascii_alphanumeric))
        };
        !splits_word(range.start) && !splits_word(range.end)
    }

    fn source_of(&self, range: Range<usize>) -> Option<Range<usize>> {
        let sources = self.sources.get(range)?;
        Some(sources.first()?.start..sources.last()?.end)
    }
}

fn parse_hex_byte(high: u8, low: u8) -> Option<u8> {
    let digit = |byte: u8| char::from(byte).to_digit(16);
    u8::try_from(digit(high)? * 16 + digit(low)?).ok()
}
