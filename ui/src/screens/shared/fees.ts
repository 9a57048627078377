// Describes the network fees of a shared stake's transactions, and decides when a payout is too small to be worth its
// fee ("dust").

import type { PrepareSharedReply, SharedAction, SharedStakeView } from "$api";

import { t } from "../../lib/messages";
import { ether, WEI_IN_GWEI } from "./words";

/** While the fee is unknown, a payout below 0.001 ETH counts as dust. */
const DUST_WEI = 10n ** 15n;
/** A payout of 0.05 ETH or more is always recommended, whatever gas price the execution client reports. */
const WORTHWHILE_WEI = 5n * 10n ** 16n;

/** The text for the fee row of a confirmation dialog. */
export function describeFee(action: SharedAction, reply: PrepareSharedReply): string {
  if (action.kind === "trial") return t("shared.fee.none");
  if (isApproval(action)) return t("shared.fee.approval");

  const fee = knownFee(reply.fee_wei);
  return fee === null ? t("shared.fee.unknown") : t("shared.fee.estimate", { fee: formatFee(fee) });
}

/** Whether the action only signs an approval. Proposing counts, because it includes the proposer's own approval. */
export function isApproval({ kind }: SharedAction): boolean {
  return kind === "propose" || kind === "sign";
}

/** Warns about transfers to the members that cost more than they pay. */
export function feeWarning(shared: SharedStakeView, action: SharedAction, reply: PrepareSharedReply): string | null {
  if (action.kind === "pay" || reply.transfers.length === 0) return null;

  const fee = knownFee(isApproval(action) ? shared.payout_fee_wei : reply.fee_wei);
  const total = reply.transfers.reduce((sum, transfer) => sum + BigInt(transfer.amount_wei), 0n);
  if (fee === null || total >= fee || total >= WORTHWHILE_WEI) return null;
  return t("shared.fee.aboveAmount", { fee: formatFee(fee), amount: ether(String(total)) });
}

/** Whether a payout is too small to recommend. */
export function isDustPayout(shared: SharedStakeView): boolean {
  const amount = payableWei(shared);
  const isKnown = shared.members.every((member) => member.waiting_wei !== null);
  if (!isKnown || shared.step === "exited" || amount >= WORTHWHILE_WEI) return false;
  return amount < (knownFee(shared.payout_fee_wei) ?? DUST_WEI);
}

/** Explains why a payout isn't recommended, if its fee is known. */
export function dustNote(shared: SharedStakeView): string | null {
  const fee = knownFee(shared.payout_fee_wei);
  if (fee === null || !isDustPayout(shared)) return null;
  return t("shared.fee.notWorthIt", { fee: formatFee(fee), amount: ether(String(payableWei(shared))) });
}

/** The total that a payout would divide among the members. Overpayments stay in the Safe. */
function payableWei({ members }: SharedStakeView): bigint {
  return members.reduce((sum, member) => sum + BigInt(member.waiting_wei ?? 0) - BigInt(member.overpaid_wei ?? 0), 0n);
}

/** No transaction is free, so a fee of zero is unknown too. */
function knownFee(wei: string | undefined): bigint | null {
  const fee = BigInt(wei ?? 0);
  return fee > 0n ? fee : null;
}

/** On a quiet testnet a fee can be below 1 gwei, which would otherwise be rounded to zero. */
function formatFee(wei: bigint): string {
  return ether(String(wei < WEI_IN_GWEI ? WEI_IN_GWEI : wei));
}
