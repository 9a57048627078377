//! Finds words in code and documents that the glossary replaces.

use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result, bail};
use regex::{Regex, RegexBuilder};
use xtask::steps::{print_line, root};

const WORDS: &str = include_str!("../../words.txt");
/// Names that other programs see, which keep their old words.
const OUTSIDE_NAMES: &str = include_str!("../../outside-names.txt");
/// Files that are read.
const KINDS: [&str; 10] =
    ["*.rs", "*.md", "*.ts", "*.svelte", "*.sh", "*.mjs", "*.css", "*.toml", "*.yml", "ui/messages/*.json"];
/// Text from elsewhere, generated text, and the lists of this check.
const SKIPPED: [&str; 5] = ["/bindings/", "/vectors/", "/recorded/", "/corpus/", "xtask/tools/src/words.rs"];

/// Word that the glossary replaces.
struct Rule {
    word: Regex,
    instead: &'static str,
}

/// Place of such a word.
#[derive(Debug, PartialEq)]
struct Finding {
    line: usize,
    word: String,
    instead: &'static str,
}

fn entries(list: &'static str) -> impl Iterator<Item = &'static str> {
    list.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#'))
}

fn rules() -> Result<Vec<Rule>> {
    let rules = entries(WORDS).map(|line| {
        let (word, instead) = line.split_once("=>").with_context(|| format!("words.txt: no => in {line}"))?;
        // The words are English, and rules for ASCII are faster than those for all languages.
        let word = RegexBuilder::new(word.trim()).case_insensitive(true).unicode(false).build()?;
        Ok(Rule { word, instead: instead.trim() })
    });
    rules.collect()
}

/// One expression that matches wherever a rule does. It reads a file once instead of once for each rule.
fn any_of(rules: &[Rule]) -> Result<Regex> {
    let words = Vec::from_iter(rules.iter().map(|rule| format!("(?:{})", rule.word.as_str())));
    Ok(RegexBuilder::new(&words.join("|"))
        .case_insensitive(true)
        .unicode(false)
        .dfa_size_limit(1 << 28)
        .build()?)
}

/// Text as it is searched: names become words, and outside names disappear. All lines keep their number.
fn searched(text: &str) -> String {
    let without = entries(OUTSIDE_NAMES).fold(text.to_owned(), |text, name| text.replace(name, ""));
    without.replace('_', " ")
}

fn find(rules: &[Rule], text: &str) -> Vec<Finding> {
    let text = searched(text);
    let mut found = Vec::new();
    for Rule { word, instead } in rules {
        for place in word.find_iter(&text) {
            let line = text.get(..place.start()).unwrap_or_default().matches('\n').count() + 1;
            found.push(Finding { line, word: place.as_str().to_owned(), instead });
        }
    }
    found.sort_by_key(|finding| finding.line);
    found
}

/// Searches all files that git knows.
pub(crate) fn check() -> Result<()> {
    let rules = rules()?;
    let any = any_of(&rules)?;
    // The folder may belong to another user, as in a container.
    let arguments = ["-c", "safe.directory=*", "ls-files", "--"];
    let listed = Command::new("git").args(arguments).args(KINDS).current_dir(root()).output();
    let listed = listed.context("cannot start git")?;
    if !listed.status.success() {
        print_line("The words are not checked, because this folder is no git repository.");
        return Ok(());
    }
    let mut count = 0;
    for name in String::from_utf8(listed.stdout)?.lines() {
        // A deleted file is listed until the deletion is committed.
        if SKIPPED.iter().any(|part| name.contains(part)) || !Path::new(&root()).join(name).exists() {
            continue;
        }
        let text = std::fs::read_to_string(root().join(name)).with_context(|| name.to_owned())?;
        if !any.is_match(&searched(&text)) {
            continue;
        }
        for Finding { line, word, instead } in find(&rules, &text) {
            print_line(&format!("{name}:{line}: \"{word}\". Instead: {instead}"));
            count += 1;
        }
    }
    if count > 0 {
        bail!("{count} places have words that the glossary replaces. See docs/glossary.md and xtask/words.txt");
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_are_found_in_sentences_and_names() {
        let rules = rules().expect("the list is valid");
        let any = any_of(&rules).expect("the list is valid");
        for (name, text, expected) in [
            ("sentence", "One.\nIt is signed by whoever leads.", Some((2, "whoever"))),
            ("function", "fn peer_says_hello() {}", Some((1, "peer says"))),
            ("outside name", "the file gathering.cbor", None),
            ("plain text", "The leader signs it.", None),
        ] {
            assert_eq!(any.is_match(&searched(text)), expected.is_some(), "{name}");
            let found = find(&rules, text);
            let found = found.first().map(|it| (it.line, it.word.as_str()));
            assert_eq!(found, expected, "{name}");
        }
    }
}
