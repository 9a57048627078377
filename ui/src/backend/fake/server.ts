import type { Download, Phase, ServerShell } from "../server";
import type { World } from "./world";

const TAILSCALE_BANNER =
  "# Tailscale SSH requires an additional check.\n# To authenticate, visit: https://login.tailscale.com/a/0123456789ab";

/** A server that asks for a password and has no Hearth. One that runs the node has a backup that waits. */
export function fakeServer(world: World): ServerShell {
  let report: ((phase: Phase | null, serverMessage?: string) => void) | null = null;
  let waiting: Download[] = [{ kind: "backup", id: 7 }];
  const take = (): Promise<string> => {
    waiting = [];
    return Promise.resolve("/home/sam/hearth.hearthbackup");
  };
  return {
    follow(onPhase) {
      report = onPhase;
      onPhase(world.server === null ? null : { kind: "connected" });
      return () => (report = null);
    },
    order(order) {
      const { action } = order;
      if (action === "connect" && order.destination.endsWith(".ts.net"))
        report?.({ kind: "connecting" }, TAILSCALE_BANNER);
      else if (action === "connect" || action === "sign_in")
        report?.({ kind: "asking", id: 1, prompt: { kind: "secret", text: "sam@cupboard's password:" } });
      else
        report?.({ kind: "failed", problem: { kind: action === "answer" ? "no_hearth" : "signed_out", details: "" } });
      return Promise.resolve();
    },
    zone: () => Promise.resolve(-210),
    saveCopy: () => Promise.resolve("/home/sam/copy.json"),
    unfinished: () => Promise.resolve(waiting),
    finish: take,
    discard: take,
  };
}
