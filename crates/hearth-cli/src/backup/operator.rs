//! `hearth backup` for the key of an operator of SSV Network.

use std::path::Path;
use std::process::ExitCode;

use anyhow::{Context, bail};
use hearth_api::secret::Secret;
use hearth_home::Installation;
use hearth_home::folder::{DataFolder, FolderError};
use hearth_settings::Settings;
use hearth_ssv_node::backup::{OperatorBackup, back_up};
use hearth_ssv_node::folder::operator_folder;
use hearth_text::text;

use super::add_settings;
use crate::installation::installation;
use crate::output;

pub(super) fn create(home: &Path, file: &Path, passphrase: &Secret) -> anyhow::Result<()> {
    back_up(home, &installation(), file, passphrase).context("the SSV operator key was not backed up")?;
    output::line(format!("Wrote {}. It has your SSV operator key, and the settings.", file.display()));
    Ok(())
}

pub(super) fn test(home: &Path, file: &Path, passphrase: &Secret) -> anyhow::Result<ExitCode> {
    let backup = OperatorBackup::open(file, passphrase)?;
    let comparison = if operator_folder(home).is_some() {
        backup.note_test(home)?;
        "It is the key of your operator."
    } else {
        "To compare it with the key of your node, add --data-dir."
    };
    output::line(format!("The SSV operator key in {} can be restored. {comparison}", file.display()));
    Ok(ExitCode::SUCCESS)
}

pub(super) fn restore(home: &Path, file: &Path, passphrase: &Secret) -> anyhow::Result<ExitCode> {
    let backup = OperatorBackup::open(file, passphrase)?;
    let folder = output::argument(home);
    Installation::make(Some(home)).with_context(|| format!("cannot create {folder}"))?;
    let _locked = match DataFolder::open(home) {
        Err(FolderError::InUse(_)) => bail!(
            "a node runs in {folder}. Give the key to that node: hearth ssv operator import {} --data-dir {folder}",
            output::argument(file)
        ),
        opened => opened?,
    };
    let settings = backup.restore(home, &installation())?;
    output::line(format!(
        "Restored the SSV operator key to {folder}.\n\nOnce the node has peers, it listens for about 13 minutes before it signs.\n\
         Start the node in the app, or with: hearth run --data-dir {folder}"
    ));

    add_settings(home, &settings);
    let settings = Settings::load(home)?;
    if settings.beacon_nodes.is_empty() {
        output::line(text!("ssvOperator.remaining.beaconNode"));
    }
    if settings.execution_client.is_none() {
        output::line(text!("ssvOperator.remaining.executionClient"));
    }
    Ok(ExitCode::SUCCESS)
}
