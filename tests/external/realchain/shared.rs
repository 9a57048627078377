//! Four friends share a stake on the command line, from the plan to the last payout.

mod friends;

use std::net::TcpStream;

use friends::{Friends, NAMES, balance, node_address, wallet};
use hearth_api::shared_stake::SharedStep;
use hearth_tests::LogsOfFailure;
use hearth_types::Wei;
use serde_json::json;

use crate::realchain::chain::{EXECUTION_PORT, validator};
use crate::realchain::deposit::test_backups;
use crate::realchain::http::{call, items, quantity};
use crate::realchain::life::{OPERATORS, network_options};
use crate::realchain::wallet::transact;

const ETH: u128 = Wei::ETH.get();
/// Balance of each wallet at the start.
const SAVINGS: u128 = 10 * ETH;
const CONTRIBUTION_WEI: u128 = 8 * ETH;
/// An outsider's gift, which four members cannot divide.
const ODD_WEI: u128 = 3;

#[derive(Clone, Copy)]
enum Ending {
    /// The operators sign the exit, and their nodes exchange the signatures of the last payout.
    Together,
    /// Restored nodes run one at a time. They force the exit, and pay out by text.
    Restored,
}

#[test]
#[ignore = "needs Geth and Prysm: `cargo xtask realchain` runs it"]
fn four_friends_go_from_the_plan_to_the_last_payout() {
    live("shared", Ending::Together);
}

#[test]
#[ignore = "needs Geth and Prysm: `cargo xtask realchain` runs it"]
fn restored_nodes_exit_and_pay_out_without_peers() {
    live("restored", Ending::Restored);
}

fn live(name: &str, ending: Ending) {
    let mut friends = Friends::start();
    let _logs = LogsOfFailure {
        folder: friends.life.folder.path().into(),
        name: format!("realchain/{name}"),
    };
    for member in 0..OPERATORS {
        transact(Some(&wallet(member)), SAVINGS, &[]);
    }
    form(&mut friends);
    test_backups(&mut friends.life);
    // A node verifies no Safe before the chain has a final block.
    let plan =
        friends.sees(0, "the plan", |view| view.obstacle.is_none() && view.balance_wei.is_some());
    pay(&mut friends);
    deposit(&mut friends);
    let rewards = pay_out_rewards(&mut friends, &plan.safe, &plan.validator);

    let exit_fees = exit(&mut friends, ending, &plan.validator);
    reaches(&mut friends, &plan.validator, "withdrawal_done");
    transact(Some(&plan.safe), ODD_WEI, &[]);
    let total = balance(&plan.safe);
    friends.sees(2, "the stake in the Safe", |view| {
        view.step == SharedStep::Exited && view.balance_wei == Some(Wei::new(total))
    });
    match ending {
        Ending::Together => decide(&mut friends, "payout", [3, 1, 0], 0),
        Ending::Restored => assert_eq!(decide_by_text(&mut friends, "payout", [3, 1, 0]), 0),
    }
    let left = balance(&plan.safe);
    friends.life.row("at most 3 wei remain", left <= 3, &left);
    let end = friends.sees(0, "the final payout", |view| {
        view.balance_wei == Some(Wei::new(left)) && !view.settling
    });
    if let Ending::Together = ending {
        let earned = end.own().and_then(|own| own.earned_wei.clone());
        let due = (rewards + total / 4).cast_signed() - CONTRIBUTION_WEI.cast_signed();
        friends.life.row(
            "Sam's earnings are the payouts less the payment",
            earned == Some(due.to_string()),
            &earned,
        );
    }

    let (paid_out, received) = (4 * rewards + total - left, withdrawals_to(&plan.safe));
    friends.life.row(
        "the members got all withdrawals",
        paid_out >= received,
        &(paid_out, received),
    );
    compare_balances(&mut friends, [rewards, total / 4], exit_fees);
    friends.life.end(name);
}

/// Sam invites, the others join, and all confirm the words.
fn form(friends: &mut Friends) {
    let seat = |at: usize| {
        format!("--wallet {} --nickname {} --address {}", wallet(at), NAMES[at], node_address(at))
    };
    let members =
        String::from_iter((0..OPERATORS).map(|member| format!(" --member {}=8", wallet(member))));
    for member in 0..OPERATORS {
        friends.until("the node responds", |friends| friends.ask(member, "alerts channels"));
    }
    let organizer = friends
        .in_terminal(0, &format!("cluster create Friends --network devnet{members} {}", seat(0)));
    let links = friends.until("three invitations", |_| {
        let told = organizer.log();
        let links = Vec::from_iter(
            told.split_whitespace().filter(|it| it.starts_with("hearth://")).map(String::from),
        );
        if links.len() >= OPERATORS - 1 { Ok(links) } else { Err(told) }
    });
    let mut terminals = vec![organizer];
    for (member, link) in (1..OPERATORS).zip(links) {
        terminals.push(
            friends.in_terminal(member, &format!("cluster join {link} --yes {}", seat(member))),
        );
        friends.until("the node has its port", |_| {
            TcpStream::connect(node_address(member)).map_err(|_| terminals[member].log())
        });
    }

    for (name, terminal) in NAMES.iter().zip(terminals) {
        let told = friends.until("the key ceremony", |_| match terminal.log() {
            told if told.contains("The cluster has its keys") => Ok(told),
            told => Err(told.lines().last().unwrap_or_default().to_owned()),
        });
        let risk = told.lines().find(|line| line.contains("Any 3 of these 4 wallets"));
        friends.life.row(
            &format!("{name} has read the risk, and has a key share"),
            risk.is_some(),
            &risk,
        );
    }
}

fn pay(friends: &mut Friends) {
    for member in 0..OPERATORS {
        friends.signs(member, "trial");
    }
    friends.sees(0, "all trials", |view| view.step == SharedStep::Create);
    friends.is_refused(0, "pay", "The Safe doesn't exist");
    friends.sends(1, "create");
    for member in (0..OPERATORS).rev() {
        friends.sends(member, "pay");
    }
    friends.sees(0, "four payments", |view| {
        view.members.iter().all(|it| it.paid_wei == Some(Wei::new(CONTRIBUTION_WEI)))
    });
}

fn deposit(friends: &mut Friends) {
    decide(friends, "validator deposit send", [1, 0, 2], 3);
    friends.sees(0, "the first deposit", |view| {
        view.balance_wei == Some(Wei::from_eth(31)) && !view.settling
    });
    friends.is_refused(0, "payout", "once the whole stake is deposited and finalized");
    decide(friends, "validator deposit send", [3, 2, 1], 0);
    friends.sees(0, "the whole stake", |view| view.step == SharedStep::Staking);
}

/// Returns the amount of each member.
fn pay_out_rewards(friends: &mut Friends, safe: &str, key: &str) -> u128 {
    reaches(friends, key, "active_ongoing");
    friends.until("a reward", |_| {
        if balance(safe) > 0 { Ok(()) } else { Err("the Safe is empty".into()) }
    });
    let before = balance(&wallet(0));
    decide(friends, "payout", [2, 3, 0], 1);
    let amount = balance(&wallet(0)) - before;
    friends.life.row("the active validator has paid rewards", amount > 0, &amount);
    for member in 0..OPERATORS {
        friends.sees(member, "that amount for all", |view| {
            let is_explained = !view.settling && view.unknown_transaction.is_none();
            is_explained && view.members.iter().all(|it| it.paid_out_wei == Some(Wei::new(amount)))
        });
    }
    amount
}

/// Returns the fee that each member has paid for it.
fn exit(friends: &mut Friends, ending: Ending, key: &str) -> [u128; OPERATORS] {
    if let Ending::Restored = ending {
        restore(friends);
        let proposal = format!("validator force-exit {key}");
        return [0, 0, decide_by_text(friends, &proposal, [0, 1, 2]), 0];
    }
    for member in 0..3 {
        friends.until("hearth exit", |friends| friends.ask(member, "exit all --yes"));
    }
    [0; OPERATORS]
}

/// All computers are lost. The backups are from before the trials.
fn restore(friends: &mut Friends) {
    friends.run_only(&[]);
    let folder = friends.life.folder.path().to_owned();
    for member in 0..OPERATORS {
        for lost in [friends.life.home(member), folder.join(format!("state{member}"))] {
            std::fs::remove_dir_all(lost).expect("the node has made it");
        }
        let words = folder.join("words").display().to_string();
        let line = format!(
            "backup restore {words}{member}.backup --passphrase-file {words} --yes {}",
            network_options()
        );
        let told = friends.until("hearth backup restore", |friends| {
            match friends.life.ask(member, &line) {
                told if told.starts_with("exit status: 0") => Ok(told),
                told => Err(told),
            }
        });
        friends.life.row("hearth backup restore", true, &told);
    }
}

/// The first signer proposes, and the nodes exchange the signatures.
fn decide(
    friends: &mut Friends,
    proposal: &str,
    [first, others @ ..]: [usize; 3],
    executor: usize,
) {
    let hash = friends.signs(first, proposal);
    for member in others {
        friends.signs(member, &format!("sign {hash}"));
    }
    friends.sends(executor, &format!("execute {hash}"));
}

/// The same with one node at a time. The last signer executes it. Returns the value that they add.
fn decide_by_text(
    friends: &mut Friends,
    proposal: &str,
    [first, second, last]: [usize; 3],
) -> u128 {
    friends.run_only(&[first]);
    let hash = friends.signs(first, proposal);
    for (from, to) in [(first, second), (second, last)] {
        let file = friends.life.folder.path().join("message.txt");
        let exported = friends.safe(from, &format!("export {hash}"));
        std::fs::write(&file, exported["text"].as_str().expect("a text"))
            .expect("the folder is ours");
        friends.run_only(&[to]);
        friends.safe(to, &format!("import {}", file.display()));
        friends.signs(to, &format!("sign {hash}"));
    }
    friends.sends(last, &format!("execute {hash}"))
}

fn reaches(friends: &mut Friends, key: &str, status: &str) {
    friends.until(&format!("the validator is {status}"), |_| {
        match validator(key)["status"].as_str() {
            Some(seen) if seen == status => Ok(()),
            seen => Err(seen.unwrap_or("unknown").to_owned()),
        }
    });
}

/// Sum of the withdrawals in all blocks, in wei.
fn withdrawals_to(address: &str) -> u128 {
    let block = |number: u64| {
        call(EXECUTION_PORT, "eth_getBlockByNumber", &json!([format!("{number:#x}"), false]))
    };
    let blocks =
        (1..).map(|number| block(number)["result"].take()).take_while(|block| block.is_object());
    let all = blocks.flat_map(|block| items(&block["withdrawals"]).to_vec());
    all.filter(|it| it["address"] == address.to_lowercase())
        .map(|it| quantity(&it["amount"]) * 1_000_000_000)
        .sum()
}

/// Explains each wallet's balance to the wei, and prints the table in ETH.
fn compare_balances(
    friends: &mut Friends,
    [rewards, last]: [u128; 2],
    exit_fees: [u128; OPERATORS],
) {
    let mut table = Vec::new();
    for (member, name) in NAMES.iter().enumerate() {
        let (after, gas, fee) = (balance(&wallet(member)), friends.gas[member], exit_fees[member]);
        let due = SAVINGS - CONTRIBUTION_WEI + rewards + last - gas - fee;
        friends.life.row(
            &format!("{name} has a quarter of both payouts"),
            after == due,
            &(after, due),
        );
        let amounts = [SAVINGS, CONTRIBUTION_WEI, rewards, last, gas, fee, after]
            .map(|wei| Wei::new(wei).format_eth());
        table.push(format!("| {name} | {} |", amounts.join(" | ")));
    }
    println!(
        "\n| member | before | paid | rewards | last payout | gas | fee of the exit | after |"
    );
    println!("| --- |{}\n{}", " ---: |".repeat(7), table.join("\n"));
}
