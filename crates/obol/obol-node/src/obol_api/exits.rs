//! Exchanges partial signatures of voluntary exits with operators who run Charon, through Obol's
//! public API.
//!
//! We only fetch the other operators' signatures for an exit that we have signed ourselves.

use std::collections::BTreeSet;

use hearth_beacon::{RedactedUrl, WebService};
use hearth_crypto::Signature;
use hearth_duties::DutyMessage;
use hearth_obol::cluster::read_collected_exit;
use hearth_obol_duties::{Input, Partial, PartialSet};
use hearth_types::{Epoch, NonSlashableMessage, ShareIndex, SignedObject, ValidatorPubkey};
use tokio::sync::mpsc;

use super::{ObolApi, ObolApiError, call};
use crate::task_result::TaskResult;

/// The exits that we have already submitted, each as the API's URL, the validator and the exit
/// epoch.
type Submitted = BTreeSet<(RedactedUrl, ValidatorPubkey, Epoch)>;

impl ObolApi {
    /// Submits the partial signatures that arrive on `signed`, and passes those of the other
    /// operators to the event loop. Runs until the node stops.
    ///
    /// The workflow sends our signatures again in every epoch until the exits are on the chain,
    /// which makes this poll the API.
    pub(crate) async fn exchange_exits(
        &self,
        signed: &mut mpsc::Receiver<PartialSet>,
        driver: &mpsc::Sender<TaskResult>,
    ) {
        let mut submitted = Submitted::new();
        while let Some(PartialSet { duty, partials }) = signed.recv().await {
            for partial in self.exchange(&partials, &mut submitted).await {
                let from = partial.share.operator();
                let set = PartialSet { duty, partials: vec![partial] };
                if driver.send(TaskResult::Input(Input::Partials { from, set })).await.is_err() {
                    return;
                }
            }
        }
    }

    /// Submits our partial signatures, and returns those of the other operators. Returns none if
    /// the API is turned off.
    pub(super) async fn exchange(
        &self,
        own: &[Partial],
        submitted: &mut Submitted,
    ) -> Vec<Partial> {
        let mut others = Vec::new();
        let service = match self.service() {
            Ok(Some(service)) => service,
            Ok(None) => return others,
            Err(error) => {
                tracing::warn!(%error, "cannot use Obol's API");
                return others;
            }
        };

        for partial in own {
            match self.exchange_exit(&service, partial, submitted).await {
                Ok(new) => others.extend(new),
                Err(error) => {
                    let validator = partial.validator.abbreviated();
                    tracing::warn!(
                        %error,
                        validator,
                        "cannot exchange exit signatures with Obol's API"
                    );
                    if error.is_outage() {
                        break;
                    }
                }
            }
        }
        others
    }

    /// Submits our signature of one exit, unless we already have, and returns the other operators'
    /// valid signatures. The API has none for us until enough operators have signed.
    async fn exchange_exit(
        &self,
        service: &WebService,
        own: &Partial,
        submitted: &mut Submitted,
    ) -> Result<Vec<Partial>, ObolApiError> {
        let validator = own.validator;
        let keys = self.cluster.validators.get(&own.validator);
        let (DutyMessage::Exit(exit), Some(keys)) = (&own.message, keys) else {
            return Ok(Vec::new());
        };

        let entry = (service.name().clone(), validator, exit.epoch);
        if !submitted.contains(&entry) {
            let signed = SignedObject { message: *exit, signature: own.signature };
            let request = self.user().submit_exits(&[(validator, signed)])?;
            self.submit(service, "partial exit", request).await?;
            submitted.insert(entry);
        }

        let reply = call(service, "exit", self.user().fetch_exit(validator)?).await?;
        let Some(reply) = reply else { return Ok(Vec::new()) };
        let collected = read_collected_exit(&reply)?;
        if collected.message != *exit {
            tracing::warn!(
                validator = validator.abbreviated(),
                epoch = %collected.message.epoch,
                expected = %exit.epoch,
                "operators signed another exit, all must use the same epoch"
            );
            return Ok(Vec::new());
        }

        // The API isn't trusted, so keep only the signatures that match one of the key shares.
        let message = NonSlashableMessage::VoluntaryExit {
            epoch: exit.epoch,
            validator_index: exit.validator_index,
        };
        let root = message.signing_root(&self.spec)?;
        let shares = keys.shares.clone();
        let verified =
            tokio::task::spawn_blocking(move || collected.by_share(&shares, &root)).await;
        let others =
            verified.unwrap_or_default().into_iter().filter(|(share, _)| *share != own.share);
        let partial = |(share, signature): (ShareIndex, Signature)| Partial {
            share,
            signature: signature.to_bytes(),
            ..own.clone()
        };
        Ok(others.map(partial).collect())
    }
}
