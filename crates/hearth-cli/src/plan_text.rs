//! The summary that an operator reads in the terminal before approving a cluster or a change to it.

use std::fmt;

use hearth_api::earnings::{Coin, REAL_MONEY_WARNING};
use hearth_api::forming::{AddressShare, ClusterPlan, PlannedMember, PlannedStake};
use hearth_api::lido::Lido;
use hearth_text::text;
use hearth_types::Quorum;
use hearth_types::typed::{PayeeAddress, Prefixed};

use crate::output::{counted, plain};

const LIDO_WARNING: &str = "Lido makes the deposits, so never make one yourself. Lido can request that a validator exit within four \
     days. Hearth alerts you when that happens, as long as you've configured an execution client. The wallet that \
     registers at Lido owns the whole bond and all rewards, so use a Safe if you share them. Poor performance earns \
     strikes, which can cost part of the bond.";

/// Shown to the organizer with the invitation links.
pub(crate) const LINK_REVEALS_IP: &str =
    "Anyone with an invitation link can see your node's IP address, even if you use a relay.";

/// Shown before an operator takes a seat.
pub(crate) const SEAT_REVEALS_IP: &str =
    "The other operators can see your node's IP address, even if you use a relay.";
pub(crate) const SSV_SEAT_REVEALS_IP: &str =
    "The other operators, and any node on SSV Network, can see your node's IP address.";

/// A plan's facts and warnings, formatted for the terminal. `Display` prints both.
pub(crate) struct PlanText {
    pub(crate) facts: String,
    pub(crate) warnings: Vec<String>,
}

impl fmt::Display for PlanText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.facts)?;
        self.warnings.iter().try_for_each(|warning| write!(f, "\n\nWarning: {warning}"))
    }
}

/// Describes the cluster that a key ceremony will create. `effect` has the sentences that describe
/// a change to an existing cluster, and is empty for a new one.
pub(crate) fn plan_text(plan: &ClusterPlan, effect: &[String]) -> PlanText {
    // Every field is named, so that adding one fails to compile until it's handled here.
    let ClusterPlan {
        name,
        network,
        network_known: _,
        real_money,
        operators,
        threshold,
        validators: _,
        withdrawal_address,
        withdrawals,
        fee_recipient,
        compounding,
        threshold_warning,
        address_warning,
        split,
        shared,
    } = plan;

    let money = if *real_money { "with real funds" } else { "a testnet" };
    let mut lines = shared.as_ref().map(shared_stake).unwrap_or_default();
    lines.extend([
        format!("  cluster  {}", plain(name)),
        format!("  network  {}, {money}", plain(network)),
    ]);
    for AddressShare { address, validators } in withdrawals {
        let validators = counted(usize::try_from(*validators).unwrap_or(usize::MAX), "validator");
        lines.push(format!("  stake and rewards for {validators} go to {}", plain(address)));
    }
    if withdrawals.len() > 1 {
        lines.push(format!("  these are {} different withdrawal addresses", withdrawals.len()));
    }
    if *compounding {
        lines.push("  rewards compound: they are added to the stake".to_owned());
    }
    for validator in split {
        lines.push(format!(
            "  the organizer has the full key of {validator}, and will split it. Don't make a deposit"
        ));
    }

    if effect.is_empty() {
        // This is only shown for a new cluster. A change keeps the current fee recipient, which may
        // differ from the one in its lock.
        lines.push(format!("  block fees go to {}", plain(fee_recipient)));
        lines.push(format!(
            "\nThe threshold is {threshold} of {operators}: any {threshold} operators can sign, and together \
             they can reconstruct the full key."
        ));
    } else {
        lines.push(format!(
            "\n{}",
            effect.iter().map(|line| plain(line)).collect::<Vec<_>>().join("\n")
        ));
    }

    // Consensus can need more operators than signing does.
    let quorum = Quorum::for_operators(*operators).count();
    if quorum > usize::from(*threshold) {
        lines.push(format!(
            "{quorum} operators must be online for the cluster to perform its duties."
        ));
    }

    let money_warning = if *real_money { REAL_MONEY_WARNING } else { None };
    let lido_warning = lido_of(withdrawal_address).map(|_| LIDO_WARNING);
    // A change of operators doesn't decide whether the validator is distributed.
    let izar_warning = if effect.is_empty() { Some(text!("stake.warning.izar")) } else { None };
    let warnings = [
        money_warning,
        lido_warning,
        threshold_warning.as_deref(),
        address_warning.as_deref(),
        izar_warning.as_deref(),
    ];
    PlanText {
        facts: lines.join("\n"),
        warnings: warnings.into_iter().flatten().map(plain).collect(),
    }
}

/// The lines for a stake that members share through a Safe: its risk, the members, and the Safe.
fn shared_stake(
    PlannedStake { risk, safe, threshold, members, own_wallet }: &PlannedStake,
) -> Vec<String> {
    let mut lines = vec![format!("{}\n", plain(risk))];
    for PlannedMember { wallet, part } in members {
        let own = if own_wallet.as_ref() == Some(wallet) { " (you)" } else { "" };
        lines.push(format!(
            "  member   {}  {}{own}",
            plain(wallet),
            Coin::default().exact(part.get())
        ));
    }
    lines.push(format!("  Safe     {}, which needs {threshold} of these wallets", plain(safe)));
    lines.push("  each member's node needs an execution client\n".to_owned());
    lines
}

/// Lido's deployment, if this withdrawal address is its withdrawal vault.
pub(crate) fn lido_of(address: &str) -> Option<Lido> {
    Lido::by_vault(address.parse::<Prefixed<PayeeAddress>>().ok()?.for_lookup().account())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_new_cluster_warns_of_izar() {
        let plan = ClusterPlan { operators: 4, threshold: 3, ..ClusterPlan::default() };
        assert!(plan_text(&plan, &[]).to_string().contains("Izar"));
        assert!(!plan_text(&plan, &["Sam leaves.".to_owned()]).to_string().contains("Izar"));
    }

    #[test]
    fn terminal_shows_every_warning_of_a_plan() {
        let usual = || ClusterPlan { operators: 4, threshold: 3, ..ClusterPlan::default() };
        for (plan, part) in [
            (
                ClusterPlan { threshold_warning: Some("Too few.".into()), ..usual() },
                "Warning: Too few.",
            ),
            (
                ClusterPlan { address_warning: Some("No checksum.".into()), ..usual() },
                "Warning: No checksum.",
            ),
            (
                ClusterPlan { real_money: true, ..usual() },
                REAL_MONEY_WARNING.unwrap_or("real funds"),
            ),
            (
                ClusterPlan {
                    withdrawal_address: hearth_api::lido::LIDO[0].vault.into(),
                    ..usual()
                },
                "four days",
            ),
            (ClusterPlan { compounding: true, ..usual() }, "compound"),
            (ClusterPlan { threshold: 2, ..usual() }, "3 operators must be online"),
        ] {
            for effect in [Vec::new(), vec!["Sam leaves.".to_owned()]] {
                assert!(plan_text(&plan, &effect).to_string().contains(part), "{part}");
                assert!(!plan_text(&usual(), &effect).to_string().contains(part), "{part}");
            }
        }
    }
}
