//! The chain of a practice run. Its validators come from deposits by the practice wallets or their
//! Safe.
//!
//! It uses mainnet's amounts, but its waits only take seconds. A node reads both from the spec, as
//! on any chain.

mod abi;
mod accounts;
mod safe;
mod state;
mod switches;
#[cfg(test)]
mod tests;
mod wallet;

use axum::Router;
use axum::extract::{Path, State};
use axum::http::StatusCode;
use axum::response::Response;
use axum::routing::get;
use hearth_types::{ChainSpec, GWEI_PER_ETH, Slot, ValidatorIndex};
pub use safe::SafeTransaction;
use serde_json::json;
pub use wallet::{PaymentError, WALLET, sign};
pub(super) use wallet::{Wallet, call_in};

use super::{SharedChain, data, refuse};
use crate::chain::Chain;
use crate::requests::Constants;

/// Length of a slot. It has room for a second round of consensus.
pub const SLOT_MS: u64 = 3_000;
/// Slots in an epoch.
pub const SLOTS_PER_EPOCH: u64 = 1;

/// With a shorter lookahead, a node could fetch an epoch's duties before an exit removes them.
const SEED_LOOKAHEAD: u64 = 2;
/// Epochs that it takes for a fully staked validator to become eligible for activation, and for
/// that to be finalized.
/// Source: consensus-specs, electra/beacon-chain.md, `process_registry_updates`.
const ELIGIBLE_AFTER: u64 = 2;
/// Epochs in a sync committee period. A cluster keeps running for up to two periods after its last
/// exit.
const SYNC_COMMITTEE_EPOCHS: u64 = 4;
/// The size of the committee that represents the rest of the network in each slot.
const OTHER_VALIDATORS: u64 = 64;
/// How many members of that committee attest late.
const LATE_OTHERS: u64 = 1;

impl SharedChain {
    /// Creates a practice chain. `spec` should use [`SLOT_MS`] and [`SLOTS_PER_EPOCH`].
    pub fn practice(mut spec: ChainSpec) -> Self {
        spec.preset.sync_committee_epochs = SYNC_COMMITTEE_EPOCHS;
        let delay = 1 + SEED_LOOKAHEAD;
        let chain = Chain::new(spec, Vec::new())
            .with_network(OTHER_VALIDATORS, LATE_OTHERS)
            .with_exit_delay(delay)
            .with_mainnet_amounts();

        let shared = Self { wallet: Some(Wallet::default()), ..Self::new(chain) };
        shared.deposits.activate_after(ELIGIBLE_AFTER + delay);
        shared.balances.set_constants(Constants {
            shard_committee_period: 4,
            max_seed_lookahead: SEED_LOOKAHEAD,
            // As on mainnet, a request is finalized while it's still waiting in its queue.
            withdrawability_delay: 6,
            // The largest validator passes each queue in one epoch.
            min_churn: 4_096 * GWEI_PER_ETH,
            max_exit_churn: 2_048 * GWEI_PER_ETH,
            ..Constants::default()
        });
        shared
    }

    const fn is_practice(&self) -> bool {
        self.wallet.is_some()
    }

    /// Whether a validator hasn't been active long enough for a voluntary exit. Only a practice
    /// chain enforces this. Other chains accept exits from genesis on.
    pub(super) fn is_too_young(&self, index: ValidatorIndex) -> bool {
        let period = self.balances.with_state(|state| state.constants.shard_committee_period);
        let first = self
            .validator(index)
            .map(|validator| validator.activation_epoch.saturating_add(period));
        let chain = self.lock();
        self.is_practice() && first.is_none_or(|first| chain.spec().epoch_of(chain.head()) < first)
    }
}

/// Endpoints for the deposit and withdrawal queues of past states. Other simulated chains leave
/// them out, to show that a node works without them.
pub(super) fn router(chain: &SharedChain) -> Router<SharedChain> {
    if !chain.is_practice() {
        return Router::new();
    }
    Router::new()
        .route("/eth/v1/beacon/states/{slot}/pending_deposits", get(deposits_at))
        .route("/eth/v1/beacon/states/{slot}/pending_partial_withdrawals", get(withdrawals_at))
}

async fn deposits_at(State(chain): State<SharedChain>, Path(slot): Path<Slot>) -> Response {
    data(chain.deposits.queue_at(slot, chain.lock().spec()))
}

async fn withdrawals_at(State(chain): State<SharedChain>, Path(slot): Path<Slot>) -> Response {
    match chain.balances.withdrawal_queue(slot) {
        Some(queue) => data(json!(queue)),
        None => refuse(StatusCode::NOT_FOUND, "the simulated beacon node has no such state"),
    }
}
