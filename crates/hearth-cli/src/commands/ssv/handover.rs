//! Check of `hearth ssv split` that no other program signs for the validators.

use std::path::PathBuf;

use anyhow::{Context as _, bail, ensure};
use clap::Args;
use hearth_api::split::SplitValidator;
use hearth_ssv_owner::commands::{
    EarlierHistory, Handover, HandoverError, check_client, check_handover, check_own_clusters,
    indexed_validators, ssv_network,
};
use hearth_types::{Networks, SsvNetwork, ValidatorIndex, ValidatorPubkey};

use crate::data_folder::data_folder;
use crate::given::path;
use crate::output;
use crate::progress::work;

const UNCHECKED: &str = "not checked whether these validators still run elsewhere, and whether the chain \
    finalizes. Two signers with one key get it slashed, and so can a move without finality. Stop every other \
    program first. To check both, add --beacon-node URL --network NETWORK, or --never-ran \
    if no program has ever run them";

/// Options that show whether the validators have stopped.
#[derive(Args)]
pub(super) struct HandoverArguments {
    /// Beacon nodes that show whether the validators have stopped, such as http://127.0.0.1:5052.
    #[arg(
        long = "beacon-node",
        alias = "beacon-node-endpoints",
        num_args = 1..,
        value_name = "URL",
        requires = "network"
    )]
    beacon_nodes: Vec<String>,
    /// Network of the validators: mainnet or hoodi.
    #[arg(long, value_parser = ["mainnet", "hoodi"])]
    pub(super) network: Option<String>,
    /// Signing history of the program that ran the validators.
    ///
    /// A slashing protection file (EIP-3076), a folder with such files, or the database of Lighthouse, Nimbus or Teku.
    /// Repeat the option for several.
    ///
    /// Stop the program permanently before you export it. Validators that have no duties yet need no file.
    #[arg(long, value_name = "PATH", value_parser = path(), requires = "beacon_nodes")]
    slashing_protection: Vec<PathBuf>,
    /// Operators of SSV Network ran the validators, so there is no such file. Remove the validators there first.
    #[arg(long, requires = "beacon_nodes", conflicts_with = "slashing_protection")]
    ran_in_ssv_network: bool,
    /// Split the keys without a beacon node, because no program has ever run these validators.
    #[arg(long, conflicts_with = "beacon_nodes")]
    never_ran: bool,
    /// Data directory of a node on this computer, whose clusters must not have the validators. Default: hearth, if it has a node, or else that of the service and the app
    #[arg(long, value_name = "DIR", value_parser = path())]
    data_dir: Option<PathBuf>,
}

impl HandoverArguments {
    /// Says how the operators get the signing history, if there is one.
    pub(super) fn advise(&self) {
        if let Some(advice) = self.history().advice() {
            output::line(format!("\n{advice}"));
        }
    }

    fn history(&self) -> EarlierHistory<'_> {
        match self.slashing_protection.as_slice() {
            [] if self.ran_in_ssv_network => EarlierHistory::WithOperators,
            [] => EarlierHistory::Missing,
            paths => EarlierHistory::Files(paths),
        }
    }

    /// Validators with these indexes.
    pub(super) fn look_up(&self, indexes: &[ValidatorIndex]) -> anyhow::Result<Vec<SplitValidator>> {
        ensure!(
            !self.beacon_nodes.is_empty(),
            "an index needs --beacon-node URL --network NETWORK. Add them, or name the public keys"
        );
        let network = self.ssv_network()?;
        Ok(work("Looking up the validators", |_| indexed_validators(indexes, &self.beacon_nodes, network))??)
    }

    fn ssv_network(&self) -> anyhow::Result<SsvNetwork> {
        let networks = Networks::known();
        let network = self.network.as_deref().and_then(|name| networks.by_name(name));
        network.and_then(|network| ssv_network(network.fork_version)).context("the network is unknown")
    }

    /// Fails if another program may sign for the validators. `execution_client`: that of the registration.
    ///
    /// Without an option that shows it, only warns, so that scripts without these options keep working.
    pub(super) fn check(
        &self,
        validators: &[ValidatorPubkey],
        execution_client: Option<&str>,
    ) -> anyhow::Result<()> {
        let beacon_nodes = &self.beacon_nodes;
        let home = data_folder(self.data_dir.as_deref());
        if self.never_ran || beacon_nodes.is_empty() {
            check_own_clusters(&home, validators)?;
            if !self.never_ran {
                output::warnings(&[UNCHECKED.to_owned()]);
            }
            return Ok(());
        }
        let network = self.ssv_network()?;
        if let Some(url) = execution_client {
            check_client(url, network)?;
        }
        let handover = Handover { home: &home, history: self.history(), beacon_nodes, network };
        match work("Checking the latest duties", |_| check_handover(validators, handover))? {
            Err(error @ HandoverError::NoHistory) => bail!("{error}: --slashing-protection FILE"),
            checked => checked?.into_iter().for_each(output::stderr_line),
        }
        Ok(())
    }
}
