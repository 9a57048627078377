//! The real beacon adapter against simulated beacon nodes whose endpoints all fail now and then.

#![allow(clippy::unwrap_used, reason = "a failure of a helper fails its test")]

mod layer;
mod requests;

use std::cell::Cell;

use futures::future::join_all;
use hearth_beacon::{BeaconNodes, Proposals, Timeouts, connect};
use hearth_duties::{Announcement, BeaconRequest, BeaconResponse, RequestWithDeadline, SignedDuty};
use hearth_sim::http::{Port, Server, SharedChain};
use hearth_types::{BeaconClients, ForkName, UnixMillis};
use hearth_world::responses::failure_of;
use layer::{Hiccup, HiccupLayer};
use requests::{RECIPIENT, SLOT, SLOT_MS, VALIDATOR, every_request, new_chain};

use crate::seeds;

/// One fork for each set of endpoints.
const FORKS: [ForkName; 2] = [ForkName::Fulu, ForkName::Gloas];

thread_local! {
    /// The time on this thread's chain. It stays within [`SLOT`], however slow the machine is.
    static NOW: Cell<UnixMillis> = const { Cell::new(UnixMillis::new(0)) };
}

fn shared_chain(fork: ForkName) -> SharedChain {
    let chain = new_chain(fork);
    NOW.set(chain.spec().slot_start(SLOT));
    SharedChain::new(chain).with_clock(|| NOW.get())
}

/// Starts a beacon node behind each layer, and connects the adapter to them.
async fn start(chain: &SharedChain, layers: &[HiccupLayer]) -> (Vec<Server>, BeaconNodes) {
    let mut servers = Vec::new();
    for layer in layers {
        let port = Port::open(0).await.unwrap();
        let clients = BeaconClients::default();
        servers.push(Server::start_behind(chain.clone(), port, &clients, |all| layer.wrap(all)));
    }
    let urls = Vec::from_iter(servers.iter().map(|server| server.url().parse().unwrap()));
    let (nodes, _) = connect(&urls, Timeouts::default(), |_| {}).await.unwrap();
    (servers, nodes.with_proposals(Proposals { graffiti: None, builder: true }))
}

async fn answer(nodes: &BeaconNodes, query: BeaconRequest, slots: u64) -> BeaconResponse {
    let now = NOW.get();
    nodes
        .answer(RequestWithDeadline { query, until: now.saturating_add(slots * SLOT_MS) }, now)
        .await
}

/// Sends every request to two beacon nodes. At both, the first attempt at any endpoint fails.
async fn succeed_despite_hiccups(seed: u64, fork: ForkName) {
    let chain = shared_chain(fork);
    let layers = [HiccupLayer::default(), HiccupLayer::default()];
    let (servers, nodes) = start(&chain, &layers).await;

    for (number, query) in every_request(fork).into_iter().enumerate() {
        // Six seeds in a row give every request each kind of hiccup at each node.
        for (node, layer) in layers.iter().enumerate() {
            let kinds = Hiccup::ALL.into_iter().cycle().skip((seed % 6) as usize + number + node);
            let count = 1 + usize::from((seed / 6 + (number + node) as u64).is_multiple_of(3));
            // A beacon node that calls an exit invalid has the last word.
            let is_exit =
                matches!(query, BeaconRequest::Submit { finished: SignedDuty::Exits(_), .. });
            let kinds = kinds.filter(|kind| !is_exit || *kind != Hiccup::Status(400));
            layer.fail_next(kinds.take(count).collect());
        }

        // Preferences are repeated until shortly before their deadline.
        let is_repeated = matches!(query, BeaconRequest::Announce(Announcement::Preferences(_)));
        let response = answer(&nodes, query.clone(), if is_repeated { 4 } else { 200 }).await;
        assert_eq!(failure_of(&response), None, "seed {seed}, {fork:?}: {query:?}");
        let mut attempts = layers.iter().flat_map(HiccupLayer::attempts);
        assert!(attempts.any(|(_, count)| count > 1), "no retry in seed {seed}: {query:?}");

        // Let the beacon nodes finish importing the block.
        if let Some(import) = chain.lock().import(SLOT) {
            NOW.set(import.ends);
        }
    }

    let mut chain = chain.lock();
    let context = format!("seed {seed}, {fork:?}");
    assert!(chain.has_vote(SLOT, VALIDATOR) && chain.leaves(VALIDATOR).is_some(), "{context}");
    assert!(chain.paid_in(SLOT).is_some(), "{context}");
    for (name, counts) in chain.served(SLOT, false) {
        // Preferences are sent ahead of their slot, so they're checked below.
        assert!(counts.done == counts.due || name == "proposer preference", "{context}: {name}");
    }
    for server in &servers {
        let next = chain.produce(
            server.id(),
            SLOT.next(),
            SLOT,
            &requests::randao_reveal(fork).into(),
            false,
        );
        assert_eq!(next.unwrap().fee_recipient, RECIPIENT, "{context}");
    }
    assert_eq!(chain.slashable_pairs(), [], "{context}");
}

// Shows: retry-until-deadline
#[test]
fn seeded_every_request_succeeds_although_its_first_attempts_fail() {
    let run = |seed, fork| {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(Box::pin(succeed_despite_hiccups(seed, fork)));
    };
    // The runs mostly wait, so several share the time.
    for batch in Vec::from_iter(seeds(6)).chunks(6) {
        std::thread::scope(|scope| {
            for (seed, fork) in batch.iter().flat_map(|seed| FORKS.map(|fork| (*seed, fork))) {
                scope.spawn(move || run(seed, fork));
            }
        });
    }
}

// Shows: across-heze
#[tokio::test]
async fn heze_block_that_does_not_fit_the_draft_is_refused_and_every_other_request_succeeds() {
    for fits in [true, false] {
        let chain = new_chain(ForkName::Heze);
        NOW.set(chain.spec().slot_start(SLOT));
        let chain = if fits { chain } else { chain.with_outdated_draft() };
        let chain = SharedChain::new(chain).with_clock(|| NOW.get());
        let (_servers, nodes) = start(&chain, &[HiccupLayer::default()]).await;

        for query in every_request(ForkName::Heze) {
            let is_refused = !fits && matches!(query, BeaconRequest::Block { .. });
            let is_repeated =
                matches!(query, BeaconRequest::Announce(Announcement::Preferences(_)));
            let slots = if is_refused || is_repeated { 4 } else { 200 };
            let response = answer(&nodes, query.clone(), slots).await;

            let failure = format!("{:?}", failure_of(&response));
            let expected = if is_refused { "draft of the heze upgrade" } else { "None" };
            assert!(failure.contains(expected), "{failure} for {query:?}");
            if let Some(import) = chain.lock().import(SLOT) {
                NOW.set(import.ends);
            }
        }
        assert!(nodes.status().borrow().iter().all(|status| status.usable() && !status.refusing));
    }
}

#[tokio::test]
async fn beacon_node_that_refuses_everything_gets_at_most_ten_attempts_in_a_slot() {
    for fork in FORKS {
        for refusal in [Hiccup::Status(400), Hiccup::Status(500), Hiccup::Closed] {
            let chain = shared_chain(fork);
            let mut clients = Vec::new();
            for query in every_request(fork) {
                let layer = HiccupLayer::default();
                let (server, nodes) = start(&chain, std::slice::from_ref(&layer)).await;
                layer.fail_next(vec![refusal; 1_000]);
                clients.push((query, layer, server, nodes));
            }

            join_all(clients.iter().map(|(query, .., nodes)| answer(nodes, query.clone(), 1)))
                .await;
            for (query, layer, ..) in &clients {
                for (uri, count) in layer.attempts() {
                    // After a lost connection, the check of the node and the duty's own sync check
                    // both go with each attempt.
                    let per_attempt = if uri == "/eth/v1/node/syncing" { 2 } else { 1 };
                    assert!(
                        count <= 10 * per_attempt,
                        "{count} times {uri} after {refusal:?}: {query:?}"
                    );
                }
            }
        }
    }
}
