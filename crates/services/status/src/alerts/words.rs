//! Texts of the alerts.

use hearth_api::alerts::AlertKind;
use hearth_api::beacons::BeaconState;
use hearth_text::{capitalized, text};

use super::upgrades::{date, new_rules_action, not_ready_text};
use crate::checks::{beacon_remedy, beacon_state};

/// Effect of the next operator that goes offline.
fn outlook(here: u8, needed: u8) -> String {
    match here.saturating_sub(needed) {
        0 => text!("alert.outlook.none"),
        spare => text!("alert.outlook.spare", n = spare),
    }
}

/// Name of an operator at the start of a sentence. A name that the operator chose stays as it is.
fn subject(seat: u8, name: &str) -> String {
    let is_number = name == text!("operator.number", number = seat);
    if is_number { capitalized(name) } else { name.to_owned() }
}

/// Cost of missed duties. The same sentence follows an alert as the cost of waiting, and is shown only once.
fn cost_of_misses() -> String {
    text!("runbook.wait.misses")
}

/// Title, text and action.
pub(super) fn of(kind: &AlertKind) -> (String, String, Option<String>) {
    match kind {
        AlertKind::NotSigning { reason: Some(reason), .. } => (
            text!("alert.refuses.title"),
            text!("alert.refuses.text", reason),
            Some(text!("alert.refuses.action")),
        ),
        AlertKind::NotSigning { here, needed, missing, .. } => (
            text!("alert.tooFew.title"),
            text!("alert.tooFew.text", here, needed, names = missing.join(", "), cost = cost_of_misses()),
            // If this node sees no other operator, the cause is probably on this side.
            (*here <= 1).then(|| text!("alert.tooFew.action")),
        ),
        AlertKind::DutiesMissed { missed } => (
            text!("alert.dutiesMissed.title"),
            text!("alert.dutiesMissed.text", n = missed, cost = cost_of_misses()),
            Some(text!("alert.dutiesMissed.action")),
        ),
        AlertKind::BudgetUsed { used, allowed } => (
            text!("alert.budgetUsed.title"),
            text!("alert.budgetUsed.text", used, allowed, cost = cost_of_misses()),
            Some(text!("alert.budgetUsed.action")),
        ),
        AlertKind::OperatorOffline { seat, name, here, needed } => (
            text!("alert.operatorOffline.title", name = subject(*seat, name)),
            text!("alert.operatorOffline.text", here, needed, outlook = outlook(*here, *needed)),
            None,
        ),
        AlertKind::OperatorNotSigning { seat, name, here, needed } => (
            text!("alert.operatorNotSigning.title", name = subject(*seat, name)),
            text!("alert.operatorNotSigning.text", name, here, needed, outlook = outlook(*here, *needed)),
            Some(text!("alert.operatorNotSigning.action", name)),
        ),
        AlertKind::NodeAway { minutes, asleep, missed, unknown } => {
            let time = match (minutes / 60, minutes % 60) {
                (0, minutes) => text!("time.minutes", minutes),
                (hours, minutes) => text!("time.hours", hours, minutes),
            };
            let result = match (missed, unknown) {
                (0, 0) => text!("alert.nodeAway.allDone"),
                (missed, 0) => text!("alert.nodeAway.missed", missed),
                (0, unknown) => text!("alert.nodeAway.unknown", unknown),
                (missed, unknown) => text!("alert.nodeAway.missedAndUnknown", missed, unknown),
            };
            let (title, action) = if *asleep {
                (text!("alert.nodeAway.slept", time), text!("alert.nodeAway.sleptAction"))
            } else {
                (text!("alert.nodeAway.off", time), text!("alert.nodeAway.offAction"))
            };
            (title, text!("alert.nodeAway.text", result), Some(action))
        }
        AlertKind::NoBeaconNode { outdated: 1.., .. } => (
            text!("alert.noBeaconNode.title"),
            text!("alert.noBeaconNode.outdated"),
            Some(text!("alert.noBeaconNode.outdatedAction")),
        ),
        AlertKind::NoBeaconNode { state: BeaconState::Unknown | BeaconState::Silent, .. } => (
            text!("alert.noBeaconNode.title"),
            text!("alert.noBeaconNode.text"),
            Some(text!("alert.noBeaconNode.action")),
        ),
        AlertKind::NoBeaconNode { state, .. } => (
            text!("alert.noBeaconNode.title"),
            text!("alert.noBeaconNode.state", state = beacon_state(*state)),
            Some(beacon_remedy(*state)),
        ),
        AlertKind::BeaconNodeDown { url, outdated: true, .. } => (
            text!("alert.beaconNodeOutdated.title"),
            text!("alert.beaconNodeOutdated.text", url),
            Some(text!("alert.beaconNodeOutdated.action")),
        ),
        AlertKind::BeaconNodeDown { url, state, .. } => {
            let state = if *state == BeaconState::Unknown { BeaconState::Silent } else { *state };
            (
                text!("alert.beaconNodeDown.title"),
                text!("alert.beaconNodeDown.text", url, state = beacon_state(state)),
                Some(beacon_remedy(state)),
            )
        }
        AlertKind::BeaconNodeSlow { url, limit_ms } => {
            (text!("alert.beaconNodeSlow.title"), text!("alert.beaconNodeSlow.text", url, limit_ms), None)
        }
        AlertKind::PeerSlow { name, limit_ms, .. } => {
            (text!("alert.peerSlow.title", name), text!("alert.peerSlow.text", name, limit_ms), None)
        }
        AlertKind::ClockOff { offset_ms } => (
            text!("alert.clockOff.title", offset_ms = offset_ms.unsigned_abs()),
            text!("alert.clockOff.text"),
            Some(text!("alert.clockOff.action")),
        ),
        AlertKind::DiskLow { free_mib, full_in_days } => (
            match full_in_days {
                Some(days) => text!("alert.diskLow.fullSoon", days),
                None => text!("alert.diskLow.title", free_mib),
            },
            text!("alert.diskLow.text"),
            Some(text!("alert.diskLow.action")),
        ),
        AlertKind::OnBattery { minutes_left } => (
            match minutes_left {
                Some(minutes) => text!("alert.onBattery.minutes", minutes),
                None => text!("alert.onBattery.title"),
            },
            text!("alert.onBattery.text"),
            Some(text!("alert.onBattery.action")),
        ),
        AlertKind::ChannelFails { kind, goes_to, .. } => (
            text!("alert.channelFails.title", channel = kind.word()),
            text!("alert.channelFails.text", goes_to),
            Some(text!("alert.channelFails.action")),
        ),
        AlertKind::LeftOut { folder, reason } => (
            text!("alert.clusterFailed.title", folder),
            text!("alert.clusterFailed.text", reason = capitalized(reason)),
            Some(text!("alert.clusterFailed.action")),
        ),
        AlertKind::OperatorEquivocated { seat, name } => (
            text!("alert.equivocated.title", name = subject(*seat, name)),
            text!("alert.equivocated.text", name = subject(*seat, name)),
            Some(text!("alert.equivocated.action", name)),
        ),
        AlertKind::IncompatibleVersion { seat, name, reason } => (
            text!("alert.incompatibleVersion.title", name = subject(*seat, name)),
            text!("alert.incompatibleVersion.text", reason),
            Some(text!("alert.incompatibleVersion.action", name)),
        ),
        AlertKind::Slashed { validators } => (
            text!("alert.slashed.title", n = validators),
            text!("alert.slashed.text"),
            Some(text!("alert.slashed.action")),
        ),
        AlertKind::OtherWithdrawalAddress { validators, found, planned } => (
            text!("alert.otherWithdrawalAddress.title"),
            text!("alert.otherWithdrawalAddress.text", n = validators, found, planned),
            Some(text!("alert.otherWithdrawalAddress.action")),
        ),
        AlertKind::OtherChain => (
            text!("alert.chainSplit.title"),
            text!("alert.chainSplit.text"),
            Some(text!("alert.chainSplit.action")),
        ),
        AlertKind::Leaving { validators, days, unsigned } => {
            let time = match days {
                0 => text!("alert.exiting.today"),
                days => text!("alert.exiting.days", n = days),
            };
            let (text, action) = match unsigned {
                0 => (text!("alert.exiting.text"), text!("alert.exiting.action")),
                n => (text!("alert.exiting.unsigned", n), text!("alert.exiting.findRequester")),
            };
            (text!("alert.exiting.title", n = validators, time), text, Some(action))
        }
        AlertKind::ChangeRequested { name, .. } => (
            text!("alert.changeRequested.title", name),
            text!("alert.changeRequested.text"),
            Some(text!("alert.changeRequested.action")),
        ),
        AlertKind::FeesWanted { fee_recipient, names, needed } => (
            text!("alert.feeRecipientProposed.title"),
            text!("alert.feeRecipientProposed.text", names = names.join(", "), fee_recipient, needed),
            Some(text!("alert.feeRecipientProposed.action", fee_recipient)),
        ),
        AlertKind::SignedElsewhere { validators } => (
            text!("alert.signedElsewhere.title", n = validators),
            text!("alert.signedElsewhere.text"),
            Some(text!("alert.signedElsewhere.action")),
        ),
        AlertKind::NewRules { days, from_ms, release, checked } => (
            match days {
                0 => text!("alert.networkUpgrade.today"),
                days => text!("alert.networkUpgrade.days", n = days),
            },
            text!("alert.networkUpgrade.text", date = date(*from_ms)),
            Some(new_rules_action(release.as_deref(), *checked)),
        ),
        AlertKind::OperatorsNotReady { from_ms, outdated, other_blocks, attests, proposes } => (
            text!("alert.notReady.title", date = date(*from_ms)),
            not_ready_text(outdated, other_blocks, *attests, *proposes),
            Some(text!("alert.notReady.action")),
        ),
        AlertKind::NoBuilders { from_ms } => (
            text!("alert.noBuilders.title"),
            text!("alert.noBuilders.text", date = date(*from_ms)),
            Some(text!("alert.noBuilders.action")),
        ),
        AlertKind::RelayOnly { seat, name } => {
            let name = subject(*seat, name);
            (text!("alert.relayOnly.title", name), text!("alert.relayOnly.text"), None)
        }
        AlertKind::NodeExited { at, reason } => (
            text!("alert.nodeExited.title"),
            match reason {
                Some(reason) => text!("alert.nodeExited.reason", at, reason),
                None => text!("alert.nodeExited.text", at),
            },
            None,
        ),
        AlertKind::NodeKeepsExiting { times, latest, reason } => (
            text!("alert.nodeKeepsExiting.title"),
            match reason {
                Some(reason) => text!("alert.nodeKeepsExiting.reason", times, latest, reason),
                None => text!("alert.nodeKeepsExiting.text", times, latest),
            },
            Some(text!("alert.nodeKeepsExiting.action")),
        ),
        AlertKind::AlertsNotSent { reason } => (
            text!("alert.alertsNotSent.title"),
            text!("alert.alertsNotSent.text", reason),
            Some(text!("alert.alertsNotSent.action")),
        ),
        AlertKind::LocalSocketFailed { reason } => (
            text!("alert.localSocketFailed.title"),
            text!("alert.localSocketFailed.text", reason),
            Some(text!("alert.localSocketFailed.action")),
        ),
        AlertKind::SignerInNode { reason } => (
            text!("alert.signerInNode.title"),
            text!("alert.signerInNode.text", reason),
            Some(text!("alert.signerInNode.action")),
        ),
        AlertKind::ClientFails { reason } => {
            (text!("alert.clientFails.title"), reason.clone(), Some(text!("alert.clientFails.action")))
        }
        AlertKind::LidoExit { reason } => {
            (text!("alert.lidoExit.title"), reason.clone(), Some(text!("alert.lidoExit.action")))
        }
        AlertKind::UnannouncedRequest { reason } => (
            text!("alert.unannouncedRequest.title"),
            reason.clone(),
            Some(text!("alert.unannouncedRequest.action")),
        ),
        AlertKind::ClientsDisk { reason } => {
            (text!("alert.clientsDisk.title"), reason.clone(), Some(text!("alert.clientsDisk.action")))
        }
        AlertKind::CheckpointUnconfirmed { reason } => (
            text!("alert.checkpointUnconfirmed.title"),
            reason.clone(),
            Some(text!("alert.checkpointUnconfirmed.action")),
        ),
        AlertKind::ClientVersion { reason } => {
            (text!("alert.clientVersion.title"), reason.clone(), Some(text!("alert.clientVersion.action")))
        }
        AlertKind::SlowStart { waiting_for } => (
            text!("alert.slowStart.title"),
            text!("alert.slowStart.text", waiting_for),
            Some(text!("alert.slowStart.action")),
        ),
        AlertKind::ConnectionFlood { address } => (
            text!("alert.connectionFlood.title"),
            match address {
                Some(address) => text!("alert.connectionFlood.address", address),
                None => text!("alert.connectionFlood.text"),
            },
            Some(text!("alert.connectionFlood.action")),
        ),
        AlertKind::SsvBalanceLow { owner, operators, days } => (
            match days {
                0 => text!("alert.ssvBalanceLow.today"),
                days => text!("alert.ssvBalanceLow.days", n = days),
            },
            text!("alert.ssvBalanceLow.text", owner, operators),
            Some(text!("alert.ssvBalanceLow.action")),
        ),
        AlertKind::SsvLiquidated { owner, operators, validators } => (
            text!("alert.ssvLiquidated.title", n = validators),
            text!("alert.ssvLiquidated.text", owner, operators),
            Some(text!("alert.ssvLiquidated.action")),
        ),
        AlertKind::SsvRemoved { owner, operators, validators } => (
            text!("alert.ssvRemoved.title", n = validators),
            text!("alert.ssvRemoved.text", owner, operators),
            Some(text!("alert.ssvRemoved.action")),
        ),
        AlertKind::SsvOperatorLeft { operator, too_few } => (
            text!("alert.ssvOperatorLeft.title", operator),
            if *too_few { text!("alert.ssvOperatorLeft.tooFew") } else { text!("alert.ssvOperatorLeft.text") },
            Some(text!("alert.ssvOperatorLeft.action")),
        ),
        AlertKind::SsvFeeAnnounced { operator, current, announced } => (
            text!("alert.ssvFeeAnnounced.title", operator),
            text!("alert.ssvFeeAnnounced.text", current, announced),
            Some(text!("alert.ssvFeeAnnounced.action")),
        ),
        AlertKind::SsvCopied { validators, validator, acute: true } => (
            text!("alert.ssvCopied.title", n = validators),
            text!("alert.ssvCopied.acute", validator),
            Some(text!("alert.ssvCopied.exit")),
        ),
        AlertKind::SsvCopied { validators, validator, acute: false } => (
            text!("alert.ssvCopied.title", n = validators),
            text!("alert.ssvCopied.text", validator),
            Some(text!("alert.ssvCopied.keep")),
        ),
        AlertKind::SsvIgnored { owner, validators, reason } => (
            text!("alert.ssvIgnored.title", n = validators),
            text!("alert.ssvIgnored.text", owner, reason),
            Some(text!("alert.ssvIgnored.action")),
        ),
        AlertKind::SsvRegistry { reason } => (
            text!("alert.ssvRegistry.title"),
            text!("alert.ssvRegistry.text", reason),
            Some(text!("alert.ssvRegistry.action")),
        ),
        AlertKind::SsvLeftOut { validators } => (
            text!("alert.ssvLeftOut.title", n = validators),
            text!("alert.ssvLeftOut.text"),
            Some(text!("alert.ssvLeftOut.action")),
        ),
        AlertKind::SsvUnknown { reason } => (
            text!("alert.ssvUnknown.title"),
            text!("alert.ssvUnknown.text", reason),
            Some(text!("alert.ssvUnknown.action")),
        ),
        AlertKind::SsvUnread => (
            text!("alert.ssvUnread.title"),
            text!("alert.ssvUnread.text"),
            Some(text!("alert.ssvUnread.action")),
        ),
        AlertKind::UpdateUndone { version, reason } => (
            text!("alert.updateUndone.title", version),
            text!("alert.updateUndone.text", reason),
            Some(text!("alert.updateUndone.action")),
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_start_with_a_capital_letter_unless_an_operator_chose_the_name() {
        let relay_only = |name: &str| AlertKind::RelayOnly { seat: 2, name: name.into() };
        let offline =
            |name: &str| AlertKind::OperatorOffline { seat: 2, name: name.into(), here: 3, needed: 3 };
        for (kind, title) in [
            (offline("operator 2"), "Operator 2 is offline"),
            (relay_only("operator 2"), "Operator 2 is connected only through a relay"),
            (offline("maya"), "maya is offline"),
        ] {
            assert_eq!(of(&kind).0, title);
        }
        let failed = AlertKind::LeftOut { folder: "office".into(), reason: "its lock is damaged".into() };
        assert!(of(&failed).1.starts_with("Its lock is damaged."));
    }
}
