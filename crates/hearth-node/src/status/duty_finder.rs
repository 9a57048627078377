//! Account of a past duty, as the other operators get it.

use hearth_api::checks::Measured;
use hearth_api::commands::DutiesRequest;
use hearth_api::duty::{DutyOutcome, DutyRecord, Trace};
use hearth_api::publish::Watcher;
use hearth_api::view::NodeView;
use hearth_history::History;
use hearth_obol::wire::duty_account::DutyAccount;
use hearth_runtime::Mailbox;
use hearth_types::{Duty, DutyKind, LockHash};

use super::question::Question;

/// Finds past duties. Cheap to clone. It keeps the history open.
#[derive(Clone)]
pub(crate) struct DutyFinder {
    /// `None`: the history cannot be opened. Then only the latest duties are known.
    history: Option<History>,
    questions: Mailbox<Question>,
    view: Watcher,
}

impl DutyFinder {
    pub(crate) const fn new(history: Option<History>, questions: Mailbox<Question>, view: Watcher) -> Self {
        Self { history, questions, view }
    }

    /// Account of a duty. `None`: the node does not know it, or it has no result yet.
    pub(crate) async fn find(&self, cluster: LockHash, duty: Duty) -> Option<DutyAccount> {
        let request = DutiesRequest {
            cluster: Some(cluster),
            before: Some(duty.slot.next()),
            limit: u32::try_from(DutyKind::ALL.len()).ok(),
            ..DutiesRequest::default()
        };
        let reply = match &self.history {
            Some(history) => history.duties(request).await,
            None => self.questions.request(|reply| Question::Duties(request, reply)).await,
        };
        let mut duties = reply.ok()?.duties.into_iter();
        let record = duties.find(|record| record.slot == duty.slot && record.kind == duty.kind)?;
        Some(account(record, &self.view.clone().current()))
    }
}

fn account(record: DutyRecord, view: &NodeView) -> DutyAccount {
    let Trace { fetched_ms, agreed_ms, signed_ms, complete_ms, sent_ms } = record.trace;
    let code = match record.outcome {
        DutyOutcome::Missed { code, .. } => Some(code),
        DutyOutcome::Waiting | DutyOutcome::Sent => None,
    };
    let offset_ms = view.checks.iter().find_map(|check| match check.measured {
        Measured::Clock { offset_ms, .. } => offset_ms,
        _ => None,
    });
    DutyAccount {
        fetched_ms,
        agreed_ms,
        signed_ms,
        complete_ms,
        sent_ms,
        leader: record.leader,
        round: record.round,
        signers: record.signers,
        code,
        clock_offset_ms: offset_ms.and_then(|offset_ms| i32::try_from(offset_ms).ok()),
    }
}
