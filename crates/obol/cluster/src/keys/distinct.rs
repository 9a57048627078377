//! Counts each key once, however many files contain it.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use hearth_crypto::SecretKey;
use hearth_types::ValidatorPubkey;

use super::encrypted::Encrypted;
use super::found::KeyFile;
use super::{KeyOrder, KeysError, validator_of};

/// Keys of a file, or the reason why it stays closed.
pub(super) type Opened = Result<Vec<SecretKey>, KeysError>;

/// Validators that several files claim to contain. One of these files may have a password that is forgotten.
pub(super) fn stated_twice(files: &[KeyFile]) -> BTreeSet<ValidatorPubkey> {
    let mut seen = BTreeSet::new();
    files.iter().filter_map(|file| file.stated).filter(|validator| !seen.insert(*validator)).collect()
}

/// Different keys of the files, in their order. `left_out` gets a sentence for each keystore that adds none.
pub(super) fn distinct_keys(
    files: &[KeyFile],
    opened: Vec<Opened>,
    order: KeyOrder,
    left_out: &mut Vec<String>,
) -> Result<Vec<SecretKey>, KeysError> {
    let originals = originals(files, &opened);
    let mut taken = BTreeSet::new();
    let mut keys = Vec::with_capacity(originals.len());
    for (KeyFile { file, content, stated }, opened) in files.iter().zip(opened) {
        let original = match opened {
            Ok(mut own) => {
                let original = own.first().and_then(|key| originals.get(&validator_of(key)));
                own.retain(|key| {
                    let validator = validator_of(key);
                    originals.get(&validator) == Some(&file.path.as_path()) && taken.insert(validator)
                });
                // A wallet is made from keystores, which may lie next to it.
                let is_repeated = own.is_empty() && (file.is_copy || !matches!(content, Encrypted::Wallet(_)));
                keys.extend(own);
                original.filter(|_| is_repeated)
            }
            Err(error) if file.is_copy => {
                left_out
                    .push(format!("{} looks like a copy of another keystore: {error}", file.path.display()));
                None
            }
            Err(error) => Some(stated.and_then(|validator| originals.get(&validator)).ok_or(error)?),
        };

        match (original, order) {
            (None, _) => {}
            (Some(original), KeyOrder::Any) => left_out.push(format!(
                "{} is a copy of the key in {}, which counts once",
                file.path.display(),
                original.display()
            )),
            // Without this file, each later key would get the address of another validator.
            (Some(original), KeyOrder::Numbered) => {
                return Err(KeysError::SameKey { first: PathBuf::from(original), second: file.path.clone() });
            }
        }
    }
    Ok(keys)
}

/// File that counts for each key: a keystore before a wallet, and both before a copy.
fn originals<'a>(files: &'a [KeyFile], opened: &[Opened]) -> BTreeMap<ValidatorPubkey, &'a Path> {
    let mut ranked = Vec::from_iter(files.iter().zip(opened));
    ranked.sort_by_key(|(one, _)| (one.file.is_copy, matches!(one.content, Encrypted::Wallet(_))));

    let mut originals = BTreeMap::new();
    for (one, keys) in ranked {
        for key in keys.iter().flatten() {
            originals.entry(validator_of(key)).or_insert(one.file.path.as_path());
        }
    }
    originals
}
