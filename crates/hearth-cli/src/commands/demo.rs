//! `hearth demo`: runs a cluster of real nodes on this computer, against a simulated chain.
//!
//! It has three modes: a live view in a terminal (`live`), one line per slot (`plain`), and control
//! by another program with `--held` (`stdin_control`). At the end, the verdict says whether the
//! cluster completed every duty that it could have.
//!
//! With `--practice`, the user runs the real commands instead, and Hearth plays the other operators
//! (`practice`).

mod live;
mod plain;
mod practice;
mod stdin_control;

use std::io::IsTerminal;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::{SystemTime, UNIX_EPOCH};

use anyhow::Context;
use clap::{Args, ValueEnum};
use hearth_demo::{Absence, Attack, Crash, Demo, DemoVerdict, Options};
use hearth_sim::chain::DutyCounts;
use hearth_types::{BeaconClients, ForkName, Slot, UnixMillis, client_name};

use crate::output;
use crate::signals::stop_requested;

/// How many slots a run without the live view lasts by default.
const UNATTENDED_SLOTS: u64 = 12;

/// Options of `hearth demo`.
#[derive(Args)]
pub(crate) struct Arguments {
    /// Practice the real commands, from invitation to exit.
    ///
    /// The practice run simulates the other operators, the chain and your wallet, and shows each
    /// command to paste into a second terminal. It never touches your real node, and it deletes its
    /// files when it ends.
    #[arg(long, conflicts_with_all = [
        "slots", "json", "operators", "clients", "validators", "dkg", "ssv", "slot_ms", "slots_per_epoch", "kill",
        "chaos", "tell", "flood", "ask", "stolen", "all_duties", "program", "keep", "fork",
        "full_blocks",
    ])]
    practice: bool,
    /// Run for this many slots without the live view, printing one line per slot. Default without a
    /// terminal: 12
    #[arg(long, value_parser = clap::value_parser!(u64).range(1..=1_000_000))]
    slots: Option<u64>,
    /// Print only the result, as JSON.
    ///
    /// The exit code is 0 if no node crashed and no duty was missed. Misses don't count in the first
    /// slot, during SSV's wait, or while you've stopped too many operators.
    #[arg(long)]
    json: bool,
    /// Number of operators.
    #[arg(long, default_value_t = 4, value_parser = clap::value_parser!(u8).range(3..=16))]
    operators: u8,
    /// Each operator's clients, in order. The list repeats if it's too short. This only changes the
    /// names that the simulated beacon nodes report.
    #[arg(
        long,
        value_name = "CONSENSUS/EXECUTION,...",
        value_delimiter = ',',
        default_value = "lighthouse/geth,lighthouse/nethermind,nimbus/besu,teku/erigon",
        value_parser = client_names
    )]
    clients: Vec<BeaconClients>,
    /// Number of validators.
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u16).range(1..=3000))]
    validators: u16,
    /// Create the keys in a key ceremony instead of on one computer.
    #[arg(long)]
    dkg: bool,
    /// Run the cluster on SSV Network's protocol instead of Obol's. Its operators wait two epochs
    /// after starting.
    #[arg(long, conflicts_with_all = ["dkg", "tell", "flood", "ask"])]
    ssv: bool,
    /// The fork that's active from genesis. Default: gloas, or fulu with --program
    ///
    /// With izar, which follows drafts, the chain starts on Heze and forks once there has been time
    /// to split the validators' new keys. --slots, --kill and --stolen then count from the fork.
    /// Without --slots, the live view ends 200 slots after it.
    #[arg(long, value_enum)]
    fork: Option<Fork>,
    /// Slot duration in milliseconds. Mainnet uses 12000.
    #[arg(long, default_value_t = 3000, value_parser = clap::value_parser!(u64).range(500..=60_000))]
    slot_ms: u64,
    /// Slots per epoch. Mainnet uses 32. With 1, every validator attests in every slot.
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u64).range(1..=64))]
    slots_per_epoch: u64,
    /// Kill an operator at a slot, and optionally restart it: 3@10 or 3@10-20. Can be repeated.
    #[arg(long, value_name = "OPERATOR@SLOT[-SLOT]")]
    kill: Vec<Absence>,
    /// Kill and restart operators at random, using this seed.
    #[arg(long, value_name = "SEED")]
    chaos: Option<u64>,
    /// Have the nodes share all their details with each other, and explain missed duties.
    #[arg(long)]
    tell: bool,
    /// Replace an operator with an attacker who has its key and floods the others with junk at 100
    /// Mbit/s.
    #[arg(long, value_name = "OPERATOR", conflicts_with = "chaos")]
    flood: Option<u8>,
    /// Replace an operator with an attacker who has its key and queries the others about a duty
    /// 1,000 times per second.
    #[arg(long, value_name = "OPERATOR", conflicts_with_all = ["chaos", "flood"])]
    ask: Option<u8>,
    /// Start a doppelganger at this slot, which attests with the first validator's full key.
    #[arg(long, value_name = "SLOT")]
    stolen: Option<u64>,
    /// Give the validators all duties: attestations, blocks, aggregation, the sync committee and
    /// payload attestations.
    #[arg(long)]
    all_duties: bool,
    /// Propose a block of mainnet's size in every slot: 35 kB, or 1.3 MB after Izar, with a 2 MB
    /// payload and 21 blobs.
    #[arg(long)]
    full_blocks: bool,
    /// Let another program control the run: print the operators' directory, and run until standard
    /// input closes.
    ///
    /// Send a line with an operator's number to stop or start that operator. With --practice, input
    /// and output are JSON lines.
    #[arg(long, conflicts_with_all = ["slots", "json"])]
    held: bool,
    /// Run a different binary for an operator, such as an older version: 3=/path/to/hearth. Can be
    /// repeated.
    #[arg(long, value_name = "OPERATOR=PROGRAM", hide = true, value_parser = other_program)]
    program: Vec<(u8, PathBuf)>,
    /// Keep the operators' data directories and logs here. Operator 1 uses DIR/node0. Default: a
    /// temporary directory
    #[arg(long, value_name = "DIR")]
    keep: Option<PathBuf>,
}

#[derive(Clone, Copy, ValueEnum)]
enum Fork {
    Fulu,
    Gloas,
    Heze,
    Izar,
}

impl Arguments {
    const fn fork(&self) -> ForkName {
        match self.fork {
            Some(Fork::Fulu) => ForkName::Fulu,
            Some(Fork::Heze) => ForkName::Heze,
            Some(Fork::Izar) => ForkName::Izar,
            // An earlier release may not support Gloas.
            None if !self.program.is_empty() => ForkName::Fulu,
            Some(Fork::Gloas) | None => ForkName::Gloas,
        }
    }
}

/// Returns the operator that `--flood` or `--ask` replaces with an attacker, and the kind of
/// attack.
fn attacker(floods: Option<u8>, asks: Option<u8>) -> Option<(u8, Attack)> {
    let questions = asks.map(|number| (number, Attack::Questions));
    floods.map(|number| (number, Attack::Junk)).or(questions)
}

fn other_program(text: &str) -> Result<(u8, PathBuf), String> {
    let (operator, program) =
        text.split_once('=').ok_or("give an operator and a binary, as in 3=/path/to/hearth")?;
    Ok((operator.parse().map_err(|error| format!("{operator}: {error}"))?, program.into()))
}

fn client_names(text: &str) -> Result<BeaconClients, String> {
    let clients = text
        .split_once('/')
        .map(|(consensus, execution)| (client_name(consensus), client_name(execution)));
    match clients {
        Some((consensus @ Some(_), execution @ Some(_))) => {
            Ok(BeaconClients { consensus, execution })
        }
        _ => Err("give a consensus client and an execution client, as in teku/besu".to_owned()),
    }
}

/// Checks that the options only name operators that exist.
fn check_operator_numbers(arguments: &Arguments) -> anyhow::Result<()> {
    let operators = arguments.operators;
    if let Some(unknown) = arguments.kill.iter().find(|absence| absence.operator() > operators) {
        anyhow::bail!("--kill {}: there are only {operators} operators", unknown.operator());
    }

    for (option, number) in [("--flood", arguments.flood), ("--ask", arguments.ask)] {
        if let Some(number) = number
            && !(1..=operators).contains(&number)
        {
            anyhow::bail!("{option} {number}: the operators are numbered 1 to {operators}");
        }
    }
    Ok(())
}

pub(crate) fn run(arguments: Arguments) -> anyhow::Result<ExitCode> {
    if arguments.practice {
        return practice::run(arguments.held);
    }

    let began = now();
    let held = arguments.held;
    let live =
        std::io::stdout().is_terminal() && !arguments.json && arguments.slots.is_none() && !held;
    check_operator_numbers(&arguments)?;

    let (folder, temporary) = match &arguments.keep {
        Some(folder) => (folder.clone(), None),
        None => {
            let temporary = tempfile::Builder::new().prefix(hearth_home::DEMO_PREFIX).tempdir()?;
            (temporary.path().to_owned(), Some(temporary))
        }
    };
    let options = Options {
        program: std::env::current_exe().context("cannot find the path to the hearth binary")?,
        fork: arguments.fork(),
        other_programs: arguments.program.into_iter().collect(),
        folder,
        is_temporary: temporary.is_some(),
        operators: arguments.operators,
        clients: arguments.clients,
        validators: arguments.validators,
        ceremony: arguments.dkg,
        ssv: arguments.ssv,
        slot_ms: arguments.slot_ms,
        slots_per_epoch: arguments.slots_per_epoch,
        slots: if live || held { None } else { Some(arguments.slots.unwrap_or(UNATTENDED_SLOTS)) },
        absences: arguments.kill,
        chaos: arguments.chaos,
        all_duties: arguments.all_duties,
        full_blocks: arguments.full_blocks,
        // Only nodes that explain their missed duties respond to queries about them.
        tells: arguments.tell || arguments.ask.is_some(),
        attacker: attacker(arguments.flood, arguments.ask),
        stolen_from: arguments.stolen.map(Slot::new),
    };
    if held {
        output::verbatim(options.folder.display().to_string());
    }

    let quiet = arguments.json;
    let progress = |what: &str| {
        if !quiet {
            output::stderr_line(format!("{what} ..."));
        }
    };

    let runtime =
        tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?;
    let work = async {
        let demo = Demo::start(options, began, progress).await?;
        if held {
            stdin_control::run(demo).await
        } else if live {
            live::watch(demo).await
        } else {
            plain::watch(demo, quiet).await
        }
    };

    let verdict = runtime.block_on(async {
        tokio::select! {
            verdict = work => verdict,
            // Dropping the demo stops every node.
            () = stop_requested() => anyhow::bail!("stopped before the run finished"),
        }
    })?;
    runtime.shutdown_timeout(std::time::Duration::from_secs(1));

    // After an unattended run has failed, keep the temporary directory for its logs.
    let keeps_logs = !verdict.passed && !live && !held;
    if let Some(temporary) = temporary
        && keeps_logs
    {
        output::stderr_line(format!(
            "The operators' logs are kept in {}.",
            temporary.keep().display()
        ));
    }

    if held {
        return Ok(ExitCode::SUCCESS);
    }
    if arguments.json {
        output::verbatim(serde_json::to_string_pretty(&verdict)?);
    } else {
        print_verdict(&verdict);
    }
    // The verdict only decides the exit code of an unattended run.
    Ok(if verdict.passed || live { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn print_verdict(verdict: &DemoVerdict) {
    let DemoVerdict {
        duties,
        included,
        included_at_distance_1,
        slashable_pairs,
        decide_ms,
        submit_ms,
        ..
    } = verdict;
    output::line(format!(
        "\n{included} of {duties} attestations were included, {included_at_distance_1} of them in \
         the next block."
    ));
    for (what, DutyCounts { due, done }) in &verdict.served {
        output::line(format!("{done} of {} were completed.", output::counted(*due, what)));
    }
    if let Some(izar) = &verdict.izar {
        output::line(format!("After Izar, which began in slot {}:", izar.first_slot));
        for (what, DutyCounts { due, done }) in &izar.served {
            output::line(format!("  {done} of {}", output::counted(*due, what)));
        }
        if let Some(problem) = &izar.problem {
            output::line(format!("  The splits never became ready. {problem}"));
        }
    }
    for missed in &verdict.missed {
        let excuse = if missed.excused { " (unavoidable)" } else { "" };
        output::line(format!("  slot {}: missed, because {}{excuse}", missed.slot, missed.why));
    }
    for Crash { operator, reason } in &verdict.crashes {
        output::line(format!("Operator {operator} crashed: {reason}"));
    }

    output::line(format!("Slashable pairs: {slashable_pairs}."));
    output::line(format!(
        "Time from the start of a duty: {} ms to decide and {} ms to submit (median), or {} and {} \
         ms (99th percentile).",
        decide_ms.p50, submit_ms.p50, decide_ms.p99, submit_ms.p99
    ));
    if let Some(first) = verdict.first_inclusion_ms {
        output::line(format!(
            "Time from launch to the first included attestation: {:.1} s.",
            first as f64 / 1_000.0
        ));
    }
}

fn now() -> UnixMillis {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    UnixMillis::new(u64::try_from(since.as_millis()).unwrap_or(u64::MAX))
}

#[cfg(test)]
mod tests {
    use clap::{Command, FromArgMatches};

    use super::*;

    #[test]
    fn fork_defaults_to_gloas_unless_an_operator_runs_another_binary() {
        for (line, expected) in [
            ("demo", ForkName::Gloas),
            ("demo --fork heze", ForkName::Heze),
            ("demo --fork izar", ForkName::Izar),
            ("demo --fork fulu", ForkName::Fulu),
            ("demo --program 1=old", ForkName::Fulu),
            ("demo --program 1=old --fork gloas", ForkName::Gloas),
        ] {
            let matches =
                Arguments::augment_args(Command::new("demo")).get_matches_from(line.split(' '));
            assert_eq!(Arguments::from_arg_matches(&matches).unwrap().fork(), expected, "{line}");
        }
    }
}
