//! Checks the Safe of a shared stake before an exit that isn't a proposal to its members: a
//! voluntary exit, or a forced exit that another tool sends.
//!
//! Invariant: this only ever warns. An exit must work even if the Safe can't be read.

use std::sync::Arc;

use hearth_runtime::run_blocking;
use hearth_shared_stake::{Refusal as Rule, Warning};
use hearth_text::text;
use hearth_types::ValidatorPubkey;

use super::{Clusters, Host, SharedStakeHandle, StakeService};
use crate::shared::session::Session;

impl<H: Host> StakeService<H> {
    /// Warns if this validator's stake would go to a Safe that has changed, or that can't be
    /// checked now. Returns `None` for a validator without a shared stake.
    pub(in crate::service) async fn safe_exit_warning(
        &self,
        clusters: &Clusters,
        key: ValidatorPubkey,
    ) -> Option<String> {
        let shared = self.shared_stake_with(clusters, key).await?;
        let is_current = Box::pin(self.try_refresh(&shared)).await.is_some();

        // If that read has failed, an earlier one may still show a change.
        let session = self.session(&shared).await.ok();
        let rules = session.as_ref().and_then(Session::last_rules);
        let verification = rules.as_ref().map(|rules| rules.verify().map(drop));

        match verification {
            Some(Err(Rule::Changed(changes))) => {
                Some(Warning::ExitIntoChangedSafe(changes).to_string())
            }
            // A wallet that this member hasn't confirmed gets the warning too, because any peer can
            // report its replacement as a proposal.
            Some(Ok(())) if is_current => None,
            _ => Some(text!("shared.caution.exitIntoUncheckedSafe")),
        }
    }

    /// Finds the shared stake of this validator, even if this operator has left its cluster.
    async fn shared_stake_with(
        &self,
        clusters: &Clusters,
        key: ValidatorPubkey,
    ) -> Option<Arc<SharedStakeHandle>> {
        if let Some(details) = clusters.for_validator(key) {
            return self.shared.get(details.cluster).filter(|shared| shared.is_shared());
        }

        for folder in self.host.left_folders() {
            let opened = folder.clone();
            if let Ok(cluster) = run_blocking(move || opened.cluster()).await
                && cluster.validator == key
            {
                self.add_folder(cluster.id, folder);
                return self.shared.get(cluster.id);
            }
        }
        None
    }
}
