import { render, screen } from "@testing-library/svelte";
import { assert, expect, test } from "vitest";

import { FakeBackend } from "../../src/backend/fake/backend";
import { HeldClock, START_MS } from "../../src/backend/fake/clocks";
import { SCENARIOS } from "../../src/backend/fake/scenarios";
import { World } from "../../src/backend/fake/world";
import SharedStake from "../../src/screens/shared/SharedStake.svelte";
import WithApp from "./WithApp.svelte";

const HEADLINE = "Waiting for Dr. Lee to pay.";

test("the headline keeps a name with a period whole", async () => {
  const [world, clock] = [new World(), new HeldClock()];
  SCENARIOS["shared-staking"](world);
  const backend = new FakeBackend(world, clock);
  const app = { backend, clock, node: { stale: true }, validators: { display: null, pageOf: () => null } };

  const [cluster] = world.view(START_MS).clusters;
  assert(cluster !== undefined);
  const shared = await backend.call("shared_stake", { cluster: null });
  const texts = { headline: HEADLINE, detail: "Call them." };

  render(SharedStake, { cluster, shared: { ...shared, ...texts } }, { wrapper: WithApp, wrapperProps: { app } });
  expect(screen.queryByText(HEADLINE)).not.toBeNull();
});
