//! Searches a client's last log lines for a local cause of its failure to start or keep running.
//! Does no I/O.

use hearth_api::clients::ClientExit;
use hearth_text::text;

/// A cause of failure that lies with the computer or the command line, and not with the client.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum LocalCause {
    /// The client doesn't accept an option or its value, for example in a new major version.
    RejectedOption,
    /// The disk is mounted with `noexec`.
    NoExec,
    /// Windows' antivirus or a policy has blocked the binary.
    Blocked,
    /// A shared library is missing or too old.
    Library,
    /// The binary doesn't suit this CPU.
    Processor,
    DiskFull,
    DiskFailure,
    /// Permission was denied.
    Rights,
    /// A port is already in use.
    Port,
    OpenFiles,
    Memory,
    Proxy,
    /// A certificate seems expired or not yet valid, which suggests a wrong clock.
    Clock,
    Offline,
    /// SIGKILL, right after Linux counted an out-of-memory kill.
    OomKilled,
    /// SIGKILL from an unknown sender.
    Killed,
    /// A signal that asks a process to stop.
    Terminated,
    ResourceLimit,
}

/// "Access is denied" on Windows. On other systems, error 5 is an I/O error, whose message matches
/// an earlier entry of [`SIGNS`].
const ACCESS_DENIED: &str = "(os error 5)";
/// How many of a log's last lines are shown.
const SHOWN_LINES: usize = 3;
/// How many are searched for a cause. That's more, because a stack trace can follow the cause.
pub(crate) const SEARCHED_LINES: usize = 100;
/// Marks of the line that the keeper (the client's parent process) logs at the end of a run.
const RUN_ENDS: [&str; 2] = [HAS_ENDED, " does not start: "];
/// Precedes the exit status in that line.
pub(crate) const HAS_ENDED: &str = " has ended: ";
/// Follows the exit status if Linux has just killed a process for lack of memory.
pub(crate) const AFTER_OOM_KILL: &str = ", right after an out-of-memory kill";

/// Exit statuses of a client that the system or another process ended, in lower case. Shells and
/// Java report a signal as 128 plus its number. Windows has `STATUS_NO_MEMORY`,
/// `STATUS_COMMITMENT_LIMIT` and `STATUS_CONTROL_C_EXIT`.
const KILL_STATUSES: [(LocalCause, &[&str]); 4] = [
    (LocalCause::Killed, &["sigkill", "exit status: 137", "killed"]),
    (LocalCause::Memory, &["0xc0000017", "0xc000012d"]),
    (LocalCause::Terminated, &["sigterm", "sigint", "exit status: 143", "0xc000013a"]),
    (LocalCause::ResourceLimit, &["sigxcpu", "sigxfsz"]),
];

/// How command-line parsers reject an option or its value, in lowercase.
const OPTION_SIGNS: &[&str] = &[
    // Go's `flag`: Geth, Erigon and Prysm.
    "flag provided but not defined",
    "\" for flag -",
    // clap: Reth, Lighthouse and Grandine.
    "unexpected argument '",
    "' for '--",
    // picocli: Besu and Teku.
    "unknown option",
    "invalid value for option",
    // yargs: Lodestar.
    "unknown argument",
    ", choices: ",
    // Nimbus and Nethermind.
    "unrecognized option",
    "unrecognized command or argument",
];

/// Fragments of error messages from the operating systems and from Go, Rust, Java, .NET and
/// Node.js, in lowercase. The first match wins. Windows translates its messages, so its error
/// numbers are listed too.
const SIGNS: [(LocalCause, &[&str]); 14] = [
    (LocalCause::NoExec, &["noexec", "failed to map segment"]),
    (LocalCause::Blocked, &["(os error 225)", "(os error 1260)", "(os error 4551)"]),
    (
        LocalCause::DiskFull,
        &["no space left", "quota exceeded", "not enough space on the disk", "(os error 112)"],
    ),
    (
        LocalCause::Library,
        &[
            "loading shared librar",
            "glibc_",
            "glibcxx_",
            "library not loaded",
            "dllnotfoundexception",
            "unsatisfiedlinkerror",
            "valid icu package",
            "0xc0000135",
            "loader is missing",
        ],
    ),
    (
        LocalCause::Processor,
        &[
            "sigill",
            "illegal instruction",
            "exec format error",
            "bad cpu type",
            "0xc000001d",
            "(os error 216)",
        ],
    ),
    (LocalCause::DiskFailure, &["read-only file system", "input/output error"]),
    (
        LocalCause::Rights,
        &["permission denied", "operation not permitted", "access is denied", ACCESS_DENIED],
    ),
    // A parser also rejects a path that it can't use, so the causes above come first.
    (LocalCause::RejectedOption, OPTION_SIGNS),
    (
        LocalCause::Port,
        &[
            "already in use",
            "addrinuse",
            "only one usage of each socket address",
            "(os error 10048)",
        ],
    ),
    (LocalCause::OpenFiles, &["too many open files"]),
    (
        LocalCause::Memory,
        &[
            "out of memory",
            "outofmemory",
            "cannot allocate memory",
            "memory allocation of",
            "bad_alloc",
            "insufficient memory",
            "paging file is too small",
            "(os error 1455)",
        ],
    ),
    (LocalCause::Proxy, &["proxyconnect", "tunnel error"]),
    (
        LocalCause::Clock,
        &["not yet valid", "notvalidyet", "notyetvalid", "certificate has expired"],
    ),
    (
        LocalCause::Offline,
        &[
            "network is unreachable",
            "no such host",
            "dns error",
            "unknownhostexception",
            "getaddrinfo enotfound",
        ],
    ),
];

impl LocalCause {
    /// Finds the cause in the last log lines of a client and its keeper.
    pub(crate) fn find(lines: &str) -> Option<Self> {
        let lines = lines.to_lowercase();
        let status = lines.rsplit_once(HAS_ENDED).map_or("", |(_, status)| status);

        // Whatever a killed client happened to log last isn't the cause.
        match first_match(&KILL_STATUSES, status) {
            Some(Self::Killed) if status.contains(AFTER_OOM_KILL) => Some(Self::OomKilled),
            Some(cause) => Some(cause),
            None => first_match(&SIGNS, &lines),
        }
    }

    pub(crate) fn advice(self) -> String {
        match self {
            Self::RejectedOption => text!("clients.cause.option"),
            Self::NoExec => text!("clients.cause.noExec"),
            Self::Blocked => text!("clients.cause.blocked"),
            Self::Library if cfg!(windows) => text!("clients.cause.libraryOfWindows"),
            Self::Library => text!("clients.cause.library"),
            Self::Processor => text!("clients.cause.processor"),
            Self::DiskFull => text!("clients.cause.diskFull"),
            Self::DiskFailure => text!("clients.cause.diskFailure"),
            Self::Rights => text!("clients.cause.rights"),
            Self::Port => text!("clients.cause.port"),
            Self::OpenFiles => text!("clients.cause.openFiles"),
            Self::Memory => text!("clients.cause.memory"),
            Self::Proxy => text!("clients.cause.proxy"),
            Self::Clock => text!("clients.cause.clock"),
            Self::Offline => text!("clients.cause.offline"),
            Self::OomKilled => text!("clients.cause.oomKilled"),
            Self::Killed if cfg!(target_os = "macos") => text!("clients.cause.killedOnMac"),
            Self::Killed => text!("clients.cause.killed"),
            Self::Terminated => text!("clients.cause.terminated"),
            Self::ResourceLimit => text!("clients.cause.resourceLimit"),
        }
    }
}

fn first_match(table: &[(LocalCause, &[&str])], text: &str) -> Option<LocalCause> {
    let (cause, _) =
        table.iter().find(|(_, signs)| signs.iter().any(|sign| text.contains(sign)))?;
    Some(*cause)
}

/// Classifies a client's exit by its last lines. This selects the troubleshooting steps of its
/// alert.
pub(crate) fn classify_exit(lines: &str) -> ClientExit {
    match LocalCause::find(lines) {
        Some(LocalCause::Memory | LocalCause::OomKilled) => ClientExit::OutOfMemory,
        Some(LocalCause::Killed | LocalCause::Terminated | LocalCause::ResourceLimit) => {
            ClientExit::Killed
        }
        _ => ClientExit::Other,
    }
}

/// Picks the lines that best explain an exit: the last [`SHOWN_LINES`]. If those show no cause,
/// they're preceded by the latest fatal line of the same run that does.
pub(crate) fn telling_lines(mut lines: Vec<String>) -> Vec<String> {
    let ends_run = |line: &String| RUN_ENDS.iter().any(|end| line.contains(end));
    let last = lines.split_off(lines.len().saturating_sub(SHOWN_LINES));
    // Don't search further back if these lines already reach into the previous run.
    if LocalCause::find(&last.join("\n")).is_some() || last.iter().rev().skip(1).any(ends_run) {
        return last;
    }

    let shows_cause = |line: &String| is_fatal(line) && LocalCause::find(line).is_some();
    let cause = lines.into_iter().rev().take_while(|line| !ends_run(line)).find(shows_cause);
    cause.into_iter().chain(last).collect()
}

/// Whether a line looks like a fatal error. A healthy client logs errors too, such as those about
/// individual peers.
fn is_fatal(line: &str) -> bool {
    let line = line.to_lowercase();
    let has = |marks: &[&str]| marks.iter().any(|mark| line.contains(mark));
    (has(&["exception", "caused by", "fatal", "panic", "crit", "error:"]) || has(OPTION_SIGNS))
        && !has(&["warn", "info", "debug"])
}

/// Whether a different client might succeed where one has failed with these lines.
pub(crate) fn another_may_start(lines: &str) -> bool {
    use LocalCause::{Clock, DiskFailure, DiskFull, Offline, Port, Proxy};
    !matches!(
        LocalCause::find(lines),
        Some(DiskFull | DiskFailure | Port | Proxy | Clock | Offline)
    )
}

/// Takes a sentence that quotes a client's last lines, and prefixes it with advice if they show a
/// local cause.
pub(crate) fn with_cause(sentence: String) -> String {
    match LocalCause::find(&sentence) {
        Some(cause) => format!("{} {sentence}", cause.advice()),
        None => sentence,
    }
}

#[cfg(test)]
mod tests {
    use super::LocalCause::*;
    use super::*;

    #[test]
    fn last_lines_show_the_cause_and_whether_another_client_helps() {
        for (lines, cause, another_helps) in [
            ("reth: /lib/libc.so.6: version `GLIBC_2.38' not found", Some(Library), true),
            ("System.DllNotFoundException: Unable to load DLL 'rocksdb'", Some(Library), true),
            ("nethermind.exe has ended: exit code: 0xc0000135", Some(Library), true),
            (
                "error while loading shared libraries: libz.so: failed to map segment",
                Some(NoExec),
                true,
            ),
            ("lighthouse has ended: signal: 4 (SIGILL)", Some(Processor), true),
            ("Fatal: listen tcp :30303: bind: address already in use", Some(Port), false),
            ("mkdir /mnt/ssd/data: read-only file system", Some(DiskFailure), false),
            ("proxyconnect tcp: dial tcp: lookup gate: no such host", Some(Proxy), false),
            ("x509: certificate has expired or is not yet valid", Some(Clock), false),
            ("flag provided but not defined: -cache", Some(RejectedOption), true),
            ("invalid value \"x\" for flag -port: parse error", Some(RejectedOption), true),
            ("error: unexpected argument '--http' found", Some(RejectedOption), true),
            ("✖ Unknown arguments: port6, quicPort6", Some(RejectedOption), true),
            ("Argument: logFormat, Given: \"x\", Choices: \"json\"", Some(RejectedOption), true),
            ("Fatal: invalid value in the database", None, true),
        ] {
            assert_eq!(LocalCause::find(lines), cause, "{lines}");
            assert_eq!(another_may_start(lines), another_helps, "{lines}");
            assert_eq!(with_cause(lines.to_owned()) == lines, cause.is_none(), "{lines}");
        }
    }

    #[test]
    fn latest_exit_status_names_a_kill_whatever_the_client_logged() {
        let oom_kill = format!("signal: 9 (SIGKILL){AFTER_OOM_KILL}");
        let bystander = format!("exit status: 1{AFTER_OOM_KILL}");
        for (before, status, cause, exit) in [
            ("WARN no such host", "signal: 9 (SIGKILL)", Some(Killed), ClientExit::Killed),
            ("", "exit status: 137", Some(Killed), ClientExit::Killed),
            ("", &oom_kill, Some(OomKilled), ClientExit::OutOfMemory),
            ("", &bystander, None, ClientExit::Other),
            ("", "signal: 15 (SIGTERM)", Some(Terminated), ClientExit::Killed),
            ("", "signal: 25 (SIGXFSZ)", Some(ResourceLimit), ClientExit::Killed),
            ("", "exit code: 0xc000012d", Some(Memory), ClientExit::OutOfMemory),
            (
                "memory allocation of 8 bytes failed",
                "exit code: 0xc0000409",
                Some(Memory),
                ClientExit::OutOfMemory,
            ),
            (
                "geth has ended: signal: 9 (SIGKILL) | bad block",
                "exit status: 1",
                None,
                ClientExit::Other,
            ),
        ] {
            let lines = format!("{before} | geth{HAS_ENDED}{status}");
            assert_eq!((LocalCause::find(&lines), classify_exit(&lines)), (cause, exit), "{lines}");
        }
    }

    #[test]
    fn cause_is_found_above_a_stack_trace_but_not_in_an_earlier_run() {
        let end = "besu has ended: exit status: 1";
        let cause = "java.net.BindException: Address already in use";
        for (first, expected) in [
            ([end, cause], Some(Port)),
            ([cause, end], None),
            ([end, "Unknown option: '--nat-method=NONE'"], Some(RejectedOption)),
            ([end, "WARN UPnP error: address already in use"], None),
        ] {
            let log = first
                .into_iter()
                .chain(["at Main.run"; 40])
                .chain([end])
                .map(str::to_owned)
                .collect();
            assert_eq!(LocalCause::find(&telling_lines(log).concat()), expected, "{first:?}");
        }
    }
}
