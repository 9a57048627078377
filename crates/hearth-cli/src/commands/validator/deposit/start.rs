//! Checks whether the next deposit can start, and builds the request for it. Both
//! `hearth validator deposit send` and `hearth validator deposit file` use that, and the latter is
//! implemented here.
//!
//! The deposit is for one of this node's clusters, or for validators with SSV operators. Those come
//! from a keyshares file, which the user names or which belongs to their *plan*: an unfinished
//! setup with a committee of professional operators.

use std::path::PathBuf;

use anyhow::{Context, bail, ensure};
use clap::Args;
use hearth_api::client::Client;
use hearth_api::commands::StatusRequest;
use hearth_api::committee::{Committee, CommitteeAction};
use hearth_api::feature::Feature;
use hearth_api::payment::{CheckDepositRequest, DepositVerdict, FileReceiver, PreparedFile};
use hearth_api::stake::{PrepareStakeRequest, StakeKind};

use super::overrides::{ForkOverride, with_override_hint};
use super::payer::PayerArguments;
use super::state::{SHARED, obstacles, other_announcements};
use super::{ask, warn_of_upgrade};
use crate::commands::cluster::committee;
use crate::commands::validator::stake::text::explanation;
use crate::given::path;
use crate::node::NodeArguments;
use crate::node::which::ClusterArguments;
use crate::output;
use crate::output::print_json;
use crate::prompt::ask_to_confirm;
use crate::words::now_ms;

/// Options of all ways to make the next deposit.
#[derive(Args)]
pub(crate) struct NextArguments {
    /// Continue even if another operator has announced this deposit.
    #[arg(long)]
    anyway: bool,
    #[command(flatten)]
    pub(super) fork: ForkOverride,
    /// keyshares.json from a key ceremony with SSV operators. Default: your cluster, or your plan
    /// with professional operators
    #[arg(long, value_name = "FILE", value_parser = path())]
    keyshares: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) payer: PayerArguments,
}

/// Options of `hearth validator deposit file`.
#[derive(Args)]
pub(super) struct StartArguments {
    /// Don't ask any questions. A first deposit then needs --withdrawal-address.
    #[arg(long)]
    yes: bool,
    /// Get the file for an Obol Validator Manager, which makes the deposit itself.
    #[arg(long)]
    manager: bool,
    #[command(flatten)]
    pub(super) next: NextArguments,
}

/// The unfinished plan with professional operators, unless the deposit could be meant for one of
/// the node's own clusters. A cluster that failed to start counts too.
pub(super) async fn planned_committee(
    node: &mut Client,
    which: &ClusterArguments,
) -> anyhow::Result<Option<Committee>> {
    let view = node.status(StatusRequest {}).await?;
    let has_cluster = view.clusters.iter().any(|cluster| cluster.has(Feature::Deposits))
        || !view.left_out.is_empty();
    if has_cluster || which.cluster.is_some() {
        return Ok(None);
    }
    Ok(committee::unfinished(node).await)
}

/// The path of the committee's keyshares file. Fails unless the deposit is the next step in its
/// setup checklist.
fn due_keyshares(committee: Committee) -> anyhow::Result<String> {
    match (committee.due, committee.keyshares) {
        (Some(CommitteeAction::Deposit), Some(file)) => Ok(file),
        _ => bail!(
            "Your plan with professional operators isn't at the deposit step. For the next step: hearth \
             cluster committee"
        ),
    }
}

impl NextArguments {
    pub(super) const fn has_keyshares(&self) -> bool {
        self.keyshares.is_some()
    }

    /// Whether an option is given that only applies if one wallet pays the whole deposit.
    pub(super) const fn has_payer_options(&self) -> bool {
        self.anyway || self.payer.has_address()
    }

    /// Builds the request for the next deposit, or explains why it can't start. `file_for` is who
    /// the deposit file is for, or `None` to get a transaction.
    pub(crate) async fn request(
        &self,
        node: &mut Client,
        which: &ClusterArguments,
        plan: Option<Committee>,
        file_for: Option<FileReceiver>,
    ) -> anyhow::Result<PrepareStakeRequest> {
        warn_of_upgrade(node).await?;

        let keyshares = match &self.keyshares {
            Some(file) => Some(std::path::absolute(file)?.display().to_string()),
            None => plan.map(due_keyshares).transpose()?,
        };
        let cluster =
            if keyshares.is_some() { None } else { Some(self.ready_cluster(node, which).await?) };

        let check = CheckDepositRequest {
            cluster,
            keyshares: keyshares.clone(),
            overrides: self.fork.checks(),
        };
        let next = match node.check_deposit(check).await? {
            DepositVerdict::Pay { next } => next,
            DepositVerdict::Manager { next, .. } if file_for == Some(FileReceiver::Manager) => next,
            DepositVerdict::Manager { reason, .. } => {
                bail!(
                    "{reason} To get the deposit data, run: hearth validator deposit file --manager"
                )
            }
            DepositVerdict::Refuse { reason, overridable: check @ Some(_) } => {
                bail!(with_override_hint(&reason, check))
            }
            DepositVerdict::Lido { reason, .. }
            | DepositVerdict::Refuse { reason, .. }
            | DepositVerdict::Unknown { reason } => {
                bail!("{reason}\nTo see earlier transactions: hearth validator transactions")
            }
        };

        let request =
            PrepareStakeRequest::new(StakeKind::Deposit, &next.validator.to_string(), None);
        Ok(PrepareStakeRequest {
            anyway: self.anyway,
            keyshares,
            file_for,
            overrides: self.fork.checks(),
            ..request
        })
    }

    /// Returns the selected cluster if it's ready for a deposit: its stake isn't shared, its
    /// checklist is complete, and no other operator has announced this deposit (unless `--anyway`
    /// is given).
    async fn ready_cluster(
        &self,
        node: &mut Client,
        which: &ClusterArguments,
    ) -> anyhow::Result<hearth_types::ClusterId> {
        let known = ask(node, which, self.fork.checks()).await?;
        ensure!(known.cluster.shared.is_none(), SHARED);
        let open = obstacles(&known);
        ensure!(open.is_empty(), "not ready for a deposit:\n  {}", open.join("\n  "));

        let announced = other_announcements(&known.cluster, now_ms());
        ensure!(
            announced.is_empty() || self.anyway,
            "{} Call them first. A second deposit goes to the same withdrawal address, and can't be \
             reversed. If you still want to deposit, add --anyway.",
            announced.join(" ")
        );
        Ok(known.cluster.id)
    }
}

/// `hearth validator deposit file`.
pub(super) async fn run(
    StartArguments { yes, manager, next }: &StartArguments,
    node: &mut Client,
    arguments: &NodeArguments,
    which: &ClusterArguments,
    plan: Option<Committee>,
) -> anyhow::Result<()> {
    let receiver = if *manager { FileReceiver::Manager } else { FileReceiver::Launchpad };
    let mut request = next.request(node, which, plan, Some(receiver)).await?;
    // `false`: a file doesn't go through the browser, so the sender can't serve as the proof.
    request.proof = Some(next.payer.proof(false, *yes)?);
    let is_for_cluster = request.keyshares.is_none();

    // The first request only explains the deposit. The second, with `seen`, returns the file.
    let explained = node.prepare_stake(request.clone()).await?;
    output::stderr_line(explanation(&explained));
    ensure!(*yes || ask_to_confirm("Type yes to get the file:", "yes"), "nothing was prepared");

    let prepared =
        node.prepare_stake(PrepareStakeRequest { seen: Some(explained.hash), ..request }).await?;
    let (number, file) =
        prepared.request.zip(prepared.file).context("the node didn't return a file")?;

    if arguments.json {
        print_json(&file.file);
        return Ok(());
    }

    output::line(instructions(&file));
    if is_for_cluster {
        output::line(format!(
            "Once you've sent it, run: {}",
            arguments.command("hearth validator deposit done")
        ));
    }
    output::line(format!(
        "If you decide not to send it, run: {}",
        arguments.command(&format!("hearth validator cancel-transaction {number}"))
    ));
    Ok(())
}

fn instructions(PreparedFile { file, instructions, page }: &PreparedFile) -> String {
    let mut lines = instructions.clone();
    lines.extend(page.iter().map(|page| format!("  Page  {page}")));
    lines.push(format!("  File  {}", file.path));
    lines.push("Only deposit for these validators:".into());
    lines.extend(file.deposits.iter().map(|deposit| format!("  {}", deposit.pubkey)));
    lines.join("\n")
}
