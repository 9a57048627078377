//! Works out from a cluster's splits whether it signs after Izar, and who sits out.
//!
//! A signer *sits out* when it may have forgotten which leaves of the key it has used. It then signs
//! nothing until its floor, an epoch that it reports with each trial signature.

use std::collections::BTreeSet;

use hearth_api::self_report::{IdleReason, SelfReport};
use hearth_api::view::ClusterView;
use hearth_api::xmss_splits::{TrialOperator, TrialView};
use hearth_types::{ChainSpec, UnixMillis};

use super::ClusterState;

/// For this long after a cluster has opened, it may not have reported its splits' epochs yet.
const LOADING_MS: u64 = 20_000;

#[derive(Debug, Default)]
pub(super) struct SplitFacts {
    /// Whether a split signs in this epoch, or may turn out to once it has been loaded.
    has_split: bool,
    /// Until when this node sits out, if it does and knows that.
    pub(super) sits_out_until: Option<UnixMillis>,
    /// The other operators whose self-report in the view was taken from a trial signature.
    pub(super) reported_by_trial: BTreeSet<u8>,
}

impl ClusterState {
    /// Notes in the view whether the cluster signs with splits now, and which duties are its own.
    pub(super) fn follow_splits(
        &mut self,
        cluster: &mut ClusterView,
        spec: &ChainSpec,
        now: UnixMillis,
    ) {
        let slot = spec.slot_at(now).unwrap_or_default();
        let splits = cluster.accepted_splits().iter();
        let signing = Vec::from_iter(
            splits.filter_map(|split| Some((split.summary.index, split.signs_in()?))),
        );
        for (validator, epochs) in &signing {
            self.tenures
                .add_split(*validator, spec.first_slot(epochs.from)..spec.first_slot(epochs.until));
        }
        self.tenures.izar = spec.izar().map(|izar| spec.first_slot(izar.epoch));

        let is_signing = spec.is_izar(slot)
            && signing.iter().any(|(_, it)| (it.from..it.until).contains(&spec.epoch_of(slot)));
        let is_loading = now.get().saturating_sub(self.opened_ms) < LOADING_MS
            && !cluster.accepted_splits().is_empty();
        self.splits.has_split = is_signing || is_loading;
        if let Some(splits) = &mut cluster.splits {
            splits.is_signing = is_signing;
        }

        let own = sitting_out(cluster.trial_after_izar(), self.operator_number(), now);
        self.splits.sits_out_until = own.and_then(|own| own.until_ms).map(UnixMillis::new);
    }

    /// Whether this version and the cluster's keys allow duties at `now`.
    pub(super) fn has_duties(&self, spec: &ChainSpec, now: UnixMillis) -> bool {
        let epoch = spec.epoch_of(spec.slot_at(now).unwrap_or_default());
        spec.has_bls_duties_in(epoch) || (spec.has_duties_in(epoch) && self.splits.has_split)
    }
}

/// The report of an operator that sits out, going by the latest trial signature.
pub(super) fn report_from_trial(
    trial: Option<&TrialView>,
    operator: u8,
    now: UnixMillis,
) -> Option<SelfReport> {
    let until_ms = sitting_out(trial, operator, now)?.until_ms;
    Some(SelfReport { until_ms, ..IdleReason::SlashingProtection.into() })
}

fn sitting_out(trial: Option<&TrialView>, number: u8, now: UnixMillis) -> Option<&TrialOperator> {
    let mut operators = trial?.operators.iter();
    operators.find(|operator| operator.number == number && operator.sits_out_at(now.get()))
}
