//! The task that sends alerts from the status view to the user's notification channels (ntfy,
//! Telegram, email or a webhook). It also sends the daily digest and the heartbeat.

mod beat;
mod exit_message;
mod given;
mod handle;
mod store;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use hearth_api::alerts::{Alert, AlertChange, AlertDiff, AlertKind, QuietPolicy};
use hearth_api::channels::{
    ChannelTarget, ChannelView, ChannelsReply, Delivery, MuteKindRequest, NotificationSettings,
    QuietHours, RemoveChannelRequest, SetChannelRequest, SetDigestRequest, SetHeartbeatRequest,
    SetQuietHoursRequest,
};
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::incidents::NodeIncidents;
use hearth_api::publish::Watcher;
use hearth_api::view::NodeView;
use hearth_channels::{
    AlertMessage, AlertSender, DeliveryAttempt, DeliveryError, Digest, LocalTime, Outbox,
    check_target, redacted_target,
};
use hearth_home::{Installation, clock};
use hearth_runtime::{Mailbox, run_blocking};
use hearth_status::is_alert_code;
use hearth_text::text;
use hearth_types::UnixMillis;
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;

use crate::alert_store::AlertStore;
use crate::lifetime::{Lifetime, Record};
use crate::local_time;
use beat::HeartbeatService;
pub use exit_message::send_exit_alert;
pub use exit_message::{ExitReport, report_exit};
pub use handle::ChannelsHandle;
use handle::{ChannelsQuery, Reply};
use store::{Store, StoredChannel, StoredChannelSettings};

/// Maximum number of notification channels.
const MAX_CHANNELS: usize = 16;
/// Maximum number of muted alert kinds. It's higher than the number of kinds that exist.
const MAX_MUTED: usize = 40;
const REQUEST_QUEUE_CAPACITY: usize = 16;
/// How often to try loading the settings file again while it's unreadable.
const RELOAD_INTERVAL: Duration = Duration::from_secs(180);

/// A notification channel, with the state of its messages.
struct Channel {
    /// The channel's stored settings.
    kept: StoredChannel,
    /// Remembers which alerts have been queued, so that only changes lead to new messages.
    diff: AlertDiff<Alert>,
    outbox: Outbox,
    /// The alerts whose start has been delivered, but not yet their end, by key.
    delivered: BTreeMap<String, Alert>,
    /// The result of the most recent delivery.
    last: Option<Delivery>,
}

impl Channel {
    /// `delivered` holds the alerts whose start, but not end, the channel delivered before the node
    /// restarted.
    fn new(kept: StoredChannel, delivered: Vec<Alert>) -> Self {
        let delivered: BTreeMap<String, Alert> =
            delivered.into_iter().map(|alert| (alert.key(), alert)).collect();
        let told =
            delivered.iter().map(|(key, alert)| (key.clone(), (alert.severity, alert.clone())));
        Self {
            kept,
            diff: AlertDiff::resume(told.collect()),
            outbox: Outbox::default(),
            delivered,
            last: None,
        }
    }

    /// Queues a message for each alert that has begun, worsened or ended. Once the channel has
    /// reported an alert, it keeps following it even if its severity drops below the channel's
    /// minimum.
    fn update(&mut self, now_ms: u64, policy: QuietPolicy, view: &NodeView) {
        let mut current_alerts = BTreeMap::new();
        for alert in &view.alerts {
            // A failing channel cannot report its own failure.
            let is_own_failure = matches!(
                alert.kind,
                AlertKind::ChannelFails { channel, .. } if channel == self.kept.id
            );
            if is_own_failure {
                continue;
            }

            // An incident that an earlier run reported isn't reported again. Otherwise a crash loop
            // would send a message after each restart.
            let is_followed = self.diff.reported_alerts().contains_key(&alert.key());
            if view.was_told(alert) && !is_followed {
                continue;
            }

            if alert.severity >= self.kept.least || is_followed {
                let named = || Alert { title: view.title_of(alert), ..alert.clone() };
                current_alerts.extend(self.diff.entry_for(alert, named));
            }
        }

        for change in self.diff.update(current_alerts, policy) {
            // An alert about a one-off event, such as a crash, has no end that's worth reporting.
            let is_end_of_event =
                matches!(&change, AlertChange::Over { what, .. } if what.kind.is_event());
            if !is_end_of_event {
                self.outbox.push_alert_change(now_ms, &change);
            }
        }
    }

    /// Brings `delivered` up to date, and returns its alerts so that they can be stored. An entry
    /// doesn't change while its message is still in the outbox, because a restart would lose that
    /// message.
    fn update_delivered(&mut self) -> Vec<Alert> {
        let told = self.diff.reported_alerts();
        let outbox = &self.outbox;
        self.delivered.retain(|key, _| told.contains_key(key) || outbox.contains(key));
        for (key, (severity, alert)) in told.iter().filter(|(key, _)| !outbox.contains(key)) {
            let is_new = self.delivered.get(key).is_none_or(|known| known.severity != *severity);
            if is_new && !alert.kind.is_event() {
                self.delivered.insert(key.clone(), alert.without_steps());
            }
        }
        self.delivered.values().cloned().collect()
    }
}

/// Result of a delivery.
struct DeliveryResult {
    channel: u32,
    outcome: Result<(), DeliveryError>,
    /// If this was a test message, the request that is waiting for the result.
    test_reply: Option<Reply>,
}

/// State of the channels for the status view.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct ChannelState {
    pub(crate) channels: Vec<ChannelView>,
    /// Quiet hours, the digest and muted alert kinds.
    pub(crate) telling: NotificationSettings,
    /// Whether quiet hours are active.
    pub(crate) quiet: bool,
    /// Problems of the node itself, such as crashes and downtime.
    pub(crate) incidents: NodeIncidents,
}

/// The task that sends the notifications. No other part of the node waits for it.
pub struct AlertDispatcher {
    store: Arc<Store>,
    sender: Result<AlertSender, DeliveryError>,
    /// Why the file with the channel settings can't be read, if it can't.
    unreadable: Option<UiError>,
    /// When that file was last loaded, successfully or not.
    last_load_ms: u64,
    lifetime: Lifetime,
    alert_store: AlertStore,
    heartbeat: Option<HeartbeatService>,
    channels: Vec<Channel>,
    /// The highest channel ID so far. IDs aren't reused, because a delivery for a removed channel
    /// may still be in progress.
    newest_id: u32,
    /// Deliveries that are in progress.
    pending: JoinSet<DeliveryResult>,
    /// Quiet hours, the digest and muted alert kinds.
    telling: NotificationSettings,
    digest: Digest,
    /// Converts a timestamp to the user's local time.
    local: fn(UnixMillis) -> LocalTime,
    channel_state: watch::Sender<ChannelState>,
    questions: mpsc::Receiver<ChannelsQuery>,
}

impl AlertDispatcher {
    /// Creates the task for a data directory, and a handle for sending requests to it.
    pub fn new(
        folder: &Path,
        installation: Arc<Installation>,
        lifetime: Lifetime,
    ) -> (Self, ChannelsHandle) {
        let (ask, questions) = Mailbox::new(REQUEST_QUEUE_CAPACITY);
        // The very first view has to include the incidents, because a node in a crash loop may not
        // live to publish a second one.
        let channel_state =
            ChannelState { incidents: lifetime.incidents(), ..ChannelState::default() };
        let channel_state = watch::Sender::new(channel_state);
        let dispatcher = Self {
            store: Arc::new(Store::new(PathBuf::from(folder), installation)),
            sender: AlertSender::new(),
            unreadable: None,
            last_load_ms: 0,
            lifetime,
            alert_store: AlertStore::load(folder),
            heartbeat: None,
            channels: Vec::new(),
            newest_id: 0,
            pending: JoinSet::new(),
            telling: NotificationSettings::default(),
            digest: Digest::default(),
            local: local_time::to_local_time,
            channel_state,
            questions,
        };
        (dispatcher, ChannelsHandle(ask))
    }

    /// Subscribes to the state of the channels.
    pub fn channel_state(&self) -> watch::Receiver<ChannelState> {
        self.channel_state.subscribe()
    }

    /// The store that keeps alerts across restarts.
    pub fn alert_store(&self) -> AlertStore {
        self.alert_store.clone()
    }

    /// Runs until the status view is closed. Dropping the future loses unsent messages.
    pub async fn run(mut self, mut watcher: Watcher) {
        self.load_settings().await;
        let mut view = watcher.current();
        loop {
            let now = clock::now();
            let now_ms = now.get();
            if self.unreadable.is_some()
                && Duration::from_millis(now_ms.saturating_sub(self.last_load_ms))
                    >= RELOAD_INTERVAL
            {
                self.load_settings().await;
            }

            let moment = (self.local)(now);
            let quiet = self.telling.quiet.is_some_and(|hours| hours.hold(moment.minute));
            self.digest.update(now_ms, &view);

            // The digest is prepared even while it is turned off, so that turning it on later
            // starts it at the next nine o'clock.
            let mut digest = None;
            if !quiet && self.digest.take_due(moment) {
                digest = self.digest.take_message(now_ms, moment, &view);
            }
            if !self.telling.digest {
                digest = None;
            }

            let policy =
                if quiet { QuietPolicy::HoldNonCritical } else { QuietPolicy::HoldNothing };

            let runs_again = !self.channels.is_empty()
                && self.lifetime.with_record(|record| record.take_recovery(now_ms));
            if runs_again {
                // `take_recovery` has changed the record in memory, so write it to disk.
                self.lifetime.save_in_background(|_| ());
            }

            for channel in &mut self.channels {
                channel.update(now_ms, policy, &view);
                if let Some(digest) = &digest {
                    channel.outbox.push_message(now_ms, "digest", digest.clone());
                }
                if runs_again {
                    channel.outbox.push_message(now_ms, "runs again", AlertMessage::runs_again());
                }

                let outbox = &mut channel.outbox;
                let next = if quiet {
                    outbox.start_urgent_delivery(now_ms)
                } else {
                    outbox.start_delivery(now_ms)
                };
                if let Some(message) = next {
                    let id = channel.kept.id;
                    let delivery = deliver(&self.sender, &channel.kept, message);
                    self.pending.spawn(async move {
                        DeliveryResult { channel: id, outcome: delivery.await, test_reply: None }
                    });
                }
            }

            if self.unreadable.is_none() {
                let delivered = self
                    .channels
                    .iter_mut()
                    .map(|channel| (channel.kept.id, channel.update_delivered()));
                self.alert_store.set_delivered(delivered);
            }

            if let Some(heartbeat) = &mut self.heartbeat
                && let Some(reply) = heartbeat.update(now_ms, &view, &self.sender)
            {
                let _ = reply.send(Ok(self.to_reply()));
            }

            // Report the state of the channels to the status view.
            let incidents = self.incidents();
            self.channel_state.send_if_modified(|before| {
                let ChannelsReply { channels, telling, .. } = self.to_reply();
                let current = ChannelState { channels, telling, quiet, incidents };
                let changed = *before != current;
                *before = current;
                changed
            });

            // Retries need no timer of their own, because a new view arrives every few seconds.
            tokio::select! {
                is_open = watcher.changed() => {
                    if !is_open {
                        return;
                    }
                    view = watcher.current();
                }
                Some(question) = self.questions.recv() => self.handle_request(question).await,
                Some(result) = self.pending.join_next(), if !self.pending.is_empty() => {
                    if let Ok(result) = result {
                        self.handle_delivery_result(result, &view);
                    }
                }
                () = wait_for_heartbeat_result(&mut self.heartbeat) => {}
            }
        }
    }

    /// Loads the channels and the notification settings from their file.
    async fn load_settings(&mut self) {
        self.last_load_ms = clock::now().get();
        let store = Arc::clone(&self.store);
        match run_blocking(move || store.read()).await {
            Ok(StoredChannelSettings { telling, channels, heartbeat }) => {
                self.unreadable = None;
                self.telling = telling;
                self.newest_id = channels.iter().map(|kept| kept.id).fold(self.newest_id, u32::max);
                let resume = |kept: StoredChannel| {
                    let delivered = self.alert_store.delivered(kept.id);
                    Channel::new(kept, delivered)
                };
                self.channels = channels.into_iter().map(resume).collect();
                self.heartbeat = heartbeat.map(HeartbeatService::new);
            }
            Err(error) => {
                if self.unreadable.is_none() {
                    tracing::warn!(
                        details = error.details.as_deref(),
                        "cannot read notification channels, sending no alerts"
                    );
                }
                self.unreadable = Some(error);
            }
        }
    }

    fn incidents(&self) -> NodeIncidents {
        let reason =
            |error: &UiError| error.details.clone().unwrap_or_else(|| error.message.clone());
        NodeIncidents {
            channels_unreadable: self.unreadable.as_ref().map(reason),
            ..self.lifetime.incidents()
        }
    }

    /// Records the result of a delivery, and replies to the request if it was a test.
    fn handle_delivery_result(
        &mut self,
        DeliveryResult { channel: id, outcome, test_reply }: DeliveryResult,
        view: &NodeView,
    ) {
        let at_ms = clock::now().get();
        let mut delivered_key = None;

        if let Some(channel) = self.channels.iter_mut().find(|channel| channel.kept.id == id) {
            let error = outcome.as_ref().err().map(ToString::to_string);
            if test_reply.is_none() {
                delivered_key =
                    channel.outbox.finish_delivery(at_ms, DeliveryAttempt::from_delivery(&outcome));
            } else if error.is_none() {
                // The test shows that the channel works, so queued messages needn't wait.
                channel.outbox.retry_now();
            }
            if let Some(error) = &error {
                tracing::warn!(channel = id, error, "cannot deliver alert");
            }
            channel.last = Some(Delivery { at_ms, error });
        }

        // Remember that the user has heard about a crash or downtime, so that it isn't reported
        // again after a restart.
        if let Some(alert) =
            delivered_key.and_then(|key| view.alerts.iter().find(|alert| alert.key() == key))
        {
            match alert.kind {
                AlertKind::NodeExited { .. } | AlertKind::NodeKeepsExiting { .. } => {
                    // `false`, because this message was sent by a running node.
                    self.lifetime
                        .save_in_background(|record| record.set_exit_reported(at_ms, false));
                }
                AlertKind::NodeAway { .. } => {
                    self.lifetime.save_in_background(Record::set_gap_reported)
                }
                _ => {}
            }
        }

        if let Some(reply) = test_reply {
            let answer = outcome
                .map(|()| self.to_reply())
                .map_err(|e| UiError::because(ErrorCode::NotDelivered, e));
            let _ = reply.send(answer);
        }
    }

    async fn handle_request(&mut self, question: ChannelsQuery) {
        // The user may have repaired the file in the meantime.
        if self.unreadable.is_some() {
            self.load_settings().await;
        }

        let (reply, answer) = match question {
            ChannelsQuery::Show(reply) => (reply, self.check_readable().map(|()| self.to_reply())),
            ChannelsQuery::Set(request, reply) => (reply, self.set_channel(request).await),
            ChannelsQuery::SetQuietHours(request, reply) => {
                (reply, self.set_quiet_hours(&request).await)
            }
            ChannelsQuery::SetDigest(SetDigestRequest { on }, reply) => (
                reply,
                self.set_notifications(NotificationSettings { digest: on, ..self.telling.clone() })
                    .await,
            ),
            ChannelsQuery::SetHeartbeat(request, reply) => {
                let outcome = self.set_heartbeat(request).await;
                match &mut self.heartbeat {
                    // The reply waits for the first call, so that it shows whether the URL works.
                    Some(beat) if outcome.is_ok() => return beat.answer_after_call(reply),
                    _ => (reply, outcome),
                }
            }
            ChannelsQuery::MuteKind(request, reply) => (reply, self.mute_kind(request).await),
            ChannelsQuery::Remove(request, reply) => (reply, self.remove_channel(&request).await),
            ChannelsQuery::LoadRestored(reply) => {
                let _ = reply.send(self.load_restored().await);
                return;
            }
            ChannelsQuery::Mailer(reply) => {
                let mut targets = self.channels.iter().map(|channel| &channel.kept.target);
                let mailer = targets.find(|target| matches!(target, ChannelTarget::Email { .. }));
                let _ = reply.send(mailer.cloned());
                return;
            }
            ChannelsQuery::Test(request, reply) => match self.find(request.id) {
                Err(error) => (reply, Err(error)),
                Ok(at) => {
                    let Some(Channel { kept, .. }) = self.channels.get(at) else { return };
                    let id = kept.id;
                    let delivery = deliver(&self.sender, kept, AlertMessage::test());
                    self.pending.spawn(async move {
                        DeliveryResult {
                            channel: id,
                            outcome: delivery.await,
                            test_reply: Some(reply),
                        }
                    });
                    return;
                }
            },
        };
        let _ = reply.send(answer);
    }

    /// Loads the settings that were just restored from a backup. Returns whether they contain a
    /// channel or a heartbeat.
    async fn load_restored(&mut self) -> bool {
        // A restore doesn't overwrite existing channels, and reloading them would drop their queued
        // messages.
        if self.has_targets() {
            return false;
        }
        self.load_settings().await;
        self.has_targets()
    }

    const fn has_targets(&self) -> bool {
        !self.channels.is_empty() || self.heartbeat.is_some()
    }

    fn check_readable(&self) -> Result<(), UiError> {
        self.unreadable.clone().map_or(Ok(()), Err)
    }

    /// Returns the position of the channel with this ID.
    fn find(&self, id: u32) -> Result<usize, UiError> {
        self.check_readable()?;
        let at = self.channels.iter().position(|channel| channel.kept.id == id);
        at.ok_or_else(|| UiError::value_refused(text!("channels.unknown")))
    }

    /// Changes the channel with the request's ID, or adds a channel if the request has no ID.
    async fn set_channel(&mut self, request: SetChannelRequest) -> Result<ChannelsReply, UiError> {
        self.check_readable()?;
        let SetChannelRequest { id, target, least } = request;
        let target = target.map(given::normalize_target);
        if let Some(target) = &target {
            check_target(target).map_err(|error| UiError::value_refused(error.to_string()))?;
        }

        let mut kept: Vec<StoredChannel> =
            self.channels.iter().map(|channel| channel.kept.clone()).collect();
        match (id, target) {
            (Some(id), target) => {
                let position = self.find(id)?;
                if let Some(channel) = kept.get_mut(position) {
                    channel.least = least;
                    channel.target = target.unwrap_or_else(|| channel.target.clone());
                }
            }
            (None, Some(_)) if kept.len() >= MAX_CHANNELS => {
                return Err(UiError::value_refused(text!("channels.tooMany")));
            }
            (None, Some(target)) => {
                self.newest_id = self.newest_id.saturating_add(1);
                kept.push(StoredChannel { id: self.newest_id, least, target });
            }
            (None, None) => return Err(UiError::value_refused(text!("channels.noTarget"))),
        }
        self.save_and_apply(StoredChannelSettings { channels: kept, ..self.stored_settings() })
            .await
    }

    async fn set_heartbeat(
        &mut self,
        SetHeartbeatRequest { url }: SetHeartbeatRequest,
    ) -> Result<ChannelsReply, UiError> {
        self.check_readable()?;
        let url = url.map(|url| given::normalize_secret(&url));
        if let Some(url) = &url {
            beat::check_address(url)?;
        }
        self.save_and_apply(StoredChannelSettings { heartbeat: url, ..self.stored_settings() })
            .await
    }

    async fn set_quiet_hours(
        &mut self,
        request: &SetQuietHoursRequest,
    ) -> Result<ChannelsReply, UiError> {
        self.check_readable()?;
        let is_part_of_a_day = |hours: QuietHours| {
            hours.from_minute.max(hours.to_minute) < 24 * 60 && hours.from_minute != hours.to_minute
        };
        if !request.hours.is_none_or(is_part_of_a_day) {
            return Err(UiError::value_refused(text!("channels.quietHours")));
        }
        self.set_notifications(NotificationSettings {
            quiet: request.hours,
            ..self.telling.clone()
        })
        .await
    }

    async fn mute_kind(&mut self, request: MuteKindRequest) -> Result<ChannelsReply, UiError> {
        let MuteKindRequest { kind, muted } = request;
        let is_well_formed = (1..=40).contains(&kind.len())
            && kind.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'_');
        // Muting an unknown code would have no effect, so it's refused. Unmuting one is allowed,
        // because an earlier version may have stored it.
        let mutes_nothing = muted && !is_alert_code(&kind);
        if !is_well_formed || mutes_nothing || self.telling.muted.len() >= MAX_MUTED {
            return Err(UiError::value_refused(text!("channels.kind")));
        }

        let mut kinds: BTreeSet<String> = self.telling.muted.iter().cloned().collect();
        if muted {
            kinds.insert(kind)
        } else {
            kinds.remove(&kind)
        };
        self.set_notifications(NotificationSettings {
            muted: kinds.into_iter().collect(),
            ..self.telling.clone()
        })
        .await
    }

    /// Changes the notification settings.
    async fn set_notifications(
        &mut self,
        telling: NotificationSettings,
    ) -> Result<ChannelsReply, UiError> {
        self.check_readable()?;
        self.save_and_apply(StoredChannelSettings { telling, ..self.stored_settings() }).await
    }

    async fn remove_channel(
        &mut self,
        request: &RemoveChannelRequest,
    ) -> Result<ChannelsReply, UiError> {
        let at = self.find(request.id)?;
        let mut kept: Vec<StoredChannel> =
            self.channels.iter().map(|channel| channel.kept.clone()).collect();
        kept.remove(at);
        self.save_and_apply(StoredChannelSettings { channels: kept, ..self.stored_settings() })
            .await
    }

    /// The current settings, in the form in which they're stored.
    fn stored_settings(&self) -> StoredChannelSettings {
        StoredChannelSettings {
            telling: self.telling.clone(),
            channels: self.channels.iter().map(|channel| channel.kept.clone()).collect(),
            heartbeat: self.heartbeat.as_ref().map(|beat| beat.url().clone()),
        }
    }

    /// Stores the settings, then applies them.
    async fn save_and_apply(
        &mut self,
        choices: StoredChannelSettings,
    ) -> Result<ChannelsReply, UiError> {
        let store = Arc::clone(&self.store);
        let written = choices.clone();
        run_blocking(move || store.write(&written)).await?;

        let StoredChannelSettings { telling, channels, heartbeat } = choices;
        self.telling = telling;
        if self.heartbeat.as_ref().map(HeartbeatService::url) != heartbeat.as_ref() {
            self.heartbeat = heartbeat.map(HeartbeatService::new);
        }

        // Existing channels keep their queued messages.
        let mut old_channels = std::mem::take(&mut self.channels);
        for settings in channels {
            let known = old_channels.iter().position(|channel| channel.kept.id == settings.id);
            let channel = match known.map(|at| old_channels.swap_remove(at)) {
                Some(mut channel) => {
                    channel.kept = settings;
                    channel.outbox.retry_now();
                    channel
                }
                None => Channel::new(settings, Vec::new()),
            };
            self.channels.push(channel);
        }
        Ok(self.to_reply())
    }

    fn to_reply(&self) -> ChannelsReply {
        let view = |channel: &Channel| ChannelView {
            id: channel.kept.id,
            kind: channel.kept.target.kind(),
            goes_to: redacted_target(&channel.kept.target),
            least: channel.kept.least,
            last: channel.last.clone(),
        };
        ChannelsReply {
            channels: self.channels.iter().map(view).collect(),
            telling: self.telling.clone(),
            heartbeat: self.heartbeat.as_ref().map(HeartbeatService::view),
        }
    }
}

/// Waits for the result of the heartbeat's current call. Never returns if there is no call.
async fn wait_for_heartbeat_result(heartbeat: &mut Option<HeartbeatService>) {
    match heartbeat {
        Some(beat) => beat.finish_call().await,
        None => std::future::pending().await,
    }
}

/// Delivers a message in its own task, so that a panic does not block the channel forever.
fn deliver(
    sender: &Result<AlertSender, DeliveryError>,
    kept: &StoredChannel,
    message: AlertMessage,
) -> impl Future<Output = Result<(), DeliveryError>> + Send + use<> {
    let sender = sender.clone();
    let target = kept.target.clone();
    let delivery = tokio::spawn(async move { sender?.deliver(&target, &message).await });
    async { delivery.await.unwrap_or_else(|_| Err(DeliveryError::Failed(text!("delivery.bug")))) }
}
