//! Delivers notifications to ntfy, Telegram and webhooks over HTTP, and to email addresses over
//! SMTP.
//!
//! A target's URL, topic or token is a secret, so it's removed from every error.

pub mod fuzz;
mod mail;

use std::net::SocketAddr;
use std::time::Duration;

use hearth_api::channels::ChannelTarget;
use hearth_api::secret::Secret;
use hearth_api::text::plain;
use hearth_text::text;
use hearth_web::{Access, Secrets, WebFailure, system_tls};
use reqwest::header::RETRY_AFTER;
use reqwest::{Client, ClientBuilder, RequestBuilder, Url};
use rustls::ClientConfig;
use serde_json::Value;
use thiserror::Error;

use crate::message::AlertMessage;

/// Time limit for a delivery.
const DELIVERY_TIMEOUT: Duration = Duration::from_secs(15);
/// Time limit for connecting. It expires before [`DELIVERY_TIMEOUT`], because a connection error is
/// more helpful than a timeout: it can name the proxy.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(14);
/// Reading an error response stops after this many bytes.
const READ_BYTES: usize = 2_048;
/// Maximum length of the text that an error quotes from a response.
const QUOTED_CHARS: usize = 160;

/// Why a delivery failed. It never contains the target's secrets.
#[derive(Clone, Debug, Error, Eq, PartialEq)]
pub enum DeliveryError {
    /// The server responded with an error.
    #[error("{}", text!("delivery.refused", status, said))]
    Refused {
        /// Status of the response.
        status: u16,
        /// The beginning of the response body.
        said: String,
        /// How long the server asked us to wait before retrying, if it did.
        wait: Option<Duration>,
    },
    /// There was no response in time.
    #[error("{}", text!("delivery.silent", seconds = DELIVERY_TIMEOUT.as_secs()))]
    Silent,
    /// The connection failed, or the server rejected the email.
    #[error("{0}")]
    Failed(String),
}

/// Delivers messages. Cheap to clone.
#[derive(Clone, Debug)]
pub struct AlertSender {
    client: Client,
    access: Access,
}

impl AlertSender {
    /// Creates a sender that uses the user's proxy settings.
    ///
    /// Errors: the system's certificates can't be read.
    pub fn new() -> Result<Self, DeliveryError> {
        Self::build(Access::OwnersProxy, |client| client)
    }

    /// Creates a sender that only connects to `host` at these addresses, even if its DNS records
    /// change later. It uses no proxy.
    ///
    /// Errors: as for [`Self::new`].
    pub(crate) fn pinned_to(host: &str, addresses: &[SocketAddr]) -> Result<Self, DeliveryError> {
        Self::build(Access::Direct, |client| client.resolve_to_addrs(host, addresses))
    }

    fn build(
        access: Access,
        configure: impl FnOnce(ClientBuilder) -> ClientBuilder,
    ) -> Result<Self, DeliveryError> {
        // This client doesn't follow redirects, which could send secrets to another server.
        let client = configure(access.client(tls()?)).connect_timeout(CONNECT_TIMEOUT).build();
        Ok(Self { client: client.map_err(|error| connection_error(&error, access))?, access })
    }

    /// Delivers a message. If the future is dropped, the message may still have arrived.
    pub async fn deliver(
        &self,
        target: &ChannelTarget,
        message: &AlertMessage,
    ) -> Result<(), DeliveryError> {
        let delivered =
            tokio::time::timeout(DELIVERY_TIMEOUT, self.send_to_target(target, message)).await;
        delivered
            .unwrap_or(Err(DeliveryError::Silent))
            .map_err(|error| without_secrets(error, target))
    }

    /// Sends a heartbeat: a GET request to `url` that shows that the node is running. Any 2xx
    /// status counts as success.
    ///
    /// Dropping the future cancels the call.
    pub async fn call(&self, url: &Secret) -> Result<(), DeliveryError> {
        let call = async {
            let url = parse_url(url.reveal())?;
            send_request(self.access, self.client.get(url)).await
        };
        let called = tokio::time::timeout(DELIVERY_TIMEOUT, call).await;
        // The URL is secret in the same way as a webhook's.
        let target = ChannelTarget::Webhook { url: url.clone() };
        called
            .unwrap_or(Err(DeliveryError::Silent))
            .map_err(|error| without_secrets(error, &target))
    }

    async fn send_to_target(
        &self,
        target: &ChannelTarget,
        message: &AlertMessage,
    ) -> Result<(), DeliveryError> {
        match target {
            ChannelTarget::Webhook { url } => {
                self.post(url.reveal(), None, &message.for_webhook()).await
            }
            ChannelTarget::Ntfy { server, topic, token } => {
                let token = token.as_ref().map(|token| token.reveal());
                self.post(server, token, &message.for_ntfy(topic.reveal())).await
            }
            ChannelTarget::Telegram { server, chat, token } => {
                // The bot API accepts the token only in the path. Hearth never logs this URL.
                let url =
                    format!("{}/bot{}/sendMessage", server.trim_end_matches('/'), token.reveal());
                let sent = self.post(&url, None, &message.for_telegram(chat)).await;
                match sent.as_ref().err().and_then(migrated_chat_id) {
                    Some(chat) => self.post(&url, None, &message.for_telegram(&chat)).await,
                    None => sent,
                }
            }
            ChannelTarget::Email { .. } => mail::deliver(target, message).await,
        }
    }

    async fn post(
        &self,
        url: &str,
        token: Option<&str>,
        body: &Value,
    ) -> Result<(), DeliveryError> {
        let request = self.client.post(parse_url(url)?).json(body);
        let request = match token {
            Some(token) => request.bearer_auth(token),
            None => request,
        };
        send_request(self.access, request).await
    }
}

fn tls() -> Result<ClientConfig, DeliveryError> {
    system_tls().map_err(|error| DeliveryError::Failed(error.to_string()))
}

fn parse_url(url: &str) -> Result<Url, DeliveryError> {
    url.parse().map_err(|_| DeliveryError::Failed(text!("delivery.address")))
}

/// Sends a request, and turns any status other than 2xx into an error.
async fn send_request(access: Access, request: RequestBuilder) -> Result<(), DeliveryError> {
    let mut response = request.send().await.map_err(|error| connection_error(&error, access))?;
    if response.status().is_success() {
        return Ok(());
    }

    let mut said = Vec::new();
    while said.len() < READ_BYTES
        && let Ok(Some(chunk)) = response.chunk().await
    {
        said.extend_from_slice(chunk.get(..READ_BYTES.min(chunk.len())).unwrap_or_default());
    }

    let seconds =
        response.headers().get(RETRY_AFTER).and_then(|value| value.to_str().ok()?.parse().ok());
    Err(refused(response.status().as_u16(), seconds, &said))
}

/// Builds the error for an error response. `seconds` is its `Retry-After` header, and `said` is its
/// body.
fn refused(status: u16, seconds: Option<u64>, said: &[u8]) -> DeliveryError {
    let wait = seconds.map(Duration::from_secs).or_else(|| retry_delay_in_body(said));
    DeliveryError::Refused { status, said: plain(&String::from_utf8_lossy(said), READ_BYTES), wait }
}

/// Reads the retry delay from an error response. Discord and Telegram both send it in seconds, but
/// in different fields.
fn retry_delay_in_body(response: &[u8]) -> Option<Duration> {
    let response: Value = serde_json::from_slice(response).ok()?;
    let seconds =
        response.get("retry_after").or_else(|| response.pointer("/parameters/retry_after"))?;
    Duration::try_from_secs_f64(seconds.as_f64()?).ok()
}

/// Returns the new ID of a Telegram group that has become a supergroup. Telegram rejects messages
/// to the old ID.
///
/// Source: Telegram's bot API, `ResponseParameters`.
fn migrated_chat_id(error: &DeliveryError) -> Option<String> {
    let DeliveryError::Refused { said, .. } = error else { return None };
    let response: Value = serde_json::from_str(said).ok()?;
    Some(response.pointer("/parameters/migrate_to_chat_id")?.as_i64()?.to_string())
}

fn connection_error(error: &(dyn std::error::Error + 'static), access: Access) -> DeliveryError {
    DeliveryError::Failed(WebFailure::from_error(error, access).to_string())
}

/// Removes the target's secrets from an error, because servers may repeat the request.
fn without_secrets(error: DeliveryError, target: &ChannelTarget) -> DeliveryError {
    let secrets = secrets_of(target);
    let cleaned = |text: String| plain(&secrets.remove_from(&text), QUOTED_CHARS);
    match error {
        DeliveryError::Refused { status, said, wait } => {
            DeliveryError::Refused { status, said: cleaned(said), wait }
        }
        DeliveryError::Silent => DeliveryError::Silent,
        DeliveryError::Failed(said) => DeliveryError::Failed(cleaned(said)),
    }
}

fn secrets_of(target: &ChannelTarget) -> Secrets {
    let mut secrets = Secrets::default();
    match target {
        ChannelTarget::Webhook { url } => secrets.add_address(url.reveal()),
        ChannelTarget::Ntfy { server, topic, token } => {
            secrets.add_address(server);
            secrets.add(topic.reveal());
            if let Some(token) = token {
                secrets.add(token.reveal());
            }
        }
        ChannelTarget::Telegram { server, chat, token } => {
            secrets.add_address(server);
            secrets.add(token.reveal());
            // The chat ID identifies the user, and errors end up in logs that get shared.
            secrets.add(chat);
        }
        ChannelTarget::Email { user: Some(user), password: Some(password), .. } => {
            secrets.add(password.reveal());
            // `AUTH PLAIN` sends the login in this form.
            secrets.add(&format!("\0{user}\0{}", password.reveal()));
        }
        ChannelTarget::Email { .. } => {}
    }
    secrets
}
