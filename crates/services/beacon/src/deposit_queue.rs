//! Estimates how long a deposit waits in the deposit queue, and when its validator gets its first
//! duty.
//!
//! Once per epoch, the chain credits deposits from the front of the queue to their validators. It
//! stops at a total amount (the churn limit) or at a number of deposits. A validator with enough
//! stake then waits for a finalized checkpoint before it's activated. The estimates assume that
//! every epoch is finalized on time.
//!
//! Source: consensus-specs, electra/beacon-chain.md, `get_activation_exit_churn_limit`,
//! `process_pending_deposits`, `process_registry_updates`. Gloas only raises the churn limit on
//! small chains.

use std::num::NonZeroU64;
use std::sync::Arc;

use hearth_duties::BeaconFailure;
use hearth_types::{ACTIVATION_BALANCE_GWEI, Epoch, GWEI_PER_ETH, Gwei, Slot};

use crate::error::{BeaconError, SpecProblem};
use crate::network::optional_value;
use crate::node::{BeaconNode, CONFIG};
use crate::nodes::BeaconNodes;
use crate::wire::Config;

/// Speed of the deposit queue and of the activation after it.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct QueuePace {
    /// The churn limit: the total amount that can be credited in one epoch.
    gwei_per_epoch: NonZeroU64,
    deposits_per_epoch: NonZeroU64,
    /// `MAX_SEED_LOOKAHEAD`. An activation decided in epoch `n` takes effect in epoch
    /// `n + 1 + lookahead`.
    lookahead: u64,
}

impl QueuePace {
    /// Reads the limits from `config/spec`, and uses mainnet's value for any that is missing.
    /// `active` is the number of active validators.
    ///
    /// The churn limit grows with the total active stake, up to a maximum that mainnet has reached.
    /// Summing all balances would mean downloading megabytes, so this assumes the minimum stake for
    /// each validator. On a smaller chain, the queue can therefore be faster than estimated.
    pub fn from_config(config: &Config, active: u64) -> Result<Self, SpecProblem> {
        let limit = |key: &'static str, mainnet: u64| -> Result<u64, SpecProblem> {
            Ok(optional_value(config, key)?.unwrap_or(mainnet))
        };
        let above_zero = |key: &'static str, mainnet| {
            NonZeroU64::new(limit(key, mainnet)?).ok_or(SpecProblem::OutOfRange(key))
        };

        let stake =
            active.saturating_mul(limit("MIN_ACTIVATION_BALANCE", ACTIVATION_BALANCE_GWEI)?);
        let min_churn = limit("MIN_PER_EPOCH_CHURN_LIMIT_ELECTRA", 128 * GWEI_PER_ETH)?;
        let churn = min_churn.max(stake / above_zero("CHURN_LIMIT_QUOTIENT", 1 << 16)?);
        let churn = churn - churn % above_zero("EFFECTIVE_BALANCE_INCREMENT", GWEI_PER_ETH)?;
        let churn =
            churn.min(limit("MAX_PER_EPOCH_ACTIVATION_EXIT_CHURN_LIMIT", 256 * GWEI_PER_ETH)?);

        Ok(Self {
            gwei_per_epoch: NonZeroU64::new(churn)
                .ok_or(SpecProblem::OutOfRange("the churn limit"))?,
            deposits_per_epoch: above_zero("MAX_PENDING_DEPOSITS_PER_EPOCH", 16)?,
            lookahead: limit("MAX_SEED_LOOKAHEAD", 4)?,
        })
    }

    /// Returns how many epochs the chain needs to process `deposits`, which are the front of the
    /// queue, in order.
    pub fn epochs_for(&self, deposits: impl IntoIterator<Item = Gwei>) -> u64 {
        let per_epoch = self.gwei_per_epoch.get();
        let max_deposits = self.deposits_per_epoch.get();

        let mut epochs = 1_u64;
        let mut churn_left = per_epoch;
        let mut processed = 0_u64;
        for amount in deposits {
            if processed == max_deposits {
                // The epoch has reached its limit on the number of deposits. Its unused churn isn't
                // carried over.
                epochs = epochs.saturating_add(1);
                churn_left = per_epoch;
                processed = 0;
            }

            // A deposit that exceeds the remaining churn waits, while the unused churn accumulates
            // over the following epochs.
            let extra_epochs = amount.get().saturating_sub(churn_left).div_ceil(per_epoch);
            if extra_epochs > 0 {
                epochs = epochs.saturating_add(extra_epochs);
                churn_left = churn_left.saturating_add(extra_epochs.saturating_mul(per_epoch));
                processed = 0;
            }

            churn_left = churn_left.saturating_sub(amount.get());
            processed += 1;
        }
        epochs
    }

    /// Returns the first epoch with duties for a validator whose activation eligibility epoch is
    /// `eligible`. `now` is the current epoch, in which the chain hasn't scheduled the activation
    /// yet.
    pub fn first_duty(&self, eligible: Epoch, now: Epoch) -> Epoch {
        // The activation is scheduled once `eligible` is finalized, which happens at the end of the
        // following epoch.
        let decided = eligible.next().max(now);
        decided.next().saturating_add(self.lookahead)
    }
}

impl BeaconNode {
    async fn queue_pace(&self, active: u64) -> Result<QueuePace, BeaconError> {
        let config = self.config().await?;
        QueuePace::from_config(&config, active)
            .map_err(|problem| self.http().error(CONFIG, problem))
    }
}

impl BeaconNodes {
    /// Returns the speed of the deposit queue. The committees of `slot` show how many validators
    /// are active.
    pub async fn queue_pace(&self, slot: Slot) -> Result<QueuePace, BeaconFailure> {
        let committees = self.committees(slot).await?;
        let members: usize = committees.iter().map(|committee| committee.validators.len()).sum();
        let in_slot = u64::try_from(members).unwrap_or(u64::MAX);
        let active = in_slot.saturating_mul(self.spec.slots_per_epoch());
        self.query(None, |node: Arc<BeaconNode>| async move { node.queue_pace(active).await }).await
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn config(limits: &[(&str, u64)]) -> Config {
        limits.iter().map(|(key, limit)| ((*key).to_owned(), json!(limit.to_string()))).collect()
    }

    fn pace(active: u64) -> QueuePace {
        QueuePace::from_config(&config(&[]), active).unwrap()
    }

    #[test]
    fn total_amount_of_an_epoch_grows_with_the_chain_up_to_its_maximum() {
        for (name, active, eth) in [
            ("a new chain", 0, 128),
            ("at the minimum", 262_144, 128),
            ("above the minimum", 300_000, 146),
            ("at the maximum", 524_288, 256),
            ("mainnet", 1_000_000, 256),
            ("any number", u64::MAX, 256),
        ] {
            assert_eq!(pace(active).gwei_per_epoch.get(), eth * GWEI_PER_ETH, "{name}");
        }
        let gnosis = [
            ("CHURN_LIMIT_QUOTIENT", 4_096),
            ("MAX_PER_EPOCH_ACTIVATION_EXIT_CHURN_LIMIT", 64 * GWEI_PER_ETH),
        ];
        let pace = QueuePace::from_config(&config(&gnosis), 100_000).unwrap();
        assert_eq!(
            pace.gwei_per_epoch.get(),
            64 * GWEI_PER_ETH,
            "the maximum counts, even below the minimum"
        );
    }

    #[test]
    fn impossible_limits_give_no_estimate() {
        for key in [
            "CHURN_LIMIT_QUOTIENT",
            "EFFECTIVE_BALANCE_INCREMENT",
            "MAX_PENDING_DEPOSITS_PER_EPOCH",
            "MAX_PER_EPOCH_ACTIVATION_EXIT_CHURN_LIMIT",
        ] {
            assert!(
                matches!(
                    QueuePace::from_config(&config(&[(key, 0)]), 9),
                    Err(SpecProblem::OutOfRange(_))
                ),
                "{key}"
            );
        }
        let odd = Config::from([("MAX_SEED_LOOKAHEAD".to_owned(), json!("soon"))]);
        assert!(matches!(QueuePace::from_config(&odd, 9), Err(SpecProblem::Unreadable(_))));
    }

    #[test]
    fn deposits_wait_until_they_fit_into_an_epoch() {
        // 256 ETH or 16 deposits in an epoch.
        let pace = pace(1_000_000);
        for (name, eth, epochs) in [
            ("one", vec![32], 1),
            ("as many as fit", vec![32; 8], 1),
            ("one more", vec![32; 9], 2),
            ("small ones are limited by their number", vec![1; 16], 1),
            ("one more small one", vec![1; 17], 2),
            ("a large one", vec![2_048], 8),
            ("behind a large one", vec![2_048, 32], 9),
            ("a large one behind a small one", vec![32, 2_048], 9),
            ("the rest of an epoch is kept for the next", vec![200, 100, 212], 2),
            ("but not if the number was the limit", [vec![1; 16], vec![300]].concat(), 3),
            ("on a busy day", vec![32; 9_600], 1_200),
        ] {
            assert_eq!(
                pace.epochs_for(eth.into_iter().map(|eth| Gwei::new(eth * GWEI_PER_ETH))),
                epochs,
                "{name}"
            );
        }
        let endless = pace.epochs_for(std::iter::repeat_n(Gwei::new(u64::MAX), 1_000));
        assert!(endless > 1_000_000_000, "{endless} epochs for an impossible queue");
    }

    #[test]
    fn first_duty_follows_a_final_checkpoint() {
        for (name, eligible, now, first) in [
            ("from the next epoch on", 101, 100, 107),
            ("this epoch", 100, 100, 106),
            ("waits for finality", 50, 100, 105),
            ("the end of time", u64::MAX, 100, u64::MAX),
        ] {
            assert_eq!(
                pace(1).first_duty(Epoch::new(eligible), Epoch::new(now)),
                Epoch::new(first),
                "{name}"
            );
        }
    }
}
