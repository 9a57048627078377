//! Refuses splits for keys whose key shares were copied in SSV Network.

use hearth_api::error::UiError;
use hearth_api::split::OpenKeystoresReply;
use hearth_ssv_owner::CopyVerdict;
use hearth_text::text;
use hearth_types::ValidatorPubkey;

use super::ApiHandler;

impl ApiHandler {
    /// Checks the keys for a new plan, and again before its key ceremony. It waits for a read of the network.
    pub(super) async fn check_copies_for_split(&self, keys: &[ValidatorPubkey]) -> Result<(), UiError> {
        self.copies.check(keys).await.for_split().map(drop).map_err(refused)
    }

    /// Leaves out validators with copied key shares, and warns if copies are unknown.
    pub(super) async fn leave_out_copied(&self, reply: &mut OpenKeystoresReply) {
        let keys = Vec::from_iter(reply.validators.iter().map(|validator| validator.pubkey));
        reply.warning = match self.copies.check(&keys).await {
            CopyVerdict::Copied(_) => None,
            verdict => verdict.for_split().unwrap_or_else(Some),
        };
        for validator in std::mem::take(&mut reply.validators) {
            let verdict =
                self.copies.known(&[validator.pubkey]).map_or(CopyVerdict::Clear, CopyVerdict::Copied);
            match verdict.for_split() {
                Ok(_) => reply.validators.push(validator),
                Err(reason) => reply.left_out.push(text!("split.leftOut", validator = validator.index, reason)),
            }
        }
    }
}

fn refused(remedy: String) -> UiError {
    UiError { message: text!("ssv.copies.refused"), ..UiError::value_refused(remedy) }
}
