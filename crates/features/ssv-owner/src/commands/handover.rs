//! Checks that validators have stopped signing elsewhere, before their keys are split and handed
//! over to SSV operators.
//!
//! Two signers with the same key get the validator slashed. So the keys are removed from the old
//! client, and its signing history (slashing protection data) and the chain must show that the
//! validator is silent, meaning that it no longer attests.
//!
//! `clearance` checks again at the registration. This earlier check is still needed, because the
//! owner can register through SSV Network's web app, without Hearth.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

use hearth_api::old_client::OldClientView;
use hearth_beacon::{REWARDS_FINAL_AFTER, block_on};
use hearth_cluster::removal::{NoBlockAhead, RemovalError, no_block_ahead};
use hearth_cluster::{ClusterFileError, read_lock};
use hearth_home::clock;
use hearth_home::folder::{LOCK, cluster_folders};
use hearth_slashing::Interchange;
use hearth_slashing_data::{
    Coverage, SlashingDataError, check_not_in_future, import_horizon, read_sources,
};
use hearth_text::{joined, text};
use hearth_types::explanation::{Explain, Explanation};
use hearth_types::{Epoch, SsvNetwork, UnixMillis, ValidatorPubkey};
use thiserror::Error;

use super::duties::{ChainState, DutiesError, DutyReport, ValidatorDuties, connect, latest_duties};

/// How many epochs without an attestation show that a validator has stopped.
pub(super) const SILENT_EPOCHS: u64 = 2;

/// Where to find the evidence that validators have stopped.
#[derive(Clone, Copy, Debug)]
pub struct Handover<'a> {
    /// Data directory of this node.
    pub home: &'a Path,
    /// URLs of beacon nodes.
    pub beacon_nodes: &'a [String],
    /// Network of the operators.
    pub network: SsvNetwork,
}

/// Signing history from before the handover.
#[derive(Clone, Copy, Debug)]
pub enum EarlierHistory<'a> {
    /// The owner has not chosen a file.
    Missing,
    /// Files, folders or databases with the history.
    Files(&'a [PathBuf]),
    /// The folder with the history that the old client returned when it deleted the keys, and
    /// any files that the owner has chosen as well.
    Returned(&'a Path, &'a [PathBuf]),
    /// The old client no longer exists, or has never signed, so only the chain can show the silence.
    /// That includes SSV operators from whom the validators were removed.
    Unavailable,
}

/// Proof that the chain shows no other signer for the validators of a split.
#[derive(Debug)]
pub struct Silence {
    protection: Option<String>,
}

impl Silence {
    /// Sentences on how well the signing history protects the validators, if one was read.
    pub fn protection(&self) -> Option<String> {
        self.protection.clone()
    }
}

impl<'a> EarlierHistory<'a> {
    /// Combines the history that the old client has returned with the `files` that the owner chose.
    pub fn choose(client: &'a OldClientView, files: &'a [PathBuf]) -> Self {
        match (&client.history, files) {
            (Some(folder), _) => Self::Returned(Path::new(folder), files),
            (None, []) if client.is_stated_gone || client.address.is_some() => Self::Unavailable,
            (None, []) => Self::Missing,
            (None, files) => Self::Files(files),
        }
    }

    /// Tells the owner how to get the history to the operators. It never names a folder that the
    /// owner chose, because that may contain the keystores too.
    pub fn advice(self) -> Option<String> {
        match self {
            Self::Files([path])
                if path.is_file() && path.extension().is_some_and(|it| it == "json") =>
            {
                Some(text!("ssv.sendHistory", path = path.display()))
            }
            Self::Files(_) => Some(text!("ssv.sendExport")),
            Self::Returned(path, []) => Some(text!("ssv.sendHistory", path = path.display())),
            Self::Returned(path, files) => {
                joined([Self::Returned(path, &[]).advice(), Self::Files(files).advice()])
            }
            Self::Missing | Self::Unavailable => None,
        }
    }
}

/// Reason why operators must not get key shares yet. Nothing was written.
#[derive(Debug, Error)]
#[error("{}", self.explain())]
pub enum HandoverError {
    /// The validator belongs to one of this node's clusters.
    OwnCluster {
        validator: ValidatorPubkey,
        /// Folder of the cluster.
        folder: PathBuf,
    },
    /// The data directory or a cluster lock in it is unreadable, so a cluster may have one of the
    /// validators.
    Unreadable {
        /// The folder or file.
        path: PathBuf,
        source: io::Error,
    },
    /// The duties of the validators are unknown.
    #[error(transparent)]
    Duties(#[from] DutiesError),
    /// The validator has exited.
    Exited(ValidatorPubkey),
    /// The chain isn't finalizing, so an attestation from the operators could surround one that the
    /// old client made on another branch.
    NotFinal,
    /// The owner gave no signing history.
    NoHistory,
    /// The signing history is not usable.
    #[error(transparent)]
    History(#[from] SlashingDataError),
    /// The signing history lacks a validator.
    Unlisted(ValidatorPubkey),
    /// The validator signed recently.
    Signed {
        validator: ValidatorPubkey,
        /// When it will have been silent for long enough, if it signs nothing from now on.
        ready: UnixMillis,
    },
    /// The validator attested after the last entry in the signing history.
    Outdated(ValidatorPubkey),
}

impl Explain for HandoverError {
    fn explain(&self) -> Explanation {
        match self {
            Self::OwnCluster { validator, folder } => Explanation::new(
                text!(
                    "ssv.handover.ownCluster.cause",
                    validator = validator.abbreviated(),
                    folder = folder.display()
                ),
                text!("ssv.handover.ownCluster.remedy"),
            ),
            Self::Unreadable { path, source } => Explanation::new(
                text!("ssv.handover.unreadable.cause", path = path.display(), source),
                text!("ssv.handover.unreadable.remedy"),
            ),
            Self::Duties(error) => error.explain(),
            Self::Exited(validator) => Explanation::new(
                text!("ssv.handover.exited.cause", validator = validator.abbreviated()),
                text!("ssv.handover.exited.remedy"),
            ),
            Self::NotFinal => Explanation::new(
                text!("ssv.handover.notFinal.cause"),
                text!("ssv.handover.notFinal.remedy"),
            ),
            Self::NoHistory => Explanation::new(
                text!("ssv.handover.noHistory.cause"),
                text!("ssv.handover.noHistory.remedy"),
            ),
            Self::History(error) => error.explain(),
            Self::Unlisted(validator) => Explanation::new(
                text!("ssv.handover.unlisted.cause", validator = validator.abbreviated()),
                text!("ssv.handover.unlisted.remedy"),
            ),
            Self::Signed { validator, ready } => Explanation::new(
                text!("ssv.handover.signed.cause", validator = validator.abbreviated()),
                text!(
                    "ssv.handover.signed.remedy",
                    at = clock::format_time_of_day(*ready, clock::now())
                ),
            ),
            Self::Outdated(validator) => Explanation::new(
                text!("ssv.handover.outdated.cause", validator = validator.abbreviated()),
                text!("ssv.handover.outdated.remedy"),
            ),
        }
    }
}

impl Handover<'_> {
    /// Runs the checks that don't need the validators to have stopped, so that they aren't stopped
    /// in vain. Blocks, and must not be called from an async task.
    pub fn check_before_removal(self, validators: &[ValidatorPubkey]) -> Result<(), HandoverError> {
        check_states(&self.report(validators)?)
    }

    /// Checks that no other client is signing for these validators. Validators that haven't had any
    /// duties yet need no evidence. Blocks, and must not be called from an async task.
    pub fn check_silence(
        self,
        validators: &[ValidatorPubkey],
        history: EarlierHistory<'_>,
    ) -> Result<Silence, HandoverError> {
        check_report(&self.report(validators)?, history)
    }

    /// Looks for a block that would be lost if the keys were removed now. The outer error means
    /// that no beacon node responds. Blocks, and must not be called from an async task.
    pub fn look_for_blocks(
        self,
        validators: &[ValidatorPubkey],
    ) -> Result<Result<NoBlockAhead, RemovalError>, DutiesError> {
        let look = async {
            let (nodes, _) = connect(self.beacon_nodes, self.network).await?;
            Ok(no_block_ahead(&nodes, validators, clock::now()).await)
        };
        block_on(look).map_err(DutiesError::System)?
    }

    fn report(self, validators: &[ValidatorPubkey]) -> Result<DutyReport, HandoverError> {
        check_own_clusters(self.home, validators)?;
        Ok(latest_duties(validators, self.beacon_nodes, self.network)?)
    }
}

/// Checks that the reported validators can get a new signer.
fn check_report(
    report: &DutyReport,
    history: EarlierHistory<'_>,
) -> Result<Silence, HandoverError> {
    check_states(report)?;
    if !has_active(report) {
        return Ok(Silence { protection: None });
    }

    let signed = match history {
        EarlierHistory::Missing => return Err(HandoverError::NoHistory),
        EarlierHistory::Files(paths) => Some(read_history(paths, report)?),
        EarlierHistory::Returned(folder, files) => {
            Some(match read_history(&[&[folder.to_owned()], files].concat(), report) {
                // The client has never signed with any of the keys.
                Err(SlashingDataError::NothingFound(_)) if files.is_empty() => {
                    Interchange::new(report.spec.genesis_validators_root, Vec::new())
                }
                read => read?,
            })
        }
        EarlierHistory::Unavailable => None,
    };
    let mut targets = signed.as_ref().map(latest_targets);
    // A client leaves out a key with which it has never signed.
    if let (EarlierHistory::Returned(..), Some(targets)) = (history, &mut targets) {
        for duties in &report.validators {
            targets.entry(duties.validator).or_default();
        }
    }

    check_silence(report, targets.as_ref())?;
    Ok(Silence { protection: signed.and_then(|signed| describe(&signed, report)) })
}

/// Checks that no validator has exited, and that the chain is finalizing if one is active.
fn check_states(report: &DutyReport) -> Result<(), HandoverError> {
    let exited = report.validators.iter().find(|duties| duties.state == ChainState::Exited);
    if let Some(ValidatorDuties { validator, .. }) = exited {
        return Err(HandoverError::Exited(*validator));
    }

    if has_active(report) && !report.is_finalizing() {
        return Err(HandoverError::NotFinal);
    }
    Ok(())
}

fn has_active(report: &DutyReport) -> bool {
    report.validators.iter().any(|duties| duties.state == ChainState::Active)
}

/// Describes how well `history` protects the active validators. Call it once the chain has shown
/// that they're silent.
fn describe(history: &Interchange, report: &DutyReport) -> Option<String> {
    let active = report.validators.iter().filter(|duties| duties.state == ChainState::Active);
    let mut coverage = Coverage::assess(history, active.map(|duties| duties.validator));
    coverage.set_times(&report.spec);
    joined([Some(coverage.summary(clock::now())), coverage.gaps(clock::now())])
}

/// Reads the signing history of the validators in `report`. Refuses a history that's from another
/// chain or has entries in the future.
fn read_history(paths: &[PathBuf], report: &DutyReport) -> Result<Interchange, SlashingDataError> {
    let DutyReport { spec, now, validators, .. } = report;
    let wanted = Vec::from_iter(validators.iter().map(|duties| duties.validator));
    let mut history = read_sources(paths, &wanted, Some(spec.genesis_validators_root))?;
    history.data.retain(|signed| validators.iter().any(|duties| duties.validator == signed.pubkey));
    check_not_in_future(
        &history,
        Some(import_horizon(spec, spec.slot_start(spec.first_slot(*now)))),
    )?;
    Ok(history)
}

/// Checks that none of the validators belongs to a cluster in the data directory `home`.
pub fn check_own_clusters(
    home: &Path,
    validators: &[ValidatorPubkey],
) -> Result<(), HandoverError> {
    let unreadable = |source| HandoverError::Unreadable { path: home.to_owned(), source };
    for folder in cluster_folders(home).map_err(unreadable)? {
        // Even if this node can't use the lock, the cluster's other operators may be signing.
        let path = folder.join(LOCK);
        let lock = read_lock(&path).map_err(|error| match error {
            ClusterFileError::Unreadable { path, source } => {
                HandoverError::Unreadable { path, source }
            }
            _ => HandoverError::Unreadable { path, source: io::ErrorKind::InvalidData.into() },
        })?;

        let has = |validator: &&ValidatorPubkey| {
            lock.validators
                .iter()
                .any(|known| known.public_key.as_slice() == validator.as_bytes().as_slice())
        };
        if let Some(validator) = validators.iter().find(has) {
            return Err(HandoverError::OwnCluster { validator: *validator, folder });
        }
    }
    Ok(())
}

/// The first epoch in which rewards can show enough silence from a validator whose last attestation
/// has the target epoch `last_vote`.
pub(super) const fn silent_from(last_vote: Epoch) -> Epoch {
    last_vote.saturating_add(SILENT_EPOCHS + REWARDS_FINAL_AFTER)
}

/// Target epoch of the latest attestation of each validator.
fn latest_targets(history: &Interchange) -> BTreeMap<ValidatorPubkey, Epoch> {
    let mut latest: BTreeMap<ValidatorPubkey, Epoch> = BTreeMap::new();
    for signed in &history.data {
        let target = signed.signed_attestations.iter().map(|signed| signed.target_epoch).max();
        let known = latest.entry(signed.pubkey).or_default();
        *known = (*known).max(target.unwrap_or_default());
    }
    latest
}

/// Checks that all active validators are silent, and that the signing history, if there is one, is
/// complete. `signed` holds each validator's latest target epoch in that history.
fn check_silence(
    report: &DutyReport,
    signed: Option<&BTreeMap<ValidatorPubkey, Epoch>>,
) -> Result<(), HandoverError> {
    let DutyReport { spec, now, validators, .. } = report;
    let active = validators.iter().filter(|duties| duties.state == ChainState::Active);

    // The validator that has to wait longest, and the epoch from which it can pass.
    let mut latest: Option<(Epoch, ValidatorPubkey)> = None;
    for ValidatorDuties { validator, attested, .. } in active {
        let recorded = match signed {
            Some(signed) => {
                Some(*signed.get(validator).ok_or(HandoverError::Unlisted(*validator))?)
            }
            None => None,
        };

        // `attested` is sorted newest first, so this is the latest attestation on the chain.
        let on_chain = attested.iter().find(|(_, attested)| *attested).map(|(epoch, _)| *epoch);
        let known = u64::try_from(attested.len()).unwrap_or(u64::MAX);
        // With too few reported epochs, the validator was only just activated and may have attested
        // already. Assume that it did so in the current epoch.
        let last =
            if known < SILENT_EPOCHS { *now } else { on_chain.max(recorded).unwrap_or_default() };

        let ready = silent_from(last);
        if ready > *now {
            latest = latest.max(Some((ready, *validator)));
        } else if recorded.is_some() && on_chain > recorded {
            return Err(HandoverError::Outdated(*validator));
        }
    }

    match latest {
        Some((ready, validator)) => {
            Err(HandoverError::Signed { validator, ready: spec.slot_start(spec.first_slot(ready)) })
        }
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use hearth_slashing::{SignedBlock, SigningHistory};
    use hearth_testkit::chain_spec;
    use hearth_types::ForkName;

    use super::*;

    const VALIDATOR: ValidatorPubkey = ValidatorPubkey::new([1; 48]);
    const NOW: u64 = 100;

    /// Report in epoch 100, with the result of the epochs 98, 97, 96 …
    fn report(state: ChainState, attested: &[bool]) -> DutyReport {
        let epochs = (0..).map(|back| Epoch::new(NOW - 2 - back));
        let attested = epochs.zip(attested.iter().copied()).collect();
        let duties = ValidatorDuties { validator: VALIDATOR, state, attested };
        DutyReport {
            spec: chain_spec(ForkName::Electra, 32),
            now: Epoch::new(NOW),
            finalized: Some(Epoch::new(NOW - 2)),
            validators: vec![duties],
        }
    }

    // Shows: split-bound
    #[test]
    fn active_validator_is_handed_over_only_while_the_chain_finalizes() {
        let check = |state, finalized: Option<u64>| {
            let report =
                DutyReport { finalized: finalized.map(Epoch::new), ..report(state, &[false; 8]) };
            check_report(&report, EarlierHistory::Unavailable)
        };
        assert!(check(ChainState::Active, Some(NOW - 4)).is_ok());
        assert!(matches!(check(ChainState::Active, Some(NOW - 5)), Err(HandoverError::NotFinal)));
        assert!(matches!(check(ChainState::Active, None), Err(HandoverError::NotFinal)));
        assert!(check(ChainState::Waiting, Some(0)).is_ok(), "it has signed nothing yet");
    }

    #[test]
    fn history_with_a_block_in_the_future_is_refused() {
        let report = report(ChainState::Active, &[false; 8]);
        let block =
            SignedBlock { slot: report.spec.first_slot(Epoch::new(NOW + 2)), signing_root: None };
        let signed = SigningHistory {
            pubkey: VALIDATOR,
            signed_blocks: vec![block],
            signed_attestations: vec![],
        };
        let file = tempfile::NamedTempFile::new().unwrap();
        Interchange::new(report.spec.genesis_validators_root, vec![signed]).write(&file).unwrap();
        let refused = check_report(&report, EarlierHistory::Files(&[file.path().to_owned()]));
        assert!(
            matches!(refused, Err(HandoverError::History(SlashingDataError::Beyond { .. }))),
            "{refused:?}"
        );
    }

    #[test]
    fn unreadable_data_folder_is_not_taken_for_an_empty_one() {
        let home = tempfile::tempdir().unwrap();
        let clusters = home.path().join("clusters");
        let lock = clusters.join("a").join(LOCK);
        let check = || check_own_clusters(home.path(), &[VALIDATOR]);
        let is_unknown = || matches!(check(), Err(HandoverError::Unreadable { .. }));
        assert!(check().is_ok(), "no cluster");
        // Each time, something else is in the place of the folder or the file.
        std::fs::write(&clusters, "").unwrap();
        assert!(is_unknown(), "the clusters cannot be listed");
        std::fs::remove_file(&clusters).unwrap();
        std::fs::create_dir_all(&lock).unwrap();
        assert!(is_unknown(), "the lock cannot be read");
        std::fs::remove_dir(&lock).unwrap();
        std::fs::write(&lock, "{").unwrap();
        assert!(is_unknown(), "the lock is damaged");
    }

    #[test]
    fn validator_is_handed_over_only_after_two_silent_epochs() {
        for (name, attested, recorded, expected) in [
            ("it signs", &[true, true, true][..], 98, Err(102)),
            ("it stopped in the epoch before", &[false, true, true], 97, Err(101)),
            ("two silent epochs", &[false, false, true], 96, Ok(())),
            ("it signs, but its attestations do not arrive", &[false, false, false], 99, Err(103)),
            ("it was activated just now", &[false], 0, Err(104)),
            ("silent for a long time", &[false; 8], 7, Ok(())),
        ] {
            let signed = [(VALIDATOR, Epoch::new(recorded))].into();
            let found = check_silence(&report(ChainState::Active, attested), Some(&signed));
            let epoch = |error| match error {
                HandoverError::Signed { ready, .. } => ready,
                other => panic!("{name}: {other}"),
            };
            let spec = chain_spec(ForkName::Electra, 32);
            let expected =
                expected.map_err(|epoch| spec.slot_start(spec.first_slot(Epoch::new(epoch))));
            assert_eq!(found.map_err(epoch), expected, "{name}");
        }
    }

    #[test]
    fn signing_history_must_have_the_latest_attestation_of_each_active_validator() {
        let stopped = [false, false, false, true];
        let check = |state, signed: &[(ValidatorPubkey, Epoch)]| {
            check_silence(&report(state, &stopped), Some(&signed.iter().copied().collect()))
        };
        assert!(matches!(check(ChainState::Active, &[]), Err(HandoverError::Unlisted(_))));
        let earlier = [(VALIDATOR, Epoch::new(94))];
        assert!(matches!(check(ChainState::Active, &earlier), Err(HandoverError::Outdated(_))));
        assert!(check(ChainState::Active, &[(VALIDATOR, Epoch::new(95))]).is_ok());
        assert!(check(ChainState::Waiting, &[]).is_ok(), "it has signed nothing yet");
    }

    #[test]
    fn returned_history_may_lack_a_validator_unless_another_client_has_attested_for_it() {
        let folder = tempfile::tempdir().unwrap();
        let check = |attested: &[bool]| {
            let report = report(ChainState::Active, attested);
            let file = std::fs::File::create(folder.path().join("history.json")).unwrap();
            Interchange::new(report.spec.genesis_validators_root, Vec::new()).write(&file).unwrap();
            check_report(&report, EarlierHistory::Returned(folder.path(), &[]))
        };
        check(&[false; 8]).unwrap();
        assert!(matches!(check(&[false, false, true]), Err(HandoverError::Outdated(_))));

        // A file that the owner names is read too.
        let named = [folder.path().join("missing.json")];
        let both = EarlierHistory::Returned(folder.path(), &named);
        let refused = check_report(&report(ChainState::Active, &[false; 8]), both);
        assert!(matches!(refused, Err(HandoverError::History(_))));
    }

    #[test]
    fn without_a_file_the_chain_alone_must_show_the_silence() {
        let check = |attested: &[bool]| check_silence(&report(ChainState::Active, attested), None);
        assert!(check(&[false, false, true]).is_ok());
        assert!(matches!(check(&[false, true, true]), Err(HandoverError::Signed { .. })));
    }

    #[test]
    fn owner_is_never_told_to_send_a_folder_that_may_have_keystores() {
        let folder = tempfile::tempdir().unwrap();
        assert_eq!(
            EarlierHistory::Files(&[folder.path().to_owned()]).advice(),
            Some(text!("ssv.sendExport"))
        );
    }
}
