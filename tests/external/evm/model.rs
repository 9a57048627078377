//! The practice chain of a rehearsal, which models a Safe without an EVM.

use hearth_sim::http::practice::SLOT_MS;
use hearth_sim::http::{Server, SharedChain};
use hearth_tests::new_chain;
use hearth_types::{ContractCall, ExecutionAddress, Network};
use tokio::runtime::Runtime;

use super::chain::Chain;

/// With the single slot of a rehearsal, a block would be final after the next transaction.
const SLOTS: u64 = 8;

pub(super) struct Model {
    chain: SharedChain,
    server: Server,
    _runtime: Runtime,
}

impl Model {
    pub(super) fn start() -> Self {
        let runtime = Runtime::new().expect("threads can start");
        let chain = SharedChain::practice(new_chain(SLOT_MS, SLOTS));
        let server = runtime.block_on(Server::start(chain.clone())).expect("a port is free");
        Self { chain, server, _runtime: runtime }
    }

    fn pass(&self, slots: u64) {
        for _ in 0..slots {
            let next = self.chain.lock().head().next();
            self.chain.advance_to(next);
        }
    }

    /// The execution client shows a block one slot later.
    fn change<T>(&self, change: impl FnOnce(&SharedChain) -> T) -> T {
        let result = change(&self.chain);
        self.pass(2);
        result
    }
}

impl Chain for Model {
    fn id(&self) -> u64 {
        Network::practice().chain_id
    }

    fn url(&self) -> String {
        self.server.execution_url()
    }

    fn send(&self, call: &ContractCall) -> Result<(), String> {
        self.change(|chain| chain.pay(call)).map(drop).map_err(|error| error.to_string())
    }

    fn finalize(&self) {
        self.pass(3 * SLOTS);
    }

    fn balance(&self, account: ExecutionAddress) -> u128 {
        self.chain.balance_of(account)
    }

    fn fund(&self, account: ExecutionAddress, wei: u128) {
        self.change(|chain| chain.fund(account, wei));
    }

    fn reject_ether(&self, wallet: ExecutionAddress, rejects: bool) {
        self.change(|chain| chain.reject_ether(wallet, rejects));
    }

    fn enable_module(&self, safe: ExecutionAddress, module: ExecutionAddress) {
        self.change(|chain| chain.enable_module(safe, module));
    }

    fn remove_contract(&self, contract: ExecutionAddress) {
        self.change(|chain| chain.remove_contract(contract));
    }
}
