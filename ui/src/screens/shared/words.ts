import type { SharedMember, SharedStakeView } from "$api";

import type { ShapeName } from "../../components/shape-name";
import { names, short } from "../../lib/format";
import { t } from "../../lib/messages";
import { amount, gain } from "../../lib/money";

const ETHER = { symbol: "ETH", gwei: 1_000_000_000 };
const WEI_IN_GWEI = 1_000_000_000n;

/** Rounded amount. An unknown one never looks like zero. */
export function ether(wei: string | null): string {
  return wei === null ? t("unknown") : amount(BigInt(wei) / WEI_IN_GWEI, ETHER);
}

export function etherChange(wei: string | null): string {
  return wei === null ? t("unknown") : gain(Number(BigInt(wei) / WEI_IN_GWEI), ETHER);
}

export function partOf({ part }: Pick<SharedMember, "part">): string {
  return amount(part, ETHER);
}

export function paidShape({ paid_wei: paid, part }: SharedMember): ShapeName {
  if (paid === null) return "question";
  if (paid === "0") return "pending";
  return BigInt(paid) === BigInt(part) * WEI_IN_GWEI ? "full" : "half";
}

/** Exact wei of a typed amount, which is zero if it is empty; `null` if it is no number. */
export function weiIn(typed: string): string | null {
  const found = /^(\d{0,4})(?:[.,](\d{1,18}))?$/.exec(typed.trim());
  if (found === null) return null;
  const [, whole = "", decimals = ""] = found;
  return BigInt(whole + decimals.padEnd(18, "0")).toString();
}

/** A wallet has a name only after its trial. */
export function memberName({ name, wallet }: SharedMember): string {
  return name ?? short(wallet);
}

export function namesAt({ members }: SharedStakeView, positions: readonly number[]): string {
  const found = members.filter(({ position }) => positions.includes(position));
  return names(found.map((one) => (one.own ? t("seats.you", { name: memberName(one) }) : memberName(one))));
}

/** Sentence for a page with the figures of the whole validator. */
export function ownShare({ members }: SharedStakeView): string {
  const own = members.find((one) => one.own);
  return own === undefined
    ? t("shared.mine.none")
    : t("shared.mine.share", { part: partOf(own), earned: etherChange(own.earned_wei) });
}
