//! Checks that a file comes from its maker.

use std::fs;
use std::path::Path;
use std::process::{Command, Output, Stdio};

use anyhow::{Context, Result, ensure};
use hearth_clients::Proof;
use hearth_update::Download;
use tempfile::TempDir;

use crate::cache::{Cache, fetch};

/// Folder for gpg with the keys of a file. `None`: the user's own one.
pub(crate) struct Keyring(Option<TempDir>);

impl Keyring {
    pub(crate) fn open(file: Option<&Path>) -> Result<Self> {
        let Some(file) = file else { return Ok(Self(None)) };
        let keyring = Self(Some(tempfile::tempdir()?));
        let output = keyring.gpg("--import", &[file])?;
        ensure!(
            output.status.success(),
            "Cannot read the keys in {}. Write that file with gpg --export.\n{}",
            file.display(),
            String::from_utf8_lossy(&output.stderr).trim()
        );
        Ok(keyring)
    }

    /// Runs gpg. The smaller gpgv would accept revoked and expired keys.
    fn gpg(&self, task: &str, files: &[&Path]) -> Result<Output> {
        let mut gpg = Command::new("gpg");
        if let Some(home) = &self.0 {
            gpg.arg("--no-autostart").arg("--homedir").arg(home.path());
        }
        gpg.args(["--batch", "--no-auto-key-retrieve", "--status-fd", "1", task, "--"]).args(files);
        gpg.stdin(Stdio::null()).output().context("Cannot start gpg. Install GnuPG.")
    }
}

/// Checks a proof, which is downloaded each time. Returns a line for the progress.
pub(crate) fn check(
    proof: &Proof,
    download: &Download,
    file: &Path,
    cache: &Cache,
    keyring: &Keyring,
) -> Result<String> {
    let scratch = cache.scratch()?;
    let again = format!("To download the file again, remove {}.", file.display());
    match proof {
        Proof::Sums { sums } => {
            let url = sums.replace("{url}", &download.url);
            let text = fs::read(fetch(&url, &scratch)?)?;
            ensure!(
                has_sum(&String::from_utf8_lossy(&text), download),
                "{url} lacks the checksum of {}. {again} If it fails again, ask the maker.",
                download.name
            );
            Ok("matches the maker's checksum".to_owned())
        }
        Proof::Pgp { pgp, suffix } => {
            let signature = fetch(&format!("{}{suffix}", download.url), &scratch)?;
            let output = keyring.gpg("--verify", &[&signature, file])?;
            let status = String::from_utf8_lossy(&output.stdout);
            let is_makers = |key: &&str| pgp.iter().any(|known| known.eq_ignore_ascii_case(key));
            let key = signers(&status).find(is_makers).filter(|_| output.status.success());
            key.map(|key| format!("signed by {key}")).with_context(|| {
                format!(
                    "{} has no valid signature by {}. Import the maker's current key, and compare its full \
                     fingerprint with the recipe. {again}\n{}",
                    download.name,
                    pgp.join(" or "),
                    String::from_utf8_lossy(&output.stderr).trim()
                )
            })
        }
    }
}

/// Whether a text has the hash of a file: alone, or on a line with its name.
pub(crate) fn has_sum(text: &str, Download { name, sha256, .. }: &Download) -> bool {
    let is_line = |line: &str| {
        let words = Vec::from_iter(line.split(|c: char| c.is_whitespace() || "*/()=".contains(c)));
        words.contains(&name.as_str()) && words.iter().any(|word| word.eq_ignore_ascii_case(sha256))
    };
    text.trim().eq_ignore_ascii_case(sha256) || text.lines().any(is_line)
}

/// Fingerprints of the keys with good signatures and of their primary keys, from the status lines of gpg.
fn signers(status: &str) -> impl Iterator<Item = &str> {
    // A revoked or expired key also gets VALIDSIG, but no GOODSIG.
    let is_good = |lines: &&str| lines.lines().any(|line| line.starts_with("[GNUPG:] GOODSIG "));
    let lines = status.split("\n[GNUPG:] NEWSIG").filter(is_good).flat_map(str::lines);
    let valid = lines.filter_map(|line| line.strip_prefix("[GNUPG:] VALIDSIG "));
    valid.flat_map(|fields| [fields.split(' ').next(), fields.split(' ').nth(9)]).flatten()
}
