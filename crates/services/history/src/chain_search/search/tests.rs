use hearth_api::duty::NetworkVotes;
use hearth_api::performance::{PerformanceReply, VoteSums};
use hearth_beacon::{BlockAttestation, Committee};
use hearth_status::compare;
use hearth_types::{ClusterId, ForkSchedule, ForkVersion, Root, ScheduledFork, UnixMillis};
use serde_json::json;

use super::super::in_first_block;
use super::super::rewards::RewardSearch;
use super::*;

const CLUSTER: DutyOwner = DutyOwner::Cluster(ClusterId::new([1; 32]));
const OTHER: DutyOwner = DutyOwner::Watched(ValidatorIndex::new(3));
const SLOTS_PER_EPOCH: u64 = 4;

fn search(electra: u64) -> Search {
    let fork = |name, epoch, version| ScheduledFork {
        name,
        epoch: Epoch::new(epoch),
        version: ForkVersion::new([version; 4]),
    };
    let mut forks = vec![fork(ForkName::Electra, electra, 6)];
    if electra > 0 {
        forks.insert(0, fork(ForkName::Deneb, 0, 5));
    }
    let forks = ForkSchedule::new(forks, Epoch::FAR_FUTURE).unwrap();
    let spec =
        ChainSpec::new(UnixMillis::new(0), Root::new([7; 32]), 12_000, SLOTS_PER_EPOCH, forks)
            .unwrap();
    Search::new(Arc::new(spec))
}

fn query(owner: DutyOwner, slot: u64, validators: &[u64]) -> DutyQuery {
    let validators = validators.iter().copied().map(ValidatorIndex::new).collect();
    DutyQuery { owner, duty: Duty::attester(Slot::new(slot)), validators, is_ours: true }
}

/// Committee 0 of every slot: validators 0 to 3.
fn committees(slot: u64) -> Vec<Committee> {
    committee(slot, 4)
}

fn places(wanted: &BTreeSet<ValidatorIndex>, committees: &[Committee]) -> CommitteePositions {
    CommitteePositions::find_in_committees(committees, |member| wanted.contains(&member))
}

fn committee(slot: u64, members: u64) -> Vec<Committee> {
    let members: Vec<String> = (0..members).map(|validator| validator.to_string()).collect();
    serde_json::from_value(
        json!([{ "index": "0", "slot": slot.to_string(), "validators": members }]),
    )
    .unwrap()
}

/// Attestation of committee 0 with a bit for each member, and one at their end.
fn attestation(voted: u64, bits: &[u8]) -> BlockAttestation {
    let root = Root::new([0; 32]);
    let bits = bits.iter().map(|byte| format!("{byte:02x}"));
    serde_json::from_value(json!({
        "aggregation_bits": format!("0x{}", bits.collect::<String>()),
        "committee_bits": "0x01",
        "data": {
            "slot": voted.to_string(), "index": "0", "beacon_block_root": root,
            "source": { "epoch": "0", "root": root }, "target": { "epoch": "1", "root": root },
        },
    }))
    .unwrap()
}

/// Block with attestations of these validators for these slots.
fn block(slot: u64, votes: &[(u64, &[u64])]) -> Block {
    let attestation = |(voted, validators): &(u64, &[u64])| {
        let bits = validators.iter().fold(0b1_0000_u8, |bits, validator| bits | 1 << validator);
        attestation(*voted, &[bits])
    };
    Block {
        slot: Slot::new(slot),
        proposer_index: ValidatorIndex::new(slot % 4),
        parent_root: Root::new([0; 32]),
        attestations: votes.iter().map(attestation).collect(),
        sync_bits: None,
        leaf: None,
        payload: None,
    }
}

/// Responds to every request up to the block of `newest`. Returns the requests and the results.
fn answer(
    search: &mut Search,
    newest: u64,
    blocks: &[Block],
) -> (Vec<ChainRequest>, Vec<FoundDuty>) {
    let mut asked = Vec::new();
    let mut found = Vec::new();
    while let Some(request) = search.next_request(Slot::new(newest)) {
        asked.push(request);
        match request {
            ChainRequest::Committees(slot) => {
                search.committees(slot, &places(&search.attesters(slot), &committees(slot.get())))
            }
            ChainRequest::SyncCommittee(epoch) => {
                let member = |index: u64| SyncDuty {
                    pubkey: hearth_types::ValidatorPubkey::new([0; 48]),
                    validator_index: ValidatorIndex::new(index),
                    places: vec![index + 8],
                };
                search.sync_committee(epoch, (0..4).map(member).collect());
            }
            ChainRequest::Block(slot) => {
                found.extend(search.block(slot, blocks.iter().find(|block| block.slot == slot)));
            }
        }
    }
    (asked, found)
}

type Summary = (u64, Vec<Option<u8>>, Option<u8>, bool);

fn summary(found: &[FoundDuty]) -> Vec<Summary> {
    let summary = |found: &FoundDuty| {
        let OnChain { delays, best, settled, .. } = found.on_chain.clone();
        (found.duty.slot.get(), delays, best, settled)
    };
    found.iter().map(summary).collect()
}

#[test]
fn attestation_is_found_in_the_first_block_that_includes_it() {
    let mut search = search(0);
    search.add(query(CLUSTER, 5, &[2, 0]));
    let blocks = [block(6, &[(5, &[0, 1])]), block(7, &[(5, &[0, 2])])];
    let (asked, found) = answer(&mut search, 7, &blocks);
    let slot = Slot::new;
    assert_eq!(
        asked,
        [
            ChainRequest::Committees(slot(5)),
            ChainRequest::Block(slot(6)),
            ChainRequest::Block(slot(7))
        ]
    );
    assert_eq!(
        summary(&found),
        [(5, vec![None, Some(1)], Some(1), false), (5, vec![Some(2), Some(1)], Some(1), true)]
    );
    assert_eq!(search.next_request(slot(100)), None);
}

#[test]
fn first_block_shows_the_share_of_the_network() {
    let mut search = search(0);
    search.add(query(CLUSTER, 5, &[3]));
    search.add(query(OTHER, 5, &[0]));
    // Slot 6 is empty. Validator 1 is in two aggregates of the first block.
    let blocks = [block(7, &[(5, &[0, 1]), (4, &[2]), (5, &[1, 3])])];
    let (asked, found) = answer(&mut search, 7, &blocks);
    assert_eq!(asked.len(), 3, "the committees and two blocks: {asked:?}");
    let shares: Vec<_> = found.iter().map(|found| found.on_chain.network).collect();
    assert_eq!(shares, [Some(NetworkVotes { on_time: 3, of: 4 }); 2]);
}

#[test]
fn network_with_three_late_attestations_of_a_hundred_is_three_points_behind() {
    // Members 0 to 96 of 100 are on time. The first one is ours.
    let bits = ((1_u128 << 97) - 1) | (1 << 100);
    let mut search = search(0);
    let mut committee = committee(0, 100);
    let mut sums = VoteSums::default();
    for voted in (5..).step_by(4).take(1_000) {
        let slot = Slot::new(voted);
        let next = Slot::new(voted + 1);
        search.add(query(CLUSTER, voted, &[0]));
        // The search for our attestation needs the same two requests.
        assert_eq!(search.next_request(next), Some(ChainRequest::Committees(slot)));
        committee[0].slot = slot;
        search.committees(slot, &places(&search.attesters(slot), &committee));
        assert_eq!(search.next_request(next), Some(ChainRequest::Block(next)));
        let attestations = vec![attestation(voted, &bits.to_le_bytes()[..13])];
        let found = search.block(next, Some(&Block { attestations, ..block(voted + 1, &[]) }));
        assert_eq!(search.next_request(next), None);
        sums =
            found.iter().fold(sums, |sums, found| sums + VoteSums::from_on_chain(&found.on_chain));
    }
    let mut reply = PerformanceReply { after: sums, ..PerformanceReply::default() };
    compare(&mut reply, None, None);
    assert_eq!((sums.votes, reply.results[0].value.as_str()), (1_000, "+3.00 points"));
}

#[test]
fn comparison_with_the_network_adds_one_request_to_each_epoch() {
    const EPOCHS: u64 = 50;
    let mut search = search(0);
    let mut rewards = RewardSearch::new(Arc::clone(&search.spec), Slot::new(0));
    let blocks: Vec<Block> =
        (1..=EPOCHS * SLOTS_PER_EPOCH).map(|slot| block(slot, &[(slot - 1, &[0, 1, 2])])).collect();
    let mut for_votes = 0;
    let mut for_rewards = Vec::new();
    for slot in 1..EPOCHS * SLOTS_PER_EPOCH {
        if slot % SLOTS_PER_EPOCH == 1 {
            let query = query(CLUSTER, slot, &[0]);
            rewards.add(&query);
            search.add(query);
        }
        let (asked, found) = answer(&mut search, slot - 1, &blocks);
        assert!(found.iter().all(|found| found.on_chain.network.is_some()), "slot {slot}");
        for_votes += asked.len();
        let epoch = search.spec.epoch_of(Slot::new(slot));
        for_rewards.extend(rewards.next_request(epoch).map(|_| epoch.get()));
    }
    // The search for an attestation reads its committees and the next block.
    assert_eq!(u64::try_from(for_votes).unwrap(), 2 * EPOCHS);
    assert_eq!(for_rewards, (2..EPOCHS).collect::<Vec<_>>());
}

#[test]
fn first_block_shows_whether_a_past_vote_was_on_time() {
    let sums = |validator, voted| {
        let block = block(6, &[(voted, &[0, 1, 3])]);
        let validator = ValidatorIndex::new(validator);
        VoteSums::from_on_chain(&in_first_block(validator, &committees(5), Slot::new(5), &block))
    };
    let votes = |on_time, network_on_time| VoteSums {
        votes: 1,
        on_time,
        network_votes: 4,
        network_on_time,
        ..VoteSums::default()
    };
    assert_eq!([sums(0, 5), sums(2, 5), sums(0, 4)], [votes(1, 3), votes(0, 3), votes(0, 0)]);
}

#[test]
fn share_of_the_network_is_unknown_if_a_block_has_more_bits_than_members() {
    let mut search = search(0);
    search.add(query(CLUSTER, 5, &[0]));
    // Bit 4 marks the end for four members. Here it is a fifth member.
    let blocks = [block(6, &[(5, &[0]), (5, &[1, 5])])];
    let (_, found) = answer(&mut search, 6, &blocks);
    assert_eq!(summary(&found), [(5, vec![Some(1)], Some(1), true)], "our attestation is there");
    assert_eq!(found[0].on_chain.network, None);
}

#[test]
fn block_is_requested_again_after_the_missing_committees() {
    let mut search = search(0);
    search.add(query(CLUSTER, 4, &[0]));
    search.add(query(CLUSTER, 5, &[1]));
    search.unanswered(ChainRequest::Committees(Slot::new(5)));
    // The attestation of slot 4 is late, so its search reads the block of slot 6.
    let blocks = [block(5, &[]), block(6, &[(4, &[0]), (5, &[1])])];
    assert_eq!(
        answer(&mut search, 6, &blocks).1.iter().filter(|found| found.on_chain.settled).count(),
        1
    );
    search.begin_round(Slot::new(7));
    let (asked, found) = answer(&mut search, 6, &blocks);
    assert_eq!(asked, [ChainRequest::Committees(Slot::new(5)), ChainRequest::Block(Slot::new(6))]);
    assert_eq!(summary(&found), [(5, vec![Some(1)], Some(1), true)]);
}

#[test]
fn searches_share_requests_and_no_block_is_requested_early() {
    let mut search = search(0);
    search.add(query(CLUSTER, 5, &[0]));
    search.add(query(OTHER, 5, &[3]));
    search.add(query(OTHER, 6, &[1]));
    assert_eq!(search.next_request(Slot::new(5)), None);
    let blocks = [block(6, &[(5, &[0, 3])]), block(7, &[(6, &[1])])];
    let (asked, found) = answer(&mut search, 7, &blocks);
    assert_eq!((asked.len(), found.len()), (4, 3), "{asked:?}");
    assert!(found.iter().all(|found| found.on_chain.settled && found.on_chain.worst() == Some(1)));
}

#[test]
fn empty_slot_raises_the_best_delay_so_nothing_is_late() {
    let mut search = search(0);
    search.add(query(CLUSTER, 5, &[0]));
    let (_, found) = answer(&mut search, 7, &[block(7, &[(5, &[0])])]);
    assert_eq!(summary(&found), [(5, vec![Some(2)], Some(2), true)]);
    assert!(!found[0].on_chain.is_late());
}

#[test]
fn missing_attestation_is_settled_after_the_next_epoch() {
    let mut search = search(0);
    // Slot 5 is of epoch 1; epoch 2 ends with slot 11.
    search.add(query(CLUSTER, 5, &[0]));
    let blocks: Vec<Block> = (6..=12).map(|slot| block(slot, &[(5, &[1])])).collect();
    assert_eq!(summary(&answer(&mut search, 10, &blocks).1), [(5, vec![None], Some(1), false)]);
    let (asked, found) = answer(&mut search, 12, &blocks);
    assert_eq!(asked, [ChainRequest::Block(Slot::new(11))]);
    assert_eq!(summary(&found), [(5, vec![None], Some(1), true)]);
}

#[test]
fn failed_request_is_repeated_until_it_has_failed_too_often() {
    let mut search = search(0);
    search.add(query(CLUSTER, 5, &[0]));
    search.add(query(CLUSTER, 6, &[0]));
    let request = ChainRequest::Committees(Slot::new(5));
    assert_eq!(search.next_request(Slot::new(7)), Some(request));
    search.unanswered(request);
    let (asked, found) = answer(&mut search, 7, &[block(7, &[(6, &[0])])]);
    assert_eq!((asked.contains(&request), found.len()), (false, 1), "the other search continues");
    search.begin_round(Slot::new(8));
    assert_eq!(search.next_request(Slot::new(7)), Some(request));
    search.begin_round(Slot::new(1_000));
    for _ in 1..MAX_FAILURES {
        assert_eq!(
            search.next_request(Slot::new(7)),
            Some(request),
            "an outage does not end the search"
        );
        search.unanswered(request);
        search.begin_round(Slot::new(1_000));
    }
    assert_eq!(search.next_request(Slot::new(7)), None, "removed without a result");
}

#[test]
fn no_search_before_electra_or_without_validators() {
    let mut search = search(3);
    search.add(query(CLUSTER, 11, &[0]));
    search.add(query(CLUSTER, 12, &[]));
    assert_eq!(search.next_request(Slot::new(100)), None);
    search.add(query(CLUSTER, 12, &[0]));
    assert_eq!(search.next_request(Slot::new(100)), Some(ChainRequest::Committees(Slot::new(12))));
}

#[test]
fn proposal_is_found_by_the_proposer_of_its_slot() {
    let mut search = search(0);
    let add = |search: &mut Search, slot, proposer| {
        let duty = Duty { slot: Slot::new(slot), kind: DutyKind::Proposer };
        search.add(DutyQuery { duty, ..query(CLUSTER, slot, &[proposer]) });
    };
    add(&mut search, 5, 1);
    add(&mut search, 6, 1);
    add(&mut search, 7, 3);
    search.add(query(CLUSTER, 5, &[0]));
    // Slot 6 has a block of another proposer, slot 7 is empty.
    let (asked, found) = answer(&mut search, 7, &[block(5, &[]), block(6, &[(5, &[0])])]);
    assert_eq!(asked.len(), 4, "the committees, and each block once: {asked:?}");
    let proposals = found.iter().filter(|found| found.duty.kind == DutyKind::Proposer);
    let proposals: Vec<_> =
        proposals.map(|found| (found.duty.slot.get(), found.on_chain.delays.clone())).collect();
    assert_eq!(proposals, [(5, vec![Some(0)]), (6, vec![None]), (7, vec![None])]);
}

#[test]
fn repeated_search_keeps_its_progress() {
    let mut search = search(0);
    search.add(query(CLUSTER, 5, &[0, 1]));
    let blocks = [block(6, &[(5, &[0])]), block(7, &[(5, &[1])])];
    answer(&mut search, 6, &blocks);
    search.add(query(CLUSTER, 5, &[0, 1]));
    let (asked, found) = answer(&mut search, 7, &blocks);
    assert_eq!(asked, [ChainRequest::Block(Slot::new(7))]);
    assert_eq!(summary(&found), [(5, vec![Some(1), Some(2)], Some(1), true)]);
}

fn query_for_kind(kind: DutyKind, slot: u64, validators: &[u64]) -> DutyQuery {
    DutyQuery { duty: Duty { slot: Slot::new(slot), kind }, ..query(CLUSTER, slot, validators) }
}

#[test]
fn result_is_settled_again_at_finality() {
    let with_members = |block: Block, bits| Block { sync_bits: Some(vec![0, bits]), ..block };
    let first = [block(5, &[]), with_members(block(6, &[(5, &[1])]), 0b10)];
    let other = [with_members(block(6, &[]), 0), block(7, &[(5, &[1])])];
    // Delays on the first branch, and on the one that the chain finalizes.
    for (kind, before, after) in [
        (DutyKind::Proposer, Some(0), None),
        (DutyKind::Attester, Some(1), Some(2)),
        (DutyKind::SyncMessage, Some(1), None),
    ] {
        for is_replaced in [false, true] {
            let mut search = search(0);
            search.add(query_for_kind(kind, 5, &[1]));
            let settled = answer(&mut search, 7, &first).1.remove(0).on_chain;
            assert_eq!(
                (settled.delays.as_slice(), settled.settled),
                (&[before][..], true),
                "{kind:?}"
            );
            search.finalize(Slot::new(4));
            search.finalize(Slot::new(8));
            assert_eq!(
                search.next_request(Slot::new(20)),
                None,
                "{kind:?}: its blocks have just become final"
            );
            search.finalize(Slot::new(8));
            let (_, found) = answer(&mut search, 20, if is_replaced { &other } else { &first });
            let found: Vec<_> =
                found.into_iter().map(|found| (found.on_chain.delays, found.replaces)).collect();
            assert_eq!(
                found,
                Vec::from_iter(is_replaced.then_some((vec![after], Some(settled)))),
                "{kind:?}"
            );
            assert!(!search.awaits_finality(), "{kind:?}");
        }
    }
}

#[test]
fn sync_committee_message_before_an_empty_slot_has_no_result() {
    let mut search = search(0);
    search.add(query_for_kind(DutyKind::SyncMessage, 5, &[0]));
    let (_, found) =
        answer(&mut search, 9, &[Block { sync_bits: Some(vec![0xff; 2]), ..block(7, &[]) }]);
    assert_eq!(summary(&found), [(5, vec![None], None, false)]);
    assert_eq!(search.next_request(Slot::new(20)), None);
}

#[test]
fn sync_committee_is_read_again_for_a_validator_that_it_lacks() {
    let mut search = search(0);
    let epoch = Epoch::new(1);
    search.add(query_for_kind(DutyKind::SyncMessage, 4, &[0]));
    answer(&mut search, 5, &[]);
    search.add(query_for_kind(DutyKind::SyncMessage, 5, &[3]));
    assert_eq!(search.known_members(epoch).map(|members| members.len()), Some(4));

    search.add(query_for_kind(DutyKind::SyncMessage, 6, &[4]));
    search.add(query_for_kind(DutyKind::SyncMessage, 7, &[5]));
    assert_eq!(search.needed_members(epoch), [3, 4].map(ValidatorIndex::new).into());
    assert_eq!(search.known_members(epoch), None);
}

#[test]
fn duty_that_this_node_did_not_see_has_one_result_and_is_not_compared_with_its_history() {
    let mut search = search(0);
    search.add_unseen(query(CLUSTER, 5, &[0, 1]));
    search.committees(
        Slot::new(5),
        &CommitteePositions::find_in_committees(&committees(5), |_| true),
    );
    assert_eq!(search.block(Slot::new(6), Some(&block(6, &[(5, &[0])]))), []);
    assert!(search.has_unseen());
    let (_, found) = answer(&mut search, 20, &[]);
    assert_eq!(summary(&found), [(5, vec![Some(1), None], Some(1), true)]);
    assert_eq!(found[0].unseen, Some([0, 1].map(ValidatorIndex::new).to_vec()));
    assert!(!search.has_unseen());
}
