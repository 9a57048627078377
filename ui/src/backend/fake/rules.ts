import type { Alert, Check, DiversityView, DutyOutcome, EarningsView, Health, SetupStep } from "$api";

import lines from "./cases.jsonl?raw";

/** Result of each rule. `tests/fake_node` of hearth-status reads the facts of the cases, and writes their results. */
type Results = {
  alert: Pick<Alert, "title" | "text" | "action" | "why" | "steps" | "waiting">;
  check: Check;
  diversity: DiversityView;
  earnings: Pick<EarningsView, "headline" | "sentence">;
  health: Health;
  miss: DutyOutcome;
  step: SetupStep;
};
type Case = { rule: keyof Results; facts: object; result: unknown };

const CASES = lines
  .trim()
  .split("\n")
  .map((line) => JSON.parse(line) as Case);
const RESULTS = new Map(CASES.map(({ rule, facts, result }) => [lineOf(rule, facts), JSON.stringify(result)]));

/** Lines that `cases.jsonl` lacks. Each one fails the tests. */
export const missingCases = new Set<string>();

/** Result of a real rule for these facts. `texts` replace its placeholders, such as `$url`. */
export function resultOf<R extends keyof Results>(
  rule: R,
  facts: object,
  texts: Record<string, string | null | undefined> = {},
): Results[R] {
  const line = lineOf(rule, facts);
  const result = RESULTS.get(line) ?? substitute(rule, line);
  const escaped = (placeholder: string, name: string): string =>
    JSON.stringify(texts[name] ?? placeholder).slice(1, -1);
  return JSON.parse(result.replace(/\$(\w+)/g, escaped)) as Results[R];
}

/** Reports a missing case. The result of another one keeps the window open. */
function substitute(rule: keyof Results, line: string): string {
  if (!missingCases.has(line)) console.error(`cases.jsonl lacks this line; see ui/README.md\n${line}`);
  missingCases.add(line);
  return JSON.stringify(CASES.find((known) => known.rule === rule)?.result);
}

function lineOf(rule: keyof Results, facts: object): string {
  return `{"rule":"${rule}","facts":${JSON.stringify(facts, withSortedKeys)}}`;
}

function withSortedKeys(_key: string, value: unknown): unknown {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([one], [other]) => (one < other ? -1 : 1)));
}
