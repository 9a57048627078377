import type { Alert, ClusterView, Forming } from "$api";
import { describe, expect, test } from "vitest";

import { alert } from "../../src/backend/fake/alerts";
import { START_MS } from "../../src/backend/fake/clocks";
import { ACTS } from "../../src/backend/fake/scenarios";
import { guild, World } from "../../src/backend/fake/world";
import { alertId, alertTitle } from "../../src/model/alerts";
import { restored } from "../../src/model/draft.svelte";
import { alertNote } from "../../src/model/share";
import { silentOperators } from "../../src/screens/forming/words";
import { fixFor } from "../../src/screens/health/fix";

const SLOW = alert(
  { code: "beacon_node_down", url: "http://nas.local:5052", outdated: false, state: "silent" },
  "warning",
  null,
  START_MS,
);

/** Cluster of four operators, with the alerts of its node. */
function clusterWith(...acts: (keyof typeof ACTS)[]): { cluster: ClusterView; alerts: Alert[] } {
  const world = new World();
  world.alerts.push(SLOW);
  for (const act of acts) ACTS[act](world, START_MS - 600_000);
  const { clusters, alerts } = world.view(START_MS);
  const [cluster] = clusters;
  if (cluster === undefined) throw new Error("the fake has a cluster");
  return { cluster, alerts };
}

test("alerts that began together have different keys", () => {
  const tooFew = {
    code: "not_signing" as const,
    here: 1,
    needed: 3,
    missing: ["Maya", "Priya", "Tomás"],
    reason: null,
  };
  const spare = alert(
    { code: "beacon_node_down", url: "http://nas.local:5053", outdated: false, state: "silent" },
    "warning",
    null,
    START_MS,
  );
  const together = [SLOW, spare, ...["0x1", "0x2"].map((cluster) => alert(tooFew, "critical", cluster, START_MS))];
  expect(new Set(together.map(({ title }) => title)).size).toBe(2);
  expect(new Set(together.map(alertId)).size).toBe(4);
  expect(alertId({ ...SLOW, kind: tooFew }), "more operators are back").toBe(
    alertId({ ...SLOW, kind: { ...tooFew, here: 2 } }),
  );
});

test("the title of an alert names its cluster if there are several", () => {
  const world = new World();
  const title = (cluster: string | null): string => alertTitle({ ...SLOW, cluster }, world.view(START_MS).clusters);
  const [one, other] = [world.clusters[0]?.id ?? "", guild().id];
  expect(title(one)).toBe(SLOW.title);
  world.clusters.push(guild());
  expect([one, other, null, "0x1"].map(title)).toEqual([
    `Sunday Supper: ${SLOW.title}`,
    `Lighthouse Guild: ${SLOW.title}`,
    SLOW.title,
    SLOW.title,
  ]);
});

describe("an alert has a message", () => {
  const noteIn = (...acts: (keyof typeof ACTS)[]) => {
    const { cluster, alerts } = clusterWith(...acts);
    return alerts.map((one) => alertNote(one, [cluster], START_MS)).find((note) => note !== null);
  };

  test("for the offline operator", () => {
    expect(noteIn("maya-dark")).toMatchObject({
      names: "Maya",
      operators: 1,
      text: expect.stringContaining("10 minutes"),
    });
  });

  test("for all missing operators", () => {
    expect(noteIn("maya-dark", "tomas-dark")).toMatchObject({ names: "Maya and Tomás", operators: 2 });
  });

  test("only if another operator can end it", () => {
    expect(noteIn()).toBeUndefined();
  });
});

describe("a draft", () => {
  const empty = { name: "", network: null as string | null };
  test.each<[string, string | null, typeof empty]>([
    ["that was never typed", null, empty],
    ["with both fields", '{"name":"Sunday","network":"hoodi"}', { name: "Sunday", network: "hoodi" }],
    ["with an unknown and an invalid field", '{"name":7,"other":"x","toString":"y"}', empty],
    ["that is damaged", '{"name":', empty],
    ["that is no object", '"name"', empty],
  ])("%s is restored", (_, text, expected) => {
    expect(restored(text, empty)).toEqual(expected);
  });
});

test("the node can keep a computer awake that goes to sleep", () => {
  const sleep = { check: "sleep", setting: { kind: "when_idle", minutes: 20 }, slept: 0 } as const;
  expect(fixFor({ ...sleep, awake: { kind: "turned_off" } })?.route).toEqual({
    name: "settings",
    tab: "node",
    part: "running",
  });
  expect(fixFor({ ...sleep, awake: { kind: "not_needed" } })).toBeNull();
});

test("operators that did not respond are those that the node reports", () => {
  const seats = [1, 2, 3, 4].map((number) => ({ number })) as Forming["seats"];
  const numbers = (silent: Pick<Forming, "silent">): number[] =>
    silentOperators({ seats, ...silent }).map(({ number }) => number);
  expect([numbers({ silent: [2, 4] }), numbers({ silent: [] })]).toEqual([[2, 4], []]);
});
