//! Lists the mutants, and reads the explanations of the survivors.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::Path;

use anyhow::{Context, Result, ensure};
use xtask::steps::{cargo, output_of};

use super::scope::Crate;

pub(super) const EXPLANATIONS: &str = "tests/explained-mutants.txt";

pub(super) struct Mutant {
    pub(super) package: &'static str,
    /// Its name in cargo-mutants: `FILE:LINE:COLUMN: CHANGE`.
    pub(super) name: String,
    /// `FILE: CHANGE: CODE`, which stays the same when lines move. If several mutants would have
    /// the same key, the later ones end with `#2`, `#3` and so on.
    pub(super) key: String,
}

impl Mutant {
    pub(super) fn location(&self) -> &str {
        self.name.split_once(": ").map_or(&self.name, |(location, _)| location)
    }
}

pub(super) fn list_mutants(tree: &Path, package: &Crate, seed: u64) -> Result<Vec<Mutant>> {
    let mut command = cargo(["mutants", "--list", "--colors=never", "--package", package.name]);
    command.args(package.file_options()).current_dir(tree);
    let names = output_of(&mut command)?;

    let read = |file: &str| Ok(fs::read_to_string(tree.join(file))?);
    let mut mutants = assign_keys(package.name, &names, read)?;
    for pattern in package.files.iter().filter(|pattern| !pattern.contains('*')) {
        let exists = names.contains(&format!("/{pattern}:"));
        ensure!(exists, "{} has no mutants in {pattern}. Was the file renamed?", package.name);
    }

    mutants.sort_by_cached_key(|mutant| {
        let mut hasher = DefaultHasher::new();
        (seed, &mutant.key).hash(&mut hasher);
        hasher.finish()
    });
    Ok(mutants)
}

fn assign_keys(
    package: &'static str,
    names: &str,
    read: impl Fn(&str) -> Result<String>,
) -> Result<Vec<Mutant>> {
    let mut counts = BTreeMap::new();
    let mut mutants = Vec::new();
    for name in names.lines() {
        let [file, line, _column, change] = Vec::from_iter(name.splitn(4, ':'))
            .try_into()
            .ok()
            .with_context(|| format!("unexpected output from cargo-mutants: {name}"))?;
        let source = read(file)?;
        let code = source.lines().nth(line.parse::<usize>()?.saturating_sub(1)).unwrap_or_default();

        let mut key = format!("{file}:{change}: {}", code.trim());
        let count = counts.entry(key.clone()).or_insert(0);
        *count += 1;
        if *count > 1 {
            key.push_str(&format!(" #{count}"));
        }
        mutants.push(Mutant { package, name: name.to_owned(), key });
    }
    Ok(mutants)
}

/// Returns the explained keys. Each paragraph has a reason in `#` lines, and then its keys.
pub(super) fn parse_explanations(text: &str) -> Result<BTreeSet<String>> {
    let mut keys = BTreeSet::new();
    let mut has_reason = false;
    for line in text.lines().map(str::trim) {
        if line.is_empty() {
            has_reason = false;
        } else if let Some(reason) = line.strip_prefix('#') {
            has_reason |= !reason.is_empty();
        } else {
            ensure!(has_reason, "{EXPLANATIONS} gives no reason for {line}");
            keys.insert(line.to_owned());
        }
    }
    Ok(keys)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn key_stays_the_same_when_lines_move() {
        let before = keys("a.rs:1:3: replace < with > in A::f", "a < b");
        let after = keys("a.rs:3:7: replace < with > in A::f", "\n\n    a < b");

        assert_eq!(before, ["a.rs: replace < with > in A::f: a < b"]);
        assert_eq!(after, ["a.rs: replace < with > in A::f: a < b"]);
    }

    #[test]
    fn same_change_twice_in_a_line_gets_two_keys() {
        let names = "a.rs:1:1: delete ! in f\na.rs:1:7: delete ! in f";

        assert_eq!(
            keys(names, "!a && !b"),
            ["a.rs: delete ! in f: !a && !b", "a.rs: delete ! in f: !a && !b #2"]
        );
    }

    #[test]
    fn every_explained_mutant_needs_a_reason() {
        let keys = parse_explanations("# Heading\n\n# Reason\none\ntwo\n").unwrap();
        assert_eq!(Vec::from_iter(keys), ["one", "two"]);

        let error = parse_explanations("# Reason\none\n\ntwo\n").unwrap_err();
        assert_eq!(error.to_string(), "tests/explained-mutants.txt gives no reason for two");
    }

    fn keys(names: &str, source: &str) -> Vec<String> {
        let mutants = assign_keys("a", names, |_| Ok(source.to_owned())).unwrap();
        mutants.into_iter().map(|mutant| mutant.key).collect()
    }
}
