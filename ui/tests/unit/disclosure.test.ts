import type { DisclosureReply } from "$api";
import { render, screen } from "@testing-library/svelte";
import { expect, test } from "vitest";

import type { Backend, CommandName, RequestOf } from "../../src/backend/backend";
import { FakeBackend } from "../../src/backend/fake/backend";
import { HeldClock, START_MS } from "../../src/backend/fake/clocks";
import { condition } from "../../src/backend/fake/disclosure";
import { World } from "../../src/backend/fake/world";
import { DisclosureModel, proposed } from "../../src/model/disclosure.svelte";
import SeatCondition from "../../src/screens/operators/SeatCondition.svelte";

test("the question proposes only what the node knows and does not tell yet", async () => {
  const world = new World();
  const [cluster] = world.clusters;
  if (cluster === undefined) throw new Error("the fake has a cluster");
  cluster.asksDisclosure = true;
  const model = new DisclosureModel(new FakeBackend(world, new HeldClock()), cluster.id);
  await model.load();
  expect(proposed(model.lines)).toHaveLength(13);
  await model.change([
    { fact: "country", told: true, value: "DE" },
    { fact: "disk", told: true, value: null },
  ]);
  expect(model.lines.find(({ fact }) => fact === "country")).toMatchObject({ told: true, text: "DE" });
  expect(proposed(model.lines).map(({ fact }) => fact)).not.toContain("disk");
  expect(world.view(START_MS).clusters[0]?.asks_disclosure).toBe(false);
});

test("agreements about absences are on until the owner turns them off", async () => {
  const world = new World();
  const model = new DisclosureModel(new FakeBackend(world, new HeldClock()), world.clusters[0]?.id ?? "");
  await model.load();
  expect(model.abstains).toBe(false);
  await model.takePart(false);
  await model.change([{ fact: "disk", told: true, value: null }]);
  expect(model.abstains).toBe(true);
});

test("an update of the facts keeps the error of a decision", async () => {
  const world = new World();
  const model = new DisclosureModel(new FakeBackend(world, new HeldClock()), world.clusters[0]?.id ?? "");
  world.failing = true;
  await model.load();
  expect([model.error?.code, model.lines.length]).toEqual(["internal", 0]);
  expect(await model.takePart(false)).toBe(false);
  world.failing = false;
  await model.load();
  expect([model.error?.code, model.abstains]).toEqual(["internal", false]);
  expect(await model.takePart(false)).toBe(true);
  expect([model.error, model.abstains]).toEqual([null, true]);
});

test("a decision replaces an update that began before it, but a failed one does not", async () => {
  for (const fails of [false, true]) {
    const world = new World();
    const fake = new FakeBackend(world, new HeldClock());
    const cluster = world.clusters[0]?.id ?? "";
    const before = await fake.call("disclosure", { cluster });
    let arrive: (reply: DisclosureReply) => void = () => undefined;
    const backend = {
      call: (command: CommandName, request: RequestOf<"disclose">) =>
        command === "disclosure"
          ? new Promise<DisclosureReply>((reply) => {
              arrive = reply;
            })
          : fake.call("disclose", request),
    } as unknown as Backend;
    const model = new DisclosureModel(backend, cluster);
    const update = model.load();
    world.failing = fails;
    expect(await model.takePart(false)).toBe(!fails);
    arrive(before);
    await update;
    expect([model.lines.length > 0, model.abstains]).toEqual([true, !fails]);
  }
});

test("the condition of a node is shown as text, or named as not reported", () => {
  const { unmount } = render(SeatCondition, {
    props: { condition: condition({ alerts: "<b>disk</b>" }), nowMs: START_MS },
  });
  expect(screen.getByText("<b>disk</b>").tagName).toBe("DD");
  unmount();
  render(SeatCondition, { props: { condition: null, nowMs: START_MS } });
  expect(screen.getByText("This node doesn't report its health.")).toBeTruthy();
});
