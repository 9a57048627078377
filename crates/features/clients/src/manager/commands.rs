//! Handles the owner's requests about the clients, such as installing, stopping, updating or
//! removing them.

use std::path::Path;

use hearth_api::clients::{
    ChangeClientsReply, ChangeClientsRequest, ClientLayer, ClientsOffer, ClientsOptions,
    ClientsOrder,
};
use hearth_api::error::{ErrorCode, UiError};
use hearth_status::{ClusterPresence, NodePresence};
use hearth_text::text;
use hearth_types::MINUTE_MS;
use tokio::sync::{mpsc, oneshot};

use super::catalogue_cache::CatalogueCache;
use super::files::{create_all, remove_new};
use super::replacements::{
    Outcome, approve_updates, cancel, change_options, implied_files, proceed, resync_effect,
};
use super::{Host, Manager, blocking};
use crate::now_ms;
use crate::offer::{NodeFacts, Plan, plan};
use crate::ports::Ports;
use crate::release_cache::ReleaseCache;
use crate::setup::{Setup, Wanted};

type Reply<T> = oneshot::Sender<Result<T, UiError>>;

pub(super) enum Command {
    Offer(ClientsOptions, Reply<ClientsOffer>),
    Change(ChangeClientsRequest, Reply<ChangeClientsReply>),
}

/// Sends the owner's requests to the manager. Cheap to clone.
#[derive(Clone)]
pub struct ClientsHandle(pub(super) mpsc::Sender<Command>);

impl ClientsHandle {
    /// Returns the clients that Hearth would install with these options.
    pub async fn offer(&self, options: ClientsOptions) -> Result<ClientsOffer, UiError> {
        self.request(|reply| Command::Offer(options, reply)).await
    }

    /// Applies a change if the request is confirmed. Otherwise, only checks it and returns its
    /// effects.
    pub async fn change(
        &self,
        request: ChangeClientsRequest,
    ) -> Result<ChangeClientsReply, UiError> {
        self.request(|reply| Command::Change(request, reply)).await
    }

    async fn request<T>(&self, command: impl FnOnce(Reply<T>) -> Command) -> Result<T, UiError> {
        let (reply, replied) = oneshot::channel();
        let _stopping = self.0.send(command(reply)).await;
        replied.await.map_err(|_| UiError::new(ErrorCode::NotReady, None))?
    }
}

/// An error that says nothing was changed. `remedy` gives the cause and what to do about it.
fn refused(remedy: String) -> UiError {
    UiError { message: text!("clients.unchanged"), ..UiError::value_refused(remedy) }
}

fn unwritable(error: std::io::Error) -> UiError {
    UiError::because(ErrorCode::Unwritable, error)
}

/// Lists the other operators' clients, as pairs of operator number and client name.
fn clients_of_others(node: &NodePresence) -> Vec<(u8, String)> {
    let others = node.clusters.iter().flat_map(ClusterPresence::others);
    others
        .flat_map(|operator| operator.clients.iter().map(|name| (operator.number, name.clone())))
        .collect()
}

/// Returns the clients that Hearth would install, for a node that isn't running or has no data
/// folder yet. Writes no files.
pub async fn offer_without_node(
    data_folder: &Path,
    options: ClientsOptions,
) -> Result<ClientsOffer, UiError> {
    let mut catalogue_cache = CatalogueCache::read_only(data_folder);
    let node = NodeFacts { data_folder: data_folder.to_owned(), ..NodeFacts::default() };
    Ok(plan_for(&mut catalogue_cache, &ReleaseCache::default(), &options, node).await?.offer)
}

/// Refreshes the catalogue and plans an installation. If the catalogue can't be fetched, the reason
/// is added to the offer's notes or to the error.
async fn plan_for(
    catalogue_cache: &mut CatalogueCache,
    answers: &ReleaseCache,
    options: &ClientsOptions,
    node: NodeFacts,
) -> Result<Plan, UiError> {
    let max_age_ms = if catalogue_cache.error.is_some() { 0 } else { MINUTE_MS };
    catalogue_cache.refresh(max_age_ms, now_ms()).await;
    let supply = catalogue_cache.supply(answers, now_ms()).await.map_err(refused)?;
    let catalogue_error = catalogue_cache.error.clone();

    match plan(&supply, options, node).await {
        Ok(mut plan) => {
            plan.offer.notes.extend(catalogue_error);
            Ok(plan)
        }
        Err(sentence) => {
            Err(refused(Vec::from_iter(catalogue_error.into_iter().chain([sentence])).join(" ")))
        }
    }
}

/// Refuses to install `files` unless the owner has `seen` all of them. Both are lists of file ids.
/// `seen` is `None` if the request names no files, which skips the check.
fn check_seen(files: &[String], seen: Option<&[String]>) -> Result<(), UiError> {
    let is_seen = seen.is_none_or(|seen| files.iter().all(|file| seen.contains(file)));
    if is_seen { Ok(()) } else { Err(refused(text!("clients.release.changed"))) }
}

impl<H: Host> Manager<H> {
    pub(super) async fn answer(&mut self, command: Command) {
        match command {
            Command::Offer(options, reply) => {
                drop(reply.send(self.plan(&options, Vec::new()).await.map(|plan| plan.offer)))
            }
            Command::Change(request, reply) => drop(reply.send(self.change(request).await)),
        }
    }

    /// Plans an installation for this node. The clients named in `unfit` aren't suggested.
    async fn plan(
        &mut self,
        options: &ClientsOptions,
        unfit: Vec<String>,
    ) -> Result<Plan, UiError> {
        let place = self.host.place().await;
        let node = NodeFacts {
            network: place.network,
            seat: place.seat,
            others: clients_of_others(&self.host.presence()),
            data_folder: self.places.data_folder.clone(),
            uses_ssv: self.host.uses_ssv(),
            unfit,
        };
        plan_for(&mut self.catalogue_cache, &self.answers, options, node).await
    }

    /// Chooses the next best client for each one that has failed its first start. It's only
    /// recorded as a suggestion for the owner.
    pub(super) async fn find_substitutes(&mut self, setup: &mut Setup) {
        for (layer, other) in ClientLayer::ALL.into_iter().zip(ClientLayer::ALL.into_iter().rev()) {
            let Some(name) = self.run.unfit_client(setup, layer) else { continue };
            if setup.unfit.contains_key(&name) {
                continue;
            }

            let options = ClientsOptions {
                network: Some(setup.network.name.clone()),
                folder: Some(setup.folder.display().to_string()),
                clients: vec![setup.client(other).package.name().to_owned()],
                for_ssv: setup.for_ssv,
                ..ClientsOptions::default()
            };
            let unfit = setup.unfit.keys().chain([&name]).cloned().collect();
            let offer = self.plan(&options, unfit).await.ok().map(|plan| plan.offer);
            let fitting = offer.filter(|offer| offer.needed_gib <= offer.free_gib);
            let best = fitting
                .and_then(|offer| offer.clients.into_iter().find(|client| client.layer == layer));
            setup.unfit.insert(name, best.map(|client| client.name));
        }
    }

    /// Handles a change request. The change is made to a copy of the setup, which is stored here if
    /// the request is confirmed.
    async fn change(
        &mut self,
        request: ChangeClientsRequest,
    ) -> Result<ChangeClientsReply, UiError> {
        let seen = request.files.as_deref();
        let mut outcome = Outcome::default();
        match (&request.order, self.record.clone().map_err(refused)?) {
            (ClientsOrder::Install { options, anyway }, None) => {
                self.install(options, *anyway, &request).await?
            }
            (_, None) => return Err(refused(text!("clients.none"))),
            (_, Some(record)) if record.setup.wanted == Wanted::Removed => {
                return Err(refused(text!("clients.removing")));
            }
            (_, Some(record)) => {
                let mut setup = record.setup;
                outcome = self.apply(&request, &mut setup).await.map_err(refused)?;
                check_seen(&outcome.files, seen)?;
                if request.confirmed {
                    self.run.files.failure = None;
                    self.store(setup).await.map_err(unwritable)?;
                }
            }
        }

        self.step().await;
        let files = if outcome.files.is_empty() { None } else { Some(outcome.files) };
        Ok(ChangeClientsReply { effects: outcome.effects, files, clients: self.shown.clone() })
    }

    /// Checks a new installation. If the request is confirmed, creates its folders and stores its
    /// setup. `anyway` overrides the offer's warnings (`doubts`), but not its obstacles.
    async fn install(
        &mut self,
        options: &ClientsOptions,
        anyway: bool,
        request: &ChangeClientsRequest,
    ) -> Result<(), UiError> {
        let Plan { offer, folder, own_folder, network, short_history, packages } =
            self.plan(options, Vec::new()).await?;
        check_seen(&offer.files.unwrap_or_default(), request.files.as_deref())?;

        let objections = [offer.obstacles, if anyway { Vec::new() } else { offer.doubts }].concat();
        let (Some(packages), Some(own_folder), []) = (packages, own_folder, objections.as_slice())
        else {
            return Err(refused(objections.join(" ")));
        };
        let ports = Ports::free().ok_or_else(|| refused(text!("clients.noPorts")))?;
        if !request.confirmed {
            return Ok(());
        }

        let mut setup =
            Setup::new(folder.clone(), network, packages, short_history, ports, rand::random());
        setup.fee_recipient = self.host.place().await.fee_recipient;
        setup.for_ssv = options.for_ssv;
        // This only sets Hearth's own folder. A new installation has no files to move.
        setup.begin_move(own_folder, |_| false);

        let new = setup.clone();
        let created = blocking(move || create_all(&new)).await.flatten();
        let stored = match created {
            Ok(()) => self.store(setup.clone()).await.map(drop).map_err(unwritable),
            Err(error) => Err(refused(text!("clients.noFolder", path = folder.display(), error))),
        };
        if stored.is_err() {
            let _stays = blocking(move || remove_new(&setup)).await;
        }
        stored
    }

    /// Applies a request to `setup`. Returns the effects that the owner should know before
    /// confirming.
    async fn apply(
        &mut self,
        request: &ChangeClientsRequest,
        setup: &mut Setup,
    ) -> Result<Outcome, String> {
        let managed_url = setup.ports.url(ClientLayer::Consensus);
        let has_other_beacon_node = self.host.presence().beacons.iter().any(|beacon| {
            beacon.url.trim_end_matches('/') != managed_url && beacon.is_usable == Some(true)
        });
        // Stopping the clients only matters to the cluster if they have run, and the node has no
        // other usable beacon node.
        let effect_on_cluster = if setup.is_tested() && !has_other_beacon_node {
            self.host.effect_of_stop()
        } else {
            None
        };

        let mut outcome = match request.order.clone() {
            ClientsOrder::Install { .. } => return Err(text!("clients.installed")),
            ClientsOrder::Start => {
                setup.wanted = Wanted::Running;
                setup.test_again();
                Outcome::default()
            }
            ClientsOrder::Stop => {
                setup.wanted = Wanted::Stopped;
                Outcome::interruption(text!("clients.effect.stop"))
            }
            ClientsOrder::Update { now } if request.files.is_some() => {
                let outcome = approve_updates(setup, now, request.files.as_deref());
                outcome.ok_or_else(|| text!("clients.release.changed"))?
            }
            ClientsOrder::Update { now } => {
                // Without named files, only a version that the view has shown may be installed.
                let installs = now && request.confirmed;
                let before = setup.clone();
                let errors = self.look_at_once(setup, !installs).await;
                self.store(setup.clone())
                    .await
                    .map_err(|error| text!("clients.stepFailed", error))?;

                // A dry run on a copy, to find out whether there's any update.
                match approve_updates(&mut setup.clone(), now, None) {
                    Some(_) if installs => {
                        let files = implied_files(&before, setup);
                        let outcome = approve_updates(setup, now, Some(&files));
                        outcome.ok_or_else(|| text!("clients.release.changed"))?
                    }
                    None if !errors.is_empty() => return Err(errors.join(" ")),
                    outcome => outcome.unwrap_or_default(),
                }
            }
            ClientsOrder::Switch { client, programs, resync } => {
                self.switch(setup, client, programs, resync == Some(true)).await?
            }
            ClientsOrder::Options { layer, add, drop, reset } => {
                change_options(setup.client_mut(layer), &add, &drop, reset)?
            }
            ClientsOrder::Proceed { layer } => proceed(setup.client_mut(layer))?,
            ClientsOrder::Cancel { layer } => cancel(setup, layer)?,
            ClientsOrder::Resync { layer } => {
                if layer == ClientLayer::Consensus {
                    setup.checkpoint.distrust(&setup.network);
                }
                setup.resync(layer);
                Outcome::interruption(resync_effect(layer, setup.client(layer).package.name()))
            }
            ClientsOrder::Remove => {
                setup.wanted = Wanted::Removed;
                Outcome::interruption(text!("clients.effect.remove", path = setup.folder.display()))
            }
        };

        if outcome.interrupts {
            outcome.effects.extend(effect_on_cluster);
        }
        Ok(outcome)
    }
}
