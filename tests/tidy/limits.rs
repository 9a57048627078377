//! Compares the limits in docs/internals/limits.md with the code.

#![allow(clippy::unwrap_used, clippy::panic, reason = "a test may fail")]

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use hearth_tests::workspace;
use hearth_types::{DAY_MS, HOUR_MS, MINUTE_MS, SECOND_MS};
use regex::Regex;

/// Default limit of open files on macOS.
const FEWEST_FILES: u64 = 256;

/// Constant that limits the messages of a protocol, or the connections with a local service. It is
/// not in a test module.
static LIMIT: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(
        r"(?m)^(?:pub )?const (?:(?<message>\w*FRAME_BYTES): usize|\w*(?:BOUNDS|LIMITS): Bounds) =",
    )
    .unwrap()
});

/// Number on the page with its text and the linked constant, as `path#NAME`.
struct Linked<'a> {
    text: &'a str,
    constant: &'a str,
}

impl Linked<'_> {
    /// Value of the text: a count, bytes or milliseconds.
    fn shown(&self) -> u64 {
        let (number, unit) = self.text.split_once(' ').unwrap_or((self.text, ""));
        let factor = match unit {
            "" => 1,
            "KiB" => 1 << 10,
            "MiB" => 1 << 20,
            "GiB" => 1 << 30,
            "s" => 1_000,
            "h" => 3_600_000,
            _ => panic!("no unit of this page: {}", self.text),
        };
        number.parse::<u64>().unwrap() * factor
    }

    fn in_code(&self) -> u64 {
        let (path, name) = self.constant.split_once('#').unwrap();
        let source = fs::read_to_string(workspace().join("docs/internals").join(path))
            .unwrap_or_else(|_| panic!("no file {path}"));
        value_of(&source, name).unwrap_or_else(|| panic!("{path} has no number {name}"))
    }
}

fn links(page: &str) -> Vec<Linked<'_>> {
    let link = |part: &'_ str| part.split_once(')').map(|(constant, _)| constant.len());
    let mut found = Vec::new();
    for (at, _) in page.match_indices("](../") {
        let before = &page[..at];
        let after = &page[at + 2..];
        let text = before.rsplit_once('[').unwrap().1;
        let constant = &after[..link(after).unwrap()];
        if constant.contains('#') {
            found.push(Linked { text, constant });
        }
    }
    found
}

/// Value of the first `NAME: TYPE = EXPRESSION;` or `name: EXPRESSION,` that is a number.
fn value_of(source: &str, name: &str) -> Option<u64> {
    source.match_indices(name).find_map(|(at, _)| {
        let starts = source[..at]
            .chars()
            .next_back()
            .is_none_or(|before| !before.is_alphanumeric() && before != '_');
        if !starts {
            return None;
        }
        let rest = source[at + name.len()..].strip_prefix(": ")?;
        let expression = match name
            .chars()
            .all(|letter| letter.is_uppercase() || letter == '_' || letter.is_numeric())
        {
            true => rest.split_once(" = ")?.1.split(';').next()?,
            false => rest.split([',', '}', '\n']).next()?,
        };
        evaluate(source, expression.trim())
    })
}

/// Evaluates numbers, sums, products, shifts, durations, units of time, other constants of the
/// file, and the limit of a route.
fn evaluate(source: &str, expression: &str) -> Option<u64> {
    if let Some((_, limit)) = expression.split_once("limit_bytes: ") {
        return evaluate(source, limit.trim_end_matches([' ', '}']));
    }
    for (unit, factor) in [("Duration::from_secs(", 1_000), ("Duration::from_millis(", 1)] {
        if let Some(inner) = expression.strip_prefix(unit) {
            return Some(evaluate(source, inner.strip_suffix(')')?)? * factor);
        }
    }
    if let Some((left, right)) = expression.split_once(" << ") {
        return Some(evaluate(source, left)? << evaluate(source, right)?);
    }
    if let Some((left, right)) = expression.split_once(" + ") {
        return Some(evaluate(source, left)? + evaluate(source, right)?);
    }
    if let Some((left, right)) = expression.split_once(" * ") {
        return Some(evaluate(source, left)? * evaluate(source, right)?);
    }
    if expression.is_empty() {
        return None;
    }
    match expression {
        "SECOND_MS" => Some(SECOND_MS),
        "MINUTE_MS" => Some(MINUTE_MS),
        "HOUR_MS" => Some(HOUR_MS),
        "DAY_MS" => Some(DAY_MS),
        _ => expression.replace('_', "").parse().ok().or_else(|| value_of(source, expression)),
    }
}

fn page() -> String {
    fs::read_to_string(workspace().join("docs/internals/limits.md")).unwrap()
}

#[test]
fn limits_on_the_page_match_the_code() {
    let page = page();
    let linked = links(&page);
    assert!(linked.len() > 50, "{} limits are linked", linked.len());
    let wrong = linked.iter().filter(|linked| linked.shown() != linked.in_code());
    let wrong: Vec<String> = wrong
        .map(|it| format!("{}: {} on the page, {} in the code", it.constant, it.text, it.in_code()))
        .collect();
    assert!(wrong.is_empty(), "docs/internals/limits.md: {wrong:#?}");
}

#[test]
fn every_source_is_limited_in_number_size_depth_and_time() {
    let page = page();
    let tables = page.split("| from | number | size | depth | time |\n").skip(1);
    let rows =
        tables.flat_map(|table| table.lines().skip(1).take_while(|line| line.starts_with('|')));
    let rows: Vec<Vec<&str>> =
        rows.map(|row| row.trim_matches('|').split('|').map(str::trim).collect()).collect();
    assert!(rows.len() > 15, "{} rows", rows.len());
    for row in rows {
        assert!(row.len() == 5 && row.iter().all(|cell| !cell.is_empty()), "{row:?}");
        assert!(row.iter().any(|cell| cell.contains('#')), "{}: no linked limit", row[0]);
    }
}

fn files(folder: &Path) -> Vec<PathBuf> {
    let paths = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    paths.flat_map(|path| if path.is_dir() { files(&path) } else { vec![path] }).collect()
}

#[test]
fn every_protocol_and_local_service_is_on_the_page() {
    let page = page();
    let mut count = 0;
    let mut missing = Vec::new();
    let sources = files(&workspace().join("crates"));
    for file in
        sources.iter().filter(|file| file.extension().is_some_and(|extension| extension == "rs"))
    {
        let source = fs::read_to_string(file).unwrap();
        let path = file.strip_prefix(workspace()).unwrap().to_str().unwrap().replace('\\', "/");
        for limit in LIMIT.captures_iter(&source) {
            let constant = limit.name("message").map_or("connections", |name| name.as_str());
            let link = format!("](../../{path}#{constant})");
            count += 1;
            missing.extend((!page.contains(&link)).then_some(link));
        }
    }
    assert!(count > 12, "{count} limits");
    assert!(missing.is_empty(), "docs/internals/limits.md: {missing:#?}");
}

#[test]
fn connections_from_outside_leave_open_files_for_signing() {
    let in_code =
        |constant: &str| Linked { text: "", constant: &format!("../../{constant}") }.in_code();
    let of_each_cluster = in_code("crates/services/p2p/src/config.rs#handshakes")
        + in_code("crates/obol/obol-node/src/validator_api.rs#connections");
    let held = of_each_cluster
        + in_code("crates/services/monitor/src/metrics/page.rs#connections")
        + in_code("crates/services/api/src/server.rs#MAX_CONNECTIONS");
    assert!(held < FEWEST_FILES, "{held}");
    for text in [
        format!("at most {held} connections"),
        format!("Each further cluster adds {of_each_cluster}."),
    ] {
        assert!(page().contains(&text), "docs/internals/limits.md: {text}");
    }
}

#[test]
fn memory_of_a_peer_is_enough_for_two_of_the_longest_messages() {
    let in_code = |constant: &str| {
        let constant = &format!("../../crates/obol/obol/src/wire/{constant}");
        Linked { text: "", constant }.in_code()
    };
    let block = in_code("mod.rs#CONSENSUS_FRAME_BYTES") >> 20;
    let entry = in_code("partial.rs#MAX_ENTRY_BYTES") >> 10;
    for text in [
        format!(
            "two of the longest messages: {} MiB plus {} KiB for each validator",
            2 * block,
            2 * entry
        ),
        format!("Partial signatures: {entry} KiB more for each validator"),
    ] {
        assert!(page().contains(&text), "docs/internals/limits.md: {text}");
    }
}
