import type { ChainCheck, ClusterView, DepositQueue, OperatorStatus } from "$api";

import { grouped, howLong } from "../../lib/format";
import { count, t } from "../../lib/messages";
import { operatorName } from "../../model/words";

const DAY_MS = 24 * 60 * 60_000;
const day = new Intl.DateTimeFormat("en-GB", { day: "numeric", month: "long" });
const dayOfYear = new Intl.DateTimeFormat("en-GB", { day: "numeric", month: "long", year: "numeric" });

/** Progress of a deposit: its place in the chain's queue, and about when its validator starts. */
export function queueProgress({ place, active_ms }: DepositQueue, nowMs: number): string {
  const words = place === null ? {} : { place: grouped(place) };
  if (active_ms === null) return place === null ? t("depositQueue.processed") : t("depositQueue.seen", words);
  const left = Math.max(0, active_ms - nowMs);
  if (left < 2 * DAY_MS) {
    return t(place === null ? "depositQueue.processedIn" : "depositQueue.seenIn", {
      ...words,
      left: howLong(Math.max(60_000, left)),
    });
  }
  const date = (left < 300 * DAY_MS ? day : dayOfYear).format(active_ms);
  return t(place === null ? "depositQueue.processedAround" : "depositQueue.seenAround", { ...words, date });
}

/** Whether an operator's node follows the chain, with the next step. */
export function chainWord(seat: OperatorStatus): string {
  return t(`chainCheck.state.${seat.chain}`, { name: operatorName(seat) });
}

/** Results that do not delay a deposit. A program that reports nothing may follow the chain as well. */
const FINE: readonly ChainCheck[] = ["following", "not_reported", "older_version"];

/** Whether a deposit must wait for this operator. */
export function preventsDeposit(seat: OperatorStatus): boolean {
  return !FINE.includes(seat.chain);
}

/** Result for all operators of a cluster. */
export function chainSummary({ seats }: ClusterView): string {
  const waiting = seats.filter(preventsDeposit).length;
  if (waiting > 0) return count("chainCheck.missing", waiting);
  return seats.every((seat) => seat.chain === "following")
    ? t("chainCheck.all", { n: seats.length })
    : t("chainCheck.someUnknown");
}
