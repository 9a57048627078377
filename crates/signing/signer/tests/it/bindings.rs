//! A key share signs for one validator.

use std::fs;
use std::path::Path;

use hearth_signer::{BINDINGS_FILE, Binding, BindingError, Keyring, Signer};
use hearth_slashing::SlashingDb;
use hearth_types::ValidatorPubkey;

use crate::common::{chain, secret};

fn validator(number: u8) -> ValidatorPubkey {
    ValidatorPubkey::new([number; 48])
}

fn keyring(shares: &[(u8, u64)]) -> Keyring {
    Keyring::new(shares.iter().map(|(number, share)| (validator(*number), secret(*share))))
}

fn new_history() -> SlashingDb {
    SlashingDb::in_memory(chain().genesis_validators_root).unwrap()
}

/// Opens a signer with these validators and key shares, after its signing history was lost.
fn open(folder: &Path, shares: &[(u8, u64)]) -> Result<Signer, ValidatorPubkey> {
    Signer::open(keyring(shares), new_history(), folder).map_err(|error| match error {
        BindingError::BoundToOtherValidator(validator) => validator,
        BindingError::File(error) => panic!("{error}"),
    })
}

// Shows: bound-key-share
#[test]
fn signer_does_not_open_with_a_key_share_that_had_another_validator() {
    let folder = tempfile::tempdir().unwrap();
    let refused = |shares| open(folder.path(), shares).err();
    assert_eq!(refused(&[(1, 1), (2, 1)]), Some(validator(1)), "both at once");
    assert_eq!(refused(&[(1, 1)]), None);
    assert_eq!(refused(&[(2, 2)]), None, "the first validator is gone");
    assert_eq!(refused(&[(2, 1)]), Some(validator(2)));
    assert_eq!(refused(&[(1, 3), (2, 2)]), None, "a validator may get a new key share");
    assert_eq!(refused(&[(1, 1)]), None);
}

#[test]
fn key_share_is_added_only_after_its_binding_is_in_the_file() {
    let folder = tempfile::tempdir().unwrap();
    let mut signer = open(folder.path(), &[]).unwrap();
    let share = ValidatorPubkey::new(secret(1).public_key().to_bytes());
    signer.add_share(validator(1), Box::new(secret(1)));
    assert_eq!(signer.keyring().validators().len(), 0);

    for number in [1, 2] {
        signer.remove_share(&validator(1));
        signer.bind(&[Binding { share, validator: validator(number) }]).unwrap();
        signer.add_share(validator(number), Box::new(secret(1)));
        assert_eq!(signer.keyring().holds(&validator(number)), number == 1);
        let stored = fs::read_to_string(folder.path().join(BINDINGS_FILE)).unwrap();
        assert_eq!(stored.trim(), format!("{share} {}", validator(1)));
    }
}

#[test]
fn write_that_a_power_cut_has_ended_affects_no_other_binding() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join(BINDINGS_FILE);
    open(folder.path(), &[(1, 1)]).unwrap();
    let first = fs::read(&path).unwrap().len();
    open(folder.path(), &[(2, 2)]).unwrap();
    let both = fs::read(&path).unwrap();
    for (written, zeros) in [(0, 200), (60, 0), (150, 0), (150, 50)] {
        fs::write(&path, [&both[..first + written], &vec![0; zeros]].concat()).unwrap();
        open(folder.path(), &[(2, 2)]).unwrap();
        for share in [1, 2] {
            assert!(
                open(folder.path(), &[(3, share)]).is_err(),
                "{written} bytes and {zeros} zeros"
            );
        }
    }
}

#[test]
fn signer_without_a_folder_wipes_a_key_share_of_two_validators() {
    let signer = Signer::new(keyring(&[(1, 1), (2, 1), (3, 3)]), new_history());
    assert_eq!(Vec::from_iter(signer.keyring().validators().copied()), [validator(3)]);
}
