//! Passes the workflow's signing requests on, unless this node has a reason not to sign.
//!
//! A request normally goes to the *signer*, which holds the key shares and the signing history
//! (slashing protection database). If an external validator client holds the key shares, the signer
//! only checks and records the messages, and the client signs them.

use hearth_duties::NoSignature;
use hearth_obol_duties::{Input, SignReply, SignRequest};
use hearth_runtime::DriverError;
use hearth_text::text;
use hearth_types::{Duty, DutyKind};
use thiserror::Error;
use tokio::sync::mpsc::error::TrySendError;

use super::Driver;
use crate::peer_protocols::duplicate_node_message;

/// Why this node doesn't pass a request to the signer.
#[derive(Clone, Copy, Debug, Error)]
pub(super) enum ReasonNotToSign {
    /// A duplicate node is running as the same operator, so this one has stopped signing.
    #[error("{}", duplicate_node_message())]
    DuplicateNode,
    /// The signing gate doesn't allow slashable signatures now, for example after a start or a
    /// slashing.
    #[error("{}", text!("refuses.unconfirmed"))]
    GateClosed,
    /// New key shares have replaced ours, which no longer sign for the duty's epoch.
    #[error("{}", text!("refuses.replaced"))]
    SharesReplaced,
    /// The key shares are in a validator client, which isn't asked to sign exits.
    #[error("{}", text!("refuses.notByClient"))]
    ExitWithValidatorClient,
}

impl Driver {
    /// Queues a request for the signer, whose reply arrives later as a task result. If this node
    /// refuses the request itself, returns that refusal as an input for the workflow.
    ///
    /// Errors: [`DriverError::Signer`] if the signing thread has ended.
    pub(super) fn request_signing(
        &self,
        request: SignRequest,
    ) -> Result<Option<Input>, DriverError> {
        if self.validator_client.is_some() && request.duty.kind == DutyKind::BuilderRegistration {
            // A validator client signs registrations only for its own use, so we contribute none.
            // The other operators' signatures are enough.
            return Ok(None);
        }

        if let Some(reason) = self.reason_not_to_sign(request.duty) {
            return Ok(Some(refusal_reply(request, reason)));
        }

        let queued = match self.validator_client.clone() {
            None => self.signing_thread.request_signatures(request),
            Some(client) => {
                // The client needs the full messages. The request only has what the signer checks.
                let being_signed = self.workflow.messages_being_signed(request.duty);
                let messages = being_signed.iter().map(|(_, message)| message.clone()).collect();
                self.signing_thread.request_client_signatures(request, messages, client)
            }
        };
        check_queued(queued)?;
        Ok(None)
    }

    /// Why this node refuses to sign for a duty, before the signing history is even consulted.
    pub(super) fn reason_not_to_sign(&self, duty: Duty) -> Option<ReasonNotToSign> {
        if self.may_have_duplicate() {
            return Some(ReasonNotToSign::DuplicateNode);
        }
        if duty.kind.can_be_slashed() && !self.may_sign(duty) {
            return Some(ReasonNotToSign::GateClosed);
        }
        if duty.kind.can_be_slashed() && self.is_replaced_for(duty) {
            return Some(ReasonNotToSign::SharesReplaced);
        }
        if self.validator_client.is_some() && duty.kind == DutyKind::Exit {
            return Some(ReasonNotToSign::ExitWithValidatorClient);
        }
        None
    }

    /// Whether this node has told the others that its key shares no longer sign for the epoch of a
    /// duty.
    fn is_replaced_for(&self, duty: Duty) -> bool {
        let Some(replaced) = self.replaced_shares else { return false };
        self.spec.epoch_of(duty.slot) >= replaced.first_forbidden_epoch
    }
}

/// Builds a reply that refuses all messages of a request.
fn refusal_reply(request: SignRequest, reason: ReasonNotToSign) -> Input {
    let refused = |(validator, _)| (validator, Err(NoSignature::held_back(reason)));
    let signatures = request.messages.into_iter().map(refused).collect();
    Input::Signed(SignReply { duty: request.duty, signatures })
}

/// Checks the result of queuing a request for the signer. A full queue only loses that duty and is
/// logged. A closed queue is an error, because the signing thread has ended.
pub(super) fn check_queued(outcome: Result<(), TrySendError<Duty>>) -> Result<(), DriverError> {
    match outcome {
        Ok(()) => Ok(()),
        Err(TrySendError::Full(duty)) => {
            tracing::error!(%duty, "disk too slow, signer queue is full");
            Ok(())
        }
        Err(TrySendError::Closed(_)) => Err(DriverError::Signer),
    }
}
