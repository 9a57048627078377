import type { ClusterView, NodeView, SetupStep } from "$api";
import { assert, expect, test } from "vitest";

import { START_MS } from "../../src/backend/fake/clocks";
import { ETHER } from "../../src/backend/fake/earnings";
import { SCENARIOS } from "../../src/backend/fake/scenarios";
import { World } from "../../src/backend/fake/world";
import { arcs, places } from "../../src/components/ring/geometry";
import { gain } from "../../src/lib/money";
import { isMinorChange, noConnection } from "../../src/model/connection";
import { homeCluster } from "../../src/model/own-part";
import { isStillInSetup } from "../../src/model/setup";
import { DAY_MS } from "../../src/model/trends.svelte";
import { milestoneOf } from "../../src/screens/cluster/milestone";
import { clusterSeating } from "../../src/screens/cluster/seating";

function shown(scenario: keyof typeof SCENARIOS): { view: NodeView; cluster: ClusterView } {
  const world = new World();
  SCENARIOS[scenario](world);
  const view = world.view(START_MS);
  const [cluster] = view.clusters;
  assert(cluster !== undefined);
  return { view, cluster };
}

test("an outage only counts as part of the setup before any cluster has begun to sign", () => {
  const { view } = shown("calm");
  const steps: SetupStep[] = [
    { kind: "first_duty", state: "later", title: "", text: "", waiting_for: [], can_skip: false, command: null },
  ];
  const withSetup = (guided: boolean): NodeView => ({
    ...view,
    node: { ...view.node, setup: { steps, next: null, guided, cluster: null, committee: false } },
  });

  expect(isStillInSetup(withSetup(true))).toBe(true);
  expect(isStillInSetup(withSetup(false)), "the steps of a second cluster").toBe(false);
  expect(isStillInSetup(view), "a node that is opening its clusters reports no steps").toBe(false);
});

test("each arc faces its seat, wherever the own seat is", () => {
  const seats = places([false, false, true, false].map((me) => ({ me })));
  expect(seats[3]?.x).toBe(-1);
  expect(arcs(seats, 100, 0)[3]).toBe("M-70.71 70.71A100 100 0 0 1 -70.71 -70.71");
});

test("the ring has the node's sentence, and no lit seat while the node is silent", () => {
  const { cluster } = shown("calm");
  const operators = "4 connected, waiting for clients";
  expect(clusterSeating({ ...cluster, health: { ...cluster.health, here: 0, operators } }, false).sentence).toBe(
    operators,
  );
  const { sentence, seats } = clusterSeating(cluster, true);
  expect([sentence, ...new Set(seats.map(({ level }) => level))]).toEqual(["Not connected", "absent"]);
});

test("the ring keeps the places and colors of its own plan only", () => {
  const { cluster } = shown("calm");
  const seats = cluster.seats.map((seat) => ({ ...seat, registry_number: 10 + seat.number }));
  const ring = (operators: number[]): string[] => {
    const plan = operators.map((number, index) => ({ number: index + 1, operator: { number, account: "" } }));
    return clusterSeating({ ...cluster, seats }, false, plan).seats.map(({ number, tint = 0 }) => `${number} ${tint}`);
  };
  expect(ring([14, 13, 11, 12])).toEqual(["4 1", "3 2", "1 3", "2 4"]);
  expect(ring([14, 13, 11, 99])).toEqual(["1 0", "2 0", "3 0", "4 0"]);
});

test("Home is the owner's committee, unless the operator also has customers", () => {
  const { view, cluster } = shown("ssv-operator");
  const [own, hired] = [
    { ...cluster, for_customers: false },
    { ...cluster, for_customers: true },
  ];
  expect([[own], [own, hired], [hired]].map((clusters) => homeCluster({ ...view, clusters }))).toEqual([
    own,
    undefined,
    undefined,
  ]);
});

test("the first block is news for a week", () => {
  const { cluster } = shown("first-block");
  const after = (days: number): string | undefined =>
    milestoneOf(cluster, { coin: ETHER, nowMs: START_MS + days * DAY_MS, hasWaited: false })?.figure;
  expect([after(6), after(7)]).toEqual(["+0.0474 ETH", undefined]);
});

test("the stake is back only when no balance is left", () => {
  const { cluster } = shown("calm");
  const paid = { gwei: "33000000000", address: null, at_ms: START_MS, sentence: "" };
  const figure = (balance: string | null): string | undefined =>
    milestoneOf(
      { ...cluster, stage: "exited", earnings: { ...cluster.earnings, balance, paid_back: paid } },
      { coin: ETHER, nowMs: START_MS, hasWaited: false },
    )?.figure;
  expect(["0", "32000000000", null].map(figure)).toEqual(["33 ETH", undefined, undefined]);
});

test("a headline rounds a gain, and hides no loss", () => {
  expect([730, 260_000, 0, -730].map((gwei) => gain(gwei, ETHER))).toEqual([
    "under 0.0001 ETH",
    "+0.0003 ETH",
    "+0 ETH",
    "−0.00000073 ETH",
  ]);
});

test.each([
  ["done", true],
  ["missed", false],
] as const)("a duty that is %s can wait for the next drawing: %s", (mark, waits) => {
  const { view, cluster } = shown("calm");
  const strip = [...cluster.strip, ...cluster.strip.slice(-1).map((duty) => ({ ...duty, mark }))];
  const after = { ...view, clusters: [{ ...cluster, strip }] };
  expect(isMinorChange({ ...noConnection, view }, { ...noConnection, view: after })).toBe(waits);
});
