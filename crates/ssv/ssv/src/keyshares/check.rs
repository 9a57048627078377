//! Checks one validator's key shares, in the same order as the protocol description.
//!
//! Source: ssv-keyshares.md 4.4, checks 2 to 6.

use std::collections::BTreeMap;

use hearth_crypto::threshold::recombine_public;
use hearth_crypto::{PublicKey, Signature};
use hearth_types::OwnerAddress;
use hearth_types::typed::{AddressError, PayeeAddress};

use super::error::SharesError;
use super::json::{Entry, digits};
use super::{KeyShares, OperatorKeys};
use crate::operators::{InvalidOperators, Operator, OperatorId, OperatorSet, Operators};
use crate::shares_data::SharesData;

/// Checks one entry of a key shares file. `keys` has all of the file's operator keys, already
/// parsed.
pub(super) fn check(entry: &Entry, keys: &OperatorKeys<'_>) -> Result<KeyShares, SharesError> {
    let operators = operators(entry, keys)?;
    let validator = validator(entry)?;
    let (data, public_keys) = shares(entry, &operators)?;

    // The file doesn't say which chain it's for, so the owner may be a practice run's wallet.
    let owner: PayeeAddress = entry.data.owner_address.parse().map_err(SharesError::Owner)?;
    let owner = OwnerAddress::new(owner.account()).ok_or(SharesError::Owner(AddressError::Zero))?;

    let checked = KeyShares { validator, operators, owner, nonce: entry.data.owner_nonce, data };
    check_signature(&checked)?;
    check_polynomial(&checked.validator, checked.operators.set(), &public_keys)?;
    Ok(checked)
}

/// Checks that the entry's two lists of operators agree and are valid, and looks up their keys.
fn operators(entry: &Entry, keys: &OperatorKeys<'_>) -> Result<Operators, SharesError> {
    let listed = &entry.data.operators;
    if !listed.iter().map(|operator| operator.id).eq(entry.payload.operator_ids.iter().copied()) {
        return Err(SharesError::OperatorsDiffer);
    }
    OperatorSet::new(entry.payload.operator_ids.clone()).map_err(InvalidOperators::from)?;

    let mut operators = Vec::with_capacity(listed.len());
    for operator in listed {
        let id = operator.id;
        let key = match keys.get(operator.operator_key.as_str()) {
            Some(Ok(key)) => key.clone(),
            Some(Err(source)) if !operator.operator_key.trim().is_empty() => {
                return Err(SharesError::OperatorKey { operator: id, source: *source });
            }
            _ => return Err(SharesError::NoOperatorKey(id)),
        };
        operators.push(Operator { id, key });
    }
    Ok(Operators::new(operators)?)
}

/// Checks that the entry's two copies of the validator key agree, and decodes the key.
fn validator(entry: &Entry) -> Result<PublicKey, SharesError> {
    let stated = digits(&entry.data.public_key);
    let registered = digits(&entry.payload.public_key);
    if !stated.eq_ignore_ascii_case(registered) {
        return Err(SharesError::ValidatorsDiffer);
    }

    // Repeated validators are found by their digits, so a second prefix must not pass.
    if !hex::check_raw(registered) {
        return Err(SharesError::ValidatorDigits);
    }
    let bytes = hex::decode_to_array(registered).map_err(|_| SharesError::ValidatorDigits)?;
    PublicKey::from_bytes(&bytes).map_err(SharesError::ValidatorKey)
}

/// Decodes the payload, and the public keys of its key shares.
fn shares(
    entry: &Entry,
    operators: &Operators,
) -> Result<(SharesData, Vec<(OperatorId, PublicKey)>), SharesError> {
    let bytes = hex::decode(entry.payload.shares_data.trim()).map_err(|_| SharesError::Digits)?;
    let data = SharesData::parse(&bytes, operators.set().ids().len())?;
    let keys = share_keys(&data, operators.set())?;
    Ok((data, keys))
}

/// Decodes the public key of each operator's key share. They must all be different.
fn share_keys(
    data: &SharesData,
    operators: &OperatorSet,
) -> Result<Vec<(OperatorId, PublicKey)>, SharesError> {
    let ids = operators.ids();
    let mut keys = Vec::with_capacity(ids.len());
    let mut holders = BTreeMap::new();
    for (operator, share) in ids.iter().copied().zip(&data.shares) {
        let key = PublicKey::from_bytes(&share.public_key)
            .map_err(|source| SharesError::ShareKey { operator, source })?;
        if let Some(first) = holders.insert(share.public_key, operator) {
            return Err(SharesError::SameShare { first, second: operator });
        }
        keys.push((operator, key));
    }
    Ok(keys)
}

/// Checks the key shares from a ceremony. There must be one for each operator.
pub(super) fn check_new(shares: &KeyShares) -> Result<(), SharesError> {
    let keys = share_keys(&shares.data, shares.operators.set())?;
    check_signature(shares)?;
    check_polynomial(&shares.validator, shares.operators.set(), &keys)
}

/// Whether all the public key shares in a payload are consistent, and combine to the validator key.
pub(crate) fn gives_key(validator: &PublicKey, operators: &OperatorSet, data: &SharesData) -> bool {
    share_keys(data, operators)
        .and_then(|keys| check_polynomial(validator, operators, &keys))
        .is_ok()
}

/// Checks that the validator key signed the owner and the nonce.
fn check_signature(shares: &KeyShares) -> Result<(), SharesError> {
    let KeyShares { validator, owner, nonce, data, .. } = shares;
    let signature = Signature::from_bytes(data.owner_signature.as_bytes());
    if signature.is_ok_and(|signature| signature.verify(validator, &owner.message(*nonce))) {
        Ok(())
    } else {
        Err(SharesError::Signature { owner: *owner, nonce: *nonce })
    }
}

/// Checks that all public key shares lie on one polynomial, whose value at zero is the validator
/// key.
fn check_polynomial(
    validator: &PublicKey,
    operators: &OperatorSet,
    keys: &[(OperatorId, PublicKey)],
) -> Result<(), SharesError> {
    // Combine the first `threshold - 1` key shares with each of the others in turn.
    let threshold = operators.threshold().count();
    let (most, rest) = keys.split_at_checked(threshold.saturating_sub(1)).unwrap_or((keys, &[]));
    for (position, last) in rest.iter().enumerate() {
        if recombine_public(&[most, &[*last]].concat()) == Ok(*validator) {
            continue;
        }
        // If the first combination gave the validator key, then only the last key share of this one
        // can be wrong.
        return Err(match position {
            0 => SharesError::OtherKey,
            _ => SharesError::Stray { operator: last.0 },
        });
    }
    Ok(())
}
