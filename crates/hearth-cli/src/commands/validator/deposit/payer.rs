//! Makes whoever pays a deposit prove that they mean this withdrawal address, either by paying from
//! it or by pasting it from its wallet.

use std::io::IsTerminal as _;

use anyhow::ensure;
use clap::Args;
use hearth_api::payment::AddressProof;

use crate::prompt::answer;

/// Option of the commands that pay.
#[derive(Args)]
pub(crate) struct PayerArguments {
    /// The full withdrawal address, copied from its wallet. This lets any account pay.
    ///
    /// Without it, the browser page only accepts payment from the withdrawal address, even with
    /// --yes. The other methods prompt for the address. With --yes, a first deposit needs this option.
    #[arg(long, value_name = "ADDRESS")]
    withdrawal_address: Option<String>,
}

impl PayerArguments {
    pub(super) const fn has_address(&self) -> bool {
        self.withdrawal_address.is_some()
    }

    /// Returns the proof from the options, or else asks the user to paste the address. Call this
    /// before anything prints the address, so that they can't copy it from the screen.
    pub(crate) fn proof(&self, in_browser: bool, yes: bool) -> anyhow::Result<AddressProof> {
        if let Some(proof) = self.given(in_browser, yes) {
            return Ok(proof);
        }
        ensure!(
            std::io::stdin().is_terminal(),
            "this command needs confirmation. Without a terminal, add --yes and --withdrawal-address ADDRESS"
        );

        let pasted = answer(
            "Copy the full withdrawal address from its wallet, not from Hearth or a chat, and paste it \
                 here:",
        );
        Ok(AddressProof::Pasted { address: pasted.unwrap_or_default() })
    }

    /// The proof that the options provide, if any. Only the browser page can enforce who sends the
    /// transaction, because any account can send a file or copied values.
    fn given(&self, in_browser: bool, yes: bool) -> Option<AddressProof> {
        match self.withdrawal_address.clone() {
            Some(address) => Some(AddressProof::Pasted { address }),
            None if in_browser => Some(AddressProof::Sender),
            None => yes.then_some(AddressProof::Waived),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    // Shows: payer-proves-address
    #[test]
    fn yes_does_not_drop_the_proof_of_the_address_in_the_browser() {
        let bare = PayerArguments { withdrawal_address: None };
        let named = PayerArguments { withdrawal_address: Some("0x1".into()) };
        for (in_browser, yes, expected) in [
            (false, false, None),
            (false, true, Some(AddressProof::Waived)),
            (true, false, Some(AddressProof::Sender)),
            (true, true, Some(AddressProof::Sender)),
        ] {
            assert_eq!(bare.given(in_browser, yes), expected);
            assert_eq!(
                named.given(in_browser, yes),
                Some(AddressProof::Pasted { address: "0x1".into() })
            );
        }
    }
}
