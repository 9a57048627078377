//! Prepares an exit, also when the log scan fails.
//!
//! The request names only the validators and their operators, and the contract checks both. So a registration from an
//! earlier scan is enough.

use hearth_api::ssv_changes::SsvPrepared;
use hearth_beacon::CallOutcome;
use hearth_ssv::contract::{ClusterSnapshot, Contracts};
use hearth_ssv_registry::{Pace, Progress, RegistryError};
use hearth_text::text;
use hearth_types::explanation::Explain;

use super::standing::{self, Agreement};
use super::{ChangeOrder, ChangeRefusal, rules};
use crate::commands::chain::{Chain, ChainError, ChainSource, network_reader};
use crate::commands::clearance::DoppelgangerCheck;
use crate::commands::report::Subject;

pub(super) async fn prepare(
    order: ChangeOrder<'_>,
    check: &mut DoppelgangerCheck<'_>,
    source: ChainSource<'_>,
    progress: Progress<'_>,
) -> Result<SsvPrepared, ChainError> {
    let mut reader = network_reader(source, Pace::Command).await?;
    reader.restore();
    // A scan that finds a gap discards the state.
    let stored = reader.chain().state.clone();
    let outcome = reader.read(progress).await;

    let mut chain = Chain(reader.into_chain());
    match outcome {
        Ok(()) => Box::pin(chain.prepare(order, check)).await,
        Err(
            error @ (RegistryError::Interrupted
            | RegistryError::OtherVersion(_)
            | RegistryError::ClusterChain { .. }),
        ) => Err(error.into()),
        Err(error) => {
            if chain.state.position().is_none() {
                chain.0.state = stored;
            }
            Box::pin(from_earlier_scan(&chain, order, error.explain().cause)).await
        }
    }
}

/// `reason`: why the state isn't current.
async fn from_earlier_scan(
    chain: &Chain,
    order: ChangeOrder<'_>,
    reason: String,
) -> Result<SsvPrepared, ChainError> {
    let cluster = match rules::choose(chain.clusters_of(order.subject), order.operators, order.change) {
        Ok(cluster) => cluster,
        Err(refusal @ ChangeRefusal::SeveralGroups { .. }) => return Err(refusal.into()),
        Err(_) => return Err(ChangeRefusal::UnknownRegistration { reason }.into()),
    };
    let validators = match order.subject {
        Subject::Validator(validator) => vec![validator],
        Subject::Owner(_) => chain.members(&cluster),
    };
    if validators.is_empty() {
        return Err(ChangeRefusal::UnknownRegistration { reason }.into());
    }

    let stages = standing::read(&validators, order.beacon_nodes, chain.network, Agreement::Answering).await;
    let mut decision = rules::request_exit(&cluster, &stages)?;

    // The call has no snapshot. It is tried at the head, because the state of the scan's block may have expired.
    let call =
        Contracts::of(&chain.network).transaction(decision.action(), (&cluster, &ClusterSnapshot::NEW), 0);
    if let CallOutcome::Reverted(_) = chain.client.try_call(&call, None).await? {
        return Err(ChangeRefusal::UnknownRegistration { reason }.into());
    }

    decision.warnings.push(text!("ssv.exit.outdated", reason));
    Ok(chain.present(decision, &call))
}
