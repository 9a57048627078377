//! Looks up the releases of upstream client teams (*makers*), over HTTPS only (ADR 48). The caller
//! caches the responses.

mod lists;
#[cfg(test)]
mod tests;

use std::time::Duration;

use hearth_api::text::plain;
use hearth_text::text;
use hearth_types::{HOUR_MS, MINUTE_MS};
use hearth_update::this_system;
use hearth_web::{Access, WebFailure};
use reqwest::header::{ACCEPT, CONTENT_LENGTH, HeaderMap};
use reqwest::{Client, RequestBuilder, Response, StatusCode};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use self::lists::{AdoptiumRelease, AssetQuery, GitHubRelease, SignatureFiles, stable, version_of};
use crate::http::{HttpClientError, cause, client, content};
use crate::recipe::{Hosting, Recipe};
use crate::release::Release;

const GITHUB: &str = "https://api.github.com/repos";
/// Size limit for a response. A list of 30 releases with many files takes several megabytes.
const MAX_LIST_BYTES: usize = 16 << 20;
/// Time limit for all the requests of one lookup.
const LOOKUP_TIME: Duration = Duration::from_secs(60);
/// How many releases to look for on a maker's own download server (its *store*). Each attempt uses
/// one of the 60 requests that GitHub allows per hour.
const STORE_ATTEMPTS: usize = 3;

/// HTTP client for the makers' servers. Cheap to clone.
#[derive(Clone, Debug)]
pub struct UpstreamReleases {
    /// Refuses plain HTTP, also after a redirect.
    pub(crate) client: Client,
}

/// Which release to look up.
#[derive(Clone, Copy, Debug)]
pub enum ReleaseQuery<'a> {
    /// The highest stable version that has a file for the system, with the required signature or
    /// checksum.
    Newest {
        /// The network whose minimum version applies.
        network: &'a str,
    },
    /// The version with this tag, even a prerelease or an old one.
    Named(&'a str),
}

/// Why a lookup found no release.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct NoRelease {
    /// The explanation for the owner.
    pub sentence: String,
    pub kind: NoReleaseKind,
}

/// Kind of a [`NoRelease`].
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum NoReleaseKind {
    /// This IP address has hit the server's rate limit.
    Limited {
        /// When to try again.
        until_ms: u64,
    },
    /// The server sent no usable response. A later attempt may succeed.
    Unreachable,
    /// The maker has no such release.
    Unsuitable,
}

impl NoRelease {
    /// The error for a lookup of the client or runtime `name` that timed out.
    pub(crate) fn late(name: &str) -> Self {
        let error = WebFailure::silence(GITHUB, Access::OwnersProxy);
        Self {
            sentence: text!("clients.maker.unreachable", name, error),
            kind: NoReleaseKind::Unreachable,
        }
    }
}

const fn unsuitable(sentence: String) -> NoRelease {
    NoRelease { sentence, kind: NoReleaseKind::Unsuitable }
}

impl UpstreamReleases {
    /// Blocks. Errors: the certificates of the system cannot be read.
    pub fn new() -> Result<Self, HttpClientError> {
        Ok(Self { client: client(|client| client.https_only(true))? })
    }

    /// Looks up a release of a client or runtime for this system.
    pub async fn release(
        &self,
        recipe: &Recipe,
        query: ReleaseQuery<'_>,
        now_ms: u64,
    ) -> Result<Release, NoRelease> {
        self.release_for(&this_system(), recipe, query, now_ms).await
    }

    /// Looks up a release of a client or runtime for `system`, such as `linux-x86_64`.
    pub async fn release_for(
        &self,
        system: &str,
        recipe: &Recipe,
        query: ReleaseQuery<'_>,
        now_ms: u64,
    ) -> Result<Release, NoRelease> {
        let name = &recipe.name;
        let sought = AssetQuery::for_recipe(recipe, system)
            .ok_or_else(|| unsuitable(text!("clients.otherSystem", name)))?;
        let page = sought.maker.page();
        let lookup = Lookup { client: &self.client, name, sought, now_ms };

        let found = tokio::time::timeout(LOOKUP_TIME, Box::pin(lookup.find(query))).await;
        let found = found.map_err(|_| NoRelease::late(name))??;

        match query {
            ReleaseQuery::Named(tag) => found
                .filter(|release| version_of(tag).as_ref() == Some(&release.version))
                .ok_or_else(|| {
                    unsuitable(text!("clients.maker.noVersion", name, tag = plain(tag, 40), page))
                }),
            ReleaseQuery::Newest { network } => {
                let release =
                    found.ok_or_else(|| unsuitable(text!("clients.maker.noFile", name, page)))?;
                let version = &release.version;
                match recipe.minimum_for(network).filter(|minimum| version < *minimum) {
                    Some(minimum) => Err(unsuitable(text!(
                        "clients.maker.tooOld",
                        name,
                        version,
                        network,
                        minimum,
                        page
                    ))),
                    None => Ok(release),
                }
            }
        }
    }
}

/// One lookup of a client or runtime.
struct Lookup<'a> {
    client: &'a Client,
    name: &'a str,
    sought: AssetQuery<'a>,
    now_ms: u64,
}

impl Lookup<'_> {
    /// Finds the best release that has a usable file, wherever the maker hosts its files.
    async fn find(&self, query: ReleaseQuery<'_>) -> Result<Option<Release>, NoRelease> {
        match &self.sought.maker.hosting {
            Hosting::Assets => {
                Ok(self.candidates(query).await?.iter().find_map(|it| self.sought.among_assets(it)))
            }
            Hosting::Store(store) => {
                for candidate in self.candidates(query).await?.iter().take(STORE_ATTEMPTS) {
                    if let Some(release) = self.in_store(store, candidate).await? {
                        return Ok(Some(release));
                    }
                }
                Ok(None)
            }
            Hosting::Adoptium(url) => {
                let request = self.client.get(format!("{url}&{}", self.sought.source));
                let list: Vec<AdoptiumRelease> = self.json(request).await?.unwrap_or_default();
                Ok(list.first().and_then(|newest| self.sought.find_in_adoptium(newest)))
            }
        }
    }

    /// The GitHub releases that may satisfy the query, best first.
    async fn candidates(&self, query: ReleaseQuery<'_>) -> Result<Vec<GitHubRelease>, NoRelease> {
        const JSON: &str = "application/vnd.github+json";
        let ReleaseQuery::Named(tag) = query else {
            // `releases/latest` won't do. It's whichever release the maker has marked, and that one
            // may lack the file.
            return Ok(stable(
                self.json(self.github("releases?per_page=30", JSON)).await?.unwrap_or_default(),
            ));
        };

        let Some(version) = version_of(tag) else { return Ok(Vec::new()) };
        // Try the tag both with and without a leading `v`.
        for tag in [format!("v{version}"), version.to_string()] {
            let found = self
                .json::<GitHubRelease>(self.github(&format!("releases/tags/{tag}"), JSON))
                .await?;
            if let Some(release) = found.filter(|release| release.tag_name == tag) {
                return Ok(vec![release]);
            }
        }
        Ok(Vec::new())
    }

    /// Looks for a release's file in the maker's store. Returns `None` if the file or its signature
    /// isn't there. They can appear days after the release.
    async fn in_store(
        &self,
        store: &str,
        candidate: &GitHubRelease,
    ) -> Result<Option<Release>, NoRelease> {
        // The file's name can contain the start of the release's commit hash.
        let request =
            self.github(&format!("commits/{}", candidate.tag_name), "application/vnd.github.sha");
        let Some(commit) = self.content(request).await? else { return Ok(None) };
        let name =
            self.sought.name_in_store(candidate, &commit).ok_or_else(|| self.unreadable())?;

        let url = format!("{store}/{name}");
        let Some(head) = self.send(self.client.head(&url)).await? else { return Ok(None) };
        let bytes =
            number(head.headers(), CONTENT_LENGTH.as_str()).ok_or_else(|| self.unreadable())?;

        let file =
            self.sought.artifact(&name, &url, bytes, None, self.signature_in_store(&url).await?);
        Ok(file.and_then(|file| self.sought.release(candidate, file)))
    }

    async fn signature_in_store(
        &self,
        file_url: &str,
    ) -> Result<Option<SignatureFiles>, NoRelease> {
        let Some(signing) = &self.sought.maker.signature else { return Ok(None) };
        let url = format!("{file_url}{}", signing.suffix);
        Ok(self
            .send(self.client.head(&url))
            .await?
            .map(|_| SignatureFiles { url, checksums: None }))
    }

    fn github(&self, path: &str, accept: &'static str) -> RequestBuilder {
        self.client
            .get(format!("{GITHUB}/{}/{path}", self.sought.maker.repository))
            .header(ACCEPT, accept)
    }

    async fn json<T: DeserializeOwned + Send + 'static>(
        &self,
        request: RequestBuilder,
    ) -> Result<Option<T>, NoRelease> {
        let Some(content) = self.content(request).await? else { return Ok(None) };
        // Parse on another thread, so that a long list can't delay duties.
        let read =
            tokio::task::spawn_blocking(move || serde_json::from_slice::<T>(&content).ok()).await;
        read.ok().flatten().map(Some).ok_or_else(|| self.unreadable())
    }

    async fn content(&self, request: RequestBuilder) -> Result<Option<Vec<u8>>, NoRelease> {
        let Some(response) = self.send(request).await? else { return Ok(None) };
        content(response, MAX_LIST_BYTES).await.map(Some).map_err(|error| self.unreachable(error))
    }

    /// Sends a request. Returns `None` if the server responds with 404.
    async fn send(&self, request: RequestBuilder) -> Result<Option<Response>, NoRelease> {
        let response = request.send().await.map_err(|error| self.unreachable(cause(&error)))?;
        if let Some(until_ms) = limited_until(response.status(), response.headers(), self.now_ms) {
            let sentence = text!("clients.maker.limited", name = self.name);
            return Err(NoRelease { sentence, kind: NoReleaseKind::Limited { until_ms } });
        }

        match response.status() {
            StatusCode::OK => Ok(Some(response)),
            StatusCode::NOT_FOUND => Ok(None),
            status => {
                Err(self.unreachable(text!("clients.download.refused", status = status.as_u16())))
            }
        }
    }

    fn unreachable(&self, error: String) -> NoRelease {
        NoRelease {
            sentence: text!("clients.maker.unreachable", name = self.name, error),
            kind: NoReleaseKind::Unreachable,
        }
    }

    fn unreadable(&self) -> NoRelease {
        self.unreachable(text!("clients.download.unreadable"))
    }
}

/// If a response reports a rate limit, returns when the limit ends. That's between a minute and an
/// hour from now, whatever the server says.
fn limited_until(status: StatusCode, headers: &HeaderMap, now_ms: u64) -> Option<u64> {
    let in_ms = |name| number(headers, name).map(|seconds| seconds.saturating_mul(1_000));
    // Every GitHub response includes the reset time, even one that refuses for another reason.
    let has_requests_left = number(headers, "x-ratelimit-remaining").is_some_and(|left| left > 0);
    let reset_ms = if has_requests_left { None } else { in_ms("x-ratelimit-reset") };
    let wait_ms = in_ms("retry-after").or(reset_ms.map(|reset_ms| reset_ms.saturating_sub(now_ms)));

    let wait_ms = match status {
        StatusCode::FORBIDDEN => wait_ms?,
        StatusCode::TOO_MANY_REQUESTS => wait_ms.unwrap_or_default(),
        _ => return None,
    };
    Some(now_ms.saturating_add(wait_ms.clamp(MINUTE_MS, HOUR_MS)))
}

fn number(headers: &HeaderMap, name: &str) -> Option<u64> {
    headers.get(name)?.to_str().ok()?.parse().ok()
}
