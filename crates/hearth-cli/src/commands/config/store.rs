//! Reads and changes a node's settings: through the node if it's running, and otherwise in its
//! files.
//!
//! The data directory has the node's `settings.toml`, and each cluster in `clusters/` can have one
//! of its own.

use std::path::{Path, PathBuf};

use hearth_api::client::Client;
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::message::Role;
use hearth_api::settings::{
    ChangeConfigReply, ChangeConfigRequest, ConfigEdit, ConfigReply, ConfigRequest, ConfigTarget,
};
use hearth_files::state::{StateFile, UPDATES};
use hearth_home::folder::{DataFolder, parent_data_directory};
use hearth_settings::config::{change_files, list_files};
use hearth_settings::keys::{Key, KeyPath, Scope};
use hearth_ssv_node::{read_boot_node, read_peer};
use hearth_text::text;
use hearth_types::typed::items;
use hearth_update::Memory;

use super::clusters::{self, Cluster};
use crate::data_folder::has_node;
use crate::failure::CodedError;
use crate::node::NodeArguments;
use crate::node::which::ClusterArguments;

/// Access to the settings of one node.
pub(super) struct Store {
    /// The node's data directory.
    home: PathBuf,
    /// The connection to the node, or `None` if the node is stopped.
    pub(super) client: Option<Client>,
    pub(super) clusters: Vec<Cluster>,
    /// Which settings files the command applies to.
    target: ConfigTarget,
}

impl Store {
    /// Connects to the node if it's running, and selects the settings file that the options name.
    ///
    /// Errors: the data directory has no node. Writing settings there would make it look like one.
    pub(super) async fn open(
        node: &NodeArguments,
        which: &ClusterArguments,
        node_file: bool,
    ) -> anyhow::Result<Self> {
        let directory = node.socket_folder();
        // If `--data-dir` names a cluster's directory, use the node that contains it.
        let above =
            parent_data_directory(&directory).filter(|home| has_node(home) && has_node(&directory));
        let client = match &above {
            Some(home) => Client::connect(home, Role::Cli).await,
            None => node.connect_for_setup().await,
        };
        let client = match client {
            Err(error) if error.code == ErrorCode::NotRunning && has_node(&directory) => None,
            client => Some(client?),
        };

        let mut store = Self::new(above.clone().unwrap_or_else(|| directory.clone()), client);
        if node_file {
            store.target = ConfigTarget::Node;
        } else if above.is_some() && which.cluster.is_none() {
            let name = std::path::absolute(&directory)?.file_name().unwrap_or_default().to_owned();
            store.target = ConfigTarget::Cluster(name.to_string_lossy().into_owned());
        } else {
            store.choose(which).await?;
        }
        Ok(store)
    }

    fn new(home: PathBuf, client: Option<Client>) -> Self {
        Self { clusters: Cluster::all_in(&home), home, client, target: ConfigTarget::Automatic }
    }

    pub(super) fn home(&self) -> &Path {
        &self.home
    }

    /// Applies `--cluster`.
    async fn choose(&mut self, which: &ClusterArguments) -> Result<(), UiError> {
        let Some(wanted) = &which.cluster else { return Ok(()) };
        if let Some(cluster) = clusters::find(&self.clusters, wanted) {
            self.target = cluster.target.clone();
            return Ok(());
        }

        let Some(client) = &mut self.client else {
            return Err(UiError::value_refused(match self.clusters.as_slice() {
                [] => "This node has no cluster yet. Leave out --cluster.".to_owned(),
                all => format!(
                    "--cluster must name one of this node's clusters: {}.",
                    clusters::choices(all)
                ),
            }));
        };

        // An SSV committee has no directory, and uses the node's settings.
        let id = which.resolve_cluster(client).await?;
        let cluster = self.clusters.iter().find(|cluster| cluster.id == id);
        self.target = cluster.map_or(ConfigTarget::Node, |cluster| cluster.target.clone());
        Ok(())
    }

    /// Returns the cluster that the command applies to: the selected one, or else the only one.
    pub(super) fn cluster(&self) -> Option<&Cluster> {
        match (&self.target, self.clusters.as_slice()) {
            (ConfigTarget::Automatic, [only]) => Some(only),
            (target, all) => all.iter().find(|cluster| cluster.target == *target),
        }
    }

    /// Refuses a per-cluster setting if it's unclear which cluster the user means.
    pub(super) fn require_cluster(&self, key: &Key) -> Result<(), CodedError> {
        if key.scope != Scope::Cluster
            || self.target != ConfigTarget::Automatic
            || self.clusters.len() < 2
        {
            return Ok(());
        }

        let choices = clusters::choices(&self.clusters);
        let message = format!(
            "Each cluster has its own {} setting. Add --cluster with one of these: {choices}.",
            key.name
        );
        Err(CodedError::new("cluster_required", message))
    }

    pub(super) async fn list(&mut self) -> Result<ConfigReply, UiError> {
        let Some(client) = &mut self.client else { return list_files(&self.home, &self.target) };
        client.config(ConfigRequest { target: self.target.clone() }).await
    }

    /// Applies the edits. Unless `confirmed` is set, a risky edit changes nothing, and the reply
    /// lists the risks instead.
    pub(super) async fn change(
        &mut self,
        edits: &[ConfigEdit],
        confirmed: bool,
    ) -> anyhow::Result<ChangeConfigReply> {
        for edit in edits {
            self.check(edit)?;
        }

        let request =
            ChangeConfigRequest { target: self.target.clone(), edits: edits.to_vec(), confirmed };
        let Some(client) = &mut self.client else {
            // Only the running node knows which changes would let it leave the practice network.
            anyhow::ensure!(
                crate::practice::state_dir_of(&self.home).is_none(),
                "A practice node's settings can only be changed while it's running."
            );
            let _locked = DataFolder::open(&self.home)?;
            refuse_during_update(&self.home)?;
            return Ok(change_files(&self.home, &request)?);
        };

        Ok(client.change_config(request).await?)
    }

    /// Makes those of the node's startup checks that need more than the settings: the ones that
    /// depend on the cluster lock or on SSV's address formats.
    fn check(&self, edit: &ConfigEdit) -> anyhow::Result<()> {
        // An unknown key is passed on, so that `hearth config unset` can remove it.
        let Ok(path) = KeyPath::parse(&edit.key) else { return Ok(()) };
        self.require_cluster(path.key)?;
        let Some(typed) = &edit.value else { return Ok(()) };

        let mut values = items([typed.reveal()]);
        values.retain(|value| value != "off");
        let refuse = |form: &str| {
            Err(UiError::value_refused(format!("Invalid value for {}: {form}", edit.key)).into())
        };
        match path.key.name {
            "peers" => {
                let number = path.part.and_then(|part| part.trim().parse().ok());
                let checked =
                    self.cluster().zip(number).map(|(cluster, number)| cluster.check_peer(number));
                Ok(checked.unwrap_or(Ok(()))?)
            }
            "ssv.peers" if values.iter().any(|peer| read_peer(peer).is_err()) => refuse(
                "each peer must be a multiaddr such as /ip4/192.0.2.20/tcp/13001/p2p/16Uiu2…",
            ),
            "ssv.boot-nodes" if values.iter().any(|record| read_boot_node(record).is_err()) => {
                refuse("each boot node must be an ENR with a UDP address.")
            }
            _ => Ok(()),
        }
    }
}

/// Refuses changes while an update can still be rolled back, because the previous version may not
/// know the new settings (ADR 28).
fn refuse_during_update(home: &Path) -> Result<(), UiError> {
    let memory: Memory = StateFile::new(home, UPDATES).read_or_default().unwrap_or_default();
    // Check the binary that the update has replaced, because the node may not use the same one as
    // this command.
    let Some(replacement) = memory.replacement.filter(|replacement| replacement.program.exists())
    else {
        return Ok(());
    };

    Err(UiError {
        message: text!("update.onTrial.message"),
        remedy: format!(
            "Start your node, and try again after about 20 minutes. Until version {} has proven itself, Hearth may go \
             back to {}, which might not know the new settings.",
            replacement.to, replacement.from
        ),
        ..UiError::new(ErrorCode::NotReady, None)
    })
}

#[cfg(test)]
mod tests {
    use hearth_update::{Before, Disk, ProgramFiles, Replacement, this_version};

    use super::*;

    #[tokio::test]
    async fn settings_of_a_stopped_node_are_frozen_during_an_update() {
        let home = tempfile::tempdir().unwrap();
        let program = home.path().join("hearth");
        std::fs::write(&program, "").unwrap();
        let files = ProgramFiles::new(program.clone(), home.path(), Disk::default());
        let versions = (this_version(), this_version());
        let replacement =
            Some(Replacement::new(program, versions, Vec::new(), Before::default(), 0));
        let edits = [ConfigEdit { key: "nickname".into(), value: Some("Maya".into()) }];
        let mut store = Store::new(home.path().to_owned(), None);

        files.save(&Memory { replacement, ..Memory::default() }).unwrap();
        let refused = store.change(&edits, true).await.unwrap_err();
        assert_eq!(refused.downcast::<UiError>().unwrap().code, ErrorCode::NotReady);
        assert!(!home.path().join("settings.toml").exists());

        files.save(&Memory::default()).unwrap();
        assert_eq!(store.change(&edits, true).await.unwrap().changed_files.len(), 1);
    }
}
