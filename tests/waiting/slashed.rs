//! After a slashing, all validators of the cluster stop until enough operators resume.

use hearth_tests::TestCluster;
use hearth_types::{Slot, ValidatorIndex};

// Shows: slashed-or-exited-validator, slashed-validator
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "waits for a chain: `cargo xtask test --long` runs it"]
async fn after_a_slashing_all_stop_until_three_operators_resume() {
    let slashed = ValidatorIndex::new(0);
    let mut cluster = TestCluster::with_operators(4).slots_per_epoch(2).start().await;
    cluster.until("it votes", |cluster| !cluster.votes_since(Slot::new(0)).is_empty()).await;
    cluster.chain.lock().slash(slashed);
    for moment in ["at once", "after a restart"] {
        for number in 1..=4 {
            cluster
                .until("every operator stops and shows the reason", |cluster| {
                    cluster
                        .ask(number, &["status"])
                        .contains("Not signing: a validator in this cluster was slashed")
                })
                .await;
        }
        let from = cluster.epochs_pass(3).await;
        assert_eq!(cluster.votes_since(from), [], "{moment}");
        if moment == "at once" {
            cluster.restart(&[1, 2, 3, 4]);
        }
    }
    let steps = cluster.ask(1, &["alerts", "fix", "slashed"]);
    assert!(
        steps.contains("]  Stop every other validator client")
            && steps.contains("hearth validator resume"),
        "{steps}"
    );
    let resume = |cluster: &TestCluster, number: u8| {
        let resumed = cluster.ask(number, &["validator", "resume", "--yes"]);
        assert!(resumed.contains("Your node will resume signing"), "{resumed}");
    };
    resume(&cluster, 1);
    resume(&cluster, 2);
    let from = cluster.epochs_pass(2).await;
    assert_eq!(cluster.votes_since(from), [], "two are not enough");
    let from = cluster.head();
    resume(&cluster, 3);
    cluster.until("it votes again", |cluster| !cluster.votes_since(from).is_empty()).await;
    assert!(cluster.votes_since(from).iter().all(|(_, validator)| *validator != slashed));
    assert!(
        cluster.ask(4, &["status"]).contains("was slashed"),
        "operator 4 has resumed without its owner"
    );
}
