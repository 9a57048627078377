//! Looks up the rewards for each epoch's attestations. Does no I/O: it returns the requests to
//! send, and is given the responses.
//!
//! There is one request per epoch, once its rewards are final. It isn't retried, because beacon
//! nodes only keep recent states.

use std::collections::BTreeMap;
use std::sync::Arc;

use hearth_api::performance::VoteSums;
use hearth_beacon::{AttestationRewards, REWARDS_FINAL_AFTER};
use hearth_status::vote_rewards;
use hearth_types::{
    AttestationReward, ChainSpec, ClusterId, DutyKind, Epoch, Gwei, Slot, ValidatorIndex,
};

use crate::chain_search::DutyQuery;
use crate::history::DutyOwner;

/// Collects attestations until their rewards can be requested.
pub struct RewardSearch {
    spec: Arc<ChainSpec>,
    /// The first epoch whose rewards weren't final yet when the search started. Earlier epochs are
    /// ignored, because a previous run may have counted them.
    first: Epoch,
    due: BTreeMap<Epoch, Votes>,
    /// Epoch of the last request.
    asked: Option<Epoch>,
}

/// For each validator that had to attest: the cluster or watch that it belongs to, and whether this
/// operator signed the attestation.
type Votes = BTreeMap<ValidatorIndex, (DutyOwner, bool)>;

/// Attestations of an epoch whose rewards are requested.
#[derive(Debug, Eq, PartialEq)]
pub struct DueRewards {
    /// Epoch of the attestations.
    pub epoch: Epoch,
    votes: Votes,
}

impl RewardSearch {
    /// `now`: slot in which the search for duties starts.
    pub fn new(spec: Arc<ChainSpec>, now: Slot) -> Self {
        let first = spec.epoch_of(now).next().saturating_sub(REWARDS_FINAL_AFTER);
        Self { spec, first, due: BTreeMap::new(), asked: None }
    }

    /// Adds a duty, if it's an attestation from before Izar. Beacon nodes have no rewards for later
    /// ones.
    pub fn add(&mut self, query: &DutyQuery) {
        let epoch = self.spec.epoch_of(query.duty.slot);
        let has_rewards =
            query.duty.kind == DutyKind::Attester && self.spec.has_bls_duties_in(epoch);
        if has_rewards && epoch >= self.first {
            let votes =
                query.validators.iter().map(|validator| (*validator, (query.owner, query.is_ours)));
            self.due.entry(epoch).or_default().extend(votes);
        }
    }

    /// Returns the attestations whose rewards have just become final, at most once per epoch. Any
    /// older ones are dropped.
    pub fn next_request(&mut self, now: Epoch) -> Option<DueRewards> {
        if self.asked == Some(now) || now.get() < REWARDS_FINAL_AFTER {
            return None;
        }
        self.asked = Some(now);
        let epoch = now.saturating_sub(REWARDS_FINAL_AFTER);
        self.due = self.due.split_off(&epoch);
        self.due.remove(&epoch).map(|votes| DueRewards { epoch, votes })
    }
}

impl DueRewards {
    /// Attestations of an epoch in which this node was offline or did not know the duties.
    pub fn without_us(
        epoch: Epoch,
        cluster: ClusterId,
        validators: impl Iterator<Item = ValidatorIndex>,
    ) -> Self {
        let owner = DutyOwner::Cluster(cluster);
        Self { epoch, votes: validators.map(|validator| (validator, (owner, false))).collect() }
    }

    /// Validators whose rewards are requested.
    pub fn validators(&self) -> Vec<ValidatorIndex> {
        self.votes.keys().copied().collect()
    }

    /// Adds up the rewards for each owner. `stake` returns a validator's effective balance.
    /// Validators are left out if that's unknown, or if their rewards are missing or impossible.
    pub fn settle(
        &self,
        rewards: &AttestationRewards,
        stake: impl Fn(ValidatorIndex) -> Option<Gwei>,
    ) -> BTreeMap<DutyOwner, VoteSums> {
        let mut sums = BTreeMap::<DutyOwner, VoteSums>::new();
        for (validator, (owner, is_ours)) in &self.votes {
            let of_validator = || {
                let paid = rewards.validators.get(validator)?;
                let stake = stake(*validator)?;
                vote_rewards(paid, &ideal_reward(rewards, stake, paid)?, stake, *is_ours)
            };
            if let Some(vote) = of_validator() {
                let sum = sums.entry(*owner).or_default();
                *sum = *sum + vote;
            }
        }
        sums
    }
}

/// Returns the reward for a perfect attestation with this stake. Teku only lists ideal rewards up
/// to 32 ETH, so for a larger stake the largest row is scaled up.
fn ideal_reward(
    rewards: &AttestationRewards,
    stake: Gwei,
    paid: &AttestationReward,
) -> Option<AttestationReward> {
    let (largest, row) = rewards.ideal.last_key_value()?;
    if stake <= *largest {
        return rewards.ideal.get(&stake).copied();
    }

    let scale = |gwei: i64| {
        let scaled =
            i128::from(gwei).checked_mul(stake.get().into())?.checked_div(largest.get().into())?;
        i64::try_from(scaled).ok()
    };
    // The row is rounded down, so a perfect attestation can earn slightly more than the scaled
    // value. Use what was paid, if it's within that rounding error.
    let ideal =
        |listed: i64, paid: i64| Some(paid.max(scale(listed)?).min(scale(listed.checked_add(1)?)?));
    Some(AttestationReward {
        source: ideal(row.source, paid.source)?,
        target: ideal(row.target, paid.target)?,
        head: ideal(row.head, paid.head)?,
        inactivity: 0,
    })
}

#[cfg(test)]
mod tests {
    use hearth_testkit::chain_spec;
    use hearth_types::{Duty, ForkName};

    use super::*;

    const LOCK: ClusterId = ClusterId::new([1; 32]);
    const CLUSTER: DutyOwner = DutyOwner::Cluster(LOCK);
    const OTHER: DutyOwner = DutyOwner::Cluster(ClusterId::new([2; 32]));
    const STAKE: Gwei = Gwei::new(32_000_000_000);
    /// With 36 million staked ether. A missed attestation costs 15,839 Gwei.
    const IDEAL: AttestationReward =
        AttestationReward { source: 2_359, target: 4_381, head: 2_359, inactivity: 0 };

    fn search(now: u64) -> RewardSearch {
        let spec = chain_spec(ForkName::Fulu, 4);
        RewardSearch::new(Arc::new(spec), Slot::new(now))
    }

    fn query(owner: DutyOwner, slot: u64, validator: u64, is_ours: bool) -> DutyQuery {
        let validators = vec![ValidatorIndex::new(validator)];
        DutyQuery { owner, duty: Duty::attester(Slot::new(slot)), validators, is_ours }
    }

    /// Answer in which each of these validators has the ideal rewards.
    fn rewards(validators: &[ValidatorIndex]) -> AttestationRewards {
        AttestationRewards {
            validators: validators.iter().map(|validator| (*validator, IDEAL)).collect(),
            ideal: BTreeMap::from([(STAKE, IDEAL)]),
        }
    }

    #[test]
    fn all_clusters_share_one_request_in_an_epoch() {
        let mut search = search(9);
        // The rewards of epoch 0 were final before the start. Those of epoch 2 have the misses of
        // the restart.
        for (owner, slot, validator) in [
            (CLUSTER, 3, 1),
            (CLUSTER, 7, 2),
            (CLUSTER, 11, 1),
            (CLUSTER, 12, 2),
            (OTHER, 15, 3),
            (CLUSTER, 16, 1),
            (CLUSTER, 18, 2),
        ] {
            search.add(&query(owner, slot, validator, true));
        }
        let block = Duty { slot: Slot::new(13), kind: DutyKind::Proposer };
        search.add(&DutyQuery { duty: block, ..query(CLUSTER, 13, 9, true) });
        let mut asked = Vec::new();
        for slot in 9..40 {
            if let Some(due) = search.next_request(Epoch::new(slot / 4)) {
                asked.push((slot, due.epoch.get(), due.validators()));
            }
        }
        let validators =
            |all: &[u64]| all.iter().copied().map(ValidatorIndex::new).collect::<Vec<_>>();
        let expected = [(12, 1, &[2][..]), (16, 2, &[1]), (20, 3, &[2, 3]), (24, 4, &[1, 2])];
        assert_eq!(asked, expected.map(|(slot, epoch, all)| (slot, epoch, validators(all))));
    }

    #[test]
    fn rewards_are_added_up_by_cluster() {
        let mut search = search(0);
        for (owner, validator, is_ours) in
            [(CLUSTER, 1, true), (CLUSTER, 2, false), (OTHER, 3, true), (OTHER, 4, true)]
        {
            search.add(&query(owner, 5, validator, is_ours));
        }
        let due = search.next_request(Epoch::new(3)).unwrap();
        let found = rewards(&due.validators());
        // The stake of validator 4 is unknown.
        let sums = due.settle(&found, |validator| (validator.get() < 4).then_some(STAKE));
        let summary = |owner| {
            let VoteSums { rewarded, earned, ideal, saved, stake, .. } = sums[&owner];
            (rewarded, earned, ideal, saved, stake)
        };
        assert_eq!(summary(CLUSTER), (2, 18_198, 18_198, 15_839, 64));
        assert_eq!(summary(OTHER), (1, 9_099, 9_099, 0, 32));
    }

    #[test]
    fn stake_above_the_largest_ideal_row_is_compared_with_a_scaled_row() {
        let validator = ValidatorIndex::new(7);
        let due = DueRewards::without_us(Epoch::new(1), LOCK, [validator].into_iter());
        for (name, head, row, lost) in [
            ("perfect, with the fraction that the row lacks", 64 * 2_359 + 63, STAKE, Some(0)),
            ("wrong head", 0, STAKE, Some(64 * 2_359)),
            ("more than is possible", 64 * 2_361, STAKE, None),
            ("only a row without a stake", 0, Gwei::new(0), None),
        ] {
            let paid =
                AttestationReward { source: 64 * 2_359, target: 64 * 4_381, head, inactivity: 0 };
            let found = AttestationRewards {
                validators: [(validator, paid)].into(),
                ideal: [(row, IDEAL)].into(),
            };
            let sums = due.settle(&found, |_| Some(Gwei::new(64 * STAKE.get())));
            assert_eq!(sums.get(&CLUSTER).map(|sums| sums.ideal - sums.earned), lost, "{name}");
        }
    }

    #[test]
    fn others_save_each_vote_of_ten_epochs_without_this_node() {
        let validator = ValidatorIndex::new(7);
        let saved: i64 = (0..10)
            .map(|epoch| {
                let due = DueRewards::without_us(Epoch::new(epoch), LOCK, [validator].into_iter());
                due.settle(&rewards(&[validator]), |_| Some(STAKE))[&CLUSTER].saved
            })
            .sum();
        assert_eq!(saved, 10 * 15_839);
    }
}
