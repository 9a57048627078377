//! Rule of each kind of alert, in words.

use hearth_api::alerts::AlertKind;
use hearth_text::text;
use hearth_types::{ClockAccuracy, SSV_LOW_DAYS, SSV_URGENT_DAYS};

use super::away::{AWAY_MINUTES, AWAY_MISSES};
use super::budget::BUDGET_VOTES;
use super::engine::{Delays, SECOND};
use super::findings::OTHER_CHAIN_DUTIES;
use super::node::KEEPS_EXITING;
use super::rejections::FLOOD;
use super::upgrades::NEW_RULES_CRITICAL_DAYS;
use crate::checks::{BATTERY_LOW_MINUTES, DISK_DAYS, DISK_FULL_MIB, DISK_LOW_MIB};

/// When an alert of this kind starts and ends.
pub(super) fn why(kind: &AlertKind, delays: Delays) -> String {
    let condition = condition(kind);
    let start = match delays.raise_ms {
        0 => text!("rule.startsAtOnce", condition),
        ms => text!("rule.startsAfter", condition, time = lasting(ms)),
    };
    let end = match (kind, delays.clear_ms) {
        (AlertKind::DutiesMissed { .. }, _) => text!("rule.endsAfterDutiesInARow"),
        (AlertKind::OperatorEquivocated { .. }, _) => text!("rule.endsAfterDay"),
        (AlertKind::NodeAway { .. }, _) => text!("rule.endsAfterDayPresent"),
        (AlertKind::NotSigning { .. }, 0) => text!("rule.endsAfterDuties"),
        (AlertKind::SsvRemoved { .. }, _) => text!("rule.shownForDay"),
        (kind, _) if kind.is_event() => text!("rule.shownForHour"),
        (_, 0) => text!("rule.endsAtOnce"),
        (_, ms) => text!("rule.endsAfter", time = lasting(ms)),
    };
    let severity = match kind {
        AlertKind::OperatorOffline { .. } | AlertKind::OperatorNotSigning { .. } => {
            Some(text!("rule.criticalWithoutSpare"))
        }
        AlertKind::DiskLow { .. } => Some(text!("rule.criticalFreeSpace", mib = DISK_FULL_MIB)),
        AlertKind::OnBattery { .. } => Some(text!("rule.criticalMinutes", minutes = BATTERY_LOW_MINUTES)),
        AlertKind::NewRules { .. } => Some(text!("rule.criticalDays", days = NEW_RULES_CRITICAL_DAYS)),
        AlertKind::DutiesMissed { .. } => Some(text!("rule.criticalAfterEpochs")),
        AlertKind::SsvBalanceLow { .. } => Some(text!("rule.criticalDays", days = SSV_URGENT_DAYS)),
        AlertKind::SsvOperatorLeft { .. } => Some(text!("rule.criticalTooFewLeft")),
        _ => None,
    };
    [Some(start), Some(end), severity].into_iter().flatten().collect::<Vec<_>>().join(" ")
}

fn condition(kind: &AlertKind) -> String {
    match kind {
        AlertKind::NotSigning { reason: Some(_), .. } => text!("condition.refuses"),
        AlertKind::NotSigning { .. } => text!("condition.tooFew"),
        AlertKind::DutiesMissed { .. } => text!("condition.dutiesMissed"),
        AlertKind::BudgetUsed { .. } => text!("condition.budgetUsed", votes = BUDGET_VOTES),
        AlertKind::OperatorOffline { .. } => text!("condition.operatorOffline"),
        AlertKind::OperatorNotSigning { .. } => text!("condition.operatorNotSigning"),
        AlertKind::NodeAway { .. } => text!("condition.nodeAway", minutes = AWAY_MINUTES, missed = AWAY_MISSES),
        AlertKind::NoBeaconNode { .. } => text!("condition.noBeaconNode"),
        AlertKind::BeaconNodeDown { .. } => text!("condition.beaconNodeDown"),
        AlertKind::BeaconNodeSlow { limit_ms, .. } => text!("condition.beaconNodeSlow", limit_ms),
        AlertKind::PeerSlow { limit_ms, .. } => text!("condition.peerSlow", limit_ms),
        AlertKind::ClockOff { .. } => text!("condition.clockOff", limit_ms = ClockAccuracy::ACCEPTABLE_MS),
        AlertKind::DiskLow { .. } => text!("condition.diskLow", mib = DISK_LOW_MIB, days = DISK_DAYS),
        AlertKind::OnBattery { .. } => text!("condition.onBattery"),
        AlertKind::ChannelFails { .. } => text!("condition.channelFails"),
        AlertKind::LeftOut { .. } => text!("condition.clusterFailed"),
        AlertKind::OperatorEquivocated { .. } => text!("condition.equivocated"),
        AlertKind::IncompatibleVersion { .. } => text!("condition.incompatibleVersion"),
        AlertKind::Slashed { .. } => text!("condition.slashed"),
        AlertKind::OtherWithdrawalAddress { .. } => text!("condition.otherWithdrawalAddress"),
        AlertKind::SignedElsewhere { .. } => text!("condition.signedElsewhere"),
        AlertKind::OtherChain => text!("condition.chainSplit", duties = OTHER_CHAIN_DUTIES),
        AlertKind::Leaving { .. } => text!("condition.exiting"),
        AlertKind::ChangeRequested { .. } => text!("condition.changeRequested"),
        AlertKind::FeesWanted { .. } => text!("condition.feeRecipientProposed"),
        AlertKind::NewRules { .. } => text!("condition.networkUpgrade"),
        AlertKind::OperatorsNotReady { .. } => text!("condition.notReady"),
        AlertKind::NoBuilders { .. } => text!("condition.noBuilders"),
        AlertKind::RelayOnly { .. } => text!("condition.relayOnly"),
        AlertKind::NodeExited { .. } => text!("condition.nodeExited"),
        AlertKind::NodeKeepsExiting { .. } => text!("condition.nodeKeepsExiting", times = KEEPS_EXITING),
        AlertKind::AlertsNotSent { .. } => text!("condition.alertsNotSent"),
        AlertKind::LocalSocketFailed { .. } => text!("condition.localSocketFailed"),
        AlertKind::ClientFails { .. } => text!("condition.clientFails"),
        AlertKind::LidoExit { .. } => text!("condition.lidoExit"),
        AlertKind::UnannouncedRequest { .. } => text!("condition.unannouncedRequest"),
        AlertKind::ClientsDisk { .. } => text!("condition.clientsDisk"),
        AlertKind::CheckpointUnconfirmed { .. } => text!("condition.checkpointUnconfirmed"),
        AlertKind::ClientVersion { .. } => text!("condition.clientVersion"),
        AlertKind::SignerInNode { .. } => text!("condition.signerInNode"),
        AlertKind::SlowStart { .. } => text!("condition.slowStart"),
        AlertKind::ConnectionFlood { .. } => text!("condition.connectionFlood", connections = FLOOD),
        AlertKind::SsvBalanceLow { .. } => text!("condition.ssvBalanceLow", days = SSV_LOW_DAYS),
        AlertKind::SsvLiquidated { .. } => text!("condition.ssvLiquidated"),
        AlertKind::SsvRemoved { .. } => text!("condition.ssvRemoved"),
        AlertKind::SsvOperatorLeft { .. } => text!("condition.ssvOperatorLeft"),
        AlertKind::SsvFeeAnnounced { .. } => text!("condition.ssvFeeAnnounced"),
        AlertKind::SsvCopied { .. } => text!("condition.ssvCopied"),
        AlertKind::SsvIgnored { .. } => text!("condition.ssvIgnored"),
        AlertKind::SsvRegistry { .. } => text!("condition.ssvRegistry"),
        AlertKind::SsvLeftOut { .. } => text!("condition.ssvLeftOut"),
        AlertKind::SsvUnknown { .. } => text!("condition.ssvUnknown"),
        AlertKind::SsvUnread => text!("condition.ssvUnread"),
        AlertKind::UpdateUndone { .. } => text!("condition.updateUndone"),
    }
}

fn lasting(ms: u64) -> String {
    match ms / SECOND {
        minutes if minutes % 60 == 0 => text!("time.wholeMinutes", n = minutes / 60),
        seconds => text!("time.seconds", n = seconds),
    }
}

#[cfg(test)]
mod tests {
    use super::super::engine::{AT_ONCE, MINUTE};
    use super::*;

    #[test]
    fn rules_have_the_delays_of_the_alert() {
        let offline = AlertKind::OperatorOffline { seat: 2, name: "Maya".into(), here: 3, needed: 3 };
        let delays = Delays { raise_ms: 3 * MINUTE, clear_ms: MINUTE };
        assert!(why(&offline, delays).starts_with(
            "Starts when an operator is offline for 3 minutes. Ends when that has been over for 1 minute. Critical"
        ));
        let disk = AlertKind::DiskLow { free_mib: 1, full_in_days: None };
        assert!(why(&disk, AT_ONCE).starts_with("Starts as soon as less than "));
        let battery = AlertKind::OnBattery { minutes_left: None };
        let delays = Delays { raise_ms: 30 * SECOND, clear_ms: 0 };
        assert!(why(&battery, delays).starts_with(
            "Starts when the computer runs on its battery for 30 seconds. Ends as soon as that is over."
        ));
    }
}

#[cfg(test)]
mod manual {
    use std::collections::BTreeSet;

    use hearth_api::alerts::AlertKind;
    use hearth_api::view::NodeView;
    use hearth_text::capitalized;
    use hearth_types::system::System;

    use super::condition;
    use crate::alerts::words;
    use crate::runbook::{Situation, runbook};

    #[test]
    fn manual_lists_every_alert() {
        let mut page = String::from(
            "# Alerts\n\nNames and numbers are examples. `hearth alerts fix CODE` shows the steps against an alert.\n\n\
             | Alert | Code | Condition | What to do |\n| --- | --- | --- | --- |\n",
        );
        let mut listed = BTreeSet::new();
        for kind in crate::runbook::examples() {
            let (title, _, action) = words::of(&kind);
            let condition = capitalized(&condition(&kind));
            let action = action.unwrap_or_else(|| first_step(&kind));
            if listed.insert(title.clone()) {
                page += &format!("| {title} | `{}` | {condition}. | {action} |\n", kind.code());
            }
        }
        hearth_testkit::assert_generated("docs/alert-list.md", &page);
    }

    /// First step of the runbook, for an alert without an action of its own.
    fn first_step(kind: &AlertKind) -> String {
        let view = NodeView::default();
        let now =
            Situation { view: &view, cluster: None, over: false, stopped_at: None, system: System::Linux };
        runbook(kind, &now).into_iter().next().expect("each runbook has a step").say
    }
}
