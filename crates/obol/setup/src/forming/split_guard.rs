//! The checks that must pass before a lobby splits the keys of existing validators into key shares.
//!
//! Invariant: planning a cluster, accepting an invitation and starting a key ceremony each need a
//! [`CheckedSplit`], which only these checks create.

use hearth_api::error::UiError;
use hearth_api::forming::ClusterPlan;
use hearth_types::{Root, ValidatorPubkey};

use crate::refusal::Refusal;

/// Checks on existing validators that a lobby can't do itself, because they need chain data. A
/// check that can't run fails. `keys` is never empty.
pub trait SplitChecks: Sync {
    /// The checks that every operator runs, for a cluster on this network with this withdrawal
    /// address. Returns the chain's genesis validators root.
    fn check_validators(
        &self,
        keys: &[ValidatorPubkey],
        network: &str,
        address: &str,
    ) -> impl Future<Output = Result<Root, UiError>> + Send;

    /// The organizer's further check: refuses validators whose key shares have been copied on SSV
    /// Network, or may have been.
    fn check_copies(
        &self,
        keys: &[ValidatorPubkey],
    ) -> impl Future<Output = Result<(), UiError>> + Send;
}

/// Proof that these validators have passed the checks for one step.
#[derive(Debug)]
pub struct CheckedSplit {
    /// Empty if the cluster creates new keys.
    validators: Vec<ValidatorPubkey>,
    /// The genesis validators root of their chain.
    chain: Option<Root>,
}

impl CheckedSplit {
    /// For a plan of new validators.
    pub(super) const NO_KEYS: Self = Self { validators: Vec::new(), chain: None };

    /// Runs the organizer's checks. `address` is the cluster's withdrawal address. A lobby can stay
    /// open for days, so they run for the plan, before the keys leave the old validator client, and
    /// before the key ceremony.
    pub(super) async fn for_organizer(
        checks: &impl SplitChecks,
        keys: &[ValidatorPubkey],
        network: &str,
        address: &str,
    ) -> Result<Self, UiError> {
        let checked = Self::for_participant(checks, keys, network, address).await?;
        if !keys.is_empty() {
            checks.check_copies(keys).await?;
        }
        Ok(checked)
    }

    /// Runs the checks for accepting an invitation.
    pub(super) async fn for_participant(
        checks: &impl SplitChecks,
        keys: &[ValidatorPubkey],
        network: &str,
        address: &str,
    ) -> Result<Self, UiError> {
        if keys.is_empty() {
            return Ok(Self::NO_KEYS);
        }

        let chain = checks.check_validators(keys, network, address).await?;
        Ok(Self { validators: keys.to_vec(), chain: Some(chain) })
    }

    /// Runs the organizer's checks again, for the plan of an open lobby.
    pub(super) async fn for_plan(
        checks: &impl SplitChecks,
        plan: &ClusterPlan,
    ) -> Result<Self, UiError> {
        Self::for_organizer(checks, &plan.split, &plan.network, &plan.withdrawal_address).await
    }

    pub(super) const fn chain(&self) -> Option<Root> {
        self.chain
    }

    /// Fails unless `planned` are the validators that were checked. They can differ if another
    /// lobby replaced the original one while the checks were running.
    pub(super) fn require_keys(&self, planned: &[ValidatorPubkey]) -> Result<(), UiError> {
        if self.validators == planned { Ok(()) } else { Err(Refusal::SplitPlanChanged.into()) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn proof_counts_only_for_its_keys() {
        let [checked, other] = [1, 2].map(|byte| ValidatorPubkey::new([byte; 48]));
        let proof = CheckedSplit { validators: vec![checked], chain: None };
        assert_eq!(proof.require_keys(&[checked]), Ok(()));
        assert!(proof.require_keys(&[checked, other]).is_err());
        assert!(CheckedSplit::NO_KEYS.require_keys(&[other]).is_err());
    }
}
