import type { AlertKind, DepositStep, NodeView } from "$api";
import { expect, test } from "vitest";

import { alert } from "../../src/backend/fake/alerts";
import { runClients } from "../../src/backend/fake/clients";
import { START_MS } from "../../src/backend/fake/clocks";
import { FakeKeys } from "../../src/backend/fake/keys";
import { ACTS, SCENARIOS } from "../../src/backend/fake/scenarios";
import { deriveTasks, type TaskFacts } from "../../src/backend/fake/tasks";
import { guild, World } from "../../src/backend/fake/world";
import { isOpen } from "../../src/model/alerts";
import { verdictOn, type Task, type Verdict } from "../../src/model/verdict";
import { tasksIn } from "../../src/model/verdict/tasks";

const GOOD = "All is well.";
const STEPS: DepositStep[] = [
  { kind: "unknown" },
  { kind: "complete" },
  { kind: "settling", validators: 1 },
  { kind: "rest", validators: 1, amount: "1", missing: "1" },
];

function known(world: World, view: NodeView = world.view(START_MS)): TaskFacts {
  const keys = world.clusters.map(
    (cluster) =>
      [
        cluster.id,
        new FakeKeys(
          () => cluster,
          () => START_MS,
          world.oldShares,
          world.backedUp,
        ).show(),
      ] as const,
  );
  return {
    view,
    nowMs: START_MS,
    keys: Object.fromEntries(keys),
    validators: [],
    forming: null,
    asksAwake: true,
    asks: true,
  };
}

/** The fake node's tasks, as Home shows them. */
function shownTasks(facts: TaskFacts): Task[] {
  const node = { ...facts.view.node, tasks: deriveTasks(facts) };
  return tasksIn({ ...facts, view: { ...facts.view, node } });
}

/** Node in any state. Its alerts need not fit its operators, because alerts begin and end with a delay. */
function anyWorld(seed: number): World {
  let state = seed * 7_919 + 1;
  const pick = <T>(...values: [T, ...T[]]): T => {
    state = (state * 48_271) % 2_147_483_647;
    return values[state % values.length] ?? values[0];
  };
  const rarely = (): boolean => pick(true, false, false, false, false, false, false, false, false);
  const world = new World();
  if (rarely()) world.clusters.push(guild());
  if (rarely())
    pick(SCENARIOS.blind, SCENARIOS["other-network"], SCENARIOS.starting, SCENARIOS.several, SCENARIOS.awake)(world);
  // A scenario can add the guild again, but no node has a cluster twice.
  world.clusters = world.clusters.slice(0, 2);
  [world.backedUp, world.oldShares] = [!rarely(), rarely() ? "replaced" : null];
  for (const cluster of world.clusters) {
    cluster.hasDuties = false;
    if (rarely())
      [cluster.stage, cluster.depositStep] = [pick("queued", "exited", "unknown"), pick({ kind: "unknown" }, ...STEPS)];
    if (rarely()) cluster.pause = "This node waits.";
    if (rarely()) cluster.refuses = "the signing history is damaged";
    for (const { number, me } of cluster.seats) if (!me && rarely()) cluster.awaySinceMs.set(number, START_MS);
    cluster.seats = cluster.seats.map((seat) => ({ ...seat, asks_change: !seat.me && rarely() && rarely() }));
    const kinds: AlertKind[] = [
      { code: "operator_dark", ...pick({ seat: 1, name: "Maya" }, { seat: 3, name: "Priya" }), here: 3, needed: 3 },
      { code: "not_signing", here: 2, needed: 3, missing: ["Maya", "Tomás"], reason: null },
      { code: "relay_only", seat: 3, name: "Priya" },
    ];
    for (const kind of kinds.filter(rarely)) {
      const raised = alert(kind, pick("critical", "warning", "info"), pick(cluster.id, cluster.id, null), START_MS);
      world.alerts.push({
        ...raised,
        rests: rarely() ? { kind: "muted" } : null,
        recovering_since_ms: rarely() ? START_MS : null,
      });
    }
  }
  return world;
}

test("no verdict contradicts the alerts, the operators or the backup", () => {
  const seen = new Set<string>();
  for (let seed = 1; seed <= 3_000; seed += 1) {
    const world = anyWorld(seed);
    const facts = known(world);
    const { view } = facts;
    for (const id of [null, ...view.clusters.map((cluster) => cluster.id)]) {
      const { flame, sentence, first, tasks } = verdictOn(view, shownTasks(facts), id);
      const clusters = view.clusters.filter((cluster) => id === null || cluster.id === id);
      const alerts = view.alerts.filter(
        (one) => isOpen(one) && (id === null || one.cluster === null || one.cluster === id),
      );
      const living = clusters.filter(({ stage }) => stage !== "exited");
      const about = `seed ${seed}, cluster ${id ?? "all"}: ${sentence}`;
      const isAmiss =
        alerts.length > 0 ||
        view.node.state.kind !== "running" ||
        clusters.some(({ health }) => health.flame !== "lit") ||
        living.some(
          ({ seats }) => !world.backedUp || world.oldShares !== null || seats.some(({ state }) => state === "dark"),
        );
      if (isAmiss) expect([sentence === GOOD, flame === "lit", first === null], about).toEqual([false, false, false]);
      if (alerts.some(({ severity }) => severity === "critical")) expect(first?.rank, about).toBe("critical");
      if (clusters.some(({ stage }) => stage === "queued")) expect(sentence, about).not.toBe(GOOD);
      const stopped = clusters
        .filter(({ health }) => health.flame === "dark" || health.flame === "working")
        .map((cluster) => cluster.id);
      expect(
        tasks.filter(({ cluster, more }) => stopped.includes(cluster ?? "") && more?.includes("Still signing")),
        about,
      ).toEqual([]);
      seen.add(sentence === GOOD ? "good" : (first?.rank ?? "none"));
    }
  }
  expect([...seen]).toEqual(expect.arrayContaining(["good", "critical", "warning", "note"]));
});

function verdictIn(scenario: keyof typeof SCENARIOS): Verdict {
  const world = new World();
  SCENARIOS[scenario](world);
  const facts = known(world);
  return verdictOn(facts.view, shownTasks(facts), null);
}

test("a planned wait is a calm banner above the chores", () => {
  const { flame, first, second } = verdictIn("first-wait");
  expect([flame, first?.rank, first?.actions, second?.text]).toEqual([
    "working",
    "wait",
    [],
    "Back up your key share.",
  ]);
});

test("committees of customers give an operator no task, and its own outage gives one", () => {
  expect(verdictIn("ssv-large")).toMatchObject({ flame: "lit", sentence: "Your node is doing its part.", tasks: [] });
  expect(verdictIn("ssv-outage")).toMatchObject({ flame: "dark", tasks: [{ rank: "critical", cluster: null }] });
});

test.each([
  [null, null, "Back up your SSV operator key."],
  [START_MS, null, "Test your SSV operator key backup."],
  [START_MS, START_MS, "Your node is doing its part."],
])("an operator is reminded of its key until a backup is tested: %s, %s", (made, tested, sentence) => {
  const world = new World();
  SCENARIOS["ssv-large"](world);
  const facts = { ...known(world), operatorKey: { ...world.operatorKey, backed_up_ms: made, tested_ms: tested } };
  expect(verdictOn(facts.view, shownTasks(facts), null).sentence).toBe(sentence);
});

test("no second replacement is offered during a change", () => {
  const offers = ({ tasks }: Verdict): boolean =>
    tasks.some(({ actions }) => actions.some(({ label }) => label === "Replace…"));
  expect([offers(verdictIn("dark")), offers(verdictIn("asked"))]).toEqual([true, false]);
});

test("an outage is not called harmless while the chain does not finalize", () => {
  const world = new World();
  for (const cluster of world.clusters)
    for (const { number, me } of cluster.seats) if (!me) cluster.awaySinceMs.set(number, START_MS);
  const view = world.view(START_MS);
  const [outage] = shownTasks(known(world, { ...view, node: { ...view.node, lacks_finality: true } }));
  expect(outage?.more).toMatch(/^The chain isn't finalizing/);
});

test.each([
  ["calm", GOOD, undefined],
  ["undisclosed", GOOD, "Tell the others which clients you run?"],
  ["unsaved", "Back up your key share.", undefined],
  ["dark", "Maya has been offline for 12 minutes.", undefined],
  ["asked", "Maya has proposed a change to the cluster.", "Tomás has been offline for 3 days."],
  ["blind", "Your node has no beacon node, so it can't perform duties.", "Back up your key share."],
  ["other-network", "Your beacon node is on mainnet, but this cluster is on hoodi.", "Back up your key share."],
  ["queued", "Back up your key share.", "Your validators need a deposit."],
] as const)("the banner and the next task when the node is %s", (scenario, banner, next) => {
  const { sentence, second } = verdictIn(scenario);
  expect([sentence, second?.text]).toEqual([banner, next]);
});

test.each([
  ["clients-download", "warning", "Downloading Geth and Prysm."],
  ["clients-checkpoint", "note", "Checking with other providers and operators that Prysm is on the correct chain."],
  ["clients-catching-up", "note", "Geth and Prysm are syncing."],
] as const)("clients on their way replace the choice of a beacon node: %s", (scenario, rank, text) => {
  const { first, tasks } = verdictIn(scenario);
  expect(first).toMatchObject({ rank, text, actions: [{ route: { name: "settings", tab: "clients" } }] });
  expect(tasks.filter((task) => task.text.includes("no beacon node"))).toEqual([]);
});

test("clients are no task once they are ready, or while another beacon node works", () => {
  const world = new World();
  runClients(world, "download");
  const facts = known(world);
  expect([verdictIn("clients-ready").sentence, verdictOn(facts.view, shownTasks(facts), null).sentence]).toEqual([
    GOOD,
    GOOD,
  ]);
});

test("a node that does not respond has no good verdict", () => {
  expect(verdictOn(null, [], null)).toMatchObject({ flame: "ash", sentence: "Not connected to the Hearth node." });
});

test("open requests do not push a missing backup off the screen", () => {
  const world = new World();
  for (const scenario of [SCENARIOS.unsaved, SCENARIOS.fees]) scenario(world);
  for (const cluster of world.clusters)
    cluster.seats = cluster.seats.map((seat) => ({ ...seat, asks_change: !seat.me }));
  const facts = known(world);
  expect(verdictOn(facts.view, shownTasks(facts), null).second?.text).toBe("Back up your key share.");
});

test("a missing backup is only a task if that seat is the user's own computer", () => {
  const world = new World();
  for (const cluster of world.clusters)
    cluster.seats = cluster.seats.map((seat) => (seat.number === 1 ? { ...seat, backup: "missing" } : seat));
  const firstWith = (own: number[]) => {
    const all = { ...known(world), ownSeatsOf: () => own, nodeOf: () => ({ id: 7, name: "sam@attic" }) };
    return verdictOn(all.view, shownTasks(all), null).first;
  };
  expect(firstWith([2, 3])).toBeNull();
  expect(firstWith([1, 2])).toMatchObject({
    text: "Maya has no tested backup.",
    actions: [{ label: "Switch to sam@attic", node: 7 }],
  });
});

test.each([
  [["maya-dark"], false],
  [["maya-dark", "tomas-dark"], true],
] as const)("after %j, the user checks their own computer, and only writes to friends", (acts, hasMessage) => {
  const world = new World();
  for (const act of acts) ACTS[act](world, START_MS);
  const all = { ...known(world), ownSeatsOf: () => [1, 2] };
  const { first } = verdictOn(all.view, shownTasks(all), null);
  expect(first?.more).toContain("Check that Maya is on and connected.");
  const messages = first?.actions.flatMap((action) => ("copy" in action ? action.copy : [])) ?? [];
  expect(messages).toEqual(hasMessage ? [expect.stringMatching(/^Hi Tomás,/)] : []);
});
