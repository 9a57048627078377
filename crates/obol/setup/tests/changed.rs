//! A change of a cluster over real sockets: a new operator replaces one that is gone, or joins.

#![allow(
    clippy::unwrap_used,
    clippy::indexing_slicing,
    reason = "helpers of a test fail as tests do"
)]

mod meeting;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use hearth_cluster::{
    Blueprint, Change, ClusterMember, Combination, Creation, Keys, OperatorBackup, VerifyOptions,
    back_up, combine, create_cluster, create_identity, import_charon, plan_change,
};
use hearth_home::folder::{DataFolder, LOCK};
use hearth_settings::Settings;
use hearth_setup::{CeremonyOptions, ChangeConfig, Planned, StopSignals, run_change};
use hearth_signer::folder::is_sealed;
use hearth_types::{Approvable, ForkVersion, Networks};
use meeting::{approved, free_ports, installation, options, replacement};
use tokio::sync::mpsc;

// Shows: sealed-passwords
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn new_operator_replaces_one_that_is_gone() {
    let home = tempfile::tempdir().unwrap();
    let mut configs = replacement(home.path(), 2, &free_ports());
    // An imported folder has its passwords encrypted for the computer. The others have text files.
    let last = configs.last_mut().unwrap();
    let imported = home.path().join("imported");
    let verify = &last.options.verify;
    let its = installation(home.path(), 3);
    import_charon(&last.folder, &imported, None, verify, &its, &mut |_, _| true).unwrap();
    last.folder = imported;

    let changes = (0..).zip(configs.clone()).map(|(me, config)| {
        let installation = installation(home.path(), me);
        async move {
            let (news, _unheard) = mpsc::unbounded_channel();
            run_change(config, &installation, news, StopSignals::default()).await.unwrap().unwrap()
        }
    });
    let results = futures::future::join_all(changes).await;
    let hashes: BTreeSet<_> = results.iter().map(|result| result.lock_hash).collect();
    assert_eq!(hashes.len(), 1, "all have the same cluster");
    for ((me, config), result) in (0..).zip(&configs).zip(results) {
        assert_eq!(result.number, me + 1);
        let settings = Settings::load(&config.output).unwrap();
        assert_eq!(settings.peers, config.options.peers);
        let folder = DataFolder::open(&config.output).unwrap();
        let verify = VerifyOptions::from_settings(&settings);
        let member =
            ClusterMember::open(&folder, &verify, &installation(home.path(), me), |_| {}).unwrap();
        assert_eq!(member.lock_hash, result.lock_hash);
        assert_eq!(member.cluster.validators.len(), 2);
        assert!(is_sealed(&folder.validator_keys()), "also if the old passwords were not");
    }
}

/// The organizer of three operators on Mainnet adds a fourth, and takes that seat too.
// Shows: no-whole-key
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn organizer_with_the_added_seat_cannot_combine_the_key() {
    let home = tempfile::tempdir().unwrap();
    let mut creation =
        Creation::for_tests(&home.path().join("cluster"), 3, ForkVersion::new([0; 4]));
    if let Blueprint::Options { options, .. } = &mut creation.blueprint {
        options.network = Networks::known().by_name("mainnet").unwrap().clone();
        options.withdrawal_addresses = vec!["0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed".into()];
        options.fee_recipients.clone_from(&options.withdrawal_addresses);
    }
    creation.insecure_keys = false;
    let mut folders = create_cluster(&creation, Keys::Fresh(1), &mut |_, _| true).unwrap().folders;
    let second = home.path().join("second");
    let change = Change::Grow(vec![create_identity(&second).unwrap().enr]);
    std::fs::copy(folders[0].join(LOCK), second.join(LOCK)).unwrap();
    folders.push(second);

    let ports = free_ports();
    let owners = ["organizer/first", "others/maya", "others/sam", "organizer/second"];
    ["organizer", "others"]
        .iter()
        .for_each(|owner| std::fs::create_dir(home.path().join(owner)).unwrap());
    let changes = (0..).zip(folders).zip(owners).map(|((me, folder), output)| {
        let plan = plan_change(&folder, &change, &VerifyOptions::default()).unwrap().0;
        let plan = approved(Planned::change(Arc::new(plan), None));
        assert_eq!(
            plan.view().effect[2],
            "Threshold: 2 of 3 operators before the change, 3 of 4 after."
        );
        let options = CeremonyOptions {
            insecure_keys: false,
            ..options((me, &ports), Duration::from_secs(600))
        };
        let config = ChangeConfig {
            folder,
            output: home.path().join(output),
            plan,
            connections: None,
            options,
        };
        let installation = installation(home.path(), me);
        async move {
            run_change(config, &installation, mpsc::unbounded_channel().0, StopSignals::default())
                .await
                .unwrap()
        }
    });
    futures::future::join_all(changes).await;

    let passphrase = "amber bridge candle meadow";
    let verify = VerifyOptions::default();
    let backups = [0, 3, 1].map(|me| {
        let folder = home.path().join(owners[usize::from(me)]);
        let file = folder.with_extension("hearthbackup");
        let its = installation(home.path(), me);
        back_up(&folder, &file, &passphrase.into(), &verify, &its, 0, &mut |_, _| true).unwrap();
        OperatorBackup { file, passphrase: passphrase.into() }
    });
    let combination = Combination {
        cluster: None,
        output: home.path().join("whole"),
        output_history: None,
        histories: Vec::new(),
        verify,
    };
    let combined = |backups| combine(&combination, backups, &passphrase.into(), &mut |_, _| true);
    let refused = combined(&backups[..2]).unwrap_err().to_string();
    assert!(refused.contains("2 of the 3") && !combination.output.exists(), "{refused}");
    assert_eq!(combined(&backups).unwrap().validators.len(), 1, "three operators can");
}

hearth_testkit::temporary_home!();
