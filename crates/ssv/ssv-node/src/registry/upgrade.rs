//! Reads all events a second time, for a database without bindings.
//!
//! An earlier version kept neither removed nor ignored registrations, so only the events show the first validator of
//! a key share. They take hours. The old state keeps the duties running until the new one has reached its block.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use hearth_ssv::contract::{Follower, Gap, NetworkState};
use hearth_ssv_owner::commands::{ChainError, WATCHED_BLOCKS, advance};

use super::store::Store;
use super::{DISTANCE, Followed, Registry, Stop};

/// Pause after a failure. The read then continues at the same block.
const RETRY: Duration = Duration::from_mins(5);
/// Pause after events were missing. The read then begins again.
const RESTART: Duration = Duration::from_hours(6);

/// Progress of the second read.
pub(super) enum Upgrade {
    /// It begins or continues at this time.
    Due(Instant),
    Reading(Box<SecondRead>),
    /// The state has its bindings.
    Done,
}

/// Second read with its own database, so that it continues after a restart.
pub(super) struct SecondRead {
    store: Store,
    follower: Follower,
}

impl Registry {
    /// Continues the second read for about this time. No failure of it stops a duty.
    pub(super) async fn upgrade(&self, followed: &mut Followed, limit: Duration) {
        let knows_bindings = followed.state.knows_bindings();
        let second = match std::mem::replace(&mut followed.upgrade, Upgrade::Done) {
            Upgrade::Done => return,
            finished if knows_bindings => {
                drop(finished);
                return Store::remove(&self.second_path());
            }
            Upgrade::Due(time) if Instant::now() < time => {
                followed.upgrade = Upgrade::Due(time);
                return;
            }
            Upgrade::Due(_) => None,
            Upgrade::Reading(second) => Some(*second),
        };
        followed.upgrade = self.read_again(second, followed, limit).await.unwrap_or_else(|stop| {
            let (error, pause) = match stop {
                Stop::Chain(error) if error.is_of_history() => {
                    Store::remove(&self.second_path());
                    (error.to_string(), RESTART)
                }
                Stop::Chain(error) => (error.to_string(), RETRY),
                Stop::Store(error) => (error.to_string(), RETRY),
            };
            tracing::warn!(error, "cannot upgrade registry of SSV Network");
            Upgrade::Due(Instant::now() + pause)
        });
    }

    async fn read_again(
        &self,
        second: Option<SecondRead>,
        followed: &mut Followed,
        limit: Duration,
    ) -> Result<Upgrade, Stop> {
        let SecondRead { mut store, mut follower } = second.map_or_else(|| self.open_second(), Ok)?;
        let began = Instant::now();
        while let Some(request) = follower.request() {
            let before = follower.state().position();
            advance(&self.client, &mut follower, request).await?;
            let position = follower.state().position();
            if position != before {
                store.save(position, &follower.take_rows()).map_err(Stop::Store)?;
            }
            if began.elapsed() >= limit {
                return Ok(Upgrade::Reading(Box::new(SecondRead { store, follower })));
            }
        }

        let state = follower.into_state();
        // At a later block, the requests of owners in between would be lost.
        if state.position() != followed.state.position() {
            return Ok(Upgrade::Reading(Box::new(SecondRead { store, follower: self.follower(state) })));
        }
        self.check_complete(&state, &followed.state)?;
        followed.store.replace_state(&store).map_err(Stop::Store)?;
        followed.state = state;
        followed.has_changed = true;
        Ok(Upgrade::Due(Instant::now()))
    }

    /// Fails if the execution client has left out events. It may have pruned them since the first read.
    fn check_complete(&self, second: &NetworkState, first: &NetworkState) -> Result<(), ChainError> {
        let counted = first.registration_count();
        let seen = second.registration_count();
        match second.gap(&self.network) {
            Some(gap) => Err(ChainError::Gap(gap)),
            None if seen < counted => Err(ChainError::Gap(Gap::Validators { counted, seen })),
            None if second.operators().len() < first.operators().len() => Err(ChainError::NoHistory),
            None => Ok(()),
        }
    }

    fn open_second(&self) -> Result<SecondRead, Stop> {
        let (store, state) = Store::open(&self.second_path(), &self.network, &self.key).map_err(Stop::Store)?;
        tracing::info!("upgrading registry of SSV Network");
        Ok(SecondRead { store, follower: self.follower(state) })
    }

    fn follower(&self, state: NetworkState) -> Follower {
        Follower::new(self.network, state).at_distance(DISTANCE).in_ranges_of(WATCHED_BLOCKS)
    }

    fn second_path(&self) -> PathBuf {
        self.path.with_extension("new.sqlite")
    }
}
