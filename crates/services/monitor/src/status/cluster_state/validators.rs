//! Keeps the view up to date with the on-chain state of a cluster's validators, from activation to
//! exit.

use std::collections::{BTreeMap, BTreeSet};

use hearth_api::cluster::{ClusterReply, ValidatorStage};
use hearth_api::exit::ExitDetail;
use hearth_api::stake::{StakeAnnouncement, StakeKind};
use hearth_api::view::{ClusterStage, ExitingValidators};
use hearth_duties::{ActivationStatus, DutyEvent, ExitStage, ValidatorRecord};
use hearth_types::{ChainSpec, DutyKind, Epoch, ShareIndex, UnixMillis};

/// Maximum length of a beacon node's reason for refusing an exit.
const REFUSAL_BYTES: usize = 300;

/// Applies an event if it's about a voluntary exit, and returns whether it was.
pub(super) fn follow_exits(facts: &mut ClusterReply, event: &DutyEvent) -> bool {
    let mut validators = facts.validators.iter_mut();
    let refusal = match event {
        DutyEvent::Leaving { validator, signers, stage } => {
            if let Some(known) = validators.find(|known| known.pubkey == *validator) {
                known.exit = Some(exit(signers, *stage));
            }
            return true;
        }
        DutyEvent::ChainTrouble { about: "voluntary exit", failure } => {
            Some(hearth_api::text::plain(&failure.to_string(), REFUSAL_BYTES))
        }
        DutyEvent::Submitted { duty, .. } if duty.kind == DutyKind::Exit => None,
        _ => return false,
    };

    // These events don't name a validator. So the refusal is set, or cleared after a success, for
    // every exit that is being submitted.
    for exit in validators.filter_map(|validator| validator.exit.as_mut()) {
        if exit.stage == hearth_api::exit::ExitStage::Released {
            exit.refusal.clone_from(&refusal);
        }
    }
    true
}

fn exit(signers: &[ShareIndex], stage: ExitStage) -> ExitDetail {
    let stage = match stage {
        ExitStage::Agreeing => hearth_api::exit::ExitStage::Agreeing,
        ExitStage::Released => hearth_api::exit::ExitStage::Released,
        ExitStage::OnChain => hearth_api::exit::ExitStage::OnChain,
    };
    ExitDetail {
        operators: signers.iter().map(|share| share.get()).collect(),
        stage,
        refusal: None,
    }
}

/// Sums up the stages of a cluster's validators. `validators` is their total number, and `records`
/// only has those with a deposit.
pub(super) fn stage(
    validators: usize,
    records: &[ValidatorRecord],
    spec: &ChainSpec,
    epoch: Epoch,
) -> ClusterStage {
    let has_duties = |record: &ValidatorRecord| {
        !record.slashed
            && (record.active
                || record.exit_epoch.is_some_and(|left| epoch < duties_end(spec, left, epoch)))
    };
    if records.iter().any(has_duties) {
        ClusterStage::Active
    } else if records.len() < validators
        || records.iter().any(|record| record.pending_activation.is_some())
    {
        ClusterStage::Queued
    } else {
        ClusterStage::Exited
    }
}

/// Returns the first epoch without duties for a validator that exits in `exit`. It may have to serve
/// in a sync committee after that, unless Izar or an unknown fork has begun by `now`.
fn duties_end(spec: &ChainSpec, exit: Epoch, now: Epoch) -> Epoch {
    if spec.has_bls_duties_in(now) { spec.serves_until(exit) } else { exit }
}

/// Summarizes the validators that are exiting on chain but still have duties, or returns `None` if
/// there are none.
///
/// The user is warned about an exit that the cluster didn't sign and no operator announced.
/// `announced` holds the announced requests, each with its operator's number.
pub(super) fn exiting_validators(
    facts: &ClusterReply,
    announced: &[(u8, StakeAnnouncement)],
) -> Option<ExitingValidators> {
    let active =
        facts.validators.iter().filter(|validator| validator.stage == ValidatorStage::Active);
    let exiting: Vec<_> = active.filter(|validator| validator.exit_ms.is_some()).collect();
    let until_ms = exiting.iter().filter_map(|validator| validator.exit_ms).max()?;

    // An exit only counts as the cluster's own with a threshold of signatures. Otherwise a single
    // operator could silence the warning.
    let has_threshold = |exit: &ExitDetail| exit.operators.len() >= usize::from(facts.needed);
    let mut unsigned = 0;
    let mut announced_by = BTreeSet::new();
    for validator in
        exiting.iter().filter(|validator| !validator.exit.as_ref().is_some_and(has_threshold))
    {
        let exits_validator = |request: &StakeAnnouncement| {
            Some(request.validator) == validator.index
                && matches!(request.kind, StakeKind::ForceExit | StakeKind::Move)
        };
        let authors = Vec::from_iter(
            announced
                .iter()
                .filter(|(_, request)| exits_validator(request))
                .map(|(author, _)| *author),
        );
        unsigned += u32::from(authors.is_empty());
        announced_by.extend(authors);
    }

    let validators = u32::try_from(exiting.len()).unwrap_or(u32::MAX);
    Some(ExitingValidators {
        validators,
        until_ms,
        unsigned,
        announced_by: Vec::from_iter(announced_by),
    })
}

/// Returns when the cluster's last possible duty ends, if all its validators are exiting. That is
/// later than the exit, because sync committee members keep serving after it.
pub(super) fn needed_until(
    validators: usize,
    records: &[ValidatorRecord],
    spec: &ChainSpec,
    now: Epoch,
) -> Option<u64> {
    let exits: Option<Vec<Epoch>> = records.iter().map(|record| record.exit_epoch).collect();
    let last = exits.filter(|exits| exits.len() == validators)?.into_iter().max()?;
    Some(spec.slot_start(spec.first_slot(duties_end(spec, last, now))).get())
}

/// Adds the state of the validators on the chain. A validator without a record has no deposit,
/// unless Izar or an unknown fork has begun, after which its key may no longer find it.
pub(super) fn update_validators(
    facts: &mut ClusterReply,
    records: &[ValidatorRecord],
    spec: Option<&ChainSpec>,
    now: UnixMillis,
) {
    let has_bls_ended =
        spec.is_some_and(|spec| !spec.has_bls_duties_in(super::wait::epoch_at(spec, now)));
    let start = |epoch| spec.map(|spec| spec.slot_start(spec.first_slot(epoch)).get());
    let records: BTreeMap<_, _> = records.iter().map(|record| (record.pubkey, record)).collect();
    for validator in &mut facts.validators {
        match records.get(&validator.pubkey) {
            Some(record) => {
                validator.index = Some(record.index);
                validator.exit_ms = record.exit_epoch.and_then(start);
                validator.paid_out = record.paid_out;
                validator.activation_ms = match record.pending_activation {
                    Some(ActivationStatus::ScheduledFor(epoch)) => start(epoch),
                    Some(ActivationStatus::Unfunded | ActivationStatus::Queued) | None => None,
                };
                validator.stage = match record {
                    record if record.slashed => ValidatorStage::Slashed,
                    record if record.active => ValidatorStage::Active,
                    record if record.pending_activation == Some(ActivationStatus::Unfunded) => {
                        ValidatorStage::Unfunded
                    }
                    record if record.pending_activation.is_some() => ValidatorStage::Pending,
                    _ => ValidatorStage::Inactive,
                };
            }
            None if has_bls_ended => validator.stage = ValidatorStage::Unknown,
            None => validator.stage = ValidatorStage::NotDeposited,
        }
    }
}

#[cfg(test)]
mod tests {
    use hearth_api::cluster::ValidatorDetail;
    use hearth_types::{ForkSchedule, ValidatorIndex, ValidatorPubkey};

    use super::super::tests::spec;
    use super::*;

    fn record(
        active: bool,
        waiting: Option<ActivationStatus>,
        leaves: Option<u64>,
    ) -> ValidatorRecord {
        let pubkey = ValidatorPubkey::new([1; 48]);
        let index = ValidatorIndex::new(1);
        ValidatorRecord {
            pubkey,
            index,
            active,
            slashed: false,
            pending_activation: waiting,
            exit_epoch: leaves.map(Epoch::new),
            paid_out: false,
        }
    }

    #[test]
    fn stage_of_a_cluster_follows_its_validators() {
        let waits = record(false, Some(ActivationStatus::Queued), None);
        let works = record(true, None, None);
        let leaves = record(true, None, Some(9));
        let gone = record(false, None, Some(2));
        let slashed = ValidatorRecord { slashed: true, ..works };
        // An exited validator may be in the sync committee of this and the next period, of 256
        // epochs each.
        let within = 511;
        let after = 512;
        for (epoch, records, expected) in [
            (after, vec![], ClusterStage::Queued),
            (after, vec![works], ClusterStage::Active),
            (after, vec![waits, gone], ClusterStage::Queued),
            (after, vec![gone], ClusterStage::Queued),
            (after, vec![gone, leaves], ClusterStage::Active),
            (within, vec![gone, gone], ClusterStage::Active),
            (after, vec![gone, gone], ClusterStage::Exited),
            (after, vec![gone, slashed], ClusterStage::Exited),
        ] {
            let stage = stage(2, &records, &spec(), Epoch::new(epoch));
            assert_eq!(stage, expected, "{epoch} {records:?}");
        }
    }

    #[test]
    fn after_izar_an_exit_ends_all_duties_and_a_missing_validator_is_unknown() {
        let izar = Epoch::new(6);
        let mut spec = spec();
        let first = spec.forks.forks()[0];
        let fork = hearth_types::ScheduledFork {
            name: hearth_types::ForkName::Izar,
            epoch: izar,
            ..first
        };
        spec.forks = ForkSchedule::new(vec![first, fork], Epoch::FAR_FUTURE).unwrap();
        let start = |epoch| spec.slot_start(spec.first_slot(epoch));
        let exited = [record(false, None, Some(6))];
        assert_eq!(stage(1, &exited, &spec, izar), ClusterStage::Exited);
        assert_eq!(stage(2, &exited, &spec, izar), ClusterStage::Queued, "one is missing");
        assert_eq!(needed_until(1, &exited, &spec, izar), Some(start(izar).get()));

        let validators = vec![validator(ValidatorStage::Active, None, &[])];
        let mut facts = ClusterReply { validators, ..crate::status::membership::tests::facts() };
        for (epoch, expected) in [(5, ValidatorStage::NotDeposited), (6, ValidatorStage::Unknown)] {
            update_validators(&mut facts, &[], Some(&spec), start(Epoch::new(epoch)));
            assert_eq!(facts.validators[0].stage, expected);
        }
    }

    fn validator(stage: ValidatorStage, exit_ms: Option<u64>, operators: &[u8]) -> ValidatorDetail {
        ValidatorDetail {
            pubkey: ValidatorPubkey::new([1; 48]),
            index: Some(ValidatorIndex::new(1)),
            stage,
            activation_ms: None,
            exit_ms,
            paid_out: false,
            fee_recipient: String::new(),
            withdrawal_address: String::new(),
            exit: Some(ExitDetail {
                operators: operators.to_vec(),
                ..exit(&[], ExitStage::OnChain)
            }),
        }
    }

    #[test]
    fn exit_that_an_operator_announced_is_no_theft_and_names_that_operator() {
        let validators = vec![validator(ValidatorStage::Active, Some(9), &[])];
        let facts =
            ClusterReply { needed: 3, validators, ..crate::status::membership::tests::facts() };
        for (index, kind, expected) in [
            (1, StakeKind::ForceExit, (0, vec![4])),
            (1, StakeKind::Move, (0, vec![4])),
            (1, StakeKind::Withdraw, (1, vec![])),
            (2, StakeKind::ForceExit, (1, vec![])),
            (2, StakeKind::Move, (1, vec![])),
        ] {
            let request =
                StakeAnnouncement { validator: ValidatorIndex::new(index), kind, detail: 1 };
            let exiting = exiting_validators(&facts, &[(4, request)]).unwrap();
            assert_eq!((exiting.unsigned, exiting.announced_by), expected, "{request:?}");
        }
    }

    #[test]
    fn exit_lasts_until_the_last_validator_has_exited() {
        let mut facts = ClusterReply { needed: 3, ..crate::status::membership::tests::facts() };
        facts.validators = vec![
            validator(ValidatorStage::Active, None, &[]),
            validator(ValidatorStage::Inactive, Some(2), &[]),
        ];
        assert_eq!(exiting_validators(&facts, &[]), None);
        facts.validators.push(validator(ValidatorStage::Active, Some(9), &[1, 2, 3]));
        facts.validators.push(validator(ValidatorStage::Active, Some(7), &[4]));
        assert_eq!(
            exiting_validators(&facts, &[]),
            Some(ExitingValidators {
                validators: 2,
                until_ms: 9,
                unsigned: 1,
                announced_by: Vec::new()
            })
        );
    }
}
