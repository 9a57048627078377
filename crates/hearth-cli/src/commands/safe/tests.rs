use clap::Parser;
use hearth_api::deposit::DepositCheck::{Checklist, Fork};
use hearth_api::shared_stake::{SharedAction, SharedIntent, SharedQuestion, SharedStep};
use hearth_types::{MemberIndex, Root};
use serde_json::from_value;

use super::arguments::WalletCommand;
use super::*;

#[derive(Parser)]
struct Line {
    #[command(subcommand)]
    command: WalletCommand,
}

fn parsed(line: &str) -> WalletCommand {
    Line::try_parse_from(format!("safe {line}").split(' ')).unwrap().command
}

/// Maya's view, with two proposals of Sam. Two members imitate Sam's name and Maya's wallet.
fn shared() -> SharedStakeView {
    let member = |(position, name): (u8, &str)| {
        json!({"position": position, "name": name, "wallet": format!("0xA{position}"), "own": position == 0,
            "part": "8000000000"})
    };
    let proposal = |byte| {
        json!({"hash": Root::new([byte; 32]), "kind": "payout", "title": "Pay out", "signed_by": [1],
            "missing": [0, 2], "needed": 2, "can_sign": true, "can_execute": false, "text": ""})
    };
    let members = Vec::from_iter((0..).zip(["Maya", "Sam", "sam", "0xA0"]).map(member));
    from_value(
        json!({"step": "pay", "members": members, "proposals": [proposal(0xab), proposal(0xac)]}),
    )
    .unwrap()
}

#[test]
fn each_step_of_a_deposit_overrides_only_the_named_checks() {
    for command in ["sign ab", "execute ab"] {
        for (options, expected) in [
            ("--yes", &[][..]),
            ("--override-fork-check", &[Fork]),
            ("--override-checklist", &[Checklist]),
            ("--override-checklist --override-fork-check", &[Fork, Checklist]),
        ] {
            assert_eq!(
                parsed(&format!("{command} {options}")).overrides(),
                expected,
                "{command} {options}"
            );
        }
    }
}

#[test]
fn member_is_named_without_doubt() {
    for (typed, position) in [
        ("maya", Some(0)),
        (" 0xa0\r\n", Some(0)),
        ("0xA1", Some(1)),
        ("Sam", None),
        ("0xA", None),
        ("1", None),
    ] {
        assert_eq!(
            input::position(&shared(), typed).ok(),
            position.map(MemberIndex::new),
            "{typed}"
        );
    }
}

#[test]
fn hash_selects_one_proposal_and_an_empty_one_selects_none() {
    let mut shared = shared();
    let found =
        |shared: &_, hash| input::proposal(shared, hash).ok().map(|it| it.hash.as_bytes()[0]);
    assert_eq!(
        [Some("0xAC"), Some("abab"), Some("a"), None].map(|it| found(&shared, it)),
        [Some(0xac), Some(0xab), None, None]
    );
    shared.proposals.pop();
    assert_eq!(
        [None, Some(""), Some("0x"), Some("ac")].map(|it| found(&shared, it)),
        [Some(0xab), None, None, None]
    );
}

#[test]
fn refund_is_assigned_to_the_wei() {
    let command = parsed("refund --assign Maya=7.000000000000000001 --reserve 0xA2");
    let assignment =
        from_value(json!([{"position": 0, "amount_wei": "7000000000000000001"}])).unwrap();
    let proposal = SharedIntent::Refund {
        only_excess: false,
        assignment,
        reserved: vec![MemberIndex::new(2)],
    };
    assert_eq!(signing::action(&command, &shared()).unwrap().0, SharedAction::Propose { proposal });
}

#[test]
fn settlement_has_the_amount_of_each_named_member() {
    let command = parsed("settle Maya=8 0xA2=0.5");
    let amounts = from_value(json!([
        {"position": 0, "amount_wei": "8000000000000000000"},
        {"position": 2, "amount_wei": "500000000000000000"},
    ]));
    let proposal = SharedIntent::Settlement { amounts: amounts.unwrap(), reserved: Vec::new() };
    assert_eq!(signing::action(&command, &shared()).unwrap().0, SharedAction::Propose { proposal });
}

#[test]
fn yes_gives_no_separate_confirmation() {
    let assignment = SharedQuestion::Assignment { text: String::new() };
    let wallet = SharedQuestion::Wallet { text: String::new() };
    let doubt = SharedQuestion::Doubt { text: String::new() };
    let replaced = json!({"wallet": "0xB", "replaced": 0, "doubt": true});
    for (line, question, typed, expected) in [
        ("sign ab --yes", &assignment, "", json!(null)),
        ("refund --yes", &assignment, "", json!(null)),
        ("sign ab --yes", &assignment, "yes", json!(null)),
        ("sign ab --yes", &assignment, "Correct\r\n", json!({"assignment": true})),
        ("sign ab --confirm-assignment", &assignment, "", json!({"assignment": true})),
        ("pay --yes", &doubt, "", json!(null)),
        ("sign ab --yes --confirm-assignment", &doubt, "yes", json!(null)),
        ("payout", &doubt, "checked", json!({"doubt": true})),
        ("settle Maya=8 --yes", &doubt, "", json!(null)),
        ("settle Maya=8 --confirm-checked", &doubt, "", json!({"doubt": true})),
        ("refund --confirm-checked", &doubt, "", json!({"doubt": true})),
        ("pay --confirm-checked", &doubt, "", json!({"doubt": true})),
        ("sign ab --yes --new-wallet 0xB", &wallet, "", json!(null)),
        ("sign ab --yes --asked-by Maya", &wallet, "", json!(null)),
        ("sign ab --yes", &wallet, "Maya\n0xB\nchecked", replaced.clone()),
        ("sign ab --yes --new-wallet 0xB --asked-by Maya", &wallet, "", json!(null)),
        ("replace-wallet Maya 0xB --yes", &wallet, "", json!(null)),
        ("replace-wallet Maya 0xB --confirm-checked", &wallet, "", replaced.clone()),
        ("sign ab --new-wallet 0xB --asked-by Maya --confirm-checked", &wallet, "", replaced),
    ] {
        let mut typed = typed.split_inclusive('\n').map(str::to_owned);
        let given = confirmations::confirmations(&parsed(line), &shared(), Some(question), |_| {
            typed.next()
        });
        assert_eq!(given.ok(), from_value::<Option<_>>(expected).unwrap(), "{line}");
    }
}

#[test]
fn text_comes_from_a_file_of_windows_or_from_the_arguments() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("hearth-proposal.txt");
    let path = [file.display().to_string()];
    assert!(input::text(&path).is_err(), "a missing file is no text");
    let saved = "\u{feff}hearth-proposal:ab\r\n".encode_utf16().flat_map(u16::to_le_bytes);
    std::fs::write(&file, Vec::from_iter(saved)).unwrap();
    assert_eq!(input::text(&path).unwrap(), "hearth-proposal:ab\r\n");
    assert_eq!(
        input::text(&["Sam:".into(), "Hearth-proposal:ab".into()]).unwrap(),
        "Sam: Hearth-proposal:ab"
    );
}

#[test]
fn unknown_payment_is_not_unpaid_and_a_loss_has_its_sign() {
    let mut shared = shared();
    let shown = text::overview(&shared, &str::to_owned);
    for line in [
        "Your funds: contribution 8 ETH, payment unknown",
        "Signed by Sam. It needs 2 more signatures from: Maya (you), sam",
        "If you agree: sign 0xabababababababababab --browser",
    ] {
        assert!(shown.contains(line), "{shown}");
    }
    shared.step = SharedStep::Staking;
    shared.members[0].earned_wei = Some("-2000000000000000".into());
    assert!(status_line(&shared).contains("earned -0.002 ETH, in the Safe unknown"));
}

#[test]
fn explanation_has_the_risk_first_and_each_recipient_and_hash() {
    let sheet = hearth_api::sheet::TransactionSheet {
        warnings: vec!["Risk.".into()],
        permanent: true,
        ..Default::default()
    };
    let transfer = json!({"position": 1, "name": "Sam\nTo", "to": "0xA1", "amount_wei": "250000000000000001", "reserved": true});
    let [domain, message] = [1, 2].map(|byte| Root::new([byte; 32]));
    let reply = json!({"sheet": sheet, "transfers": [transfer], "domain_hash": domain, "message_hash": message, "hash": domain});
    let shown = text::explanation(&from_value(reply).unwrap(), "0x8d30", Some("Risk."));
    assert!(shown.contains("Validator     0x8d30"), "{shown}");
    assert_eq!(shown.rfind("Risk."), Some(0));
    let end = format!(
        "0xA1  0.250000000000000001 ETH  reserve of Sam\u{fffd}To\n  Domain hash   {domain}\n  Message hash  {message}"
    );
    assert!(shown.ends_with(&end), "{shown}");
}

#[test]
fn payment_goes_to_the_safe_and_not_to_its_payer() {
    let mut sheet = json!(hearth_api::sheet::TransactionSheet::default());
    sheet["to"] = json!({"name": "The Safe", "address": "0x5A"});
    let transfer =
        json!({"position": 1, "name": "Sam", "to": "0x5A", "amount_wei": "1", "reserved": false});
    let reply = json!({"sheet": sheet, "transfers": [transfer], "hash": Root::new([1; 32])});
    assert!(
        text::explanation(&from_value(reply).unwrap(), "0x8d30", None)
            .ends_with("To            0x5A  The Safe")
    );
}
