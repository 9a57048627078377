//! Questions and decisions of the owner.

use std::path::{Path, PathBuf};

use hearth_api::clients::{
    ChangeClientsReply, ChangeClientsRequest, ClientLayer, ClientsOffer, ClientsOptions, ClientsOrder,
};
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::view::{NodeView, OperatorStatus};
use hearth_status::without_this_node;
use hearth_text::text;
use tokio::sync::{mpsc, oneshot};

use super::catalogue_cache::CatalogueCache;
use super::files::{create_all, remove_new};
use super::updates::newer;
use super::{ClusterPlace, Host, Manager, blocking};

use crate::choice::space_gib;
use crate::offer::{Circumstances, Plan, plan, wanted};
use crate::package::OwnPrograms;
use crate::ports::Ports;
use crate::recipe::Layer;
use crate::setup::{Next, Setup, Wanted};
use crate::volume::{free_gib, used_bytes};
use crate::{GIB, MINUTE_MS, RESERVE_GIB, now_ms};

type Reply<T> = oneshot::Sender<Result<T, UiError>>;

pub(super) enum Command {
    Offer(ClientsOptions, Reply<ClientsOffer>),
    Change(ChangeClientsRequest, Reply<ChangeClientsReply>),
}

/// Sends questions and decisions of the owner. Cheap to clone.
#[derive(Clone)]
pub struct ClientsHandle(pub(super) mpsc::Sender<Command>);

impl ClientsHandle {
    /// Clients that Hearth would install.
    pub async fn offer(&self, options: ClientsOptions) -> Result<ClientsOffer, UiError> {
        self.request(|reply| Command::Offer(options, reply)).await
    }

    /// Checks or applies a decision.
    pub async fn change(&self, request: ChangeClientsRequest) -> Result<ChangeClientsReply, UiError> {
        self.request(|reply| Command::Change(request, reply)).await
    }

    async fn request<T>(&self, command: impl FnOnce(Reply<T>) -> Command) -> Result<T, UiError> {
        let (reply, replied) = oneshot::channel();
        let _stopping = self.0.send(command(reply)).await;
        replied.await.map_err(|_| UiError::new(ErrorCode::NotReady, None))?
    }
}

/// Refusal with a sentence that names the cause and the remedy.
fn refused(remedy: String) -> UiError {
    UiError { message: text!("clients.unchanged"), ..UiError::value_refused(remedy) }
}

fn unwritable(error: std::io::Error) -> UiError {
    UiError::because(ErrorCode::Unwritable, error)
}

/// Numbers of the other operators with the names of their clients.
fn clients_of_others(view: &NodeView) -> Vec<(u8, String)> {
    let names = |seat: &OperatorStatus| {
        let known = seat.dependencies.iter().filter(|known| known.on.is_client());
        let known = known.flat_map(|known| known.values.iter().flatten());
        let names = known.chain(seat.managed_clients.iter().map(|client| &client.name));
        let distinct = std::collections::BTreeSet::from_iter(names);
        Vec::from_iter(distinct.into_iter().map(|name| (seat.number, name.clone())))
    };
    view.clusters.iter().flat_map(|cluster| &cluster.seats).filter(|seat| !seat.me).flat_map(names).collect()
}

/// Clients that Hearth would install for a node that does not run, or that has no data folder. Writes no file.
pub async fn offer_without_node(data_folder: &Path, options: ClientsOptions) -> Result<ClientsOffer, UiError> {
    let mut catalogue_cache = CatalogueCache::read_only(data_folder);
    let plan =
        plan_for(&mut catalogue_cache, data_folder, ClusterPlace::default(), Vec::new(), options).await?;
    Ok(plan.offer)
}

/// `others`: numbers of the other operators with the names of their clients.
async fn plan_for(
    catalogue_cache: &mut CatalogueCache,
    data_folder: &Path,
    place: ClusterPlace,
    others: Vec<(u8, String)>,
    options: ClientsOptions,
) -> Result<Plan, UiError> {
    catalogue_cache.refresh(if catalogue_cache.error.is_some() { 0 } else { MINUTE_MS }, now_ms()).await;
    let mut default_folder = data_folder.as_os_str().to_owned();
    default_folder.push("-clients");
    let node = Circumstances {
        network: place.network,
        seat: place.seat,
        others,
        default_folder: PathBuf::from(default_folder),
        no_downloads: catalogue_cache.lack(now_ms()),
    };
    let catalogue = catalogue_cache.recipes(now_ms());
    blocking(move || plan(&catalogue, &options, &node)).await.map_err(unwritable)?.map_err(refused)
}

impl<H: Host> Manager<H> {
    pub(super) async fn answer(&mut self, command: Command) {
        match command {
            Command::Offer(options, reply) => drop(reply.send(self.plan(options).await.map(|plan| plan.offer))),
            Command::Change(request, reply) => drop(reply.send(self.change(request).await)),
        }
    }

    async fn plan(&mut self, options: ClientsOptions) -> Result<Plan, UiError> {
        let others = clients_of_others(&self.host.view());
        let place = self.host.place().await;
        plan_for(&mut self.catalogue_cache, &self.places.data_folder, place, others, options).await
    }

    async fn change(
        &mut self,
        ChangeClientsRequest { order, confirmed }: ChangeClientsRequest,
    ) -> Result<ChangeClientsReply, UiError> {
        let mut effects = Vec::new();
        match (order, self.record.clone().map_err(refused)?) {
            (ClientsOrder::Install { options, anyway }, None) => {
                self.install(options, anyway, confirmed).await?
            }
            (_, None) => return Err(refused(text!("clients.none"))),
            (_, Some(record)) if record.setup.wanted == Wanted::Removed => {
                return Err(refused(text!("clients.removing")));
            }
            (order, Some(record)) => {
                let mut setup = record.setup;
                effects = self.apply(order, &mut setup).await.map_err(refused)?;
                if confirmed {
                    self.run.files.failure = None;
                    self.store(setup).await.map_err(unwritable)?;
                }
            }
        }
        self.step().await;
        Ok(ChangeClientsReply { effects, clients: self.shown.clone() })
    }

    async fn install(&mut self, options: ClientsOptions, anyway: bool, confirmed: bool) -> Result<(), UiError> {
        let Plan { offer, folder, network, short_history, packages } = self.plan(options).await?;
        let against = [offer.obstacles, if anyway { Vec::new() } else { offer.doubts }].concat();
        let Some(packages) = packages.filter(|_| against.is_empty()) else {
            return Err(refused(against.join(" ")));
        };
        let ports = Ports::free().ok_or_else(|| refused(text!("clients.noPorts")))?;
        if !confirmed {
            return Ok(());
        }
        let mut setup = Setup::new(folder.clone(), network, packages, short_history, ports, rand::random());
        setup.fee_recipient = self.host.place().await.fee_recipient;
        let new = folder.clone();
        let created = blocking(move || create_all(&new)).await.flatten();
        let stored = match created {
            Ok(()) => self.store(setup).await.map(drop),
            failed => failed,
        };
        if stored.is_err() {
            let _stays = blocking(move || remove_new(&folder)).await;
        }
        stored.map_err(unwritable)
    }

    /// Changes a setup. Returns the effects that the owner should know before.
    async fn apply(&mut self, order: ClientsOrder, setup: &mut Setup) -> Result<Vec<String>, String> {
        let view = self.host.view();
        let own = setup.ports.url(ClientLayer::Consensus);
        let is_other = |url: &str| url.trim_end_matches('/') != own;
        let has_other = view.beacons.iter().any(|it| is_other(&it.url) && it.state.usable() == Some(true));
        let on_cluster = Some(without_this_node(&view)).filter(|sentence| !has_other && !sentence.is_empty());
        let effect = match order {
            ClientsOrder::Install { .. } => return Err(text!("clients.installed")),
            ClientsOrder::Start => {
                setup.wanted = Wanted::Running;
                return Ok(Vec::new());
            }
            ClientsOrder::Stop => {
                setup.wanted = Wanted::Stopped;
                text!("clients.effect.stop")
            }
            ClientsOrder::Update { now } => {
                self.catalogue_cache.refresh(0, now_ms()).await;
                let lack = self.catalogue_cache.error.clone().or_else(|| self.catalogue_cache.lack(now_ms()));
                let catalogue = self
                    .catalogue_cache
                    .signed(now_ms())
                    .filter(|_| lack.is_none())
                    .ok_or_else(|| lack.unwrap_or_default())?;
                let mut restarts = false;
                for layer in ClientLayer::ALL.into_iter().filter(|_| now) {
                    if let Some(package) = newer(&catalogue, &setup.network.name, setup.client(layer)) {
                        setup.client_mut(layer).next = Some(Next { package, in_turn: false });
                        restarts = true;
                    }
                }
                if !restarts {
                    return Ok(Vec::new());
                }
                text!("clients.effect.update")
            }
            ClientsOrder::Switch { client, programs } => self.switch(setup, client, programs).await?,
            ClientsOrder::Resync { layer } => {
                if layer == ClientLayer::Consensus {
                    setup.checkpoint.distrust(&setup.network);
                }
                setup.resync(layer);
                match layer {
                    ClientLayer::Execution => {
                        text!("clients.effect.resyncExecution", name = setup.client(layer).package.name())
                    }
                    ClientLayer::Consensus => {
                        text!("clients.effect.resyncConsensus", name = setup.client(layer).package.name())
                    }
                }
            }
            ClientsOrder::Remove => {
                setup.wanted = Wanted::Removed;
                text!("clients.effect.remove", path = setup.folder.display())
            }
        };
        Ok(std::iter::once(effect).chain(on_cluster).collect())
    }

    async fn switch(
        &mut self,
        setup: &mut Setup,
        client: Option<String>,
        programs: Vec<String>,
    ) -> Result<String, String> {
        self.catalogue_cache.refresh(MINUTE_MS, now_ms()).await;
        let catalogue = self.catalogue_cache.recipes(now_ms());
        let before = setup.clone();
        let check = move || {
            let own = OwnPrograms::find(&programs, &catalogue)?;
            let [recipe] = wanted(&catalogue, &before.network.name, client.as_slice(), &own)?[..] else {
                return Err(text!("clients.switchOne"));
            };
            let layer =
                if recipe.layer == Layer::Execution { ClientLayer::Execution } else { ClientLayer::Consensus };
            let old = before.client(layer);
            let name = recipe.name.as_str();
            let from = old.package.name();
            if name == from && programs.is_empty() && old.next.as_ref().is_some_and(|next| !next.in_turn) {
                return Ok((layer, None, text!("clients.effect.cancel", name)));
            }
            let package = own.package(recipe, &catalogue)?;
            if package == old.package {
                return Err(text!("clients.runsAlready", name));
            }
            let freed = if layer == ClientLayer::Execution {
                used_bytes(&before.folder.join(&old.data)) / GIB
            } else {
                0
            };
            let free_gib = free_gib(&before.folder).unwrap_or_default() + freed;
            let needed_gib = RESERVE_GIB + space_gib(recipe, &before.network, before.short_history);
            let effect = match layer {
                _ if name == from => text!("clients.effect.program", name),
                _ if free_gib < needed_gib => return Err(text!("clients.noSpace", needed_gib, free_gib)),
                ClientLayer::Execution => text!("clients.effect.switchExecution", name, from),
                ClientLayer::Consensus => text!("clients.effect.switchConsensus", name, from),
            };
            let terms = recipe.terms.as_ref().map(|url| format!(" {}", text!("clients.terms", name, url)));
            Ok((layer, Some(package), effect + &terms.unwrap_or_default()))
        };
        let (layer, package, effect) = blocking(check).await.map_err(|error| error.to_string())??;
        setup.client_mut(layer).next = package.map(|package| Next { package, in_turn: false });
        Ok(effect)
    }
}
