//! Hearth runs Ethereum clients: real nodes and supervisors, with stand-ins as Geth and Prysm.
//! Needs Linux and root. `tests/external/realchain/clients.rs` has the real clients.

#![allow(
    clippy::unwrap_used,
    clippy::indexing_slicing,
    reason = "helpers of a test fail as tests do"
)]

mod computer;
mod folders;
mod makers;

use std::path::Path;

use hearth_api::beacons::BeaconState;
use hearth_api::clients::{ClientsStage, ClientsView};
use hearth_api::view::{NodeView, OperatorStatus};
use hearth_clients::Fork;
use hearth_testkit::LATE;
use hearth_testkit::network::works;
use hearth_tests::publisher::{Publisher, archive};
use hearth_tests::wait_for_view;
use hearth_types::{Root, ValidatorIndex};
use hearth_update::{Version, this_system};

use computer::{Computer, alert, clients_are, isolated, ready, stand_in, until};

const FORGED: Root = Root::new([2; 32]);

fn runs(process: &str) -> bool {
    Path::new("/proc").join(process).exists()
}

fn names_in(folder: &Path) -> Vec<String> {
    folder
        .read_dir()
        .unwrap()
        .map(|entry| entry.unwrap().file_name().into_string().unwrap())
        .collect()
}

fn uses_beacon_node(view: &NodeView) -> bool {
    view.beacons.iter().any(|beacon| beacon.state == BeaconState::Ready)
}

/// Makes the next version of Geth the newest one.
fn release(computer: &mut Computer, exits: bool) {
    let geth = &mut computer.catalogue.clients[0];
    geth.version.as_mut().unwrap().minor += 1;
    geth.environment =
        exits.then(|| ("STAND_IN_EXITS".into(), String::new())).into_iter().collect();
    computer.catalogue.counter += 1;
    computer.publisher.publish(&computer.catalogue);
}

fn geth_is(version: &str) -> impl Fn(&ClientsView) -> bool {
    move |view| {
        view.clients[0].version.as_deref() == Some(version)
            && view.clients[0].running
            && view.stage == ClientsStage::Ready
    }
}

// Shows: confined-clients
#[test]
fn one_command_leads_to_an_attestation_and_a_removal_leaves_only_the_files_of_the_owner() {
    isolated(async {
        let mut computer = Computer::new(3).await;
        let home = computer.cluster.home(1).display().to_string();
        computer.catalogue.clients[0].environment.insert("STAND_IN_TRIES".into(), home);
        let mut window = computer.start(1, &[]).await;
        let direct = computer.cluster.url.clone();
        computer.start(2, &["--beacon-node", &direct]).await;
        assert!(
            !computer.cluster.home(1).join("clients-catalogue.json").exists(),
            "a catalogue was requested unasked"
        );

        computer.publisher.served().cuts = true;
        let told =
            computer.ask(1, "clients install --yes --anyway --folder", Some(&computer.clients(1)));
        assert!(
            told.starts_with("exit status: 0") && told.contains("Geth 1.0.0, running, 7 peers"),
            "{told}"
        );
        let half = archive("geth-linux/geth", &stand_in()).len() / 2;
        assert_eq!(
            computer.publisher.served().offsets,
            [0, half, 0],
            "the interrupted download resumes"
        );
        // Two of the three operators run, and both are needed.
        until("an included attestation", || {
            let chain = computer.cluster.chain.lock();
            let validator = chain.validators().next().unwrap_or(ValidatorIndex::new(0));
            chain.has_attested(validator, chain.spec().epoch_of(chain.head()).saturating_sub(1))
        })
        .await;
        assert!(ready(&mut window).await.node.clients.unwrap().confined);
        assert!(
            computer.log("execution").contains(r#"can reach ["system"]"#),
            "{}",
            computer.log("execution")
        );

        std::fs::write(computer.clients(1).join("data/notes.txt"), "mine").unwrap();
        let refused = computer.ask(1, "clients remove", None);
        assert!(
            refused.contains("Nothing was changed") && refused.contains("friends"),
            "{refused}"
        );
        computer.succeeds(1, "clients remove --yes");
        assert_eq!(
            [names_in(&computer.clients(1)), names_in(&computer.clients(1).join("data"))],
            [["data"], ["notes.txt"]]
        );
        assert!(!computer.own_folder(1).exists());
        assert!(
            !std::fs::read_to_string(computer.cluster.home(1).join("settings.toml"))
                .unwrap()
                .contains("5052")
        );
    });
}

#[test]
fn clients_survive_the_node_and_stop_cleanly_unless_they_are_killed() {
    isolated(async {
        let mut computer = Computer::new(3).await;
        let mut window = computer.start(1, &[]).await;
        computer.install(1);
        ready(&mut window).await;
        computer.succeeds(1, "restart --yes");
        let mut window = computer.cluster.window(1).await;
        ready(&mut window).await;
        // The beacon node has moved to its port after the confirmation.
        assert_eq!(
            [computer.starts("execution").len(), computer.starts("consensus").len()],
            [1, 2]
        );

        let told = computer.succeeds(1, "clients stop --yes");
        assert!(told.contains("are stopped") && !runs(&computer.starts("execution")[0]), "{told}");
        computer.succeeds(1, "clients start");
        until("a second start", || computer.starts("execution").len() == 2).await;
        works("pkill -KILL -f -- --while-needed").unwrap();
        until("a start by the next supervisor", || computer.starts("execution").len() == 3).await;
        assert!(!computer.log("execution").contains("Unclean"), "{}", computer.log("execution"));

        works(&format!("kill -KILL {}", computer.starts("execution")[2])).unwrap();
        until("the return of a killed client", || computer.starts("execution").len() == 4).await;
        assert!(computer.log("execution").contains("Unclean"));

        computer.cluster.node(1).kill();
        computer.succeeds(1, "clients stop");
        assert!(!runs(&computer.starts("execution")[3]));
    });
}

#[test]
fn node_that_is_killed_at_each_step_of_an_installation_and_an_update_names_only_complete_programs()
{
    isolated(async {
        let mut computer = Computer::new(3).await;
        computer.start(1, &[]).await;
        let record = computer.cluster.home(1).join("clients.json");
        let programs = computer.own_folder(1).join("programs");
        let downloads = computer.own_folder(1).join("downloads");
        let state = || (std::fs::read(&record).unwrap(), names_in(&programs), names_in(&downloads));
        computer.install(1);
        for version in ["1.0.0", "1.1.0"] {
            let ordered = || {
                let stored: serde_json::Value =
                    serde_json::from_slice(&std::fs::read(&record).unwrap()).unwrap();
                stored["launches"]["execution"]["program"].as_str().map(std::path::PathBuf::from)
            };
            while !ordered().is_some_and(|program| program.to_string_lossy().contains(version)) {
                computer.cluster.node(1).kill();
                assert!(
                    ordered().is_none_or(|program| std::fs::read(program).unwrap() == stand_in())
                );
                for folder in names_in(&programs).into_iter().map(|name| programs.join(name)) {
                    assert_eq!(
                        std::fs::read(folder.join(&names_in(&folder)[0])).unwrap(),
                        stand_in()
                    );
                }
                let before = state();
                computer.start(1, &[]).await;
                until("the next step", || state() != before).await;
            }
            clients_are(&mut computer.cluster.window(1).await, "running clients", geth_is(version))
                .await;
            if version == "1.0.0" {
                release(&mut computer, false);
                computer.succeeds(1, "clients update --now --yes");
            }
        }
        assert_eq!(
            names_in(&computer.clients(1).join("data"))
                .iter()
                .filter(|name| name.starts_with("geth"))
                .count(),
            1
        );
    });
}

// Shows: signed-clients
#[test]
fn changed_byte_archive_that_leaves_its_folder_and_older_catalogue_install_nothing() {
    isolated(async {
        let mut computer = Computer::new(3).await;
        let mut changed = archive("geth-linux/geth", &stand_in());
        changed[5_000] ^= 1;
        computer.publisher.served().files.insert("/files/geth.tar.gz".into(), changed.into());
        let mut window = computer.start(1, &[]).await;
        computer.install(1);
        assert!(
            alert(&mut window, "client_fails").await.contains("doesn't match the published one")
        );
        assert_eq!(names_in(&computer.own_folder(1).join("programs")), [""; 0]);

        let leaves = computer.publisher.file("other.tar.gz", archive("../../../geth", &stand_in()));
        computer.catalogue.clients[0].files.insert(this_system(), leaves);
        let mut window = computer.start(2, &[]).await;
        computer.install(2);
        assert!(
            alert(&mut window, "client_fails").await.contains("points outside the target folder")
        );
        assert!(
            names_in(&computer.own_folder(2).join("programs")).is_empty()
                && !computer.own_folder(2).join("geth").exists()
        );

        computer.catalogue.counter -= 1;
        computer.publisher.publish(&computer.catalogue);
        let refused = computer.ask(1, "clients update", None);
        assert!(refused.starts_with("exit status: 1") && refused.contains("older"), "{refused}");
    });
}

// Shows: confirmed-checkpoint
#[test]
fn provider_on_another_chain_is_named_and_its_beacon_node_stays_unused() {
    isolated(async {
        let mut computer = Computer::new(3).await;
        // Whichever provider is first, only the liar has a state.
        let honest =
            ["d", "e", "f"].map(|name| computer.publisher.provider(name, computer.real, false));
        let liar = computer.publisher.provider("liar", FORGED, true);
        computer.catalogue.networks[0].providers =
            honest.into_iter().chain([liar.clone()]).collect();
        // The owner has had another beacon node on the same port.
        let mut window = computer.start(1, &["--beacon-node", "http://localhost:5052"]).await;
        computer.install(1);
        let text = alert(&mut window, "checkpoint_unconfirmed").await;
        assert!(text.contains(&format!("The chain from {liar} doesn't match")), "{text}");
        let answer =
            [5052, 5054].map(|port| std::net::TcpStream::connect(("127.0.0.1", port)).is_ok());
        assert_eq!(
            answer,
            [false, true],
            "the beacon node listens on another port than that of the settings"
        );

        for name in ["d", "e", "f"] {
            computer.publisher.provider(name, computer.real, true);
        }
        computer.succeeds(1, "clients resync consensus --yes");
        ready(&mut window).await;
        wait_for_view(&mut window, "a beacon node in use", uses_beacon_node).await;
        assert_eq!(names_in(&computer.clients(1).join("data")).len(), 2, "old data remains");
    });
}

// Shows: confirmed-checkpoint
#[test]
fn other_operators_expose_a_chain_on_which_all_providers_agree_and_confirm_the_real_one_alone() {
    isolated(async {
        let mut computer = Computer::new(3).await;
        let direct = computer.cluster.url.clone();
        let providers = ["a", "b", "c"];
        let named = providers.map(|name| computer.publisher.provider(name, FORGED, true));
        let mut window = computer.start(1, &[]).await;
        for operator in [2, 3] {
            let mut other = computer.start(operator, &["--beacon-node", &direct]).await;
            wait_for_view(&mut other, "a beacon node in use", uses_beacon_node).await;
        }
        computer.install(1);
        let text = alert(&mut window, "checkpoint_unconfirmed").await;
        assert!(named.iter().all(|provider| text.contains(provider)), "{text}");
        let mut window = computer.kill_and_start(1).await;
        assert_eq!(alert(&mut window, "checkpoint_unconfirmed").await, text);

        for name in providers {
            computer.publisher.provider(name, computer.real, true);
        }
        computer.publisher.served().files.retain(|path, _| !path.contains("beacon/blocks"));
        computer.succeeds(1, "clients resync consensus --yes");
        ready(&mut window).await;
    });
}

#[test]
fn clients_replace_a_beacon_node_that_has_died_without_a_restart_by_the_owner() {
    isolated(async {
        let mut computer = Computer::new(3).await;
        let direct = computer.cluster.url.clone();
        wait_for_view(
            &mut computer.start(1, &["--beacon-node", &direct]).await,
            "a beacon node in use",
            uses_beacon_node,
        )
        .await;
        let file = computer.cluster.home(1).join("settings.toml");
        let settings = std::fs::read_to_string(&file).unwrap();
        std::fs::write(file, format!("beacon-nodes = [\"http://127.0.0.1:9\"]\n{settings}"))
            .unwrap();
        let mut window = computer.kill_and_start(1).await;
        wait_for_view(&mut window, "the known chain", |view| view.network.is_some()).await;
        computer.install(1);
        until("a beacon node in use", || {
            computer.ask(1, "status --json", None).contains(r#""state": "ready""#)
        })
        .await;
    });
}

#[test]
fn clients_stop_at_nine_gib_and_return_with_more_space_and_an_update_waits_for_it() {
    isolated(async {
        let mut computer = Computer::new(3).await;
        let mut window = computer.start(1, &[]).await;
        // A computer with one disk.
        let [shared, own] = [computer.disk().join("own"), computer.own_folder(1)];
        [&shared, &own].into_iter().for_each(|folder| std::fs::create_dir(folder).unwrap());
        works(&format!("mount --bind {} {}", shared.display(), own.display())).unwrap();
        computer.resize_disk(9);
        let refused =
            computer.ask(1, "clients install --yes --anyway --folder", Some(&computer.clients(1)));
        assert!(
            refused.contains("need 10 GiB, but only 9 GiB is free")
                && !computer.clients(1).exists(),
            "{refused}"
        );
        computer.resize_disk(12);
        computer.install(1);
        ready(&mut window).await;

        computer.resize_disk(9);
        assert!(alert(&mut window, "clients_disk").await.contains("Hearth stopped the clients"));
        clients_are(&mut window, "stopped clients", |view| {
            view.clients.iter().all(|client| !client.running)
        })
        .await;
        computer.resize_disk(1);

        clients_are(&mut window, "a full disk", |view| view.free_gib == Some(0)).await;
        release(&mut computer, false);
        computer.succeeds(1, "clients update --now --yes");
        assert_eq!(
            names_in(&computer.own_folder(1).join("programs")).len(),
            2,
            "nothing is unpacked on a full disk"
        );
        computer.resize_disk(16);
        clients_are(&mut window, "the new version", geth_is("1.1.0")).await;
        assert!(!computer.log("execution").contains("Unclean"));
        works(&format!("umount --lazy {}", own.display())).unwrap();
    });
}

#[test]
fn download_of_the_owner_is_replaced_by_one_of_the_catalogue_which_warns_of_a_fork() {
    isolated(async {
        let mut computer = Computer::new(3).await;
        let from_ms = hearth_home::clock::now().get() + 10 * 86_400_000 + 3_600_000;
        computer.catalogue.networks[0].forks.push(Fork { name: "heze".into(), from_ms });
        computer.catalogue.clients[1].forks.push("heze".into());
        let own = computer.cluster.home(2).join("geth");
        std::fs::copy(env!("CARGO_BIN_EXE_stand_in"), &own).unwrap();
        let mut window = computer.start(1, &[]).await;
        let line = format!("clients install --yes --anyway --program {} --folder", own.display());
        let told = computer.ask(1, &line, Some(&computer.clients(1)));
        assert!(
            told.starts_with("exit status: 0") && told.contains("Geth (your download), running"),
            "{told}"
        );

        computer.succeeds(1, "clients switch geth --yes");
        clients_are(&mut window, "the version of the catalogue", geth_is("1.0.0")).await;
        assert!(
            alert(&mut window, "client_version")
                .await
                .contains("Geth doesn't support the heze network upgrade, which starts in 10 days")
        );
        computer.succeeds(1, "clients remove --yes");
        assert!(own.exists() && !computer.clients(1).exists());
    });
}

#[test]
fn failed_starts_lead_to_a_way_out_and_an_update_waits_for_an_owner_who_has_turned_updates_off() {
    isolated(async {
        let mut computer = Computer::new(3).await;
        let broken =
            computer.publisher.file("reth", b"#!/bin/sh\necho GLIBC not found; exit 1".to_vec());
        computer.catalogue.clients.push(Publisher::recipe("Reth", broken, &[]));
        computer.publisher.served().files.retain(|path, _| !path.ends_with("/state"));
        let mut window = computer.start(1, &["--no-updates"]).await;
        let told =
            computer.ask(1, "clients install --yes --anyway --folder", Some(&computer.clients(1)));
        assert!(
            told.contains("GLIBC not found") && told.contains("hearth clients switch geth"),
            "{told}"
        );

        computer.succeeds(1, "clients switch geth --yes");
        let says = |words: &'static str| {
            move |view: &ClientsView| view.problems.iter().any(|it| it.reason.contains(words))
        };
        clients_are(&mut window, "the last lines of Prysm", says("the provider has no state"))
            .await;
        for name in ["a", "b", "c"] {
            computer.publisher.provider(name, computer.real, true);
        }
        ready(&mut window).await;

        release(&mut computer, false);
        let told = computer.ask(1, "clients update", None);
        assert!(told.contains("Geth 1.1.0") && told.contains("Nothing was changed"), "{told}");
        assert!(alert(&mut window, "client_version").await.contains("waiting for your approval"));
        computer.succeeds(1, "clients switch reth --yes");
        clients_are(
            &mut window,
            "a failed switch",
            says("Geth 1.0.0 wasn't changed. Reth doesn't start"),
        )
        .await;
        computer.succeeds(1, "clients cancel execution");
        computer.succeeds(1, "clients options execution --add --typo=1 --yes");
        clients_are(&mut window, "a question", says("doesn't list --typo")).await;
        assert_eq!(computer.starts("execution").len(), 1);
        assert!(!names_in(&computer.own_folder(1).join("programs")).concat().contains("1.1.0"));

        computer.succeeds(1, "clients update --now --yes");
        clients_are(&mut window, "the approved version", geth_is("1.1.0")).await;
    });
}

#[test]
fn client_that_only_prints_its_help_gives_way_to_the_old_one_with_its_data() {
    isolated(async {
        let mut computer = Computer::new(3).await;
        let script =
            b"#!/bin/sh\ncase \"$*\" in *--help*) exit 0;; esac; echo invalid value; exit 1";
        let broken = computer.publisher.file("reth", script.to_vec());
        computer.catalogue.clients.push(Publisher::recipe("Reth", broken, &[]));
        let mut window = computer.start(1, &[]).await;
        computer.ask(
            1,
            "clients install --client geth --yes --anyway --folder",
            Some(&computer.clients(1)),
        );
        ready(&mut window).await;
        let block = computer.clients(1).join("data/geth-1/block");
        std::fs::write(&block, "").unwrap();

        let says = |words: &'static str| {
            move |view: &ClientsView| view.problems.iter().any(|it| it.reason.contains(words))
        };
        computer.succeeds(1, "clients switch reth --yes");
        clients_are(&mut window, "a question", says("doesn't list")).await;
        computer.succeeds(1, "clients proceed execution --yes");
        clients_are(&mut window, "the last lines of Reth", says("invalid value")).await;
        clients_are(&mut window, "the old client", geth_is("1.0.0")).await;
        ready(&mut window).await;
        assert!(block.exists());
    });
}

// Shows: clients-in-turn
#[test]
#[ignore = "waits for agreed absences: `cargo xtask test --long` runs it"]
fn version_that_exits_reaches_one_of_four_operators() {
    isolated(async {
        // Operators only take turns while their cluster works, so a busy machine must keep up.
        let mut computer = Computer::with_slot_ms(4, 4_000).await;
        let mut windows = Vec::new();
        for operator in 1..=4 {
            let mut window = computer.start(operator, &[]).await;
            computer.install(operator);
            ready(&mut window).await;
            windows.push(window);
        }
        let all_sign = |view: &NodeView| {
            view.clusters.iter().any(|cluster| cluster.seats.iter().all(OperatorStatus::signs))
        };
        for window in &mut windows {
            wait_for_view(window, "four operators that sign", all_sign).await;
        }

        release(&mut computer, true);
        assert_eq!(computer.catalogue.clients[0].version, Some(Version::new(1, 1, 0)));
        (1..=4).for_each(|operator| drop(computer.succeeds(operator, "clients update")));
        let mut reached = 0;
        for window in &mut windows {
            let has_failed = |view: &ClientsView| view.clients[0].failed_version.is_some();
            let knows = |view: &ClientsView| {
                has_failed(view) || view.updates.concat().contains("1.1.0 failed for")
            };
            clients_are(window, "the failure of the new version", knows).await;
            let view = clients_are(window, "the old version", geth_is("1.0.0")).await;
            reached += usize::from(has_failed(&view.node.clients.unwrap()));
        }

        assert!(computer.cluster.chain.lock().slashable_pairs().is_empty());
        for operator in 1..=4 {
            let was_idle = computer.cluster.log(operator).contains("updating client out of turn");
            assert!(!was_idle, "{LATE} the cluster had stopped for operator {operator}");
        }
        assert_eq!(reached, 1);
    });
}
