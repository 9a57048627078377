//! The list of upcoming upgrades, with each operator's readiness.

use hearth_api::disclosure::NodeCondition;
use hearth_api::execution::ExecutionReadiness;
use hearth_api::izar::IzarChoice;
use hearth_api::readiness::Readiness::{self, NotReady, Ready, Unknown};
use hearth_api::view::NodeView;
use hearth_text::text;
use hearth_types::{DAY_MS, ForkName, IZAR_DRAFTS_DATE};

use super::izar::{NOW_MS, Staker};

const GLOAS_MS: u64 = NOW_MS + 16 * DAY_MS;
const HEZE_MS: u64 = GLOAS_MS + DAY_MS;

/// Four operators who are all ready for Gloas and Heze, and whose validator is to be exited.
fn prepared() -> Staker {
    let mut staker = Staker::new();
    staker.choice = Some(IzarChoice::Exit);
    staker.schedule("Gloas", GLOAS_MS);
    staker.schedule("Heze", HEZE_MS);

    let view = &mut staker.owner.view;
    view.node.execution_readiness = Some(ExecutionReadiness {
        newest_fork_ms: HEZE_MS,
        ready: vec!["http://geth".into()],
        ..ExecutionReadiness::default()
    });
    for seat in &mut view.clusters[0].seats[1..] {
        seat.latest_fork = Some(ForkName::Heze.number());
        seat.execution_ready = Some(true);
        seat.condition =
            Some(NodeCondition { newest_fork_ms: Some(HEZE_MS), ..NodeCondition::default() });
    }
    staker
}

#[test]
fn upgrades_have_the_beacon_nodes_dates_or_else_their_targets() {
    let dates = |staker: &Staker| {
        let upgrades = staker.reply().upgrades.into_iter();
        Vec::from_iter(upgrades.map(|upgrade| format!("{}: {}", upgrade.name, upgrade.date)))
    };
    let izar = "Izar: The end of January or early February 2027 (target)";
    assert_eq!(
        dates(&Staker::new()),
        ["Gloas (Glamsterdam): 2027-01-26 14:40 UTC", "Heze: About 27 January 2027 (target)", izar]
    );

    let mut staker = prepared();
    assert_eq!(staker.reply().sentence, "You're ready for Gloas (Glamsterdam), Heze and Izar.");
    staker.owner.view.at_ms = GLOAS_MS;
    assert_eq!(dates(&staker), ["Heze: 2027-01-27 08:00 UTC", izar]);
}

#[test]
fn operator_is_only_ready_if_all_of_its_clients_are_known_to_be() {
    type Change = fn(&mut NodeView);
    // The operator that is affected, and its state for Gloas and for Heze.
    let cases: [(usize, [Readiness; 2], Change); 9] = [
        (1, [Ready, NotReady], |view| {
            view.clusters[0].seats[1].latest_fork = Some(ForkName::Gloas.number());
        }),
        (1, [Unknown, Unknown], |view| view.clusters[0].seats[1].latest_fork = None),
        (2, [NotReady, NotReady], |view| view.clusters[0].gloas.outdated = vec![3]),
        (2, [Unknown, Unknown], |view| view.clusters[0].seats[2].condition = None),
        (3, [Unknown, Unknown], |view| view.clusters[0].seats[3].execution_ready = None),
        (3, [Ready, NotReady], |view| {
            view.clusters[0].seats[3].condition.as_mut().unwrap().newest_fork_ms = Some(GLOAS_MS);
        }),
        (0, [Unknown, Unknown], |view| view.node.execution_readiness = None),
        (0, [Ready, NotReady], |view| {
            let execution = view.node.execution_readiness.as_mut().unwrap();
            execution.outdated = std::mem::take(&mut execution.ready);
            execution.missing_fork_ms = Some(HEZE_MS);
        }),
        (0, [Ready, NotReady], |view| {
            view.beacons.push(view.beacons[0].clone());
            view.beacons[1].forks_ms.pop();
        }),
    ];
    for (case, (operator, expected, change)) in cases.into_iter().enumerate() {
        let mut staker = prepared();
        change(&mut staker.owner.view);
        let reply = staker.reply();
        let found = [0, 1].map(|upgrade| reply.upgrades[upgrade].operators[operator].state);
        assert_eq!((found, reply.state), (expected, expected[1]), "case {case}");
    }
}

#[test]
fn cluster_that_is_to_keep_a_validator_needs_hearth_with_izar_everywhere() {
    let mut staker = prepared();
    staker.choice = Some(IzarChoice::Keep);
    staker.schedule("Izar", HEZE_MS + DAY_MS);

    let view = &mut staker.owner.view;
    view.node.execution_readiness.as_mut().unwrap().newest_fork_ms = HEZE_MS + DAY_MS;
    let seats = &mut view.clusters[0].seats;
    for seat in &mut seats[2..] {
        seat.latest_fork = Some(ForkName::Izar.number());
        seat.condition.as_mut().unwrap().newest_fork_ms = Some(HEZE_MS + DAY_MS);
    }
    seats[3].client = Some("charon".into());

    let reply = staker.reply();
    assert_eq!(reply.sentence, "You aren't ready for Izar yet.");
    let states = Vec::from_iter(reply.upgrades[2].operators.iter().map(|operator| operator.state));
    assert_eq!(states, [Ready, NotReady, Ready, NotReady, NotReady], "the last is the validator");
}

#[test]
fn manual_has_the_same_targets_and_drafts() {
    let page = include_str!("../../../../../docs/how-it-works.md");
    let targets = [text!("ready.target.heze"), text!("ready.target.izar"), IZAR_DRAFTS_DATE.into()];
    for fact in targets {
        assert!(page.contains(&fact), "{fact}");
    }
}
