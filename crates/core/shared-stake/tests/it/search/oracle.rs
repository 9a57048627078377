//! Judges by the true amounts on the chain, without the state or the rules of a node.

use hearth_shared_stake::{
    Action, DUST, MAX_EXIT_FEE, MULTI_SEND, SafeTransaction, abi, decode_batch, split_settlement,
};

use super::Search;
use crate::chain::{Block, DEPOSIT_CONTRACT, ETH};

/// Wei that the divisions of one life may lose.
pub(super) const ROUNDING: u128 = 100;

impl Search {
    /// What a member must have in the Safe for the remaining deposits.
    pub(super) fn contribution(&self, member: usize, block: &Block) -> u128 {
        self.world.chain.portion(member, (32 * ETH).saturating_sub(block.deposited_by_safe))
    }

    pub(super) fn owed(&self, member: usize) -> u128 {
        let head = self.world.chain.head();
        self.contribution(member, head).saturating_sub(head.money[member].claim)
    }

    /// What a member would get if the Safe were emptied now.
    pub(super) fn still_due(&self, member: usize) -> u128 {
        let chain = &self.world.chain;
        chain.due(member, chain.head()).saturating_sub(chain.head().money[member].received)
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
            assert!(
                wei == ETH || settled.staked() > 0,
                "large deposit before the address is final"
            );
            assert!(
                settled.safe.balance.get() + settled.staked() >= 32 * ETH,
                "deposit without the whole stake"
            );
            for (member, money) in settled.money.iter().enumerate() {
                assert!(
                    money.claim >= chain.portion(member, wei),
                    "deposit without the contribution of {member}"
                );
            }
        } else if let Some((release, _)) =
            SafeTransaction::from_execution(chain.id(), 0, &transaction.data)
        {
            assert_eq!(
                release.to,
                self.wallet(chain.holder(transaction.to)),
                "release to another member"
            );
        } else if let Some(swap) = abi::decode_call::<abi::swapOwnerCall>(&transaction.data) {
            let [old, new] =
                [swap.oldOwner, swap.newOwner].map(|it| chain.holder(abi::from_address(it)));
            assert_eq!(old, new, "a part goes to another member");
        } else {
            // A node that lacks history can't tell an unfunded validator from one whose key a fork
            // has removed, and only warns.
            let may_be_active = settled.is_complete() || !self.has_history;
            assert!(wei == 0 || (wei <= MAX_EXIT_FEE.get() && may_be_active), "fee without use");
        }
    }

    fn judge_transfers(&self, data: &[u8]) {
        let chain = &self.world.chain;
        let settled = chain.settled();
        let batch = decode_batch(data).unwrap();
        let (transfers, _) = split_settlement(&batch);
        let is_payout = settled.is_complete() && chain.is_by_parts(transfers);
        for (member, money) in settled.money.iter().enumerate() {
            let wei = chain.amount_for(member, transfers);
            let due = chain.due(member, settled).saturating_sub(money.received);
            // A payout shares the dust of unknown senders. A member who has had some of that can
            // still get their own dust back.
            let limit = match (is_payout, settled.is_complete()) {
                (true, _) => due + DUST.get(),
                (false, true) => due.max(money.claim.min(DUST.get())) + ROUNDING,
                (false, false) => money.claim + ROUNDING,
            };
            assert!(
                wei <= limit,
                "{member} gets more than is due: {transfers:?}, {:?}",
                settled.money
            );
        }
    }

    /// One member alone can't steal, so any report of missing money is a false alarm.
    pub(super) fn judge_reports(&mut self) {
        let from_other_accounts = self.world.chain.head().from_other_accounts;
        let is_deposited = self.world.chain.settled().deposited_by_safe >= 32 * ETH;
        let has_first_wallets =
            self.signed.values().all(|(it, _)| !matches!(it.action, Action::ReplaceWallet { .. }));
        for &member in &self.honest {
            let node = self.world.node(member);
            assert_eq!(node.shortfall().missing.get(), 0, "false alarm at {member}");

            if self.has_history && is_deposited && has_first_wallets {
                let assignable = node.rules().accounts().unknown_origin.get();
                assert!(assignable <= from_other_accounts + ROUNDING, "rewards are assignable");
            }
        }
    }

    /// The exit fees that the Safe has paid, along with any dust that is refunded with them.
    pub(super) fn disputable(&self) -> u128 {
        let fees = self.world.chain.head().exit_fees;
        if fees == 0 { 0 } else { fees + DUST.get() }
    }

    /// The allowed losses are a first deposit that is given up, the exit fees that the Safe has
    /// paid, dust of unknown origin that a payout has divided, and rounding.
    pub(super) fn judge_end(&self) {
        let chain = &self.world.chain;
        let end = chain.head();
        assert!(end.is_complete() || end.deposited_by_safe <= ETH, "a large deposit is lost");

        let divided = if end.is_complete() { DUST.get() } else { ROUNDING };
        for (member, money) in end.money.iter().enumerate() {
            let due = chain.due(member, end);
            assert!(
                money.received + end.exit_fees + divided >= due,
                "{member} lacks money: {money:?}, due {due}"
            );
        }
        assert!(
            end.safe.balance.get() < end.money.len() as u128 + self.disputable(),
            "{} wei stay in the Safe",
            end.safe.balance
        );
        assert!(
            end.reserves.iter().all(|reserve| reserve.balance.is_zero()),
            "money stays in a reserve"
        );
    }
}
