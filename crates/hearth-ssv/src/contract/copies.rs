//! Finds validators whose key shares also appear under another validator key.
//!
//! Operators may sign the votes of that other validator with them, and anyone can combine those to signatures of
//! the true key. Together with a second signer of that key, they are slashable. The order of the events does not
//! matter, because other programs have no bindings.
//!
//! Source: ssv-network.md 10.

use std::collections::{BTreeMap, BTreeSet};

use hearth_crypto::k1::keccak256;
use hearth_types::ValidatorPubkey;
use thiserror::Error;

use super::cluster::ClusterId;
use super::scope::Scope;
use super::state::NetworkState;
use super::tables::{Change, Published, RegisteredShares};
use crate::keyshares::KeyShares;
use crate::operators::OperatorId;
use crate::owner::OwnerAddress;
use crate::shares_data::SharesData;

/// Validator with a key share that a registration of another validator has too.
#[derive(Clone, Copy, Debug, Eq, Error, PartialEq)]
#[error(
    "a key share of validator {} was also registered for validator {}, and its operator may use it for that one. \
     Make no deposit, and never run this key with other key shares or in another program. If the validator \
     misses its duties, exit it",
    .validator.abbreviated(),
    .other.abbreviated()
)]
pub struct CopiedShares {
    /// The validator.
    pub validator: ValidatorPubkey,
    /// The other validator.
    pub other: ValidatorPubkey,
}

impl NetworkState {
    /// Whether the state has the key shares of all events. It must be of the whole network, and not from an earlier
    /// version.
    pub fn knows_copies(&self) -> bool {
        self.scope == Scope::All && !self.tables.lacks_published
    }

    /// Those of these validators whose key shares appear under another key. Needs [`Self::knows_copies`].
    ///
    /// Any account can name any validator. So key shares count as a validator's only if its key has signed a
    /// registration of their account, or if that account is `owner`.
    pub fn copies(&self, validators: &[ValidatorPubkey], owner: Option<OwnerAddress>) -> Vec<CopiedShares> {
        self.find_copies(self.shares_of(&validators.iter().map(|validator| (*validator, owner)).collect()))
    }

    /// The same for all validators that an account has ever registered.
    pub fn copies_of_owner(&self, owner: OwnerAddress) -> Vec<CopiedShares> {
        let own = self.tables.published.keys().filter(|(_, account)| *account == owner);
        self.copies(&Vec::from_iter(own.map(|(validator, _)| *validator)), Some(owner))
    }

    /// The same for the validators of a file. Its key shares may have been copied before their registration.
    pub(super) fn copies_of_file(&self, file: &[KeyShares]) -> Vec<CopiedShares> {
        let mut own = self.shares_of(&file.iter().map(|one| (one.validator(), Some(one.owner()))).collect());
        for one in file {
            let shares =
                one.operators().set().ids().iter().zip(one.data().shares.iter().map(|it| &it.public_key));
            own.extend(shares.map(|share| (fingerprint(share), one.validator())));
        }
        self.find_copies(own)
    }

    /// Change by the key shares of an event, whether it is accepted or not. `is_signed`: it has the right length, and
    /// the signature of the validator key.
    pub(super) fn publish(
        &self,
        (cluster, validator): (&ClusterId, ValidatorPubkey),
        payload: &[u8],
        is_signed: bool,
    ) -> Option<Change> {
        self.knows_copies().then(|| {
            let (key, operators) = ((validator, cluster.owner), cluster.operators.ids());
            let mut published = self.tables.published.get(&key).cloned().unwrap_or_default();
            published.is_signed |= is_signed;
            // Other programs accept a signed event, and Hearth binds key shares that give their key.
            let has_effect =
                is_signed || RegisteredShares::of(&validator, &cluster.operators, payload).gives_key;
            let list = if has_effect { &mut published.effective } else { &mut published.void };
            list.extend(operators.iter().zip(SharesData::public_keys(payload)).map(fingerprint));
            list.sort_unstable();
            list.dedup();
            Change::Published(key, Some(published))
        })
    }

    /// Published key shares of validators, each with its validator.
    fn shares_of(
        &self,
        owners: &BTreeMap<ValidatorPubkey, Option<OwnerAddress>>,
    ) -> Vec<(u64, ValidatorPubkey)> {
        let mut own = Vec::new();
        for ((validator, account), Published { is_signed, effective, void }) in &self.tables.published {
            if owners.get(validator).is_some_and(|owner| *is_signed || *owner == Some(*account)) {
                own.extend(effective.iter().chain(void).map(|share| (*share, *validator)));
            }
        }
        own
    }

    fn find_copies(&self, own: Vec<(u64, ValidatorPubkey)>) -> Vec<CopiedShares> {
        let mut validators: BTreeMap<u64, BTreeSet<ValidatorPubkey>> = BTreeMap::new();
        for (share, validator) in own {
            validators.entry(share).or_default().insert(validator);
        }
        let mut others = BTreeMap::new();
        for ((other, _), published) in &self.tables.published {
            let affected = published.effective.iter().filter_map(|share| validators.get(share)).flatten();
            others
                .extend(affected.filter(|validator| *validator != other).map(|validator| (*validator, *other)));
        }
        others.into_iter().map(|(validator, other)| CopiedShares { validator, other }).collect()
    }
}

/// Short hash of an operator and its public key share. No other operator can decrypt that key share.
fn fingerprint((operator, share): (&OperatorId, &[u8; 48])) -> u64 {
    let [a, b, c, d, e, f, g, h, ..] = keccak256(&[&operator.get().to_be_bytes()[..], &share[..]].concat());
    u64::from_be_bytes([a, b, c, d, e, f, g, h])
}
