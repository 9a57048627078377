//! Changes an existing cluster through a lobby, the waiting room before a key ceremony. A change
//! gives the cluster new key shares, and can add, remove or replace operators.
//!
//! One operator, the organizer, invites the others. Once every seat is taken, it sends them the
//! change, and each node checks it and derives its own [`ChangePlan`]. The ceremony then writes the
//! changed cluster to a folder in `changes/`. The old cluster keeps running until all operators
//! have the new one. Then they all move over, which is called the *switch*.
//!
//! An operator can have three different numbers here: a seat in the lobby (the organizer has seat
//! 1), a number in the change (normally the one in the old cluster), and a number in the new
//! cluster.

#[cfg(test)]
mod dishonest;
mod invited;
mod restart;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use hearth_api::error::{ErrorCode, UiError};
use hearth_api::forming::{ClusterChangeView, FormedCluster, OwnSeat, PlanChangeRequest};
use hearth_cluster::{
    ChangePlan, PreviousCluster, RegistrationFile, Role, VerifyOptions, cluster_words,
    discard_changes, is_being_replaced, join_changed_cluster,
};
use hearth_crypto::k1::{NodeKey, NodePublicKey};
use hearth_files::state::EARLIER_FEES;
use hearth_files::write::replace_private;
use hearth_home::folder::CHANGES;
use hearth_home::{Installation, clock};
use hearth_lobby::{ClusterChange, ConnectionKey, Invite, Organizer, Outcome, Participant, Seat};
use hearth_obol::change::ChangeEffect;
use hearth_obol::cluster::OVERRIDES_FILE;
use hearth_obol::enr::Enr;
use hearth_runtime::run_blocking;
use hearth_settings::{Settings, rewrite};
use hearth_text::text;
use hearth_types::LockHash;

use super::super::dkg_task::{
    CeremonyStartError, ChangeCeremony, TIMEOUT, ceremony_options, write_cluster_settings,
};
use super::super::input::{LocalNode, local_member};
use super::super::kept::Side;
use super::super::own_cluster::{OwnCluster, fits_message};
use super::super::{LobbyResources, show};
use super::ceremony::store_announcement_in;
use super::{Lobby, acts, make_key, new_folder};
use crate::ceremony::{ChangeConfig, ConnectionKeys, DkgResult, peers_after};
use crate::refusal::Refusal;

/// This node's state in the change that a lobby prepares.
pub(super) struct ChangeTask {
    /// Lock hash of the old cluster.
    cluster: LockHash,
    /// This node's copy of the old cluster. `None` if this operator is joining it.
    own: Option<Box<OwnCluster>>,
    /// Node key of this operator.
    me: NodePublicKey,
    /// A temporary key for the ceremony's connections, because the running cluster is using the
    /// node key for its own.
    key: NodeKey,
    /// The public half of `key`, signed with the node key, which the other operators receive.
    pub(super) connection: ConnectionKey,
    /// The ENRs of the operators who leave. Only set on the organizer's node, which knows them from
    /// the start.
    leaving: Vec<String>,
    /// The change, once all seats are taken, and the plan that this node derived from it. The plan
    /// is `None` if this node refuses the change.
    planned: Option<(ClusterChange, Option<Arc<ChangePlan>>)>,
    /// Folder of the changed cluster, once the ceremony has begun.
    output: PathBuf,
}

impl ChangeTask {
    /// Creates the state for changing the cluster with this lock hash. `node` is this operator's
    /// node key.
    pub(super) fn new(cluster: LockHash, node: &NodeKey) -> Self {
        let key = NodeKey::generate(&mut rand::rng());
        Self {
            cluster,
            own: None,
            me: node.public(),
            connection: ConnectionKey::new(&key.public(), node, cluster),
            key,
            leaving: Vec::new(),
            planned: None,
            output: PathBuf::new(),
        }
    }

    /// Creates the state for an operator who is already in the cluster.
    fn for_member(own: Box<OwnCluster>, node: &NodeKey, side: &Side) -> Self {
        let cluster = own.lock.lock_hash();
        let leaving = match side {
            Side::Organizer(organizer) => own.leaving(organizer),
            Side::Participant(_) | Side::External(_) => Vec::new(),
        };
        Self { own: Some(own), leaving, ..Self::new(cluster, node) }
    }

    /// Returns this node's plan, if it has accepted the change.
    pub(super) fn plan(&self) -> Option<&Arc<ChangePlan>> {
        self.planned.as_ref()?.1.as_ref()
    }

    /// Returns the change that this node last checked, even if it refused it.
    pub(super) fn planned(&self) -> Option<&ClusterChange> {
        self.planned.as_ref().map(|(change, _)| change)
    }

    pub(super) fn ends_splits(&self) -> bool {
        self.own.as_ref().is_some_and(|own| own.has_splits)
    }

    /// Whether this operator is new.
    const fn is_newcomer(&self) -> bool {
        self.own.is_none()
    }

    /// Builds the change that the organizer sends to the participants. Returns `None` while a seat
    /// is empty.
    fn build_change(&self, organizer: &Organizer, local: &LocalNode) -> Option<ClusterChange> {
        let own = self.own.as_ref()?;
        let records = organizer.seats().iter().map(Seat::record).collect::<Option<Vec<&str>>>()?;

        // If a leaving operator's old node has taken a seat, it counts as joining. The plan then
        // refuses the change.
        let stays = |record: &str| {
            let enr = Enr::parse(record).ok();
            let key = enr.as_ref().map(Enr::public_key);
            let mut operators = own.lock.operators().iter();
            operators
                .any(|operator| Some(&operator.key) == key && !self.leaving.contains(&operator.enr))
        };

        Some(ClusterChange {
            lock: own.json.clone(),
            leaving: self.leaving.clone(),
            joining: records
                .into_iter()
                .filter(|record| !stays(record))
                .map(str::to_owned)
                .collect(),
            registrations: own.registrations(),
            addresses: own.addresses(local),
            fees: own.fee_votes(),
        })
    }

    /// Verifies a change and derives the plan from it.
    async fn derive_plan(
        &self,
        change: &ClusterChange,
        options: VerifyOptions,
    ) -> Result<ChangePlan, UiError> {
        let own = self
            .own
            .as_ref()
            .map(|own| (own.lock.clone(), VerifyOptions::from_settings(&own.settings)));
        let cluster = self.cluster;
        let change = change.clone();
        run_blocking(move || {
            // A member trusts its own lock. A new operator has to verify the one that the organizer
            // sent.
            let (lock, options) = match own {
                Some(own) => own,
                None => {
                    let path = Path::new("cluster-lock.json");
                    let (lock, _) =
                        options.usable_lock_in(change.lock.as_bytes(), path).map_err(refused)?;
                    (lock, options)
                }
            };
            if lock.lock_hash() != cluster {
                return Err(refused(Refusal::OtherCluster));
            }

            let kind = change.kind().ok_or_else(|| refused(Refusal::SeveralChanges))?;
            ChangePlan::new(lock, &kind, &options.networks()).map_err(refused)
        })
        .await
    }

    /// Describes the change for the app.
    pub(super) fn show(&self) -> ClusterChangeView {
        let plan = self.plan();
        let effect = plan.map(|plan| plan.effect());
        let operators = self.own.as_ref().map(|own| own.lock.operators()).unwrap_or_default();
        let leaving = match effect {
            Some(effect) => effect.leaving.clone(),
            None => (1..)
                .zip(operators)
                .filter(|(_, operator)| self.leaving.contains(&operator.enr))
                .map(|(number, _)| number)
                .collect(),
        };

        ClusterChangeView {
            cluster: self.cluster,
            leaving,
            // The caller fills in these sentences from the view that the operator approves.
            effect: Vec::new(),
            needs_contact: !self.is_newcomer() && effect.is_some_and(ChangeEffect::needs_contact),
            is_newcomer: self.is_newcomer(),
            shares_to_destroy: plan
                .map(|plan| show::count(plan.shares_to_destroy()))
                .unwrap_or_default(),
        }
    }
}

impl Lobby {
    /// Opens a lobby as the organizer of a change to one of this node's clusters. `names` has the
    /// operators' names by number.
    pub(in super::super) async fn plan_change(
        resources: &LobbyResources,
        request: &PlanChangeRequest,
        names: &BTreeMap<u8, String>,
    ) -> Result<Self, UiError> {
        let own = OwnCluster::find(resources, request.cluster).await?;
        let (own, node) =
            own.ok_or_else(|| UiError::because(ErrorCode::NotReady, text!("node.noCluster")))?;
        let terms = own.terms(request)?;
        let cluster = own.lock.lock_hash();

        let local = local_member(
            &resources.home,
            resources.settings.in_effect(),
            &own.settings,
            &request.seat,
            &[],
        )?;
        let local = local.resolve_relay_urls().await?;

        let organizer = (own.record(), local.nickname.clone());
        let others = own.operators_to_invite(request, names);
        let now = clock::now();
        let terms = (terms, cluster);
        let mut organizer = Organizer::for_change(terms, organizer, others, now, &mut rand::rng());
        organizer.numbering = Some(own.numbering(request));
        let side = Side::Organizer(Box::new(organizer));
        let change = ChangeTask::for_member(own, &node, &side);

        // The organizer listens with a new key, because the running cluster is using the node key
        // for its own connections.
        let folder = new_folder(resources);
        let key_folder = folder.clone();
        let key = run_blocking(move || make_key(&key_folder)).await?;
        Self::begin_change(resources, folder, (key, side, local), change).await
    }

    /// Accepts an invitation to change a cluster of this node.
    pub(super) async fn join_change(
        resources: &LobbyResources,
        invite: Invite,
        (own, node): (Box<OwnCluster>, NodeKey),
        seat: &OwnSeat,
    ) -> Result<Self, UiError> {
        // If the cluster's validator is funded by several members (a shared stake), a new operator
        // takes that plan from the invitation, and wouldn't notice if it were missing. So the
        // existing operators check it.
        if invite.terms.shared != own.shared {
            return Err(Refusal::SharedPlanDiffers.into());
        }

        let organizer_addresses = invite.rendezvous.clone();
        let local = local_member(
            &resources.home,
            resources.settings.in_effect(),
            &own.settings,
            seat,
            &organizer_addresses,
        )?;
        let local = local.resolve_relay_urls().await?;

        let participant = Participant::new(invite, own.record(), local.nickname.clone());
        let side = Side::Participant(Box::new(participant));
        let change = ChangeTask::for_member(own, &node, &side);

        let folder = new_folder(resources);
        let lobby_folder = folder.clone();
        run_blocking(move || {
            Installation::create_private_folder(Some(&lobby_folder)).map_err(unwritable)
        })
        .await?;
        Self::begin_change(resources, folder, (node, side, local), change).await
    }

    /// Builds the lobby for a change, saves it, and polls it once.
    async fn begin_change(
        resources: &LobbyResources,
        folder: PathBuf,
        parts: (NodeKey, Side, LocalNode),
        change: ChangeTask,
    ) -> Result<Self, UiError> {
        let mut lobby = Self::new(resources, folder, parts).ok_or(Refusal::UnknownNetwork)?;
        lobby.change = Some(change);
        lobby.persist()?;
        lobby.poll(resources).await;
        Ok(lobby)
    }

    /// Derives this node's own plan from the change once all seats are taken, and hands the plan's
    /// hash to the lobby protocol. Does nothing if the protocol already has a hash.
    pub(super) async fn update_change_plan(&mut self, resources: &LobbyResources) {
        let Some(task) = &mut self.change else { return };
        let proposed = match &self.side {
            Side::Organizer(organizer) if organizer.hash().is_none() => {
                task.build_change(organizer, &self.local)
            }
            Side::Participant(participant) if participant.hash().is_none() => {
                participant.change().cloned()
            }
            _ => return,
        };
        let Some(proposed) = proposed else {
            task.planned = None;
            return;
        };

        // Only check a change once.
        if task.planned.as_ref().is_none_or(|(change, _)| *change != proposed) {
            let options = VerifyOptions::from_settings(&resources.settings.in_effect());
            // The change may have outgrown a lobby message since the invitation, because the
            // cluster can sign more registrations and fee recipient votes in the meantime.
            let fits = fits_message(
                &proposed.lock,
                proposed.registrations.as_deref(),
                proposed.fees.as_deref(),
            );
            let checked = if matches!(self.side, Side::Organizer(_)) && !fits {
                Err(refused(Refusal::ClusterTooLarge))
            } else {
                task.derive_plan(&proposed, options).await
            };

            // A participant also checks the plan against its invitation.
            let checked = checked.and_then(|plan| match &self.side {
                Side::Participant(participant) => {
                    let invite = participant.invite();
                    let leaving =
                        invite.numbering.as_ref().map(|numbering| numbering.leaving.as_slice());
                    invited::check(&plan, &invite.terms, leaving, &task.me)
                        .map(|()| plan)
                        .map_err(refused)
                }
                Side::Organizer(_) | Side::External(_) => Ok(plan),
            });

            let plan = match checked {
                Ok(plan) => {
                    // Clear the refusal of an earlier change, but still show why the last ceremony
                    // failed.
                    self.problem = match &self.outcome {
                        Some(Outcome::Failed(why)) => Some(why.clone()),
                        _ => None,
                    };
                    Some(Arc::new(plan))
                }
                Err(error) => {
                    self.problem = Some(error.details.unwrap_or(error.message));
                    None
                }
            };
            task.planned = Some((proposed, plan));
        }

        let Some((change, Some(plan))) = &task.planned else { return };
        match &mut self.side {
            Side::Organizer(organizer) => organizer.plan_change(change.clone(), plan.hash()),
            Side::Participant(participant) => participant.plan_change(plan.hash()),
            Side::External(_) => {}
        }
    }

    /// Prepares the folders and the configuration for the change's ceremony. This discards earlier,
    /// unfinished changes of the same cluster.
    ///
    /// Returns `None` if this lobby has no planned change.
    pub(super) async fn prepare_change_ceremony(
        &mut self,
        resources: &LobbyResources,
    ) -> Option<Result<ChangeCeremony, CeremonyStartError>> {
        let states = self.seat_states();
        let mut addresses = self.peer_addresses();
        let me = self.own_seat();
        let approved = self.require_approved(self.planned_change()?);
        let task = self.change.as_mut()?;
        let plan = match approved {
            Ok(plan) => plan,
            Err(changed) => return Some(Err(changed)),
        };

        // Seat numbers differ from the numbers in the change. To match them up, find the
        // participant whose node key signed each seat's connection key. All three maps use the
        // numbers in the change.
        let mut seats = BTreeMap::new();
        let mut keys = BTreeMap::new();
        let mut peers = BTreeMap::new();
        for (seat, state) in (1..).zip(&states) {
            let Some(connection) = state.status.connection else { continue };
            let identify = |participant: &hearth_cluster::Participant| {
                let key = connection.verify(&participant.key, task.cluster)?;
                Some((participant.position.share().get(), key))
            };
            if let Some((number, key)) = plan.participants().iter().find_map(identify) {
                seats.insert(number, seat);
                keys.insert(number, key);
                peers.extend(addresses.remove(&seat).map(|addresses| (number, addresses)));
            }
        }
        if seats.len() < plan.participants().len() {
            return Some(Err(CeremonyStartError::MissingKey));
        }

        let Ok(own_key) = NodeKey::from_bytes(&task.key.to_bytes()) else { return None };
        task.output = resources.home.join(CHANGES).join(format!("{:08x}", rand::random::<u32>()));
        let folder = match &task.own {
            Some(own) => own.folder.clone(),
            None => self.folder.clone(),
        };

        // A new operator needs the validator registrations that the cluster signed after its lock.
        let registrations = match &task.planned {
            Some((change, _)) if task.own.is_none() => change.registrations.clone(),
            _ => None,
        };

        let home = resources.home.clone();
        let operator_folder = folder.clone();
        let fork_version = plan.lock().fork_version();
        let cluster = plan.lock().lock_hash();
        let prepared = run_blocking(move || {
            // Since this plan was made, the operators may have agreed to switch to an earlier
            // change.
            if is_being_replaced(&operator_folder, cluster) {
                return Err(UiError::because(ErrorCode::NotReady, text!("change.underWay")));
            }
            discard_changes(&home, cluster).map_err(unwritable)?;
            Installation::create_private_folder(Some(&home.join(CHANGES))).map_err(unwritable)?;

            let Some(registrations) = registrations else { return Ok(()) };
            replace_private(&operator_folder.join(OVERRIDES_FILE), registrations.as_bytes())
                .map_err(unwritable)?;
            // The organizer could have altered the registrations. Reading them back verifies every
            // signature.
            let checked =
                RegistrationFile::in_folder(&operator_folder, fork_version).read().map(drop);
            checked.map_err(|error| UiError::because(ErrorCode::FileRefused, error))
        });
        if let Err(error) = prepared.await {
            return Some(Err(CeremonyStartError::Preparation(error)));
        }

        let config = ChangeConfig {
            folder,
            output: task.output.clone(),
            plan,
            connections: Some(Arc::new(ConnectionKeys { own: own_key, peers: keys })),
            options: ceremony_options(resources, &self.local, peers, TIMEOUT),
        };
        Some(Ok(ChangeCeremony { config, me, seats }))
    }

    /// Finishes the changed cluster's folder after a successful ceremony. From then on, this node
    /// takes part in the switch.
    pub(super) async fn handle_change_formed(
        &mut self,
        result: DkgResult,
        resources: &LobbyResources,
    ) {
        match self.complete_change(result.lock_hash, resources).await {
            Ok(restart_needed) => {
                self.outcome = Some(Outcome::Formed(*result.lock_hash.as_bytes()));
                self.route_search.close().await;
                self.formed = Some(FormedCluster {
                    cluster: result.lock_hash,
                    words: cluster_words(&result.lock_hash).map(str::to_owned).to_vec(),
                    validators: result.validators.iter().map(|key| show::hex(key)).collect(),
                    restart_needed,
                });
            }
            Err(error) => self.record_failure(error.details.unwrap_or(error.message).into()),
        }
    }

    /// Writes the changed cluster's settings, and a description of the old cluster, to the new
    /// folder. `next` is the new lock hash.
    ///
    /// Returns whether the node must restart before it can perform the new cluster's duties.
    async fn complete_change(
        &self,
        next: LockHash,
        resources: &LobbyResources,
    ) -> Result<bool, UiError> {
        let Some(task) = &self.change else { return Ok(false) };
        let Some((change, Some(plan))) = &task.planned else { return Ok(false) };

        // Start with the addresses that the organizer sent. A member's own settings override them.
        let mut local = self.local.clone();
        let mut peers = change.addresses.clone();
        if let Some(own) = &task.own {
            peers.extend(own.settings.peers.clone());
            local.listen = own.settings.listen.clone();
            local.relays = own.settings.relays.clone();
        }
        let newcomer =
            plan.participants().iter().find(|participant| participant.role == Role::Joins);
        if let Some(newcomer) = newcomer {
            // The new operator's cluster will listen at the same addresses as its ceremony did.
            let number = newcomer.position.share().get();
            peers.insert(number, self.addresses_of(&newcomer.key));
        }

        // Leave out this node, and any invalid addresses.
        let me = plan.participants().iter().find(|participant| participant.key == task.me);
        peers.retain(|number, _| me.is_none_or(|me| me.position.share().get() != *number));
        peers.values_mut().for_each(|addresses| {
            addresses.retain(|address| hearth_p2p::check_peer_address(address).is_ok());
        });
        write_cluster_settings(resources, &task.output, &local, peers_after(plan, &peers)).await?;

        let previous = PreviousCluster::from_plan(plan, next, &task.me, clock::now().get());
        let home = resources.home.clone();
        let output = task.output.clone();
        let is_newcomer = task.own.is_none();
        let lobby = self.folder.clone();
        let fees = if is_newcomer { change.fees.clone() } else { None };
        let validator_api = task.own.as_ref().and_then(|own| own.settings.validator_api);
        let completed = run_blocking(move || {
            if let Some(address) = validator_api {
                store_validator_api(&output, address)?;
            }

            // Members carry over their own fee recipient votes and disclosure settings, so only a
            // new operator needs these written. The votes' signatures are verified when the node
            // reads them.
            if let Some(fees) = fees {
                replace_private(&output.join(EARLIER_FEES), &fees).map_err(unwritable)?;
            }
            if is_newcomer {
                store_announcement_in(&output);
            }

            // Writing this description starts the switch.
            previous.write(&output).map_err(unwritable)?;
            // Up to this point, a restart needed the lobby's files to complete the change. The node
            // key that's removed with them is in the new folder as well.
            let _lobby = acts::remove_lobby_files(&lobby);

            // A new operator has no old key shares to stop, so its cluster starts right away. If
            // that fails, the next start of the node tries again.
            let joined =
                if is_newcomer { join_changed_cluster(&home, &output, previous) } else { Ok(()) };
            if let Err(error) = &joined {
                tracing::error!(%error, "cannot start changed cluster");
            }
            Ok::<_, UiError>(joined.is_ok())
        });

        let joined = completed.await?;
        if is_newcomer && joined {
            resources.importer.report_import();
        }
        Ok(!joined)
    }

    /// Addresses of the participant with this node key.
    fn addresses_of(&self, node: &NodePublicKey) -> Vec<String> {
        let Some(task) = &self.change else { return Vec::new() };
        let is_theirs = |state: &hearth_lobby::SeatState| {
            state.status.connection.is_some_and(|key| key.verify(node, task.cluster).is_some())
        };
        self.seat_states()
            .into_iter()
            .find(is_theirs)
            .map(|state| state.status.addresses)
            .unwrap_or_default()
    }
}

/// Writes the validator API's address to the new cluster's settings, unless they have one. The old
/// cluster's address may have come from the command line instead of its settings file.
fn store_validator_api(folder: &Path, api: SocketAddr) -> Result<(), UiError> {
    let changed = |text: &str, before: &Settings| match before.validator_api {
        Some(_) => Ok(text.to_owned()),
        None => Ok(format!("validator-api = \"{api}\"\n{text}")),
    };
    rewrite(folder, changed).map(drop)
}

fn refused(error: impl ToString) -> UiError {
    UiError::because(ErrorCode::ValueRefused, error)
}

fn unwritable(error: impl ToString) -> UiError {
    UiError::because(ErrorCode::Unwritable, error)
}
