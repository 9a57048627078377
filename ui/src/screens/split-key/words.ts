import type { ClusterView, SplitSummary, SplitView, TrialView } from "$api";

import { dateText, names, when } from "../../lib/format";
import { t } from "../../lib/messages";
import { operatorName } from "../../model/words";

export function namesOf(cluster: ClusterView, operators: readonly number[]): string {
  return names(cluster.seats.filter(({ number }) => operators.includes(number)).map(operatorName));
}

/** An offer's dates come from another operator, and `Date` refuses very large ones. */
const date = (ms: number): string => dateText(new Date(Math.min(ms, 8.64e15)).toISOString());

export function lifetimeText({ from_ms, until_ms }: Pick<SplitSummary, "from_ms" | "until_ms">): string {
  return t("splitKey.lifetime", { from: date(from_ms), until: date(until_ms) });
}

type Stage = "otherKey" | "accepting" | "tables" | "trial" | "takeover" | "ready" | "signing" | "ended";

export function stageOf(split: SplitView, cluster: ClusterView, nowMs: number): Stage {
  const { is_ready, epochs } = split.signing;
  if (split.has_registered_key === false) return "otherKey";
  if (!is_ready) {
    if (split.operators.length < cluster.seats.length) return "accepting";
    return split.operators.some(({ table_percent }) => table_percent < 100) ? "tables" : "trial";
  }

  if (epochs === null) return "takeover";
  if (nowMs < epochs.from_ms) return "ready";
  return nowMs < epochs.until_ms ? "signing" : "ended";
}

/** What the last trial signature showed about an operator, or `null` if all is well. */
export function trialProblem(trial: TrialView, operator: number, name: string, nowMs: number): string | null {
  const found = trial.operators.find(({ number }) => number === operator);
  if (found?.sits_out === true)
    return found.until_ms === null
      ? t("splitKey.trial.sitsOut", { name })
      : t("splitKey.trial.sitsOutUntil", { name, until: when(found.until_ms, nowMs) });
  if (found?.proven !== true) return t("splitKey.trial.unproven", { name });
  return found.only_attests ? t("splitKey.trial.onlyAttests", { name }) : null;
}
