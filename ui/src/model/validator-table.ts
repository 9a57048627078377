import type { TrendsReply, ValidatorFigures } from "$api";

import { permille } from "./chart";
import { DAY_MS } from "./trends.svelte";
import type { KnownValidator } from "./validator-names";

/** A row in the table of validators. */
export type ValidatorRow = KnownValidator & {
  /** The balance, earnings and duty counts, or `null` until the validator is on the chain. */
  figures: ValidatorFigures | null;
  /** The start of the period that the earnings cover. */
  sinceMs: number | null;
  /** The hours in that period whose earnings are unknown. */
  unknownHours: number;
  /** Whether the earnings of its cluster can contain an estimate. */
  estimated: boolean;
};

/** Value by which each column is sorted. */
const SORT_VALUES = {
  name: ({ label }: ValidatorRow) => label,
  index: ({ index }: ValidatorRow) => (index === null ? null : Number(index)),
  state: ({ stage }: ValidatorRow) => stage,
  balance: ({ figures }: ValidatorRow) => (figures === null ? null : Number(figures.balance)),
  earned: ({ figures }: ValidatorRow) => figures?.earned ?? null,
  success: ({ figures }: ValidatorRow) => (figures === null ? null : permille(figures)),
};
export type Column = keyof typeof SORT_VALUES;
export type Order = { by: Column; descending: boolean };

/** Joins validators with their figures. `trends` has one reply per cluster. */
export function validatorRows(validators: readonly KnownValidator[], trends: readonly TrendsReply[]): ValidatorRow[] {
  const entries = trends.flatMap(({ days, validators: all, validators_since_ms: sinceMs }) => {
    const covered = days.filter((day) => day.from_ms + DAY_MS > (sinceMs ?? 0));
    const unknownHours = covered.reduce((sum, day) => sum + day.earned.unknown_hours, 0);
    const estimated = covered.some((day) => day.earned.estimated === true);
    return all.map((figures) => [figures.index, { figures, sinceMs, unknownHours, estimated }] as const);
  });
  const byIndex = new Map(entries);
  return validators.map((one) => ({
    ...one,
    ...(byIndex.get(one.index ?? "") ?? { figures: null, sinceMs: null, unknownHours: 0, estimated: false }),
  }));
}

const collator = new Intl.Collator("en", { numeric: true });

/** Sorts the rows. Those without a value come last in both directions. */
export function sorted(rows: readonly ValidatorRow[], { by, descending }: Order): ValidatorRow[] {
  return rows.toSorted((first, second) => {
    const [one, other] = [SORT_VALUES[by](first), SORT_VALUES[by](second)];
    if (one === null || other === null) return Number(one === null) - Number(other === null);

    const ascending = typeof one === "number" ? one - Number(other) : collator.compare(one, String(other));
    return descending ? -ascending : ascending;
  });
}
