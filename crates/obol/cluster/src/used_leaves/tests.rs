//! Follows a split and its used leaves through backups, changes, deletion and exports.

use std::fs;

use hearth_files::state::{StateFile, USED_LEAVES, VALIDATOR_INDICES};
use hearth_home::folder::{LEAF_RECORD, LOCK, SIGNING_HISTORY};
use hearth_home::{Installation, clock};
use hearth_model::keys::DestroyOldSharesReply;
use hearth_model::slashing::{RecordKeys, SlashingExportRequest};
use hearth_obol::change::Change;
use hearth_signer::splits::{PortableSplit, SPLITS_FOLDER, Seat, SplitSeal};
use hearth_slashing::{Form, ImportOptions, Interchange, SlashingDb};
use hearth_slashing_data::{SlashingDataError, read_file, read_sources};
use hearth_types::{
    Epoch, HOUR_MS, LockHash, Networks, OperatorIndex, Root, UnixMillis, ValidatorPubkey,
};
use hearth_xmss::split::{Lifetime, Reservation, SplitContext};
use hearth_xmss::testing::{TestKey, TestSplit, context};
use hearth_xmss::{LeafRange, UsedLeaves};
use rand::SeedableRng;
use rand::rngs::StdRng;
use serde_json::{Value, json};

use super::*;
use crate::{
    BackupError, BackupFacts, Combination, Creation, Keys, KnownValidators, NotOwnBackup,
    OperatorBackup, PreviousCluster, Replacement, SplitProgress, SplitsProgress, VerifyOptions,
    back_up, backup_lacks_split, backups_of_retired_splits, combine, create_cluster,
    destroy_key_shares, export_charon, import_charon, plan_change, read_lock, restore,
    start_changed_clusters, stated_lock_hash, stopped_cluster, test_backup,
};

const PASSPHRASE: &str = "amber bridge candle meadow";

/// The first operator's node, whose cluster is in `home/clusters/old`.
struct Node {
    place: tempfile::TempDir,
    folder: PathBuf,
    installation: Installation,
    options: VerifyOptions,
    chain: Root,
    seat: Seat,
    validator: ValidatorPubkey,
}

fn key() -> TestKey {
    TestKey::with_size([1; 32], 12345, 6, 0)
}

/// The ranges that a folder has stored for [`key`], apart from its splits.
fn stored(folder: &Path) -> Value {
    let list: Value = serde_json::from_slice(&fs::read(folder.join(USED_LEAVES)).unwrap()).unwrap();
    list[key().record().key.to_string()]["used_leaf_ranges"].clone()
}

fn up_to(last: u32) -> Value {
    json!([{"first": "0", "last": last.to_string()}])
}

impl Node {
    fn new() -> Self {
        let place = tempfile::tempdir().unwrap();
        let network = Networks::known().by_name("hoodi").unwrap().clone();
        let creation = Creation::for_tests(&place.path().join("made"), 4, network.fork_version);
        let made = create_cluster(&creation, Keys::Fresh(1), &mut |_, _| true).unwrap().folders;
        let folder = place.path().join("home").join(CLUSTERS).join("old");
        fs::create_dir_all(folder.parent().unwrap()).unwrap();
        fs::rename(&made[0], &folder).unwrap();

        let validator = read_lock(&folder.join(LOCK)).unwrap().validators.remove(0).public_key;
        let cluster = stated_lock_hash(&folder).unwrap();
        Self {
            installation: Installation::at(place.path().join("state")),
            options: VerifyOptions::default(),
            chain: network.genesis_validators_root().unwrap(),
            seat: Seat { cluster, operator: OperatorIndex::new(0).unwrap() },
            validator: ValidatorPubkey::new(validator.try_into().unwrap()),
            folder,
            place,
        }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.place.path().join(name)
    }

    fn seal(&self, installation: &Installation) -> SplitSeal {
        installation.split_seal(&self.folder, self.seat).unwrap()
    }

    /// Stores a split of the six leaves up to `last`. The owner has used all earlier leaves.
    fn add_split(&self, last: u32) -> PortableSplit {
        let rng = &mut StdRng::seed_from_u64(last.into());
        let lifetime =
            Lifetime { first_epoch: Epoch::new(8), epochs: 1, period: 32, slots_per_epoch: 32 };
        let reservation = loop {
            let mut used = UsedLeaves::from(Vec::from_iter(LeafRange::new(0, last - 6)));
            let reservation = Reservation::choose(lifetime, 6, &mut used, rng).unwrap();
            if used.ranges().len() == 1 {
                break reservation;
            }
        };
        let context = SplitContext {
            genesis_validators_root: self.chain,
            validator: self.validator,
            ..context(4, 3)
        };
        let dealt = TestSplit::deal(key(), None, context, reservation, rng).unwrap();

        let share = hex::encode(dealt.shares[0].to_bytes());
        let split: PortableSplit =
            serde_json::from_value(json!({"description": dealt.description, "share": share}))
                .unwrap();
        let sealed = split.seal(&self.seal(&self.installation), rng).unwrap();
        SplitFolder(&self.folder).store(&sealed).unwrap();
        split
    }

    fn back_up(&self, name: &str) -> Result<BackupFacts, BackupError> {
        let Self { folder, options, installation, .. } = self;
        let file = self.path(name);
        back_up(folder, &file, &PASSPHRASE.into(), options, installation, 7, &mut |_, _| true)
    }

    fn export(&self, name: &str) -> Result<Option<String>, String> {
        let path = self.path(name).display().to_string();
        let request = SlashingExportRequest {
            cluster: None,
            path,
            keys: RecordKeys::Shares,
            complete: false,
        };
        let reply = stopped_cluster(&self.folder, &self.options).unwrap().slashing_export(&request);
        reply.map(|reply| reply.used_leaves).map_err(|error| error.to_string())
    }

    fn exported(&self, name: &str) -> Value {
        serde_json::from_slice(&fs::read(self.path(name)).unwrap()).unwrap()
    }

    /// Combines the folders in `made`, and `backup` if there is one. Returns the warnings, and the
    /// used leaves next to `history`.
    fn combine(&self, output: &str, history: &str) -> (Vec<String>, Option<Value>) {
        let combination = Combination {
            cluster: Some(self.path("made")),
            output: self.path(output),
            output_history: Some(self.path(history)),
            histories: Vec::new(),
            verify: self.options.clone(),
        };
        let file = Some(self.path("backup")).filter(|file| file.exists());
        let backup = file.map(|file| OperatorBackup { file, passphrase: PASSPHRASE.into() });
        let combined =
            combine(&combination, backup.as_slice(), &PASSPHRASE.into(), &mut |_, _| true).unwrap();
        assert!(self.path(output).join("keystore-0.json").exists());

        let json = fs::read(self.path(&format!("signing_protection-{history}"))).ok();
        let parse = |json: Vec<u8>| UsedLeaves::parse(&json, self.chain, key().record().key);
        (combined.warnings, json.map(|json| json!(parse(json).unwrap())))
    }

    /// Stores the result of a ceremony in `home/changes/new`, and stops the old key shares for it.
    fn change(&self) -> PathBuf {
        let Self { folder, installation, seat, .. } = self;
        let (plan, _) = plan_change(folder, &Change::RenewShares, &self.options).unwrap();
        let by = LockHash::new([9; 32]);
        let change = self.path("home/changes/new");
        fs::create_dir_all(&change).unwrap();
        fs::write(change.join(LOCK), "{}").unwrap();
        let me = plan.lock().operators()[0].key;
        PreviousCluster::from_plan(&plan, by, &me, 5).write(&change).unwrap();

        let share = seat.operator.share();
        let from = Epoch::new(20);
        let replacement = Replacement { cluster: seat.cluster, share, by, from, destroyed: false };
        replacement.store(folder, installation).unwrap();
        change
    }

    /// Starts the changed cluster, and returns its folder.
    fn switch(&self) -> PathBuf {
        let started = start_changed_clusters(&self.path("home"), &self.installation);
        assert!(matches!(started[..], [(_, Ok(_))]), "{started:?}");
        self.path("home/clusters/new")
    }
}

#[test]
fn restored_split_is_sealed_again_and_keeps_the_newer_leaves_of_the_node() {
    let node = Node::new();
    let split = node.add_split(40);
    fs::write(node.folder.join(LEAF_RECORD), "never in a backup").unwrap();
    let facts = node.back_up("backup").unwrap();
    facts.record_test(&node.folder).unwrap();
    node.add_split(50);
    assert_eq!(facts.record_test(&node.folder), Err(NotOwnBackup::LacksSplit));

    let elsewhere = Installation::at(node.path("another computer"));
    let restore = |name: &str| {
        let to = node.path(name);
        let file = node.path("backup");
        let restored =
            restore(&file, &to, &PASSPHRASE.into(), &node.options, &elsewhere, &mut |_, _| true);
        (to, restored.unwrap().warnings.len())
    };
    let (new, warnings) = restore("new");
    assert_eq!((stored(&new), warnings), (up_to(40), 0));
    assert!(!new.join(LEAF_RECORD).exists());
    let [Ok(share)] = &SplitFolder(&new).splits().unwrap()[..] else { panic!("one split") };
    assert_eq!(json!(share.unseal(&node.seal(&elsewhere)).unwrap()), json!(split));
    assert!(share.unseal(&node.seal(&node.installation)).is_err());

    // A damaged key for the seat only costs the split.
    let seat_key = elsewhere.leaf_counter(node.seat).unwrap().with_extension("key");
    fs::create_dir(&seat_key).unwrap();
    let (unsealed, warnings) = restore("unsealed");
    assert_eq!((stored(&unsealed), has_splits(&unsealed), warnings), (up_to(40), false, 1));
    fs::remove_dir(seat_key).unwrap();

    fs::write(node.folder.join(USED_LEAVES), "{").unwrap();
    let (next_to_damaged, warnings) = restore("home/clusters/restored");
    assert_eq!((stored(&next_to_damaged), warnings), (up_to(50), 1));
}

#[test]
fn damage_prevents_a_backup_and_fails_its_test_but_never_a_restore() {
    let node = Node::new();
    node.add_split(40);
    let split = sorted_entries(&node.folder.join(SPLITS_FOLDER)).remove(0);
    let damaged_share = fs::read_to_string(&split).unwrap().replace(&hex::encode("hearth"), "00");
    for (file, content) in
        [(&split, "{"), (&split, &damaged_share), (&node.folder.join(USED_LEAVES), "")]
    {
        let whole = fs::read(file).unwrap();
        fs::write(file, content).unwrap();
        let refusal = node.back_up("backup").unwrap_err().to_string();
        assert!(refusal.contains(file.file_stem().unwrap().to_str().unwrap()), "{refusal}");
        fs::write(file, whole).unwrap();
    }

    node.back_up("backup").unwrap();
    let file = node.path("backup");
    let identity = age::scrypt::Identity::new(PASSPHRASE.into());
    let document = age::decrypt(&identity, &fs::read(&file).unwrap()).unwrap();
    let document: Value = serde_json::from_slice(&document).unwrap();
    type Edit = fn(&mut Value);
    let edits: [(&str, Edit, usize, Option<bool>); 3] = [
        ("older", |it| drop(it.as_object_mut().unwrap().remove("splits")), 0, Some(false)),
        ("share", |it| it["splits"]["shares"][0]["share"] = json!("00"), 0, Some(true)),
        ("list", |it| it["splits"]["used_leaves"] = json!("{"), 1, None),
    ];
    for (name, edit, splits, has_leaves) in edits {
        let mut document = document.clone();
        edit(&mut document);
        let mut recipient = age::scrypt::Recipient::new(PASSPHRASE.into());
        recipient.set_work_factor(4);
        fs::write(&file, age::encrypt(&recipient, document.to_string().as_bytes()).unwrap())
            .unwrap();

        let Node { options, installation, .. } = &node;
        let tested = test_backup(&file, &PASSPHRASE.into(), options, &mut |_, _| true);
        let to = node.path(name);
        let restored =
            restore(&file, &to, &PASSPHRASE.into(), options, installation, &mut |_, _| true);
        let is_whole = name == "older";
        assert_eq!((tested.is_ok(), restored.unwrap().warnings.is_empty()), (is_whole, is_whole));
        assert_eq!(SplitFolder(&to).splits().unwrap().len(), splits, "{name}");
        let used = SplitFolder(&to).used().ok();
        assert_eq!(used.map(|used| !used.keys().is_empty()), has_leaves, "{name}");
    }

    // The backup now has the damaged list.
    let (warnings, leaves) = node.combine("keys", "all.json");
    assert!(warnings.contains(&text!("usedLeaves.notExported", path = file.display())));
    assert_eq!(leaves, None);
}

#[test]
fn import_that_replaces_a_lost_sealing_key_says_that_the_splits_are_locked() {
    let node = Node::new();
    let to = node.path("imported");
    let import = |computer: &str| {
        let installation = Installation::at(node.path(computer));
        import_charon(&node.folder, &to, None, &node.options, &installation, &mut |_, _| true)
            .unwrap()
    };
    let warning = text!("usedLeaves.splitsLocked", folder = to.display());
    assert!(!import("first").warnings.contains(&warning));

    node.add_split(40);
    let split = SplitFolder(&node.folder).splits().unwrap().remove(0).unwrap();
    SplitFolder(&to).store(&split).unwrap();
    assert!(!import("state").warnings.contains(&warning), "the seat's own key opens the split");
    assert!(import("second").warnings.contains(&warning));

    // The warning's remedy lets backups work again, and loses no leaves.
    let installation = Installation::at(node.path("second"));
    let node = Node { folder: to, installation, ..node };
    assert!(matches!(node.back_up("backup"), Err(BackupError::UnusableSplit { .. })));
    fs::remove_dir_all(node.folder.join(SPLITS_FOLDER)).unwrap();
    node.back_up("backup").unwrap();
    assert_eq!(stored(&node.folder), up_to(40));
}

#[test]
fn damaged_list_never_replaces_that_of_the_changed_cluster() {
    let node = Node::new();
    node.add_split(40);
    inherit_and_log(std::slice::from_ref(&node.folder), &node.change()).unwrap();
    node.add_split(50);
    fs::write(node.folder.join(USED_LEAVES), "{").unwrap();
    assert_eq!(stored(&node.switch()), up_to(50));
}

#[test]
fn changed_cluster_gets_the_used_leaves_and_the_old_splits_are_destroyed() {
    let node = Node::new();
    let Node { folder, installation, .. } = &node;
    node.change();

    // The node accepts a split after the ceremony, and crashes before it has stored the list.
    node.add_split(40);
    fs::remove_file(folder.join(USED_LEAVES)).unwrap();
    let new = node.switch();
    assert_eq!((stored(&new), has_splits(&new)), (up_to(40), false));

    destroy_key_shares(folder, installation, &mut DestroyOldSharesReply::default()).unwrap();
    assert_eq!((stored(folder), folder.join(SPLITS_FOLDER).exists()), (up_to(40), false));
}

#[test]
fn change_announces_the_end_of_the_splits_and_is_refused_from_a_day_before_izar() {
    let node = Node::new();
    let plan = |izar: UnixMillis| {
        let known = KnownValidators { izar: Some(izar), ..KnownValidators::default() };
        StateFile::new(&node.path("home"), VALIDATOR_INDICES).write(&known).unwrap();
        let planned = plan_change(&node.folder, &Change::RenewShares, &node.options);
        planned.ok().map(|(_, warnings)| warnings.contains(&text!("changeEffect.endsSplits")))
    };
    let in_hours = |hours: u64| clock::now().saturating_add(hours * HOUR_MS);
    let dates = [in_hours(25), in_hours(23), UnixMillis::new(1)];

    assert_eq!(dates.map(plan), [Some(false); 3]);
    node.add_split(40);
    assert_eq!(dates.map(plan), [Some(true), None, None]);
}

#[test]
fn backup_is_due_once_a_split_is_ready_or_retired_and_old_ones_are_listed() {
    let node = Node::new();
    let mut progress = SplitsProgress::default();
    let mut set = |split: &PortableSplit, is_retired: bool| {
        let name = split.check(node.seat.operator).unwrap().sha256();
        let state = SplitProgress { is_ready: !is_retired, is_retired, ..SplitProgress::default() };
        progress.0.insert(name, state);
        progress.store(&node.folder).unwrap();
        if is_retired {
            SplitFolder(&node.folder).destroy(name).unwrap();
        }
    };
    let state = |folder: &Path| (backup_lacks_split(folder), backups_of_retired_splits(folder));

    let old = node.add_split(40);
    node.back_up("first").unwrap();
    set(&old, false);
    let new = node.add_split(50);
    assert_eq!(state(&node.folder), (false, Vec::new()));
    set(&new, false);
    assert_eq!(state(&node.folder), (true, Vec::new()));

    set(&old, true);
    assert_eq!(state(&node.folder), (true, vec![node.path("first")]));
    node.back_up("second").unwrap();
    assert_eq!(state(&node.folder), (false, vec![node.path("first")]));

    let (file, to) = (node.path("second"), node.path("restored"));
    let elsewhere = Installation::at(node.path("another computer"));
    restore(&file, &to, &PASSPHRASE.into(), &node.options, &elsewhere, &mut |_, _| true).unwrap();
    progress.store(&to).unwrap();
    assert_eq!(state(&to), (false, Vec::new()));
}

#[test]
fn every_export_of_the_history_has_the_used_leaves_next_to_it() {
    let node = Node::new();
    let Node { folder, options, installation, chain, .. } = &node;
    let blocks = json!([{"slot": "7"}]);
    let attestations = json!([{"source_epoch": "3", "target_epoch": "4"}]);
    let file = |blocks: &Value, attestations: &Value| {
        json!({
            "metadata": {"interchange_format_version": "6", "genesis_validators_root": chain},
            "data": [{
                "pubkey": key().record().key,
                "used_leaf_ranges": up_to(40),
                "signed_blocks": blocks,
                "signed_attestations": attestations,
            }],
        })
    };
    node.add_split(40);
    assert!(node.export("none.json").unwrap_err().contains("signing_protection-none.json"));
    assert_eq!(node.exported("signing_protection-none.json"), file(&json!([]), &json!([])));

    let signed = json!([{
        "pubkey": node.validator, "signed_blocks": blocks, "signed_attestations": attestations,
    }]);
    let signed = Interchange::new(*chain, serde_json::from_value(signed).unwrap());
    let mut history = SlashingDb::open(&folder.join(SIGNING_HISTORY), *chain).unwrap();
    history
        .import(&signed, ImportOptions { form: Form::Complete, implausible_from: None })
        .unwrap();
    drop(history);

    let path = PathBuf::from(node.export("a.json").unwrap().unwrap());
    assert_eq!(node.exported("signing_protection-a.json"), file(&blocks, &attestations));
    let share = read_file(&node.path("a.json")).unwrap().data[0].pubkey;
    let read = |path: &Path| read_sources(&[path.to_owned()], &[share], None);
    assert!(matches!(read(&path), Err(SlashingDataError::UsedLeaves(_))));
    assert!(read(node.place.path()).is_ok(), "a folder with both files can be imported");

    let charon = node.path("made/node0");
    let exported = export_charon(folder, &charon, options, installation, &mut |_, _| true).unwrap();
    assert!(exported.warnings.contains(&text!("usedLeaves.splitsStay")) && !has_splits(&charon));
    let in_charon = node.exported("made/node0/signing_protection-slashing-protection.json");
    assert_eq!(in_charon, file(&blocks, &attestations));
    let back = node.path("back");
    import_charon(&charon, &back, None, options, installation, &mut |_, _| true).unwrap();
    assert_eq!(stored(&back), up_to(40));

    // A backup knows a later split than the folders. A second run adds to the first one's file.
    assert_eq!(node.combine("1", "all.json").1, Some(up_to(40)));
    node.add_split(50);
    node.back_up("backup").unwrap();
    assert_eq!(node.combine("2", "all.json").1, Some(up_to(50)));
    fs::remove_file(node.path("backup")).unwrap();
    assert_eq!(node.combine("3", "all.json").1, Some(up_to(50)));

    // One operator's damage keeps the others' leaves from passing for the whole list.
    let damaged = node.path("made/node2");
    fs::write(damaged.join(USED_LEAVES), "{").unwrap();
    let (warnings, leaves) = node.combine("4", "partial.json");
    assert!(warnings.contains(&text!("usedLeaves.notExported", path = damaged.display())));
    assert_eq!(leaves, None);

    fs::write(folder.join(USED_LEAVES), "").unwrap();
    assert!(node.export("b.json").unwrap_err().contains(USED_LEAVES.name()));
    assert!(!node.path("b.json").exists());
}
