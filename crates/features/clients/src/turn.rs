//! Rolling client updates: decides which operator tries a new version first, and when the others
//! follow. Does no I/O.
//!
//! Each update is planned downtime that the cluster agrees to, so only one operator updates at a
//! time. That downtime lasts until the others have received the operator's report of its new
//! version. They then wait while the operator tries it out, which is called the *trial*.

use hearth_types::DAY_MS;
use hearth_update::Version;
use serde::{Deserialize, Serialize};

/// The usual length of a trial.
const TRIAL_MS: u64 = DAY_MS;
/// The length of the trial for an urgent update.
const URGENT_EPOCHS: u64 = 4;

/// What another operator reports about its copy of the same client. The report may be false.
#[derive(Clone, Debug)]
pub(crate) struct PeerClient {
    /// Name of the operator.
    pub(crate) operator: String,
    pub(crate) version: Option<Version>,
    /// A version that has failed on that operator's computer.
    pub(crate) failed: Option<Version>,
    /// Whether this node sees the operator signing.
    pub(crate) signs: bool,
}

/// When this node first saw another operator sign with a new version. The trial is counted from
/// then.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub(crate) struct FirstSeen {
    version: Version,
    at_ms: u64,
}

/// How urgently a new version is needed.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Urgency {
    Usual,
    /// The trial is shortened to [`URGENT_EPOCHS`].
    Urgent,
    /// The installed version stops working within days, so there's no trial.
    Fork,
}

/// Whether this node may install a new version.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) enum Turn {
    /// It's this node's turn.
    Own,
    /// The named operator is trying the version until the given time. The time is `None` while that
    /// operator isn't signing.
    Later(String, Option<u64>),
    /// The version has failed for the named operator.
    Failed(String),
}

/// A new version, with everything that decides whose turn it is.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Update<'a> {
    pub(crate) version: &'a Version,
    pub(crate) urgency: Urgency,
    pub(crate) peers: &'a [PeerClient],
    pub(crate) epoch_ms: u64,
}

impl Update<'_> {
    /// Decides whether this node may install the version. Records the start of another operator's
    /// trial in `seen`.
    pub(crate) fn turn(&self, seen: &mut Option<FirstSeen>, now_ms: u64) -> Turn {
        let trial_ms = match self.urgency {
            Urgency::Usual => TRIAL_MS,
            Urgency::Urgent => self.epoch_ms.saturating_mul(URGENT_EPOCHS),
            Urgency::Fork => return Turn::Own,
        };

        if let Some(peer) =
            self.peers.iter().find(|peer| peer.failed.as_ref() == Some(self.version))
        {
            return Turn::Failed(peer.operator.clone());
        }

        let trying = self.peers.iter().filter(|peer| peer.version.as_ref() == Some(self.version));
        // Prefer an operator that isn't signing, because that may show that the version is bad. If
        // nobody runs the version yet, this node may go first.
        let Some(peer) = trying.min_by_key(|peer| peer.signs) else { return Turn::Own };
        if !peer.signs {
            return Turn::Later(peer.operator.clone(), None);
        }

        seen.take_if(|seen| seen.version != *self.version);
        let since_ms = seen
            .get_or_insert_with(|| FirstSeen { version: self.version.clone(), at_ms: now_ms })
            .at_ms;
        let until_ms = since_ms.saturating_add(trial_ms);
        if now_ms < until_ms {
            Turn::Later(peer.operator.clone(), Some(until_ms))
        } else {
            Turn::Own
        }
    }
}

#[cfg(test)]
mod tests {
    use hearth_types::HOUR_MS;
    use proptest::prelude::*;

    use super::*;

    const NEW: Version = Version::new(2, 0, 0);
    const OLD: Version = Version::new(1, 0, 0);

    fn report(runs_new: bool, has_failed: bool, signs: bool) -> PeerClient {
        let version = Some(if runs_new { NEW } else { OLD });
        PeerClient { operator: "Maya".into(), version, failed: has_failed.then_some(NEW), signs }
    }

    fn turn(
        urgency: Urgency,
        peers: &[PeerClient],
        seen: &mut Option<FirstSeen>,
        now_ms: u64,
    ) -> Turn {
        Update { version: &NEW, urgency, peers, epoch_ms: 1_000 }.turn(seen, now_ms)
    }

    #[test]
    fn others_follow_after_a_day_or_four_epochs() {
        for (urgency, trial_ms) in [(Urgency::Usual, DAY_MS), (Urgency::Urgent, 4_000)] {
            let peers = [report(true, false, true)];
            let mut seen = None;
            let later = Turn::Later("Maya".into(), Some(7 + trial_ms));
            let turns = [7, 6 + trial_ms, 7 + trial_ms]
                .map(|now_ms| turn(urgency, &peers, &mut seen, now_ms));
            assert_eq!(turns, [later.clone(), later, Turn::Own]);
        }
    }

    #[test]
    fn no_report_keeps_a_node_from_a_fork() {
        for peer in [report(false, true, true), report(true, false, false)] {
            assert_ne!(
                turn(Urgency::Urgent, std::slice::from_ref(&peer), &mut None, u64::MAX),
                Turn::Own
            );
            assert_eq!(turn(Urgency::Fork, &[peer], &mut None, 0), Turn::Own);
        }
    }

    proptest! {
        /// In each hour, one of six honest operators can get an absence, and a seventh one reports
        /// anything.
        #[test]
        fn bad_version_reaches_one_honest_operator(
            reaction in prop::sample::select(vec![(false, true, true), (true, true, false), (true, false, false)]),
            hours in prop::collection::vec((0..6_usize, any::<(bool, bool, bool)>()), 100),
        ) {
            let mut honest = vec![report(false, false, true); 6];
            let mut seen = vec![None; 6];
            let mut reached = 0;
            for (hour, (operator, (runs_new, has_failed, signs))) in (0..).zip(hours) {
                let mut peers = honest.clone();
                let own = std::mem::replace(&mut peers[operator], report(runs_new, has_failed, signs));
                let is_untouched = own.failed.is_none() && own.version == Some(OLD);
                if is_untouched && turn(Urgency::Usual, &peers, &mut seen[operator], hour * HOUR_MS) == Turn::Own {
                    // It goes back, or keeps exiting, or runs without signing.
                    honest[operator] = report(reaction.0, reaction.1, reaction.2);
                    reached += 1;
                }
            }
            prop_assert!(reached <= 1);
        }
    }
}
