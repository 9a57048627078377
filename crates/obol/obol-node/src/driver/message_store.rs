//! Saves signed messages that are still needed after their duty: proofs that an operator
//! misbehaved, partial signatures of exits, and validator registrations.

use std::path::PathBuf;

use hearth_cluster::RegistrationFile;
use hearth_obol::wire::partial;
use hearth_obol_duties::PartialSet;
use hearth_types::{ChainSpec, OperatorIndex, SignedObject, ValidatorRegistration};
use tokio::sync::mpsc;
use tokio_util::task::TaskTracker;

use crate::evidence::{EvidenceError, EvidenceFolder};
use crate::exits::ReceivedExits;

/// Stores signed messages in the cluster's folder, and passes exits to Obol's API.
pub(crate) struct MessageStore {
    /// Proofs that an operator signed conflicting messages.
    evidence: EvidenceFolder,
    /// The peers' partial signatures of voluntary exits.
    received_exits: ReceivedExits,
    /// Signed validator registrations, which name each validator's fee recipient.
    registrations: RegistrationFile,
    /// Receives our signatures of exits, for operators who collect them through Obol's API.
    signed_exits: mpsc::Sender<PartialSet>,
}

impl MessageStore {
    pub(crate) const fn new(
        evidence: EvidenceFolder,
        received_exits: ReceivedExits,
        registrations: RegistrationFile,
        signed_exits: mpsc::Sender<PartialSet>,
    ) -> Self {
        Self { evidence, received_exits, registrations, signed_exits }
    }

    /// Runs `store`, which saves proof that `operator` equivocated, and logs the outcome. It runs
    /// in a task, because it computes for milliseconds and waits for the disk.
    pub(super) fn store_proof(
        &self,
        operator: OperatorIndex,
        tasks: &TaskTracker,
        store: impl FnOnce(&EvidenceFolder) -> Result<PathBuf, EvidenceError> + Send + 'static,
    ) {
        let folder = self.evidence.clone();
        tasks.spawn_blocking(move || match store(&folder) {
            Ok(path) => tracing::warn!(path = %path.display(), "stored proof of equivocation"),
            Err(error) => {
                tracing::warn!(peer = %operator, %error, "cannot store proof of equivocation")
            }
        });
    }

    /// Stores a peer's partial signatures of exits, so that the peer doesn't have to sign again
    /// after we restart. This runs in a task, because it waits for the disk.
    pub(super) fn store_exits(
        &self,
        from: OperatorIndex,
        set: &PartialSet,
        spec: &ChainSpec,
        tasks: &TaskTracker,
    ) {
        let Ok(message) = partial::encode(spec, set) else { return };
        let received_exits = self.received_exits.clone();
        tasks.spawn_blocking(move || {
            if let Err(error) = received_exits.append(from, &message) {
                tracing::warn!(peer = %from, %error, "cannot store partial exit signature");
            }
        });
    }

    /// Passes our signatures of exits to Obol's API.
    pub(super) fn export_exits(&self, set: PartialSet) {
        // If the channel is full, the signatures are sent again in the next epoch.
        let _busy = self.signed_exits.try_send(set);
    }

    /// Stores validator registrations for the sake of operators who run Charon. This runs in a
    /// task, because it waits for the disk.
    pub(super) fn store_registrations(
        &self,
        new: Vec<SignedObject<ValidatorRegistration>>,
        tasks: &TaskTracker,
    ) {
        let file = self.registrations.clone();
        tasks.spawn_blocking(move || match file.add(&new) {
            Ok(true) => {
                tracing::info!(
                    path = %file.path().display(),
                    "stored fee recipients for Charon operators"
                )
            }
            // The file hasn't changed.
            Ok(false) => {}
            Err(error) => tracing::warn!(%error, "cannot store registrations"),
        });
    }
}
