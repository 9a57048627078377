use proptest::prelude::*;

use super::*;
use crate::Catalogue;
use crate::orders::StartVerdict;
use crate::package::{Origin, Program};
use crate::recipe::{Layer, Recipe};
use crate::release::Release;

use ClientLayer::{Consensus, Execution};

/// Package of a client with version `1.minor.0`, whose data all versions from 1.1.0 on can read.
pub(crate) fn package(name: &str, minor: u64) -> Package {
    let catalogue = Catalogue::built_in();
    let program = |name: &str| {
        let version = Version::new(1, minor, 0);
        let oldest_reader = Some(Version::new(1, 1, 0));
        let recipe = Recipe {
            version: Some(version.clone()),
            forks: vec!["fulu".into()],
            oldest_reader,
            ..catalogue.named(name).unwrap().clone()
        };
        let sha256 = hex::encode(format!("{minor}{name:31}"));
        let download =
            Download { name: name.into(), url: "http://localhost".into(), bytes: 1, sha256 };
        Program {
            recipe: recipe.into(),
            origin: Origin::Release(Release::listed(version, download)),
        }
    };
    let client = program(name);
    Package { runtime: client.recipe.runtime.as_deref().map(program), client }
}

pub(crate) fn setup(execution: Package, consensus: Package) -> Setup {
    let network = Catalogue::built_in().network("hoodi").unwrap().clone();
    let mut setup =
        Setup::new("/disk".into(), network, [execution, consensus], false, Ports::default(), 0);
    setup.created = setup.used();
    setup.execution.test = TestStart::Passed;
    setup.consensus.test = TestStart::Passed;
    setup
}

/// Replaces a client by one that starts.
fn replace(setup: &mut Setup, layer: ClientLayer, package: Package) {
    begin_replacement(setup, layer, package);
    setup.client_mut(layer).fallback = None;
}

fn begin_replacement(setup: &mut Setup, layer: ClientLayer, package: Package) {
    setup.client_mut(layer).next =
        Some(Next { test: TestStart::Passed, ..setup.client(layer).successor(package) });
    setup.replace(layer, 0);
    setup.created.extend(setup.used());
}

fn unused_data(setup: &Setup) -> Vec<PathBuf> {
    setup.unused().into_iter().filter(|path| path.starts_with(DATA)).collect()
}

#[test]
fn failed_version_goes_back_only_if_the_one_before_reads_its_data() {
    for (before, after) in [(1, 1), (0, 2)] {
        let mut setup = setup(package("Geth", before), package("Prysm", 1));
        replace(&mut setup, Execution, package("Geth", 2));
        setup.give_up(Execution);
        let geth = setup.client(Execution);
        assert_eq!(
            (geth.package.version().unwrap().minor, geth.failed.as_ref().unwrap().minor),
            (after, 2)
        );
    }
}

#[test]
fn data_of_a_replaced_consensus_client_serves_it_again_within_a_day() {
    let mut setup = setup(package("Geth", 1), package("Prysm", 1));
    let of_prysm = setup.client(Consensus).data.clone();
    setup.checkpoint.stage = CheckpointStage::Confirmed;
    replace(&mut setup, Consensus, package("Nimbus", 1));
    let of_nimbus = setup.client(Consensus).data.clone();
    setup.checkpoint.stage = CheckpointStage::Confirmed;
    replace(&mut setup, Consensus, package("Nimbus", 2));
    replace(&mut setup, Consensus, package("Prysm", 1));
    assert_eq!(
        setup.checkpoint.stage,
        CheckpointStage::Checking,
        "an exit while loading would delete it"
    );
    setup.expire(KEPT_MS - 1);
    assert_eq!((&setup.client(Consensus).data, unused_data(&setup)), (&of_prysm, vec![]));
    setup.expire(KEPT_MS);
    assert_eq!(unused_data(&setup), [of_nimbus]);
}

#[test]
fn every_client_gets_a_complete_command_line_with_and_without_a_checkpoint() {
    for recipe in
        Catalogue::built_in().clients.iter().filter(|recipe| recipe.layer != Layer::Runtime)
    {
        let (layer, mut setup) = match recipe.layer {
            Layer::Execution => (Execution, setup(package(&recipe.name, 1), package("Prysm", 1))),
            _ => (Consensus, setup(package("Geth", 1), package(&recipe.name, 1))),
        };
        let names_source = |setup: &Setup| {
            let launch = setup.launch(layer, &[]);
            assert!(
                launch.arguments.iter().any(|argument| argument.contains("jwt.hex")),
                "{}",
                recipe.name
            );
            let source = setup.checkpoint.source(&setup.network).unwrap();
            launch.arguments.iter().chain(&launch.prepare).any(|argument| argument.contains(source))
        };
        assert_eq!(names_source(&setup), layer == Consensus, "{}", recipe.name);
        let unconfirmed = setup.launch(layer, &[]).id;
        setup.checkpoint.stage = CheckpointStage::Confirmed;
        let id = setup.launch(layer, &[]).id;
        assert_eq!(
            id != unconfirmed,
            layer == Consensus,
            "{} moves to its port, and only it",
            recipe.name
        );
        setup.fee_recipient = Some("0x11".into());
        assert_eq!(
            (names_source(&setup), setup.launch(layer, &[]).id),
            (false, id),
            "{}",
            recipe.name
        );
    }
}

#[test]
fn client_and_data_stay_unless_exactly_the_replacement_has_passed_its_test_start() {
    for (tested, verdict, runs) in [
        (2, StartVerdict::Starts, "Reth"),
        (1, StartVerdict::Starts, "Geth"),
        (2, StartVerdict::Lacks(vec!["--http".into()]), "Geth"),
        (2, StartVerdict::Fails("It is for another processor.".into()), "Geth"),
    ] {
        let mut setup = setup(package("Geth", 1), package("Prysm", 1));
        setup.execution.approve(package("Reth", tested), false);
        let order = setup.due_test(Execution, &[], |_| true).unwrap();
        setup.execution.approve(package("Reth", 2), false);
        setup.record_test(&order, &verdict);
        setup.replace(Execution, 0);
        assert!(unused_data(&setup).is_empty());
        setup.execution.fallback = None;
        assert_eq!(
            (setup.execution.package.name(), unused_data(&setup).is_empty()),
            (runs, runs == "Geth")
        );
    }
}

#[test]
fn replacement_that_does_not_start_costs_nothing_and_waits_for_the_owner() {
    for (layer, name, minor, resyncs) in [
        (Execution, "Reth", 1, false),
        (Execution, "Geth", 0, true),
        (Execution, "Geth", 1, false),
        (Consensus, "Teku", 1, false),
        (Consensus, "Prysm", 0, true),
    ] {
        let mut before = setup(package("Geth", 1), package("Prysm", 1));
        before.checkpoint.stage = CheckpointStage::Confirmed;
        let mut next = before.client(layer).successor(package(name, minor));
        next.resyncs = resyncs;
        next.short_history = (layer == Execution).then_some(name == "Reth");
        next.options.added.push("--cache=much".into());
        let mut setup = before.clone();
        setup.client_mut(layer).next = Some(Next { test: TestStart::Passed, ..next.clone() });
        setup.replace(layer, 0);
        setup.expire(9 * KEPT_MS);
        assert_ne!(setup.launch(layer, &[]), before.launch(layer, &[]), "{name}");
        assert!(
            setup.unused().iter().all(|path| path.starts_with(DOWNLOADS)),
            "{:?}",
            setup.unused()
        );

        let mut setup: Setup =
            serde_json::from_str(&serde_json::to_string(&setup).unwrap()).unwrap();
        setup.fail_start(layer, "It exits.".into());
        assert_eq!(setup.launch(layer, &[]), before.launch(layer, &[]), "{name}");
        assert_eq!(
            setup.client(layer).next,
            Some(Next { test: TestStart::Failed("It exits.".into()), ..next })
        );
    }
}

#[test]
fn data_outlasts_several_replacements_that_never_start_but_has_no_fallback_after_an_update() {
    let mut setup = setup(package("Geth", 1), package("Prysm", 1));
    let data = setup.execution.data.clone();
    for (name, minor) in [("Reth", 1), ("Reth", 2), ("Besu", 1), ("Geth", 2)] {
        begin_replacement(&mut setup, Execution, package(name, minor));
        assert!(setup.used().contains(&data), "{name}");
    }
    assert_eq!(setup.execution.data, data);
    assert_eq!(setup.fall_back(Execution), None);
}

#[test]
fn refused_file_is_downloaded_again_only_when_the_owner_asks() {
    let mut setup = setup(package("Geth", 1), package("Prysm", 1));
    setup.execution.approve(package("Geth", 2), true);
    let piece = pieces_of(&package("Geth", 2)).next().unwrap();
    setup.refuse(&piece, "Another key has signed it.");
    assert!(setup.is_tested() && !setup.wanted_pieces().contains(&piece));
    setup.test_again();
    assert!(setup.wanted_pieces().contains(&piece));
}

#[test]
fn version_before_a_failed_one_stays_until_the_owner_goes_back_with_new_data() {
    let mut setup = setup(package("Geth", 0), package("Prysm", 1));
    let data = setup.execution.data.clone();
    replace(&mut setup, Execution, package("Geth", 2));
    setup.give_up(Execution);
    setup.expire(9 * KEPT_MS);
    let former = setup.execution.way_back().unwrap().clone();
    setup.execution.next =
        Some(Next { test: TestStart::Passed, resyncs: true, ..setup.execution.successor(former) });
    setup.replace(Execution, 0);
    setup.execution.fallback = None;
    setup.execution.plan_unasked(Some(package("Geth", 2)));
    assert_eq!(
        (setup.execution.latest().0.title(), unused_data(&setup)),
        ("Geth 1.0.0".into(), vec![data])
    );
}

#[test]
fn catalogue_does_not_reinstall_a_version_from_which_the_owner_has_gone_back() {
    let mut setup = setup(package("Geth", 2), package("Prysm", 1));
    setup.execution.news = serde_json::from_str(r#"{"due_ms":1}"#).unwrap();
    replace(&mut setup, Execution, package("Geth", 1));
    for (listed, planned) in [(2, "Geth 1.1.0"), (3, "Geth 1.3.0")] {
        setup.execution.plan_unasked(Some(package("Geth", listed)));
        assert_eq!(setup.execution.latest().0.title(), planned);
    }
}

#[test]
fn options_of_the_owner_restart_a_client_and_survive_an_update_but_not_a_switch() {
    let mut setup = setup(package("Geth", 1), package("Prysm", 1));
    let before = setup.launch(Execution, &[]);
    let add = ["--nat=upnp".into(), "--renamed={api_port}".into()];
    let recipe = &setup.execution.package.client.recipe;
    setup.execution.options =
        OwnOptions::default().change(recipe, &add, &["--http".into()]).unwrap();
    assert_ne!(setup.launch(Execution, &[]).id, before.id);

    replace(&mut setup, Execution, package("Geth", 2));
    let mut expected = before.arguments;
    expected.retain(|argument| argument != "--http" && argument != "--nat=none");
    expected.extend(["--nat=upnp".into(), "--renamed=8545".into()]);
    assert_eq!(setup.launch(Execution, &[]).arguments, expected);
    replace(&mut setup, Execution, package("Reth", 1));
    assert_eq!(setup.execution.options, OwnOptions::default());
}

#[test]
fn malformed_option_is_refused_without_its_value() {
    let recipe = package("Geth", 1).client.recipe;
    for option in ["", "--", "removedb", "--relay secret", "--relay={secret}", "--relay=secret\n"] {
        let options = [option.to_owned()];
        for (add, drop) in [(&options[..], &[][..]), (&[], &options)] {
            let error = OwnOptions::default().change(&recipe, add, drop).unwrap_err();
            assert!(!error.contains("secret"), "{error}");
        }
    }
}

#[test]
#[cfg(unix)]
fn link_of_a_package_manager_is_followed_to_each_version() {
    let folder = tempfile::tempdir().unwrap();
    let link = folder.path().join("nethermind");
    let install = |version: &str| {
        let home = folder.path().canonicalize().unwrap().join(version);
        std::fs::create_dir(&home).unwrap();
        hearth_files::write::create(&home.join("nethermind"), b"", 0o700).unwrap();
        crate::volume::remove(&link).unwrap();
        std::os::unix::fs::symlink(home.join("nethermind"), &link).unwrap();
        home
    };
    let old = install("1");
    let found = crate::package::own_programs(&[link.display().to_string()], &Catalogue::built_in())
        .unwrap();
    let setup = setup(Package { client: found[0].clone(), runtime: None }, package("Prysm", 1));
    let new = install("2");
    std::fs::remove_dir_all(old).unwrap();
    let launch = setup.launch(Execution, &[]);
    assert_eq!((launch.program, &launch.readable[0]), (link, &new));
}

#[test]
#[cfg(unix)]
fn recorded_clients_of_an_earlier_version_keep_their_processes_programs_and_data() {
    let text = include_str!("../../../../../tests/recorded/c73fb448/clients/clients.json");
    let orders: crate::orders::Orders = serde_json::from_str(text).unwrap();
    let record: serde_json::Value = serde_json::from_str(text).unwrap();
    let setup: Setup = serde_json::from_value(record["setup"].clone()).unwrap();
    assert!(setup.is_tested() && setup.unused().is_empty(), "{:?}", setup.unused());
    for layer in ClientLayer::ALL {
        let recorded = &orders.launches[&layer];
        assert_eq!(&setup.launch(layer, &recorded.hidden), recorded);
    }
}

#[test]
#[cfg(unix)]
fn recorded_clients_run_on_until_their_programs_have_moved_and_keep_their_databases() {
    let record: serde_json::Value = serde_json::from_str(include_str!(
        "../../../../../tests/recorded/e66b7b3d3/clients/clients.json"
    ))
    .unwrap();
    let mut setup: Setup = serde_json::from_value(record["setup"].clone()).unwrap();
    let launches = |setup: &Setup| ClientLayer::ALL.map(|layer| setup.launch(layer, &[]));
    let before = launches(&setup);

    setup.begin_move("/own".into(), |_| true);
    setup.created.extend(setup.used());
    let without_homes =
        launches(&setup).map(|launch| crate::orders::Launch { own_home: None, ..launch });
    assert_eq!((without_homes, setup.deletable()), (before.clone(), Vec::new()));

    setup.end_move();
    for (old, new) in before.iter().zip(launches(&setup)) {
        assert!(
            old.id != new.id && old.home == new.home && new.user_home().starts_with("/own"),
            "{new:?}"
        );
        let on_disk = format!("{new:?}").replace("/hearth/clients/data/", "");
        assert!(!on_disk.contains("/hearth/clients/"), "{new:?}");
    }
    let deleted = setup.deletable();
    assert!([JWT, LOGS].iter().all(|name| deleted.contains(&setup.folder.join(name))));
    assert!(
        deleted
            .iter()
            .all(|path| path.starts_with(&setup.folder)
                && !path.starts_with(setup.folder.join(DATA)))
    );
    setup.forget_unused();
    assert_eq!((setup.deletable(), setup.is_moving()), (Vec::new(), false));
}

#[test]
fn no_client_gets_a_program_or_a_temporary_folder_next_to_its_database() {
    for recipe in
        Catalogue::built_in().clients.iter().filter(|recipe| recipe.layer != Layer::Runtime)
    {
        let (layer, mut setup) = match recipe.layer {
            Layer::Execution => (Execution, setup(package(&recipe.name, 1), package("Prysm", 1))),
            _ => (Consensus, setup(package("Geth", 1), package(&recipe.name, 1))),
        };
        setup.begin_move("/own".into(), |_| false);
        let launch = setup.launch(layer, &[]);
        let database = launch.home.join(crate::keeper::CHAIN).display().to_string();
        let texts =
            launch.arguments.iter().chain(&launch.prepare).chain(launch.environment.values());
        let paths = launch.readable.iter().chain([&launch.program]).chain(&launch.own_home);
        for text in texts.cloned().chain(paths.map(|path| path.display().to_string())) {
            assert!(!text.replace(&database, "").contains("/disk"), "{}: {text}", recipe.name);
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    #[test]
    fn updates_never_cost_data_and_no_client_gets_that_of_another(steps in prop::collection::vec((0..5_u8, any::<bool>(), 0..4_u64), 1..16)) {
        let mut setup = setup(package("Geth", 1), package("Prysm", 1));
        for (step, is_execution, minor) in steps {
            let (layer, names) = if is_execution { (Execution, ["Geth", "Reth"]) } else { (Consensus, ["Prysm", "Teku"]) };
            let before = setup.client(layer).data.clone();
            let name = setup.client(layer).package.name().to_owned();
            match step {
                0 => replace(&mut setup, layer, package(&name, minor)),
                1 => setup.give_up(layer),
                2 => setup.expire(KEPT_MS),
                3 => setup.resync(layer),
                _ => replace(&mut setup, layer, package(names[usize::from(name == names[0])], minor)),
            }
            let Installed { package, data, .. } = setup.client(layer);
            prop_assert_eq!(*data == before, step <= 2);
            prop_assert!(data.to_string_lossy().contains(&package.name().to_lowercase()));
            prop_assert!(step != 3 || !setup.used().contains(&before));
            prop_assert!(!setup.unused().contains(data));
        }
    }
}

#[test]
fn last_working_version_stays_the_way_back_after_two_failed_updates() {
    let layer = ClientLayer::Execution;
    let mut setup = setup(package("Geth", 1), package("Prysm", 1));
    for (minor, now_ms) in [(2, 0), (3, 2 * KEPT_MS)] {
        let mut update = package("Geth", minor);
        update.client.recipe.oldest_reader = None;
        setup.client_mut(layer).approve(update, false);
        *setup.client_mut(layer).latest_test_mut() = TestStart::Passed;
        setup.replace(layer, now_ms);
        setup.expire(now_ms);
        setup.give_up(layer);
        assert_eq!(setup.client(layer).way_back(), Some(&package("Geth", 1)), "update {minor}");
    }
}
