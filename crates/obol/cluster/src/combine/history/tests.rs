use std::fs;

use hearth_home::folder::{LOCK, SIGNING_HISTORY};
use hearth_settings::Settings;
use hearth_slashing::{
    Form, HistoryGap, ImportOptions, SignedAttestation, SignedBlock, SlashingDb,
};
use hearth_types::{Epoch, ForkVersion, Networks, OperatorIndex, Root, SigningRoot, Slot};

use super::*;
use crate::charon::EXPORTED_HISTORY_FILE;
use crate::history_marker::{self, HistoryMarker};
use crate::keys::COMBINED_HISTORY;
use crate::{Creation, Keys, VerifyOptions, create_cluster};

const OTHER_CHAIN: Root = Root::new([8; 32]);

#[test]
fn each_number_is_the_highest_of_any_history_and_is_never_lowered() {
    let world = World::new();
    let solo = ValidatorPubkey::new([7; 48]);
    let [first, second] = [0, 1].map(|number| world.validator(number));
    world.put(0, &json(chain(), vec![entry(world.share(0, 0), 8, 9, 40), entry(solo, 50, 51, 52)]));
    let utf16 = json(chain(), vec![entry(world.share(1, 0), 7, 10, 30), entry(second, 1, 2, 3)]);
    let utf16 =
        Vec::from_iter(format!("\u{feff}{utf16}").encode_utf16().flat_map(u16::to_le_bytes));
    fs::write(world.folders[1].join("slashing-protection.json.txt"), utf16).unwrap();
    drop(world.database(2, entry(first, 5, 6, 70)));

    for _run in 0..2 {
        world.merge(Some(&hoodi()), &[]).unwrap();
    }
    assert_eq!(world.written(), [(first, [8, 10, 70]), (second, [1, 2, 3])].into());

    fs::write(world.output(), json(chain(), vec![entry(first, 2, 20, 5), entry(solo, 1, 2, 3)]))
        .unwrap();
    world.merge(Some(&hoodi()), &[]).unwrap();
    assert_eq!(
        world.written(),
        [(first, [8, 20, 70]), (second, [1, 2, 3]), (solo, [1, 2, 3])].into()
    );

    for existing in [
        "{".to_owned(),
        json(OTHER_CHAIN, vec![entry(first, 1, 2, 3)]),
        json(chain(), vec![entry(first, 3, 2, 3)]),
        json(chain(), vec![entry(first, 1, 2, u64::MAX)]),
    ] {
        fs::write(world.output(), &existing).unwrap();
        assert!(matches!(world.merge(Some(&hoodi()), &[]), Err(MergeError::Existing { .. })));
        assert_eq!(fs::read_to_string(world.output()).unwrap(), existing);
    }
}

#[test]
fn unusable_history_in_a_folder_is_left_out() {
    let world = World::new();
    let usable = |operator| vec![entry(world.share(operator, 0), 1, 9, 3)];
    world.put(0, &json(chain(), usable(0)));
    let reversed = vec![entry(world.share(1, 0), 30, 20, 3)];
    let other_keys = vec![entry(ValidatorPubkey::new([7; 48]), 1, 2, 3)];

    for (second, reason) in [
        (json(chain(), usable(1)), None),
        (json(chain(), Vec::new()), None),
        (json(OTHER_CHAIN, usable(1)), Some("left out")),
        (json(chain(), usable(1)).replace("\"5\"", "\"4\""), Some("left out")),
        ("{".to_owned(), Some("left out")),
        (json(chain(), reversed), Some("source is after its target")),
        (json(chain(), other_keys), Some("predate a change of operators")),
    ] {
        world.put(1, &second);
        let warnings = world.merge(Some(&hoodi()), &[]).unwrap();
        assert_eq!(warnings.contains(reason.unwrap_or("left out")), reason.is_some(), "{warnings}");
        assert_eq!(world.written(), [(world.validator(0), [1, 9, 3])].into(), "{second}");
    }
}

#[test]
fn marker_of_an_export_gives_its_warning() {
    let world = World::new();
    world.put(0, &json(chain(), vec![entry(world.share(0, 0), 1, 9, 3)]));
    let marker = |gap, stopped| serde_json::to_string(&HistoryMarker { gap, stopped }).unwrap();

    for (content, words) in [
        (marker(None, 1), "another client is signing"),
        (marker(Some(HistoryGap::Gone), 0), "because its signing history is missing"),
        ("{}".to_owned(), "is unreadable"),
        (String::new(), "is unreadable"),
    ] {
        fs::write(world.folders[0].join(history_marker::FILE_NAME), &content).unwrap();
        let named = [world.folders[0].join(EXPORTED_HISTORY_FILE)];
        for (named, times) in [(&[][..], 1), (&named, 2)] {
            let warnings = world.merge(None, named).unwrap();
            assert_eq!(warnings.matches(words).count(), times, "{content}: {warnings}");
        }
    }
}

#[test]
fn running_node_is_refused() {
    let world = World::new();
    let _running = world.database(1, entry(world.validator(0), 1, 2, 3));
    assert!(matches!(world.merge(None, &[]), Err(MergeError::StillSigning(_))));
}

#[test]
fn missing_or_harmful_histories_give_no_file() {
    let world = World::new();
    assert!(matches!(world.merge(None, &[]), Err(MergeError::NoHistory)));

    let reversed = vec![entry(world.share(0, 0), 3, 2, 3), entry(world.share(0, 0), 1, 9, 3)];
    world.put(0, &json(chain(), reversed));
    assert!(matches!(
        world.merge(None, &[world.folders[0].join(EXPORTED_HISTORY_FILE)]),
        Err(MergeError::Named { .. })
    ));

    world.put(0, &json(chain(), vec![entry(world.share(0, 0), 1, 2, u64::MAX)]));
    assert!(matches!(world.merge(Some(&hoodi()), &[]), Err(MergeError::Future { .. })));
    world.put(1, &json(OTHER_CHAIN, vec![entry(world.share(1, 0), 1, 2, 3)]));
    assert!(matches!(world.merge(None, &[]), Err(MergeError::Chains { .. })));

    let named = [world.home.path().join("other.json")];
    fs::write(&named[0], json(chain(), vec![entry(ValidatorPubkey::new([7; 48]), 1, 2, 3)]))
        .unwrap();
    assert!(matches!(world.merge(None, &named), Err(MergeError::Named { .. })));
    assert!(!world.output().exists());
}

/// Cluster of four operators with two validators.
struct World {
    home: tempfile::TempDir,
    folders: Vec<PathBuf>,
    lock: UsableLock,
}

impl World {
    fn new() -> Self {
        let home = tempfile::tempdir().unwrap();
        let creation =
            Creation::for_tests(&home.path().join("c"), 4, ForkVersion::new([0, 0xde, 0x30, 1]));
        let folders = create_cluster(&creation, Keys::Fresh(2), &mut |_, _| true).unwrap().folders;
        let options = VerifyOptions::from_settings(&Settings::load(&folders[0]).unwrap());
        let lock = options.usable_lock(&folders[0].join(LOCK)).unwrap().0;
        Self { home, folders, lock }
    }

    fn validator(&self, number: usize) -> ValidatorPubkey {
        ValidatorPubkey::new(self.lock.validators()[number].group.to_bytes())
    }

    fn share(&self, operator: u8, number: usize) -> ValidatorPubkey {
        let shares = self.lock.share_keys(OperatorIndex::new(operator).unwrap());
        ValidatorPubkey::new(
            shares.into_iter().find(|(_, of)| *of == self.validator(number)).unwrap().0,
        )
    }

    fn put(&self, operator: usize, json: &str) {
        fs::write(self.folders[operator].join(EXPORTED_HISTORY_FILE), json).unwrap();
    }

    fn database(&self, operator: usize, signed: SigningHistory) -> SlashingDb {
        let mut db =
            SlashingDb::open(&self.folders[operator].join(SIGNING_HISTORY), chain()).unwrap();
        let options = ImportOptions { form: Form::Complete, implausible_from: None };
        db.import(&Interchange::new(chain(), vec![signed]), options).unwrap();
        db
    }

    fn output(&self) -> PathBuf {
        self.home.path().join(COMBINED_HISTORY)
    }

    /// Merges the histories without a fence, which would hide their numbers. Returns the warnings.
    fn merge(&self, network: Option<&Network>, named: &[PathBuf]) -> Result<String, MergeError> {
        let mut warnings = Vec::new();
        MergedHistory::read(&self.lock, network, None, &self.folders, named, &mut warnings)?
            .write(&self.output(), network)?;
        Ok(warnings.join("\n"))
    }

    /// Source, target and slot of each key in the file.
    fn written(&self) -> BTreeMap<ValidatorPubkey, [u64; 3]> {
        let numbers = |it: &SigningHistory| {
            let vote = it.signed_attestations[0];
            (
                it.pubkey,
                [vote.source_epoch.get(), vote.target_epoch.get(), it.signed_blocks[0].slot.get()],
            )
        };
        read_checked(&self.output(), Some(chain())).unwrap().data.iter().map(numbers).collect()
    }
}

fn hoodi() -> Network {
    Networks::known().by_name("hoodi").unwrap().clone()
}

fn chain() -> Root {
    hoodi().genesis_validators_root().unwrap()
}

fn entry(pubkey: ValidatorPubkey, source: u64, target: u64, slot: u64) -> SigningHistory {
    let signing_root = Some(SigningRoot::new([1; 32]));
    let vote = SignedAttestation {
        source_epoch: Epoch::new(source),
        target_epoch: Epoch::new(target),
        signing_root,
    };
    let block = SignedBlock { slot: Slot::new(slot), signing_root };
    SigningHistory { pubkey, signed_blocks: vec![block], signed_attestations: vec![vote] }
}

fn json(chain: Root, data: Vec<SigningHistory>) -> String {
    serde_json::to_string(&Interchange::new(chain, data)).unwrap()
}
