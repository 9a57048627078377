//! Four members with 8 ETH each: their wallets, and the states of their nodes.

use std::collections::BTreeMap;

use hearth_crypto::k1::{NodeKey, ethereum_address, recover};
use hearth_shared_stake::abi::number_word;
use hearth_shared_stake::{
    Action, Cluster, Confirmations, LogCoverage, Member, NodeId, Operation, Plan, Proposal,
    Reading, RefundScope, Refusal, Request, Review, Rules, STAKE, SafeTransaction, SharedStake,
    Shortfall, Signable, Signature, Singleton, Stake, Validator, ValidatorLifecycle,
};
use hearth_sim::http::execution::DEPOSIT_CONTRACT;
use hearth_stake::read_safe;
use hearth_types::{
    ContractCall, ExecutionAddress, GWEI_PER_ETH, Gwei, MemberIndex, Root, SignatureBytes,
    ValidatorPubkey, Wei,
};
use tokio::runtime::{Builder, Runtime};

use super::chain::Chain;

pub(super) const ETH: u128 = Wei::ETH.get();
/// Private keys: of the four positions, of [`NEW_WALLET`], and of [`OUTSIDER`].
const KEYS: [u128; 6] = [4, 2, 3, 1, 5, 6];
pub(super) const NEW_WALLET: usize = 4;
/// It sends each call that any account may send.
pub(super) const OUTSIDER: usize = 5;
/// Balance of each wallet at the start.
pub(super) const SAVINGS: u128 = 20 * ETH;
/// Balance of a member after the payment.
pub(super) const BALANCE_AFTER_PAYMENT: u128 = SAVINGS - 8 * ETH;
pub(super) const PAYOUT: Request = Request::Payout { reserved: Vec::new() };
pub(super) const EXIT: Request = Request::ForceExit { fee_wei: Wei::new(1) };
pub(super) const EXITED: Stake =
    Stake::Complete { balance: Gwei::new(0), life: ValidatorLifecycle::Exited };

pub(super) const fn refund(scope: RefundScope) -> Request {
    Request::Refund { scope, assignment: BTreeMap::new(), reserved: Vec::new() }
}

pub(super) fn settlement(amounts: [u128; 4]) -> Request {
    let amounts = MemberIndex::enumerate(amounts.map(Wei::new)).collect();
    Request::Settlement { amounts, reserved: Vec::new() }
}

fn key(holder: usize) -> NodeKey {
    NodeKey::from_bytes(&number_word(KEYS[holder])).expect("a key")
}

pub(super) fn wallet(holder: usize) -> ExecutionAddress {
    ethereum_address(&key(holder).public())
}

pub(super) fn signature(holder: usize, hash: Root) -> Signature {
    Signature::new(key(holder).sign(hash.as_bytes())).expect("a recovery id")
}

pub(super) fn signer_of(digest: &[u8; 32], signature: &[u8; 65]) -> Option<ExecutionAddress> {
    recover(digest, signature).ok().map(|key| ethereum_address(&key))
}

/// Stake of a validator with this many ETH, all final.
pub(super) const fn deposited(eth: u64) -> Stake {
    let (deposited, missing) =
        (Gwei::new(eth * GWEI_PER_ETH), Gwei::new((32 - eth) * GWEI_PER_ETH));
    Stake::Incomplete { deposited, missing, is_settling: false }
}

struct Node {
    cluster: Cluster,
    state: SharedStake,
}

pub(super) struct Members<'a> {
    pub(super) chain: &'a dyn Chain,
    pub(super) plan: Plan,
    /// Answer of the beacon nodes in the next reading.
    pub(super) stake: Stake,
    /// Whether the log scan of the next reading finishes.
    pub(super) reads_logs: bool,
    nodes: [Node; 4],
    /// All nodes read at the same moments, so they share the result.
    reading: Option<Reading>,
    runtime: Runtime,
}

impl<'a> Members<'a> {
    /// Members after their key ceremony.
    pub(super) fn on(chain: &'a dyn Chain) -> Self {
        Self::with_singleton(chain, Singleton::SafeL2)
    }

    pub(super) fn with_singleton(chain: &'a dyn Chain, singleton: Singleton) -> Self {
        let member = |holder| Member { wallet: wallet(holder), part: Gwei::new(8 * GWEI_PER_ETH) };
        let plan = Plan::with_singleton(singleton, (0..4).rev().map(member).collect(), 3, [0; 16])
            .expect("a plan");
        let validator = Validator {
            pubkey: ValidatorPubkey::new([7; 48]),
            first_signature: SignatureBytes::new([8; 96]),
            deposit_contract: DEPOSIT_CONTRACT,
        };
        let ids = [1, 2, 3, 4].map(|byte| NodeId([byte; 33]));
        let nodes = std::array::from_fn(|at| Node {
            cluster: Cluster {
                validator,
                nodes: ids.to_vec(),
                own_node: ids[at],
                entered_wallet: Some(wallet(at)),
                recover: signer_of,
            },
            state: SharedStake::new(plan.clone(), chain.id()).expect("the network is allowed"),
        });
        (0..KEYS.len()).for_each(|holder| chain.fund(wallet(holder), SAVINGS));
        let runtime = Builder::new_current_thread().enable_all().build().expect("a runtime");
        let mut members = Self {
            chain,
            plan,
            stake: deposited(0),
            reads_logs: true,
            nodes,
            reading: None,
            runtime,
        };
        members.settle();
        members
    }

    /// Each node restarts, reads the chain, and sends its note.
    pub(super) fn read(&mut self) {
        let url = self.chain.url();
        let reading = self.runtime.block_on(read_safe(&url, &self.nodes[0].state, self.stake));
        let mut reading = reading.expect("the client responds");
        if !self.reads_logs {
            reading.logs.clear();
            reading.inputs.clear();
            reading.coverage = LogCoverage::Unread;
        }

        for Node { cluster, state } in &mut self.nodes {
            *state = serde_json::from_slice(&serde_json::to_vec(state).expect("JSON"))
                .expect("its own file");
            state.observe(cluster, &reading).expect("the client is right");
            state.update_shortfall(cluster, &reading);
        }
        self.reading = Some(reading);
        (0..4).for_each(|member| self.send_note(member));
    }

    fn send_note(&mut self, member: usize) {
        let Node { cluster, state } = &self.nodes[member];
        let (author, note) = (cluster.own_node, state.note(cluster));
        for peer in self.nodes.iter_mut().filter(|node| node.cluster.own_node != author) {
            peer.state.receive(&peer.cluster, author, &note);
        }
    }

    pub(super) fn settle(&mut self) {
        self.chain.finalize();
        self.read();
    }

    pub(super) fn reading(&self) -> &Reading {
        self.reading.as_ref().expect("the first one is made at the start")
    }

    pub(super) fn rules(&self, member: usize) -> Rules<'_> {
        self.nodes[member].state.rules(&self.nodes[member].cluster, self.reading())
    }

    pub(super) fn balances(&self) -> [u128; 4] {
        std::array::from_fn(|holder| self.chain.balance(wallet(holder)))
    }

    /// The wallet signs, and the member's node sends its note.
    fn sign(&mut self, member: usize, message: &Signable) {
        let holder =
            (0..KEYS.len()).find(|it| wallet(*it) == message.signer()).expect("a known wallet");
        let signature = signature(holder, message.transaction().hash());
        let Node { cluster, state } = &mut self.nodes[member];
        state
            .add_signature(cluster, message.transaction(), message.signer(), signature)
            .expect("it is valid");
        self.send_note(member);
    }

    pub(super) fn prove(&mut self, member: usize, holder: usize) {
        let Node { cluster, state } = &self.nodes[member];
        self.sign(member, &state.trial(cluster, wallet(holder)).expect("the wallet is allowed"));
    }

    pub(super) fn confirm_new_wallet(
        &mut self,
        replaced: Option<MemberIndex>,
    ) -> Result<(), Refusal> {
        let reading = self.reading().clone();
        for Node { cluster, state } in &mut self.nodes {
            state.confirm_wallet(cluster, &reading, wallet(NEW_WALLET), replaced)?;
        }
        Ok(())
    }

    pub(super) fn replace_wallet(&mut self, member: u8) {
        self.prove(member.into(), NEW_WALLET);
        self.decide(&Request::ReplaceWallet {
            position: MemberIndex::new(member),
            new: wallet(NEW_WALLET),
        });
        self.confirm_new_wallet(None).expect("it is an owner");
    }

    pub(super) fn claim(&mut self, member: usize, wei: u128) -> Result<(), Refusal> {
        let reading = self.reading().clone();
        let Node { cluster, state } = &mut self.nodes[member];
        state.record_claim(cluster, &reading, Wei::new(wei))?;
        self.send_note(member);
        Ok(())
    }

    pub(super) fn shortfalls(&self) -> [Shortfall; 4] {
        self.nodes.each_ref().map(|node| node.state.unacknowledged_shortfall())
    }

    /// The Safe's next transaction, as another tool builds it.
    pub(super) fn next_call(
        &self,
        to: ExecutionAddress,
        wei: u128,
        data: Vec<u8>,
    ) -> SafeTransaction {
        let safe = self.nodes[0].state.roster().safe();
        let nonce = self.reading().nonce();
        SafeTransaction {
            safe,
            to,
            value_wei: Wei::new(wei),
            data,
            operation: Operation::Call,
            nonce,
        }
    }

    pub(super) fn next_action(&self, action: Action) -> SafeTransaction {
        let Node { cluster, state } = &self.nodes[0];
        Proposal { nonce: self.reading().nonce(), action }
            .transaction(state.roster().safe(), &cluster.validator)
    }

    /// All members but the second sign and execute it without their nodes. Their tool appends
    /// `suffix` to the call.
    pub(super) fn execute_elsewhere(&mut self, transaction: &SafeTransaction, suffix: &[u8]) {
        let signatures = [0, 2, 3].map(|holder| *signature(holder, transaction.hash()).as_bytes());
        let data = [&transaction.execution_data(signatures.as_flattened()), suffix].concat();
        let call = ContractCall { from: None, to: self.plan.safe(), value_wei: Wei::ZERO, data };
        self.send(&call).expect("the Safe executes it");
        self.settle();
    }

    pub(super) fn send(&self, call: &ContractCall) -> Result<(), String> {
        self.chain
            .send(&ContractCall { from: call.from.or(Some(wallet(OUTSIDER))), ..call.clone() })
    }

    /// Sends ETH to the Safe without asking a node.
    pub(super) fn transfer(&self, holder: usize, value_wei: u128) {
        let call = ContractCall {
            from: Some(wallet(holder)),
            to: self.plan.safe(),
            value_wei: Wei::new(value_wei),
            data: Vec::new(),
        };
        self.send(&call).expect("the Safe takes it");
    }

    pub(super) fn create(&mut self, reserve: Option<MemberIndex>) {
        self.send(&self.rules(0).create(reserve).expect("it is due"))
            .expect("the factory takes it");
        self.read();
    }

    pub(super) fn pay(&mut self, member: usize) -> Result<(), Refusal> {
        let payment = self.rules(member).verify()?.payment()?;
        self.chain
            .send(&self.nodes[member].state.begin_payment(payment, true).expect("it is confirmed"))
            .expect("the Safe takes it");
        Ok(())
    }

    /// All prove their wallets, and this many pay into the new Safe.
    pub(super) fn collect(&mut self, payers: usize) {
        (0..4).for_each(|member| self.prove(member, member));
        self.create(None);
        (0..payers).for_each(|member| self.pay(member).expect("payments are open"));
        self.settle();
    }

    /// Goes to an active validator, with this reward in the Safe.
    pub(super) fn earn(&mut self, wei: u128) {
        self.collect(4);
        self.deposit();
        self.receive(wei);
    }

    /// Makes both deposits.
    pub(super) fn deposit(&mut self) {
        for stake in
            [deposited(1), Stake::Complete { balance: STAKE, life: ValidatorLifecycle::Active }]
        {
            assert_eq!(self.refusal(&PAYOUT), Refusal::StakeIncomplete);
            self.stake = stake;
            self.decide(&Request::Deposit);
        }
    }

    /// The Safe gets a withdrawal.
    pub(super) fn receive(&mut self, wei: u128) {
        self.chain.fund(self.plan.safe(), wei);
        self.settle();
    }

    #[track_caller]
    pub(super) fn review(&self, request: &Request) -> Review {
        self.rules(0).propose(request).expect("the rules allow it")
    }

    #[track_caller]
    pub(super) fn refusal(&self, request: &Request) -> Refusal {
        self.rules(0).propose(request).expect_err("the rules refuse it")
    }

    /// Three members sign, not in the order of their wallets. Returns the call from the node of the
    /// fourth.
    #[track_caller]
    pub(super) fn agree(&mut self, request: &Request) -> ContractCall {
        let review = self.rules(3).propose(request).expect("the rules allow it");
        let replaced = if let Request::ReplaceWallet { position, .. } = request {
            Some(*position)
        } else {
            None
        };
        let confirmed = Confirmations {
            assignment: review.assignment,
            new_wallet: Some(wallet(NEW_WALLET)),
            replaced,
            has_done_required_check: true,
        };
        for member in [3, 0, 2] {
            let message =
                self.rules(member).sign(&review.proposal, &confirmed).expect("each node allows it");
            self.sign(member, &message);
        }
        self.rules(1).execute(review.hash).expect("it has its signatures").call
    }

    /// Agrees and executes. The nodes must recognize the event.
    #[track_caller]
    pub(super) fn decide(&mut self, request: &Request) {
        let unknown = self.rules(1).accounts().unknown_executions;
        let call = self.agree(request);
        self.send(&call).expect("the Safe executes it");
        self.settle();
        assert_eq!(self.rules(1).accounts().unknown_executions, unknown);
    }

    #[track_caller]
    pub(super) fn assert_reverts(&self, call: &ContractCall, code: &str) {
        let reason = self.send(call).expect_err("it reverts");
        assert!(reason.contains(code), "{reason}");
    }
}
