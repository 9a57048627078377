//! The protocol with which operators find out why a duty was missed.
//!
//! An *account* is one node's record of a duty: when it reached each stage, such as consensus and
//! signing. A node only asks for accounts when its owner opens a missed duty. It neither asks nor
//! answers if the owner has turned this off, or by default if the cluster never agreed to it.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::join_all;
use hearth_api::duty::{DutyOutcome, Trace};
use hearth_api::error::UiError;
use hearth_api::explain::{Account, OperatorAccount};
use hearth_api::settings::ExplainDuties;
use hearth_monitor::status::DutyFinder;
use hearth_obol::wire::duty_account::{
    DUTY_FRAME_BYTES, DUTY_PROTOCOL, DutyAccount, encode_account_request, read_request,
};
use hearth_p2p::{Host, Reply, SendError};
use hearth_settings::SettingsHandle;
use hearth_types::{Duty, LockHash, OperatorIndex};
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep, timeout};

use super::{Effect, NodeContext, PeerProtocol, PeerProtocolsHandle, ProtocolEvent};

/// Shortest time between two answers to one operator.
const MIN_REPLY_INTERVAL: Duration = Duration::from_secs(1);
/// Time limit for the account of an operator.
const REPLY_TIMEOUT: Duration = Duration::from_secs(5);

/// Where our own accounts come from, and what decides whether we share them.
pub(crate) struct AccountSource {
    /// Looks up this node's record of a past duty.
    pub(crate) duties: DutyFinder,
    /// Settings of the node.
    pub(crate) settings: SettingsHandle,
    /// Whether the operators agreed to exchange accounts when they formed the cluster.
    pub(crate) agreed: bool,
}

impl AccountSource {
    fn is_enabled(&self) -> bool {
        match self.settings.in_effect().explain_duties {
            ExplainDuties::Never => false,
            ExplainDuties::Agreed => self.agreed,
            ExplainDuties::Always => true,
        }
    }
}

/// Gives accounts of past duties to the other operators, and requests theirs.
#[derive(Default)]
pub(crate) struct DutyAccounts {
    /// `None` until [`Self::set_source`] is called. Until then, we neither ask nor answer.
    source: Option<AccountSource>,
    /// Time of the last answer to each operator.
    answered: BTreeMap<OperatorIndex, Instant>,
}

impl DutyAccounts {
    pub(crate) fn set_source(&mut self, source: AccountSource) {
        self.source = Some(source);
    }

    fn is_enabled(&self) -> bool {
        self.source.as_ref().is_some_and(AccountSource::is_enabled)
    }

    /// Returns whether the rate limit allows another answer to this operator, and if so records it.
    fn may_answer(&mut self, from: OperatorIndex, now: Instant) -> bool {
        let is_early = self
            .answered
            .get(&from)
            .is_some_and(|before| now.duration_since(*before) < MIN_REPLY_INTERVAL);
        if !is_early {
            self.answered.insert(from, now);
        }
        !is_early
    }

    /// Returns the duty that a peer asks about, and where to look it up, if the request should be
    /// answered. Other requests start no task and read no history, so they can't delay a duty.
    fn accept(
        &mut self,
        from: OperatorIndex,
        question: &[u8],
        now: Instant,
    ) -> Option<(DutyFinder, Duty)> {
        if !self.may_answer(from, now) {
            return None;
        }
        let source = self.source.as_ref().filter(|source| source.is_enabled())?;
        Some((source.duties.clone(), read_request(question)?))
    }

    /// Asks all other operators for their accounts of a duty. `reply` receives them, or `None` if
    /// the exchange is turned off.
    pub(super) fn explain(
        &self,
        duty: Duty,
        reply: oneshot::Sender<Option<Vec<OperatorAccount>>>,
        node: &NodeContext<'_>,
    ) {
        if !self.is_enabled() {
            // Sending only fails if the caller has stopped waiting.
            let _ = reply.send(None);
            return;
        }

        let host = node.host.clone();
        let peers = node.peers.to_vec();
        let operators = node.cluster.operators;
        node.tasks.spawn(async move {
            let accounts =
                join_all(peers.into_iter().map(|peer| request(&host, peer, operators, duty))).await;
            let _ = reply.send(Some(accounts));
        });
    }
}

/// Asks one operator for its account. `operators` is the size of the cluster.
async fn request(host: &Host, peer: OperatorIndex, operators: u8, duty: Duty) -> OperatorAccount {
    let request = || host.request(peer, DUTY_PROTOCOL, encode_account_request(duty));
    let answer = timeout(REPLY_TIMEOUT, async {
        match request().await {
            // We may have hit the peer's rate limit, if the owner has just opened another duty.
            // Wait for it, and try once more.
            Err(SendError::NoAnswer) => {
                sleep(MIN_REPLY_INTERVAL).await;
                request().await
            }
            answer => answer,
        }
    });

    let account = match answer.await {
        Ok(Ok(answer)) => {
            DutyAccount::read(&answer, operators).map_or(Account::Silent, to_api_account)
        }
        Ok(Err(SendError::NoAnswer)) => Account::Silent,
        Ok(Err(SendError::Unsupported)) => Account::Unsupported,
        Ok(Err(_)) | Err(_) => Account::Offline,
    };
    OperatorAccount { number: peer.share().get(), account }
}

/// Converts an account from its wire format to the one that the node's API returns.
pub(crate) fn to_api_account(account: DutyAccount) -> Account {
    let DutyAccount { fetched_ms, agreed_ms, signed_ms, complete_ms, sent_ms, .. } = account;
    Account::Told {
        trace: Trace { fetched_ms, agreed_ms, signed_ms, complete_ms, sent_ms },
        leader: account.leader,
        round: account.round,
        signers: account.signers,
        code: account.code,
        clock_offset_ms: account.clock_offset_ms.map(i64::from),
    }
}

impl PeerProtocolsHandle {
    /// Asks all other operators for their accounts of a duty. Returns `None` if the exchange is
    /// turned off.
    pub(crate) async fn explain(
        &self,
        duty: Duty,
    ) -> Result<Option<Vec<OperatorAccount>>, UiError> {
        self.0.request(|reply| ProtocolEvent::ExplainDuty(duty, reply)).await
    }
}

impl PeerProtocol for DutyAccounts {
    fn protocol(&self) -> (&'static str, usize) {
        (DUTY_PROTOCOL, DUTY_FRAME_BYTES)
    }

    fn on_connected(&mut self, _: OperatorIndex, _: &NodeContext<'_>) {}

    /// Replies with our account. Ignores operators that ask too often, and unknown duties.
    fn on_request(
        &mut self,
        from: OperatorIndex,
        question: &[u8],
        reply: Reply,
        node: &NodeContext<'_>,
    ) -> Option<Effect> {
        let (duties, duty) = self.accept(from, question, Instant::now())?;
        let cluster = node.id;
        node.tasks.spawn(async move {
            if let Some(account) = own_account(&duties, cluster, duty).await {
                reply.send(account.write());
            }
        });
        None
    }
}

/// Returns our own account of a duty, or `None` if the node doesn't know the duty or has no result
/// for it yet.
pub(crate) async fn own_account(
    duties: &DutyFinder,
    cluster: LockHash,
    duty: Duty,
) -> Option<DutyAccount> {
    let record = duties.find(cluster, duty).await?;
    let Trace { fetched_ms, agreed_ms, signed_ms, complete_ms, sent_ms } = record.trace;
    let code = match record.outcome {
        DutyOutcome::Missed { code, .. } => Some(code),
        DutyOutcome::Waiting | DutyOutcome::Sent => None,
    };
    Some(DutyAccount {
        fetched_ms,
        agreed_ms,
        signed_ms,
        complete_ms,
        sent_ms,
        leader: record.leader,
        round: record.round,
        signers: record.signers,
        code,
        clock_offset_ms: duties
            .clock_offset_ms()
            .and_then(|offset_ms| i32::try_from(offset_ms).ok()),
    })
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use hearth_api::commands::DutiesReply;
    use hearth_api::duty::{DutyOutcome, DutyRecord, DutyStage};
    use hearth_api::view::NodeView;
    use hearth_monitor::status::StatusQuery;
    use hearth_p2p::Event;
    use hearth_runtime::Mailbox;
    use hearth_settings::Settings;
    use hearth_status::{Publisher, judge};
    use hearth_testkit::operator;
    use hearth_types::{LockHash, Slot};

    use super::super::test_node::TestNode;
    use super::*;

    /// `cargo xtask bench` compares the duties of a cluster with and without these requests.
    #[tokio::test]
    async fn thousand_requests_in_a_second_get_one_answer_and_cause_no_other_work() {
        let mut accounts = accounts(ExplainDuties::Always);
        let start = Instant::now();
        let question = encode_account_request(Duty::attester(Slot::new(7)));
        let mut answers = |from| {
            let moments = (0..1_000).map(|ms| start + Duration::from_millis(ms));
            moments.filter(|now| accounts.accept(operator(from), &question, *now).is_some()).count()
        };
        assert_eq!((answers(1), answers(2)), (1, 1));
        assert!(accounts.accept(operator(1), &question, start + MIN_REPLY_INTERVAL).is_some());
    }

    fn missed(cluster: LockHash, slot: Slot) -> DutyRecord {
        let Duty { kind, .. } = Duty::attester(slot);
        DutyRecord {
            cluster,
            slot,
            kind,
            due_ms: 0,
            validator_count: 1,
            validators: Vec::new(),
            trace: Trace { fetched_ms: Some(3_100), ..Trace::default() },
            leader: None,
            round: None,
            signers: vec![1, 3],
            outcome: DutyOutcome::Missed {
                stage: DutyStage::Agree,
                code: "no_consensus".into(),
                sentence: "The operators did not decide.".into(),
                suggestion: None,
                detail: "http://192.168.0.7:5052".into(),
            },
            on_chain: None,
        }
    }

    /// Accounts of a node that has missed all duties.
    fn accounts(explain_duties: ExplainDuties) -> DutyAccounts {
        let (questions, mut asked) = Mailbox::new(1);
        tokio::spawn(async move {
            while let Some(StatusQuery::Duties(request, reply)) = asked.recv().await {
                let slot = Slot::new(request.before.unwrap().get() - 1);
                let duties = vec![missed(request.cluster.unwrap(), slot)];
                let _ = reply.send(DutiesReply { duties, more: false });
            }
        });
        let view = Publisher::new(judge(NodeView::default())).watch();
        let duties = DutyFinder::new(None, questions, view);
        let settings = Settings { explain_duties, ..Settings::default() };
        let settings = SettingsHandle::new(Path::new(""), settings);
        let source = AccountSource { duties, settings, agreed: false };
        DutyAccounts { source: Some(source), answered: BTreeMap::new() }
    }

    #[tokio::test]
    async fn account_leaves_only_if_both_nodes_take_part() {
        let protocol = DutyAccounts::default().protocol();
        let [(asked_node, mut events), (asking_node, _events)] = TestNode::pair(protocol).await;
        let off = ExplainDuties::Agreed;
        let on = ExplainDuties::Always;
        let account = Account::Told {
            trace: Trace { fetched_ms: Some(3_100), ..Trace::default() },
            leader: None,
            round: None,
            signers: vec![1, 3],
            code: Some("no_consensus".into()),
            clock_offset_ms: None,
        };
        let mut requests = Vec::new();
        // Settings of the asked and of the asking node, and the account.
        let cases = [(on, off, None), (off, on, Some(Account::Silent)), (on, on, Some(account))];
        for (slot, (asked, asking, expected)) in (1_u64..).zip(cases) {
            let mut asked = accounts(asked);
            let asking = accounts(asking);
            let (reply, received) = oneshot::channel();
            asking.explain(Duty::attester(Slot::new(slot)), reply, &asking_node.context());
            let answering = async {
                while let Some(event) = events.recv().await {
                    if let Event::Request { from, bytes, reply, .. } = event {
                        requests.push(read_request(&bytes).unwrap().slot.get());
                        let _no_effect =
                            asked.on_request(from, &bytes, reply, &asked_node.context());
                    }
                }
            };
            let received = tokio::select! {
                received = received => received.unwrap(),
                () = answering => panic!("the host has stopped"),
            };
            let expected = expected.map(|account| vec![OperatorAccount { number: 1, account }]);
            assert_eq!(received, expected, "case {slot}");
        }
        // The second request repeats the first, because the node may only have been busy.
        assert_eq!(requests, [2, 2, 3], "slots of the requests that left the asking node");
    }
}
