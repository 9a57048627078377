// Formats and parses the amounts and member names of a shared stake. A "part" is a member's contribution, in gwei.

import { ETHER, type SharedMember, type SharedStakeView } from "$api";

import type { ShapeName } from "../../components/shape-name";
import { names, short } from "../../lib/format";
import { t } from "../../lib/messages";
import { amount, change } from "../../lib/money";
import { valueOf } from "../stake/transaction";

export const WEI_IN_GWEI = 1_000_000_000n;

/** Formats wei as a rounded ETH amount. `null` is shown as "unknown", never as zero. */
export function ether(wei: string | null): string {
  return wei === null ? t("unknown") : amount(BigInt(wei) / WEI_IN_GWEI, ETHER);
}

/** Formats wei with all its digits, so that the user can compare it with a receipt. */
export function exactEther({ chain_id: chain }: SharedStakeView, wei: string): string {
  const value = valueOf({ value_wei: wei, chain_id: chain });
  return `${value.amount} ${value.symbol}`;
}

/** Formats a gain or a loss. */
export function etherChange(wei: string | null): string {
  return wei === null ? t("unknown") : change(Number(BigInt(wei) / WEI_IN_GWEI), ETHER);
}

export function partOf({ part }: Pick<SharedMember, "part">): string {
  return amount(part, ETHER);
}

/** The icon that shows how much of their contribution a member has paid. */
export function paidShape({ paid_wei: paid, part }: SharedMember): ShapeName {
  if (paid === null) return "question";
  if (paid === "0") return "pending";
  return BigInt(paid) >= BigInt(part) * WEI_IN_GWEI ? "full" : "half";
}

/** Parses a typed ETH amount into exact wei. Empty text counts as zero. Returns `null` if it isn't a number. */
export function weiIn(typed: string): string | null {
  const found = /^(\d{0,4})(?:[.,](\d{1,18}))?$/.exec(typed.trim());
  if (found === null) return null;
  const [, whole = "", decimals = ""] = found;
  return BigInt(whole + decimals.padEnd(18, "0")).toString();
}

/** The sum of these typed amounts in wei, or `null` if one of them isn't a number. */
function sumOf(typed: readonly string[]): bigint | null {
  let sum = 0n;
  for (const wei of typed.map(weiIn)) {
    if (wei === null) return null;
    sum += BigInt(wei);
  }
  return sum;
}

/** Why these typed amounts can't come out of the money of unknown origin; `null` if they can. */
export function assignmentError(shared: SharedStakeView, typed: readonly string[]): string | null {
  const sum = sumOf(typed);
  if (sum === null) return t("stake.needsAmount");

  const unknown = shared.unknown_origin_wei ?? "0";
  return sum > BigInt(unknown) ? t("shared.form.aboveUnknown", { total: exactEther(shared, unknown) }) : null;
}

/** Why the Safe can't pay out these typed amounts; `null` if it can. */
export function settlementError(shared: SharedStakeView, typed: readonly string[]): string | null {
  const sum = sumOf(typed);
  if (sum === null || sum === 0n) return t("stake.needsAmount");

  const balance = shared.balance_wei ?? "0";
  return sum > BigInt(balance) ? t("shared.form.aboveBalance", { total: exactEther(shared, balance) }) : null;
}

/** A member's name is only known once they've verified their wallet. Until then, its address is shown. */
export function memberName({ name, wallet }: SharedMember): string {
  return name ?? short(wallet);
}

export function namesAt({ members }: SharedStakeView, positions: readonly number[]): string {
  const found = members.filter(({ position }) => positions.includes(position));
  return names(found.map((member) => (member.own ? t("seats.you", { name: memberName(member) }) : memberName(member))));
}

/** A sentence about the user's own share, for pages that show figures for the whole validator. */
export function ownShare({ members }: SharedStakeView): string {
  const own = members.find((member) => member.own);
  return own === undefined
    ? t("shared.mine.none")
    : t("shared.mine.share", { part: partOf(own), earned: etherChange(own.earned_wei) });
}
