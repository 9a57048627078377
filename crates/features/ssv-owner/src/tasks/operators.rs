//! Tasks for choosing SSV operators, and for searching the operator directory.

use std::collections::BTreeMap;

use hearth_api::ssv::{SsvOperators, SsvServer, SsvStep};
use hearth_api::ssv_directory::{SsvDirectoryReply, SsvDirectoryRequest, SsvKnownPart};
use hearth_ssv::OperatorId;
use hearth_ssv_dkg_client::ServerUrl;

use super::Resources;
use super::failure::Failure;
use super::worker::{Worker, count};
use crate::commands::{OpenCommittee, operators, review_operators, suggest_committee};
use crate::directory::{DirectoryFile, DirectoryServer, Entry};
use crate::refusal::Refusal;

/// The most operators in one list of a request or reply.
const MAX_LISTED: usize = 50;

fn ids(numbers: &[u64]) -> Vec<OperatorId> {
    numbers.iter().filter_map(|number| OperatorId::new(*number)).take(MAX_LISTED).collect()
}

impl Resources {
    /// Searches the saved directory of a chain. Blocks.
    pub(super) fn search(&self, chain_id: u64, request: &SsvDirectoryRequest) -> SsvDirectoryReply {
        let directory = DirectoryFile::new(&self.installation, chain_id).read();
        let found = directory.search(&request.search, request.order);
        SsvDirectoryReply {
            server: DirectoryServer::from_settings(&self.settings.in_effect(), chain_id)
                .ok()
                .map(|server| server.name()),
            loaded_ms: directory.loaded_ms,
            matching: count(found.len()),
            found: found.into_iter().take(MAX_LISTED).map(Entry::to_listing).collect(),
            requested: ids(&request.numbers)
                .into_iter()
                .filter_map(|id| directory.get(id))
                .map(Entry::to_listing)
                .collect(),
        }
    }
}

impl Worker {
    /// Reviews the operators with these IDs, or lists those with the most validators if there are
    /// none.
    pub(super) fn find_operators(
        &self,
        numbers: &[u64],
        known: &[SsvKnownPart],
    ) -> Result<SsvOperators, Failure> {
        let client = self.needed_client()?;
        Ok(review_operators(
            &ids(numbers),
            known,
            self.source(&client),
            &mut self.progress(SsvStep::Chain),
        )?)
    }

    pub(super) fn load_directory(&self) -> Result<(), Failure> {
        let server = DirectoryServer::from_settings(
            &self.resources.settings.in_effect(),
            self.network.chain_id,
        )?;
        Ok(server.load(&self.directory(), &mut self.progress(SsvStep::Directory))?)
    }

    pub(super) fn suggest(
        &self,
        seats: u8,
        taken: &[u64],
        known: &[SsvKnownPart],
    ) -> Result<SsvOperators, Failure> {
        let client = self.needed_client()?;
        let open = OpenCommittee { seats, taken: &ids(taken), known };
        Ok(suggest_committee(open, self.source(&client), &mut self.progress(SsvStep::Candidates))?)
    }

    /// Resolves the addresses of the operators' key ceremony servers. An empty address is looked up
    /// in the directory, if the owner has confirmed the operator's account. Fails if the chain
    /// shows a different account than the confirmed one.
    pub(super) fn addresses(
        &self,
        servers: &[SsvServer],
    ) -> Result<BTreeMap<OperatorId, ServerUrl>, Failure> {
        self.check_accounts(servers)?;

        let directory = self.directory().read();
        let mut addresses = BTreeMap::new();
        for SsvServer { operator, address, account } in servers {
            // Zero is never an operator's ID, so the ceremony has no use for this address.
            let Some(id) = OperatorId::new(*operator) else { continue };
            let url = match account {
                Some(account) if address.is_empty() => {
                    directory.server(id, account).map_err(Refusal::NoListedServer)?
                }
                _ => address
                    .parse()
                    .map_err(|error| Refusal::InvalidServer { operator: *operator, error })?,
            };
            addresses.insert(id, url);
        }
        Ok(addresses)
    }

    /// Checks that each account that the owner has confirmed really owns its operator on the chain.
    fn check_accounts(&self, servers: &[SsvServer]) -> Result<(), Failure> {
        let confirmed: Vec<(OperatorId, &String)> = servers
            .iter()
            .filter_map(|it| Some((OperatorId::new(it.operator)?, it.account.as_ref()?)))
            .collect();
        if confirmed.is_empty() {
            return Ok(());
        }

        let client = self.needed_client()?;
        let wanted: Vec<OperatorId> = confirmed.iter().map(|(operator, _)| *operator).collect();
        let reports = operators(&wanted, self.source(&client), &mut self.progress(SsvStep::Chain))?;
        for (operator, account) in confirmed {
            let report = reports.iter().find(|report| report.operator == operator);
            if !report
                .is_some_and(|report| report.facts.owner.to_string().eq_ignore_ascii_case(account))
            {
                return Err(Refusal::OtherOperatorAccount { operator }.into());
            }
        }
        Ok(())
    }

    fn directory(&self) -> DirectoryFile {
        DirectoryFile::new(&self.resources.installation, self.network.chain_id)
    }
}
