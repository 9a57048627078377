//! A shared stake whose members have paid. Its first deposit is executed, and all four have signed the second.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use hearth_api::shared_stake::SharedStakeRequest;
use hearth_beacon::Timeouts;
use hearth_cluster::{GeneratedKeys, SharedCluster, VerifyOptions, check_key_files, restore};
use hearth_home::Installation;
use hearth_obol::cluster::Lock;
use hearth_obol::wire::notes::Notes;
use hearth_obol::wire::shared_note::{PLAN_NOTE, SHARED_NOTE};
use hearth_settings::Settings;
use hearth_shared_stake::{Note, Plan};
use hearth_sim::http::{Server, SharedChain, now};
use hearth_stake::{StakeFolder, StakeService};
use hearth_testkit::chain_spec;
use hearth_types::{Epoch, ForkName, ForkSchedule, Network, ScheduledFork, UnixMillis};
use serde_json::{Value, json};

use super::stake::Alone;
use super::{copy, last_reply, lost, recorded, text_of};
use crate::sealed::seal_for_this_computer;

const STATE: &str = "shared-stake-state.json";

#[test]
fn recorded_stake_is_shown_and_written_with_its_payments_and_signatures() {
    let work = tempfile::tempdir().unwrap();
    copy(&cluster_folder(), work.path());
    let cluster = SharedCluster::open(work.path(), &options()).unwrap().unwrap();
    assert_eq!(cluster.wallet, Some(cluster.plan.members()[0].wallet));

    let shown = tokio::runtime::Runtime::new().unwrap().block_on(async {
        // The beacon node only names the deposit contract. Without an execution client, the Safe isn't read again.
        let mut spec = chain_spec(ForkName::Phase0, 32);
        let genesis = ScheduledFork {
            name: ForkName::Phase0,
            epoch: Epoch::new(0),
            version: Network::practice().fork_version,
        };
        spec.forks = ForkSchedule::new(vec![genesis], Epoch::FAR_FUTURE).unwrap();
        spec.genesis_time = now();
        let beacon = Server::start(SharedChain::practice(spec)).await.unwrap();
        let urls = [beacon.url().parse().unwrap()];
        let (nodes, _) = hearth_beacon::connect(&urls, Timeouts::default(), |_| {}).await.unwrap();

        let service = StakeService::new(work.path(), Alone { beacons: Some(Arc::new(nodes)) });
        service.add_folder(cluster.id, StakeFolder { path: work.path().to_owned(), options: options() });
        json!(Box::pin(service.show_shared(SharedStakeRequest { cluster: Some(cluster.id) })).await.unwrap())
    });

    let old = last_reply(|call| call["command"] == "shared_stake");
    for field in ["plan", "safe", "validator", "threshold", "step"] {
        assert_eq!(shown[field], old[field], "{shown}");
    }
    for member in 0..4 {
        assert_eq!(shown["members"][member]["reserve"], old["members"][member]["reserve"].as_str().unwrap());
    }
    assert_eq!(lost(&read_json(&cluster_folder(), STATE), &read_json(work.path(), STATE), "state"), None);
}

#[test]
fn recorded_notes_of_the_members_and_the_origin_of_the_key_are_read() {
    let folder = cluster_folder();
    let paid = UnixMillis::new(read_json(&folder, STATE)["payment"]["at_ms"].as_u64().unwrap());
    let stopped = paid.saturating_add(600_000);
    assert_eq!(GeneratedKeys::recent(&folder, stopped).unwrap().validators.len(), 1);

    let lock = Lock::from_json(&fs::read(folder.join("cluster-lock.json")).unwrap()).unwrap();
    let lock = lock.accept_unverified(&options().networks()).unwrap().into_usable();
    let mut notes = Notes::new(lock.lock_hash(), lock.operators().iter().map(|it| it.key).collect());
    notes.restore(&fs::read(folder.join("notes.signed")).unwrap(), stopped).unwrap();

    let (_, note) = notes.of_kind(PLAN_NOTE).next().unwrap();
    assert_eq!(json!(Plan::from_bytes(&note.body).unwrap()), read_json(&folder, "shared-stake.json")["plan"]);
    assert_eq!(notes.of_kind(SHARED_NOTE).count(), 4);
    for (_, note) in notes.of_kind(SHARED_NOTE) {
        assert_eq!(Note::from_bytes(&note.body).unwrap().to_bytes(), note.body);
    }
}

#[test]
fn recorded_backup_restores_the_plan_and_the_payment() {
    let work = tempfile::tempdir().unwrap();
    let backup = recorded("shared/backup.hearthbackup");
    let passphrase = text_of("passphrase.txt").trim().into();
    let installation = Installation::at(work.path().join("state"));
    restore(&backup, &work.path().join("restored"), &passphrase, &options(), &installation, &mut |_, _| true)
        .unwrap();

    for (name, field) in [("shared-stake.json", "plan"), ("shared-stake.json", "wallet"), (STATE, "payment")] {
        let restored = read_json(&work.path().join("restored"), name);
        assert_eq!(lost(&read_json(&cluster_folder(), name)[field], &restored[field], field), None);
    }
}

#[test]
fn recorded_key_share_of_the_member_opens() {
    let work = tempfile::tempdir().unwrap();
    let [folder, state] = ["cluster", "state"].map(|name| work.path().join(name));
    copy(&cluster_folder(), &folder);
    copy(&recorded("shared/state"), &state);
    seal_for_this_computer(work.path(), &text_of("machine-id.txt"));
    check_key_files(&folder, &options(), &Installation::at(state)).unwrap();
}

fn cluster_folder() -> PathBuf {
    fs::read_dir(recorded("shared/folder/clusters")).unwrap().next().unwrap().unwrap().path()
}

fn options() -> VerifyOptions {
    VerifyOptions {
        testnet: Settings::load(&recorded("shared/folder")).unwrap().testnet,
        ..VerifyOptions::default()
    }
}

fn read_json(folder: &Path, name: &str) -> Value {
    serde_json::from_slice(&fs::read(folder.join(name)).unwrap()).unwrap()
}
