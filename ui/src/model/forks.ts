import { GLOAS_NETWORKS, type NodeView } from "$api";

/** Whether Gloas is scheduled or active on a network. Charon 1 stops working there. */
export function hasGloas(network: string, view: NodeView | null): boolean {
  if (GLOAS_NETWORKS.includes(network)) return true;

  const followed = view?.network;
  return followed?.name === network && followed.gloas_from_ms !== undefined;
}
