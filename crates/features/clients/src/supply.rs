//! Finds a client's files: those that the owner supplied, those in a catalogue, or an upstream
//! release.
//!
//! A *catalogue* is a list of recipes that say how to run each client. If a publisher has signed
//! it, it also lists exact downloads. A *maker* is the upstream team that releases a client.

use std::sync::Arc;
use std::time::Duration;

use futures::future::OptionFuture;
use hearth_text::text;
use hearth_update::Version;

use crate::catalogue::Catalogue;
use crate::makers::{NoRelease, NoReleaseKind, ReleaseQuery, UpstreamReleases};
use crate::now_ms;
use crate::package::{Origin, Package, Program};
use crate::recipe::Recipe;
use crate::release::Release;
use crate::release_cache::{Lookup, ReleaseCache};

/// Time limit for an upstream lookup. The owner may be waiting for it.
const ANSWER_TIME: Duration = Duration::from_secs(20);

/// A request for one client's files.
#[derive(Clone, Debug)]
pub(crate) struct Request {
    pub(crate) recipe: Recipe,
    /// Version that the owner has named. `None`: the newest stable one.
    pub(crate) tag: Option<String>,
    /// Programs that are already available, and so needn't be looked up.
    pub(crate) given: Vec<Program>,
    pub(crate) network: String,
}

/// All sources of programs. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Supply {
    /// The signed catalogue, or else the built-in recipes.
    pub(crate) catalogue: Arc<Catalogue>,
    pub(crate) makers: UpstreamReleases,
    pub(crate) answers: ReleaseCache,
}

impl Supply {
    /// Finds the files of a client and its runtime, without downloading them. Dropping the future
    /// is safe.
    pub(crate) async fn package(&self, request: &Request) -> Result<Package, NoRelease> {
        let runtime = request.recipe.runtime.as_ref().map(|name| {
            let unknown = || NoRelease {
                sentence: text!("clients.otherSystem", name),
                kind: NoReleaseKind::Unsuitable,
            };
            self.catalogue.named(name).ok_or_else(unknown)
        });
        let runtime = OptionFuture::from(
            runtime.transpose()?.map(|recipe| self.program(recipe, None, request)),
        );

        let (client, runtime) =
            tokio::join!(self.program(&request.recipe, request.tag.as_deref(), request), runtime);
        Ok(Package { client: client?, runtime: runtime.transpose()? })
    }

    /// Finds one program: among those given, in the catalogue, or else upstream.
    async fn program(
        &self,
        recipe: &Recipe,
        tag: Option<&str>,
        request: &Request,
    ) -> Result<Program, NoRelease> {
        if let Some(given) = request.given.iter().find(|given| given.recipe.name == recipe.name) {
            return Ok(given.clone());
        }

        if let Some(listed) =
            recipe.listed().filter(|it| tag.is_none_or(|tag| is_tag_of(tag, &it.version)))
        {
            return Ok(Program { recipe: recipe.clone().into(), origin: Origin::Release(listed) });
        }

        let release = self.ask(recipe, tag, &request.network).await?;
        // A catalogue's `oldest_reader` only applies to the version that it lists.
        let recipe = Recipe { oldest_reader: None, ..recipe.clone() };
        Ok(Program { recipe: recipe.into(), origin: Origin::Release(release) })
    }

    /// Looks up an upstream release, through the cache.
    async fn ask(
        &self,
        recipe: &Recipe,
        tag: Option<&str>,
        network: &str,
    ) -> Result<Release, NoRelease> {
        let now_ms = now_ms();
        let lookup = Lookup {
            client: recipe.name.clone(),
            network: network.to_owned(),
            tag: tag.map(str::to_owned),
        };
        if let Some(answer) = self.answers.get(&lookup, now_ms) {
            return answer;
        }

        let query = tag.map_or(ReleaseQuery::Newest { network }, ReleaseQuery::Named);
        let answer =
            tokio::time::timeout(ANSWER_TIME, self.makers.release(recipe, query, now_ms)).await;
        let answer = answer.unwrap_or_else(|_| Err(NoRelease::late(&recipe.name)));
        self.answers.insert(lookup, answer.clone(), now_ms);
        answer
    }
}

pub(crate) fn is_tag_of(tag: &str, version: &Version) -> bool {
    tag.strip_prefix('v').unwrap_or(tag) == version.to_string()
}
