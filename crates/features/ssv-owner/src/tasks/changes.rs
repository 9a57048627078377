//! Task that prepares a transaction for registered validators.

use hearth_api::ssv::SsvStep;
use hearth_api::ssv_changes::{SsvChange, SsvPrepared};
use hearth_api::wallet::Transaction;
use hearth_text::text;
use hearth_types::OwnerAddress;

use super::failure::Failure;
use super::worker::Worker;
use crate::commands::{ChangeOrder, Subject, check_client, prepare_change};

impl Worker {
    /// Prepares the transaction for `change`. Unless it's only a preview, this also turns on the
    /// alerts for the account.
    pub(super) fn prepare(
        &self,
        subject: &str,
        operators: &[u64],
        change: &SsvChange,
        is_preview: bool,
    ) -> Result<SsvPrepared, Failure> {
        let subject: Subject = subject.parse()?;
        let client = self.any_client()?;
        let beacon_nodes = self.resources.settings.in_effect().beacon_nodes;
        let on_wait = &|done, total| self.progress(SsvStep::Duties)(done, total);
        let order = ChangeOrder {
            subject,
            operators,
            change,
            beacon_nodes: &beacon_nodes,
            home: &self.resources.home,
            on_wait,
        };
        let mut prepared =
            prepare_change(order, self.source(&client), &mut self.progress(SsvStep::Chain))?;

        let unfollowed = if is_preview { None } else { self.follow_sender(&prepared.transaction) };
        if let Some(sheet) = &mut prepared.sheet {
            sheet.warnings.extend(unfollowed.clone());
        }
        prepared.warnings.extend(unfollowed);
        Ok(prepared)
    }

    /// The client for log scans, or else the node's own execution client. An unreachable `log-client`
    /// must not stop an exit, a top-up or a removal.
    fn any_client(&self) -> Result<String, Failure> {
        self.needed_client().or_else(|failure| match self.resources.settings.execution_client() {
            Some(own) if check_client(&own, self.network).is_ok() => Ok(own),
            _ => Err(failure),
        })
    }

    /// Turns on the alerts for the account that sends `transaction`. Returns a warning if that
    /// fails.
    pub(super) fn follow_sender(&self, transaction: &Transaction) -> Option<String> {
        // The practice wallet isn't accepted here, so a practice run monitors the account of its
        // plan instead.
        let owner: OwnerAddress = transaction.from.as_ref()?.parse().ok()?;
        let error = self.resources.settings.follow_ssv_owner(owner).err()?;
        Some(text!("ssv.change.notFollowed", reason = error.message))
    }
}
