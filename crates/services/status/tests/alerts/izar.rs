//! The owner's decision about Izar, and the reminders that follow from it.

use std::collections::BTreeMap;

use hearth_api::alerts::Severity::{self, Critical, Info, Warning};
use hearth_api::cluster::{ValidatorDetail, ValidatorStage};
use hearth_api::izar::ChooseIzarRequest;
use hearth_api::izar::IzarChoice::{self, Exit, Keep, KeepSolo, NotOwner};
use hearth_api::key_registration::{KeyOrigin, KeyStage, KeyStatus};
use hearth_api::readiness::Readiness::{NotReady, Ready, Unknown};
use hearth_api::readiness::{IzarValidator, ReadinessReply};
use hearth_api::ssv::PaidFees;
use hearth_api::tasks::TaskSubject;
use hearth_status::{GuideInputs, IzarPlans, OwnerFacts, check_izar_choice, judge, readiness};
use hearth_types::{DAY_MS, MINUTE_MS, ValidatorIndex, ValidatorPubkey};

use super::{CLUSTER, Owner};

/// 2027-02-07 08:00 UTC.
pub(super) const IZAR_MS: u64 = 1_801_987_200_000;
const DEADLINE_MS: u64 = IZAR_MS - 4 * DAY_MS;
/// 2027-01-10 08:00 UTC.
pub(super) const NOW_MS: u64 = IZAR_MS - 28 * DAY_MS;
pub(super) const KEY: ValidatorPubkey = ValidatorPubkey::new([0xab; 48]);

/// A node on mainnet with one validator, which has a withdrawal address and no registration.
pub(super) struct Staker {
    pub(super) owner: Owner,
    pub(super) validator: ValidatorDetail,
    pub(super) choice: Option<IzarChoice>,
}

impl Staker {
    pub(super) fn new() -> Self {
        let mut owner = Owner::with_validators(1);
        let view = &mut owner.view;
        view.at_ms = NOW_MS;
        let network = view.network.as_mut().unwrap();
        network.name = "mainnet".into();
        network.test = false;
        network.genesis_ms = 1_606_824_023_000;
        for seat in &mut view.clusters[0].seats {
            seat.client = Some("hearth".into());
        }
        view.node.stake.keys.validators = vec![KeyStatus {
            validator: KEY,
            has_address: true,
            stage: KeyStage::None,
            origin: None,
            outstanding: None,
            registered: None,
        }];

        let validator = ValidatorDetail {
            pubkey: KEY,
            index: Some(ValidatorIndex::new(7)),
            stage: ValidatorStage::Active,
            activation_ms: None,
            exit_ms: None,
            paid_out: false,
            fee_recipient: String::new(),
            withdrawal_address: String::new(),
            exit: None,
        };
        Self { owner, validator, choice: None }
    }

    pub(super) fn with_izar(choice: Option<IzarChoice>, stage: KeyStage) -> Self {
        let mut staker = Self { choice, ..Self::new() };
        staker.schedule("Izar", IZAR_MS);
        staker.owner.view.network.as_mut().unwrap().izar_from_ms = Some(IZAR_MS);
        staker.owner.view.node.stake.keys.deadline_ms = Some(DEADLINE_MS);
        staker.status().stage = stage;
        staker.status().origin = (stage > KeyStage::None).then_some(KeyOrigin::Own);
        staker
    }

    pub(super) fn schedule(&mut self, name: &str, from_ms: u64) {
        let beacon = &mut self.owner.view.beacons[0];
        beacon.forks_ms.push(from_ms);
        beacon.fork_names.insert(from_ms, name.into());
    }

    pub(super) fn status(&mut self) -> &mut KeyStatus {
        &mut self.owner.view.node.stake.keys.validators[0]
    }

    fn choices(&self) -> BTreeMap<ValidatorPubkey, IzarChoice> {
        self.choice.map(|choice| (KEY, choice)).into_iter().collect()
    }

    pub(super) fn plans(&self) -> IzarPlans {
        let validators = [(CLUSTER, std::slice::from_ref(&self.validator))].into();
        IzarPlans::new(&self.owner.view, &validators, &self.choices())
    }

    pub(super) fn reply(&self) -> ReadinessReply {
        readiness(&self.owner.view, &self.plans())
    }

    pub(super) fn shown(&self) -> IzarValidator {
        self.reply().groups.remove(0).validators.remove(0)
    }

    /// The alerts about keys at `now_ms`, without the `izar_` of their codes.
    fn alerts_at(&mut self, now_ms: u64) -> Vec<(String, Severity)> {
        self.owner.view.at_ms = now_ms;
        self.owner.engine.set_izar_plans(self.plans());
        let _told = self.owner.engine.update(now_ms, &self.owner.view);
        let alerts = self.owner.engine.current().into_iter();
        let named = |alert: hearth_api::alerts::Alert| {
            Some((alert.kind.code().strip_prefix("izar_")?.to_owned(), alert.severity))
        };
        alerts.filter_map(named).collect()
    }

    fn task(&self) -> Option<String> {
        self.task_about(&TaskSubject::Izar)
    }

    pub(super) fn task_about(&self, subject: &TaskSubject) -> Option<String> {
        let mut judged = judge(self.owner.published());
        judged.guide(&GuideInputs {
            owner: &OwnerFacts { izar: self.choices(), ..OwnerFacts::default() },
            after_reboot: None,
            validators: [(CLUSTER, std::slice::from_ref(&self.validator))].into(),
        });
        let mut tasks = judged.into_view().node.tasks?.into_iter();
        Some(tasks.find(|task| task.subject == *subject)?.text)
    }
}

fn alert(code: &str, severity: Severity) -> Vec<(String, Severity)> {
    vec![(code.to_owned(), severity)]
}

#[test]
fn reminders_only_end_once_the_validator_needs_nothing() {
    let deadline = || alert("deadline", Warning);
    let no_signer = || alert("no_signer", Warning);
    for (choice, stage, state, alerts) in [
        (None, KeyStage::None, NotReady, deadline()),
        (None, KeyStage::Unknown, NotReady, deadline()),
        (Some(Exit), KeyStage::None, Ready, vec![]),
        (Some(Exit), KeyStage::Queued, NotReady, deadline()),
        (Some(Exit), KeyStage::Finalized, NotReady, no_signer()),
        (Some(Keep), KeyStage::None, NotReady, deadline()),
        (Some(Keep), KeyStage::Finalized, NotReady, no_signer()),
        (Some(KeepSolo), KeyStage::Unknown, Unknown, deadline()),
        (Some(KeepSolo), KeyStage::InHead, NotReady, deadline()),
        (Some(KeepSolo), KeyStage::Finalized, Ready, vec![]),
        (Some(NotOwner), KeyStage::None, Ready, vec![]),
        (Some(NotOwner), KeyStage::Finalized, Ready, vec![]),
    ] {
        let mut staker = Staker::with_izar(choice, stage);
        let found = (staker.shown().state, staker.alerts_at(NOW_MS));
        assert_eq!(found, (state, alerts), "{choice:?} {stage:?}");
    }
}

#[test]
fn deadline_alert_becomes_critical_and_ends_with_the_decision() {
    let mut staker = Staker::with_izar(None, KeyStage::None);
    assert_eq!(staker.alerts_at(DEADLINE_MS - 7 * DAY_MS), alert("deadline", Warning));
    assert_eq!(staker.alerts_at(DEADLINE_MS - 6 * DAY_MS), alert("deadline", Critical));
    assert!(staker.shown().text.ends_with("before 2027-02-03 08:00 UTC."));

    assert_eq!(staker.alerts_at(DEADLINE_MS), alert("deadline", Critical));
    assert!(staker.shown().text.contains("may already be too late"));

    staker.choice = Some(Exit);
    assert_eq!(staker.alerts_at(DEADLINE_MS + 1), []);
    assert!(staker.owner.engine.current().iter().all(|alert| !alert.is_open()));
}

#[test]
fn decision_to_exit_does_not_cover_a_registration_that_cannot_be_read() {
    let mut staker = Staker::with_izar(Some(Exit), KeyStage::Unknown);
    for minutes in 0..10 {
        assert_eq!(staker.alerts_at(NOW_MS + minutes * MINUTE_MS), []);
    }
    assert_eq!(staker.alerts_at(NOW_MS + 10 * MINUTE_MS), alert("deadline", Warning));
}

#[test]
fn registered_validator_needs_a_signer_if_its_exit_comes_after_izar() {
    for (exit_ms, expected) in [(IZAR_MS, vec![]), (IZAR_MS + 1, alert("no_signer", Warning))] {
        let mut staker = Staker::with_izar(None, KeyStage::Finalized);
        staker.validator.exit_ms = Some(exit_ms);
        assert_eq!(staker.alerts_at(NOW_MS), expected);

        staker.status().stage = KeyStage::Unknown;
        staker.status().origin = None;
        assert_eq!(staker.alerts_at(NOW_MS + 1), expected, "unknown is no evidence");
    }
}

#[test]
fn date_that_the_chain_has_not_confirmed_ends_no_reminder() {
    let mut staker = Staker::with_izar(None, KeyStage::None);
    assert_eq!(staker.alerts_at(IZAR_MS + DAY_MS), alert("deadline", Critical));
    assert!(staker.shown().allowed.contains(&Keep));
}

#[test]
fn task_asks_for_the_decision_while_izar_has_no_date() {
    let mut staker = Staker::new();
    assert!(staker.task().unwrap().starts_with("Decide whether to keep your validator"));
    assert_eq!((staker.shown().key_command, staker.alerts_at(NOW_MS)), (None, vec![]));

    staker.choice = Some(Keep);
    assert!(staker.task().unwrap().starts_with("Register a new key"));
    let command = staker.shown().key_command.unwrap();
    assert!(command.contains(&format!("mainnet --role validator --bls_pubkeys {KEY} ")));

    staker.choice = Some(Exit);
    assert_eq!(staker.task(), None);

    staker.choice = None;
    staker.owner.view.network.as_mut().unwrap().name = "devnet".into();
    assert_eq!(staker.task(), None, "nobody plans Izar for a private chain");
}

#[test]
fn validator_without_an_address_cannot_be_left_to_be_exited() {
    let mut staker = Staker { choice: Some(Exit), ..Staker::new() };
    staker.status().has_address = false;
    staker.validator.exit_ms = Some(NOW_MS);
    assert_eq!(staker.alerts_at(NOW_MS), alert("no_address", Warning));
    assert_eq!((staker.shown().state, staker.shown().choice), (NotReady, None));

    let check = |choice, pubkey| {
        let request = ChooseIzarRequest { choice, validators: vec![pubkey] };
        check_izar_choice(&staker.reply(), &request).map_err(|error| error.remedy)
    };
    assert!(check(Exit, KEY).unwrap_err().contains("only if it has a withdrawal address"));
    assert!(check(Keep, ValidatorPubkey::new([1; 48])).unwrap_err().contains("isn't one of"));
    assert_eq!(check(NotOwner, KEY), Ok(()));
}

#[test]
fn shared_stake_can_only_be_exited_and_ssv_is_by_default() {
    let mut staker = Staker::with_izar(Some(Keep), KeyStage::None);
    staker.owner.view.clusters[0].shared = Some(Box::default());
    assert_eq!((staker.shown().choice, staker.shown().allowed), (Some(Exit), vec![Exit]));
    assert_eq!(staker.alerts_at(NOW_MS), []);

    let mut staker = Staker::with_izar(None, KeyStage::None);
    staker.owner.view.clusters.clear();
    staker.owner.view.node.paid_fees = vec![PaidFees::default()];
    let shown = staker.shown();
    assert_eq!((shown.choice, shown.allowed), (Some(Exit), vec![KeepSolo, Exit, NotOwner]));
    assert_eq!(staker.alerts_at(NOW_MS), []);

    // The node stores this when it's given a registration file.
    staker.choice = Some(Keep);
    assert_eq!(staker.alerts_at(NOW_MS + 1), alert("deadline", Warning));
}

#[test]
fn only_the_user_can_end_the_alert_about_a_foreign_key() {
    let announced = || KeyOrigin::Announced { names: vec!["Sam".into()] };
    for (choice, origin, expected) in [
        (Some(Exit), KeyOrigin::Foreign, alert("foreign_key", Critical)),
        (Some(KeepSolo), KeyOrigin::Foreign, alert("foreign_key", Critical)),
        (None, announced(), alert("foreign_key", Warning)),
        (Some(NotOwner), announced(), vec![]),
    ] {
        let mut staker = Staker::with_izar(choice, KeyStage::Queued);
        staker.status().origin = Some(origin);
        assert_eq!(staker.alerts_at(NOW_MS), expected, "{choice:?}");

        staker.status().origin = None;
        staker.status().stage = KeyStage::Unknown;
        let later = staker.alerts_at(NOW_MS + 1);
        assert!(expected.iter().all(|it| later.contains(it)), "unknown is no evidence: {later:?}");
    }
}

#[test]
fn key_without_a_signer_is_a_notice_only_while_the_cluster_could_still_use_it() {
    for (client, severity, reason) in [
        ("hearth", Info, "The cluster has no split of the key"),
        ("charon", Warning, "because of the software run by operator 2"),
    ] {
        let mut staker = Staker::new();
        staker.status().stage = KeyStage::Finalized;
        staker.status().origin = Some(KeyOrigin::Own);
        staker.owner.view.clusters[0].seats[1].client = Some(client.into());
        assert_eq!(staker.alerts_at(NOW_MS), alert("no_signer", severity));
        assert_eq!(staker.shown().choice, Some(Keep));
        assert!(staker.shown().text.contains(reason), "{}", staker.shown().text);

        staker.validator.exit_ms = Some(NOW_MS + DAY_MS);
        assert_eq!(staker.alerts_at(NOW_MS + 1), []);
    }
}

#[test]
fn outstanding_transaction_is_reported_once_the_wallet_has_had_its_time() {
    let mut staker = Staker::with_izar(Some(KeepSolo), KeyStage::Finalized);
    staker.status().outstanding = Some(3);
    assert_eq!((staker.shown().state, staker.shown().can_cancel), (NotReady, true));
    for minutes in 0..10 {
        assert_eq!(staker.alerts_at(NOW_MS + minutes * MINUTE_MS), []);
    }
    assert_eq!(staker.alerts_at(NOW_MS + 10 * MINUTE_MS), alert("transaction_pending", Warning));
    assert_eq!(staker.alerts_at(DEADLINE_MS), alert("transaction_pending", Critical));
    let action = staker.owner.engine.current().remove(0).action.unwrap();
    assert!(action.contains("don't send") && staker.shown().text.contains("don't send"));
    staker.owner.view.node.stake.is_after_izar = true;
    assert_eq!(staker.alerts_at(IZAR_MS), []);
}

#[test]
fn disputed_fork_does_not_end_the_reminder_of_a_later_deadline() {
    let mut staker = Staker::with_izar(Some(Keep), KeyStage::None);
    staker.owner.view.node.stake.is_after_izar = true;
    staker.owner.view.node.stake.keys.deadline_ms = Some(IZAR_MS + DAY_MS);
    assert_eq!(staker.alerts_at(IZAR_MS), alert("deadline", Critical));
}

#[test]
fn after_izar_only_a_key_without_a_signer_needs_the_owner() {
    for (choice, stage, alerts, words) in [
        (None, KeyStage::None, vec![], "It has exited"),
        (Some(Keep), KeyStage::None, vec![], "It has exited"),
        (Some(Keep), KeyStage::Finalized, alert("no_signer", Critical), "pays penalties"),
        (Some(KeepSolo), KeyStage::Finalized, vec![], "a solo client signs"),
    ] {
        let mut staker = Staker::with_izar(choice, stage);
        staker.owner.view.node.stake.is_after_izar = true;
        assert_eq!(staker.alerts_at(IZAR_MS + DAY_MS), alerts, "{choice:?} {stage:?}");
        let shown = staker.shown();
        assert!(shown.text.contains(words) && !shown.needs_key, "{shown:?}");
        assert_eq!(staker.reply().upgrades, []);
    }
}
