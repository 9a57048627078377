//! Gaps in a signing history, and the fence that makes them harmless.
//!
//! A [`Gap`] stands for signatures that our key shares may have made, but that the history doesn't
//! contain, for example after a restore from a backup. Nothing is signed while a gap is *open*.
//! The node asks the other operators, who store its recent signatures. Either their answers rule
//! the gap out, or it becomes *fenced*:
//!
//! - The [`Fence`], the first epoch that may be signed, rises to [`Gap::fence_epoch`]. This
//!   prevents double votes and double proposals.
//! - Sources below [`Gap::source_bound`] are refused, which prevents surround votes. This *source
//!   bound* is provisional, whereas the fence is never lowered.
//!
//! For a gap with `since` = 100:
//!
//! ```text
//! reason               extra wait   fence   source bound
//! Restarted, Foreign        0        101        100
//! Restored                  3        104        102
//! any other                 1        102        100
//! ```
//!
//! Source: ADR 16.

use hearth_text::text;
use hearth_types::Epoch;
use serde::de::value::{Error, U32Deserializer};
use serde::{Deserialize, Serialize};

/// Why a signing history may lack signatures of our key shares. The variants' numbers are stored in
/// the database, so their order must not change.
#[derive(Clone, Copy, Debug, Deserialize, Eq, Hash, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum HistoryGap {
    /// There is no history yet: the key shares are new, or come from another client.
    New = 1,
    /// There was a history, but it is gone.
    Gone,
    /// The history was not used on this computer before.
    Moved,
    /// The history is an old copy: more was signed here than it contains.
    Older,
    /// The whole folder was restored from a backup, or created for a changed cluster. A node may
    /// still be running from the original folder.
    Restored,
    /// Another operator has one of our signatures that the history lacks.
    Forgotten,
    /// A duplicate node shares our keys: another operator has one of our signatures from a time
    /// when this node signed nothing.
    Shared,
    /// The key shares are new, and the same validators' previous key shares may still be signing.
    Renewed,
    /// The history was not in use for some epochs. Another client may have used the key shares.
    Paused,
    /// The history was in use until this start. Nothing points to a loss, but the whole computer
    /// may have been rolled back to a snapshot.
    Restarted,
    /// The cluster hasn't reached a consensus decision yet. The validators' old client may have
    /// kept attesting until the chain showed that they had gone silent.
    Foreign,
}

impl HistoryGap {
    /// Decodes a stored reason. A number that this version doesn't know counts as [`Self::Gone`].
    pub(crate) fn from_number(number: i64) -> Self {
        // Serde counts the variants from 0.
        let position = u32::try_from(number.saturating_sub(Self::New as i64)).unwrap_or(u32::MAX);
        Self::deserialize(U32Deserializer::<Error>::new(position)).unwrap_or(Self::Gone)
    }

    /// Whether the other operators' answers can rule the gap out. They can only do so if there is
    /// no evidence of an actual loss.
    pub(crate) const fn peers_can_rule_out(self) -> bool {
        matches!(self, Self::New | Self::Paused | Self::Restarted)
    }

    /// How many extra epochs to wait after the gap, because clocks differ and a duplicate node may
    /// still be running.
    const fn extra_wait_epochs(self) -> u64 {
        match self {
            Self::Restarted | Self::Foreign => 0,
            Self::Restored => 3,
            _ => 1,
        }
    }
}

impl std::fmt::Display for HistoryGap {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&match self {
            Self::New | Self::Foreign => text!("historyGap.new"),
            Self::Gone => text!("historyGap.gone"),
            Self::Moved => text!("historyGap.moved"),
            Self::Older => text!("historyGap.older"),
            Self::Restored => text!("historyGap.restored"),
            Self::Forgotten => text!("historyGap.forgotten"),
            Self::Shared => text!("historyGap.shared"),
            Self::Renewed => text!("historyGap.renewed"),
            Self::Paused | Self::Restarted => text!("historyGap.unconfirmed"),
        })
    }
}

/// Signatures that the history may lack.
#[derive(Clone, Copy, Debug, Deserialize, Eq, Hash, PartialEq, Serialize)]
pub struct Gap {
    /// Why they may be missing.
    pub reason: HistoryGap,
    /// The last epoch in which the missing signatures may have been made. The wait counts from
    /// here.
    pub since: Epoch,
    /// The lowest `since` among this gap and all gaps that were merged into it.
    #[serde(default)]
    earliest: Epoch,
}

impl Gap {
    /// Creates a gap that hasn't been merged with any other.
    pub const fn new(reason: HistoryGap, since: Epoch) -> Self {
        Self { reason, since, earliest: since }
    }

    /// Moves the end of the gap to epoch `now`, which restarts the wait.
    #[must_use]
    pub fn extended_to(self, now: Epoch) -> Self {
        Self::new(self.reason, now).reaching_back(self.earliest)
    }

    /// Extends the gap backward, so that it also covers an older gap from epoch `earliest`.
    #[must_use]
    pub(crate) fn reaching_back(self, earliest: Epoch) -> Self {
        Self { earliest: self.earliest.min(earliest), ..self }
    }

    /// The epoch of the oldest gap that was merged into this one.
    pub(crate) const fn earliest(self) -> Epoch {
        self.earliest
    }

    /// The first epoch that may be signed after the gap: `since + extra_wait_epochs + 1`. No
    /// missing signature can be for this epoch or a later one.
    pub const fn fence_epoch(self) -> Epoch {
        self.since.saturating_add(self.reason.extra_wait_epochs()).next()
    }

    /// The lowest source epoch that a new attestation can use without surrounding a missing one.
    pub fn source_bound(self) -> Epoch {
        // A missing attestation has a target of at most `fence_epoch - 1`, and so a source of at
        // most `fence_epoch - 2`. The bound is also never below `since`.
        self.since.max(self.fence_epoch().saturating_sub(2))
    }

    /// Merges two gaps into one that forbids everything that either does, and reaches back as far
    /// as either does. If they are equally wide, `known` is kept.
    #[must_use]
    pub fn merged_with(self, known: Option<Self>) -> Self {
        let Some(known) = known else { return self };

        let limits = |gap: Self| (gap.fence_epoch(), gap.source_bound());
        let wider = if limits(known) >= limits(self) { known } else { self };
        wider.reaching_back(self.earliest.min(known.earliest))
    }
}

/// Gap as the history stores it.
#[derive(Clone, Copy, Debug, Deserialize, Eq, Hash, PartialEq, Serialize)]
pub enum StoredGap {
    /// Nothing is permitted.
    Open(Gap),
    /// The fence has been raised above the gap. Sources below [`Gap::source_bound`] are still
    /// refused, until the history has the attestations from that time.
    Fenced(Gap),
}

impl StoredGap {
    /// The gap, in either state.
    pub const fn gap(self) -> Gap {
        let (Self::Open(gap) | Self::Fenced(gap)) = self;
        gap
    }

    /// The lowest source epoch that the gap allows. An open gap needs no bound, because it forbids
    /// all signing anyway.
    pub(crate) fn source_bound_if_fenced(self) -> Epoch {
        match self {
            Self::Open(_) => Epoch::default(),
            Self::Fenced(gap) => gap.source_bound(),
        }
    }

    /// Returns the gap after a start in epoch `now`. `known` is the stored gap, and `found` is the
    /// reason for a new one, if the startup checks found any.
    ///
    /// An open gap is extended to `now`, because the key shares may have signed elsewhere while the
    /// history was not in use.
    pub fn at_start(known: Option<Self>, found: Option<HistoryGap>, now: Epoch) -> Option<Self> {
        let known = known.map(|known| match known {
            Self::Open(gap) => Self::Open(gap.extended_to(now)),
            fenced @ Self::Fenced(_) => fenced,
        });

        match found {
            Some(reason) => Some(Self::merge_open(known, Gap::new(reason, now))),
            None => known,
        }
    }

    /// Merges a new gap with the known one. The result is always open, even if `known` was fenced.
    pub(crate) fn merge_open(known: Option<Self>, new: Gap) -> Self {
        let wider = new.merged_with(known.map(Self::gap));
        // If answers could rule out the wider gap, take the new gap's reason. Otherwise they would
        // also rule out a new gap that has to be waited out.
        let reason = if wider.reason.peers_can_rule_out() { new.reason } else { wider.reason };
        Self::Open(Gap { reason, ..wider })
    }
}

/// The lower limit for the attestations and blocks that a validator signs. It's stored as the
/// validator's watermarks, so it can only rise.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, Hash, PartialEq, Serialize)]
pub struct Fence {
    /// The first epoch for which attestations and blocks may be signed.
    pub epoch: Epoch,
}

/// What [`crate::SigningGate`] has decided about a gap. It must be stored before anything is
/// signed.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, Hash, PartialEq, Serialize)]
pub struct FenceUpdate {
    /// The new fence, which applies to all validators.
    pub fence: Fence,
    /// The gap below the fence, for as long as its source bound is needed.
    pub fenced: Option<Gap>,
}

#[cfg(test)]
mod tests {
    use hearth_types::Epoch;

    use super::HistoryGap::{self, *};
    use super::{Gap, StoredGap};

    #[test]
    fn answers_cannot_rule_out_a_loss_that_a_later_pause_covers() {
        let pause = StoredGap::Fenced(Gap::new(Paused, Epoch::new(12)));
        let merged = StoredGap::merge_open(Some(pause), Gap::new(Forgotten, Epoch::new(9))).gap();
        assert_eq!((merged.reason, merged.since), (Forgotten, Epoch::new(12)));
        assert_eq!(pause.source_bound_if_fenced(), Epoch::new(12));
    }

    #[test]
    fn reasons_keep_their_stored_numbers() {
        let all = [
            New, Gone, Moved, Older, Restored, Forgotten, Shared, Renewed, Paused, Restarted,
            Foreign,
        ];
        for (number, reason) in (1..).zip(all) {
            assert_eq!((reason as i64, HistoryGap::from_number(number)), (number, reason));
        }
        for unknown in [i64::MIN, -1, 0, 12, 64, (1 << 32) + 1, i64::MAX] {
            assert_eq!(HistoryGap::from_number(unknown), Gone, "{unknown}");
        }
    }

    #[test]
    fn reason_is_displayed_as_part_of_a_sentence() {
        assert_eq!(Older.to_string(), "its signing history is an old copy");
    }
}
