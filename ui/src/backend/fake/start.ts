import type { Clock } from "../../lib/clock";
import type { CommandName } from "../backend";
import { PACE_MS } from "../../model/node.svelte";
import { serverStorage } from "../../model/storage";
import { ownerKey } from "../../model/withdrawal-owner.svelte";
import { FakeBackend } from "./backend";
import { HeldClock, RunningClock } from "./clocks";
import { OWN_SERVERS } from "./nodes";
import { markOwnSeats } from "./own-computers";
import { SCENARIOS, type Act, type Scenario } from "./scenarios";
import { restoreServer } from "./server";
import { World } from "./world";

/** Controls for browser tests. */
export type FakeControls = {
  advance(ms: number): void;
  act(act: Act): void;
  drop(): void;
  asked(command: CommandName): number;
};

declare global {
  interface Window {
    hearthFake?: FakeControls;
    /** Opens an address as a new window does, without stored data. It is faster, because the document stays. */
    reopenHearth?: (address: string, keepsStorage?: boolean) => Promise<void>;
  }
}

export function startFake(asked: string, held: boolean): { backend: FakeBackend; clock: Clock } {
  const world = new World();
  // With a prefix, a scenario plays in a practice: `rehearsal:agreeing`.
  world.practice = (["rehearsal", "demo"] as const).find((kind) => asked.startsWith(`${kind}:`)) ?? null;
  if (asked.startsWith("server:")) world.server = "sam@cupboard";
  if (asked.startsWith("nodes:") || asked.startsWith("own:")) world.savedServers = Object.keys(OWN_SERVERS);
  const name = asked.slice(asked.indexOf(":") + 1);
  const scenario: Scenario = name in SCENARIOS ? (name as Scenario) : "calm";
  SCENARIOS[scenario](world);
  if (asked.startsWith("own:")) markOwnSeats(world);
  restoreServer(world);
  // Sam has the second seat, and has already said that the withdrawal address is theirs.
  const storage = world.server === null ? localStorage : serverStorage(localStorage, world.server);
  if (scenario !== "deposit-guest") for (const { id } of world.clusters) storage.setItem(ownerKey(id), "user");
  const clock = held ? new HeldClock() : new RunningClock();
  const backend = new FakeBackend(world, clock);
  const advance = (ms: number): void => {
    if (clock instanceof HeldClock) clock.advance(ms);
  };
  window.hearthFake = {
    advance,
    act: (act) => {
      backend.act(act);
      // Wait for the drawing before the test continues.
      advance(PACE_MS);
    },
    drop: () => {
      backend.drop();
      advance(PACE_MS);
    },
    asked: (command) => backend.asked(command),
  };
  return { backend, clock };
}
