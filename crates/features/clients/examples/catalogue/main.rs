//! Downloads and checks the programs of all recipes, and writes an unsigned catalogue. See
//! `docs/internals/catalogue.md`.

#![allow(clippy::print_stdout, reason = "a tool for the publisher")]

mod check;
mod recipes;
#[cfg(test)]
mod tests;

use std::fs;
use std::path::PathBuf;

use anyhow::{Context, Result, ensure};
use clap::Parser;
use hearth_clients::Layer;
use hearth_update::Timestamp;

use check::Checker;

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
    /// Leave out the files of other systems.
    #[arg(long)]
    only_this_system: bool,
    /// The program `hearth`, for the test starts. `cargo xtask` builds it.
    #[arg(long, value_name = "FILE", hide = true)]
    hearth: PathBuf,
    /// Folder that keeps the downloads for the next run. Default: target/catalogue
    #[arg(long, value_name = "FOLDER", default_value = CACHE, hide_default_value = true)]
    cache: PathBuf,
}

fn main() -> Result<()> {
    hearth_text::embed!("../../../../../ui/messages");
    let report =
        tokio::runtime::Runtime::new()?.block_on(run(&Arguments::parse(), Timestamp::now()))?;
    println!("\n{report}");
    Ok(())
}

/// Writes the draft, and returns a report.
async fn run(arguments: &Arguments, now: Timestamp) -> Result<String> {
    let draft = arguments.out.join(DRAFT);
    fs::create_dir_all(&arguments.out).with_context(|| arguments.out.display().to_string())?;
    // After a failure, an earlier draft could be signed by mistake.
    if draft.exists() {
        fs::remove_file(&draft).with_context(|| draft.display().to_string())?;
    }
    let mut catalogue = recipes::read(&arguments.recipes, &arguments.tried)?;
    let mut checker = Checker::new(arguments, &catalogue)?;
    let mut failures = Vec::new();
    let mut recipes = Vec::from_iter(&mut catalogue.clients);
    recipes.sort_by_key(|recipe| recipe.layer != Layer::Runtime);
    let total = recipes.len();
    for (index, recipe) in recipes.into_iter().enumerate() {
        println!("[{}/{total}] {}", index + 1, recipe.name);
        if let Err(error) = checker.check(recipe).await {
            failures.push(format!("{} has failed: {error:#}", recipe.name));
        }
    }
    ensure!(failures.is_empty(), "{}\nNo catalogue was written.", failures.join("\n"));

    // Increases by itself, without a file that remembers the last one.
    catalogue.counter = now.as_second().unsigned_abs();
    let until = Timestamp::from_second(now.as_second() + i64::from(arguments.days) * 86_400)?;
    catalogue.expires_ms = until.as_millisecond().unsigned_abs();
    fs::write(&draft, serde_json::to_vec_pretty(&catalogue)?)
        .with_context(|| draft.display().to_string())?;
    let gaps = String::from_iter(checker.gaps.iter().map(|gap| format!("{gap}\n")));
    Ok(format!(
        "{gaps}Wrote {}, which expires at {until}. Next: release_manifest sign-catalogue",
        draft.display()
    ))
}
