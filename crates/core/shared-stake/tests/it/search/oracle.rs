//! Judges by the true amounts on the chain, without the state or the rules of a node.

use hearth_shared_stake::{MULTI_SEND, SafeTransaction, abi, decode_batch};

use super::Search;
use crate::chain::{DEPOSIT_CONTRACT, ETH};

impl Search {
    /// All that a member has paid and not got back.
    pub(super) fn net(&self, member: usize) -> u128 {
        let money = self.world.chain.head().money[member];
        money.sent.saturating_sub(money.received)
    }

    pub(super) fn has_overpayer(&self) -> bool {
        self.honest.iter().any(|member| self.net(*member) > self.world.chain.part(*member))
    }

    /// A signature stays valid in each reorganization, so only final blocks can justify it.
    pub(super) fn judge_signature(&self, transaction: &SafeTransaction) {
        let (chain, wei) = (&self.world.chain, transaction.value_wei.get());
        let settled = chain.settled();
        let is_exit = transaction.to == hearth_model::money::WITHDRAWAL_CONTRACT;
        assert!(is_exit || transaction.nonce == settled.nonce(), "signed for another nonce");
        if transaction.to == MULTI_SEND {
            self.judge_transfers(&transaction.data);
        } else if transaction.to == DEPOSIT_CONTRACT {
            assert!(!settled.is_elsewhere && !settled.is_complete(), "deposit without use");
            assert!(wei == ETH || settled.staked() > 0, "large deposit before the address is final");
            assert!(
                settled.safe.balance.get() + settled.staked() >= 32 * ETH,
                "deposit without the whole stake"
            );
            assert!(!self.has_overpayer(), "deposit of a double payment");
        } else if let Some((release, _)) = SafeTransaction::from_execution(chain.id(), 0, &transaction.data) {
            assert_eq!(release.to, self.wallet(chain.holder(transaction.to)), "release to another member");
        } else if let Some(swap) = abi::decode::<abi::swapOwnerCall>(&transaction.data) {
            let [old, new] = [swap.oldOwner, swap.newOwner].map(|it| chain.holder(abi::from_address(it)));
            assert_eq!(old, new, "a part goes to another member");
        } else {
            assert!(wei == 0 || (wei <= ETH / 1_000 && settled.is_complete()), "fee without use");
        }
    }

    fn judge_transfers(&self, data: &[u8]) {
        let chain = &self.world.chain;
        let settled = chain.settled();
        let transfers = decode_batch(data).unwrap();
        for (member, money) in settled.money.iter().enumerate() {
            let wei = chain.amount_for(member, &transfers);
            let is_due = if settled.is_complete() {
                chain.is_by_parts(&transfers)
                    || wei <= money.sent.saturating_sub(money.refunded + chain.part(member))
            } else {
                wei <= money.claim
            };
            assert!(is_due, "{member} gets more than is due: {transfers:?}, {:?}", settled.money);
        }
    }

    /// The allowed losses: the first deposit, the fee of an exit, rounding, and an excess in a completed stake.
    pub(super) fn judge_end(&self) {
        let chain = &self.world.chain;
        let end = chain.head();
        for &member in &self.honest {
            let money = end.money[member];
            let due = match chain.blocks.iter().find(|block| block.is_complete()) {
                Some(completed) => {
                    let shared = chain.portion(member, 32 * ETH + end.rewards - ETH / 1_000);
                    completed.money[member].received + shared - u128::from(end.nonce())
                }
                None => money.sent.saturating_sub(chain.portion(member, end.deposited_by_safe.min(ETH))),
            };
            assert!(money.received >= due, "{member} lacks money: {money:?}, due {due}");
        }
        assert!(end.safe.balance.get() < end.money.len() as u128, "{} wei stay in the Safe", end.safe.balance);
        assert!(end.reserves.iter().all(|reserve| reserve.balance.is_zero()), "money stays in a reserve");
    }
}
