//! Takes the keys of existing validators out of their *old client*, the validator client that has
//! run them so far, before they're split for a cluster or for SSV operators.
//!
//! Key shares may only leave this computer with a [`KeysRemoved`]. There are three ways to get one:
//!
//! 1. The client deletes the keys through its Keymanager API, stops, and starts without them.
//! 2. Without the API, the client's own folder is seen with the keys, and later without them.
//! 3. The owner states that the client no longer exists.
//!
//! Invariants: a key that's seen in a running client or in a client's folder outweighs all three.
//! Nothing is deleted before a [`KeyCopy`] has been reopened. No key is put back once a
//! [`KeysRemoved`] has been issued for it.

mod copy;
mod error;
mod find;
mod moment;
mod record;
#[cfg(test)]
mod tests;
mod verdict;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use hearth_beacon::{KeyOutcome, KeyStatus, Keymanager, KeymanagerError, block_on};
use hearth_model::old_client::{OldClientAccess, OldClientView, RemovalStep};
use hearth_model::secret::Secret;
use hearth_slashing::Interchange;
use hearth_text::capitalized;
use hearth_types::typed::checksum_address;
use hearth_types::{ExecutionAddress, ValidatorPubkey};

pub use self::copy::KeyCopy;
pub use self::error::RemovalError;
pub use self::find::{find_clients, how_to_enable};
pub use self::moment::{NoBlockAhead, no_block_ahead};
use self::record::{KnownClient, ProposerSettings, Record, Stage, Store};
use self::verdict::{Evidence, Sighting};
use crate::keys::{ClientFolders, is_client_folder, list_keys};

/// Size limit of a token file.
const MAX_TOKEN_BYTES: u64 = 16 << 10;

/// Proof that the old client can't sign for these validators any more. Only [`Removal::release`]
/// creates it.
#[derive(Debug)]
#[must_use = "the keys can no longer be put back"]
pub struct KeysRemoved {
    validators: Vec<ValidatorPubkey>,
    history: Option<PathBuf>,
}

impl KeysRemoved {
    /// Whether the proof includes all of these validators.
    pub fn covers(&self, validators: &[ValidatorPubkey]) -> bool {
        validators.iter().all(|validator| self.validators.contains(validator))
    }

    /// The folder with the signing history that the client returned, if it deleted the keys.
    pub fn history(&self) -> Option<&Path> {
        self.history.as_deref()
    }
}

/// The removal of a set of keys from their old client. Its progress survives a crash. All methods
/// block, and must not be called from async code.
#[derive(Debug)]
pub struct Removal {
    /// Sorted, without duplicates.
    validators: Vec<ValidatorPubkey>,
    /// The folder of the keystores, or an empty path.
    opened: PathBuf,
    home: Option<PathBuf>,
    store: Store,
    record: Record,

    // These only last as long as the process, because they can go out of date.
    typed_token: Option<Secret>,
    has_copy: bool,
    has_current_settings: bool,
    is_stated_gone: bool,
    /// The result of the last check.
    step: RemovalStep,
    obstacle: Option<String>,
}

impl Removal {
    /// Starts or resumes the removal of these validators. `opened` is the folder that their
    /// keystores were read from, or an empty path. `home` is the user's home directory.
    ///
    /// Call this before any key is removed, so that it sees the keys in the client's own folder.
    pub fn open(
        data_dir: &Path,
        validators: &[ValidatorPubkey],
        opened: &Path,
        home: Option<&Path>,
    ) -> Result<Self, RemovalError> {
        let mut validators = validators.to_vec();
        validators.sort();
        validators.dedup();
        let store = Store::new(data_dir, &validators);
        let mut removal = Self {
            validators,
            opened: std::path::absolute(opened).unwrap_or_default(),
            home: home.map(Path::to_owned),
            record: store.read()?,
            store,
            typed_token: None,
            has_copy: false,
            has_current_settings: false,
            is_stated_gone: false,
            step: RemovalStep::InClient,
            obstacle: None,
        };

        // A client's folder that never had the keys proves nothing, because that client may load
        // them from elsewhere.
        let opened = removal.opened.clone();
        let has_keys = || {
            list_keys(&opened).is_ok_and(|listed| {
                removal.validators.iter().all(|it| listed.validators.contains(it))
            })
        };
        if is_client_folder(&opened) && has_keys() {
            removal.update(|record| record.own_folders.extend([opened]))?;
        }
        Ok(removal)
    }

    /// Connects to the Keymanager API that the owner has confirmed, and saves the validators'
    /// settings. A client that Hearth doesn't know yet must have all of the keys.
    pub fn connect(&mut self, access: &OldClientAccess) -> Result<(), RemovalError> {
        let token_file = match (&access.token, &access.token_file) {
            (None, Some(file)) => {
                Some(std::path::absolute(file).map_err(RemovalError::file(Path::new(file)))?)
            }
            _ => None,
        };
        let token = token_from(access.token.as_ref(), token_file.as_deref())?;
        let (address, listed) = self.request(&access.address, Some(token), async |client| {
            Ok((client.address(), client.keys().await?))
        })?;

        let known = self.record.client.clone().filter(|known| known.address == address);
        let missing = self.validators.iter().find(|validator| !listed.contains(validator));
        let client = match (known, missing) {
            (Some(known), _) => KnownClient { token_file, ..known },
            (None, Some(validator)) => return Err(RemovalError::NotListed(*validator)),
            (None, None) => {
                KnownClient { address, token_file, settings: BTreeMap::new(), stage: Stage::Listed }
            }
        };

        self.update(|record| record.client = Some(client))?;
        self.typed_token = access.token.clone();
        self.has_current_settings = false;
        self.is_stated_gone = false;
        self.list().map(drop)
    }

    /// The old client's fee recipient, if it has the same one for all of the validators. Otherwise
    /// the owner has to be asked.
    pub fn fee_recipient(&self) -> Option<ExecutionAddress> {
        self.common_setting(|settings| settings.fee_recipient)
    }

    /// The old client's graffiti, if it has the same one for all of the validators.
    pub fn graffiti(&self) -> Option<&str> {
        self.common_setting(|settings| settings.graffiti.as_deref())
    }

    /// The folder with the signing history, once the client has deleted all keys.
    pub fn history(&self) -> Option<PathBuf> {
        self.store.history_folder().filter(|_| self.stage() >= Some(Stage::Deleted))
    }

    /// Accepts the copy that [`Self::delete`] requires.
    pub fn keep_copy(&mut self, copy: KeyCopy) -> Result<(), RemovalError> {
        if !self.validators.iter().all(|validator| copy.validators.contains(validator)) {
            return Err(RemovalError::NoCopy);
        }
        if let Some(folder) = self.client_folders().containing(&copy.folder) {
            return Err(RemovalError::CopyInClient(folder.to_owned()));
        }
        self.update(|record| record.copy = Some(copy.folder))?;
        self.has_copy = true;
        Ok(())
    }

    /// Has the client delete the keys, and saves their signing history. After any error, call it
    /// again or put the keys back.
    pub fn delete(&mut self, moment: NoBlockAhead) -> Result<(), RemovalError> {
        if !self.has_copy {
            return Err(RemovalError::NoCopy);
        }
        moment.check(&self.validators)?;
        let listed = self.list()?;
        if self.stage() >= Some(Stage::Deleted) {
            return Ok(());
        }

        self.set_stage(Stage::Unsettled)?;
        let deletion = self.ask(async |client| client.delete(&self.validators).await)?;
        let history = Interchange::read(deletion.history.as_bytes());
        if history.as_ref().is_ok_and(|history| !history.data.is_empty()) {
            self.store.add_history(&deletion.history)?;
        }

        // If an earlier response was lost, the client no longer lists the key, and may only say
        // that it doesn't have it. That's enough, because it did list the key when Hearth connected.
        let refused = self.first_refusal(&deletion.outcomes, |validator, status| match status {
            KeyStatus::Deleted => true,
            KeyStatus::NotActive | KeyStatus::NotFound => !listed.contains(validator),
            _ => false,
        });
        if let Some((validator, reason)) = refused {
            return Err(RemovalError::NotDeleted { validator, reason });
        }
        history.map_err(|error| RemovalError::NoHistory(error.to_string()))?;
        self.set_stage(Stage::Deleted)
    }

    /// Records the owner's statement that the old client no longer exists.
    pub fn state_client_is_gone(&mut self) {
        self.is_stated_gone = true;
    }

    /// Looks at the client and the folders. Call it repeatedly, because this is how Hearth notices
    /// that the client has stopped.
    pub fn check(&mut self) -> Result<OldClientView, RemovalError> {
        self.look()?;
        Ok(self.view())
    }

    /// Describes the removal. The step and the obstacle are those of the last check.
    pub fn view(&self) -> OldClientView {
        let client = self.record.client.as_ref();
        let shown = |path: &PathBuf| path.display().to_string();
        OldClientView {
            step: self.step,
            obstacle: self.obstacle.clone(),
            address: client.map(|client| client.address.clone()),
            needs_token: client.is_some() && self.token().is_err(),
            fee_recipient: self.fee_recipient().as_ref().map(checksum_address),
            graffiti: self.graffiti().map(str::to_owned),
            copy: self.record.copy.as_ref().map(shown),
            has_copy: self.has_copy,
            history: self.history().as_ref().map(shown),
            is_stated_gone: self.is_stated_gone,
            can_put_back: self.stage() > Some(Stage::Listed) && self.released().is_none(),
        }
    }

    /// Imports the keys from their copy into the old client again, with their history and settings.
    pub fn put_back(&mut self, copy: &Path, password: &Secret) -> Result<(), RemovalError> {
        if let Some(validator) = self.released() {
            return Err(RemovalError::SharesLeft(validator));
        }
        let settings = self.known_client()?.settings.clone();
        let keystores = self.validators.iter().map(|it| copy::read_keystore(copy, *it));
        let keystores = keystores.collect::<Result<Vec<_>, _>>()?;
        // The history goes back unchanged. Without its signing roots, a client could take its own
        // attestations for double votes.
        let history = self.store.latest_history()?;

        self.set_stage(Stage::Unsettled)?;
        (self.step, self.is_stated_gone) = (RemovalStep::InClient, false);
        let outcomes =
            self.ask(async |client| client.import(&keystores, password, history.as_deref()).await)?;
        let refused = self.first_refusal(&outcomes, |_, status| {
            matches!(status, KeyStatus::Imported | KeyStatus::Duplicate)
        });
        if let Some((validator, reason)) = refused {
            return Err(RemovalError::NotImported { validator, reason });
        }

        self.ask(async |client| restore_settings(client, &settings).await)?;
        self.set_stage(Stage::Listed)
    }

    /// Checks once more that the keys are gone, and records for good that key shares may leave this
    /// computer. Call it as late as possible, because the keys can't be put back afterward.
    pub fn release(&mut self) -> Result<KeysRemoved, RemovalError> {
        if let Some(obstacle) = self.look()? {
            return Err(obstacle);
        }
        self.store.mark_released(&self.validators)?;
        Ok(KeysRemoved { validators: self.validators.clone(), history: self.history() })
    }

    /// Gathers the evidence, and returns why the keys don't count as removed.
    fn look(&mut self) -> Result<Option<RemovalError>, RemovalError> {
        let sighting = self.record.client.is_some().then(|| self.sight_client());
        if matches!(sighting, Some(Sighting::Down(_))) && self.stage() == Some(Stage::Deleted) {
            self.set_stage(Stage::Stopped)?;
        }

        let obstacle = Evidence {
            client: self.stage().zip(sighting),
            folders: self.client_folders().search(&self.validators),
            is_stated_gone: self.is_stated_gone,
        }
        .obstacle(|| how_to_enable(&self.opened));

        self.step = obstacle.as_ref().map_or(RemovalStep::Removed, |(step, _)| *step);
        let obstacle = obstacle.map(|(_, reason)| reason);
        self.obstacle = obstacle.as_ref().map(|reason| capitalized(&format!("{reason}.")));
        Ok(obstacle)
    }

    fn sight_client(&mut self) -> Sighting {
        // Even without the token, a request shows whether the client is running.
        let listed = match (self.token(), self.known_client()) {
            (Err(no_token), Ok(known)) => self
                .request(&known.address, None, async |client| client.keys().await)
                .and(Err(no_token)),
            _ => self.list(),
        };
        match listed {
            Ok(listed) => listed.first().map_or(Sighting::NoKey, |it| Sighting::Key(*it)),
            Err(error @ RemovalError::Api { source: KeymanagerError::Down(_), .. }) => {
                Sighting::Down(error)
            }
            Err(error) => Sighting::Unclear(error),
        }
    }

    /// Returns the validators that the client has now. Any of them undoes an earlier deletion.
    fn list(&mut self) -> Result<Vec<ValidatorPubkey>, RemovalError> {
        let all = self.ask(async |client| client.keys().await)?;
        let listed = Vec::from_iter(self.validators.iter().copied().filter(|it| all.contains(it)));
        if !listed.is_empty() && self.stage() >= Some(Stage::Deleted) {
            self.set_stage(Stage::Unsettled)?;
        }

        // Some clients forget the settings along with the keys.
        if listed == self.validators && !self.has_current_settings {
            let settings = self.ask(async |client| read_settings(client, &listed).await)?;
            self.update_client(|client| client.settings = settings)?;
            self.has_current_settings = true;
        }
        Ok(listed)
    }

    /// Returns the first validator whose outcome is missing or not accepted, with the reason.
    fn first_refusal(
        &self,
        outcomes: &[KeyOutcome],
        accepts: impl Fn(&ValidatorPubkey, KeyStatus) -> bool,
    ) -> Option<(ValidatorPubkey, String)> {
        self.validators.iter().enumerate().find_map(|(position, validator)| {
            let outcome = outcomes.get(position);
            if outcome.is_some_and(|outcome| accepts(validator, outcome.status)) {
                return None;
            }
            let message = outcome.and_then(|it| it.message.clone()).filter(|it| !it.is_empty());
            Some((*validator, message.unwrap_or_else(|| "it gave no reason".to_owned())))
        })
    }

    /// Sends requests to the known client.
    fn ask<T>(
        &self,
        requests: impl AsyncFnOnce(&Keymanager) -> Result<T, KeymanagerError>,
    ) -> Result<T, RemovalError> {
        self.request(&self.known_client()?.address, Some(self.token()?), requests)
    }

    fn request<T>(
        &self,
        address: &str,
        token: Option<Secret>,
        requests: impl AsyncFnOnce(&Keymanager) -> Result<T, KeymanagerError>,
    ) -> Result<T, RemovalError> {
        block_on(async { requests(&Keymanager::new(address, token).await?).await })
            .unwrap_or_else(|error| Err(KeymanagerError::Unusable(error.to_string())))
            .map_err(|source| RemovalError::Api { source, advice: how_to_enable(&self.opened) })
    }

    /// The file is read for each request, because a client may write a new token when it starts.
    fn token(&self) -> Result<Secret, RemovalError> {
        token_from(self.typed_token.as_ref(), self.known_client()?.token_file.as_deref())
    }

    fn known_client(&self) -> Result<&KnownClient, RemovalError> {
        self.record.client.as_ref().ok_or(RemovalError::NotConnected)
    }

    fn client_folders(&self) -> ClientFolders {
        ClientFolders::new(&self.record.own_folders, &self.opened, self.home.as_deref())
    }

    fn common_setting<'a, T: PartialEq>(
        &'a self,
        setting: impl Fn(&'a ProposerSettings) -> Option<T>,
    ) -> Option<T> {
        let mut values = self.record.client.as_ref()?.settings.values().map(setting);
        let first = values.next()?;
        if values.all(|value| value == first) { first } else { None }
    }

    /// A validator whose key shares may have left this computer.
    fn released(&self) -> Option<ValidatorPubkey> {
        self.validators.iter().copied().find(|validator| self.store.is_released(validator))
    }

    fn stage(&self) -> Option<Stage> {
        self.record.client.as_ref().map(|client| client.stage)
    }

    fn set_stage(&mut self, stage: Stage) -> Result<(), RemovalError> {
        self.update_client(|client| client.stage = stage)
    }

    fn update_client(&mut self, change: impl FnOnce(&mut KnownClient)) -> Result<(), RemovalError> {
        self.update(|record| {
            if let Some(client) = &mut record.client {
                change(client);
            }
        })
    }

    /// Changes the record, on disk first.
    fn update(&mut self, change: impl FnOnce(&mut Record)) -> Result<(), RemovalError> {
        let mut record = self.record.clone();
        change(&mut record);
        if record != self.record {
            self.store.write(&record)?;
            self.record = record;
        }
        Ok(())
    }
}

fn token_from(typed: Option<&Secret>, file: Option<&Path>) -> Result<Secret, RemovalError> {
    if let Some(typed) = typed {
        return Ok(typed.reveal().trim().into());
    }
    let file = file.ok_or(RemovalError::NotConnected)?;
    let text = hearth_files::read_text(file, MAX_TOKEN_BYTES).map_err(RemovalError::file(file))?;
    // In older Prysm versions, the token is on the second of two lines.
    Ok(text.split_whitespace().next_back().unwrap_or_default().into())
}

async fn read_settings(
    client: &Keymanager,
    validators: &[ValidatorPubkey],
) -> Result<BTreeMap<ValidatorPubkey, ProposerSettings>, KeymanagerError> {
    let mut all = BTreeMap::new();
    for &validator in validators {
        let fee_recipient = client.fee_recipient(validator).await?;
        let graffiti = client.graffiti(validator).await?;
        all.insert(validator, ProposerSettings { fee_recipient, graffiti });
    }
    Ok(all)
}

/// Only sets what the client has forgotten, so that its defaults keep applying to the rest.
async fn restore_settings(
    client: &Keymanager,
    all: &BTreeMap<ValidatorPubkey, ProposerSettings>,
) -> Result<(), KeymanagerError> {
    for (&validator, settings) in all {
        if let Some(address) = settings.fee_recipient
            && client.fee_recipient(validator).await? != settings.fee_recipient
        {
            client.set_fee_recipient(validator, address).await?;
        }
        if let Some(graffiti) = &settings.graffiti
            && client.graffiti(validator).await? != settings.graffiti
        {
            client.set_graffiti(validator, graffiti).await?;
        }
    }
    Ok(())
}
