//! Collects the contents of a diagnostic report from the running node, or from its files if it's
//! stopped.

#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

use hearth_api::alerts::AlertKind;
use hearth_api::channels::ChannelKind;
use hearth_api::client::Client;
use hearth_api::cluster::{ClusterReply, ClusterRequest};
use hearth_api::commands::{AlertsReply, AlertsRequest, StatusRequest};
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::logs::{LogLine, LogsRequest};
use hearth_api::settings::{ConfigReply, ConfigRequest, ConfigTarget};
use hearth_api::view::NodeView;
use hearth_settings::config::{list_files, secrets_in_files};
use jiff::Timestamp;
use serde::Serialize;
use sysinfo::{MemoryRefreshKind, RefreshKind, System};
use tokio::time::timeout;

use super::redact::Redactor;
use super::settings::describe_settings;
use crate::node::{NodeArguments, log_file};

/// No more log lines are requested once the report has this many bytes of them.
const LOG_BYTES: usize = 1 << 20;
/// The number of resolved alerts in a report.
const PAST_ALERTS: u32 = 50;
/// How long to wait for a slow node. After that, the report uses whatever has arrived.
const COLLECTION_TIMEOUT: Duration = Duration::from_secs(20);
/// A validator index is only redacted if it has at least this many digits. Shorter numbers also
/// occur with other meanings.
const INDEX_DIGITS: usize = 5;

const PLACEHOLDERS: &str = "\
Addresses, hosts, keys and the username have been replaced with placeholders such as ip-1 or address-2. The same value
always gets the same placeholder. Cluster and operator names are unchanged. So are slots, and anyone can use a
block's slot to identify its validator.";

/// One file in the report.
#[derive(Serialize)]
pub(super) struct ReportFile {
    pub(super) name: &'static str,
    pub(super) text: String,
}

/// What the running node has returned.
#[derive(Default)]
struct NodeFindings {
    view: Option<NodeView>,
    clusters: Vec<ClusterReply>,
    alerts: AlertsReply,
    log: Vec<LogLine>,
    config: Option<ConfigReply>,
}

/// Collects the files of a report, with secrets and addresses replaced by placeholders.
pub(super) async fn collect(node: &NodeArguments) -> anyhow::Result<Vec<ReportFile>> {
    let folder = node.folder();
    let mut found = NodeFindings::default();
    let late = |_| Err(UiError::new(ErrorCode::TimedOut, None));
    let problem = timeout(COLLECTION_TIMEOUT, found.ask(node)).await.unwrap_or_else(late).err();
    if found.log.is_empty() {
        found.log = log_file::last_lines(&log_file::path(&folder)).unwrap_or_default();
    }
    build(&folder, found, problem)
}

/// Builds the redacted files. `problem` is the error from querying the node, if any.
fn build(
    folder: &Path,
    found: NodeFindings,
    problem: Option<UiError>,
) -> anyhow::Result<Vec<ReportFile>> {
    let mut known = known(std::env::home_dir().as_deref(), &found.clusters);
    known.extend(found.telegram_chats());
    let mut redactor = Redactor::new(secrets_in_files(folder), &known)?;

    // The settings come first, so that the redactor recognizes their hostnames in the other files.
    let config = found.config.map_or_else(|| list_files(folder, &ConfigTarget::Automatic), Ok);
    let settings = serde_json::to_string_pretty(&describe_settings(config, &mut redactor))?;

    // Show the redactor the full public keys first, so that their shortened forms in the log get
    // the same placeholders.
    for validator in found.clusters.iter().flat_map(|cluster| &cluster.validators) {
        redactor.text(&validator.pubkey.to_string());
    }

    let mut view = found.view.unwrap_or_default();
    // Other operators name their ntfy servers without a scheme.
    for contact in view.clusters.iter().flat_map(|cluster| &cluster.absences.contacts) {
        redactor.address(&contact.goes_to);
    }

    let about = about(folder, &view.node.version, problem);
    // The checks and the alerts get their own files, so take them out of the status.
    let checks = std::mem::take(&mut view.checks);
    view.alerts.clear();
    let log: Vec<_> = found.log.iter().map(log_line).collect();

    Ok(vec![
        ReportFile { name: "about.txt", text: redactor.text(&about) },
        ReportFile { name: "settings.json", text: settings },
        ReportFile { name: "status.json", text: json(&mut redactor, &view)? },
        ReportFile { name: "checks.json", text: json(&mut redactor, &checks)? },
        ReportFile { name: "alerts.json", text: json(&mut redactor, &found.alerts)? },
        ReportFile { name: "log.txt", text: redactor.text(&log.join("\n")) },
    ])
}

impl NodeFindings {
    /// Queries the node. Each reply is stored as it arrives, so it's kept if the node stops
    /// responding.
    async fn ask(&mut self, node: &NodeArguments) -> Result<(), UiError> {
        let mut node = node.connect().await?;
        let view = node.status(StatusRequest {}).await?;
        let clusters: Vec<_> = view.clusters.iter().map(|cluster| cluster.id).collect();
        self.view = Some(view);
        for cluster in clusters {
            // A cluster that's still starting has no details yet.
            self.clusters
                .extend(node.cluster(ClusterRequest { cluster: Some(cluster) }).await.ok());
        }
        self.alerts = node.alerts(AlertsRequest { past: PAST_ALERTS }).await?;
        self.latest_lines(&mut node).await?;
        // If the node is too old to know this request, the settings come from its files.
        self.config = node.config(ConfigRequest::default()).await.ok();
        Ok(())
    }

    /// Returns each Telegram chat ID with its placeholder. An alert that has ended can name a
    /// channel that has since been removed.
    fn telegram_chats(&self) -> Vec<(String, String)> {
        let channels = self.view.iter().flat_map(|view| &view.channels);
        let mut targets: Vec<_> =
            channels.map(|channel| (channel.kind, &channel.goes_to)).collect();
        for alert in self.alerts.current.iter().chain(&self.alerts.past) {
            if let AlertKind::ChannelFails { kind, goes_to, .. } = &alert.kind {
                targets.push((*kind, goes_to));
            }
        }

        targets.retain(|(kind, _)| *kind == ChannelKind::Telegram);
        let chats: BTreeSet<_> = targets.into_iter().map(|(_, chat)| chat.clone()).collect();
        chats.into_iter().zip(1..).map(|(chat, n): (_, u32)| (chat, format!("chat-{n}"))).collect()
    }

    /// Reads the log backward, one page at a time, until it ends or exceeds [`LOG_BYTES`].
    async fn latest_lines(&mut self, node: &mut Client) -> Result<(), UiError> {
        let mut before = None;
        let mut bytes = 0_usize;
        loop {
            let request = LogsRequest { before, limit: Some(u32::MAX), ..LogsRequest::default() };
            let reply = node.logs(request).await?;
            before = reply.lines.first().map(|line| line.number);
            bytes =
                reply.lines.iter().fold(bytes, |bytes, line| bytes.saturating_add(line.bytes()));
            // Each page is older than the previous one, so it goes in front.
            drop(self.log.splice(..0, reply.lines));
            if !reply.more || before.is_none() || bytes > LOG_BYTES {
                return Ok(());
            }
        }
    }
}

/// Returns the strings that no pattern would recognize, each with its replacement: validator
/// indexes, the username in paths, and the home directory.
fn known(home: Option<&Path>, clusters: &[ClusterReply]) -> Vec<(String, String)> {
    let validators = clusters.iter().flat_map(|cluster| &cluster.validators);
    let indexes = validators.filter_map(|validator| validator.index).map(|index| index.to_string());
    let long = indexes.filter(|index| index.len() >= INDEX_DIGITS);
    let mut known: Vec<_> =
        long.zip(1..).map(|(index, n): (_, u32)| (index, format!("validator-{n}"))).collect();

    if let Some((home, user)) =
        home.and_then(|home| Some((home.to_str()?, home.file_name()?.to_str()?)))
    {
        // A dedicated service account is called `hearth`, like the program, so that name stays.
        if user != "hearth" {
            known.extend(['/', '\\'].map(|mark| (format!("{mark}{user}"), format!("{mark}user"))));
        }
        known.push((home.to_owned(), "~".to_owned()));
    }
    known
}

/// Describes the versions and the computer. `problem` is the error from querying the node, if any.
fn about(folder: &Path, version: &str, problem: Option<UiError>) -> String {
    let memory = RefreshKind::nothing().with_memory(MemoryRefreshKind::nothing().with_ram());
    let memory = System::new_with_specifics(memory).map_or(0, |system| system.total_memory() >> 20);
    let processors = std::thread::available_parallelism().map_or(0, usize::from);
    let node = match problem {
        Some(UiError { message, details, .. }) => {
            format!("{version} {message} {}", details.unwrap_or_default())
        }
        None => version.to_owned(),
    };

    let lines = [
        ("program", env!("CARGO_PKG_VERSION").to_owned()),
        ("node", node.trim().to_owned()),
        ("system", System::long_os_version().unwrap_or_default()),
        ("kernel", System::kernel_version().unwrap_or_default()),
        ("CPUs", format!("{processors}, {}", std::env::consts::ARCH)),
        ("memory", format!("{memory} MiB")),
        ("data dir", folder.display().to_string()),
        ("created", Timestamp::now().strftime("%Y-%m-%d %H:%M:%S UTC").to_string()),
    ];
    let lines: Vec<_> = lines.iter().map(|(name, value)| format!("{name:<12}{value}")).collect();
    format!("Hearth diagnostic report\n\n{}\n\n{PLACEHOLDERS}\n", lines.join("\n"))
}

fn log_line(line: &LogLine) -> String {
    let LogLine { at_ms, level, component, message, fields, .. } = line;
    let at = i64::try_from(*at_ms)
        .ok()
        .and_then(|ms| Timestamp::from_millisecond(ms).ok())
        .unwrap_or_default();
    format!("{at:.3} {:<5} {component} {message} {fields}", level.name().to_uppercase())
}

fn json(redactor: &mut Redactor, value: &impl Serialize) -> anyhow::Result<String> {
    let mut value = serde_json::to_value(value)?;
    redactor.json(&mut value);
    Ok(serde_json::to_string_pretty(&value)?)
}
