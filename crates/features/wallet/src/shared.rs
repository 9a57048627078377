//! The app's side of a shared stake, in which several members fund a validator through a Safe. The
//! node may be on a compromised server, so the app checks its replies against its own copy of the
//! plan (the members' wallets and contributions).
//!
//! Each action takes two requests. The first reply has the confirmation dialog (the *sheet*) and a
//! hash. Once the member confirms, the app repeats the request with that hash as `seen`, and the
//! second reply has the transaction or message for the wallet (the *payload*).
//!
//! A first reply can also ask the member to check something themselves (`SharedQuestion::Doubt`).
//! The second request sets `confirmations.doubt` to say that they have.
//!
//! ```text
//! copy      the app's copy of the plan, with its chain, its validator and which member this is
//! payments  the payments that this computer has passed to the member's wallet
//! store     the file with the copies that the member has confirmed
//! purpose   works out what a reply asks the member to do, and checks that they requested it
//! payload   checks that a reply's transaction or message does exactly that
//! sheet     rewrites the confirmation dialog in the app's own words
//! ```

mod copy;
mod payload;
mod payments;
mod purpose;
mod sheet;
mod store;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, VecDeque};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

use hearth_api::error::{ErrorCode, UiError};
use hearth_api::shared_stake::{
    ChangeSharedRequest, PrepareSharedReply, PrepareSharedRequest, SharedAction, SharedChange,
    SharedQuestion, SharedStakeView,
};
use hearth_api::stake::PrepareStakeRequest;
use hearth_api::wallet::{SafeMessage, Transaction};
use hearth_shared_stake::{Action, FIRST_DEPOSIT, Proposal, Refusal};
use hearth_text::text;
use hearth_types::typed::checksum_address;
use hearth_types::{ClusterId, Root};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::command::{Ask, Command, parse_reply};
use crate::decode::require;
use crate::error::WalletError;
use copy::PlanCopy;
use purpose::{Purpose, is_proportional_payout};

/// How many of the latest confirmation dialogs are remembered.
const MAX_SHEETS: usize = 50;

/// Where the app gets the plan that it checks a node's replies against.
#[derive(Clone, Debug)]
pub enum PlanSource {
    /// From the node itself, which is trusted because it runs on this computer.
    Node,
    /// From this file of plans that the member has confirmed. Used when the node runs on a server.
    Confirmed(PathBuf),
}

/// The request for the app's copy of a plan.
#[derive(Deserialize)]
pub(crate) struct PlanRequest {
    cluster: ClusterId,
}

/// The request with which the member confirms a plan, by pasting the Safe's address, the validator
/// key and their own wallet address.
#[derive(Deserialize)]
pub(crate) struct PlanConfirmation {
    cluster: ClusterId,
    chain_id: u64,
    safe: String,
    validator: String,
    wallet: String,
}

/// A confirmation dialog that the UI has received, with the payload of its second reply.
#[derive(Debug)]
struct ShownSheet {
    /// The cluster, the requested action, and the hash from the reply.
    key: (ClusterId, SharedAction, Root),
    purpose: Purpose,
    transaction: Option<Transaction>,
    message: Option<SafeMessage>,
}

/// Sits between the UI and a node, and checks every reply about a shared stake.
#[derive(Debug, Default)]
pub(crate) struct SharedReview {
    /// The first plan that a server reported for each cluster. Later ones are ignored, so that the
    /// server can't swap the plan between the member reading it and confirming it.
    first_reported_plans: Mutex<BTreeMap<ClusterId, PlanCopy>>,
    /// The latest confirmation dialogs, newest first.
    sheets: Mutex<VecDeque<ShownSheet>>,
}

impl SharedReview {
    /// Whether the UI has received this transaction from [`Self::prepare`].
    pub(crate) fn has_transaction(&self, transaction: &Transaction) -> bool {
        lock(&self.sheets).iter().any(|shown| shown.transaction.as_ref() == Some(transaction))
    }

    /// Whether the UI has received this message from [`Self::prepare`].
    pub(crate) fn has_message(&self, message: &SafeMessage) -> bool {
        lock(&self.sheets).iter().any(|shown| shown.message.as_ref() == Some(message))
    }

    /// Describes the cluster's plan for the UI, and says whether the member still has to confirm
    /// it. Returns `null` if the cluster has no shared stake.
    pub(crate) async fn plan_summary(
        &self,
        node: &impl Ask,
        source: &PlanSource,
        PlanRequest { cluster }: PlanRequest,
    ) -> Result<Value, UiError> {
        // An error is held back for now, because a confirmed plan can be shown without the node.
        let view = fetch_view(node, cluster).await;
        if let PlanSource::Confirmed(file) = source
            && let Some(copy) = store::read(file).get(&cluster)
        {
            return Ok(copy.summary(true, view.as_ref().ok()));
        }

        let view = view?;
        match source {
            _ if view.plan.is_empty() => Ok(Value::Null),
            PlanSource::Node => Ok(PlanCopy::from_trusted_view(&view)?.summary(true, Some(&view))),
            PlanSource::Confirmed(file) => {
                let reported = PlanCopy::from_untrusted_view(&view)?;
                let offered =
                    lock(&self.first_reported_plans).entry(cluster).or_insert(reported).clone();
                Ok(store::stored_copy_or(file, offered).summary(false, Some(&view)))
            }
        }
    }

    /// Stores the plan that the member was shown, if it matches what they have pasted.
    pub(crate) fn confirm_plan(
        &self,
        file: &Path,
        confirmation: &PlanConfirmation,
    ) -> Result<(), UiError> {
        let PlanConfirmation { cluster, chain_id, safe, validator, wallet } = confirmation;
        store::update(file, *cluster, |stored| {
            let shown = stored.or_else(|| {
                lock(&self.first_reported_plans)
                    .get(cluster)
                    .map(|copy| store::stored_copy_or(file, copy.clone()))
            });
            match shown {
                Some(copy) if copy.chain_id() == *chain_id => {
                    copy.confirm_with_pasted(safe, validator, wallet)
                }
                _ => Err(unconfirmed_plan_error()),
            }
        })
    }

    /// Forwards a `prepare_shared` request, and checks and rewrites the node's reply.
    pub(crate) async fn prepare(
        &self,
        node: &impl Ask,
        source: &PlanSource,
        command: &Command<'_>,
        prepare_request: &PrepareSharedRequest,
    ) -> Result<Value, UiError> {
        let cluster = named_cluster(prepare_request.cluster)?;
        let copy = match source {
            PlanSource::Node => PlanCopy::from_trusted_view(&fetch_view(node, cluster).await?)?,
            PlanSource::Confirmed(file) => {
                store::read(file).remove(&cluster).ok_or_else(unconfirmed_plan_error)?
            }
        };

        let reply = command.send(node).await?;
        let mut reply =
            PrepareSharedReply::deserialize(reply).map_err(|_| WalletError::UnknownCall)?;

        let purpose = Purpose::from_reply(&copy, prepare_request, &reply)?;
        sheet::rewrite(&mut reply, &copy, &prepare_request.action, &purpose)?;
        payload::rewrite(&mut reply, &copy, prepare_request, &purpose)?;

        // If the app's own records show an earlier payment, ask the member before they pay again.
        if let (Purpose::Pay { .. }, Some(text)) =
            (&purpose, copy.payments.repeat_payment_question())
        {
            reply.asks = Some(SharedQuestion::Doubt { text });
        }

        if let (PlanSource::Confirmed(_), Purpose::Sign(proposal)) = (source, &purpose)
            && let Some(text) = own_question(&copy, &proposal.action)
        {
            require_answer(&mut reply, text, prepare_request)?;
        }

        if let (PlanSource::Confirmed(file), Some(_)) = (source, prepare_request.seen) {
            persist_payment_or_deposit(file, cluster, prepare_request, &purpose)?;
        }
        self.check_and_record_reply(cluster, prepare_request, purpose, &reply)?;
        Ok(json!(reply))
    }

    /// Adds a reply to `sheets`. A second reply must have the same hash and purpose as the first,
    /// so that the wallet gets exactly what the member has read.
    fn check_and_record_reply(
        &self,
        cluster: ClusterId,
        prepare_request: &PrepareSharedRequest,
        purpose: Purpose,
        reply: &PrepareSharedReply,
    ) -> Result<(), WalletError> {
        let key = (cluster, prepare_request.action.clone(), reply.hash);
        let mut sheets = lock(&self.sheets);
        let is_consistent = match sheets.iter().find(|shown| shown.key == key) {
            Some(first) => {
                first.purpose == purpose
                    && prepare_request.seen.is_none_or(|seen| seen == reply.hash)
            }
            None => prepare_request.seen.is_none(),
        };
        require(is_consistent, WalletError::NotRequested)?;

        sheets.truncate(MAX_SHEETS - 1);
        sheets.push_front(ShownSheet {
            key,
            purpose,
            transaction: reply.transaction.clone(),
            message: reply.message.clone(),
        });
        Ok(())
    }
}

/// What the member must look up before they approve this action, whatever their server says.
fn own_question(copy: &PlanCopy, action: &Action) -> Option<String> {
    match action {
        // The second deposit has no valid signature, so it would be lost without the first.
        Action::Deposit { amount } if *amount > FIRST_DEPOSIT => {
            let safe = checksum_address(&copy.safe());
            Some(text!("shared.app.firstDeposit", validator = copy.validator, safe))
        }
        // Only the Safe's history shows who is owed a refund, or how much in a settlement.
        Action::Distribute { .. } if !is_proportional_payout(copy, action) => {
            Some(text!("shared.app.uneven"))
        }
        _ => None,
    }
}

/// Puts the app's own question in front of the node's, and refuses a second request that doesn't
/// confirm them.
fn require_answer(
    reply: &mut PrepareSharedReply,
    own: String,
    prepare_request: &PrepareSharedRequest,
) -> Result<(), WalletError> {
    let answers = &prepare_request.confirmations;
    let (question, is_answered) = match reply.asks.take() {
        Some(SharedQuestion::Assignment { text }) => {
            (SharedQuestion::Assignment { text: format!("{own} {text}") }, answers.assignment)
        }
        Some(SharedQuestion::Doubt { text }) => {
            (SharedQuestion::Doubt { text: format!("{own} {text}") }, answers.doubt)
        }
        Some(SharedQuestion::Wallet { .. }) | None => {
            (SharedQuestion::Doubt { text: own }, answers.doubt)
        }
    };
    reply.asks = Some(question);

    let is_first_request = prepare_request.seen.is_none();
    require(is_first_request || is_answered, Refusal::RequiredCheckUnconfirmed.into())
}

/// Records a payment or a deposit approval in the stored copy, before the wallet gets it. A repeat
/// payment is refused unless the member has confirmed that it is due.
fn persist_payment_or_deposit(
    file: &Path,
    cluster: ClusterId,
    prepare_request: &PrepareSharedRequest,
    purpose: &Purpose,
) -> Result<(), UiError> {
    match *purpose {
        Purpose::Pay { wei, .. } => edit_stored_copy(file, cluster, |copy| {
            require(
                prepare_request.confirmations.doubt
                    || copy.payments.repeat_payment_question().is_none(),
                WalletError::NotRequested,
            )?;
            copy.payments.record_payment(wei);
            Ok(())
        }),
        Purpose::Sign(Proposal { action: Action::Deposit { .. }, .. }) => {
            edit_stored_copy(file, cluster, |copy| {
                copy.payments.has_deposit = true;
                Ok(())
            })
        }
        _ => Ok(()),
    }
}

/// Forwards a `change_shared` request to the node. If it confirms a new wallet or reports the
/// result of a payment, the stored copy is updated too.
pub(crate) async fn forward_change(
    node: &impl Ask,
    file: &Path,
    command: &Command<'_>,
    request: &ChangeSharedRequest,
) -> Result<Value, UiError> {
    let cluster = named_cluster(request.cluster)?;
    match (request.change.clone(), store::read(file).remove(&cluster)) {
        (SharedChange::Sent { result }, Some(_)) => edit_stored_copy(file, cluster, |copy| {
            copy.payments.record_result(result);
            Ok(())
        })?,
        (SharedChange::ConfirmWallet { address, replaced }, copy) => {
            let wallet = copy.ok_or_else(unconfirmed_plan_error)?.parse_user_address(&address)?;

            // Only forward the request if the node doesn't have the wallet yet. It would refuse one
            // that was already confirmed, for example from its command line.
            let mut view = fetch_view(node, cluster).await?;
            if copy::position_in(&view, wallet).is_none() {
                view = parse_reply(&command.send(node).await?)?;
            }

            // The node must have put the wallet at the position that the member named.
            let position =
                replaced.filter(|named| copy::position_in(&view, wallet) == Some(*named));
            edit_stored_copy(file, cluster, |copy| {
                copy.set_wallet(position.ok_or(Refusal::NoNewOwner)?, wallet)
            })?;
            return Ok(json!(view));
        }
        _ => {}
    }
    command.send(node).await
}

/// Refuses an ordinary transaction that would put the member's money into a confirmed shared stake
/// without going through its Safe.
pub(crate) fn refuse_bypass_of_safe(
    file: &Path,
    request: &PrepareStakeRequest,
    reply: &Value,
) -> Result<(), WalletError> {
    let plans = store::read(file);
    let bypasses_safe = plans.values().any(|copy| copy.is_safe_bypassed_by(request, reply));
    require(!bypasses_safe, WalletError::BypassesSafe)
}

/// A request must name its cluster, because the node's choice of one can't be trusted.
fn named_cluster(cluster: Option<ClusterId>) -> Result<ClusterId, UiError> {
    cluster.ok_or_else(|| UiError::because(ErrorCode::BadRequest, "missing field `cluster`"))
}

fn edit_stored_copy(
    file: &Path,
    cluster: ClusterId,
    change: impl FnOnce(&mut PlanCopy) -> Result<(), WalletError>,
) -> Result<(), UiError> {
    store::update(file, cluster, |stored| {
        let mut copy = stored.ok_or_else(unconfirmed_plan_error)?;
        change(&mut copy)?;
        Ok(copy)
    })
}

async fn fetch_view(node: &impl Ask, cluster: ClusterId) -> Result<SharedStakeView, UiError> {
    parse_reply(&node.ask("shared_stake", json!({ "cluster": cluster })).await?)
}

fn unconfirmed_plan_error() -> UiError {
    UiError {
        message: text!("shared.app.unconfirmed.message"),
        remedy: text!("shared.app.unconfirmed.remedy"),
        ..UiError::new(ErrorCode::NotAllowed, None)
    }
}

pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
