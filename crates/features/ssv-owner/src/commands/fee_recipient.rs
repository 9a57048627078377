//! Keeps an existing validator's fees from going to an address that its owner never chose.
//!
//! SSV Network has one fee recipient for all validators of an account, by default the account
//! itself. A validator of a staking pool is penalized for paying that address.

use hearth_api::ssv::SsvFeeRecipient;
use hearth_text::text;
use hearth_types::explanation::{Explain, Explanation};
use hearth_types::typed::checksum_address;
use hearth_types::{ExecutionAddress, OwnerAddress};

/// Where the fees of an account's validators go.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct AccountFees {
    pub owner: OwnerAddress,
    pub recipient: ExecutionAddress,
    /// How many validators the account has registered already.
    pub validators: usize,
}

/// The account's fee recipient isn't one that the owner has confirmed for its next validators.
#[derive(Clone, Copy, Debug, Eq, PartialEq, thiserror::Error)]
#[error("{}", self.explain())]
pub struct FeeRecipientRefusal {
    pub account: AccountFees,
    /// `None` if the owner hasn't named an address.
    pub confirmed: Option<ExecutionAddress>,
}

impl AccountFees {
    /// Checks that the account pays the `confirmed` address. Only validators without a deposit need
    /// no confirmation.
    pub(super) fn check_registration(
        self,
        confirmed: Option<ExecutionAddress>,
        has_deposit: bool,
    ) -> Result<(), FeeRecipientRefusal> {
        match confirmed {
            Some(address) if address == self.recipient => Ok(()),
            None if !has_deposit => Ok(()),
            _ => Err(FeeRecipientRefusal { account: self, confirmed }),
        }
    }

    /// Checks that the account can pay the `confirmed` address without diverting the fees of its
    /// other validators. Key shares are bound to their account, so this comes before a split.
    pub fn check_split(self, confirmed: ExecutionAddress) -> Result<(), FeeRecipientRefusal> {
        if self.validators == 0 {
            return Ok(());
        }
        self.check_registration(Some(confirmed), true)
    }
}

impl Explain for FeeRecipientRefusal {
    fn explain(&self) -> Explanation {
        let AccountFees { owner, recipient, validators } = self.account;
        let current = checksum_address(&recipient);
        let Some(confirmed) = self.confirmed else {
            return Explanation::new(
                text!("ssv.recipient.unconfirmed.cause", current),
                text!("ssv.recipient.unconfirmed.remedy"),
            );
        };

        let address = checksum_address(&confirmed);
        let remedy = if validators == 0 {
            text!("ssv.recipient.differs.remedy")
        } else {
            text!("ssv.recipient.shared", n = validators)
        };
        Explanation::new(text!("ssv.recipient.differs.cause", owner, current, address), remedy)
    }
}

impl From<FeeRecipientRefusal> for SsvFeeRecipient {
    fn from(FeeRecipientRefusal { account, confirmed }: FeeRecipientRefusal) -> Self {
        Self {
            account: account.owner.to_string(),
            current: checksum_address(&account.recipient),
            validators: u32::try_from(account.validators).unwrap_or(u32::MAX),
            confirmed: confirmed.as_ref().map(checksum_address),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ssv_world::owner;

    const POOL: ExecutionAddress = ExecutionAddress::new([7; 20]);

    #[test]
    fn split_is_refused_only_if_other_validators_share_another_fee_recipient() {
        let own = *owner().account();
        for (validators, recipient, passes) in [(0, own, true), (2, POOL, true), (2, own, false)] {
            let account = AccountFees { owner: owner(), recipient, validators };
            assert_eq!(account.check_split(POOL).is_ok(), passes, "{account:?}");
        }
    }
}
