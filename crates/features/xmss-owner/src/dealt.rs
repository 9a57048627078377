//! The dealer's output, from the moment that it's complete until the node has checked it. An
//! interrupted handover continues from here, without the keystore and without using more leaves.

use std::fs::{self, File};
use std::io::{self, Read as _, Seek as _, SeekFrom};
use std::path::{Path, PathBuf};
use std::time::Duration;

use hearth_api::client::Client;
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::xmss_splits::{
    DealtSplit, FilePosition, MAX_UPLOAD_BYTES, SplitFile, TableState, UploadSplitRequest,
    UploadedPiece,
};
use hearth_signer_process::dealer::{DESCRIPTION_FILE, TABLE_FILE, VRF_CACHE_FILE, share_file};
use hearth_text::text;
use hearth_types::{ClusterId, OperatorIndex};
use hearth_xmss::split::Description;
use tokio::time::{Instant, sleep};

use crate::{OnProgress, Progress, Stage, read_splits, refused};

/// The node asks for the files again if its check fails. A second failure isn't bad luck.
const MAX_UPLOADS: usize = 2;
const CHECK_TIMEOUT: Duration = Duration::from_mins(30);
const CHECK_INTERVAL: Duration = Duration::from_millis(250);

/// The folder with one validator's split.
pub(crate) struct Dealt {
    pub(crate) folder: PathBuf,
    pub(crate) description: Description,
    json: String,
}

impl Dealt {
    /// The dealer writes the description last, so an unfinished folder doesn't open.
    pub(crate) fn open(folder: &Path) -> Result<Self, UiError> {
        let path = folder.join(DESCRIPTION_FILE);
        let json = fs::read_to_string(&path).map_err(unreadable(&path))?;
        let description = Description::parse(json.as_bytes()).map_err(io::Error::other);
        Ok(Self {
            folder: folder.to_owned(),
            description: description.map_err(unreadable(&path))?,
            json,
        })
    }

    /// The finished splits in the subfolders of `parent`.
    pub(crate) fn all_in(parent: &Path) -> Vec<Self> {
        let entries = fs::read_dir(parent).into_iter().flatten().flatten();
        entries.filter_map(|entry| Self::open(&entry.path()).ok()).collect()
    }

    pub(crate) fn for_offer(&self) -> Result<DealtSplit, UiError> {
        let operators = OperatorIndex::all(self.description.context().operators.len() as u8);
        let shares = operators.map(|operator| {
            let path = self.folder.join(share_file(operator));
            fs::read(&path).map(hex::encode).map_err(unreadable(&path))
        });
        Ok(DealtSplit { description: self.json.clone(), shares: shares.collect::<Result<_, _>>()? })
    }

    /// Gives the node what it lacks, waits until it has checked that, and removes the folder.
    pub(crate) async fn upload(
        self,
        node: &mut Client,
        cluster: ClusterId,
        on_progress: &OnProgress,
    ) -> Result<(), UiError> {
        let (split, validator) =
            (self.description.sha256(), self.description.context().validator_index);
        let request = |piece| UploadSplitRequest { cluster: Some(cluster), split, piece };
        let mut uploads = 0;
        let mut deadline = Instant::now() + CHECK_TIMEOUT;

        loop {
            let held = read_splits(node, cluster).await?.splits;
            if held.iter().any(|held| held.hash == split && held.table == TableState::Checked) {
                return self.remove();
            }

            let mut wanted = node.upload_split(request(None)).await?.wanted;
            uploads += usize::from(wanted.is_some());
            if uploads > MAX_UPLOADS {
                return Err(refused(text!("xmss.owner.tableRefused", validator)));
            }
            while let Some(at) = wanted {
                let (piece, length) = self.read_piece(at)?;
                on_progress(Progress::new(Stage::Uploading, validator, at.offset, length));
                wanted = node.upload_split(request(Some(piece))).await?.wanted;
                if wanted == Some(at) {
                    return Err(refused(text!("xmss.owner.uploadStuck", validator)));
                }
                deadline = Instant::now() + CHECK_TIMEOUT;
            }

            if Instant::now() > deadline {
                return Err(refused(text!("xmss.owner.uploadStuck", validator)));
            }
            on_progress(Progress::new(Stage::Checking, validator, 1, 1));
            sleep(CHECK_INTERVAL).await;
        }
    }

    /// Returns the piece that starts here, and the length of its file.
    fn read_piece(&self, at: FilePosition) -> Result<(UploadedPiece, u64), UiError> {
        let path = self.folder.join(match at.file {
            SplitFile::VrfCache => VRF_CACHE_FILE,
            SplitFile::Table => TABLE_FILE,
        });
        let read = || {
            let mut file = File::open(&path)?;
            let length = file.metadata()?.len();
            file.seek(SeekFrom::Start(at.offset))?;

            let mut bytes = Vec::new();
            let count = file.take(MAX_UPLOAD_BYTES as u64).read_to_end(&mut bytes)?;
            let is_last = at.offset.saturating_add(count as u64) >= length;
            io::Result::Ok((UploadedPiece { at, bytes: hex::encode(bytes), is_last }, length))
        };
        read().map_err(unreadable(&path))
    }

    pub(crate) fn remove(self) -> Result<(), UiError> {
        remove_folder(&self.folder)
    }
}

pub(crate) fn remove_folder(folder: &Path) -> Result<(), UiError> {
    match fs::remove_dir_all(folder) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(unwritable(folder)(error)),
        _ => Ok(()),
    }
}

pub(crate) fn unwritable(path: &Path) -> impl Fn(io::Error) -> UiError {
    move |error| UiError::because(ErrorCode::Unwritable, format!("{}: {error}", path.display()))
}

fn unreadable(path: &Path) -> impl Fn(io::Error) -> UiError {
    move |error| UiError::because(ErrorCode::Unreadable, format!("{}: {error}", path.display()))
}
