//! The owner's wallet changes the stake, by the transactions that Hearth prepares and follows.

use hearth_api::alerts::{AlertKind, Severity};
use hearth_api::stake::{FollowedRequest, RequestStage};
use hearth_tests::{LogsOfFailure, node_commands, pubkeys};
use hearth_types::GWEI_PER_ETH;

use crate::realchain::chain::{
    BEACON_PORT, Chain, EXECUTION_PORT, FILLERS, Plan, SLOTS, validator,
};
use crate::realchain::genesis::Fillers;
use crate::realchain::http::number;
use crate::realchain::life::{Life, OPERATORS, create};
use crate::realchain::refusals::{Request, expect_ignored};
use crate::realchain::{browser, deposit, safe, wallet};

/// Validators of the cluster. Its fourth one has no deposit.
const TARGET: usize = FILLERS;
const FORCED_OUT: usize = FILLERS + 1;
const STOLEN_VALIDATOR: usize = FILLERS + 2;
/// Validators of Prysm's client. The second one belongs to a Safe.
const SOLO_VALIDATOR: usize = 3;
const FOREIGN_VALIDATOR: usize = FILLERS - 1;
/// It has no withdrawal address, and is never active.
const VALIDATOR_WITHOUT_ADDRESS: usize = FILLERS + 3;

async fn followed(life: &mut Life, title: &str) -> Option<FollowedRequest> {
    life.view(0)
        .await
        .node
        .stake
        .requests
        .into_iter()
        .find(|request| request.title.starts_with(title))
}

/// Adds a row that passes once a transaction has one of these stages, with these words.
async fn reaches(life: &mut Life, title: &str, stages: &[RequestStage], words: &str, epochs: u64) {
    life.expect(
        &format!("{title}: {stages:?} {words}"),
        life.chain.slot() + epochs * SLOTS,
        async |life| {
            let request = followed(life, title).await.map(|it| (it.stage, it.text));
            (
                request
                    .as_ref()
                    .is_some_and(|(stage, text)| stages.contains(stage) && text.contains(words)),
                request,
            )
        },
    )
    .await;
}

/// Signs in the browser, and waits until the beacon chain has accepted it. Returns the data.
async fn sign(life: &mut Life, line: &str, title: &str) -> String {
    let is_request = !line.starts_with("top-up") && !line.starts_with("deposit");
    let is_simulated = !is_request || Request::from_arguments(line).is_accepted_in_simulation(life);
    let (told, sent) = browser::sign(life, &format!("validator {line}"));
    life.row(
        &format!("hearth validator {line} in a browser"),
        told.starts_with("exit status: 0") && is_simulated,
        &told,
    );
    reaches(life, title, &[RequestStage::Accepted], "", 1).await;
    sent.and_then(|sent| Some(sent["data"].as_str()?.to_owned())).unwrap_or_default()
}

fn refuses(life: &mut Life, line: &str, words: &str) {
    let told = life.ask(0, &format!("validator {line} --yes"));
    life.row(
        &format!("hearth validator {line} is refused"),
        told.starts_with("exit status: 1") && told.contains(words),
        &told,
    );
}

/// Severity and text of an operator's alert about requests that its node has not prepared.
async fn request_alert(life: &mut Life, operator: usize) -> Option<(Severity, String)> {
    let mut alerts = life.view(operator).await.alerts.into_iter();
    alerts
        .find(|alert| matches!(alert.kind, AlertKind::UnannouncedRequest { .. }))
        .map(|it| (it.severity, it.text))
}

async fn first_epoch(life: &mut Life) {
    let unknown = life.keys[3].to_string();
    expect_ignored(
        life,
        &[
            (format!("force-exit {FORCED_OUT}"), "must have been active for"),
            (format!("force-exit {unknown}"), "This validator isn't on the beacon chain"),
            (format!("compound {VALIDATOR_WITHOUT_ADDRESS}"), "has no withdrawal address"),
        ],
    )
    .await;
    sign(life, &format!("compound {TARGET}"), "Switch").await;
    refuses(
        life,
        &format!("top-up {TARGET} 3 --withdrawal-address 0x{}", "12".repeat(20)),
        "you pasted",
    );
    sign(life, &format!("top-up {TARGET} 3"), "Add 3 ETH").await;
    deposit::test_backups(life);
    life.expect("the first deposit may start", 3 * SLOTS, async |life| {
        let told = life.ask(0, "deposit");
        (told.contains("Ready."), told)
    })
    .await;
    sign(life, "deposit send", "Deposit 1 ETH").await;
    refuses(life, "deposit send", "");
    let told = life.ask(0, "validator deposit file --yes");
    life.row("the launchpad gets no file either", told.starts_with("exit status: 1"), &told);
}

async fn with_safe(life: &mut Life, address: &str) {
    let told = life.ask(0, &format!("validator withdrawal-address {address}"));
    life.row(
        "the Safe is recognized, with its owner",
        told.contains("Safe") && told.contains(wallet::ACCOUNT),
        &told,
    );
    wallet::transact(Some(address), 5 * 10_u128.pow(18), &[]);
    for (line, title) in [
        (format!("compound {FOREIGN_VALIDATOR}"), "Switch"),
        (format!("top-up {FOREIGN_VALIDATOR} 1"), "Add 1 ETH"),
    ] {
        let file = life.folder.path().join(format!("{}.json", &line[..3]));
        let told = life.ask(0, &format!("validator {line} --yes --safe {}", file.display()));
        life.row(&format!("hearth validator {line} for a Safe"), file.is_file(), &told);
        if file.is_file() {
            safe::execute(address, &file);
        }
        reaches(life, title, &[RequestStage::Accepted], "", 1).await;
    }
}

async fn consolidation(life: &mut Life) {
    let unknown = life.keys[3].to_string();
    expect_ignored(
        life,
        &[
            (format!("compound {TARGET}"), "already compound"),
            (format!("withdraw {FORCED_OUT} 1"), "This isn't a compounding validator"),
            (
                format!("consolidate {SOLO_VALIDATOR} {FORCED_OUT}"),
                "target isn't a compounding validator",
            ),
            (
                format!("consolidate {SOLO_VALIDATOR} {unknown}"),
                "target validator isn't on the beacon chain",
            ),
        ],
    )
    .await;
    life.until_slot(2 * SLOTS + 2).await;
    refuses(life, &format!("consolidate {FOREIGN_VALIDATOR} {TARGET}"), "would give it away");
    sign(life, &format!("consolidate {SOLO_VALIDATOR} {TARGET}"), "Move").await;
    let before = followed(life, "Move").await;
    life.nodes[0].terminate();
    assert!(life.nodes[0].wait(), "{}", life.nodes[0].log());
    life.restart(0);
    life.expect("a restart shows the same request", life.chain.slot() + 8, async |life| {
        let after = followed(life, "Move").await;
        (after.is_some() && after == before, after)
    })
    .await;
    life.until_slot(life.chain.slot() + 4).await;
    expect_ignored(
        life,
        &[(format!("force-exit {SOLO_VALIDATOR}"), "is exiting or has already exited")],
    )
    .await;

    life.ask(0, &format!("validator force-exit {FOREIGN_VALIDATOR} --yes"));
    refuses(life, &format!("force-exit {FOREIGN_VALIDATOR}"), "An earlier transaction");
    Request::from_arguments(&format!("force-exit {FOREIGN_VALIDATOR}")).send();
}

async fn withdrawal(life: &mut Life) {
    reaches(life, "Add 3 ETH", &[RequestStage::Done], "", 4).await;
    refuses(life, &format!("withdraw {TARGET} 0"), "above 0");
    // The wallet keeps this exit until the withdrawal waits.
    life.ask(0, &format!("validator force-exit {TARGET} --yes"));
    let data = sign(life, &format!("withdraw {TARGET} 1.5"), "Withdraw 1.5 ETH").await;
    life.row(
        "its data are the key and the amount",
        data == format!("{}0000000059682f00", life.keys[0]),
        &data,
    );
    expect_ignored(life, &[(format!("force-exit {TARGET}"), "has a pending partial withdrawal")])
        .await;
    reaches(life, "Deposit 1 ETH", &[RequestStage::Queued, RequestStage::Done], "", 4).await;
    life.expect("the second deposit may start", life.chain.slot() + 2 * SLOTS, async |life| {
        let told = life.ask(0, "deposit");
        (told.contains("The remaining deposit is 31 ETH") && told.contains("Ready."), told)
    })
    .await;
    sign(life, "deposit send", "Deposit 31 ETH").await;
    refuses(life, "deposit send", "");
}

async fn theft(life: &mut Life) {
    let last = life.chain.slot() + 2 * SLOTS;
    life.expect(
        "announced requests warn another operator, and name their author",
        last,
        async |life| {
            let requests = life.view(1).await.node.stake.unannounced;
            let have_author =
                requests.iter().all(|request| request.reason.ends_with("announced this."));
            let alert = request_alert(life, 1).await;
            let warns = alert.as_ref().is_some_and(|(severity, text)| {
                *severity == Severity::Warning
                    && text.contains(&format!("1.5 ETH is being withdrawn from validator {TARGET}"))
            });
            (warns && have_author, alert)
        },
    )
    .await;
    let alert = request_alert(life, 0).await;
    life.row("they raise no alert at their author", alert.is_none(), &alert);

    Request::from_arguments(&format!("consolidate {STOLEN_VALIDATOR} {FOREIGN_VALIDATOR}")).send();
    life.expect(
        "a move to another owner is critical",
        life.chain.slot() + 2 * SLOTS,
        async |life| {
            let alert = request_alert(life, 1).await;
            (alert.as_ref().is_some_and(|(severity, _)| *severity == Severity::Critical), alert)
        },
    )
    .await;
}

async fn ends(life: &mut Life) {
    reaches(
        life,
        &format!("Exit validator {FOREIGN_VALIDATOR}"),
        &[RequestStage::Ignored],
        "isn't the withdrawal address",
        4,
    )
    .await;
    reaches(
        life,
        &format!("Exit validator {TARGET}"),
        &[RequestStage::Ignored],
        "partial withdrawal",
        4,
    )
    .await;
    for title in
        ["Deposit 31 ETH", "Move", "Withdraw 1.5 ETH", &format!("Exit validator {FORCED_OUT}")]
    {
        reaches(life, title, &[RequestStage::Done], "", 8).await;
    }
    let balances = [TARGET, FORCED_OUT, VALIDATOR_WITHOUT_ADDRESS + 1].map(|index| {
        (number(&validator(index)["balance"]) + GWEI_PER_ETH / 4) / (GWEI_PER_ETH / 2)
    });
    life.row("the balances are 65.5, 0 and 32 ETH", balances == [131, 0, 64], &balances);
    let total = life.cluster(0).await.expect("it runs").earnings.total;
    let is_neutral =
        total.gwei.unsigned_abs() < GWEI_PER_ETH / 2 && total.deposited.get() > 34 * GWEI_PER_ETH;
    life.row("none of it is a gain or a loss", is_neutral, &total);
}

#[tokio::test]
#[ignore = "needs Geth and Prysm: `cargo xtask realchain` runs it"]
async fn stake_by_the_wallet() {
    // The genesis needs the address of the Safe. The same transactions give it on every chain.
    let address = {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let _chain = Chain::start(folder.path(), &[], Plan::default());
        safe::deploy()
    };
    let folder = create(4);
    let fillers = Fillers::LastPaysTo(address.parse().expect("an address"));
    let plan = Plan { fillers, ..Plan::default() };
    let chain = Chain::start(folder.path(), &pubkeys(folder.path())[..3], plan);
    let url = format!("http://127.0.0.1:{BEACON_PORT}");
    let mut commands = node_commands(folder.path(), OPERATORS, |_| &url);
    commands[0]
        .args(["--execution-client-rpc-endpoint", &format!("http://127.0.0.1:{EXECUTION_PORT}")]);
    let mut life = Life::with(folder, chain, commands);
    let _logs = LogsOfFailure { folder: life.folder.path().into(), name: "realchain/stake".into() };
    assert_eq!(safe::deploy(), address);
    life.until_slot(4).await;

    first_epoch(&mut life).await;
    with_safe(&mut life, &address).await;
    life.until_slot(SLOTS + 1).await;
    consolidation(&mut life).await;
    withdrawal(&mut life).await;
    theft(&mut life).await;
    life.nodes[1..].iter_mut().for_each(|node| node.terminate());
    sign(&mut life, &format!("force-exit {FORCED_OUT}"), &format!("Exit validator {FORCED_OUT}"))
        .await;
    ends(&mut life).await;
    life.end("stake");
}
