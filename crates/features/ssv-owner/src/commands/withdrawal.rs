//! Finds out which address a validator withdraws to, even while its first deposit is still queued.

use hearth_api::lido::Lido;
use hearth_beacon::{PendingDeposit, ValidatorStake};
use hearth_obol::cluster::Deposit;
use hearth_types::{ExecutionAddress, ForkVersion, ValidatorPubkey};

/// The last 20 bytes of the withdrawal credentials that a validator has, or will get from its
/// first queued deposit with a valid signature.
pub(super) fn withdrawal_address(
    key: &ValidatorPubkey,
    stakes: &[ValidatorStake],
    pending: &[PendingDeposit],
    genesis: ForkVersion,
) -> Option<ExecutionAddress> {
    let credentials = if let Some(stake) = stakes.iter().find(|stake| stake.pubkey == *key) {
        stake.withdrawal_credentials
    } else {
        let first_valid = pending
            .iter()
            .find(|deposit| deposit.pubkey == *key && has_valid_signature(deposit, genesis))?;
        first_valid.withdrawal_credentials
    };

    let address = credentials.as_bytes().last_chunk()?;
    Some(ExecutionAddress::new(*address))
}

fn has_valid_signature(pending: &PendingDeposit, genesis: ForkVersion) -> bool {
    let deposit = Deposit {
        public_key: pending.pubkey.as_bytes().to_vec(),
        withdrawal_credentials: pending.withdrawal_credentials.as_bytes().to_vec(),
        amount: pending.amount,
        signature: pending.signature.as_bytes().to_vec(),
    };
    deposit.is_signed(genesis)
}

/// Whether withdrawal credentials name Lido's vault.
pub(super) fn has_vault(credentials: &[u8]) -> bool {
    credentials.last_chunk().copied().map(ExecutionAddress::new).and_then(Lido::by_vault).is_some()
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    /// A queued deposit of 1 ETH, always for the same validator.
    pub(crate) fn queued_deposit(to: ExecutionAddress, signed_for: ForkVersion) -> PendingDeposit {
        let key = hearth_crypto::SecretKey::from_bytes(&[9; 32]).unwrap();
        let pubkey = ValidatorPubkey::new(key.public_key().to_bytes());
        let credentials = hearth_obol::cluster::withdrawal_credentials(&to, false);
        let amount = hearth_types::Gwei::new(1_000_000_000);
        let message =
            hearth_types::DepositMessage { pubkey, withdrawal_credentials: credentials, amount };
        PendingDeposit {
            pubkey,
            withdrawal_credentials: hearth_types::Root::new(credentials),
            amount,
            signature: key.sign(&message.signing_root(signed_for)).to_bytes(),
            slot: hearth_types::Slot::new(1),
            place: 1,
        }
    }

    #[test]
    fn first_deposit_with_a_valid_signature_sets_the_address_while_it_waits() {
        let genesis = ForkVersion::new([1; 4]);
        let deposit = |to, signed_for| queued_deposit(ExecutionAddress::new([to; 20]), signed_for);
        let queue =
            [deposit(1, ForkVersion::new([2; 4])), deposit(2, genesis), deposit(3, genesis)];
        let pubkey = queue[0].pubkey;
        assert_eq!(
            withdrawal_address(&pubkey, &[], &queue, genesis),
            Some(ExecutionAddress::new([2; 20]))
        );
        assert_eq!(withdrawal_address(&pubkey, &[], &queue[..1], genesis), None);
    }
}
