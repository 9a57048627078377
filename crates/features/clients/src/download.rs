//! Downloads a file of the catalogue, checks it and puts it in its place. An interrupted download resumes.

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use hearth_files::write::{parent, sync_folder};
use hearth_text::text;
use hearth_update::Download;
use reqwest::{Client, StatusCode, header};
use tokio::runtime::Handle;
use tokio::task::JoinHandle;
use tokio_util::sync::{CancellationToken, DropGuard};

use crate::probe::cause;
use crate::setup::Piece;
use crate::unpack::unpack;
use crate::volume::remove;

/// Download in the background. Dropping it ends the download.
pub(crate) struct Downloading {
    pub(crate) piece: Piece,
    arrived: Arc<AtomicU64>,
    work: JoinHandle<io::Result<()>>,
    stop: CancellationToken,
    _ends: DropGuard,
}

impl Downloading {
    /// `folder`: that of the clients.
    pub(crate) fn start(client: Client, folder: PathBuf, piece: Piece) -> Self {
        let arrived = Arc::<AtomicU64>::default();
        let stop = CancellationToken::new();
        let transfer =
            Transfer { client, arrived: Arc::clone(&arrived), stop: stop.clone(), runtime: Handle::current() };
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

    /// Errors: the cause as a sentence without its full stop.
    pub(crate) async fn outcome(self) -> Result<(), String> {
        self.work.await.map_err(io::Error::other).flatten().map_err(|error| error.to_string())
    }
}

struct Transfer {
    client: Client,
    arrived: Arc<AtomicU64>,
    stop: CancellationToken,
    runtime: Handle,
}

impl Transfer {
    /// The target gets its name last, when all its files are durable.
    fn install(&self, folder: &Path, piece: &Piece) -> io::Result<()> {
        let workplace = folder.join(piece.workplace());
        let target = folder.join(&piece.target);
        let file = workplace.join("file");
        let unpacked = workplace.join("unpacked");
        [&workplace, parent(&target)].into_iter().try_for_each(fs::create_dir_all)?;
        self.fetch(&piece.download, &file)?;
        if !piece.download.is_at(&file) {
            fs::remove_file(&file)?;
            return Err(io::Error::other(text!("clients.download.damaged")));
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
        remove(&workplace)
    }

    /// Adds the missing bytes to a file.
    fn fetch(&self, download: &Download, path: &Path) -> io::Result<()> {
        let mut have = path.metadata().map_or(0, |found| found.len());
        self.arrived.store(have, Ordering::Relaxed);
        if have >= download.bytes {
            return Ok(());
        }
        let request = self.client.get(&download.url).header(header::RANGE, format!("bytes={have}-"));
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
        let done = self.runtime.block_on(self.stop.run_until_cancelled(work));
        done.ok_or(io::ErrorKind::Interrupted)?.map_err(|error| io::Error::other(cause(&error)))
    }
}
