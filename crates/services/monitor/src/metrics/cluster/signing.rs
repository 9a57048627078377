//! Permission of this node to sign, and other keys that can sign for its validators.

use hearth_slashing::SigningReadiness;
use hearth_types::ClusterId;

use super::{GenerationLabel, Metrics};

/// Length of a generation's name: the start of its lock hash.
const GENERATION_NAME: usize = 10;

impl Metrics {
    /// Sets the number of validators that SSV Network runs.
    pub fn run_by_ssv(&self, validators: usize) {
        self.run_by_ssv.set(i64::try_from(validators).unwrap_or(i64::MAX));
    }

    /// Sets the number of key shares that can still exist, by the lock of each earlier cluster.
    pub fn key_generations(&self, alive: impl Iterator<Item = (ClusterId, usize)>) {
        for (lock, alive) in alive {
            let generation = lock.to_string().chars().take(GENERATION_NAME).collect();
            let gauge = self.key_generations.get_or_create(&GenerationLabel { generation });
            gauge.set(i64::try_from(alive).unwrap_or(i64::MAX));
        }
    }

    /// Sets the progress of the signing gate.
    pub fn readiness(&self, readiness: &SigningReadiness) {
        self.may_sign.set((*readiness == SigningReadiness::Ready).into());
        self.readiness.set(match readiness {
            SigningReadiness::Asking { .. } | SigningReadiness::Watching { attested: false } => 0,
            SigningReadiness::Waiting { .. }
            | SigningReadiness::Watching { attested: true }
            | SigningReadiness::SourceBehind
            | SigningReadiness::SourceUnconfirmed => 1,
            SigningReadiness::Halted { .. } => 2,
            SigningReadiness::Ready => 3,
        });
    }
}
