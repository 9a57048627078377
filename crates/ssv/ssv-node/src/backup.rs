//! Writes, tests and restores the backup of an SSV operator's RSA key (the *operator key*). A
//! backup is the password-protected JSON key file that every SSV client can read. All functions
//! here block.
//!
//! Hearth can add its own fields to that file, encrypted with the same password: the settings, the
//! notification channels, and a list of the parts of the node that the backup leaves behind. The
//! signing history is never in a backup. A restored key is treated like an imported one, so it
//! waits just as long before it signs.

use std::path::{Path, PathBuf};

use hearth_api::keys::OperatorKeyFacts;
use hearth_api::secret::Secret;
use hearth_files::passphrase::{
    MIN_PASSPHRASE_CHARS, candidate_passphrases, check_strength, normalize_for_backup,
};
use hearth_files::write::create;
use hearth_home::folder::LOCK;
use hearth_home::{BackupNotes, Installation, LeftBehind, NodePart, channels_file, clock};
use hearth_keystore::{Cost, Password, SealedText, seal_text};
use hearth_settings::portable;
use hearth_ssv::OperatorPrivateKey;
use hearth_text::text;
use serde_json::{Map, Value};
use toml::Table;
use zeroize::Zeroizing;

use crate::error::{OperatorError, file_error, refused};
use crate::folder::{add_operator, operator_folder, private_key, public_key};
use crate::key_file::{MAX_KEY_BYTES, OperatorKeyFile};

/// The JSON field that holds the settings.
const SETTINGS_FIELD: &str = "hearth_settings";
/// The JSON field that holds the notification channels.
const CHANNELS_FIELD: &str = "hearth_channels";
/// The JSON field that lists the parts of the node that aren't in the backup.
const LEFT_BEHIND_FIELD: &str = "hearth_left_behind";

/// The decrypted contents of a backup.
pub struct OperatorBackup {
    key: OperatorPrivateKey,
    settings: Table,
    channels: Option<Zeroizing<Vec<u8>>>,
    /// The parts of the original node that aren't in this backup.
    pub left_behind: LeftBehind,
}

impl OperatorBackup {
    /// Decrypts a backup in memory. `password` is either what the user typed or the text of a file.
    pub fn open(path: &Path, password: &Secret) -> Result<Self, OperatorError> {
        let file = OperatorKeyFile::read(path).map_err(refused)?;
        if !file.is_sealed() {
            return Err(refused(text!("ssvOperator.backup.otherFile", path = path.display())));
        }

        // Try the password exactly as given, and then the other passphrases that the text may stand
        // for. If none works, report the first error.
        let attempt = |text: &str| file.open(&text.into()).map(|key| (key, Password::new(text)));
        let typed = password.reveal();
        let opened = attempt(typed).or_else(|error| {
            let mut others =
                candidate_passphrases(typed).into_iter().filter(|text| text.as_str() != typed);
            others.find_map(|text| attempt(&text).ok()).ok_or(error)
        });
        let (key, password) = opened.map_err(refused)?;

        // A damaged field is treated as missing, so that the key can still be restored. The restore
        // then tells the user which Ethereum clients need to be configured.
        let decrypt_field = |name: &str| {
            SealedText::parse(file.json_field(name)?.as_bytes()).ok()?.open(&password).ok()
        };
        let settings = decrypt_field(SETTINGS_FIELD).unwrap_or_default();
        let text = String::from_utf8_lossy(&settings);
        // Notification channels aren't restored from the backup of a practice run.
        let channels =
            if portable::is_of_rehearsal(&text) { None } else { decrypt_field(CHANNELS_FIELD) };
        let left_behind = decrypt_field(LEFT_BEHIND_FIELD)
            .and_then(|json| serde_json::from_slice(&json).ok())
            .unwrap_or_default();
        Ok(Self { key, settings: portable::ssv_operator_settings(&text), channels, left_behind })
    }

    /// The parts of the node that this backup doesn't cover, based on its own list and on what the
    /// data directory `home` holds now.
    pub fn missing_parts(&self, home: &Path) -> LeftBehind {
        let present = parts_left_behind(home, !self.settings.is_empty(), self.channels.is_some());
        self.left_behind.clone().merge_with_present(present, operator_folder(home).is_some())
    }

    /// Records in the data directory that its backup has been tested. Fails if the directory's
    /// operator has a different key.
    pub fn record_test(&self, home: &Path) -> Result<(), OperatorError> {
        if public_key(home)? != *self.key.public_key() {
            return Err(refused(text!("ssvOperator.backup.otherKey", path = home.display())));
        }
        let now_ms = Some(clock::now().get());
        change_notes(home, |notes| BackupNotes {
            made_ms: notes.made_ms.or(now_ms),
            tested_ms: now_ms,
        });
        Ok(())
    }

    /// Adds the key and the notification channels to a data directory. Returns the old node's
    /// settings, which can contain secrets.
    pub fn restore(
        mut self,
        home: &Path,
        installation: &Installation,
    ) -> Result<Table, OperatorError> {
        add_operator(home, installation, &self.key)?;
        self.record_test(home)?;
        if let Some(channels) = &self.channels {
            channels_file::restore(home, installation, channels);
        }

        // If the data directory itself holds a cluster, the gas limit would apply to that cluster
        // too. So it isn't restored.
        if home.join(LOCK).exists() {
            self.settings.remove("gas-limit");
        }
        Ok(self.settings)
    }
}

/// Lists the parts of a data directory that a backup of its operator key leaves behind.
/// `has_settings` and `has_channels` say whether the backup includes those two.
pub(crate) fn parts_left_behind(home: &Path, has_settings: bool, has_channels: bool) -> LeftBehind {
    let node_settings = portable::ssv_operator_settings(
        &portable::text_in(home).ok().flatten().unwrap_or_default(),
    );
    let lacks_settings = !has_settings && !node_settings.is_empty();
    let lacks_channels = !has_channels && channels_file::exists(home);

    LeftBehind::in_node(home, None)
        .without(&NodePart::OperatorKey)
        .with(lacks_settings.then_some(NodePart::Settings))
        .with(lacks_channels.then_some(NodePart::Channels))
}

/// Whether a file looks like an operator key backup. A cluster's backup doesn't.
pub fn is_backup(path: &Path) -> bool {
    OperatorKeyFile::read(path).is_ok_and(|file| file.json_field("cipher").is_some())
}

/// The path for the operator's backup when it's made together with a cluster's backup.
pub fn next_to(cluster_backup: &Path) -> PathBuf {
    cluster_backup.with_added_extension("ssv-operator.json")
}

/// Where a data directory's operator key is, and when it was backed up and tested. Returns `None`
/// if the directory has no operator.
pub fn key_facts(home: &Path) -> Option<OperatorKeyFacts> {
    let folder = operator_folder(home)?;
    let BackupNotes { made_ms, tested_ms } = BackupNotes::load(&folder);
    Some(OperatorKeyFacts {
        folder: folder.display().to_string(),
        backed_up_ms: made_ms,
        tested_ms,
    })
}

/// Writes a data directory's operator key, settings and notification channels to a new file, and
/// returns what was left behind. The node can keep running.
pub fn back_up(
    home: &Path,
    installation: &Installation,
    to: &Path,
    passphrase: &Secret,
) -> Result<LeftBehind, OperatorError> {
    let password = normalize_for_backup(passphrase.reveal()).map_err(refused)?;

    let text =
        portable::text_in(home).map_err(file_error(home.join(hearth_settings::FILE_NAME)))?;
    let text = text.unwrap_or_default();
    let settings = Zeroizing::new(portable::ssv_operator_settings(&text).to_string());
    let channels = channels_file::for_backup(home, installation).unwrap_or_default();

    let has_settings = true;
    let left_behind = parts_left_behind(home, has_settings, !channels.is_empty());
    let left_behind_json = if left_behind == LeftBehind::default() {
        Vec::new()
    } else {
        serde_json::to_vec(&left_behind).map_err(refused)?
    };

    let extra_fields = [
        (SETTINGS_FIELD, settings.as_bytes()),
        (CHANNELS_FIELD, channels.as_slice()),
        (LEFT_BEHIND_FIELD, left_behind_json.as_slice()),
    ];
    // The backup of a practice run holds only the key.
    let extra_fields = if portable::is_of_rehearsal(&text) { &[][..] } else { &extra_fields };
    write(&private_key(home, installation)?, extra_fields, &password, to)?;
    record_backup(home);
    Ok(left_behind)
}

/// Writes a new backup file. Each of `extra_fields` is a name and its content, and empty ones are
/// left out. Without any, the file contains nothing specific to Hearth.
pub(crate) fn write(
    key: &OperatorPrivateKey,
    extra_fields: &[(&str, &[u8])],
    password: &str,
    to: &Path,
) -> Result<(), OperatorError> {
    // Other SSV clients disagree on whether whitespace around a password counts.
    let password = password.trim();
    if check_strength(password).is_err() {
        return Err(refused(text!("ssvOperator.weakPassword", n = MIN_PASSPHRASE_CHARS)));
    }
    let password = Password::new(password);

    let json = key.seal(&password, Cost::Standard, &mut rand::rng()).map_err(refused)?;
    let mut file: Map<String, Value> = serde_json::from_str(&json).map_err(refused)?;
    for (name, text) in extra_fields.iter().filter(|(_, text)| !text.is_empty()) {
        let sealed =
            seal_text(text, &password, Cost::Standard, &mut rand::rng()).map_err(refused)?;
        file.insert((*name).into(), sealed);
    }

    let json = Value::Object(file).to_string();
    if json.len() as u64 > MAX_KEY_BYTES {
        return Err(refused(text!("ssvOperator.backup.tooLarge")));
    }
    create(to, json.as_bytes(), 0o600).map_err(file_error(to))
}

/// Records in the data directory that a backup has just been made.
pub(crate) fn record_backup(home: &Path) {
    change_notes(home, |notes| BackupNotes { made_ms: Some(clock::now().get()), ..notes });
}

fn change_notes(home: &Path, change: impl FnOnce(BackupNotes) -> BackupNotes) {
    if let Some(folder) = operator_folder(home) {
        change(BackupNotes::load(&folder)).save(&folder);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn backup_restores_key_and_clients_and_counts_only_for_its_own_operator() {
        let place = tempfile::tempdir().unwrap();
        let [old, new, other, file] =
            ["old", "new", "other", "backup"].map(|name| place.path().join(name));
        let [here, elsewhere] =
            ["here", "elsewhere"].map(|name| Installation::at(place.path().join(name)));
        for home in [&old, &other] {
            add_operator(home, &here, &OperatorPrivateKey::generate(&mut rand::rng()).unwrap())
                .unwrap();
        }
        let clients = "execution-client = \"https://old.example/secret\"\n";
        std::fs::write(old.join(hearth_settings::FILE_NAME), clients).unwrap();
        channels_file::write(&old, &here, b"old.example/token").unwrap();
        let noted = |home: &Path| {
            let facts = key_facts(home).unwrap();
            (facts.backed_up_ms.is_some(), facts.tested_ms.is_some())
        };

        for weak in ["too short", "aaaaaaaaaaaa"] {
            assert!(back_up(&old, &here, &file, &weak.into()).is_err() && !file.exists(), "{weak}");
        }
        assert_eq!(noted(&old), (false, false));
        let saved = Secret::from("amber bridge\ncandle meadow\n");
        back_up(&old, &here, &file, &saved).unwrap();
        assert_eq!(noted(&old), (true, false));
        assert!(
            is_backup(&file) && !std::fs::read_to_string(&file).unwrap().contains("old.example")
        );

        assert!(OperatorBackup::open(&file, &"amber bridge".into()).is_err());
        let backup = OperatorBackup::open(&file, &saved).unwrap();
        assert!(backup.record_test(&other).is_err());
        assert_eq!(noted(&other), (false, false));

        assert_eq!(backup.restore(&new, &elsewhere).unwrap().to_string(), clients);
        assert_eq!(*private_key(&new, &elsewhere).unwrap().public_key(), public_key(&old).unwrap());
        assert_eq!(*channels_file::read(&new, &elsewhere).unwrap().unwrap(), b"old.example/token");
        assert_eq!(noted(&new), (true, true));
    }

    // Shows: practice-backup
    #[test]
    fn backup_of_a_rehearsal_gives_a_real_node_no_settings_whichever_version_wrote_it() {
        const PASSWORD: &str = "amber bridge candle meadow";
        let place = tempfile::tempdir().unwrap();
        let [practice, real, new, old] =
            ["practice", "real", "new", "old"].map(|name| place.path().join(name));
        let installation = Installation::at(place.path().join("state"));
        let key = OperatorPrivateKey::generate(&mut rand::rng()).unwrap();
        let settings = format!(
            "nickname = 'Sam'\n[testnet]\nname = 'practice'\nchain-id = 7\nfork-version = '{}'\ngenesis-timestamp = 1\n",
            hearth_types::Network::practice().fork_version
        );

        add_operator(&practice, &installation, &key).unwrap();
        std::fs::write(practice.join(hearth_settings::FILE_NAME), &settings).unwrap();
        channels_file::write(&practice, &installation, b"channel").unwrap();
        back_up(&practice, &installation, &new, &PASSWORD.into()).unwrap();
        let written = std::fs::read_to_string(&new).unwrap();
        assert!(!written.contains(SETTINGS_FIELD) && !written.contains(CHANNELS_FIELD));

        // As `e66b7b3d3` writes it.
        write(
            &key,
            &[(SETTINGS_FIELD, settings.as_bytes()), (CHANNELS_FIELD, b"channel")],
            PASSWORD,
            &old,
        )
        .unwrap();
        let backup = OperatorBackup::open(&old, &PASSWORD.into()).unwrap();
        assert_eq!(backup.restore(&real, &installation).unwrap(), Table::new());
        assert!(channels_file::read(&real, &installation).unwrap().is_none());
    }
}
