//! Shared setup for outgoing HTTP requests: whether they use the proxy that the node's owner has
//! configured, which TLS certificates they trust, and how to explain a failure.
//!
//! Every HTTP client in Hearth is built from [`Access::client`]. This crate sends no requests
//! itself.
//!
//! ```text
//! access          chooses between a direct connection and the proxy
//! proxy_settings  finds the proxy in the environment or the system settings
//! failure         explains why a request got no response
//! route           queries the routing table
//! secrets         removes an address's login and API key from a text
//! ```
//!
//! Invariants:
//!
//! - Requests to this computer or its local network never use a proxy.
//! - No message contains a proxy's password.

mod access;
mod failure;
mod proxy_settings;
mod route;
mod secrets;

use std::sync::Arc;

use hearth_text::text;
use rustls::ClientConfig;
use rustls_platform_verifier::BuilderVerifierExt;
use thiserror::Error;

pub use access::Access;
pub use failure::{WebFailure, innermost};
pub use proxy_settings::https_proxy;
pub use route::source_address;
pub use secrets::{HIDDEN, Secrets, address_has_secret};

/// The system's root certificates can't be read.
#[derive(Clone, Debug, Error)]
#[error("{}", text!("web.noCertificates", reason = .0))]
pub struct NoCertificates(rustls::Error);

/// Builds a TLS configuration that trusts the system's root certificates. Blocks.
pub fn system_tls() -> Result<ClientConfig, NoCertificates> {
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let builder = ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .and_then(BuilderVerifierExt::with_platform_verifier)
        .map_err(NoCertificates)?;
    Ok(builder.with_no_client_auth())
}
