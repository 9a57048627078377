//! Reads, writes and checks the files of an Obol cluster, without a running node.
//!
//! A cluster is a group of operators who run validators together. Each operator holds one key share
//! of every validator, and a threshold of them can sign. An operator's folder holds its node key,
//! its key shares and the cluster lock, which lists all operators and public keys. Charon, Obol's
//! own client, uses the same files.
//!
//! ```text
//! identity               node key and ENR
//! plan                   cluster definitions, the input of a key ceremony (DKG)
//! create                 a whole cluster from one trusted computer
//! keys                   reading the keystores of existing validators
//! removal                taking those keys out of the validator client that has run them
//! combine                turning key shares or their backups back into validator keys
//! verify, check, show    verifying and displaying cluster files
//! cluster_folder         opening the folder of a cluster: node key, cluster lock, key shares
//! cluster_member         everything that makes a node a member of its cluster
//! registrations          fee recipients that the cluster signed after its lock
//! proposer_config        fee recipients that Charon 2 operators sign, for Gloas
//! key_guard              lock file that tells other programs that the node key is in use
//! report                 monthly reports as files, and their verification
//! backup                 creating, testing and restoring the encrypted backup
//! deposits, stake_plan   checking the deposit files for the launchpad, and the stake on the chain
//! shared_stake           plan of a stake that the operators share
//! emergency_sheet        instructions for exiting the validators without Hearth
//! activation             estimate of a cluster's first duty
//! import, export         from and to Charon's folders; both use the module charon
//! history_marker         gaps and doppelgangers, noted next to an exported signing history
//! old_history            signing history of the validator client that had a key before its split
//! signing_history        signing history of a stopped node
//! formed                 files of a cluster from a key ceremony
//! generated_keys         validators whose keys that ceremony has generated
//! change                 checking a cluster change, and loading an operator's keys for it
//! changed_folder         folder of the changed cluster, with copied_history
//! descriptions           renumbering the user's descriptions of the operators after a change
//! generation             which folder of a changed cluster may sign
//! exit_files             voluntary exits signed into files, without a node
//! old_generation         earlier key shares of the validators, and who may still have them
//! old_shares             destroying key shares that were replaced
//! used_leaves            passing the used leaves of leanXMSS keys from folder to folder
//! disclosure             which details of this node are shared with the other operators
//! ```
//!
//! All functions block. This crate has no async runtime and no connections to other operators.
//!
//! Invariants: Commands that create a folder don't overwrite existing files, with two exceptions.
//! `combine` extends its signing history, and `import` can replace its own key shares if this
//! computer can no longer open their passwords. An interrupted command leaves nothing behind.

mod activation;
mod backup;
mod change;
mod changed_folder;
mod charon;
mod check;
mod cluster_folder;
mod cluster_member;
mod combine;
mod copied_history;
mod create;
mod deposits;
mod descriptions;
pub mod disclosure;
mod emergency_sheet;
mod exit_files;
mod export;
mod formed;
mod generated_keys;
mod generation;
mod history_marker;
mod identity;
mod import;
mod key_guard;
mod keys;
mod known_validators;
mod old_generation;
mod old_history;
mod old_shares;
mod plan;
mod proposer_config;
mod registrations;
pub mod removal;
mod report;
mod shared_stake;
mod show;
mod signing_history;
mod split_progress;
mod stake_plan;
mod used_leaves;
mod verify;

pub use activation::{ExpectedStart, QueueState};
#[doc(hidden)]
pub use backup::read_any as read_any_backup;
pub use backup::{
    BackupError, BackupFacts, NotOwnBackup, Restored, back_up, check_key_files, has_usable_keys,
    inspect_backup, restore, test_backup,
};
pub use change::{
    Change, ChangeError, ChangeMember, ChangePlan, ChangeRefusal, NewValidators, Participant,
    Removal, Role, join_change, plan_change, refuse_near_izar,
};
pub use changed_folder::ChangedFolder;
pub use check::{FileCheck, verify_file, verify_folder};
pub use cluster_folder::OpenClusterError;
pub use cluster_member::{ClusterMember, ClusterMemberError, OpenedConfig};
pub use combine::{
    ClockBehind, Combination, CombineError, Combined, MergeError, OperatorBackup, StillSigning,
    UnusableHistory, combine,
};
pub use copied_history::HistoryError;
pub use create::{Blueprint, CreateError, Created, Creation, Keys, create_cluster};
pub use deposits::{
    DepositsError, add_deposits, checked_deposits, leave_out_funded, single_deposit_file,
};
pub use emergency_sheet::{emergency_sheet, shared_sheet};
pub use exit_files::{ActiveValidator, ExitFileError, ExitOutcome, ExitSigner};
pub use export::{ExportError, Exported, export_charon};
pub use formed::{Keystores, SaveError, check_room, holds, save};
pub use generated_keys::GeneratedKeys;
pub use generation::{
    LostKeyShare, MAX_SWITCH_MS, PreviousCluster, PreviousOperator, Replacement, StoredChange,
    changes_of, check_changes, confirmed_change, hide_lock, join_changed_cluster, joined_earlier,
    left_clusters, new_numbers, previous_clusters, rival_of, start_changed_clusters,
    waiting_change_of,
};
pub use hearth_obol::cluster::{
    Definition, Deposit, DkgAlgorithm, cluster_words, threshold_warning,
};
pub use identity::{Identity, create_identity, read_identity};
pub use import::{
    CharonFolder, ClientHistory, ImportError, Imported, ImportedConfig, PROPOSER_CONFIG_VARIABLE,
    import_charon,
};
pub use key_guard::{KeyGuard, KeyGuardError};
pub use keys::{
    ExistingKeys, KeyOrder, KeysError, ListedKeys, history_near, keystore_places, list_keys,
    read_chosen_keys, read_keys, read_keys_with, removal_warning,
};
pub use known_validators::{KnownValidator, KnownValidators};
pub use old_generation::{OldGeneration, is_being_replaced};
pub use old_history::OldHistory;
pub use old_shares::{
    DestroyError, backup_lacks_split, backups_of_retired_splits, destroy_key_shares,
    destroy_unused_changes, discard_changes, known_backups,
};
pub use plan::{
    ClusterOptions, DEFINITION, DefinitionError, Planned, create_definition, read_definition,
};
pub use proposer_config::{ConfigProblem, ProposerConfigError, ProposerConfigFiles};
pub use registrations::{FileState, RegistrationFile, RegistrationFileError};
#[doc(hidden)]
pub use report::read_any as read_any_report;
pub use report::{ReportError, make_report, missing_notes, verify_report};
pub use shared_stake::{SharedCluster, SharedStakeError, StoredPlan, left_shared_stakes};
pub use show::{ClusterFacts, OperatorFacts, ValidatorFacts, fee_recipients, show, withdrawals};
pub use signing_history::stopped_cluster;
pub use split_progress::{SplitProgress, SplitsProgress, is_too_late_to_change};
pub use stake_plan::{ChainStake, StakePlan, StakeState};
pub use used_leaves::has_splits;
pub use verify::{
    ClusterFileError, FileKind, VerifyOptions, read_bounded, read_lock, stated_lock_hash,
};
