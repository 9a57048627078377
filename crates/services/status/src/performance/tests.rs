use hearth_types::GWEI_PER_ETH;

use super::*;

/// Attestations of one validator in 30 days.
const MONTH: i64 = 6_750;
/// Ideal reward with 36 million staked ether, for 32 of them.
const IDEAL: AttestationReward =
    AttestationReward { source: 2_359, target: 4_381, head: 2_359, inactivity: 0 };
const EPOCH_MS: u64 = 384_000;

/// Sums of `votes`, of which `on_time` were on time, while the network had this share of 1,000.
fn sums(votes: i64, on_time: i64, network: i64) -> VoteSums {
    VoteSums {
        votes,
        on_time,
        network_votes: votes * 30_000,
        network_on_time: votes * 30 * network,
        ..VoteSums::default()
    }
}

fn compared(before: VoteSums, after: VoteSums) -> PerformanceReply {
    let mut reply = PerformanceReply { before, after, ..PerformanceReply::default() };
    compare(&mut reply, Some(&Coin::default()), Some(EPOCH_MS));
    reply
}

/// Value of a result, by its position.
fn value(reply: &PerformanceReply, position: usize) -> &str {
    &reply.results[position].value
}

/// Sums for validators with 32 ether that received this reward in each of their epochs.
fn rewarded(paid: AttestationReward, epochs: i64, is_ours: bool) -> VoteSums {
    let one = vote_rewards(&paid, &IDEAL, Gwei::new(32 * GWEI_PER_ETH), is_ours).unwrap();
    (0..epochs).fold(VoteSums::default(), |sum, _| sum + one)
}

#[test]
fn votes_are_compared_with_those_of_the_same_slots() {
    let reply = compared(VoteSums::default(), sums(MONTH, 6_729, 989));
    assert_eq!(value(&reply, 0), "+0.79 points");
    let late_network = compared(VoteSums::default(), sums(1_000, 1_000, 970));
    assert_eq!(value(&late_network, 0), "+3.00 points", "only 3 % of the network's votes are late");
    assert!(reply.results[0].detail.contains("99.69") && reply.results[0].detail.contains("98.90"));
    assert_eq!(
        reply.sentence,
        "Your attestations are on time more often than the network average: 99.7% vs. 98.9%."
    );
}

#[test]
fn change_is_shown_once_chance_cannot_explain_it() {
    let early = "Too early to say";
    for (name, before, after, change) in [
        (
            "the network improved too",
            sums(MONTH, 6_620, 986),
            sums(MONTH, 6_729, 989),
            "+1.31 points",
        ),
        ("980 and 985 of 1,000", sums(1_000, 980, 986), sums(1_000, 985, 986), early),
        ("499 votes before", sums(499, 300, 986), sums(MONTH, 6_729, 986), early),
        ("499 votes after", sums(MONTH, 6_729, 986), sums(499, 300, 986), early),
        ("worse", sums(MONTH, 6_729, 986), sums(MONTH, 6_620, 986), "-1.61 points"),
        (
            "only the network became worse",
            sums(MONTH, 6_729, 989),
            sums(MONTH, 6_729, 959),
            "+3.00 points",
        ),
        ("no record from before", VoteSums::default(), sums(MONTH, 6_729, 989), "Unknown"),
    ] {
        assert_eq!(value(&compared(before, after), 1), change, "{name}");
    }
    let reply = compared(sums(MONTH, 6_620, 986), sums(MONTH, 6_729, 989));
    let interval = &reply.results[1].detail;
    assert!(interval.contains("0.97") && interval.contains("1.69"), "{interval}");
}

#[test]
fn votes_of_watched_validators_are_named() {
    let watched = |indexes: &[u64]| {
        let watched = indexes.iter().copied().map(ValidatorIndex::new).collect();
        let before = sums(MONTH, 6_620, 986);
        let after = sums(MONTH, 6_729, 989);
        let mut reply = PerformanceReply { before, after, watched, ..PerformanceReply::default() };
        compare(&mut reply, None, None);
        reply.results[1].detail.clone()
    };
    assert!(watched(&[1_234_567]).ends_with("are from watched validator 1234567"));
    assert!(watched(&[1, 2, 3]).ends_with("are from 3 watched validators"));
    assert!(!watched(&[]).contains("watched"));
    assert_eq!(
        watch_result(&sums(MONTH, 6_620, 986)),
        "98.07% of 6750 attestations on time, vs. 98.60% for the network"
    );
}

#[test]
fn sentence_makes_no_claim_that_chance_explains() {
    for (name, sums, start) in [
        ("nothing yet", VoteSums::default(), "No attestations have been compared yet"),
        ("one vote", sums(1, 0, 989), "Too early to say"),
        ("one below the limit", sums(499, 499, 900), "Too early to say"),
        ("enough votes", sums(500, 500, 900), "Your attestations are on time more often"),
        ("as good as the network", sums(MONTH, 6_676, 989), "It's too early to say"),
        ("worse", sums(MONTH, 6_500, 989), "Your attestations are on time less often"),
    ] {
        let sentence = compared(VoteSums::default(), sums).sentence;
        assert!(sentence.starts_with(start), "{name}: {sentence}");
    }
}

#[test]
fn earned_and_yearly_are_shares_of_the_possible() {
    // 13 of 1,000 rewards were lost in some way.
    let all = rewarded(IDEAL, MONTH, true);
    let after = VoteSums { earned: all.ideal * 987 / 1_000, ..all };
    let reply = compared(VoteSums::default(), after);
    assert_eq!((value(&reply, 2), value(&reply, 3)), ("98.7%", "2.31%"));
    assert!(reply.results[3].detail.contains("2.34%"), "{}", reply.results[3].detail);
    let unknown = compared(VoteSums::default(), sums(MONTH, 6_729, 989));
    assert_eq!([2, 3, 4].map(|position| value(&unknown, position)), ["Unknown"; 3]);
}

#[test]
fn votes_of_the_others_count_as_saved() {
    const LOST: AttestationReward =
        AttestationReward { source: -2_359, target: -4_381, head: 0, inactivity: 0 };
    for (name, paid, epochs, is_ours, saved) in [
        ("6 hours away, 2 validators", IDEAL, 112, false, "0.0018 ETH"),
        ("10 epochs away", IDEAL, 10, false, "0.00016 ETH"),
        ("signed here too", IDEAL, 112, true, "0 ETH"),
        ("the others missed it too", LOST, 112, false, "0 ETH"),
    ] {
        let reply = compared(VoteSums::default(), rewarded(paid, epochs, is_ours));
        assert_eq!(value(&reply, 4), saved, "{name}");
    }
    assert_eq!(rewarded(IDEAL, 10, false).saved, 10 * 15_839);
}

#[test]
fn impossible_rewards_are_dropped() {
    let stake = Gwei::new(32 * GWEI_PER_ETH);
    let with = |change: fn(&mut AttestationReward)| {
        let mut reward = IDEAL;
        change(&mut reward);
        reward
    };
    for (name, paid, ideal, is_counted) in [
        ("ideal", IDEAL, IDEAL, true),
        ("no finality for weeks", with(|reward| reward.inactivity = -9_000_000), IDEAL, true),
        ("more than ideal", with(|reward| reward.head += 1), IDEAL, false),
        ("a reward for inactivity", with(|reward| reward.inactivity = 1), IDEAL, false),
        ("a penalty above the stake", with(|reward| reward.source = i64::MIN), IDEAL, false),
        ("an endless ideal", IDEAL, with(|reward| reward.target = i64::MAX), false),
    ] {
        assert_eq!(vote_rewards(&paid, &ideal, stake, true).is_some(), is_counted, "{name}");
    }
    assert_eq!(vote_rewards(&IDEAL, &IDEAL, Gwei::new(u64::MAX), true), None);
}
