// Scenarios in which the operators of the first cluster list different builders.

import type { World } from "./world";

/** Gives this node one builder with an API key. Of the others, one lists two, one lists none, and one is unknown. */
export function listBuilders(world: World, peerOrigin = "https://swift.example:8443"): void {
  const cluster = world.clusters[0];
  const me = cluster?.seats.find((seat) => seat.me)?.number;
  const [peer, off, unknown] = cluster?.seats.filter((seat) => !seat.me).map(({ number }) => number) ?? [];
  if (cluster === undefined || me === undefined || peer === undefined || off === undefined || unknown === undefined)
    return;

  world.settings = { ...world.settings, builders: true, builder_urls: ["https://titan.example/v1/my-key"] };
  cluster.builders = {
    enabled: true,
    support: [
      { host: "titan.example", listed_by: [peer, me], unknown: [unknown] },
      { host: new URL(peerOrigin).hostname, listed_by: [peer], unknown: [unknown] },
    ],
    lists: [
      { operator: peer, origins: [peerOrigin, "https://titan.example"], is_complete: true },
      { operator: me, origins: ["https://titan.example"], is_complete: true },
      { operator: off, origins: [], is_complete: true },
    ],
  };
}
