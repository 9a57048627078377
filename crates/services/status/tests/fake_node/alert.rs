//! Texts of an alert, from an engine that raises it.

use hearth_api::alerts::AlertKind;
use hearth_api::beacons::BeaconView;
use hearth_api::deposit::DepositStep;
use hearth_api::view::{ConnectionPath, OperatorState};
use hearth_status::{
    Machine, Situation, SsvBalance, SsvCluster, SsvStatus, checks, describe_cost_of_waiting,
    runbook,
};
use hearth_types::system::System;
use serde_json::{Value, json};

use super::parsed;
use crate::{DAY, Owner, SLOT_MS};

pub(super) fn texts(kind: &AlertKind) -> Value {
    let mut owner = friends();
    cause(&mut owner, kind.clone());
    let raised = (1..DAY).find_map(|slot| {
        if let AlertKind::OperatorNotSigning { seat, .. } = kind {
            owner.pass_slot_signed_by(
                slot,
                &Vec::from_iter((1..=4).filter(|signer| signer != seat)),
            );
        } else {
            owner.pass(slot);
        }
        owner.engine.current().into_iter().find(|alert| alert.kind.code() == kind.code())
    });
    let alert = raised.unwrap_or_else(|| panic!("the engine did not raise {kind:?}"));

    let mut view = owner.view;
    let machine =
        Machine { clock_offset_ms: Some(0), free_mib: Some(u64::MAX), ..Machine::default() };
    view.checks = checks(&view, &machine);
    let cluster = view.clusters.iter().find(|cluster| alert.cluster == Some(cluster.id));
    let now =
        Situation { view: &view, cluster, over: false, stopped_at: None, system: System::Linux };
    json!({
        "title": alert.title,
        "text": alert.text,
        "action": alert.action,
        "why": alert.why,
        "steps": runbook(kind, &now),
        "waiting": describe_cost_of_waiting(kind, &now),
    })
}

/// Owner of the fake node's first cluster.
fn friends() -> Owner {
    let mut owner = Owner::with_validators(2);
    let cluster = &mut owner.view.clusters[0];
    cluster.name = "Sunday Supper".into();
    for (seat, name) in cluster.seats.iter_mut().zip(["Maya", "Sam", "Priya", "Tomás"]) {
        seat.nickname = Some(name.into());
        seat.me = name == "Sam";
    }
    owner
}

/// Creates the condition of an alert.
fn cause(Owner { engine, view, .. }: &mut Owner, kind: AlertKind) {
    let cluster = &mut view.clusters[0];
    match kind {
        AlertKind::NotSigning { needed: 0, reason, .. } => {
            view.node.ssv_operator =
                super::ssv_operator(&json!({ "part": { "kind": "fails", "reason": reason } }));
        }
        AlertKind::NotSigning { missing, reason, .. } => {
            cluster.refuses = reason;
            for seat in cluster.seats.iter_mut().filter(|seat| missing.contains(&seat.called())) {
                seat.state = OperatorState::Offline;
                seat.connected = Some(false);
            }
        }
        AlertKind::OperatorOffline { seat, .. } => {
            let seat = &mut cluster.seats[usize::from(seat) - 1];
            seat.state = OperatorState::Offline;
            seat.connected = Some(false);
        }
        // The signers of the duties cause it.
        AlertKind::OperatorNotSigning { .. } => {}
        AlertKind::RelayOnly { seat, .. } => {
            cluster.seats[usize::from(seat) - 1].path = ConnectionPath::Relay
        }
        AlertKind::BeaconNodeDown { url, state, .. } => {
            view.beacons[0].url = "http://spare.local:5052".into();
            view.beacons.push(BeaconView { url, state, ..view.beacons[0].clone() });
        }
        AlertKind::LeftOut { folder, reason } => {
            view.left_out.push(parsed!(json!({ "folder": folder, "reason": reason })));
        }
        AlertKind::ClientsDisk { reason } => {
            let mut clients = super::clients(&json!("ready"));
            clients.problems =
                parsed!(json!([{ "topic": "disk", "severity": "critical", "reason": reason }]));
            view.node.clients = Some(clients);
        }
        AlertKind::OtherWithdrawalAddress { validators, found, planned } => {
            cluster.deposit.step = DepositStep::Elsewhere { validators, found, planned };
        }
        AlertKind::SafeShortfall { reason, .. } => {
            cluster.shared =
                parsed!(json!({ "shortfall": { "alert": "critical", "reason": reason } }));
        }
        AlertKind::SafeChanged { reason } => {
            cluster.shared =
                parsed!(json!({ "obstacle": { "kind": "changed", "reason": reason } }));
        }
        AlertKind::UnannouncedRequest { reason, .. } => {
            view.node.stake.unannounced =
                parsed!(json!([{ "severity": "critical", "reason": reason }]));
        }
        AlertKind::SsvBalanceLow { owner, operators, days } => {
            let operators = operators.split(", ").map(|number| number.parse().unwrap()).collect();
            let balance = SsvBalance::LastsUntil(u64::from(days + 1) * DAY * SLOT_MS);
            let clusters = vec![SsvCluster {
                owner,
                operators,
                validators: 2,
                balance,
                removed: 0,
                stake_eth: None,
            }];
            engine.set_ssv_status(SsvStatus { clusters, ..SsvStatus::default() });
        }
        other => panic!("add the cause of {other:?}"),
    }
}
