//! Downloads and checks the programs of all recipes, and writes an unsigned catalogue. See
//! `docs/internals/catalogue.md`.

#![allow(clippy::print_stdout, reason = "a tool for the publisher")]

mod cache;
mod proof;
mod recipes;
mod start;
// Their programs are shell scripts.
#[cfg(test)]
#[cfg(unix)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::PathBuf;

use anyhow::{Context, Result};
use clap::Parser;
use hearth_clients::{Layer, Recipe};
use hearth_update::{Download, Timestamp, this_system};

use cache::Cache;
use proof::Keyring;
use start::Unpacked;

/// The tool `release_manifest` signs this file.
const DRAFT: &str = "clients.draft.json";
const RECIPES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/recipes.toml");
const CACHE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../target/catalogue");

/// Download and check all Ethereum clients, and write an unsigned catalogue.
///
/// This starts the downloaded programs. Use a computer without keys.
#[derive(Parser)]
#[command(bin_name = "cargo xtask catalogue")]
struct Arguments {
    /// Recipes and networks. Default: crates/features/clients/recipes.toml
    #[arg(long, value_name = "FILE", default_value = RECIPES, hide_default_value = true)]
    recipes: PathBuf,
    /// Folder for clients.draft.json.
    #[arg(long, value_name = "FOLDER")]
    out: PathBuf,
    /// Days until the catalogue expires.
    #[arg(long, default_value_t = 21, value_parser = clap::value_parser!(u16).range(1..))]
    days: u16,
    /// Clients that you have run on a public test network in this version, such as Geth,Prysm.
    #[arg(long, value_name = "NAMES", value_delimiter = ',')]
    tried: Vec<String>,
    /// Public keys of the makers, from `gpg --export`. Default: your keyring of gpg
    #[arg(long, value_name = "FILE")]
    keyring: Option<PathBuf>,
    /// Folder that keeps the downloads for the next run. Default: target/catalogue
    #[arg(long, value_name = "FOLDER", default_value = CACHE, hide_default_value = true)]
    cache: PathBuf,
}

fn main() -> Result<()> {
    hearth_text::embed!("../../../../../ui/messages");
    println!("\n{}", run(&Arguments::parse(), Timestamp::now())?);
    Ok(())
}

/// Writes the draft, and returns a report.
fn run(arguments: &Arguments, now: Timestamp) -> Result<String> {
    let draft = arguments.out.join(DRAFT);
    fs::create_dir_all(&arguments.out).with_context(|| arguments.out.display().to_string())?;
    // After a failure, an earlier draft could be signed by mistake.
    if draft.exists() {
        fs::remove_file(&draft).with_context(|| draft.display().to_string())?;
    }
    let mut catalogue = recipes::read(&arguments.recipes, &arguments.tried)?;
    let mut checker = Checker {
        cache: Cache::open(&arguments.cache)?,
        keyring: Keyring::open(arguments.keyring.as_deref())?,
        runtimes: BTreeMap::new(),
        gaps: BTreeSet::new(),
    };
    let mut recipes = Vec::from_iter(&mut catalogue.clients);
    recipes.sort_by_key(|recipe| recipe.layer != Layer::Runtime);
    let total = recipes.len();
    for (index, recipe) in recipes.into_iter().enumerate() {
        println!("[{}/{total}] {} {}", index + 1, recipe.name, recipe.version);
        recipe.files = checker.check(recipe)?;
    }

    // Increases by itself, without a file that remembers the last one.
    catalogue.counter = now.as_second().unsigned_abs();
    let until = Timestamp::from_second(now.as_second() + i64::from(arguments.days) * 86_400)?;
    catalogue.expires_ms = until.as_millisecond().unsigned_abs();
    fs::write(&draft, serde_json::to_vec_pretty(&catalogue)?).with_context(|| draft.display().to_string())?;
    let gaps = String::from_iter(checker.gaps.iter().map(|gap| format!("{gap}\n")));
    Ok(format!(
        "{gaps}Wrote {}, which expires at {until}. Next: release_manifest sign-catalogue",
        draft.display()
    ))
}

/// State of one run.
struct Checker {
    cache: Cache,
    keyring: Keyring,
    /// Runtimes for this system, by their names in lower case.
    runtimes: BTreeMap<String, Unpacked>,
    /// Sentences about missing checks, which the signers must read.
    gaps: BTreeSet<String>,
}

impl Checker {
    /// Checked files of a recipe, by system.
    fn check(&mut self, recipe: &Recipe) -> Result<BTreeMap<String, Download>> {
        if recipe.proof.is_none() {
            self.note(recipe, "NO PROOF by its maker. Only the connection to its server protects the files.");
        }
        if !recipe.tried && recipe.layer != Layer::Runtime {
            self.note(recipe, "not tried. Hearth neither suggests this version nor updates to it.");
        }
        if !recipe.sources.contains_key(&this_system()) {
            self.note(recipe, "not started, because it has no file for this system.");
        }
        let mut files = BTreeMap::new();
        for (system, url) in &recipe.sources {
            println!("  {system}: {url}");
            let failed = || format!("{} for {system} has failed. No catalogue was written.", recipe.name);
            files.insert(system.clone(), self.check_file(recipe, system, url).with_context(failed)?);
        }
        Ok(files)
    }

    fn check_file(&mut self, recipe: &Recipe, system: &str, url: &str) -> Result<Download> {
        let (download, file) = self.cache.download(url)?;
        println!("    {} bytes, SHA-256 {}", download.bytes, download.sha256);
        if let Some(proof) = &recipe.proof {
            println!("    {}", proof::check(proof, &download, &file, &self.cache, &self.keyring)?);
        }
        // On Windows, the library finds only programs that end with .exe.
        if cfg!(windows) && !system.starts_with("windows") {
            self.note(recipe, "files of other systems were not unpacked. Run this tool on Linux for that.");
            return Ok(download);
        }
        let unpacked = Unpacked::new(&file, &download.name, recipe, system, self.cache.scratch()?)?;
        if system == this_system() {
            self.start(recipe, unpacked)?;
        }
        Ok(download)
    }

    fn start(&mut self, recipe: &Recipe, unpacked: Unpacked) -> Result<()> {
        let command = match &recipe.runtime {
            Some(name) => self.runtimes.get(&name.to_lowercase()).and_then(|it| unpacked.through(it, recipe)),
            None => Some(unpacked.command(recipe)),
        };
        let Some(command) = command else {
            self.note(recipe, "not started, because its arguments have no main class after -cp.");
            return Ok(());
        };
        let output = unpacked.version(command)?;
        let version = recipe.version.to_string();
        match output.lines().find(|line| line.contains(&version)) {
            Some(line) => println!("    started: {}", line.trim()),
            None => self.note(recipe, &format!("its program reports another version: {output:?}")),
        }
        if recipe.layer == Layer::Runtime {
            self.runtimes.insert(recipe.name.to_lowercase(), unpacked);
        }
        Ok(())
    }

    fn note(&mut self, recipe: &Recipe, gap: &str) {
        self.gaps.insert(format!("{} {}: {gap}", recipe.name, recipe.version));
    }
}
