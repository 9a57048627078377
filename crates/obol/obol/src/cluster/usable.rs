//! Cluster locks that a node may run with, either because they passed every check or because the
//! node's owner accepted the failures.

use std::collections::BTreeMap;
use std::ops::Deref;

use hearth_crypto::k1::NodePublicKey;
use hearth_obol_duties::{Cluster, ClusterValidator};
use hearth_types::{
    ForkVersion, LockHash, OperatorIndex, SignedObject, Threshold, ThresholdOutOfRange,
    ValidatorPubkey, ValidatorRegistration,
};
use thiserror::Error;

use super::finding::{Finding, Outcome, Problem};
use super::model::Lock;
use super::verify::fork_version;
use crate::enr::{Enr, EnrError};

/// Reason why a lock cannot be used, even if the owner overrides the checks.
#[derive(Clone, Debug, Error, Eq, PartialEq)]
pub enum UnusableLock {
    /// There are more operators than share indexes.
    #[error("{0} operators, at most 254 can have a share")]
    TooManyOperators(usize),
    /// The ENR of an operator is invalid, so its node cannot be identified.
    #[error("the ENR of {operator}: {error}")]
    Enr {
        operator: OperatorIndex,
        /// Problem with the ENR.
        error: EnrError,
    },
    /// Two operators have the same node key.
    #[error("{first} and {second} have the same node key")]
    DuplicateOperator {
        /// First operator.
        first: OperatorIndex,
        /// Second operator.
        second: OperatorIndex,
    },
    /// The threshold is outside its range.
    #[error(transparent)]
    Threshold(#[from] ThresholdOutOfRange),
    /// Two validators have the same public key or public share, so signatures could not be assigned
    /// to one of them.
    #[error("validators {} and {} share a key", .first + 1, .second + 1)]
    SharedKey {
        /// Position of the first validator.
        first: usize,
        /// Position of the second validator.
        second: usize,
    },
    /// Keys are invalid or missing.
    #[error(transparent)]
    Keys(#[from] Problem),
    /// The lock hash does not have 32 bytes.
    #[error("the lock hash is not 32 bytes long")]
    LockHash,
    /// The fork version does not have 4 bytes.
    #[error("the fork version is not 4 bytes long")]
    ForkVersion,
}

/// An operator's identity on the network.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Operator {
    /// ENR of the operator's node, as in the lock.
    pub enr: String,
    /// Node key, which identifies the peer.
    pub key: NodePublicKey,
}

/// Lock with all the decoded values that a node needs.
///
/// Only [`Lock::verify`] and [`Lock::accept_unverified`] create it.
#[derive(Clone, Debug)]
pub struct UsableLock {
    lock: Lock,
    lock_hash: LockHash,
    operators: Vec<Operator>,
    operator_count: u8,
    threshold: Threshold,
    fork_version: ForkVersion,
    validators: Vec<ClusterValidator>,
}

impl UsableLock {
    pub(super) fn new(
        lock: Lock,
        validators: Result<Vec<ClusterValidator>, Problem>,
    ) -> Result<Self, UnusableLock> {
        let operators = parse_operators(&lock)?;
        let validators = validators?;
        check_distinct(&validators)?;
        let count = u8::try_from(operators.len())
            .map_err(|_| UnusableLock::TooManyOperators(operators.len()))?;
        Ok(Self {
            operator_count: count,
            lock_hash: LockHash::new(
                lock.lock_hash.as_slice().try_into().map_err(|_| UnusableLock::LockHash)?,
            ),
            threshold: Threshold::new(lock.definition.threshold, count)?,
            fork_version: fork_version(&lock.definition).ok_or(UnusableLock::ForkVersion)?,
            validators,
            operators,
            lock,
        })
    }

    /// Content of the file.
    pub fn lock(&self) -> &Lock {
        &self.lock
    }

    /// Hash that identifies the cluster.
    pub fn lock_hash(&self) -> LockHash {
        self.lock_hash
    }

    /// Name of the cluster; may be empty.
    pub fn name(&self) -> &str {
        &self.lock.definition.name
    }

    /// Operators in the order of their share indexes.
    pub fn operators(&self) -> &[Operator] {
        &self.operators
    }

    /// Operator whose node has this key.
    pub fn operator_of(&self, key: &NodePublicKey) -> Option<OperatorIndex> {
        let position = self.operators.iter().position(|operator| operator.key == *key)?;
        OperatorIndex::new(u8::try_from(position).ok()?)
    }

    /// Threshold of the cluster.
    pub fn threshold(&self) -> Threshold {
        self.threshold
    }

    /// Genesis fork version of the network.
    pub fn fork_version(&self) -> ForkVersion {
        self.fork_version
    }

    /// Public keys of the validators, in the order of the lock.
    pub fn validators(&self) -> &[ClusterValidator] {
        &self.validators
    }

    /// Applies builder registrations that were signed after the lock, if they're newer than the
    /// ones it has. Registrations of other validators are ignored.
    ///
    /// Source: obol-cluster.md 6.4.
    pub fn apply_overrides(&mut self, later: &[SignedObject<ValidatorRegistration>]) {
        let mut by_validator: BTreeMap<ValidatorPubkey, Vec<_>> = BTreeMap::new();
        for new in later {
            by_validator.entry(new.message.pubkey).or_default().push(new);
        }

        for keys in &mut self.validators {
            let pubkey = ValidatorPubkey::new(keys.group.to_bytes());
            for new in by_validator.get(&pubkey).into_iter().flatten() {
                // There is no current epoch, because the node is still starting.
                keys.follow_registration(new, None);
            }
        }
    }

    /// Cluster data for this operator's duties.
    pub fn cluster(&self, me: OperatorIndex) -> Cluster {
        let keyed =
            |keys: &ClusterValidator| (ValidatorPubkey::new(keys.group.to_bytes()), keys.clone());
        Cluster {
            me,
            operators: self.operator_count,
            threshold: self.threshold,
            validators: self.validators.iter().map(keyed).collect(),
        }
    }

    /// Validator of each of this operator's key shares, by the share's public key.
    pub fn share_keys(&self, me: OperatorIndex) -> BTreeMap<[u8; 48], ValidatorPubkey> {
        let share = |keys: &ClusterValidator| {
            let share = keys.share_key(me.share())?;
            Some((share.to_bytes(), ValidatorPubkey::new(keys.group.to_bytes())))
        };
        self.validators.iter().filter_map(share).collect()
    }
}

fn parse_operators(lock: &Lock) -> Result<Vec<Operator>, UnusableLock> {
    let entries = &lock.definition.operators;
    if entries.len() > usize::from(OperatorIndex::MAX.share().get()) {
        return Err(UnusableLock::TooManyOperators(entries.len()));
    }
    let mut seen = BTreeMap::new();
    let mut operators = Vec::new();
    for (operator, entry) in OperatorIndex::all(u8::MAX).zip(entries) {
        let enr = Enr::parse(&entry.enr).map_err(|error| UnusableLock::Enr { operator, error })?;
        let key = *enr.public_key();
        if let Some(first) = seen.insert(key, operator) {
            return Err(UnusableLock::DuplicateOperator { first, second: operator });
        }
        operators.push(Operator { enr: entry.enr.clone(), key });
    }
    Ok(operators)
}

/// Checks that no two validators have a public key or a public share in common.
fn check_distinct(validators: &[ClusterValidator]) -> Result<(), UnusableLock> {
    let mut seen = BTreeMap::new();
    for (second, keys) in validators.iter().enumerate() {
        for key in keys.shares.iter().chain([&keys.group]) {
            match seen.insert(key.to_bytes(), second) {
                Some(first) if first != second => {
                    return Err(UnusableLock::SharedKey { first, second });
                }
                _ => {}
            }
        }
    }
    Ok(())
}

/// Lock that passed every check.
#[derive(Clone, Debug)]
pub struct VerifiedLock {
    lock: UsableLock,
    warnings: Vec<Finding>,
}

impl VerifiedLock {
    pub(super) fn new(lock: UsableLock, warnings: Vec<Finding>) -> Self {
        Self { lock, warnings }
    }

    /// Warnings about the lock.
    pub fn warnings(&self) -> &[Finding] {
        &self.warnings
    }

    /// Converts to the type that also covers locks with overridden checks.
    pub fn into_usable(self) -> UsableLock {
        self.lock
    }
}

impl Deref for VerifiedLock {
    type Target = UsableLock;
    fn deref(&self) -> &UsableLock {
        &self.lock
    }
}

/// Lock that the owner accepted despite failed checks, with the results.
#[derive(Clone, Debug)]
pub struct AcceptedUnverified {
    lock: UsableLock,
    findings: Vec<Finding>,
}

impl AcceptedUnverified {
    pub(super) fn new(lock: UsableLock, findings: Vec<Finding>) -> Self {
        Self { lock, findings }
    }

    /// All checks with their results.
    pub fn findings(&self) -> &[Finding] {
        &self.findings
    }

    /// Failures and warnings, to be shown before the lock is used. Empty if all checks passed.
    pub fn warnings(&self) -> impl Iterator<Item = &Finding> {
        self.findings
            .iter()
            .filter(|finding| matches!(finding.outcome, Outcome::Failed(_) | Outcome::Warning(_)))
    }

    /// Converts to the type that also covers verified locks.
    pub fn into_usable(self) -> UsableLock {
        self.lock
    }
}

impl Deref for AcceptedUnverified {
    type Target = UsableLock;
    fn deref(&self) -> &UsableLock {
        &self.lock
    }
}
