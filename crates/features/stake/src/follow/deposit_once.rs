//! Tests that no order of events hands out a deposit twice, even if one of two beacon nodes is
//! behind or lies.
//!
//! [`World`] simulates the chain and the owner, and runs the real deposit checks and the real
//! [`Book`] (the node's record of prepared transactions) against them.

use std::sync::LazyLock;

use hearth_api::wallet::WalletResult;
use hearth_beacon::{PendingDeposit, PendingDeposits};
use hearth_cluster::StakePlan;
use hearth_types::{GWEI_PER_ETH, Gwei, SignatureBytes};
use proptest::prelude::*;

use super::*;
use crate::book::Book;
use crate::controller::Controller;
use crate::deposit::tests::{hoodi, plan, verdict};
use crate::deposit::{Payment, PaymentMethod, agreed_deposit, next_planned_deposit};
use crate::refusal::Refusal;
use crate::testing::chain;

/// Plans with 1 and 31 ETH, and with 16 ETH twice.
static PLANS: LazyLock<[StakePlan; 2]> = LazyLock::new(|| [plan(1, vec![]), plan(1, vec![16, 16])]);

/// How the faulty beacon node responds.
#[derive(Clone, Copy, Debug)]
enum Answer {
    /// Honestly.
    True,
    Offline,
    /// The chain as it was this many slots ago.
    Old(u64),
    /// No deposit was ever made, and no block is final.
    Nothing,
    /// Every deposit that was handed to the owner is in a finalized block.
    Everything,
}

#[derive(Clone, Copy, Debug)]
enum Event {
    /// The owner asks for the next deposit.
    Prepare(Answer),
    /// The node polls the chain, and updates its open requests.
    Look(Answer),
    /// The newest deposit is included in a block, unless it already is.
    Include,
    ReportSent,
    /// The owner discards the newest deposit, unless it was sent.
    Cancel,
    /// The newest deposit leaves the chain, unless its block is finalized. It can be included
    /// again.
    Reorg,
    /// The book is serialized and loaded again.
    Restart,
    /// This many slots pass.
    Slots(u64),
}

/// A deposit that was handed to the owner.
#[derive(Debug)]
struct Handed {
    id: u32,
    deposit: PendingDeposit,
    is_sent: bool,
    block: Option<Slot>,
}

struct World {
    plan: &'static StakePlan,
    /// Whether the faulty beacon node comes first in the list of responses.
    is_faulty_first: bool,
    /// How many slots the honest beacon node is behind.
    lag: u64,
    /// How many epochs a finalized deposit waits in the queue.
    queue: u64,
    now: Slot,
    book: Book,
    handed: Vec<Handed>,
}

/// The finalized slot on a healthy chain: two epochs before the start of the head's epoch.
fn finalized(head: Slot) -> Slot {
    Slot::new(head.get() / 32 * 32).saturating_sub(64)
}

impl World {
    fn new(plan: usize, is_faulty_first: bool, lag: u64, queue: u64) -> Self {
        let now = chain().now;
        let book = Book::default();
        Self { plan: &PLANS[plan], is_faulty_first, lag, queue, now, book, handed: Vec::new() }
    }

    /// The chain as a beacon node at `head` shows it. `block_of` gives the slot of each deposit.
    fn state(&self, head: Slot, block_of: impl Fn(&Handed) -> Option<Slot>) -> ChainState {
        let made = self.handed.iter().filter_map(|handed| {
            Some(PendingDeposit { slot: block_of(handed)?, ..handed.deposit })
        });
        let (applied, requested): (Vec<_>, Vec<_>) = made
            .filter(|deposit| deposit.slot <= head)
            .partition(|deposit| deposit.slot.saturating_add(32 * self.queue) <= finalized(head));

        let validator = applied.first().map(|first| ChainValidator {
            pubkey: first.pubkey,
            withdrawal_credentials: first.withdrawal_credentials,
            balance: Gwei::new(applied.iter().map(|deposit| deposit.amount.get()).sum()),
            activation_epoch: Epoch::FAR_FUTURE,
            ..chain().validators[0]
        });

        ChainState {
            now: self.now,
            finalized: finalized(head),
            validators: Vec::from_iter(validator),
            deposits: PendingDeposits {
                amounts: requested.iter().map(|deposit| deposit.amount).collect(),
                requested,
            },
            ..hoodi()
        }
    }

    fn answers(&self, answer: Answer) -> [Result<ChainState, Refusal>; 2] {
        let behind = |slots| self.state(self.now.saturating_sub(slots), |it| it.block);
        let faulty = match answer {
            Answer::True => Ok(behind(0)),
            Answer::Offline => Err(Refusal::NoBeaconNode),
            Answer::Old(slots) => Ok(behind(slots)),
            Answer::Nothing => Ok(self.state(Slot::new(0), |_| None)),
            Answer::Everything => Ok(self.state(self.now, |_| Some(finalized(self.now)))),
        };
        let mut both = [Ok(behind(self.lag)), faulty];
        both.rotate_left(self.is_faulty_first.into());
        both
    }

    /// Hands out the next deposit if the checks allow it. Panics if an earlier deposit isn't
    /// finalized yet, or the total exceeds the plan.
    fn prepare(&mut self, answer: Answer) -> Result<(), Refusal> {
        let key = self.plan.validators()[0];
        let answers = self.answers(answer);
        let due = agreed_deposit(&answers, |state| {
            next_planned_deposit(self.plan, Some(key), &self.book, state)
        });
        let payment = Payment::new(verdict(due, Controller::Account, Ok(None)), None, None)?;
        let PaymentMethod::Transaction(checked, _) = payment.method() else {
            panic!("{payment:?}")
        };

        let is_final =
            |handed: &Handed| handed.block.is_some_and(|slot| slot <= finalized(self.now));
        assert!(self.handed.iter().all(is_final), "a deposit follows one that is not final");

        let id = payment
            .record(&mut self.book, &Vec::from_iter(answers.into_iter().flatten()), 0)
            .unwrap();
        let data = checked.call.data();
        let deposit = PendingDeposit {
            pubkey: key,
            withdrawal_credentials: self.plan.withdrawal_credentials(&key).unwrap(),
            amount: checked.action.deposited().unwrap(),
            signature: SignatureBytes::new(*data.last_chunk().unwrap()),
            slot: self.now,
            place: 1,
        };
        self.handed.push(Handed { id, deposit, is_sent: false, block: None });
        assert!(
            self.amounts().iter().sum::<u64>() <= 32,
            "more than the plan: {:?}",
            self.amounts()
        );
        Ok(())
    }

    fn amounts(&self) -> Vec<u64> {
        self.handed.iter().map(|handed| handed.deposit.amount.get() / GWEI_PER_ETH).collect()
    }

    fn stages(&self) -> Vec<RequestStage> {
        self.book.requests.iter().map(|request| request.stage).collect()
    }

    fn run(&mut self, events: &[Event]) {
        for event in events {
            match (*event, self.handed.last_mut()) {
                (Event::Prepare(answer), _) => drop(self.prepare(answer)),
                (Event::Look(answer), _) => {
                    let answers = self.answers(answer);
                    let states = Vec::from_iter(answers.iter().flatten());
                    for request in
                        self.book.requests.iter_mut().filter(|request| request.stage.is_open())
                    {
                        if let Some(next) =
                            request.advance_if_agreed(&states, states.len() == answers.len(), None)
                        {
                            *request = next;
                        }
                    }
                }
                (Event::Include, Some(last)) => {
                    self.now = self.now.next();
                    last.is_sent = true;
                    last.block = last.block.or(Some(self.now));
                }
                (Event::ReportSent, Some(last)) => {
                    self.book.report(last.id, WalletResult::Sent { hash: None }, 0).unwrap();
                }
                (Event::Cancel, Some(last)) if !last.is_sent => {
                    let is_forgotten = self.book.report(last.id, WalletResult::NotSent, 0).is_ok();
                    self.handed.pop_if(|_| is_forgotten);
                }
                (Event::Reorg, Some(last)) => {
                    last.block = last.block.filter(|slot| *slot <= finalized(self.now))
                }
                (Event::Restart, _) => {
                    self.book = serde_json::from_value(serde_json::json!(self.book)).unwrap()
                }
                (Event::Slots(slots), _) => self.now = self.now.saturating_add(slots),
                _ => {}
            }
        }
    }
}

const PREPARE: Event = Event::Prepare(Answer::True);
const LOOK: Event = Event::Look(Answer::True);
const FINALITY: Event = Event::Slots(128);
const DEPOSIT: [Event; 5] = [PREPARE, Event::Include, LOOK, FINALITY, LOOK];

#[test]
fn honest_beacon_nodes_lead_through_both_deposits() {
    for (plan, amounts) in [(0, [1, 31]), (1, [16, 16])] {
        let mut world = World::new(plan, true, 0, 0);
        world.run(&DEPOSIT.repeat(3));
        assert_eq!(
            (world.amounts(), world.stages()),
            (amounts.to_vec(), vec![RequestStage::Done; 2])
        );
    }
}

#[test]
fn beacon_node_that_hides_the_first_deposit_cannot_make_it_count_as_the_second() {
    let mut world = World::new(1, true, 0, 0);
    world.run(&DEPOSIT);
    world.run(&[PREPARE, Event::Look(Answer::Nothing), FINALITY, LOOK, FINALITY, LOOK, PREPARE]);
    assert_eq!(world.stages(), [RequestStage::Done, RequestStage::Prepared]);
}

#[test]
fn deposit_whose_block_leaves_the_chain_between_two_looks_is_not_done() {
    let mut world = World::new(0, true, 0, 0);
    world.run(&[PREPARE, Event::Include, LOOK, Event::Reorg, FINALITY, LOOK, PREPARE]);
    assert_eq!(world.stages(), [RequestStage::Sent]);
    world.run(&[
        Event::Include,
        LOOK,
        Event::Reorg,
        FINALITY,
        Event::Include,
        LOOK,
        Event::Reorg,
        PREPARE,
    ]);
    assert_eq!(world.stages(), [RequestStage::Accepted], "its new block was not final");
}

#[test]
fn owner_is_not_asked_to_send_a_deposit_that_one_beacon_node_shows() {
    for answer in [Answer::Offline, Answer::Nothing] {
        let mut world = World::new(0, true, 0, 0);
        world.run(&[PREPARE, Event::Include, Event::Look(answer), FINALITY, Event::Look(answer)]);
        assert_eq!(world.stages(), [RequestStage::Sent], "{answer:?}");
    }
}

fn any_event() -> impl Strategy<Value = Event> {
    let answer = || {
        prop_oneof![
            6 => Just(Answer::True),
            1 => Just(Answer::Offline),
            1 => (1..300_u64).prop_map(Answer::Old),
            2 => Just(Answer::Nothing),
            2 => Just(Answer::Everything),
        ]
    };
    prop_oneof![
        3 => answer().prop_map(Event::Prepare),
        6 => answer().prop_map(Event::Look),
        2 => Just(Event::Include),
        3 => prop::sample::select(vec![
            Event::ReportSent, Event::Cancel, Event::Reorg, Event::Restart,
        ]),
        4 => (1..140_u64).prop_map(Event::Slots),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(256))]

    #[test]
    fn deposit_follows_only_final_ones_and_stays_within_the_plan(
        (plan, is_faulty_first, lag, queue) in (0..2_usize, any::<bool>(), 0..=8_u64, 0..6_u64),
        events in prop::collection::vec(any_event(), 60),
    ) {
        World::new(plan, is_faulty_first, lag, queue).run(&events);
    }
}
