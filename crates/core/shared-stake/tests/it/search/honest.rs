//! Members who sign all that their nodes allow. They use the truth only where a node asks or warns.

use std::collections::BTreeMap;

use hearth_shared_stake::*;
use rand::RngExt as _;

use super::Search;
use crate::chain::{account, index, sign};
use crate::world::{PAYOUT, refund};

impl Search {
    pub(super) fn honest_step(&mut self) {
        let member = self.any_honest();
        match self.rng.random_range(0..12) {
            0..3 => self.honest.clone().into_iter().for_each(|member| self.pay(member)),
            3 => self.pay_without_node(member),
            4 => {
                self.world.gossip();
                self.confirm_wallets();
            }
            5 => {
                let reserved = vec![index(self.liar)];
                let all = Request::Refund {
                    scope: Scope::All,
                    assignment: BTreeMap::new(),
                    reserved: reserved.clone(),
                };
                let request = self.pick(&[all, Request::Payout { reserved }]);
                self.propose(member, &[request]);
            }
            _ => self.propose(member, &[Request::Deposit, refund(Scope::Excess), PAYOUT]),
        }
    }

    fn pay(&mut self, member: usize) {
        let lacking = self.world.chain.part(member).saturating_sub(self.net(member));
        let node = self.world.node(member);
        // This chain has no pool of transactions, so a payment that it lacks was not sent.
        node.state.abandon_payment();
        let Ok(payment) = node.payment() else { return };

        if payment.wei().get() > lacking {
            assert!(payment.doubt().is_some(), "a node asks for more than the part");
        } else if self.rng.random_bool(0.8) {
            self.world.pay(member).unwrap();
        }
    }

    /// From an exchange, or twice by mistake. Once a deposit is signed, no rule can stop it for such a payment.
    fn pay_without_node(&mut self, member: usize) {
        let is_early =
            self.signed.values().all(|(proposal, _)| !matches!(proposal.action, Action::Deposit { .. }));
        if is_early && self.world.chain.head().deposits.is_empty() {
            let from = if self.net(member) == 0 { account(member, 200) } else { self.wallet(member) };
            self.world.chain.pay(from, self.world.chain.part(member));
        }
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
        let Some(review) = requests.iter().find_map(|request| rules.propose(request).ok()) else { return };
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
        if (review.doubt.is_some() && self.world.nodes[member].false_stake.is_some())
            || !self.is_convinced(&review)
        {
            return Ok(false);
        }
        let signable = self.world.nodes[member].sign(&review)?;
        self.judge_signature(signable.transaction());
        let (_, signatures) = self.signed.entry(review.hash).or_insert((review.proposal, [].into()));
        signatures.insert(signable.signer(), sign(signable.signer(), review.hash));
        self.kinds.insert(format!("{:?}", review.kind));
        Ok(true)
    }

    fn is_convinced(&self, review: &Review) -> bool {
        let chain = &self.world.chain;
        // The member knows who has paid, and remembers no refund that the node does not mention.
        let believed = |member: usize| {
            let money = chain.settled().money[member];
            let mentioned = review.warnings.iter().map(|warning| match warning {
                Warning::RefundedBefore { wallet, wei } if chain.holder(*wallet) == member => wei.get(),
                Warning::UnknownRefunds => money.received,
                _ => 0,
            });
            money.claim + money.received - mentioned.max().unwrap_or(0)
        };
        let is_assigned = |it: &&Recipient| review.assignment.contains_key(&it.position);
        let mut assigned = review.recipients.iter().filter(is_assigned);
        let is_warned = review.warnings.iter().any(|it| matches!(it, Warning::UnknownOrigin { .. }));
        assigned.all(|it| it.wei.get() <= believed(it.position.as_usize()))
            && !(is_warned && self.has_overpayer())
    }
}
