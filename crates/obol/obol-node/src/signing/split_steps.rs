//! Turns the workflow's work for a split into requests to the signer.

use std::path::PathBuf;

use hearth_duties::NoSignature;
use hearth_home::clock;
use hearth_obol_duties::{Input, SigningRound, SplitOutcome, SplitReply, SplitRequest, SplitStep};
use hearth_signer::splits::SplitRefusal;
use hearth_signer_process::{HexBytes, Reveal, Round1, Round2, SignerError, SignerHandle};
use hearth_slashing::leaves::SplitTask;
use hearth_types::{Duty, IzarFork, Root, UnixMillis};
use hearth_xmss::MAX_CACHE_BYTES;
use hearth_xmss::split::SplitError;
use tokio::sync::mpsc::error::TrySendError;

use super::{SignerJob, SigningThread};
use crate::peer_history::encode_proof;

impl SigningThread {
    /// Queues a step for the signer. Its outcome arrives at the event loop as [`Input::Split`].
    ///
    /// Errors: as for [`Self::request_signatures`].
    pub(crate) fn request_split_step(
        &self,
        split: Root,
        vrf_cache: Option<PathBuf>,
        izar: IzarFork,
        request: SplitRequest,
    ) -> Result<(), TrySendError<Duty>> {
        let SplitRequest { duty, validator, .. } = request;
        let work = SignerJob::from_fn(move |connection| {
            let vrf_cache = match (&request.step, &vrf_cache) {
                (SplitStep::Reveal, Some(path)) => hearth_files::read(path, MAX_CACHE_BYTES as u64)
                    .map(|cache| Some(cache.to_vec())),
                _ => Ok(None),
            };
            let outcome = match vrf_cache {
                Ok(cache) => ask_split_signer(
                    &mut connection.signer,
                    split,
                    izar,
                    request,
                    cache,
                    clock::now(),
                )?,
                Err(error) => SplitOutcome::Refused(NoSignature::held_back(error)),
            };

            // The signer would now only wait for the peers.
            let is_recorded = matches!(outcome, SplitOutcome::Parts(SigningRound::First, _));
            connection.send_to_event_loop(Input::Split(SplitReply { duty, validator, outcome }));
            if is_recorded { connection.prune_if_due(duty) } else { Ok(()) }
        });

        self.queue_for_duty(duty, work)
    }
}

/// Performs one of the signer's steps. Only a reveal needs `vrf_cache`.
pub fn ask_split_signer(
    signer: &mut SignerHandle,
    split: Root,
    izar: IzarFork,
    request: SplitRequest,
    vrf_cache: Option<Vec<u8>>,
    now: UnixMillis,
) -> Result<SplitOutcome, SignerError> {
    let round =
        |object, decision| Round1 { split, task: SplitTask::Duty(izar, object), now, decision };

    let outcome = match request.step {
        SplitStep::Reveal => {
            let reveal =
                Reveal { split, slot: request.duty.slot, vrf_cache: vrf_cache.map(HexBytes) };
            signer.call(reveal)?.map(SplitOutcome::Revealed)
        }
        SplitStep::FirstRound(object, proof) => {
            let parts = signer.call(round(object, proof.as_ref().map(encode_proof)))?;
            parts.map(|parts| SplitOutcome::Parts(SigningRound::First, parts.0))
        }
        SplitStep::SecondRound(object, messages) => {
            let messages = messages.into_iter().map(|(from, bytes)| (from, HexBytes(bytes)));
            let second = signer.call(Round2(round(object, None), messages.collect()))?;
            second.map(|second| SplitOutcome::Parts(SigningRound::Second, second.into_message()))
        }
        SplitStep::Combine(..) => Err(SplitRefusal::NoTable),
    };

    Ok(outcome.unwrap_or_else(|refusal| match refusal {
        SplitRefusal::Split(SplitError::NoQuorum) => SplitOutcome::NoQuorum,
        refusal => SplitOutcome::Refused(NoSignature::refused(refusal)),
    }))
}
