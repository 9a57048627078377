//! Facts that an operator reads in a terminal before it approves a cluster or a change.

use hearth_api::forming::{AddressShare, ClusterPlan};

use crate::output::{counted, plain};

/// The cluster that a key ceremony makes. `effect`: sentences about a change, or none for a new cluster.
pub(crate) fn plan_text(plan: &ClusterPlan, effect: &[String]) -> String {
    let ClusterPlan { name, network, operators, threshold, .. } = plan;
    let money = if plan.real_money { "with real money" } else { "a test network" };
    let mut lines =
        vec![format!("  cluster  {}", plain(name)), format!("  network  {}, {money}", plain(network))];
    for AddressShare { address, validators } in &plan.withdrawals {
        let validators = counted(usize::try_from(*validators).unwrap_or(usize::MAX), "validator");
        lines.push(format!("  stake and rewards of {validators} go to {}", plain(address)));
    }
    if plan.withdrawals.len() > 1 {
        lines.push(format!("  these are {} different withdrawal addresses", plan.withdrawals.len()));
    }
    for validator in &plan.split {
        lines.push(format!("  the organizer has the full key of {validator}, and splits it. Make no deposit"));
    }
    if effect.is_empty() {
        // A change keeps the fee recipient in force, which may not be that of its lock.
        lines.push(format!("  fees of blocks go to {}", plain(&plan.fee_recipient)));
        lines.push(format!(
            "\nAny {threshold} of the {operators} operators can sign, and can take the full key."
        ));
    } else {
        lines.push(format!("\n{}", effect.iter().map(|line| plain(line)).collect::<Vec<_>>().join("\n")));
    }
    lines.join("\n")
}
