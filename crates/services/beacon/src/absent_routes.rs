//! Remembers which optional endpoints (routes) a beacon node doesn't have. Some nodes log a warning
//! for each refused request, so Hearth only asks once.
//!
//! An endpoint counts as absent if the error says so, and the node answers the request that
//! replaces it. The second condition rules out a proxy that refuses everything, and a state that
//! the node doesn't have.

use std::collections::BTreeSet;
use std::sync::{Mutex, MutexGuard, PoisonError};

use futures::future::BoxFuture;
use futures::{FutureExt as _, TryFutureExt as _};
use hearth_types::ForkName;

use crate::error::{BeaconError, Problem};

/// A request that hasn't been sent yet. It's only sent if it is awaited.
pub(crate) type Request<'a, T> = BoxFuture<'a, Result<T, BeaconError>>;

/// An endpoint, or a form of request, that not every beacon node supports.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(crate) enum OptionalRoute {
    ForkSchedule,
    ClientsV2,
    ProposersV2,
    ValidatorsByPost,
    AttestationRewards,
    BlindedBlocks,
    BlockByPost,
    BuilderPreferences,
    FeeRecipientsFromGloas,
    PayloadStatusByQuery,
    HeadV2Topic,
    HeadTopic,
    Registrations,
    HeadersFromIzar,
}

impl OptionalRoute {
    /// Whether `error` says that the node doesn't support this route.
    pub(crate) fn is_absent(self, error: &BeaconError) -> bool {
        let Problem::Status { status, message, .. } = &error.problem else { return false };
        let says = |words: &str| message.to_ascii_lowercase().contains(words);
        match self {
            // An error about a state concerns this request, and not the endpoint.
            Self::ProposersV2 if says("state") => false,
            // A 404 with any other message means that the node doesn't have the state.
            Self::AttestationRewards if *status == 404 => {
                message.is_empty() || says("route") || says("page")
            }
            // The topics are the request's only parameter, so a 400 must be about them.
            Self::HeadV2Topic | Self::HeadTopic => *status == 400,
            // Nothing in this request can be invalid, except for the endpoint itself.
            Self::Registrations if *status == 400 => true,
            // A 404 is about the block.
            Self::HeadersFromIzar => matches!(status, 500 | 501),
            // Lighthouse answers 400 for an unknown version of a known route.
            _ => {
                matches!(status, 404 | 405 | 410 | 501)
                    || (*status == 400 && says("unsupported endpoint version"))
            }
        }
    }

    /// Whether the replacement request is worth trying after this error. For proposer duties, that
    /// includes errors that don't show the route to be absent.
    fn allows_replacement(self, error: &BeaconError) -> bool {
        match (self, &error.problem) {
            (Self::ProposersV2, Problem::Status { .. }) => true,
            _ => self.is_absent(error),
        }
    }
}

/// The routes that one node is known not to support. They're forgotten when the node's version or
/// the fork changes, and when the node is down.
#[derive(Debug, Default)]
pub(crate) struct AbsentRoutes(Mutex<AbsentRouteState>);

#[derive(Debug, Default)]
struct AbsentRouteState {
    version: Option<String>,
    fork: Option<ForkName>,
    period: Period,
    absent: BTreeSet<OptionalRoute>,
}

impl AbsentRouteState {
    /// Forgets all absent routes.
    fn begin_period(&mut self) {
        self.period = Period(self.period.0.wrapping_add(1));
        self.absent.clear();
    }
}

/// Identifies the time between two resets of the absent routes. A refusal only counts if the period
/// hasn't changed since its request began, because it may be out of date otherwise.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub(crate) struct Period(u64);

impl AbsentRoutes {
    /// Records what a health check saw: the node's version and the fork at its head, each `None` if
    /// the check didn't show it. If either has changed, the absent routes are forgotten.
    pub(crate) fn record_health_check(&self, version: Option<&str>, fork: Option<ForkName>) {
        let mut known = self.known();
        let has_new_version = update_if_seen(&mut known.version, version.map(str::to_owned));
        let has_new_fork = update_if_seen(&mut known.fork, fork);
        if has_new_version || has_new_fork {
            known.begin_period();
        }
    }

    /// Forgets all absent routes after the node was down, because it may come back with different
    /// options.
    pub(crate) fn clear(&self) {
        self.known().begin_period();
    }

    pub(crate) fn period(&self) -> Period {
        self.known().period
    }

    pub(crate) fn contains(&self, route: OptionalRoute) -> bool {
        self.known().absent.contains(&route)
    }

    /// Marks `route` as absent, unless `period`, in which the refused request began, has ended.
    pub(crate) fn insert(&self, route: OptionalRoute, period: Period) {
        let mut known = self.known();
        if known.period == period {
            known.absent.insert(route);
        }
    }

    pub(crate) fn remove(&self, route: OptionalRoute) {
        self.known().absent.remove(&route);
    }

    /// Sends `request` to an optional route, or `replacement` if the node lacks that route.
    pub(crate) async fn or_replacement<T>(
        &self,
        route: OptionalRoute,
        request: Request<'_, T>,
        replacement: Request<'_, T>,
    ) -> Result<T, BeaconError> {
        if self.contains(route) {
            return match replacement.await {
                // Now the replacement is missing, so try the optional route again. A different
                // beacon node may have taken over this address, and report the same version or none
                // at all.
                Err(error) if route.is_absent(&error) => {
                    request.await.inspect(|_| self.remove(route)).or(Err(error))
                }
                answer => answer,
            };
        }

        let period = self.period();
        match request.await {
            Err(error) if route.allows_replacement(&error) => {
                let answer = replacement.await?;
                if route.is_absent(&error) {
                    self.insert(route, period);
                }
                Ok(answer)
            }
            answer => answer,
        }
    }

    /// Sends `request` to an optional route that has no replacement. Returns `None` if the node
    /// doesn't support the route.
    ///
    /// `probe` is a request that every beacon node supports. The route only counts as absent if the
    /// probe succeeds.
    pub(crate) async fn or_none<T, Other>(
        &self,
        route: OptionalRoute,
        request: Request<'_, T>,
        probe: Request<'_, Other>,
    ) -> Result<Option<T>, BeaconError> {
        if self.contains(route) {
            return Ok(None);
        }
        self.or_replacement(route, request.map_ok(Some).boxed(), probe.map_ok(|_| None).boxed())
            .await
    }

    fn known(&self) -> MutexGuard<'_, AbsentRouteState> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Stores `seen` in `known`, unless it's `None`. Returns whether it replaced a different value.
fn update_if_seen<T: PartialEq>(known: &mut Option<T>, seen: Option<T>) -> bool {
    let Some(seen) = seen else { return false };
    let differs = known.as_ref().is_some_and(|known| *known != seen);
    *known = Some(seen);
    differs
}
