//! Balances and rewards of a real consensus client, compared with those that a node shows.

use std::collections::BTreeMap;

use hearth_api::client::Client;
use hearth_api::earnings::EarningsView;
use hearth_api::view::NodeView;
use hearth_beacon::{BeaconNode, download};
use hearth_types::{ChainSpec, Epoch, Gwei, Slot, UnixMillis, ValidatorIndex};
use serde_json::Value;

use crate::lodestar::TIMEOUTS;
use crate::wait_for_view;

/// Number of blocks whose rewards are read.
const BLOCKS: u64 = 8;
/// Largest response with the rewards of a block, in bytes.
const REWARD_BYTES: usize = 1 << 20;

/// Balances of the cluster's validators, recorded during the test because clients drop old states.
#[derive(Debug)]
pub struct ClientBalances {
    url: String,
    node: BeaconNode,
    ours: Vec<ValidatorIndex>,
    /// Sum of the balances in the first state of each epoch.
    sums: BTreeMap<Slot, u64>,
}

impl ClientBalances {
    /// Balances of these validators, from the beacon node at `url`.
    pub fn new(url: &str, ours: &[ValidatorIndex]) -> Self {
        let node = BeaconNode::new(url.parse().expect("a URL that was used before"), TIMEOUTS);
        let node = node.expect("a node on loopback needs no certificate");
        Self { url: url.to_owned(), node, ours: ours.to_owned(), sums: BTreeMap::new() }
    }

    /// Reads the first states of an epoch and of the two before it.
    pub async fn note(&mut self, spec: &ChainSpec, epoch: Epoch) {
        for epoch in epoch.get().saturating_sub(2)..=epoch.get() {
            let slot = spec.first_slot(Epoch::new(epoch));
            if self.sums.contains_key(&slot) {
                continue;
            }
            if let Ok(found) = self.node.balances(slot, &self.ours).await {
                self.sums.insert(slot, found.values().map(|it| it.balance.get()).sum());
            }
        }
    }

    /// Waits until the node shows earnings. Balance, earnings and the cost of a missed block must agree with
    /// the client.
    #[allow(clippy::print_stdout, reason = "output of a test")]
    pub async fn check(&mut self, window: &mut Client, spec: &ChainSpec) {
        let earnings = |view: &NodeView| view.clusters.first().map(|cluster| cluster.earnings.clone());
        let is_known = |view: &NodeView| earnings(view).is_some_and(|it| it.at_ms > it.since_ms);
        let view = wait_for_view(window, "earnings", is_known).await;
        let EarningsView { balance, at_ms, total, since_ms, miss, .. } = earnings(&view).unwrap_or_default();
        let [from, to] = [since_ms, at_ms].map(|ms| spec.slot_at(UnixMillis::new(ms)).expect("after genesis"));
        self.note(spec, spec.epoch_of(to)).await;
        let [before, now] = [from, to].map(|slot| *self.sums.get(&slot).expect("the client had this state"));
        assert_eq!(balance.map(Gwei::get), Some(now), "balance in slot {to}");

        // Blocks of Gloas do not show withdrawals, so the earnings can be unknown.
        if total.unknown_hours == 0 || !spec.is_gloas(to) {
            assert!(total.gwei > 0 && total.unknown_hours == 0, "{total:?}");
            let moved = total.deposited.get().cast_signed() - total.withdrawn.get().cast_signed();
            let change = now.cast_signed() - before.cast_signed();
            assert_eq!(total.gwei + moved, change, "earnings from slot {from} to {to}");
        }
        println!("  earned: {} Gwei, as on the chain", total.gwei);

        let cost = miss.expect("the number of validators is known").block.get();
        let mut rewards = Vec::new();
        for slot in to.get().saturating_sub(BLOCKS)..to.get() {
            rewards.extend(self.reward(slot).await);
        }
        // Blocks after an empty slot earn more.
        let agrees = rewards.iter().any(|reward| reward.abs_diff(cost) <= cost / 10);
        assert!(agrees, "a missed block costs {cost} Gwei, rewards of blocks: {rewards:?}");
    }

    /// Reward of the proposer of a slot's block, in Gwei.
    async fn reward(&self, slot: u64) -> Option<u64> {
        let url = format!("{}/eth/v1/beacon/rewards/blocks/{slot}", self.url);
        let answer = download(&url.parse().expect("a URL of our own making"), REWARD_BYTES).await.ok()?;
        let answer: Value = serde_json::from_slice(&answer).expect("beacon nodes answer in JSON");
        answer.pointer("/data/total")?.as_str()?.parse().ok()
    }
}
