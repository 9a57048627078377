//! A model check of how a cluster's nodes start signing. It visits every reachable state of three
//! honest operators, a dishonest one, and one validator.
//!
//! The honest operators use the real [`SigningGate`] and the real slashing rules, with a list in
//! place of the database. The dishonest operator follows no script. It supports (votes for, in
//! consensus) and signs every attestation, and answers with whatever it can prove or with nothing.
//! It also chooses what is proposed, who learns of a decision, and whether an attestation reaches
//! the chain. Any [`Step`] can happen at any time.
//!
//! The honest operators support whatever source their history permits, so the sources from their
//! beacon nodes may stall, go back and differ. docs/internals/slashing-protection.md lists the
//! assumptions.
//!
//! Two properties are checked:
//!
//! - Safety: no two attestations of the validator are slashable.
//! - Liveness, or *healing*: after each epoch, the honest operators sign again once they're running
//!   and can reach each other.
//!
//! The *other program* is a doppelganger: a validator client with the validator's full key.

mod committee;

use std::collections::HashSet;
use std::hash::{Hash, Hasher};

use hearth_testkit::operator;
use hearth_testkit::search::{explore, fingerprint};
use hearth_types::{SigningRoot, Slot, UnsignedAttestation};

use super::silence::REQUIRED_SILENT_EPOCHS;
use super::*;
use crate::RollbackMarker;
use crate::rules::{
    AttestationEpochs, Neighbors, Origin, Row, RowChange, Verdict, Watermark, absorb_attestation,
    judge_attestation, judge_gap,
};

/// The number of honest operators. Their indexes are 0, 1 and 2.
const HONEST: usize = 3;
/// The index of the dishonest operator.
const DISHONEST: usize = 3;
/// The epoch in which the search begins.
const FIRST: u8 = 10;
/// Within how many epochs the honest operators must sign again. This covers the longest wait and
/// the first silent epochs.
const HEALING: u8 = 5;

/// An attestation. `head` stands for its signing root.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
struct Vote {
    target: u8,
    source: u8,
    head: u8,
}

impl Vote {
    /// The attestation on a healthy chain, whose source is the previous epoch.
    const fn usual(target: u8, head: u8) -> Self {
        Self { target, source: target - 1, head }
    }

    /// Written from consensus-specs, `is_slashable_attestation_data`.
    fn is_slashable_with(self, other: Self) -> bool {
        let surrounds = |a: Self, b: Self| a.source < b.source && b.target < a.target;
        (self != other && self.target == other.target)
            || surrounds(self, other)
            || surrounds(other, self)
    }

    fn recorded(self) -> AttestationEpochs {
        AttestationEpochs { source: epoch(self.source), target: epoch(self.target) }
    }

    const fn root(self) -> SigningRoot {
        SigningRoot::new([self.head; 32])
    }
}

fn epoch(number: u8) -> Epoch {
    Epoch::new(number.into())
}

/// Everything that survives a power cut.
#[derive(Clone, Debug, Default, Hash)]
struct Disk {
    /// Attestations by target, with their origin and whether their root is known.
    rows: Vec<(Vote, Origin, bool)>,
    watermark: Option<Watermark>,
    gap: Option<StoredGap>,
    /// Decisions that were stored with a signature. No other write is flushed in time.
    decisions: Vec<Vote>,
    /// Epoch of the first start with this history.
    begun: Option<u8>,
}

impl Disk {
    fn neighbors(&self, target: u8) -> Neighbors {
        let rows = || self.rows.iter();
        let row = |(vote, origin, has_root): &(Vote, Origin, bool)| Row {
            epochs: vote.recorded(),
            root: has_root.then(|| vote.root()),
            origin: *origin,
        };
        Neighbors {
            below: rows().rfind(|row| row.0.target < target).map(|row| row.0.recorded()),
            at: rows().find(|row| row.0.target == target).map(row),
            above: rows().find(|row| row.0.target > target).map(|row| row.0.recorded()),
        }
    }

    /// Checks `vote` against the history, with the source bound of its gap. `None` if it's refused.
    fn judge(&self, vote: Vote) -> Option<Verdict> {
        self.judge_with(self.gap.map(StoredGap::source_bound_if_fenced).unwrap_or_default(), vote)
    }

    fn judge_with(&self, bound: Epoch, vote: Vote) -> Option<Verdict> {
        let AttestationEpochs { source, target } = vote.recorded();
        judge_gap(self.gap, bound, Some(source)).ok()?;
        let asked = UnsignedAttestation { slot: Slot::new(0), source, target, root: vote.root() };
        judge_attestation(self.watermark, &self.neighbors(vote.target), &asked).ok()
    }

    /// Inserts a row with a known root, replacing any row for the same target.
    fn put(&mut self, vote: Vote, origin: Origin) {
        self.rows.retain(|row| row.0.target != vote.target);
        self.rows.insert(self.rows.partition_point(|row| row.0 < vote), (vote, origin, true));
    }

    fn sign(&mut self, vote: Vote) {
        self.put(vote, Origin::SignedHere);
        self.watermark.get_or_insert(vote.recorded().into());
        self.decisions.push(vote);
        self.decisions.sort_unstable();
    }

    /// Imports an attestation that another operator reported. Returns whether it's new to the
    /// history.
    fn import(&mut self, vote: Vote, origin: Origin) -> bool {
        let row = Row { epochs: vote.recorded(), root: Some(vote.root()), origin };
        let effect = absorb_attestation(self.watermark, &self.neighbors(vote.target), &row);
        self.watermark = Some(effect.watermark);
        match effect.row {
            RowChange::Keep => {}
            RowChange::Insert | RowChange::Confirm => self.put(vote, origin),
            RowChange::ForgetRoot => {
                self.rows
                    .iter_mut()
                    .filter(|row| row.0.target == vote.target)
                    .for_each(|row| row.2 = false);
            }
        }
        effect.slashable || matches!(effect.row, RowChange::Insert | RowChange::Confirm)
    }

    /// Models `SlashingDb::raise_fence`.
    fn raise(&mut self, FenceUpdate { fence, fenced }: FenceUpdate) {
        self.fence(fence);
        self.gap = fenced.map(StoredGap::Fenced);
    }

    /// Models `SlashingDb::raise_watermarks_to_fence`.
    fn fence(&mut self, fence: Fence) {
        if fence.epoch > Epoch::default() {
            let below =
                self.rows.iter().map(|row| row.0.recorded()).filter(|row| row.target < fence.epoch);
            let source = below.map(|row| row.source).fold(Epoch::default(), Epoch::max);
            let target = fence.epoch.saturating_sub(1);
            self.watermark = Some(Watermark::raised(self.watermark, Watermark { source, target }));
        }
    }
}

#[derive(Clone, Debug, Default, Hash)]
struct Node {
    disk: Disk,
    /// Whether the computer has a rollback marker, which shows that it once had a history.
    has_marker: bool,
    /// The node's signing gate. `None` while the node isn't running.
    check: Option<SigningGate>,
    /// Everything that its key share has ever signed. The dishonest operator can prove all of it.
    signed: Vec<Vote>,
}

/// The honest operators. They're interchangeable, so the hash ignores their order.
#[derive(Clone, Debug, Default)]
struct Nodes([Node; HONEST]);

impl Hash for Nodes {
    fn hash<H: Hasher>(&self, state: &mut H) {
        let mut each = self.0.each_ref().map(fingerprint);
        each.sort_unstable();
        each.hash(state);
    }
}

impl Node {
    fn open_history(&mut self, now: u8) -> OpenedHistory {
        let lost = if self.has_marker { HistoryGap::Gone } else { HistoryGap::New };
        let found = self.disk.begun.is_none().then_some(lost);
        self.disk.gap = StoredGap::at_start(self.disk.gap, found, epoch(now));
        self.disk.begun.get_or_insert(now);
        self.has_marker = true;
        let newest = self.disk.rows.last().map(|row| epoch(row.0.target));
        let signed =
            newest.max(self.disk.watermark.map(|watermark| watermark.target)).unwrap_or_default();
        let mark = RollbackMarker::new(String::new(), 1, signed);
        OpenedHistory { gap: self.disk.gap, slashed: 0, mark }
    }

    fn start(&mut self, now: u8) {
        let history = self.open_history(now);
        let mut check = SigningGate::new(4, Threshold::default_for(4), &history, epoch(now));
        check.decided =
            LatestEpochs::new(self.disk.decisions.last().map(|vote| epoch(vote.target)));
        self.check = Some(check);
    }

    /// Whether the node's gate and history allow it to vote for `vote` in consensus, and to sign
    /// it.
    fn supports(&self, vote: Vote) -> bool {
        let may_sign = self.check.as_ref().is_some_and(|check| check.may_sign(epoch(vote.target)));
        may_sign && self.disk.judge(vote).is_some()
    }
}

/// What a crash destroys, besides the writes that weren't flushed.
#[derive(Clone, Copy, Debug)]
enum Loss {
    Nothing,
    History,
    /// The history, and every trace of it.
    Computer,
}

#[derive(Clone, Copy, Debug)]
#[expect(dead_code, reason = "a failure prints the fields")]
enum Step {
    Start(usize),
    Crash(usize, Loss),
    /// A node updates its gate and stores the result. The fields are the node, a bit mask of the
    /// operators that answer it, whether the dishonest operator proves all that it can, and how
    /// many reports on past epochs its beacon node returns.
    Check(usize, u8, bool, u64),
    /// The cluster reaches consensus on an attestation.
    Decide(Vote),
    /// A node learns of a decision, and signs it if it may.
    Learn(usize, Vote),
    /// The epoch ends. With `true`, a complete attestation of the cluster has reached the chain.
    EndEpoch(bool),
    /// Another program with the key of the validator starts or stops.
    OtherProgram(bool),
}

/// The limits of a search. `crashes` and `decisions` count down as they're used.
#[derive(Clone, Copy, Debug, Hash)]
struct Bounds {
    epochs: u8,
    crashes: u8,
    decisions: u8,
    /// What a crash may destroy, as positions in the [`Loss`] enum.
    losses: &'static [u8],
    /// Whether the beacon node may fail to report on past epochs.
    reports_fail: bool,
    /// Whether the operators may recombine the key and run it in another client, from the epoch
    /// after the last decision on.
    may_combine: bool,
}

impl Bounds {
    fn possible_losses(self) -> impl Iterator<Item = Loss> {
        let numbers = self.losses.iter().filter(move |_| self.crashes > 0);
        numbers.map(|number| [Loss::Nothing, Loss::History, Loss::Computer][usize::from(*number)])
    }
}

#[derive(Clone, Debug, Hash)]
struct World {
    bounds: Bounds,
    now: u8,
    nodes: Nodes,
    decided: Vec<Vote>,
    /// Decision from before the loss of a computer. No node learns of it afterwards (ADR 16, not
    /// covered).
    expired: Option<Vote>,
    /// Whether the other program had the key before the cluster.
    is_split: bool,
    /// Attestations of the other program.
    foreign: Vec<Vote>,
    /// Epoch since which the other program runs.
    other_program: Option<u8>,
    /// A bit for each epoch with an attestation on the chain.
    attested: u32,
}

impl World {
    /// Cluster that has never run, next to the program that had the key before.
    fn after_split(bounds: Bounds) -> Self {
        let foreign = vec![Vote::usual(FIRST - 2, 0), Vote::usual(FIRST - 1, 0)];
        let nodes = Default::default();
        let attested = 0b11 << (FIRST - 2);
        let decided = Vec::new();
        let expired = None;
        Self {
            bounds,
            now: FIRST,
            nodes,
            decided,
            expired,
            is_split: true,
            foreign,
            other_program: Some(0),
            attested,
        }
    }

    /// Like [`Self::after_split`], but all nodes have already been waiting for some epochs.
    fn long_after_split(bounds: Bounds) -> Self {
        let mut world = Self::after_split(bounds);
        world.now = FIRST - 4;
        world.nodes.0.iter_mut().for_each(|node| node.start(FIRST - 4));
        world.now = FIRST - 1;
        // The bit mask says who answers: the three honest operators, but not the dishonest one.
        (0..HONEST).for_each(|node| world.check(node, 0b111));
        world.now = FIRST;
        world
    }

    /// Cluster that has signed for some epochs.
    fn running(bounds: Bounds) -> Self {
        let new = Self::after_split(bounds);
        let mut world = Self {
            now: 0,
            is_split: false,
            foreign: Vec::new(),
            other_program: None,
            attested: 0,
            ..new
        };
        world.nodes.0.iter_mut().for_each(|node| node.start(0));
        (0..HONEST).for_each(|node| world.check(node, 0b1111));
        world.now = FIRST - 1;
        assert!(world.heals_now());
        world.end_epoch(true);
        world
    }

    /// The attestations that can get a full signature: two honest operators have signed them, and
    /// the dishonest one can add the third.
    fn complete(&self) -> impl Iterator<Item = Vote> + Clone {
        let signers =
            |vote: &Vote| self.nodes.0.iter().filter(|node| node.signed.contains(vote)).count();
        self.decided.iter().copied().filter(move |vote| signers(vote) >= 2)
    }

    fn check(&mut self, me: usize, answering: u8) {
        self.nodes.0[me] = self.checked(me, answering, false, REQUIRED_SILENT_EPOCHS);
    }

    /// Returns a node after [`Step::Check`].
    fn checked(&self, me: usize, answering: u8, proves_all: bool, reports: u64) -> Node {
        let mut node = self.nodes.0[me].clone();
        let (now, Some(mut check)) = (epoch(self.now), node.check.take()) else { return node };
        for other in (0..=DISHONEST).filter(|other| *other != me && answering >> other & 1 == 1) {
            // Collect the other operator's answer. The dishonest one has no entry in `nodes`.
            let mut decisions = Vec::new();
            let mut signed = Vec::new();
            let (watching, certain) = match self.nodes.0.get(other) {
                Some(Node { check: None, .. }) => continue,
                Some(Node { disk, check: Some(check), .. }) => {
                    decisions.clone_from(&disk.decisions);
                    (epoch(disk.begun.unwrap()), check.is_history_settled(now))
                }
                None => {
                    if proves_all {
                        decisions = self.decided.clone();
                        signed = self.nodes.0[me].signed.clone();
                    }
                    (Epoch::new(0), true)
                }
            };

            // Import what the answer proves. `signed` keeps only what the history lacked.
            let disk = &mut node.disk;
            signed.retain(|vote| disk.import(*vote, Origin::Imported));
            let forgotten = signed.last().map(|vote| epoch(vote.target));
            if forgotten.is_some() {
                disk.gap =
                    Some(StoredGap::merge_open(disk.gap, Gap::new(HistoryGap::Forgotten, now)));
                disk.begun = Some(self.now);
            }
            for vote in decisions {
                disk.import(vote, Origin::Decided);
                check.see_decision(epoch(vote.target));
                check.see_proven_attestation(epoch(vote.target));
            }
            check.record_answer(
                operator(other as u8),
                PeerStatement {
                    storing_since: watching,
                    is_history_settled: certain,
                    latest_lost_epoch: forgotten,
                },
                now,
            );
        }

        // The beacon node reports whether the validator attested in past epochs.
        for _ in 0..reports {
            let Some(past) = check.epoch_needing_report(now) else { break };
            let has_attested = self.attested >> past.get() & 1 == 1;
            let activity = if has_attested { Activity::Attested } else { Activity::Silent };
            check.see_activity(past, now, Some(activity));
        }

        if let Some(update) = check.pending_fence_update(now, true) {
            node.disk.raise(update);
            check.confirm_stored(update, now);
        }

        // Keep the state space small by discarding the answers. An answer that has changed nothing
        // is equivalent to one that arrives later, and the search covers that too.
        check.discard_answers();
        // Later answers prove their attestations again, so `proven_target` can go too. One decided
        // epoch is enough, because no duty in the model outlasts its epoch.
        node.check = Some(SigningGate {
            proven_target: None,
            decided: LatestEpochs::new(check.decided.latest()),
            ..check
        });
        node
    }

    fn decide(&mut self, vote: Vote) {
        self.decided.push(vote);
        self.decided.sort_unstable();
    }

    fn learn(&mut self, me: usize, vote: Vote) {
        let node = &mut self.nodes.0[me];
        node.check.iter_mut().for_each(|check| {
            check.decided = LatestEpochs::new(check.decided.latest().max(Some(epoch(vote.target))))
        });
        if node.supports(vote) && !node.disk.decisions.contains(&vote) {
            node.disk.sign(vote);
            node.signed.push(vote);
        }
    }

    fn end_epoch(&mut self, is_published: bool) {
        if self.other_program.is_some() {
            self.foreign.push(Vote::usual(self.now, 0));
        }
        self.attested |= u32::from(is_published || self.other_program.is_some()) << self.now;
        self.now += 1;
        self.expired = None;
        // The next check gets the same reports again.
        for check in self.nodes.0.iter_mut().flat_map(|node| &mut node.check) {
            check.silence.forget_reports();
            if check.decided.latest().is_some() {
                check.silence.forget_start();
            }
        }
    }

    /// Whether all honest operators sign in this epoch without the dishonest one.
    fn heals_now(&mut self) -> bool {
        let vote = Vote::usual(self.now, 3);
        (0..HONEST).for_each(|node| self.check(node, 0b111));
        let is_decided = self.nodes.0.iter().all(|node| node.supports(vote));
        if is_decided {
            self.decide(vote);
            (0..HONEST).for_each(|node| self.learn(node, vote));
        }
        is_decided
    }

    /// Whether the honest operators sign again within [`HEALING`] epochs, once all of them are
    /// running and the other program has stopped.
    fn heals(&self) -> bool {
        let mut world = Self { other_program: None, ..self.clone() };
        world
            .nodes
            .0
            .iter_mut()
            .filter(|node| node.check.is_none())
            .for_each(|node| node.start(self.now));
        (0..HEALING).any(|_| {
            let signs = world.heals_now();
            world.end_epoch(false);
            signs
        })
    }

    /// Returns every possible step with the state that it leads to, or an error if a property is
    /// violated. `healing` caches the end-of-epoch states whose liveness has already been checked.
    fn next(&self, healing: &mut HashSet<u64>) -> Result<Vec<(Step, Self)>, String> {
        // Safety.
        let all = || self.complete().chain(self.foreign.iter().copied());
        if let Some(vote) = all().find(|one| all().any(|other| one.is_slashable_with(other))) {
            return Err(format!("{vote:?} is slashable"));
        }

        let mut next = Vec::new();
        let mut add = |step: Step, change: &dyn Fn(&mut Self)| {
            let mut world = self.clone();
            change(&mut world);
            next.push((step, world));
        };
        let now = self.now;
        let Bounds { epochs, decisions, reports_fail, may_combine, .. } = self.bounds;
        if now == FIRST + epochs {
            return Ok(next);
        }

        // The steps of individual nodes. `open` are the decisions in the current epoch.
        let open = self.decided.iter().copied().filter(|vote| vote.target == now);
        for (me, node) in self.nodes.0.iter().enumerate() {
            if node.check.is_none() {
                // A program that starts in the same epoch as the cluster has left no trace.
                if self.other_program != Some(now) {
                    add(Step::Start(me), &|world| world.nodes.0[me].start(now));
                }
                continue;
            }

            for loss in self.bounds.possible_losses() {
                add(Step::Crash(me, loss), &|world| {
                    let Node { disk, signed, .. } = std::mem::take(&mut world.nodes.0[me]);
                    world.nodes.0[me].signed = signed;
                    world.nodes.0[me].has_marker = !matches!(loss, Loss::Computer);
                    if matches!(loss, Loss::Nothing) {
                        world.nodes.0[me].disk = disk;
                    }
                    world.expired = open.clone().next().filter(|_| matches!(loss, Loss::Computer));
                    world.bounds.crashes -= 1;
                });
            }

            let can_answer = |other: usize| {
                other != me && self.nodes.0.get(other).is_none_or(|node| node.check.is_some())
            };
            // Try every set of answering operators, as a bit mask. Most sets have the same result,
            // so only distinct results become steps.
            let mut results = vec![fingerprint(node)];
            for answering in (0..16)
                .filter(|bits| (0..4).all(|other| bits >> other & 1 == 0 || can_answer(other)))
            {
                for proves_all in
                    [false, true].into_iter().take(1 + usize::from(answering >> DISHONEST))
                {
                    for reports in (0..=REQUIRED_SILENT_EPOCHS)
                        .filter(|reports| reports_fail || *reports == REQUIRED_SILENT_EPOCHS)
                    {
                        let checked = self.checked(me, answering, proves_all, reports);
                        let result = fingerprint(&checked);
                        if !results.contains(&result) {
                            results.push(result);
                            let step = Step::Check(me, answering, proves_all, reports);
                            add(step, &|world| world.nodes.0[me] = checked.clone());
                        }
                    }
                }
            }

            for vote in open.clone().filter(|vote| Some(*vote) != self.expired) {
                add(Step::Learn(me, vote), &|world| world.learn(me, vote));
            }
        }

        // Consensus decisions. Two per epoch, with different heads, are enough for a slashable
        // pair.
        let usual = Vote::usual(now, 1 + open.clone().count() as u8);
        // The cluster cannot know of a program that ran only while it was off (ADR 16, not
        // covered).
        let later_program = self.foreign.last().filter(|_| !self.is_split);
        let sources = later_program.map_or(FIRST - 3, |vote| vote.source)..now;
        let is_supported =
            |vote: &Vote| self.nodes.0.iter().filter(|node| node.supports(*vote)).count() >= 2;
        // Of the older sources with enough support, the oldest one surrounds the most.
        let oldest = sources
            .map(|source| Vote { source, ..usual })
            .find(is_supported)
            .filter(|vote| *vote != usual);
        for vote in [Some(usual), oldest]
            .into_iter()
            .flatten()
            .filter(|vote| vote.head <= 2 && decisions > 0)
        {
            // An epoch is only decided a second time if the duty has moved to a later slot, and an
            // operator that supported the first decision has lost its history.
            let may_decide =
                vote.head == 1 || self.nodes.0.iter().any(|node| node.disk.begun == Some(now));
            if may_decide && is_supported(&vote) {
                add(Step::Decide(vote), &|world| {
                    world.decide(vote);
                    world.bounds.decisions -= 1;
                });
            }
        }

        // The other program may stop at any time, but only starts while the cluster is down.
        let is_off = self.nodes.0.iter().filter(|node| node.check.is_some()).count() < 2;
        let is_idle = self.decided.iter().all(|vote| vote.target < now);
        if self.other_program.is_some() {
            add(Step::OtherProgram(false), &|world| world.other_program = None);
        } else if may_combine && is_off && is_idle {
            add(Step::OtherProgram(true), &|world| {
                (world.other_program, world.bounds.may_combine) = (Some(now), false)
            });
        }

        // The epoch may end without an attestation on the chain, or with a complete one.
        let may_publish = self.complete().any(|vote| vote.target == now);
        for is_published in [false, true].into_iter().take(1 + usize::from(may_publish)) {
            add(Step::EndEpoch(is_published), &|world| world.end_epoch(is_published));
        }

        // Liveness.
        let is_stuck = |(step, world): &(Step, Self)| {
            matches!(step, Step::EndEpoch(_))
                && healing.insert(fingerprint(world))
                && !world.heals()
        };
        if next.iter().any(is_stuck) {
            return Err("the honest operators do not sign after this epoch".into());
        }
        Ok(next)
    }
}

fn search(world: World) {
    let mut healing = HashSet::new();
    match explore(world, |world| world.next(&mut healing)) {
        Ok(states) => println!("{states} states"),
        Err(sequence) => panic!("{sequence}"),
    }
}

/// Limits that allow nothing. Each search overrides the ones that it needs.
const QUIET: Bounds = Bounds {
    epochs: 0,
    crashes: 0,
    decisions: 0,
    losses: &[0],
    reports_fail: false,
    may_combine: false,
};

// Shows: earlier-program, split-bound
#[test]
fn thorough_no_order_of_starts_signs_next_to_an_earlier_program() {
    search(World::after_split(Bounds { epochs: 4, crashes: 1, decisions: 1, ..QUIET }));
}

// Shows: split-bound
#[test]
fn no_failed_report_leads_to_a_vote_around_those_of_a_program_that_stops_late() {
    search(World::long_after_split(Bounds {
        epochs: 4,
        decisions: 1,
        reports_fail: true,
        ..QUIET
    }));
}

// Shows: split-bound
#[test]
fn no_restart_ends_the_bound_of_a_split_key() {
    let mut world =
        World::long_after_split(Bounds { epochs: 3, crashes: 2, decisions: 1, ..QUIET });
    world.other_program = None;
    search(world);
}

// Shows: later-program
#[test]
fn thorough_no_order_of_returns_signs_next_to_a_program_with_the_combined_key() {
    search(World::running(Bounds {
        epochs: 3,
        crashes: 2,
        decisions: 1,
        may_combine: true,
        ..QUIET
    }));
}

// Shows: old-history
#[test]
fn no_loss_of_a_history_leads_to_a_slashable_pair() {
    let bounds = Bounds { crashes: 1, losses: &[0, 1, 2], ..QUIET };
    search(World::running(Bounds { epochs: 1, decisions: 2, ..bounds }));
    search(World::running(Bounds { epochs: 3, decisions: 1, ..bounds }));
}
