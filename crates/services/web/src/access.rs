//! Chooses between a direct connection and the proxy that the node's owner has configured.

use hearth_types::{is_private_host, is_public_address};
use hyper_util::client::proxy::matcher::{Intercept, Matcher};
use reqwest::{Client, ClientBuilder, Proxy, Url, redirect};
use rustls::ClientConfig;

use crate::proxy_settings;

/// How a request reaches its server.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Access {
    /// Never through a proxy. Used for beacon nodes, because duties must not depend on a proxy.
    /// Also used for addresses that other people supply, because a proxy resolves names itself, and
    /// such a name could lead into the proxy's own network.
    Direct,
    /// Through the proxy of the environment or of the system's settings, if the server is on the
    /// internet.
    OwnersProxy,
}

impl Access {
    /// Starts building an HTTP client that follows no redirects.
    pub fn client(self, tls: ClientConfig) -> ClientBuilder {
        self.client_with(tls, proxy_settings::read)
    }

    /// Like [`Self::client`]. `settings` is called for each request, because a VPN client can
    /// change the system's proxy while the node runs.
    pub(crate) fn client_with(
        self,
        tls: ClientConfig,
        settings: impl Fn() -> Matcher + Clone + Send + Sync + 'static,
    ) -> ClientBuilder {
        let client = Client::builder()
            .tls_backend_preconfigured(tls)
            .user_agent(concat!("hearth/", env!("CARGO_PKG_VERSION")))
            .redirect(redirect::Policy::none())
            .referer(false)
            .no_proxy();
        match self {
            Self::Direct => client,
            Self::OwnersProxy => {
                client.proxy(proxy("http", settings.clone())).proxy(proxy("https", settings))
            }
        }
    }

    /// Address of the proxy for a request, without its password.
    pub(crate) fn proxy_for(self, url: &Url, settings: &Matcher) -> Option<String> {
        match self {
            Self::Direct => None,
            Self::OwnersProxy => {
                let proxy = intercept(settings, url)?;
                // A password may contain `@`, and the library cuts at the first one.
                let host = proxy.uri().authority()?.as_str().rsplit('@').next()?;
                Some(format!("{}://{host}", proxy.uri().scheme()?))
            }
        }
    }
}

/// Builds the proxy rule for URLs with this scheme. Each scheme can have its own proxy and
/// password.
fn proxy(scheme: &'static str, settings: impl Fn() -> Matcher + Send + Sync + 'static) -> Proxy {
    // The password is looked up once, with a placeholder host. The address is looked up per
    // request.
    let any_server = Url::parse(&format!("{scheme}://server.invalid")).ok();
    let password = any_server.and_then(|url| intercept(&settings(), &url)?.basic_auth().cloned());
    let proxy = Proxy::custom(move |url| {
        if url.scheme() == scheme { Access::OwnersProxy.proxy_for(url, &settings()) } else { None }
    });
    match password {
        Some(password) => proxy.custom_http_auth(password),
        None => proxy,
    }
}

/// Returns the proxy that `settings` give for a URL, or `None` if the host is local or private.
fn intercept(settings: &Matcher, url: &Url) -> Option<Intercept> {
    let host = url.host_str()?;
    let is_reserved =
        host.trim_matches(['[', ']']).parse().is_ok_and(|address| !is_public_address(address));
    if is_reserved || is_private_host(host) {
        return None;
    }
    settings.intercept(&format!("{}://{host}", url.scheme()).parse().ok()?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_servers_on_the_internet_are_reached_through_the_proxy() {
        let settings = Matcher::builder()
            .all("http://maya:se@cret@gate:3128")
            .no(".office.example")
            .build_lossy();
        for (url, is_proxied) in [
            ("https://releases.example/file", true),
            ("http://203.0.113.7:8080", true),
            ("https://mirror.office.example", false),
            ("http://127.0.0.1:5052", false),
            ("https://LOCALHOST.:3030", false),
            ("http://[::1]", false),
            ("http://[::ffff:127.0.0.1]", false),
            ("http://0.0.0.0:80", false),
            ("http://192.168.1.20", false),
            ("http://100.64.0.7", false),
            ("https://nas.local", false),
        ] {
            let url = url.parse().unwrap();
            let proxy = Access::OwnersProxy.proxy_for(&url, &settings);
            assert_eq!(proxy.as_deref(), is_proxied.then_some("http://gate:3128"), "{url}");
            assert_eq!(Access::Direct.proxy_for(&url, &settings), None, "{url}");
        }
    }
}
