//! Caches upstream lookups, because GitHub only allows 60 requests an hour.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use hearth_types::{HOUR_MS, MINUTE_MS};

use crate::makers::{NoRelease, NoReleaseKind};
use crate::now_ms;
use crate::release::Release;
use crate::setup::ASKING_MS;

/// What was looked up.
#[derive(Eq, Ord, PartialEq, PartialOrd)]
pub(crate) struct Lookup {
    pub(crate) client: String,
    pub(crate) network: String,
    /// `None` for the newest stable version.
    pub(crate) tag: Option<String>,
}

type Answer = Result<Release, NoRelease>;
/// Lookup results, each with the time of its lookup.
type AnswerMap = BTreeMap<Lookup, (u64, Answer)>;

/// Clones share the cache.
#[derive(Clone, Default)]
pub(crate) struct ReleaseCache(Arc<Mutex<AnswerMap>>);

impl ReleaseCache {
    pub(crate) fn get(&self, lookup: &Lookup, now_ms: u64) -> Option<Answer> {
        self.current(now_ms).get(lookup).map(|(_, answer)| answer.clone())
    }

    pub(crate) fn insert(&self, lookup: Lookup, answer: Answer, now_ms: u64) {
        self.current(now_ms).insert(lookup, (now_ms, answer));
    }

    /// Clears the cache, so that the next lookups reach the servers. Rate limits are remembered.
    pub(crate) fn forget(&self) {
        self.current(now_ms()).retain(|_, (_, answer)| {
            matches!(answer, Err(NoRelease { kind: NoReleaseKind::Limited { .. }, .. }))
        });
    }

    /// Locks the cache, and evicts the entries that have expired.
    fn current(&self, now_ms: u64) -> MutexGuard<'_, AnswerMap> {
        let mut answers = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        answers.retain(|_, (at_ms, answer)| {
            let age_ms = now_ms.abs_diff(*at_ms);
            match answer.as_ref().map_err(|lack| &lack.kind) {
                Ok(_) => age_ms < ASKING_MS,
                Err(NoReleaseKind::Limited { until_ms }) => now_ms < *until_ms && age_ms < HOUR_MS,
                Err(NoReleaseKind::Unsuitable) => age_ms < 10 * MINUTE_MS,
                Err(NoReleaseKind::Unreachable) => false,
            }
        });
        answers
    }
}
