import { expect, test } from "vitest";

import type { VoteStep } from "$api";

import { indexesIn, sharePoints } from "../../src/model/compared";

const nothing = {
  votes: 0,
  on_time: 0,
  network_votes: 0,
  network_on_time: 0,
  rewarded: 0,
  earned: 0,
  ideal: 0,
  saved: 0,
  stake: 0,
};
const step = (from_ms: number, votes: number, on_time: number): VoteStep => ({
  from_ms,
  sums: { ...nothing, votes, on_time, network_votes: votes * 1_000, network_on_time: votes * 989 },
});

test("a step without votes is no point of the chart", () => {
  const points = sharePoints([step(0, 200, 199), { from_ms: 1, sums: { ...nothing, rewarded: 9 } }, step(2, 100, 100)]);
  expect(points).toEqual([
    { from_ms: 0, ours: 99.5, network: 98.9 },
    { from_ms: 2, ours: 100, network: 98.9 },
  ]);
});

test("indexes are read from a typed list", () => {
  expect(indexesIn(" 1234567, 8;9\n8 x7 -1 ")).toEqual(["1234567", "8", "9"]);
  expect(indexesIn("")).toEqual([]);
});
