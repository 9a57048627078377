//! Caches the latest signed *catalogue*, a publisher's list of clients and their downloads. Nothing
//! is requested until the owner asks for clients.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use hearth_files::state::{CLIENTS_CATALOGUE, StateFile};
use hearth_text::text;
use hearth_update::{KnownCertificates, Publisher};

use super::{Places, blocking};
use crate::catalogue::{Catalogue, MAX_BYTES, Seen, publisher};
use crate::probe::Prober;
use crate::release_cache::ReleaseCache;
use crate::supply::Supply;

pub(super) struct CatalogueCache {
    publisher: Option<Publisher>,
    data_folder: PathBuf,
    /// The certificate and counter of the newest catalogue accepted so far.
    seen: StateFile<Seen>,
    /// Whether to write `seen` and the known certificates. Only the node does, because it holds the
    /// data folder.
    writes_seen: bool,
    web: Option<Prober>,
    /// The latest catalogue that passed verification. It may have expired since.
    signed: Option<Arc<Catalogue>>,
    /// The signed catalogue as it was published, with its certificates.
    published: Arc<[u8]>,
    built_in: std::sync::OnceLock<Arc<Catalogue>>,
    /// Time of the last request.
    asked_ms: Option<u64>,
    /// Error of the last request, as a sentence.
    pub(super) error: Option<String>,
}

impl CatalogueCache {
    pub(super) fn new(places: &Places) -> Self {
        Self {
            publisher: places.publisher.clone(),
            writes_seen: true,
            ..Self::read_only(&places.data_folder)
        }
    }

    /// A cache that writes no files, for a command that installs nothing.
    pub(super) fn read_only(data_folder: &Path) -> Self {
        Self {
            publisher: publisher(),
            data_folder: data_folder.to_owned(),
            seen: StateFile::new(data_folder, CLIENTS_CATALOGUE),
            writes_seen: false,
            web: None,
            signed: None,
            published: Arc::default(),
            built_in: std::sync::OnceLock::new(),
            asked_ms: None,
            error: None,
        }
    }

    /// Returns the HTTP clients, creating them on first use.
    pub(super) async fn web(&mut self) -> Result<Prober, String> {
        if let Some(web) = &self.web {
            return Ok(web.clone());
        }

        let web = blocking(Prober::new).await.map_err(|error| error.to_string())?;
        let web = web.map_err(|error| error.to_string())?;
        Ok(self.web.insert(web).clone())
    }

    /// Fetches the catalogue, unless the last request was less than `within_ms` ago.
    pub(super) async fn refresh(&mut self, within_ms: u64, now_ms: u64) {
        self.drop_revoked().await;
        if self.publisher.is_none()
            || self.asked_ms.is_some_and(|asked_ms| now_ms.abs_diff(asked_ms) < within_ms)
        {
            return;
        }

        self.asked_ms = Some(now_ms);
        self.error =
            self.fetch(now_ms).await.err().map(|error| text!("clients.noCatalogue", error));
    }

    /// Forgets the cached catalogue if a newer certificate, learned from a Hearth release, has
    /// revoked its keys.
    async fn drop_revoked(&mut self) {
        if self.signed.is_none() {
            return;
        }
        let Some(publisher) = &self.publisher else { return };
        let known = KnownCertificates::new(&self.data_folder, publisher);
        let published = Arc::clone(&self.published);
        if let Ok(Err(error)) = blocking(move || known.check(&published)).await {
            self.signed = None;
            self.error = Some(text!("clients.noCatalogue", error = clause(&error)));
        }
    }

    /// Downloads and verifies the catalogue, and caches it.
    async fn fetch(&mut self, now_ms: u64) -> Result<(), String> {
        let Some(publisher) = self.publisher.clone() else { return Ok(()) };
        // `false` selects the stable channel rather than previews.
        let signed = self.web().await?.file(&publisher.url(false), MAX_BYTES).await?;
        let published = Arc::from(&signed[..]);

        let known = KnownCertificates::new(&self.data_folder, &publisher);
        let file = self.seen.clone();
        let writes_seen = self.writes_seen;
        let read = move || {
            known.check(&signed).map_err(|error| clause(&error))?;
            let before = file.read_or_default().map_err(|error| error.to_string())?;
            let read = Catalogue::read(&signed, &publisher, &before, now_ms);
            let (catalogue, seen) = read.map_err(|error| clause(&error))?;

            if writes_seen {
                known.learn(&signed, None).map_err(|error| error.to_string())?;
            }
            if writes_seen && seen != before {
                file.write(&seen).map_err(|error| error.to_string())?;
            }
            Ok::<_, String>(catalogue)
        };

        self.signed = Some(Arc::new(blocking(read).await.map_err(|error| error.to_string())??));
        self.published = published;
        Ok(())
    }

    /// The signed catalogue, unless it has expired.
    pub(super) fn signed(&self, now_ms: u64) -> Option<Arc<Catalogue>> {
        self.signed.clone().filter(|catalogue| now_ms < catalogue.expires_ms)
    }

    /// The signed catalogue, or else the built-in recipes.
    pub(super) fn recipes(&self, now_ms: u64) -> Arc<Catalogue> {
        self.signed(now_ms).unwrap_or_else(|| {
            Arc::clone(self.built_in.get_or_init(|| Catalogue::built_in().into()))
        })
    }

    /// Combines the current recipes with access to the upstream servers and their cached `answers`.
    pub(super) async fn supply(
        &mut self,
        answers: &ReleaseCache,
        now_ms: u64,
    ) -> Result<Supply, String> {
        let makers = self.web().await?.makers;
        Ok(Supply { catalogue: self.recipes(now_ms), makers, answers: answers.clone() })
    }
}

/// Formats an error without its full stop, for use inside another sentence.
fn clause(error: &impl ToString) -> String {
    error.to_string().trim_end_matches('.').to_owned()
}
