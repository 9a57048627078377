//! Existing validators that may belong to a staking pool.

use hearth_api::split::OpenKeystoresReply;
use hearth_shared_stake::FACTORY;

use super::members::{Members, Node};
use super::*;

#[tokio::test]
async fn validator_of_an_unknown_contract_gets_no_default_fee_recipient() {
    let mut all = Members::new(true).await;
    let node = &mut all.nodes[0];
    node.service.host.test_network = Some(Network::practice());

    let wallet = check(node, node.wallet).await;
    assert!(!wallet.needs_fee_recipient);
    assert_eq!(wallet.warning.as_deref(), Some("An earlier warning."));

    // Safe's factory is a contract that Hearth doesn't know as a withdrawal address.
    let contract = check(node, FACTORY).await;
    node.service.host.execution_client = None;
    let unchecked = check(node, node.wallet).await;

    assert!(contract.needs_fee_recipient && !unchecked.needs_fee_recipient);
    for (reply, reason) in [(contract, "doesn't recognize"), (unchecked, "can't tell")] {
        let warning = reply.warning.unwrap();
        for part in [reason, "wrong fee recipient", "recreate keys", "An earlier warning."] {
            assert!(warning.contains(part), "{part}: {warning}");
        }
    }
}

async fn check(node: &Node, address: ExecutionAddress) -> OpenKeystoresReply {
    let mut reply = OpenKeystoresReply {
        withdrawal_address: Some(hearth_types::typed::checksum_address(&address)),
        warning: Some("An earlier warning.".into()),
        ..OpenKeystoresReply::default()
    };
    Box::pin(node.service.check_for_pool(&mut reply)).await;
    reply
}
