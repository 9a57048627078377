//! Requests that Hearth refuses. The chain ignores each one, and the simulated chain agrees.

use hearth_api::stake::{CONSOLIDATION_CONTRACT, WITHDRAWAL_CONTRACT};
use hearth_sim::requests::StateResponses;
use hearth_types::{Epoch, ExecutionAddress, Gwei};
use serde_json::Value;

use crate::realchain::chain::{SLOTS, get, validator};
use crate::realchain::http::{bytes, items};
use crate::realchain::life::Life;
use crate::realchain::wallet;

/// Request of the test account. Validators are named by their index or key.
pub(crate) struct Request {
    contract: ExecutionAddress,
    data: Vec<u8>,
    validators: Vec<String>,
}

fn key(name: &str) -> Vec<u8> {
    if name.starts_with("0x") {
        bytes(&name.into())
    } else {
        bytes(&validator(name)["validator"]["pubkey"])
    }
}

impl Request {
    /// Reads arguments of `hearth validator`.
    pub(crate) fn from_arguments(line: &str) -> Self {
        let amount = |ether: &str| {
            ((ether.parse::<f64>().expect("a number") * 1e9) as u64).to_be_bytes().to_vec()
        };
        let (contract, names, last) = match *line.split(' ').collect::<Vec<_>>() {
            ["compound", one] => (CONSOLIDATION_CONTRACT, vec![one], key(one)),
            ["consolidate", one, other] => (CONSOLIDATION_CONTRACT, vec![one, other], key(other)),
            ["withdraw", one, ether] => (WITHDRAWAL_CONTRACT, vec![one], amount(ether)),
            ["force-exit", one] => (WITHDRAWAL_CONTRACT, vec![one], amount("0")),
            _ => panic!("{line} is no request"),
        };
        let data = [key(names[0]), last].concat();
        let validators = names.into_iter().map(str::to_owned).collect();
        Self { contract, data, validators }
    }

    /// Sends it without Hearth, and waits for its block.
    pub(crate) fn send(&self) -> Value {
        wallet::transact(Some(&self.contract.to_string()), 1_000_000_000, &self.data)
    }

    /// All that it can change.
    fn state(&self) -> Vec<Value> {
        let fields = |name| {
            ["withdrawal_credentials", "exit_epoch"]
                .map(|field| validator(name)["validator"][field].take())
        };
        let queues = ["pending_partial_withdrawals", "pending_consolidations"].map(queue);
        let index = validator(&self.validators[0])["index"].take();
        let is_its = |entry: &&Value| {
            [&entry["validator_index"], &entry["source_index"]].contains(&&index)
                && !index.is_null()
        };
        self.validators
            .iter()
            .flat_map(fields)
            .chain(queues.iter().flat_map(items).filter(is_its).cloned())
            .collect()
    }

    /// Whether the simulated chain would accept it in the state of the real one.
    pub(crate) fn is_accepted_in_simulation(&self, life: &Life) -> bool {
        let answers = StateResponses {
            config: &get("/eth/v1/config/spec").expect("Prysm responds"),
            validators: &self.validators.iter().map(validator).filter(Value::is_object).collect(),
            withdrawals: &queue("pending_partial_withdrawals"),
            consolidations: &queue("pending_consolidations"),
            epoch: Epoch::new(life.chain.slot() / SLOTS),
            // On so small a chain, the churn is the least one.
            total_active_balance: Gwei::new(0),
        };
        answers
            .accepts(wallet::ACCOUNT.parse().expect("an address"), self.contract, &self.data)
            .expect("Prysm's answers")
    }
}

fn queue(name: &str) -> Value {
    get(&format!("/eth/v1/beacon/states/head/{name}")).expect("Prysm responds")
}

/// Adds a row for each request, whose refusal must have these words.
pub(crate) async fn expect_ignored(life: &mut Life, requests: &[(String, &str)]) {
    for (line, words) in requests {
        let request = Request::from_arguments(line);
        let told = life.ask(0, &format!("validator {line} --yes"));
        let before = request.state();
        let is_simulated = request.is_accepted_in_simulation(life);
        let receipt = request.send();
        // From Gloas on, the beacon chain processes a request in the block after its payload.
        life.until_slot(life.chain.slot() + 2).await;
        let is_refused = told.starts_with("exit status: 1") && told.contains(words);
        let is_ignored = receipt["status"] == "0x1" && request.state() == before;
        let what = format!("refused, and ignored by both chains: {words}");
        life.row(
            &what,
            is_refused && is_ignored && !is_simulated,
            &(is_ignored, is_simulated, told),
        );
    }
}
