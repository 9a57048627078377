import type { TrendsReply, ValidatorFigures } from "$api";

import { permille } from "./chart";
import { DAY_MS } from "./trends.svelte";
import type { KnownValidator } from "./validator-names";

/** Validator with its figures, which are `null` until the chain knows it. `sinceMs`: start of its earnings. `unknownHours`: time that they lack. */
export type ValidatorRow = KnownValidator & {
  figures: ValidatorFigures | null;
  sinceMs: number | null;
  unknownHours: number;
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

export function validatorRows(validators: readonly KnownValidator[], trends: readonly TrendsReply[]): ValidatorRow[] {
  const entries = trends.flatMap(({ days, validators: all, validators_since_ms: sinceMs }) => {
    const unknownHours = days.reduce(
      (sum, day) => sum + (day.from_ms + DAY_MS > (sinceMs ?? 0) ? day.earned.unknown_hours : 0),
      0,
    );
    return all.map((figures) => [figures.index, { figures, sinceMs, unknownHours }] as const);
  });
  const known = new Map(entries);
  return validators.map((one) => ({
    ...one,
    ...(known.get(one.index ?? "") ?? { figures: null, sinceMs: null, unknownHours: 0 }),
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
