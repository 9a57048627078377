//! The background task that keeps a cluster's deposit status up to date.
//!
//! It compares the chain with the cluster's plan (the deposits that its validators need), to find
//! the next deposit step and to detect a wrong withdrawal address. It also republishes the status
//! whenever an operator announces a deposit. The status never authorizes a payment: each payment
//! reads the chain again.

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use hearth_api::deposit::{DepositQueue, DepositStep};
use hearth_beacon::{BeaconNodes, FollowedQueue, PendingDeposits, ValidatorStake};
use hearth_cluster::{ChainStake, ExpectedStart, QueueState, StakePlan, StakeState};
use hearth_duties::BeaconFailure;
use hearth_home::clock;
use hearth_types::{
    ChainSpec, ClusterId, DAY_MS, Epoch, GWEI_PER_ETH, Gwei, UnixMillis, ValidatorPubkey,
};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, sleep_until};

use super::funded::lacks_any;
use super::watched::{DepositNotes, DepositOnChain, WatchedDeposit};
use super::{Host, StakeService};

/// Epochs between two polls once the whole planned stake is finalized.
const EPOCHS_WHEN_COMPLETE: u32 = 8;
/// Longest wait for the first duty that is shown: ten years. No queue is that long, and the app
/// can't display arbitrary dates.
const MAX_SHOWN_WAIT_MS: u64 = 10 * 365 * DAY_MS;

/// The most validators that the status lists for the next deposit. The app shows no more.
const MAX_LISTED_VALIDATORS: usize = 10;

/// The result when a beacon node no longer finds a validator that has been on the chain.
const VANISHED: StakeState = StakeState {
    step: DepositStep::Vanished,
    least: Gwei::new(0),
    is_final: false,
    validators: Vec::new(),
    start: None,
};

/// What a [`DepositWatch`] needs to know about a cluster that is starting.
pub struct StartedCluster {
    pub id: ClusterId,
    /// This operator's number.
    pub me: u8,
    pub plan: StakePlan,
    pub beacon: Arc<BeaconNodes>,
    pub spec: Arc<ChainSpec>,
    /// The deposits that the cluster's operators have announced.
    pub notes: watch::Receiver<DepositNotes>,
}

/// Polls one cluster's stake. Its failed requests don't lower a beacon node's rating.
pub struct DepositWatch<H> {
    service: Arc<StakeService<H>>,
    deposit: Arc<WatchedDeposit>,
    cluster: ClusterId,
    plan: StakePlan,
    beacon: Arc<BeaconNodes>,
    spec: Arc<ChainSpec>,
}

/// The cached result of the last read of the deposit queue. Payments and deposit files don't use
/// this cache.
struct CachedStake {
    state: StakeState,
    /// The epochs in which the result is still valid, unless a new deposit arrives.
    epochs: Range<Epoch>,
    cache_key: CacheKey,
}

/// If any of these facts changes, the cached result is discarded.
#[derive(PartialEq)]
struct CacheKey {
    /// The validators, with their balances rounded down to whole ether so that rewards don't count
    /// as a change.
    stakes: Vec<ValidatorStake>,
    /// Whether each beacon node follows the chain.
    following: Vec<bool>,
}

impl<H: Host> DepositWatch<H> {
    /// Registers the cluster with the service. From then on, payments for the cluster take its
    /// operators' announcements into account.
    pub fn new(service: Arc<StakeService<H>>, cluster: StartedCluster) -> Self {
        let StartedCluster { id, me, plan, beacon, spec, notes } = cluster;
        let deposit = service.deposits.start(id, me, notes);
        Self { service, deposit, cluster: id, plan, beacon, spec }
    }

    /// Runs until it is dropped.
    pub async fn run(&self) {
        tokio::join!(self.follow_announcements(), Box::pin(self.follow_chain()));
    }

    fn publish_status(&self) {
        self.service.host.show_deposit(self.cluster, self.deposit.current());
    }

    async fn follow_announcements(&self) {
        let mut notes = self.deposit.subscribe_to_notes();
        self.publish_status();
        while notes.changed().await.is_ok() {
            self.publish_status();
        }
    }

    async fn follow_chain(&self) {
        let slot_duration = Duration::from_millis(self.spec.slot_ms());
        let epoch_duration = slot_duration
            .saturating_mul(u32::try_from(self.spec.slots_per_epoch()).unwrap_or(u32::MAX));

        let mut logged_step = None;
        let mut cache = None;
        let mut cached_queue = None;
        loop {
            let poll_started = Instant::now();
            let pause = match self.poll(&mut cache, &mut cached_queue).await {
                Ok(StakeState { step, least, is_final, mut validators, start }) => {
                    validators.truncate(MAX_LISTED_VALIDATORS);
                    if logged_step.as_ref() != Some(&step) {
                        log_step(&step);
                        logged_step = Some(step.clone());
                    }

                    let queue = start.map(|start| queue_progress(start, &self.spec, clock::now()));
                    self.deposit.set(DepositOnChain {
                        step,
                        lowest_stake: least,
                        is_final,
                        queue,
                        validators,
                    });
                    self.publish_status();
                    if is_final {
                        epoch_duration.saturating_mul(EPOCHS_WHEN_COMPLETE)
                    } else {
                        epoch_duration
                    }
                }
                Err(failure) => {
                    tracing::debug!(%failure, "cannot read the stake");
                    slot_duration
                }
            };

            tokio::select! {
                () = sleep(pause) => {}
                () = self.deposit.wait_for_refresh() => {
                    cache = None;
                    // Poll at most once per slot, however often a refresh is requested.
                    sleep_until(poll_started + slot_duration).await;
                }
            }
        }
    }

    /// Reads the cluster's stake once. `cache` is the last result that needed the deposit queue,
    /// and `cached_queue` is that queue, so that it can be updated without downloading it again.
    async fn poll(
        &self,
        cache: &mut Option<CachedStake>,
        cached_queue: &mut Option<FollowedQueue>,
    ) -> Result<StakeState, BeaconFailure> {
        let validators = self.plan.validators();
        let funded = self.service.funded_in(&self.plan).await;
        let stakes = self.beacon.stakes(&validators).await?;
        if lacks_any(&stakes, &funded) {
            return Ok(VANISHED);
        }

        // Once all validators have been activated, the deposit queue isn't needed.
        if let Some(state) = self.plan.judge_without_pending(&stakes) {
            *cached_queue = None;
            return Ok(state);
        }

        let now = self.spec.epoch_of(self.spec.slot_at(clock::now()).unwrap_or_default());
        let cache_key = self.cache_key(stakes);
        let expects_payment = self.expects_payment(&validators).await;

        // The deposit queue has tens of megabytes, so the last result is reused while it is
        // current.
        if let Some(cached) = cache
            && cached.epochs.contains(&now)
            && cached.cache_key == cache_key
            && !expects_payment
        {
            return Ok(cached.state.clone());
        }
        *cache = None;

        *cached_queue = self.beacon.follow_deposits(&validators, cached_queue.as_ref()).await?;
        let pending = cached_queue.as_ref().map(|queue| queue.deposits.clone());
        let pause = cached_queue.as_ref().map(|queue| queue.pause_epochs(&self.spec));

        // The stakes are read again after the queue. A deposit that leaves the queue in between
        // then counts twice, but is never missed.
        let stakes = self.beacon.stakes(&validators).await?;
        if lacks_any(&stakes, &funded) {
            return Ok(VANISHED);
        }

        let finalized = self.beacon.finalized_slot().await;
        let (pending, amounts) = match pending {
            Some(PendingDeposits { requested, amounts }) => (Some(requested), Some(amounts)),
            None => (None, None),
        };
        let is_deposited =
            !stakes.is_empty() || pending.as_ref().is_some_and(|pending| !pending.is_empty());
        // Before Electra the chain has no such queue, and activates validators by other rules.
        let queue = match amounts {
            Some(amounts) if is_deposited => self.read_queue_state(amounts).await,
            _ => None,
        };

        let lacks_estimate = is_deposited && queue.is_none();
        let state = self.plan.judge(&ChainStake { stakes, pending, finalized, queue });

        // A result that is waiting for finality, or that lacks its estimate, isn't cached.
        if let Some(pause) = pause
            && !matches!(state.step, DepositStep::Settling { .. })
            && !lacks_estimate
        {
            *cache = Some(CachedStake {
                state: state.clone(),
                epochs: now..now.saturating_add(pause),
                cache_key,
            });
        }
        Ok(state)
    }

    /// Whether an operator has announced a payment, or this node has prepared one. The cache isn't
    /// used then, so that a wrong withdrawal address shows at once.
    async fn expects_payment(&self, validators: &[ValidatorPubkey]) -> bool {
        let requests = self.service.memory.lock().await.view().requests;
        let is_prepared = requests.iter().any(|request| {
            request.is_expected_payment() && validators.contains(&request.validator)
        });
        is_prepared || !self.deposit.current().said.is_empty()
    }

    fn cache_key(&self, mut stakes: Vec<ValidatorStake>) -> CacheKey {
        for stake in &mut stakes {
            stake.balance = stake.balance.saturating_sub(stake.balance.get() % GWEI_PER_ETH);
        }
        let following = self
            .beacon
            .status()
            .borrow()
            .iter()
            .map(|status| status.usable() && !status.stalled)
            .collect();
        CacheKey { stakes, following }
    }

    /// Adds the deposit queue's speed to the `amounts` in it. Returns `None` if the speed can't be
    /// read, and there is then no estimate for the activation.
    async fn read_queue_state(&self, amounts: Vec<Gwei>) -> Option<QueueState> {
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

/// A deposit's place in the queue and its expected first duty, for the status.
fn queue_progress(
    ExpectedStart { place, epoch }: ExpectedStart,
    spec: &ChainSpec,
    now: UnixMillis,
) -> DepositQueue {
    let active_ms = epoch.map(|epoch| spec.slot_start(spec.first_slot(epoch)).get());
    let latest = now.saturating_add(MAX_SHOWN_WAIT_MS).get();
    DepositQueue { place, active_ms: active_ms.filter(|active_ms| *active_ms <= latest) }
}

fn log_step(step: &DepositStep) {
    match step {
        DepositStep::Elsewhere { validators, found, planned } => {
            tracing::error!(
                validators,
                found,
                planned,
                "chain has another withdrawal address, do not deposit"
            )
        }
        DepositStep::First { validators, .. } => {
            tracing::info!(validators, "first deposit missing")
        }
        DepositStep::Settling { validators } => {
            tracing::info!(validators, "first deposit not finalized yet")
        }
        DepositStep::Rest { validators, .. } => {
            tracing::info!(validators, "withdrawal address confirmed, stake incomplete");
        }
        DepositStep::Complete => tracing::debug!("planned stake deposited"),
        DepositStep::Vanished => tracing::warn!("funded validator not found"),
        DepositStep::Unknown => {}
    }
}
