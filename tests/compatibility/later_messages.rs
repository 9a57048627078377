//! Messages between nodes that the first record does not have. Each is written, and read back as
//! what was written.
//!
//! `tests/recorded/2df5f411/messages.txt` has the same bytes. They were made with Python code
//! that was written from the protocol's description alone.

use std::collections::BTreeMap;

use hearth_crypto::k1::NodePublicKey;
use hearth_obol::change::SwitchStep;
use hearth_obol::wire::about_note::{AboutNote, WakeAddress};
use hearth_obol::wire::absence_note::{AbsenceNote, AbsenceReason, AbsenceStage, permission_note};
use hearth_obol::wire::charter_note::{Charter, CharterNote, CharterSignature};
use hearth_obol::wire::deposit_note::{DepositNote, DepositProgress};
use hearth_obol::wire::drill_note::{DrillNote, DutyFigures};
use hearth_obol::wire::duty_account::{self, DutyAccount};
use hearth_obol::wire::fee_recipient::FeeRecipientVotes;
use hearth_obol::wire::key_shares::Challenge;
use hearth_obol::wire::notes::{Note, Notes};
use hearth_obol::wire::seen_note::{SeenHour, SeenNote};
use hearth_obol::wire::state_note::{ExecutionState, StateNote};
use hearth_obol::wire::switch::{OldCluster, SignedSwitch, encode_switch_request, old_lock_in};
use hearth_obol::wire::{ChainAccess, PeerInfo};
use hearth_obol_duties::DrillEnd;
use hearth_testkit::{chain_spec, operator};
use hearth_types::{
    BeaconClients, Duty, DutyKind, Epoch, ExecutionAddress, ForkName, Gwei, LockHash,
    OperatorClients, Root, Threshold, UnixMillis,
};

use super::messages::{All, GENESIS_MS, LOCK, SLOT, node_key};

const NOW: UnixMillis = UnixMillis::new(GENESIS_MS);
const OTHER_LOCK: LockHash = LockHash::new([0x11; 32]);

/// Writes all messages. Panics if one is read back as something else.
///
/// `first`: messages of the first record.
pub(crate) fn messages(first: &All) -> All {
    let mut all = BTreeMap::new();
    notes(&mut all);
    switch(&mut all);
    key_shares(&mut all);
    duty_accounts(&mut all);
    fee_recipient(&mut all);

    let info = PeerInfo::decode(&first["peerinfo"]).unwrap();
    let info = PeerInfo { chain: Some(ChainAccess::NoExecution), ..info };
    assert_eq!(PeerInfo::decode(&info.encode()), Ok(info.clone()));
    all.insert("peerinfo".into(), info.encode());
    all
}

fn operators() -> Vec<NodePublicKey> {
    (0..4).map(|at| node_key(at).public()).collect()
}

fn notes(all: &mut All) {
    let absence = AbsenceNote {
        number: 7,
        reason: AbsenceReason::Announced,
        first: Epoch::new(400_000),
        last: Epoch::new(400_001),
        asked: NOW,
        stage: AbsenceStage::Over(Epoch::new(400_000)),
    };
    let id = absence.id(operator(1));
    let deposit =
        DepositNote { progress: DepositProgress::Made, stake_before: Gwei::new(32_000_000_000) };
    for note in [
        about().note(NOW),
        state().note(NOW),
        absence.note(NOW),
        permission_note(id, NOW),
        charter().note(&LOCK, NOW),
        seen().note(NOW),
        result().note(id, NOW),
        deposit.note(NOW),
    ] {
        exchange(all, note);
    }
}

/// Writes a note of the first operator, and its entry in the list of known ones.
fn exchange(all: &mut All, note: Note) {
    let mut author = Notes::new(LOCK, operators());
    let mut other = Notes::new(LOCK, operators());
    author.add_own(operator(0), &node_key(0), note.clone()).unwrap();
    let news = author.drain_new_notes().unwrap();
    let known = author.encode_summary();
    let (_, received) = other.handle_request(operator(0), &news, NOW).unwrap();
    assert!(received.new, "{note:?}");
    all.insert(format!("notes/{}/new", note.kind), news);
    all.insert(format!("notes/{}/known", note.kind), known);
    let read: Vec<_> = other.with_kind(&note.kind).collect();
    assert_eq!(read, [(operator(0), note)]);
}

fn about() -> AboutNote {
    let text = |text: &str| Some(text.to_owned());
    AboutNote {
        clients: OperatorClients {
            beacon_nodes: vec![BeaconClients {
                consensus: text("Lighthouse"),
                execution: text("Geth"),
            }],
            signer: text("Hearth"),
            system: text("Linux"),
            provider: text("Example Telecom"),
            country: text("Germany"),
            managed: Vec::new(),
        },
        beacon_fingerprints: Vec::new(),
        connection: text("Home"),
        wake: Some(WakeAddress { address: "maya@example.org".into(), utc_offset_minutes: -210 }),
        destroyed: vec![OTHER_LOCK],
    }
}

fn state() -> StateNote {
    StateNote {
        newest_fork: None,
        execution_client: ExecutionState::Unknown,
        program: Some(("0.2.0".into(), NOW)),
        alerts: Some(vec![("no_backup".into(), 2)]),
        checks: Some([9, 1, 2, 3]),
        beacon_nodes: Some((1, 2)),
        disk_full_in_days: Some(Some(30)),
        backup: Some((Some(NOW), None)),
        unseen: Some(vec![operator(1), operator(2)]),
        informed: vec![operator(2)],
    }
}

fn charter() -> CharterNote {
    let signed = |left| CharterSignature { signed: NOW, left };
    CharterNote {
        charter: Charter {
            before: Some(Root::new([0x81; 32])),
            late_votes: 100,
            signed_duties: 9_700,
            answer_hours: 24,
            urgent_answer_hours: 4,
            absence_hours: 8,
            drills: 2,
            notice_days: 30,
            successor: "Ana".into(),
            tasks: vec!["updates: Maya".into()],
            money: vec!["costs: Sam".into()],
        },
        signatures: [
            (operator(0), signed(None)),
            (operator(1), signed(Some(NOW.saturating_add(1)))),
        ]
        .into(),
        hearths: (0..3).map(operator).collect(),
    }
}

fn seen() -> SeenNote {
    let hour = SeenHour {
        duties: 32,
        votes: 30,
        on_time: 29,
        network_on_time: 990_000,
        signed: vec![32, 31, 30, 0],
    };
    SeenNote { day: GENESIS_MS / 86_400_000, hours: vec![hour; 24] }
}

fn result() -> DrillNote {
    DrillNote {
        tested: Some(operator(1)),
        unplugged: true,
        end: Some(DrillEnd::OperatorOffline(operator(3))),
        began: NOW,
        ended: NOW.saturating_add(600_000),
        during: DutyFigures {
            trials: 0,
            duties: 8,
            done: 7,
            on_time: 6,
            more_rounds: 1,
            complete_ms: Some(740),
        },
        before: DutyFigures {
            trials: 0,
            duties: 225,
            done: 225,
            on_time: 224,
            more_rounds: 0,
            complete_ms: None,
        },
    }
}

fn switch(all: &mut All) {
    let old =
        OldCluster { lock: LOCK, operators: operators(), threshold: Threshold::new(3, 4).unwrap() };
    let mut here = SignedSwitch::new(old, OTHER_LOCK, (0..4).map(operator).collect());
    let mut there = here.clone();
    let epoch = Epoch::new(12);
    let steps = [
        SwitchStep::Ready,
        SwitchStep::Agreed(epoch),
        SwitchStep::Stopped(epoch),
        SwitchStep::Destroyed(epoch),
    ];
    for (at, step) in (0..).zip(steps) {
        assert!(here.report(operator(at), &node_key(at), step));
    }
    assert_eq!(there.receive(&here.write(), Epoch::new(10)), Ok(true));
    assert_eq!(there, here);
    all.insert("switch/steps".into(), here.write());
    assert_eq!(old_lock_in(&encode_switch_request(LOCK)), Some(LOCK));
    all.insert("switch/question".into(), encode_switch_request(LOCK));
}

fn key_shares(all: &mut All) {
    let challenge = Challenge::new([0x91; 32]);
    assert_eq!(Challenge::read(&challenge.encode_request(LOCK), LOCK), Some(challenge));
    all.insert("key_shares/request".into(), challenge.encode_request(LOCK));
    let message = challenge.message(LOCK, operator(1).share());
    let root = message.signing_root(&chain_spec(ForkName::Phase0, 32)).unwrap();
    all.insert("key_shares/signed_root".into(), root.as_bytes().to_vec());
}

fn duty_accounts(all: &mut All) {
    let duty = Duty { slot: SLOT, kind: DutyKind::Attester };
    assert_eq!(duty_account::read_request(&duty_account::encode_account_request(duty)), Some(duty));
    all.insert("duty/request".into(), duty_account::encode_account_request(duty));
    let account = DutyAccount {
        fetched_ms: Some(0),
        agreed_ms: Some(310),
        signed_ms: Some(320),
        complete_ms: Some(740),
        sent_ms: None,
        leader: Some(2),
        round: Some(1),
        signers: vec![1, 2, 3],
        code: Some("no_consensus".into()),
        clock_offset_ms: Some(-5),
    };
    assert_eq!(DutyAccount::read(&account.write(), 4).as_ref(), Some(&account));
    all.insert("duty/account".into(), account.write());
}

/// Three operators vote for an address, and confirm it a moment later.
fn fee_recipient(all: &mut All) {
    let mut votes = FeeRecipientVotes::new(LOCK, operators(), Threshold::new(3, 4).unwrap());
    let mut other = votes.clone();
    let address = ExecutionAddress::new([0x71; 20]);
    for at in 0..3 {
        votes.vote(operator(at), &node_key(at), address, NOW);
    }
    for at in 0..3 {
        assert!(votes.confirm(operator(at), &node_key(at), NOW.saturating_add(1)));
    }
    assert_eq!((other.receive(&votes.write()), other.agreed()), (Ok(true), Some(address)));
    all.insert("fee_recipient/confirmed".into(), votes.write());
}
