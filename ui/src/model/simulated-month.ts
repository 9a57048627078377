// Makes up a month of example earnings.

import type { EarnedDay } from "$api";

import { DAY_MS, startOfLastDays } from "./trends.svelte";

export const SIMULATED_DAYS = 30;

/** Attestation rewards of a year on mainnet, relative to the stake. */
const YEARLY_RATE = 0.026;
/** The index of the day that has an outage. */
const OUTAGE_DAY = 9;
/** The fraction of the usual rewards that's earned on the day of the outage. */
const OUTAGE_FACTOR = 0.3;

/**
 * A typical month for this balance, up to today. It has no block proposal, because a validator goes without one in most
 * months. The withdrawal sweep pays out all rewards, so the balance stays.
 */
export function simulatedMonth(balance: string, nowMs: number): EarnedDay[] {
  const firstMs = startOfLastDays(SIMULATED_DAYS, nowMs);
  const usual = (Number(balance) * YEARLY_RATE) / 365;

  return Array.from({ length: SIMULATED_DAYS }, (_, position) => {
    // The sine makes ordinary days vary by up to 2%, without randomness.
    const factor = position === OUTAGE_DAY ? OUTAGE_FACTOR : 1 + Math.sin(position * 1.7) / 50;
    const gwei = Math.round(usual * factor);
    const dayMs = firstMs + position * DAY_MS;
    return {
      from_ms: dayMs,
      since_ms: dayMs,
      earned: { gwei, withdrawn: String(gwei), moved: "0", deposited: "0", unknown_hours: 0 },
    };
  });
}
