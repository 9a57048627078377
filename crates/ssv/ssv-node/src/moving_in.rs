//! Imports an operator's key and settings from the SSV node, SSV's own client. They're read from
//! its `config.yaml`, or from a file with its environment variables.
//!
//! The SSV node's network key is deliberately not imported. Gossip passes no messages between two
//! nodes with the same network key, so we wouldn't notice if the old node were still running.
//!
//! Source: the manual and the help of that program, version 2.3.

mod variables;

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::path::{Component, Path, PathBuf};

use hearth_api::secret::Secret;
use hearth_beacon::NodeUrl;
use hearth_files::read::read_text;
use hearth_files::yaml::{self, InvalidYaml};
use hearth_settings::{Settings, check_gas_limit};
use hearth_ssv::OperatorPrivateKey;
use hearth_ssv_duties::OperatorConfig;
use hearth_ssv_gossip::{read_boot_node, read_peer};
use hearth_text::text;
use hearth_types::SsvNetwork;
use toml::{Table, Value};

use crate::error::{OperatorError, file_error, refused};
use crate::key_file::OperatorKeyFile;

const MAX_CONFIG_BYTES: u64 = 256 << 10;
const GRAFFITI_BYTES: usize = 32;
/// The SSV node's volume in ssv-stack, a Docker Compose setup.
const STACK_VOLUME: &str = "ssv-node-data";

// Names of settings in `config.yaml`.
const KEY_FILE: &str = "KeyStore.PrivateKeyFile";
const BEACON_NODES: &str = "eth2.BeaconNodeAddr";
const GAS_LIMIT: &str = "ssv.ValidatorOptions.ExperimentalGasLimit";

/// An SSV node's configuration file.
pub(crate) struct NodeConfig {
    path: PathBuf,
    format: Format,
    /// The values of each setting, by its dotted name in `config.yaml`, such as `p2p.TcpPort`.
    values: BTreeMap<String, Vec<String>>,
}

#[derive(Clone, Copy)]
enum Format {
    Yaml,
    Variables,
}

/// Returns a beacon node's URL if it's valid. The SSV node also takes an address without a scheme.
fn parse_beacon_url(text: &str) -> Option<String> {
    let url = if text.contains("://") { text.to_owned() } else { format!("http://{text}") };
    url.parse::<NodeUrl>().ok()?;
    Some(url)
}

impl NodeConfig {
    /// Reads a configuration file. Returns `None` if the file's name suggests neither YAML nor
    /// environment variables.
    pub(crate) fn read(path: &Path) -> Result<Option<Self>, OperatorError> {
        let name = path.file_name().unwrap_or_default().to_string_lossy().to_lowercase();
        let format = match name.rsplit('.').next() {
            Some("yaml" | "yml") => Format::Yaml,
            _ if name.split('.').any(|part| part == "env") => Format::Variables,
            _ => return Ok(None),
        };

        let text =
            read_text(path, MAX_CONFIG_BYTES).map_err(|error| file_error(path)(error.into()))?;
        let values = match format {
            Format::Yaml => {
                let documents = yaml::entries(&text).map_err(|InvalidYaml { line }| {
                    refused(text!("ssvOperator.config.noYaml", path = path.display(), line))
                })?;
                documents.into_iter().next().unwrap_or_default()
            }
            Format::Variables => variables::read(&text),
        };
        Ok(Some(Self { path: path.to_owned(), format, values }))
    }

    /// Loads the operator key. If `password` isn't empty, it's used instead of the configured
    /// password file.
    pub(crate) fn key(&self, password: &Secret) -> Result<OperatorPrivateKey, OperatorError> {
        // Without a key file, the configuration must contain the key itself.
        if self.list(KEY_FILE).next().is_none() {
            let missing = || refused(text!("ssvOperator.config.noKey", path = self.path.display()));
            let text = self.list("OperatorPrivateKey").next().ok_or_else(missing)?;
            return OperatorPrivateKey::parse(text)
                .map_err(|_| self.invalid_setting("OperatorPrivateKey"));
        }

        let sealed = self.find_file(KEY_FILE).ok_or_else(|| {
            let name = self.name_in_file(KEY_FILE);
            refused(text!("ssvOperator.config.keyElsewhere", name, path = self.path.display()))
        })?;

        // Errors name the setting but not its value, which may be the password itself instead of a
        // path.
        let name = self.name_in_file("KeyStore.PasswordFile");
        let no_password =
            || refused(text!("ssvOperator.config.noPassword", name, path = self.path.display()));
        let password = if password.reveal().is_empty() {
            let path = self.find_file("KeyStore.PasswordFile").ok_or_else(no_password)?;
            read_text(&path, MAX_CONFIG_BYTES).map_err(|_| no_password())?.trim().into()
        } else {
            password.clone()
        };
        OperatorKeyFile::read(&sealed).and_then(|file| file.open(&password)).map_err(refused)
    }

    /// Translates the configuration into the form of `settings.toml`. If this node has clusters,
    /// only the `ssv` table is taken, because the other settings would affect them too.
    pub(crate) fn settings(
        &self,
        current: &Settings,
        has_clusters: bool,
    ) -> Result<Table, OperatorError> {
        let mut settings = Table::new();
        let ssv = self.p2p_settings()?;
        if !ssv.is_empty() {
            settings.insert("ssv".into(), Value::Table(ssv));
        }
        if has_clusters {
            return Ok(settings);
        }

        if current.beacon_nodes.is_empty() {
            let urls = self.parsed_values(BEACON_NODES, parse_beacon_url)?;
            if !urls.is_empty() {
                settings.insert("beacon-nodes".into(), urls.into());
            }
        }

        let limits =
            self.parsed_values(GAS_LIMIT, |text| check_gas_limit(text.parse().ok()?).ok())?;
        if let Some(limit) = limits.first() {
            settings.insert("gas-limit".into(), limit.cast_signed().into());
        }

        // `list` would split the graffiti, so it only tells us whether there is one.
        if self.list("Graffiti").next().is_some()
            && let Some(text) = self.values.get("Graffiti").and_then(|all| all.first())
        {
            settings
                .insert("graffiti".into(), hearth_api::text::plain(text, GRAFFITI_BYTES).into());
        }

        // The SSV node has no such setting, and takes a builder's block from its beacon node.
        settings.insert("builders".into(), true.into());
        Ok(settings)
    }

    /// The ports, public address and peers, for the `ssv` table.
    fn p2p_settings(&self) -> Result<Table, OperatorError> {
        let mut ssv = Table::new();
        if let Some(port) =
            self.parsed_values("p2p.TcpPort", |text| text.parse::<u16>().ok())?.first()
        {
            ssv.insert("listen".into(), format!("0.0.0.0:{port}").into());
        }
        if let Some(port) =
            self.parsed_values("p2p.UdpPort", |text| text.parse::<u16>().ok())?.first()
        {
            ssv.insert("discovery-port".into(), i64::from(*port).into());
        }

        let addresses =
            self.validated_values("p2p.HostAddress", |text| text.parse::<IpAddr>().is_ok())?;
        if let Some(address) = addresses.into_iter().next() {
            ssv.insert("public-ip".into(), address);
        }

        let peers = self.validated_values("p2p.TrustedPeers", |text| read_peer(text).is_ok())?;
        if !peers.is_empty() {
            ssv.insert("peers".into(), Value::Array(peers));
        }
        let boot_nodes =
            self.validated_values("p2p.Bootnodes", |text| read_boot_node(text).is_ok())?;
        if !boot_nodes.is_empty() {
            ssv.insert("boot-nodes".into(), Value::Array(boot_nodes));
        }
        Ok(ssv)
    }

    /// A setting's values as they're written. Fails if any of them is invalid.
    fn validated_values(
        &self,
        name: &str,
        is_valid: fn(&str) -> bool,
    ) -> Result<Vec<Value>, OperatorError> {
        self.parsed_values(name, |text| if is_valid(text) { Some(Value::from(text)) } else { None })
    }

    /// Returns warnings for the user about settings that may not work the same way here. `current`
    /// are this node's settings, and `imported` is the result of [`Self::settings`].
    pub(crate) fn warnings(
        &self,
        current: &Settings,
        imported: &Table,
        network: Option<&str>,
    ) -> Vec<String> {
        let mut sentences = Vec::new();
        let old_network = self.list("ssv.Network").next().and_then(SsvNetwork::by_name);
        if let Some(old_network) = old_network
            && let Some(network) = network
            && old_network.name != network
        {
            sentences.push(text!(
                "ssvOperator.remaining.network",
                earlier = old_network.name,
                network
            ));
        }

        if imported.contains_key("beacon-nodes") && self.list(BEACON_NODES).any(may_be_container) {
            sentences.push(text!("ssvOperator.remaining.container"));
        }

        let default_limit = OperatorConfig::DEFAULT_GAS_LIMIT;
        let old_limit =
            self.list(GAS_LIMIT).next().and_then(|text| text.parse().ok()).unwrap_or(default_limit);
        let limit = match current.gas_limit {
            Some(configured) => configured,
            None if imported.contains_key("gas-limit") => old_limit,
            None => default_limit,
        };
        if limit != old_limit {
            sentences.push(text!("ssvOperator.remaining.gasLimit", earlier = old_limit, limit));
        }
        sentences
    }

    /// A setting's values, which may be written as a list or separated by semicolons. Empty and
    /// null values are skipped.
    fn list(&self, name: &str) -> impl Iterator<Item = &str> {
        let items = self.values.get(name).into_iter().flatten().flat_map(|text| text.split(';'));
        items.map(str::trim).filter(|item| !matches!(*item, "" | "~" | "null"))
    }

    /// Parses each of a setting's values. Fails if any of them is invalid.
    fn parsed_values<T>(
        &self,
        name: &str,
        parse: impl Fn(&str) -> Option<T>,
    ) -> Result<Vec<T>, OperatorError> {
        self.list(name).map(parse).collect::<Option<_>>().ok_or_else(|| self.invalid_setting(name))
    }

    /// Finds the file that a setting names. The path may only be valid inside a container, so this
    /// also looks for the file name in the likely volumes next to the configuration. No other
    /// folder is searched, because it might hold another operator's key.
    fn find_file(&self, name: &str) -> Option<PathBuf> {
        let given = Path::new(self.list(name).next()?);
        let folder = self.path.parent()?;
        let file = given.file_name()?;
        let mut places =
            vec![folder.join(given), folder.join(file), folder.join(STACK_VOLUME).join(file)];
        // The file's parent folder may be a volume, either beside the configuration or one level
        // up.
        if let Some(Component::Normal(volume)) = given.components().nth_back(1) {
            places.extend([folder, &folder.join("..")].map(|above| above.join(volume).join(file)));
        }
        places.into_iter().find(|place| place.is_file())
    }

    /// What a setting is called in this file: its YAML name or its environment variable.
    fn name_in_file<'a>(&self, name: &'a str) -> &'a str {
        match self.format {
            Format::Yaml => name,
            Format::Variables => variables::name_of(name).unwrap_or(name),
        }
    }

    /// The error for an invalid setting. It doesn't show the value, which may be a secret.
    fn invalid_setting(&self, name: &str) -> OperatorError {
        let name = self.name_in_file(name);
        refused(text!("ssvOperator.config.wrong", name, path = self.path.display()))
    }
}

/// Whether the host of an address looks like a name that only containers resolve.
fn may_be_container(address: &str) -> bool {
    let rest = address.split_once("://").map_or(address, |(_, rest)| rest);
    let host_and_port =
        rest.split('/').next().and_then(|start| start.rsplit('@').next()).unwrap_or_default();
    let host = host_and_port.split(':').next().unwrap_or_default();
    host == "host.docker.internal" || (host != "localhost" && !host.contains(['.', '[']))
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
            let settings =
                |has_clusters| config.settings(&Settings::default(), has_clusters).unwrap();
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
            opened
                .map(|opened| opened.public_key() == key.public_key())
                .map_err(|error| error.to_string())
        };
        assert!(open(CONFIG, "").unwrap_err().contains("password"));
        assert_eq!(open(CONFIG, "a long password"), Ok(true));
        std::fs::write(folder.path().join("password"), "a long password\n").unwrap();
        assert_eq!(open(CONFIG, ""), Ok(true));
        assert_eq!(open(&format!("OperatorPrivateKey: {}", *key.to_base64()), ""), Ok(true));
        assert!(
            open("SSVSigner: {Endpoint: http://signer}", "")
                .unwrap_err()
                .contains("doesn't specify an operator key")
        );
    }

    #[test]
    fn error_names_the_place_and_not_the_value() {
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join("key.json"), "{}").unwrap();
        let error = |content: &str| {
            let config = read(folder.path(), content);
            let all = config.and_then(|it| {
                Ok((it.settings(&Settings::default(), false)?, it.key(&"".into())?))
            });
            all.unwrap_err().to_string()
        };
        for (content, place) in [
            ("OperatorPrivateKey: secret", "OperatorPrivateKey"),
            ("KeyStore: {PrivateKeyFile: key.json, PasswordFile: secret}", "PasswordFile"),
            ("KeyStore: {PrivateKeyFile: secret}", "PrivateKeyFile"),
            ("p2p: {TrustedPeers: [/ip4/192.0.2.1/tcp/1/p2p/secret]}", "p2p.TrustedPeers"),
            ("p2p: {Bootnodes: 'enr:-secret'}", "p2p.Bootnodes"),
            ("p2p: {TcpPort: secret}", "p2p.TcpPort"),
            ("p2p:\n  TcpPort: 1\n OperatorPrivateKey: secret", "line 3"),
            (&"[".repeat(100), "line 1"),
        ] {
            assert!(
                error(content).contains(place) && !error(content).contains("secret"),
                "{}",
                error(content)
            );
        }
    }

    #[test]
    fn key_is_found_in_the_volumes_of_a_container_or_the_error_says_where_to_put_it() {
        let rng = &mut rand::rng();
        let key = OperatorPrivateKey::generate(rng).unwrap();
        let sealed = key.seal(&Password::new("c2FsdA/+="), Cost::Insecure, rng).unwrap();
        let yaml =
            "KeyStore: {PrivateKeyFile: /ssv-secrets/key, PasswordFile: /ssv-secrets/password}";
        let variables = "PRIVATE_KEY_FILE=/ssv-data/key\nPASSWORD_FILE=/ssv-data/password";
        for (name, file, content, volume, refusal) in [
            ("Stereum", "node/config.yaml", yaml, "ssv-secrets", None),
            ("volume below the settings", "node/config.yml", yaml, "node/ssv-secrets", None),
            ("ssv-stack", "node/ssv.env", variables, "node/ssv-node-data", None),
            ("one folder", "node/.env", variables, "node", None),
            ("copy of the settings", "node/ssv.env.txt", variables, "node/ssv-data", None),
            ("another operator", "node/config.yaml", yaml, "other", Some("into the same folder")),
            ("unknown volume", "node/ssv.env", variables, "node/other", Some("PRIVATE_KEY_FILE")),
            ("compose file", "node/compose.yaml", "services: {}", "node", Some("ssv.env")),
        ] {
            let root = tempfile::tempdir().unwrap();
            let volume = root.path().join(volume);
            std::fs::create_dir(root.path().join("node")).unwrap();
            std::fs::create_dir_all(&volume).unwrap();
            std::fs::write(volume.join("key"), &sealed).unwrap();
            std::fs::write(volume.join("password"), "c2FsdA/+=\n").unwrap();
            std::fs::write(root.path().join(file), content).unwrap();

            let opened =
                NodeConfig::read(&root.path().join(file)).unwrap().unwrap().key(&"".into());
            match refusal {
                None => assert_eq!(opened.expect(name).public_key(), key.public_key()),
                Some(words) => assert!(opened.unwrap_err().to_string().contains(words), "{name}"),
            }
        }
    }

    #[test]
    fn settings_that_may_not_work_here_are_named() {
        let folder = tempfile::tempdir().unwrap();
        for (content, has_clusters, expected) in [
            (CONFIG, false, None),
            (CONFIG, true, Some("60000000")),
            ("ssv: {Network: hoodi}", false, None),
            ("ssv: {Network: mainnet}", false, Some("mainnet")),
            ("eth2: {BeaconNodeAddr: 'http://stereum-1f:5052'}", false, Some("container")),
            ("eth2: {BeaconNodeAddr: 'host.docker.internal:5052'}", false, Some("container")),
            ("eth2: {BeaconNodeAddr: 'http://stereum-1f:5052'}", true, None),
            ("eth2: {BeaconNodeAddr: 'http://user:word@[::1]:5052'}", false, None),
        ] {
            let own = Settings::default();
            let config = read(folder.path(), content).unwrap();
            let found =
                config.warnings(&own, &config.settings(&own, has_clusters).unwrap(), Some("hoodi"));
            assert_eq!(found.len(), usize::from(expected.is_some()), "{content}");
            assert!(expected.is_none_or(|word| found[0].contains(word)), "{found:?}");
        }
    }
}
