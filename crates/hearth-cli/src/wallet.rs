//! Hands a transaction to the owner's wallet.

use clap::Args;
use hearth_api::wallet::{Transaction, WalletResult};

use crate::output;

/// Options that choose the way to the wallet.
#[derive(Args)]
pub(crate) struct WalletArguments {}

impl WalletArguments {
    /// Checks what it can before a transaction is prepared.
    pub(crate) fn check(&self) -> anyhow::Result<()> {
        Ok(())
    }

    /// Errors: no wallet and no file has received the transaction.
    pub(crate) async fn hand_over(
        &self,
        transaction: &Transaction,
        _json: bool,
    ) -> anyhow::Result<WalletResult> {
        output::line(transaction.data());
        Ok(WalletResult::Unknown)
    }
}
