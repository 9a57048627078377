//! Rehearsal for a person at a terminal. Steps that need its wallet or its sealed files are typed here.

use std::path::Path;

use hearth_api::commands::{
    CheckDepositRequest, ClusterRequest, CommitteeRequest, DepositVerdict, PrepareStakeRequest,
    ReportStakeRequest, RestoreBackupRequest,
};
use hearth_api::error::UiError;
use hearth_api::rehearsal::{PracticeOperator, PracticeOperatorState, RehearsalCommand, RehearsalState};
use hearth_api::shared_stake::{SharedAction, SharedIntent, SharedStakeRequest, SharedStep};
use hearth_api::stake::StakeKind;
use hearth_api::wallet::WalletResult;
use hearth_demo::rehearsal::{PASSPHRASE, Rehearsal, back_up, back_up_committee, unfinished_committee};
use hearth_types::Gwei;

use crate::output;

const COMMANDS: &str = "Type here:
  invite               send the open invitations to practice operators
  backup               back up your node and test the backup, in place of hearth backup
  send                 send the transaction that is due, in place of hearth cluster committee send
  deposit              pay the next deposit with the practice wallet
  add, withdraw        add 1 ETH to the first validator, or withdraw 1 ETH
  next                 take the next step of a shared stake with the practice wallet
  stop N, start N      cut the power of practice operator N, or start it again
  lose N               lose that operator permanently
  lose computer        lose your own computer, and get an empty one
  restore              restore your last backup
Ctrl-C ends the rehearsal and deletes it.";

const ONE_ETH: Gwei = Gwei::new(1_000_000_000);

#[derive(Default)]
pub(super) struct Terminal {
    /// Path of the last backup.
    backup: Option<String>,
}

impl Terminal {
    pub(super) async fn answer(&mut self, rehearsal: &mut Rehearsal, line: &str) {
        match self.execute(rehearsal, line).await {
            Ok(()) => output::line("Done."),
            Err(UiError { message, remedy, details, .. }) => {
                output::line(format!("{message} {remedy}"));
                details.into_iter().for_each(output::line);
            }
        }
    }

    async fn execute(&mut self, rehearsal: &mut Rehearsal, line: &str) -> Result<(), UiError> {
        let id = |text: &str| text.parse().map_err(|_| UiError::value_refused(COMMANDS));
        let command = match line.split_whitespace().collect::<Vec<_>>().as_slice() {
            ["invite"] => RehearsalCommand::Invite,
            ["stop", operator] => RehearsalCommand::Stop { operator: id(operator)? },
            ["start", operator] => RehearsalCommand::Start { operator: id(operator)? },
            ["lose", "computer"] => RehearsalCommand::LoseComputer,
            ["lose", operator] => RehearsalCommand::Lose { operator: id(operator)? },
            ["backup"] => return self.back_up(rehearsal).await,
            ["restore"] => return self.restore(rehearsal).await,
            ["send"] => return send(rehearsal).await,
            ["deposit"] => return deposit(rehearsal).await,
            ["next"] => return take_shared_step(rehearsal).await,
            ["add"] => return change_stake(rehearsal, StakeKind::Add).await,
            ["withdraw"] => return change_stake(rehearsal, StakeKind::Withdraw).await,
            _ => return Err(UiError::value_refused(COMMANDS)),
        };
        rehearsal.execute(command).await.map(drop)
    }

    async fn back_up(&mut self, rehearsal: &mut Rehearsal) -> Result<(), UiError> {
        let files = rehearsal.state().await.files;
        let mut node = rehearsal.own_node().await?;
        if let Some(committee) = unfinished_committee(&mut node).await? {
            return back_up_committee(&mut node, &committee, Path::new(&files)).await;
        }
        self.backup = Some(back_up(&mut node, None, Path::new(&files)).await?);
        Ok(())
    }

    async fn restore(&self, rehearsal: &mut Rehearsal) -> Result<(), UiError> {
        let path = self.backup.clone().ok_or_else(|| UiError::value_refused("You have made no backup."))?;
        let request = RestoreBackupRequest { path, passphrase: PASSPHRASE.into(), confirmed: true };
        rehearsal.own_node().await?.bring_back(request).await.map(drop)
    }
}

async fn send(rehearsal: &mut Rehearsal) -> Result<(), UiError> {
    let reply = rehearsal.own_node().await?.committee(CommitteeRequest::Prepare { days: None }).await?;
    let prepared = reply.prepared.ok_or_else(|| UiError::value_refused("Try again."))?;
    prepared.effects.iter().chain(&prepared.warnings).for_each(output::line);
    rehearsal.execute(RehearsalCommand::Pay { transaction: prepared.transaction }).await.map(drop)
}

async fn deposit(rehearsal: &mut Rehearsal) -> Result<(), UiError> {
    let mut node = rehearsal.own_node().await?;
    let keyshares = unfinished_committee(&mut node).await?.and_then(|committee| committee.keyshares);
    match node
        .check_deposit(CheckDepositRequest {
            cluster: None,
            keyshares: keyshares.clone(),
            overrides: Vec::new(),
        })
        .await?
    {
        DepositVerdict::Pay { next } => {
            let request = PrepareStakeRequest::new(StakeKind::Deposit, &next.validator.to_string(), None);
            pay(rehearsal, PrepareStakeRequest { keyshares, ..request }).await
        }
        DepositVerdict::Manager { reason, .. }
        | DepositVerdict::Lido { reason, .. }
        | DepositVerdict::Refuse { reason, .. }
        | DepositVerdict::Unknown { reason } => Err(UiError::value_refused(reason)),
    }
}

async fn take_shared_step(rehearsal: &mut Rehearsal) -> Result<(), UiError> {
    let stake = rehearsal.own_node().await?.shared_stake(SharedStakeRequest::default()).await?;
    output::line(&stake.summary);
    let action = match (stake.proposals.iter().find(|proposal| proposal.refusal.is_none()), stake.step) {
        (Some(proposal), _) => SharedAction::Execute { hash: proposal.hash },
        (None, SharedStep::Trial) => SharedAction::Trial { wallet: None },
        (None, SharedStep::Create) => SharedAction::Create { reserve: None },
        (None, SharedStep::Pay) => SharedAction::Pay,
        (None, SharedStep::Deposit) => SharedAction::Propose { proposal: SharedIntent::Deposit },
        (None, SharedStep::Staking | SharedStep::Exited) => {
            SharedAction::Propose { proposal: SharedIntent::Payout { reserved: Vec::new() } }
        }
    };
    rehearsal.perform(action).await
}

async fn change_stake(rehearsal: &mut Rehearsal, kind: StakeKind) -> Result<(), UiError> {
    let validators = rehearsal.own_node().await?.cluster(ClusterRequest::default()).await?.validators;
    let first = validators.first().map(|validator| validator.pubkey.to_string()).unwrap_or_default();
    pay(rehearsal, PrepareStakeRequest::new(kind, &first, Some(ONE_ETH))).await
}

/// Prepares a transaction on the owner's node, and sends it with the practice wallet.
async fn pay(rehearsal: &mut Rehearsal, request: PrepareStakeRequest) -> Result<(), UiError> {
    let mut node = rehearsal.own_node().await?;
    let explained = node.prepare_stake(request.clone()).await?;
    output::line(&explained.title);
    explained.effects.iter().for_each(output::line);

    let prepared = node.prepare_stake(PrepareStakeRequest { seen: Some(explained.hash), ..request }).await?;
    let transaction = prepared.transaction.ok_or_else(|| UiError::value_refused("Try again."))?;
    let paid = rehearsal.execute(RehearsalCommand::Pay { transaction }).await;
    if let Some(request) = prepared.request {
        let result = paid.as_ref().map_or(WalletResult::NotSent, |paid| WalletResult::Sent { hash: paid.hash });
        node.report_stake(ReportStakeRequest { request, result }).await?;
    }
    paid.map(drop)
}

/// Prints the changes of the state, and the instructions at the start.
pub(super) fn show(before: Option<&RehearsalState>, state: &RehearsalState) {
    if before.is_none() {
        let wallet = &state.wallet;
        let members: String =
            state.wallets.iter().take(4).map(|it| format!(" --member {}=8", it.address)).collect();
        let node = format!("--data-dir {}", output::argument(Path::new(&state.folder)));
        output::line(format!(
            "This is a rehearsal on a simulated chain. No real ETH is involved.

Type in another terminal:
  hearth cluster create family --network practice --name Sam --compounding --withdrawal-address {wallet} {node}
  hearth status {node}
Or, with professionals. For the operator key and for the proofs, type backup here:
  hearth cluster plan me friend professional professional --network practice --name Sam --withdrawal-address {wallet} {node}
Or, with a shared stake:
  hearth cluster create family --network practice --name Sam{members} --wallet {wallet} {node}
Other commands, such as keys replace and exit, need the same --data-dir. Without it, they reach your real node.

{COMMANDS}\n"
        ));
    }
    if state.open_invitations > 0 && before.is_none_or(|before| before.open_invitations == 0) {
        output::line("Your node has open invitations. Type: invite");
    }
    for operator in &state.operators {
        if before.is_none_or(|before| !before.operators.contains(operator)) {
            output::line(format!("{} ({}) {}", operator.name, operator.id, condition(operator)));
        }
    }
}

fn condition(operator: &PracticeOperator) -> String {
    match (operator.state, &operator.problem) {
        (PracticeOperatorState::Lost, _) => "is lost.".to_owned(),
        (PracticeOperatorState::Stopped, _) => "is stopped.".to_owned(),
        (PracticeOperatorState::Running, Some(problem)) => format!("has a problem: {problem}"),
        (PracticeOperatorState::Running, None) if operator.words.is_empty() => "is online.".to_owned(),
        (PracticeOperatorState::Running, None) => format!("sees: {}", operator.words.join(" ")),
    }
}
