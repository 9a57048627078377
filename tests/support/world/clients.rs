//! Beacon node and execution client of an operator: the branches that they follow, and the faults
//! of their routes.

use std::collections::BTreeMap;

use hearth_duties::{BeaconFailure, BeaconRequest, BeaconResponse};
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

/// Response of a beacon node that is syncing.
pub fn syncing_response(query: BeaconRequest) -> BeaconResponse {
    let syncing = BeaconFailure::Unreachable("503: the beacon node is syncing".into());
    match query {
        BeaconRequest::Validators { .. } => BeaconResponse::Validators(Err(syncing)),
        BeaconRequest::AttesterDuties { epoch, .. } => {
            BeaconResponse::AttesterDuties { epoch, duties: Err(syncing) }
        }
        BeaconRequest::ProposerDuties { epoch } => {
            BeaconResponse::ProposerDuties { epoch, duties: Err(syncing) }
        }
        BeaconRequest::ProposalBasis { slot } => {
            BeaconResponse::ProposalBasis { slot, basis: Err(syncing) }
        }
        BeaconRequest::SyncDuties { epoch, .. } => {
            BeaconResponse::SyncDuties { epoch, duties: Err(syncing) }
        }
        BeaconRequest::PayloadDuties { epoch, .. } => {
            BeaconResponse::PayloadDuties { epoch, duties: Err(syncing) }
        }
        BeaconRequest::PayloadStatus { slot } => {
            BeaconResponse::PayloadStatus { slot, status: Err(syncing) }
        }
        BeaconRequest::AttestationData { slot } => {
            BeaconResponse::AttestationData { slot, data: Err(syncing) }
        }
        BeaconRequest::HeadRoot { slot } => BeaconResponse::HeadRoot { slot, root: Err(syncing) },
        BeaconRequest::Block { slot, .. } => BeaconResponse::Block { slot, proposal: Err(syncing) },
        BeaconRequest::Aggregates { data, .. } => {
            BeaconResponse::Aggregates { slot: data.slot, aggregates: Err(syncing) }
        }
        BeaconRequest::Contributions { slot, .. } => {
            BeaconResponse::Contributions { slot, contributions: Err(syncing) }
        }
        BeaconRequest::Submit { duty, finished } => {
            BeaconResponse::Submitted { duty, validators: finished.count(), outcome: Err(syncing) }
        }
        BeaconRequest::Announce(_) => BeaconResponse::Announced(Err(syncing)),
    }
}
