use std::fs;

use hearth_crypto::SecretKey;
use hearth_signer::keystore::{Cost, Password, encrypt};
use hearth_sim::validator_client::{Behavior, MockValidatorClient};
use hearth_slashing_data::read_sources;
use hearth_types::{Epoch, HOUR_MS, ProposerDuty, Root, Slot, ValidatorIndex};

use super::RemovalStep::{InClient, Removed, StartClient, StopClient};
use super::*;
use crate::keys::{read_chosen_keys, validator_of};

const PASSWORD: &str = "seven kettles near the harbor";
const LOCK: &str = include_str!("../../../obol/tests/vectors/cluster-lock-v1.10.0.json");
const POOL: ExecutionAddress = ExecutionAddress::new([0xd4; 20]);

#[test]
fn keys_only_count_as_removed_once_the_client_has_started_without_them() {
    for behavior in [Behavior::Prysm, Behavior::Lodestar] {
        let owner = Owner::new(behavior);
        let mut removal = owner.ready();
        assert_eq!(step(&mut removal), InClient);

        removal.delete(moment()).unwrap();
        assert_eq!(owner.client.keys(), [validator(3)], "the other validator stays");
        assert_eq!(step(&mut removal), StopClient);
        assert!(matches!(removal.confirm_stopped(), Err(RemovalError::StillRunning)));
        owner.client.stop();
        assert_eq!(step(&mut removal), StopClient, "the connection may just have dropped");
        removal.confirm_stopped().unwrap();
        assert_eq!(step(&mut removal), StartClient);
        owner.client.start_again();

        // Hearth has restarted too. Lodestar has forgotten the settings by now.
        let mut removal = owner.open("deposit");
        assert_eq!(step(&mut removal), Removed);
        assert_eq!((removal.fee_recipient(), removal.graffiti()), (Some(POOL), Some("Sam")));
        let proof = removal.release(&[]).unwrap();
        assert!(proof.covers(&moved()) && !proof.covers(&[validator(3)]));
        assert_eq!(targets(proof.history().unwrap()), [8, 8]);
    }
}

#[test]
fn key_that_returns_at_startup_or_through_a_remote_signer_is_still_there() {
    for behavior in [Behavior::LodestarImportingKeystores, Behavior::Lodestar] {
        let owner = Owner::new(behavior);
        let mut removal = owner.ready();
        removal.delete(moment()).unwrap();
        if behavior == Behavior::Lodestar {
            owner.client.add_remote_key(validator(2));
        }
        owner.restart(&mut removal);

        assert!(matches!(removal.release(&[]), Err(RemovalError::Returned(_))), "{behavior:?}");
        assert_eq!(removal.history(), None, "the client may have signed since");
        // Merely stopping the client doesn't bring the earlier progress back.
        owner.client.stop();
        assert_eq!(step(&mut removal), InClient);
    }
}

#[test]
fn lost_response_is_made_up_for_after_a_crash() {
    for behavior in [Behavior::Prysm, Behavior::Lodestar] {
        let owner = Owner::new(behavior);
        owner.client.lose_next_answer();
        assert!(matches!(owner.ready().delete(moment()), Err(RemovalError::Api { .. })));

        let mut removal = owner.ready();
        owner.restart(&mut removal);
        assert_eq!(step(&mut removal), InClient, "the history hasn't been saved");
        assert!(removal.view().can_put_back);

        removal.delete(moment()).unwrap();
        assert_eq!(targets(&removal.history().unwrap()), [8, 8]);
        assert_eq!(removal.fee_recipient(), Some(POOL));
    }
}

#[test]
fn one_refused_key_fails_the_deletion_but_the_history_is_saved() {
    let owner = Owner::new(Behavior::Prysm);
    owner.client.set_read_only(validator(2));
    let mut removal = owner.ready();

    let error = removal.delete(moment()).unwrap_err().to_string();
    assert!(error.contains(&format!("delete validator {}: the key is read-only", validator(2))));
    assert_eq!(targets(&removal.store.history_folder().unwrap()), [8, 8]);
    owner.restart(&mut removal);
    assert_eq!(step(&mut removal), InClient);
}

#[test]
fn client_that_never_had_the_keys_or_rejects_the_token_is_not_the_old_client() {
    let owner = Owner::new(Behavior::Lodestar);
    let other = MockValidatorClient::start(Behavior::Lodestar, &[validator(1)], Root::new([7; 32]));
    let mut removal = owner.open("deposit");

    let error = removal.connect(&OldClientAccess { address: other.address(), ..owner.access() });
    assert!(matches!(error, Err(RemovalError::NotListed(it)) if it == validator(2)));
    let error = removal.connect(&OldClientAccess { token: Some("wrong".into()), ..owner.access() });
    assert!(error.unwrap_err().to_string().contains("the token was rejected"));
    owner.client.stop();
    assert!(removal.connect(&owner.access()).unwrap_err().to_string().contains("Prysm with --rpc"));
    assert_eq!(removal.view().address, None);
}

#[test]
fn fee_recipient_that_is_zero_or_differs_is_left_to_the_owner() {
    let other = Some(ExecutionAddress::new([5; 20]));
    for (addresses, expected) in
        [([other, other], other), ([None, None], None), ([Some(POOL), other], None)]
    {
        let owner = Owner::new(Behavior::Prysm);
        owner.client.set_fee_recipient(validator(1), addresses[0]);
        owner.client.set_fee_recipient(validator(2), addresses[1]);
        let mut removal = owner.open("deposit");
        removal.connect(&owner.access()).unwrap();
        assert_eq!(removal.fee_recipient(), expected, "{addresses:?}");
    }
}

// Shows: copy-before-deletion
#[test]
fn nothing_is_deleted_without_a_copy_that_opens_and_that_no_client_owns() {
    let owner = Owner::new(Behavior::Lodestar);
    let mut removal = owner.open("lodestar");
    removal.connect(&owner.access()).unwrap();
    let write = |password: &str, folder: &str| {
        KeyCopy::write(&[key(1), key(2)], &password.into(), &owner.path(folder))
    };
    let reopen = |password: &str, folder: &str| {
        KeyCopy::reopen(&owner.path(folder), &password.into(), &moved())
    };

    assert!(matches!(write("aaaaaaaaaaaaaaaa", "copy"), Err(RemovalError::Password(_))));
    assert!(matches!(write(PASSWORD, "deposit"), Err(RemovalError::CopyFolderInUse(_))));
    assert!(reopen(PASSWORD, "deposit").is_err(), "the originals aren't a copy");

    write(PASSWORD, "lodestar/copy").unwrap();
    assert!(reopen("wrong", "lodestar/copy").is_err());
    let kept = removal.keep_copy(reopen(PASSWORD, "lodestar/copy").unwrap());
    assert!(matches!(kept, Err(RemovalError::CopyInClient(_))));

    assert!(matches!(removal.delete(moment()), Err(RemovalError::NoCopy)));
    assert_eq!(owner.client.keys().len(), 3);

    // After a restart, the copy stands in for the keystores that the client has deleted.
    let password = PASSWORD.into();
    let copy = owner.path("lodestar/copy");
    let opened = read_chosen_keys(Some(&password), &copy, &moved(), &mut |_, _| true).unwrap();
    assert_eq!(opened.validators(), moved());
}

#[test]
fn only_a_block_that_is_still_ahead_delays_the_removal() {
    let duty = |number, slot| ProposerDuty {
        pubkey: validator(number),
        validator_index: ValidatorIndex::new(number.into()),
        slot: Slot::new(slot),
    };
    for (duty, is_ahead) in [(duty(1, 99), false), (duty(1, 100), true), (duty(3, 126), false)] {
        let moment = NoBlockAhead::among(&[duty], &moved(), Slot::new(100));
        assert_eq!(moment.is_err_and(|error| error.is_block_ahead()), is_ahead);
    }

    let of_one = NoBlockAhead::among(&[], &[validator(1)], Slot::new(100)).unwrap();
    assert!(of_one.check(&moved()).is_err());
}

#[test]
fn keys_go_back_with_their_history_and_fee_recipient_until_a_share_may_have_left() {
    let owner = Owner::new(Behavior::Lodestar);
    let mut removal = owner.ready();
    removal.delete(moment()).unwrap();
    owner.restart(&mut removal);
    let history = removal.store.latest_history().unwrap();

    removal.put_back(&owner.path("copy"), &PASSWORD.into(), &[]).unwrap();
    assert_eq!(owner.client.keys().len(), 3);
    assert_eq!(owner.client.imported_history(), history);
    assert_eq!(owner.client.fee_recipient(validator(1)), Some(POOL));
    assert!(matches!(removal.release(&[]), Err(RemovalError::NotRemoved)));

    // An offline command splits the keys.
    removal.delete(moment()).unwrap();
    release_offline(&owner.path("data"), &moved(), &owner.path("copy"), None).unwrap();

    assert!(!removal.check().unwrap().can_put_back);
    let refused = removal.put_back(&owner.path("copy"), &PASSWORD.into(), &[]);
    assert!(matches!(refused, Err(RemovalError::SharesLeft)));
    assert_eq!(owner.client.keys(), [validator(3)]);
}

#[test]
fn smaller_set_continues_the_removal_and_the_other_key_can_go_back() {
    let owner = Owner::new(Behavior::Lodestar);
    let mut both = owner.ready();
    both.delete(moment()).unwrap();

    let mut one = Removal::open(&owner.path("data"), &[validator(2)], Path::new(""), None).unwrap();
    one.connect(&owner.access()).unwrap();
    owner.restart(&mut one);
    assert_eq!(one.fee_recipient(), Some(POOL));
    assert_eq!(targets(one.release(&[]).unwrap().history().unwrap()), [8, 8]);

    assert!(both.check().unwrap().can_put_back);
    both.put_back(&owner.path("copy"), &PASSWORD.into(), &[]).unwrap();
    let keys = owner.client.keys();
    assert!(keys.contains(&validator(1)) && !keys.contains(&validator(2)));
}

#[test]
fn key_of_a_cluster_in_the_data_directory_does_not_go_back() {
    let owner = Owner::new(Behavior::Lodestar);
    let mut removal = owner.ready();
    removal.delete(moment()).unwrap();
    let put_back =
        |removal: &mut Removal| removal.put_back(&owner.path("copy"), &PASSWORD.into(), &[]);

    let path = owner.path("data/cluster-lock.json");
    fs::write(&path, "{").unwrap();
    assert!(matches!(put_back(&mut removal), Err(RemovalError::ClusterUnreadable(_))));

    let mut lock: serde_json::Value = serde_json::from_str(LOCK).unwrap();
    lock["distributed_validators"][0]["distributed_public_key"] = validator(1).to_string().into();
    // The vector also has validator 2.
    lock["distributed_validators"][1]["distributed_public_key"] = validator(3).to_string().into();
    fs::write(&path, lock.to_string()).unwrap();
    put_back(&mut removal).unwrap();
    let keys = owner.client.keys();
    assert!(!keys.contains(&validator(1)) && keys.contains(&validator(2)));
}

#[test]
fn earlier_removal_only_counts_while_the_chain_shows_no_other_signer() {
    let owner = Owner::new(Behavior::Lodestar);
    let mut removal = owner.ready();
    removal.delete(moment()).unwrap();
    owner.restart(&mut removal);
    let yesterday = clock::now().saturating_sub(24 * HOUR_MS);
    removal
        .update(|record| {
            record.seen_at = yesterday;
            record.gone_at = Some(yesterday);
        })
        .unwrap();

    let mut removal = owner.open("deposit");
    assert!(matches!(removal.release(&[]), Err(RemovalError::SignersUnknown(_))));
    removal.require_no_signer(|_| Ok(Attestations::None)).unwrap();
    assert_eq!(step(&mut removal), Removed);

    let refused = removal.require_no_signer(|since| {
        assert_eq!(since, yesterday);
        Ok(Attestations::By(validator(1)))
    });
    assert!(matches!(refused, Err(RemovalError::OtherSigner(_))));
    let mut removal = owner.open("deposit");
    assert_eq!((step(&mut removal), removal.history()), (InClient, None));
    assert!(!removal.view().can_put_back && removal.store.history_folder().is_some());
}

#[test]
fn late_put_back_needs_the_chain_to_show_that_the_missing_keys_are_unused() {
    let owner = Owner::new(Behavior::Prysm);
    owner.client.set_read_only(validator(2));
    let mut removal = owner.ready();
    removal.delete(moment()).unwrap_err();
    let yesterday = clock::now().saturating_sub(DAY_MS);
    removal.update(|record| record.deleted_at = yesterday).unwrap();

    let refused = removal.put_back(&owner.path("copy"), &PASSWORD.into(), &[]);
    assert!(matches!(refused, Err(RemovalError::SignersUnknown(_))));
    assert!(!owner.client.keys().contains(&validator(1)));

    let refused = removal.require_unused(&moved(), |missing, since| {
        assert_eq!((missing, since), ([validator(1)].as_slice(), yesterday));
        Ok(Attestations::By(validator(1)))
    });
    assert!(matches!(refused, Err(RemovalError::MaySignElsewhere(_))));
    let early = removal.require_unused(&moved(), |_, since| Ok(Attestations::NotKnownUntil(since)));
    assert!(matches!(early, Err(RemovalError::TooEarly { .. })));
    removal.require_unused(&moved(), |_, _| Ok(Attestations::None)).unwrap();
}

#[test]
fn keys_that_left_unseen_wait_for_an_epoch_after_the_first_look_without_them() {
    let owner = Owner::new(Behavior::Lodestar);
    let mut removal = owner.open("lodestar");
    let today = clock::now();
    removal.update(|record| record.seen_at = today.saturating_sub(DAY_MS)).unwrap();
    for number in [1, 2] {
        fs::remove_file(owner.keystore("lodestar/keystores", number)).unwrap();
    }
    assert_eq!(step(&mut removal), Removed);

    let early = |since: UnixMillis| Ok(Attestations::NotKnownUntil(since.saturating_add(HOUR_MS)));
    let refused = removal.require_no_signer(early);
    assert!(matches!(refused, Err(RemovalError::TooEarly { ready }) if ready > today));
    assert_eq!(step(&mut removal), Removed, "the proof stays");
    removal.require_no_signer(|_| Ok(Attestations::None)).unwrap();

    let watched = today.saturating_sub(CHAIN_DELAY_MS);
    removal
        .update(|record| {
            record.seen_at = watched;
            record.gone_at = Some(watched);
        })
        .unwrap();
    removal.require_no_signer(early).unwrap();
}

#[test]
fn removal_expires_but_keeps_its_history_and_the_way_back() {
    let owner = Owner::new(Behavior::Lodestar);
    let mut removal = owner.ready();
    removal.delete(moment()).unwrap();
    owner.restart(&mut removal);
    removal
        .update(|record| record.gone_at = Some(clock::now().saturating_sub(4 * DAY_MS)))
        .unwrap();

    assert!(matches!(removal.release(&[]), Err(RemovalError::Expired)));
    assert!(removal.view().can_put_back && removal.history().is_some());
    removal.state_client_is_gone();
    assert_eq!(step(&mut removal), Removed);

    removal.put_back(&owner.path("copy"), &PASSWORD.into(), &[]).unwrap();
    removal.delete(moment()).unwrap();
    owner.restart(&mut removal);
    assert_eq!(step(&mut removal), Removed);
}

#[test]
fn owner_is_told_which_address_has_to_come_back_after_the_deletion() {
    let owner = Owner::new(Behavior::Prysm);
    let mut removal = owner.ready();
    removal.delete(moment()).unwrap();

    let other = MockValidatorClient::start(Behavior::Prysm, &[], Root::new([7; 32]));
    let token = Some(other.token().into());
    let refused =
        removal.connect(&OldClientAccess { address: other.address(), token, token_file: None });
    let remedy = format!("with its API at {} again", owner.client.address());
    assert!(refused.unwrap_err().to_string().contains(&remedy));

    owner.client.stop();
    removal.confirm_stopped().unwrap();
    assert!(removal.check().unwrap().obstacle.unwrap().contains("Keymanager API still on"));
}

#[test]
fn offline_split_refuses_keys_in_a_clients_folder_and_needs_no_data_directory() {
    let owner = Owner::new(Behavior::Lodestar);
    let (data, home) = (owner.path("data"), Some(owner.home.path()));
    let split = |opened| release_offline(&data, &moved(), &owner.path(opened), home);

    assert!(matches!(split("lodestar"), Err(RemovalError::OfflineInClient(_))));
    split("deposit").unwrap();
    assert!(!data.exists());

    fs::create_dir_all(owner.path(".local/share/lodestar")).unwrap();
    fs::rename(owner.path("lodestar"), owner.path(".local/share/lodestar/hoodi")).unwrap();
    assert!(matches!(split("deposit"), Err(RemovalError::OfflineInClient(it)) if it.len() == 2));
}

#[test]
fn without_the_api_only_the_folder_of_the_client_that_had_the_keys_counts() {
    for (opened, expected) in [("lodestar", Removed), ("deposit", InClient), ("unused", InClient)] {
        let owner = Owner::new(Behavior::Lodestar);
        // This client loads its keys from somewhere else.
        fs::create_dir_all(owner.path("unused/validator-db")).unwrap();
        assert_eq!(step(&mut owner.open(opened)), InClient);

        for number in [1, 2] {
            fs::remove_file(owner.keystore("lodestar/keystores", number)).unwrap();
            fs::remove_file(owner.keystore("deposit", number)).unwrap();
        }
        assert_eq!(step(&mut owner.open(opened)), expected, "{opened}");
    }
}

#[test]
fn keystore_in_the_clients_folder_outweighs_the_api_and_the_statement() {
    let owner = Owner::new(Behavior::Lodestar);
    owner.open("lodestar");
    let mut removal = owner.ready();
    let left = owner.keystore("lodestar/keystores", 2);
    owner.client.owns_file(validator(1), &owner.keystore("lodestar/keystores", 1));
    removal.delete(moment()).unwrap();
    owner.restart(&mut removal);
    removal.state_client_is_gone();

    let refused = removal.release(&[]);
    assert!(
        matches!(refused, Err(RemovalError::InFiles(it)) if it == [left.display().to_string()])
    );
    fs::remove_file(left).unwrap();
    assert_eq!(step(&mut removal), Removed);
}

#[test]
fn statement_only_counts_while_no_client_responds_and_the_token_is_never_saved() {
    let owner = Owner::new(Behavior::Prysm);
    let mut removal = owner.open("deposit");
    let token = Some(owner.client.token().into());
    removal.connect(&OldClientAccess { token, ..owner.access() }).unwrap();
    removal.state_client_is_gone();
    assert_eq!(step(&mut removal), InClient);

    let mut removal = owner.open("deposit");
    removal.state_client_is_gone();
    assert_eq!(step(&mut removal), InClient);
    assert!(removal.view().needs_token);

    owner.client.stop();
    assert_eq!(step(&mut removal), Removed);
    assert_eq!(step(&mut owner.open("deposit")), InClient, "the statement isn't saved");
}

/// A computer whose client runs validators 1 to 3, of which 1 and 2 are moved. Their keystores are
/// in a deposit tool's folder, and in a Lodestar folder.
struct Owner {
    home: tempfile::TempDir,
    client: MockValidatorClient,
}

impl Owner {
    fn new(behavior: Behavior) -> Self {
        let all = [1, 2, 3].map(validator);
        let client = MockValidatorClient::start(behavior, &all, Root::new([7; 32]));
        for validator in all {
            client.set_fee_recipient(validator, Some(POOL));
            client.set_graffiti(validator, "Sam");
            client.set_signed(validator, Epoch::new(7), Epoch::new(8));
        }

        let owner = Self { home: tempfile::tempdir().unwrap(), client };
        fs::create_dir_all(owner.path("lodestar/validator-db")).unwrap();
        fs::write(owner.path("token"), format!("{}\n", owner.client.token())).unwrap();
        for folder in ["deposit", "lodestar/keystores"] {
            fs::create_dir(owner.path(folder)).unwrap();
            for number in [1, 2, 3] {
                let password = Password::new(PASSWORD);
                let json = encrypt(&key(number), &password, Cost::Insecure, &mut rand::rng());
                fs::write(owner.keystore(folder, number), json.unwrap()).unwrap();
            }
        }
        owner
    }

    fn path(&self, path: &str) -> PathBuf {
        self.home.path().join(PathBuf::from_iter(path.split('/')))
    }

    fn keystore(&self, folder: &str, number: u8) -> PathBuf {
        self.path(&format!("{folder}/keystore-{number}.json"))
    }

    fn access(&self) -> OldClientAccess {
        let token_file = Some(self.path("token").display().to_string());
        OldClientAccess { address: self.client.address(), token_file, token: None }
    }

    fn open(&self, folder: &str) -> Removal {
        Removal::open(&self.path("data"), &moved(), &self.path(folder), Some(self.home.path()))
            .unwrap()
    }

    /// Returns a removal that is connected, and has its copy.
    fn ready(&self) -> Removal {
        let mut removal = self.open("deposit");
        removal.connect(&self.access()).unwrap();
        let (copy, password) = (self.path("copy"), PASSWORD.into());
        if !copy.exists() {
            KeyCopy::write(&[key(1), key(2)], &password, &copy).unwrap();
        }
        removal.keep_copy(KeyCopy::reopen(&copy, &password, &moved()).unwrap()).unwrap();
        removal
    }

    fn restart(&self, removal: &mut Removal) {
        self.client.stop();
        removal.confirm_stopped().unwrap();
        self.client.start_again();
    }
}

fn key(number: u8) -> SecretKey {
    SecretKey::from_bytes(&[number; 32]).unwrap()
}

fn validator(number: u8) -> ValidatorPubkey {
    validator_of(&key(number))
}

fn moved() -> [ValidatorPubkey; 2] {
    [1, 2].map(validator)
}

fn moment() -> NoBlockAhead {
    NoBlockAhead::among(&[], &moved(), Slot::new(0)).unwrap()
}

/// Returns the current step, and checks that there's no proof before the last one.
fn step(removal: &mut Removal) -> RemovalStep {
    let step = removal.check().unwrap().step;
    assert!(step == Removed || removal.release(&[]).is_err());
    step
}

/// The highest target epoch of each validator in a saved history.
fn targets(folder: &Path) -> Vec<u64> {
    let history = read_sources(&[folder.to_owned()], &moved(), None).unwrap().to_minimal();
    history.data.iter().map(|it| it.signed_attestations[0].target_epoch.get()).collect()
}
