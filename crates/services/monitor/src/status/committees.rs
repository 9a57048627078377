//! Tracks the SSV committees that this node is an operator in: whose validators they run, and how
//! many of their attestations this node signed.
//!
//! A committee is a set of SSV operators that run validators together. If none of its validators
//! belongs to the user, it's a *customer* committee.

mod own;

use std::collections::{BTreeMap, BTreeSet};

use hearth_api::duty::DutyRecord;
use hearth_api::feature::Feature;
use hearth_api::ssv_directory::numbered_name;
use hearth_api::ssv_operator::{OperatorRecord, OwnPart, OwnVotes};
use hearth_api::view::NodeView;
use hearth_history::{AbsenceHour, DutyHistory};
use hearth_status::AwaitedBlocks;
use hearth_text::text;
use hearth_types::{ClusterId, DutyKind, ExecutionAddress, HOUR_MS, UnixMillis};

use super::duty_log::DutyLog;
pub use own::CommitteeNames;
use own::OwnCommittees;

/// What the status task knows about the committees, beyond what the view shows.
#[derive(Default)]
pub(super) struct Committees {
    /// The SSV accounts that the user follows.
    pub(super) followed: BTreeSet<ExecutionAddress>,
    /// Accounts that have validators in each committee.
    pub(super) accounts: BTreeMap<ClusterId, BTreeSet<ExecutionAddress>>,
    /// The names that SSV operators have given themselves, by operator ID.
    pub(super) names: BTreeMap<u64, String>,
    pub(super) own: OwnCommittees,
    /// This node's signing statistics, from the history.
    pub(super) record: OperatorRecord,
    /// Upcoming block proposals that have recently been a reason to put off a restart.
    pub(super) awaited_blocks: AwaitedBlocks,
    /// Attestation counts that haven't been written to the history yet, by hour since 1970.
    unsaved: BTreeMap<u64, OwnVotes>,
    /// The duty logs of committees whose last validator has left, with the time when it left.
    /// They're kept because on-chain results for their duties can still arrive.
    closed: BTreeMap<ClusterId, (DutyLog, UnixMillis)>,
}

impl Committees {
    /// Names the operators in the view, and marks the customer committees.
    pub(super) fn show(&self, view: &mut NodeView) {
        // The user's accounts are the followed ones, and the one that owns the operator.
        let mut own_accounts = self.followed.clone();
        if let Some(operator) = &mut view.node.ssv_operator {
            own_accounts.extend(
                operator
                    .owner
                    .as_ref()
                    .and_then(|owner| owner.to_lowercase().parse::<ExecutionAddress>().ok()),
            );
            operator.record.clone_from(&self.record);
        }

        for committee in
            view.clusters.iter_mut().filter(|cluster| cluster.has(Feature::OperatorKey))
        {
            committee.for_customers = self
                .accounts
                .get(&committee.id)
                .is_none_or(|accounts| accounts.is_disjoint(&own_accounts));
            for seat in &mut committee.seats {
                let Some(number) = seat.registry_number else { continue };
                seat.nickname = Some(match self.names.get(&number) {
                    Some(name) => numbered_name(number, Some(name)),
                    None => text!("ssvOperator.seat", number),
                });
            }
        }
        self.own.show(view);
    }

    /// If a finished duty is a committee's attestation, counts whether this node signed it.
    pub(super) fn count_finished_duty(&mut self, view: &NodeView, duty: &DutyRecord) {
        if duty.kind != DutyKind::Attester {
            return;
        }
        let Some(committee) = view.committees().find(|committee| committee.id == duty.cluster)
        else {
            return;
        };

        let has_signed = duty.trace.signed_ms.is_some()
            || committee.seats.iter().any(|seat| seat.me && duty.signers.contains(&seat.number));
        let has_beacon_node = view.beacons.iter().any(|beacon| beacon.state.usable() == Some(true));
        let was_ready = has_beacon_node && *view.own_part() == OwnPart::Works;

        let votes = self.unsaved.entry(duty.due_ms / HOUR_MS).or_default();
        let count = if has_signed {
            &mut votes.signed
        } else if was_ready && duty.signers.is_empty() {
            // No operator signed although this node was ready, so it isn't counted as a miss.
            &mut votes.undecided
        } else {
            &mut votes.missed
        };
        *count = count.saturating_add(duty.validator_count);
    }

    /// If `cluster` is a committee, counts the attestations that this node took no part in as
    /// missed.
    pub(super) fn count_absence(&mut self, cluster: ClusterId, hours: &BTreeMap<u64, AbsenceHour>) {
        if !self.accounts.contains_key(&cluster) {
            return;
        }
        for (hour, missing) in hours.iter().filter(|(_, missing)| missing.attestations > 0) {
            let votes = self.unsaved.entry(*hour).or_default();
            votes.missed = votes.missed.saturating_add(missing.attestations);
        }
    }

    /// Keeps the duties of a committee that has ended.
    pub(super) fn close(&mut self, committee: ClusterId, log: DutyLog, now: UnixMillis) {
        self.closed.insert(committee, (log, now));
    }

    pub(super) fn closed_log(&mut self, committee: ClusterId) -> Option<&mut DutyLog> {
        self.closed.get_mut(&committee).map(|(log, _)| log)
    }

    /// Drops the duty log of a closed committee after an hour. By then, its last duties are
    /// finalized.
    pub(super) fn forget_closed(&mut self, now: UnixMillis) {
        self.closed.retain(|_, (_, closed)| now.get().abs_diff(closed.get()) < HOUR_MS);
    }

    /// Passes the new counts to the history.
    pub(super) fn save(&mut self, history: Option<&DutyHistory>) {
        let hours = std::mem::take(&mut self.unsaved);
        if let Some(history) = history
            && !hours.is_empty()
        {
            history.add_own_votes(hours);
        }
    }
}

#[cfg(test)]
mod tests;
