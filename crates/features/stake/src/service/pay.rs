//! Hands a deposit to the payer, and tells the other operators about it.

use std::collections::BTreeSet;

use hearth_api::deposit::{DepositFile, DepositProgress, DepositStep};
use hearth_api::error::UiError;
use hearth_api::payment::{CheckDepositRequest, DepositVerdict, PreparedFile};
use hearth_api::stake::{PrepareStakeReply, PrepareStakeRequest, StakeKind};
use hearth_api::view::NodeView;
use hearth_api::wallet::WalletResult;
use hearth_beacon::ValidatorName;
use hearth_cluster::leave_out_funded;
use hearth_home::clock;
use hearth_runtime::run_blocking;
use hearth_text::text;
use hearth_types::{ClusterId, Gwei, ValidatorPubkey};

use super::verdict::{Judgment, Source, deposit_of};
use super::{Host, StakeService, parse, refused};
use crate::book::Book;
use crate::deposit::{Payment, Way};
use crate::explain::Explanation;
use crate::ssv_fees;
use crate::state::ChainState;

impl<H: Host> StakeService<H> {
    /// [`Self::prepare`] for a deposit or a top-up.
    pub(super) async fn pay(&self, request: PrepareStakeRequest) -> Result<PrepareStakeReply, UiError> {
        let PrepareStakeRequest { kind, validator, amount, anyway, seen, keyshares, proof, file_for, .. } =
            request;
        let clusters = self.clusters().await;
        let name = parse(&validator)?;
        let key = clusters.key(name);
        let source = if kind == StakeKind::Add {
            // With the key, no beacon node can give the index to another validator.
            let name = key.map_or(name, ValidatorName::Key);
            Source::TopUp(name, amount.ok_or_else(|| refused(text!("stake.refusal.noAmount")))?)
        } else {
            let key = key.ok_or_else(|| refused(text!("stake.refusal.notInCluster")))?;
            let request = CheckDepositRequest { cluster: clusters.of(key).map(|it| it.cluster), keyshares };
            self.source(request).await.map_err(|objection| refused(objection.reason()))?
        };

        let judged = self.book(&mut *self.memory.lock().await).await?;
        let Judgment { verdict, states, views } = self.judge(&source, key, &clusters, &judged).await;
        let payment = Payment::new(verdict, file_for, proof.as_ref()).map_err(refused)?;
        let state = states.first().ok_or_else(|| refused(text!("stake.refusal.noBeaconNode")))?;
        // An announcement ends once the status has its deposit, which can be during the check.
        let announced =
            BTreeSet::from_iter(views.iter().flat_map(|view| announcements(view, &source, &judged)));
        if !announced.is_empty() && !anyway {
            return Err(refused(Vec::from_iter(announced).join(" ")));
        }

        let Explanation { title, effects, mut warnings } = payment.explain(state);
        let subject = payment.due().subject;
        warnings.extend(ssv_fees::warning(subject.validator, subject.action, state, &clusters.validators));
        warnings.extend(announced);
        let hash = payment.hash();
        let mut reply =
            PrepareStakeReply { title, effects, warnings, hash, request: None, transaction: None, file: None };
        match seen {
            None => return Ok(reply),
            Some(seen) if seen == hash => {}
            Some(_) => return Err(refused(text!("stake.refusal.changed"))),
        }

        reply.file = self.file(&payment, &source, state).await?;
        if let Way::Transaction(checked, form) = payment.way() {
            reply.transaction = Some(form.transaction(checked, reply.title.clone(), None));
        }

        let mut memory = self.memory.lock().await;
        let mut book = self.book(&mut memory).await?;
        book.check_no_payment_since(&judged).map_err(refused)?;
        reply.request = payment.record(&mut book, &states, clock::now().get());
        self.store(&mut memory, book.clone()).await?;

        tracing::info!(?kind, validator = %payment.due().subject.validator, "prepared a transaction");
        if let Source::Cluster(cluster, _) = source {
            self.host
                .announce_deposit(cluster, DepositProgress::Making, self.stake_before(cluster, &book))
                .await;
        }
        self.changed.notify_one();
        Ok(reply)
    }

    /// Takes the owner's word about the deposit files of a cluster. Returns whether it follows one, and has told the
    /// other operators.
    ///
    /// Errors: the owner begins a deposit against the verdict.
    pub async fn report_files(&self, cluster: ClusterId, progress: DepositProgress) -> Result<bool, UiError> {
        let result = match progress {
            DepositProgress::Making => return self.require_payable(cluster).await.map(|()| false),
            DepositProgress::Made => WalletResult::Sent { hash: None },
            DepositProgress::NotMade => WalletResult::NotSent,
        };
        let keys = self.host.plan(cluster).map(|plan| plan.validators()).unwrap_or_default();

        let mut memory = self.memory.lock().await;
        let mut book = self.book(&mut memory).await?;
        let is_open = book.report_files(&keys, result, clock::now().get()).map_err(UiError::value_refused)?;
        let may_be_late =
            progress == DepositProgress::Made && !has_begun_another(&self.host.view(), cluster, &keys, &book);
        let is_followed = is_open || (may_be_late && book.report_late(&keys, clock::now().get()));
        self.store(&mut memory, book.clone()).await?;
        if is_followed {
            self.announce_progress(cluster, &book).await;
        }
        self.changed.notify_one();
        Ok(is_followed)
    }

    /// A program of an earlier version shows the deposit file once it has announced the deposit.
    async fn require_payable(&self, cluster: ClusterId) -> Result<(), UiError> {
        match self.check_deposit(CheckDepositRequest { cluster: Some(cluster), keyshares: None }).await? {
            DepositVerdict::Pay { .. } => Ok(()),
            DepositVerdict::Manager { reason, .. }
            | DepositVerdict::Lido { reason }
            | DepositVerdict::Refuse { reason }
            | DepositVerdict::Unknown { reason } => Err(refused(reason)),
        }
    }

    /// Stake that the announcement of a deposit names.
    pub async fn stake_before_deposit(&self, cluster: ClusterId) -> Result<Gwei, UiError> {
        let book = self.book(&mut *self.memory.lock().await).await?;
        Ok(self.stake_before(cluster, &book))
    }

    fn stake_before(&self, cluster: ClusterId, book: &Book) -> Gwei {
        let shown = deposit_of(cluster, &self.host.view());
        // After a start, the status has no stake until it has read the queue.
        let plan = self.host.plan(cluster).filter(|_| shown.step == DepositStep::Unknown);
        let stored = plan.and_then(|plan| book.stake_before_unseen(&plan.validators()));
        self.checked.before_deposit(cluster, stored.unwrap_or(shown.stake))
    }

    /// Checks the chain after the owner has reported a deposit from outside, and announces that again if it adds to
    /// more than the `announced` stake. The other operators would take it as ended.
    pub async fn correct_announcement(&self, cluster: ClusterId, announced: Gwei) {
        if self.require_payable(cluster).await.is_ok() {
            let stake = self.checked.before_deposit(cluster, announced);
            if stake > announced {
                self.host.announce_deposit(cluster, DepositProgress::Made, stake).await;
            }
        }
    }

    /// Tells the other operators how far the deposits of this node are.
    pub(super) async fn announce_progress(&self, cluster: ClusterId, book: &Book) {
        let view = self.host.view();
        let shown = view.clusters.iter().find(|it| it.id == cluster);
        if let Some((shown, plan)) = shown.zip(self.host.plan(cluster)) {
            let are_all = book.covers(&plan.validators(), &shown.deposit);
            let stake = self.checked.before_deposit(cluster, shown.deposit.stake);
            let progress = match book.deposit_progress(&plan.validators(), stake) {
                Some(DepositProgress::Made) if !are_all => DepositProgress::Making,
                progress => progress.unwrap_or_default(),
            };
            self.host.announce_deposit(cluster, progress, self.stake_before(cluster, book)).await;
        }
    }

    /// Deposit file with exactly the validators of a payment. `None`: the payment is a transaction.
    async fn file(
        &self,
        payment: &Payment,
        source: &Source,
        state: &ChainState,
    ) -> Result<Option<PreparedFile>, UiError> {
        let Way::File(batch, receiver) = payment.way() else { return Ok(None) };
        let mut all = match source {
            Source::Cluster(cluster, _) => self.host.deposit_files(*cluster).await?,
            Source::Ssv { files, .. } => files.clone(),
            Source::TopUp(..) => return Err(refused(text!("payment.noFile"))),
        };

        let signed = batch.signed;
        let needed = BTreeSet::from_iter(batch.validators.iter().copied());
        let all = run_blocking(move || leave_out_funded(&mut all, signed, &needed).map(|()| all)).await?;
        let is_exact = |file: &&DepositFile| {
            let has = |key| file.deposits.iter().any(|it| it.pubkey == key && it.amount == signed);
            file.deposits.len() == batch.validators.len() && batch.validators.iter().copied().all(has)
        };
        let file = all.files.iter().find(is_exact).ok_or_else(|| refused(text!("payment.noFile")))?;
        Ok(Some(batch.instruct(file.clone(), *receiver, &all, state)))
    }
}

/// Warns of announced deposits that this node does not follow. No beacon node may have them yet.
fn announcements(view: &NodeView, source: &Source, book: &Book) -> Vec<String> {
    let Source::Cluster(id, plan) = source else { return Vec::new() };
    let Some(cluster) = view.clusters.iter().find(|it| it.id == *id) else { return Vec::new() };

    let warnings = cluster.deposit.said.iter().filter_map(|word| {
        let seat = cluster.seats.iter().find(|seat| seat.number == word.seat)?;
        if seat.me {
            has_begun_another(view, *id, &plan.validators(), book).then(|| text!("payment.announced"))
        } else {
            Some(text!("stake.warning.announced", name = seat.called_first()))
        }
    });
    warnings.collect()
}

/// Whether the owner has announced a deposit that the node does not follow.
fn has_begun_another(view: &NodeView, id: ClusterId, keys: &[ValidatorPubkey], book: &Book) -> bool {
    let Some(cluster) = view.clusters.iter().find(|it| it.id == id) else { return false };

    let is_own = |number| cluster.seats.iter().any(|seat| seat.me && seat.number == number);
    let own = cluster.deposit.said.iter().find(|word| is_own(word.seat));
    own.is_some_and(|word| !book.explains(keys, cluster.deposit.stake, word.made))
}
