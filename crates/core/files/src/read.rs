//! Reads whole files up to a size limit. A file may hold a secret, so its content is wiped from
//! memory when it's dropped.

use std::fs::{self, File};
use std::io::{self, Read};
use std::path::Path;

use thiserror::Error;
use zeroize::Zeroizing;

use crate::names;
use crate::text::{NotText, decode};

/// Smallest buffer, for pipes of unknown length.
const MIN_BUFFER_BYTES: u64 = 4 << 10;

/// Reason why a file was not read. The caller adds its name.
#[derive(Debug, Error)]
pub enum ReadError {
    /// The file exceeds the size limit.
    #[error("it's larger than the limit of {limit_bytes} bytes")]
    TooLarge {
        /// The limit.
        limit_bytes: u64,
    },
    /// The content is not plain text.
    #[error(transparent)]
    NotText(#[from] NotText),
    /// Error of the operating system.
    #[error(transparent)]
    Io(#[from] io::Error),
}

impl From<ReadError> for io::Error {
    fn from(error: ReadError) -> Self {
        match error {
            ReadError::Io(error) => error,
            other => Self::new(io::ErrorKind::InvalidData, other),
        }
    }
}

/// Splits an error's message into the cause and the suggested fix, so that the app can show them
/// separately. Only an error that was converted from [`ReadError::NotText`] can have a fix.
pub fn cause_and_remedy(error: &io::Error) -> (String, Option<&'static str>) {
    match error.get_ref().and_then(|inner| inner.downcast_ref()) {
        Some(ReadError::NotText(error)) => error.cause_and_remedy(),
        _ => (error.to_string(), None),
    }
}

/// Reads a file of at most `limit_bytes`. The bytes are wiped on drop.
///
/// Errors: [`ReadError`]. If the file is missing, but one with a similar name exists, the message
/// names that file.
pub fn read(path: &Path, limit_bytes: u64) -> Result<Zeroizing<Vec<u8>>, ReadError> {
    let metadata = fs::metadata(path).map_err(|error| match error.kind() {
        io::ErrorKind::NotFound => names::find_other_spelling(path).map_or(error, rename_hint),
        _ => error,
    })?;

    // Opening a pipe would block until a writer opens it.
    if !metadata.is_file() {
        return Err(io::Error::new(io::ErrorKind::InvalidInput, "it is not a file").into());
    }
    read_stream(path, limit_bytes)
}

fn rename_hint(found: String) -> io::Error {
    let hint = format!("there is no file with this name, but there is {found}: rename it");
    io::Error::new(io::ErrorKind::NotFound, hint)
}

/// Like [`read`], but also accepts pipes and devices. For files that a user names on the command
/// line.
pub fn read_stream(path: &Path, limit_bytes: u64) -> Result<Zeroizing<Vec<u8>>, ReadError> {
    let file = File::open(path)?;

    // Allocate the buffer once, because growing it would leave copies of secrets in freed memory.
    let length = file
        .metadata()
        .map_or(0, |metadata| metadata.len())
        .clamp(MIN_BUFFER_BYTES, limit_bytes.max(MIN_BUFFER_BYTES));
    let capacity = usize::try_from(length).unwrap_or_default().saturating_add(1);
    let mut content = Zeroizing::new(Vec::with_capacity(capacity));

    // Read one extra byte, to tell a file that is too large from one that just fits.
    file.take(limit_bytes.saturating_add(1)).read_to_end(&mut content)?;
    if content.len() as u64 > limit_bytes {
        Err(ReadError::TooLarge { limit_bytes })
    } else {
        Ok(content)
    }
}

/// Reads a file and decodes it with [`decode`].
pub fn read_text(path: &Path, limit_bytes: u64) -> Result<Zeroizing<String>, ReadError> {
    let content = read(path, limit_bytes)?;
    Ok(Zeroizing::new(decode(&content)?.into_owned()))
}

/// Like [`read_text`], but returns the text as UTF-8 bytes, which is what the JSON parsers take.
pub fn read_json(path: &Path, limit_bytes: u64) -> Result<Zeroizing<Vec<u8>>, ReadError> {
    let mut text = read_text(path, limit_bytes)?;
    Ok(Zeroizing::new(std::mem::take(&mut *text).into_bytes()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_files_within_the_limit_are_read() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("file");
        fs::write(&path, b"\xff\xfe[\x001\0 \0]\0").unwrap();
        assert_eq!(**read_json(&path, 10).unwrap(), *b"[1 ]");
        assert_eq!(**read_text(&path, 10).unwrap(), *"[1 ]");
        assert!(matches!(read(&path, 9), Err(ReadError::TooLarge { limit_bytes: 9 })));
        assert!(read(folder.path(), 9).unwrap_err().to_string().contains("not a file"));
        let absent = read(&folder.path().join("absent"), 9).map_err(io::Error::from).unwrap_err();
        assert_eq!(absent.kind(), io::ErrorKind::NotFound);
        fs::write(folder.path().join("Lock.json.txt"), "{}").unwrap();
        let hidden =
            read(&folder.path().join("lock.json"), 9).map_err(io::Error::from).unwrap_err();
        assert!(
            hidden.kind() == io::ErrorKind::NotFound
                && hidden.to_string().contains("Lock.json.txt: rename")
        );
    }
}
