//! Estimates when a cluster's first validator will start performing duties. Does no IO.
//!
//! The chain activates a validator once it has enough stake. Until then its deposits wait in a
//! queue with those of all other validators.

use hearth_beacon::{PendingDeposit, QueuePace, ValidatorStake};
use hearth_types::{ACTIVATION_BALANCE_GWEI, Epoch, Gwei, Slot};

/// The longest time until a new deposit's block is finalized, in epochs.
const MAX_FINALITY_EPOCHS: u64 = 3;

/// The state of the chain's deposit queue.
#[derive(Clone, Debug)]
pub struct QueueState {
    /// Amounts of all pending deposits, in the order in which the chain processes them.
    pub amounts: Vec<Gwei>,
    /// How fast the chain processes deposits and activates validators.
    pub pace: QueuePace,
    /// Current epoch.
    pub now: Epoch,
}

/// What has been deposited for one validator.
pub(crate) struct Deposited<'a> {
    /// The validator's stake, if the chain knows the validator.
    pub(crate) known: Option<&'a ValidatorStake>,
    /// The validator's pending deposits, in queue order.
    pub(crate) pending: Vec<&'a PendingDeposit>,
}

/// When the cluster's first validator is expected to start.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct ExpectedStart {
    /// The position of its deposit in the queue, counted from 1. `None` once the chain has
    /// processed the deposit.
    pub place: Option<u32>,
    /// The estimated first epoch with duties. `None` if more stake is needed first, or if the state
    /// of the queue is unknown.
    pub epoch: Option<Epoch>,
}

impl QueueState {
    /// Estimates the first epoch with duties for a validator whose stake `deposit` completes.
    fn first_duty_after(&self, deposit: &PendingDeposit, finalized: Option<Slot>) -> Epoch {
        let place = usize::try_from(deposit.place).unwrap_or(usize::MAX);
        let queued = self.pace.epochs_for(self.amounts.iter().copied().take(place));

        // The chain doesn't process a deposit until its block is finalized, however short the
        // queue.
        let is_final = finalized.is_some_and(|finalized| deposit.slot <= finalized);
        let processed = self.now.saturating_add(if is_final {
            queued
        } else {
            queued.max(MAX_FINALITY_EPOCHS)
        });

        // The chain notices the full stake at the end of the `processed` epoch, so the validator is
        // eligible for activation from the next one.
        self.pace.first_duty(processed.next(), processed)
    }

    /// Estimates the first epoch with duties for a validator that already has enough stake.
    fn first_duty_of(&self, validator: &ValidatorStake) -> Epoch {
        self.pace.first_duty(validator.eligible_from.unwrap_or(self.now.next()), self.now)
    }
}

impl<'a> Deposited<'a> {
    /// Finds the pending deposit that brings the validator's stake up to the activation balance.
    fn completing(&self) -> Option<&'a PendingDeposit> {
        let mut stake = self.known.map_or(0, |known| known.balance.get());
        self.pending.iter().copied().find(|deposit| {
            stake = stake.saturating_add(deposit.amount.get());
            stake >= ACTIVATION_BALANCE_GWEI
        })
    }
}

/// Estimates the start of whichever of `validators` will be activated first. Returns `None` if
/// there's no deposit to wait for, or if one of them has already been activated.
pub(crate) fn expected_start(
    validators: &[Deposited<'_>],
    queue: Option<&QueueState>,
    finalized: Option<Slot>,
) -> Option<ExpectedStart> {
    let known: Vec<&ValidatorStake> =
        validators.iter().filter_map(|validator| validator.known).collect();
    if known.iter().any(|validator| !validator.waiting) {
        return None;
    }

    // A validator that has its full stake only waits for activation.
    let funded: Vec<_> =
        known.into_iter().filter(|known| known.balance.get() >= ACTIVATION_BALANCE_GWEI).collect();
    if !funded.is_empty() {
        let start = |known: &ValidatorStake| {
            known.active_from.or_else(|| queue.map(|queue| queue.first_duty_of(known)))
        };
        let epoch = funded.into_iter().filter_map(start).min();
        return Some(ExpectedStart { place: None, epoch });
    }

    // Otherwise the earliest pending deposit that completes a stake decides.
    let completing = validators.iter().filter_map(Deposited::completing);
    if let Some(first) = completing.min_by_key(|deposit| deposit.place) {
        let epoch = queue.map(|queue| queue.first_duty_after(first, finalized));
        return Some(ExpectedStart { place: Some(first.place), epoch });
    }

    // No validator has enough stake yet, so there is only a place in the queue to report.
    let place =
        validators.iter().flat_map(|validator| &validator.pending).map(|one| one.place).min()?;
    Some(ExpectedStart { place: Some(place), epoch: None })
}

#[cfg(test)]
mod tests {
    use hearth_beacon::Config;
    use hearth_types::{GWEI_PER_ETH, Root, SignatureBytes, ValidatorPubkey};

    use super::*;

    const NOW: Epoch = Epoch::new(1_000);

    fn known(balance_eth: u64, eligible: Option<u64>, active: Option<u64>) -> ValidatorStake {
        ValidatorStake {
            pubkey: ValidatorPubkey::new([1; 48]),
            withdrawal_credentials: Root::new([1; 32]),
            balance: Gwei::new(balance_eth * GWEI_PER_ETH),
            waiting: active.is_none_or(|epoch| epoch > NOW.get()),
            leaving: false,
            eligible_from: eligible.map(Epoch::new),
            active_from: active.map(Epoch::new),
        }
    }

    /// Deposit in slot 100.
    fn pending(place: u32, eth: u64) -> PendingDeposit {
        PendingDeposit {
            pubkey: ValidatorPubkey::new([1; 48]),
            withdrawal_credentials: Root::new([1; 32]),
            amount: Gwei::new(eth * GWEI_PER_ETH),
            signature: SignatureBytes::new([0; 96]),
            slot: Slot::new(100),
            place,
        }
    }

    fn start(place: Option<u32>, epoch: Option<u64>) -> Option<ExpectedStart> {
        Some(ExpectedStart { place, epoch: epoch.map(Epoch::new) })
    }

    #[test]
    fn first_validator_with_enough_stake_decides() {
        // Mainnet: 8 deposits of 32 ETH in an epoch.
        let queue = QueueState {
            amounts: vec![Gwei::new(32 * GWEI_PER_ETH); 9_600],
            pace: QueuePace::from_config(&Config::new(), 1_000_000).unwrap(),
            now: NOW,
        };
        let small = pending(80, 1);
        let whole = pending(1_204, 32);
        let late = pending(9_600, 32);
        let none: [ValidatorStake; 0] = [];
        let one = [known(1, None, None)];
        let eligible = [known(33, Some(999), None), known(33, Some(1_001), None)];
        let fresh = [known(32, None, None)];
        let decided = [known(32, Some(990), Some(1_003))];
        let active = [known(32, Some(5), Some(9))];
        let old = [known(32, Some(900), None)];
        for (name, validators, waiting, expected) in [
            ("nothing", &none[..], vec![], None),
            ("a small first deposit", &none, vec![&small], start(Some(80), None)),
            ("the whole stake", &none, vec![&whole], start(Some(1_204), Some(1_158))),
            ("a small one before it", &none, vec![&small, &whole], start(Some(1_204), Some(1_158))),
            ("a long queue", &none, vec![&late], start(Some(9_600), Some(2_207))),
            ("only the small one is processed", &one, vec![], None),
            ("the rest waits", &one, vec![&late], start(Some(9_600), Some(2_207))),
            ("just processed", &fresh, vec![], start(None, Some(1_007))),
            ("waits for finality", &eligible, vec![], start(None, Some(1_005))),
            ("long eligible", &old, vec![], start(None, Some(1_005))),
            ("decided by the chain", &decided, vec![], start(None, Some(1_003))),
            ("active", &active, vec![&whole], None),
        ] {
            let mut each: Vec<Deposited<'_>> = validators
                .iter()
                .map(|known| Deposited { known: Some(known), pending: Vec::new() })
                .collect();
            match each.first_mut() {
                Some(first) => first.pending = waiting,
                None => each.push(Deposited { known: None, pending: waiting }),
            }
            let found = expected_start(&each, Some(&queue), Some(Slot::new(100)));
            assert_eq!(found, expected, "{name}");
            let blind = expected_start(&each, None, Some(Slot::new(100)));
            assert_eq!(
                blind.map(|start| start.place),
                expected.map(|start| start.place),
                "{name}, no limits"
            );
        }
    }

    #[test]
    fn new_deposit_waits_until_it_is_final() {
        let deposit = pending(1, 32);
        let queue = QueueState {
            amounts: vec![deposit.amount],
            pace: QueuePace::from_config(&Config::new(), 1_000_000).unwrap(),
            now: NOW,
        };
        for (finalized, first) in [(Some(100), 1_008), (Some(99), 1_010), (None, 1_010)] {
            let epoch = queue.first_duty_after(&deposit, finalized.map(Slot::new));
            assert_eq!(epoch, Epoch::new(first), "{finalized:?}");
        }
    }
}
