//! What an operator is told before they sign an exit, and before a deposit that follows one.

use hearth_api::cluster::ValidatorStage;
use hearth_api::exit::{ExitDetail, ExitRequest, ExitStage};
use hearth_api::shared_stake::SharedAction::{Pay, Propose, Trial};
use hearth_api::shared_stake::{PrepareSharedRequest, SharedChange, SharedIntent};

use super::members::{Members, Node, spare_wallet};
use super::*;

#[tokio::test]
async fn validator_with_one_ether_needs_an_override_to_exit_and_its_deposit_mentions_the_exit() {
    let mut all = Members::new(false).await;
    all.open_payments().await;
    for node in &all.nodes {
        node.act(Pay).await;
    }
    all.finalize();
    all.execute(SharedIntent::Deposit).await;

    let node = &mut all.nodes[0];
    set_stage(node, ValidatorStage::Unfunded);
    let refusal = check_exit(node, false).await.unwrap_err();
    assert!(refusal.contains("--override-stake-check"), "{refusal}");
    let warnings = check_exit(node, true).await.unwrap();
    assert!(warnings.contains("doesn't have its full stake"), "{warnings}");

    for (operators, expected) in [
        (vec![], None),
        (vec![2], Some("already has 1 of the 3 signatures")),
        (vec![1, 2, 3], Some("have already signed an exit")),
    ] {
        if !operators.is_empty() {
            let exit = ExitDetail { operators, stage: ExitStage::Agreeing, refusal: None };
            node.service.host.clusters[0].validators[0].exit = Some(exit);
        }
        let deposit = Propose { proposal: SharedIntent::Deposit };
        let reply = node.prepare(PrepareSharedRequest::new(Some(node.id), deposit)).await.unwrap();
        let warnings = reply.sheet.warnings.concat();
        match expected {
            Some(expected) => assert!(warnings.contains(expected), "{warnings}"),
            None => assert!(!warnings.contains("an exit"), "{warnings}"),
        }
    }
}

#[tokio::test]
async fn exit_is_explained_at_each_stage_of_a_validator() {
    let mut all = Members::new(true).await;
    let node = &mut all.nodes[0];

    set_stage(node, ValidatorStage::Active);
    assert_eq!(check_exit(node, false).await.as_deref(), Ok(""));
    for (stage, expected) in [
        (ValidatorStage::Pending, "isn't active yet"),
        (ValidatorStage::Unknown, "hasn't read the chain yet"),
    ] {
        set_stage(node, stage);
        assert!(check_exit(node, false).await.unwrap().contains(expected), "{stage:?}");
    }

    set_stage(node, ValidatorStage::NotDeposited);
    assert!(check_exit(node, true).await.unwrap_err().contains("isn't on the beacon chain"));
}

#[tokio::test]
async fn exit_warns_but_goes_ahead_if_the_safe_cannot_be_read() {
    let mut all = Members::new(true).await;
    let safe = all.cluster.plan.safe();
    let node = &mut all.nodes[0];
    set_stage(node, ValidatorStage::Active);
    assert_eq!(check_exit(node, false).await.as_deref(), Ok(""));

    // An earlier reading doesn't show that the Safe is still unchanged.
    let client = node.service.host.execution_client.take();
    assert!(check_exit(node, false).await.unwrap().contains("can't check the Safe"));

    node.service.host.execution_client = client;
    all.chain.enable_module(safe, ExecutionAddress::new([9; 20]));
    all.advance(2);
    let node = &mut all.nodes[0];
    assert!(check_exit(node, false).await.unwrap().contains("It has a module"));
    node.service.host.execution_client = None;
    assert!(check_exit(node, false).await.unwrap().contains("It has a module"));
}

#[tokio::test]
async fn exit_warns_until_the_member_has_confirmed_a_new_wallet() {
    let mut all = Members::new(true).await;
    let (position, address) = (hearth_types::MemberIndex::new(3), spare_wallet());
    all.nodes[3].act(Trial { wallet: Some(spare_wallet()) }).await;
    all.execute(SharedIntent::ReplaceWallet { position, wallet: spare_wallet() }).await;

    let node = &mut all.nodes[0];
    set_stage(node, ValidatorStage::Active);
    assert!(check_exit(node, false).await.unwrap().contains("can't check the Safe"));
    node.change(SharedChange::ConfirmWallet { address, replaced: Some(position) }).await.unwrap();
    assert_eq!(check_exit(node, false).await.as_deref(), Ok(""));
}

#[tokio::test]
async fn member_who_has_left_the_cluster_is_warned_before_a_forced_exit() {
    let mut all = Members::new(true).await;
    all.chain.enable_module(all.cluster.plan.safe(), ExecutionAddress::new([9; 20]));
    all.advance(2);
    let node = &mut all.nodes[0];
    node.service.host.clusters.clear();
    node.service.host.left = vec![node.folder.clone()];
    node.restart();

    let exit =
        PrepareStakeRequest::new(StakeKind::ForceExit, &all.cluster.validator.to_string(), None);
    let warnings = Box::pin(node.service.prepare(exit)).await.unwrap().warnings.concat();
    assert!(warnings.contains("It has a module"), "{warnings}");
}

fn set_stage(node: &mut Node, stage: ValidatorStage) {
    node.service.host.clusters[0].validators[0].stage = stage;
}

/// Returns the warnings, or the reason for the refusal.
async fn check_exit(node: &Node, override_stake_check: bool) -> Result<String, String> {
    let validators = vec![node.service.host.clusters[0].validators[0].pubkey];
    let request = ExitRequest { validators, override_stake_check, ..ExitRequest::default() };
    let checked = Box::pin(node.service.check_voluntary_exit(&request)).await;
    checked.map(|warnings| warnings.concat()).map_err(|error| error.remedy)
}
