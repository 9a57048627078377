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
//! [`KeysRemoved`] has been issued for it. The first two ways no longer count once the chain shows
//! that a validator has signed since, or after a few days.

mod chain;
mod copy;
mod error;
mod find;
mod moment;
mod offline;
mod record;
#[cfg(test)]
mod tests;
mod verdict;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use hearth_beacon::{KeyOutcome, KeyStatus, Keymanager, KeymanagerError, block_on};
use hearth_home::clock;
use hearth_model::old_client::{OldClientAccess, OldClientView, RemovalStep};
use hearth_model::secret::Secret;
use hearth_slashing::Interchange;
use hearth_text::capitalized;
use hearth_types::typed::checksum_address;
use hearth_types::{DAY_MS, ExecutionAddress, MINUTE_MS, UnixMillis, ValidatorPubkey};

use self::chain::Attestations;
pub use self::copy::KeyCopy;
pub use self::error::RemovalError;
pub use self::find::{find_clients, how_to_enable};
pub use self::moment::{NoBlockAhead, no_block_ahead};
pub use self::offline::release_offline;
use self::record::{KnownClient, ProposerSettings, Record, Stage, Store};
use self::verdict::{Evidence, Sighting};
use crate::keys::{ClientFolders, is_client_folder, list_keys};

/// Size limit of a token file.
const MAX_TOKEN_BYTES: u64 = 16 << 10;
/// How long it takes at least until the chain can show that another client signs.
const CHAIN_DELAY_MS: u64 = 15 * MINUTE_MS;
/// How long a removal counts. The chain can't show a later client that's merely stopped.
const PROOF_LIFETIME_MS: u64 = 3 * DAY_MS;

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
    /// A safe way to a client whose own address can't be sent keys. It proves nothing.
    tunnel: Option<String>,
    has_copy: bool,
    has_current_settings: bool,
    is_stated_gone: bool,
    reviewed_at: UnixMillis,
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
        let record = store.read_or_inherit(&validators)?;
        let mut removal = Self {
            validators,
            opened: std::path::absolute(opened).unwrap_or_default(),
            home: home.map(Path::to_owned),
            record,
            store,
            typed_token: None,
            tunnel: None,
            has_copy: false,
            has_current_settings: false,
            is_stated_gone: false,
            reviewed_at: UnixMillis::default(),
            step: RemovalStep::InClient,
            obstacle: None,
        };
        removal.note_own_folder()?;
        Ok(removal)
    }

    /// Forgets the old client if the chain shows that another one runs the validators by now, so
    /// that the owner is asked for that one. Call it before any step. It rarely asks the beacon
    /// nodes, and leaves it to [`Self::release`] to insist on their answer.
    pub fn review(&mut self, beacon_nodes: &[String]) {
        let now = clock::now();
        if self.record.gone_at.is_none() || now.millis_since(self.reviewed_at) < CHAIN_DELAY_MS {
            return;
        }
        self.reviewed_at = now;

        // A released validator is expected to sign, which mustn't keep the others from going back.
        let returnable = self.returnable().ok().filter(|validators| !validators.is_empty());
        let validators = returnable.unwrap_or_else(|| self.validators.clone());
        let read = |since| chain::attestations_since(beacon_nodes, &validators, since);
        if let Err(error) = self.look().and_then(|_| self.require_no_signer(read)) {
            tracing::info!(%error, "cannot rely on an earlier removal of keys");
        }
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
            (None, Some(&validator)) => {
                let emptied = self.record.client.as_ref().filter(|it| it.stage > Stage::Listed);
                let known = emptied.ok_or(RemovalError::NotListed(validator))?.address.clone();
                if self.check_import(&known).is_ok() || self.check_import(&address).is_err() {
                    return Err(RemovalError::OtherAddress(known));
                }

                // A forwarded port leads to the same client, so it lists no other key.
                let kept = self.list()?;
                if self.validators.iter().any(|it| listed.contains(it) && !kept.contains(it)) {
                    return Err(RemovalError::OtherAddress(known));
                }
                self.tunnel = Some(address);
                return Ok(());
            }
            (None, None) => {
                KnownClient { address, token_file, settings: BTreeMap::new(), stage: Stage::Listed }
            }
        };

        self.update(|record| record.client = Some(client))?;
        self.typed_token = access.token.clone();
        self.tunnel = None;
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
        if self.stage() >= Some(Stage::Deleted) { self.store.history_folder() } else { None }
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

        if listed == self.validators {
            self.update(|record| record.deleted_at = clock::now())?;
        }
        self.set_stage(Stage::Unsettled)?;
        let deletion = self.ask(async |client| client.delete(&self.validators).await)?;
        let history = Interchange::read(deletion.history.as_bytes());
        if history.as_ref().is_ok_and(|history| !history.data.is_empty()) {
            self.store.add_history(&deletion.history)?;
        }

        // If an earlier response was lost, the client no longer lists the key, and may only say
        // that it doesn't have it. That's enough, because it did list the key when Hearth connected.
        let is_gone = |validator: &ValidatorPubkey, status| match status {
            KeyStatus::Deleted => true,
            KeyStatus::NotActive | KeyStatus::NotFound => !listed.contains(validator),
            _ => false,
        };
        let refused = first_refusal(&self.validators, &deletion.outcomes, is_gone);
        if let Some((validator, reason)) = refused {
            return Err(RemovalError::NotDeleted { validator, reason });
        }
        history.map_err(|error| RemovalError::NoHistory(error.to_string()))?;
        self.note_keys_gone()?;
        self.set_stage(Stage::Deleted)
    }

    /// Records that the owner has stopped the client, if it's down right now. Neither is enough
    /// alone, because a broken connection looks the same, and the owner may stop the wrong program.
    pub fn confirm_stopped(&mut self) -> Result<(), RemovalError> {
        if self.stage() != Some(Stage::Deleted) {
            return Ok(());
        }
        match self.sight_client() {
            Sighting::Down(_) => self.set_stage(Stage::Stopped),
            _ => Err(RemovalError::StillRunning),
        }
    }

    /// Records the owner's statement that the old client no longer exists.
    pub fn state_client_is_gone(&mut self) {
        self.is_stated_gone = true;
    }

    /// Looks at the client and the folders, and updates the step.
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
            can_put_back: self.stage() > Some(Stage::Listed)
                && !self.returnable().is_ok_and(|validators| validators.is_empty()),
        }
    }

    /// Imports the keys from their copy into the old client again, with their history and settings.
    /// It leaves out those whose key shares may have left this computer. Unless the deletion has
    /// only just happened, the chain must show that no other client signs with them.
    pub fn put_back(
        &mut self,
        copy: &Path,
        password: &Secret,
        beacon_nodes: &[String],
    ) -> Result<(), RemovalError> {
        let validators = self.returnable()?;
        if validators.is_empty() {
            return Err(RemovalError::SharesLeft);
        }
        let mut settings = self.known_client()?.settings.clone();
        settings.retain(|validator, _| validators.contains(validator));
        let keystores = validators.iter().map(|it| copy::read_keystore(copy, *it));
        let keystores = keystores.collect::<Result<Vec<_>, _>>()?;
        // The history goes back unchanged. Without its signing roots, a client could take its own
        // attestations for double votes.
        let history = self.store.latest_history()?;

        let address = self.tunnel.as_ref().unwrap_or(&self.known_client()?.address).clone();
        self.check_import(&address)?;
        self.require_unused(&validators, |missing, since| {
            chain::attestations_since(beacon_nodes, missing, since)
        })?;

        self.set_stage(Stage::Unsettled)?;
        self.step = RemovalStep::InClient;
        self.is_stated_gone = false;
        let outcomes = self.request(&address, Some(self.token()?), async |client| {
            client.import(&keystores, password, history.as_deref()).await
        })?;
        let refused = first_refusal(&validators, &outcomes, |_, status| {
            matches!(status, KeyStatus::Imported | KeyStatus::Duplicate)
        });
        if let Some((validator, reason)) = refused {
            return Err(RemovalError::NotImported { validator, reason });
        }

        self.ask(async |client| restore_settings(client, &settings).await)?;
        self.note_keys_seen()?;
        self.set_stage(Stage::Listed)
    }

    /// Checks once more that the keys are gone, and records for good that key shares may leave this
    /// computer. Call it as late as possible, because the keys can't be put back afterward.
    pub fn release(&mut self, beacon_nodes: &[String]) -> Result<KeysRemoved, RemovalError> {
        self.check_release(beacon_nodes)?;
        self.store.mark_released(&self.validators)?;
        Ok(KeysRemoved { validators: self.validators.clone(), history: self.history() })
    }

    /// Runs the checks of [`Self::release`], and leaves the way back open.
    pub fn check_release(&mut self, beacon_nodes: &[String]) -> Result<(), RemovalError> {
        if let Some(obstacle) = self.look()? {
            return Err(obstacle);
        }
        let validators = self.validators.clone();
        self.require_no_signer(|since| chain::attestations_since(beacon_nodes, &validators, since))
    }

    /// Fails if one of these validators that the client lacks has attested since the deletion.
    fn require_unused(
        &mut self,
        validators: &[ValidatorPubkey],
        read: impl FnOnce(&[ValidatorPubkey], UnixMillis) -> Result<Attestations, RemovalError>,
    ) -> Result<(), RemovalError> {
        let listed = self.list()?;
        let missing = Vec::from_iter(validators.iter().copied().filter(|it| !listed.contains(it)));
        let since = self.record.deleted_at;
        if missing.is_empty() || clock::now().millis_since(since) < CHAIN_DELAY_MS {
            return Ok(());
        }
        match read(&missing, since)? {
            Attestations::By(validator) => Err(RemovalError::MaySignElsewhere(validator)),
            Attestations::NotKnownUntil(ready) => Err(RemovalError::TooEarly { ready }),
            Attestations::None => Ok(()),
        }
    }

    /// Fails if the chain has an attestation from after the keys were gone from the old client, and
    /// forgets that client and its folders. The histories stay.
    fn require_no_signer(
        &mut self,
        read: impl FnOnce(UnixMillis) -> Result<Attestations, RemovalError>,
    ) -> Result<(), RemovalError> {
        let Record { seen_at, gone_at: Some(gone_at), .. } = self.record else { return Ok(()) };
        let now = clock::now();
        if now.millis_since(seen_at) < CHAIN_DELAY_MS {
            return Ok(());
        }
        // While Hearth wasn't looking, the keys may have moved to another client.
        let has_gap = gone_at.millis_since(seen_at) >= CHAIN_DELAY_MS;
        let validator = match read(gone_at)? {
            Attestations::By(validator) => validator,
            Attestations::NotKnownUntil(ready) if has_gap => {
                return Err(RemovalError::TooEarly { ready });
            }
            Attestations::None | Attestations::NotKnownUntil(_) => return Ok(()),
        };

        self.update(|record| {
            *record = Record { copy: record.copy.take(), seen_at: now, ..Record::default() };
        })?;
        self.is_stated_gone = false;
        self.note_own_folder()?;
        self.look()?;
        Err(RemovalError::OtherSigner(validator))
    }

    /// Remembers the opened folder if it's a client's, and has the keys. One that never had them
    /// proves nothing, because that client may load them from elsewhere.
    fn note_own_folder(&mut self) -> Result<(), RemovalError> {
        let opened = self.opened.clone();
        let has_keys = || {
            list_keys(&opened)
                .is_ok_and(|listed| self.validators.iter().all(|it| listed.validators.contains(it)))
        };
        if is_client_folder(&opened) && has_keys() {
            self.update(|record| record.own_folders.extend([opened]))?;
            self.note_files_seen()?;
        }
        Ok(())
    }

    /// Files may be another client's, so they say nothing about one whose API Hearth knows.
    fn note_files_seen(&mut self) -> Result<(), RemovalError> {
        if self.record.client.is_none() { self.note_keys_seen() } else { Ok(()) }
    }

    /// Writes at most once a minute, because the app checks every second.
    fn note_keys_seen(&mut self) -> Result<(), RemovalError> {
        let now = clock::now();
        let is_noted = now.get().abs_diff(self.record.seen_at.get()) < MINUTE_MS;
        if is_noted && self.record.gone_at.is_none() {
            return Ok(());
        }
        self.update(|record| {
            record.seen_at = now;
            record.gone_at = None;
        })
    }

    fn note_keys_gone(&mut self) -> Result<(), RemovalError> {
        self.update(|record| record.gone_at = record.gone_at.or_else(|| Some(clock::now())))
    }

    /// Gathers the evidence, and returns why the keys don't count as removed.
    fn look(&mut self) -> Result<Option<RemovalError>, RemovalError> {
        let sighting = self.record.client.is_some().then(|| self.sight_client());
        let folders = self.client_folders().search(&self.validators);
        if !folders.files.is_empty() {
            self.note_files_seen()?;
        } else if self.record.client.is_none() && !self.record.own_folders.is_empty() {
            self.note_keys_gone()?;
        }

        let age_ms = self.record.gone_at.map(|gone_at| clock::now().millis_since(gone_at));
        let obstacle = Evidence {
            client: self.stage().zip(sighting),
            folders,
            is_stated_gone: self.is_stated_gone,
            is_expired: age_ms > Some(PROOF_LIFETIME_MS),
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
        if listed.is_empty() {
            self.note_keys_gone()?;
        } else {
            self.update_client(|client| client.stage = client.stage.min(Stage::Unsettled))?;
            self.note_keys_seen()?;
        }

        // Some clients forget the settings along with the keys.
        if listed == self.validators && !self.has_current_settings {
            let settings = self.ask(async |client| read_settings(client, &listed).await)?;
            self.update_client(|client| client.settings = settings)?;
            self.has_current_settings = true;
        }
        Ok(listed)
    }

    /// Fails unless full keys may be sent to this address. Sends nothing.
    fn check_import(&self, address: &str) -> Result<(), RemovalError> {
        self.request(address, None, async |client| client.check_import())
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

    /// The validators of which no key share has left this computer.
    fn returnable(&self) -> Result<Vec<ValidatorPubkey>, RemovalError> {
        self.store.unreleased(&self.validators)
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

/// Returns the first validator whose outcome is missing or not accepted, with the reason.
fn first_refusal(
    validators: &[ValidatorPubkey],
    outcomes: &[KeyOutcome],
    accepts: impl Fn(&ValidatorPubkey, KeyStatus) -> bool,
) -> Option<(ValidatorPubkey, String)> {
    validators.iter().enumerate().find_map(|(position, validator)| {
        let outcome = outcomes.get(position);
        if outcome.is_some_and(|outcome| accepts(validator, outcome.status)) {
            return None;
        }
        let message = outcome.and_then(|it| it.message.clone()).filter(|it| !it.is_empty());
        Some((*validator, message.unwrap_or_else(|| "it gave no reason".to_owned())))
    })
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
