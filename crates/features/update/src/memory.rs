//! The updater's state that survives a restart: decisions, unfinished updates, and the trial of a
//! new version. Does no I/O.
//!
//! During its *trial*, a new version runs while the old binaries stay on disk. If its duties fail,
//! or it keeps crashing, the old version is restored.

use std::path::PathBuf;

use hearth_text::text;
use hearth_types::DAY_MS;
use semver::Version;
use serde::{Deserialize, Serialize};

use crate::turns::KnownVersions;

/// A new version counts as failed if it's started again after this many runs in a row without an
/// orderly shutdown.
const MAX_UNFINISHED: u32 = 3;
/// After this long, a trial without a verdict ends in the new version's favor. A cluster with too
/// few operators never yields a verdict.
const MAX_TRIAL_MS: u64 = DAY_MS;

/// The updater's stored record. A later version may add fields.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default)]
pub struct Memory {
    /// Hash of the certificate of the newest manifest. The counters belong to it.
    pub certificate: Option<String>,
    /// Counter of the newest manifest under that certificate. Older ones are refused.
    pub counter: u64,
    /// Like `counter`, but for previews, whose manifests have a different URL.
    pub preview_counter: u64,
    /// A version that the owner has chosen to skip.
    pub skipped: Option<Version>,
    /// The version that the owner has asked to install.
    pub wanted: Option<Version>,
    /// Version that failed on this computer.
    pub failed: Option<Version>,
    /// Why the last update changed nothing, or was undone.
    pub problem: Option<String>,
    /// The update in progress or on trial, whose old binaries can still be restored.
    pub replacement: Option<Replacement>,
    /// The Hearth versions that the other operators have been seen running.
    pub versions: KnownVersions,
}

/// The replacement of the binaries with those of another version.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Replacement {
    /// The path of the node's binary. It identifies the installation, because another one may use
    /// the same data folder.
    pub program: PathBuf,
    /// The old version.
    pub from: Version,
    /// New version.
    pub to: Version,
    /// Names of the replaced programs.
    pub programs: Vec<String>,
    /// Progress of the replacement.
    pub stage: Stage,
    /// How the node's duties were going before the update.
    #[serde(default)]
    pub before: Before,
    /// When the trial began.
    #[serde(default)]
    pub began_ms: u64,
    /// How many starts of the new version there have been since its last orderly shutdown.
    #[serde(default)]
    unfinished: u32,
}

/// The progress of a replacement. A power cut can interrupt any stage.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Stage {
    /// Some programs may be new, and some old.
    Replacing,
    /// All binaries are new. The node's duties decide whether they stay.
    Trial,
    /// The old ones are being put back.
    GoingBack,
}

/// How a node's duties were going before its update. This is the baseline for the trial.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct Before {
    /// Whether the duties were succeeding. If they weren't, a failure after the update proves
    /// nothing.
    pub duties: bool,
    /// Length of an epoch.
    pub epoch_ms: u64,
}

/// State of a trial.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum TrialVerdict {
    /// The trial continues.
    Open,
    /// The new version stays.
    Keep,
    /// The old version must return.
    GoBack,
}

impl Replacement {
    /// A replacement that's about to begin.
    pub fn new(
        program: PathBuf,
        (from, to): (Version, Version),
        programs: Vec<String>,
        before: Before,
        began_ms: u64,
    ) -> Self {
        let stage = Stage::Replacing;
        Self { program, from, to, programs, stage, before, began_ms, unfinished: 0 }
    }

    /// Judges the trial after two epochs. `succeeded` is whether their duties succeeded, or `None`
    /// if that's unknown.
    pub const fn judge(&self, succeeded: Option<bool>, now_ms: u64) -> TrialVerdict {
        match succeeded {
            Some(true) => TrialVerdict::Keep,
            Some(false) => TrialVerdict::GoBack,
            None if now_ms.saturating_sub(self.began_ms) > MAX_TRIAL_MS => TrialVerdict::Keep,
            None => TrialVerdict::Open,
        }
    }

    /// Records a start of the new version. Returns whether too many runs have ended without an
    /// orderly shutdown.
    pub fn start(&mut self) -> bool {
        self.unfinished = self.unfinished.saturating_add(1);
        self.unfinished > MAX_UNFINISHED
    }

    /// Records an orderly shutdown.
    pub fn end(&mut self) {
        self.unfinished = 0;
    }
}

impl Memory {
    /// The counter of the newest manifest, for previews or for stable releases.
    pub(crate) fn counter_of(&mut self, previews: bool) -> &mut u64 {
        if previews { &mut self.preview_counter } else { &mut self.counter }
    }

    /// Marks the replacement, if there is one, as being rolled back, and its version as failed.
    /// `reason` completes a sentence that ends in "… because".
    pub fn begin_return(&mut self, reason: &str) -> Option<&Replacement> {
        let replacement = self.replacement.as_mut()?;
        replacement.stage = Stage::GoingBack;
        let from = &replacement.from;
        let to = &replacement.to;
        self.problem = Some(text!("update.wentBack", from, to, reason));
        self.failed = Some(replacement.to.clone());
        self.wanted = None;
        self.replacement.as_ref()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn trial(duties: bool) -> Replacement {
        let version = |minor| Version::new(0, minor, 0);
        let before = Before { duties, epoch_ms: 384_000 };
        Replacement::new(
            "hearth".into(),
            (version(1), version(2)),
            vec!["hearth".into()],
            before,
            0,
        )
    }

    #[test]
    fn duties_of_two_epochs_decide_whether_the_new_version_stays() {
        for (name, succeeded, now_ms, verdict) in [
            ("they succeeded", Some(true), 0, TrialVerdict::Keep),
            ("they failed", Some(false), 0, TrialVerdict::GoBack),
            ("they failed after a day", Some(false), MAX_TRIAL_MS + 1, TrialVerdict::GoBack),
            ("the other operators are offline", None, MAX_TRIAL_MS, TrialVerdict::Open),
            ("they are offline for longer than a day", None, MAX_TRIAL_MS + 1, TrialVerdict::Keep),
        ] {
            assert_eq!(trial(true).judge(succeeded, now_ms), verdict, "{name}");
        }
    }

    #[test]
    fn record_of_an_earlier_version_is_readable() {
        // It counted the epochs.
        let mut earlier = serde_json::to_value(trial(true)).unwrap();
        earlier["epochs"] = serde_json::json!([1, 0]);
        assert_eq!(serde_json::from_value::<Replacement>(earlier).unwrap(), trial(true));
    }

    #[test]
    fn version_that_keeps_crashing_fails() {
        let mut trial = trial(false);
        assert_eq!([(); 4].map(|()| trial.start()), [false, false, false, true]);
        trial.end();
        assert!(!trial.start(), "a requested restart is no crash");
    }
}
