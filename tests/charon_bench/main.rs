//! Compares Hearth with Charon: four nodes of each program in turn, with the same cluster, the same simulated chain, the
//! same validator clients and the same command line. `cargo xtask bench --charon PROGRAM` builds and runs it.
//!
//! Arguments: the numbers of validators, and `duties` or `ceremonies` for only one part.

#![allow(clippy::print_stdout, clippy::print_stderr, reason = "this program prints its results")]

mod ceremony;
mod duties;

use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;

use duties::{Cluster, Figures};
use hearth_tests::{LogsOfFailure, Running, hearth};

/// Operators of each cluster.
const OPERATORS: usize = 4;

/// Program that the operators run.
#[derive(Clone)]
struct Program {
    name: &'static str,
    path: PathBuf,
    /// Its further options.
    more: &'static [&'static str],
}

/// Figure of both programs. `None`: not measured.
struct Row {
    name: &'static str,
    charon: Option<f64>,
    hearth: Option<f64>,
}

// Signing must not delay the clocks of the other validator clients.
#[tokio::main(flavor = "multi_thread", worker_threads = 8)]
async fn main() -> ExitCode {
    let Some(charon) = std::env::var_os("HEARTH_CHARON").map(PathBuf::from) else {
        eprintln!("HEARTH_CHARON is not set to a Charon program");
        return ExitCode::FAILURE;
    };
    let programs = [
        Program { name: "Charon", path: charon, more: &[] },
        // Charon asks no time servers, and does not look for releases.
        Program { name: "Hearth", path: hearth(), more: &["--time-servers=off", "--no-updates"] },
    ];
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let sizes: Vec<usize> = arguments.iter().filter_map(|argument| argument.parse().ok()).collect();
    let has_all = sizes.len() == arguments.len();
    let includes = |part: &str| has_all || arguments.iter().any(|argument| argument == part);

    println!("| four nodes on one computer | Charon | Hearth | Hearth / Charon |");
    println!("| --- | ---: | ---: | ---: |");
    let mut has_failed = false;
    // Prints each figure as soon as it is known, because a later cluster may fail.
    for validators in sizes {
        if includes("duties") {
            eprintln!("validators: {validators}, creating the cluster");
            let cluster = Arc::new(Cluster::create(validators));
            let measure = |program| duties::measure(program, Arc::clone(&cluster));
            let [charon, hearth] = in_turn(&programs, measure).await;
            has_failed |= charon.is_none() || hearth.is_none();
            for (name, figure) in duties::COLUMNS {
                let of = |figures: Option<&Figures>| figures.and_then(figure);
                let row = Row { name, charon: of(charon.as_ref()), hearth: of(hearth.as_ref()) };
                row.print(validators);
            }
        }
        if includes("ceremonies") {
            let measure = |program| ceremony::measure(program, validators);
            let [charon, hearth] = in_turn(&programs, measure).await;
            has_failed |= charon.is_none() || hearth.is_none();
            Row { name: ceremony::NAME, charon, hearth }.print(validators);
        }
    }
    if has_failed { ExitCode::FAILURE } else { ExitCode::SUCCESS }
}

/// Measures one program after the other. `None`: the measurement failed.
async fn in_turn<T, F>(programs: &[Program; 2], measure: impl Fn(Program) -> F) -> [Option<T>; 2]
where
    T: Send + 'static,
    F: Future<Output = T> + Send + 'static,
{
    let mut results = [None, None];
    for (program, result) in programs.iter().zip(&mut results) {
        // A failure ends this task, with all of its processes, and the next one still runs.
        *result = tokio::spawn(measure(program.clone())).await.ok();
    }
    results
}

impl Program {
    /// Prints progress for the person who waits.
    fn report(&self, validators: usize, progress: &str) {
        eprintln!("validators: {validators}, {}: {progress}", self.name);
    }

    /// Keeps the logs in `folder` if the measurement fails.
    fn logs(&self, part: &str, validators: usize, folder: PathBuf) -> LogsOfFailure {
        LogsOfFailure { folder, name: format!("charon-bench/{part}-{validators}-{}", self.name.to_lowercase()) }
    }
}

impl Row {
    fn print(&self, validators: usize) {
        let Self { name, charon, hearth } = *self;
        let ratio = charon.zip(hearth).map(|(charon, hearth)| hearth / charon).filter(|it| it.is_finite());
        let ratio = ratio.map_or_else(|| "–".to_owned(), |ratio| format!("{ratio:.2}"));
        println!("| validators: {validators}, {name} | {} | {} | {ratio} |", shown(charon), shown(hearth));
    }
}

fn shown(figure: Option<f64>) -> String {
    match figure {
        None => "–".to_owned(),
        Some(figure) if figure.fract() == 0.0 => format!("{figure}"),
        Some(figure) => format!("{figure:.1}"),
    }
}

/// Last lines of a node's log. Some of Charon's lines list all validators.
fn end_of_log(node: &Running) -> String {
    let log = node.log();
    let first = log.lines().count().saturating_sub(5);
    log.lines().skip(first).map(|line| format!("\n  {}", line.chars().take(300).collect::<String>())).collect()
}
