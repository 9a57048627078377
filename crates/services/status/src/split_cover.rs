//! Answers one question about a validator's key for Izar: from when on does no ready split cover it?
//! The readiness page, the tasks and the alerts all follow from that.

use hearth_api::xmss_splits::{SigningEpochs, SplitView};
use hearth_types::ValidatorPubkey;

/// How a validator's ready splits cover the time from Izar on, or from now if Izar has begun.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Cover {
    /// No accepted split reaches into that time.
    None,
    /// One does, but it isn't ready.
    Unready,
    /// A ready split only starts later, at this time.
    StartsLate(u64),
    /// They cover it without a gap until this time.
    Until(u64),
}

impl Cover {
    /// `splits` are those of the validator's cluster, and `from_ms` is when it needs one.
    pub(crate) fn new(splits: &[SplitView], validator: ValidatorPubkey, from_ms: u64) -> Self {
        let own = Vec::from_iter(splits.iter().filter(|split| {
            split.summary.validator == validator
                && split.summary.until_ms > from_ms
                && split.has_registered_key != Some(false)
        }));
        let ready = own.iter().filter(|split| split.signing.is_ready);
        let mut ready = Vec::from_iter(ready.filter_map(|split| split.signs_in()));
        ready.sort_unstable_by_key(|epochs| epochs.from_ms);

        let extend = |until_ms: u64, epochs: &SigningEpochs| {
            if epochs.from_ms <= until_ms { until_ms.max(epochs.until_ms) } else { until_ms }
        };
        let until_ms = ready.iter().fold(from_ms, extend);
        if until_ms > from_ms {
            return Self::Until(until_ms);
        }

        match ready.iter().find(|epochs| epochs.from_ms > from_ms) {
            Some(later) => Self::StartsLate(later.from_ms),
            None if own.is_empty() => Self::None,
            None => Self::Unready,
        }
    }
}
