//! `hearth alerts channels`: sets up how the node notifies its operator of alerts.
//!
//! A channel is a service that delivers notifications: ntfy, Telegram, email or a webhook. Each
//! subcommand sends its change to the running node, and then prints the resulting settings.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Args, Subcommand, ValueEnum};
use hearth_api::alerts::Severity;
use hearth_api::channels::{
    ChannelTarget, ChannelView, ChannelsReply, ChannelsRequest, HeartbeatView, MailSecurity,
    MuteKindRequest, NotificationSettings, QuietHours, RemoveChannelRequest, SetChannelRequest,
    SetDigestRequest, SetHeartbeatRequest, SetQuietHoursRequest, TestChannelRequest,
};
use hearth_api::client::Client;
use hearth_api::commands::StatusRequest;
use hearth_api::contact::{AllowContactRequest, ContactView};
use hearth_api::error::UiError;

use crate::given::{FreeText, path};
use crate::node::which::ClusterArguments;
use crate::node::{NodeArguments, run_node_command};
use crate::output;
use crate::output::print_json;
use crate::prompt::ask_to_confirm;
use crate::secret::secret;
use crate::words;
use crate::words::{moment, now_ms};

/// Options of `hearth alerts channels`.
#[derive(Args)]
pub(crate) struct Arguments {
    #[command(flatten)]
    node: NodeArguments,
    #[command(subcommand)]
    command: Option<Command>,
}

/// Subcommands of `hearth alerts channels`. Without one, the command lists the channels.
#[derive(Subcommand)]
enum Command {
    /// Add a channel, and send a test notification.
    Add(AddArguments),
    /// Send a test notification to a channel.
    Test {
        /// The channel's number.
        id: u32,
    },
    /// Set the minimum severity for a channel.
    Set {
        /// The channel's number.
        id: u32,
        /// Send only alerts of this severity or higher.
        #[arg(long)]
        least: Least,
    },
    /// Set quiet hours, during which only critical alerts are shown and sent.
    Quiet {
        /// Time range such as 22:00-07:00, or off.
        hours: String,
    },
    /// Turn the daily digest on or off. It's sent at 9:00 if anything has happened, and on Mondays
    /// with the week's earnings.
    Digest {
        /// Whether to send the digest.
        state: OnOff,
    },
    /// Turn heartbeats to an external monitoring service on or off.
    ///
    /// While your node is signing, it pings the service every 5 minutes. If the pings stop, the
    /// service alerts you, even if the whole computer has gone down.
    ///
    /// Services such as healthchecks.io and Uptime Kuma give you a URL to ping. Set the period to 5
    /// minutes and the grace time to 15 minutes.
    ///
    /// Your node doesn't send pings while it's starting, stopping or crashing repeatedly, or while
    /// one of its clusters isn't running, isn't signing or is missing duties.
    Heartbeat {
        /// Whether to send heartbeats. You'll be prompted for the URL.
        state: OnOff,
        /// Read the URL from the first line of a file instead of prompting for it.
        #[arg(long, value_name = "FILE", value_parser = path())]
        secret_file: Option<PathBuf>,
    },
    /// Mute one type of alert, including its desktop notifications. Critical alerts are still
    /// delivered.
    Mute {
        /// The alert's code, such as relay_only. To find it, run `hearth alerts --why`.
        kind: String,
    },
    /// Unmute one type of alert.
    Unmute {
        /// The alert's code, such as relay_only.
        kind: String,
    },
    /// Let your node notify another operator when their node is offline. `hearth status` lists
    /// their requests.
    Allow {
        #[command(flatten)]
        contact: ContactArguments,
        /// Don't ask you to confirm the address that an operator's number stands for.
        #[arg(long)]
        yes: bool,
    },
    /// Refuse to send notifications to an operator's server or email address.
    Refuse(ContactArguments),
    /// Remove a channel and its secrets.
    Remove {
        /// The channel's number.
        id: u32,
    },
}

#[derive(Args)]
struct ContactArguments {
    /// The operator's number, or the server or email address that they chose.
    contact: String,
    #[command(flatten)]
    which: ClusterArguments,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum OnOff {
    On,
    Off,
}

#[derive(Args)]
struct AddArguments {
    #[command(subcommand)]
    target: Target,
    /// Send only alerts of this severity or higher.
    #[arg(long, default_value = "warning", global = true)]
    least: Least,
    /// Read the secret (URL, topic, token or password) from the first line of a file instead of
    /// prompting for it.
    #[arg(long, value_name = "FILE", global = true, value_parser = path())]
    secret_file: Option<PathBuf>,
}

#[derive(Subcommand)]
enum Target {
    /// A webhook that receives JSON in a POST request. Works with Slack and Discord. The URL is the
    /// secret.
    Webhook,
    /// An ntfy topic, for push notifications on your phone. The topic is the secret, so make it
    /// hard to guess.
    Ntfy {
        /// URL of the ntfy server.
        #[arg(long, default_value = "https://ntfy.sh", value_name = "URL")]
        server: String,
        /// Read an access token from the first line of a file, if the server needs one.
        #[arg(long, value_name = "FILE", value_parser = path())]
        token_file: Option<PathBuf>,
    },
    /// A Telegram chat. The secret is your bot's token from @BotFather.
    Telegram {
        /// The chat ID, or the @name of a public chat.
        #[arg(long, allow_hyphen_values = true, value_parser = FreeText)]
        chat: String,
        /// URL of the Telegram Bot API.
        #[arg(long, default_value = "https://api.telegram.org", value_name = "URL")]
        server: String,
    },
    /// Email. The secret is the account's password, if it has one.
    Email {
        /// Mail server, as host or host:port.
        #[arg(long)]
        server: String,
        /// How to encrypt the connection. Default: tls, or starttls on ports 25 and 587
        #[arg(long)]
        security: Option<Security>,
        /// Username for the mail server.
        #[arg(long)]
        user: Option<String>,
        /// The sender's email address.
        #[arg(long, value_name = "ADDRESS")]
        from: String,
        /// The recipient's email address.
        #[arg(long, value_name = "ADDRESS")]
        to: String,
    },
}

#[derive(Clone, Copy, ValueEnum)]
enum Least {
    Info,
    Warning,
    Critical,
}

#[derive(Clone, Copy, Debug, PartialEq, ValueEnum)]
enum Security {
    /// Implicit TLS (port 465).
    Tls,
    /// Upgrade to TLS with STARTTLS (port 587).
    Starttls,
    /// No encryption, only for a server on this computer (port 25).
    None,
}

impl Security {
    /// Returns the encryption that mail servers usually expect on the port in `server`.
    ///
    /// Source: RFC 8314, 3.3.
    fn usual_for(server: &str) -> Self {
        match server.trim().rsplit_once(':') {
            Some((_, "25" | "587")) => Self::Starttls,
            _ => Self::Tls,
        }
    }
}

impl Least {
    fn severity(self) -> Severity {
        match self {
            Self::Info => Severity::Info,
            Self::Warning => Severity::Warning,
            Self::Critical => Severity::Critical,
        }
    }
}

impl ContactArguments {
    /// The operator's number, if that's what the user entered. An address can't pass for one,
    /// because the node reads a server named `2` as the IP address 0.0.0.2, and rejects it.
    fn operator(&self) -> Option<u8> {
        self.contact.parse().ok()
    }

    /// The server or email address that the user means.
    async fn address(&self, node: &mut Client) -> Result<String, UiError> {
        let Some(operator) = self.operator() else { return Ok(self.contact.clone()) };

        let cluster = self.which.resolve_cluster(node).await?;
        let view = node.status(StatusRequest {}).await?;
        let contacts = view.cluster(cluster)?.map(|cluster| cluster.absences.contacts.as_slice());
        address_of(contacts.unwrap_or_default(), operator)
    }
}

impl AddArguments {
    /// Describes the new channel for the node. Its secret comes from `--secret-file` or a prompt.
    fn target(&self) -> anyhow::Result<ChannelTarget> {
        let ask = |question: &str| secret(self.secret_file.as_deref(), question, "--secret-file");
        Ok(match &self.target {
            Target::Webhook => ChannelTarget::Webhook { url: ask("Webhook URL")? },
            Target::Ntfy { server, token_file } => {
                // A token always comes from a file, so no prompt is needed.
                let token =
                    token_file.as_deref().map(|file| secret(Some(file), "", "")).transpose()?;
                ChannelTarget::Ntfy { server: server.clone(), topic: ask("Topic")?, token }
            }
            Target::Telegram { chat, server } => ChannelTarget::Telegram {
                server: server.clone(),
                chat: chat.clone(),
                token: ask("Bot token")?,
            },
            Target::Email { server, security, user, from, to } => ChannelTarget::Email {
                server: server.clone(),
                security: match security.unwrap_or_else(|| Security::usual_for(server)) {
                    Security::Tls => MailSecurity::Tls,
                    Security::Starttls => MailSecurity::StartTls,
                    Security::None => MailSecurity::None,
                },
                // Only an account with a username needs a password.
                password: user.as_ref().map(|_| ask("Email password")).transpose()?,
                user: user.clone(),
                from: from.clone(),
                to: to.clone(),
            },
        })
    }
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    run_node_command(async {
        let mut node = arguments.node.connect().await?;
        let reply = match &arguments.command {
            None => node.channels(ChannelsRequest {}).await?,
            Some(Command::Add(add)) => {
                let request = SetChannelRequest {
                    id: None,
                    target: Some(add.target()?),
                    least: add.least.severity(),
                };
                let added = node.set_channel(request).await?;

                let id = added.channels.last().map(|channel| channel.id).unwrap_or_default();
                output::stderr_line(format!("Added channel {id}. Sending a test …"));
                node.test_channel(TestChannelRequest { id }).await?
            }
            Some(Command::Test { id }) => node.test_channel(TestChannelRequest { id: *id }).await?,
            Some(Command::Set { id, least }) => {
                let request =
                    SetChannelRequest { id: Some(*id), target: None, least: least.severity() };
                node.set_channel(request).await?
            }
            Some(Command::Digest { state }) => {
                node.set_digest(SetDigestRequest { on: matches!(state, OnOff::On) }).await?
            }
            Some(Command::Heartbeat { state, secret_file }) => {
                let address = || secret(secret_file.as_deref(), "Heartbeat URL", "--secret-file");
                let url = matches!(state, OnOff::On).then(address).transpose()?;
                node.set_heartbeat(SetHeartbeatRequest { url }).await?
            }
            Some(Command::Mute { kind }) => {
                node.mute_kind(MuteKindRequest { kind: kind.clone(), muted: true }).await?
            }
            Some(Command::Unmute { kind }) => {
                node.mute_kind(MuteKindRequest { kind: kind.clone(), muted: false }).await?
            }
            Some(Command::Quiet { hours }) => {
                node.set_quiet_hours(SetQuietHoursRequest { hours: quiet_hours(hours)? }).await?
            }
            Some(Command::Allow { contact, yes }) => {
                let goes_to = contact.address(&mut node).await?;
                if let Some(operator) = contact.operator()
                    && !yes
                    && !confirm_address(operator, &goes_to)
                {
                    anyhow::bail!("Nothing has changed.");
                }
                decide(&mut node, goes_to, true).await?
            }
            Some(Command::Refuse(contact)) => {
                let goes_to = contact.address(&mut node).await?;
                decide(&mut node, goes_to, false).await?
            }
            Some(Command::Remove { id }) => {
                node.remove_channel(RemoveChannelRequest { id: *id }).await?
            }
        };

        if arguments.node.json {
            print_json(&reply);
        } else {
            output::line(text(&reply, now_ms()));
        }
        Ok(ExitCode::SUCCESS)
    })
}

/// Allows or refuses notifications to another operator's server or email address, and returns the
/// current channels.
async fn decide(
    node: &mut Client,
    goes_to: String,
    allowed: bool,
) -> Result<ChannelsReply, UiError> {
    let shown = output::plain(&goes_to);
    node.allow_contact(AllowContactRequest { goes_to, allowed }).await?;

    let decision = if allowed { "Allowed" } else { "Refused" };
    output::stderr_line(format!("{decision} notifications through {shown}."));
    node.channels(ChannelsRequest {}).await
}

/// Asks the user to confirm an operator's address, which may have changed since they saw it in
/// `hearth status`.
fn confirm_address(operator: u8, goes_to: &str) -> bool {
    output::stderr_line(format!(
        "Operator {operator} wants to be notified through {} when their node is offline.",
        output::plain(goes_to)
    ));
    ask_to_confirm("Allow it? Type yes to continue:", "yes")
}

/// Finds the server or email address that an operator has shared.
fn address_of(contacts: &[ContactView], operator: u8) -> Result<String, UiError> {
    match contacts.iter().find(|contact| contact.operator == operator) {
        Some(contact) => Ok(contact.goes_to.clone()),
        None => Err(UiError::value_refused(format!(
            "Operator {operator} hasn't asked to be notified. To see the requests: hearth status"
        ))),
    }
}

/// Parses a time range such as `22:00-07:00` into minutes since midnight. Returns `None` for `off`.
fn quiet_hours(text: &str) -> anyhow::Result<Option<QuietHours>> {
    if text == "off" {
        return Ok(None);
    }

    let minute = |text: &str| {
        let (hour, minute) = text.split_once(':')?;
        let hour: u16 = hour.parse().ok()?;
        let minute: u16 = minute.parse().ok()?;
        (hour < 24 && minute < 60).then_some(hour * 60 + minute)
    };

    // Phone keyboards turn a hyphen into a dash.
    let hours = text.split_once(['-', '–']).and_then(|(from, to)| {
        Some(QuietHours { from_minute: minute(from.trim())?, to_minute: minute(to.trim())? })
    });
    hours.map(Some).ok_or_else(|| {
        UiError::value_refused("Enter a time range such as 22:00-07:00, or off.").into()
    })
}

/// Lists the channels, followed by the heartbeat and the settings that apply to all channels.
fn text(reply: &ChannelsReply, now_ms: u64) -> String {
    let mut lines: Vec<String> =
        reply.channels.iter().map(|channel| row(channel, now_ms)).collect();
    if lines.is_empty() {
        lines.push(
            "No notification channels are set up, so alerts only appear on this computer. To add one: hearth \
             alerts channels add --help"
                .into(),
        );
    }
    lines.extend(reply.heartbeat.as_ref().map(|heartbeat| heartbeat_row(heartbeat, now_ms)));

    let NotificationSettings { quiet, digest, muted } = &reply.telling;
    if let Some(QuietHours { from_minute: from, to_minute: to }) = *quiet {
        let clock = |minute: u16| format!("{:02}:{:02}", minute / 60, minute % 60);
        lines.push(format!(
            "Quiet hours are {} to {}: only critical alerts are shown and sent.",
            clock(from),
            clock(to)
        ));
    }
    if *digest && !reply.channels.is_empty() {
        lines.push("A digest is sent at 9:00 if anything happened in the past day.".into());
    }
    if !muted.is_empty() {
        lines.push(format!("Muted unless critical: {}.", muted.join(", ")));
    }
    lines.join("\n")
}

fn heartbeat_row(heartbeat: &HeartbeatView, now_ms: u64) -> String {
    let last = heartbeat.last.as_ref().map_or("no pings yet".into(), |last| match &last.error {
        None => format!("last ping delivered {}", moment(last.at_ms, now_ms)),
        Some(error) => format!("last ping failed {}: {error}", moment(last.at_ms, now_ms)),
    });
    let withheld =
        heartbeat.withheld.as_ref().map(|reason| format!(". Pings are paused: {reason}"));
    format!(
        "Heartbeat to {} every 5 minutes  {last}{}",
        heartbeat.goes_to,
        withheld.unwrap_or_default()
    )
}

/// Describes one channel and its latest delivery.
fn row(channel: &ChannelView, now_ms: u64) -> String {
    let kind = channel.kind.word();
    let last = match &channel.last {
        None => "nothing sent since the node started".into(),
        Some(last) => match &last.error {
            None => format!("delivered {}", moment(last.at_ms, now_ms)),
            Some(error) => format!("not delivered {}: {error}", moment(last.at_ms, now_ms)),
        },
    };
    let least = words::severity(channel.least);
    format!("{}  {kind} {}  {least} and above  {last}", channel.id, channel.goes_to)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn number_selects_the_operator_whatever_the_addresses_look_like() {
        let contacts = [(2, "3"), (3, "ntfy.example")].map(|(operator, goes_to)| ContactView {
            operator,
            goes_to: goes_to.into(),
            allowed: None,
        });
        assert_eq!(address_of(&contacts, 3).unwrap(), "ntfy.example");
        assert!(address_of(&contacts, 4).is_err());

        for (typed, operator) in
            [("3", Some(3)), ("3@example.org", None), ("3.example", None), ("3.3.3.3", None)]
        {
            let which = ClusterArguments { cluster: None };
            assert_eq!(ContactArguments { contact: typed.into(), which }.operator(), operator);
        }
    }

    #[test]
    fn default_encryption_follows_the_port_and_is_never_none() {
        for server in ["mail.example:587", "[::1]:587", "localhost:25"] {
            assert_eq!(Security::usual_for(server), Security::Starttls, "{server}");
        }
        for server in ["mail.example", "mail.example:465", "mail.example:1587", "[::587]"] {
            assert_eq!(Security::usual_for(server), Security::Tls, "{server}");
        }
    }
}
