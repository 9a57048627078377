//! Terminal output of all commands.
//!
//! Text for people goes through [`line`] and [`stderr_line`]. They wrap it, and *complete* the
//! `hearth …` commands in it by adding options such as `--data-dir`, so that those work when
//! pasted. Data goes through [`verbatim`].

mod color;
mod mark;
mod wrap;

use std::ffi::OsStr;
use std::io::{self, ErrorKind, IsTerminal, Write};
use std::process::ExitCode;
use std::sync::OnceLock;

use clap::Command;
pub(crate) use color::{Tone, stderr_has_color};
use hearth_types::shell::quote;
use hearth_types::system::System;
pub(crate) use mark::CheckMark;

use crate::line_queue::LineQueue;
use crate::{hints, invocation};

/// Text isn't wrapped for terminals narrower than this, because indented text wouldn't fit.
const MIN_WIDTH: usize = 40;

/// The queue for standard output, once a server has called [`never_wait`].
static QUEUED: OnceLock<LineQueue> = OnceLock::new();
/// The first error that kept part of the result from being written.
static UNWRITTEN: OnceLock<io::Error> = OnceLock::new();
static BUILD_TREE: OnceLock<fn() -> Command> = OnceLock::new();

/// Turns on color, wrapping and the completion of commands. `build_tree` isn't called until a text
/// contains a command, because a node or a signer would hold on to the tree's memory.
pub(crate) fn start(build_tree: fn() -> Command) {
    BUILD_TREE.get_or_init(|| build_tree);
    color::detect();
}

/// The command tree, if this line may contain a command.
fn tree_for(line: &str) -> Option<&'static Command> {
    static TREE: OnceLock<Command> = OnceLock::new();
    if !line.contains("hearth ") {
        return None;
    }

    let build_tree = BUILD_TREE.get()?;
    Some(TREE.get_or_init(|| {
        let mut tree = build_tree();
        tree.build();
        tree
    }))
}

/// Adds the options that make the commands in a text reach the same node as the current command.
pub(crate) fn with_complete_commands(text: &str) -> String {
    let carried = invocation::carried_options();
    let options = Vec::from_iter(carried.iter().map(|(name, value)| (*name, argument(value))));
    if options.is_empty() {
        return text.to_owned();
    }

    let lines = text.split('\n').map(|line| match tree_for(line) {
        Some(tree) => hints::complete(line, tree, &options),
        None => line.to_owned(),
    });
    Vec::from_iter(lines).join("\n")
}

/// Completes the commands in a text, and wraps it if the stream is a terminal.
pub(crate) fn for_people(text: &str, stream: &impl IsTerminal) -> String {
    let text = with_complete_commands(text);
    if BUILD_TREE.get().is_none() || !stream.is_terminal() {
        return text;
    }

    let width = crossterm::terminal::size().map_or(0, |(columns, _)| usize::from(columns));
    if width < MIN_WIDTH {
        return text;
    }

    let lines = text.split('\n').map(|line| {
        let hints = tree_for(line).map(|tree| hints::find(line, tree)).unwrap_or_default();
        wrap::wrap(line, width, &Vec::from_iter(hints.into_iter().map(|hint| hint.range)))
    });
    Vec::from_iter(lines).join("\n")
}

/// Sends standard output through a queue from now on, so that [`line`] never blocks a server.
pub(crate) fn never_wait() {
    QUEUED.get_or_init(|| LineQueue::to(io::stdout()));
}

/// Flushes the lines that are still queued.
pub(crate) fn finish() {
    QUEUED.get().into_iter().for_each(LineQueue::finish);
}

/// Prints a part of the result for people. With `--json`, standard output is data, so the text
/// stays as it is.
pub(crate) fn line(text: impl AsRef<str>) {
    if invocation::wants_json() {
        verbatim(text);
    } else {
        verbatim(for_people(text.as_ref(), &io::stdout()));
    }
}

/// Prints data, or a text for another computer, exactly as it is.
pub(crate) fn verbatim(text: impl AsRef<str>) {
    match QUEUED.get() {
        Some(queue) => queue.push(format!("{}\n", text.as_ref()).into_bytes()),
        None => _ = next_line(text),
    }
}

/// Prints a line directly, for open-ended output such as `--follow`. Returns `false` if the output
/// no longer accepts lines.
pub(crate) fn next_line(text: impl AsRef<str>) -> bool {
    let Err(error) = writeln!(io::stdout(), "{}", text.as_ref()) else { return true };
    // A closed pipe is not an error, for example with `hearth … | head`.
    if error.kind() != ErrorKind::BrokenPipe {
        let _first = UNWRITTEN.set(error);
    }
    false
}

/// The exit code for a command that returned `code`. If its output couldn't be written in full, for
/// example to a full disk, success becomes failure so that no script uses a partial result.
pub(crate) fn exit_code(code: ExitCode) -> ExitCode {
    let Some(reason) = UNWRITTEN.get() else { return code };
    stderr_line(format!("hearth: the output is incomplete: {reason}"));
    if code == ExitCode::SUCCESS { ExitCode::FAILURE } else { code }
}

/// Prints one line that is not part of the result, such as progress or a warning.
pub(crate) fn stderr_line(text: impl AsRef<str>) {
    stderr_verbatim(for_people(text.as_ref(), &io::stderr()));
}

/// Prints to standard error exactly as it is.
pub(crate) fn stderr_verbatim(text: impl AsRef<str>) {
    let _unread = writeln!(io::stderr(), "{}", text.as_ref());
}

/// Prints the warnings of a successful command.
pub(crate) fn warnings(warnings: &[String]) {
    for warning in warnings {
        stderr_line(format!("\n{} {warning}", Tone::Warning.paint_stderr("Warning:")));
    }
}

/// Replaces characters that could move the cursor or change the reading direction.
pub(crate) fn plain(text: &str) -> String {
    text.chars()
        .map(|c| if hearth_api::text::is_control_or_invisible(c) { '\u{fffd}' } else { c })
        .collect()
}

/// Formats a path or another local value as an argument of a suggested command.
pub(crate) fn argument(value: &(impl AsRef<OsStr> + ?Sized)) -> String {
    quote(System::THIS, &plain(&value.as_ref().to_string_lossy()))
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

/// The first of these paths, and the number of the others.
pub(crate) fn paths(paths: &[std::path::PathBuf]) -> String {
    match paths {
        [] => String::new(),
        [only] => only.display().to_string(),
        [first, others @ ..] => format!("{} and {} more", first.display(), others.len()),
    }
}

/// Prints an answer as JSON.
pub(crate) fn print_json(answer: &impl serde::Serialize) {
    // The answer arrived as JSON, so serializing it shouldn't fail.
    if let Ok(text) = serde_json::to_string_pretty(answer) {
        verbatim(text);
    }
}

/// Runs a suggested command in a real shell, and returns the arguments that `hearth` would receive.
#[cfg(test)]
#[cfg(unix)]
pub(crate) fn paste_into_shell(command: &str) -> Vec<String> {
    let script = format!("hearth() {{ printf '%s\\n' \"$@\"; }}\n{command}");
    let shell = std::process::Command::new("sh").args(["-c", &script]).output().unwrap();
    assert!(shell.status.success(), "{command}: {shell:?}");
    String::from_utf8(shell.stdout).unwrap().lines().map(str::to_owned).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[cfg(unix)]
    #[test]
    fn shell_receives_a_path_unchanged() {
        let paths = [
            "hearth",
            "",
            "Mein Knoten",
            r"My\x20Disk",
            r"two\\ and one\",
            "it's here",
            "a $HOME's \"b\"",
            "`echo a` $(echo b)",
            "a;b|c&d",
            "~",
            "*",
            "#!",
        ];
        let command = format!("hearth {}", paths.map(argument).join(" "));
        assert_eq!(paste_into_shell(&command), paths);
    }

    #[test]
    fn control_characters_in_a_name_are_replaced() {
        assert_eq!(plain("a\u{1b}[2Jb\n\u{202e}c"), "a\u{fffd}[2Jb\u{fffd}\u{fffd}c");
    }
}
