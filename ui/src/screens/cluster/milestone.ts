import type { ClusterView, Coin, PaidBack } from "$api";

import { grouped } from "../../lib/format";
import { t } from "../../lib/messages";
import { amount, change } from "../../lib/money";
import { DAY_MS } from "../../model/trends.svelte";

export type Milestone = { kind: "duty" | "block" | "payout"; title: string; sentence: string; figure?: string };

/** Duties until which the first one is news. */
const FEW = 8;
const BLOCK_IS_NEWS_MS = 7 * DAY_MS;

/** Payout of a cluster that has ended. An earlier one does not count while any stake is locked. */
export function wholePayout({ stage, earnings }: Pick<ClusterView, "stage" | "earnings">): PaidBack | undefined {
  return stage === "exited" && earnings.balance === "0" ? earnings.paid_back : undefined;
}

/** Latest event of a cluster that Home celebrates. `hasWaited`: the window saw the cluster before its first duty. */
export function milestoneOf(
  { stage, earnings, seats, strip, shared }: ClusterView,
  { coin, nowMs, hasWaited }: { coin: Coin; nowMs: number; hasWaited: boolean },
): Milestone | null {
  const [paid, block] = [wholePayout({ stage, earnings }), earnings.first_block];
  if (stage === "exited") {
    if (paid === undefined || shared !== undefined) return null;
    return { kind: "payout", title: t("milestone.payout"), figure: amount(paid.gwei, coin), sentence: paid.sentence };
  }
  if (block !== undefined && nowMs - block.at_ms < BLOCK_IS_NEWS_MS) {
    return {
      kind: "block",
      title: t("milestone.block"),
      sentence: t("milestone.blockText", { n: seats.length, slot: grouped(block.slot) }),
      ...(block.gwei !== null && shared === undefined && { figure: change(Number(block.gwei), coin) }),
    };
  }
  if (!hasWaited || strip.length >= FEW || !strip.some(({ mark }) => mark === "done")) return null;
  return { kind: "duty", title: t("firstDuty.title"), sentence: t("firstDuty.text", { n: seats.length }) };
}
