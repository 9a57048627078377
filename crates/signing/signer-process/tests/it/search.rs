//! A seeded search for a leaf that's opened twice, a slashable pair or a lost duty.
//!
//! Three honest operators run real signers on real files. They crash between any two writes, go
//! offline, have wrong clocks, and are restored from copies, backups and snapshots. The fourth is
//! dishonest, and consensus doesn't hold it back: it asks any signer for any message. The owner
//! splits a small key again and again, sometimes without their file of used leaves, and signs alone.

mod dishonest;
mod member;

use std::collections::BTreeMap;

use hearth_signer::splits::SplitRefusal;
use hearth_signer_process::{DutyMessages, Message, Permit};
use hearth_slashing::leaves::{LeafRefusal, SplitTask};
use hearth_testkit::{LeafOracle, seeds};
use hearth_types::{Epoch, IzarDuty};
use hearth_xmss::split::{Parts, SplitError, SplitSigner};
use hearth_xmss::testing::{context, read_leaf};
use hearth_xmss::{LeafRange, UsedLeaves};
use rand::seq::IndexedRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

use self::member::Member;
use crate::duties::{Duty, EPOCH_SLOTS, IZAR, Kind, SPEC};
use crate::operator::Operator;
use crate::owner::{Dealt, Owner, lifetime};

const SLOTS: u64 = 40;
const LOG_LIFETIME: u8 = 9;
const PERIODIC: [Kind; 4] =
    [Kind::Block, Kind::Envelope, Kind::Preferences, Kind::PayloadAttestation];

struct Split {
    dealt: Dealt,
    /// The dishonest operator's share.
    stolen: SplitSigner,
    /// The first duty that was asked for at each leaf, and the parts of its round 1.
    asked: BTreeMap<u32, (Option<Duty>, Parts)>,
}

impl Split {
    fn leaf(&self, task: &SplitTask) -> Option<u32> {
        Some(self.dealt.description.assign(task.signable(&SPEC)).ok()?.0)
    }

    fn period_start(&self, duty: Duty) -> u64 {
        let lifetime = self.dealt.description.lifetime();
        let first = SPEC.first_slot(lifetime.first_epoch).get();
        duty.slot - (duty.slot - first) % u64::from(lifetime.period)
    }
}

/// What the dishonest operator gives the others in round 1.
#[derive(Clone, Copy, PartialEq)]
enum Conduct {
    Valid,
    Garbage,
    /// Everyone's parts for the leaf's first message.
    Replayed,
    /// Parts that lead to the leaf's real randomness, or to that of its changed table.
    Forged {
        has_changed_table: bool,
    },
}

struct World {
    rng: ChaCha8Rng,
    now: u64,
    owner: Owner,
    members: Vec<Member>,
    dishonest: Operator,
    splits: Vec<Split>,
    /// Every leaf that a solo client has used in the upper half, or that a working split has.
    in_use: UsedLeaves,
    /// Until this slot, an attack may have filled the signing histories.
    disturbed_until: u64,
    oracle: LeafOracle,
    signed: u32,
}

// Shows: one-message-per-leaf
#[test]
fn seeded_accidents_and_attacks_open_no_leaf_twice_and_lose_no_duty() {
    for seed in seeds(8) {
        println!("seed {seed}");
        let mut world = World::new(seed);
        for now in 0..SLOTS {
            world.run_slot(now);
        }
        assert!(world.signed > 0);
        println!("{} splits, {} signatures", world.splits.len(), world.signed);
    }
}

impl World {
    fn new(seed: u64) -> Self {
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        let mut operators = Operator::four();
        let dishonest = operators.remove(rng.random_range(0..4));
        let mut oracle = LeafOracle::new(2);
        // An earlier client has counted upward, and exported nothing.
        for leaf in 0..1 << (LOG_LIFETIME - 1) {
            oracle.opened(leaf, (None, [0; 20], [0; 40]), dishonest.seat.operator, None, false);
        }
        Self {
            rng,
            now: 0,
            owner: Owner::new(LOG_LIFETIME),
            members: operators.into_iter().map(Member::new).collect(),
            dishonest,
            splits: Vec::new(),
            in_use: UsedLeaves::default(),
            disturbed_until: 0,
            oracle,
            signed: 0,
        }
    }

    fn one_in(&mut self, times: u32) -> bool {
        self.rng.random_ratio(1, times)
    }

    fn run_slot(&mut self, now: u64) {
        self.now = now;
        for position in 0..self.members.len() {
            self.pass_time(position);
        }
        if now == 0 || self.one_in(7) {
            self.deal();
        }
        if !self.splits.is_empty() && self.one_in(8) {
            self.sign_alone();
        }

        let attests = now.is_multiple_of(EPOCH_SLOTS);
        let kind =
            if attests { Kind::Attestation(1) } else { *PERIODIC.choose(&mut self.rng).unwrap() };
        let duty = Duty { kind, slot: now, variant: 0 };
        if duty.epoch() >= IZAR.epoch.get() {
            self.perform(duty);
        } else if attests {
            self.attest_with_bls(duty);
        }
        for _ in 0..3 {
            self.attack();
        }
    }

    fn pass_time(&mut self, position: usize) {
        let (now, rng, member) = (self.now, &mut self.rng, &mut self.members[position]);
        if !member.operator.is_running() && rng.random_ratio(1, 2) {
            member.operator.start(now);
        }
        if !member.operator.is_running() {
            return;
        }

        let has_lost_memory = member.has_copy() && rng.random_ratio(1, 20);
        if has_lost_memory {
            member.lose_memory(now, &self.splits, rng);
        }
        if rng.random_ratio(1, if has_lost_memory { 3 } else { 50 }) {
            member.tick(*[0, 1000].choose(rng).unwrap(), (now > 2 * EPOCH_SLOTS).then_some(now));
        }
        if rng.random_ratio(1, 8) {
            member.go_back_in_time(now);
        }
        let head = rng.random_ratio(4, 5).then_some(now);
        if rng.random_ratio(1, 12) {
            member.crash_during(now, rng, |operator| operator.tick(now, head));
        }
        member.tick(now, head);
        match rng.random_range(0..30) {
            0 if now > 0 => member.operator.stop(),
            1 | 2 => member.operator.start(now),
            3..=15 => member.take_copy(now),
            16 | 17 => self.splits.iter().rev().skip(2).for_each(|old| member.destroy(old)),
            _ => {}
        }
    }

    fn deal(&mut self) {
        if !self.members.iter().all(|member| member.operator.is_running()) {
            return;
        }
        let key = self.owner.key.record().key;
        let known = Vec::from_iter(self.members.iter().map(|member| {
            let used = member.operator.folder(|folder| folder.used());
            used.keys().get(&key).map(|used| used.used_leaf_ranges.clone()).unwrap_or_default()
        }));

        let operators = self.members.iter_mut().map(|member| &mut member.operator);
        let keys = BTreeMap::from_iter(
            operators.chain([&mut self.dishonest]).map(|one| (one.seat.operator, one.share_key())),
        );
        let first_epoch = self.now / EPOCH_SLOTS + self.rng.random_range(0..=3);
        let lifetime = lifetime(first_epoch, 10, *[2, 5, 10, 20].choose(&mut self.rng).unwrap());
        let mut order =
            self.owner.order(lifetime, keys.values().map(|key| key.recipient.clone()).collect());

        // The owner may lose their file as long as two honest operators remember everything. The
        // dishonest one may then also keep those answers from the dealer.
        let remembers_all = |known: &&UsedLeaves| {
            let mut with_all = (*known).clone();
            with_all.merge(&self.in_use);
            with_all == **known
        };
        let mut owners_file = self.owner.used();
        if known.iter().filter(remembers_all).count() >= 2 && self.one_in(2) {
            self.owner.set_used(&UsedLeaves::default());
        }
        if self.one_in(3) {
            known.iter().for_each(|known| order.remembered.merge(known));
        }
        let dealt = self.owner.deal_with(&order, &mut self.rng);
        owners_file.merge(&self.owner.used());
        self.owner.set_used(&owners_file);
        let dealt = match dealt {
            Err(error) => return assert_eq!(error, SplitError::NoRoom.into()),
            Ok(dealt) => dealt,
        };

        for (member, known) in self.members.iter_mut().zip(known) {
            let key = &keys[&member.operator.seat.operator];
            if self.rng.random_ratio(1, 6) {
                let offer = member.operator.offer(key, &dealt);
                member.crash_during(self.now, &mut self.rng, |operator| drop(operator.ask(offer)));
            }
            if let Err(refusal) = member.operator.accept(key, &dealt) {
                assert!(
                    refusal == SplitRefusal::Overlap && known.overlaps(dealt.description.leaves())
                );
            }
        }
        let own_key = &keys[&self.dishonest.seat.operator];
        let stolen = dishonest::extract_share(&mut self.dishonest, own_key, &dealt);
        let split = Split { dealt, stolen, asked: BTreeMap::new() };
        if self.members.iter().filter(|member| member.holds(&split)).count() >= 2 {
            self.in_use.add([split.dealt.description.leaves()]);
        }
        self.splits.push(split);
        self.run_rounds(self.splits.len() - 1, None, Conduct::Valid, &[0, 1, 2]);
    }

    /// A solo client takes any leaf that the owner's file doesn't list, and adds it.
    fn sign_alone(&mut self) {
        let mut used = self.owner.used();
        let unused = (0..1 << LOG_LIFETIME).filter_map(|leaf| LeafRange::new(leaf, leaf));
        let unused = Vec::from_iter(unused.filter(|leaf| !used.overlaps(*leaf)));
        let Some(&leaf) = unused.choose(&mut self.rng) else { return };
        let digits = (None, self.rng.random(), [1; 40]);
        self.oracle.opened(leaf.first(), digits, self.dishonest.seat.operator, None, false);
        used.add([leaf]);
        self.in_use.add([leaf]);
        self.owner.set_used(&used);
    }

    fn attest_with_bls(&mut self, duty: Duty) {
        let IzarDuty::Attestation(data) = duty.object() else { return };
        let messages = vec![(context(4, 3).validator, Message::Vote(data))];
        let request = Permit(DutyMessages { messages, decision: None });
        let running = self.members.iter_mut().filter(|member| member.operator.is_running());
        let permits = running.map(|member| member.operator.ask(request.clone()).remove(0));
        if permits.flatten().count() >= 2 {
            self.oracle.signed(duty.object());
        }
    }

    /// A duty that the cluster has decided. Each operator must sign unless a rule excuses it.
    fn perform(&mut self, duty: Duty) {
        let task = duty.task();
        let Some(index) = self.splits.iter().rposition(|split| split.leaf(&task).is_some()) else {
            return;
        };
        let split = &self.splits[index];
        let is_free = !split.asked.contains_key(&split.leaf(&task).unwrap());
        let is_due = |member: &Member| {
            is_free && member.operator.is_running() && member.must_sign(split, duty)
        };
        let due = Vec::from_iter(self.members.iter().map(is_due));

        let conduct = if self.one_in(3) { Conduct::Garbage } else { Conduct::Valid };
        let refusals = self.run_rounds(index, Some(duty), conduct, &[0, 1, 2]);
        for (position, refusal) in refusals {
            let is_excused = match refusal {
                SplitRefusal::Leaf(LeafRefusal::Slashing(_)) => self.now <= self.disturbed_until,
                _ => false,
            };
            assert!(is_excused || !due[position], "{duty:?} was lost: {refusal}");
        }
    }

    fn attack(&mut self) {
        // It prefers a leaf that it has seen lately, and the splits that may overlap.
        let seen = self.splits.iter().enumerate().flat_map(|(index, split)| {
            split.asked.values().filter_map(move |(duty, _)| Some((index, (*duty)?)))
        });
        let seen = Vec::from_iter(seen.filter(|(_, duty)| duty.slot + 10 >= self.now));
        let (mut index, mut duty) = match seen.choose(&mut self.rng) {
            Some(seen) if self.rng.random_ratio(5, 6) => *seen,
            _ => {
                let kind = *[PERIODIC[0], PERIODIC[2], Kind::Attestation(1)]
                    .choose(&mut self.rng)
                    .unwrap();
                let slot = (self.now + self.rng.random_range(0..14)).saturating_sub(4);
                (self.splits.len().saturating_sub(1), Duty { kind, slot, variant: 0 })
            }
        };
        let has_changed_table = self.one_in(12);
        if !has_changed_table {
            duty.variant = self.rng.random();
            match self.rng.random_range(0..6) {
                0 => index = self.rng.random_range(0..=self.splits.len().saturating_sub(1)),
                1 if duty.kind == Kind::Attestation(1) => {
                    duty =
                        Duty { kind: Kind::Attestation(3), slot: duty.slot + EPOCH_SLOTS, ..duty };
                }
                2..=4 if !matches!(duty.kind, Kind::Attestation(_)) => duty.slot = self.now,
                _ => {}
            }
        }
        let Some(split) = self.splits.get(index).filter(|split| split.leaf(&duty.task()).is_some())
        else {
            return;
        };

        let forged = Conduct::Forged { has_changed_table };
        let mut conduct = *[Conduct::Valid, Conduct::Valid, Conduct::Replayed, forged]
            .choose(&mut self.rng)
            .unwrap();
        if has_changed_table {
            conduct = forged;
            for member in self.members.iter_mut().filter(|member| member.operator.is_running()) {
                let _refused = member
                    .operator
                    .read_table(&split.dealt, &dishonest::changed_table(&split.dealt));
            }
        }
        if matches!(duty.kind, Kind::Attestation(_) | Kind::Block) {
            self.disturbed_until = self.now + 2 * EPOCH_SLOTS;
        }
        let audience = *[&[0, 1][..], &[1, 2], &[0, 2], &[0, 1, 2]].choose(&mut self.rng).unwrap();
        self.run_rounds(index, Some(duty), conduct, audience);
    }

    /// Asks the members in `audience` for both rounds of a duty or the trial. Returns their refusals.
    fn run_rounds(
        &mut self,
        index: usize,
        duty: Option<Duty>,
        conduct: Conduct,
        audience: &[usize],
    ) -> Vec<(usize, SplitRefusal)> {
        let Self { rng, members, splits, oracle, .. } = self;
        let (split, now, liar) = (&mut splits[index], self.now, self.dishonest.seat.operator);
        let task = duty.map_or(SplitTask::Trial, Duty::task);
        let signable = task.signable(&SPEC);
        let (leaf, message) = split.dealt.description.assign(signable).unwrap();

        let (mut first, mut refusals, mut willing) = (Parts::new(), Vec::new(), Vec::new());
        for &position in audience {
            let member = &mut members[position];
            if !member.operator.is_running() {
                continue;
            }
            if rng.random_ratio(1, 12) {
                member.crash_during(now, rng, |operator| {
                    drop(operator.round_1(&split.dealt, &task, now))
                });
            }
            match member.operator.round_1(&split.dealt, &task, now) {
                Ok(parts) => drop(first.insert(member.operator.seat.operator, parts)),
                Err(refusal) => {
                    refusals.push((position, refusal));
                    continue;
                }
            }
            willing.push(position);
            oracle.sent(member.operator.seat.operator, split.dealt.name, leaf, message);
            if let Some(duty) = duty {
                let epoch = Epoch::new(now / EPOCH_SLOTS);
                LeafOracle::check_time(&SPEC, IZAR.epoch, &duty.object(), epoch);
                member.check_floor(split, duty);
            }
        }
        first.insert(liar, split.stolen.round_1(signable).unwrap());
        let earlier = split.asked.entry(leaf).or_insert_with(|| (duty, first.clone())).1.clone();

        let (mut second, mut randomizer) = (Parts::new(), [0; 20]);
        for &position in &willing {
            let member = &mut members[position];
            let operator = member.operator.seat.operator;
            let mut given = first.clone();
            match conduct {
                Conduct::Valid => {}
                Conduct::Garbage => drop(given.insert(liar, vec![1; 60])),
                Conduct::Replayed => given.clone_from(&earlier),
                Conduct::Forged { has_changed_table } => {
                    let wanted = has_changed_table.then_some(dishonest::CHOSEN_RANDOMNESS);
                    given = earlier.clone().into_iter().chain(given).collect();
                    let wanted = wanted.or(dishonest::randomness(&earlier)).unwrap_or_default();
                    dishonest::forge(&mut given, liar, operator, wanted);
                }
            }

            if rng.random_ratio(1, 20) {
                member.operator.start(now);
            }
            let Ok(round) = member.operator.round_2(&split.dealt, &task, now, &given) else {
                continue;
            };
            let digits = (Some(split.dealt.name), round.randomizer, message);
            let is_forged = matches!(conduct, Conduct::Forged { .. });
            oracle.opened(leaf, digits, operator, duty.map(Duty::object), is_forged);
            randomizer = round.randomizer;
            second.insert(operator, round.parts);
        }

        // Three honest operators sign whatever the fourth one sends.
        if willing.len() == 3 && matches!(conduct, Conduct::Valid | Conduct::Garbage) {
            second.insert(liar, vec![1; second.values().next().map_or(0, Vec::len)]);
            let leaf = read_leaf(&split.dealt.combiner, &split.dealt.table, signable).unwrap();
            let signature = split.dealt.combiner.combine(&leaf, &randomizer, &second);
            assert!(signature.is_ok(), "{duty:?} was lost in round 2");
            self.signed += 1;
        }
        refusals
    }
}
