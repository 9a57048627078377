//! `hearth ssv operators`.

use std::process::ExitCode;

use anyhow::{Context as _, ensure};
use clap::Args;
use hearth_api::ssv::{SsvOperator, SsvOperators};
use hearth_api::ssv_directory::{SsvKnownPart, SsvListed, SsvOrder, numbered_name};
use hearth_home::clock;
use hearth_settings::Settings;
use hearth_ssv_owner::commands::{OpenCommittee, parse_numbers, review_operators, suggest_committee};
use hearth_ssv_owner::directory::{DirectoryFile, DirectoryServer};
use hearth_types::{SsvNetwork, UnixMillis};

use super::chain::ChainArguments;
use super::input::known_part;
use crate::data_folder::data_folder;
use crate::installation::installation;
use crate::output;
use crate::progress::work;

const CLAIMS: &str = "Names, clients and places are the operators' own claims.";
const HOW_TO_LOAD: &str = "For names and records, add --load-directory. Its server sees your IP address";

/// Options of `hearth ssv operators`.
#[derive(Args)]
pub(crate) struct Arguments {
    /// Numbers of operators to check on the chain. Default: those with the most validators
    #[arg(value_name = "NUMBER")]
    numbers: Vec<String>,
    /// Download the directory of SSV Network, and save it for later commands and for your node.
    ///
    /// Its server, api.ssv.network, sees your IP address. It receives no account and no search.
    #[arg(long)]
    load_directory: bool,
    /// Network of the directory: mainnet or hoodi. Default: that of the settings or of the execution client
    #[arg(long)]
    network: Option<String>,
    /// List operators with these words in their name, clients, provider or country.
    #[arg(long, value_name = "WORDS", conflicts_with_all = ["numbers", "suggest"])]
    search: Option<String>,
    /// Order of the list: record, fee, validators or name. Default: record
    #[arg(long, value_name = "ORDER", value_parser = order, conflicts_with_all = ["numbers", "suggest"])]
    sort: Option<SsvOrder>,
    /// Most operators to list from the directory.
    #[arg(long, short = 'n', value_name = "NUMBER", default_value_t = 20)]
    limit: usize,
    /// Suggest a committee with 4, 7, 10 or 13 seats. The given operators keep theirs.
    ///
    /// This asks the servers of the candidates, which see your IP address.
    #[arg(long, value_name = "SEATS")]
    suggest: Option<u8>,
    /// Part of a given operator that you know, such as 12:provider=Hetzner.
    ///
    /// The parts are execution_client, consensus_client, provider and country.
    #[arg(long, value_name = "NUMBER:PART=NAME", value_parser = known_part, requires = "numbers")]
    known: Vec<SsvKnownPart>,
    #[command(flatten)]
    chain: ChainArguments,
}

fn order(text: &str) -> Result<SsvOrder, &'static str> {
    serde_json::from_value(text.into()).map_err(|_| "the orders are record, fee, validators and name")
}

pub(super) fn run(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    let Arguments { numbers, load_directory, network, search, sort, limit, suggest, known, chain } = arguments;
    let numbers = parse_numbers(&numbers.join(",")).context("an operator has a number, such as 12")?;
    let settings = match Settings::load(&data_folder(None)) {
        // They may name another directory.
        Err(error) if *load_directory => return Err(error.into()),
        settings => settings.unwrap_or_default(),
    };
    let id = match (network, settings.ssv.network) {
        (Some(name), _) => SsvNetwork::by_name(name).context("the network must be mainnet or hoodi")?.chain_id,
        (None, Some(private)) if !chain.is_given() => private.chain_id,
        (None, _) if *load_directory => chain.chain_id().context("the network is unknown without --network")?,
        (None, _) => chain.chain_id()?,
    };
    let file = DirectoryFile::new(&installation(), id);
    if *load_directory {
        let server = DirectoryServer::of(&settings, id)?;
        work("Loading the directory", |progress| server.load(&file, progress))??;
    }

    let directory = file.read();
    let wants_list = *load_directory || network.is_some() || search.is_some() || sort.is_some();
    match directory.loaded_ms {
        Some(loaded_ms) if wants_list && numbers.is_empty() && suggest.is_none() => {
            let found = directory.search(search.as_deref().unwrap_or_default(), sort.unwrap_or_default());
            let shown: Vec<SsvListed> = found.iter().take(*limit).map(|entry| entry.shown()).collect();
            output::line(format!(
                "{}\n\n{} of {}, according to the directory of {}. Fees are for each 32 ETH.\n{CLAIMS}",
                list(&shown),
                shown.len(),
                output::counted(found.len(), "operator"),
                clock::day(UnixMillis::new(loaded_ms)),
            ));
            return Ok(ExitCode::SUCCESS);
        }
        Some(_) => {}
        None => {
            let needs_it = search.is_some() || sort.is_some() || suggest.is_some();
            ensure!(!needs_it, "the directory of operators is not loaded. {HOW_TO_LOAD}");
            output::stderr_line(format!("{HOW_TO_LOAD}."));
        }
    }

    ensure!(network.is_none() || chain.chain_id()? == id, "the execution client follows another network");
    let review = chain.ask(|source, progress| match *suggest {
        Some(seats) => suggest_committee(OpenCommittee { seats, taken: &numbers, known }, source, progress),
        None => review_operators(&numbers, known, source, progress),
    })?;
    show(&review);
    let missing = review.requested.iter().filter(|number| review.found.iter().all(|it| it.number != **number));
    let missing: Vec<_> =
        missing.map(|number| format!("operator {number} is not part of the network")).collect();
    output::warnings(&missing);
    Ok(if missing.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Prints operators as the chain has them, with verdict, price and warnings.
pub(super) fn show(review: &SsvOperators) {
    let row = |operator: &SsvOperator| {
        [
            operator.number.to_string(),
            operator.validators.to_string(),
            operator.fee.clone(),
            accepts(operator.private),
            operator.account.clone(),
            operator.name.clone().unwrap_or_default(),
        ]
    };
    let head = ["number", "validators", "ETH a year for each 32 ETH", "accepts", "account", "claimed name"];
    output::line(table(head, review.found.iter().map(row)));
    if let (Some(verdict), Some(price)) = (&review.verdict, &review.price) {
        output::line(format!("\n{verdict}\n{price}"));
    }
    if review.found.iter().any(|operator| operator.name.is_some()) {
        output::line(format!("{CLAIMS} Accounts and fees come from the chain."));
    }
    output::warnings(&review.warnings);
}

fn list(operators: &[SsvListed]) -> String {
    let or_unknown = |text: &str| if text.is_empty() { "unknown" } else { text }.to_owned();
    let row = |operator: &SsvListed| {
        [
            numbered_name(operator.number, Some(&operator.name)),
            if operator.verified { "yes" } else { "no" }.to_owned(),
            or_unknown(&operator.record),
            or_unknown(&operator.fee),
            operator.validators.to_string(),
            accepts(operator.private),
            or_unknown(&operator.parts.join(", ")),
        ]
    };
    let head =
        ["number", "verified", "% of 30 days", "ETH a year", "validators", "accepts", "clients and place"];
    table(head, operators.iter().map(row))
}

fn accepts(is_private: bool) -> String {
    if is_private { "owners that it has admitted" } else { "everyone" }.to_owned()
}

fn table<const N: usize>(head: [&str; N], rows: impl Iterator<Item = [String; N]>) -> String {
    let rows: Vec<[String; N]> = std::iter::once(head.map(str::to_owned)).chain(rows).collect();
    let mut widths = [0_usize; N];
    for row in &rows {
        widths.iter_mut().zip(row).for_each(|(width, cell)| *width = cell.chars().count().max(*width));
    }
    let line = |row: &[String; N]| {
        let cells: Vec<String> =
            row.iter().zip(widths).map(|(cell, width)| format!("{cell:<width$}")).collect();
        cells.join("  ").trim_end().to_owned()
    };
    rows.iter().map(line).collect::<Vec<_>>().join("\n")
}
