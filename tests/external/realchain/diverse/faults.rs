//! Faults of real clients, which the status has to name as theirs.

use crate::realchain::chain::SLOTS;
use crate::realchain::consensus::{Client, Pair};
use crate::realchain::life::{Life, OPERATORS, network_options};
use crate::realchain::wallet::ACCOUNT;

/// Operator that signs with a validator client.
const OPERATOR: usize = 0;
const VALIDATOR_API: &str = "127.0.0.1:4600";
/// Start of the task about that client.
const TASK: &str = "Your validator client isn't sending selection proofs";
/// Epochs after its start in which the task appears, also if the client sends its proofs once.
const EPOCHS_TO_TASK: u64 = 7;

/// Lighthouse's validator client with one key share. Version 8.1.0 sends selection proofs only for
/// an epoch in whose first slot it attests.
pub(super) struct ValidatorClient {
    start: u64,
}

impl ValidatorClient {
    /// Follows the manual. `None`: the folder of the programs has no Lighthouse.
    pub(super) fn start(life: &mut Life) -> Option<Self> {
        if !Client::present(&life.chain.programs).contains(&Client::Lighthouse) {
            return None;
        }
        life.nodes[OPERATOR].terminate();
        assert!(life.nodes[OPERATOR].wait(), "the node stops cleanly");
        let export = life.folder.path().join("shares").display().to_string();
        let told =
            life.ask(OPERATOR, &format!("charon export {export} --yes {}", network_options()));
        assert!(told.starts_with("exit status: 0"), "{told}");
        life.restart_adding(OPERATOR, &["--validator-api-address", VALIDATOR_API]);

        let place = "--testnet-dir . --datadir vc";
        let keystore = "shares/validator_keys/keystore-insecure-0";
        let import =
            format!("--keystore {keystore}.json --reuse-password --password-file {keystore}.txt");
        life.chain.output(&format!("lighthouse account validator import {import} {place}"));
        let history = "slashing-protection import shares/slashing-protection.json";
        life.chain.output(&format!("lighthouse account validator {history} {place}"));
        let options =
            format!("--beacon-nodes http://{VALIDATOR_API} --suggested-fee-recipient {ACCOUNT}");
        life.chain.run(
            "vc".into(),
            &format!("lighthouse vc {place} {options} --distributed"),
            || true,
        );
        Some(Self { start: life.chain.slot() })
    }

    /// Adds a row: the status names the validator client.
    pub(super) async fn expect_task(self, life: &mut Life) {
        let last = self.start + EPOCHS_TO_TASK * SLOTS;
        life.expect("a validator client without selection proofs is named", last, async |life| {
            let status = life.ask(OPERATOR, "status");
            status
                .find(TASK)
                .map_or_else(|| (false, status.clone()), |at| (true, status[at..].to_owned()))
        })
        .await;
    }
}

/// Stops the Geth of each beacon node but the first, and adds a row for its operator: the headline
/// names it.
pub(super) async fn expect_stopped_geth_is_named(life: &mut Life, own: &[Pair; OPERATORS]) {
    let others = Vec::from_iter(
        own.iter().enumerate().filter(|(at, pair)| *at > 0 && *at == usize::from(pair.number)),
    );
    for (_, pair) in &others {
        life.chain.stop(&format!("geth{}", pair.number));
    }
    let last = life.chain.slot() + SLOTS / 2;
    for (operator, pair) in others {
        life.expect(
            &format!("a stopped Geth behind {} is named", pair.name()),
            last,
            async |life| {
                let headline = life.view(operator).await.health.sentence;
                (headline.contains("execution client"), headline)
            },
        )
        .await;
    }
}
