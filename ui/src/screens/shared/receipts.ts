import type { SharedReceipt } from "$api";

import { grouped } from "../../lib/format";
import { t } from "../../lib/messages";

/** The kinds of transaction that a shared stake's Safe executes. Refunding an overpayment is listed as a refund. */
const KINDS = [
  "deposit",
  "payout",
  "settlement",
  "refund",
  "force_exit",
  "replace_wallet",
  "release",
  "cancel",
] as const;

const dateAndTime = new Intl.DateTimeFormat("en-GB", { dateStyle: "medium", timeStyle: "short" });

export function receiptTitle(receipt: SharedReceipt): string {
  const kind = KINDS.find((known) => known === receipt.kind) ?? "unknown";
  return t(`shared.receipt.kind.${kind}`);
}

/** The local date and time, or the block number if the node has no valid time. */
export function receiptTime({ at_ms: atMs, block }: SharedReceipt): string {
  const date = new Date(atMs ?? NaN);
  if (Number.isNaN(date.getTime())) return t("shared.receipt.inBlock", { block: grouped(block) });
  return dateAndTime.format(date);
}
