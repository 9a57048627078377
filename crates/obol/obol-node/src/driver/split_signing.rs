//! Carries out the workflow's work for a split, from Izar on: on the signing thread, or in a task
//! if it only needs the table.

use hearth_duties::NoSignature;
use hearth_home::clock;
use hearth_obol::wire::DutyGater;
use hearth_obol::wire::parts::{self, PARTS_PROTOCOL, PartsRejection};
use hearth_obol_duties::{
    Input, SignatureParts, SplitOutcome, SplitReply, SplitRequest, SplitStep,
};
use hearth_runtime::DriverError;
use hearth_signer::splits::SplitRefusal;
use hearth_types::OperatorIndex;
use hearth_xmss::split::Signable;
use tokio_util::task::TaskTracker;

use super::Driver;
use super::sign::check_queued;
use crate::task_result::TaskResult;

impl Driver {
    /// Starts the work, whose reply arrives later as a task result. If this node refuses it, the
    /// reply is returned instead.
    ///
    /// Errors: [`DriverError::Signer`] if the signing thread has ended.
    pub(super) fn perform_split_step(
        &self,
        request: SplitRequest,
        tasks: &TaskTracker,
    ) -> Result<Option<Input>, DriverError> {
        let SplitRequest { duty, validator, .. } = request;
        let reply = move |outcome| Input::Split(SplitReply { duty, validator, outcome });
        let is_for_signer = !matches!(request.step, SplitStep::Combine(..));
        let refuse = |reason: NoSignature| {
            Ok(Some(reply(if is_for_signer {
                SplitOutcome::Refused(reason)
            } else {
                SplitOutcome::Combined(Err(reason.to_string()))
            })))
        };

        let split =
            self.splits.borrow().signing_in(validator, self.spec.epoch_of(duty.slot)).cloned();
        let Some((split, izar)) = split.zip(self.spec.izar()) else {
            return refuse(NoSignature::held_back(SplitRefusal::UnknownSplit));
        };
        // Without the table we couldn't publish a block, so we don't even get its reveal.
        let needs_table = matches!(request.step, SplitStep::Reveal | SplitStep::Combine(..));
        if needs_table && split.table.is_none() {
            return refuse(NoSignature::held_back(SplitRefusal::NoTable));
        }

        if let SplitStep::Combine(object, messages) = &request.step
            && let Some(table) = split.table.clone()
        {
            let messages = messages.clone();
            let signable = Signable::of(object, izar, self.spec.genesis_validators_root);
            let results = self.task_results.sender.clone();
            tasks.spawn_blocking(move || {
                let leaf = table.read_leaf(signable).map_err(|error| error.to_string());
                let signature = leaf.and_then(|leaf| {
                    let combined = table.combiner.combine_messages(&leaf, &messages);
                    combined.map(Into::into).map_err(|error| error.to_string())
                });
                let _ = results
                    .blocking_send(TaskResult::Input(reply(SplitOutcome::Combined(signature))));
            });
            return Ok(None);
        }

        if let Some(reason) = self.reason_not_to_sign(duty) {
            return refuse(NoSignature::held_back(reason));
        }

        let name = split.description.sha256();
        let vrf_cache = split.table.and_then(|table| table.vrf_cache.clone());
        let queued = self.signing_thread.request_split_step(name, vrf_cache, izar, request);
        let is_lost = queued.is_err();
        check_queued(queued)?;
        if is_lost {
            refuse(NoSignature::held_back("the signer's queue is full"))
        } else {
            Ok(None)
        }
    }

    pub(super) fn send_parts(&self, parts: &SignatureParts, to: &[OperatorIndex]) {
        self.network.send(to, PARTS_PROTOCOL, parts::encode(parts));
    }

    pub(super) fn receive_parts(&mut self, from: OperatorIndex, bytes: &[u8]) -> Option<Input> {
        match parts::decode(bytes, &DutyGater::new(&self.spec, clock::now())) {
            Ok(parts) => return Some(Input::Parts { from, parts }),
            Err(PartsRejection::OutsideWindow(reason)) => {
                tracing::debug!(peer = %from, %reason, "ignored parts of a signature");
            }
            Err(rejection) => self.report_invalid_message(from, PARTS_PROTOCOL, &rejection),
        }

        None
    }
}
