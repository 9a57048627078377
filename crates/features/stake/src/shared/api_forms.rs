//! Converts a shared stake's members, proposal kinds and transfers to the forms that the API shows.

use hearth_api::shared_stake::{SharedKind, SharedMember, SharedTransfer};
use hearth_shared_stake::{ProposalKind, Recipient, RefundScope};
use hearth_types::typed::checksum_address;

use crate::deposit::abbreviate_address;

/// A member's name, or their abbreviated wallet address if they have none.
pub(super) fn display_name(member: &SharedMember) -> String {
    member.name.clone().unwrap_or_else(|| abbreviate_address(&member.wallet))
}

pub(super) const fn api_kind(kind: ProposalKind) -> SharedKind {
    match kind {
        ProposalKind::Deposit => SharedKind::Deposit,
        ProposalKind::Refund(RefundScope::All) => SharedKind::Refund,
        ProposalKind::Refund(RefundScope::Excess) => SharedKind::RefundExcess,
        ProposalKind::Payout => SharedKind::Payout,
        ProposalKind::Settlement => SharedKind::Settlement,
        ProposalKind::ForceExit => SharedKind::ForceExit,
        ProposalKind::ReplaceWallet => SharedKind::ReplaceWallet,
        ProposalKind::Release => SharedKind::Release,
        ProposalKind::Cancel => SharedKind::Cancel,
    }
}

pub(super) fn api_transfer(recipient: Recipient, members: &[SharedMember]) -> SharedTransfer {
    SharedTransfer {
        position: recipient.position,
        name: members.get(recipient.position.as_usize()).map(display_name).unwrap_or_default(),
        to: checksum_address(&recipient.to),
        amount_wei: recipient.wei,
        reserved: recipient.is_reserve,
    }
}
