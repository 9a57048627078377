//! Prepares an operator for a cluster change: a key ceremony that gives an existing cluster new key
//! shares, different operators or more validators.
//!
//! [`plan_change`] checks that the change is possible, and [`join_change`] loads the keys for it.
//!
//! Source: obol-changes.md 2.1.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use hearth_crypto::k1::NodeKey;
use hearth_home::folder::{LOCK, home_of};
use hearth_home::key_shares::KeyShareFolder;
use hearth_home::{Installation, InstallationError, clock};
pub use hearth_obol::change::{
    Change, ChangeMember, ChangePlan, ChangeRefusal, NewValidators, Participant, Removal, Role,
};
use hearth_signer::folder::{FOLDER_NAME, LoadError, load};
use hearth_signer::identity::{self, IdentityError};
use hearth_text::text;
use hearth_types::{LockHash, ShareIndex};
use thiserror::Error;

use crate::cluster_member::locked_validators;
use crate::generation::Replacement;
use crate::known_validators::KnownValidators;
use crate::old_generation::is_being_replaced;
use crate::shared_stake::StoredPlan;
use crate::split_progress::is_too_late_to_change;
use crate::used_leaves::has_splits;
use crate::verify::{ClusterFileError, VerifyOptions};

/// Reason why an operator cannot begin a change.
#[derive(Debug, Error)]
pub enum ChangeError {
    /// The cluster lock is not usable.
    #[error(transparent)]
    Lock(#[from] ClusterFileError),
    /// The change is not possible, or not with the files of this operator.
    #[error(transparent)]
    Refused(#[from] ChangeRefusal),
    /// New key shares have replaced those in this folder.
    #[error("{}", text!("changeError.replaced", path = .0.display()))]
    Replaced(PathBuf),
    /// The operators have agreed to replace the key shares in this folder.
    #[error("{}", text!("changeError.beingReplaced", path = .0.display()))]
    BeingReplaced(PathBuf),
    /// Validators can't be added to a shared stake (one that the operators fund together), which
    /// has exactly one.
    #[error("{}", text!("shared.folder.addValidators"))]
    SharedValidators,
    /// A new operator of a shared stake must run Hearth and have the stake's plan. Only joining by
    /// invitation ensures that.
    #[error("{}", text!("shared.folder.addOperators"))]
    SharedNewcomer,
    /// The change would end the cluster's splits, with no time for new ones before Izar.
    #[error("{}", text!("changeError.nearIzar"))]
    NearIzar,
    /// The node key is not readable.
    #[error(transparent)]
    Identity(#[from] IdentityError),
    /// The passwords of the key shares cannot be opened on this computer.
    #[error(transparent)]
    Installation(#[from] InstallationError),
    /// The key shares are not usable.
    #[error(transparent)]
    Keys(#[from] LoadError),
}

/// Checks a change to the cluster in `folder`. Returns its plan, and warnings to show the user.
///
/// Blocks, and must not be called from a task of an async runtime.
pub fn plan_change(
    folder: &Path,
    change: &Change,
    options: &VerifyOptions,
) -> Result<(ChangePlan, Vec<String>), ChangeError> {
    // Replacing a cluster's key shares renames its lock file. Report that, and not a missing file.
    if !folder.join(LOCK).exists() && Replacement::in_folder(folder).is_some() {
        return Err(ChangeError::Replaced(folder.to_owned()));
    }

    if StoredPlan::is_in(folder) {
        match change {
            Change::AddValidators(_) => return Err(ChangeError::SharedValidators),
            Change::AddOperators(_) | Change::Grow(_) | Change::ReplaceOperator { .. } => {
                return Err(ChangeError::SharedNewcomer);
            }
            Change::RenewShares | Change::RemoveOperators(_) => {}
        }
    }

    refuse_near_izar(folder)?;

    let (lock, mut warnings) = options.usable_lock(&folder.join(LOCK))?;
    let plan = ChangePlan::new(lock, change, &options.networks())?;
    warnings.extend(plan.warning());
    if has_splits(folder) {
        warnings.push(text!("changeEffect.endsSplits"));
    }
    Ok((plan, warnings))
}

/// Fails if a change would leave a validator of the cluster in `folder` without a split.
pub fn refuse_near_izar(folder: &Path) -> Result<(), ChangeError> {
    let izar = KnownValidators::load(home_of(folder)).izar;
    if is_too_late_to_change(folder, izar, clock::now()) {
        return Err(ChangeError::NearIzar);
    }
    Ok(())
}

/// Loads the node key and the existing key shares from this operator's `folder`. An operator who is
/// joining the cluster has no key shares.
///
/// Errors: among others, if the operators have already replaced these key shares or agreed to. A
/// second change would leave them with two sets of new shares.
///
/// Blocks for about 0.06 s of one core per key share.
pub fn join_change(
    folder: &Path,
    plan: &Arc<ChangePlan>,
    installation: &Installation,
) -> Result<(NodeKey, ChangeMember), ChangeError> {
    let key = identity::load(&folder.join(identity::FILE_NAME))?;
    let own = key.public();
    let participant = plan.participants().iter().find(|participant| participant.key == own);

    let shares =
        match participant.map(|participant| (participant.role, participant.position.share())) {
            // A joining operator must have no keystore folder. Like Charon, refuse even an empty
            // one.
            Some((Role::Joins, _)) if folder.join(FOLDER_NAME).exists() => {
                return Err(ChangeRefusal::HasKeyShares.into());
            }
            Some((Role::Stays | Role::Leaves, share)) => {
                refuse_replaced(folder, plan.lock().lock_hash(), share, installation)?;
                let keys = KeyShareFolder::for_cluster(folder, installation)?;
                load(keys.keystores(), &locked_validators(plan.lock()), |_| {})?
            }
            Some((Role::Joins, _)) | None => Vec::new(),
        };

    let shares = shares.into_iter().map(|share| share.secret).collect();
    Ok((key, ChangeMember::new(Arc::clone(plan), &own, shares)?))
}

/// Fails if this operator's key shares have been replaced, or will be at an agreed epoch.
fn refuse_replaced(
    folder: &Path,
    cluster: LockHash,
    share: ShareIndex,
    installation: &Installation,
) -> Result<(), ChangeError> {
    // The computer keeps its own record, which also catches a copy of the folder that was made
    // before the replacement.
    let is_copy = || Replacement::on_computer(installation, cluster, share).is_some();
    if Replacement::in_folder(folder).is_some() || is_copy() {
        Err(ChangeError::Replaced(folder.to_owned()))
    } else if is_being_replaced(folder, cluster) {
        Err(ChangeError::BeingReplaced(folder.to_owned()))
    } else {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use hearth_files::state::SWITCH_STEPS;
    use hearth_home::folder::CHANGES;
    use hearth_obol::change::SwitchStep;
    use hearth_settings::Settings;
    use hearth_types::{Epoch, ForkVersion, OperatorIndex};

    use super::*;
    use crate::generation::PreviousCluster;
    use crate::{Creation, Keys, create_cluster, create_identity};

    #[test]
    fn operator_joins_a_change_with_the_files_of_its_folder() {
        let home = tempfile::tempdir().unwrap();
        let creation =
            Creation::for_tests(&home.path().join("c"), 4, ForkVersion::new([0, 0xde, 0x30, 1]));
        let folders = create_cluster(&creation, Keys::Fresh(2), &mut |_, _| true).unwrap().folders;
        let newcomer = home.path().join("newcomer");
        let new = create_identity(&newcomer).unwrap().enr;
        let options = VerifyOptions::from_settings(&Settings::load(&folders[0]).unwrap());
        let record = |folder: &Path| crate::read_identity(folder).unwrap().enr;
        let change = Change::ReplaceOperator { old: record(&folders[1]), new };
        let (plan, _warnings) = plan_change(&folders[0], &change, &options).unwrap();
        let plan = Arc::new(plan);
        let installation = Installation::at(home.path().join("state"));
        let join = |folder: &Path| {
            join_change(folder, &plan, &installation).map(|(_, member)| member.me())
        };

        assert_eq!(join(&folders[2]).unwrap().share().get(), 3);
        assert_eq!(
            join(&newcomer).unwrap().share().get(),
            2,
            "in the place of the replaced operator"
        );
        let leaves = join(&folders[1]).unwrap_err();
        assert!(matches!(leaves, ChangeError::Refused(ChangeRefusal::Leaves)), "{leaves}");
        std::fs::create_dir(newcomer.join(FOLDER_NAME)).unwrap();
        let has_shares = join(&newcomer).unwrap_err();
        assert!(
            matches!(has_shares, ChangeError::Refused(ChangeRefusal::HasKeyShares)),
            "{has_shares}"
        );
        std::fs::remove_dir_all(folders[3].join(FOLDER_NAME)).unwrap();
        assert!(matches!(join(&folders[3]), Err(ChangeError::Keys(_))));
    }

    // Shows: second-change
    #[test]
    fn replaced_key_shares_take_no_part_in_another_change() {
        let home = tempfile::tempdir().unwrap();
        let creation =
            Creation::for_tests(&home.path().join("c"), 4, ForkVersion::new([0, 0xde, 0x30, 1]));
        let folders = create_cluster(&creation, Keys::Fresh(1), &mut |_, _| true).unwrap().folders;
        let options = VerifyOptions::from_settings(&Settings::load(&folders[0]).unwrap());
        let renew = |folder: &Path| plan_change(folder, &Change::RenewShares, &options);
        let plan = Arc::new(renew(&folders[0]).unwrap().0);
        let installation = Installation::at(home.path().join("state"));
        let join = |folder: &Path| join_change(folder, &plan, &installation).map(drop);

        // New key shares wait for the operators, who then agree on the epoch.
        let me = plan.lock().operators()[0].key;
        let previous = PreviousCluster::from_plan(&plan, LockHash::new([9; 32]), &me, 5);
        let waiting = folders[0].join(CHANGES).join("new");
        std::fs::create_dir_all(&waiting).unwrap();
        std::fs::write(waiting.join(LOCK), "{}").unwrap();
        previous.write(&waiting).unwrap();
        join(&folders[0]).unwrap();
        let mut switch = previous.switch().unwrap();
        // A folder from a backup does not show that its own key shares have stopped.
        for step in [SwitchStep::Agreed(Epoch::new(20)), SwitchStep::Stopped(Epoch::new(20))] {
            for (operator, folder) in OperatorIndex::all(4).zip(&folders) {
                let key = identity::load(&folder.join(identity::FILE_NAME)).unwrap();
                switch.report(operator, &key, step);
            }
            std::fs::write(waiting.join(SWITCH_STEPS), switch.write()).unwrap();
            let refused = join(&folders[0]).unwrap_err();
            let is_refused =
                matches!(&refused, ChangeError::BeingReplaced(path) if *path == folders[0]);
            assert!(is_refused, "{step:?}: {refused}");
        }

        let old = &folders[1];
        let lock = std::fs::read(folders[1].join(LOCK)).unwrap();
        let cluster = plan.lock().lock_hash();
        let share = ShareIndex::new(2).unwrap();
        let replacement = Replacement {
            cluster,
            share,
            by: previous.next,
            from: Epoch::new(20),
            destroyed: false,
        };
        replacement.store(old, &installation).unwrap();
        assert!(
            matches!(renew(old), Err(ChangeError::Replaced(path)) if path == *old),
            "its lock is hidden"
        );
        // The owner copies the lock from another operator, or restores the whole folder.
        std::fs::write(old.join(LOCK), lock).unwrap();
        for name in ["the folder", "a copy of it"] {
            let replaced = join(old).unwrap_err();
            assert!(
                matches!(&replaced, ChangeError::Replaced(path) if path == old),
                "{name}: {replaced}"
            );
            let _removed = std::fs::remove_file(old.join("replaced.json"));
        }
        join(&folders[2]).unwrap();
    }
}
