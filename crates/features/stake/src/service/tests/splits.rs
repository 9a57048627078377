//! The checks before a split, on a simulated chain.

use hearth_shared_stake::FACTORY;
use hearth_types::Root;
use hearth_types::typed::checksum_address;

use super::members::Members;
use super::*;
use crate::testing::credentials;

#[tokio::test]
async fn split_is_refused_while_a_client_or_the_network_is_missing() {
    let mut all = solo_validator().await;
    let keys = [all.cluster.validator];
    let address = checksum_address(&all.cluster.stake.withdrawal_address(&keys[0]).unwrap());
    let service = &mut all.nodes[0].service;
    let check = async |service: &StakeService<SlowHost>| {
        Box::pin(service.check_split_plan(&keys, "practice", &address)).await
    };
    assert_eq!(check(service).await, Ok(Root::new([7; 32])));

    service.host.execution_client = None;
    assert_unknown(check(service).await, "set execution-client");
    service.host.test_network = None;
    assert_unknown(check(service).await, "doesn't recognize the network");
    service.host.beacons = None;
    assert_unknown(check(service).await, "set beacon-nodes");
}

#[tokio::test]
async fn validator_is_only_offered_once_it_is_known_whether_it_may_belong_to_a_pool() {
    let mut all = solo_validator().await;
    let key = all.cluster.validator;
    let service = &mut all.nodes[0].service;
    let find = async |service: &StakeService<SlowHost>| {
        Box::pin(service.find_splittable_validators(vec![key], None)).await
    };
    let withdraw_to = |address| all.chain.deposits().set_credentials(key, credentials(1, address));

    withdraw_to(ExecutionAddress::new([0xcc; 20]));
    let wallet = find(service).await.unwrap();
    assert_eq!((wallet.validators.len(), wallet.warning), (1, None));

    // Safe's factory is a contract that Hearth doesn't know as a withdrawal address.
    withdraw_to(FACTORY);
    let warning = find(service).await.unwrap().warning.unwrap();
    for part in ["doesn't recognize", "wrong fee recipient", "recreate keys"] {
        assert!(warning.contains(part), "{part}: {warning}");
    }

    service.host.execution_client = None;
    assert_unknown(find(service).await, "set execution-client");
}

/// An active validator that isn't in a cluster of the first node.
async fn solo_validator() -> Members {
    let mut all = Members::new(true).await;
    let host = &mut all.nodes[0].service.host;
    host.test_network = Some(Network::practice());
    host.clusters.clear();
    all
}

fn assert_unknown<T: std::fmt::Debug>(result: Result<T, Objection>, part: &str) {
    let is_expected = matches!(&result, Err(Objection::Unknown(reason)) if reason.contains(part));
    assert!(is_expected, "{part}: {result:?}");
}
