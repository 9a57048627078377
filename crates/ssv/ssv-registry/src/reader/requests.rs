//! Sends the requests of a follower to an execution client.

use hearth_beacon::{BeaconError, ExecutionClient, LogFilter};
use hearth_home::clock;
use hearth_ssv::contract::{EventFilter, Follower, Request, Response};
use hearth_types::ContractLog;

use crate::error::RegistryError;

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
        Err(error) if error.problem.has_pruned_code() => Err(RegistryError::NoHistory),
        Err(error) => {
            let can_continue = error.problem.may_be_range_limit() && follower.halve_range();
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
