//! A *recipe* describes, as data, where to download a client and how to run it. The built-in
//! recipes are in `recipes.toml`.
//!
//! A signed *catalogue* from a publisher can supply other recipes, which also name an exact version
//! and its files. A *maker* is the upstream team that releases a client.

use std::collections::BTreeMap;

use hearth_api::clients::ClientLayer;
use hearth_update::{Download, Version, this_system};
use serde::{Deserialize, Serialize};

use crate::release::Release;

/// The placeholders that an argument template may contain, in braces.
const PLACEHOLDERS: [&str; 12] = [
    "api_port",
    "checkpoint",
    "data",
    "engine_port",
    "fee_recipient",
    "home",
    "inner_port",
    "jwt",
    "network",
    "peer_port",
    "second_port",
    "tmp",
];
/// Condition that always holds. Its arguments come first.
const ALWAYS: &str = "always";

/// The role of a program.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Layer {
    /// Execution client.
    Execution,
    /// Consensus client.
    Consensus,
    /// A runtime that a client runs on, such as Java.
    Runtime,
}

impl From<ClientLayer> for Layer {
    fn from(layer: ClientLayer) -> Self {
        match layer {
            ClientLayer::Execution => Self::Execution,
            ClientLayer::Consensus => Self::Consensus,
        }
    }
}

/// How to get and run one client or runtime. Later versions of Hearth may add fields, which this
/// one ignores.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Recipe {
    /// The program's name, in letters only.
    pub name: String,
    pub layer: Layer,
    /// The version that a catalogue lists. The built-in recipes have none.
    pub version: Option<Version>,
    /// For each network, the lowest version that Hearth offers unless the owner names one.
    #[serde(default)]
    pub minimum: BTreeMap<String, Version>,
    #[serde(default)]
    pub license: String,
    /// The URL of the terms of use that the recipe's arguments accept on the owner's behalf.
    pub terms: Option<String>,
    /// Path of the program in its archive, without the top folder and without `.exe`.
    pub program: String,
    /// Whether the binary needs the other files in its archive.
    #[serde(default)]
    pub needs_folder: bool,
    /// Whether it needs Microsoft's Visual C++ runtime on Windows.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub needs_vc_runtime: bool,
    /// The name of the runtime that's executed instead of the program itself.
    pub runtime: Option<String>,
    /// The percentage of mainnet nodes that run this client.
    #[serde(default)]
    pub share: u8,
    /// The memory that the client needs.
    #[serde(default)]
    pub memory_gib: u32,
    /// The size of the client's data on mainnet.
    #[serde(default)]
    pub disk_gib: DiskUse,
    /// How long the client keeps event logs.
    pub log_days: Option<LogDays>,
    /// The extra disk space that the client needs for pruning.
    #[serde(default)]
    pub prune_gib: u32,
    /// How long the client's first sync takes on mainnet.
    #[serde(default)]
    pub hours: u32,
    /// The names of the latest forks that this version supports.
    #[serde(default)]
    pub forks: Vec<String>,
    /// The oldest version that can read this version's database. `None` if no earlier version is
    /// known to.
    pub oldest_reader: Option<Version>,
    /// Whether the operators should update within hours.
    #[serde(default)]
    pub urgent: bool,
    /// Versions that must not stay in use.
    #[serde(default)]
    pub withdrawn: Vec<Version>,
    /// Whether the publisher has run this version on a public testnet. Hearth only chooses a
    /// catalogue's version if so.
    #[serde(default)]
    pub tried: bool,
    /// Whether Hearth's tests have run these arguments with the real client.
    #[serde(default)]
    pub run: bool,
    /// The parts of the upstream source or manual that the arguments were checked against.
    #[serde(default)]
    pub checked: String,
    /// Where the program is released upstream.
    pub maker: Option<Maker>,
    /// How to find the upstream file for each system: a file name that may contain `{version}` and
    /// `{commit}`, or the query for Adoptium's API.
    pub sources: BTreeMap<String, String>,
    /// A note for the publisher in older recipes. It has no effect, but is preserved in a stored
    /// installation.
    pub proof: Option<serde_json::Value>,
    /// The download that a catalogue lists for each system.
    #[serde(default)]
    pub files: BTreeMap<String, Download>,
    /// Environment variables. Their values are templates.
    #[serde(default)]
    pub environment: BTreeMap<String, String>,
    /// The program's command line.
    #[serde(default)]
    pub arguments: Templates,
    /// A command line that runs once, to initialize a new database.
    #[serde(default)]
    pub prepare: Templates,
    /// Options that the program accepts, although its help doesn't list them.
    #[serde(default)]
    pub hidden_options: Vec<String>,
}

/// Size of a client's data.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct DiskUse {
    /// With the history since the merge.
    pub full: u32,
    /// With the shortest history.
    pub short: u32,
}

/// Days for which an execution client keeps logs. `None`: all since the merge.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct LogDays {
    /// With the full history.
    pub full: Option<u32>,
    /// With the short history.
    pub short: Option<u32>,
}

/// The upstream team that releases a program.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Maker {
    /// `OWNER/NAME` on GitHub.
    pub repository: String,
    /// Where the release files are hosted.
    #[serde(default)]
    pub hosting: Hosting,
    /// How releases are signed. `None` if they aren't.
    pub signature: Option<Signing>,
}

/// Where a maker hosts its files.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Hosting {
    /// The files are assets of the releases on GitHub.
    #[default]
    Assets,
    /// The files are under this URL, and GitHub has only the tags.
    Store(String),
    /// Adoptium's API, at this URL, lists the files.
    Adoptium(String),
}

/// Detached OpenPGP signatures of a maker.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Signing {
    /// Appended to a file's URL to get the URL of its signature.
    pub suffix: String,
    /// The name of an asset that lists the other assets' SHA-256 hashes. Its signature is used for
    /// a file that has no signature of its own.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub checksums: Option<String>,
    /// Fingerprint of the primary key.
    pub key: String,
    /// Fingerprint of the key for Windows, if it differs.
    pub windows_key: Option<String>,
}

impl Maker {
    /// Web page with the releases.
    pub(crate) fn page(&self) -> String {
        format!("https://github.com/{}/releases", self.repository)
    }
}

impl Signing {
    pub(crate) fn key_for(&self, system: &str) -> &str {
        match &self.windows_key {
            Some(key) if system.starts_with("windows") => key,
            _ => &self.key,
        }
    }
}

/// Argument templates, grouped by the conditions under which they apply, such as a network's name.
/// A key lists its conditions separated by spaces, and all of them must hold.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(transparent)]
pub struct Templates(pub BTreeMap<String, Vec<String>>);

impl Templates {
    /// The templates that apply when these `conditions` hold, starting with the unconditional ones.
    pub(crate) fn under(&self, conditions: &[&str]) -> impl Iterator<Item = &String> {
        let holds = |key: &str| key.split(' ').all(|condition| conditions.contains(&condition));
        let others =
            self.0.iter().filter(move |(key, _)| holds(key)).flat_map(|(_, templates)| templates);
        self.0.get(ALWAYS).into_iter().flatten().chain(others)
    }
}

/// Fills in a template's placeholders in one pass, so that a value is never read as a template.
/// Returns `None` if a placeholder has no value, or isn't closed.
pub(crate) fn fill(template: &str, value: impl Fn(&str) -> Option<String>) -> Option<String> {
    let mut filled = String::new();
    let mut rest = template;
    while let Some((before, after)) = rest.split_once('{') {
        let (name, after) = after.split_once('}')?;
        filled.extend([before, &value(name)?]);
        rest = after;
    }
    Some(filled + rest)
}

fn is_safe_path_part(part: &str) -> bool {
    part.starts_with(|c: char| c.is_ascii_alphanumeric())
        && part.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '-' | '_'))
}

fn has_only_known_placeholders(template: &str) -> bool {
    let dummy_value =
        |name: &str| if PLACEHOLDERS.contains(&name) { Some(String::new()) } else { None };
    fill(template, dummy_value).is_some()
}

/// An argument without its value.
pub(crate) fn option_name(argument: &str) -> &str {
    argument.split_once('=').map_or(argument, |(name, _)| name)
}

impl Recipe {
    /// Whether this version of Hearth can apply the recipe, and its names are safe to use in a
    /// path.
    pub fn is_valid(&self) -> bool {
        let has_safe_paths =
            is_safe_path_part(&self.name) && self.program.split('/').all(is_safe_path_part);
        if !has_safe_paths || !self.files.values().all(Download::is_valid) {
            return false;
        }

        let command_templates = self.arguments.0.values().chain(self.prepare.0.values()).flatten();
        let mut templates = command_templates.chain(self.environment.values());
        templates.all(|template| has_only_known_placeholders(template))
    }

    /// The release that a catalogue lists for this system, if any.
    pub(crate) fn listed(&self) -> Option<Release> {
        Some(Release::listed(self.version.clone()?, self.files.get(&this_system())?.clone()))
    }

    pub(crate) fn minimum_for(&self, network: &str) -> Option<&Version> {
        self.minimum.get(network)
    }

    /// Web page with the maker's releases.
    pub(crate) fn releases_page(&self) -> Option<String> {
        self.maker.as_ref().map(Maker::page)
    }

    /// How many days of event logs the client keeps, or `None` if it keeps all since the Merge. A
    /// short history of unknown length counts as zero days.
    pub fn log_days(&self, short_history: bool) -> Option<u32> {
        let days = self.log_days.unwrap_or(LogDays { full: None, short: Some(0) });
        if short_history { days.short } else { days.full }
    }

    /// Whether the recipe has arguments for a network.
    pub(crate) fn knows(&self, network: &str) -> bool {
        self.arguments.0.contains_key(network)
    }

    /// The size of the client's data on mainnet.
    pub(crate) const fn data_gib(&self, short_history: bool) -> u32 {
        if short_history { self.disk_gib.short } else { self.disk_gib.full }
    }

    /// Whether `file` is a name that the maker would give this program, such as
    /// `beacon-chain-v7.1.8-linux-amd64`.
    pub(crate) fn is_called(&self, file: &str) -> bool {
        let name = self.program.rsplit('/').next().unwrap_or_default().to_lowercase();
        file.to_lowercase()
            .strip_prefix(&name)
            .is_some_and(|rest| !rest.starts_with(char::is_alphanumeric))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Catalogue;

    #[test]
    fn built_in_recipes_pin_no_version_and_keep_two_weeks_of_logs() {
        for recipe in Catalogue::built_in().clients {
            let name = &recipe.name;
            assert!(
                recipe.version.is_none() && recipe.files.is_empty() && recipe.maker.is_some(),
                "{name}"
            );
            let keeps_enough = |short| recipe.log_days(short).is_none_or(|days| days >= 14);
            assert!(
                recipe.layer != Layer::Execution || (keeps_enough(true) && keeps_enough(false)),
                "{name}"
            );
        }
    }

    #[test]
    fn hoodi_admits_no_geth_or_nethermind_from_before_its_date_for_gloas() {
        let catalogue = Catalogue::built_in();
        for (client, without_date) in [("Geth", "1.17.10"), ("Nethermind", "2.2.2")] {
            let minimum = catalogue.named(client).unwrap().minimum_for("hoodi").unwrap();
            assert!(*minimum > Version::parse(without_date).unwrap(), "{client}");
        }
    }

    #[test]
    fn mainnet_has_a_date_for_gloas_and_needs_a_geth_that_knows_it() {
        let catalogue = Catalogue::built_in();
        let gloas = &catalogue.network("mainnet").unwrap().forks[0];
        assert_eq!(gloas.from_ms, (1_606_824_023 + 505_600 * 32 * 12) * 1_000);

        let minimum = catalogue.named("Geth").unwrap().minimum_for("mainnet").unwrap();
        assert!(*minimum > Version::parse("1.17.11").unwrap());
    }

    #[test]
    fn values_are_never_read_as_templates() {
        let value = |name: &str| (name == "data").then(|| "/a {jwt}; $(b)".to_owned());
        assert_eq!(fill("--datadir={data}/x", value).unwrap(), "--datadir=/a {jwt}; $(b)/x");
        assert_eq!([fill("{jwt}", value), fill("{data", value)], [None, None]);
    }

    #[test]
    fn recipe_with_an_unsafe_name_or_an_unknown_placeholder_is_invalid() {
        let geth = Catalogue::built_in().named("geth").unwrap().clone();
        let changes: [fn(&mut Recipe); 6] = [
            |it| it.name = "../Geth".into(),
            |it| it.program = "../geth".into(),
            |it| it.program = "/bin/sh".into(),
            |it| it.program = "geth.bat".into(),
            |it| it.program = "C:geth".into(),
            |it| drop(it.arguments.0.insert("later".into(), vec!["{unknown}".into()])),
        ];
        assert!(geth.is_valid());
        for (number, change) in changes.into_iter().enumerate() {
            let mut changed = geth.clone();
            change(&mut changed);
            assert!(!changed.is_valid(), "change {number}");
        }
    }

    #[test]
    fn subcommand_comes_first_and_every_condition_must_hold() {
        let groups = [("always", "bn"), ("a", "--a"), ("a short", "--short"), ("b", "--b")];
        let templates = Templates(groups.map(|(key, one)| (key.into(), vec![one.into()])).into());
        assert_eq!(Vec::from_iter(templates.under(&["a", "full"])), ["bn", "--a"]);
        assert_eq!(Vec::from_iter(templates.under(&["a", "short"])), ["bn", "--a", "--short"]);
    }

    #[test]
    fn name_of_a_download_tells_its_client() {
        let catalogue = Catalogue::built_in();
        for (file, client) in [
            ("beacon-chain-v7.1.8-windows-amd64.exe", Some("Prysm")),
            ("Geth.exe", Some("Geth")),
            ("nimbus_beacon_node", Some("Nimbus")),
            ("java", Some("Java")),
            ("rethink", None),
        ] {
            let found = catalogue.clients.iter().find(|recipe| recipe.is_called(file));
            assert_eq!(found.map(|recipe| recipe.name.as_str()), client, "{file}");
        }
    }
}
