//! Watches a cluster's stake on the chain, for the next deposit step and for wrong withdrawal addresses.

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use hearth_api::deposit::{DepositQueue, DepositStep};
use hearth_api::publish::Watcher;
use hearth_beacon::{BeaconNodes, FollowedQueue, PendingDeposits, ValidatorStake};
use hearth_cluster::{ChainStake, ExpectedStart, QueueState, StakePlan, StakeState};
use hearth_duties::BeaconFailure;
use hearth_home::clock;
use hearth_monitor::status::{ClusterStatusSender, ViewPart};
use hearth_types::{ChainSpec, ClusterId, Epoch, Gwei, UnixMillis, ValidatorPubkey};
use tokio::sync::Notify;
use tokio::time::{Instant, sleep, sleep_until};

/// Epochs between two checks once the planned stake is final.
const EPOCHS_WHEN_COMPLETE: u32 = 8;
/// Longest wait for the first duty that is shown: ten years. No queue is that long, and windows cannot show any
/// time.
const LONGEST_WAIT_MS: u64 = 10 * 365 * 86_400_000;

const ETH: u64 = 1_000_000_000;
/// Most validators that are named for the next deposit, as many as the app shows.
const MAX_NAMED: usize = 10;

/// Link between the watch and the requests about the deposit.
#[derive(Default)]
pub(crate) struct StakeLink {
    /// Signals that a user opened the deposit page, so data older than a slot must be refreshed.
    pub(super) wanted: Notify,
}

/// Checks the stake repeatedly. Failed requests do not lower the rating of a beacon node.
pub(crate) struct StakeWatch {
    pub(crate) cluster: ClusterId,
    pub(crate) view: Watcher,
    pub(crate) plan: StakePlan,
    pub(crate) beacon: Arc<BeaconNodes>,
    pub(crate) spec: Arc<ChainSpec>,
    pub(crate) status: ClusterStatusSender,
    pub(crate) link: Arc<StakeLink>,
}

/// Result of the last read of the deposit queue. Payments and deposit files have their own reads.
struct QueuedStake {
    state: StakeState,
    /// Epochs in which only a new deposit can change its step.
    epochs: Range<Epoch>,
    basis: Basis,
}

/// Facts whose change makes the watch read the queue again.
#[derive(PartialEq)]
struct Basis {
    /// With balances in whole ether, because rewards change them in each epoch.
    stakes: Vec<ValidatorStake>,
    /// Whether each beacon node follows the chain.
    following: Vec<bool>,
}

impl StakeWatch {
    /// Runs until it is dropped.
    pub(crate) async fn run(&self) {
        let slot = Duration::from_millis(self.spec.slot_ms());
        let epoch = slot.saturating_mul(u32::try_from(self.spec.slots_per_epoch()).unwrap_or(u32::MAX));
        let mut before = None;
        let mut queued = None;
        let mut followed = None;
        loop {
            let polled = Instant::now();
            let pause = match self.poll(&mut queued, &mut followed).await {
                Ok(StakeState { step, least, is_final, mut validators, start }) => {
                    validators.truncate(MAX_NAMED);
                    if before.as_ref() != Some(&step) {
                        log(&step);
                        before = Some(step.clone());
                    }
                    let queue = start.map(|start| progress(start, &self.spec, clock::now()));
                    self.status.show(ViewPart::StakeIsFinal(is_final));
                    self.status.show(ViewPart::Stake(step, least, queue, validators));
                    if is_final { epoch.saturating_mul(EPOCHS_WHEN_COMPLETE) } else { epoch }
                }
                Err(failure) => {
                    tracing::debug!(%failure, "cannot read the stake");
                    slot
                }
            };
            tokio::select! {
                () = sleep(pause) => {}
                () = self.link.wanted.notified() => {
                    queued = None;
                    sleep_until(polled + slot).await;
                }
            }
        }
    }

    async fn poll(
        &self,
        queued: &mut Option<QueuedStake>,
        followed: &mut Option<FollowedQueue>,
    ) -> Result<StakeState, BeaconFailure> {
        let validators = self.plan.validators();
        let stakes = self.beacon.stakes(&validators).await?;
        if let Some(state) = self.plan.judge_without_pending(&stakes) {
            *followed = None;
            return Ok(state);
        }

        let now = self.spec.epoch_of(self.spec.slot_at(clock::now()).unwrap_or_default());
        let basis = self.basis(stakes);
        let expects_payment = self.expects_payment(&validators);
        queued.take_if(|queued| !queued.epochs.contains(&now) || queued.basis != basis || expects_payment);
        if let Some(queued) = queued {
            return Ok(queued.state.clone());
        }

        *followed = self.beacon.follow_deposits(&validators, followed.as_ref()).await?;
        let pending = followed.as_ref().map(|followed| followed.deposits.clone());
        let pause = followed.as_ref().map(|followed| followed.pause_epochs(&self.spec));
        // In this order, a deposit that leaves the queue meanwhile counts twice. It is never missed.
        let stakes = self.beacon.stakes(&validators).await?;
        let finalized = self.beacon.finalized_slot().await;
        let (pending, amounts) =
            pending.map(|PendingDeposits { requested, amounts }| (requested, amounts)).unzip();
        let is_deposited = !stakes.is_empty() || pending.as_ref().is_some_and(|pending| !pending.is_empty());
        // Before Electra the chain has no such queue, and activates validators by other rules.
        let queue = match amounts {
            Some(amounts) if is_deposited => self.queue(amounts).await,
            _ => None,
        };

        let lacks_date = is_deposited && queue.is_none();
        let state = self.plan.judge(&ChainStake { stakes, pending, finalized, queue });
        if let Some(pause) = pause
            && !matches!(state.step, DepositStep::Settling { .. })
            && !lacks_date
        {
            *queued = Some(QueuedStake { state: state.clone(), epochs: now..now.saturating_add(pause), basis });
        }
        Ok(state)
    }

    /// Whether an operator has announced or prepared a payment. Another withdrawal address must then show at once.
    fn expects_payment(&self, validators: &[ValidatorPubkey]) -> bool {
        let view = self.view.clone().current();
        let is_announced = view.clusters.iter().any(|it| it.id == self.cluster && !it.deposit.said.is_empty());
        let mut requests = view.node.stake.requests.iter();
        is_announced || requests.any(|it| it.is_expected_payment() && validators.contains(&it.validator))
    }

    fn basis(&self, mut stakes: Vec<ValidatorStake>) -> Basis {
        for stake in &mut stakes {
            stake.balance = stake.balance.saturating_sub(stake.balance.get() % ETH);
        }
        let following = self.beacon.status().borrow().iter().map(|it| it.usable() && !it.stalled).collect();
        Basis { stakes, following }
    }

    /// Deposit queue of the chain. Without its speed, only the place of a deposit is known.
    async fn queue(&self, amounts: Vec<Gwei>) -> Option<QueueState> {
        let slot = self.spec.slot_at(clock::now())?;
        match self.beacon.queue_pace(slot.saturating_sub(1)).await {
            Ok(pace) => Some(QueueState { amounts, pace, now: self.spec.epoch_of(slot) }),
            Err(failure) => {
                tracing::debug!(%failure, "cannot read the speed of the deposit queue");
                None
            }
        }
    }
}

/// Progress of a deposit for the view.
fn progress(ExpectedStart { place, epoch }: ExpectedStart, spec: &ChainSpec, now: UnixMillis) -> DepositQueue {
    let active_ms = epoch.map(|epoch| spec.slot_start(spec.first_slot(epoch)).get());
    let latest = now.saturating_add(LONGEST_WAIT_MS).get();
    DepositQueue { place, active_ms: active_ms.filter(|active_ms| *active_ms <= latest) }
}

fn log(step: &DepositStep) {
    match step {
        DepositStep::Elsewhere { validators, found, planned } => {
            tracing::error!(validators, found, planned, "chain has another withdrawal address, do not deposit")
        }
        DepositStep::First { validators, .. } => tracing::info!(validators, "first deposit missing"),
        DepositStep::Settling { validators } => tracing::info!(validators, "first deposit not finalized yet"),
        DepositStep::Rest { validators, .. } => {
            tracing::info!(validators, "withdrawal address confirmed, stake incomplete");
        }
        DepositStep::Complete => tracing::debug!("planned stake deposited"),
        DepositStep::Unknown => {}
    }
}
