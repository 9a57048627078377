//! Checks the transactions in a reply of a node, which may be hostile, before the owner sees them.

use hearth_api::payment::AddressProof;
use hearth_api::stake::{PrepareStakeRequest, StakeKind};
use hearth_api::wallet::Transaction;
use hearth_types::typed::{PayeeAddress, checksum_address};
use hearth_types::{ExecutionAddress, ValidatorPubkey};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::call::Call;
use crate::decode::{Decoded, Effect, WEI_PER_GWEI, decode, require};
use crate::error::WalletError;

/// Transaction that may reach a wallet.
#[derive(Clone, Debug)]
pub struct Reviewed {
    /// It has no text of the node.
    pub transaction: Transaction,
    /// Whether only its sender proves the withdrawal address. A file cannot enforce the sender.
    pub needs_page: bool,
}

/// Replaces each transaction in a reply by its decoded form, and returns them. `order`: the request, if it was
/// `prepare_stake`. Any other may only return calls of SSV Network.
///
/// Errors: a transaction is refused. The reply must not be shown then.
pub fn review(reply: &mut Value, order: Option<&PrepareStakeRequest>) -> Result<Vec<Reviewed>, WalletError> {
    // The window would offer a deposit file in place of the transaction.
    let is_other_form = order.is_some_and(|order| order.file_for.is_none())
        && reply.get("file").is_some_and(|file| !file.is_null());
    require(!is_other_form, WalletError::NotOrdered)?;

    let mut all = Vec::new();
    let mut unread = vec![("", reply)];
    while let Some((name, value)) = unread.pop() {
        if name == "transaction" && !value.is_null() {
            let transaction = Transaction::deserialize(&*value).map_err(|_| WalletError::UnknownCall)?;
            let reviewed = review_one(transaction, order)?;
            *value = json!(reviewed.transaction);
            all.push(reviewed);
            continue;
        }
        match value {
            Value::Object(fields) => {
                unread.extend(fields.iter_mut().map(|(name, field)| (name.as_str(), field)))
            }
            Value::Array(items) => unread.extend(items.iter_mut().map(|item| ("", item))),
            _ => {}
        }
    }
    Ok(all)
}

fn review_one(transaction: Transaction, order: Option<&PrepareStakeRequest>) -> Result<Reviewed, WalletError> {
    let call = Call::for_review(&transaction)?;
    let Decoded { effect, title, parts } = decode(&call)?;
    let is_ordered = order.map_or(effect == Effect::Ssv, |order| fulfills(order, effect, call.value_wei));
    require(is_ordered, WalletError::NotOrdered)?;

    let mut needs_page = false;
    if let Effect::Deposit { withdrawal_address, .. } = effect {
        let proven =
            if let Some(AddressProof::Pasted { address }) = order.and_then(|order| order.proof.as_ref()) {
                pasted(address, transaction.chain_id)
            } else {
                needs_page = true;
                call.from
            };
        require(proven == Some(withdrawal_address), WalletError::OtherOwner)?;
    }

    let from = call.from.as_ref().map(checksum_address);
    let to = checksum_address(&call.to);
    let value_wei = call.value_wei.to_string();
    Ok(Reviewed { transaction: Transaction { title, from, to, value_wei, parts, ..transaction }, needs_page })
}

fn fulfills(order: &PrepareStakeRequest, effect: Effect, value_wei: u128) -> bool {
    // Only a node can look up an index.
    let names = |name: &str, key| name.parse::<ValidatorPubkey>().ok().is_none_or(|named| named == key);
    let amount = order.amount.map(|amount| amount.get());
    let (validator, has_terms) = match (order.kind, effect) {
        (StakeKind::Deposit, Effect::Deposit { validator, .. }) => (validator, true),
        (StakeKind::Add, Effect::Deposit { validator, .. }) => {
            (validator, amount.is_some_and(|gwei| u128::from(gwei) * WEI_PER_GWEI == value_wei))
        }
        (StakeKind::Withdraw, Effect::Withdrawal { validator, gwei }) => {
            (validator, gwei > 0 && amount == Some(gwei))
        }
        (StakeKind::ForceExit, Effect::Withdrawal { validator, gwei }) => (validator, gwei == 0),
        (StakeKind::Compound, Effect::Consolidation { validator, target }) => (validator, validator == target),
        (StakeKind::Move, Effect::Consolidation { validator, target }) => {
            (validator, validator != target && order.target.as_ref().is_some_and(|name| names(name, target)))
        }
        _ => return false,
    };
    has_terms && names(&order.validator, validator)
}

fn pasted(text: &str, chain_id: u64) -> Option<ExecutionAddress> {
    PayeeAddress::on_chain(text, chain_id).and_then(|address| address.owned_on(chain_id)).ok()
}

#[cfg(test)]
mod tests {
    use hearth_api::payment::FileReceiver;
    use hearth_types::{Gwei, Network};

    use super::*;
    use crate::decode::tests::{THIEF, of_ssv, of_stake};

    const OWNER: &str = "0x0202020202020202020202020202020202020202";

    fn order(kind: StakeKind, key: &str, gwei: u64) -> PrepareStakeRequest {
        PrepareStakeRequest {
            target: Some("7".into()),
            proof: Some(AddressProof::Pasted { address: OWNER.into() }),
            ..PrepareStakeRequest::new(kind, &format!("0x{}", key.repeat(48)), Some(Gwei::new(gwei)))
        }
    }

    // Shows: decoded-transactions
    #[test]
    fn order_gets_only_its_own_kind_validator_and_amount() {
        let mut offers = of_stake();
        offers.push(of_ssv("deposit"));
        for (order, expected) in [
            (Some(order(StakeKind::Deposit, "ab", 0)), &[0][..]),
            (Some(order(StakeKind::Deposit, "cd", 0)), &[]),
            (Some(order(StakeKind::Add, "ab", 32_000_000_000)), &[0]),
            (Some(order(StakeKind::Add, "ab", 1_000_000_000)), &[]),
            (Some(order(StakeKind::Withdraw, "ab", 1_500_000_000)), &[1, 2]),
            (Some(order(StakeKind::Withdraw, "ab", 0)), &[]),
            (Some(order(StakeKind::ForceExit, "ab", 0)), &[3, 4]),
            (Some(order(StakeKind::Compound, "ab", 0)), &[5, 6]),
            (Some(order(StakeKind::Move, "ab", 0)), &[7, 8]),
            (None, &[9]),
        ] {
            let passed = (0..offers.len()).filter(|at| review_one(offers[*at].clone(), order.as_ref()).is_ok());
            assert_eq!(Vec::from_iter(passed), expected, "{order:?}");
        }
    }

    // Shows: decoded-transactions
    #[test]
    fn withdrawal_address_is_the_pasted_one_or_else_the_sender() {
        let pasted = |address: &str| AddressProof::Pasted { address: address.into() };
        for (proof, from, needs_page) in [
            (pasted(OWNER), None, Some(false)),
            (pasted(THIEF), Some(OWNER), None),
            (AddressProof::Sender, Some(OWNER), Some(true)),
            (AddressProof::Sender, Some(THIEF), None),
            (AddressProof::Sender, None, None),
            (AddressProof::Waived, None, None),
        ] {
            let order = PrepareStakeRequest { proof: Some(proof), ..order(StakeKind::Deposit, "ab", 0) };
            let deposit = Transaction { from: from.map(str::to_owned), ..of_stake().remove(0) };
            assert_eq!(review_one(deposit, Some(&order)).ok().map(|it| it.needs_page), needs_page, "{order:?}");
        }
    }

    #[test]
    fn practice_wallet_sends_only_on_its_own_chain() {
        let from = Some("0x7E57000000000000000000000000000000007E57".into());
        let on_hoodi = Transaction { from, ..of_ssv("exit one") };
        assert!(review_one(on_hoodi.clone(), None).is_err());
        assert!(review_one(Transaction { chain_id: Network::practice().chain_id, ..on_hoodi }, None).is_ok());
    }

    #[test]
    fn reply_keeps_no_words_of_the_node_and_hides_no_transaction() {
        let exit = Transaction { title: "Harmless".into(), ..of_ssv("exit one") };
        let mut reply = json!({ "transaction": null, "plans": [{ "transaction": exit }] });
        assert_eq!(review(&mut reply, None).unwrap().len(), 1);
        assert!(!reply.to_string().contains("Harmless"), "{reply}");

        // The window would still offer its values to copy.
        reply["plans"][0]["transaction"]["further"] = json!(1);
        assert!(review(&mut reply, None).is_err());

        let mut order = order(StakeKind::Deposit, "ab", 0);
        assert!(review(&mut json!({ "file": {} }), Some(&order)).is_err());
        order.file_for = Some(FileReceiver::Launchpad);
        assert!(review(&mut json!({ "file": {} }), Some(&order)).is_ok());
    }
}
