//! Formats the state of a cluster's deposit, the checklist before it, and the next step.
//!
//! A *seat* is one operator's place in the cluster. An operator who starts a deposit *announces* it
//! to the others, so that nobody pays twice. The *verdict* is the node's decision on whether it's
//! safe to pay.

use hearth_api::deposit::{
    BackupCheck, ChainCheck, DepositStep, DepositWord, FetchDepositsReply, LockCheck,
    SignDepositsReply,
};
use hearth_api::deposit_checklist::{ChecklistItem, open_checklist_items};
use hearth_api::earnings::Coin;
use hearth_api::payment::DepositVerdict;
use hearth_api::view::{ClusterView, OperatorStatus};
use hearth_text::text;
use hearth_types::Gwei;

use super::DepositContext;
use super::overrides::with_override_hint;
use crate::commands::validator::stake::address::summary;
use crate::output::{self, CheckMark};
use crate::words::{deposit_queue, moment};

/// Advice to an operator who reported this deposit as sent. The chain may not have it yet.
const SENT: &str = "You've sent a deposit. Wait until it appears on chain. If you didn't send it, \
     or it's already finalized, run: hearth validator deposit undo";
/// Advice to an operator who announced this deposit, and has not reported it as sent.
const BEGUN: &str = "You announced this deposit. To see it: hearth validator transactions. If \
     you've submitted its file, run: hearth validator deposit done. Otherwise, run: \
     hearth validator deposit undo";
/// Advice to a member of a shared stake.
pub(super) const SHARED: &str = "This stake is shared, so only its Safe can make the deposit. For \
     the next step, run: hearth safe";

/// What has to happen before the next deposit, one sentence each. Empty if nothing is missing.
pub(super) fn obstacles(known: &DepositContext) -> Vec<String> {
    let DepositContext { cluster, backup_tested, .. } = known;
    match &cluster.deposit.step {
        DepositStep::First { .. } | DepositStep::Rest { .. } if known.reply.lido.is_none() => {}
        // If no operator should deposit now, the checklist doesn't matter.
        _ => return vec![step(known)],
    }

    let open = open_checklist_items(&cluster.seats, *backup_tested).into_iter();
    Vec::from_iter(open.map(|(item, seat)| {
        match item {
            ChecklistItem::OwnBackup => {
                "Your backup hasn't been tested. To create and test one: hearth backup create FILE"
                    .into()
            }
            ChecklistItem::KeyShare => {
                format!("{}: {}", subject(seat), describe_lock_state(seat, cluster))
            }
            ChecklistItem::Backup => format!("{}: {}", subject(seat), backup(seat)),
            ChecklistItem::Chain => format!("{}: {}", subject(seat), describe_duty_readiness(seat)),
        }
    }))
}

/// Name of an operator at the start of a line.
fn subject(seat: &OperatorStatus) -> String {
    if seat.me { "This node".into() } else { seat.called_first() }
}

/// Removes the final period of a text from the catalog.
fn without_period(sentence: &str) -> String {
    sentence.trim_end_matches('.').to_owned()
}

/// Whether an operator's node can perform duties, as the end of "Maya: …".
fn describe_duty_readiness(seat: &OperatorStatus) -> String {
    let name = seat.called();
    without_period(&match seat.chain {
        ChainCheck::Following => text!("common.chainCheck.following"),
        ChainCheck::Unknown => text!("common.chainCheck.unknown"),
        ChainCheck::NoExecution => text!("common.chainCheck.no_execution"),
        ChainCheck::Syncing => text!("common.chainCheck.syncing"),
        ChainCheck::NoBeaconNode => text!("common.chainCheck.no_beacon_node"),
        ChainCheck::Offline => text!("common.chainCheck.offline"),
        ChainCheck::Incompatible => text!("common.chainCheck.incompatible"),
        ChainCheck::NotReported => text!("common.chainCheck.not_reported", name),
    })
}

/// Whether another operator has a tested backup, as the end of "Maya: …".
fn backup(seat: &OperatorStatus) -> String {
    without_period(&match seat.backup {
        BackupCheck::Tested => text!("common.backupCheck.tested"),
        BackupCheck::Confirmed => text!("common.backupCheck.confirmed"),
        BackupCheck::Missing => text!("common.backupCheck.missing"),
        BackupCheck::NotReported => format!(
            "{} Ask whether they have a tested one, and then run: \
             hearth validator deposit confirm {} --backup",
            text!("common.backupCheck.not_reported"),
            seat.number
        ),
    })
}

/// This operator's announcement of the current deposit, if they made one.
pub(super) fn own_announcement(cluster: &ClusterView) -> Option<&DepositWord> {
    let me = cluster.seats.iter().find(|seat| seat.me)?.number;
    cluster.deposit.said.iter().find(|word| word.seat == me)
}

/// The other operators' announcements of the current deposit, one sentence each.
pub(super) fn other_announcements(cluster: &ClusterView, now_ms: u64) -> Vec<String> {
    let mine =
        |word: &&DepositWord| cluster.seats.iter().any(|seat| seat.me && seat.number == word.seat);
    let said = cluster.deposit.said.iter().filter(|word| !mine(word));
    said.map(|word| {
        let seat = cluster.seats.iter().find(|seat| seat.number == word.seat);
        let name =
            seat.map_or_else(|| format!("Operator {}", word.seat), OperatorStatus::called_first);
        let at = moment(word.at_ms, now_ms);
        if word.made {
            format!("{name} made this deposit at {at}.")
        } else {
            format!("{name} started making this deposit at {at}.")
        }
    })
    .collect()
}

/// The other operators' announcements, followed by advice about this operator's own.
pub(super) fn announcements(cluster: &ClusterView, now_ms: u64) -> Vec<String> {
    let own = own_announcement(cluster).map(|word| if word.made { SENT } else { BEGUN }.to_owned());
    other_announcements(cluster, now_ms).into_iter().chain(own).collect()
}

/// State of an operator's lock and key share, as the end of "Maya: …".
fn describe_lock_state(seat: &OperatorStatus, cluster: &ClusterView) -> String {
    let compare = || {
        format!(
            "Compare the lock hash with this operator ({}), then run: \
             hearth validator deposit confirm {}",
            cluster.id.abbreviated(),
            seat.number
        )
    };
    without_period(&match seat.lock {
        LockCheck::Proven => text!("common.lockCheck.proven"),
        LockCheck::Confirmed => text!("common.lockCheck.confirmed"),
        LockCheck::Unknown if seat.is_online() => text!("common.lockCheck.connected"),
        LockCheck::Unknown => text!("common.lockCheck.unknown"),
        LockCheck::NotReported => {
            format!("{} {}", text!("common.lockCheck.not_reported"), compare())
        }
        LockCheck::InValidatorClient => {
            format!("{} {}", text!("common.lockCheck.in_validator_client"), compare())
        }
        LockCheck::OtherLock => text!("common.lockCheck.other_lock"),
        LockCheck::NoKeyShare => text!("common.lockCheck.no_key_share"),
    })
}

/// Describes how far the deposit has come on chain, without a final period.
pub(super) fn step(
    DepositContext { cluster, reply, lacks_finality, has_bls_ended, .. }: &DepositContext,
) -> String {
    let money = |amount: &Gwei| Coin::for_network(&reply.network).exact(amount.get());
    match &cluster.deposit.step {
        DepositStep::Unknown | DepositStep::First { .. } | DepositStep::Rest { .. }
            if reply.lido.is_some() =>
        {
            if let Some(reason) = &reply.withheld {
                let reason = with_override_hint(reason, reply.overridable);
                return format!(
                    "Do not upload a deposit file to Lido. {}",
                    reason.trim_end_matches('.')
                );
            }

            let page = reply.lido.as_deref().unwrap_or_default();
            let file = reply.files.first();
            format!(
                "Lido provides the stake. Do not deposit, because Lido would keep your ETH. Once \
                 all backups are tested, pay the bond at {page} and upload {}",
                file.map_or("another operator's deposit file", |file| &file.path)
            )
        }
        DepositStep::Unknown => {
            "The chain's state is unknown. Your node needs a beacon node".into()
        }
        DepositStep::First { .. } if *has_bls_ended => {
            without_period(&text!("task.notFoundAfterFork"))
        }
        DepositStep::First { amount, whole: true, .. } => format!(
            "No deposit yet. This plan has no small first deposit. The full {} is sent at once, so \
             the withdrawal address can't be verified beforehand",
            money(amount)
        ),
        DepositStep::First { amount, blind, .. } => format!(
            "No deposit yet. A small first deposit of {} sets the withdrawal address permanently{}",
            money(amount),
            if *blind {
                ". Your beacon node doesn't report pending deposits, so this one won't be visible \
                 until the validator exists"
            } else {
                ""
            }
        ),
        DepositStep::Settling { .. } if *lacks_finality => {
            "The first deposit is in a recent block. Wait until the chain is finalizing \
             again"
                .into()
        }
        DepositStep::Settling { .. } => {
            "The first deposit is in a recent block. Wait until it's finalized, which takes about \
             15 minutes"
                .into()
        }
        DepositStep::Rest { missing, .. } => {
            format!(
                "The withdrawal address on chain matches your plan. The remaining deposit is {}",
                money(missing)
            )
        }
        DepositStep::Complete => {
            "The planned stake has been deposited. Do not deposit again".into()
        }
        DepositStep::Vanished => without_period(&text!("payment.vanished")),
        DepositStep::Elsewhere { found, planned, .. } => format!(
            "DO NOT DEPOSIT. The withdrawal address on chain is {found}, but your plan says \
             {planned}. Call the other operators"
        ),
    }
}

/// Like [`step`], combined with the verdict. The step comes from a single beacon node and the
/// verdict from all of them, so the verdict replaces the step unless it is `Pay` or `Manager`.
fn checked_step(known: &DepositContext, verdict: Option<&DepositVerdict>) -> String {
    match verdict {
        None => format!("{}.", step(known)),
        Some(DepositVerdict::Pay { next }) => {
            format!("{}.\n  Address    {}", step(known), summary("", &next.controller))
        }
        Some(DepositVerdict::Manager { reason, .. }) => {
            format!("{}.\n  Address    {reason}", step(known))
        }
        Some(DepositVerdict::Refuse { reason, overridable }) => {
            with_override_hint(reason, *overridable)
        }
        Some(DepositVerdict::Lido { reason, .. } | DepositVerdict::Unknown { reason }) => {
            reason.clone()
        }
    }
}

/// The output of `hearth validator deposit`.
pub(super) fn text(
    known: &DepositContext,
    verdict: Option<&DepositVerdict>,
    now_ms: u64,
) -> String {
    let DepositContext { cluster, reply, .. } = known;
    let count = usize::try_from(cluster.validators).unwrap_or(usize::MAX);
    let validators = output::counted(count, "validator");

    let mut lines = vec![
        format!("{}: {validators} on {}", cluster.name, reply.network),
        format!("  Chain      {}", checked_step(known, verdict)),
    ];
    lines.extend(reply.warnings.iter().map(|warning| format!("  Warning    {warning}")));
    if let Some(queue) = &cluster.deposit.queue {
        let note = if queue.active_ms.is_some() {
            " This is an estimate, and may change as the queue moves."
        } else {
            ""
        };
        lines.push(format!("  Queue      {}.{note}", deposit_queue(queue, now_ms)));
    }

    // An announcement stays until the deposit's block is finalized, but once the deposit is on
    // chain, the "Chain" line is more informative.
    if !matches!(cluster.deposit.step, DepositStep::Settling { .. } | DepositStep::Complete) {
        for announced in announcements(cluster, now_ms) {
            lines.push(format!("  Announced  {announced}"));
        }
    }

    if cluster.deposit.step != DepositStep::Complete {
        lines.push("\nChecklist".into());
        lines.extend(checklist(known));
    }

    if cluster.shared.is_some() {
        lines.push(SHARED.into());
    } else if obstacles(known).is_empty() && cluster.deposit.said.is_empty() {
        lines.extend(verdict.and_then(advice).map(str::to_owned));
    }
    lines.join("\n")
}

/// One row for each item that the operators complete before a deposit.
fn checklist(DepositContext { cluster, backup_tested, .. }: &DepositContext) -> Vec<String> {
    let open = open_checklist_items(&cluster.seats, *backup_tested);
    let row = |item, title: &str, seat: &OperatorStatus, state: &str| {
        let mark = if open.iter().any(|(it, awaited)| *it == item && awaited.number == seat.number)
        {
            CheckMark::Fail
        } else if item == ChecklistItem::Chain && seat.chain != ChainCheck::Following {
            // The operator's node doesn't report this, which doesn't hold up the deposit.
            CheckMark::Note
        } else {
            CheckMark::Pass
        };
        format!("  {mark}  {title:<9}  {}: {state}.", subject(seat))
    };
    let own_backup = if *backup_tested {
        "backup tested"
    } else {
        "backup not tested. To create and test one: hearth backup create FILE"
    };

    let mut lines = Vec::new();
    for seat in &cluster.seats {
        lines.push(if seat.me {
            row(ChecklistItem::OwnBackup, "Backups", seat, own_backup)
        } else {
            row(ChecklistItem::Backup, "Backups", seat, &backup(seat))
        });
    }
    for seat in cluster.seats.iter().filter(|seat| !seat.me) {
        let state = describe_lock_state(seat, cluster);
        lines.push(row(ChecklistItem::KeyShare, "Operators", seat, &state));
    }
    for seat in &cluster.seats {
        lines.push(row(ChecklistItem::Chain, "Duties", seat, &describe_duty_readiness(seat)));
    }
    lines
}

/// The command to run next, if the verdict allows a deposit.
const fn advice(verdict: &DepositVerdict) -> Option<&'static str> {
    match verdict {
        DepositVerdict::Pay { .. } => Some(
            "Ready. The owner of the withdrawal address should run: \
             hearth validator deposit send --browser\nOr, for the launchpad: \
             hearth validator deposit file",
        ),
        DepositVerdict::Manager { .. } => {
            Some("To get the deposit data, run: hearth validator deposit file --manager")
        }
        DepositVerdict::Lido { .. }
        | DepositVerdict::Refuse { .. }
        | DepositVerdict::Unknown { .. } => None,
    }
}

pub(super) fn describe_signed_deposits(
    SignDepositsReply { deposits }: &SignDepositsReply,
) -> String {
    let deposits = output::counted(usize::try_from(*deposits).unwrap_or(usize::MAX), "deposit");
    format!(
        "Signed {deposits}. Once enough operators have signed the same amounts, run: \
         hearth validator deposit fetch"
    )
}

/// Describes the result of collecting the operators' partial signatures from Obol's API.
pub(super) fn describe_fetched_deposits(
    FetchDepositsReply { files, incomplete, elsewhere }: &FetchDepositsReply,
) -> String {
    let result = if files.is_empty() {
        "There are no new deposits."
    } else {
        "Your node has saved new deposits.\n\
         To check and pay the next one: hearth validator deposit\n\
         To add stake to an active validator: hearth validator top-up"
    };

    let mut lines = vec![result.to_owned()];
    if *incomplete > 0 {
        lines.push(format!("Not signed by enough operators: {incomplete}"));
    }
    if *elsewhere > 0 {
        lines.push(format!(
            "Ignored because they were signed for a different withdrawal address: {elsewhere}"
        ));
        lines.push("Call the other operators.".into());
    }
    lines.join("\n")
}

#[cfg(test)]
mod tests {
    use hearth_api::controller::{ControllerKind, StakeAddressReply};
    use hearth_api::deposit::{DepositDetail, DepositFile, DepositReply, DepositView};
    use hearth_api::payment::NextDeposit;
    use hearth_api::view::ClusterStage;
    use hearth_testkit::cluster_view;
    use hearth_types::{ClusterId, ValidatorPubkey};

    use super::*;

    fn eths(amount: u64) -> Gwei {
        Gwei::new(amount * 1_000_000_000)
    }

    fn known(step: DepositStep, lock: LockCheck) -> DepositContext {
        let seat = |number, me, lock| OperatorStatus {
            number,
            me,
            lock,
            chain: ChainCheck::Following,
            backup: BackupCheck::Tested,
            nickname: Some(if me { "Maya" } else { "Sam" }.into()),
            ..OperatorStatus::default()
        };
        let file = |amount| DepositFile {
            path: format!("/data/{amount}"),
            hash: String::new(),
            deposits: vec![DepositDetail {
                pubkey: ValidatorPubkey::new([1; 48]),
                amount: eths(amount),
                withdrawal_address: "0x000000000000000000000000000000000000dEaD".into(),
            }],
        };
        let reply = DepositReply {
            network: "hoodi".into(),
            launchpad: Some("https://launchpad".into()),
            top_up: Some("https://launchpad/top-up".into()),
            files: vec![file(1), file(32)],
            ..DepositReply::default()
        };
        let cluster = ClusterView {
            id: ClusterId::new([7; 32]),
            name: "Supper".into(),
            stage: ClusterStage::Queued,
            needed: 2,
            threshold: 2,
            seats: vec![seat(1, true, LockCheck::Proven), seat(2, false, lock)],
            deposit: DepositView { step, ..DepositView::default() },
            ..cluster_view()
        };
        DepositContext {
            cluster,
            reply,
            backup_tested: true,
            lacks_finality: false,
            has_bls_ended: false,
        }
    }

    /// Text with a verdict that allows the deposit.
    fn payable(known: &DepositContext) -> String {
        text(known, Some(&pay(1)), 0)
    }

    fn pay(eth: u64) -> DepositVerdict {
        let controller = StakeAddressReply {
            found_client: None,
            kind: ControllerKind::Account,
            summary: String::new(),
            details: Vec::new(),
            warning: false,
        };
        let next = NextDeposit {
            validator: ValidatorPubkey::new([1; 48]),
            has_transaction: true,
            file_amount: Some(eths(eth)),
            controller,
        };
        DepositVerdict::Pay { next }
    }

    fn first() -> DepositStep {
        DepositStep::First { validators: 1, amount: eths(1), whole: false, blind: false }
    }

    #[test]
    fn fetch_names_the_checked_way_and_no_file() {
        let files = vec!["deposit-data-8eth.json".into()];
        let shown =
            describe_fetched_deposits(&FetchDepositsReply { files, incomplete: 0, elsewhere: 0 });
        assert!(shown.contains("hearth validator deposit") && !shown.contains(".json"), "{shown}");
    }

    #[test]
    fn rest_follows_only_if_the_chain_has_the_planned_address() {
        let rest = DepositStep::Rest { validators: 1, amount: eths(32), missing: eths(31) };
        assert!(
            [first(), rest]
                .into_iter()
                .all(|step| obstacles(&known(step, LockCheck::Proven)).is_empty())
        );
        let elsewhere =
            DepositStep::Elsewhere { validators: 1, found: "0x1".into(), planned: "0x2".into() };
        for step in [
            DepositStep::Unknown,
            DepositStep::Settling { validators: 1 },
            DepositStep::Complete,
            elsewhere,
        ] {
            let known = known(step.clone(), LockCheck::Proven);
            assert!(!obstacles(&known).is_empty(), "{step:?}");
            let listed = crate::commands::validator::deposit::state_json(&known, None)["files"]
                .as_array()
                .unwrap()
                .len();
            assert_eq!(
                listed,
                if matches!(step, DepositStep::Complete) { 2 } else { 0 },
                "{step:?}"
            );
        }
    }

    #[test]
    fn json_lists_no_file_that_start_would_refuse() {
        let listed = |known: &DepositContext, eth| {
            let json = crate::commands::validator::deposit::state_json(known, Some(&pay(eth)));
            let paths = Vec::from_iter(
                json["files"].as_array().unwrap().iter().map(|it| it["path"].clone()),
            );
            assert_eq!(paths.is_empty(), json["withheld"].is_string(), "{json}");
            let verdict = if paths.is_empty() { "refuse" } else { "pay" };
            assert_eq!(json["verdict"]["kind"], verdict, "{json}");
            paths
        };
        let ready = || known(first(), LockCheck::Proven);
        assert_eq!(listed(&ready(), 1), ["/data/1"]);
        assert_eq!(listed(&ready(), 32), ["/data/32"], "the verdict is newer than the step");

        let faults: [fn(&mut DepositContext); 6] = [
            |it| it.cluster.deposit.said = vec![DepositWord { seat: 2, made: true, at_ms: 0 }],
            |it| it.cluster.deposit.said = vec![DepositWord { seat: 1, made: false, at_ms: 0 }],
            |it| it.backup_tested = false,
            |it| it.cluster.seats[1].backup = BackupCheck::Missing,
            |it| it.cluster.seats[1].lock = LockCheck::OtherLock,
            |it| it.cluster.seats[1].chain = ChainCheck::Offline,
        ];
        for (number, fault) in faults.into_iter().enumerate() {
            let mut known = ready();
            fault(&mut known);
            assert!(listed(&known, 1).is_empty(), "fault {number}");
        }
    }

    #[test]
    fn no_deposit_starts_if_lido_brings_the_stake() {
        let mut known = known(first(), LockCheck::Proven);
        known.reply.lido = Some("https://csm".into());
        known.reply.files.remove(0);
        assert!(obstacles(&known).concat().contains("bond at https://csm and upload /data/32"));
        assert!(!payable(&known).contains("hearth validator deposit file"));

        known.reply.files.clear();
        known.reply.withheld = Some("A key share was copied.".into());
        let shown = payable(&known);
        assert!(shown.contains("was copied") && !shown.contains("https://csm"), "{shown}");
    }

    #[test]
    fn terminal_is_not_ready_while_the_verdict_is_against_the_deposit() {
        let known = known(
            DepositStep::Rest { validators: 1, amount: eths(32), missing: eths(31) },
            LockCheck::Proven,
        );
        assert!(payable(&known).contains("Ready."));

        let reason = "The second beacon node differs.".to_owned();
        for verdict in [
            DepositVerdict::Refuse { reason: reason.clone(), overridable: None },
            DepositVerdict::Unknown { reason: reason.clone() },
        ] {
            assert_eq!(
                crate::commands::validator::deposit::state_json(&known, Some(&verdict))["files"],
                serde_json::json!([])
            );
            let text = text(&known, Some(&verdict), 0);
            assert!(
                text.contains(&reason) && !text.contains("Ready") && !text.contains("31 ETH"),
                "{text}"
            );
        }
    }

    #[test]
    fn operators_with_an_unconfirmed_lock_are_listed_with_advice() {
        for (lock, ready, said) in [
            (LockCheck::Proven, true, "key share proven"),
            (LockCheck::Confirmed, true, "confirmed by you"),
            (LockCheck::Unknown, false, "needs to be running"),
            (LockCheck::NotReported, false, "hearth validator deposit confirm 2"),
            (LockCheck::InValidatorClient, false, "hearth validator deposit confirm 2"),
            (LockCheck::OtherLock, false, "Do not deposit"),
            (LockCheck::NoKeyShare, false, "Do not deposit"),
        ] {
            let known = known(first(), lock);
            assert_eq!(obstacles(&known).is_empty(), ready, "{lock:?}");
            let text = payable(&known);
            assert!(text.contains(said) && text.contains("Sam"), "{lock:?}: {text}");
            let mark = if ready { "[ ok ]" } else { "[FAIL]" };
            assert!(text.contains(&format!("{mark}  Operators  Sam")), "{lock:?}: {text}");
            assert_eq!(text.contains("hearth validator deposit file"), ready, "{lock:?}: {text}");
        }
    }

    #[test]
    fn deposit_waits_for_the_backup_of_every_operator() {
        let open = |backup| {
            let mut known = known(first(), LockCheck::Proven);
            known.cluster.seats[1].backup = backup;
            obstacles(&known).join("\n")
        };
        assert_eq!([open(BackupCheck::Tested), open(BackupCheck::Confirmed)], ["", ""]);
        assert!(open(BackupCheck::Missing).starts_with("Sam: has no tested backup"));
        assert!(
            open(BackupCheck::NotReported).ends_with("hearth validator deposit confirm 2 --backup")
        );
    }

    #[test]
    fn deposit_waits_for_every_operator_that_cannot_perform_duties() {
        for (chain, ready, said) in [
            (ChainCheck::Following, true, ": is synced"),
            (ChainCheck::Unknown, false, "Wait a minute"),
            (ChainCheck::NoExecution, false, "Start the execution client"),
            (ChainCheck::Syncing, false, "still syncing"),
            (ChainCheck::NoBeaconNode, false, "no working beacon node"),
            (ChainCheck::Offline, false, "is offline"),
            (ChainCheck::Incompatible, false, "Ask them to update"),
            (ChainCheck::NotReported, true, "whether their beacon node is synced."),
        ] {
            for (position, name) in ["This node", "Sam"].into_iter().enumerate() {
                let mut known = known(first(), LockCheck::Proven);
                known.cluster.seats[position].chain = chain;
                assert_eq!(obstacles(&known).is_empty(), ready, "{chain:?}");
                let text = payable(&known);
                let line = text
                    .lines()
                    .find(|line| line.contains(&format!("Duties     {name}:")))
                    .unwrap();
                assert!(line.contains(said), "{chain:?}: {line}");
                assert_eq!(line.contains("[FAIL]"), !ready, "{line}");
                assert_eq!(line.contains("[ ok ]"), chain == ChainCheck::Following, "{line}");
                assert_eq!(
                    text.contains("hearth validator deposit file"),
                    ready,
                    "{chain:?}: {text}"
                );
            }
        }
    }

    #[test]
    fn announcements_of_others_are_separate_from_own() {
        let mut known = known(first(), LockCheck::Proven);
        known.cluster.deposit.said = vec![DepositWord { seat: 2, made: true, at_ms: 0 }];
        assert!(other_announcements(&known.cluster, 0)[0].starts_with("Sam made this deposit"));
        known.cluster.deposit.said = vec![DepositWord { seat: 1, made: false, at_ms: 0 }];
        assert!(other_announcements(&known.cluster, 0).is_empty());
        assert!(payable(&known).contains("hearth validator deposit undo"));
        known.cluster.deposit.said = vec![DepositWord { seat: 1, made: true, at_ms: 0 }];
        assert!(!payable(&known).contains("Ready"), "it would be paid twice");
        assert!(payable(&known).contains(SENT));
    }

    #[test]
    fn amounts_are_in_the_currency_of_the_network() {
        let rest = DepositStep::Rest { validators: 1, amount: eths(32), missing: eths(31) };
        for (network, missing) in [("hoodi", "31 ETH"), ("gnosis", "0.96875 GNO")] {
            let mut known = known(rest.clone(), LockCheck::Proven);
            known.reply.network = network.into();
            assert!(payable(&known).contains(missing), "{network}: {}", payable(&known));
        }
    }
}
