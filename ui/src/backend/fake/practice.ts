import type { Forming, PracticeIzar, PracticeOperator } from "$api";

import type { Clock } from "../../lib/clock";
import { Failure, type AppShell } from "../backend";
import { ownError } from "../errors";
import { WALLETS } from "./shared-stake";
import type { World } from "./world";

type PracticeShell = Pick<AppShell, "startPractice" | "leavePractice" | "rehearsal" | "rehearse">;

/** Replaces the page, as the app does. */
async function reopen(scenario: string, route: string): Promise<void> {
  const query = new URLSearchParams(location.search);
  query.set("fake", scenario);
  await window.reopenHearth?.(`?${query.toString()}#${route}`, true);
}

/** Outside world of a practice. */
export function fakePractice(
  world: World,
  clock: Clock,
  forming: () => Forming | null,
  publish: () => void,
): PracticeShell {
  const operators = ["Maya", "Priya", "Tomás"].map((name, position): PracticeOperator => ({
    id: position + 2,
    name,
    state: "running",
    words: [],
    problem: null,
  }));
  let izar: PracticeIzar | undefined;
  /** The organizer stands in for the operator whose seat the user has. */
  const seated = ({ id, name }: PracticeOperator): string => {
    const now = forming();
    return now?.me === id ? (now.seats[0]?.nickname ?? name) : name;
  };
  return {
    startPractice: (kind) => (kind === "demo" ? reopen("demo:calm", "/") : reopen("rehearsal:empty", "/plan")),
    leavePractice: (next) => reopen("empty", next === "start" ? "/start" : "/"),
    rehearsal: () =>
      Promise.resolve({
        folder: "/tmp/practice/node",
        files: "/tmp/practice/files",
        wallet: "0x7e57000000000000000000000000000000007e57",
        wallets: WALLETS.map((address) => ({ name: null, address, balance_wei: "100000000000000000000" })),
        open_invitations: forming()?.seats.filter((seat) => !seat.taken).length ?? 0,
        operators: operators.map((operator) => ({
          ...operator,
          name: seated(operator),
          words: forming()?.words ?? [],
        })),
        ...(izar && { izar }),
      }),
    rehearse: (command) => {
      if (!world.connected) {
        return Promise.reject(
          new Failure({ ...ownError("not_running", null), message: "The practice run isn't responding." }),
        );
      }
      if (command.kind === "lose_computer") world.clusters = [];
      if (command.kind === "schedule_izar")
        izar = { stage: { kind: "split" }, keystores: "/tmp/practice/files/validator_keys", password: "test password" };
      if ("operator" in command) {
        const away = world.clusters[0]?.awaySinceMs;
        if (command.kind === "start") away?.delete(command.operator);
        else away?.set(command.operator, clock.now());
        const operator = operators.find(({ id }) => id === command.operator);
        if (operator !== undefined)
          operator.state = ({ start: "running", stop: "stopped", lose: "lost" } as const)[command.kind];
      }
      publish();
      return Promise.resolve();
    },
  };
}
