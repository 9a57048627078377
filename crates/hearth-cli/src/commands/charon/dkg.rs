//! `hearth charon dkg`.

use std::io::IsTerminal as _;
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use anyhow::Context as _;
use clap::Args;
use hearth_cluster::{DEFINITION, Definition, VerifyOptions, cluster_words, read_definition, withdrawals};
use hearth_settings::Settings;
use hearth_setup::{
    CEREMONY_FILE, CeremonyError, CeremonyOptions, DkgConfig, DkgResult, PlanView, Planned, StopSignals,
    run_ceremony, step_words,
};
use hearth_types::Approved;
use hearth_types::typed::lacks_checksum;
use tokio::sync::mpsc;

use super::ceremony_options::{CeremonyArguments, UNREACHABLE, find_way, time_limit};
use super::ceremony_progress;
use super::ceremony_progress::{ProgressPrinter, Steps};
use super::transfer::confirm;
use crate::data_folder::{data_folder, remember};
use crate::given::path;
use crate::installation::installation;
use crate::logging;
use crate::logging::LogArguments;
use crate::output;
use crate::plan_text::plan_text;

/// Options of `hearth charon dkg`.
#[derive(Args)]
pub(crate) struct Arguments {
    /// Cluster definition that all operators agreed on: a file, or its https address.
    /// Default: cluster-definition.json in the data directory
    #[arg(long, alias = "definition-file", value_name = "FILE|URL")]
    definition: Option<String>,
    /// The data directory with your node key and no cluster yet.
    /// Default: hearth, if it has a node, or else that of the service and the app
    #[arg(long, value_name = "DIR", value_parser = path())]
    data_dir: Option<PathBuf>,
    /// Time limit for each step after all operators have connected: seconds, or a time such as 2m.
    #[arg(long, default_value = "120", value_name = "SECONDS", value_parser = parse_timeout)]
    timeout: Duration,
    /// Accept a definition with a threshold so low that few operators could take real money.
    #[arg(long)]
    accept_weak_threshold: bool,
    #[command(flatten)]
    ceremony: CeremonyArguments,
    #[command(flatten)]
    log: LogArguments,
}

/// Shortest and longest time limit of a step.
const TIME_LIMITS: RangeInclusive<Duration> = Duration::from_secs(10)..=Duration::from_secs(86_400);

fn parse_timeout(text: &str) -> Result<Duration, &'static str> {
    time_limit(text, &TIME_LIMITS).ok_or("a time from 10s to 24h is needed, such as 2m")
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    logging::start(&arguments.log)?;
    let folder = data_folder(arguments.data_dir.as_deref());
    crate::practice::refuse_real_keys(&folder)?;
    let (definition, options) = read(arguments, &folder)?;
    // An interrupted operator has confirmed before, and the others do not wait long.
    let resumes = folder.join(CEREMONY_FILE).exists();
    let asks = !arguments.ceremony.yes && !resumes && std::io::stdin().is_terminal();
    let definition = approve(definition, &options.verify, asks)?;
    let mut config = DkgConfig {
        folder,
        definition,
        split: None,
        accepts_weak_threshold: arguments.accept_weak_threshold,
        options,
    };
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?;
    let operators = config.definition.operators.len();
    runtime.block_on(find_way(&config.folder, &mut config.options, operators, asks))?;
    let stop = StopSignals::default();
    let installation = installation();
    let (sender, events) = mpsc::unbounded_channel();
    let ceremony = run_ceremony(config.clone(), &installation, sender, stop.clone());
    let printer = ProgressPrinter::new(operators, Steps { count: 7, words: step_words });
    let result = ceremony_progress::run(runtime, ceremony, (events, stop), printer).map_err(|error| {
        let has_key_shares = config.folder.join(CEREMONY_FILE).exists();
        explained(error, has_key_shares)
    })?;
    remember(&config.folder);
    conclude(&config, &result);
    Ok(ExitCode::SUCCESS)
}

fn read(arguments: &Arguments, folder: &Path) -> anyhow::Result<(Definition, CeremonyOptions)> {
    let settings = Settings::load(folder)?;
    let definition = match &arguments.definition {
        Some(definition) => read_definition(definition)?,
        None => {
            let file = folder.join(DEFINITION);
            let missing = "the cluster definition is needed, so add --definition FILE|URL";
            read_definition(file.to_str().context(missing)?).context(missing)?
        }
    };
    Ok((definition, arguments.ceremony.options(folder, settings, arguments.timeout)?))
}

/// Prints the plan before the node waits for other operators. `asks`: the owner confirms it.
fn approve(
    definition: Definition,
    verify: &VerifyOptions,
    asks: bool,
) -> anyhow::Result<Approved<Planned<Definition>>> {
    let unchecked = withdrawals(&definition).into_iter().filter(|(address, _)| lacks_checksum(address));
    let unchecked = unchecked.map(|(address, _)| {
        format!("The withdrawal address {address} has no checksum. Compare every digit with its owner.")
    });
    let warnings: Vec<String> = verify.payee_warning(&definition).into_iter().chain(unchecked).collect();
    let network = definition.network_in(&verify.networks()).cloned();
    let planned = Planned::cluster(definition, network.as_ref()).context("the definition cannot be hashed")?;
    Approved::asked(planned, |PlanView { mut cluster, effect, hash, words }| {
        // The warnings above name each address.
        cluster.address_warning = None;
        let plan = plan_text(&cluster, &effect);
        output::line(format!(
            "Key ceremony of {} operators for {}.\n\n{}\n\n  definition hash  {hash}\n  words\n{}\n\n\
             Operators with the same twelve words have the same definition. All twelve count, because the author of a definition can find\n\
             another with the same first six. If another operator's app shows six, compare those.",
            cluster.operators,
            output::counted(usize::try_from(cluster.validators)?, "validator"),
            plan.facts,
            output::words(&words),
        ));
        output::warnings(&[plan.warnings, warnings].concat());
        if asks {
            confirm(
                "\nCompare the words with every operator, and each withdrawal address with its owner. An address is permanent after the \
                 first deposit.",
            )?;
        }
        Ok(())
    })
}

/// Adds the next step to an error.
fn explained(error: CeremonyError, has_key_shares: bool) -> anyhow::Error {
    let remedy = match &error {
        CeremonyError::Failed(_)
        | CeremonyError::Aborted { .. }
        | CeremonyError::Silence { .. }
        | CeremonyError::Stopped
            if has_key_shares =>
        {
            "All operators had signed the cluster by then, and some may have their files. Run the same command again. It writes the files \
             of this operator from ceremony.sealed, and then looks for the others. Do not deposit before all have the same cluster words."
        }
        CeremonyError::Failed(_)
        | CeremonyError::Aborted { .. }
        | CeremonyError::Silence { .. }
        | CeremonyError::Unnoted(_) => {
            "No keys were kept, so do not deposit. All operators start again together, with the same command."
        }
        CeremonyError::Unconfirmed { .. } => {
            "Do not deposit before every operator has the same cluster words (hearth cluster show). An operator without files runs the \
             same command again. Only if that does not help, all operators move the new files away and start again together."
        }
        CeremonyError::Unreachable(_) => UNREACHABLE,
        CeremonyError::OtherCharon { .. } | CeremonyError::TestVersion { .. } => {
            "No keys were kept, so do not deposit. All operators start again together, with the same version of Charon and without \
             --charon."
        }
        CeremonyError::WeakThreshold(_) => {
            "Ask for a definition with a higher threshold. If you know why it is so low, add --accept-weak-threshold."
        }
        CeremonyError::Kept(_) => {
            "Do not deposit before this operator has the files. Fix the problem, then run the same command again. It writes them \
             without the others. Do not delete ceremony.sealed, because it has the key shares."
        }
        CeremonyError::Unsaved(_) => {
            "Do not deposit, because this operator has no key share. Fix the problem, then all operators start again together."
        }
        _ => return error.into(),
    };
    anyhow::anyhow!("{error}\n{remedy}")
}

fn conclude(config: &DkgConfig, result: &DkgResult) {
    output::line(format!(
        "\nThe cluster is formed. You are operator {}, and the lock hash is {}.\n",
        result.number, result.lock_hash
    ));
    for validator in &result.validators {
        output::line(format!("  0x{}", validator.iter().map(|byte| format!("{byte:02x}")).collect::<String>()));
    }
    output::line(format!("\nCluster words\n{}\n", output::words(&cluster_words(&result.lock_hash))));
    output::line(next_steps(&config.folder));
}

/// Commands after the ceremony. They name the folder, because another one can be the default.
fn next_steps(folder: &Path) -> String {
    let shown = folder.display();
    let folder = output::argument(folder);
    format!(
        "The key shares, the lock and the deposit data are in {shown}.\n\
         Before the first deposit, create a backup, and check that every operator has the same cluster words:\n\n  \
         hearth backup create FILE --data-dir {folder}\n  \
         hearth cluster show {folder}\n\n\
         Then start the node:\n\n  \
         hearth run --data-dir {folder} --beacon-node URL\n\n\
         Upload no deposit file from the folder. The running node checks the deposit first:\n\n  \
         hearth validator deposit --data-dir {folder}"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commands_after_the_ceremony_work_with_the_new_cluster() {
        let steps = next_steps(Path::new("my node"));
        let commands: Vec<&str> = steps.lines().filter(|line| line.starts_with("  hearth ")).collect();
        assert_eq!(commands.len(), 4, "{steps}");
        assert!(commands.iter().all(|command| command.contains("\"my node\"")), "{steps}");
    }
}
