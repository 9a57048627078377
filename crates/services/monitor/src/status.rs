//! Maintains the status view, the snapshot of the node that the app and the command line display,
//! without delaying duties.
//!
//! Other parts report events through a [`StatusSender`], which never waits. One task owns the view,
//! the latest duties and the alerts. It publishes the view and answers requests about it.
//!
//! The task also connects two other services. The *history* is the database of past duties, and the
//! *chain search* ([`crate::inclusion`]) looks up on chain whether duties were included. Both
//! answer with a [`Finding`].

mod absence;
mod alert_tracker;
mod builders;
mod chain_access;
mod cluster_state;
mod committees;
mod dependencies;
mod deposit;
mod duty_finder;
mod duty_log;
mod epochs;
mod event;
mod finding;
mod membership;
mod pace;
mod peers;
mod question;
mod tally;
mod tenures;
mod uptime;
mod view_part;

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use hearth_api::beacons::{BeaconState, BeaconView};
use hearth_api::commands::{DutiesRequest, MAX_DUTIES};
use hearth_api::deposit::ChainCheck;
use hearth_api::duty::DutyRecord;
use hearth_api::earnings::Coin;
use hearth_api::feature::Feature;
use hearth_api::incidents::{NodeIncidents, UnavailableFeature};
use hearth_api::view::{Mode, NetworkView, NodeInfo, NodeState, NodeView, StartStep};
use hearth_beacon::{NodeStatus, Progress};
use hearth_duties::DutyEvent;
use hearth_history::chain_search::DutyQuery;
use hearth_history::{BalanceUpdate, DutyHistory, DutyOwner};
use hearth_home::clock;
use hearth_runtime::{Mailbox, TaskMonitor, join_within};
use hearth_status::{
    GuideInputs, IzarPlans, Machine, OwnerFacts, Publisher, checks, judge, restart_time,
};
use hearth_text::text;
use hearth_types::{
    ChainSpec, ClusterId, Duty, DutyKind, Epoch, ForkName, Network, UnixMillis, fork_title,
};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinHandle;
use tokio::time::Instant;

use crate::alert_store::AlertStore;
use crate::channels::ChannelState;
use alert_tracker::AlertTracker;
pub use chain_access::OwnChain;
use cluster_state::ClusterState;
pub use committees::CommitteeNames;
use committees::Committees;
pub use dependencies::{Descriptions, ReportedSetup, beacon_fingerprints};
pub use duty_finder::DutyFinder;
use duty_log::{DutyResult, SEARCHED_EPOCHS, is_counted, is_unsettled};
pub use event::{
    ClusterEvent, ClusterStatusSender, FollowedChain, PlannedStart, SigningObstacle, StatusEvent,
    StatusSender,
};
pub use finding::Finding;
pub use membership::Membership;
pub use peers::{GloasFit, PeerProgram};
pub use question::StatusQuery;
pub use tally::Tally;
pub use view_part::{KeyShareCheck, ReportedState, ViewPart};

const REQUEST_QUEUE_CAPACITY: usize = 64;
/// How often effectiveness and earnings are refreshed from the history.
const STATISTICS_INTERVAL: Duration = Duration::from_secs(60);
/// How long a shutdown waits for the history to finish writing.
const HISTORY_CLOSE_TIMEOUT: Duration = Duration::from_secs(10);

/// Status view of a running node.
pub struct StatusView {
    /// Sends events to the task that owns the view.
    pub events: StatusSender,
    /// Holds the latest view.
    pub publisher: Publisher,
    /// Sends requests to the task that owns the view.
    pub questions: Mailbox<StatusQuery>,
    task: JoinHandle<()>,
    alert_store: AlertStore,
    /// The history and its thread. `None` if the history can't be opened.
    history: Option<(DutyHistory, std::thread::JoinHandle<()>)>,
}

impl StatusView {
    /// Starts the task that owns the view. `channel_state` reports the state of the notification
    /// channels.
    ///
    /// If the history cannot be opened, this logs a warning. Duties do not depend on it.
    pub fn open(
        folder: &Path,
        mode: Mode,
        practice: bool,
        test_network: Option<Network>,
        channel_state: watch::Receiver<ChannelState>,
        alert_store: AlertStore,
        task_monitor: &TaskMonitor,
    ) -> Self {
        let (events, received) = StatusSender::new();
        let (questions, asked) = Mailbox::new(REQUEST_QUEUE_CAPACITY);

        // The first view already has the alerts from the previous run. Otherwise its observers
        // would report that those alerts have ended.
        let now = clock::now();
        let alerts = AlertTracker::recall(now.get(), alert_store.open_alerts());
        let view = NodeView {
            at_ms: now.get(),
            alerts: alerts.current(),
            node: NodeInfo {
                version: env!("CARGO_PKG_VERSION").into(),
                mode,
                practice,
                started_ms: now.get(),
                ..NodeInfo::default()
            },
            ..NodeView::default()
        };
        let publisher = Publisher::new(judge(view.clone()));

        let supervisor = task_monitor.clone();
        let restarted = move || supervisor.report_restart("the history of duties");
        let history = DutyHistory::open_supervised(folder, restarted).map_err(|error| {
            tracing::warn!(%error, "cannot open the history, duties continue");
        });
        let history = history.ok();

        let status_task = StatusTask {
            events: events.clone(),
            history: history.as_ref().map(|(history, _)| history.clone()),
            statistics_due_at: Instant::now(),
            view,
            states: BTreeMap::new(),
            committees: Committees::default(),
            publisher: publisher.clone(),
            alerts,
            alert_store: alert_store.clone(),
            followed: None,
            followed_ms: 0,
            test_network,
            machine: Machine::default(),
            owner: None,
            channel_state,
            socket_failed: None,
            unavailable: BTreeMap::new(),
        };
        let task = task_monitor.spawn("the view", status_task.run(received, asked));
        Self { events, publisher, questions, task, alert_store, history }
    }

    /// The database of past duties. `None` if it can't be opened.
    pub fn history(&self) -> Option<DutyHistory> {
        self.history.as_ref().map(|(history, _)| history.clone())
    }

    /// Returns a handle for looking up past duties. It keeps the history open, so drop it before
    /// calling [`Self::close`].
    pub fn duty_finder(&self) -> DutyFinder {
        DutyFinder::new(self.history(), self.questions.clone(), self.publisher.watch())
    }

    /// Stops the task. Observers learn that the view has ended.
    pub async fn close(self) {
        drop((self.events, self.questions));
        self.task.abort();
        let _ended = self.task.await;
        self.alert_store.flush().await;
        if let Some((history, thread)) = self.history {
            drop(history);
            // Pending entries are still written, unless the disk hangs.
            let _joined = join_within(thread, HISTORY_CLOSE_TIMEOUT).await;
        }
    }
}

/// Task that owns the status view.
struct StatusTask {
    events: StatusSender,
    history: Option<DutyHistory>,
    statistics_due_at: Instant,
    view: NodeView,
    /// State of each cluster in the view.
    states: BTreeMap<ClusterId, ClusterState>,
    committees: Committees,
    publisher: Publisher,
    alerts: AlertTracker,
    alert_store: AlertStore,
    /// The chain that the node follows, if any.
    followed: Option<FollowedChain>,
    /// When the node began to follow that chain. Clusters don't look for their peers before then.
    followed_ms: u64,
    /// The custom testnet from the settings, if there is one.
    test_network: Option<Network>,
    machine: Machine,
    /// Facts for the user's setup steps and tasks. `None` until the node has loaded them.
    owner: Option<Box<OwnerFacts>>,
    channel_state: watch::Receiver<ChannelState>,
    /// Why the local control socket couldn't be opened, if it couldn't.
    socket_failed: Option<String>,
    /// The optional features that can't start, by name.
    unavailable: BTreeMap<&'static str, UnavailableFeature>,
}

impl StatusTask {
    async fn run(
        mut self,
        mut received: mpsc::Receiver<StatusEvent>,
        mut questions: mpsc::Receiver<StatusQuery>,
    ) {
        let mut publish_at = Instant::now();
        self.load_past_alerts();
        loop {
            // Each branch says how long the next update of the view may be put off.
            let delay = tokio::select! {
                event = received.recv() => {
                    let Some(event) = event else { return };
                    let delay = pace::max_update_delay(&event, &self.view);
                    self.handle(event, clock::now());
                    delay
                }
                Some(question) = questions.recv() => {
                    let changes_view = matches!(question, StatusQuery::Snooze(..));
                    question.answer(&self.states, &mut self.alerts);
                    if !changes_view {
                        continue;
                    }
                    pace::SHOW_DELAY
                }
                Some(()) = beacons_changed(self.followed.as_mut(), &self.view) => pace::SHOW_DELAY,
                Ok(()) = self.channel_state.changed() => pace::SHOW_DELAY,
                () = tokio::time::sleep_until(publish_at) => Duration::ZERO,
            };

            if !delay.is_zero() {
                publish_at = publish_at.min(Instant::now() + delay);
                continue;
            }

            // Apply all queued events first, so that a burst only causes one update.
            while let Ok(event) = received.try_recv() {
                self.handle(event, clock::now());
            }
            let now = clock::now();
            self.publish_view(now);
            let spec = self.followed.as_ref().map(|followed| &*followed.spec);
            publish_at =
                Instant::now() + pace::time_until_next_update(&self.publisher.current(), spec, now);
        }
    }

    fn handle(&mut self, event: StatusEvent, now: UnixMillis) {
        match event {
            StatusEvent::Starting(step) => {
                self.view.node.state = step.into();
                self.alerts.set_start_step(step);
            }
            StatusEvent::Running => self.view.node.state = NodeState::Running,
            StatusEvent::Stopping => self.view.node.state = NodeState::Stopping,
            StatusEvent::ClusterOpened(membership) => self.add_cluster(*membership, now),
            StatusEvent::ClusterClosed(id) => {
                // Update the view once more, because the cluster's last events may raise an alert.
                self.publish_view(now);
                if let Some(state) = self.states.remove(&id)
                    && state.is_committee()
                {
                    self.committees.close(id, state.into_duty_log(), now);
                }
                self.view.clusters.retain(|cluster| cluster.id != id);
                self.alerts.close(now.get(), id);
            }
            StatusEvent::SsvOperator(operator) => {
                self.view.node.ssv_operator = operator.map(|operator| *operator)
            }
            StatusEvent::SsvNames(names) => {
                self.alerts.set_ssv_names(names.clone());
                self.committees.names = names;
            }
            StatusEvent::CommitteeNames(names) => self.committees.own.names = names,
            StatusEvent::FollowedAccounts(accounts) => self.committees.followed = accounts,
            StatusEvent::CommitteeAccounts(accounts) => self.committees.accounts = accounts,
            StatusEvent::OperatorRecord(record) => self.committees.record = record,
            StatusEvent::SsvCopiesUnknown(reason) => self.alerts.fail_ssv_copies(reason),
            StatusEvent::LeftOut(left_out) => self.view.left_out = left_out,
            StatusEvent::Beacon(progress) => {
                let updated = connecting_beacon_view(progress);
                match self.view.beacons.iter_mut().find(|beacon| beacon.url == updated.url) {
                    Some(beacon) => *beacon = updated,
                    None => self.view.beacons.push(updated),
                }
            }
            StatusEvent::NoChain => {
                self.view.node.lacks_finality = false;
                self.view.network = None;
                self.view.slot = None;
                self.followed = None;
                self.view.beacons.clear();
            }
            StatusEvent::OtherNetwork(waiting_for) => {
                self.view.network = None;
                self.view.slot = None;
                self.followed = None;
                let responding = self.view.beacons.iter_mut().filter(|beacon| {
                    !matches!(beacon.state, BeaconState::Silent | BeaconState::UnexpectedResponse)
                });
                for beacon in responding {
                    beacon.state = BeaconState::OtherNetwork;
                }
                self.view.node.state = NodeState::Starting { waiting_for };
                self.alerts.set_start_step(StartStep::NoBeaconNode);
            }
            StatusEvent::Replaced(id) => self.alerts.end_replaced(id),
            StatusEvent::Chain(followed) => {
                let mut network = network_view(&followed.spec);
                let genesis = followed.spec.forks.forks().first().map(|fork| fork.version);
                if let Some(test_network) = &self.test_network
                    && Some(test_network.fork_version) == genesis
                {
                    network.name.clone_from(&test_network.name);
                }
                self.view.network = Some(network);
                self.followed = Some(followed);
                self.followed_ms = now.get();

                for state in self.states.values() {
                    self.search_duties(state.duty_log().newest_first(), now);
                }
            }
            StatusEvent::Finalizes(finalizes) => self.view.node.lacks_finality = !finalizes,
            StatusEvent::Machine(machine) => self.machine = machine,
            StatusEvent::Owner(facts) => {
                self.view.node.execution_client.clone_from(&facts.execution_client);
                self.owner = Some(facts);
            }
            StatusEvent::Awake(awake) => self.view.node.awake = awake,
            StatusEvent::Updates(updates) => self.view.node.updates = *updates,
            StatusEvent::Stake(stake) => self.view.node.stake = *stake,
            StatusEvent::Clients(clients) => {
                self.view.node.clients = clients.map(|clients| *clients)
            }
            StatusEvent::ExecutionReadiness(readiness) => {
                self.view.node.execution_readiness = Some(readiness)
            }
            StatusEvent::Socket(failed) => self.socket_failed = failed,
            StatusEvent::OptionalFeature(name, Some(failure)) => {
                self.unavailable.insert(name, failure);
            }
            StatusEvent::OptionalFeature(name, None) => {
                self.unavailable.remove(name);
            }
            StatusEvent::PastAlerts(past) => self.alerts.add_past(past),
            StatusEvent::SsvCopies(copies) => self.alerts.set_ssv_copies(copies),
            StatusEvent::Ssv(status) => {
                self.committees.own.balances.clone_from(&status.clusters);
                self.committees.own.unknown.clone_from(&status.unknown);
                self.alerts.set_ssv_status(status);
            }
            StatusEvent::Cluster(id, event) => self.handle_cluster(id, event, now),
            StatusEvent::Found(id, finding) => self.handle_finding(id, finding, now),
        }
    }

    /// Handles an event from a cluster's runner. The alerts always receive it, but the rest is
    /// skipped if the cluster isn't in the view.
    fn handle_cluster(&mut self, id: ClusterId, event: ClusterEvent, now: UnixMillis) {
        match &event {
            ClusterEvent::SsvRead(is_read) => self.alerts.set_ssv_known(id, *is_read),
            ClusterEvent::ConnectionsRejected(count, source) => {
                self.alerts.store_rejections(id, *count, source.clone())
            }
            ClusterEvent::Duty(DutyEvent::Refused { duty, reason, .. })
                if duty.kind == DutyKind::Attester =>
            {
                self.alerts.record_refusal(id, reason);
            }
            ClusterEvent::Duty(DutyEvent::Finished { duty, unheard, .. })
                if duty.kind == DutyKind::Attester =>
            {
                self.alerts.record_unheard_peers(id, unheard);
            }
            ClusterEvent::Duty(report) => self.alerts.record_fee_event(now.get(), id, report),
            _ => {}
        }

        let cluster = self.view.clusters.iter_mut().find(|cluster| cluster.id == id);
        let (Some(state), Some(cluster)) = (self.states.get_mut(&id), cluster) else { return };

        // Store a peer's new nickname, so that it's known after a restart.
        if let (ClusterEvent::Program(operator, program), Some(history)) = (&event, &self.history) {
            let number = operator.share().get();
            let nickname = &program.nickname;
            let known = cluster.seats.iter().find(|seat| seat.number == number);
            let is_new = known.is_some_and(|seat| seat.nickname.as_ref() != Some(nickname));
            if is_new && !nickname.is_empty() {
                history.set_nickname(id, number, nickname.clone());
            }
        }

        let has_validators = matches!(event, ClusterEvent::Validators(_));
        let result = state.apply_event(
            cluster,
            event,
            self.followed.as_ref().map(|followed| &*followed.spec),
            now,
        );
        if has_validators {
            self.search_balances(id);
        }
        self.handle_duty_result(result, now);
    }

    /// Handles a result from the history or the chain search.
    fn handle_finding(&mut self, id: ClusterId, finding: Finding, now: UnixMillis) {
        // If this node has a record of a proposal's payload, it gets the proposal's result.
        if let Finding::OnChain(duty, on_chain) | Finding::Unseen(duty, _, on_chain) = &finding
            && duty.kind == DutyKind::Proposer
        {
            let payload = Duty { kind: DutyKind::Payload, ..*duty };
            self.handle_finding(id, Finding::OnChain(payload, on_chain.clone()), now);
        }

        let finding = match finding {
            Finding::Attested(attested) => return self.handle_attested(id, attested),
            Finding::BalancesUpdated(update) => return self.store_balances(id, *update),
            Finding::Tally(tally, metrics) => {
                return self.tally(id, *tally, metrics.map(|metrics| *metrics));
            }
            // The duty may belong to an SSV committee that has been closed in the meantime.
            Finding::OnChain(duty, on_chain) if !self.states.contains_key(&id) => {
                let result = self
                    .committees
                    .closed_log(id)
                    .and_then(|log| log.record_on_chain(duty, on_chain));
                return self.handle_duty_result(result, now);
            }
            other => other,
        };

        let cluster = self.view.clusters.iter_mut().find(|cluster| cluster.id == id);
        let (Some(state), Some(cluster)) = (self.states.get_mut(&id), cluster) else { return };
        let has_duties = matches!(finding, Finding::Past(_));
        let has_balances = matches!(finding, Finding::Balances(_));
        let result = state.apply_finding(
            cluster,
            finding,
            self.followed.as_ref().map(|followed| &*followed.spec),
        );
        if has_balances {
            self.search_balances(id);
        }
        if has_duties && let Some(state) = self.states.get(&id) {
            self.search_duties(state.duty_log().newest_first(), now);
        }
        self.handle_duty_result(result, now);
    }

    /// Starts the search for the balances of a cluster, once its validators and their last balances
    /// are known.
    fn search_balances(&self, id: ClusterId) {
        if let Some(FollowedChain { chain_search: Some(chain_search), .. }) = &self.followed
            && let Some(query) = self.states.get(&id).and_then(ClusterState::balances_query)
        {
            chain_search.search_balances(query);
        }
    }

    /// Passes a duty's result on to the alerts, the chain search and the history.
    fn handle_duty_result(&mut self, result: Option<DutyResult>, now: UnixMillis) {
        let record = match result {
            None => return,
            Some(DutyResult::Finished(record)) => {
                self.alerts.record_signers(&record);
                if is_counted(&record) {
                    self.committees.count_finished_duty(&self.view, &record);
                    self.count_undecided(&record);
                }
                self.search_duties(std::iter::once(&record), now);
                record
            }
            Some(DutyResult::Unseen(record)) if record.kind == DutyKind::Attester => {
                self.settle_unseen(&record);
                record
            }
            Some(DutyResult::Corrected(record) | DutyResult::Unseen(record)) => record,
        };
        if let Some(state) = self.states.get_mut(&record.cluster)
            && let Some(wrong) = state.check_fee_recipient(&record, now)
        {
            self.alerts.record_fee_event(now.get(), record.cluster, &wrong);
        }
        if let Some(history) = &self.history
            && is_counted(&record)
        {
            history.keep(record);
        }
    }

    /// Asks the chain search to look up those of the duties whose on-chain result can still change.
    /// Asking for the same duty again has no effect.
    fn search_duties<'a>(
        &self,
        newest_first: impl Iterator<Item = &'a DutyRecord>,
        now: UnixMillis,
    ) {
        let Some(FollowedChain { spec, chain_search: Some(chain_search), .. }) = &self.followed
        else {
            return;
        };
        let Some(now) = spec.slot_at(now) else { return };

        // Duties before `oldest` are no longer searched for.
        let oldest = now.saturating_sub(SEARCHED_EPOCHS * spec.slots_per_epoch());
        // The chain has probably not finalized the last three epochs.
        let unfinalized = now.saturating_sub(3 * spec.slots_per_epoch());
        let unsettled = newest_first
            .take_while(|record| record.slot >= oldest)
            .filter(|record| is_unsettled(record, unfinalized));

        for DutyRecord { cluster, slot, kind, validators, signers, .. } in unsettled {
            let duty = Duty { slot: *slot, kind: *kind };
            let validators = validators.clone();
            let is_ours = self
                .states
                .get(cluster)
                .is_some_and(|state| signers.contains(&state.operator_number()));
            chain_search.search_duty(DutyQuery {
                owner: DutyOwner::Cluster(*cluster),
                duty,
                validators,
                is_ours,
            });
        }
    }

    /// Loads the alerts that ended in earlier runs from the history, in the background.
    fn load_past_alerts(&self) {
        let Some(history) = self.history.clone() else { return };
        let events = self.events.clone();
        tokio::spawn(async move {
            if let Ok(past) = history.alerts().await {
                events.send(StatusEvent::PastAlerts(past));
            }
        });
    }

    /// Adds a cluster to the view. The user's own clusters are listed before SSV committees.
    fn add_cluster(&mut self, membership: Membership, now: UnixMillis) {
        let cluster = membership.view();
        self.load_history(cluster.id);
        let mut state = ClusterState::new(membership);
        state.opened_ms = now.get();
        self.states.insert(cluster.id, state);
        self.view.clusters.push(cluster);
        self.view.clusters.sort_by_key(|cluster| !cluster.has(Feature::OwnValidators));
    }

    /// Loads a cluster's duties, nicknames and balances from earlier runs, in the background.
    fn load_history(&self, cluster: ClusterId) {
        let events = self.events.for_cluster(cluster);
        let Some(history) = self.history.clone() else {
            return events.send_finding(Finding::Checked(None));
        };
        tokio::spawn(async move {
            events.send_finding(Finding::Nicknames(
                history.nicknames(cluster).await.unwrap_or_default(),
            ));
            // Load as many duties as possible. A sync committee has a duty in every slot, so fewer
            // wouldn't reach back to the attestations of the last epochs.
            let limit = u32::try_from(MAX_DUTIES).ok();
            let request =
                DutiesRequest { cluster: Some(cluster), limit, ..DutiesRequest::default() };
            if let Ok(reply) = history.duties(request).await {
                events.send_finding(Finding::Past(reply.duties));
            }
            events
                .send_finding(Finding::Checked(history.checked(cluster).await.unwrap_or_default()));
            events.send_finding(Finding::Balances(
                history.balances(cluster).await.unwrap_or_default(),
            ));
        });
    }

    /// Stores new balances and earnings. If they're the user's own, the view's statistics are
    /// refreshed at once.
    fn store_balances(&mut self, cluster: ClusterId, update: BalanceUpdate) {
        if let Some(history) = &self.history {
            history.store_balances(cluster, update);
            if self.view.without_customers().any(|own| own.id == cluster) {
                self.statistics_due_at = Instant::now();
            }
        }
    }

    /// If it's due, stores the peers' round-trip times in the history, and reloads effectiveness
    /// and earnings from it.
    fn refresh_statistics(&mut self, now: UnixMillis) {
        let has_operator = self.view.node.ssv_operator.is_some();
        if Instant::now() < self.statistics_due_at
            || (self.view.clusters.is_empty() && !has_operator)
        {
            return;
        }
        let Some(history) = self.history.clone() else { return };
        self.statistics_due_at = Instant::now() + STATISTICS_INTERVAL;

        for cluster in self.view.without_committees() {
            let times = cluster.seats.iter().filter_map(|seat| Some((seat.number, seat.rtt_ms?)));
            history.add_latencies(cluster.id, now.get(), times.collect());
        }

        let clusters = Vec::from_iter(self.view.clusters.iter().map(|cluster| cluster.id));
        let events = self.events.clone();
        // Send one request at a time. With many committees, parallel requests would fill the
        // history's queue.
        tokio::spawn(async move {
            if has_operator && let Ok(record) = history.operator_record(now.get()).await {
                events.send(StatusEvent::OperatorRecord(record));
            }
            let mut findings = Vec::new();
            for cluster in clusters {
                if let Ok(effectiveness) = history.effectiveness(cluster, now.get()).await {
                    findings.push((cluster, Finding::Effectiveness(effectiveness)));
                }
                if let Ok(earnings) = history.earnings(cluster, now.get()).await {
                    findings.push((cluster, Finding::Earnings(Box::new(earnings))));
                }
            }
            // Send the findings together, so that they only cause one update of the view.
            for (cluster, finding) in findings {
                events.send(StatusEvent::Found(cluster, finding));
            }
        });
    }

    /// Updates everything that changes without an event, then publishes the view.
    fn publish_view(&mut self, now: UnixMillis) {
        self.committees.show(&mut self.view);
        self.committees.save(self.history.as_ref());
        self.committees.forget_closed(now);
        self.refresh_statistics(now);

        if let Some(FollowedChain { spec, statuses, .. }) = &self.followed {
            self.view.slot = spec.slot_at(now);
            let statuses = statuses.borrow();
            let epoch = spec.epoch_of(self.view.slot.unwrap_or_default());
            self.view.beacons =
                statuses.iter().map(|status| beacon_view(status, spec, epoch)).collect();
            if let Some(network) = &mut self.view.network {
                // Without a usable beacon node, its last report still applies.
                let is_reported = statuses.iter().any(NodeStatus::usable);
                if is_reported || network.unknown_from_ms.is_none() {
                    network.unknown_from_ms = unknown_fork_start(spec, &statuses);
                }
                if is_reported || network.izar_from_ms.is_none() {
                    network.izar_from_ms = izar_start(spec, &statuses);
                }
            }
        }

        // Keep these times from being in the future, in case the clock has been set back.
        let started_ms = self.view.node.started_ms.min(now.get());
        self.view.node.started_ms = started_ms;
        self.followed_ms = self.followed_ms.min(now.get());

        let spec = self.followed.as_ref().map(|followed| &*followed.spec);
        let own_chain =
            ChainCheck::from_beacon_states(self.view.beacons.iter().map(|beacon| beacon.state));
        for cluster in &mut self.view.clusters {
            let Some(state) = self.states.get_mut(&cluster.id) else { continue };
            state.opened_ms = state.opened_ms.min(now.get());
            if spec.is_some() {
                // A cluster that opens in a running node gets the same time to find its peers.
                let dials_since_ms = started_ms.max(self.followed_ms).max(state.opened_ms);
                peers::mark_silent_peers(cluster, dials_since_ms, now);
            }
            cluster.gloas.from_ms = spec.and_then(gloas_start);
            cluster.asks_disclosure = state.asks_disclosure(cluster);
            state.show_wait(cluster, spec, now);
            self.alerts.set_planned_pause(cluster.id, cluster.pause.is_some());
            self.alerts.set_stopped(cluster.id, state.stopped_validators());
            if let Some(spec) = spec {
                for record in state.take_results(spec, now) {
                    self.alerts.record_duty(record);
                }
            }

            state.show_deposit(cluster, own_chain);
            state.show_dependencies(cluster, &self.view.beacons, self.view.node.practice);
            state.show_self_reports(
                cluster,
                &self.view.beacons,
                self.view.node.clients.as_ref(),
                spec,
                now,
            );
        }
        self.check_epochs(now);

        // Sanitize the view first, because the checks and alerts quote names and versions from
        // peers.
        self.view.make_plain();
        self.view.checks = checks(&self.view, &self.machine);

        let ChannelState { channels, telling, quiet, incidents } =
            self.channel_state.borrow().clone();
        let signer_in_node = self.states.values().find_map(|state| state.signer_in_node.clone());
        self.view.node.incidents = NodeIncidents {
            socket_failed: self.socket_failed.clone(),
            unavailable: self.unavailable.values().cloned().collect(),
            signer_in_node,
            ..incidents
        };
        self.view.channels = channels;
        self.view.telling = telling;
        self.view.node.quiet = quiet;

        let validators = self.states.iter().map(|(id, state)| (*id, &*state.facts().validators));
        let validators = BTreeMap::from_iter(validators);
        if let Some(owner) = &self.owner {
            self.alerts.set_izar_plans(IzarPlans::new(&self.view, &validators, &owner.izar));
        }
        self.alerts.update(now.get(), &mut self.view);
        let ended = self.alerts.take_unsaved();
        if let Some(history) = &self.history {
            for alert in ended {
                history.keep_alert(alert);
            }
        }
        self.view.alerts = self.alerts.current();
        self.alert_store.set_open(&self.view.alerts);

        self.view.at_ms = now.get();
        let local = |at_ms| clock::format_time_of_day(UnixMillis::new(at_ms), now);
        self.view.node.restart =
            restart_time(&self.view, &mut self.committees.awaited_blocks, local);

        // Add what is derived from the rest of the view: the health, and the user's next steps.
        let mut judged = judge(self.view.clone());
        if let Some(owner) = &self.owner {
            judged.guide(&GuideInputs {
                owner,
                after_reboot: self.machine.after_reboot,
                validators,
            });
        }
        self.publisher.publish(judged);
    }
}

/// Waits until a beacon node's state differs from what the view shows. Returns `None` if no more
/// changes can come.
async fn beacons_changed(followed: Option<&mut FollowedChain>, view: &NodeView) -> Option<()> {
    let FollowedChain { spec, statuses, .. } = followed?;
    let epoch = spec.epoch_of(view.slot.unwrap_or_default());
    loop {
        statuses.changed().await.ok()?;
        let shown = view.beacons.iter().map(|beacon| beacon.state);
        if statuses.borrow().iter().map(|status| beacon_state(status, epoch)).ne(shown) {
            return Some(());
        }
    }
}

/// The start of the first fork that this version doesn't support. Where beacon nodes differ, the
/// earliest date counts.
fn unknown_fork_start(spec: &ChainSpec, statuses: &[NodeStatus]) -> Option<u64> {
    let usable = statuses.iter().filter(|status| status.usable());
    let horizon = usable.map(|status| status.unknown_from).fold(spec.forks.horizon(), Epoch::min);
    fork_start(spec, horizon)
}

/// The start of Izar, by the same rule.
fn izar_start(spec: &ChainSpec, statuses: &[NodeStatus]) -> Option<u64> {
    let usable = statuses.iter().filter(|status| status.usable());
    let reported = usable.filter_map(|status| Some(status.izar?.epoch));
    fork_start(spec, reported.chain(spec.izar().map(|izar| izar.epoch)).min()?)
}

/// The start of a fork's first epoch, or `None` if the fork isn't scheduled.
fn fork_start(spec: &ChainSpec, epoch: Epoch) -> Option<u64> {
    (epoch != Epoch::FAR_FUTURE).then(|| spec.slot_start(spec.first_slot(epoch)).get())
}

/// Start of Gloas, if it is scheduled.
fn gloas_start(spec: &ChainSpec) -> Option<u64> {
    let gloas = spec.forks.forks().iter().find(|fork| fork.name == ForkName::Gloas)?;
    fork_start(spec, gloas.epoch)
}

/// Describes a chain for the view, including its name and currency.
pub fn network_view(spec: &ChainSpec) -> NetworkView {
    let genesis = spec.forks.forks().first().map(|fork| fork.version);
    let network = Network::public().find(|network| Some(network.fork_version) == genesis);
    let name = match network {
        Some(network) => network.name,
        None => text!("network.own"),
    };
    let coin = Coin::for_network(&name);
    NetworkView {
        test: !matches!(name.as_str(), "mainnet" | "gnosis"),
        name,
        genesis_ms: spec.slot_start(hearth_types::Slot::new(0)).get(),
        slot_ms: spec.slot_ms(),
        slots_per_epoch: spec.slots_per_epoch(),
        coin,
        unknown_from_ms: None,
        gloas_from_ms: gloas_start(spec),
        izar_from_ms: None,
    }
}

/// Describes a beacon node that the node is still connecting to.
fn connecting_beacon_view(progress: Progress) -> BeaconView {
    match progress {
        Progress::Waiting { node, error } => BeaconView {
            url: node.to_string(),
            state: if error.unexpected().is_some() {
                BeaconState::UnexpectedResponse
            } else {
                BeaconState::Silent
            },
            unexpected: error.unexpected(),
            address_problem: error.address_problem(),
            last_error: Some(error.to_string()),
            ..BeaconView::default()
        },
        Progress::Found { node, version } => {
            BeaconView { url: node.to_string(), version, ..BeaconView::default() }
        }
    }
}

/// Whether a beacon node can be used in this epoch. If it has several problems, the first match is
/// reported.
fn beacon_state(status: &NodeStatus, epoch: Epoch) -> BeaconState {
    let was_checked = status.reachable || status.last_error.is_some();
    match status {
        _ if !was_checked => BeaconState::Unknown,
        status if status.unexpected.is_some() => BeaconState::UnexpectedResponse,
        status if !status.reachable => BeaconState::Silent,
        status if !status.network_ok && status.version.is_some() => BeaconState::OtherNetwork,
        // Without its execution client, it never finishes syncing.
        status if status.head_slot.is_some() && !status.execution_online => {
            BeaconState::NoExecution
        }
        status if !status.synced => BeaconState::Syncing,
        status if !status.network_ok => BeaconState::Silent,
        status if !status.shares_chain_at(Some(epoch)) => BeaconState::Outdated,
        status if status.stalled => BeaconState::Stalled,
        status if status.refusing => BeaconState::Refusing,
        _ => BeaconState::Ready,
    }
}

/// Returns the start times and names of the forks in a beacon node's schedule, including the first
/// fork that this version doesn't know. Of forks that start together, the last one gives the name.
/// Empty if the beacon node isn't on our network.
fn fork_starts(status: &NodeStatus, spec: &ChainSpec) -> BTreeMap<u64, Option<String>> {
    if !status.network_ok {
        return BTreeMap::new();
    }
    let Some(schedule) = &status.forks else { return BTreeMap::new() };

    let known = schedule.forks().iter().map(|fork| (fork.epoch, fork_title(fork.name.as_str())));
    let forks = known.chain([(schedule.horizon(), status.unknown_fork.clone())]);
    forks.filter_map(|(epoch, name)| Some((fork_start(spec, epoch)?, name))).collect()
}

fn beacon_view(status: &NodeStatus, spec: &ChainSpec, epoch: Epoch) -> BeaconView {
    let forks = fork_starts(status, spec);
    BeaconView {
        url: status.url.to_string(),
        version: status.version.clone(),
        execution_client: status.execution_client.clone(),
        peer_id: status.peer_id.clone(),
        dissents: status.dissents,
        state: beacon_state(status, epoch),
        unexpected: status.unexpected,
        address_problem: status.address_problem(),
        head_slot: status.head_slot,
        latency_ms: status.latency_ms,
        head_delay_ms: status.head_delay_ms,
        last_error: status.last_error.clone(),
        blocks_error: status.blocks_failure.clone(),
        forks_ms: forks.keys().copied().collect(),
        fork_names: forks.into_iter().filter_map(|(ms, name)| Some((ms, name?))).collect(),
        unknown_fork_ms: fork_start(spec, status.unknown_from),
    }
}

#[cfg(test)]
mod tests;
