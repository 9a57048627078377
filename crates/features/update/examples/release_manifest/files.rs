//! Files that the tool reads and writes. Each error names its file.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result};
use hearth_update::SigningKey;
use serde::de::DeserializeOwned;

pub(crate) fn read(path: &Path) -> Result<Vec<u8>> {
    fs::read(path).with_context(|| path.display().to_string())
}

/// Content of a file. `None`: there is none.
pub(crate) fn read_json<T: DeserializeOwned>(path: &Path) -> Result<Option<T>> {
    let parse = || serde_json::from_slice(&read(path)?).with_context(|| path.display().to_string());
    path.exists().then(parse).transpose()
}

pub(crate) fn write(path: &Path, content: impl AsRef<[u8]>) -> Result<()> {
    fs::write(path, content).with_context(|| path.display().to_string())
}

pub(crate) fn secret_key(path: &Path) -> Result<SigningKey> {
    let mut secret = [0; 32];
    hex::decode_to_slice(read(path)?.trim_ascii(), &mut secret)
        .with_context(|| format!("{} has no secret key", path.display()))?;
    Ok(SigningKey::from_bytes(&secret))
}
