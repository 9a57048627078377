use hearth_api::forming::{
    AddressShare, ClusterChangeView, ClusterPlan, PlannedMember, PlannedStake,
};
use hearth_api::reach::{ReachWay, Reachability};
use hearth_cluster::disclosure::announcement;

use super::text::{Block, describe, unconfirmed_words};
use super::*;

fn joined(blocks: &[Block]) -> String {
    Vec::from_iter(blocks.iter().map(Block::text)).join("\n")
}

fn text(forming: &Forming) -> String {
    joined(&describe(forming, 0))
}

/// Change with a free seat, as the operator with this seat sees it.
pub(in crate::commands::cluster) fn inviting(me: u8, way: ReachWay) -> Forming {
    let seat = |number, nickname: &str, taken| FormingSeat {
        number,
        nickname: nickname.into(),
        taken,
        link: (!taken && me == 1 && way.works()).then(|| "hearth://join/2/abc".into()),
        ..FormingSeat::default()
    };
    Forming {
        stage: FormingStage::Inviting,
        record: None,
        signed: false,
        me,
        plan: ClusterPlan::default(),
        change: None,
        definition_hash: None,
        words: Vec::new(),
        seats: vec![seat(1, "Sam", true), seat(2, "Maya", true), seat(3, "", false)],
        connected: true,
        addresses: Vec::new(),
        reach: Reachability {
            way,
            found: "Friends cannot reach you.".into(),
            ..Reachability::default()
        },
        trouble: None,
        silent: Vec::new(),
        step: None,
        saving: None,
        formed: None,
        needs_keystores: false,
        keys_to_remove: None,
        old_history: None,
        folder: String::new(),
    }
}

#[test]
fn ceremony_begins_without_an_operator_who_never_enters_the_lobby() {
    let organizer = FormingSeat { number: 1, ready: true, here: true, ..FormingSeat::default() };
    for named in [true, false] {
        let seats =
            vec![organizer.clone(), FormingSeat { number: 2, named, ..FormingSeat::default() }];
        assert_eq!(may_begin(&Forming { seats, ..inviting(1, ReachWay::Entered) }), named);
    }
}

#[test]
fn organizer_learns_why_there_are_no_invitations() {
    let mut forming = inviting(1, ReachWay::None);
    forming.reach.remedy = Some("Use a relay.".into());
    let shown = text(&forming);
    assert!(
        shown.contains("cannot reach you") && shown.contains("What to do: Use a relay."),
        "{shown}"
    );
    assert!(!shown.contains("Send each") && !shown.contains("port"), "{shown}");
    forming.addresses = ["203.0.113.7:4000", "192.168.1.2:3611"].map(str::to_owned).to_vec();
    let shown = text(&forming);
    assert!(shown.contains("TCP port 3611.") && shown.contains("--address HOST:PORT"), "{shown}");
    let shown = text(&inviting(1, ReachWay::Entered));
    assert!(shown.contains("\nSeat 3:\nhearth://join/2/abc") && !shown.contains("Maya"), "{shown}");
}

#[test]
fn organizer_learns_who_sees_the_ip_address_before_the_links() {
    let shown = text(&inviting(1, ReachWay::Entered));
    let (before_links, _) = shown.split_once("hearth://").unwrap();
    assert!(before_links.contains("invitation link can see your node's IP address"), "{shown}");
}

#[test]
fn scripts_get_the_invitations_in_a_line_of_json() {
    let line = json_line(&inviting(1, ReachWay::Entered)).unwrap();
    assert!(!line.contains('\n'));
    let state: serde_json::Value = serde_json::from_str(&line).unwrap();
    assert_eq!(state["stage"], "inviting");
    assert_eq!(state["seats"][2]["link"], "hearth://join/2/abc");
}

#[test]
fn new_operator_learns_what_the_others_see_before_it_agrees() {
    let change = |is_newcomer| ClusterChangeView {
        cluster: ClusterId::new([1; 32]),
        leaving: vec![4],
        effect: vec!["Operator 4 leaves.".into()],
        needs_contact: false,
        is_newcomer,
        shares_to_destroy: 2,
    };
    let shown = |is_newcomer| {
        let change = Some(change(is_newcomer));
        text(&Forming { stage: FormingStage::Agreeing, change, ..inviting(2, ReachWay::Entered) })
    };
    let announced = shown(true);
    assert!(announced.contains(&announcement()), "{announced}");
    assert!(
        announced.contains("Operator 4 leaves.") && shown(false).contains("Operator 4 leaves.")
    );
    assert!(announced.contains("hearth config privacy --stop all"), "{announced}");
    assert!(
        !shown(false).contains("hearth config privacy"),
        "the others have decided: {}",
        shown(false)
    );
}

#[test]
fn invitation_to_a_new_cluster_shows_that_cluster_before_the_question() {
    let withdrawals = vec![AddressShare { address: "0xAb".into(), validators: 2 }];
    let name = "Family".into();
    let network = "mainnet".into();
    let fee_recipient = "0xCd".into();
    let usual =
        ClusterPlan { real_money: true, operators: 4, threshold: 3, ..ClusterPlan::default() };
    let plan = ClusterPlan { name, network, withdrawals, fee_recipient, ..usual };
    let shown =
        text(&Forming { stage: FormingStage::Agreeing, plan, ..inviting(2, ReachWay::Entered) });
    let expected = "\nNew cluster\n\n  cluster  Family\n  network  mainnet, with real funds\n  \
        stake and rewards for 2 validators go to 0xAb\n  block fees go to 0xCd\n\n\
        The threshold is 3 of 4: any 3 operators can sign, and together they can reconstruct the full key.\n";
    assert!(shown.starts_with(&announcement()) && shown.contains(expected), "{shown}");
}

#[test]
fn terminal_warns_of_three_operators_before_the_invitations_and_before_the_words() {
    for (me, stage) in
        [(1, FormingStage::Inviting), (1, FormingStage::Agreeing), (2, FormingStage::Agreeing)]
    {
        let plan = ClusterPlan {
            threshold_warning: Some("One is enough.".into()),
            ..ClusterPlan::default()
        };
        let shown = text(&Forming { stage, plan, ..inviting(me, ReachWay::Entered) });
        assert!(shown.contains("Warning: One is enough."), "{shown}");
    }
}

#[test]
fn split_does_not_end_with_the_advice_to_deposit() {
    let mut forming = Forming { stage: FormingStage::Formed, ..inviting(2, ReachWay::Entered) };
    assert!(text(&forming).contains("hearth validator deposit"));

    forming.plan.split = vec![hearth_types::ValidatorPubkey::new([1; 48])];
    let shown = text(&forming);
    assert!(
        shown.contains("Don't make a deposit") && !shown.contains("hearth validator deposit"),
        "{shown}"
    );
}

#[test]
fn plan_for_lido_ends_with_the_deposit_data_instead_of_a_payment() {
    let mut forming = Forming { stage: FormingStage::Formed, ..inviting(2, ReachWay::Entered) };
    assert!(!text(&forming).contains("Lido"));

    forming.plan.withdrawal_address = hearth_api::lido::LIDO[0].vault.into();
    let shown = text(&forming);
    assert!(
        shown.contains("Don't make a deposit") && shown.contains("deposit data to Lido"),
        "{shown}"
    );
}

#[test]
fn shared_stake_begins_with_its_risk_and_ends_without_a_deposit() {
    let mut forming = inviting(1, ReachWay::Entered);
    forming.plan.shared = Some(PlannedStake {
        risk: "They can take it.".into(),
        members: vec![PlannedMember {
            wallet: "0xA".into(),
            part: hearth_types::Gwei::new(7_500_000_000),
        }],
        own_wallet: Some("0xA".into()),
        ..PlannedStake::default()
    });
    for stage in [FormingStage::Inviting, FormingStage::Agreeing] {
        let shown = text(&Forming { stage, ..forming.clone() });
        assert!(shown.contains("They can take it.\n\n  member   0xA  7.5 ETH (you)\n"), "{shown}");
    }
    let shown = text(&Forming { stage: FormingStage::Formed, ..forming });
    assert!(
        shown.contains("hearth safe") && !shown.contains("hearth validator deposit"),
        "{shown}"
    );
}

#[test]
fn missed_start_needs_another_confirmation() {
    for (stage, ready, is_kept) in [
        (FormingStage::Lobby, true, true),
        (FormingStage::Lobby, false, false),
        (FormingStage::Agreeing, true, false),
    ] {
        let mut forming = Forming { stage, ..inviting(1, ReachWay::Entered) };
        forming.seats[0].ready = ready;
        assert_eq!(keeps_start(&forming), is_kept, "{stage:?}, {ready}");
    }
}

#[test]
fn plan_is_printed_again_only_if_it_has_changed() {
    let mut screen = Screen::default();
    let mut forming = Forming { stage: FormingStage::Agreeing, ..inviting(2, ReachWay::Entered) };
    screen.update(&forming, 0).unwrap();
    assert_eq!(screen.update(&forming, 0), None);

    forming.seats[1].agreed = true;
    assert_eq!(joined(&screen.update(&forming, 0).unwrap()), "Waiting for Sam, seat 3");

    forming.words = vec!["oak".into()];
    let shown = joined(&screen.update(&forming, 0).unwrap());
    assert!(shown.contains("New cluster") && shown.contains("oak"), "{shown}");
}

#[test]
fn organizer_hears_who_takes_or_leaves_a_seat_instead_of_the_list() {
    let full = inviting(1, ReachWay::Entered);
    let mut empty = full.clone();
    empty.seats[1] = FormingSeat {
        number: 2,
        link: Some("hearth://join/2/two".into()),
        ..FormingSeat::default()
    };
    let mut swapped = full.clone();
    swapped.seats[1].nickname = "Eve\u{1b}".into();

    let mut screen = Screen::default();
    screen.update(&empty, 0).unwrap();
    for (forming, expected) in [
        (&full, "Maya took seat 2."),
        (&empty, "Maya no longer has seat 2.\n\nSeat 2:\nhearth://join/2/two"),
        (&full, "Maya took seat 2."),
        (&swapped, "Maya no longer has seat 2.\nEve\u{fffd} took seat 2."),
    ] {
        assert_eq!(joined(&screen.update(forming, 0).unwrap()), expected);
    }
}

#[test]
fn links_and_commands_for_friends_are_printed_verbatim() {
    for block in describe(&inviting(1, ReachWay::Entered), 0) {
        let is_for_friends = block.text().contains("join '") || block.text().contains("hearth://");
        assert_eq!(matches!(block, Block::Verbatim(_)), is_for_friends, "{block:?}");
    }
}

#[test]
fn every_dead_end_names_its_way_out() {
    let mut expired = inviting(1, ReachWay::Entered);
    expired.seats[2].expires_ms = Some(0);
    let shown = text(&expired);
    assert!(shown.contains("hearth cluster reopen 3") && !shown.contains("hearth://"), "{shown}");

    let friend = inviting(2, ReachWay::Entered);
    let unanswered =
        Forming { connected: false, trouble: Some("silence".into()), ..friend.clone() };
    assert!(text(&unanswered).ends_with("hearth cluster cancel"));

    let undefined =
        Forming { stage: FormingStage::Defining, record: Some("enr:-a".into()), ..friend.clone() };
    assert!(text(&undefined).ends_with("hearth cluster join --definition FILE"));

    assert!(unconfirmed_words(&expired).contains("hearth cluster reopen SEAT"));
    assert!(unconfirmed_words(&friend).contains("ask the organizer"));
}

#[test]
fn invited_operator_sees_who_is_missing_and_sends_no_invitation() {
    assert_eq!(text(&inviting(2, ReachWay::None)), "Waiting for seat 3");
    let unconnected = Forming { connected: false, ..inviting(2, ReachWay::None) };
    assert_eq!(text(&unconnected), "Connecting to the organizer");
}
