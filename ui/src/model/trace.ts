// A node takes each duty through five stages: it fetches the data, agrees on it with the other operators, signs it,
// collects their partial signatures, and submits the result. A duty's `trace` has the time of each stage.

import type { DutyRecord, DutyStage } from "$api";

export const STAGES = ["fetch", "agree", "sign", "collect", "submit"] as const satisfies readonly DutyStage[];

/** Result of a stage. */
export type Step =
  | { stage: DutyStage; kind: "passed"; atMs: number | null }
  | { stage: DutyStage; kind: "failed" }
  | { stage: DutyStage; kind: "pending" }
  | { stage: DutyStage; kind: "unreached" };

/**
 * Returns the result of each stage. `fetch` has no time until the duty has finished, so a stage also counts as passed
 * if a later one has a time.
 */
export function steps(duty: DutyRecord): Step[] {
  const { trace, outcome } = duty;
  const times: Record<DutyStage, number | null> = {
    fetch: trace.fetched_ms,
    agree: trace.agreed_ms,
    sign: trace.signed_ms,
    collect: trace.complete_ms,
    submit: trace.sent_ms,
  };
  const failedIndex = outcome.kind === "missed" ? STAGES.indexOf(outcome.stage) : null;
  const lastTimedIndex = Math.max(-1, ...STAGES.map((stage, index) => (times[stage] === null ? -1 : index)));

  return STAGES.map((stage, index): Step => {
    if (failedIndex === index) return { stage, kind: "failed" };
    if (failedIndex !== null && index > failedIndex) return { stage, kind: "unreached" };
    if (failedIndex !== null || outcome.kind === "sent" || index <= lastTimedIndex) {
      return { stage, kind: "passed", atMs: times[stage] };
    }
    return index === lastTimedIndex + 1 ? { stage, kind: "pending" } : { stage, kind: "unreached" };
  });
}
