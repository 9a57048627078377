//! Fee recipient changes that the operators of a cluster agree on after its lock was signed.
//!
//! Each operator signs a vote for an address and may replace it. Only the latest vote of an operator for a
//! change counts. Once a threshold of operators votes for the same address, their nodes confirm it. A threshold
//! of confirmations proves that the change is valid, permanently and for all operators. Fewer cannot cause a
//! change, and no operator can hide one. The protocol is specific to Hearth, and Charon does not support it.
//!
//! The revision of a vote is the time of its signature. A node signs its vote again when it confirms it. So all
//! nodes know the same time of a change, and agree on whether a registration of Charon's operators is later.
//!
//! Versions without confirmations sign revisions below `CONFIRMING`. The latest vote of their operators also
//! counts as a confirmation. Later versions without times sign revisions below `TIMED`.
//!
//! Source: ADR 17.

use std::collections::btree_map::Entry::Vacant;
use std::collections::{BTreeMap, BTreeSet};

use hearth_crypto::k1::{NodeKey, NodePublicKey, keccak256, recover};
use hearth_types::{ExecutionAddress, LockHash, OperatorIndex, ShareIndex, Threshold, UnixMillis};
use prost::Message as _;
use thiserror::Error;

/// Protocol in which each side sends all its votes and confirmations.
pub const FEES_PROTOCOL: &str = "/hearth/fees/1.0.0";
/// Length limit of a message: two votes and two confirmations of 120 bytes for each of 254 operators.
pub const FEES_FRAME_BYTES: usize = 128 << 10;

const VOTE_PREFIX: &[u8] = b"hearth: whom blocks pay\n1\n";
const CONFIRMATION_PREFIX: &[u8] = b"hearth: whom blocks pay, confirmed\n1\n";

/// First revision of votes by nodes that confirm changes.
const CONFIRMING: u64 = 1 << 32;
/// First revision that is a time, in milliseconds since 1970.
const TIMED: u64 = 1 << 40;
/// How far the clock of an operator may be ahead, in seconds.
const AHEAD_S: u64 = 3_600;
/// Time in which a change reaches all nodes, in seconds. Until then they can sign a registration with the
/// address from before.
const SPREAD_S: u64 = 10;

/// Change of the fee recipient. The address in the lock is number 0.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
struct Change {
    number: u64,
    fee_recipient: ExecutionAddress,
}

impl Change {
    /// Whether this is the address of a withdrawn vote. Each operator has its own, so that earlier versions find no
    /// majority in these votes.
    fn is_withdrawal(&self) -> bool {
        self.fee_recipient.as_bytes().starts_with(&[0; 19])
    }
}

/// Reason why a vote is not withdrawn.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum NotWithdrawn {
    /// The operator has no open vote.
    NoVote,
    /// Its node has confirmed the vote. The others can complete the change with that.
    Confirmed,
}

/// Votes for a change, with the revision and the signature of each operator.
type Signers = BTreeMap<OperatorIndex, (u64, [u8; 65])>;
/// Confirmations of a change.
type Confirmations = BTreeMap<OperatorIndex, [u8; 65]>;

#[derive(Clone, Eq, PartialEq, prost::Message)]
struct Entry {
    #[prost(uint32, tag = "1")]
    share: u32,
    #[prost(uint64, tag = "2")]
    number: u64,
    /// Zero in a confirmation.
    #[prost(uint64, tag = "3")]
    revision: u64,
    #[prost(bytes = "vec", tag = "4")]
    fee_recipient: Vec<u8>,
    #[prost(bytes = "vec", tag = "5")]
    signature: Vec<u8>,
}

#[derive(Clone, Eq, PartialEq, prost::Message)]
struct VotesMessage {
    #[prost(message, repeated, tag = "1")]
    entries: Vec<Entry>,
    /// Ignored by older versions.
    #[prost(message, repeated, tag = "2")]
    confirmations: Vec<Entry>,
}

/// Additional field of votes that a node stores. Peers and earlier versions ignore it.
#[derive(Clone, Copy, Eq, PartialEq, prost::Message)]
struct StoredTime {
    /// When this node learned of the valid change, in seconds since 1970.
    #[prost(uint64, tag = "3")]
    known_s: u64,
}

/// Reason to reject the complete message of another operator.
#[derive(Clone, Copy, Debug, Error, Eq, PartialEq)]
pub enum FeeRecipientRejection {
    /// The message cannot be decoded.
    #[error("not a list of fee recipient votes")]
    Undecodable,
    /// There are more entries than possible.
    #[error("{0} votes, but each operator has at most two")]
    TooMany(usize),
    /// The signature does not match the operator.
    #[error("a vote without a valid signature of operator {0}")]
    NotSigned(ShareIndex),
}

/// Fee recipient that operators voted for.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ProposedFeeRecipient {
    /// Proposed address.
    pub fee_recipient: ExecutionAddress,
    /// Operators that voted for it.
    pub operators: BTreeSet<OperatorIndex>,
}

/// Votes and confirmations of the cluster's operators, as known to this node.
#[derive(Clone, Debug)]
pub struct FeeRecipientVotes {
    cluster: LockHash,
    operators: Vec<NodePublicKey>,
    needed: usize,
    /// Latest valid change.
    in_force: Option<Change>,
    /// Votes for the valid change and the next one.
    signed: BTreeMap<Change, Signers>,
    /// Confirmations of the same changes.
    confirmed: BTreeMap<Change, Confirmations>,
}

impl FeeRecipientVotes {
    /// State without any votes.
    pub const fn new(cluster: LockHash, operators: Vec<NodePublicKey>, needed: Threshold) -> Self {
        Self {
            cluster,
            operators,
            needed: needed.count(),
            in_force: None,
            signed: BTreeMap::new(),
            confirmed: BTreeMap::new(),
        }
    }

    /// Fee recipient that the operators agreed on; `None` if it is the one in the lock.
    pub fn agreed(&self) -> Option<ExecutionAddress> {
        self.in_force.map(|change| change.fee_recipient)
    }

    /// Number of the valid change. It increases with each change, also if the address is an earlier one.
    pub fn changes(&self) -> u64 {
        self.in_force.map_or(0, |change| change.number)
    }

    /// Address with the most votes for the next change, if there are any votes.
    pub fn proposal(&self) -> Option<ProposedFeeRecipient> {
        let next =
            self.signed.iter().filter(|(change, _)| change.number == self.next() && !change.is_withdrawal());
        let (change, signers) = next.max_by_key(|(_, signers)| signers.len())?;
        Some(ProposedFeeRecipient {
            fee_recipient: change.fee_recipient,
            operators: signers.keys().copied().collect(),
        })
    }

    /// Whether enough operators voted for this address as the next one. It becomes valid once their nodes have
    /// confirmed it.
    pub fn has_enough_votes(&self, fee_recipient: ExecutionAddress) -> bool {
        let votes = self.signed.get(&Change { number: self.next(), fee_recipient });
        votes.is_some_and(|signers| signers.len() >= self.needed)
    }

    /// Time of the valid change in seconds since 1970, from the signatures that all nodes have. `None`: nodes
    /// of earlier versions signed it, without a time.
    ///
    /// `known_s`: when this node learned of the change. No operator can date it much later than that.
    pub fn agreed_s(&self, known_s: u64) -> Option<u64> {
        let change = self.in_force?;
        let (signers, confirmed) = (self.signed.get(&change)?, self.confirmed.get(&change)?);
        let limit_s = known_s.saturating_add(AHEAD_S);
        let time_s = |operator: &OperatorIndex| {
            let (revision, _) = signers.get(operator).filter(|(revision, _)| *revision >= TIMED)?;
            Some(revision / 1_000).filter(|time_s| *time_s <= limit_s)
        };
        let mut times: Vec<Option<u64>> = confirmed.keys().map(time_s).collect();
        // The last confirmation that was needed made the change valid. Those without a time count as the first.
        times.sort_unstable();
        times.truncate(self.needed);
        times.pop().flatten().map(|time_s| time_s.saturating_add(SPREAD_S))
    }

    /// Adds this operator's vote for a fee recipient.
    pub fn vote(&mut self, me: OperatorIndex, key: &NodeKey, fee_recipient: ExecutionAddress, now: UnixMillis) {
        self.sign(me, key, Change { number: self.next(), fee_recipient }, now);
        self.update();
    }

    /// Replaces this operator's open vote with one for no address.
    pub fn withdraw(&mut self, me: OperatorIndex, key: &NodeKey, now: UnixMillis) -> Result<(), NotWithdrawn> {
        let number = self.next();
        let own =
            self.latest_votes(number).remove(&me).map(|(_, fee_recipient)| Change { number, fee_recipient });
        let open = own.filter(|change| !change.is_withdrawal()).ok_or(NotWithdrawn::NoVote)?;
        if self.confirmed.get(&open).is_some_and(|confirmed| confirmed.contains_key(&me)) {
            return Err(NotWithdrawn::Confirmed);
        }
        let mut no_address = [0; 20];
        no_address[19] = me.share().get();
        self.vote(me, key, ExecutionAddress::new(no_address), now);
        Ok(())
    }

    /// Signs this operator's vote with a higher revision than before.
    fn sign(&mut self, me: OperatorIndex, key: &NodeKey, change: Change, now: UnixMillis) {
        let before = self.latest_votes(change.number).get(&me).map_or(0, |(revision, _)| *revision);
        let revision = before.saturating_add(1).max(CONFIRMING).max(now.get());
        let signature = key.sign(&self.digest(&change, revision));
        self.signed.entry(change).or_default().insert(me, (revision, signature));
    }

    /// Confirms the address of this operator's vote if enough others voted for it. Returns whether the
    /// confirmation is new.
    pub fn confirm(&mut self, me: OperatorIndex, key: &NodeKey, now: UnixMillis) -> bool {
        let next = self.next();
        let enough = |(change, signers): &(&Change, &Signers)| {
            let is_open = change.number == next && !change.is_withdrawal();
            is_open && signers.len() >= self.needed && signers.contains_key(&me)
        };
        let Some(change) = self.signed.iter().find(enough).map(|(change, _)| *change) else { return false };
        if self.confirmed.get(&change).is_some_and(|confirmed| confirmed.contains_key(&me)) {
            return false;
        }
        // A confirmation has no time of its own.
        self.sign(me, key, change, now);
        let signature = key.sign(&self.confirmation(&change));
        self.confirmed.entry(change).or_default().insert(me, signature);
        self.update();
        true
    }

    /// Encodes all votes and confirmations, for another operator or for storage.
    pub fn write(&self) -> Vec<u8> {
        let entry = |Change { number, fee_recipient }: &Change,
                     operator: &OperatorIndex,
                     revision,
                     signature: &[u8; 65]| Entry {
            share: operator.share().get().into(),
            number: *number,
            revision,
            fee_recipient: fee_recipient.as_bytes().to_vec(),
            signature: signature.to_vec(),
        };
        let (mut entries, mut confirmations) = (Vec::new(), Vec::new());
        for (change, signers) in &self.signed {
            let votes = signers.iter();
            entries.extend(
                votes.map(|(operator, (revision, signature))| entry(change, operator, *revision, signature)),
            );
        }
        for (change, confirmed) in &self.confirmed {
            confirmations
                .extend(confirmed.iter().map(|(operator, signature)| entry(change, operator, 0, signature)));
        }
        VotesMessage { entries, confirmations }.encode_to_vec()
    }

    /// Encodes the same for storage, with the time at which this node learned of the valid change, in seconds
    /// since 1970.
    pub fn write_stored(&self, known_s: u64) -> Vec<u8> {
        [self.write(), StoredTime { known_s }.encode_to_vec()].concat()
    }

    /// That time in stored votes. `None`: there is none, as in those of earlier versions.
    pub fn stored_time(bytes: &[u8]) -> Option<u64> {
        StoredTime::decode(bytes).ok().map(|stored| stored.known_s).filter(|known_s| *known_s > 0)
    }

    /// Adds the votes and confirmations of another operator. Returns whether any of them is new.
    ///
    /// Errors: [`FeeRecipientRejection`]. Then nothing has changed.
    pub fn receive(&mut self, bytes: &[u8]) -> Result<bool, FeeRecipientRejection> {
        let VotesMessage { entries, confirmations } =
            VotesMessage::decode(bytes).map_err(|_| FeeRecipientRejection::Undecodable)?;
        for list in [&entries, &confirmations] {
            if list.len() > 2 * self.operators.len() {
                return Err(FeeRecipientRejection::TooMany(list.len()));
            }
        }
        let (mut signed, mut confirmed) = (self.signed.clone(), self.confirmed.clone());
        for entry in entries {
            let (operator, change) = self.read(&entry)?;
            let signers = signed.entry(change).or_default();
            if signers.get(&operator).is_some_and(|(revision, _)| *revision >= entry.revision) {
                continue;
            }
            let signature = self.signature(&entry, operator, &self.digest(&change, entry.revision))?;
            signers.insert(operator, (entry.revision, signature));
        }
        for entry in confirmations {
            let (operator, change) = self.read(&entry)?;
            let known = confirmed.entry(change).or_default();
            if let Vacant(place) = known.entry(operator) {
                place.insert(self.signature(&entry, operator, &self.confirmation(&change))?);
            }
        }
        let before =
            (std::mem::replace(&mut self.signed, signed), std::mem::replace(&mut self.confirmed, confirmed));
        self.update();
        Ok((&self.signed, &self.confirmed) != (&before.0, &before.1))
    }

    /// Number of the next change.
    fn next(&self) -> u64 {
        self.changes().saturating_add(1)
    }

    /// Latest vote of each operator for the change with this number: its revision and its address. An operator
    /// that signs two addresses with one revision has voted for the higher one.
    fn latest_votes(&self, number: u64) -> BTreeMap<OperatorIndex, (u64, ExecutionAddress)> {
        let mut last = BTreeMap::new();
        for (change, signers) in self.signed.iter().filter(|(change, _)| change.number == number) {
            for (operator, (revision, _)) in signers {
                let vote = (*revision, change.fee_recipient);
                let last = last.entry(*operator).or_insert(vote);
                *last = (*last).max(vote);
            }
        }
        last
    }

    /// Drops replaced votes and determines the valid change. Keeps only the votes for that change and the next
    /// one, with the confirmations of the same operators.
    ///
    /// So each operator has at most two entries in a list. Otherwise one could fill the messages of all others,
    /// which would then reject each other.
    fn update(&mut self) {
        let in_force = self.in_force;
        let numbers: BTreeSet<u64> = self.signed.keys().map(|change| change.number).collect();
        for number in numbers {
            let last = self.latest_votes(number);
            // Votes for the valid change remain, even if an operator has voted differently since.
            let open = |change: &Change| change.number == number && Some(*change) != in_force;
            for (change, signers) in self.signed.iter_mut().filter(|(change, _)| open(change)) {
                signers.retain(|operator, (revision, _)| {
                    last.get(operator) == Some(&(*revision, change.fee_recipient))
                });
            }
        }
        let no_confirmations = Confirmations::new();
        let proof = |change: &Change| {
            let confirmed = self.confirmed.get(change).unwrap_or(&no_confirmations).keys();
            let older = self.signed.get(change).into_iter().flatten();
            let older = older.filter(|(_, (revision, _))| *revision < CONFIRMING).map(|(operator, _)| operator);
            confirmed.chain(older).collect::<BTreeSet<_>>().len()
        };
        let mut changes = self.signed.keys().chain(self.confirmed.keys()).copied().collect::<Vec<_>>();
        changes.sort_unstable();
        let newest = changes.into_iter().rev().find(|change| proof(change) >= self.needed);
        self.in_force = newest.max(self.in_force);
        let (in_force, next) = (self.in_force, self.next());
        let is_current = |change: &Change| Some(*change) == in_force || change.number == next;
        self.signed.retain(|change, signers| is_current(change) && !signers.is_empty());
        let signed = &self.signed;
        self.confirmed.retain(|change, confirmed| {
            let has_voted = |operator: &OperatorIndex| {
                signed.get(change).is_some_and(|signers| signers.contains_key(operator))
            };
            confirmed.retain(|operator, _| Some(*change) == in_force || has_voted(operator));
            is_current(change) && !confirmed.is_empty()
        });
    }

    fn read(&self, entry: &Entry) -> Result<(OperatorIndex, Change), FeeRecipientRejection> {
        let share = u8::try_from(entry.share).ok().and_then(ShareIndex::new);
        let operator = share.map(ShareIndex::operator);
        let operator = operator.filter(|operator| operator.position() < self.operators.len());
        let fee_recipient = <[u8; 20]>::try_from(entry.fee_recipient.as_slice()).map(ExecutionAddress::new);
        match (operator, fee_recipient) {
            (Some(operator), Ok(fee_recipient)) => {
                Ok((operator, Change { number: entry.number, fee_recipient }))
            }
            _ => Err(FeeRecipientRejection::Undecodable),
        }
    }

    fn signature(
        &self,
        entry: &Entry,
        operator: OperatorIndex,
        digest: &[u8; 32],
    ) -> Result<[u8; 65], FeeRecipientRejection> {
        let key = self.operators.get(operator.position());
        let signed = recover(digest, &entry.signature).is_ok_and(|signer| Some(&signer) == key);
        let signature = <[u8; 65]>::try_from(entry.signature.as_slice()).ok().filter(|_| signed);
        signature.ok_or(FeeRecipientRejection::NotSigned(operator.share()))
    }

    fn digest(&self, Change { number, fee_recipient }: &Change, revision: u64) -> [u8; 32] {
        let parts = [
            VOTE_PREFIX,
            self.cluster.as_bytes(),
            &number.to_be_bytes(),
            &revision.to_be_bytes(),
            fee_recipient.as_bytes(),
        ];
        keccak256(&parts.concat())
    }

    fn confirmation(&self, Change { number, fee_recipient }: &Change) -> [u8; 32] {
        let parts =
            [CONFIRMATION_PREFIX, self.cluster.as_bytes(), &number.to_be_bytes(), fee_recipient.as_bytes()];
        keccak256(&parts.concat())
    }
}

#[cfg(test)]
mod tests {
    use hearth_testkit::operator;
    use proptest::prelude::*;

    use super::*;

    const CLUSTER: LockHash = LockHash::new([7; 32]);
    const NOW_S: u64 = 1_800_000_000;

    /// Some seconds after `NOW_S`.
    fn after(seconds: u64) -> UnixMillis {
        UnixMillis::new((NOW_S + seconds) * 1_000)
    }

    fn key(position: u8) -> NodeKey {
        NodeKey::from_bytes(&[position + 1; 32]).unwrap()
    }

    fn address(byte: u8) -> ExecutionAddress {
        ExecutionAddress::new([byte; 20])
    }

    fn no_votes() -> FeeRecipientVotes {
        let keys = (0..4).map(|position| key(position).public()).collect();
        FeeRecipientVotes::new(CLUSTER, keys, Threshold::new(3, 4).unwrap())
    }

    #[test]
    fn vote_is_withdrawn_until_its_node_has_confirmed_it() {
        let withdraw = |votes: &mut FeeRecipientVotes, at| votes.withdraw(operator(at), &key(at), after(1));
        let mut votes = no_votes();
        assert_eq!(withdraw(&mut votes, 0), Err(NotWithdrawn::NoVote));
        (0..3).for_each(|at| votes.vote(operator(at), &key(at), address(7), after(0)));
        let earlier = votes.write();
        assert!(votes.confirm(operator(2), &key(2), after(0)));
        let outcomes = [0, 0, 1, 2].map(|at| withdraw(&mut votes, at));
        assert_eq!(outcomes, [Ok(()), Err(NotWithdrawn::NoVote), Ok(()), Err(NotWithdrawn::Confirmed)]);
        assert_eq!(votes.receive(&earlier), Ok(false), "the earlier votes are sent again");
        assert_eq!(votes.proposal().unwrap().operators, [operator(2)].into());
        // Two dishonest operators vote for the address of the first withdrawal.
        let no_address = votes.latest_votes(1)[&operator(0)].1;
        (2..4).for_each(|at| votes.vote(operator(at), &key(at), no_address, after(2)));
        assert!(!votes.confirm(operator(0), &key(0), after(3)) && votes.proposal().is_none());
    }

    /// Adds a vote. Then every node confirms its vote if enough others agree.
    fn vote_and_confirm(votes: &mut FeeRecipientVotes, position: u8, wanted: u8) {
        votes.vote(operator(position), &key(position), address(wanted), after(0));
        for position in 0..4 {
            votes.confirm(operator(position), &key(position), after(0));
        }
    }

    /// Adds a vote by a version without confirmations.
    fn vote_in_the_old_format(votes: &mut FeeRecipientVotes, position: u8, wanted: u8, revision: u64) {
        let change = Change { number: votes.next(), fee_recipient: address(wanted) };
        let signature = key(position).sign(&votes.digest(&change, revision)).to_vec();
        let share = operator(position).share().get().into();
        let entry =
            Entry { share, number: change.number, revision, fee_recipient: vec![wanted; 20], signature };
        let message = VotesMessage { entries: vec![entry], confirmations: vec![] };
        votes.receive(&message.encode_to_vec()).unwrap();
    }

    #[test]
    fn threshold_of_votes_sets_the_fee_recipient() {
        let mut votes = no_votes();
        vote_and_confirm(&mut votes, 0, 1);
        vote_and_confirm(&mut votes, 2, 1);
        assert_eq!(votes.agreed(), None);
        let expected =
            ProposedFeeRecipient { fee_recipient: address(1), operators: [operator(0), operator(2)].into() };
        assert_eq!(votes.proposal(), Some(expected));
        vote_and_confirm(&mut votes, 1, 1);
        assert_eq!((votes.agreed(), votes.proposal()), (Some(address(1)), None));
        // The next change starts without votes. The last one stays valid until then.
        vote_and_confirm(&mut votes, 0, 2);
        vote_and_confirm(&mut votes, 1, 2);
        assert_eq!(votes.agreed(), Some(address(1)));
        vote_and_confirm(&mut votes, 3, 2);
        assert_eq!(votes.agreed(), Some(address(2)));
    }

    #[test]
    fn only_the_latest_vote_of_an_operator_counts() {
        let mut votes = no_votes();
        vote_and_confirm(&mut votes, 0, 1);
        vote_and_confirm(&mut votes, 0, 2);
        vote_and_confirm(&mut votes, 1, 1);
        vote_and_confirm(&mut votes, 2, 1);
        assert_eq!(votes.agreed(), None);
        vote_and_confirm(&mut votes, 0, 1);
        assert_eq!(votes.agreed(), Some(address(1)));
    }

    #[test]
    fn replaced_votes_cannot_be_replayed() {
        // Two operators vote for an attacker's address and then change their votes. The attacker replays the
        // old ones.
        for older in [false, true] {
            let want = |votes: &mut FeeRecipientVotes, position, wanted, revision| {
                if older {
                    vote_in_the_old_format(votes, position, wanted, revision)
                } else {
                    vote_and_confirm(votes, position, wanted)
                }
            };
            let mut votes = no_votes();
            want(&mut votes, 0, 9, 0);
            want(&mut votes, 1, 9, 0);
            let kept = votes.write();
            want(&mut votes, 0, 2, 1);
            want(&mut votes, 1, 2, 1);
            let mut mallory = no_votes();
            mallory.receive(&kept).unwrap();
            // The attacker cannot sign for them.
            mallory.vote(operator(3), &key(3), address(9), after(0));
            assert!(mallory.confirm(operator(3), &key(3), after(0)));
            votes.receive(&kept).unwrap();
            votes.receive(&mallory.write()).unwrap();
            assert_eq!(votes.agreed(), None, "older: {older}");
            // The old votes do not count after another change either.
            want(&mut votes, 2, 2, 0);
            assert_eq!(votes.agreed(), Some(address(2)), "older: {older}");
            votes.receive(&mallory.write()).unwrap();
            assert_eq!(votes.agreed(), Some(address(2)), "older: {older}");
        }
    }

    #[test]
    fn confirmed_change_is_permanent() {
        let mut here = no_votes();
        (0..3).for_each(|position| here.vote(operator(position), &key(position), address(1), after(0)));
        assert!(here.has_enough_votes(address(1)));
        assert!(!here.confirm(operator(3), &key(3), after(0)), "the operator has not voted for it");
        for position in 0..3 {
            assert_eq!(here.agreed(), None, "{position} confirmations");
            assert!(here.confirm(operator(position), &key(position), after(0)));
            assert!(!here.confirm(operator(position), &key(position), after(0)), "once");
        }
        assert_eq!(here.agreed(), Some(address(1)));
        // An operator that first received a newer vote still accepts the proof.
        let mut away = no_votes();
        let mut changed = no_votes();
        vote_and_confirm(&mut changed, 0, 1);
        vote_and_confirm(&mut changed, 0, 2);
        away.receive(&changed.write()).unwrap();
        away.receive(&here.write()).unwrap();
        assert_eq!(away.agreed(), Some(address(1)));
    }

    #[test]
    fn time_of_a_change_does_not_depend_on_when_a_node_learns_of_it() {
        let century = 100 * 365 * 86_400;
        for (name, confirmed, valid) in [
            ("the second confirmation arrives last", [5, 900, 20], 900),
            ("a clock is ahead by a century", [5, century, 20], 20),
        ] {
            let mut votes = no_votes();
            (0..4).for_each(|position| votes.vote(operator(position), &key(position), address(1), after(0)));
            // The node of operator 3 does not know yet that the change is valid.
            let mut late = votes.clone();
            late.confirm(operator(3), &key(3), after(2_000));
            for (position, seconds) in (0..).zip(confirmed) {
                assert_eq!(votes.agreed_s(NOW_S), None, "{name}: {position} confirmations");
                votes.confirm(operator(position), &key(position), after(seconds));
            }
            for confirmations in [3, 4] {
                for known in [900, 90_000] {
                    let found = votes.agreed_s(NOW_S + known);
                    assert_eq!(found, Some(NOW_S + valid + SPREAD_S), "{name}: {confirmations}, {known} s");
                }
                votes.receive(&late.write()).unwrap();
            }
        }
    }

    #[test]
    fn change_by_earlier_versions_has_no_time() {
        let mut votes = no_votes();
        for position in 0..3 {
            vote_in_the_old_format(&mut votes, position, 1, CONFIRMING);
        }
        for position in 0..3 {
            // They count the revisions.
            assert!(votes.confirm(operator(position), &key(position), UnixMillis::new(0)));
        }
        assert_eq!((votes.agreed(), votes.agreed_s(NOW_S)), (Some(address(1)), None));
    }

    #[test]
    fn votes_without_confirmations_are_supported() {
        let mut votes = no_votes();
        vote_in_the_old_format(&mut votes, 0, 1, 0);
        vote_in_the_old_format(&mut votes, 1, 1, 0);
        assert_eq!(votes.agreed(), None);
        vote_and_confirm(&mut votes, 2, 1);
        assert_eq!(votes.agreed(), Some(address(1)));
        // Older versions read the votes of enough operators, each signed in the old format.
        let message = VotesMessage::decode(&votes.write()[..]).unwrap();
        assert_eq!(message.entries.len(), 3);
        for entry in &message.entries {
            let change = Change { number: 1, fee_recipient: address(1) };
            let signer = recover(&votes.digest(&change, entry.revision), &entry.signature).unwrap();
            assert_eq!(signer, key(u8::try_from(entry.share).unwrap() - 1).public());
        }
        // Stored votes of an older version, in which all three signed in the old format.
        let mut record = no_votes();
        (0..3).for_each(|position| vote_in_the_old_format(&mut record, position, 3, 0));
        let written =
            VotesMessage { confirmations: vec![], ..VotesMessage::decode(&record.write()[..]).unwrap() };
        let mut again = no_votes();
        assert_eq!(again.receive(&written.encode_to_vec()), Ok(true));
        assert_eq!(again.agreed(), Some(address(3)));
    }

    #[test]
    fn stored_votes_have_the_time_of_the_change_which_peers_ignore() {
        let mut votes = no_votes();
        (0..3).for_each(|position| vote_and_confirm(&mut votes, position, 1));
        let stored = votes.write_stored(1_700_000_000);
        assert_eq!(FeeRecipientVotes::stored_time(&stored), Some(1_700_000_000));
        assert_eq!(FeeRecipientVotes::stored_time(&votes.write()), None, "an earlier version wrote it");
        let mut again = no_votes();
        assert_eq!(again.receive(&stored), Ok(true));
        assert_eq!((again.agreed(), again.changes()), (Some(address(1)), 1));
        (0..3).for_each(|position| vote_and_confirm(&mut again, position, 1));
        assert_eq!((again.agreed(), again.changes()), (Some(address(1)), 2), "the same address again");
    }

    #[test]
    fn operator_that_was_offline_learns_the_valid_change() {
        let mut here = no_votes();
        for change in 1..=3 {
            (0..3).for_each(|position| vote_and_confirm(&mut here, position, change));
        }
        let mut back = no_votes();
        assert_eq!(back.receive(&here.write()), Ok(true));
        assert_eq!(back.agreed(), Some(address(3)));
        assert_eq!(back.receive(&here.write()), Ok(false), "no new votes");
        assert_eq!(here.receive(&no_votes().write()), Ok(false));
    }

    #[test]
    fn message_with_an_invalid_signature_is_rejected() {
        let mut votes = no_votes();
        vote_and_confirm(&mut votes, 0, 1);
        vote_and_confirm(&mut votes, 1, 1);
        let mut message = VotesMessage::decode(&votes.write()[..]).unwrap();
        // An entry with another operator's name, another signature, another cluster, and a number too high for
        // further changes.
        message.entries[1].share = 3;
        let message_of = |entries| VotesMessage { entries, confirmations: vec![] }.encode_to_vec();
        let refused = |entries| no_votes().receive(&message_of(entries));
        assert_eq!(
            refused(message.entries.clone()),
            Err(FeeRecipientRejection::NotSigned(operator(2).share()))
        );
        let mut elsewhere = FeeRecipientVotes { cluster: LockHash::new([8; 32]), ..no_votes() };
        assert!(elsewhere.receive(&votes.write()).is_err());
        assert_eq!(refused(vec![message.entries[0].clone(); 9]), Err(FeeRecipientRejection::TooMany(9)));
        assert_eq!(no_votes().receive(&[0xff; 9]), Err(FeeRecipientRejection::Undecodable));

        let (change, key) = (Change { number: u64::MAX, fee_recipient: address(9) }, key(0));
        let signature = key.sign(&votes.digest(&change, 0));
        let far = Entry {
            share: 1,
            number: u64::MAX,
            revision: 0,
            fee_recipient: vec![9; 20],
            signature: signature.to_vec(),
        };
        assert_eq!(no_votes().receive(&message_of(vec![far])), Ok(false));
        // A vote is not a confirmation.
        let message = VotesMessage { entries: vec![], confirmations: vec![message.entries[0].clone()] };
        let refused = no_votes().receive(&message.encode_to_vec());
        assert_eq!(refused, Err(FeeRecipientRejection::NotSigned(operator(0).share())));
    }

    // Shows: endless-votes
    #[test]
    fn operator_cannot_fill_the_messages_of_the_others() {
        let mut votes = no_votes();
        vote_and_confirm(&mut votes, 0, 1);
        for wanted in 1..=20 {
            let change = Change { number: 1, fee_recipient: address(wanted) };
            let entry = |revision, digest: [u8; 32]| Entry {
                share: 4,
                number: 1,
                revision,
                fee_recipient: vec![wanted; 20],
                signature: key(3).sign(&digest).to_vec(),
            };
            let entries = vec![entry(TIMED, votes.digest(&change, TIMED))];
            let confirmations = vec![entry(0, votes.confirmation(&change))];
            votes.receive(&VotesMessage { entries, confirmations }.encode_to_vec()).unwrap();
        }
        let message = VotesMessage::decode(&votes.write()[..]).unwrap();
        assert_eq!((message.entries.len(), message.confirmations.len()), (2, 1));
        assert_eq!(no_votes().receive(&votes.write()), Ok(true));
    }

    /// Sends the state from one node to another. Each node confirms only for itself.
    fn send(each: &mut [FeeRecipientVotes], from: u8, to: u8, now: UnixMillis) {
        let state = each[usize::from(from)].write();
        let votes = &mut each[usize::from(to)];
        votes.receive(&state).unwrap();
        votes.confirm(operator(to), &key(to), now);
    }

    proptest! {
        #[test]
        fn all_operators_reach_the_same_result(
            events in prop::collection::vec((0..4_u8, 0..4_u8, 1..4_u8), 0..40),
        ) {
            let mut each = vec![no_votes(); 4];
            for ((one, other, wanted), seconds) in events.into_iter().zip(0..) {
                let now = after(seconds);
                if one == other {
                    let votes = &mut each[usize::from(one)];
                    votes.vote(operator(one), &key(one), address(wanted), now);
                    votes.confirm(operator(one), &key(one), now);
                } else {
                    send(&mut each, one, other, now);
                }
            }
            // New confirmations must reach the other operators.
            for _ in 0..5 {
                for (from, to) in (0..4).flat_map(|from| (0..4).map(move |to| (from, to))) {
                    send(&mut each, from, to, after(60));
                }
            }
            prop_assert!(each.iter().all(|votes| votes.agreed() == each[0].agreed()));
            let time = |(votes, known): (&FeeRecipientVotes, u64)| votes.agreed_s(NOW_S + 60 * known);
            prop_assert!(each.iter().zip(1..).map(time).all(|agreed_s| agreed_s == each[0].agreed_s(NOW_S)));
            prop_assert!(each.iter().all(|votes| votes.signed == each[0].signed));
        }

        #[test]
        fn decoding_never_panics_on_random_bytes(bytes in prop::collection::vec(any::<u8>(), 0..300)) {
            let _ = no_votes().receive(&bytes);
        }
    }
}
