mod forks;
mod slow_check;
mod terms;

use std::sync::LazyLock;

use hearth_api::deposit::{DepositFile, DepositProgress, DepositReply, DepositStep, DepositView};
use hearth_api::lido::LIDO;
use hearth_api::payment::{AddressProof, FileReceiver};
use hearth_api::stake::RequestStage;
use hearth_api::wallet::WalletResult;
use hearth_beacon::{ChainValidator, PendingDeposit};
use hearth_cluster::{
    Blueprint, ClusterMember, Creation, Keys, StakePlan, VerifyOptions, create_cluster,
    single_deposit_file,
};
use hearth_home::folder::DataFolder;
use hearth_types::typed::checksum_address;
use hearth_types::{Epoch, ExecutionAddress, GWEI_PER_ETH, Gwei, Network, SignatureBytes};

use super::*;
use crate::book::Book;
use crate::check::OwnValidator;
use crate::controller::{Controller, Manager, UnknownReason};
use crate::follow::TrackedTransaction;
use crate::refusal::{Objection, Refusal};
use crate::state::ChainState;
use crate::testing::*;

const THIEF: ExecutionAddress = ExecutionAddress::new([0xbb; 20]);
const LAUNCHPAD: Option<FileReceiver> = Some(FileReceiver::Launchpad);
const MANAGER: Option<FileReceiver> = Some(FileReceiver::Manager);

/// Two validators with deposits of 1 and 32 ETH.
pub(crate) static PLAN: LazyLock<StakePlan> = LazyLock::new(|| plan(2, Vec::new()));

/// Answer of a beacon node about the validators of [`PLAN`].
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum Answer {
    Nothing,
    FirstIsNew,
    FirstIsFinal,
    RestIsQueued,
    OtherAddress,
    OtherNetwork,
    Late,
}

// Shows: one-deposit-verdict
#[test]
fn all_ways_to_pay_get_the_same_verdict_and_pay_exactly_when_all_is_well() {
    use Answer::*;
    let answers =
        [Nothing, FirstIsNew, FirstIsFinal, RestIsQueued, OtherAddress, OtherNetwork, Late];
    let controllers = [
        (Controller::Account, "pay"),
        (Controller::Delegated(THIEF), "pay"),
        (safe(), "pay"),
        (Controller::Split(None), "pay"),
        (Controller::Contract, "pay"),
        (Controller::Unknown(UnknownReason::NoExecutionClient), "pay"),
        (Controller::Unknown(UnknownReason::NoUsableResponse), "unknown"),
        (Controller::Unknown(UnknownReason::NetworkUnknown), "unknown"),
        (Controller::Manager(Manager::Unread), "unknown"),
        (manager(), "manager"),
        (Controller::Manager(Manager::Missing), "refuse"),
        (Controller::ManagerElsewhere, "refuse"),
        (Controller::Lido, "lido"),
        (Controller::LidoElsewhere, "refuse"),
    ];
    let findings = [
        Ok(None),
        Ok(Some("harmless".into())),
        copied(),
        Err(Objection::Unknown(Refusal::Quoted("reading".into()))),
    ];

    let mut paid = 0;
    for both in answers.iter().flat_map(|first| answers.map(|second| [*first, second])) {
        let due = due(&both, &Book::default());
        for ((controller, alone), finding) in
            controllers.iter().flat_map(|it| findings.iter().map(move |f| (it, f)))
        {
            let chain_refuses = both.iter().any(|it| !matches!(it, Nothing | FirstIsFinal | Late));
            let expected = match finding {
                _ if chain_refuses || *finding == copied() => "refuse",
                _ if both[0] != both[1] || both[0] == Late => "unknown",
                Err(_) if *alone != "refuse" => "unknown",
                _ if both[0] == Nothing && matches!(controller, Controller::Unknown(_)) => {
                    "unknown"
                }
                _ => alone,
            };
            let verdict = verdict(due.clone(), controller.clone(), finding.clone());
            let case = format!("{both:?} {controller:?} {finding:?}");
            assert_eq!(serde_json::json!(verdict.clone().into_reply())["kind"], expected, "{case}");

            let [first, others @ .., by_script, file_by_script] = ways(&verdict);
            assert!(others.iter().all(|other| *other == first), "{case}");
            let is_unproven = first.is_ok() && both[0] == Nothing;
            let unproven = if is_unproven { Err(Refusal::AddressUnproven) } else { first.clone() };
            assert!(by_script == unproven && file_by_script == unproven, "{case}");
            let amount = if both[0] == Nothing { 1 } else { 31 };
            assert_eq!(first.clone().ok(), (expected == "pay").then_some(amount), "{case}");

            let by_page = sender(verdict.clone(), Some(&AddressProof::Sender));
            if first.is_ok() && matches!(controller, Controller::Safe { .. } | Controller::Split(_))
            {
                assert!(
                    by_page.unwrap_err().to_string().contains("can't sign in the browser"),
                    "{case}"
                );
            } else {
                assert_eq!(by_page, first.clone().map(|_| Some(address())), "{case}");
            }
            assert_eq!(
                Payment::new(verdict, MANAGER, Some(&pasted())).is_ok(),
                expected == "manager",
                "{case}"
            );
            paid += usize::from(first.is_ok());
        }
    }
    assert_eq!(paid, (5 + 6) * 2, "the controllers of two steps, and two findings");
}

#[test]
fn deposit_that_a_manager_would_pay_out_as_a_reward_goes_only_through_the_manager() {
    assert_refused(&rest(Controller::Manager(Manager::Unread)), "reward recipient");
    assert_refused(&rest(manager()), "reward recipient");
}

#[test]
fn stake_that_would_be_lost_on_this_network_is_not_prepared() {
    assert_refused(&rest(Controller::ManagerElsewhere), "would be lost");
    assert_refused(&rest(Controller::LidoElsewhere), "would be lost");
}

#[test]
fn late_answer_about_the_controller_pays_nothing_and_a_missing_client_names_its_remedy() {
    assert_refused(&rest(Controller::Unknown(UnknownReason::NoUsableResponse)), "is offline");
    assert!(
        explained(rest(Controller::Unknown(UnknownReason::NoExecutionClient)))
            .contains("Add one in Settings")
    );
}

#[test]
fn launchpad_gets_no_file_if_the_second_beacon_node_shows_another_address_or_no_queue() {
    for (second, reason) in [(Answer::OtherAddress, "Don't deposit"), (Answer::Late, "no queue")] {
        let due = due(&[Answer::FirstIsFinal, second], &Book::default());
        assert_refused(&verdict(due, Controller::Account, Ok(None)), reason);
    }
}

// Shows: copied-key-shares
#[test]
fn copied_key_shares_stop_a_first_deposit_and_the_data_for_lido() {
    let listed = |verdict: PaymentVerdict| {
        let mut reply =
            DepositReply { files: vec![DepositFile::default()], ..DepositReply::default() };
        verdict.into_reply().withhold(&mut reply);
        (reply.files.len(), reply.withheld)
    };
    for controller in [Controller::Account, Controller::Lido] {
        let verdict = verdict(due(&[Answer::Nothing], &Book::default()), controller, copied());
        assert_refused(&verdict, "copied");
        assert_eq!(listed(verdict), (0, Some("copied".into())));
    }
    assert_eq!(listed(rest(Controller::Lido)), (1, None));
}

#[test]
fn skipped_check_for_copies_is_named_before_a_payment_and_with_the_data_for_lido() {
    let warned = |controller| {
        verdict(
            due(&[Answer::Nothing], &Book::default()),
            controller,
            Ok(Some("Not checked.".into())),
        )
    };
    for receiver in [None, Some(FileReceiver::Launchpad)] {
        let payment = Payment::new(warned(Controller::Account), receiver, Some(&pasted())).unwrap();
        assert!(
            payment
                .explain(&state(Answer::Nothing).unwrap())
                .warnings
                .concat()
                .contains("Not checked.")
        );
    }
    assert!(format!("{:?}", warned(Controller::Lido).into_reply()).contains("Not checked."));
}

// Shows: payer-proves-address
#[test]
fn only_the_whole_address_of_this_network_lets_another_account_pay() {
    let whole = checksum_address(&address());
    let alike = format!("{}{}{}", &whole[..8], "1".repeat(28), &whole[36..]).to_lowercase();
    let verdict = rest(Controller::Account);
    for (text, passes) in [
        (whole.clone(), true),
        (format!(" {}\n", whole.to_lowercase()), true),
        (format!("hoe:{whole}"), true),
        (format!("eth:{whole}"), false),
        (alike, false),
        (whole[36..].to_owned(), false),
        (String::new(), false),
    ] {
        for receiver in [None, LAUNCHPAD] {
            let proof = AddressProof::Pasted { address: text.clone() };
            let refusal = Payment::new(verdict.clone(), receiver, Some(&proof))
                .err()
                .map(|it| it.to_string());
            assert_eq!(refusal.is_none(), passes, "{text}: {refusal:?}");
            assert!(!refusal.unwrap_or_default().contains(&whole), "it shows the answer");
        }
    }
    assert!(!format!("{:?}", verdict.into_reply()).contains(&whole));
}

// Shows: payer-proves-address
#[test]
fn without_a_pasted_address_the_deposit_is_sent_from_it_and_there_is_no_file() {
    for proof in [None, Some(&AddressProof::Sender)] {
        assert_eq!(sender(rest(Controller::Account), proof), Ok(Some(address())));
        assert!(Payment::new(rest(Controller::Account), LAUNCHPAD, proof).is_err());
        assert!(Payment::new(rest(manager()), MANAGER, proof).is_err());
    }
    assert!(
        sender(rest(safe()), Some(&AddressProof::Sender))
            .unwrap_err()
            .to_string()
            .contains("another way")
    );
    assert_eq!(sender(rest(Controller::Account), Some(&AddressProof::Waived)), Ok(None));
}

// Shows: payer-proves-address
#[test]
fn dialog_for_a_sender_has_no_address_to_copy() {
    let foreign = adding(SOURCE, GWEI_PER_ETH, |_| {}, Controller::Account);
    for (verdict, address) in [(rest(Controller::Account), address()), (foreign, OWNER)] {
        let payment = Payment::new(verdict, None, Some(&AddressProof::Sender)).unwrap();
        let text = format!("{:?}", payment.explain(&hoodi()).into_reply(payment.hash()).sheet);
        let whole = checksum_address(&address);
        assert!(!text.contains(&whole) && text.contains(&format!("…{}", &whole[38..])), "{text}");
    }
}

#[test]
fn command_line_gets_the_whole_key_and_address() {
    for (file_for, proof) in [(None, AddressProof::Sender), (None, pasted()), (LAUNCHPAD, pasted())]
    {
        let payment = Payment::new(rest(Controller::Account), file_for, Some(&proof)).unwrap();
        let text = payment.explain(&hoodi()).effects.join("\n");
        let keys = match payment.method() {
            PaymentMethod::Transaction(checked, _) => vec![checked.validator],
            PaymentMethod::File(batch, _) => batch.validators.clone(),
        };
        for key in keys {
            assert_eq!(text.matches(&key.to_string()).count(), 1, "{text}");
        }
        assert!(text.contains(&checksum_address(&address())), "{text}");
    }
}

#[test]
fn sheet_warns_of_a_safe_elsewhere_only_if_the_address_does_not_send() {
    for (proof, warnings) in [(AddressProof::Sender, 0), (pasted(), 1)] {
        let payment = Payment::new(rest(Controller::Account), None, Some(&proof)).unwrap();
        let sheet = payment.explain(&hoodi()).into_reply(payment.hash()).sheet.unwrap();
        assert_eq!((sheet.amount.as_deref(), sheet.permanent), (Some("31 ETH"), true));
        assert_eq!(sheet.warnings.len(), warnings, "{sheet:?}");
        assert_eq!(format!("{sheet:?}").matches("A Safe on a different network").count(), warnings);
    }
}

#[test]
fn sheet_never_calls_the_withdrawal_address_the_wallet_of_its_reader() {
    for (proof, name, has_address) in
        [(AddressProof::Sender, "Withdrawal address", true), (pasted(), "Your wallet", false)]
    {
        let payment = Payment::new(rest(Controller::Account), None, Some(&proof)).unwrap();
        let from = payment.explain(&hoodi()).sheet.from;
        assert_eq!((from.name.as_str(), from.address.is_some()), (name, has_address));
    }
}

#[test]
fn only_the_first_deposit_warns_of_izar() {
    for (answer, is_warned) in [(Answer::Nothing, true), (Answer::FirstIsFinal, false)] {
        for file_for in [None, LAUNCHPAD] {
            let verdict =
                verdict(due(&[answer; 2], &Book::default()), Controller::Account, Ok(None));
            let payment = Payment::new(verdict, file_for, Some(&pasted())).unwrap();
            let reply = payment.explain(&state(answer).unwrap()).into_reply(payment.hash());

            // The command line prints the first list. The dialog has the second in its details.
            let sheet = reply.sheet.unwrap();
            assert!(!sheet.warnings.concat().contains("EIP-8530"), "{sheet:?}");
            for warnings in [reply.warnings, sheet.background] {
                assert_eq!(
                    warnings.concat().contains("EIP-8530"),
                    is_warned,
                    "{answer:?} {file_for:?}"
                );
            }
        }
    }
}

#[test]
fn sheet_names_the_validator_by_its_key_also_once_it_has_an_index() {
    let payment = Payment::new(rest(Controller::Account), None, Some(&pasted())).unwrap();
    let title = payment.explain(&state(Answer::FirstIsFinal).unwrap()).sheet.title;
    assert_eq!(
        title,
        format!("Deposit 31 ETH for validator {}", PLAN.validators()[0].abbreviated())
    );
}

#[test]
fn explanation_names_the_address_and_its_controller() {
    let text = explained(rest(safe()));
    assert!(
        text.contains(&checksum_address(&address())) && text.contains(&safe().to_reply().summary),
        "{text}"
    );
}

#[test]
fn deposit_on_its_way_is_left_out_of_every_way_to_pay() {
    let keys = PLAN.validators();
    let mut book = Book::default();
    let by_wallet = hand_out(&mut book, None).unwrap();
    hand_out(&mut book, LAUNCHPAD).unwrap();
    assert_eq!(Vec::from_iter(book.requests.iter().map(|it| it.validator)), keys);
    assert!([None, LAUNCHPAD].iter().all(|way| {
        hand_out(&mut book, *way).unwrap_err().to_string().contains("pending deposits")
    }));

    assert!(
        book.report_files(&keys, WalletResult::NotSent, 0).is_err(),
        "a Safe may have the transaction"
    );
    book.report(by_wallet, WalletResult::NotSent, 0).unwrap();
    assert_eq!(book.report_files(&keys, WalletResult::NotSent, 0), Ok(true));
    assert_eq!(book.requests, []);
}

#[test]
fn address_that_a_script_has_not_proven_is_named_in_a_warning() {
    for (proof, is_warned) in
        [(AddressProof::Waived, true), (pasted(), false), (AddressProof::Sender, false)]
    {
        let payment = Payment::new(rest(Controller::Account), None, Some(&proof)).unwrap();
        let warnings = payment.explain(&hoodi()).warnings.concat();
        assert_eq!(warnings.contains("--withdrawal-address"), is_warned, "{proof:?}: {warnings}");
    }
}

#[test]
fn late_report_counts_once_and_only_for_a_file_that_was_not_reported() {
    for (way, is_reported, is_late) in
        [(LAUNCHPAD, false, true), (LAUNCHPAD, true, false), (None, false, false)]
    {
        let mut book = Book::default();
        let id = hand_out(&mut book, way).unwrap();
        if is_reported {
            book.report(id, WalletResult::Sent { hash: None }, 0).unwrap();
        }
        for request in &mut book.requests {
            request.stage = RequestStage::Queued;
            request.changed_ms = 0;
        }

        assert!(
            !book.accept_late_report(&PLAN.validators(), 86_400_000),
            "a day later, it is about another deposit"
        );
        assert_eq!(
            book.accept_late_report(&PLAN.validators(), 60_000),
            is_late,
            "{way:?} {is_reported}"
        );
        assert!(
            !book.accept_late_report(&PLAN.validators(), 60_000),
            "the next report is about another deposit"
        );
    }
}

#[test]
fn step_is_not_covered_while_a_validator_that_the_view_does_not_name_lacks_its_deposit() {
    let keys = PLAN.validators();
    let step = DepositStep::Rest {
        validators: 2,
        amount: Gwei::new(32 * GWEI_PER_ETH),
        missing: Gwei::new(31 * GWEI_PER_ETH),
    };
    let due = DepositView { step, validators: vec![keys[0]], ..DepositView::default() };
    let mut book = Book::default();
    for is_covered in [false, true] {
        hand_out(&mut book, None).unwrap();
        assert_eq!(book.covers_due_step(&keys, &due), is_covered);
    }
}

#[test]
fn answer_about_a_file_counts_for_all_its_deposits() {
    let progress = |book: &Book| book.open_deposits(&PLAN.validators()).map(|open| open.progress);
    let mut book = Book::default();
    let id = hand_out(&mut book, LAUNCHPAD).unwrap();
    assert_eq!((book.requests.len(), progress(&book)), (2, Some(DepositProgress::Making)));

    book.report(id, WalletResult::Sent { hash: None }, 0).unwrap();
    assert_eq!(progress(&book), Some(DepositProgress::Made));

    book.report(id, WalletResult::NotSent, 0).unwrap();
    assert_eq!(progress(&book), None);
}

#[test]
fn rest_by_the_launchpad_is_found_with_the_amount_of_the_file_or_of_the_top_up() {
    let mut book = Book::default();
    hand_out(&mut book, LAUNCHPAD).unwrap();
    for (ether, stage) in
        [(31, RequestStage::Accepted), (32, RequestStage::Accepted), (1, RequestStage::Prepared)]
    {
        let mut state = state(Answer::RestIsQueued).unwrap();
        state.deposits.requested[0].amount = Gwei::new(ether * GWEI_PER_ETH);
        assert_eq!(
            book.requests[0].advance_if_agreed(&[&state], true, None).unwrap().stage,
            stage,
            "{ether}"
        );
    }
}

#[test]
fn file_for_the_rest_names_the_top_up_page_and_its_surplus_in_the_currency_of_the_network() {
    let payment = Payment::new(rest(Controller::Account), LAUNCHPAD, Some(&pasted())).unwrap();
    let PaymentMethod::File(batch, _) = payment.method() else { panic!("{payment:?}") };
    assert!(payment.explain(&hoodi()).warnings.concat().contains("64 ETH in total"));
    let pages = DepositReply { top_up: Some("https://top-up".into()), ..DepositReply::default() };
    for (is_ether, expected) in
        [(true, ["31 ETH", "32 ETH", "1 ETH more"]), (false, ["0.96875 GNO", "1 GNO", "more"])]
    {
        let mut state = hoodi();
        state.limits.is_ether = is_ether;
        let instruct =
            |receiver| batch.add_instructions(DepositFile::default(), receiver, &pages, &state);
        let prepared = instruct(FileReceiver::Launchpad);
        assert!(
            expected.iter().all(|it| prepared.instructions.concat().contains(it)),
            "{prepared:?}"
        );
        assert_eq!(
            [prepared.page, instruct(FileReceiver::Manager).page],
            [pages.top_up.clone(), None]
        );
    }
}

#[test]
fn first_deposit_is_not_promised_to_be_final_soon_while_the_chain_does_not_finalize() {
    let mut state = state(Answer::FirstIsNew).unwrap();
    let refusal = |state: &ChainState| {
        next_planned_deposit(&PLAN, None, &Book::default(), state).unwrap_err().to_string()
    };
    assert!(refusal(&state).contains("15 minutes"));
    state.now = state.now.saturating_add(4 * 32);
    assert!(refusal(&state).contains("isn't finalizing"));
}

#[test]
fn deposit_file_of_a_ceremony_is_paid_on_its_network_and_refused_on_another() {
    let folder = tempfile::tempdir().unwrap();
    let path = create(folder.path(), 1, Vec::new()).join("deposit-data.json");
    assert!(
        single_deposit_file(&path, &network("mainnet"))
            .unwrap_err()
            .to_string()
            .contains("fork version")
    );

    let (plan, _) = single_deposit_file(&path, &network("hoodi")).unwrap();
    let on = |state| {
        let due = agreed_deposit(&[Ok(state)], |state| {
            next_planned_deposit(&plan, None, &Book::default(), state)
        });
        verdict(due, Controller::Account, Ok(None))
    };
    let unproven = || Err(Refusal::AddressUnproven);
    assert_eq!(ways(&on(hoodi())), [Ok(32), Ok(32), Ok(32), unproven(), unproven()]);
    assert_refused(&on(chain()), "a different network");
}

#[test]
fn top_up_is_refused_if_it_would_be_lost_or_paid_out() {
    let cases: [(u8, u64, Change, &str); 7] = [
        (PLAIN, GWEI_PER_ETH, |_| {}, "pay the money back out"),
        (TARGET, GWEI_PER_ETH - 1, |_| {}, "between 1 ETH and 2008 ETH"),
        (TARGET, 2_008 * GWEI_PER_ETH + 1, |_| {}, "between 1 ETH and 2008 ETH"),
        (TARGET, GWEI_PER_ETH, |it| it.finalized_validators.clear(), "isn't finalized"),
        (TARGET, GWEI_PER_ETH, |it| it.validators[2].exit_epoch = NOW, "is exiting"),
        (
            TARGET,
            GWEI_PER_ETH,
            |it| {
                it.validators[2].withdrawal_credentials = credentials(2, THIEF);
                it.finalized_validators.clone_from(&it.validators);
            },
            "Don't deposit",
        ),
        (
            TARGET,
            31 * GWEI_PER_ETH,
            |it| {
                it.validators[2].balance = Gwei::new(GWEI_PER_ETH);
                it.validators[2].activation_epoch = Epoch::FAR_FUTURE;
            },
            "hearth validator deposit send",
        ),
    ];
    for (number, gwei, change, reason) in cases {
        assert_refused(&adding(number, gwei, change, Controller::Account), reason);
    }
    assert_refused(&adding(SOURCE, GWEI_PER_ETH, |_| {}, Controller::Lido), "Lido would keep");
    assert_refused(&adding(SOURCE, GWEI_PER_ETH, |_| {}, manager()), "reward recipient");

    let has_penalties: Change = |it| {
        it.validators[0].balance = Gwei::new(31_700_000_000);
        it.validators[0].effective_balance = Gwei::new(31 * GWEI_PER_ETH);
    };
    assert!(matches!(
        adding(PLAIN, GWEI_PER_ETH, has_penalties, Controller::Account),
        PaymentVerdict::Pay(_)
    ));
}

#[test]
fn top_up_of_a_mistyped_index_needs_its_withdrawal_address_even_in_a_script() {
    let add = |number| adding(number, GWEI_PER_ETH, |_| {}, Controller::Account);
    assert_eq!(
        [TARGET, SOURCE].map(|it| sender(add(it), Some(&AddressProof::Waived))),
        [Ok(None), Ok(Some(OWNER))]
    );
    assert!(
        sender(add(SOURCE), Some(&pasted())).unwrap_err().to_string().contains("Don't deposit")
    );
    let copied = AddressProof::Pasted { address: checksum_address(&OWNER) };
    assert_eq!(sender(add(SOURCE), Some(&copied)), Ok(Some(OWNER)));
    assert!(explained(add(SOURCE)).contains("isn't in any of your clusters"));
}

pub(crate) fn network(name: &str) -> Network {
    Network::public().find(|network| network.name == name).unwrap()
}

/// Creates a cluster on Hoodi. Returns the folder of an operator.
pub(crate) fn create(
    folder: &std::path::Path,
    validators: u32,
    amounts_eth: Vec<u64>,
) -> std::path::PathBuf {
    let mut creation = Creation::for_tests(folder, 3, network("hoodi").fork_version);
    if let Blueprint::Options { options, .. } = &mut creation.blueprint {
        options.deposit_amounts_eth = amounts_eth;
    }
    create_cluster(&creation, Keys::Fresh(validators), &mut |_, _| true)
        .unwrap()
        .folders
        .swap_remove(0)
}

pub(crate) fn plan(validators: u32, amounts_eth: Vec<u64>) -> StakePlan {
    let folder = tempfile::tempdir().unwrap();
    let home = DataFolder::open(&create(folder.path(), validators, amounts_eth)).unwrap();
    ClusterMember::without_shares(&home, &VerifyOptions::default(), |_| {}).unwrap().stake
}

/// Chain for the plans.
pub(crate) fn hoodi() -> ChainState {
    let Network { fork_version, chain_id, .. } = network("hoodi");
    let mut state = ChainState { spec: spec(fork_version), ..chain() };
    state.limits.chain_id = chain_id;
    state
}

fn address() -> ExecutionAddress {
    PLAN.withdrawal_address(&PLAN.validators()[0]).unwrap()
}

fn pasted() -> AddressProof {
    AddressProof::Pasted { address: checksum_address(&address()) }
}

fn copied() -> Finding {
    Err(Objection::Refuse(Refusal::Quoted("copied".into())))
}

fn manager() -> Controller {
    Controller::Manager(Manager::Read {
        owner: Some(OWNER),
        beneficiary: OWNER,
        rewards: THIEF,
        roles: Err(crate::controller::role_holders::RolesUnknown::Unavailable),
    })
}

fn safe() -> Controller {
    Controller::Safe { owners: vec![OWNER], threshold: 1, modules: Vec::new() }
}

fn state(answer: Answer) -> Result<ChainState, Refusal> {
    let mut state = hoodi();
    for pubkey in PLAN.validators() {
        let first = PLAN.next_deposit(pubkey, &Default::default()).unwrap();
        let pending = PendingDeposit {
            pubkey,
            withdrawal_credentials: credentials(1, address()),
            amount: first.amount,
            signature: SignatureBytes::new(first.signature.try_into().unwrap()),
            slot: state.now,
            place: 1,
        };
        let known = |address| ChainValidator {
            pubkey,
            withdrawal_credentials: credentials(1, address),
            balance: first.amount,
            activation_epoch: Epoch::FAR_FUTURE,
            ..chain().validators[0]
        };
        match answer {
            Answer::Nothing => {}
            Answer::FirstIsNew => state.deposits.requested.push(pending),
            Answer::FirstIsFinal => state.validators.push(known(address())),
            Answer::RestIsQueued => {
                state.validators.push(known(address()));
                state
                    .deposits
                    .requested
                    .push(PendingDeposit { amount: Gwei::new(31 * GWEI_PER_ETH), ..pending });
            }
            Answer::OtherAddress => state.validators.push(known(THIEF)),
            Answer::OtherNetwork => return Ok(chain()),
            Answer::Late => return Err(Refusal::Quoted("no queue".into())),
        }
    }
    Ok(state)
}

fn due(answers: &[Answer], book: &Book) -> Result<DueDeposit, Objection> {
    agreed_deposit(&Vec::from_iter(answers.iter().copied().map(state)), |state| {
        next_planned_deposit(&PLAN, None, book, state)
    })
}

pub(crate) fn verdict(
    mut due: Result<DueDeposit, Objection>,
    controller: Controller,
    finding: Finding,
) -> PaymentVerdict {
    if let (Ok(due), Controller::Lido) = (&mut due, &controller) {
        due.withdrawal_address = LIDO[1].vault.parse().unwrap();
    }
    PaymentVerdict::decide(due.map(|due| (due, controller)), &[finding])
}

/// Verdict about the 31 ETH after the first deposit.
fn rest(controller: Controller) -> PaymentVerdict {
    verdict(due(&[Answer::FirstIsFinal], &Book::default()), controller, Ok(None))
}

fn adding(number: u8, gwei: u64, change: Change, controller: Controller) -> PaymentVerdict {
    let own = [OwnValidator {
        pubkey: key(TARGET),
        index: None,
        withdrawal_address: Some(OWNER),
        performs_duties: true,
    }];
    let mut state = chain();
    change(&mut state);
    let due = agreed_deposit(&[Ok(state)], |it| {
        check_top_up(&it.validators[usize::from(number)], Gwei::new(gwei), it, &own)
    });
    verdict(due, controller, Ok(None))
}

/// ETH that each way asks the payer for.
fn ways(verdict: &PaymentVerdict) -> [Result<u64, Refusal>; 5] {
    let script = Some(AddressProof::Waived);
    let ways = [
        (None, None),
        (None, Some(pasted())),
        (LAUNCHPAD, Some(pasted())),
        (None, script.clone()),
        (LAUNCHPAD, script),
    ];
    ways.map(|(receiver, proof)| {
        Ok(match Payment::new(verdict.clone(), receiver, proof.as_ref())?.method() {
            PaymentMethod::Transaction(checked, _) => {
                checked.action.deposited().unwrap().get() / GWEI_PER_ETH
            }
            PaymentMethod::File(batch, _) => {
                batch.remaining_amount.unwrap_or(batch.signed_amount).get() / GWEI_PER_ETH
            }
        })
    })
}

fn assert_refused(verdict: &PaymentVerdict, reason: &str) {
    for paid in ways(verdict) {
        assert!(
            paid.as_ref().is_err_and(|refusal| refusal.to_string().contains(reason)),
            "{reason}: {paid:?}"
        );
    }
}

fn sender(
    verdict: PaymentVerdict,
    proof: Option<&AddressProof>,
) -> Result<Option<ExecutionAddress>, Refusal> {
    match Payment::new(verdict, None, proof)?.method() {
        PaymentMethod::Transaction(checked, _) => Ok(checked.sender),
        file @ PaymentMethod::File(..) => panic!("{file:?}"),
    }
}

fn explained(verdict: PaymentVerdict) -> String {
    let explanation = Payment::new(verdict, None, None).unwrap().explain(&hoodi());
    [explanation.effects, explanation.warnings].concat().join(" ")
}

/// Prepares the next rest. Returns its number.
pub(crate) fn hand_out(book: &mut Book, receiver: Option<FileReceiver>) -> Result<u32, Refusal> {
    let verdict = verdict(due(&[Answer::FirstIsFinal], book), Controller::Account, Ok(None));
    let payment = Payment::new(verdict, receiver, Some(&pasted()))?;
    Ok(payment.record(book, &[state(Answer::FirstIsFinal)?], 0).unwrap())
}

/// A request of [`hand_out`] after a look at a chain with another deposit of 1 ETH for its
/// validator.
pub(crate) fn after_stray_deposit(request: &TrackedTransaction) -> TrackedTransaction {
    let mut state = state(Answer::RestIsQueued).unwrap();
    state
        .deposits
        .requested
        .iter_mut()
        .for_each(|deposit| deposit.amount = Gwei::new(GWEI_PER_ETH));
    request.advance_if_agreed(&[&state], true, None).unwrap()
}
