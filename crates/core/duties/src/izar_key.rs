//! The keys that a cluster can sign with after Izar.

use std::ops::Range;

use hearth_types::{Epoch, ValidatorIndex, ValidatorPubkey, XmssPubkey};

/// A validator's leanXMSS key, and the epochs for which this operator has a share of it.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct IzarKey {
    /// The BLS key, which remains the validator's name.
    pub validator: ValidatorPubkey,
    pub index: ValidatorIndex,
    pub key: XmssPubkey,
    pub epochs: Range<Epoch>,
}

pub type IzarKeys = Vec<IzarKey>;
