import type { SsvChange, SsvCluster, SsvReply, SsvTask } from "$api";
import { describe, expect, test } from "vitest";

import type { Backend } from "../../src/backend/backend";
import { HeldClock } from "../../src/backend/fake/clocks";
import { operatorsOf, watchedFor } from "../../src/backend/fake/ssv";
import { numberedSeat } from "../../src/model/ssv-directory.svelte";
import { SsvModel } from "../../src/model/ssv.svelte";
import { hasArrived } from "../../src/screens/fees/change";
import { enteredParts, isUsable, numbersIn, textsIn, ssvNetwork, toggled } from "../../src/screens/ssv/choice";
import { clusterWords, dutyWords, urgentFirst } from "../../src/screens/ssv/words";

test.each<[string, number[]]>([
  ["", []],
  ["220, 12", [12, 220]],
  ["12 12\n13", [12, 13]],
  ["12=LS0tLS1CRUdJTg== 7", [7, 12]],
  ["twelve, -3, 1.5", []],
])("the operators in %j", (text, expected) => {
  expect(numbersIn(text)).toEqual(expected);
});

test("an operator is added and removed without changing the others", () => {
  expect(toggled("12=LS0t", 13)).toBe("12=LS0t, 13");
  expect(toggled("12=LS0t, 120, 13", 12)).toBe("120, 13");
});

test("operators are usable only if the node has checked exactly these", () => {
  const four = [12, 220, 221, 223];
  expect(isUsable(operatorsOf(four), four)).toBe(true);
  expect(isUsable(operatorsOf(four), [12, 220, 221])).toBe(false);
  expect(isUsable(operatorsOf([12]), [12])).toBe(false);
  expect(isUsable(operatorsOf([]), [])).toBe(false);
  expect(isUsable(null, four)).toBe(false);
});

test.each<[string, Record<string, string>]>([
  ['{"12":"https://a","13":7}', { 12: "https://a" }],
  ["{", {}],
  ["null", {}],
])("stored addresses %j", (text, expected) => {
  expect(textsIn(text)).toEqual(expected);
});

test("an empty field does not replace a part that the node knows", () => {
  const entered = enteredParts([8, 9], (operator, on) => (operator === 9 && on === "country" ? " Peru " : " "));
  expect(entered).toEqual([{ operator: 9, on: "country", value: "Peru" }]);
});

test("a network without SSV Network leads to the test network", () => {
  expect([ssvNetwork("mainnet"), ssvNetwork("gnosis"), ssvNetwork(null)]).toEqual(["mainnet", "hoodi", "hoodi"]);
});

test("each state of registered validators has its own sentence", () => {
  const [cluster] = watchedFor("0x", 0).clusters;
  if (cluster === undefined) throw new Error("the fake has validators");
  const words = (change: Partial<SsvCluster>): string => clusterWords({ ...cluster, ...change });
  expect(words({ runway_days: 1 })).toContain("paid for one day");
  expect(words({ runway_days: null })).toContain("no fees to pay");
  expect(words({ state: "liquidated", runway_days: null })).toContain("have stopped");
  expect(words({ left: [12] })).toContain("paid for");
  expect(words({ left: [12, 220] })).toContain("can't sign");
  expect(words({ state: "empty", runway_days: null })).toContain("a balance, but no validators");
  const duties = { pubkey: "0x", attested: 7, due: 8 };
  const states = ["unknown", "waiting", "active", "exited"] as const;
  expect(new Set(states.map((state) => dutyWords({ ...duties, state }))).size).toBe(4);
});

test("validators that have stopped come first", () => {
  const [cluster] = watchedFor("0x", 0).clusters;
  if (cluster === undefined) throw new Error("the fake has validators");
  const groups = (["empty", "funded", "low", "liquidated"] as const).map((state) => ({ ...cluster, state }));
  expect(urgentFirst(groups).map(({ state }) => state)).toEqual(["liquidated", "low", "funded", "empty"]);
});

test.each<[SsvChange, Partial<SsvCluster>, Partial<SsvCluster>]>([
  [{ kind: "add_balance", days: 180 }, { runway_days: 19 }, { runway_days: 179 }],
  [{ kind: "reactivate", days: 180 }, { state: "liquidated" }, { state: "funded" }],
  [{ kind: "remove" }, { validators: 2 }, { validators: 1 }],
  [{ kind: "withdraw" }, { balance: "1 ETH" }, { balance: "0 ETH" }],
])("the wait for %j ends only with its effect", (change, before, after) => {
  const watched = watchedFor("0x", 0);
  const read = (state: Partial<SsvCluster>) => ({
    ...watched,
    clusters: watched.clusters.map((one) => ({ ...one, ...state })),
  });
  const begun = { change, subject: "0x", operators: [12, 220, 221, 223] };
  expect([before, after].map((state) => hasArrived(begun, read(before), read(state)))).toEqual([false, true]);
});

describe("the tasks of the node", () => {
  const idle: SsvReply = {
    running: null,
    failed: null,
    operators: null,
    opened: null,
    made: null,
    checked: null,
    watched: null,
  };
  const busy: SsvReply = { ...idle, running: { task: "watch", step: "chain", done: 1, total: 2 } };
  const task: SsvTask = { kind: "watch", subject: "0x" };

  test("are followed only while one runs", async () => {
    const clock = new HeldClock();
    const replies = [busy, busy, idle];
    const called: string[] = [];
    const backend = {
      call: (command: string) => {
        called.push(command);
        return Promise.resolve(replies.shift() ?? idle);
      },
    } as unknown as Backend;
    const model = new SsvModel(backend, clock);
    const stop = model.follow();
    clock.advance(5_000);
    expect(called).toEqual([]);
    await model.start("hoodi", task);
    expect([model.busy, model.progressOf("watch")?.done, model.progressOf("make")]).toEqual([true, 1, null]);
    for (let tick = 0; tick < 5; tick += 1) {
      clock.advance(250);
      await Promise.resolve();
      await Promise.resolve();
      await Promise.resolve();
    }
    expect([model.busy, called]).toEqual([false, ["ssv_start", "ssv", "ssv"]]);
    stop();
  });

  test("start once after a double click", async () => {
    const called: string[] = [];
    const backend = {
      call: (command: string) => {
        called.push(command);
        return called.length === 1 ? Promise.resolve(busy) : Promise.reject(new Error("the node is busy"));
      },
    } as unknown as Backend;
    const model = new SsvModel(backend, new HeldClock());
    await Promise.all([model.start("hoodi", task), model.start("hoodi", task)]);
    expect([called, model.busy, model.error]).toEqual([["ssv_start"], true, null]);
  });

  test("show the reply to the latest request, in whatever order replies arrive", async () => {
    const answers: ((reply: SsvReply) => void)[] = [];
    const backend = { call: () => new Promise<SsvReply>((answer) => answers.push(answer)) } as unknown as Backend;
    const model = new SsvModel(backend, new HeldClock());
    const requests = [model.refresh(), model.start("hoodi", task)];
    answers[1]?.(busy);
    answers[0]?.(idle);
    await Promise.all(requests);
    expect(model.busy).toBe(true);
  });
});

test("a friend named “you” differs from the own seat", () => {
  expect(numberedSeat(7, { kind: "me", name: "" })).toBe("7 (you)");
  expect(numberedSeat(7, { kind: "friend", name: "you" })).toBe("7 “you”");
});
