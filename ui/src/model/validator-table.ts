import type { Earned, TrendsReply, ValidatorFigures } from "$api";

import { permille } from "./chart";
import { DAY_MS } from "./trends.svelte";
import type { KnownValidator } from "./validator-names";

/** Validator with its figures, which are `null` until the chain knows it. `sinceMs`: start of its earnings. `unknownHours`: time that they lack. */
export type ValidatorRow = KnownValidator & {
  figures: ValidatorFigures | null;
  sinceMs: number | null;
  unknownHours: number;
  /** Whether the earnings of its cluster can contain an estimate. */
  estimated: boolean;
};

/** Value by which each column is sorted. */
const VALUES = {
  name: ({ label }: ValidatorRow) => label,
  index: ({ index }: ValidatorRow) => (index === null ? null : Number(index)),
  state: ({ stage }: ValidatorRow) => stage,
  balance: ({ figures }: ValidatorRow) => (figures === null ? null : Number(figures.balance)),
  earned: ({ figures }: ValidatorRow) => figures?.earned ?? null,
  success: ({ figures }: ValidatorRow) => (figures === null ? null : permille(figures)),
};
export type Column = keyof typeof VALUES;
export type Order = { by: Column; descending: boolean };

/** Whether some rewards are estimated. A node of an earlier version estimates at each deposit and consolidation. */
export function hasEstimate({ deposited, moved, estimated }: Earned): boolean {
  return estimated ?? (Number(deposited) > 0 || Number(moved) > 0);
}

export function validatorRows(validators: readonly KnownValidator[], trends: readonly TrendsReply[]): ValidatorRow[] {
  const entries = trends.flatMap(({ days, validators: all, validators_since_ms: sinceMs }) => {
    const covered = days.filter((day) => day.from_ms + DAY_MS > (sinceMs ?? 0));
    const unknownHours = covered.reduce((sum, day) => sum + day.earned.unknown_hours, 0);
    const estimated = covered.some((day) => hasEstimate(day.earned));
    return all.map((figures) => [figures.index, { figures, sinceMs, unknownHours, estimated }] as const);
  });
  const known = new Map(entries);
  return validators.map((one) => ({
    ...one,
    ...(known.get(one.index ?? "") ?? { figures: null, sinceMs: null, unknownHours: 0, estimated: false }),
  }));
}

const texts = new Intl.Collator("en", { numeric: true });

/** Rows in an order. Those without a value are last in both directions. */
export function sorted(rows: readonly ValidatorRow[], { by, descending }: Order): ValidatorRow[] {
  return rows.toSorted((first, second) => {
    const [one, other] = [VALUES[by](first), VALUES[by](second)];
    if (one === null || other === null) return Number(one === null) - Number(other === null);
    return (typeof one === "number" ? one - Number(other) : texts.compare(one, String(other))) * (descending ? -1 : 1);
  });
}
