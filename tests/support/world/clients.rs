//! Beacon node and execution client of an operator: the branches that they follow, and the faults
//! of their routes.

use std::collections::BTreeMap;

use hearth_duties::BeaconRequest;
use hearth_sim::chain::BranchId;
use hearth_types::Slot;

/// Clients of one operator. By default they follow the canonical branch, and respond at once.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Clients {
    /// Branch of the beacon node.
    pub beacon_branch: Option<BranchId>,
    /// Branch of the execution client.
    pub execution_branch: Option<BranchId>,
    /// The beacon node lacks all earlier blocks, as after a checkpoint sync.
    pub first_block: Slot,
    /// Routes that are slow or fail.
    pub faults: BTreeMap<Route, RouteFault>,
}

/// Group of requests to a client.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum Route {
    /// Validators and their duties.
    Duties,
    /// Data to sign, such as that of an attestation.
    DutyData,
    /// Submissions and announcements.
    Submit,
    /// Rewards of past epochs.
    Rewards,
    /// Past blocks, with their headers and committees.
    Blocks,
    /// Duties and committees of an epoch before that of the head.
    PastDuties,
    /// Events of contracts, from the execution client.
    Logs,
}

/// Fault of a route.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum RouteFault {
    /// It responds this many milliseconds later.
    Slow(u64),
    /// It returns an error.
    Fails,
}

impl Clients {
    /// Good clients on this branch.
    pub fn on(branch: BranchId) -> Self {
        Self { beacon_branch: Some(branch), execution_branch: Some(branch), ..Self::default() }
    }

    /// Adds a fault.
    #[must_use]
    pub fn with(mut self, route: Route, fault: RouteFault) -> Self {
        self.faults.insert(route, fault);
        self
    }

    /// Additional response time of a route. `None`: it fails.
    pub fn delay_ms(&self, route: Route) -> Option<u64> {
        match self.faults.get(&route) {
            None => Some(0),
            Some(RouteFault::Slow(delay_ms)) => Some(*delay_ms),
            Some(RouteFault::Fails) => None,
        }
    }
}

impl Route {
    pub(crate) const ALL: [Self; 7] = [
        Self::Duties,
        Self::DutyData,
        Self::Submit,
        Self::Rewards,
        Self::Blocks,
        Self::PastDuties,
        Self::Logs,
    ];

    /// Whether an operator cannot perform duties without it. The others show the past.
    pub(crate) const fn is_for_duties(self) -> bool {
        !matches!(self, Self::Rewards | Self::Blocks | Self::PastDuties)
    }

    /// Route of a workflow's request.
    pub const fn for_request(query: &BeaconRequest) -> Self {
        match query {
            BeaconRequest::Validators { .. }
            | BeaconRequest::AttesterDuties { .. }
            | BeaconRequest::ProposerDuties { .. }
            | BeaconRequest::SyncDuties { .. }
            | BeaconRequest::PayloadDuties { .. } => Self::Duties,
            BeaconRequest::Submit { .. } | BeaconRequest::Announce(_) => Self::Submit,
            _ => Self::DutyData,
        }
    }
}
