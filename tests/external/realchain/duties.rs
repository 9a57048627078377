//! From the first duty to the exit, with validators of the genesis.

use std::ops::Range;

use hearth_api::alerts::{AlertKind, Severity};
use hearth_api::duty::Mark;
use hearth_tests::{BURN_ADDRESS, pubkeys, sign_exit};
use hearth_types::DutyKind;

use crate::realchain::chain::{BEACON_PORT, Chain, FILLERS, Plan, SLOTS, slot_seconds, validator};
use crate::realchain::compare::{Blocks, Vote, records};
use crate::realchain::genesis::Fillers;
use crate::realchain::http::{number, quantity};
use crate::realchain::life::{Life, OPERATORS, create};
use crate::realchain::link::Link;
use crate::realchain::{renewal, wallet};

/// Roles of some of our validators, by their positions in the lock.
const TARGET: usize = 0;
const FORCED_OUT: usize = 1;
const MERGED_WITHIN: usize = 2;
const MERGED_AWAY: usize = 3;
const EXITING_VALIDATOR: usize = 4;

/// Slots in which all is well, and those in which operator 2 is stopped.
const HEALTHY: Range<u64> = 8..3 * SLOTS;
const ONE_STOPPED: Range<u64> = HEALTHY.end..HEALTHY.end + 43;
/// Slots in which no operator has a beacon node.
const OUTAGE: Range<u64> = ONE_STOPPED.end + 8..ONE_STOPPED.end + 58;
const FEE_CHANGE: u64 = 2 * SLOTS;

#[tokio::test]
#[ignore = "needs Geth and Prysm: `cargo xtask realchain` runs it"]
async fn duties_to_exit() {
    let folder = create(12);
    // On Gloas, a block is due a quarter of the way into its slot.
    let slot_seconds = slot_seconds(4);
    let fillers = Fillers::NoSeatFor(FILLERS + EXITING_VALIDATOR);
    let plan = Plan { slot_seconds, fillers, ..Plan::default() };
    let chain = Chain::start(folder.path(), &pubkeys(folder.path()), plan);
    let link = Link::to(BEACON_PORT);
    let mut life = Life::begin(folder, chain, [link.port; OPERATORS]);
    life.until_slot(2).await;
    wallet::fund_blobs();
    offer_blobs(&mut life, 0).await;
    requests_of_the_withdrawal_address(&mut life).await;
    offer_blobs(&mut life, 1).await;
    life.until_slot(FEE_CHANGE + 4).await;
    (0..3).for_each(|operator| {
        drop(life.ask(operator, &format!("validator fee-recipient {BURN_ADDRESS} --yes")))
    });
    exits(&mut life).await;

    life.until_slot(ONE_STOPPED.start).await;
    life.nodes[1].terminate();
    life.until_slot(ONE_STOPPED.end).await;
    life.restart(1);
    life.until_slot(OUTAGE.start).await;
    link.cut();
    life.expect("without any beacon node, the alert is critical", OUTAGE.end, async |life| {
        let alerts = life.view(0).await.alerts;
        let alert =
            alerts.iter().find(|alert| matches!(alert.kind, AlertKind::NoBeaconNode { .. }));
        (
            alert.is_some_and(|alert| alert.severity == Severity::Critical),
            alert.map(|alert| alert.title.clone()),
        )
    })
    .await;
    life.until_slot(OUTAGE.end).await;
    link.mend();
    attests_after(&mut life, "the cluster resumes by itself", OUTAGE.end).await;

    let paused = renewal::renew(&mut life).await;
    attests_after(&mut life, "the new key shares sign", paused).await;
    let end = life.chain.slot();
    life.expect("exits are shown as on the chain", 16 * SLOTS, async |life| {
        let shown: Vec<_> = life
            .validators(0)
            .await
            .iter()
            .map(|one| (one.exit_ms.is_some(), one.paid_out))
            .collect();
        let real = (FILLERS..FILLERS + life.keys.len()).map(validator);
        let real = real.map(|one| {
            (number(&one["validator"]["exit_epoch"]) < u64::MAX, number(&one["balance"]) == 0)
        });
        let real = Vec::from_iter(real);
        (real == shown && shown[EXITING_VALIDATOR] == (true, true), (shown, real))
    })
    .await;
    // An attestation can reach the chain until the end of the next epoch.
    let settled = end / SLOTS * SLOTS;
    life.until_slot(settled + SLOTS + 12).await;
    compare(&mut life, settled).await;
    life.end("duties");
}

/// Offers blobs for some of our blocks in one of the first two epochs.
async fn offer_blobs(life: &mut Life, epoch: u64) {
    for (slot, blobs) in [(8, 1), (17, 6), (24, 1), (26, 6)] {
        life.until_slot(epoch * SLOTS + slot).await;
        wallet::offer_blobs(blobs);
    }
}

async fn requests_of_the_withdrawal_address(life: &mut Life) {
    // A validator must have been active for an epoch.
    life.until_slot(SLOTS + 1).await;
    [FILLERS + TARGET, 1].into_iter().for_each(|index| wallet::consolidate(index, index));
    wallet::withdraw(FILLERS + FORCED_OUT, 0);
    life.until_slot(SLOTS + 5).await;
    for (source, target) in [
        (FILLERS + MERGED_WITHIN, FILLERS + TARGET),
        (FILLERS + MERGED_AWAY, 1),
        (2, FILLERS + TARGET),
    ] {
        wallet::consolidate(source, target);
    }
}

async fn exits(life: &mut Life) {
    wallet::withdraw(FILLERS + TARGET, 1_000);
    life.until_slot(life.chain.slot() + 4).await;
    for operator in 0..3 {
        let mut window = life.window(operator).await;
        sign_exit(&mut window, life.keys[EXITING_VALIDATOR]).await;
        sign_exit(&mut window, life.keys[TARGET]).await;
    }
    life.expect("a voluntary exit reaches the chain", HEALTHY.end, async |_| {
        let status = validator(FILLERS + EXITING_VALIDATOR)["status"].take();
        (status == "active_exiting", status)
    })
    .await;
    life.expect(
        "an exit next to a pending withdrawal shows the refusal",
        HEALTHY.end,
        async |life| {
            let shown = life.ask(0, "exit");
            (shown.contains("pending balance"), shown)
        },
    )
    .await;
    life.expect("exits by the withdrawal address are a warning", HEALTHY.end, async |life| {
        let alerts = life.view(0).await.alerts;
        let alert = alerts
            .iter()
            .find(|alert| matches!(alert.kind, AlertKind::Leaving { unsigned: 3, .. }));
        (
            alert.is_some_and(|alert| alert.severity >= Severity::Warning),
            alerts.iter().map(|alert| alert.kind.clone()).collect::<Vec<_>>(),
        )
    })
    .await;
}

async fn attests_after(life: &mut Life, what: &str, slot: u64) {
    life.expect(what, slot + 4 * SLOTS, async |life| {
        let strip = life.cluster(0).await.map(|cluster| cluster.strip).unwrap_or_default();
        let mut done =
            strip.iter().filter(|duty| duty.kind == DutyKind::Attester && duty.mark == Mark::Done);
        let first = done.find(|duty| duty.slot.get() > slot).map(|duty| duty.slot);
        (first.is_some(), first)
    })
    .await;
}

async fn compare(life: &mut Life, end: u64) {
    let blocks = Blocks::read(life);
    // With these short slots, Prysm imports some blocks after the votes are due.
    blocks.expect_no_miss(life, "all is well", &HEALTHY, Vote::Included);
    // With these short slots, a second round is too late for a block. The part with stalled nodes
    // has real slots.
    let votes = records(life, 0).await;
    let votes = votes
        .iter()
        .filter(|duty| duty.kind == DutyKind::Attester && ONE_STOPPED.contains(&duty.slot.get()));
    let missed = votes.clone().filter(|duty| duty.mark() == Mark::Missed).count();
    life.row(
        "one operator stopped: attestations",
        missed == 0,
        &format_args!("{} due, {missed} missed", votes.count()),
    );

    let ours = life.proposers.keys().filter_map(|slot| Some((*slot, blocks.payload(*slot)?)));
    let ours = Vec::from_iter(ours);
    let with_blobs = ours.iter().filter(|(_, payload)| quantity(&payload["blobGasUsed"]) > 0);
    let with_blobs = Vec::from_iter(with_blobs.map(|(slot, _)| *slot));
    life.row(
        "own blocks with blobs, before and after the fork",
        [0, 1].iter().all(|epoch| with_blobs.iter().any(|slot| slot / SLOTS == *epoch)),
        &with_blobs,
    );
    // The preferences for the epoch of the change, and for the next one, have the old address.
    let pays_another = |(slot, payload): &&(u64, serde_json::Value)| {
        let paid = payload["miner"].as_str().unwrap_or_default();
        let is_old = paid.eq_ignore_ascii_case(wallet::ACCOUNT) && *slot < FEE_CHANGE + 2 * SLOTS;
        !(is_old || (paid.eq_ignore_ascii_case(BURN_ADDRESS) && *slot >= FEE_CHANGE))
    };
    let wrong: Vec<_> = ours.iter().filter(pays_another).map(|(slot, _)| slot).collect();
    life.row(
        "blocks pay the fee recipient of their time",
        wrong.is_empty(),
        &format_args!("{} blocks, wrong {wrong:?}", ours.len()),
    );

    let all = records(life, 0).await;
    let rounds: Vec<_> = all
        .iter()
        .filter(|duty| HEALTHY.contains(&duty.slot.get()))
        .filter_map(|duty| duty.round)
        .collect();
    let first = rounds.iter().filter(|round| **round == 1).count();
    life.row(
        "all is well: decided in the first round",
        100 * first >= 99 * rounds.len(),
        &format_args!("{first} of {}", rounds.len()),
    );
    blocks.expect_same_results(life, &(HEALTHY.start..end)).await;
    blocks.expect_same_earnings(life).await;
}
