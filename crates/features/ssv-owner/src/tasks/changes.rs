//! Task that prepares a transaction for registered validators.

use hearth_api::ssv::SsvStep;
use hearth_api::ssv_changes::{SsvChange, SsvPrepared};

use super::failure::Failure;
use super::worker::Worker;
use crate::commands::{Order, Subject, prepare_change};

impl Worker {
    pub(super) fn prepare(
        &self,
        subject: &str,
        operators: &[u64],
        change: &SsvChange,
    ) -> Result<SsvPrepared, Failure> {
        let subject: Subject = subject.parse()?;
        let client = self.needed_client()?;
        let beacon_nodes = self.resources.settings.in_effect().beacon_nodes;
        let order =
            Order { subject, operators, change, beacon_nodes: &beacon_nodes, home: &self.resources.home };
        Ok(prepare_change(order, self.source(&client), &mut self.progress(SsvStep::Chain))?)
    }
}
