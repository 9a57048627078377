//! Replaces secrets and addresses in a diagnostic report with placeholders such as `ip-2`.
//!
//! The same value always gets the same placeholder, so a reader can still follow it through the
//! report. Most values are recognized by their form, which is a regular expression. The caller
//! lists any others, and the secrets in the settings.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::LazyLock;

use hearth_types::is_private_host;
use hearth_web::{HIDDEN, Secrets};
use regex::{Captures, Regex};
use serde_json::Value;

/// Returns the replacement for a value that has matched a form.
type Replace = fn(&mut Placeholders, &str) -> String;

/// A URL in running text. Its login and its path can contain punctuation, but its host can't.
const URL: &str = r#"(?x)
    [A-Za-z][A-Za-z0-9+.-]*://
    (?: (?: \\" | [^\s"] )* @ )?
    (?: \[ [0-9A-Fa-f:.%]* \] | [^\s"'<>()\[\],;/?\#\\] )*
    (?: [/?\#\\] (?: (?: \\" | [^\s"] )* [^\s"'<>()\[\],;.:\\] )? )?
"#;

/// The forms of the values to redact, each with its replacement function. They're applied in this
/// order.
const FORMS: [(&str, Replace); 13] = [
    (URL, Placeholders::url),
    // Hostnames in the multiaddrs of relays and peers.
    (r#"/dns(?:4|6|addr)?/[^\s/"']+"#, Placeholders::dns),
    (r"[\w.+-]+@[\w-]+(?:\.[\w-]+)+", |seen, value| seen.placeholder("email", value)),
    (r"enr:[\w-]+", |seen, value| seen.placeholder("enr", value)),
    // libp2p peer IDs.
    (r"(?:16Uiu2|12D3Koo|Qm)[1-9A-HJ-NP-Za-km-z]{30,}", |seen, value| {
        seen.placeholder("peer", value)
    }),
    (r"(?:0x)?[0-9A-Fa-f]{32,}", Placeholders::hex),
    (r"(?:0x)?[0-9A-Fa-f]{4,}…[0-9A-Fa-f]{4,}", Placeholders::shortened),
    (r"[\w.]*(?::[\w.]*){2,}", Placeholders::ipv6),
    (r"\b\d{1,3}(?:\.\d{1,3}){3}\b", |seen, value| {
        seen.ip(value).unwrap_or_else(|| value.to_owned())
    }),
    (r"[A-Za-z0-9-]+(?:\.[A-Za-z0-9-]+)+:\d{2,5}\b", Placeholders::host_and_port),
    // A hostname on its own looks like a file name or a word, so it's only recognized if it has
    // been seen in an address, or if the log names it as a server.
    (r#""[\w:-]+"|[\w-]+(?:\.[\w-]+)+"#, Placeholders::seen_host),
    (r#"server="[^"/]+""#, Placeholders::server),
    // Tokens and keys in other encodings.
    (r"[\w-]{32,}", Placeholders::token),
];

static COMPILED_FORMS: LazyLock<Result<Vec<(Regex, Replace)>, regex::Error>> =
    LazyLock::new(|| {
        FORMS.iter().map(|(form, replace)| Ok((Regex::new(form)?, *replace))).collect()
    });

/// Replaces values, and remembers their placeholders for the next text.
pub(super) struct Redactor {
    secrets: Secrets,
    /// Matches the strings that the caller has listed. `None` if there aren't any.
    known: Option<Regex>,
    /// The replacements for those strings, keyed by the string in lowercase.
    replacements: BTreeMap<String, String>,
    forms: &'static [(Regex, Replace)],
    seen: Placeholders,
}

impl Redactor {
    /// `known` lists strings that no form describes, such as the home directory, each with its
    /// replacement.
    pub(super) fn new(secrets: Secrets, known: &[(String, String)]) -> Result<Self, regex::Error> {
        let replacements: BTreeMap<_, _> =
            known.iter().map(|(text, shown)| (text.to_lowercase(), shown.clone())).collect();
        let mut texts: Vec<_> = replacements.keys().filter(|text| !text.is_empty()).collect();
        // If one string starts with another, try the longer one first.
        texts.sort_by_key(|text| std::cmp::Reverse(text.len()));
        let texts: Vec<_> = texts.into_iter().map(|text| whole(text)).collect();
        let known = (!texts.is_empty())
            .then(|| Regex::new(&format!("(?i){}", texts.join("|"))))
            .transpose()?;

        let forms = COMPILED_FORMS.as_deref().map_err(Clone::clone)?;
        Ok(Self { secrets, known, replacements, forms, seen: Placeholders::default() })
    }

    /// Redacts a text: first the secrets, and then the other values.
    pub(super) fn text(&mut self, text: &str) -> String {
        self.replace_values(self.secrets.remove_from(text))
    }

    /// Replaces the known strings, and then each form in turn.
    fn replace_values(&mut self, mut text: String) -> String {
        let Self { known, replacements, forms, seen, .. } = self;
        if let Some(known) = known {
            let replacement = |found: &Captures<'_>| {
                replacements.get(&value(found).to_lowercase()).cloned().unwrap_or_default()
            };
            text = known.replace_all(&text, replacement).into_owned();
        }
        for (form, replace) in forms.iter() {
            text = form
                .replace_all(&text, |found: &Captures<'_>| replace(seen, value(found)))
                .into_owned();
        }
        text
    }

    /// Redacts a value that's known to be an address, even if it's just a hostname.
    pub(super) fn address(&mut self, address: &str) -> String {
        if address.contains('/') || address.contains(HIDDEN) {
            return self.text(address);
        }

        // A host is replaced as a whole. It may share its domain with a mistyped address, so
        // removing the secrets first would leave a piece that no longer looks like a host.
        let shown = self.replace_values(address.to_owned());
        let is_hostname = shown == address && address.contains(char::is_alphabetic);
        if is_hostname { self.seen.address(address) } else { shown }
    }

    /// Redacts all strings and field names in a JSON value.
    pub(super) fn json(&mut self, value: &mut Value) {
        self.json_with(value, Self::text);
    }

    /// Like [`Self::json`], for a value whose strings are all addresses.
    pub(super) fn addresses(&mut self, value: &mut Value) {
        self.json_with(value, Self::address);
    }

    fn json_with(&mut self, value: &mut Value, redact: fn(&mut Self, &str) -> String) {
        match value {
            Value::String(text) => *text = redact(self, text),
            Value::Array(items) => items.iter_mut().for_each(|item| self.json_with(item, redact)),
            Value::Object(fields) => {
                let redacted = std::mem::take(fields).into_iter().map(|(name, mut value)| {
                    self.json_with(&mut value, redact);
                    (self.text(&name), value)
                });
                *fields = redacted.collect();
            }
            Value::Null | Value::Bool(_) | Value::Number(_) => {}
        }
    }
}

/// Builds a regular expression that matches `text`, unless it's part of a longer word.
fn whole(text: &str) -> String {
    let edge = |c: Option<char>| if c.is_some_and(char::is_alphanumeric) { r"\b" } else { "" };
    format!(
        "{}{}{}",
        edge(text.chars().next()),
        regex::escape(text),
        edge(text.chars().next_back())
    )
}

fn value<'a>(found: &Captures<'a>) -> &'a str {
    found.get(0).map_or("", |value| value.as_str())
}

/// The placeholders that have been assigned so far.
#[derive(Default)]
struct Placeholders {
    /// The placeholder for each value, keyed by the value in lowercase.
    by_value: BTreeMap<String, String>,
    /// How many placeholders of each kind there are.
    counts: BTreeMap<&'static str, usize>,
}

impl Placeholders {
    /// Returns the placeholder for a value, and assigns the next number of its kind if it's new.
    fn placeholder(&mut self, kind: &'static str, value: &str) -> String {
        let value = value.to_lowercase();
        if let Some(known) = self.by_value.get(&value) {
            return known.clone();
        }
        let count = self.counts.entry(kind).or_default();
        *count = count.saturating_add(1);
        let placeholder = format!("{kind}-{count}");
        self.by_value.insert(value, placeholder.clone());
        placeholder
    }

    /// Redacts a URL, keeping its scheme and port. The login and the path are dropped, because they
    /// can contain tokens.
    fn url(&mut self, url: &str) -> String {
        let Some((scheme, rest)) = url.split_once("://") else { return url.to_owned() };
        if scheme.eq_ignore_ascii_case("hearth") {
            return "hearth://…".into();
        }

        let (login, rest) = rest.rsplit_once('@').map_or(("", rest), |(_, rest)| ("…@", rest));
        let end = rest.find(['/', '?', '#', '\\']).unwrap_or(rest.len());
        let address = rest.get(..end).unwrap_or_default().trim_end_matches(['.', ':']);
        let path = rest.get(end..).unwrap_or_default();

        let path = if path.len() > 1 { "/…" } else { path };
        format!("{scheme}://{login}{}{path}", self.address(address))
    }

    /// Redacts a host, keeping its port if it has one.
    fn address(&mut self, address: &str) -> String {
        let is_port =
            |port: &str| !port.is_empty() && port.bytes().all(|byte| byte.is_ascii_digit());
        match address.rsplit_once(':') {
            Some((host, port)) if is_port(port) => format!("{}:{port}", self.host(host)),
            _ => self.host(address),
        }
    }

    /// Redacts a name, which may be in quotes, if it already has a placeholder.
    fn seen_host(&mut self, text: &str) -> String {
        let name = text.trim_matches('"');
        match self.by_value.get(&name.to_lowercase()) {
            Some(placeholder) => text.replace(name, placeholder),
            None => text.to_owned(),
        }
    }

    /// Redacts a log field such as `server="time.example"`, unless an earlier form already has.
    fn server(&mut self, field: &str) -> String {
        let address = field.split('"').nth(1).unwrap_or_default();
        let host = address.split(':').next().unwrap_or_default().trim_matches(['[', ']']);
        if self.by_value.values().any(|placeholder| placeholder == host) {
            return field.to_owned();
        }
        format!("server=\"{}\"", self.address(address))
    }

    fn dns(&mut self, address: &str) -> String {
        let (kind, host) = address.rsplit_once('/').unwrap_or_default();
        format!("{kind}/{}", self.host(host))
    }

    fn host_and_port(&mut self, address: &str) -> String {
        let (host, port) = address.rsplit_once(':').unwrap_or_default();
        // This is a file name with a line number, such as `main.rs:42`.
        if [".rs", ".toml"].iter().any(|file| host.ends_with(file)) {
            return address.to_owned();
        }
        format!("{}:{port}", self.host(host))
    }

    /// Redacts a hostname or an IP address. Names and addresses of the local host are kept.
    fn host(&mut self, host: &str) -> String {
        let bare = host.trim_matches(['[', ']']);
        match self.ip(bare) {
            Some(ip) if ip == bare => host.to_owned(),
            Some(ip) => ip,
            None if matches!(bare, "" | HIDDEN) || bare.eq_ignore_ascii_case("localhost") => {
                bare.to_owned()
            }
            None => self.placeholder("host", bare),
        }
    }

    /// Redacts an IP address, or returns `None` if `text` isn't one. Loopback and unspecified
    /// addresses are kept, because every computer has them.
    fn ip(&mut self, text: &str) -> Option<String> {
        let ip = text.parse::<IpAddr>().ok()?.to_canonical();
        if ip.is_loopback() || ip.is_unspecified() {
            return Some(text.to_owned());
        }
        let value = ip.to_string();
        Some(self.placeholder(if is_private_host(&value) { "home-ip" } else { "ip" }, &value))
    }

    /// Redacts an IPv6 address within a word that contains colons. Rust paths and times of day look
    /// similar, and stay unchanged unless part of them parses as an address.
    fn ipv6(&mut self, word: &str) -> String {
        // The address can start at the beginning of the word or after any colon, and it can be
        // followed by punctuation.
        let starts =
            std::iter::once(0).chain(word.match_indices(':').map(|(at, _)| at.saturating_add(1)));
        for (before, rest) in starts.filter_map(|start| word.split_at_checked(start)) {
            for address in [rest, rest.trim_end_matches([':', '.'])] {
                if let Some(ip) = self.ip(address)
                    && address.contains(':')
                {
                    return format!(
                        "{before}{ip}{}",
                        rest.get(address.len()..).unwrap_or_default()
                    );
                }
            }
        }
        word.to_owned()
    }

    fn hex(&mut self, text: &str) -> String {
        let digits = text.strip_prefix("0x").unwrap_or(text);
        // An Ethereum address has 20 bytes, and a BLS public key has 48.
        let kind = match digits.len() {
            40 => "address",
            96 => "key",
            _ => "hash",
        };
        self.placeholder(kind, digits)
    }

    /// Redacts a shortened key such as `0x8d30…9a87`. If the full key has been seen before, both
    /// get the same placeholder.
    fn shortened(&mut self, text: &str) -> String {
        let lower = text.to_lowercase();
        let (head, tail) = lower.split_once('…').unwrap_or_default();
        let head = head.strip_prefix("0x").unwrap_or(head);
        let fits =
            |(value, _): &(&String, &String)| value.starts_with(head) && value.ends_with(tail);
        let whole = self.by_value.iter().find(fits).map(|(_, placeholder)| placeholder.clone());
        whole.unwrap_or_else(|| self.placeholder("hash", &lower))
    }

    /// Redacts a long word that looks random, because it mixes uppercase letters, lowercase letters
    /// and digits. Other words, such as long names, are kept.
    fn token(&mut self, word: &str) -> String {
        let has = |kind: fn(&char) -> bool| word.chars().any(|c| kind(&c));
        let is_random = has(char::is_ascii_uppercase)
            && has(char::is_ascii_lowercase)
            && has(char::is_ascii_digit);
        if is_random { self.placeholder("secret", word) } else { word.to_owned() }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::json;

    use super::*;

    const ADDRESS: &str = "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed";

    fn redactor() -> Redactor {
        let known = [("/home/maya", "~"), ("/maya", "/user"), ("1284310", "validator-1")];
        let known = known.map(|(text, shown)| (text.to_owned(), shown.to_owned()));
        Redactor::new(Secrets::default(), &known).unwrap()
    }

    // Shows: redacted-report
    #[test]
    fn secrets_and_addresses_are_replaced_and_the_rest_stays() {
        let key = format!("0x8d30{}9a87", "ab".repeat(44));
        let enr = format!("enr:-{}", "aB3_".repeat(30));
        let peer = format!("16Uiu2HAm{}", "a7Kx".repeat(11));
        for (name, text, expected) in [
            ("address with port", "peer=2 address=203.0.113.7:3610", "peer=2 address=ip-1:3610"),
            ("home network", "from 192.168.1.5, 10.0.0.2", "from home-ip-1, home-ip-2"),
            (
                "this computer",
                "127.0.0.1:5052 [::1]:1 0.0.0.0:3610",
                "127.0.0.1:5052 [::1]:1 0.0.0.0:3610",
            ),
            (
                "IPv6",
                "[2001:db8::1]:3610 fd00::5. 2001:db8::2: x",
                "[ip-1]:3610 home-ip-1. ip-2: x",
            ),
            ("mapped IPv4", "::ffff:203.0.113.7 203.0.113.7", "ip-1 ip-1"),
            (
                "places in the code and times",
                "hearth_node::driver::run main.rs:112 14:03:07.5",
                "hearth_node::driver::run main.rs:112 14:03:07.5",
            ),
            ("login in a URL", "http://maya:hunter2@nas.example:5052", "http://…@host-1:5052"),
            ("token in a URL", "https://rpc.example/v1/hunter2?a=b", "https://host-1/…"),
            (
                "URL of this computer",
                "http://localhost:5052/ http://127.0.0.1:1",
                "http://localhost:5052/ http://127.0.0.1:1",
            ),
            ("URL with IPv6", "http://[2001:db8::1]:5052, next", "http://ip-1:5052, next"),
            ("shown URL", "https://…@rpc.example/…", "https://…@host-1/…"),
            (
                "punctuation in a login and a path",
                r#"(https://u:a(b),'c'/d\"e@rpc.example/f(g),h), next="i@j""#,
                r#"(https://…@host-1/…), next="i@j""#,
            ),
            ("hidden URL", "https://…", "https://…"),
            (
                "hostname that was seen in a URL",
                "https://rpc.example: not valid for rpc.example, see settings.toml",
                "https://host-1 not valid for host-1, see settings.toml",
            ),
            (
                "time servers",
                r#"server="time.example:123" server="timebox" server="time.example""#,
                r#"server="host-1:123" server="host-2" server="host-1""#,
            ),
            ("invitation", "hearth://join/1/aBc", "hearth://…"),
            (
                "multiaddress",
                "/dns4/nas.example/tcp/3610 /ip4/203.0.113.7/tcp/1",
                "/dns4/host-1/tcp/3610 /ip4/ip-1/tcp/1",
            ),
            ("mail", "to maya@example.org.", "to email-1."),
            ("addresses", &format!("{ADDRESS} {}", ADDRESS.to_lowercase()), "address-1 address-1"),
            ("key and its short form", &format!("{key}, 0x8d30…9a87"), "key-1, key-1"),
            ("unknown short form", "0x8d30…9a87 0x8d30…9a87", "hash-1 hash-1"),
            ("record and peer", &format!("{enr} {peer}"), "enr-1 peer-1"),
            ("token", &format!("key {} x", "aB3-_xY9".repeat(4)), "key secret-1 x"),
            (
                "long name",
                "hearth_consensus_messages_withheld_total_2",
                "hearth_consensus_messages_withheld_total_2",
            ),
            (
                "home folder",
                "/home/maya/hearth /media/maya/stick /home/mayas",
                "~/hearth /media/user/stick /home/mayas",
            ),
            (
                "known number",
                "validator 1284310, slot 12843101",
                "validator validator-1, slot 12843101",
            ),
            (
                "version",
                "Lighthouse/v8.0.1-cfb1f73/x86_64-linux",
                "Lighthouse/v8.0.1-cfb1f73/x86_64-linux",
            ),
            (
                "duty",
                "duty=70/attester after_ms=12 code=no_consensus",
                "duty=70/attester after_ms=12 code=no_consensus",
            ),
        ] {
            assert_eq!(redactor().text(text), expected, "{name}");
        }
    }

    #[test]
    fn json_stays_json_and_shares_the_placeholders_of_texts() {
        let mut redactor = redactor();
        assert_eq!(redactor.text("203.0.113.7"), "ip-1");
        let mut value =
            json!({"at": ["198.51.100.1", "203.0.113.7"], ADDRESS: 1284310, "ok": true});
        redactor.json(&mut value);
        assert_eq!(value, json!({"at": ["ip-2", "ip-1"], "address-1": 1284310, "ok": true}));
    }

    /// Marks before a value in a log.
    const MARKS: &[&str] = &[" ", "=\"", ", ", "\n", " (", "\t", ": "];

    /// Value that must not stay, in any of its forms.
    fn sensitive() -> impl Strategy<Value = String> {
        let hex = |digits: usize| proptest::collection::vec(0_u8..16, digits);
        let text =
            |digits: Vec<u8>| digits.iter().map(|digit| format!("{digit:x}")).collect::<String>();
        prop_oneof![
            // Public addresses of both kinds.
            (11_u8..100, any::<[u8; 3]>()).prop_map(|(a, [b, c, d])| format!("{a}.{b}.{c}.{d}")),
            any::<[u16; 6]>().prop_map(|parts| {
                let parts = parts.map(|part| format!("{:x}", part | 1));
                format!("2001:db8:{}", parts.join(":"))
            }),
            hex(40).prop_map(move |digits| format!("0x{}", text(digits))),
            hex(64).prop_map(text),
            hex(96).prop_map(move |digits| format!("0x{}", text(digits).to_uppercase())),
            "[a-z]{5,9}\\.example"
                .prop_map(|host| format!("https://user:{host}@{host}:5052/{host}")),
            "[a-z]{3,9}@[a-z]{3,9}\\.org",
        ]
    }

    proptest! {
        #[test]
        fn no_value_stays_and_equal_values_have_one_placeholder(
            values in proptest::collection::vec(sensitive(), 1..8),
            words in proptest::collection::vec("[a-z_]{0,12}", 8),
            marks in proptest::collection::vec(prop::sample::select(MARKS), 8),
        ) {
            let parts = values.iter().zip(&words).zip(&marks);
            let text: String = parts.map(|((value, word), mark)| format!("{word}{mark}{value} ")).collect();
            let mut redactor = redactor();
            let first = redactor.text(&text);
            let second = redactor.text(&text);
            for value in &values {
                let secret = value.strip_prefix("https://user:").and_then(|rest| rest.split('@').next());
                let secret = secret.unwrap_or(value).to_lowercase();
                prop_assert!(!first.to_lowercase().contains(&secret), "{} in {}", secret, first);
            }
            prop_assert_eq!(first, second);
        }
    }
}
