//! The entry point for forming a new cluster, or changing an existing one, while the node runs.
//!
//! An organizer sends invitations, and each operator takes a seat (a numbered place in the future
//! cluster) in the lobby, a waiting room. There they compare words derived from the cluster
//! definition, and then run the key ceremony (DKG). A *split* is a ceremony that divides the keys
//! of existing validators into key shares, instead of creating new keys.
//!
//! One task owns the lobby, and a node has at most one. Requests arrive over the local socket.
//! [`FormingHandle`] sends each to that task as a [`LobbyOrder`], and gets the new state back. The
//! state that survives a restart is in the new cluster's folder in `clusters/`. This folder becomes
//! a normal cluster folder when the key ceremony writes the lock.

mod charon_message;
pub mod committee;
mod dkg_task;
mod input;
mod kept;
mod keystores;
mod lobby;
mod lobby_connection;
mod named;
mod old_clients;
mod old_history;
mod own_cluster;
mod plan_refusal;
mod reach;
mod removal;
mod requests;
mod route_search;
mod routes;
mod shared;
mod show;
mod split_guard;
#[cfg(test)]
mod tests;
mod usual_relays;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use hearth_api::error::{ErrorCode, UiError};
use hearth_api::forming::{
    AssignSeatRequest, BeginCeremonyRequest, ConfirmWordsRequest, Forming, FormingReply,
    InviteReply, LeaveFormingRequest, OwnSeat, PlanChangeRequest, PlanClusterRequest,
    ReadInviteRequest, SaveInviteRequest, SetDefinitionRequest, TakeSeatRequest,
};
use hearth_api::lido::Lido;
use hearth_api::reach::SetReachRequest;
use hearth_api::split::{KeysToRemove, OpenKeystoresReply, OpenKeystoresRequest};
use hearth_home::{Installation, clock};
use hearth_lobby::{ClusterTerms, INVITATION_BYTES, Invite, InviteError};
use hearth_runtime::{Mailbox, TaskMonitor, absolute, run_blocking, sentence};
use hearth_settings::SettingsHandle;
use hearth_settings::obol_relays::relay_learns;
use hearth_text::text;
use hearth_types::{ExecutionAddress, Networks, Root, ValidatorPubkey};
pub use input::own_name;
use keystores::{Keys, Keystores, OpenedFolder, OpenedKeys, pick_keys};
use lobby::Lobby;
pub use old_clients::OldClients;
use old_history::HistorySource;
use plan_refusal::PlanRefusal;
pub use requests::{ChangeRequests, requests_change};
pub use split_guard::{CheckedSplit, SplitChecks};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

use crate::cluster_import::ClusterImporter;
use crate::refusal::{Refusal, require};

/// Maximum number of orders waiting for the lobby task.
const ORDER_QUEUE_CAPACITY: usize = 16;

/// Resources of the node that each lobby uses.
#[derive(Clone)]
pub struct LobbyResources {
    /// The node's data directory.
    pub home: PathBuf,
    /// Settings of the node.
    pub settings: SettingsHandle,
    /// This installation of Hearth, whose key encrypts the passwords of new keystores.
    pub installation: Arc<Installation>,
    /// Used to tell the node about each new cluster, so that the node starts it.
    pub importer: ClusterImporter,
    /// Knows whether the keys of a split have left their old validator client.
    pub old_clients: OldClients,
}

impl LobbyResources {
    pub fn new(
        home: PathBuf,
        settings: SettingsHandle,
        installation: Arc<Installation>,
        importer: ClusterImporter,
    ) -> Self {
        Self { old_clients: OldClients::new(&home), home, settings, installation, importer }
    }
}

/// Sends orders to the lobby task. Cheap to clone.
#[derive(Clone)]
pub struct FormingHandle {
    orders: Mailbox<PendingOrder>,
    /// The open invitations of the cluster change that this node organizes, if any.
    requests: watch::Receiver<ChangeRequests>,
    settings: SettingsHandle,
    /// Decrypted validator keys that are waiting for a plan to split them.
    opened: OpenedKeys,
    old_clients: OldClients,
}

/// An order with the channel for its reply.
type PendingOrder = (LobbyOrder, oneshot::Sender<Result<LobbyState, UiError>>);

/// The lobby after an order has been carried out.
struct LobbyState {
    shown: FormingReply,
    /// See [`is_in_use`].
    is_in_use: bool,
    /// The whole keys that it splits.
    keys: Keys,
}

/// A request to the lobby task.
///
/// A [`CheckedSplit`] in a variant proves that the validators to be split have passed their checks.
#[derive(Debug)]
pub enum LobbyOrder {
    /// Only returns the state.
    Show,
    /// Starts a new cluster as its organizer, with the keys that it may split.
    Plan(PlanClusterRequest, Keystores, CheckedSplit),
    /// Gives the lobby the keys to split again. They're only held in memory, so a restart loses
    /// them.
    OfferKeys(Keystores),
    /// Starts changing a cluster as the organizer. The map has the operators' names by number.
    PlanChange(PlanChangeRequest, BTreeMap<u8, String>),
    /// Chooses how the other operators reach this node.
    SetReach(SetReachRequest),
    /// Accepts an invitation.
    TakeSeat(TakeSeatRequest, CheckedSplit),
    /// Creates a node key and ENR, to be put in a cluster definition that is made outside Hearth.
    PrepareExternal(OwnSeat),
    /// Sets the cluster definition that was made outside Hearth.
    SetDefinition(SetDefinitionRequest),
    /// Writes an invitation to a file.
    SaveInvite(SaveInviteRequest),
    /// Assigns a seat to an operator by ENR.
    AssignSeat(AssignSeatRequest),
    /// Empties the seat with this number, and creates a new invitation for it.
    ReopenSeat(u8),
    /// Confirms the matching words.
    ConfirmWords(ConfirmWordsRequest),
    /// Sets whether the operator is ready for the key ceremony.
    SetReady(bool),
    /// Starts the key ceremony, with the signing history of the keys that it splits.
    BeginCeremony(Option<Box<old_history::AssessedHistory>>, CheckedSplit),
    /// Leaves the lobby, or stops its key ceremony.
    Leave(LeaveFormingRequest),
}

/// Finishes setting up clusters whose files were written just before the node last stopped. Call
/// this before the node starts its clusters.
pub async fn finish_interrupted_setups(resources: &LobbyResources) {
    Lobby::finish_interrupted_setups(resources).await;
}

impl FormingHandle {
    /// Starts the lobby task and resumes the lobby of an earlier run, if there is one.
    pub fn open(
        resources: LobbyResources,
        task_monitor: &TaskMonitor,
        stop: CancellationToken,
    ) -> (Self, JoinHandle<()>) {
        let (orders, order_queue) = Mailbox::new(ORDER_QUEUE_CAPACITY);
        let settings = resources.settings.clone();
        let (request_sender, requests) = watch::channel(ChangeRequests::default());
        let opened = OpenedKeys::default();
        let old_clients = resources.old_clients.clone();

        // The task isn't restarted automatically, because its key ceremony may still be running and
        // writing to the journal.
        let task = task_monitor
            .spawn_finite("the lobby", run_lobby(resources, order_queue, request_sender, stop));
        (Self { orders, requests, settings, opened, old_clients }, task)
    }

    /// The removals that [`Self::old_client`] carries out.
    pub const fn old_clients(&self) -> &OldClients {
        &self.old_clients
    }

    /// Subscribes to the open invitations of the cluster change that this node organizes.
    pub fn requests(&self) -> watch::Receiver<ChangeRequests> {
        self.requests.clone()
    }

    /// Executes a request and returns the new state.
    pub async fn order(&self, order: LobbyOrder) -> Result<FormingReply, UiError> {
        Ok(self.state_after(order).await?.shown)
    }

    async fn state_after(&self, order: LobbyOrder) -> Result<LobbyState, UiError> {
        self.orders.request(|reply| (order, reply)).await?
    }

    /// Decrypts the keystores of validators that are to be split. The keys are for the next plan,
    /// or for the open lobby if it lost them in a restart. `check` looks the validators up on the
    /// chain.
    pub async fn open_keystores<F: Future<Output = OpenKeystoresReply>>(
        &self,
        request: &OpenKeystoresRequest,
        check: impl FnOnce(Vec<ValidatorPubkey>) -> F,
    ) -> Result<OpenKeystoresReply, UiError> {
        let lobby = self.state_after(LobbyOrder::Show).await?;
        let planned = match lobby.shown.forming {
            Some(forming) if lobby.is_in_use => forming.plan.split,
            _ => Vec::new(),
        };
        let opened = keystores::open(request, planned.clone()).await?;

        let mut reply = check([opened.validators(), opened.others.clone()].concat()).await;
        reply.left_out.extend(opened.left_out.iter().map(|file| sentence(file)));
        let warnings = Vec::from_iter(opened.warnings.into_iter().chain(reply.warning));
        reply.warning = if warnings.is_empty() { None } else { Some(warnings.join(" ")) };

        // The folder of keystores that the app has sent is about to be deleted, which says nothing
        // about the old validator client.
        let folder = if request.files.is_empty() { Some(absolute(&request.folder)?) } else { None };
        let origin = KeysToRemove {
            folder: folder.as_ref().map(|folder| folder.display().to_string()),
            validators: reply.validators.clone(),
        };
        let keystores = Keystores { keys: opened.keys.into(), origin };
        let lobby = self.state_after(LobbyOrder::OfferKeys(keystores.clone())).await?;

        let old_clients = self.old_clients.clone();
        run_blocking(move || old_clients.open(&planned, folder.as_deref())).await?;

        // The request contains the password, so it's only kept if keystores remain to be decrypted.
        let request = if opened.others.is_empty() { None } else { Some(request.clone()) };
        let opened_folder = OpenedFolder { keystores, request };

        // A lobby that's in use has now taken the keys that it needs. Otherwise they wait for the
        // next plan.
        self.opened.set(if lobby.is_in_use { None } else { Some(opened_folder) });
        Ok(reply)
    }

    /// Returns the decrypted keys of these validators, from the lobby or from the keystores that
    /// were opened last.
    async fn opened_keys(&self, validators: &[ValidatorPubkey]) -> Result<Keys, UiError> {
        let lobby = self.state_after(LobbyOrder::Show).await?;
        if let Some(keys) = pick_keys(&lobby.keys, validators) {
            return Ok(keys);
        }

        let keystores = self.opened.for_plan(validators).await?;
        Ok(pick_keys(&keystores.keys, validators).ok_or(Refusal::KeystoresNotOpen)?)
    }

    /// Plans a new cluster, with this node as the organizer. Decrypted keys that the plan doesn't
    /// split are wiped.
    pub async fn plan(
        &self,
        request: PlanClusterRequest,
        checks: &impl SplitChecks,
    ) -> Result<FormingReply, UiError> {
        let split = request.split.as_deref().unwrap_or_default();
        let checked = CheckedSplit::for_organizer(
            checks,
            split,
            &request.network,
            &request.withdrawal_address,
        )
        .await?;
        let keystores = self.opened.for_plan(split).await?;

        let old_clients = self.old_clients.clone();
        let chosen = split.to_vec();
        run_blocking(move || old_clients.choose(&chosen)).await?;

        self.order(LobbyOrder::Plan(request, keystores, checked))
            .await
            .inspect(|_| self.opened.set(None))
    }

    /// Accepts an invitation.
    pub async fn take_seat(
        &self,
        request: TakeSeatRequest,
        checks: &impl SplitChecks,
    ) -> Result<FormingReply, UiError> {
        let plan = self
            .read_invite(ReadInviteRequest { link: request.link.clone(), file: None })
            .await?
            .plan;
        let checked = CheckedSplit::for_participant(
            checks,
            &plan.split,
            &plan.network,
            &plan.withdrawal_address,
        )
        .await?;
        self.order(LobbyOrder::TakeSeat(request, checked)).await
    }

    /// Starts the key ceremony. For a split, the keys must be gone from the old validator client,
    /// whose signing history is sent along.
    pub async fn begin_ceremony(
        &self,
        request: BeginCeremonyRequest,
        checks: &impl SplitChecks,
    ) -> Result<FormingReply, UiError> {
        // Only the organizer of a split has `old_history`.
        let forming = self.order(LobbyOrder::Show).await?.forming;
        let Some(Forming { plan, needs_keystores, old_history: Some(view), .. }) = forming else {
            return self.order(LobbyOrder::BeginCeremony(None, CheckedSplit::NO_KEYS)).await;
        };

        require(!needs_keystores, Refusal::KeystoresNotOpen)?;
        let checked = CheckedSplit::for_plan(checks, &plan).await?;
        let old_client = self.require_removed(&plan.split).await?;

        // Reading years of history takes seconds. If the lobby task did that, all participants
        // would look offline.
        let source = HistorySource::choose(old_client.history, request, view.found)?;
        let networks = self.settings.in_effect().networks();
        let chain = checked.chain();
        let read = move || source.read(&plan, &networks, chain);
        let mut history = run_blocking(read).await?.map(Box::new);
        if let Some(history) = &mut history {
            history.coverage.ask_at(&self.settings.in_effect().beacon_nodes).await;
        }

        let reply = self.order(LobbyOrder::BeginCeremony(history, checked)).await?;
        if let Some(graffiti) = &old_client.graffiti {
            self.adopt_graffiti(graffiti).await;
        }
        Ok(reply)
    }

    /// Describes an invitation without contacting the organizer. The reply's `obstacle` is the
    /// reason why this node can't accept it, if there is one.
    pub async fn read_invite(&self, request: ReadInviteRequest) -> Result<InviteReply, UiError> {
        let text = invitation_text(request).await?;
        let invite = Invite::read(&text).map_err(Refusal::from)?;
        let settings = self.settings.in_effect();
        let networks = settings.networks();
        let plan = show::plan(&invite.terms, &networks);

        let obstacle = if let Some(obstacle) =
            settings.practice_obstacle(invite.terms.network(), &invite.rendezvous)
        {
            Some(obstacle)
        } else if invite.is_expired(clock::now()) {
            Some(InviteError::Expired.to_string())
        } else if let Some(obstacle) = shared::obstacle(&invite.terms, &networks) {
            Some(obstacle)
        } else if invite.change().is_some() && plan.network_known {
            // The operators of an existing cluster have already chosen their threshold, so a weak
            // one only gets a warning in the plan.
            None
        } else if plan.network_known {
            describe_unacceptable_terms(&invite.terms, &networks)
        } else {
            Some(text!("forming.unknownNetwork"))
        };

        Ok(InviteReply {
            disk_bytes: None,
            link: Invite::link_in(&text).map_err(Refusal::from)?,
            organizer: show::sanitize_name(&invite.nickname),
            committee: None,
            seat: invite.seat,
            change: invite.change(),
            leaving: invite
                .numbering
                .as_ref()
                .map(|numbering| numbering.leaving.clone())
                .unwrap_or_default(),
            expires_ms: invite.expires_s.saturating_mul(1_000),
            plan,
            obstacle,
            relay_learns: relay_notice(&invite.rendezvous),
        })
    }
}

/// Runs the lobby task: handles orders and messages from the other operators.
async fn run_lobby(
    resources: LobbyResources,
    mut orders: mpsc::Receiver<PendingOrder>,
    requests: watch::Sender<ChangeRequests>,
    stop: CancellationToken,
) {
    let mut current = Lobby::resume(&resources).await;
    loop {
        // Publish the open invitations, but only wake the subscribers if they have changed.
        let open = current.as_ref().map(Lobby::change_requests).unwrap_or_default();
        requests.send_if_modified(|published| {
            let has_changed = *published != open;
            *published = open;
            has_changed
        });

        let next_event = async {
            match &mut current {
                Some(lobby) => lobby.next_event().await,
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            () = stop.cancelled() => break,
            Some((order, reply)) = orders.recv() => {
                let outcome = Box::pin(execute(&resources, &mut current, order)).await;
                let forming = || current.as_ref().map(Lobby::show);
                let state = outcome.map(|()| LobbyState {
                    shown: FormingReply { forming: forming() },
                    is_in_use: current.as_ref().is_some_and(is_in_use),
                    keys: current.as_ref().map(Lobby::keys).unwrap_or_default(),
                });
                // The caller may have disconnected.
                let _ = reply.send(state);
            }
            event = next_event => if let Some(lobby) = &mut current {
                lobby.handle_event(event, &resources).await;
            }
        }
    }

    if let Some(lobby) = current {
        lobby.close().await;
    }
}

/// Carries out one order. `current` is the open lobby, if there is one.
async fn execute(
    resources: &LobbyResources,
    current: &mut Option<Lobby>,
    order: LobbyOrder,
) -> Result<(), UiError> {
    match order {
        LobbyOrder::Show => Ok(()),
        LobbyOrder::Plan(request, keystores, _checked) => {
            make_room(current).await?;
            let networks = resources.settings.in_effect().networks();
            let terms = input::terms(&request, &networks)?;
            if let Some(weak) = describe_unacceptable_terms(&terms, &networks) {
                return Err(Refusal::Quoted(weak).into());
            }

            let split = request.split.as_deref().unwrap_or_default();
            let keys = pick_keys(&keystores.keys, split).ok_or(Refusal::KeystoresNotOpen)?;
            let pasted = request.shared.as_ref().map(|stake| stake.own_wallet.as_str());
            let wallet = shared::own_wallet(&terms, pasted, &networks)?;

            let mut lobby = Lobby::plan(resources, terms, wallet, &request.seat).await?;
            lobby.offer_keys(&Keystores { keys, ..keystores })?;
            replace_lobby(current, lobby).await
        }
        LobbyOrder::OfferKeys(keys) => match current {
            Some(lobby) => lobby.offer_keys(&keys),
            None => Ok(()),
        },
        LobbyOrder::PlanChange(request, names) => {
            make_room(current).await?;
            replace_lobby(current, Lobby::plan_change(resources, &request, &names).await?).await
        }
        LobbyOrder::TakeSeat(request, _checked) => {
            make_room(current).await?;
            replace_lobby(current, accept_invitation(resources, request).await?).await
        }
        LobbyOrder::PrepareExternal(seat) => {
            make_room(current).await?;
            replace_lobby(current, Lobby::for_external_definition(resources, &seat).await?).await
        }
        LobbyOrder::SaveInvite(SaveInviteRequest { seat, path }) => {
            require_lobby(current)?.save_invite(seat, &absolute(&path)?).await
        }
        LobbyOrder::SetReach(request) => require_lobby(current)?.set_reach(&request).await,
        LobbyOrder::SetDefinition(request) => {
            require_lobby(current)?.set_definition(resources, request).await
        }
        LobbyOrder::Leave(request) => leave(current, &request).await,
        LobbyOrder::AssignSeat(request) => require_lobby(current)?.assign_seat(&request).await,
        LobbyOrder::ReopenSeat(seat) => require_lobby(current)?.reopen_seat(seat).await,
        LobbyOrder::ConfirmWords(ConfirmWordsRequest { definition_hash, knows_newcomer }) => {
            // Some changes require each operator to confirm that they've spoken with the new one.
            if !knows_newcomer
                && require_lobby(current)?.change_view().is_some_and(|change| change.needs_contact)
            {
                return Err(Refusal::NewcomerUnconfirmed.into());
            }

            let hash: Root = definition_hash
                .parse()
                .map_err(|error| UiError::because(ErrorCode::BadRequest, error))?;
            require_lobby(current)?.confirm_words(hash).await
        }
        LobbyOrder::SetReady(ready) => {
            let lobby = require_lobby(current)?;
            if ready {
                lobby.check_execution_client(resources)?;
            }
            lobby.set_ready(ready).await
        }
        LobbyOrder::BeginCeremony(history, checked) => {
            let lobby = require_lobby(current)?;
            checked.require_keys(&lobby.show().plan.split)?;
            lobby.check_execution_client(resources)?;
            require(!lobby.needs_keys(), Refusal::KeystoresNotOpen)?;
            lobby.begin_ceremony(resources, history).await
        }
    }
}

/// Checks that this node can accept an invitation, and opens a lobby for it.
async fn accept_invitation(
    resources: &LobbyResources,
    request: TakeSeatRequest,
) -> Result<Lobby, UiError> {
    let TakeSeatRequest { link, wallet, seat } = request;
    let invite = Invite::read(&link).map_err(Refusal::from)?;
    if invite.is_expired(clock::now()) {
        return Err(Refusal::from(InviteError::Expired).into());
    }

    let settings = resources.settings.in_effect();
    if let Some(obstacle) = settings.practice_obstacle(invite.terms.network(), &invite.rendezvous) {
        return Err(Refusal::Quoted(obstacle).into());
    }
    let networks = settings.networks();
    if let Some(obstacle) = shared::obstacle(&invite.terms, &networks) {
        return Err(Refusal::Quoted(obstacle).into());
    }
    if invite.change().is_none()
        && let Some(weak) = describe_unacceptable_terms(&invite.terms, &networks)
    {
        return Err(Refusal::Quoted(weak).into());
    }

    // Only a new cluster can have a shared stake that needs this operator's wallet.
    let wallet = match (invite.change(), wallet) {
        (None, pasted) => shared::own_wallet(&invite.terms, pasted.as_deref(), &networks)?,
        (Some(_), Some(_)) => return Err(PlanRefusal::NoPartOffered.into()),
        (Some(_), None) => None,
    };
    Lobby::join(resources, invite, wallet, &seat).await
}

/// Returns the reason why these terms aren't allowed, if there is one: they withdraw to Lido
/// without meeting its conditions, or their threshold is too weak for real money.
fn describe_unacceptable_terms(terms: &ClusterTerms, networks: &Networks) -> Option<String> {
    let network = networks.by_fork_version(terms.network());
    let reason = if let Some(lido) = Lido::by_vault(ExecutionAddress::new(terms.withdrawal))
        && !network.is_some_and(|network| {
            lido.accepts(&network.name, &terms.fee_recipient_text(), terms.compounding)
        }) {
        lido.terms()
    } else {
        show::weak_threshold_reason(network, terms.operators, terms.threshold.into())?
    };

    // Callers add the period.
    Some(reason.trim_end_matches('.').to_owned())
}

/// Makes `next` the current lobby. If the previous lobby formed a cluster, it's just no longer
/// shown. If it was a failed attempt to join, its files are removed.
async fn replace_lobby(current: &mut Option<Lobby>, next: Lobby) -> Result<(), UiError> {
    match current.replace(next) {
        Some(previous) => previous.leave_permanently().await,
        None => Ok(()),
    }
}

/// Returns the text that should contain an invitation: the content of the request's file if it
/// names one, or else its link.
pub async fn invitation_text(request: ReadInviteRequest) -> Result<String, UiError> {
    match request.file {
        Some(file) => run_blocking(move || read_text(&absolute(&file)?)).await,
        None => Ok(request.link),
    }
}

/// Returns a privacy notice if any of an invitation's addresses goes through a relay.
pub fn relay_notice(addresses: &[String]) -> Option<String> {
    addresses.iter().any(|address| address.ends_with("/p2p-circuit")).then(relay_learns)
}

/// Reads an invitation file.
fn read_text(path: &Path) -> Result<String, UiError> {
    let text = hearth_files::read_text(path, INVITATION_BYTES as u64);
    Ok(text.map_err(|error| UiError::because(ErrorCode::Unreadable, error))?.to_string())
}

/// Leaves the lobby, or stops its key ceremony.
async fn leave(current: &mut Option<Lobby>, request: &LeaveFormingRequest) -> Result<(), UiError> {
    let lobby = require_lobby(current)?;
    // An organizer who splits keys, and lost them in a restart, may always leave. The ceremony
    // can't resume without the keys, and whoever has the whole keys doesn't need a key share.
    let is_stuck = lobby.needs_keys();
    if lobby.has_unwritten_share() && !is_stuck {
        return Err(UiError {
            remedy: text!("forming.solveProblem"),
            ..UiError::because(ErrorCode::NotReady, text!("forming.hasKeyShare"))
        });
    }

    if lobby.is_in_ceremony() && !is_stuck {
        require(request.confirmed, Refusal::StopUnconfirmed)?;
        lobby.stop_ceremony();
        return Ok(());
    }

    if !lobby.is_formed() && !lobby.is_failed_attempt() {
        require(request.confirmed, Refusal::LeaveUnconfirmed)?;
    }
    if let Some(lobby) = current.take() {
        lobby.leave_permanently().await?;
    }
    Ok(())
}

fn require_lobby(current: &mut Option<Lobby>) -> Result<&mut Lobby, UiError> {
    current.as_mut().ok_or_else(|| UiError::because(ErrorCode::NotReady, text!("forming.none")))
}

/// Whether a cluster is still being formed in this lobby. A failed attempt to join doesn't count.
fn is_in_use(lobby: &Lobby) -> bool {
    !lobby.is_formed() && !lobby.is_failed_attempt()
}

/// Checks that a new lobby may be opened, and fails if the current one is in use. A failed attempt
/// to join gives up its connection and port here.
async fn make_room(current: &mut Option<Lobby>) -> Result<(), UiError> {
    match current {
        Some(lobby) if is_in_use(lobby) => Err(UiError {
            remedy: text!("forming.finishFirst"),
            ..UiError::because(ErrorCode::NotReady, text!("forming.other"))
        }),
        Some(lobby) if lobby.is_failed_attempt() => {
            lobby.release_network().await;
            Ok(())
        }
        _ => Ok(()),
    }
}
