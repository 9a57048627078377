use RequestStage::*;
use hearth_beacon::{PendingConsolidation, PendingDeposit};
use hearth_types::{GWEI_PER_ETH, Gwei, SignatureBytes};

use super::*;
use crate::refusal::Refusal;
use crate::rules::Rule;
use crate::rules::tests::cases;
use crate::testing::*;

fn prepared(number: u8, action: Action, state: &ChainState) -> TrackedTransaction {
    let checked = crate::check::prepare_unchecked_exit(77, key(number), None).unwrap();
    TrackedTransaction::new(
        1,
        String::new(),
        Subject { action, ..checked.subject() },
        Some(state),
        0,
    )
}

/// Looks once an epoch, with the stored form of the request. Returns its stages.
fn follow(
    request: &mut TrackedTransaction,
    state: &ChainState,
    epochs: std::ops::Range<u64>,
    logged: Option<LoggedRequest>,
) -> Vec<RequestStage> {
    let look = |epoch| {
        *request = serde_json::from_value(serde_json::json!(
            request.advanced_by_state(&later(state, epoch), logged)
        ))
        .unwrap();
        request.stage
    };
    epochs.map(look).collect()
}

fn logged(sender: ExecutionAddress) -> Option<LoggedRequest> {
    Some(LoggedRequest { slot: chain().now, sender, dequeued_by_slot: Some(chain().now) })
}

fn deposit(state: &mut ChainState, gwei: u64) {
    state.deposits.amounts.push(Gwei::new(gwei));
    state.deposits.requested.push(PendingDeposit {
        pubkey: key(SOURCE),
        withdrawal_credentials: credentials(2, OWNER),
        amount: Gwei::new(gwei),
        signature: SignatureBytes::new([0; 96]),
        slot: state.now,
        place: 1,
    });
}

fn consolidate(state: &mut ChainState) {
    let [source_index, target_index] =
        [SOURCE, TARGET].map(|number| ValidatorIndex::new(number.into()));
    state.consolidations.push(PendingConsolidation { source_index, target_index });
    exit(state);
}

fn exit(state: &mut ChainState) {
    state.validators[1].exit_epoch = NOW.saturating_add(5);
    state.validators[1].withdrawable_epoch = NOW.saturating_add(261);
}

#[test]
fn request_is_accepted_then_queued_at_finality_and_done_when_it_leaves_the_queue() {
    let effects: [(Action, Change); 4] = [
        (Action::Add(Gwei::new(GWEI_PER_ETH)), |it| deposit(it, GWEI_PER_ETH)),
        (withdraw(9 * GWEI_PER_ETH), |it| it.withdrawals.push(pending(SOURCE, 8 * GWEI_PER_ETH))),
        (Action::Move(key(TARGET)), consolidate),
        (Action::ForceExit, exit),
    ];
    for (action, effect) in effects {
        let mut state = chain();
        let mut request = prepared(SOURCE, action, &state);
        assert_eq!(follow(&mut request, &state, 0..1, None), [Prepared], "{action:?}");
        effect(&mut state);
        assert_eq!(
            follow(&mut request, &state, 1..6, None),
            [Accepted, Accepted, Accepted, Queued, Queued],
            "{action:?}"
        );
        assert!(request.to_view().until_ms.is_some(), "{action:?}");
        (state.withdrawals, state.consolidations, state.deposits) = Default::default();
        state.validators[1].balance = Gwei::new(0);
        assert_eq!(follow(&mut request, &state, 261..262, None), [Done], "{action:?}");
    }
}

#[test]
fn request_that_breaks_a_rule_ends_as_ignored_with_that_rule_once_its_block_is_final() {
    for (number, action, change, rule) in cases() {
        let mut state = chain();
        change(&mut state);
        let mut request = prepared(number, action, &state);
        assert_eq!(
            follow(&mut request, &state, 0..4, logged(OWNER)),
            [InBlock, InBlock, InBlock, Ignored],
            "{rule:?}"
        );
        let rule = if let Rule::TooYoung(wait) = rule { Rule::TooYoung(wait - 3) } else { rule };
        assert!(
            request.to_view().text.contains(&Refusal::by_rule(rule, &state).to_string()),
            "{rule:?}: {}",
            request.to_view().text
        );
    }
    let mut request = prepared(SOURCE, Action::ForceExit, &chain());
    let other = ExecutionAddress::new([0x11; 20]);
    assert_eq!(follow(&mut request, &chain(), 0..4, logged(other))[3], Ignored);
    assert!(request.to_view().text.contains("0x1111"), "{}", request.to_view().text);
}

#[test]
fn request_in_the_queue_of_its_contract_is_not_ignored() {
    let mut request = prepared(SOURCE, Action::ForceExit, &chain());
    let waiting = logged(OWNER).map(|logged| LoggedRequest { dequeued_by_slot: None, ..logged });
    assert_eq!(follow(&mut request, &chain(), 0..9, waiting), [InBlock; 9]);
}

#[test]
fn withdrawal_that_may_have_been_paid_while_the_node_was_off_is_not_called_ignored() {
    let mut request = prepared(SOURCE, withdraw(GWEI_PER_ETH), &chain());
    assert_eq!(follow(&mut request, &chain(), 261..263, logged(OWNER)), [InBlock, Unknown]);
}

#[test]
fn deposit_whose_block_leaves_the_chain_still_blocks_another_one() {
    let mut state = chain();
    let add = Action::Add(Gwei::new(GWEI_PER_ETH));
    let mut request = prepared(SOURCE, add, &state);
    deposit(&mut state, GWEI_PER_ETH);
    assert_eq!(follow(&mut request, &state, 0..1, None), [Accepted]);
    assert_eq!(follow(&mut request, &chain(), 1..9, None), [Sent; 8]);
    assert!(request.stage.blocks_another());
}

#[test]
fn earlier_entries_of_a_queue_and_rewards_are_not_the_effect() {
    let mut state = chain();
    deposit(&mut state, GWEI_PER_ETH);
    state.withdrawals.push(pending(SOURCE, GWEI_PER_ETH));
    for action in [Action::Add(Gwei::new(GWEI_PER_ETH)), withdraw(GWEI_PER_ETH)] {
        let mut request = prepared(SOURCE, action, &state);
        let mut twice = state.clone();
        assert_eq!(follow(&mut request, &state, 0..4, None), [Prepared; 4]);
        deposit(&mut twice, GWEI_PER_ETH);
        twice.withdrawals.push(pending(SOURCE, GWEI_PER_ETH));
        assert_eq!(follow(&mut request, &twice, 4..5, None), [Accepted]);
    }
    // A year without the node.
    for (gained, stage) in [(2, Prepared), (12, Accepted)] {
        let mut state = chain();
        let mut request = prepared(SOURCE, Action::Add(Gwei::new(10 * GWEI_PER_ETH)), &state);
        state.validators[1].balance = Gwei::new((40 + gained) * GWEI_PER_ETH);
        assert_eq!(follow(&mut request, &state, 82_000..82_001, None), [stage], "{gained} ETH");
    }
}

#[test]
fn source_must_run_until_its_exit_and_moves_nothing_if_it_is_slashed() {
    let mut state = chain();
    let mut request = prepared(SOURCE, Action::Move(key(TARGET)), &state);
    consolidate(&mut state);
    follow(&mut request, &state, 0..5, None);
    assert!(request.to_view().text.contains("Keep the old validator running"));
    assert_eq!(request.to_view().until_ms, state.start_ms(NOW.saturating_add(5)));
    state.consolidations = Vec::new();
    state.validators[1].slashed = true;
    assert_eq!(follow(&mut request, &state, 261..262, None), [Ignored]);
}

#[test]
fn withdrawal_on_a_chain_without_finality_says_so_and_is_done_once_it_is_paid() {
    let mut state = chain();
    let request = prepared(SOURCE, withdraw(GWEI_PER_ETH), &state);
    state.withdrawals.push(pending(SOURCE, GWEI_PER_ETH));
    state.now = later(&state, 4).now;
    let request = request.advanced_by_state(&state, None);
    assert!(request.to_view().text.contains("isn't finalizing"), "{request:?}");

    state.withdrawals.clear();
    assert_eq!(
        request.advanced_by_state(&state, None).stage,
        Sent,
        "before its date, its block has left the chain"
    );
    state.now = later(&state, 260).now;
    assert_eq!(request.advanced_by_state(&state, None).stage, Done);
}

#[test]
fn request_of_an_earlier_version_opens_and_is_stored_unchanged() {
    let stored = serde_json::json!({
        "id": 1, "title": "Deposit", "at_ms": 0, "validator": key(1), "action": {"deposit": "1"}, "stage": "sent",
        "hash": null, "changed_ms": 0, "from_block": null, "index": null, "target": null, "seen": null,
        "until_ms": null, "duties_left": false, "reason": null,
        "before": {"prepared": "0", "looked": "0", "stake": 0, "deposits": [], "withdrawals": []},
    });
    assert_eq!(
        serde_json::json!(serde_json::from_value::<TrackedTransaction>(stored.clone()).unwrap()),
        stored
    );
}
