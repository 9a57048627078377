//! Model of a whole cluster with operators that lose their history, operators that lie, lost
//! messages, and reorgs. Uses real signing histories and the real signing gate. Signatures are
//! numbers.
//!
//! Invariant: no two signatures of the cluster contradict each other. The same seeds without the
//! signing gate show that the model can find such a pair.
//!
//! Longer: `HEARTH_SEEDS=100000 cargo test -p hearth-slashing --release --test forgetful`.
#![allow(
    clippy::unwrap_used,
    clippy::panic,
    clippy::indexing_slicing,
    clippy::cast_possible_truncation,
    reason = "it is a test"
)]

mod common;

use std::collections::{BTreeMap, BTreeSet};

use common::{CHAIN, ask, poll, start, validator, vote};
use hearth_slashing::{
    Agreements, EpochStart, Form, Gap, HistoryGap, ImportOptions, Interchange, PeerStatement,
    SignedAttestation, SigningGate, SigningHistory, SlashingDb, StoredGap,
};
use hearth_testkit::seeds;
use hearth_types::{
    Epoch, OperatorIndex, Quorum, Threshold, UnsignedAttestation, faulty_tolerated,
};
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha20Rng;

/// Usual number of seeds.
const SEEDS: u64 = 60;
/// Epochs of a simulation, and the limit for the conflicting proposals in each.
const EPOCHS: u64 = 9;
const PROPOSALS: u8 = 3;

/// Way in which an operator loses its history.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Loss {
    /// The history is deleted or replaced, and the computer notices it.
    Traced,
    /// The whole computer is set back, and nothing on it shows this.
    Traceless,
}

/// Faults of the cluster, and the protection from them.
#[derive(Clone, Copy, Debug)]
struct World {
    operators: u8,
    /// They sign everything, prove only what suits them, and report that there is nothing else.
    liars: u8,
    /// Operators after the liars whose programs support every proposal, store nothing for others
    /// and never lose their own history, as Charon does.
    charons: u8,
    loss: Loss,
    /// Whether the signing gate is used.
    signing_gate: bool,
}

struct Member {
    db: SlashingDb,
    /// Signatures in a copy of the history from an earlier time.
    copy: Vec<UnsignedAttestation>,
    copied: Epoch,
    /// Epoch since which it stores the signatures of others.
    begun: Epoch,
    signed: Vec<UnsignedAttestation>,
    /// Signatures of the others that have arrived here.
    seen: Vec<(u8, UnsignedAttestation)>,
    /// Decisions that this operator knows, because it signed them.
    agreed: Vec<UnsignedAttestation>,
    check: Option<SigningGate>,
}

impl Member {
    fn new(begun: Epoch) -> Self {
        let db = SlashingDb::in_memory(CHAIN).unwrap();
        Self {
            db,
            copy: Vec::new(),
            copied: Epoch::new(0),
            begun,
            signed: Vec::new(),
            seen: Vec::new(),
            agreed: Vec::new(),
            check: None,
        }
    }

    /// Restarts with the signatures of an earlier copy.
    fn forget(&mut self, begun: Epoch) {
        let before = std::mem::take(&mut self.copy);
        *self = Self { copied: self.copied, ..Self::new(begun) };
        for vote in &before {
            let permits = self.db.permit_attestations(&[(validator(1), *vote)]).unwrap();
            assert!(permits[0].is_ok());
        }
        self.agreed.clone_from(&before);
        self.signed = before.clone();
        self.copy = before;
    }

    fn may_sign(&self) -> bool {
        self.check.is_none()
    }
}

fn history(votes: impl IntoIterator<Item = UnsignedAttestation>) -> Vec<SigningHistory> {
    let attestation = |vote: UnsignedAttestation| SignedAttestation {
        source_epoch: vote.source,
        target_epoch: vote.target,
        signing_root: Some(vote.root),
    };
    let signed_attestations = votes.into_iter().map(attestation).collect();
    vec![SigningHistory { pubkey: validator(1), signed_blocks: Vec::new(), signed_attestations }]
}

struct Simulation {
    world: World,
    rng: ChaCha20Rng,
    members: Vec<Member>,
    /// Signers of each message. Liars see everything.
    partials: BTreeMap<(u64, u64, [u8; 32]), BTreeSet<u8>>,
}

impl Simulation {
    fn new(world: World, seed: u64) -> Self {
        let members = (0..world.operators).map(|_| Member::new(Epoch::new(0))).collect();
        Self { world, rng: ChaCha20Rng::seed_from_u64(seed), members, partials: BTreeMap::new() }
    }

    fn is_liar(&self, member: u8) -> bool {
        member < self.world.liars
    }

    /// Returns the operators that run Hearth correctly.
    fn hearths(&self) -> std::ops::Range<u8> {
        self.world.liars + self.world.charons..self.world.operators
    }

    /// Returns the epoch of an operator's clock. It may be some minutes off, and so show the epoch
    /// before or after.
    fn clock(&mut self, now: Epoch) -> Epoch {
        match self.rng.random_range(0..10) {
            0 => now.saturating_sub(1),
            1 => now.next(),
            _ => now,
        }
    }

    fn threshold(&self) -> Threshold {
        let n = self.world.operators;
        Threshold::new(u64::from(n - n / 3), n).unwrap()
    }

    /// Disconnects some operators, and removes the histories of others.
    fn disturb(&mut self, now: Epoch) {
        let mut with_gaps = self.members.iter().filter(|member| !member.may_sign()).count();
        // If all signers of a message forget it at once, no operator can return it. Then only
        // operators that know about their gap are safe.
        let most = match self.world.loss {
            Loss::Traced => usize::MAX,
            Loss::Traceless => self.threshold().count() - 1 - usize::from(self.world.liars),
        };
        for member in self.hearths() {
            let chance = self.rng.random_range(0..100);
            let now = self.clock(now);
            let state = &mut self.members[usize::from(member)];
            // If there is a liar, an unnoticed reset is safe only for a history that was not in use
            // recently.
            let noticed = self.world.loss == Loss::Traced || self.world.liars == 0;
            let may_forget = noticed || state.copied.saturating_add(3) <= now;
            if chance < 25 && with_gaps < most && may_forget {
                with_gaps += 1;
                state.forget(if self.world.loss == Loss::Traced { now } else { state.begun });
                let older = StoredGap::Open(Gap::new(HistoryGap::Older, now));
                let gap = (self.world.loss == Loss::Traced).then_some(older);
                let cluster = (self.world.operators, self.threshold());
                let check = start(&self.members[usize::from(member)].db, cluster, gap, now);
                self.members[usize::from(member)].check = self.world.signing_gate.then_some(check);
            } else if chance < 60 {
                state.copy.clone_from(&state.signed);
                state.copied = now;
            }
        }
    }

    /// Operators with a gap ask the reachable ones, and resume if the answers are enough.
    fn ask_around(&mut self, now: Epoch) {
        for me in self.hearths() {
            let now = self.clock(now);
            let Some(mut check) = self.members[usize::from(me)].check.take() else { continue };
            for other in (0..self.world.operators).filter(|other| *other != me) {
                if self.rng.random_bool(0.4) {
                    continue; // Out of reach.
                }
                let from = OperatorIndex::new(other).unwrap();
                let statement = if self.is_liar(other) {
                    PeerStatement {
                        storing_since: Epoch::new(0),
                        is_history_settled: true,
                        latest_lost_epoch: None,
                    }
                } else if !self.hearths().contains(&other) {
                    continue;
                } else {
                    let asked = &self.members[usize::from(other)];
                    let signed = asked
                        .seen
                        .iter()
                        .filter(|(signer, _)| *signer == me)
                        .map(|(_, vote)| *vote);
                    let signed = history(signed);
                    let votes = asked.agreed.iter().map(|vote| (validator(1), *vote)).collect();
                    asked.agreed.iter().for_each(|vote| check.see_proven_attestation(vote.target));
                    let certain = asked.may_sign();
                    let watching = asked.begun;
                    let db = &mut self.members[usize::from(me)].db;
                    let forgotten = db.recover_signatures(&signed, now).unwrap();
                    if forgotten.is_some() {
                        self.members[usize::from(me)].begun = now;
                    }
                    let db = &mut self.members[usize::from(me)].db;
                    db.import_agreements(&Agreements { votes, blocks: Vec::new() }).unwrap();
                    PeerStatement {
                        storing_since: watching,
                        is_history_settled: certain,
                        latest_lost_epoch: forgotten,
                    }
                };
                check.record_answer(from, statement, now);
            }
            let member = &mut self.members[usize::from(me)];
            if !poll(&mut check, &mut member.db, now) {
                member.check = Some(check);
            }
        }
    }

    /// Lets the cluster decide an attestation if enough operators can sign it. Each operator that
    /// learns of the decision signs it, and its signature reaches some others.
    fn attest(&mut self, vote: UnsignedAttestation) {
        let all: Vec<u8> =
            (0..self.world.operators).filter(|_| self.rng.random_bool(0.85)).collect();
        let asked = [(validator(1), vote)];
        let supports = |member: &u8| {
            !self.hearths().contains(member)
                || self.members[usize::from(*member)].db.refusals(&asked).unwrap().is_empty()
        };
        let supporters: Vec<u8> = all.into_iter().filter(supports).collect();
        if supporters.len() < Quorum::for_operators(self.world.operators).count() {
            return;
        }
        for member in supporters {
            let informed = self.is_liar(member) || self.rng.random_bool(0.8);
            let proved = self.world.liars > 0
                && self.hearths().contains(&member)
                && self.rng.random_bool(0.3);
            let state = &mut self.members[usize::from(member)];
            if proved {
                // A liar proves the decision before it is made here.
                let votes = vec![(validator(1), vote)];
                state.db.import_agreements(&Agreements { votes, blocks: Vec::new() }).unwrap();
            }
            if !informed || !state.may_sign() {
                continue;
            }
            if member >= self.world.liars {
                if state.db.permit_attestations(&asked).unwrap()[0].is_err() {
                    continue;
                }
                state.signed.push(vote);
                state.agreed.push(vote);
            }
            let what = (vote.source.get(), vote.target.get(), *vote.root.as_bytes());
            self.partials.entry(what).or_default().insert(member);
            for other in 0..self.world.operators {
                if self.rng.random_bool(0.7) {
                    self.members[usize::from(other)].seen.push((member, vote));
                }
            }
        }
    }

    /// Returns two group signatures for which a validator is slashed.
    fn slashable(&self) -> Option<String> {
        let whole =
            self.partials.iter().filter(|(_, signers)| signers.len() >= self.threshold().count());
        let whole: Vec<_> = whole.map(|(what, _)| *what).collect();
        let contradict = |a: &(u64, u64, [u8; 32]), b: &(u64, u64, [u8; 32])| {
            a != b && (a.1 == b.1 || (a.0 < b.0 && b.1 < a.1))
        };
        whole.iter().find_map(|a| {
            whole.iter().find(|b| contradict(a, b)).map(|b| format!("{a:?} and {b:?}"))
        })
    }

    fn run(mut self) -> Option<String> {
        for epoch in 2..2 + EPOCHS {
            for proposal in 0..self.rng.random_range(1..=PROPOSALS) {
                self.disturb(Epoch::new(epoch));
                self.ask_around(Epoch::new(epoch));
                // After a reorg the next attestation may have another source. A liar invents one.
                let earliest = if self.world.liars > 0 { epoch.min(4) } else { 2 };
                let source =
                    epoch - self.rng.random_range(u64::from(self.world.liars == 0)..=earliest);
                self.attest(vote(source, epoch, proposal * 16 + source as u8));
            }
        }
        self.slashable()
    }
}

/// Returns the seeds that end with a slashable pair.
fn found(world: World) -> Vec<(u64, String)> {
    seeds(SEEDS).filter_map(|seed| Some((seed, Simulation::new(world, seed).run()?))).collect()
}

/// Checks that a seed ends with a slashable pair if the signing gate is not used.
fn assert_unsafe_without_check(world: World) {
    let world = World { signing_gate: false, ..world };
    // Not every seed finds a pair, so this always searches the whole range. It stops at the first
    // one.
    let finds = (0..SEEDS).any(|seed| Simulation::new(world, seed).run().is_some());
    assert!(finds, "{world:?} finds nothing: the test cannot fail");
}

// Shows: old-history
#[test]
fn seeded_lost_histories_and_liars_cause_no_slashable_pair() {
    for operators in [4, 5, 7] {
        let liars = faulty_tolerated(operators) as u8;
        let world = World { operators, liars, charons: 0, loss: Loss::Traced, signing_gate: true };
        assert_eq!(found(world), [], "{world:?}");
        assert_unsafe_without_check(world);
    }
}

// Shows: old-history
#[test]
fn seeded_reset_computers_are_safe_while_one_signer_remembers() {
    for (operators, liars) in [(3, 0), (4, 0), (7, 0), (4, 1), (7, 2)] {
        let world =
            World { operators, liars, charons: 0, loss: Loss::Traceless, signing_gate: true };
        assert_eq!(found(world), [], "{world:?}");
        assert_unsafe_without_check(world);
    }
}

#[test]
fn seeded_liar_among_permissive_programs_causes_no_slashable_pair() {
    for (operators, liars, charons) in [(4, 1, 2), (4, 1, 1), (7, 2, 3)] {
        let world = World { operators, liars, charons, loss: Loss::Traced, signing_gate: true };
        assert_eq!(found(world), [], "{world:?}");
        assert_unsafe_without_check(world);
    }
}

/// Why a cluster keeps the source bound after a pause (ADR 16). Operators 0 and 1 and a liar have
/// signed an attestation from 5 to 6 that is in no recent block. Operator 0 is then restored from a
/// snapshot of epoch 2, and operator 1 goes offline. The liar needs operator 0 for a surround vote.
#[test]
fn only_the_source_bound_keeps_a_restored_snapshot_from_a_surround_vote() {
    let mut db = SlashingDb::in_memory(CHAIN).unwrap();
    ask(&mut db, validator(1), vote(1, 2, 1)).unwrap();
    let mut gate = start(&db, (4, Threshold::new(3, 4).unwrap()), None, Epoch::new(8));
    assert_eq!(gate.open_gap().unwrap().reason, HistoryGap::Paused);

    // Operator 2 has missed the attestation, and the liar conceals it.
    let nothing_lost = PeerStatement {
        storing_since: Epoch::new(0),
        is_history_settled: true,
        latest_lost_epoch: None,
    };
    for operator in [2, 3] {
        gate.record_answer(OperatorIndex::new(operator).unwrap(), nothing_lost, Epoch::new(8));
    }

    let now = Epoch::new(10);
    let surrounding = vote(4, 10, 2);
    assert!(poll(&mut gate, &mut db, now));
    assert!(ask(&mut db, validator(1), surrounding).is_err());

    // This is the risk of `hearth validator resume`, and of any rule that ends the bound early.
    gate.see_source(surrounding.source, now);
    gate.lift_bound(now);
    assert!(poll(&mut gate, &mut db, now));
    assert_eq!(ask(&mut db, validator(1), surrounding), Ok(()));
}

#[test]
fn returned_signatures_never_weaken_the_history() {
    let mut db = SlashingDb::in_memory(CHAIN).unwrap();
    let _permit = db.permit_attestations(&[(validator(1), vote(3, 5, 1))]).unwrap();
    let other = Interchange::new(CHAIN, history([vote(3, 5, 2)]));
    db.import(&other, ImportOptions { form: Form::Complete, implausible_from: None::<EpochStart> })
        .unwrap();
    for root in [1, 2, 3] {
        assert!(
            db.permit_attestations(&[(validator(1), vote(3, 5, root))]).unwrap()[0].is_err(),
            "{root}"
        );
    }
}
