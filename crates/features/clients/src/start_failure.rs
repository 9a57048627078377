//! Causes on this computer for which a client does not start, found in its last lines. Pure.

use hearth_text::text;

/// Cause that is not the client's fault.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum LocalCause {
    NoExec,
    Blocked,
    Library,
    Processor,
    DiskFull,
    DiskFailure,
    Rights,
    Port,
    OpenFiles,
    Memory,
    Proxy,
    Clock,
    Offline,
}

/// On other systems, this number is an error of the disk, whose words come earlier in the table.
const ACCESS_DENIED: &str = "(os error 5)";
/// Last lines that are shown, and those that are searched. A stack trace can follow the cause.
const SHOWN_LINES: usize = 3;
pub(crate) const SEARCHED_LINES: usize = 100;
/// Parts of the keeper's line at the end of a run.
const RUN_ENDS: [&str; 2] = [" has ended: ", " does not start: "];

/// Parts of the messages of the systems and of Go, Rust, Java, .NET and Node.js, in lower case. The first match counts.
/// Windows translates its messages, so it also has numbers.
const SIGNS: [(LocalCause, &[&str]); 13] = [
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
        &["sigill", "illegal instruction", "exec format error", "bad cpu type", "0xc000001d", "(os error 216)"],
    ),
    (LocalCause::DiskFailure, &["read-only file system", "input/output error"]),
    (LocalCause::Rights, &["permission denied", "operation not permitted", "access is denied", ACCESS_DENIED]),
    (
        LocalCause::Port,
        &["already in use", "addrinuse", "only one usage of each socket address", "(os error 10048)"],
    ),
    (LocalCause::OpenFiles, &["too many open files"]),
    (LocalCause::Memory, &["out of memory", "outofmemory", "cannot allocate memory"]),
    (LocalCause::Proxy, &["proxyconnect", "tunnel error"]),
    (LocalCause::Clock, &["not yet valid", "notvalidyet", "notyetvalid", "certificate has expired"]),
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
    /// Finds it in a text with the last lines of a client and its keeper.
    pub(crate) fn find(lines: &str) -> Option<Self> {
        let lines = lines.to_lowercase();
        SIGNS
            .into_iter()
            .find(|(_, signs)| signs.iter().any(|sign| lines.contains(sign)))
            .map(|(cause, _)| cause)
    }

    fn advice(self) -> String {
        match self {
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
        }
    }
}

/// The last lines of a log. If they show no cause, an earlier line of the same run that does comes first.
pub(crate) fn telling_lines(mut lines: Vec<String>) -> Vec<String> {
    let ends_run = |line: &String| RUN_ENDS.iter().any(|end| line.contains(end));
    let last = lines.split_off(lines.len().saturating_sub(SHOWN_LINES));
    if LocalCause::find(&last.join("\n")).is_some() || last.iter().rev().skip(1).any(ends_run) {
        return last;
    }
    let shows_cause = |line: &String| is_fatal(line) && LocalCause::find(line).is_some();
    let cause = lines.into_iter().rev().take_while(|line| !ends_run(line)).find(shows_cause);
    cause.into_iter().chain(last).collect()
}

/// A client that works also logs errors, such as those of single peers.
fn is_fatal(line: &str) -> bool {
    let line = line.to_lowercase();
    let has = |marks: &[&str]| marks.iter().any(|mark| line.contains(mark));
    has(&["exception", "caused by", "fatal", "panic", "crit", "error:"]) && !has(&["warn", "info", "debug"])
}

/// Whether another client can succeed where one has failed with these lines.
pub(crate) fn another_may_start(lines: &str) -> bool {
    use LocalCause::{Clock, DiskFailure, DiskFull, Offline, Port, Proxy};
    !matches!(LocalCause::find(lines), Some(DiskFull | DiskFailure | Port | Proxy | Clock | Offline))
}

/// Puts the cause before a sentence with the last lines of a client, if they show one.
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
            ("error while loading shared libraries: libz.so: failed to map segment", Some(NoExec), true),
            ("lighthouse has ended: signal: 4 (SIGILL)", Some(Processor), true),
            ("Fatal: listen tcp :30303: bind: address already in use", Some(Port), false),
            ("mkdir /mnt/ssd/data: read-only file system", Some(DiskFailure), false),
            ("proxyconnect tcp: dial tcp: lookup gate: no such host", Some(Proxy), false),
            ("x509: certificate has expired or is not yet valid", Some(Clock), false),
            ("flag provided but not defined: -cache", None, true),
        ] {
            assert_eq!(LocalCause::find(lines), cause, "{lines}");
            assert_eq!(another_may_start(lines), another_helps, "{lines}");
            assert_eq!(with_cause(lines.to_owned()) == lines, cause.is_none(), "{lines}");
        }
    }

    #[test]
    fn cause_is_found_above_a_stack_trace_but_not_in_an_earlier_run() {
        let end = "besu has ended: exit status: 1";
        let cause = "java.net.BindException: Address already in use";
        for (first, expected) in [
            ([end, cause], Some(Port)),
            ([cause, end], None),
            ([end, "WARN UPnP error: address already in use"], None),
        ] {
            let log = first.into_iter().chain(["at Main.run"; 40]).chain([end]).map(str::to_owned).collect();
            assert_eq!(LocalCause::find(&telling_lines(log).concat()), expected, "{first:?}");
        }
    }
}
