//! Tracks new versions of an installed client, and whether the owner has approved them.

use hearth_types::HOUR_MS;
use hearth_update::Version;
use serde::{Deserialize, Serialize};

use super::{Installed, Next};
use crate::makers::{NoRelease, NoReleaseKind};
use crate::package::Package;

/// Time between upstream release checks.
pub(crate) const ASKING_MS: u64 = 6 * HOUR_MS;
/// Time until the next check, if the server was unreachable or rate limited.
const RETRY_MS: u64 = HOUR_MS;

/// The result of the latest release check, upstream or in the catalogue.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default)]
pub(crate) struct News {
    /// A version that's newer than the installed one.
    pub(crate) newer: Option<Package>,
    /// Since when a newer version has been available.
    pub(crate) behind_ms: Option<u64>,
    /// If release checks are failing: since when, and the latest reason as a sentence.
    pub(crate) silence: Option<(u64, String)>,
    /// When the next check is due.
    pub(crate) due_ms: u64,
    /// The highest version that the owner has rolled back from. Only later versions are installed
    /// automatically from a catalogue.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) declined: Option<Version>,
}

impl News {
    pub(crate) const fn is_due(&self, now_ms: u64) -> bool {
        // A due time too far ahead means that the clock has been set back.
        now_ms >= self.due_ms || self.due_ms - now_ms > ASKING_MS
    }
}

impl Installed {
    /// Records the newest available version. It's only offered if it's newer than the installed
    /// one.
    pub(crate) fn set_newest(&mut self, newest: Option<Package>, now_ms: u64) {
        let installed = self.package.version();
        let is_newer = |it: &Package| {
            it.name() == self.package.name() && installed.is_some() && it.version() > installed
        };
        self.news.newer = newest.filter(is_newer);
        self.news.behind_ms =
            self.news.newer.as_ref().map(|_| self.news.behind_ms.unwrap_or(now_ms));
        self.news.silence = None;
    }

    /// Records the result of an upstream release check, and schedules the next one.
    pub(crate) fn record_answer(&mut self, answer: Result<Package, NoRelease>, now_ms: u64) {
        let pause_ms = match answer {
            Ok(package) => {
                self.set_newest(Some(package), now_ms);
                ASKING_MS
            }
            Err(NoRelease { sentence, kind }) => {
                let since_ms = self.news.silence.as_ref().map_or(now_ms, |(since_ms, _)| *since_ms);
                self.news.silence = Some((since_ms, sentence));
                if kind == NoReleaseKind::Unsuitable { ASKING_MS } else { RETRY_MS }
            }
        };
        self.news.due_ms = now_ms.saturating_add(pause_ms);
    }

    /// The newer version that's waiting for the owner's approval. None is offered if it's already
    /// planned, or during a switch, unless that switch's test start needs the owner's attention.
    pub(crate) fn update(&self) -> Option<&Package> {
        let newer = self.news.newer.as_ref()?;
        let is_free =
            |next: &Next| next.package != *newer && (next.in_turn || next.test.needs_owner());
        self.next.as_ref().is_none_or(is_free).then_some(newer)
    }

    /// Plans an automatic update to `package`, or cancels the planned one if that's `None`. A
    /// replacement that the owner asked for is left alone. A version that has failed, or that the
    /// owner has declined, counts as `None`.
    pub(crate) fn plan_unasked(&mut self, package: Option<Package>) {
        let package = package.filter(|package| package.version() != self.failed.as_ref());
        let package = package.filter(|package| package.version() > self.news.declined.as_ref());
        let stays = |next: &Next| next.is_of_owner() || Some(&next.package) == package.as_ref();

        if !self.next.as_ref().is_some_and(stays) {
            let options = self.next.as_ref().map_or(&self.options, |next| &next.options).clone();
            self.next = package.map(|package| Next {
                in_turn: true,
                is_approved: false,
                options,
                ..self.successor(package)
            });
        }
    }

    /// Plans an update that the owner has approved. If it's already planned, it keeps its options
    /// and its test result, except that a failed test is repeated.
    pub(crate) fn approve(&mut self, package: Package, in_turn: bool) {
        let waiting = self.next.take().filter(|next| next.package == package);
        let mut next = waiting.unwrap_or_else(|| self.successor(package));
        if next.test.has_failed() {
            next.test = super::TestStart::Due;
        }
        self.next = Some(Next { in_turn, is_approved: true, ..next });
    }
}
