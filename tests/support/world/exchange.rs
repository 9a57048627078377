//! One request of an operator to its two beacon nodes, on virtual time. This models the beacon
//! adapter, which the simulations bypass: it falls back to the second node, and retries each node
//! until the request's deadline.
//!
//! A *hiccup* is an error that a healthy beacon node has now and then. Any request can have them,
//! but only in its first two attempts at each node, so they must never cost a duty.

use hearth_beacon::{LASTING_REFUSAL_ATTEMPTS, duty_backoff};
use hearth_duties::{
    BeaconFailure, BeaconRequest, BeaconResponse, RequestWithDeadline, SignedDuty,
};
use hearth_sim::chain::{BeaconNodeId, Chain, ChainView};
use hearth_types::{Backoff, ChainSpec, Slot, UnixMillis};
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

use crate::responses::{failed_response, failure_of};

/// The message of a beacon node that has a lasting fault.
pub const SYNCING: &str = "503: the beacon node is syncing";

/// The most hiccups that one request has at one node.
const MAX_HICCUPS: u8 = 2;
/// The adapter gives up this long before the deadline.
const REPORT_LEAD_MS: u64 = 50;
/// The number of an operator's second beacon node is this much higher than that of its first.
const SECOND_NODE: u8 = 128;

/// The source of a simulation's hiccups. It has its own random stream.
#[derive(Debug)]
pub struct Hiccups {
    rng: ChaCha8Rng,
    is_enabled: bool,
}

impl Hiccups {
    /// A third of all first attempts fail, and a third of their repeats.
    pub fn seeded(seed: u64) -> Self {
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        rng.set_stream(1);
        Self { rng, is_enabled: true }
    }

    /// Ends the hiccups. This is only for scripted tests that depend on exact times.
    pub const fn disable(&mut self) {
        self.is_enabled = false;
    }

    /// Begins a request at `now`. Call [`Exchange::step`] for its first attempt.
    pub fn begin(
        &mut self,
        spec: &ChainSpec,
        request: RequestWithDeadline,
        now: UnixMillis,
    ) -> Exchange {
        let mut rng = ChaCha8Rng::from_rng(&mut self.rng);
        let nodes = [(); 2].map(|()| {
            let count = (0..MAX_HICCUPS).take_while(|_| self.is_enabled && rng.random_ratio(1, 3));
            Attempts::new(count.count(), duty_backoff(spec), Some(now))
        });
        Exchange {
            query: request.query,
            deadline: request.until,
            rng,
            nodes,
            response_ms: 0,
            outcome: Outcome::Open(None),
        }
    }
}

/// How an operator's only beacon node treats a request.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Service {
    /// How long the request waits before its first attempt.
    pub(crate) queued_ms: u64,
    /// How many attempts fail.
    pub(crate) hiccups: usize,
    /// How long the response to the successful attempt takes.
    pub(crate) response_ms: u64,
}

/// The state of an operator's beacon nodes at one moment. Both have the same view and the same
/// lasting faults.
#[derive(Clone, Copy, Debug)]
pub struct Condition {
    /// The view of the first node.
    pub view: ChainView,
    /// How long they take to respond to this request, or `None` if they refuse it.
    pub delay_ms: Option<u64>,
}

/// The two beacon nodes of the operator whose first one has this view.
pub fn beacon_nodes(first: ChainView) -> [BeaconNodeId; 2] {
    views(first).map(ChainView::node)
}

fn views(first: ChainView) -> [ChainView; 2] {
    [first, ChainView { number: first.number + SECOND_NODE, ..first }]
}

/// A request in progress.
#[derive(Debug)]
pub struct Exchange {
    query: BeaconRequest,
    deadline: UnixMillis,
    rng: ChaCha8Rng,
    nodes: [Attempts; 2],
    /// The response time in addition to that of the [`Condition`].
    response_ms: u64,
    outcome: Outcome,
}

/// The attempts at one node.
#[derive(Debug)]
struct Attempts {
    hiccups_left: usize,
    backoff: Backoff,
    next: Option<UnixMillis>,
    failures: usize,
}

#[derive(Debug)]
enum Outcome {
    /// No attempt has succeeded. This holds the last refusal.
    Open(Option<BeaconFailure>),
    /// A node has sent this response, which arrives at this time.
    Arriving(UnixMillis, BeaconResponse),
    /// The operator has its response.
    Delivered,
}

impl Exchange {
    /// Begins a request of an operator that has no second beacon node.
    pub(crate) fn with_one_node(
        spec: &ChainSpec,
        request: RequestWithDeadline,
        now: UnixMillis,
        service: Service,
        rng: ChaCha8Rng,
    ) -> Self {
        let backoff = duty_backoff(spec);
        let next = Some(now.saturating_add(service.queued_ms));
        Self {
            query: request.query,
            deadline: request.until,
            rng,
            nodes: [Attempts::new(service.hiccups, backoff, next), Attempts::new(0, backoff, None)],
            response_ms: service.response_ms,
            outcome: Outcome::Open(None),
        }
    }

    /// The request.
    pub const fn query(&self) -> &BeaconRequest {
        &self.query
    }

    /// Whether all nodes keep refusing the request.
    pub(crate) fn is_refused(&self) -> bool {
        let mut used = self.nodes.iter().filter(|node| node.next.is_some() || node.failures > 0);
        matches!(self.outcome, Outcome::Open(Some(_)))
            && used.all(|node| node.failures >= LASTING_REFUSAL_ATTEMPTS)
    }

    /// When to call [`Self::step`] again, or `None` once the exchange is over.
    pub fn next_step(&self) -> Option<UnixMillis> {
        let delivery = match self.outcome {
            Outcome::Open(_) => Some(self.gives_up_at()),
            Outcome::Arriving(at, _) => Some(at),
            Outcome::Delivered => None,
        };
        self.nodes.iter().filter_map(|node| node.next).chain(delivery).min()
    }

    /// Makes the attempts that are due, and returns the response if the operator gets it now.
    /// `serve` handles an attempt that reaches a node, as [`Chain::answer`] does.
    pub fn step(
        &mut self,
        now: UnixMillis,
        chain: &mut Chain,
        condition: Condition,
        mut serve: impl FnMut(&mut Chain, BeaconRequest, ChainView) -> BeaconResponse,
    ) -> Option<BeaconResponse> {
        let is_announcement = matches!(self.query, BeaconRequest::Announce(_));
        let goes_to_both = is_announcement || matches!(self.query, BeaconRequest::Submit { .. });
        let gives_up_at = self.gives_up_at();

        for (node, view) in self.nodes.iter_mut().zip(views(condition.view)) {
            let is_needed = goes_to_both || matches!(self.outcome, Outcome::Open(_));
            if !is_needed || node.next.take_if(|at| *at <= now).is_none() {
                continue;
            }
            if let Some(at) = chain.held_until(&self.query, view, now) {
                node.next = Some(at);
                continue;
            }

            let request = || serve(chain, self.query.clone(), view);
            let result = match condition.delay_ms {
                Some(_) => node.attempt(&mut self.rng, request),
                None => Err(BeaconFailure::Refused(SYNCING.to_owned())),
            };
            let failure = match result {
                Ok(response) => match failure_of(&response) {
                    Some(refusal) if !is_exit(&self.query) => refusal.clone(),
                    _ => {
                        let delay_ms = condition.delay_ms.unwrap_or(0) + self.response_ms;
                        let at = now.saturating_add(delay_ms);
                        if matches!(self.outcome, Outcome::Open(_)) && at <= self.deadline {
                            self.outcome = Outcome::Arriving(at, response);
                        }
                        continue;
                    }
                },
                Err(failure) => failure,
            };

            node.failures += 1;
            let pause = node.backoff.failed(self.rng.random());
            let retry =
                now.saturating_add(u64::try_from(pause.as_millis()).expect("at most a slot"));
            node.next = (retry < gives_up_at).then_some(retry);
            if let Outcome::Open(last) = &mut self.outcome
                && matches!(failure, BeaconFailure::Refused(_))
            {
                *last = Some(failure);
            }
        }

        let response = self.deliver(now);
        // Only an announcement has to reach both nodes.
        if !is_announcement && !matches!(self.outcome, Outcome::Open(_)) {
            self.nodes.iter_mut().for_each(|node| node.next = None);
        }
        response
    }

    fn deliver(&mut self, now: UnixMillis) -> Option<BeaconResponse> {
        match std::mem::replace(&mut self.outcome, Outcome::Delivered) {
            Outcome::Arriving(at, response) if at <= now => Some(response),
            Outcome::Open(refusal) if self.gives_up_at() <= now => {
                let silence = BeaconFailure::Unreachable("the deadline passed first".to_owned());
                Some(failed_response(self.query.clone(), refusal.unwrap_or(silence)))
            }
            unchanged => {
                self.outcome = unchanged;
                None
            }
        }
    }

    fn gives_up_at(&self) -> UnixMillis {
        self.deadline.saturating_sub(REPORT_LEAD_MS)
    }
}

impl Attempts {
    const fn new(hiccups_left: usize, backoff: Backoff, next: Option<UnixMillis>) -> Self {
        Self { hiccups_left, backoff, next, failures: 0 }
    }

    /// Makes one attempt at a healthy node, which acts by calling `request`.
    fn attempt(
        &mut self,
        rng: &mut ChaCha8Rng,
        request: impl FnOnce() -> BeaconResponse,
    ) -> Result<BeaconResponse, BeaconFailure> {
        let Some(left) = self.hiccups_left.checked_sub(1) else { return Ok(request()) };
        self.hiccups_left = left;

        Err(match rng.random_range(0..4) {
            0 => BeaconFailure::Refused("500: internal server error".to_owned()),
            1 => BeaconFailure::Refused("404: not imported yet".to_owned()),
            2 => BeaconFailure::Unreachable("the connection was closed".to_owned()),
            _ => {
                let _lost = request();
                BeaconFailure::Unreachable("the response was lost".to_owned())
            }
        })
    }
}

/// The slot of the block that a request submits, if it does.
pub(crate) const fn block_slot(query: &BeaconRequest) -> Option<Slot> {
    match query {
        BeaconRequest::Submit { duty, finished: SignedDuty::Block(..) } => Some(duty.slot),
        _ => None,
    }
}

/// The same for a payload.
pub(crate) const fn payload_slot(query: &BeaconRequest) -> Option<Slot> {
    match query {
        BeaconRequest::Submit { duty, finished: SignedDuty::Payload(..) } => Some(duty.slot),
        _ => None,
    }
}

/// The chain's refusal of an exit is final.
const fn is_exit(query: &BeaconRequest) -> bool {
    matches!(query, BeaconRequest::Submit { finished: SignedDuty::Exits(_), .. })
}
