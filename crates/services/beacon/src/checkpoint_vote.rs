//! Counts which source and target most of the owner's beacon nodes see. It has no clock and sends
//! no requests, which `attestation_data` does for it.
//!
//! Each node votes with its latest answer, however slowly that arrived. A node is only *behind* if
//! its head is from before the epoch, and is on another node's chain. It then votes neither for its
//! own checkpoints nor against that chain, but still against any chain that lacks its head. An
//! answer from the previous epoch counts in the same way.
//!
//! Nodes are identified by their index in the owner's list.

use std::collections::{BTreeMap, BTreeSet};

use hearth_types::{AttestationData, Checkpoint, Epoch, Root, Slot};

/// For how many slots an answer counts. A node that responds at all renews it sooner, and one that
/// has died must not keep the others from attesting.
const ANSWER_LIFETIME_SLOTS: u64 = 4;

/// What one node sees.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) struct Answer {
    pub(crate) data: AttestationData,
    /// The slot of the node's head, as it reports it.
    pub(crate) head_slot: Slot,
}

/// The claim that one node's head is a block of another node's chain, no later than `descendant`.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(crate) struct Ancestry {
    pub(crate) head: Root,
    pub(crate) head_slot: Slot,
    pub(crate) descendant: Root,
}

/// The latest answers of the nodes, and what is known about their chains.
#[derive(Debug, Default)]
pub(crate) struct CheckpointVote {
    /// Kept for each epoch, because a duty can still be open when the next one begins.
    answers: BTreeMap<(usize, Epoch), Answer>,
    confirmed: BTreeSet<Ancestry>,
}

/// The result of the vote for one epoch.
#[derive(Debug, Default)]
pub(crate) struct Tally {
    /// The source and target with more votes for them than against them.
    majority: Option<[Checkpoint; 2]>,
    /// The nodes with an answer that still counts.
    pub(crate) answered: BTreeSet<usize>,
    /// The nodes that voted against the majority. If the vote has no winner, all that answered.
    pub(crate) dissenters: BTreeSet<usize>,
    /// The claims that would show a node to be behind, each with a node that can confirm it.
    pub(crate) unconfirmed: BTreeMap<Ancestry, usize>,
}

impl CheckpointVote {
    /// Stores a node's answer, unless the node has already answered for a later slot of that epoch.
    pub(crate) fn record(&mut self, node: usize, answer: Answer) {
        let stored = self.answers.entry((node, answer.data.target.epoch)).or_insert(answer);
        if stored.data.slot <= answer.data.slot {
            *stored = answer;
        }
    }

    pub(crate) fn confirm(&mut self, ancestry: Ancestry) {
        self.confirmed.insert(ancestry);
    }

    /// Forgets the answers that no longer count in slot `now`.
    pub(crate) fn expire(&mut self, now: Slot) {
        let oldest = now.saturating_sub(ANSWER_LIFETIME_SLOTS);
        self.answers.retain(|_, answer| answer.data.slot >= oldest);
        self.confirmed.retain(|ancestry| {
            self.answers.values().any(|Answer { data, .. }| {
                [data.target.root, data.beacon_block_root].contains(&ancestry.descendant)
            })
        });
    }

    /// Counts the votes for `epoch`, which begins with `first_slot`. `fresh` has the answers to a
    /// duty's own request, which take the place of the stored ones.
    pub(crate) fn tally(
        &self,
        epoch: Epoch,
        first_slot: Slot,
        fresh: &BTreeMap<usize, Answer>,
    ) -> Tally {
        let mut latest = BTreeMap::new();
        for (&(node, answered_in), answer) in &self.answers {
            if answered_in <= epoch {
                latest.insert(node, answer);
            }
        }
        latest.extend(fresh.iter().map(|(node, answer)| (*node, answer)));

        let mut tally = Tally { answered: latest.keys().copied().collect(), ..Tally::default() };
        for answer in latest.values() {
            for (node, ahead) in &latest {
                if let Some(claim) = answer.ancestry_to(ahead, epoch, first_slot)
                    && !self.confirmed.contains(&claim)
                {
                    tally.unconfirmed.insert(claim, *node);
                }
            }
        }

        let is_behind = |answer: &Answer, ahead: &Answer| {
            let claim = answer.ancestry_to(ahead, epoch, first_slot);
            claim.is_some_and(|claim| self.confirmed.contains(&claim))
        };
        let is_candidate = |answer: &&Answer| {
            answer.data.target.epoch == epoch
                && !latest.values().any(|ahead| is_behind(answer, ahead))
        };
        let candidates: Vec<&Answer> = latest.values().copied().filter(is_candidate).collect();

        // Candidates vote against each other, so only one source and target can win.
        for candidate in &candidates {
            let proposed = checkpoints(&candidate.data);
            let agrees = |answer: &Answer| checkpoints(&answer.data) == proposed;
            let supporters = candidates.iter().filter(|other| agrees(other)).count();
            let opponents: BTreeSet<usize> = latest
                .iter()
                .filter(|(_, answer)| !agrees(answer) && !is_behind(answer, candidate))
                .map(|(node, _)| *node)
                .collect();
            if supporters > opponents.len() {
                return Tally { majority: Some(proposed), dissenters: opponents, ..tally };
            }
        }

        if !candidates.is_empty() {
            tally.dissenters.clone_from(&tally.answered);
        }
        tally
    }
}

impl Tally {
    pub(crate) const fn has_majority(&self) -> bool {
        self.majority.is_some()
    }

    /// Whether the data has the majority's source and target.
    pub(crate) fn supports(&self, data: &AttestationData) -> bool {
        self.majority == Some(checkpoints(data))
    }
}

impl Answer {
    /// What must hold if missing blocks are all that sets this answer apart from `ahead`, in the
    /// vote for `epoch`. `None` if they can't be.
    fn ancestry_to(&self, ahead: &Self, epoch: Epoch, first_slot: Slot) -> Option<Ancestry> {
        // Any block of the epoch settles a node's source and target.
        let may_lack_blocks = self.head_slot < first_slot
            && self.data.target != ahead.data.target
            && self.data.source.epoch <= ahead.data.source.epoch;
        if !may_lack_blocks {
            return None;
        }

        let descendant = if ahead.data.target.epoch == epoch {
            ahead.data.target.root
        } else if self.data.target.epoch == epoch && self.head_slot < ahead.head_slot {
            // That node hasn't answered in this epoch, but was further on even before.
            ahead.data.beacon_block_root
        } else {
            return None;
        };
        Some(Ancestry { head: self.data.beacon_block_root, head_slot: self.head_slot, descendant })
    }
}

const fn checkpoints(data: &AttestationData) -> [Checkpoint; 2] {
    [data.source, data.target]
}
