import type { NodeView } from "$api";
import { describe, expect, test } from "vitest";

import type { Backend, BackendEvent } from "../../src/backend/backend";
import { ownError } from "../../src/backend/errors";
import { HeldClock } from "../../src/backend/fake/clocks";
import { difference } from "../../src/backend/fake/difference";
import { World } from "../../src/backend/fake/world";
import { NodeModel } from "../../src/model/node.svelte";

/** Model on a node whose events the test sends. */
function model(): { node: NodeModel; clock: HeldClock; send: (event: BackendEvent) => void; resyncs: () => number } {
  const clock = new HeldClock();
  let onEvent: (event: BackendEvent) => void = () => undefined;
  let asked = 0;
  const backend: Backend = {
    app: null,
    call: () => Promise.reject(new Error("not expected")),
    signInBrowser: () => Promise.reject(new Error("not expected")),
    cancelSigning: () => Promise.reject(new Error("not expected")),
    saveTransaction: () => Promise.reject(new Error("not expected")),
    saveText: () => Promise.reject(new Error("not expected")),
    follow: (listener) => {
      onEvent = listener;
      return () => undefined;
    },
    resync: () => {
      asked += 1;
    },
  };
  const node = new NodeModel(backend, clock);
  node.follow();
  return {
    node,
    clock,
    send: (event) => {
      onEvent(event);
    },
    resyncs: () => asked,
  };
}

describe("the model of the node", () => {
  const world = new World();
  const next = (clock: HeldClock): NodeView => {
    world.seq += 1;
    return world.view(clock.now());
  };

  test("shows at most ten views a second, including the last", () => {
    const { node, clock, send } = model();
    let view = next(clock);
    send({ kind: "event", event: { snapshot: view } });
    const shown = new Set([node.view?.seq]);
    for (let ms = 0; ms < 1_000; ms += 10) {
      world.node = { kind: "starting", waiting_for: `step ${ms}` };
      const now = next(clock);
      send({ kind: "event", event: { update: difference(view, now) } });
      view = now;
      clock.advance(10);
      shown.add(node.view?.seq);
    }
    world.node = { kind: "running" };
    expect(shown.size).toBeGreaterThan(5);
    expect(shown.size).toBeLessThanOrEqual(11);
    clock.advance(100);
    expect(node.view?.seq).toBe(view.seq);
  });

  test("draws every 30 seconds while the window is idle", () => {
    const { node, clock, send } = model();
    send({ kind: "event", event: { snapshot: next(clock) } });
    const drawings = (seconds: number): number => {
      const shown = new Set<number>();
      for (let second = 0; second < seconds; second += 1) {
        clock.advance(1_000);
        shown.add(node.nowMs);
      }
      return shown.size;
    };
    expect(drawings(60)).toBe(60);
    send({ kind: "event", event: { snapshot: next(clock) } });
    clock.advance(200);
    expect(node.stale).toBe(false);
    clock.advance(16_000);
    expect(node.stale).toBe(true);
    expect(drawings(60)).toBeLessThanOrEqual(3);
    const before = node.nowMs;
    clock.advance(1_000);
    node.touch();
    expect(node.nowMs).toBeGreaterThan(before);
    expect(drawings(10)).toBe(10);
  });

  test("draws minor changes once a second and others at once", () => {
    const { node, clock, send } = model();
    let view = next(clock);
    send({ kind: "event", event: { snapshot: view } });
    const shown = new Set([node.view?.seq]);
    const update = (): void => {
      const now = next(clock);
      send({ kind: "event", event: { update: difference(view, now) } });
      view = now;
      clock.advance(50);
      shown.add(node.view?.seq);
    };
    for (let ms = 0; ms < 3_000; ms += 50) update();
    expect(shown.size).toBeLessThanOrEqual(4);
    world.clusters[0]?.awaySinceMs.set(1, clock.now());
    update();
    clock.advance(100);
    world.clusters[0]?.awaySinceMs.delete(1);
    expect(node.view?.clusters[0]?.seats[0]?.state).toBe("dark");
  });

  test("requests one snapshot after a missed update", () => {
    const { node, clock, send, resyncs } = model();
    const [first, second, third, fourth] = [next(clock), next(clock), next(clock), next(clock)];
    send({ kind: "event", event: { snapshot: first } });
    send({ kind: "event", event: { update: difference(second, third) } });
    send({ kind: "event", event: { update: difference(third, fourth) } });
    clock.advance(100);
    expect([resyncs(), node.view?.seq]).toEqual([1, first.seq]);
    send({ kind: "event", event: { snapshot: fourth } });
    clock.advance(100);
    expect([resyncs(), node.view?.seq]).toEqual([1, fourth.seq]);
  });

  test("shows a silent node as unknown after 15 seconds", () => {
    const { node, clock, send } = model();
    send({ kind: "event", event: { snapshot: next(clock) } });
    clock.advance(15_000);
    expect(node.health.flame).toBe("lit");
    clock.advance(1_000);
    expect([node.stale, node.health.flame]).toEqual([true, "ash"]);
    send({ kind: "event", event: { snapshot: next(clock) } });
    clock.advance(100);
    expect([node.stale, node.health.flame]).toEqual([false, "lit"]);
  });

  test("notices a restart that takes less than 15 seconds", () => {
    const { node, clock, send } = model();
    const states: boolean[] = [];
    const error = ownError("connection_lost", null);
    for (const event of [
      { kind: "event", event: { snapshot: next(clock) } },
      { kind: "lost", error },
      { kind: "connected" },
    ] as const) {
      send(event);
      clock.advance(1_000);
      states.push(node.connected);
    }
    expect([states, node.stale]).toEqual([[true, false, true], false]);
  });

  test("awaits clusters while the node starts, and a new one until its restart", () => {
    const { node, clock, send } = model();
    const view = next(clock);
    const known = view.clusters[0]?.id ?? "";
    const awaited = (change: Partial<NodeView>): boolean[] => {
      send({ kind: "event", event: { snapshot: { ...view, ...change } } });
      clock.advance(100);
      return [null, known, "0x9a"].map((id) => node.isAwaited(id));
    };
    expect(node.isAwaited(known), "before the first view").toBe(false);
    expect(awaited({})).toEqual([false, false, true]);
    expect(awaited({ clusters: [] })).toEqual([false, true, true]);
    const state = { kind: "starting", waiting_for: "opening the key shares" } as const;
    expect(awaited({ clusters: [], node: { ...view.node, state } })).toEqual([true, true, true]);
  });

  test("has a time for a restart only while its view is current", () => {
    const { node, clock, send } = model();
    expect(node.restart).toBeNull();
    const view = next(clock);
    const restart = { good: true, at_ms: clock.now() + 60_000, sentence: "Now." };
    send({ kind: "event", event: { snapshot: { ...view, node: { ...view.node, restart } } } });
    clock.advance(100);
    expect(node.restart).toBe("Now.");
    clock.advance(16_000);
    expect([node.stale, node.restart]).toEqual([true, null]);
  });
});
