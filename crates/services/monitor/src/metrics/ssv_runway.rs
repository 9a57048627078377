//! The metric for the runway of SSV validators: the number of days until their prepaid balance is
//! so low that they can be liquidated.

use hearth_status::{SsvBalance, SsvStatus};
use hearth_types::{DAY_MS, UnixMillis};
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;

#[derive(Clone, Debug, Hash, PartialEq, Eq, EncodeLabelSet)]
struct SsvLabel {
    owner: String,
    operators: String,
}

/// The runway of each SSV account that the user follows, per set of operators. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct SsvRunway(Family<SsvLabel, Gauge>);

impl SsvRunway {
    pub(super) fn register(&self, registry: &mut Registry) {
        registry.register(
            "hearth_ssv_runway_days",
            "Days until SSV validators can be liquidated, by account and operators",
            self.0.clone(),
        );
    }

    /// Replaces all values.
    pub fn update(&self, status: &SsvStatus, now: UnixMillis) {
        self.0.clear();
        for cluster in &status.clusters {
            let days = match cluster.balance {
                SsvBalance::LastsUntil(until_ms) => {
                    UnixMillis::new(until_ms).millis_since(now) / DAY_MS
                }
                SsvBalance::Liquidated => 0,
                SsvBalance::Unlimited => continue,
            };
            let label =
                SsvLabel { owner: cluster.owner.clone(), operators: cluster.operator_numbers() };
            self.0.get_or_create(&label).set(i64::try_from(days).unwrap_or(i64::MAX));
        }
    }
}
