//! The endpoint for attestation rewards.

use std::collections::{BTreeMap, BTreeSet};

use axum::extract::{Json, Path, State};
use axum::http::StatusCode;
use axum::response::Response;
use hearth_types::{ACTIVATION_BALANCE_GWEI, Epoch, Gwei, ValidatorIndex};
use serde_json::json;

use super::{SharedChain, data, refuse};
use crate::chain::Rates;

/// The effective balance that's assumed for a validator without a record.
const STAKE: Gwei = Gwei::new(ACTIVATION_BALANCE_GWEI);

/// Responds with the attestation rewards for an epoch. They're only known once the following epoch
/// has ended.
pub(super) async fn attestation_rewards(
    State(chain): State<SharedChain>,
    Path(epoch): Path<Epoch>,
    Json(asked): Json<Vec<ValidatorIndex>>,
) -> Response {
    let stakes: BTreeMap<ValidatorIndex, Gwei> = chain.balances.with_state(|state| {
        state.validators.iter().map(|(index, it)| (*index, it.effective_balance)).collect()
    });
    let chain = chain.lock();
    if chain.spec().epoch_of(chain.head()) < epoch.next().next() {
        return refuse(StatusCode::NOT_FOUND, "the rewards of this epoch are not known yet");
    }

    let rates = Rates::for_chain(&chain);
    let row = |name: &str, id: u64, stake, has_attested| {
        let reward = rates.attestation(stake, has_attested);
        let [source, target, head] =
            [reward.source, reward.target, reward.head].map(|gwei| gwei.to_string());
        json!({ name: id.to_string(), "source": source, "target": target, "head": head, "inactivity": "0" })
    };
    let of_each =
        asked.into_iter().filter(|index| chain.duty(*index, epoch).is_some()).map(|index| {
            let stake = stakes.get(&index).copied().unwrap_or(STAKE);
            row("validator_index", index.get(), stake, chain.has_attested(index, epoch))
        });

    // The ideal rewards have one row for each distinct effective balance.
    let distinct = BTreeSet::from_iter(stakes.values().copied().chain([STAKE]));
    let ideal =
        distinct.into_iter().map(|stake| row("effective_balance", stake.get(), stake, true));
    data(
        json!({ "ideal_rewards": Vec::from_iter(ideal), "total_rewards": Vec::from_iter(of_each) }),
    )
}
