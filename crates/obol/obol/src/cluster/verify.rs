//! Verifies the hashes and signatures of a cluster definition or lock. The checks run in the same
//! order as in other tools.
//!
//! A lock can have thousands of BLS signatures, so they're first verified in batches. They're only
//! checked one by one if a batch fails, to find the invalid one. A *claim* is a signing root
//! together with its supposed signature.
//!
//! Source: obol-cluster.md 3.4, 4.3, 5.

use std::cell::OnceCell;
use std::collections::BTreeSet;

use hearth_crypto::batch::{Claims, all_interpolate, verify_batch};
use hearth_crypto::k1::recover;
use hearth_crypto::threshold::recombine_public;
use hearth_crypto::{PublicKey, Signature};
use hearth_obol_duties::ClusterValidator;
use hearth_types::{
    ExecutionAddress, ForkVersion, Network, Networks, OperatorIndex, ShareIndex, SignatureBytes,
    SignedObject, SigningRoot, Threshold, ValidatorPubkey, ValidatorRegistration,
};
use rayon::prelude::*;

use super::deposit::withdrawal_credentials;
use super::finding::{Check, Finding, Outcome, Problem, VerifyError};
use super::model::{Definition, DistributedValidator, Lock, Registration};
use super::plan::{AddressError, parse_address, payee_on};
use super::threshold::threshold_warning;
use super::usable::{AcceptedUnverified, UnusableLock, UsableLock, VerifiedLock};
use super::{Version, wallet};
use crate::enr::Enr;

/// Validators whose signatures are verified in one batch.
const VERIFY_BATCH_SIZE: usize = 32;

impl Definition {
    /// Checks hashes and signatures and stops at the first failure.
    pub fn verify(&self, networks: &Networks) -> Result<(), VerifyError> {
        first_failure(self.verify_all(networks).into_iter()).map(|_| ())
    }

    /// All checks with their results.
    pub fn verify_all(&self, networks: &Networks) -> Vec<Finding> {
        vec![
            finding(Check::ConfigHash, check_config_hash(self)),
            finding(Check::DefinitionHash, check_definition_hash(self)),
            finding(Check::WalletSignatures, wallet::check(self, networks)),
            Finding { check: Check::ThresholdSafety, outcome: threshold_safety(self) },
            Finding { check: Check::Payees, outcome: payees(self, networks) },
        ]
    }
}

impl Definition {
    /// First address in the definition at which money would be lost. It has an invalid checksum, or
    /// it is the zero address on a network with real money.
    pub fn payee_problem(&self, networks: &Networks) -> Option<Problem> {
        let holds_real_money = self.network_in(networks).is_some_and(Network::holds_real_money);
        let mut seen = BTreeSet::new();
        // Early versions have an empty list, and one pair of addresses for all validators.
        let validators =
            (0..self.validators.len().max(1)).filter_map(|at| Some((at, self.addresses_of(at)?)));
        let named = validators.flat_map(|(validator, addresses)| {
            let each = [
                ("withdrawal address", &addresses.withdrawal),
                ("fee recipient", &addresses.fee_recipient),
            ];
            each.map(|(what, text)| (validator, what, text))
        });

        for (validator, what, text) in named {
            let is_first_use = seen.insert((what, text));
            if !is_first_use {
                continue;
            }
            match payee_on(text, holds_real_money) {
                // A text that isn't an address at all is skipped: old locks have no fee recipient.
                Ok(_) | Err(AddressError::Form(_)) => {}
                Err(error) => return Some(Problem::Payee { what, validator, error }),
            }
        }
        None
    }
}

impl Lock {
    /// Performs all checks and stops at the first failure.
    pub fn verify(self, networks: &Networks) -> Result<VerifiedLock, VerifyError> {
        let facts = LockVerifier::new(&self, networks);
        let warnings = first_failure(LockVerifier::CHECKS.iter().map(|check| check(&facts)))?;
        let validators = facts.into_keys();
        Ok(VerifiedLock::new(UsableLock::new(self, validators)?, warnings))
    }

    /// Accepts the lock despite failed checks and returns the results, if the owner overrides them
    /// (`--no-verify`).
    ///
    /// Errors: [`UnusableLock`] if the lock cannot be used at all.
    pub fn accept_unverified(
        self,
        networks: &Networks,
    ) -> Result<AcceptedUnverified, UnusableLock> {
        let facts = LockVerifier::new(&self, networks);
        let findings: Vec<Finding> =
            LockVerifier::CHECKS.iter().map(|check| check(&facts)).collect();
        let validators = facts.into_keys();
        Ok(AcceptedUnverified::new(UsableLock::new(self, validators)?, findings))
    }

    /// All checks with their results.
    pub fn verify_all(&self, networks: &Networks) -> Vec<Finding> {
        let facts = LockVerifier::new(self, networks);
        LockVerifier::CHECKS.iter().map(|check| check(&facts)).collect()
    }
}

/// Returns the first failure as an error, or else all the warnings.
fn first_failure(findings: impl Iterator<Item = Finding>) -> Result<Vec<Finding>, VerifyError> {
    let mut warnings = Vec::new();
    for finding in findings {
        match finding.outcome {
            Outcome::Failed(problem) => {
                return Err(VerifyError::Failed { check: finding.check, problem });
            }
            Outcome::Warning(_) => warnings.push(finding),
            Outcome::Passed | Outcome::NotApplicable => {}
        }
    }
    Ok(warnings)
}

fn finding(check: Check, result: Result<(), Problem>) -> Finding {
    Finding { check, outcome: result.map_or_else(Outcome::Failed, |()| Outcome::Passed) }
}

/// Network of a definition.
pub(super) fn network_of<'a>(
    definition: &Definition,
    networks: &'a Networks,
) -> Result<&'a Network, Problem> {
    definition.network_in(networks).ok_or_else(|| {
        let shown = definition.fork_version.get(..8).unwrap_or(&definition.fork_version);
        Problem::UnknownNetwork(hex::encode(shown))
    })
}

impl Definition {
    /// The definition's network, if that is one of these.
    pub fn network_in<'a>(&self, networks: &'a Networks) -> Option<&'a Network> {
        networks.by_fork_version(fork_version(self)?)
    }
}

/// Like [`network_of`], with the error of a definition check.
pub(crate) fn network_of_definition<'a>(
    definition: &Definition,
    networks: &'a Networks,
) -> Result<&'a Network, VerifyError> {
    network_of(definition, networks)
        .map_err(|problem| VerifyError::Failed { check: Check::WalletSignatures, problem })
}

pub(super) fn fork_version(definition: &Definition) -> Option<ForkVersion> {
    definition.fork_version.as_slice().try_into().ok().map(ForkVersion::new)
}

fn check_config_hash(definition: &Definition) -> Result<(), Problem> {
    check_hash_matches(&definition.config_hash, definition.compute_config_hash()?.as_bytes())
}

fn check_definition_hash(definition: &Definition) -> Result<(), Problem> {
    check_hash_matches(
        &definition.definition_hash,
        definition.compute_definition_hash()?.as_bytes(),
    )
}

fn check_hash_matches(stored: &[u8], computed: &[u8; 32]) -> Result<(), Problem> {
    if stored == computed {
        return Ok(());
    }
    let stored = hex::encode(stored.get(..32).unwrap_or(stored));
    Err(Problem::HashMismatch { stored, computed: format!("0x{}", hex::encode(computed)) })
}

fn threshold_safety(definition: &Definition) -> Outcome {
    let operators = u8::try_from(definition.operators.len()).unwrap_or(u8::MAX);
    // Other checks report an impossible threshold.
    let Ok(threshold) = Threshold::new(definition.threshold, operators) else {
        return Outcome::NotApplicable;
    };
    match threshold_warning(operators, threshold) {
        Some(warning) => Outcome::Warning(Problem::WeakThreshold(warning)),
        None => Outcome::Passed,
    }
}

/// Checks the payment addresses of the definition for a wrong checksum or the zero address.
fn payees(definition: &Definition, networks: &Networks) -> Outcome {
    definition.payee_problem(networks).map_or(Outcome::Passed, Outcome::Warning)
}

/// Runs the checks on a lock, and caches the results that several of them need.
struct LockVerifier<'a> {
    lock: &'a Lock,
    networks: &'a Networks,
    keys: OnceCell<Result<Vec<ClusterValidator>, Problem>>,
    signatures_are_valid: OnceCell<bool>,
}

impl<'a> LockVerifier<'a> {
    const CHECKS: [fn(&LockVerifier<'_>) -> Finding; 12] = [
        |facts| finding(Check::ConfigHash, check_config_hash(&facts.lock.definition)),
        |facts| finding(Check::DefinitionHash, check_definition_hash(&facts.lock.definition)),
        |facts| finding(Check::ValidatorCount, facts.check_validator_count()),
        |facts| finding(Check::LockHash, facts.check_lock_hash()),
        |facts| {
            finding(Check::WalletSignatures, wallet::check(&facts.lock.definition, facts.networks))
        },
        |facts| finding(Check::PublicShares, facts.check_public_shares()),
        |facts| finding(Check::Aggregate, facts.check_aggregate()),
        |facts| Finding { check: Check::Registrations, outcome: facts.registrations() },
        |facts| Finding { check: Check::NodeSignatures, outcome: facts.node_signatures() },
        |facts| Finding { check: Check::Deposits, outcome: facts.deposits() },
        |facts| Finding {
            check: Check::ThresholdSafety,
            outcome: threshold_safety(&facts.lock.definition),
        },
        |facts| Finding {
            check: Check::Payees,
            outcome: payees(&facts.lock.definition, facts.networks),
        },
    ];

    fn new(lock: &'a Lock, networks: &'a Networks) -> Self {
        Self { lock, networks, keys: OnceCell::new(), signatures_are_valid: OnceCell::new() }
    }

    fn into_keys(self) -> Result<Vec<ClusterValidator>, Problem> {
        self.keys.into_inner().unwrap_or_else(|| read_keys(self.lock))
    }

    /// Keys of all validators, if all are valid points and every validator has one share per
    /// operator.
    fn keys(&self) -> Result<&[ClusterValidator], Problem> {
        self.keys.get_or_init(|| read_keys(self.lock)).as_deref().map_err(Clone::clone)
    }

    fn check_validator_count(&self) -> Result<(), Problem> {
        let found = self.lock.validators.len();
        let planned = self.lock.definition.num_validators;
        if found as u64 == planned {
            Ok(())
        } else {
            Err(Problem::ValidatorCount { found, planned })
        }
    }

    fn check_lock_hash(&self) -> Result<(), Problem> {
        check_hash_matches(&self.lock.lock_hash, self.lock.compute_lock_hash()?.as_bytes())
    }

    fn check_public_shares(&self) -> Result<(), Problem> {
        let operators = self.lock.definition.operators.len();
        let planned = self.lock.definition.threshold;
        let threshold = usize::try_from(planned)
            .ok()
            .filter(|threshold| (1..=operators).contains(threshold))
            .ok_or(Problem::Threshold { threshold: planned, operators })?;

        let keys = self.keys()?;
        let mut groups = BTreeSet::new();
        if let Some(validator) = keys.iter().position(|keys| !groups.insert(keys.group.to_bytes()))
        {
            return Err(Problem::DuplicateValidator { validator });
        }

        // Each validator is only checked separately if the batch check fails.
        let on_polynomial = self.all_interpolate(keys);
        first_problem(keys.par_iter().enumerate().map(|(validator, keys)| {
            let distinct: BTreeSet<_> = keys.shares.iter().map(PublicKey::to_bytes).collect();
            if distinct.len() != keys.shares.len() {
                return Err(Problem::DuplicateShare { validator });
            }
            if on_polynomial {
                return Ok(());
            }
            check_polynomial(keys, threshold)
                .map_err(|operator| Problem::OffPolynomial { validator, operator })
        }))
    }

    fn check_aggregate(&self) -> Result<(), Problem> {
        let aggregate = &self.lock.signature_aggregate;
        if aggregate.is_empty() && self.lock.definition.version <= Version::V1_1 {
            return Ok(());
        }
        let aggregate = bls_signature(aggregate).ok_or(Problem::NoAggregate)?;
        let root = self.signed_hash().ok_or(Problem::WrongAggregate)?;
        let shares: Vec<PublicKey> =
            self.keys()?.iter().flat_map(|keys| keys.shares.iter().copied()).collect();
        if aggregate.verify_aggregate(&shares, &SigningRoot::new(root)) {
            Ok(())
        } else {
            Err(Problem::WrongAggregate)
        }
    }

    fn registrations(&self) -> Outcome {
        if !self.lock.definition.version.has_registrations() {
            return Outcome::NotApplicable;
        }
        match self.check_registrations() {
            Err(problem) => Outcome::Failed(problem),
            Ok(Some(validator)) => Outcome::Warning(Problem::OtherRegistration { validator }),
            Ok(None) => Outcome::Passed,
        }
    }

    /// Checks that each validator signed the registration that the definition calls for. Returns
    /// the position of the first validator whose registration in the file has other contents than
    /// that, if there is one.
    fn check_registrations(&self) -> Result<Option<usize>, Problem> {
        let definition = &self.lock.definition;
        let genesis = network_of(definition, self.networks)?.fork_version;
        let keys = self.keys()?;
        let batch_passed = self.signatures_are_valid(genesis)
            || self.all_signed(|position, validator| {
                Some(vec![registration_claim(definition, genesis, position, validator)?])
            });

        let differs = self
            .lock
            .validators
            .par_iter()
            .zip(keys)
            .enumerate()
            .map(|(position, (validator, keys))| {
                check_registration(definition, genesis, position, validator, keys, batch_passed)
            })
            .collect::<Vec<_>>();
        let differs = differs.into_iter().collect::<Result<Vec<_>, _>>()?;
        Ok(differs.iter().position(|differs| *differs))
    }

    fn node_signatures(&self) -> Outcome {
        match self.lock.definition.version.has_registrations() {
            true => self.check_node_signatures().map_or_else(Outcome::Failed, |()| Outcome::Passed),
            false => Outcome::NotApplicable,
        }
    }

    fn check_node_signatures(&self) -> Result<(), Problem> {
        let entries = &self.lock.definition.operators;
        let signatures = &self.lock.node_signatures;
        if signatures.len() != entries.len() {
            return Err(Problem::NodeSignatureCount {
                signatures: signatures.len(),
                operators: entries.len(),
            });
        }
        for (operator, (entry, signature)) in entries.iter().zip(signatures).enumerate() {
            let enr = Enr::parse(&entry.enr).map_err(|error| Problem::Enr { operator, error })?;
            let signed = self
                .signed_hash()
                .and_then(|hash| recover(&hash, signature).ok())
                .is_some_and(|key| key == *enr.public_key());
            if !signed {
                return Err(Problem::WrongNodeSignature { operator });
            }
        }
        Ok(())
    }

    fn deposits(&self) -> Outcome {
        if self.lock.validators.iter().all(|validator| validator.deposits.iter().all(is_absent)) {
            return Outcome::NotApplicable;
        }
        match self.check_deposits() {
            Ok(()) => Outcome::Passed,
            Err(problem) => Outcome::Warning(problem),
        }
    }

    fn check_deposits(&self) -> Result<(), Problem> {
        let definition = &self.lock.definition;
        let genesis = network_of(definition, self.networks)?.fork_version;
        let batch_passed = self.signatures_are_valid(genesis)
            || self.all_signed(|_, validator| deposit_claims(genesis, validator));

        first_problem(self.lock.validators.par_iter().enumerate().map(|(position, validator)| {
            let credentials = definition
                .addresses_of(position)
                .and_then(|addresses| parse_address(&addresses.withdrawal).ok())
                .map(|address| withdrawal_credentials(&address, definition.compounding));
            for deposit in validator.deposits.iter().filter(|deposit| !is_absent(deposit)) {
                if deposit.public_key != validator.public_key
                    || credentials
                        .is_none_or(|planned| planned[..] != deposit.withdrawal_credentials[..])
                {
                    return Err(Problem::OtherDeposit { validator: position });
                }
                if !batch_passed && !deposit.is_signed(genesis) {
                    return Err(Problem::UnsignedDeposit { validator: position });
                }
            }
            Ok(())
        }))
    }

    /// Whether the shares of all validators match their keys, in one batch. False may also mean
    /// that the batch check is impossible.
    fn all_interpolate(&self, keys: &[ClusterValidator]) -> bool {
        let definition = &self.lock.definition;
        let operators = u8::try_from(definition.operators.len()).ok();
        let threshold =
            operators.and_then(|operators| Threshold::new(definition.threshold, operators).ok());
        let sets: Vec<_> = keys.iter().map(|keys| (keys.group, &keys.shares[..])).collect();
        threshold.is_some_and(|threshold| all_interpolate(&sets, threshold))
    }

    /// Whether every validator signed its registration and all its deposits. Checking both in one
    /// pass is faster than in two. Always false for versions without registrations.
    fn signatures_are_valid(&self, genesis: ForkVersion) -> bool {
        let definition = &self.lock.definition;
        *self.signatures_are_valid.get_or_init(|| {
            definition.version.has_registrations()
                && self.all_signed(|position, validator| {
                    let mut claims = deposit_claims(genesis, validator)?;
                    claims.push(registration_claim(definition, genesis, position, validator)?);
                    Some(claims)
                })
        })
    }

    /// Whether every validator signed all of its `claims`. False if a signature is missing. The
    /// batch check is faster than single ones, but does not tell which signature is invalid.
    fn all_signed(
        &self,
        claims: impl Fn(usize, &DistributedValidator) -> Option<Vec<(SigningRoot, Signature)>> + Sync,
    ) -> bool {
        let Ok(keys) = self.keys() else { return false };
        let validators: Vec<_> = self.lock.validators.iter().zip(keys).enumerate().collect();
        validators.par_chunks(VERIFY_BATCH_SIZE).all(|chunk| {
            let mut batch = Vec::new();
            for (position, (validator, keys)) in chunk {
                let Some(signed) = claims(*position, validator) else { return false };
                batch.push(Claims { key: keys.group, signed });
            }
            verify_batch(&batch)
        })
    }

    /// Lock hash that all operators signed, if it has the right length.
    fn signed_hash(&self) -> Option<[u8; 32]> {
        self.lock.lock_hash.as_slice().try_into().ok()
    }
}

/// First problem of checks that run in parallel, by the validators' order.
fn first_problem(
    checks: impl IndexedParallelIterator<Item = Result<(), Problem>>,
) -> Result<(), Problem> {
    checks.find_map_first(Result::err).map_or(Ok(()), Err)
}

/// Checks that a validator signed its planned registration, and returns whether the one in the file
/// differs from it. If `batch_passed`, the signature is already known to be valid.
fn check_registration(
    definition: &Definition,
    genesis: ForkVersion,
    position: usize,
    validator: &DistributedValidator,
    keys: &ClusterValidator,
    batch_passed: bool,
) -> Result<bool, Problem> {
    let given = &validator.registration;
    if given.signature.is_empty() || given.fee_recipient.is_empty() || given.public_key.is_empty() {
        return Err(Problem::NoRegistration { validator: position });
    }
    let wrong = Problem::WrongRegistration { validator: position };
    let planned = planned_registration(definition, position, validator).ok_or(wrong.clone())?;
    let is_signature_valid = || {
        claim(&planned.signature, planned.signing_root(genesis))
            .is_some_and(|(root, signature)| signature.verify(&keys.group, &root))
    };
    if batch_passed || is_signature_valid() { Ok(planned != *given) } else { Err(wrong) }
}

/// Registration according to the definition, with the signature, gas limit and time of the lock.
fn planned_registration(
    definition: &Definition,
    position: usize,
    validator: &DistributedValidator,
) -> Option<Registration> {
    let fee_recipient = parse_address(&definition.addresses_of(position)?.fee_recipient).ok()?;
    Some(Registration {
        fee_recipient: fee_recipient.as_bytes().to_vec(),
        public_key: validator.public_key.clone(),
        ..validator.registration.clone()
    })
}

/// Signature that the validator's key must have made for the planned registration.
fn registration_claim(
    definition: &Definition,
    genesis: ForkVersion,
    position: usize,
    validator: &DistributedValidator,
) -> Option<(SigningRoot, Signature)> {
    let planned = planned_registration(definition, position, validator)?;
    claim(&planned.signature, planned.signing_root(genesis))
}

/// Signatures that the validator's key must have made for its deposits.
fn deposit_claims(
    genesis: ForkVersion,
    validator: &DistributedValidator,
) -> Option<Vec<(SigningRoot, Signature)>> {
    let deposits = validator.deposits.iter().filter(|deposit| !is_absent(deposit));
    deposits.map(|deposit| claim(&deposit.signature, deposit.signing_root(genesis))).collect()
}

/// Root and signature, if both exist.
fn claim<E>(signature: &[u8], root: Result<SigningRoot, E>) -> Option<(SigningRoot, Signature)> {
    Some((root.ok()?, bls_signature(signature)?))
}

/// Whether a deposit is only an empty placeholder.
fn is_absent(deposit: &super::Deposit) -> bool {
    deposit.public_key.is_empty() && deposit.signature.is_empty()
}

fn read_keys(lock: &Lock) -> Result<Vec<ClusterValidator>, Problem> {
    let operators = lock.definition.operators.len();
    let keys = |(position, validator): (usize, &DistributedValidator)| {
        let addresses = lock.definition.addresses_of(position);
        let fee_recipient =
            addresses.and_then(|addresses| parse_address(&addresses.fee_recipient).ok());
        let registration = signed_registration(&validator.registration);
        let gas_limit = registration.as_ref().map(|signed| signed.message.gas_limit);
        let mut keys = keys_of(position, validator, operators)?;
        keys.fee_recipient = fee_recipient;
        keys.registration = registration;
        keys.gas_limit = gas_limit;
        Ok(keys)
    };
    // Decodes all keys before looking for a problem, so that every run reports the same one.
    let read: Vec<_> = lock.validators.par_iter().enumerate().map(keys).collect();
    read.into_iter().collect()
}

/// Signed registration for builders; `None` in the oldest locks.
fn signed_registration(registration: &Registration) -> Option<SignedObject<ValidatorRegistration>> {
    let message = ValidatorRegistration {
        fee_recipient: ExecutionAddress::new(
            registration.fee_recipient.as_slice().try_into().ok()?,
        ),
        gas_limit: registration.gas_limit,
        timestamp_s: registration.timestamp,
        pubkey: ValidatorPubkey::new(registration.public_key.as_slice().try_into().ok()?),
    };
    Some(SignedObject {
        message,
        signature: SignatureBytes::new(registration.signature.as_slice().try_into().ok()?),
    })
}

fn keys_of(
    position: usize,
    validator: &DistributedValidator,
    operators: usize,
) -> Result<ClusterValidator, Problem> {
    let shares = validator.public_shares.len();
    if shares != operators {
        return Err(Problem::ShareCount { validator: position, shares, operators });
    }
    let group =
        bls_key(&validator.public_key).ok_or(Problem::InvalidKey { validator: position })?;
    let shares = validator
        .public_shares
        .iter()
        .enumerate()
        .map(|(operator, share)| {
            bls_key(share).ok_or(Problem::InvalidShare { validator: position, operator })
        })
        .collect::<Result<_, _>>()?;
    Ok(ClusterValidator::new(group, shares))
}

/// Whether all shares lie on a polynomial of degree `threshold - 1` whose value at zero is the
/// group key.
/// Errors: the position of a wrong share.
fn check_polynomial(keys: &ClusterValidator, threshold: usize) -> Result<(), usize> {
    let shares: Vec<(ShareIndex, PublicKey)> = OperatorIndex::all(u8::MAX)
        .map(OperatorIndex::share)
        .zip(keys.shares.iter().copied())
        .collect();
    if shares.len() != keys.shares.len() {
        return Err(shares.len());
    }

    // Any `threshold` shares must recombine to the group key. So combine the first `threshold - 1`
    // with each of the others in turn.
    let (base, rest) =
        shares.split_at_checked(threshold.saturating_sub(1)).unwrap_or((&shares, &[]));
    for (position, share) in rest.iter().enumerate() {
        let mut set = base.to_vec();
        set.push(*share);
        if recombine_public(&set) != Ok(keys.group) {
            return Err(base.len() + position);
        }
    }
    Ok(())
}

fn bls_key(bytes: &[u8]) -> Option<PublicKey> {
    PublicKey::from_bytes(bytes.try_into().ok()?).ok()
}

fn bls_signature(bytes: &[u8]) -> Option<Signature> {
    Signature::from_bytes(bytes.try_into().ok()?).ok()
}
