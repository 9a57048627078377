//! Takes each validator's signature for one duty through both signing rounds, after Izar.
//!
//! We keep the first message from each operator in each round. A wrong one can't be traced, so we
//! just try again whenever another has arrived.

use std::collections::{BTreeMap, BTreeSet};

use hearth_duties::DutyMessage;
use hearth_types::{IzarDuty, OperatorIndex, ShareIndex, ValidatorPubkey};
use hearth_xmss::split::Parts;

use crate::collect::SignatureCount;
use crate::{Cluster, DecisionProof, SigningRound, SplitStep};

/// The signatures of one duty. It has none before Izar.
#[derive(Debug, Default)]
pub(crate) struct PartCollection(pub(crate) BTreeMap<ValidatorPubkey, PendingSignature>);

/// One validator's signature.
#[derive(Debug, Default)]
pub(crate) struct PendingSignature {
    /// `None` until the cluster has decided, and we accept the decision.
    pub(crate) task: Option<SigningTask>,
    first: Messages,
    second: Messages,
    pub(crate) signer: SignerActivity,
    /// Whether a refusal has been reported.
    pub(crate) was_refused: bool,
    pub(crate) is_complete: bool,
}

#[derive(Debug)]
pub(crate) struct SigningTask {
    pub(crate) message: DutyMessage,
    pub(crate) object: Box<IzarDuty>,
    pub(crate) proof: Option<DecisionProof>,
}

#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub(crate) enum SignerActivity {
    #[default]
    Idle,
    Working,
    /// It's asked again in the next slot.
    Refusing,
}

/// The operators' messages in one round, including ours.
#[derive(Debug, Default)]
struct Messages {
    by_operator: Parts,
    /// How many there were when we last tried to combine them.
    tried: usize,
}

impl Messages {
    /// Returns the messages if they're enough, and we haven't tried these before.
    fn take_untried(&mut self, cluster: &Cluster) -> Option<Parts> {
        let count = self.by_operator.len();
        if count < cluster.threshold.count() || count == self.tried {
            return None;
        }

        self.tried = count;
        Some(self.by_operator.clone())
    }

    fn has(&self, operator: OperatorIndex) -> bool {
        self.by_operator.contains_key(&operator)
    }
}

impl PendingSignature {
    pub(crate) fn add(&mut self, from: OperatorIndex, round: SigningRound, bytes: Vec<u8>) {
        let messages = match round {
            SigningRound::First => &mut self.first,
            SigningRound::Second => &mut self.second,
        };
        messages.by_operator.entry(from).or_insert(bytes);
    }

    /// Returns the work that has become possible. We finish our own rounds even if the signature is
    /// complete, because a peer may need our parts.
    pub(crate) fn next_steps(&mut self, cluster: &Cluster) -> Vec<SplitStep> {
        let Some(SigningTask { object, proof, .. }) = &self.task else { return Vec::new() };

        let mut steps = Vec::new();
        if self.signer == SignerActivity::Idle && !self.second.has(cluster.me) {
            if !self.first.has(cluster.me) {
                steps.push(SplitStep::FirstRound(object.clone(), proof.clone()));
            } else if let Some(messages) = self.first.take_untried(cluster) {
                steps.push(SplitStep::SecondRound(object.clone(), messages));
            }

            if !steps.is_empty() {
                self.signer = SignerActivity::Working;
            }
        }

        if !self.is_complete
            && let Some(messages) = self.second.take_untried(cluster)
        {
            steps.push(SplitStep::Combine(object.clone(), messages));
        }

        steps
    }

    /// Allows another attempt at whatever has failed, if the signature is still missing.
    pub(crate) fn allow_retry(&mut self) {
        if self.is_complete {
            return;
        }

        self.second.tried = 0;
        if self.signer == SignerActivity::Refusing {
            self.signer = SignerActivity::Idle;
            self.first.tried = 0;
        }
    }

    /// The operators that have got as far as we have.
    fn count(&self, me: OperatorIndex) -> SignatureCount {
        let messages = if self.second.has(me) { &self.second } else { &self.first };
        let count = messages.by_operator.len();
        SignatureCount { includes_own: messages.has(me), same_message: count, any_message: count }
    }
}

impl PartCollection {
    pub(crate) fn new(validators: impl Iterator<Item = ValidatorPubkey>) -> Self {
        Self(validators.map(|validator| (validator, PendingSignature::default())).collect())
    }

    pub(crate) fn has_task(&self) -> bool {
        self.0.values().any(|signature| signature.task.is_some())
    }

    /// The shares that have sent any parts, which may be wrong.
    pub(crate) fn senders(&self) -> BTreeSet<ShareIndex> {
        let rounds = self.0.values().flat_map(|signature| [&signature.first, &signature.second]);
        rounds.flat_map(|round| round.by_operator.keys()).map(|sender| sender.share()).collect()
    }

    /// The count of the incomplete signature that has the fewest parts, if there is one.
    pub(crate) fn lowest_count(&self, me: OperatorIndex) -> Option<SignatureCount> {
        let incomplete = self.0.values().filter(|signature| !signature.is_complete);
        incomplete.map(|signature| signature.count(me)).min()
    }
}

#[cfg(test)]
mod tests {
    use hearth_testkit::operator;
    use hearth_types::{PayloadStatus, Root, Slot, Threshold, ValidatorIndex};

    use super::*;

    fn steps(signature: &mut PendingSignature) -> Vec<(&'static str, usize)> {
        let threshold = Threshold::new(3, 4).unwrap();
        let cluster =
            Cluster { me: operator(0), operators: 4, threshold, validators: BTreeMap::new() };
        let name = |step| match step {
            SplitStep::Reveal => ("reveal", 0),
            SplitStep::FirstRound(..) => ("first", 0),
            SplitStep::SecondRound(_, messages) => ("second", messages.len()),
            SplitStep::Combine(_, messages) => ("combine", messages.len()),
        };
        signature.next_steps(&cluster).into_iter().map(name).collect()
    }

    #[test]
    fn nothing_happens_before_the_decision_and_each_failure_is_repeated_once_a_slot() {
        let mut signature = PendingSignature::default();
        for peer in 1..4 {
            signature.add(operator(peer), SigningRound::First, vec![1]);
            signature.add(operator(peer), SigningRound::Second, vec![2]);
        }
        assert_eq!(steps(&mut signature), []);

        let status = PayloadStatus {
            beacon_block_root: Root::new([1; 32]),
            slot: Slot::new(5),
            payload_present: true,
            blob_data_available: true,
        };
        let message =
            DutyMessage::PayloadAttestation { status, validator_index: ValidatorIndex::new(1) };
        let object = Box::new(IzarDuty::PayloadAttestation(status));
        signature.task = Some(SigningTask { message, object, proof: None });
        assert_eq!(steps(&mut signature), [("first", 0), ("combine", 3)]);

        signature.signer = SignerActivity::Refusing;
        assert_eq!(steps(&mut signature), []);
        signature.allow_retry();
        assert_eq!(steps(&mut signature), [("first", 0), ("combine", 3)]);

        // A peer may still need our second round.
        signature.is_complete = true;
        signature.signer = SignerActivity::Idle;
        signature.add(operator(0), SigningRound::First, vec![1]);
        signature.allow_retry();
        assert_eq!(steps(&mut signature), [("second", 4)]);
    }
}
