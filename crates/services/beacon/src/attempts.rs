//! Retries one request until its deadline, after any error. Reads, submissions and announcements
//! all use this.
//!
//! Each beacon node has its own backoff, so one that hangs or fails never delays the retries at
//! another. Nodes are identified by their index in the owner's list.

use std::collections::BTreeMap;
use std::future::{Ready, ready};
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt as _;
use futures::future::{Join, join};
use futures::stream::FuturesUnordered;
use hearth_duties::BeaconFailure;
use hearth_types::Backoff;
use tokio::time::{Instant, sleep_until, timeout_at};

use crate::error::Failures;
use crate::node::BeaconNode;
use crate::nodes::BeaconNodes;
use crate::retry::{REPORT_LEAD, duty_backoff};

/// For how long a request is retried.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Limits {
    pub(crate) deadline: Instant,
    /// Ends the retries before the deadline, to leave time for a fallback. An attempt that has
    /// begun can still succeed.
    pub(crate) last_retry: Option<Instant>,
    /// Retries an attempt that gets no response for this long, although it keeps running. A block
    /// has no time to wait for a connection that may be dead.
    pub(crate) patience: Option<Duration>,
}

impl Limits {
    pub(crate) const fn until(deadline: Instant) -> Self {
        Self { deadline, last_retry: None, patience: None }
    }
}

/// The attempts of one request, at every node for which [`Self::start`] was called.
pub(crate) struct Attempts<Attempt, Answer: Future> {
    /// Sends the request to the node with this index.
    attempt: Attempt,
    limits: Limits,
    nodes: Vec<NodeAttempts>,
    in_flight: FuturesUnordered<Join<Ready<usize>, Answer>>,
    /// When each node gets its next attempt.
    retries: BTreeMap<usize, Instant>,
    failures: Failures,
}

struct NodeAttempts {
    client: Arc<BeaconNode>,
    backoff: Backoff,
    /// The pause after the latest attempt, if that fails.
    pause: Duration,
    ended: usize,
}

impl<T, Attempt, Answer> Attempts<Attempt, Answer>
where
    Attempt: Fn(usize, Arc<BeaconNode>) -> Answer,
    Answer: Future<Output = Result<T, BeaconFailure>>,
{
    pub(crate) fn new(all: &BeaconNodes, limits: Limits, attempt: Attempt) -> Self {
        let nodes = all.nodes.iter().map(|node| NodeAttempts {
            client: node.for_duty(&all.spec, limits.deadline),
            backoff: duty_backoff(&all.spec),
            pause: Duration::ZERO,
            ended: 0,
        });
        Self {
            attempt,
            limits,
            nodes: nodes.collect(),
            in_flight: FuturesUnordered::new(),
            retries: BTreeMap::new(),
            failures: Failures::default(),
        }
    }

    /// Starts asking these nodes. Each of them is retried until it succeeds.
    pub(crate) fn start(&mut self, nodes: impl IntoIterator<Item = usize>) {
        for index in nodes {
            self.send(index);
        }
    }

    /// Waits for an attempt to end, and returns its node and, unless it failed, its response.
    /// Returns `None` at the deadline, or once nothing is left to try. Cancel-safe.
    pub(crate) async fn next(&mut self) -> Option<(usize, Option<T>)> {
        loop {
            let retry = self.retries.iter().map(|(index, at)| (*at, *index)).min();
            let Limits { deadline, .. } = self.limits;
            let end = match retry {
                _ if !self.in_flight.is_empty() => deadline,
                Some(_) => deadline.checked_sub(REPORT_LEAD)?,
                None => return None,
            };
            let retry = retry.filter(|(at, _)| *at + REPORT_LEAD < deadline);

            tokio::select! {
                biased;
                Some((index, outcome)) = self.in_flight.next() => {
                    return Some((index, self.record(index, outcome)));
                }
                () = sleep_until(retry.map_or(end, |(at, _)| at)) => self.send(retry?.1),
            }
        }
    }

    /// Starts one group of nodes after the other, and returns the first successful response with its
    /// node. The next group starts once each node in this one has failed, or after `delay`. The
    /// earlier groups are still waited for and retried.
    pub(crate) async fn first_answer(
        &mut self,
        groups: &[Vec<usize>],
        delay: Duration,
    ) -> Option<(usize, T)> {
        for group in groups {
            self.start(group.iter().copied());
            let until = Instant::now() + delay;
            while group.iter().any(|index| self.ended(*index) == 0) {
                let Ok(outcome) = timeout_at(until, self.next()).await else { break };
                if let (index, Some(answer)) = outcome? {
                    return Some((index, answer));
                }
            }
        }

        loop {
            if let (index, Some(answer)) = self.next().await? {
                return Some((index, answer));
            }
        }
    }

    /// How many attempts at this node have succeeded or failed.
    pub(crate) fn ended(&self, index: usize) -> usize {
        self.nodes.get(index).map_or(0, |node| node.ended)
    }

    /// Reports the last failure of each node.
    pub(crate) fn into_failure(self) -> BeaconFailure {
        self.failures.combine()
    }

    fn send(&mut self, index: usize) {
        self.retries.remove(&index);
        let Some(node) = self.nodes.get_mut(index) else { return };
        node.pause = node.backoff.failed(rand::random());
        self.in_flight.push(join(ready(index), (self.attempt)(index, Arc::clone(&node.client))));

        if let Some(patience) = self.limits.patience {
            self.schedule_retry(index, Instant::now() + patience);
        }
    }

    fn record(&mut self, index: usize, outcome: Result<T, BeaconFailure>) -> Option<T> {
        self.nodes.get_mut(index)?.ended += 1;
        match outcome {
            Ok(answer) => {
                self.retries.remove(&index);
                Some(answer)
            }
            Err(failure) => {
                self.failures.add(index, failure);
                self.schedule_retry(index, Instant::now());
                None
            }
        }
    }

    fn schedule_retry(&mut self, index: usize, failed_at: Instant) {
        let Some(node) = self.nodes.get(index) else { return };
        let at = failed_at + node.pause;
        if self.limits.last_retry.is_none_or(|last| at <= last) {
            let scheduled = self.retries.entry(index).or_insert(at);
            *scheduled = at.min(*scheduled);
        }
    }
}
