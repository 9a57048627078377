//! Periodically measures the node's computer: its clock, disk, memory, power supply and sleep
//! settings.
//!
//! The results go into the status view, and [`hearth_status::checks`] grades them. Unless the user
//! has turned it off, the node queries time servers every few minutes, and more often while the
//! clock is wrong. No other check uses the network, except for a search for beacon nodes that the
//! user starts.

mod clock;
mod machine;
mod sleep;

use std::path::PathBuf;
use std::time::Duration;

use hearth_api::checks::PowerSource;
use hearth_home::clock::now;
use hearth_runtime::{Mailbox, firewall};
use hearth_status::{FillTrend, Machine};
use hearth_types::ClockAccuracy;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::{Instant, MissedTickBehavior};

use crate::lifetime::RebootCheck;
use crate::status::{StatusEvent, StatusSender};
pub(crate) use clock::offset as clock_offset;

/// How often to check whether the computer has been asleep.
const SLEEP_CHECK_INTERVAL: Duration = Duration::from_secs(10);
/// If a check is late by more than this, the computer was asleep. Heavy load causes shorter delays.
const SLEEP_THRESHOLD: Duration = Duration::from_secs(60);
/// Time between two measurements of everything except the clock.
const MEASURE_INTERVAL: Duration = Duration::from_secs(60);
/// Time between two queries of the public time servers.
const TIME_QUERY_INTERVAL: Duration = Duration::from_secs(600);
/// Used instead of [`TIME_QUERY_INTERVAL`] while the clock is wrong, so that the alert ends soon
/// after the clock is corrected. It doubles with each query.
const TIME_RETRY_INTERVAL: Duration = Duration::from_secs(64);
/// Shortest time between two measurements on request.
const MIN_INTERVAL: Duration = Duration::from_secs(5);
/// Capacity of the request channel.
const REQUEST_QUEUE_CAPACITY: usize = 8;

/// Power supply of the computer, as the checks measure it.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Power {
    /// Mains or battery.
    pub source: PowerSource,
    /// Charge of all batteries together.
    pub percent: Option<u8>,
    /// Time until they are empty.
    pub minutes_left: Option<u32>,
}

/// A request for fresh measurements. Measurements from the last few seconds are reused.
pub struct MeasureRequest(pub oneshot::Sender<Machine>);

/// Task that measures the computer.
pub struct MachineMonitor {
    folder: PathBuf,
    time_servers: Vec<String>,
    reboot: RebootCheck,
    /// Incoming requests for fresh measurements.
    asked: mpsc::Receiver<MeasureRequest>,
    power: watch::Sender<Power>,
    /// The latest measurements.
    machine: Machine,
    /// Estimates when the disk will be full.
    trend: FillTrend,
    measured_at: Option<Instant>,
    time_queried_at: Option<Instant>,
    /// Number of consecutive time queries that found the clock wrong, or that got no answer after
    /// the clock had jumped.
    bad_clock_queries: u32,
    /// Whether the clock has jumped since the last answer of the time servers.
    has_jumped: bool,
}

impl MachineMonitor {
    /// Creates the task and a mailbox for requests. The task measures the disk that holds `folder`.
    pub fn new(
        folder: PathBuf,
        time_servers: Vec<String>,
        reboot: RebootCheck,
    ) -> (Self, Mailbox<MeasureRequest>) {
        let (ask, asked) = Mailbox::new(REQUEST_QUEUE_CAPACITY);
        let monitor = Self {
            folder,
            time_servers,
            reboot,
            asked,
            power: watch::Sender::new(Power::default()),
            machine: Machine::default(),
            trend: FillTrend::default(),
            measured_at: None,
            time_queried_at: None,
            bad_clock_queries: 0,
            has_jumped: false,
        };
        (monitor, ask)
    }

    /// Measurements of the power supply.
    pub fn power(&self) -> watch::Receiver<Power> {
        self.power.subscribe()
    }

    /// Sends measurements to the status view until all mailboxes are dropped.
    pub async fn run(mut self, events: StatusSender) {
        let mut ticks = tokio::time::interval(SLEEP_CHECK_INTERVAL);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut before = now().get();
        loop {
            let asked = tokio::select! {
                asked = self.asked.recv() => match asked {
                    Some(MeasureRequest(reply)) => Some(reply),
                    None => return,
                },
                _ = ticks.tick() => None,
            };

            // Sleep is detected with the wall clock, which keeps running during it. Whether the
            // monotonic clock does depends on the operating system.
            self.detect_clock_jump(before, now().get());
            self.poll(asked.is_some()).await;
            events.send(StatusEvent::Machine(self.machine.clone()));
            if let Some(reply) = asked {
                let _ = reply.send(self.machine.clone());
            }
            before = now().get();
        }
    }

    /// Detects sleep or a clock change, by comparing the wall clock with its time at the last
    /// check.
    fn detect_clock_jump(&mut self, before_ms: u64, now_ms: u64) {
        let since = Duration::from_millis(now_ms.saturating_sub(before_ms));
        let has_slept = since > SLEEP_CHECK_INTERVAL + SLEEP_THRESHOLD;
        if has_slept {
            self.machine.slept = self.machine.slept.saturating_add(1);
            tracing::warn!(seconds = since.as_secs(), "computer slept or clock was set forward");
        }

        // Only the time servers can tell whether the clock is right after a jump, so make a query
        // due now.
        if has_slept || now_ms < before_ms {
            self.has_jumped = true;
            self.bad_clock_queries = 0;
            self.time_queried_at = None;
        }
    }

    /// Takes all measurements that are due. A request makes them due sooner.
    async fn poll(&mut self, is_requested: bool) {
        let is_due =
            |at: Option<Instant>, every: Duration| at.is_none_or(|at| at.elapsed() >= every);
        let (should_measure, should_query_time) = if is_requested {
            (is_due(self.measured_at, MIN_INTERVAL), is_due(self.time_queried_at, MIN_INTERVAL))
        } else {
            (
                is_due(self.measured_at, MEASURE_INTERVAL),
                is_due(self.time_queried_at, self.time_query_interval()),
            )
        };

        if should_measure {
            self.measured_at = Some(Instant::now());
            let folder = self.folder.clone();
            let measured = tokio::task::spawn_blocking(move || machine::measure(&folder));
            let (measurement, sleep, after_reboot, lacks_firewall_rule) = tokio::join!(
                measured,
                sleep::setting(),
                self.reboot.measure(&self.folder),
                firewall::measure()
            );
            if let Ok(measurement) = measurement {
                self.machine.full_in_days =
                    measurement.free_mib.and_then(|free| self.trend.add_sample(now().get(), free));
                self.machine = Machine {
                    free_mib: measurement.free_mib,
                    available_mib: measurement.available_mib,
                    power: measurement.power.source,
                    minutes_left: measurement.power.minutes_left,
                    sleep,
                    after_reboot,
                    lacks_firewall_rule,
                    guards_folders: cfg!(target_os = "macos"),
                    ..std::mem::take(&mut self.machine)
                };
                self.power.send_replace(measurement.power);
            }
        } else if is_requested {
            // The user may have just changed whether the node starts at boot.
            self.machine.after_reboot = self.reboot.measure(&self.folder).await;
        }

        if should_query_time && !self.time_servers.is_empty() {
            self.time_queried_at = Some(Instant::now());
            let offset = clock::offset(&self.time_servers).await;
            self.record_offset(offset);
        }
    }

    /// Records the result of a time query. `None` means that no server answered.
    fn record_offset(&mut self, offset_ms: Option<i64>) {
        let accuracy = offset_ms.map(|offset| ClockAccuracy::from_offset_ms(offset.unsigned_abs()));
        // A jump stays unexplained until a server answers. Right after waking up, the network may
        // not be back yet.
        self.has_jumped &= offset_ms.is_none();
        let may_be_off = self.has_jumped || accuracy == Some(ClockAccuracy::Wrong);
        self.bad_clock_queries =
            if may_be_off { self.bad_clock_queries.saturating_add(1) } else { 0 };
        self.machine.clock_offset_ms = offset_ms;
    }

    fn time_query_interval(&self) -> Duration {
        match self.bad_clock_queries.checked_sub(1) {
            None => TIME_QUERY_INTERVAL,
            Some(doublings) => TIME_RETRY_INTERVAL
                .saturating_mul(2_u32.saturating_pow(doublings))
                .min(TIME_QUERY_INTERVAL),
        }
    }
}

#[cfg(test)]
mod tests {
    use hearth_api::view::Mode;
    use hearth_home::Installation;

    use super::*;

    fn in_terminal() -> RebootCheck {
        RebootCheck {
            mode: Mode::Foreground,
            installation: Installation::at("unused".into()).into(),
        }
    }

    #[tokio::test]
    async fn requested_measurement_has_values_of_this_computer() {
        let folder = tempfile::tempdir().unwrap();
        let (monitor, mailbox) =
            MachineMonitor::new(folder.path().to_owned(), Vec::new(), in_terminal());
        let (events, mut received) = StatusSender::new();
        let measuring = tokio::spawn(monitor.run(events));
        let machine = mailbox.request(MeasureRequest).await.unwrap();
        assert!(machine.free_mib.is_some_and(|free| free > 0), "{machine:?}");
        assert!(machine.available_mib.is_some_and(|free| free > 0), "{machine:?}");
        assert_eq!(
            (machine.clock_offset_ms, machine.slept),
            (None, 0),
            "no time server is configured"
        );
        assert!(matches!(received.recv().await, Some(StatusEvent::Machine(_))));
        drop(mailbox);
        measuring.await.unwrap();
    }

    #[test]
    fn clock_that_jumps_is_queried_at_once() {
        for (now_ms, is_due, sleeps) in
            [(210_000, false, 0), (270_000, false, 0), (330_000, true, 1), (90_000, true, 0)]
        {
            let (mut monitor, _mailbox) =
                MachineMonitor::new(PathBuf::new(), Vec::new(), in_terminal());
            monitor.time_queried_at = Some(Instant::now());
            monitor.detect_clock_jump(200_000, now_ms);
            assert_eq!(
                (monitor.time_queried_at.is_none(), monitor.machine.slept),
                (is_due, sleeps),
                "{now_ms}"
            );
        }
    }

    #[test]
    fn query_after_a_jump_is_repeated_soon_until_it_has_an_answer() {
        let (mut monitor, _mailbox) =
            MachineMonitor::new(PathBuf::new(), Vec::new(), in_terminal());
        monitor.detect_clock_jump(0, 130_000);
        for (offset, seconds) in [(None, 64), (None, 128), (Some(0), 600), (None, 600)] {
            monitor.record_offset(offset);
            assert_eq!(monitor.time_query_interval().as_secs(), seconds, "{offset:?}");
        }
    }

    #[test]
    fn clock_that_is_off_is_queried_sooner_and_then_ever_later() {
        let (mut monitor, _mailbox) =
            MachineMonitor::new(PathBuf::new(), Vec::new(), in_terminal());
        for (offset, seconds) in [
            (None, 600),
            (Some(200), 600),
            (Some(-201), 64),
            (Some(i64::MIN), 128),
            (Some(201), 256),
            (Some(201), 512),
            (Some(201), 600),
            (Some(0), 600),
            (Some(201), 64),
        ] {
            monitor.record_offset(offset);
            assert_eq!(monitor.time_query_interval().as_secs(), seconds, "{offset:?}");
        }
    }
}
