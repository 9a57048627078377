//! `hearth validator withdrawal-address`: shows who controls an address. Other commands print a
//! short summary of that before the user creates or joins a cluster.

use std::collections::BTreeSet;
use std::process::ExitCode;
use std::time::Duration;

use hearth_api::client::Client;
use hearth_api::controller::{StakeAddressReply, StakeAddressRequest};
use tokio::time::timeout;

use crate::node::NodeArguments;
use crate::output;
use crate::output::print_json;

/// How long [`mention`] waits for all its summaries together. The node needs up to 17 s for one.
const SUMMARY_TIMEOUT: Duration = Duration::from_secs(20);
/// The most addresses that [`mention`] looks up.
const MAX_ADDRESSES: usize = 4;

pub(super) async fn show(
    client: &mut Client,
    request: StakeAddressRequest,
    json: bool,
) -> anyhow::Result<ExitCode> {
    let reply = client.stake_address(request).await?;
    if json {
        print_json(&reply);
    } else {
        let details = reply.details.iter().map(|detail| format!("\n  {detail}"));
        output::line(summary("", &reply) + &details.collect::<String>());
    }
    Ok(ExitCode::SUCCESS)
}

/// Prints who controls these withdrawal addresses, as part of another command. It never fails, and
/// uses a connection of its own so that it can give up on a slow node.
///
/// It only prints the start of each address, because the user may be asked to paste the full one
/// from their wallet.
pub(crate) async fn mention(node: &NodeArguments, addresses: &[&str], network: Option<&str>) {
    let addresses = BTreeSet::from_iter(addresses.iter().copied());
    let mut shown = 0;
    let ask = async {
        let mut client = node.connect().await.ok()?;
        for address in addresses.iter().take(MAX_ADDRESSES) {
            let request = StakeAddressRequest {
                address: (*address).to_owned(),
                network: network.map(str::to_owned),
            };
            if let Ok(reply) = client.stake_address(request).await {
                let start = output::plain(address.get(..10).unwrap_or_default());
                output::stderr_line(summary(&format!("Withdrawal address {start}…: "), &reply));
            }
            shown += 1;
        }
        Some(())
    };
    let _finished = timeout(SUMMARY_TIMEOUT, Box::pin(ask)).await;

    if shown < addresses.len() {
        let network = network
            .map(|name| format!(" --network {}", output::argument(name)))
            .unwrap_or_default();
        let command =
            node.command(&format!("hearth validator withdrawal-address ADDRESS{network}"));
        output::stderr_line(format!("To see who controls a withdrawal address: {command}"));
    }
}

/// The node's summary of an address, with `subject` in front of it.
pub(crate) fn summary(subject: &str, reply: &StakeAddressReply) -> String {
    format!("{}{subject}{}", if reply.warning { "Warning: " } else { "" }, reply.summary)
}
