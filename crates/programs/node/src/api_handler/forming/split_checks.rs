//! Safety checks before a *split*, which divides existing validator keys into key shares.
//!
//! The keys are checked against the chain, and against the key shares registered with SSV. A *copy*
//! is a validator's key shares that someone has registered there under another validator key. It
//! could sign alongside the new cluster and get the validator slashed.

use hearth_api::check::{Checked, Objection};
use hearth_api::error::UiError;
use hearth_api::split::OpenKeystoresReply;
use hearth_setup::forming::SplitChecks;
use hearth_ssv_owner::CopyVerdict;
use hearth_text::text;
use hearth_types::{Root, ValidatorPubkey};

use super::FormingHandler;

impl SplitChecks for FormingHandler {
    async fn check_validators(
        &self,
        keys: &[ValidatorPubkey],
        network: &str,
        address: &str,
    ) -> Result<Root, UiError> {
        Ok(Box::pin(self.stake.check_split_plan(keys, network, address)).await?)
    }

    async fn check_copies(&self, keys: &[ValidatorPubkey]) -> Result<(), UiError> {
        Ok(Box::pin(self.copy_watch.check(keys)).await.for_split()?)
    }
}

impl FormingHandler {
    /// Lists the validators that can be split, and the reason for each of the others. If a check
    /// can't run, all are left out for that one reason.
    pub(super) async fn find_splittable(
        &self,
        keys: Vec<ValidatorPubkey>,
        preferred: Option<ValidatorPubkey>,
    ) -> OpenKeystoresReply {
        let found = async {
            let reply = Box::pin(self.stake.find_splittable_validators(keys, preferred)).await?;
            Box::pin(self.exclude_copied_validators(reply)).await
        };
        found.await.unwrap_or_else(|objection| OpenKeystoresReply {
            left_out: vec![objection.reason()],
            ..OpenKeystoresReply::default()
        })
    }

    async fn exclude_copied_validators(
        &self,
        mut reply: OpenKeystoresReply,
    ) -> Checked<OpenKeystoresReply> {
        let keys = Vec::from_iter(reply.validators.iter().map(|validator| validator.pubkey));
        match self.copy_watch.check(&keys).await {
            // The loop below reports each copied validator separately.
            CopyVerdict::Copied(_) => {}
            // An earlier search found a copy, and `now` says why there's no current result.
            CopyVerdict::CopiedEarlier { now, .. } => now.for_split()?,
            verdict => verdict.for_split()?,
        }

        for validator in std::mem::take(&mut reply.validators) {
            let copy = self.copy_watch.known(&[validator.pubkey]);
            let verdict = copy.map_or(CopyVerdict::Clear, CopyVerdict::Copied);
            match verdict.for_split().map_err(Objection::reason) {
                Ok(()) => reply.validators.push(validator),
                Err(reason) => {
                    reply.left_out.push(text!("split.leftOut", validator = validator.index, reason))
                }
            }
        }
        Ok(reply)
    }
}
