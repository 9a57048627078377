//! The confirmation that the user reads before a transaction goes to their wallet. Obol and SSV
//! transactions use the same form.

use hearth_text::text;
use hearth_types::{MINUTE_MS, Wei};
use serde::{Deserialize, Serialize};

use crate::earnings::Coin;
use crate::wallet::Transaction;

/// Five mainnet blocks. A wallet's usual fee gets a transaction included within this time.
const BLOCK_MS: u64 = MINUTE_MS;

/// The confirmation for a transaction: what it does, who pays whom, and the risks.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct TransactionSheet {
    /// The purpose in a few words, without an address.
    pub title: String,
    /// The result, in a sentence.
    pub effect: String,
    /// The amount that moves, with its unit. `None` if only the network fee is paid.
    pub amount: Option<String>,
    /// Where the amount comes from. If there's no amount, the transaction's sender.
    pub from: SheetParty,
    /// Who receives the amount. If there's no amount, the contract that is called.
    pub to: SheetParty,
    /// Time until the effect, in a few words.
    pub duration: String,
    /// How soon after it's sent the transaction should be in a block.
    pub block_ms: u64,
    /// Whether the effect can't be undone by a later transaction.
    pub permanent: bool,
    /// The transaction's risks, each with what to do about it. They must stay visible.
    pub warnings: Vec<String>,
    /// Further details, which may be shown collapsed.
    pub background: Vec<String>,
}

/// One side of a transaction.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SheetParty {
    pub name: String,
    /// `None` if it's any wallet, a validator, or unknown. The address is abbreviated while the
    /// payer still has to prove it.
    pub address: Option<String>,
}

impl SheetParty {
    /// The owner's wallet, with the account that must send.
    pub fn wallet(address: Option<String>) -> Self {
        Self { name: text!("sheet.wallet"), address }
    }
}

impl TransactionSheet {
    /// Builds the confirmation for a transaction that moves no money, takes effect as soon as it's
    /// in a block, and can be undone.
    pub fn new(title: String, effect: String, from: SheetParty, to: SheetParty) -> Self {
        Self {
            title,
            effect,
            from,
            to,
            duration: text!("sheet.nextBlock"),
            block_ms: BLOCK_MS,
            ..Self::default()
        }
    }

    /// Builds the confirmation for a call to the SSV contract. The call's value is the amount.
    pub fn for_ssv_call(transaction: &Transaction, effect: String) -> Self {
        let from = SheetParty::wallet(transaction.from.clone());
        let to =
            SheetParty { name: text!("sheet.ssvContract"), address: Some(transaction.to.clone()) };
        let amount = transaction.value_wei.nonzero().map(rounded_ether);
        Self { amount, ..Self::new(transaction.title.clone(), effect, from, to) }
    }

    /// Reverses the direction, for a call in which the contract pays `amount` to the sender.
    #[must_use]
    pub fn paying_out(self, amount: String) -> Self {
        Self { amount: Some(amount), from: self.to, to: self.from, ..self }
    }
}

/// Formats an amount for display, such as `0.0153 ETH`.
pub fn rounded_ether(wei: Wei) -> String {
    Coin::default().amount(wei.to_gwei_ceil().get())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn call_shows_its_rounded_value_and_a_payout_comes_from_the_contract() {
        let sheet = |wei: &str| {
            let call = Transaction {
                to: "0xc0".into(),
                value_wei: wei.parse().unwrap(),
                ..Transaction::default()
            };
            TransactionSheet::for_ssv_call(&call, String::new())
        };
        assert_eq!(sheet("15349990000000001").amount.as_deref(), Some("0.0153 ETH"));
        assert_eq!(sheet("0").amount, None);

        let payout = sheet("0").paying_out("1 ETH".into());
        assert_eq!(
            (payout.from.address.as_deref(), payout.to.name.as_str()),
            (Some("0xc0"), "Your wallet")
        );
    }
}
