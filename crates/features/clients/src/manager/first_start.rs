//! Watches a client's first real start. If it fails, the client that it replaced comes back, or
//! another one is suggested.

use hearth_api::clients::ClientLayer;
use hearth_text::text;
use hearth_types::MINUTE_MS;

use super::updates::TRIAL_EXITS;
use super::{Host, Manager, ManagerState, blocking};
use crate::checkpoint::CheckpointStage;
use crate::orders::{Orders, Process};
use crate::setup::{Setup, TestStart};
use crate::start_failure::another_may_start;

/// How long a client must keep responding to count as started. It may open its API before another
/// part of it fails.
const STARTED_MS: u64 = MINUTE_MS;

/// The process that's currently responding, and since when.
#[derive(Default)]
pub(super) struct Answering(Option<(Process, u64)>);

impl Answering {
    /// Records which process is responding now, if any. Returns whether the same process has been
    /// responding for [`STARTED_MS`].
    fn record(&mut self, process: Option<&Process>, now_ms: u64) -> bool {
        self.0.take_if(|(known, _)| process != Some(&*known));
        let Some(process) = process else { return false };
        let (_, since_ms) = self.0.get_or_insert_with(|| (process.clone(), now_ms));
        now_ms.saturating_sub(*since_ms) >= STARTED_MS
    }
}

impl ManagerState {
    /// The consensus client's last log lines, if it has failed to load a state from every
    /// checkpoint provider.
    pub(super) fn lines_without_state(&self, setup: &Setup) -> Option<String> {
        let has_tried_all = setup.checkpoint.stage == CheckpointStage::Loading
            && self.following.failed_loads
                >= setup.checkpoint.providers(&setup.network).count().max(1);
        has_tried_all.then(|| self.following.loading_lines.join(" | "))
    }

    /// The name of this layer's latest client, if it has failed to start, no client of this layer
    /// has worked yet, and another one might. It's `None` if the cause, such as a full disk, would
    /// stop any client.
    pub(super) fn unfit_client(&self, setup: &Setup, layer: ClientLayer) -> Option<String> {
        let client = setup.client(layer);
        // A client's URL is added to the node's settings once it works.
        let has_worked = setup.announced.contains(&layer);
        // The log lines of a failed real start, as opposed to a failed test start.
        let real_failure = match layer {
            _ if has_worked => None,
            ClientLayer::Consensus if setup.checkpoint.stage == CheckpointStage::Loading => {
                self.lines_without_state(setup)
            }
            _ => self.exiting.get(&layer).map(|lines| lines.join(" | ")),
        };

        let (package, test) = client.latest();
        let lines = match test {
            TestStart::Failed(sentence) if client.test.needs_owner() || real_failure.is_some() => {
                sentence.clone()
            }
            TestStart::Passed if client.next.is_none() => real_failure?,
            _ => return None,
        };

        another_may_start(&lines).then(|| package.name().to_owned())
    }
}

impl<H: Host> Manager<H> {
    /// Watches a client that still has a *fallback*: the client that it replaced, which is kept on
    /// disk. The fallback is restored if the new client fails, and dropped once the new client has
    /// started. Returns whether it was restored.
    pub(super) async fn watch_first_start(
        &mut self,
        setup: &mut Setup,
        layer: ClientLayer,
        orders: &Orders,
        now_ms: u64,
    ) -> bool {
        let client = setup.client(layer);
        let Some((fallback, report)) = client.fallback.as_ref().zip(self.run.report.as_ref())
        else {
            self.run.answering.remove(&layer);
            return false;
        };

        let process = report.process_for(layer, orders);
        let following = &mut self.run.following;
        let providers = setup.checkpoint.providers(&setup.network).count();
        let finds_no_state =
            layer == ClientLayer::Consensus && following.failed_loads >= providers.max(1);

        if finds_no_state || process.is_some_and(|process| process.exits >= TRIAL_EXITS) {
            let log = orders.log(layer);
            let lines = blocking(move || log.failure_lines()).await.unwrap_or_default().join(" | ");
            let name = client.package.title();
            tracing::info!(
                client = client.package.name(),
                "replacement does not start, undoing it"
            );
            setup.fail_start(layer, text!("clients.problem.firstStart", name, lines));
            following.is_ready = false;
            following.failed_loads = 0;
            return true;
        }

        let answers = match layer {
            ClientLayer::Execution => following.seen.execution_answers,
            ClientLayer::Consensus => following.seen.slot.is_some(),
        };
        let answering = process.filter(|process| process.is_running && answers);
        let has_started = self.run.answering.entry(layer).or_default().record(answering, now_ms);
        // Neither client can run on a full disk, so give up the fallback's data to make room.
        let needs_space = report.disk_is_full && fallback.client.data != client.data;
        if has_started || needs_space {
            setup.client_mut(layer).fallback = None;
        }
        false
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::setup::tests::{package, setup};

    #[test]
    fn client_has_started_once_one_process_has_answered_for_a_minute() {
        // Exits so far of the process that answers, at every half minute.
        for (answers, expected) in [
            ([Some(0), Some(0), Some(0)], true),
            ([None, Some(0), Some(0)], false),
            ([Some(0), None, Some(0)], false),
            ([Some(0), Some(1), Some(1)], false),
            ([None, None, None], false),
        ] {
            let mut answering = Answering::default();
            let mut has_started = false;
            for (step, exits) in (0..).zip(answers) {
                let process = exits.map(|exits| Process { exits, ..Process::default() });
                has_started |= answering.record(process.as_ref(), step * STARTED_MS / 2);
            }
            assert_eq!(has_started, expected, "{answers:?}");
        }
    }

    #[test]
    fn client_that_fails_its_first_real_start_is_unfit_unless_any_other_would_fail_too() {
        for (line, has_worked, expected) in [
            ("DllNotFoundException", false, [Some("Geth"), Some("Prysm")]),
            ("DllNotFoundException", true, [None, None]),
            ("read-only file system", false, [None, None]),
        ] {
            let mut setup = setup(package("Geth", 1), package("Prysm", 1));
            for layer in ClientLayer::ALL {
                setup.client_mut(layer).test = TestStart::Passed;
                setup.announced.extend(has_worked.then_some(layer));
            }
            let unfit =
                |run: &ManagerState| ClientLayer::ALL.map(|layer| run.unfit_client(&setup, layer));
            let mut run = ManagerState::default();
            assert_eq!(unfit(&run), [None, None]);

            run.exiting.insert(ClientLayer::Execution, vec![line.to_owned()]);
            run.following.loading_lines = vec![line.to_owned()];
            run.following.failed_loads = setup.checkpoint.providers(&setup.network).count().max(1);
            assert_eq!(
                unfit(&run),
                expected.map(|name| name.map(str::to_owned)),
                "{line}, {has_worked}"
            );
        }
    }
}
