//! The state machine that decides when to check for a release, download it, and replace the
//! binaries. Does no I/O.
//!
//! The node passes each [`Input`] to [`Updater::step`], and carries out the [`Output`]s in order. A
//! *manifest* is the publisher's signed description of the newest release, and the *record* is the
//! stored [`Memory`]. To *stage* a release is to download its binaries next to the current ones.
//! After the restart, the new version is on *trial* until its duties show that it works.

use hearth_publisher::Repository;
use hearth_text::text;
use hearth_types::HOUR_MS;
use semver::Version;

use crate::manifest::{Expected, Manifest, this_system};
use crate::memory::{Before, Memory, TrialVerdict};
use crate::minisign::minisign_key;
use crate::publisher::Publisher;
use crate::signed::SignedText;
use crate::turns::{ClusterPrograms, UpdateTurn};
use crate::unsigned::{ReleaseCheckError, UnsignedRelease};

/// The delay between the node's start and its first release check.
const FIRST_CHECK_MS: u64 = 120_000;
/// Time between release checks.
const CHECK_EVERY_MS: u64 = 6 * HOUR_MS;
/// Time until the next check, after a failed one.
const RETRY_MS: u64 = HOUR_MS;
/// Time between checks of whether something else has replaced the binary on disk.
const FIND_INSTALLED_EVERY_MS: u64 = 300_000;

/// When to restart into the new version.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Timing {
    /// As soon as it disturbs no duty.
    GoodTime,
    /// At once. The duty in progress is finished.
    Now,
}

/// The node's situation at the time of a step.
#[derive(Clone, Copy, Debug)]
pub struct NodeConditions {
    /// Current time.
    pub now_ms: u64,
    /// Whether the node checks for releases automatically.
    pub checks: bool,
    /// Whether the owner wants previews.
    pub previews: bool,
    /// Whether a restart right now would disturb no duty.
    pub is_good: bool,
    /// How the node's duties are going, as the baseline for a trial.
    pub before: Before,
}

/// An event for the updater.
#[derive(Clone, Debug)]
pub enum Input {
    /// Time has passed.
    Tick,
    /// The owner wants to know whether there is a release.
    Check,
    /// The owner wants to install the release.
    Update(Timing),
    /// The owner cancels the update for now.
    Cancel,
    /// The owner wants to skip this version.
    Skip,
    /// The unverified response from the publisher's server, or the reason why there's none.
    Manifest(Result<Vec<u8>, String>),
    /// Newest version in the repository, which nobody has signed.
    NewestVersion(Result<Version, ReleaseCheckError>),
    /// The percentage of the binaries that has been downloaded.
    Progress(u8),
    /// The download of this version has finished, or has failed for this reason.
    Staged(Version, Result<(), String>),
    /// The binaries were replaced or rolled back, which gave this new record. An error says why
    /// nothing has changed.
    Replaced(Result<Box<Memory>, String>),
    /// Some other work has failed, for this reason.
    Failed(String),
    /// The version of the binary on disk. Something else, such as a package manager, may have
    /// replaced it.
    Installed(Version),
    /// Two epochs of the trial have ended. Holds whether their duties succeeded, or `None` if
    /// that's unknown.
    Judged(Option<bool>),
}

/// Work for the caller, to be done in the order in which it's returned.
#[derive(Clone, Debug, PartialEq)]
pub enum Output {
    /// Write the record.
    Save(Box<Memory>),
    /// Fetch the manifest.
    FetchManifest {
        /// Whether to fetch the manifest for previews.
        previews: bool,
    },
    /// Ask the repository for its newest version.
    FetchNewestVersion { repository: Repository, previews: bool },
    /// Check whether another program has replaced this one on disk.
    FindInstalled,
    /// Download and verify the binaries of a release.
    Stage(Box<Manifest>),
    /// Delete the downloaded binaries of a version.
    Discard(Version),
    /// Replace the current binaries with the downloaded ones.
    Replace(Box<ReplaceRequest>),
    /// Delete the old binaries of this version, because the new version stays.
    RemovePrevious(Version),
    /// Roll back to the old binaries.
    GoBack(Box<Memory>),
    /// Shut the node down after the duty in progress, and run its binary again.
    Restart,
}

/// Everything that's needed to replace the binaries.
#[derive(Clone, Debug, PartialEq)]
pub struct ReplaceRequest {
    /// Version of the current programs.
    pub from: Version,
    /// The manifest of the downloaded release.
    pub release: Manifest,
    /// The record before the replacement.
    pub memory: Memory,
    /// How the node's duties are going, as the baseline for the trial.
    pub before: Before,
    /// Current time.
    pub now_ms: u64,
}

/// Progress of an update.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Phase {
    /// Nothing happens until the owner decides.
    Idle,
    /// The binaries are being downloaded. Holds the requested timing, and the percentage so far.
    Fetching(Timing, u8),
    /// The new binaries are on disk, and the node is waiting for a good time to restart.
    Waiting,
    /// The programs are being replaced or put back.
    Replacing,
    /// The node is shutting down to restart.
    Restarting,
}

impl Phase {
    /// Whether it is too late to stop the update, because the programs are being replaced or the
    /// node ends.
    pub const fn is_final(self) -> bool {
        matches!(self, Self::Replacing | Self::Restarting)
    }
}

/// The state machine for one installation's updates.
#[derive(Clone, Debug)]
pub struct Updater {
    /// The version of the running binary.
    own: Version,
    publisher: Option<Publisher>,
    /// Where to look for unsigned releases. Never set together with `publisher`.
    repository: Option<Repository>,
    /// Whether the node may replace its programs.
    replaces: bool,
    memory: Memory,
    phase: Phase,
    /// Newest release, if it is newer than this program.
    release: Option<Manifest>,
    /// Only shown to the owner. No download, turn or restart depends on it.
    unsigned_release: Option<UnsignedRelease>,
    /// A newer version that something else has installed on disk. It only needs a restart.
    installed: Option<Version>,
    is_checking: bool,
    next_check_ms: u64,
    next_find_installed_ms: u64,
    /// Whether the last check was for previews.
    previews: Option<bool>,
    /// When the last successful check was made.
    checked_ms: Option<u64>,
    /// The keys that signed the manifest in that check.
    signed_by: Option<String>,
    problem: Option<String>,
}

impl Updater {
    /// `own` is the version of the running binary. `replaces` is whether the node may replace its
    /// own binaries.
    pub fn new(
        own: Version,
        publisher: Option<Publisher>,
        replaces: bool,
        memory: Memory,
        now_ms: u64,
    ) -> Self {
        Self {
            own,
            publisher,
            repository: None,
            replaces,
            memory,
            phase: Phase::Idle,
            release: None,
            unsigned_release: None,
            installed: None,
            is_checking: false,
            next_check_ms: now_ms.saturating_add(FIRST_CHECK_MS),
            next_find_installed_ms: now_ms.saturating_add(FIND_INSTALLED_EVERY_MS),
            previews: None,
            checked_ms: None,
            signed_by: None,
            problem: None,
        }
    }

    /// Checks this repository for unsigned releases, unless there is a publisher who signs them.
    #[must_use]
    pub fn or_repository(mut self, repository: Option<Repository>) -> Self {
        if self.publisher.is_none() {
            self.repository = repository;
        }
        self
    }

    /// Newest release in the repository, if it is newer than this program.
    pub const fn unsigned_release(&self) -> Option<&UnsignedRelease> {
        self.unsigned_release.as_ref()
    }

    /// Progress of the update.
    pub const fn phase(&self) -> Phase {
        self.phase
    }

    /// Newest release, if it is newer than this program.
    pub const fn release(&self) -> Option<&Manifest> {
        self.release.as_ref()
    }

    /// A newer version that something else has installed on disk. It only needs a restart.
    pub const fn installed(&self) -> Option<&Version> {
        self.installed.as_ref()
    }

    /// Decisions and unfinished updates.
    pub const fn memory(&self) -> &Memory {
        &self.memory
    }

    /// Whether this build has a publisher or a repository to check for releases.
    pub const fn can_check(&self) -> bool {
        self.publisher.is_some() || self.repository.is_some()
    }

    /// Whether a check is in progress.
    pub const fn is_checking(&self) -> bool {
        self.is_checking
    }

    /// Time of the last successful check.
    pub const fn checked_ms(&self) -> Option<u64> {
        self.checked_ms
    }

    /// The keys that signed the manifest in the last successful check, as minisign shows them.
    pub fn signed_by(&self) -> Option<&str> {
        self.signed_by.as_deref()
    }

    /// Whether the last check was for previews. `None` if this build has no source of previews.
    pub fn previews(&self) -> Option<bool> {
        self.has_previews().then(|| self.previews.unwrap_or_default())
    }

    fn has_previews(&self) -> bool {
        self.repository.is_some() || self.publisher.as_ref().is_some_and(Publisher::has_previews)
    }

    /// Why the last check or update changed nothing.
    pub fn problem(&self) -> Option<&str> {
        self.problem.as_deref().or(self.memory.problem.as_deref())
    }

    /// Whether the owner has skipped the release, or it failed here.
    pub fn is_skipped(&self) -> bool {
        let version = self.offered_version();
        version.is_some()
            && (version == self.memory.skipped.as_ref() || version == self.memory.failed.as_ref())
    }

    /// Version of the newer release, whether it's signed or not.
    pub fn offered_version(&self) -> Option<&Version> {
        let signed = self.release.as_ref().map(|release| &release.version);
        signed.or(self.unsigned_release.as_ref().map(|release| &release.version))
    }

    /// Records the other operators' versions. Returns a request to save the record if it has
    /// changed.
    pub fn see(&mut self, clusters: &[ClusterPrograms], now_ms: u64) -> Option<Output> {
        // Once the replacement has begun, the record on disk is newer than this copy, and must not
        // be overwritten.
        (!self.phase.is_final() && self.memory.versions.see(clusters, now_ms)).then(|| self.save())
    }

    /// Decides whether it's this node's turn to use the new version. A version that's already on
    /// disk takes precedence over the latest release. `epoch_ms` is the length of an epoch.
    pub fn turn(&self, clusters: &[ClusterPrograms], now_ms: u64, epoch_ms: u64) -> UpdateTurn {
        let release = self.release.as_ref().map(|release| (&release.version, release.security));
        let installed = self.installed.as_ref().map(|version| {
            // The installed version only counts as a security release if the manifest says so.
            let is_release =
                release.is_some_and(|(release, security)| security && release == version);
            (version, is_release)
        });

        match installed.or(release) {
            Some(wanted) => self.memory.versions.turn(clusters, wanted, (now_ms, epoch_ms)),
            None => UpdateTurn::Own,
        }
    }

    /// Applies an event. Returns the work that follows from it.
    pub fn step(&mut self, moment: &NodeConditions, input: Input) -> Vec<Output> {
        match input {
            Input::Replaced(outcome) => self.on_replaced(outcome),
            Input::Failed(problem) => {
                self.problem = Some(problem);
                Vec::new()
            }
            // Once the replacement has begun, the record on disk is newer than this copy, and must
            // not be overwritten.
            _ if self.phase.is_final() => Vec::new(),
            Input::Judged(succeeded) => self.judge(moment, succeeded),
            // During a trial, nothing happens until it has been judged.
            _ if self.memory.replacement.is_some() => Vec::new(),
            Input::Tick => self.tick(moment),
            Input::Check => self.check(moment),
            Input::Update(timing) => self.update(moment, timing),
            Input::Cancel => self.stop(false),
            Input::Skip => self.stop(true),
            Input::Manifest(answer) => {
                let revoked =
                    answer.as_ref().map(|signed| self.follow_certificates(moment, signed));
                [revoked.unwrap_or_default(), self.read(moment, answer)].concat()
            }
            Input::NewestVersion(newest) => {
                self.on_newest_version(moment, newest);
                Vec::new()
            }
            Input::Progress(percent) => {
                if let Phase::Fetching(_, arrived) = &mut self.phase {
                    *arrived = percent;
                }
                Vec::new()
            }
            Input::Staged(version, outcome) => self.on_staged(moment, &version, outcome),
            Input::Installed(version) => {
                self.installed = Some(version).filter(|version| *version > self.own);
                Vec::new()
            }
        }
    }

    /// Starts whatever is due: a release check, a look at the binary on disk, or a waiting update.
    fn tick(&mut self, moment: &NodeConditions) -> Vec<Output> {
        // Otherwise a clock that was set back would delay the next check by the same time.
        self.next_check_ms = self.next_check_ms.min(moment.now_ms.saturating_add(CHECK_EVERY_MS));
        self.next_find_installed_ms =
            self.next_find_installed_ms.min(moment.now_ms.saturating_add(FIND_INSTALLED_EVERY_MS));

        // Check right away if the owner has turned previews on or off.
        let is_other =
            self.previews.is_some_and(|previews| previews != self.wants_previews(moment));
        let is_time = moment.now_ms >= self.next_check_ms || is_other;
        let is_due = moment.checks && self.can_check() && !self.is_checking && is_time;
        let mut outputs = if is_due { self.check(moment) } else { Vec::new() };

        if moment.now_ms >= self.next_find_installed_ms {
            self.next_find_installed_ms = moment.now_ms.saturating_add(FIND_INSTALLED_EVERY_MS);
            outputs.push(Output::FindInstalled);
        }

        if self.phase == Phase::Waiting && moment.is_good {
            outputs.extend(self.finish(moment));
        }
        outputs
    }

    fn wants_previews(&self, moment: &NodeConditions) -> bool {
        moment.previews && self.has_previews()
    }

    /// Starts a release check, unless one is running, and looks at the binary on disk.
    fn check(&mut self, moment: &NodeConditions) -> Vec<Output> {
        if !self.can_check() || self.is_checking {
            return vec![Output::FindInstalled];
        }

        self.is_checking = true;
        self.next_check_ms = moment.now_ms.saturating_add(CHECK_EVERY_MS);
        let previews = self.wants_previews(moment);
        let is_other = self.previews.replace(previews).is_some_and(|before| before != previews);

        if let Some(repository) = self.repository.clone() {
            if is_other {
                self.unsigned_release = None;
            }
            return vec![
                Output::FindInstalled,
                Output::FetchNewestVersion { repository, previews },
            ];
        }

        let mut outputs = vec![Output::FindInstalled, Output::FetchManifest { previews }];
        if is_other && let Some(release) = self.release.take() {
            // The owner has turned previews on or off.
            self.phase = Phase::Idle;
            outputs.push(Output::Discard(release.version));
        }
        outputs
    }

    fn on_newest_version(
        &mut self,
        moment: &NodeConditions,
        newest: Result<Version, ReleaseCheckError>,
    ) {
        let Some(repository) = &self.repository else { return };
        self.is_checking = false;

        let version = match newest {
            Ok(version) => version,
            Err(error) => return self.on_failed_check(moment, error.to_string()),
        };
        self.checked_ms = Some(moment.now_ms);
        self.problem = None;

        let page = repository.release_page(&version.to_string());
        self.unsigned_release =
            if version > self.own { Some(UnsignedRelease { version, page }) } else { None };
    }

    fn on_failed_check(&mut self, moment: &NodeConditions, problem: String) {
        self.problem = Some(problem);
        self.next_check_ms = moment.now_ms.saturating_add(RETRY_MS);
    }

    /// Records a new certificate in the response, even if the manifest itself is unusable here. A
    /// new certificate revokes the known release, and resets the counters, because stolen keys may
    /// have raised them.
    fn follow_certificates(&mut self, moment: &NodeConditions, signed: &[u8]) -> Vec<Output> {
        let newest = self.publisher.as_ref().and_then(|publisher| {
            let SignedText { certificates, .. } = serde_json::from_slice(signed).ok()?;
            certificates
                .check(publisher.roots(), self.memory.certificate.as_deref(), moment.now_ms)
                .ok()
        });

        if newest.is_none() || newest == self.memory.certificate {
            return Vec::new();
        }

        self.memory.certificate = newest;
        self.memory.counter = 0;
        self.memory.preview_counter = 0;

        let Some(revoked) = self.release.take() else { return vec![self.save()] };
        self.phase = Phase::Idle;
        vec![self.save(), Output::Discard(revoked.version)]
    }

    /// Verifies the manifest from the publisher's server, and makes it the known release if it's
    /// newer than this binary. Resumes the update if the owner has already asked for that version.
    fn read(&mut self, moment: &NodeConditions, answer: Result<Vec<u8>, String>) -> Vec<Output> {
        self.is_checking = false;
        let Some(publisher) = &self.publisher else { return Vec::new() };

        let system = this_system();
        let previews = self.previews.unwrap_or_default();
        let counter = *self.memory.counter_of(previews);
        let expected = Expected {
            now_ms: moment.now_ms,
            certificate: self.memory.certificate.as_deref(),
            counter,
            // A publisher with a single address decides what everyone gets.
            previews: previews || !publisher.has_previews(),
            system: &system,
            reads: hearth_files::data_format::NEWEST_READABLE_FORMAT,
        };

        let read = answer.and_then(|signed| {
            Manifest::read(&signed, publisher, expected).map_err(|rejection| rejection.to_string())
        });
        let (manifest, signers) = match read {
            Ok(read) => read,
            Err(problem) => {
                self.on_failed_check(moment, problem);
                return Vec::new();
            }
        };

        self.checked_ms = Some(moment.now_ms);
        self.problem = None;
        self.signed_by = Some(signers.iter().map(minisign_key).collect::<Vec<_>>().join(", "));

        let remembered = self.memory.clone();
        *self.memory.counter_of(previews) = manifest.counter;
        self.memory.versions.release(&manifest.version, moment.now_ms);
        let mut outputs = Vec::from_iter((self.memory != remembered).then(|| self.save()));

        let before = self.release.take().map(|release| release.version);
        let is_new = before.as_ref() != Some(&manifest.version);
        if is_new && let Some(before) = before {
            // The publisher has replaced the release.
            self.phase = Phase::Idle;
            outputs.push(Output::Discard(before));
        }

        if manifest.version > self.own {
            let is_wanted = self.memory.wanted.as_ref() == Some(&manifest.version);
            self.release = Some(manifest);
            if is_wanted && self.phase == Phase::Idle {
                outputs.extend(self.update(moment, Timing::GoodTime));
            }
        }
        outputs
    }

    /// Starts the update that the owner wants.
    fn update(&mut self, moment: &NodeConditions, timing: Timing) -> Vec<Output> {
        if self.installed.is_some() {
            self.phase = Phase::Waiting;
            return self.finish_if(moment, timing);
        }

        if !self.replaces {
            return Vec::new();
        }
        let Some(release) = self.release.clone() else { return Vec::new() };

        match self.phase {
            Phase::Fetching(_, percent) => {
                self.phase = Phase::Fetching(timing, percent);
                Vec::new()
            }
            Phase::Waiting => self.finish_if(moment, timing),
            _ => {
                self.phase = Phase::Fetching(timing, 0);
                self.problem = None;
                let wanted = Some(release.version.clone());
                let memory = self.memory.clone();
                self.memory =
                    Memory { wanted, skipped: None, failed: None, problem: None, ..memory };
                vec![self.save(), Output::Stage(Box::new(release))]
            }
        }
    }

    /// Cancels an update before the binaries are replaced. With `skip`, also records that the owner
    /// doesn't want this version.
    fn stop(&mut self, skip: bool) -> Vec<Output> {
        self.phase = Phase::Idle;
        self.memory.wanted = None;
        let version = self.release.as_ref().map(|release| release.version.clone());
        if skip {
            let failed = self.memory.failed.take();
            self.memory.skipped = self.offered_version().cloned().or(failed);
            self.memory.problem = None;
        }

        std::iter::once(self.save()).chain(version.map(Output::Discard)).collect()
    }

    fn on_staged(
        &mut self,
        moment: &NodeConditions,
        version: &Version,
        outcome: Result<(), String>,
    ) -> Vec<Output> {
        let is_current = self.release.as_ref().is_some_and(|release| release.version == *version);
        let Phase::Fetching(timing, _) = self.phase else { return Vec::new() };
        if !is_current {
            return Vec::new();
        }

        match outcome {
            Ok(()) => {
                self.phase = Phase::Waiting;
                self.finish_if(moment, timing)
            }
            Err(problem) => {
                self.phase = Phase::Idle;
                self.problem = Some(problem);
                Vec::new()
            }
        }
    }

    /// Finishes the update if the owner wants it now, or this is a good time.
    fn finish_if(&mut self, moment: &NodeConditions, timing: Timing) -> Vec<Output> {
        if timing == Timing::Now || moment.is_good { self.finish(moment) } else { Vec::new() }
    }

    /// Moves to the new version: restarts if it's already installed, and otherwise requests the
    /// replacement.
    fn finish(&mut self, moment: &NodeConditions) -> Vec<Output> {
        if self.installed.is_some() {
            self.phase = Phase::Restarting;
            return vec![Output::Restart];
        }

        let Some(release) = &self.release else { return Vec::new() };
        if moment.now_ms >= release.expires_ms {
            // The manifest has expired while the update was waiting, so the release may have been
            // withdrawn.
            self.phase = Phase::Idle;
            self.problem = Some(text!("update.rejected.expired"));
            return Vec::new();
        }

        self.phase = Phase::Replacing;
        vec![Output::Replace(Box::new(ReplaceRequest {
            from: self.own.clone(),
            release: release.clone(),
            memory: self.memory.clone(),
            before: moment.before,
            now_ms: moment.now_ms,
        }))]
    }

    fn on_replaced(&mut self, outcome: Result<Box<Memory>, String>) -> Vec<Output> {
        match outcome {
            Ok(memory) => {
                self.memory = *memory;
                self.phase = Phase::Restarting;
                vec![Output::Restart]
            }
            Err(problem) => {
                self.phase = Phase::Idle;
                self.problem = Some(problem);
                // If a check was running, its response may have been ignored during the
                // replacement.
                self.is_checking = false;
                Vec::new()
            }
        }
    }

    /// Applies the result of two epochs of the trial: keeps the new version, rolls back, or waits.
    fn judge(&mut self, moment: &NodeConditions, succeeded: Option<bool>) -> Vec<Output> {
        let Some(replacement) = &self.memory.replacement else { return Vec::new() };
        match replacement.judge(succeeded, moment.now_ms) {
            TrialVerdict::Open => Vec::new(),
            TrialVerdict::Keep => {
                let from = replacement.from.clone();
                self.memory.replacement = None;
                self.memory.wanted = None;
                vec![self.save(), Output::RemovePrevious(from)]
            }
            TrialVerdict::GoBack => {
                self.phase = Phase::Replacing;
                vec![Output::GoBack(Box::new(self.memory.clone()))]
            }
        }
    }

    fn save(&self) -> Output {
        Output::Save(Box::new(self.memory.clone()))
    }
}
