//! Hides the logins and API keys in the addresses that settings hold.
//!
//! [`hearth_web::Secrets`] decides which parts of an address are secret. This module applies that
//! to values as they were typed, which may not be valid URLs.

use hearth_beacon::NodeUrl;
use hearth_types::typed::{bare, items};
use hearth_web::{HIDDEN, Secrets, address_has_secret};
use toml::Value;

/// Hides an address's login, query, and any path that could hold an API key, even if the address
/// isn't a valid URL.
pub fn redacted(address: &str) -> String {
    let (scheme, rest) = bare(address).split_once("://").unwrap_or(("", bare(address)));
    let (authority, path) = rest.split_once(['/', '\\', '?', '#']).unwrap_or((rest, ""));
    // Anything but a host and a port may be a login that has lost its `@`.
    let is_host = authority.chars().all(|c| c.is_alphanumeric() || ".-_:[]%".contains(c));
    if is_host && !address_has_secret(address) {
        return address.to_owned();
    }

    match address.parse::<NodeUrl>() {
        // `NodeUrl` is displayed without its secrets. But if a login contains a slash, the parser
        // mistakes its start for the host.
        Ok(url) if !path.contains('@') && (is_host || authority.contains('@')) => url.to_string(),
        _ if matches!(scheme, "http" | "https") => format!("{scheme}://{HIDDEN}"),
        _ => HIDDEN.to_owned(),
    }
}

/// Whether an item of a list may be a piece of a login. Lists are split at spaces and commas, even
/// within a password, which leaves an item that has an `@` but no scheme.
pub(crate) fn is_piece_of_login<T: AsRef<str>>(list: &[T]) -> impl Fn(&str) -> bool {
    let is_rest_of_login = |item: &str| item.contains('@') && !item.contains("://");
    let has_split_login = list.iter().any(|item| is_rest_of_login(item.as_ref()));
    move |item| has_split_login && item.parse::<NodeUrl>().is_err()
}

/// Adds the secrets of every string in a setting's value, whether or not the value is valid.
pub(crate) fn add_secrets(secrets: &mut Secrets, value: &Value) {
    match value {
        Value::String(text) => {
            let addresses = items([text]);
            let is_piece = is_piece_of_login(&addresses);
            for address in &addresses {
                secrets.add_address(address);
                // If it isn't a URL, there's no telling which part of it is the host.
                let is_mistyped = address_has_secret(address) && redacted(address) == HIDDEN;
                if is_mistyped || is_piece(address) {
                    secrets.add(address);
                }
            }
            // A setting that takes a single URL isn't split, so its password can contain spaces.
            if text.contains('@') && text.matches("://").count() <= 1 {
                secrets.add_address(text);
            }
        }
        Value::Array(values) => values.iter().for_each(|value| add_secrets(secrets, value)),
        Value::Table(values) => values.values().for_each(|value| add_secrets(secrets, value)),
        _ => {}
    }
}

/// Returns the secrets in a setting's value, for removing them from an error that quotes it.
pub(crate) fn secrets_in(value: &Value) -> Secrets {
    let mut secrets = Secrets::default();
    add_secrets(&mut secrets, value);
    secrets
}
