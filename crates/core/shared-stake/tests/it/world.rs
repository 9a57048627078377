//! A node for each member, on one chain.

use std::collections::BTreeMap;

use hearth_shared_stake::*;
use hearth_types::{
    ContractCall, ExecutionAddress, Gwei, MemberIndex, Root, SignatureBytes, ValidatorPubkey, Wei,
};

use crate::chain::{Chain, DEPOSIT_CONTRACT, HOODI, account, index, member_of, recover, sign};

pub(crate) const VALIDATOR: Validator = Validator {
    pubkey: ValidatorPubkey::new([0xaa; 48]),
    first_signature: SignatureBytes::new([0xbb; 96]),
    deposit_contract: DEPOSIT_CONTRACT,
};
pub(crate) const PAYOUT: Request = Request::Payout { reserved: Vec::new() };
pub(crate) const EXIT: Request = Request::ForceExit { fee_wei: Wei::new(1_000) };

pub(crate) fn refund(scope: RefundScope) -> Request {
    Request::Refund { scope, assignment: BTreeMap::new(), reserved: Vec::new() }
}

pub(crate) fn settlement(amounts: &[u128]) -> Request {
    let amounts = MemberIndex::enumerate(amounts.iter().copied().map(Wei::new)).collect();
    Request::Settlement { amounts, reserved: Vec::new() }
}

/// The last transfer of a settlement that covers the payments up to this block.
pub(crate) fn marker(block: u64) -> Transfer {
    let address = [b"hearthsettle".as_slice(), &block.to_be_bytes()].concat();
    Transfer { to: ExecutionAddress::new(address.try_into().unwrap()), wei: Wei::ZERO }
}

pub(crate) fn node_id(member: usize) -> NodeId {
    NodeId([member as u8; 33])
}

pub(crate) struct Node {
    pub(crate) state: SharedStake,
    pub(crate) cluster: Cluster,
    pub(crate) reading: Reading,
    /// First block whose events its execution client has.
    pub(crate) pruned: usize,
    /// Whether that client serves the transactions of a block.
    pub(crate) has_blocks: bool,
    /// Lie of its only beacon node.
    pub(crate) false_stake: Option<Stake>,
}

impl Node {
    pub(crate) fn rules(&self) -> Rules<'_> {
        self.state.rules(&self.cluster, &self.reading)
    }

    pub(crate) fn payment(&self) -> Result<Payment, Refusal> {
        self.rules().verify()?.payment()
    }

    pub(crate) fn restart(&mut self) {
        let stored: SharedStake =
            serde_json::from_str(&serde_json::to_string(&self.state).unwrap()).unwrap();
        assert_eq!(stored, self.state);
        self.state = stored;
    }

    pub(crate) fn restore(&mut self) {
        self.state = SharedStake::new(self.state.plan().clone(), HOODI).unwrap();
    }

    /// Its execution client reports a final block far ahead.
    pub(crate) fn mislead(&mut self) {
        self.reading.head = 1 << 40;
        self.reading.finalized =
            Some(Finalized { block: 1 << 40, balance: Wei::ZERO, nonce: self.reading.nonce() });
        self.state.observe(&self.cluster, &self.reading).unwrap();
    }

    pub(crate) fn receive(&mut self, author: usize, note: &Note) {
        self.state.receive(&self.cluster, node_id(author), note);
    }

    pub(crate) fn import(&mut self, text: &str) -> Result<(), Refusal> {
        self.state.import(&self.cluster, text)
    }

    pub(crate) fn confirm(&mut self, wallet: ExecutionAddress) -> Result<MemberIndex, Refusal> {
        self.state.confirm_wallet(&self.cluster, &self.reading, wallet, None)
    }

    pub(crate) fn claim(&mut self, wei: u128) -> Result<(), Refusal> {
        self.state.record_claim(&self.cluster, &self.reading, Wei::new(wei))
    }

    pub(crate) fn shortfall(&mut self) -> Shortfall {
        self.state.update_shortfall(&self.cluster, &self.reading);
        self.state.unacknowledged_shortfall()
    }

    pub(crate) fn prove(&mut self, wallet: ExecutionAddress) {
        self.sign_with_wallet(&self.state.trial(&self.cluster, wallet).unwrap());
    }

    /// The member confirms all that the node asks for. The holder of a new wallet has asked for it.
    pub(crate) fn sign(&mut self, review: &Review) -> Result<Signable, Refusal> {
        let new_wallet = if let Action::ReplaceWallet { new, .. } = review.proposal.action {
            Some(new)
        } else {
            None
        };
        let replaced = new_wallet.map(member_of).map(index);
        let confirmed = Confirmations {
            assignment: review.assignment.clone(),
            new_wallet,
            replaced,
            has_done_required_check: true,
        };
        let signable = self.rules().sign(&review.proposal, &confirmed)?;
        self.sign_with_wallet(&signable);
        Ok(signable)
    }

    fn sign_with_wallet(&mut self, signable: &Signable) {
        let (signer, transaction) = (signable.signer(), signable.transaction());
        self.state
            .add_signature(&self.cluster, transaction, signer, sign(signer, transaction.hash()))
            .unwrap();
    }
}

pub(crate) struct World {
    pub(crate) chain: Chain,
    pub(crate) nodes: Vec<Node>,
}

impl World {
    /// After the key ceremony. The parts are in Gwei.
    pub(crate) fn new(parts: &[u64], threshold: u8) -> Self {
        let members = parts
            .iter()
            .enumerate()
            .map(|(at, part)| Member { wallet: account(at, 0), part: Gwei::new(*part) });
        let chain = Chain::new(Plan::new(members.collect(), threshold, [7; 16]).unwrap());
        let state = SharedStake::new(chain.plan.clone(), HOODI).unwrap();
        let node = |member| {
            let nodes = (0..parts.len()).map(node_id).collect();
            let cluster = Cluster {
                validator: VALIDATOR,
                nodes,
                own_node: node_id(member),
                entered_wallet: Some(account(member, 0)),
                recover,
            };
            Node {
                state: state.clone(),
                cluster,
                reading: chain.read(0),
                pruned: 0,
                has_blocks: false,
                false_stake: None,
            }
        };
        Self { nodes: (0..parts.len()).map(node).collect(), chain }
    }

    pub(crate) fn with_four_members() -> Self {
        Self::new(&[8_000_000_000; 4], 3)
    }

    /// With all trials and the Safe.
    pub(crate) fn opened(mut self) -> Self {
        self.nodes.iter_mut().enumerate().for_each(|(member, node)| node.prove(account(member, 0)));
        self.create(0, None);
        self.gossip();
        self
    }

    /// With the final payments of the first members.
    pub(crate) fn paid_by(mut self, count: usize) -> Self {
        (0..count).for_each(|member| self.pay(member).unwrap());
        self.chain.finalize();
        self
    }

    /// With an active validator.
    pub(crate) fn staking(self) -> Self {
        let count = self.nodes.len();
        let mut world = self.opened().paid_by(count);
        world.run(&Request::Deposit);
        world.run(&Request::Deposit);
        world.chain.process_deposits();
        world
    }

    /// A node, after it has read the chain.
    pub(crate) fn node(&mut self, member: usize) -> &mut Node {
        let node = &mut self.nodes[member];
        node.reading =
            self.chain.read(node.pruned.max(node.state.next_unread_block().unwrap_or(0) as usize));
        node.reading.stake = node.false_stake.unwrap_or(node.reading.stake);
        if node.has_blocks {
            node.reading.inputs = self.chain.inputs();
        }
        node.state.observe(&node.cluster, &node.reading).unwrap();
        node
    }

    pub(crate) fn note(&self, author: usize) -> Note {
        let Node { state, cluster, .. } = &self.nodes[author];
        Note::from_bytes(&state.note(cluster).to_bytes()).unwrap()
    }

    pub(crate) fn gossip(&mut self) {
        let count = self.nodes.len();
        (0..count).for_each(|member| _ = self.node(member));
        for author in 0..count {
            let note = self.note(author);
            self.nodes.iter_mut().for_each(|node| node.receive(author, &note));
        }
    }

    pub(crate) fn create(&mut self, member: usize, reserve: Option<MemberIndex>) {
        let call = self.node(member).rules().create(reserve).unwrap();
        assert_eq!(
            self.nodes[member].state.roster().check_call(HOODI, &call),
            Ok(CheckedCall::Create { reserve })
        );
        assert!(self.chain.send(&call));
    }

    pub(crate) fn pay(&mut self, member: usize) -> Result<(), Refusal> {
        let node = self.node(member);
        let call = node.state.begin_payment(node.payment()?, true)?;
        assert_eq!(
            node.state.roster().check_call(HOODI, &call),
            Ok(CheckedCall::Pay { position: index(member) })
        );
        self.chain.pay(call.from.unwrap(), call.value_wei.get());
        Ok(())
    }

    pub(crate) fn propose(&mut self, request: &Request) -> Result<Review, Refusal> {
        self.node(0).rules().propose(request)
    }

    /// The first member proposes, and a threshold signs.
    pub(crate) fn agree(&mut self, request: &Request) -> Root {
        let Review { proposal, hash, .. } = self.propose(request).unwrap();
        for member in 0..self.chain.plan.threshold().into() {
            let node = self.node(member);
            node.sign(&node.rules().review(&proposal).unwrap()).unwrap();
            self.gossip();
        }
        hash
    }

    /// Returns whether the chain has accepted the execution.
    pub(crate) fn execute(&mut self, member: usize, hash: Root) -> Result<bool, Refusal> {
        let node = self.node(member);
        let call = node.rules().execute(hash)?.call;
        node.state.roster().check_call(HOODI, &call).unwrap();
        Ok(self.chain.send(&call))
    }

    /// From the proposal to finality.
    pub(crate) fn run(&mut self, request: &Request) {
        let hash = self.agree(request);
        assert_eq!(self.execute(0, hash), Ok(true));
        self.chain.finalize();
    }

    /// The first three wallets execute a transaction with another tool.
    pub(crate) fn run_outside(&mut self, transaction: &SafeTransaction) {
        self.run_outside_by(&[0, 1, 2], transaction);
    }

    pub(crate) fn run_outside_by(&mut self, signers: &[usize], transaction: &SafeTransaction) {
        let sign_as = |member: &usize| *sign(account(*member, 0), transaction.hash()).as_bytes();
        let signatures = Vec::from_iter(signers.iter().map(sign_as));
        let data = transaction.execution_data(signatures.as_flattened());
        assert!(self.chain.send(&ContractCall {
            from: None,
            to: self.chain.plan.safe(),
            value_wei: Wei::ZERO,
            data
        }));
        self.chain.finalize();
    }

    pub(crate) fn act_outside(&mut self, action: Action) {
        let proposal = Proposal { nonce: self.chain.head().nonce(), action };
        self.run_outside(&proposal.transaction(self.chain.id(), &VALIDATOR));
    }

    /// An entry that a wallet has signed without a node.
    pub(crate) fn forge(&self, wallet: ExecutionAddress, proposal: Proposal) -> Entry {
        let signature = sign(wallet, proposal.transaction(self.chain.id(), &VALIDATOR).hash());
        Entry { proposal, signatures: vec![signature], trial: None }
    }

    pub(crate) fn forge_trial(&self, wallet: ExecutionAddress, member: usize) -> Trial {
        let node = node_id(member);
        Trial {
            node,
            signature: sign(wallet, SafeTransaction::trial(self.chain.id(), node).hash()),
        }
    }

    /// Transfers to the wallets in the plan, at the next nonce.
    pub(crate) fn distribution(&self, amounts: &[u128]) -> Proposal {
        let transfers = amounts
            .iter()
            .enumerate()
            .map(|(member, wei)| Transfer { to: account(member, 0), wei: Wei::new(*wei) });
        let transfers = transfers.filter(|transfer| !transfer.wei.is_zero()).collect();
        Proposal { nonce: self.chain.head().nonce(), action: Action::Distribute { transfers } }
    }

    /// The first member's verdict about such transfers.
    pub(crate) fn review(&mut self, amounts: &[u128]) -> Result<ProposalKind, Refusal> {
        let proposal = self.distribution(amounts);
        self.node(0).rules().review(&proposal).map(|review| review.kind)
    }

    pub(crate) fn received(&self) -> Vec<u128> {
        self.chain.head().money.iter().map(|money| money.received).collect()
    }

    /// Each member's payments, as one node shows them.
    pub(crate) fn paid(&mut self, member: usize) -> Vec<Option<u128>> {
        self.node(member)
            .rules()
            .accounts()
            .members
            .iter()
            .map(|account| account.paid.map(Wei::get))
            .collect()
    }
}
