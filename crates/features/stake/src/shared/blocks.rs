//! Fills in two things that the event logs of a shared stake's Safe don't show, by reading their
//! blocks. One is whether an incoming payment came from a block builder. The other is what an
//! *unexplained execution* did: a Safe transaction that matches no known proposal, for example
//! because another tool sent it.
//!
//! The rules work without either, so a failure here never fails the read of the Safe.

use std::collections::BTreeMap;
use std::time::Duration;

use hearth_beacon::ExecutionClient;
use hearth_shared_stake::{DUST, Event, Reading, SharedStake};
use hearth_types::Root;
use tokio::time::{Instant, timeout};

/// How long each of the two lookups may delay a reading.
const TIME_LIMIT: Duration = Duration::from_secs(6);
/// The pause before a block is requested again after an error. It may have been pruned.
const RETRY_PAUSE: Duration = Duration::from_secs(300);
/// The most transactions per block whose call data is kept. Anyone can fill a block with
/// transactions that mention the Safe, so their number and size are limited.
const MAX_INPUTS: usize = 32;
const MAX_INPUT_BYTES: usize = 16 << 10;
/// The most payments whose blocks are checked in one reading.
const MAX_PAYMENTS: usize = 32;

/// Caches the lookup for each unexplained execution, by its Safe transaction hash and block number.
#[derive(Default)]
pub(crate) struct BlockLookups(BTreeMap<(Root, u64), Lookup>);

enum Lookup {
    /// The call data of the block's transactions that mention the Safe.
    Found(Vec<Vec<u8>>),
    Failed {
        retry_at: Instant,
    },
}

impl BlockLookups {
    /// Removes builders' payments from the reading, and adds the call data of unexplained
    /// executions.
    pub(super) async fn complete(
        &mut self,
        reading: &mut Reading,
        state: &SharedStake,
        client: &ExecutionClient,
    ) {
        let _elapsed = timeout(TIME_LIMIT, remove_builder_payments(reading, state, client)).await;

        let unexplained = state.unexplained_executions(reading);
        self.0.retain(|execution, lookup| match lookup {
            Lookup::Found(_) => unexplained.contains(execution),
            Lookup::Failed { retry_at } => Instant::now() < *retry_at,
        });
        let _elapsed = timeout(TIME_LIMIT, self.fetch(unexplained, state, client)).await;

        for ((hash, _), lookup) in &self.0 {
            if let Lookup::Found(inputs) = lookup {
                reading.inputs.insert(*hash, inputs.clone());
            }
        }
    }

    /// Looks up the executions that aren't cached yet. Cancel-safe: the next call continues with
    /// the rest.
    async fn fetch(
        &mut self,
        mut executions: Vec<(Root, u64)>,
        state: &SharedStake,
        client: &ExecutionClient,
    ) {
        executions.retain(|execution| !self.0.contains_key(execution));
        for (hash, block) in executions {
            let lookup = match client.inputs_for(&state.plan().safe(), block).await {
                Ok(mut inputs) => {
                    inputs.retain(|input| (1..=MAX_INPUT_BYTES).contains(&input.len()));
                    inputs.truncate(MAX_INPUTS);
                    Lookup::Found(inputs)
                }
                Err(error) => {
                    tracing::debug!(%error, block, "cannot read a transaction of the Safe");
                    Lookup::Failed { retry_at: Instant::now() + RETRY_PAUSE }
                }
            };
            self.0.insert((hash, block), lookup);
        }
    }
}

/// Removes the logs of payments from block builders. A builder collects a block's fees, and sends
/// the proposer's share in an ordinary transfer. Without its log, that transfer counts as money
/// that belongs to all members, like any other block fee.
async fn remove_builder_payments(
    reading: &mut Reading,
    state: &SharedStake,
    client: &ExecutionClient,
) {
    // Only payments from outside the members can be a builder's. Check the largest first.
    let mut payments = Vec::new();
    for log in &reading.logs {
        if let Some(Event::Received { from, wei, .. }) = Event::decode(log)
            && wei >= DUST
            && state.roster().position_including_former(from).is_none()
        {
            payments.push((wei, from, log.clone()));
        }
    }
    payments.sort_by_key(|(wei, ..)| std::cmp::Reverse(*wei));

    for (_, sender, payment) in payments.into_iter().take(MAX_PAYMENTS) {
        let builder = client.fee_recipient(payment.block.number).await;
        if builder.is_ok_and(|builder| builder == Some(sender)) {
            reading.logs.retain(|log| *log != payment);
        }
    }
}
