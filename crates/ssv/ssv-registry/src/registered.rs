//! Validators of a cluster that operators of SSV Network run, as a file for the next start of the node.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;

use hearth_files::state::{SSV_VALIDATORS, StateFile};
use hearth_ssv::contract::{Registration, SsvClusterId};
use hearth_ssv::{OperatorId, OperatorSet};
use hearth_types::{ExecutionAddress, OwnerAddress, OwnerNonce, ValidatorPubkey};
use serde::{Deserialize, Serialize};

/// Version of the format. A file of another version is not read.
const VERSION: u32 = 1;

/// Validators that operators of SSV Network run. Each has the registration that its validator key signed.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct RegisteredValidators(BTreeMap<ValidatorPubkey, Registration>);

#[derive(Serialize, Deserialize)]
struct Saved {
    version: u32,
    validators: Vec<SavedRegistration>,
}

/// Facts that prove a registration: the validator key has signed the owner and the nonce.
#[derive(Serialize, Deserialize)]
struct SavedRegistration {
    validator: ValidatorPubkey,
    owner: ExecutionAddress,
    nonce: OwnerNonce,
    operators: Vec<OperatorId>,
}

impl SavedRegistration {
    fn read(self) -> Option<(ValidatorPubkey, Registration)> {
        let owner = OwnerAddress::new(self.owner)?;
        let operators = OperatorSet::new(self.operators).ok()?;
        Some((self.validator, Registration { cluster: SsvClusterId { owner, operators }, nonce: self.nonce }))
    }
}

impl RegisteredValidators {
    /// Reads the file in a cluster's folder. `None`: SSV Network was never read for this cluster, or the file
    /// is damaged.
    pub fn load(folder: &Path) -> Option<Self> {
        let Saved { version, validators } = StateFile::new(folder, SSV_VALIDATORS).read().ok()??;
        if version != VERSION {
            return None;
        }
        validators.into_iter().map(SavedRegistration::read).collect::<Option<_>>().map(Self)
    }

    /// Replaces the file.
    pub fn save(&self, folder: &Path) -> io::Result<()> {
        let registration = |(validator, known): (&ValidatorPubkey, &Registration)| SavedRegistration {
            validator: *validator,
            owner: *known.cluster.owner.account(),
            nonce: known.nonce,
            operators: known.cluster.operators.ids().to_vec(),
        };
        let saved = Saved { version: VERSION, validators: self.0.iter().map(registration).collect() };
        StateFile::new(folder, SSV_VALIDATORS).write(&saved)
    }

    /// Adds the validators of an earlier check.
    #[must_use]
    pub fn with_earlier(&self, earlier: Self) -> Self {
        earlier.0.into_iter().chain(self.0.clone()).collect()
    }

    /// Public keys of the validators.
    pub fn keys(&self) -> impl Iterator<Item = ValidatorPubkey> + '_ {
        self.0.keys().copied()
    }

    /// Accounts that registered them. An account appears once for each of its validators.
    pub fn owners(&self) -> impl Iterator<Item = OwnerAddress> + '_ {
        self.0.values().map(|registration| registration.cluster.owner)
    }
}

impl FromIterator<(ValidatorPubkey, Registration)> for RegisteredValidators {
    fn from_iter<I: IntoIterator<Item = (ValidatorPubkey, Registration)>>(registrations: I) -> Self {
        Self(registrations.into_iter().collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn registered(validator: u8) -> (ValidatorPubkey, Registration) {
        let owner = OwnerAddress::new(ExecutionAddress::new([7; 20])).unwrap();
        let operators = (1..5).map(|id| OperatorId::new(id).unwrap()).collect();
        let cluster = SsvClusterId { owner, operators: OperatorSet::new(operators).unwrap() };
        (ValidatorPubkey::new([validator; 48]), Registration { cluster, nonce: OwnerNonce::after(3) })
    }

    #[test]
    fn validators_are_read_again_with_their_registrations() {
        let folder = tempfile::tempdir().unwrap();
        assert_eq!(RegisteredValidators::load(folder.path()), None, "never read");
        for validators in [vec![], vec![registered(1), registered(2)]] {
            let registered: RegisteredValidators = validators.into_iter().collect();
            registered.save(folder.path()).unwrap();
            assert_eq!(RegisteredValidators::load(folder.path()), Some(registered));
        }
    }

    #[test]
    fn damaged_file_counts_as_never_read() {
        let folder = tempfile::tempdir().unwrap();
        RegisteredValidators::from_iter([registered(1)]).save(folder.path()).unwrap();
        let path = folder.path().join(SSV_VALIDATORS);
        let json = std::fs::read_to_string(&path).unwrap();
        for (name, damaged) in [
            ("empty", String::new()),
            ("cut off", json[..json.len() - 1].to_owned()),
            ("another version", json.replace("\"version\":1", "\"version\":2")),
            ("three operators", json.replace("[1,2,3,4]", "[1,2,3]")),
            ("no owner", json.replace(&"07".repeat(20), &"00".repeat(20))),
        ] {
            assert_ne!(damaged, json, "{name}");
            std::fs::write(&path, damaged).unwrap();
            assert_eq!(RegisteredValidators::load(folder.path()), None, "{name}");
        }
    }
}
