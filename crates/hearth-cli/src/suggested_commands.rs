//! Tests that every command in a message, an alert, the help or the app exists, with all its
//! options.

mod manual;

use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use clap::Command;
use clap::builder::ValueParser;
use clap::error::{ContextKind, ContextValue, ErrorKind};
use regex::Regex;

use crate::help::visible_commands;
use crate::hints;

/// Commands that the help doesn't list, but that the manual names for service managers and
/// packagers.
const DOCUMENTED_INTERNAL: [&str; 5] =
    ["report-exit", "prepare-service", "remote", "signer", "man-pages"];

/// A command that some text suggests.
#[derive(Debug)]
struct Suggestion {
    /// Where the text is: a file, a catalog key, or the command whose help it's in.
    source: String,
    text: String,
}

/// The tree with placeholders allowed as values, such as `ADDRESS` for an address.
static TREE: LazyLock<Command> = LazyLock::new(|| {
    fn accept_any_value(command: Command) -> Command {
        let command = command.mut_args(|option| {
            let is_free =
                option.get_action().takes_values() && option.get_possible_values().is_empty();
            if is_free { option.value_parser(ValueParser::string()) } else { option }
        });
        command.mut_subcommands(accept_any_value)
    }

    let mut tree = accept_any_value(crate::commands::tree());
    tree.build();
    tree
});

#[test]
fn messages_help_and_app_suggest_only_visible_commands() {
    let mut found = Vec::new();
    for catalog in ["en.json", "en.node.json", "en.log.json"] {
        found.extend(in_catalog(&format!("ui/messages/{catalog}")));
    }
    for file in [files("crates", "rs"), files("src-tauri/src", "rs")].concat() {
        found.extend(in_rust(&file));
    }
    for file in [files("ui/src", "svelte"), files("ui/src", "ts")].concat() {
        let source = file.display().to_string();
        let text = read(&file).replace('"', "`");
        found.extend(text.lines().flat_map(|line| in_line(&source, line, false)));
    }
    for (path, command) in visible_commands(&TREE) {
        let help =
            command.clone().term_width(usize::MAX).max_term_width(0).render_long_help().to_string();
        let lines =
            help.lines().filter(|line| !line.starts_with("Usage:") && !line.contains("[OPTIONS]"));
        found.extend(lines.flat_map(|line| in_line(&path, line, false)));
    }

    assert!(found.len() > 300, "only {} commands were found", found.len());
    assert_all_are_visible(&found);
}

#[test]
fn wrong_commands_are_noticed() {
    for (line, is_wrong) in [
        ("Run `hearth validator exit 7 --yes`, or see hearth status again.", false),
        ("To create one: hearth backup create", false),
        ("Run `hearth validator exits`.", true),
        ("Next: hearth stauts", true),
        ("Use hearth validator exti to leave.", true),
        ("Try hearth status --folow first.", true),
        ("Run `hearth status now`.", true),
        ("Run `hearth config skip everything`.", true),
    ] {
        let found = in_line("test", line, false);
        assert!(!found.is_empty(), "{line}");
        assert_eq!(found.iter().any(|it| parse(&it.text).is_err()), is_wrong, "{line}");
    }
}

/// Asserts that every suggestion parses, and that the help or the manual lists its command.
fn assert_all_are_visible(found: &[Suggestion]) {
    let visible = Vec::from_iter(visible_commands(&TREE).into_iter().map(|(path, _)| path));
    let is_allowed = |path: &str| {
        let is_documented = DOCUMENTED_INTERNAL.contains(&path);
        path.is_empty() || is_documented || visible.contains(&format!("hearth {path}"))
    };

    let mut failures = Vec::new();
    for Suggestion { source, text } in found {
        match parse(text) {
            Ok(path) if is_allowed(&path) => {}
            Ok(_) => failures.push(format!("{source}: `{text}` must not be suggested here")),
            Err(reason) => failures.push(format!("{source}: `{text}`: {reason}")),
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

/// Parses a suggested command, and returns its path, such as `backup create`. Missing arguments and
/// placeholders are accepted, because the reader is meant to fill them in.
fn parse(text: &str) -> Result<String, String> {
    let word = Regex::new(r#"(?:"[^"]*"|'[^']*'|\S)+"#).unwrap();
    let words =
        Vec::from_iter(word.find_iter(text).map(|word| word.as_str()).filter(|word| *word != "…"));

    let mut command = &*TREE;
    let mut path = Vec::new();
    for word in &words[1..] {
        let Some(inner) = command.find_subcommand(word) else { break };
        path.push(*word);
        command = inner;
    }

    let Err(error) = command.clone().try_get_matches_from(&words[path.len()..]) else {
        return Ok(path.join(" "));
    };
    let is_placeholder = |kind| match error.get(kind) {
        Some(ContextValue::String(value)) => !value.contains(char::is_lowercase),
        _ => false,
    };
    match error.kind() {
        ErrorKind::MissingRequiredArgument
        | ErrorKind::MissingSubcommand
        | ErrorKind::DisplayHelp
        | ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand
        | ErrorKind::DisplayVersion => Ok(path.join(" ")),
        ErrorKind::InvalidValue if is_placeholder(ContextKind::InvalidValue) => Ok(path.join(" ")),
        ErrorKind::InvalidSubcommand if is_placeholder(ContextKind::InvalidSubcommand) => {
            Ok(path.join(" "))
        }
        // A variable in a format string can stand for an option.
        ErrorKind::UnknownArgument if error.to_string().contains("'VALUE'") => Ok(path.join(" ")),
        _ => Err(error.to_string().lines().next().unwrap().to_owned()),
    }
}

/// Finds the commands in a line. With `is_code`, a command at the start of the line runs to its
/// end, or to the first shell operator or comment.
fn in_line(source: &str, line: &str, is_code: bool) -> Vec<Suggestion> {
    static VARIABLE: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"\$?\{[^{}]*\}").unwrap());
    static SHELL_SYNTAX: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r" +(#|\\?\||>|<|&&|;)|  +").unwrap());

    if !line.contains("hearth ") {
        return Vec::new();
    }
    let line = VARIABLE.replace_all(line, "VALUE");
    let hints = hints::find(&line, &TREE);

    let mut found = Vec::new();
    for (start, _) in
        line.match_indices("hearth ").filter(|(start, _)| hints::starts_word(&line, *start))
    {
        let (before, rest) = line.split_at(start);
        let next_word = |end: usize| {
            rest[end..].strip_prefix(' ').and_then(|after| after.split([' ', '.', ',']).next())
        };

        let text = if before.ends_with('`') || (is_code && before.trim().is_empty()) {
            SHELL_SYNTAX.split(rest.split('`').next().unwrap()).next().unwrap().to_owned()
        } else if let Some(hint) = hints.iter().find(|hint| hint.range.start == start) {
            let text = &line[hint.range.clone()];
            // If a subcommand is missing, include the next word, so that a misspelled one is
            // caught.
            let needs_subcommand = hint.path.last().unwrap().is_subcommand_required_set();
            match next_word(text.len()) {
                Some(word) if needs_subcommand && !["instead", "and", "or"].contains(&word) => {
                    format!("{text} {word}")
                }
                _ => text.to_owned(),
            }
        } else if before.ends_with(": ") || before.ends_with("run ") || before.ends_with('(') {
            // The position suggests a command, but no known subcommand follows.
            format!("hearth {}", next_word("hearth".len()).unwrap_or_default())
        } else {
            continue;
        };
        found.push(Suggestion { source: source.to_owned(), text });
    }
    found
}

/// The commands in a message catalog. Each one has its message's key as its source.
fn in_catalog(file: &str) -> Vec<Suggestion> {
    let catalog: serde_json::Map<_, _> = serde_json::from_str(&read(&root().join(file))).unwrap();
    let mut found = Vec::new();
    for (key, text) in &catalog {
        for line in text.as_str().unwrap().lines() {
            found.extend(in_line(key, line, false));
        }
    }
    found
}

/// The commands in the string literals of a file, without its tests.
fn in_rust(file: &Path) -> Vec<Suggestion> {
    static TOKEN: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r#"//.*|'\\?"'|b?"(?:[^"\\]|\\(?s:.))*""#).unwrap());
    static CONTINUATION: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"\\\n\s*").unwrap());

    let test_names = ["tests", "tests.rs", "suggested_commands", "suggested_commands.rs"];
    let is_test = file.iter().any(|part| test_names.iter().any(|name| part == *name));
    let code = read(file);
    if is_test || !code.contains("hearth ") {
        return Vec::new();
    }

    let source = file.display().to_string();
    let mut found = Vec::new();
    for token in TOKEN.find_iter(code.split("\nmod tests {").next().unwrap()) {
        let Some(literal) = token.as_str().strip_prefix('"').and_then(|it| it.strip_suffix('"'))
        else {
            continue;
        };
        // These aren't suggestions. The lock on a node key records which command holds it, under
        // names that other versions write too.
        if ["hearth dkg", "hearth edit", "hearth combine"].contains(&literal) {
            continue;
        }
        let text = CONTINUATION.replace_all(literal, "").replace("\\n", "\n").replace("\\\"", "\"");
        found.extend(text.lines().flat_map(|line| in_line(&source, line, false)));
    }
    found
}

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).unwrap()
}

fn read(file: &Path) -> String {
    std::fs::read_to_string(file).unwrap()
}

fn files(folder: &str, extension: &str) -> Vec<PathBuf> {
    let mut found = Vec::new();
    let mut folders = vec![root().join(folder)];
    while let Some(folder) = folders.pop() {
        for entry in std::fs::read_dir(folder).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() {
                folders.push(path);
            } else if path.extension().is_some_and(|it| it == extension) {
                found.push(path);
            }
        }
    }
    found
}
