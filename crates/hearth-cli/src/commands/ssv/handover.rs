//! The doppelganger check of `hearth ssv split`. Before validators are handed over to SSV
//! operators, every other validator client must have stopped signing for them.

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

const UNCHECKED: &str = "Hearth hasn't checked whether these validators are still running elsewhere, or whether the chain is \
     finalizing. Signing with the same key in two places gets a validator slashed, and so can migrating \
     while the chain isn't finalizing. Stop every other client first. To check both, add --beacon-node URL \
     --network NETWORK, or add --never-ran if no client has ever run them";

const POOL_RISKS: &str = "If these validators belong to a staking pool such as Rocket Pool, set your account's fee recipient to \
     the pool's address before you register them, or the pool can penalize you. Also turn off the pool's validator \
     client for good, because its software can recreate keys that you've removed, which would get you slashed.";

/// Options that show whether the validators have stopped.
#[derive(Args)]
pub(super) struct HandoverArguments {
    /// Beacon nodes for checking that the validators have stopped, such as http://127.0.0.1:5052.
    #[arg(
        long = "beacon-node",
        alias = "beacon-node-endpoints",
        num_args = 1..,
        value_name = "URL",
        requires = "network"
    )]
    beacon_nodes: Vec<String>,
    /// The validators' network: mainnet or hoodi.
    #[arg(long, value_parser = ["mainnet", "hoodi"])]
    pub(super) network: Option<String>,
    /// Signing history of the client that ran the validators.
    ///
    /// This can be a slashing protection file (EIP-3076), a directory of such files, or a
    /// Lighthouse, Nimbus or Teku database. Can be repeated.
    ///
    /// Stop the client permanently before you export its history. Validators that haven't had any
    /// duties yet don't need a file.
    #[arg(long, value_name = "PATH", value_parser = path(), requires = "beacon_nodes")]
    slashing_protection: Vec<PathBuf>,
    /// Confirm that there's no signing history because SSV operators ran the validators. Remove the
    /// validators from SSV Network first.
    #[arg(long, requires = "beacon_nodes", conflicts_with = "slashing_protection")]
    ran_in_ssv_network: bool,
    /// Split the keys without a beacon node, because no client has ever run these validators.
    #[arg(long, conflicts_with = "beacon_nodes")]
    never_ran: bool,
    /// Data directory of a node on this computer, used to check that none of its clusters runs
    /// these validators. Default: ./hearth if it contains a node, otherwise the directory that the
    /// app and the service use
    #[arg(long, value_name = "DIR", value_parser = path())]
    data_dir: Option<PathBuf>,
}

impl HandoverArguments {
    /// Prints advice on how the operators get the signing history, if there is one.
    pub(super) fn advise(&self) {
        if let Some(advice) = self.history().advice() {
            output::line(format!("\n{advice}"));
        }
    }

    /// Where the validators' earlier signing history is, according to the options.
    fn history(&self) -> EarlierHistory<'_> {
        match self.slashing_protection.as_slice() {
            [] if self.ran_in_ssv_network => EarlierHistory::WithOperators,
            [] => EarlierHistory::Missing,
            paths => EarlierHistory::Files(paths),
        }
    }

    /// Looks up the validators with these indexes on the beacon nodes.
    pub(super) fn look_up(
        &self,
        indexes: &[ValidatorIndex],
    ) -> anyhow::Result<Vec<SplitValidator>> {
        ensure!(
            !self.beacon_nodes.is_empty(),
            "looking up an index requires --beacon-node URL --network NETWORK. Add those options, or use \
             public keys"
        );
        let network = self.ssv_network()?;
        Ok(work("Looking up the validators", |_| {
            indexed_validators(indexes, &self.beacon_nodes, network)
        })??)
    }

    fn ssv_network(&self) -> anyhow::Result<SsvNetwork> {
        let networks = Networks::known();
        let network = self.network.as_deref().and_then(|name| networks.by_name(name));
        network
            .and_then(|network| ssv_network(network.fork_version))
            .context("the network is unknown")
    }

    /// Fails if another validator client may still be signing for the validators.
    /// `execution_client` is the one that's used for the registration, and must be on the same
    /// network.
    ///
    /// Without a beacon node, this only checks the clusters of the local node. Unless `--never-ran`
    /// is given it then warns, but doesn't fail, so that scripts without these options keep
    /// working.
    pub(super) fn check(
        &self,
        validators: &[ValidatorPubkey],
        execution_client: Option<&str>,
    ) -> anyhow::Result<()> {
        let beacon_nodes = &self.beacon_nodes;
        let home = data_folder(self.data_dir.as_deref());
        output::stderr_line(POOL_RISKS);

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
        match work("Checking recent duties", |_| check_handover(validators, handover))? {
            Err(error @ HandoverError::NoHistory) => bail!("{error}: --slashing-protection FILE"),
            checked => checked?.into_iter().for_each(output::stderr_line),
        }
        Ok(())
    }
}
