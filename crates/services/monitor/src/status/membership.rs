//! Describes a cluster that the node has just opened, and builds its initial view.

use hearth_api::absence::AbsencesView;
use hearth_api::checks::RouterState;
use hearth_api::cluster::ClusterReply;
use hearth_api::earnings::{EarningsView, UpcomingDuties};
use hearth_api::feature::Feature;
use hearth_api::history::Effectiveness;
use hearth_api::view::{ClusterStage, ClusterView, OperatorState, OperatorStatus};
use hearth_types::{OperatorIndex, operators_needed};

/// The client name that Hearth reports to other operators.
pub(super) const CLIENT: &str = "hearth";

/// A cluster that the node has opened, and this node's place in it.
#[derive(Clone, Debug)]
pub struct Membership {
    /// Operator of this node.
    pub me: OperatorIndex,
    /// Number of operators.
    pub operators: u8,
    /// Name of this operator. May be empty.
    pub nickname: String,
    /// Details of the cluster from its lock.
    pub facts: ClusterReply,
    /// The features that the cluster's protocol supports.
    pub features: &'static [Feature],
    /// Why the signer runs inside the node instead of in its own process, if it does.
    pub signer_in_node: Option<String>,
}

impl Membership {
    /// First view of the cluster, before any peer connected.
    pub(crate) fn view(&self) -> ClusterView {
        let seat = |operator: OperatorIndex| {
            let me = operator == self.me;
            // Only this node's own details are known so far.
            let own =
                |text: &str| if me && !text.is_empty() { Some(text.to_owned()) } else { None };
            OperatorStatus {
                number: operator.share().get(),
                nickname: own(&self.nickname),
                me,
                state: if me { OperatorState::Here } else { OperatorState::Unknown },
                client: own(CLIENT),
                version: own(env!("CARGO_PKG_VERSION")),
                ..OperatorStatus::default()
            }
        };

        ClusterView {
            id: self.facts.cluster,
            name: self.facts.name.clone(),
            stage: ClusterStage::Unknown,
            refuses: None,
            silent: false,
            needed: operators_needed(self.operators, self.facts.needed),
            threshold: self.facts.needed,
            seats: OperatorIndex::all(self.operators).map(seat).collect(),
            validators: u32::try_from(self.facts.validators.len()).unwrap_or(u32::MAX),
            next_duty: None,
            upcoming: UpcomingDuties::default(),
            strip: Vec::new(),
            slashed: 0,
            signed_elsewhere: 0,
            waiting_validators: 0,
            doppelganger: None,
            other_chain: 0,
            leaving: None,
            fee_wish: None,
            shared: None,
            splits: None,
            absences: AbsencesView::default(),
            features: self.features.to_vec(),
            ignores_builder_urls: false,
            for_customers: false,
            asks_disclosure: false,
            gloas: hearth_api::view::GloasView::default(),
            budget: None,
            deposit: hearth_api::deposit::DepositView::default(),
            effectiveness: Effectiveness::default(),
            earnings: EarningsView::default(),
            router: RouterState::Unknown,
            diversity: hearth_api::diversity::DiversityView::default(),
            health: hearth_api::health::Health::default(),
            needed_until_ms: None,
            pause: None,
            resumes_ms: None,
            another_signs: false,
        }
    }
}

#[cfg(test)]
pub(super) mod tests {
    use hearth_types::ClusterId;

    use super::*;

    pub(in crate::status) const FEATURES: &[Feature] =
        &[Feature::OwnValidators, Feature::PeerChecks, Feature::Disclosure];

    pub(in crate::status) fn cluster() -> ClusterView {
        Membership {
            me: operator(0),
            operators: 4,
            nickname: "Maya".into(),
            facts: facts(),
            features: FEATURES,
            signer_in_node: None,
        }
        .view()
    }

    /// Details from the lock.
    pub(in crate::status) fn facts() -> ClusterReply {
        ClusterReply {
            cluster: ClusterId::new([1; 32]),
            name: "four".into(),
            network: None,
            created: String::new(),
            lock_version: String::new(),
            needed: 3,
            words: String::new(),
            cluster_words: Vec::new(),
            operators: Vec::new(),
            validators: Vec::new(),
        }
    }

    pub(in crate::status) fn operator(position: u8) -> OperatorIndex {
        OperatorIndex::new(position).unwrap()
    }

    #[test]
    fn cluster_without_a_quorum_does_not_sign() {
        use hearth_api::health::HealthState;
        use hearth_api::view::NodeState;
        use hearth_status::{HealthInputs, health_state};
        let facts = ClusterReply { needed: 3, ..facts() };
        let mut cluster = Membership {
            me: operator(0),
            operators: 7,
            nickname: "Maya".into(),
            facts,
            features: FEATURES,
            signer_in_node: None,
        }
        .view();
        assert_eq!((cluster.needed, cluster.threshold), (5, 3));
        for (here, expected) in
            [(4, HealthState::NotSigning), (5, HealthState::Degraded), (7, HealthState::Healthy)]
        {
            for (position, seat) in cluster.seats.iter_mut().enumerate() {
                seat.state =
                    if position < here { OperatorState::Here } else { OperatorState::Offline };
            }
            let facts = HealthInputs::for_cluster(&NodeState::Running, &cluster, &[]);
            assert_eq!(health_state(&facts), expected, "{here} of 7");
        }
    }
}
