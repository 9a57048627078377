// Adapts an alert's steps to the user's own computers. The node writes them as if every operator were another person.

import type { Alert, ClusterView, RunbookStep } from "$api";

import { count } from "../lib/messages";
import { missingOperators, noteFor } from "./share";
import { operatorName } from "./words";

/** How the steps that address other operators begin, by their key in the node's catalog. Steps have no IDs. */
export const STEP_OPENINGS = {
  "runbook.write": "Message ",
  "runbook.call": "Call them ",
  "runbook.askOthers": "Ask the other operators whether they know what happened",
};

/** An alert's steps, with advice to check the seats in `own` instead of messaging them. Other steps are unchanged. */
export function stepsFor(
  { kind, steps }: Pick<Alert, "kind" | "steps">,
  cluster: ClusterView,
  nowMs: number,
  own: readonly number[],
): RunbookStep[] {
  const others = cluster.seats.filter(({ me }) => !me);
  // An alert outlasts its cause, so the operators that it names may already be back.
  const missing = others.filter((seat) =>
    kind.code === "not_signing"
      ? kind.missing.includes(operatorName(seat)) || missingOperators(cluster).includes(seat)
      : "seat" in kind && kind.seat === seat.number,
  );
  const { check, text, names, operators } = noteFor(missing, cluster, nowMs, own);
  const hasFriends = others.some(({ number }) => !own.includes(number));
  if (check === null && hasFriends) return steps;

  return steps.flatMap((step): RunbookStep[] => {
    const is = (key: keyof typeof STEP_OPENINGS): boolean => step.say.startsWith(STEP_OPENINGS[key]);
    if (is("runbook.call")) return text === null ? [] : [step];
    if (is("runbook.askOthers")) return hasFriends ? [step] : [];
    if (!is("runbook.write")) return [step];

    const advice: RunbookStep[] = check === null ? [] : [{ say: check, done: null, then: null }];
    if (text === null) return advice;
    return [...advice, { say: count("alert.ask", operators, { names }), done: null, then: { kind: "copy", text } }];
  });
}
