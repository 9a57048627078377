//! Sends the requests of a follower to an execution client.

use hearth_beacon::{BeaconError, ExecutionClient, LogFilter, Problem};
use hearth_home::clock;
use hearth_ssv::contract::{EventFilter, Follower, Request, Response};
use hearth_types::ContractLog;

use crate::error::RegistryError;

/// Error code of JSON-RPC for history that a client has deleted (EIP-4444).
const PRUNED: i64 = 4444;

/// Sends a request of a follower. Returns the logs that it has received. They count once the follower's state has
/// reached their blocks.
pub(super) async fn advance(
    client: &ExecutionClient,
    follower: &mut Follower,
    request: Request,
) -> Result<Vec<ContractLog>, RegistryError> {
    match respond(client, follower, request).await {
        Ok(response) => {
            let logs = if let Response::Logs(logs) = &response { logs.clone() } else { Vec::new() };
            let received = follower.receive(response, clock::now());
            received
                .map(|()| logs)
                .map_err(|source| RegistryError::Events { client: client.name().clone(), source })
        }
        Err(BeaconError { problem: Problem::Call { code: PRUNED, .. }, .. }) => Err(RegistryError::NoHistory),
        Err(error) => {
            let can_continue = may_be_limit(&error.problem) && follower.halve_range();
            if can_continue { Ok(Vec::new()) } else { Err(error.into()) }
        }
    }
}

async fn respond(
    client: &ExecutionClient,
    follower: &Follower,
    request: Request,
) -> Result<Response, BeaconError> {
    Ok(match request {
        Request::Head => Response::Block(client.block(None).await?),
        Request::Block(number) => Response::Block(client.block(Some(number)).await?),
        Request::Logs { from, to } => {
            let contract = follower.network().contract;
            let mut logs = Vec::new();
            for EventFilter { topics, owners } in follower.filters() {
                let topics = topics.clone();
                let first_values = owners.clone();
                logs.extend(client.logs(&LogFilter { contract, topics, first_values, from, to }).await?);
            }
            if follower.filters().len() > 1 {
                logs.sort_by_key(|log| (log.block.number, log.index));
            }
            Response::Logs(logs)
        }
    })
}

/// Whether a smaller range may help. Each client has its own limits and words for them.
fn may_be_limit(problem: &Problem) -> bool {
    match problem {
        Problem::Timeout { .. } | Problem::TooLong { .. } | Problem::Call { .. } => true,
        Problem::Status { status, .. } => !matches!(status, 401 | 403 | 404 | 429),
        _ => false,
    }
}
