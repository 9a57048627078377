//! `hearth cluster create --split-keys-dir`: creates a cluster from the keys of existing
//! validators.
//!
//! The node opens the keystores, and the owner chooses which validators to split into key shares.

use std::io::IsTerminal as _;
use std::path::PathBuf;

use anyhow::bail;
use clap::Args;
use hearth_api::client::Client;
use hearth_api::split::{OpenKeystoresReply, OpenKeystoresRequest, SplitValidator};
use hearth_api::stake::StakeRequest;
use hearth_types::ValidatorPubkey;
use hearth_types::typed::items;

use super::moved_keys::Choice;
use crate::given::path;
use crate::output;
use crate::secret::secret;

/// Options for a cluster of existing validators.
#[derive(Args)]
pub(crate) struct SplitArguments {
    /// Split the keys of existing validators, using the keystores in this directory.
    ///
    /// Keep their validator client running. Hearth takes the keys out of it when everyone is ready.
    /// If your node restarts, run the command again with this option but without the cluster's
    /// name.
    #[arg(long, value_name = "DIR", value_parser = path(), group = "withdrawal")]
    #[arg(conflicts_with_all = ["validators", "compounding"])]
    split_keys_dir: Option<PathBuf>,
    /// Comma-separated indexes or public keys of the validators to split. Leave this out to list
    /// them.
    #[arg(long, value_name = "INDEXES", requires_all = ["split_keys_dir", "cluster"])]
    split_validators: Vec<String>,
    /// Read the keystore password from a text file instead of prompting for it.
    #[arg(long, value_name = "FILE", value_parser = path(), requires = "split_keys_dir")]
    password_file: Option<PathBuf>,
}

impl SplitArguments {
    /// Has the node open the keystores, and prints its warnings. Returns `None` without
    /// `--split-keys-dir`, in which case the cluster gets new keys.
    pub(crate) async fn open(
        &self,
        node: &mut Client,
    ) -> anyhow::Result<Option<OpenKeystoresReply>> {
        let Some(folder) = &self.split_keys_dir else { return Ok(None) };
        let folder = std::path::absolute(folder)?.display().to_string();

        // The first validator that the owner has named determines the withdrawal address.
        let validator = match items(&self.split_validators).into_iter().next() {
            Some(validator) => Some(node.stake(StakeRequest { validator }).await?.pubkey),
            None => None,
        };

        let question = "Keystore password, or Prysm's wallet password (press Enter if it's stored in their directory)";
        let has_input = self.password_file.is_some() || std::io::stdin().is_terminal();
        let password =
            has_input.then(|| secret(self.password_file.as_deref(), question, "--password-file"));
        let password = password.transpose()?;

        let request = OpenKeystoresRequest { folder, files: Vec::new(), password, validator };
        let opened = node.open_keystores(request).await?;
        let warnings = opened.left_out.iter().chain(&opened.warning);
        output::warnings(&Vec::from_iter(warnings.map(|warning| output::plain(warning))));
        Ok(Some(opened))
    }

    /// Returns the validators that the owner has chosen, and prints those that stay with the old
    /// validator client.
    pub(crate) fn choose(
        &self,
        opened: &OpenKeystoresReply,
    ) -> anyhow::Result<Vec<ValidatorPubkey>> {
        let chosen = find_named_validators(&items(&self.split_validators), &opened.validators)?;
        for SplitValidator { index, .. } in
            opened.validators.iter().filter(|it| !chosen.contains(&it.pubkey))
        {
            output::stderr_line(format!("Validator {index} stays with your old validator client."));
        }
        Ok(chosen)
    }
}

/// Resolves indexes and public keys to validators. Fails unless there's at least one name, and all
/// of them are `available`.
fn find_named_validators(
    names: &[String],
    available: &[SplitValidator],
) -> anyhow::Result<Vec<ValidatorPubkey>> {
    if available.is_empty() {
        bail!("none of the validators in this directory can be split");
    }

    let list = Vec::from_iter(available.iter().map(|it| format!("  {}  {}", it.index, it.pubkey)))
        .join("\n");
    if names.is_empty() {
        bail!("choose the validators with --split-validators INDEXES. These can be split:\n{list}");
    }

    let chosen = Choice::read(names, |_| Ok(available.to_vec()));
    let chosen =
        chosen.map_err(|error| anyhow::anyhow!("{error}. These can be split:\n{list}"))?.validators;
    if let Some(other) = chosen.iter().find(|key| !available.iter().any(|it| it.pubkey == **key)) {
        bail!("validator {other} can't be split. These can:\n{list}");
    }
    Ok(chosen)
}

#[cfg(test)]
mod tests {
    use hearth_types::ValidatorIndex;

    use super::*;

    #[test]
    fn only_the_validators_that_the_owner_named_are_split() {
        let key = |index: u8| ValidatorPubkey::new([index; 48]);
        let folder = [0, 1, 10].map(|index| SplitValidator {
            pubkey: key(index),
            index: ValidatorIndex::new(index.into()),
        });
        for (typed, expected) in [
            ("0", Some(vec![key(0)])),
            ("10, 0", Some(vec![key(10), key(0)])),
            (&format!("1,{}", key(1)), Some(vec![key(1)])),
            ("0,2", None),
            ("", None),
        ] {
            assert_eq!(find_named_validators(&items([typed]), &folder).ok(), expected, "{typed}");
        }
    }
}
