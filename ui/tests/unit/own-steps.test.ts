import { expect, test } from "vitest";

import nodeTexts from "../../messages/en.node.json";
import { START_MS } from "../../src/backend/fake/clocks";
import { SCENARIOS } from "../../src/backend/fake/scenarios";
import { World } from "../../src/backend/fake/world";
import { STEP_OPENINGS, stepsFor } from "../../src/model/own-steps";

/** The steps of an alert while Maya (seat 1) and Tomás (seat 4) are offline, with their messages. */
function stepsOf(code: string, own: number[]): string {
  const world = new World();
  SCENARIOS["not-signing"](world);
  const { clusters, alerts } = world.view(START_MS);
  const [cluster] = clusters;
  const alert = alerts.find(({ kind }) => kind.code === code);
  if (cluster === undefined || alert === undefined) throw new Error(`no alert ${code}`);
  return JSON.stringify(stepsFor(alert, cluster, START_MS, own));
}

test("each opening matches exactly one of the node's steps", () => {
  const steps = Object.entries(nodeTexts).filter(([key]) => key.startsWith("runbook."));
  for (const [key, opening] of Object.entries(STEP_OPENINGS))
    expect(steps.filter(([, text]) => text.startsWith(opening)).map(([found]) => found)).toEqual([key]);
});

test("own computers are checked instead of messaged, and the other steps stay", () => {
  const steps = stepsOf("not_signing", [1, 2, 3, 4]);
  expect(steps).toContain("Check that Maya and Tomás are on and connected.");
  expect(steps).toContain("An exit can't be undone.");
  expect(steps).not.toMatch(/Message |Hi |Call them/);
});

test("friends are still messaged", () => {
  expect(stepsOf("not_signing", [])).toContain("Message Maya, Tomás.");
  const mixed = stepsOf("not_signing", [1, 2]);
  expect(mixed).toMatch(/Check that Maya is on.*Hi Tomás.*Call them/);
  expect(mixed).not.toContain("Hi Maya");
});
