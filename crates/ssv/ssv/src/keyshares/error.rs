//! Reasons why key shares are not usable. Each check has its own.

use hearth_crypto::InvalidPoint;
use hearth_files::NotText;
use hearth_types::typed::AddressError;
use hearth_types::{OwnerAddress, OwnerNonce};
use thiserror::Error;

use super::{MAX_BYTES, MAX_VALIDATORS};
use crate::operator_key::InvalidOperatorKey;
use crate::operators::{InvalidOperators, OperatorId};
use crate::shares_data::SharesLength;

/// Reason why a file cannot be registered.
#[derive(Clone, Debug, Error, Eq, PartialEq)]
pub enum KeysharesError {
    /// The file is too large.
    #[error("it has more than {MAX_BYTES} bytes. Make several files with fewer validators")]
    TooLarge,
    /// The content is not text.
    #[error(transparent)]
    NotText(#[from] NotText),
    /// The content has another structure.
    #[error("it is no file of key shares, or a part of it is damaged (line {line}, column {column})")]
    Json {
        /// Line of the first difference, from one.
        line: usize,
        /// Column of the first difference, from one.
        column: usize,
    },
    /// The tools of the network refuse this form.
    #[error("it has the old form {form}, which the tools of SSV Network refuse. Make a new file")]
    OldForm {
        /// Version in the file, or a description.
        form: String,
    },
    /// The version is unknown.
    #[error("it has the unknown version {version}. Make a file of version v1.2.0, or update Hearth")]
    UnknownVersion {
        /// Start of the version in the file.
        version: String,
    },
    /// The file contains no key shares.
    #[error("it contains no validator. Make a new file")]
    Empty,
    /// The file contains too many validators.
    #[error(
        "it contains {validators} validators, and at most {MAX_VALIDATORS} are allowed. Make several files"
    )]
    TooMany {
        /// Number of validators.
        validators: usize,
    },
    /// A validator appears twice.
    #[error("validators {first} and {second} in it are the same one. Make a new file with each validator once")]
    Repeated {
        /// Number of the validator in the file, from one.
        first: usize,
        /// Number of the same validator.
        second: usize,
    },
    /// The key shares of a validator are not usable.
    #[error("validator {number} in it: {source}")]
    Shares {
        /// Number of the validator in the file, from one.
        number: usize,
        /// The failed check.
        source: Box<SharesError>,
    },
}

/// Reason why the key shares of one validator cannot be registered, in the order of the checks.
///
/// Source: ssv-keyshares.md 4.4, checks 2 to 6.
#[derive(Clone, Debug, Error, Eq, PartialEq)]
pub enum SharesError {
    /// The two lists of operators differ.
    #[error("its two lists of operators differ. The file was changed. Make a new one")]
    OperatorsDiffer,
    /// An operator has no public key.
    #[error("operator {0} has no public key. Make a new file with the key of each operator")]
    NoOperatorKey(OperatorId),
    /// The public key of an operator is not usable.
    #[error("the public key of operator {operator} is not usable: {source}")]
    OperatorKey { operator: OperatorId, source: InvalidOperatorKey },
    /// The operators are not allowed.
    #[error(transparent)]
    Operators(#[from] InvalidOperators),
    /// The two validator keys differ.
    #[error("its two validator keys differ. The file was changed. Make a new one")]
    ValidatorsDiffer,
    /// The validator key has the wrong length or other characters.
    #[error("its validator key is not 0x and 96 hex digits")]
    ValidatorDigits,
    /// The validator key is no key.
    #[error("its validator key is invalid: {0}")]
    ValidatorKey(InvalidPoint),
    /// The payload is not hex.
    #[error("its key shares are damaged: they are not 0x and hex digits. Use another copy of the file")]
    Digits,
    /// The payload has the wrong length.
    #[error("{0}. The file is cut off or was changed. Use another copy, or make a new file")]
    Length(#[from] SharesLength),
    /// The public key of a key share is no key.
    #[error("the key share of operator {operator} is damaged: {source}")]
    ShareKey { operator: OperatorId, source: InvalidPoint },
    /// Two operators have one key share.
    #[error("operators {first} and {second} have the same key share. Make a new file")]
    SameShare {
        /// Operator with the lower id.
        first: OperatorId,
        /// Operator with the higher id.
        second: OperatorId,
    },
    /// The owner address is invalid.
    #[error("its owner address is not usable: {0}")]
    Owner(AddressError),
    /// The validator key did not sign this owner and nonce.
    #[error(
        "its signature is not for owner {owner} and nonce {nonce}, so operators would ignore the registration. \
         Make a new file for them"
    )]
    Signature {
        /// Owner in the file.
        owner: OwnerAddress,
        /// Nonce in the file.
        nonce: OwnerNonce,
    },
    /// The key shares give another key than that of the validator.
    #[error("its key shares belong to another validator key, so operators could not sign. Make a new file")]
    OtherKey,
    /// One key share does not fit the others.
    #[error(
        "the key share of operator {operator} does not fit the others, so it could not sign. Make a new file"
    )]
    Stray { operator: OperatorId },
}

/// Reason why an operator cannot use its key share.
///
/// Source: ssv-keyshares.md 4.4, check 8.
#[derive(Clone, Copy, Debug, Error, Eq, PartialEq)]
pub enum OwnShareError {
    /// The key belongs to no operator of the validator.
    #[error("this operator key belongs to none of the validator's operators")]
    NotAnOperator,
    /// The key share does not open.
    #[error("operator {operator} cannot decrypt its key share. Make a new file")]
    Undecryptable { operator: OperatorId },
    /// The key share opens, but has another public key than stated.
    #[error("operator {operator} has a wrong key share, with which it cannot sign. Make a new file")]
    WrongShare { operator: OperatorId },
}
