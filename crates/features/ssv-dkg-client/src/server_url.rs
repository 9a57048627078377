//! The address of an SSV operator's key ceremony (DKG) server.
//!
//! An address is *listed* if it comes from the operator directory rather than from the user. The
//! directory isn't trusted, so Hearth refuses a listed address that leads into the local network.

use std::fmt;
use std::net::IpAddr;
use std::str::FromStr;

use hearth_ssv::ceremony::Route;
use hearth_types::typed::bare;
use reqwest::Url;
use thiserror::Error;

/// The default port, for an address that doesn't include one.
const USUAL_PORT: u16 = 3030;

/// The HTTPS address of an operator's server, without a path or credentials.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ServerUrl {
    url: Url,
    is_listed: bool,
}

/// The text isn't a valid server address.
#[derive(Clone, Copy, Debug, Error, Eq, PartialEq)]
#[error(
    "an operator's address must be https:// followed by a host and a port, such as \
     https://dkg.example.org:3030"
)]
pub struct InvalidServerUrl;

impl ServerUrl {
    /// Parses an address from the operator directory, and marks it as listed.
    pub fn listed(text: &str) -> Result<Self, InvalidServerUrl> {
        Ok(Self { is_listed: true, ..text.parse::<Self>()? })
    }

    /// Parses an address from a practice run's directory. It must be a loopback address.
    pub fn for_practice_run(text: &str) -> Result<Self, InvalidServerUrl> {
        let server: Self = text.parse()?;
        if server.ip().is_some_and(|ip| ip.is_loopback()) {
            Ok(server)
        } else {
            Err(InvalidServerUrl)
        }
    }

    /// Whether the address comes from the operator directory, and not from the user.
    pub const fn is_listed(&self) -> bool {
        self.is_listed
    }

    /// Returns the host's IP address, or `None` if the host is a name.
    pub(crate) fn ip(&self) -> Option<IpAddr> {
        self.url.host_str()?.trim_matches(['[', ']']).parse().ok()
    }

    /// Returns the URL of an endpoint on this server.
    pub(crate) fn route(&self, route: Route) -> Url {
        let mut url = self.url.clone();
        url.set_path(route.path());
        url
    }
}

impl FromStr for ServerUrl {
    type Err = InvalidServerUrl;

    /// Parses an address. `https://` and the default port may be left out.
    fn from_str(text: &str) -> Result<Self, InvalidServerUrl> {
        let text = bare(text);
        let text = if text.contains("://") { text.to_owned() } else { format!("https://{text}") };

        // `Url` drops the port 443, so only the text shows whether a port was given.
        let has_port = text.trim_end_matches('/').rsplit_once(':').is_some_and(|(_, port)| {
            !port.is_empty() && port.bytes().all(|byte| byte.is_ascii_digit())
        });

        let mut url = Url::parse(&text).map_err(|_| InvalidServerUrl)?;
        let is_plain = url.username().is_empty() && url.password().is_none();
        let is_bare = url.path() == "/" && url.query().is_none() && url.fragment().is_none();
        if url.scheme() != "https" || !is_plain || !is_bare {
            return Err(InvalidServerUrl);
        }

        if !has_port {
            url.set_port(Some(USUAL_PORT)).map_err(|()| InvalidServerUrl)?;
        }
        Ok(Self { url, is_listed: false })
    }
}

impl fmt::Display for ServerUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.url.as_str().trim_end_matches('/'))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn address_is_read_with_and_without_its_usual_parts() {
        for (text, shown) in [
            ("https://dkg.example.org:3030", "https://dkg.example.org:3030"),
            (" \"https://dkg.example.org/\"\n", "https://dkg.example.org:3030"),
            ("dkg.example.org", "https://dkg.example.org:3030"),
            ("192.0.2.7:4000", "https://192.0.2.7:4000"),
            ("https://[2001:db8::7]:4000", "https://[2001:db8::7]:4000"),
            ("https://[2001:db8::7]", "https://[2001:db8::7]:3030"),
            ("https://dkg.example.org:443", "https://dkg.example.org"),
        ] {
            let url: ServerUrl = text.parse().unwrap();
            assert_eq!(url.to_string(), shown, "{text}");
        }
        let url: ServerUrl = "dkg.example.org".parse().unwrap();
        assert_eq!(url.route(Route::Init).as_str(), "https://dkg.example.org:3030/init");
    }

    #[test]
    fn other_addresses_are_refused() {
        for text in [
            "",
            "http://dkg.example.org:3030",
            "https://user:word@dkg.example.org",
            "https://dkg.example.org/path",
            "https://dkg.example.org/?a=1",
            "file:///etc/passwd",
        ] {
            assert_eq!(text.parse::<ServerUrl>(), Err(InvalidServerUrl), "{text}");
        }
    }
}
