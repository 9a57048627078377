//! Downloads with `curl`, into a folder that later runs use again.

use std::fs::{self, File};
use std::io::Read;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, Result, ensure};
use hearth_update::Download;
use reqwest::Url;
use sha2::{Digest, Sha256};
use tempfile::TempDir;

/// Folder with complete downloads.
pub(crate) struct Cache(PathBuf);

impl Cache {
    pub(crate) fn open(folder: &Path) -> Result<Self> {
        fs::create_dir_all(folder).with_context(|| folder.display().to_string())?;
        Ok(Self(std::path::absolute(folder)?))
    }

    /// Folder that is removed when it is dropped. The system's folder for these may be small or forbid programs.
    pub(crate) fn scratch(&self) -> Result<TempDir> {
        tempfile::tempdir_in(&self.0).with_context(|| self.0.display().to_string())
    }

    /// Description and path of the file at this address. Downloads it only once.
    pub(crate) fn download(&self, url: &str) -> Result<(Download, PathBuf)> {
        let address = parse(url)?;
        let name = address.path().rsplit('/').next().unwrap_or_default().to_owned();
        let of_url = hex::encode(Sha256::digest(url));
        let named = Download { name, url: url.to_owned(), bytes: 1, sha256: of_url.clone() };
        ensure!(named.is_valid(), "Nodes refuse the address {url} or its file name. Correct the recipe.");
        // Versions can have the same file name.
        let file = self.0.join(format!("{of_url:.12}-{}", named.name));
        if !file.exists() {
            let scratch = self.scratch()?;
            fs::rename(fetch(url, &scratch)?, &file).with_context(|| file.display().to_string())?;
        }
        let download = Download { bytes: fs::metadata(&file)?.len(), sha256: hash_of(&file)?, ..named };
        ensure!(
            download.is_valid(),
            "Nodes refuse a file of {} bytes. Check the address in the recipe, and remove {}.",
            download.bytes,
            file.display()
        );
        Ok((download, file))
    }
}

/// Downloads a file into this folder, and returns its path.
pub(crate) fn fetch(url: &str, folder: &TempDir) -> Result<PathBuf> {
    let file = folder.path().join("download");
    let mut curl = Command::new("curl");
    // `--disable` ignores the user's settings, and must come first.
    curl.args(["--disable", "--fail", "--silent", "--show-error", "--globoff"]);
    curl.args(["--location", "--proto-redir", "=https", "--retry", "2", "--connect-timeout", "30"]);
    curl.args(["--speed-limit", "1000", "--speed-time", "60"]);
    if is_local(&parse(url)?) {
        curl.args(["--noproxy", "*"]);
    }
    let output = curl.arg("--output").arg(&file).args(["--url", url]).stdin(Stdio::null()).output();
    let output = output.context("Cannot start curl. Install it.")?;
    ensure!(
        output.status.success(),
        "Cannot download {url}. Check your connection, and compare the address with the maker's release page.\n{}",
        String::from_utf8_lossy(&output.stderr).trim()
    );
    Ok(file)
}

fn parse(url: &str) -> Result<Url> {
    let is_safe = |url: &Url| url.scheme() == "https" || is_local(url);
    let address = Url::parse(url).ok().filter(is_safe);
    address.with_context(|| format!("{url} is no address with https://. Correct the recipe."))
}

fn is_local(url: &Url) -> bool {
    url.scheme() == "http" && url.host_str() == Some("127.0.0.1")
}

fn hash_of(path: &Path) -> Result<String> {
    let mut file = File::open(path)?;
    let mut hash = Sha256::new();
    let mut part = vec![0; 1 << 16];
    loop {
        match file.read(&mut part)? {
            0 => return Ok(hex::encode(hash.finalize())),
            read => hash.update(part.get(..read).unwrap_or_default()),
        }
    }
}
