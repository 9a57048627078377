//! Builds the notifications that the user receives, and formats them for each kind of channel.

use hearth_api::alerts::{Alert, AlertChange, Severity};
use hearth_text::text;
use hearth_types::MINUTE_MS;
use serde_json::{Value, json};

/// Maximum length on Discord. Source: "Execute Webhook", `content`.
const DISCORD_CHARS: usize = 2_000;
/// Maximum length on Telegram. Source: bot API, `sendMessage`.
const TELEGRAM_CHARS: usize = 4_096;
/// Maximum length on ntfy, which turns a message of more than 4,096 bytes into a file or rejects
/// it.
const NTFY_BYTES: usize = 4_000;
/// Characters that Discord interprets as markup, a mention or a masked link.
const DISCORD_MARKUP: &str = r"\*_~`|[<>#";

/// Kind of a message.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum AlertMessageKind {
    /// An alert of this severity started.
    Alert(Severity),
    /// An alert ended.
    Ended,
    /// Daily digest.
    Digest,
    /// Test message.
    Test,
}

/// A notification for the user, before it's formatted for a channel.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct AlertMessage {
    pub kind: AlertMessageKind,
    /// Summary in a few words.
    pub title: String,
    /// Description of the problem, its effect, and what to do.
    pub text: String,
}

impl AlertMessage {
    /// Message that tests a channel.
    pub fn test() -> Self {
        Self {
            kind: AlertMessageKind::Test,
            title: text!("message.test.title"),
            text: text!("message.test.text"),
        }
    }

    /// The message about a crash, which is sent while the node isn't running. `times` is the number
    /// of crashes within the last hour. From the third on, the message reports a crash loop.
    pub fn exited(times: u32, reason: &str) -> Self {
        let (title, text) = match times {
            0..=2 => (text!("message.exited.title"), text!("message.exited.text", reason)),
            times => (
                text!("message.keepsExiting.title"),
                text!("message.keepsExiting.text", reason, times),
            ),
        };
        Self { kind: AlertMessageKind::Alert(Severity::Critical), title, text }
    }

    /// Message that the node is running again, after [`AlertMessage::exited`].
    pub fn runs_again() -> Self {
        Self {
            kind: AlertMessageKind::Ended,
            title: text!("message.runsAgain.title"),
            text: text!("message.runsAgain.text"),
        }
    }

    /// The message that says that an alert has begun or ended.
    pub fn from_change(change: &AlertChange<Alert>, now_ms: u64) -> Self {
        match change {
            AlertChange::Began { severity, what, .. } => {
                let text = [Some(&what.text), what.action.as_ref()].into_iter().flatten();
                let text = text.map(String::as_str).collect::<Vec<_>>().join(" ");
                Self {
                    kind: AlertMessageKind::Alert(*severity),
                    title: text!("message.alert.title", title = what.title),
                    text: text!("message.fix", text, command = what.kind.fix_command()),
                }
            }
            AlertChange::Over { what, .. } => Self {
                kind: AlertMessageKind::Ended,
                title: text!("message.ended.title", title = what.title),
                text: text!(
                    "message.ended.text",
                    time = format_duration(now_ms.saturating_sub(what.since_ms))
                ),
            },
        }
    }

    /// The value of the webhook's `state` field.
    fn state_name(&self) -> &'static str {
        match self.kind {
            AlertMessageKind::Alert(Severity::Critical) => "critical",
            AlertMessageKind::Alert(Severity::Warning) => "warning",
            AlertMessageKind::Alert(Severity::Info) => "info",
            AlertMessageKind::Ended => "over",
            AlertMessageKind::Digest => "digest",
            AlertMessageKind::Test => "test",
        }
    }

    /// The JSON body for a webhook. Slack displays `text` and Discord displays `content`, and both
    /// are escaped so that they contain no markup or mentions. The other fields are for scripts.
    ///
    /// Source: Slack's "Formatting message text" and `chat.postMessage`; Discord's "Execute
    /// Webhook".
    pub(crate) fn for_webhook(&self) -> Value {
        let title_and_text = format!("{}\n{}", self.title, self.text);
        json!({
            "text": title_and_text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;"),
            "mrkdwn": false,
            "content": escape_and_truncate(&title_and_text, DISCORD_CHARS, char::len_utf16, DISCORD_MARKUP),
            "allowed_mentions": {"parse": []},
            "title": self.title,
            "message": self.text,
            "state": self.state_name(),
        })
    }

    /// The JSON body for ntfy.
    ///
    /// Source: ntfy's manual, "Publish as JSON": 5 is the highest priority, and 3 is the default.
    pub(crate) fn for_ntfy(&self, topic: &str) -> Value {
        let (priority, tag) = match self.kind {
            AlertMessageKind::Alert(Severity::Critical) => (5, "rotating_light"),
            AlertMessageKind::Alert(Severity::Warning) => (4, "warning"),
            AlertMessageKind::Alert(Severity::Info) => (3, "information_source"),
            AlertMessageKind::Ended => (3, "white_check_mark"),
            AlertMessageKind::Digest => (2, "newspaper"),
            AlertMessageKind::Test => (3, "fire"),
        };
        let message = escape_and_truncate(&self.text, NTFY_BYTES, char::len_utf8, "");
        json!({
            "topic": topic,
            "title": self.title,
            "message": message,
            "priority": priority,
            "tags": [tag],
        })
    }

    /// The JSON body for Telegram. It sets no parse mode, so the text isn't treated as markup.
    ///
    /// Source: Telegram's bot API, `sendMessage`.
    pub(crate) fn for_telegram(&self, chat: &str) -> Value {
        let quietly =
            !matches!(self.kind, AlertMessageKind::Alert(Severity::Critical | Severity::Warning));
        let title_and_text = format!("{}\n{}", self.title, self.text);
        let text = escape_and_truncate(&title_and_text, TELEGRAM_CHARS, char::len_utf16, "");
        json!({"chat_id": chat, "text": text, "disable_notification": quietly})
    }
}

/// Puts a backslash before each character of `markup`, and shortens the result to `max_size` with
/// an ellipsis. `size` measures one character.
fn escape_and_truncate(
    text: &str,
    max_size: usize,
    size: fn(char) -> usize,
    markup: &str,
) -> String {
    let escaped_size = |c: char| if markup.contains(c) { size('\\') + size(c) } else { size(c) };
    let fits = text.chars().map(escaped_size).sum::<usize>() <= max_size;
    let mut space_left = if fits { max_size } else { max_size.saturating_sub(size('…')) };

    let mut escaped = String::new();
    for c in text.chars() {
        let Some(rest) = space_left.checked_sub(escaped_size(c)) else { break };
        space_left = rest;
        if markup.contains(c) {
            escaped.push('\\');
        }
        escaped.push(c);
    }

    if !fits {
        escaped.push('…');
    }
    escaped
}

pub(crate) fn format_duration(ms: u64) -> String {
    let minutes = ms / MINUTE_MS;
    match (minutes / 60, minutes % 60) {
        (0, 0) => text!("time.underMinute"),
        (0, minutes) => text!("time.wholeMinutes", n = minutes),
        (hours, minutes) => text!("time.hours", hours, minutes),
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    pub(crate) fn alert(since_ms: u64) -> Alert {
        serde_json::from_value(json!({"kind": {"code": "disk_low", "free_mib": 9, "full_in_days": null},
            "cluster": null, "severity": "critical", "since_ms": since_ms, "recovering_since_ms": null,
            "resolved_ms": null, "title": "Disk", "text": "It is full.", "action": "Make room.", "why": "", "rests": null}))
        .unwrap()
    }

    #[test]
    fn alert_has_an_action_and_a_command_and_its_end_has_a_duration() {
        let began =
            AlertChange::Began { key: "k".into(), severity: Severity::Critical, what: alert(0) };
        let message = AlertMessage::from_change(&began, 0);
        let text = "It is full. Make room. Steps: hearth alerts fix disk_low";
        assert_eq!((message.title.as_str(), message.text.as_str()), ("Hearth: Disk", text));
        for (ms, words) in [
            (59_999, "less than a minute"),
            (60_000, "1 minute"),
            (120_000, "2 minutes"),
            (3_660_000, "1 h 1 min"),
        ] {
            let over = AlertChange::Over { key: "k".into(), what: alert(0) };
            assert_eq!(
                AlertMessage::from_change(&over, ms).text,
                format!("The problem lasted {words}.")
            );
        }
    }

    #[test]
    fn names_of_others_are_neither_markup_nor_mentions() {
        let message = AlertMessage {
            title: "<!channel> & *Co*".into(),
            text: "[x](https://y) @everyone".into(),
            ..AlertMessage::test()
        };
        let body = message.for_webhook();
        assert_eq!(body["text"], "&lt;!channel&gt; &amp; *Co*\n[x](https://y) @everyone");
        assert_eq!(body["content"], "\\<!channel\\> & \\*Co\\*\n\\[x](https://y) @everyone");
        assert_eq!(
            (&body["mrkdwn"], &body["allowed_mentions"]),
            (&json!(false), &json!({"parse": []}))
        );
    }

    #[test]
    fn long_text_is_cut_between_characters() {
        for (text, most, size, markup, expected) in [
            ("four", 4, char::len_utf8 as fn(char) -> usize, "", "four"),
            ("fives", 4, char::len_utf16, "", "fiv…"),
            ("fives", 4, char::len_utf8, "", "f…"),
            ("aää", 5, char::len_utf8, "", "aää"),
            ("äää", 5, char::len_utf8, "", "ä…"),
            ("a*b", 4, char::len_utf16, "*", "a\\*b"),
            ("a*b", 3, char::len_utf16, "*", "a…"),
            ("🔥🔥", 3, char::len_utf16, "", "🔥…"),
        ] {
            assert_eq!(escape_and_truncate(text, most, size, markup), expected, "{text} in {most}");
        }
    }
}
