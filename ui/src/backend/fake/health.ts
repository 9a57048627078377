import type { Alert, ClusterView, Health, NodeState, SsvOperatorView } from "$api";

import { isOpen } from "../../model/alerts";
import { resultOf } from "./rules";

export function clusterHealth(node: NodeState, cluster: ClusterView, alerts: readonly Alert[]): Health {
  const { stage, needed, seats, refuses, pause } = cluster;
  const others: Record<string, number> = {};
  for (const { me, state } of seats) if (!me) others[state] = (others[state] ?? 0) + 1;
  const facts = {
    needed,
    me: seats.find(({ me }) => me)?.state,
    others,
    ...(stage !== "active" && { stage }),
    ...(refuses !== null && { refuses: true }),
    ...(pause !== null && { pause: true }),
  };
  return health(node, alerts, { cluster: facts }, { refuses, pause });
}

export function healthWithoutCluster(
  node: NodeState,
  operator: SsvOperatorView | null,
  alerts: readonly Alert[],
): Health {
  if (operator === null) return health(node, alerts, {}, {});
  const { part, problem, sentence } = operator;
  const facts = { part: part.kind, problem: problem !== null };
  return health(node, alerts, { operator: facts }, { sentence, obstacle: "reason" in part ? part.reason : null });
}

/** A case has only the classes of the open alerts, so that it serves all their kinds. */
function health(
  node: NodeState,
  alerts: readonly Alert[],
  facts: object,
  texts: Record<string, string | null>,
): Health {
  const titles: Record<string, string> = {};
  for (const { severity, action, title } of alerts.filter(isOpen))
    titles[action === null ? severity : `${severity}_action`] ??= title;
  const classes = Object.keys(titles).sort();
  return resultOf(
    "health",
    { ...facts, node: node.kind, ...(classes.length > 0 && { alerts: classes }) },
    { ...texts, ...titles, waiting: node.kind === "starting" ? node.waiting_for : null },
  );
}
