//! The path that every command takes from the app's UI to a node and back. It works out what the
//! user asked for (the [`Order`]), reviews the node's reply against that, and remembers which
//! transactions and Safe messages may go to a wallet.

use std::collections::VecDeque;
use std::sync::Mutex;

use hearth_api::commands::{CommitteeRequest, Request, SsvOperatorRequest, SsvStartRequest};
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::message::Role;
use hearth_api::ssv::{SsvTask, SsvTaskKind};
use hearth_api::wallet::{SafeMessage, Transaction};
use hearth_text::text;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::order::Order;
use crate::review::{Reviewed, review};
use crate::shared::{Ask, PlanSource, SharedReview, lock, parse};

/// How many reviewed transactions to remember. The oldest is dropped first.
const MAX_TRANSACTIONS: usize = 50;

/// Sits between the UI and a node, and reviews every reply.
#[derive(Debug, Default)]
pub struct Reviewer {
    /// The transactions that have passed the review, newest first.
    reviewed_transactions: Mutex<VecDeque<Reviewed>>,
    /// Reviews and remembers the transactions and Safe messages of stakes that several people
    /// share.
    shared_stake_review: SharedReview,
    /// The change to SSV validators that the UI last asked for. The node prepares it in a
    /// background task, so its transaction arrives in a later reply.
    last_ssv_order: Mutex<Option<Order>>,
}

impl Reviewer {
    /// Sends a command to a node, and returns the reviewed reply for the UI.
    pub async fn forward(
        &self,
        node: &impl Ask,
        plans: &PlanSource,
        command: &str,
        request: Value,
    ) -> Result<Value, UiError> {
        let is_action =
            Request::read(Role::Window, command, request.clone()).is_ok_and(|parsed| parsed.acts());
        self.record_ssv_order(command, &request);

        let review_reply = |request, reply| self.review_reply(command, request, reply);
        let result = self
            .shared_stake_review
            .handle_command(node, plans, command, request, review_reply)
            .await;

        match result {
            // A node finishes an action even if its reply can't be delivered or read.
            Err(error)
                if is_action
                    && matches!(error.code, ErrorCode::ConnectionLost | ErrorCode::TooMuch) =>
            {
                Err(UiError { stake: text!("error.mayHaveActed"), ..error })
            }
            other => other,
        }
    }

    /// Whether the UI has received this transaction from [`Self::forward`].
    pub fn has_transaction(&self, transaction: &Transaction) -> bool {
        lock(&self.reviewed_transactions).iter().any(|known| known.transaction == *transaction)
            || self.shared_stake_review.has_transaction(transaction)
    }

    /// Whether the UI has received this message from [`Self::forward`].
    pub fn has_message(&self, message: &SafeMessage) -> bool {
        self.shared_stake_review.has_message(message)
    }

    /// Whether this transaction must go through the wallet page, and can't be saved as a file.
    pub fn needs_page(&self, transaction: &Transaction) -> bool {
        lock(&self.reviewed_transactions)
            .iter()
            .any(|known| known.transaction == *transaction && known.needs_page)
    }

    /// If this request starts an SSV task, records the change that it asks for. This happens before
    /// the node gets the request, because the node controls the order of its replies.
    fn record_ssv_order(&self, command: &str, request: &Value) {
        if command != "ssv_start" {
            return;
        }

        let task = SsvStartRequest::deserialize(request).map(|request| request.task);
        *lock(&self.last_ssv_order) = match task {
            Ok(SsvTask::Prepare { subject, operators, change, .. }) => {
                Some(Order::Validators { subject, operators, change })
            }
            _ => None,
        };
    }

    /// Works out what the request asked for, and reviews the transactions in the node's reply
    /// against that. Returns the reply for the UI.
    fn review_reply(&self, command: &str, request: Value, reply: Value) -> Result<Value, UiError> {
        let order = match command {
            "ssv" | "ssv_start" | "ssv_stop" | "ssv_follow" => return self.review_tasks(reply),
            "prepare_stake" => Order::Stake(parse(&request)?),
            "ssv_operator" => match parse(&request) {
                Ok(SsvOperatorRequest::Prepare { change }) => Order::Operator(change),
                _ => Order::Nothing,
            },
            // The UI only sends `days` (how long the SSV balance must last) for a registration. The
            // checklist's other steps cost nothing but gas. An empty list allows any operators.
            "committee" => match parse(&request) {
                Ok(CommitteeRequest::Prepare { days: Some(_) }) => Order::Registration(Vec::new()),
                Ok(CommitteeRequest::Prepare { days: None }) => Order::GasOnlyStep,
                _ => Order::Nothing,
            },
            _ => Order::Nothing,
        };
        self.review_and_remember(reply, &order)
    }

    /// Reviews a reply about SSV tasks.
    ///
    /// Even an honest node may still hold a change that was prepared for an earlier session of the
    /// app. So a change that nobody asked for is dropped, instead of failing the whole reply.
    fn review_tasks(&self, mut reply: Value) -> Result<Value, UiError> {
        let prepared = reply.as_object_mut().and_then(|fields| fields.remove("prepared"));

        // Any other transaction in the reply may only be a registration, with the operators that
        // the reply itself lists.
        let shown_operators = reply
            .pointer("/checked/shares/operators")
            .and_then(|numbers| Vec::deserialize(numbers).ok());
        let registration = match shown_operators {
            Some(operators) if !operators.is_empty() => Order::Registration(operators),
            _ => Order::Nothing,
        };
        let mut reply = self.review_and_remember(reply, &registration)?;

        // The prepared change must match the task that the UI last started.
        let order = lock(&self.last_ssv_order).clone();
        if let (Some(prepared), Some(order), Some(fields)) =
            (prepared, order, reply.as_object_mut())
        {
            // Show a refused change as a failed task, so that the rest of the reply still arrives.
            match self.review_and_remember(prepared, &order) {
                Ok(prepared) => fields.insert("prepared".into(), prepared),
                Err(error) => fields.insert(
                    "failed".into(),
                    json!({ "task": SsvTaskKind::Watch, "error": error, "retry_ms": null }),
                ),
            };
        }
        Ok(reply)
    }

    /// Checks the transactions in a reply against `order`, and remembers them for
    /// [`Self::has_transaction`].
    fn review_and_remember(&self, mut reply: Value, order: &Order) -> Result<Value, UiError> {
        let found = review(&mut reply, order)?;
        let mut prepared = lock(&self.reviewed_transactions);
        for reviewed in found {
            prepared.retain(|known| known.transaction != reviewed.transaction);
            prepared.truncate(MAX_TRANSACTIONS - 1);
            prepared.push_front(reviewed);
        }
        Ok(reply)
    }
}

#[cfg(test)]
mod tests {
    use hearth_api::wallet::DataPart;
    use hearth_types::{ClusterId, Root};

    use super::*;
    use crate::decode::tests::stake_transactions;

    /// A node that always responds with this result.
    struct MockNode(Result<Value, UiError>);

    impl Ask for MockNode {
        async fn ask(&self, _command: &str, _request: Value) -> Result<Value, UiError> {
            self.0.clone()
        }
    }

    #[test]
    fn change_of_a_task_reaches_the_window_only_after_its_request() {
        let account = "02".repeat(20);
        let parts =
            vec![DataPart { digits: format!("dbcdc2cc{account:0>64}"), meaning: String::new() }];
        let call = Transaction { to: format!("0x{account}"), parts, ..Transaction::default() };
        let reply = json!({ "prepared": { "transaction": call } });
        let reviewer = Reviewer::default();
        assert_eq!(reviewer.review_reply("ssv", json!({}), reply.clone()).unwrap(), json!({}));

        for (change, field) in [
            (json!({ "kind": "fee_recipient", "address": call.to }), "prepared"),
            (json!({ "kind": "withdraw" }), "failed"),
        ] {
            let task = json!({ "kind": "prepare", "subject": "ab".repeat(48), "operators": [], "change": change });
            reviewer.record_ssv_order("ssv_start", &json!({ "network": "hoodi", "task": task }));
            let shown = reviewer.review_reply("ssv", json!({}), reply.clone()).unwrap();
            assert_eq!(Vec::from_iter(shown.as_object().unwrap().keys()), [field], "{shown}");
        }
        assert!(
            reviewer
                .review_reply(
                    "committee",
                    json!({ "action": "prepare", "days": 30 }),
                    reply.clone()
                )
                .is_err()
        );
        assert!(reviewer.review_reply("status", json!({}), reply).is_err());
    }

    #[tokio::test]
    async fn failed_approval_warns_that_the_node_may_have_recorded_it() {
        let cluster = ClusterId::new([1; 32]);
        let change = json!({ "kind": "signed", "hash": Root::new([2; 32]), "signature": "0x03" });
        let approval = json!({ "cluster": cluster, "change": change });
        let effect_of = async |command, request, result| {
            let reviewer = Reviewer::default();
            let node = MockNode(result);
            reviewer.forward(&node, &PlanSource::Node, command, request).await.unwrap_err().stake
        };
        let lost = UiError::new(ErrorCode::ConnectionLost, None);

        for (name, result) in [
            ("rejected reply", Ok(json!({ "transaction": stake_transactions()[0] }))),
            ("lost connection", Err(lost.clone())),
            ("oversized reply", Err(UiError::new(ErrorCode::TooMuch, None))),
        ] {
            let effect = effect_of("change_shared", approval.clone(), result).await;
            assert_eq!(effect, text!("error.mayHaveActed"), "{name}");
        }

        // There's nothing to warn about if the command only reads.
        assert_eq!(effect_of("status", json!({}), Err(lost.clone())).await, lost.stake);
    }
}
