// Helpers for a node that runs an SSV operator. The operator can be in many committees, which the node lists as
// clusters with the `operator_key` feature. A committee is `for_customers` if none of its validators belong to the
// user.
//
// The operator's "own part" is what this node contributes to all of its committees, as opposed to what the other
// operators do.

import type { ClusterView, NodeView, OwnPart, OwnVotes, SsvOperatorView } from "$api";

import { permille } from "./chart";
import { has } from "./features";

/** Returns the node's SSV operator, or `{}` if it has none. */
export function partialOperator(view: NodeView | null): Partial<SsvOperatorView> {
  return view?.node.ssv_operator ?? {};
}

/**
 * Returns whether the operator itself works, which depends on its copy of the SSV registry, its peers and its signer.
 */
export function ownPart(view: NodeView | null): OwnPart {
  return partialOperator(view).part ?? { kind: "unregistered" };
}

/** Clusters and committees whose failure costs the owner's stake. */
export function withoutCustomers(view: NodeView | null): ClusterView[] {
  return view?.clusters.filter((cluster) => !cluster.for_customers) ?? [];
}

/** Whether the node runs an SSV operator and nothing but its committees. Home then shows the operator's page. */
export function isOnlyOperator(view: NodeView | null): boolean {
  if (view?.node.ssv_operator === undefined) return false;
  return view.left_out.length === 0 && view.clusters.every((cluster) => has(cluster, "operator_key"));
}

/**
 * Returns the cluster to show on Home, if the user has exactly one of their own. An operator with customers gets the
 * overview instead.
 */
export function homeCluster(view: NodeView | null): ClusterView | undefined {
  const own = withoutCustomers(view);
  const needsOverview = isOnlyOperator(view) && own.length !== view?.clusters.length;
  return own.length === 1 && !needsOverview ? own[0] : undefined;
}

/** The share of attestations that this node signed, in thousandths. Those that no operator signed don't count. */
export function signedShare({ signed, missed }: OwnVotes): number | null {
  return permille({ done: signed, missed });
}

/** The states that a committee can have in the list, with the worst first. */
const STATES = ["stopped", "withoutYou", "unknown", "waits", "noSpare", "signs", "idle"] as const;
export type CommitteeState = (typeof STATES)[number];

/** Classifies a committee. Alerts about this computer don't affect the result. */
export function committeeState({ stage, health, refuses, needed }: ClusterView): CommitteeState {
  if (stage === "exited" || stage === "queued") return "idle";

  // `dark` means not signing, and `working` means starting, stopping or in a planned wait.
  if (health.flame === "dark") return "stopped";
  if (health.flame === "working") return "waits";

  // `here` counts the operators that are online, and `refuses` is the reason why this node isn't signing.
  if (health.here < needed || stage === "unknown") return "unknown";
  if (refuses !== null) return "withoutYou";
  return health.spare === 0 ? "noSpare" : "signs";
}

/** Lists the committees with the user's own first. Within each group, they're sorted by worst state, then by size. */
export function committeesOf(view: NodeView | null): ClusterView[] {
  const rank = (committee: ClusterView): number =>
    STATES.indexOf(committeeState(committee)) + (committee.for_customers ? STATES.length : 0);
  const committees = view?.clusters.filter((cluster) => has(cluster, "operator_key")) ?? [];
  return committees.sort((one, other) => rank(one) - rank(other) || other.validators - one.validators);
}

/** Whether the Duties page lists the duties of all committees together when no committee is selected. */
export function listsAllDuties(view: NodeView | null): boolean {
  return isOnlyOperator(view) && (view?.clusters.length ?? 0) > 1;
}
