//! `hearth clients`: installs and manages the Ethereum execution and consensus clients.
//!
//! Most subcommands send a `ClientsOrder` to the running node, which does the work. An order is
//! sent twice: first as a dry run that returns its effects, and then with the user's confirmation.
//! For an installation, the user confirms an offer, which is the pair of clients that the node
//! suggests.

mod ending;
mod text;

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use anyhow::Context;
use clap::{Args, Subcommand, ValueEnum};
use hearth_api::alerts::Severity;
use hearth_api::client::Client;
use hearth_api::clients::{
    ChangeClientsRequest, ClientLayer, ClientsOffer, ClientsOptions, ClientsOrder, ClientsStage,
    ClientsTopic, ClientsView,
};
use hearth_api::commands::StatusRequest;
use hearth_api::error::ErrorCode;
use hearth_clients::{Lifetime, client_log, keep, offer_without_node, supervise};
use hearth_cluster::VerifyOptions;
use hearth_home::folder::{LOCK, cluster_folders};

use crate::commands::internal::signer::signer_program;
use crate::data_folder::refuse_unrelated;
use crate::given::path;
use crate::node::{NodeArguments, mention_running_nodes, run_node_command};
use crate::output;
use crate::output::print_json;
use crate::prompt::ask_to_confirm;
pub(crate) use text::progress;

const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// The message for a node that manages no clients.
const NONE: &str = "Hearth isn't managing any Ethereum clients for this node. To see which ones it \
     would install: hearth clients suggest";
const REMOVED: &str = "The clients have been removed.";

/// Options of `hearth clients`.
#[derive(Args)]
pub(crate) struct Arguments {
    #[command(subcommand)]
    command: Option<Command>,
    #[command(flatten)]
    node: NodeArguments,
}

#[derive(Subcommand)]
enum Command {
    /// Suggest a pair of clients for this computer and your cluster, and show their requirements.
    ///
    /// This also works without a running node.
    Suggest(Options),
    /// Download and start the suggested clients, and connect your node to them.
    ///
    /// This shows their progress until they're synced, which takes hours. Your node does the work,
    /// so it's safe to interrupt the command.
    Install {
        #[command(flatten)]
        options: Options,
        /// Install despite low memory, a spinning disk, or a cluster on a different network.
        #[arg(long)]
        anyway: bool,
        /// Return as soon as the installation has started.
        #[arg(long)]
        no_wait: bool,
        #[command(flatten)]
        consent: Consent,
    },
    /// Start stopped clients, or retry a failed download or test start.
    Start,
    /// Stop the clients until you start them again. This also works without a running node.
    ///
    /// The command waits for them to save their data, which can take up to five minutes each.
    Stop(Consent),
    /// Show the clients' latest log lines.
    Logs {
        /// Show only this client's log.
        layer: Option<Layer>,
        /// Number of lines to show per client.
        #[arg(long = "limit", short = 'n', default_value_t = 40, value_name = "NUMBER")]
        lines: u16,
    },
    /// Check for new versions, and approve them. Your node installs them as a rolling update with
    /// the other operators.
    Update {
        /// Install them immediately, even if a version has failed before.
        #[arg(long)]
        now: bool,
        #[command(flatten)]
        consent: Consent,
    },
    /// Switch to a different client, a different version, or your own download.
    ///
    /// A different execution client has to sync from scratch, which takes hours.
    Switch {
        /// The new client, such as nimbus, or nimbus@26.9.0 for a specific version.
        #[arg(required_unless_present = "programs")]
        client: Option<String>,
        /// Path to your own download of the client. If it needs Java, repeat this option with your
        /// Java download.
        #[arg(long = "program", value_name = "PATH", value_parser = path())]
        programs: Vec<PathBuf>,
        /// Also delete the client's data, which an older version may not be able to read.
        #[arg(long)]
        resync: bool,
        #[command(flatten)]
        consent: Consent,
    },
    /// Add or remove a client's command-line options.
    ///
    /// For example, to use MEV-Boost with Prysm: hearth clients options consensus --add
    /// --http-mev-relay=ADDRESS
    #[command(group = clap::ArgGroup::new("change").required(true).multiple(true))]
    Options {
        /// The client to configure. If a replacement is pending, the options apply to the
        /// replacement.
        layer: Layer,
        /// Option to add, written as --name or --name=value. It replaces any option with the same
        /// name.
        #[arg(long, value_name = "OPTION", allow_hyphen_values = true, group = "change")]
        add: Vec<String>,
        /// Option to remove, written as --name.
        #[arg(long, value_name = "OPTION", allow_hyphen_values = true, group = "change")]
        drop: Vec<String>,
        /// Undo all your earlier changes.
        #[arg(long, group = "change")]
        reset: bool,
        #[command(flatten)]
        consent: Consent,
    },
    /// Start a new client binary even though its help doesn't list all the options it will be
    /// given.
    Proceed {
        /// The client.
        layer: Layer,
        #[command(flatten)]
        consent: Consent,
    },
    /// Cancel a pending update or switch, and keep the current client.
    Cancel {
        /// The client.
        layer: Layer,
    },
    /// Delete a client's data, and sync from scratch. Use this to repair a corrupted database.
    Resync {
        /// The client.
        layer: Layer,
        #[command(flatten)]
        consent: Consent,
    },
    /// Stop the clients, and delete their binaries and data. Your key shares aren't affected.
    ///
    /// This also works without a running node.
    Remove(Consent),
    /// Keep the clients running until SIGTERM. For service managers.
    ///
    /// Your node normally starts this automatically. If the node runs as a service, run this as a
    /// second service, so that the clients keep running when the node restarts.
    Run {
        /// Exit when no client needs to run. Used by hearth run.
        #[arg(long, hide = true)]
        while_needed: bool,
    },
    /// Run a single client. Used by hearth clients run.
    #[command(hide = true)]
    Keep,
}

#[derive(Args)]
struct Options {
    /// Network, such as hoodi or mainnet. Default: your cluster's network, or hoodi
    #[arg(long, value_name = "NAME")]
    network: Option<String>,
    /// Directory for the databases, ideally on a fast SSD. Default: the data directory's name
    /// followed by -clients
    #[arg(long, value_name = "DIR", value_parser = path())]
    folder: Option<PathBuf>,
    /// Your preferred clients, such as geth,nimbus, or geth@1.17.5 for a specific version. Hearth
    /// chooses the rest.
    #[arg(long = "client", value_name = "NAME", value_delimiter = ',')]
    clients: Vec<String>,
    /// Your own download of a client or Java, unpacked and under its usual name. Hearth won't
    /// update it.
    #[arg(long = "program", value_name = "PATH", value_parser = path())]
    programs: Vec<PathBuf>,
    /// Your seat number in a planned cluster. Each seat gets different clients. Default: your
    /// current seat, or 1
    #[arg(long, value_name = "NUMBER", value_parser = clap::value_parser!(u8).range(1..))]
    seat: Option<u8>,
    /// Choose an execution client that keeps all event logs, as SSV Network requires. Default: on
    /// if your node uses SSV Network
    #[arg(long)]
    for_ssv: bool,
}

#[derive(Args)]
struct Consent {
    /// Don't ask for confirmation.
    #[arg(long)]
    yes: bool,
}

#[derive(Clone, Copy, ValueEnum)]
enum Layer {
    /// The execution client, such as Geth.
    Execution,
    /// The consensus client, such as Prysm.
    Consensus,
}

impl From<Layer> for ClientLayer {
    fn from(layer: Layer) -> Self {
        match layer {
            Layer::Execution => Self::Execution,
            Layer::Consensus => Self::Consensus,
        }
    }
}

/// Makes a path absolute for the node, which has a different working directory.
fn absolute(path: &Path) -> anyhow::Result<String> {
    let whole = std::path::absolute(path).with_context(|| path.display().to_string())?;
    whole
        .to_str()
        .map(str::to_owned)
        .with_context(|| format!("the path {} isn't valid Unicode", path.display()))
}

fn all_absolute(paths: &[PathBuf]) -> anyhow::Result<Vec<String>> {
    paths.iter().map(|path| absolute(path)).collect()
}

impl Options {
    fn for_node(&self) -> anyhow::Result<ClientsOptions> {
        Ok(ClientsOptions {
            network: self.network.clone(),
            folder: self.folder.as_deref().map(absolute).transpose()?,
            clients: self.clients.clone(),
            programs: all_absolute(&self.programs)?,
            seat: self.seat,
            for_ssv: self.for_ssv.then_some(true),
        })
    }
}

impl Consent {
    /// Prints the effects of an action, and returns whether to go ahead. Only asks if there are
    /// effects and `--yes` wasn't given.
    fn is_given(&self, effects: &[String]) -> bool {
        effects.iter().for_each(output::stderr_line);
        let is_given =
            self.yes || effects.is_empty() || ask_to_confirm("Type yes to continue:", "yes");
        if !is_given {
            output::stderr_line("Nothing was changed.");
        }
        is_given
    }
}

pub(crate) fn run(Arguments { command, node }: &Arguments) -> anyhow::Result<ExitCode> {
    // Subcommands that need more than a single order return early.
    let (order, consent) = match command {
        None => {
            return run_node_command(async {
                show(view(&mut node.connect().await?).await?.as_ref(), node);
                Ok(ExitCode::SUCCESS)
            });
        }
        Some(Command::Keep) => return Ok(keep().map(|()| ExitCode::SUCCESS)?),
        Some(Command::Run { while_needed }) => {
            let folder = node.folder();
            if node.data_dir.is_none() {
                refuse_unrelated(&folder)?;
            }
            let lifetime = if *while_needed { Lifetime::WhileNeeded } else { Lifetime::Service };
            supervise(&folder, &signer_program(), lifetime)
                .with_context(|| format!("cannot use {}", folder.display()))?;
            return Ok(ExitCode::SUCCESS);
        }
        Some(Command::Logs { layer, lines }) => return logs(*layer, *lines, node),
        Some(Command::Suggest(options)) => {
            return run_node_command(suggest(options.for_node()?, node));
        }
        Some(Command::Install { options, anyway, no_wait, consent }) => {
            return run_node_command(install(
                options.for_node()?,
                *anyway,
                !no_wait,
                consent,
                node,
            ));
        }
        Some(Command::Start) => (ClientsOrder::Start, &Consent { yes: true }),
        Some(Command::Stop(consent)) => (ClientsOrder::Stop, consent),
        Some(Command::Update { now, consent }) => (ClientsOrder::Update { now: *now }, consent),
        Some(Command::Switch { client, programs, resync, consent }) => (
            ClientsOrder::Switch {
                client: client.clone(),
                programs: all_absolute(programs)?,
                resync: resync.then_some(true),
            },
            consent,
        ),
        Some(Command::Options { layer, add, drop, reset, consent }) => {
            let layer = (*layer).into();
            (
                ClientsOrder::Options {
                    layer,
                    add: add.clone(),
                    drop: drop.clone(),
                    reset: *reset,
                },
                consent,
            )
        }
        Some(Command::Proceed { layer, consent }) => {
            (ClientsOrder::Proceed { layer: (*layer).into() }, consent)
        }
        Some(Command::Cancel { layer }) => {
            (ClientsOrder::Cancel { layer: (*layer).into() }, &Consent { yes: true })
        }
        Some(Command::Resync { layer, consent }) => {
            (ClientsOrder::Resync { layer: (*layer).into() }, consent)
        }
        Some(Command::Remove(consent)) => (ClientsOrder::Remove, consent),
    };

    run_node_command(change(order, consent, node))
}

/// Asks the node for the state of its clients. Returns `None` if it doesn't manage any.
async fn view(client: &mut Client) -> anyhow::Result<Option<ClientsView>> {
    Ok(client.status(StatusRequest {}).await?.node.clients)
}

fn show(view: Option<&ClientsView>, node: &NodeArguments) {
    if node.json {
        print_json(&view);
    } else {
        output::line(view.map_or_else(|| NONE.to_owned(), text::state));
    }
}

fn logs(layer: Option<Layer>, lines: u16, node: &NodeArguments) -> anyhow::Result<ExitCode> {
    let layers = layer.map_or_else(|| ClientLayer::ALL.to_vec(), |layer| vec![layer.into()]);
    let read =
        |layer: &ClientLayer| Some((*layer, client_log(&node.folder(), *layer, lines.into())?));
    let logs: std::collections::BTreeMap<_, _> =
        layers.iter().map(read).collect::<Option<_>>().context(NONE)?;
    if node.json {
        print_json(&logs);
        return Ok(ExitCode::SUCCESS);
    }

    for (layer, lines) in logs {
        if layers.len() > 1 {
            output::line(format!("== {} ==", text::layer_name(layer)));
        }
        lines.iter().for_each(output::verbatim);
    }
    Ok(ExitCode::SUCCESS)
}

async fn suggest(options: ClientsOptions, node: &NodeArguments) -> anyhow::Result<ExitCode> {
    let offer = match node.connect().await {
        Ok(mut client) => client.suggest_clients(options).await?,
        Err(error) if error.code == ErrorCode::NotRunning => {
            suggest_without_node(options, &node.folder()).await?
        }
        Err(error) => return Err(error.into()),
    };
    if node.json {
        print_json(&offer);
    } else {
        output::line(text::offer(&offer));
        text::objections(&offer).iter().for_each(output::line);
    }
    Ok(ExitCode::SUCCESS)
}

/// Works out an offer while the node is stopped. The only fact that it takes from the node's first
/// cluster is the network.
async fn suggest_without_node(
    mut options: ClientsOptions,
    folder: &Path,
) -> anyhow::Result<ClientsOffer> {
    let clusters = cluster_folders(folder).unwrap_or_default();
    if let Some(cluster) = clusters.first() {
        output::stderr_line(
            "The node isn't running, so this ignores your seat and the other operators' clients.",
        );
        mention_running_nodes(folder);
        let facts = hearth_cluster::show(&cluster.join(LOCK), &VerifyOptions::default());
        options.network = options.network.or_else(|| facts.ok()?.network);
    }
    let folder = std::path::absolute(folder).with_context(|| folder.display().to_string())?;
    Ok(offer_without_node(&folder, options).await?)
}

/// Shows the offer, and installs it once the user agrees. `anyway` overrules the node's doubts, and
/// `waits` follows the installation until it ends.
async fn install(
    options: ClientsOptions,
    anyway: bool,
    waits: bool,
    consent: &Consent,
    node: &NodeArguments,
) -> anyhow::Result<ExitCode> {
    let mut client = node.connect().await?;
    if view(&mut client).await?.is_some() {
        // The node already manages clients, so this is only a dry run that lets it check the order.
        let order = ClientsOrder::Install { options, anyway };
        let request = ChangeClientsRequest { order, confirmed: false, files: None };
        let reply = client.change_clients(request).await?;
        show(reply.clients.as_ref(), node);
        return Ok(ExitCode::SUCCESS);
    }

    let offer = client.suggest_clients(options.clone()).await?;
    // The user can overrule doubts with `--anyway`, but not obstacles.
    let are_doubts_settled = anyway || offer.doubts.is_empty();
    if !offer.obstacles.is_empty() || !are_doubts_settled {
        std::iter::once(text::offer(&offer))
            .chain(text::objections(&offer))
            .for_each(output::stderr_line);
        return Ok(ExitCode::FAILURE);
    }
    if !consent.is_given(&[text::offer(&offer)]) {
        return Ok(ExitCode::FAILURE);
    }

    // Install the pair of clients that the user saw, even if the suggestion has changed since.
    let clients =
        offer.clients.into_iter().map(|client| client.name).chain(options.clients).collect();
    let order = ClientsOrder::Install {
        options: ClientsOptions { clients, network: Some(offer.network), ..options },
        anyway,
    };
    let request = ChangeClientsRequest { order, confirmed: true, files: offer.files };
    let started = client.change_clients(request).await?.clients;
    if !waits {
        show(started.as_ref(), node);
        return Ok(ExitCode::SUCCESS);
    }

    follow_installation(&mut client, node).await
}

/// Prints the progress until the clients are ready or have a problem.
async fn follow_installation(
    client: &mut Client,
    node: &NodeArguments,
) -> anyhow::Result<ExitCode> {
    output::stderr_line(format!(
        "\nYour node keeps going if you press Ctrl-C. To check on it later: {}",
        node.command("hearth clients")
    ));

    let mut printed = String::new();
    let is_over = |view: &ClientsView| {
        let line = text::progress(view);
        if line != printed {
            output::stderr_line(&line);
            printed = line;
        }

        // A directory that other users can access delays nothing, and the offer has already
        // mentioned it.
        let mut problems = view.problems.iter().filter(|it| it.topic != ClientsTopic::Folder);
        view.stage == ClientsStage::Ready || problems.any(|it| it.severity > Severity::Info)
    };
    let last = wait(client, is_over).await?;
    show(last.as_ref(), node);

    let is_ready = last.is_some_and(|view| view.stage == ClientsStage::Ready);
    Ok(if is_ready { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Polls the clients' state until `is_over` accepts it. Returns `None` if the clients have been
/// removed.
async fn wait(
    client: &mut Client,
    mut is_over: impl FnMut(&ClientsView) -> bool,
) -> anyhow::Result<Option<ClientsView>> {
    loop {
        // Sleep first, because the node's state takes a moment to reflect an order.
        tokio::time::sleep(POLL_INTERVAL).await;
        let view = view(client).await?;
        if view.as_ref().is_none_or(&mut is_over) {
            return Ok(view);
        }
    }
}

/// Carries out an order after a dry run and the user's confirmation, and prints the result.
async fn change(
    order: ClientsOrder,
    consent: &Consent,
    node: &NodeArguments,
) -> anyhow::Result<ExitCode> {
    // Stopping and removing the clients also work without a running node.
    let ends = matches!(order, ClientsOrder::Stop | ClientsOrder::Remove);
    let client = if ends { ending::node_if_any(node).await? } else { Some(node.connect().await?) };
    let Some(mut client) = client else { return ending::without_node(&order, consent, node).await };

    // The confirmed request names the files from the dry run, so the node installs no others.
    let request =
        |confirmed, files| ChangeClientsRequest { order: order.clone(), confirmed, files };
    let checked = client.change_clients(request(false, None)).await?;
    if !consent.is_given(&checked.effects) {
        return Ok(ExitCode::FAILURE);
    }

    // An update without effects has only checked for new versions, so there's nothing to apply.
    let has_only_looked =
        matches!(order, ClientsOrder::Update { .. }) && checked.effects.is_empty();
    let view = if has_only_looked {
        checked.clients
    } else {
        client.change_clients(request(true, checked.files)).await?.clients
    };

    let view = if ends { ending::with_node(&mut client, &order, node).await? } else { view };
    match (&order, &view) {
        (ClientsOrder::Remove, None) if !node.json => output::line(REMOVED),
        (ClientsOrder::Update { .. }, Some(view))
            if !node.json
                && has_only_looked
                && view.updates.is_empty()
                && view.problems.is_empty() =>
        {
            output::line("No new versions were found.");
            if view.clients.iter().any(|client| client.version.is_none()) {
                output::line(
                    "Hearth doesn't update clients that you downloaded yourself. To let Hearth \
                     manage one: hearth clients switch NAME",
                );
            }
        }
        _ => show(view.as_ref(), node),
    }

    Ok(if order == ClientsOrder::Remove && view.is_some() {
        ExitCode::FAILURE
    } else {
        ExitCode::SUCCESS
    })
}
