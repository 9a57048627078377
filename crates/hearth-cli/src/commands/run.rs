//! `hearth run`: runs the node in this process.
//!
//! This file combines the command line with the settings, handles signals, and starts another
//! version of the binary after an update or a rollback. The node itself is in `hearth_node`.

use std::io::IsTerminal;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;

use anyhow::Context;
use clap::builder::FalseyValueParser;
use clap::{Args, ValueEnum};
use hearth_api::view::Mode;
use hearth_cluster::KeyGuardError;
use hearth_home::folder::{FolderError, cluster_folders};
use hearth_home::{DEMO_PREFIX, Installation};
use hearth_monitor::{NodeEvent, Observer};
use hearth_node::{Control, LeaderMismatchPolicy, RunError, Updates};
use hearth_obol_node::ObolError;
use hearth_settings::Settings;
use hearth_types::typed::items;
use hearth_types::{ClusterId, UnixMillis};
use hearth_update::NextStep;
use tokio_util::sync::CancellationToken;

use crate::commands::internal::signer::signer_program;
use crate::container::Keeper;
use crate::data_folder::{
    data_folder, log_misplaced_node, new_folder, no_cluster, refuse_unrelated, start_command,
};
use crate::given::{FreeText, path, socket};
use crate::installation::{export_state_dir, installation};
use crate::keychain::{place_secret, unlock_when_open};
use crate::logging;
use crate::logging::LogArguments;
use crate::relay_options::RelayArguments;
use crate::run_again::{path_of_this_program, run_again, this_program};
use crate::service::{Start, prepare_start};
use crate::signals::{stop_requested, survive_hangups};
use crate::verify_options::VerifyArguments;
use crate::{container, output, sudo};

/// Options of `hearth run`. They override `settings.toml` in the data directory.
#[derive(Args)]
pub(crate) struct Arguments {
    /// The node's data directory. Default: ./hearth
    ///
    /// The app and the service use another directory, which is ~/.local/share/hearth on Linux. Name
    /// that one for a new node, so that the service can start it at boot. Without
    /// --wait-for-cluster, it's also the default if it contains a node and ./hearth doesn't.
    ///
    /// Each subdirectory of clusters/ holds an additional cluster. Set that cluster's addresses in
    /// its own settings.toml, not with --p2p-tcp-address, --peer or --validator-api-address.
    #[arg(long, value_name = "DIR", value_parser = path())]
    data_dir: Option<PathBuf>,
    /// Beacon nodes in order of preference, such as http://127.0.0.1:5052.
    #[arg(
        long = "beacon-node",
        alias = "beacon-node-endpoints",
        num_args = 1..,
        value_name = "URL"
    )]
    beacon_nodes: Vec<String>,
    /// Fallback beacon nodes to use after those from --beacon-node, as in Charon.
    #[arg(long = "fallback-beacon-node-endpoints", hide = true, num_args = 1.., value_name = "URL")]
    fallback_beacon_nodes: Vec<String>,
    /// Address to listen on for other operators, such as 0.0.0.0:3610.
    #[arg(long, num_args = 1.., value_name = "IP:PORT")]
    p2p_tcp_address: Vec<String>,
    /// Another operator's number and address, such as 2=192.168.1.20:3610.
    #[arg(long = "peer", num_args = 1.., value_name = "NUMBER=ADDRESS")]
    peers: Vec<String>,
    #[command(flatten)]
    relays: RelayArguments,
    /// Address to serve Prometheus metrics on, such as 127.0.0.1:3620. Default: off
    #[arg(long, value_name = "IP:PORT", value_parser = socket)]
    monitoring_address: Option<SocketAddr>,
    /// Address to serve the validator API on, for a validator client on this computer, such as
    /// 127.0.0.1:3600. Default: off
    ///
    /// The validator client then holds the key shares, and the node doesn't load them.
    #[arg(long, value_name = "IP:PORT", value_parser = socket)]
    validator_api_address: Option<SocketAddr>,
    /// API through which Charon operators exchange partial signatures for exits, deposits and fee
    /// recipients, such as https://api.obol.tech/v1. Default: off
    ///
    /// Your node uploads its own partial signatures there, along with the cluster lock.
    #[arg(long, value_name = "URL")]
    obol_api: Option<String>,
    /// Graffiti for the blocks that this node proposes, up to 32 bytes. Default: your beacon node's
    #[arg(long, value_name = "TEXT", allow_hyphen_values = true, value_parser = FreeText)]
    graffiti: Option<String>,
    /// Use blocks from builders (MEV) when they pay more than locally built blocks.
    ///
    /// The builders must be configured in your beacon node. Either all operators should use this
    /// option or none, because a node without it won't support builder blocks from the others.
    #[arg(long, alias = "builder-api")]
    builders: bool,
    /// Attest as soon as the slot's block has arrived, instead of a third of the way through the
    /// slot.
    #[arg(long)]
    early_votes: bool,
    /// Your name as the other operators see it, up to 32 bytes.
    #[arg(long, allow_hyphen_values = true, value_parser = FreeText)]
    nickname: Option<String>,
    /// Time servers to check the clock against, such as pool.ntp.org, or off to use none. Default:
    /// public servers
    #[arg(long, num_args = 1.., value_name = "HOST")]
    time_servers: Vec<String>,
    /// What to do if the leader proposes a source or target that your beacon nodes don't see.
    /// Default: refuse
    #[arg(long, value_name = "WHAT")]
    if_leader_differs: Option<IfLeaderDiffers>,
    /// Start without a cluster or beacon node, and wait until they're set up.
    ///
    /// This creates the data directory if needed. Without --data-dir, that's always ./hearth.
    #[arg(long)]
    wait_for_cluster: bool,
    /// Don't check for new Hearth releases, and never replace this binary.
    #[arg(long, env = "HEARTH_NO_UPDATES", value_parser = FalseyValueParser::new())]
    no_updates: bool,
    /// Print each duty event as a line of JSON.
    #[arg(long)]
    events: bool,
    /// Create and honor charon-enr-private-key.lock, which shows that the node key is in use.
    /// Default: true
    #[arg(long, num_args = 0..=1, require_equals = true, default_missing_value = "true", value_name = "BOOL")]
    private_key_file_lock: Option<bool>,
    /// What starts this node: session (the app) or system (a service installed by a package).
    #[arg(long, hide = true, env = "HEARTH_KEPT_RUNNING_BY")]
    kept_running_by: Option<String>,
    /// Mark this start as automatic, so that a node that its owner stopped stays stopped.
    #[arg(long, hide = true, env = "HEARTH_AUTOMATIC_START", value_parser = FalseyValueParser::new())]
    automatic_start: bool,
    /// Keep the key shares in this process, on systems that don't allow a second process.
    #[arg(long, hide = true, env = "HEARTH_SIGNER_IN_NODE", value_parser = FalseyValueParser::new())]
    signer_in_node: bool,
    /// Run as a temporary practice node, which exits when its standard input closes.
    #[arg(long, hide = true, env = "HEARTH_IN_DEMO", value_parser = FalseyValueParser::new())]
    in_demo: bool,
    #[command(flatten)]
    verify: VerifyArguments,
    #[command(flatten)]
    log: LogArguments,
}

/// Values of `--if-leader-differs`.
#[derive(Clone, Copy, ValueEnum)]
enum IfLeaderDiffers {
    /// Reject the proposal until one of your beacon nodes agrees with it.
    Refuse,
    /// Accept the proposal, except for the first attestation after startup or a missed epoch.
    Follow,
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    // This comes before logging starts, because the log file may be in a newly created directory.
    let data_dir = choose_data_dir(arguments)?;
    // This needs the data directory, because a practice node's state directory is derived from it.
    export_state_dir();
    logging::start_for_node(&arguments.log)?;

    if arguments.in_demo {
        let is_of_demo =
            data_dir.iter().any(|name| name.to_string_lossy().starts_with(DEMO_PREFIX));
        anyhow::ensure!(
            is_of_demo,
            "{} isn't part of a practice run. Remove HEARTH_IN_DEMO or --in-demo",
            data_dir.display()
        );
        end_with_input();
    }

    if container::has_keeper(&data_dir) {
        return container::request_start(&data_dir);
    }
    if container::is_detected() {
        return run_in_container(arguments, &data_dir);
    }

    let mode = mode(arguments.kept_running_by.as_deref());
    let Some(start) = prepare_start(&data_dir, mode, arguments.automatic_start)? else {
        // The node has to stay stopped, or the service is running it.
        return Ok(ExitCode::SUCCESS);
    };

    log_misplaced_node(&data_dir);
    with_updates(updates(arguments, &data_dir), |control| {
        run_node(arguments, &data_dir, start, control)
    })
}

/// Runs the node until the container is stopped. While its owner has stopped the node, this waits,
/// so that the container's restart policy has nothing to undo.
fn run_in_container(arguments: &Arguments, data_dir: &Path) -> anyhow::Result<ExitCode> {
    let keeper = Keeper::new(data_dir);
    let mut start = Start { is_automatic: true, is_signed_in: false };
    loop {
        let mut stop_signal = CancellationToken::new();
        let code = with_updates(updates(arguments, data_dir), |control| {
            stop_signal = control.stop.clone();
            run_node(arguments, data_dir, start, control)
        })?;
        if stop_signal.is_cancelled()
            || !keeper.wait_for_start(data_dir, &start_command(data_dir))?
        {
            return Ok(code);
        }
        start.is_automatic = false;
    }
}

fn updates(arguments: &Arguments, data_dir: &Path) -> Option<Updates> {
    this_program(path_of_this_program(), data_dir, arguments.no_updates || arguments.in_demo)
}

fn choose_data_dir(arguments: &Arguments) -> anyhow::Result<PathBuf> {
    let given = arguments.data_dir.as_deref();
    if arguments.wait_for_cluster {
        return create_if_missing(new_folder(given)?);
    }

    let directory = data_folder(given);
    // Even a node that fails to start leaves files behind, so keep it out of a default directory
    // that's used for something else.
    if given.is_none() {
        refuse_unrelated(&directory)?;
    }
    Ok(directory)
}

/// Exits this process when its standard input closes, so that a killed demo leaves no node behind.
fn end_with_input() {
    std::thread::spawn(|| {
        let _ended = std::io::copy(&mut std::io::stdin(), &mut std::io::sink());
        std::process::exit(0);
    });
}

/// Creates the data directory, unless something already exists at its path.
fn create_if_missing(folder: PathBuf) -> anyhow::Result<PathBuf> {
    if folder.symlink_metadata().is_err() {
        Installation::create_private_folder(Some(&folder)).with_context(|| {
            format!(
                "cannot create the data directory {}. Choose another one with --data-dir",
                folder.display()
            )
        })?;
    }
    Ok(folder)
}

/// Runs `node`, and starts the binary again if an update or a rollback has replaced it. `updates`
/// is `None` if this binary can't be updated.
fn with_updates(
    updates: Option<Updates>,
    node: impl FnOnce(Control) -> anyhow::Result<ExitCode>,
) -> anyhow::Result<ExitCode> {
    let Some(updates) = updates else { return node(CancellationToken::new().into()) };
    if updates.start() == NextStep::RunAgain {
        return run_again(&updates);
    }

    let control = Control { updates: Some(updates.clone()), ..Control::default() };
    let outcome = node(control.clone());

    // If a newly installed version fails during its trial, it's rolled back. Errors that aren't its
    // fault don't count.
    let failure = outcome.as_ref().err().filter(|error| !is_of_surroundings(error));
    let failure = failure.map(|error| format!("{error:#}"));
    let next = updates.end(failure.as_deref());
    if next == NextStep::RunAgain && !control.stop.is_cancelled() {
        run_again(&updates)
    } else {
        outcome
    }
}

/// Whether the node was stopped by its environment: another process, the disk or the beacon nodes.
/// An older version would have stopped as well.
fn is_of_surroundings(error: &anyhow::Error) -> bool {
    let Some(error) = error.downcast_ref::<RunError>() else { return false };
    matches!(
        error,
        RunError::Folder(FolderError::InUse(_))
            | RunError::Obol(
                ObolError::KeyInUse(KeyGuardError::InUse { .. })
                    | ObolError::CopyRuns(_)
                    | ObolError::Unreadable(_)
            )
            | RunError::Beacon(_)
            | RunError::Unreadable(_)
    )
}

fn run_node(
    arguments: &Arguments,
    data_dir: &Path,
    start: Start,
    control: Control,
) -> anyhow::Result<ExitCode> {
    let control = Control {
        signer: Some(signer_program()),
        signer_in_node: arguments.signer_in_node,
        is_automatic: start.is_automatic,
        log_failure: logging::file_failure(),
        ..control
    };
    let settings = settings(arguments, data_dir)?;

    let services = settings.beacon_nodes.iter().chain(&settings.execution_client);
    if services.filter(|address| has_secret(address)).any(is_in_process_list) {
        tracing::warn!(
            remedy = "save the address with hearth config set instead",
            "command line shows a secret to other users"
        );
    }
    if let Some(warning) = sudo::ownership_warning(data_dir) {
        tracing::warn!(%warning, "running as root in a user's folder");
    }

    // The installation holds the secret that unlocks the key shares on this computer, in a file or
    // in the system keychain.
    let installation = installation().migrate_folder();
    installation.check_outside(data_dir)?;
    // Without a data directory, the node will refuse to run, and shouldn't leave anything behind.
    if data_dir.is_dir() && !settings.is_practice() {
        place_secret(&installation, data_dir, start.is_signed_in);
    }
    unlock_when_open(installation.clone());

    let runtime =
        tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?;
    let observer: Arc<dyn Observer> = if arguments.events {
        event_printer()
    } else {
        Arc::new(|_: UnixMillis, _: ClusterId, _: &NodeEvent| {})
    };

    let outcome = runtime.block_on(async {
        survive_hangups();
        let stop = control.stop.clone();
        let node = hearth_node::run(data_dir, settings, installation, observer, control);
        tokio::pin!(node);
        // The first stop signal lets the current duty finish, and a second one exits immediately.
        tokio::select! {
            outcome = &mut node => return outcome,
            () = stop_requested() => {}
        }

        tracing::info!("stopping after this duty, repeat to force");
        stop.cancel();
        tokio::select! {
            outcome = &mut node => outcome,
            // The signing history is already on disk. Only the duty is lost.
            () = stop_requested() => std::process::exit(1),
        }
    });

    runtime.shutdown_timeout(std::time::Duration::from_secs(1));
    outcome.map_err(|error| add_next_step(error, data_dir))?;
    Ok(ExitCode::SUCCESS)
}

/// Adds the next step to an error, if the cause is that the data directory has no cluster.
fn add_next_step(error: RunError, data_dir: &Path) -> anyhow::Error {
    let has_none = match &error {
        RunError::Folder(FolderError::Missing(missing)) => missing == data_dir,
        RunError::Obol(ObolError::Seat(_)) => {
            cluster_folders(data_dir).is_ok_and(|clusters| clusters.is_empty())
        }
        _ => false,
    };
    let error = anyhow::Error::from(error);
    if !has_none {
        return error;
    }
    error.context(no_cluster(data_dir))
}

/// Whether a URL has a login or a path, which is where providers put their tokens.
fn has_secret(address: &str) -> bool {
    address
        .split_once("://")
        .is_some_and(|(_, rest)| rest.trim_end_matches('/').contains(['@', '/']))
}

/// Whether this text is part of the command line, which other users can see in the process list.
fn is_in_process_list(text: &String) -> bool {
    std::env::args_os().any(|argument| argument.to_string_lossy().contains(text))
}

/// Loads the settings from the data directory, and applies the command-line options on top.
fn settings(arguments: &Arguments, data_dir: &Path) -> anyhow::Result<Settings> {
    let mut settings = Settings::load(data_dir)?;
    if !arguments.beacon_nodes.is_empty() {
        settings.beacon_nodes = items(&arguments.beacon_nodes);
    }
    settings.beacon_nodes.extend(items(&arguments.fallback_beacon_nodes));
    if !arguments.p2p_tcp_address.is_empty() {
        settings.listen = items(&arguments.p2p_tcp_address);
    }
    for peer in items(&arguments.peers) {
        settings.add_peer(&peer)?;
    }
    arguments.relays.apply(&mut settings.relays);

    let verify = arguments.verify.for_own(data_dir)?;
    settings.testnet = verify.testnet;
    settings.execution_client = verify.execution_client;
    settings.no_verify |= verify.no_verify;
    settings.private_key_file_lock =
        arguments.private_key_file_lock.unwrap_or(settings.private_key_file_lock);
    settings.if_leader_differs = match arguments.if_leader_differs {
        Some(IfLeaderDiffers::Refuse) => LeaderMismatchPolicy::Refuse,
        Some(IfLeaderDiffers::Follow) => LeaderMismatchPolicy::Follow,
        None => settings.if_leader_differs,
    };

    settings.metrics = arguments.monitoring_address.or(settings.metrics);
    settings.validator_api = arguments.validator_api_address.or(settings.validator_api);
    if arguments.obol_api.is_some() {
        settings.obol_api.clone_from(&arguments.obol_api);
    }
    settings.wait_for_cluster = arguments.wait_for_cluster;
    settings.in_demo = arguments.in_demo;
    settings.mode = mode(arguments.kept_running_by.as_deref());

    match items(&arguments.time_servers).as_slice() {
        [] => {}
        [off] if off == "off" => settings.time_servers.clear(),
        named => settings.time_servers = named.to_vec(),
    }
    settings.builders |= arguments.builders;
    settings.early_votes |= arguments.early_votes;
    if let Some(graffiti) = &arguments.graffiti {
        settings.graffiti.clone_from(graffiti);
    }
    if let Some(nickname) = &arguments.nickname {
        settings.nickname.clone_from(nickname);
    }

    settings.set_by_options = set_by_options(arguments, data_dir);
    Ok(settings)
}

/// Lists the settings that an option overrides, so that `hearth config` can report that even if the
/// file has the same value.
fn set_by_options(arguments: &Arguments, data_dir: &Path) -> Vec<&'static str> {
    let mut relays = Vec::new();
    arguments.relays.apply(&mut relays);
    let verify = arguments.verify.for_foreign(data_dir);

    let options = [
        ("beacon-nodes", !arguments.beacon_nodes.is_empty()),
        ("listen", !arguments.p2p_tcp_address.is_empty()),
        ("relays", !relays.is_empty()),
        ("execution-client", verify.execution_client.is_some()),
        ("no-verify", verify.no_verify),
        ("metrics", arguments.monitoring_address.is_some()),
        ("validator-api", arguments.validator_api_address.is_some()),
        ("obol-api", arguments.obol_api.is_some()),
        ("graffiti", arguments.graffiti.is_some()),
        ("builders", arguments.builders),
        ("early-votes", arguments.early_votes),
        ("nickname", arguments.nickname.is_some()),
        ("time-servers", !arguments.time_servers.is_empty()),
        ("if-leader-differs", arguments.if_leader_differs.is_some()),
        ("private-key-file-lock", arguments.private_key_file_lock.is_some()),
    ];
    options.into_iter().filter(|(_, is_given)| *is_given).map(|(key, _)| key).collect()
}

/// Works out what keeps this node running, from `--kept-running-by` or the presence of a terminal.
fn mode(kept_running_by: Option<&str>) -> Mode {
    match kept_running_by {
        Some("system") => Mode::AlwaysOn,
        Some("session") => Mode::WhileSignedIn,
        // A container may have a terminal too, and its restart policy isn't visible from inside.
        _ if container::is_detected() => Mode::Unknown,
        _ if std::io::stderr().is_terminal() => Mode::Foreground,
        _ => Mode::Unknown,
    }
}

/// Returns an observer that prints each of the node's events as a line of JSON.
fn event_printer() -> Arc<dyn Observer> {
    output::never_wait();
    Arc::new(move |at: UnixMillis, cluster: ClusterId, event: &NodeEvent| {
        let Ok(mut line) = serde_json::to_value(event) else { return };
        if let Some(fields) = line.as_object_mut() {
            fields.insert("at_ms".into(), at.get().into());
            fields.insert("cluster".into(), cluster.to_string().into());
        }
        output::verbatim(line.to_string());
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn new_version_is_not_blamed_for_another_process() {
        for (error, expected) in [
            (RunError::Folder(FolderError::InUse("home".into())), true),
            (RunError::Folder(FolderError::Missing("home".into())), false),
            (RunError::Graffiti, false),
        ] {
            let name = error.to_string();
            assert_eq!(is_of_surroundings(&error.into()), expected, "{name}");
        }
        assert!(!is_of_surroundings(&anyhow::anyhow!("no such table")));
    }

    #[test]
    fn node_runs_without_updates_if_the_program_does_not_know_its_path() {
        let unknown = Err(anyhow::anyhow!("no /proc"));
        let updates = this_program(unknown, Path::new("hearth"), false);
        let ran = with_updates(updates, |control| {
            assert!(control.updates.is_none());
            Ok(ExitCode::SUCCESS)
        });
        assert!(ran.is_ok(), "{ran:?}");
    }

    #[test]
    fn address_with_a_login_or_a_token_is_a_secret() {
        for (address, secret) in [
            ("http://127.0.0.1:5052", false),
            ("http://127.0.0.1:5052/", false),
            ("https://maya:hunter2@beacon.example", true),
            ("https://beacon.example/hunter2", true),
        ] {
            assert_eq!(has_secret(address), secret, "{address}");
        }
    }
}
