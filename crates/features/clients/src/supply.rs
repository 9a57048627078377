//! Finds a client's files: those that the owner supplied, those in a catalogue, or an upstream
//! release.
//!
//! A *catalogue* is a list of recipes that say how to run each client. If a publisher has signed
//! it, it also lists exact downloads. A *maker* is the upstream team that releases a client.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures::future::OptionFuture;
use hearth_api::clients::ClientRelease;
use hearth_api::web_pages::is_linked_page;
use hearth_text::text;
use hearth_types::{DAY_MS, HOUR_MS, MINUTE_MS};
use hearth_update::Version;

use crate::catalogue::Catalogue;
use crate::makers::{NoRelease, NoReleaseKind, ReleaseQuery, UpstreamReleases};
use crate::now_ms;
use crate::package::{Origin, Package, Program};
use crate::recipe::Recipe;
use crate::release::{Evidence, Release};
use crate::setup::ASKING_MS;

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

/// Client, network and tag.
type ReleaseCacheKey = (String, String, Option<String>);
/// Lookup results, each with the time of its lookup.
type AnswerMap = BTreeMap<ReleaseCacheKey, (u64, Result<Release, NoRelease>)>;

/// Caches upstream lookups, because GitHub only allows 60 requests an hour. Clones share the cache.
#[derive(Clone, Default)]
pub(crate) struct ReleaseCache(Arc<Mutex<AnswerMap>>);

impl ReleaseCache {
    /// Locks the cache, and evicts the entries that have expired.
    fn current(&self, now_ms: u64) -> MutexGuard<'_, AnswerMap> {
        let mut answers = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        answers.retain(|_, (at_ms, answer)| {
            let age_ms = now_ms.abs_diff(*at_ms);
            match answer.as_ref().map_err(|lack| &lack.kind) {
                Ok(_) => age_ms < ASKING_MS,
                Err(NoReleaseKind::Limited { until_ms }) => now_ms < *until_ms && age_ms < HOUR_MS,
                Err(NoReleaseKind::Unsuitable) => age_ms < 10 * MINUTE_MS,
                Err(NoReleaseKind::Unreachable) => false,
            }
        });
        answers
    }

    /// Clears the cache, so that the next lookups reach the servers. Rate limits are remembered.
    pub(crate) fn forget(&self) {
        self.current(now_ms()).retain(|_, (_, answer)| {
            matches!(answer, Err(NoRelease { kind: NoReleaseKind::Limited { .. }, .. }))
        });
    }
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
        let question = (recipe.name.clone(), network.to_owned(), tag.map(str::to_owned));
        let known = self.answers.current(now_ms).get(&question).cloned();
        if let Some((_, answer)) = known {
            return answer;
        }

        let query = tag.map_or(ReleaseQuery::Newest { network }, ReleaseQuery::Named);
        let answer =
            tokio::time::timeout(ANSWER_TIME, self.makers.release(recipe, query, now_ms)).await;
        let answer = answer.unwrap_or_else(|_| Err(NoRelease::late(&recipe.name)));
        self.answers.current(now_ms).insert(question, (now_ms, answer.clone()));
        answer
    }
}

pub(crate) fn is_tag_of(tag: &str, version: &Version) -> bool {
    tag.strip_prefix('v').unwrap_or(tag) == version.to_string()
}

/// Explains a failed lookup to the owner. For a rate limit, it adds the minutes to wait.
pub(crate) fn explain(NoRelease { sentence, kind }: &NoRelease, now_ms: u64) -> String {
    let NoReleaseKind::Limited { until_ms } = kind else { return sentence.clone() };
    let n = until_ms.saturating_sub(now_ms).clamp(1, HOUR_MS).div_ceil(MINUTE_MS);
    text!("clients.release.limited", sentence, n)
}

impl Package {
    /// The client's name, with its version if that's known.
    pub(crate) fn title(&self) -> String {
        self.version()
            .map_or_else(|| self.name().to_owned(), |version| format!("{} {version}", self.name()))
    }

    /// Whether the client's download comes from a signed catalogue.
    pub(crate) fn is_listed(&self) -> bool {
        self.client
            .download()
            .is_some_and(|file| matches!(file.evidence, Evidence::Catalogue { .. }))
    }

    /// The ids of the files that Hearth downloads for this package.
    pub(crate) fn files(&self) -> Vec<String> {
        self.programs().filter_map(|program| Some(program.download()?.id())).collect()
    }

    /// Whether all of the package's downloads are among the `files` that the owner has seen.
    pub(crate) fn is_among(&self, files: &[String]) -> bool {
        self.files().iter().all(|file| files.contains(file))
    }

    /// Describes the release for the owner. `None` if the owner supplied the binary.
    pub(crate) fn describe(&self, now_ms: u64) -> Option<ClientRelease> {
        let Release { version, published_ms, notes, file } = self.client.release()?;
        let age = published_ms.map(|at_ms| match now_ms.saturating_sub(at_ms) / DAY_MS {
            0 => text!("clients.release.today"),
            n => text!("clients.release.age", n),
        });
        let proof = match file.evidence {
            Evidence::Catalogue { .. } => text!("clients.release.catalogue"),
            Evidence::Digest { .. } => text!("clients.release.digest"),
            Evidence::Signature { .. } => text!("clients.release.signature"),
        };
        let runtime = self.runtime.as_ref().and_then(|it| {
            Some(text!(
                "clients.release.runtime",
                name = it.recipe.name,
                version = it.release()?.version
            ))
        });

        Some(ClientRelease {
            version: version.to_string(),
            published_ms: *published_ms,
            notes: notes.clone().filter(|url| is_linked_page(url)),
            description: Vec::from_iter([age, Some(proof), runtime].into_iter().flatten())
                .join(" "),
            files: self.files(),
        })
    }
}
