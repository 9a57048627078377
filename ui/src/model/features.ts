// Decides which features and pages a cluster has. This depends on its kind: an Obol cluster and an SSV committee
// support different things. A committee is `for_customers` if none of its validators belong to the user.

import type { ClusterView, Feature, NodeView } from "$api";

import type { Route } from "../lib/router";
import { accountPageOf } from "./paid-fees";

/** Whether the node supports a feature for this cluster. */
export function has(
  cluster: Pick<ClusterView, "features"> & Partial<Pick<ClusterView, "for_customers" | "shared">>,
  feature: Feature,
): boolean {
  return cluster.features.includes(feature);
}

/**
 * Picks the cluster to show when the URL doesn't name one. Like the node, it prefers a cluster with the user's own
 * validators.
 */
export function defaultCluster<C extends Parameters<typeof has>[0]>(clusters: readonly C[]): C | undefined {
  return (
    clusters.find((cluster) => has(cluster, "own_validators")) ??
    clusters.find((cluster) => cluster.for_customers !== true) ??
    clusters[0]
  );
}

/** The feature that each page requires. Pages that aren't listed don't require one. */
const REQUIRED_FEATURE: Partial<Record<Route["name"], Feature>> = {
  addresses: "peer_addresses",
  "change-keys": "key_changes",
  charter: "charter",
  deposit: "deposits",
  diversity: "descriptions",
  drills: "live_drills",
  exit: "exits",
  keys: "key_shares",
  manage: "fee_recipient",
  request: "key_changes",
  shares: "key_shares",
  slashing: "signing_history",
  "split-key": "key_shares",
};

/** Whether a cluster has the feature that a page needs. */
export function hasPage(cluster: Parameters<typeof has>[0], page: Route["name"]): boolean {
  // These pages are about rewards, which belong to the customers.
  if (cluster.for_customers === true && (page === "earnings" || page === "compared")) return false;
  // The `manage` page changes the fee recipient, which for a shared stake is always its Safe.
  if (page === "manage" && cluster.shared !== undefined) return false;
  // One member of a shared stake would hold the whole new key.
  if (page === "split-key" && cluster.shared !== undefined) return false;
  if (page === "keys" && has(cluster, "operator_key")) return true;

  const feature = REQUIRED_FEATURE[page];
  return feature === undefined || has(cluster, feature);
}

/** Whether to link to a page for this cluster: it has the page, or an account's page replaces it. */
export function offersPage(view: NodeView | null, cluster: ClusterView, page: Route["name"]): boolean {
  return hasPage(cluster, page) || accountPageOf(view, cluster.id, page) !== null;
}
