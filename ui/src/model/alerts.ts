import { ALERT_SUBJECT, type Alert, type ClusterView } from "$api";

import { t } from "../lib/messages";

/**
 * Key of an alert in a list. Its start and title are not enough: if the internet connection fails, all clusters have the same alert since
 * the same moment.
 */
export function alertId({ kind, cluster, since_ms: sinceMs }: Pick<Alert, "kind" | "cluster" | "since_ms">): string {
  const about: Record<string, unknown> = { ...kind };
  return [...ALERT_SUBJECT.map((field) => about[field] ?? ""), cluster ?? "", sinceMs].join("/");
}

/** Title of an alert. If the node runs several clusters, it names the affected one. */
export function alertTitle(
  { title, cluster }: Pick<Alert, "title" | "cluster">,
  clusters: readonly Pick<ClusterView, "id" | "name">[],
): string {
  const affected = clusters.length > 1 ? clusters.find(({ id }) => id === cluster) : undefined;
  return affected === undefined ? title : t("alert.titleOf", { cluster: affected.name, title });
}

/** Whether an alert counts for the health of its cluster. Same rule as `Alert::is_open` of hearth-api. */
export function isOpen({ severity, rests, recovering_since_ms, resolved_ms }: Alert): boolean {
  if ((resolved_ms ?? recovering_since_ms) !== null) return false;
  return severity === "critical" || (severity !== "info" && rests === null);
}
