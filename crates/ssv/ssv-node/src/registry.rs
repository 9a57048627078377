//! Reads the events of the contract, and tells the other parts what follows from them.
//!
//! Source: ssv-network.md 2.

mod roster;
mod store;
#[cfg(test)]
mod tests;
mod upgrade;

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use hearth_api::ssv_operator::OperatorTerms;
use hearth_beacon::{CallOutcome, ExecutionClient};
use hearth_home::clock;
use hearth_ssv::contract::{
    Contracts, Event as ContractEvent, Follower, NetworkState, View, short_ether, yearly,
};
use hearth_ssv::{OperatorId, OperatorPublicKey};
use hearth_ssv_duties::{Directory, Input, MessageValidator, OwnerEvent};
use hearth_ssv_owner::BACKOFF_FACTOR;
use hearth_ssv_owner::commands::{ChainError, WATCHED_BLOCKS, advance};
use hearth_types::{ChainSpec, ContractLog, OwnerAddress, SsvNetwork, UnixMillis, ValidatorPubkey};
use roster::LeftOut;
pub use roster::select_roster;
use store::Store;
use tokio::sync::watch;
use tokio::time::sleep;
use upgrade::Upgrade;

pub(crate) use self::store::running_shares;
use crate::event::{Event, Events};
use crate::operator::Reading;

/// Blocks behind the newest one at which the other programs read. All must start and stop a validator together.
const DISTANCE: u64 = 8;
/// Blocks for which the request of an owner is performed. Earlier ones have been.
const RECENT_BLOCKS: u64 = 32;
/// Duration of a read from which on its newest block shows nothing about the execution client.
const LONG_READ: Duration = Duration::from_mins(5);
/// Time between two questions about the fee and the earnings.
const TERMS_PAUSE: Duration = Duration::from_mins(5);

/// Reader of the registry.
pub(crate) struct Registry {
    pub(crate) path: PathBuf,
    pub(crate) network: SsvNetwork,
    pub(crate) key: OperatorPublicKey,
    pub(crate) client: ExecutionClient,
    pub(crate) spec: Arc<ChainSpec>,
    pub(crate) message_validator: Arc<Mutex<MessageValidator>>,
    pub(crate) directory: watch::Sender<Arc<Directory>>,
    pub(crate) events: Events,
}

/// Reason why a read has ended early.
enum Stop {
    Chain(ChainError),
    /// The database lacks changes of the state in memory.
    Store(rusqlite::Error),
}

impl<E: Into<ChainError>> From<E> for Stop {
    fn from(error: E) -> Self {
        Self::Chain(error.into())
    }
}

/// State between two reads.
struct Followed {
    store: Store,
    state: NetworkState,
    /// Time of the newest block at the last read. `None`: it is unknown.
    newest_time: Option<UnixMillis>,
    /// Whether the roster is older than the state.
    has_changed: bool,
    /// Logs that may be requests of owners, until the state has reached them.
    logs: Vec<ContractLog>,
    terms_at: Option<Instant>,
    /// Validators that the latest roster lacks.
    left_out: LeftOut,
    upgrade: Upgrade,
}

impl Followed {
    fn new(store: Store, state: NetworkState) -> Self {
        Self {
            newest_time: store.newest_time(),
            store,
            state,
            has_changed: true,
            logs: Vec::new(),
            terms_at: None,
            left_out: LeftOut::new(),
            upgrade: Upgrade::Due(Instant::now()),
        }
    }
}

impl Registry {
    /// Reads until it is dropped.
    pub(crate) async fn run(self) {
        let pause = Duration::from_millis(self.spec.slot_ms() / 2);
        loop {
            let error = match Store::open(&self.path, &self.network, &self.key) {
                Ok((store, state)) => self.follow(Followed::new(store, state), pause).await,
                Err(error) => error,
            };
            self.events.send(Event::Reading(Reading::Failed(format!("{}: {error}", self.path.display()))));
            sleep(10 * pause).await;
        }
    }

    /// Reads until the database fails.
    async fn follow(&self, mut followed: Followed, pause: Duration) -> rusqlite::Error {
        loop {
            let began = Instant::now();
            let mut pause = pause;
            let reading = match self.read(&mut followed).await {
                // The blocks that came during a long read are missing.
                Ok(()) if began.elapsed() > LONG_READ => continue,
                Ok(()) => Reading::Current(
                    followed.newest_time.and_then(|time| self.spec.slot_at(time)).unwrap_or_default(),
                ),
                Err(Stop::Store(error)) => return error,
                // Another client may have the events, or this one later.
                Err(Stop::Chain(error)) if error.is_of_history() => {
                    if let Err(error) = followed.store.save(None, &[]) {
                        return error;
                    }
                    followed.state = NetworkState::of_operator(&self.key);
                    followed.has_changed = true;
                    pause = pause.max(began.elapsed() * BACKOFF_FACTOR);
                    Reading::Gap(error.to_string())
                }
                Err(Stop::Chain(error)) => Reading::Failed(error.to_string()),
            };
            let is_current = matches!(reading, Reading::Current(_));
            self.events.send(Event::Reading(reading));
            if is_current {
                self.upgrade(&mut followed, pause).await;
            }
            sleep(pause).await;
        }
    }

    /// Reads all new events.
    async fn read(&self, followed: &mut Followed) -> Result<(), Stop> {
        let expected = self.network.chain_id;
        let found = self.client.chain_id().await?;
        if found != expected {
            return Err(ChainError::ClusterChain { expected, found }.into());
        }
        let mut follower = Follower::new(self.network, std::mem::take(&mut followed.state))
            .after(followed.newest_time)
            .at_distance(DISTANCE)
            .in_ranges_of(WATCHED_BLOCKS);
        let caught_up = self.catch_up(&mut follower, followed).await;
        followed.newest_time = follower.newest_time();
        followed.state = follower.into_state();
        caught_up?;
        let state = &followed.state;
        if let Some(gap) = state.gap(&self.network) {
            return Err(ChainError::Gap(gap).into());
        }
        if state.operators().is_empty() {
            return Err(ChainError::NoHistory.into());
        }
        let asks = followed.has_changed || followed.terms_at.is_none_or(|at| at.elapsed() >= TERMS_PAUSE);
        // Only the contract knows of an operator after the last one that the events show.
        if let Some((next, gap)) = state.next_operator().filter(|_| asks && self.network.has_all_numbers)
            && self.answer(&Contracts::of(&self.network).validators_of(next), state).await.flatten().is_some()
        {
            return Err(ChainError::Gap(gap).into());
        }
        if followed.has_changed {
            self.publish(followed).map_err(Stop::Store)?;
        }
        self.pass_requests(followed).await?;
        if asks {
            followed.terms_at = Some(Instant::now());
            self.terms(&followed.state)
                .await
                .into_iter()
                .for_each(|terms| self.events.send(Event::Terms(terms)));
        }
        Ok(())
    }

    async fn catch_up(&self, follower: &mut Follower, followed: &mut Followed) -> Result<(), Stop> {
        let mut received = Vec::new();
        while let Some(request) = follower.request() {
            let before = follower.state().position();
            let began = Instant::now();
            let logs = advance(&self.client, follower, request).await?;
            if matches!(request, hearth_ssv::contract::Request::Logs { .. }) {
                received = logs;
            }
            let position = follower.state().position();
            if position == before {
                continue;
            }
            let rows = follower.take_rows();
            followed.store.save(position, &rows).map_err(Stop::Store)?;
            if let Some(time) = follower.newest_time() {
                followed.store.save_newest_time(time).map_err(Stop::Store)?;
            }
            followed.has_changed |= !rows.is_empty() || position.is_none();
            let number = position.map_or(0, |block| block.number);
            let (done, all) = follower.progress();
            followed.logs.append(&mut received);
            followed
                .logs
                .retain(|log| (number.saturating_sub(RECENT_BLOCKS)..=number).contains(&log.block.number));
            if all.saturating_sub(done) > RECENT_BLOCKS {
                self.events.send(Event::Reading(Reading::Behind(done.saturating_mul(100) / all)));
                // The beacon node needs the execution client as well.
                sleep(began.elapsed()).await;
            }
        }
        Ok(())
    }

    /// Sends the roster to the event loop, and the directory to the message validation.
    fn publish(&self, followed: &mut Followed) -> rusqlite::Result<()> {
        let Followed { store, state, newest_time, .. } = followed;
        // The follower has checked that the clock is at most minutes ahead of the chain. It may be behind.
        let now = clock::now().max(newest_time.unwrap_or_default());
        let next = self.spec.epoch_of(self.spec.slot_at(now).unwrap_or_default()).next();
        let (roster, left_out) = roster::select(state, store, next)?;
        let subnets: BTreeSet<u8> =
            roster.committees.iter().map(|committee| committee.seats.id().subnet()).collect();
        let directory = Arc::new(Directory::of(state, &subnets));
        self.message_validator.lock().unwrap_or_else(PoisonError::into_inner).directory =
            Arc::clone(&directory);
        self.directory.send_replace(directory);
        self.events.send(Event::Roster(roster));
        self.events.send(Event::LeftOut(left_out.len()));
        for (validator, reason) in &left_out {
            if followed.left_out.get(validator) != Some(reason) {
                tracing::warn!(%validator, %reason, "validator left out");
            }
        }
        followed.left_out = left_out;
        followed.has_changed = false;
        Ok(())
    }

    /// Passes on the recent exits and changes of fee recipients.
    async fn pass_requests(&self, Followed { state, logs, .. }: &mut Followed) -> Result<(), Stop> {
        while let Some(log) = logs.first() {
            let is_of = |owner: OwnerAddress, validator: &ValidatorPubkey| {
                state.registration(validator).is_some_and(|known| known.cluster.owner == owner)
            };
            let (event, validators): (_, Vec<ValidatorPubkey>) = match ContractEvent::decode(log) {
                Some(ContractEvent::ValidatorExited { owner, validator, .. }) => {
                    let validator = validator.try_into().ok().map(ValidatorPubkey::new);
                    (
                        OwnerEvent::Exit,
                        validator.into_iter().filter(|validator| is_of(owner, validator)).collect(),
                    )
                }
                Some(ContractEvent::FeeRecipientChanged { owner, .. }) => {
                    let own = state.own_registrations().map(|(validator, ..)| *validator);
                    (OwnerEvent::FeeRecipient, own.filter(|validator| is_of(owner, validator)).collect())
                }
                _ => (OwnerEvent::Exit, Vec::new()),
            };
            let block =
                if validators.is_empty() { None } else { self.client.block(Some(log.block.number)).await? };
            if let Some(slot) =
                block.filter(|found| found.block == log.block).and_then(|found| self.spec.slot_at(found.time))
            {
                for validator in validators {
                    if event == OwnerEvent::Exit {
                        self.message_validator
                            .lock()
                            .unwrap_or_else(PoisonError::into_inner)
                            .expect_exit(validator, slot);
                    }
                    self.events.send(Event::Input(Input::Owner(slot, validator, event)));
                }
            }
            logs.remove(0);
        }
        Ok(())
    }

    async fn terms(&self, state: &NetworkState) -> Option<OperatorTerms> {
        let me: OperatorId = state.own_operator()?;
        let facts = self.answer(&Contracts::of(&self.network).operator(me), state).await?;
        let earnings = short_ether(self.answer(&Contracts::of(&self.network).earnings(me), state).await?);
        Some(OperatorTerms {
            yearly_fee: short_ether(yearly(facts.fee)),
            earnings,
            is_private: facts.is_private,
        })
    }

    /// Answer of the contract at the block of the state. `None`: there is none, which stops no duty.
    async fn answer<T>(&self, view: &View<T>, state: &NetworkState) -> Option<T> {
        match self.client.try_call(&view.call, state.position().map(|block| block.number)).await.ok()? {
            CallOutcome::Returned(bytes) => view.read(&bytes),
            CallOutcome::Reverted(_) => None,
        }
    }
}
