//! After a slashing, all validators of the cluster stop until enough operators resume.

use hearth_tests::Friends;
use hearth_types::{Slot, ValidatorIndex};

// Shows: slashed-or-exited-validator, slashed-validator
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "waits for a chain: `cargo xtask test --long` runs it"]
async fn after_a_slashing_all_stop_until_three_operators_resume() {
    let slashed = ValidatorIndex::new(0);
    let mut friends = Friends::new(4, (1_000, 2), |chain| chain).await;
    friends.start(|_, _| {});
    friends.until("it votes", |friends| !friends.votes_since(Slot::new(0)).is_empty()).await;
    friends.chain.lock().slash(slashed);
    for moment in ["at once", "after a restart"] {
        for number in 1..=4 {
            friends
                .until("every operator stops and shows the reason", |friends| {
                    friends
                        .ask(number, &["status"])
                        .contains("Not signing: a validator of this cluster was slashed")
                })
                .await;
        }
        let from = friends.epochs_pass(3).await;
        assert_eq!(friends.votes_since(from), [], "{moment}");
        if moment == "at once" {
            friends.restart(&[1, 2, 3, 4]);
        }
    }
    let steps = friends.ask(1, &["alerts", "fix", "slashed"]);
    assert!(steps.contains("] Stop every other program") && steps.contains("hearth resume"), "{steps}");
    let resume = |friends: &Friends, number: u8| {
        let resumed = friends.ask(number, &["resume", "--yes"]);
        assert!(resumed.contains("This node signs again"), "{resumed}");
    };
    resume(&friends, 1);
    resume(&friends, 2);
    let from = friends.epochs_pass(2).await;
    assert_eq!(friends.votes_since(from), [], "two are not enough");
    let from = friends.head();
    resume(&friends, 3);
    friends.until("it votes again", |friends| !friends.votes_since(from).is_empty()).await;
    assert!(friends.votes_since(from).iter().all(|(_, validator)| *validator != slashed));
    assert!(friends.ask(4, &["status"]).contains("was slashed"), "operator 4 has resumed without its owner");
}
