//! Attestations of single validators in a block.

use hearth_beacon::{Attesters, BeaconNodes, Timeouts};
use hearth_types::{Slot, ValidatorIndex};
use serde_json::json;

use crate::activity::syncing;
use crate::support::{Act, FakeNode, connected, respond};

const COMMITTEES: &str = "/eth/v1/beacon/states/head/committees";

/// The block of slot 35 has the bits of the first and the last of these members.
fn committees(members: &[&str]) -> Act {
    let first = json!({ "index": "0", "slot": "34", "validators": members });
    respond(200, &json!({ "data": [first, { "index": "1", "slot": "34", "validators": ["5", "6", "7"] }] }))
}

/// Which of the validators 1 and 2 have an attestation in a block. `None`: the request has failed.
async fn attested(nodes: &BeaconNodes, slot: u64) -> Option<Vec<u64>> {
    let attesters =
        Attesters { validators: [1, 2].map(ValidatorIndex::new).into(), slots: [Slot::new(34)].into() };
    let votes = nodes.votes_in_block(Slot::new(slot), &attesters).await.ok()?;
    Some(votes.iter().map(|(validator, _)| validator.get()).collect())
}

#[tokio::test]
async fn bits_count_for_the_members_of_the_current_branch() {
    let node = FakeNode::healthy().await;
    node.script("/eth/v1/node/syncing", [syncing(36, false)]);
    let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
    for (members, expected) in [
        (&["1", "2", "3", "4"][..], Some(vec![1])),
        (&["3", "1", "4", "2"], Some(vec![2])),
        (&["1", "2"], None),
    ] {
        node.script(COMMITTEES, [committees(members)]);
        assert_eq!(attested(&nodes, 35).await, expected, "{members:?}");
    }
}

#[tokio::test]
async fn slot_is_empty_only_for_a_node_that_has_passed_it() {
    for (head, expected) in [(35, None), (37, Some(Vec::new()))] {
        let node = FakeNode::healthy().await;
        node.script("/eth/v1/node/syncing", [syncing(head, false)]);
        let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
        assert_eq!(attested(&nodes, 36).await, expected, "head {head}");
    }
}
