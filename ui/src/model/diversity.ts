import {
  JUDGED_PARTS,
  TYPED_PARTS,
  type ClusterView,
  type Dependency,
  type DependencySource,
  type OperatorStatus,
} from "$api";

import { t } from "../lib/messages";
import { operatorName } from "./words";

/** All parts that operators can share, in the order of the table. */
export const PARTS = [
  "consensus_client",
  "execution_client",
  "provider",
  "connection",
  "node_program",
  "signer",
  "system",
  "country",
] as const satisfies readonly Dependency[];

export function partWord(on: Dependency): string {
  return t(`dependency.${on}`);
}

/** Whether names that the owner types in have an effect. Those from the operator's node replace them. */
export function canDescribe(seat: OperatorStatus, on: Dependency): boolean {
  if (!TYPED_PARTS.includes(on)) return false;
  const known = seat.dependencies.find((one) => one.on === on);
  if (known === undefined || known.source === "owner" || known.values.includes(null)) return true;
  // Addresses show only who shares a provider, not its name.
  return on === "provider" && known.source === "measured";
}

/** Verdict on a part for the whole cluster; `null` for parts without one. */
export type PartVerdict = "safe" | "risk" | "unknown" | null;

export function verdictOf({ diversity }: ClusterView, on: Dependency): PartVerdict {
  if (!JUDGED_PARTS.includes(on)) return null;
  if (diversity.risks.some((risk) => risk.on === on)) return "risk";
  return diversity.safe.includes(on) ? "safe" : "unknown";
}

/** Part of an operator's node, as the table shows it. */
export type ShownPart = {
  /** Its names without repetition; `null` if none is known. */
  names: string | null;
  source: DependencySource | null;
  /** Whether its failure is a risk. */
  risk: boolean;
};

export function partOf({ diversity }: ClusterView, seat: OperatorStatus, on: Dependency): ShownPart {
  const known = seat.dependencies.find((one) => one.on === on);
  const names = new Set(known?.values.map((name) => name ?? t("unknown")) ?? []);
  return {
    names: names.size === 0 ? null : [...names].join(", "),
    source: known?.source ?? null,
    risk: diversity.risks.some((risk) => risk.on === on && risk.operators.includes(seat.number)),
  };
}

/** Other operators with an unknown client. */
export function operatorsToAsk(cluster: ClusterView): OperatorStatus[] {
  const isKnown = (seat: OperatorStatus, on: Dependency): boolean =>
    seat.dependencies.some((known) => known.on === on && !known.values.includes(null));
  return cluster.seats.filter(
    (seat) => !seat.me && !(isKnown(seat, "consensus_client") && isKnown(seat, "execution_client")),
  );
}

/** Message that asks an operator about its node. */
export function questionFor(cluster: ClusterView, seat: OperatorStatus): string {
  return t("diversity.question", { name: operatorName(seat), cluster: cluster.name });
}

/** Names of all clients that operators of the cluster run. */
export function clientsIn(cluster: ClusterView): string[] {
  const clients = cluster.seats.flatMap(({ dependencies }) =>
    dependencies
      .filter(({ on }) => on === "consensus_client" || on === "execution_client")
      .flatMap(({ values }) => values),
  );
  return [...new Set(clients.filter((name) => name !== null))].sort();
}
