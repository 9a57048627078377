//! Parses, searches and displays one operator's entry in the directory. Its "parts" are the
//! clients, hosting provider and country that the operator says it depends on.

use std::collections::BTreeMap;

use hearth_api::diversity::Dependency;
use hearth_api::ssv_directory::SsvListed;
use hearth_api::text::plain;
use hearth_ssv::OperatorId;
use hearth_ssv::contract::{short_ether, yearly};
use hearth_ssv_dkg_client::ServerUrl;
use hearth_status::{meanings, typed_parts};
use hearth_types::ExecutionAddress;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// Size limit of a name, a place or a list of clients.
const MAX_TEXT_BYTES: usize = 48;
/// Size limit of a ceremony address.
const MAX_ADDRESS_BYTES: usize = 128;

/// Websites on which anyone can have a page.
const SHARED_SITES: [&str; 12] = [
    "discord.com",
    "discord.gg",
    "github.com",
    "linkedin.com",
    "linktr.ee",
    "medium.com",
    "t.me",
    "twitter.com",
    "x.com",
    "youtube.com",
    "gitlab.com",
    "facebook.com",
];
/// Domains that forms suggest by default or that list all operators, so they don't identify a
/// company.
const DEFAULT_SITES: [&str; 4] = ["dappnode.com", "dappnode.io", "example.com", "ssv.network"];

/// The parts that operators report, each with its field in the directory's JSON.
pub(super) const DEPENDENCY_FIELDS: [(Dependency, &str); 4] = [
    (Dependency::ExecutionClient, "eth1_node_client"),
    (Dependency::ConsensusClient, "eth2_node_client"),
    (Dependency::Provider, "setup_provider"),
    (Dependency::Country, "location"),
];

/// The directory's unverified claims about one operator. Its strings are short and have no control
/// characters, and an empty string means unknown.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct Entry {
    pub(crate) operator: OperatorId,
    pub(crate) name: String,
    pub(crate) account: ExecutionAddress,
    pub(crate) is_verified: bool,
    pub(crate) is_private: bool,
    /// The fee in wei, per block and per 32 ETH.
    pub(crate) fee: Option<u128>,
    /// The share of duties performed over the last 30 days, in hundredths of a percent.
    pub(crate) record: Option<u16>,
    pub(super) validators: u32,
    pub(super) parts: BTreeMap<Dependency, Vec<String>>,
    /// The host of its website, or its page on a shared site. This is only compared with other
    /// entries.
    pub(super) website: String,
    /// Its key ceremony address, or empty if it has no usable one.
    server: String,
    /// Whether the entry was downloaded in a practice run. No field of a response can set this.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) is_practice: bool,
}

/// Reduces a URL to its host. On a site where anyone can have a page, the path is kept too.
fn site_of(url: &str) -> &str {
    let page =
        url.rsplit("://").next().unwrap_or(url).trim_start_matches("www.").trim_end_matches('/');
    let host = page.split('/').next().unwrap_or(page);
    if SHARED_SITES.contains(&host) { page } else { host }
}

impl Entry {
    /// Parses one operator from the directory's response. Returns `None` if it has been deleted, or
    /// lacks an ID or an account.
    pub(super) fn parse(json: &Value) -> Option<Self> {
        let raw = |field: &str| json.get(field).and_then(Value::as_str).unwrap_or_default();
        let text = |field: &str| plain(raw(field).trim(), MAX_TEXT_BYTES).trim().to_owned();
        let flag = |field: &str| json.get(field).and_then(Value::as_bool) == Some(true);
        if flag("is_deleted") {
            return None;
        }

        let operator = OperatorId::new(json.get("id")?.as_u64()?)?;
        let account = raw("owner_address").to_lowercase().parse().ok()?;
        let record = match json.pointer("/performance/30d").and_then(Value::as_f64) {
            Some(percent) if (0.0..=100.0).contains(&percent) => {
                Some((percent * 100.0).round() as u16)
            }
            _ => None,
        };
        let validators = json.get("validators_count").and_then(Value::as_u64);

        // An address that had to be shortened or cleaned is no longer the one that was listed.
        let listed_server = raw("dkg_address").trim();
        let server = plain(listed_server, MAX_ADDRESS_BYTES);
        let is_usable = server == listed_server && ServerUrl::listed(&server).is_ok();

        Some(Self {
            operator,
            // Messages put the name in quotation marks, so it must not contain any itself.
            name: text("name").replace(['“', '”', '"'], "'"),
            account,
            is_verified: raw("type") == "verified_operator",
            is_private: flag("is_private"),
            fee: raw("eth_fee").parse().ok(),
            record,
            validators: validators.and_then(|count| u32::try_from(count).ok()).unwrap_or_default(),
            parts: DEPENDENCY_FIELDS
                .into_iter()
                .map(|(on, field)| (on, typed_parts(on, &text(field))))
                .collect(),
            website: site_of(&text("website_url").to_lowercase()).to_owned(),
            server: if is_usable { server } else { String::new() },
            is_practice: false,
        })
    }

    /// Address of its server for key ceremonies.
    pub fn server(&self) -> Option<ServerUrl> {
        let parse = if self.is_practice { ServerUrl::for_practice_run } else { ServerUrl::listed };
        parse(&self.server).ok()
    }

    /// Website of the operator, if that can identify a company.
    pub(super) fn own_website(&self) -> Option<&str> {
        let site = self.website.as_str();
        let is_default =
            DEFAULT_SITES.iter().any(|domain| format!(".{site}").ends_with(&format!(".{domain}")));
        if !site.contains('.') || is_default || SHARED_SITES.contains(&site) {
            return None;
        }
        Some(site)
    }

    /// The entry, formatted for display.
    pub fn to_listing(&self) -> SsvListed {
        SsvListed {
            number: self.operator.get(),
            name: self.name.clone(),
            verified: self.is_verified,
            private: self.is_private,
            record: self
                .record
                .map(|it| format!("{}.{:02}", it / 100, it % 100))
                .unwrap_or_default(),
            fee: self.fee.map(|fee| short_ether(yearly(fee))).unwrap_or_default(),
            validators: self.validators,
            parts: self.parts.values().flatten().cloned().collect(),
            server: self.server.clone(),
        }
    }

    /// Whether the entry matches a search. Each of the lowercase `words` must be its ID or occur in
    /// its name or parts. A single word also matches another spelling of one of its parts.
    pub(super) fn matches(&self, words: &str) -> bool {
        let has_all_words = words.split_whitespace().all(|word| self.has_word(word));
        has_all_words || self.has_part(words)
    }

    fn has_word(&self, word: &str) -> bool {
        let mut texts = self.parts.values().flatten().chain([&self.name]);
        self.operator.to_string() == word || texts.any(|text| text.to_lowercase().contains(word))
    }

    /// Whether `text` is a single word that names one of the entry's parts, in any spelling.
    fn has_part(&self, text: &str) -> bool {
        let is_one_word = !text.trim().contains(' ');
        is_one_word
            && self.parts.iter().any(|(on, names)| {
                let sought = meanings(*on, text);
                names.iter().flat_map(|name| meanings(*on, name)).any(|part| sought.contains(&part))
            })
    }
}
