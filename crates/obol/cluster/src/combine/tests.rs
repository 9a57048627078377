use hearth_home::Installation;
use hearth_signer::keystore::Keystore;
use hearth_slashing_data::read_file;
use hearth_types::{Network, Networks};

use super::*;
use crate::keys::COMBINED_HISTORY;
use crate::{Blueprint, Creation, Keys, back_up, create_cluster};

const PASSWORD: &str = "violet tundra lantern quilt";

// Shows: combined-keys
#[test]
fn backups_and_folders_give_protected_keys_that_cannot_sign_for_the_past() {
    let world = World::new();
    let backups = [world.backup(0, 7), world.backup(1, 7)];
    for operator in [0, 1, 2] {
        fs::remove_dir_all(&world.folders[operator]).unwrap();
    }
    // Folder names and other folders do not matter.
    fs::rename(&world.folders[3], world.path("c/zoe")).unwrap();
    fs::create_dir(world.path("c/notes")).unwrap();

    let before = current_epoch();
    let mut heard = Vec::new();
    let password = format!("{PASSWORD}\r\n").as_str().into();
    let combined = combine(&world.combination(), &backups, &password, &mut |done, total| {
        heard.push((done, total));
        true
    });
    let combined = combined.unwrap();
    assert_eq!(heard, (1..=8).map(|done| (done, 8)).collect::<Vec<_>>());
    assert_eq!((combined.operators, combined.warnings.len()), (3, 0), "{combined:?}");

    assert_eq!(fs::read_dir(world.path("keys")).unwrap().count(), 2, "no password is written");
    for (number, key) in keys().iter().enumerate() {
        let json = fs::read(world.path(&format!("keys/keystore-{number}.json"))).unwrap();
        let stored = Keystore::parse(&json).unwrap().decrypt(&Password::new(PASSWORD)).unwrap();
        assert_eq!(stored.to_bytes(), key.to_bytes(), "{number}");
    }

    let history = read_file(&world.path(COMBINED_HISTORY)).unwrap();
    assert_eq!(Some(history.metadata.genesis_validators_root), hoodi().genesis_validators_root());
    for key in keys() {
        let pubkey = ValidatorPubkey::new(key.public_key().to_bytes());
        let entry = history.data.iter().find(|entry| entry.pubkey == pubkey).unwrap();
        let source = entry.signed_attestations[0].source_epoch.get();
        assert!((before..=current_epoch()).contains(&source), "{entry:?}");
        assert_eq!(entry.signed_attestations[0].target_epoch.get(), source + 1);
        assert_eq!(entry.signed_blocks[0].slot.get(), (source + 2) * 32 - 1);
    }
}

#[test]
fn unsuitable_backups_are_refused() {
    let world = World::new();
    let other_cluster = World::new();
    let tomorrow = clock::now().get() + 86_400_000;
    let only_backups = Combination { cluster: None, ..world.combination() };

    let mistyped = OperatorBackup { passphrase: PASSWORD.into(), ..world.backup(2, 7) };
    for (third, reason) in [
        (mistyped, "2-7.hearthbackup: the passphrase is incorrect"),
        (world.backup(1, 8), "found only 2 of the 3 key shares"),
        (other_cluster.backup(2, 7), "from before a change of the cluster"),
        (world.backup(2, tomorrow), "this computer's clock is behind"),
    ] {
        let backups = [world.backup(0, 7), world.backup(1, 7), third];
        let refused = combine(&only_backups, &backups, &PASSWORD.into(), &mut |_, _| true);
        let refused = refused.unwrap_err().to_string();
        assert!(refused.contains(reason), "{refused}");
        assert!(!world.path("keys").exists() && !world.path(COMBINED_HISTORY).exists());
    }
}

#[test]
fn weak_and_ambiguous_passwords_are_refused() {
    for weak in ["", "short", "aaaaaaaaaaaa\n"] {
        let refused = keystore_password(&weak.into());
        assert!(matches!(refused, Err(CombineError::WeakPassword(_))), "{weak:?}");
    }
    for ambiguous in
        ["amber bridge\ncandle meadow", "amber bridge candle \n", " amber bridge candle"]
    {
        let refused = keystore_password(&ambiguous.into());
        assert!(matches!(refused, Err(CombineError::UnportablePassword)), "{ambiguous:?}");
    }
}

// Shows: foreign-keys
#[test]
fn existing_keystores_are_never_replaced() {
    let world = World::new();
    let other_key = world.path("keys/keystore-m_12381_3600_0_0_0-1.json");
    fs::create_dir(world.path("keys")).unwrap();
    fs::write(&other_key, "another key").unwrap();

    let as_history = Combination {
        output: world.path("empty"),
        output_history: Some(other_key.clone()),
        ..world.combination()
    };
    let over_shares =
        Combination { output: world.folders[0].join(FOLDER_NAME), ..world.combination() };
    assert!(matches!(refusal(&world.combination()), CombineError::Occupied(_)));
    assert!(matches!(refusal(&over_shares), CombineError::Occupied(_)));
    assert!(matches!(refusal(&as_history), CombineError::History(MergeError::Existing { .. })));
    assert_eq!(fs::read(other_key).unwrap(), b"another key");
    assert!(!world.path("empty").exists(), "no keys without their history");
}

#[test]
fn mixed_and_damaged_folders_are_named_in_the_error() {
    let world = World::new();
    let others = World::new();
    fs::rename(&others.folders[0], world.path("c/other")).unwrap();
    let mixed = refusal(&world.combination());
    assert!(
        matches!(&mixed, CombineError::OtherCluster { second, .. } if second.ends_with("other"))
    );
    fs::remove_dir_all(world.path("c/other")).unwrap();

    let password = world.folders[2].join(FOLDER_NAME).join("keystore-insecure-1.txt");
    fs::remove_file(&password).unwrap();
    let damaged = refusal(&world.combination()).to_string();
    assert!(damaged.contains(&format!("{} is missing", password.display())), "{damaged}");

    let empty = Combination { cluster: Some(others.folders[1].clone()), ..world.combination() };
    assert!(matches!(refusal(&empty), CombineError::NoOperators(_)));
    assert!(!world.path("keys").exists());
}

#[test]
fn stopped_command_leaves_no_files() {
    let world = World::new();
    for stop_at in [1, 5, 9] {
        let stopped =
            combine(&world.combination(), &[], &PASSWORD.into(), &mut |done, _| done < stop_at);
        assert!(matches!(stopped, Err(CombineError::Interrupted)), "{stop_at}: {stopped:?}");
    }
    assert_eq!(fs::read_dir(world.home.path()).unwrap().count(), 1);
}

/// A cluster on Hoodi with four operators and the validators of [`keys`].
struct World {
    home: tempfile::TempDir,
    folders: Vec<PathBuf>,
}

impl World {
    fn new() -> Self {
        let home = tempfile::tempdir().unwrap();
        let mut creation = Creation::for_tests(&home.path().join("c"), 4, hoodi().fork_version);
        if let Blueprint::Options { options, .. } = &mut creation.blueprint {
            options.network = hoodi();
        }
        let created = create_cluster(&creation, Keys::Split(keys()), &mut |_, _| true).unwrap();
        Self { home, folders: created.folders }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.home.path().join(name)
    }

    fn combination(&self) -> Combination {
        Combination {
            cluster: Some(self.path("c")),
            output: self.path("keys"),
            output_history: None,
            histories: Vec::new(),
            verify: VerifyOptions::default(),
        }
    }

    /// An operator's backup, with a passphrase of its own.
    fn backup(&self, operator: usize, made_ms: u64) -> OperatorBackup {
        let file = self.path(&format!("{operator}-{made_ms}.hearthbackup"));
        let passphrase = Secret::from(format!("amber bridge candle {operator}").as_str());
        if !file.exists() {
            let installation = Installation::at(self.path("state"));
            let options = VerifyOptions::default();
            let folder = &self.folders[operator];
            back_up(folder, &file, &passphrase, &options, &installation, made_ms, &mut |_, _| true)
                .unwrap();
        }
        OperatorBackup { file, passphrase }
    }
}

fn refusal(combination: &Combination) -> CombineError {
    combine(combination, &[], &PASSWORD.into(), &mut |_, _| true).unwrap_err()
}

fn keys() -> Vec<SecretKey> {
    [1, 2].map(|seed| SecretKey::from_bytes(&[seed; 32]).unwrap()).into()
}

fn hoodi() -> Network {
    Networks::known().by_name("hoodi").unwrap().clone()
}

fn current_epoch() -> u64 {
    (clock::now().get() / 1_000 - hoodi().genesis_time_s) / 384
}
