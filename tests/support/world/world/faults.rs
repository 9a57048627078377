//! Faults of the network, and dishonest operators.

use std::collections::BTreeSet;
use std::ops::Range;

use hearth_types::UnixMillis;
use rand::RngExt;
use rand_chacha::ChaCha20Rng;

use super::Lie;

/// Fault of the network or of beacon nodes.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Disturbance {
    /// Percentage of lost messages.
    LossPercent(u8),
    /// Random additional delay up to this many milliseconds, so that messages can overtake each
    /// other.
    DelayUpToMs(u64),
    /// Additional delay of every message in milliseconds.
    DelayMs(u64),
    /// Percentage of duplicated messages.
    DuplicatePercent(u8),
    /// Network split between these operators (from 1) and all others.
    Split(BTreeSet<u8>),
    /// Messages from the first operator to the second are lost. The other direction works.
    OneWay(u8, u8),
    /// Every push of a block's contents is lost. Requests and their responses arrive.
    LostPushes,
    /// The beacon nodes of these programs have another head.
    OtherHead(BTreeSet<u8>),
    /// The beacon nodes of these programs have not received the last reorg.
    OldHistory(BTreeSet<u8>),
    /// The beacon nodes of these programs are syncing or overloaded, and reject every request.
    NoBeaconNode(BTreeSet<u8>),
    /// The beacon nodes of these programs respond this many milliseconds later.
    SlowBeaconNode(BTreeSet<u8>, u64),
    /// The beacon nodes of these programs build blocks, but refuse to publish a payload.
    RefusedPayloads(BTreeSet<u8>),
    /// The beacon nodes of these programs build blocks, but refuse to publish them.
    RefusedBlocks(BTreeSet<u8>),
    /// The same, but they neither publish a block nor respond.
    StalledBlocks(BTreeSet<u8>),
    /// These programs all use the beacon nodes of the first of them.
    SharedBeaconNode(BTreeSet<u8>),
}

/// Behavior of an operator.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Behaviour {
    /// Follows the protocol.
    Honest,
    /// Proposes different values to different operators when it is the leader.
    Equivocator,
    /// Sends nothing.
    Mute,
    /// Sends old messages again, to any operator at any time.
    Replayer,
    /// Sends invalid signatures.
    Forger,
    /// Also signs another head.
    DoubleSigner,
    /// Sends its partial signatures to all operators except one.
    Withholder,
    /// Follows the protocol, except for the parts that it sends after Izar.
    BadParts(BadParts),
    /// Runs several programs with the same keys.
    Duplicate,
    /// Follows the protocol with Charon 1 instead of Hearth. It prepares every proposal without a
    /// check, and stores nothing for the others. It does not know history queries. Its validator
    /// client has the signing history.
    Charon,
    /// Supports and signs everything, and proposes false values when it is the leader. After a
    /// decision on one, it withholds its votes from one operator. It sends them once that operator
    /// has accepted the proof as something that it may have signed.
    LyingLeader(Lie),
}

/// What's wrong with an operator's parts, in both rounds.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum BadParts {
    /// They have the right length, and other bytes for each peer.
    Wrong,
    /// It sends none.
    Missing,
    /// They're up to 20 seconds late.
    Late,
    /// Each peer gets the right and wrong ones, in any order.
    TwoFaced,
}

impl Behaviour {
    /// Whether the operator follows the protocol, with any program.
    pub(super) const fn is_honest(self) -> bool {
        matches!(self, Self::Honest | Self::Charon)
    }

    /// Whether the operator prepares every proposal.
    pub(super) const fn supports_everything(self) -> bool {
        matches!(self, Self::Charon | Self::LyingLeader(_))
    }
}

/// Beacon node with its faults.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct BeaconNode {
    /// Number of the program that uses it.
    pub(super) number: u8,
    pub(super) other_head: bool,
    pub(super) old_history: bool,
    pub(super) refuses: bool,
    pub(super) refuses_payloads: bool,
    pub(super) refuses_blocks: bool,
    pub(super) stalls_blocks: bool,
    pub(super) slower_ms: u64,
}

/// Disturbances with their time ranges.
#[derive(Debug, Default)]
pub(super) struct Faults {
    active: Vec<(Range<UnixMillis>, Disturbance)>,
}

impl Faults {
    pub(super) fn add(&mut self, when: Range<UnixMillis>, disturbance: Disturbance) {
        self.active.push((when, disturbance));
    }

    pub(super) fn loses_pushes(&self, now: UnixMillis) -> bool {
        self.active.iter().any(|(when, it)| when.contains(&now) && *it == Disturbance::LostPushes)
    }

    /// Returns the faults of a program's beacon node.
    pub(super) fn beacon_node(&self, now: UnixMillis, number: u8) -> BeaconNode {
        let mut node = BeaconNode { number, ..BeaconNode::default() };
        for (_, fault) in self.active.iter().filter(|(when, _)| when.contains(&now)) {
            match fault {
                Disturbance::OtherHead(side) => node.other_head |= side.contains(&number),
                Disturbance::OldHistory(side) => node.old_history |= side.contains(&number),
                Disturbance::NoBeaconNode(side) => node.refuses |= side.contains(&number),
                Disturbance::SlowBeaconNode(side, ms) if side.contains(&number) => {
                    node.slower_ms += ms
                }
                Disturbance::RefusedPayloads(side) => {
                    node.refuses_payloads |= side.contains(&number)
                }
                Disturbance::RefusedBlocks(side) => node.refuses_blocks |= side.contains(&number),
                Disturbance::StalledBlocks(side) => node.stalls_blocks |= side.contains(&number),
                Disturbance::SharedBeaconNode(side) if side.contains(&number) => {
                    node.number = side.first().copied().unwrap_or(number)
                }
                _ => {}
            }
        }
        node
    }

    /// Returns the delay of each copy of a message. There is none if the message is lost.
    pub(super) fn travel(
        &self,
        now: UnixMillis,
        (from, to): (u8, u8),
        usual: Range<u64>,
        rng: &mut ChaCha20Rng,
    ) -> Vec<u64> {
        let mut delay = rng.random_range(usual.clone());
        let mut copies = 1;
        for (_, disturbance) in self.active.iter().filter(|(when, _)| when.contains(&now)) {
            match disturbance {
                Disturbance::LossPercent(percent) => {
                    if rng.random_range(0..100) < *percent {
                        copies = 0;
                    }
                }
                Disturbance::DuplicatePercent(percent) => {
                    if rng.random_range(0..100) < *percent {
                        copies *= 2;
                    }
                }
                Disturbance::DelayUpToMs(most) => delay += rng.random_range(0..=*most),
                Disturbance::DelayMs(more) => delay += more,
                Disturbance::Split(side) => {
                    if side.contains(&from) != side.contains(&to) {
                        copies = 0;
                    }
                }
                Disturbance::LostPushes
                | Disturbance::OtherHead(_)
                | Disturbance::OldHistory(_)
                | Disturbance::NoBeaconNode(_)
                | Disturbance::SlowBeaconNode(..)
                | Disturbance::RefusedPayloads(_)
                | Disturbance::RefusedBlocks(_)
                | Disturbance::StalledBlocks(_)
                | Disturbance::SharedBeaconNode(_) => {}
                Disturbance::OneWay(deaf_from, deaf_to) => {
                    if (from, to) == (*deaf_from, *deaf_to) {
                        copies = 0;
                    }
                }
            }
        }
        (0..copies).map(|_| delay + rng.random_range(usual.clone())).collect()
    }
}
