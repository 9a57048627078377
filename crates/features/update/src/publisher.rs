//! The *publisher* who builds and signs Hearth's releases: the URL of its release manifest, and the
//! root keys that certify its signing keys. Both are set when Hearth is built.

use ed25519_dalek::VerifyingKey;
use hearth_publisher::{Repository, publisher_value};

/// The URL of the signed manifest. Without it, Hearth never installs an update.
const URL: Option<&str> = publisher_value!("HEARTH_UPDATE_URL");
/// A placeholder in the URL for `stable` or `preview`. If the URL doesn't have it, the publisher
/// has no previews.
const CHANNEL: &str = "{channel}";
/// Root keys: 64 hexadecimal digits each, separated by commas.
const KEYS: Option<&str> = publisher_value!("HEARTH_UPDATE_KEYS");

// Checked at compile time: a single key must not be enough to ship an update to operators.
const _: () = assert!(
    is_complete(URL, KEYS),
    "HEARTH_UPDATE_KEYS needs two or more root keys of 64 hexadecimal digits, separated by commas"
);

/// Whether a build that has a manifest URL also has enough root keys.
const fn is_complete(url: Option<&str>, keys: Option<&str>) -> bool {
    match (url, keys) {
        (None, _) => true,
        (Some(url), _) if url.is_empty() => true,
        (Some(_), Some(keys)) => has_two_keys(keys.as_bytes()),
        (Some(_), None) => false,
    }
}

/// Whether `text` is two or more keys of 64 hexadecimal digits, separated by commas.
const fn has_two_keys(mut text: &[u8]) -> bool {
    let mut digits = 0_usize;
    let mut keys = 0_usize;
    while let [first, rest @ ..] = text {
        if first.is_ascii_hexdigit() {
            digits += 1;
        } else if *first == b',' && digits == 64 {
            digits = 0;
            keys += 1;
        } else {
            return false;
        }
        text = rest;
    }

    // `keys` doesn't count the last key, which has no comma after it.
    digits == 64 && keys >= 1
}

/// Publisher of the releases.
#[derive(Clone, Debug)]
pub struct Publisher {
    url: String,
    roots: Vec<VerifyingKey>,
}

impl Publisher {
    /// The publisher of this build. `None` if it was built without an update URL.
    pub fn for_this_build() -> Option<Self> {
        URL.map(|url| Self::new(url, KEYS.unwrap_or_default()))
    }

    /// Creates a publisher from a URL and comma-separated root keys. Invalid keys are left out.
    pub fn new(url: &str, keys: &str) -> Self {
        Self { url: url.to_owned(), roots: keys.split(',').filter_map(public_key).collect() }
    }

    /// The URL of the signed manifest, for previews or for stable releases.
    pub fn url(&self, previews: bool) -> String {
        self.url.replace(CHANNEL, if previews { "preview" } else { "stable" })
    }

    /// Whether there are previews for owners who want them.
    pub(crate) fn has_previews(&self) -> bool {
        self.url.contains(CHANNEL)
    }

    /// Root keys.
    pub fn roots(&self) -> &[VerifyingKey] {
        &self.roots
    }
}

/// The repository that this build checks for unsigned releases. A build with keys has none.
pub fn repository_to_check() -> Option<Repository> {
    if KEYS.is_some() {
        return None;
    }
    Repository::for_this_build()
}

/// Parses a public key from 64 hexadecimal digits. `None` if they aren't a valid key.
pub fn public_key(digits: &str) -> Option<VerifyingKey> {
    VerifyingKey::from_bytes(&hex::decode_to_array(digits.trim()).ok()?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn address_needs_two_keys() {
        let key = "ab".repeat(32);
        let two = format!("{key},{key}");
        let short = format!("{key},{}", &key[..62]);
        for (name, url, keys, complete) in [
            ("no address", None, None, true),
            ("an empty address", Some(""), None, true),
            ("two keys", Some("https://example.org"), Some(two.as_str()), true),
            ("one key", Some("https://example.org"), Some(key.as_str()), false),
            ("no key", Some("https://example.org"), None, false),
            ("a short key", Some("https://example.org"), Some(short.as_str()), false),
            (
                "another separator",
                Some("https://example.org"),
                Some(&*two.replace(',', ";")),
                false,
            ),
        ] {
            assert_eq!(is_complete(url, keys), complete, "{name}");
        }
    }
}
