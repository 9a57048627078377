//! Notification channels: services such as ntfy or email that deliver alerts to the node's owner.
//!
//! The secrets of a channel are sent to the node and stay there. No reply contains them.

use hearth_text::text;
use serde::{Deserialize, Serialize};

use crate::secret::Secret;
use crate::severity::Severity;

/// Where a channel delivers its messages. Anything that grants access, such as a webhook URL or an
/// ntfy topic, is a [`Secret`].
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum ChannelTarget {
    /// POST request with JSON.
    Webhook {
        /// Address of the webhook.
        #[cfg_attr(test, ts(type = "string"))]
        url: Secret,
    },
    /// Topic on ntfy.
    Ntfy {
        /// The server, such as `https://ntfy.sh`.
        server: String,
        /// The topic. Anyone who knows it can read it, unless the server requires a token.
        #[cfg_attr(test, ts(type = "string"))]
        topic: Secret,
        /// Access token, if the server requires one.
        #[cfg_attr(test, ts(type = "string | null"))]
        token: Option<Secret>,
    },
    /// Chat on Telegram.
    Telegram {
        /// The server of the bot API, such as `https://api.telegram.org`.
        server: String,
        /// Number of the chat, or `@name` of a public one.
        chat: String,
        /// The bot's token.
        #[cfg_attr(test, ts(type = "string"))]
        token: Secret,
    },
    /// Email.
    Email {
        /// Mail server, `host` or `host:port`.
        server: String,
        /// How the connection is encrypted.
        security: MailSecurity,
        /// Account on the server, if it requires one.
        user: Option<String>,
        #[cfg_attr(test, ts(type = "string | null"))]
        password: Option<Secret>,
        /// The sender's address.
        from: String,
        /// Address of the recipient.
        to: String,
    },
}

/// How the connection to a mail server is encrypted.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum MailSecurity {
    /// TLS from the first byte; port 465.
    Tls,
    /// STARTTLS, on port 587. If the upgrade to TLS fails, no mail is sent.
    StartTls,
    /// No encryption, on port 25. Only for a server on this computer.
    None,
}

/// Requests the channels.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct ChannelsRequest {}

/// Adds or changes a channel.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields)]
pub struct SetChannelRequest {
    /// Channel to change; `None` adds one.
    pub id: Option<u32>,
    /// New target; `None` keeps the current one.
    pub target: Option<ChannelTarget>,
    /// Minimum severity of alerts that are sent.
    pub least: Severity,
}

/// Removes a channel and its secrets.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct RemoveChannelRequest {
    /// Number of the channel.
    pub id: u32,
}

/// Sends a test message through a channel.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct TestChannelRequest {
    /// Number of the channel.
    pub id: u32,
}

/// Sets the hours in which only critical alerts are sent.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct SetQuietHoursRequest {
    /// The hours; `None` turns them off.
    pub hours: Option<QuietHours>,
}

/// The time of day during which only critical alerts are sent, in the time zone of the node's
/// computer. It may span midnight.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields)]
pub struct QuietHours {
    /// Start in minutes after midnight.
    pub from_minute: u16,
    /// End in minutes after midnight.
    pub to_minute: u16,
}

impl QuietHours {
    /// Whether `minute`, counted from midnight, is within the quiet hours.
    pub fn hold(self, minute: u16) -> bool {
        let Self { from_minute: from, to_minute: to } = self;
        if from < to { (from..to).contains(&minute) } else { minute >= from || minute < to }
    }
}

/// Turns the daily digest on or off.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct SetDigestRequest {
    /// Whether the digest is on.
    pub on: bool,
}

/// Mutes or unmutes a kind of alert. Critical alerts are always sent.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct MuteKindRequest {
    /// Code of the kind, such as `relay_only`.
    pub kind: String,
    /// Whether it is muted.
    pub muted: bool,
}

/// Turns the heartbeat on or off: regular calls to a monitoring service, which raises an alarm when
/// they stop.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct SetHeartbeatRequest {
    /// The URL that the service provided. `None` turns the heartbeat off and deletes the URL.
    #[cfg_attr(test, ts(type = "string | null"))]
    pub url: Option<Secret>,
}

/// Settings for notifications, through the channels and on the desktop.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct NotificationSettings {
    /// Hours in which only critical alerts are sent.
    pub quiet: Option<QuietHours>,
    /// Whether to send a digest to the channels at 9:00. It's sent on Mondays, and on other days if
    /// anything happened.
    pub digest: bool,
    /// Codes of the muted kinds of alerts, in alphabetical order.
    pub muted: Vec<String>,
}

impl Default for NotificationSettings {
    fn default() -> Self {
        Self { quiet: None, digest: true, muted: Vec::new() }
    }
}

/// All channels.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct ChannelsReply {
    /// In the order in which they were added.
    pub channels: Vec<ChannelView>,
    /// Settings for notifications.
    pub telling: NotificationSettings,
    /// The heartbeat; `None` if it is off.
    pub heartbeat: Option<HeartbeatView>,
}

/// The heartbeat, without its secret address.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct HeartbeatView {
    /// Server that is called.
    pub goes_to: String,
    /// The result of the latest call, or `None` if there hasn't been one since the node started.
    pub last: Option<Delivery>,
    /// Why the node is currently holding back its calls, as a sentence without its full stop.
    /// `None` if it isn't.
    pub withheld: Option<String>,
}

/// Channel without its secrets.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct ChannelView {
    /// Number that stays the same while the channel exists.
    pub id: u32,
    /// Kind of the channel.
    pub kind: ChannelKind,
    /// Target without its secret part.
    pub goes_to: String,
    /// Minimum severity of alerts that are sent.
    pub least: Severity,
    /// The result of the latest message, or `None` if none was sent since the node started.
    pub last: Option<Delivery>,
}

/// Kinds of channels.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum ChannelKind {
    /// POST request with JSON.
    Webhook,
    /// Topic on ntfy.
    Ntfy,
    /// Chat on Telegram.
    Telegram,
    /// Email.
    Email,
}

/// The result of an attempt to deliver a message or a heartbeat.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Delivery {
    /// Time of the attempt.
    pub at_ms: u64,
    /// Why it failed; `None` if it succeeded.
    pub error: Option<String>,
}

impl ChannelKind {
    /// The kind's name, worded for use inside a sentence.
    pub fn word(self) -> String {
        match self {
            Self::Webhook => text!("channel.webhook"),
            Self::Ntfy => text!("channel.ntfy"),
            Self::Telegram => text!("channel.telegram"),
            Self::Email => text!("channel.email"),
        }
    }
}

impl ChannelTarget {
    /// Kind of the channel.
    pub fn kind(&self) -> ChannelKind {
        match self {
            Self::Webhook { .. } => ChannelKind::Webhook,
            Self::Ntfy { .. } => ChannelKind::Ntfy,
            Self::Telegram { .. } => ChannelKind::Telegram,
            Self::Email { .. } => ChannelKind::Email,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quiet_hours_start_and_end_on_time_even_across_midnight() {
        for (from_minute, to_minute, quiet, loud) in [
            (60, 120, vec![60, 119], vec![0, 59, 120, 1_439]),
            (1_320, 420, vec![1_320, 1_439, 0, 419], vec![420, 700, 1_319]),
        ] {
            let hours = QuietHours { from_minute, to_minute };
            assert!(quiet.into_iter().all(|minute| hours.hold(minute)), "{hours:?}");
            assert!(!loud.into_iter().any(|minute| hours.hold(minute)), "{hours:?}");
        }
    }
}
