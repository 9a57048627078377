//! Terminal output of all commands.

use std::io::{self, ErrorKind, Write};
use std::process::ExitCode;
use std::sync::OnceLock;

use crate::line_queue::LineQueue;

/// Standard output of a server.
static QUEUED: OnceLock<LineQueue> = OnceLock::new();
/// First error that kept a part of the result from being written.
static UNWRITTEN: OnceLock<io::Error> = OnceLock::new();

/// Keeps [`line`] from waiting for a reader. For servers.
pub(crate) fn never_wait() {
    QUEUED.get_or_init(|| LineQueue::to(io::stdout()));
}

/// Writes the lines that still wait.
pub(crate) fn finish() {
    QUEUED.get().into_iter().for_each(LineQueue::finish);
}

/// Prints one line of the result.
pub(crate) fn line(text: impl AsRef<str>) {
    match QUEUED.get() {
        Some(queue) => queue.push(format!("{}\n", text.as_ref()).into_bytes()),
        None => _ = next_line(text),
    }
}

/// Prints the next line of a result without an end. Returns `false` if the output takes no more lines.
pub(crate) fn next_line(text: impl AsRef<str>) -> bool {
    let Err(error) = writeln!(io::stdout(), "{}", text.as_ref()) else { return true };
    // A closed pipe is not an error, for example with `hearth … | head`.
    if error.kind() != ErrorKind::BrokenPipe {
        let _first = UNWRITTEN.set(error);
    }
    false
}

/// Exit code of a command that ends with `code`. A result that does not fit on the disk is a failure, so that no
/// script uses a part of it.
pub(crate) fn exit_code(code: ExitCode) -> ExitCode {
    let Some(reason) = UNWRITTEN.get() else { return code };
    stderr_line(format!("hearth: the output is incomplete: {reason}"));
    if code == ExitCode::SUCCESS { ExitCode::FAILURE } else { code }
}

/// Prints one line that is not part of the result, such as progress or a warning.
pub(crate) fn stderr_line(text: impl AsRef<str>) {
    let _unread = writeln!(io::stderr(), "{}", text.as_ref());
}

/// Prints the warnings of a successful command.
pub(crate) fn warnings(warnings: &[String]) {
    for warning in warnings {
        stderr_line(format!("\nWarning: {warning}"));
    }
}

/// Replaces characters that could move the cursor or change the reading direction.
pub(crate) fn plain(text: &str) -> String {
    text.chars().map(|c| if hearth_api::text::steers(c) { '\u{fffd}' } else { c }).collect()
}

/// Path as a shell argument that the owner can copy.
pub(crate) fn argument(path: &std::path::Path) -> String {
    let path = plain(&path.display().to_string());
    let is_bare = |c: char| c.is_alphanumeric() || matches!(c, '/' | '\\' | '.' | '-' | '_' | ':' | '+' | '@');
    let acts_in_quotes = ['"', '$', '`', '!'];
    if !path.is_empty() && path.chars().all(is_bare) {
        path
    } else if path.contains(acts_in_quotes) {
        format!("'{}'", path.replace('\'', "'\\''"))
    } else {
        format!("\"{path}\"")
    }
}

/// Words in rows of six, for reading aloud.
pub(crate) fn words(words: &[&str]) -> String {
    let lines: Vec<String> = words.chunks(6).map(|line| format!("  {}", line.join(" "))).collect();
    lines.join("\n")
}

/// Number and noun: "one validator", "3 validators".
pub(crate) fn counted(number: usize, thing: &str) -> String {
    match number {
        1 => format!("one {thing}"),
        many => format!("{many} {thing}s"),
    }
}

/// Prints an error with its causes, the outermost first.
pub(crate) fn error(error: &anyhow::Error) {
    stderr_line(format!("hearth: {}", causes(error)));
}

/// Text of an error. It may quote a foreign file, so its characters are replaced like those of a name.
fn causes(error: &anyhow::Error) -> String {
    let mut causes: Vec<String> = Vec::new();
    for cause in error.chain() {
        let text = cause.to_string().lines().map(plain).collect::<Vec<_>>().join("\n");
        // Many errors already include their cause.
        if !causes.last().is_some_and(|outer| outer.contains(&text)) {
            causes.push(text);
        }
    }
    causes.join("\n  because: ")
}

/// The first of these paths, and the number of the others.
pub(crate) fn paths(paths: &[std::path::PathBuf]) -> String {
    match paths {
        [] => String::new(),
        [only] => only.display().to_string(),
        [first, others @ ..] => format!("{} with {} more", first.display(), others.len()),
    }
}

/// Prints an answer as JSON.
pub(crate) fn print_json(answer: &impl serde::Serialize) {
    // The answer came as JSON, so it can be written as JSON.
    if let Ok(text) = serde_json::to_string_pretty(answer) {
        line(text);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn path_with_blanks_stays_one_argument() {
        for (path, shown) in [
            ("hearth", "hearth"),
            (r"C:\Users\Maya\hearth", r"C:\Users\Maya\hearth"),
            ("Mein Knoten", "\"Mein Knoten\""),
            ("it's here", "\"it's here\""),
            ("a $HOME's", r"'a $HOME'\''s'"),
            ("a;b", "\"a;b\""),
        ] {
            assert_eq!(argument(std::path::Path::new(path)), shown);
        }
    }

    #[test]
    fn control_characters_in_a_name_are_replaced() {
        assert_eq!(plain("a\u{1b}[2Jb\n\u{202e}c"), "a\u{fffd}[2Jb\u{fffd}\u{fffd}c");
    }

    #[test]
    fn control_characters_in_an_error_are_replaced() {
        let error = anyhow::anyhow!("no field \u{1b}[2J").context("Two\nlines");
        assert_eq!(causes(&error), "Two\nlines\n  because: no field \u{fffd}[2J");
    }
}
