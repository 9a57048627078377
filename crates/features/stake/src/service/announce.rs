//! Tells the other operators about this node's deposits, and warns about theirs, so that no two
//! operators pay for the same validator.
//!
//! An announcement has one of two sources. Either the node has prepared the deposit, and tracks it
//! in the [`Book`]. Or the owner says that they are making an *outside deposit*, without this node.
//!
//! An announcement carries the validator's stake before the deposit, and zero marks a first
//! deposit. Another operator's node only ends an announcement automatically when the first deposit
//! or the whole stake is finalized. So this node ends its own as soon as the deposits behind it are
//! finalized or canceled.

use std::collections::BTreeSet;

use hearth_api::deposit::{DepositProgress, DepositStep, DepositView};
use hearth_api::error::UiError;
use hearth_api::payment::{CheckDepositRequest, DepositVerdict};
use hearth_api::wallet::WalletResult;
use hearth_home::clock;
use hearth_text::{capitalized, text};
use hearth_types::{ClusterId, GWEI_PER_ETH, Gwei, ValidatorPubkey};

use super::verdict::DepositSource;
use super::{Host, Memory, StakeService};
use crate::book::{Book, OpenDeposits};
use crate::deposit::stake_before_outside;
use crate::refusal::Refusal;

impl<H: Host> StakeService<H> {
    /// Records what the owner says about a cluster's deposit, and tells the other operators. "Made"
    /// and "not made" can refer to a deposit file that this node has handed out. Otherwise the
    /// owner means an outside deposit.
    ///
    /// Errors: the owner begins a deposit that the checks don't allow, or it is unclear which
    /// deposit wasn't sent.
    pub async fn announce_deposit(
        &self,
        cluster: ClusterId,
        progress: DepositProgress,
    ) -> Result<(), UiError> {
        if progress == DepositProgress::Making {
            self.require_payable(cluster).await?;
        }

        let mut memory = self.memory.lock().await;
        let mut book = self.load_book(&mut memory).await?;
        let outside = match progress {
            DepositProgress::NotMade => {
                self.undo_one_deposit(&mut book, cluster)?;
                None
            }
            DepositProgress::Making => Some(OpenDeposits {
                progress,
                stake_before: self.stake_before_deposit(&book, cluster),
            }),
            DepositProgress::Made => {
                let is_tracked_file = self.mark_file_as_sent(&mut book, cluster);
                if is_tracked_file {
                    None
                } else {
                    Some(OpenDeposits {
                        progress,
                        stake_before: self.stake_before_deposit(&book, cluster),
                    })
                }
            }
        };
        if let Some(outside_deposit) = outside {
            book.outside.insert(cluster, outside_deposit);
        }

        self.store(&mut memory, book.clone()).await?;
        self.changed.notify_one();
        self.send_announcement(&mut memory, cluster).await?;
        drop(memory);

        // The announcement went out at once, with the stake that was known. Now check that stake.
        match outside {
            Some(outside_deposit) if progress == DepositProgress::Made => {
                self.correct_outside_stake(cluster, outside_deposit, &book).await
            }
            _ => Ok(()),
        }
    }

    /// Sends the cluster's current deposit announcement. A failure is only logged, because
    /// [`Self::update_announcements`] tries again.
    pub(super) async fn try_send_announcement(&self, memory: &mut Memory, cluster: ClusterId) {
        if let Err(error) = self.send_announcement(memory, cluster).await {
            tracing::debug!(details = error.details, "cannot announce the deposit");
        }
    }

    /// Sends the announcements that are missing, and ends those whose deposits are finalized.
    ///
    /// Also sends an announcement again if another deposit has raised the stake, because the
    /// announcement of a first deposit ends once that is finalized.
    pub(super) async fn update_announcements(
        &self,
        memory: &mut Memory,
        clusters: BTreeSet<ClusterId>,
    ) {
        let Some(book) = memory.book.clone() else { return };
        for cluster in clusters {
            let is_current =
                match (self.due_announcement(&book, cluster), book.announced.get(&cluster)) {
                    // A deposit is at least 1 ETH, and rewards are far less than half of that.
                    (Some(due), Some(sent)) => {
                        due.stake_before.get().abs_diff(sent.get()) < GWEI_PER_ETH / 2
                    }
                    (None, None) => true,
                    _ => false,
                };
            if !is_current {
                self.try_send_announcement(memory, cluster).await;
            }
        }
    }

    /// Sends the announcement that is due, or ends the last one, and stores what was sent.
    async fn send_announcement(
        &self,
        memory: &mut Memory,
        cluster: ClusterId,
    ) -> Result<(), UiError> {
        // Without the plan the cluster's validators are unknown, and it would look as if no deposit
        // were open.
        self.host.plan(cluster).ok_or(Refusal::NotInCluster)?;
        let mut book = self.load_book(memory).await?;
        let (progress, stake) = match self.due_announcement(&book, cluster) {
            Some(OpenDeposits { progress, stake_before }) => {
                book.announced.insert(cluster, stake_before);
                (progress, stake_before)
            }
            None => {
                book.announced.remove(&cluster);
                (DepositProgress::NotMade, self.stake_before_deposit(&book, cluster))
            }
        };

        self.host.announce_deposit(cluster, progress, stake).await?;
        self.deposits.refresh(cluster);
        self.store(memory, book).await
    }

    fn due_announcement(&self, book: &Book, cluster: ClusterId) -> Option<OpenDeposits> {
        book.announcement(
            cluster,
            &self.validators_of(cluster),
            &self.deposits.for_cluster(cluster),
        )
    }

    /// The stake to announce for a new deposit, without asking the beacon nodes. It is the highest
    /// of three sources, because the deposit status can be outdated, and is empty after a restart.
    fn stake_before_deposit(&self, book: &Book, cluster: ClusterId) -> Gwei {
        let deposit = self.deposits.for_cluster(cluster);
        // While a first deposit isn't finalized, no other one is offered. So the owner must mean
        // that one.
        let is_first = matches!(deposit.step, DepositStep::Settling { .. });
        let status_stake = if is_first { Gwei::new(0) } else { deposit.stake };
        let stored = self.due_announcement(book, cluster).map(|due| due.stake_before);
        self.checked_stakes.before_deposit(cluster, status_stake.max(stored.unwrap_or_default()))
    }

    /// Reads the stake from the beacon nodes, because the deposit status may lack an earlier
    /// deposit. If the announced stake was too low, announces the outside deposit again.
    async fn correct_outside_stake(
        &self,
        cluster: ClusterId,
        outside_deposit: OpenDeposits,
        book: &Book,
    ) -> Result<(), UiError> {
        let Some(plan) = self.host.plan(cluster) else { return Ok(()) };
        let source = DepositSource::Cluster(cluster, plan.clone());
        // Only the beacon nodes' responses are used here, not the verdict.
        let states =
            self.run_deposit_checks(&source, None, &self.clusters().await, book, &[]).await.states;
        let stake_before = stake_before_outside(&plan, &states, outside_deposit.stake_before);

        let mut memory = self.memory.lock().await;
        let mut book = self.load_book(&mut memory).await?;
        // The read can take minutes, and the owner may have changed their announcement meanwhile.
        if stake_before == outside_deposit.stake_before
            || book.outside.get(&cluster) != Some(&outside_deposit)
        {
            return Ok(());
        }

        book.outside.insert(cluster, OpenDeposits { stake_before, ..outside_deposit });
        self.store(&mut memory, book).await?;
        self.send_announcement(&mut memory, cluster).await
    }

    /// Handles "not made" by canceling one thing: a deposit file that was never reported as sent,
    /// or else the outside deposit, or else a file that was reported as sent but isn't on the
    /// chain.
    fn undo_one_deposit(&self, book: &mut Book, cluster: ClusterId) -> Result<(), UiError> {
        let keys = self.validators_of(cluster);
        let is_outside_open =
            has_outside_deposit(book, cluster, &self.deposits.for_cluster(cluster).step);
        if is_outside_open && !book.has_unsent_file(&keys) {
            book.outside.remove(&cluster);
            return Ok(());
        }

        let reported = book.report_files(&keys, WalletResult::NotSent, clock::now().get());
        reported.map(drop).map_err(|refusal| UiError::value_refused(refusal.to_string()))
    }

    /// Handles "made" by marking the book's deposit file as sent. Returns `false` if there is no
    /// such file, so the owner must mean an outside deposit.
    fn mark_file_as_sent(&self, book: &mut Book, cluster: ClusterId) -> bool {
        let keys = self.validators_of(cluster);
        let deposit = self.deposits.for_cluster(cluster);

        // A file that was already reported and is on the chain can't be meant if the rest of the
        // stake is due. The owner is then reporting another deposit.
        let is_rest_due = matches!(deposit.step, DepositStep::Rest { .. });
        let may_mean_open_file = book.has_waiting_file(&keys) || !is_rest_due;
        let sent = WalletResult::Sent { hash: None };
        if may_mean_open_file && book.report_files(&keys, sent, clock::now().get()) == Ok(true) {
            return true;
        }

        if self.has_announced_untracked_deposit(&deposit, cluster, &keys, book) {
            return false;
        }
        // The file may have been finalized before the owner reported it.
        book.accept_late_report(&keys, clock::now().get())
    }

    /// Refuses unless the deposit checks allow a payment. This is needed because earlier versions
    /// of the app and the command line show the deposit file as soon as they have announced it.
    async fn require_payable(&self, cluster: ClusterId) -> Result<(), UiError> {
        let request =
            CheckDepositRequest { cluster: Some(cluster), keyshares: None, overrides: Vec::new() };
        match self.check_deposit(request).await? {
            DepositVerdict::Pay { .. } => Ok(()),
            DepositVerdict::Manager { reason, .. }
            | DepositVerdict::Lido { reason, .. }
            | DepositVerdict::Refuse { reason, .. }
            | DepositVerdict::Unknown { reason } => Err(Refusal::Quoted(reason).into()),
        }
    }

    fn validators_of(&self, cluster: ClusterId) -> Vec<ValidatorPubkey> {
        self.host.plan(cluster).map(|plan| plan.validators()).unwrap_or_default()
    }

    /// Returns a warning for each announced deposit that this node doesn't track. The beacon nodes
    /// may not show those deposits yet, so paying now could pay twice.
    pub(super) fn untracked_deposit_warnings(
        &self,
        deposit: &DepositView,
        source: &DepositSource,
        book: &Book,
    ) -> Vec<String> {
        let DepositSource::Cluster(id, plan) = source else { return Vec::new() };

        let mut warnings = Vec::new();
        for announcement in &deposit.said {
            if !self.deposits.is_own(*id, announcement) {
                let name = self.operator_name(*id, announcement.seat);
                warnings.push(text!("stake.warning.announced", name));
            } else if self.has_announced_untracked_deposit(deposit, *id, &plan.validators(), book) {
                warnings.push(text!("payment.announced"));
            }
        }
        warnings
    }

    fn operator_name(&self, cluster: ClusterId, number: u8) -> String {
        let node = self.host.facts();
        let name =
            node.clusters.get(&cluster).and_then(|cluster| cluster.operator_names.get(&number));
        name.cloned().unwrap_or_else(|| capitalized(&text!("operator.number", number)))
    }

    /// Whether this operator has announced a deposit that has no entry in the book.
    fn has_announced_untracked_deposit(
        &self,
        deposit: &DepositView,
        id: ClusterId,
        keys: &[ValidatorPubkey],
        book: &Book,
    ) -> bool {
        // Earlier versions kept an outside deposit only in the announcement itself, not in the
        // book.
        let is_unexplained =
            book.open_deposits(keys).is_none() && !book.announced.contains_key(&id);
        deposit.said.iter().any(|announcement| self.deposits.is_own(id, announcement))
            && (is_unexplained || has_outside_deposit(book, id, &deposit.step))
    }
}

/// Whether the owner has announced an outside deposit that the chain's `step` hasn't ended.
fn has_outside_deposit(book: &Book, cluster: ClusterId, step: &DepositStep) -> bool {
    book.outside
        .get(&cluster)
        .is_some_and(|outside_deposit| !step.ends_announcement(outside_deposit.stake_before))
}
