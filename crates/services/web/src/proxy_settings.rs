//! The owner's proxy, from the environment or from the settings of the system.

use hyper_util::client::proxy::matcher::Matcher;

/// Reads the current proxy settings.
pub(crate) fn read() -> Matcher {
    let typed =
        ["ALL_PROXY", "HTTP_PROXY", "HTTPS_PROXY"].map(|name| variable(name).unwrap_or_default());
    let escaped = typed.each_ref().map(|address| escape_password(address));
    if escaped == typed {
        return Matcher::from_system();
    }

    // A password needed escaping, so build the matcher from the escaped variables instead.
    let [all, http, https] = escaped;
    Matcher::builder()
        .all(all)
        .http(http)
        .https(https)
        .no(variable("NO_PROXY").unwrap_or_default())
        .build_lossy()
}

/// Returns the `HTTPS_PROXY` value that makes another program use the same proxy. It can contain a
/// password.
pub fn https_proxy() -> Option<String> {
    let of_system =
        || Some(read().intercept(&"https://server.invalid".parse().ok()?)?.uri().to_string());
    let general =
        || variable("ALL_PROXY").or_else(of_system).filter(|address| !address.starts_with("socks"));
    variable("HTTPS_PROXY").or_else(general).map(|address| escape_password(&address))
}

/// Reads a non-empty environment variable, by its upper case name or else its lower case one.
fn variable(name: &str) -> Option<String> {
    std::env::var(name)
        .or_else(|_| std::env::var(name.to_lowercase()))
        .ok()
        .filter(|value| !value.is_empty())
}

/// Percent-encodes the characters in a proxy's login that would end the host part of the URL early.
/// Part of the password would then count as the proxy's name, and appear in errors.
fn escape_password(address: &str) -> String {
    let (scheme, rest) = address.split_once("://").unwrap_or(("http", address));
    let Some((login, host)) = rest.rsplit_once('@') else { return address.to_owned() };
    let login =
        login.replace('#', "%23").replace('/', "%2F").replace('?', "%3F").replace('@', "%40");
    format!("{scheme}://{login}@{host}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_part_of_a_password_becomes_the_name_of_the_proxy() {
        for password in ["secret#1", "123#x", "a/b?c", "se@cret", "se%23cret"] {
            let settings = Matcher::builder()
                .all(escape_password(&format!("http://maya:{password}@gate:3128")))
                .build_lossy();
            let proxy = settings.intercept(&"https://releases.example".parse().unwrap()).unwrap();
            assert_eq!(proxy.uri(), "http://gate:3128/", "{password}");
            assert!(proxy.basic_auth().is_some(), "{password}");
        }
    }
}
