import { ALERT_SUBJECT, type Alert, type ClusterView } from "$api";

import { t } from "../lib/messages";

/**
 * Builds a stable, unique key for an alert in a list. `ALERT_SUBJECT` lists the fields that say what an alert is about,
 * and that don't change while it lasts. The start time and title wouldn't be enough: if the internet connection fails,
 * every cluster gets the same alert at the same moment.
 */
export function alertId({ kind, cluster, since_ms: sinceMs }: Pick<Alert, "kind" | "cluster" | "since_ms">): string {
  const kindFields: Record<string, unknown> = { ...kind };
  return [...ALERT_SUBJECT.map((field) => kindFields[field] ?? ""), cluster ?? "", sinceMs].join("/");
}

/** Title of an alert. If the node runs several clusters, it names the affected one. */
export function alertTitle(
  { title, cluster }: Pick<Alert, "title" | "cluster">,
  clusters: readonly Pick<ClusterView, "id" | "name">[],
): string {
  const affected = clusters.length > 1 ? clusters.find(({ id }) => id === cluster) : undefined;
  return affected === undefined ? title : t("alert.titleOf", { cluster: affected.name, title });
}

/** Whether an alert counts toward its cluster's health. */
export function isOpen({ severity, rests, recovering_since_ms, resolved_ms }: Alert): boolean {
  if ((resolved_ms ?? recovering_since_ms) !== null) return false;

  // `rests` is set if the user has suppressed the alert, which doesn't apply to a critical one.
  return severity === "critical" || (severity !== "info" && rests === null);
}
