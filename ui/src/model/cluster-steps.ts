import type { ClusterView, FormingStage } from "$api";

import { t } from "../lib/messages";
import { unreachable } from "../lib/unreachable";

/** Steps from the plan of a cluster to its first duty. */
export const CLUSTER_STEPS = ["plan", "invite", "words", "keys", "backup", "deposit", "active"] as const;
export type ClusterStep = (typeof CLUSTER_STEPS)[number];

export function clusterStepWord(step: ClusterStep): string {
  return t(`steps.${step}`);
}

/** Current step of a cluster that is being formed; `null` if this node cannot continue. */
export function stepOfForming(stage: FormingStage): ClusterStep | null {
  switch (stage) {
    case "defining":
      return "plan";
    case "inviting":
      return "invite";
    case "agreeing":
      return "words";
    case "gathering":
    case "ceremony":
      return "keys";
    case "formed":
      return "backup";
    case "refused":
      return null;
    default:
      return unreachable(stage);
  }
}

/** Current step of a cluster with keys; `null` unless the chain shows that its validators have not begun. */
export function stepOfCluster({ stage, deposit }: ClusterView, backupTested: boolean): ClusterStep | null {
  if (stage !== "queued") return null;
  if (deposit.step.kind === "complete") return "active";
  return backupTested ? "deposit" : "backup";
}
