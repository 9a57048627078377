use hearth_api::earnings::FirstBlock;
use hearth_beacon::{BlockPayload, PayloadBid, PendingWithdrawal};
use hearth_testkit::chain_spec;
use hearth_types::{ExecutionAddress, ForkName, ForkSchedule, ValidatorPubkey};

use super::*;
use crate::history::{Milestones, Proposals};

const CLUSTER: ClusterId = ClusterId::new([1; 32]);
const STAKE: u64 = 32_000_000_000;
const SLOT_MS: u64 = 12_000;
/// Validator of the cluster.
const OURS: ValidatorIndex = ValidatorIndex::new(7);
const SECOND: ValidatorIndex = ValidatorIndex::new(8);

/// Search on a chain with epochs of four slots and 4,000 active validators.
fn new_search() -> BalanceSearch {
    search_with(4)
}

/// Search on a chain with 1,000 active validators in each slot.
fn search_with(slots_per_epoch: u64) -> BalanceSearch {
    let spec = chain_spec(ForkName::Fulu, slots_per_epoch);
    let mut search = BalanceSearch::new(Arc::new(spec));
    search.add(BalancesQuery { cluster: CLUSTER, validators: vec![OURS], last: None });
    search.attesters(1_000);
    search
}

/// Reports a balance in the state of a slot. Returns the update.
fn read(search: &mut BalanceSearch, slot: u64, gwei: u64) -> Option<BalanceUpdate> {
    let balance = ValidatorBalance {
        balance: Gwei::new(gwei),
        effective_balance: Gwei::new(STAKE),
        credentials: 1,
        earns: true,
        slashed: false,
        is_pending: false,
        withdrawal_address: None,
    };
    search.balances(Slot::new(slot), &BTreeMap::from([(OURS, balance)]));
    search.take_updates().pop().map(|(_, update)| update)
}

fn block(slot: u64, withdrawals: Option<&[(ValidatorIndex, u64)]>) -> Block {
    let withdrawal = |(validator_index, amount): &(ValidatorIndex, u64)| Withdrawal {
        validator_index: *validator_index,
        amount: Gwei::new(*amount),
    };
    Block {
        slot: Slot::new(slot),
        proposer_index: ValidatorIndex::new(9),
        parent_root: Root::new([0; 32]),
        attestations: Vec::new(),
        payload: withdrawals
            .map(|all| BlockPayload::Included(all.iter().map(withdrawal).collect())),
        sync_bits: None,
        leaf: None,
    }
}

/// Requests in these slots. Each has a response.
fn asked(mut search: BalanceSearch, slots: std::ops::Range<u64>) -> Vec<(u64, BalanceRequest)> {
    let mut asked = Vec::new();
    for slot in slots.map(Slot::new) {
        let Some((request, validators)) = search.next_request(slot) else { continue };
        assert_eq!(validators, [OURS]);
        match request {
            BalanceRequest::Balances(of) => {
                let _booking = read(&mut search, of.get(), STAKE);
            }
            BalanceRequest::SyncCommittee(epoch) => search.sync_committee(epoch, &[]),
        }
        asked.push((slot.get(), request));
    }
    asked
}

#[test]
fn each_epoch_has_one_request() {
    let balances = |slot| BalanceRequest::Balances(Slot::new(slot));
    let committee = |epoch| BalanceRequest::SyncCommittee(Epoch::new(epoch));
    let expected = [
        (2, balances(0)),
        (6, committee(1)),
        (10, balances(8)),
        (14, committee(256)),
        (18, balances(16)),
        (22, balances(20)),
        (26, balances(24)),
    ];
    assert_eq!(asked(new_search(), 0..28), expected);
    let expected = [
        (8, balances(7)),
        (9, committee(9)),
        (10, balances(9)),
        (11, committee(256)),
        (12, balances(11)),
    ];
    assert_eq!(asked(search_with(1), 8..13), expected, "the newest block is not read");
}

#[test]
fn blocks_are_read_only_if_a_change_needs_them() {
    let mut search = new_search();
    search.sync_committee(Epoch::new(0), &[]);
    let first = read(&mut search, 4, STAKE + 90_000_000).unwrap();
    assert_eq!(
        (first.from_ms, first.balances.at_ms, first.result),
        (4 * SLOT_MS, 4 * SLOT_MS, None)
    );
    assert!(first.balances.miss.is_some());
    let second = read(&mut search, 8, STAKE + 90_001_000).unwrap();
    assert_eq!(second.result, Some(Settlement { earned: 1_000, ..Settlement::default() }));
    assert_eq!(search.missing_block(Slot::new(99)), None);

    assert_eq!(read(&mut search, 12, STAKE + 500), None, "this was no penalty");
    // The search for attestations has read one of the blocks.
    search.block(Slot::new(10), None);
    let mut asked = Vec::new();
    while let Some(slot) = search.missing_block(Slot::new(99)) {
        assert_eq!(search.take_updates(), []);
        let withdrawals = [(ValidatorIndex::new(3), 5), (OURS, 90_001_500)];
        let withdrawals = if slot.get() == 11 { &withdrawals[..] } else { &[] };
        search.block(slot, Some(&block(slot.get(), Some(withdrawals))));
        asked.push(slot.get());
    }
    assert_eq!(asked, [9, 11, 12]);
    let (_, third) = search.take_updates().pop().unwrap();
    let expected =
        Settlement { earned: 1_000, withdrawn: Gwei::new(90_001_500), ..Settlement::default() };
    assert_eq!((third.from_ms, third.result), (8 * SLOT_MS, Some(expected)));
}

#[test]
fn withdrawal_as_small_as_a_penalty_is_no_loss() {
    let mut search = new_search();
    search.sync_committee(Epoch::new(0), &[]);
    let _first = read(&mut search, 4, STAKE + 90_000_000).unwrap();
    (5..8).for_each(|slot| search.block(Slot::new(slot), None));
    search.block(Slot::new(8), Some(&block(8, Some(&[(OURS, 3_000)]))));
    let expected =
        Settlement { earned: 1_000, withdrawn: Gwei::new(3_000), ..Settlement::default() };
    assert_eq!(read(&mut search, 8, STAKE + 89_998_000).unwrap().result, Some(expected));
}

#[test]
fn epoch_with_a_deposit_is_exact_or_marked() {
    let deposit = 1_000_000_007;
    for credited in
        [Some(deposit), None, Some(0), Some(deposit / 2), Some(2 * deposit), Some(u64::MAX)]
    {
        let mut search = new_search();
        search.sync_committee(Epoch::new(0), &[]);
        let _first = read(&mut search, 4, STAKE).unwrap();
        (5..12).for_each(|slot| search.block(Slot::new(slot), None));
        assert!(read(&mut search, 8, STAKE + 900).is_some(), "an ordinary epoch needs no queue");

        search.block(Slot::new(12), Some(&block(12, Some(&[(OURS, 900)]))));
        assert_eq!(read(&mut search, 12, STAKE + deposit - 321), None);
        let [from, to] = [8, 12].map(Slot::new);
        assert_eq!(search.missing_deposits(), Some((from, to)));
        search.deposits(
            from,
            to,
            &credited.map(|gwei| (OURS, Gwei::new(gwei))).into_iter().collect(),
        );

        let settled = search.take_updates().remove(0).1.result.unwrap();
        assert_eq!(settled.deposited.get().saturating_add_signed(settled.earned), deposit - 321);
        assert_eq!(settled.is_estimate, credited != Some(deposit), "{credited:?}");
        assert!(settled.is_estimate || settled.earned == -321, "{settled:?}");
    }
}

fn compounding(surplus: u64) -> BTreeMap<ValidatorIndex, ValidatorBalance> {
    let balance = Gwei::new(STAKE + surplus);
    [(
        OURS,
        ValidatorBalance {
            balance,
            effective_balance: Gwei::new(STAKE),
            credentials: 2,
            earns: true,
            slashed: false,
            is_pending: false,
            withdrawal_address: None,
        },
    )]
    .into()
}

#[test]
fn requested_withdrawal_of_one_gwei_is_counted_or_marked() {
    let waiting = |validator_index, epoch| {
        Some([PendingWithdrawal {
            validator_index,
            amount: Gwei::new(1),
            withdrawable_epoch: Epoch::new(epoch),
        }])
    };
    // The last column has earnings, withdrawals and the mark.
    for (name, queue, slot, expected) in [
        ("it is due", waiting(OURS, 2), 8, (1_000, 1, false)),
        ("it is due later, so no block is read", waiting(OURS, 3), 8, (999, 0, false)),
        ("it is that of another validator", waiting(ValidatorIndex::new(3), 2), 8, (999, 0, false)),
        ("the queue is unknown", None, 8, (999, 0, true)),
        ("the node was off", waiting(OURS, 2), 8 + MAX_BLOCKS, (999, 0, true)),
        ("the node was off, and none was due", waiting(OURS, 999), 8 + MAX_BLOCKS, (999, 0, false)),
        ("there was time for a new request", waiting(OURS, 999), 4 * 257, (999, 0, true)),
    ] {
        let mut search = new_search();
        search.chain.active = Some(1_125_000);
        search.balances(Slot::new(4), &compounding(5_000));
        if let Some(queue) = queue {
            search.withdrawal_queue(Slot::new(4), &queue);
        }
        let _first = search.take_updates();

        search.balances(Slot::new(slot), &compounding(5_999));
        let mut updates = search.take_updates();
        (5..8).for_each(|slot| search.block(Slot::new(slot), None));
        search.block(Slot::new(8), Some(&block(8, Some(&[(OURS, 1)]))));
        updates.extend(search.take_updates());
        let settled = updates[0].1.result.unwrap();
        assert_eq!(
            (settled.earned, settled.withdrawn.get(), settled.is_estimate),
            expected,
            "{name}"
        );
    }
}

#[test]
fn withdrawal_queue_is_read_once_in_32_epochs() {
    let mut search = new_search();
    let mut reads = Vec::new();
    for epoch in 1..70 {
        let slot = Slot::new(4 * epoch);
        search.balances(slot, &compounding(epoch));
        if search.needs_withdrawal_queue(slot) {
            search.withdrawal_queue(slot, &[]);
            reads.push(epoch);
        }
        assert!(search.take_updates()[0].1.result.is_none_or(|it| !it.is_estimate));
    }
    assert_eq!(reads, [1, 33, 65]);
}

#[test]
fn earnings_are_unknown_rather_than_wrong() {
    type Read = fn(&mut BalanceSearch);
    let bare: Read =
        |search| (5..=8).for_each(|slot| search.block(Slot::new(slot), Some(&block(slot, None))));
    let unread: Read = |_| {};
    let empty: Read = |search| (5..=8).for_each(|slot| search.block(Slot::new(slot), None));
    for (name, slot, gwei, blocks, updated) in [
        ("blocks have neither withdrawals nor a bid", 8, STAKE, bare, true),
        ("no sync committee is known", 8, STAKE + 300_000_000, empty, false),
        ("the node was off for long", 4 + MAX_BLOCKS + 4, STAKE, empty, true),
        ("blocks were not read", 8, STAKE, unread, false),
    ] {
        let mut search = new_search();
        let _first = read(&mut search, 4, STAKE + 90_000_000).unwrap();
        blocks(&mut search);
        let update = read(&mut search, slot, gwei);
        assert_eq!(update.map(|update| update.result), updated.then_some(None), "{name}");
    }
}

#[test]
fn large_change_after_a_start_is_settled_once_the_sync_committee_is_known() {
    let mut search = new_search();
    let _first = read(&mut search, 4, STAKE).unwrap();
    (5..=8).for_each(|slot| search.block(Slot::new(slot), None));
    assert_eq!(read(&mut search, 8, 2 * STAKE), None);
    search.sync_committee(Epoch::new(3), &[]);
    search.deposits(Slot::new(4), Slot::new(8), &BTreeMap::new());
    let settled = search.take_updates().remove(0).1.result.unwrap();
    assert_eq!(settled.deposited.get().saturating_add_signed(settled.earned), STAKE);
}

#[test]
fn balances_from_before_a_restart_are_continued() {
    let mut search = new_search();
    let last = read(&mut search, 4, STAKE + 90_000_000).unwrap().balances;
    let mut search = new_search();
    search.clusters.clear();
    search.add(BalancesQuery { cluster: CLUSTER, validators: vec![OURS], last: Some(last) });
    assert_eq!(search.stake_of(OURS), Some(Gwei::new(STAKE)), "also before the next balances");
    assert_eq!(read(&mut search, 4, STAKE), None, "it is the same slot");
    let update = read(&mut search, 40, STAKE + 90_009_000).unwrap();
    assert_eq!((update.from_ms, update.result.map(|it| it.earned)), (4 * SLOT_MS, Some(9_000)));
}

#[test]
fn balances_of_watched_validators_need_no_further_request() {
    let watched = ValidatorIndex::new(9);
    let mut search = new_search();
    search.set_watched(&[watched]);
    let mut asked = Vec::new();
    for slot in (0..16).map(Slot::new) {
        let Some((request, validators)) = search.next_request(slot) else { continue };
        if let BalanceRequest::Balances(of) = request {
            let _booking = read(&mut search, of.get(), STAKE);
        }
        asked.push((matches!(request, BalanceRequest::Balances(_)), validators));
    }
    let both = (true, vec![OURS, watched]);
    assert_eq!(
        asked[..2],
        [both, (false, vec![OURS])],
        "a sync committee matters only to a cluster"
    );
    assert_eq!(asked.len(), 4, "one request in each epoch");

    search.clusters.clear();
    let (request, validators) = search.next_request(Slot::new(18)).unwrap();
    assert_eq!((request, validators), (BalanceRequest::Balances(Slot::new(16)), vec![watched]));
}

#[test]
fn blocks_are_stored_only_for_known_validators() {
    let mut search = new_search();
    search.clusters.clear();
    for slot in (0..1_000).map(Slot::new) {
        assert_eq!(search.next_request(slot), None);
        search.block(slot, Some(&block(slot.get(), Some(&[(OURS, 5)]))));
    }
    assert_eq!(search.chain.blocks.count(), 0);
    search.add(BalancesQuery { cluster: CLUSTER, validators: vec![OURS], last: None });
    search.block(Slot::new(1_000), None);
    assert_eq!(search.chain.blocks.count(), 1);
}

#[test]
fn next_sync_committee_is_shown() {
    let mut search = new_search();
    let _first = read(&mut search, 4, STAKE).unwrap();
    let outlook = |search: &BalanceSearch| search.outlook(Slot::new(5)).pop().unwrap().1;
    let every = Some(4_000 * SLOT_MS);
    assert_eq!(
        outlook(&search),
        UpcomingDuties { block_every_ms: every, ..UpcomingDuties::default() }
    );
    search.sync_committee(Epoch::new(1), &[]);
    let duty = SyncDuty {
        pubkey: ValidatorPubkey::new([1; 48]),
        validator_index: OURS,
        places: vec![3, 9],
    };
    search.sync_committee(Epoch::new(256), &[duty]);
    let period = 256 * 4 * SLOT_MS;
    let term = SyncCommitteeTerm { from_ms: period, until_ms: 2 * period, validators: 1 };
    let found = outlook(&search);
    assert_eq!((found.sync_committee, found.sync_known_until_ms), (Some(term), Some(2 * period)));
}

#[test]
fn sync_committee_ends_at_an_unknown_fork() {
    let mut spec = chain_spec(ForkName::Fulu, 4);
    spec.forks = ForkSchedule::new(spec.forks.forks().to_vec(), Epoch::new(3)).unwrap();
    let mut search = BalanceSearch::new(Arc::new(spec));
    search.add(BalancesQuery { cluster: CLUSTER, validators: vec![OURS], last: None });
    let _first = read(&mut search, 4, STAKE).unwrap();
    let pubkey = ValidatorPubkey::new([1; 48]);
    let duty = SyncDuty { pubkey, validator_index: OURS, places: vec![3] };
    search.sync_committee(Epoch::new(1), &[duty]);

    let term = |slot| search.outlook(Slot::new(slot)).pop().unwrap().1.sync_committee;
    let until_fork = SyncCommitteeTerm { from_ms: 0, until_ms: 12 * SLOT_MS, validators: 1 };
    assert_eq!([11, 12].map(term), [Some(until_fork), None]);
}

#[test]
fn time_between_blocks_depends_on_the_effective_balance() {
    let mut search = new_search();
    let stake = Gwei::new(10 * STAKE);
    let balance = ValidatorBalance {
        balance: stake,
        effective_balance: stake,
        credentials: 2,
        earns: true,
        slashed: false,
        is_pending: false,
        withdrawal_address: None,
    };
    search.balances(Slot::new(4), &BTreeMap::from([(OURS, balance)]));
    assert_eq!(search.outlook(Slot::new(5))[0].1.block_every_ms, Some(400 * SLOT_MS));
}

#[test]
fn blocks_are_read_again_for_a_new_validator() {
    let mut search = new_search();
    search.block(Slot::new(5), None);
    for (validators, kept) in [(vec![OURS], 1), (vec![OURS, ValidatorIndex::new(8)], 0)] {
        search.add(BalancesQuery { cluster: CLUSTER, validators, last: None });
        assert_eq!(search.chain.blocks.count(), kept);
    }
}

#[test]
fn block_rewards_and_withdrawals_count_from_gloas_on_whichever_payloads_are_withheld() {
    // All chains in which slots 6 to 11 differ. Balances are read in slots 4, 8 and 12.
    for fork in [0, 6, 8, 9] {
        for case in 0..3_u64.pow(6) {
            let chain = Model::new(fork, |slot| match slot {
                6..12 => case / 3_u64.pow(u32::try_from(slot - 6).unwrap()) % 3,
                _ => FULL,
            });
            for from in [4, 8] {
                let expected = chain.settlement(from + 1..from + 5);
                assert_eq!(
                    chain.search(from),
                    Some(expected),
                    "fork {fork}, case {case}, from slot {from}"
                );
            }
        }
    }
}

#[test]
fn missing_payload_is_requested_as_long_as_a_missing_block() {
    let chain = Model::new(0, |_| FULL);
    let mut search = new_search();
    search.sync_committee(Epoch::new(0), &[]);
    let _first = read(&mut search, 4, chain.balance(4));
    (1..16).for_each(|slot| search.block(Slot::new(slot), chain.blocks.get(&slot)));
    for slot in [8, 12] {
        assert_eq!(read(&mut search, slot, chain.balance(slot)), None);
        assert_eq!(search.missing_payload(), Some((Slot::new(5), Root::new([5; 32]))));
    }

    assert_eq!(read(&mut search, 8 + MAX_BLOCKS, STAKE).map(|update| update.result), Some(None));
    assert_eq!(search.missing_payload(), None);
}

#[test]
fn earnings_are_unknown_with_blocks_of_two_chains() {
    let mut chain = Model::new(0, |_| FULL);
    assert_eq!(chain.search(4), Some(chain.settlement(5..9)));

    chain.blocks.remove(&6);
    assert_eq!(chain.search(4), None);
}

/// Kinds of slots in a [`Model`]. In the third kind, the payload is withheld.
const FULL: u64 = 0;
const EMPTY: u64 = 1;

/// Chain by the rules of the specification. Our validator proposes in even slots, and always has a
/// withdrawal due.
#[derive(Default)]
struct Model {
    blocks: BTreeMap<u64, Block>,
    payloads: BTreeMap<Root, Withdrawal>,
    /// Changes of the balance.
    changes: BTreeMap<u64, Settlement>,
}

impl Model {
    fn new(fork: u64, kind_of: impl Fn(u64) -> u64) -> Self {
        let mut chain = Self::default();
        let mut latest_hash = Root::new([0; 32]);
        let mut latest_bid = latest_hash;
        let mut expected = Withdrawal { validator_index: OURS, amount: Gwei::new(0) };
        for slot in (1..16).filter(|slot| kind_of(*slot) != EMPTY) {
            let change = chain.changes.entry(slot).or_default();
            if latest_hash == latest_bid {
                expected.amount = Gwei::new(3_000_000 + (1 << slot));
                change.withdrawn = expected.amount;
            }

            let mut block = block(slot, Some(&[(OURS, expected.amount.get())]));
            if slot % 2 == 0 {
                block.proposer_index = OURS;
                change.earned = 40_000_000;
            }

            latest_bid = Root::new([u8::try_from(slot).unwrap(); 32]);
            if slot >= fork {
                let bid = PayloadBid {
                    parent_block_hash: latest_hash,
                    block_hash: latest_bid,
                    builder_index: PayloadBid::SELF_BUILT,
                    fee_recipient: hearth_types::ExecutionAddress::new([0; 20]),
                };
                block.payload = Some(BlockPayload::Bid(bid));
            }
            if slot < fork || kind_of(slot) == FULL {
                chain.payloads.insert(latest_bid, expected);
                latest_hash = latest_bid;
            }
            chain.blocks.insert(slot, block);
        }
        chain
    }

    fn settlement(&self, slots: std::ops::Range<u64>) -> Settlement {
        self.changes.range(slots).map(|(_, change)| *change).fold(Settlement::default(), add)
    }

    fn balance(&self, slot: u64) -> u64 {
        let sum = self.settlement(0..slot + 1);
        (STAKE + 90_000_000).saturating_add_signed(sum.earned) - sum.withdrawn.get()
    }

    /// Result of a new search for the epoch after `from`.
    fn search(&self, from: u64) -> Option<Settlement> {
        let mut search = new_search();
        search.sync_committee(Epoch::new(0), &[]);
        let _first = read(&mut search, from, self.balance(from));
        let without_blocks = read(&mut search, from + 4, self.balance(from + 4));

        while let Some(slot) = search.missing_block(Slot::new(15)) {
            search.block(slot, self.blocks.get(&slot.get()));
        }
        while let Some((slot, hash)) = search.missing_payload() {
            assert_eq!(search.take_updates(), []);
            search.payload(slot, &[self.payloads[&hash]]);
        }
        without_blocks.unwrap_or_else(|| search.take_updates().remove(0).1).result
    }
}

/// Reports the balance of a validator before its activation or after its exit.
fn read_inactive(search: &mut BalanceSearch, slot: u64, gwei: u64, is_pending: bool) -> Milestones {
    let balance = ValidatorBalance {
        balance: Gwei::new(gwei),
        effective_balance: Gwei::new(STAKE),
        credentials: 1,
        earns: false,
        slashed: false,
        is_pending,
        withdrawal_address: Some(ExecutionAddress::new([0x11; 20])),
    };
    search.balances(Slot::new(slot), &BTreeMap::from([(OURS, balance)]));
    search.take_updates().remove(0).1.balances.milestones
}

#[test]
fn block_is_the_first_only_if_all_time_since_the_activation_is_known() {
    let first = FirstBlock {
        slot: Slot::new(2_002),
        at_ms: 2_002 * SLOT_MS,
        gwei: Some(Gwei::new(40_000_000)),
    };
    for (pending_in, expected) in [
        (Some(1_996), Proposals::Since(first)),
        (Some(4), Proposals::Unknown),
        (None, Proposals::Unknown),
    ] {
        let mut search = new_search();
        if let Some(slot) = pending_in {
            read_inactive(&mut search, slot, STAKE, true);
        }
        for slot in 1_997..=2_008 {
            let own = [2_002, 2_007]
                .contains(&slot)
                .then(|| Block { proposer_index: OURS, ..block(slot, Some(&[])) });
            search.block(Slot::new(slot), own.as_ref());
        }
        read(&mut search, 2_000, STAKE).unwrap();
        for (slot, earned) in [(2_004, 40_000_000), (2_008, 90_000_000)] {
            let found =
                read(&mut search, slot, STAKE + earned).unwrap().balances.milestones.proposals;
            assert_eq!(found, expected, "{pending_in:?}");
        }
    }
}

#[test]
fn stake_is_paid_back_only_by_a_withdrawal_that_empties_the_validator() {
    let whole = Some((STAKE, Some(format!("0x{}", "11".repeat(20))), 6 * SLOT_MS));
    for (name, before, withdrawn, left, expected) in [
        ("exit", STAKE, STAKE, 0, whole),
        ("consolidation", STAKE, 3_000_000, 0, None),
        ("rest of a consolidation", 3_000_000, 3_000_000, 0, None),
        ("rewards", STAKE, 5, STAKE - 5, None),
    ] {
        let mut search = new_search();
        read_inactive(&mut search, 4, before, false);
        (5..=8).for_each(|slot| search.block(Slot::new(slot), None));
        search.block(Slot::new(6), Some(&block(6, Some(&[(OURS, withdrawn)]))));
        for slot in [8, 12] {
            let paid = read_inactive(&mut search, slot, left, false).paid_back;
            assert_eq!(paid.map(|it| (it.gwei.get(), it.address, it.at_ms)), expected, "{name}");
        }
    }
}

/// Search for two exited validators, which continues stored balances.
fn search_of_two(last: Option<Balances>) -> BalanceSearch {
    let mut search = new_search();
    search.clusters.clear();
    search.add(BalancesQuery { cluster: CLUSTER, validators: vec![OURS, SECOND], last });
    search
}

/// Reports their balances after an epoch that has paid out `paid`. Returns the sum, and whether it
/// is a part.
fn read_two(
    search: &mut BalanceSearch,
    slot: u64,
    left: [u64; 2],
    paid: Option<ValidatorIndex>,
) -> Option<(u64, bool)> {
    let exited = |gwei| ValidatorBalance {
        balance: Gwei::new(gwei),
        credentials: 1,
        earns: false,
        ..compounding(0)[&OURS]
    };
    (slot - 3..slot).for_each(|slot| search.block(Slot::new(slot), None));
    search.block(Slot::new(slot), Some(&block(slot, Some(paid.map(|it| (it, STAKE)).as_slice()))));
    search.balances(Slot::new(slot), &[OURS, SECOND].into_iter().zip(left.map(exited)).collect());
    let sum = search.take_updates().remove(0).1.balances.milestones.paid_back?;
    Some((sum.gwei.get(), sum.partial == Some(true)))
}

#[test]
fn payout_counts_once_and_only_while_its_validator_is_empty() {
    for (name, again) in [("a reorg repeats it", Some(OURS)), ("one reply was false", None)] {
        let mut search = search_of_two(None);
        read_two(&mut search, 4, [STAKE, STAKE], None);
        assert_eq!(
            read_two(&mut search, 8, [0, STAKE], Some(OURS)),
            Some((STAKE, false)),
            "{name}"
        );
        assert_eq!(read_two(&mut search, 12, [STAKE, STAKE], None), None, "{name}");
        assert_eq!(read_two(&mut search, 16, [0, STAKE], again), Some((STAKE, false)), "{name}");
        assert_eq!(
            read_two(&mut search, 20, [0, 0], Some(SECOND)),
            Some((2 * STAKE, false)),
            "{name}"
        );
    }
}

#[test]
fn sum_without_a_payout_during_an_absence_is_a_part() {
    let mut search = search_of_two(None);
    read_two(&mut search, 4, [STAKE, STAKE], None);
    read_two(&mut search, 8, [0, STAKE], Some(OURS));
    assert_eq!(read_two(&mut search, 12 + MAX_BLOCKS, [0, 0], None), Some((STAKE, true)));
}

#[test]
fn sum_of_an_earlier_version_is_continued() {
    let stored = r#"{"at_ms":48000,"validators":{"7":"0","8":"32000000000"},"miss":null,"milestones":
        {"proposals":"unknown","paid_back":{"gwei":"32000000005","address":null,"at_ms":1,"sentence":""}}}"#;
    let mut search = search_of_two(serde_json::from_str(stored).unwrap());
    assert_eq!(read_two(&mut search, 8, [0, STAKE], None), Some((STAKE + 5, false)));
    assert_eq!(read_two(&mut search, 12, [0, 0], Some(SECOND)), Some((2 * STAKE + 5, false)));
}

#[test]
fn sum_of_an_earlier_version_covers_all_emptied_validators_despite_late_deposits() {
    let stored = r#"{"at_ms":48000,"validators":{"7":"LEFT","8":"LEFT"},"miss":null,"milestones":
        {"proposals":"unknown","paid_back":{"gwei":"64000000000","address":null,"at_ms":1,"sentence":""}}}"#;
    for left in [0, 1_000_000_000] {
        let mut search = search_of_two(
            serde_json::from_str(&stored.replace("LEFT", &left.to_string())).unwrap(),
        );
        assert_eq!(read_two(&mut search, 8, [left; 2], None), Some((2 * STAKE, false)), "{left}");
    }
}

#[test]
fn first_block_stays_only_if_the_final_chain_has_it() {
    let own = Block { proposer_index: OURS, ..block(6, Some(&[])) };
    for (finally, stays) in [(Some(&own), true), (Some(&block(6, Some(&[]))), false), (None, false)]
    {
        let mut search = new_search();
        read_inactive(&mut search, 4, STAKE, true);
        (5..=12).for_each(|slot| search.block(Slot::new(slot), (slot == 6).then_some(&own)));
        let first = read(&mut search, 8, STAKE + 40_000_000).unwrap().balances.milestones.proposals;
        assert!(matches!(first, Proposals::Since(_)));

        for (finalized, wanted) in [(4, None), (8, None), (12, Some(own.slot))] {
            search.finalize(Slot::new(finalized));
            assert_eq!(search.missing_block(Slot::new(99)), wanted);
        }
        search.block(own.slot, finally);
        assert_eq!(search.missing_block(Slot::new(99)), None);
        let later =
            read(&mut search, 12, STAKE + 40_000_000).unwrap().balances.milestones.proposals;
        assert_eq!(later, if stays { first } else { Proposals::Unknown });
    }
}

/// Search on a chain with epochs of four slots that has Izar from the start. The first balance is
/// in slot 8.
fn after_izar(gwei: u64) -> BalanceSearch {
    let mut search = BalanceSearch::new(Arc::new(chain_spec(ForkName::Izar, 4)));
    search.add(BalancesQuery { cluster: CLUSTER, validators: vec![OURS], last: None });
    search.attesters(1_000);
    assert_eq!(read(&mut search, 8, gwei).unwrap().balances.miss, None, "the rates are unknown");
    search
}

#[test]
fn earnings_after_izar_are_exact_or_unknown() {
    const REWARD: u64 = 11_000_000;
    // The slot of an attestation, both balances, and what the blocks withdraw. Then the earnings,
    // and whether they took blocks.
    for (name, duty, [before, after], withdrawn, expected) in [
        ("idle", None, [STAKE, STAKE], 0, (Some(0), false)),
        ("duty was paid earlier", Some(3), [STAKE, STAKE], 0, (Some(0), false)),
        ("reward", Some(4), [STAKE, STAKE + REWARD], 0, (Some(11_000_000), true)),
        ("reward is swept at once", Some(4), [STAKE, STAKE], REWARD, (Some(11_000_000), true)),
        ("sweep", None, [STAKE + REWARD, STAKE], REWARD, (Some(0), true)),
        ("penalty", Some(4), [STAKE, STAKE - REWARD], 0, (Some(-11_000_000), true)),
        ("below the stake", Some(4), [STAKE - REWARD, STAKE - 1], 0, (Some(10_999_999), false)),
        ("payout", None, [STAKE, 0], STAKE, (Some(0), true)),
        ("stake arrives", None, [STAKE, 2 * STAKE], 0, (None, true)),
    ] {
        let mut search = after_izar(before);
        if let Some(slot) = duty {
            search.assigned(Slot::new(slot));
        }

        let at_once = read(&mut search, 12, after);
        let took_blocks = at_once.is_none();
        let update = at_once.unwrap_or_else(|| {
            (9..12).for_each(|slot| search.block(Slot::new(slot), None));
            search.block(Slot::new(12), Some(&block(12, Some(&[(OURS, withdrawn)]))));
            search.take_updates().pop().unwrap().1
        });
        assert_eq!((update.result.map(|it| it.earned), took_blocks), expected, "{name}");
        assert!(update.result.is_none_or(|it| it.withdrawn.get() == withdrawn), "{name}");
    }
}

#[test]
fn reward_may_have_been_swept_while_the_node_was_off() {
    let mut search = after_izar(STAKE);
    assert_eq!(read(&mut search, 8 + 2 * MAX_BLOCKS, STAKE).unwrap().result, None);

    let requests = asked(after_izar(STAKE), 12..24);
    assert_eq!(requests.len(), 3);
    assert!(requests.iter().all(|(_, request)| matches!(request, BalanceRequest::Balances(_))));
}
