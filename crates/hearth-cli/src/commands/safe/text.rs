//! Formats a shared stake and its actions for the terminal.
//!
//! A shared stake is a validator that several members fund through a Safe multisig. A member's
//! *part* is their contribution, and their *trial* is the test signature that proves their wallet
//! works. Their *reserve* is a separate Safe, which holds their money while their wallet rejects
//! ETH.

use hearth_api::earnings::Coin;
use hearth_api::shared_stake::{
    PrepareSharedReply, SharedChange, SharedKind, SharedMember, SharedObstacleKind, SharedProposal,
    SharedQuestion, SharedStakeView, SharedStep,
};
use hearth_shared_stake::{Member, Plan};
use hearth_status::MemberTurn;
use hearth_types::typed::checksum_address;
use hearth_types::{MemberIndex, Wei};

use crate::output::{counted, plain};

const UNKNOWN: &str = "unknown";

/// Turns a subcommand of `hearth safe` into a full command that the user can copy.
type CommandCompleter<'a> = &'a dyn Fn(&str) -> String;

const fn subcommand(kind: SharedKind) -> &'static str {
    match kind {
        SharedKind::Trial => "trial",
        SharedKind::Create => "create",
        SharedKind::Pay => "pay",
        SharedKind::Deposit => "deposit",
        SharedKind::Refund => "refund",
        SharedKind::RefundExcess => "refund --excess",
        SharedKind::Payout => "payout",
        SharedKind::Settlement => "settle MEMBER=ETH...",
        SharedKind::ForceExit => "force-exit",
        SharedKind::ReplaceWallet => "replace-wallet",
        SharedKind::Release => "release",
        SharedKind::Cancel => "cancel",
    }
}

/// Formats an amount, rounded for display.
fn rounded(wei: Option<Wei>) -> String {
    let Some(wei) = wei else { return UNKNOWN.into() };
    Coin::default().amount(wei.to_gwei_floor().get())
}

/// Formats a member's earnings, which penalties can make negative.
fn earned(member: &SharedMember) -> String {
    let Some(signed) = member.earned_wei.as_ref().and_then(|wei| wei.parse::<i128>().ok()) else {
        return UNKNOWN.into();
    };

    let amount = Wei::new(signed.unsigned_abs());
    let sign = if signed < 0 && amount >= Wei::GWEI { "-" } else { "" };
    format!("{sign}{}", rounded(Some(amount)))
}

/// Formats how much of their contribution a member has paid. The amounts are exact, because a
/// rounded payment could look like the full contribution.
fn paid(member: &SharedMember) -> String {
    let part = Coin::default().exact(member.part.get());
    match &member.paid_wei {
        Some(wei) => format!("paid {} of {part}", wei.format_eth()),
        None => format!("contribution {part}, payment {UNKNOWN}"),
    }
}

/// A member's name, or the start of their wallet address if they have none.
pub(super) fn name(member: &SharedMember) -> String {
    let name = member.name.clone().unwrap_or_else(|| format!("{:.8}…", member.wallet));
    if member.own { format!("{name} (you)") } else { name }
}

/// The first ten bytes of a proposal's hash. That's long enough that a member can't feasibly craft
/// another proposal with the same prefix.
pub(super) fn short_hash(proposal: &SharedProposal) -> String {
    format!("{:.22}", proposal.hash.to_string())
}

/// Joins lines, and replaces their control characters, because they may contain names that other
/// members chose.
fn joined(lines: &[String]) -> String {
    Vec::from_iter(lines.iter().map(|line| plain(line))).join("\n")
}

/// The line about this member's funds in `hearth status`. A shortfall alert or an obstacle replaces
/// the amounts with the node's summary.
pub(crate) fn status_line(shared: &SharedStakeView) -> String {
    let state = match shared.own() {
        _ if shared.shortfall.as_ref().is_some_and(|it| it.alert.is_some()) => {
            plain(&shared.summary())
        }
        Some(own) if shared.obstacle.is_none() && shared.step >= SharedStep::Staking => {
            format!(
                "{}, earned {}, in the Safe {}",
                paid(own),
                earned(own),
                rounded(own.waiting_wei)
            )
        }
        Some(own) if shared.obstacle.is_none() => paid(own),
        _ => plain(&shared.summary()),
    };
    format!("  Your share of the stake: {state}   (hearth safe)")
}

/// The output of `hearth safe`: this member's funds, the Safe and its members, and the next step.
pub(super) fn overview(shared: &SharedStakeView, command: CommandCompleter<'_>) -> String {
    if shared.members.is_empty() {
        return progress(shared, command);
    }

    let mut lines = Vec::new();
    if let Some(own) = shared.own() {
        lines.push(format!("Your funds: {}", paid(own)));
        let mut amounts = vec![("In the Safe", rounded(own.waiting_wei))];
        if shared.step >= SharedStep::Staking {
            amounts.extend([
                ("In the validator", rounded(own.staked_wei)),
                ("Paid out", rounded(own.paid_out_wei)),
                ("Earned", earned(own)),
            ]);
        }
        lines.extend(amounts.iter().map(|(title, amount)| format!("  {title:<17} {amount}")));
        lines.push(String::new());
    }

    let SharedStakeView { safe, threshold, members, .. } = shared;
    let balance = rounded(shared.balance_wei);
    lines.push(format!(
        "Safe {safe}: balance {balance}, {threshold} of {} signatures required",
        members.len()
    ));
    lines.extend(members.iter().flat_map(|member| member_lines(member, shared.step, command)));
    lines.extend(
        shared
            .unknown_origin_wei
            .iter()
            .map(|wei| format!("  Of unknown origin: {}", wei.format_eth())),
    );
    lines.extend(
        shared.claimed_wei.map(|wei| format!("    You have claimed {} of it", wei.format_eth())),
    );

    if shared.step <= SharedStep::Pay {
        lines.extend([String::new(), shared.risk.clone()]);
    }
    format!("{}\n\n{}", joined(&lines), progress(shared, command))
}

fn member_lines(
    member: &SharedMember,
    step: SharedStep,
    command: CommandCompleter<'_>,
) -> Vec<String> {
    let SharedMember { wallet, reserve, .. } = member;
    let trial =
        if step == SharedStep::Trial && !member.has_trial { ", no test signature" } else { "" };
    let mut lines = vec![format!("  {wallet}  {}: {}{trial}", name(member), paid(member))];
    lines.extend(
        member
            .overpaid_wei
            .map(|wei| format!("    Overpaid {}, held for a refund", wei.format_eth())),
    );
    lines.extend(
        member.wallet_to_confirm.iter().map(|new| format!("    Replaced by {new}, not confirmed")),
    );
    if let Some(wei) = &member.reserve_wei {
        let next = if member.reserve_exists { "release" } else { "create --reserve" };
        let next = command(&format!("{next} {wallet} --browser"));
        lines.push(format!("    {} is held in the reserve {reserve}   ({next})", wei.format_eth()));
    }
    lines
}

/// The summary, any warnings, the open proposals, and the command for the next step.
pub(super) fn progress(shared: &SharedStakeView, command: CommandCompleter<'_>) -> String {
    let mut lines = vec![shared.summary()];
    if let Some(shortfall) = &shared.shortfall {
        lines.push(format!("Warning: {}", shortfall.reason));
        if shortfall.alert.is_some() {
            lines.push(format!("To dismiss this alert: {}", command("acknowledge")));
        }
    }
    if let Some(obstacle) = &shared.obstacle {
        lines.push(format!("Warning: {}", obstacle.reason));
    }
    if let Some(transaction) = &shared.unknown_transaction {
        lines.push(format!("Warning: {}", transaction.reason));
    }

    if let Some(payment) = &shared.payment {
        let amount = payment.amount_wei.format_eth();
        lines.push(format!(
            "Your payment of {amount} isn't on chain yet. If you're never going to send it: {}",
            command("not-sent")
        ));
    }

    lines.extend(shared.proposals.iter().flat_map(|proposal| proposal_lines(shared, proposal)));

    if let Some((lead, rest)) = next_step(shared) {
        lines.push(format!("{lead}: {}", command(&rest)));
    }
    joined(&lines)
}

/// The member's next step: the words that introduce it, and the subcommand of `hearth safe`.
fn next_step(shared: &SharedStakeView) -> Option<(&'static str, String)> {
    let lacks_plan =
        shared.obstacle.as_ref().is_some_and(|it| it.kind == SharedObstacleKind::NoPlan);
    if lacks_plan {
        return Some(("Next", "import --plan --wallet ADDRESS".to_owned()));
    }

    let step = match MemberTurn::from_shared_stake(shared) {
        Some(MemberTurn::ConfirmWallet) => ("Next", "confirm-wallet MEMBER ADDRESS".to_owned()),
        Some(MemberTurn::Claim) => ("Enter the amount that you sent, or 0", "claim ETH".to_owned()),
        Some(MemberTurn::Sign(it)) => {
            ("If you agree", format!("sign {} --browser", short_hash(it)))
        }
        Some(MemberTurn::Execute(it)) => ("Next", format!("execute {} --browser", short_hash(it))),
        Some(MemberTurn::Begin(kind)) => ("Next", format!("{} --browser", subcommand(kind))),
        None if !shared.proposals.is_empty() => {
            ("For members whose nodes aren't connected", "export".to_owned())
        }
        None if shared.allows(SharedKind::Payout) => ("To pay out", "payout --browser".to_owned()),
        None if shared.allows(SharedKind::Settlement) => {
            ("To pay out", format!("{} --browser", subcommand(SharedKind::Settlement)))
        }
        None if shared.allows(SharedKind::Refund) => {
            ("To return all payments", "refund --browser".to_owned())
        }
        None => return None,
    };
    Some(step)
}

/// A proposal's title, and who has signed it or still needs to.
fn proposal_lines(shared: &SharedStakeView, proposal: &SharedProposal) -> [String; 2] {
    let names = |positions: &[MemberIndex]| {
        Vec::from_iter(
            shared.members.iter().filter(|it| positions.contains(&it.position)).map(name),
        )
        .join(", ")
    };
    let state = match (&proposal.refusal, proposal.needed) {
        (Some(refusal), _) => refusal.clone(),
        (None, 0) => "It's ready to execute.".to_owned(),
        (None, needed) => {
            format!(
                "It needs {} from: {}",
                counted(needed.into(), "more signature"),
                names(&proposal.missing)
            )
        }
    };
    [
        format!("  Proposal {}: {}", short_hash(proposal), proposal.title),
        format!("    Signed by {}. {state}", names(&proposal.signed_by)),
    ]
}

/// Builds the confirmation that a member reads before their wallet opens. If there's a `risk`
/// warning, it's shown first and isn't repeated among the other warnings.
pub(super) fn explanation(
    reply: &PrepareSharedReply,
    validator: &str,
    risk: Option<&str>,
) -> String {
    let PrepareSharedReply { sheet, transfers, .. } = reply;
    let mut lines = Vec::new();

    if let Some(risk) = risk {
        lines.extend([risk.to_owned(), String::new()]);
    }

    lines.push(sheet.title.clone());
    lines.push(format!("  {}", sheet.effect));
    lines.extend(sheet.background.iter().map(|sentence| format!("  {sentence}")));

    let row = |title: &str, value: &str| format!("  {title:<13} {}", value.trim());
    lines.extend(sheet.amount.iter().map(|amount| row("Amount", amount)));
    if sheet.permanent {
        lines.push(row("Validator", validator));
    }

    // A payment's only transfer is named after its sender, so show the recipient instead.
    let transfers = match transfers.as_slice() {
        [only] if sheet.to.address.as_ref() == Some(&only.to) && !only.reserved => &[],
        all => all,
    };
    let mut parties = vec![("From", &sheet.from)];
    if transfers.is_empty() {
        parties.push(("To", &sheet.to));
    }
    for (title, party) in parties {
        let address = party.address.as_deref().unwrap_or_default();
        lines.push(row(title, &format!("{address}  {}", party.name)));
    }
    for transfer in transfers {
        let reserve = if transfer.reserved { "reserve of " } else { "" };
        let amount = transfer.amount_wei.format_eth();
        lines.push(row("To", &format!("{}  {amount}  {reserve}{}", transfer.to, transfer.name)));
    }

    for (title, hash) in [("Domain hash", reply.domain_hash), ("Message hash", reply.message_hash)]
    {
        if let Some(hash) = hash {
            lines.push(row(title, &hash.to_string()));
        }
    }

    let warnings = sheet.warnings.iter().filter(|warning| Some(warning.as_str()) != risk);
    lines.extend(warnings.map(|warning| format!("Warning: {warning}")));
    if let Some(
        SharedQuestion::Assignment { text }
        | SharedQuestion::Doubt { text }
        | SharedQuestion::Wallet { text },
    ) = &reply.asks
    {
        lines.extend([String::new(), text.clone()]);
    }
    joined(&lines)
}

/// The sentence to print after a change has been made.
pub(super) const fn result(change: &SharedChange) -> &'static str {
    match change {
        SharedChange::Signed { .. } => "Your node has saved your signature.",
        SharedChange::Import { .. } => "The text has been imported.",
        SharedChange::Sent { .. } => "Your node is no longer waiting for that payment.",
        SharedChange::ConfirmWallet { .. } => "The wallet is confirmed.",
        SharedChange::Claim { .. } => "Your claim has been saved.",
        SharedChange::Acknowledge => "The alert has been dismissed.",
        SharedChange::Reread => "Your node has rescanned the Safe's history.",
        SharedChange::SetPlan { .. } => "The plan has been imported.",
    }
}

/// Lists a plan's wallets with their contributions, one per line.
pub(super) fn parts(plan: &Plan) -> String {
    let line = |it: &Member| {
        format!("{}  {}", checksum_address(&it.wallet), Wei::from_gwei(it.part).format_eth())
    };
    Vec::from_iter(plan.members().iter().map(line)).join("\n")
}
