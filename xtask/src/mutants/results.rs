//! The outcome of each mutant, which is kept on disk so that the next call can continue.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Result;
use serde::{Deserialize, Serialize};

use super::list::Mutant;
use super::scope::CRATES;

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub(super) enum Outcome {
    /// It doesn't compile.
    Unviable,
    Caught,
    /// A test binary reached its limit on CPU time or memory, which counts as caught.
    Hung,
    /// It has passed this many of its crate's stages.
    Survived {
        stages: usize,
    },
}

pub(super) struct Results {
    file: PathBuf,
    by_key: BTreeMap<String, Outcome>,
}

impl Results {
    pub(super) fn load(file: &Path) -> Result<Self> {
        let by_key =
            if file.exists() { serde_json::from_slice(&fs::read(file)?)? } else { BTreeMap::new() };
        Ok(Self { file: file.to_owned(), by_key })
    }

    pub(super) fn record(&mut self, mutant: &Mutant, outcome: Outcome) -> Result<()> {
        self.by_key.insert(mutant.key.clone(), outcome);
        self.save()
    }

    pub(super) fn clear(&mut self) -> Result<()> {
        self.by_key.clear();
        self.save()
    }

    pub(super) fn outcome(&self, mutant: &Mutant) -> Option<Outcome> {
        self.by_key.get(&mutant.key).copied()
    }

    /// The first stage that a mutant hasn't passed, or `None` if it's caught or unviable.
    pub(super) fn next_stage(&self, mutant: &Mutant) -> Option<usize> {
        match self.outcome(mutant) {
            None => Some(0),
            Some(Outcome::Survived { stages }) => Some(stages),
            Some(Outcome::Unviable | Outcome::Caught | Outcome::Hung) => None,
        }
    }

    pub(super) fn is_unexplained(&self, mutant: &Mutant, explained: &BTreeSet<String>) -> bool {
        matches!(self.outcome(mutant), Some(Outcome::Survived { .. }))
            && !explained.contains(&mutant.key)
    }

    /// Whether a mutant has stages left to run. An explained survivor skips the slow searches.
    pub(super) fn is_pending(&self, mutant: &Mutant, explained: &BTreeSet<String>) -> bool {
        let Some(position) = self.next_stage(mutant) else { return false };
        let package = CRATES.iter().find(|package| package.name == mutant.package);
        let stage = package.and_then(|package| package.stages.get(position));
        stage.is_some_and(|stage| !stage.is_search || !explained.contains(&mutant.key))
    }

    pub(super) fn table(&self, mutants: &[Mutant], explained: &BTreeSet<String>) -> String {
        let titles = ["mutants", "tried", "unviable", "caught", "hung", "explained", "unexplained"];
        let mut table = format_row("", titles.map(str::to_owned));
        for package in &CRATES {
            let [mut untried, mut unviable, mut caught, mut hung, mut excused, mut unexplained] =
                [0; 6];
            for mutant in mutants.iter().filter(|mutant| mutant.package == package.name) {
                match self.outcome(mutant) {
                    None => untried += 1,
                    Some(Outcome::Unviable) => unviable += 1,
                    Some(Outcome::Caught) => caught += 1,
                    Some(Outcome::Hung) => hung += 1,
                    Some(Outcome::Survived { .. }) if explained.contains(&mutant.key) => {
                        excused += 1;
                    }
                    Some(Outcome::Survived { .. }) => unexplained += 1,
                }
            }

            let tried: usize = unviable + caught + hung + excused + unexplained;
            let counts = [tried + untried, tried, unviable, caught, hung, excused, unexplained];
            table.push_str(&format_row(package.name, counts.map(|count| count.to_string())));
        }
        table
    }

    /// Replaces the file in one step, so that an interrupted call loses no earlier results.
    fn save(&self) -> Result<()> {
        let draft = self.file.with_extension("new");
        fs::write(&draft, serde_json::to_vec_pretty(&self.by_key)?)?;
        Ok(fs::rename(draft, &self.file)?)
    }
}

fn format_row(name: &str, cells: [String; 7]) -> String {
    format!("{name:<16}{}\n", cells.map(|cell| format!("{cell:>12}")).concat())
}
