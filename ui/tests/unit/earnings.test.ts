import type { Earned, EarnedDay } from "$api";
import { expect, test } from "vitest";

import { isOutage } from "../../src/model/chart";
import { rateDay, rateText, yearlyRate } from "../../src/model/earnings";
import { simulatedMonth } from "../../src/model/simulated-month";
import { DAY_MS } from "../../src/model/trends.svelte";

const ETHER = 1_000_000_000;
/** 3.65% a year on 32 ETH. */
const DAILY = 3_200_000;

/** Days whose rewards are swept at once, each with its differences from that. */
function daysOf(changes: readonly Partial<Earned>[]): EarnedDay[] {
  return changes.map(({ gwei = DAILY, ...rest }, index) => ({
    from_ms: index * DAY_MS,
    since_ms: index * DAY_MS,
    earned: { gwei, withdrawn: String(Math.max(0, gwei)), moved: "0", deposited: "0", unknown_hours: 0, ...rest },
  }));
}
const usual = (length: number, earned: Partial<Earned> = {}): Partial<Earned>[] => Array.from({ length }, () => earned);
const doubled = { gwei: 2 * DAILY };

test.each<[string, Partial<Earned>[], number, number]>([
  ["a partial first and last day", [{ gwei: 9 }, ...usual(5), { gwei: 9 }], 32, 5],
  ["a deposit", [...usual(3), { deposited: String(32 * ETHER) }, ...usual(3, doubled)], 64, 4],
  ["a withdrawal", [...usual(3, doubled), { withdrawn: String(32 * ETHER + DAILY) }, ...usual(3)], 32, 4],
  ["a consolidation", [...usual(3, doubled), { moved: String(32 * ETHER) }, ...usual(3)], 32, 4],
  ["the wait for activation", [...usual(9, { gwei: 0 }), { gwei: 9 }, ...usual(4)], 32, 3],
  ["an exit", [...usual(4), { gwei: 9 }, { gwei: 0 }, { gwei: 0, withdrawn: String(32 * ETHER) }], 0, 3],
  ["a gap before the measured days", [...usual(5, doubled), { unknown_hours: 1 }, ...usual(4)], 32, 3],
])("%s doesn't distort the yearly rate", (_name, changes, ether, days) => {
  const rate = yearlyRate(daysOf(changes), String(ether * ETHER), 0);
  expect(rate?.percent).toBeCloseTo(3.65);
  expect(rate?.days).toBe(days);
});

test("earnings of the time that the node was off count for that whole time", () => {
  const days = daysOf([...usual(2), {}, {}, { gwei: 3 * DAILY }, {}])
    .filter((_, index) => index !== 2 && index !== 3)
    .map((day) => (day.from_ms === 4 * DAY_MS ? { ...day, since_ms: 2 * DAY_MS } : day));
  expect(yearlyRate(days, String(32 * ETHER), 0)?.percent).toBeCloseTo(3.65);
  expect(days.map((_, index) => rateDay(days, index))).not.toContain("high");
});

test.each<[string, Partial<Earned>[], number, number]>([
  ["no days", [], 32, 0],
  ["two full days", usual(4), 32, 0],
  ["a recent gap", [...usual(20), { unknown_hours: 2 }, ...usual(2)], 32, 0],
  ["a period that has just begun", usual(20), 32, 18],
  ["a balance that doesn't fit the days", usual(20), 0, 0],
])("there is no yearly rate with %s", (_name, changes, ether, fromDay) => {
  expect(yearlyRate(daysOf(changes), String(ether * ETHER), fromDay * DAY_MS)).toBeNull();
});

test("penalties give a negative rate", () => {
  const rate = yearlyRate(daysOf(usual(6, { gwei: -DAILY })), String(32 * ETHER), 0);
  expect(rate && rateText(rate)).toBe("−3.6%");
});

test("a simulated month has a mainnet rate, one outage and no block", () => {
  const balance = String(32 * ETHER);
  const days = simulatedMonth(balance, 100 * DAY_MS);
  expect(yearlyRate(days, balance, 0)?.percent).toBeCloseTo(3, 0);
  expect(days.map((_, index) => rateDay(days, index)).filter((rating) => rating !== "usual")).toEqual(["low"]);
});

test.each([
  ["one miss in an hour", 8, 1, false],
  ["a 99.9% day of many validators", 9_990, 10, false],
  ["twenty minutes of an hour", 6, 3, true],
  ["an hour of a day", 216, 9, true],
])("%s is an outage: %i done, %i missed, %s", (_name, done, missed, expected) => {
  expect(isOutage({ done, missed })).toBe(expected);
});
