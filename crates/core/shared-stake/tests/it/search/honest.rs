//! Members who sign all that their nodes allow. They make mistakes and ignore all warnings, but
//! answer their node's questions truthfully.

use std::collections::BTreeMap;

use hearth_shared_stake::*;
use hearth_types::{MemberIndex, Wei};
use rand::RngExt as _;

use super::Search;
use super::oracle::ROUNDING;
use crate::chain::{ETH, account, index, sign};
use crate::world::{PAYOUT, VALIDATOR, refund};

impl Search {
    pub(super) fn honest_step(&mut self) {
        let member = self.any_honest();
        match self.rng.random_range(0..13) {
            0..3 => self.honest.clone().into_iter().for_each(|member| {
                if self.rng.random_bool(0.8) {
                    self.pay(member);
                }
            }),
            3 => self.pay_without_node(member),
            4 => {
                self.world.gossip();
                self.confirm_wallets();
                self.judge_reports();
            }
            5 => {
                let reserved = vec![index(self.liar)];
                let all = Request::Refund {
                    scope: RefundScope::All,
                    assignment: BTreeMap::new(),
                    reserved: reserved.clone(),
                };
                let request = self.pick(&[all, Request::Payout { reserved }]);
                self.propose(member, &[request]);
            }
            6 => _ = self.take_share_with_another_tool(member),
            _ => {
                let settlement = self.fair_settlement();
                self.propose(
                    member,
                    &[Request::Deposit, refund(RefundScope::Excess), PAYOUT, settlement],
                );
            }
        }
    }

    /// Pays everyone what they are due, less their share of the exit fees.
    pub(super) fn fair_settlement(&self) -> Request {
        let chain = &self.world.chain;
        let mut left = chain.head().safe.balance.get();
        let amounts = (0..self.world.nodes.len()).map(|member| {
            let fees = chain.portion(member, chain.head().exit_fees);
            let wei = self.still_due(member).saturating_sub(fees).min(left);
            left -= wei;
            Wei::new(wei)
        });
        let amounts = MemberIndex::enumerate(Vec::from_iter(amounts)).collect();
        Request::Settlement { amounts, reserved: vec![index(self.liar)] }
    }

    /// The member says truthfully what they have sent, and pays what the node then asks for.
    pub(super) fn pay(&mut self, member: usize) {
        let owed = self.owed(member);
        self.claim(member);

        let node = self.world.node(member);
        // This chain has no pool of transactions, so a payment that it lacks was not sent.
        node.state.abandon_payment();
        let Ok(payment) = node.payment() else { return };
        assert!(
            payment.wei().get() <= owed + ROUNDING,
            "a node asks for more than the member owes"
        );
        self.world.pay(member).unwrap();
    }

    pub(super) fn claim(&mut self, member: usize) {
        let own = self.world.chain.head().money[member].claim;
        let node = self.world.node(member);
        let accounts = node.rules().accounts();
        let unseen = own.saturating_sub(accounts.members[member].in_safe.unwrap_or_default().get());
        let _complete = node.claim(unseen.min(accounts.unknown_origin.get()));
    }

    /// The honest members pay one of themselves exactly what that member is due, and return whether
    /// they did.
    ///
    /// The manual lists it as a limit to do this when a node lacks the history, or while the Safe
    /// holds money of unknown origin.
    pub(super) fn take_share_with_another_tool(&mut self, member: usize) -> bool {
        if !self.has_history || self.world.chain.settled().deposited_by_safe < 32 * ETH {
            return false;
        }
        self.world.chain.finalize();
        if !self.world.node(member).rules().accounts().unknown_origin.is_zero() {
            return false;
        }

        let chain = &self.world.chain;
        let mut amounts = vec![0; self.world.nodes.len()];
        amounts[member] = self.still_due(member).min(chain.head().safe.balance.get());
        let transaction = self.world.distribution(&amounts).transaction(chain.id(), &VALIDATOR);
        self.world.run_outside_by(&self.honest, &transaction);
        true
    }

    /// By mistake, at any time: once more, or from an exchange that keeps a fee.
    fn pay_without_node(&mut self, member: usize) {
        let part = self.world.chain.part(member);
        let (from, wei) =
            self.pick(&[(self.wallet(member), part), (account(member, 200), part - ETH / 500)]);
        self.world.chain.pay(from, wei);
    }

    pub(super) fn confirm_wallets(&mut self) {
        let wallet = self.wallet(self.liar);
        for member in &self.honest {
            let _unchanged = self.world.node(*member).confirm(wallet);
        }
    }

    /// Proposes the first request that the node allows.
    pub(super) fn propose(&mut self, member: usize, requests: &[Request]) {
        let rules = self.world.node(member).rules();
        let Some(review) = requests.iter().find_map(|request| rules.propose(request).ok()) else {
            return;
        };
        for signer in self.honest.clone() {
            if self.rng.random_bool(0.9) && self.consider(signer, &review.proposal) == Ok(true) {
                let note = self.world.note(signer);
                self.world.nodes[member].receive(signer, &note);
            }
        }
        if self.rng.random_bool(0.7) {
            let _failed = self.world.execute(member, review.hash);
        }
    }

    /// Returns whether the member has signed.
    pub(super) fn consider(&mut self, member: usize, proposal: &Proposal) -> Result<bool, Refusal> {
        let review = self.world.node(member).rules().review(proposal)?;
        let confirms_checks =
            review.required_checks.iter().all(|check| self.confirms(member, *check, &review));
        if !confirms_checks || !self.confirms_assignment(&review) {
            return Ok(false);
        }

        let signable = self.world.nodes[member].sign(&review)?;
        self.judge_signature(signable.transaction());
        let (_, signatures) =
            self.signed.entry(review.hash).or_insert((review.proposal, [].into()));
        signatures.insert(signable.signer(), sign(signable.signer(), review.hash));
        self.kinds.insert(format!("{:?}", review.kind));
        Ok(true)
    }

    /// Whether each credited member has really sent that much, and hasn't had it back.
    fn confirms_assignment(&self, review: &Review) -> bool {
        let settled = self.world.chain.settled();
        review.assignment.keys().all(|position| {
            let member = position.as_usize();
            let refunded = review.recipients.iter().find(|it| it.position == *position);
            let needed =
                refunded.map_or_else(|| self.contribution(member, settled), |it| it.wei.get());
            needed <= settled.money[member].claim
        })
    }

    fn confirms(&self, signer: usize, check: RequiredCheck, review: &Review) -> bool {
        let chain = &self.world.chain;
        let amount_for = |member: usize| {
            let recipient = review.recipients.iter().find(|it| it.position == index(member));
            recipient.map_or(0, |it| it.wei.get())
        };
        let is_due = |member| amount_for(member) <= self.still_due(member) + ROUNDING;
        let is_refunded = |member: &usize| {
            chain.settled().money[*member].claim < amount_for(*member) + DUST.get()
        };

        match check {
            _ if self.world.nodes[signer].false_stake.is_some() => false,
            RequiredCheck::Stake { .. } | RequiredCheck::OwnPayment => true,
            RequiredCheck::Amounts => {
                let Action::Distribute { transfers } = &review.proposal.action else { panic!() };
                let are_due =
                    chain.settled().is_complete() && (0..self.world.nodes.len()).all(is_due);
                match split_settlement(transfers) {
                    (transfers, Some(block)) => are_due && self.leaves_no_claim(transfers, block),
                    _ if chain.is_by_parts(transfers) => self.is_fair_to_divide(review),
                    _ => are_due,
                }
            }
            RequiredCheck::LeftOut => self.honest.iter().all(is_refunded),
        }
    }

    /// Whether a settlement pays all that the members were due at this block, which is finalized.
    fn leaves_no_claim(&self, transfers: &[Transfer], block: u64) -> bool {
        let chain = &self.world.chain;
        let Some(block) = chain.blocks[..=chain.finalized].get(block as usize) else {
            return false;
        };
        (0..self.world.nodes.len()).all(|member| {
            let gets = chain.head().money[member].received + chain.amount_for(member, transfers);
            block.is_complete()
                && chain.due(member, block) <= gets + chain.head().exit_fees + DUST.get()
        })
    }

    /// Whether a payout gives nobody's own money to the others.
    fn is_fair_to_divide(&self, review: &Review) -> bool {
        let chain = &self.world.chain;
        let own_money: u128 = chain.head().money.iter().map(|money| money.claim).sum();
        let total: u128 = review.recipients.iter().map(|it| it.wei.get()).sum();
        let is_own_money = review
            .recipients
            .iter()
            .all(|it| it.wei.get() <= chain.settled().money[it.position.as_usize()].claim);
        // After the deposits, a member who is asked about a payout wants a refund instead of
        // treating it as one.
        let is_refund = is_own_money && chain.settled().deposited_by_safe < 32 * ETH;
        let is_common = chain.settled().is_complete()
            && total + own_money <= chain.head().safe.balance.get() + DUST.get();
        // If all members have overpaid, nodes book a small payout as a refund, and the last payout
        // makes up for it.
        let settles_everything = chain.head().is_withdrawn
            && review.recipients.iter().all(|it| {
                it.wei.get().abs_diff(self.still_due(it.position.as_usize())) <= DUST.get()
            });
        let is_even = review
            .recipients
            .iter()
            .all(|it| it.wei.get() <= self.still_due(it.position.as_usize()) + DUST.get());
        is_refund || (is_common && is_even) || settles_everything
    }
}
