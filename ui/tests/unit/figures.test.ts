import { expect, test } from "vitest";

import { START_MS } from "../../src/backend/fake/clocks";
import { ETHER } from "../../src/backend/fake/earnings";
import { trends } from "../../src/backend/fake/trends";
import { facts, guild } from "../../src/backend/fake/world";
import { linePath, ticks, timeSpan } from "../../src/components/plot/scale";
import { earningsCsv, validatorsCsv } from "../../src/model/csv";
import { sorted, validatorRows } from "../../src/model/validator-table";

const known = facts(guild())
  .validators.slice(0, 3)
  .map((one, at) => ({ ...one, cluster: "0x1", label: ["=1+1", null, "Home, 2"][at] ?? null }));
const rows = validatorRows(
  [...known, ...known.slice(0, 1).map((one) => ({ ...one, index: null, label: null }))],
  [trends(guild(), true, START_MS)],
);

test("an axis has round values that cover the range", () => {
  expect([ticks(0, 0.0087, 2), ticks(91.2, 100, 4), ticks(-0.3, 0.7, 4), ticks(0, 0, 2)]).toEqual([
    [0, 0.005, 0.01],
    [90, 95, 100],
    [-0.5, 0, 0.5, 1],
    [0, 0.5],
  ]);
});

test("a line has a gap where a value or a step is missing", () => {
  const points = [
    [0, 1],
    [1, 2],
    [2, null],
    [3, 4],
    [5, 6],
  ].map(([at, value]) => ({ at: at ?? 0, values: [value ?? null] }));
  expect(linePath(points, 0, 1, (at, value) => `${at} ${value}`)).toBe("M0 1L1 2M3 4M5 6");
});

test("validators without a value are last in both directions", () => {
  const order = (descending: boolean): (string | null)[] =>
    sorted(rows, { by: "earned", descending }).map(({ index }) => index);
  expect(order(false)).toEqual(["1290002", "1290001", "1290000", null]);
  expect(order(true)).toEqual(["1290000", "1290001", "1290002", null]);
});

test("a name stays text in a spreadsheet, and amounts are exact", () => {
  const lines = validatorsCsv(rows, ETHER).split("\r\n");
  expect(lines[1]).toMatch(
    /^'=1\+1,1290000,0x\w+,0x\w+,active,ETH,32\.0107,0\.18423,2026-08-23T00:00:00.000Z,0,6750,0,$/,
  );
  expect(lines[3]).toMatch(/^"Home, 2",/);
  expect(lines[4]).toMatch(/,ETH,,,,,,,$/);
});

test("a loss is a negative number in a spreadsheet", () => {
  const day = {
    from_ms: 86_400_000,
    since_ms: 3_600_000,
    earned: { gwei: -15_839, withdrawn: "16300001", deposited: "0", moved: "0", unknown_hours: 2 },
  };
  expect(earningsCsv([day], ETHER).split("\r\n")[1]).toBe(
    "1970-01-02,ETH,-0.000015839,0.016300001,0,0,2,1970-01-01T01:00:00.000Z,Incomplete: up to 2 hours of rewards and withdrawals are missing.",
  );
});

test("the export of a shared stake adds the member's part to the usual columns", () => {
  const earned = { gwei: -32_001, withdrawn: "32016000000", deposited: "0", moved: "0", unknown_hours: 0 };
  const days = [{ from_ms: 0, since_ms: 0, earned }];
  const members = [
    { own: false, part: "27000000000" },
    { own: true, part: "5000000000" },
  ];
  const [head = "", row = ""] = earningsCsv(days, ETHER).split("\r\n");
  expect(earningsCsv(days, ETHER, members).split("\r\n")).toEqual([
    `${head},my_part,my_earned,my_withdrawn_to_safe`,
    `${row},5,-0.000005,5.0025`,
  ]);
});

test("an export with unknown hours says so in the file", () => {
  const reply = trends(guild(), true, START_MS);
  const days = reply.days.map((day, at) => ({ ...day, earned: { ...day.earned, unknown_hours: at < 2 ? 5 : 0 } }));
  expect(validatorsCsv(validatorRows(known, [{ ...reply, days }]), ETHER)).toContain(
    "000Z,10,6750,0,Incomplete: up to 10 hours of rewards and withdrawals are missing.",
  );
  expect(earningsCsv(days, ETHER).match(/Incomplete/g)).toHaveLength(2);
});

test.each([
  ["1000000000", false],
  ["0", true],
])("an export of a day with %s Gwei of deposits has the node's mark: %s", (deposited, estimated) => {
  const earned = { gwei: 9, withdrawn: "0", deposited, moved: "0", unknown_hours: 0, estimated };
  expect(earningsCsv([{ from_ms: 0, since_ms: 0, earned }], ETHER).includes("Estimated: ")).toBe(estimated);
});

test("an export marks the day that has an estimate", () => {
  const reply = trends(guild(), true, START_MS);
  const days = reply.days.map((day, at) => ({
    ...day,
    earned: { ...day.earned, estimated: at === 1 },
  }));
  expect(earningsCsv(days, ETHER).match(/,"Estimated: /g)).toHaveLength(1);
  expect(validatorsCsv(validatorRows(known, [{ ...reply, days }]), ETHER)).toContain(',"Estimated: ');
});

test.each([
  [[], 0, 10],
  [[290], 290, 300],
  [[100, 110, 290], 100, 300],
])("the time axis of points at %j runs from %i to %i", (starts, from, until) => {
  const points = starts.map((at) => ({ at, values: [1] }));
  expect(timeSpan(points, 10)).toEqual({ from, until });
});
