//! Alerts about proposer preferences, and about blocks that don't fit or paid the wrong fee
//! recipient. *Proposer preferences* are the fee recipient and gas limit that a validator signs
//! ahead of its block, starting with the Gloas fork. The operators have to sign the same values.
//!
//! Blocks are rare, so each alert stays for a day, unless a later proposal shows that the problem
//! is gone.

use std::collections::BTreeMap;

use hearth_api::alerts::{AlertKind, Severity};
use hearth_api::view::{ClusterView, OperatorStatus};
use hearth_types::typed::checksum_address;
use hearth_types::{ClusterId, DAY_MS, ExecutionAddress, Slot};

use super::engine::{AT_ONCE, AlertEngine, AlertVerdict, Cause, Finding};
use super::track::Track;

/// Something that a cluster or committee found out about one of its proposals.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum FeeEvent {
    /// An operator verifiably signed different preferences. The block may be up to two epochs away.
    Conflict {
        /// Number of the operator.
        seat: u8,
        /// What differs.
        detail: String,
        /// Whether enough operators have signed the same preferences anyway.
        has_quorum: bool,
    },
    /// The block is due soon, and has no preferences yet.
    PreferencesMissing,
    /// The deadline for publishing the preferences has passed.
    PreferencesFinished {
        /// Whether a beacon node accepted them.
        is_published: bool,
    },
    /// The beacon node has built a block, which may not fit this version's draft of the fork.
    BlockBuilt { fits: bool },
    /// The block paid another address.
    WrongRecipient {
        /// The address in the block.
        paid: ExecutionAddress,
        /// The validator's fee recipient.
        expected: ExecutionAddress,
    },
}

/// The latest evidence about one cluster.
#[derive(Debug, Default)]
pub(super) struct FeeTracker {
    conflict: Evidence<Conflict>,
    /// The slot of a block that had no preferences.
    missing: Evidence<Slot>,
    wrong_recipient: Evidence<Payment>,
    /// The slot of a block that didn't fit.
    unfit: Evidence<Slot>,
}

/// What the latest proposals have shown about one problem.
#[derive(Debug, Default)]
enum Evidence<T> {
    /// No proposal has shown anything since the node started.
    #[default]
    Unknown,
    Fine,
    Problem {
        seen_ms: u64,
        facts: T,
    },
}

/// Operators that signed different preferences than this node.
#[derive(Clone, Debug, Default)]
struct Conflict {
    /// The latest proposal with a difference.
    slot: Slot,
    /// What each disagreeing operator signed differently, by operator number.
    differences: BTreeMap<u8, String>,
    /// Whether that proposal's preferences were published anyway, or have enough signatures to be.
    is_published: bool,
}

/// A block that paid the wrong fee recipient.
#[derive(Clone, Debug, Default)]
struct Payment {
    slot: u64,
    paid: String,
    expected: String,
}

impl<T: Clone + Default> Evidence<T> {
    /// The details of the problem, or default values if there is none.
    fn facts(&self) -> T {
        match self {
            Self::Problem { facts, .. } => facts.clone(),
            Self::Unknown | Self::Fine => T::default(),
        }
    }

    fn verdict(&self, now_ms: u64, track: Option<&Track>) -> AlertVerdict {
        let is_recent = |at_ms: u64| now_ms.saturating_sub(at_ms) < DAY_MS;
        let has_recent_alert =
            track.and_then(Track::alert).is_some_and(|alert| is_recent(alert.since_ms));
        match self {
            Self::Problem { seen_ms, .. } if is_recent(*seen_ms) => AlertVerdict::Bad,
            // There is no evidence after a restart, but that shouldn't end a recent alert.
            Self::Unknown if has_recent_alert => AlertVerdict::Between,
            _ => AlertVerdict::Good,
        }
    }
}

impl FeeTracker {
    /// Records a conflict. It replaces the known conflict if it's about a later proposal, and is
    /// otherwise merged with it.
    fn add_conflict(&mut self, seen_ms: u64, mut new: Conflict) {
        let known = self.conflict.facts();
        if known.slot >= new.slot {
            new.slot = known.slot;
            new.differences.extend(known.differences);
            new.is_published &= known.is_published;
        }
        self.conflict = Evidence::Problem { seen_ms, facts: new };
    }

    /// Handles the deadline for the preferences of the proposal in `slot`. Publishing them clears
    /// the problems of earlier proposals.
    fn finish_preferences(&mut self, slot: Slot, is_published: bool) {
        match &mut self.conflict {
            Evidence::Problem { facts, .. } if facts.slot == slot => {
                facts.is_published = is_published
            }
            Evidence::Problem { facts, .. } if facts.slot > slot => {}
            _ if is_published => self.conflict = Evidence::Fine,
            _ => {}
        }

        if is_published && slot >= self.missing.facts() {
            self.missing = Evidence::Fine;
        }
    }
}

impl AlertEngine {
    /// Adds what a cluster found out about its proposal in a slot.
    pub fn record_fee_event(
        &mut self,
        seen_ms: u64,
        cluster: ClusterId,
        slot: Slot,
        event: FeeEvent,
    ) {
        let tracker = self.fees.entry(cluster).or_default();
        match event {
            FeeEvent::Conflict { seat, detail, has_quorum } => {
                let differences = BTreeMap::from([(seat, detail)]);
                tracker.add_conflict(
                    seen_ms,
                    Conflict { slot, differences, is_published: has_quorum },
                );
            }
            FeeEvent::PreferencesMissing => {
                tracker.missing = Evidence::Problem { seen_ms, facts: slot }
            }
            FeeEvent::PreferencesFinished { is_published } => {
                tracker.finish_preferences(slot, is_published)
            }
            FeeEvent::BlockBuilt { fits: true } => tracker.unfit = Evidence::Fine,
            FeeEvent::BlockBuilt { fits: false } => {
                tracker.unfit = Evidence::Problem { seen_ms, facts: slot }
            }
            FeeEvent::WrongRecipient { paid, expected } => {
                let facts = Payment {
                    slot: slot.get(),
                    paid: checksum_address(&paid),
                    expected: checksum_address(&expected),
                };
                tracker.wrong_recipient = Evidence::Problem { seen_ms, facts };
            }
        }
    }

    /// Returns a cluster's findings about fees. `is_down` is set if an outage or a planned pause
    /// explains why preferences are missing.
    pub(super) fn fee_findings(
        &mut self,
        now_ms: u64,
        cluster: &ClusterView,
        is_down: bool,
    ) -> [Finding; 4] {
        let id = cluster.id;
        let has_missing_alert = self.has_alert(&Cause::PreferencesMissing(id));
        let tracker = self.fees.entry(id).or_default();
        // Forget preferences that went missing during an outage, or their alert would start as soon
        // as the outage is over.
        if is_down && !has_missing_alert {
            tracker.missing = Evidence::Unknown;
        }

        // An operator has no say in which other operators its customers choose.
        let severity_without_preferences =
            if cluster.for_customers { Severity::Info } else { Severity::Warning };
        let conflict = tracker.conflict.facts();
        let Payment { slot, paid, expected } = tracker.wrong_recipient.facts();
        let finding = |cause, kind, severity, verdict| Finding {
            cause,
            cluster: Some(id),
            kind,
            severity,
            verdict,
            delays: AT_ONCE,
            explained: false,
        };

        [
            finding(
                Cause::PreferencesConflict(id),
                describe_conflict(&conflict, cluster),
                if conflict.is_published { Severity::Info } else { severity_without_preferences },
                tracker.conflict.verdict(now_ms, self.tracks.get(&Cause::PreferencesConflict(id))),
            ),
            finding(
                Cause::PreferencesMissing(id),
                AlertKind::PreferencesMissing { slot: tracker.missing.facts().get() },
                severity_without_preferences,
                tracker.missing.verdict(now_ms, self.tracks.get(&Cause::PreferencesMissing(id))),
            ),
            finding(
                Cause::BlockUnfit(id),
                AlertKind::BlockUnfit { slot: tracker.unfit.facts().get() },
                Severity::Warning,
                tracker.unfit.verdict(now_ms, self.tracks.get(&Cause::BlockUnfit(id))),
            ),
            finding(
                Cause::WrongFeeRecipient(id),
                AlertKind::WrongFeeRecipient { slot, paid, expected },
                Severity::Warning,
                tracker
                    .wrong_recipient
                    .verdict(now_ms, self.tracks.get(&Cause::WrongFeeRecipient(id))),
            ),
        ]
    }
}

fn describe_conflict(conflict: &Conflict, cluster: &ClusterView) -> AlertKind {
    let seats = cluster.seats.iter().filter(|seat| conflict.differences.contains_key(&seat.number));
    let details: Vec<_> = conflict.differences.values().map(String::as_str).collect();
    AlertKind::PreferencesConflict {
        names: seats.map(OperatorStatus::called).collect(),
        detail: details.join("; "),
    }
}
