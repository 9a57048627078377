// Helpers for the diversity table, which shows whether so many operators rely on the same thing that its failure would
// stop the cluster. A "part" (`Dependency`) is one such thing, like the execution client or the internet provider. A
// "seat" is one operator.

import {
  CLIENT_PARTS,
  JUDGED_PARTS,
  TYPED_PARTS,
  type ClusterView,
  type Dependency,
  type DependencySource,
  type OperatorStatus,
} from "$api";

import { capitalized } from "../lib/format";
import { t } from "../lib/messages";
import { operatorName } from "./words";

/** Every part that operators can have in common, in the order of the table. */
export const PARTS = [
  "beacon_node",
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
  return capitalized(t(`common.dependency.${on}`));
}

/**
 * Whether the user can usefully type in this part of an operator's setup. What the operator's own node reports
 * overrides what the user types.
 */
export function canDescribe(seat: OperatorStatus, on: Dependency): boolean {
  if (!TYPED_PARTS.includes(on)) return false;
  const known = seat.dependencies.find((one) => one.on === on);
  if (known === undefined || known.source === "owner" || known.values.includes(null)) return true;
  // A provider that was inferred from IP addresses has no name. The addresses only show who has the same one.
  return on === "provider" && known.source === "measured";
}

/** Whether a part puts the whole cluster at risk, or `null` for parts that Hearth doesn't assess. */
export type PartVerdict = "safe" | "risk" | "unknown" | null;

export function verdictOf({ diversity }: ClusterView, on: Dependency): PartVerdict {
  if (!JUDGED_PARTS.includes(on)) return null;
  if (diversity.risks.some((risk) => risk.on === on)) return "risk";
  return diversity.safe.includes(on) ? "safe" : "unknown";
}

/** Part of an operator's node, as the table shows it. */
export type ShownPart = {
  /** The distinct names, separated by commas, or `null` if none is known. */
  names: string | null;
  source: DependencySource | null;
  /** Whether this operator is one of those whose reliance on the part puts the cluster at risk. */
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

/** Returns the other operators whose consensus or execution client is unknown. */
export function operatorsToAsk(cluster: ClusterView): OperatorStatus[] {
  const isKnown = (seat: OperatorStatus, on: Dependency): boolean =>
    seat.dependencies.some((known) => known.on === on && !known.values.includes(null));
  return cluster.seats.filter(
    (seat) => !seat.me && !(isKnown(seat, "consensus_client") && isKnown(seat, "execution_client")),
  );
}

/** Builds a message that the user can send to an operator, to ask about their setup. */
export function questionFor(cluster: ClusterView, seat: OperatorStatus): string {
  return t("diversity.question", { name: operatorName(seat), cluster: cluster.name });
}

/** Names of all clients that operators of the cluster run. */
export function clientsIn(cluster: ClusterView): string[] {
  const clients = cluster.seats.flatMap(({ dependencies }) =>
    dependencies.filter(({ on }) => CLIENT_PARTS.includes(on)).flatMap(({ values }) => values),
  );
  return [...new Set(clients.filter((name) => name !== null))].sort();
}
