import type { ClientsStage, ClientsView, NodeView } from "$api";

import type { Route } from "../lib/router";

/** Steps from the installation to clients that follow the chain. */
export const CLIENTS_STEPS = [
  "download",
  "checkpoint",
  "catching_up",
  "ready",
] as const satisfies readonly ClientsStage[];

export const CLIENTS_TAB: Route = { name: "settings", tab: "clients" };

/** Clients that Hearth runs. A node of an earlier version lacks the field. */
export function clientsOf(view: NodeView | null): ClientsView | null {
  return view?.node.clients ?? null;
}

/** Whether the clients become ready without the owner. */
export function isOnTheWay(clients: ClientsView | null): boolean {
  return CLIENTS_STEPS.some((step) => step !== "ready" && step === clients?.stage);
}

/** Texts of the fields that are not empty. */
export function filledIn(fields: readonly string[]): string[] {
  return fields.map((text) => text.trim()).filter((text) => text !== "");
}
