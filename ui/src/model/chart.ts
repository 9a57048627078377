import type { NetworkView, Tally } from "$api";

/** The share of duties that are known to be done, in thousandths, or `null` if there were no duties. */
export function permille({
  done,
  missed,
  unknown = 0,
}: Pick<Tally, "done" | "missed"> & Partial<Pick<Tally, "unknown">>): number | null {
  const all = done + missed + unknown;
  return all === 0 ? null : Math.floor((done * 1_000) / all);
}

/** An outage needs at least this many missed duties. */
const OUTAGE_MISSES = 3;
/** The missed duties must also be at least this percentage of all duties. 4% is about one hour of a day. */
const OUTAGE_PERCENT = 4;

/** Whether more duties were missed than a healthy cluster misses now and then. */
export function isOutage({ done, missed }: Pick<Tally, "done" | "missed">): boolean {
  return missed >= OUTAGE_MISSES && 100 * missed >= OUTAGE_PERCENT * (done + missed);
}

/** First slot after a moment. All earlier duties have a lower slot. */
export function slotAfter(ms: number, { genesis_ms, slot_ms }: NetworkView): string {
  return String(Math.max(0, Math.floor((ms - genesis_ms) / slot_ms) + 1));
}

/** Percentage such as "99.4%", rounded down, so that only a perfect result is 100. */
export function percent(thousandths: number | null): string {
  if (thousandths === null) return "–";
  return thousandths % 10 === 0 ? `${thousandths / 10}%` : `${(thousandths / 10).toFixed(1)}%`;
}

/** Formats thousandths of a slot, such as "1.25". Rounds up, so that only a perfect inclusion delay shows as 1. */
export function slots(thousandths: number | null): string {
  if (thousandths === null) return "–";
  return thousandths % 1_000 === 0 ? String(thousandths / 1_000) : (Math.ceil(thousandths / 10) / 100).toFixed(2);
}
