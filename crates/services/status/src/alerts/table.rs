//! The table of alerts. Each match arm defines one kind of alert: its text, its troubleshooting
//! steps, and what it costs to ignore it. A kind that covers two different problems has an arm for
//! each. See `definition.rs` for the meaning of the fields.
//!
//! Nothing here decides when an alert starts or ends. The `rule` only describes that to the user.

use hearth_api::alerts::AlertKind;
use hearth_api::beacons::{BeaconExcuse, BeaconState};
use hearth_api::clients::{ClientExit, ClientsTopic};
use hearth_api::incidents::UnavailableFeature;
use hearth_api::ssv_directory::numbered_name;
use hearth_text::{capitalized, listed, text};
use hearth_types::{ClockAccuracy, SSV_LOW_DAYS, SSV_URGENT_DAYS};

use super::away::{AWAY_MINUTES, AWAY_MISSES};
use super::budget::BUDGET_VOTES;
use super::builders::{no_builders_action, no_builders_text, no_builders_title};
use super::definition::{CostOfWaiting, Definition, End, Recall, Rule, Steps};
use super::finality::MissCost;
use super::findings::OTHER_CHAIN_DUTIES;
use super::forks::operators_text;
use super::izar_texts;
use super::node::KEEPS_EXITING;
use super::rejections::FLOOD_CONNECTIONS_PER_MINUTE;
use super::split_texts;
use super::upgrade_texts::{
    self, date, new_rules_action, new_rules_text, new_rules_title, not_ready_action,
    not_ready_text, upgrade_cost, upgrade_name,
};
use super::upgrades::NEW_RULES_CRITICAL_DAYS;
use crate::checks::{
    BATTERY_LOW_MINUTES, DISK_DAYS, DISK_FULL_MIB, DISK_LOW_MIB, beacon_remedy, beacon_state,
};

/// Returns the definition for `kind`, with its values filled into the text.
pub(crate) fn definition(kind: &AlertKind) -> Definition<'_> {
    definition_with(kind, MissCost::Usual)
}

/// Like [`definition`], but lets the caller choose how the text states the cost of missed duties.
pub(super) fn definition_with(kind: &AlertKind, cost: MissCost) -> Definition<'_> {
    match kind {
        AlertKind::NotSigning { reason: Some(reason), .. } => Definition {
            title: text!("alert.refuses.title"),
            text: text!("alert.refuses.text", reason),
            action: Some(text!("alert.refuses.action")),
            rule: Rule::when(text!("condition.refuses")).ends(End::AfterDuties),
            steps: Steps::Refuses { reason },
            waiting: CostOfWaiting::Misses,
            recall: Recall::Duties,
        },
        AlertKind::NotSigning { here, needed, missing, .. } => Definition {
            title: text!("alert.tooFew.title"),
            text: text!(
                "alert.tooFew.text",
                n = here,
                needed,
                names = missing.join(", "),
                cost = cost.sentence()
            ),
            // If this node sees no other operator, the cause is probably on this side.
            action: if *here <= 1 { Some(text!("alert.tooFew.action")) } else { None },
            rule: Rule::when(text!("condition.tooFew")).ends(End::AfterDuties),
            steps: Steps::TooFew { needed: *needed, missing },
            waiting: CostOfWaiting::Misses,
            recall: Recall::Duties,
        },
        AlertKind::DutiesMissed { missed, lost_payload: Some(slot) } => Definition {
            title: text!("alert.lostPayload.title"),
            text: text!("alert.lostPayload.text", n = missed, slot),
            action: Some(text!("alert.lostPayload.action")),
            rule: Rule::when(text!("condition.lostPayload"))
                .ends(End::Stated(text!("rule.endsAfterDutiesInARow")))
                .critical(text!("rule.criticalAfterEpochs")),
            steps: Steps::LostPayload,
            waiting: CostOfWaiting::Fees,
            recall: Recall::Duties,
        },
        AlertKind::DutiesMissed { missed, lost_payload: None } => Definition {
            title: text!("alert.dutiesMissed.title"),
            text: text!("alert.dutiesMissed.text", n = missed, cost = cost.sentence()),
            action: Some(text!("alert.dutiesMissed.action")),
            rule: Rule::when(text!("condition.dutiesMissed"))
                .ends(End::Stated(text!("rule.endsAfterDutiesInARow")))
                .critical(text!("rule.criticalAfterEpochs")),
            steps: Steps::DutiesMissed,
            waiting: CostOfWaiting::Misses,
            recall: Recall::Duties,
        },
        AlertKind::BudgetUsed { used, allowed } => Definition {
            title: text!("alert.budgetUsed.title"),
            text: text!("alert.budgetUsed.text", used, allowed, cost = cost.sentence()),
            action: Some(text!("alert.budgetUsed.action")),
            rule: Rule::when(text!("condition.budgetUsed", votes = BUDGET_VOTES)),
            steps: Steps::Action,
            waiting: CostOfWaiting::Misses,
            recall: Recall::Duties,
        },
        AlertKind::OperatorOffline { seat, name, here, needed } => Definition {
            title: text!(
                "alert.operatorOffline.title",
                name = capitalize_default_name(*seat, name)
            ),
            text: text!(
                "alert.operatorOffline.text",
                here,
                needed,
                outlook = outlook(*here, *needed)
            ),
            action: None,
            rule: Rule::when(text!("condition.operatorOffline"))
                .critical(text!("rule.criticalWithoutSpare")),
            steps: Steps::OperatorOffline { seat: *seat, name },
            waiting: CostOfWaiting::Spare,
            recall: Recall::Measured,
        },
        AlertKind::OperatorNotSigning { seat, name, here, needed } => Definition {
            title: text!(
                "alert.operatorNotSigning.title",
                name = capitalize_default_name(*seat, name)
            ),
            text: text!(
                "alert.operatorNotSigning.text",
                name,
                here,
                needed,
                outlook = outlook(*here, *needed)
            ),
            action: Some(text!("alert.operatorNotSigning.action", name)),
            rule: Rule::when(text!("condition.operatorNotSigning"))
                .critical(text!("rule.criticalWithoutSpare")),
            steps: Steps::Action,
            waiting: CostOfWaiting::Spare,
            recall: Recall::Measured,
        },
        AlertKind::NodeAway { minutes, asleep, missed, unknown, unknown_epochs } => {
            let time = match (minutes / 60, minutes % 60) {
                (0, minutes) => text!("time.minutes", minutes),
                (hours, minutes) => text!("time.hours", hours, minutes),
            };
            let result = super::away::describe_result(*missed, *unknown, *unknown_epochs);
            let (title, action) = if *asleep {
                (text!("alert.nodeAway.slept", time), text!("alert.nodeAway.sleptAction"))
            } else {
                (text!("alert.nodeAway.off", time), text!("alert.nodeAway.offAction"))
            };
            Definition {
                title,
                text: text!("alert.nodeAway.text", result),
                action: Some(action),
                rule: Rule::when(text!(
                    "condition.nodeAway",
                    minutes = AWAY_MINUTES,
                    missed = AWAY_MISSES
                ))
                .ends(End::Stated(text!("rule.endsAfterDayPresent"))),
                steps: Steps::Action,
                waiting: CostOfWaiting::Nothing,
                recall: Recall::Settled,
            }
        }
        AlertKind::NoBeaconNode { excuse: Some(BeaconExcuse::FirstSync), .. } => Definition {
            title: text!("alert.firstSync.title"),
            text: text!("alert.firstSync.text"),
            action: None,
            rule: Rule::when(text!("condition.noBeaconNode")),
            steps: Steps::NoBeaconNode { is_outdated: false, state: BeaconState::Syncing },
            waiting: CostOfWaiting::Misses,
            recall: Recall::Measured,
        },
        AlertKind::NoBeaconNode {
            outdated,
            upgrade,
            state,
            unexpected,
            address_problem,
            excuse,
            ..
        } => Definition {
            title: text!("alert.noBeaconNode.title"),
            text: match state {
                BeaconState::UnexpectedResponse if *outdated == 0 => {
                    let effect = if excuse.is_some() {
                        text!("alert.noBeaconNode.noCluster")
                    } else {
                        text!("alert.noBeaconNode.text")
                    };
                    text!(
                        "alert.noBeaconNode.unexpected",
                        state = beacon_state(*state, *unexpected),
                        effect
                    )
                }
                _ if excuse.is_some() => text!("alert.noBeaconNode.noCluster"),
                _ if *outdated > 0 => {
                    text!("alert.noBeaconNode.outdated", name = upgrade_name(upgrade.as_deref()))
                }
                BeaconState::Unknown | BeaconState::Silent => text!("alert.noBeaconNode.text"),
                _ => text!("alert.noBeaconNode.state", state = beacon_state(*state, *unexpected)),
            },
            action: Some(match state {
                _ if *outdated > 0 => text!("alert.noBeaconNode.outdatedAction"),
                BeaconState::Unknown | BeaconState::Silent if address_problem.is_none() => {
                    text!("alert.noBeaconNode.action")
                }
                _ => beacon_remedy(*state, *unexpected, *address_problem),
            }),
            rule: Rule::when(text!("condition.noBeaconNode")),
            steps: if *outdated == 0 && (unexpected.is_some() || address_problem.is_some()) {
                Steps::BeaconAddress
            } else {
                Steps::NoBeaconNode { is_outdated: *outdated > 0, state: *state }
            },
            waiting: CostOfWaiting::Misses,
            recall: Recall::Measured,
        },
        AlertKind::BeaconNodeDown { url, outdated: true, upgrade, .. } => Definition {
            title: text!("alert.beaconNodeOutdated.title"),
            text: text!(
                "alert.beaconNodeOutdated.text",
                url,
                name = upgrade_name(upgrade.as_deref())
            ),
            action: Some(text!("alert.beaconNodeOutdated.action")),
            rule: Rule::when(text!("condition.beaconNodeDown")),
            steps: Steps::Action,
            waiting: CostOfWaiting::Spare,
            recall: Recall::Measured,
        },
        AlertKind::BeaconNodeDown { url, state, unexpected, address_problem, .. } => {
            let state = if *state == BeaconState::Unknown { BeaconState::Silent } else { *state };
            Definition {
                title: text!("alert.beaconNodeDown.title"),
                text: text!(
                    "alert.beaconNodeDown.text",
                    url,
                    state = beacon_state(state, *unexpected)
                ),
                action: Some(beacon_remedy(state, *unexpected, *address_problem)),
                rule: Rule::when(text!("condition.beaconNodeDown")),
                steps: Steps::Action,
                waiting: CostOfWaiting::Spare,
                recall: Recall::Measured,
            }
        }
        AlertKind::BeaconNodeSlow { url, limit_ms } => Definition {
            title: text!("alert.beaconNodeSlow.title"),
            text: text!("alert.beaconNodeSlow.text", url, limit_ms),
            action: None,
            rule: Rule::when(text!("condition.beaconNodeSlow", limit_ms)),
            steps: Steps::Action,
            waiting: CostOfWaiting::Spare,
            recall: Recall::Measured,
        },
        AlertKind::BlocksUnreadable { error } => Definition {
            title: text!("alert.blocksUnreadable.title"),
            text: text!("alert.blocksUnreadable.text", error),
            action: Some(text!("check.beaconNode.serveBlocks")),
            rule: Rule::when(text!("condition.blocksUnreadable"))
                .critical(text!("rule.criticalWhileWaiting")),
            steps: Steps::Action,
            waiting: CostOfWaiting::Misses,
            recall: Recall::Measured,
        },
        AlertKind::PeerSlow { name, limit_ms, .. } => Definition {
            title: text!("alert.peerSlow.title", name),
            text: text!("alert.peerSlow.text", name, limit_ms),
            action: None,
            rule: Rule::when(text!("condition.peerSlow", limit_ms)),
            steps: Steps::Action,
            waiting: CostOfWaiting::Spare,
            recall: Recall::Measured,
        },
        AlertKind::ClockOff { offset_ms } => Definition {
            title: text!("alert.clockOff.title", offset_ms = offset_ms.unsigned_abs()),
            text: text!("alert.clockOff.text"),
            action: Some(text!("alert.clockOff.action")),
            rule: Rule::when(text!("condition.clockOff", limit_ms = ClockAccuracy::ACCEPTABLE_MS)),
            steps: Steps::ClockOff,
            waiting: CostOfWaiting::Misses,
            recall: Recall::Measured,
        },
        AlertKind::DiskLow { free_mib, full_in_days } => Definition {
            title: match full_in_days {
                Some(days) => text!("alert.diskLow.fullSoon", n = days),
                None => text!("alert.diskLow.title", free_mib),
            },
            text: text!("alert.diskLow.text"),
            action: Some(text!("alert.diskLow.action")),
            rule: Rule::when(text!("condition.diskLow", mib = DISK_LOW_MIB, days = DISK_DAYS))
                .critical(text!("rule.criticalFreeSpace", mib = DISK_FULL_MIB)),
            steps: Steps::DiskLow,
            waiting: CostOfWaiting::Spare,
            // With enough free space, only the forecast can have raised the alert.
            recall: if *free_mib >= DISK_LOW_MIB && full_in_days.is_some() {
                Recall::Forecast
            } else {
                Recall::Settled
            },
        },
        AlertKind::OnBattery { minutes_left } => Definition {
            title: match minutes_left {
                Some(minutes) => text!("alert.onBattery.minutes", n = minutes),
                None => text!("alert.onBattery.title"),
            },
            text: text!("alert.onBattery.text"),
            action: Some(text!("alert.onBattery.action")),
            rule: Rule::when(text!("condition.onBattery"))
                .critical(text!("rule.criticalMinutes", minutes = BATTERY_LOW_MINUTES)),
            steps: Steps::Action,
            waiting: CostOfWaiting::Spare,
            recall: Recall::Settled,
        },
        AlertKind::ChannelFails { kind, goes_to, .. } => Definition {
            title: text!("alert.channelFails.title", channel = kind.word()),
            text: text!("alert.channelFails.text", goes_to),
            action: Some(text!("alert.channelFails.action")),
            rule: Rule::when(text!("condition.channelFails")),
            steps: Steps::Action,
            waiting: CostOfWaiting::Nothing,
            recall: Recall::Duties,
        },
        AlertKind::LeftOut { folder, reason } => Definition {
            title: text!("alert.clusterFailed.title", folder),
            text: text!("alert.clusterFailed.text", reason = capitalized(reason)),
            action: Some(text!("alert.clusterFailed.action")),
            rule: Rule::when(text!("condition.clusterFailed")),
            steps: Steps::Action,
            waiting: CostOfWaiting::Misses,
            recall: Recall::Settled,
        },
        AlertKind::OperatorEquivocated { seat, name } => Definition {
            title: text!("alert.equivocated.title", name = capitalize_default_name(*seat, name)),
            text: text!("alert.equivocated.text", name = capitalize_default_name(*seat, name)),
            action: Some(text!("alert.equivocated.action", name)),
            rule: Rule::when(text!("condition.equivocated"))
                .ends(End::Stated(text!("rule.endsAfterDay"))),
            steps: Steps::Equivocated { name },
            waiting: CostOfWaiting::Spare,
            recall: Recall::Settled,
        },
        AlertKind::IncompatibleVersion { seat, name, reason } => Definition {
            title: text!(
                "alert.incompatibleVersion.title",
                name = capitalize_default_name(*seat, name)
            ),
            text: text!("alert.incompatibleVersion.text", reason),
            action: Some(text!("alert.incompatibleVersion.action", name)),
            rule: Rule::when(text!("condition.incompatibleVersion")),
            steps: Steps::Action,
            waiting: CostOfWaiting::Spare,
            recall: Recall::Settled,
        },
        AlertKind::Slashed { validators } => Definition {
            title: text!("alert.slashed.title", n = validators),
            text: text!("alert.slashed.text"),
            action: Some(text!("alert.slashed.action")),
            rule: Rule::when(text!("condition.slashed")),
            steps: Steps::SignedTwice,
            waiting: CostOfWaiting::Slashing,
            recall: Recall::Settled,
        },
        AlertKind::OtherWithdrawalAddress { validators, found, planned } => Definition {
            title: text!("alert.otherWithdrawalAddress.title"),
            text: text!("alert.otherWithdrawalAddress.text", n = validators, found, planned),
            action: Some(text!("alert.otherWithdrawalAddress.action")),
            rule: Rule::when(text!("condition.otherWithdrawalAddress")),
            steps: Steps::Action,
            waiting: CostOfWaiting::Nothing,
            recall: Recall::Settled,
        },
        AlertKind::SafeShortfall { reason, certain } => Definition {
            title: if *certain {
                text!("shared.alert.missing.title")
            } else {
                text!("shared.alert.unverified.title")
            },
            text: reason.clone(),
            action: Some(text!("shared.alert.missing.action")),
            rule: Rule::when(text!("shared.alert.missing.condition"))
                .ends(End::Stated(text!("shared.alert.missing.end"))),
            steps: Steps::SafeTransaction,
            waiting: CostOfWaiting::Theft,
            recall: Recall::Settled,
        },
        AlertKind::SafeChanged { reason } => Definition {
            title: text!("shared.alert.changed.title"),
            text: reason.clone(),
            action: Some(text!("shared.alert.changed.action")),
            rule: Rule::when(text!("shared.alert.changed.condition")),
            steps: Steps::SafeChanged,
            waiting: CostOfWaiting::Theft,
            recall: Recall::Settled,
        },
        AlertKind::SafeTransactionUnknown { reason, .. } => Definition {
            title: text!("shared.alert.transaction.title"),
            text: reason.clone(),
            action: Some(text!("shared.alert.transaction.action")),
            rule: Rule::when(text!("shared.alert.transaction.condition"))
                .ends(End::Stated(text!("shared.alert.transaction.end"))),
            steps: Steps::SafeTransaction,
            waiting: CostOfWaiting::Theft,
            recall: Recall::Settled,
        },
        AlertKind::SafeUnreadable { reason } => Definition {
            title: text!("shared.alert.unreadable.title"),
            text: text!("shared.alert.unreadable.text", reason),
            action: Some(text!("shared.alert.unreadable.action")),
            rule: Rule::when(text!("shared.alert.unreadable.condition")),
            steps: Steps::Action,
            waiting: CostOfWaiting::Spare,
            recall: Recall::Settled,
        },
        AlertKind::OtherChain => Definition {
            title: text!("alert.chainSplit.title"),
            text: text!("alert.chainSplit.text"),
            action: Some(text!("alert.chainSplit.action")),
            rule: Rule::when(text!("condition.chainSplit", duties = OTHER_CHAIN_DUTIES)),
            steps: Steps::OtherChain,
            waiting: CostOfWaiting::Misses,
            recall: Recall::Duties,
        },
        AlertKind::NoFinality => Definition {
            title: text!("alert.noFinality.title"),
            text: text!("alert.noFinality.text"),
            action: None,
            rule: Rule::when(text!("condition.noFinality")),
            steps: Steps::NoFinality,
            waiting: CostOfWaiting::Spare,
            recall: Recall::Duties,
        },
        AlertKind::Leaving { validators, days, unsigned, announced_by } => {
            let time = match days {
                0 => text!("alert.exiting.today"),
                days => text!("alert.exiting.days", n = days),
            };
            let (text, action) = match unsigned {
                0 if announced_by.is_empty() => {
                    (text!("alert.exiting.text"), text!("alert.exiting.action"))
                }
                0 => (text!("alert.exiting.text"), text!("alert.exiting.confirm")),
                n => (text!("alert.exiting.unsigned", n), text!("alert.exiting.findRequester")),
            };
            let text = match announced_by.as_slice() {
                [] => text,
                names => {
                    format!("{} {text}", text!("alert.exiting.announced", names = names.join(", ")))
                }
            };
            Definition {
                title: text!("alert.exiting.title", n = validators, time),
                text,
                action: Some(action),
                rule: Rule::when(text!("condition.exiting")),
                steps: Steps::Action,
                waiting: CostOfWaiting::Nothing,
                recall: Recall::Settled,
            }
        }
        AlertKind::ChangeRequested { name, .. } => Definition {
            title: text!("alert.changeRequested.title", name),
            text: text!("alert.changeRequested.text"),
            action: Some(text!("alert.changeRequested.action")),
            rule: Rule::when(text!("condition.changeRequested")),
            steps: Steps::Action,
            waiting: CostOfWaiting::Nothing,
            recall: Recall::Settled,
        },
        AlertKind::FeesWanted { fee_recipient, names, needed } => Definition {
            title: text!("alert.feeRecipientProposed.title"),
            text: text!(
                "alert.feeRecipientProposed.text",
                names = names.join(", "),
                fee_recipient,
                needed
            ),
            action: Some(text!("alert.feeRecipientProposed.action")),
            rule: Rule::when(text!("condition.feeRecipientProposed")),
            steps: Steps::Action,
            waiting: CostOfWaiting::Nothing,
            recall: Recall::Settled,
        },
        AlertKind::PreferencesConflict { names, detail } => Definition {
            title: text!("alert.preferencesConflict.title"),
            text: text!("alert.preferencesConflict.text", names = listed(names), detail),
            action: Some(text!("alert.preferencesConflict.action")),
            rule: Rule::when(text!("condition.preferencesConflict"))
                .ends(End::Stated(text!("rule.endsWithPreferences"))),
            steps: Steps::Action,
            waiting: CostOfWaiting::Fees,
            recall: Recall::Settled,
        },
        AlertKind::PreferencesMissing { slot } => Definition {
            title: text!("alert.preferencesMissing.title"),
            text: text!("alert.preferencesMissing.text", slot),
            action: Some(text!("alert.preferencesMissing.action")),
            rule: Rule::when(text!("condition.preferencesMissing"))
                .ends(End::Stated(text!("rule.endsWithPreferences"))),
            steps: Steps::Action,
            waiting: CostOfWaiting::Fees,
            recall: Recall::Settled,
        },
        AlertKind::WrongFeeRecipient { slot, paid, expected } => Definition {
            title: text!("alert.wrongFeeRecipient.title"),
            text: text!("alert.wrongFeeRecipient.text", slot, paid, expected),
            action: Some(text!("alert.wrongFeeRecipient.action")),
            rule: Rule::when(text!("condition.wrongFeeRecipient"))
                .ends(End::Stated(text!("rule.endsAfterDay"))),
            steps: Steps::Action,
            waiting: CostOfWaiting::Fees,
            recall: Recall::Settled,
        },
        AlertKind::SignedElsewhere { validators } => Definition {
            title: text!("alert.signedElsewhere.title", n = validators),
            text: text!("alert.signedElsewhere.text"),
            action: Some(text!("alert.signedElsewhere.action")),
            rule: Rule::when(text!("condition.signedElsewhere")),
            steps: Steps::SignedTwice,
            waiting: CostOfWaiting::Slashing,
            recall: Recall::Settled,
        },
        AlertKind::Doppelganger { validators, validator, is_confirmed } => Definition {
            title: if *is_confirmed {
                text!("alert.doppelganger.title", n = validators, validator)
            } else {
                text!("alert.possibleDoppelganger.title", n = validators, validator)
            },
            text: if *is_confirmed {
                text!("alert.doppelganger.text")
            } else {
                text!("alert.possibleDoppelganger.text")
            },
            action: Some(if *is_confirmed {
                text!("alert.doppelganger.action")
            } else {
                text!("alert.possibleDoppelganger.action")
            }),
            rule: Rule::when(text!("condition.doppelganger"))
                .critical(text!("rule.criticalWithoutQuorum")),
            steps: Steps::Action,
            waiting: CostOfWaiting::Doppelganger,
            recall: Recall::Duties,
        },
        AlertKind::NewRules { days, from_ms, release, checked, upgrade, .. } => Definition {
            title: new_rules_title(*days, *from_ms, upgrade.as_deref()),
            text: new_rules_text(*from_ms, upgrade.as_deref()),
            action: Some(new_rules_action(release.as_deref(), *checked, upgrade.as_deref())),
            rule: Rule::when(text!("condition.networkUpgrade"))
                .critical(text!("rule.criticalDaysExceptIzar", days = NEW_RULES_CRITICAL_DAYS)),
            steps: Steps::Action,
            waiting: upgrade_cost(upgrade.as_deref()),
            recall: Recall::Duties,
        },
        AlertKind::IzarDeadline { validators, deadline_ms, has_passed } => {
            izar_texts::deadline(*validators, *deadline_ms, *has_passed)
        }
        AlertKind::IzarNoAddress { validators } => izar_texts::no_address(*validators),
        AlertKind::IzarForeignKey { validators, names } => {
            izar_texts::foreign_key(*validators, names)
        }
        AlertKind::IzarNoSigner { validators, reason, can_split } => {
            izar_texts::no_signer(*validators, reason, *can_split)
        }
        AlertKind::SplitEnding { validators, until_ms } => {
            split_texts::ending(*validators, *until_ms)
        }
        AlertKind::SplitOffered { name, .. } => split_texts::offered(name),
        AlertKind::SplitTableMissing { reason } => split_texts::table_missing(reason.as_deref()),
        AlertKind::SplitsUnavailable { reason } => split_texts::unavailable(reason),
        AlertKind::SplitKeyDiffers { validators } => split_texts::key_differs(*validators),
        AlertKind::SplitTrialFails => split_texts::trial_fails(),
        AlertKind::BlockUnfit { slot } => upgrade_texts::block_unfit(*slot),
        AlertKind::IzarTransactionPending { validators, is_late } => {
            izar_texts::transaction_pending(*validators, *is_late)
        }
        AlertKind::OperatorsNotReady { from_ms, upgrade, outdated, attests } => Definition {
            title: text!(
                "alert.notReady.title",
                name = upgrade_name(upgrade.as_deref()),
                date = date(*from_ms)
            ),
            text: not_ready_text(outdated, *attests),
            action: Some(not_ready_action(upgrade.as_deref())),
            rule: Rule::when(text!("condition.notReady")),
            steps: Steps::Action,
            waiting: if *attests { CostOfWaiting::UpgradeBlocks } else { CostOfWaiting::Upgrade },
            recall: Recall::Duties,
        },
        AlertKind::OperatorsOutdated { from_ms, names, loses_blocks } => {
            let names = listed(names);
            let date = date(*from_ms);
            Definition {
                title: text!("alert.operatorsOutdated.title"),
                text: if *loses_blocks {
                    text!("alert.operatorsOutdated.blocksText", names, date)
                } else {
                    text!("alert.operatorsOutdated.text", names, date)
                },
                action: Some(text!("alert.operatorsOutdated.action", names)),
                rule: Rule::when(text!("condition.operatorsOutdated"))
                    .critical(text!("rule.criticalDaysWithCharon", days = NEW_RULES_CRITICAL_DAYS)),
                steps: Steps::Action,
                waiting: if *loses_blocks {
                    CostOfWaiting::UpgradeBlocks
                } else {
                    CostOfWaiting::Fees
                },
                recall: Recall::Duties,
            }
        }
        AlertKind::ProposerConfigUnusable { reason } => Definition {
            title: text!("alert.proposerConfigUnusable.title"),
            text: text!("alert.proposerConfigUnusable.text", reason),
            action: Some(text!("alert.proposerConfigUnusable.action")),
            rule: Rule::when(text!("condition.proposerConfigUnusable")),
            steps: Steps::Action,
            waiting: CostOfWaiting::Fees,
            recall: Recall::Settled,
        },
        AlertKind::ProposerConfigDiffers { names } => Definition {
            title: text!("alert.proposerConfigDiffers.title"),
            text: text!("alert.proposerConfigDiffers.text", names = listed(names)),
            action: Some(text!("alert.proposerConfigDiffers.action")),
            rule: Rule::when(text!("condition.proposerConfigDiffers")),
            steps: Steps::Action,
            waiting: CostOfWaiting::Fees,
            recall: Recall::Duties,
        },
        AlertKind::ForkMissing { from_ms, upgrade, reason } => Definition {
            title: text!(
                "alert.forkMissing.title",
                name = upgrade_name(upgrade.as_deref()),
                date = date(*from_ms)
            ),
            text: reason.clone(),
            action: Some(text!("alert.forkMissing.action")),
            rule: Rule::when(text!("condition.forkMissing")),
            steps: Steps::Action,
            waiting: upgrade_cost(upgrade.as_deref()),
            recall: Recall::Duties,
        },
        AlertKind::OperatorsLackFork { from_ms, upgrade, names, unknown } => Definition {
            title: text!(
                "alert.operatorsLackFork.title",
                name = upgrade_name(upgrade.as_deref()),
                date = date(*from_ms)
            ),
            text: operators_text(names, unknown),
            action: Some(text!("alert.operatorsLackFork.action")),
            rule: Rule::when(text!("condition.operatorsLackFork")),
            steps: Steps::Action,
            waiting: upgrade_cost(upgrade.as_deref()),
            recall: Recall::Duties,
        },
        AlertKind::LargeBlocksAtRisk { names, upload_mbit } => Definition {
            title: text!("alert.largeBlocks.title"),
            text: text!("alert.largeBlocks.text", names = listed(names), mbit = upload_mbit),
            action: Some(text!("alert.largeBlocks.action")),
            rule: Rule::when(text!("condition.largeBlocks")),
            steps: Steps::Action,
            waiting: CostOfWaiting::Fees,
            recall: Recall::Duties,
        },
        AlertKind::NoBuilders { from_ms, closest } => Definition {
            title: no_builders_title(*closest),
            text: no_builders_text(*from_ms, *closest),
            action: Some(no_builders_action(*closest)),
            rule: Rule::when(text!("condition.noBuilders")),
            steps: Steps::Action,
            waiting: CostOfWaiting::Nothing,
            recall: Recall::Settled,
        },
        AlertKind::RelayOnly { seat, name } => {
            let name = capitalize_default_name(*seat, name);
            Definition {
                title: text!("alert.relayOnly.title", name),
                text: text!("alert.relayOnly.text"),
                action: None,
                rule: Rule::when(text!("condition.relayOnly")),
                steps: Steps::Action,
                waiting: CostOfWaiting::Spare,
                recall: Recall::Measured,
            }
        }
        AlertKind::NodeExited { at, reason } => Definition {
            title: text!("alert.nodeExited.title"),
            text: match reason {
                Some(reason) => text!("alert.nodeExited.reason", at, reason),
                None => text!("alert.nodeExited.text", at),
            },
            action: None,
            rule: Rule::when(text!("condition.nodeExited")),
            steps: Steps::Action,
            waiting: CostOfWaiting::Nothing,
            recall: Recall::Settled,
        },
        AlertKind::NodeKeepsExiting { times, latest, reason } => Definition {
            title: text!("alert.nodeKeepsExiting.title"),
            text: match reason {
                Some(reason) => text!("alert.nodeKeepsExiting.reason", times, latest, reason),
                None => text!("alert.nodeKeepsExiting.text", times, latest),
            },
            action: Some(text!("alert.nodeKeepsExiting.action")),
            rule: Rule::when(text!("condition.nodeKeepsExiting", times = KEEPS_EXITING)),
            steps: Steps::Action,
            waiting: CostOfWaiting::Misses,
            recall: Recall::Settled,
        },
        AlertKind::AlertsNotSent { reason } => Definition {
            title: text!("alert.alertsNotSent.title"),
            text: text!("alert.alertsNotSent.text", reason),
            action: Some(text!("alert.alertsNotSent.action")),
            rule: Rule::when(text!("condition.alertsNotSent")),
            steps: Steps::Action,
            waiting: CostOfWaiting::Nothing,
            recall: Recall::Settled,
        },
        AlertKind::TaskRestarted { tasks } => Definition {
            title: text!("alert.taskRestarted.title"),
            text: text!("alert.taskRestarted.text", tasks = tasks.join(", ")),
            action: Some(text!("alert.taskRestarted.action")),
            rule: Rule::when(text!("condition.taskRestarted")),
            steps: Steps::Action,
            waiting: CostOfWaiting::Nothing,
            recall: Recall::Settled,
        },
        AlertKind::LocalSocketFailed { reason } => Definition {
            title: text!("alert.localSocketFailed.title"),
            text: text!("alert.localSocketFailed.text", reason),
            action: Some(text!("alert.localSocketFailed.action")),
            rule: Rule::when(text!("condition.localSocketFailed")),
            steps: Steps::Action,
            waiting: CostOfWaiting::Nothing,
            recall: Recall::Settled,
        },
        AlertKind::FeatureUnavailable { features } => {
            let failures = features.iter().map(|UnavailableFeature { feature, target, reason }| {
                text!("alert.featureUnavailable.failure", feature, target, reason)
            });
            let failures = Vec::from_iter(failures).join(" ");
            Definition {
                title: text!("alert.featureUnavailable.title"),
                text: text!("alert.featureUnavailable.text", failures),
                action: Some(text!("alert.featureUnavailable.action")),
                rule: Rule::when(text!("condition.featureUnavailable")),
                steps: Steps::Action,
                waiting: CostOfWaiting::Nothing,
                recall: Recall::Settled,
            }
        }
        AlertKind::SignerInNode { reason } => Definition {
            title: text!("alert.signerInNode.title"),
            text: text!("alert.signerInNode.text", reason),
            action: Some(text!("alert.signerInNode.action")),
            rule: Rule::when(text!("condition.signerInNode")),
            steps: Steps::Action,
            waiting: CostOfWaiting::Nothing,
            recall: Recall::Settled,
        },
        AlertKind::ClientFails { reason, exit } => Definition {
            title: match exit {
                Some(ClientExit::OutOfMemory) => text!("alert.clientFails.outOfMemory"),
                Some(ClientExit::Killed) => text!("alert.clientFails.killed"),
                Some(ClientExit::Other) => text!("alert.clientFails.exiting"),
                None => text!("alert.clientFails.title"),
            },
            text: reason.clone(),
            action: Some(match exit {
                Some(ClientExit::OutOfMemory) => text!("runbook.clients.freeMemory"),
                Some(ClientExit::Killed) => text!("runbook.clients.findKiller"),
                Some(ClientExit::Other) | None => text!("alert.clientFails.action"),
            }),
            rule: Rule::when(text!("condition.clientFails")),
            steps: match exit {
                Some(ClientExit::OutOfMemory) => Steps::ClientOutOfMemory,
                Some(ClientExit::Killed) => Steps::ClientKilled,
                Some(ClientExit::Other) | None => Steps::Clients(ClientsTopic::Program),
            },
            waiting: CostOfWaiting::Spare,
            recall: Recall::Settled,
        },
        AlertKind::LidoExit { reason } => Definition {
            title: text!("alert.lidoExit.title"),
            text: reason.clone(),
            action: Some(text!("alert.lidoExit.action")),
            rule: Rule::when(text!("condition.lidoExit")),
            steps: Steps::Action,
            waiting: CostOfWaiting::Nothing,
            recall: Recall::Settled,
        },
        AlertKind::LidoFees { reason } => Definition {
            title: text!("alert.lidoFees.title"),
            text: reason.clone(),
            action: Some(text!("alert.lidoFees.action")),
            rule: Rule::when(text!("condition.lidoFees")),
            steps: Steps::Action,
            waiting: CostOfWaiting::Nothing,
            recall: Recall::Settled,
        },
        AlertKind::UnannouncedRequest { reason, .. } => Definition {
            title: text!("alert.unannouncedRequest.title"),
            text: reason.clone(),
            action: Some(text!("alert.unannouncedRequest.action")),
            rule: Rule::when(text!("condition.unannouncedRequest")),
            steps: Steps::Action,
            waiting: CostOfWaiting::Nothing,
            recall: Recall::Settled,
        },
        AlertKind::ClientsDisk { reason } => Definition {
            title: text!("alert.clientsDisk.title"),
            text: reason.clone(),
            action: Some(text!("alert.clientsDisk.action")),
            rule: Rule::when(text!("condition.clientsDisk")),
            steps: Steps::Clients(ClientsTopic::Disk),
            waiting: CostOfWaiting::Spare,
            recall: Recall::Settled,
        },
        AlertKind::ClientsExposed { reason } => Definition {
            title: text!("alert.clientsExposed.title"),
            text: reason.clone(),
            action: Some(text!("alert.clientsExposed.action")),
            rule: Rule::when(text!("condition.clientsExposed")),
            steps: Steps::Clients(ClientsTopic::Folder),
            waiting: CostOfWaiting::Nothing,
            recall: Recall::Settled,
        },
        AlertKind::CheckpointUnconfirmed { reason } => Definition {
            title: text!("alert.checkpointUnconfirmed.title"),
            text: reason.clone(),
            action: Some(text!("alert.checkpointUnconfirmed.action")),
            rule: Rule::when(text!("condition.checkpointUnconfirmed")),
            steps: Steps::Clients(ClientsTopic::Checkpoint),
            waiting: CostOfWaiting::Spare,
            recall: Recall::Settled,
        },
        AlertKind::ClientVersion { reason } => Definition {
            title: text!("alert.clientVersion.title"),
            text: reason.clone(),
            action: Some(text!("alert.clientVersion.action")),
            rule: Rule::when(text!("condition.clientVersion")),
            steps: Steps::Clients(ClientsTopic::Version),
            waiting: CostOfWaiting::ClientVersion,
            recall: Recall::Settled,
        },
        AlertKind::SlowStart { waiting_for } => Definition {
            title: text!("alert.slowStart.title"),
            text: text!("alert.slowStart.text", waiting_for),
            action: Some(text!("alert.slowStart.action")),
            rule: Rule::when(text!("condition.slowStart")),
            steps: Steps::Action,
            waiting: CostOfWaiting::Misses,
            recall: Recall::Measured,
        },
        AlertKind::ConnectionFlood { address } => Definition {
            title: text!("alert.connectionFlood.title"),
            text: match address {
                Some(address) => text!("alert.connectionFlood.address", address),
                None => text!("alert.connectionFlood.text"),
            },
            action: Some(text!("alert.connectionFlood.action")),
            rule: Rule::when(text!(
                "condition.connectionFlood",
                connections = FLOOD_CONNECTIONS_PER_MINUTE
            )),
            steps: Steps::Action,
            waiting: CostOfWaiting::Nothing,
            recall: Recall::Settled,
        },
        AlertKind::SsvBalanceLow { owner, operators, days } => Definition {
            title: match days {
                0 => text!("alert.ssvBalanceLow.today"),
                days => text!("alert.ssvBalanceLow.days", n = days),
            },
            text: text!("alert.ssvBalanceLow.text", owner, operators),
            action: Some(text!("alert.ssvBalanceLow.action")),
            rule: Rule::when(text!("condition.ssvBalanceLow", days = SSV_LOW_DAYS))
                .critical(text!("rule.criticalDays", days = SSV_URGENT_DAYS)),
            steps: Steps::Action,
            waiting: CostOfWaiting::Spare,
            recall: Recall::SsvAccounts,
        },
        AlertKind::SsvLiquidated { owner, operators, validators } => Definition {
            title: text!("alert.ssvLiquidated.title", n = validators),
            text: text!("alert.ssvLiquidated.text", owner, operators),
            action: Some(text!("alert.ssvLiquidated.action")),
            rule: Rule::when(text!("condition.ssvLiquidated")),
            steps: Steps::Action,
            waiting: CostOfWaiting::Misses,
            recall: Recall::SsvAccounts,
        },
        AlertKind::SsvRemoved { owner, operators, validators } => Definition {
            title: text!("alert.ssvRemoved.title", n = validators),
            text: text!("alert.ssvRemoved.text", owner, operators),
            action: Some(text!("alert.ssvRemoved.action")),
            rule: Rule::when(text!("condition.ssvRemoved"))
                .ends(End::Stated(text!("rule.shownForDay"))),
            steps: Steps::Action,
            waiting: CostOfWaiting::Nothing,
            recall: Recall::SsvAccounts,
        },
        AlertKind::SsvOperatorLeft { operator, name, too_few } => Definition {
            title: text!(
                "alert.ssvOperatorLeft.title",
                operator = numbered_name(*operator, name.as_deref())
            ),
            text: if *too_few {
                text!("alert.ssvOperatorLeft.tooFew")
            } else {
                text!("alert.ssvOperatorLeft.text")
            },
            action: Some(text!("alert.ssvOperatorLeft.action")),
            rule: Rule::when(text!("condition.ssvOperatorLeft"))
                .critical(text!("rule.criticalTooFewLeft")),
            steps: Steps::Action,
            waiting: CostOfWaiting::Spare,
            recall: Recall::SsvAccounts,
        },
        AlertKind::SsvFeeAnnounced { operator, name, current, announced } => Definition {
            title: text!(
                "alert.ssvFeeAnnounced.title",
                operator = numbered_name(*operator, name.as_deref())
            ),
            text: text!("alert.ssvFeeAnnounced.text", current, announced),
            action: Some(text!("alert.ssvFeeAnnounced.action")),
            rule: Rule::when(text!("condition.ssvFeeAnnounced")),
            steps: Steps::Action,
            waiting: CostOfWaiting::Nothing,
            recall: Recall::SsvAccounts,
        },
        AlertKind::SsvCopied { validators, validator, acute: true } => Definition {
            title: text!("alert.ssvCopied.title", n = validators),
            text: text!("alert.ssvCopied.acute", validator),
            action: Some(text!("alert.ssvCopied.exit")),
            rule: Rule::when(text!("condition.ssvCopied")),
            steps: Steps::Action,
            waiting: CostOfWaiting::Slashing,
            recall: Recall::SsvCopies,
        },
        AlertKind::SsvCopied { validators, validator, acute: false } => Definition {
            title: text!("alert.ssvCopied.title", n = validators),
            text: text!("alert.ssvCopied.text", validator),
            action: Some(text!("alert.ssvCopied.keep")),
            rule: Rule::when(text!("condition.ssvCopied")),
            steps: Steps::Action,
            waiting: CostOfWaiting::Nothing,
            recall: Recall::SsvCopies,
        },
        AlertKind::SsvMisses { owner, validators } => Definition {
            title: text!("alert.ssvMisses.title", n = validators),
            text: text!("alert.ssvMisses.text", owner),
            action: Some(text!("alert.ssvMisses.action")),
            rule: Rule::when(text!("condition.ssvMisses")),
            steps: Steps::Action,
            waiting: CostOfWaiting::Misses,
            recall: Recall::SsvAccounts,
        },
        AlertKind::SsvAfterIzar { owner, validators } => Definition {
            title: text!("alert.ssvAfterIzar.title", n = validators),
            text: text!("alert.ssvAfterIzar.text", owner),
            action: Some(text!("alert.ssvAfterIzar.action")),
            rule: Rule::when(text!("condition.ssvAfterIzar")),
            steps: Steps::Action,
            waiting: CostOfWaiting::SsvFees,
            recall: Recall::SsvAccounts,
        },
        AlertKind::SsvContractReplaced { owner, validators } => Definition {
            title: text!("alert.ssvContractReplaced.title", n = validators),
            text: text!("alert.ssvContractReplaced.text", owner),
            action: Some(text!("alert.ssvContractReplaced.action")),
            rule: Rule::when(text!("condition.ssvContractReplaced")),
            steps: Steps::Action,
            waiting: CostOfWaiting::Misses,
            recall: Recall::SsvAccounts,
        },
        AlertKind::SsvIgnored { owner, validators, reason } => Definition {
            title: text!("alert.ssvIgnored.title", n = validators),
            text: text!("alert.ssvIgnored.text", owner, reason),
            action: Some(text!("alert.ssvIgnored.action")),
            rule: Rule::when(text!("condition.ssvIgnored")),
            steps: Steps::Action,
            waiting: CostOfWaiting::Misses,
            recall: Recall::SsvAccounts,
        },
        AlertKind::SsvRegistry { reason } => Definition {
            title: text!("alert.ssvRegistry.title"),
            text: text!("alert.ssvRegistry.text", reason),
            action: Some(text!("alert.ssvRegistry.action")),
            rule: Rule::when(text!("condition.ssvRegistry")),
            steps: Steps::Action,
            waiting: CostOfWaiting::Misses,
            recall: Recall::Duties,
        },
        AlertKind::SsvLeftOut { validators } => Definition {
            title: text!("alert.ssvLeftOut.title", n = validators),
            text: text!("alert.ssvLeftOut.text"),
            action: Some(text!("alert.ssvLeftOut.action")),
            rule: Rule::when(text!("condition.ssvLeftOut")),
            steps: Steps::Action,
            waiting: CostOfWaiting::LeftOut,
            recall: Recall::Duties,
        },
        AlertKind::SsvCommitteesFail => Definition {
            title: text!("alert.ssvCommitteesFail.title"),
            text: text!("alert.ssvCommitteesFail.text"),
            action: Some(text!("alert.ssvCommitteesFail.action")),
            rule: Rule::when(text!("condition.ssvCommitteesFail")),
            steps: Steps::Action,
            waiting: CostOfWaiting::LeftOut,
            recall: Recall::Duties,
        },
        AlertKind::SsvCopiesUnknown { reason } => Definition {
            title: text!("alert.ssvCopiesUnknown.title"),
            text: text!("alert.ssvCopiesUnknown.text", reason),
            action: Some(text!("alert.ssvCopiesUnknown.action")),
            rule: Rule::when(text!("condition.ssvCopiesUnknown")),
            steps: Steps::Action,
            waiting: CostOfWaiting::Spare,
            recall: Recall::SsvCopies,
        },
        AlertKind::SsvUnknown { reason } => Definition {
            title: text!("alert.ssvUnknown.title"),
            text: text!("alert.ssvUnknown.text", reason),
            action: Some(text!("alert.ssvUnknown.action")),
            rule: Rule::when(text!("condition.ssvUnknown")),
            steps: Steps::Action,
            waiting: CostOfWaiting::Nothing,
            recall: Recall::Duties,
        },
        AlertKind::SsvUnread => Definition {
            title: text!("alert.ssvUnread.title"),
            text: text!("alert.ssvUnread.text"),
            action: Some(text!("alert.ssvUnread.action")),
            rule: Rule::when(text!("condition.ssvUnread")),
            steps: Steps::Action,
            waiting: CostOfWaiting::Unread,
            recall: Recall::Settled,
        },
        AlertKind::UpdateUndone { version, reason } => Definition {
            title: text!("alert.updateUndone.title", version),
            text: text!("alert.updateUndone.text", reason),
            action: Some(text!("alert.updateUndone.action")),
            rule: Rule::when(text!("condition.updateUndone")),
            steps: Steps::Action,
            waiting: CostOfWaiting::Nothing,
            recall: Recall::Settled,
        },
    }
}

/// Says how many more operators the cluster can afford to lose.
fn outlook(here: u8, needed: u8) -> String {
    match here.saturating_sub(needed) {
        0 => text!("alert.outlook.none"),
        spare => text!("alert.outlook.spare", n = spare),
    }
}

/// Formats an operator's name for the start of a sentence. A default name such as "operator 2" is
/// capitalized, and a nickname is left as it is.
fn capitalize_default_name(seat: u8, name: &str) -> String {
    let is_number = name == text!("operator.number", number = seat);
    if is_number { capitalized(name) } else { name.to_owned() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_start_with_a_capital_letter_unless_an_operator_chose_the_name() {
        let relay_only = |name: &str| AlertKind::RelayOnly { seat: 2, name: name.into() };
        let offline = |name: &str| AlertKind::OperatorOffline {
            seat: 2,
            name: name.into(),
            here: 3,
            needed: 3,
        };
        for (kind, title) in [
            (offline("operator 2"), "Operator 2 is offline"),
            (relay_only("operator 2"), "Operator 2 is connected only through a relay"),
            (offline("maya"), "maya is offline"),
        ] {
            assert_eq!(definition(&kind).title, title);
        }
        let failed =
            AlertKind::LeftOut { folder: "office".into(), reason: "its lock is damaged".into() };
        assert!(definition(&failed).text.starts_with("Its lock is damaged."));
    }
}
