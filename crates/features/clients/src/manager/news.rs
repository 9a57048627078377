//! Checks for new versions of the installed clients, in the signed catalogue if it lists them, and
//! otherwise upstream. Periodic upstream lookups run in the background, so that they never hold up
//! the manager.

use futures::future::join_all;
use hearth_api::clients::ClientLayer;
use hearth_types::HOUR_MS;
use tokio::task::JoinSet;

use super::updates::is_withdrawn;
use super::{Host, Manager};
use crate::catalogue::Catalogue;
use crate::keeper::can_confine;
use crate::makers::NoRelease;
use crate::now_ms;
use crate::package::Package;
use crate::recipe::Recipe;
use crate::release_texts::explain;
use crate::setup::Setup;
use crate::supply::Request;

/// Time between two requests for the catalogue.
const REFRESH_MS: u64 = HOUR_MS;

/// Upstream lookups in progress. Each returns its client's layer and name with the result.
pub(super) type ReleaseLookups = JoinSet<(ClientLayer, String, Result<Package, NoRelease>)>;

/// The catalogue's recipe for an installed client. `None` if the owner supplied the binary, or the
/// catalogue has no recipe for it on this network.
fn recipe<'a>(catalogue: &'a Catalogue, setup: &Setup, layer: ClientLayer) -> Option<&'a Recipe> {
    let package = &setup.client(layer).package;
    package.version()?;
    catalogue.named(package.name()).filter(|recipe| recipe.knows(&setup.network.name))
}

/// Builds the upstream lookup for a client whose version the catalogue doesn't list. A runtime that
/// the owner supplied is kept.
fn question(catalogue: &Catalogue, setup: &Setup, layer: ClientLayer) -> Option<Request> {
    let recipe =
        recipe(catalogue, setup, layer).filter(|recipe| recipe.listed().is_none())?.clone();
    let given = setup
        .client(layer)
        .package
        .runtime
        .iter()
        .filter(|it| it.release().is_none())
        .cloned()
        .collect();
    Some(Request { recipe, tag: None, given, network: setup.network.name.clone() })
}

impl<H: Host> Manager<H> {
    /// Collects finished lookups, applies the catalogue, and starts the lookups that are due.
    pub(super) async fn follow_releases(&mut self, setup: &mut Setup, now_ms: u64) {
        self.catalogue_cache.refresh(REFRESH_MS, now_ms).await;

        while let Some(Ok((layer, name, answer))) = self.run.asking.try_join_next() {
            // The owner may have switched clients since the lookup began.
            if setup.client(layer).package.name() == name {
                setup.client_mut(layer).record_answer(answer, now_ms);
            }
        }

        self.read_catalogue(setup, now_ms);
        if !self.run.asking.is_empty() {
            return;
        }

        let Ok(supply) = self.catalogue_cache.supply(&self.answers, now_ms).await else { return };
        for layer in
            ClientLayer::ALL.into_iter().filter(|layer| setup.client(*layer).news.is_due(now_ms))
        {
            let Some(request) = question(&supply.catalogue, setup, layer) else { continue };
            let supply = supply.clone();
            self.run.asking.spawn(async move {
                (layer, request.recipe.name.clone(), supply.package(&request).await)
            });
        }
    }

    /// Checks for new versions right now, while the owner waits. Fetches the catalogue, and also
    /// asks upstream if `asks_makers` is set. Returns any errors as sentences.
    pub(super) async fn look_at_once(
        &mut self,
        setup: &mut Setup,
        asks_makers: bool,
    ) -> Vec<String> {
        self.catalogue_cache.refresh(0, now_ms()).await;
        self.read_catalogue(setup, now_ms());
        let mut errors = Vec::from_iter(self.catalogue_cache.error.clone());
        let supply = match self.catalogue_cache.supply(&self.answers, now_ms()).await {
            Ok(supply) if asks_makers => supply,
            other => return errors.into_iter().chain(other.err()).collect(),
        };

        // Cancel the background lookups, so that their older results can't replace these.
        self.run.asking = ReleaseLookups::new();
        self.answers.forget();

        let ask = |layer| Some((layer, question(&supply.catalogue, setup, layer)?));
        let (layers, requests): (Vec<_>, Vec<_>) =
            ClientLayer::ALL.into_iter().filter_map(ask).unzip();
        let answers = join_all(requests.iter().map(|request| supply.package(request))).await;
        for (layer, answer) in layers.into_iter().zip(answers) {
            errors.extend(answer.as_ref().err().map(|lack| explain(lack, now_ms())));
            setup.client_mut(layer).record_answer(answer, now_ms());
        }

        errors.dedup();
        errors
    }

    /// Records the newest versions in the signed catalogue, and plans automatic updates where
    /// they're allowed.
    fn read_catalogue(&self, setup: &mut Setup, now_ms: u64) {
        // Without a sandbox, a client can read the key shares. The publisher's signature alone must
        // then not be enough to start a new binary.
        let is_allowed = can_confine() && self.host.allows_updates();
        let catalogue = self.catalogue_cache.signed(now_ms);

        for layer in ClientLayer::ALL {
            if !is_allowed {
                setup.client_mut(layer).plan_unasked(None);
            }

            // While the catalogue is unavailable, an update that was already planned stays on disk.
            let Some(catalogue) = &catalogue else { continue };
            let listed = recipe(catalogue, setup, layer).filter(|recipe| recipe.listed().is_some());
            let client = setup.client_mut(layer);
            if let Some(recipe) = listed {
                let package = Package::listed(recipe, catalogue);
                client.set_newest(
                    package.filter(|it| recipe.tried && !is_withdrawn(catalogue, it)),
                    now_ms,
                );
            }

            client.next.take_if(|next| next.in_turn && is_withdrawn(catalogue, &next.package));
            let follows = is_allowed && listed.is_some() && client.package.is_listed();
            let newer = if follows { client.news.newer.clone() } else { None };
            client.plan_unasked(newer);
        }
    }
}
