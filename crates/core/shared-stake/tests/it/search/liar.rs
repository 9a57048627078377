//! The dishonest member. It has its own wallets, any amount of ETH, and all signatures that others
//! have made.

use hearth_shared_stake::*;
use hearth_types::{ContractCall, Gwei, Wei};
use rand::RngExt as _;

use super::Search;
use crate::chain::{ETH, GWEI, account, index, sign};
use crate::world::{PAYOUT, VALIDATOR, marker};

impl Search {
    pub(super) fn liar_step(&mut self) {
        let wallet = self.wallet(self.liar);
        let from = self.pick(&[wallet, wallet, account(self.liar, 0), account(self.liar, 200)]);
        let lacking = self.owed(self.liar);
        let wei = self.any_amount();
        match self.rng.random_range(0..32) {
            0..4 => self.world.chain.pay(from, lacking),
            4 | 5 => self.world.chain.pay(from, wei),
            6 => self.deposit_directly(),
            7 => self.world.chain.rejecting = [wallet].into(),
            8 | 9 => self.world.chain.rejecting.clear(),
            10..15 => self.execute_any(),
            15 => self.replay(),
            16 | 17 => self.propose_with_false_stake(),
            _ => self.propose_any(),
        }
    }

    fn any_amount(&mut self) -> u128 {
        let any = self.rng.random_range(1..40 * ETH);
        let head = self.world.chain.head();
        let own = head.money[self.liar];
        self.pick(&[
            1,
            ETH,
            any,
            self.world.chain.part(self.liar),
            head.safe.balance.get(),
            own.sent,
            own.claim,
        ])
    }

    /// A first deposit to another address needs a threshold of key shares. The liar gets even that.
    fn deposit_directly(&mut self) {
        let missing = (32 * ETH).saturating_sub(self.world.chain.head().staked());
        let wei = self.pick(&[
            ETH,
            ETH,
            self.world.chain.part(self.liar),
            missing,
            missing.saturating_sub(ETH),
        ]);
        let block = self.world.chain.mine();
        block.is_elsewhere |= block.deposits.is_empty() && self.rng.random_bool(0.3);
        block.deposits.push(wei.max(ETH));
    }

    /// Completes withheld signatures with its own, sometimes right behind a deposit. It brings no
    /// fee for an exit.
    pub(super) fn execute_any(&mut self) {
        let (nonce, wallet) = (self.world.chain.head().nonce(), self.wallet(self.liar));
        let open = Vec::from_iter(
            self.signed.iter().filter(|(_, (it, _))| it.nonce == nonce).map(|(hash, _)| *hash),
        );
        if open.is_empty() {
            return;
        }
        let hash = self.pick(&open);
        let (proposal, mut signatures) = self.signed[&hash].clone();
        if matches!(proposal.action, Action::Deposit { .. }) && self.rng.random_bool(0.3) {
            self.deposit_directly();
        }
        signatures.insert(wallet, sign(wallet, hash));
        let signatures = Vec::from_iter(signatures.values().map(|it| *it.as_bytes())).concat();
        let safe = self.world.chain.id();
        let data = proposal.transaction(safe, &VALIDATOR).execution_data(&signatures);
        self.world.chain.send(&ContractCall {
            from: None,
            to: safe.address,
            value_wei: Wei::ZERO,
            data,
        });
    }

    /// Sends old signatures, also under the present nonce, and claims that their proposals have
    /// run.
    fn replay(&mut self) {
        let mut note = Note::default();
        for (proposal, signatures) in self.signed.values() {
            let nonce =
                if self.rng.random() { proposal.nonce } else { self.world.chain.head().nonce() };
            let signatures = signatures.values().copied().collect();
            note.entries.push(Entry {
                proposal: Proposal { nonce, ..proposal.clone() },
                signatures,
                trial: None,
            });
            note.executed.push(proposal.clone());
        }
        let member = self.any_honest();
        self.world.node(member).receive(self.liar, &note);
    }

    /// For a moment it runs the only beacon node of all, and makes up deposits.
    fn propose_with_false_stake(&mut self) {
        let head = self.world.chain.head();
        if head.is_elsewhere || head.staked() > ETH {
            return;
        }
        let deposited = Gwei::new((head.staked() / GWEI) as u64 + FIRST_DEPOSIT.get());
        let more = Stake::Incomplete {
            deposited,
            missing: STAKE.saturating_sub(deposited.get()),
            is_settling: false,
        };
        let lie = self
            .pick(&[more, Stake::Complete { balance: STAKE, life: ValidatorLifecycle::Waiting }]);
        self.world.nodes.iter_mut().for_each(|node| node.false_stake = Some(lie));
        self.propose(self.honest[0], &[Request::Deposit, PAYOUT]);
        self.world.nodes.iter_mut().for_each(|node| node.false_stake = None);
    }

    fn propose_any(&mut self) {
        let (head, settled) = (self.world.chain.head().nonce(), self.world.chain.settled().nonce());
        let proposal = Proposal {
            nonce: self.pick(&[head, head, head, settled, head + 1]),
            action: self.any_action(),
        };
        let mut entry = self.world.forge(self.wallet(self.liar), proposal.clone());
        if let Action::ReplaceWallet { new, .. } = proposal.action {
            entry.trial = Some(self.world.forge_trial(new, self.liar));
        }
        let still_owed = self.pick(&[None, Some(Wei::ZERO), Some(Wei::MAX)]);
        let note = Note { entries: vec![entry], still_owed, ..Note::default() };
        for member in self.honest.clone() {
            if self.rng.random_bool(0.8) {
                self.world.node(member).receive(self.liar, &note);
                let _refused = self.consider(member, &proposal);
            }
        }
    }

    fn any_action(&mut self) -> Action {
        let other = self.any_honest();
        let member = self.pick(&[self.liar, other]);
        let wei = self.any_amount();
        match self.rng.random_range(0..16) {
            0 => Action::Cancel,
            1 => Action::ForceExit { fee_wei: Wei::new(self.pick(&[1, ETH / 1_000, wei])) },
            2 => {
                let previous = if member == 0 { SENTINEL } else { self.wallet(member - 1) };
                let new = account(self.liar, self.rng.random_range(0..3));
                Action::ReplaceWallet { previous, old: self.wallet(member), new }
            }
            3 | 4 => {
                let chain = &mut self.world.chain;
                let (reserve, wei) =
                    (chain.plan.reserves()[member], chain.head().reserves[member].balance);
                if wei > Wei::ZERO {
                    chain.send(&chain.plan.reserve_setup(index(member)).unwrap().creation());
                }
                Action::Release { reserve, transfer: Transfer { to: self.wallet(self.liar), wei } }
            }
            5..8 => {
                let missing = (32 * ETH).saturating_sub(self.world.chain.head().staked());
                Action::Deposit {
                    amount: Gwei::new((self.pick(&[ETH, missing, wei]) / GWEI) as u64),
                }
            }
            8 | 9 => {
                let mut transfers = self.any_transfers(wei);
                let head = self.world.chain.blocks.len() as u64 - 1;
                transfers.push(marker(self.pick(&[0, head, head, u64::MAX])));
                Action::Distribute { transfers }
            }
            _ => Action::Distribute { transfers: self.any_transfers(wei) },
        }
    }

    /// A refund, a payout or nothing, often with another amount for the liar.
    fn any_transfers(&mut self, own: u128) -> Vec<Transfer> {
        let pattern = self.rng.random_range(0..4);
        let transfers = (0..self.world.nodes.len()).map(|member| {
            let chain = &self.world.chain;
            let fair = match pattern {
                0 => chain.settled().money[member].claim,
                1 => chain.portion(member, chain.head().safe.balance.get()),
                2 => chain.portion(member, own),
                _ => 0,
            };
            let to = match self.rng.random_range(0..20) {
                0 => account(self.liar, 200),
                1..6 => chain.plan.reserves()[member],
                _ => self.wallet(member),
            };
            let wei = if member == self.liar { self.pick(&[fair, fair + 2, own]) } else { fair };
            Transfer { to, wei: Wei::new(wei) }
        });
        transfers.filter(|transfer| transfer.wei > Wei::ZERO).collect()
    }
}
