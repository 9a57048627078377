//! Runs the doppelganger check that must pass before SSV operators start signing. It gathers the
//! evidence that the validators are silent (not attesting), and follows the chain if only future
//! blocks can complete that evidence.

use std::collections::BTreeSet;
use std::time::Duration;

use hearth_beacon::BeaconNodes;
use hearth_home::clock;
use hearth_types::{SsvNetwork, ValidatorPubkey};

use super::observer::Observer;
use super::{Clearance, DoppelgangerSources, Evidence, judge};
use crate::commands::chain::ChainError;
use crate::commands::duties::{ChainState, DutiesError, connect, lowest_finalized};
use crate::commands::handover::{SILENT_EPOCHS, check_own_clusters};
use crate::commands::start_refusal::{
    NotSilentReason, StartObstacle, StartRefusal, StartTransaction,
};

/// Epochs by which a wait may overrun, for example while the beacon node restarts.
const GRACE_EPOCHS: u64 = 2;
/// Time between progress reports, which is also how soon a wait can be canceled.
const PROGRESS_INTERVAL: Duration = Duration::from_millis(250);

/// The doppelganger check of one command.
pub(in crate::commands) struct DoppelgangerCheck<'a> {
    /// The transaction that the check is for.
    start: StartTransaction,
    sources: DoppelgangerSources<'a>,
    observer: Observer,
    /// The beacon nodes and active validators of the latest request that could read the chain.
    /// `None` until there has been one.
    latest: Option<(BeaconNodes, BTreeSet<ValidatorPubkey>)>,
}

impl<'a> DoppelgangerCheck<'a> {
    /// Runs a command that needs a clearance. If the beacon nodes can't show all recent epochs yet,
    /// this waits until new blocks cover them. It then runs the whole command again, because
    /// nonces, balances and finality may have changed meanwhile. Dropping the future is safe.
    pub(in crate::commands) async fn run<T>(
        start: StartTransaction,
        sources: DoppelgangerSources<'a>,
        mut command: impl AsyncFnMut(&mut Self) -> Result<T, ChainError>,
    ) -> Result<T, ChainError> {
        let mut check = Self { start, sources, observer: Observer::default(), latest: None };
        // Waiting only helps if the obstacle is an epoch that neither blocks nor rewards show.
        match Box::pin(command(&mut check)).await {
            Err(ChainError::Start(StartRefusal {
                obstacle: StartObstacle::NotSilent { doubt: NotSilentReason::Unreported, .. },
                ..
            })) => {}
            outcome => return outcome,
        }

        Box::pin(check.wait_for_blocks())
            .await
            .map_err(|obstacle| StartRefusal { start, obstacle })?;
        Box::pin(command(&mut check)).await
    }

    /// Checks that these validators can get a new signer: none belongs to a cluster on this
    /// computer, and the active ones are silent on a chain that's finalizing.
    pub(in crate::commands) async fn request_clearance(
        &mut self,
        validators: &[ValidatorPubkey],
        network: SsvNetwork,
    ) -> Result<Clearance, StartRefusal> {
        if validators.is_empty() {
            return Ok(Clearance { validators: Vec::new(), exited: Vec::new() });
        }

        let start = self.start;
        let refusal = |obstacle| StartRefusal { start, obstacle };
        check_own_clusters(self.sources.home, validators)
            .map_err(|error| refusal(StartObstacle::OwnCluster(error.into())))?;

        let evidence = self
            .read_evidence(validators, network)
            .await
            .map_err(|error| refusal(StartObstacle::NoStates(error.into())))?;
        judge(&evidence).map_err(refusal)
    }

    /// Reads the validators' states, their recent attestations and the finalized epoch. Also
    /// updates `latest`.
    async fn read_evidence(
        &mut self,
        validators: &[ValidatorPubkey],
        network: SsvNetwork,
    ) -> Result<Evidence, DutiesError> {
        let (nodes, spec) = connect(self.sources.beacon_nodes, network).await?;
        let records = nodes.states(validators).await?;

        let mut states = Vec::new();
        for key in validators {
            let was_active = self.latest.as_ref().is_some_and(|(_, active)| active.contains(key));
            let state = match ChainState::from_record(
                records.iter().find(|record| record.pubkey == *key),
            ) {
                // An activation is never undone. A response that says otherwise must not cancel
                // what was observed during the wait.
                ChainState::Unknown | ChainState::Waiting if was_active => ChainState::Active,
                state => state,
            };
            states.push((*key, state));
        }

        let active = states
            .iter()
            .filter(|(_, state)| *state == ChainState::Active)
            .map(|(key, _)| *key)
            .collect();
        self.observer.update(&nodes, &active).await;
        let finalized = lowest_finalized(&nodes).await;

        self.latest = Some((nodes, active));
        Ok(Evidence { spec, states, finalized, seen: self.observer.seen.clone() })
    }

    /// Reads new blocks once per slot, until they show an attestation or enough silence, or the
    /// time is up. `Ok` only means that the wait is over: the caller must run the check again.
    async fn wait_for_blocks(&mut self) -> Result<(), StartObstacle> {
        let Some((nodes, active)) = &self.latest else { return Ok(()) };
        let spec = nodes.spec();

        // The blocks that were read go back to the previous epoch. `ready` is when that epoch
        // becomes the oldest one that must be silent.
        let ready = self.observer.seen.report.requested_in_epoch.saturating_add(SILENT_EPOCHS);
        let deadline = spec.slot_start(spec.first_slot(ready.saturating_add(GRACE_EPOCHS)));
        let began = clock::now();
        let total_seconds =
            spec.slot_start(spec.first_slot(ready).next()).millis_since(began) / 1_000;

        let mut last_read = spec.slot_at(began);
        while clock::now() < deadline {
            let waited_seconds = clock::now().millis_since(began) / 1_000;
            if !(self.sources.on_wait)(waited_seconds.min(total_seconds), total_seconds) {
                return Err(StartObstacle::Canceled);
            }
            tokio::time::sleep(PROGRESS_INTERVAL).await;

            let slot = spec.slot_at(clock::now());
            if slot == last_read {
                continue;
            }
            last_read = slot;
            self.observer.update(nodes, active).await;

            let seen = &self.observer.seen;
            if !seen.last_attested.is_empty() || active.iter().all(|key| seen.is_silent(key)) {
                break;
            }
        }
        Ok(())
    }
}
