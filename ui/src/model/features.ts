import type { ClusterView, Feature } from "$api";

import type { Route } from "../lib/router";

/** Whether the runner of a cluster has a feature. */
export function has(
  cluster: Partial<Pick<ClusterView, "features" | "is_committee" | "for_customers" | "shared">>,
  feature: Feature,
): boolean {
  return cluster.features?.includes(feature) ?? isInEarlierNode(feature, cluster.is_committee ?? false);
}

/** A node of an earlier version states no features. */
function isInEarlierNode(feature: Feature, isCommittee: boolean): boolean {
  if (feature === "signing_history") return true;
  return feature === "operator_key" ? isCommittee : !isCommittee;
}

/** Cluster of a page that names none. As in the node, one with own validators comes first. */
export function defaultCluster<C extends Parameters<typeof has>[0]>(clusters: readonly C[]): C | undefined {
  return (
    clusters.find((cluster) => has(cluster, "own_validators")) ??
    clusters.find((cluster) => cluster.for_customers !== true) ??
    clusters[0]
  );
}

/** Feature that a page needs. Every cluster has the other pages. */
const NEEDS: Partial<Record<Route["name"], Feature>> = {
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
};

/** Whether a cluster has the feature that a page needs. */
export function hasPage(cluster: Parameters<typeof has>[0], page: Route["name"]): boolean {
  // These pages are about rewards, which belong to the customers.
  if (cluster.for_customers === true && (page === "earnings" || page === "compared")) return false;
  // The Safe of a shared stake stays its fee recipient.
  if (page === "manage" && cluster.shared !== undefined) return false;
  if (page === "keys" && has(cluster, "operator_key")) return true;
  const feature = NEEDS[page];
  return feature === undefined || has(cluster, feature);
}
