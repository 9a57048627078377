//! Every route to an exit names all changes of the Safe that would receive the stake.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use hearth_api::check::Objection;
use hearth_api::cluster::ClusterReply;
use hearth_api::deposit::{DepositProgress, DepositReply, DepositView};
use hearth_api::error::UiError;
use hearth_api::exit::ExitRequest;
use hearth_api::lido::LidoValidator;
use hearth_api::shared_stake::SharedStakeView;
use hearth_api::stake::{PrepareStakeRequest, StakeAnnouncement, StakeKind, StakeView};
use hearth_beacon::BeaconNodes;
use hearth_cluster::{
    Blueprint, Creation, Keys, SharedCluster, StakePlan, VerifyOptions, create_cluster,
};
use hearth_settings::Settings;
use hearth_shared_stake::abi::{address_word, number_word};
use hearth_shared_stake::{Plan, SafeChange, SafeChanges, Warning};
use hearth_stake::{Host, NodeFacts, StakeFolder, StakeService};
use hearth_types::{ClusterId, ExecutionAddress, Gwei, Network, ValidatorPubkey};
use serde_json::json;

use super::anvil::{Anvil, encode};
use super::chain::Chain;
use super::members::{EXIT, Members, wallet};

#[test]
fn every_exit_warns_that_an_owner_is_gone_and_the_threshold_is_lower() {
    let Some(anvil) = Anvil::start() else { return };
    let mut members = Members::on(&anvil);
    members.earn(0);

    let home = tempfile::tempdir().expect("a temporary folder");
    let (node, validator) = start_node(home.path(), &members.plan, &anvil);
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    let warnings_by_route = |members: &Members| {
        let voluntary = ExitRequest { validators: vec![validator], ..ExitRequest::default() };
        let voluntary = runtime.block_on(Box::pin(node.check_voluntary_exit(&voluntary)));
        let by_file = PrepareStakeRequest::new(StakeKind::ForceExit, &validator.to_string(), None);
        let by_file = runtime.block_on(Box::pin(node.prepare(by_file)));
        [
            voluntary.expect("it is allowed").concat(),
            by_file.expect("it is allowed").warnings.concat(),
            members.review(&EXIT).warnings.iter().map(ToString::to_string).collect(),
        ]
    };
    for warnings in warnings_by_route(&members) {
        assert!(!warnings.contains("Safe"), "{warnings}");
    }

    // Three wallets remove the fourth, and set the threshold to 1.
    let words = [address_word(&wallet(0)), address_word(&wallet(1)), number_word(1)];
    let data = encode("removeOwner(address,address,uint256)", &words);
    members.execute_elsewhere(&members.next_call(members.plan.safe(), 0, data), &[]);

    let changes = SafeChanges::new([SafeChange::Owners, SafeChange::Threshold]).expect("two");
    let expected = Warning::ExitIntoChangedSafe(changes).to_string();
    assert!(expected.contains("Its owners have changed. Its approval threshold has changed."));
    for warnings in warnings_by_route(&members) {
        assert!(warnings.contains(&expected), "{warnings}");
    }
}

/// Creates a cluster for the plan, and returns one member's service and the validator's key.
fn start_node(
    home: &Path,
    plan: &Plan,
    anvil: &Anvil,
) -> (StakeService<MemberNode>, ValidatorPubkey) {
    let network = Network::public().find(|it| it.chain_id == anvil.id()).expect("Hoodi");
    let name = network.name.clone();
    let mut creation = Creation::for_tests(home, 4, network.fork_version).paying(plan.safe());
    if let Blueprint::Options { options, .. } = &mut creation.blueprint {
        options.network = network;
    }
    let created = create_cluster(&creation, Keys::Fresh(1), &mut |_, _| true).expect("a cluster");
    let path = created.folders[0].clone();
    let options = VerifyOptions::from_settings(&Settings::load(&path).expect("its settings"));
    let shared = SharedCluster::adopt(&path, &options, plan.clone()).expect("the plan fits");

    let safe = plan.safe();
    let cluster = json!({
        "cluster": shared.id, "name": "", "created": "", "lock_version": "", "needed": 3,
        "network": name, "words": "", "cluster_words": [], "operators": [],
        "validators": [{
            "pubkey": shared.validator, "stage": "active", "fee_recipient": safe,
            "withdrawal_address": safe, "paid_out": false,
        }],
    });
    let cluster = serde_json::from_value(cluster).expect("a cluster's details");
    let service = StakeService::new(&path, MemberNode { cluster, execution_client: anvil.url() });
    service.add_folder(shared.id, StakeFolder { path, options });
    (service, shared.validator)
}

/// A node with one cluster and an execution client, but no beacon node.
struct MemberNode {
    cluster: ClusterReply,
    execution_client: String,
}

impl Host for MemberNode {
    fn facts(&self) -> NodeFacts {
        NodeFacts::default()
    }

    fn show_deposit(&self, _cluster: ClusterId, _deposit: DepositView) {}

    fn show(&self, _stake: StakeView) {}

    fn show_shared(&self, _cluster: ClusterId, _shared: SharedStakeView) {}

    fn shared_notes(&self, _cluster: ClusterId) -> Vec<(u8, Vec<u8>)> {
        Vec::new()
    }

    async fn send_shared_note(&self, _cluster: ClusterId, _note: Vec<u8>) {}

    fn left_folders(&self) -> Vec<StakeFolder> {
        Vec::new()
    }

    fn beacons(&self) -> Option<Arc<BeaconNodes>> {
        None
    }

    fn execution_client(&self) -> Option<String> {
        Some(self.execution_client.clone())
    }

    fn uses_builders(&self) -> bool {
        false
    }

    fn test_network(&self) -> Option<Network> {
        None
    }

    async fn clusters(&self) -> Vec<ClusterReply> {
        vec![self.cluster.clone()]
    }

    fn operators(&self, _cluster: ClusterId) -> Option<hearth_stake::Operators> {
        None
    }

    async fn has_tested_backup(&self, _cluster: ClusterId) -> bool {
        false
    }

    fn ssv_validators(&self) -> Vec<ValidatorPubkey> {
        Vec::new()
    }

    fn plan(&self, _cluster: ClusterId) -> Option<StakePlan> {
        None
    }

    async fn deposit_files(&self, _cluster: ClusterId) -> Result<DepositReply, UiError> {
        Ok(DepositReply::default())
    }

    async fn check_registration(
        &self,
        _file: &std::path::Path,
        _keys: &[ValidatorPubkey],
    ) -> Result<BTreeSet<ExecutionAddress>, Objection> {
        Ok(BTreeSet::new())
    }

    fn lido_in_ssv_network(&self) -> Vec<LidoValidator> {
        Vec::new()
    }

    async fn check_copies(
        &self,
        _keys: &[ValidatorPubkey],
        _are_own: bool,
        _is_first_deposit: bool,
    ) -> Result<Option<String>, Objection> {
        Ok(None)
    }

    async fn announce_deposit(
        &self,
        _cluster: ClusterId,
        _progress: DepositProgress,
        _stake_before: Gwei,
    ) -> Result<(), UiError> {
        Ok(())
    }

    async fn announce(
        &self,
        _cluster: ClusterId,
        _requests: &[StakeAnnouncement],
    ) -> Option<Vec<(String, StakeAnnouncement)>> {
        None
    }
}
