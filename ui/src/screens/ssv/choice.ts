import { SSV_PAGES, type NodeView, type SsvKnownPart, type SsvOperators, type SsvOperatorView } from "$api";

import { listIn } from "../../lib/input";

/** Ethereum network with SSV Network. */
export type SsvNetwork = keyof typeof SSV_PAGES;
export const SSV_NETWORKS = Object.keys(SSV_PAGES) as SsvNetwork[];

/** This network, or the one of a first attempt if SSV Network does not exist there. */
export function ssvNetwork(name: string | null): SsvNetwork {
  return SSV_NETWORKS.find((known) => known === name) ?? "hoodi";
}

/** Choice of operators that a list and a suggestion change. */
export type OperatorChoice = {
  readonly network: string;
  /** Numbers of all operators, sorted. */
  readonly chosen: number[];
  /** In a plan by seats: parts that the owner has entered. The node adds those that it knows. */
  readonly entered?: SsvKnownPart[];
  input: { operators: string; seats: string; suggested: string };
  server(operator: number): string;
  setServer(operator: number, address: string): void;
};

/** Parts that a suggestion compares. */
export const TYPED_PARTS = ["execution_client", "consensus_client", "provider", "country"] as const;
export type TypedPart = (typeof TYPED_PARTS)[number];

/** Parts of these operators whose fields are not empty. */
export function enteredParts(operators: number[], typed: (operator: number, on: TypedPart) => string): SsvKnownPart[] {
  return operators
    .flatMap((operator) => TYPED_PARTS.map((on) => ({ operator, on, value: typed(operator, on).trim() })))
    .filter(({ value }) => value !== "");
}

/** Entries of a list of operators. Tools of SSV Network put brackets around it. */
export function entriesIn(text: string): string[] {
  return listIn(text.replace(/^\s*\[|\]\s*$/g, ""));
}

/** Numbers of the operators in an input field, which has `12` or `12=KEY` for each. Sorted, each once. */
export function numbersIn(text: string): number[] {
  const numbers = entriesIn(text).map((entry) => /^(\d{1,15})(=.*)?$/.exec(entry)?.[1]);
  return [...new Set(numbers.flatMap((number) => (number === undefined ? [] : Number(number))))].sort((a, b) => a - b);
}

/** The same input with or without an operator. */
export function toggled(text: string, operator: number): string {
  const entries = entriesIn(text);
  const others = entries.filter((entry) => entry.split("=")[0] !== String(operator));
  return (others.length < entries.length ? others : [...entries, String(operator)]).join(", ");
}

/** Whether the node has checked exactly these operators, and they can run a validator together. */
export function isUsable(found: SsvOperators | null, chosen: readonly number[]): found is SsvOperators {
  return (
    found !== null && found.unusable === null && found.requested.length > 0 && found.requested.join() === chosen.join()
  );
}

/** Typed texts by their keys, as stored. */
export function textsIn(text: string): Record<string, string> {
  try {
    const found: unknown = JSON.parse(text);
    const known = Object.entries(found ?? {}).filter(
      (entry): entry is [string, string] => typeof entry[1] === "string",
    );
    return Object.fromEntries(known);
  } catch {
    return {};
  }
}

/** Operator that the node runs. */
export function operatorOf(view: NodeView | null): SsvOperatorView | null {
  return view?.node.ssv_operator ?? null;
}

/** Parts that the node knows of these operators: of its own one, and of those in its committees. Later ones count. */
export function knownParts(view: NodeView | null, operators: readonly number[]): SsvKnownPart[] {
  if (view === null) return [];
  const own = operatorOf(view)?.number;
  const seats = view.clusters.flatMap((cluster) => cluster.seats);
  const ownClients = [
    { on: "consensus_client", values: view.beacons.map((beacon) => beacon.version) },
    { on: "execution_client", values: view.beacons.map((beacon) => beacon.execution_client) },
  ] as const;

  return operators.flatMap((operator) => {
    const theirs = seats.filter((seat) => (seat.me ? own : seat.registry_number) === operator);
    const parts = [...(operator === own ? ownClients : []), ...theirs.flatMap((seat) => seat.dependencies)];
    // Connections have their names only within one cluster.
    return parts
      .filter(({ on }) => on !== "connection")
      .map(({ on, values }) => ({ operator, on, value: values.filter((name) => name !== null).join() }))
      .filter(({ value }) => value !== "");
  });
}
