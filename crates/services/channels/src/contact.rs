//! Sends a message to another operator, at an ntfy topic or email address that they have chosen.
//!
//! The address is untrusted, so it must never lead to this computer or into a private network.

use std::net::{IpAddr, SocketAddr};

use hearth_api::channels::{ChannelTarget, MailSecurity};
use hearth_text::text;
use hearth_types::{is_private_host, is_public_address};
use lettre::message::Mailbox;
use reqwest::Url;

use crate::message::AlertMessage;
use crate::sender::{AlertSender, DeliveryError};
use crate::target::check_target;

/// The address at which another operator wants to receive messages.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Contact {
    /// Topic on ntfy, over `https`.
    Ntfy {
        /// Name or address of the server.
        host: String,
        port: u16,
        topic: String,
    },
    /// Email address.
    Email(String),
}

impl Contact {
    /// Parses an ntfy URL or an email address, without a DNS lookup. Returns `None` if the text is
    /// invalid or names a private host.
    pub fn parse(text: &str) -> Option<Self> {
        let contact = match text.strip_prefix("https://") {
            Some(_) => {
                // The host is taken from the parsed URL, because that is what the connection will
                // use. The parser also accepts short IP addresses such as `127.1`.
                let url = Url::parse(text).ok()?;
                let has_query_or_fragment = url.query().is_some() || url.fragment().is_some();
                let is_bare =
                    url.username().is_empty() && url.password().is_none() && !has_query_or_fragment;
                if !is_bare {
                    return None;
                }
                let topic = url.path().strip_prefix('/')?;
                let host = url.host_str()?.to_owned();
                let port = url.port_or_known_default()?;
                Self::Ntfy { host, port, topic: topic.to_owned() }
            }
            None => Self::Email(text.to_owned()),
        };

        let host = match &contact {
            Self::Ntfy { host, .. } => host.clone(),
            // Use the mail library's parser, since it also accepts an address in angle brackets.
            Self::Email(address) => address.parse::<Mailbox>().ok()?.email.domain().to_owned(),
        };
        let is_private = is_private_host(&host)
            || parse_ip_literal(&host).is_some_and(|ip| !is_public_address(ip));
        let is_one_word = !text.contains(|c: char| c.is_whitespace() || c.is_control());
        let is_valid = is_one_word && !is_private && check_target(&contact.target(None)).is_ok();
        is_valid.then_some(contact)
    }

    /// The server or email address to show to the user, who decides whether to send messages there.
    pub fn destination(&self) -> String {
        match self {
            Self::Ntfy { host, port: 443, .. } => host.clone(),
            Self::Ntfy { host, port, .. } => format!("{host}:{port}"),
            Self::Email(address) => address.clone(),
        }
    }

    /// Converts the contact into a channel target. `mailer` is the user's own email channel, which
    /// provides the mail server and the sender's address.
    fn target(&self, mailer: Option<&ChannelTarget>) -> ChannelTarget {
        match (self, mailer) {
            (Self::Ntfy { host, port, topic }, _) => ChannelTarget::Ntfy {
                server: format!("https://{host}:{port}"),
                topic: topic.as_str().into(),
                token: None,
            },
            (
                Self::Email(to),
                Some(ChannelTarget::Email { server, security, user, password, from, .. }),
            ) => ChannelTarget::Email {
                server: server.clone(),
                security: *security,
                user: user.clone(),
                password: password.clone(),
                from: from.clone(),
                to: to.clone(),
            },
            // This placeholder only lets `parse` validate the address. `send` refuses to send an
            // email without a `mailer`.
            (Self::Email(to), _) => ChannelTarget::Email {
                server: "localhost".into(),
                security: MailSecurity::Tls,
                user: None,
                password: None,
                from: to.clone(),
                to: to.clone(),
            },
        }
    }

    /// Sends a message to the contact. An email goes through the server of `mailer`, the user's own
    /// email channel.
    ///
    /// For ntfy, `look_up` resolves the server's name. The connection only uses the addresses that
    /// it returns, so the name can't be pointed at a private address after the check.
    ///
    /// Errors: the delivery fails, or the name resolves to this computer or a private network. In
    /// the second case, nothing is contacted.
    pub async fn send<F: Future<Output = std::io::Result<Vec<SocketAddr>>>>(
        &self,
        message: &AlertMessage,
        mailer: Option<&ChannelTarget>,
        look_up: impl FnOnce(String, u16) -> F,
    ) -> Result<(), DeliveryError> {
        let sender = match self {
            Self::Email(_) if !matches!(mailer, Some(ChannelTarget::Email { .. })) => {
                return Err(DeliveryError::Failed(text!("contact.noMailServer")));
            }
            Self::Email(_) => AlertSender::new()?,
            Self::Ntfy { host, port, .. } => {
                let found = look_up(host.clone(), *port).await;
                let found = found.map_err(|error| DeliveryError::Failed(error.to_string()))?;
                if found.is_empty() || found.iter().any(|address| !is_public_address(address.ip()))
                {
                    return Err(DeliveryError::Failed(text!("contact.private")));
                }
                AlertSender::pinned_to(host, &found)?
            }
        };
        sender.deliver(&self.target(mailer), message).await
    }
}

/// Parses a host that is an IP address. An IPv6 address may be in brackets.
fn parse_ip_literal(host: &str) -> Option<IpAddr> {
    host.trim_matches(['[', ']']).parse().ok()
}

#[cfg(test)]
mod tests {
    use std::future::ready;

    use super::*;

    // Shows: hostile-contact
    #[test]
    fn contacts_lead_out_of_private_networks() {
        for (text, goes_to) in [
            ("maya@example.org", Some("maya@example.org")),
            ("https://ntfy.sh/maya-7k2p", Some("ntfy.sh")),
            ("https://ntfy.example:8443/maya-7k2p", Some("ntfy.example:8443")),
            ("https://203.0.113.7/maya", Some("203.0.113.7")),
            ("https://[2001:db8::7]/maya", Some("[2001:db8::7]")),
            ("https://[2001:db8::7]:8443/maya", Some("[2001:db8::7]:8443")),
            ("http://ntfy.sh/maya-7k2p", None),
            ("https://ntfy.sh/", None),
            ("https://ntfy.sh/a/b", None),
            ("https://ntfy.sh/a?b=c", None),
            ("https://maya@ntfy.sh/a", None),
            ("https://localhost/maya", None),
            ("https://nas.local/maya", None),
            ("https://127.0.0.1/maya", None),
            ("https://127.1/maya", None),
            ("https://2130706433/maya", None),
            ("https://0.0.0.0/maya", None),
            ("https://2/maya", None),
            ("https://192.168.1.5/maya", None),
            ("https://[::1]/maya", None),
            ("https://[::ffff:192.168.1.5]/maya", None),
            ("maya@nas.local", None),
            ("<maya@nas.local>", None),
            ("maya@[192.168.1.5]", None),
            ("<maya@192.168.1.5>", None),
            ("maya@100.64.0.1", None),
            ("maya", None),
            ("a@b.example\r\nBcc: c@b.example", None),
        ] {
            let contact = Contact::parse(text);
            assert_eq!(
                contact.map(|contact| contact.destination()).as_deref(),
                goes_to,
                "{text:?}"
            );
        }
    }

    // Shows: hostile-contact
    #[tokio::test]
    async fn name_that_leads_into_a_private_network_is_refused_before_a_connection() {
        let contact = Contact::parse("https://ntfy.example/maya").unwrap();
        let refused = Err(DeliveryError::Failed(text!("contact.private")));
        for found in [
            vec!["127.0.0.1:443"],
            vec!["192.168.1.5:443"],
            vec!["[fd00::5]:443"],
            vec!["203.0.113.7:443", "10.0.0.5:443"],
            vec![],
        ] {
            let addresses: Vec<SocketAddr> =
                found.iter().map(|address| address.parse().unwrap()).collect();
            let look_up = |host: String, port: u16| {
                assert_eq!((host.as_str(), port), ("ntfy.example", 443));
                ready(Ok(addresses))
            };
            let sent = contact.send(&AlertMessage::test(), None, look_up).await;
            assert_eq!(sent, refused, "{found:?}");
        }
    }

    #[tokio::test]
    async fn email_needs_the_mail_server_of_the_owner() {
        let contact = Contact::parse("maya@example.org").unwrap();
        let look_up = |_: String, _: u16| ready(Ok(Vec::new()));
        let sent = contact.send(&AlertMessage::test(), None, look_up).await;
        assert_eq!(sent, Err(DeliveryError::Failed(text!("contact.noMailServer"))));
    }
}
