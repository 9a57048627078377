//! Runs commands that involve a file on the laptop. The file is transferred, and the node gets a
//! path in the server's transfer folder instead.
//!
//! A file that the node writes for the laptop, such as a backup, is a *download*. It stays on the
//! server until the laptop has saved it, and is *unfinished* if that was interrupted.

use std::collections::BTreeSet;
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

use hearth_api::commands::Request;
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::message::Role;
use hearth_api::paths::{FileKind, MAX_FILE_BYTES, Paths};
use hearth_files::write::{parent, publish};
use hearth_text::text;
use serde_json::{Value, json};
use tempfile::NamedTempFile;
use tokio::sync::RwLock;

use crate::content::{blocking, read, sheet_of};
use crate::keystores::pack_keystores;
use crate::session::Session;
use crate::wire::{Ask, Download, Source};

/// Size limit for the emergency sheet (instructions for a forced exit) that comes with a backup.
const MAX_SHEET_BYTES: u64 = 16 << 20;
/// How many unfinished downloads are offered to the owner at a time.
const MAX_UNFINISHED: usize = 3;

/// What may be done with a path on the laptop.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum Access {
    /// The server may get this file.
    Read,
    /// The app may create this file.
    Create,
    /// The app may create an archive in this folder.
    Fill,
    /// The app has saved this file, so the file manager may show it.
    Show,
}

/// Paths that the owner has chosen in a dialog. No other path of the laptop is read or written.
#[derive(Debug, Default)]
pub struct LaptopFiles {
    allowed: Mutex<BTreeSet<(PathBuf, Access)>>,
    /// Each download in progress holds a read lock. [`Self::unfinished`] takes the write lock, so
    /// that it doesn't list those.
    downloading: RwLock<()>,
}

impl LaptopFiles {
    pub fn allow(&self, path: &Path, access: Access) {
        self.allowed().insert((path.to_owned(), access));
    }

    /// Returns the path in a request's `field`, if it has been granted this access.
    pub fn chosen(&self, request: &Value, field: &str, access: Access) -> Result<PathBuf, UiError> {
        self.chosen_path(request.get(field), access)
    }

    fn chosen_path(&self, path: Option<&Value>, access: Access) -> Result<PathBuf, UiError> {
        let path = PathBuf::from(path.and_then(Value::as_str).unwrap_or_default());
        let known = self.allowed().get(&(path, access)).map(|(path, _)| path.clone());
        known.ok_or_else(|| UiError {
            message: text!("remote.notChosen.message"),
            ..UiError::value_refused(text!("remote.notChosen.remedy"))
        })
    }

    /// Sends a command to the node, transferring any file that it reads or writes on the laptop.
    pub async fn call(
        &self,
        session: &Session,
        command: &str,
        mut request: Value,
    ) -> Result<Value, UiError> {
        match Request::read(Role::Window, command, request.clone())?.paths() {
            Paths::None | Paths::OfNode => session.call(command, request).await,
            // A path that wasn't chosen in a dialog was typed, and refers to the server.
            Paths::FromEither(field, _) if self.chosen(&request, field, Access::Read).is_err() => {
                session.call(command, request).await
            }
            Paths::FromApp(field, kind) | Paths::FromEither(field, kind) => {
                let path = self.chosen(&request, field, Access::Read)?;
                let file = path.clone();
                let content =
                    blocking(ErrorCode::Unreadable, move || read(&file, kind.max_bytes())).await?;
                let upload = session.upload(kind, content).await?;
                replace(&mut request, field, json!(upload.path));
                let reply = session
                    .call(command, request)
                    .await
                    .map_err(|error| renamed(error, &upload.path, &path));
                upload.delete().await;

                let mut reply = reply?;
                replace(&mut reply, "path", shown(&path));
                Ok(reply)
            }
            Paths::KeystoresFromApp => self.call_with_keystores(session, command, request).await,
            Paths::ToApp(field, kind) => {
                self.call_and_save(session, command, request, field, kind).await
            }
        }
    }

    /// Lists files that the node has written, but that haven't reached a laptop.
    pub async fn unfinished(&self, session: &Session) -> Result<Vec<Download>, UiError> {
        let _alone = self.downloading.write().await;
        let all: BTreeSet<Download> = session.ask(Ask::List).await?;
        Ok(all.into_iter().take(MAX_UNFINISHED).collect())
    }

    /// Saves a download as a new file, and deletes it on the server. For a backup, also saves its
    /// emergency sheet if possible, and returns the sheet's path.
    pub async fn finish(
        &self,
        session: &Session,
        download: Download,
        to: &Path,
    ) -> Result<Option<PathBuf>, UiError> {
        self.save(to, session.fetch(Source::Download(download), download.kind.max_bytes()).await?)
            .await?;
        // Let the file be uploaded again, so that a backup or a copy of keys can be tested.
        self.allow(to, Access::Read);

        let mut sheet = None;
        if download.kind == FileKind::Backup
            && let Ok(content) = session.fetch(Source::Sheet(download), MAX_SHEET_BYTES).await
            && self.save(&sheet_of(to), content).await.is_ok()
        {
            sheet = Some(sheet_of(to));
        }

        let _offered_again = self.discard(session, download).await;
        Ok(sheet)
    }

    pub async fn discard(&self, session: &Session, download: Download) -> Result<(), UiError> {
        session.ask(Ask::Delete(download)).await
    }

    /// Saves a file of the server as a new file. A folder arrives as a zip file.
    pub async fn save_copy(&self, session: &Session, from: &str, to: &Path) -> Result<(), UiError> {
        self.save(to, session.fetch(Source::Named(from.to_owned()), MAX_FILE_BYTES).await?).await
    }

    /// Runs a command that reads keystores. They're on the server only until the node has replied.
    async fn call_with_keystores(
        &self,
        session: &Session,
        command: &str,
        mut request: Value,
    ) -> Result<Value, UiError> {
        let files = request.get("files").and_then(Value::as_array).into_iter().flatten();
        let files: Vec<PathBuf> = files
            .map(|file| self.chosen_path(Some(file), Access::Read))
            .collect::<Result<_, _>>()?;
        let archive = blocking(ErrorCode::FileRefused, move || pack_keystores(&files)).await;
        let archive = archive
            .map_err(|error| UiError::value_refused(error.details.unwrap_or(error.remedy)))?;

        let upload = session.upload(FileKind::Keystores, archive).await?;
        if let Some(fields) = request.as_object_mut() {
            fields.insert("folder".into(), json!(upload.path));
        }
        let reply = session.call(command, request).await;
        upload.delete().await;
        reply
    }

    /// Runs a command whose output belongs on the laptop. The node writes it to the server's
    /// transfer folder, and it's downloaded from there.
    async fn call_and_save(
        &self,
        session: &Session,
        command: &str,
        mut request: Value,
        field: &str,
        kind: FileKind,
    ) -> Result<Value, UiError> {
        let id = getrandom::u32().map_err(|error| UiError::because(ErrorCode::Internal, error))?;
        let path = if kind.is_saved_as_archive() {
            self.chosen(&request, field, Access::Fill)?
                .join(kind.name())
                .with_extension(format!("{id:08x}.zip"))
        } else {
            self.chosen(&request, field, Access::Create)?
        };

        // Check that the file can be created before the node records a backup that can't be saved.
        draft_for(&path).map_err(|error| UiError::because(ErrorCode::Unwritable, error))?;

        let _in_progress = self.downloading.read().await;
        let download = Download { kind, id };
        let on_server: String = session.ask(Ask::Reserve(download)).await.map_err(not_saved)?;
        replace(&mut request, field, json!(on_server));
        let mut reply = match session.call(command, request).await {
            Ok(reply) => reply,
            // The node finishes its work even without the caller, so leave the download on the
            // server.
            Err(error) if matches!(error.code, ErrorCode::ConnectionLost | ErrorCode::TimedOut) => {
                return Err(not_saved(error));
            }
            Err(error) => {
                let _stays = self.discard(session, download).await;
                return Err(renamed(error, &on_server, &path));
            }
        };

        let sheet = self.finish(session, download, &path).await.map_err(not_saved)?;
        if matches!(kind, FileKind::Backup | FileKind::KeyCopy) {
            replace(&mut reply, "path", shown(&path));
            replace(&mut reply, "sheet", sheet.as_deref().map_or(Value::Null, shown));
        }
        Ok(reply)
    }

    async fn save(&self, path: &Path, content: Vec<u8>) -> Result<(), UiError> {
        let to = path.to_owned();
        let write = move || {
            let mut draft = draft_for(&to)?;
            draft.write_all(&content)?;
            draft.as_file().sync_all()?;
            publish(draft.path(), &to)
        };
        blocking(ErrorCode::Unwritable, write).await?;
        self.allow(path, Access::Show);
        Ok(())
    }

    fn allowed(&self) -> MutexGuard<'_, BTreeSet<(PathBuf, Access)>> {
        self.allowed.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Creates a temporary file next to `path`. Fails if `path` already exists.
fn draft_for(path: &Path) -> io::Result<NamedTempFile> {
    if path.symlink_metadata().is_ok() {
        return Err(io::Error::new(
            ErrorKind::AlreadyExists,
            text!("remote.exists", path = path.display()),
        ));
    }
    NamedTempFile::new_in(parent(path))
}

/// Sets a field of a JSON message, if the message has that field.
fn replace(message: &mut Value, field: &str, value: Value) {
    if let Some(field) = message.get_mut(field) {
        *field = value;
    }
}

fn shown(path: &Path) -> Value {
    path.display().to_string().into()
}

/// Rewrites the node's error to name the path on the laptop, instead of the one on the server.
fn renamed(mut error: UiError, on_server: &str, path: &Path) -> UiError {
    for text in [&mut error.message, &mut error.remedy].into_iter().chain(&mut error.details) {
        *text = text.replacen(on_server, &path.to_string_lossy(), 1);
    }
    error
}

fn not_saved(cause: UiError) -> UiError {
    UiError {
        message: text!("remote.notSaved.message"),
        stake: text!("remote.notSaved.stake"),
        remedy: text!("remote.notSaved.remedy"),
        ..UiError::because(ErrorCode::Unwritable, cause.details.unwrap_or(cause.message))
    }
}
