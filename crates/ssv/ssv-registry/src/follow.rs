//! Keeps a part up to date while a node runs.

use std::convert::Infallible;
use std::time::{Duration, Instant};

use hearth_beacon::block_on;
use tokio::task::JoinSet;
use tokio::time::sleep;

use crate::error::RegistryError;
use crate::reader::Reader;
use crate::thread::read_chain;

/// A read from the start that finds events missing is repeated after this multiple of its duration.
const BACKOFF_FACTOR: u32 = 10;
/// Most blocks that a second read catches up between two updates. They take a few requests.
const MAX_BLOCKS_BETWEEN_UPDATES: u64 = 30_000;

/// User of a part.
pub trait Subscriber {
    /// Reads the new events, and acts on the result. It reports an error itself before it returns it.
    fn update(&mut self, reader: &mut Reader) -> impl Future<Output = Result<(), RegistryError>>;
}

/// Updates the subscriber after each `pause`, until it is dropped. Needs a thread of its own.
pub async fn follow(mut reader: Reader, mut subscriber: impl Subscriber, pause: Duration) -> Infallible {
    let mut second = SecondRead::Due(Instant::now());
    let mut has_warned = false;
    loop {
        let began = Instant::now();
        let outcome = subscriber.update(&mut reader).await;
        let next = match &outcome {
            Err(RegistryError::Unstored(_)) => pause * BACKOFF_FACTOR,
            Err(error) if error.is_of_history() && !reader.has_state() => {
                pause_after_gap(pause, began.elapsed())
            }
            _ => pause,
        };

        let is_at_head = matches!(outcome, Ok(()) | Err(RegistryError::Gap(_)));
        if is_at_head
            && let Err(error) = Box::pin(second.step(&mut reader, pause)).await
            && !has_warned
        {
            tracing::warn!(%error, "cannot upgrade registry of SSV Network");
            has_warned = true;
        }
        sleep(next).await;
    }
}

/// Time until the next attempt, after a read of this duration has found events missing.
pub fn pause_after_gap(usual: Duration, duration: Duration) -> Duration {
    usual.max(duration * BACKOFF_FACTOR)
}

/// Read from the start, next to the updates.
enum SecondRead {
    /// It may begin or continue from this time on.
    Due(Instant),
    /// It runs in another thread, so that none of its requests delays an update.
    Running { began: Instant, task: JoinSet<Result<Box<Reader>, RegistryError>> },
    /// It has reached the head, and follows it until both readers are at the same block.
    CaughtUp { began: Instant, reader: Box<Reader> },
}

impl SecondRead {
    /// Continues after an update of `first`. A failure sets the time of the next attempt.
    async fn step(&mut self, first: &mut Reader, pause: Duration) -> Result<(), RegistryError> {
        let duration = match self {
            Self::Due(_) => Duration::ZERO,
            Self::Running { began, .. } | Self::CaughtUp { began, .. } => began.elapsed(),
        };
        let retry = pause * BACKOFF_FACTOR;

        let before = std::mem::replace(self, Self::Due(Instant::now() + retry));
        *self = before.next(first).await.inspect_err(|error| {
            if error.is_of_history() {
                *self = Self::Due(Instant::now() + pause_after_gap(retry, duration));
            }
        })?;
        Ok(())
    }

    async fn next(self, first: &mut Reader) -> Result<Self, RegistryError> {
        let idle = Self::Due(Instant::now());
        Ok(match self {
            Self::Due(time) if Instant::now() < time => self,
            _ if !first.needs_second_read() => idle,
            Self::Due(_) => Self::start(Box::new(first.second()?)),
            Self::Running { began, mut task } => match task.try_join_next() {
                None => Self::Running { began, task },
                Some(Ok(read)) => Self::CaughtUp { began, reader: read? },
                Some(Err(error)) => return Err(RegistryError::System(error.into())),
            },
            Self::CaughtUp { began, mut reader } => {
                // After a deep reorg it begins again, which must not happen in this thread.
                let mut is_short = |done: u64, all: u64| all.saturating_sub(done) <= MAX_BLOCKS_BETWEEN_UPDATES;
                reader.catch_up(&mut is_short, |_| Ok(())).await?;
                reader.verify().await?;
                first.adopt(*reader)?.map_or(idle, |reader| Self::CaughtUp { began, reader: Box::new(reader) })
            }
        })
    }

    fn start(mut reader: Box<Reader>) -> Self {
        tracing::info!("upgrading registry of SSV Network");
        let mut task = JoinSet::new();
        task.spawn(read_chain(move |progress| {
            block_on(reader.read(progress)).map_err(RegistryError::System)??;
            Ok(reader)
        }));
        Self::Running { began: Instant::now(), task }
    }
}
