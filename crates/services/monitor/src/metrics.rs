//! The Prometheus metrics of the node and its clusters. A metric has the same name as in Charon,
//! Obol's client, if it means the same.

mod cluster;
mod diversity;
pub(crate) mod names;
pub(crate) mod page;
mod ssv_operator;
mod ssv_runway;
mod status;

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use hearth_status::Publisher;
use hearth_types::ClusterId;
use prometheus_client::registry::Registry;

pub use cluster::Fraction;
pub use cluster::Metrics;
use diversity::DiversityMetrics;
use ssv_operator::OperatorMetrics;
pub use ssv_runway::SsvRunway;
pub use status::StatusMetrics;
pub(crate) use status::severity_label;

/// Registry with the metrics of all clusters. Clusters can be added while it is served.
#[derive(Clone, Default)]
pub struct MetricsRegistry {
    registry: Arc<Mutex<Registry>>,
    clusters: Arc<Mutex<BTreeMap<ClusterId, Metrics>>>,
}

impl MetricsRegistry {
    /// Registers a cluster's metrics and returns them. If the cluster is started again, it gets the
    /// same metrics.
    pub fn register_cluster(&mut self, id: ClusterId, name: &str) -> Metrics {
        let register = || {
            let labels = [("cluster_hash", id.to_string()), ("cluster_name", name.to_owned())];
            let labels = labels.map(|(label, value)| (Cow::Borrowed(label), Cow::Owned(value)));
            Metrics::register(lock(&self.registry).sub_registry_with_labels(labels.into_iter()))
        };
        self.clusters
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .entry(id)
            .or_insert_with(register)
            .clone()
    }

    /// Registers the metric for how long the user's SSV balances will last.
    pub fn register_ssv_runway(&mut self, runway: &SsvRunway) {
        runway.register(&mut lock(&self.registry));
    }

    /// Registers the metrics about this node's work as an SSV operator.
    pub fn register_ssv_operator(&mut self, publisher: Publisher) {
        lock(&self.registry).register_collector(Box::new(OperatorMetrics(publisher)));
    }

    /// Registers the metric about dependencies that operators share.
    pub fn register_diversity(&mut self, publisher: Publisher) {
        lock(&self.registry).register_collector(Box::new(DiversityMetrics(publisher)));
    }

    /// Registers the metrics for alerts, and for how many operators can go offline.
    pub fn register_status(&mut self, metrics: &StatusMetrics) {
        metrics.register(&mut lock(&self.registry));
    }
}

fn lock(registry: &Mutex<Registry>) -> MutexGuard<'_, Registry> {
    registry.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use hearth_duties::DutyEvent;
    use hearth_testkit::operator;
    use hearth_types::{Duty, DutyKind, Slot};

    use super::*;

    #[test]
    fn another_attempt_to_start_a_cluster_adds_no_second_metrics() {
        let mut registered = MetricsRegistry::default();
        let mut start = || registered.register_cluster(ClusterId::new([1; 32]), "office");
        start().readiness(&hearth_slashing::SigningReadiness::Halted { slashed: 1 });
        start().readiness(&hearth_slashing::SigningReadiness::Ready);
        let text = registered.text();
        let shown: Vec<_> = text.lines().filter(|line| line.starts_with(names::MAY_SIGN)).collect();
        assert!(matches!(shown[..], [one] if one.ends_with("} 1")), "{shown:?}");
    }

    #[test]
    fn withheld_proposals_are_counted_by_their_leader() {
        let mut registered = MetricsRegistry::default();
        let duty = Duty { slot: Slot::new(5), kind: DutyKind::Proposer };
        let leader = operator(1);
        let event = DutyEvent::PrepareWithheld { duty, leader, reason: "another chain".into() };
        registered.register_cluster(ClusterId::new([1; 32]), "office").record_duty_event(&event);
        let text = registered.text();
        let name = "hearth_consensus_withheld_total{";
        let shown: Vec<_> = text.lines().filter(|line| line.starts_with(name)).collect();
        let [one] = shown[..] else { panic!("{shown:?}") };
        assert!(one.contains("peer=\"2\"") && one.ends_with("} 1"), "{one}");
    }
}
