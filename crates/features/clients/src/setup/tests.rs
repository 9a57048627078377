use proptest::prelude::*;

use super::*;
use crate::Catalogue;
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
        let download = Download { name: name.into(), url: "http://localhost".into(), bytes: 1, sha256 };
        Program { recipe: recipe.into(), origin: Origin::Release(Release::listed(version, download)) }
    };
    let client = program(name);
    Package { runtime: client.recipe.runtime.as_deref().map(program), client }
}

pub(crate) fn setup(execution: Package, consensus: Package) -> Setup {
    let network = Catalogue::built_in().network("hoodi").unwrap().clone();
    let mut setup = Setup::new("/disk".into(), network, [execution, consensus], false, Ports::default(), 0);
    setup.created = setup.used();
    setup
}

fn replace(setup: &mut Setup, layer: ClientLayer, package: Package) {
    setup.client_mut(layer).next = Some(Next { package, in_turn: false });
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
        assert_eq!((geth.package.version().unwrap().minor, geth.failed.as_ref().unwrap().minor), (after, 2));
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
    assert_eq!(setup.checkpoint.stage, CheckpointStage::Checking, "an exit while loading would delete it");
    setup.expire(KEPT_MS - 1);
    assert_eq!((&setup.client(Consensus).data, unused_data(&setup)), (&of_prysm, vec![]));
    setup.expire(KEPT_MS);
    assert_eq!(unused_data(&setup), [of_nimbus]);
}

#[test]
fn every_client_gets_a_complete_command_line_with_and_without_a_checkpoint() {
    for recipe in Catalogue::built_in().clients.iter().filter(|recipe| recipe.layer != Layer::Runtime) {
        let (layer, mut setup) = match recipe.layer {
            Layer::Execution => (Execution, setup(package(&recipe.name, 1), package("Prysm", 1))),
            _ => (Consensus, setup(package("Geth", 1), package(&recipe.name, 1))),
        };
        let names_source = |setup: &Setup| {
            let launch = setup.launch(layer, &[]);
            assert!(launch.arguments.iter().any(|argument| argument.contains("jwt.hex")), "{}", recipe.name);
            let source = setup.checkpoint.source(&setup.network).unwrap();
            launch.arguments.iter().chain(&launch.prepare).any(|argument| argument.contains(source))
        };
        assert_eq!(names_source(&setup), layer == Consensus, "{}", recipe.name);
        let unconfirmed = setup.launch(layer, &[]).id;
        setup.checkpoint.stage = CheckpointStage::Confirmed;
        let id = setup.launch(layer, &[]).id;
        assert_eq!(id != unconfirmed, layer == Consensus, "{} moves to its port, and only it", recipe.name);
        setup.fee_recipient = Some("0x11".into());
        assert_eq!((names_source(&setup), setup.launch(layer, &[]).id), (false, id), "{}", recipe.name);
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
