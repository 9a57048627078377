//! Problems of the Ethereum clients that Hearth runs.

use std::collections::BTreeMap;

use hearth_api::alerts::AlertKind;
use hearth_api::clients::{ClientsProblem, ClientsTopic};
use hearth_api::view::NodeView;

use super::engine::{AT_ONCE, Cause, Finding, Verdict};

/// One finding for each topic, with its most severe problem.
pub(super) fn findings(view: &NodeView) -> impl Iterator<Item = Finding> {
    let problems = view.node.clients.iter().flat_map(|clients| clients.problems.iter().rev());
    let worst = BTreeMap::from_iter(problems.map(|problem| (problem.topic, problem.clone())));
    worst.into_values().map(|ClientsProblem { topic, severity, reason }| Finding {
        cause: Cause::Clients(topic),
        cluster: None,
        kind: match topic {
            ClientsTopic::Program => AlertKind::ClientFails { reason },
            ClientsTopic::Disk => AlertKind::ClientsDisk { reason },
            ClientsTopic::Checkpoint => AlertKind::CheckpointUnconfirmed { reason },
            ClientsTopic::Version => AlertKind::ClientVersion { reason },
        },
        severity,
        verdict: Verdict::Bad,
        delays: AT_ONCE,
        explained: false,
    })
}
