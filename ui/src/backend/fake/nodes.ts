import type { ListedNode, NodesShell } from "../nodes";
import { savedServers, switchTo } from "./server";
import type { World } from "./world";

type Standing = Pick<ListedNode, "state" | "is_empty" | "is_waiting">;

const UNUSED: Standing = { state: "unused", is_empty: true, is_waiting: false };

/** The servers of a scenario with the prefix `nodes:`, and how they're doing while another node is shown. */
export const OWN_SERVERS: Record<string, Standing> = {
  "sam@cupboard": UNUSED,
  "sam@attic": { state: "setup", is_empty: false, is_waiting: true },
  "sam@office": { state: "unreachable", is_empty: false, is_waiting: false },
};

/** A server whose node is signing, for the scenario `cut-off-one`. */
export const SIGNING_SERVER = "sam@cellar";

/** The app's list of nodes. The scenario plays on whichever node is shown. */
export function fakeNodes(world: World): NodesShell {
  const servers = [null, ...savedServers(world)];
  const standing = (server: string | null): Standing => {
    if (server !== world.server && server === SIGNING_SERVER)
      return { state: "degraded", is_empty: false, is_waiting: false };
    if (server !== world.server) return OWN_SERVERS[server ?? ""] ?? UNUSED;
    if (world.losesServer) return { state: "unreachable", is_empty: false, is_waiting: false };
    if (!world.connected || world.forming !== null) return { state: "setup", is_empty: false, is_waiting: true };
    return world.clusters.length === 0 ? UNUSED : { state: "healthy", is_empty: false, is_waiting: false };
  };

  return {
    follow(onList) {
      onList(servers.map((server, id) => ({ id, server, is_shown: server === world.server, ...standing(server) })));
      return () => undefined;
    },
    show(id, to) {
      switchTo(servers[id] ?? "", to ?? (standing(servers[id] ?? null).state === "setup" ? "/setup/next" : "/"));
      return Promise.resolve();
    },
  };
}
