//! Doppelganger protection: the last check that nothing else is signing for the validators before
//! SSV operators start. A clearance is the proof that the check has passed.
//!
//! Splitting a key doesn't make anyone sign. A registration or a reactivation does, possibly days
//! later. Those transactions need a [`Clearance`], and only a [`DoppelgangerCheck`] returns one.
//!
//! An active validator only passes if it has been silent, meaning that blocks or attestation
//! rewards show no attestation from it in recent epochs, up to the head. A recent attestation leads
//! to a refusal, no matter who signed it, and so does an epoch that the beacon nodes can't show.

mod check;
mod observer;
#[cfg(test)]
pub(super) mod tests;

use std::path::Path;

use hearth_beacon::is_finalizing;
use hearth_types::{ChainSpec, Epoch, ValidatorPubkey};

use super::duties::ChainState;
use super::handover::silent_from;
use super::start_refusal::{NotSilentReason, StartObstacle};
pub(super) use check::DoppelgangerCheck;
use observer::Observations;

/// Receives the elapsed and the expected seconds while a check waits for blocks. Returns whether to
/// continue.
pub type WaitProgress<'a> = &'a (dyn Fn(u64, u64) -> bool + Sync);

/// Where to look for a doppelganger: in this node's own clusters, and on the beacon chain.
#[derive(Clone, Copy)]
pub struct DoppelgangerSources<'a> {
    /// Data directory of this node.
    pub home: &'a Path,
    /// URLs of beacon nodes.
    pub beacon_nodes: &'a [String],
    pub on_wait: WaitProgress<'a>,
}

/// Proof that the check has found no other signer for some validators.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Clearance {
    validators: Vec<ValidatorPubkey>,
    exited: Vec<ValidatorPubkey>,
}

/// Everything that the beacon chain shows about the validators.
struct Evidence {
    spec: ChainSpec,
    states: Vec<(ValidatorPubkey, ChainState)>,
    /// Lowest finalized epoch among the synced beacon nodes.
    finalized: Option<Epoch>,
    seen: Observations,
}

/// Decides whether the validators may start. Active ones must be silent, on a chain that's
/// finalizing. Validators without duties don't need to meet either condition.
fn judge(evidence: &Evidence) -> Result<Clearance, StartObstacle> {
    let Evidence { spec, states, finalized, seen } = evidence;
    let report = &seen.report;
    let active = evidence.in_state(ChainState::Active);

    // Without finality, an attestation from the operators could surround one that the old client
    // made on another branch.
    if !active.is_empty()
        && !finalized.is_some_and(|finalized| is_finalizing(finalized, report.requested_in_epoch))
    {
        return Err(StartObstacle::NotFinal);
    }

    // The reader stops at the first attestation that it finds, which can leave other validators
    // unreported. `max` therefore prefers `Attested` to `Unreported`, and then the longest wait.
    let waits = active
        .iter()
        .filter_map(|validator| Some((evidence.required_wait(validator)?, *validator)));
    if let Some(((doubt, ready), validator)) = waits.max() {
        // Some beacon nodes don't serve the previous epoch's duties, so their blocks only become
        // readable in the next epoch. That's worth a wait if they have the rewards.
        if doubt == NotSilentReason::Unreported
            && report.blocks_failure.is_some()
            && !seen.is_silent_in_required_epochs(&validator)
        {
            return Err(StartObstacle::Unreadable(report.failure_message().unwrap_or_default()));
        }
        let ready = spec.slot_start(spec.first_slot(ready));
        return Err(StartObstacle::NotSilent { validator, doubt, ready });
    }

    let validators = states.iter().map(|(validator, _)| *validator).collect();
    Ok(Clearance { validators, exited: evidence.in_state(ChainState::Exited) })
}

impl Evidence {
    fn in_state(&self, wanted: ChainState) -> Vec<ValidatorPubkey> {
        self.states
            .iter()
            .filter(|(_, state)| *state == wanted)
            .map(|(validator, _)| *validator)
            .collect()
    }

    /// Returns why an active validator must wait, and the epoch from which it can pass. Returns
    /// `None` if it has been silent for long enough.
    fn required_wait(&self, validator: &ValidatorPubkey) -> Option<(NotSilentReason, Epoch)> {
        let now = self.seen.report.requested_in_epoch;
        if let Some(&target) = self.seen.last_attested.get(validator)
            && silent_from(target) > now
        {
            return Some((NotSilentReason::Attested, silent_from(target)));
        }

        if self.seen.is_silent(validator) {
            return None;
        }
        Some((NotSilentReason::Unreported, silent_from(now)))
    }
}

impl Clearance {
    /// Validators that are known to have exited.
    pub(super) fn exited(&self) -> &[ValidatorPubkey] {
        &self.exited
    }

    /// Whether any of the validators has duties now, or may get some later.
    pub(super) const fn has_duties_left(&self) -> bool {
        self.validators.len() > self.exited.len()
    }
}
