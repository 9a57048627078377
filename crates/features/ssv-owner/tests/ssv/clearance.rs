//! Registration, its check and reactivation, while another program may sign.

use std::sync::{Arc, Mutex};

use hearth_api::ssv_changes::{SsvChange, SsvPrepared};
use hearth_home::Installation;
use hearth_ssv_owner::commands::{
    ChainError, ChainSource, ChangeOrder, KeysharesFile, SignerSources, Subject, check_before_registration,
    plan_registration, prepare_change,
};
use hearth_types::ValidatorPubkey;
use tempfile::TempDir;

use crate::entered;
use crate::ssv_world::beacon::{Rewards, serve_active};
use crate::ssv_world::{Contract, owner, serve, split};

#[test]
fn validator_whose_old_client_still_attests_gets_no_registration() {
    let world = World::new();
    let attesting = [serve_active(&[world.key(1)], Rewards::Attested)];
    for refusal in world.register(&attesting).map(Result::unwrap_err) {
        let text = refusal.to_string();
        assert!(text.contains(&world.key(1).abbreviated()) && text.contains("Stop every program"), "{text}");
        assert!(matches!(refusal, ChainError::Start(refusal) if refusal.retry_time().is_some()));
    }

    let stopped = [serve_active(&[world.key(1)], Rewards::Missed)];
    for warnings in world.register(&stopped).map(Result::unwrap) {
        assert!(!warnings.contains(UNCHECKED), "{warnings}");
    }
}

#[test]
fn registered_validators_may_attest_while_the_others_are_registered() {
    let world = World::new();
    let first = [serve_active(&[world.key(0)], Rewards::Attested)];
    world.contract.lock().unwrap().add_funded(&world.file.validators()[0]);
    for warnings in world.register(&first).map(Result::unwrap) {
        assert!(!warnings.contains(UNCHECKED), "{warnings}");
    }
}

#[test]
fn active_validator_is_refused_if_no_beacon_node_shows_its_rewards() {
    let world = World::new();
    let beacon_nodes = [serve_active(&[world.key(0)], Rewards::Unavailable)];
    for refusal in world.register(&beacon_nodes).map(Result::unwrap_err) {
        assert!(refusal.to_string().contains("reports attestation rewards"), "{refusal}");
    }
}

#[test]
fn without_a_beacon_node_a_registration_warns_and_a_reactivation_is_refused() {
    let world = World::new();
    for warnings in world.register(&[]).map(Result::unwrap) {
        assert!(warnings.contains(UNCHECKED), "{warnings}");
    }

    world.liquidate();
    let refusal = world.reactivate(&[]).unwrap_err();
    assert!(refusal.to_string().contains("no beacon node answers"), "{refusal}");
}

#[test]
fn liquidated_validator_is_reactivated_only_while_it_is_silent() {
    let world = World::new();
    world.liquidate();
    let refusal = world.reactivate(&[serve_active(&[world.key(0)], Rewards::Attested)]).unwrap_err();
    assert!(refusal.to_string().contains("another signer"), "{refusal}");

    let prepared = world.reactivate(&[serve_active(&[world.key(0)], Rewards::Missed)]).unwrap();
    assert!(prepared.transaction.title.starts_with("Reactivate"));
}

#[test]
fn clusters_of_this_computer_are_checked_without_a_beacon_node() {
    let world = World::new();
    std::fs::write(world.folder.path().join("clusters"), "not a folder").unwrap();
    let [checked, planned] = world.register(&[]).map(Result::unwrap_err);
    world.liquidate();
    for refusal in [checked, planned, world.reactivate(&[]).unwrap_err()] {
        assert!(refusal.to_string().contains("may already have a key share"), "{refusal}");
    }
}

const UNCHECKED: &str = "not checked whether another program signs";

/// An owner with the key shares of two validators.
struct World {
    folder: TempDir,
    installation: Installation,
    contract: Arc<Mutex<Contract>>,
    url: String,
    file: KeysharesFile,
}

impl World {
    fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let installation = Installation::at(folder.path().join("state"));
        let contract = Arc::new(Mutex::new(Contract::new()));
        let url = serve(&contract);
        let file = split(folder.path(), "keyshares.json", (2, 0));
        Self { folder, installation, contract, url, file }
    }

    fn key(&self, position: usize) -> ValidatorPubkey {
        self.file.validators()[position].validator()
    }

    fn source(&self) -> ChainSource<'_> {
        ChainSource { execution_client: &self.url, installation: &self.installation, private: None }
    }

    /// Warnings of the check, and of the transaction.
    fn register(&self, beacon_nodes: &[String]) -> [Result<String, ChainError>; 2] {
        let signers = SignerSources { home: self.folder.path(), beacon_nodes };
        let checked = check_before_registration(&self.file, signers, self.source(), &mut |_, _| true);
        let planned = plan_registration(&self.file, entered(30, 32), signers, self.source(), &mut |_, _| true);
        [
            checked.map(|(_, clearance)| clearance.warning().unwrap_or_default()),
            planned.map(|plan| plan.unwrap().warnings().join(" ")),
        ]
    }

    /// Registers the first validator in a liquidated cluster.
    fn liquidate(&self) {
        self.contract.lock().unwrap().add(&self.file.validators()[0]);
    }

    fn reactivate(&self, beacon_nodes: &[String]) -> Result<SsvPrepared, ChainError> {
        let change = &SsvChange::Reactivate { days: 90 };
        let home = self.folder.path();
        let order =
            ChangeOrder { subject: Subject::Owner(owner()), operators: &[], change, beacon_nodes, home };
        prepare_change(order, self.source(), &mut |_, _| true)
    }
}
