import type { Coin } from "$api";
import { expect, test } from "vitest";

import { ETHER } from "../../src/backend/fake/earnings";
import { amount, change } from "../../src/lib/money";
import { amountIn, gweiIn, unitOf } from "../../src/model/currency";

const GNO: Coin = { symbol: "GNO", gwei: 32_000_000_000 };

test("the stake of a Gnosis validator is one GNO", () => {
  expect([amount("32000000000", GNO), change(32_000_000, GNO)]).toEqual(["1 GNO", "+0.001 GNO"]);
});

test("a change has a sign", () => {
  expect([16_000_000, 0, -15_839].map((gwei) => change(gwei, ETHER))).toEqual([
    "+0.016 ETH",
    "+0 ETH",
    "−0.000016 ETH",
  ]);
});

test.each([
  ["hoodi", " 8 ", "8000000000"],
  ["mainnet", "1.5", "1500000000"],
  ["mainnet", "0.000000001", "1"],
  ["gnosis", "1", "32000000000"],
  ["gnosis", "0.25", "8000000000"],
  ["mainnet", "0", null],
  ["mainnet", "", null],
  ["mainnet", "1,5", "1500000000"],
  ["gnosis", "0,25", "8000000000"],
  ["mainnet", "1,", null],
  ["mainnet", "1.000,5", null],
  ["mainnet", "1,000.5", null],
  ["mainnet", "-1", null],
  ["mainnet", "1,1", "1100000000"],
  ["mainnet", "2015.000000007", "2015000000007"],
  ["mainnet", "0.0000000001", null],
  ["mainnet", "0,0", null],
  ["mainnet", "1e3", null],
])("on %s, a typed amount of %j is %s Gwei", (network, typed, gwei) => {
  expect(gweiIn(network, typed)).toBe(gwei);
  if (gwei !== null) expect(amountIn(network, gwei)).toBe(`${typed.trim().replace(",", ".")} ${unitOf(network)}`);
});
