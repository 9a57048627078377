//! The honest members deposit and get their money while the liar signs nothing, rejects ETH and
//! sends dust.

use std::collections::BTreeMap;

use hearth_shared_stake::*;
use hearth_types::{MemberIndex, Wei};
use rand::RngExt as _;

use super::Search;
use crate::chain::{ETH, index};
use crate::world::EXIT;

impl Search {
    pub(super) fn end(&mut self) {
        self.execute_any();
        self.world.chain.finalize();
        self.world.chain.process_deposits();
        self.confirm_wallets();
        self.world.chain.rejecting.insert(self.wallet(self.liar));
        self.enforce(&Request::Cancel, 0);

        // Without its history, a node can take a direct deposit for the Safe's first one. Only the
        // refund is certain then.
        if self.has_history && !self.world.chain.head().is_elsewhere && self.rng.random() {
            self.complete_stake();
        }
        if self.world.chain.head().is_complete() {
            if !self.world.chain.head().is_exiting {
                self.enforce(&EXIT, 0);
            }
            self.world.chain.withdraw();
            self.world.chain.finalize();
            self.judge_reports();
        }

        if self.rng.random_bool(0.3) {
            self.refund(0);
            let honest = self.honest.clone();
            if honest.into_iter().all(|member| self.take_share_with_another_tool(member)) {
                self.pay_out_while_liar_pays_in();
            }
        }
        for dust in [1_000, 0, 0] {
            self.refund(dust);
            self.pay_out(dust);
        }
        self.share_unclaimed_money();
        self.judge_reports();

        // The liar's own money is not lost either.
        self.world.chain.rejecting.clear();
        for (position, reserve) in MemberIndex::enumerate(self.world.chain.head().reserves.clone())
        {
            if reserve.balance > Wei::ZERO {
                if reserve.contract.is_none() {
                    self.world.create(self.honest[0], Some(position));
                }
                self.enforce(&Request::Release { position }, 0);
            }
        }
    }

    /// The liar pays in before each signature, so no settlement becomes a baseline. The others must
    /// still get their share of new rewards.
    fn pay_out_while_liar_pays_in(&mut self) {
        self.world.chain.reward(ETH);
        self.world.chain.finalize();
        self.pay_out(DUST.get());
        for &member in &self.honest {
            let due = self.still_due(member);
            assert!(due <= DUST.get() + self.disputable(), "{member} is still due {due}");
        }
    }

    /// Once everyone has paid, nothing that the liar sends may stop the deposits.
    fn complete_stake(&mut self) {
        while !self.world.chain.head().is_complete() {
            self.world.gossip();
            for member in self.honest.clone() {
                self.pay(member);
            }
            self.world.chain.pay(self.wallet(self.liar), self.owed(self.liar) + 1);
            self.world.chain.finalize();
            self.claim(self.liar);
            self.world.gossip();
            self.enforce(&Request::Deposit, 1);
            self.world.chain.process_deposits();
        }
    }

    /// Returns each member's own money, with the true owners of whatever the node can't explain.
    fn refund(&mut self, dust: u128) {
        let head = self.world.chain.head().clone();
        let shown = self.world.node(self.honest[0]).rules().accounts();
        let mut assignable = shown.unknown_origin;
        let mut assignment = BTreeMap::new();
        for (member, (money, account)) in
            MemberIndex::enumerate(head.money.iter().zip(shown.members))
        {
            let held = if head.is_complete() { account.overpaid } else { account.in_safe.unwrap() };
            let wei = Wei::new(money.claim).saturating_sub(held).min(assignable);
            assignable = assignable.saturating_sub(wei);
            assignment.insert(member, wei);
        }

        let scope = if head.is_complete() { RefundScope::Excess } else { RefundScope::All };
        self.enforce_unless_empty(
            &Request::Refund { scope, assignment, reserved: vec![index(self.liar)] },
            dust,
        );
    }

    fn pay_out(&mut self, dust: u128) {
        if !self.world.chain.head().is_complete() {
            return;
        }

        let payout = Request::Payout { reserved: vec![index(self.liar)] };
        let needs_settlement = self.honest.iter().any(|member| {
            self.world.node(*member).rules().propose(&payout) == Err(Refusal::SettlementNeeded)
        });
        let request = if needs_settlement { self.fair_settlement() } else { payout };
        self.enforce_unless_empty(&request, dust);
    }

    /// A payout leaves unassigned money in the Safe. If it is nobody's own, the members assign it
    /// by their shares.
    fn share_unclaimed_money(&mut self) {
        let unclaimed = self.world.node(self.honest[0]).rules().accounts().unknown_origin;
        let assignment = MemberIndex::enumerate(self.world.chain.plan.divide(unclaimed)).collect();
        self.enforce_unless_empty(
            &Request::Refund {
                scope: RefundScope::Excess,
                assignment,
                reserved: vec![index(self.liar)],
            },
            0,
        );
    }

    fn enforce_unless_empty(&mut self, request: &Request, dust: u128) {
        use Refusal::{AssignmentNeeded, NothingToPayOut, NothingToRefund};
        let proposed = self.world.node(self.honest[0]).rules().propose(request);
        match proposed {
            Err(NothingToRefund | NothingToPayOut | AssignmentNeeded { .. }) => {}
            Ok(review) if self.is_disputed_exit_fee(&review) => {}
            _ => self.enforce(request, dust),
        }
    }

    /// A listed limit: nodes with different histories can disagree about whose money paid an exit
    /// fee, and that much then stays in the Safe.
    fn is_disputed_exit_fee(&mut self, review: &Review) -> bool {
        let total: u128 = review.recipients.iter().map(|it| it.wei.get()).sum();
        if total > self.disputable() {
            return false;
        }
        self.honest.iter().any(|member| {
            self.world.node(*member).rules().review(&review.proposal) == Err(Refusal::AboveDue)
        })
    }

    /// The liar pays `dust` before each signature.
    fn enforce(&mut self, request: &Request, dust: u128) {
        let first = self.honest[0];
        let review = self.world.node(first).rules().propose(request).unwrap();
        for member in self.honest.clone() {
            self.world.chain.finalize();
            self.world.chain.pay(self.wallet(self.liar), dust);
            let signed = self.consider(member, &review.proposal);
            assert!(
                matches!(signed, Ok(true) | Err(Refusal::AlreadySigned)),
                "{request:?}: {signed:?}"
            );
            let note = self.world.note(member);
            self.world.nodes[first].receive(member, &note);
        }
        assert_eq!(self.world.execute(first, review.hash), Ok(true), "{request:?}");
        self.world.chain.finalize();
    }
}
