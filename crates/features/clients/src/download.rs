//! Downloads a file, checks its proof and puts it in its place. An interrupted download resumes.

use std::fmt;
use std::fs::{self, File};
use std::io::{self, BufReader, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use hearth_files::write::{parent, sync_folder};
use hearth_text::text;
use reqwest::{StatusCode, header};
use tokio::runtime::Handle;
use tokio::task::JoinHandle;
use tokio_util::sync::{CancellationToken, DropGuard};

use crate::http::{body, cause};
use crate::piece::{KEYS, Piece};
use crate::probe::Web;
use crate::release::{Artifact, Evidence};
use crate::signature::{BadSignature, MakerKey};
use crate::unpack::unpack;
use crate::volume::remove;

/// Address of a key, without its fingerprint.
const KEY_SERVER: &str = "https://keyserver.ubuntu.com/pks/lookup?op=get&options=mr&search=0x";
/// Most bytes of a key or a signature, and the time for its download.
const MAX_PROOF_BYTES: usize = 1 << 20;
const PROOF_TIME: Duration = Duration::from_secs(60);

/// Reason why a download has installed nothing.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct DownloadError {
    /// A sentence without its full stop.
    pub cause: String,
    /// Whether the signature is unacceptable, so that another try is useless.
    pub is_refused: bool,
}

impl fmt::Display for DownloadError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.cause)
    }
}

impl std::error::Error for DownloadError {}

impl From<io::Error> for DownloadError {
    fn from(error: io::Error) -> Self {
        Self { cause: error.to_string(), is_refused: false }
    }
}

impl From<BadSignature> for DownloadError {
    fn from(reason: BadSignature) -> Self {
        let (cause, is_refused) = match reason {
            BadSignature::Unreadable => (text!("clients.proof.unreadable"), false),
            BadSignature::OtherFile => (text!("clients.download.damaged"), false),
            BadSignature::Weak => (text!("clients.proof.weak"), true),
            BadSignature::OtherKey => (text!("clients.proof.otherKey"), true),
        };
        Self { cause, is_refused }
    }
}

/// Puts a piece into a folder as a node does, and waits for it.
pub async fn download(folder: &Path, piece: Piece) -> Result<(), DownloadError> {
    let web = Web::new().map_err(io::Error::other)?;
    Downloading::start(&web, folder.to_owned(), piece).outcome().await
}

/// Download in the background. Dropping it ends the download.
pub(crate) struct Downloading {
    pub(crate) piece: Piece,
    arrived: Arc<AtomicU64>,
    work: JoinHandle<Result<(), DownloadError>>,
    stop: CancellationToken,
    _ends: DropGuard,
}

impl Downloading {
    /// `folder`: that of the clients.
    pub(crate) fn start(web: &Web, folder: PathBuf, piece: Piece) -> Self {
        let arrived = Arc::<AtomicU64>::default();
        let stop = CancellationToken::new();
        let transfer = Transfer {
            web: web.clone(),
            arrived: Arc::clone(&arrived),
            stop: stop.clone(),
            runtime: Handle::current(),
        };
        let wanted = piece.clone();
        // It writes to the disk while it waits for the server, and duties must not wait for the disk.
        let work = tokio::task::spawn_blocking(move || transfer.install(&folder, &wanted));
        Self { piece, arrived, work, _ends: stop.clone().drop_guard(), stop }
    }

    pub(crate) fn arrived(&self) -> u64 {
        self.arrived.load(Ordering::Relaxed)
    }

    pub(crate) fn cancel(&self) {
        self.stop.cancel();
    }

    pub(crate) fn is_finished(&self) -> bool {
        self.work.is_finished()
    }

    pub(crate) async fn outcome(self) -> Result<(), DownloadError> {
        self.work.await.map_err(io::Error::other)?
    }
}

struct Transfer {
    web: Web,
    arrived: Arc<AtomicU64>,
    stop: CancellationToken,
    runtime: Handle,
}

impl Transfer {
    /// The target gets its name last, when all its files are durable.
    fn install(&self, folder: &Path, piece: &Piece) -> Result<(), DownloadError> {
        let workplace = folder.join(piece.workplace());
        let target = folder.join(&piece.target);
        let file = workplace.join("file");
        let unpacked = workplace.join("unpacked");
        [&workplace, parent(&target)].into_iter().try_for_each(fs::create_dir_all)?;
        self.fetch(&piece.download, &file)?;
        if !piece.download.matches(&file) {
            fs::remove_file(&file)?;
            return Err(io::Error::other(text!("clients.download.damaged")).into());
        }
        if let Evidence::Signature { url, key, .. } = &piece.download.evidence
            && let Err(reason) = self.verify(&file, url, key, &folder.join(KEYS))?
        {
            fs::remove_file(&file)?;
            return Err(reason.into());
        }
        remove(&unpacked)?;
        let complete = match &piece.recipe {
            Some(recipe) => unpack(&file, &piece.download.name, recipe, &unpacked),
            None => Ok(file),
        };
        let placed = complete.and_then(|complete| fs::rename(complete, &target));
        remove(&unpacked)?;
        placed?;
        sync_folder(parent(&target))?;
        Ok(remove(&workplace)?)
    }

    /// Verdict on the signature at `url`. Errors: the signature or the key is not available.
    fn verify(
        &self,
        file: &Path,
        url: &str,
        fingerprint: &str,
        keys: &Path,
    ) -> io::Result<Result<(), BadSignature>> {
        let signature = self
            .small_file(url)
            .map_err(|error| io::Error::other(text!("clients.proof.noSignature", error)))?;
        let by = |key: MakerKey| File::open(file).map(|file| key.verify(&signature, BufReader::new(file)));
        if let Some(key) = MakerKey::built_in(fingerprint) {
            return by(key);
        }

        let kept = keys.join(hex::encode(hex::decode(fingerprint).map_err(io::Error::other)?));
        if let Some(key) = fs::read(&kept).ok().and_then(|copy| MakerKey::read(&copy, fingerprint)) {
            match by(key)? {
                // A later copy may have a new subkey.
                Err(BadSignature::OtherKey) => {}
                verdict => return Ok(verdict),
            }
        }

        let copy = self.small_file(&format!("{KEY_SERVER}{fingerprint}"));
        let copy = copy.map_err(|error| io::Error::other(text!("clients.proof.noKey", error)))?;
        let key = MakerKey::read(&copy, fingerprint)
            .ok_or_else(|| io::Error::other(text!("clients.proof.wrongKey")))?;
        fs::create_dir_all(keys)?;
        fs::write(kept, copy)?;
        by(key)
    }

    fn small_file(&self, url: &str) -> io::Result<Vec<u8>> {
        let content = body(self.web.makers.client.get(url).timeout(PROOF_TIME), MAX_PROOF_BYTES);
        self.until_cancelled(content)?.map_err(io::Error::other)
    }

    /// Adds the missing bytes to a file.
    fn fetch(&self, download: &Artifact, path: &Path) -> io::Result<()> {
        let mut have = path.metadata().map_or(0, |found| found.len());
        self.arrived.store(have, Ordering::Relaxed);
        if have >= download.bytes {
            return Ok(());
        }
        let client = match download.evidence {
            // Its hash is signed, so a private chain may serve it without TLS.
            Evidence::Catalogue { .. } => &self.web.remote,
            Evidence::Digest { .. } | Evidence::Signature { .. } => &self.web.makers.client,
        };
        let request = client.get(&download.url).header(header::RANGE, format!("bytes={have}-"));
        let mut response = self.wait(async { request.send().await })?;
        let mut file = match response.status() {
            StatusCode::PARTIAL_CONTENT => File::options().create(true).append(true).open(path)?,
            StatusCode::OK => {
                have = 0;
                File::create(path)?
            }
            status => {
                return Err(io::Error::other(text!("clients.download.refused", status = status.as_u16())));
            }
        };
        while have < download.bytes {
            let part = self.wait(response.chunk())?;
            let part = part.ok_or_else(|| io::Error::other(text!("clients.download.cutOff")))?;
            file.write_all(&part)?;
            have = have.saturating_add(part.len().try_into().unwrap_or(u64::MAX));
            self.arrived.store(have, Ordering::Relaxed);
        }
        file.sync_all()
    }

    fn wait<T>(&self, work: impl Future<Output = reqwest::Result<T>>) -> io::Result<T> {
        self.until_cancelled(work)?.map_err(|error| io::Error::other(cause(&error)))
    }

    fn until_cancelled<T>(&self, work: impl Future<Output = T>) -> io::Result<T> {
        Ok(self.runtime.block_on(self.stop.run_until_cancelled(work)).ok_or(io::ErrorKind::Interrupted)?)
    }
}
