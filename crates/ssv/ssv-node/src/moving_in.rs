//! Key and settings in `config.yaml` of the SSV node.
//!
//! Its network key stays behind: gossip would hide the messages of that program from a node with the same key.
//!
//! Source: the manual and the help of that program, version 2.3.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::path::{Path, PathBuf};

use hearth_api::secret::Secret;
use hearth_beacon::NodeUrl;
use hearth_files::read::read_text;
use hearth_settings::{Settings, check_gas_limit};
use hearth_ssv::OperatorPrivateKey;
use hearth_ssv_gossip::{read_boot_node, read_peer};
use hearth_text::text;
use toml::{Table, Value};
use yaml_rust2::parser::{Event, Parser};

use crate::error::{OperatorError, of_file, refused};
use crate::key_file::OperatorKeyFile;

const MAX_BYTES: u64 = 256 << 10;
/// Most levels of a file. Real ones have three.
const MAX_LEVELS: usize = 16;
const GRAFFITI_BYTES: usize = 32;

/// Values of the file, by names such as `p2p.TcpPort`.
pub(crate) struct NodeConfig {
    path: PathBuf,
    values: BTreeMap<String, Vec<String>>,
}

impl NodeConfig {
    /// Reads a file. `None`: its name is not that of YAML.
    pub(crate) fn read(path: &Path) -> Result<Option<Self>, OperatorError> {
        if !path.extension().is_some_and(|it| it.eq_ignore_ascii_case("yaml") || it.eq_ignore_ascii_case("yml"))
        {
            return Ok(None);
        }
        let text = read_text(path, MAX_BYTES).map_err(|error| of_file(path)(error.into()))?;
        let values = flatten(&text)
            .map_err(|line| refused(text!("ssvOperator.config.noYaml", path = path.display(), line)))?;
        Ok(Some(Self { path: path.to_owned(), values }))
    }

    /// The operator key. A `password` that is not empty replaces the file with the password.
    pub(crate) fn key(&self, password: &Secret) -> Result<OperatorPrivateKey, OperatorError> {
        let Some(sealed) = self.file("KeyStore.PrivateKeyFile") else {
            let missing = || refused(text!("ssvOperator.config.noKey", path = self.path.display()));
            let text = self.list("OperatorPrivateKey").next().ok_or_else(missing)?;
            return OperatorPrivateKey::parse(text).map_err(|_| self.wrong("OperatorPrivateKey"));
        };
        // The name of that file is not shown, because it may be the password.
        let no_password = || refused(text!("ssvOperator.config.noPassword", path = self.path.display()));
        let password = match self.file("KeyStore.PasswordFile").filter(|_| password.reveal().is_empty()) {
            Some(path) => read_text(&path, MAX_BYTES).map_err(|_| no_password())?.trim().into(),
            None if password.reveal().is_empty() => return Err(no_password()),
            None => password.clone(),
        };
        OperatorKeyFile::read(&sealed).and_then(|file| file.open(&password)).map_err(refused)
    }

    /// Its settings in the form of `settings.toml`. Those of the whole node would change its clusters, if it has some.
    pub(crate) fn settings(&self, own: &Settings, has_clusters: bool) -> Result<Table, OperatorError> {
        let text_if =
            |name, fits: fn(&str) -> bool| self.parsed(name, |text| fits(text).then(|| Value::from(text)));
        let port = |name| self.parsed(name, |text| text.parse::<u16>().ok());
        let first = |values: Vec<Value>| values.into_iter().next();
        let all = |values: Vec<Value>| (!values.is_empty()).then_some(Value::Array(values));
        let table = |values: &[(&str, Option<Value>)]| {
            Table::from_iter(
                values.iter().filter_map(|(name, value)| Some(((*name).to_owned(), value.clone()?))),
            )
        };
        let ssv = table(&[
            ("listen", port("p2p.TcpPort")?.first().map(|port| format!("0.0.0.0:{port}").into())),
            ("discovery-port", port("p2p.UdpPort")?.first().map(|port| i64::from(*port).into())),
            ("public-ip", first(text_if("p2p.HostAddress", |text| text.parse::<IpAddr>().is_ok())?)),
            ("peers", all(text_if("p2p.TrustedPeers", |text| read_peer(text).is_ok())?)),
            ("boot-nodes", all(text_if("p2p.Bootnodes", |text| read_boot_node(text).is_ok())?)),
        ]);
        let mut settings = table(&[("ssv", (!ssv.is_empty()).then_some(Value::Table(ssv)))]);
        if !has_clusters {
            let limit = |text: &str| Some(Value::from(check_gas_limit(text.parse().ok()?).ok()?.cast_signed()));
            let graffiti =
                self.list("Graffiti").next().and(self.values.get("Graffiti")).and_then(|all| all.first());
            let graffiti = graffiti.map(|text| Value::from(hearth_api::text::plain(text, GRAFFITI_BYTES)));
            // The SSV node also takes an address without a scheme.
            let url = |text: &str| {
                let url = if text.contains("://") { text.to_owned() } else { format!("http://{text}") };
                url.parse::<NodeUrl>().ok().map(|_| Value::from(url))
            };
            let beacon_nodes =
                if own.beacon_nodes.is_empty() { self.parsed("eth2.BeaconNodeAddr", url)? } else { Vec::new() };
            settings.extend(table(&[
                ("beacon-nodes", all(beacon_nodes)),
                ("gas-limit", first(self.parsed("ssv.ValidatorOptions.ExperimentalGasLimit", limit)?)),
                ("graffiti", graffiti),
                // The SSV node has no such setting, and takes a builder's block from its beacon node.
                ("builders", Some(true.into())),
            ]));
        }
        Ok(settings)
    }

    /// Items of a list, or of a text with semicolons.
    fn list(&self, name: &str) -> impl Iterator<Item = &str> {
        let items = self.values.get(name).into_iter().flatten().flat_map(|text| text.split(';'));
        items.map(str::trim).filter(|item| !matches!(*item, "" | "~" | "null"))
    }

    fn parsed<T>(&self, name: &str, parse: impl Fn(&str) -> Option<T>) -> Result<Vec<T>, OperatorError> {
        self.list(name).map(parse).collect::<Option<_>>().ok_or_else(|| self.wrong(name))
    }

    /// A path may be one inside of a container, so a file of that name next to the settings counts too.
    fn file(&self, name: &str) -> Option<PathBuf> {
        let given = Path::new(self.list(name).next()?);
        let folder = self.path.parent()?;
        let nearby = folder.join(given.file_name()?);
        Some(if folder.join(given).exists() || !nearby.exists() { folder.join(given) } else { nearby })
    }

    /// The value is not shown, because it may be a secret.
    fn wrong(&self, name: &str) -> OperatorError {
        refused(text!("ssvOperator.config.wrong", name, path = self.path.display()))
    }
}

/// Texts of a YAML document by their names. References are not followed. Errors: the line that is not understood.
fn flatten(text: &str) -> Result<BTreeMap<String, Vec<String>>, usize> {
    /// Open list, or open map with the name whose value comes next.
    enum Level {
        List,
        Map(Option<String>),
    }
    let mut parser = Parser::new_from_str(text);
    let mut levels = Vec::new();
    let mut values: BTreeMap<String, Vec<String>> = BTreeMap::new();
    loop {
        let (event, at) = parser.next_token().map_err(|error| error.marker().line())?;
        match (event, levels.last_mut()) {
            (Event::StreamEnd, _) => return Ok(values),
            (Event::Scalar(name, ..), Some(Level::Map(next @ None))) => {
                *next = Some(name);
                continue;
            }
            (Event::Scalar(value, ..), _) => {
                let names = levels
                    .iter()
                    .filter_map(|level| if let Level::Map(name) = level { name.as_deref() } else { None });
                let name = names.collect::<Vec<_>>().join(".");
                if name.len() > 200 {
                    return Err(at.line());
                }
                values.entry(name).or_default().push(value);
            }
            (Event::SequenceStart(..), _) => levels.push(Level::List),
            (Event::MappingStart(..), _) => levels.push(Level::Map(None)),
            (Event::SequenceEnd | Event::MappingEnd, _) => drop(levels.pop()),
            _ => {}
        }
        if levels.len() > MAX_LEVELS {
            return Err(at.line());
        }
        if let Some(Level::Map(name)) = levels.last_mut() {
            *name = None;
        }
    }
}

#[cfg(test)]
mod tests {
    use hearth_keystore::{Cost, Password};

    use super::*;

    const CONFIG: &str = "
eth2:
  BeaconNodeAddr: localhost:5052;https://beacon.example
ssv:
  ValidatorOptions: {ExperimentalGasLimit: 60000000}
p2p:
  # HostAddress: 192.0.2.9
  TcpPort: 13002
  UdpPort: '12002'
  Bootnodes: \"\"
  TrustedPeers:
    - /ip4/192.0.2.1/tcp/13001/p2p/16Uiu2HAmLsiTAmvp2Ng6fzB3BhfpZERuyP151T18bDEZHrqPuy2z
KeyStore:
  PrivateKeyFile: /data/encrypted_private_key.json
  PasswordFile: ./password
Graffiti: one; two
";

    fn read(folder: &Path, content: impl AsRef<[u8]>) -> Result<NodeConfig, OperatorError> {
        std::fs::write(folder.join("Config.YAML"), content).unwrap();
        NodeConfig::read(&folder.join("Config.YAML")).map(Option::unwrap)
    }

    #[test]
    fn settings_are_translated_in_each_encoding_and_a_node_with_clusters_keeps_its_own() {
        let folder = tempfile::tempdir().unwrap();
        let ssv = "[ssv]\nlisten = '0.0.0.0:13002'\ndiscovery-port = 12002\n\
                   peers = ['/ip4/192.0.2.1/tcp/13001/p2p/16Uiu2HAmLsiTAmvp2Ng6fzB3BhfpZERuyP151T18bDEZHrqPuy2z']";
        let all = "beacon-nodes = ['http://localhost:5052', 'https://beacon.example']\n\
                   builders = true\ngas-limit = 60000000\ngraffiti = 'one; two'\n";
        let windows = format!("\u{feff}{}", CONFIG.replace('\n', "\r\n"));
        let utf16 = windows.encode_utf16().flat_map(u16::to_le_bytes).collect();
        for content in [CONFIG.into(), windows.into_bytes(), utf16] {
            let config = read(folder.path(), content).unwrap();
            let settings = |has_clusters| config.settings(&Settings::default(), has_clusters).unwrap();
            assert_eq!(
                [settings(false), settings(true)],
                [&format!("{all}{ssv}"), ssv].map(|text| text.parse().unwrap())
            );
        }
    }

    #[test]
    fn key_is_in_the_file_or_sealed_next_to_it() {
        let folder = tempfile::tempdir().unwrap();
        let rng = &mut rand::rng();
        let key = OperatorPrivateKey::generate(rng).unwrap();
        let sealed = key.seal(&Password::new("a long password"), Cost::Insecure, rng).unwrap();
        std::fs::write(folder.path().join("encrypted_private_key.json"), sealed).unwrap();
        let open = |content: &str, password: &str| {
            let opened = read(folder.path(), content).unwrap().key(&password.into());
            opened.map(|opened| opened.public_key() == key.public_key()).map_err(|error| error.to_string())
        };
        assert!(open(CONFIG, "").unwrap_err().contains("password"));
        assert_eq!(open(CONFIG, "a long password"), Ok(true));
        std::fs::write(folder.path().join("password"), "a long password\n").unwrap();
        assert_eq!(open(CONFIG, ""), Ok(true));
        assert_eq!(open(&format!("OperatorPrivateKey: {}", *key.to_base64()), ""), Ok(true));
        assert!(
            open("SSVSigner: {Endpoint: http://signer}", "").unwrap_err().contains("names no operator key")
        );
    }

    #[test]
    fn error_names_the_place_and_not_the_value() {
        let folder = tempfile::tempdir().unwrap();
        let error = |content: &str| {
            let config = read(folder.path(), content);
            let all =
                config.and_then(|it| Ok((it.settings(&Settings::default(), false)?, it.key(&"".into())?)));
            all.unwrap_err().to_string()
        };
        for (content, place) in [
            ("OperatorPrivateKey: secret", "OperatorPrivateKey"),
            ("KeyStore: {PrivateKeyFile: key.json, PasswordFile: secret}", "PasswordFile"),
            ("p2p: {TrustedPeers: [/ip4/192.0.2.1/tcp/1/p2p/secret]}", "p2p.TrustedPeers"),
            ("p2p: {Bootnodes: 'enr:-secret'}", "p2p.Bootnodes"),
            ("p2p: {TcpPort: secret}", "p2p.TcpPort"),
            ("p2p:\n  TcpPort: 1\n OperatorPrivateKey: secret", "line 3"),
            (&"[".repeat(100), "line 1"),
        ] {
            assert!(error(content).contains(place) && !error(content).contains("secret"), "{}", error(content));
        }
    }
}
