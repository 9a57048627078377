//! Checks the values of the settings before a node starts with them.

use std::path::Path;

use hearth_beacon::NodeUrl;
use hearth_p2p::{check_listen_address, check_peer_address, check_relay_address};
use hearth_types::typed::items;
use toml::de::{DeTable, DeValue};

use crate::file::MAX_BATTERY_LIMIT;
use crate::secrets::redacted_error;
use crate::settings::{FILE_NAME, Settings, SettingsError, first_faults, line_of, read_text};

/// Size of the graffiti in a block.
const GRAFFITI_BYTES: usize = 32;

/// Checks that a node can start with `settings`, which combine the file in `folder` and the command
/// line.
///
/// Errors: the invalid values.
pub fn check_settings(settings: &Settings, folder: &Path) -> Result<(), SettingsError> {
    let faults = faults_of_values(settings, &read_text(folder).unwrap_or_default());
    if faults.is_empty() { Ok(()) } else { Err(SettingsError::Unusable(faults)) }
}

/// Invalid value.
pub(crate) struct Fault {
    /// Key in the file.
    pub(crate) key: &'static str,
    /// The entry that has the value, if the key is that of a table.
    entry: Option<String>,
    /// The value as given, used to find its line. It may contain a password.
    value: String,
    /// What's wrong, and what the value should look like. It may quote the value.
    pub(crate) reason: String,
}

impl Fault {
    fn new(key: &'static str, value: &str, reason: String) -> Self {
        Self { key, entry: None, value: value.to_owned(), reason }
    }

    /// The key, followed by the entry if there is one.
    pub(crate) fn path(&self) -> Vec<String> {
        std::iter::once(self.key.to_owned()).chain(self.entry.clone()).collect()
    }

    /// Finds the line on which a settings file has this value.
    pub(crate) fn line_in(&self, text: &str) -> Option<usize> {
        let table = DeTable::parse(text).ok()?;
        let setting = table.get_ref().get(self.key)?;
        let entry = match (setting.get_ref(), &self.entry) {
            (DeValue::Table(entries), Some(name)) => entries.get(name.as_str()),
            _ => None,
        };
        find_value(entry.unwrap_or(setting), &self.value).map(|at| line_of(text, at))
    }
}

/// Describes the invalid values, with line numbers for those found in the file's `text`. Values
/// from the command line have none.
fn faults_of_values(settings: &Settings, text: &str) -> Vec<String> {
    let place = |fault: &Fault| match fault.line_in(text) {
        Some(line) => format!("line {line} of {FILE_NAME}, {}", fault.key),
        None => fault.key.to_owned(),
    };
    let reason = |fault: &Fault| redacted_error(&fault.reason, &fault.value.as_str().into());
    first_faults(
        faults(settings).iter().map(|fault| format!("{}: {}", place(fault), reason(fault))),
    )
}

/// Finds the values that a node can't start with.
pub(crate) fn faults(settings: &Settings) -> Vec<Fault> {
    let mut faults = Vec::new();

    for (url, number) in settings.beacon_nodes.iter().zip(1_usize..) {
        if let Err(error) = url.parse::<NodeUrl>() {
            // The error doesn't quote the URL, which may have a password.
            let is_only_one = settings.beacon_nodes.len() == 1;
            let item = if is_only_one { String::new() } else { format!("item {number}: ") };
            faults.push(Fault::new(
                "beacon-nodes",
                url,
                format!("{item}{error}. Give http://127.0.0.1:5052, for example"),
            ));
        }
    }

    if let Some((url, Err(error))) =
        settings.obol_api.as_ref().map(|url| (url, url.parse::<NodeUrl>()))
    {
        faults.push(Fault::new("obol-api", url, error.to_string()));
    }

    for address in &settings.listen {
        if let Err(error) = check_listen_address(address) {
            faults.push(Fault::new(
                "listen",
                address,
                format!("{error}. Give 0.0.0.0:3610, for example"),
            ));
        }
    }

    for (number, addresses) in &settings.peers {
        for address in addresses {
            if let Err(error) = check_peer_address(address) {
                let reason =
                    format!("operator {number}: {error}. Give 192.0.2.20:3610, for example");
                let entry = Some(number.to_string());
                faults.push(Fault { entry, ..Fault::new("peers", address, reason) });
            }
        }
    }

    for relay in &settings.relays {
        if let Err(error) = check_relay_address(relay) {
            faults.push(Fault::new("relays", relay, error.to_string()));
        }
    }

    if let Err(error) = settings.validator_api() {
        let address = settings.validator_api.map(|address| address.to_string()).unwrap_or_default();
        faults.push(Fault::new("validator-api", &address, error.to_string()));
    }

    if settings.battery_limit > MAX_BATTERY_LIMIT {
        let reason = format!(
            "it must be a battery level of at most {MAX_BATTERY_LIMIT} percent, or 0 to turn it off"
        );
        faults.push(Fault::new("battery-limit", &settings.battery_limit.to_string(), reason));
    }

    if settings.graffiti.len() > GRAFFITI_BYTES {
        let reason =
            format!("it has {} bytes, but the limit is {GRAFFITI_BYTES}", settings.graffiti.len());
        faults.push(Fault::new("graffiti", &settings.graffiti, reason));
    }
    faults
}

/// Returns the position of `value` in the file, if it's at or within `at`.
fn find_value(at: &toml::Spanned<DeValue<'_>>, value: &str) -> Option<usize> {
    match at.get_ref() {
        DeValue::String(text) => {
            let gives = text == value || items([text]).iter().any(|item| item == value);
            gives.then(|| at.span().start)
        }
        DeValue::Integer(number) if number.as_str() == value => Some(at.span().start),
        DeValue::Array(each) => each.iter().find_map(|each| find_value(each, value)),
        DeValue::Table(each) => each.values().find_map(|each| find_value(each, value)),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_invalid_values_are_reported_together() {
        let text = "beacon-nodes = ['http://a:1', 'ftp://maya:hunter2@b']\nlisten = ['3610']\ngraffiti = 'more than the thirty-two bytes of a block'\n\
                    validator-api = '0.0.0.0:3600'\nrelays = ['maya:hunter2@relay.example']\nobol-api = 'api.example'\n\
                    [peers]\n3 = ['h:1']\n2 = ['h']\n";
        let mut settings: Settings = toml::from_str(text).unwrap();
        let faults = faults_of_values(&settings, text);
        let expected = [
            ("line 1 of settings.toml, beacon-nodes", "http://"),
            ("line 6 of settings.toml, obol-api", "http://"),
            ("line 2 of settings.toml, listen", "0.0.0.0:3610"),
            ("line 9 of settings.toml, peers: operator 2", "192.0.2.20:3610"),
            ("line 5 of settings.toml, relays", "/p2p/"),
            ("line 4 of settings.toml, validator-api", "127.0.0.1:3600"),
            ("line 3 of settings.toml, graffiti", "32"),
        ];
        assert_eq!(faults.len(), expected.len(), "{faults:#?}");
        for ((place, form), fault) in expected.iter().zip(&faults) {
            assert!(
                fault.starts_with(place) && fault.contains(form) && !fault.contains("hunter2"),
                "{fault}"
            );
        }
        settings.battery_limit = 91;
        settings.listen = vec!["of the command line".into()];
        assert!(
            faults_of_values(&settings, text)
                .iter()
                .any(|fault| fault.starts_with("battery-limit: "))
        );
        assert!(
            faults_of_values(&settings, text).iter().any(|fault| fault.starts_with("listen: "))
        );
    }
}
