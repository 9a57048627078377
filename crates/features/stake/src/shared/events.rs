//! Searches for the events of a Safe, from the newest block backward.
//!
//! In that direction the search ends at the Safe's creation, whose block no node knows after a restore. Anyone can
//! flood a Safe with empty payments, so each member's wallet has its own search, and a flood hides only its payments.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use hearth_beacon::{BeaconError, ExecutionClient, LogFilter, Problem};
use hearth_shared_stake::event_topics;
use hearth_types::{ContractLog, ExecutionAddress, LogTopic};

use crate::abi;
use crate::contracts::BLOCKS;

/// Blocks in the first request. Each refusal halves the number.
const MAX_BLOCKS: u64 = 128 * BLOCKS;
/// Most events of one search.
const MAX_EVENTS: usize = 5_000;
const CREATION: LogTopic = abi::event_topic::<abi::SafeSetup>();

/// Executions, and payments from these wallets, except those that the client has pruned. It prunes none after the
/// block `finalized`.
pub(super) async fn of_safe(
    client: &ExecutionClient,
    safe: ExecutionAddress,
    wallets: &BTreeSet<ExecutionAddress>,
    blocks: RangeInclusive<u64>,
    finalized: Option<u64>,
) -> Result<Vec<ContractLog>, BeaconError> {
    let [received, success, failure] = event_topics();
    let (from, to) = blocks.into_inner();
    let filter = |topics, first_values, from| LogFilter { contract: safe, topics, first_values, from, to };
    let executions = filter(vec![success, failure, CREATION], Vec::new(), from);
    let (mut found, from) = search(client, executions, finalized).await?;
    for wallet in wallets {
        found
            .extend(search(client, filter(vec![received], vec![abi::topic(wallet)], from), finalized).await?.0);
    }
    Ok(found)
}

/// Returns also the oldest block that it has searched.
async fn search(
    client: &ExecutionClient,
    filter: LogFilter,
    finalized: Option<u64>,
) -> Result<(Vec<ContractLog>, u64), BeaconError> {
    let is_of_wallet = !filter.first_values.is_empty();
    let mut oldest = filter.to.saturating_add(1);
    let mut span = MAX_BLOCKS;
    let mut found = Vec::new();
    while filter.from < oldest && found.len() < MAX_EVENTS {
        let from = filter.from.max(oldest.saturating_sub(span));
        let to = oldest - 1;
        match client.logs(&LogFilter { from, to, ..filter.clone() }).await {
            Ok(logs) => {
                let has_creation = logs.iter().any(|log| log.topics.first() == Some(&CREATION));
                found.extend(logs);
                oldest = from;
                if has_creation {
                    break;
                }
            }
            Err(error) if fewer_may_pass(&error.problem, oldest - from) => span = (oldest - from) / 2,
            Err(error) if error.problem.lacks_logs() && Some(to) <= finalized => break,
            Err(error) if error.problem.has_too_many_logs() && is_of_wallet => break,
            Err(error) => return Err(error),
        }
    }
    found.truncate(MAX_EVENTS);
    Ok((found, oldest))
}

fn fewer_may_pass(problem: &Problem, blocks: u64) -> bool {
    match problem {
        Problem::Call { .. } | Problem::TooLong { .. } => blocks > 1,
        // The first range is so wide that a client may also break off its answer.
        Problem::Connection(_) | Problem::Malformed(_) => blocks > BLOCKS,
        _ => problem.may_be_range_limit() && blocks > BLOCKS,
    }
}
