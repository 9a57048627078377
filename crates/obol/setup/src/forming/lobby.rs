//! The lobby: the waiting room in which operators meet before a key ceremony (DKG). It lasts until
//! the cluster's files are written.
//!
//! Each operator has a *seat*, numbered from 1. This node takes part in one of three ways
//! ([`Side`]):
//!
//! - The *organizer* plans the cluster, has seat 1, and sends the invitations.
//! - A *participant* has accepted an invitation. It reports its status to the organizer about once
//!   a second, and learns everything else from the replies.
//! - With an *external* definition, such as one from Obol's launchpad, there's no organizer, and
//!   the operators first meet in the ceremony.
//!
//! Once everyone has confirmed the plan and is ready, the organizer calls a ceremony. The
//! participants start it first, and the organizer follows when they all have. After a failed
//! ceremony, everyone returns to the lobby.
//!
//! `hearth_lobby` has the protocol's rules. [`Lobby`] adds the network, the clock and the disk.
//! This file has its constructors and event handling. The submodules add the operator's actions
//! (`acts`), queries (`facts`), the ceremony's start and end (`ceremony`), and the special cases.

mod acts;
mod ceremony;
mod change;
mod dismissal;
mod facts;
mod failed_attempt;
mod found;
mod own_routes;
mod reach_checks;
mod shared;
mod split;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use change::ChangeTask;
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::forming::{FormedCluster, OwnSeat};
use hearth_api::split::{FoundHistory, KeysToRemove};
use hearth_cluster::{DEFINITION, StoredPlan, check_room, joined_earlier};
use hearth_crypto::k1::NodeKey;
use hearth_files::write::replace_private;
use hearth_home::disk::reported_free_mib;
use hearth_home::folder::CLUSTERS;
use hearth_home::{Installation, clock};
use hearth_lobby::{
    Check, CheckKind, ClusterTerms, Invite, JoinError, Organizer, Outcome, Participant,
    ParticipantStatus, ReplyEffect, announced_version,
};
use hearth_obol::enr::Enr;
use hearth_runtime::run_blocking;
use hearth_signer::identity;
use hearth_text::text;
use hearth_types::{ExecutionAddress, LockHash, Network, Root, UnixMillis};
use tokio::time::{Instant, Interval, MissedTickBehavior};
use tokio_util::task::AbortOnDropHandle;

use super::LobbyResources;
use super::dkg_task::DkgTask;
use super::input::{LocalNode, local_node};
use super::kept::{Side, StoredLobby};
use super::keystores::Keys;
use super::lobby_connection::{ConnectionEvent, LobbyConnection};
use super::own_cluster::OwnCluster;
use super::reach::{ProbeResult, ReservedPort};
use super::route_search::RouteSearch;
use super::show::sanitize_name;
use crate::planned::words_of;
use crate::refusal::Refusal;

/// Interval between calls of [`Lobby::poll`].
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// Interval between checks of this computer, and between attempts to write a pending key share.
const SYSTEM_CHECK_INTERVAL: Duration = Duration::from_secs(15);
/// Time in which all participants must confirm the start of the ceremony.
const START_CONFIRMATION_TIMEOUT: Duration = Duration::from_secs(10);
/// Free space that is more than enough for a cluster's files and a year of signing history.
const RECOMMENDED_FREE_MIB: u64 = 500;

/// A cluster that is being formed or changed.
pub(super) struct Lobby {
    /// The lobby's folder in `clusters/`. A new cluster's files are written here too.
    folder: PathBuf,
    /// The key that identifies this node in the lobby.
    key: NodeKey,
    /// This node's role, with the protocol state for that role.
    side: Side,
    /// This node's name, addresses and relays.
    local: LocalNode,
    /// The change to an existing cluster that this lobby prepares. `None` for a new cluster.
    change: Option<ChangeTask>,
    /// This operator's wallet, if the new cluster's members fund its validator together (a shared
    /// stake).
    wallet: Option<ExecutionAddress>,
    /// The existing validator keys that the organizer splits into key shares. Empty otherwise.
    keys: Keys,
    /// The folder that `keys` came from, and their validators. The operator must remove these from
    /// the old validator client.
    pub(super) keys_to_remove: Option<KeysToRemove>,
    /// The old validator client's signing history, if it was found near that folder.
    found_history: Option<FoundHistory>,
    /// How well the signing history that this node sent to the participants protects the split
    /// keys.
    history_coverage: Option<hearth_slashing_data::Coverage>,
    /// Finds out how the other operators can reach this node.
    route_search: RouteSearch,
    /// The cluster's Ethereum network. `None` until an external definition is set.
    network: Option<Network>,
    /// The organizer's listener, or a participant's connection to it. Closed during a ceremony.
    connection: Option<LobbyConnection>,
    /// The port that this node reserves for the ceremony, unless it's the organizer.
    port: Option<ReservedPort>,
    /// The organizer's running check of which participants it can reach, by seat.
    reach_checks: Option<AbortOnDropHandle<BTreeMap<u8, ProbeResult>>>,
    /// When the last of those checks started.
    reach_checked_at: Option<Instant>,
    /// The key ceremony, while it runs.
    ceremony: Option<DkgTask>,
    /// The number of the last ceremony that this node joined or gave up on. Zero before the first.
    last_ceremony: u32,
    /// The result of that ceremony. The organizer clears it when it reassigns a seat.
    outcome: Option<Outcome>,
    /// The seats of the operators who didn't respond in that ceremony.
    silent: Vec<u8>,
    /// When the organizer called the ceremony. Only set while it waits for the participants to
    /// join.
    called_at: Option<Instant>,
    /// The resulting cluster. Once this is set, the lobby only remains to show it.
    pub(super) formed: Option<FormedCluster>,
    /// Set while this node's key share may exist only in the ceremony's journal, because the files
    /// of a signed cluster couldn't be written or an interrupted ceremony can't resume yet. Holds
    /// the time of the last attempt, and the free bytes that the next one needs.
    pending_share: Option<(Instant, u64)>,
    /// The latest problem, as a message for the operator.
    pub(super) problem: Option<String>,
    /// Whether the organizer has refused this participant, or sent a plan that it can't accept. The
    /// lobby then stops connecting.
    pub(super) refused: bool,
    /// Whether the organizer's listener is open, or whether a participant is getting replies.
    pub(super) connected: bool,
    /// The results of the latest checks of this computer.
    checks: Vec<Check>,
    /// This node's status with an external definition. In the other roles, `side` holds it.
    external_status: ParticipantStatus,
    /// When `checks` was last updated.
    checked_at: Option<Instant>,
    poll_timer: Interval,
    /// The encoded state that was last saved, so that an unchanged state isn't written again.
    saved_state: Vec<u8>,
    /// The hash of the definition that was last written to the folder.
    written_definition: Option<Root>,
}

/// The ways in which new lobbies differ, apart from this node's role.
#[derive(Default)]
struct NewLobbyOptions {
    /// The organizer's addresses, from the invitation.
    organizer_addresses: Vec<String>,
    /// Whether the node may find out automatically which of its addresses work.
    finds_routes: bool,
    /// The lock hash of the existing cluster that this node joins as a new operator.
    changed_cluster: Option<LockHash>,
    /// This operator's wallet in a shared stake.
    wallet: Option<ExecutionAddress>,
}

/// Something that [`Lobby::next_event`] has waited for.
pub(super) enum LobbyEvent {
    Connection(ConnectionEvent),
    Ceremony(super::dkg_task::CeremonyEvent),
    Poll,
}

impl Lobby {
    /// Opens a lobby as the organizer of a new cluster, with a new folder and node key.
    pub(super) async fn plan(
        resources: &LobbyResources,
        terms: ClusterTerms,
        wallet: Option<ExecutionAddress>,
        seat: &OwnSeat,
    ) -> Result<Self, UiError> {
        let make_side = |record: String, local: &LocalNode| {
            let organizer = (record, local.nickname.clone());
            Side::Organizer(Box::new(Organizer::new(
                terms,
                organizer,
                clock::now(),
                &mut rand::rng(),
            )))
        };
        let options = NewLobbyOptions { finds_routes: true, wallet, ..NewLobbyOptions::default() };
        Self::create(resources, seat, options, make_side).await
    }

    /// Opens a lobby as a participant, by accepting an invitation.
    pub(super) async fn join(
        resources: &LobbyResources,
        invite: Invite,
        wallet: Option<ExecutionAddress>,
        seat: &OwnSeat,
    ) -> Result<Self, UiError> {
        // An operator who is already in the cluster being changed keeps their node key.
        if let Some(cluster) = invite.change()
            && let Some(own) = OwnCluster::find_invited(resources, cluster).await?
        {
            return Self::join_change(resources, invite, own, seat).await;
        }

        let options = NewLobbyOptions {
            organizer_addresses: invite.rendezvous.clone(),
            finds_routes: true,
            changed_cluster: invite.change(),
            wallet,
        };
        let make_side = |record: String, local: &LocalNode| {
            Side::Participant(Box::new(Participant::new(invite, record, local.nickname.clone())))
        };
        Self::create(resources, seat, options, make_side).await
    }

    /// Opens a lobby for an external definition, with a new folder and node key. The definition is
    /// set later, because it has to contain this node's ENR.
    pub(super) async fn for_external_definition(
        resources: &LobbyResources,
        seat: &OwnSeat,
    ) -> Result<Self, UiError> {
        let make_side = |_, _: &LocalNode| Side::External(Box::default());
        Self::create(resources, seat, NewLobbyOptions::default(), make_side).await
    }

    /// Creates the folder and node key of a new lobby, saves the lobby, and polls it once.
    /// `make_side` builds this node's role from its ENR and its local details.
    async fn create(
        resources: &LobbyResources,
        seat: &OwnSeat,
        options: NewLobbyOptions,
        make_side: impl FnOnce(String, &LocalNode) -> Side,
    ) -> Result<Self, UiError> {
        let NewLobbyOptions { organizer_addresses, finds_routes, changed_cluster, wallet } =
            options;
        let local = local_node(
            &resources.home,
            &resources.settings.in_effect(),
            seat,
            &organizer_addresses,
            finds_routes,
        )?;
        let local = local.resolve_relay_urls().await?;

        // A new operator who took part in an earlier change of the same cluster reuses its node key
        // from then. That way it can reach the others, whichever of the two changes they follow.
        let folder = new_folder(resources);
        let key_folder = folder.clone();
        let home = resources.home.clone();
        let key = run_blocking(move || {
            match changed_cluster.and_then(|cluster| joined_earlier(&home, cluster)) {
                Some(earlier) => copy_key(&earlier, &key_folder),
                None => make_key(&key_folder),
            }
        });
        let key = key.await?;

        let side = make_side(Enr::create(&key).text().to_owned(), &local);
        let mut lobby =
            Self::new(resources, folder, (key, side, local)).ok_or(Refusal::UnknownNetwork)?;
        lobby.wallet = wallet;
        lobby.store_shared_plan()?;
        lobby.persist()?;
        lobby.poll(resources).await;
        Ok(lobby)
    }

    /// Builds a lobby without opening any connections. Returns `None` if the plan is for a network
    /// that this node doesn't know.
    fn new(
        resources: &LobbyResources,
        folder: PathBuf,
        (key, side, local): (NodeKey, Side, LocalNode),
    ) -> Option<Self> {
        let networks = resources.settings.in_effect().networks();
        let network_for = |terms: &ClusterTerms| networks.by_fork_version(terms.network()).cloned();
        let (network, last_ceremony) = match &side {
            Side::Organizer(organizer) => {
                (Some(network_for(organizer.terms())?), organizer.ceremony())
            }
            Side::Participant(participant) => (
                Some(network_for(&participant.invite().terms)?),
                participant.status().last_ceremony,
            ),
            Side::External(named) => (
                named.definition().and_then(|definition| definition.network_in(&networks)).cloned(),
                0,
            ),
        };

        let change = side.changed_cluster().map(|cluster| ChangeTask::new(cluster, &key));
        let mut poll_timer = tokio::time::interval(POLL_INTERVAL);
        poll_timer.set_missed_tick_behavior(MissedTickBehavior::Delay);
        Some(Self {
            wallet: StoredPlan::read(&folder).ok().flatten().and_then(|stored| stored.wallet),
            folder,
            key,
            side,
            local,
            change,
            keys: Keys::default(),
            keys_to_remove: None,
            found_history: None,
            history_coverage: None,
            route_search: RouteSearch::new(),
            network,
            connection: None,
            port: None,
            reach_checks: None,
            reach_checked_at: None,
            ceremony: None,
            last_ceremony,
            outcome: None,
            silent: Vec::new(),
            called_at: None,
            formed: None,
            pending_share: None,
            problem: None,
            refused: false,
            connected: false,
            checks: Vec::new(),
            external_status: ParticipantStatus::default(),
            checked_at: None,
            poll_timer,
            saved_state: Vec::new(),
            written_definition: None,
        })
    }

    /// Waits for the next event. Cancel-safe.
    pub(super) async fn next_event(&mut self) -> LobbyEvent {
        let Self { connection, ceremony, poll_timer, .. } = self;
        let received = async {
            match connection {
                Some(connection) => connection.next().await,
                None => std::future::pending().await,
            }
        };
        let ceremony_event = async {
            match ceremony {
                Some(ceremony) => ceremony.next_event().await,
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            received = received => LobbyEvent::Connection(received),
            event = ceremony_event => LobbyEvent::Ceremony(event),
            _ = poll_timer.tick() => LobbyEvent::Poll,
        }
    }

    /// Handles one event, and then saves the lobby if it has changed.
    pub(super) async fn handle_event(&mut self, event: LobbyEvent, resources: &LobbyResources) {
        match event {
            LobbyEvent::Connection(received) => {
                self.handle_connection_event(received, resources).await
            }
            LobbyEvent::Ceremony(event) => {
                let names = self.operator_names();
                let ended = self
                    .ceremony
                    .as_mut()
                    .and_then(|ceremony| ceremony.handle_event(event, &names));
                if let Some(ended) = ended {
                    self.handle_ceremony_end(ended, resources).await;
                }
            }
            LobbyEvent::Poll => self.poll(resources).await,
        }

        self.update_change_plan(resources).await;
        if let Err(error) = self.persist() {
            tracing::warn!(error = %error.details.unwrap_or_default(), "cannot save lobby state");
        }
    }

    /// Handles an event from the lobby's connection.
    async fn handle_connection_event(
        &mut self,
        received: ConnectionEvent,
        resources: &LobbyResources,
    ) {
        match (received, &mut self.side) {
            (ConnectionEvent::Report(seat, report, reply), Side::Organizer(organizer)) => {
                let answer = organizer.receive(seat, *report, &self.key.public(), clock::now());
                // This report may have been the last one needed to create the definition.
                if let Some(network) = &self.network
                    && let Err(error) = organizer.settle(network, &mut rand::rng())
                {
                    self.problem = Some(error.to_string());
                }
                reply.send(answer.encode());
            }
            (ConnectionEvent::Answer(answer, asked), Side::Participant(participant)) => {
                let effect = participant.receive(
                    answer,
                    &self.key.public(),
                    (asked, clock::now()),
                    &mut rand::rng(),
                );
                self.handle_reply_effect(effect, resources).await;
                self.send_status();
            }
            (ConnectionEvent::Unreadable, _) => {
                self.problem = Some(JoinError::Unreadable.to_string())
            }
            (ConnectionEvent::Silence, Side::Participant(participant)) => {
                let invite = participant.invite();
                // This event repeats while the organizer is offline, so only log the first one.
                if self.connected || self.problem.is_none() {
                    tracing::debug!(
                        addresses = %invite.rendezvous.join(", "),
                        "organizer does not respond"
                    );
                }
                self.connected = false;
                self.problem = Some(text!("lobby.silent", name = sanitize_name(&invite.nickname)));
            }
            // Only an organizer gets reports, and only a participant waits for replies.
            (
                ConnectionEvent::Report(..)
                | ConnectionEvent::Answer(..)
                | ConnectionEvent::Silence,
                _,
            ) => {}
        }
    }

    /// Acts on what a reply from the organizer means for this participant.
    async fn handle_reply_effect(
        &mut self,
        effect: Result<ReplyEffect, JoinError>,
        resources: &LobbyResources,
    ) {
        match effect {
            Ok(ReplyEffect::StartCeremony(number)) => self.join_ceremony(number, resources).await,
            Ok(ReplyEffect::State | ReplyEffect::Changed) => self.mark_connected(),
            // Keep trying, because the organizer may update Hearth.
            Err(error @ (JoinError::Unreadable | JoinError::Outdated)) => {
                self.problem = Some(error.to_string());
                self.connected = false;
            }
            Err(error) => {
                self.problem = Some(error.to_string());
                self.refused = true;
                self.disconnect().await;
            }
        }
    }

    /// Records that the connection works. If it didn't before, this clears the connection problem,
    /// but still shows why the last ceremony failed.
    fn mark_connected(&mut self) {
        if !self.connected {
            self.problem = self.last_failure();
        }
        self.connected = true;
    }

    /// Does the lobby's periodic work: it checks this computer, keeps the connection open, and
    /// starts or retries a ceremony when one is due.
    async fn poll(&mut self, resources: &LobbyResources) {
        if self.formed.is_some() {
            return;
        }

        if self.checked_at.is_none_or(|at| at.elapsed() >= SYSTEM_CHECK_INTERVAL) {
            self.run_local_checks().await;
        }

        if let Some(ceremony) = &mut self.ceremony {
            ceremony.check_connect_deadline();
            return;
        }

        // Starting the ceremony again resumes it from its journal, which writes the key share.
        if let Some((last_attempt, needed_bytes)) = self.pending_share {
            let free_bytes = fs4::available_space(&self.folder).unwrap_or(u64::MAX);
            if last_attempt.elapsed() >= SYSTEM_CHECK_INTERVAL && free_bytes >= needed_bytes {
                self.start_ceremony(self.last_ceremony, resources).await;
            }
            return;
        }

        if self.refused {
            return;
        }

        // Reserve the ceremony's port before the router maps it, and before the organizer tries to
        // reach it. The organizer itself already listens on its port.
        if self.port.is_none() && matches!(self.side, Side::Participant(_) | Side::External(_)) {
            let node = resources.settings.in_effect();
            // If this fails, the ceremony reports the error.
            self.port = self.local.reserve_port(&self.key.public(), &resources.home, &node);
        }
        self.find_routes(resources.settings.in_effect().map_ports);
        self.update_status();

        if let Side::Organizer(organizer) = &mut self.side {
            // Create the definition, if all seats are taken and every node has contributed to it.
            if let Some(network) = &self.network
                && let Err(error) = organizer.settle(network, &mut rand::rng())
            {
                self.problem = Some(error.to_string());
            }

            let number = organizer.ceremony();
            let all_joined = organizer.have_all_joined();
            let is_start_pending = number > self.last_ceremony;
            // A change of seats withdraws the organizer's confirmation of the plan.
            let is_plan_confirmed = organizer.is_start_valid();
            if is_start_pending && is_plan_confirmed && all_joined {
                self.start_ceremony(number, resources).await;
                return;
            }

            let is_wait_over = self
                .called_at
                .is_none_or(|called_at| called_at.elapsed() >= START_CONFIRMATION_TIMEOUT);
            if is_start_pending && (!is_plan_confirmed || is_wait_over) {
                self.last_ceremony = number;
                self.called_at = None;
                let reason = if is_plan_confirmed {
                    text!("lobby.missedStart")
                } else {
                    text!("lobby.changedDuringStart")
                };
                self.record_failure(reason.into());
                // Recording a failure clears this flag, but the organizer never stopped listening.
                self.connected = true;
            }
        }

        self.check_reach().await;
        if self.connection.is_none() {
            self.connect().await;
        }
        self.send_status();
    }

    /// Starts the organizer's listener, or starts connecting a participant to it. An error is
    /// stored in `problem`, and the next poll tries again.
    async fn connect(&mut self) {
        let opened = match &self.side {
            Side::Organizer(organizer) => {
                let place = (&self.local, self.route_search.mapping.as_ref());
                Some(LobbyConnection::open(&self.key, organizer, place).await)
            }
            Side::Participant(participant) => LobbyConnection::join(participant, &self.local).await,
            // This node meets its peers in the ceremony.
            Side::External(_) => return,
        };

        match opened {
            Some(Ok(connection)) => {
                self.connection = Some(connection);
                // A participant only counts as connected once the organizer replies.
                if matches!(self.side, Side::Organizer(_)) {
                    self.mark_connected();
                }
            }
            Some(Err(error)) => {
                self.connected = false;
                self.problem = Some(error.to_string());
            }
            None => self.problem = Some(text!("lobby.invalidInvitation")),
        }
    }

    async fn disconnect(&mut self) {
        if let Some(connection) = self.connection.take() {
            connection.close().await;
        }
    }

    /// Sends this participant's current status to the organizer. Does nothing in the other roles.
    fn send_status(&self) {
        self.set_report(false);
    }

    /// Tells the organizer that this participant gives up its seat.
    fn send_leave_notice(&self) {
        self.set_report(true);
    }

    /// Replaces the report that the connection keeps sending in the background.
    fn set_report(&self, leaving: bool) {
        if let (Side::Participant(participant), Some(connection)) = (&self.side, &self.connection) {
            // The zero is a placeholder. The connection fills in the time whenever it sends the
            // report.
            connection.set_report(participant.report(&self.key, leaving, UnixMillis::new(0)));
        }
    }

    /// Rebuilds this node's status, which the other operators see, and stores it in `side`.
    fn update_status(&mut self) {
        let mut checks = self.checks.clone();
        if let Side::Participant(participant) = &self.side
            && let Some(check) = participant.clock_check()
        {
            checks.insert(0, check);
        }

        let status = ParticipantStatus {
            nickname: self.local.nickname.clone(),
            version: announced_version(),
            addresses: self.local.addresses.clone(),
            checks,
            last_ceremony: self.last_ceremony,
            outcome: self.outcome.clone(),
            connection: self.change.as_ref().map(|change| change.connection),
            ..ParticipantStatus::default()
        };
        match &mut self.side {
            Side::Organizer(organizer) => organizer.set_own_status(status),
            Side::Participant(participant) => participant.set_own_status(status),
            Side::External(_) => self.external_status = status,
        }
    }

    /// Checks that this computer is fit for the ceremony: that the folder is usable and the disk
    /// has enough space. The results also list this node's addresses.
    async fn run_local_checks(&mut self) {
        // With an external definition, `last_ceremony` is zero again after a restart, so `outcome`
        // is checked as well.
        let had_ceremony = self.last_ceremony > 0 || self.outcome.is_some();
        let folder = self.folder.clone();
        let checked = tokio::task::spawn_blocking(move || {
            // Files left by a failed ceremony would fail this check, although they're moved out of
            // the way before the next ceremony.
            let folder_check = if had_ceremony {
                Ok(())
            } else {
                check_room(&folder).map_err(|error| error.to_string())
            };
            let free_mib = reported_free_mib(fs4::available_space(&folder));
            (folder_check, free_mib)
        })
        .await;
        let Ok((folder_check, free_mib)) = checked else { return };

        let gib = free_mib.unwrap_or_default() / 1_024;
        let disk_detail = match free_mib {
            None => text!("ownCheck.unknown"),
            Some(_) if gib > 0 => text!("ownCheck.gib", gib),
            Some(free) => text!("ownCheck.mib", free),
        };
        let has_disk_space = free_mib.is_none_or(|free| free >= RECOMMENDED_FREE_MIB);
        let reach_detail = match self.local.addresses.as_slice() {
            [] => text!("ownCheck.noAddress"),
            addresses => addresses.join(", "),
        };

        self.checks = vec![
            Check {
                kind: CheckKind::Folder,
                good: folder_check.is_ok(),
                detail: folder_check.err().unwrap_or_else(|| text!("ownCheck.folder")),
            },
            Check { kind: CheckKind::Disk, good: has_disk_space, detail: disk_detail },
            // A node can't test this itself. The organizer replaces it with its own result.
            Check { kind: CheckKind::Reach, good: true, detail: reach_detail },
        ];
        self.checked_at = Some(Instant::now());
    }

    /// Returns the reason why the last ceremony failed, if it did.
    fn last_failure(&self) -> Option<String> {
        match &self.outcome {
            Some(Outcome::Failed(why)) => Some(why.clone()),
            _ => None,
        }
    }

    /// Writes the cluster definition to a file, for operators who use other clients such as Charon.
    /// Removes the file when there's no longer a definition.
    fn write_definition(&mut self) -> Result<(), UiError> {
        let hash = self.definition().and_then(words_of).map(|(hash, _)| hash);
        if hash == self.written_definition {
            return Ok(());
        }

        let path = self.folder.join(DEFINITION);
        let failed = |error: std::io::Error| UiError::because(ErrorCode::Unwritable, error);
        match self.definition().and_then(|definition| definition.to_json().ok()) {
            Some(json) => replace_private(&path, json.as_bytes()).map_err(failed)?,
            None => drop(std::fs::remove_file(&path)),
        }
        self.written_definition = hash;
        Ok(())
    }

    /// Saves the lobby to its folder, so that it can resume after a restart. Only writes what has
    /// changed.
    fn persist(&mut self) -> Result<(), UiError> {
        if self.formed.is_some() {
            return Ok(());
        }
        self.write_definition()?;

        let LocalNode { nickname, listen, addresses, relays, automatic, one_home, .. } =
            self.local.clone();
        let side = self.side.clone();
        let in_ceremony = self.is_in_ceremony();

        // A restarted node needs the change to complete it, if the ceremony got far enough.
        let change =
            if in_ceremony { self.change.as_ref().and_then(ChangeTask::planned) } else { None };

        let kept = StoredLobby {
            side,
            listen,
            addresses,
            nickname,
            in_ceremony,
            relays,
            formed: None,
            automatic: Some(automatic),
            one_home: Some(one_home),
            change: change.cloned(),
        };

        let bytes = minicbor::to_vec(&kept).unwrap_or_default();
        if bytes != self.saved_state {
            kept.write(&self.folder)
                .map_err(|error| UiError::because(ErrorCode::Unwritable, error))?;
            self.saved_state = bytes;
        }
        Ok(())
    }
}

/// Returns a random path in `clusters/` for a new lobby. Doesn't create the folder.
fn new_folder(resources: &LobbyResources) -> PathBuf {
    resources.home.join(CLUSTERS).join(format!("{:08x}", rand::random::<u32>()))
}

/// Creates `folder`, copies the node key from the folder `from` into it, and syncs the key to disk.
fn copy_key(from: &Path, folder: &Path) -> Result<NodeKey, UiError> {
    let from = from.join(identity::FILE_NAME);
    let file = folder.join(identity::FILE_NAME);
    let copied =
        Installation::create_private_folder(Some(folder)).and_then(|()| std::fs::copy(from, &file));
    let flushed = copied.and_then(|_| std::fs::File::options().write(true).open(&file)?.sync_all());
    flushed.map_err(|error| UiError::because(ErrorCode::Unwritable, error))?;
    identity::load(&file).map_err(|error| UiError::because(ErrorCode::Unwritable, error))
}

/// Creates a node key in a new folder.
fn make_key(folder: &Path) -> Result<NodeKey, UiError> {
    let made = hearth_cluster::create_identity(folder).and_then(|made| identity::load(&made.path));
    made.map_err(|error| UiError::because(ErrorCode::Unwritable, error))
}
