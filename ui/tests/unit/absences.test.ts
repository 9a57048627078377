import { fireEvent, render, screen } from "@testing-library/svelte";
import { expect, test, vi } from "vitest";

import { FakeBackend } from "../../src/backend/fake/backend";
import { HeldClock, START_MS } from "../../src/backend/fake/clocks";
import { World } from "../../src/backend/fake/world";
import { absenceSentence } from "../../src/model/absences";
import LiveDrill from "../../src/screens/drills/live/LiveDrill.svelte";

const [cluster] = new World().view(START_MS).clusters;
if (cluster === undefined) throw new Error("the fake has a cluster");

test("an absence is described, and a request for one differs", () => {
  const absence = { operator: 1, reason: "restart" as const, from_ms: START_MS, until_ms: START_MS, agreed: true };
  expect(absenceSentence(absence, START_MS)).toMatch(/^May be offline until .*\(restart\)\.$/);
  expect(absenceSentence({ ...absence, agreed: false }, START_MS)).toMatch(/^Has requested downtime until/);
});

test("an announced absence is in the view until it ends", async () => {
  const world = new World();
  const backend = new FakeBackend(world, new HeldClock());
  const announced = (): number => world.view(START_MS).clusters[0]?.absences.current.length ?? 0;
  await backend.call("away", { until_ms: START_MS + 3_600_000 });
  expect(announced()).toBe(1);
  await backend.call("away", { until_ms: null });
  expect(announced()).toBe(0);
});

test.each<[string[], boolean, string]>([
  [["Another operator is absent."], false, "Another operator is absent."],
  [[], false, "Confirm that the other operators know about the drill."],
  [[], true, "The drill starts once everyone has agreed"],
])("a drill is proposed only when nothing is missing: %o", async (obstacles, told, line) => {
  const onpropose = vi.fn();
  const { unmount } = render(LiveDrill, {
    props: { cluster, failure: "leave", beacons: 1, obstacles, busy: false, onpropose },
  });
  if (told) await fireEvent.click(screen.getByRole("checkbox"));
  expect(screen.getByText(line, { exact: false })).toBeTruthy();
  await fireEvent.click(screen.getByRole("button", { name: "Propose this drill" }));
  expect(onpropose).toHaveBeenCalledTimes(told ? 1 : 0);
  unmount();
});

test.each([
  [1, "from its only beacon node, so it stops signing"],
  [2, "keeps signing using the next one"],
])("a drill without the first of %d beacon nodes says whether the node signs", (beacons, line) => {
  const { unmount } = render(LiveDrill, {
    props: { cluster, failure: "unplug", beacons, obstacles: [], busy: false, onpropose: vi.fn() },
  });
  expect(screen.getByText(line, { exact: false })).toBeTruthy();
  unmount();
});
