//! Log output: to standard error or a file, as text or JSON lines.

use std::fs::{File, OpenOptions};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::Context;
use clap::{Args, ValueEnum};
use hearth_api::incidents::UnavailableFeature;
use hearth_monitor::recent_log::{PARTS_OF_COMPONENTS, RecentLog};
use hearth_types::typed::bare;
use tokio::sync::watch;
use tracing::Subscriber;
use tracing::level_filters::LevelFilter;
use tracing_subscriber::EnvFilter;
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::registry::LookupSpan;
use tracing_subscriber::util::SubscriberInitExt;

use crate::given::path;
use crate::line_queue::LineQueue;

const USUAL_FILTER: &str = "info,libp2p_swarm=warn";
/// Added to the default filter, to silence libraries that warn about ordinary SSV traffic.
const QUIET: &str = "libp2p_gossipsub=error,discv5=error";

static QUEUE: OnceLock<LineQueue> = OnceLock::new();
/// Set if a node couldn't open its log file when it started.
static FILE_FAILURE: OnceLock<watch::Receiver<Option<UnavailableFeature>>> = OnceLock::new();
/// Set when a tool such as logrotate may have renamed the log file.
static REOPEN: AtomicBool = AtomicBool::new(false);

/// Options for the log.
#[derive(Args, Clone, Debug)]
pub(crate) struct LogArguments {
    /// Log format.
    #[arg(long, value_enum, default_value = "human", ignore_case = true)]
    log_format: Format,
    /// Log level (error, warn, info, debug, trace), or a filter such as `info,hearth_p2p=debug`.
    #[arg(long, default_value = USUAL_FILTER, env = "HEARTH_LOG")]
    log_level: String,
    /// Append the log to this file, which is renamed to FILE.old at 10 MB.
    #[arg(long, alias = "log-output-path", value_name = "FILE", value_parser = path())]
    log_file: Option<PathBuf>,
}

/// The size at which the log file is rotated.
const LARGE_BYTES: u64 = 10_000_000;

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Format {
    #[value(alias = "console", alias = "logfmt")]
    Human,
    Json,
}

/// Starts the log of this process.
pub(crate) fn start(arguments: &LogArguments) -> anyhow::Result<()> {
    start_with(arguments, None)
}

/// Starts a node's log. Its latest lines are also kept in memory, for the app and `hearth logs`.
pub(crate) fn start_for_node(arguments: &LogArguments) -> anyhow::Result<()> {
    start_with(arguments, Some(RecentLog::default()))
}

/// Follows why the node's log file can't be opened. `None` if there has been no such problem.
pub(crate) fn file_failure() -> Option<watch::Receiver<Option<UnavailableFeature>>> {
    FILE_FAILURE.get().cloned()
}

/// Flushes the log lines that are still queued.
pub(crate) fn finish() {
    QUEUE.get().into_iter().for_each(LineQueue::finish);
}

/// Reopens the log file by its name before the next line is written.
#[cfg(unix)]
pub(crate) fn reopen() {
    REOPEN.store(true, Ordering::Relaxed);
}

/// Parses `--log-level`, which is either a level or a filter.
fn filter(given: &str) -> anyhow::Result<EnvFilter> {
    let given = bare(given);
    let given = if given.is_empty() { USUAL_FILTER } else { given };

    let mut directives = Vec::new();
    for text in given.split(',') {
        let directive = normalize_level(text);
        directives.push(directive.clone());

        // Some crates log as part of another component, so repeat its directive for them.
        for (part, component) in PARTS_OF_COMPONENTS {
            if let Some(rest) = directive.strip_prefix(component) {
                directives.push(format!("{part}{rest}"));
            }
        }
    }
    let text = directives.join(",");

    // A single word that isn't a level would be taken for a module name, and nothing would be
    // logged.
    let is_module =
        text.contains(['=', '_', ':', ',']) || ["hearth", "libp2p"].contains(&text.as_str());
    if !is_module && text.parse::<LevelFilter>().is_err() {
        anyhow::bail!("--log-level {given}: use error, warn, info, debug or trace");
    }

    let text = if given == USUAL_FILTER { format!("{text},{QUIET}") } else { text };
    EnvFilter::try_new(text).map_err(|error| anyhow::anyhow!("--log-level {given}: {error}"))
}

/// Replaces other programs' names for log levels, such as `warning`, in one directive.
fn normalize_level(directive: &str) -> String {
    let (target, level) = directive.split_at(directive.rfind('=').map_or(0, |sign| sign + 1));
    match level.trim().to_lowercase().as_str() {
        "warning" => format!("{target}warn"),
        "err" | "fatal" | "critical" => format!("{target}error"),
        _ => directive.trim().to_owned(),
    }
}

fn start_with(arguments: &LogArguments, recent: Option<RecentLog>) -> anyhow::Result<()> {
    let filter = filter(&arguments.log_level)?;
    let (queue, colors) = match &arguments.log_file {
        None => (LineQueue::to(io::stderr()), crate::output::stderr_has_color()),
        Some(path) => match LogFile::open(path) {
            Ok(file) => (LineQueue::to(file), false),
            // A node's duties don't need the log file.
            Err(error) if recent.is_some() => {
                let file = PendingLogFile::new(path, &error);
                FILE_FAILURE.get_or_init(|| file.failure.subscribe());
                (LineQueue::to(file), false)
            }
            Err(error) => return Err(error).context(format!("--log-file {}", path.display())),
        },
    };

    let queue = QUEUE.get_or_init(|| queue);
    let builder = tracing_subscriber::fmt().with_env_filter(filter).with_writer(|| queue.clone());
    // A failed write must not crash the node, which reporting it on the same stream would do.
    let builder = builder.log_internal_errors(false);
    match arguments.log_format {
        Format::Human => install(builder.with_ansi(colors).with_target(false).finish(), recent),
        Format::Json => install(builder.json().flatten_event(true).finish(), recent),
    }

    let failure = file_failure().and_then(|failure| failure.borrow().clone());
    if let Some(UnavailableFeature { target, reason, .. }) = failure {
        tracing::warn!(path = target, error = reason, "cannot open the log file, duties continue");
    }
    Ok(())
}

fn install<S>(log: S, recent: Option<RecentLog>)
where
    S: Subscriber + for<'a> LookupSpan<'a> + Send + Sync + 'static,
{
    match recent {
        Some(recent) => log.with(recent).init(),
        None => log.init(),
    }
}

/// A log file that's rotated at [`LARGE_BYTES`]. The previous file is kept next to it.
struct LogFile {
    path: PathBuf,
    file: File,
    /// The file's size, counted from zero again after a failed rotation.
    bytes: u64,
}

impl LogFile {
    /// Opens the file at `path`, or creates it.
    fn open(path: &Path) -> io::Result<Self> {
        let mut options = OpenOptions::new();
        options.create(true).append(true);
        #[cfg(unix)]
        std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
        let file = options.open(path)?;
        Ok(Self { path: path.to_owned(), bytes: file.metadata()?.len(), file })
    }

    /// Renames the file to `.old`, replaces an earlier one, and starts a new file.
    fn rotate(&mut self) -> io::Result<()> {
        let mut old = self.path.clone().into_os_string();
        old.push(".old");
        std::fs::rename(&self.path, old)?;
        *self = Self::open(&self.path)?;
        Ok(())
    }
}

impl Write for LogFile {
    /// `line` is a complete line, so no line is split between two files.
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        if REOPEN.swap(false, Ordering::Relaxed)
            && let Ok(reopened) = Self::open(&self.path)
        {
            *self = reopened;
        }

        let line_bytes = u64::try_from(line.len()).unwrap_or(u64::MAX);
        if self.bytes > 0
            && self.bytes.saturating_add(line_bytes) > LARGE_BYTES
            && self.rotate().is_err()
        {
            // Keep writing to the large file, and try again once it has grown by the same amount.
            self.bytes = 0;
        }

        let written = self.file.write(line)?;
        self.bytes = self.bytes.saturating_add(u64::try_from(written).unwrap_or(u64::MAX));
        Ok(written)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}

/// A log file that couldn't be opened at first. Each line tries again, and goes to standard error
/// if that fails.
struct PendingLogFile {
    path: PathBuf,
    file: Option<LogFile>,
    failure: watch::Sender<Option<UnavailableFeature>>,
}

impl PendingLogFile {
    fn new(path: &Path, error: &io::Error) -> Self {
        let failure = UnavailableFeature {
            feature: "its log".to_owned(),
            target: path.display().to_string(),
            reason: error.to_string(),
        };
        Self { path: path.to_owned(), file: None, failure: watch::Sender::new(Some(failure)) }
    }
}

impl Write for PendingLogFile {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        if self.file.is_none()
            && let Ok(file) = LogFile::open(&self.path)
        {
            self.file = Some(file);
            self.failure.send_replace(None);
        }

        match &mut self.file {
            Some(file) => file.write(line),
            None => io::stderr().write(line),
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.as_mut().map_or(Ok(()), LogFile::flush)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn log_file_is_used_as_soon_as_it_can_be_opened() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("logs").join("hearth.log");
        let mut log = PendingLogFile::new(&path, &io::ErrorKind::NotFound.into());
        log.write_all(b"\n").unwrap();
        assert!(log.failure.borrow().is_some());

        std::fs::create_dir(folder.path().join("logs")).unwrap();
        log.write_all(b"second\n").unwrap();
        assert_eq!(*log.failure.borrow(), None);
        assert_eq!(std::fs::read_to_string(&path).unwrap(), "second\n");
    }

    #[test]
    fn level_is_understood_or_refused() {
        for (given, most) in [
            ("warn", Some(LevelFilter::WARN)),
            ("warning", Some(LevelFilter::WARN)),
            ("\"WARNING\"\r", Some(LevelFilter::WARN)),
            ("Info", Some(LevelFilter::INFO)),
            ("", Some(LevelFilter::INFO)),
            ("fatal", Some(LevelFilter::ERROR)),
            ("error,hearth_p2p=warning", Some(LevelFilter::WARN)),
            ("hearth_p2p", Some(LevelFilter::TRACE)),
            ("verbose", None),
            ("hearth_p2p=loud", None),
        ] {
            assert_eq!(
                filter(given).ok().and_then(|filter| filter.max_level_hint()),
                most,
                "{given}"
            );
        }
    }

    #[test]
    fn only_the_usual_filter_hides_warnings_about_gossip() {
        let hides = |given| filter(given).unwrap().to_string().contains("libp2p_gossipsub=error");
        assert_eq!(["", USUAL_FILTER, "debug"].map(hides), [true, true, false]);
    }

    #[test]
    fn log_uses_at_most_two_files_of_ten_megabytes() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("hearth.log");
        let old = folder.path().join("hearth.log.old");
        let size = |path: &Path| std::fs::metadata(path).map(|file| file.len()).ok();
        File::create(&path).unwrap().set_len(LARGE_BYTES - 5).unwrap();
        let mut log = LogFile::open(&path).unwrap();
        log.write_all(b"last\n").unwrap();
        assert_eq!((size(&path), size(&old)), (Some(LARGE_BYTES), None));
        log.write_all(b"first\n").unwrap();
        assert_eq!((size(&path), size(&old)), (Some(6), Some(LARGE_BYTES)));

        let line = vec![b'x'; 999_999];
        (0..35).for_each(|_| log.write_all(&line).unwrap());
        assert!(size(&path) <= Some(LARGE_BYTES) && size(&old) <= Some(LARGE_BYTES));
        assert_eq!(std::fs::read_dir(folder.path()).unwrap().count(), 2);

        File::options().write(true).open(&path).unwrap().set_len(3 * LARGE_BYTES).unwrap();
        LogFile::open(&path).unwrap().write_all(b"of an earlier version\n").unwrap();
        assert_eq!((size(&path), size(&old)), (Some(22), Some(3 * LARGE_BYTES)));
    }

    #[test]
    fn filter_for_the_node_covers_all_its_crates() {
        let directives = filter("warn,hearth_node::driver=debug").unwrap().to_string();
        assert!(
            directives.split(',').any(|directive| directive == "hearth_obol_node::driver=debug"),
            "{directives}"
        );
    }
}
