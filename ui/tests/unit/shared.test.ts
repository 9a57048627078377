import { readFileSync } from "node:fs";

import type { SharedMember } from "$api";
import texts from "$messages";
import { assert, expect, test } from "vitest";

import { FakeBackend } from "../../src/backend/fake/backend";
import { HeldClock } from "../../src/backend/fake/clocks";
import { SCENARIOS } from "../../src/backend/fake/scenarios";
import { FakeSharedStake, type SharedScene } from "../../src/backend/fake/shared-stake";
import { World } from "../../src/backend/fake/world";
import { Toasts } from "../../src/model/toasts.svelte";
import { describeFee, dustNote, feeWarning, isDustPayout } from "../../src/screens/shared/fees";
import { awaitsFinality, nextActions, rareOffers } from "../../src/screens/shared/offers";
import { SharedOrder } from "../../src/screens/shared/order.svelte";
import { rowsIn } from "../../src/screens/shared/planned";
import { receiptTime } from "../../src/screens/shared/receipts";
import { weiIn } from "../../src/screens/shared/words";

test("parts begin equal, and again after the number of seats changes", () => {
  const parts = (typed: string, members: number): string =>
    rowsIn({ wallets: "", parts: typed }, members)
      .map(({ part }) => part)
      .join(" ");
  expect(parts("", 4)).toBe("8 8 8 8");
  expect(parts("10\n6\n8\n8", 3)).toBe("10.668 10.666 10.666");
});

test("an assignment is exact to the wei", () => {
  expect(["8,000000000000000001", "", "-1", "1e3"].map(weiIn)).toEqual(["8000000000000000001", "0", null, null]);
});

const SEND = { kind: "execute", hash: "0x" } as const;
const NO_ANSWERS = { assignment: false, doubt: false, wallet: null, replaced: null };

test.each([
  [undefined, texts["shared.fee.unknown"]],
  ["0", texts["shared.fee.unknown"]],
  ["7", "About 0.000000001 ETH"],
  ["134000000000000", "About 0.00013 ETH"],
])("a fee of %s wei never looks like zero", (fee, expected) => {
  const stake = new FakeSharedStake("execute", "");
  const reply = stake.prepare({ cluster: null, action: SEND, seen: null, confirmations: NO_ANSWERS });
  delete reply.fee_wei;

  expect(describeFee(SEND, fee === undefined ? reply : { ...reply, fee_wei: fee })).toContain(expected);
});

test("sending warns if the fee is above the payout", () => {
  const stake = new FakeSharedStake("signing", "");
  const reply = stake.prepare({ cluster: null, action: SEND, seen: null, confirmations: NO_ANSWERS });

  const costly = { ...reply, fee_wei: "2000000000000000000" };
  const small = reply.transfers.slice(0, 1).map((transfer) => ({ ...transfer, amount_wei: "10000000000000000" }));

  expect(feeWarning(stake.view(), SEND, { ...reply, transfers: small })).toBeNull();
  expect(feeWarning(stake.view(), SEND, { ...costly, transfers: small })).toMatch(/2 ETH.*0\.01 ETH/);
  expect(feeWarning(stake.view(), SEND, costly), "a false gas price can't discourage paying out 1 ETH").toBeNull();
});

test("dust isn't recommended with an unknown fee either, but no fee is claimed", () => {
  const dust = new FakeSharedStake("dust", "").view();
  const rewards = new FakeSharedStake("staking", "").view();
  expect(dustNote(dust)).toMatch(/0.00013 ETH.*0.00008 ETH/);

  delete dust.payout_fee_wei;
  delete rewards.payout_fee_wei;
  expect([isDustPayout(dust), dustNote(dust), isDustPayout(rewards)]).toEqual([true, null, false]);
});

test("an absurd fee discourages neither a large payout nor the last one", () => {
  const absurd = { payout_fee_wei: String(100n * 10n ** 18n) };
  const rewards = new FakeSharedStake("staking", "").view();
  const dust = new FakeSharedStake("dust", "").view();

  expect(isDustPayout({ ...rewards, ...absurd })).toBe(false);
  expect(isDustPayout({ ...dust, ...absurd, step: "exited" })).toBe(false);
});

test("a payment that isn't finalized is a wait only if it holds up the deposit", () => {
  const shared = { ...new FakeSharedStake("deposit", "").view(), finalizing_since_ms: 1 };
  expect(awaitsFinality(shared)).toBe(false);
  expect(awaitsFinality({ ...shared, offers: [{ kind: "deposit", refusal: "Not finalized." }] })).toBe(true);
});

test.each([null, Number.MAX_SAFE_INTEGER])("a receipt with the time %s names its block", (time) => {
  const [receipt] = new FakeSharedStake("staking", "").view().history ?? [];
  assert(receipt !== undefined);
  expect(receiptTime({ ...receipt, at_ms: time, block: 1_234 })).toBe("Block 1,234");
});

const OVERPAID = { overpaid_wei: "1000000000000000" };

test.each<[string, SharedScene, Partial<SharedMember>, string[]]>([
  ["before the deposit", "deposit", OVERPAID, ["deposit", "refund_excess"]],
  ["while staking", "staking", OVERPAID, ["refund_excess", "payout"]],
  ["after the exit", "exited", OVERPAID, ["payout", "refund_excess"]],
  ["in a changed Safe", "acknowledged", OVERPAID, ["refund_excess", "payout"]],
  ["below 0.001 ETH", "staking", { overpaid_wei: "999999999999999" }, ["payout"]],
  ["that is only possible", "unknown", {}, ["deposit"]],
  ["and an open proposal", "signing", OVERPAID, []],
  ["and an open question", "claim", OVERPAID, []],
])("the next actions with an overpayment %s", (_, scene, money, expected) => {
  const shared = new FakeSharedStake(scene, "").view();
  const refund = { kind: "refund_excess", refusal: null } as const;
  shared.offers.unshift(refund);
  shared.members = shared.members.map((member) => (member.position === 0 ? { ...member, ...money } : member));

  expect(nextActions(shared).map(({ kind }) => kind)).toEqual(expected);
  expect(rareOffers(shared)).toContainEqual(refund);
});

test.each([
  ["that stayed in the window", { isAllowed: true, leaves: false }, false],
  ["for another chain", { isAllowed: false, leaves: false }, false],
  ["that a wallet may have", { isAllowed: true, leaves: true }, true],
])("whether a payment %s blocks another", async (_, { isAllowed, leaves }, blocks) => {
  const [world, clock] = [new World(), new HeldClock()];
  SCENARIOS["shared-pay"](world);
  const backend = new FakeBackend(world, clock);
  const order = new SharedOrder({ backend, toasts: new Toasts(clock) }, world.clusters[0]?.id ?? "");
  await order.explain({ kind: "pay" });
  const read = order.step;
  assert(read.kind === "explained");
  await order.confirm(read, { assignment: false, wallet: null, replaced: null, doubt: false }, () => isAllowed);
  expect(order.step.kind).toBe(isAllowed ? "sending" : "explained");
  order.leave(leaves);
  order.close();
  expect((await backend.call("shared_stake", { cluster: null })).payment !== null).toBe(blocks);
});

test("the form gives the node's reason against Mainnet", () => {
  expect(readFileSync("messages/en.node.json", "utf8")).toContain(texts["shared.planning.mainnet"]);
});
