//! Explains a command line that can't be run, and suggests the command that the user may have
//! meant.

use std::ffi::OsString;
use std::process::ExitCode;

use clap::Command;
use clap::error::{ContextKind, ContextValue, ErrorKind};

use crate::failure;
use crate::help::visible_commands;

const EXIT_CODE: u8 = 2;
const MAX_SUGGESTIONS: usize = 4;

/// Words that people know from other tools.
const SYNONYMS: [(&str, &str); 10] = [
    ("start", "run"),
    ("up", "run"),
    ("service", "run"),
    ("down", "stop"),
    ("init", "cluster create"),
    ("leave", "cluster cancel"),
    ("upgrade", "update"),
    ("log", "logs"),
    ("rewards", "validator list"),
    ("balance", "validator list"),
];

/// Words that people use interchangeably to look at something.
const VIEWING_WORDS: [&str; 3] = ["list", "show", "status"];

/// Prints the help, the version or an error from clap, and returns the exit code.
pub(crate) fn report(error: &clap::Error, tree: &Command, arguments: &[OsString]) -> ExitCode {
    // clap's own suggestions would include internal commands.
    if error.kind() == ErrorKind::InvalidSubcommand
        && let Some(message) = unknown_command(error, tree, arguments)
    {
        return refuse(&message, arguments);
    }

    if error.kind() == ErrorKind::UnknownArgument
        && let Some(message) = option_before_command(error, tree, arguments)
    {
        return refuse(&message, arguments);
    }

    let _unread = error.print();
    if !error.use_stderr() {
        return ExitCode::SUCCESS;
    }
    if wants_json(arguments) {
        let rendered = error.render().to_string();
        let reason = rendered.split("\n\n").next().unwrap_or_default();
        failure::print_json("usage", reason.trim_start_matches("error: "));
    }
    ExitCode::from(EXIT_CODE)
}

/// Prints why a command line can't be run, and returns the exit code.
pub(crate) fn refuse(message: &str, arguments: &[OsString]) -> ExitCode {
    failure::print(&anyhow::anyhow!("{message}"));
    if wants_json(arguments) {
        failure::print_json("usage", message);
    }
    ExitCode::from(EXIT_CODE)
}

fn wants_json(arguments: &[OsString]) -> bool {
    arguments.iter().any(|argument| argument == "--json")
}

fn unknown_command(error: &clap::Error, tree: &Command, arguments: &[OsString]) -> Option<String> {
    let ContextValue::String(typed) = error.get(ContextKind::InvalidSubcommand)? else {
        return None;
    };
    let similar = match error.get(ContextKind::SuggestedSubcommand) {
        Some(ContextValue::Strings(names)) => names.as_slice(),
        _ => &[],
    };

    let (parent, command) = command_before(typed, tree, arguments);
    let mut message = format!("'{parent} {typed}' isn't a command.");
    let suggestions = match viewing_command(&parent, command, typed) {
        Some(path) => vec![path],
        None => suggestions(tree, &parent, typed, similar),
    };
    if !suggestions.is_empty() {
        message += &format!(" Did you mean:\n  {}", suggestions.join("\n  "));
    }
    Some(format!("{message}\nTo list the commands: {parent} --help"))
}

/// Explains an option that was given to a group of commands, but belongs to the commands in it.
fn option_before_command(
    error: &clap::Error,
    tree: &Command,
    arguments: &[OsString],
) -> Option<String> {
    let ContextValue::String(typed) = error.get(ContextKind::InvalidArg)? else { return None };
    let long = typed.strip_prefix("--")?;
    let (parent, command) = command_before(typed, tree, arguments);

    let has_option =
        |inner: &Command| inner.get_arguments().any(|option| option.get_long() == Some(long));
    if !visible_commands(command).iter().any(|(_, inner)| has_option(inner)) {
        return None;
    }
    Some(format!(
        "'{parent}' has no option {typed}. Put it after one of its commands.\nTo list the commands: {parent} --help"
    ))
}

/// Finds the command that the word `typed` was given to, and its full name.
fn command_before<'a>(
    typed: &str,
    tree: &'a Command,
    arguments: &[OsString],
) -> (String, &'a Command) {
    let is_typed =
        |word: &OsString| word.to_string_lossy().split('=').next() == typed.split('=').next();
    let mut path = String::from("hearth");
    let mut command = tree;
    for word in arguments.iter().skip(1).take_while(|word| !is_typed(word)) {
        if let Some(inner) =
            command.find_subcommand(word).filter(|inner| inner.get_name() != "help")
        {
            path += &format!(" {}", inner.get_name());
            command = inner;
        }
    }
    (path, command)
}

/// If `typed` asks to look at something, returns the command under `parent` that does that.
fn viewing_command(parent: &str, command: &Command, typed: &str) -> Option<String> {
    if parent == "hearth" || !VIEWING_WORDS.contains(&typed) {
        return None;
    }

    let is_visible =
        |word: &&str| command.find_subcommand(word).is_some_and(|inner| !inner.is_hide_set());
    match VIEWING_WORDS.into_iter().find(is_visible) {
        Some(word) => Some(format!("{parent} {word}")),
        None if command.is_subcommand_required_set() => None,
        None => Some(parent.to_owned()),
    }
}

/// Suggests visible commands for the word `typed`, which isn't a subcommand of `parent`. `similar`
/// is clap's list of subcommands that look like it, with the best match last.
fn suggestions(tree: &Command, parent: &str, typed: &str, similar: &[String]) -> Vec<String> {
    if let Some((_, command)) =
        SYNONYMS.iter().find(|(word, _)| *word == typed && parent == "hearth")
    {
        return vec![format!("hearth {command}")];
    }

    // Look for the same word elsewhere in the tree, preferring commands under `parent`, and then
    // shorter ones.
    let visible = Vec::from_iter(visible_commands(tree).into_iter().map(|(path, _)| path));
    let mut found =
        Vec::from_iter(visible.iter().filter(|path| path.ends_with(&format!(" {typed}"))).cloned());
    found.sort_by_key(|path| (!path.starts_with(parent), path.matches(' ').count()));

    // Otherwise, assume a typo.
    if found.is_empty() {
        for name in similar.iter().rev() {
            let path = format!("{parent} {name}");
            if visible.contains(&path) && !found.contains(&path) {
                found.push(path);
            }
        }
    }
    found.truncate(MAX_SUGGESTIONS);
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    fn message(line: &str) -> String {
        let arguments = Vec::from_iter(line.split(' ').map(OsString::from));
        let mut tree = crate::commands::tree();
        let error = tree.try_get_matches_from_mut(&arguments).unwrap_err();
        unknown_command(&error, &tree, &arguments).unwrap()
    }

    #[test]
    fn unknown_command_leads_to_a_visible_one() {
        for (line, first) in [
            ("hearth start", "hearth run"),
            ("hearth restore FILE", "hearth backup restore"),
            ("hearth stauts", "hearth status"),
            ("hearth duties", "hearth validator duties"),
            ("hearth validator exti", "hearth validator exit"),
            ("hearth alerts channels list", "hearth alerts channels"),
            ("hearth validator status", "hearth validator list"),
            ("hearth service", "hearth run"),
            ("hearth cluster duties", "hearth validator duties"),
        ] {
            let message = message(line);
            assert_eq!(message.lines().nth(1).map(str::trim), Some(first), "{message}");
        }
    }

    #[test]
    fn option_of_a_subcommand_is_not_called_unknown() {
        for (line, is_explained) in [
            ("hearth backup --data-dir DIR", true),
            ("hearth --data-dir=DIR status", true),
            ("hearth backup --colour", false),
            ("hearth version --data-dir DIR", false),
        ] {
            let arguments = Vec::from_iter(line.split(' ').map(OsString::from));
            let mut tree = crate::commands::tree();
            let error = tree.try_get_matches_from_mut(&arguments).unwrap_err();
            let message = option_before_command(&error, &tree, &arguments);
            assert_eq!(message.is_some(), is_explained, "{line}");
        }
    }

    #[test]
    fn internal_commands_are_never_suggested() {
        for (line, internal) in [("hearth signe", "signer"), ("hearth key-split", "key-splitter")] {
            assert!(!message(line).contains(internal), "{line}");
        }
    }
}
