//! The services through which a running node gets a cluster: importing an existing one, or forming
//! a new one in a *lobby*, where the operators gather before the key ceremony (DKG).

use std::sync::Arc;

use hearth_cluster::VerifyOptions;
use hearth_setup::forming::{FormingHandle, LobbyResources, finish_interrupted_setups};
use hearth_setup::{ClusterImporter, KeysHandle};
use tokio::task::JoinHandle;

use super::Base;
use crate::setup_choices::SetupChoices;

pub(crate) struct Setup {
    /// Answers requests about keys while there is no cluster.
    pub(crate) keys: KeysHandle,
    pub(crate) importer: ClusterImporter,
    /// Sends commands to the lobby.
    pub(crate) forming: FormingHandle,
    /// The setup steps that the owner has skipped, and their planned consolidation.
    pub(crate) choices: Arc<SetupChoices>,
}

impl Setup {
    /// Starts the services, and also returns the lobby's task. `waits_for_setup` is true if the
    /// node has no cluster yet and keeps running until it gets one.
    pub(crate) async fn start(base: &Base, waits_for_setup: bool) -> (Self, JoinHandle<()>) {
        let verify = VerifyOptions::from_settings(&base.settings.in_effect());
        let keys =
            KeysHandle::new(base.path(), None, verify.clone(), Arc::clone(&base.installation));
        let importer = ClusterImporter::new(base.path(), verify, Arc::clone(&base.installation));
        // If the node is about to open a cluster, restoring a backup must not replace it.
        importer.set_open(!waits_for_setup);

        let resources = LobbyResources::new(
            base.path().to_owned(),
            base.settings.clone(),
            Arc::clone(&base.installation),
            importer.clone(),
        );
        // Finish setting up any cluster whose key ceremony was interrupted after its files were
        // written.
        finish_interrupted_setups(&resources).await;
        let (forming, lobby) =
            FormingHandle::open(resources, &base.task_monitor, base.shutdown.child_token());

        let choices = Arc::new(SetupChoices::open(base.path()));
        (Self { keys, importer, forming, choices }, lobby)
    }
}
