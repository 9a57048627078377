//! Monitors the running clients, from checkpoint sync until they reach the head of the chain, and
//! adds their URLs to the node's settings once they can be used.

use hearth_api::clients::ClientLayer;
use hearth_status::FillTrend;
use hearth_types::{HOUR_MS, MINUTE_MS};

use super::confirm::begin_check;
use super::{Host, Manager, blocking};
use crate::checkpoint::CheckpointStage;
use crate::orders::Orders;
use crate::probe::{ClientReadings, Prober};
use crate::setup::Setup;
use crate::volume::used_bytes;
use crate::{GIB, RESERVE_GIB};

/// How long a beacon node gets to load its state and respond. Some clients take minutes to download
/// the state.
const STATE_LOAD_TIMEOUT_MS: u64 = 30 * MINUTE_MS;
/// Time between measurements of the database's size, and between reviews of the node's settings.
const MEASURE_INTERVAL_MS: u64 = MINUTE_MS;
/// How long the head may stand still before that's reported.
const STANDSTILL_MS: u64 = 3 * MINUTE_MS;

/// What the manager has observed about the running clients.
#[derive(Default)]
pub(super) struct SyncMonitor {
    /// The clients' latest responses.
    pub(super) seen: ClientReadings,
    /// Whether the node can use the clients for duties.
    pub(super) is_ready: bool,
    /// When the wait for confirmations of the checkpoint began.
    pub(super) checking_ms: Option<u64>,
    /// When the cluster was first seen running during that wait.
    pub(super) connecting_ms: Option<u64>,
    /// When confirmations were last requested.
    pub(super) asked_ms: u64,
    /// Whether a majority of the other operators was connected at some point during that wait.
    pub(super) has_seen_majority: bool,
    /// When the confirmations were first sufficient. The wait for the operators' replies starts
    /// then.
    pub(super) confirmable_ms: Option<u64>,
    /// The estimated number of days until the clients run out of disk space.
    pub(super) full_in_days: Option<u32>,
    trend: FillTrend,
    /// When the consensus client was first seen running, while it loads its state.
    loading_ms: Option<u64>,
    /// How many checkpoint providers in a row it has failed to load a state from.
    pub(super) failed_loads: usize,
    /// Its last log lines from the latest of those failures.
    pub(super) loading_lines: Vec<String>,
    /// When the fee recipient was last read from the node.
    reviewed_ms: u64,
    /// The first and latest measurements of the execution client's data while it syncs, each as
    /// `(time_ms, bytes)`.
    growth: Option<[(u64, u64); 2]>,
    /// Since when the beacon node has been reporting the same head, or no head.
    head_since_ms: Option<u64>,
}

impl SyncMonitor {
    /// Stores the clients' latest responses, and notes whether the head has moved.
    fn see(&mut self, seen: ClientReadings, now_ms: u64) {
        // Also start over if the stored time is in the future, because the clock may have been
        // ahead.
        if seen.head != self.seen.head
            || self.head_since_ms.is_none_or(|since_ms| since_ms > now_ms)
        {
            self.head_since_ms = Some(now_ms);
        }
        self.seen = seen;
    }

    /// Whether the beacon node has reported no new head for unusually long. It may not answer at
    /// all.
    pub(super) fn has_stopped(&self, now_ms: u64) -> bool {
        self.head_since_ms.is_some_and(|since_ms| now_ms.saturating_sub(since_ms) >= STANDSTILL_MS)
    }

    /// Minutes for which the head of the beacon node has not moved, if that is unusually long.
    pub(super) fn standstill_minutes(&self, now_ms: u64) -> Option<u64> {
        let still_ms = now_ms.saturating_sub(self.head_since_ms?);
        (self.seen.head.is_some() && self.has_stopped(now_ms)).then_some(still_ms / MINUTE_MS)
    }

    /// Estimates the execution client's sync progress from the growth of its data. Returns the
    /// percentage, and the milliseconds left if the data is growing. `None` if there's no
    /// measurement, or the data has reached its expected size.
    pub(super) fn estimate(&self, setup: &Setup) -> Option<(u8, Option<u64>)> {
        let [(first_ms, first), (latest_ms, latest)] = self.growth?;
        let recipe = &setup.client(ClientLayer::Execution).package.client.recipe;
        let expected =
            setup.network.scaled(recipe.data_gib(setup.short_history)).saturating_mul(GIB);
        let rest = expected.checked_sub(latest).filter(|rest| *rest > 0)?;

        let left_ms = u128::from(rest) * u128::from(latest_ms.saturating_sub(first_ms));
        let left_ms = left_ms
            .checked_div(latest.saturating_sub(first).into())
            .and_then(|ms| ms.try_into().ok());
        Some(((u128::from(latest) * 100 / u128::from(expected)).try_into().ok()?, left_ms))
    }
}

impl<H: Host> Manager<H> {
    /// Polls the clients once, and advances checkpoint sync, readiness and the node's settings.
    pub(super) async fn follow(
        &mut self,
        setup: &mut Setup,
        orders: &Orders,
        web: &Prober,
        now_ms: u64,
    ) {
        let report = self.run.report.clone().unwrap_or_default();
        let runs =
            |layer| report.process_for(layer, orders).is_some_and(|process| process.is_running);
        let following = &mut self.run.following;
        // Only ask if the current process is running, because an earlier one may still respond on
        // the same port.
        let seen = if runs(ClientLayer::Consensus) {
            web.look(setup).await
        } else {
            ClientReadings::default()
        };
        following.see(seen, now_ms);

        if setup.checkpoint.stage == CheckpointStage::Loading {
            let has_exited = report
                .process_for(ClientLayer::Consensus, orders)
                .is_some_and(|process| process.exits > 0);
            if runs(ClientLayer::Consensus) {
                following.loading_ms.get_or_insert(now_ms);
            } else {
                following.loading_ms = None;
            }
            let is_late = following
                .loading_ms
                .is_some_and(|since_ms| now_ms.saturating_sub(since_ms) > STATE_LOAD_TIMEOUT_MS);

            if following.seen.slot.is_some() {
                following.failed_loads = 0;
                begin_check(setup, web).await;
            } else if has_exited || is_late {
                tracing::info!(
                    provider = setup.checkpoint.source(&setup.network),
                    "trying next checkpoint provider"
                );
                let log = orders.log(ClientLayer::Consensus);
                following.loading_lines =
                    blocking(move || log.failure_lines()).await.unwrap_or_default();
                following.failed_loads += 1;
                setup.resync(ClientLayer::Consensus);
            }
        }

        // A client that is confirmed in this step still listens on its temporary port.
        let was_confirmed = setup.checkpoint.stage == CheckpointStage::Confirmed;
        self.confirm(setup, web, now_ms).await;

        let following = &mut self.run.following;
        let is_confirmed = setup.checkpoint.stage == CheckpointStage::Confirmed;
        following.is_ready = was_confirmed && following.seen.follow && runs(ClientLayer::Execution);
        // Refresh the time at most hourly. Each change to it rewrites the stored setup.
        if following.is_ready && now_ms.abs_diff(setup.checkpoint.trusted_ms) >= HOUR_MS {
            setup.checkpoint.trusted_ms = now_ms;
        }
        following.measure(setup, self.run.files.free_gib, now_ms).await;

        let is_ready = following.is_ready;
        let is_review_due = now_ms.abs_diff(following.reviewed_ms) >= MEASURE_INTERVAL_MS;
        if is_review_due {
            following.reviewed_ms = now_ms;
            setup.fee_recipient =
                self.host.place().await.fee_recipient.or(setup.fee_recipient.take());
        }

        for layer in ClientLayer::ALL {
            let is_due = match layer {
                // Offer the URL again at each review, because the owner may have removed another
                // execution client from the settings.
                ClientLayer::Execution if is_review_due => is_ready,
                _ if setup.announced.contains(&layer) => false,
                ClientLayer::Execution => is_ready,
                // The URL can be added early, because nothing responds there until the checkpoint
                // is confirmed.
                ClientLayer::Consensus => {
                    is_confirmed
                        || (setup.checkpoint.is_open()
                            && self.host.learn_chain(&setup.url(layer)).await)
                }
            };
            if is_due && self.host.set_address(layer, &setup.ports.url(layer), true).await {
                setup.announced.insert(layer);
            }
        }
    }
}

impl SyncMonitor {
    /// Measures the disk. Once the clients are ready, this forecasts when it will be full. Until
    /// then, it tracks the growth of the execution client's data for [`Self::estimate`].
    async fn measure(&mut self, setup: &Setup, free_gib: Option<u64>, now_ms: u64) {
        if self.is_ready {
            let room_mib = free_gib.map(|free| free.saturating_sub(RESERVE_GIB) << 10);
            self.growth = None;
            self.full_in_days = room_mib.and_then(|room| self.trend.add_sample(now_ms, room));
        } else if self
            .growth
            .is_none_or(|[_, (at_ms, _)]| now_ms.abs_diff(at_ms) >= MEASURE_INTERVAL_MS)
        {
            let data = setup.folder.join(&setup.client(ClientLayer::Execution).data);
            let latest = (now_ms, blocking(move || used_bytes(&data)).await.unwrap_or_default());
            // Start over if the data has shrunk.
            let first = self.growth.map(|[first, _]| first).filter(|first| first.1 <= latest.1);

            // A long sync says nothing about the usual rate of growth, so discard the forecast.
            if self
                .growth
                .is_some_and(|[(first_ms, _), _]| now_ms.saturating_sub(first_ms) > HOUR_MS)
            {
                self.trend = FillTrend::default();
                self.full_in_days = None;
            }
            self.growth = Some([first.unwrap_or(latest), latest]);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::setup::tests::{package, setup};

    #[test]
    fn head_counts_as_stopped_after_three_minutes_in_the_same_slot() {
        let mut following = SyncMonitor::default();
        for (minute, head, has_stopped, expected) in [
            (10, None, false, None),
            (20, Some(7), false, None),
            (22, Some(7), false, None),
            (23, Some(7), true, Some(3)),
            (28, Some(7), true, Some(8)),
            (29, Some(8), false, None),
            (30, None, false, None),
            (40, None, true, None),
        ] {
            following.see(ClientReadings { head, ..ClientReadings::default() }, minute * MINUTE_MS);
            assert_eq!(following.has_stopped(minute * MINUTE_MS), has_stopped, "minute {minute}");
            assert_eq!(
                following.standstill_minutes(minute * MINUTE_MS),
                expected,
                "minute {minute}"
            );
        }
    }

    #[test]
    fn estimate_follows_from_the_growth_of_the_data() {
        let mut setup = setup(package("Geth", 1), package("Prysm", 1));
        setup.network.size_percent = 100;
        let after_an_hour = |gib| SyncMonitor {
            growth: Some([(0, 0), (HOUR_MS, gib * GIB)]),
            ..SyncMonitor::default()
        };
        assert_eq!(after_an_hour(166).estimate(&setup), Some((20, Some(4 * HOUR_MS))));
        assert_eq!(after_an_hour(0).estimate(&setup), Some((0, None)));
        assert_eq!(after_an_hour(830).estimate(&setup), None);
    }
}
