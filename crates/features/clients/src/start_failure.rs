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
    (LocalCause::Rights, &["permission denied", "operation not permitted", "access is denied"]),
    (LocalCause::Port, &["already in use", "addrinuse", "only one usage of each socket address"]),
    (LocalCause::OpenFiles, &["too many open files"]),
    (LocalCause::Memory, &["out of memory", "outofmemory", "cannot allocate memory"]),
    (LocalCause::Proxy, &["proxyconnect", "tunnel error"]),
    (LocalCause::Clock, &["not yet valid", "notvalidyet", "notyetvalid", "certificate has expired"]),
    (LocalCause::Offline, &["network is unreachable", "no such host", "dns error", "unknownhostexception"]),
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
}
