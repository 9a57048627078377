//! Stalled beacon nodes, reorgs and requests of the withdrawal address, next to real nodes on the simulated chain.

#![allow(clippy::indexing_slicing, reason = "helpers of a test fail as tests do")]

use std::cell::Cell;

use hearth_api::client::Client;
use hearth_api::message::Role;
use hearth_sim::http::{Behavior, Server};
use hearth_testkit::LATE;
use hearth_tests::{Friends, pubkeys, sign_exit};
use hearth_types::{Slot, ValidatorIndex};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "waits for a chain: `cargo xtask test --long` runs it"]
async fn stalled_beacon_node_of_one_operator_costs_no_block_and_no_head_vote() {
    let mut friends = Friends::new(4, (4_000, 4), |chain| chain.with_blocks_every(1)).await;
    let own = Server::start(friends.chain.clone()).await.expect("a port is free");
    let urls = [friends.url.clone(), own.url()];
    friends.start_at(|number| &urls[usize::from(number == 4)], |_, _| {});
    friends.until("all sign", |friends| friends.ask(4, &["status"]).contains("oldest first: ooo")).await;
    own.stall(true);
    let from = friends.head().next();
    for slot in (from.get()..from.get() + 8).map(Slot::new) {
        friends.until("the next block", |friends| friends.head() > slot.next()).await;
        let chain = friends.chain.lock();
        assert!(chain.paid_in(slot).is_some(), "{LATE} block {slot}: {}", friends.log(1));
        assert_eq!(chain.head_votes(slot), 1, "{LATE} attestation {slot}: {}", friends.log(1));
    }
    assert!(friends.ask(4, &["status"]).contains("no new block"), "{}", friends.ask(4, &["status"]));
    assert!(!friends.log(1).contains("rejected message"), "an honest operator is blamed");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "waits for a chain: `cargo xtask test --long` runs it"]
async fn reorg_and_requests_of_the_withdrawal_address_are_shown() {
    let mut friends = Friends::new(4, (1_500, 4), |chain| chain.with_blocks_every(1)).await;
    let lighthouse =
        Server::start_like(friends.chain.clone(), &Behavior::LIGHTHOUSE).await.expect("a port is free");
    let grandine =
        Server::start_like(friends.chain.clone(), &Behavior::GRANDINE).await.expect("a port is free");
    let urls = [friends.url.clone(), lighthouse.url(), grandine.url(), grandine.url()];
    friends.start_at(|number| &urls[usize::from(number) - 1], |_, _| {});
    friends.until("all sign", |friends| friends.ask(4, &["status"]).contains("oldest first: ooo")).await;
    let shows = |command: &'static str, text: &'static str| {
        move |friends: &Friends| (1..=4).all(|number| friends.ask(number, &[command]).contains(text))
    };
    // Every node has read it, and it is not finalized.
    let removed = Cell::new(Slot::default());
    let has_block = |friends: &Friends| {
        let mut chain = friends.chain.lock();
        removed.set(chain.head().saturating_sub(3));
        chain.paid_in(removed.get()).inspect(|_| chain.orphan(removed.get())).is_some()
    };
    friends.until("a block to remove", has_block).await;
    let line = format!("duty not on the chain duty={}/proposer", removed.get());
    friends
        .until("every operator learns of it", |friends| {
            (1..=4).all(|number| friends.log(number).contains(&line))
        })
        .await;

    friends.chain.lock().set_pending_withdrawal(Some(ValidatorIndex::new(0)));
    for number in 1..=3 {
        let mut window = Client::connect(&friends.home(number), Role::Window).await.expect("the node responds");
        sign_exit(&mut window, pubkeys(friends.folder())[0]).await;
    }
    friends.until("the refusal of the exit", shows("exit", "pending balance")).await;
    friends.chain.lock().set_pending_withdrawal(None);
    friends
        .until("the exit is repeated", |friends| friends.chain.lock().leaves(ValidatorIndex::new(0)).is_some())
        .await;
    assert!(!friends.ask(1, &["alerts"]).contains("have not signed"));
    friends.chain.lock().exit_by_request(ValidatorIndex::new(1));
    friends.until("the warning", shows("alerts", "have not signed the exit of one validator")).await;
    for number in 1..=4 {
        assert!(
            !friends.log(number).contains("not imported"),
            "a repeated block is refused: {}",
            friends.log(number)
        );
    }
}
