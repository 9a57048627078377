// Helpers for the execution and consensus clients that Hearth can install and run for the user.

import { CLIENTS_ON_THE_WAY, type ClientsStage, type ClientsView, type NodeView } from "$api";

import type { Route } from "../lib/router";

/** The stages from installing the clients until they're synced, in order. */
export const CLIENTS_STEPS = [
  "download",
  "checkpoint",
  "catching_up",
  "ready",
] as const satisfies readonly ClientsStage[];

export const CLIENTS_TAB: Route = { name: "settings", tab: "clients" };

/** Returns the clients that Hearth runs, if any. */
export function clientsOf(view: NodeView | null): ClientsView | null {
  return view?.node.clients ?? null;
}

/** Whether the clients are still being installed or synced, which needs no action from the user. */
export function isOnTheWay(clients: ClientsView | null): boolean {
  return clients !== null && CLIENTS_ON_THE_WAY.includes(clients.stage);
}

/** Trims the values of form fields, and drops the empty ones. */
export function filledIn(fields: readonly string[]): string[] {
  return fields.map((text) => text.trim()).filter((text) => text !== "");
}

/** The public networks besides mainnet and Hoodi. */
export const OTHER_NETWORKS = ["sepolia", "gnosis", "chiado"];

/** Whether a beacon node on `found` may serve a cluster on `wanted`. The search only names the public networks. */
export function mayBeOnNetwork(found: string | null, wanted: string | null): boolean {
  if (wanted === null) return true;
  return found === null ? !["mainnet", "hoodi", ...OTHER_NETWORKS].includes(wanted) : found === wanted;
}
