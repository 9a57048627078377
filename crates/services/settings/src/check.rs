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

/// Returns the reasons why a node can't start with these values, without keys or line numbers.
pub(crate) fn reasons(settings: &Settings) -> Vec<String> {
    faults(settings).into_iter().map(|fault| fault.reason).collect()
}

/// Invalid value.
struct Fault {
    /// Key in the file.
    key: &'static str,
    /// The value as given, used to find its line. It may contain a password.
    value: String,
    /// What's wrong, and what the value should look like. It may quote the value.
    reason: String,
}

/// Describes the invalid values, with line numbers for those found in the file's `text`. Values
/// from the command line have none.
fn faults_of_values(settings: &Settings, text: &str) -> Vec<String> {
    let place = |fault: &Fault| match line_of_value(text, fault.key, &fault.value) {
        Some(line) => format!("line {line} of {FILE_NAME}, {}", fault.key),
        None => fault.key.to_owned(),
    };
    let reason = |fault: &Fault| redacted_error(&fault.reason, &fault.value.as_str().into());
    first_faults(
        faults(settings).iter().map(|fault| format!("{}: {}", place(fault), reason(fault))),
    )
}

fn faults(settings: &Settings) -> Vec<Fault> {
    let mut faults = Vec::new();
    let mut add =
        |key, value: &str, reason| faults.push(Fault { key, value: value.to_owned(), reason });

    for url in &settings.beacon_nodes {
        if let Err(error) = url.parse::<NodeUrl>() {
            add("beacon-nodes", url, format!("{error}. Give http://127.0.0.1:5052, for example"));
        }
    }

    if let Some((url, Err(error))) =
        settings.obol_api.as_ref().map(|url| (url, url.parse::<NodeUrl>()))
    {
        add("obol-api", url, error.to_string());
    }

    for address in &settings.listen {
        if let Err(error) = check_listen_address(address) {
            add("listen", address, format!("{error}. Give 0.0.0.0:3610, for example"));
        }
    }

    for (number, addresses) in &settings.peers {
        for address in addresses {
            if let Err(error) = check_peer_address(address) {
                let reason =
                    format!("operator {number}: {error}. Give 192.0.2.20:3610, for example");
                add("peers", address, reason);
            }
        }
    }

    for relay in &settings.relays {
        if let Err(error) = check_relay_address(relay) {
            add("relays", relay, error.to_string());
        }
    }

    if let Err(error) = settings.validator_api() {
        let address = settings.validator_api.map(|address| address.to_string()).unwrap_or_default();
        add("validator-api", &address, error.to_string());
    }

    if settings.battery_limit > MAX_BATTERY_LIMIT {
        let reason = format!(
            "it must be a battery level of at most {MAX_BATTERY_LIMIT} percent, or 0 to turn it off"
        );
        add("battery-limit", &settings.battery_limit.to_string(), reason);
    }

    if settings.graffiti.len() > GRAFFITI_BYTES {
        let reason =
            format!("it has {} bytes, but the limit is {GRAFFITI_BYTES}", settings.graffiti.len());
        add("graffiti", &settings.graffiti, reason);
    }
    faults
}

/// Finds the line on which a settings file gives `key` this `value`.
fn line_of_value(text: &str, key: &str, value: &str) -> Option<usize> {
    fn find(at: &toml::Spanned<DeValue<'_>>, value: &str) -> Option<usize> {
        match at.get_ref() {
            DeValue::String(text) => {
                let gives = text == value || items([text]).iter().any(|item| item == value);
                gives.then(|| at.span().start)
            }
            DeValue::Array(each) => each.iter().find_map(|each| find(each, value)),
            DeValue::Table(each) => each.values().find_map(|each| find(each, value)),
            _ => None,
        }
    }

    let table = DeTable::parse(text).ok()?;
    find(table.get_ref().get(key)?, value).map(|at| line_of(text, at))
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
