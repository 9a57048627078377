//! Searches for the events of a Safe, from the newest block backward.
//!
//! In that direction the search ends at the Safe's creation, whose block no node knows after a restore.

use std::ops::RangeInclusive;

use hearth_beacon::{BeaconError, ExecutionClient, LogFilter, Problem};
use hearth_shared_stake::event_topics;
use hearth_types::{ContractLog, ExecutionAddress};

use crate::abi;
use crate::contracts::BLOCKS;

/// Blocks in the first request. Each refusal halves the number.
const MAX_BLOCKS: u64 = 128 * BLOCKS;
/// Error code for pruned history. Source: execution-apis, after EIP-4444.
const PRUNED: i64 = 4_444;

/// All events in these blocks, except those that the client has pruned. It prunes none after the block `finalized`.
pub(super) async fn search(
    client: &ExecutionClient,
    safe: ExecutionAddress,
    blocks: RangeInclusive<u64>,
    finalized: Option<u64>,
) -> Result<Vec<ContractLog>, BeaconError> {
    let creation = abi::event_topic::<abi::SafeSetup>();
    let topics = [event_topics().as_slice(), &[creation]].concat();
    let (first, mut to) = blocks.into_inner();
    let mut span = MAX_BLOCKS;
    let mut found = Vec::new();
    while first <= to {
        let from = first.max(to.saturating_sub(span - 1));
        let filter = LogFilter { contract: safe, topics: topics.clone(), first_values: Vec::new(), from, to };
        match client.logs(&filter).await {
            Ok(logs) => {
                let has_creation = logs.iter().any(|log| log.topics.first() == Some(&creation));
                found.extend(logs);
                if has_creation || from == first {
                    break;
                }
                to = from - 1;
            }
            Err(error) if fewer_may_pass(&error.problem, to - from + 1) => span = (to - from).div_ceil(2),
            Err(error) if is_pruned(&error.problem) && Some(to) <= finalized => break,
            Err(error) => return Err(error),
        }
    }
    Ok(found)
}

fn fewer_may_pass(problem: &Problem, blocks: u64) -> bool {
    match problem {
        Problem::Call { .. } | Problem::TooLong { .. } => blocks > 1,
        // Some clients answer a wide range with an HTTP error, or too late.
        _ => blocks > BLOCKS,
    }
}

/// Some clients say it only in the message.
fn is_pruned(problem: &Problem) -> bool {
    let Problem::Call { code, message } = problem else { return false };
    let message = message.to_ascii_lowercase();
    *code == PRUNED || ["prun", "receipt", "history"].iter().any(|word| message.contains(word))
}
