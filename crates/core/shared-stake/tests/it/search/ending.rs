//! The honest members get their money while the liar signs nothing, rejects ETH and sends dust.

use hearth_shared_stake::*;
use hearth_types::{MemberIndex, Wei};

use super::Search;
use crate::chain::index;
use crate::world::EXIT;

impl Search {
    pub(super) fn end(&mut self) {
        self.execute_any();
        self.world.chain.finalize();
        self.world.chain.process_deposits();
        self.confirm_wallets();
        self.world.chain.rejecting.insert(self.wallet(self.liar));
        self.enforce(&Request::Cancel, 0);

        if self.world.chain.head().is_complete() {
            if !self.world.chain.head().is_exiting {
                self.enforce(&EXIT, 0);
            }
            self.world.chain.withdraw();
        }
        for dust in [1_000, 0] {
            if self.world.chain.head().safe.balance > Wei::ZERO {
                let request = self.distribution();
                self.enforce(&request, dust);
            }
        }

        // The liar's own money is not lost either.
        self.world.chain.rejecting.clear();
        for (position, reserve) in MemberIndex::enumerate(self.world.chain.head().reserves.clone()) {
            if reserve.balance > Wei::ZERO {
                if reserve.contract.is_none() {
                    self.world.create(self.honest[0], Some(position));
                }
                self.enforce(&Request::Release { position }, 0);
            }
        }
    }

    /// A payout, or a refund with the true origin of all money.
    fn distribution(&mut self) -> Request {
        let reserved = vec![index(self.liar)];
        if self.world.chain.head().is_complete() {
            return Request::Payout { reserved };
        }
        let shown = self.world.node(self.honest[0]).rules().accounts().members;
        let unknown = self.world.chain.head().money.iter().zip(shown).map(|(money, shown)| {
            Wei::new(money.claim).checked_sub(shown.in_safe).expect("a node shows no more than a member has")
        });
        Request::Refund { scope: Scope::All, assignment: MemberIndex::enumerate(unknown).collect(), reserved }
    }

    /// The liar pays `dust` before each signature.
    fn enforce(&mut self, request: &Request, dust: u128) {
        let first = self.honest[0];
        let review = self.world.node(first).rules().propose(request).unwrap();
        for member in self.honest.clone() {
            self.world.chain.finalize();
            self.world.chain.pay(self.wallet(self.liar), dust);
            let signed = self.consider(member, &review.proposal);
            assert!(matches!(signed, Ok(true) | Err(Refusal::AlreadySigned)), "{request:?}: {signed:?}");
            let note = self.world.note(member);
            self.world.nodes[first].receive(member, &note);
        }
        assert_eq!(self.world.execute(first, review.hash), Ok(true), "{request:?}");
        self.world.chain.finalize();
    }
}
