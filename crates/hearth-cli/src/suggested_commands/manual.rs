//! Tests that the commands, options, settings, metrics and JSON fields in the manual still exist.

use std::path::{Path, PathBuf};

use hearth_settings::keys::KEYS;
use regex::Regex;

use super::{Suggestion, TREE, assert_all_are_visible, files, in_line, read, root};

/// Options that the manual shows for Charon, Ethereum clients and package managers.
const OPTIONS_OF_OTHER_PROGRAMS: [&str; 15] = [
    "beacon",
    "distributed",
    "exit-epoch",
    "http",
    "http-host",
    "rest",
    "rest-api-enabled",
    "setopt",
    "suggested-fee-recipient",
    "importKeystores",
    "keymanager",
    "rpc",
    "validator-api-enabled",
    "xmss-keys-dir",
    "xmss-mnemonic-file",
];

#[test]
fn everything_that_the_manual_shows_exists() {
    let top_pages = ["README.md", "SECURITY.md", "ARCHITECTURE.md", "CONTRIBUTING.md"]
        .map(|name| root().join(name));
    let mut pages = [files("docs", "md"), files("installers", "md"), top_pages.into()].concat();
    // ADRs record past decisions, and the protocol notes quote signed strings that start with the
    // same word.
    pages.retain(|page| !page.iter().any(|part| part == "adr" || part == "protocol"));

    let commands = Vec::from_iter(pages.iter().flat_map(|page| commands_in(page)));
    assert!(commands.len() > 200, "only {} commands were found", commands.len());
    assert_all_are_visible(&commands);

    // The internals also describe the options of build tools.
    let is_for_users = |page: &&PathBuf| page.parent() == Some(root().join("docs").as_path());
    let guide = concatenate(pages.iter().filter(is_for_users));
    assert_all_exist("option", &matches(r"`--([a-z][\w-]*)", &guide), |name| {
        OPTIONS_OF_OTHER_PROGRAMS.contains(&name) || has_option(&TREE, name)
    });

    for (page, table) in [("docs/configuration.md", ""), ("docs/ssv-operator.md", "ssv.")] {
        let settings = first_column("Setting", &read(&root().join(page)));
        assert_all_exist("setting", &settings, |name| has_setting(&format!("{table}{name}")));
    }

    let page = read(&root().join("docs/internals/metrics.md"));
    let metrics = concatenate(&files("crates/services/monitor/src/metrics", "rs"));
    assert_all_exist("metric", &matches(r"`((?:hearth|core)_\w+)", &page), |name| {
        // The library adds this suffix to every counter.
        metrics.contains(&format!("\"{}\"", name.trim_end_matches("_total")))
    });

    let mut sources = files("crates/hearth-cli/src", "rs");
    sources.push(root().join("crates/services/api/bindings/api.ts"));
    sources.push(root().join("crates/services/api/src/duty.rs"));
    sources.push(root().join("crates/services/status/src/verdict.rs"));
    let source = concatenate(&sources) + &metrics;
    assert_all_exist("JSON name", &json_names(&concatenate(&pages)), |name| {
        // It's a string in Rust or TypeScript, or a field in TypeScript.
        Regex::new(&format!(r#""{name}"|\b{name}\??: "#)).unwrap().is_match(&source)
    });
}

fn assert_all_exist(kind: &str, names: &[String], exists: impl Fn(&str) -> bool) {
    assert!(names.len() > 5, "only these were found: {kind} {names:?}");
    let missing = Vec::from_iter(names.iter().filter(|name| !exists(name)));
    assert!(missing.is_empty(), "the manual shows what doesn't exist: {kind} {missing:?}");
}

fn commands_in(page: &Path) -> Vec<Suggestion> {
    let source = page.display().to_string();
    let text = Regex::new(r" *\\\n\s*").unwrap().replace_all(&read(page), " ").into_owned();
    text.lines().flat_map(|line| in_line(&source, line, true)).collect()
}

/// The fields in the paragraphs about `--json`, and the values in the tables of verdicts and codes.
fn json_names(text: &str) -> Vec<String> {
    let paragraphs = text.split("\n\n").filter(|paragraph| paragraph.contains("--json"));
    let paths = paragraphs.flat_map(|paragraph| matches(r"`([a-z_]+(?:\.[a-z_]+)*)`", paragraph));

    let mut names = [first_column("Verdict", text), first_column("Code", text)].concat();
    for path in paths {
        names.extend(path.split('.').map(str::to_owned));
    }
    names
}

/// The names in the first column of the tables that start with this heading.
fn first_column(heading: &str, text: &str) -> Vec<String> {
    let tables = text.split("\n\n").filter(|part| part.starts_with(&format!("| {heading} |")));
    let cells = tables.flat_map(str::lines).filter_map(|row| row.split('|').nth(1));
    cells.flat_map(|cell| matches(r"`\[?([\w-]+)\]?`", cell)).collect()
}

fn has_option(command: &clap::Command, name: &str) -> bool {
    let is_named = |option: &clap::Arg| {
        option.get_long() == Some(name)
            || option.get_all_aliases().unwrap_or_default().contains(&name)
    };
    command.get_arguments().any(is_named)
        || command.get_subcommands().any(|inner| has_option(inner, name))
}

/// Whether this is a setting, or a table of settings.
fn has_setting(name: &str) -> bool {
    KEYS.iter().any(|key| key.name == name || key.name.starts_with(&format!("{name}.")))
}

/// The first group of each match.
fn matches(pattern: &str, text: &str) -> Vec<String> {
    Regex::new(pattern).unwrap().captures_iter(text).map(|found| found[1].to_owned()).collect()
}

fn concatenate<'a>(files: impl IntoIterator<Item = &'a PathBuf>) -> String {
    Vec::from_iter(files.into_iter().map(|file| read(file))).join("\n\n")
}
