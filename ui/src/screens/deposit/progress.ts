// Texts for the Deposit page: a deposit's progress through the queue, and whether the operators' nodes are synced.

import { ALLOWS_DEPOSIT, type ClusterView, type DepositQueue, type OperatorStatus } from "$api";

import { grouped, howLong } from "../../lib/format";
import { count, t } from "../../lib/messages";
import { operatorName } from "../../model/words";

const DAY_MS = 24 * 60 * 60_000;
const dateWithoutYear = new Intl.DateTimeFormat("en-GB", { day: "numeric", month: "long" });
const dateWithYear = new Intl.DateTimeFormat("en-GB", { day: "numeric", month: "long", year: "numeric" });

/**
 * Describes a deposit's position in the queue, and roughly when its validator will activate. `place` is `null` once the
 * chain has processed the deposit.
 */
export function queueProgress({ place, active_ms }: DepositQueue, nowMs: number): string {
  const placeParams = place === null ? {} : { place: grouped(place) };
  if (active_ms === null) return place === null ? t("depositQueue.processed") : t("depositQueue.seen", placeParams);

  const remainingMs = Math.max(0, active_ms - nowMs);
  if (remainingMs < 2 * DAY_MS) {
    return t(place === null ? "depositQueue.processedIn" : "depositQueue.seenIn", {
      ...placeParams,
      left: howLong(Math.max(60_000, remainingMs)),
    });
  }

  // A date that's almost a year away would be ambiguous without its year.
  const date = (remainingMs < 300 * DAY_MS ? dateWithoutYear : dateWithYear).format(active_ms);
  return t(place === null ? "depositQueue.processedAround" : "depositQueue.seenAround", { ...placeParams, date });
}

/** Describes whether an operator's node is synced, including what to do next. */
export function chainWord(seat: OperatorStatus, textOf = t): string {
  const name = operatorName(seat);
  const state = textOf(`common.chainCheck.${seat.chain}`, { name });
  const needsOperator = !seat.me && (seat.chain === "offline" || seat.chain === "no_execution");
  return needsOperator ? `${state} ${textOf("deposit.checkWith", { name })}` : state;
}

/** Whether a deposit has to wait because this operator's node isn't ready for duties. */
export function preventsDeposit(seat: OperatorStatus): boolean {
  return !ALLOWS_DEPOSIT.includes(seat.chain);
}

/** Summarizes in one line whether all of a cluster's nodes are synced. */
export function chainSummary({ seats }: ClusterView): string {
  const waiting = seats.filter(preventsDeposit).length;
  if (waiting > 0) return count("chainCheck.missing", waiting);
  return seats.every((seat) => seat.chain === "following")
    ? t("chainCheck.all", { n: seats.length })
    : t("chainCheck.someUnknown");
}
